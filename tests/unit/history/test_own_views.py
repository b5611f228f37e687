"""A node that was stopped, frozen or cut off adds no view of its own to the history of the cluster."""

from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest

from tests.support.nodes import Nodes
from tests.unit.history.configs import CONFIG

STEADY = {"alertname": "Steady"}


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[Nodes]:
    with Nodes(CONFIG, 3).with_histories(tmp_path) as nodes:
        yield nodes


def repeat(nodes: Nodes, minutes: int, to: Sequence[int] = (0, 1, 2), since_s: float = 30) -> None:
    """Post the alert as Prometheus does."""
    for _ in range(minutes):
        for node in to:
            nodes.post(STEADY, ends_in_s=240, began_s=nodes.now_s - since_s, only=node)
        nodes.pass_s(60)


def changes(nodes: Nodes, node: int = 0, limit: int = 50) -> list[tuple[str, str]]:
    """Each start and each way of ending with its minute, the earliest first."""
    entries, following = [], ""
    while following is not None:
        page = nodes.get(f"history?event=fired&event=ended&limit={limit}{following}", node)
        entries, following = entries + page["entries"], page["next"] and f"&after={page['next']}"
    alerts = [alert for entry in reversed(entries) for alert in entry["alerts"]]
    return [(one.get("endedBy", "fired"), one.get("endsAt", one.get("startsAt"))[11:16]) for one in alerts]


@pytest.mark.parametrize("minutes", [5, 20])
def test_a_node_that_is_cut_off_does_not_make_a_steady_alert_flap(nodes: Nodes, minutes: int) -> None:
    repeat(nodes, 10)
    heal = nodes.cut_off(0)
    repeat(nodes, minutes, to=(1, 2))
    heal()
    repeat(nodes, 2)
    assert changes(nodes) == changes(nodes, 1) == [("fired", "08:00")]
    assert nodes.get("history/counts?steps=1")["fired"] == [1]
    nodes.pass_s(600)
    assert (
        changes(nodes) == changes(nodes, 2, limit=1) == [("fired", "08:00"), ("expiry", f"08:{15 + minutes}")]
    )


def test_an_expiry_that_all_nodes_have_seen_stays(nodes: Nodes) -> None:
    repeat(nodes, 10)
    nodes.pass_s(600)
    repeat(nodes, 2)
    assert changes(nodes) == [("fired", "08:00"), ("expiry", "08:13"), ("fired", "08:00")]
    assert nodes.get("history/counts?steps=1")["fired"] == [2]


def test_an_expiry_stays_that_a_dead_node_has_only_missed(nodes: Nodes) -> None:
    repeat(nodes, 10)
    nodes.crash(0)
    nodes.pass_s(600)
    repeat(nodes, 2, to=(1, 2))
    nodes.start(0)
    repeat(nodes, 2)
    assert changes(nodes) == [("fired", "08:00"), ("expiry", "08:13"), ("fired", "08:00")]


@pytest.mark.parametrize(
    ("end", "is_peer_restarted"), [(("sender", "08:30"), False), (("expiry", "08:33"), True)]
)
def test_a_node_that_returns_adds_no_second_end(
    nodes: Nodes, end: tuple[str, str], is_peer_restarted: bool
) -> None:
    repeat(nodes, 10)
    nodes.crash(0)
    repeat(nodes, 20, to=(1, 2))
    for minute in range(15 if end[0] == "sender" else 0):
        nodes.post(STEADY, ends_in_s=-60 * minute, began_s=1800 + 60 * minute, only=1)
        nodes.pass_s(60)
    nodes.pass_s(600)
    nodes.freeze_s(4700)
    nodes.pass_s(1900)
    for node in (1, 2) if is_peer_restarted else ():
        nodes.restart(node)
        nodes.pass_s(60)
    nodes.start(0)
    nodes.pass_s(900)
    assert changes(nodes) == changes(nodes, 1, limit=1) == [("fired", "08:00"), end]


def test_a_node_that_returns_takes_an_expiry_for_no_resolution_of_an_earlier_firing(nodes: Nodes) -> None:
    repeat(nodes, 1)
    nodes.post(STEADY, ends_in_s=0, began_s=60)
    nodes.pass_s(3540)
    repeat(nodes, 5, since_s=3630)
    nodes.crash(0)
    repeat(nodes, 10, to=(1, 2), since_s=3630)
    nodes.pass_s(3000)
    nodes.start(0)
    nodes.pass_s(60)
    nodes.crash(1)
    nodes.crash(2)
    nodes.pass_s(600)
    assert changes(nodes)[2:] == [("fired", "09:00"), ("expiry", "09:18")]


def test_a_process_that_was_frozen_has_a_gap(tmp_path: Path) -> None:
    with Nodes(CONFIG, 1).with_histories(tmp_path) as nodes:
        nodes.freeze_s(15)
        assert nodes.get("history")["coverage"]["gaps"] == []
        nodes.freeze_s(120)
        assert [gap["reason"] for gap in nodes.get("history")["coverage"]["gaps"]] == ["the node was paused"]


def test_two_firings_that_different_nodes_have_missed_stay_two(nodes: Nodes) -> None:
    nodes.pass_s(400)
    for away in (1, 0):
        nodes.crash(away)
        nodes.pass_s(15)
        for ends_in_s, began_s in (240, 0), (0, 20):
            for node in {0, 1, 2} - {away}:
                nodes.post(STEADY, ends_in_s=ends_in_s, began_s=began_s, only=node)
            nodes.pass_s(20)
        nodes.start(away)
        nodes.pass_s(60)
    assert [kind for kind, _ in changes(nodes)] == ["fired", "sender"] * 2
    assert len(nodes.get("history?event=fired")["entries"]) == 2
