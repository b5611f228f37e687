"""What waits for a destination goes out in the right order, is true when it is sent, and holds up nothing else."""

import asyncio
import logging
import random

import pytest

from amfast.model.notification import NotifyError
from tests.support.nodes import Nodes
from tests.support.services.base import Rate, as_text
from tests.support.services.hook import Hook
from tests.support.services.hosts import DROPPED, Late, too_many
from tests.support.services.on_call import PagerdutyService
from tests.support.services.slack import SlackService
from tests.support.services.teams import WorkflowService
from tests.unit.notify.destinations import (
    DINGTALK,
    DOWN,
    NOTHING_ELSE,
    SLACK,
    SLACK_RESOLVED,
    TEAMS,
    TELEGRAM,
    WEBHOOK,
    Chat,
    Closed,
    LimitedChat,
    StrictSlack,
    alerts,
    answer_late,
    config,
    groups,
    lost,
    metrics,
    never_arrived,
    unlimited,
)

ONE_IN_TEN_SECONDS = "receivers: {one: {pace: 1/10s}}"


def test_a_service_that_only_refuses_gets_everything_at_once_for_as_long_as_it_does_not() -> None:
    with Nodes(config(SLACK)) as nodes:
        slack = nodes.serve("chat", unlimited(SlackService))
        nodes.post(*alerts(200))
        nodes.pass_s(0.2)
        assert len(slack.arrived) == 200


def test_the_rate_that_a_refusal_has_brought_is_kept_only_until_nothing_waits() -> None:
    with Nodes(config(SLACK)) as nodes:
        slack = nodes.serve("chat", StrictSlack)
        nodes.post(*alerts(10))
        nodes.pass_s(30)
        slack.rates = ()
        nodes.post(*alerts(10, 10))
        nodes.pass_s(0.2)
        assert (len(slack.refused), len(slack.arrived)) == (9 + 1, 20)


@pytest.mark.parametrize("team", [".CommonLabels.team", "(index .Alerts 0).Labels.team"])
def test_a_storm_in_one_channel_holds_up_no_other_channel_of_the_same_template(team: str) -> None:
    templated = SLACK.replace("}]", f", channel: '#{{{{ {team} }}}}'}}]")
    with Nodes(config(templated)) as nodes:
        slack = nodes.serve("chat", unlimited(SlackService))
        slack.outage = as_text(429, "", {"Retry-After": "60"})
        nodes.post(*alerts(40, team="web"))
        nodes.pass_s(1)
        slack.outage = None
        nodes.post(*alerts(1, 40, team="db"))
        nodes.pass_s(0.2)
        assert groups(slack) == [40]


def test_a_storm_in_one_channel_holds_up_no_other_channel_of_the_same_url() -> None:
    web, db = (SLACK.replace("}]", f", channel: '#{name}'}}]") for name in ("web", "db"))
    with Nodes(config(web, other=db)) as nodes:
        slack = nodes.serve("chat", unlimited(SlackService))
        slack.outage = as_text(429, "", {"Retry-After": "60"})
        nodes.post(*alerts(40))
        nodes.pass_s(1)
        slack.outage = None
        nodes.post(*alerts(1, 40, to="two"))
        nodes.pass_s(0.2)
        assert groups(slack) == [40]


@pytest.mark.parametrize("integration", [TELEGRAM, TEAMS, "dingtalk"])
def test_a_message_says_if_its_alert_has_ended_while_it_waited(integration: str) -> None:
    text, extra = config(integration), ONE_IN_TEN_SECONDS
    if integration == "dingtalk":
        text, extra = config(NOTHING_ELSE), DINGTALK.replace("{one: {", "{one: {pace: 1/10s, ")
    with Nodes(text, extra=extra) as nodes:
        chat = nodes.serve("chat", Chat)
        nodes.post(*alerts(2))
        nodes.pass_s(5)
        nodes.post(*alerts(2), ends_in_s=0)
        nodes.pass_s(600)
        line = "notified late, and may be over: 1"
        assert sorted(line in message.text for message in chat.arrived) == [False, False, False, True]


