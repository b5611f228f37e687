"""The way from the integrations of a node to the mocks of the services. It records every message that passes."""

import asyncio
import re
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from email import message_from_bytes, policy
from random import Random
from typing import Any, Final
from urllib.parse import urlsplit

from amfast.client.answers import BODY_BYTES_MAX, Answer
from amfast.client.credentials import own_headers
from amfast.client.errors import HttpError
from amfast.config.http import HttpConfig
from amfast.config.receivers.email import EmailConfig
from amfast.model.notification import ANSWER_S, NotifyError
from amfast.programs.virtual.loop import VirtualLoop, VirtualProcess
from amfast.receivers.mail.client import Format, Mail
from amfast.receivers.mail.errors import CrowdedError, UnconfirmedError
from tests.blackbox import notice_reader
from tests.blackbox.plan import Outage, Outlet, Plan, Server
from tests.blackbox.record import Notice, Outcome, Record, Request
from tests.support.recording_server import Reply
from tests.support.services import by_kind, robots
from tests.support.services.base import Call, Service, as_text
from tests.support.services.jira import JiraService
from tests.support.services.storm import WebhookService

MAIL_CONNECTIONS_MAX: Final = 20
"""A strict mail server refuses more connections, as Exim does by default."""
_MOCKS: Final[Mapping[str, Callable[..., Service]]] = {
    **by_kind.SERVICES,
    **robots.SERVICES,
    "jira": JiraService,
    "webhook": WebhookService,
}
_NAMED: Final = re.compile(r"(firing|resolved)\.([a-z]+\d+n\d+)")
_RECEIVER: Final = re.compile(r'(?:\bfor\.|"receiver":")([a-z0-9-]+)[."]')
_CHANNEL: Final = re.compile(r'"(?:channel|routing_key)":"([^"]*)"')
_INCIDENT_KEYS: Final = {
    "incidentio": "groupKey",
    "opsgenie": "alias",
    "pagerduty": "dedup_key",
    "victorops": "entity_id",
    "webhook": "groupKey",
}
_DIAL_S: Final = 0.002

Said = list[tuple[str, str]]
"""This is the status and the name of each alert in a message."""


class Outside:
    """The services of a run."""

    def __init__(self, plan: Plan, record: Record, loop: VirtualLoop, random: Random) -> None:
        self._record = record
        self._loop = loop
        self._random = random
        self._alerts = {source.alert.name: source.alert for source in plan.sources}
        setups = (plan.setup, *(edit.setup for edit in plan.edits))
        self._outlets = [
            (receiver, outlet)
            for setup in setups
            for receiver in setup.receivers
            for outlet in receiver.outlets
        ]
        servers = {outlet.server for _, outlet in self._outlets}
        self.servers = {
            "api.pushover.net" if server.kind == "pushover" else server.host: server for server in servers
        }
        self._mocks = {
            server: _MOCKS[server.kind](loop.time if server.is_strict else None)
            for server in servers
            if server.kind != "email"
        }
        self._connections: Counter[Server] = Counter()

    async def call(self, node: int, server: Server, call: Call) -> Reply:
        """Take an HTTP request. Raises HttpError."""
        outage = self._outage(server)
        incident = _incident(server, call)
        said = _said(server, call) or self._closed(server, incident)
        with self._recorded(node, server, said, call.body.decode()) as request:
            request.incident = incident
            if server.kind == "webhook":
                request.receiver = call.json()["receiver"]
                request.is_escalation = "amfast_escalated_after" in (call.json().get("routeLabels") or {})
            if outage is not None:
                await self._fail(outage, request)
                if outage.trouble == "refuses":
                    raise HttpError("cannot connect: Connection refused")
                if outage.trouble == "maintenance":
                    return as_text(503, "Maintenance", {"Retry-After": str(outage.retry_after_s)})
                request.got_bad_gateway = True
                return as_text(502, "Bad Gateway")
            # A request for a token or a search has no alerts, and is never slow.
            is_message = request.firing or request.resolved or isinstance(request, Notice)
            answer_s = server.answer_s if is_message else _DIAL_S
            # The service counts the message at some moment before its answer, even if the sender has gone by then.
            replies: list[Reply] = []
            self._loop.call_later(
                answer_s * self._random.uniform(0.1, 0.9), self._handle, server, call, request, replies
            )
            await asyncio.sleep(answer_s)
            return replies[0]

    async def mail(self, node: int, server: Server, text: str) -> None:
        """Take a mail. Raises NotifyError."""
        outage = self._outage(server)
        with self._recorded(node, server, _NAMED.findall(text)) as request:
            request.receiver = _receiver_in(text)
            if outage is not None:
                await self._fail(outage, request)
                raise NotifyError("the mail server is not available", retry=True)
            if server.is_strict and self._connections[server] >= MAIL_CONNECTIONS_MAX:
                request.outcome = "too often"
                await asyncio.sleep(_DIAL_S)
                raise CrowdedError("421 Too many concurrent SMTP connections", retry=True)
            request.outcome = "accepted"
            self._connections[server] += 1
            try:
                await asyncio.sleep(server.answer_s)
            finally:
                self._connections[server] -= 1

    def _closed(self, server: Server, incident: str) -> Said:
        """Return what it means to close an incident without naming alerts, as a request to Opsgenie does."""
        for request in reversed(self._record.requests if incident else ()):
            if (request.outlet.server, request.incident) == (server, incident):
                return [("resolved", alert.name) for alert in request.firing or request.resolved]
        return []

    def _outage(self, server: Server) -> Outage | None:
        for outage in self._record.outages:
            if outage.server == server and outage.span.begin_s <= self._loop.time() < outage.span.end_s:
                return outage
        return None

    async def _fail(self, outage: Outage, request: Request) -> None:
        if outage.trouble == "hangs":
            await asyncio.Event().wait()
        request.outcome = "down"
        await asyncio.sleep(_DIAL_S)

    def _handle(self, server: Server, call: Call, request: Request, replies: list[Reply]) -> None:
        mock = self._mocks[server]
        refusals = len(mock.refused)
        replies.append(mock.handle(call))
        outcome: Outcome = "accepted"
        if len(mock.refused) > refusals:
            outcome = "too often" if mock.refused[-1].cause == "rate" else "invalid"
        request.outcome = outcome

    @contextmanager
    def _recorded(self, node: int, server: Server, said: Said, body: str = "") -> Iterator[Request]:
        firing, resolved = (
            tuple(self._alerts[name] for status, name in dict.fromkeys(said) if status == wanted_status)
            for wanted_status in ("firing", "resolved")
        )
        outlet = self._outlet(server, {alert.team for alert in (*firing, *resolved)}, body)
        request = Request(self._loop.time(), node, outlet, firing, resolved)
        request.receiver = _receiver_in(body)
        if said:
            self._record.requests.append(request)
        elif notice_reader.is_notice(body):
            request = notice_reader.read(request, body)
            self._record.notices.append(request)
        try:
            yield request
        finally:
            request.ended_s = self._loop.time()

    def _outlet(self, server: Server, teams: set[str], body: str) -> Outlet:
        """Return the outlet whose channel a request names, or else the one for the team of its alerts."""
        candidates = [(receiver, outlet) for receiver, outlet in self._outlets if outlet.server == server]
        channels = _CHANNEL.findall(body)
        _, outlet = max(
            candidates,
            key=lambda candidate: (candidate[1].channel in channels, candidate[0].team in teams),
        )
        return outlet


