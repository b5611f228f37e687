"""How late a notification can be, and how soon the members share alerts and silences."""

import pytest

from tests.support.nodes import Nodes
from tests.support.one_receiver import attempts_s, fire, one_receiver, received, resolve, respond
from tests.support.services.hosts import DOWN


def seconds_until_listed(nodes: Nodes, path: str, most_s: int) -> int | None:
    """How long the second node takes to list anything at a path of the API; None if it takes longer."""
    for waited_s in range(1, most_s + 1):
        nodes.pass_s(1)
        if nodes.request("GET", path, node=1)[1]:
            return waited_s
    return None


def test_the_first_alert_waits_for_group_wait_and_later_changes_for_the_next_flush():
    with one_receiver(group_wait="7s", group_interval="20s") as nodes:
        fire(nodes, "a")
        nodes.until_elapsed(8)
        fire(nodes, "b")
        nodes.until_elapsed(28)
        resolve(nodes, "a")
        nodes.until_elapsed(70)
        assert (attempts_s(nodes), received(nodes)) == ([7, 27, 47], ["a", "a b", "-a b"])


def test_the_last_of_three_nodes_notifies_when_it_knows_that_the_others_have_just_died():
    with one_receiver(nodes=3, group_wait="1s", group_interval="5m") as nodes:
        fire(nodes, "a")
        nodes.crash(0)
        nodes.crash(1)
        nodes.until_elapsed(35)
        (attempt_s,) = attempts_s(nodes)
        assert attempt_s < 12


def test_a_notification_arrives_within_ten_seconds_after_a_long_outage():
    with one_receiver(group_interval="10m") as nodes:
        respond(nodes, DOWN)
        fire(nodes, "a")
        nodes.until_elapsed(150)
        failed = len(attempts_s(nodes))
        while len(attempts_s(nodes)) == failed:
            nodes.pass_s(0.5)
        respond(nodes, None)
        nodes.pass_s(10.1)
        assert received(nodes) == ["a"]


def test_the_fallback_is_notified_two_minutes_after_the_first_failure():
    with one_receiver(extra={"fallback": "backup"}, group_interval="5m") as nodes:
        respond(nodes, DOWN)
        fire(nodes, "a")
        nodes.until_elapsed(125)
        assert attempts_s(nodes, "backup") == [120]


def test_an_alert_reaches_the_other_node_within_a_second():
    with one_receiver(nodes=2) as nodes:
        fire(nodes, "a", only=0)
        assert seconds_until_listed(nodes, "/alerts", 1)


def test_a_silence_reaches_the_other_node_within_a_second():
    with one_receiver(nodes=2) as nodes:
        nodes.silence("i=a", for_s=3600)
        assert seconds_until_listed(nodes, "/silences", 1)


@pytest.mark.parametrize(("path", "bound_s"), [("/alerts", 237), ("/silences", 465)])
def test_what_a_node_has_missed_in_a_partition_reaches_it_afterwards(path, bound_s):
    with one_receiver(nodes=2, group_interval="5m") as nodes:
        heal = nodes.cut_off(1)
        fire(nodes, "a", only=0)
        nodes.silence("i=b", for_s=3600)
        nodes.pass_s(60)
        assert not seconds_until_listed(nodes, path, 1)
        heal()
        assert seconds_until_listed(nodes, path, bound_s)
