"""Measures what alerts and lists cost amfast and Alertmanager, step by step in turns, on the same core."""

import argparse
import asyncio
import os
import shutil
import socket
import statistics
import subprocess
from collections import defaultdict
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from pathlib import Path

import uvloop
from alert_feed import FILTER, LISTS, Client, Feed, close, cost_us, fetch, quiet, rss_bytes
from cells import ratio
from pinned import SENDER_CORE, SERVER_CORE, start
from processes import Machine, MeasuredNode, cpu_ns, free_port, kinds, say, wait_for

from amfast.history.history import POLL_S, WRITE_S

BARE = "system calls"
"""A server that only reads requests and answers them. No server can cost less."""
CONNECTIONS = 8
"""So many senders keep a server busy, so that it need not be woken for each request."""
STEP_S = 1.0
"""Each kind of work is repeated for this long."""

Table = defaultdict[tuple[str, str], defaultdict[str, list[float]]]
"""For each kind of work with its unit, and each kind of server, one value from each repetition."""
Work = Callable[[], Awaitable[int]]


async def measure(repeats: int, alerts: int) -> Table:
    """Run all repetitions, each with fresh servers."""
    table: Table = defaultdict(lambda: defaultdict(list))
    feed = Feed(range(alerts), 64)
    for repeat in range(repeats):
        say(f"repetition {repeat + 1} of {repeats}")
        with Machine() as machine:
            order = list(kinds())
            if repeat % 2:
                order.reverse()
            clients = [Client.to(start(machine, kind)) for kind in order]
            await _fill(clients, feed, table)
            await _resend(clients + [Client.to(node) for node in start_bare(machine)], feed, table)
            await _lists(clients, alerts, table)
            close(clients)
    return table


def start_bare(machine: Machine) -> list[MeasuredNode]:
    """Start the server that only makes system calls on the same core, if there is a C compiler."""
    compiler = shutil.which("cc") or shutil.which("gcc")
    if compiler is None:
        return []
    program = machine.folder / "http_echo"
    port = free_port()
    source = Path(__file__).with_name("http_echo.c")
    subprocess.run([compiler, "-std=gnu23", "-O2", "-o", program, source], check=True, timeout=60)
    pid = machine.start([str(program), str(port)], SERVER_CORE)
    wait_for(lambda: not machine.runs(pid) or listens(port), 10.0)
    return [MeasuredNode(BARE, pid, port, 0)]


def listens(port: int) -> bool:
    """Whether a server listens on a port. Raises OSError while it does not."""
    with socket.create_connection(("127.0.0.1", port), timeout=1):
        return True


async def _fill(clients: list[Client], feed: Feed, table: Table) -> None:
    """Post new alerts. The count goes on until the history has written them."""
    await asyncio.sleep(2 * POLL_S)  # The history opens its file a second after the start.
    for client in clients:
        node = client.node
        await quiet(node)
        before_ns = cpu_ns(node.pid)
        before_bytes = rss_bytes(node)
        await client.send(feed)
        await asyncio.sleep(WRITE_S + POLL_S)
        await quiet(node)
        spent_us = (cpu_ns(node.pid) - before_ns) / 1000
        grown = rss_bytes(node) - before_bytes
        size_text = f"of {feed.alerts:,}"
        table[f"a new alert, routed and grouped, {size_text}", "µs"][node.kind].append(spent_us / feed.alerts)
        table[f"memory for an alert, {size_text}", "bytes"][node.kind].append(grown / feed.alerts)


async def _resend(clients: list[Client], feed: Feed, table: Table) -> None:
    for size, batches in ((64, feed), (256, Feed(range(feed.alerts), 256))):
        for client in clients:
            cost = await cost_us(client.node, _sending(client, batches), STEP_S)
            table[f"an alert that is sent again, in batches of {size}", "µs"][client.node.kind].append(cost)
    singles = Feed(range(min(feed.alerts, 2000)), 1)
    for client in clients:
        async with _crowd(client, CONNECTIONS, singles) as post:
            cost = await cost_us(client.node, post, 2 * STEP_S)
        table[f"the same in a request of its own, {CONNECTIONS} senders", "µs"][client.node.kind].append(cost)


async def _lists(clients: list[Client], alerts: int, table: Table) -> None:
    for client in clients:
        _check_filter(client.node, alerts)
    for name, path in LISTS.items():
        for client in clients:
            cost = await cost_us(client.node, _reading(client, path), STEP_S, 100)
            table[f"{name} of {alerts:,} alerts", "ms"][client.node.kind].append(cost / 1000)


def _sending(client: Client, feed: Feed) -> Work:
    return lambda: client.send(feed)


@asynccontextmanager
async def _crowd(client: Client, connections: int, feed: Feed) -> AsyncIterator[Work]:
    """As many connections at once, each of which posts its share of the feed."""
    clients = [Client.to(client.node) for _ in range(connections)]
    shares = [feed.share(i, connections) for i in range(connections)]

    async def post() -> int:
        return sum(
            await asyncio.gather(*(sender.send(share) for sender, share in zip(clients, shares, strict=True)))
        )

    yield post
    close(clients)


def _reading(client: Client, path: str) -> Work:
    async def read() -> int:
        await client.get(path)
        return 1

    return read


def _check_filter(node: MeasuredNode, alerts: int) -> None:
    """A filter that selects something else would be a measurement of something else."""
    listed_count = len(fetch(node, FILTER))
    if abs(listed_count - alerts / 12) > 24:
        raise RuntimeError(f"{node.kind} lists {listed_count} alerts for a twelfth of {alerts}")


def _number(value: float) -> str:
    if value >= 100:
        return f"{value:,.0f}"
    if value >= 10:
        return f"{value:,.1f}"
    return f"{value:,.2f}"


def _row(name: str, unit: str, values: dict[str, list[float]]) -> str:
    def median(kind: str) -> str:
        return f"{_number(statistics.median(values[kind]))} {unit}" if kind in values else ""

    ratios = [
        go_cost / amfast_cost
        for amfast_cost, go_cost in zip(values["amfast"], values.get("go", ()), strict=False)
    ]
    times = ratio(median("amfast"), median("go"))
    spread = f"{_number(min(ratios))} to {_number(max(ratios))}" if len(ratios) > 1 else ""
    return f"| {name} | {median('amfast')} | {median('go')} | {times} | {spread} | {median(BARE)} |"


def main() -> None:
    """Print a table."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--alerts", type=int, default=10_000)
    parser.add_argument("--repeats", type=int, default=3)
    flags = parser.parse_args()
    os.sched_setaffinity(0, {SENDER_CORE})
    table = uvloop.run(measure(flags.repeats, flags.alerts))
    print("| work | amfast | Alertmanager | times cheaper | range | system calls alone |")
    print("| --- | ---: | ---: | ---: | ---: | ---: |")
    for (name, unit), values in table.items():
        print(_row(name, unit, values))


if __name__ == "__main__":
    main()
