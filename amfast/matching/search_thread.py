"""Runs long searches in a thread while the event loop goes on.

Code on the event loop matches with a :class:`Budget`. If that raises OverBudgetError, it awaits the same work here,
without a budget.
"""

import asyncio
from _thread import start_new_thread
from collections.abc import Callable, Hashable
from concurrent.futures import Future
from functools import partial
from typing import Any, Final

from msgspec import Struct, field

from amfast.matching.budget import Budget, OverBudgetError
from amfast.runtime.clock import Clock
from amfast.runtime.gate import Gate
from amfast.runtime.tasks import attempt

FLUSH_WAIT_US: Final = 10_000_000
"""A flush waits this long for searches. Then it notifies of the alerts that are not known to be muted."""
_POLL_S: Final = 0.001


class _Job(Struct):
    search: Callable[[], Any]
    keep: Callable[[Any], object]
    outcome: Future[Any] = field(default_factory=Future)
    done: Gate = field(default_factory=Gate)
    waiters: int = 0

    def run(self) -> None:
        try:
            self.outcome.set_result(self.search())
        except Exception as error:  # noqa: BLE001 - it is raised where the result is taken
            self.outcome.set_exception(error)


class SearchThread:
    """Runs one search after the other. Each part of the node has its own, so that none waits for another's searches.

    A search cannot be cancelled and may take half a minute. So no exit waits for its thread.
    """

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._jobs: dict[Hashable, _Job] = {}
        """The first job is running."""

    async def within_budget_or_apart[T](self, match: Callable[[Budget | None], T]) -> T:
        """Match at once if that is quick, and otherwise in the thread. What is matched must not change meanwhile."""
        try:
            return match(Budget())
        except OverBudgetError:
            return await self.run(partial(match, None))

    async def run[T](self, search: Callable[[], T]) -> T:
        """Give what a search returns or raises."""
        results: list[T] = []
        await self.run_until(None, object(), search, results.append)
        return results[0]

    async def run_until[T](
        self, deadline_us: int | None, key: Hashable, search: Callable[[], T], keep: Callable[[T], object]
    ) -> bool:
        """Have ``keep`` called with the result of a search, and return whether that happened before a monotonic time.

        Callers with the same ``key`` share the search of the first. When all have left, a search that has begun goes
        on and is kept, and one that has not is dropped. So only callers that still wait hold large values in memory.
        """
        job = self._jobs.get(key)
        if job is None:
            job = self._jobs[key] = _Job(search, keep)
            if len(self._jobs) == 1:
                self._start_first()
        job.waiters += 1
        try:
            await wait_until(deadline_us, job.done, self._clock)
        finally:
            job.waiters -= 1
            if not job.waiters and not job.done.is_set() and job is not next(iter(self._jobs.values())):
                del self._jobs[key]
        if job.done.is_set():
            job.outcome.result()
        return job.done.is_set()

    def _start_first(self) -> None:
        job = next(iter(self._jobs.values()))
        try:
            _begin(job.run)
        except RuntimeError as error:  # The system grants no further thread.
            job.outcome.set_exception(error)
        self._clock.call_later(_POLL_S, self._poll)

    def _poll(self) -> None:
        """Look whether the first job is done."""
        key, job = next(iter(self._jobs.items()))
        if not job.outcome.done():
            self._clock.call_later(_POLL_S, self._poll)
            return
        del self._jobs[key]
        if job.outcome.exception() is None or not job.waiters:
            attempt(lambda: job.keep(job.outcome.result()))
        job.done.set()
        if self._jobs:
            self._start_first()


def _begin(search: Callable[[], None]) -> None:
    """Run a search in a new thread, or on the event loop if its time is virtual and would run on meanwhile."""
    if getattr(asyncio.get_running_loop(), "is_virtual", False):
        search()
    else:
        # Thread.start would hold the event loop until the system runs the thread.
        start_new_thread(search, ())


async def wait_until(deadline_us: int | None, gate: Gate, clock: Clock) -> None:
    """Return when a gate is set, or at a monotonic time."""
    if deadline_us is None:
        await gate.wait()
    elif (left_us := deadline_us - clock.monotonic_us()) > 0:
        waiter = gate.wait()

        def give_up() -> None:
            if not waiter.done():
                waiter.set_result(None)

        timer = clock.call_later(left_us / 1e6, give_up)
        try:
            await waiter
        finally:
            timer.cancel()
