"""Each service has the limits that the manual lists, wherever its address is used, unless a pace changes them."""

import asyncio
from collections.abc import Iterator, Mapping
from contextlib import contextmanager

import pytest
from aiosmtplib import SMTPResponseException

from amfast.config.receivers.email import EmailConfig
from amfast.model.notification import NotifyError
from amfast.receivers.mail.errors import message_refusal
from tests.support.fallbacks import Everything
from tests.support.nodes import Nodes
from tests.support.services.hook import Hook
from tests.support.services.hosts import too_many
from tests.unit.notify.destinations import KEYS, NOTHING_ELSE, TEAMS, TELEGRAM, WEBHOOK, alerts, config

DISCORD = "https://discord.com/api/webhooks/1/token"
WORKFLOW = "http://chat/workflows/1/triggers/manual"
CARD = "{attachments: [{contentType: application/vnd.microsoft.card.adaptive}]}"
DINGTALK = "https://oapi.dingtalk.com/robot/send?access_token=t"
FEISHU = "https://open.feishu.cn/open-apis/bot/v2/hook/t"
WECOM = "https://qyapi.weixin.qq.com/cgi-bin/webhook/send?key=t"
SLACK = "https://hooks.slack.com/services/T/B/s"
MAIL = "email_configs: [{to: a@x.example, from: b@x.example, smarthost: '%s:587', auth_username: %s}]"
MICROSOFT = MAIL % ("smtp.office365.com", "ann")
SNS = (
    "sns_configs: [{api_url: 'http://chat/', topic_arn: 'arn:a:sns:r:1:t',"
    " sigv4: {region: r, access_key: a, secret_key: s}}]"
)
SNS_AND_MAIL = pytest.mark.parametrize("integration", [SNS, MAIL % ("relay", "ann")], ids=["sns", "mail"])


class MessageTimes(Everything):
    """Accepts the messages of every kind, and keeps their times. A mail takes 0.1 s, as a request does."""

    def __init__(self, now_s) -> None:
        super().__init__(now_s)
        self.times_s: list[float] = []
        self.mail_errors: list[NotifyError] = []
        self.mail_replies: list[SMTPResponseException] = []

    def answer(self, call):
        if call.body:
            self.times_s.append(self.now_s())
        self.text = ""
        return super().answer(call)

    async def send(self, email: EmailConfig, _mail: object) -> Mapping[str, NotifyError]:
        await asyncio.sleep(0.1)
        if self.mail_errors:
            raise self.mail_errors.pop()
        if self.mail_replies:
            raise message_refusal(email.smarthost, self.mail_replies.pop())
        self.times_s.append(self.now_s())
        return {}


def of_kind(kind: str) -> str:
    return f"{kind}_configs: [{{{KEYS[kind]}}}]"


def webhook(url: str, payload: str = "{text: a}") -> str:
    return f"webhook_configs: [{{url: '{url}', payload: {payload}}}]"


@contextmanager
def counting(
    integration: str, other: str = "", keys: str = "", interval: str = "5m"
) -> Iterator[tuple[Nodes, MessageTimes]]:
    """A node without notices, all of whose messages reach one mock. ``keys`` are for both receivers."""
    if integration.startswith(("dingtalk", "feishu", "wecom")):
        integration, keys = NOTHING_ELSE, integration
    settings = f"{{storm_notices: false, {keys}}}"
    nodes = Nodes(
        config(integration, interval, other), extra=f"receivers: {{one: {settings}, two: {settings}}}"
    )
    counter = nodes.mail = nodes.serve("chat", MessageTimes)
    for url in (DISCORD, DINGTALK, FEISHU, WECOM, SLACK):
        nodes.hosts[url.split("/")[2]] = nodes.hosts["chat"]
    with nodes:
        yield nodes, counter


def sent_at_once(integration: str, count: int, other: str = "", keys: str = "") -> int:
    """How many critical alerts arrive within 5 s, if the two receivers get ``count`` each."""
    with counting(integration, other, keys) as (nodes, counter):
        nodes.post(*alerts(count, severity="critical"), *alerts(count, count, severity="critical", to="two"))
        nodes.pass_s(5)
    return len(counter.times_s)


