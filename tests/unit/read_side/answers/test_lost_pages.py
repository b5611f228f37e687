"""The health check warns of a page that never arrived."""

import pytest

from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: page, group_by: [alertname], group_interval: 1m}
receivers: [{name: page, webhook_configs: [{url: "http://page/"}]}]
"""
LOSS = 'page/webhook[0] may have lost a notification in the last day: alerts of {alertname="Blip"} ended'


def blip_in_outage(nodes: Nodes, outage_s: float) -> None:
    nodes.receivers["page"].mode, mode = "fails", nodes.receivers["page"].mode
    nodes.post({"alertname": "Blip"}, ends_in_s=40)
    nodes.pass_s(outage_s)
    nodes.receivers["page"].mode = mode
    nodes.post({"alertname": "Later"}, ends_in_s=60)
    nodes.pass_s(200)


def warns(nodes: Nodes) -> set[bool]:
    """Whether each node warns of the loss."""
    answers = (nodes.get("cluster", node.index) for node in nodes.nodes)
    return {any(LOSS in warning["text"] for warning in answer["warnings"]) for answer in answers}


@pytest.mark.parametrize("count", [1, 3])
def test_each_node_warns_of_a_loss_for_a_day_despite_later_pages_and_restarts(count: int) -> None:
    with Nodes(CONFIG, count) as nodes:
        blip_in_outage(nodes, 400)
        assert warns(nodes) == {True}
        for index in range(count):
            nodes.restart(index)
            nodes.pass_s(30)
        assert warns(nodes) == {True}
        nodes.freeze_s(85_000)
        nodes.pass_s(30)
        assert warns(nodes) == {True}
        nodes.freeze_s(1400)
        nodes.pass_s(30)
        assert warns(nodes) == {False}


def test_a_page_that_outlives_a_short_outage_is_no_loss() -> None:
    with Nodes(CONFIG) as nodes:
        blip_in_outage(nodes, 60)
        assert sum(bool(notification.firing) for notification in nodes.notified) == 2
        assert warns(nodes) == {False}
