"""Renders the templates in a nested value of the configuration, and interprets their output.

A rendered text is read as YAML: if it is a number, a boolean, null, a list or a mapping, that becomes the value.
A string of JSON is the text within its quotes, which is how ``toJson`` keeps a number from becoming one.
Any other stays as it is, also if that reading would lose a part of it, as with ``[FIRING:1] DiskFull`` or ``#ops``.

The values of a long text would take ten times its size. So each mapping in it is turned into JSON as soon as it is
read, and stands in the value as ``bytes``. So does ``{{ .Alerts.Firing | toJson }}``, which is neither rendered nor
read: the table holds what that would come to.

See docs/development/alertmanager/notify.md, Webhook.
"""

import json
import re
from collections.abc import Callable, Mapping
from typing import Any, Final

from amfast.config.compose import YamlError, compose
from amfast.config.cursor import MERGE
from amfast.config.nodes import Mapping as MappingNode
from amfast.config.nodes import Node, Scalar, Sequence
from amfast.config.scalars import resolve
from amfast.receivers.requests import in_order, json_body
from amfast.receivers.texts import Texts
from amfast.runtime.pausing import pause_point
from amfast.template import gojson
from amfast.template.alert_lists import AlertList, TemplateAlerts
from amfast.template.meter import UNSTOPPED

VALUES_MAX: Final = 100_000
"""A rendered text stays a text if its aliases make it this many more values than it has characters."""
_LONG_CHARS: Final = 100_000
"""The values of a shorter text take about a megabyte at most."""
_VALUES_PER_STEP: Final = 200

_CHAR: Final = r'[^\x00-\x1f"\\\x7f-\x9f\u2028\u2029\ud800-\udfff\ufeff\ufffe\uffff]'
_TEXT: Final = rf'"(?:{_CHAR}++|\\[\\"bfnrt]|\\u(?![dD][89a-fA-F])[0-9a-fA-F]{{4}})*+"'
_NAME: Final = rf'"{_CHAR}{{0,500}}+"'
_MAP: Final = rf"\{{(?:{_NAME}:{_TEXT}(?:,{_NAME}:{_TEXT})*+)?+\}}"
_ALERT: Final = re.compile(
    rf"(\{{{_NAME}:(?:{_TEXT}|{_MAP})(?:,{_NAME}:(?:{_TEXT}|{_MAP}))*+\}})(?:,|(\]\n*+\Z))"
)
"""This matches an alert of a list as ``toJson`` writes it. JSON reads that as YAML does, and many times faster."""
_PLAIN_JSON: Final = re.compile(r"0|[1-9][0-9]{0,17}|\[\]")
_JSON_STRING: Final = re.compile(
    r'[ \t\r\n]*+"(?:[^"\\\x00-\x1f]++|\\["\\bfnrt]|\\u[0-9a-fA-F]{4})*+"[ \t\r\n]*+'
)
"""This leaves out the escaped slash, which Alertmanager's reader of YAML rejects."""
_BEGINS_FLOW: Final = re.compile(r"\s*+[\[{]")
_COMMENT: Final = re.compile(r"(?:^|\s)#")
_HEADLINE: Final = re.compile(r"\s*\[(?:FIRING(?::\s*\d+)?|RESOLVED)\]")
"""The default subject begins like this. For a group without labels nothing follows, so it would be a valid list."""
_LISTS: Final[Mapping[str, Callable[[TemplateAlerts], AlertList]]] = {
    ".Alerts": lambda alerts: alerts,
    ".Alerts.Firing": TemplateAlerts.firing,
    ".Alerts.Resolved": TemplateAlerts.resolved,
}
_LISTS_AS_JSON: Final = {
    action: select for name, select in _LISTS.items() for action in (f"{name} | toJson", f"toJson {name}")
}


def render_deeply(
    value: Any,  # noqa: ANN401 - any YAML value
    text: Callable[[str], str],
    chars_max: int = UNSTOPPED,
    texts: Texts | None = None,
) -> Any:  # noqa: ANN401 - any JSON value
    """Return the value with all its strings and keys rendered by ``text``. Keys that are not strings are dropped.

    A text of more than ``chars_max`` characters is not read, because its rendering was stopped. Lists of alerts come
    from ``texts``, which ``text`` renders with.
    """
    if isinstance(value, str):
        if texts is not None and (alerts := _stored_list(value, texts, chars_max)):
            return alerts
        rendered = text(value)
        return rendered if len(rendered) > chars_max else _meaning(rendered)
    if isinstance(value, tuple):
        return [render_deeply(child, text, chars_max, texts) for child in value]
    if isinstance(value, Mapping):
        return {
            text(key): render_deeply(child, text, chars_max, texts)
            for key, child in value.items()
            if isinstance(key, str)
        }
    return value


