"""Each firing of an alert has its own end, annotations and mutes, and is counted once."""

from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path
from typing import Any

import pytest

from amfast.programs.tool.history import describe
from tests.support.alert_side import post
from tests.support.alerts import alert
from tests.support.histories import NodeWithHistory, run_node
from tests.support.nodes import Nodes
from tests.unit.history.configs import CONFIG, DOWN


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[Nodes]:
    with Nodes(CONFIG, 2).with_histories(tmp_path) as nodes:
        yield nodes


def test_an_end_says_whether_the_sender_resolved_the_alert_or_nobody_repeated_it(nodes: Nodes) -> None:
    nodes.post(*({"alertname": name} for name in ("Resolved", "Expired", "Unsure")), ends_in_s=60)
    nodes.pass_s(59.5)
    nodes.post({"alertname": "Resolved"}, ends_in_s=0, only=0)
    nodes.post({"alertname": "Unsure"}, ends_in_s=0.3)
    nodes.pass_s(10)
    for node in range(2):
        entries = nodes.get("history?event=ended", node)["entries"]
        causes = {a["labels"]["alertname"]: a.get("endedBy") for entry in entries for a in entry["alerts"]}
        assert causes == {"Resolved": "sender", "Expired": "expiry", "Unsure": None}
    assert sorted(map(describe, entries)) == [
        "ended      Expired (expired: nobody sent it again)",
        "ended      Resolved (resolved by the sender)",
        "ended      Unsure",
    ]


