"""Notices that a file has changed, for ``--config.auto-reload``."""

from pathlib import Path
from stat import S_ISFIFO

State = tuple[int, int, int] | None
"""The time of the last change, the size and the inode of a file; None if there is no file."""


class FileWatch:
    """Compares files with what was last read. Links are followed, as mounted Kubernetes maps consist of them."""

    def __init__(self, *paths: Path) -> None:
        self._paths = paths
        self._read = self._seen = self._states()

    def reading(self) -> None:
        """Note the state of the files, which are about to be read."""
        self._read = self._seen = self._states()

    def changed(self) -> bool:
        """Return whether the files differ from what was read but not from the last check, so that they are complete."""
        states = self._states()
        is_steady = states == self._seen
        self._seen = states
        return None not in states and is_steady and states != self._read

    def _states(self) -> list[State]:
        return [_state(path) for path in self._paths]


def _state(path: Path) -> State:
    try:
        stat = path.stat()
    except OSError:
        return None
    # The time of a pipe changes with the write that a read causes, so reloads would never end.
    if S_ISFIFO(stat.st_mode):
        return 0, 0, stat.st_ino
    return stat.st_mtime_ns, stat.st_size, stat.st_ino
