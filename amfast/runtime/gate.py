"""Lets a crowd of tasks that wait for the same thing go on a few at a time."""

from __future__ import annotations

import asyncio
from collections import deque
from typing import Final

FEW: Final = 8
"""Tasks that are woken in one turn of the event loop. Each may then take some tenths of a millisecond."""
MANY: Final = 50


def at_once(turn_s: float) -> int:
    """How many to wake after a turn that took so long: one for each millisecond, or a busy node would keep them."""
    return min(max(int(turn_s * 1000), FEW), MANY)


class Gate:
    """As :class:`asyncio.Event`, with which the flushes of all groups would go on in one turn of the event loop."""

    def __init__(self) -> None:
        self._is_set = False
        self._waiting: deque[asyncio.Future[None]] = deque()

    def is_set(self) -> bool:
        return self._is_set

    def set(self) -> None:
        """Let all go on that wait now, even if it is cleared meanwhile."""
        self._is_set = True
        if self._waiting:
            waiting, self._waiting = self._waiting, deque()
            _wake(waiting, asyncio.get_running_loop().time())

    def clear(self) -> None:
        self._is_set = False

    def wait(self) -> asyncio.Future[None]:
        """What to await until it is set."""
        mine: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        if self._is_set:
            mine.set_result(None)
        else:
            self._waiting.append(mine)
        return mine


def _wake(waiting: deque[asyncio.Future[None]], since_s: float) -> None:
    loop = asyncio.get_running_loop()
    for _ in range(min(at_once(loop.time() - since_s), len(waiting))):
        first = waiting.popleft()
        if not first.done():  # or it was cancelled
            first.set_result(None)
    if waiting:
        loop.call_soon(_wake, waiting, loop.time())
