"""Opens the database when it is needed, keeps it within its room, and begins a new one where it cannot be used."""

import contextlib
import tempfile
import threading
from collections.abc import Collection
from pathlib import Path
from typing import Final, NamedTuple

from amfast._ext.runtime.allocator import give_back
from amfast.history import lookups
from amfast.history.batch import Batch
from amfast.history.database import Database, Unusable, translating_errors
from amfast.history.extent import NOT_WRITTEN, Progress
from amfast.history.files import ROOM_MIN, Files, Room, log
from amfast.history.reading import Reader
from amfast.history.salvage import Salvage
from amfast.runtime.private_files import touch_private

_BUSY_S: Final = 0.25
"""A writer that needs room waits this long for the history's thread, and then retries its write."""

_SWITCHED_OFF: Final = "the history was switched off for all or part of that time"


class WriteResult(NamedTuple):
    """The result of a write."""

    size: int
    """The size of all that is kept, in bytes."""
    trouble: str = ""
    """The reason why the file from before was set aside; empty if it was not."""
    was_removed: bool = False
    """Whether the whole history was removed since the last write, to make room."""
    too_large: int = 0
    """The number of entries that were left out, wholly or in part, because they alone would fill the history."""
    salvage: Salvage | None = None
    """This says what was saved of the file that was set aside."""
    unwritten_since_ns: int = 0
    """If the process before this one has not written its stop, this is how far it came."""
    revived: Collection[int] = ()
    """The hashes of alerts that were restored as firing, and whose end the last process has recorded."""


class DamageError(OSError):
    """A look-up has found damage, which the next write mends."""


