"""Reads the secrets and certificates of a configuration before their first use, in case their disk hangs then."""

import asyncio
import os
from collections import defaultdict
from contextlib import suppress
from functools import partial
from typing import Final

from amfast.config.file_names import files_in
from amfast.config.types import Config
from amfast.runtime.named_files import NAMED_FILES
from amfast.runtime.slices import RunInThread

FOLDER_WAIT_S: Final = 10.0


class SecretFiles:
    """Follows the files that the configurations of a node name."""

    def __init__(self, run: RunInThread) -> None:
        self._run = run
        self._known: set[str] = set()
        self._latest: set[str] = set()

    async def read_new(self, config: Config) -> None:
        """Read the files that no earlier configuration has named. A folder that hangs is passed over."""
        self._latest = await self._run(partial(_paths_in, config))
        by_folder = defaultdict(list)
        for path in sorted(self._latest - self._known):
            by_folder[os.path.dirname(path)].append(path)  # noqa: PTH120 - text is what is needed
        self._known |= self._latest
        for paths in by_folder.values():
            with suppress(TimeoutError):
                async with asyncio.timeout(FOLDER_WAIT_S):
                    await self._run(partial(NAMED_FILES.read_ahead, paths))

    def forget_old(self) -> None:
        """Drop the contents of the files that the latest configuration does not name."""
        NAMED_FILES.forget(self._known - self._latest)
        self._known = set(self._latest)


def _paths_in(config: Config) -> set[str]:
    receivers = tuple((receiver.integrations, receiver.extra.smtp_oauth2) for receiver in config.receivers)
    tokens = () if config.extra.access is None else config.extra.access.tokens
    return {*files_in((receivers, config.event_recorder)), *(token.file for _, token in tokens)}
