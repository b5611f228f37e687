"""Sends notifications to a channel of Discord."""

import re
from collections.abc import Iterable
from functools import lru_cache
from typing import Any, Final
from urllib.parse import urlsplit

from amfast.client.answers import Answer
from amfast.config.receivers.common import default
from amfast.config.receivers.discord import DiscordConfig
from amfast.receivers.chat import NOTICE_COLOR, NOTICE_TITLE, Chat, NoticeText
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.foreign_text import HIDING, LINK, MENTION, widening
from amfast.receivers.limits import Limit, markdown_note
from amfast.receivers.markups import MARKDOWN_MARKS, Markup, escaping
from amfast.receivers.pager import with_error_messages_only
from amfast.receivers.requests import Request, filled, json_body
from amfast.receivers.simplified import Simplified, differences

_TITLE: Final = default("discord.default.title")
_MESSAGE: Final = default("discord.default.message")
_COLOR: Final = default("discord.default.color")
_CONTENT: Final = Limit(DiscordConfig.notice_bytes)
_TITLE_CHARS: Final = 256
_DESCRIPTION: Final = Limit(4096, note=markdown_note)
_URLS_REMEMBERED: Final = 1000
_IN_SECONDS: Final = re.compile(r"/api/v(?:[89]|[1-9][0-9])/")
_OF_DISCORD: Final = re.compile(r"https://(?:\w+\.)?discord(?:app)?\.com/")
_MARKDOWN: Final = Markup(escaping(by_backslash=f"{MARKDOWN_MARKS}|[<>]"))
_COLORS: Final = {
    "red": 0x992D22,
    "green": 0x2ECC71,
    "grey": 0x95A5A6,
    "yellow": 0xF1C40F,
    "orange": 0xE67E22,
    "blue": 0x3498DB,
    "purple": 0x9B59B6,
}
_RGB: Final = re.compile(r"#[0-9a-f]{6}")


class Discord(Chat[DiscordConfig]):
    """Posts to the webhook of one channel."""

    defuse = widening("<", MENTION, "@(?=everyone|here)", LINK, HIDING)
    """Discord finds ``@everyone`` and ``@here`` even in a mail address."""

    async def page(self, fallback: FallbackTexts) -> None:
        await self._post(fallback, self._url(), message(self.config, fallback))

    def shown(self, fallback: FallbackTexts) -> Iterable[str]:
        post = message(self.config, fallback)
        (embed,) = post["embeds"]
        return post["content"], embed["title"], embed["description"]

    async def announce(self, fallback: FallbackTexts, notice: NoticeText) -> None:
        url = self._url()
        text = notice.fitted(_CONTENT, _MARKDOWN)
        # Discord shows both the content and the embed. An imitator may read only the content, if the messages have one.
        content = text if self.config.content and not _OF_DISCORD.match(url) else ""
        embed = {"title": NOTICE_TITLE, "description": text, "color": int(NOTICE_COLOR, 16)}
        await self._post(fallback, url, {"content": content, "embeds": [embed]})

    def _url(self) -> str:
        config = self.config
        return _confirmed(self.secret_url(config.webhook_url, config.webhook_url_file, "webhook_url_file"))

    async def _post(self, fallback: FallbackTexts, url: str, body: dict[str, Any]) -> None:
        """Post a message, and once more without the sender's name and picture if Discord refuses it."""
        sender = filled(username=self.config.username, avatar_url=self.config.avatar_url)
        await self.insist(
            fallback,
            Request(url, json_body(body | sender)),
            lambda: Simplified(Request(url, json_body(body)), differences(sender, {})),
        )

    async def ask(self, request: Request) -> Answer:
        """Make a request. From version 8 on ``Retry-After`` is in seconds, and the body's time is not needed."""
        answer = await super().ask(request)
        if "retry-after" in answer.headers and _IN_SECONDS.search(request.url):
            return with_error_messages_only(answer)
        return answer


@lru_cache(_URLS_REMEMBERED)
def _confirmed(url: str) -> str:
    """Add ``wait=true`` to a URL. Without it, Discord reports success also for a message that it does not save."""
    parts = urlsplit(url)
    query = [pair for pair in parts.query.split("&") if pair and not pair.startswith("wait=")]
    return parts._replace(query="&".join([*query, "wait=true"])).geturl()


def message(config: DiscordConfig, fallback: FallbackTexts) -> dict[str, Any]:
    """Build the message, with the texts fitted to Discord's limits."""
    title = fallback.line(config.title, _TITLE_CHARS, _TITLE)
    content = fallback.fitted(config.content, _CONTENT)
    required = not (title.strip() or content.strip())
    embed = {
        "title": title,
        "description": fallback.fitted(config.message, _DESCRIPTION, _MESSAGE, required=required),
        "color": _color(config, fallback),
    }
    return {"content": content, "embeds": [embed]}


def _color(config: DiscordConfig, fallback: FallbackTexts) -> int:
    """The configured colour, or that of the status if it is blank or invalid."""
    color = fallback.word(config.color or _COLOR).strip().lower()
    if color in _COLORS:
        return _COLORS[color]
    if _RGB.fullmatch(color):
        return int(color[1:], 16)
    if color:
        fallback.note(f"color is neither #RRGGBB nor one of {', '.join(_COLORS)}")
    return _COLORS["red" if fallback.texts.is_firing else "green"]
