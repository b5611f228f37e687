"""Keeps the files that a node writes from the other users of the machine, as they have alerts and silences."""

import contextlib
import os
import pwd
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


def _folder_user(folder: int) -> os.stat_result:
    """The status that names the user of an open folder. Raises OSError.

    A volume often belongs to root, and lets a group or everybody write. A data file then tells who uses it, unless
    the folder is meant for several users.
    """
    status = os.fstat(folder)
    if status.st_uid == 0 and not status.st_mode & stat.S_ISVTX:
        for name in ("nflog", "silences.journal"):  # A stop writes the first, and a silence the second.
            with contextlib.suppress(FileNotFoundError):
                return os.stat(name, dir_fd=folder, follow_symlinks=False)
    return status


def give_to_folder_owner(path: Path) -> None:
    """As root, give a file of root to the user whose folder it is in, as far as the system allows.

    One run with sudo would otherwise leave files with which the service cannot start. This opens and closes the file,
    which drops the locks that this process has on it.
    """
    if os.geteuid() != 0:
        return
    with contextlib.suppress(OSError), contextlib.ExitStack() as opened:
        # Everything goes through descriptors, as that user can change the names meanwhile.
        folder = os.open(path.parent, os.O_RDONLY | os.O_DIRECTORY)
        opened.callback(os.close, folder)
        owner = _folder_user(folder)
        if owner.st_uid == 0:
            return
        file = os.open(path.name, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK, dir_fd=folder)
        opened.callback(os.close, file)
        status = os.fstat(file)
        # A file with a second name may be any file of the machine.
        if status.st_uid == 0 and stat.S_ISREG(status.st_mode) and status.st_nlink == 1:
            # A group that may read the file was chosen for that.
            os.fchown(file, owner.st_uid, -1 if status.st_mode & stat.S_IRGRP else owner.st_gid)
            if not os.access(path, os.R_OK | os.W_OK):  # In a container, root may lack that privilege.
                os.fchown(file, 0, status.st_gid)


def owner_advice(path: Path) -> str:
    """Say what to do if this process cannot read a file that is another user's. Otherwise the text is empty."""
    try:
        owner = path.stat().st_uid
    except OSError:
        return ""
    if owner == os.geteuid() or os.access(path, os.R_OK):
        return ""
    user = _user_name(os.geteuid())
    return (
        f"it belongs to {_user_name(owner)}, and the node runs as {user}. "
        f"Run `chown {user} {path}`, and the same for the node's other files"
    )


def _user_name(uid: int) -> str:
    try:
        return pwd.getpwuid(uid).pw_name
    except KeyError:
        return str(uid)


def touch_private(path: Path) -> None:
    """Make an empty file if there is none, for a library that would make it readable by all. Raises OSError."""
    if path.exists():  # It is not opened, as closing it would drop the locks that this process has on it.
        with contextlib.suppress(OSError):  # The start has warned of a file that cannot be changed.
            take_away(closed_bits(path.parent), path)
    else:
        os.close(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_CLOEXEC, new_mode(path)))
        give_to_folder_owner(path)