@pytest.mark.parametrize("row_bytes", [1, 32_768])
def test_an_entry_shows_the_annotations_of_its_own_firing(
    row_bytes: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("amfast.history.database.FULL_BYTES", row_bytes)

    async def main(node: NodeWithHistory) -> None:
        for number, left in enumerate(("3 %", "50 %", "90 %")):
            post(node.app.store, alert(ends=number * 900 + 100, annotations={"left": left}, alertname="Disk"))
            await node.clock.sleep(900)
        entries = await node.entries()
        shown = [entry["alerts"][0]["annotations"]["left"] for entry in entries]
        assert shown == ["90 %"] * 4 + ["50 %"] * 4 + ["3 %"] * 4
        for before, entry in pairwise(entries):
            assert (await node.entries(f"limit=2&after={before['id']}"))[0] == entry

    run_node(main, tmp_path)


def annotations_by_entry(entries: list[Any]) -> list[tuple[str, Any]]:
    return [
        (entry["event"], [alert["annotations"] for alert in entry["alerts"]]) for entry in reversed(entries)
    ]


def test_a_notification_shows_the_annotations_that_it_was_sent_with(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        for left, status in (("90 %", 200), ("3 %", 200), ("2 %", 400), ("90 %", 200)):
            node.people.status = status
            post(node.app.store, alert(ends=10**6, annotations={"left": left}, alertname="Disk"))
            await node.clock.sleep(10 if left == "90 %" and not node.people.notifications else 4 * 3600 + 60)
        entries = await node.entries("limit=1000")
        sent = [[alert["annotations"] for alert in body["alerts"]] for _, body in node.people.notifications]
        assert sent == [[{"left": "3 %"}], [{"left": "90 %"}]]
        shown = annotations_by_entry(entries)
        assert [annotations for kind, annotations in shown if kind == "notified"] == sent
        assert shown[0] == ("fired", [{"left": "90 %"}])
        assert shown[2] == ("failed", [{"left": "2 %"}])
        assert not any("annotationsSent" in entry for entry in entries)

    run_node(main, tmp_path)


def test_annotations_that_changed_before_a_restart_are_shown_as_they_were_sent_after_it(
    tmp_path: Path,
) -> None:
    async def first_life(node: NodeWithHistory) -> None:
        for left in ("90 %", "3 %"):
            post(node.app.store, alert(ends=10**6, annotations={"left": left}, alertname="Disk"))
            await node.clock.sleep(5)

    async def second_life(node: NodeWithHistory) -> None:
        await node.clock.sleep(400)
        assert annotations_by_entry(await node.entries("event=notified")) == [("notified", [{"left": "3 %"}])]

    run_node(first_life, tmp_path)
    run_node(second_life, tmp_path)


def test_annotations_that_changed_before_a_kill_are_shown_as_they_were_sent_after_it(tmp_path: Path) -> None:
    def send(left: str) -> None:
        times = {
            "startsAt": "2027-01-15T08:00:30Z",
            "endsAt": "2027-01-15T08:04:30Z",
            "generatorURL": "http://prometheus/",
        }
        nodes.request("POST", "/alerts", [{"labels": DOWN, "annotations": {"left": left}, **times}])

    with Nodes(CONFIG, 1).with_histories(tmp_path) as nodes:
        send("90 %")
        nodes.pass_s(1.5)
        nodes.get("history")
        nodes.crash(0)
        nodes.start(0)
        nodes.pass_s(2)
        send("3 %")
        nodes.pass_s(200)
        shown = annotations_by_entry(nodes.get("history?event=fired&event=notified")["entries"])
    assert shown == [("fired", [{"left": "90 %"}]), ("notified", [{"left": "3 %"}])]


def test_annotations_for_which_an_entry_has_no_room_are_left_out_and_not_taken_from_another_time(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("amfast.history.sent_annotations.ENTRY_BYTES_MAX", 70)

    async def main(node: NodeWithHistory) -> None:
        for left in ("90 %", "3 %"):
            await node.clock.sleep(5)
            for disk in "ab":
                post(
                    node.app.store, alert(ends=1000, annotations={"left": left}, alertname="Disk", disk=disk)
                )
        await node.clock.sleep(60)
        ((_, annotations),) = annotations_by_entry(await node.entries("event=notified"))
        assert sorted(annotations, key=len) == [{}, {"left": "3 %"}]

    run_node(main, tmp_path)


def test_only_the_start_of_an_alert_shows_the_routes_that_took_it(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        post(node.app.store, alert(ends=1000, alertname="Disk"))
        await node.clock.sleep(60)
        notified, fired = await node.entries()
        route = {
            "group": notified["group"]["id"],
            "receiver": "team",
            "groupWait": "30s",
            "groupInterval": "5m",
        }
        assert fired["alerts"][0]["routes"] == [route]
        assert "routes" not in notified["alerts"][0]

    run_node(main, tmp_path)


def test_a_time_interval_is_recorded_once_for_each_firing_that_it_mutes_and_for_no_other(
    tmp_path: Path,
) -> None:
    config = CONFIG.replace("4h}", "4h, routes: [{mute_time_intervals: [late]}]}") + (
        "time_intervals: [{name: late, time_intervals: [{times: [{start_time: '09:00', end_time: '24:00'}]}]}]\n"
    )
    with Nodes(config, 2).with_histories(tmp_path) as nodes:
        for instance, at_s in (("before", 100), ("first", 3700), ("second", 4300), ("second", 6000)):
            nodes.until(at_s)
            nodes.post(DOWN | {"instance": instance}, ends_in_s=10_000 if instance == "first" else 700)
        nodes.until(8000)
        for instance, count in (("before", 0), ("first", 1), ("second", 2)):
            entries = nodes.get(f"history?event=muted&filter=instance={instance}")["entries"]
            assert [entry["alerts"][0]["labels"]["instance"] for entry in entries] == [instance] * count


def test_an_alert_that_one_sender_resolves_twice_while_another_still_fires_has_both_ends(
    nodes: Nodes,
) -> None:
    nodes.post(DOWN)
    nodes.until(100)
    for ended_ago_s in (0, 120):
        nodes.post(DOWN, ends_in_s=-ended_ago_s, began_s=70 + ended_ago_s)
        nodes.until(130 + ended_ago_s)
        if not ended_ago_s:
            nodes.post(DOWN, began_s=40)
            nodes.until(220)
    for node in range(2):
        entries = nodes.get("history?event=fired&event=ended", node)["entries"]
        assert [entry["event"] for entry in entries] == ["ended", "fired"] * 2


@pytest.mark.parametrize("receivers", [("nobody",), ("nobody", "page")])
def test_a_receiver_without_integrations_has_each_firing_recorded_as_silenced_once(
    receivers: tuple[str, ...], tmp_path: Path
) -> None:
    routes = ", ".join(f"{{receiver: {name}, continue: true}}" for name in receivers)
    config = CONFIG.replace("4h}", f"4h, routes: [{routes}]}}").replace(
        "receivers:", "receivers:\n- {name: nobody}"
    )
    with Nodes(config).with_histories(tmp_path) as nodes:
        nodes.silence("instance=a", for_s=9000)
        for _ in range(2):
            nodes.post(DOWN, ends_in_s=500)
            nodes.pass_s(700)
        assert len(nodes.get("history?event=silenced")["entries"]) == 2


@pytest.mark.parametrize("kind", ["silenced", "inhibited"])
def test_the_same_mute_of_a_second_firing_is_recorded(nodes: Nodes, kind: str) -> None:
    if kind == "silenced":
        nodes.silence("severity=warning", for_s=9000)
    else:
        nodes.post(DOWN | {"severity": "critical"})
    for _ in range(2):
        nodes.post(DOWN | {"severity": "warning"}, ends_in_s=200)
        nodes.pass_s(300)
    assert len(nodes.get(f"history?event={kind}")["entries"]) == 2


@pytest.mark.parametrize("is_replaced", [False, True])
def test_a_node_that_joins_or_returns_adds_nothing_to_the_counts(
    nodes: Nodes, is_replaced: bool, tmp_path: Path
) -> None:
    alerts = [DOWN | {"instance": name} for name in "abc"]
    nodes.silence("instance=c", for_s=9000)
    nodes.post(alerts[0])
    nodes.pass_s(10)
    nodes.crash(1)
    if is_replaced:
        (tmp_path / "1" / "history.db").unlink()
        nodes.nodes[1].machine.lose("everything")
    nodes.post(*alerts[1:])
    nodes.pass_s(300)
    nodes.start(1)
    nodes.pass_s(100)
    nodes.post({"alertname": "Later"})
    nodes.pass_s(100)
    for node in range(2):
        counts = nodes.get("history/counts?since=600s&steps=4", node)
        assert (sum(counts["fired"]), sum(counts["muted"])) == (4, 1)


@pytest.mark.parametrize("steps", [1, 7])
def test_nodes_that_were_down_in_turn_have_all_counted_together(nodes: Nodes, steps: int) -> None:
    for node in range(2):
        nodes.crash(node)
        nodes.post({"alertname": f"Without{node}"}, ends_in_s=100)
        nodes.pass_s(600)
        nodes.start(node)
        nodes.pass_s(600)
    counts = nodes.get(f"history/counts?since=1h&steps={steps}")
    assert (sum(counts["fired"]), sum(counts["notified"])) == (2, len(nodes.notified))


def test_ids_in_a_cluster_are_growing_numbers_that_any_node_continues_after(nodes: Nodes) -> None:
    nodes.post(DOWN, {"alertname": "Other"}, ends_in_s=30)
    nodes.pass_s(200)
    ids = [entry["id"] for entry in nodes.get("history")["entries"]]
    microseconds = [int(text) // 1000 for text in ids]
    assert microseconds == sorted(microseconds, reverse=True)
    assert len(set(ids)) == len(ids)
    assert 8 <= len(ids) < int(ids[0]) < 1 << 63
    for place, entry_id in enumerate(ids, 1):
        assert [entry["id"] for entry in nodes.get(f"history?after={entry_id}", 1)["entries"]] == ids[place:]


def test_the_history_of_an_alert_has_the_time_interval_that_muted_its_group(tmp_path: Path) -> None:
    config = """
route: {receiver: page, group_by: [alertname], routes: [{matchers: [team=db], mute_time_intervals: [always]}]}
receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]
time_intervals: [{name: always, time_intervals: [{}]}]"""
    with Nodes(config).with_histories(tmp_path) as nodes:
        nodes.post({"alertname": "Down", "team": "db"}, {"alertname": "Down", "team": "web"})
        nodes.pass_s(100)
        found = [nodes.get(f"history?event=muted&filter=team%3D{team}")["entries"] for team in ("db", "web")]
    assert list(map(len, found)) == [1, 0]
