"""Which member notifies. The second waits 15 s for the first and then 1.5 s more, and the third twice as long."""

import asyncio

import pytest

from tests.support.nodes import Nodes
from tests.support.services.hosts import DOWN, Late, too_many
from tests.unit.notify.one_group import (
    ESCALATION,
    INHIBITION,
    NO_RESOLUTIONS,
    WITH_CHAT,
    config_of,
    count_groups,
    got,
    got_at,
    nodes_of,
    play,
    post,
    reasons,
    silence,
)

EACH_MINUTE = config_of(group_interval="1m")


def senders(nodes: Nodes) -> list[int]:
    return [attempt.node for attempt in nodes.hosts["pager"].attempts]


def test_the_next_member_stays_quiet_when_it_learns_of_the_notification_in_time():
    with nodes_of(EACH_MINUTE, count=2) as nodes:
        play(nodes, "a", each_s=30)
    assert (got_at(nodes), senders(nodes)) == ([(1, "a")], [0])


def test_of_two_members_whose_waits_end_together_the_first_in_the_order_notifies():
    with nodes_of(EACH_MINUTE, count=3) as nodes:
        play(nodes, "a", only=2, each_s=15)
        play(nodes, "a", only=1, each_s=25)
    assert (got_at(nodes), senders(nodes)) == ([(32, "a")], [1])


# Changes during the wait


def test_the_next_member_notifies_what_has_joined_during_its_wait_and_not_what_was_silenced():
    with nodes_of(EACH_MINUTE, count=2) as nodes:
        play(nodes, "a b", "c", only=1, each_s=5)
        silence(nodes, "a")
        nodes.pass_s(10)
    assert got_at(nodes) == [(17, "b c")]


def test_an_alert_that_ends_during_the_wait_is_sent_as_firing_and_resolved_by_the_next_flush():
    with nodes_of(EACH_MINUTE, count=2) as nodes:
        play(nodes, "a", "-a", only=1, each_s=5)
        nodes.pass_s(70)
    assert got_at(nodes) == [(17, "a"), (77, "-a")]


@pytest.mark.parametrize(("extra", "messages"), [("", ["a", "a b"]), (ESCALATION, ["a"])])
def test_an_alert_that_ends_during_the_wait_is_not_escalated(extra, messages):
    with nodes_of(config_of(NO_RESOLUTIONS, group_interval="1m"), extra, 2) as nodes:
        play(nodes, "a", only=1, each_s=110)
        play(nodes, "b", "-b", only=1, each_s=23)
    assert got(nodes) == messages


def test_muted_alerts_are_counted_once_a_flush_although_they_are_checked_again_after_the_wait():
    with nodes_of(config_of(WITH_CHAT, group_interval="1m", more=INHIBITION), count=2) as nodes:
        silence(nodes, "c")
        post(nodes, "s a c", only=1)
        for flushes in (1, 2):
            nodes.pass_s(50)
            for reason in ("silence", "inhibition"):
                assert (
                    nodes.metric("alertmanager_notifications_suppressed_total", 1, reason=reason) == flushes
                )
    assert got(nodes) == got(nodes, "chat") == ["s"]


def test_a_flush_whose_alerts_are_all_silenced_does_not_wait_for_the_peers():
    with nodes_of(EACH_MINUTE, count=2) as nodes:
        silence(nodes, "a")
        play(nodes, "a -a", only=1, each_s=0.5)
        assert count_groups(nodes, 1) == 1
        nodes.pass_s(1)
        assert count_groups(nodes, 1) == 0


# A peer delivers while a member retries


@pytest.mark.parametrize("outcome", [DOWN, too_many(40)], ids=["down", "throttled"])
def test_no_attempt_follows_once_a_peer_has_notified_the_same(outcome):
    with nodes_of(EACH_MINUTE, count=2) as nodes:
        nodes.hosts["pager"].respond(outcome, node=0)
        play(nodes, "a", each_s=90)
    assert got_at(nodes) == [(17, "a")]
    assert senders(nodes)[0] == 0
    assert nodes.hosts["pager"].attempts[-1].at_s < 18


