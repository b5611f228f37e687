"""Does one thing after the other, each in a turn of its own of the event loop, as for alerts with large labels."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Callable

from amfast.matching.regex_threads import LongSearchError, searches
from amfast.runtime.clock import Clock
from amfast.runtime.tasks import Tasks, tell


class WorkQueue:
    """Runs while there is something to do."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._tasks = Tasks(clock)
        self._waiting: deque[Callable[[], object]] = deque()
        self._is_done = asyncio.Event()
        self._has_stopped = False

    def add(self, work: Callable[[], object]) -> None:
        """Have something done soon; nothing after :meth:`stop`. If it raises LongSearchError, it is done again."""
        if self._has_stopped:
            return
        self._waiting.append(work)
        if len(self._waiting) == 1:
            self._is_done.clear()
            self._tasks.begin(self._do_all())

    async def done(self) -> None:
        """Return when there is nothing to do."""
        if self._waiting:
            await self._is_done.wait()

    async def stop(self) -> None:
        """Do nothing more."""
        self._has_stopped = True
        await self._tasks.cancel()
        self._waiting.clear()
        self._is_done.set()

    async def _do_all(self) -> None:
        while self._waiting:
            await self._clock.sleep(0)
            try:
                self._waiting[0]()
            except LongSearchError:
                await searches.settled(self._clock)
                continue
            except Exception as error:  # noqa: BLE001 - it is told, and the rest is done
                tell(error)
            self._waiting.popleft()
        self._is_done.set()
