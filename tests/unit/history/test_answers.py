"""Answers of the history are true and bounded: after a kill, with damage, on a quiet node, and for large groups."""

import contextlib
import json
import random
import shutil
import sqlite3
import tracemalloc
from pathlib import Path
from unittest.mock import Mock

import pytest

from amfast.history import answers, reading
from amfast.history.database import Database
from amfast.history.descriptions import Describe, Descriptions
from amfast.history.query import HistoryQuery
from amfast.history.store import DamageError, HistoryStore
from amfast.model.wire import unpack
from tests.support.alert_side import post
from tests.support.alerts import alert
from tests.support.histories import NodeWithHistory, answer_of, run_node
from tests.support.history_entries import HOUR_S, instances, kinds, long_text, silence
from tests.support.nodes import Nodes
from tests.unit.history.configs import CONFIG
from tests.unit.history.records import ROOM, ask, ended, fired, known, notified


@pytest.mark.parametrize("count", [3, 150])
def test_a_start_after_a_kill_records_no_silence_again(count: int, tmp_path: Path) -> None:
    with Nodes(CONFIG).with_histories(tmp_path) as nodes:
        for number in range(count):
            nodes.silence(f"instance={number}", for_s=HOUR_S)
        nodes.pass_s(60)
        before = nodes.get("history?limit=1000")["entries"]
        nodes.crash(0)
        nodes.start(0)
        nodes.pass_s(20)
        gap, started, *others = nodes.get("history?limit=1000")["entries"]
        assert (gap["event"], started["event"], others) == ("damaged", "started", before)
        assert nodes.nodes[0].app._history._written_count == 2