def test_a_member_that_a_peer_overtakes_notifies_what_is_left():
    with nodes_of(EACH_MINUTE, count=2) as nodes:
        nodes.hosts["pager"].respond(Late(20, DOWN), None, node=0)
        post(nodes, "b", only=0)
        play(nodes, "a", each_s=30)
    assert got_at(nodes) == [(17, "a"), (21, "a b")]
    assert reasons(nodes)[1] == "new alerts added"


def test_a_retry_ends_when_a_peer_has_delivered_and_leaves_later_alerts_to_the_next_flush():
    with nodes_of(EACH_MINUTE, count=2) as nodes:
        nodes.hosts["pager"].respond(Late(20, DOWN), None, node=0)
        play(nodes, "a")
        play(nodes, "b", only=0, each_s=60)
    assert got_at(nodes) == [(17, "a"), (61, "a b")]


@pytest.mark.parametrize(
    ("outcomes", "peer_sends_s", "next_s"),
    [
        pytest.param([None], 17.5, 92, id="at the same moment"),
        pytest.param([Late(5), None], 19.5, 92, id="while the response is awaited"),
        pytest.param([Late(5), None], None, 77, id="alone"),
        pytest.param([Late(4, DOWN), Late(1.5), None], 22.5, 77, id="after a retry"),
    ],
)
def test_a_member_that_has_collided_with_a_peer_moves_its_flushes_by_its_wait(outcomes, peer_sends_s, next_s):
    with nodes_of(EACH_MINUTE, count=2) as nodes:
        nodes.hosts["pager"].respond(*outcomes, node=1)
        post(nodes, "a", only=1)
        if peer_sends_s:
            nodes.until_elapsed(peer_sends_s - 1)
            post(nodes, "a", only=0)
        nodes.until_elapsed(30)
        assert got(nodes) == ["a"] * (2 if peer_sends_s else 1)
        play(nodes, "b", only=1, each_s=70)
    assert got_at(nodes)[-1] == (next_s, "a b")


# Members that have different alerts


def test_the_resolution_of_one_alert_does_not_hide_that_of_another_which_a_peer_notified_as_firing():
    with nodes_of(count=2, peer_timeout_s=2) as nodes:
        nodes.until(150)  # After a start, a resolution waits for the alerts that the member lacks.
        for node, text in ((1, "a -b"), (0, "-b"), (1, "-a")):
            play(nodes, text, only=node)
    assert got(nodes) == ["a -b", "-a"]


def test_a_resolution_is_notified_though_a_peer_without_the_alert_notified_that_all_is_resolved():
    with nodes_of(config_of(group_interval="20s"), count=2, peer_timeout_s=2) as nodes:
        nodes.until(150)
        for node, text in ((1, "a b"), (0, "-a"), (1, "-a -b"), (0, "-a -b")):
            play(nodes, text, only=node)
    assert got(nodes) == ["a b", "-a", "-a -b"]


def test_an_escalated_alert_that_a_member_has_lacked_for_a_while_is_still_resolved():
    with nodes_of(extra=ESCALATION, count=2, peer_timeout_s=2) as nodes:
        play(nodes, "a", only=1, each_s=20)
        nodes.crash(1)
        play(nodes, "b", "", "-a", only=0, each_s=20)
    assert got(nodes) == ["a", "b", "-a b"]


def test_a_notified_resolution_is_on_disk_before_the_group_ends_and_gossip_does_not_wait():
    async def after_20_s(work):
        await asyncio.sleep(20)
        return work()

    with nodes_of(config_of(group_interval="1m"), count=2, peer_timeout_s=2) as nodes:
        play(nodes, "a", "-a", each_s=30)
        nodes.nodes[0].disk._take_time = after_20_s
        nodes.pass_s(10)
        assert (got(nodes), count_groups(nodes, 0), count_groups(nodes, 1)) == (["a", "-a"], 1, 0)
        nodes.pass_s(15)
        assert count_groups(nodes, 0) == 0
