"""What a notification costs: many groups, each flushed to a webhook again and again, by both servers in turns.

Groups appear evenly over one interval, as alerts do, and each is flushed once in an interval. What is measured is
the processor time of the server's process over one whole interval, and how late each notification came, from the
time when its group was due.
"""

import argparse
import asyncio
import json
import os
import re
import statistics
import time
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta

import uvloop
from about import conditions
from alert_feed import Client
from pinned import SENDER_CORE, start
from processes import NAMES, Machine, MeasuredNode, cpu_ns, free_port, kinds

from amfast.programs.load.client import LoadConnection
from amfast.programs.load.target import Target

CONFIG = """\
route: {{receiver: sink, group_by: [instance], group_wait: 1s, group_interval: {interval}s, repeat_interval: 1s}}
receivers:
- name: sink
  webhook_configs:
  - url: http://127.0.0.1:{port}/
"""
_ANSWER = b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"
_LENGTH = re.compile(rb"(?i)content-length: *(\d+)")
_INSTANCE = re.compile(rb'"instance":"(\d+)"')
_WAIT_S = 1.0
_SLACK_S = 2.0
_EARLY_S = 0.1


@dataclass(slots=True)
class Arrivals:
    """When a notification of each group came, on the wall clock."""

    at_s: dict[int, list[float]] = field(default_factory=dict)

    def between(self, start_s: float, end_s: float) -> int:
        return sum(start_s <= at_s < end_s for times in self.at_s.values() for at_s in times)


class Sink(asyncio.Protocol):
    """Answers every POST with 200."""

    def __init__(self, arrivals: Arrivals) -> None:
        self._arrivals = arrivals
        self._buffer = b""
        self._transport: asyncio.Transport

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = transport  # type: ignore[assignment]

    def data_received(self, data: bytes) -> None:
        self._buffer += data
        while (end := self._buffer.find(b"\r\n\r\n")) >= 0:
            length = _LENGTH.search(self._buffer, 0, end)
            body_bytes = int(length[1]) if length else 0
            request_bytes = end + 4 + body_bytes
            if len(self._buffer) < request_bytes:
                return
            instance = _INSTANCE.search(self._buffer, end, request_bytes)
            self._buffer = self._buffer[request_bytes:]
            if instance:
                self._arrivals.at_s.setdefault(int(instance[1]), []).append(time.time())
            self._transport.write(_ANSWER)


@dataclass(frozen=True, slots=True)
class Result:
    """One run of one server."""

    kind: str
    cpu_us: float
    """The processor time for each notification."""
    first_cpu_us: float
    """The processor time for a new group, from the request with its alert to its first notification."""
    late_s: list[float]
    """How late the notifications of the measured interval came."""
    first_late_s: float
    """The median of how late the first notification of a group came."""
    lost: int
    """The number of groups without a notification."""

    def line(self) -> str:
        late = statistics.quantiles(self.late_s, n=100) if len(self.late_s) > 1 else [0.0] * 99
        return (
            f"| {NAMES[self.kind]} | {self.cpu_us:,.0f} µs | {self.first_cpu_us:,.0f} µs "
            f"| {self.first_late_s * 1e3:.1f} ms "
            f"| {late[49] * 1e3:.1f} ms | {late[98] * 1e3:.0f} ms | {self.lost} |"
        )


def alert(number: int, now: datetime) -> bytes:
    labels = {"alertname": "HighLatency", "instance": str(number), "severity": "critical", "cluster": "eu-1"}
    annotations = {"summary": f"latency of {number} is high", "runbook": "https://runbooks.example/latency"}
    posted = {
        "labels": labels,
        "annotations": annotations,
        "startsAt": now.isoformat(),
        # This is Prometheus' end. An alert with a much later one may never be repeated, and is first written to disk.
        "endsAt": (now + timedelta(minutes=4)).isoformat(),
        "generatorURL": "http://prometheus.example:9090/graph?g0.expr=latency",
    }
    return json.dumps([posted]).encode()


async def run(kind: str, groups: int, interval_s: int) -> Result:
    """Create the groups over one interval, then measure the next."""
    arrivals = Arrivals()
    port = free_port()
    server = await asyncio.get_running_loop().create_server(lambda: Sink(arrivals), "127.0.0.1", port)
    with Machine() as machine:
        node = start(machine, kind, CONFIG.format(interval=interval_s, port=port))
        await asyncio.sleep(_SLACK_S)  # The history opens its file after the start.
        empty_ns = cpu_ns(node.pid)
        posted_s = await _post_all(node, groups, interval_s)
        start_s = time.time() + _SLACK_S
        await asyncio.sleep(_WAIT_S)
        first_ns = cpu_ns(node.pid) - empty_ns
        await asyncio.sleep(_SLACK_S - _WAIT_S)
        before_ns = cpu_ns(node.pid)
        await asyncio.sleep(interval_s)
        spent_ns = cpu_ns(node.pid) - before_ns
        count = arrivals.between(start_s, start_s + interval_s)
    server.close()
    late_s = [
        # A timer may be early by its resolution, which is no lateness of nearly an interval.
        (at_s - posted_s[number] - _WAIT_S + _EARLY_S) % interval_s - _EARLY_S
        for number, times in arrivals.at_s.items()
        for at_s in times
        if start_s <= at_s < start_s + interval_s
    ]
    first_late_s = statistics.median(
        times[0] - posted_s[number] - _WAIT_S for number, times in arrivals.at_s.items()
    )
    return Result(
        kind,
        spent_ns / 1e3 / max(count, 1),
        first_ns / 1e3 / groups,
        late_s,
        first_late_s,
        groups - len(arrivals.at_s),
    )


async def _post_all(node: MeasuredNode, groups: int, interval_s: int) -> list[float]:
    """Post one alert after the other, evenly; returns when each was taken."""
    client = Client(node, LoadConnection(Target("127.0.0.1", node.http_port), 60.0))
    posted_s = []
    began_s = time.monotonic()
    for number in range(groups):
        await client.post("/api/v2/alerts", alert(number, datetime.now(UTC)))
        posted_s.append(time.time())
        ahead_s = began_s + (number + 1) * interval_s / groups - time.monotonic()
        if ahead_s > 0:
            await asyncio.sleep(ahead_s)
    client.connection.close()
    return posted_s


async def measure(groups: int, interval_s: int) -> None:
    """Print a row for each server."""
    print(
        "| | CPU time each | for a new group | its first is late by | later ones by | 99 of 100 within | groups lost |"
    )
    print("| --- | ---: | ---: | ---: | ---: | ---: | ---: |")
    for kind in kinds():
        print((await run(kind, groups, interval_s)).line(), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--groups", type=int, default=2000)
    parser.add_argument("--interval", type=int, default=10, metavar="SECONDS")
    flags = parser.parse_args()
    os.sched_setaffinity(0, {SENDER_CORE})
    uvloop.run(measure(flags.groups, flags.interval))
    print(f"\n{conditions()}")


if __name__ == "__main__":
    main()
