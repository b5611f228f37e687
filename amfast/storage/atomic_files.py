"""Replaces whole files at once, and keeps damaged ones under another name."""

import contextlib
import fcntl
import os
import re
import threading
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import BinaryIO

from amfast.model.errors import AmfastError
from amfast.model.timestamp import NS, Time, format_nano
from amfast.runtime.private_files import owner_advice
from amfast.storage.disk import MACHINE, Disk
from amfast.storage.permissions import tighten

_TEMPORARY = re.compile(r"\.[0-9a-f]{16}\.tmp")
COPIES_MAX = 1000
"""At most this many damaged files with the same name and time are kept."""


def write_atomically(path: Path, pieces: Iterable[bytes], disk: Disk = MACHINE) -> None:
    """Replace a file so that a crash leaves either the old or the new one. Raises OSError; then the old one stays."""
    new = NewFile(path, disk)
    for piece in pieces:
        new.write(piece)
    new.put_in_place()


class NewFile:
    """A new file that will replace another. Use it in threads only, because a disk may hang.

    All methods raise OSError and then leave nothing behind. The file may be given up while another thread still writes:
    the rest is then dropped, and does not get into another file that has the same descriptor by then.
    """

    def __init__(self, path: Path, disk: Disk = MACHINE) -> None:
        self._path = path
        self._disk = disk
        self._temporary = path.with_name(f"{path.name}.{os.urandom(8).hex()}.tmp")
        self._lock = threading.Lock()
        self._file = disk.open(self._temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC)
        self.size = 0

    def write(self, data: bytes) -> None:
        with self._at_work():
            if self._file >= 0:
                write_all(self._file, data, self._disk)
                self.size += len(data)

    def put_in_place(self) -> None:
        """Sync the file, rename it over the old one, and sync the folder."""
        with self._at_work():
            if self._file < 0:
                return
            self._disk.fsync(self._file)
            self._close()
            self._disk.replace(self._temporary, self._path)
            sync_folder(self._path.parent, self._disk)

    def give_up(self) -> None:
        """Leave the old file as it is."""
        with self._lock:
            self._remove()

    @contextlib.contextmanager
    def _at_work(self) -> Iterator[None]:
        with self._lock:
            try:
                yield
            except OSError:
                self._remove()
                raise

    def _remove(self) -> None:
        with contextlib.suppress(OSError):
            self._close()
        with contextlib.suppress(OSError):
            self._disk.unlink(self._temporary)

    def _close(self) -> None:
        file, self._file = self._file, -1
        if file >= 0:
            self._disk.close(file)


def write_all(file: int, data: bytes, disk: Disk = MACHINE) -> None:
    """Write all bytes, in as many calls as the system needs. Raises OSError."""
    view = memoryview(data)
    while view:
        view = view[disk.write(file, view) :]


def sync_folder(folder: Path, disk: Disk = MACHINE) -> None:
    """Sync a folder, so that the names in it are on disk. Raises OSError."""
    opened = disk.open(folder, os.O_RDONLY | os.O_DIRECTORY)
    try:
        disk.fsync(opened)
    finally:
        disk.close(opened)


def size_of(path: Path, disk: Disk = MACHINE) -> int | None:
    """The size of a file, None if there is none. Raises OSError."""
    try:
        return disk.stat(path).st_size
    except FileNotFoundError:
        return None


def read_all(path: Path, disk: Disk = MACHINE) -> bytes:
    """The content of a file. Raises OSError."""
    with _open(path, disk) as file:
        return file.read()


def _open(path: Path, disk: Disk) -> BinaryIO:
    return disk.fdopen(disk.open(path, os.O_RDONLY | os.O_CLOEXEC), "rb")


def make_folder(folder: Path, disk: Disk = MACHINE) -> None:
    """Make a folder and those above it, and sync their names. Raises OSError."""
    missing = [path for path in (folder, *folder.parents) if not path.exists()]
    folder.mkdir(parents=True, exist_ok=True)
    for path in reversed(missing):
        with contextlib.suppress(PermissionError):  # A folder that may not be read cannot be synced.
            sync_folder(path.parent, disk)


