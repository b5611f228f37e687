"""Decides when an attempt may begin, so that a dead receiver delays no other.

Thousands of groups may notify one receiver that refuses, fails or hangs. If each retried as often as it would alone,
the node would do little else. So every integration has a circuit breaker. It trips when none of the last attempts has
succeeded, and further attempts then wait in its queue. The tripped breakers of a node take turns to admit one attempt
every few milliseconds. The first success resets a breaker for all that wait at it.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Awaitable
from typing import Final

from amfast.runtime.clock import Clock, Timer
from amfast.runtime.gate import at_once

FREE: Final = 100
"""A breaker trips when this many attempts have begun since the last success."""
SPACING_US: Final = 5_000
"""The time between two attempts at tripped breakers."""
UNDER_WAY_MAX: Final = 2_000
"""With this many attempts under way, each of which has a connection, tripped breakers admit no more."""


class CircuitBreakers:
    """All circuit breakers of a node."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self.under_way = 0
        """How many attempts have begun and not ended."""
        self._queued: dict[CircuitBreaker, None] = {}
        """The breakers at which attempts wait. The one whose turn it is comes first."""
        self._next_us = 0
        """Before this monotonic time, tripped breakers admit no attempt."""
        self._timer: Timer | None = None
        self._timer_us = 0

    def breaker(self) -> CircuitBreaker:
        """Make the breaker of another integration."""
        return CircuitBreaker(self)

    def watch(self, breaker: CircuitBreaker) -> None:
        """Admit attempts at a breaker for as long as some wait there."""
        self._queued.setdefault(breaker)
        now_us = self._clock.monotonic_us()
        self._admit_by(now_us, now_us if breaker.room > 0 else max(self._next_us, now_us))

    def on_attempt_ended(self) -> None:
        """Count one attempt less, which may make room for another."""
        self.under_way -= 1
        if self._queued and self._timer is None:
            now_us = self._clock.monotonic_us()
            self._admit_by(now_us, max(self._next_us, now_us))

    def _admit_by(self, now_us: int, at_us: int) -> None:
        """Set the timer to a monotonic time. It is never put off, or steady attempts would do so for ever."""
        if self._timer is not None:
            if self._timer_us <= at_us:
                return
            self._timer.cancel()
        self._timer_us = at_us
        self._timer = self._clock.call_later((at_us - now_us) / 1e6, self._admit)

    def _next_tripped(self) -> CircuitBreaker | None:
        """The breaker whose turn it is. With too many attempts under way, it must be one that has none of them."""
        if self.under_way < UNDER_WAY_MAX:
            return next(iter(self._queued), None)
        return next((breaker for breaker in self._queued if not breaker.under_way), None)

    def _admit(self) -> None:
        self._timer = None
        left = at_once((self._clock.monotonic_us() - self._timer_us) / 1e6)
        for breaker in list(self._queued):
            left -= breaker.admit(min(breaker.room, left))
            if not breaker.has_queue:
                del self._queued[breaker]
        now_us = self._clock.monotonic_us()
        tripped = self._next_tripped() if now_us >= self._next_us else None
        if tripped is not None:
            self._next_us = now_us + SPACING_US
            del self._queued[tripped]
            tripped.probe()
            if tripped.has_queue:
                self._queued[tripped] = None
        if any(breaker.room > 0 for breaker in self._queued):
            self._admit_by(now_us, now_us)
        elif self._next_tripped() is not None:  # Otherwise the end of an attempt sets the timer.
            self._admit_by(now_us, max(self._next_us, now_us + SPACING_US // 5))


class CircuitBreaker:
    """The circuit breaker of one integration."""

    def __init__(self, breakers: CircuitBreakers) -> None:
        self._breakers = breakers
        self._queue: deque[asyncio.Future[None]] = deque()
        self._is_too_long = False
        """Whether the first in the queue was given up since the last probe."""
        self.room = FREE
        """How many attempts may begin before the breaker trips; not positive once it has."""
        self.under_way = 0

    @property
    def has_queue(self) -> bool:
        """Whether an attempt waits here."""
        while self._queue and self._queue[0].done():  # Its flush has reached the deadline.
            self._queue.popleft()
            self._is_too_long = True
        while self._queue and self._queue[-1].done():  # A reload or a stop has cut its flush off.
            self._queue.pop()
        return bool(self._queue)

    def admission(self) -> Awaitable[object] | None:
        """What to await until an attempt may begin; None if it may begin now."""
        if self.room > 0 and not self._queue:
            return None
        admitted = asyncio.get_running_loop().create_future()
        self._queue.append(admitted)
        self._breakers.watch(self)
        return admitted

    def begin(self) -> None:
        """Count an attempt that begins."""
        self.room -= 1
        self.under_way += 1
        self._breakers.under_way += 1

    def end(self, *, is_delivered: bool) -> None:
        """Count an attempt that has ended. A success resets the breaker."""
        self.under_way -= 1
        self._breakers.on_attempt_ended()
        if is_delivered:
            self.room = FREE
            if self._queue and self.has_queue:
                self._breakers.watch(self)

    def probe(self) -> None:
        """Admit one attempt, to see whether the receiver is back.

        If the queue is longer than a flush may take, the last is admitted: the first would be given up unanswered.
        """
        if self.has_queue:
            (self._queue.pop() if self._is_too_long else self._queue.popleft()).set_result(None)
        self._is_too_long = False

    def admit(self, count: int) -> int:
        """Admit up to ``count`` attempts from the queue, and give their number."""
        admitted = 0
        while admitted < count and self.has_queue:
            self._queue.popleft().set_result(None)
            admitted += 1
        return admitted
