"""What people see of one notification, for each of the kinds, also those that ``by_kind`` does not have."""

import asyncio
import json
from typing import Any, Final

import yaml

from amfast.client.answers import Answer
from amfast.config.load import loads
from amfast.config.receivers import BUILT
from amfast.config.receivers.robots import ROBOTS
from amfast.config.types import Receiver
from amfast.model.alert import Alert
from amfast.model.notification import Notification
from amfast.receivers.factory import build
from amfast.receivers.mail.pool import SmtpPool
from tests.support.every_kind import entry
from tests.support.flush_alerts import flushed_alerts
from tests.support.http import at_once, notification
from tests.support.mail_server import mail_server
from tests.support.recording_server import Reply
from tests.support.services import by_kind, robots
from tests.support.services.base import Call, Service, ServiceHttp, as_text
from tests.support.services.jira import JiraService
from tests.support.templates import Mail, renderer

KINDS: Final = sorted((*BUILT, *ROBOTS))


class _AnyBody(Service):
    def answer(self, call: Call) -> Reply:
        self.arrive(call.path, [call.body.decode()], call.json())
        return as_text(200)


_SERVICES: Final = {**by_kind.SERVICES, **robots.SERVICES, "jira": JiraService, "webhook": _AnyBody}


def change(before: list[Alert], now: list[Alert], **more: Any) -> Notification:
    """The notification of the alerts ``now``, for a receiver whose last message had the alerts ``before``."""
    known = flushed_alerts(*before)
    fields = {"receiver": "team", "reason": "new alerts added"} | more
    return notification(*now, known_firing=known.firing, known_resolved=known.resolved, **fields)


def receiver_of(kind: str, port: int = 1, *, only_changes: bool = False, **keys: Any) -> Receiver:
    """A receiver with the smallest configuration of a kind, to which ``keys`` are added."""
    first: dict[str, Any] = {"name": "team"}
    extra: dict[str, Any] = {"only_changes": True} if only_changes else {}
    if kind in ROBOTS:
        extra[f"{kind}_configs"] = [{"url": robots.robot_url(kind), **keys}]
    else:
        first[f"{kind}_configs"] = [yaml.safe_load("{" + entry(kind, port, "") + "}") | keys]
    config = json.dumps({"route": {"receiver": "team"}, "receivers": [first]})
    second = json.dumps({"receivers": {"team": extra}}, indent=1)
    return loads(config, "alertmanager.yml", extra=second).receivers[0]


def seen_by_people(kind: str, sent: Notification, **keys: Any) -> str:
    """Notify a mock of the service, which must refuse nothing, and return the text that has arrived."""
    if kind == "email":
        return asyncio.run(_mailed(sent, keys))
    service = _SERVICES[kind]()
    asyncio.run(_notify(kind, ServiceHttp(service), sent, keys))
    assert service.refused == []
    return service.arrived[0].text


def posted(kind: str, sent: Notification, **keys: Any) -> str:
    """Notify a mock of the service, and return the URL and the body of the last request."""
    requests: list[str] = []

    class Recording(ServiceHttp):
        async def request(self, method: str, url: str, **more: Any) -> Answer:
            requests.append(f"{url} {more['body'].decode()}")
            return await super().request(method, url, **more)

    asyncio.run(_notify(kind, Recording(_SERVICES[kind]()), sent, keys))
    return requests[-1]


async def _notify(kind: str, http: ServiceHttp, sent: Notification, keys: dict[str, Any]) -> None:
    if kind == "jira":
        keys = {"project": "OPS", "issue_type": "Task"} | keys
    (integration,) = build(receiver_of(kind, **keys), http, SmtpPool(), renderer(), at_once)
    await integration.notify(sent)


async def _mailed(sent: Notification, keys: dict[str, Any]) -> str:
    async with mail_server() as server:
        receiver = receiver_of("email", server.port, **keys)
        (integration,) = build(receiver, None, SmtpPool(), renderer(), at_once)
        await integration.notify(sent)
    (mail,) = server.mails
    return f"{mail.message['Subject']}\n{Mail.read(mail.part('html')).text}"
