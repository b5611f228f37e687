"""Collects within a second what has happened, and writes it to the database without making anything else wait."""

import asyncio
import contextlib
import logging
import threading
from bisect import bisect_left
from collections.abc import Awaitable, Callable, Generator, Iterator
from functools import partial
from operator import itemgetter
from typing import Final

from amfast._ext.messages.changes import ChangeFinder
from amfast.events import (
    Delivered,
    GroupMuted,
    NodeChanged,
    RareEvent,
    Recording,
    SilenceChanged,
)
from amfast.history import lookups, sent_annotations
from amfast.history.batch import Batch, Changes, EventRow, Notifications
from amfast.history.event_format import EventFormatter, number_of
from amfast.history.extent import NOT_WRITTEN, Progress
from amfast.history.files import ASIDE
from amfast.history.inherited_ends import InheritedEnds
from amfast.history.muted_groups import MutedGroups
from amfast.history.query import LAST_NS, Counting, NoHistory
from amfast.history.store import DamageError, HistoryStore, WriteResult
from amfast.model.entry_kinds import OF_FLUSHES
from amfast.model.flush_alerts import Alerts
from amfast.model.json_text import encode_in_parts
from amfast.model.members import NONSENSE
from amfast.model.metric import Family, Kind, single
from amfast.model.silence import CHAIN, Silence
from amfast.model.timestamp import NS, Time, format_ms
from amfast.runtime.clock import Clock
from amfast.runtime.rounds import Rounds
from amfast.runtime.slices import STEP_BYTES, STEP_ITEMS, RunInThread, batches, emptying, in_steps

FILE: Final = "history.db"
POLL_S: Final = 1.0
"""While alerts begin to fire, are resolved or expire, they are scanned for changes at this interval."""
WRITE_S: Final = 5.0
"""Events wait this long for the database, as a row costs a third in a large batch. A query writes them at once."""
IDLE_NS: Final = 300 * NS
"""While nothing happens, the file notes that at this interval. The gap of a kill begins at the last note."""
ROWS_MAX: Final = 5_000
"""If more events than this are waiting, they are written at once."""
BEGUN_S: Final = 3.0
"""A query waits at most this long for a node that has just started."""
AGAIN_S: Final = 30.0
"""The disk is retried this long after a failure."""
ROOM_S: Final = 10.0
"""The free room is checked at this interval, because others may fill the disk while nothing happens."""
WAITING_MAX: Final = 50_000
"""While this many events are waiting, further ones are lost."""
BATCH_BYTES: Final = 2 << 20
"""One write takes about this many bytes of labels and annotations at most."""
MUCH_BYTES: Final = 256 << 10
"""After writing this much of labels and annotations, which takes several times the memory, that is given back."""
RESTART_NS: Final = 3600 * NS
"""For this long after the start, while groups have their first flushes, mutes are compared with those in the file."""
GOSSIP_NS: Final = 60 * NS
"""A person's change of a silence reaches the peers within this time."""
WAIT_MAX_S: Final = 10.0
"""A disk that takes longer than this counts as hanging."""
AHEAD_NS: Final = 3_600_000_000_000
"""An event whose node gives a time further ahead than this gets the present, or it would outlast the retention."""
MENDED_MAX: Final = 3
"""A look-up has damage mended at most this often before it fails."""
END_S: Final = 5.0
"""A stop waits at most this long for the disk."""
PAUSE_S: Final = 20.0
"""A process that wakes this much too late, as in a frozen machine, has a gap in its record."""
_PAUSED: Final = "the node was paused"
_DISK_FAILED: Final = "the disk did not take it"
_TOO_MANY: Final = "more happened than could be written"
_SLOW: Final = "the search takes too long, the disk is slow, or others ask for much"


