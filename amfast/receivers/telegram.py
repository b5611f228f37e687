"""Sends notifications as a Telegram bot."""

import html
import re
from collections.abc import Callable, Iterable, Mapping
from copy import replace
from functools import cache, partial
from http import HTTPStatus
from typing import Any, Final

from amfast.client.answers import Answer
from amfast.config.receivers.common import default
from amfast.config.receivers.telegram import TelegramConfig
from amfast.model.notification import NotifyError
from amfast.receivers.chat import Chat, NoticeText
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.foreign_text import HIDING, LINK, MENTION, widening
from amfast.receivers.limits import (
    Limit,
    cut_html,
    html_note,
    markdown_note,
    utf8_bytes,
    utf16_units,
)
from amfast.receivers.markups import Markup, escaping
from amfast.receivers.notifier import text_in_file
from amfast.receivers.payload import json_object, reason_of, retry_after_s, shown
from amfast.receivers.requests import Request, address, filled, json_body
from amfast.receivers.simplified import differences, resent

_MESSAGE: Final = default("telegram.default.message")
_CHARS: Final = 4096
_BYTES_PER_CHAR: Final = 8
"""A text with its markup may have this many times more bytes than Telegram shows characters."""
_TAG: Final = re.compile(r"<[^<>]*>")
_MARKDOWN: Final = r"(?s)\\(.)|```(?:\w*\n)?(.*?)```|`([^`]*)`|\[([^\[\]]*)\]\([^()\s]*\)|"
"""This matches escapes, code and links. Its groups are what Telegram shows of them."""
_REQUESTS: Final = 6
"""An attempt makes one request as configured, and one more for each thing that Telegram can refuse."""
_BEGINS_OK: Final = re.compile(rb'\s*{\s*"ok"\s*:\s*true\b')
_TOO_LONG: Final = re.compile(rb"too[ _]long", re.IGNORECASE)
_BAD_MARKUP: Final = re.compile(r"entit(y|ies)|\bURL\b", re.IGNORECASE)
"""Telegram calls each piece of markup an entity, and names only the URL in some refusals of links."""
_NO_TOPIC: Final = re.compile("message thread not found|TOPIC_(CLOSED|DELETED)")
_WRONG_TOKEN: Final = (401, 404)
_BITS: Final = 64
"""Larger numbers in an answer are ignored."""
_MARKUPS: Final = {
    "": Markup(str, escapes_addresses=True),
    "HTML": Markup(partial(html.escape, quote=False), escapes_addresses=True),
    "Markdown": Markup(escaping(by_backslash=r"[_*`\[]"), escapes_addresses=True),
    "MarkdownV2": Markup(escaping(by_backslash=r"[-_*\[\]()~`>#+=|{}.!\\]"), escapes_addresses=True),
}
"""By parse mode, the escapes of a notice. Telegram looks for web addresses after it has removed them."""


class Telegram(Chat[TelegramConfig]):
    """Posts to one chat, or to one topic of it."""

    defuse = widening(MENTION, LINK, HIDING)
    needs_body = True

    async def page(self, fallback: FallbackTexts) -> None:
        await self._post(fallback, lambda config, count: message(config, fallback, count_markup=count))

    def shown(self, fallback: FallbackTexts) -> Iterable[str]:
        post = message(self.config, fallback)
        return (html.unescape(post["text"]) if post.get("parse_mode") == "HTML" else post["text"],)

    async def announce(self, fallback: FallbackTexts, notice: NoticeText) -> None:
        def build(config: TelegramConfig, _count_markup: bool) -> dict[str, str]:
            limit = _limit(config.parse_mode, count_markup=True)
            return _addressed(config, notice.fitted(limit, _MARKUPS[config.parse_mode]))

        await self._post(fallback, build)

    async def _post(
        self, fallback: FallbackTexts, build: Callable[[TelegramConfig, bool], dict[str, str]]
    ) -> None:
        """Post what ``build`` makes of the settings and of ``count_markup``, which a refusal may both change."""
        config = self.config
        token = self.secret(config.bot_token, config.bot_token_file, "bot_token_file")
        url = f"{address(config.api_url).rstrip('/')}/bot{token}/sendMessage"
        if config.chat_id_file:
            config = replace(config, chat_id=_chat_in_file(config.chat_id_file))
        count_markup = False
        body = build(config, count_markup)
        for _ in range(_REQUESTS):
            answer = await self.ask(Request(url, json_body(body)))
            if is_delivered(answer):
                return
            if config.parse_mode and not count_markup and _TOO_LONG.search(answer.body):
                count_markup = True  # Links have a limit of their own, which Telegram does not publish.
            elif (adjusted := accepted(config, json_object(answer))) != config:
                config = adjusted
            else:
                break
            refused, body = body, build(config, count_markup)
            fallback.note(resent(refusal(answer), differences(refused, body) or "again"))
        raise refusal(answer)


