"""A message is held back only for a limit that its service documents, and only within the scope of that limit."""

import json
from collections.abc import Callable
from pathlib import Path

import pytest

from amfast.client.answers import Answer
from amfast.config.load import loads
from amfast.model.severity import rank_of
from amfast.receivers.destinations import destination_of
from amfast.receivers.payload import retry_after_s
from tests.support.nodes import Nodes
from tests.support.services.base import as_json, as_text
from tests.support.services.hook import Hook
from tests.support.services.hosts import DROPPED, HANGS, Late, too_many
from tests.support.services.on_call import PushoverService
from tests.support.services.slack import SlackService
from tests.support.services.teams import WorkflowService
from tests.support.services.wechat import WechatService
from tests.support.templates import renderer
from tests.unit.notify.destinations import (
    DISCORD,
    DOWN,
    KEYS,
    SLACK,
    TEAMS,
    TELEGRAM,
    WEBHOOK,
    Chat,
    LimitedChat,
    StrictSlack,
    alerts,
    config,
    groups,
)

ONE_IN_100_S = "receivers: {one: {pace: 1/100s}}"
WECHAT = "wechat_configs: [{api_url: 'http://chat/', api_secret: s, corp_id: c, agent_id: '1', %s}]"
SLACK_EDITS = (
    "slack_configs: [{api_url: 'https://slack.com/api/chat.postMessage', channel: '#ops', update_message: true,"
    " http_config: {authorization: {credentials: xoxb-1}}, post_updates_to_thread: %s}]"
)


@pytest.mark.parametrize(
    ("status", "headers", "size", "refused"),
    [
        (429, {}, 1, 150),
        (429, {}, 3, 5),
        (429, {"Retry-After": "60"}, 1, 5),
        (503, {"Retry-After": "60"}, 1, 150),
        (503, {"Retry-After": "60"}, 3, 5),
        (503, {}, 1, 5),
    ],
)
def test_a_gateway_that_refuses_one_team_holds_up_no_warning_of_another(headers, status, size, refused):
    class PerTeam(Hook):
        def answer(self, call):
            is_refused = call.json()["commonLabels"]["team"] == "web"
            return as_text(status, "not now", headers) if is_refused else super().answer(call)

    with Nodes(config(WEBHOOK), size) as nodes:
        hook = nodes.serve("chat", PerTeam)
        nodes.post(*alerts(refused, 1, severity="critical", team="web"))
        nodes.pass_s(1.2)
        nodes.post(*alerts(1, team="db"))
        nodes.pass_s(0.2)
        assert groups(hook) == [0]


def test_a_message_that_a_chat_always_refuses_without_a_time_does_not_keep_the_others_out():
    class Picky(StrictSlack):
        def answer(self, call):
            return as_text(429) if b"g0g" in call.body else super().answer(call)

    with Nodes(config(SLACK)) as nodes:
        slack = nodes.serve("chat", Picky)
        nodes.post(*alerts(1, severity="critical"))
        nodes.pass_s(40)
        nodes.post(*alerts(1, 1))
        nodes.pass_s(1.5)
        assert groups(slack) == [1]


class SlackMethods(SlackService):
    """Refuses the method ``closed`` until 14 s."""

    def __init__(self, now_s: Callable[[], float]) -> None:
        super().__init__(now_s)
        self.closed = ""
        self.asked: list[tuple[int, str]] = []

    def answer(self, call):
        method = call.path.rpartition(".")[2]
        self.asked.append((int(self.now_s()), method))
        if method == self.closed and self.now_s() < 14:
            return self.too_often(14 - self.now_s())
        return super().answer(call)


@pytest.mark.parametrize(
    ("closed", "replies", "asked"),
    [
        ("update", False, "5 update, 7 postMessage, 14 update"),
        ("update", True, "5 update, 7 postMessage, 14 update, 14 postMessage"),
        ("postMessage", False, "5 update, 7 postMessage, 10 update, 14 postMessage"),
        # Each flush edits and tries its reply, as in Alertmanager. A refused reply then waits among the posts.
        (
            "postMessage",
            True,
            "5 update, 5 postMessage, 10 update, 10 postMessage, 14 postMessage, 14 postMessage",
        ),
    ],
)
def test_slack_pauses_only_the_method_that_it_has_refused(closed, replies, asked):
    with Nodes(config(SLACK_EDITS % replies, "5s")) as nodes:
        slack = nodes.serve("slack.com", SlackMethods)
        nodes.post(*alerts(1))
        nodes.pass_s(1)
        slack.closed = closed
        nodes.post(*alerts(1, host="b"))
        nodes.pass_s(6)
        nodes.post(*alerts(1, 1))
        nodes.pass_s(1)
        nodes.post(*alerts(1, host="c"))
        nodes.pass_s(20)
        assert ", ".join(f"{at_s} {method}" for at_s, method in slack.asked[1:]) == asked


