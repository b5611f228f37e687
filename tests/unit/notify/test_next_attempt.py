"""When a notification is tried again, and what its attempts take from a rate."""

from itertools import pairwise

import pytest

from tests.support.one_receiver import (
    FALLBACK,
    PATIENT_SLACK,
    SERVER_ERROR,
    attempts_s,
    fire,
    listing,
    one_receiver,
    received,
    received_groups,
    respond,
)
from tests.support.services.base import as_text
from tests.support.services.hosts import DOWN, DROPPED, HANGS, REJECTED, UNREACHABLE, Late, too_many

MAINTENANCE = as_text(503, "Maintenance", {"Retry-After": "30"})
GATEWAY_TIMEOUT = as_text(504, "Gateway Timeout")


@pytest.mark.parametrize(
    ("outcome", "is_probed"),
    [
        (SERVER_ERROR, True),
        (MAINTENANCE, True),
        (UNREACHABLE, True),
        (Late(3, SERVER_ERROR), True),
        (GATEWAY_TIMEOUT, True),
        (Late(3, GATEWAY_TIMEOUT), False),
        (DROPPED, False),
    ],
)
def test_a_service_is_probed_every_ten_seconds_only_if_that_can_do_no_harm(outcome, is_probed):
    with one_receiver(group_interval="5m") as nodes:
        respond(nodes, outcome)
        fire(nodes, "a")
        nodes.until_elapsed(200)
        longest_s = max(later - earlier for earlier, later in pairwise(attempts_s(nodes)))
        assert (longest_s < 14) == is_probed


def test_the_back_off_begins_anew_when_another_group_ends_the_outage():
    with one_receiver(group_interval="5m") as nodes:
        respond(nodes, DOWN)
        fire(nodes, "a")
        nodes.until_elapsed(100)
        respond(nodes, DOWN, DOWN, None)
        fire(nodes, "b", "other")
        nodes.until_elapsed(103)
        assert received(nodes) == ["a"]


def test_the_time_that_a_maintenance_page_names_delays_no_retry():
    with one_receiver() as nodes:
        respond(nodes, MAINTENANCE, None)
        fire(nodes, "a")
        nodes.until_elapsed(1)
        assert received(nodes) == ["a"]


def test_a_message_that_is_throttled_again_after_a_pause_leaves_the_next_turn_to_another():
    with one_receiver(group_interval="5m") as nodes:
        respond(nodes, too_many(5))
        fire(nodes, "a", severity="warning")
        nodes.until_elapsed(6)
        fire(nodes, "b", "other", "warning")
        nodes.until_elapsed(10.5)
        attempts = nodes.hosts["service"].attempts
        assert [listing(one.call)[0] for one in attempts] == ["main", "main", "other", "main"]


def test_throttling_that_causes_no_pause_gets_one_retry_at_once_and_then_one_a_second():
    with one_receiver(PATIENT_SLACK, group_interval="5m") as nodes:
        respond(nodes, HANGS, group="other")
        fire(nodes, "b", "other")
        nodes.until_elapsed(20)
        respond(nodes, *[too_many(0)] * 3, None)
        fire(nodes, "a")
        nodes.until_elapsed(30)
        assert attempts_s(nodes) == [20, 20, 21, 22]


@pytest.mark.parametrize(("interval", "retry_s"), [("4s", 10), ("20s", 20)])
def test_the_next_flush_cuts_an_attempt_off_once_that_has_had_ten_seconds(interval, retry_s):
    with one_receiver(PATIENT_SLACK, group_interval=interval) as nodes:
        respond(nodes, HANGS, None)
        fire(nodes, "a")
        nodes.until_elapsed(30)
        assert attempts_s(nodes) == [0, retry_s]


