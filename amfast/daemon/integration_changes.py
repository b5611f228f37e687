"""Remembers over restarts when each integration got its settings, so that explain credits it with no older page."""

import asyncio
from collections import defaultdict
from collections.abc import Generator, Iterator, Sequence
from pathlib import Path
from typing import Final

from msgspec import Struct

from amfast.cluster.questions import Question, Topic
from amfast.config.integration_digests import name_digest, settings_digest
from amfast.config.types import IntegrationConfig
from amfast.daemon.coordinator import Coordinator
from amfast.daemon.environment import Environment
from amfast.daemon.parts import logger
from amfast.model.wire import Nothing
from amfast.notify.health.health import Health
from amfast.read_side.answers.members import TIMEOUT_S, ClusterMembers
from amfast.runtime.clock import Clock
from amfast.runtime.slices import in_steps
from amfast.storage.disk import MACHINE
from amfast.storage.lines_file import LinesFile

FILE: Final = "integrations"
_LINE: Final = rb"[0-9a-f]{8} \d{1,9} [0-9a-f]{4} \d{1,19}"
"""A line has a digest of the receiver and the kind, the index, a digest of the settings, and their time or 0."""


class _File(Struct, frozen=True):
    """A member's file."""

    content: bytes


_QUESTION: Final = Question("ask.integrations", TIMEOUT_S, Nothing, _File, Topic.HEALTH_CHECK)
"""A node without the file asks its members for their lines, which matter most when its configuration is new to them."""


class IntegrationChanges:
    """Keeps :attr:`amfast.notify.health.health.Health.changed_ns` of all integrations in a file."""

    def __init__(
        self,
        folder: Path,
        coordinator: Coordinator,
        members: ClusterMembers | None,
        environment: Environment,
        clock: Clock,
    ) -> None:
        self._file = LinesFile(
            folder / FILE, _LINE, environment.disk or MACHINE, environment.run, logger("configuration")
        )
        self._coordinator = coordinator
        self._members = members
        self._clock = clock
        self._lines: Sequence[str] = ()
        self._is_changed = asyncio.Event()
        coordinator.applied.listen(self._is_changed.set)
        if members is not None:
            members.serve(_QUESTION, self._answer)

    async def recall(self) -> None:
        """Compare the first configuration with the last one of the process before, and have failures follow."""
        self._lines = self._file.read()
        began_ns = self._clock.now_ns()
        if self._lines:
            await in_steps(self._compare(self._lines, is_own=True), self._clock.pause)
        await self._coordinator.follow_moves(began_ns)

    async def keep_saved(self) -> None:
        """Write the file now and after each reload, until cancelled."""
        if not self._lines and self._members is not None:
            answers, _ = await self._members.ask_each(
                _QUESTION, dict.fromkeys(self._members.others()[0], Nothing())
            )
            lines = [line for answer in answers.values() for line in self._file.lines_in(answer.content)]
            await in_steps(self._compare(lines, is_own=False), self._clock.pause)
        while True:
            self._is_changed.clear()
            self._lines = await in_steps(self._present_lines(), self._clock.pause)
            await self._file.save(self._lines)
            await self._is_changed.wait()

    async def _answer(self, _request: Nothing) -> _File:
        return _File("\n".join(self._lines).encode())

    def _compare(self, lines: Sequence[str], *, is_own: bool) -> Generator[None]:
        """Note for each integration when it got its settings, and whether it had them at another index before.

        A slot is the beginning of a line: the digest of receiver and kind, and the index. An integration that a member
        lacks is not taken for new, as that member may be of another installation.
        """
        times_ns: dict[str, dict[str, int]] = defaultdict(dict)
        for slot, settings, at_ns in (line.rsplit(" ", 2) for line in lines):
            times_ns[slot][settings] = max(int(at_ns), times_ns[slot].get(settings, 0))
        in_receivers = {
            (slot.partition(" ")[0], settings) for slot in times_ns for settings in times_ns[slot]
        }
        for slot, health in self._integrations():
            if is_own or slot in times_ns:
                settings = _short_digest(health.config)
                saved_ns = times_ns[slot].get(settings, self._clock.now_ns())
                health.changed_ns = max(saved_ns, health.changed_ns)
                health.has_moved = (
                    settings not in times_ns[slot] and (slot.partition(" ")[0], settings) in in_receivers
                )
            yield

    def _present_lines(self) -> Generator[None, None, list[str]]:
        lines = []
        for slot, health in self._integrations():
            lines.append(f"{slot} {_short_digest(health.config)} {health.changed_ns}")
            yield
        return lines

    def _integrations(self) -> Iterator[tuple[str, Health]]:
        """Each integration of the active configuration, with the beginning of its line."""
        coordinator = self._coordinator
        records = [
            (health.index, health)
            for receiver in coordinator.config.receivers
            for health in coordinator.health(receiver.name)
        ]
        for index, health in records:
            yield f"{name_digest(health.receiver, health.kind)} {index}", health


def _short_digest(config: IntegrationConfig) -> str:
    """The settings have secrets. Sixteen bits show nearly every change, and are too few to confirm a guess."""
    return settings_digest(config)[:4]
