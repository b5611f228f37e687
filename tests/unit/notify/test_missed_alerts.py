"""An alert that ends before it has arrived is still sent as firing, unless its service stays down for too long."""

from copy import replace

import pytest

from amfast.model.notification import ESCALATION_LABEL
from amfast.model.outcome_words import NEVER_ARRIVED, NEVER_CONFIRMED, WAITED_FOR_PERMIT
from amfast.model.pace import Pace, Rate
from amfast.notify.decision.case import Partner
from amfast.notify.decision.rules import after_flush
from amfast.notify.health.losses import recent_loss
from amfast.notify.log.formats import key_of_lost
from amfast.notify.log.record import NO_RECORD
from amfast.notify.sending.delivery import Delivery, DeliveryTarget
from tests.models.flush_alerts import PlainAlerts
from tests.support.alerts import alert, at
from tests.support.cases import set_notes
from tests.support.flushes import flush_at
from tests.support.nodes import Nodes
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


def outlast(node: OneIntegration, answer, *others) -> None:
    """Let A fire for 15 s of an outage of 60 s. Alertmanager would retry for 10 s."""
    node.answer(answer)
    node.flush(A, until_s=20)
    node.flush(ended(A, 15), until_s=60)
    node.answer(None)
    node.flush(ended(A, 15), *others, until_s=120)


def losses(node: OneIntegration) -> list[str]:
    return [error for error in node.errors if error.startswith((NEVER_ARRIVED, NEVER_CONFIRMED))]


@pytest.mark.parametrize(("send_resolved", "texts"), [(True, ["a", "-a"]), (False, ["a"])])
@pytest.mark.parametrize("kind", ["slack", "pagerduty"])
@pytest.mark.parametrize("answer", [DOWN, UNREACHED, DROPPED, HANGS, too_many(1)])
def test_an_alert_that_ends_in_a_short_outage_is_sent_as_firing(answer, kind, send_resolved, texts):
    with OneIntegration(kind, send_resolved=send_resolved) as node:
        node.answer(answer)
        node.flush(ended(A, 6), until_s=8)
        node.answer(None)
        node.flush(ended(A, 6), until_s=60)
        assert (node.texts, losses(node)) == (texts, [])


def test_the_resolution_waits_for_the_first_flush_that_finds_the_alert_over():
    with OneIntegration() as node:
        node.answer(DOWN, None)
        node.flush(ended(A, 0.1), until_s=300)
        assert node.texts == ["a"]
        node.flush(ended(A, 0.1), until_s=301)
        assert node.texts == ["a", "-a"]


def test_an_alert_that_was_announced_late_is_news_when_it_fires_again():
    with OneIntegration(send_resolved=False, pace=ONE_IN_100_S) as node:
        node.flush(B, group="other", until_s=1)
        node.flush(A, until_s=20)
        node.flush(ended(A, 15), until_s=300)
        node.flush(A, until_s=301)
        assert node.texts == ["a", "a"]


def test_a_late_page_beside_a_firing_alert_does_not_stand_for_the_next_outage():
    with OneIntegration(send_resolved=False) as node:
        node.answer(DOWN, None)
        node.flush(ended(A, 0.1), B, until_s=300)
        node.flush(ended(A, 0.1), B, until_s=600)
        for until_s in (900, 1200):
            node.flush(A, B, until_s=until_s)
        assert (node.texts, node.tried_s[-1]) == (["a b", "a b"], 600)


@pytest.mark.parametrize(("down_s", "texts"), [(305, ["a"]), (500, [])])
def test_an_ended_alert_is_retried_for_a_group_interval(down_s, texts):
    with OneIntegration() as node:
        node.answer(DOWN)
        node.flush(ended(A, 6), interval_us=300_000_000, until_s=down_s)
        node.answer(None)
        node.until(600)
        assert node.texts == texts


def test_an_end_that_is_dated_back_does_not_shorten_the_retries():
    with OneIntegration() as node:
        node.answer(DOWN, DOWN, DOWN, None)
        node.flush(A, until_s=0.1)
        node.change(ended(A, -60))
        node.until(10)
        assert node.texts == ["a"]


def test_a_loss_is_remembered_for_a_day_although_the_service_works_again():
    with OneIntegration() as node:
        outlast(node, DOWN, B)
        assert recent_loss(node.nflog, node.key[1:], at(86_400).ns).error == "500"
        assert recent_loss(node.nflog, node.key[1:], at(86_500).ns) is None


