"""Measures the memory figures of docs/reference/sizing.md, with three nodes that share alerts."""

import argparse
import asyncio
import json
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from alert_feed import Client, Feed, close, quiet
from processes import Machine, MeasuredNode, memory_kib, say, wait_for_members
from sink import receiver

from amfast.programs.load.batch import stamp

NODES = 3
FLUSH_S = 10
FEED_ALERTS = 10_000
CONFIG = """\
route: {{receiver: sink, group_by: [alertname, cluster], group_wait: 2s, group_interval: {flush_s}s}}
inhibit_rules:
- source_matchers: [severity="critical"]
  target_matchers: [severity="warning", team="team-1"]
  equal: [alertname, namespace]
receivers: [{{name: sink, webhook_configs: [{{url: "{url}", max_alerts: 100}}]}}]
"""


@asynccontextmanager
async def cluster() -> AsyncIterator[list[Client]]:
    """Clients of fresh nodes, whose timers are short."""
    async with receiver() as url:
        config = CONFIG.format(url=url, flush_s=FLUSH_S)
        with Machine() as machine:
            nodes: list[MeasuredNode] = []
            for _ in range(NODES):
                peers = [node.gossip_address for node in nodes]
                flags = ("--cluster.settle-timeout=1s", "--cluster.peer-timeout=2s")
                nodes.append(machine.node("amfast", peers, *flags, config=config))
            wait_for_members(nodes, NODES)
            clients = [Client.to(node) for node in nodes]
            yield clients
            close(clients)


async def resident_bytes(clients: list[Client], after_s: float) -> float:
    await asyncio.sleep(after_s)
    await asyncio.gather(*(quiet(client.node) for client in clients))
    return sum(memory_kib(client.node.pid)[0] for client in clients) * 1024 / NODES


def print_row(count: int, contents: str, empty: float, filled: float) -> None:
    say(f"{count:,} {contents}")
    print(
        f"| {count:,} {contents} | {filled / 2**20:,.0f} MiB | {(filled - empty) / count:,.0f} bytes |",
        flush=True,
    )


async def alerts(sizes: list[int]) -> None:
    async with cluster() as clients:
        empty = await resident_bytes(clients, 2)
        sent = 0
        print(f"| nothing | {empty / 2**20:.0f} MiB | |")
        for size in sorted(sizes):
            for first in range(sent, size, FEED_ALERTS):
                feed = Feed(range(first, min(size, first + FEED_ALERTS)), 64, age_s=0)
                await asyncio.gather(*(client.send(feed) for client in clients))
            sent = size
            print_row(size, "firing alerts", empty, await resident_bytes(clients, FLUSH_S + 5))


async def silences(count: int, *, is_regex: bool) -> None:
    async with cluster() as clients:
        empty = await resident_bytes(clients, 2)
        times = {"startsAt": stamp(time.time_ns()), "endsAt": stamp(time.time_ns() + 3600 * 10**9)}
        for number in range(count):
            value = f"checkout-{number:06d}-[a-z]+" if is_regex else f"checkout-{number:06d}"
            matchers = [{"name": "pod", "value": value, "isRegex": is_regex}]
            silence = {"matchers": matchers, "createdBy": "bench", "comment": "sizing", **times}
            await clients[0].post("/api/v2/silences", json.dumps(silence).encode())
        # A node may put off the work for a silence until there is an alert.
        await clients[0].send(Feed(range(1), 1, age_s=0))
        contents = "silences with an expression" if is_regex else "silences"
        print_row(count, contents, empty, await resident_bytes(clients, 4))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--alerts", type=int, nargs="+", default=[10_000, 77_500])
    parser.add_argument("--silences", type=int, default=3000)
    flags = parser.parse_args()
    print("| a node holds | memory | for each |\n| --- | ---: | ---: |")
    asyncio.run(alerts(flags.alerts))
    for is_regex in (False, True):
        asyncio.run(silences(flags.silences, is_regex=is_regex))


if __name__ == "__main__":
    main()
