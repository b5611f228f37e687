"""A rate and a pause belong to the service behind an address, whichever kind of integration names it."""

import pytest

from amfast.config.load import loads
from amfast.config.receivers import BUILT
from amfast.config.receivers.robots import ROBOTS
from amfast.model.pace import UNPACED
from amfast.receivers.destinations import destination_of
from tests.support.nodes import Nodes
from tests.support.services.base import as_text
from tests.support.services.hook import Hook
from tests.support.templates import renderer
from tests.unit.notify.destinations import KEYS, Chat, alerts, config, singles

WORKFLOW = "https://x.api.powerplatform.com/powerautomate/automations/direct/workflows/1/triggers/manual/paths/invoke?sig=s"
DISCORD = "https://discord.com/api/webhooks/1/token"
CARD = "{attachments: [{contentType: application/vnd.microsoft.card.adaptive}]}"


def destination(integration: str, extra: str | None = None):
    receiver = loads(config(integration), "", extra=extra).receivers[0]
    return destination_of(receiver.integrations[-1], renderer(), receiver)


def robot(kind: str, url: str):
    return destination("webhook_configs: []", f"receivers: {{one: {{{kind}_configs: [{{url: '{url}'}}]}}}}")


def test_both_kinds_for_teams_together_post_no_more_than_a_workflow_takes():
    old, new = (
        f"{kind}_configs: [{{webhook_url: 'http://chat/workflows/1/triggers/manual'}}]"
        for kind in ("msteams", "msteamsv2")
    )
    with Nodes(config(old, other=new)) as nodes:
        workflow = nodes.serve("chat", Chat)
        nodes.post(*alerts(30), *alerts(30, 30, to="two"))
        nodes.pass_s(290)
        assert 20 <= len(workflow.arrived) <= 25
        nodes.pass_s(1200)
        assert len(singles(workflow)) == 60


@pytest.mark.parametrize(
    ("foreign", "own"),
    [
        (
            f"slack_configs: [{{api_url: '{DISCORD}/slack', channel: a}}]",
            f"discord_configs: [{{webhook_url: '{DISCORD}'}}]",
        ),
        (
            f"webhook_configs: [{{url: '{DISCORD}', payload: {{content: a}}}}]",
            f"discord_configs: [{{webhook_url: '{DISCORD}'}}]",
        ),
        (
            f"webhook_configs: [{{url: '{WORKFLOW}', payload: {CARD}}}]",
            f"msteamsv2_configs: [{{webhook_url: '{WORKFLOW}'}}]",
        ),
        (
            "webhook_configs: [{url: 'https://hooks.slack.com/services/T/B/s', payload: {text: a}}]",
            "slack_configs: [{api_url: 'https://hooks.slack.com/services/T/B/s'}]",
        ),
    ],
)
def test_an_address_is_the_same_destination_under_another_kind(foreign, own):
    assert destination(foreign) == destination(own)


@pytest.mark.parametrize(
    ("kind", "url"),
    [
        ("dingtalk", "https://oapi.dingtalk.com/robot/send?access_token=t"),
        ("feishu", "https://open.feishu.cn/open-apis/bot/v2/hook/t"),
        ("feishu", "https://open.larksuite.com/open-apis/bot/v2/hook/t"),
        ("wecom", "https://qyapi.weixin.qq.com/cgi-bin/webhook/send?key=t"),
    ],
)
def test_a_webhook_to_a_robot_keeps_the_rate_of_that_robot(kind, url):
    assert destination(f"webhook_configs: [{{url: '{url}', payload: {{text: a}}}}]") == robot(kind, url)


@pytest.mark.parametrize(
    "url", [WORKFLOW, f"http://gateway/?to={DISCORD}", "https://discord.com.example.org/api/webhooks/1/t"]
)
def test_a_webhook_that_may_page_by_other_means_keeps_no_rate(url):
    assert destination(f"webhook_configs: [{{url: '{url}'}}]").pace == UNPACED


