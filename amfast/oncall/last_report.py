"""Knows when any node last had a report of one heartbeat, or else since when the cluster has waited for the first.

A node learns of a report in three ways: it is posted here, a member names its age when asked, or it stands in the
notification log, which outlives restarts. In memory all times are monotonic, and only the log has wall times.

A node answers with what was posted to it and what the log had at its start, and passes on nothing that it has learned
since. Otherwise a report could go round between two nodes whose clocks differ, and become younger with every turn.
"""

from collections.abc import Callable
from typing import Final, Protocol

from amfast.config.extra import Expectation
from amfast.runtime.clock import Clock, wall_ns

NEVER_US: Final = -(1 << 62)
_LAG_NS_MIN: Final = 10**9
_LAG_NS_MAX: Final = 60 * 10**9
"""The log may lag behind by a tenth of ``within``, between these bounds, so that a busy sender does not flood it."""


class LoggedTime(Protocol):
    """A wall time or a duration that is on disk and shared by the cluster. The node that writes last wins."""

    def read_ns(self) -> int | None: ...

    def write(self, at_ns: int, /) -> None: ...

    def renew(self) -> None: ...


OpenLoggedTime = Callable[[Expectation, str], LoggedTime]


class LastReport:
    """The times of one heartbeat.

    The log has two entries for it, so that a new node that knows of no report cannot overwrite one.
    """

    def __init__(self, expectation: Expectation, open_time: OpenLoggedTime, clock: Clock) -> None:
        self._clock = clock
        self._reported = open_time(expectation, "reported")
        self._awaited = open_time(expectation, "awaited")
        self.awaited_since_us = clock.monotonic_us()
        """The first node began to watch the heartbeat at this time."""
        self.known_us = NEVER_US
        """The latest report that this node has learned of in any way."""
        self.witnessed_us = NEVER_US
        """The latest report that this node names to the others."""
        self._read_ns: int | None = None
        self._is_starting = True
        self._may_correct = True
        """Whether a logged report from the future is replaced. Doing so at all times would start a tug of war."""

    def note_posted(self, at_us: int, within_ns: int) -> None:
        """Take a report that was posted to this node, and log it at once, as the process may be killed."""
        self.witnessed_us = max(self.witnessed_us, at_us)
        self.note_answered(at_us)
        self._may_correct = True
        self._write_report(_lag_ns(within_ns))

    def note_answered(self, at_us: int) -> None:
        """Take a report that a member has named."""
        self.known_us = max(self.known_us, at_us)

    def read_log(self, *, is_trusted: bool = True) -> None:
        """Take the report that the log has. One from the future counts from when it is first read."""
        logged_ns = self._reported.read_ns()
        if logged_ns is None or logged_ns == self._read_ns:
            return
        self._read_ns = logged_ns
        if not is_trusted:
            return
        logged_us = self._monotonic_us(logged_ns)
        now_us = self._clock.monotonic_us()
        self.known_us = max(self.known_us, min(logged_us, now_us))
        if self._is_starting and logged_us <= now_us:
            self.witnessed_us = max(self.witnessed_us, logged_us)

    def write_log(self, within_ns: int) -> None:
        """Add to the log what it lacks. Call this only once the node has the entries of its peers."""
        self._is_starting = False
        lag_ns = _lag_ns(within_ns)
        if self.known_us != NEVER_US:
            self._write_report(lag_ns)
            self._reported.renew()
            return
        logged_ns = self._awaited.read_ns()
        if logged_ns is None or logged_ns > wall_ns(self._clock, self.awaited_since_us) + lag_ns:
            self._awaited.write(wall_ns(self._clock, self.awaited_since_us))
        else:
            self.awaited_since_us = min(self.awaited_since_us, self._monotonic_us(logged_ns))
            self._awaited.renew()

    def _write_report(self, lag_ns: int) -> None:
        logged_ns = self._reported.read_ns()
        known_ns = wall_ns(self._clock, self.known_us)
        is_behind = logged_ns is None or logged_ns < known_ns - lag_ns
        is_in_future = logged_ns is not None and logged_ns > self._clock.now_ns() + lag_ns
        if is_behind or (is_in_future and self._may_correct):
            self._reported.write(known_ns)
            self._read_ns = known_ns
        self._may_correct = False

    def _monotonic_us(self, wall_ns: int) -> int:
        return self._clock.monotonic_us() - (self._clock.now_ns() - wall_ns) // 1000


def _lag_ns(within_ns: int) -> int:
    return min(max(within_ns // 10, _LAG_NS_MIN), _LAG_NS_MAX)
