"""Sends notifications to a channel of Discord."""

from __future__ import annotations

from typing import Final

from amfast.config.receivers.discord import DiscordConfig
from amfast.receivers.requests import Request, cut_to_chars, filled, json_body
from amfast.receivers.sender import Messenger
from amfast.receivers.texts import Texts

_CONTENT_CHARS: Final = 2000
_TITLE_CHARS: Final = 256
_DESCRIPTION_CHARS: Final = 4096
_RED: Final = 0x992D22
_GREEN: Final = 0x2ECC71


class Discord(Messenger[DiscordConfig]):
    """Posts to the webhook of one channel."""

    def request(self, texts: Texts) -> Request:
        config = self.config
        url = self.secret_url(config.webhook_url, config.webhook_url_file, "webhook_url_file")
        return _request(config, texts, url)


def _request(config: DiscordConfig, texts: Texts, url: str) -> Request:
    """Build the request, with the texts cut to Discord's limits."""
    embed = {
        "title": cut_to_chars(texts.text(config.title), _TITLE_CHARS),
        "description": cut_to_chars(texts.text(config.message), _DESCRIPTION_CHARS),
        "color": _RED if texts.is_firing else _GREEN,
    }
    message = {"content": cut_to_chars(texts.text(config.content), _CONTENT_CHARS), "embeds": [embed]}
    return Request(url, json_body(message | filled(username=config.username, avatar_url=config.avatar_url)))
