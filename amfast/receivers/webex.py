"""Sends notifications to a room of Webex."""

from collections.abc import Iterable
from typing import Final

from amfast.config.receivers.common import default
from amfast.config.receivers.webex import WebexConfig
from amfast.receivers.chat import Chat, NoticeText
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.foreign_text import without_markdown
from amfast.receivers.limits import Limit, markdown_note, utf8_bytes
from amfast.receivers.markups import COMMONMARK
from amfast.receivers.pager import check_accepted
from amfast.receivers.requests import Request, address, filled, json_body
from amfast.receivers.simplified import Simplified

_MESSAGE: Final = default("webex.default.message")
_MARKDOWN: Final = Limit(7439, utf8_bytes, markdown_note)
_SHORTER: Final = Limit(3000, utf8_bytes, markdown_note)
"""A message that is refused follows once more at this size, because Markdown grows when Webex turns it into HTML."""


class Webex(Chat[WebexConfig]):
    """Posts to one room, or to the owner of the token."""

    defuse = without_markdown

    def shown(self, fallback: FallbackTexts) -> Iterable[str]:
        return (fallback.fitted(self.config.message, _MARKDOWN, _MESSAGE, required=True),)

    async def announce(self, fallback: FallbackTexts, notice: NoticeText) -> None:
        room = fallback.texts.needed(self.config.room_id, "room_id")
        body = filled(markdown=notice.fitted(_SHORTER, COMMONMARK, in_paragraphs=True), roomId=room)
        check_accepted(await self.ask(Request(address(self.config.api_url), json_body(body))))

    async def page(self, fallback: FallbackTexts) -> None:
        """Post the message. The credentials come from ``http_config``."""
        config = self.config
        room = filled(roomId=fallback.texts.needed(config.room_id, "room_id"))

        def request(limit: Limit) -> Request:
            markdown = fallback.fitted(config.message, limit, _MESSAGE, required=True)
            return Request(address(config.api_url), json_body({"markdown": markdown, **room}))

        await self.insist(
            fallback, request(_MARKDOWN), lambda: Simplified(request(_SHORTER), "with a shorter text")
        )