class History:
    """Records the history from :meth:`begin` on. Events wait for :meth:`run`, which needs the data folder.

    ``find`` makes the scanner for changes of alerts, and ``make_run`` starts the database's thread.
    """

    def __init__(
        self,
        store: HistoryStore,
        recording: Recording,
        find: Callable[[], ChangeFinder],
        make_run: Callable[[], RunInThread],
        *,
        retention_ns: int,
        clock: Clock,
        log: logging.Logger,
    ) -> None:
        self._store = store
        self._find = find
        self._make_run = make_run
        self._retention_ns = retention_ns
        self._clock = clock
        self._now_ns = clock.now_ns
        self._log = log
        self._notified: Notifications = []
        self._waiting: list[tuple[int, RareEvent]] = []
        self._muted = MutedGroups()
        self._waiting_changes: list[Changes] = []
        """These changes of alerts wait for the database too."""
        self._looking = asyncio.Lock()
        self._rounds = Rounds(clock, POLL_S)
        self._is_write_planned = False
        """The current rest ends when the next write is due, so a further event need not end it."""
        self._written_us = clock.monotonic_us()
        self._run: RunInThread | None = None
        self._room_due_us = 0
        self._begun = asyncio.Event()
        self._finder: ChangeFinder | None = None
        self._polled_ns = clock.now_ns()
        """The last complete scan of the alerts ended at this time."""
        self._may_be_known = False
        """The database may already have some of the alerts that are found to begin firing."""
        self._is_first_scan = True
        self._written_count = self._lost = self._lost_before = self._set_aside = self._size = 0
        self._handed_over = 0
        """This many bytes of labels and annotations were written since memory was last given back."""
        self._sent_bytes = 0
        """This many bytes of the annotations of messages wait for the database."""
        self._is_failing = False
        self._stored_ns = clock.now_ns()
        """All that has happened before this time is in the database, or in one of its gaps."""
        self._missed_ns = 0
        self._missed_because = ""
        """An event was last lost at this time, for this reason."""
        self._patience: asyncio.TimerHandle
        self._is_stopping = False
        self._queries = 0
        """This many parts of answers wait for the thread, or have it."""
        self._recording = recording
        self._started_ns = clock.now_ns()
        self._inherited_ends = InheritedEnds(self._started_ns)

    def begin(self) -> None:
        """Take events from now on. What the node has read from its files before is no news."""
        self._recording.to_history = self.keep
        self._recording.annotations_sent = self._annotations_sent
        self._stored_ns = self._polled_ns = self._now_ns()

    async def note_restored(self) -> None:
        """Scan the restored alerts before others come in, or a resolution could end an alert that never began."""
        async with self._looking:
            if self._finder is None:
                self._finder = self._find()
            restored, _ = await self._changes(self._finder)
            self._waiting_changes += restored

    def on_alerts_reported(self) -> None:
        """Plan a scan if an alert began to fire or was resolved. Most reports only repeat an alert."""
        if self._finder is None or self._finder.has_changes(self._now_ns()):
            self._rounds.wake()

    def keep(self, event: Delivered | RareEvent) -> None:
        """Queue an event for the database. It is lost if too many are waiting."""
        if len(self._notified) >= WAITING_MAX or len(self._waiting) >= WAITING_MAX:
            self._lose(1, _TOO_MANY)
        elif isinstance(event, Delivered):
            if event.peer is None:
                self._notified.append((event.at_ns or self._now_ns(), event))
            elif len(self._notified) < WAITING_MAX // 2:
                # The rest of the room is for what no other node records.
                self._notified.append((self._time_of(event.at_ns), event))
            else:
                self._lose(1, _TOO_MANY)
            self._muted.forget(event.group.name)
        elif isinstance(event, SilenceChanged):
            if not self._is_copy_of_window(event):
                self._waiting.append((self._time_of(event.automatic_ns or event.silence.edited_at_ns), event))
        elif isinstance(event, GroupMuted):
            if (news := self._muted.news(event, self._now_ns())) is not None:
                self._waiting.append((self._now_ns(), news))
        else:
            self._waiting.append((self._now_ns(), event))
        if not self._is_write_planned or self._is_much():
            self._rounds.wake()

    def _annotations_sent(self, alerts: Alerts) -> bytes:
        if self._finder is None:
            return b""
        self._waiting_changes += self._inherited_ends.among(alerts, self._now_ns())
        room = min(sent_annotations.ENTRY_BYTES_MAX, sent_annotations.WAITING_BYTES_MAX - self._sent_bytes)
        revised = self._finder.revised(alerts, max(room, 0))
        self._sent_bytes += len(revised)
        return sent_annotations.details_of(revised) if revised else b""

    def _lose(self, count: int, why: str) -> None:
        """Count lost events. The next write leaves a gap from the last one up to now."""
        self._lost += count
        self._missed_ns = self._now_ns()
        self._missed_because = why

    def _progress(self, until_ns: int) -> Progress:
        """Return the time up to ``until_ns`` that is not written yet, and in which nothing was lost."""
        if self._missed_ns > self._stored_ns:
            return Progress(self._missed_ns, until_ns, self._missed_because, self._is_stopping)
        return Progress(self._stored_ns, until_ns, "", self._is_stopping)

    def _is_copy_of_window(self, event: SilenceChanged) -> bool:
        """Return whether a peer sends a window that it has made for a recurring silence, and so records itself.

        Such a window has the time of the last edit by a person, under which it would read as that person's act.
        """
        silence = event.silence
        now_ns = self._now_ns()
        is_window = not event.is_own and CHAIN in silence.annotations
        return is_window and silence.updated_at_ns < min(now_ns - GOSSIP_NS, silence.ends_at_ns - NS)

    def _time_of(self, event_ns: int) -> int:
        """Return the time under which to record what another node may have done. All nodes choose the same."""
        now_ns = self._now_ns()
        return event_ns if 0 < event_ns <= now_ns + AHEAD_NS else now_ns

    def _keep_from_ns(self) -> int:
        return self._now_ns() - self._retention_ns

    async def run(self) -> None:
        """Record what happens, until cancelled."""
        await self._clock.sleep(POLL_S)
        if self._run is None:
            self._run = self._make_run()
        if self._finder is None:
            self._finder = self._find()
        self._begun.set()
        while True:
            if self._has_work(self._finder):
                async with self._looking:
                    while not await self._poll(self._run, self._finder):
                        pass
                if self._handed_over >= MUCH_BYTES:
                    self._handed_over = 0
                    await self._run(self._store.rest)
            await self._keep_to_room(self._run)
            await self._rest(self._finder)
            if self._is_failing:
                self._begin_anew(self._finder)  # The database lacks the alerts that began during the failure.

    async def _rest(self, finder: ChangeFinder) -> None:
        """Wait until there may be work, and leave a gap if that has taken much longer."""
        if self._is_failing:
            due_us = self._clock.monotonic_us() + int(AGAIN_S * 1e6)
            await self._clock.sleep(AGAIN_S)
        else:
            self._is_write_planned = self._has_unwritten()
            until_us = self._room_due_us
            if self._is_write_planned:
                until_us = min(until_us, self._written_us + int(WRITE_S * 1e6))
            rest_us = max(until_us - self._clock.monotonic_us(), 0)
            is_busy = self._is_much() or finder.has_changes(self._now_ns() + rest_us * 1000)
            await self._rounds.wait(0.0 if is_busy else rest_us / 1e6)
            due_us = self._rounds.due_us
        if self._clock.monotonic_us() - due_us > PAUSE_S * 1e6:
            self._lose(0, _PAUSED)

    async def _keep_to_room(self, run: RunInThread) -> None:
        """Have the files made smaller if others have filled the disk, or ``--history.size`` was lowered."""
        if (now_us := self._clock.monotonic_us()) >= self._room_due_us:
            self._room_due_us = now_us + int(ROOM_S * 1e6)
            try:
                await self._patiently(run(self._store.keep_to_room))
            except OSError as error:
                self._fail(error, 0)

    def _has_work(self, finder: ChangeFinder) -> bool:
        """Return whether there is anything to do. Mostly there is not, and then the alerts are not scanned."""
        return (
            self._is_failing
            or finder.has_changes(self._now_ns())
            or (self._is_due() and self._has_unwritten())
        )

    def _has_unwritten(self) -> bool:
        return bool(self._notified or self._waiting or self._waiting_changes) or self._needs_write()

    def _needs_write(self) -> bool:
        """Whether the file has to be written even without a new entry."""
        return self._now_ns() - self._stored_ns >= IDLE_NS or self._store.needs_write(self._keep_from_ns())

    def _is_due(self) -> bool:
        """Whether the events that wait are to be written now."""
        return self._clock.monotonic_us() - self._written_us >= WRITE_S * 1e6 or self._is_much()

    def _is_much(self) -> bool:
        return len(self._notified) + len(self._waiting) >= ROWS_MAX or self._sent_bytes >= BATCH_BYTES

    async def finish(self) -> None:
        """Write what is left, if that takes only a moment. After this, another process may have the folder."""
        self.keep(NodeChanged("stopped", {}))
        self._recording.to_history = None
        self._is_stopping = True
        if self._run is None:
            return
        try:
            async with asyncio.timeout(END_S):
                await self._write_all()
                await self._run(self._store.close)
        except (TimeoutError, OSError) as error:
            self._fail(error, 0)

    def now_ns(self) -> int:
        return self._now_ns()

    async def in_thread[T](self, work: Callable[[], T], given_up: threading.Event | None = None) -> T:
        """Do a part of an answer in the history's thread. Raises NoHistory if the history is not available.

        When the wait ends, work that has not begun is left out, and ``given_up`` tells other work to stop.
        """
        if self._run is None:  # A query right after the start waits instead of failing.
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(BEGUN_S):
                    await self._begun.wait()
        if self._run is None:
            raise NoHistory("another process keeps the history, or this one has just started")
        given_up = given_up or threading.Event()
        self._queries += 1
        try:
            async with asyncio.timeout(WAIT_MAX_S):
                return await self._run(partial(_unless, given_up, work))
        except TimeoutError:
            raise NoHistory(_SLOW) from None
        except DamageError:
            raise
        except OSError as error:
            raise NoHistory(f"the history cannot be read: {error}") from None
        finally:
            given_up.set()
            self._queries -= 1

    async def serve(self, request: bytes) -> bytes:
        """Answer the request of a look-up. Raises NoHistory and TooMuch."""
        lookup = await self.in_thread(partial(_lookup_in, request))
        damage = ""
        for _ in range(MENDED_MAX + 1):
            if damage or isinstance(lookup, lookups.Select | lookups.Measure | Counting):
                await self._catch_up()
            if isinstance(lookup, lookups.Measure):
                failing = Progress(LAST_NS, LAST_NS, _DISK_FAILED)
                progress = failing if self._is_failing else self._progress(LAST_NS)
                lookup = lookups.Measure(progress)
            given_up = threading.Event()
            try:
                serve = partial(self._store.serve, lookup, self._keep_from_ns(), given_up)
                return await self.in_thread(serve, given_up)
            except DamageError as error:
                damage = str(error)
                await self._catch_up()  # This write mends the file, and the next one records that.
        raise NoHistory(f"the history cannot be read: {damage}")

    async def _catch_up(self) -> None:
        """Write what has happened by now, unless the disk fails. Raises NoHistory."""
        if not self._is_failing:
            written = asyncio.ensure_future(self._write_all())
            written.add_done_callback(_ignore_failure)
            await asyncio.wait([written], timeout=WAIT_MAX_S)  # The write continues even if this wait ends.
            if not written.done():
                raise NoHistory(_SLOW)

    # Writing

    async def _write_all(self) -> None:
        """Write everything that has happened by now."""
        async with self._looking:
            if self._run is not None and self._finder is not None:
                while not await self._poll(self._run, self._finder, at_once=True):
                    pass

    async def _poll(self, run: RunInThread, finder: ChangeFinder, *, at_once: bool = False) -> bool:
        """Write what is due, and return False if there is more. Only one caller at a time may do this."""
        scanned, is_complete = await self._changes(finder)
        self._waiting_changes += scanned
        if is_complete and not (
            at_once or self._is_failing or self._is_due() or self._handed_over >= MUCH_BYTES
        ):
            return True
        self._written_us = self._clock.monotonic_us()
        keep_from_ns = self._keep_from_ns()
        if self._is_failing:
            self._lose(0, _DISK_FAILED)  # Alerts may have come and gone since the last scan.
        progress = self._progress(self._polled_ns)
        events, self._waiting = self._waiting, []
        notified, self._notified = self._notified, []
        self._sent_bytes = 0
        notified.sort(key=itemgetter(0))  # Those of peers arrive late.
        scanned, self._waiting_changes = self._waiting_changes, []
        rare: list[EventRow | Changes] = [*scanned, *await self._rows(events, run)]
        batch = await in_steps(in_order(rare, notified), self._clock.pause)
        self._handed_over += sum([len(changes.details) for changes in scanned])
        if not (batch or self._is_failing or self._needs_write()):
            return is_complete
        try:
            write = partial(self._store.write, batch, keep_from_ns, progress)
            written = await self._patiently(run(write))
        except OSError as error:
            self._fail(error, len(events) + len(notified))
            return True
        self._written_count += len(rare) + len(notified)
        self._note_written(written, progress, finder)
        for written_list in (events, batch, rare, notified):
            await in_steps(emptying(written_list), self._clock.pause)
        return is_complete

    def _note_written(self, written: WriteResult, progress: Progress, finder: ChangeFinder) -> None:
        self._lost += written.too_large
        self._size = written.size
        self._room_due_us = self._clock.monotonic_us() + int(ROOM_S * 1e6)  # A write checks the room itself.
        if written.revived:
            finder.watch_revived(written.revived)
        if written.was_removed:
            self._begin_anew(finder)
            self._keep_gap("it was removed, as the disk was full", (0, progress.since_ns))
        if written.trouble:
            self._begin_anew(finder)
            self._report_trouble(written)
        if written.unwritten_since_ns:
            self._keep_gap(NOT_WRITTEN, (written.unwritten_since_ns, progress.since_ns))
        if self._is_failing:
            self._is_failing = False
            self._lose(0, _DISK_FAILED)
            if self._lost > self._lost_before:
                self._keep_gap(_DISK_FAILED, (self._stored_ns, None))
            self._log.warning("The history is written again", extra={"attrs": {"lost": self._lost}})
        self._stored_ns = max(progress.since_ns, progress.until_ns)
        self._lost_before = self._lost

    def _report_trouble(self, written: WriteResult) -> None:
        """Log that the file was set aside. If it was damaged, answers say so too, for as long as the gap matters."""
        self._set_aside += 1
        path = self._store.path
        salvage = written.salvage
        attrs: dict[str, object] = {"file": str(path), "err": written.trouble, "kept_as": path.name + ASIDE}
        if salvage and salvage.is_ours:
            self._keep_gap(written.trouble, salvage.gap)
        else:
            self._keep_gap(written.trouble, (0, None))
        if salvage and salvage.kept:
            attrs["rows_kept"] = salvage.kept
            self._log.error(
                "The history is damaged, going on with what can be read of it", extra={"attrs": attrs}
            )
        else:
            self._log.error(
                "The file of the history cannot be used, a new one begins", extra={"attrs": attrs}
            )

    def _keep_gap(self, why: str, times: tuple[int, int | None] | None) -> None:
        """Record that entries may be missing between two times, of which 0 is the beginning and None the present."""
        missing = None
        if times is not None:
            since_ns, until_ns = times
            since = format_ms(Time(since_ns)) if since_ns else None
            missing = {"from": since, "to": format_ms(Time(until_ns or self._now_ns()))}
        self.keep(NodeChanged("damaged", {"error": why, "missing": missing}))

    async def _patiently[T](self, writing: Awaitable[T]) -> T:
        """Wait for the disk however long it takes, and log it if the disk hangs."""
        # Queries that came first may have the thread until they time out, which is not the fault of the disk.
        patience_s = 2 * WAIT_MAX_S if self._queries else WAIT_MAX_S
        self._expect_progress(patience_s)
        try:
            return await writing  # The thread continues even if a stop does not wait for it.
        finally:
            self._patience.cancel()

    def _expect_progress(self, patience_s: float, converted_before: int | None = None) -> None:
        """The conversion of a large file may take longer than that, and is no hang for as long as it gets on."""
        if (converted := self._store.converted_rows) == converted_before:
            self._fail(TimeoutError(), 0)
        else:
            loop = asyncio.get_running_loop()
            self._patience = loop.call_later(patience_s, self._expect_progress, patience_s, converted)

    async def _changes(self, finder: ChangeFinder) -> tuple[list[Changes], bool]:
        """Scan for alerts that began to fire or were resolved. Also returns whether the scan is complete."""
        scanned: list[Changes] = []
        size = 0
        is_complete = not finder.has_changes(self._now_ns())
        while not is_complete and size < BATCH_BYTES:
            is_complete, first_ns, details, began, since, ended, times = finder.take(
                self._now_ns(), number_of, STEP_BYTES
            )
            if began or ended:
                size += len(details)
                at_ns = max(first_ns, self._polled_ns)
                ended_at, reported_at = times[: len(ended)], times[len(ended) :]
                changes = Changes(
                    at_ns, details, began, since, ended, ended_at, self._may_be_known, reported_at
                )
                scanned.append(changes._replace(is_restored=self._is_first_scan))
            if not is_complete:
                await self._clock.pause()
        if is_complete:
            self._polled_ns = self._now_ns()
            self._may_be_known = self._is_first_scan = False
        return scanned, is_complete

    def _begin_anew(self, finder: ChangeFinder) -> None:
        """Have the next scan report all firing alerts again."""
        finder.begin_anew()
        self._may_be_known = True

    async def _rows(self, events: list[tuple[int, RareEvent]], run: RunInThread) -> list[EventRow]:
        if not events:
            return []
        event_format = EventFormatter()
        for at_ns, event in events:
            if isinstance(event, SilenceChanged) and _pattern_length(event.silence) > STEP_BYTES:
                await run(partial(event_format.add, at_ns, event, encode_in_parts))
            else:
                event_format.add(at_ns, event)
                await self._clock.pause()
        for _ in batches(event_format.silenced()):
            await self._clock.pause()
        rows = []
        is_after_restart = self._now_ns() < self._started_ns + RESTART_NS
        started_ns = self._started_ns if is_after_restart else 0
        for batch in batches(event_format.rows()):
            rows += [row._replace(started_ns=started_ns) if row.kind in OF_FLUSHES else row for row in batch]
            await self._clock.pause()
        return rows

    def _fail(self, error: Exception, lost: int) -> None:
        """Log that the history cannot be written, once until it can be written again."""
        self._lose(lost, _DISK_FAILED)
        if not self._is_failing:
            self._is_failing = True
            attrs = {"file": str(self._store.path), "err": str(error) or "the disk hangs"}
            self._log.error(
                "The history cannot be written, events are missing from it", extra={"attrs": attrs}
            )

    def metrics(self) -> Iterator[Family]:
        rows: tuple[tuple[str, Kind, str, float], ...] = (
            ("entries_total", "counter", "Entries written to the history.", self._written_count),
            (
                "entries_lost_total",
                "counter",
                "Entries that the disk did not take, or not soon enough. Alerts that go on to fire are kept later.",
                self._lost,
            ),
            ("set_aside_total", "counter", "Files of the history that could not be used.", self._set_aside),
            ("failing", "gauge", "1 while the disk does not take the history.", self._is_failing),
            ("size_bytes", "gauge", "Size of what the history keeps.", self._size),
        )
        for name, kind, text, value in rows:
            yield single(f"amfast_history_{name}", kind, text, float(value))


