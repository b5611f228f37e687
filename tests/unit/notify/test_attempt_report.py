"""What the log, the history and the health check learn from the attempts of a notification."""

import logging

import pytest

from tests.support.nodes import Nodes
from tests.support.one_receiver import (
    PATIENT_SLACK,
    errors,
    findings,
    fire,
    history_of,
    integration,
    one_receiver,
    received,
    resolve,
    respond,
    shown,
)
from tests.support.services.hosts import DOWN, DROPPED, HANGS, REJECTED, UNREACHABLE, Late, too_many

FAILED_ADDRESS = "has had no success at the address for "


def is_failing(nodes: Nodes) -> bool:
    return "failingSince" in shown(nodes)


@pytest.mark.parametrize(
    ("outcomes", "successes_s", "fails"),
    [
        ([DOWN, HANGS], [], True),
        ([DOWN, HANGS], [5], False),
        ([DOWN, DOWN, HANGS], [5], False),
        ([DOWN, Late(10, DOWN), HANGS], [5], False),
        ([DOWN, DOWN, HANGS], [0.1, 5], True),
        ([REJECTED], [5], True),
    ],
)
def test_the_success_of_another_group_ends_an_error_unless_it_is_the_groups_own(outcomes, successes_s, fails):
    with one_receiver(PATIENT_SLACK, group_interval="5m") as nodes:
        respond(nodes, *outcomes)
        fire(nodes, "a")
        for number, success_s in enumerate(successes_s):
            nodes.until_elapsed(success_s)
            fire(nodes, "b", f"other{number}")
        nodes.until_elapsed(15)
        assert is_failing(nodes) == fails


@pytest.mark.parametrize(
    ("outcome", "may_have_arrived", "is_retried"),
    [(DOWN, False, True), (DROPPED, True, True), (REJECTED, False, False)],
)
def test_a_failed_attempt_begins_an_outage_and_shows_its_duration_whether_it_may_have_arrived_and_what_follows(
    tmp_path, outcome, may_have_arrived, is_retried
):
    with one_receiver(history=tmp_path) as nodes:
        respond(nodes, Late(0.125, outcome))
        fire(nodes, "a")
        nodes.until_elapsed(0.13)
        assert (is_failing(nodes), shown(nodes)["lastNotifyAttemptDuration"]) == (True, "125ms")
        (failure,) = history_of(nodes, "failed")
        assert ("mayHaveArrived" in failure, failure["triesAgain"]) == (may_have_arrived, is_retried)


def test_an_error_that_comes_after_a_peer_has_delivered_begins_no_outage():
    with one_receiver("slack", 2, group_interval="1m") as nodes:
        respond(nodes, Late(20, DOWN), node=0)
        fire(nodes, "a")
        nodes.until_elapsed(25)
        assert (received(nodes), is_failing(nodes), findings(nodes, "problems")) == (["a"], False, "")


@pytest.mark.parametrize(("failing", "outages", "warns"), [(0, 1, False), (0, 2, True), (1, 2, False)])
def test_the_health_check_warns_of_the_first_node_when_peers_have_twice_delivered_for_it(
    failing, outages, warns
):
    nodes = one_receiver("slack", 2, group_interval="30s")
    nodes.flags["cluster_peer_timeout_s"] = 2.0
    with nodes:
        respond(nodes, Late(4), node=0)
        respond(nodes, UNREACHABLE, node=failing)
        for name in "ab"[:outages]:
            fire(nodes, name)
            nodes.pass_s(29)
        assert len(received(nodes)) == outages
        assert ("only peers have delivered" in findings(nodes)) == warns


def test_a_hanging_attempt_is_a_failure_after_ten_seconds_and_in_the_history_after_a_minute(tmp_path):
    with one_receiver(PATIENT_SLACK, history=tmp_path, group_interval="5m") as nodes:
        respond(nodes, HANGS)
        fire(nodes, "a")
        for at_s, fails, recorded in [
            (9, False, []),
            (11, True, []),
            (55, True, []),
            (75, True, ["no answer"]),
        ]:
            nodes.until_elapsed(at_s)
            assert (is_failing(nodes), errors(nodes)) == (fails, recorded)


