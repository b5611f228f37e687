"""When an alert that an integration has got is news to it again: new episodes, relapses and reminders."""

from copy import replace
from functools import partial

import pytest

from amfast._ext.codec.pb import decode_entries
from amfast.dispatch.flush import finished
from amfast.model.notification import NotifyError
from amfast.model.timestamp import NS
from amfast.notify.decision.due import ALL_RESOLVED, MORE_FIRING, REPEAT, SOME_RESOLVED, Due
from amfast.notify.decision.terms import new_episodes, reminders
from tests.support.alerts import alert, at
from tests.support.deliveries import ESCALATION, KEY, Team, hashes, team_with
from tests.support.flush_alerts import OneGroup
from tests.support.states import marshalled

RENAMED = '{}/{team="db"}:{}'


def begin_next_episode(team: Team) -> None:
    team.pass_s(1000)
    team.began_s = team.clock.elapsed_s


# New episodes


@pytest.mark.parametrize("send_resolved", [True, False])
def test_a_new_episode_whose_last_was_never_resolved_pages_again(send_resolved):
    with team_with(send_resolved=send_resolved, fallback_resolves=send_resolved) as team:
        for is_due in (True, False):
            team.deliver("a")
            team.deliver("a", to=team.stand_in, is_fallback_due=is_due)
            begin_next_episode(team)
        assert (team.pager.messages, team.sms.messages) == (["a", "a"], ["a"] * (1 + send_resolved))
        assert not team.pager.notifications[-1].known_firing


def test_a_late_alert_with_an_old_start_is_a_new_episode_only_to_a_fallback():
    with team_with(fallback_resolves=True) as team:
        team.deliver("a")
        team.hear_from_peer("a", key=team.stand_in.key_of("{}:{}", "team"))
        group = OneGroup()
        group.post(alert(i="a", ends=20))
        group.post(alert(i="a"), now_ns=at(1000).ns)
        flush, alerts = team.flush()[0], group.snapshot(at(1010).ns).alerts()
        assert new_episodes(team.first.case(flush, alerts), alerts) == hashes("")
        assert new_episodes(team.stand_in.case(flush, alerts), alerts) == hashes("a")


def test_alerts_that_start_in_the_future_are_no_new_episodes_and_need_no_objects(monkeypatch):
    with team_with() as team:
        group = OneGroup()
        group.post(alert(i="a", starts=3000, ends=3600))
        team.pass_s(10)
        team.deliver("a")
        monkeypatch.setattr(
            "tests.support.flush_alerts.make_alert", lambda *_: pytest.fail("an object is made")
        )
        flush, alerts = team.flush()[0], group.snapshot(at(20).ns).alerts()
        assert new_episodes(team.first.case(flush, alerts), alerts) == hashes("")


def test_an_alert_that_is_news_again_beside_a_known_one_continues_the_incident_of_their_group():
    with team_with(fallback_resolves=False) as team:
        team.deliver("a b", to=team.stand_in)
        team.deliver("a b")
        team.deliver("-a b")
        team.deliver("a b", to=team.stand_in)
        assert team.sms.notifications[-1].reason == MORE_FIRING


def test_in_its_first_minutes_a_process_takes_no_alert_for_a_new_episode():
    with team_with() as team:
        team.deliver("a")
        team.pass_s(60)
        team.began_s = team.clock.elapsed_s
        team.deliver("a")
        assert team.pager.messages == ["a"]


def test_a_fallback_without_resolutions_gets_again_what_has_fired_again_at_the_pager():
    with team_with(fallback_resolves=False) as team:
        team.deliver("a", to=team.stand_in)
        team.deliver("a")
        team.deliver("-a")
        team.deliver("a", to=team.stand_in)
        assert team.sms.messages == ["a", "a"]


# Acknowledgements


def test_an_acknowledged_alert_is_no_reason_for_a_message():
    with team_with() as team:
        team.deliver("a")
        team.deliver("a", acknowledged="b")
        assert team.pager.messages == ["a"]


def test_nobody_is_reminded_of_an_alert_that_is_muted_when_its_acknowledgement_ends():
    with team_with() as team:
        flush, _ = team.flush("a", silenced="b", released="ab")
        assert reminders(flush, at(0).ns) == hashes("a")


