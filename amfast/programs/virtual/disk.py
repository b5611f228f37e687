"""A data folder in memory, which outlives the processes that use it."""

import asyncio
import io
import os
from collections.abc import Callable
from pathlib import Path
from random import Random
from typing import BinaryIO, Literal

from amfast.programs.virtual.loop import VirtualProcess

_BUSY_S_MAX = 0.005
_FREE_BYTES = 1 << 40


class Gone(asyncio.CancelledError):
    """The process has ended. Whatever it does to its disk now has no effect, and its code cannot catch this."""


class VirtualFile:
    """The contents of a file, which may have several names or none."""

    def __init__(self, data: bytes = b"") -> None:
        self.data = data

    def change(self, data: bytes) -> None:
        """Replace the contents."""
        self.data = data


class VirtualFiles:
    """The files of a machine and their names, which outlive processes. There is one folder."""

    def __init__(self) -> None:
        self.names: dict[str, VirtualFile] = {}

    def create(self, name: str) -> VirtualFile:
        """Add an empty file."""
        file = self.names[name] = VirtualFile()
        return file


class VirtualDisk:
    """The :class:`amfast.storage.disk.Disk` of one process, which fails once the process has ended."""

    def __init__(self, machine: VirtualFiles, process: VirtualProcess, random: Random) -> None:
        self._machine = machine
        self._process = process
        self._random = random
        self._open: dict[int, VirtualFile | None] = {}
        self._opened = 0

    # The functions of the module ``os``

    def open(self, path: Path, flags: int, /) -> int:
        self._step()
        file = None
        if not flags & os.O_DIRECTORY:
            file = self._machine.names.get(path.name)
            if file is None and not flags & os.O_CREAT:
                raise FileNotFoundError(2, "no such file", str(path))
            if file is None:
                file = self._machine.create(path.name)
        self._opened += 1
        self._open[self._opened] = file
        return self._opened

    def fdopen(self, file: int, _mode: Literal["rb"], /) -> BinaryIO:
        return io.BytesIO(self._file(file).data)

    def write(self, file: int, data: memoryview, /) -> int:
        opened = self._file(file)
        self._step()
        opened.change(opened.data + data)
        return len(data)

    def fsync(self, _file: int, /) -> None:
        self._step()

    fdatasync = fsync

    def ftruncate(self, file: int, size: int, /) -> None:
        self._step()
        opened = self._file(file)
        if size != len(opened.data):
            opened.change(opened.data[:size].ljust(size, b"\0"))

    def close(self, file: int, /) -> None:
        self._step()
        del self._open[file]

    def replace(self, old: Path, new: Path, /) -> None:
        self._step()
        self._machine.names[new.name] = self._machine.names.pop(old.name)

    def link(self, old: Path, new: Path, /) -> None:
        self._step()
        self._machine.names[new.name] = self._machine.names[old.name]

    def unlink(self, path: Path, /) -> None:
        self._step()
        if path.name not in self._machine.names:
            raise FileNotFoundError(2, "no such file", str(path))
        del self._machine.names[path.name]

    def listdir(self, _path: Path, /) -> list[str]:
        return list(self._machine.names)

    def stat(self, path: Path, /) -> os.stat_result:
        if path.name not in self._machine.names:
            raise FileNotFoundError(2, "no such file", str(path))
        return os.stat_result((0, 0, 0, 0, 0, 0, len(self._machine.names[path.name].data), 0, 0, 0))

    def free(self, _folder: Path, /) -> int:
        return _FREE_BYTES

    def reclaim(self, _size: int, /) -> bool:
        return False

    def _file(self, file: int) -> VirtualFile:
        opened = self._open[file]
        if opened is None:
            raise IsADirectoryError(21, "is a folder")
        return opened

    def _step(self) -> None:
        """Raise Gone if the process has ended. Every change calls this first."""
        if not self._process.alive:
            raise Gone

    # The replacement for ``asyncio.to_thread``

    async def run[T](self, work: Callable[[], T], /) -> T:
        """Do the work after a moment, also if nobody waits for it any more."""
        return await asyncio.shield(self._process.spawn(self._take_time(work)))

    async def _take_time[T](self, work: Callable[[], T]) -> T:
        await asyncio.sleep(self._random.random() * _BUSY_S_MAX)
        outcome = work()
        await asyncio.sleep(self._random.random() * _BUSY_S_MAX)
        return outcome
