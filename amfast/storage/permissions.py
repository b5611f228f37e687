"""Closes a data folder that Alertmanager, a backup or anything else has left readable by all."""

import contextlib
import logging
import os
import re
import stat
from pathlib import Path

from amfast.runtime.private_files import closed_bits, give_to_folder_owner, take_away

log = logging.getLogger("amfast.storage")

_OWN_NAME = re.compile(
    r"(silences|nflog|alerts|configurations|integrations|access)(\.journal|\.recent)?"
    r"(\.damaged-.+|\.[0-9a-f]{8,16}(\.tmp)?)?"
    r"|needs-(rules|passwords|certificates|gossip-tls)"
    r"|history\.db(\.aside|\.off|\.removed)?(-wal|-shm|-journal)?"
)


def tighten(folder: Path) -> None:
    """Close the node's files to others, and the folder too if it is the node's alone. A failure is only logged."""
    try:
        bits = closed_bits(folder)
        status = folder.stat()
        paths = sorted(folder.iterdir())
        users = {status.st_uid, *(path.lstat().st_uid for path in paths)}
    except OSError as error:
        _warn([folder], error)
        return
    own = [path for path in paths if _OWN_NAME.fullmatch(path.name)]
    # With the sticky bit, a folder is meant for everybody even while it is empty.
    if own == paths and users == {os.geteuid()} and not status.st_mode & stat.S_ISVTX:
        with contextlib.suppress(OSError):  # Closing the files is enough.
            take_away(bits, folder)
    failures: dict[Path, OSError] = {}
    for path in own:
        try:
            if not path.is_symlink():  # It may lead to anybody's file.
                take_away(bits, path)
        except OSError as error:
            failures[path] = error
        give_to_folder_owner(path)
    if failures:
        _warn(list(failures), next(iter(failures.values())))


def _warn(paths: list[Path], error: OSError) -> None:
    attrs = {"files": " ".join(map(str, paths)), "err": error.strerror}
    text = "Other users may read data files, and the node cannot change that. Give the files to its user"
    log.warning(text, extra={"attrs": attrs})
