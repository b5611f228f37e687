"""A group records why alerts have ended before it told anybody that they fired."""

from collections.abc import Iterator
from pathlib import Path
from unittest.mock import patch

import pytest

from amfast.notify.unannounced import Departures
from tests.support.nodes import Nodes
from tests.unit.read_side.explain.questions import CONFIG, NOBODY, OTHER, PAGE, THIRD, fire, of_notifications


@pytest.fixture(params=[1, 2], ids=["alone", "cluster"])
def nodes(tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Nodes]:
    with Nodes(CONFIG, request.param, "chat pager lead").with_histories(tmp_path) as nodes:
        yield nodes


def recorded(nodes: Nodes) -> list[tuple[str, str, int]]:
    entries = nodes.get("history?event=unannounced")["entries"]
    return sorted((entry["cause"], entry["setting"], entry["total"]) for entry in entries)


def test_alerts_with_one_cause_share_an_entry_that_is_listed_only_on_request(nodes: Nodes) -> None:
    nodes.post(PAGE, OTHER, THIRD, ends_in_s=10)
    nodes.pass_s(60)
    assert recorded(nodes) == [("group_wait", "30s", 3)]
    assert "unannounced" not in {entry["event"] for entry in nodes.get("history")["entries"]}


def test_each_cause_of_a_flush_has_its_entry_and_a_notified_alert_has_none(nodes: Nodes) -> None:
    nodes.silence("instance=b", for_s=60)
    nodes.post(PAGE, OTHER, ends_in_s=200)
    nodes.pass_s(100)
    nodes.post(THIRD, ends_in_s=50)
    nodes.pass_s(300)
    assert recorded(nodes) == [("group_interval", "5m", 1), ("held_back", "5m", 1)]


def test_no_cause_is_sought_for_the_end_of_a_notified_alert(tmp_path: Path) -> None:
    with (
        Nodes(CONFIG, 1, "chat pager lead").with_histories(tmp_path) as nodes,
        patch("amfast.notify.pipeline.Departures", wraps=Departures) as departures,
    ):
        nodes.post(PAGE, ends_in_s=200)
        nodes.pass_s(400)
        assert nodes.notified[-1].resolved
        assert not departures.called


def test_a_resolution_that_its_sender_repeats_is_not_unannounced(nodes: Nodes) -> None:
    nodes.post(OTHER)
    fire(nodes, PAGE, 100)
    for since_end_s in (300, 600, 900):
        nodes.pass_s(300)
        nodes.post(PAGE, began_s=since_end_s + 100, ends_in_s=-since_end_s)
    assert recorded(nodes) == []


@pytest.mark.parametrize("severity", ["page", "chat"])
def test_an_alert_that_was_silenced_after_its_page_is_not_unannounced(nodes: Nodes, severity: str) -> None:
    nodes.post(PAGE | {"severity": severity}, ends_in_s=400)
    nodes.pass_s(100)
    nodes.silence("instance=a", for_s=3600)
    nodes.post(OTHER | {"severity": severity})
    nodes.pass_s(600)
    assert recorded(nodes) == []


@pytest.mark.usefixtures("without_sharing")
def test_a_node_whose_flush_has_missed_an_alert_records_nothing_if_a_peer_has_sent_it(tmp_path: Path) -> None:
    with Nodes(CONFIG, 2, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.post(PAGE, ends_in_s=40, only=0)
        nodes.pass_s(20)
        nodes.post(PAGE, began_s=20, ends_in_s=20, only=1)
        nodes.pass_s(100)
        assert nodes.notified
        assert recorded(nodes) == []


def test_without_such_a_record_explain_does_not_guess(nodes: Nodes, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Departures, "record", lambda *_: None)
    nodes.pass_s(400)
    fire(nodes, PAGE, 10)
    nodes.pass_s(60)
    assert of_notifications(nodes) == [f"{NOBODY}the cause is not known."]


def test_a_repeated_resolution_of_an_unannounced_alert_adds_no_entry(nodes: Nodes) -> None:
    fire(nodes, PAGE, 20)
    for since_end_s in (12, 24, 36):
        nodes.pass_s(12)
        nodes.post(PAGE, began_s=since_end_s + 20, ends_in_s=-since_end_s)
    nodes.pass_s(60)
    assert recorded(nodes) == [("group_wait", "30s", 1)]


def test_a_group_that_a_reload_has_made_after_the_end_does_not_blame_its_wait(nodes: Nodes) -> None:
    nodes.post(OTHER)
    nodes.pass_s(100)
    fire(nodes, PAGE, 20)
    nodes.pass_s(5)
    nodes.config = CONFIG.replace("group_interval: 5m", "group_interval: 6m")
    nodes.reload()
    nodes.pass_s(60)
    assert recorded(nodes) == []


def test_a_reload_that_keeps_the_route_keeps_the_cause(nodes: Nodes) -> None:
    fire(nodes, PAGE, 10)
    nodes.pass_s(5)
    nodes.reload()
    nodes.pass_s(60)
    assert recorded(nodes) == [("group_wait", "30s", 1)]
