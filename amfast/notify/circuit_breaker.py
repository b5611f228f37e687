"""When an attempt to send may begin, so that a dead receiver delays no other.

Thousands of groups may have something to say to one receiver that refuses, fails or hangs. If all of them tried as
often as each alone would, the node would do little else. So every integration has a circuit breaker: it trips when
none of the last attempts worked, and then the attempts wait in line. Of all tripped ones of the node, each in its turn,
one attempt begins every few milliseconds. The first that works resets its breaker for all that wait at it.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Awaitable
from typing import Final

from amfast._ext.attempts import PlainBreaker, PlainBreakers
from amfast.runtime.clock import Clock, Timer
from amfast.runtime.gate import at_once

FREE: Final = 100
"""Attempts that may begin after the last one that worked, before the breaker trips."""
SPACING_US: Final = 5_000
"""Between two attempts at tripped breakers."""
UNDER_WAY_MAX: Final = 2_000
"""Attempts of the whole node, each with a connection, beyond which none begins at a tripped breaker."""


class CircuitBreakers(PlainBreakers):
    """All circuit breakers of a node."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self.waited_at: dict[CircuitBreaker, None]
        self._next_us = 0
        """Monotonic time before which no attempt begins at a tripped one."""
        self._timer: Timer | None = None
        self._timer_us = 0

    def breaker(self) -> CircuitBreaker:
        """A new one."""
        return CircuitBreaker(self)

    def wait_at(self, breaker: CircuitBreaker) -> None:
        """Have the breaker looked at, now and as long as somebody waits at it."""
        self.waited_at.setdefault(breaker)
        now_us = self._clock.monotonic_us()
        self._look_in(now_us, now_us if breaker.room > 0 else max(self._next_us, now_us))

    def make_room(self) -> None:
        """An attempt is under way no longer, so that another may begin."""
        if self._timer is None:
            now_us = self._clock.monotonic_us()
            self._look_in(now_us, max(self._next_us, now_us))

    def _look_in(self, now_us: int, at_us: int) -> None:
        """Have a turn, at this monotonic time or before. Nobody puts a turn off, or a crowd would for ever."""
        if self._timer is not None:
            if self._timer_us <= at_us:
                return
            self._timer.cancel()
        self._timer_us = at_us
        self._timer = self._clock.call_later((at_us - now_us) / 1e6, self._turn)

    def _next_tripped(self) -> CircuitBreaker | None:
        """Whose turn it is: with too many attempts under way, only where there is none may one begin."""
        if self.under_way < UNDER_WAY_MAX:
            return next(iter(self.waited_at), None)
        return next((breaker for breaker in self.waited_at if not breaker.under_way), None)

    def _turn(self) -> None:
        self._timer = None
        left = at_once((self._clock.monotonic_us() - self._timer_us) / 1e6)
        for breaker in list(self.waited_at):
            left -= breaker.let_in(min(breaker.room, left))
            if not breaker.is_waited_at:
                del self.waited_at[breaker]
        now_us = self._clock.monotonic_us()
        tripped = self._next_tripped() if now_us >= self._next_us else None
        if tripped is not None:
            self._next_us = now_us + SPACING_US
            del self.waited_at[tripped]
            tripped.probe()
            if tripped.is_waited_at:
                self.waited_at[tripped] = None
        if any(breaker.room > 0 for breaker in self.waited_at):
            self._look_in(now_us, now_us)
        elif self._next_tripped() is not None:  # else who ends an attempt makes room for the next
            self._look_in(now_us, max(self._next_us, now_us + SPACING_US // 5))


class CircuitBreaker(PlainBreaker):
    """Of one integration."""

    def __init__(self, breakers: CircuitBreakers) -> None:
        super().__init__(breakers, FREE, deque())
        self._line: deque[asyncio.Future[None]]
        self._is_too_long = False
        """Whether the first in line was given up since the last probe."""

    @property
    def is_waited_at(self) -> bool:
        while self._line and self._line[0].done():  # given up
            self._line.popleft()
            self._is_too_long = True
        while self._line and self._line[-1].done():  # cut off
            self._line.pop()
        return bool(self._line)

    def turn(self) -> Awaitable[object] | None:
        """Something to wait for until an attempt may begin; None if it may at once."""
        if self.lets_in_at_once:
            return None
        mine = asyncio.get_running_loop().create_future()
        self._line.append(mine)
        self._breakers.wait_at(self)
        return mine

    def probe(self) -> None:
        """Let one begin, to see whether the receiver is back.

        In a line that is longer than a flush may take, that is the last: the first would not live to hear the answer.
        """
        if self.is_waited_at:
            (self._line.pop() if self._is_too_long else self._line.popleft()).set_result(None)
        self._is_too_long = False

    def let_in(self, count: int) -> int:
        """Let some of those that wait begin; returns how many did."""
        let_in = 0
        while let_in < count and self.is_waited_at:
            self._line.popleft().set_result(None)
            let_in += 1
        return let_in
