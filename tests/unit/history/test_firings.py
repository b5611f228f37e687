"""Each firing of an alert has its own end, annotations and mutes, and is counted once."""

from __future__ import annotations

import json
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path

import pytest

from amfast.history import lookups
from amfast.history.descriptions import Describe
from amfast.tool.history import describe
from tests.support.alert_side import post
from tests.support.alerts import alert
from tests.support.histories import Node, run_node
from tests.support.nodes import Nodes
from tests.unit.history.test_cluster import CONFIG, DOWN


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

    async def main(node: Node) -> None:
        for number, left in enumerate(("3 %", "50 %", "90 %")):
            post(node.app.store, alert(ends=number * 900 + 100, annotations={"left": left}, alertname="Disk"))
            await node.clock.sleep(900)
        entries = await node.entries()
        shown = [entry["alerts"][0]["annotations"]["left"] for entry in entries]
        assert shown == ["90 %"] * 4 + ["50 %"] * 4 + ["3 %"] * 4
        for before, entry in pairwise(entries):
            assert (await node.entries(f"limit=2&after={before['id']}"))[0] == entry

    run_node(main, tmp_path)


def test_nodes_of_the_last_release_describe_alerts_and_have_them_described(nodes: Nodes) -> None:
    text = '{"labels":{}}'
    reply = json.dumps([[[7, text]], {}, False]).encode()
    assert lookups.details_in(Describe([7, 7], [], [1, 2]), reply)[0] == {(7, 1): text, (7, 2): text}
    nodes.post(DOWN)
    nodes.pass_s(2)
    nodes.get("history")
    store = nodes.nodes[0].app.history_store
    (alert_hash,) = next(store._opened()._reader.alerts_rows()).hashes()
    asked = lookups.lookup_in(b'["Describe",[%d],[]]' % alert_hash)
    assert json.loads(dict(json.loads(store.serve(asked, 0))[0])[alert_hash])["labels"] == DOWN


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
