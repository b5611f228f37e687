"""Renders the fields of a Jira issue within Jira's limits, and chooses those that an update may change."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping
from typing import Any, Final, NamedTuple
from urllib.parse import urlsplit

from amfast.config.receivers.common import default
from amfast.config.receivers.jira import JiraConfig
from amfast.config.template_marks import TEMPLATE_MARK
from amfast.model.notification import NotifyError
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.jira_search import label_of
from amfast.receivers.limits import Limit, most_alerts, utf16_units
from amfast.receivers.rendered import render_deeply
from amfast.receivers.requests import address, filled, in_order, json_body
from amfast.receivers.texts import Texts

DESCRIPTION_UNITS: Final = 32767
"""The limit of a description. Jira counts in UTF-16."""
_LINE: Final = Limit(255, utf16_units)
"""The limit of a summary and of a label."""
_PARAGRAPH_UNITS: Final = 2
_SUMMARY: Final = default("jira.default.summary")
_DESCRIPTION: Final = default("jira.default.description")
_TEXTS: Final = ("summary", "description")
_NEVER_SET_AGAIN: Final = ("project", "issuetype", "assignee", "reporter", "labels")
"""People move, assign and label an issue, and an update must not undo that."""


class WrittenFields(NamedTuple):
    """What the last notification has written into an issue, so that the next one need write only what differs."""

    labels: frozenset[str]
    """The labels, without the one by which the issue is found."""
    digests: frozenset[str]
    """The digest of each field."""

    @classmethod
    def of(cls, values: Mapping[str, Any]) -> WrittenFields:
        """Summarize the fields of an issue."""
        digests = (
            _digest(name, one) for name, one in values.items() if name not in (*_TEXTS, *_NEVER_SET_AGAIN)
        )
        labels = (label for label in values.get("labels", ()) if not label.startswith("ALERT{"))
        return cls(frozenset(labels), frozenset(digests))


def _digest(name: str, value: object) -> str:
    return hashlib.sha256(json_body([name, value])).hexdigest()[:8]


def fields(config: JiraConfig, fallback: FallbackTexts, *, is_new: bool) -> dict[str, Any]:
    """Return the fields of an issue, without the texts that must stay as they are unless the issue ``is_new``."""
    texts = fallback.texts
    values: dict[str, Any] = {
        "project": {"key": texts.needed(config.project, "project")},
        "issuetype": {"name": texts.needed(config.issue_type, "issue_type")},
    }
    if is_new or config.summary.enable_update is not False:
        values["summary"] = _summary(config, fallback)
    if is_new or config.description.enable_update is not False:
        values |= filled(description=description(config, fallback, DESCRIPTION_UNITS))
    if priority := fallback.word(config.priority):
        values["priority"] = {"name": priority}
    own = {
        name: in_order(render_deeply(value, fallback.text)) for name, value in (config.fields or {}).items()
    }
    more = own.pop("labels", None) or []  # These must not replace the label by which the issue is found.
    given = [*map(fallback.word, config.labels), *(more if isinstance(more, list) else [more])]
    # Jira refuses blanks in labels.
    labels = {_LINE.truncate("_".join(str(label).split())) for label in given if label is not None}
    values["labels"] = sorted({*labels, label_of(texts)} - {""})
    return dict(sorted((values | own).items()))


def changes(config: JiraConfig, values: Mapping[str, Any], before: WrittenFields | None) -> dict[str, Any]:
    """Return those of the fields that an update sends. ``labels`` is then a list of additions and removals.

    A field that is as the last notification has written it is left out, because a person may have changed it since.
    If that notification is not known, the same is assumed of the configured fields that have no template.
    """

    def is_changed(name: str) -> bool:
        if before is not None:
            return _digest(name, values[name]) not in before.digests
        return name not in (own := config.fields or {}) or TEMPLATE_MARK in str(own[name])

    changed = {
        name: value
        for name, value in values.items()
        if name in _TEXTS or (name not in _NEVER_SET_AGAIN and is_changed(name))
    }
    new, old = WrittenFields.of(values).labels, before.labels if before else frozenset()
    steps = [{"add": label} for label in sorted(new - old)] + [
        {"remove": label} for label in sorted(old - new)
    ]
    return changed | filled(labels=steps)


def _summary(config: JiraConfig, fallback: FallbackTexts) -> str:
    """Render the summary, which Jira needs as one line that is not empty."""
    text = fallback.to_be_cut(config.summary.template, _LINE.most, _SUMMARY)
    if not text.strip():
        text = fallback.instead_of_blank(_SUMMARY)
    return _LINE.truncate(" ".join(text.splitlines()))


def description(config: JiraConfig, fallback: FallbackTexts, most: int) -> Any:  # noqa: ANN401 - any JSON value
    """Render a description of at most ``most`` units: a text, or a JSON document for version 3 of the API."""
    template = config.description.template
    if not urlsplit(address(config.api_url)).path.rstrip("/").endswith("/3"):
        return fallback.fitted(template, Limit(most, utf16_units, _wiki_note), _DESCRIPTION)
    given = _given_document(fallback.text(template))
    if given is not None:
        if (fitting := _fitted_document(given, template, fallback.texts, most)) is not None:
            return fitting
        fallback.note("the description is too long even for one alert, so the default one is sent")
        template = _DESCRIPTION
    text = fallback.fitted(template, Limit(most, _units_as_document), _DESCRIPTION).strip()
    return text and _document(text, fallback.texts.alerts_url)


def _wiki_note(words: str, url: str) -> str:
    return f"\n\n[{words}|{url}]"


def _given_document(text: str) -> dict[str, Any] | None:
    """Return the JSON object that a template has rendered, or None if it has rendered something else."""
    try:
        given = json.loads(text)
        json_body(given)  # JSON that could be parsed may be nested too deeply to be written.
    except (ValueError, RecursionError, NotifyError):
        return None
    return given if isinstance(given, dict) else None


def _fitted_document(whole: dict[str, Any], template: str, texts: Texts, most: int) -> dict[str, Any] | None:
    """Return a template's document with as many alerts as fit, or None if none does. JSON cannot be truncated."""
    size, total = _units(whole), len(texts.data.alerts)
    if size <= most:
        return whole

    def with_first(count: int) -> dict[str, Any] | None:
        part = _given_document(texts.of_first(count).as_far_as_it_goes(template)[0])
        if part is None or not isinstance(part.get("content"), list):
            return None
        note = _paragraph(f"{texts.left_out(count)}: {texts.alerts_url}", texts.alerts_url)
        return part | {"content": [*part["content"], note]}

    count = most_alerts(
        total, size, most, lambda n: size if (part := with_first(n)) is None else _units(part)
    )
    return with_first(count) if count else None


def _units(document: dict[str, Any]) -> int:
    """Count a document as Jira does: its texts, and two units for each paragraph or other block."""
    units, nodes = 0, list[object](document["content"] if isinstance(document.get("content"), list) else ())
    while nodes:
        node = nodes.pop()
        if isinstance(node, dict):
            text, content = node.get("text"), node.get("content")
            units += utf16_units(text) if isinstance(text, str) else _PARAGRAPH_UNITS
            nodes += content if isinstance(content, list) else ()
    return units


def _units_as_document(text: str) -> int:
    lines = text.splitlines()
    return utf16_units("".join(lines)) + _PARAGRAPH_UNITS * len(lines)


def _document(text: str, url: str) -> dict[str, Any]:
    """Convert a text to Atlassian's document format, which allows neither line breaks nor empty texts."""
    return {"version": 1, "type": "doc", "content": [_paragraph(line, url) for line in text.splitlines()]}


def _paragraph(line: str, url: str) -> dict[str, Any]:
    """Return a paragraph with a line of text. If that ends with ``url``, it is a link."""
    link = {"marks": [{"type": "link", "attrs": {"href": url}}]} if line.endswith(url) else {}
    return {"type": "paragraph", "content": [{"type": "text", "text": line, **link}] if line else []}
