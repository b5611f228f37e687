"""Finds the alerts from disk that may have changed while the node was down (``Unconfirmed.STALE``).

An alert that has not been received since the start may have resolved, and must not be notified as firing then. But it
may also have been posted only once, so that nobody will ever confirm it. So it is stale only in these cases:

* The notification log contradicts it: a later entry has it as resolved, or it was notified as firing, and a peer or
  another program has left it out during the downtime although nothing muted it. Likewise a saved resolution is stale
  if a later entry has the alert as firing, unless that notification came after the alert's end.
* It has *lapsed*: its sender's end has passed, and only the lease keeps it firing. If a script has posted it and it
  was never notified, it is notified when the lease has expired too.
* It ends within the lease, as alerts of Prometheus do, and a younger entry lacks it. Then it is stale for the two
  minutes in which Prometheus would resend it.

For example, a script posts an alert for eight hours under a silence. The node is restarted, and the silence ends.
No entry has the alert as resolved, and Prometheus gives no alert such an end, so the alert is notified.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence

from msgspec import Struct, field

from amfast._ext.alerts.alert_rows import end_restored
from amfast._ext.alerts.fingerprint import alert_hash
from amfast._ext.alerts.table import Table
from amfast._ext.codec.pb import EntryFields
from amfast.model.alert import LEASE_NS
from amfast.model.episode import QUIET_S
from amfast.model.flush_alerts import Alerts, only
from amfast.model.labels import Labels
from amfast.model.timestamp import NS
from amfast.notify.log.formats import with_alerts
from amfast.notify.log.log_keys import Key
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.receiver_data import surely_firing_in
from amfast.notify.trust.cold_start import REPEATED_S
from amfast.runtime.clock import Clock
from amfast.runtime.slices import batches

WATCH_S = 900.0
"""Peers may notify for this long after the start of a resolution that they received before it."""
_SHORT_LIVED_NS = 200 * NS
"""Prometheus gives an alert four minutes at least. One with less than this has another sender, and cannot wait."""


class RestoredAlerts(Struct, frozen=True):
    """``downtimes`` are in order, and each lasts from the writing of a file to its reading."""

    downtimes: Sequence[tuple[int, int]] = ()
    stale_ns: Mapping[int, int] = field(default_factory=dict)
    left_out_ns: Mapping[int, int] = field(default_factory=dict)
    was_silenced: Callable[[Labels, int], bool] = lambda _labels, _at_ns: False
    """:class:`DowntimeEvidence` describes these three."""

    def may_concern(self, alerts: Alerts) -> bool:
        """False if no alert can be stale, because their senders have posted all of them since the start."""
        if not self.downtimes:
            return False
        return bool(self.among(alerts)) or not self.left_out_ns.keys().isdisjoint(alerts.resolved)

    def among(self, alerts: Alerts) -> Sequence[tuple[int, int, int, int]]:
        """The position, hash, last report and end of each alert that has not been received since the start."""
        return alerts.restored(self.downtimes[-1][1], ()) if self.downtimes else ()

    def stale(
        self,
        alerts: Alerts,
        entry: EntryFields | None,
        pending: frozenset[int] = frozenset(),
        *,
        lists_all: bool = True,
    ) -> tuple[frozenset[int], bool]:
        """The hashes of the stale alerts, and whether the other firing alerts have all lapsed.

        An entry that is older than the file, or than an alert's last report, does not contradict the alert. Nor does
        it contradict the alerts that it has as firing, or whose resolution is ``pending``. A lapsed alert of the entry
        is not stale while nothing else fires, so that no notification resolves the group.
        Without ``lists_all``, as for an escalation, an entry also lacks alerts that fire.
        """
        if not self.downtimes:
            return frozenset(), False
        logged = frozenset(() if entry is None else entry.firing)
        lapsed = self._lapsed(alerts)
        stale = set() if entry is None else self._contradicted(alerts, entry, logged | pending, lists_all)
        all_lapsed = bool(lapsed) and (lapsed | stale).issuperset(alerts.firing)
        return (lapsed - logged if all_lapsed else lapsed) | stale, all_lapsed

    def _lapsed(self, alerts: Alerts) -> frozenset[int]:
        return frozenset(
            hashed
            for position, hashed, updated_ns, ends_ns in self.among(alerts)
            if self._earliest_end_ns(updated_ns, ends_ns) <= alerts.now_ns < ends_ns
            and not _came_without_times(alerts, position, updated_ns)
        )

    def missed_in_downtime(self, alerts: Alerts) -> frozenset[int]:
        """The alerts of scripts that have ended unsilenced in a downtime, unless a peer has handled them."""
        lapsed = only(alerts, self._lapsed(alerts).difference(self.stale_ns))
        return frozenset(
            hashed
            for (_, hashed, updated_ns, ends_ns), alert in zip(self.among(lapsed), lapsed, strict=True)
            if (not alert.generator_url or self._is_recent(updated_ns))
            and not self.was_silenced(alert.labels, self._earliest_end_ns(updated_ns, ends_ns))
        )

    def _contradicted(
        self, alerts: Alerts, entry: EntryFields, notified: frozenset[int], lists_all: bool
    ) -> set[int]:
        """The hashes of the alerts that the notification log contradicts."""
        starts_ns = [ended_ns for began_ns, ended_ns in self.downtimes if began_ns < entry.timestamp_ns]
        if not starts_ns:
            return set()
        restored = alerts.restored(starts_ns[-1], notified)
        stale = self._resolved_by_others(alerts, notified) | self._fired_again(alerts, entry, starts_ns[-1])
        resolved = frozenset(entry.resolved if restored else ())
        for position, hashed, updated_ns, ends_ns in restored:
            stale_ns = entry.timestamp_ns if hashed in resolved else self.stale_ns.get(hashed, 0)
            is_left_out = lists_all and entry.timestamp_ns > updated_ns
            if stale_ns > updated_ns or (
                is_left_out and not self._fires_without_repeat(alerts, position, updated_ns, ends_ns)
            ):
                stale.add(hashed)
        return stale

    def _fired_again(self, alerts: Alerts, entry: EntryFields, started_ns: int) -> set[int]:
        """The resolutions from a file that is older than a notification of their alerts as firing."""
        if not (announced := surely_firing_in(entry).intersection(alerts.resolved)):
            return set()
        return {
            hashed
            for _, hashed, updated_ns, ends_ns in alerts.restored(started_ns, ())
            if hashed in announced
            and ends_ns <= updated_ns < entry.timestamp_ns
            and not self._is_recent(updated_ns)
        }

    def _resolved_by_others(self, alerts: Alerts, notified: frozenset[int]) -> set[int]:
        """The alerts that had ended before a peer left them out, so that the peer has handled their resolution."""
        if not self.left_out_ns or not (left_out := (self.left_out_ns.keys() & alerts.resolved) - notified):
            return set()
        left_out.difference_update(hashed for _, hashed, _, _ in self.among(alerts))
        return {
            hashed
            for hashed, alert in zip(alerts.hashes, alerts, strict=True)
            if hashed in left_out and alert.ends_at_ns < self.left_out_ns[hashed]
        }

    @property
    def resent_by_ns(self) -> int:
        """The time by which Prometheus has resent all alerts that still fire."""
        return self.downtimes[-1][1] + int(REPEATED_S * NS)

    def continues(self, since_ns: int) -> bool:
        """Whether the node has tracked episodes since a time: its files are younger, and its downtimes were short."""
        return bool(self.downtimes) and all(
            since_ns <= saved_ns and started_ns - saved_ns < REPEATED_S * NS
            for saved_ns, started_ns in self.downtimes
            if since_ns < started_ns
        )

    def is_new_episode(self, began_ns: int, starts_ns: int, notified_ns: int, started_ns: int) -> bool:
        """Whether an episode surely began after a notification. ``starts_ns`` is the start that its sender names.

        A process may lack alerts that fired all along, and would take them for new episodes in its first minutes.
        """
        quiet_ns = QUIET_S * NS
        if began_ns < started_ns:  # The last process or a peer has seen it begin.
            return began_ns > notified_ns + quiet_ns
        unsure_ns = 0 if self.continues(notified_ns) else quiet_ns
        if began_ns > max(notified_ns, started_ns + unsure_ns):
            return True
        # No saved episode can have lasted until this time. An alert without ``startsAt`` starts when it is received.
        unsaved_ns = started_ns
        if self.downtimes:
            unsaved_ns = min(started_ns, self.downtimes[-1][0] + quiet_ns)
        return max(notified_ns + quiet_ns, unsaved_ns) < starts_ns < began_ns

    def await_senders(self, alerts: Alerts) -> bool:
        """Whether all these alerts come from disk, and still wait for their senders."""
        if not self.downtimes:
            return False
        restored = self.among(alerts)
        return len(restored) == len(alerts) and not any(
            self._fires_without_repeat(alerts, position, updated_ns, ends_ns)
            for position, _, updated_ns, ends_ns in restored
        )

    def _fires_without_repeat(self, alerts: Alerts, position: int, updated_ns: int, ends_ns: int) -> bool:
        """Whether an alert fires by its sender's end, and the sender is not expected to resend it any more."""
        started_ns = self.downtimes[-1][1]
        now_ns = alerts.now_ns
        if ends_ns > started_ns + LEASE_NS:
            return ends_ns > now_ns
        ends_ns = self._earliest_end_ns(updated_ns, ends_ns)
        is_of_script = self._is_recent(updated_ns) or _came_without_times(alerts, position, updated_ns)
        may_be_repeated = not is_of_script and ends_ns - updated_ns > _SHORT_LIVED_NS
        return ends_ns > now_ns and not (may_be_repeated and now_ns < self.resent_by_ns)

    def _is_recent(self, updated_ns: int) -> bool:
        """Whether a report is younger than the file, and so comes from the recent alerts and not from Prometheus."""
        return any(began_ns < updated_ns < ended_ns for began_ns, ended_ns in self.downtimes)

    def _earliest_end_ns(self, updated_ns: int, ends_ns: int) -> int:
        """A lower bound of the sender's end: an end within the lease counts as extended by all downtimes in full.

        ``UnconfirmedAlerts.given_end_ns`` is later for an alert that had more than a lease left when it was saved.
        """
        if ends_ns > self.downtimes[-1][1] + LEASE_NS:
            return ends_ns
        return ends_ns - sum(
            max(ended_ns - max(began_ns, updated_ns), 0) for began_ns, ended_ns in self.downtimes
        )


