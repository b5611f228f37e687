"""Runs coroutines in the background, one after the other."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable

from amfast.runtime.clock import Clock
from amfast.runtime.tasks import Tasks, report_failure


class WorkQueue:
    """A queue whose task exists only while there is work. ``on_done`` is called whenever it becomes empty."""

    def __init__(self, clock: Clock, on_done: Callable[[], None] = lambda: None) -> None:
        self._on_done = on_done
        self._clock = clock
        self._tasks = Tasks(clock)
        self._waiting: deque[Callable[[], Awaitable[object]]] = deque()
        self._is_done = asyncio.Event()
        self._has_stopped = False

    def add(self, work: Callable[[], Awaitable[object]]) -> None:
        """Have work done after all that was added before. After :meth:`stop` it is dropped."""
        if self._has_stopped:
            return
        self._waiting.append(work)
        if len(self._waiting) == 1:
            self._is_done.clear()
            self._tasks.begin(self._do_all())

    async def done(self) -> None:
        """Return when the queue is empty."""
        if self._waiting:
            await self._is_done.wait()

    async def stop(self) -> None:
        """Cancel the work that runs, and drop the rest."""
        self._has_stopped = True
        await self._tasks.cancel()
        self._waiting.clear()
        self._is_done.set()
        self._on_done()

    async def _do_all(self) -> None:
        while self._waiting:
            await self._clock.pause()
            try:
                await self._waiting[0]()
            except Exception as error:  # noqa: BLE001 - it is logged, and the rest is done
                report_failure(error)
            self._waiting.popleft()
        self._is_done.set()
        self._on_done()
