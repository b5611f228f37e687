"""Keeps the silences, which are created and ended here, learned from peers, and asked about each alert.

A silence is never changed in place: every change stores a new value with a later ``updated_at``, and the value with
the latest one wins wherever two meet (docs/development/alertmanager/storage.md, Merging). It is kept for as long as any
older value of it would have been: a node that was away may still have that one, and must not bring it back.
"""

import logging
from collections.abc import Callable, Collection, Generator, Iterable, Iterator, Sequence
from copy import replace

from msgspec import Struct

from amfast._ext.codec.pb import DELIMITED_BYTES_MAX, decode_silences
from amfast._ext.codec.silence_records import (
    SilenceRecord,
    active_of,
    in_order,
    join_records,
    kept_as_long,
    next_change_ns,
    same_matchers,
    scan_news,
    scan_with_needs,
    store_many,
)
from amfast._ext.containers.large import large_list
from amfast._ext.http.request_timer import TimedFunction
from amfast._ext.listing.silence_list import SilenceList, count_states
from amfast.events import Recording, SilenceChanged, SilenceCreated, SilenceUpdated
from amfast.matching.budget import Budget
from amfast.matching.matcher_index import MatcherIndex, MatcherSets, Needs, filed_by
from amfast.matching.regex import Pattern, may_be_large
from amfast.model.alert import NEVER_NS
from amfast.model.labels import Labels
from amfast.model.metric import Family, Histogram, Kind, single
from amfast.model.silence import MatcherSpec, Silence, SilenceNotFound, SilenceRefused
from amfast.model.span import Span
from amfast.model.timestamp import NS
from amfast.mute.large_silences import SMALL_BYTES_MAX, LargeSilences, is_large, read
from amfast.mute.match_cache import MatchCache
from amfast.mute.silence_kinds import SilenceKinds, may_have_kinds
from amfast.mute.silence_size import check_size, size_when_new
from amfast.mute.silence_updates import can_update, time_after
from amfast.mute.stored_silences import (
    StoredSilences,
    decoded,
    is_note_on_window,
    record_of,
    sized_batches,
    twins_among,
)
from amfast.runtime.clock import Clock
from amfast.runtime.expiry import Expiry
from amfast.runtime.persistence import NoPersistence, Persistence
from amfast.runtime.rounds import Signal
from amfast.runtime.slices import batches, completed, exhaust
from amfast.runtime.work_queue import WorkQueue

TIMED_EVERY = 16
"""One question in so many is timed, as reading the clock costs nearly what an answer does."""
CHECKED_MAX = 100
"""If so many silences come in one merge, or fewer, their matchers are checked at once, else when an alert might match
them."""
ENDED_SILENCE_NS = 3600 * NS
"""A silence stays in the index this long after its end, because the next flush must know when an alert began to age."""
ENDED_ACKNOWLEDGEMENT_NS = 31 * 86_400 * NS
"""An ended acknowledgement stays in the index this long if it is retained. It pages again, if need be after a mute."""


class SilenceLimits(Struct, frozen=True):
    """Bounds on what may be created here. 0 or less means that there is none."""

    silences_max: int = 0
    silence_bytes_max: int = 0


