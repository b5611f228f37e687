"""Rates and ``Retry-After`` belong to the destination, and what waits for it is never dropped."""

import asyncio
import logging
from collections.abc import Mapping
from pathlib import Path

import pytest

from amfast.client.answers import Answer
from amfast.config.load import loads
from amfast.model.errors import AmfastError
from amfast.model.notification import NotifyError
from amfast.model.pace import UNPACED, Pace
from amfast.receivers.destinations import destination_of
from amfast.receivers.payload import retry_after_s
from tests.support.nodes import Nodes
from tests.support.recording_server import Reply
from tests.support.services.base import Call, Rate, as_json, as_text
from tests.support.services.hook import Hook
from tests.support.services.hosts import DROPPED, HANGS, UNREACHABLE, Host, Late, Outcome
from tests.support.services.slack import SlackService
from tests.support.services.teams import WorkflowService
from tests.support.templates import renderer
from tests.unit.notify.destinations import (
    DISCORD,
    SLACK,
    SLACK_APP,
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
    metrics,
    unlimited,
)

FAILED = "alertmanager_notifications_failed_total"


class ClosedChat(Closed):
    def answer(self, call: Call) -> Reply:
        if self.now_s() < self.opens_s:
            return super().answer(call)
        self.arrive("chat", [call.body.decode()], None)
        return as_text(200, "ok")


@pytest.mark.parametrize(
    ("integration", "rates", "within_s", "interval", "size"),
    [
        pytest.param(SLACK, (), 70, "30s", 1, id="slack"),
        pytest.param(SLACK_APP, (), 70, "5m", 3, id="slack app"),
        pytest.param(DISCORD, (Rate(5, 2), Rate(30, 60)), 135, "30s", 3, id="discord"),
        pytest.param(TELEGRAM, (Rate(1, 1), Rate(20, 60)), 205, "5m", 1, id="telegram"),
    ],
)
def test_a_storm_through_two_receivers_arrives_once_and_is_refused_only_where_it_begins(
    integration: str, rates: tuple[Rate, ...], within_s: int, interval: str, size: int, caplog
) -> None:
    with Nodes(config(integration, interval), size) as nodes:
        chat = nodes.serve("chat", Chat if rates else StrictSlack)
        chat.rates = rates or chat.rates
        nodes.post(*alerts(30, team="a"), *alerts(30, 30, team="a", to="two"))
        nodes.pass_s(within_s + 70)
        assert sorted(groups(chat)) == list(range(60))
        assert len([refused for refused in chat.refused if refused.at_s > 1]) == 1, "after the first pause"
        assert chat.arrived[-1].at_s < within_s
        assert metrics(nodes, FAILED) == [0] * size

    assert [one.msg for one in caplog.records if one.levelno >= logging.WARNING] == []


@pytest.mark.parametrize("latency_s", [3, 15])
def test_requests_that_take_seconds_to_arrive_do_not_make_later_ones_too_early(latency_s: int) -> None:
    extra = "receivers: {one: {dingtalk_configs: [{url: 'http://chat/'}]}}"
    with Nodes(config("webhook_configs: []"), extra=extra) as nodes:
        chat = nodes.serve("chat", LimitedChat)
        nodes.hosts["chat"].latency_s = latency_s
        nodes.post(*alerts(36, severity="critical"))
        nodes.pass_s(1)
        nodes.hosts["chat"].latency_s = 0.1
        nodes.pass_s(100)
        assert (sorted(groups(chat)), chat.refused) == (list(range(36)), [])


def test_a_copy_from_the_next_node_does_not_get_a_robot_banned() -> None:
    extra = "receivers: {one: {dingtalk_configs: [{url: 'http://chat/'}]}}"
    with Nodes(config("webhook_configs: []"), 2, extra=extra) as nodes:
        chat = nodes.serve("chat", LimitedChat)
        answer_late(nodes.hosts["chat"], 25, 0)
        nodes.post(*alerts(30))
        nodes.pass_s(150)
        assert (set(groups(chat)), chat.refused) == (set(range(30)), [])


def test_channels_that_a_template_chooses_do_not_wait_for_each_other() -> None:
    with Nodes(config(SLACK_APP)) as nodes:
        chat = nodes.serve("chat", StrictSlack)
        nodes.post(*[{"i": f"g{number}g", "team": f"t{number}"} for number in range(10)])
        nodes.pass_s(0.5)
        assert len(chat.arrived) == 10


def test_the_next_node_takes_over_what_waits_when_the_first_one_ends() -> None:
    with Nodes(config(SLACK), 3) as nodes:
        chat = nodes.serve("chat", StrictSlack)
        nodes.post(*alerts(80))
        nodes.pass_s(40)
        nodes.crash(0)
        nodes.pass_s(80)
        assert sorted(groups(chat)) == list(range(80))


