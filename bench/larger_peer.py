"""A member with a small limit of memory, full of a flood, beside members whose state is larger than it can hold.

The large members start on a folder with the log of a far larger flood, silences, and entries of an ordinary receiver.
They dial the small one, which is then started on its alerts alone and joins them. The status is 1 unless it has
survived, and has all silences and ordinary entries.
"""

import argparse
import asyncio
import json
import random
import re
import sys
import time
from functools import partial

import uvloop
from container import Container
from processes import Machine, MeasuredNode, get, kinds, programs, say
from runaway_rule import Flood
from sink import receiver

from amfast._ext.codec.pb import EntryFields, SilenceFields, decode_entries, encode_entry, encode_silence

ORDINARY = 500
DAY_NS = 86_400 * 10**9
SHAPES = {"groups": (400_000, 1), "large-groups": (1000, 5000), "one-group": (1, 400_000)}
"""The flood's entries, and the alerts of each."""
EXCHANGE_S = 10
ALERTS_PER_MIB = 600
"""This is more than a member holds."""


def config_of(url: str) -> str:
    hook = {"webhook_configs": [{"url": url, "max_alerts": 10}]}
    routes = [{"receiver": "pager", "matchers": ["severity=critical"]}]
    return json.dumps(
        {
            "route": {"receiver": "chat", "group_by": ["alertname"], "group_wait": "1s", "routes": routes},
            "receivers": [{"name": "chat", **hook}, {"name": "pager", **hook}],
        }
    )


def folder_of(shape: str, silences: int) -> dict[str, bytes]:
    draw, now_ns = random.Random(1), time.time_ns()

    def entry(group_key: str, name: str, alerts: int) -> bytes:
        firing = tuple(sorted(draw.getrandbits(64) for _ in range(alerts)))
        fields = EntryFields(group_key.encode(), name, "webhook", 0, now_ns, firing, (), b"", b"", 0)
        return encode_entry(fields, now_ns + DAY_NS)

    def silence(number: int) -> bytes:
        matchers, times = (((0, "instance", f"host-{number}"),),), (now_ns, now_ns + DAY_NS, now_ns)
        name = f"00000000-0000-4000-8000-{number:012d}"
        fields = SilenceFields(name, matchers, *times, "bench", "maintenance", {}, b"", 0)
        return encode_silence(fields, now_ns + 2 * DAY_NS)

    entries, alerts = SHAPES[shape]
    key = '{}:{alertname="HighLatency", instance="node:8080", job="carts", url="/carts/%d/items"}'
    log = [entry(key % number, "chat", alerts) for number in range(entries)]
    log += [entry(f'{{}}/{{severity="critical"}}:{{alertname="A{n}"}}', "pager", 3) for n in range(ORDINARY)]
    return {"nflog": b"".join(log), "silences": b"".join(map(silence, range(silences)))}


def metric(node: MeasuredNode, name: str) -> float:
    try:
        text = get(node, "/metrics").decode()
    except OSError:
        return 0
    return sum(map(float, re.findall(rf"(?m)^{re.escape(name)} (\S+)$", text)))


def judge(machine: Machine, container: Container, title: str, silences: int) -> bool:
    """Stop a small member, so that it writes its log, and print its row of the report."""
    node = container.node
    states = metric(node, 'alertmanager_cluster_messages_received_total{msg_type="full_state"}')
    active, held = metric(node, 'alertmanager_silences{state="active"}'), container.alerts_held()
    container.stop()
    entries = decode_entries(machine.data_of(node).get("nflog", b""))
    ordinary = sum(entry.receiver == "pager" for entry in entries)
    cells = title, container.kills, f"{container.peak_mib:.0f} MiB", held, int(states), int(active), ordinary
    print("|", *(f"{cell} |" for cell in cells), f"{len(entries) - ordinary} |", flush=True)
    return not container.kills and (active, ordinary) == (silences, ORDINARY)


async def play(flags: argparse.Namespace) -> bool:
    """Print the report, and say whether the small member has passed."""
    program = programs()[flags.program]
    print("| small member | kills | peak | alerts | states | silences | ordinary entries | others |")
    print("| --- |" + " ---: |" * 7)
    async with receiver() as url:
        with Machine() as machine:
            config, data = config_of(url), folder_of(flags.shape, flags.silences)
            start = partial(Container, machine, program, config, limit_mib=flags.limit)
            with start(peers=[]) as small:
                await asyncio.to_thread(small.wait_for_start)
                await Flood(flags.limit * ALERTS_PER_MIB).send(small.node)
                say(f"full at {small.peak_mib:.0f} MiB; the large log has {len(data['nflog']) >> 20} MiB")
                options = [small.node.gossip_address], f"--cluster.pushpull-interval={EXCHANGE_S}s"
                large = [machine.node(kind, *options, config=config, data=data) for kind in flags.beside]
                await asyncio.sleep(flags.seconds)
                has_passed = await asyncio.to_thread(judge, machine, small, "is dialled", flags.silences)
            alerts = {name: file for name, file in machine.data_of(small.node).items() if name == "alerts"}
            with start(peers=[node.gossip_address for node in large], data=alerts) as small:
                await asyncio.sleep(flags.seconds / 2)
                return await asyncio.to_thread(judge, machine, small, "joins", flags.silences) and has_passed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", choices=programs(), default="amfast")
    parser.add_argument("--beside", nargs="+", choices=list(kinds()), default=list(kinds()))
    parser.add_argument("--shape", choices=SHAPES, default="groups")
    parser.add_argument("--silences", type=int, default=5000)
    parser.add_argument("--limit", type=int, default=128, metavar="MIB")
    parser.add_argument("--seconds", type=int, default=40)
    return 0 if uvloop.run(play(parser.parse_args())) else 1


if __name__ == "__main__":
    sys.exit(main())
