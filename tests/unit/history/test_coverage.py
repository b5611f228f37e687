"""Every answer from the history says of which times it has a record."""

import sqlite3
from collections.abc import Iterator
from copy import replace
from pathlib import Path

import pytest

from amfast.history import extent, history
from amfast.history.extent import NOT_WRITTEN, Extent, Progress, coverage_of
from amfast.model.coverage import NOT_RUNNING, Coverage, Gap
from amfast.model.members import Unasked
from amfast.model.span import Span
from amfast.model.timestamp import NS
from tests.support.alert_side import post
from tests.support.alerts import alert
from tests.support.histories import NodeWithHistory, run_node
from tests.support.history_entries import long_text
from tests.support.nodes import Nodes
from tests.unit.history.one_pager import CONFIG

DOWN = {"alertname": "Down"}


@pytest.fixture
def single(tmp_path: Path) -> Iterator[Nodes]:
    with Nodes(CONFIG).with_histories(tmp_path) as nodes:
        yield nodes


def coverage(nodes: Nodes, target: str = "history", node: int = 0) -> Coverage:
    stated = Coverage.from_json(nodes.get(target, node)["coverage"])
    assert stated is not None
    return stated


def kill_for(nodes: Nodes, seconds: float, *indexes: int) -> None:
    for index in indexes:
        nodes.crash(index)
    nodes.pass_s(seconds)
    for index in indexes:
        nodes.start(index)
    nodes.pass_s(30)


@pytest.mark.parametrize("route", ["history", "history/counts"])
def test_a_new_node_covers_only_the_time_since_its_start(single: Nodes, route: str) -> None:
    of_day = coverage(single, f"{route}?since=24h")
    assert (of_day.gaps, of_day.is_complete) == ((), False)
    assert 29 <= (single.nodes[0].now_ns() - of_day.since_ns) / NS <= 31
    assert coverage(single, f"{route}?since=20s").is_complete


@pytest.mark.parametrize("route", ["history", "history/counts"])
def test_what_a_killed_node_had_not_written_is_a_gap_also_after_a_restart(single: Nodes, route: str) -> None:
    single.pass_s(3600)
    single.post(DOWN)
    single.pass_s(11)
    notified_ns = single.nodes[0].now_ns() - NS
    kill_for(single, 60, 0)
    single.restart(0)
    stated = coverage(single, route)
    assert stated.gaps[0].reason == NOT_WRITTEN
    assert notified_ns - 11 * NS < stated.gaps[0].since_ns <= notified_ns
    assert stated.covers(stated.since_ns, notified_ns - 11 * NS)
    assert not stated.covers(notified_ns, notified_ns + NS)
    assert len(single.get("history?event=damaged")["entries"]) == 1


def test_a_node_that_is_killed_while_idle_loses_five_minutes_at_most(single: Nodes) -> None:
    single.pass_s(3000)
    kill_for(single, 10, 0)
    (gap,) = coverage(single).gaps
    assert gap.until_ns - gap.since_ns <= history.IDLE_NS + 11 * NS
    assert coverage(single, "history?since=20s").is_complete


def test_downtime_is_a_gap_and_no_damage_also_in_the_file_of_an_earlier_version(
    single: Nodes, tmp_path: Path
) -> None:
    for is_earlier in (False, True):
        single.loop.at(single.loop.now_us, single.nodes[0].stop, lambda: None)
        single.pass_s(100)
        if is_earlier:
            connection = sqlite3.connect(tmp_path / "0" / "history.db")
            connection.executescript("DROP TABLE extent; PRAGMA user_version = 3")
            connection.close()
        single.start(0)
        single.pass_s(30)
        gaps = [(round((gap.until_ns - gap.since_ns) / NS), gap.reason) for gap in coverage(single).gaps]
        assert gaps == [(100, NOT_RUNNING)] * (1 + is_earlier)
    assert single.get("history?event=damaged")["entries"] == []


