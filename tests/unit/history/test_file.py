"""The file of the history: what goes and what stays when the oldest goes."""

from collections.abc import Iterable
from pathlib import Path

import pytest

from amfast.history.database import Database
from amfast.history.lookups import serve
from amfast.history.query import HistoryQuery
from amfast.history.reading import Reader
from amfast.history.store import HistoryStore
from tests.support.histories import answer_of
from tests.unit.history.records import ROOM, ask, ended, fired, known, notified


def test_the_end_of_a_write_is_synced_so_that_a_power_cut_does_not_take_it_back(database: Database) -> None:
    full = 2
    assert database.connection.execute("PRAGMA synchronous").fetchone() == (full,)


def test_a_damaged_row_that_a_question_comes_upon_has_the_file_set_aside(tmp_path: Path) -> None:
    store = HistoryStore(tmp_path / "history.db", ROOM)
    store.write([fired(1, 10)], 0)
    store._opened().connection.execute("UPDATE entries SET said = x'28b52ffd00'")
    with pytest.raises(OSError, match="damaged"):
        ask(store)
    assert "damaged" in store.write([fired(2, 10, 11)], 0).trouble
    assert [entry["total"] for entry in ask(store)["entries"]] == [2]
    assert store.write([], 0).trouble == ""
    store.close()


# What goes


def entries(database: Database, keep_from_ns: int = 0) -> list[tuple[str, list[str]]]:
    reader = Reader(database.connection)
    found = answer_of(lambda lookup: serve(reader, lookup, keep_from_ns), HistoryQuery(limit=1000))
    return [
        (entry["event"], [alert["labels"]["instance"] for alert in entry["alerts"]])
        for entry in found["entries"]
    ]


@pytest.fixture
def database(tmp_path: Path) -> Iterable[Database]:
    database = Database(tmp_path / "history.db", ROOM)
    yield database
    database.close()


def test_what_an_alert_says_stays_as_long_as_it_fires_or_an_entry_is_about_it(database: Database) -> None:
    database.write([fired(1, 10, 11, 12), notified(2, [10, 11, 12])], 0)
    database.write([ended(3, 11), notified(4, [10, 12], [11])], 0)
    database.write([ended(5, 10)], 0)
    database.write([notified(6, [12], [10])], 0)
    database.write([notified(7, [12])], 5)
    assert entries(database, 5) == [("notified", ["12"]), ("notified", ["10", "12"]), ("ended", ["10"])]
    assert known(database) == 2
    database.write([notified(8, [12])], 7)
    assert entries(database, 7) == [("notified", ["12"])] * 2
    assert known(database) == 1


def test_an_alert_that_comes_and_goes_for_ever_is_kept_once_of_the_past(database: Database) -> None:
    for at_ns in range(10, 1000, 10):
        database.write([ended(at_ns, 5), fired(at_ns + 1, 5), notified(at_ns + 2, [5])], at_ns - 50)
    assert known(database) < 15


@pytest.mark.parametrize("ends", [True, False])
def test_what_alerts_say_is_kept_of_so_many_that_searches_stay_quick(
    ends: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("amfast.history.database.ALERTS_MAX", 50)
    database = Database(tmp_path / "history.db", ROOM)
    for at_ns in range(10, 3000, 10):
        database.write([fired(at_ns, at_ns, text="x" * 40_000), notified(at_ns, [at_ns])], 0)
        if ends:
            database.write([ended(at_ns + 1, at_ns)], 0)
        assert known(database) < 100
    assert ("fired", ["2990"]) in entries(database)
    assert len(entries(database)) > 50
    database.close()


def test_forgetting_costs_what_goes_and_not_what_stays(tmp_path: Path) -> None:
    steps = {}
    for count in (20, 400):
        database = Database(tmp_path / f"{count}.db", ROOM)
        for at_ns in range(1, count):
            database.write([fired(at_ns, at_ns), notified(at_ns, [at_ns], size=33_000)], 0)
        steps[count] = 0

        def step(count: int = count) -> int:
            steps[count] += 1
            return 0

        database.connection.set_progress_handler(step, 1)
        database.write([notified(count, [1])], 3)
        database.close()
    assert steps[400] < 1.2 * steps[20]


def test_after_a_restart_only_those_are_news_that_did_not_fire_before(tmp_path: Path) -> None:
    file = tmp_path / "history.db"
    first = Database(file, ROOM)
    first.write([fired(1, 10, 11, 12)], 0)
    first.write([ended(2, 11)], 0)
    first.close()
    second = Database(file, ROOM)
    second.write([fired(1, 10, may_be_known=True)], 0)
    second.write([fired(1, 11, 12, may_be_known=True), fired(3, 13, may_be_known=True)], 0)
    assert entries(second) == [
        ("fired", ["13"]),
        ("ended", ["11"]),
        ("fired", ["11"]),  # Entries go by their time.
        ("fired", ["10", "11", "12"]),
    ]
    second.close()
