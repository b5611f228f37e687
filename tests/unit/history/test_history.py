"""What a node on virtual time remembers of what happened, and what becomes of that when its disk fails."""

import asyncio
import json
import random
import sqlite3
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from amfast._ext.alerts.fingerprint import alert_hash
from amfast.events import Silenced
from amfast.history import history as module
from amfast.history.batch import EventRow
from amfast.history.event_format import EventFormatter
from amfast.history.history import in_order
from amfast.history.query import NoHistory
from amfast.model.labels import Labels
from amfast.model.silence import Silence
from amfast.model.timestamp import NS
from amfast.runtime.slices import exhaust
from tests.support.alert_restarts import at_once
from tests.support.alert_side import post
from tests.support.alerts import alert
from tests.support.histories import Entry, NodeWithHistory, run_node
from tests.support.history_entries import HOUR_S, instances, kinds, long_text, silence

# What is kept


def test_the_history_of_an_alert_says_when_it_fired_and_who_was_notified(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        post(node.app.store, alert(ends=600, alertname="HostDown", instance="a"))
        await node.clock.sleep(HOUR_S)
        entries = await node.entries("filter=instance=a")
        assert kinds(entries) == ["notified", "ended", "notified", "fired"]
        assert [entry.get("reason") for entry in entries] == [
            "all alerts resolved",
            None,
            "first notification",
            None,
        ]
        notified_resolved, _, notified, fired = entries
        assert notified["group"]["labels"] == {"alertname": "HostDown"}
        assert notified["group"]["receiver"] == {"name": "team"}
        assert notified["integration"] == {"name": "webhook", "index": 0}
        assert (notified["firing"], notified["resolved"], notified["alerts"][0]["state"]) == (1, 0, "firing")
        assert (notified_resolved["firing"], notified_resolved["resolved"]) == (0, 1)
        assert [body["status"] for _, body in node.people.notifications] == ["firing", "resolved"]
        assert (
            fired["alerts"][0]["fingerprint"] == node.people.notifications[0][1]["alerts"][0]["fingerprint"]
        )

    run_node(main, tmp_path)


def test_large_silences_are_put_into_words_by_a_thread_one_at_a_time(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        worded: list[object] = []

        async def run(work: Callable[[], int]) -> int:
            worded.append(work)
            return work()

        for size in (100_000, 100, 100_000, 100_000):
            silence(node, "pod", long_text(size, 1))
        assert node.app._history is not None
        rows = await node.app._history._rows(node.app._history._waiting, run)
        assert (len(worded), len(rows)) == (3, 1 + 4)  # The first entry is that of the start.

    run_node(main, tmp_path)


def test_one_event_gives_an_entry_for_each_silence_that_mutes_its_alert() -> None:
    event_format = EventFormatter()
    alerts = [{"alertname": "A", "message": long_text(size, 1)} for size in (100_000, 20)]
    silences = tuple([Silence(one, (), 0, NS, 0, "ops", "node drain", {}) for one in ("a", "b", "c")])
    for labels in alerts:
        event_format.add(0, Silenced(silences, [alert_hash(labels)]))
    exhaust(event_format.silenced())
    assert [list(row.alerts) for row in event_format.rows()] == [list(map(alert_hash, alerts))] * 3


def test_a_silence_has_one_entry_for_all_alerts_that_it_muted_whatever_others_did() -> None:
    event_format = EventFormatter()
    first, second, third = (Silence(one, (), 0, NS, 0, "ops", one, {}) for one in ("a", "b", "c"))
    alerts: list[Labels] = [{"alertname": str(number)} for number in range(4)]
    both = (first, second)
    for at_ns, (by, labels) in enumerate(zip((both, (second,), both, (third, first)), alerts, strict=True)):
        event_format.add(at_ns, Silenced(by, [alert_hash(labels)]))
    exhaust(event_format.silenced())
    hashes = [alert_hash(labels) for labels in alerts]
    found = {json.loads(f"{{{row.details[1:]}}}")["by"]["silence"]: row for row in event_format.rows()}
    assert {name: set(row.alerts) for name, row in found.items()} == {
        "a": {hashes[0], hashes[2], hashes[3]},
        "b": {hashes[0], hashes[1], hashes[2]},
        "c": {hashes[3]},
    }
    assert [found[name].at_ns for name in "abc"] == [0, 0, 3]


def test_a_query_sees_what_is_not_written_to_the_database_yet(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        await node.clock.sleep(60)
        for number in range(3):
            post(node.app.store, alert(ends=HOUR_S, alertname=f"A{number}"))
            await node.clock.sleep(0.5)
            assert len(await node.entries("event=fired")) == number + 1

    run_node(main, tmp_path)


def test_what_happened_is_not_written_every_second_and_waits_no_longer_than_a_few(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        await node.clock.sleep(60)
        written = []
        for number in range(20):
            post(node.app.store, alert(ends=HOUR_S, alertname=f"A{number}"))
            await node.clock.sleep(1)
            written.append(node.metric("entries_total"))
        assert len(set(written)) in (4, 5)
        assert all(number + 1 - count <= 6 for number, count in enumerate(written))

    run_node(main, tmp_path)


def test_an_alert_that_is_sent_again_makes_no_entry(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        for minute in range(30):
            post(node.app.store, alert(ends=minute * 60 + 300, alertname="HostDown", instance="a"))
            await node.clock.sleep(60)
        assert kinds(await node.entries()) == ["notified", "fired"]
        assert node.metric("entries_total") == 3  # One is that of the start.

    run_node(main, tmp_path)


def test_a_failure_is_recorded_once_with_its_words_and_once_when_it_is_given_up(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        node.people.status = 503
        post(node.app.store, alert(ends=HOUR_S, alertname="HostDown", instance="a"))
        await node.clock.sleep(334)
        given_up, failed = (await node.entries("event=failed"))[-2:]
        assert (failed["triesAgain"], failed["attempts"]) == (True, 1)
        assert given_up["triesAgain"] is False
        assert given_up["attempts"] > 5
        assert "503" in failed["error"]
        assert failed["group"]["receiver"]["name"] == "team"
        assert instances(failed) == ["a"]

    run_node(main, tmp_path)


def test_what_a_silence_keeps_back_is_recorded_once_with_who_made_it(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        its_id = silence(node, "instance", "a")
        post(
            node.app.store,
            *(alert(ends=3 * HOUR_S, alertname="HostDown", instance=one) for one in ("a", "b")),
        )
        await node.clock.sleep(HOUR_S / 2)
        (entry,) = await node.entries("event=silenced")
        assert entry["by"]["silence"] == its_id
        assert (entry["by"]["createdBy"], entry["by"]["comment"]) == ("ops", "node drain")
        assert instances(entry) == ["a"]
        assert kinds(await node.entries("filter=instance=a")) == ["silenced", "silence", "fired"]
        (made,) = await node.entries("event=silence")
        assert made["silence"]["matchers"] == ['{instance="a"}']
        await node.clock.sleep(HOUR_S)
        assert kinds(await node.entries("filter=instance=a"))[0] == "notified"

    run_node(main, tmp_path)


def test_what_is_inhibited_names_the_alert_that_does_it(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        for severity in ("critical", "warning"):
            post(node.app.store, alert(ends=HOUR_S, alertname="Disk", severity=severity, instance="a"))
        await node.clock.sleep(HOUR_S / 2)
        (entry,) = await node.entries("event=inhibited")
        assert entry["by"]["rule"] == "worse"
        assert entry["by"]["labels"]["severity"] == "critical"
        assert entry["alerts"][0]["labels"]["severity"] == "warning"

    run_node(main, tmp_path)


def test_a_group_that_time_intervals_mute_is_recorded_once(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        post(node.app.store, alert(ends=2 * HOUR_S, alertname="Disk", team="night"))
        await node.clock.sleep(HOUR_S)
        (entry,) = await node.entries("event=muted")
        assert entry["by"] == {"timeIntervals": ["always"]}
        assert entry["group"]["receiver"]["name"] == "night"

    run_node(main, tmp_path)


def test_a_reload_and_a_restart_record_only_themselves(tmp_path: Path) -> None:
    async def first(node: NodeWithHistory) -> None:
        silence(node, "instance", "b", 9)
        await node.clock.sleep(2)
        for one in ("a", "b"):
            post(node.app.store, alert(ends=9 * HOUR_S, alertname="HostDown", instance=one))
        await node.clock.sleep(60)
        before = await node.entries()
        (tmp_path / "am.yml").write_text(
            (tmp_path / "am.yml").read_text().replace("group_wait: 30s", "group_wait: 31s")
        )
        node.app.reload_soon()
        await node.clock.sleep(900)
        reloaded, *others = await node.entries()
        assert (reloaded["event"], reloaded["changed"], others) == ("reloaded", True, before)
        assert kinds(before) == ["notified", "silenced", "fired", "silence"]

    async def second(node: NodeWithHistory) -> None:
        await node.clock.sleep(30)
        assert kinds(await node.entries("filter=instance=a&event=notified&event=fired")) == [
            "notified",
            "fired",
        ]

    run_node(first, tmp_path)
    run_node(second, tmp_path)


def test_after_many_alerts_at_the_start_the_memory_for_comparing_them_is_free_again(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        post(
            node.app.store, *(alert(ends=HOUR_S, number=str(n), text=long_text(400, n)) for n in range(1000))
        )
        await node.clock.sleep(10)
        assert node.metric("entries_total") > 0
        assert node.app._history._store._database._firing_since_ns is None

    run_node(main, tmp_path)


# Questions


def test_entries_are_found_by_labels_receiver_group_kind_and_time(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        post(node.app.store, alert(ends=9 * HOUR_S, alertname="HostDown", instance="a"))
        post(node.app.store, alert(ends=9 * HOUR_S, alertname="HostDown", instance="b"))
        await node.clock.sleep(HOUR_S)
        post(node.app.store, alert(ends=9 * HOUR_S, alertname="Disk", team="night", instance="c"))
        await node.clock.sleep(HOUR_S)
        assert kinds(await node.entries("receiver=night")) == ["muted", "fired"]
        assert kinds(await node.entries("receiver=nobody")) == []
        assert kinds(await node.entries('filter=instance=~"a|b"&event=notified')) == ["notified"]
        assert kinds(await node.entries("since=90m")) == ["muted", "fired"]
        assert kinds(await node.entries("until=90m")) == ["notified", "fired"]
        (notified,) = await node.entries("event=notified")
        assert instances(notified) == ["a", "b"]
        (of_b,) = await node.entries("event=notified&filter=instance!=a")
        assert (instances(of_b), of_b["firing"]) == (["b"], 1)
        of_group = await node.entries(f"group={notified['group']['id']}")
        assert kinds(of_group) == ["notified", "fired"]
        assert await node.entries("filter=alertname=None") == []

    run_node(main, tmp_path)


def test_pages_follow_each_other_without_a_gap(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        for number in range(7):
            post(node.app.store, alert(ends=9 * HOUR_S, alertname=f"A{number}", instance="a"))
            await node.clock.sleep(2)
        everything = (await node.ask())["entries"]
        seen: list[Entry] = []
        after = ""
        while after is not None:
            page = await node.ask(f"limit=3&after={after}")
            seen += page["entries"]
            after = page["next"]
        assert seen == everything
        assert kinds(seen).count("fired") == 7

    run_node(main, tmp_path)


# Bounds


def test_what_is_older_than_the_retention_goes_but_not_what_a_firing_alert_says(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        post(node.app.store, alert(ends=9 * HOUR_S, alertname="Old", instance="a"))
        await node.clock.sleep(900)
        post(node.app.store, alert(ends=9 * HOUR_S, alertname="Old", instance="b"))
        await node.clock.sleep(20)
        assert instances((await node.entries("event=fired"))[0]) == ["b"]
        assert len(await node.entries()) == 1
        await node.clock.sleep(300)
        assert instances((await node.entries("event=notified"))[0]) == ["a", "b"]

    run_node(main, tmp_path, "--history.retention=10m")


def test_the_oldest_goes_where_there_is_no_room(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        for number in range(300):
            text = long_text(20_000, number)
            post(node.app.store, alert(ends=number * 3 + 2, alertname=f"A{number}", text=text))
            await node.clock.sleep(3)
        entries = await node.entries("limit=1000")
        assert 20 < len(entries) < 500
        assert "A299" in str(entries[0]) + str(entries[1])
        assert node.metric("size_bytes") <= 1 << 20
        assert (node.data / "history.db").stat().st_size < 2 << 20

    run_node(main, tmp_path, "--history.size=1MB")


def test_alerts_that_fire_and_have_no_room_cost_the_oldest_of_them_and_not_all(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        known = []
        for number in range(60):
            text = long_text(48_000, number)
            post(node.app.store, alert(ends=9 * HOUR_S, alertname="A", instance=f"{number:02}", text=text))
            await node.clock.sleep(6)
            last = f'filter=instance="{number:02}"'
            known.append(kinds(await node.entries(last))[-1:])
        assert known == [["fired"]] * 60
        assert node.metric("size_bytes") <= 1 << 20

    run_node(main, tmp_path, "--history.size=1MB")


def test_it_can_be_switched_off(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        post(node.app.store, alert(ends=HOUR_S, alertname="A"))
        await node.clock.sleep(HOUR_S)
        assert node.app._history is None
        assert node.app._recording.to_history is None
        assert not (node.data / "history.db").exists()

    run_node(main, tmp_path, "--history.size=0")


# Files and disks that fail


def _foreign(file: Path) -> None:
    connection = sqlite3.connect(file)
    connection.executescript("CREATE TABLE photos (name); INSERT INTO photos VALUES ('cat');")
    connection.close()


def _newer(file: Path) -> None:
    connection = sqlite3.connect(file)
    connection.executescript(
        "PRAGMA application_id = 0x616D6673; PRAGMA user_version = 99; CREATE TABLE x (y);"
    )
    connection.close()


@pytest.mark.parametrize(
    ("spoil", "why"),
    [
        (lambda file: file.write_bytes(b"no database at all" * 500), "not a database"),
        (_foreign, "another program"),
        (_newer, "version 99"),
    ],
    ids=["damaged", "foreign", "newer"],
)
def test_a_file_that_cannot_be_used_is_set_aside(
    spoil: Callable[[Path], None], why: str, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    (tmp_path / "data").mkdir()
    file = tmp_path / "data" / "history.db"
    spoil(file)
    before = file.read_bytes()

    async def main(node: NodeWithHistory) -> None:
        post(node.app.store, alert(ends=HOUR_S, alertname="A"))
        await node.clock.sleep(60)
        assert kinds(await node.entries()) == ["notified", "damaged", "fired"]
        assert node.metric("set_aside_total") == 1
        assert file.with_name("history.db.aside").read_bytes() == before

    run_node(main, tmp_path)
    (logged,) = [record for record in caplog.records if "history" in record.message]
    assert why in str(vars(logged)["attrs"])


def test_a_file_that_is_damaged_while_the_node_runs_is_replaced_and_knows_what_fires(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        post(node.app.store, alert(ends=9 * HOUR_S, alertname="A", instance="a"))
        await node.clock.sleep(60)
        file = node.data / "history.db"
        history = node.app._history
        assert history is not None
        assert history._store is not None
        history._store.close()
        size = file.stat().st_size
        file.write_bytes(file.read_bytes()[:4096] + b"\xa5" * (size - 4096))
        post(node.app.store, alert(ends=9 * HOUR_S, alertname="B", instance="b"))
        await node.clock.sleep(60)
        assert node.metric("set_aside_total") == 1
        assert {"a", "b"} == {one for entry in await node.entries("event=fired") for one in instances(entry)}

    run_node(main, tmp_path)


def test_a_disk_that_fails_costs_entries_and_one_line_and_is_tried_again(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    is_full = False

    async def run(work: Callable[[], Any]) -> Any:
        if is_full:
            raise OSError("database or disk is full")
        return work()

    async def main(node: NodeWithHistory) -> None:
        nonlocal is_full
        await node.clock.sleep(10)
        is_full = True
        for number in range(5):
            post(node.app.store, alert(ends=9 * HOUR_S, alertname=f"A{number}"))
            await node.clock.sleep(60)
        assert node.metric("failing") == 1
        assert node.metric("entries_lost_total") == 5
        assert len(node.people.notifications) == 5
        with pytest.raises(NoHistory, match="disk is full"):
            await node.entries()
        is_full = False
        await node.clock.sleep(60)
        assert node.metric("failing") == 0
        gap, entry = await node.entries()
        assert (gap["event"], gap["missing"]["from"]) == ("damaged", "2027-01-15T08:00:05.000Z")
        assert (entry["event"], entry["total"]) == ("fired", 5)

    run_node(main, tmp_path, run=lambda: run)
    assert [record.message for record in caplog.records if "istory" in record.message] == [
        "The history cannot be written, events are missing from it",
        "The history is written again",
    ]


def test_a_disk_that_is_full_costs_what_came_then_and_nothing_that_was_kept(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        post(node.app.store, alert(ends=9 * HOUR_S, alertname="A", instance="a"))
        await node.clock.sleep(60.5)  # At a whole second the history might look before the flush.
        history = node.app._history
        assert history is not None
        assert history._store is not None
        connection = history._store._opened().connection
        pages = connection.execute("PRAGMA page_count").fetchone()[0]
        connection.execute(f"PRAGMA max_page_count = {pages}")
        post(node.app.store, alert(ends=9 * HOUR_S, alertname="B", instance="b", text=long_text(20_000, 1)))
        await node.clock.sleep(10)
        assert (node.metric("failing"), node.metric("entries_lost_total")) == (1, 1)
        await node.clock.sleep(60)
        assert node.metric("failing") == 0
        assert node.metric("set_aside_total") == 0
        assert [(entry["event"], instances(entry)) for entry in await node.entries()] == [
            ("damaged", []),
            ("fired", ["b"]),
            ("notified", ["a"]),
            ("fired", ["a"]),
        ]

    run_node(main, tmp_path)


def test_nobody_waits_for_a_disk_that_hangs_and_what_waits_is_bounded(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("amfast.history.history.WAITING_MAX", 3)
    works = asyncio.Event()

    async def run(work: Callable[[], Any]) -> Any:
        await works.wait()
        return work()

    async def main(node: NodeWithHistory) -> None:
        works.set()
        await node.clock.sleep(5)
        works.clear()
        for number in range(9):
            post(node.app.store, alert(ends=9 * HOUR_S, alertname=f"A{number}"))
            await node.clock.sleep(60)
        assert len(node.people.notifications) == 9
        assert node.metric("failing") == 1
        assert node.metric("entries_lost_total") == 6
        with pytest.raises(NoHistory, match="slow"):
            await node.entries()
        began_s = node.clock.elapsed_s
        await node.app.stop()
        assert node.clock.elapsed_s - began_s <= 6

    run_node(main, tmp_path, run=lambda: run)


@pytest.mark.parametrize(("steps_with_progress", "failing"), [(20, 0), (5, 1)])
def test_a_long_conversion_is_no_hang_for_as_long_as_it_gets_on(
    tmp_path: Path, steps_with_progress: int, failing: int
) -> None:
    is_converted = asyncio.Event()

    async def run(work: Callable[[], Any]) -> Any:
        await is_converted.wait()
        return work()

    async def main(node: NodeWithHistory) -> None:
        for step in range(20):
            await node.clock.sleep(3)
            node.app._history._store.converted_rows = min(step, steps_with_progress)
        assert node.metric("failing") == failing
        is_converted.set()

    run_node(main, tmp_path, run=lambda: run)


def test_a_second_node_on_the_folder_keeps_its_events_until_the_first_has_gone(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        from amfast.daemon.app import App
        from amfast.daemon.environment import Environment

        environment = Environment(run=at_once, http=node.people, history=lambda: at_once)
        second = App(node.app._options, node.clock, random.Random(2), environment)
        await second.start()
        other = NodeWithHistory(second, node.clock, node.people, node.data)
        post(second.store, alert(ends=9 * HOUR_S, alertname="A"))
        await node.clock.sleep(60)
        with pytest.raises(NoHistory, match="another process"):
            await other.entries()
        await node.app.stop()
        await node.clock.sleep(5)
        assert kinds(await other.entries()) == ["notified", "fired"]
        await second.stop()

    run_node(main, tmp_path)


@pytest.mark.parametrize("seed", range(10))
def test_a_batch_has_everything_in_the_order_in_which_it_happened(
    seed: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(module, "STEP_ITEMS", 10)
    rng = random.Random(seed)
    rows = [
        EventRow(rng.randrange(50), "silenced", None, str(number)) for number in range(rng.choice((0, 45)))
    ]
    notified = sorted((rng.randrange(50), number) for number in range(rng.choice((0, 30))))
    putting = in_order([*rows], notified)  # type: ignore[arg-type]
    steps = 0
    try:
        while True:
            next(putting)
            steps += 1
    except StopIteration as end:
        batch = end.value
    assert steps == len(rows) // 10
    together = [one for some in batch for one in (some if isinstance(some, list) else [some])]
    assert [one[0] for one in together] == sorted(one[0] for one in (*rows, *notified))
    assert sorted(map(str, together)) == sorted(map(str, (*rows, *notified)))
