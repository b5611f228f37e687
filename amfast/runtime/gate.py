"""Wakes many tasks that wait for the same event, a few at a time."""

import asyncio
from collections import deque
from typing import Final

FEW: Final = 8
"""One iteration of the event loop wakes at least this many tasks. Each may run for some tenths of a millisecond."""
MANY: Final = 50


def at_once(iteration_s: float) -> int:
    """Return how many tasks to wake: one per millisecond of the last iteration, so that a busy loop starves none."""
    return min(max(int(iteration_s * 1000), FEW), MANY)


class Gate:
    """Works like :class:`asyncio.Event`, which would wake the flushes of all groups in one iteration."""

    def __init__(self) -> None:
        self._is_set = False
        self._waiting: deque[asyncio.Future[None]] = deque()

    def is_set(self) -> bool:
        return self._is_set

    def set(self) -> None:
        """Wake all tasks that are waiting now, even if the gate is cleared before they have run."""
        self._is_set = True
        if self._waiting:
            waiting, self._waiting = self._waiting, deque()
            _wake(waiting, asyncio.get_running_loop().time())

    def clear(self) -> None:
        self._is_set = False

    def wait(self) -> asyncio.Future[None]:
        """Return a future that is done once the gate is set."""
        waiter: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        if self._is_set:
            waiter.set_result(None)
        else:
            self._waiting.append(waiter)
        return waiter


def _wake(waiting: deque[asyncio.Future[None]], since_s: float) -> None:
    loop = asyncio.get_running_loop()
    for _ in range(min(at_once(loop.time() - since_s), len(waiting))):
        waiter = waiting.popleft()
        if not waiter.done():  # The task may have been cancelled.
            waiter.set_result(None)
    if waiting:
        loop.call_soon(_wake, waiting, loop.time())