@pytest.mark.parametrize(
    ("kind", "usual", "other"),
    [
        ("discord", DISCORD, f"{DISCORD}?wait=true&thread_id=5"),
        ("discord", DISCORD, "https://Canary.DiscordApp.com:443/api/v10/webhooks/1/token/"),
        ("discord", "http://proxy/api/webhooks/1/token", "http://PROXY/api/v9/webhooks/1/token?thread_id=5"),
        ("slack", f"{DISCORD}/slack", f"{DISCORD}/slack/?wait=true"),
        ("slack", "https://hooks.slack.com/services/T/B/s", "https://Hooks.Slack.com/services/T/B/s/?a=b"),
        ("msteamsv2", WORKFLOW, WORKFLOW.replace("?", "?api-version=1&").replace(".com/", ".com:443/")),
        ("msteamsv2", "http://bridge/flow", "http://Bridge:80/flow/"),
        (
            "dingtalk",
            "https://oapi.dingtalk.com/robot/send?access_token=1",
            "https://oapi.dingtalk.com/robot/send?timestamp=5&access_token=1&sign=s",
        ),
        (
            "feishu",
            "https://open.feishu.cn/open-apis/bot/v2/hook/1",
            "https://open.larkoffice.com/open-apis/bot/v2/hook/1/",
        ),
        (
            "wecom",
            "https://qyapi.weixin.qq.com/cgi-bin/webhook/send?key=1",
            "https://qyapi.weixin.qq.com/cgi-bin/webhook/send?key=1&debug=1",
        ),
    ],
)
def test_a_rate_is_that_of_the_webhook_whatever_else_its_url_holds(kind, usual, other):
    def at(url: str):
        key = "api_url" if kind == "slack" else "webhook_url"
        return robot(kind, url) if kind in ROBOTS else destination(f"{kind}_configs: [{{{key}: '{url}'}}]")

    assert at(usual) == at(other) != at(usual.replace("1", "2").replace("/B/", "/C/").replace("/flow", "/2"))


def test_the_query_of_an_unknown_server_may_name_the_channel_and_keeps_rates_apart():
    one, other = (
        destination(f"discord_configs: [{{webhook_url: 'http://gateway/?to={to}'}}]") for to in "ab"
    )
    assert one != other


def test_a_bridge_that_takes_the_cards_of_connectors_does_not_wait_for_the_rate_of_a_workflow():
    assert destination("msteams_configs: [{webhook_url: 'http://bridge/teams'}]").kind == "msteams"


BEGINS_S = {
    "all wait": [0, 30],
    "its message waits": [0, 5, 30],
    "it waits for the next flush": [0, 5],
}
"""One group is due at 0 s and another at 5 s. These are the seconds in which requests come, up to 30 s."""
AFTER_429 = dict.fromkeys(KEYS, "all wait")
AFTER_429 |= dict.fromkeys(("mattermost", "victorops", "webhook"), "its message waits")
AFTER_429 |= dict.fromkeys(
    ("incidentio", "jira", "opsgenie", "pagerduty"), "it is retried as by Alertmanager"
)
AFTER_429 |= {"pushover": "it waits for the next flush"}


def test_every_kind_but_mail_and_the_library_of_sns_is_tried_with_retry_after():
    assert set(KEYS) == {*BUILT, *ROBOTS} - {"email", "sns"}


@pytest.mark.parametrize(("kind", "expected"), AFTER_429.items())
def test_retry_after_pauses_as_long_and_as_much_as_the_service_documents(kind, expected):
    asked_s = []

    class Throttling(Hook):
        def answer(self, _call):
            asked_s.append(int(self.now_s()))
            return as_text(429, "slow down", {"Retry-After": "30"})

    integration = f"{kind}_configs: [{{{KEYS[kind]}}}]"
    extra = f"receivers: {{one: {{{integration}}}}}" if kind in ROBOTS else ""
    text = config("webhook_configs: []" if extra else integration)
    with Nodes(text, extra=extra) as nodes:
        nodes.serve("chat", Throttling)
        nodes.hosts["api.pushover.net"] = nodes.hosts["chat"]
        nodes.post(*alerts(1))
        nodes.pass_s(5)
        nodes.post(*alerts(1, 1))
        nodes.pass_s(25.9)

    if expected in BEGINS_S:
        assert sorted(set(asked_s)) == BEGINS_S[expected]
    else:
        assert (asked_s[:2], 5 in asked_s) == ([0, 0], True)
