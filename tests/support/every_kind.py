"""A receiver of every kind, with the smallest configuration that works."""

import json
from collections.abc import Mapping
from typing import Any, Final

from tests.support.mail_server import RecordingMailServer
from tests.support.recording_server import RecordingServer, Reply

_ENTRIES: Final[Mapping[str, str]] = {
    "webhook": "url: 'URL'",
    "email": "to: a@b.example, from: c@d.example, smarthost: '127.0.0.1:PORT', require_tls: false",
    "pagerduty": "routing_key: k, url: 'URL'",
    "opsgenie": "api_key: k, api_url: 'URL'",
    "wechat": "api_secret: s, corp_id: c, agent_id: a, to_user: u, api_url: 'URL'",
    "slack": "api_url: 'URL'",
    "victorops": "api_key: k, routing_key: r, api_url: 'URL'",
    "pushover": "token: t, user_key: u, http_config: {proxy_url: 'URL', tls_config: {ca_file: 'AUTHORITY'}}",
    "sns": "topic_arn: 'arn:a:sns:r:1:t', api_url: 'URL', sigv4: {region: r, access_key: a, secret_key: s}",
    "telegram": "bot_token: t, chat_id: 1, api_url: 'http://127.0.0.1:PORT'",
    "discord": "webhook_url: 'URL'",
    "webex": "room_id: r, api_url: 'URL', http_config: {authorization: {credentials: c}}",
    "msteams": "webhook_url: 'URL'",
    "msteamsv2": "webhook_url: 'URL'",
    "jira": "project: P, issue_type: Bug, api_url: 'URLrest/api/2'",
    "incidentio": "url: 'URL', alert_source_token: t",
    "rocketchat": "token: t, token_id: i, channel: c, api_url: 'URL'",
    "mattermost": "webhook_url: 'URL'",
}

ACCEPTED: Final[Reply] = (
    200,
    {"Content-Type": "application/json"},
    json.dumps(
        {"ok": True, "result": {"chat": {}}, "success": True, "errcode": 0, "access_token": "T", "issues": []}
    ),
)
"""An answer that every kind but mail takes for success."""


def entry(kind: str, port: int, authority: object) -> str:
    """What stands in the braces of one entry below ``KIND_configs``, for a server on loopback.

    ``authority`` is the file of whoever has signed the server's certificate for api.pushover.net.
    """
    text = _ENTRIES[kind].replace("URL", f"http://127.0.0.1:{port}/")
    return text.replace("PORT", str(port)).replace("AUTHORITY", str(authority))


class Friendly(RecordingServer):
    """A server that accepts the notifications of every kind except mail."""

    def reply(self, event: dict[str, Any], body: str) -> Reply:
        event["body"] = body
        return ACCEPTED


def friendly(kind: str, **more: Any) -> RecordingServer:
    """The server for a kind; ``more`` is as for any :class:`RecordingServer`."""
    return (RecordingMailServer if kind == "email" else Friendly)(**more)
