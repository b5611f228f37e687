"""Reads the secrets and certificates of a configuration before their first use, in case their disk hangs then.

It also keeps the contents of the files that hold destinations, by which the notification log files its entries.
"""

import asyncio
import os
from collections import defaultdict
from collections.abc import Iterable, Mapping
from contextlib import suppress
from functools import partial
from typing import Final

from amfast.config.file_names import files_in
from amfast.config.files import read_secret
from amfast.config.types import Config
from amfast.daemon.used_values import destination_files
from amfast.runtime.named_files import NAMED_FILES
from amfast.runtime.slices import RunInThread

FOLDER_WAIT_S: Final = 10.0


class SecretFiles:
    """Follows the files that the configurations of a node name."""

    def __init__(self, run: RunInThread) -> None:
        self._run = run
        self._known: set[str] = set()
        self._latest: set[str] = set()
        self.destinations: Mapping[str, str] = {}
        """What the files that hold destinations have last had in them. One that is gone or empty keeps its text."""
        self._reads: dict[str, asyncio.Future[dict[str, str]]] = {}
        """By folder, so that a disk that hangs takes one thread."""

    async def read_new(self, config: Config) -> None:
        """Read the files that no earlier configuration has named. A folder that hangs is passed over."""
        self._latest = await self._run(partial(_paths_in, config))
        by_folder = _by_folder(self._latest - self._known)
        self._known |= self._latest
        for paths in by_folder.values():
            with suppress(TimeoutError):
                async with asyncio.timeout(FOLDER_WAIT_S):
                    await self._run(partial(NAMED_FILES.read_ahead, paths))
        await self.read_destinations(destination_paths(config))

    async def read_destinations(self, all_paths: Iterable[str]) -> None:
        """Renew :attr:`destinations`. A folder that hangs is passed over."""
        for folder, paths in _by_folder(all_paths).items():
            if folder not in self._reads or self._reads[folder].done():
                self._reads[folder] = asyncio.ensure_future(self._run(partial(_texts_in, paths)))
                with suppress(TimeoutError):
                    async with asyncio.timeout(FOLDER_WAIT_S):
                        texts = await asyncio.shield(self._reads[folder])
                        self.destinations = {**self.destinations, **texts}

    def forget_old(self) -> None:
        """Drop the contents of the files that the latest configuration does not name."""
        NAMED_FILES.forget(self._known - self._latest)
        self._known = set(self._latest)
        self.destinations = {path: text for path, text in self.destinations.items() if path in self._known}


def destination_paths(config: Config) -> set[str]:
    """The files that hold destinations."""
    integrations = (each for receiver in config.receivers for each in receiver.integrations)
    return {path for each in integrations for path in destination_files(each)}


def _by_folder(paths: Iterable[str]) -> dict[str, list[str]]:
    by_folder = defaultdict(list)
    for path in sorted(paths):
        by_folder[os.path.dirname(path)].append(path)  # noqa: PTH120 - text is what is needed
    return by_folder


def _texts_in(paths: Iterable[str]) -> dict[str, str]:
    texts = {}
    for path in paths:
        with suppress(OSError, UnicodeDecodeError):
            # A pipe gives its content only once.
            if os.path.isfile(path) and (text := read_secret(path)):  # noqa: PTH113 - Path raises for some errors
                texts[path] = text
    return texts


def _paths_in(config: Config) -> set[str]:
    receivers = tuple((receiver.integrations, receiver.extra.smtp_oauth2) for receiver in config.receivers)
    tokens = () if config.extra.access is None else config.extra.access.tokens
    return {*files_in((receivers, config.event_recorder)), *(token.file for _, token in tokens)}
