"""What a notification costs a program that does nothing else: the floor below ``bench/notify_path.py``.

As many groups are notified to the same webhook by Python on the same event loop: a timer, one write of a request made
beforehand on a kept connection, one read of the answer, one record into a buffer. There are no alerts and no time
limits, and nothing is looked at, so no node that works on this event loop can be cheaper.

What the processor does when it wakes counts for most. So one row has a timer for each group, and one flushes the
groups of a tenth of a second together, as amfast does after a group's first flush.
"""

from __future__ import annotations

import argparse
import asyncio
import json
import os
import sys
import time
from datetime import UTC, datetime
from typing import Final

import uvloop
from alert_comparison import SENDER_CORE, SERVER_CORE
from notify_path import Arrivals, Sink, alert, run, sizes
from processes import Machine, cpu_ns, free_port, kinds

_RECORD: Final = b"a" * 150
"""This record is about as long as an entry of the notification log."""
_SETTLE_S: Final = 2.0
_SPARE: Final = 5
"""This many spare connections take notifications while others are being answered."""
_TOGETHER_S: Final = 0.1
"""After their first flush, amfast flushes groups together that are due within this time of one another."""
_NOTIFY: Final = "--notify"
"""This flag makes this the program that is measured."""


def request(number: int, port: int) -> bytes:
    """A request much like the one that amfast sends for an alert."""
    [posted] = json.loads(alert(number, datetime.now(UTC)))
    labels = {"instance": str(number)}
    body = json.dumps(
        {
            "receiver": "sink",
            "status": "firing",
            "alerts": [{"status": "firing", **posted, "fingerprint": f"{number:016x}"}],
            "notification_reason": "repeat interval",
            "groupLabels": labels,
            "commonLabels": posted["labels"],
            "commonAnnotations": posted["annotations"],
            "routeLabels": {},
            "externalURL": "http://localhost:9093",
            "version": "4",
            "groupKey": f'{{}}:{{instance="{number}"}}',
            "truncatedAlerts": 0,
        },
        separators=(",", ":"),
    ).encode()
    head = (
        f"POST / HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\nUser-Agent: Alertmanager/0.34.0\r\n"
        f"Content-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n"
    )
    return head.encode() + body


class Wire(asyncio.BufferedProtocol):
    """A kept connection; its answers are read and not looked at."""

    def __init__(self, free: list[Wire], log: bytearray) -> None:
        self._free = free
        self._log = log
        self._pad = bytearray(4096)

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.write = transport.write  # type: ignore[attr-defined]
        self._free.append(self)

    def get_buffer(self, _size: int) -> bytearray:
        return self._pad

    def buffer_updated(self, _size: int) -> None:
        self._log += _RECORD
        self._free.append(self)


async def notify(port: int, groups: int, interval_s: int, together: int) -> None:
    """Notify each group once in an interval, evenly, ``together`` at a time, for ever."""
    loop = asyncio.get_running_loop()
    free: list[Wire] = []
    log = bytearray()
    for _ in range(together + _SPARE):
        await loop.create_connection(lambda: Wire(free, log), "127.0.0.1", port)

    def flush(due: list[bytes], due_s: float) -> None:
        loop.call_at(due_s + interval_s, flush, due, due_s + interval_s)
        for one in due:
            free.pop().write(one)

    requests = [request(number, port) for number in range(groups)]
    begun_s = loop.time() + 1
    for first in range(0, groups, together):
        due_s = begun_s + first * interval_s / groups
        loop.call_at(due_s, flush, requests[first : first + together], due_s)
    while True:
        await asyncio.sleep(1)
        log.clear()


async def cost(groups: int, interval_s: int, together: int) -> tuple[int, float]:
    """Notifications in one interval, and the processor time of each."""
    arrivals = Arrivals()
    port = free_port()
    server = await asyncio.get_running_loop().create_server(lambda: Sink(arrivals), "127.0.0.1", port)
    with Machine() as machine:
        numbers = map(str, (port, groups, interval_s, together))
        pid = machine.start([sys.executable, __file__, _NOTIFY, *numbers], SERVER_CORE)
        await asyncio.sleep(interval_s + _SETTLE_S)
        start_s, before_ns = time.time(), cpu_ns(pid)
        await asyncio.sleep(interval_s)
        end_s, spent_ns = time.time(), cpu_ns(pid) - before_ns
    server.close()
    count = arrivals.between(start_s, end_s)
    return count, spent_ns / 1e3 / max(count, 1)


async def main(groups: int, interval_s: int) -> None:
    """Print a row for the floor and for each server."""
    os.sched_setaffinity(0, {SENDER_CORE})
    print("| | notifications | CPU each |\n| --- | ---: | ---: |")
    together = max(round(groups / interval_s * _TOGETHER_S), 1)
    for name, count in ("the floor, one at a time", 1), (f"the floor, {together} at a time", together):
        notified, each_us = await cost(groups, interval_s, count)
        print(f"| {name} | {notified:,} | {each_us:.1f} µs |", flush=True)
    for kind in kinds():
        result = await run(kind, groups, interval_s)
        print(f"| {kind} | {result.notifications:,} | {result.cpu_us:.1f} µs |", flush=True)


if __name__ == "__main__":
    if _NOTIFY in sys.argv:
        uvloop.run(notify(*map(int, sys.argv[2:])))
    else:
        asked = sizes(argparse.ArgumentParser(description=__doc__))
        uvloop.run(main(asked.groups, asked.interval))
