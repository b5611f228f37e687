"""Posts alerts to a server, asks for lists, and measures the processor time that this costs its process."""

import asyncio
import json
import time
import urllib.request
from collections.abc import Awaitable, Callable, Sequence
from copy import copy
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote

from processes import MeasuredNode, cpu_ns, memory_kib

from amfast.programs.load.batch import Batch, stamp
from amfast.programs.load.client import LoadAnswer, LoadConnection
from amfast.programs.load.shape import TWELFTH, AlertShape
from amfast.programs.load.target import POST_TAIL, Target

TIMEOUT_S = 120.0
VALIDITY_NS = 3600 * 10**9
FILTER = "/api/v2/alerts?" + "&".join(f"filter={quote(matcher)}" for matcher in TWELFTH)
LISTS = {"a list": "/api/v2/alerts", "the groups": "/api/v2/alerts/groups", "a filtered list": FILTER}
_SENDER_URL = "http://prometheus-1.example:9090"
_QUIET_SHARE = 0.02
_QUIET_WINDOW_S = 0.1
_QUIET_WAIT_S = 10.0


class RefusedError(RuntimeError):
    """A server did not do what was to be measured."""


class Feed:
    """Bodies of POSTs, made once for all servers. Each repeat has another value in the description of each alert."""

    def __init__(
        self, numbers: Sequence[int], batch: int, shape: AlertShape | None = None, age_s: int = 60
    ) -> None:
        shape = shape or AlertShape()
        start = stamp(time.time_ns() - age_s * 10**9)
        self.alerts = len(numbers)
        self.batches = [
            Batch(
                shape.json_of(number, start, stamp(0), _SENDER_URL)
                for number in numbers[first : first + batch]
            )
            for first in range(0, len(numbers), batch)
        ]

    def share(self, index: int, parts: int) -> Feed:
        """One of ``parts`` equal parts of this feed."""
        part = copy(self)
        part.batches = self.batches[index::parts]
        part.alerts = sum(batch.alerts for batch in part.batches)
        return part


@dataclass(slots=True)
class Client:
    """A connection to one server."""

    node: MeasuredNode
    connection: LoadConnection

    @classmethod
    def to(cls, node: MeasuredNode) -> Client:
        return cls(node, LoadConnection(Target("127.0.0.1", node.http_port), TIMEOUT_S))

    async def send(self, feed: Feed, seconds_max: float = 3600.0) -> int:
        """Post everything once, one request after the other; returns how many alerts were taken in time."""
        head = self.connection.target.post_head()
        taken = 0
        until_s = time.monotonic() + seconds_max
        for batch in feed.batches:
            body = batch.body(stamp(time.time_ns() + VALIDITY_NS))
            await self.ask((head + b"%d" % len(body) + POST_TAIL, body))
            taken += batch.alerts
            if time.monotonic() > until_s:
                break
        return taken

    async def get(self, path: str) -> LoadAnswer:
        return await self.ask((self.connection.target.get(path),))

    async def post(self, path: str, body: bytes = b"") -> LoadAnswer:
        head = self.connection.target.post_head().replace(b"/api/v2/alerts", path.encode(), 1)
        return await self.ask((head + b"%d" % len(body) + POST_TAIL, body))

    async def ask(self, parts: Sequence[bytes]) -> LoadAnswer:
        await self.connection.open()
        answer = await self.connection.ask(parts)
        if answer.status != 200:
            raise RefusedError(f"{self.node.kind}: {answer.problem or answer.status}")
        return answer


def close(clients: Sequence[Client]) -> None:
    for client in clients:
        client.connection.close()


def fetch(node: MeasuredNode, path: str) -> Any:  # noqa: ANN401 - JSON
    """An answer as Python values. Raises OSError."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://127.0.0.1:{node.http_port}{path}", timeout=TIMEOUT_S) as answer:
        return json.loads(answer.read())


async def quiet(node: MeasuredNode) -> None:
    """Return when the process has finished work that it had put off, such as collecting garbage."""
    until_s = time.monotonic() + _QUIET_WAIT_S
    while time.monotonic() < until_s:
        before_ns = cpu_ns(node.pid)
        await asyncio.sleep(_QUIET_WINDOW_S)
        if cpu_ns(node.pid) - before_ns < _QUIET_SHARE * _QUIET_WINDOW_S * 1e9:
            return


async def cost_us(
    node: MeasuredNode, work: Callable[[], Awaitable[int]], seconds: float = 0.0, times_max: int = 1000
) -> float:
    """Processor time of the process for each unit of work; repeated for so long.

    ``work`` returns how many units it did. What the process puts off is counted too.
    """
    await quiet(node)
    before_ns = cpu_ns(node.pid)
    units = 0
    times = 0
    until_s = time.monotonic() + seconds
    while times == 0 or (time.monotonic() < until_s and times < times_max):
        units += await work()
        times += 1
    await quiet(node)
    return (cpu_ns(node.pid) - before_ns) / units / 1000


def rss_bytes(node: MeasuredNode) -> int:
    return memory_kib(node.pid)[0] * 1024