def test_a_page_that_only_a_later_node_has_does_not_wait_for_the_backlog_of_the_first() -> None:
    nodes = Nodes(config(SLACK), 2)
    nodes.flags["cluster_share_alerts"] = False
    with nodes:
        chat = nodes.serve("chat", SlackService)
        nodes.post(*alerts(100, severity="info"))
        nodes.post(*alerts(1, 100, severity="critical"), only=1)
        nodes.pass_s(150)
        assert sorted(groups(chat)) == list(range(101))
        assert groups(chat).index(100) < 20


def test_the_worst_severity_goes_first_and_within_it_what_has_waited_longest_across_flushes() -> None:
    with Nodes(config(SLACK, "10s")) as nodes:
        chat = nodes.serve("chat", StrictSlack)
        nodes.post(*alerts(30, severity="info"))
        nodes.pass_s(0.5)
        nodes.post(*alerts(5, 30, severity="warning"), *alerts(5, 35, severity="critical"))
        nodes.pass_s(5)
        nodes.post(*alerts(5, 40, severity="info"))
        assert nodes.metric("amfast_notifications_waiting") > 30
        nodes.pass_s(60)
        order = groups(chat)
        assert [set(order[1:6]), set(order[6:11]), set(order[40:])] == [
            set(range(first, first + 5)) for first in (35, 30, 40)
        ]


@pytest.mark.parametrize("size", [1, 3])
def test_all_groups_and_receivers_wait_as_long_as_one_was_asked_to(size: int) -> None:
    with Nodes(config(SLACK, "10s"), size) as nodes:
        hook = nodes.serve("chat", ClosedChat)
        nodes.post(*alerts(1))
        nodes.pass_s(1)
        nodes.post(*alerts(10, 1), *alerts(10, 11, to="two"))
        nodes.pass_s(20)
        nodes.reload()
        assert nodes.metric("amfast_destinations_paused") == 1
        nodes.pass_s(120)
        assert sorted(groups(hook)) == list(range(21))
        assert len(hook.refused) == size
        assert hook.arrived[-1].at_s < 60 + 21 * 1.2


def test_a_pause_holds_up_no_other_destination_and_ends_without_a_trace() -> None:
    text = config(SLACK, other="webhook_configs: [{url: 'http://other/'}]")
    with Nodes(text) as nodes:
        hook = nodes.serve("chat", ClosedChat)
        other = nodes.serve("other", Hook)
        nodes.post(*alerts(1))
        nodes.pass_s(1)
        nodes.post(*alerts(1, 1, to="two"))
        nodes.pass_s(99)
        nodes.post(*alerts(50, 2))
        nodes.pass_s(0.2)
        assert other.arrived[0].at_s < 1.2
        assert len(hook.arrived) == 51


def test_a_retry_after_of_years_is_logged_as_an_error_and_not_obeyed(caplog) -> None:
    with Nodes(config(DISCORD)) as nodes:
        hook = nodes.serve("chat", Chat)
        hook.outage = as_text(429, "", {"Retry-After": "9" * 400})
        nodes.post(*alerts(3))
        nodes.pass_s(5)
        hook.outage = None
        nodes.pass_s(600)
        assert (sorted(groups(hook)), len(hook.refused)) == ([0, 1, 2], 3)

    assert [one.levelno for one in caplog.records if "too long a pause" in one.msg] == [logging.ERROR]


def test_a_message_that_alone_is_always_refused_does_not_keep_the_others_out() -> None:
    class Picky(Hook):
        def answer(self, call: Call) -> Reply:
            return as_text(503, "", {"Retry-After": "5"}) if b"g0g" in call.body else super().answer(call)

    with Nodes(config(WEBHOOK)) as nodes:
        hook = nodes.serve("chat", Picky)
        nodes.post(*alerts(1, severity="critical"))
        nodes.pass_s(1)
        nodes.post(*alerts(10, 1))
        nodes.pass_s(30)
        assert sorted(groups(hook)) == list(range(1, 11))


