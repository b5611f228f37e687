"""Time limits for many concurrent waits, which share one timer."""

import asyncio
import math
from types import TracebackType
from typing import Final

_RESOLUTION_S: Final = 0.01
"""Limits that expire within this time of one another are handled together."""


class Timeouts:
    """Watches deadlines more cheaply than ``asyncio.timeout``, which sets and cancels a timer for each.

    Nearly all waits end long before their deadline, so one timer for the earliest deadline is enough.
    """

    def __init__(self) -> None:
        self.under_way: dict[Timeout, None] = {}
        """The limits whose blocks are running and that have not expired."""
        self.due_s = math.inf
        """The time at which the timer fires."""
        self.loop: asyncio.AbstractEventLoop | None = None
        """The event loop of the timer, while that is set."""
        self._timer: asyncio.TimerHandle | None = None

    def close(self) -> None:
        """Cancel the timer."""
        if self._timer is not None:
            self._timer.cancel()
            self._timer = self.loop = None
            self.due_s = math.inf

    def set_timer(self, due_s: float) -> None:
        """Move the timer to a time of the event loop."""
        self.close()
        self.loop = asyncio.get_running_loop()
        self._timer = self.loop.call_at(due_s, self._expire)
        self.due_s = due_s

    def _expire(self) -> None:
        self.close()
        now_s = asyncio.get_running_loop().time()
        for limit in [limit for limit in self.under_way if limit.end_s <= now_s]:
            del self.under_way[limit]
            limit.task.cancel()
        if self.under_way:
            self.set_timer(max(min(limit.end_s for limit in self.under_way), now_s + _RESOLUTION_S))


class Timeout:
    """A context manager that cancels its block after ``seconds`` and raises TimeoutError."""

    __slots__ = ("_cancelling", "_timeouts", "end_s", "task")

    def __init__(self, timeouts: Timeouts, seconds: float) -> None:
        task = asyncio.current_task(timeouts.loop)
        assert task is not None  # noqa: S101 - only a task can await
        self.task = task
        self.end_s = task.get_loop().time() + seconds
        self._timeouts = timeouts
        self._cancelling = task.cancelling()

    def __enter__(self) -> None:
        self._timeouts.under_way[self] = None
        if self.end_s < self._timeouts.due_s:
            self._timeouts.set_timer(self.end_s)

    def __exit__(
        self, kind: type[BaseException] | None, _error: BaseException | None, _trace: TracebackType | None
    ) -> None:
        if self in self._timeouts.under_way:
            del self._timeouts.under_way[self]
            del self.task  # A cancelled task refers to the frame of this block, which would make a cycle.
        elif self.task.uncancel() <= self._cancelling and kind is asyncio.CancelledError:
            raise TimeoutError
