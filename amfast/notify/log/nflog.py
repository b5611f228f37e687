"""The notification log: what was last sent for each group to each integration, shared by the cluster.

The log keeps a second node, a restart or a reload from sending again. The entry with the latest timestamp wins
wherever two meet (docs/development/alertmanager/storage.md, Merging). The log also holds the notes that make each entry
a record (``record.py``). Both are filed under the keys that the active configuration gives their destinations
(``identities.py``). Replicated facts (``facts.py``) are entries too, but ``entries`` and ``peer_watchers`` skip them.
"""

from collections.abc import Callable, Collection, Generator, Iterable, Iterator, Sequence
from copy import replace
from typing import Any, Final

from amfast._ext.codec.log_records import LogRecord, without_known
from amfast._ext.codec.pb import EntryFields, decode_entries, record_batches
from amfast._ext.containers.large import LargeDict, large_list
from amfast._ext.http.request_timer import TimedFunction
from amfast.dispatch.flush import Flush
from amfast.memory.estimates import ENTRY_BYTES, HASH_BYTES
from amfast.memory.log_capacity import LogCapacity, is_finished, value_bytes
from amfast.model.metric import Family, Histogram, single
from amfast.notify.log import formats
from amfast.notify.log.conversion import converted
from amfast.notify.log.facts import FACT_MARK, Fact, kind_of, subject_of
from amfast.notify.log.formats import hidden, is_amendment, revealed
from amfast.notify.log.identities import Identities, at_position, unparked
from amfast.notify.log.log_keys import IntegrationName, Key
from amfast.notify.log.receiver_data import texts_in
from amfast.notify.log.record import NO_HASHES, NO_RECORD, NO_TIMES, RESOLVED_KEPT_NS, Record
from amfast.notify.log.writer import is_later, signature, writer_of
from amfast.runtime.clock import Clock
from amfast.runtime.expiry import Expiry
from amfast.runtime.persistence import NoPersistence, Persistence
from amfast.runtime.rounds import Signal
from amfast.runtime.slices import STEP_BYTES, batches, completed, emptying

LOGGED_INTERVALS: Final = 2
"""An entry is kept for this many repeat intervals."""
COLLISION_NS: Final = 2_000_000_000
"""Two nodes whose entries are this close have collided: neither could know of the other's notification in time."""
ABANDONED_US: Final = 86_400 * 1_000_000
"""If a group's flush is overdue by this much, the group is gone, and its undelivered and pending alerts are dropped."""


