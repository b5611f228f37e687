"""Each decision names its reason, and the rules change nothing that they are given."""

from copy import replace

import pytest

from amfast.dispatch.flush import Acknowledged
from amfast.model.notification import NotifyError
from amfast.model.timestamp import NS
from amfast.notify.decision.case import Case, Delay, Partner
from amfast.notify.decision.rules import Fate, Why, decide, settle
from amfast.notify.trust.restored_alerts import RestoredAlerts
from tests.support.alerts import alert
from tests.support.cases import NODE, NOW_NS, alerts_of, case_of, hashes, told
from tests.support.flush_alerts import OneGroup
from tests.support.flushes import HOUR_NS

RELEASED = Acknowledged(alerts_of("a"), hashes(""), hashes(""), dict.fromkeys(hashes("a"), NOW_NS - NS))


def repeat_from_disk() -> Case:
    before = OneGroup()
    before.post(alert(i="a", starts=0, ends=100_220), now_ns=NOW_NS - 20 * NS)
    return replace(
        case_of(record=told("a", 2 * HOUR_NS)),
        alerts=before.begin_anew(NOW_NS).snapshot(NOW_NS).alerts(),
        node=replace(NODE, restored=RestoredAlerts([(NOW_NS - 10 * NS, NOW_NS)])),
    )


def beside_fallback(case: Case, fallback_has: str) -> Case:
    role = replace(case.role, is_fallback=True, send_resolved=True)
    return replace(case, stand_ins=[Partner(role, told(fallback_has, NS))])


SENT = {
    Why.NEW: case_of("a"),
    Why.OVER: case_of("-a", told("a")),
    Why.PARTLY_OVER: case_of("a -b", told("a b")),
    Why.REMINDER: case_of("a", told("a"), acknowledged=RELEASED),
    Why.REPEAT: case_of("a", told("a", 2 * HOUR_NS)),
}
BY_REASON = SENT | {
    Why.MUTED: case_of("", told("a"), muted=tuple(hashes("a"))),
    Why.FALLBACK_IDLE: case_of("a", is_fallback=True),
    Why.NOTHING_OPEN: case_of("-a"),
    Why.NOT_OVER: case_of("-a", told("a"), maybe_inhibited=hashes("b")),
    Why.UNCHANGED: case_of("a", told("a")),
    Why.AWAITS_SENDER: repeat_from_disk(),
}
WITH_NOTES = {
    "missed": case_of("-b -c -d", told("a", undelivered="b", pending="c", left_out="d")),
    "lost": replace(
        beside_fallback(case_of("a -b", told("", undelivered="ab", maybe_fired="b")), ""),
        delay=Delay(NOW_NS - NS, NotifyError("400", retry=False, reason="clientError"), NOW_NS, 0),
    ),
    "corrected": beside_fallback(case_of("a", told("a"), send_resolved=False), "-a"),
    "acknowledged": case_of(
        "", told("a"), acknowledged=Acknowledged(alerts_of("-a"), hashes("a"), hashes(""), {})
    ),
}
CASES = BY_REASON | WITH_NOTES


def with_changeable_times(case: Case) -> Case:
    """The log holds times in plain dictionaries, to which a rule could write."""
    return case.noting(replace(case.record, resolved_ns={1: 1}, ended_ns={2: 2}, corrected_ns={3: 3}))


def state_of(case: Case) -> str:
    return repr((case, list(case.alerts), case.flush.group.flush_by_us))


@pytest.mark.parametrize("why", Why)
def test_each_reason_is_given_in_some_case(why):
    decision = decide(BY_REASON[why])
    assert (decision.why, decision.due is not None) == (why, why in SENT)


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
    for answer in Fate:
        before = repr((record, due)), state_of(due.case)
        first, second = settle(record, due, answer), settle(record, due, answer)
        assert (repr((record, due)), state_of(due.case)) == before
        assert first == second
        record = first.record
