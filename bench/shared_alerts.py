"""Measures how soon three real nodes share alerts, and what that costs them.

Repeats run in compressed time: one round every ``--period`` seconds, with ends three periods ahead, as from Prometheus
with an evaluation every 20 s. The processor time is that of the whole processes, so it includes their gossip and
their flushes.
"""

import argparse
import asyncio
import json
import re
import socket
import statistics
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from alert_feed import Client, Feed, RefusedError, quiet
from processes import GO_ALERTMANAGER, Machine, MeasuredNode, cpu_ns, get, say, wait_for_members

from amfast.programs.load.batch import stamp
from amfast.programs.load.target import POST_TAIL

BATCH = 64
POLL_S = 0.05
SHARED_WITHIN_S = 300.0
_ACTIVE = re.compile(r'^alertmanager_alerts\{state="active"\} (\d+)$', re.MULTILINE)
OFF = "--no-cluster.share-alerts"


@contextmanager
def cluster(kind: str = "amfast", *flags: str) -> Iterator[tuple[Machine, list[MeasuredNode]]]:
    with Machine() as machine:
        nodes = [machine.node(kind, (), *flags)]
        wait_for_members(nodes, 1)
        nodes += [machine.node(kind, [nodes[0].gossip_address], *flags) for _ in range(2)]
        wait_for_members(nodes, 3)
        yield machine, nodes


def metric(node: MeasuredNode, name: str) -> float:
    match = re.search(rf"^{name} (\S+)$", get(node, f"/metrics?name[]={name}").decode(), re.MULTILINE)
    return float(match[1]) if match else 0.0


def taken(node: MeasuredNode) -> float:
    return metric(node, "amfast_shared_alerts_taken_total")


def cpu_s(nodes: Sequence[MeasuredNode]) -> float:
    return sum(cpu_ns(node.pid) for node in nodes) / 1e9


async def until_taken(nodes: Sequence[MeasuredNode], alerts: int) -> None:
    async with asyncio.timeout(SHARED_WITHIN_S):
        while min(await asyncio.to_thread(list, map(taken, nodes))) < alerts:  # noqa: ASYNC110 - it watches processes
            await asyncio.sleep(POLL_S)


def system_calls_s(size: int, exchanges: int) -> float:
    """The processor time that both ends of a TCP connection need to move so many bytes in so many answers."""
    with (
        socket.create_server(("127.0.0.1", 0)) as server,
        socket.create_connection(server.getsockname()) as near,
    ):
        far = server.accept()[0]
        for end in (near, far):
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        buffer = memoryview(bytearray(1 << 15))
        began_s = time.process_time()
        for _ in range(exchanges):
            far.recv_into(buffer, near.send(b"?"))
            bytes_left = size // exchanges
            while bytes_left > 0:
                bytes_left -= near.recv_into(
                    buffer, far.send(buffer[: min(bytes_left, len(buffer))]), socket.MSG_WAITALL
                )
        far.close()
        return time.process_time() - began_s


async def single(_flags: argparse.Namespace) -> None:
    """One alert at a time is posted to one node, until both others list it."""
    with cluster() as (_, nodes):
        clients = [Client.to(node) for node in nodes]
        times_ms = []
        for number in range(60):
            await asyncio.sleep(0.1)
            began_s = time.monotonic()
            await clients[number % 3].post(
                "/api/v2/alerts", json.dumps([{"labels": {"n": str(number)}}]).encode()
            )
            for node in nodes:
                while get(node, f"/api/v2/alerts?filter=n%3D{number}").strip() == b"[]":  # noqa: ASYNC110
                    await asyncio.sleep(0.001)
            times_ms.append(1000 * (time.monotonic() - began_s))
    floor_ms = system_calls_s(6000 * 200, 6000)
    median_ms = statistics.median(times_ms)
    print(
        f"- One alert is listed by all nodes after {median_ms:.0f} ms, the median of {len(times_ms)}.",
        end=" ",
    )
    print(f"The system calls of its six requests take {floor_ms:.1f} ms.")


