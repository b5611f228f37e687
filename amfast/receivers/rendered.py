"""Renders the templates in a nested value of the configuration, and interprets their output.

A rendered text is read as YAML: if it is a number, a boolean, null, a list or a mapping, that becomes the value.
A text in quotes is the text within them, which is how ``toJson`` keeps a number from becoming one.
Any other stays as it is, also if that reading would lose a part of it, as with ``[FIRING:1] DiskFull`` or ``#ops``.

See docs/development/alertmanager/notify.md, Webhook.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Mapping
from typing import Any, Final

from amfast.config.compose import YamlError, compose
from amfast.config.cursor import MERGE
from amfast.config.nodes import Node, Scalar, Sequence
from amfast.config.scalars import resolve
from amfast.model.lazy_regex import lazy_regex

VALUES_MAX: Final = 100_000
"""A rendered text that has more values than this, with aliases expanded, stays a text."""

_CHAR: Final = r"[ !#-\[\]-~\xa0-\u2027\u202a-\ud7ff\ue000-\ufefe\uff00-\ufffd\U00010000-\U0010ffff]"
_TEXT: Final = rf'"(?:{_CHAR}++|\\[\\"bfnrt]|\\u(?![dD][89a-fA-F])[0-9a-fA-F]{{4}})*+"'
_NAME: Final = rf'"{_CHAR}{{0,500}}+"'
_MAP: Final = rf"\{{(?:{_NAME}:{_TEXT}(?:,{_NAME}:{_TEXT})*+)?+\}}"
_ALERT: Final = rf"\{{{_NAME}:(?:{_TEXT}|{_MAP})(?:,{_NAME}:(?:{_TEXT}|{_MAP}))*+\}}"
_JSON: Final = rf"0|[1-9][0-9]{{0,17}}|\[(?:{_ALERT}(?:,{_ALERT})*+)?+\]"
"""This matches numbers, and alerts as ``toJson`` writes them. JSON reads them as YAML does, and many times faster.

The pattern is compiled on first use, because that takes longer than reading most configurations.
"""
_QUOTED: Final = lazy_regex(r"""\s*+(?:"(?:[^"\\\n]++|\\.)*+"|'(?:[^'\n]++|'')*+')\s*+""")
"""This matches one line in quotes. YAML would join several lines."""
_COMMENT: Final = lazy_regex(r"(?:^|\s)#")
_HEADLINE: Final = lazy_regex(r"\s*\[(?:FIRING(?::\s*\d+)?|RESOLVED)\]")
"""The default subject begins like this. For a group without labels nothing follows, so it would be a valid list."""


def render_deeply(value: Any, text: Callable[[str], str]) -> Any:  # noqa: ANN401 - any YAML or JSON value
    """Return the value with all its strings and keys rendered by ``text``. Keys that are not strings are dropped."""
    if isinstance(value, str):
        return _meaning(text(value))
    if isinstance(value, tuple):
        return [render_deeply(child, text) for child in value]
    if isinstance(value, Mapping):
        return {text(key): render_deeply(child, text) for key, child in value.items() if isinstance(key, str)}
    return value


def _meaning(rendered: str) -> Any:  # noqa: ANN401 - any JSON value
    if re.fullmatch(_JSON, rendered):
        return json.loads(rendered)
    if _HEADLINE.match(rendered):
        return rendered
    try:
        node = compose(rendered.encode("utf-8", "surrogateescape"), alone=True)
        value = None if node is None else _Meanings().of(node)
    except YamlError:
        return rendered
    if isinstance(value, str):
        return value if _QUOTED.fullmatch(rendered) else rendered
    return rendered if _loses_a_comment(rendered, value) else value


def _loses_a_comment(rendered: str, value: object) -> bool:
    """Return whether YAML takes words for a comment. Within a list or a mapping, a comment is probably meant."""
    if not isinstance(value, list | dict):
        return _COMMENT.search(rendered) is not None
    text = rendered.strip()
    return text[0] in "[{" and text[-1] not in "]}"


class _Meanings:
    """Converts YAML nodes to values, up to ``VALUES_MAX`` of them."""

    def __init__(self) -> None:
        self._values_left = VALUES_MAX

    def of(self, node: Node) -> Any:  # noqa: ANN401 - any JSON value
        self._values_left -= 1
        if self._values_left < 0:
            raise YamlError(f"more than {VALUES_MAX} values", node.line, node.column)
        if isinstance(node, Scalar):
            return resolve(node.text) if node.plain else node.text
        if isinstance(node, Sequence):
            return [self.of(child) for child in node.items]
        mapping: dict[str, Any] = {}
        written_keys: set[str] = set()
        for key, child in node.entries:
            if not isinstance(key, Scalar):
                raise YamlError("a key must be a single value", key.line, key.column)
            name = resolve(key.text) if key.plain else key.text
            if key.plain and key.text == MERGE:
                self._merge(mapping, child)
            elif name in written_keys:
                # A list of alerts in plain text repeats its keys, and only the last would be left.
                raise YamlError("a key is repeated", key.line, key.column)
            elif isinstance(name, str):
                written_keys.add(name)
                mapping[name] = self.of(child)
        return mapping

    def _merge(self, mapping: dict[str, Any], node: Node) -> None:
        """Add the entries of one mapping or of several, among which the first takes precedence."""
        sources = reversed(node.items) if isinstance(node, Sequence) else [node]
        for source in sources:
            value = self.of(source)
            if not isinstance(value, dict):
                raise YamlError("expected a mapping to merge", source.line, source.column)
            mapping.update(value)