def test_a_pace_counts_the_edits_and_the_posts_of_slack_together():
    extra = "receivers: {one: {pace: 1/20s}}"
    text = config(SLACK_EDITS % False, "5s")
    with Nodes(text, extra=extra) as nodes:
        slack = nodes.serve("slack.com", SlackMethods)
        nodes.post(*alerts(1))
        nodes.pass_s(1)
        nodes.post(*alerts(1, host="b"))
        nodes.pass_s(25)
        nodes.post(*alerts(1, 1))
        nodes.pass_s(30)
        assert slack.asked == [(0, "postMessage"), (20, "update"), (40, "postMessage")]


def test_pushover_is_asked_once_in_a_flush_when_the_quota_of_the_month_is_used_up():
    text = config("pushover_configs: [{user_key: u, token: t}]")
    with Nodes(text) as nodes:
        pushover = nodes.serve("api.pushover.net", PushoverService)
        pushover.quota = 0
        nodes.post(*alerts(1, severity="critical"))
        nodes.pass_s(299)
        pushover.quota = 1
        nodes.pass_s(2)
        assert (len(pushover.refused), len(pushover.arrived)) == (1, 1)


@pytest.mark.parametrize(
    ("kind", "flush_s", "retry_s"),
    [("webhook", 2, 2), ("webhook", 30, 30), ("webhook", 90, 60), ("jira", 30, 0)],
)
def test_a_named_time_delays_a_first_notification_only_until_alertmanager_would_try(kind, flush_s, retry_s):
    with Nodes(config(f"{kind}_configs: [{{{KEYS[kind]}}}]", f"{flush_s}s")) as nodes:
        nodes.serve("chat", Hook)
        nodes.hosts["chat"].respond(too_many(60), HANGS)
        nodes.post(*alerts(1, severity="critical"))
        nodes.pass_s(61)
        assert retry_s <= nodes.hosts["chat"].attempts[1].at_s < retry_s + 1


@pytest.mark.parametrize(
    ("severity", "room", "size", "stall_s"),
    [("critical", 25, 1, 4), ("warning", 20, 1, 50), ("warning", 20, 3, 4), ("critical", 25, 3, 50)],
)
def test_a_message_and_its_unanswered_attempts_spend_one_permit(severity, room, size, stall_s):
    with Nodes(config(TEAMS), size) as nodes:
        teams = nodes.serve("chat", WorkflowService)
        nodes.hosts["chat"].respond(Late(4, DROPPED))
        nodes.post(*alerts(30, severity=severity))
        nodes.pass_s(stall_s)
        nodes.hosts["chat"].respond(None)
        nodes.pass_s(60)  # An attempt that fails after the first success keeps its back-off.
        assert len(teams.arrived) == room
        nodes.pass_s(350)
        assert (sorted(groups(teams)), teams.refused) == (list(range(30)), [])


def test_a_spent_permit_outlasts_an_error_and_a_flush_and_then_counts_from_the_success():
    with Nodes(config(WEBHOOK, "40s"), extra=ONE_IN_100_S) as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.hosts["chat"].respond(Late(20, DROPPED), DOWN, HANGS, None, containing="g0g")
        nodes.post(*alerts(1, severity="critical"))
        nodes.pass_s(1)
        nodes.post(*alerts(1, 1, severity="critical"))
        nodes.until_elapsed(150)
        first_s, second_s = (arrival.at_s for arrival in hook.arrived)
        assert groups(hook) == [0, 1]
        assert (first_s, second_s - first_s) == (pytest.approx(40, abs=1), pytest.approx(100, abs=1))


def test_a_message_that_never_gets_an_answer_does_not_occupy_a_rate_for_ever():
    with Nodes(config(WEBHOOK), extra=ONE_IN_100_S) as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.hosts["chat"].respond(Late(5, DROPPED), containing="g0g")
        nodes.post(*alerts(1, severity="critical"))
        nodes.pass_s(1)
        nodes.post(*alerts(1, 1, severity="critical"))
        nodes.until_elapsed(110)
        assert groups(hook) == [1]


