"""The pure rules for alerts that have not been delivered, and for alerts that a node has only from its disk."""

from copy import replace

import pytest

from amfast.dispatch.flush import MARGIN_US
from amfast.model.timestamp import NS
from amfast.notify.decision.case import Case
from amfast.notify.decision.rules import after_flush, after_wait, decide
from amfast.notify.log.record import Lost
from amfast.notify.trust.restored_alerts import RestoredAlerts
from tests.models.flush_alerts import PlainAlerts
from tests.support.alerts import alert, at
from tests.support.cases import (
    NODE,
    NOW_NS,
    as_escalation,
    as_fallback,
    case_of,
    hashes,
    notified,
    unconfirmed,
    with_fallback,
)
from tests.support.flush_alerts import OneGroup

NOW_S = (NOW_NS - at(0).ns) // NS


def as_primary(case: Case) -> Case:
    return case


@pytest.mark.parametrize(("lost_ago_s", "is_sent"), [(5, False), (15, True)])
def test_the_loss_that_a_peer_reports_holds_only_for_what_was_waiting_then(lost_ago_s, is_sent):
    record = replace(
        notified("", undelivered="a"), lost=Lost(hashes("a"), NOW_NS - lost_ago_s * NS, is_refused=False)
    )
    case = replace(case_of("-a", record), waiting_since_ns=NOW_NS - 10 * NS)
    assert (decide(case).due is not None) == is_sent


@pytest.mark.parametrize(
    ("ended_ago_s", "role", "is_undelivered"),
    [(5, as_primary, True), (15, as_primary, False), (5, as_escalation, False)],
)
def test_a_peer_wait_leaves_undelivered_what_really_fired_at_the_flush_unless_it_is_an_escalation(
    ended_ago_s, role, is_undelivered
):
    before = PlainAlerts((alert(i="a", starts=0),), NOW_NS - 10 * NS)
    after = PlainAlerts((alert(i="a", starts=0, ends=NOW_S - ended_ago_s),), NOW_NS)
    assert bool(after_wait(replace(role(case_of()), alerts=after), before).undelivered) == is_undelivered


@pytest.mark.parametrize(
    ("mute", "has_fallback", "is_undelivered"),
    [
        ({}, True, False),
        ({"is_quiet_time": True}, False, True),
        ({"muted_after_end": hashes("a")}, True, True),
        ({"muted_after_end": hashes("a")}, False, False),
    ],
)
def test_a_muted_alert_stays_due_in_a_quiet_time_or_to_a_fallback_if_it_had_ended_before(
    mute, has_fallback, is_undelivered
):
    case = case_of("", notified("", undelivered="a"), muted=tuple(hashes("a")), **mute)
    assert bool(after_flush(with_fallback(case) if has_fallback else case).undelivered) == is_undelivered


@pytest.mark.parametrize(("role", "resolved"), [(as_primary, "ab"), (as_escalation, "a")])
def test_an_escalation_gets_no_resolution_of_an_alert_that_has_not_reached_this_integration(role, resolved):
    assert set(decide(role(case_of("-a -b", notified("a")))).due.resolved) == hashes(resolved)


# The node has just started after 200 s, and the ends of its alerts include the 200 s that the start has lent them.

LAPSED, UNREPEATED, LASTING = "l", "u", "z"
ENDS_IN_S = {LAPSED: 90, UNREPEATED: 230, LASTING: 100_000}


def after_restart(saved: str, logged: str, role=as_primary) -> Case:
    """The case with its new record, after a peer has notified some alerts during the downtime."""
    before = OneGroup()
    alerts = (alert(i=name, starts=0, ends=NOW_S + ENDS_IN_S[name]) for name in saved)
    before.post(*alerts, now_ns=NOW_NS - 210 * NS)
    case = replace(
        unconfirmed(role(case_of("", notified(logged, 160 * NS)))),
        alerts=before.begin_anew(NOW_NS).snapshot(NOW_NS).alerts(),
        node=replace(NODE, restored=RestoredAlerts([(NOW_NS - 200 * NS, NOW_NS)])),
    )
    return decide(case).case


@pytest.mark.parametrize(
    ("role", "chosen"), [(as_primary, ""), (as_escalation, UNREPEATED), (as_fallback, UNREPEATED)]
)
def test_only_an_entry_that_lists_all_alerts_casts_doubt_on_a_saved_one_that_it_lacks(role, chosen):
    assert set(after_restart(UNREPEATED, "a", role).alerts.hashes) == hashes(chosen)


def test_a_notified_alert_that_has_expired_in_the_downtime_is_left_out_and_its_resolution_is_pending():
    case = after_restart(LAPSED + LASTING, LAPSED)
    assert (set(case.alerts.hashes), case.record.pending) == (hashes(LASTING), hashes(LAPSED))


@pytest.mark.parametrize(
    ("role", "is_undelivered"), [(as_primary, True), (as_escalation, False), (as_fallback, False)]
)
def test_an_unnotified_alert_that_has_expired_is_due_to_the_first_receiver_only(role, is_undelivered):
    case = after_restart(LAPSED, "a", role)
    assert (len(case.alerts), bool(case.record.undelivered)) == (0, is_undelivered)


@pytest.mark.parametrize(
    ("saved", "logged", "wait_s"),
    [(LASTING, "a", None), (UNREPEATED, "a", 10), (LAPSED, LAPSED, 10), (UNREPEATED + LASTING, "a", 120)],
)
def test_a_group_looks_for_repeats_after_two_minutes_or_soon_if_nothing_surely_fires(saved, logged, wait_s):
    expected_us = None if wait_s is None else wait_s * 1_000_000 + MARGIN_US
    assert after_restart(saved, logged).flush_again_us == expected_us