def take_folder(folder: Path) -> int | None:
    """Make a folder if there is none, lock it with :func:`lock_folder`, and close it to other users.

    Raises AmfastError if it cannot be written.
    """
    try:
        make_folder(folder)
    except OSError as error:
        why = "there is a file of that name" if folder.is_file() else error.strerror
        raise AmfastError(f"cannot create the data directory {folder}: {why}") from None
    try:
        attempt = folder / ".writable"
        attempt.touch(0o600)
        attempt.unlink(missing_ok=True)  # Two nodes may try at the same time.
    except OSError as error:
        raise AmfastError(f"cannot write into the data directory {folder}: {error.strerror}") from None
    lock = lock_folder(folder)
    if lock is not None:
        tighten(folder)
    return lock


def lock_folder(folder: Path) -> int | None:
    """Lock a folder for this process, until the file descriptor is closed or the process ends.

    Returns None if another process has the lock. Raises AmfastError.
    """
    try:
        opened = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
        try:
            fcntl.flock(opened, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            os.close(opened)
            return None
        except OSError:  # The file system has no locks.
            pass
    except OSError as error:
        raise AmfastError(f"cannot open the data directory {folder}: {error.strerror}") from error
    return opened


def used_by(folder: Path) -> str:
    """Return the id of the process that has locked a folder, if the system reports it."""
    try:
        inode = f":{folder.stat().st_ino}"
        locks = [line.split() for line in Path("/proc/locks").read_text().splitlines()]
        (pid,) = {int(lock[4]) for lock in locks if lock[1] == "FLOCK" and lock[5].endswith(inode)}
    except OSError, ValueError, IndexError:
        return "another process"
    return f"process {pid}" if pid > 0 else "a process in another container"


def remove_leftovers(path: Path, disk: Disk = MACHINE) -> None:
    """Remove what crashes have left of unfinished writes to this file."""
    with contextlib.suppress(OSError):  # Leftovers do no harm.
        for name in disk.listdir(path.parent):
            if name.startswith(path.name) and _TEMPORARY.fullmatch(name[len(path.name) :]):
                disk.unlink(path.with_name(name))


def set_aside(path: Path, now_ns: int, disk: Disk = MACHINE) -> Path:
    """Keep a copy of a damaged file under another name, and return that name. Raises AmfastError.

    The file itself stays until the next one replaces it, so that a crash loses nothing.
    """
    try:
        return _set_aside(path, now_ns, disk)
    except OSError as error:
        raise AmfastError(
            f"{path} is damaged and cannot be kept under another name: {error.strerror or error}; "
            "move it away to start without it"
        ) from error


def _set_aside(path: Path, now_ns: int, disk: Disk) -> Path:
    time = format_nano(Time(now_ns // NS * NS))
    for number in range(COPIES_MAX):
        suffix = f"-{number}" if number else ""
        name = path.with_name(f"{path.name}.damaged-{time}{suffix}")
        try:
            disk.link(path, name)
        except FileExistsError:
            continue
        except OSError:  # The file system has no hard links.
            if size_of(name, disk) is not None:
                continue
            write_atomically(name, [read_all(path, disk)], disk)
        return name
    raise OSError(f"there are {COPIES_MAX} damaged files of this name and time")


@contextlib.contextmanager
def open_if_there(path: Path, disk: Disk = MACHINE) -> Iterator[BinaryIO | None]:
    """Open a file for reading; None if there is none. Raises AmfastError if it cannot be read, now or later."""
    try:
        with _open(path, disk) as file:
            yield file
    except FileNotFoundError:
        yield None
    except OSError as error:
        raise AmfastError(f"cannot read {path}: {owner_advice(path) or error.strerror}") from error
