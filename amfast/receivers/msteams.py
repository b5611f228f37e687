"""Sends notifications to a channel of Microsoft Teams through a connector."""

from __future__ import annotations

from typing import Final

from amfast.config.receivers.msteams import MsteamsConfig
from amfast.receivers.requests import Request, json_body
from amfast.receivers.sender import Messenger
from amfast.receivers.texts import Texts

_RED: Final = "8C1A1A"
_GREEN: Final = "2DC72D"


class Msteams(Messenger[MsteamsConfig]):
    """Posts to the connector of one channel."""

    def request(self, texts: Texts) -> Request:
        config = self.config
        url = self.secret_url(config.webhook_url, config.webhook_url_file, "webhook_url_file")
        return _request(config, texts, url)


def _request(config: MsteamsConfig, texts: Texts, url: str) -> Request:
    """Build the request with a message card, the format of connectors."""
    card = {
        "@context": "http://schema.org/extensions",
        "type": "MessageCard",
        "title": texts.text(config.title),
        "summary": texts.text(config.summary),
        "text": texts.text(config.text),
        "themeColor": _RED if texts.is_firing else _GREEN,
    }
    return Request(url, json_body(card))
