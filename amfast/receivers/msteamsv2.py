"""Sends notifications to a channel of Microsoft Teams through a workflow."""

from __future__ import annotations

from amfast.config.receivers.msteamsv2 import Msteamsv2Config
from amfast.receivers.requests import Request, json_body
from amfast.receivers.sender import Messenger
from amfast.receivers.texts import Texts


class Msteamsv2(Messenger[Msteamsv2Config]):
    """Posts to the workflow of one channel."""

    def request(self, texts: Texts) -> Request:
        config = self.config
        url = self.secret_url(config.webhook_url, config.webhook_url_file, "webhook_url_file")
        return _request(config, texts, url)


def _request(config: Msteamsv2Config, texts: Texts, url: str) -> Request:
    """Build the request with an adaptive card."""
    title = {
        "type": "TextBlock",
        "text": texts.text(config.title),
        "weight": "Bolder",
        "size": "Medium",
        "wrap": True,
        "style": "heading",
        "color": "Attention" if texts.is_firing else "Good",
    }
    card = {
        "$schema": "http://adaptivecards.io/schemas/adaptive-card.json",
        "type": "AdaptiveCard",
        "version": "1.2",
        "body": [title, {"type": "TextBlock", "text": texts.text(config.text), "wrap": True}],
        "msteams": {"width": "full"},
    }
    attachment = {
        "contentType": "application/vnd.microsoft.card.adaptive",
        "contentUrl": None,
        "content": card,
    }
    return Request(url, json_body({"type": "message", "attachments": [attachment]}))
