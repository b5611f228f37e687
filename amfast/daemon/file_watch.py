"""Notices that a file has changed, for ``--config.auto-reload``."""

from __future__ import annotations

from pathlib import Path

State = tuple[int, int, int] | None
"""The time of the last change, the size and the inode of a file; None if there is no file."""


class FileWatch:
    """Compares a file with what was last read of it. Links are followed, as mounted Kubernetes maps consist of them."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._read = self._seen = self._state()

    def reading(self) -> None:
        """Note the state of the file, which is about to be read."""
        self._read = self._seen = self._state()

    def changed(self) -> bool:
        """Return whether the file differs from what was read but not from the last check, so that it is complete."""
        state = self._state()
        still, self._seen = state == self._seen, state
        return state is not None and still and state != self._read

    def _state(self) -> State:
        try:
            found = self._path.stat()
        except OSError:
            return None
        return found.st_mtime_ns, found.st_size, found.st_ino
