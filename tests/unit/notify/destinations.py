"""Services that limit their rate or fail, and configurations and alerts for them."""

import asyncio
import re
from collections.abc import Callable
from itertools import chain, repeat

from tests.support.nodes import Nodes
from tests.support.recording_server import Reply
from tests.support.services.base import Arrival, Call, Rate, Refusal, Service, as_json, as_text, whole_seconds
from tests.support.services.hook import Hook
from tests.support.services.hosts import Host
from tests.support.services.slack import SlackService

SLACK = "slack_configs: [{api_url: 'http://chat/hook'}]"
SLACK_RESOLVED = "slack_configs: [{api_url: 'http://chat/hook', send_resolved: true}]"
SLACK_APP = (
    "slack_configs: [{app_url: 'http://chat/api/chat.postMessage', app_token: xoxb-1,"
    " channel: '#{{ .CommonLabels.team }}'}]"
)
DISCORD = "discord_configs: [{webhook_url: 'http://chat/hook'}]"
TELEGRAM = "telegram_configs: [{api_url: 'http://chat', bot_token: '1:a', chat_id: -5}]"
WEBHOOK = "webhook_configs: [{url: 'http://chat/hook'}]"
AT = "'http://chat/'"
KEYS = {
    "discord": f"webhook_url: {AT}",
    "dingtalk": f"url: {AT}",
    "feishu": f"url: {AT}",
    "incidentio": f"url: {AT}, alert_source_token: t",
    "jira": f"api_url: {AT}, project: P, issue_type: Bug",
    "mattermost": f"webhook_url: {AT}",
    "msteams": f"webhook_url: {AT}",
    "msteamsv2": f"webhook_url: {AT}",
    "opsgenie": f"api_url: {AT}, api_key: k",
    "pagerduty": f"url: {AT}, routing_key: k",
    "pushover": "user_key: u, token: t",
    "rocketchat": f"api_url: {AT}, token: t, token_id: i",
    "slack": f"api_url: {AT}",
    "telegram": f"api_url: {AT}, bot_token: '1:a', chat_id: 5",
    "victorops": f"api_url: {AT}, api_key: k, routing_key: r",
    "webex": f"api_url: {AT}, room_id: r, http_config: {{authorization: {{credentials: t}}}}",
    "webhook": f"url: {AT}",
    "wechat": f"api_url: {AT}, api_secret: s, corp_id: c, agent_id: '1', to_user: ann",
    "wecom": f"url: {AT}",
}
"""The keys with which each kind that speaks HTTP reaches the host ``chat``."""
NOTICE = re.compile("waiting for this channel")


def config(integration: str, interval: str = "5m", other: str = "") -> str:
    """Each alert is a group. Those with ``to=two`` go to a second receiver, by default with the same integration."""
    return f"""
route:
  {{receiver: one, group_by: [i], group_wait: 0s, group_interval: {interval},
   routes: [{{receiver: two, matchers: [to=two]}}]}}
receivers: [{{name: one, {integration}}}, {{name: two, {other or integration}}}]
"""


def alerts(count: int, start: int = 0, **labels: str) -> list[dict[str, str]]:
    return [{"i": f"g{number}g", **labels} for number in range(start, start + count)]


def groups(service: Service) -> list[int]:
    """The numbers of the groups in the order of their arrival."""
    return [int(re.findall(r"g(\d+)g", one.text)[0]) for one in singles(service)]


def notices(service: Service) -> list[Arrival]:
    """The notices that have named a storm."""
    return [one for one in service.arrived if NOTICE.search(one.text)]


def singles(service: Service) -> list[Arrival]:
    """The messages of groups."""
    return [one for one in service.arrived if not NOTICE.search(one.text)]


class StrictSlack(SlackService):
    rates = (Rate(1, 1.0),)


class Chat(Service):
    """Answers as Telegram and Discord do, with the time to wait only in the body."""

    def answer(self, call: Call) -> Reply:
        self.keep_rate("chat")
        self.arrive("chat", [call.body.decode()], None)
        return as_json(200, {"ok": True, "id": "1", "errcode": 0})

    def too_often(self, wait_s: float) -> Reply:
        wait = {"retry_after": whole_seconds(wait_s)}
        return as_json(429, {"ok": False, "error_code": 429, "parameters": wait, **wait})


class LimitedChat(Chat):
    rates = (Rate(20, 60),)


class Closed(Hook):
    """Asks everybody to come back at ``opens_s``."""

    opens_s = 60.0

    def answer(self, call: Call) -> Reply:
        if self.now_s() < self.opens_s:
            raise Refusal("rate", self.too_often(self.opens_s - self.now_s()))
        return super().answer(call)


TEAMS = "msteamsv2_configs: [{webhook_url: 'http://chat/flow'}]"
DINGTALK = "receivers: {one: {dingtalk_configs: [{url: 'http://chat/'}]}}"
NO_NOTICES = "receivers: {one: {storm_notices: false}}"
NOTHING_ELSE = "webhook_configs: []"
DOWN = as_text(503, "maintenance")


def unlimited[S: Service](mock: type[S]) -> Callable[[object], S]:
    """For ``Nodes.serve``: a mock without a clock, which enforces no rate."""
    return lambda _now_s: mock()


def metrics(nodes: Nodes, name: str) -> list[float]:
    """The value of a metric at each node."""
    return [nodes.metric(name, node.index) for node in nodes.nodes]


def lost(nodes: Nodes) -> float:
    """How many notifications the cluster has given up."""
    return sum(metrics(nodes, "amfast_notifications_lost_total"))


def never_arrived(nodes: Nodes) -> list[str]:
    """The groups of which the history says that their notification never arrived."""
    failures = nodes.get("history?event=failed&limit=1000")["entries"]
    return sorted(one["group"]["labels"]["i"] for one in failures if one["error"].startswith("never arrived"))


def answer_late(host: Host, *delays_s: float) -> None:
    """Have a service handle each request at once, and its answers take this long. The last delay is repeated."""
    take, delays = host.take, chain(delays_s, repeat(delays_s[-1]))

    async def late(node: int, call: Call) -> Reply:
        delay_s = next(delays)
        reply = await take(node, call)
        await asyncio.sleep(delay_s)
        return reply

    host.take = late
