"""One team's storm or 429 does not hold back another: they have their own rates, or take turns behind one."""

import re

import pytest

from tests.support.nodes import Nodes
from tests.support.services.base import as_json
from tests.support.services.hook import Hook
from tests.unit.notify.destinations import NOTICE, alerts, config

THREAD = "'https://discord.com/api/webhooks/1/t?thread_id=TEAM'"
WORKFLOW = "'http://chat/workflows/1/triggers/manual/paths/invoke?team=TEAM'"
RED, BLUE = range(100), range(900, 903)


def arrivals_s(
    integration: str,
    *,
    throttles_red: bool = False,
    severity: str = "warning",
    blue: int = len(BLUE),
    until_s: float = 320,
) -> dict[int, float]:
    """When each group arrives, if red has a storm at 0 s and blue has some alerts at 20 s."""
    arrived: dict[int, float] = {}

    class Gateway(Hook):
        def answer(self, call):
            text = call.body.decode()
            group = None if NOTICE.search(text) else int(re.findall(r"g(\d+)g", text)[0])
            if throttles_red and group not in BLUE:
                return as_json(429, {"retry_after": 300}, {"Retry-After": "300"})
            if group is not None:
                arrived.setdefault(group, self.now_s())
            return as_json(200, {"ok": True, "id": "1"})

    text = config(integration.replace("TEAM", "red"), other=integration.replace("TEAM", "blue"))
    with Nodes(text) as nodes:
        nodes.serve("chat", Gateway)
        nodes.hosts["discord.com"] = nodes.hosts["chat"]
        nodes.post(*alerts(len(RED), severity=severity, alertname="Down"))
        nodes.pass_s(20)
        nodes.post(*alerts(blue, BLUE[0], to="two", severity=severity, alertname="Down"))
        nodes.pass_s(until_s - 20)

    return arrived


@pytest.mark.parametrize(
    "integration",
    [
        "discord_configs: [{webhook_url: 'http://TEAM:pw@chat/hook'}]",
        "discord_configs: [{webhook_url: 'http://chat/api/webhooks/1/t?wait=true&token=TEAM'}]",
        "discord_configs: [{webhook_url: 'http://chat/hook', http_config: {bearer_token: TEAM}}]",
        "slack_configs: [{api_url: 'http://chat/services/slack?token=TEAM'}]",
        "slack_configs: [{api_url: 'http://chat/', http_config: {basic_auth: {username: TEAM}}}]",
        "msteamsv2_configs: [{webhook_url: 'http://chat/', http_config: {http_headers: {A: {values: [TEAM]}}}}]",
        "msteamsv2_configs: [{webhook_url: 'http://chat/workflows/alerts/TEAM'}]",
    ],
)
def test_a_gateway_that_throttles_one_team_serves_another_at_once(integration):
    arrived = arrivals_s(integration, throttles_red=True, until_s=25)
    assert arrived.keys() == set(BLUE)
    assert max(arrived.values()) < 22


@pytest.mark.parametrize("severity", ["warning", "critical"])
@pytest.mark.parametrize(
    ("integration", "period_s"),
    [
        (f"discord_configs: [{{webhook_url: {THREAD}}}]", 60),
        (f"webhook_configs: [{{url: {THREAD}}}]", 60),
        (f"msteamsv2_configs: [{{webhook_url: {WORKFLOW}}}]", 300),
    ],
)
def test_a_team_that_shares_a_rate_with_a_storm_hears_within_one_period(integration, period_s, severity):
    arrived = arrivals_s(integration, severity=severity)
    assert all(arrived.get(group, 1e6) < 20 + period_s for group in BLUE)
    assert sum(at_s < period_s for at_s in arrived.values()) <= 30


def test_a_notice_that_is_throttled_does_not_take_every_first_attempt_after_a_pause():
    arrived = arrivals_s(
        f"discord_configs: [{{webhook_url: {THREAD}}}]", throttles_red=True, blue=1, until_s=910
    )
    assert BLUE[0] in arrived
