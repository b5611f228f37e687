"""Lets readers wait while the alerts of a request are only partly there, so that they see all of them or none."""

from collections.abc import Callable
from typing import Final

from amfast.runtime.clock import Clock, Timer
from amfast.runtime.gate import Gate

OWN_WORK_S: Final = 5.0
"""Readers wait at most this long for a request that only needs the processor. The largest body takes about as long."""
OTHERS_S: Final = 1.0
"""They wait at most this long for a peer or a search, which may never end, and for requests that overlap."""

_US: Final = 1_000_000


class Arrivals:
    """The requests whose alerts are being stored or routed in several steps. Any value can stand for a request."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._deadlines_us: dict[object, int] = {}
        self._awaited: dict[object, int] = {}
        """The requests that were under way when the first of the waiting readers came, with their deadlines."""
        self._gate = Gate()
        self._timer: Timer | None = None
        self.before_read: Callable[[], object] = bool
        """Is called whenever a reader asks whether it has to wait, and may begin requests."""

    def begin(self, request: object, limit_s: float) -> None:
        """Have readers wait until :meth:`end`, but for at most ``limit_s`` from the first call for this request."""
        self._deadlines_us.setdefault(request, self._clock.monotonic_us() + int(limit_s * _US))

    def end(self, request: object) -> None:
        """Note that a request is complete. It need not have begun."""
        self._deadlines_us.pop(request, None)
        if self._awaited.pop(request, None) is not None:
            self._review()

    @property
    def is_in_flight(self) -> bool:
        """Whether a reader has to wait."""
        self.before_read()
        return bool(self._deadlines_us) and max(self._deadlines_us.values()) > self._clock.monotonic_us()

    async def wait(self) -> None:
        """Return when the requests that are under way are complete or overdue. Others may have begun by then."""
        if not self._awaited:
            self._awaited = dict(self._deadlines_us)
            self._gate.clear()
            self._review()
        await self._gate.wait()

    def _review(self) -> None:
        """Release the readers, or set the timer to the last deadline of what they wait for."""
        if self._timer is not None:
            self._timer.cancel()
        now_us = self._clock.monotonic_us()
        if (left_us := max(self._awaited.values(), default=now_us) - now_us) > 0:
            self._timer = self._clock.call_later(left_us / _US, self._release)
        else:
            self._release()

    def _release(self) -> None:
        self._timer = None
        self._awaited = {}
        self._gate.set()
