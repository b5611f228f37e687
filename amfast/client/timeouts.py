"""Time limits for many concurrent requests, which share one timer."""

from __future__ import annotations

import asyncio
import math
from types import TracebackType
from typing import Final, Protocol

_RESOLUTION_S: Final = 0.01
"""Limits that expire within this time of one another are handled together."""


class Limited(Protocol):
    """An operation with a deadline."""

    end_s: float
    is_over: bool
    """Whether it was interrupted."""

    def interrupt(self) -> None:
        """End the operation, because its deadline has passed."""


class Timeouts:
    """Watches deadlines more cheaply than ``asyncio.timeout``, which sets and cancels a timer for each.

    Nearly all requests end long before their deadline, so one timer for the earliest deadline is enough.
    """

    def __init__(self) -> None:
        self.under_way: dict[Limited, None] = {}
        self._timer: asyncio.TimerHandle | None = None
        self.due_s = math.inf
        """The time at which the timer fires."""

    def close(self) -> None:
        """Cancel the timer."""
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
            self.due_s = math.inf

    def begin(self, limited: Limited) -> None:
        """Interrupt an operation at its deadline, unless it has been removed from ``under_way`` by then."""
        self.under_way[limited] = None
        if limited.end_s < self.due_s:
            self._set_timer(limited.end_s)

    def _set_timer(self, due_s: float) -> None:
        self.close()
        self._timer = asyncio.get_running_loop().call_at(due_s, self._expire)
        self.due_s = due_s

    def _expire(self) -> None:
        self.close()
        now_s = asyncio.get_running_loop().time()
        for limit in self.under_way:
            if limit.end_s <= now_s:
                limit.interrupt()
        next_s = min((limit.end_s for limit in self.under_way if not limit.is_over), default=math.inf)
        if next_s < math.inf:
            self._set_timer(max(next_s, now_s + _RESOLUTION_S))


class Timeout:
    """A context manager that cancels its block after ``seconds`` and raises TimeoutError."""

    __slots__ = ("_before", "_limits", "_task", "end_s", "is_over")

    def __init__(self, limits: Timeouts, seconds: float) -> None:
        task = asyncio.current_task()
        assert task is not None  # noqa: S101 - only a task can await
        self._limits = limits
        self._task = task
        self._before = task.cancelling()
        self.end_s = task.get_loop().time() + seconds
        self.is_over = False

    def __enter__(self) -> None:
        self._limits.begin(self)

    def __exit__(
        self, kind: type[BaseException] | None, _error: BaseException | None, _trace: TracebackType | None
    ) -> None:
        del self._limits.under_way[self]
        if self.is_over and self._task.uncancel() <= self._before and kind is asyncio.CancelledError:
            raise TimeoutError

    def interrupt(self) -> None:
        """Cancel the task, because its deadline has passed."""
        if not self.is_over:
            self.is_over = True
            self._task.cancel()