def test_the_order_is_newly_firing_then_resolved_then_repeated_and_within_each_by_severity() -> None:
    text = config(WEBHOOK, "100s").replace("group_wait", "repeat_interval: 90s, group_wait")
    repeated = [{"i": "repeats", "severity": "critical"}]
    resolving = [{"i": "minor", "severity": "info"}, {"i": "major", "severity": "critical"}]
    new = [{"i": name, "severity": name} for name in ("info", "warning", "unheard-of", "critical")]
    with Nodes(text, extra="receivers: {one: {pace: 1/2s}}") as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.post(*repeated, *resolving)
        nodes.pass_s(99)
        nodes.post(*resolving, ends_in_s=0)
        nodes.post({"i": "uses the permit"})
        nodes.pass_s(1)
        nodes.post(*new)
        nodes.pass_s(20)
        assert set(hook.texts[5:7]) == {"firing warning", "firing unheard-of"}
        assert [hook.texts[4], *hook.texts[7:]] == [
            "firing critical",
            "firing info",
            "resolved major",
            "resolved minor",
            "firing repeats",
        ]


@pytest.mark.parametrize("severity", ["warning", "critical"])
def test_a_resolution_does_not_starve_behind_new_alerts_that_come_faster_than_the_rate(severity: str) -> None:
    extra = "receivers: {one: {pace: 10/1m}}"
    with Nodes(config(WEBHOOK, "1m"), extra=extra) as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.post({"i": "old"})
        nodes.pass_s(1)
        nodes.post({"i": "old"}, ends_in_s=0)
        for number in range(200):
            nodes.post(*alerts(1, number, severity=severity))
            nodes.pass_s(4)
        assert "resolved old" in hook.texts


@pytest.mark.parametrize(
    ("size", "integration", "messages"), [(1, SLACK, 1), (1, SLACK_RESOLVED, 2), (3, SLACK_RESOLVED, 2)]
)
def test_what_fires_and_ends_within_a_short_outage_is_sent_afterwards(size, integration, messages) -> None:
    with Nodes(config(integration, "5m"), size) as nodes:
        slack = nodes.serve("chat", StrictSlack)
        slack.outage = DOWN
        nodes.post(*alerts(5, severity="critical"))
        nodes.pass_s(5)
        nodes.post(*alerts(5, severity="critical"), ends_in_s=0)
        nodes.pass_s(55)
        slack.outage = None
        nodes.pass_s(700)
        assert (sorted(groups(slack)), lost(nodes)) == (sorted([*range(5)] * messages), 0)
        assert metrics(nodes, "alertmanager_dispatcher_aggregation_groups") == [0] * size


@pytest.mark.parametrize(
    ("size", "interval", "integration", "outage_s"),
    [
        pytest.param(1, "10s", SLACK, 60, id="one node"),
        pytest.param(3, "10s", SLACK_RESOLVED, 60, id="three nodes, send_resolved"),
        pytest.param(1, "5m", SLACK_RESOLVED, 400, id="rare flushes, send_resolved"),
        pytest.param(3, "5m", SLACK, 400, id="rare flushes, three nodes"),
    ],
)
def test_what_fires_and_ends_within_a_long_outage_is_not_sent_and_the_history_says_so(
    size: int, interval: str, integration: str, outage_s: int, caplog, tmp_path
) -> None:
    with Nodes(config(integration, interval), size).with_histories(tmp_path) as nodes:
        slack = nodes.serve("chat", StrictSlack)
        slack.outage = DOWN
        nodes.post(*alerts(4, severity="critical"), *alerts(1, 4))
        nodes.pass_s(5)
        nodes.post(*alerts(4, severity="critical"), ends_in_s=0)
        nodes.pass_s(outage_s - 5)
        slack.outage = None
        nodes.pass_s(400)
        assert groups(slack) == [4]
        assert never_arrived(nodes) == sorted(f"g{number}g" for number in range(4))
        assert lost(nodes) == 4
        assert metrics(nodes, "alertmanager_dispatcher_aggregation_groups") == [1] * size

    assert (
        sum("never arrived" in record.msg for record in caplog.records if record.levelno == logging.ERROR)
        == 4
    )


