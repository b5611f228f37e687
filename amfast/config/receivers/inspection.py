"""Warns of settings of an integration that Alertmanager accepts although they can never work.

Each kind has its own warnings in ``known_words`` and ``inspect``. This module also collects the templates with their
positions, because they can only be judged once the template files are read.
"""

from collections.abc import Iterator
from typing import Any, Final

from amfast.config.cursor import LocatedTemplate, is_null, pairs
from amfast.config.globals import global_of
from amfast.config.http import HttpConfig, OAuth2
from amfast.config.nodes import Mapping, Scalar, Sequence
from amfast.config.schema import Kind, Rows, YamlCursor, rows_of
from amfast.config.template_marks import TEMPLATE_MARK

Keys = dict[str, YamlCursor]
"""The cursor of each key that the file sets in a mapping."""

_PROXY_KEYS: Final = frozenset(("proxy_url", "proxy_from_environment"))


def inspect_integrations(cursor: YamlCursor, configs: tuple[Any, ...]) -> None:
    """Inspect the integrations that were read, without an error, from the list at ``cursor``."""
    if not isinstance(cursor.node, Sequence):
        return
    for index, (node, config) in enumerate(zip(cursor.node.items, configs, strict=True)):
        keys = keys_at(cursor.at_index(index, node))
        _collect_block(keys, rows_of(type(config)))
        if "http_config" in keys:
            _proxy(keys["http_config"], config.http_config)
        for name, setting in keys.items():
            words = config.known_words.get(name)
            if words and is_literal(value := getattr(config, name)) and value not in words:
                setting.warn(f"the service knows only {', '.join(words)}")
        config.inspect(keys)


def keys_at(cursor: YamlCursor) -> Keys:
    """Return the keys that a mapping sets to something else than null."""
    if not isinstance(cursor.node, Mapping):
        return {}
    keys = {name.text: cursor.at_key(name.text, node) for name, node in pairs(cursor, once_with_merges=False)}
    return {name: setting for name, setting in keys.items() if not is_null(setting.node)}


def text_at(cursor: YamlCursor) -> str:
    """Return a single value as it is written, and "" for a list or a mapping."""
    return cursor.node.text if isinstance(cursor.node, Scalar) else ""


def is_literal(text: str) -> bool:
    """Return whether a text is known now, as it is neither empty nor a template."""
    return bool(text) and TEMPLATE_MARK not in text


def located(cursor: YamlCursor, node: Scalar, *, is_html: bool) -> LocatedTemplate:
    """Return a template with its position in the file."""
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
            _collect_block(keys_at(cursor), shape.rows)
        elif shape is None:
            for setting in keys_at(cursor).values():
                _collect(setting, kind)
    elif TEMPLATE_MARK in node.text:
        title = kind.named()
        if "template" in title or "anything" in title:
            cursor.walk.templates.append(located(cursor, node, is_html="HTML" in title))
        elif "}}" in node.text and "secret" not in title:
            cursor.warn("this key takes no template, so the braces are used as they are")


def _proxy(cursor: YamlCursor, http_config: HttpConfig | None) -> None:
    """Warn of requests that bypass a proxy, unless a key for the proxy shows that this is meant."""
    keys = keys_at(cursor)
    advice = "repeat its keys here, or set proxy_from_environment: false if that is meant"
    if _has_proxy(global_of(cursor).http_config) and _PROXY_KEYS.isdisjoint(keys):
        cursor.warn(f"replaces the global http_config as a whole, so its proxy is not used: {advice}")
    if "oauth2" in keys and _has_proxy(http_config) and _PROXY_KEYS.isdisjoint(keys_at(keys["oauth2"])):
        keys["oauth2"].warn(f"the token is fetched without the proxy of http_config: {advice}")


def _has_proxy(config: HttpConfig | OAuth2 | None) -> bool:
    if config is None:
        return False
    return config.proxy_from_environment or bool(config.proxy_url and config.proxy_url.reveal())


def among(keys: Keys, *names: str) -> Iterator[YamlCursor]:
    """Yield the cursors of those keys that are set and not empty."""
    for name in names:
        setting = keys.get(name)
        if setting and (text_at(setting) or not isinstance(setting.node, Scalar)):
            yield setting