def test_a_flush_that_comes_just_while_an_attempt_is_cut_off_delivers_its_alerts():
    with one_receiver(PATIENT_SLACK, group_interval="5s") as nodes:
        respond(nodes, HANGS, None)
        fire(nodes, "a")
        nodes.until_elapsed(7)
        fire(nodes, "b")
        nodes.until_elapsed(11)
        assert received(nodes) == ["a b"]


def test_two_flushes_whose_peer_waits_overlap_send_one_message():
    with one_receiver("slack", 2, shares_alerts=False, group_interval="1s") as nodes:
        respond(nodes, Late(3))
        fire(nodes, "a", only=1)
        nodes.until_elapsed(30)
        assert (received(nodes), len(attempts_s(nodes))) == (["a"], 1)


def test_a_node_that_has_become_the_first_notifies_the_fallback_without_its_old_peer_wait():
    with one_receiver("slack", 2, extra=FALLBACK | {"fallback_after": "150s"}, group_interval="1m") as nodes:
        respond(nodes, DOWN)
        fire(nodes, "a", ends_in_s=1)
        nodes.until_elapsed(137)
        nodes.crash(0)
        nodes.until_elapsed(170)
        assert attempts_s(nodes, "backup")[0] == pytest.approx(150, abs=2)


def test_what_was_queued_before_an_edit_of_the_groups_goes_before_the_copies_that_the_edit_causes():
    with one_receiver(extra={"pace": "1/1m"}, group_interval="5m") as nodes:
        fire(nodes, "b", "first")
        fire(nodes, "a")
        nodes.until_elapsed(5)
        nodes.config = nodes.config.replace('["g"]', '["g", "severity"]')
        nodes.reload()
        nodes.until_elapsed(140)
        assert received_groups(nodes) == ["first", "main", "first"]


@pytest.mark.parametrize(
    ("outcome", "texts"),
    [(SERVER_ERROR, ["a", "a"]), (DROPPED, ["a", "a"]), (DOWN, ["a"]), (UNREACHABLE, ["a"])],
)
def test_an_alert_that_fires_again_is_sent_again_if_its_resolution_may_have_arrived(outcome, texts):
    with one_receiver() as nodes:
        respond(nodes, None, outcome, None)
        fire(nodes, "a", ends_in_s=5)
        nodes.until_elapsed(10.1)
        fire(nodes, "a")
        nodes.until_elapsed(25)
        assert received(nodes) == texts


@pytest.mark.parametrize(
    ("kind", "pace", "earlier"),
    [("slack", "1/1m", 0), ("discord", "100/1h", 29)],
    ids=["the receiver's pace", "the service's rate beside a pace"],
)
@pytest.mark.parametrize(
    ("outcome", "is_counted"), [(None, True), (DROPPED, True), (DOWN, False), (REJECTED, False)]
)
def test_peers_leave_capacity_for_an_attempt_until_it_is_known_not_to_have_arrived(
    kind, pace, earlier, outcome, is_counted
):
    with one_receiver(kind, 2, extra={"pace": pace}, shares_alerts=False, group_interval="5m") as nodes:
        for number in range(earlier):
            fire(nodes, "c", f"earlier{number}", only=0)
        fire(nodes, "b", "other", only=1)
        nodes.until_elapsed(15)  # The second node's peer wait ends at 16.5 s.
        respond(nodes, Late(3, outcome), outcome)
        fire(nodes, "a", only=0)
        nodes.until_elapsed(24)  # After ten seconds, peers stop counting an attempt without a response.
        began_s = attempts_s(nodes, group="other")
        assert [at_s >= 18 for at_s in began_s] == ([] if is_counted else [True])


def test_peers_leave_a_queue_to_the_node_that_works_it_off_even_where_no_rate_is_kept():
    with one_receiver("pushover", 2, group_interval="5m") as nodes:
        nodes.hosts["service"].latency_s = 2
        for number in range(30):
            fire(nodes, "a", f"group{number}")
        nodes.until_elapsed(60)
        assert [one.node for one in nodes.hosts["service"].attempts] == [0] * 30