def test_an_acknowledgement_that_ends_while_a_message_lists_it_is_still_reminded_of():
    with team_with() as team:
        team.pager.during = lambda _notification: team.clock.sleep(5)
        team.deliver("a", acknowledged="b")
        ends_ns = dict.fromkeys(hashes("b"), team.clock.now_ns() - NS)
        flush, alerts = team.flush("a b", released="b")
        flush = replace(
            flush,
            unusual=replace(flush.unusual, acknowledged=flush.unusual.acknowledged._replace(ends_ns=ends_ns)),
        )
        team.run(team.first.deliver(flush, alerts, flush.group.renew, 0))
        assert team.pager.messages == ["a b", "a b"]


@pytest.mark.parametrize(
    ("route_labels", "is_next_episode", "relapses"),
    [({}, True, ["a"]), (ESCALATION, False, ["a"]), (ESCALATION, True, [])],
)
def test_an_acknowledged_relapse_always_pages_but_escalates_only_within_its_episode(
    route_labels, is_next_episode, relapses
):
    with team_with() as team:
        for alerts in ("a", "-a"):
            team.deliver(alerts, route_labels=route_labels)
        if is_next_episode:
            begin_next_episode(team)
        team.deliver(acknowledged="a", route_labels=route_labels)
        assert team.pager.messages == ["a", "-a", *relapses]


def test_an_acknowledged_relapse_pages_although_other_recoveries_and_an_hour_lie_between():
    with team_with() as team:
        team.deliver("a b")
        team.deliver(acknowledged="-a b")
        team.pass_s(3600)
        team.deliver(acknowledged="-b")
        team.deliver(acknowledged="a")
        assert team.pager.messages == ["a b", "-a b", "-b", "a"]


def test_a_fallback_leaves_an_acknowledged_relapse_to_a_pager_that_has_got_the_resolution_too():
    with team_with(fallback_resolves=True) as team:
        for delivery in (team.first, team.stand_in):
            team.deliver("a", to=delivery)
            team.deliver("-a", to=delivery)
        team.deliver(acknowledged="a", to=team.stand_in, is_fallback_due=False)
        assert team.sms.messages == ["a", "-a"]


def test_without_resolutions_the_next_outage_pages_beside_an_acknowledged_alert():
    with team_with(send_resolved=False) as team:
        for alerts in ("-b", "b", "-b", "b"):
            team.deliver(alerts, acknowledged="a")
        assert team.pager.messages == ["b a", "b a"]


def test_a_short_silence_beside_an_acknowledged_alert_makes_no_copy():
    with team_with() as team:
        team.deliver("a b -c")
        team.deliver("-c", acknowledged="a", silenced="b")
        team.deliver("b", acknowledged="a")
        assert team.pager.messages == ["a b -c"]


# Renamed groups


def begin_renamed_group(team: Team, passed: str = "", *, acknowledged: str) -> None:
    flush = team.flush(passed, acknowledged=acknowledged, group_key=RENAMED, number=1)
    team.run(finished(partial(team.pipeline, *flush)))


def test_a_renamed_group_leaves_the_resolution_of_an_acknowledged_alert_to_the_key_that_was_notified():
    with team_with() as team:
        team.deliver("a")
        begin_renamed_group(team, acknowledged="-a")
        assert team.pager.messages == ["a"]


def test_a_renamed_group_pages_for_the_relapse_of_an_alert_that_the_last_entry_no_longer_has():
    with team_with() as team:
        team.deliver("a")
        team.deliver(acknowledged="-a")
        team.deliver("b")
        begin_renamed_group(team, acknowledged="a")
        assert team.pager.messages == ["a", "-a", "b", "a"]


def test_a_group_that_has_its_own_entry_inherits_nothing():
    with team_with() as team:
        team.deliver("a")
        team.deliver(acknowledged="-a")
        team.deliver("b", group_key=RENAMED)
        begin_renamed_group(team, "b", acknowledged="a")
        assert team.pager.messages == ["a", "-a", "b"]


def test_a_renamed_group_that_has_inherited_relapses_keeps_them_when_it_begins_anew():
    with team_with() as team:
        team.deliver("a b")
        team.deliver("-a -b")
        begin_renamed_group(team, acknowledged="-a -b")
        begin_renamed_group(team, acknowledged="-a")
        team.deliver(acknowledged="b", group_key=RENAMED, number=2)
        assert team.pager.messages == ["a b", "-a -b", "b"]


