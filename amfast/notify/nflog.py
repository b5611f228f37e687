"""The notification log: what was last sent for each group to each integration, shared by the cluster.

It is what keeps a second node, a restart or a reload from sending again. The entry with the latest timestamp wins
wherever two meet (docs/alertmanager/storage.md, Merging).
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Collection, Generator, Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from amfast._ext.codec.pb import EntryFields, decode_entries, in_portions
from amfast._ext.containers.large import large_list
from amfast._ext.http.request_timer import Timed
from amfast._ext.notification_log import MET_NS, Logged, PlainLog, without_known
from amfast.model.flush import Flush
from amfast.model.flush_alerts import Alerts
from amfast.model.metric import Family, Histogram, single
from amfast.notify.pending_resolved import KEPT_US, Key, PendingResolved
from amfast.runtime.clock import Clock
from amfast.runtime.expiry import Expiry
from amfast.runtime.persistence import NoPersistence, Persistence
from amfast.runtime.slices import batches, completed, emptying, portions

PORTION_BYTES: Final = 64 << 10
"""So much of what a peer sends is read before the event loop may go on: a millisecond."""
ENTRIES_A_SLICE: Final = 500
"""As many are then stored, which takes as long."""
_NOTHING: frozenset[int] = frozenset()


class LogKey(NamedTuple):
    """To whom, about what. The log takes any tuple of these, which costs a flush less to make."""

    group_key: bytes
    receiver: str
    integration: str
    idx: int


class PartialNotification(NamedTuple):
    """A notification that some recipients of an integration have got, while others are still refused."""

    recipients: frozenset[str]
    """Those who have got it."""
    sent: EntryFields
    """What they have got, and when."""
    logged: EntryFields | None
    """The entry of the log at that time. A newer one says that all recipients were notified since."""
    until_us: int
    """When to forget it, as its group is no longer flushed."""


class NotificationLog(PlainLog):
    """The latest entry of every key."""

    def __init__(
        self, *, clock: Clock, retention_ns: int, stopwatch_ns: Callable[[], int] | None = None
    ) -> None:
        super().__init__(
            clock.now_ns, clock.monotonic_us, retention_ns, PendingResolved(clock), NoPersistence()
        )
        self._clock = clock
        self._met_us = 0
        self._expiry: Expiry[Key] = Expiry(clock)
        self._query_times = Histogram()
        self.partial: dict[Key, PartialNotification] = {}
        """These are no entries: peers and files do not get them, and their groups count as not notified."""
        self.persistence: Persistence
        self.find: Timed = Timed(
            self._logged.get, stopwatch_ns or (lambda: clock.monotonic_us() * 1000), self._query_times
        )

    def query(self, key: Key) -> EntryFields | None:
        """The entry of a key, if there is one."""
        logged: Logged | None = self.find(key)
        return None if logged is None else logged.entry

    def withhold(
        self, key: Key, muted: Collection[int], others: Collection[int], next_us: int | None
    ) -> None:
        """Keep in mind what was told to fire of the alerts of a group that are muted now, until their end was told.

        ``others`` are the rest of the group, which is flushed again at ``next_us``.
        """
        logged = self._logged.get(key)
        told = self.left_out(key).union(() if logged is None else logged.entry.firing).intersection(muted)
        self.pending_resolved.keep(key, told | self.pending_resolved.of(key).intersection(others), next_us)

    def record_partial(
        self, key: Key, flush: Flush, alerts: Alerts, recipients: Collection[str], *, send_resolved: bool
    ) -> None:
        """Remember that a flush has ended with only these recipients notified of the alerts.

        They must hear of every change from there, also of one that leads back to what the entry of the log says.
        """
        before = self.partial_of(key, flush, alerts)
        sent_ns = flush.now_ns if before is None else before.sent.timestamp_ns
        sent = EntryFields(*key, sent_ns, alerts.firing, alerts.resolved, b"", b"", 0)
        if (entry := self.peek(key)) is not None:
            self._doubt(key, sent, entry)
        if send_resolved:
            self.pending_resolved.keep(key, self.pending_resolved.of(key).union(sent.firing), flush.next_us)
        until_us = (flush.next_us or flush.deadline_us) + KEPT_US
        self.partial[key] = PartialNotification(frozenset(recipients), sent, self.peek(key), until_us)

    def partial_of(self, key: Key, flush: Flush, alerts: Alerts) -> PartialNotification | None:
        """What an earlier flush has sent to some recipients, if these alerts are neither news nor a repeat to them."""
        partial = self.partial.get(key)
        if partial is None or self.is_newer(key, partial.logged):
            return None
        sent = partial.sent
        is_known = set(sent.firing).issuperset(alerts.firing) and set(sent.resolved).issuperset(
            alerts.resolved
        )
        is_repeat = alerts.firing and abs(flush.now_ns - sent.timestamp_ns) > flush.repeat_interval_ns
        return partial if is_known and not is_repeat else None

    def part(self, keys: Iterable[Key], clock: Clock) -> NotificationLog:
        """A log of its own that knows of these keys what this one does, and goes by another clock."""
        part = NotificationLog(clock=clock, retention_ns=self._retention_ns)
        for key in keys:
            if (logged := self._logged.get(key)) is not None:
                part._logged[key] = logged.copy()
            if key in self._left_out:
                part._left_out[key] = self._left_out[key]
            if key in self._ahead_since_us:
                part._ahead_since_us[key] = self._ahead_since_us[key]
            part.pending_resolved.keep(key, self.pending_resolved.of(key), None)
        return part

    def take_owed(self, rows: Sequence[object]) -> None:
        """Take back what the file of alerts has of :attr:`pending_resolved`, but for what peers have told since.

        Raises ValueError for rows that make no sense, once it has taken the others.
        """
        try:
            self.pending_resolved.restore(rows)
        finally:
            for key in list(self.pending_resolved):
                if (logged := self._logged.get(key)) is not None:
                    self.pending_resolved.settle(key, (*logged.entry.firing, *logged.entry.resolved))

    def _compare(self, key: Key, old: EntryFields | None, new: EntryFields) -> None:
        """See what the new entry leaves out, as who wrote it had not heard of it, or as it was muted.

        That takes no more room than the old entry did, whatever peers send.
        """
        if self.pending_resolved:
            self.pending_resolved.settle(key, (*new.firing, *new.resolved))
        if not self._left_out and (old is None or old.firing == new.firing):
            return
        was_firing = _NOTHING if old is None else frozenset(old.firing)
        left_out = was_firing.difference(new.firing, new.resolved)
        before = self._left_out.get(key, _NOTHING)
        if left_out := left_out or before.difference(new.firing, new.resolved):
            self._left_out[key] = left_out
        else:
            self.looked(key)

    def _doubt(self, key: Key, own: EntryFields, other: EntryFields) -> None:
        """Take what two entries contradict each other about for not told.

        They crossed, so nobody knows which the receiver took last. Peers and files get the later one as it is.
        """
        said = frozenset(own.firing), frozenset(own.resolved)
        doubtful = said[0].intersection(other.resolved) | said[1].intersection(other.firing)
        if doubtful:
            entry = self._logged[key].entry
            firing, resolved = (
                tuple(one for one in hashes if one not in doubtful)
                for hashes in (entry.firing, entry.resolved)
            )
            self._logged[key].entry = entry._replace(firing=firing, resolved=resolved)
            self._left_out[key] = self._left_out.get(key, _NOTHING) | doubtful

    def settled(self) -> Awaitable[None] | None:
        """Something to wait for until all entries so far are on disk; None if they are."""
        return self.persistence.settled()

    # Replication and files: both carry the same delimited records

    def marshal(self) -> bytes:
        return b"".join(self.marshalling())

    def marshalling(self) -> Iterator[bytes]:
        """Give the parts of what :meth:`marshal` does, a slice at each step."""
        for keys in portions(self._logged, ENTRIES_A_SLICE):
            yield b"".join([logged.record for logged in map(self._logged.get, keys) if logged is not None])

    def merge(self, data: bytes) -> int:
        """Take over what is newer than what is stored; returns how many entries changed.

        Raises ValueError, with nothing merged, for data that does not decode.
        """
        return self._take(decode_entries(without_known(data, self._logged)))

    def merging(self, data: bytes | memoryview) -> Iterator[None]:
        """Do as :meth:`merge` does, a slice at each step."""
        entries: list[EntryFields] = large_list(())
        for portion in in_portions(data, PORTION_BYTES, of_entries=True):
            entries += decode_entries(without_known(portion, self._logged))
            yield
        for some in batches(entries, ENTRIES_A_SLICE):
            self._take(some)
            yield
        yield from emptying(entries)

    def _take(self, entries: Iterable[EntryFields]) -> int:
        """Take over those that are newer; returns how many."""
        now_ns = self._clock.now_ns()
        changed = 0
        for entry in entries:
            key = entry[:4]
            logged = self._logged.get(key)
            old = None if logged is None else logged.entry
            is_later = old is None or old.timestamp_ns < entry.timestamp_ns
            if is_later and entry.expires_at_ns >= now_ns:
                self._compare(key, old, entry)
                logged = self._store(key, entry, logged)
                self.persistence.add(logged.record)
                changed += 1
            if logged is not None and 0 < abs(entry.timestamp_ns - logged.told_ns) < MET_NS:
                self._met_us = self._clock.monotonic_us() - (now_ns - logged.told_ns) // 1000
                logged.told_ns = 0
                self._met.add(entry.group_key)
                if old is not None and abs(entry.timestamp_ns - old.timestamp_ns) < MET_NS:
                    self._doubt(key, old, entry)
        return changed

    def load(self, data: bytes) -> None:
        """Take over a file's records as they stand, the last one of a key winning. Raises ValueError."""
        for entry in decode_entries(data):
            key = entry[:4]
            self._store(key, entry, self._logged.get(key))

    def is_certain(self, record: bytes) -> bool:
        """Whether the bytes are one delimited record of an entry beyond doubt."""
        try:
            (entry,) = decode_entries(record)
        except ValueError:
            return False
        names = entry.group_key and entry.receiver and entry.integration
        return bool(names) and min(entry.timestamp_ns, entry.expires_at_ns) > 0

    def met_us(self) -> int:
        """The monotonic time at which this node last told something at the moment at which another did; 0 for never."""
        return self._met_us

    def collect_garbage(self) -> int:
        """Forget entries whose time has been over for a while; returns how many."""
        return completed(self.collecting())

    def collecting(self) -> Generator[None, None, int]:
        """Do as :meth:`collect_garbage` does, a slice at each step."""
        now_ns = self._clock.now_ns()
        yield from self.pending_resolved.collecting()
        now_us = self._clock.monotonic_us()
        for keys in batches(list(self.partial), ENTRIES_A_SLICE):
            for key in keys:
                if key in self.partial and self.partial[key].until_us <= now_us:
                    del self.partial[key]
            yield
        over: list[Key] = large_list(())
        for keys in portions(self._logged, ENTRIES_A_SLICE):
            for key in keys:
                logged = self._logged.get(key)
                if logged is not None and logged.entry.expires_at_ns <= now_ns:
                    over.append(key)
            yield
        gone = yield from self._expiry.look(over)
        for keys in portions(gone, ENTRIES_A_SLICE):
            for key in keys:
                logged = self._logged.get(key)
                if logged is None or logged.entry.expires_at_ns > now_ns:
                    continue  # it was written anew meanwhile
                self._logged.pop(key)
                self._ahead_since_us.pop(key, None)
                self.looked(key)
                self._met.discard(key[0])
            yield
        count = len(gone)
        yield from emptying(gone)
        return count

    def metrics(self) -> Iterator[Family]:
        yield single("alertmanager_nflog_queries_total", "counter", "Look-ups in the log.", self.find.calls)
        yield single(
            "alertmanager_nflog_query_duration_seconds",
            "histogram",
            "How long look-ups took.",
            self._query_times,
        )
        yield single(
            "alertmanager_nflog_query_errors_total",
            "counter",
            "Look-ups that found no entry.",
            self.find.misses,
        )
