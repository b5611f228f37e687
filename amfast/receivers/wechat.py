"""Sends notifications as an application of WeChat Work."""

import asyncio
import re
from collections.abc import Collection, Iterable, Mapping
from typing import Any, Final

from amfast.client.answers import Answer
from amfast.config.receivers.common import default
from amfast.config.receivers.wechat import WechatConfig
from amfast.model.notification import FailureReason, NotifyError
from amfast.model.version import USER_AGENT
from amfast.receivers.chat import Chat, NoticeText
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.foreign_text import without_markdown
from amfast.receivers.limits import Limit, markdown_note, utf8_bytes
from amfast.receivers.markups import PLAIN_WITH_TAGS, WITHOUT_ESCAPES
from amfast.receivers.payload import check_status, json_object, shown
from amfast.receivers.requests import Request, below, filled, json_body
from amfast.receivers.texts import Texts

_MESSAGE: Final = default("wechat.default.message")
_TOKEN_NS: Final = 2 * 3600 * 10**9
_TOKEN_SHARED_S: Final = 2.0
"""Notifications share a request for a token for this long. An older one may hang, so the next makes its own."""
_TEXT: Final = Limit(2048, utf8_bytes)
_MARKDOWN: Final = Limit(2048, utf8_bytes, markdown_note)
_RECIPIENTS: Final = {
    "to_user": ("touser", ("invaliduser", "unlicenseduser")),
    "to_party": ("toparty", ("invalidparty",)),
    "to_tag": ("totag", ("invalidtag",)),
}
"""For each key, the field of the message, and the fields in which a successful reply lists who gets nothing."""
_INVALID: Final = [name for _, lists in _RECIPIENTS.values() for name in lists]
_MAY_REFUSE: Final = re.compile(rb'errcode"(?!: ?0[,}])|invalid|unlicensed')
"""Only an answer that has this is worth parsing."""
_OF_A_PROXY: Final = range(300, 500)

_TOO_OFTEN: Final = 45009
_TOO_OFTEN_S: Final = 60.0
_BAD_TOKEN: Final = (40001, 40014, 42001)
_TRANSIENT: Final[Mapping[int, FailureReason]] = {
    -1: "serverError",
    _TOO_OFTEN: "rateLimited",
    45033: "rateLimited",
}
"""WeChat is busy, has got too many requests, or has got too many at the same time."""


class Wechat(Chat[WechatConfig]):
    """Posts as one application of a corporation."""

    defuse = without_markdown
    needs_body = True
    _token = ""
    _url = ""
    """Messages go to this address, which has the token."""
    _token_ends_ns = 0
    _token_asked_s = 0.0
    _token_lock: asyncio.Lock | None = None

    async def _renew_token(self, texts: Texts) -> None:
        """Ask for a token. The groups of an outage share one request, because WeChat blocks those who ask too often."""
        now_ns = texts.notification.now_ns
        now_s = asyncio.get_running_loop().time()
        if self._token_lock is None or now_s > self._token_asked_s + _TOKEN_SHARED_S:
            self._token_lock = asyncio.Lock()
            self._token_asked_s = now_s
        is_being_fetched = self._token_lock.locked()
        async with self._token_lock:
            if now_ns < self._token_ends_ns:
                return
            if is_being_fetched:
                # If each asked in turn, the last would send what was true long ago.
                raise NotifyError("no token: the request for one has failed", retry=True, suspect="explained")
            self._token = await self._new_token(texts)
            self._url = below(self.config.api_url, "message/send", access_token=self._token)
            self._token_ends_ns = now_ns + _TOKEN_NS

    async def page(self, fallback: FallbackTexts) -> None:
        await self._post(fallback, self.config.message_type, self._content(fallback))

    def _content(self, fallback: FallbackTexts) -> str:
        limit = _MARKDOWN if self.config.message_type == "markdown" else _TEXT
        return fallback.fitted(self.config.message, limit, _MESSAGE, required=True)

    def shown(self, fallback: FallbackTexts) -> Iterable[str]:
        return (self._content(fallback),)

    async def announce(self, fallback: FallbackTexts, notice: NoticeText) -> None:
        kind = self.config.message_type
        markup = WITHOUT_ESCAPES if kind == "markdown" else PLAIN_WITH_TAGS
        await self._post(fallback, kind, notice.fitted(_TEXT, markup))

    async def _post(self, fallback: FallbackTexts, message_type: str, text: str) -> None:
        notification = fallback.texts.notification
        if notification.now_ns >= self._token_ends_ns:
            await self._renew_token(fallback.texts)
        notification.secrets.add(self._token)
        body = _message(self.config, fallback, message_type, text)
        request = Request(self._url, json_body(body))
        answer = await self.ask(request)
        _check_origin(answer, request)
        if not _MAY_REFUSE.search(answer.body):
            return
        reply = json_object(answer)
        if reply.get("errcode") in _BAD_TOKEN:
            self._token_ends_ns = 0
        if reply.get("errcode"):
            raise refusal(reply, retry_also=_BAD_TOKEN)
        if any(map(reply.get, _INVALID)):
            _check_recipients(body, reply, fallback)

    async def _new_token(self, texts: Texts) -> str:
        config = self.config
        secret = self.secret(config.api_secret, config.api_secret_file, "api_secret_file")
        secret = texts.secret(secret, "api_secret")
        url = below(
            config.api_url, "gettoken", corpid=texts.needed(config.corp_id, "corp_id"), corpsecret=secret
        )
        request = Request(url, method="GET", headers={"User-Agent": USER_AGENT})
        try:
            answer = await self.ask(request)
            _check_origin(answer, request)
        except NotifyError as error:
            error.is_unanswered = error.may_have_arrived = False  # No message has left the node.
            raise
        reply = json_object(answer)
        if not reply.get("access_token"):
            raise refusal(reply)
        return str(reply["access_token"])


