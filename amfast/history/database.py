"""The database of the history. It is used in threads only, as a disk may be slow and nobody else should wait.

It has a rollback journal and no write-ahead log. New rows then take their room once, and a long change is cut into
transactions whose journals fit into the room that is kept for them.
"""

import contextlib
import sqlite3
from collections.abc import Callable, Iterable, Iterator
from copy import replace
from pathlib import Path
from typing import Final

from amfast.history.batch import Batch, Changes, EventRow
from amfast.history.chosen_alerts import AFTERMATH_NS
from amfast.history.conversion import OLD_VERSIONS, convert
from amfast.history.extent import Extent, Progress
from amfast.history.extent_table import read_extent, store_extent
from amfast.history.files import Files, Room
from amfast.history.known_mutes import Cause, cause_of, known_mutes
from amfast.history.last_process import LastProcess, last_firings, with_begun
from amfast.history.packing import hash_bytes, numbers
from amfast.history.pruning import Pruner
from amfast.history.query import LAST_NS
from amfast.history.reading import AlertsRow, EntriesRow, Reader, RowName
from amfast.history.rows import FULL_BYTES, AlertsBlock, EntryBlock, ends_by_cause, group_json, parse_details
from amfast.history.schema import (
    APPLICATION,
    EXTENT_TABLE,
    STORE_ALERTS,
    STORE_ENTRIES,
    TABLES,
    VERSION,
    with_checksum,
)
from amfast.runtime.private_files import owner_advice, touch_private

_DAMAGE: Final = ("SQLITE_CORRUPT", "SQLITE_NOTADB")
_TOO_LARGE: Final = "an entry was too large"
_JOURNAL_SHARE: Final = 4
"""A transaction is committed when its journal takes a quarter of its room, as the next row may take the rest."""
_ROW_PAGES: Final = 4
"""Storing a row may take this many pages beyond its own, where SQLite splits the pages above it."""
_FREE_SHARE: Final = 4
"""Free pages go back to the disk when they are more than a quarter of the file."""
ALERTS_MAX: Final = 200_000
"""The labels of more alerts than this are not kept, so that a search takes no longer than a second or two."""
_NOTIFICATIONS_TOGETHER: Final = 300
_CACHE_KIB: Final = 256
"""SQLite caches this much of the file. The system caches the rest, and nearly every write only adds rows."""
_LAST_NUMBER: Final = """
SELECT max(
  ifnull((SELECT last FROM entries ORDER BY number DESC LIMIT 1), 0),
  ifnull((SELECT last FROM alerts ORDER BY number DESC LIMIT 1), 0)
)
"""
"""This selects the number of the newest entry. Its alerts may have outlived it."""


class Unusable(Exception):  # noqa: N818 - it names a state of the file
    """The file is damaged, belongs to another program, or has another version."""

    def __init__(self, why: str, row: RowName | None = None) -> None:
        super().__init__(why)
        self.row = row
        """This row could not be parsed."""


@contextlib.contextmanager
def translating_errors(reader: Reader | None = None) -> Iterator[None]:
    """Translate the errors of sqlite3 to Unusable or OSError, and those of unreadable rows to Unusable."""
    try:
        yield
    except sqlite3.Error as error:
        if getattr(error, "sqlite_errorname", "").startswith(_DAMAGE):
            raise Unusable(str(error)) from None
        raise OSError(str(error)) from None
    except ValueError as error:
        row = None if reader is None else reader.current
        raise Unusable(str(error), row) from None


