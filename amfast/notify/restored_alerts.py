"""Decides how far to trust alerts that were read from disk and have not been received again.

Such an alert may have been resolved while the node was down, and must not be announced as firing then. It may also
have been posted only once, and nobody will ever confirm it. So it counts like any other alert, with two exceptions:

* The notification log speaks against it: a later entry has it as resolved, or a peer has left it out while this node
  was down.
* It may be one that Prometheus repeats, as it ends within the lease. Then it is doubted for the two minutes in which
  the repeat would come, and once it lives only on the time that the start has lent it.

For example, a script posts an alert for eight hours while a silence holds. The node is restarted, and the silence ends.
No entry has the alert as resolved, and Prometheus gives no alert such an end, so it is notified.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from amfast._ext.alerts.alert_rows import end_restored
from amfast._ext.alerts.fingerprint import alert_hash
from amfast._ext.alerts.table import Table
from amfast._ext.codec.pb import EntryFields
from amfast.model.alert import LEASE_NS
from amfast.model.flush_alerts import Alerts
from amfast.model.timestamp import NS
from amfast.notify.cold_start import REPEATED_S
from amfast.notify.dedup import REPEAT
from amfast.notify.nflog import NotificationLog
from amfast.runtime.clock import Clock
from amfast.runtime.slices import portions

WATCH_S = 900.0
"""Peers may notify for this long after the start of a resolution that they received before it."""


@dataclass(frozen=True, slots=True)
class RestoredAlerts:
    """``downtimes`` are in order, and each lasts from the writing of a file to its reading."""

    downtimes: Sequence[tuple[int, int]] = ()
    doubted_ns: Mapping[int, int] = field(default_factory=dict)
    """See :attr:`MissedNews.doubted_ns`."""

    def trusted(
        self, alerts: Alerts, entry: EntryFields | None, pending: frozenset[int] = frozenset()
    ) -> Alerts:
        """The alerts that a notification may have.

        An entry that is older than the file says nothing new. Alerts that the entry has as firing always count, and so
        do those whose resolution is pending.
        """
        if entry is None:
            return alerts
        starts_ns = [ended_ns for began_ns, ended_ns in self.downtimes if began_ns < entry.timestamp_ns]
        if not starts_ns or not (restored := alerts.restored(starts_ns[-1], pending.union(entry.firing))):
            return alerts
        resolved, now_ns, doubted = frozenset(entry.resolved), alerts.now_ns, []
        for position, hashed, updated_ns, ends_ns in restored:
            doubted_ns = entry.timestamp_ns if hashed in resolved else self.doubted_ns.get(hashed, 0)
            if doubted_ns > updated_ns or not self._fires_without_repeat(updated_ns, ends_ns, now_ns):
                doubted.append(position)
        return alerts.without(doubted)

    def allows(self, reason: str, alerts: Alerts) -> bool:
        """Whether to notify. A notification is not repeated if all its alerts still wait for their senders."""
        if reason != REPEAT or not self.downtimes:
            return True
        restored = alerts.restored(self.downtimes[-1][1], ())
        return len(restored) < len(alerts) or any(
            self._fires_without_repeat(updated_ns, ends_ns, alerts.now_ns)
            for _, _, updated_ns, ends_ns in restored
        )

    def _fires_without_repeat(self, updated_ns: int, ends_ns: int, now_ns: int) -> bool:
        """Whether an alert fires by the end that its sender gave it, and no repeat is to be expected any more."""
        started_ns = self.downtimes[-1][1]
        if ends_ns > started_ns + LEASE_NS:
            return ends_ns > now_ns
        if now_ns < started_ns + REPEATED_S * NS:
            return False
        lent_ns = sum(max(ended_ns - max(began_ns, updated_ns), 0) for began_ns, ended_ns in self.downtimes)
        return ends_ns - lent_ns > now_ns


NOTHING_RESTORED = RestoredAlerts()


class MissedNews:
    """Collects what the notification log says against restored alerts, because each entry replaces the one before.

    Make it after the log is read from disk and before the node joins the cluster.
    """

    def __init__(self, nflog: NotificationLog) -> None:
        self._nflog = nflog
        self.doubted_ns: dict[int, int] = {}
        """By the hash of an alert, the time of an entry that speaks against what was known of it before."""
        self._resolved_ns: dict[int, int] = {}
        self._has_started = False
        nflog.peer_watchers.append(self._note)

    def _note(self, entry: EntryFields) -> None:
        _note_latest(self.doubted_ns, entry.resolved, entry.timestamp_ns)
        if not self._has_started:
            _note_latest(self._resolved_ns, entry.resolved, entry.timestamp_ns)
            _note_latest(self.doubted_ns, self._nflog.omitted(entry[:4]), entry.timestamp_ns)

    async def end_resolved(self, table: Table, saved_at_ns: int, clock: Clock) -> None:
        """Before alerts are routed: end those that were notified as resolved since the file was written.

        They would otherwise be listed, inhibit others and reach the peers until their old ends. Those that end within
        the lease are left to their senders.
        """
        firing_ns: dict[int, int] = {}
        for entries in portions(self._nflog.entries()):
            for entry in entries:
                if entry.timestamp_ns > saved_at_ns:
                    _note_latest(self._resolved_ns, entry.resolved, entry.timestamp_ns)
                    _note_latest(self.doubted_ns, entry.resolved, entry.timestamp_ns)
                    _note_latest(firing_ns, entry.firing, entry.timestamp_ns)
            await clock.pause()
        self._has_started = True
        resolved_ns, self._resolved_ns, now_ns = self._resolved_ns, {}, clock.now_ns()
        for batch in portions(table if resolved_ns else ()):
            for stored in batch:
                if stored.ends_at_ns > now_ns + LEASE_NS:
                    hashed = alert_hash(stored.labels)
                    if resolved_ns.get(hashed, 0) > firing_ns.get(hashed, 0):
                        end_restored(stored, min(resolved_ns[hashed], now_ns))
            await clock.pause()

    async def watch(self, table: Table, clock: Clock) -> None:
        """Collect for :data:`WATCH_S`, and then keep only what concerns the alerts that are still restored."""
        await clock.sleep(WATCH_S)
        kept: dict[int, int] = {}
        for batch in portions(table if self.doubted_ns else ()):
            hashes = [alert_hash(stored.labels) for stored in batch if stored.is_restored]
            kept |= {hashed: self.doubted_ns[hashed] for hashed in hashes if hashed in self.doubted_ns}
            await clock.pause()
        self.close()
        self.doubted_ns |= kept

    def close(self) -> None:
        """Collect no more, and forget what was collected."""
        self._nflog.peer_watchers.remove(self._note)
        self.doubted_ns.clear()


def _note_latest(times_ns: dict[int, int], hashes: Iterable[int], time_ns: int) -> None:
    for hashed in hashes:
        times_ns[hashed] = max(times_ns.get(hashed, 0), time_ns)