class HistoryStore:
    """The history on disk. Its methods raise OSError if the disk fails, and the next call reopens the file.

    Only the history's thread calls them, except for :meth:`reclaim`.
    """

    def __init__(self, path: Path, size_max: int) -> None:
        self.path = path
        self._files = Files(path, size_max)
        self._lock = threading.RLock()
        self._database: Database | None = None
        self._damage: Unusable | None = None
        """The damage that was found outside of a write. A write might not notice it."""
        self.converted_rows = 0
        """Another thread can tell by this a long conversion from a disk that hangs."""
        self._was_removed = False
        self._has_written = False
        """The open database has a write of this process, which has taken over what earlier processes have left."""
        self._has_warned = False
        """The shortage of room was logged since the disk last had enough."""

    def note_switched_off(self) -> None:
        """Note that this process keeps no history. The gap would otherwise say that no node ran, and so none paged.

        Raises OSError.
        """
        if self.path.exists():
            touch_private(self._files.off_mark)

    def write(self, batch: Batch, keep_from_ns: int, progress: Progress | None = None) -> WriteResult:
        """Store a batch, and remove the entries before ``keep_from_ns``."""
        with self._lock:
            if self.keep_to_room().total < ROOM_MIN:
                raise OSError("the disk is nearly full")
            try:
                if self._damage is not None:
                    raise self._damage
                return self._write(batch, keep_from_ns, progress)
            except Unusable as error:
                return self._begin_anew(error, batch, keep_from_ns, progress)
            except OSError:
                self._give_up()
                raise

    def _write(self, batch: Batch, keep_from_ns: int, progress: Progress | None) -> WriteResult:
        database = self._opened()
        if self._has_written:
            too_large = database.write(batch, keep_from_ns, progress)
            return WriteResult(database.size, too_large=too_large, revived=database.take_revived())
        unwritten_since_ns = 0
        was_off = progress is not None and self._files.off_mark.exists()
        if progress is not None and was_off:
            progress = progress._replace(lost_because=_SWITCHED_OFF)
        elif progress is not None and not progress.lost_because:
            extent = database.extent()
            if extent.end_reason == NOT_WRITTEN and extent.until_ns < progress.since_ns:
                unwritten_since_ns = extent.until_ns
        too_large = database.write(batch, keep_from_ns, progress)
        if was_off:
            self._files.off_mark.unlink(missing_ok=True)
        was_removed = self._was_removed or self._files.removal_mark.exists()
        self._was_removed = False
        if was_removed:
            self._files.removal_mark.unlink(missing_ok=True)
        self._has_written = progress is not None
        return WriteResult(
            database.size, "", was_removed, too_large, None, unwritten_since_ns, database.take_revived()
        )

    def _begin_anew(
        self, why: Unusable, batch: Batch, keep_from_ns: int, progress: Progress | None
    ) -> WriteResult:
        """Set the file aside, and begin a new one with the rows that are whole."""
        self._give_up()
        self._files.set_aside()
        self._damage = None
        salvage = Salvage(self._files.aside, why.row)
        try:
            self._opened().take_over(salvage.rows())
            return self._write(batch, keep_from_ns, progress)._replace(trouble=str(why), salvage=salvage)
        except (OSError, Unusable) as error:
            self._give_up()
            raise OSError(f"{why}, and then: {error}") from None

    def needs_write(self, keep_from_ns: int) -> bool:
        """Return whether there is damage to mend, or a row that has left the retention. Any thread may call this."""
        database = self._database
        return self._damage is not None or (database is not None and database.oldest_ns < keep_from_ns)

    def serve(
        self, lookup: lookups.Lookup, keep_from_ns: int, given_up: threading.Event | None = None
    ) -> bytes:
        """Answer a look-up with nothing from before ``keep_from_ns``. Raises TooMuch and OSError."""
        with self._lock:
            try:
                reader = Reader(self._opened().connection, given_up)
                with translating_errors(reader):
                    return lookups.serve(reader, lookup, keep_from_ns)
            except Unusable as error:
                self._damage = Unusable(str(error), error.row)
                raise DamageError(str(error)) from None

    def keep_to_room(self) -> Room:
        """Forget the oldest entries if the files are larger than they may be now. Returns the room that they have."""
        with self._lock:
            room = self._files.room()
            is_short = room.total < self._files.size_max
            if not is_short:
                self._has_warned = False
                if self._has_written:  # Each write keeps to the room that it finds.
                    return room
            size = self._files.size()
            if is_short and size > max(room.database - room.journal // 2, 0):
                self._warn_of_full_disk()
            # A disk that somebody else has filled stops the history, but is no reason to remove a small one.
            least = room._replace(total=max(room.total, ROOM_MIN))
            if size > least.database:
                self._shrink(least)
            return room

    def reclaim(self, size: int) -> bool:
        """Free room on a disk that lacks ``size`` bytes. If the history is smaller, free nothing and return False.

        The threads that write the other files of the data folder call this when the disk is full. After True they try
        again, and call it again if that fails.
        """
        if not self._lock.acquire(timeout=_BUSY_S):
            return True
        was_open = self._database is not None
        try:
            before = self._files.size()
            target_size = before - max(size, 1)
            if target_size < 0:
                return False
            self._warn_of_full_disk()
            if self._files.aside_size():
                self._files.remove_aside()
            elif target_size >= ROOM_MIN:
                self._shrink(Room(target_size, is_disk_full=True))
            if self._files.size() >= before:
                self._remove("silences, the notification log or alerts need its room")
            return True
        finally:
            if not was_open:  # The node may be stopping, and then nobody else would close the file.
                self._give_up()
            self._lock.release()

    def rest(self) -> None:
        """Give back the memory that a large write took."""
        with self._lock:
            if self._database is not None:
                self._database.rest()
        give_back()

    def close(self) -> None:
        """Close the database, so that everything is in one file."""
        with self._lock:
            database, self._database = self._database, None
            self._has_written = False
            if database is not None:
                database.close()

    def _shrink(self, room: Room) -> None:
        """Make the files fit into the room."""
        self._files.remove_aside()
        if self._files.size() <= room.database:
            return
        try:
            if room.is_disk_full:
                self._give_up()  # A connection keeps using its open journal file, whatever the journal mode.
            self._opened().shrink(room)
        except (OSError, Unusable) as error:
            self._give_up()
            if room.is_disk_full:
                self._shrink_elsewhere(room)
            elif isinstance(error, Unusable):
                self._damage = Unusable(str(error), error.row)
            else:
                raise

    def _shrink_elsewhere(self, room: Room) -> None:
        """Shrink a copy in the system's temporary folder, or else remove the database.

        A full disk may take no change at all: if its file system copies on write, or the file has yet to be converted
        and comes with a write-ahead log.
        """
        try:
            with tempfile.TemporaryDirectory(prefix="amfast-") as folder:
                copy = Files(Path(folder) / self.path.name, self._files.size_max)
                self._files.copy_to(copy.path)
                with contextlib.closing(Database(copy.path, copy.size_max)) as database:
                    database.shrink(room)
                copy.copy_to(self.path)
        except (OSError, Unusable) as error:
            self._remove(str(error))

    def _remove(self, why: str) -> None:
        self._give_up()
        self._files.remove()
        self._damage = None
        self._was_removed = True
        attrs = {"file": str(self.path), "err": why}
        log.error("The disk is full, the whole history is removed", extra={"attrs": attrs})

    def _warn_of_full_disk(self) -> None:
        if not self._has_warned:
            self._has_warned = True
            attrs = {"file": str(self.path), "size": self._files.size()}
            log.warning("The disk is short of room, the history keeps less", extra={"attrs": attrs})

    def _opened(self) -> Database:
        if self._database is None:
            self._database = Database(self.path, self._files.size_max, self._count_converted)
        return self._database

    def _count_converted(self) -> None:
        if not self.converted_rows:
            log.info(
                "Converting the history of an earlier version", extra={"attrs": {"file": str(self.path)}}
            )
        self.converted_rows += 1

    def _give_up(self) -> None:
        with contextlib.suppress(OSError, Unusable):
            self.close()
