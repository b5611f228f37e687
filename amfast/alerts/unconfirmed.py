"""Knows which alerts are copies that nobody can confirm.

An alert that runs out is over only if the node would have learned of a repeat. It is *unconfirmed* if

* its sender has not posted it to this process, so that it comes from disk or from a member;
* its sender repeats its alerts, and has not resolved this one; and
* since its last report a node has started or has been lost, and that gap is still open.

Alertmanager would not have such an alert at all. So its end is not notified (``notify/stages/trust.py``).
Nobody notes which member a copy came from: a member that gets the alert from its sender notifies the expiry itself.

For example, a machine reboots at 10:00 with its Prometheus, whose rule has ``for: 10m``. The saved alert runs out at
10:04, and the incident stays open. Prometheus posts the alert again at 10:10. Had it not, the group's first flush
after 11:00 would have sent the resolution.

A repeat may also have been in a post that some node has lost. Nobody knows which alerts that had. So the resolution of
every repeated alert that runs out after such a loss waits, until no post has been lost for as long as a report of that
alert lasts, and for an hour at most. A resolution that its sender has posted never waits.
"""

from collections.abc import Callable, Sequence
from typing import Final, Protocol

from amfast._ext.alerts.table import StoredAlert
from amfast.alerts.cut_off import CutOff
from amfast.model.alert import LEASE_NS
from amfast.model.timestamp import NS
from amfast.model.unconfirmed import RESOLVED_WITHIN_NS, SENDER_AWAITED_US, LostPosts, ReportGap, Unconfirmed
from amfast.runtime.clock import Clock

_RULE_LIFE_NS: Final = 21 * 60 * NS
"""Prometheus puts an end four evaluations ahead, and evaluations are hardly ever more than five minutes apart."""
_SAME_REPORT_NS: Final = 2 * NS
"""One report reaches all nodes within this time."""


class SharingMembers(Protocol):
    """See :class:`amfast.sharing.sharing.Sharing`."""

    def is_mere_copy(self, stored: StoredAlert, /) -> bool: ...

    def is_from_disk(self, stored: StoredAlert, /) -> bool: ...

    def gap_between(self, reported_ns: int, ends_ns: int, /) -> ReportGap | None: ...


class UnconfirmedAlerts:
    """Keeps nothing about single alerts, so reloads and collections need not mind it."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self.members: SharingMembers | None = None
        self._downtimes: Sequence[tuple[int, int]] = ()
        self._awaited_until_us = 0
        self.cut_off = CutOff()
        self.lost_posts: Callable[[], LostPosts | None] = lambda: None

    @property
    def started_ns(self) -> int:
        """When this process has read the saved alerts."""
        return self._downtimes[-1][1] if self._downtimes else 0

    def note_start(self, downtimes: Sequence[tuple[int, int]]) -> None:
        """Take the times from each writing of the file of alerts to its reading, the last of which was just now."""
        # A node without a file gets the alerts of its last process back from the members.
        self._downtimes = downtimes or [(0, self._clock.now_ns())]
        self._awaited_until_us = self._clock.monotonic_us() + SENDER_AWAITED_US

    def given_end_ns(self, stored: StoredAlert) -> int:
        """The end that the sender gave an alert, without the time that starts have lent it."""
        if not stored.is_restored:
            return stored.ends_at_ns
        ends_ns, updated_ns = stored.ends_at_ns - stored.lent_s * NS, stored.updated_at_ns
        # The saved end includes what earlier starts have lent.
        for saved_ns, started_ns in reversed(self._downtimes[:-1]):
            if updated_ns < started_ns < ends_ns <= started_ns + LEASE_NS:
                ends_ns -= started_ns - max(saved_ns, updated_ns)
        return ends_ns

    def is_shared_copy(self, stored: StoredAlert) -> bool:
        """Whether an alert comes from a member, and no sender posts it to this node."""
        return self.members is not None and not stored.is_restored and self.members.is_mere_copy(stored)

    def is_from_disk(self, stored: StoredAlert) -> bool:
        """Whether only a disk knows an alert: no running node has had a report of it."""
        if self.members is None:
            return stored.is_restored
        return self.members.is_mere_copy(stored) and self.members.is_from_disk(stored)

    def unreached_gap_of(self, stored: StoredAlert) -> ReportGap | None:
        """Why the repeats of an alert may not have got through (``cut_off.py``, or lost posts), or None."""
        reported_ns, ends_ns = stored.updated_at_ns, stored.ends_at_ns
        if ends_ns - reported_ns <= RESOLVED_WITHIN_NS:
            return None
        until_ns, member = self.cut_off.awaited_until_ns(reported_ns, ends_ns), ""
        if (lost := self.lost_posts()) is not None and lost.first_ns < ends_ns and reported_ns < lost.last_ns:
            awaited_ns = min(lost.last_ns + ends_ns - reported_ns, ends_ns + SENDER_AWAITED_US * 1000)
            until_ns, member = max((until_ns, member), (awaited_ns, lost.member or "this node"))
        if not until_ns or not self._is_repeated(stored, reported_ns, is_from_disk=False):
            return None
        until_us = self._clock.monotonic_us() + (until_ns - self._clock.now_ns()) // 1000
        return ReportGap(member, until_us, Unconfirmed.UNREACHED)

    def gap_of(self, stored: StoredAlert) -> ReportGap | None:
        """Why an alert is unconfirmed, whether or not it has run out yet; None if its end can be believed."""
        members = self.members
        if not (stored.is_restored if members is None else members.is_mere_copy(stored)):
            return None
        reported_ns, ends_ns = stored.updated_at_ns, stored.ends_at_ns
        is_from_disk = stored.is_restored
        if not is_from_disk and members is not None and members.is_from_disk(stored):
            # A member does not say how old its saved alerts are.
            is_from_disk, reported_ns = True, 0
        if ends_ns <= reported_ns:
            return None
        gaps = [self._own_gap(reported_ns, ends_ns)]
        if members is not None:
            gaps.append(members.gap_between(reported_ns, ends_ns))
        gap = max(filter(None, gaps), key=ReportGap.length, default=None)
        if gap is None or not self._is_repeated(stored, reported_ns, is_from_disk=is_from_disk):
            return None
        return gap

    def _own_gap(self, reported_ns: int, ends_ns: int) -> ReportGap | None:
        """Each start begins the wait anew, also for an alert that has run out after an earlier one."""
        if self._clock.monotonic_us() < self._awaited_until_us and any(
            reported_ns < started_ns and saved_ns < ends_ns for saved_ns, started_ns in self._downtimes
        ):
            return ReportGap("", self._awaited_until_us)
        return None

    def _is_repeated(self, stored: StoredAlert, reported_ns: int, *, is_from_disk: bool) -> bool:
        """Whether an alert was reported more than once, or looks like those of Prometheus."""
        if 0 < stored.episode_began_ns < reported_ns - _SAME_REPORT_NS:
            return True
        _, _, (starts_ns, _), _, (updated_ns, _), url, is_timeout = stored.fields()
        # A lease makes any end a timeout. Then only its start shows that an alert was posted without times.
        came_without_end = is_timeout and (starts_ns == updated_ns or not is_from_disk)
        return bool(url) and not came_without_end and self.given_end_ns(stored) - updated_ns < _RULE_LIFE_NS
