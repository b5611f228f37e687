"""Work that would hold up the event loop: a thread does it, or it is cut into slices, and others go on in between."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable, Generator, Iterable, Iterator, Sequence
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
LET_GO_AT_ONCE: Final = STEP_ITEMS


class RunInThread(Protocol):
    """Runs work elsewhere and gives what it returns or raises, as ``asyncio.to_thread`` does."""

    def __call__(self, work: Callable[[], T], /) -> Awaitable[T]: ...


class Slices:
    """Does one piece of work after the other, a slice at a time. ``in_thread`` is for what cannot be cut."""

    def __init__(self, clock: Clock, in_thread: RunInThread = asyncio.to_thread) -> None:
        self._clock = clock
        self.in_thread = in_thread
        self._work: deque[Iterator[None]] = deque()
        self._is_done = Gate()
        self.on_work: Callable[[], object] | None = None
        """Called when there is work, to have somebody call :meth:`run`. While it is None, nobody does, and all work is
        done at once."""

    def do(self, work: Iterator[None]) -> None:
        """Have work done soon. Each step of the iterator is a slice."""
        if self.on_work is None:
            exhaust(work)
            return
        self._work.append(work)
        if len(self._work) == 1:
            self._is_done.clear()
            self.on_work()

    def finish(self) -> None:
        """Do all work at once, now and from now on: nobody runs it any more."""
        self.on_work = None
        while self._work:
            attempt(partial(exhaust, self._work.popleft()))
        self._is_done.set()

    def settled(self) -> Callable[[], Awaitable[object]] | None:
        """Something to call and wait for until all work is done; None if it is."""
        return self._is_done.wait if self._work else None

    async def run(self) -> None:
        """Do all the work there is."""
        while self._work:
            try:
                for _ in self._work[0]:
                    await self._clock.pause()
            except Exception as error:  # noqa: BLE001 - it is told, and the other work goes on
                report_failure(error)
            self._work.popleft()
        self._is_done.set()


def exhaust(work: Iterator[None]) -> None:
    """Do all slices at once."""
    for _ in work:
        pass


def completed(work: Generator[None, None, T]) -> T:
    """What comes of the work, all of whose slices are done at once."""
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


async def in_turns(work: Generator[None, None, T], clock: Clock) -> T:
    """Run the work with the pauses of a clock."""
    return await in_steps(work, clock.pause)


def batches(items: Sequence[T], size: int = STEP_ITEMS) -> Iterator[Sequence[T]]:
    """So many of them at a time."""
    return (items[start : start + size] for start in range(0, len(items), size))


def portions(items: Iterable[T], size: int = STEP_ITEMS) -> Iterator[list[T]]:
    """The same of what can only be gone through."""
    left = iter(items)
    while some := list(islice(left, size)):
        yield some


def emptying(
    things: LargeDict[Any, Any] | dict[Any, Any] | list[Any] | deque[Any],
) -> Generator[None, None, None]:
    """Let go of many things, a slice at each step. To drop them all at once takes a while, too."""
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
