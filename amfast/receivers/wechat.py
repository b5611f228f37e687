"""Sends notifications as an application of WeChat Work."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any, Final

from amfast.config.receivers.common import default
from amfast.config.receivers.wechat import WechatConfig
from amfast.model.notification import FailureReason, NotifyError
from amfast.model.version import USER_AGENT
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.pager import Pager
from amfast.receivers.payload import check_status, members, shown
from amfast.receivers.requests import Request, below, cut_to_bytes, filled, json_body
from amfast.receivers.texts import Texts

_MESSAGE: Final = default("wechat.default.message")
_TOKEN_NS: Final = 2 * 3600 * 10**9
_BYTES: Final = 2048
"""The size limit of a message. WeChat cuts longer texts itself, but refuses longer Markdown."""

_BUSY: Final = -1
_TOO_OFTEN: Final = 45009
_TOO_OFTEN_S: Final = 60.0
_TOO_LONG: Final = (40058, 45002)
_BAD_TOKEN: Final = (40001, 40014, 42001)


class Wechat(Pager[WechatConfig]):
    """Posts as one application of a corporation."""

    _token = ""
    _token_ends_ns = 0

    async def page(self, fallback: FallbackTexts) -> None:
        config, notification = self.config, fallback.texts.notification
        if notification.now_ns >= self._token_ends_ns:
            self._token = await self._new_token(fallback.texts)
            self._token_ends_ns = notification.now_ns + _TOKEN_NS
        notification.secrets.add(self._token)
        url = below(config.api_url, "message/send", access_token=self._token)
        reply = await self._call(Request(url, json_body(message(config, fallback))))
        if reply.get("errcode") in _TOO_LONG:
            fallback.errors.append(str(refusal(reply)))
            reply = await self._call(Request(url, json_body(message(config, fallback, _BYTES))))
        if reply.get("errcode") in _BAD_TOKEN:
            self._token_ends_ns = 0
        if reply.get("errcode"):
            raise refusal(reply, retry_also=_BAD_TOKEN)

    async def _new_token(self, texts: Texts) -> str:
        config = self.config
        secret = self.secret(config.api_secret, config.api_secret_file, "api_secret_file")
        secret = texts.secret(secret, "api_secret")
        url = below(config.api_url, "gettoken", corpid=texts.text(config.corp_id), corpsecret=secret)
        reply = await self._call(Request(url, method="GET", headers={"User-Agent": USER_AGENT}))
        if not reply.get("access_token"):
            raise refusal(reply)
        return str(reply["access_token"])

    async def _call(self, request: Request) -> Mapping[str, Any]:
        """Make a request and return WeChat's reply. Raises NotifyError if the answer does not come from WeChat."""
        answer = await self.ask(request)
        check_status(answer, range(300, 500), secret_url=request.url)
        if not answer.body.lstrip().startswith(b"{"):
            raise NotifyError("the answer is not WeChat's", retry=True)
        return members(answer)


def message(config: WechatConfig, fallback: FallbackTexts, most: int | None = None) -> dict[str, Any]:
    """Build the message to post, with its text cut to ``most`` bytes if that is given."""
    text = fallback.text(config.message, _MESSAGE)
    content = {"content": text if most is None else cut_to_bytes(text, most)}
    is_markdown = config.message_type == "markdown"
    return {
        "text": {"content": ""} if is_markdown else content,
        **filled(
            touser=fallback.word(config.to_user),
            toparty=fallback.word(config.to_party),
            totag=fallback.word(config.to_tag),
            agentid=fallback.word(config.agent_id),
        ),
        "safe": "0",
        "msgtype": config.message_type,
        "markdown": content if is_markdown else {"content": ""},
    }


def refusal(reply: Mapping[str, Any], retry_also: Collection[int] = ()) -> NotifyError:
    """Convert an error reply of WeChat to a NotifyError."""
    code, why = reply.get("errcode"), shown(str(reply.get("errmsg", "no reason given")))
    reason: FailureReason = "authError" if code in _BAD_TOKEN else "clientError"
    if code == _TOO_OFTEN:
        reason = "rateLimited"
    return NotifyError(
        f"refused by WeChat: {why} (errcode {code})",
        retry=code in (_BUSY, _TOO_OFTEN, *retry_also),
        reason=reason,
        after_s=_TOO_OFTEN_S if code == _TOO_OFTEN else 0.0,
    )
