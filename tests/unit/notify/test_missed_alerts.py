"""An alert that ends before it has arrived is sent as resolved, unless its service was down all the while."""

import pytest

from amfast.model.pace import Pace
from amfast.notify.failure_log import LoggedOutage, SetAside, write_outage
from amfast.notify.log_keys import key_of_lost
from amfast.notify.missed import NEVER_ARRIVED, NEVER_CONFIRMED, WAITED_FOR_PEERS, WAITED_FOR_TURN, still_owed
from tests.support.alerts import at
from tests.support.flushes import flush_at
from tests.support.one_integration import (
    DOWN,
    DROPPED,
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
)


def losses(node: OneIntegration) -> list[str]:
    return [error for error in node.errors if error.startswith((NEVER_ARRIVED, NEVER_CONFIRMED))]


@pytest.mark.parametrize(
    ("answer", "loss"),
    [
        (DOWN, f"{NEVER_ARRIVED}: 500"),
        (DROPPED, f"{NEVER_CONFIRMED}: connection closed"),
        (HANGS, f"{NEVER_CONFIRMED}: no answer"),
    ],
)
def test_an_alert_that_ends_in_an_outage_is_reported_as_lost_and_left_to_the_fallback(caplog, answer, loss):
    with OneIntegration() as node:
        spans = {}
        node.delivery.on_lost = lambda _flush, missed: spans.update(missed.spans)
        node.answer(answer)
        node.flush(A, until_s=20)
        node.answer(None)
        node.flush(ended(A, 15), until_s=60)
        assert (node.texts, losses(node)) == ([], [loss])
        assert spans == dict.fromkeys(hashes(A), (A.starts_at.ns, at(15).ns))
        assert ("as far as the node knows" in caplog.text) == loss.startswith(NEVER_CONFIRMED)


def test_a_node_without_a_history_goes_on_after_a_failure_and_a_loss():
    with OneIntegration(send_resolved=False) as node:
        node.context.recording.to_history = None
        node.answer(DOWN, None)
        node.flush(ended(A, 0.1), B, until_s=5)
        assert node.texts == ["b"]


@pytest.mark.parametrize(("kind", "texts"), [("webhook", ["-a"]), ("pagerduty", ["-a"]), ("slack", [])])
@pytest.mark.parametrize("answer", [DROPPED, HANGS])
def test_an_incident_that_may_have_been_opened_is_closed_but_a_chat_is_spared(kind, texts, answer):
    with OneIntegration(kind) as node:
        node.answer(answer)
        node.flush(A, until_s=20)
        node.answer(None)
        node.flush(ended(A, 15), until_s=60)
        assert node.texts == texts


def test_an_alert_whose_attempt_has_hung_is_still_sent_if_the_service_has_taken_another_meanwhile():
    with OneIntegration() as node:
        node.answer(HANGS, None)
        node.flush(A, until_s=5)
        node.flush(B, group="other", until_s=20)
        node.flush(ended(A, 15), until_s=60)
        assert node.texts == ["-a"]


def test_an_alert_whose_attempt_has_hung_is_still_sent_if_it_had_waited_for_its_turn():
    with OneIntegration(pace=ONE_IN_100_S) as node:
        node.flush(B, group="other", until_s=1)
        node.answer(HANGS, None)
        node.flush(A, until_s=120)
        node.flush(ended(A, 115), until_s=400)
        assert node.texts == ["-a"]


@pytest.mark.parametrize(("error", "texts"), [(UNREACHED, []), (DOWN, ["-a"]), (DROPPED, ["-a"])])
def test_an_attempt_that_outlasts_the_outage_belongs_to_it_only_if_it_never_left_the_node(error, texts):
    with OneIntegration() as node:
        node.answer(UNREACHED, Late(20, error), None)
        node.flush(ended(A, 5), until_s=10)
        node.flush(B, group="other", until_s=60)
        assert node.texts == texts


def test_an_alert_that_is_lost_without_an_attempt_has_the_error_of_those_before_it():
    with OneIntegration(pace=Pace(at_once=1)) as node:
        for group in ("first", "second"):
            node.answer(DOWN, HANGS, group=group)
            node.flush(B, group=group, until_s=0)
        node.until(1)
        node.flush(A, until_s=5)
        node.flush(ended(A, 4), until_s=6)
        assert (node.tried_s, losses(node)) == ([], [f"{NEVER_ARRIVED}: 500"])


