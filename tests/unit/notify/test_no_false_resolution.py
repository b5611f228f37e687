"""A group is not called resolved because of something that the node itself has put off, or cannot know."""

import pytest

from tests.support.lost_posts import lose_posts
from tests.support.nodes import Nodes

ROUTE = """
route: {receiver: team, group_by: [alertname], group_wait: 5s, group_interval: 30s}
receivers: [{name: team, webhook_configs: [{url: http://page/}]}]
"""
WITH_RULE = (
    ROUTE + "inhibit_rules: [{source_matchers: [severity=critical], target_matchers: [severity=warning]}]"
)
A, B = ({"alertname": "CrashLoop", "severity": "warning", "pod": pod} for pod in "ab")
LIFE_S = 240


def said(nodes: Nodes) -> list[tuple[int, int]]:
    """How many firing and resolved alerts each message had."""
    return [(len(sent.firing), len(sent.resolved)) for sent in nodes.notified]


def resolve(nodes: Nodes, *alerts, only=None) -> None:
    nodes.post(*alerts, ends_in_s=0, began_s=1000, only=only)


def swap(nodes: Nodes) -> None:
    """Go on with the notification log and without saved alerts, as after Alertmanager."""
    (node,) = nodes.nodes
    nodes.crash(0)
    del node.machine.names["alerts"]
    nodes.start(0)


def test_a_group_stays_open_while_the_cold_start_holds_one_of_its_alerts():
    with Nodes(WITH_RULE) as nodes:
        nodes.post(A)
        nodes.pass_s(100)
        swap(nodes)
        nodes.post(A, B, began_s=100)
        nodes.pass_s(15)
        resolve(nodes, A)
        nodes.pass_s(120)
        assert said(nodes) == [(1, 0), (1, 1)]


@pytest.mark.parametrize(
    ("does_it_escalate", "messages"), [(True, [(1, 0), (1, 1)]), (False, [(1, 0), (0, 1)])]
)
def test_an_escalation_receiver_is_not_told_that_all_is_over_beside_an_alert_that_is_too_young(
    does_it_escalate, messages
):
    with Nodes(ROUTE, extra="receivers: {team: {min_age: 10m}}") as nodes:
        nodes.post(A)
        nodes.pass_s(700)
        nodes.post(B)
        resolve(nodes, A)
        nodes.pass_s(300)
        assert said(nodes) == [(1, 0)]
        if not does_it_escalate:
            resolve(nodes, B)
        nodes.pass_s(400)
        assert said(nodes) == messages


@pytest.mark.parametrize("is_restarted", [False, True])
def test_a_resolution_that_a_mute_has_put_off_waits_for_a_muted_alert_that_fires(is_restarted):
    with Nodes(ROUTE) as nodes:
        nodes.post(A, B)
        nodes.pass_s(10)
        nodes.silence("pod=a", for_s=200)
        nodes.silence("pod=b", for_s=1000)
        nodes.pass_s(40)
        resolve(nodes, A)
        nodes.pass_s(100)
        if is_restarted:
            nodes.restart(0)
        nodes.pass_s(600)
        assert said(nodes) == [(2, 0)]
        nodes.pass_s(400)
        assert said(nodes) == [(2, 0), (1, 1)]


@pytest.mark.parametrize("was_silenced", [False, True])
def test_a_fresh_resolution_goes_out_beside_a_muted_alert_as_with_alertmanager(was_silenced):
    with Nodes(ROUTE) as nodes:
        nodes.post(A, B)
        nodes.pass_s(10)
        if was_silenced:
            nodes.silence("pod=a", for_s=60)
        nodes.silence("pod=b", for_s=1000)
        nodes.pass_s(200)
        resolve(nodes, A)
        nodes.pass_s(31)
        assert said(nodes) == [(2, 0), (0, 1)]


def test_a_resolution_that_its_sender_repeats_after_the_mute_goes_out_as_with_alertmanager():
    with Nodes(ROUTE) as nodes:
        nodes.post(A, B)
        nodes.pass_s(10)
        nodes.silence("pod=a", for_s=200)
        nodes.silence("pod=b", for_s=10_000)
        nodes.pass_s(40)
        for ended_ago_s in range(0, 300, 60):
            nodes.post(A, ends_in_s=-ended_ago_s, began_s=1000 + ended_ago_s)
            nodes.pass_s(60)
        assert said(nodes) == [(2, 0), (0, 1)]


def test_short_alerts_in_a_row_keep_the_incident_of_an_escalation_receiver_open_for_one_min_age_and_explain_says_why():
    with Nodes(ROUTE, extra="receivers: {team: {min_age: 10m}}") as nodes:
        nodes.post(A)
        nodes.pass_s(700)
        ended_s = nodes.now_s
        for number in range(5):
            nodes.post(B | {"pod": f"b{number}"}, ends_in_s=400)
            if not number:
                resolve(nodes, A)
                nodes.pass_s(60)
                assert "where another alert may still fire" in " ".join(
                    nodes.explain("pod=a")[1][0]["sentences"]
                )
            nodes.pass_s(240)
        (waited_s,) = resolutions_s(nodes, ended_s)
        assert 600 < waited_s < 660


def test_a_resolution_that_has_waited_for_a_young_alert_does_not_go_on_waiting_for_a_muted_one():
    with Nodes(ROUTE, extra="receivers: {team: {min_age: 10m}}") as nodes:
        nodes.silence("pod=c", for_s=10_000)
        nodes.post(A, A | {"pod": "c"})
        nodes.pass_s(700)
        nodes.post(B, ends_in_s=300)
        resolve(nodes, A)
        nodes.pass_s(340)
        assert said(nodes) == [(1, 0), (0, 1)]


