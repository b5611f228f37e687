"""Sends notifications through Pushover."""

import html
import re
from collections.abc import Mapping
from typing import Final

from amfast.client.answers import Answer
from amfast.config.receivers.common import default
from amfast.config.receivers.pushover import PushoverConfig
from amfast.model.notification import NotifyError
from amfast.model.version import USER_AGENT
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.limits import Limit, cut_html, html_note
from amfast.receivers.pager import Pager, with_error_messages_only
from amfast.receivers.payload import body_text, json_object, shown
from amfast.receivers.requests import Request, cut_to_chars, form_of
from amfast.receivers.simplified import Simplified, differences
from amfast.template.quoting import bytes_of

_URL: Final = "https://api.pushover.net/1/messages.json"
_QUERY_HEADERS: Final = {"User-Agent": USER_AGENT, "Content-Type": "text/plain"}
_FORM_HEADERS: Final = {"User-Agent": USER_AGENT, "Content-Type": "application/x-www-form-urlencoded"}
_TITLE_CHARS: Final = 250
_TEXT: Final = Limit(1024)
_HTML: Final = Limit(1024, note=html_note, cut=cut_html)
_ESCAPED: Final = Limit(1024, lambda text: len(html.escape(text)))
_URL_CHARS: Final = 512
_URL_TITLE_CHARS: Final = 100
_QUERY_CHARS_SURE: Final = 4000
"""Every server accepts a query of this length."""
_MESSAGE: Final = default("pushover.default.message")
PRIORITIES: Final = ("-2", "-1", "0", "1", "2")
_NO_DEVICES: Final = "no active devices"
_MAY_REFUSE: Final = re.compile(rb'"(?:info"|errors"|status": *0)')
"""Only an answer that has this is worth parsing."""
_RETRY_S: Final = 30
_EXPIRE_S: Final = 3 * 3600
_NS_PER_S: Final = 1_000_000_000

Fields = Mapping[str, str]


class Pushover(Pager[PushoverConfig]):
    """Notifies one user or group."""

    async def page(self, fallback: FallbackTexts) -> None:
        config = self.config
        secret = fallback.texts.secret
        token = secret(self.secret(config.token, config.token_file, "token_file"), "token")
        user = secret(self.secret(config.user_key, config.user_key_file, "user_key_file"), "user_key")
        message = {"token": token, "user": user, **fields(config, fallback)}
        query = form_of(message, bytes_of)
        first = Request(f"{_URL}?{query}", b"", headers=_QUERY_HEADERS)

        def simplified() -> Simplified:
            better = acceptable(message, fallback)
            if better == message and len(query) <= _QUERY_CHARS_SURE:
                return Simplified(first, "")
            form = form_of(better, bytes_of).encode()
            request = Request(_URL, form, headers=_FORM_HEADERS)
            return Simplified(request, differences(message, better) or "as a form")

        try:
            await self.insist(fallback, first, simplified)
        except NotifyError as error:
            # A 429 means that the month's quota is used up, and Pushover blocks the address of those who keep asking.
            error.retry &= not error.is_too_many
            raise

    async def ask(self, request: Request) -> Answer:
        """Make a request, and raise NotifyError if a 200 says that nobody gets the message."""
        answer = await super().ask(request)
        if answer.status != 200 or not _MAY_REFUSE.search(answer.body):  # noqa: PLR2004 - other codes are clear
            return answer
        reply = json_object(answer)
        if _NO_DEVICES in str(reply.get("info")):
            text = f"Pushover has {_NO_DEVICES} for user_key: sign in to its app, or renew the licence"
            raise NotifyError(text, retry=False, reason="clientError")
        if reply.get("status", 1) != 1:
            reason = shown(body_text(with_error_messages_only(answer)))
            raise NotifyError(f"Pushover refused the message: {reason}", retry=False, reason="clientError")
        return answer


def fields(config: PushoverConfig, fallback: FallbackTexts) -> Fields:
    """Build the fields of the message, except the token and the user key."""
    word = fallback.word
    message = {
        "title": fallback.line(config.title, _TITLE_CHARS),
        "message": _message(config, fallback).strip() or "(no details)",
        "url": cut_to_chars(word(config.url), _URL_CHARS),
        "url_title": fallback.line(config.url_title, _URL_TITLE_CHARS),
        "priority": fallback.loudness(config.priority),
        "retry": str(config.retry_ns // _NS_PER_S),
        "expire": str(config.expire_ns // _NS_PER_S),
        "device": word(config.device),
        "sound": fallback.loudness(config.sound),
    }
    if config.html:
        message["html"] = "1"
    if config.monospace:
        message["monospace"] = "1"
    if config.ttl_ns >= _NS_PER_S:
        message["ttl"] = str(config.ttl_ns // _NS_PER_S)
    return message


def _message(config: PushoverConfig, fallback: FallbackTexts) -> str:
    if not config.html:
        return fallback.fitted(config.message, _TEXT, _MESSAGE)
    try:
        return fallback.fitted_html(config.message, _HTML)
    except NotifyError as error:
        fallback.note(str(error))
        return html.escape(fallback.fitted(config.message, _ESCAPED, _MESSAGE))


def acceptable(message: Fields, fallback: FallbackTexts) -> Fields:
    """Return the message without what Pushover may refuse: invalid priorities and times, devices and sounds."""
    priority = message["priority"].strip()
    if priority not in PRIORITIES:
        priority = "2" if fallback.texts.as_listed().is_firing else "0"
    return {
        **message,
        "priority": priority,
        "retry": str(max(_RETRY_S, int(message["retry"]))),
        "expire": str(min(_EXPIRE_S, int(message["expire"]))),
        "device": "",
        "sound": "",
    }
