"""For how long the resolution of an alert waits if it expires while its reports may not have reached the node."""

import pytest

from tests.support.lost_posts import lose_posts
from tests.support.nodes import Nodes
from tests.support.services.hosts import DOWN
from tests.unit.notify.one_group import config_of, got, got_at, nodes_of, post

CONFIG = config_of(repeat_interval="12h", routes="[{matchers: [i=z], receiver: sms}]")
LIFE_S, HOUR_S = 60, 3600


def cluster(count: int = 2) -> Nodes:
    """Node 1 joins node 0, which has no ``--cluster.peer`` for it. Only node 0 reaches the pager."""
    nodes = nodes_of(CONFIG, count=count, peer_timeout_s=1.0)
    nodes.flags |= {"cluster_share_alerts": True, "cluster_peer": nodes.nodes[-1].options().cluster_peer}
    nodes.hosts["pager"].respond(DOWN, node=1)
    return nodes


def report(nodes: Nodes, only: int | None = None) -> None:
    """Post ``a`` as Prometheus does, and have it notified."""
    nodes.post({"i": "a"}, ends_in_s=LIFE_S, only=only)
    nodes.pass_s(5)


def hear_senders(nodes: Nodes, seconds: int) -> None:
    """Keep posting an alert of another receiver, so that no node counts as cut off."""
    for _ in range(0, seconds, 10):
        post(nodes, "z")
        nodes.pass_s(10)


def stop(nodes: Nodes, index: int) -> None:
    nodes.loop.at(nodes.loop.now_us, nodes.nodes[index].stop, lambda: None)


def assert_resolved_at(nodes: Nodes, due_s: float, within_s: float = 15) -> None:
    """Most of a long wait is skipped, since idle nodes cost CPU too."""
    if (skipped_s := due_s - 60 - nodes.elapsed_s) > 600:
        nodes.freeze_s(skipped_s)
    nodes.until_elapsed(due_s - 1)
    assert got(nodes) == ["a"]
    nodes.pass_s(1 + within_s)
    assert got(nodes) == ["a", "-a"]


@pytest.mark.parametrize("starts", [1, 2])
def test_a_saved_alert_leaves_the_list_and_is_resolved_an_hour_after_the_latest_start(starts):
    with cluster(1) as nodes:
        report(nodes)
        for _ in range(starts):
            started_s = nodes.elapsed_s
            nodes.restart(0)
            nodes.pass_s(120)
        assert nodes.get("alerts") == []
        assert_resolved_at(nodes, started_s + HOUR_S)


def test_a_copy_is_resolved_an_hour_after_the_start_of_a_member():
    with cluster() as nodes:
        report(nodes, only=1)
        nodes.replace(1)
        nodes.pass_s(120)
        assert_resolved_at(nodes, 5 + HOUR_S)


def test_a_copy_is_resolved_when_a_lost_member_answers():
    with cluster() as nodes:
        report(nodes, only=1)
        heal = nodes.cut_off(0)
        hear_senders(nodes, 80)
        nodes.freeze_s(2 * HOUR_S)
        hear_senders(nodes, 30)
        assert got(nodes) == ["a"]
        heal()
        hear_senders(nodes, 40)
        assert got(nodes) == ["a", "-a"]


def test_a_copy_is_resolved_when_the_health_check_no_longer_misses_a_lost_member():
    nodes = cluster()
    nodes.flags["cluster_reconnect_timeout_s"] = 2.0 * HOUR_S
    with nodes:
        report(nodes, only=1)
        nodes.crash(1)
        hear_senders(nodes, 80)
        assert_resolved_at(nodes, 5 + 2 * HOUR_S, within_s=360)