def _visible(text: str, parse_mode: str) -> int:
    """Count what Telegram shows of a text. An emoji counts twice, as in the offsets of Telegram's API."""
    if len(text) * 2 <= _CHARS:
        return len(text)  # The text fits however it is counted.
    if parse_mode == "HTML":
        shown_text = html.unescape(_TAG.sub("", text))
    else:
        marks = "[*_~|]" if parse_mode == "MarkdownV2" else "[*_]"
        shown_text = re.sub(_MARKDOWN + marks, r"\1\2\3\4", text)
    return max(utf16_units(shown_text), utf8_bytes(text) // _BYTES_PER_CHAR)


@cache
def _limit(parse_mode: str, *, count_markup: bool) -> Limit:
    if not parse_mode:
        return Limit(_CHARS, utf16_units)
    size = utf16_units if count_markup else lambda text: _visible(text, parse_mode)
    if parse_mode == "HTML":
        return Limit(_CHARS, size, html_note, cut_html)
    return Limit(_CHARS, size, markdown_note)


def message(config: TelegramConfig, fallback: FallbackTexts, *, count_markup: bool = False) -> dict[str, str]:
    """Build the message to post. Unless ``count_markup`` is set, only its visible characters count for the limit."""
    limit = _limit(config.parse_mode, count_markup=count_markup)
    if config.parse_mode == "HTML":
        try:
            text = fallback.fitted_html(config.message, limit, is_marked=True)
        except NotifyError as error:
            fallback.note(str(error))
            text = ""
        if not text or text.isspace():
            # Unlike HTML, plain text can show the part that was rendered, and the default text needs no escaping.
            return message(replace(config, parse_mode=""), fallback)
    else:
        text = fallback.fitted(config.message, limit, _MESSAGE, required=True)
    return _addressed(config, text)


def _addressed(config: TelegramConfig, text: str) -> dict[str, str]:
    options = filled(
        disable_notification="true" if config.disable_notifications else "",
        disable_web_page_preview="true",
        message_thread_id=str(config.message_thread_id or ""),
        parse_mode=config.parse_mode,
    )
    return {"chat_id": str(config.chat_id), **options, "text": text}


def is_delivered(answer: Answer) -> bool:
    """Return whether Telegram confirms the delivery. Its answer repeats the message, and so may be truncated."""
    return _BEGINS_OK.match(answer.body) is not None or json_object(answer).get("ok") is True


def accepted(config: TelegramConfig, refused: Mapping[str, Any]) -> TelegramConfig:
    """Return settings under which a refused message may be accepted, or the same settings if there are none."""
    description = str(refused.get("description"))
    if _BAD_MARKUP.search(description):
        return replace(config, parse_mode="")
    if "text is empty" in description or "must be non-empty" in description:
        # The text has nothing but markup.
        return replace(config, parse_mode="", message="")
    if _NO_TOPIC.search(description):
        return replace(config, message_thread_id=0)
    moved = _parameter(refused, "migrate_to_chat_id")
    return replace(config, chat_id=moved) if moved else config


def refusal(answer: Answer) -> NotifyError:
    """Return the error for a refusal. It always allows a retry, because an operator may fix the cause meanwhile."""
    reply = json_object(answer)
    code = reply.get("error_code", answer.status)
    description = shown(str(reply.get("description", f"status code {answer.status}, without a reason")))
    if code in _WRONG_TOKEN:
        description = f"{description} (is the bot's token right?)"
    reason = reason_of(code) if isinstance(code, int) else "other"
    after_s = _parameter(reply, "retry_after") or retry_after_s(answer)
    error = NotifyError(
        f"Telegram refused the message: {description}", retry=True, reason=reason, after_s=after_s
    )
    if "description" not in reply:
        error.status = answer.status
    error.is_ambiguous &= code != HTTPStatus.SERVICE_UNAVAILABLE
    return error


def _parameter(refused: Mapping[str, Any], name: str) -> int:
    """Return a numeric parameter of a refusal, or 0 if it is missing."""
    parameters = refused.get("parameters")
    value = parameters.get(name) if isinstance(parameters, dict) else None
    if isinstance(value, int) and value.bit_length() < _BITS:
        return value
    return 0


def _chat_in_file(path: str) -> int:
    text = text_in_file(path, "chat_id_file")
    try:
        return int(text)
    except ValueError:
        raise NotifyError(f"chat_id_file {path} must hold a number", retry=False) from None
