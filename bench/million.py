"""Measures the memory of a node with a million alerts, and how long it keeps other requests waiting."""

import argparse
import asyncio
import os
from collections.abc import Awaitable, Callable
from functools import partial

import uvloop
from alert_feed import LISTS, Client, Feed, close, rss_bytes
from load import load
from pinned import CONFIG, SENDER_CORE, start
from processes import Machine, say

WATCH = ("--alerts=0", "--pollers=1", "--poll-rate=200", "--poll-path=/-/healthy")
"""This asks every 5 ms, so the longest wait is the longest time that the node was busy with one thing."""
GROUP_WAIT_S = 5


async def measure(alerts: int) -> None:
    """Print a table."""
    feed = Feed(range(alerts), 256)
    with Machine() as machine:
        client = Client.to(start(machine, "amfast", CONFIG.replace("wait: 1h", f"wait: {GROUP_WAIT_S}s")))

        async def flushed_after(work: Callable[[], Awaitable[object]]) -> None:
            await work()
            await asyncio.sleep(2 * GROUP_WAIT_S)

        send = partial(client.send, feed)
        steps: dict[str, Callable[[], Awaitable[object]]] = {
            "they come and are flushed": partial(flushed_after, send),
            "they are sent again": send,
            **{f"{name} of them": partial(client.get, path) for name, path in LISTS.items()},
            "a reload, and the flush after it": partial(flushed_after, partial(client.post, "/-/reload")),
        }
        print(f"| {alerts:,} alerts | longest wait | memory afterwards |")
        print("| --- | ---: | ---: |")
        for name, step in steps.items():
            say(name)
            async with load([client.node], *WATCH) as report:
                await step()
            longest_ms = max(kind["latency_ms"]["max"] for kind in report["kinds"].values())
            print(f"| {name} | {longest_ms:.0f} ms | {rss_bytes(client.node) >> 20} MiB |")
        close([client])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--alerts", type=int, default=1_000_000)
    flags = parser.parse_args()
    os.sched_setaffinity(0, {SENDER_CORE})
    uvloop.run(measure(flags.alerts))


if __name__ == "__main__":
    main()