@pytest.mark.parametrize(("size", "interval"), [(1, "10s"), (3, "5m")])
def test_what_never_arrived_reaches_the_fallback_at_its_usual_time(size: int, interval: str) -> None:
    text = config(WEBHOOK, interval, "webhook_configs: [{url: 'http://sms/', send_resolved: false}]")
    extra = "receivers: {one: {fallback: two, fallback_after: 2m}}"
    with Nodes(text, size, extra=extra) as nodes:
        pager = nodes.serve("chat", Hook)
        sms = nodes.serve("sms", Hook)
        pager.outage = DOWN
        nodes.post({"i": "a"})
        nodes.pass_s(40)
        nodes.post({"i": "a"}, ends_in_s=0)
        nodes.pass_s(700)
        assert [(arrival.text, round(arrival.at_s)) for arrival in sms.arrived] == [("firing a", 120)]
        assert metrics(nodes, "alertmanager_dispatcher_aggregation_groups") == [0] * size


def test_what_ends_in_the_backlog_after_an_outage_has_waited_for_its_turn() -> None:
    with Nodes(config(WEBHOOK), extra=ONE_IN_TEN_SECONDS) as nodes:
        hook = nodes.serve("chat", Hook)
        hook.outage = DOWN
        nodes.post(*alerts(10))
        nodes.pass_s(20)
        hook.outage = None
        nodes.pass_s(40)
        nodes.post(*alerts(10), ends_in_s=0)
        nodes.pass_s(500)
        assert {f"resolved g{number}g" for number in range(10)} <= set(hook.texts)
        assert lost(nodes) == 0


def test_the_history_shows_an_alert_that_was_announced_after_its_end(tmp_path) -> None:
    with Nodes(config(SLACK), extra=ONE_IN_TEN_SECONDS).with_histories(tmp_path) as nodes:
        nodes.serve("chat", unlimited(SlackService))
        nodes.post(*alerts(2))
        nodes.pass_s(1)
        nodes.post(*alerts(2), ends_in_s=0)
        nodes.pass_s(700)
        last, first = nodes.get("history?event=notified")["entries"]
        assert [[alert["state"] for alert in entry["alerts"]] for entry in (first, last)] == [["firing"]] * 2
        assert "have ended meanwhile" in last["reason"]


def test_an_alert_that_is_muted_between_two_retries_is_left_out_and_one_that_ends_is_not() -> None:
    text = config(WEBHOOK).replace("[i]", "[]")
    text += "inhibit_rules: [{source_matchers: [i=source], target_matchers: [i=muted]}]"
    with Nodes(text) as nodes:
        hook = nodes.serve("chat", Hook)
        hook.outage = DOWN
        nodes.post({"i": "ends"}, {"i": "muted"}, {"i": "stays"})
        nodes.pass_s(10)
        nodes.post({"i": "ends"}, ends_in_s=0)
        nodes.post({"i": "source", "to": "two"})
        nodes.pass_s(1)  # An attempt that is under way still fails.
        hook.outage = None
        nodes.pass_s(30)
        (sent,) = (one.message["alerts"] for one in hook.arrived if one.message["receiver"] == "one")
        assert {alert["labels"]["i"]: alert["status"] for alert in sent} == {
            "ends": "firing",
            "stays": "firing",
        }


def test_a_new_error_waits_for_one_period_at_most_behind_older_warnings() -> None:
    extra = "receivers: {one: {pace: 25/5m}}"
    with Nodes(config(WEBHOOK, "1m"), extra=extra) as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.post(*alerts(80))
        nodes.pass_s(70)
        nodes.post(*alerts(1, 80, severity="high"))
        nodes.pass_s(235)
        assert 80 in groups(hook)