NOTHING_RESTORED = RestoredAlerts()


def _came_without_times(alerts: Alerts, position: int, updated_ns: int) -> bool:
    """Whether an alert began when it was last received. The sender of such an alert does not resend it."""
    return alerts.starts_ns(position, 1) == [updated_ns]


class DowntimeEvidence:
    """Collects the log's entries that contradict restored alerts, because each entry replaces the one before."""

    def __init__(self, nflog: NotificationLog) -> None:
        self._nflog = nflog
        self.stale_ns: dict[int, int] = {}
        """By the hash of an alert, the time of an entry that contradicts the earlier reports of the alert."""
        self.left_out_ns: dict[int, int] = {}
        """By the hash of an alert that was notified as firing, the time of an entry of the downtime that lacks it."""
        self.was_silenced = NOTHING_RESTORED.was_silenced
        """Says whether a silence matched some labels at a time of the last downtime."""
        self._resolved_ns: dict[int, int] = {}
        self._started_ns: int | None = None

    def restored_alerts(self, downtimes: Sequence[tuple[int, int]]) -> RestoredAlerts:
        """The read-only view for decisions, which includes what is collected later."""
        return RestoredAlerts(downtimes, self.stale_ns, self.left_out_ns, self.was_silenced)

    def begin(self) -> None:
        """Begin to collect, after the log is read from disk and before the node joins the cluster."""
        self._nflog.peer_watchers.append(self._note)

    def _note(self, entry: EntryFields) -> None:
        _note_latest(self.stale_ns, entry.resolved, entry.timestamp_ns)
        if self._started_ns is None:
            _note_latest(self._resolved_ns, entry.resolved, entry.timestamp_ns)
        if self._started_ns is None or entry.timestamp_ns < self._started_ns:
            _note_latest(self.left_out_ns, self._nflog.record_of(entry[:4]).omitted, entry.timestamp_ns)

    def notified(self, table: Table, now_ns: int) -> Iterator[tuple[Key, list[int]]]:
        """To save at shutdown: the alerts with an end beyond the lease that each entry has as firing.

        Alertmanager may replace the entries before the next start. An alert that Alertmanager has resolved could then
        not be distinguished from one that was never notified.
        """
        lasting = {alert_hash(stored.labels) for stored in table if stored.ends_at_ns > now_ns + LEASE_NS}
        if not lasting:
            return
        for entry in self._nflog.entries():
            if hashes := lasting.intersection(entry.firing):
                yield entry[:4], sorted(hashes)

    async def recall(
        self, notified: Mapping[Key, Sequence[int]], stale_ns: Mapping[int, int], clock: Clock
    ) -> None:
        """Take over the last process's ``stale_ns``, and compare what that process had notified with the log."""
        self.stale_ns |= {**stale_ns, **self.stale_ns}
        for keys in batches(notified):
            for key in keys:
                if (entry := self._nflog.peek(key)) is not None:
                    left_out = frozenset(notified[key]).difference(entry.firing, entry.resolved)
                    _note_latest(self.left_out_ns, left_out, entry.timestamp_ns)
            await clock.pause()

    async def mark_left_out_stale(
        self, table: Table, may_have_muted: Callable[[Labels, int], bool], clock: Clock
    ) -> None:
        """Before alerts are routed: mark those as stale that an entry has left out, unless a mute explains it."""
        if not self.left_out_ns:
            return
        for batch in batches(table):
            for stored in batch:
                if left_out_ns := self.left_out_ns.get(hashed := alert_hash(stored.labels)):
                    if may_have_muted(stored.labels, left_out_ns):
                        del self.left_out_ns[hashed]
                    else:
                        _note_latest(self.stale_ns, (hashed,), left_out_ns)
                    await clock.pause()
            await clock.pause()

    async def end_resolved(self, table: Table, saved_at_ns: int, clock: Clock) -> None:
        """Before alerts are routed: end those that were notified as resolved since the file was written.

        They would otherwise be listed, inhibit others and reach the peers until their old ends. Those that end within
        the lease are left to their senders.
        """
        firing_ns: dict[int, int] = {}
        for entries in batches(self._nflog.all_entries()):
            for entry in map(with_alerts, entries):
                if entry.timestamp_ns > saved_at_ns:
                    _note_latest(self._resolved_ns, entry.resolved, entry.timestamp_ns)
                    _note_latest(self.stale_ns, entry.resolved, entry.timestamp_ns)
                    _note_latest(firing_ns, entry.firing, entry.timestamp_ns)
            await clock.pause()
        self._started_ns = clock.now_ns()
        resolved_ns, self._resolved_ns, now_ns = self._resolved_ns, {}, clock.now_ns()
        if not resolved_ns:
            return
        for batch in batches(table):
            for stored in batch:
                if stored.ends_at_ns > now_ns + LEASE_NS:
                    hashed = alert_hash(stored.labels)
                    if resolved_ns.get(hashed, 0) > firing_ns.get(hashed, 0):
                        end_restored(stored, min(resolved_ns[hashed], now_ns))
            await clock.pause()

    async def watch(self, table: Table, clock: Clock) -> None:
        """Collect for :data:`WATCH_S`, and then keep only what concerns the alerts that are still restored."""
        await clock.sleep(WATCH_S)
        still_stale_ns: dict[int, int] = {}
        candidates = table if self.stale_ns else ()
        for batch in batches(candidates):
            hashes = [alert_hash(stored.labels) for stored in batch if stored.is_restored]
            still_stale_ns |= {hashed: self.stale_ns[hashed] for hashed in hashes if hashed in self.stale_ns}
            await clock.pause()
        self.close()
        self.stale_ns |= still_stale_ns

    def close(self) -> None:
        """Collect no more, and forget what was collected."""
        self._nflog.peer_watchers.remove(self._note)
        self.stale_ns.clear()
        self.left_out_ns.clear()


def _note_latest(times_ns: dict[int, int], hashes: Iterable[int], time_ns: int) -> None:
    for hashed in hashes:
        times_ns[hashed] = max(times_ns.get(hashed, 0), time_ns)
