"""Sends notifications to a channel of Microsoft Teams through a connector."""

from typing import Final

from amfast.config.receivers.common import default
from amfast.config.receivers.msteams import MsteamsConfig
from amfast.receivers.chat import NOTICE_COLOR, NOTICE_TITLE, WrittenPost
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.limits import markdown_note
from amfast.receivers.markups import HTML_MARKS, MARKDOWN_MARKS, Markup, escaping
from amfast.receivers.requests import json_body
from amfast.receivers.teams import TITLE_CHARS, Teams

_TITLE: Final = default("msteams.default.title")
_TEXT: Final = default("msteams.default.text")
_CARD: Final = {"@context": "http://schema.org/extensions", "type": "MessageCard"}
_RED: Final = "8C1A1A"
_GREEN: Final = "2DC72D"


class Msteams(Teams[MsteamsConfig]):
    """Posts to the connector of one channel."""

    markup = Markup(
        escaping(by_backslash=f"{MARKDOWN_MARKS}|_", by_entity=HTML_MARKS), escapes_addresses=True
    )
    """A connector's card takes underscores for emphasis also within a word."""

    def notice_card(self, summary: str, text: str) -> bytes:
        return json_body(
            _CARD | {"title": NOTICE_TITLE, "summary": summary, "text": text, "themeColor": NOTICE_COLOR}
        )

    def card(self, fallback: FallbackTexts, most: int) -> WrittenPost:
        """Build a message card, the format of connectors. They refuse one that has neither summary nor text."""
        config = self.config
        title = fallback.line(config.title, TITLE_CHARS, _TITLE)
        summary = fallback.line(config.summary, TITLE_CHARS, _TITLE)

        def build(text: str) -> bytes:
            card = {
                "title": title,
                "summary": summary,
                "text": text,
                "themeColor": _RED if fallback.texts.is_firing else _GREEN,
            }
            return json_body(_CARD | card)

        required = not (summary.strip() and title.strip())
        text, body = fallback.text_and_body(
            config.text, most, build, _TEXT, required=required, note=markdown_note
        )
        return WrittenPost(body, (title, text))