# Resolutions that the entry does not show


def test_a_pager_without_resolutions_gets_only_the_first_relapse_of_what_its_fallback_has_resolved():
    with team_with(send_resolved=False, fallback_resolves=True) as team:
        team.deliver("a", to=team.stand_in)
        team.deliver("-a", to=team.stand_in)
        for alerts in ("a", "a", "-a", "a"):
            team.deliver(acknowledged=alerts)
        assert team.pager.messages == ["a"]


def test_that_relapse_is_not_sent_again_if_alertmanager_has_sent_it():
    with team_with(send_resolved=False, fallback_resolves=True) as team:
        team.deliver("a", to=team.stand_in)
        team.deliver("-a", to=team.stand_in)
        team.pass_s(10)
        team.hear_from_peer("a", writer="")
        team.deliver("a")
        assert team.pager.messages == []


def lose_the_answer(team: Team, alerts: str) -> None:
    team.pager.errors = [NotifyError("no answer", retry=False, is_unanswered=True)]
    with pytest.raises(NotifyError):
        team.deliver(alerts)


def test_an_alert_pages_again_after_a_resolution_that_may_have_arrived():
    with team_with() as team:
        lose_the_answer(team, "a -b")
        team.deliver("a")
        lose_the_answer(team, "-a")
        team.deliver("a")
        assert team.pager.messages == ["a", "a"]


def test_such_an_end_says_nothing_of_an_entry_that_lacks_the_alert():
    with team_with() as team:
        team.deliver("a")
        lose_the_answer(team, "-a")
        record = team.nflog.record_of(KEY)
        assert record.unlogged_ends == hashes("a")
        assert replace(record, entry=record.entry._replace(firing=())).unlogged_ends == hashes("")


@pytest.mark.parametrize(
    ("writer", "firing", "corrections"), [("", "", ["a"]), ("", "c", []), ("peer", "", [])]
)
def test_only_alertmanager_is_corrected_and_only_if_it_calls_a_group_with_an_acknowledged_alert_resolved(
    writer, firing, corrections
):
    with team_with() as team:
        team.deliver("a b")
        team.pass_s(10)
        team.hear_from_peer(firing, "b", writer=writer)
        team.deliver(acknowledged="a")
        assert team.pager.messages == ["a b", *corrections]
        (shared,) = decode_entries(marshalled(team.nflog))
        assert set(shared.firing) == hashes(firing), "Alertmanager must find nothing to resolve again"


# What kind of news a message is


def due_after(team: Team, logged: str, text: str, reason: str, **fields) -> Due:
    team.deliver(logged)
    flush, alerts = team.flush(text)
    return Due(team.first.case(flush, alerts), alerts.firing, alerts.resolved, reason, alerts, **fields)


@pytest.mark.parametrize(
    ("alerts", "reason", "released", "expected"),
    [("a", REPEAT, "a", True), ("a", REPEAT, "", False), ("a b", MORE_FIRING, "a", False)],
)
def test_a_message_is_only_a_reminder_if_an_acknowledgement_has_ended_and_no_alert_is_new(
    alerts, reason, released, expected
):
    with team_with() as team:
        assert due_after(team, "a", alerts, reason, reminders=hashes(released)).is_only_reminder == expected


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
    with team_with() as team:
        assert due_after(team, "a b", alerts, reason, **fields).has_only_resolutions == expected


def test_unanswered_resolutions_are_all_remembered_beside_an_entry_of_yesterday() -> None:
    weekly = {"repeat_interval_ns": 168 * 3600 * NS}
    with team_with() as team:
        team.deliver("a b c", **weekly)
        team.pass_s(25 * 3600)
        for text in "-a b c", "-a -b c":
            team.pager.errors = [NotifyError("no answer", retry=False, is_unanswered=True)]
            with pytest.raises(NotifyError):
                team.deliver(text, **weekly)
        team.deliver("a b c", **weekly)
        assert frozenset(team.pager.notifications[-1].known_firing) == hashes("c")


def test_the_entry_of_a_peer_that_comes_between_decision_and_sending_is_not_replaced() -> None:
    with team_with(send_resolved=False) as team:
        team.deliver("a")
        rest = team.first.begin(*team.flush("-a"))
        team.hear_from_peer("", "a")
        team.run(rest(None, 0, None))
        assert team.nflog.is_of_peer(team.nflog.peek(KEY))
