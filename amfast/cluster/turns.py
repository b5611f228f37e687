"""Orders the dials of one round, so that no silent peer holds up the others."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Final

from amfast.runtime.clock import Clock

IN_TURN_S: Final = 0.5


class Turns:
    """Dials follow one another for :data:`IN_TURN_S`, and then all that are left begin together.

    Among peers that answer at once, each thus gets the state of the one before, and one state is in memory at a time.
    """

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._until_us = clock.monotonic_us() + IN_TURN_S * 1e6
        self._last: asyncio.Event | None = None

    @asynccontextmanager
    async def take(self) -> AsyncIterator[None]:
        """Wait for the caller's turn, which ends with the block."""
        before = self._last
        ended = self._last = asyncio.Event()
        try:
            left_s = (self._until_us - self._clock.monotonic_us()) / 1e6
            if before is not None and left_s > 0:
                timer = self._clock.call_later(left_s, before.set)
                try:
                    await before.wait()
                finally:
                    timer.cancel()
            yield
        finally:
            ended.set()
