"""Renders the message of a notification with the real integration, without a network and without its secrets."""

import asyncio
import json
from collections.abc import Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from copy import replace
from dataclasses import fields
from email import message_from_bytes, policy
from typing import Any, Final
from urllib.parse import parse_qsl, urlsplit

from amfast.client import heads
from amfast.client.answers import Answer
from amfast.client.body import Body
from amfast.client.errors import HttpError
from amfast.client.sockets import port_of
from amfast.client.tls import make_context
from amfast.client.urls import in_parts, target_of
from amfast.config.http import HttpConfig
from amfast.config.kinds import SECRET_TEXT, Secret
from amfast.config.receivers.common import HttpIntegration
from amfast.config.receivers.email import EmailConfig
from amfast.config.secret_digests import secrets_in
from amfast.config.template_marks import TEMPLATE_MARK
from amfast.config.tls import TlsConfig
from amfast.config.types import Config, IntegrationConfig, Receiver, named
from amfast.config.url import Url
from amfast.dispatch.route import build_routes
from amfast.model.errors import AmfastError
from amfast.model.notification import Integration, Notification, NotifyError
from amfast.receivers import opsgenie, pagerduty, pushover
from amfast.receivers.factory import build
from amfast.receivers.mail.client import Format, Mail
from amfast.template import gotime, zones
from amfast.template.loading import load_templates

_YES: Final = {"ok": True, "success": True, "errcode": 0, "code": 0, "access_token": "TOKEN", "issues": []}
ACCEPTED: Final = Answer(200, json.dumps(_YES).encode(), {"content-type": "application/json"})
"""An answer that every kind of receiver takes for success."""
_PAGERDUTY_TEXTS: Final = {"summary": "description", "source": "source"}
"""The fields of an event that must not be blank, with their keys in the configuration."""
_URL: Final = "https://secret.invalid/"


class Messages:
    """Renders the messages of one configuration. Call :meth:`close` in the end.

    Integrations may wait for threads, which virtual time would not. So they run on an event loop of their own.
    """

    def __init__(self, config: Config, *, takes_masks: bool = False) -> None:
        """Raises AmfastError if a file of templates is wrong, or settings of TLS with which no node starts.

        With ``takes_masks``, a secret may be the text that a node prints in its place.
        """
        self._takes_masks = takes_masks
        _check_tls_of_all(config)
        self._now_ns = 0
        self.templates = load_templates(config.templates, lambda: gotime.GoTime(self._now_ns, zones.LOCAL))
        self._integrations: dict[str, Integration] = {}
        self._texts: list[str] = []
        self._config: IntegrationConfig | None = None
        self._loop = asyncio.new_event_loop()
        self._thread = ThreadPoolExecutor(1, "messages")

    def close(self) -> None:
        self._thread.shutdown()
        self._loop.close()

    def render(self, whom: str, config: IntegrationConfig, notification: Notification) -> str:
        """All texts that the service would get, each on its own line.

        Raises NotifyError, and AmfastError if this installation cannot build the integration.
        """
        if not self._takes_masks and any(secret.reveal() == SECRET_TEXT for _, secret in secrets_in(config)):
            raise NotifyError(f"a secret is {SECRET_TEXT}, as in a copy of what a node prints", retry=False)
        # Jira is built anew, as it would remember the issues of the last test.
        if whom not in self._integrations or config.kind == "jira":
            receiver = Receiver(notification.receiver, integrations=(_without_secrets(config),))
            (self._integrations[whom],) = build(receiver, self, self, self.templates, _no_pause)
        self._now_ns = notification.now_ns
        self._texts = []
        self._config = config
        self._thread.submit(
            self._loop.run_until_complete, self._integrations[whom].notify(notification)
        ).result()
        return "\n".join(filter(None, self._texts))

    # The clients for HTTP and mail

    def check(self, _config: HttpConfig) -> None:
        """Accept all settings, as their files need not exist."""

    async def request(
        self,
        method: str,
        url: str,
        *,
        headers: Mapping[str, str],
        body: Body | None,
        config: HttpConfig,
        **_more: Any,  # noqa: ANN401
    ) -> Answer:
        """Keep the texts of a request, and accept it. Raises HttpError if the real client could not make it."""
        _check_request(url, headers, config)
        body = None if body is None else bytes(body)
        if self._config is not None:
            if lacking := _lacking_addressee(self._config, url, body):
                raise HttpError(f"{lacking} renders to nothing, which the service refuses", retry=False)
            if fault := _refused_field(self._config, url, body):
                return Answer(
                    400, json.dumps({"message": f"{fault} is not valid"}).encode(), ACCEPTED.headers
                )
        if method != "GET":
            self._texts += _texts_of((body or b"").decode("utf-8", "replace") or urlsplit(url).query)
        return ACCEPTED

    async def send(self, config: EmailConfig, mail: Mail) -> Mapping[str, NotifyError]:
        """Keep the headers and the texts of a mail, and refuse no recipient. Raises NotifyError."""
        _check_mail_server(config)
        message = message_from_bytes(await mail.render(Format()), policy=policy.default)
        self._texts += [
            f"{name}: {message[name]}" for name in ("Subject", "From", "To", "Cc") if name in message
        ]
        self._texts += [
            part.get_content() for part in message.walk() if part.get_content_maintype() == "text"
        ]
        return {}


async def _no_pause() -> None:
    """Return at once, because there is no other work to make way for."""