def test_a_resolution_that_has_waited_for_a_sender_does_not_go_on_waiting_for_a_muted_alert():
    with Nodes(ROUTE) as nodes:
        nodes.silence("pod=b", for_s=10_000)
        repeat(nodes, 120, A, B)
        nodes.restart(0)
        repeat(nodes, 3700, B)
        assert said(nodes) == [(1, 0), (0, 1)]


# A node that is cut off


def repeat(nodes: Nodes, seconds: int, *alerts, to=(None,)) -> None:
    """Post as Prometheus does, to all nodes or to some."""
    for _ in range(0, seconds, 60):
        for node in to:
            nodes.post(*alerts, ends_in_s=LIFE_S, began_s=nodes.now_s, only=node)
        nodes.pass_s(60)


def resolutions_s(nodes: Nodes, since_s: float) -> list[float]:
    return [sent.time_us / 1e6 - since_s for sent in nodes.notified if not sent.firing]


@pytest.fixture
def three():
    with Nodes(ROUTE, nodes=3) as nodes:
        repeat(nodes, 180, A)
        assert said(nodes) == [(1, 0)]
        yield nodes


def test_a_node_that_is_cut_off_closes_nothing_also_when_the_link_is_back_before_the_sender(three):
    heal = three.cut_off(0)
    repeat(three, 1200, A, to=(1, 2))
    heal()
    repeat(three, 120, A, to=(1, 2))
    repeat(three, 300, A)
    assert said(three) == [(1, 0)]


def test_its_resolution_waits_for_an_hour_at_most_and_explain_says_so(three):
    ends_s = three.now_s - 60 + LIFE_S
    three.crash(1)
    three.crash(2)
    three.pass_s(600)
    _, (about,) = three.explain("pod=a")
    assert "this node was cut off from all members and senders" in " ".join(about["sentences"])
    three.pass_s(4000)
    (waited_s,) = resolutions_s(three, ends_s)
    assert 3500 < waited_s <= 3601


def test_the_first_report_of_another_alert_leaves_the_sender_time_to_repeat_this_one(three):
    three.crash(1)
    three.crash(2)
    three.pass_s(600)
    other = {"alertname": "Other"}
    repeat(three, 120, other, to=(0,))
    assert resolutions_s(three, 0) == []
    repeat(three, 60, other, to=(0,))
    assert len(resolutions_s(three, 0)) == 1


def test_a_single_report_that_gets_through_a_bad_link_ends_no_wait(three):
    three.cut_off(0)
    for _ in range(3):
        repeat(three, 600, A, to=(1, 2))
        three.post({"alertname": "Other"}, only=0)
    assert resolutions_s(three, 0) == []


@pytest.mark.parametrize("why", ["its sender is heard", "the members have left"])
def test_an_alert_runs_out_as_ever_on_a_node_that_is_not_cut_off(three, why):
    ends_s = three.now_s - 60 + LIFE_S
    for node in three.nodes[1:]:
        three.loop.after(0, *((node.crash,) if why == "its sender is heard" else (node.stop, lambda: None)))
    repeat(three, 600, {"alertname": "Other"}, to=(0,) if why == "its sender is heard" else ())
    (waited_s,) = resolutions_s(three, ends_s)
    assert waited_s <= 31


def test_a_resolution_from_a_sender_goes_out_although_the_node_is_then_cut_off(three):
    three.crash(1)
    three.crash(2)
    three.pass_s(60)
    resolve(three, A, only=0)
    three.pass_s(31)
    assert said(three) == [(1, 0), (0, 1)]


# Posts that a node has lost


@pytest.mark.parametrize(("count", "to"), [(1, 0), (3, 2)])
def test_no_member_resolves_alerts_while_the_posts_of_their_sender_are_lost(count, to):
    with Nodes(ROUTE, nodes=count) as nodes:
        repeat(nodes, 180, A, B, to=(to,))
        lose_posts(nodes, 1200, to)
        _, (about,) = nodes.explain("pod=a")
        assert "lost a request with alerts" in " ".join(about["sentences"])
        repeat(nodes, 600, A, B, to=(to,))
        assert said(nodes) == [(2, 0)]


def test_the_resolution_comes_when_no_post_has_been_lost_for_the_life_of_a_report(three):
    lose_posts(three, 600, 2)
    lost_s = three.now_s - 60
    three.pass_s(600)
    (waited_s,) = resolutions_s(three, lost_s)
    assert LIFE_S <= waited_s <= LIFE_S + 1


def test_posts_that_are_lost_for_good_hold_it_for_an_hour(three):
    ends_s = three.now_s - 60 + LIFE_S
    lose_posts(three, 4200)
    (waited_s,) = resolutions_s(three, ends_s)
    assert 3599 < waited_s <= 3601


def test_a_posted_resolution_does_not_wait_for_lost_posts(three):
    lose_posts(three, 60)
    resolve(three, A)
    lose_posts(three, 60)
    assert said(three) == [(1, 0), (0, 1)]


def test_an_alert_that_was_reported_after_the_last_lost_post_runs_out_as_ever(three):
    lose_posts(three, 60)
    repeat(three, 60, A)
    three.pass_s(LIFE_S - 60 + 31)
    assert said(three) == [(1, 0), (0, 1)]


def test_an_alert_that_ran_out_before_the_first_lost_post_is_resolved_at_its_flush():
    with Nodes(ROUTE.replace("30s", "10m")) as nodes:
        repeat(nodes, 120, A)
        nodes.pass_s(LIFE_S)
        lose_posts(nodes, 300)
        assert said(nodes) == [(1, 0), (0, 1)]
