"""Warns of settings of an integration that Alertmanager accepts although they can never work.

It also collects the templates with their positions, because they can only be judged once the template files are read.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from typing import Any, Final

from amfast.config.cursor import LocatedTemplate, is_null, pairs
from amfast.config.globals import global_of
from amfast.config.http import HttpConfig, OAuth2
from amfast.config.mailboxes import mailboxes, sender_problem
from amfast.config.nodes import Mapping, Scalar, Sequence
from amfast.config.receivers.email import COPY_HEADERS, MIME_HEADERS, EmailConfig
from amfast.config.receivers.jira import JiraConfig
from amfast.config.receivers.pagerduty import PagerdutyConfig
from amfast.config.receivers.pushover import PushoverConfig
from amfast.config.schema import Kind, Rows, YamlCursor, rows_of
from amfast.config.template_marks import TEMPLATE_MARK

Keys = dict[str, YamlCursor]
"""The cursor of each key that the file sets in a mapping."""

_PROXY_KEYS: Final = frozenset(("proxy_url", "proxy_from_environment"))
_ONLY_IN_API_2: Final = ("severity", "class", "component", "group", "source", "images", "links", "url")
_MAILBOX_PORTS: Final = {"110": "POP3", "995": "POP3", "143": "IMAP", "993": "IMAP"}
_BEGINS_WITH_TLS: Final = {"465": True, "587": False, "25": False}
_WORDS: Final = {
    ("pagerduty", "severity"): ("critical", "error", "warning", "info"),
    ("opsgenie", "priority"): ("P1", "P2", "P3", "P4", "P5"),
    ("pushover", "priority"): ("-2", "-1", "0", "1", "2"),
    ("victorops", "message_type"): ("INFO", "WARNING", "CRITICAL"),
}
"""The services know no other values for these keys."""
_PUSHOVER_RETRY_MIN_NS: Final = 30 * 10**9
_PUSHOVER_EXPIRE_MAX_NS: Final = 3 * 3600 * 10**9


def inspect_integrations(cursor: YamlCursor, configs: tuple[Any, ...]) -> None:
    """Inspect the integrations that were read, without an error, from the list at ``cursor``."""
    if not isinstance(cursor.node, Sequence):
        return
    for index, (node, config) in enumerate(zip(cursor.node.items, configs, strict=True)):
        keys = _keys(cursor.at_index(index, node))
        _collect_block(keys, rows_of(type(config)))
        if "http_config" in keys:
            _proxy(keys["http_config"], config.http_config)
        for name, setting in keys.items():
            words = _WORDS.get((config.kind, name))
            if words and _is_literal(value := getattr(config, name)) and value not in words:
                setting.warn(f"the service knows only {', '.join(words)}")
        if inspect_kind := _OF_KIND.get(config.kind):
            inspect_kind(keys, config)


def inspect_global(cursor: YamlCursor) -> None:
    """Inspect what integrations inherit from ``global``."""
    keys = _keys(cursor)
    if sender := keys.get("smtp_from"):
        _sender(sender)
        if isinstance(sender.node, Scalar) and TEMPLATE_MARK in sender.node.text:
            cursor.walk.templates.append(_located(sender, sender.node, is_html=False))
    _smtp_server({name.removeprefix("smtp_"): setting for name, setting in keys.items()})


def _keys(cursor: YamlCursor) -> Keys:
    if not isinstance(cursor.node, Mapping):
        return {}
    keys = {name.text: cursor.at_key(name.text, node) for name, node in pairs(cursor, once_with_merges=False)}
    return {name: setting for name, setting in keys.items() if not is_null(setting.node)}


def _text(cursor: YamlCursor) -> str:
    return cursor.node.text if isinstance(cursor.node, Scalar) else ""


def _is_literal(text: str) -> bool:
    return bool(text) and TEMPLATE_MARK not in text


def _located(cursor: YamlCursor, node: Scalar, *, is_html: bool) -> LocatedTemplate:
    return LocatedTemplate(f"{node.line}:{node.column}: {cursor.path}", node.text, is_html)


def _collect_block(keys: Keys, rows: Rows) -> None:
    for name, setting in keys.items():
        kind = rows.by_name[name].kind
        may_have_template = not isinstance(setting.node, Scalar) or TEMPLATE_MARK in setting.node.text
        if kind is not None and may_have_template:
            _collect(setting, kind)


def _collect(cursor: YamlCursor, kind: Kind[Any]) -> None:
    """Collect the templates in a value, and warn of one under a key that is not rendered."""
    node = cursor.node
    if isinstance(node, Sequence):
        for index, item in enumerate(node.items):
            _collect(cursor.at_index(index, item), kind)
    elif isinstance(node, Mapping):
        shape = next(iter(kind.shapes()), None)
        if shape is not None and not kind.named().startswith("map"):
            _collect_block(_keys(cursor), shape.rows)
        elif shape is None:
            for setting in _keys(cursor).values():
                _collect(setting, kind)
    elif TEMPLATE_MARK in node.text:
        title = kind.named()
        if "template" in title or "anything" in title:
            cursor.walk.templates.append(_located(cursor, node, is_html="HTML" in title))
        elif "}}" in node.text and "secret" not in title:
            cursor.warn("this key takes no template, so the braces are used as they are")


def _proxy(cursor: YamlCursor, http_config: HttpConfig | None) -> None:
    """Warn of requests that bypass a proxy, unless a key for the proxy shows that this is meant."""
    keys = _keys(cursor)
    advice = "repeat its keys here, or set proxy_from_environment: false if that is meant"
    if _has_proxy(global_of(cursor).http_config) and _PROXY_KEYS.isdisjoint(keys):
        cursor.warn(f"replaces the global http_config as a whole, so its proxy is not used: {advice}")
    if "oauth2" in keys and _has_proxy(http_config) and _PROXY_KEYS.isdisjoint(_keys(keys["oauth2"])):
        keys["oauth2"].warn(f"the token is fetched without the proxy of http_config: {advice}")


def _has_proxy(config: HttpConfig | OAuth2 | None) -> bool:
    if config is None:
        return False
    return config.proxy_from_environment or bool(config.proxy_url and config.proxy_url.reveal())


def _sender(cursor: YamlCursor) -> None:
    if _is_literal(text := _text(cursor)) and (problem := sender_problem(text)):
        cursor.warn(
            f"has to be one address, as in Alerts <alerts@example.com>, or no mail is sent: {problem}"
        )


def _recipients(cursor: YamlCursor) -> None:
    if _is_literal(text := _text(cursor)):
        _, problems = mailboxes(text)
        for problem in problems:
            cursor.warn(f"{problem}, so somebody gets no mail")


def _smtp_server(keys: Keys) -> None:
    if "hello" in keys and not re.fullmatch("[!-~]*", _text(keys["hello"])):
        keys["hello"].warn("has to be a host name, or no mail is sent")
    if "smarthost" in keys and (protocol := _MAILBOX_PORTS.get(_text(keys["smarthost"]).rpartition(":")[2])):
        keys["smarthost"].warn(f"this is the port of {protocol}; mail is sent to 587, 465 or 25")


def _email(keys: Keys, config: EmailConfig) -> None:
    _smtp_server(keys)
    if "from" in keys:
        _sender(keys["from"])
    headers: Keys = {}
    if "headers" in keys:
        headers = {name.title(): header for name, header in _keys(keys["headers"]).items()}
    for setting in (keys["to"], *(headers[name] for name in COPY_HEADERS if name in headers)):
        _recipients(setting)
    for setting in (headers[name] for name in MIME_HEADERS if name in headers):
        setting.warn("has no effect, because this header follows from html and text")
    port = config.smarthost.port if config.smarthost else ""
    is_implicit = config.force_implicit_tls
    if is_implicit is not None and _BEGINS_WITH_TLS.get(port, is_implicit) != is_implicit:
        setting = keys.get("force_implicit_tls") or keys.get("smarthost") or keys["to"]
        begins = "does not begin" if is_implicit else "begins"
        setting.warn(f"port {port} {begins} with TLS: leave out force_implicit_tls")
    if not config.auth_username:
        for setting in _among(keys, "auth_password", "auth_password_file", "auth_secret", "auth_secret_file"):
            setting.warn("has no effect without auth_username")


def _pagerduty(keys: Keys, config: PagerdutyConfig) -> None:
    if config.service_key or config.service_key_file:
        for setting in _among(keys, *_ONLY_IN_API_2):
            setting.warn("has no effect beside service_key, as only API 2 knows it: use routing_key instead")
        for setting in _among(keys, "routing_key", "routing_key_file"):
            setting.warn("has no effect beside service_key: leave out one of them")


def _pushover(keys: Keys, config: PushoverConfig) -> None:
    if "retry" in keys and config.retry_ns < _PUSHOVER_RETRY_MIN_NS:
        keys["retry"].warn("Pushover refuses less than 30s")
    if "expire" in keys and config.expire_ns > _PUSHOVER_EXPIRE_MAX_NS:
        keys["expire"].warn("Pushover refuses more than 3h")


def _jira(keys: Keys, config: JiraConfig) -> None:
    if "resolve_transition" in keys and not config.send_resolved:
        keys["resolve_transition"].warn("has no effect with send_resolved: false")


def _among(keys: Keys, *names: str) -> Iterator[YamlCursor]:
    """Yield the cursors of those keys that are set and not empty."""
    for name in names:
        setting = keys.get(name)
        if setting and (_text(setting) or not isinstance(setting.node, Scalar)):
            yield setting


_OF_KIND: Final[dict[str, Callable[[Keys, Any], None]]] = {
    "email": _email,
    "jira": _jira,
    "pagerduty": _pagerduty,
    "pushover": _pushover,
}