def test_a_cut_message_keeps_the_new_recovery_and_not_those_that_prometheus_sends_again() -> None:
    text = config("webhook_configs: [{url: 'http://chat/', max_alerts: 2}]", "1m").replace("[i]", "[]")
    with Nodes(text) as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.post(*alerts(6))
        nodes.pass_s(10)
        nodes.post(*alerts(4), ends_in_s=0)
        nodes.pass_s(60)
        nodes.post(*alerts(1, 6))
        nodes.pass_s(60)
        nodes.post(*alerts(4), ends_in_s=-120)
        nodes.post(*alerts(1, 5), ends_in_s=0)
        nodes.pass_s(60)
        listed = hook.arrived[-1].message["alerts"]
        assert [alert["labels"]["i"] for alert in listed if alert["status"] == "resolved"] == ["g5g"]


def test_a_new_warning_waits_for_one_period_at_most_behind_the_resolutions_of_a_storm() -> None:
    extra = "receivers: {one: {pace: 25/5m}}"
    with Nodes(config(WEBHOOK, "1m"), extra=extra) as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.post(*alerts(80))
        nodes.pass_s(1300)
        nodes.post(*alerts(80), ends_in_s=0)
        nodes.pass_s(400)
        nodes.post(*alerts(1, 80))
        nodes.pass_s(301)
        assert 80 in groups(hook)
        nodes.pass_s(900)
        assert len(hook.arrived) == 161


@pytest.mark.parametrize("chat", ["waits", "hangs", "is down"])
@pytest.mark.parametrize("again", ["a", "b"])
def test_an_alert_that_fires_again_reaches_the_pager_after_group_wait_whatever_the_chat_does(
    chat: str, again: str
) -> None:
    text = config("webhook_configs: [{url: 'http://pager/'}, {url: 'http://chat/'}]").replace("[i]", "[]")
    with Nodes(text) as nodes:
        pager = nodes.serve("pager", Hook)
        other = nodes.serve("chat", Hook)
        nodes.post({"i": "a"})
        nodes.pass_s(1)
        other.outage = {"waits": as_text(429, "", {"Retry-After": "500"}), "is down": DOWN}.get(chat)
        nodes.hosts["chat"].latency_s = 100 if chat == "hangs" else 0.1
        nodes.post({"i": "a"}, ends_in_s=0)
        nodes.pass_s(310)
        nodes.post({"i": again})
        nodes.pass_s(0.2)
        assert [text.split()[0] for text in pager.texts] == ["firing", "resolved", "firing"]


def test_a_slow_answer_delays_no_later_flush_and_resolved_alerts_still_leave_the_group() -> None:
    text = config("webhook_configs: [{url: 'http://pager/'}, {url: 'http://chat/'}]", "2s").replace(
        "[i]", "[]"
    )
    with Nodes(text) as nodes:
        pager = nodes.serve("pager", Hook)
        nodes.serve("chat", Hook)
        nodes.hosts["chat"].latency_s = 7
        nodes.post({"i": "stays"})
        nodes.pass_s(1)
        for number in range(100):
            nodes.post(*alerts(1, number))
            nodes.pass_s(2)
            assert f"g{number}g" in pager.texts[-1]
            nodes.post(*alerts(1, number), ends_in_s=0)
        assert len(pager.arrived[-1].message["alerts"]) < 20


@pytest.mark.parametrize(
    ("latency_s", "trouble", "seed"),
    [
        (0.2, "none", 0),
        (9, "none", 1),
        (0.2, "the first node ends", 1),
        (2, "the first node ends", 0),
        (2, "the first node restarts", 1),
        (9, "the first node restarts", 0),
        (2, "an outage", 0),
        (9, "an outage", 1),
    ],
)
def test_a_cluster_keeps_a_rate_as_one_node_would(latency_s: float, trouble: str, seed: int) -> None:
    rng = random.Random(seed)
    storm = [{"i": f"g{number}g", "severity": rng.choice(("critical", "warning"))} for number in range(50)]
    with Nodes(config(NOTHING_ELSE), 3, extra=DINGTALK) as nodes:
        robot = nodes.serve("chat", LimitedChat)
        answer_late(nodes.hosts["chat"], latency_s)
        robot.outage = DOWN if trouble == "an outage" else None
        nodes.post(*storm)
        nodes.pass_s(50 if trouble == "an outage" else 0.5)
        robot.outage = None
        if trouble == "the first node ends":
            nodes.crash(0)
        elif trouble == "the first node restarts":
            nodes.restart(0)
        nodes.pass_s(360)
        assert (set(groups(robot)), robot.causes["rate"]) == (set(range(50)), 0)
        assert trouble != "none" or len(groups(robot)) == 50