def _check_origin(answer: Answer, request: Request) -> None:
    """Raise NotifyError if the answer does not come from WeChat, which always has the status 200 and JSON."""
    check_status(answer, _OF_A_PROXY, secret_url=request.url)
    if not answer.body.lstrip().startswith(b"{"):
        raise NotifyError("the answer is not WeChat's", retry=True, suspect="other_service")


def _message(config: WechatConfig, fallback: FallbackTexts, message_type: str, text: str) -> dict[str, Any]:
    is_markdown = message_type == "markdown"
    content = {"content": text}
    return {
        "text": {"content": ""} if is_markdown else content,
        **filled(
            touser=fallback.word(config.to_user),
            toparty=fallback.word(config.to_party),
            totag=fallback.word(config.to_tag),
            agentid=fallback.word(config.agent_id),
        ),
        "safe": "0",
        "msgtype": message_type,
        "markdown": content if is_markdown else {"content": ""},
    }


def _check_recipients(body: Mapping[str, Any], reply: Mapping[str, Any], fallback: FallbackTexts) -> None:
    """Note the recipients who get nothing although WeChat reports success. Raises NotifyError if that is all."""
    missed = []
    is_delivered = False
    for key, (field, lists) in _RECIPIENTS.items():
        invalid = [
            name
            for list_name in lists
            if (names := reply.get(list_name))
            for name in str(names).lower().split("|")
        ]
        if invalid:
            missed.append(f"{key} {shown('|'.join(invalid))}")
        addressed = set(body.get(field, "").lower().split("|"))
        if addressed - {"", *invalid}:
            is_delivered = True
    text = (
        f"WeChat does not deliver to {', '.join(missed)}: unknown, unlicensed or hidden from the application"
    )
    if not is_delivered:
        raise NotifyError(text, retry=False, reason="clientError")
    fallback.note(text)


def refusal(reply: Mapping[str, Any], retry_also: Collection[int] = ()) -> NotifyError:
    """Convert an error reply of WeChat to a NotifyError."""
    code = reply.get("errcode")
    description = shown(str(reply.get("errmsg", "no reason given")))
    transient = _TRANSIENT.get(code) if isinstance(code, int) else None
    lasting: FailureReason = "authError" if code in _BAD_TOKEN else "clientError"
    return NotifyError(
        f"refused by WeChat: {description} (errcode {code})",
        retry=transient is not None or code in retry_also,
        reason=transient or lasting,
        after_s=_TOO_OFTEN_S if code == _TOO_OFTEN else 0.0,
    )
