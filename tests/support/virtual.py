"""Virtual time for tests: an event loop that jumps to its next timer instead of waiting for it."""

import asyncio
import selectors
from collections.abc import Awaitable, Callable, Coroutine, Sized
from itertools import pairwise
from typing import Any
from weakref import WeakSet

from amfast.programs.virtual.loop import START_NS, unretrieved
from amfast.programs.virtual.loop import VirtualLoop as SimulatorLoop

START_S = 1_000_000.0
"""Monotonic time at the loop's start. With 0, a missing term or a wrong sign would show nothing."""


class _JumpingSelector(selectors.DefaultSelector):
    """Where a real selector would sleep until the next timer, time is moved there."""

    def __init__(self) -> None:
        super().__init__()
        self.now_s = START_S
        self.on_turn: Callable[[], object] | None = None

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        if timeout is None:
            raise RuntimeError("virtual time: everything waits and no timer is set")
        if self.on_turn is not None:
            self.on_turn()
        self.now_s += max(timeout, 0.0)
        return super().select(0)


class VirtualLoop(asyncio.SelectorEventLoop):
    """A loop whose ``time()`` is virtual, and which keeps the errors that nobody has handled."""

    is_virtual = True
    run_in_executor = SimulatorLoop.run_in_executor

    def __init__(self) -> None:
        self._jumping = _JumpingSelector()
        super().__init__(self._jumping)
        self._tasks: WeakSet[asyncio.Task[Any]] = WeakSet()
        self._errors: list[BaseException] = []
        self.set_exception_handler(self._note)

    def time(self) -> float:
        return self._jumping.now_s

    def create_task(self, work: Any, **options: Any) -> asyncio.Task[Any]:  # type: ignore[override]
        task = super().create_task(work, **options)
        self._tasks.add(task)
        return task

    def _note(self, _loop: asyncio.AbstractEventLoop, found: dict[str, Any]) -> None:
        self._errors.append(found.get("exception") or RuntimeError(found["message"]))

    def unhandled_errors(self) -> list[BaseException]:
        """Errors of callbacks, and of tasks that nobody asked how they ended."""
        return self._errors + unretrieved(self._tasks)


class VirtualClock:
    """A Clock over a :class:`VirtualLoop`; wall time runs with it, and ``skew_ns`` may set it wrong."""

    def __init__(self, loop: VirtualLoop) -> None:
        self._loop = loop
        self.skew_ns = 0

    def now_ns(self) -> int:
        return START_NS + round((self._loop.time() - START_S) * 1e9) + self.skew_ns

    def monotonic_us(self) -> int:
        return round(self._loop.time() * 1e6)

    @property
    def elapsed_s(self) -> float:
        """Seconds since the start, to a microsecond."""
        return round(self._loop.time() - START_S, 6)

    @staticmethod
    def us_at(elapsed_s: float) -> int:
        """What :meth:`monotonic_us` says so many seconds after the start."""
        return round((START_S + elapsed_s) * 1e6)

    def call_later(self, seconds: float, callback: Callable[[], object]) -> asyncio.TimerHandle:
        return self._loop.call_later(max(seconds, 0.0), callback)

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    async def pause(self) -> None:
        await self.sleep(0)

    async def queue_up(self) -> None:
        await self.pause()


async def most_in_a_turn(things: Sized, work: Awaitable[object]) -> int:
    """The most that were added to some things in one turn of the event loop, while the work was done."""
    selector = asyncio.get_running_loop()._jumping
    sizes = [len(things)]
    selector.on_turn = lambda: sizes.append(len(things))
    await work
    selector.on_turn = None
    return max(after - before for before, after in pairwise([*sizes, len(things)]))


def run_virtual[T](main: Callable[[VirtualClock], Coroutine[Any, Any, T]]) -> T:
    """Run a coroutine function to its end on a virtual clock of its own.

    What then still runs is cancelled. An unhandled error is raised.
    """
    loop = VirtualLoop()
    try:
        with asyncio.Runner(loop_factory=lambda: loop) as runner:
            return runner.run(main(VirtualClock(loop)))
    finally:
        if errors := loop.unhandled_errors():
            raise errors[0]
