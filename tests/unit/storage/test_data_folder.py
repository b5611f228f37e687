"""Who writes a data directory: one process at a time, and a second one once the first has gone."""

import os
from pathlib import Path

import pytest

from amfast.model.errors import AmfastError
from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import NS
from amfast.mute.silences import Silences
from amfast.runtime.tasks import Tasks
from amfast.storage.alerts import AlertsFile, Contents, Restored
from amfast.storage.atomic_files import take_folder
from amfast.storage.folder import POLL_S, DataFolder
from amfast.storage.snapshot import SnapshotFile
from tests.support.alert_restarts import LOG, at_once
from tests.support.alert_side import make_store, post
from tests.support.alerts import alert
from tests.support.crashes import open_files
from tests.support.virtual import START_NS, VirtualClock, run_virtual

INTERVAL_S = 900


class Process:
    """A node's silences and alerts over a folder."""

    def __init__(self, path: Path, clock: VirtualClock, *, keeps_alerts: bool = True) -> None:
        self.silences = Silences(clock=clock, retention_ns=3600 * NS, new_id=lambda: "", log=LOG)
        self.store = make_store(clock)
        file = SnapshotFile(path, "silences", self.silences, clock=clock, log=LOG, run=at_once)
        contents = Contents(
            self.store.dump, self.store.restore, lambda: iter(()), lambda: iter(()), lambda *_: None
        )
        alerts = AlertsFile(path, contents, clock=clock, log=LOG, run=at_once)
        self.folder = DataFolder(
            path,
            [file],
            alerts,
            keeps_alerts=keeps_alerts,
            take=take_folder,
            run=at_once,
            clock=clock,
            log=LOG,
        )
        self.tasks = Tasks(clock)

    async def start(self) -> Process:
        self.folder.open()
        self.restored = await self.folder.restore_alerts()
        self.folder.begin(self.tasks, INTERVAL_S)
        return self

    async def stop(self) -> bool:
        await self.tasks.cancel()
        done = await self.folder.finish(with_alerts=True)
        self.folder.close()
        return done

    async def add(self, name: str) -> None:
        """Create a silence, and post an alert."""
        self.silences._new_id = lambda: name  # type: ignore[method-assign]
        matchers = (MatcherSpec(0, "job", name),)
        self.silences.set(Silence("", (matchers,), START_NS, START_NS + 3600 * NS, 0, "me", "why", {}))
        await self.silences.wait_written()
        post(self.store, alert(i=name, ends=3600))

    @property
    def known(self) -> tuple[set[str], int]:
        """The silences, and how many alerts."""
        return {one.id for one in self.silences.list()}, len(self.store)


def names(path: Path) -> set[str]:
    return {one.name for one in path.iterdir()}


def test_silences_and_alerts_are_written_again_and_again_and_at_the_end(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        first = await Process(tmp_path, clock).start()
        await first.add("a")
        await clock.sleep(INTERVAL_S + 1)
        assert names(tmp_path) == {"silences", "alerts"}
        await first.add("b")
        assert await first.stop()
        again = await Process(tmp_path, clock).start()
        assert again.known == ({"a", "b"}, 2)
        await again.stop()

    run_virtual(main)


def test_a_node_that_starts_while_another_one_runs_writes_once_that_one_has_gone(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        first = await Process(tmp_path, clock).start()
        await first.add("a")
        await clock.sleep(61)
        second = await Process(tmp_path, clock).start()
        assert second.known == ({"a"}, 1)
        await second.add("b")
        await first.add("c")
        await clock.sleep(2 * INTERVAL_S)
        looking = await Process(tmp_path, clock).start()
        assert looking.known == ({"a", "c"}, 2), "the second one has written nothing"
        assert await looking.stop()
        assert await first.stop()
        await clock.sleep(POLL_S)
        await second.add("d")
        assert second.known == ({"a", "b", "c", "d"}, 3)
        await clock.sleep(61)
        looking = await Process(tmp_path, clock).start()
        assert looking.known == second.known, "all was on disk before its end"
        await looking.stop()
        assert await second.stop()
        third = await Process(tmp_path, clock).start()
        assert third.known == ({"a", "b", "c", "d"}, 3)
        await third.stop()

    run_virtual(main)


def test_a_damaged_file_is_kept_by_whose_it_is(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        first = await Process(tmp_path, clock).start()
        (tmp_path / "alerts").write_bytes(b"no file of alerts")
        second = await Process(tmp_path, clock).start()
        await second.stop()
        assert names(tmp_path) == {"alerts"}
        await first.tasks.cancel()
        first.folder.close()
        third = await Process(tmp_path, clock).start()
        assert len(names(tmp_path)) == 2
        await third.stop()

    run_virtual(main)


def test_a_node_that_waits_for_a_folder_keeps_nothing_open(tmp_path: Path) -> None:
    taken = take_folder(tmp_path)
    assert taken is not None
    before = open_files()
    assert [take_folder(tmp_path) for _ in range(3)] == [None] * 3
    assert open_files() == before
    os.close(taken)


def test_a_node_that_ends_while_another_one_runs_leaves_the_folder_to_it(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        first = await Process(tmp_path, clock).start()
        second = await Process(tmp_path, clock).start()
        await second.add("b")
        assert await second.stop()
        assert names(tmp_path) == set()
        await first.stop()

    run_virtual(main)


def test_without_a_file_of_alerts_the_one_that_is_there_goes(tmp_path: Path) -> None:
    async def main(clock: VirtualClock) -> None:
        first = await Process(tmp_path, clock).start()
        await first.add("a")
        second = await Process(tmp_path, clock, keeps_alerts=False).start()
        await clock.sleep(61)
        assert "alerts" in names(tmp_path), "which is not its own yet"
        await second.stop()
        await first.stop()
        third = await Process(tmp_path, clock, keeps_alerts=False).start()
        await clock.sleep(61)
        await third.stop()
        assert (third.known, third.restored) == (({"a"}, 0), Restored())
        assert names(tmp_path) == {"silences"}

    run_virtual(main)


def test_a_folder_that_cannot_be_written_stops_the_start(tmp_path: Path) -> None:
    (tmp_path / "data").touch()

    async def main(clock: VirtualClock) -> None:
        with pytest.raises(AmfastError, match="cannot create the data directory"):
            Process(tmp_path / "data", clock).folder.open()

    run_virtual(main)
