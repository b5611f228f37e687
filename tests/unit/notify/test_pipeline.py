"""A flush at one node: deduplication, mutes, retries, and what the metrics and the log say of them."""

import logging
from itertools import pairwise

import pytest

from tests.support.nodes import Nodes
from tests.support.services.hosts import DOWN, HANGS, REJECTED, UNREACHABLE, Late, too_many
from tests.unit.notify.one_group import (
    INHIBITION,
    NO_RESOLUTIONS,
    WITH_CHAT,
    config_of,
    got,
    got_at,
    nodes_of,
    play,
    post,
    reasons,
    silence,
)

EACH_MINUTE = config_of(group_interval="1m")
PATIENT = "webhook_configs: [{url: 'http://pager/', timeout: 5m}]"


def count(nodes: Nodes, name: str, **labels: str) -> float:
    return nodes.metric(f"alertmanager_{name}", **labels)


# Deduplication


def test_the_same_state_is_notified_once():
    with nodes_of() as nodes:
        play(nodes, "a", "a", "a b", "a -b", "-a -b", "-a -b")
    assert list(zip(got(nodes), reasons(nodes), strict=True)) == [
        ("a", "first notification"),
        ("a b", "new alerts added"),
        ("a -b", "some alerts resolved"),
        ("-a -b", "all alerts resolved"),
    ]


def test_a_lasting_state_is_repeated_at_the_first_flush_after_the_repeat_interval():
    with nodes_of(config_of(repeat_interval="25s")) as nodes:
        play(nodes, "a", each_s=50)
    assert got_at(nodes) == [(1, "a"), (31, "a")]
    assert reasons(nodes) == ["first notification", "repeat interval elapsed"]


@pytest.mark.parametrize("wrong_s", [-7200, -600, 600, 7200])
def test_a_notification_is_repeated_in_time_whatever_the_clock_showed_when_it_was_sent(wrong_s):
    with nodes_of(config_of(repeat_interval="1m")) as nodes:
        post(nodes, "a")
        nodes.nodes[0].wall.wrong_ns = wrong_s * 10**9
        nodes.pass_s(5)
        nodes.nodes[0].wall.wrong_ns = 0
        nodes.pass_s(160)
    first_s, second_s, third_s, *_ = (at_s for at_s, _ in got_at(nodes))
    assert first_s == 1
    assert second_s <= first_s + 60 + 2 * 10
    assert third_s >= second_s + 60, "and from then on no sooner"


def test_without_send_resolved_the_resolution_is_logged_but_not_sent():
    with nodes_of(config_of(NO_RESOLUTIONS)) as nodes:
        play(nodes, "a b", "-a c", "-b -c")
        assert got(nodes) == ["a b", "b c"]
        assert count(nodes, "notifications_total") == 3
        play(nodes, "b")
    assert reasons(nodes)[2:] == ["first notification"]


def test_nothing_is_notified_before_the_cluster_has_settled_and_then_the_alerts_of_that_time():
    with nodes_of(EACH_MINUTE) as nodes:
        nodes.restart(0)
        play(nodes, "a", "b", each_s=2)
        assert got(nodes) == []
        nodes.pass_s(10)
    assert got(nodes) == ["a b"]


# Mutes


def test_silenced_alerts_are_left_out_and_a_group_of_only_those_notifies_nobody():
    with nodes_of() as nodes:
        silence(nodes, "a")
        play(nodes, "a", "b")
        assert got_at(nodes) == [(11, "b")]
        assert count(nodes, "notifications_suppressed_total", reason="silence") == 2


def test_an_inhibited_alert_is_not_notified_and_not_counted_as_silenced_too():
    with nodes_of(config_of(more=INHIBITION)) as nodes:
        silence(nodes, "bc")
        play(nodes, "s a b c")
        assert count(nodes, "notifications_suppressed_total", reason="inhibition") == 2
        assert count(nodes, "notifications_suppressed_total", reason="silence") == 1
        nodes.until(150)  # After a start, an alert waits for one that may inhibit it.
        play(nodes, "-s")
    assert got(nodes) == ["s", "a -s"]


# Retries


def test_a_retryable_failure_is_tried_again_with_growing_pauses():
    with nodes_of(EACH_MINUTE) as nodes:
        pager = nodes.hosts["pager"]
        pager.respond(*[DOWN] * 6, None)
        play(nodes, "a", each_s=30)
        for step, (before, after) in enumerate(pairwise(pager.attempts)):
            assert 0.25 * 1.5**step <= after.at_s - before.at_s <= 0.75 * 1.5**step
        assert got(nodes) == ["a"]
        assert count(nodes, "notification_requests_total") == 7
        assert count(nodes, "notification_requests_failed_total") == 6
        assert count(nodes, "notification_latency_seconds_count") == 7
        assert count(nodes, "notifications_total") == 1
        assert count(nodes, "notifications_failed_total") == 0


def test_a_retry_waits_as_long_as_the_server_asks():
    with nodes_of(EACH_MINUTE) as nodes:
        nodes.hosts["pager"].respond(too_many(40), None)
        play(nodes, "a", each_s=50)
    assert got_at(nodes) == [(41, "a")]