def _stored_list(template: str, texts: Texts, bytes_max: int) -> bytes | None:
    """Return the JSON of a template that only lists alerts, which breaks off somewhere after ``bytes_max``.

    Return None for any other, and for more than a rendering may give, so that the rendering reports it.
    """
    select = _LISTS_AS_JSON.get(texts.templates.sole_action(template))
    if select is None or not (stored := gojson.stored_parts(select(texts.data.alerts), by_name=True)):
        return None
    parts: list[bytes] = []
    size = 0
    for part in stored:
        parts.append(part)
        size += len(part)
        if size > texts.data.output_max:
            return None
        if size > bytes_max:
            break
    return b"".join(parts)


def _meaning(rendered: str) -> Any:  # noqa: ANN401 - any JSON value
    if _PLAIN_JSON.fullmatch(rendered):
        return json.loads(rendered)
    if rendered.startswith("[{") and (alerts := _alerts_in(rendered)):
        return alerts
    if _HEADLINE.match(rendered) or (len(rendered) > _LONG_CHARS and _begins_as_prose(rendered)):
        return rendered
    meanings = _Meanings(VALUES_MAX + len(rendered))
    digest = meanings.in_json if len(rendered) > _LONG_CHARS else None
    try:
        node = compose(
            rendered.encode("utf-8", "surrogateescape"), alone=True, pause=pause_point, digest=digest
        )
        value = None if node is None else meanings.of(node)
    except YamlError:
        return rendered
    if isinstance(value, str):
        return value if _JSON_STRING.fullmatch(rendered) else rendered
    return rendered if _loses_a_comment(rendered, value) else value


def _begins_as_prose(rendered: str) -> bool:
    """Return whether the first lines of a long text show that it stays a text, so that the rest need not be read."""
    lines = rendered[: rendered.rfind("\n", 0, _LONG_CHARS) + 1]
    try:
        node = compose(lines.encode("utf-8", "surrogateescape"), pause=pause_point)
    except YamlError:
        return False  # The lines may end within brackets or quotes.
    if isinstance(node, MappingNode):
        keys = [key.text for key, _ in node.entries if isinstance(key, Scalar) and key.text != MERGE]
        names = [key for key in keys if isinstance(resolve(key), str)]
        return len(set(names)) < len(names)
    return isinstance(node, Scalar) and node.plain and " " in node.text


def _alerts_in(rendered: str) -> list[Any]:
    """Return the alerts of a list that ``toJson`` has written, or none if the text is something else."""
    alerts: list[Any] = []
    is_long = len(rendered) > _LONG_CHARS
    position = 1
    while match := _ALERT.match(rendered, position):
        alert = json.loads(match[1])
        alerts.append(_in_json(alert) if is_long else alert)
        if match[2]:
            return alerts
        position = match.end()
        if not len(alerts) % _VALUES_PER_STEP:
            pause_point()
    return []


def _in_json(value: object) -> bytes:
    return json_body(in_order(value))[:-1]


def _loses_a_comment(rendered: str, value: object) -> bool:
    """Return whether YAML takes words for a comment. Within a list or a mapping, a comment is probably meant."""
    if not isinstance(value, list | dict):
        return _COMMENT.search(rendered) is not None
    return _BEGINS_FLOW.match(rendered) is not None and rendered[-_LONG_CHARS:].rstrip()[-1:] not in "]}"


class _Meanings:
    """Converts YAML nodes to values, up to a number of them."""

    def __init__(self, most: int) -> None:
        self._values_left = most
        self._json: dict[Node, bytes] = {}

    def in_json(self, node: MappingNode) -> Node:
        """Return a node that stands for the JSON of a mapping, so that its entries need not be kept."""
        placeholder = Scalar("", False, node.line, node.column)
        self._json[placeholder] = _in_json(self.of(node))
        return placeholder

    def of(self, node: Node) -> Any:  # noqa: ANN401 - any JSON value
        self._values_left -= 1
        if self._values_left < 0:
            raise YamlError("too many values", node.line, node.column)
        if not self._values_left % _VALUES_PER_STEP:
            pause_point()
        if node in self._json:
            return self._json.pop(node)
        if isinstance(node, Scalar):
            return resolve(node.text) if node.plain else node.text
        if isinstance(node, Sequence):
            return [self.of(child) for child in node.items]
        return self._mapping(node)

    def _mapping(self, node: MappingNode) -> dict[str, Any]:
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
