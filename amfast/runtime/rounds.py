"""Times periodic work so that it leaves out the rounds in which it could find nothing.

After each round the work says for how long it may *rest*, and a signal ends the rest early. The rounds keep their
times, so a storm of signals costs one round in each interval. Say the interval is 2 s, and the round at 10 s asks for a
minute's rest. The next one is at 70 s, or at 32 s if a signal comes at 31 s.
"""

import asyncio
import math
from collections.abc import Callable
from typing import Final

from amfast.runtime.clock import Clock, Timer

UNTIL_WOKEN: Final = math.inf
_REST_MAX_S: Final = 86_400.0
"""A deadline may lie centuries ahead, which is more than the timers of an event loop take."""


class Signal:
    """Tells whoever listens that a part has changed."""

    def __init__(self) -> None:
        self._listeners: list[Callable[[], object]] = []

    def listen(self, listener: Callable[[], object]) -> None:
        self._listeners.append(listener)

    def send(self) -> None:
        for listener in self._listeners:
            listener()


class Rounds:
    """The rounds of one task."""

    def __init__(self, clock: Clock, interval_s: float, *signals: Signal) -> None:
        self._clock = clock
        self._interval_us = round(interval_s * 1e6)
        self._is_woken = False
        self._is_due = asyncio.Event()
        self._timer: Timer | None = None
        self._since_us = 0
        self.due_us = 0
        """The monotonic time for which the latest round was planned."""
        for signal in signals:
            signal.listen(self.wake)

    def wake(self) -> None:
        """End the rest. During a round, this prevents the next rest, as the round may have missed the change."""
        if not self._is_woken:
            self._is_woken = True
            if self._timer is not None and (now_us := self._clock.monotonic_us()) < self.due_us:
                self._timer.cancel()
                self._timer = self._plan(now_us + 1 - self._since_us)

    async def wait(self, rest_s: float = 0.0) -> None:
        """Return at the first round after a rest."""
        self._since_us = self._clock.monotonic_us()
        self._is_due.clear()
        self._timer = self._plan(0 if self._is_woken else round(min(rest_s, _REST_MAX_S) * 1e6))
        try:
            await self._is_due.wait()
        finally:
            self._timer.cancel()
            self._timer, self._is_woken = None, False

    def _plan(self, rest_us: int) -> Timer:
        self.due_us = self._since_us + max(math.ceil(rest_us / self._interval_us), 1) * self._interval_us
        return self._clock.call_later((self.due_us - self._clock.monotonic_us()) / 1e6, self._is_due.set)
