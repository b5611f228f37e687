"""The terms of the rules: new episodes, reminders, and the kinds of notification."""

from copy import replace

import pytest

from amfast.notify.decision.case import ALL_RESOLVED, MORE_FIRING, REPEAT, SOME_RESOLVED, Due
from amfast.notify.decision.rules import new_again
from amfast.notify.decision.terms import new_episodes
from tests.support.alerts import alert, at
from tests.support.cases import NODE, NOW_NS, acknowledged, as_fallback, case_of, hashes, notified
from tests.support.flush_alerts import OneGroup

PAGED_AT_10_S = notified("a", NOW_NS - at(10).ns)


@pytest.mark.parametrize(("is_fallback", "new"), [(False, ""), (True, "a")])
def test_a_late_alert_with_an_old_start_is_a_new_episode_only_to_a_fallback(is_fallback, new):
    group = OneGroup()
    group.post(alert(i="a", ends=20))
    group.post(alert(i="a"), now_ns=at(1000).ns)
    case = replace(case_of(record=PAGED_AT_10_S), alerts=group.snapshot(at(1010).ns).alerts())
    assert new_again(as_fallback(case) if is_fallback else case) == hashes(new)


def test_alerts_that_start_in_the_future_are_no_new_episodes_and_need_no_objects(monkeypatch):
    group = OneGroup()
    group.post(alert(i="a", starts=3000, ends=3600))
    monkeypatch.setattr("tests.support.flush_alerts.make_alert", lambda *_: pytest.fail("an object is made"))
    assert new_episodes(case_of(record=PAGED_AT_10_S), group.snapshot(at(20).ns).alerts()) == hashes("")


@pytest.mark.parametrize(("began_s", "new"), [(70, ""), (1000, "a")])
def test_in_its_first_minutes_a_process_takes_no_alert_for_a_new_episode(began_s, new):
    group = OneGroup()
    group.post(alert(i="a", starts=began_s), now_ns=at(began_s).ns)
    case = replace(case_of(record=PAGED_AT_10_S), node=replace(NODE, started_ns=at(0).ns))
    assert new_episodes(case, group.snapshot(at(began_s + 10).ns).alerts()) == hashes(new)


def test_nobody_is_reminded_of_an_alert_that_is_muted_when_its_acknowledgement_ends():
    case = acknowledged(case_of("a", muted=tuple(hashes("b"))), "a b", ended="ab")
    assert case.view.reminders(at(0).ns) == hashes("a")


def due_after(logged: str, text: str, reason: str, **fields) -> Due:
    case = case_of(text, notified(logged))
    return Due(case, case.alerts.firing, case.alerts.resolved, reason, case.alerts, **fields)


@pytest.mark.parametrize(
    ("alerts", "reason", "released", "expected"),
    [("a", REPEAT, "a", True), ("a", REPEAT, "", False), ("a b", MORE_FIRING, "a", False)],
)
def test_a_message_is_only_a_reminder_if_an_acknowledgement_has_ended_and_no_alert_is_new(
    alerts, reason, released, expected
):
    assert due_after("a", alerts, reason, reminders=hashes(released)).is_only_reminder == expected


@pytest.mark.parametrize(
    ("alerts", "reason", "fields", "expected"),
    [
        ("-a -b", ALL_RESOLVED, {}, True),
        ("a -b", SOME_RESOLVED, {}, True),
        ("a -b", SOME_RESOLVED, {"is_repeat_due": True}, False),
        ("a b -c", SOME_RESOLVED, {}, False),
        ("a -b c", MORE_FIRING, {}, False),
    ],
)
def test_a_message_has_only_resolutions_if_all_its_news_is_the_end_of_notified_alerts(
    alerts, reason, fields, expected
):
    assert due_after("a b", alerts, reason, **fields).has_only_resolutions == expected
