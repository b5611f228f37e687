"""The file of an earlier release is converted once, when it is opened."""

import json
import random
import sqlite3
import subprocess
import sys
from contextlib import closing
from pathlib import Path
from typing import Any, Final

import pytest

from amfast.events import GroupInfo
from amfast.history.batch import Batch, EventRow
from amfast.history.files import ROOM_MIN, Files
from amfast.history.rows import details_from, group_json
from amfast.history.store import HistoryStore
from amfast.model.outcome_words import NEVER_ARRIVED, WAITED_FOR_PERMIT
from tests.support.histories import AS_VERSION, make_old
from tests.unit.history.records import ANSWERS, GROUP, ROOM, VECTORS, ask, fired, notified

UNSAFE: Final = {"changed": False, "error": "am.yml:2:23: the tag !hunter2 is not supported"}
SAFE: Final = {"changed": False, "error": "am.yml:2:23: this tag is not supported", "errorIsSafe": True}
WITHHELD: Final = "the reason is not shown, as an earlier version may have quoted a secret in it; see the log"
OF_FALLBACK: Final = GroupInfo(GROUP.key, GROUP.labels, "lead", name=GROUP.name)


def entry(at_ns: int, kind: str, fields: dict[str, Any], group: GroupInfo | None = None) -> EventRow:
    return EventRow(at_ns, kind, group, details_from(fields), (1,) if group else ())


def old_file(folder: Path, batch: Batch, version: int = 3) -> Path:
    file = folder / "history.db"
    with closing(HistoryStore(file, ROOM)) as store:
        store.write(batch, 0)
    make_old(file, version)
    return file


def entries_in(file: Path, query: str = "") -> list[Any]:
    """The oldest first."""
    with closing(HistoryStore(file, ROOM)) as store:
        return list(reversed(ask(store, f"limit=1000&{query}")["entries"]))


def reloads_in_rows(count: int) -> Batch:
    """So many rows, each of which has a safe error, an unsafe one, and 20 kB that cannot be compressed."""
    noise = random.Random(1)
    return [
        part
        for at_ns in range(10, 10 + 10 * count, 10)
        for part in (
            entry(at_ns, "reloaded", SAFE),
            entry(at_ns + 1, "reloaded", UNSAFE),
            entry(at_ns + 2, "notified", {"reason": noise.randbytes(20_000).hex()}, GROUP),
        )
    ]


def errors_in(file: Path) -> list[str]:
    return [one["error"] for one in entries_in(file, "event=reloaded")]