@pytest.mark.parametrize(
    ("outcomes", "arrival_s"),
    [
        pytest.param([Late(58)], 59, id="the whole flush"),
        pytest.param([Late(55, DOWN), Late(9)], 65, id="ten seconds at least"),
    ],
)
def test_an_attempt_may_take_what_is_left_of_its_flush(outcomes, arrival_s):
    with nodes_of(EACH_MINUTE) as nodes:
        nodes.hosts["pager"].respond(*outcomes)
        play(nodes, "a", each_s=80)
    assert got_at(nodes) == [(arrival_s, "a")]
    assert len(nodes.hosts["pager"].attempts) == len(outcomes)


def test_a_failure_is_logged_if_it_differs_from_the_last_and_so_is_the_final_success(caplog):
    caplog.set_level(logging.INFO, "amfast")
    with nodes_of(EACH_MINUTE) as nodes:
        nodes.hosts["pager"].respond(UNREACHABLE, UNREACHABLE, DOWN, UNREACHABLE, None)
        play(nodes, "a")
    errors = [record.attrs["err"] for record in caplog.records if "trying again" in record.msg]
    assert [("refused" in error, "503" in error) for error in errors] == [
        (True, False),
        (False, True),
        (True, False),
    ]
    assert [record.attrs["attempts"] for record in caplog.records if record.msg == "Notified"] == [5]


def test_a_rejection_is_counted_and_tried_again_only_at_the_next_flush():
    with nodes_of() as nodes:
        nodes.hosts["pager"].respond(REJECTED, None)
        play(nodes, "a", "")
        assert got_at(nodes) == [(11, "a")]
        assert count(nodes, "notifications_failed_total", reason="clientError") == 1


def test_a_rejection_is_logged_while_another_integration_is_still_retrying(caplog):
    with nodes_of(config_of(WITH_CHAT, group_interval="1m")) as nodes:
        nodes.hosts["pager"].respond(REJECTED)
        nodes.hosts["chat"].respond(DOWN)
        play(nodes, "a", each_s=5)
        (failed,) = (record.attrs for record in caplog.records if record.levelno == logging.ERROR)
    assert failed["integration"] == "webhook[0]"
    assert "400" in failed["err"]


def test_one_failing_integration_stops_no_other_and_is_tried_alone_next_time():
    with nodes_of(config_of(WITH_CHAT)) as nodes:
        nodes.hosts["pager"].respond(REJECTED, None)
        play(nodes, "a", "")
    assert (got_at(nodes), got_at(nodes, "chat")) == ([(11, "a")], [(1, "a")])


@pytest.mark.parametrize(("outcome", "reason"), [(DOWN, "serverError"), (HANGS, "contextDeadlineExceeded")])
def test_a_flush_that_runs_out_of_time_says_why(outcome, reason):
    with nodes_of(config_of(PATIENT, group_interval="20s")) as nodes:
        nodes.hosts["pager"].respond(outcome)
        play(nodes, "a", each_s=20.99)
        nodes.hosts["pager"].respond(None)
        nodes.pass_s(15)
        assert got(nodes) == ["a"]
        assert count(nodes, "notifications_failed_total") == 1
        assert count(nodes, "notifications_failed_total", reason=reason) == 1
        attempts = len(nodes.hosts["pager"].attempts)
        assert count(nodes, "notification_requests_total") == attempts
        assert count(nodes, "notification_requests_failed_total") == attempts - 1


# Many groups


def test_a_receiver_that_responds_is_notified_at_once_however_often():
    with nodes_of(config_of(group_by="[i]")) as nodes:
        for first in (0, 150):
            nodes.post(*({"i": str(number)} for number in range(first, first + 150)))
            nodes.pass_s(2)
    assert [at_s for at_s, _ in got_at(nodes)] == [1] * 150 + [3] * 150


def test_many_groups_retry_a_dead_receiver_200_times_a_second_at_most():
    with nodes_of(config_of(group_by="[i]")) as nodes:
        nodes.hosts["pager"].respond(UNREACHABLE)
        nodes.post(*({"i": str(number)} for number in range(500)))
        nodes.pass_s(2.2)
    assert 100 < sum(1.2 <= attempt.at_s < 2.2 for attempt in nodes.hosts["pager"].attempts) <= 201


def test_what_is_queued_for_a_dead_receiver_until_the_next_flush_counts_as_failed(monkeypatch):
    """With few open files, a destination gets 100 connections, and one probe a second."""
    monkeypatch.setattr("resource.getrlimit", lambda _resource: (100, 100))
    config = config_of(PATIENT, group_by="[i]", routes="[{matchers: [early=yes], group_interval: 1m}]")
    with nodes_of(config) as nodes:
        pager = nodes.hosts["pager"]
        pager.respond(*[UNREACHABLE] * 100, HANGS)
        nodes.post(*({"i": str(number), "early": "yes"} for number in range(100)))
        nodes.pass_s(3)
        nodes.post(*({"i": f"late {number}"} for number in range(30)))
        nodes.pass_s(12)
        queued = 30 - sum(b"late" in attempt.call.body for attempt in pager.attempts)
        assert queued > 15
        assert queued <= count(nodes, "notifications_failed_total", reason="contextDeadlineExceeded") <= 30
