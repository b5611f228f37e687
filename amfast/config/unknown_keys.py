"""Suggests a key, or another name, instead of one that does not exist.

Some of these keys are from old versions of Alertmanager, some from Prometheus, Grafana or Kubernetes, and some are what
one would guess.
"""

import re
from collections.abc import Collection, Iterable
from difflib import get_close_matches
from typing import Final

from amfast.config.cursor import UNNAMED, YamlCursor
from amfast.config.nodes import Scalar
from amfast.config.syntax_errors import NO_VALUE

_NAME_MAX: Final = 64
"""The most characters of an unknown name that are compared with known ones."""
_PROBLEMS_MAX: Final = 50
"""After this many errors no more suggestions are made, because each takes long."""

_HIPCHAT: Final = "HipChat was shut down in 2019, remove this"
_PROMETHEUS: Final = "this belongs into the configuration of Prometheus"
_TO_ROUTE: Final = "write it in route"
_ROUTE: Final = {
    "email_configs pagerduty_configs slack_configs webhook_configs": "write it in receivers, and its name in receiver",
}
_INSTEAD: Final[dict[str, dict[str, str]]] = {
    "": {
        "alerting groups remote_write rule_files scrape_configs": _PROMETHEUS,
        "apiVersion data kind metadata spec stringData": "the configuration is a text in this object of Kubernetes",
        "alertmanager config image service": "the configuration is a part of these values of a Helm chart",
        "group_by group_interval group_wait repeat_interval routes": _TO_ROUTE,
    },
    "global": {
        "evaluation_interval external_labels scrape_interval": _PROMETHEUS,
        "group_by group_interval group_wait repeat_interval": _TO_ROUTE,
        "hipchat_api_url hipchat_auth_token hipchat_url": _HIPCHAT,
        "slack_url slack_webhook_url": "slack_api_url",
        "smtp_server": "smtp_smarthost",
        "smtp_port": "write it in smtp_smarthost, after a colon",
    },
    "route": _ROUTE,
    "routes": _ROUTE,
    "receivers": {
        "google_chat_configs googlechat_configs": "write webhook_configs with payload: {text: …}",
        "hipchat_configs": _HIPCHAT,
    },
    "email_configs": {
        "bcc cc": "write it in to, after a comma",
        "body content message": "write html or text",
        "smtp_server": "smarthost",
        "port": "write it in smarthost, after a colon",
        "reply_to": "write headers: {Reply-To: …}",
        "sender": "from",
        "subject title": "write headers: {Subject: …}",
    },
    "slack_configs": {"body message": "text", "url webhook_url": "api_url"},
    "webhook_configs": {
        "webhook_url": "url",
        "body message template text title": "the JSON that is posted can be changed with payload",
        "headers": "write http_config: {http_headers: {NAME: {values: [VALUE]}}}",
        "method": "it is always POST, remove this",
    },
    "opsgenie_configs": {"api_host": "api_url", "teams": "write responders: [{name: …, type: team}]"},
    "pagerduty_configs": {"api_key": "routing_key", "summary": "description"},
    "victorops_configs": {"from": "monitoring_tool", "message": "state_message"},
    "telegram_configs": {"body text": "message"},
    "discord_configs": {"description text": "message", "url": "webhook_url"},
}
"""For each section, unknown keys with the key that is meant, or with advice."""

_IN_HTTP_CONFIG: Final = ("authorization", "basic_auth", "bearer_token", "oauth2", "proxy_url", "tls_config")


def refuse(cursor: YamlCursor, name: Scalar, known_keys: Collection[str]) -> None:
    """Report an unknown key. One that does not look like a key is not quoted, as it may have its value in it."""
    hint = f" {NO_VALUE}" if name.may_be_secret else meant(cursor, name.text, known_keys)
    shown = name.text if re.fullmatch(r"[\w.-]*", name.text) else UNNAMED
    cursor.at_key(shown, name).refuse(f"unknown key{hint}")


def meant(cursor: YamlCursor, name: str, known_keys: Collection[str]) -> str:
    """What to add to an error about an unknown key: advice, the key that is probably meant, or nothing."""
    if len(cursor.walk.problems) >= _PROBLEMS_MAX:
        return ""
    parent_path = cursor.parent.path if cursor.parent else None
    if elsewhere := cursor.walk.advice.get((parent_path, name)):
        return f": {elsewhere}"
    section = cursor.key
    if not section and cursor.parent:
        section = cursor.parent.key  # An item of a list has no key of its own.
    advice = next(
        (message for names, message in _INSTEAD.get(section, {}).items() if name in names.split()), ""
    )
    if not advice and name in _IN_HTTP_CONFIG and "http_config" in known_keys:
        advice = "write it in http_config"
    if advice and advice not in known_keys:
        return f": {advice}"
    closest = [advice] if advice else get_close_matches(name[:_NAME_MAX], known_keys, n=1)
    return f', did you mean "{closest[0]}"?' if closest else ""


def meant_name(cursor: YamlCursor, name: str, known_names: Iterable[str]) -> str:
    """What to add to an error about an unknown name: the one that is probably meant, or nothing."""
    if len(cursor.walk.problems) >= _PROBLEMS_MAX:
        return ""
    names = {candidate[:_NAME_MAX].casefold(): candidate for candidate in known_names}
    closest = get_close_matches(name[:_NAME_MAX].casefold(), names, n=1)
    if not closest:
        return ""
    return f", did you mean {names[closest[0]][:_NAME_MAX]!r}?"
