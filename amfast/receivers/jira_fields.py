"""Renders the fields of a Jira issue within Jira's limits, and chooses those that an update may change."""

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
_DOCUMENT_CHARS_MAX: Final = 2_000_000
"""The JSON of a description is rendered no further. That is 60 characters for each one that Jira takes."""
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
            _digest(name, content)
            for name, content in values.items()
            if name not in (*_TEXTS, *_NEVER_SET_AGAIN)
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
    custom = {
        name: in_order(render_deeply(value, fallback.text, texts=fallback.texts))
        for name, value in (config.fields or {}).items()
    }
    # Labels in ``fields`` must not replace the label by which the issue is found.
    custom_labels = custom.pop("labels", None) or []
    if not isinstance(custom_labels, list):
        custom_labels = [custom_labels]
    raw_labels = [*map(fallback.word, config.labels), *custom_labels]
    # Jira refuses blanks in labels.
    labels = {_LINE.truncate("_".join(str(label).split())) for label in raw_labels if label is not None}
    values["labels"] = sorted({*labels, label_of(texts)} - {""})
    return dict(sorted((values | custom).items()))


def changes(config: JiraConfig, values: Mapping[str, Any], before: WrittenFields | None) -> dict[str, Any]:
    """Return those of the fields that an update sends. ``labels`` is then a list of additions and removals.

    A field that is as the last notification has written it is left out, because a person may have changed it since.
    If that notification is not known, the same is assumed of the configured fields that have no template.
    """

    def is_changed(name: str) -> bool:
        if before is not None:
            return _digest(name, values[name]) not in before.digests
        custom = config.fields or {}
        return name not in custom or TEMPLATE_MARK in str(custom[name])

    changed = {
        name: value
        for name, value in values.items()
        if name in _TEXTS or (name not in _NEVER_SET_AGAIN and is_changed(name))
    }
    new = WrittenFields.of(values).labels
    old = before.labels if before else frozenset()
    additions = [{"add": label} for label in sorted(new - old)]
    removals = [{"remove": label} for label in sorted(old - new)]
    return changed | filled(labels=additions + removals)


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
    text = fallback.text(template, chars_max=_DOCUMENT_CHARS_MAX)
    is_stopped = len(text) > _DOCUMENT_CHARS_MAX
    document = _document_of_first(1, template, fallback.texts) if is_stopped else _parsed_document(text)
    if document is not None:
        size = len(text) if is_stopped else _units(document)
        if size <= most:
            return document
        if (fitting := _fitted_document(size, template, fallback.texts, most)) is not None:
            return fitting
        fallback.note("the description is too long even for one alert, so the default one is sent")
        template = _DESCRIPTION
    text = fallback.fitted(template, Limit(most, _units_as_document), _DESCRIPTION).strip()
    return _document(text, fallback.texts.alerts_url) if text else ""


def _wiki_note(words: str, url: str) -> str:
    return f"\n\n[{words}|{url}]"


def _parsed_document(text: str) -> dict[str, Any] | None:
    """Return the JSON object that a template has rendered, or None if it has rendered something else."""
    try:
        document = json.loads(text)
        json_body(document)  # JSON that could be parsed may be nested too deeply to be written.
    except ValueError, RecursionError, NotifyError:
        return None
    return document if isinstance(document, dict) else None


def _document_of_first(count: int, template: str, texts: Texts) -> dict[str, Any] | None:
    return _parsed_document(texts.of_first(count).as_far_as_it_goes(template, stop_at=_DOCUMENT_CHARS_MAX)[0])


def _fitted_document(size: int, template: str, texts: Texts, most: int) -> dict[str, Any] | None:
    """Return a template's document with as many alerts as fit, or None if none does. JSON cannot be truncated."""
    total = len(texts.data.alerts)

    def with_first(count: int) -> dict[str, Any] | None:
        part = _document_of_first(count, template, texts)
        if part is None or not isinstance(part.get("content"), list):
            return None
        note = _paragraph(f"{texts.left_out(count)}: {texts.alerts_url}", texts.alerts_url)
        return part | {"content": [*part["content"], note]}

    def size_with_first(count: int) -> int:
        part = with_first(count)
        return size if part is None else _units(part)

    count = most_alerts(total, size, most, size_with_first)
    return with_first(count) if count else None


def _units(document: dict[str, Any]) -> int:
    """Count a document as Jira does: its texts, and two units for each paragraph or other block."""
    if not isinstance(document.get("content"), list):
        return 0
    units = 0
    nodes = list[object](document["content"])
    while nodes:
        node = nodes.pop()
        if isinstance(node, dict):
            text = node.get("text")
            content = node.get("content")
            units += utf16_units(text) if isinstance(text, str) else _PARAGRAPH_UNITS
            if isinstance(content, list):
                nodes += content
    return units


def _units_as_document(text: str) -> int:
    lines = text.splitlines()
    return utf16_units("".join(lines)) + _PARAGRAPH_UNITS * len(lines)


def _document(text: str, url: str) -> dict[str, Any]:
    """Convert a text to Atlassian's document format, which allows neither line breaks nor empty texts."""
    return {"version": 1, "type": "doc", "content": [_paragraph(line, url) for line in text.splitlines()]}


def _paragraph(line: str, url: str) -> dict[str, Any]:
    """Return a paragraph with a line of text. If that ends with ``url``, it is a link."""
    link = {}
    if line.endswith(url):
        link = {"marks": [{"type": "link", "attrs": {"href": url}}]}
    content = [{"type": "text", "text": line, **link}] if line else []
    return {"type": "paragraph", "content": content}