def _unless[T](given_up: threading.Event, work: Callable[[], T]) -> T:
    if given_up.is_set():
        raise NoHistory(_SLOW)
    return work()


def _lookup_in(request: bytes) -> lookups.Lookup:
    try:
        return lookups.lookup_in(request)
    except NONSENSE:
        raise NoHistory("the request cannot be read") from None


def _ignore_failure(done: asyncio.Future[WriteResult] | asyncio.Future[None]) -> None:
    if not done.cancelled():
        done.exception()


def in_order(rare: list[EventRow | Changes], notified: Notifications) -> Generator[None, None, Batch]:
    """Merge all events into chronological order, in steps."""
    batch: list[EventRow | Changes | Notifications] = []
    start = 0
    for number, event in enumerate(sorted(rare, key=itemgetter(0)), 1):
        if start < len(notified) and notified[start][0] < event.at_ns:
            end = bisect_left(notified, event.at_ns, start, key=itemgetter(0))
            batch.append(notified[start:end])
            start = end
        batch.append(event)
        if number % STEP_ITEMS == 0:
            yield
    if start < len(notified):
        batch.append(notified[start:])
    return batch


def _pattern_length(silence: Silence) -> int:
    return sum([len(spec.pattern) for specs in silence.matcher_sets for spec in specs])
