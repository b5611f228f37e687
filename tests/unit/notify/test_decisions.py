"""Each decision names its reason, and the rules change nothing that they are given."""

from copy import replace

import pytest

from amfast.model.notification import NotifyError
from amfast.model.timestamp import NS
from amfast.model.unconfirmed import Unconfirmed
from amfast.notify.decision.case import Case, Why
from amfast.notify.decision.rules import Outcome, decide, settle
from amfast.notify.trust.restored_alerts import RestoredAlerts
from tests.support.alerts import alert
from tests.support.cases import (
    NODE,
    NOW_NS,
    acknowledged,
    as_fallback,
    case_of,
    hashes,
    notified,
    unconfirmed,
    with_fallback,
)
from tests.support.flush_alerts import OneGroup
from tests.support.flushes import HOUR_NS


def repeat_from_disk() -> Case:
    before = OneGroup()
    before.post(alert(i="a", starts=0, ends=100_220), now_ns=NOW_NS - 20 * NS)
    return replace(
        unconfirmed(case_of(record=notified("a", 2 * HOUR_NS))),
        alerts=before.begin_anew(NOW_NS).snapshot(NOW_NS).alerts(),
        node=replace(NODE, restored=RestoredAlerts([(NOW_NS - 10 * NS, NOW_NS)])),
    )


SENT = {
    Why.NEW: case_of("a"),
    Why.OVER: case_of("-a", notified("a")),
    Why.PARTLY_OVER: case_of("a -b", notified("a b")),
    Why.REMINDER: acknowledged(case_of("a", notified("a")), "a", ended="a"),
    Why.REPEAT: case_of("a", notified("a", 2 * HOUR_NS)),
}
BY_REASON = SENT | {
    Why.MUTED: case_of("", notified("a"), muted=tuple(hashes("a"))),
    Why.NOTHING_OPEN: case_of("-a"),
    Why.NOT_OVER: unconfirmed(case_of("-a", notified("a")), {Unconfirmed.INHIBITOR_AWAITED: "b"}),
    Why.UNCHANGED: case_of("a", notified("a")),
    Why.AWAITS_SENDER: repeat_from_disk(),
}
WITH_NOTES = {
    "missed": case_of("-b -c -d", notified("a", undelivered="b", pending="c", left_out="d")),
    "lost": replace(
        with_fallback(case_of("a -b", notified("", undelivered="ab", maybe_fired="b")), notified("", NS)),
        waiting_since_ns=NOW_NS - NS,
        down_error=NotifyError("400", retry=False, reason="clientError"),
        expired_ns=NOW_NS,
    ),
    "corrected": with_fallback(case_of("a", notified("a"), send_resolved=False), notified("-a", NS)),
    "acknowledged": acknowledged(case_of("", notified("a")), "-a", active="a"),
}
CASES = BY_REASON | WITH_NOTES | {"a fallback that is not due": as_fallback(case_of("a"), is_due=False)}


def with_changeable_times(case: Case) -> Case:
    """The log holds times in plain dictionaries, to which a rule could write."""
    return case.with_record(replace(case.record, resolved_ns={1: 1}, ended_ns={2: 2}, corrected_ns={3: 3}))


def state_of(case: Case) -> str:
    return repr((case, list(case.alerts), case.flush.group.flush_by_us))


@pytest.mark.parametrize("why", [why for why in Why if why is not Why.FALLBACK_IDLE])
def test_each_reason_is_given_in_some_case(why):
    """Only the reconciler of a fallback gives ``FALLBACK_IDLE``, without asking the rules."""
    decision = decide(BY_REASON[why])
    assert (decision.why, decision.due is not None) == (why, why in SENT)


@pytest.mark.parametrize("is_due", [True, False])
def test_a_fallback_gets_a_new_alert_only_if_it_is_due(is_due):
    assert (decide(as_fallback(case_of("a"), is_due=is_due)).due is not None) == is_due


@pytest.mark.parametrize("name", CASES)
def test_deciding_changes_nothing_in_the_case(name):
    case = with_changeable_times(CASES[name])
    before = state_of(case)
    first, second = decide(case), decide(case)
    assert state_of(case) == before
    assert (first.why, first.case.record) == (second.why, second.case.record)


@pytest.mark.parametrize("name", SENT | WITH_NOTES)
def test_settling_changes_nothing_in_the_record_or_the_message(name):
    due = replace(decide(with_changeable_times(CASES[name])).due, reached=frozenset({"ann"}))
    record = due.case.record
    for outcome in Outcome:
        before = repr((record, due)), state_of(due.case)
        first, second = settle(record, due, outcome), settle(record, due, outcome)
        assert (repr((record, due)), state_of(due.case)) == before
        assert first == second
        record = first.record