@pytest.mark.parametrize(
    ("answer", "loss"),
    [
        (DOWN, f"{NEVER_ARRIVED}: 500"),
        (DROPPED, f"{NEVER_CONFIRMED}: connection closed"),
        (HANGS, f"{NEVER_CONFIRMED}: no answer"),
    ],
)
def test_an_alert_that_ends_in_a_long_outage_is_reported_as_lost_and_left_to_the_fallback(
    caplog, answer, loss
):
    with OneIntegration() as node:
        debts = []
        node.delivery.stand_ins = [Delivery(DeliveryTarget(node, logged_as="fallback"), node.context)]
        node.delivery.on_fallback_debts = lambda case: debts.extend(case.fallback_debts)
        outlast(node, answer)
        assert (node.texts, losses(node)) == ([], [loss])
        assert debts == [hashes(A)]
        assert ("as far as the node knows" in caplog.text) == loss.startswith(NEVER_CONFIRMED)


def test_a_node_without_a_history_goes_on_after_a_failure_and_a_loss():
    with OneIntegration(send_resolved=False) as node:
        node.context.recording.to_history = None
        outlast(node, DOWN, B)
        assert node.texts == ["b"]


@pytest.mark.parametrize(("kind", "texts"), [("webhook", ["-a"]), ("pagerduty", ["-a"]), ("slack", [])])
@pytest.mark.parametrize("answer", [DROPPED, HANGS])
def test_an_incident_that_may_have_been_opened_is_closed_but_a_channel_is_spared(kind, texts, answer):
    with OneIntegration(kind) as node:
        outlast(node, answer)
        assert node.texts == texts


def test_an_alert_whose_attempt_has_hung_is_still_sent_if_the_service_has_taken_another_meanwhile():
    with OneIntegration() as node:
        node.answer(HANGS, None)
        node.flush(A, until_s=5)
        node.flush(B, group="other", until_s=20)
        node.flush(ended(A, 15), until_s=60)
        assert node.texts == ["a", "-a"]


def test_an_alert_whose_attempt_has_hung_is_still_sent_if_it_had_waited_for_its_turn():
    with OneIntegration(pace=ONE_IN_100_S) as node:
        node.flush(B, group="other", until_s=1)
        node.answer(HANGS, None)
        node.flush(A, until_s=120)
        node.flush(ended(A, 115), until_s=400)
        assert node.texts == ["a", "-a"]


@pytest.mark.parametrize(("error", "texts"), [(UNREACHED, []), (DOWN, ["a"]), (DROPPED, ["a"])])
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
        node.delivery.attempts.failed_ns = at(20).ns
        node.flush(ended(A, 4), until_s=6)
        assert (node.tried_s, losses(node)) == ([], [f"{NEVER_ARRIVED}: 500"])


@pytest.mark.parametrize(("error", "text"), [(REFUSED, "b"), (DOWN, "-a b")])
def test_later_messages_leave_out_a_lost_alert_only_if_it_was_refused(error, text):
    with OneIntegration() as node:
        outlast(node, error, B)
        assert node.texts == [text]


@pytest.mark.parametrize(("is_of_this_wait", "texts"), [(True, []), (False, ["a"])])
def test_the_loss_that_a_peer_reports_holds_only_for_what_was_waiting_then(is_of_this_wait, texts):
    with OneIntegration(peer_wait_s=15) as node:
        node.hear_from_peer(ended(A), key=key_of_lost(node.key))
        node.until(10)
        node.flush(ended(A, 11), until_s=11)
        if is_of_this_wait:
            node.hear_from_peer(ended(A), key=key_of_lost(node.key))
        node.until(400)
        assert node.texts == texts


@pytest.mark.parametrize(
    ("of_peer", "texts"),
    [
        ([], ["a"]),
        ([B], ["a"]),
        ([A], ["-a"]),
        ([A, ended(A, 0)], []),
        ([A, ended(A, 0), B], []),
        ([ended(A, 0)], []),
    ],
)
def test_a_page_that_ends_in_the_peer_wait_is_sent_unless_a_peer_has_announced_it(of_peer, texts):
    with OneIntegration("pagerduty", peer_wait_s=15) as node:
        node.flush(ended(A, 1), until_s=0)
        for number, notified in enumerate(of_peer, 1):
            node.until(number / 10)
            node.hear_from_peer(notified)
        node.until(5)
        assert node.texts == texts


@pytest.mark.parametrize("send_resolved", [True, False])
@pytest.mark.parametrize(("paged", "texts"), [((B,), ["a"]), ((A, B), [])])
def test_the_entry_of_an_end_settles_a_page_only_if_the_peer_had_announced_it(paged, texts, send_resolved):
    records = []
    with OneIntegration(send_resolved=send_resolved) as peer:
        peer.flush(*paged, until_s=1)
        peer.nflog.on_change = records.append
        peer.flush(ended(A, 0.5), ended(B), until_s=2)
    with OneIntegration(peer_wait_s=15) as node:
        node.flush(ended(A, 0.5), until_s=1)
        node.nflog.merge(b"".join(records))
        node.until(5)
        assert node.texts == texts


