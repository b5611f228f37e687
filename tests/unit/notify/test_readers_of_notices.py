"""A notice tells only its own readers' alerts, at a size that the service behind the address takes."""

from collections.abc import Callable
from functools import partial

import pytest

from amfast.config.load import loads
from amfast.receivers.destinations import channel_of
from tests.support.nodes import Nodes
from tests.support.services.base import Refusal, as_text
from tests.support.services.hook import Hook
from tests.support.templates import renderer
from tests.unit.notify.destinations import NOTICE, alerts, config

AT = "'http://chat/hook'"
PACE = "receivers: {one: {pace: 10/1m}}"


class Gateway(Hook):
    """Refuses a text of more than ``most`` characters, wherever a message in Slack's format has it."""

    def __init__(self, now_s: Callable[[], float], most: int = 100_000) -> None:
        super().__init__(now_s)
        self.most = most
        self.notices: list[tuple[str, str]] = []

    def answer(self, call):
        post = call.json()
        if any(len(part.get("text", "")) > self.most for part in (post, *post.get("attachments", ()))):
            raise Refusal("size", as_text(400, "Invalid Form Body"))
        if NOTICE.search(call.body.decode()):
            self.notices.append((str(call.headers), call.body.decode()))
        return as_text(200, "ok")


def channel(integration: str):
    return channel_of(loads(config(integration), "").receivers[0].integrations[0], renderer())


def test_teams_with_different_tokens_at_one_gateway_get_no_names_of_each_other():
    red, blue = (
        f"discord_configs: [{{webhook_url: {AT}, http_config: {{bearer_token: {team}-token}}}}]"
        for team in ("red", "blue")
    )
    with Nodes(config(red, other=blue)) as nodes:
        gateway = nodes.serve("chat", Gateway)
        nodes.post(*alerts(80, alertname="RedDown"), *alerts(80, 80, alertname="BlueDown", to="two"))
        nodes.pass_s(100)
    told = {("red-token" in who, "RedDown" in text, "BlueDown" in text) for who, text in gateway.notices}
    assert told == {(True, True, False), (False, False, True)}


@pytest.mark.parametrize(
    "integration",
    [
        f"discord_configs: [{{webhook_url: {AT}, http_config: {{basic_auth: {{username: X}}}}}}]",
        f"discord_configs: [{{webhook_url: {AT}, http_config: {{basic_auth: {{username: u, password: X}}}}}}]",
        "discord_configs: [{webhook_url: 'https://discord.com/api/webhooks/1/t?thread_id=X'}]",
        f"slack_configs: [{{api_url: {AT}, http_config: {{http_headers: {{Tenant: {{values: [X]}}}}}}}}]",
        f"slack_configs: [{{api_url: {AT}, http_config: {{oauth2: {{client_id: X, token_url: {AT}}}}}}}]",
        f"mattermost_configs: [{{webhook_url: {AT}, http_config: {{basic_auth: {{username: X}}}}}}]",
        "telegram_configs: [{bot_token: t, chat_id: 1, http_config: {bearer_token: X}}]",
    ],
)
def test_other_credentials_or_readers_make_another_channel(integration):
    one, other = (integration.replace("X", value) for value in "12")
    assert channel(one) == channel(one) != channel(other)


@pytest.mark.parametrize(
    ("integration", "most", "refused"),
    [
        ("slack_configs: [{api_url: 'http://chat/api/webhooks/1/token/slack'}]", 2000, 0),
        (
            "slack_configs: [{api_url: 'https://discord.com/api/v10/webhooks/1/token/slack?wait=true'}]",
            2000,
            0,
        ),
        ("mattermost_configs: [{webhook_url: 'https://discord.com/api/webhooks/1/token/slack'}]", 2000, 0),
        ("mattermost_configs: [{webhook_url: 'https://hooks.slack.com/services/T/B/s'}]", 4000, 0),
        (f"mattermost_configs: [{{webhook_url: 'http://chat/hooks/{'a' * 17}/{'b' * 48}'}}]", 5000, 0),
        (f"slack_configs: [{{api_url: {AT}}}]", 1500, 1),
        (f"mattermost_configs: [{{webhook_url: {AT}}}]", 1500, 1),
    ],
)
def test_a_notice_keeps_to_the_size_of_a_known_service_and_is_shortened_for_an_unknown_one(
    integration, most, refused
):
    with Nodes(config(integration), extra=PACE) as nodes:
        gateway = nodes.serve("chat", partial(Gateway, most=most))
        nodes.hosts["discord.com"] = nodes.hosts["hooks.slack.com"] = nodes.hosts["chat"]
        nodes.post(*[{"i": str(i), "alertname": f"KubeStatefulSetMismatch{i}"} for i in range(200)])
        nodes.pass_s(20)
    assert (len(gateway.notices), len(gateway.refused)) == (1, refused)
