"""What the log, the history and the health check learn from the attempts of a notification."""

import logging

import pytest

from amfast.model.pace import TemplatedAddress
from amfast.notify.health.failure_log import logged_outage, outage_since_ns
from tests.support.alerts import at
from tests.support.one_integration import (
    DOWN,
    DROPPED,
    GROUP,
    HANGS,
    ONE_IN_100_S,
    REFUSED,
    UNREACHED,
    A,
    B,
    Late,
    OneIntegration,
    ended,
    hashes,
    too_many,
)

BY_LABEL = TemplatedAddress(
    "slack", "templates", lambda _: "channel", frozenset(), chooses_host=False, chooses_account=False
)


@pytest.mark.parametrize(
    ("answers", "successes_s", "is_overdue"),
    [
        ([DOWN, HANGS], [], True),
        ([DOWN, HANGS], [5], False),
        ([DOWN, DOWN, HANGS], [5], False),
        ([DOWN, Late(10, DOWN), HANGS], [5], False),
        ([DOWN, DOWN, HANGS], [0.1, 5], True),
        ([REFUSED], [5], True),
    ],
)
def test_the_success_of_another_group_ends_an_error_unless_it_is_the_groups_own(
    answers, successes_s, is_overdue
):
    with OneIntegration() as node:
        node.answer(*answers)
        node.flush(A, until_s=0)
        for success_s in successes_s:
            node.until(success_s)
            node.flush(B, group=f"at {success_s}", until_s=success_s)
        node.until(15)
        assert bool(node.delivery.attempts.overdue(node.clock.monotonic_us())) == is_overdue


@pytest.mark.parametrize(
    ("error", "may_have_arrived", "is_retried"),
    [(DOWN, False, True), (DROPPED, True, True), (REFUSED, False, False)],
)
def test_a_failed_attempt_shows_its_duration_whether_it_may_have_arrived_and_what_follows(
    error, may_have_arrived, is_retried
):
    with OneIntegration() as node:
        node.answer(Late(0.125, error))
        node.flush(A, until_s=0.2)
        attempts = node.delivery.attempts
        assert attempts.last.took_us == 125_000
        assert node.history[0].may_have_arrived == bool(attempts.unanswered_ns) == may_have_arrived
        assert node.history[0].goes_on == bool(attempts.alerts_under_way(GROUP)) == is_retried


@pytest.mark.parametrize(("error", "down_ns"), [(DOWN, at(0).ns), (REFUSED, 0)])
def test_each_error_begins_an_outage_but_a_refusal_does_not_start_the_clock_of_the_fallback(error, down_ns):
    with OneIntegration() as node:
        node.answer(error)
        node.flush(A, until_s=5)
        assert logged_outage(node.nflog, node.key).down_ns == down_ns


def test_an_error_that_comes_after_a_peer_has_delivered_begins_no_outage():
    with OneIntegration() as node:
        node.answer(Late(5, DOWN))
        node.flush(A, until_s=2)
        node.hear_from_peer(A)
        node.until(10)
        assert logged_outage(node.nflog, node.key) is None


@pytest.mark.parametrize(
    ("peer_wait_s", "outages", "is_doubted"), [(0, 1, False), (0, 2, True), (15, 2, False)]
)
def test_the_first_node_is_doubted_when_peers_have_twice_delivered_for_it(peer_wait_s, outages, is_doubted):
    with OneIntegration(peer_wait_s=peer_wait_s) as node:
        node.answer(UNREACHED)
        for firing in (A, B)[:outages]:
            node.flush(firing, until_s=node.clock.elapsed_s + 10)
            node.hear_from_peer(firing)
            node.until(node.clock.elapsed_s + 30)
        assert (node.delivery.attempts.doubt is not None) == is_doubted


@pytest.mark.parametrize(
    ("at_s", "is_down", "has_outage", "errors"),
    [(5, True, False, []), (15, False, True, []), (70, False, True, ["no answer"]), (70, True, True, [])],
)
def test_a_hanging_attempt_is_an_outage_after_ten_seconds_and_without_a_fallback_history_after_a_minute(
    at_s, is_down, has_outage, errors
):
    with OneIntegration() as node:
        node.answer(HANGS)
        node.flush(A, until_s=at_s)
        node.outgoing.note_if_hanging(is_down=is_down)
        assert (logged_outage(node.nflog, node.key) is not None, node.errors) == (has_outage, errors)


@pytest.mark.parametrize(("stop_s", "is_down"), [(5, False), (20, True)])
def test_an_attempt_that_is_cut_off_has_had_no_answer_whatever_short_pause_came_before(stop_s, is_down):
    with OneIntegration() as node:
        node.answer(too_many(1), HANGS)
        node.flush(A, until_s=stop_s)
        node.stop()
        assert node.errors == ["no answer"]
        assert bool(outage_since_ns(node.nflog, node.key)) == is_down


@pytest.mark.parametrize(("stop_s", "errors"), [(1, []), (20, ["no answer, and a peer has notified"])])
def test_the_history_has_an_attempt_that_hung_while_a_peer_delivered(stop_s, errors):
    with OneIntegration() as node:
        node.answer(HANGS)
        node.flush(A, until_s=stop_s)
        node.hear_from_peer(A)
        node.stop()
        assert node.errors == errors


@pytest.mark.parametrize(("send_resolved", "resolved"), [(True, hashes(B)), (False, hashes())])
def test_a_failure_in_the_history_has_only_the_resolutions_of_its_message(send_resolved, resolved):
    with OneIntegration(send_resolved=send_resolved) as node:
        node.answer(REFUSED)
        node.flush(A, ended(B), until_s=1)
        assert set(node.history[0].resolved) == resolved


@pytest.mark.parametrize(
    ("answer", "flush_s", "lines"),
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
def test_the_log_speaks_only_of_failures_and_long_waits(caplog, answer, flush_s, lines):
    with (
        OneIntegration(pace=ONE_IN_100_S._replace(has_pauses=True)) as node,
        caplog.at_level(logging.INFO, "test"),
    ):
        node.flush(B, group="other", until_s=flush_s)
        node.answer(answer, None)
        node.flush(A, until_s=200)
        assert caplog.messages == lines


@pytest.mark.parametrize(
    ("error", "at_once", "in_the_end"),
    [(REFUSED, 1, 1), (DOWN, 0, 1), (UNREACHED, 0, 0), (too_many(30), 0, 0)],
)
def test_an_address_is_blamed_at_once_for_a_refusal_and_in_the_end_for_a_server_error(
    error, at_once, in_the_end
):
    with OneIntegration(address=BY_LABEL) as node:
        node.answer(error)
        node.flush(A, until_s=20)
        assert len(node.delivery.failed_addresses.listed()) == at_once
        node.flush(muted=tuple(hashes(A)), until_s=21)
        assert len(node.delivery.failed_addresses.listed()) == in_the_end


@pytest.mark.parametrize(("again_s", "noted_s"), [(600, 0), (4000, 4000)])
def test_a_failed_address_has_the_common_labels_and_is_renewed_once_an_hour(again_s, noted_s):
    with OneIntegration(address=BY_LABEL) as node:
        node.answer(REFUSED)
        node.flush(A, B, until_s=again_s)
        node.flush(A, B, until_s=again_s + 1)
        (address,) = node.delivery.failed_addresses.listed()
        assert (address.labels, address.at_ns) == ({"severity": "critical"}, at(noted_s).ns)
