"""Notes in the data folder what keeps people out of a node, so that the next process does not start without it."""

import contextlib
import os
from enum import StrEnum, auto
from pathlib import Path

from amfast.model.errors import AmfastError
from amfast.runtime.private_files import owner_advice
from amfast.storage.atomic_files import read_all, size_of, sync_folder
from amfast.storage.disk import Disk


class Protection(StrEnum):
    """What keeps people out of a node."""

    RULES = auto()
    PASSWORDS = auto()
    CERTIFICATES = auto()
    GOSSIP_TLS = "gossip-tls"


class GuardFiles:
    """Each protection has an empty file: a full disk still takes that, and a kill cannot cut it short."""

    def __init__(self, folder: Path, disk: Disk) -> None:
        self._folder = folder
        self._disk = disk
        self._list = folder / "access"
        """In a folder of 0.7.0 this file names the protections. It stays for as long as they do."""

    def path(self, protection: Protection) -> Path:
        """Return the file that stands for a protection."""
        return self._folder / f"needs-{protection}"

    def read(self) -> dict[Protection, list[Path]]:
        """Return the protections that are noted, each with the files that say so. Raises AmfastError."""
        noted: dict[Protection, list[Path]] = {}
        try:
            with contextlib.suppress(FileNotFoundError):
                words = read_all(self._list, self._disk).split()
                noted = {
                    protection: [self._list] for protection in Protection if protection.encode() in words
                }
            for protection in Protection:
                if size_of(self.path(protection), self._disk) is not None:
                    noted.setdefault(protection, []).append(self.path(protection))
        except NotADirectoryError:  # Opening the folder reports this in better words.
            return {}
        except OSError as error:
            reason = "; ".join(filter(None, (error.strerror, owner_advice(self._folder))))
            raise AmfastError(f"cannot read the data directory {self._folder}: {reason}") from None
        return noted

    def save(self, in_force: set[Protection], replaced: set[Protection]) -> dict[Protection, list[Path]]:
        """Note protections, and only then forget those that they replace. Returns and raises as :meth:`read`."""
        disk = self._disk
        noted = self.read()
        try:
            for protection in sorted(in_force):
                if (path := self.path(protection)) not in noted.get(protection, ()):
                    disk.close(disk.open(path, os.O_WRONLY | os.O_CREAT | os.O_CLOEXEC))
            sync_folder(self._folder, disk)
            for protection in sorted(replaced):
                for path in noted.get(protection, ()):
                    with contextlib.suppress(FileNotFoundError):
                        disk.unlink(path)
        except OSError as error:
            raise AmfastError(
                f"cannot write into the data directory {self._folder}: {error.strerror}"
            ) from None
        return self.read()