class Database:
    """An open database. The constructor and all methods raise OSError if the disk fails, and Unusable."""

    def __init__(self, path: Path, size_max: int, on_converted: Callable[[], None] = lambda: None) -> None:
        self._files = Files(path, size_max)
        self._room = Room(size_max)
        """The room for the change that is under way."""
        self._aside_size = self._files.aside_size()
        """A file is set aside only while no database is open, so a size of 0 stays true."""
        self._journal_mode = ""
        self._page_size = self._too_large = 0
        self._database_spare = self._journal_spare = 0
        """The files may grow by at least this many bytes. They are measured only when that is used up."""
        self._block: EntryBlock | None = None
        """The last row, to which later entries are added."""
        self._alerts: AlertsBlock | None = None
        self._last_process: LastProcess | None = None
        self._firing_since_ns: dict[int, int] | None = None
        """This has since when each alert fires.

        It is kept while a scan reports all firing alerts again.
        """
        self.oldest_ns = 0
        """No row can be pruned before this time has left the retention."""
        self._alerts_count = ALERTS_MAX + 1
        """The file has at most this many alerts. They are counted when this bound is too high."""

        if advice := owner_advice(path):  # SQLite would not say why it cannot open the file.
            raise OSError(f"cannot read {path}: {advice}")
        touch_private(path)  # SQLite gives its journal the mode and the owner of this file.
        with translating_errors():
            self.connection = sqlite3.connect(path, isolation_level=None, check_same_thread=False)
        self._reader = Reader(self.connection)
        self._pruner = Pruner(self.connection, self._reader, self._commit_if_large)
        try:
            with translating_errors():
                self._prepare(on_converted)
        except BaseException:
            self.connection.close()
            raise

    def _prepare(self, on_converted: Callable[[], None]) -> None:
        execute = self.connection.execute
        # Only this process uses the folder, so SQLite needs no shared memory, which some file systems lack.
        execute("PRAGMA locking_mode = EXCLUSIVE")
        execute(f"PRAGMA cache_size = -{_CACHE_KIB}")
        self._page_size = self._number("PRAGMA page_size")
        is_new = not execute("SELECT count(*) FROM sqlite_master").fetchone()[0]
        version = execute("PRAGMA user_version").fetchone()[0]
        if is_new:
            execute("PRAGMA auto_vacuum = INCREMENTAL")
        elif execute("PRAGMA application_id").fetchone()[0] != APPLICATION:
            raise Unusable("it is the database of another program")
        elif version not in (*OLD_VERSIONS, VERSION):
            raise Unusable(f"it has version {version}, and this program keeps version {VERSION}")
        # With NORMAL the emptying of the journal is not synced, so a power cut could take back a finished write.
        execute("PRAGMA synchronous = FULL")
        # Overwriting a deleted row would copy all of it into the journal.
        execute("PRAGMA secure_delete = OFF")
        if is_new or version < VERSION:
            self._use(self._files.room())
            with self._transaction():
                if is_new:
                    self._create()
                else:
                    convert(self.connection, version, self._commit_if_much, on_converted)
            self._give_back()

    def _create(self) -> None:
        for statement in (*TABLES, EXTENT_TABLE):
            self.connection.execute(statement)
        store_extent(self.connection, Extent())
        self.connection.execute(f"PRAGMA application_id = {APPLICATION}")
        self.connection.execute(f"PRAGMA user_version = {VERSION}")

    def _commit_if_much(self, size: int) -> None:
        """Count a row that was replaced. The journal cannot be measured, as on a full disk it is in memory."""
        self._journal_spare -= size + _ROW_PAGES * self._page_size
        if self._journal_spare < 0:
            self._commit()
            self._journal_spare = self._room.journal // _JOURNAL_SHARE

    def close(self) -> None:
        with translating_errors():
            self.connection.close()

    @property
    def size(self) -> int:
        """The size of what is kept, in bytes."""
        with translating_errors():
            pages = self._number("PRAGMA page_count") - self._number("PRAGMA freelist_count")
            return pages * self._page_size

    def _number(self, statement: str) -> int:
        row = self.connection.execute(statement).fetchone()
        if not row:
            return 0
        return int(row[0] or 0)

    # Writing

    def write(self, batch: Batch, keep_from_ns: int, progress: Progress | None = None) -> int:
        """Add what happened, and forget what is too old or has no room. Returns how many entries were too large."""
        self._too_large = 0
        self._reader.current = None
        with translating_errors(self._reader):
            self._use(self._files.room()._replace(is_disk_full=False))
            mutes = known_mutes(
                self._reader, [part for part in batch if isinstance(part, EventRow) and part.started_ns]
            )
            with self._transaction():
                if progress is not None:
                    self._note_progress(progress._replace(until_ns=progress.since_ns, is_last=False))
                self._add_batch(batch, mutes)
                if progress is not None and self._last_process is not None:
                    self._last_process.forget_if_old(progress.until_ns)
                if progress is not None and self._too_large:
                    self._note_progress(
                        progress._replace(since_ns=progress.until_ns, lost_because=_TOO_LARGE)
                    )
                elif progress is not None:
                    self._note_progress(progress)
                if self.oldest_ns < keep_from_ns:
                    self.oldest_ns = self._pruner.forget_old(keep_from_ns)
                    self._begin_rows()
                if self._alerts_count > ALERTS_MAX:
                    self._alerts_count = self._pruner.forget_alerts(ALERTS_MAX)
                    self._begin_rows()
            if self._number("PRAGMA freelist_count") * _FREE_SHARE > self._number("PRAGMA page_count"):
                self._give_back()
            return self._too_large

    def take_revived(self) -> set[int]:
        """See :meth:`LastProcess.take_revived`."""
        if self._last_process is None:
            return set()
        return self._last_process.take_revived()

    def _add_batch(self, batch: Batch, mutes: dict[int, set[Cause]]) -> None:
        for part in batch:
            if isinstance(part, list):
                for start in range(0, len(part), _NOTIFICATIONS_TOGETHER):
                    notifications = part[start : start + _NOTIFICATIONS_TOGETHER]
                    self._open_block().add_notifications(notifications)
            elif isinstance(part, EventRow):
                self._add(part, mutes)
            elif not part.is_inherited:
                if self._last_process is None:
                    self._last_process = LastProcess(self._reader, part.at_ns)
                changes = self._without_known(self._last_process.without_repeated(part))
                self._add_changes(changes)
                if mutes:
                    for alert in numbers(changes.began):
                        mutes.pop(alert, None)
        self._store_block()
        if inherited := [part for part in batch if isinstance(part, Changes) and part.is_inherited]:
            self._add_inherited(inherited)
        self._forget_ended_unlabelled(batch)

    def _forget_ended_unlabelled(self, batch: Batch) -> None:
        if not self._pruner.unlabelled:
            return
        for part in batch:
            if isinstance(part, Changes):
                self._pruner.unlabelled.difference_update(numbers(part.ended))

    def _note_progress(self, progress: Progress) -> None:
        """Move the extent on. A write notes its beginning and its end apart, as it may be committed in parts."""
        stored = read_extent(self._reader)
        extent = stored.after(progress)
        if extent.unlabelled_until_ns == LAST_NS and not self._pruner.unlabelled:
            extent = replace(extent, unlabelled_until_ns=progress.until_ns + AFTERMATH_NS)
        if extent != stored:
            store_extent(self.connection, extent)

    def extent(self) -> Extent:
        """Return the times for which the file has all that happened."""
        with translating_errors(self._reader):
            return read_extent(self._reader)

    def take_over(self, rows: Iterable[EntriesRow | AlertsRow]) -> None:
        """Store the rows of a damaged file as they are. What else it had is not known, so they cover no time."""
        with translating_errors():
            self._use(self._files.room()._replace(is_disk_full=False))
            with self._transaction():
                for row in rows:
                    statement = STORE_ENTRIES if isinstance(row, EntriesRow) else STORE_ALERTS
                    self._store(statement, with_checksum(*row), 1)

    def shrink(self, room: Room) -> None:
        """Forget the oldest entries until the file fits into the room. The disk gets each part back at once."""
        with translating_errors(self._reader):
            self._use(room)
            self._begin_rows()
            self._give_back()
            has_more = True
            while has_more and self.size > room.database:
                with self._transaction():
                    has_more = self._pruner.forget_oldest()
                self._give_back()

    def rest(self) -> None:
        """Free the cache that only consecutive writes need."""
        self._firing_since_ns = None

    def _use(self, room: Room) -> None:
        """Keep the next changes within this room.

        On a full disk the journal is in memory, or nothing could be deleted. A crash then may damage the database.
        """
        self._room = room
        if self._aside_size:
            self._aside_size = self._files.aside_size()
        self._database_spare = self._journal_spare = 0
        mode = "MEMORY" if room.is_disk_full else "TRUNCATE"
        if mode != self._journal_mode:
            (used,) = self.connection.execute(f"PRAGMA journal_mode = {mode}").fetchone()
            self._journal_mode = used.upper()

    def _make_room(self, size: int) -> None:
        """Forget the oldest entries until so many bytes can be stored."""
        while True:
            self._database_spare = self._room.database - self._aside_size - self.size
            if size <= self._database_spare:
                return
            if self._aside_size:
                self._files.remove_aside()
                self._aside_size = 0
            elif self._pruner.forget_oldest():
                self._commit()  # Pages that this transaction has freed would be journaled when they are used again.
            else:
                return

    def _commit_if_large(self) -> None:
        self._journal_spare = self._room.journal // _JOURNAL_SHARE - self._files.journal_size()
        if self._journal_spare < 0:
            self._commit()

    def _commit(self) -> None:
        """Commit what is done so far, and go on in a new transaction."""
        self.connection.execute("COMMIT")
        self.connection.execute("BEGIN")

    @contextlib.contextmanager
    def _transaction(self) -> Iterator[None]:
        self.connection.execute("BEGIN")
        try:
            yield
        except BaseException:
            self._begin_rows()
            with contextlib.suppress(Unusable, OSError), translating_errors():
                self.connection.execute("ROLLBACK")
            raise
        self.connection.execute("COMMIT")

    def _begin_rows(self) -> None:
        """Make the next entries begin new rows, because the last rows may have been pruned."""
        self._block = self._alerts = None

    def _add(self, row: EventRow, mutes: dict[int, set[Cause]]) -> None:
        at_ns, kind, group, details, alerts, resolved, started_ns = row
        if started_ns and mutes and alerts:
            cause = cause_of(kind, details, group_json(group))
            stored = zip(alerts, numbers(hash_bytes(alerts)), strict=True)
            if not (
                alerts := [alert for alert, signed_hash in stored if cause not in mutes.get(signed_hash, ())]
            ):
                return
        if kind in ("lost", "joined"):
            member = parse_details(details)["member"]
            gone_ns = at_ns if kind == "lost" else None
            extent = read_extent(self._reader).with_member(member, gone_ns)
            store_extent(self.connection, extent)
        about = hash_bytes(alerts), hash_bytes(resolved)
        self._open_block().add(at_ns, kind, group_json(group), details, *about)

    def _add_changes(self, changes: Changes) -> None:
        if changes.began:
            block = self._open_block()
            block.add(changes.at_ns, "fired", "", "", changes.began, changes.since)
            self._add_labels(block.last, changes)
        for details, alerts, ends in ends_by_cause(changes):
            self._open_block().add(changes.at_ns, "ended", "", details, alerts, ends)

    def _add_inherited(self, inherited: list[Changes]) -> None:
        """Add the ends of those alerts of which the file has nothing."""
        unknown = {numbers(end.ended)[0]: end for end in inherited}
        for row in self._reader.alerts_rows():
            for alert in unknown.keys() & row.hashes():
                del unknown[alert]
        for end in unknown.values():
            block = self._open_block()
            block.add(end.at_ns, "ended", "", *ends_by_cause(end)[0])
            self._add_labels(block.last, end)
        self._store_block()

    def _add_labels(self, entry_number: int, changes: Changes) -> None:
        self._alerts_count += len(changes.began) >> 3
        if self._alerts is None or self._alerts.size >= FULL_BYTES:
            self._store_alerts()
            self._alerts = AlertsBlock(entry_number)
        self._alerts.add(entry_number, changes.began, changes.since, changes.details)

    def _open_block(self) -> EntryBlock:
        """Return the row in which the next entry belongs."""
        if self._block is None:
            self._block = EntryBlock(self._number(_LAST_NUMBER) + 1)
        elif self._block.size >= FULL_BYTES:
            self._store_block()
            self._block = EntryBlock(self._block.last + 1)
        return self._block

    def _store_block(self) -> None:
        self._store_alerts()  # If the process is killed in between, no entry is left without the labels of its alerts.
        if self._block is not None and not self._block.is_stored:
            self._store(STORE_ENTRIES, self._block.values(), self._block.count)
            self.oldest_ns = min(self.oldest_ns, self._block.until_ns)
            self._block.is_stored = True

    def _store_alerts(self) -> None:
        if self._alerts is not None and not self._alerts.is_stored:
            self._store(STORE_ALERTS, self._alerts.values(), self._alerts.count)
            self._alerts.is_stored = True

    def _store(self, statement: str, values: tuple[int | bytes, ...], count: int) -> None:
        size = sum([len(value) for value in values if isinstance(value, bytes)])
        if size > self._room.database // 2:
            self._too_large += count
            return
        size += size // 256 + _ROW_PAGES * self._page_size
        if size > self._database_spare:
            self._make_room(size)
        self.connection.execute(statement, values)
        self._database_spare -= size
        # The row may replace itself as it was before it was full.
        self._journal_spare -= size + FULL_BYTES
        if self._journal_spare < 0:
            self._commit_if_large()

    # Restarts and free pages

    def _without_known(self, changes: Changes) -> Changes:
        """Leave out the alerts that the history already has as firing since the same time."""
        if not changes.may_be_known:
            self._firing_since_ns = None
            return changes
        if self._firing_since_ns is None:
            self._firing_since_ns = last_firings(self._reader)[0]
        firing = self._firing_since_ns
        hashes, since = numbers(changes.began), numbers(changes.since)
        new_indexes = [index for index, alert in enumerate(hashes) if firing.get(alert) != since[index]]
        firing.update(zip(hashes, since, strict=True))
        return with_begun(changes, new_indexes)

    def _give_back(self) -> None:
        """Return the free pages to the disk. That moves other pages, so it is done in steps that fit the journal."""
        pages = self._room.journal // _JOURNAL_SHARE // self._page_size
        for _ in range(0, self._number("PRAGMA freelist_count"), pages):
            # `execute` would free only one page.
            self.connection.executescript(f"PRAGMA incremental_vacuum({pages})")
