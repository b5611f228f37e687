"""Runs work that waits for the disk in threads, at half the processor time of ``asyncio.to_thread``."""

import asyncio
import contextlib
from _thread import allocate_lock, start_new_thread
from collections.abc import Awaitable, Callable
from functools import partial
from typing import Any, Final

_Report = Callable[[Any, Exception | None], None]
"""It gets what the work has returned, or what it has raised."""


class DiskThreads:
    """Makes as many threads as there is work at the same time. The process can end without them."""

    def __init__(self) -> None:
        self._idle: list[_Worker] = []

    def __call__[T](self, work: Callable[[], T], /) -> Awaitable[T]:
        """Return the result of the work, which is done even if the caller is cancelled."""
        loop = asyncio.get_running_loop()
        if getattr(loop, "is_virtual", False):  # Its time would run on while a thread works.
            return loop.run_in_executor(None, work)
        done: asyncio.Future[T] = loop.create_future()
        self.begin(work, partial(_report_to, loop, done))
        return done

    def begin(self, work: Callable[[], object], report: _Report) -> None:
        """Have a thread do the work and then call ``report``. Raises RuntimeError if the system has no thread."""
        try:
            worker = self._idle.pop()
        except IndexError:
            worker = _Worker(self._idle)
        worker.begin(work, report)


class _Worker:
    __slots__ = ("_has_work", "_idle", "_work")

    def __init__(self, idle: list[_Worker]) -> None:
        self._idle = idle
        self._has_work = allocate_lock()
        self._has_work.acquire()
        self._work: tuple[Callable[[], object], _Report] | None = None
        start_new_thread(self._run, ())

    def begin(self, work: Callable[[], object], report: _Report) -> None:
        self._work = work, report
        self._has_work.release()

    def _run(self) -> None:
        while self._has_work.acquire() and self._work is not None:
            work, report = self._work
            self._work = None
            returned, error = None, None
            try:
                returned = work()
            except Exception as raised:  # noqa: BLE001 - the caller gets it
                error = raised
            self._idle.append(self)  # Work that arrives from now on waits for the lock.
            report(returned, error)
            del work, report, returned, error


def _report_to(
    loop: asyncio.AbstractEventLoop, done: asyncio.Future[Any], returned: object, error: Exception | None
) -> None:
    with contextlib.suppress(RuntimeError):  # The event loop has ended.
        loop.call_soon_threadsafe(answer, done, returned, error)


def answer(done: asyncio.Future[Any], returned: object, error: Exception | None) -> None:
    """Give the result to the waiting task, in its event loop."""
    if done.done():
        return
    if error is None:
        done.set_result(returned)
    else:
        done.set_exception(error)


IN_THREAD: Final = DiskThreads()
"""The threads of this process."""
