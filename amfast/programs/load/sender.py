"""Acts as one Prometheus: which requests it sends, in which order, and when."""

import asyncio
import random
import time
from collections import deque
from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple

from amfast.programs.load.batch import Batch, stamp
from amfast.programs.load.plan import RESOLVED_S, Plan
from amfast.programs.load.population import Population, SlotChange
from amfast.programs.load.shape import AlertShape, external_url

NEW, AGAIN, CHURN, RESOLVED = "new", "re-sent", "churn", "resolved again"
_BUILT_AT_ONCE = 32
_LATE_NS_MAX = 15_000_000_000
"""The longest time between the moments at which two Prometheus servers see an alert begin: one evaluation interval."""


class Job(NamedTuple):
    """A request to send now. ``kind`` is the row of the report in which it counts."""

    kind: str
    body: bytes
    alerts: int


@dataclass(slots=True)
class _Resolved:
    until_s: float
    job: Job


class LoadSender:
    """The bodies of one Prometheus. Its connections take their requests from here."""

    def __init__(self, index: int, plan: Plan, population: Population) -> None:
        self._plan = plan
        self._population = population
        self._shape = AlertShape(plan.labels, plan.annotations, plan.seed)
        self._url = external_url(index)
        chance = random.Random(f"{plan.seed} {index}")  # noqa: S311 - the same for the same seed
        self._late_ns = chance.randrange(0, _LATE_NS_MAX, 1_000_000)
        self._urgent: deque[Job] = deque()
        self._resolved: deque[_Resolved] = deque()
        self._dirty: set[int] = set()
        self._wake = asyncio.Event()
        self.batches: list[Batch] = []

    async def prepare(self) -> None:
        """Build all bodies. Other tasks can run meanwhile."""
        for index in range(-(-self._population.size // self._plan.batch)):
            self.batches.append(self._build(index))
            if index % _BUILT_AT_ONCE == 0:
                await asyncio.sleep(0)

    def lanes(self, stop: asyncio.Event) -> list[SenderConnection]:
        """The connections. Each batch belongs to one of them."""
        count = min(self._plan.connections, len(self.batches))
        return [
            SenderConnection(self, range(offset, len(self.batches), count), self._plan, stop)
            for offset in range(count)
        ]

    def changed(self, changes: Sequence[SlotChange], now_ns: int, now_s: float) -> None:
        """Send new and resolved alerts at once, and rebuild the bodies that contain them."""
        now = stamp(now_ns)
        later = stamp(now_ns + self._plan.validity_ns)
        began = stamp(now_ns - self._late_ns)
        size = self._plan.batch
        for offset in range(0, len(changes), size):
            part = changes[offset : offset + size]
            resolved = Batch(
                self._json(change.resolved, stamp(change.start_ns - self._late_ns), now) for change in part
            ).body(now)
            begun = Batch(self._json(change.begun, began, later) for change in part)
            self._urgent += (
                Job(CHURN, resolved, len(part)),
                Job(CHURN, begun.body(later), len(part)),
            )
            self._resolved.append(_Resolved(now_s + RESOLVED_S, Job(RESOLVED, resolved, len(part))))
        self._dirty.update(change.slot // size for change in changes)
        self._wake.set()

    def repeat_resolved(self, now_s: float) -> None:
        """Resend the alerts that were resolved in the last quarter of an hour."""
        while self._resolved and self._resolved[0].until_s < now_s:
            self._resolved.popleft()
        self._urgent += (resolved.job for resolved in self._resolved)

    def urgent(self) -> Job | None:
        """The next request that goes before all others."""
        return self._urgent.popleft() if self._urgent else None

    def current(self, index: int, kind: str) -> Job:
        """A batch with the alerts that fire now, and with new ends and values."""
        if index in self._dirty:
            self._dirty.discard(index)
            self.batches[index] = self._build(index)
        batch = self.batches[index]
        return Job(kind, batch.body(stamp(time.time_ns() + self._plan.validity_ns)), batch.alerts)

    async def sleep(self, seconds: float) -> None:
        """Wait, or return earlier if there is an urgent request."""
        self._wake.clear()
        try:
            async with asyncio.timeout(seconds):
                await self._wake.wait()
        except TimeoutError:
            pass

    def wake(self) -> None:
        """End all waiting."""
        self._wake.set()

    def _build(self, index: int) -> Batch:
        population = self._population
        first = index * self._plan.batch
        slots = range(first, min(first + self._plan.batch, population.size))
        return Batch(
            self._json(population.number(slot), stamp(population.start_ns(slot) - self._late_ns), stamp(0))
            for slot in slots
        )

    def _json(self, number: int, starts_at: str, ends_at: str) -> bytes:
        return self._shape.json_of(number, starts_at, ends_at, self._url)


def _now_s() -> float:
    return asyncio.get_running_loop().time()


class SenderConnection:
    """One connection, which sends its share of the batches round after round."""

    def __init__(self, sender: LoadSender, indexes: Sequence[int], plan: Plan, stop: asyncio.Event) -> None:
        self._sender = sender
        self._indexes = indexes
        self._plan = plan
        self._stop = stop
        self._position = 0
        self._round = 0
        self._began_s = _now_s()

    async def take(self) -> Job | None:
        """The next request, as soon as it is due; None when all rounds are done.

        The first round goes as fast as it can. Later ones spread the batches evenly over the interval.
        """
        while not self._stop.is_set():
            job = self._sender.urgent()
            if job is not None:
                return job
            if self._round == self._plan.rounds:
                return None
            wait_s = self._due_s() - _now_s()
            if wait_s <= 0:
                return self._next()
            await self._sender.sleep(wait_s)
        return None

    def _due_s(self) -> float:
        if self._round == 0:
            return 0.0
        share = self._position / len(self._indexes)
        return self._began_s + (self._round - 1 + share) * self._plan.interval_s

    def _next(self) -> Job:
        kind = AGAIN if self._round else NEW
        job = self._sender.current(self._indexes[self._position], kind)
        self._position += 1
        if self._position == len(self._indexes):
            self._position = 0
            self._round += 1
            if self._round == 1:
                self._began_s = _now_s()
            elif self._indexes[0] == 0:
                self._sender.repeat_resolved(_now_s())
        return job
