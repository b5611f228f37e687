"""Lets a group's first flush take over the notes that were made for its alerts under another key.

A reload that changes a route's matchers or ``group_by`` gives groups new keys. The integration is the same, though, and
so are its undelivered alerts and its notified resolutions. And a rollout may replace all nodes with their disks, so a
node that stops leaves its undelivered alerts to the peers, in one fact for all groups.
"""

from collections import defaultdict
from collections.abc import Collection
from copy import replace
from typing import Final

from msgspec import Struct, field

from amfast.dispatch.flush import Flush
from amfast.model.flush_alerts import Alerts
from amfast.notify.decision.case import View
from amfast.notify.log.formats import HAND_OVER
from amfast.notify.log.identities import at_position
from amfast.notify.log.log_keys import ALL_GROUPS, IntegrationName, Key
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.record import Hashes, Record, among, latest
from amfast.runtime.clock import Clock

_NOTIFIED_KEPT_S: Final = 60.0
"""The first flushes within this time share one pass over the notification log."""


class _NotifiedTimes(Struct):
    """When one integration was last notified of each alert, in any group: wall times by alert hash."""

    firing_ns: dict[int, int] = field(default_factory=dict)
    resolved_ns: dict[int, int] = field(default_factory=dict)


class Inheritance:
    """What the groups of earlier configurations and of stopped nodes have left."""

    def __init__(self, clock: Clock, nflog: NotificationLog) -> None:
        self._clock = clock
        self._nflog = nflog
        self._reloaded_ns = 0
        self.undelivered: dict[IntegrationName, set[int]] = {}
        """The alerts from before the reload that no new group has taken over yet."""
        self._notified: dict[IntegrationName, _NotifiedTimes] | None = None

    def on_reload(self) -> None:
        """Collect the undelivered alerts of all groups."""
        self.undelivered = {}
        self._notified = None
        self._reloaded_ns = self._clock.now_ns()
        for key in self._nflog.undelivered_keys:
            self.undelivered.setdefault(at_position(key)[1:], set()).update(
                self._nflog.record_of(key).undelivered
            )

    def take_undelivered(self, key: Key, view: View) -> None:
        """Inherit the undelivered alerts of a flush from a stopped node, or from a group from before the reload."""
        handed_over = HAND_OVER.get(self._nflog, (ALL_GROUPS, *key[1:]))
        undelivered_before = self.undelivered.get(key[1:])
        if handed_over is None and not undelivered_before:
            return
        record, flush, unmuted = self._nflog.record_of(key), view.flush, view.alerts
        inheritable = _inheritable(view, record)
        dealt_with_ns = max(record.at_ns, 0 if record.lost is None else record.lost.at_ns)
        if handed_over is not None and dealt_with_ns <= handed_over.entry.timestamp_ns:
            notes = handed_over.value
            older = _begun_before(flush.alerts, handed_over.entry.timestamp_ns)
            record = record.with_undelivered(older.intersection(notes.undelivered, inheritable))
            # This group may have sent a resolution that another group of the integration has yet to send.
            record = record.with_pending((older & notes.pending).difference(record.resolved))
        if undelivered_before:
            # Each reload collects a former group's undelivered alerts again, even those that this group has sent.
            sent = _begun_before(unmuted, record.at_ns).intersection(record.firing)
            record = record.with_undelivered(
                undelivered_before.intersection(inheritable).difference(record.resolved, sent)
            )
            undelivered_before.difference_update(unmuted.hashes, view.muted)
        self._nflog.keep(key, record, flush)

    def take_older_resolutions(self, key: Key, flush: Flush, alerts: Alerts) -> None:
        """Call :meth:`take_resolutions` for the alerts that began before the reload."""
        self.take_resolutions(key, flush, _begun_before(alerts, self._reloaded_ns))

    def take_resolutions(self, key: Key, flush: Flush, hashes: Hashes) -> None:
        """Note which alerts were last sent as resolved, so that they are notified when they fire again.

        That is needed where the new group is not notified anyway: for acknowledged alerts, and for a fallback. The
        resolutions of the others come from their old groups (``daemon/former_groups.py``).
        """
        record = self._nflog.record_of(key)
        if not hashes or record.entry is not None or (notified := self._all_notified().get(key[1:])) is None:
            return
        ended_ns = {
            alert_hash: at_ns
            for alert_hash, at_ns in among(notified.resolved_ns, hashes).items()
            if at_ns > notified.firing_ns.get(alert_hash, 0)
        }
        if ended_ns and not record.ended_ns:
            self._nflog.keep(key, replace(record, ended_ns=ended_ns), flush)

    def _all_notified(self) -> dict[IntegrationName, _NotifiedTimes]:
        if self._notified is not None:
            return self._notified
        self._notified = defaultdict(_NotifiedTimes)
        self._clock.call_later(_NOTIFIED_KEPT_S, self._forget_notified)
        for entry in sorted(self._nflog.entries(), key=lambda entry: entry.timestamp_ns):
            notified = self._notified[entry[1:4]]
            notified.firing_ns.update(dict.fromkeys(entry.firing, entry.timestamp_ns))
            notified.resolved_ns.update(dict.fromkeys(entry.resolved, entry.timestamp_ns))
        for key, record in self._nflog.records_with_notes():
            notified = self._notified[key[1:]]
            notified.resolved_ns.update(latest(record.ended_ns, among(notified.resolved_ns, record.ended_ns)))
        return self._notified

    def _forget_notified(self) -> None:
        self._notified = None


def _inheritable(view: View, record: Record) -> Collection[int]:
    """The alerts that a new group may inherit as undelivered. A muted one counts only if the mute merely defers it."""
    if view.is_quiet_time:
        return view.muted
    return (
        frozenset(view.alerts.firing)
        .difference(record.firing)
        .union(view.alerts.resolved, view.muted_after_end)
    )


def _begun_before(alerts: Alerts, time_ns: int) -> Hashes:
    return frozenset(map(alerts.hashes.__getitem__, alerts.begun_before(time_ns)))
