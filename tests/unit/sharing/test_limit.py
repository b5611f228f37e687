"""Nodes that share alerts agree on them under --alerts.per-alertname-limit."""

from copy import replace

import pytest

from tests.sim.contract.node import ContractNode
from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: page, group_by: [alertname], group_wait: 5s, group_interval: 1m}
receivers: [{name: page, webhook_configs: [{url: 'http://page/', send_resolved: true}]}]
"""
LIMIT = 5


@pytest.fixture
def nodes(monkeypatch):
    """Three nodes, each of which has admitted other alerts at the same moment."""
    usual = ContractNode.options
    monkeypatch.setattr(
        ContractNode, "options", lambda node: replace(usual(node), alerts_per_alertname_limit=LIMIT)
    )
    with Nodes(CONFIG, 3) as cluster:
        for index in range(3):
            cluster.post(*batch(index), only=index)
        cluster.pass_s(60)
        yield cluster


def batch(number, size=2 * LIMIT):
    return [{"alertname": "PodDown", "pod": f"{number}-{position}"} for position in range(size)]


def agreed(nodes):
    """The pods whose alerts fire, which must be the same on all nodes."""
    first, *others = (
        {stored.labels["pod"] for stored in node.app.store if stored.ends_at_ns > node.now_ns()}
        for node in nodes.nodes
    )
    assert others == [first, first]
    return first


def test_a_storm_through_a_load_balancer_pages_once(nodes):
    for turn in range(1, 7):
        for number in range(3):
            nodes.post(*batch(number), only=(number + turn) % 3)
        nodes.pass_s(60)
    assert len(agreed(nodes)) == 3 * LIMIT
    assert len(nodes.notified) == 1


def test_no_node_admits_an_alert_until_fewer_than_the_limit_fire(nodes):
    for number, expected in enumerate([2 * LIMIT, LIMIT, 3 * LIMIT]):
        nodes.post(*batch(number, LIMIT), ends_in_s=0, only=0)
        nodes.pass_s(1)
        for index in range(3):
            nodes.post(*batch(f"new {number} at {index}"), only=index)
        nodes.pass_s(1)
        assert len(agreed(nodes)) == expected


def test_nodes_agree_after_restarts_and_replacements(nodes):
    before = agreed(nodes)
    for change in (nodes.crash, nodes.start, nodes.restart, nodes.replace):
        for index in range(3):
            change(index)
            nodes.pass_s(3)
    nodes.pass_s(300)
    assert agreed(nodes) == before
    assert len(nodes.notified) == 1


def test_nodes_agree_however_many_replacements_admit_alerts_before_they_have_learnt_the_others(nodes):
    for turn in range(6):
        index = turn % 3
        nodes.crash(index)
        nodes.nodes[index].machine.lose("everything")
        nodes.nodes[index].start()
        while not nodes.nodes[index].serving:
            nodes.pass_s(0.0001)
        nodes.post(*batch(f"replacement {turn}"), only=index)
        nodes.pass_s(70)
    assert len(agreed(nodes)) > 3 * LIMIT
    pages = len(nodes.notified)
    nodes.pass_s(600)
    assert len(nodes.notified) == pages


@pytest.mark.parametrize(
    "steps",
    [
        "restart 0",
        "replace 0",
        "crash 0, start 0",
        "stop 0, stop 1, start 0, start 1",
        "replace 0, replace 1",
    ],
)
def test_nodes_agree_after_restarts_while_a_member_is_away(nodes, steps):
    before = agreed(nodes)
    for step in f"stop 2, {steps}".split(", "):
        change, index = step.split()
        if change == "stop":
            nodes.loop.at(nodes.loop.now_us, nodes.nodes[int(index)].stop, lambda: None)
        else:
            getattr(nodes, change)(int(index))
        nodes.pass_s(20)
    assert [{stored.labels["pod"] for stored in node.app.store} for node in nodes.nodes[:2]] == [before] * 2


@pytest.mark.parametrize(("size", "before"), [(1, 0), (3, 50)])
def test_a_limit_that_is_added_or_lowered_stops_a_runaway_rule(size, before, monkeypatch):
    usual, limit = ContractNode.options, before
    monkeypatch.setattr(
        ContractNode, "options", lambda node: replace(usual(node), alerts_per_alertname_limit=limit)
    )
    with Nodes(CONFIG, size) as nodes:
        nodes.post(*batch(0, 300))
        nodes.pass_s(70)
        limit = LIMIT
        for index in range(size):
            nodes.restart(index)
            nodes.pass_s(20)
        nodes.post(*batch(0, 300))
        nodes.pass_s(70)
        counts = {len(node.app.store) for node in nodes.nodes}
        assert len(counts) == 1
        assert LIMIT <= counts.pop() <= size * LIMIT