def test_a_conversion_is_logged_once_and_counts_its_rows(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level("INFO")
    with closing(HistoryStore(old_file(tmp_path, reloads_in_rows(5)), ROOM)) as store:
        ask(store)
        assert store.converted_rows > 1
    assert caplog.messages.count("Converting the history of an earlier version") == 1


def test_a_file_of_version_2_answers_as_it_did(tmp_path: Path) -> None:
    with closing(sqlite3.connect(tmp_path / "history.db")) as connection:
        connection.executescript((VECTORS / "version2.sql").read_text())
    for _ in range(2):  # The second time it is converted already.
        store = HistoryStore(tmp_path / "history.db", ROOM)
        assert not ask(store)["coverage"]["complete"]
        for query, answered in ANSWERS.items():
            if query != "now_ns":
                found = ask(store, query)
                if query.startswith(("filter", "receiver", "group")):  # These had no changes of silences.
                    found["entries"] = [one for one in found["entries"] if one["event"] != "silence"]
                if "filter" in query:  # Nor had they the time intervals that had muted the alerts.
                    found["entries"] = [one for one in found["entries"] if one["event"] != "muted"]
                assert found["entries"] == answered["entries"], query
                assert (found["next"] is None) == (answered["next"] is None), query
                if found["next"]:  # The cursors were the ids of entries.
                    following = ask(store, f"{query}&after={found['next']}")
                    assert following == ask(store, f"{query}&after={answered['next']}")
        store.close()


@pytest.mark.parametrize("version", AS_VERSION)
def test_the_error_of_a_reload_is_withheld_unless_its_entry_calls_it_safe(
    version: int, tmp_path: Path
) -> None:
    reloads = [
        entry(1, "reloaded", UNSAFE),
        entry(2, "reloaded", SAFE),
        entry(3, "reloaded", {"changed": True}),
    ]
    file = old_file(tmp_path, [*reloads], version)
    for _ in range(2):
        unsafe, safe, success = entries_in(file)
        assert (unsafe["error"], safe["error"]) == (WITHHELD, SAFE["error"])
        assert unsafe.keys() == safe.keys() == success.keys() | {"error"}


@pytest.mark.parametrize(
    "words",
    ["the node waited for its peers, and none of them notified", "the node no longer knows why it waited"],
)
def test_an_alert_that_was_lost_while_it_waited_gets_the_one_word_for_that(
    words: str, tmp_path: Path
) -> None:
    file = old_file(tmp_path, [entry(1, "failed", {"error": f"{NEVER_ARRIVED}: {words}"}, GROUP)])
    assert [one["error"] for one in entries_in(file)] == [f"{NEVER_ARRIVED}: {WAITED_FOR_PERMIT}"]


def test_another_receiver_in_the_group_of_one_that_has_failed_is_its_fallback_until_a_reload(
    tmp_path: Path,
) -> None:
    began = fired(1, 1)
    tag = f'\t{json.loads(group_json(GROUP))["id"]} "team"\n'.encode()
    failed, logged = {"error": "503"}, {"reason": "", "fromLog": True}
    batch: Batch = [
        began._replace(details=began.details.replace(b"\n", tag)),
        entry(2, "notified", logged, OF_FALLBACK),
        entry(3, "failed", failed, GROUP),
        notified(4, [1]),
        entry(5, "failed", failed, OF_FALLBACK),
        entry(6, "notified", logged, OF_FALLBACK),
        entry(7, "notified", logged, GROUP),
        entry(8, "reloaded", {"changed": True}),
        entry(9, "failed", failed, OF_FALLBACK),
    ]
    owners = [one.get("fallbackFor") for one in entries_in(old_file(tmp_path, batch))]
    assert owners == [None] * 4 + ["team"] * 2 + [None] * 3


def test_rows_that_have_the_present_form_are_not_written(tmp_path: Path) -> None:
    file = old_file(tmp_path, [part for at in range(1, 20) for part in (fired(at, at), notified(at, [at]))])
    before = file.read_bytes()
    assert len(entries_in(file)) == 38
    header_bytes = 100
    assert file.read_bytes()[header_bytes:] == before[header_bytes:]


KILLED: Final = """
import itertools, os, signal, sqlite3, sys
from pathlib import Path
from amfast.history.database import Database

def connect(*arguments, connect=sqlite3.connect, **keys):
    connection, numbers = connect(*arguments, **keys), itertools.count()
    connection.set_trace_callback(lambda _: next(numbers) == int(file.parent.name) and os.kill(os.getpid(), 9))
    return connection

sqlite3.connect = connect
for number in itertools.count():
    file = Path(sys.argv[2], str(number), "history.db")
    file.parent.mkdir()
    file.write_bytes(Path(sys.argv[1]).read_bytes())
    if not os.fork():
        Database(file, 1).close()
        os._exit(0)
    if (status := os.wait()[1]) != signal.SIGKILL:
        sys.exit(os.waitstatus_to_exitcode(status))
"""
"""This converts copies of a file, and kills the process of each one statement later, until one comes through."""


@pytest.mark.parametrize("version", AS_VERSION)
def test_a_kill_before_any_statement_of_the_conversion_loses_nothing(version: int, tmp_path: Path) -> None:
    file = old_file(tmp_path, [fired(1, 1), *reloads_in_rows(5)], version)
    (copies := tmp_path / "copies").mkdir()
    subprocess.run([sys.executable, "-c", KILLED, file, copies], check=True)
    whole = entries_in(file)
    assert errors_in(file) == [SAFE["error"], WITHHELD] * 5
    killed = list(copies.glob("*/history.db"))
    assert len(killed) > 30
    for copy in killed:
        assert entries_in(copy) == whole, copy


@pytest.mark.parametrize("version", AS_VERSION)
def test_a_conversion_keeps_within_the_size_of_the_history(
    version: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    file = old_file(tmp_path, reloads_in_rows(60), version)
    size_max = file.stat().st_size * 3 // 2
    files, sizes = Files(file, size_max), []
    connect = sqlite3.connect

    def measuring(*arguments: Any, **keys: Any) -> sqlite3.Connection:
        connection: sqlite3.Connection = connect(*arguments, **keys)
        connection.set_trace_callback(lambda _: sizes.append(files.size()))
        return connection

    monkeypatch.setattr(sqlite3, "connect", measuring)
    with closing(HistoryStore(file, size_max)) as store:
        store.write([], 0)
    assert ROOM_MIN < max(sizes) <= size_max
    assert errors_in(file) == [SAFE["error"], WITHHELD] * 60


@pytest.mark.parametrize("version", AS_VERSION)
def test_damage_costs_its_row_and_the_others_are_converted(version: int, tmp_path: Path) -> None:
    file = old_file(tmp_path, [*reloads_in_rows(3), entry(100, "reloaded", UNSAFE)], version)
    with closing(sqlite3.connect(file)) as connection, connection:
        connection.execute("UPDATE entries SET said = zeroblob(512) WHERE number = 4")
    with closing(HistoryStore(file, ROOM)) as store:
        assert "damaged" in store.write([], 0).trouble
    assert errors_in(file) == [SAFE["error"], WITHHELD] * 2 + [WITHHELD]
