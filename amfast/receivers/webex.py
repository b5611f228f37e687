"""Sends notifications to a room of Webex."""

from __future__ import annotations

from typing import Final

from amfast.config.receivers.webex import WebexConfig
from amfast.receivers.requests import Request, address, cut_to_bytes, filled, json_body
from amfast.receivers.sender import Messenger
from amfast.receivers.texts import Texts

_MARKDOWN_BYTES: Final = 7439


class Webex(Messenger[WebexConfig]):
    """Posts to one room, or to the owner of the token."""

    def request(self, texts: Texts) -> Request:
        """Build the request. The credentials come from ``http_config``."""
        config = self.config
        markdown = cut_to_bytes(texts.text(config.message), _MARKDOWN_BYTES)
        message = {"markdown": markdown, **filled(roomId=texts.text(config.room_id))}
        return Request(address(config.api_url), json_body(message))