def _check_tls_of_all(config: Config) -> None:
    """Raise AmfastError as the start of a node would, which builds the receivers that it may notify."""
    used = {route.options.receiver for route in build_routes(config.route).walk()}
    for receiver in config.receivers:
        is_built = receiver.name in used or receiver.name in config.notified_without_route
        if not is_built:
            continue
        for whom, _, integration in named(receiver):
            if isinstance(integration, HttpIntegration) and integration.http_config is not None:
                try:
                    _check_tls(integration.http_config.tls_config)
                except HttpError as error:
                    raise AmfastError(f"no node starts with {whom}: {error}") from None


def _check_tls(tls: TlsConfig) -> None:
    """Raise HttpError for settings that cannot work, whatever files and variables the node has."""
    if tls.cert_file or tls.key_file or (tls.key is not None and tls.key.written):
        tls = replace(tls, cert="", cert_file="", key=None, key_file="")
    if (tls := replace(tls, ca_file="")) != TlsConfig():
        make_context(tls)


def _check_mail_server(config: EmailConfig) -> None:
    """Raise NotifyError if no connection could be made."""
    try:
        if config.smarthost is not None:
            port_of(config.smarthost.port)
        if config.tls_config is not None and (config.require_tls or config.force_implicit_tls):
            _check_tls(config.tls_config)
    except OSError as error:
        raise NotifyError(f"smarthost {config.smarthost}: {error.strerror}", retry=False) from None
    except HttpError as error:
        raise NotifyError(str(error), retry=False) from None


def _check_url(url: str, name: str) -> None:
    try:
        target_of(in_parts(url)[0])
    except ValueError:
        raise HttpError(f"{name} is malformed", retry=False) from None


def _check_request(url: str, headers: Mapping[str, str], config: HttpConfig) -> None:
    """Raise HttpError for a URL or a header that cannot be sent."""
    _check_url(url, "the URL")
    if config.oauth2 is not None:
        _check_url(config.oauth2.token_url, "token_url")
    values = list(headers.values())
    for _, header in config.http_headers or ():
        values += [*header.values, *(secret.reveal() for secret in header.secrets if secret)]
    if config.authorization is not None and config.authorization.credentials is not None:
        values.append(config.authorization.credentials.reveal())
    heads.joined(values or [""])


def _lacking_addressee(config: IntegrationConfig, url: str, body: bytes | None) -> str:
    """The key that a service needs and that a node would send empty; empty if there is none."""
    if config.kind == "victorops":
        return "routing_key" if url.endswith("/") else ""
    try:
        message = json.loads(body or b"")
    except ValueError, RecursionError:
        return ""
    has_token = getattr(config, "app_token", None) or getattr(config, "app_token_file", None)
    # The hook of an app has its own channel, but a token may post to any.
    has_token = has_token or getattr(getattr(config, "http_config", None), "authorization", None)
    if config.kind == "slack" and has_token and not str(message.get("channel") or "").strip("#@ "):
        return "channel"
    if config.kind == "webex" and not message.get("roomId"):
        return "room_id"
    if config.kind == "jira" and "fields" in message and isinstance(message["fields"], dict):
        return "project" if message["fields"].get("project") == {"key": ""} else ""
    return ""


def _refused_field(config: IntegrationConfig, url: str, body: bytes | None) -> str:
    """The key for which a service refuses a page, so that a node sends a simpler one; empty if there is none."""
    if config.kind == "pagerduty" and (event := json.loads(body or b"{}")).get("event_action") == "trigger":
        payload = event["payload"]
        if payload["severity"] not in pagerduty.SEVERITIES:
            return "severity"
        return next((key for field, key in _PAGERDUTY_TEXTS.items() if not payload[field].strip()), "")
    if config.kind == "opsgenie" and "alias" in (alert := json.loads(body or b"{}")):
        if "priority" in alert and alert["priority"] not in opsgenie.PRIORITIES:
            return "priority"
        return "" if alert["message"].strip() else "message"
    priority = "0"
    if config.kind == "pushover":
        priority = dict(parse_qsl(urlsplit(url).query)).get("priority", "0")
    return "" if priority.strip() in pushover.PRIORITIES else "priority"


def _without_secrets(config: Any) -> IntegrationConfig:  # noqa: ANN401 - the keys depend on the kind
    """The configuration with a placeholder for each secret, so that none has to exist or gets into a message."""
    changes: dict[str, object] = {}
    for name in (field.name for field in fields(config)):
        value = getattr(config, name)
        is_in_file = bool(getattr(config, f"{name}_file", ""))
        if is_in_file or (isinstance(value, Secret) and _is_plain(value.reveal())):
            changes[name] = _placeholder(config.kind, name)
            if not is_in_file and "\n" in value.reveal():  # No header can have a line break.
                changes[name] = Secret("<secret>\n<secret>")
        if is_in_file:
            changes[f"{name}_file"] = ""
    # Without an address, the library of AWS would look for one.
    if config.kind == "sns" and not config.api_url:
        changes["api_url"] = _URL
    return replace(config, **changes)  # type: ignore[no-any-return]


def _is_plain(secret: str) -> bool:
    """A template and a blank text have to stay, because the notification may fail by them."""
    return bool(secret.strip()) and TEMPLATE_MARK not in secret


def _placeholder(kind: str, name: str) -> object:
    if name == "chat_id":
        return 1
    if (kind, name) == ("incidentio", "url"):
        return Url(_URL)
    return Secret(_URL if name.endswith("url") else "<secret>")


def _texts_of(body: str) -> list[str]:
    """The values in JSON or in a form, without their escapes."""
    try:
        return list(_strings(json.loads(body)))
    except ValueError, RecursionError:
        return [value for _, value in parse_qsl(body)]


def _strings(value: object) -> Iterator[str]:
    if isinstance(value, dict | list):
        children = value.values() if isinstance(value, dict) else value
        for child in children:
            yield from _strings(child)
    elif value is not None:
        yield value if isinstance(value, str) else json.dumps(value)