def test_an_end_in_the_entry_of_a_go_member_settles_no_page():
    with OneIntegration(peer_wait_s=15) as node:
        node.nflog.sign_as("am-1")
        node.flush(ended(A, 0.5), until_s=1)
        node.hear_from_peer(ended(A, 0.5), B)
        node.until(5)
        assert node.texts == ["a"]


def test_a_copy_that_has_run_out_unconfirmed_is_not_given_up():
    with OneIntegration() as node:
        node.answer(DOWN)
        node.flush(A, until_s=20)
        node.flush(ended(A, 15), unconfirmed=hashes(A), until_s=200)
        node.answer(None)
        node.until(300)
        assert (node.texts, losses(node)) == (["a"], [])


@pytest.mark.parametrize(("lends_reserve", "at_once"), [(True, 10), (False, 8)])
def test_critical_alerts_that_have_ended_in_an_outage_get_as_much_of_a_rate_as_warnings(
    lends_reserve, at_once
):
    with OneIntegration(pace=Pace((Rate(10, 300),), lends_reserve=lends_reserve)) as node:
        for group in "0123456789":
            node.answer(DOWN, None, group=group)
            node.flush(ended(A, 0.1), group=group, until_s=0)
        node.until(9)
        assert len(node.arrived) == at_once


def test_a_storm_gets_the_whole_of_a_rate_that_only_refuses_but_its_backlog_leaves_the_reserve():
    with OneIntegration(pace=Pace((Rate(10, 60),), lends_reserve=True)) as node:
        for group in range(40):
            node.flush(alert(starts=-60, severity="warning"), group=str(group), until_s=0)
        node.until(9)
        assert len(node.arrived) == 10
        node.until(69)
        assert len(node.arrived) == 18


@pytest.mark.parametrize(
    ("ends_s", "labels", "is_owed"), [(5, {}, True), (-5, {}, False), (5, {ESCALATION_LABEL: "15m"}, False)]
)
def test_a_wait_leaves_owed_what_really_fired_at_the_flush_unless_it_is_an_escalation(
    ends_s, labels, is_owed
):
    with OneIntegration() as node:
        before, after = PlainAlerts((A,), at(0).ns), PlainAlerts((ended(A, ends_s),), at(10).ns)
        node.delivery.note_wait(flush_at(at(10).ns, group_key=GROUP, route_labels=labels), before, after)
        assert (node.key in node.nflog.owing) == is_owed


@pytest.mark.parametrize(
    ("period_s", "texts", "lost"), [(100, ["a"], []), (90_000, [], [f"{NEVER_ARRIVED}: {WAITED_FOR_PERMIT}"])]
)
def test_a_page_that_ends_in_line_is_sent_unless_it_has_waited_for_a_day(period_s, texts, lost):
    with OneIntegration("pagerduty", pace=Pace((Rate(1, period_s),))) as node:
        node.flush(B, group="other", until_s=5)
        node.flush(ended(A, 50), until_s=2 * period_s)
        assert (node.texts, losses(node)) == (texts, lost)


def test_an_alert_that_ends_while_the_cluster_settles_is_sent_afterwards():
    config = """
    route: {receiver: page, group_wait: 1s, group_interval: 30s}
    receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]
    """
    with Nodes(config, 2) as nodes:
        nodes.crash(1)
        nodes.restart(0)
        nodes.post({"alertname": "Short"}, ends_in_s=3, only=0)
        nodes.pass_s(5)
        assert nodes.notified == []
        nodes.pass_s(60)
        assert [(len(sent.firing), len(sent.resolved)) for sent in nodes.notified] == [(1, 0), (0, 1)]


def test_a_page_that_was_owed_before_a_restart_opens_its_incident_and_closes_it():
    with OneIntegration("pagerduty") as node:
        set_notes(node.nflog, node.key, owed=hashes(A))
        node.flush(ended(A, 0), until_s=5)
        assert node.texts == ["a", "-a"]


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
        flush = flush_at(at(1).ns, group_key=GROUP, muted=tuple(hashes(A)), **mute)
        case = node.delivery.case(flush, PlainAlerts((), at(1).ns))
        stand_ins = [Partner(replace(case.role, is_fallback=True), NO_RECORD)] if has_fallback else []
        assert bool(after_flush(replace(case, stand_ins=stand_ins)).owed) == is_owed


def test_a_fallback_is_tried_for_longer_as_nobody_stands_behind_it():
    with OneIntegration("pagerduty", logged_as="fallback") as node:
        node.answer(DOWN)
        node.flush(ended(A, 0.1), fallback_for="pager", is_fallback_due=True, until_s=3000)
        node.answer(None)
        node.until(3100)
        assert node.texts == ["a"]
