"""Ends a program at any of its system calls on files, as a kill or a power failure would."""

import errno
import gc
import os
from collections.abc import Callable
from pathlib import Path
from types import TracebackType
from typing import Any, Self

CALLS = ("open", "write", "fsync", "fdatasync", "ftruncate", "close", "replace", "unlink", "link")


FULL = OSError(28, "No space left on device")


class Crash(BaseException):
    """The end of the program; nothing that handles errors sees it."""


def open_files() -> dict[str, str]:
    """What this process has open, by descriptor."""
    return {file.name: str(file.readlink()) for file in Path("/proc/self/fd").iterdir() if file.is_symlink()}


class CrashAt:
    """Within it, the call with this number (from 0) raises instead of being made, and so do all that follow.

    A write is first done by half, and a close gives the descriptor back. ``made`` counts the calls; ``failure``, if
    given, is raised in place of the crash, by that one call only.
    """

    def __init__(self, number: int, failure: OSError | None = None) -> None:
        self.number = number
        self.made = 0
        self._failure = failure
        self._real: dict[str, Any] = {name: getattr(os, name) for name in CALLS}

    def __enter__(self) -> Self:
        for name in CALLS:
            setattr(os, name, self._wrap(name))
        return self

    def __exit__(
        self, kind: type[BaseException] | None, _error: BaseException | None, _trace: TracebackType | None
    ) -> bool:
        for name, call in self._real.items():
            setattr(os, name, call)
        # What was cut off complains when it is collected: here, and not in the middle of some other test.
        gc.collect(1)
        return kind is not None and issubclass(kind, Crash)

    @property
    def has_struck(self) -> bool:
        return self.made > self.number

    def _wrap(self, name: str) -> Callable[..., Any]:
        real = self._real[name]

        def call(*args: Any, **options: Any) -> Any:
            if name == "open" and args[1] & ~os.O_CLOEXEC == os.O_RDONLY:
                return real(*args, **options)  # to read a file changes nothing
            number, self.made = self.made, self.made + 1
            if number < self.number or (self._failure is not None and number > self.number):
                return real(*args, **options)
            if number == self.number and name == "write":
                real(args[0], args[1][: len(args[1]) // 2])
            if number == self.number and name == "close":
                real(*args)
            if self._failure is not None:
                raise self._failure
            raise Crash

        return call


class FailingDisk:
    """The machine's own, but while it is broken, syncing and ``close`` fail; the descriptor is given back.

    While it is full, half of each write is left, and nothing can be cut off.
    """

    is_broken = False
    is_full = False

    def __getattr__(self, name: str) -> object:
        return getattr(os, name)

    def fdatasync(self, file: int) -> None:
        if self.is_broken:
            raise OSError(errno.EIO, "broken")
        os.fdatasync(file)

    fsync = fdatasync

    def write(self, file: int, data: memoryview) -> int:
        if not self.is_full:
            return os.write(file, data)
        os.write(file, data[: len(data) // 2])
        raise FULL

    def ftruncate(self, file: int, size: int) -> None:
        if self.is_full:
            raise FULL
        os.ftruncate(file, size)

    def close(self, file: int) -> None:
        os.close(file)
        if self.is_broken:
            raise OSError(errno.EIO, "broken")
