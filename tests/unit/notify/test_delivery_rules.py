"""What one integration gets of a flush, what it is owed afterwards, and what the history says of it."""

import pytest

from amfast.events import Delivered, GroupInfo
from amfast.model.notification import NotifyError
from amfast.model.timestamp import NS
from tests.support.cases import set_notes
from tests.support.deliveries import ESCALATION, KEY, Team, hashes, team_with
from tests.support.flushes import HOUR_NS

GROUP = GroupInfo("{}:{}", {}, "team")


def refuse(team: Team, alerts: str, **error_fields) -> None:
    team.pager.errors = [NotifyError("refused", retry=False, **error_fields)]
    with pytest.raises(NotifyError):
        team.deliver(alerts)


def history_of(team: Team) -> list[Delivered]:
    """A list that gets the deliveries from now on."""
    history = []
    team.context.recording.to_history = lambda event: isinstance(event, Delivered) and history.append(event)
    return history


# Mutes


@pytest.mark.parametrize(("send_resolved", "kept"), [(True, "a"), (False, "")])
def test_the_group_keeps_a_silenced_alert_only_for_an_integration_that_wants_its_end(send_resolved, kept):
    with team_with(send_resolved=send_resolved) as team:
        team.deliver("a")
        assert team.deliver(silenced="a") == hashes(kept)


def test_an_end_under_a_silence_is_sent_after_it_although_the_rest_of_the_group_was_resolved_before():
    with team_with() as team:
        team.deliver("a b")
        team.deliver("-a", silenced="-b")
        team.deliver("-b")
        assert team.pager.messages == ["a b", "-a", "-b"]


def test_without_resolutions_an_alert_pages_after_each_end_under_a_silence():
    with team_with(send_resolved=False) as team:
        for _ in range(2):
            team.deliver(silenced="-a")
            team.deliver("a")
        assert team.pager.messages == ["a", "a"]


@pytest.mark.parametrize(("may_have_arrived", "messages"), [(True, ["-a"]), (False, [])])
def test_a_page_that_may_have_arrived_before_a_silence_is_resolved_after_it(may_have_arrived, messages):
    with team_with() as team:
        refuse(team, "a", is_unanswered=may_have_arrived)
        team.deliver(silenced="a")
        team.deliver("-a")
        assert team.pager.messages == messages


@pytest.mark.parametrize(("role", "kept"), [("alone", ""), ("first", "a"), ("fallback", "a")])
def test_a_silence_after_the_end_of_an_unannounced_alert_only_puts_it_off_if_there_is_a_fallback(role, kept):
    with team_with(fallback_resolves=None if role == "alone" else True) as team:
        delivery = team.stand_in if role == "fallback" else team.first
        set_notes(team.nflog, delivery.key_of("{}:{}", "team"), owed=hashes("a"))
        assert team.deliver(to=delivery, silenced="-a", muted_after_end=hashes("a")) == hashes(kept)


def test_an_escalated_alert_that_the_group_has_lacked_for_a_while_is_still_resolved():
    with team_with() as team:
        for alerts in ("a", "b", "b", "-a b"):
            team.deliver(alerts, route_labels=ESCALATION)
        assert team.pager.messages == ["a", "b", "-a b"]


# Flushes out of turn


def out_of_turn_for_a(team: Team) -> dict:
    """The fields of a flush that comes four minutes after the regular one."""
    now_us = team.clock.monotonic_us()
    return {
        "only_for": hashes("a"),
        "began_us": now_us,
        "interval_us": 300_000_000,
        "next_us": now_us + 60_000_000,
    }


def test_a_flush_out_of_turn_passes_over_an_integration_that_has_its_alert_but_not_over_a_fallback():
    with team_with(fallback_resolves=True) as team:
        for delivery in (team.first, team.stand_in):
            team.deliver("a", to=delivery)
            team.deliver("a b", to=delivery, **out_of_turn_for_a(team))
        assert (team.pager.messages, team.sms.messages) == (["a"], ["a", "a b"])


def test_a_flush_out_of_turn_is_also_for_an_integration_that_has_failed_until_that_has_caught_up():
    with team_with() as team:
        team.deliver("a")
        refuse(team, "a b")
        team.deliver("a b", **out_of_turn_for_a(team))
        team.deliver("a b c", **out_of_turn_for_a(team))
        assert team.pager.messages == ["a", "a b"]


# Alerts that end while they wait


@pytest.mark.parametrize(("route_labels", "messages"), [({}, ["a", "a b"]), (ESCALATION, ["a"])])
def test_an_alert_that_ends_in_the_wait_for_peers_is_sent_unless_it_was_to_escalate(route_labels, messages):
    with team_with(send_resolved=False) as team:
        team.deliver("a", route_labels=route_labels)
        team.deliver("a b", stagger_s=1.5, later="a -b", route_labels=route_labels)
        assert team.pager.messages == messages


