"""The file operations that this folder uses, which the simulator replaces, and a time limit for the disk."""

# ruff: noqa: PTH105, PTH108, PTH116, PTH208 - what is wrapped here are the functions of ``os``

import asyncio
import contextlib
import errno
import logging
import os
import sys
from collections.abc import Awaitable, Callable
from pathlib import Path
from stat import S_ISDIR
from typing import BinaryIO, Final, Literal, Protocol

from amfast.runtime.private_files import closed_bits, give_to_folder_owner, new_mode, take_away

log = logging.getLogger("amfast.storage")

WAIT_MAX_S: Final = 10.0
"""A disk that takes longer than this counts as hanging."""


async def in_time[T](work: Awaitable[T]) -> T:
    """Return the result of the work. Raises TimeoutError if it takes too long, but does not stop the work."""
    return await asyncio.wait_for(asyncio.shield(work), WAIT_MAX_S)


def free_bytes(folder: Path) -> int:
    """Measure the free room in a folder. Raises OSError.

    Some file systems in user space report no size. They count as having room until a write fails.
    """
    status = os.statvfs(folder)
    return status.f_bavail * status.f_frsize if status.f_blocks else sys.maxsize


class Size(Protocol):
    """The part of a file's status that is needed here."""

    @property
    def st_size(self) -> int: ...


class Disk(Protocol):
    """The functions of ``os`` that this folder uses, and two that concern the room on the disk."""

    def open(self, path: Path, flags: int, /) -> int:
        """Open a file. Other users cannot read one that is opened with ``O_CREAT``."""
        ...

    def fdopen(self, file: int, mode: Literal["rb"], /) -> BinaryIO: ...

    def write(self, file: int, data: memoryview, /) -> int: ...

    def fsync(self, file: int, /) -> None: ...

    def fdatasync(self, file: int, /) -> None: ...

    def ftruncate(self, file: int, size: int, /) -> None: ...

    def close(self, file: int, /) -> None: ...

    def replace(self, old: Path, new: Path, /) -> None: ...

    def link(self, old: Path, new: Path, /) -> None: ...

    def unlink(self, path: Path, /) -> None: ...

    def listdir(self, path: Path, /) -> list[str]: ...

    def stat(self, path: Path, /) -> Size: ...

    def free(self, folder: Path, /) -> int:
        """Measure how many bytes are free in the folder."""
        ...

    def reclaim(self, size: int, /) -> bool:
        """Ask the history to free ``size`` bytes. Returns False if it does not have them."""
        ...


class MachineDisk:
    """The disk of this machine.

    When it is full, ``reclaim`` is asked to give room back, and the operation is tried again as long as it does.
    Some file systems cannot sync folders, or cannot sync at all. Then the node goes on without, and logs that once.
    """

    def __init__(self, reclaim: Callable[[int], bool] = lambda _size: False) -> None:
        self._reclaim = reclaim
        self._logged: set[str] = set()

    def free(self, folder: Path, /) -> int:
        return free_bytes(folder)

    def reclaim(self, size: int, /) -> bool:
        return self._reclaim(size)

    def _with_room[T](self, operation: Callable[[], T]) -> T:
        while True:
            try:
                return operation()
            except OSError as error:
                if error.errno not in _FULL or not self._reclaim(0):
                    raise

    def open(self, path: Path, flags: int, /) -> int:
        if not flags & os.O_CREAT:
            return os.open(path, flags)
        file = self._with_room(lambda: os.open(path, flags, new_mode(path)))
        if not flags & os.O_EXCL:
            # It may be an older file behind a link, which the start leaves alone.
            with contextlib.suppress(OSError):
                take_away(closed_bits(path.parent), file)
        give_to_folder_owner(path)
        return file

    def fdopen(self, file: int, mode: Literal["rb"], /) -> BinaryIO:
        return os.fdopen(file, mode)

    def write(self, file: int, data: memoryview, /) -> int:
        return self._with_room(lambda: os.write(file, data))

    def ftruncate(self, file: int, size: int, /) -> None:
        os.ftruncate(file, size)

    def close(self, file: int, /) -> None:
        os.close(file)

    def replace(self, old: Path, new: Path, /) -> None:
        self._with_room(lambda: os.replace(old, new))

    def link(self, old: Path, new: Path, /) -> None:
        os.link(old, new)

    def unlink(self, path: Path, /) -> None:
        os.unlink(path)

    def listdir(self, path: Path, /) -> list[str]:
        return os.listdir(path)

    def stat(self, path: Path, /) -> Size:
        return os.stat(path)

    def fsync(self, file: int, /) -> None:
        self._sync(os.fsync, file)

    def fdatasync(self, file: int, /) -> None:
        self._sync(os.fdatasync, file)

    def _sync(self, sync: Callable[[int], None], file: int) -> None:
        try:
            sync(file)
        except OSError as error:
            # Network file systems may report a full disk only now. A second sync would succeed without the lost data,
            # so the room is for the next write.
            if error.errno in _FULL:
                self._reclaim(0)
            if error.errno not in _UNABLE:
                raise
            kind = "folders" if S_ISDIR(os.fstat(file).st_mode) else "files"
            if kind not in self._logged:
                self._logged.add(kind)
                attrs = {"cannot_sync": kind, "err": error.strerror}
                log.warning("A power failure may lose the last changes", extra={"attrs": attrs})


_FULL: Final = frozenset({errno.ENOSPC, errno.EDQUOT})
_UNABLE: Final = frozenset({errno.EINVAL, errno.ENOSYS, errno.ENOTSUP, errno.EOPNOTSUPP})
"""The errors with which a file system refuses an operation that it does not have."""
MACHINE: Final[Disk] = MachineDisk()
