"""How soon a page is sent when members die, stop or restart."""

import pytest

from tests.support.fallbacks import DOWN, REFUSED, A, pager_down
from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: page, group_wait: 0s, group_interval: 5m}
receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]
"""


def until_first(nodes: Nodes, node: int) -> float:
    """Let time pass until a node knows that it is the first, and return that time."""
    while nodes.metric("alertmanager_peer_position", node):
        nodes.pass_s(0.1)
    return nodes.elapsed_s


def stop(nodes: Nodes, node: int) -> None:
    nodes.loop.at(nodes.loop.now_us, nodes.nodes[node].stop, lambda: None)


@pytest.mark.parametrize("dead", [1, 2])
def test_a_waiting_page_is_sent_as_soon_as_gossip_knows_that_the_members_before_are_dead(dead):
    with Nodes(CONFIG, 3) as nodes:
        for node in range(dead):
            nodes.crash(node)
        nodes.post(A)
        assert until_first(nodes, dead) < 15 * dead - 1
        nodes.pass_s(1)
        assert [sent.node for sent in nodes.notified] == [dead]
        nodes.pass_s(60)
        assert len(nodes.notified) == 1


def test_nodes_that_move_up_together_stay_a_peer_timeout_apart():
    with pager_down(3, extra="") as (nodes, pager, _):
        nodes.hosts["pager"].respond(DOWN, node=1)
        pager.outage = None
        nodes.crash(0)
        nodes.post(A)
        moved_s = until_first(nodes, 1)
        nodes.until_elapsed(moved_s + 15)
        assert not pager.arrived
        nodes.until_elapsed(moved_s + 18)
        assert len(pager.arrived) == 1


def test_a_member_that_goes_does_not_prolong_a_peer_wait():
    with Nodes(CONFIG, 3) as nodes:
        nodes.receivers["page"].cut_off = {0}
        nodes.post(A)
        nodes.pass_s(10)
        stop(nodes, 2)
        nodes.until_elapsed(17)
        assert [sent.node for sent in nodes.notified] == [1]


@pytest.mark.parametrize("is_delivered", [True, False])
def test_the_next_node_sends_only_what_a_member_that_leaves_has_not(is_delivered):
    with Nodes(CONFIG, 3) as nodes:
        nodes.receivers["page"].cut_off = set() if is_delivered else {0}
        nodes.post(A)
        nodes.pass_s(0.01)
        stop(nodes, 0)
        nodes.until_elapsed(4)
        assert [sent.node for sent in nodes.notified] == [0 if is_delivered else 1]
        nodes.pass_s(60)
        assert len(nodes.notified) == 1


def test_the_peer_wait_of_a_fallback_ends_with_that_of_its_primary():
    with pager_down(2) as (nodes, pager, sms):
        pager.outage = REFUSED
        nodes.crash(0)
        nodes.post(A)
        assert until_first(nodes, 1) < 13
        nodes.pass_s(1)
        assert len(sms.arrived) == 1


def test_pages_are_sent_once_and_within_seconds_during_a_quick_rolling_restart():
    with Nodes(CONFIG.replace("group_wait", "group_by: [n], group_wait"), 3, settle_timeout_s=60.0) as nodes:
        for step, node in enumerate((2, 1, 0) * 2, 1):
            nodes.restart(node)
            nodes.post({"n": str(step)})
            nodes.pass_s(4)
            assert len(nodes.notified) == step
        nodes.pass_s(60)
        assert len(nodes.notified) == 6