def test_a_history_that_was_removed_for_its_room_says_so_after_a_restart(single: Nodes) -> None:
    single.get("history")
    assert single.nodes[0].app.history_store.reclaim(1)
    kill_for(single, 10, 0)
    (entry,) = single.get("history?event=damaged")["entries"]
    assert entry["error"] == "it was removed, as the disk was full"
    assert not coverage(single, "history?since=35s").is_complete


def test_a_time_in_which_the_node_ran_without_a_history_is_not_called_a_stop(
    single: Nodes, monkeypatch: pytest.MonkeyPatch
) -> None:
    single.get("history")
    with monkeypatch.context() as patch:
        options = replace(single.nodes[0].options(), history_size=0)
        patch.setattr(single.nodes[0], "options", lambda: options)
        single.restart(0)
        single.pass_s(100)
    single.restart(0)
    single.pass_s(30)
    single.restart(0)
    single.pass_s(30)
    off, stopped = coverage(single).gaps
    assert "switched off" in off.reason
    assert stopped.reason == NOT_RUNNING


def test_events_that_were_dropped_leave_a_gap(single: Nodes, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(history, "WAITING_MAX", 2)
    single.post(*({"alertname": name} for name in "abcde"))
    single.pass_s(20)
    assert [gap.reason for gap in coverage(single).gaps] == ["more happened than could be written"]


def test_a_gap_of_one_node_is_covered_by_the_record_of_another(tmp_path: Path) -> None:
    with Nodes(CONFIG, 2).with_histories(tmp_path) as nodes:
        nodes.crash(1)
        nodes.pass_s(20)
        without_peer = coverage(nodes, "history?since=30s")
        assert (without_peer.gaps, without_peer.unasked, without_peer.is_complete) == ((), ("node1",), False)
        nodes.start(1)
        nodes.pass_s(30)
        assert coverage(nodes, "history?since=70s", 1).is_complete
        kill_for(nodes, 60, 0, 1)
        assert [gap.reason for gap in coverage(nodes).gaps] == [NOT_WRITTEN]


@pytest.mark.parametrize("flag", ["--history.size=1MB", "--history.retention=2m"])
def test_what_is_pruned_is_not_covered(flag: str, tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        times = []
        for number in range(100):
            times.append(node.clock.now_ns())
            post(
                node.app.store,
                alert(ends=number * 3 + 2, alertname=f"A{number}", text=long_text(20_000, number)),
            )
            await node.clock.sleep(3)
        answer = await node.ask("event=fired&limit=1000")
        stated = Coverage.from_json(answer["coverage"])
        assert stated is not None
        assert 5 < sum(at_ns >= stated.since_ns for at_ns in times) <= len(answer["entries"]) < 100

    run_node(main, tmp_path, flag)


def test_the_oldest_of_too_many_gaps_become_one() -> None:
    kept = Extent()
    for start in range(10, 3000, 10):
        kept = kept.after(Progress(start, start + 5))
    assert len(kept.gaps) == extent.GAPS_MAX
    assert all(span.until_ns - span.since_ns == 5 for span in kept.spans())


def test_pages_together_cover_what_each_does_and_say_so_in_a_sentence() -> None:
    first = Coverage(0, (Gap(60 * NS, 90 * NS, NOT_RUNNING),))
    second = Coverage(NS, (Gap(60 * NS, 120 * NS, NOT_RUNNING),), ("am-1",))
    assert first.shared_with(second).sentence() == (
        "The history begins at 1970-01-01T00:00:01Z; it has a gap from 1970-01-01T00:01:00Z to "
        "1970-01-01T00:02:00Z (the node was not running); am-1 could not be asked."
    )


def test_a_member_that_has_left_for_good_takes_nothing_from_the_coverage():
    left, lost = Unasked("a", "it left", is_retired=True), Unasked("b", "it is lost", is_lost=True)
    assert coverage_of({"c": Extent(0, 10)}, [left], Span(0, 10), 10).is_complete
    assert coverage_of({"c": Extent(0, 10)}, [left, lost], Span(0, 10), 10).unasked == ("b",)


@pytest.mark.parametrize("route", ["history", "history/counts"])
def test_a_filter_has_a_gap_until_the_alerts_that_have_lost_their_labels_are_over(
    single: Nodes, route: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("amfast.history.database.ALERTS_MAX", 50)
    filtered = f"{route}?since=60s&filter=alertname=Down"
    single.post(DOWN)
    single.pass_s(60)
    single.post(*({"alertname": "Storm", "host": str(host)} for host in range(100)), ends_in_s=60)
    single.pass_s(3600)
    (gap,) = coverage(single, filtered).gaps
    assert "no room for the labels" in gap.reason
    assert coverage(single, f"{route}?since=60s").is_complete
    single.post(DOWN, ends_in_s=0)
    single.pass_s(600)
    assert not coverage(single, filtered).is_complete
    single.pass_s(600)
    assert coverage(single, filtered).is_complete


def test_a_filter_finds_the_silence_of_an_alert_however_many_others_have_fired_since(
    single: Nodes, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("amfast.history.chosen_alerts.LABEL_BYTES_MAX", 1000)
    single.post(DOWN | {"site": "a"})
    single.pass_s(10)
    single.silence("alertname=Down", for_s=600)
    for wave in range(3):
        single.pass_s(10)
        single.post(*({"alertname": "Pod", "site": "a", "pod": f"{wave}-{pod}"} for pod in range(300)))
    single.pass_s(10)
    assert len(single.get("history?filter=site=a&event=silence")["entries"]) == 1


def test_the_notifications_of_both_sides_of_a_partition_are_counted(tmp_path: Path) -> None:
    with Nodes(CONFIG, 2).with_histories(tmp_path) as nodes:
        heal = nodes.cut_off(0)
        nodes.pass_s(60)
        for _ in range(3):
            nodes.post(DOWN, ends_in_s=400)
            nodes.pass_s(900)
        heal()
        nodes.pass_s(300)
        assert len({notification.node for notification in nodes.notified}) == 2
        assert nodes.get("history/counts?steps=1")["notified"] == [len(nodes.notified)]


def test_the_alerts_that_fire_through_a_replacement_of_all_nodes_are_not_counted_again(
    tmp_path: Path,
) -> None:
    with Nodes(CONFIG, 2).with_histories(tmp_path) as nodes:
        nodes.post(DOWN)
        nodes.pass_s(3600)
        for index in range(2):
            nodes.replace(index)
            nodes.pass_s(60)
            nodes.post(DOWN, began_s=nodes.now_s - 30)
        nodes.post({"alertname": "New"}, began_s=10)
        nodes.pass_s(60)
        assert nodes.get("history/counts?steps=1&since=30m")["fired"] == [1]


def test_a_member_that_is_back_on_its_folder_under_another_name_has_not_departed() -> None:
    hour_ns = 3600 * NS
    witness = Extent(0, 3 * hour_ns).with_member("10.0.0.1:9094", hour_ns)
    back = Extent(0, 3 * hour_ns, (Gap(hour_ns, hour_ns + 20 * NS, NOT_WRITTEN),))
    period = Span(0, 3 * hour_ns)
    assert coverage_of({"a": witness, "10.0.0.2:9094": back}, [], period, 3 * hour_ns).departed == ()
    alone = coverage_of({"a": witness}, [], period, 3 * hour_ns)
    assert Coverage.from_json(alone.as_json()) == alone
    assert alone.sentence().endswith(
        "10.0.0.1:9094 has been gone since 1970-01-01T01:00:00Z, with the record of its attempts."
    )


def test_a_node_that_restarts_just_after_it_saw_a_member_go_is_not_that_member() -> None:
    hour_ns = 3600 * NS
    restart = Gap(hour_ns + 12 * NS, hour_ns + 20 * NS, NOT_WRITTEN)
    witness = Extent(0, 3 * hour_ns, (restart,)).with_member("a", hour_ns)
    assert coverage_of({"b": witness}, [], Span(0, 3 * hour_ns), 3 * hour_ns).departed == (("a", hour_ns),)
