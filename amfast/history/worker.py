"""A thread that waits for the disk."""

import asyncio
import contextlib
import queue
import threading
from collections.abc import Awaitable, Callable
from typing import Any

from amfast.runtime.disk_threads import answer


class Worker:
    """Runs jobs one after the other in a thread. The process ends without waiting for it."""

    def __init__(self, name: str) -> None:
        self._loop = asyncio.get_running_loop()
        self._jobs: queue.SimpleQueue[tuple[asyncio.Future[Any], Callable[[], Any]] | None] = (
            queue.SimpleQueue()
        )
        # The event loop's own threads are avoided, because the end of the process would wait for them.
        threading.Thread(target=self._work, name=name, daemon=True).start()

    def __call__[T](self, work: Callable[[], T], /) -> Awaitable[T]:
        """Return the result of the work, which is done even if the caller is cancelled."""
        done: asyncio.Future[T] = self._loop.create_future()
        self._jobs.put((done, work))
        return done

    def end(self) -> None:
        """Take no more work."""
        self._jobs.put(None)

    def _work(self) -> None:
        while (job := self._jobs.get()) is not None:
            done, work = job
            try:
                returned, error = work(), None
            except Exception as raised:  # noqa: BLE001 - the caller gets it
                returned, error = None, raised
            with contextlib.suppress(RuntimeError):  # The event loop has ended.
                self._loop.call_soon_threadsafe(answer, done, returned, error)