def test_a_restart_remembers_a_firing_and_a_resolved_message_of_one_group_as_two() -> None:
    with Nodes(config(NOTHING_ELSE, "2s"), extra=DINGTALK) as nodes:
        robot = nodes.serve("chat", LimitedChat)
        nodes.post(*alerts(7))
        nodes.pass_s(1)
        nodes.post(*alerts(7), ends_in_s=0)
        nodes.pass_s(3)
        nodes.restart(0)
        nodes.post(*alerts(20, 7, severity="critical"))
        nodes.pass_s(50)
        assert (len(robot.arrived), robot.refused) == (18, [])


def test_a_mail_server_with_three_connections_gets_a_critical_mail_next_and_nothing_that_was_muted() -> None:
    class Server:
        def __init__(self) -> None:
            self.open, self.sent = 0, []

        async def send(self, _config: object, mail) -> dict:
            if self.open == 3:
                await asyncio.sleep(0.01)
                error = NotifyError("432 too many connections", retry=True, reason="rateLimited")
                error.is_crowded = True
                raise error
            self.open += 1
            self.sent.append((nodes.elapsed_s, *mail.recipients))
            await asyncio.sleep(2)
            self.open -= 1
            return {}

    mail = "email_configs: [{to: '{{ .CommonLabels.severity }}@x.example', from: a@x.example, smarthost: 'm:25'}]"
    rules = "inhibit_rules: [{source_matchers: [severity=critical], target_matchers: [severity=warning]}]"
    nodes = Nodes(config(mail) + rules)
    server = nodes.mail = Server()
    with nodes:
        nodes.post(*alerts(60, severity="warning"))
        nodes.pass_s(15)
        assert len(server.sent) == 24
        nodes.post(*alerts(1, 60, severity="critical"))
        nodes.pass_s(100)
        assert [(round(at_s), to) for at_s, to in server.sent[24:]] == [(16, "critical@x.example")]


def test_a_muted_route_does_not_disturb_what_waits_for_a_twin_with_the_same_entry_in_the_log() -> None:
    text = """
route:
  receiver: one
  group_by: [i]
  group_wait: 0s
  group_interval: 10s
  routes: [{continue: true}, {mute_time_intervals: [always]}]
time_intervals: [{name: always, time_intervals: [{}]}]
receivers: [{name: one, webhook_configs: [{url: 'http://page/'}]}]
"""
    with Nodes(text, 1, "page", "receivers: {one: {pace: 1/15s}}") as nodes:
        nodes.post(*alerts(4), ends_in_s=1000)
        nodes.pass_s(47)
        assert len(nodes.notified) == 4


def test_a_resolution_that_waits_for_the_fallback_keeps_its_place_over_flushes() -> None:
    text = config(WEBHOOK, "20s", "webhook_configs: [{url: 'http://sms/'}]")
    extra = "receivers: {one: {fallback: two, fallback_after: 1s}, two: {pace: 1/70s}}"
    with Nodes(text, extra=extra) as nodes:
        pager = nodes.serve("chat", Hook)
        sms = nodes.serve("sms", Hook)
        pager.outage = DOWN
        nodes.post({"i": "a"})
        nodes.pass_s(3)
        pager.outage = None
        nodes.pass_s(10)
        nodes.post({"i": "a"}, ends_in_s=0)
        nodes.pass_s(60)
        assert sms.texts == ["firing a", "resolved a"]


