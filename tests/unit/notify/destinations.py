"""Services that limit their rate or fail, and configurations and alerts for them."""

import re

from amfast.client.errors import HttpError
from amfast.events import NotNotified
from amfast.model.outcome_words import NEVER_ARRIVED, NEVER_CONFIRMED
from tests.support.recording_server import Reply
from tests.support.services.base import Arrival, Call, Rate, Refusal, Service, as_json, as_text, whole_seconds
from tests.support.services.slack import SlackService
from tests.support.small_cluster import DeliveryCluster, Hook
from tests.support.virtual import VirtualClock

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

    def __init__(self, clock: VirtualClock, *rates: Rate) -> None:
        super().__init__(lambda: clock.elapsed_s)
        self._rates = rates

    def answer(self, call: Call) -> Reply:
        self.keep_rate("chat", self._rates)
        self.arrive("chat", [call.body.decode()], None)
        return as_json(200, {"ok": True, "id": "1", "errcode": 0})

    def too_often(self, wait_s: float) -> Reply:
        wait = {"retry_after": whole_seconds(wait_s)}
        return as_json(429, {"ok": False, "error_code": 429, "parameters": wait, **wait})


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


def never_arrived(cluster: DeliveryCluster) -> list[str]:
    """The groups of which the history says that their notification never arrived."""
    lost = [event for event in cluster.history if isinstance(event, NotNotified)]
    return sorted(
        event.group.labels["i"] for event in lost if event.error.startswith((NEVER_ARRIVED, NEVER_CONFIRMED))
    )


def giving_up(clock: VirtualClock, after_s: float):
    """No request reaches the service, and each ends without an answer."""

    async def unanswered(*_what: str, **_more: object) -> None:
        if after_s:
            await clock.sleep(after_s)
        raise HttpError("no answer", lost=True)

    return unanswered


def answering_late(clock: VirtualClock, request, latency_s: float):
    """The service gets a request at once, and its answer takes long."""

    async def late(*what: str, **more: object):
        answer = await request(*what, **more)
        await clock.sleep(latency_s)
        return answer

    return late
