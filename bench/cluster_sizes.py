"""Real clusters of several sizes, with default flags: CPU per member, spread of a silence, failover and duplicates.

The clusters of both programs run side by side. Each post goes to all members, as Prometheus sends it.
"""

import argparse
import asyncio
import http.client
import json
import signal
import statistics
import time
from collections.abc import Sequence
from contextlib import closing
from datetime import UTC, datetime, timedelta

from pager import Pager
from processes import NAMES, Machine, MeasuredNode, cpu_ns, kinds, say, status, wait_for, wait_for_members
from silence_spread import Api, seconds_until_seen
from sink import receiver

POSTS, GROUPS_PER_POST, POST_INTERVAL_S = 25, 4, 0.7
GROUP_WAIT_S = 1
SILENCES = 5
WATCHED_S = 35
"""Duplicates are awaited this long, which covers the peer waits of the second and the third member."""


def start_cluster(machine: Machine, kind: str, size: int, url: str) -> list[MeasuredNode]:
    """Start the members one by one, as many at once would starve each other's probes on a small machine."""
    route = {"receiver": "pager", "group_by": ["alertname"], "group_wait": f"{GROUP_WAIT_S}s"}
    config = json.dumps({"route": route, "receivers": [{"name": "pager", "webhook_configs": [{"url": url}]}]})
    nodes: list[MeasuredNode] = []
    for _ in range(size):
        nodes.append(machine.node(kind, [node.gossip_address for node in nodes[:3]], config=config))
        wait_for_members(nodes[-1:], len(nodes))
    wait_for_members(nodes, size)
    wait_for(lambda: all(status(node)["status"] == "ready" for node in nodes), 120, pause_s=1)
    return nodes


def post_new_groups(nodes: Sequence[MeasuredNode], pager: Pager, count: int) -> None:
    now = datetime.now(UTC)
    times = {"startsAt": now.isoformat(), "endsAt": (now + timedelta(minutes=4)).isoformat()}
    names = [pager.expect(time.time() + GROUP_WAIT_S) for _ in range(count)]
    body = json.dumps([{"labels": {"alertname": name}, **times} for name in names])
    for node in nodes:
        with closing(http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=10)) as connection:
            connection.request("POST", "/api/v2/alerts", body, {"Content-Type": "application/json"})
            connection.getresponse().read()


def cpu_ms_of_posts(nodes: Sequence[MeasuredNode], pager: Pager) -> float:
    """The CPU time of an average member, from the first post until the last group has been notified."""
    before_ns = sum(cpu_ns(node.pid) for node in nodes)
    for _ in range(POSTS):
        post_new_groups(nodes, pager, GROUPS_PER_POST)
        time.sleep(POST_INTERVAL_S)
    time.sleep(2 * GROUP_WAIT_S)
    return (sum(cpu_ns(node.pid) for node in nodes) - before_ns) / len(nodes) / 1e6


def silence_spread_ms(nodes: Sequence[MeasuredNode]) -> float:
    setter, *others = map(Api, nodes)
    delays_s = []
    for number in range(SILENCES):
        delays_s.append(seconds_until_seen(setter, others, number))
        time.sleep(0.33)  # The silences come at different points of the gossip interval.
    return 1000 * statistics.median(delays_s)


def failover_s(machine: Machine, nodes: Sequence[MeasuredNode], pager: Pager) -> float:
    """By how much a page is late if the first member is killed just before the page's flush."""
    first = min(nodes, key=lambda node: status(node)["name"])
    post_new_groups(nodes, pager, 1)
    machine.end(first.pid, signal.SIGKILL)
    time.sleep(WATCHED_S)
    return pager.longest_delay_s


async def row(machine: Machine, kind: str, size: int, started: asyncio.Barrier) -> str:
    pager = Pager()
    async with receiver(pager.take) as url:
        nodes = await asyncio.to_thread(start_cluster, machine, kind, size, url)
        await started.wait()
        cpu_ms = await asyncio.to_thread(cpu_ms_of_posts, nodes, pager)
        await started.wait()
        spread_ms = await asyncio.to_thread(silence_spread_ms, nodes)
        late_s = await asyncio.to_thread(failover_s, machine, nodes, pager)
        for node in nodes:  # The receiver closes only when no connection is left.
            await asyncio.to_thread(machine.end, node.pid, signal.SIGKILL)
    figures = f"{cpu_ms:,.0f} ms | {spread_ms:.0f} ms | {late_s:.1f} s | {pager.repeated} | {pager.missed}"
    return f"| {NAMES[kind]}, {size} members | {figures} |"


async def rows(size: int) -> list[str]:
    started = asyncio.Barrier(len(list(kinds())))
    with Machine() as machine:
        return await asyncio.gather(*(row(machine, kind, size, started) for kind in kinds()))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("sizes", nargs="*", type=int, default=[3, 9, 25])
    sizes = parser.parse_args().sizes
    print("| | CPU time per member | spread of a silence | failover | duplicates | missed |")
    print("| --- | ---: | ---: | ---: | ---: | ---: |")
    for size in sizes:
        say(f"{size} members")
        print("\n".join(asyncio.run(rows(size))), flush=True)


if __name__ == "__main__":
    main()
