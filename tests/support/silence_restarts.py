"""Starts and ends a node's silences again and again over one data folder."""

import logging
from pathlib import Path

import pytest

from amfast.model.silence import MatcherSpec, Silence
from amfast.mute.silences import Silences
from amfast.storage import disk as storage
from amfast.storage.disk import MACHINE
from amfast.storage.journal import Journal
from amfast.storage.snapshot import SnapshotFile
from tests.support.alert_restarts import at_once
from tests.support.virtual import START_NS, VirtualClock

HOUR_NS = 3600 * 10**9


class Life:
    """A node's silences from a start to an end."""

    def __init__(self, folder: Path, clock: VirtualClock, disk: storage.Disk = MACHINE) -> None:
        self.clock = clock
        self.silences = Silences(
            clock=clock, retention_ns=HOUR_NS, new_id=lambda: "", log=logging.getLogger("test")
        )
        log = logging.getLogger("test")
        self.file = SnapshotFile(
            folder, "silences", self.silences, clock=clock, log=log, run=at_once, disk=disk
        )
        self.file.load()

    async def add(self, name: str) -> None:
        """Create a silence with this id, and wait until it is kept as the API does."""
        self.silences._new_id = lambda: name  # type: ignore[method-assign]
        matchers = (MatcherSpec(0, "job", name),)
        self.silences.set(Silence("", (matchers,), START_NS, START_NS + HOUR_NS, 0, "me", "why", {}))
        assert self.silences.is_write_pending
        await self.silences.wait_written()

    def ids(self) -> set[str]:
        return {silence.id for silence in self.silences.list()}

    def damages(self) -> float:
        (family,) = (one for one in self.file.metrics() if one.name == "amfast_silences_damaged_files_total")
        return float(next(iter(family.samples))[1])  # type: ignore[arg-type]


def contents_of(path: Path) -> list[bytes]:
    """What a journal holds, write by write."""
    contents: list[bytes] = []
    with path.open("rb") as file:
        assert Journal(path, pytest.fail).replay(file, contents.append).damaged_at < 0
    return contents