class NotificationLog:
    """The latest entry of every key."""

    def __init__(
        self, *, clock: Clock, retention_ns: int, stopwatch_ns: Callable[[], int] | None = None
    ) -> None:
        self._clock = clock
        self._retention_ns = retention_ns
        self.on_change: Callable[[bytes], object] | None = None
        """Called with the delimited record of every entry that this node writes."""
        self.on_hurry: Callable[[], object] = bool
        """Called if the records must be gossiped at once."""
        self.peer_watchers: list[Callable[[EntryFields], object]] = []
        """Called with each notification's entry that is merged from a peer."""
        self.fact_watchers: dict[str, list[Callable[[EntryFields, bool], object]]] = {}
        """By kind of fact, the callbacks for each stored entry, and whether a peer has sent it."""
        self.decoded_facts: dict[Key, Fact[Any] | None] = {}
        """The facts that were read since their entries were stored."""
        self._writer = ""
        self.identities: Identities | None = None
        """Set this before any entry comes, and then change it with :meth:`follow`. With None, no entry moves."""
        self._own_fields: dict[IntegrationName, bytes] = {}
        """The signature and the identity digest of this node's entries, which all groups of an integration share."""
        self._has_followed = False
        """The first configuration also adopts what the members have sent while the node joined."""
        self.newly_parked: dict[Key, None] = {}
        """The keys that a start or a reload has parked, until ``daemon/former_groups.py`` handles them."""
        self._saved_digests: dict[IntegrationName, bytes] = {}
        """The identity digests in the rows that were read so far, which come in several calls."""
        self.persistence: Persistence = NoPersistence()
        self.capacity = LogCapacity()
        self._logged: LargeDict[Key, LogRecord] = LargeDict()
        self._noted: LargeDict[Key, Record] = LargeDict()
        """The records that have notes."""
        self.notes: Callable[[Key], Record | None] = self._noted.get
        """Gives the record of a key, if it has notes. No method wraps it, because every flush asks."""
        self._next_flush_us: LargeDict[Key, int] = LargeDict()
        """For records with undelivered or pending alerts, when their group is flushed next."""
        self.undelivered_keys: dict[Key, None] = {}
        """The keys of the records with undelivered alerts."""
        self.backlogs_added = 0
        """How often a record has gained undelivered alerts."""
        self.backlog_added = Signal()
        self._ahead_since_us: dict[Key, int] = {}
        """When an entry arrived whose timestamp lay in the future."""
        self._collided: set[bytes] = set()
        """The keys of the groups that a peer has notified at the same moment as this node."""
        self._collided_us = 0
        self._changes: dict[str, int] = {}
        """See :meth:`changes_of`. Only receivers that a caller has asked for are counted."""
        self._expiry: Expiry[Key] = Expiry(clock)
        self._query_times = Histogram()
        self._find = TimedFunction(
            self._logged.get, stopwatch_ns or (lambda: clock.monotonic_us() * 1000), self._query_times
        )

    def sign_as(self, name: str) -> None:
        """Name this node in the entries that it writes from now on."""
        self._writer = name
        self._own_fields = {}

    def is_of_go_member(self, entry: EntryFields) -> bool:
        """Whether an entry lacks the name of its writer, which amfast adds in a cluster and Alertmanager does not."""
        return bool(self._writer) and not writer_of(entry).name

    def is_of_other_routes(self, entry: EntryFields) -> bool:
        """Whether another member has written an entry, and surely under other routes."""
        return (
            self.identities is not None
            and self.identities.is_of_other_routes(entry)
            and self.is_of_peer(entry)
        )

    def notes_of(self, entry: EntryFields) -> dict[str, str]:
        """The texts about an entry's own message. Alertmanager only copies those of the entry before."""
        if not entry.receiver_data or self.is_of_go_member(entry):
            return {}
        return texts_in(entry.receiver_data)

    def is_of_peer(self, entry: EntryFields) -> bool:
        """Whether another member has written an entry."""
        return writer_of(entry).name != self._writer

    def count_entries(self) -> int:
        return len(self._logged)

    def entries(self) -> Iterator[EntryFields]:
        """Yield the entries of notifications. The log may change meanwhile."""
        return (entry for entry in self.all_entries() if FACT_MARK not in entry.integration)

    def all_entries(self) -> Iterator[EntryFields]:
        """Yield the entries of notifications and of facts. The log may change meanwhile."""
        return (logged.entry for logged in map(self._logged.get, self._logged) if logged is not None)

    def query(self, key: Key) -> EntryFields | None:
        """The entry of a key, for deduplication. The metrics count and time this look-up."""
        logged: LogRecord | None = self._find(key)
        if logged is None:
            return None
        if logged.entry.timestamp_ns - self._clock.now_ns() > COLLISION_NS:
            self._ahead_since_us.setdefault(key, self._clock.monotonic_us())
        return logged.entry

    def peek(self, key: Key) -> EntryFields | None:
        """The entry of a key, without any effect."""
        logged = self._logged.get(key)
        return None if logged is None else logged.entry

    def has_peer_delivered(self, key: Key, entry: EntryFields | None) -> bool:
        """Whether the entry that a notification was to replace is gone, which means that a peer has delivered.

        A sibling route with the same group key counts as a peer. Timestamps are no use here, as clocks differ.
        """
        logged = self._logged.get(key)
        return (None if logged is None else logged.entry) is not entry

    def changes_of(self, receiver: str) -> int:
        """A number that grows with each entry of a receiver, whichever node writes it."""
        return self._changes.setdefault(receiver, 0)

    def age_ns(self, key: Key, entry: EntryFields, now_ns: int) -> int:
        """The age of a key's entry at a time. An entry from a clock that is ahead ages from its first query."""
        age_ns = now_ns - entry.timestamp_ns
        since_us = self._ahead_since_us.get(key) if self._ahead_since_us else None
        if since_us is None:
            return age_ns
        return max(age_ns, (self._clock.monotonic_us() - since_us) * 1000)

    def record(
        self,
        key: Key,
        firing: Collection[int],
        resolved: Collection[int],
        repeat_interval_ns: int,
        receiver_data: bytes = b"",
        *,
        is_on_time: bool = False,
        hides_firing: bool = False,
    ) -> int:
        """Write the entry of a notification, and return the time that all nodes will show for it.

        ``is_on_time`` says that the notification was sent right after the peer wait, however long its answer took.
        ``hides_firing`` is explained at :func:`amfast.notify.log.formats.hidden`.
        """
        now_ns = self._clock.now_ns()
        kept_ns = LOGGED_INTERVALS * repeat_interval_ns
        if not firing:
            kept_ns = min(kept_ns, self._retention_ns)
        old = self._logged.get(key)
        timestamp_ns, signed = self._dated(key, old, now_ns)
        alerts = tuple(sorted(firing)), tuple(sorted(resolved))
        entry = EntryFields(*key, timestamp_ns, *alerts, receiver_data, signed, now_ns + kept_ns)
        self._merge_into_record(key, old, entry)
        logged = self._store(key, entry, old, hidden(entry) if hides_firing else entry)
        if is_on_time:
            logged.notified_ns = timestamp_ns
        self._publish(logged.record)
        return now_ns

    def write_fact(self, key: Key, field: bytes, kept_ns: int, *, outlasts_retention: bool) -> None:
        """Write the entry of a fact, for :meth:`amfast.notify.log.facts.Facts.put`."""
        now_ns, old = self._clock.now_ns(), self._logged.get(key)
        timestamp_ns, signed = self._dated(key, old, now_ns)
        expires_ns = now_ns + (kept_ns if outlasts_retention else min(kept_ns, self._retention_ns))
        entry = EntryFields(*key, timestamp_ns, (), (), b"", signed, expires_ns, field)
        self._publish(self._store(key, entry, old, entry).record)

    def _dated(self, key: Key, old: LogRecord | None, now_ns: int) -> tuple[int, bytes]:
        """The timestamp and the signature of a new entry of this node.

        The entry is dated later than the one that it replaces, even if that came from a peer whose clock is ahead.
        Alertmanager keeps the peer's entry then, which goes on deduplicating against an outdated state.
        """
        if old is not None and old.entry.timestamp_ns >= now_ns:
            return old.entry.timestamp_ns + 1, self._signed(key, now_ns)
        if (signed := self._own_fields.get(key[1:])) is None:
            signed = self._signed(key)
            if self.identities is None or self.identities.slot(key)[1:] not in self.identities.by_route:
                self._own_fields[key[1:]] = signed
        return now_ns, signed

    def _publish(self, record: bytes) -> None:
        """Give a record of this node to the disk and the peers. An entry that is too long has an empty record."""
        if record:
            self.persistence.add(record)
            if self.on_change is not None:
                self.on_change(record)

    def _signed(self, key: Key, true_ns: int | None = None) -> bytes:
        digest = b"" if self.identities is None else self.identities.field_of(key)
        return signature(self._writer, true_ns) + digest if self._writer else digest

    def amend(self, key: Key, hashes: Collection[int]) -> None:
        """Take firing alerts out of an entry, without a message. Its notes, its writer and its expiry stay.

        Its time grows by one nanosecond, so that it replaces the old entry at the peers, and no later message's.
        """
        old = self._logged[key]
        firing = tuple(alert_hash for alert_hash in old.entry.firing if alert_hash not in hashes)
        # Resolved alerts alone would read as the message that the group is resolved.
        resolved = old.entry.resolved if firing else ()
        entry = old.entry._replace(timestamp_ns=old.entry.timestamp_ns + 1, firing=firing, resolved=resolved)
        shared = entry if _shared_form(old).firing else hidden(entry)
        self._publish(self._store(key, entry, old, shared).record)

    def prolong(self, key: Key, until_ns: int) -> None:
        """Keep a record until a time, although no message renews it. Each node does that by itself."""
        self.keep(key, self.record_of(key))
        if (logged := self._logged.get(key)) is not None and logged.entry.expires_at_ns < until_ns:
            shared = _shared_form(logged)._replace(expires_at_ns=until_ns)
            self.persistence.add(self._store(key, revealed(shared), logged, shared).record)

    def _store(
        self,
        key: Key,
        entry: EntryFields,
        old: LogRecord | None,
        shared: EntryFields,
        *,
        is_from_peer: bool = False,
    ) -> LogRecord:
        """Store an entry, which files and peers get in the form of ``shared``."""
        if self._ahead_since_us:
            self._ahead_since_us.pop(key, None)
        if key[1] in self._changes:
            self._changes[key[1]] += 1
        record = None if shared is entry else LogRecord(shared).record
        notified_ns = 0 if old is None else old.notified_ns
        logged = self._logged[key] = LogRecord(entry, notified_ns, record)
        self.capacity.sizes[key[1]] += logged.hashes * HASH_BYTES + (
            ENTRY_BYTES if old is None else -old.hashes * HASH_BYTES
        )
        if (noted := self._noted.get(key)) is not None and noted.entry is not entry:
            # Deliveries compare entries by identity, so a record must never have another one than the log.
            self._noted[key] = replace(noted, entry=entry)
        if FACT_MARK in key[2]:
            self.capacity.sizes[key[1]] += value_bytes(entry) - (0 if old is None else value_bytes(old.entry))
            self._on_fact_changed(key, entry)
            for watch in self.fact_watchers.get(kind_of(entry), ()):
                watch(entry, is_from_peer)
        return logged

    def _on_fact_changed(self, key: Key, entry: EntryFields) -> None:
        self.decoded_facts.pop(key, None)
        if kind_of(entry) in formats.NOTE_KINDS:
            self._note(subject := subject_of(key), formats.with_note(self.record_of(subject), entry))

    # Another configuration

    def adopt(self) -> None:
        """Adopt the entries of members that were joined only after the first configuration."""
        if self.identities is not None:
            self._has_followed = False
            self.follow(self.identities)

    def follow(self, identities: Identities) -> Callable[[Key], Key]:
        """File all entries and notes for another configuration. Return a function from old keys to new ones.

        This never yields to the event loop, or the entry of a peer could replace one that has yet to move.
        """
        before, self.identities, self._own_fields = self.identities or identities, identities, {}
        identities.succeed(before, self._clock.now_ns())

        def moved(key: Key) -> Key:
            return identities.key_for(key, before.identity_digest_of(key))

        if identities.listed == before.listed and self._has_followed:
            return moved
        self._has_followed = True
        leaving = dict.fromkeys(
            entry[:4] for entry in self.all_entries() if identities.filed(entry) is not entry
        )
        entries = [identities.filed(_shared_form(self._logged[key])) for key in leaving]
        notes = {
            key: (self._noted[key], self._next_flush_us.get(key))
            for key in self._noted
            if key in leaving or moved(key) != key
        }
        for key in (*leaving, *notes):
            self._note_if_parked(key, moved(key))
        for key in leaving:
            self._forget_entry(key)
        for key in notes:
            self._note(key, NO_RECORD)
        for shared in entries:
            if (there := self._logged.get(shared[:4])) is None or is_later(shared, there.entry):
                self.persistence.add(self._store(shared[:4], revealed(shared), there, shared).record)
        for key, (record, next_flush_us) in notes.items():
            present = self.record_of(new_key := moved(key))
            joined = (
                replace(record, entry=present.entry)
                .with_undelivered(present.undelivered)
                .with_pending(present.pending)
            )
            self._note(new_key, joined)
            if next_flush_us is not None:
                self._next_flush_us[new_key] = next_flush_us
        return moved

    def _note_if_parked(self, old: Key, new: Key) -> None:
        if new[1] != old[1] and unparked(new[1])[1] and not unparked(old[1])[1]:
            self.newly_parked[new] = None

    def _filed(self, entries: list[EntryFields]) -> list[EntryFields]:
        """Convert and file entries from a file or a peer. At a start, moves show which positions an edit changed."""
        identities = self.identities
        # A receiver of the configuration may have a name such as ``team (failing)``.
        configured = () if identities is None else identities.listed
        entries = [
            converted(entry) if entry[1][-1:] == ")" and (b"", *entry[1:4]) not in configured else entry
            for entry in entries
        ]
        if identities is None:
            return entries
        filed = list(map(identities.filed, entries))
        for old, new in () if self._has_followed else zip(entries, filed, strict=True):
            # A member that does not know a kind of fact parks it, which says nothing of an edit.
            if FACT_MARK in new.integration:
                continue
            if (is_moved := old[:4] != new[:4]) or unparked(new.receiver)[1]:
                self._note_if_parked(old[:4], new[:4])
                slot = identities.slot(at_position(old[:4]))
                until_ns = self._clock.now_ns() if is_moved else old.timestamp_ns
                identities.changed_ns[slot] = max(until_ns, identities.changed_ns.get(slot, 0))
        if not identities.changed_ns:
            return filed
        return [new for old, new in zip(entries, filed, strict=True) if not identities.is_outdated(old)]

    # Records

    def record_of(self, key: Key) -> Record:
        """The notified and the undelivered alerts of a group at an integration."""
        if (record := self._noted.get(key)) is not None:
            return record
        logged = self._logged.get(key)
        return NO_RECORD if logged is None else Record(logged.entry)

    def records_with_notes(self) -> Iterator[tuple[Key, Record]]:
        """Yield each record that has notes, with its key. The log may change meanwhile."""
        return ((key, self.record_of(key)) for key in self._noted)

    def keep(self, key: Key, record: Record, flush: Flush | None = None) -> None:
        """Replace the notes of a record that has just been read. Peers and files get no change of its entry."""
        before = self.record_of(key)
        if record.entry is not before.entry and record.entry is not None:
            logged = self._logged[key]
            self._logged[key] = LogRecord(record.entry, logged.notified_ns, logged.record)
        if len(record.undelivered) > len(before.undelivered):
            self.backlogs_added += 1
            self.backlog_added.send()
        self._note(key, record)
        if record.undelivered or record.pending:
            next_us = self._next_flush_us.get(key) if flush is None else flush.next_us
            self._next_flush_us[key] = max(next_us or 0, self._clock.monotonic_us())
        kept_ns = 0 if flush is None else LOGGED_INTERVALS * flush.repeat_interval_ns
        formats.replicate_notes(self, key, before, record, self._clock.now_ns(), kept_ns)

    def _note(self, key: Key, record: Record) -> None:
        if record.has_notes:
            self._noted[key] = record
        else:
            self._noted.pop(key)
            self._next_flush_us.pop(key)
        if record.undelivered:
            self.undelivered_keys[key] = None
        else:
            self.undelivered_keys.pop(key, None)

    def _merge_into_record(self, key: Key, old: LogRecord | None, new: EntryFields) -> None:
        """Before an entry is stored: bring the notes up to date. Most entries say all that the last one did."""
        says_all = old is None or (
            not old.entry.resolved and old.entry.firing in ((), new.firing, new.resolved)
        )
        if self._noted.get(key) is None and (says_all or FACT_MARK in key[2]):
            return
        is_of_go_member = key in self.undelivered_keys and self.is_of_go_member(new)
        self._note(key, self.record_of(key).merge(new, self._clock.now_ns(), is_of_go_member=is_of_go_member))

    def part(self, keys: Iterable[Key], clock: Clock) -> NotificationLog:
        """A separate log with a copy of the records of some keys, and with another clock."""
        part = NotificationLog(clock=clock, retention_ns=self._retention_ns)
        for key in keys:
            if (logged := self._logged.get(key)) is not None:
                part._logged[key] = LogRecord(logged.entry, logged.notified_ns, logged.record)
            if key in self._ahead_since_us:
                part._ahead_since_us[key] = self._ahead_since_us[key]
            part._note(key, self.record_of(key))
        return part

    def rows(self) -> Iterator[list[object]]:
        """The notes that the file of alerts keeps."""
        digests: dict[IntegrationName, bytes] = {}
        for key, record in self.records_with_notes():
            digest = b"" if self.identities is None else self.identities.identity_digest_of(key)
            for row in formats.rows_of(key, record):
                if digests.get(key[1:], b"") != digest:
                    digests[key[1:]] = digest
                    yield formats.digest_row(key[1:], digest)
                yield row

    def restore_rows(self, rows: Sequence[object], saved_ns: int) -> None:
        """Restore what :meth:`rows` gave at ``saved_ns``. A malformed row raises ValueError, after all are read."""
        wrong = []
        digests = self._saved_digests

        def filed(key: Key) -> Key:
            new = key if self.identities is None else self.identities.key_for(key, digests.get(key[1:], b""))
            self._note_if_parked(key, new)
            return new

        for row in rows:
            if named := formats.read_digest_row(row):
                digests[named[0]] = named[1]
            elif restored := formats.read_row(row, saved_ns, filed, self.record_of):
                self.keep(*restored)
            else:
                wrong.append(row)
        if wrong:
            raise ValueError(f"{wrong[0]!r:.40} is no list of pending resolutions")

    def hand_over(self) -> None:
        """At a stop: leave the undelivered and pending alerts to the peers."""
        formats.hand_over(self, self.records_with_notes())

    def _forget_old_notes(self, key: Key, now_ns: int) -> None:
        record = self.record_of(key)
        if (self._next_flush_us.get(key) or 0) + ABANDONED_US <= self._clock.monotonic_us():
            record = replace(record, undelivered=NO_HASHES, pending=NO_HASHES, maybe_fired=NO_HASHES)
        if record.resolved_ns and abs(max(record.resolved_ns.values()) - now_ns) >= RESOLVED_KEPT_NS:
            record = replace(record, resolved_ns=NO_TIMES)
        self._note(key, record)

    def _forget_entry(self, key: Key) -> None:
        logged = self._logged[key]
        if FACT_MARK in key[2]:
            self.capacity.sizes[key[1]] -= value_bytes(logged.entry)
            self._on_fact_changed(key, logged.entry._replace(envelope=b""))
        self.capacity.note_forgotten(key[1], logged.hashes)
        self._logged.pop(key)
        self._ahead_since_us.pop(key, None)
        self._collided.discard(key[0])
        if (record := self._noted.get(key)) is not None:
            self._note(key, replace(record, entry=None, left_out=NO_HASHES))

    # Collisions

    def note_collision(self, entry: EntryFields, at_us: int) -> None:
        """Note that the notification of an entry has crossed one that this node sent at a monotonic time."""
        self._collided_us = at_us
        self._collided.add(entry.group_key)

    def has_collision(self, group_key: str) -> bool:
        """Whether a peer has notified a group at the same moment as this node, since :meth:`take_collision`."""
        return bool(self._collided) and group_key.encode() in self._collided

    def take_collision(self, group_key: str) -> bool:
        """Return :meth:`has_collision`, and forget the collision."""
        if not self.has_collision(group_key):
            return False
        self._collided.remove(group_key.encode())
        return True

    def collided_us(self) -> int:
        """The monotonic time of the last collision of any group; 0 if there was none."""
        return self._collided_us

    # Replication and files: both carry the same delimited records

    async def wait_written(self) -> None:
        """Return when all entries so far are on disk."""
        await self.persistence.wait_written()

    def hurry(self) -> None:
        """Give all entries so far to the disk and the peers at once. Otherwise many share a write and a packet."""
        self.persistence.hurry()
        self.on_hurry()

    def marshalling(self) -> Iterator[bytes]:
        """Give all records as they are stored and gossiped, in steps."""
        return self._marshalling((), are_taken=False)

    def marshalling_ordinary(self) -> Iterator[bytes]:
        """See :class:`amfast.cluster.channels.FloodedState`."""
        return self._marshalling(self.capacity.crowded(), are_taken=False)

    def marshalling_flood(self) -> Iterator[bytes]:
        crowded = self.capacity.crowded()
        return self._marshalling(crowded, are_taken=True) if crowded else iter(())

    def _marshalling(self, receivers: Collection[str], *, are_taken: bool) -> Iterator[bytes]:
        """Yield the records of some receivers, or of all others. Long ones are not copied."""
        for keys in batches(self._logged):
            chosen = [key for key in keys if (key[1] in receivers) == are_taken] if receivers else keys
            records = [logged.record for logged in map(self._logged.get, chosen) if logged is not None]
            yield from records if sum(map(len, records)) > STEP_BYTES else (b"".join(records),)

    def takes_records(self, size: int) -> bool:
        return self.capacity.takes_records(size)

    def merge(self, data: bytes) -> int:
        """Merge the entries that are newer than the stored ones, and return how many.

        Raises ValueError, with nothing merged, for data that does not decode.
        """
        unknown = without_known(data, self._logged, self.capacity.sieve() if self.capacity.rejected else None)
        if not unknown:
            return 0
        return self._take(self.capacity.admitted(self._filed(decode_entries(unknown)), self._logged.get))

    def _take(self, entries: Iterable[EntryFields]) -> int:
        now_ns = self._clock.now_ns()
        changed = 0
        for shared in entries:
            key = shared[:4]
            entry = revealed(shared) if shared.receiver_data else shared
            logged = self._logged.get(key)
            old = None if logged is None else logged.entry
            if (old is None or is_later(entry, old)) and entry.expires_at_ns >= now_ns:
                self._merge_into_record(key, logged, entry)
                logged = self._store(key, entry, logged, shared, is_from_peer=True)
                self.persistence.add(logged.record)
                changed += 1
                # The comparisons before the call spare ordinary entries its cost.
                if FACT_MARK in key[2] or (
                    old is not None
                    and (entry.expires_at_ns == old.expires_at_ns or entry.unknown[:1] == formats.MUTED_TAG)
                    and is_amendment(entry, old)
                ):
                    continue
                for watch in self.peer_watchers:
                    watch(entry)
            if logged is not None and logged.notified_ns and self._has_collided(entry, logged.notified_ns):
                self.note_collision(entry, self._clock.monotonic_us() - (now_ns - logged.notified_ns) // 1000)
                logged.notified_ns = 0
                if old is not None and abs(entry.timestamp_ns - old.timestamp_ns) < COLLISION_NS:
                    self.keep(key, self.record_of(key).crossed(old, entry))
        return changed

    def _has_collided(self, entry: EntryFields, notified_ns: int) -> bool:
        """Whether a peer has notified at the same moment as this node. Gossip also brings back its own entries."""
        is_close = 0 < abs(entry.timestamp_ns - notified_ns) < COLLISION_NS
        return is_close and (self.is_of_peer(entry) or not self._writer)

    def load(self, data: bytes) -> None:
        """Load a file's records, the last one of a key winning. Raises ValueError."""
        for portion in record_batches(data, STEP_BYTES, of_entries=True):
            entries = decode_entries(portion if len(portion) < 2 * STEP_BYTES else self._decodable(portion))
            for shared in self.capacity.admitted(self._filed(entries), self._logged.get, are_saved=True):
                old = self._logged.get(key := shared[:4])
                # A file that an older release or Alertmanager wrote may have a fact in both forms, in any order.
                if old is None or not (FACT_MARK in key[2] and is_later(old.entry, shared)):
                    self._store(key, revealed(shared), old, shared)

    def _decodable(self, records: bytes) -> bytes:
        if self.capacity.takes_records(len(records)):
            return records
        return b"".join([record for record in record_batches(records, 1) if len(record) < STEP_BYTES])

    def is_certain(self, record: bytes) -> bool:
        """Whether the bytes are one delimited record of an entry beyond doubt."""
        try:
            (entry,) = decode_entries(record)
        except ValueError:
            return False
        names = entry.group_key and entry.receiver and entry.integration
        return bool(names) and min(entry.timestamp_ns, entry.expires_at_ns) > 0

    def collect_garbage(self) -> int:
        """Forget entries that have been expired for a while, and return how many."""
        return completed(self.collecting())

    def collecting(self) -> Generator[None, None, int]:
        """Forget expired entries in steps, with the result of :meth:`collect_garbage`."""
        now_ns = self._clock.now_ns()
        for keys in batches(self._noted):
            for key in keys:
                self._forget_old_notes(key, now_ns)
            yield
        expired: list[Key] = large_list(())
        for keys in batches(self._logged):
            for key in keys:
                logged = self._logged.get(key)
                if logged is not None and logged.entry.expires_at_ns <= now_ns:
                    expired.append(key)
            yield
        gone = yield from self._expiry.look(expired)
        for keys in batches(gone):
            for key in keys:
                logged = self._logged.get(key)
                # It may have been written anew meanwhile.
                if logged is not None and logged.entry.expires_at_ns <= now_ns:
                    self._forget_entry(key)
            yield
        count = len(gone)
        yield from emptying(gone)
        return count

    def forgetting_finished(self) -> Generator[None]:
        """While memory is short, forget in steps the groups of a flood whose resolution was notified."""
        if not (crowded := self.capacity.crowded()):
            return
        for keys in batches(self._logged):
            for key in keys:
                if (logged := self._logged.get(key)) is None or key[1] not in crowded:
                    continue
                record = self.record_of(key)
                if is_finished(logged.entry) and not (record.undelivered or record.pending):
                    self._forget_entry(key)
                    self._note(key, NO_RECORD)
            yield

    def metrics(self) -> Iterator[Family]:
        yield single("alertmanager_nflog_queries_total", "counter", "Look-ups in the log.", self._find.calls)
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
            self._find.misses,
        )


def _shared_form(logged: LogRecord) -> EntryFields:
    """An entry as files and peers have it."""
    return decode_entries(logged.record)[0] if logged.record else logged.entry
