"""How much of the disk the history takes, also in the middle of a transaction, and how it gives room back."""

import contextlib
import os
import random
import sqlite3
from collections.abc import Iterator
from fnmatch import fnmatchcase
from itertools import pairwise
from pathlib import Path
from types import SimpleNamespace

import pytest

from amfast.history.files import ROOM_MIN
from amfast.history.store import HistoryStore
from tests.support.alert_side import post
from tests.support.alerts import alert
from tests.support.histories import NodeWithHistory, run_node
from tests.support.history_entries import HOUR_S, long_text
from tests.unit.history.records import ask, ended, fired, known, notified

MIB = 1 << 20


def bytes_in(folder: Path | str, pattern: str) -> int:
    """This runs at each statement, for which ``Path.rglob`` is too slow."""
    with os.scandir(folder) as entries:
        return sum(
            bytes_in(entry.path, pattern) if entry.is_dir() else entry.stat().st_size
            for entry in entries
            if entry.is_dir() or fnmatchcase(entry.name, pattern)
        )


class Disk:
    """A disk of a given size, on which the history is alone. It notes the most that the history has taken."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.size = 1000 * MIB
        self.most = 0
        self._journal = 0

    def used(self, pattern: str = "history.db*") -> int:
        return bytes_in(self.folder, pattern)

    def statvfs(self, _path: Path) -> SimpleNamespace:
        return SimpleNamespace(f_blocks=1, f_bavail=max(self.size - self.used(), 0), f_frsize=1)

    def measure(self, statement: str) -> None:
        """During a commit, the journal as it was before it stands beside the database as it is afterwards."""
        if not statement.startswith(("PRAGMA page", "PRAGMA free")):
            journal = self.used("history.db-journal")
            self.most = max(self.most, self.used() - journal + max(journal, self._journal))
            self._journal = journal


@pytest.fixture
def disk(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Disk:
    disk, connect = Disk(tmp_path), sqlite3.connect

    def watched(*arguments, **options) -> sqlite3.Connection:
        connection = connect(*arguments, **options)
        connection.set_trace_callback(disk.measure)
        return connection

    monkeypatch.setattr(os, "statvfs", disk.statvfs)
    monkeypatch.setattr(sqlite3, "connect", watched)
    return disk


@contextlib.contextmanager
def opened(disk: Disk, size_max: int = 100 * MIB) -> Iterator[HistoryStore]:
    with contextlib.closing(HistoryStore(disk.folder / "history.db", size_max)) as store:
        yield store


def fill(store: HistoryStore, count: int) -> None:
    """Write so many alerts in one batch, of which each takes 32 kB."""
    store.write([fired(at, at, text=long_text(64_000, at)) for at in range(1, count + 1)], 0)


def newest(store: HistoryStore) -> str:
    return ask(store, "event=fired")["entries"][0]["alerts"][0]["labels"]["instance"]


@pytest.mark.parametrize(("size_max", "disk_size"), [(ROOM_MIN, 1000 * MIB), (100 * MIB, 4 * MIB)])
def test_all_files_keep_to_the_size_and_to_half_of_the_disk_at_every_moment(
    disk: Disk, size_max: int, disk_size: int
) -> None:
    disk.size, dice, firing, number = disk_size, random.Random(1), [], 0
    with opened(disk, size_max) as store:
        for at_ns in range(1, 60):
            batch = []
            for _ in range(dice.choice((1, 1, 3, 40))):
                alerts = range(number, number := number + dice.randint(1, 15))
                parts = [fired(at_ns, one, text=long_text(dice.randint(10, 4000), one)) for one in alerts]
                firing += alerts
                # Old alerts end at random, so that forgetting has to write many old rows anew.
                over = [firing.pop(dice.randrange(len(firing))) for _ in range(len(alerts) // 2)]
                batch += [*parts, ended(at_ns, *over), notified(at_ns, firing[-500:], size=100)]
            store.write(batch, 0)
        assert newest(store) == str(number - 1)
    allowed = min(size_max, disk_size // 2)
    assert allowed // 2 < disk.most <= allowed


def test_forgetting_that_writes_every_row_anew_keeps_to_the_size(disk: Disk) -> None:
    """Each row has alerts that go on to fire, and one that has ended."""
    with opened(disk, MIB) as store:
        store.write([fired(1, one, text=long_text(8000, one)) for one in range(150)], 0)
        store.write([ended(2, *range(0, 150, 5)), notified(2)], 0)
        assert disk.used() > MIB // 2
        store.write([notified(4, [one for one in range(150) if one % 5], size=10)], 3)
        (entry,) = ask(store, "alerts=1000")["entries"]
        assert sum("labels" in one for one in entry["alerts"]) == known(store._opened()) == 120
    assert disk.most <= MIB


def test_one_batch_of_ten_times_the_size_leaves_its_newest_entries(disk: Disk) -> None:
    with opened(disk, MIB) as store:
        fill(store, 320)
        assert newest(store) == "320"
    assert disk.most <= MIB


def test_an_alert_that_goes_on_firing_keeps_its_labels_while_others_with_long_texts_come_and_go(
    disk: Disk,
) -> None:
    with opened(disk, MIB) as store:
        store.write([fired(1, 1)], 0)
        for number in range(2, 750):
            store.write([fired(number, number, text=long_text(4000, number)), ended(number, number)], 0)
        store.write([notified(750, [1])], 0)
        assert ask(store, "event=fired&filter=instance=2")["entries"] == []
        assert len(ask(store, "event=notified&filter=instance=1")["entries"]) == 1


def test_an_alert_that_goes_on_firing_keeps_its_labels_when_more_alerts_have_fired_than_are_kept(
    disk: Disk, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("amfast.history.database.ALERTS_MAX", 2000)
    with opened(disk) as store:
        store.write([fired(1, 1)], 0)
        storms = [range(first, first + 200) for first in range(2, 8000, 200)]
        for at_ns, (before, storm) in enumerate(pairwise(storms), 2):
            store.write([fired(at_ns, *storm), notified(at_ns), ended(at_ns, *before)], 0)
        store.write([notified(100, [1])], 0)
        assert ask(store, "event=fired&filter=instance=202")["entries"] == []
        assert len(ask(store, "event=notified&filter=instance=1")["entries"]) == 1


def test_an_alert_that_alone_would_fill_the_history_is_counted_and_displaces_nothing(disk: Disk) -> None:
    with opened(disk, MIB) as store:
        fill(store, 5)
        assert store.write([fired(6, 6, text=long_text(4 * MIB, 6))], 0).too_large == 1
        assert len(ask(store, 'filter=instance=~"[1-5]"')["entries"]) == 5
    assert disk.most <= MIB


def test_a_file_that_was_set_aside_counts_and_goes_when_the_new_one_needs_its_room(
    disk: Disk, caplog: pytest.LogCaptureFixture
) -> None:
    (disk.folder / "history.db").write_bytes(b"no database" * 50_000)
    with opened(disk, MIB) as store:
        fill(store, 2)
        assert disk.used("*.aside") == 550_000
        fill(store, 20)
    assert disk.used("*.aside") == 0
    assert disk.most <= MIB
    assert caplog.messages == ["The history that was set aside is removed to make room"]


def test_room_is_given_back_a_part_at_a_time_and_at_last_all_of_it(disk: Disk) -> None:
    with opened(disk) as store:
        fill(store, 100)
        assert not store.reclaim(4 * MIB), "it would not be enough"
        sizes = [disk.used()]
        assert sizes[0] > 3 * MIB
        while store.reclaim(0):
            sizes.append(disk.used())
            assert sizes[-1] == 0 or newest(store) == "100"
        assert len(sizes) > 4
        assert sizes == sorted(set(sizes), reverse=True)
        assert sizes[-1] == 0
        assert store.write([fired(101, 101)], 0).was_removed
        assert newest(store) == "101"


def test_after_room_was_given_back_the_journal_is_on_disk_again(disk: Disk) -> None:
    with opened(disk) as store:
        fill(store, 30)
        assert store.reclaim(0)
        connection, journals = store._opened().connection, []
        connection.set_trace_callback(lambda _statement: journals.append(disk.used("history.db-journal")))
        store.write([fired(31, 31)], 0)
        assert max(journals) > 0


def test_a_full_disk_stops_a_small_history_and_does_not_remove_it(disk: Disk) -> None:
    with opened(disk) as store:
        fill(store, 3)
        disk.size = 0
        with pytest.raises(OSError, match="nearly full"):
            store.write([fired(4, 4)], 0)
        assert newest(store) == "3"


async def storm(node: NodeWithHistory) -> None:
    for number in range(100):
        text = long_text(60_000, number)
        post(node.app.store, alert(ends=number * 3 + 2, alertname=f"A{number}", text=text))
        await node.clock.sleep(3)


def test_the_history_leaves_others_half_of_a_disk_that_is_nearly_full(
    disk: Disk, caplog: pytest.LogCaptureFixture
) -> None:
    disk.size = 2 * MIB
    run_node(storm, disk.folder, "--no-storage.alerts")
    assert MIB // 2 < disk.most <= MIB
    assert caplog.messages.count("The disk is short of room, the history keeps less") == 1


def test_a_file_system_that_does_not_say_its_size_takes_the_history_and_the_alerts(
    disk: Disk, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(os, "statvfs", lambda _path: SimpleNamespace(f_blocks=0, f_bavail=0, f_frsize=512))
    run_node(storm, disk.folder)
    assert disk.used() > 2 * MIB
    assert disk.used("alerts") > 0


def test_a_quiet_node_gives_room_back_when_others_fill_the_disk(disk: Disk) -> None:
    async def main(node: NodeWithHistory) -> None:
        await storm(node)
        await node.clock.sleep(HOUR_S)
        disk.size = disk.used()
        assert disk.size > 2 * MIB
        await node.clock.sleep(15)
        assert disk.used() <= disk.size // 2
        assert "A99" in str(await node.entries())

    run_node(main, disk.folder)


def test_a_smaller_size_holds_from_the_start_although_nothing_happens(disk: Disk) -> None:
    async def main(node: NodeWithHistory) -> None:
        await node.clock.sleep(2)
        assert MIB // 2 < disk.used() <= MIB

    run_node(storm, disk.folder, "--no-storage.alerts")
    run_node(main, disk.folder, "--no-storage.alerts", "--history.size=1MB")


def test_what_fires_is_recorded_again_after_the_whole_history_was_removed(disk: Disk) -> None:
    async def main(node: NodeWithHistory) -> None:
        post(node.app.store, alert(ends=9 * HOUR_S, alertname="A", instance="a"))
        await node.clock.sleep(60)
        assert node.app._history._store.reclaim(0)
        assert disk.used() == 0
        post(node.app.store, alert(ends=9 * HOUR_S, alertname="B", instance="b"))
        await node.clock.sleep(60)
        assert len(await node.entries('event=fired&filter=instance="a"')) == 1

    run_node(main, disk.folder)