def said_by_webhook(body: Mapping[str, Any]) -> Said:
    return [
        (alert["status"], alert["labels"]["instance"] + alert["labels"].get("disk", ""))
        for alert in body["alerts"]
    ]


def _receiver_in(text: str) -> str:
    return named[1] if (named := _RECEIVER.search(text)) else ""


def _incident(server: Server, call: Call) -> str:
    if server.kind == "opsgenie" and call.path.endswith("/close"):
        return call.path.split("/")[-2]
    return call.json().get(_INCIDENT_KEYS.get(server.kind), "")


def _said(server: Server, call: Call) -> Said:
    if server.kind in ("webhook", "incidentio"):
        return said_by_webhook(call.json())
    return _NAMED.findall(f"{call.query} {call.body.decode()}")


class Clients:
    """The HTTP client and the mail client of one process. They fail as those with sockets do."""

    def __init__(self, outside: Outside, node: int, process: VirtualProcess) -> None:
        self._outside = outside
        self._node = node
        self._process = process

    def check(self, _config: HttpConfig) -> None:
        """Accept all settings."""

    async def close(self) -> None:
        """Do nothing: there are no connections."""

    async def request(
        self, method: str, url: str, *, headers: Mapping[str, str], body: bytes | None, **more: Any
    ) -> Answer:
        if not self._process.alive:
            raise HttpError("the process is gone", retry=False)
        if sign := more.get("sign"):
            headers = await sign(method, url, headers, body)
        headers = {**headers, **dict(own_headers(more["config"], is_foreign=False))}
        server = self._outside.servers[str(urlsplit(url).hostname)]
        timeout_s = more["timeout_s"] or ANSWER_S.get()
        try:
            async with asyncio.timeout(timeout_s):
                call = Call.of(method, url, headers, bytes(body or b""))
                status, fields, text = await self._outside.call(self._node, server, call)
        except TimeoutError:
            raise HttpError(f"no answer within {timeout_s:g} s", lost=True, suspect="timeout") from None
        return Answer(status, text.encode()[:BODY_BYTES_MAX], {name.lower(): fields[name] for name in fields})

    async def send(self, config: EmailConfig, mail: Mail) -> Mapping[str, NotifyError]:
        if not self._process.alive:
            raise NotifyError("the process is gone", retry=False)
        message = message_from_bytes(await mail.render(Format()), policy=policy.default)
        server = self._outside.servers[config.smarthost.host]
        try:
            async with asyncio.timeout(ANSWER_S.get()):
                await self._outside.mail(self._node, server, message.get_body(("plain",)).get_content())
        except TimeoutError:
            raise UnconfirmedError("the mail server does not answer", retry=True) from None
        return {}
