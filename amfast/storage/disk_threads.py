"""Runs work that waits for the disk in threads, at half the processor time of ``asyncio.to_thread``."""

from __future__ import annotations

import asyncio
import contextlib
from _thread import allocate_lock, start_new_thread
from collections.abc import Awaitable, Callable
from typing import Any, TypeVar

T = TypeVar("T")


class DiskThreads:
    """Makes as many threads as there is work at the same time. The process can end without them."""

    def __init__(self) -> None:
        self._idle: list[_Worker] = []

    def __call__(self, work: Callable[[], T], /) -> Awaitable[T]:
        """Return the result of the work, which is done even if the caller is cancelled."""
        loop = asyncio.get_running_loop()
        done: asyncio.Future[T] = loop.create_future()
        worker = self._idle.pop() if self._idle else _Worker(self._idle)
        worker.begin(loop, done, work)
        return done


class _Worker:
    __slots__ = ("_has_work", "_idle", "_work")

    def __init__(self, idle: list[_Worker]) -> None:
        self._idle = idle
        self._has_work = allocate_lock()
        self._has_work.acquire()
        self._work: tuple[asyncio.AbstractEventLoop, asyncio.Future[Any], Callable[[], Any]] | None = None
        start_new_thread(self._run, ())

    def begin(
        self, loop: asyncio.AbstractEventLoop, done: asyncio.Future[Any], work: Callable[[], Any]
    ) -> None:
        self._work = loop, done, work
        self._has_work.release()

    def _run(self) -> None:
        while self._has_work.acquire() and self._work is not None:
            loop, done, work = self._work
            self._work = None
            returned, error = None, None
            try:
                returned = work()
            except Exception as raised:  # noqa: BLE001 - the caller gets it
                error = raised
            self._idle.append(self)  # Work that arrives from now on waits for the lock.
            with contextlib.suppress(RuntimeError):  # The event loop has ended.
                loop.call_soon_threadsafe(answer, done, returned, error)
            del loop, done, work, returned, error


def answer(done: asyncio.Future[Any], returned: object, error: Exception | None) -> None:
    """Give the result to the waiting task, in its event loop."""
    if done.done():
        return
    if error is None:
        done.set_result(returned)
    else:
        done.set_exception(error)
