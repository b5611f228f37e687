"""Time limits for many things at once."""

from __future__ import annotations

import asyncio
import math
from types import TracebackType
from typing import Final, Protocol

_APART_S: Final = 0.01
"""Those that end so close to one another are seen to together."""


class Limited(Protocol):
    """What has to be over at a time."""

    end_s: float
    is_over: bool
    """Whether it was interrupted."""

    def interrupt(self) -> None:
        """The time is over."""


class Timeouts:
    """Gives limits that work like ``asyncio.timeout``, which costs as much as half of a request.

    Nearly all are over long before their time, so that one timer does for all of them.
    """

    def __init__(self) -> None:
        self.under_way: dict[Limited, None] = {}
        self._timer: asyncio.TimerHandle | None = None
        self.due_s = math.inf
        """When that is looked at next."""

    def close(self) -> None:
        """Forget about all."""
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
            self.due_s = math.inf

    def begin(self, limited: Limited) -> None:
        """Interrupt it at its time, unless it is taken from ``under_way`` before."""
        self.under_way[limited] = None
        if limited.end_s < self.due_s:
            self.look_at(limited.end_s)

    def look_at(self, due_s: float) -> None:
        """See at that time whose time is over."""
        self.close()
        self._timer = asyncio.get_running_loop().call_at(due_s, self._look)
        self.due_s = due_s

    def _look(self) -> None:
        self.close()
        now_s = asyncio.get_running_loop().time()
        for limit in self.under_way:
            if limit.end_s <= now_s:
                limit.interrupt()
        next_s = min((limit.end_s for limit in self.under_way if not limit.is_over), default=math.inf)
        if next_s < math.inf:
            self.look_at(max(next_s, now_s + _APART_S))


class Timeout:
    """Around what may take ``seconds``. Raises TimeoutError when it takes longer."""

    __slots__ = ("_before", "_limits", "_task", "end_s", "is_over")

    def __init__(self, limits: Timeouts, seconds: float) -> None:
        task = asyncio.current_task()
        assert task is not None  # noqa: S101 - there is always one where something is awaited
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
        """The time is over."""
        if not self.is_over:
            self.is_over = True
            self._task.cancel()
