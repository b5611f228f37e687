"""Lets those who work in slices go on one after the other, for two milliseconds in each turn of the event loop.

Thousands of groups may be due at one time. If all went on in the next turn, an answer or a probe of a peer would wait
for a slice of each of them.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Callable
from contextvars import Context, copy_context
from functools import partial
from typing import Any, Final

from amfast.runtime.tasks import attempt

LONG_US: Final = 2_000
"""After so long no further slice begins in a turn, unless everything else takes long, too. Shorter turns make each
notification dearer, as the processor fetches the same code more often."""
OTHERS_SHARE: Final = 4
"""Everything else may take so many times as long as the slices, or a busy node would put them off for ever."""
TIDY_US: Final = 10_000
"""Between two calls of ``tidy``, while somebody is in line."""


class Waiter(asyncio.Future[None]):
    """What a task awaits in line.

    A plain future would have the task go on in the next turn. Then nobody would know how long it takes before others
    are let go as well.
    """

    __slots__ = ("_wake",)

    def add_done_callback(self, wake: Callable[[Any], object], /, *, context: Context | None = None) -> None:
        self._wake = wake, copy_context() if context is None else context
        super().add_done_callback(wake, context=context)  # for when it is cancelled

    def go_on(self) -> None:
        """Run the task until it waits again."""
        if not self.done():
            wake, context = self._wake
            self.remove_done_callback(wake)
            self.set_result(None)
            context.run(wake, self)


class Call:
    """A callback in line."""

    __slots__ = ("_callback",)

    def __init__(self, callback: Callable[[], object]) -> None:
        self._callback: Callable[[], object] | None = partial(copy_context().run, callback)

    def cancel(self) -> None:
        self._callback = None

    def go_on(self) -> None:
        callback, self._callback = self._callback, None
        if callback is not None:
            attempt(callback)


class FairTurns:
    """A line: whoever gives way first goes on first. ``tidy`` is called now and then between two slices."""

    def __init__(
        self,
        loop: asyncio.AbstractEventLoop,
        monotonic_us: Callable[[], int],
        tidy: Callable[[], object] = lambda: None,
    ) -> None:
        self._loop = loop
        self._monotonic_us = monotonic_us
        self._tidy = tidy
        self._line: deque[Waiter | Call] = deque()
        self._is_served = False
        self._since_us = 0
        """Since when the line waits for its next turn."""
        self._untidy_us = 0

    async def wait(self, seconds: float = 0.0) -> None:
        """Get in line, now or after a while, and return in a later turn of the event loop."""
        waiter = Waiter(loop=self._loop)
        timer = self._loop.call_later(seconds, self._join, waiter) if seconds > 0 else None
        if timer is None:
            self._join(waiter)
        try:
            await waiter
        finally:
            del waiter  # it refers to the task, which keeps this frame if it ends by being cancelled
            if timer is not None:
                timer.cancel()

    def call(self, callback: Callable[[], object]) -> Call:
        """Have a callback called after those that are in line now, perhaps still in this turn."""
        call = Call(callback)
        self._join(call)
        return call

    def _join(self, one: Waiter | Call) -> None:
        self._line.append(one)
        if not self._is_served:
            self._is_served = True
            self._since_us = self._monotonic_us()
            self._loop.call_soon(self._serve)

    def _serve(self) -> None:
        line, left = self._line, len(self._line)
        began_us = now_us = self._monotonic_us()
        until_us = began_us + max(LONG_US, (began_us - self._since_us) // OTHERS_SHARE)
        self._untidy_us += began_us - self._since_us
        try:
            if self._untidy_us > TIDY_US:
                self._untidy_us = 0
                self._tidy()
            while line and now_us < until_us and (left > 0 or isinstance(line[0], Call)):
                left -= 1
                line.popleft().go_on()
                now_us = self._monotonic_us()
        finally:
            self._untidy_us += now_us - began_us
            self._since_us = now_us
            self._is_served = bool(line)
            if line:
                self._loop.call_soon(self._serve)
