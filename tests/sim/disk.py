"""Disks that fail. When the power goes, changes that were not synced may be lost, and the last write cut off."""

from collections.abc import Callable
from pathlib import Path
from random import Random
from typing import Literal

from amfast.programs.virtual.disk import VirtualDisk, VirtualFile, VirtualFiles
from amfast.programs.virtual.loop import VirtualProcess

Loss = Literal["nothing", "unsynced", "everything"]
"""A disk loses nothing if its process is killed, unsynced changes without power, and everything if replaced."""

_ZEROS_MAX = 64


class LossyFile(VirtualFile):
    """A file that knows what it has been since its last sync."""

    def __init__(self, data: bytes = b"") -> None:
        super().__init__(data)
        self._since = [data]
        """The contents at the last sync, and after each change since."""

    def change(self, data: bytes) -> None:
        super().change(data)
        self._since.append(data)

    def sync(self) -> None:
        self._since = [self.data]

    def lose(self, random: Random) -> None:
        """Keep a part of the changes that were not synced. The next one is cut off, sometimes with zeros after it."""
        states = self._since
        number = random.randrange(len(states))
        surviving = states[number]
        if number + 1 < len(states) and len(states[number + 1]) > len(surviving):
            torn = states[number + 1][len(surviving) :]
            surviving += torn[: random.randrange(len(torn))] + bytes(
                random.choice((0, random.randrange(_ZEROS_MAX)))
            )
        self.data = surviving
        self.sync()


class LossyFiles(VirtualFiles):
    """The files of a machine that can lose its power or its disk."""

    names: dict[str, LossyFile]

    def __init__(self, random: Random) -> None:
        super().__init__()
        self._random = random
        self._since: list[dict[str, LossyFile]] = [{}]
        """The names in the folder at the last sync, and after each change since."""

    def create(self, name: str) -> LossyFile:
        file = self.names[name] = LossyFile()
        self.changed()
        return file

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

    def copy(self) -> LossyFiles:
        """Return a copy with the same files, to see what another process would read."""
        duplicate = LossyFiles(Random(0))
        duplicate.names = {name: LossyFile(file.data) for name, file in self.names.items()}
        duplicate.sync()
        return duplicate


class LossyDisk(VirtualDisk):
    """The disk of one process, which may end in any call to it.

    If ``cut`` is set, ``calls_left`` counts down with each call. Then ``cut`` is called in place of the call. Of a
    write, a first part is done.
    """

    _machine: LossyFiles

    def __init__(self, machine: LossyFiles, process: VirtualProcess, random: Random) -> None:
        super().__init__(machine, process, random)
        self.calls_left = 0
        self.cut: Callable[[], None] | None = None
        """This callback ends the process."""

    def write(self, file: int, data: memoryview, /) -> int:
        if self._process.alive and self.cut is not None and self.calls_left <= 0:
            opened = self._file(file)
            opened.change(opened.data + data[: self._random.randrange(len(data))])
        return super().write(file, data)

    def fsync(self, file: int, /) -> None:
        super().fsync(file)
        (self._open[file] or self._machine).sync()

    fdatasync = fsync

    def replace(self, old: Path, new: Path, /) -> None:
        super().replace(old, new)
        self._machine.changed()

    def link(self, old: Path, new: Path, /) -> None:
        super().link(old, new)
        self._machine.changed()

    def unlink(self, path: Path, /) -> None:
        super().unlink(path)
        self._machine.changed()

    def _step(self) -> None:
        if self._process.alive and self.cut is not None:
            self.calls_left -= 1
            if self.calls_left < 0:
                self.cut()
        super()._step()
