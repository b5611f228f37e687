"""Who works off the queue of a destination, and what becomes of the notifications in it."""

import pytest

from tests.support.one_receiver import fire, one_receiver, received, received_groups, resolve, respond
from tests.support.services.hosts import DOWN, too_many


def test_a_later_member_works_off_its_backlog_at_the_rate_and_without_further_peer_waits():
    with one_receiver(nodes=2, extra={"pace": "1/2s"}, shares_alerts=False, group_interval="5m") as nodes:
        for group in "vwxyz":
            fire(nodes, "a", group, only=1)
        nodes.until_elapsed(30)
        assert sorted(received_groups(nodes)) == list("vwxyz")


def test_the_second_member_leaves_a_backlog_without_a_rate_to_the_first():
    groups = [f"g{number:02}" for number in range(24)]
    with one_receiver("pushover", 2, group_interval="5m") as nodes:
        nodes.hosts["service"].latency_s = 2
        for group in groups:
            fire(nodes, "a", group)
        nodes.until_elapsed(45)
        assert sorted(received_groups(nodes)) == groups
        assert {attempt.node for attempt in nodes.hosts["service"].attempts} == {0}


def test_an_alert_that_ends_in_the_queue_is_not_given_up_because_one_other_message_fails():
    with one_receiver(extra={"pace": "2/60s"}) as nodes:
        fire(nodes, "a", "first")
        respond(nodes, DOWN, group="other")
        nodes.until_elapsed(1)
        fire(nodes, "a", "other")
        nodes.until_elapsed(3)
        fire(nodes, "a", severity="warning")
        nodes.until_elapsed(5)
        resolve(nodes, "a", severity="warning")
        nodes.until_elapsed(80)
        assert (received(nodes)[:1], nodes.metric("amfast_notifications_lost_total")) == (["a"], 0)


@pytest.mark.parametrize(("at_s", "is_backlog"), [(40, False), (90, True)])
def test_a_throttled_resolution_is_a_backlog_after_a_minute(at_s, is_backlog):
    with one_receiver() as nodes:
        respond(nodes, None, too_many(100))
        fire(nodes, "a")
        nodes.until_elapsed(1)
        resolve(nodes, "a")
        nodes.until_elapsed(at_s)
        assert ("backlog" in [warning["kind"] for warning in nodes.get("cluster")["warnings"]]) == is_backlog