@pytest.mark.parametrize(
    ("integration", "count", "period_s"),
    [
        pytest.param(TELEGRAM, 20, 60, id="telegram"),
        pytest.param(of_kind("discord"), 30, 60, id="discord"),
        pytest.param(TEAMS, 25, 300, id="workflow"),
        pytest.param(of_kind("msteams"), 60, 30, id="msteams"),
        pytest.param(of_kind("wechat"), 30, 60, id="wechat"),
        pytest.param(of_kind("dingtalk"), 18, 60, id="dingtalk"),
        pytest.param(of_kind("feishu"), 100, 60, id="feishu"),
        pytest.param(of_kind("wecom"), 20, 60, id="wecom"),
        pytest.param(MICROSOFT, 30, 60, id="microsoft"),
    ],
)
def test_a_message_beyond_the_rate_of_its_service_waits_for_the_next_period(integration, count, period_s):
    with counting(integration) as (nodes, counter):
        nodes.post(*alerts(count + 1, severity="critical"))
        nodes.pass_s(period_s + 2)
    assert [at_s // 5 * 5 for at_s in counter.times_s] == [0] * count + [period_s]


def test_a_recipient_at_wechat_gets_a_thousand_messages_in_an_hour():
    with counting(of_kind("wechat").replace("to_user", "message: m, to_user"), interval="2h") as (
        nodes,
        counter,
    ):
        for start in range(0, 1001, 30):
            nodes.post(*alerts(min(30, 1001 - start), start, severity="critical"))
            nodes.pass_s(61)
        nodes.until_elapsed(3605)
    assert [at_s // 3600 for at_s in counter.times_s] == [0] * 1000 + [1]


@pytest.mark.parametrize("kind", ["slack", "telegram", "webex"])
def test_slack_webex_and_a_private_chat_of_telegram_have_no_rate_in_advance(kind):
    assert sent_at_once(of_kind(kind), 16) == 32


@pytest.mark.parametrize(
    ("kind", "count", "period_s"),
    [("slack", 1, 1), ("telegram", 1, 1), ("discord", 5, 2), ("msteams", 4, 1), ("feishu", 5, 1)],
)
def test_after_a_second_429_a_service_gets_its_messages_at_its_second_rate(kind, count, period_s):
    with counting(of_kind(kind)) as (nodes, counter):
        nodes.hosts["chat"].latency_s = 0.001
        nodes.hosts["chat"].respond(too_many(2), None, too_many(3), None)
        nodes.post(*alerts(1))
        nodes.pass_s(1)
        nodes.post(*alerts(count + 1, 1))
        nodes.pass_s(10)
    assert counter.times_s == pytest.approx([2] + [5] * count + [5 + period_s], abs=0.2)


def test_microsoft_365_gets_three_mails_at_once():
    with counting(MICROSOFT) as (nodes, counter):
        nodes.post(*alerts(4))
        nodes.pass_s(1)
    assert counter.times_s == pytest.approx([0.1, 0.1, 0.1, 0.2], abs=0.03)


@pytest.mark.parametrize(("server", "waits_s"), [("smtp.office365.com", 30), ("relay", 1)])
def test_a_throttled_mail_pauses_the_others_only_at_microsoft_365(server, waits_s):
    with counting(MAIL % (server, "ann")) as (nodes, counter):
        counter.mail_errors = [NotifyError("450 rate limit", retry=True, reason="rateLimited", after_s=30)]
        nodes.post(*alerts(1))
        nodes.pass_s(1)
        nodes.post(*alerts(1, 1))
        nodes.pass_s(35)
    assert int(counter.times_s[-1]) == waits_s


def throttle(nodes: Nodes, counter: MessageTimes, attempts: int) -> None:
    """Have the next requests get a 429 that names 30 s, and the next mails a "try later", which names no time."""
    nodes.hosts["chat"].respond(*[too_many(30)] * attempts, None)
    counter.mail_replies = [SMTPResponseException(450, "4.7.1 rate limit, try later")] * attempts


@SNS_AND_MAIL
def test_a_throttled_notification_holds_up_no_other_at_sns_or_a_mail_server(integration):
    with counting(integration) as (nodes, counter):
        throttle(nodes, counter, 1)
        nodes.post(*alerts(1))
        nodes.pass_s(0.15)
        nodes.post(*alerts(1, 1))
        nodes.pass_s(0.15)
    assert counter.times_s == pytest.approx([0.25], abs=0.03)


@SNS_AND_MAIL
def test_throttled_new_alerts_wait_only_for_their_back_off_at_sns_or_a_mail_server(integration):
    with counting(integration) as (nodes, counter):
        throttle(nodes, counter, 10)
        nodes.post(*alerts(5))
        nodes.pass_s(4)
    assert len(counter.times_s) == 5


@pytest.mark.parametrize(
    ("integration", "other"),
    [
        pytest.param(TELEGRAM, TELEGRAM.replace("-5", "-6"), id="chats"),
        pytest.param(TELEGRAM, TELEGRAM.replace("1:a", "2:b"), id="bots"),
        pytest.param(TEAMS, TEAMS.replace("flow", "other"), id="webhooks"),
        pytest.param(MICROSOFT, MICROSOFT.replace("ann", "bob"), id="mailboxes"),
    ],
)
def test_each_chat_bot_webhook_and_mailbox_has_its_own_rate(integration, other):
    assert sent_at_once(integration, 16, other) == 32


def test_the_rooms_of_one_bot_of_webex_share_a_pause():
    with counting(of_kind("webex"), of_kind("webex").replace("room_id: r", "room_id: s")) as (nodes, counter):
        nodes.hosts["chat"].respond(too_many(5), None)
        nodes.post(*alerts(1))
        nodes.pass_s(1)
        nodes.post(*alerts(1, 1, to="two"))
        nodes.pass_s(6)
    assert [int(at_s) for at_s in counter.times_s] == [5, 5]


def test_two_urls_of_one_webhook_share_its_rate():
    other_url = "https://Discord.com:443/api/v10/webhooks/1/token?thread_id=5"
    one, other = (f"discord_configs: [{{webhook_url: '{url}'}}]" for url in (DISCORD, other_url))
    assert sent_at_once(one, 16, other) == 30


@pytest.mark.parametrize(
    ("integration", "count"),
    [
        pytest.param(f"slack_configs: [{{api_url: '{DISCORD}/slack'}}]", 30, id="discord"),
        pytest.param(webhook(DINGTALK), 18, id="dingtalk"),
        pytest.param(webhook(FEISHU), 100, id="feishu"),
        pytest.param(webhook(WECOM), 20, id="wecom"),
    ],
)
def test_the_url_of_a_service_has_its_rate_under_another_kind(integration, count):
    assert sent_at_once(integration, count // 2 + 1) == count


def test_a_webhook_with_a_url_of_slack_keeps_the_pause_and_the_rate_of_slack():
    with counting(webhook(SLACK)) as (nodes, counter):
        nodes.hosts["chat"].respond(too_many(5), None)
        nodes.post(*alerts(1))
        nodes.pass_s(1)
        nodes.post(*alerts(1, 1))
        nodes.pass_s(6)
    assert [int(at_s) for at_s in counter.times_s] == [5, 6]


@pytest.mark.parametrize(
    ("integration", "count"),
    [
        pytest.param(f"msteams_configs: [{{webhook_url: '{WORKFLOW}'}}]", 25, id="msteams"),
        pytest.param(webhook(WORKFLOW, CARD), 25, id="card"),
        pytest.param(webhook(WORKFLOW), 26, id="no card"),
    ],
)
def test_a_workflow_has_its_rate_under_each_kind_that_sends_it_a_card(integration, count):
    assert sent_at_once(integration, 13) == count


@pytest.mark.parametrize(("pace", "count"), [("23/1m", 20), ("25/1m", 25), ("off", 26)])
def test_a_pace_replaces_the_rate_of_its_service_if_it_is_a_fifth_higher_or_off(pace, count):
    assert sent_at_once(TELEGRAM, 13, keys=f"pace: {pace}") == count


def test_the_pace_of_a_receiver_with_two_kinds_does_not_raise_the_rate_of_a_service():
    both = f"{TELEGRAM}, webhook_configs: [{{url: 'http://page/'}}]"
    assert sent_at_once(both, 11, keys="pace: 100/1m") == 20


def test_each_receiver_counts_its_own_pace():
    assert sent_at_once(WEBHOOK, 3, keys="pace: 2/1m") == 4


def test_a_fallback_is_notified_at_once_when_the_quota_of_pushover_is_used_up():
    text = config(of_kind("pushover"), other=WEBHOOK)
    with Nodes(text, extra="receivers: {one: {fallback: two}}") as nodes:
        nodes.serve("api.pushover.net", Hook).outage = too_many(60)
        fallback = nodes.serve("chat", Hook)
        nodes.post({"i": "a"})
        nodes.pass_s(2)
    assert fallback.texts == ["firing a"]


def test_a_node_counts_the_messages_of_its_peer_against_a_rate():
    nodes = Nodes(config(WEBHOOK), 2, extra="receivers: {one: {pace: 2/1m}}")
    nodes.flags["cluster_share_alerts"] = False
    hook = nodes.serve("chat", Hook)
    with nodes:
        nodes.post(*alerts(2, severity="critical"), only=0)
        nodes.post(*alerts(1, 2, severity="critical"), only=1)
        nodes.pass_s(80)
    assert [one.at_s // 60 for one in hook.arrived] == [0, 0, 1]
