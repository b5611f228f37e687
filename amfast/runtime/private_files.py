"""Keeps the files that a node writes from the other users of the machine, as they have alerts and silences."""

from __future__ import annotations

import contextlib
import os
import stat
from pathlib import Path
from typing import Final

_READ_AND_WRITE: Final = 0o666


def closed_bits(folder: Path) -> int:
    """The permissions that nothing in a folder may have. Raises OSError.

    A folder with the setgid bit was given to its group, as by Kubernetes' ``fsGroup``. The next process may have
    another user there, and need the group to read the files.
    """
    is_for_group = folder.stat().st_mode & stat.S_ISGID
    return stat.S_IRWXO if is_for_group else stat.S_IRWXO | stat.S_IRWXG


def new_mode(path: Path) -> int:
    """The mode with which to make a file. Raises OSError."""
    return _READ_AND_WRITE & ~closed_bits(path.parent)


def take_away(bits: int, file: Path | int) -> None:
    """Take permissions from a file or a folder. A device or a pipe keeps them. Raises OSError."""
    mode = os.stat(file).st_mode  # noqa: PTH116 - it may be a descriptor
    if mode & bits and (stat.S_ISREG(mode) or stat.S_ISDIR(mode)):
        os.chmod(file, stat.S_IMODE(mode) & ~bits)  # noqa: PTH101 - it may be a descriptor


def touch_private(path: Path) -> None:
    """Make an empty file if there is none, for a library that would make it readable by all. Raises OSError."""
    if path.exists():  # It is not opened, as closing it would drop the locks that this process has on it.
        with contextlib.suppress(OSError):  # The start has warned of a file that cannot be changed.
            take_away(closed_bits(path.parent), path)
    else:
        os.close(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_CLOEXEC, new_mode(path)))
