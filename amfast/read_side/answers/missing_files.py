"""Finds the files that integrations would need for their next notification, and that give no secret.

A secret's file is read only when something is sent. So a wrong path would otherwise show with the page that it loses.
"""

import asyncio
import logging
from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

from amfast.config.file_names import files_of
from amfast.config.files import flaw_of
from amfast.config.receivers.common import HttpIntegration
from amfast.config.types import Config, IntegrationConfig
from amfast.model.metric import Family, single
from amfast.read_side.answers.in_force import InForce
from amfast.runtime.clock import Clock
from amfast.runtime.rounds import UNTIL_WOKEN, Rounds, Signal
from amfast.runtime.slices import RunInThread

_WATCH_INTERVAL_S: Final = 15.0
_PATIENCE_S: Final = 1.0
_HANGING_US: Final = 10_000_000
"""A search that takes less may only have waited for a thread."""
_HANGS: Final = "the files that integrations need cannot be looked at, as their disk does not answer"

_log = logging.getLogger("amfast")


class _Need(NamedTuple):
    """An integration, such as ``pager/webhook[0]``, reads a file."""

    integration: str
    may_be_empty: bool


class MissingFiles:
    """Looks again and again, as a file may be mounted or removed without a reload."""

    def __init__(self, in_force: InForce, clock: Clock, run: RunInThread) -> None:
        self._in_force = in_force
        self._clock = clock
        self._run = run
        self._config: Config | None = None
        self._needs: Mapping[str, _Need] = {}
        """By the path of each file of that configuration, the first integration that needs it."""
        self._search: asyncio.Future[list[str]] | None = None
        self._search_began_us = 0
        self._missing: Sequence[str] = ()

    async def watch(self, reloaded: Signal) -> None:
        """Keep the log and the metric true while nobody asks for the health check."""
        rounds = Rounds(self._clock, _WATCH_INTERVAL_S, reloaded)
        reloaded.listen(self._forget_config)
        while True:
            await self.poll()
            await rounds.wait(0.0 if self._needs else UNTIL_WOKEN)

    def _forget_config(self) -> None:
        """The next round may be a while away."""
        self._config = None

    async def poll(self) -> Sequence[str]:
        """Return a sentence for each missing file, and log those that are new."""
        missing = await self._search_shared()
        for sentence in sorted(set(missing).difference(self._missing)):
            text = (
                "A changed file may go unnoticed"
                if sentence == _HANGS
                else "An integration cannot be notified"
            )
            _log.warning(text, extra={"attrs": {"reason": sentence}})
        self._missing = missing
        return missing

    def metrics(self) -> Iterator[Family]:
        yield single(
            "amfast_config_missing_files",
            "gauge",
            "Files that integrations need for a notification, and that are missing, empty or no UTF-8.",
            float(len(self._missing)),
        )

    async def _search_shared(self) -> Sequence[str]:
        """Callers share a search, so that a disk that hangs takes only one thread."""
        if self._config is not self._in_force.config:
            self._config = self._in_force.config
            self._needs = dict(reversed(list(self._all_needs())))
        if not self._needs:
            return ()
        if self._search is None or self._search.done():
            self._search = asyncio.ensure_future(self._run(partial(_missing, self._needs)))
            self._search_began_us = self._clock.monotonic_us()
        done, _ = await asyncio.wait([self._search], timeout=_PATIENCE_S)
        if done:
            return done.pop().result()
        has_hung = self._clock.monotonic_us() - self._search_began_us > _HANGING_US
        return [_HANGS] if has_hung else self._missing

    def _all_needs(self) -> Iterator[tuple[str, _Need]]:
        in_force = self._in_force
        for receiver in in_force.config.receivers:
            if not in_force.is_used(receiver.name):
                continue
            for integration in in_force.health(receiver.name):
                for path in files_of(integration.config, receiver):
                    yield path, _Need(str(integration), path == _password_file(integration.config))


def _password_file(config: IntegrationConfig) -> str:
    """The file of basic authentication, which is empty for a service that takes its key as the user's name."""
    http = config.http_config if isinstance(config, HttpIntegration) else None
    if http and http.basic_auth:
        return http.basic_auth.password_file
    return ""


def _missing(needs: Mapping[str, _Need]) -> list[str]:
    return sorted(
        f"{need.integration} needs the file {_in_full(path)}, which {flaw}"
        for path, need in needs.items()
        if (flaw := flaw_of(path, may_be_empty=need.may_be_empty))
    )


def _in_full(path: str) -> str:
    """Many names are relative to the working folder, and people expect that of the configuration."""
    try:
        return str(Path(path).absolute())
    except OSError:  # A deploy has removed the working folder.
        return path