class Silences:
    """All silences this node knows, by id."""

    def __init__(
        self,
        *,
        clock: Clock,
        retention_ns: int,
        new_id: Callable[[], str],
        log: logging.Logger,
        limits: SilenceLimits = SilenceLimits(),  # noqa: B008 - frozen
        recording: Recording | None = None,
        stopwatch_ns: Callable[[], int] | None = None,
        queue: WorkQueue | None = None,
    ) -> None:
        self._clock = clock
        self._retention_ns = retention_ns
        self._new_id = new_id
        self._log = log
        self._limits = limits
        self._recording = recording or Recording()
        self._by_id: dict[str, SilenceRecord] = {}
        """In the order in which they came. Most are never looked at again, so they are decoded when asked for."""
        self.kinds = SilenceKinds()
        self._verdicts = MatchCache(
            clock,
            self._load,
            lambda silence_ids: in_order(silence_ids, self._by_id),
            self.kinds.covering,
        )
        self.kinds.on_coverage_changed = self._verdicts.forget_verdicts
        self.large = LargeSilences(self.find, self._take_large)
        """Reads the silences that take long to read."""
        self._queue = queue
        self._run_steps: Callable[[Iterator[None]], None] = exhaust if queue is None else queue.add
        """Long work is done in the background, or at once if there is no queue."""
        self._unfiled: set[str] = set()
        """Ids of silences that match nothing yet, as their matchers are still to be read."""
        self._ended: set[str] = set()
        """Ids of expired silences that were taken out of the index, as they are kept for days and mute nothing."""
        self.check: Callable[[Silence, Silence | None], None] = lambda _silence, _old: None
        """This gets what :meth:`set` would store, and the silence that it updates. It may raise SilenceRefused."""
        self._query_times = Histogram()
        self._timed_matching = TimedFunction(
            self._verdicts.matching,
            stopwatch_ns or (lambda: clock.monotonic_us() * 1000),
            self._query_times,
            TIMED_EVERY,
        )
        self._expiry: Expiry[str] = Expiry(clock)
        self._arrivals = 0
        self._steady_ns = 0, 0
        """Between these times no silence begins or ends by itself."""
        self._refused: set[str] = set()
        """Ids of silences that were too large, since the last garbage collection."""
        self._compile_errors = 0
        self._changes = 0
        self.changed = Signal()
        """This is sent when a silence is stored or forgotten, and when the clock was set."""
        self.on_change: Callable[[bytes], None] = lambda _record: None
        """It is called with the delimited record of every change made here."""
        self.persistence: Persistence = NoPersistence()
        """It sees that everything that is stored is on disk soon."""

    @property
    def version(self) -> int:
        """Grows whenever an answer may change: a silence was stored or forgotten, or a long search has ended."""
        return self._changes + self._verdicts.late_answers

    def _note_change(self) -> None:
        self._changes += 1
        self.changed.send()

    # Asking

    def list(self) -> Iterator[Silence]:
        """Every silence until its retention is over, in the order they came."""
        for stored in large_list(self._by_id.values()):
            if not self._is_past(stored):
                yield decoded(stored)

    def listing(self, states: Collection[str], matchers: Iterable[MatcherSpec]) -> SilenceList:
        """Begin a list of the silences that have one of the states and all of the matchers."""
        now_ns = self._clock.now_ns()
        return SilenceList(self._by_id.values(), states, matchers, now_ns, now_ns - self._retention_ns)

    def get(self, silence_id: str) -> Silence | None:
        stored = self.shown_record(silence_id)
        return None if stored is None else decoded(stored)

    def shown_record(self, silence_id: str) -> SilenceRecord | None:
        """What :meth:`get` would decode."""
        stored = self._by_id.get(silence_id)
        return None if stored is None or self._is_past(stored) else stored

    def records(self) -> Collection[SilenceRecord]:
        """All that is stored, for a search without pauses."""
        return self._by_id.values()

    def twins(self, silence: Silence) -> Iterable[Silence]:
        """The silences that have not ended, and have its matchers during all of its time."""
        return twins_among(self.records(), silence, self._clock.now_ns())

    def stored(self, silence_ids: Sequence[str]) -> Iterable[Silence]:
        """The silences as they are now, which have to be here. Each is decoded when it is reached."""
        return StoredSilences([self._by_id[silence_id] for silence_id in silence_ids])

    def steady_until_ns(self) -> int:
        """When the next silence begins or ends by itself. If none does, it is a time that never comes."""
        now_ns = self._clock.now_ns()
        since_ns, until_ns = self._steady_ns
        if not since_ns <= now_ns < until_ns:
            until_ns = next_change_ns(self._by_id.values(), now_ns) or NEVER_NS
            self._steady_ns = now_ns, until_ns
        return until_ns

    def next_change_ns(self, silence_ids: Iterable[str], since_ns: int) -> int | None:
        """The first time after ``since_ns`` at which one of these silences begins or ends."""
        return next_change_ns(filter(None, map(self._by_id.get, silence_ids)), since_ns)

    def spans(self, silence_ids: Iterable[str], since_ns: int) -> Sequence[Span]:
        """The times of those of the silences that end after ``since_ns``."""
        records = filter(None, map(self._by_id.get, silence_ids))
        return [
            Span(record.starts_at_ns, record.ends_at_ns) for record in records if record.ends_at_ns > since_ns
        ]

    def ending_within(self, within_ns: int, now_ns: int) -> Generator[None, None, tuple[Sequence[str], int]]:
        """Find, in steps, the ids of the active silences that end that soon, and until when the answer holds."""
        ending = []
        until_ns = self.steady_until_ns()
        for batch in batches(large_list(self._by_id.values())):
            for stored in batch:
                if now_ns < (soon_ns := stored.ends_at_ns - within_ns):
                    until_ns = min(until_ns, soon_ns)
                elif stored.state(now_ns) == "active":
                    ending.append(stored.id)
            yield
        return ending, until_ns

    def _count_shown(self) -> dict[str, int]:
        now_ns = self._clock.now_ns()
        return count_states(self._by_id.values(), now_ns, now_ns - self._retention_ns)

    def _is_past(self, stored: SilenceRecord) -> bool:
        """Whether the silence is only kept to win over its older values."""
        return stored.ends_at_ns + self._retention_ns <= self._clock.now_ns()

    def matching(
        self, labels: Labels, key: int | None = None, budget: Budget | None = None
    ) -> tuple[str, ...]:
        """Ids of all active and pending silences that match the labels, and of some expired ones, as they came.

        ``key`` is a number that no other labels have. The answer for the same labels changes only with ``version``.
        """
        silence_ids: tuple[str, ...] = self._timed_matching(labels, key, budget)
        return silence_ids

    async def search(
        self, labels: Labels, key: int, deadline_us: int | None = None
    ) -> tuple[tuple[str, ...], bool]:
        """Do as :meth:`matching` does without holding the event loop, and report whether the answer is complete.

        It is incomplete if a long search is not over by the monotonic deadline.
        """
        return await self._verdicts.search(labels, key, deadline_us)

    def active(self, silence_ids: tuple[str, ...], now_ns: int | None = None) -> tuple[str, ...]:
        """Choose the silences that are active now, or at another time. If all are, it gives the tuple that it got."""
        at_ns = self._clock.now_ns() if now_ns is None else now_ns
        return active_of(silence_ids, self._by_id, at_ns)

    @property
    def are_indexed(self) -> bool:
        """Whether the matchers of every stored silence are in the index. Until then a silence mutes nothing."""
        return (self._queue is None or self._queue.is_done) and self.large.are_read

    async def wait_indexed(self) -> None:
        """Return when :attr:`are_indexed` is true."""
        while not self.are_indexed:
            if self._queue is not None and not self._queue.is_done:
                await self._queue.done()
            else:
                await self.large.wait_read()

    def known(self, key: int) -> tuple[str, ...] | None:
        """The cached answer of :meth:`matching` for a key, or None if there is no current one."""
        return self._verdicts.known(key)

    def count_known(self, questions: int) -> None:
        """Count questions that were not asked, as the answers were known to be the same."""
        self._timed_matching.repeat(questions)
        self._verdicts.count_known(questions)

    @property
    def index(self) -> MatcherIndex[str]:
        """The silences by what they need."""
        return self._verdicts.index

    # Changing

    def set(self, silence: Silence, user: str = "", *, is_exempt: bool = False, new_id: str = "") -> str:
        """Create or update (docs/development/alertmanager/api.md, Updating silences); returns the id it now has.

        The history names the ``user``. Raises SilenceNotFound for an unknown id, SilenceRefused beyond a limit.
        A new silence that ``is_exempt`` does not have to pass :attr:`check`.
        """
        now_ns = self._clock.now_ns()
        old = self.get(silence.id)
        if silence.id and old is None:
            raise SilenceNotFound(silence.id)
        if old is not None:
            silence = silence.as_edit_of(old, now_ns)
        if old is not None and can_update(old, silence, now_ns):
            has_begun = old.state(now_ns) == "active"
            starts_at_ns = min(silence.starts_at_ns, now_ns) if has_begun else silence.starts_at_ns
            updated = replace(
                silence,
                starts_at_ns=starts_at_ns,
                updated_at_ns=time_after(old, now_ns),
                unknown=old.unknown,
            )
            record = self._record(updated)
            self.check(updated, old)
            self._check_limits(record, is_new=False)
            self._change(record, user)
            if self._recording.to_recorder is not None:
                self._recording.to_recorder(SilenceUpdated(updated))
            return silence.id
        created = Silence(
            new_id or self.new_id(),
            silence.matcher_sets,
            max(silence.starts_at_ns, now_ns),
            silence.ends_at_ns,
            now_ns,
            silence.created_by,
            silence.comment,
            silence.annotations,
            silence.unknown,
        )
        record = self._record(created)
        if not is_exempt:
            self.check(created, None)
        self._check_limits(record, is_new=True)
        if old is not None:
            # The web UI knows a successor by its being made at the very time of this end.
            self._end(old, now_ns, user)
        self._change(record, user)
        if self._recording.to_recorder is not None:
            self._recording.to_recorder(SilenceCreated(created))
        return created.id

    def new_id(self) -> str:
        """An id for :meth:`set`, for a silence that has to name itself."""
        return self._new_id()

    def add(self, silence: Silence, due_ns: int) -> None:
        """Store a silence as it stands, which every node derives from another at a time. No limit applies."""
        self._change(self._record(silence), is_checked=False, automatic_ns=due_ns)

    def expire(
        self, silence_id: str, user: str = "", *, is_automatic: bool = False, is_replaced: bool = False
    ) -> bool:
        """End a silence now; False when the id is unknown, True also when it had ended before.

        An acknowledgement that ``is_replaced`` by a later one remembers its deadline.
        """
        silence = self.get(silence_id)
        if silence is None:
            return False
        self._end(silence, self._clock.now_ns(), user, is_automatic=is_automatic, is_replaced=is_replaced)
        return True

    def _end(
        self,
        silence: Silence,
        now_ns: int,
        user: str,
        *,
        is_automatic: bool = False,
        is_replaced: bool = False,
    ) -> None:
        if silence.state(now_ns) != "expired":
            ended = replace(
                silence.keeping_deadline() if is_replaced else silence,
                starts_at_ns=min(silence.starts_at_ns, now_ns),
                ends_at_ns=now_ns,
                updated_at_ns=time_after(silence, now_ns),
            )
            automatic_ns = ended.updated_at_ns if is_automatic else 0
            self._change(self._record(ended), user, automatic_ns=automatic_ns)

    def _record(self, silence: Silence) -> SilenceRecord:
        """What is stored of a silence that was created or changed here."""
        expires_at_ns = silence.ends_at_ns + self._retention_ns
        if (old := self._by_id.get(silence.id)) is not None:
            expires_at_ns = max(expires_at_ns, old.expires_at_ns)
        return record_of(silence, expires_at_ns)

    def _change(
        self, record: SilenceRecord, user: str = "", *, is_checked: bool = True, automatic_ns: int = 0
    ) -> None:
        self._store(record, user, is_checked=is_checked, automatic_ns=automatic_ns)
        self.persistence.add(record.data)
        self.on_change(record.data)

    @property
    def is_write_pending(self) -> bool:
        """Whether a change still waits for the disk."""
        return self.persistence.is_write_pending

    async def wait_written(self) -> None:
        """Return when all changes so far are on disk."""
        await self.persistence.wait_written()

    def is_too_large(self, silence: Silence) -> bool:
        """Whether the limit on the size would refuse a new silence."""
        limit = self._limits.silence_bytes_max
        return limit > 0 and size_when_new(silence, silence.ends_at_ns + self._retention_ns) > limit

    def check_room(self, more: int) -> None:
        """Raise SilenceRefused unless the limit leaves room for so many new silences."""
        limit = self._limits.silences_max
        if more and 0 < limit < len(self._by_id) + more:
            count = sum(self._count_shown().values()) + more - 1
            if limit <= count:
                raise SilenceRefused(f"exceeded maximum number of silences: {count} (limit: {limit})")

    def _check_limits(self, record: SilenceRecord, *, is_new: bool) -> None:
        if is_new:
            self.check_room(1)
        check_size(record, self._limits.silence_bytes_max)

    def _store(
        self,
        record: SilenceRecord,
        user: str | None = None,
        *,
        is_checked: bool = False,
        is_lazy: bool = False,
        automatic_ns: int = 0,
    ) -> None:
        """Replace what was known of a silence, and see that it is found by its matchers.

        Its matchers are made when they are first needed if it was checked before, or ``is_lazy``. ``user`` is None
        unless the change was made on this node.
        """
        old = self._by_id.get(record.id)
        needs_indexing = old is None or old.id in self._ended or not same_matchers(old, record)
        if old is not None and needs_indexing:
            self._forget_matchers([old.id])
        self._put(record)
        is_by_person = user is not None and not automatic_ns
        is_note = old is not None and not is_by_person and is_note_on_window(old, record)
        if old is None or not (is_note or self._is_mere_release(old, record)):
            self._keep(record, user, automatic_ns)
        if needs_indexing:
            self._index(record, is_checked=is_checked, is_lazy=is_lazy)
        if record.id not in self.kinds:
            record.silence = None

    def _index(self, record: SilenceRecord, *, is_checked: bool = False, is_lazy: bool = True) -> None:
        if is_large(record):
            if is_checked:  # The caller that checked it still holds the patterns, so this is quick.
                self._file_large(record.id, read(decoded(record)))
            else:
                self._unfiled.add(record.id)
                self.large.add(record.id)
        elif is_checked or is_lazy:
            self._file([record])
        else:
            self._verdicts.add(record.id, self._sets_of(record.id, read(decoded(record))))

    def _store_many(self, records: Iterable[SilenceRecord]) -> tuple[int, Sequence[SilenceRecord]]:
        """Store what came in one merge; returns how many changed, and what has to be looked at one by one.

        All of it is known at once, but what is new is found by its matchers a little later.
        """
        arrivals = self._arrivals
        stored, remaining, changed = store_many(records, self._by_id, arrivals, self._clock.now_ns())
        if stored:
            self._note_change()
            self._steady_ns = 0, 0
            self._arrivals += len(stored)
            missing = [
                record.id for record in stored if record.arrival > arrivals or record.id in self._ended
            ]
            self._unfiled.update(missing)
            self._ended.difference_update(missing)
            self.persistence.add(join_records(stored))
            self._run_steps(self._take_in(stored, are_news=self._recording.to_history is not None))
        return changed, remaining

    def _take_in(self, records: Iterable[SilenceRecord], *, are_news: bool) -> Iterator[None]:
        for batch in sized_batches(records):
            small = []
            for record in batch:
                if are_news:  # A journal is read before the history begins, and may be taken in after that.
                    self._keep(record)
                self.kinds.note(self._by_id.get(record.id, record), is_new=record.id in self._unfiled)
                self.changed.send()  # Only now is it known as a window or an acknowledgement.
                if record.id not in self._unfiled:
                    continue
                latest = self._by_id[record.id]
                if is_large(latest):
                    self.large.add(record.id)
                else:
                    self._unfiled.remove(record.id)
                    small.append(latest)
            self._note_change()
            self._file(small)
            yield

    def _is_mere_release(self, old: SilenceRecord, new: SilenceRecord) -> bool:
        """Whether an acknowledgement has only lost some alerts, or a second node has released its last one.

        The history leaves that out, or a large outage would fill it with a line for each host and node.
        """
        if new.id not in self.kinds.acknowledgements:
            return False
        before, after = decoded(old), decoded(new)
        are_all_released = before.named_alerts == after.named_alerts == frozenset()
        return are_all_released or before.edited_at_ns == after.edited_at_ns

    def _keep(self, record: SilenceRecord, user: str | None = None, automatic_ns: int = 0) -> None:
        """Record a silence in the history."""
        if self._recording.to_history is not None:
            self._recording.to_history(
                SilenceChanged(decoded(record), user or "", user is not None, automatic_ns)
            )

    def _file(self, records: Iterable[SilenceRecord]) -> None:
        """Have silences mute alerts. Their matchers are made when they are first needed."""
        owners: list[str] = []
        needs: list[Needs] = []
        for record in records:
            needs_of_sets = record.needs(filed_by)
            owners += [record.id] * len(needs_of_sets)
            needs += needs_of_sets
        self._verdicts.file(owners, needs)

    def _take_large(self, silence_id: str, sets_or_error: MatcherSets | Exception) -> None:
        """Take what was read of a large silence, unless it has other matchers by now."""
        if silence_id in self._unfiled:
            self._unfiled.remove(silence_id)
            self._file_large(silence_id, sets_or_error)

    def _file_large(self, silence_id: str, sets_or_error: MatcherSets | Exception) -> None:
        """Have a large silence mute alerts from now on."""
        self._note_change()
        self._verdicts.add(silence_id, self._sets_of(silence_id, sets_or_error))

    def _forget_matchers(self, silence_ids: Collection[str]) -> None:
        """Let silences match nothing more. They must still be stored."""
        self._verdicts.remove(
            [
                silence_id
                for silence_id in silence_ids
                if silence_id not in self._unfiled and silence_id not in self._ended
            ]
        )
        self._unfiled.difference_update(silence_ids)
        self._ended.difference_update(silence_ids)

    def _put(self, record: SilenceRecord) -> None:
        self._note_change()
        old = self._by_id.get(record.id)
        now_ns = self._clock.now_ns()
        since_ns, until_ns = self._steady_ns
        if since_ns <= now_ns < until_ns:
            if old is not None and until_ns in (old.starts_at_ns, old.ends_at_ns):
                self._steady_ns = 0, 0
            else:
                times = [
                    at_ns for at_ns in (record.starts_at_ns, record.ends_at_ns) if now_ns < at_ns < until_ns
                ]
                self._steady_ns = now_ns, min(times, default=until_ns)
        self._arrivals += old is None
        record.arrival = self._arrivals if old is None else old.arrival
        self._by_id[record.id] = record
        self.kinds.note(record, is_new=old is None)

    def find(self, silence_id: str) -> Silence | None:
        """A silence that is stored, whether it is still shown or not."""
        record = self._by_id.get(silence_id)
        return None if record is None else decoded(record)

    def _load(self, silence_id: str) -> MatcherSets:
        return self._sets_of(silence_id, read(decoded(self._by_id[silence_id])))

    def _sets_of(self, silence_id: str, sets_or_error: MatcherSets | Exception) -> MatcherSets:
        """What was read of a silence. If it could not be read the log says why, and the silence matches nothing."""
        if not isinstance(sets_or_error, Exception):
            return sets_or_error
        self._compile_errors += 1
        attrs = {"silence_id": silence_id, "err": str(sets_or_error)}
        self._log.error("Compiling silence matchers failed", extra={"attrs": attrs})
        return ()

    # Replication and files: both carry the same delimited records

    def marshalling(self) -> Iterator[bytes]:
        """Give all records as they are stored and gossiped, in steps."""
        return map(join_records, sized_batches(large_list(self._by_id.values())))

    def merge(self, data: bytes) -> int:
        """Take over what is newer than what is stored; returns how many silences changed.

        Raises ValueError, with nothing merged, for data that does not decode.
        """
        changes = scan_news(data, self._by_id)
        return self._take(changes, are_many=len(changes) > CHECKED_MAX)

    def _take(self, changes: Sequence[SilenceRecord], *, are_many: bool) -> int:
        """Take over those that are newer; returns how many."""
        now_ns = self._clock.now_ns()
        changed = 0
        if are_many:
            changed, changes = self._store_many(changes)
        for number, record in enumerate(changes):
            old = self._by_id.get(record.id)
            latest = record
            is_newer = old is None or old.updated_at_ns < record.updated_at_ns
            if old is not None:
                latest, older = (record, old) if is_newer else (old, record)
                if latest.expires_at_ns < older.expires_at_ns:
                    latest = kept_as_long(latest, older)
            if latest is old or latest.expires_at_ns < now_ns:
                continue
            if len(latest.data) > DELIMITED_BYTES_MAX:
                self._refuse(latest)
                continue
            if old is not None and old.id in self.kinds.acknowledgements:
                latest = self._naming_again(old, latest)
            self._store(latest, is_lazy=number >= CHECKED_MAX)
            self.persistence.add(latest.data)
            changed += is_newer
        return changed

    def _naming_again(self, old: SilenceRecord, new: SilenceRecord) -> SilenceRecord:
        """Keep the alerts of an acknowledgement that a client without annotations has edited at a Go member.

        It would otherwise be a plain silence, which hides relapses. Every node comes to the same record.
        """
        before, edited = decoded(old), decoded(new)
        if edited.named_alerts is not None or before.state(edited.updated_at_ns) == "expired":
            return new
        if (named := edited.as_edit_of(before, edited.updated_at_ns)).named_alerts is None:
            return new
        record = record_of(replace(named, updated_at_ns=edited.updated_at_ns + 1), new.expires_at_ns)
        self.on_change(record.data)
        return record

    def _refuse(self, record: SilenceRecord) -> None:
        """Warn of a silence with which peers and files would refuse all others. Its old form may have been shorter."""
        if record.id not in self._refused:
            self._refused.add(record.id)
            attrs = {"silence_id": record.id, "len": len(record.data)}
            self._log.warning("A silence from a peer is too large and mutes nothing", extra={"attrs": attrs})

    def load(self, data: bytes) -> None:
        """Take over a file's records as they stand. Of several with one id the last wins. Raises ValueError."""
        are_small = True

        def filed(text: str) -> Iterable[str | Pattern] | None:
            nonlocal are_small
            if len(text) > SMALL_BYTES_MAX or may_be_large(text):
                are_small = False
                return None
            return filed_by(text)

        records, owners, needs = scan_with_needs(data, filed)
        by_id = {record.id: record for record in records}
        if self._by_id or len(by_id) < len(records) or not are_small:
            for record in records:
                self._store(record, is_lazy=True)
            return
        # What is read at the start is much, and most of it is never looked at again: nothing is decoded.
        self._note_change()
        self._steady_ns = 0, 0
        self._by_id = by_id
        self._arrivals = len(records)
        self._verdicts.file(owners, needs)
        if may_have_kinds(data):
            for record in records:
                self.kinds.note(record, is_new=True)

    def is_certain(self, record: bytes) -> bool:
        """Whether the bytes are one delimited record of a silence beyond doubt."""
        try:
            (fields,) = decode_silences(record)
        except ValueError:
            return False
        times = (fields.starts_at_ns, fields.ends_at_ns, fields.updated_at_ns, fields.expires_at_ns)
        return bool(fields.id) and min(times) > 0

    def forget_alerts(self, keys: Sequence[int]) -> None:
        """Forget which silences match the alerts with these keys."""
        self._verdicts.forget_alerts(keys)

    def collect_garbage(self) -> int:
        """Forget silences whose retention has been over for a while, in steps; returns how many."""
        return completed(self.collecting())

    def collecting(self) -> Generator[None, None, int]:
        """Do as :meth:`collect_garbage` does, and look at the silences in steps, too."""
        now_ns = self._clock.now_ns()
        self._refused.clear()
        yield from self._verdicts.age()
        expired: list[str] = []
        for batch in batches(large_list(self._by_id.values())):
            expired += [record.id for record in batch if record.expires_at_ns <= now_ns]
            self._update_index([record.id for record in batch])
            self._unload(batch, now_ns)
            yield
        gone = yield from self._expiry.look(expired)
        if gone:
            self._run_steps(self._forget(gone))
        return len(gone)

    def _unload(self, records: Iterable[SilenceRecord], now_ns: int) -> None:
        """Free what was made of records when somebody asked, which is several times their size."""
        for record in records:
            has_ended = record.state(now_ns) == "expired"
            if has_ended or record.id not in self.kinds:
                record.silence = None
            if has_ended and record.id in self.index and not is_large(record):
                self.index.unload(record.id)

    def clock_set(self) -> None:
        """Have the silences mute again that seemed expired only because the wall clock was ahead."""
        self._run_steps(map(self._update_index, batches(list(self._ended))))
        self.changed.send()

    def _update_index(self, silence_ids: Iterable[str]) -> None:
        """Take those of the silences out of the index that expired a while ago, and put the others back."""
        now_ns = self._clock.now_ns()
        ended = []
        for record in filter(None, map(self._by_id.get, silence_ids)):
            is_acknowledgement = record.id in self.kinds.acknowledgements
            kept_ns = ENDED_ACKNOWLEDGEMENT_NS if is_acknowledgement else ENDED_SILENCE_NS
            has_ended = record.ends_at_ns + kept_ns <= now_ns
            if has_ended == (record.id in self._ended):
                continue
            self._note_change()
            if has_ended:
                ended.append(record.id)
            else:
                self._ended.remove(record.id)
                self._index(record)
        self._forget_matchers(ended)
        self._ended.update(ended)

    def _forget(self, silence_ids: Sequence[str]) -> Iterator[None]:
        now_ns = self._clock.now_ns()
        for batch in batches(silence_ids):
            records = map(self._by_id.get, batch)
            # A peer may have sent a later one meanwhile.
            gone = [record.id for record in records if record is not None and record.expires_at_ns <= now_ns]
            self._note_change()
            self._forget_matchers(gone)
            for silence_id in gone:
                del self._by_id[silence_id]
                self.kinds.forget(silence_id)
            yield

    def metrics(self) -> Iterator[Family]:
        samples = [((state,), float(count)) for state, count in self._count_shown().items()]
        yield Family("alertmanager_silences", "gauge", "Silences by state.", samples, ("state",))
        yield Family(
            "alertmanager_silences_matcher_compile_errors_total",
            "counter",
            "Silences whose matchers could not be compiled. load_snapshot is always 0: a start compiles none.",
            [(("index",), self._compile_errors), (("load_snapshot",), 0)],
            ("stage",),
        )
        prefix = "alertmanager_silences_"
        queries = self._query_times
        yield single(
            f"{prefix}query_duration_seconds",
            "histogram",
            f"Time to find the silences that match an alert, for one look-up in {TIMED_EVERY}.",
            queries,
        )
        for name, kind, text, value in self._numbers():
            yield single(prefix + name, kind, text, value)

    def _numbers(self) -> Iterator[tuple[str, Kind, str, int]]:
        filed = len(self._verdicts)
        yield "state_size", "gauge", "Stored silences.", len(self._by_id)
        yield "matcher_index_size", "gauge", "Silences that are found by their matchers.", filed
        yield (
            "version_index_size",
            "gauge",
            "Silences whose order is known, so that only later ones are tried.",
            filed,
        )
        yield (
            "queries_total",
            "counter",
            "Look-ups of the silences that match an alert.",
            self._timed_matching.calls,
        )
        yield (
            "query_silences_scanned_total",
            "counter",
            "Silences tried in look-ups for an alert.",
            self._verdicts.tried,
        )
        skipped = "Silences skipped in look-ups, as it was known already whether they match."
        yield "query_silences_skipped_total", "counter", skipped, self._verdicts.spared
        yield "query_errors_total", "counter", "Always 0: a look-up cannot fail.", 0
        yield "gc_errors_total", "counter", "Always 0: removing a silence cannot fail.", 0
