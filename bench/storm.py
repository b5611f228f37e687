"""How long other requests wait in a storm of alerts, from its beginning to its end.

``PYTHONPATH=. python bench/storm.py --go path/of/alertmanager``

The alerts come as Prometheus sends them, 256 at a time, and inhibition rules concern all of them. Their groups are due
at one time, and sent to a webhook. They are listed, put into the groups of a configuration that is read again, and end.
Another process asks every millisecond whether the node is healthy. Shown is the longest answer while each part lasts,
and how long the part takes.
"""

from __future__ import annotations

import argparse
import asyncio
import json
import multiprocessing
import os
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from ctypes import c_long
from datetime import UTC, datetime

import processes
import uvloop
from expressions import Api
from large_labels import watched
from notify_path import Arrivals, Sink
from processes import Machine, free_port, get, kinds, wait_for

BATCH = 256
WAIT_S = 10
INTERVAL_S = 120
PATIENCE_S = 3 * INTERVAL_S


def configuration(port: int) -> str:
    return json.dumps({
        "global": {"resolve_timeout": "1h"},
        "route": {
            "receiver": "sink", "group_by": ["alertname", "cluster"],
            "group_wait": f"{WAIT_S}s", "group_interval": f"{INTERVAL_S}s",
        },
        "inhibit_rules": [
            {"source_matchers": [source], "target_matchers": ["severity=warning"], "equal": equal}
            for source, equal in (("alertname=NodeDown", ["instance"]), ("severity=critical", ["cluster", "pod"]))
        ],
        "receivers": [{"name": "sink", "webhook_configs": [{"url": f"http://127.0.0.1:{port}/"}]}],
    })  # fmt: skip


def serve(port: int, count: c_long) -> None:
    class Counting(Sink):
        def data_received(self, data: bytes) -> None:
            count.value += data.startswith(b"POST ")
            super().data_received(data)

    async def main() -> None:
        loop = asyncio.get_running_loop()
        server = await loop.create_server(lambda: Counting(Arrivals()), "127.0.0.1", port, backlog=4096)
        await server.serve_forever()

    uvloop.run(main())


@contextmanager
def webhook(port: int) -> Iterator[c_long]:
    """Gives the number of notifications so far."""
    spawn = multiprocessing.get_context("spawn")
    count = spawn.RawValue(c_long)
    sink = spawn.Process(target=serve, args=(port, count))
    sink.start()
    try:
        yield count
    finally:
        sink.terminate()
        sink.join()


def alert(number: int, groups: int) -> dict[str, dict[str, str]]:
    group = number % groups
    labels = {
        "alertname": f"Alert{group % 50}",
        "cluster": f"c{group // 50}",
        "instance": f"node{number}:9100",
        "pod": f"api-{number % 5000}",
        "severity": "critical" if number % 5 == 0 else "warning",
    }
    return {"labels": labels, "annotations": {"summary": f"number {number} is down"}}


def measure(machine: Machine, kind: str, alerts: int, groups: int) -> Iterator[tuple[str, float, float]]:
    """The name of each part, the longest wait in milliseconds, and the seconds that it took."""
    port = free_port()
    node = machine.node(kind, alone=True, config=configuration(port))
    wait_for(lambda: get(node, "/-/ready") != b"", processes.READY_TIMEOUT_S)
    api = Api(node)

    def post(**times: str) -> None:
        for start in range(0, alerts, BATCH):
            some = range(start, min(start + BATCH, alerts))
            api.post("/api/v2/alerts", [alert(number, groups) | times for number in some])

    with webhook(port) as notified, watched(node) as longest_ms:
        parts: dict[str, Callable[[], object]] = {
            "they come": post,
            "a scrape": lambda: api.get("/metrics"),
            "they are notified": lambda: wait_for(lambda: notified.value >= groups, PATIENCE_S),
            "a list of groups": lambda: api.get("/api/v2/alerts/groups"),
            "a reload": lambda: (api.post("/-/reload", None), time.sleep(WAIT_S)),
            "they end": lambda: post(endsAt=datetime.now(UTC).isoformat()),
            "ends are notified": lambda: wait_for(lambda: notified.value >= 2 * groups, PATIENCE_S),
        }
        longest_ms()
        for name, part in parts.items():
            began_s = time.monotonic()
            part()
            yield name, longest_ms(), time.monotonic() - began_s


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--alerts", type=int, default=100_000)
    parser.add_argument("--groups", type=int, default=1000)
    parser.add_argument("--go", default=os.environ.get("GO_ALERTMANAGER", processes.GO_ALERTMANAGER))
    chosen = parser.parse_args()
    processes.GO_ALERTMANAGER = chosen.go
    for kind in kinds():
        with Machine() as machine:
            for name, wait_ms, took_s in measure(machine, kind, chosen.alerts, chosen.groups):
                print(f"{kind:8}{name:>20}{wait_ms:10.1f} ms{took_s:8.1f} s", flush=True)


if __name__ == "__main__":
    main()
