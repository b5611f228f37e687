"""The mock of each kind's service, and an integration that sends to it without sockets."""

import json
from collections.abc import Mapping
from typing import Any, Final

import yaml

from amfast.config.load import loads
from amfast.model.notification import Integration
from amfast.receivers.factory import build
from tests.support.every_kind import entry
from tests.support.http import at_once
from tests.support.services.base import Service, ServiceHttp
from tests.support.services.chats import DiscordService, MattermostService, RocketchatService, WebexService
from tests.support.services.on_call import (
    IncidentioService,
    OpsgenieService,
    PagerdutyService,
    PushoverService,
    VictoropsService,
)
from tests.support.services.slack import SlackService
from tests.support.services.sns import SnsService
from tests.support.services.teams import ConnectorService, WorkflowService
from tests.support.services.telegram import TelegramService
from tests.support.services.wechat import WechatService
from tests.support.templates import renderer

SERVICES: Final[Mapping[str, type[Service]]] = {
    "discord": DiscordService,
    "incidentio": IncidentioService,
    "mattermost": MattermostService,
    "msteams": ConnectorService,
    "msteamsv2": WorkflowService,
    "opsgenie": OpsgenieService,
    "pagerduty": PagerdutyService,
    "pushover": PushoverService,
    "rocketchat": RocketchatService,
    "slack": SlackService,
    "sns": SnsService,
    "telegram": TelegramService,
    "victorops": VictoropsService,
    "webex": WebexService,
    "wechat": WechatService,
}


def integration(kind: str, service: Service, **keys: Any) -> Integration:
    """Build an integration from the smallest configuration of its kind, to which ``keys`` are added."""
    settings = yaml.safe_load("{" + entry(kind, 1, "") + "}") | keys
    config = {"route": {"receiver": "team"}, "receivers": [{"name": "team", f"{kind}_configs": [settings]}]}
    receiver = loads(json.dumps(config, ensure_ascii=False), "alertmanager.yml").receivers[0]
    return build(receiver, ServiceHttp(service), None, renderer(), at_once)[0]
