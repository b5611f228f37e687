"""Warns of settings of an integration that Alertmanager accepts although they can never work.

It also collects the templates with their places, because these can only be judged once the template files are read.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from typing import Any, Final

from amfast.config.cursor import PlacedTemplate, is_null, pairs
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
"""The place of each key that the file sets in a mapping."""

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


def inspect_integrations(place: YamlCursor, configs: tuple[Any, ...]) -> None:
    """Inspect the integrations that were read, without an error, from the list at ``place``."""
    if not isinstance(place.node, Sequence):
        return
    for index, (node, config) in enumerate(zip(place.node.items, configs, strict=True)):
        keys = _keys(place.at_index(index, node))
        _collect_block(keys, rows_of(type(config)))
        if "http_config" in keys:
            _proxy(keys["http_config"], config.http_config)
        for name, at in keys.items():
            words = _WORDS.get((config.kind, name))
            if words and _is_literal(value := getattr(config, name)) and value not in words:
                at.warn(f"the service knows only {', '.join(words)}")
        if own := _OF_KIND.get(config.kind):
            own(keys, config)


def inspect_global(place: YamlCursor) -> None:
    """Inspect what integrations inherit from ``global``."""
    keys = _keys(place)
    if at := keys.get("smtp_from"):
        _sender(at)
        if isinstance(at.node, Scalar) and TEMPLATE_MARK in at.node.text:
            place.walk.templates.append(_placed(at, at.node, is_html=False))
    _smtp_server({name.removeprefix("smtp_"): at for name, at in keys.items()})


def _keys(place: YamlCursor) -> Keys:
    if not isinstance(place.node, Mapping):
        return {}
    found = {name.text: place.at_key(name.text, node) for name, node in pairs(place, once_with_merges=False)}
    return {name: at for name, at in found.items() if not is_null(at.node)}


def _text(place: YamlCursor) -> str:
    return place.node.text if isinstance(place.node, Scalar) else ""


def _is_literal(text: str) -> bool:
    return bool(text) and TEMPLATE_MARK not in text


def _placed(place: YamlCursor, node: Scalar, *, is_html: bool) -> PlacedTemplate:
    return PlacedTemplate(f"{node.line}:{node.column}: {place.path}", node.text, is_html)


def _collect_block(keys: Keys, rows: Rows) -> None:
    for name, at in keys.items():
        if (kind := rows.by_name[name].kind) is not None and (
            not isinstance(at.node, Scalar) or TEMPLATE_MARK in at.node.text
        ):
            _collect(at, kind)


def _collect(place: YamlCursor, kind: Kind[Any]) -> None:
    """Collect the templates in a value, and warn of one under a key that is not rendered."""
    node = place.node
    if isinstance(node, Sequence):
        for index, item in enumerate(node.items):
            _collect(place.at_index(index, item), kind)
    elif isinstance(node, Mapping):
        shape = next(iter(kind.shapes()), None)
        if shape is not None and not kind.named().startswith("map"):
            _collect_block(_keys(place), shape.rows)
        elif shape is None:
            for at in _keys(place).values():
                _collect(at, kind)
    elif TEMPLATE_MARK in node.text:
        title = kind.named()
        if "template" in title or "anything" in title:
            place.walk.templates.append(_placed(place, node, is_html="HTML" in title))
        elif "}}" in node.text and "secret" not in title:
            place.warn("this key takes no template, so the braces are used as they are")


def _proxy(place: YamlCursor, own: HttpConfig | None) -> None:
    """Warn of requests that bypass a proxy, unless a key for the proxy shows that this is meant."""
    keys, how = _keys(place), "repeat its keys here, or set proxy_from_environment: false if that is meant"
    if _has_proxy(global_of(place).http_config) and _PROXY_KEYS.isdisjoint(keys):
        place.warn(f"replaces the global http_config as a whole, so its proxy is not used: {how}")
    if "oauth2" in keys and _has_proxy(own) and _PROXY_KEYS.isdisjoint(_keys(keys["oauth2"])):
        keys["oauth2"].warn(f"the token is fetched without the proxy of http_config: {how}")


def _has_proxy(config: HttpConfig | OAuth2 | None) -> bool:
    return config is not None and (
        config.proxy_from_environment or bool(config.proxy_url and config.proxy_url.reveal())
    )


def _sender(place: YamlCursor) -> None:
    if _is_literal(text := _text(place)) and (problem := sender_problem(text)):
        place.warn(f"has to be one address, as in Alerts <alerts@example.com>, or no mail is sent: {problem}")


def _smtp_server(keys: Keys) -> None:
    if "hello" in keys and not re.fullmatch("[!-~]*", _text(keys["hello"])):
        keys["hello"].warn("has to be a host name, or no mail is sent")
    if "smarthost" in keys and (spoken := _MAILBOX_PORTS.get(_text(keys["smarthost"]).rpartition(":")[2])):
        keys["smarthost"].warn(f"this is the port of {spoken}; mail is sent to 587, 465 or 25")


def _email(keys: Keys, config: EmailConfig) -> None:
    _smtp_server(keys)
    if "from" in keys:
        _sender(keys["from"])
    headers = {name.title(): at for name, at in _keys(keys["headers"]).items()} if "headers" in keys else {}
    for at in (keys["to"], *(headers[name] for name in COPY_HEADERS if name in headers)):
        for problem in mailboxes(_text(at))[1] if _is_literal(_text(at)) else ():
            at.warn(f"{problem}, so somebody gets no mail")
    for at in (headers[name] for name in MIME_HEADERS if name in headers):
        at.warn("has no effect, because this header follows from html and text")
    port = config.smarthost.port if config.smarthost else ""
    is_implicit = config.force_implicit_tls
    if is_implicit is not None and _BEGINS_WITH_TLS.get(port, is_implicit) != is_implicit:
        at = keys.get("force_implicit_tls") or keys.get("smarthost") or keys["to"]
        at.warn(
            f"port {port} {'does not begin' if is_implicit else 'begins'} with TLS: leave out force_implicit_tls"
        )
    if not config.auth_username:
        for at in _among(keys, "auth_password", "auth_password_file", "auth_secret", "auth_secret_file"):
            at.warn("has no effect without auth_username")


def _pagerduty(keys: Keys, config: PagerdutyConfig) -> None:
    if config.service_key or config.service_key_file:
        for at in _among(keys, *_ONLY_IN_API_2):
            at.warn("has no effect beside service_key, as only API 2 knows it: use routing_key instead")
        for at in _among(keys, "routing_key", "routing_key_file"):
            at.warn("has no effect beside service_key: leave out one of them")


def _pushover(keys: Keys, config: PushoverConfig) -> None:
    if "retry" in keys and config.retry_ns < _PUSHOVER_RETRY_MIN_NS:
        keys["retry"].warn("Pushover refuses less than 30s")
    if "expire" in keys and config.expire_ns > _PUSHOVER_EXPIRE_MAX_NS:
        keys["expire"].warn("Pushover refuses more than 3h")


def _jira(keys: Keys, config: JiraConfig) -> None:
    if "resolve_transition" in keys and not config.send_resolved:
        keys["resolve_transition"].warn("has no effect with send_resolved: false")


def _among(keys: Keys, *names: str) -> Iterator[YamlCursor]:
    """Yield the places of those keys that are set and not empty."""
    return (at for name in names if (at := keys.get(name)) and (_text(at) or not isinstance(at.node, Scalar)))


_OF_KIND: Final[dict[str, Callable[[Keys, Any], None]]] = {
    "email": _email,
    "jira": _jira,
    "pagerduty": _pagerduty,
    "pushover": _pushover,
}