def test_rocket_chat_is_held_to_the_rate_that_it_announces_and_to_none_otherwise() -> None:
    class Announcing(Chat):
        limit = "10"

        def answer(self, call):
            status, headers, _ = super().answer(call)
            return status, {**headers, "X-RateLimit-Limit": self.limit}, '{"success": true}'

    rocket = "rocketchat_configs: [{api_url: 'http://HOST/', token: t0ken, token_id: 1d, channel: c}]"
    text = config(rocket.replace("HOST", "chat"), other=rocket.replace("HOST", "free"))
    with Nodes(text, 3) as nodes:
        limited = nodes.serve("chat", Announcing)
        free = nodes.serve("free", Announcing)
        limited.rates, free.limit = (Rate(10, 60),), ""
        nodes.post(*alerts(30), *alerts(30, 30, to="two"))
        nodes.pass_s(0.3)
        assert (len(limited.arrived), len(free.arrived)) == (8, 30)
        nodes.pass_s(40)
        nodes.post(*alerts(2, 60, severity="critical"))
        nodes.pass_s(0.3)
        assert (len(limited.arrived), limited.refused) == (10, [])


@pytest.mark.parametrize("has_pace", [False, True], ids=["429", "pace"])
def test_pagerduty_itself_gets_an_alert_that_ends_in_line_and_its_fallback_is_spared(
    has_pace: bool,
) -> None:
    pager = "pagerduty_configs: [{url: 'http://chat/', routing_key: " + "k" * 32 + "}]"
    text = config(pager, "30s", "webhook_configs: [{url: 'http://sms/'}]")
    extra = f"receivers: {{one: {{fallback: two, fallback_after: 30s{', pace: 1/10s' * has_pace}}}}}"
    with Nodes(text, extra=extra) as nodes:
        pagerduty = nodes.serve("chat", unlimited(PagerdutyService))
        sms = nodes.serve("sms", Hook)
        pagerduty.outage = None if has_pace else as_text(429, "slow down")
        nodes.post(*alerts(1 + has_pace))
        nodes.pass_s(6)
        nodes.post(*alerts(1 + has_pace), ends_in_s=0)
        nodes.pass_s(3)
        pagerduty.outage = None
        nodes.pass_s(700)
        actions = [arrival.message["event_action"] for arrival in pagerduty.arrived]
        assert actions == ["trigger"] * (1 + has_pace) + ["resolve"] * (1 + has_pace)
        assert (lost(nodes), sms.calls) == (0, [])


def test_an_incident_that_people_close_by_hand_gets_no_resolution_of_an_alert_that_it_has_missed() -> None:
    pager = "pagerduty_configs: [{url: 'http://chat/', routing_key: " + "k" * 32 + ", send_resolved: false}]"
    with Nodes(config(pager), extra=ONE_IN_TEN_SECONDS) as nodes:
        pagerduty = nodes.serve("chat", unlimited(PagerdutyService))
        nodes.post(*alerts(2))
        nodes.pass_s(1)
        nodes.post(*alerts(2), ends_in_s=0)
        nodes.pass_s(700)
        assert [call.json()["event_action"] for call in pagerduty.calls] == ["trigger", "trigger"]
        assert lost(nodes) == 0


@pytest.mark.parametrize("ends", ["before", "after"])
def test_an_alert_that_ends_while_it_waits_is_sent_after_a_restart_too(ends: str) -> None:
    text = config("webhook_configs: [{url: 'http://page/', send_resolved: false}]", "10s")
    with Nodes(text, 1, "page", "receivers: {one: {pace: 1/2m}}") as nodes:
        nodes.post(*alerts(2), ends_in_s=5 if ends == "before" else 60)
        nodes.pass_s(30)
        nodes.restart(0)
        nodes.pass_s(300)
        assert [(len(message.firing), len(message.resolved)) for message in nodes.notified] == [
            (1, 0),
            (1, 0),
        ]


def test_flushes_in_quick_succession_neither_restart_the_back_off_nor_count_as_failures() -> None:
    with Nodes(config(WEBHOOK, "1s")) as nodes:
        hook = nodes.serve("chat", Hook)
        hook.outage = DOWN
        nodes.post(*alerts(1))
        nodes.pass_s(35)
        assert len(hook.calls) < 30
        assert nodes.metric("alertmanager_notifications_failed_total") == 3


