"""The pure rules for alerts that have not been delivered, and for alerts that a node has only from its disk."""

from copy import replace

import pytest

from amfast.dispatch.flush import MARGIN_US
from amfast.model.notification import ESCALATION_LABEL
from amfast.model.timestamp import NS
from amfast.notify.decision.case import Case, Delay, Partner
from amfast.notify.decision.rules import after_flush, after_wait, decide
from amfast.notify.log.record import NO_RECORD, Lost
from amfast.notify.trust.restored_alerts import RestoredAlerts
from tests.models.flush_alerts import PlainAlerts
from tests.support.alerts import alert, at
from tests.support.cases import NODE, NOW_NS, case_of, hashes, told
from tests.support.flush_alerts import OneGroup

NOW_S = (NOW_NS - at(0).ns) // NS
ESCALATION = {"route_labels": {ESCALATION_LABEL: "15m"}}
FALLBACK = {"is_fallback": True, "fallback_for": "pager", "is_fallback_due": True}


@pytest.mark.parametrize(("lost_ago_s", "is_sent"), [(5, False), (15, True)])
def test_the_loss_that_a_peer_reports_holds_only_for_what_was_waiting_then(lost_ago_s, is_sent):
    record = replace(
        told("", undelivered="a"), lost=Lost(hashes("a"), NOW_NS - lost_ago_s * NS, is_refused=False)
    )
    case = replace(case_of("-a", record), delay=Delay(NOW_NS - 10 * NS, None, 0, 0))
    assert (decide(case).due is not None) == is_sent


@pytest.mark.parametrize(
    ("ended_ago_s", "role", "is_owed"), [(5, {}, True), (15, {}, False), (5, ESCALATION, False)]
)
def test_a_peer_wait_leaves_undelivered_what_really_fired_at_the_flush_unless_it_is_an_escalation(
    ended_ago_s, role, is_owed
):
    before = PlainAlerts((alert(i="a", starts=0),), NOW_NS - 10 * NS)
    after = PlainAlerts((alert(i="a", starts=0, ends=NOW_S - ended_ago_s),), NOW_NS)
    assert bool(after_wait(replace(case_of(**role), alerts=after), before).undelivered) == is_owed


@pytest.mark.parametrize(
    ("mute", "has_fallback", "is_owed"),
    [
        ({}, True, False),
        ({"is_quiet_time": True}, False, True),
        ({"muted_after_end": hashes("a")}, True, True),
        ({"muted_after_end": hashes("a")}, False, False),
    ],
)
def test_a_muted_alert_stays_due_in_a_quiet_time_or_to_a_fallback_if_it_had_ended_before(
    mute, has_fallback, is_owed
):
    case = case_of("", told("", undelivered="a"), muted=tuple(hashes("a")), **mute)
    stand_ins = [Partner(replace(case.role, is_fallback=True), NO_RECORD)] if has_fallback else []
    assert bool(after_flush(replace(case, stand_ins=stand_ins)).undelivered) == is_owed


@pytest.mark.parametrize(("role", "resolved"), [({}, "ab"), (ESCALATION, "a")])
def test_an_escalation_gets_no_resolution_of_an_alert_that_has_not_reached_this_integration(role, resolved):
    assert set(decide(case_of("-a -b", told("a"), **role)).due.resolved) == hashes(resolved)


# The node has just started after 200 s, and the ends of its alerts include the 200 s that the start has lent them.

LAPSED, UNREPEATED, LASTING = "l", "u", "z"
ENDS_IN_S = {LAPSED: 90, UNREPEATED: 230, LASTING: 100_000}


def after_restart(saved: str, notified: str, **role) -> Case:
    """The case with its new record, after a peer has notified some alerts during the downtime."""
    before = OneGroup()
    alerts = (alert(i=name, starts=0, ends=NOW_S + ENDS_IN_S[name]) for name in saved)
    before.post(*alerts, now_ns=NOW_NS - 210 * NS)
    case = replace(
        case_of("", told(notified, 160 * NS), **role),
        alerts=before.begin_anew(NOW_NS).snapshot(NOW_NS).alerts(),
        node=replace(NODE, restored=RestoredAlerts([(NOW_NS - 200 * NS, NOW_NS)])),
    )
    return decide(case).case


@pytest.mark.parametrize(("role", "chosen"), [({}, ""), (ESCALATION, UNREPEATED), (FALLBACK, UNREPEATED)])
def test_only_an_entry_that_lists_all_alerts_casts_doubt_on_a_saved_one_that_it_lacks(role, chosen):
    assert set(after_restart(UNREPEATED, "a", **role).alerts.hashes) == hashes(chosen)


def test_a_notified_alert_that_has_expired_in_the_downtime_is_left_out_and_its_resolution_is_pending():
    case = after_restart(LAPSED + LASTING, LAPSED)
    assert (set(case.alerts.hashes), case.record.pending) == (hashes(LASTING), hashes(LAPSED))


@pytest.mark.parametrize(("role", "is_owed"), [({}, True), (ESCALATION, False), (FALLBACK, False)])
def test_an_unnotified_alert_that_has_expired_is_due_to_the_first_receiver_only(role, is_owed):
    case = after_restart(LAPSED, "a", **role)
    assert (len(case.alerts), bool(case.record.undelivered)) == (0, is_owed)


@pytest.mark.parametrize(
    ("saved", "notified", "wait_s"),
    [(LASTING, "a", None), (UNREPEATED, "a", 10), (LAPSED, LAPSED, 10), (UNREPEATED + LASTING, "a", 120)],
)
def test_a_group_looks_for_repeats_after_two_minutes_or_soon_if_nothing_surely_fires(saved, notified, wait_s):
    expected_us = None if wait_s is None else wait_s * 1_000_000 + MARGIN_US
    assert after_restart(saved, notified).flush_again_us == expected_us