@pytest.mark.parametrize(("error", "text"), [(REFUSED, "b"), (DOWN, "-a b")])
def test_later_messages_leave_out_a_lost_alert_only_if_it_was_refused(error, text):
    with OneIntegration() as node:
        node.answer(error)
        node.flush(A, until_s=20)
        node.answer(None)
        node.flush(ended(A, 15), B, until_s=60)
        assert node.texts == [text]


@pytest.mark.parametrize(("is_of_this_wait", "texts"), [(True, []), (False, ["-a"])])
def test_the_loss_that_a_peer_reports_holds_only_for_what_was_waiting_then(is_of_this_wait, texts):
    with OneIntegration(peer_wait_s=15) as node:
        node.hear_from_peer(ended(A), key=key_of_lost(node.key))
        node.until(10)
        node.flush(ended(A, 11), until_s=20)
        if is_of_this_wait:
            node.hear_from_peer(ended(A), key=key_of_lost(node.key))
        node.until(400)
        assert node.texts == texts


OUTAGE = LoggedOutage(at(-10).ns, at(-10).ns, send_resolved=True, error="500")


@pytest.mark.parametrize(
    ("outage", "has_first_flushed", "reasons"),
    [
        (None, True, []),
        (None, False, [WAITED_FOR_PEERS]),
        (OUTAGE, True, ["500"]),
        (OUTAGE._replace(set_aside=SetAside.CHANGED), False, [WAITED_FOR_PEERS]),
    ],
)
def test_a_page_that_ends_in_the_peer_wait_is_lost_unless_the_first_node_could_have_sent_it(
    outage, has_first_flushed, reasons
):
    with OneIntegration("pagerduty", peer_wait_s=15) as node:
        node.has_first_member_flushed = has_first_flushed
        if outage is not None:
            write_outage(node.nflog, node.key, outage)
        node.flush(ended(A, 1), until_s=5)
        assert losses(node) == [f"{NEVER_ARRIVED}: {reason}" for reason in reasons]


@pytest.mark.parametrize("peer_wait_s", [0, 15])
def test_a_page_that_ends_in_line_is_lost_at_any_node(peer_wait_s):
    with OneIntegration("pagerduty", pace=ONE_IN_100_S, peer_wait_s=peer_wait_s) as node:
        node.has_first_member_flushed = True
        node.flush(B, group="other", until_s=5)
        node.flush(ended(A, 50), until_s=200)
        assert losses(node) == [f"{NEVER_ARRIVED}: {WAITED_FOR_TURN}"]


def test_a_page_that_was_owed_before_a_restart_is_not_said_to_have_waited_in_line():
    with OneIntegration("pagerduty") as node:
        node.nflog.unannounced.keep(node.key, hashes(A), None)
        node.flush(ended(A, 0), until_s=5)
        (loss,) = losses(node)
        assert loss.endswith("the node no longer knows why it waited")


@pytest.mark.parametrize(
    ("mute", "has_fallback", "is_owed"),
    [
        ({}, True, False),
        ({"is_quiet_time": True}, False, True),
        ({"muted_after_end": hashes(A)}, True, True),
        ({"muted_after_end": hashes(A)}, False, False),
    ],
)
def test_a_muted_alert_stays_owed_in_a_quiet_time_or_to_a_fallback_if_it_had_ended_before(
    mute, has_fallback, is_owed
):
    with OneIntegration() as node:
        node.answer(REFUSED)
        node.flush(A, until_s=1)
        flush = flush_at(at(1).ns, muted=tuple(hashes(A)), **mute)
        assert bool(still_owed(node.nflog, node.key, flush, has_fallback=has_fallback)) == is_owed


@pytest.mark.parametrize(("others", "must_open"), [((), True), ((B,), False)])
@pytest.mark.parametrize("send_resolved", [True, False])
def test_a_fallback_opens_an_incident_for_missed_alerts_if_no_other_does(others, must_open, send_resolved):
    with OneIntegration("pagerduty", send_resolved=send_resolved, logged_as="fallback") as node:
        node.answer(DOWN, None)
        node.flush(ended(A, 0.1), *others, fallback_for="pager", until_s=5)
        (message,) = node.arrived
        assert (message.must_open_incident, message.has_unasked_resolutions) == (must_open, not send_resolved)