@pytest.mark.parametrize(
    ("integration", "interval", "size"),
    [
        pytest.param(SLACK_RESOLVED, "10s", 3, id="send_resolved"),
        pytest.param(SLACK_RESOLVED, "5m", 1, id="send_resolved, rare flushes"),
        pytest.param(SLACK, "10s", 1, id="without"),
        pytest.param(SLACK, "5m", 1, id="without, rare flushes"),
    ],
)
def test_a_group_that_resolves_while_it_waits_is_announced_once_and_last(
    integration: str, interval: str, size: int
) -> None:
    with Nodes(config(integration, interval), size) as nodes:
        chat = nodes.serve("chat", StrictSlack)
        nodes.post(*alerts(40, severity="critical"), *alerts(5, 40, severity="info"), *alerts(1, 45))
        nodes.pass_s(36)
        nodes.post(*alerts(1, 45), ends_in_s=0)
        nodes.pass_s(400)
        assert sorted(groups(chat)[:45]) == list(range(45))
        last = [" ".join(arrival.text.split()[:2]) for arrival in chat.arrived[45:]]
        assert last == ["[FIRING:1] g45g", *["[RESOLVED] g45g"] * (integration == SLACK_RESOLVED)]
        assert metrics(nodes, "alertmanager_dispatcher_aggregation_groups") == [45] * size
        assert metrics(nodes, "amfast_notifications_waiting") == [0] * size


def test_what_has_waited_is_sent_with_the_alerts_of_that_moment_and_without_the_muted() -> None:
    text = config(WEBHOOK) + "inhibit_rules: [{source_matchers: [s=source], target_matchers: [s=target]}]"
    with Nodes(text) as nodes:
        hook = nodes.serve("chat", Closed)
        nodes.post({"i": "a"}, {"i": "b", "s": "target"})
        nodes.pass_s(30)
        nodes.post({"i": "a", "s": "source"})
        nodes.pass_s(40)
        assert hook.texts == ["firing a a"]


def test_reloads_keep_the_rate_and_send_nothing_twice() -> None:
    with Nodes(config(SLACK)) as nodes:
        chat = nodes.serve("chat", StrictSlack)
        nodes.post(*alerts(30))
        for _ in range(25):
            nodes.pass_s(1.03)
            nodes.reload()
        nodes.pass_s(30)
        assert sorted(groups(chat)) == list(range(30))
        assert [int(refused.at_s) for refused in chat.refused if refused.at_s > 1] == [1]


def test_an_attempt_that_is_admitted_at_the_end_of_its_flush_gets_its_answer() -> None:
    extra = "receivers: {one: {pace: 1/s}}"
    with Nodes(config(SLACK, "10s"), extra=extra) as nodes:
        chat = nodes.serve("chat", StrictSlack)
        nodes.hosts["chat"].latency_s = 3
        nodes.post(*alerts(30))
        nodes.pass_s(60)
        assert nodes.metric("alertmanager_notification_requests_total") == len(groups(chat)) == 30


class SlowMail:
    """A mail server that needs a second for each mail."""

    def __init__(self, nodes: Nodes) -> None:
        self._nodes = nodes
        self.began_s: list[float] = []

    async def send(self, _config: object, _mail: object) -> Mapping[str, NotifyError]:
        self.began_s.append(self._nodes.elapsed_s)
        await asyncio.sleep(1)
        return {}


def slow_pushover(nodes: Nodes) -> Host:
    nodes.serve("api.pushover.net", Chat).outage = as_json(200, {"status": 1})
    nodes.hosts["api.pushover.net"].latency_s = 1
    return nodes.hosts["api.pushover.net"]


@pytest.mark.parametrize(
    ("integration", "most"),
    [
        ("pushover_configs: [{token: same, user_key: NAME}]", 2),
        ("pushover_configs: [{token: NAME, user_key: NAME}]", 4),
        ("email_configs: [{to: NAME@example.org, from: am@example.org, smarthost: 'mail:25'}]", 100),
    ],
)
def test_receivers_share_the_connections_that_a_server_allows(integration: str, most: int) -> None:
    nodes = Nodes(config(integration.replace("NAME", "a"), other=integration.replace("NAME", "b")))
    mail = nodes.mail = SlowMail(nodes)
    with nodes:
        pushover = slow_pushover(nodes)
        nodes.post(*alerts(60), *alerts(60, 60, to="two"))
        nodes.pass_s(80)
    began_s = mail.began_s + [attempt.at_s for attempt in pushover.attempts]
    in_flight = [sum(at_s - 0.999 < other_s <= at_s for other_s in began_s) for at_s in began_s]
    assert (max(in_flight), len(began_s)) == (most, 120)


def test_requests_that_hang_do_not_hold_up_the_others_until_they_time_out() -> None:
    with Nodes(config("pushover_configs: [{token: a, user_key: a}]")) as nodes:
        pushover = slow_pushover(nodes)
        pushover.respond(HANGS, HANGS, None)
        nodes.post(*alerts(6))
        nodes.pass_s(13)
        assert len(pushover.service.calls) == 4


