"""Decides whether a notification is due, given the notification log.

See docs/development/alertmanager/notify.md, Deduplication.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import Final, NamedTuple

from amfast._ext.codec.pb import EntryFields
from amfast.model.flush_alerts import Alerts
from amfast.notify.log.log_keys import Key

FIRST: Final = "first notification"
MORE_FIRING: Final = "new alerts added"
ALL_RESOLVED: Final = "all alerts resolved"
SOME_RESOLVED: Final = "some alerts resolved"
REPEAT: Final = "repeat interval elapsed"
_REMINDER: Final = "an acknowledgement has ended"


class Due(NamedTuple):
    """A notification that deduplication has found to be due."""

    key: Key
    entry: EntryFields | None
    """The entry of the notification log that the alerts were compared with."""
    alerts: Alerts
    firing: tuple[int, ...]
    """The hashes that the new entry will have as firing."""
    resolved: tuple[int, ...]
    reason: str
    sent_alerts: Alerts
    """The alerts of the message. Without ``send_resolved`` there may be none, and the entry is written all the same."""
    missed: frozenset[int] = frozenset()
    """The hashes of the alerts that have ended while their first notification waited. Only ``alerts`` shows that."""
    is_repeat_due: bool = False
    """Whether the repeat interval is over, whatever else the reason is."""
    returned: frozenset[int] = frozenset()
    """The hashes of alerts that the entry has as firing, but that have ended since and are news again."""
    reminders: frozenset[int] = frozenset()
    """The hashes of the firing alerts whose acknowledgement has ended since the entry."""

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

    def unheard_resolved(self) -> tuple[int, ...]:
        """The hashes of the resolved alerts that the last notification did not have at all."""
        if self.entry is None:
            return self.resolved
        return tuple(frozenset(self.resolved).difference(self.entry.firing, self.entry.resolved))

    def known_firing(self) -> Sequence[int]:
        """The hashes of the alerts whose present firing was notified."""
        firing = () if self.entry is None else self.entry.firing
        return tuple(frozenset(firing) - self.returned) if self.returned else firing

    def known_resolved(self) -> Sequence[int]:
        """The hashes of the alerts that were resolved at the last notification."""
        return () if self.entry is None else self.entry.resolved

    def newly_firing(self) -> frozenset[int]:
        """The hashes of the firing alerts that the notification is sent for."""
        if self.reason not in (FIRST, MORE_FIRING):
            return frozenset()
        return frozenset(self.firing).difference(self.known_firing())


def reason_to_notify(
    entry: EntryFields | None,
    firing: Collection[int],
    resolved: Collection[int],
    omitted: frozenset[int] = frozenset(),
    *,
    send_resolved: bool,
    repeat_interval_ns: int,
    age_ns: int,
    acknowledged: frozenset[int] = frozenset(),
) -> str | None:
    """Why to notify, or None. Alerts are given by their hashes, and ``age_ns`` is the age of the entry.

    ``omitted`` are alerts that were notified as firing although the entry does not have them. The ``acknowledged``
    among the firing alerts are neither new nor repeated.
    """
    logged_firing = frozenset() if entry is None else frozenset(entry.firing)
    unacknowledged = firing
    if acknowledged:
        unacknowledged = [alert_hash for alert_hash in firing if alert_hash not in acknowledged]
    if not logged_firing.issuperset(unacknowledged):
        # The receiver does not know of an alert that fires.
        return MORE_FIRING if logged_firing else FIRST
    if entry is None or not firing:
        # Nothing fires that the log knows of, so the only news can be the end of what was notified.
        if send_resolved:
            # Alertmanager accepts any resolved alert here. A node that has not received the alerts which its peers have
            # notified would then clear the entry, and their resolution would never be notified.
            is_over = not (logged_firing.isdisjoint(resolved) and omitted.isdisjoint(resolved))
        else:
            # Nothing is sent, but the entry is cleared, so that its alerts are notified when they fire again.
            is_over = bool(logged_firing and resolved)
        if not is_over:
            return None
        return SOME_RESOLVED if firing else ALL_RESOLVED
    if send_resolved and resolved and not frozenset(entry.resolved).issuperset(resolved):
        # Some alerts fire on, and another has ended since the last message.
        return SOME_RESOLVED
    # Nothing has changed. Only an alert on which nobody works is worth a reminder.
    is_repeat_due = unacknowledged and age_ns > repeat_interval_ns
    return REPEAT if is_repeat_due else None
