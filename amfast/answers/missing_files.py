"""Finds the files that integrations would need for their next notification, and that are not there or empty.

A secret's file is read only when something is sent. So a wrong path would otherwise show with the page that it loses.
"""

from __future__ import annotations

import asyncio
import stat
from collections.abc import Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import Final

from amfast.answers.in_force import InForce
from amfast.config.file_names import files_in
from amfast.config.types import Config
from amfast.notify.failing import named_integrations
from amfast.runtime.slices import RunInThread

_PATIENCE_S: Final = 1.0
_READ_BYTES: Final = 4096
_HANGS: Final = "the files that integrations need cannot be looked at, as their disk does not answer"


class MissingFiles:
    """Looks whenever it is asked, as a file may be mounted or removed without a reload."""

    def __init__(self, in_force: InForce, run: RunInThread) -> None:
        self._in_force = in_force
        self._run = run
        self._config: Config | None = None
        self._users: Mapping[str, str] = {}
        """By the path of each file of that configuration, the first integration that needs it."""
        self._search: asyncio.Future[list[str]] | None = None

    async def warnings(self) -> list[str]:
        """A sentence for each file. Requests share a search, so that a disk that hangs takes only one thread."""
        if self._config is not self._in_force.config:
            self._config, self._users = self._in_force.config, dict(reversed(list(self._needs())))
        if not self._users:
            return []
        if self._search is None or self._search.done():
            self._search = asyncio.ensure_future(self._run(partial(_missing, self._users)))
        done, _ = await asyncio.wait([self._search], timeout=_PATIENCE_S)
        return done.pop().result() if done else [_HANGS]

    def _needs(self) -> Iterator[tuple[str, str]]:
        in_force = self._in_force
        for receiver in in_force.config.receivers:
            if not in_force.is_used(receiver.name):
                continue
            integrations = named_integrations(receiver.name, in_force.integrations(receiver.name))
            for (_, kind, index), config, _ in integrations:
                blocks = config, receiver.extra.smtp_oauth2 if kind == "email" else None
                yield from ((path, f"{receiver.name}/{kind}[{index}]") for path in files_in(blocks))


def _missing(users: Mapping[str, str]) -> list[str]:
    return sorted(
        f"{integration} needs the file {_in_full(path)}, which {flaw}"
        for path, integration in users.items()
        if (flaw := _flaw(path))
    )


def _in_full(path: str) -> str:
    """Many names are relative to the working folder, and people expect that of the configuration."""
    try:
        return str(Path(path).absolute())
    except OSError:  # A deploy has removed the working folder.
        return path


def _flaw(path: str) -> str:
    """Why a file gives no secret; empty if it may. Docker mounts a folder for a file that the host lacks."""
    file = Path(path)
    try:
        status = file.stat()
        if stat.S_ISDIR(status.st_mode):
            return "is a folder"
        if not stat.S_ISREG(status.st_mode):
            return ""  # A pipe gives its content only once.
        with file.open("rb") as opened:
            return "" if opened.read(_READ_BYTES).strip() else "is empty"
    except (OSError, ValueError):
        return "is missing or cannot be read"