@pytest.mark.parametrize(("stop_s", "fails"), [(5, False), (20, True)])
def test_an_attempt_that_a_stop_cuts_off_has_had_no_response_whatever_short_pause_came_before(
    tmp_path, stop_s, fails
):
    with one_receiver(PATIENT_SLACK, history=tmp_path, group_interval="5m") as nodes:
        respond(nodes, too_many(1), HANGS)
        fire(nodes, "a")
        nodes.until_elapsed(stop_s)
        nodes.restart(0)
        nodes.pass_s(5)
        assert (errors(nodes), is_failing(nodes)) == (["no answer"], fails)


@pytest.mark.parametrize(("stop_s", "recorded"), [(2, []), (20, ["no answer, and a peer has notified"])])
def test_the_history_has_an_attempt_that_hung_while_a_peer_delivered(tmp_path, stop_s, recorded):
    nodes = one_receiver(PATIENT_SLACK, 2, history=tmp_path, group_interval="5m")
    nodes.flags["cluster_peer_timeout_s"] = 1.0
    with nodes:
        respond(nodes, HANGS, node=0)
        fire(nodes, "a")
        nodes.until_elapsed(stop_s)
        assert received(nodes) == ["a"]
        nodes.restart(0)
        nodes.pass_s(15)
        assert errors(nodes) == recorded


@pytest.mark.parametrize("send_resolved", [True, False])
def test_a_failure_in_the_history_has_only_the_resolutions_of_its_message(tmp_path, send_resolved):
    with one_receiver(
        integration("slack", send_resolved=send_resolved), history=tmp_path, group_wait="1s"
    ) as nodes:
        respond(nodes, REJECTED)
        fire(nodes, "a b")
        resolve(nodes, "b")
        nodes.until_elapsed(2)
        (failure,) = history_of(nodes, "failed")
        assert (failure["firing"], failure["resolved"]) == (1, send_resolved)


@pytest.mark.parametrize(
    ("outcome", "flush_s", "lines"),
    [
        (None, 90, []),
        (None, 10, ["Notified after waiting for its turn"]),
        (too_many(5), 90, []),
        (DOWN, 10, ["Sending failed, trying again", "Notified"]),
        (
            too_many(30),
            90,
            [
                "The destination asks for a pause, all its notifications wait",
                "Sending failed, trying again",
                "Notified",
            ],
        ),
    ],
)
def test_the_log_speaks_only_of_failures_and_long_waits(caplog, outcome, flush_s, lines):
    with one_receiver(extra={"pace": "1/100s"}, group_interval="5m") as nodes, caplog.at_level(logging.INFO):
        fire(nodes, "b", "other")
        nodes.until_elapsed(flush_s)
        caplog.clear()
        respond(nodes, outcome, None)
        fire(nodes, "a")
        nodes.until_elapsed(140)
        assert (received(nodes), caplog.messages) == (["a"], lines)


def give_up(nodes: Nodes) -> None:
    """Mute the main group, and end the outage with a message to another address."""
    nodes.silence("g=main", for_s=10**6)
    nodes.pass_s(15)
    fire(nodes, "c", "other", "warning", ends_in_s=5)
    nodes.pass_s(15)


@pytest.mark.parametrize(
    ("outcome", "is_blamed"), [(REJECTED, True), (DOWN, True), (UNREACHABLE, False), (too_many(5), False)]
)
def test_a_templated_address_is_blamed_for_a_rejection_or_a_server_error(outcome, is_blamed):
    with one_receiver(integration("slack", channel="{{ .GroupLabels.g }}")) as nodes:
        respond(nodes, outcome)
        fire(nodes, "a")
        nodes.until_elapsed(20)
        give_up(nodes)
        assert (FAILED_ADDRESS + '{g="main"}' in findings(nodes)) == is_blamed


@pytest.mark.parametrize(("again_s", "is_renewed"), [(2500, False), (4000, True)])
def test_a_failed_address_has_the_common_labels_and_is_renewed_once_an_hour(again_s, is_renewed):
    with one_receiver(integration("slack", channel="{{ index .GroupLabels.Values 0 }}")) as nodes:
        respond(nodes, REJECTED)
        fire(nodes, "a b")
        nodes.freeze_s(again_s)
        give_up(nodes)
        assert FAILED_ADDRESS + '{g="main", severity="critical"}' in findings(nodes)
        nodes.freeze_s(3 * 86_400 - 1000)
        assert (FAILED_ADDRESS in findings(nodes)) == is_renewed
