"""A message that is due, and Alertmanager's words for its reason."""

from collections.abc import Sequence
from itertools import filterfalse
from operator import attrgetter
from typing import Final

from msgspec import Struct

from amfast._ext.codec.pb import EntryFields
from amfast.model.flush_alerts import Alerts
from amfast.notify.decision.case import Case
from amfast.notify.log.log_keys import Key

FIRST: Final = "first notification"
MORE_FIRING: Final = "new alerts added"
ALL_RESOLVED: Final = "all alerts resolved"
SOME_RESOLVED: Final = "some alerts resolved"
REPEAT: Final = "repeat interval elapsed"
_REMINDER: Final = "an acknowledgement has ended"
_news: Final = attrgetter(
    "reason", "firing", "resolved", "sent_alerts.resolved", "is_repeat_due", "returned", "reminders", "missed"
)


class Due(Struct, frozen=True):
    """What :func:`amfast.notify.decision.rules.decide` has found to be due."""

    case: Case
    firing: tuple[int, ...]
    """The hashes that the new entry will have as firing."""
    resolved: tuple[int, ...]
    reason: str
    sent_alerts: Alerts
    """The alerts of the message. Without ``send_resolved`` there may be none, and the entry is written all the same."""
    is_repeat_due: bool = False
    """Whether the repeat interval is over, whatever else the reason is."""
    returned: frozenset[int] = frozenset()
    """The hashes of alerts that the entry has as firing, but that have ended since and are news again."""
    reminders: frozenset[int] = frozenset()
    """The hashes of the firing alerts whose acknowledgement has ended since the entry."""
    reached: frozenset[str] = frozenset()
    """The recipients who have got the message, while others are refused."""

    @property
    def key(self) -> Key:
        return self.case.key

    @property
    def entry(self) -> EntryFields | None:
        """The entry of the notification log that the alerts were compared with."""
        return self.case.record.entry

    @property
    def alerts(self) -> Alerts:
        """The alerts as they are, also the missed ones that the message has as firing."""
        return self.case.alerts

    @property
    def missed(self) -> frozenset[int]:
        return self.case.missed

    @property
    def is_only_reminder(self) -> bool:
        """Whether an acknowledgement has ended, and no alert is new."""
        return bool(self.reminders) and not self.newly_firing()

    @property
    def reason_for_people(self) -> str:
        """The reason in the history. Templates and events know only those of Alertmanager, where this is a repeat."""
        if self.reason == REPEAT and self.reminders:
            return _REMINDER
        return self.reason

    @property
    def has_only_resolutions(self) -> bool:
        """Whether the only news is the end of alerts that the integration has got."""
        is_sent_for_firing = self.firing and (self.reason != SOME_RESOLVED or self.is_repeat_due)
        if is_sent_for_firing:
            return False
        return not self.unheard_resolved()

    def has_news_of(self, earlier: Due) -> bool:
        """Whether it is due for the same alerts and the same reason as before a wait."""
        return self.entry is earlier.entry and _news(self) == _news(earlier)

    def unheard_resolved(self) -> tuple[int, ...]:
        """The hashes of the resolved alerts that the last notification did not have at all."""
        return tuple(frozenset(self.resolved).difference(self.case.record.firing, self.case.record.resolved))

    def known_firing(self) -> Sequence[int]:
        """The hashes of the alerts whose present firing was notified."""
        firing = self.case.record.firing
        return tuple(frozenset(firing) - self.returned) if self.returned else firing

    def newly_firing(self) -> frozenset[int]:
        """The hashes of the firing alerts that the notification is sent for."""
        if self.reason not in (FIRST, MORE_FIRING):
            return frozenset()
        # A difference would need a second set of all alerts.
        return frozenset(filterfalse(frozenset(self.known_firing()).__contains__, self.firing))