@pytest.mark.parametrize("has_left", [True, False], ids=["removed", "ceased to share"])
def test_a_copy_is_resolved_an_hour_after_its_member_was_removed_or_has_ceased_to_share(has_left):
    with cluster() as nodes:
        report(nodes, only=1)
        if has_left:
            stop(nodes, 1)
        else:
            nodes.flags["cluster_share_alerts"] = False
            nodes.restart(1)
        nodes.pass_s(120)
        assert_resolved_at(nodes, 5 + HOUR_S)


# A node that is cut off


def test_a_node_that_has_lost_members_and_senders_resolves_an_hour_after_the_end():
    with cluster() as nodes:
        report(nodes)
        nodes.crash(1)
        nodes.pass_s(120)
        assert_resolved_at(nodes, LIFE_S + HOUR_S, within_s=1)


def test_the_resolution_waits_for_150_seconds_after_a_sender_is_back():
    with cluster() as nodes:
        report(nodes)
        nodes.crash(1)
        nodes.until_elapsed(200)
        hear_senders(nodes, 80)
        assert_resolved_at(nodes, 200 + 150, within_s=1)


def test_the_resolution_waits_for_150_seconds_after_a_member_is_back():
    with cluster() as nodes:
        report(nodes)
        nodes.crash(1)
        nodes.until_elapsed(100)
        nodes.start(1)
        assert_resolved_at(nodes, 100 + 150, within_s=2)


def test_a_member_that_has_stopped_regularly_is_not_lost():
    with cluster() as nodes:
        report(nodes)
        stop(nodes, 1)
        assert_resolved_at(nodes, LIFE_S)


def test_a_node_that_is_cut_off_sends_a_resolution_that_a_sender_has_posted():
    with nodes_of(config_of(group_interval="1m"), count=2) as nodes:
        report(nodes)
        nodes.post({"i": "a"}, ends_in_s=0, began_s=5)
        nodes.crash(1)
        assert_resolved_at(nodes, 61, within_s=1)


def test_another_resolution_does_not_close_the_incident_of_an_alert_that_a_cut_off_node_holds():
    with cluster() as nodes:
        post(nodes, "b")
        report(nodes)
        nodes.crash(1)
        nodes.pass_s(200)
        post(nodes, "-b")
        nodes.pass_s(30)
        assert got(nodes) == ["a b"]
        report(nodes)
        nodes.pass_s(10)
        assert got(nodes) == ["a b", "a -b"]


# Posts that a member has lost


def test_the_resolution_waits_until_no_member_has_lost_a_post_for_the_life_of_a_report():
    with cluster() as nodes:
        nodes.post({"i": "a"}, ends_in_s=100)
        nodes.pass_s(5)
        lose_posts(nodes, 120, node=1)
        assert_resolved_at(nodes, 65 + 100, within_s=1)


def test_posts_that_keep_being_lost_hold_the_resolution_for_an_hour():
    with cluster(1) as nodes:
        nodes.post({"i": "a"}, ends_in_s=1200)
        nodes.pass_s(5)
        for _ in range(5):
            lose_posts(nodes, 60)
            nodes.freeze_s(800)
        lose_posts(nodes, 60)
        assert_resolved_at(nodes, 1200 + HOUR_S, within_s=1)


def test_lost_posts_do_not_hold_back_a_resolution_that_a_sender_has_posted():
    with nodes_of(config_of(group_interval="2m")) as nodes:
        nodes.post({"i": "a"}, ends_in_s=240)
        lose_posts(nodes, 60)
        nodes.post({"i": "a"}, ends_in_s=0, began_s=60)
        nodes.pass_s(1)
        lose_posts(nodes, 120)
        assert got(nodes) == ["a", "-a"]


def test_lost_posts_do_not_hold_back_the_resolution_of_an_alert_that_was_posted_once():
    with nodes_of(config_of(more="global: {resolve_timeout: 1m}")) as nodes:
        assert nodes.request("POST", "/alerts", [{"labels": {"i": "a"}}])[0] == 200
        nodes.pass_s(30)
        lose_posts(nodes, 60)
        assert got_at(nodes) == [(1, "a"), (61, "-a")]
