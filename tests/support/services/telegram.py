"""A mock of ``sendMessage`` in Telegram's Bot API.

Sources:

- core.telegram.org/bots/api: a text has 1 to 4,096 characters after its markup is parsed. The page does not say how an
  emoji counts; here it counts twice, as in the offsets of entities. The same page lists the tags and what must be
  escaped.
- core.telegram.org/bots/faq: one message a second for a chat, with short bursts, and 20 a minute for a group. The size
  of a burst is not published, so the 3 here is an assumption.
- tdlib/telegram-bot-api, issue 165: all links of a message may have about 9,500 bytes.
"""

from html.parser import HTMLParser

from tests.support.recording_server import Reply
from tests.support.services.base import (
    Call,
    Cause,
    Rate,
    Refusal,
    Service,
    as_json,
    utf16_units,
    whole_seconds,
)

_TAGS = ("b", "strong", "i", "em", "u", "ins", "s", "strike", "del", "a", "code", "pre", "blockquote")


def _refusal(cause: Cause, why: str) -> Refusal:
    return Refusal(
        cause, as_json(400, {"ok": False, "error_code": 400, "description": f"Bad Request: {why}"})
    )


class _Html(HTMLParser):
    def __init__(self, text: str) -> None:
        super().__init__()
        self.visible, self.links = "", ""
        self._open: list[str] = []
        self.feed(text)
        self.close()
        if self._open:
            raise _refusal("content", "can't parse entities: Can't find end tag")

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        if tag not in _TAGS:
            raise _refusal("content", "can't parse entities: Unsupported start tag")
        self._open.append(tag)
        self.links += dict(attrs).get("href") or ""

    def handle_endtag(self, tag: str) -> None:
        if not self._open or self._open.pop() != tag:
            raise _refusal("content", "can't parse entities: Unexpected end tag")

    def handle_data(self, data: str) -> None:
        self.visible += data


def _markdown(text: str, *, is_second: bool) -> tuple[str, str]:
    """Return the visible text and the links. Only escapes, emphasis and links are understood."""
    visible, links, chars = "", "", iter(text)
    for char in chars:
        if char == "\\":
            visible += next(chars, "")
        elif char == "]" and next(chars, "") == "(":
            links += "".join(iter(lambda: next(chars, ")"), ")"))
        elif is_second and char in "#+-={}.!()]":
            raise _refusal("content", f"can't parse entities: Character '{char}' is reserved")
        elif char not in "*_`[":
            visible += char
    return visible, links


class TelegramService(Service):
    """Telegram. A chat with a negative id is a group."""

    rates = (Rate(1, 1.0, burst=3), Rate(20, 60.0))

    def answer(self, call: Call) -> Reply:
        message = call.json()
        chat, mode, links = str(message.get("chat_id", "")), message.get("parse_mode"), ""
        text = message.get("text", "")
        if mode == "HTML":
            page = _Html(text)
            text, links = page.visible, page.links
        elif mode:
            text, links = _markdown(text, is_second=mode == "MarkdownV2")
        if not text.strip():
            raise _refusal("content", "message text is empty")
        if utf16_units(text.strip()) > 4096:
            raise _refusal("size", "message is too long")
        if len(links.encode()) > 9500:
            raise _refusal("size", "ENTITIES_TOO_LONG")
        self.keep_rate(chat, self.rates if chat.startswith("-") else self.rates[:1])
        self.arrive(chat, [text.strip()], message)
        result = {"message_id": len(self.arrived), "chat": {"id": int(chat)}, "text": text}
        return as_json(200, {"ok": True, "result": result})

    def too_often(self, wait_s: float) -> Reply:
        after_s = whole_seconds(wait_s)
        why = {
            "description": f"Too Many Requests: retry after {after_s}",
            "parameters": {"retry_after": after_s},
        }
        return as_json(429, {"ok": False, "error_code": 429, **why}, {"Retry-After": str(after_s)})
