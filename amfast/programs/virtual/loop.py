"""An asyncio event loop on virtual time, with processes that can end at any moment."""

import asyncio
import contextvars
import selectors
from collections.abc import Callable, Coroutine, Iterable
from typing import Any
from weakref import WeakSet

START_NS = 1_800_000_000_000_000_000
"""The wall time at the start: an arbitrary date."""


class _Jumping(selectors.SelectSelector):
    """A selector that moves the time on to the next timer instead of sleeping. No input ever arrives."""

    def __init__(self) -> None:
        super().__init__()
        self.now_s = 0.0
        self.now_us = 0

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        if timeout is None:
            raise RuntimeError("virtual time: everything waits and no timer is set")
        if timeout > 0:
            self.now_s += timeout
            self.now_us = round(self.now_s * 1e6)
        return []


class VirtualLoop(asyncio.SelectorEventLoop):
    """An event loop whose ``time()`` is virtual. A task belongs to the process that has started it."""

    is_virtual = True
    """Code that would start a thread asks for this, and then works on the loop, as :meth:`run_in_executor` does."""

    def __init__(self) -> None:
        self._jumping = _Jumping()
        super().__init__(self._jumping)
        self.tasks: WeakSet[asyncio.Task[Any]] = WeakSet()
        self._failures: list[str] = []
        self.set_task_factory(_make_task)
        self.set_exception_handler(self._note_failure)
        self._outside = contextvars.Context()

    def time(self) -> float:
        return self._jumping.now_s

    def run_in_executor[T, *Args](
        self, _executor: object, func: Callable[[*Args], T], *args: *Args
    ) -> asyncio.Future[T]:
        """Do the work on the loop. Virtual time would run on while a thread works, by a span that depends on luck."""

        async def work() -> T:
            return func(*args)

        return self.create_task(work())

    # Time for the simulated network, in whole microseconds, and the same for all nodes

    @property
    def now_us(self) -> int:
        """Return microseconds since the start."""
        return self._jumping.now_us

    def at(self, when_us: int, call: Callable[..., object], *args: object) -> None:
        """Call a function at a time, which must not lie in the past."""
        self.call_at(when_us / 1e6, call, *args, context=self._outside)

    def after(self, wait_us: int, call: Callable[..., object], *args: object) -> None:
        """Call a function after a while."""
        self.at(self.now_us + wait_us, call, *args)

    def _note_failure(self, _loop: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
        error = context.get("exception")
        self._failures.append(f"{context.get('message')}: {type(error).__name__}: {error}")

    def failures(self) -> list[str]:
        """Return the errors that no code has caught."""
        return self._failures + [
            f"a task failed: {type(error).__name__}: {error}" for error in unretrieved(self.tasks)
        ]


def unretrieved(tasks: Iterable[asyncio.Task[Any]]) -> list[BaseException]:
    """Return the errors of tasks whose result nobody has asked for.

    asyncio reports such an error when the task is destroyed. That may never happen without a garbage collection,
    because the error refers to frames whose objects refer to the task.
    """
    ended = [task for task in tasks if task._log_traceback]  # noqa: SLF001 - only the destructor asks
    return [error for task in ended if (error := task.exception()) is not None]


class VirtualProcess:
    """Tasks and timers that end together, at once."""

    def __init__(self, loop: VirtualLoop) -> None:
        self.alive = True
        self._loop = loop
        self._tasks: dict[asyncio.Task[Any], None] = {}
        self._context = contextvars.Context()
        self._context.run(_PROCESS.set, self)

    def spawn[T](self, work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
        """Start a task of this process."""
        return self._loop.create_task(work, context=self._context)

    def run[T](self, call: Callable[..., T], *args: object) -> T:
        """Call a function from outside. The tasks and timers that it starts belong to this process."""
        return self._context.run(call, *args)

    def own(self, task: asyncio.Task[Any]) -> None:
        """Keep a reference to a task until it has ended."""
        self._tasks[task] = None
        task.add_done_callback(self._forget)

    def kill(self) -> None:
        """End all tasks and timers.

        While tasks are cancelled they may still act, which must have no effect: ask :attr:`alive`.
        """
        self.alive = False
        for task in tuple(self._tasks):
            task.cancel()

    def _forget(self, task: asyncio.Task[Any]) -> None:
        self._tasks.pop(task, None)


_PROCESS: contextvars.ContextVar[VirtualProcess] = contextvars.ContextVar("process")


def _make_task(  # asyncio dictates this signature.
    loop: Any,  # noqa: ANN401
    work: Any,  # noqa: ANN401
    **options: Any,  # noqa: ANN401
) -> asyncio.Task[Any]:
    context = options.get("context")
    process = context.get(_PROCESS) if context is not None else _PROCESS.get(None)
    task: asyncio.Task[Any] = asyncio.Task(work, loop=loop, **options)
    loop.tasks.add(task)
    if process is not None:
        process.own(task)
        if not process.alive:
            task.cancel()
    return task


class WallClock:
    """The wall clock of a machine. It may be wrong, and it may be set."""

    def __init__(self) -> None:
        self.wrong_ns = 0

    def now_ns(self, loop: VirtualLoop) -> int:
        """Return the time that the clock shows."""
        return START_NS + loop.now_us * 1000 + self.wrong_ns


class ProcessClock:
    """The :class:`amfast.runtime.clock.Clock` of one process, whose monotonic time has its own start."""

    def __init__(
        self, loop: VirtualLoop, process: VirtualProcess, wall: WallClock, monotonic_0_us: int = 0
    ) -> None:
        self._loop = loop
        self._process = process
        self._wall = wall
        self._monotonic_0_us = monotonic_0_us

    def now_ns(self) -> int:
        return self._wall.now_ns(self._loop)

    def monotonic_us(self) -> int:
        return self._monotonic_0_us + self._loop.now_us

    def call_later(self, seconds: float, callback: Callable[[], object]) -> asyncio.TimerHandle:
        def due() -> None:
            if self._process.alive:
                callback()

        return self._loop.call_later(max(seconds, 0.0), due)

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    async def pause(self) -> None:
        await self.sleep(0)

    async def queue_up(self) -> None:
        await self.pause()