def test_requests_that_hang_at_a_failing_service_delay_a_new_warning_by_two_seconds_at_most():
    with Nodes(config(TEAMS)) as nodes:
        teams = nodes.serve("chat", WorkflowService)
        nodes.hosts["chat"].respond(Late(20, DROPPED))
        nodes.post(*alerts(10, 1))
        nodes.pass_s(22)
        nodes.hosts["chat"].respond(None)
        nodes.post(*alerts(1))
        nodes.pass_s(2)
        assert 0 in groups(teams)


@pytest.mark.parametrize(("warnings", "at_once"), [(20, 20), (40, 20)])
def test_a_service_that_only_throttles_the_excess_gets_all_warnings_that_fit_into_its_rate(warnings, at_once):
    with Nodes(config(TELEGRAM)) as nodes:
        chat = nodes.serve("chat", LimitedChat)
        nodes.post(*alerts(warnings))
        nodes.pass_s(1)
        assert (len(chat.arrived), chat.refused) == (at_once, [])


@pytest.mark.parametrize(
    ("stormy", "other", "is_apart", "size"),
    [
        ("to_user: ann", "to_user: bob", True, 3),
        ("to_user: '{{ .CommonLabels.who }}'", "to_user: '{{ .CommonLabels.who }}'", True, 1),
        ("to_party: '1'", "to_tag: '1'", True, 1),
        ("to_user: 'ann|bob'", "to_user: 'eve|joe'", True, 1),
        ("to_user: 'ann|bob'", "to_user: Bob", False, 3),
        ("to_user: 'ann|bob'", "to_user: 'bob|eve'", False, 1),
    ],
)
def test_wechat_counts_for_each_named_recipient(stormy, other, is_apart, size):
    with Nodes(config(WECHAT % stormy, other=WECHAT % other), size) as nodes:
        wechat = nodes.serve("chat", WechatService)
        nodes.post(*alerts(30, 10, who="ann"))
        nodes.pass_s(3)
        nodes.post(*alerts(10, to="two", who="bob"))
        nodes.pass_s(1)
        assert (0 in groups(wechat)) == is_apart
        nodes.pass_s(130)
        assert (sorted(groups(wechat)), wechat.refused) == (list(range(40)), [])


@pytest.mark.parametrize(("chat_id", "rates"), [("5", ()), ("-5", ((20, 60),))])
def test_only_a_group_has_the_rate_of_telegram_also_if_a_file_names_the_chat(chat_id, rates, tmp_path: Path):
    (tmp_path / "chat").write_text(f"{chat_id}\n")
    text = config(TELEGRAM.replace("chat_id: -5", f"chat_id_file: {tmp_path}/chat"))
    assert destination_of(loads(text, "am.yml").receivers[0].integrations[0], renderer()).pace.rates == rates


@pytest.mark.parametrize(("path", "pause_s"), [("api", 3), ("api", 60), ("api/v10", 3), ("api/v10", 120)])
def test_a_pause_that_discord_names_in_whole_seconds_is_kept_by_all_groups_and_flushes(path, pause_s):
    text = config(DISCORD.replace("/hook", f"/{path}/webhooks/1/a"), "10s")
    with Nodes(text) as nodes:
        chat = nodes.serve("chat", Chat)
        body = {"message": "rate limited", "retry_after": pause_s, "global": False}
        chat.outage = as_json(429, body, {"Retry-After": str(pause_s)})
        nodes.post(*alerts(1))
        nodes.pass_s(0.5)
        chat.outage = None
        nodes.post(*alerts(3, 1))
        nodes.pass_s(pause_s + 2)
        assert [int(arrival.at_s) for arrival in chat.arrived] == [pause_s] * 4


@pytest.mark.parametrize(
    "headers",
    [
        {"retry-after": "1"},
        {"retry-after": "40", "x-ratelimit-remaining": "0", "x-ratelimit-reset-after": "1"},
    ],
)
def test_a_small_number_of_discord_is_in_milliseconds_if_its_headers_show_that(headers):
    assert (
        retry_after_s(Answer(429, json.dumps({"retry_after": 40, "global": False}).encode(), headers)) == 0.04
    )


@pytest.mark.parametrize(
    ("english", "chinese"),
    [
        ("critical", "严重 严重告警 紧急 灾难"),
        ("error", "重要 错误"),
        ("warning", "警告 一般告警"),
        ("info", "提示 信息"),
    ],
)
def test_the_usual_chinese_severities_rank_as_the_english_ones_do(english: str, chinese: str):
    assert {rank_of(severity) for severity in chinese.split()} == {rank_of(english)}
