"""Sends notifications to a channel of Microsoft Teams through a workflow."""

from functools import partial
from typing import Final

from amfast.config.receivers.common import default
from amfast.config.receivers.msteamsv2 import Msteamsv2Config
from amfast.receivers.chat import NOTICE_TITLE, WrittenPost
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.limits import markdown_note
from amfast.receivers.markups import HTML_MARKS, MARKDOWN_MARKS, Markup, escaping
from amfast.receivers.requests import json_body
from amfast.receivers.teams import TITLE_CHARS, Teams

_TITLE: Final = default("msteamsv2.default.title")
_TEXT: Final = default("msteamsv2.default.text")


class Msteamsv2(Teams[Msteamsv2Config]):
    """Posts to the workflow of one channel."""

    markup = Markup(
        escaping(by_backslash=rf"{MARKDOWN_MARKS}|(?<=\{{)\{{", by_entity=HTML_MARKS), escapes_addresses=True
    )
    """Two braces would begin a function of adaptive cards, such as ``DATE``."""

    def notice_card(self, summary: str, text: str) -> bytes:  # noqa: ARG002 - an adaptive card has no summary
        return _body(NOTICE_TITLE, "Default", text)

    def card(self, fallback: FallbackTexts, most: int) -> WrittenPost:
        """Build an adaptive card."""
        words = fallback.line(self.config.title, TITLE_CHARS, _TITLE)
        color = "Attention" if fallback.texts.is_firing else "Good"
        text, body = fallback.text_and_body(
            self.config.text,
            most,
            partial(_body, words, color),
            _TEXT,
            required=not words.strip(),
            note=markdown_note,
        )
        return WrittenPost(body, (words, text))


def _body(title: str, color: str, text: str) -> bytes:
    heading = {
        "type": "TextBlock",
        "text": title,
        "weight": "Bolder",
        "size": "Medium",
        "wrap": True,
        "style": "heading",
        "color": color,
    }
    card = {
        "$schema": "http://adaptivecards.io/schemas/adaptive-card.json",
        "type": "AdaptiveCard",
        "version": "1.2",
        "body": [heading, {"type": "TextBlock", "text": text, "wrap": True}],
        "msteams": {"width": "full"},
    }
    attachment = {
        "contentType": "application/vnd.microsoft.card.adaptive",
        "contentUrl": None,
        "content": card,
    }
    return json_body({"type": "message", "attachments": [attachment]})
