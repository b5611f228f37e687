"""Remembers over restarts when each integration got its settings, so that explain credits it with no older page."""

from __future__ import annotations

import asyncio
from collections.abc import Generator, Mapping
from pathlib import Path
from typing import Final

from amfast.config.integration_digests import name_digest, settings_digest
from amfast.daemon.coordinator import Coordinator
from amfast.daemon.environment import Environment
from amfast.daemon.parts import logger
from amfast.notify.failing import named_integrations
from amfast.runtime.clock import Clock
from amfast.runtime.slices import in_steps
from amfast.storage.disk import MACHINE
from amfast.storage.lines_file import LinesFile

FILE: Final = "integrations"
_LINE: Final = rb"[0-9a-f]{8} \d{1,9} [0-9a-f]{8} \d{1,19}"
"""A line has a digest of the receiver and the kind, the index, a digest of the settings, and their time or 0."""

_Saved = Mapping[tuple[str, int], tuple[str, int]]


class IntegrationChanges:
    """Keeps :attr:`amfast.notify.attempts.Attempts.changed_ns` of all integrations in a file."""

    def __init__(
        self, folder: Path, coordinator: Coordinator, environment: Environment, clock: Clock
    ) -> None:
        self._file = LinesFile(
            folder / FILE, _LINE, environment.disk or MACHINE, environment.run, logger("configuration")
        )
        self._coordinator = coordinator
        self._clock = clock
        self._is_changed = asyncio.Event()
        coordinator.on_applied = self._is_changed.set

    async def recall(self) -> None:
        """Compare the first configuration with the last one of the process before."""
        fields = (line.split() for line in self._file.read())
        saved = {(name, int(index)): (settings, int(at_ns)) for name, index, settings, at_ns in fields}
        await in_steps(self._compare(saved), self._clock.pause)

    async def keep_saved(self) -> None:
        """Write the file now and after each reload, until cancelled."""
        while True:
            self._is_changed.clear()
            await self._file.save(await in_steps(self._lines(), self._clock.pause))
            await self._is_changed.wait()

    def _compare(self, saved: _Saved) -> Generator[None, None, None]:
        for receiver in self._coordinator.config.receivers if saved else ():
            known = self._coordinator.integrations(receiver.name)
            for (_, kind, index), config, attempts in named_integrations(receiver.name, known):
                settings, at_ns = saved.get((name_digest(receiver.name, kind), index), ("", 0))
                attempts.changed_ns = at_ns if settings == settings_digest(config) else self._clock.now_ns()
            yield

    def _lines(self) -> Generator[None, None, list[str]]:
        receivers = [
            (one.name, self._coordinator.integrations(one.name)) for one in self._coordinator.config.receivers
        ]
        lines = []
        for receiver, known in receivers:
            for (_, kind, index), config, attempts in named_integrations(receiver, known):
                lines.append(
                    f"{name_digest(receiver, kind)} {index} {settings_digest(config)} {attempts.changed_ns}"
                )
            yield
        return lines