async def storm(flags: argparse.Namespace) -> None:
    """New alerts are posted to one node while all are asked for their health; then a fourth node joins."""
    feed = Feed(range(flags.alerts), BATCH)
    with cluster() as (machine, nodes):
        waits_s = [0.0]

        async def probe(client: Client) -> None:
            while True:
                asked_s = time.monotonic()
                await client.get("/-/healthy")
                waits_s.append(time.monotonic() - asked_s)
                await asyncio.sleep(0.01)

        probes = [asyncio.create_task(probe(Client.to(node))) for node in nodes]
        began_s = time.monotonic()
        before_s = [cpu_s([node]) for node in nodes]
        await Client.to(nodes[0]).send(feed)
        await until_taken(nodes[1:], feed.alerts)
        took_s = time.monotonic() - began_s
        for task in probes:
            task.cancel()
        cost_s = max(cpu_s([node]) - before for node, before in zip(nodes, before_s, strict=True))
        size = int(metric(nodes[1], "amfast_shared_alerts_received_bytes_total"))
        began_s = time.monotonic()
        new = machine.node("amfast", [nodes[0].gossip_address])
        wait_for_members([new], 4)
        await until_taken([new], feed.alerts)
        joined_s = time.monotonic() - began_s
    floor_s = system_calls_s(size, size >> 18)
    print(f"- {feed.alerts:,} new alerts are on all nodes after {took_s:.1f} s.", end=" ")
    print(f"No request waits longer than {1000 * max(waits_s):.0f} ms.")
    print(f"  The busiest node takes {cost_s:.1f} s, and the system calls of the transfer {floor_s:.2f} s.")
    print(f"  A new member has them {joined_s:.1f} s after its start.")


async def repeat(feed: Feed, clients: Sequence[Client], period_s: float, rounds: int) -> None:
    """Post the feed to each client once in each period, spread over it as the groups of rules are."""
    head = clients[0].connection.target.post_head()
    began_s = time.monotonic()
    for number, batch in enumerate(feed.batches * rounds):
        if (early_s := began_s + number * period_s / len(feed.batches) - time.monotonic()) > POLL_S:
            await asyncio.sleep(early_s)
        body = batch.body(stamp(time.time_ns() + int(3 * period_s * 1e9)))
        await asyncio.gather(
            *(client.ask((head + b"%d" % len(body) + POST_TAIL, body)) for client in clients)
        )


async def repeat_us(
    feed: Feed, nodes: Sequence[MeasuredNode], targets: int, period_s: float, rounds: int
) -> float:
    """The processor time of all nodes for one repeat of one alert, which is posted to the first ``targets`` nodes."""
    clients = [Client.to(node) for node in nodes[:targets]]
    await repeat(feed, clients, period_s, 2)  # The history and the first flush are over after this.
    before_s = cpu_s(nodes)
    await repeat(feed, clients, period_s, rounds)
    cost_us = (cpu_s(nodes) - before_s) / rounds / feed.alerts * 1e6
    firing = [sum(map(int, _ACTIVE.findall(get(node, "/metrics").decode()))) for node in nodes]
    if firing != [feed.alerts] * len(nodes):
        raise RefusedError(f"alerts have expired, the nodes have {firing}; try a longer --period")
    return cost_us


async def repeats(flags: argparse.Namespace) -> None:
    """Alerts are repeated to three clusters at the same time, and then to each of three Go nodes."""
    feed = Feed(range(flags.alerts), BATCH)
    with cluster() as (_, sharing), cluster("amfast", OFF) as (_, apart), cluster() as (_, fed_at_one):
        costs_us = await asyncio.gather(
            *(
                repeat_us(feed, nodes, targets, flags.period, flags.rounds)
                for nodes, targets in ((sharing, 3), (apart, 3), (fed_at_one, 1))
            )
        )
    with_us, without_us, amfast_us = (round(cost_us, 1) for cost_us in costs_us)
    print(
        f"- A repeat of one of {feed.alerts:,} alerts that is sent to all nodes takes them {with_us:.1f} µs together,",
        f"and {without_us:.1f} µs\n  without sharing.",
    )
    print(f"- Sent to one node, it takes the three {amfast_us:.1f} µs.")
    if GO_ALERTMANAGER:
        with cluster("go") as (_, nodes):
            clients = [Client.to(node) for node in nodes]
            for _ in range(2):  # The second round is the repeat.
                before_s = cpu_s(nodes)
                await asyncio.gather(*(client.send(feed) for client in clients))
                await asyncio.gather(*map(quiet, nodes))
            go_us = round((cpu_s(nodes) - before_s) / feed.alerts * 1e6)
        print(
            f"  Three Alertmanagers that each get it take {go_us:.0f} µs, {go_us / amfast_us:.0f} times as much."
        )


PARTS = {"single": single, "storm": storm, "repeats": repeats}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="*", default=list(PARTS), help=", ".join(PARTS))
    parser.add_argument("--alerts", type=int, default=50_000)
    parser.add_argument("--period", type=float, default=15.0)
    parser.add_argument("--rounds", type=int, default=3)
    flags = parser.parse_args()
    for part in flags.parts:
        say(part)
        asyncio.run(PARTS[part](flags))


if __name__ == "__main__":
    main()
