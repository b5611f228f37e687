"""How long other requests wait while two nodes of a cluster compare many silences and log entries.

``PYTHONPATH=. python bench/large_state.py --go path/of/alertmanager``

The nodes start with the same files, and exchange all they know every few seconds instead of every minute. Another
process asks one of them every millisecond whether it is healthy. Shown are the median and the longest of the longest
waits between two exchanges, in milliseconds.
"""

from __future__ import annotations

import argparse
import os
import statistics
import time

import processes
from large_labels import watched
from processes import Machine, kinds, wait_for, wait_for_members

from amfast._ext.codec.pb import EntryFields, encode_entry, encode_silence
from amfast.model.silence import MatcherSpec, Silence

HOUR_NS = 3600 * 10**9
INTERVAL_S = 3.0
ROUNDS = 7
STATES = {"nothing": (0, 0), "10,000 silences": (10_000, 0), "100,000 log entries": (0, 100_000)}


def silence(number: int, now_ns: int) -> bytes:
    matchers = (
        MatcherSpec(0, "alertname", f"Alert{number % 100}"),
        MatcherSpec(1, "instance", f"node{number}:.*"),
    )
    made = Silence(
        f"00000000-0000-4000-8000-{number:012}",
        (matchers,),
        now_ns,
        now_ns + HOUR_NS,
        now_ns,
        "bench",
        "disks are replaced",
        {},
    )
    return encode_silence(made, now_ns + 2 * HOUR_NS)


def entry(number: int, now_ns: int) -> bytes:
    group = f'{{}}:{{alertname="Alert{number}", cluster="a", instance="node{number}:9100"}}'.encode()
    firing = ((1 << 63) + number,)
    fields = EntryFields(group, "team", "webhook", 0, now_ns, firing, (), b"", b"", now_ns + 2 * HOUR_NS, b"")
    return encode_entry(fields, now_ns + 2 * HOUR_NS)


def measure(machine: Machine, kind: str, silences: int, entries: int) -> list[float]:
    """The longest wait of each round."""
    now_ns = time.time_ns()
    data = {
        "silences": b"".join([silence(number, now_ns) for number in range(silences)]),
        "nflog": b"".join([entry(number, now_ns) for number in range(entries)]),
    }
    often = f"--cluster.pushpull-interval={INTERVAL_S:.0f}s"
    first = machine.node(kind, (), often, data=data)
    second = machine.node(kind, [first.gossip_address], often, data=data)
    wait_for_members([first, second], 2)
    wait_for(lambda: processes.status(first)["status"] == "ready", processes.READY_TIMEOUT_S)
    with watched(first) as longest_ms:
        waits = []
        for _ in range(ROUNDS + 1):
            time.sleep(INTERVAL_S)
            waits.append(longest_ms())
    return waits[1:]


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--go", default=os.environ.get("GO_ALERTMANAGER", processes.GO_ALERTMANAGER))
    processes.GO_ALERTMANAGER = parser.parse_args().go
    for name, (silences, entries) in STATES.items():
        for kind in kinds():
            with Machine() as machine:
                waits = measure(machine, kind, silences, entries)
            print(f"{kind:8}{name:>22}{statistics.median(waits):8.1f}{max(waits):8.1f}", flush=True)


if __name__ == "__main__":
    main()