def test_a_destination_is_the_same_in_a_file_and_shows_no_secret(tmp_path: Path) -> None:
    (tmp_path / "url").write_text("http://chat/hook\n")
    integrations = [
        SLACK,
        f"slack_configs: [{{api_url_file: {tmp_path}/url}}]",
        SLACK.replace("hook", "hook2"),
    ]
    found = [
        destination_of(loads(config(one), "am.yml").receivers[0].integrations[0], renderer())
        for one in integrations
    ]
    assert found[0] == found[1] != found[2]
    assert "hook" not in repr(found)


@pytest.mark.parametrize(
    ("header", "body", "after_s"),
    [
        ("0.5", b"", 0.5),
        ("", b'{"message": "You are being rate limited.", "retry_after": 64.57, "global": false}', 64.57),
        ("", b'{"ok": false, "error_code": 429, "parameters": {"retry_after": 35}}', 35),
        ("", b'{"retry_after": NaN}', 0),
        ("", b'{"retry_after": -3}', 0),
        ("", b'{"retry_after": "soon"}', 0),
        ("", b'{"retry_after": 1e999}', 999_999_999),
    ],
)
def test_the_time_to_wait_is_read_from_the_header_or_the_body(
    header: str, body: bytes, after_s: float
) -> None:
    assert retry_after_s(Answer(429, body, {"retry-after": header})) == after_s


@pytest.mark.parametrize("outage", [UNREACHABLE, as_text(503)], ids=["refused connections", "status 503"])
def test_attempts_that_a_service_did_not_take_leave_its_rate_untouched(outage: Outcome) -> None:
    with Nodes(config(TEAMS)) as nodes:
        teams = nodes.serve("chat", WorkflowService)
        nodes.hosts["chat"].respond(outage)
        nodes.post(*alerts(6, severity="critical"))
        nodes.pass_s(8)
        nodes.hosts["chat"].respond(None)
        nodes.pass_s(12)
        assert sorted(groups(teams)) == list(range(6))


def test_a_request_whose_answer_does_not_come_counts_against_the_rate() -> None:
    with Nodes(config(TEAMS)) as nodes:
        nodes.serve("chat", WorkflowService)
        nodes.hosts["chat"].respond(Late(3, DROPPED))
        nodes.post(*alerts(30, severity="critical"))
        nodes.pass_s(200)
        assert len({attempt.call.body for attempt in nodes.hosts["chat"].attempts}) == 25


@pytest.mark.parametrize(("pace", "first_minute"), [("off", 60), ("40/1m", 40), ("10/1m", 10)])
def test_a_receivers_own_pace_replaces_that_of_its_service(pace: str, first_minute: int) -> None:
    extra = f"receivers: {{one: {{pace: {pace}}}}}"
    with Nodes(config(TEAMS), extra=extra) as nodes:
        teams = nodes.serve("chat", unlimited(WorkflowService))
        nodes.post(*alerts(60, severity="critical"))
        nodes.pass_s(55)
        assert len(teams.arrived) == first_minute
        nodes.pass_s(330)
        assert sorted(groups(teams)) == list(range(60))


def test_a_reload_that_switches_the_pace_off_sends_what_waits() -> None:
    with Nodes(config(TEAMS)) as nodes:
        teams = nodes.serve("chat", unlimited(WorkflowService))
        nodes.post(*alerts(60))
        nodes.pass_s(10)
        nodes.extra = "receivers: {one: {pace: off}}"
        nodes.reload()
        nodes.pass_s(2)
        assert sorted(groups(teams)) == list(range(60))


def own_pace(text: str) -> Pace | None:
    return (
        loads(config(TEAMS), "am.yml", extra=f"receivers:\n  one:\n    pace: {text}").receivers[0].extra.pace
    )


@pytest.mark.parametrize("text", ["off", "'off'", "OFF", "false"])
def test_a_pace_is_switched_off_however_yaml_writes_that(text: str) -> None:
    assert own_pace(text) == UNPACED


@pytest.mark.parametrize(
    ("text", "rate"),
    [("300/5m", (300, 300)), ("300 / 5M", (300, 300)), ("1/s", (1, 1)), ("9/1h30m", (9, 5400))],
)
def test_a_pace_is_a_number_of_messages_in_a_duration(text: str, rate: tuple[int, int]) -> None:
    assert own_pace(text).rates == (rate,)


@pytest.mark.parametrize("text", ["300", "0/5m", "5/0s", "5/5", "-1/5m", "on", "5/2d", "100000/1h", "[1/s]"])
def test_a_pace_that_makes_no_sense_is_refused_with_its_line(text: str) -> None:
    with pytest.raises(AmfastError, match=r":3:\d+.*pace"):
        own_pace(text)
