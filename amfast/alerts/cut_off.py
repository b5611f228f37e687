"""Knows when this node has been cut off: it has lost all its members and its senders together.

Its alerts then run out, although the other nodes may know that they fire. It may still reach the pager, where its
resolutions would close the incidents of everybody. So they wait (``notify/decision/rules.py``).

For example, the link of a data centre fails at 10:00, and an alert runs out there at 10:03. At 10:20 the link is back,
and Prometheus repeats the alert by 10:22. Had the link stayed down, the resolution would have gone out at 11:03.

A node whose peers are dead has no members either, but its senders reach it. If the only peer is powered off at 10:00,
an alert that is reported at 10:01 runs out as ever. An incident that stayed open would let the next outage ring nobody.
"""

from typing import Final, NamedTuple

from amfast.model.timestamp import NS
from amfast.model.unconfirmed import ALONE_NOTICED_NS, SENDER_AWAITED_US

_REPEATED_NS: Final = 150 * NS
"""Prometheus repeats every alert within two minutes. A longer silence is not the pause between two of its reports."""
_STEADY_NS: Final = 60 * NS
"""A sender is back when it has been heard for this long. A single report may get through a link that is still bad."""
_EVALUATIONS: Final = 4
"""Prometheus puts an end so many evaluations ahead. If it is heard during the last, it let the alert run out."""
_AWAITED_NS: Final = SENDER_AWAITED_US * 1000


class _Cut(NamedTuple):
    """A loss of all members that may have taken the senders too."""

    alone_ns: int
    """When the node gave up its last member. That is some seconds after the link has failed."""
    heard_ns: int
    """Until when senders are known to have reached the node."""
    over_ns: int = 0
    """When a member or a sender was back; 0 while the cut lasts."""

    def awaited_until_ns(self, reported_ns: int, ends_ns: int) -> int:
        """Until when this cut holds the resolution of an alert; 0 if the cut does not explain why it has run out."""
        was_reported_since = reported_ns > self.alone_ns
        was_let_run_out = self.heard_ns >= ends_ns - (ends_ns - reported_ns) // _EVALUATIONS
        is_long_ago = ends_ns > self.alone_ns + _AWAITED_NS
        if was_reported_since or was_let_run_out or is_long_ago:
            return 0
        latest_ns = ends_ns + _AWAITED_NS
        # The sender needs time to repeat the alert, which may run out only after the link is back.
        return min(latest_ns, self.over_ns + _REPEATED_NS) if self.over_ns else latest_ns


class CutOff:
    """Keeps nothing about single alerts. All times are wall times, as those of alerts are."""

    def __init__(self) -> None:
        self._reported_ns = 0
        self._back_ns = 0
        """During a cut, the first report after the latest silence; 0 if there has been no silence."""
        self._cut: _Cut | None = None
        """The cut that lasts."""
        self._past_cut: _Cut | None = None
        """The latest cut that is over. Its alerts are still awaited for a while."""

    def note_report(self, now_ns: int) -> None:
        """Take in that a sender has posted alerts."""
        if (cut := self._cut) is not None:
            if now_ns - self._reported_ns > _REPEATED_NS:
                self._back_ns = now_ns
            elif self._back_ns:
                if now_ns - self._back_ns >= _STEADY_NS:
                    self._cut, self._past_cut = None, cut._replace(over_ns=self._back_ns)
            elif now_ns - cut.alone_ns > _REPEATED_NS:
                self._cut = None  # The senders have never fallen silent, so only the members were lost.
            else:
                self._cut = cut._replace(heard_ns=now_ns)
        self._reported_ns = now_ns

    def note_members(self, now_ns: int, *, has_lost_all: bool) -> None:
        """Take in a change among the members. Members that have left by a regular stop are not lost."""
        if has_lost_all and self._cut is None:
            self._cut = _Cut(alone_ns=now_ns, heard_ns=max(self._reported_ns, now_ns - ALONE_NOTICED_NS))
            self._back_ns = 0
        elif not has_lost_all and (cut := self._cut) is not None:
            self._cut, self._past_cut = None, cut._replace(over_ns=now_ns)

    def awaited_until_ns(self, reported_ns: int, ends_ns: int) -> int:
        """Until when a repeat of an alert that has run out is awaited; 0 if the node would have heard of one."""
        if not (self._cut or self._past_cut):
            return 0
        return max(cut.awaited_until_ns(reported_ns, ends_ns) for cut in (self._cut, self._past_cut) if cut)
