"""Simulated disks. When the power goes, changes that were not synced may be lost, and the last write cut off."""

from __future__ import annotations

import asyncio
import io
import os
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from random import Random
from typing import BinaryIO, Literal

from amfast.programs.virtual.loop import VirtualProcess

Loss = Literal["nothing", "unsynced", "everything"]
"""A disk loses nothing if its process is killed, unsynced changes without power, and everything if replaced."""

_BUSY_S_MAX = 0.005
_ZEROS_MAX = 64
_FREE_BYTES = 1 << 40


class Gone(asyncio.CancelledError):
    """The process has ended. Whatever it does to its disk now has no effect, and its code cannot catch this."""


@dataclass(slots=True)
class _VirtualFile:
    data: bytes = b""
    synced: bytes = b""
    since: list[bytes] = field(default_factory=list)
    """The contents after each change since the last sync."""

    def change(self, data: bytes) -> None:
        self.data = data
        self.since.append(data)

    def sync(self) -> None:
        self.synced = self.data
        self.since.clear()

    def lose(self, random: Random) -> None:
        """Keep a part of the changes that were not synced. The next one is cut off, sometimes with zeros after it."""
        states = [self.synced, *self.since]
        number = random.randrange(len(states))
        surviving = states[number]
        if number + 1 < len(states) and len(states[number + 1]) > len(surviving):
            torn = states[number + 1][len(surviving) :]
            surviving += torn[: random.randrange(len(torn))] + bytes(
                random.choice((0, random.randrange(_ZEROS_MAX)))
            )
        self.data = surviving
        self.sync()


class VirtualFiles:
    """The files of a machine and their names, which outlive processes. There is one folder."""

    def __init__(self, random: Random) -> None:
        self._random = random
        self.names: dict[str, _VirtualFile] = {}
        self._since: list[dict[str, _VirtualFile]] = [{}]
        """The names in the folder at the last sync, and after each change since."""

    def changed(self) -> None:
        """Record the current names as a state that a power loss may leave."""
        self._since.append(dict(self.names))

    def sync(self) -> None:
        """Sync the folder."""
        self._since = [dict(self.names)]

    def lose(self, loss: Loss) -> None:
        """Lose the changes that were not synced, or a part of them."""
        if loss == "everything":
            self.names.clear()
        elif loss == "unsynced":
            self.names = dict(self._random.choice(self._since))
            for file in self.names.values():
                file.lose(self._random)
        if loss != "nothing":
            self.sync()

    def copy(self) -> VirtualFiles:
        """Return a copy with the same files, to see what another process would read."""
        duplicate = VirtualFiles(Random(0))  # noqa: S311 - nothing is drawn from it
        duplicate.names = {name: _VirtualFile(file.data, file.data) for name, file in self.names.items()}
        duplicate.sync()
        return duplicate


class VirtualDisk:
    """The disk of one process. It implements :class:`amfast.storage.disk.Disk`, and fails once the process has ended.

    If ``cut`` is set, ``calls_left`` counts down with each call. Then ``cut`` is called in place of the call. Of a
    write, a first part is done.
    """

    def __init__(self, machine: VirtualFiles, process: VirtualProcess, random: Random) -> None:
        self.calls_left = 0
        self.cut: Callable[[], None] | None = None
        """This callback ends the process."""
        self._machine = machine
        self._process = process
        self._random = random
        self._open: dict[int, _VirtualFile | None] = {}
        self._opened = 0

    # The functions of the module ``os``

    def open(self, path: Path, flags: int, /) -> int:
        self._step()
        names = self._machine.names
        file = None
        if not flags & os.O_DIRECTORY:
            file = names.get(path.name)
            if file is None and not flags & os.O_CREAT:
                raise FileNotFoundError(2, "no such file", str(path))
            if file is None:
                file = names[path.name] = _VirtualFile()
                self._machine.changed()
        self._opened += 1
        self._open[self._opened] = file
        return self._opened

    def fdopen(self, file: int, _mode: Literal["rb"], /) -> BinaryIO:
        return io.BytesIO(self._file(file).data)

    def write(self, file: int, data: memoryview, /) -> int:
        opened = self._file(file)
        self._step(lambda: opened.change(opened.data + data[: self._random.randrange(len(data))]))
        opened.change(opened.data + data)
        return len(data)

    def fsync(self, file: int, /) -> None:
        self._step()
        opened = self._open[file]
        if opened is None:
            self._machine.sync()
        else:
            opened.sync()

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
        self._machine.changed()

    def link(self, old: Path, new: Path, /) -> None:
        self._step()
        self._machine.names[new.name] = self._machine.names[old.name]
        self._machine.changed()

    def unlink(self, path: Path, /) -> None:
        self._step()
        if path.name not in self._machine.names:
            raise FileNotFoundError(2, "no such file", str(path))
        del self._machine.names[path.name]
        self._machine.changed()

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

    def _file(self, file: int) -> _VirtualFile:
        opened = self._open[file]
        if opened is None:
            raise IsADirectoryError(21, "is a folder")
        return opened

    def _step(self, write_part: Callable[[], None] | None = None) -> None:
        """Raise Gone if the process has ended, or ends in this call. Every change calls this first."""
        if self._process.alive and self.cut is not None:
            self.calls_left -= 1
            if self.calls_left < 0:
                if write_part is not None:
                    write_part()
                self.cut()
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
