"""Adds up for how long nodes have listened for an overdue heartbeat, while they gave its sender the time to repeat.

If each process began that wait anew, nodes in a crash loop would never miss a heartbeat. So the sum stands in the
notification log. The time in which nodes wait side by side counts once, and the time in which none runs does not count.
"""

from typing import Final

from amfast.oncall.last_report import LoggedTime
from amfast.runtime.clock import Clock

_LAG_US: Final = 5_000_000
"""The log may lag behind by this much, so that a wait costs few entries."""


class RepeatWait:
    """The wait for one heartbeat."""

    def __init__(self, logged: LoggedTime, clock: Clock) -> None:
        self._logged = logged
        self._clock = clock
        self._began_us: int | None = None
        """When the wait would have begun if it had had no breaks; None if this process has not waited."""

    def go_on(self) -> int:
        """Begin or continue to wait, and return for how many microseconds nodes have done so."""
        now_us = self._clock.monotonic_us()
        logged_us = (self._logged.read_ns() or 0) // 1000
        own_wait_us = 0 if self._began_us is None else now_us - self._began_us
        waited_us = max(logged_us, own_wait_us)
        self._began_us = now_us - waited_us
        if waited_us >= logged_us + _LAG_US:
            self._logged.write(waited_us * 1000)
        return waited_us

    def reset(self) -> None:
        """Note that the sender lives, so that it has the whole wait after the next downtime."""
        self._began_us = None
        if self._logged.read_ns():
            self._logged.write(0)
