"""The files of the history in the data folder, and how much of the disk they may take."""

import contextlib
import logging
import shutil
from pathlib import Path
from typing import Final, NamedTuple

from amfast.runtime.private_files import touch_private
from amfast.storage.disk import free_bytes

ASIDE: Final = ".aside"
"""This suffix marks an unusable file. Only one is kept, as a disk may damage files again and again."""
ROOM_MIN: Final = 384 << 10
"""With less room than this, the database cannot hold a few rows and the journal that changing them needs."""
_JOURNAL_MAX: Final = 4 << 20
_ENDINGS: Final = ("-wal", "-shm", "-journal", "")
"""SQLite's files for one database. A file of version 2 may come with a write-ahead log."""

log = logging.getLogger("amfast.history")


class Room(NamedTuple):
    """How many bytes all files of the history may take together."""

    total: int
    is_disk_full: bool = False
    """Whether the disk has no room left for SQLite's journal."""

    @property
    def journal(self) -> int:
        """The part that is kept free for SQLite's journal, which holds the old pages during a transaction."""
        return min(max(self.total // 4, ROOM_MIN // 2), _JOURNAL_MAX)

    @property
    def database(self) -> int:
        """The part for the database, and for a file that was set aside."""
        return self.total - self.journal


class Files:
    """The database at ``path`` with its journal, and the one that was set aside. All methods raise OSError."""

    def __init__(self, path: Path, size_max: int) -> None:
        self.path = path
        self.size_max = max(size_max, ROOM_MIN)
        self.aside = path.with_name(path.name + ASIDE)
        self._parts, self._aside_parts = _parts(path), _parts(self.aside)
        self._journal = path.with_name(f"{path.name}-journal")
        self.removal_mark = path.with_name(f"{path.name}.removed")
        """This empty file, which even a full disk may take, tells the next write that the history was removed."""
        self.off_mark = path.with_name(f"{path.name}.off")
        """This empty file tells the next write that a process has run without the history."""

    def size(self) -> int:
        """Measure all files."""
        return _size(self._parts) + _size(self._aside_parts)

    def aside_size(self) -> int:
        """Measure the file that was set aside; 0 if there is none."""
        return _size(self._aside_parts)

    def journal_size(self) -> int:
        """Measure the journal of the transaction that is under way."""
        return _file_size(self._journal)

    def room(self) -> Room:
        """Allow the history its size, and at most half of what the disk would have free without it."""
        free = free_bytes(self.path.parent)
        has_plenty = free // 2 >= self.size_max  # Measuring the files takes eight system calls.
        room = Room(self.size_max if has_plenty else min(self.size_max, (free + self.size()) // 2))
        return Room(room.total, is_disk_full=free < room.journal)

    def set_aside(self) -> None:
        """Rename a database that cannot be used, in place of the one before."""
        _remove(self.aside)
        for part, renamed in zip(self._parts, self._aside_parts, strict=True):
            if part.exists():
                part.replace(renamed)

    def copy_to(self, target: Path) -> None:
        """Copy the database and its journal, in place of the one at that path."""
        _remove(target)
        for part, copy in zip(self._parts, _parts(target), strict=True):
            if part.exists():
                touch_private(copy)
                shutil.copyfile(part, copy)

    def remove_aside(self) -> None:
        """Remove the file that was set aside, if there is one."""
        if self.aside_size():
            _remove(self.aside)
            attrs = {"file": str(self.aside)}
            log.warning("The history that was set aside is removed to make room", extra={"attrs": attrs})

    def remove(self) -> None:
        """Remove the whole history."""
        self.remove_aside()
        _remove(self.path)
        with contextlib.suppress(OSError):
            touch_private(self.removal_mark)


def _parts(database: Path) -> list[Path]:
    return [database.with_name(database.name + ending) for ending in _ENDINGS]


def _size(files: list[Path]) -> int:
    return sum(map(_file_size, files))


def _file_size(file: Path) -> int:
    try:
        return file.stat().st_size
    except FileNotFoundError:
        return 0


def _remove(database: Path) -> None:
    for part in _parts(database):
        part.unlink(missing_ok=True)
