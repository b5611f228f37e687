"""The numbers for the chart of the history agree with its entries, at any node."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from amfast.history import counting, rows
from amfast.history.query import Counting
from amfast.model.members import NONSENSE
from amfast.model.wire import pack
from tests.support.nodes import Nodes
from tests.unit.history.one_pager import CONFIG

FLAPPING = {"alertname": 'Flap "ping"', "instance": "a"}


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[Nodes]:
    with Nodes(CONFIG, 3).with_histories(tmp_path) as nodes:
        yield nodes


def flap(nodes: Nodes, times: int) -> None:
    """Let an alert fire for one minute of every five."""
    for _ in range(times):
        nodes.post(FLAPPING, ends_in_s=60)
        nodes.pass_s(300)


def test_every_node_counts_each_event_once_and_names_the_noisiest_alerts(nodes: Nodes) -> None:
    nodes.silence("instance=c", for_s=3600)
    nodes.post(*({"alertname": "Down", "instance": name} for name in "bc"))
    flap(nodes, 3)
    for node in range(3):
        found = nodes.get("history/counts?since=1050s&steps=7", node)
        assert found["fired"] in ([3, 0, 1, 0, 1, 0, 0], [0, 3, 0, 1, 0, 1, 0])
        assert [sum(found[name]) for name in ("notified", "failed", "muted")] == [4, 0, 1]
        assert [tuple(one.values()) for one in found["noisiest"]] == [
            ('Flap "ping"', 3, 1, 3),
            ("Down", 2, 2, 1),
        ]
        assert found["since"] < found["knownSince"] < found["until"]
    found = nodes.get("history/counts?filter=instance=b")
    assert [sum(found[name]) for name in counting.SERIES] == [1, 1, 0, 0]


def test_each_group_that_is_asked_for_has_its_own_numbers_at_every_node(nodes: Nodes) -> None:
    nodes.post(*({"alertname": "Down", "instance": name} for name in "bc"), ends_in_s=3600)
    flap(nodes, 2)
    nodes.post(FLAPPING)
    nodes.pass_s(20)
    flapping, down = (group["id"] for group in nodes.get("alerts/groups/summary")["groups"])
    asked = f"history/counts?since=700s&steps=2&group={down}&group={flapping}&group={down}&group=none"
    for node in range(3):
        assert nodes.get(asked, node)["groups"] == {down: [2, 0], flapping: [1, 2], "none": [0, 0]}
    assert nodes.get(f"{asked}&filter=instance=b")["groups"][down] == [1, 0]


def test_the_failures_of_all_nodes_add_up_and_a_dead_node_is_named(nodes: Nodes) -> None:
    nodes.receivers["page"].mode = "fails"
    nodes.post(FLAPPING)
    nodes.pass_s(50)
    listed = nodes.get("history?event=failed")["entries"]
    assert sum(nodes.get("history/counts")["failed"]) == len(listed) >= 3
    nodes.crash(2)
    assert [one["node"] for one in nodes.get("history/counts")["cluster"]["unasked"]] == ["node2"]


def test_a_node_that_stops_counting_says_how_far_back_it_has_come(
    nodes: Nodes, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(rows.EntryBlock, "size", property(lambda _: 1 << 20, lambda *_: None), raising=False)
    flap(nodes, 4)
    whole = nodes.get("history/counts")
    monkeypatch.setattr(counting, "WORK_MAX", 3)
    part = nodes.get("history/counts")
    assert 0 < sum(part["fired"]) < sum(whole["fired"]) == 4
    assert part["knownSince"] > whole["knownSince"]


@pytest.mark.parametrize(
    "wrong", [{"since_ns": 1e99}, {"series": {}}, {"series": {"fired": []}}, {"groups": []}, {"groups": [[]]}]
)
def test_a_malformed_reply_is_nonsense(wrong: dict[str, object]) -> None:
    question = Counting((), 0, 1, 1, ["a"])
    series = {name: [0] for name in counting._lengths(question)}
    fields = {"since_ns": 0, "series": series, "noisiest": [], "groups": [[0]], "failing": {}}
    assert counting.counts_in(question, pack(fields)).groups == [[0]]
    with pytest.raises(NONSENSE):
        counting.counts_in(question, pack(fields | wrong))


def test_a_notification_that_a_new_node_inherits_does_not_make_its_time_known(tmp_path: Path) -> None:
    with Nodes(CONFIG.replace("false", "true"), 2).with_histories(tmp_path) as nodes:
        for name in ("Early", "Late"):
            nodes.post({"alertname": name}, ends_in_s=600)
            nodes.pass_s(1800)
        for node in range(2):
            nodes.replace(node)
            nodes.pass_s(120)
        found = nodes.get("history/counts?since=2h")
    assert (sum(found["notified"]), found["knownSince"][11:19]) == (2, "09:00:30")