@pytest.mark.parametrize("kind", ["webhook", "pagerduty"])
@pytest.mark.parametrize(("alerts", "messages"), [("-a", ["a", "-a"]), ("-a b", ["a b", "-a b"])])
def test_an_alert_that_has_ended_in_line_is_announced_and_then_resolved(kind, alerts, messages):
    with team_with(kind=kind) as team:
        set_notes(team.nflog, team.first.key_of("{}:{}", "team"), owed=hashes("a"))
        team.deliver(alerts)
        assert team.pager.messages == messages


# Peers


def test_a_retry_ends_when_a_peer_has_delivered_and_leaves_later_alerts_to_the_next_flush():
    async def peer_delivers(_notification) -> None:
        team.hear_from_peer("a")

    with team_with() as team:
        team.pager.during = peer_delivers
        team.pager.errors = [NotifyError("busy", retry=True)]
        team.deliver("a", later="a b")
        assert team.pager.messages == []


@pytest.mark.parametrize("peer_delivers", [True, False])
def test_two_nodes_have_collided_if_one_delivers_while_the_other_waits_for_a_slow_answer(peer_delivers):
    async def answer_slowly(_notification) -> None:
        await team.clock.sleep(5)
        if peer_delivers:
            team.hear_from_peer("ab")

    with team_with() as team:
        team.deliver("a")
        team.pager.during = answer_slowly
        team.deliver("a b")
        assert team.nflog.has_collision("{}:{}") == peer_delivers
        assert not team.nflog.has_collision('{}:{team="other"}')


def test_a_resolution_that_is_posted_again_two_messages_later_makes_no_message():
    with team_with() as team:
        for alerts in ("a b", "a -b", "a c", "a -b c"):
            team.deliver(alerts)
        assert team.pager.messages == ["a b", "a -b", "a c"]


# Repeats


def test_the_repeat_counts_from_the_last_message_that_has_listed_all_alerts():
    async def list_only_b(notification) -> None:
        notification.listed = hashes("b")

    with team_with() as team:
        team.deliver("a")
        due_ns = team.clock.now_ns() + HOUR_NS + 1
        team.pass_s(3000)
        team.pager.during = list_only_b
        team.deliver("a b")
        assert team.run(team.pipeline.next_change_ns(*team.flush())) == due_ns
        team.pass_s(600)
        assert team.run(team.pipeline.next_change_ns(*team.flush())) is None
        team.deliver("a b")
        assert [message.is_repeat_due for message in team.pager.notifications] == [False, False, True]


def test_the_entry_of_a_fallback_lasts_for_weeks_because_no_repeat_renews_it():
    with team_with(fallback_resolves=True) as team:
        team.deliver("a")
        assert team.nflog.peek(KEY).expires_at_ns == team.clock.now_ns() + 2 * HOUR_NS
        team.deliver("a", to=team.stand_in)
        entry = team.nflog.peek(team.stand_in.key_of("{}:{}", "team"))
        assert entry.expires_at_ns > team.clock.now_ns() + 14 * 86_400 * NS


def test_what_an_integration_has_stopped_keeping_does_not_come_back():
    async def toggle_thread(notification) -> None:
        threads.append(notification.kept.pop("thread", None))
        if threads[-1] is None:
            notification.kept["thread"] = "1"

    threads = []
    with team_with() as team:
        team.pager.during = toggle_thread
        for alerts in ("a", "a b", "a b c"):
            team.deliver(alerts)
    assert threads == [None, "1", None]


# The history


def test_the_history_says_why_each_message_was_sent():
    with team_with(fallback_resolves=True) as team:
        history = history_of(team)
        team.deliver("a", group_info=GROUP)
        team.deliver("a", released="a", group_info=GROUP)
        team.deliver("a b", released="a", group_info=GROUP)
        team.pass_s(3600)
        team.deliver("a b", group_info=GROUP)
        team.deliver("a b", to=team.stand_in, fallback_for="team", group_info=GROUP)
    assert [delivered.reason for delivered in history] == [
        "first notification",
        "an acknowledgement has ended",
        "new alerts added",
        "repeat interval elapsed",
        "first notification, as the fallback of team",
    ]


@pytest.mark.parametrize(("send_resolved", "resolved"), [(True, ["", "a", "b"]), (False, ["", ""])])
def test_the_history_has_only_the_resolutions_that_were_sent(send_resolved, resolved):
    with team_with(send_resolved=send_resolved) as team:
        history = history_of(team)
        for alerts in ("a", "-a b", "-b"):
            team.deliver(alerts, group_info=GROUP)
    assert [set(delivered.resolved) for delivered in history] == list(map(hashes, resolved))


def test_the_history_has_the_attempts_of_a_message_and_what_it_has_left_out():
    async def deliver_in_part(notification) -> None:
        notification.listed = hashes("b")
        notification.is_cut = True
        notification.trouble = "bob was refused"

    with team_with() as team:
        history = history_of(team)
        team.pager.during = deliver_in_part
        team.pager.errors = [NotifyError("busy", retry=True)]
        team.deliver("a b", group_info=GROUP)
    (delivered,) = history
    assert (delivered.attempts, set(delivered.firing)) == (2, hashes("b"))
    assert delivered.reason == "first notification, cut to fit"
    assert b'"warning":"bob was refused"' in delivered.details