def test_the_history_of_an_alert_has_a_silence_that_was_made_before_it_fired(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        silence(node, "instance", "a")
        await node.clock.sleep(100)
        post(node.app.store, alert(starts=100, updated=100, ends=200, alertname="Down", instance="a"))
        await node.clock.sleep(5)
        assert kinds(await node.entries("filter=instance=a")) == ["fired", "silence"]

    run_node(main, tmp_path)


def test_the_history_of_an_alert_has_what_happened_around_it_while_it_fired(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        node.app.reload_soon()
        await node.clock.sleep(10)
        post(node.app.store, alert(starts=10, updated=10, ends=200, alertname="Down", instance="a"))
        await node.clock.sleep(5)
        silences = [silence(node, "instance", name) for name in "ab"]
        await node.clock.sleep(5)
        for one in silences:
            node.app.silences.expire(one)
        await node.clock.sleep(5)
        (tmp_path / "am.yml").write_text("route: [")
        node.app.reload_soon()
        await node.clock.sleep(HOUR_S)
        node.app.reload_soon()
        await node.clock.sleep(5)
        for query in ("filter=instance=a", "receiver=team"):
            entries = (await node.entries(query))[::-1]
            assert kinds(entries) == [
                "fired",
                "silence",
                "silence",
                "reloaded",
                "notified",
                "ended",
                "notified",
            ]
            assert [(one["silence"]["state"], instances(one)) for one in entries[1:3]] == [
                ("active", ["a"]),
                ("expired", ["a"]),
            ]
            assert "am.yml" in entries[3]["error"]
        assert kinds(await node.entries()).count("reloaded") == 3
        assert await node.entries("filter=instance=b") == []

    run_node(main, tmp_path)


def test_a_notification_says_how_many_attempts_it_took(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        node.people.status = 503
        post(node.app.store, alert(ends=HOUR_S, alertname="Down"))
        await node.clock.sleep(60)
        node.people.status = 200
        await node.clock.sleep(90)
        (entry,) = await node.entries("event=notified")
        assert entry["attempts"] == node.app._counts.of("webhook", "team").requests > 5

    run_node(main, tmp_path)


# Retention


def test_a_quiet_node_forgets_on_time_and_keeps_the_labels_of_what_fires(tmp_path: Path) -> None:
    async def first(node: NodeWithHistory) -> None:
        post(node.app.store, alert(ends=9 * HOUR_S, alertname="Old", instance="a"))
        await node.clock.sleep(620)
        assert kinds((await node.ask())["entries"]) == ["notified"]
        await node.clock.sleep(30)
        connection = node.app.history_store._opened().connection
        assert connection.execute("SELECT count(*) FROM entries").fetchone() == (0,)

    async def second(node: NodeWithHistory) -> None:
        post(node.app.store, alert(ends=9 * HOUR_S, alertname="Old", instance="b"))
        await node.clock.sleep(620)
        assert [(one["event"], instances(one)) for one in await node.entries()] == [("notified", ["a", "b"])]

    run_node(first, tmp_path, "--history.retention=10m")
    run_node(second, tmp_path, "--history.retention=10m")


def test_a_resolution_that_a_peer_has_notified_costs_no_labels_of_what_fires_here(tmp_path: Path) -> None:
    with contextlib.closing(Database(tmp_path / "history.db", ROOM)) as database:
        database.write([fired(1, 10, 11), ended(2, 11), notified(3, [], [10, 11])], 0)
        database.write([], 4)
        assert known(database) == 1


# Memory


def test_an_export_of_a_large_group_takes_little_memory_and_is_complete(tmp_path: Path) -> None:
    store, alerts = HistoryStore(tmp_path / "history.db", ROOM), range(1, 5001)
    store.write(
        [fired(1, *alerts, text="x" * 100), *(notified(at, alerts, size=1) for at in range(2, 62))], 0
    )
    tracemalloc.start()
    page = ask(store, "limit=1000&alerts=10000")
    peak = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()
    assert peak < 25 << 20
    assert [len(entry["alerts"]) for entry in page["entries"]] == [5000, 5000]
    following = ask(store, f"limit=1000&alerts=10&after={page['next']}")
    assert (len(following["entries"]), following["next"]) == (59, None)
    store.close()


def test_an_old_notification_is_described_without_reading_the_firings_after_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    store = HistoryStore(tmp_path / "history.db", ROOM)
    for at in range(10, 410, 10):
        store.write([fired(at, 1, 2, text=f"{at:20000}"), notified(at + 1, [1, 2]), ended(at + 2, 1, 2)], 0)
    verified = Mock(wraps=reading.verified)
    monkeypatch.setattr(reading, "verified", verified)
    for at in (20, 200, 400):
        verified.reset_mock()
        versions = unpack(store.serve(Describe([1, 2], [], [at + 1] * 2), 0), Descriptions).versions
        assert [int(json.loads(each.text)["annotations"]["text"]) for each in versions] == [at, at]
        assert verified.call_count <= 6
    store.close()


def test_large_annotations_shorten_the_page_and_at_last_the_entry(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(answers, "PAGE_BYTES_MAX", 100_000)
    monkeypatch.setattr("amfast.history.descriptions.DETAIL_BYTES_MAX", 25_000)
    store = HistoryStore(tmp_path / "history.db", ROOM)
    batch = [fired(1, *range(100, 200), text="x" * 10_000), fired(2, 1, text="x" * 30_000)]
    store.write([*batch, *(fired(at, at, text="x" * 10_000) for at in range(3, 50))], 0)
    entries, after = [], ""
    while after is not None:
        page = ask(store, f"limit=1000&alerts=1000&after={after}")
        assert len(json.dumps(page)) < 150_000
        entries, after = entries + page["entries"], page["next"]
    assert [entry["total"] for entry in entries] == [1] * 48 + [100]
    assert entries[-2]["alerts"][0]["annotations"] == {}
    assert 5 < len(entries[-1]["alerts"]) < 15
    store.close()


# Damage


def everything(store: HistoryStore) -> list[str]:
    found = answer_of(lambda lookup: store.serve(lookup, 0), HistoryQuery(limit=1000))
    return [json.dumps(entry) for entry in found["entries"]]


def test_zeros_anywhere_in_the_file_are_found_or_harmless_and_mostly_cost_one_row(tmp_path: Path) -> None:
    original = tmp_path / "whole.db"
    for at in range(1, 16):
        with contextlib.closing(HistoryStore(original, ROOM)) as store:
            store.write([fired(at, at, text=long_text(3000, at)), notified(at, [at], size=6000)], 0)
    with contextlib.closing(HistoryStore(original, ROOM)) as store:
        whole = everything(store)
    costs = []
    for place in random.Random(1).sample(range(4096, original.stat().st_size, 512), 30):
        file = Path(shutil.copy(original, tmp_path / "history.db"))
        with file.open("r+b") as opened:
            opened.seek(place)
            opened.write(bytes(512))
        with contextlib.closing(HistoryStore(file, ROOM)) as store:
            try:
                assert everything(store) == whole, place
            except DamageError:
                assert store.write([], 0).trouble
                left = everything(store)
                costs.append(len(set(whole).difference(left)))
                assert all(one in whole or '"alerts": []' in one for one in left), place
    assert len(costs) > 15
    assert sorted(costs)[len(costs) * 8 // 10] == 2


def test_damage_is_logged_and_shown_in_every_answer(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    async def main(node: NodeWithHistory) -> None:
        for name in "abc":
            post(node.app.store, alert(ends=9 * HOUR_S, alertname=name, instance=name))
            await node.clock.sleep(100)
            node.app.history_store.close()  # The next entries begin another row.
        file = node.data / "history.db"
        file.write_bytes(file.read_bytes().replace(b'{"alertname":"b"}', bytes(17)))
        gap, *others = await node.entries("event=damaged&event=notified")
        assert gap["missing"]["from"] < "2027-01-15T08:01:40" < gap["missing"]["to"] < "2027-01-15T08:03:21"
        assert [instances(one) for one in others] == [["c"], ["a"]]
        assert kinds(await node.entries("filter=instance=x")) == ["damaged"]

    run_node(main, tmp_path)
    (line,) = [record.message for record in caplog.records if "history" in record.message]
    assert line == "The history is damaged, going on with what can be read of it"


def test_a_file_from_before_the_checksums_is_read_and_its_damage_is_found(tmp_path: Path) -> None:
    file = tmp_path / "history.db"
    for at in (1, 2):
        with contextlib.closing(HistoryStore(file, ROOM)) as store:
            store.write([fired(at, at), notified(at, [at], size=at * 600)], 0)
            whole = everything(store)
    with contextlib.closing(sqlite3.connect(file)) as old:
        old.executescript(
            "ALTER TABLE entries DROP checksum; ALTER TABLE alerts DROP checksum; PRAGMA user_version = 2;"
        )
    unconverted = file.read_bytes()
    with contextlib.closing(HistoryStore(file, ROOM)) as store:
        assert everything(store) == whole
    file.write_bytes(unconverted.replace(b"x" * 1200, b"x" * 688 + bytes(512)))
    with contextlib.closing(HistoryStore(file, ROOM)) as store:
        with pytest.raises(DamageError):
            everything(store)
        store.write([], 0)
        assert everything(store) == whole[2:]
