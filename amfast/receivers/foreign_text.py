"""Keeps the foreign text that amfast adds to a message from becoming a mention, a disguised link, an image or a tag.

A character that would begin such markup is replaced by its full-width twin. Unlike an escape, that also reads well in a
title without markup, in a template that escapes it again, and in a message that is resent as plain text.
What Alertmanager would send is left alone, because people put markup into their annotations on purpose.
"""

import re
from collections.abc import Callable
from functools import partial
from typing import Final

from amfast.model.own_alerts import SILENCE_ENDS_SOON, reminded_of
from amfast.template.alert_lists import FlushedAlerts, TemplateAlert
from amfast.template.data import Data
from amfast.template.labels import KeyValues

Defuse = Callable[[str], str]
"""Makes a text harmless for one service. Doing so twice changes nothing more."""

_TO_FULL_WIDTH: Final = ord("\N{FULLWIDTH LESS-THAN SIGN}") - ord("<")
NOT_EVERYBODY: Final = r"(?!(?i:(?:all|channel)(?![a-z0-9])|everyone|here))"
_WEB_ADDRESS: Final = rf"(?P<spared>\bhttps?://[\w.-]+(?::\d+)?/(?:[\w.-]+/)*@{NOT_EVERYBODY})"
MENTION: Final = rf"{_WEB_ADDRESS}|(?<![A-Za-z0-9])@|@(?=everyone|here)(?![\w-]+\.\w)"
"""This spares web and mail addresses."""
LINK: Final = r"(?<=\])\(|(?<=\]):(?=\s*\w*:?//)"
HIDING: Final = r"`(?=``)|~(?=~)|\|(?=\|)"
"""A code block, a strikethrough or a spoiler that is left open would swallow the alerts behind it."""
_ONE_PERSON: Final = re.compile(rf"@{NOT_EVERYBODY}[\w.-]+|<@(?:[UW][A-Z0-9]+|!?\d+)>")
"""A name, or the id of a user of Slack or Discord."""
_FALLBACK_REASON: Final = "amfast_fallback_reason"


def _widened(mark: re.Match[str]) -> str:
    return mark[0] if mark.lastgroup == "spared" else chr(ord(mark[0]) + _TO_FULL_WIDTH)


def widening(*patterns: str) -> Defuse:
    """Return what replaces the marks of some markup.

    Each pattern matches one character, or text that stays as the group ``spared``.
    """
    marks = re.compile("|".join(patterns))
    return lambda text: marks.sub(_widened, text)


without_tags: Final = widening("<")
without_markdown: Final = widening("<", MENTION, LINK, HIDING)


def defuse_additions(data: Data, defuse: Defuse) -> None:
    """Defuse a failing service's answer and the words of a silence, in data that no template has seen yet."""
    if reason := data.route_labels.get(_FALLBACK_REASON):
        data.route_labels[_FALLBACK_REASON] = defuse(reason)
    common_name = data.common_labels.get("alertname")
    if common_name not in (None, SILENCE_ENDS_SOON):
        return
    for alerts in (data.alerts, data.alerts.worst_firing):
        source = None if alerts is None else alerts.source
        if isinstance(source, FlushedAlerts) and source.has_name(SILENCE_ENDS_SOON):
            source.prepare = partial(_defuse_reminder, defuse)
    if common_name:
        _defuse_values(defuse, data.group_labels, data.common_labels, data.common_annotations)


def _defuse_reminder(defuse: Defuse, alert: TemplateAlert) -> None:
    if reminded_of(alert.labels):
        _defuse_values(defuse, alert.labels, alert.annotations)


def _defuse_values(defuse: Defuse, *mappings: KeyValues) -> None:
    """An author such as ``@ann`` stays, because a template may address the reminder by it."""
    for values in mappings:
        kept = "created_by" if _ONE_PERSON.fullmatch(values.get("created_by", "")) else None
        values.update({name: defuse(text) for name, text in values.items() if name != kept})