def test_messages_that_a_service_refuses_for_their_content_leave_its_rate_to_the_others() -> None:
    class Picky(Chat):
        def answer(self, call):
            return as_text(400, "Bad Request") if b"bad" in call.body else super().answer(call)

    with Nodes(config(TELEGRAM)) as nodes:
        chat = nodes.serve("chat", Picky)
        nodes.post(*[{"i": f"bad{number}", "severity": "critical"} for number in range(4)])
        nodes.pass_s(15)
        nodes.post(*alerts(1, severity="critical"))
        nodes.pass_s(1)
        assert groups(chat) == [0]


def test_retries_whose_connections_are_dropped_at_once_do_not_spend_the_period() -> None:
    with Nodes(config(TEAMS)) as nodes:
        teams = nodes.serve("chat", WorkflowService)
        nodes.hosts["chat"].respond(Late(0, DROPPED))
        nodes.post(*alerts(6, severity="critical"))
        nodes.pass_s(8)
        nodes.hosts["chat"].respond(None)
        nodes.pass_s(12)
        assert sorted(groups(teams)) == list(range(6))


def test_a_refusal_slows_down_no_later_storm_if_the_refused_notification_was_never_sent() -> None:
    rules = "inhibit_rules: [{source_matchers: [i=source], target_matchers: [i=muted]}]"
    with Nodes(config(SLACK, other=NOTHING_ELSE) + rules) as nodes:
        slack = nodes.serve("chat", unlimited(SlackService))
        slack.outage = as_text(429, "", {"Retry-After": "5"})
        nodes.post({"i": "muted"})
        nodes.pass_s(1)
        slack.outage = None
        nodes.post({"i": "source", "to": "two"})
        nodes.pass_s(60)
        nodes.post(*alerts(40))
        nodes.pass_s(0.2)
        assert len(slack.arrived) == 40


def test_a_short_fault_does_not_discard_what_has_ended_while_it_waited_for_its_turn() -> None:
    extra = "receivers: {one: {pace: 5/1m}}"
    with Nodes(config(WEBHOOK), extra=extra) as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.post(*alerts(4))
        nodes.pass_s(1)
        nodes.post({"i": "waits"})
        nodes.pass_s(5)
        nodes.post({"i": "waits"}, ends_in_s=0)
        hook.outage = as_text(502)
        nodes.post({"i": "page", "severity": "critical"})
        nodes.pass_s(0.2)
        hook.outage = None
        nodes.pass_s(100)
        assert (hook.texts[4:], lost(nodes)) == (["firing page", "firing waits"], 0)


def test_nodes_that_were_asked_to_come_back_at_the_same_moment_take_turns_again() -> None:
    with Nodes(config(WEBHOOK), 3) as nodes:
        hook = nodes.serve("chat", Closed)
        nodes.hosts["chat"].latency_s = 2
        nodes.post({"i": "a"})
        nodes.pass_s(200)
        assert (len(hook.refused), hook.texts) == (3, ["firing a"])


def test_an_alert_that_a_peer_has_delivered_meanwhile_is_not_sent_as_missed_when_it_ends() -> None:
    text = config(WEBHOOK.replace("}]", ", send_resolved: false}]"), "30s")
    with Nodes(text, 2) as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.hosts["chat"].respond(too_many(60), None, node=0)
        nodes.post({"i": "a"})
        nodes.pass_s(25)
        nodes.post({"i": "a"}, ends_in_s=0)
        nodes.pass_s(200)
        assert (hook.texts, lost(nodes)) == (["firing a"], 0)


def test_two_routes_with_one_entry_in_the_log_send_one_message_and_end_without_an_error(caplog) -> None:
    text = """
route: {receiver: team, group_by: [i], group_wait: 0s, routes: [{continue: true}, {}]}
receivers: [{name: team, webhook_configs: [{url: 'http://chat/'}]}]
"""

    with Nodes(text, extra="receivers: {team: {pace: 1/15s}}") as nodes:
        chat = nodes.serve("chat", Hook)
        nodes.post({"i": "a"}, {"i": "b"})
        nodes.pass_s(100)
        assert sorted(chat.texts) == ["firing a", "firing b"]
        assert nodes.metric("amfast_notifications_waiting") == 0
        assert not [record for record in caplog.records if record.levelname == "ERROR"]
