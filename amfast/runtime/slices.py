"""Helps with work that would block the event loop: it runs in a thread, or as a generator of short steps."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable, Generator, Iterable, Iterator
from functools import partial
from itertools import islice
from typing import Any, Final, Protocol, TypeVar, cast

from amfast._ext.containers.large import LargeDict
from amfast.runtime.clock import Clock
from amfast.runtime.gate import Gate
from amfast.runtime.tasks import attempt, report_failure

T = TypeVar("T")

STEP_ITEMS: Final = 100
"""Long work handles this many alerts, groups or silences between two pauses. Steps are short, so that time decides."""
STEP_BYTES: Final = 64 << 10
"""Long work reads or writes this many bytes between two pauses."""


class RunInThread(Protocol):
    """Runs a function off the event loop and returns its result, as ``asyncio.to_thread`` does."""

    def __call__(self, work: Callable[[], T], /) -> Awaitable[T]: ...


class Slices:
    """Runs queued generators one after the other, with pauses. ``in_thread`` runs work that has no steps."""

    def __init__(self, clock: Clock, in_thread: RunInThread = asyncio.to_thread) -> None:
        self._clock = clock
        self.in_thread = in_thread
        self._work: deque[Iterator[None]] = deque()
        self._is_done = Gate()
        self.on_work: Callable[[], object] | None = None
        """This callback has to arrange a call of :meth:`run`.

        While it is None, work is done at once instead of queued.
        """

    def do(self, work: Iterator[None]) -> None:
        """Queue the work."""
        if self.on_work is None:
            exhaust(work)
            return
        self._work.append(work)
        if len(self._work) == 1:
            self._is_done.clear()
            self.on_work()

    def finish(self) -> None:
        """Do all queued work at once, and queue none from now on."""
        self.on_work = None
        while self._work:
            attempt(partial(exhaust, self._work.popleft()))
        self._is_done.set()

    def pending_work(self) -> Callable[[], Awaitable[object]] | None:
        """Return a function that waits until all queued work is done, or None if there is none."""
        return self._is_done.wait if self._work else None

    async def run(self) -> None:
        """Do the queued work until there is none left."""
        while self._work:
            try:
                for _ in self._work[0]:
                    await self._clock.pause()
            except Exception as error:  # noqa: BLE001 - it is logged, and the other work continues
                report_failure(error)
            self._work.popleft()
        self._is_done.set()


def exhaust(work: Iterator[None]) -> None:
    """Run all steps without a pause."""
    for _ in work:
        pass


def completed(work: Generator[None, None, T]) -> T:
    """Run all steps without a pause, and return the result."""
    while True:
        try:
            next(work)
        except StopIteration as end:
            return cast("T", end.value)


async def in_steps(work: Generator[None, None, T], pause: Callable[[], Awaitable[None]]) -> T:
    """Run the work with a pause after each step, and return its result."""
    while True:
        try:
            next(work)
        except StopIteration as end:
            return cast("T", end.value)
        await pause()


def batches(items: Iterable[T]) -> Iterator[list[T]]:
    """Yield the items of any iterable in lists, one for each step."""
    left = iter(items)
    while some := list(islice(left, STEP_ITEMS)):
        yield some


def emptying(
    things: LargeDict[Any, Any] | dict[Any, Any] | list[Any] | deque[Any],
) -> Generator[None, None, None]:
    """Empty a container in steps, because freeing many objects at once blocks the event loop too."""
    if isinstance(things, LargeDict):
        for part in things.parts:
            yield from emptying(part)
        return
    while things and isinstance(things, list):
        del things[-STEP_ITEMS:]
        yield
    take = things.popitem if isinstance(things, dict) else things.pop
    while things:
        for _ in range(min(len(things), STEP_ITEMS)):
            take()
        yield
