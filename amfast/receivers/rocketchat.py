"""Sends notifications to Rocket.Chat."""

import re
from collections.abc import Iterable
from copy import replace
from functools import cached_property
from typing import Any, Final
from urllib.parse import urlsplit

from amfast.client.answers import Answer
from amfast.config.headers import Header
from amfast.config.http import HttpConfig
from amfast.config.kinds import Secret
from amfast.config.receivers.common import default
from amfast.config.receivers.rocketchat import RocketchatConfig
from amfast.model.notification import NotifyError
from amfast.model.rate import Rate
from amfast.receivers.chat import Chat, NoticeText, shown_of_post
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.foreign_text import without_markdown
from amfast.receivers.limits import Limit, markdown_note, utf16_units
from amfast.receivers.markups import MARKDOWN_MARKS, Markup, escaping
from amfast.receivers.payload import body_text, check_status, json_object, server_time_s, shown
from amfast.receivers.requests import Request, address, cut_to_chars, filled, json_body

_TITLE: Final = default("rocketchat.default.title")
_TITLE_CHARS: Final = 1024
_MESSAGE: Final = Limit(RocketchatConfig.notice_bytes, utf16_units, markdown_note)
"""This is the default limit of a message. None is known for an attachment, so it applies only after a refusal."""
_SIZE_EXCEEDED: Final = b"error-message-size-exceeded"
_BAD_REQUEST: Final = 400
_UNAUTHORIZED: Final = 401
_TOO_LARGE: Final = 413
_TOO_MANY: Final = 429
_LIMIT: Final = re.compile(r"[1-9]\d{0,3}")
_RESET_MS: Final = re.compile(r"\d{13}")
_WAIT: Final = re.compile(rb"must wait (\d{1,9}) seconds")
"""Rocket.Chat sends no ``Retry-After``, but names the time in its error."""
_IN_ATTACHMENT: Final = Markup(escaping(by_backslash=MARKDOWN_MARKS))
"""Rocket.Chat escapes the HTML in an attachment by itself, before it reads the Markdown."""


class Rocketchat(Chat[RocketchatConfig]):
    """Posts to one channel or user."""

    defuse = without_markdown
    needs_body = True
    is_fitted = False

    async def page(self, fallback: FallbackTexts) -> None:
        url, http = self._endpoint
        post = message(self.config, fallback)
        answer = await self.ask(Request(url, json_body(post), config=http))
        if answer.status == _TOO_LARGE or (answer.status == _BAD_REQUEST and _SIZE_EXCEEDED in answer.body):
            post["attachments"][0]["text"] = fallback.fitted(self.config.text, _MESSAGE)
            fallback.note(f"refused at first as too large, with status {answer.status}")
            answer = await self.ask(Request(url, json_body(post), config=http))
        fallback.texts.notification.announced_rate = _announced_rate(answer)
        check(answer)

    def shown(self, fallback: FallbackTexts) -> Iterable[str]:
        return shown_of_post(message(self.config, fallback))

    async def announce(self, fallback: FallbackTexts, notice: NoticeText) -> None:
        config, word = self.config, fallback.word
        url, http = self._endpoint
        text = notice.fitted(_MESSAGE, _IN_ATTACHMENT, in_paragraphs=True)
        post = filled(
            channel=fallback.texts.needed(config.channel, "channel"),
            emoji=word(config.emoji),
            avatar=word(config.icon_url),
            attachments=[notice.attachment(text, word(config.title_link))],
        )
        answer = await self.ask(Request(url, json_body(post), config=http))
        fallback.texts.notification.announced_rate = _announced_rate(answer)
        check(answer)

    @cached_property
    def _endpoint(self) -> tuple[str, HttpConfig]:
        """The URL and the HTTP settings with the credentials."""
        config = self.config
        http = self._http_config
        # As secret headers of http_config, the credentials do not follow a redirect to another domain.
        credentials = (
            ("X-Auth-Token", _header(config.token, config.token_file)),
            ("X-User-Id", _header(config.token_id, config.token_id_file)),
        )
        http = replace(http, http_headers=(*(http.http_headers or ()), *credentials))
        return post_url(address(config.api_url)), http


def _announced_rate(answer: Answer) -> Rate | None:
    """Return the rate limit that the server names in every answer to a user who has one.

    Only the first answer of a period shows the period's length. The others have 0 for it.
    """
    limit = _LIMIT.fullmatch(answer.headers.get("x-ratelimit-limit", ""))
    if limit is None:
        return None
    messages = int(limit[0])
    now_s = server_time_s(answer)
    reset_ms = _RESET_MS.fullmatch(answer.headers.get("x-ratelimit-reset", ""))
    if reset_ms and now_s and answer.headers.get("x-ratelimit-remaining") == str(messages - 1):
        return Rate(messages, max(int(reset_ms[0]) // 1000 - now_s, 0))
    return Rate(messages, 0)


def _header(secret: Secret | None, file: str) -> Header:
    return Header(files=(file,)) if file else Header(secrets=(secret,))


def post_url(api_url: str) -> str:
    """Return the URL to which messages are posted."""
    parts = urlsplit(api_url)
    return parts._replace(path=f"{parts.path.rstrip('/')}/api/v1/chat.postMessage").geturl()


def message(config: RocketchatConfig, fallback: FallbackTexts) -> dict[str, Any]:
    """Build the message in the format of the API."""
    text, word = fallback.text, fallback.word
    fields = [
        {"short": config.short_fields if field.short is None else field.short}
        | filled(title=text(field.title), value=text(field.value))
        for field in config.fields
    ]
    actions = [
        {"type": "button"}
        | filled(text=text(action.text), url=word(action.url))
        | {"is_webview": False}
        | filled(msg=text(action.msg))
        | {"msg_in_chat_window": False}
        for action in config.actions
    ]
    attachment = filled(
        title=fallback.line(config.title, _TITLE_CHARS, _TITLE),
        title_link=word(config.title_link),
        text=text(config.text),
        image_url=word(config.image_url),
        thumb_url=word(config.thumb_url),
        color=word(config.color),
        fields=fields,
        actions=actions,
    )
    if not (attachment.get("title", "").strip() or attachment.get("text", "").strip() or fields):
        attachment["title"] = cut_to_chars(fallback.instead_of_blank(_TITLE), _TITLE_CHARS)
    # Rocket.Chat has no default channel, so a channel whose template fails ends the attempt.
    channel = fallback.texts.needed(config.channel, "channel")
    head = filled(
        channel=channel,
        text=fallback.fitted(config.message_text, _MESSAGE),
        emoji=word(config.emoji),
        avatar=word(config.icon_url),
    )
    return head | {"attachments": [attachment]}


def check(answer: Answer) -> None:
    """Raise NotifyError unless the message was accepted."""
    if answer.status == _UNAUTHORIZED:
        raise NotifyError("the token or the user's id was refused", retry=False, reason="authError")
    if answer.status == _TOO_MANY and (wait := _WAIT.search(answer.body)):
        answer = answer._replace(headers={"retry-after": wait[1].decode(), **answer.headers})
    check_status(answer)
    reply = json_object(answer)
    # The answer repeats the message before "success", which may therefore be lost when the answer is truncated.
    if reply.get("success") or (not reply and b'"message":{' in answer.body):
        return
    reason = shown(str(reply.get("error")) if reply else body_text(answer))
    raise NotifyError(f"Rocket.Chat refused the message: {reason}", retry=not reply, reason="clientError")
