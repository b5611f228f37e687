"""A mock of the messages of an application in WeChat Work.

The source is developer.work.weixin.qq.com/document/path/90236:

- A text is truncated at 2,048 bytes, and Markdown must not be longer.
- Recipients who get nothing are listed in a successful reply. If that is all of them, the error is 81013.
- A member gets 30 messages a minute and 1,000 an hour from an application. More are dropped without an error.
"""

from tests.support.recording_server import Reply
from tests.support.services.base import Call, Rate, Refusal, Service, as_json

GONE = "gone"
"""This user has left the corporation."""
_TOKEN = "ACCESS"


def _reply(code: int, text: str, **more: object) -> Reply:
    return as_json(200, {"errcode": code, "errmsg": text, **more})


class WechatService(Service):
    """A corporation. The rates are kept for each user, department and tag, and a message needs room at all."""

    rates = (Rate(30, 60.0), Rate(1000, 3600.0))

    def answer(self, call: Call) -> Reply:
        if call.path.endswith("/gettoken"):
            return _reply(0, "ok", access_token=_TOKEN, expires_in=7200)
        if call.query.get("access_token") != _TOKEN:
            raise Refusal("auth", _reply(40014, "invalid access_token"))
        message = call.json()
        text = message[message["msgtype"]]["content"]
        if not text.strip():
            raise Refusal("content", _reply(44004, "empty content"))
        if message["msgtype"] == "markdown" and len(text.encode()) > 2048:
            raise Refusal("size", _reply(40058, "markdown.content exceed max length 2048"))
        users = message.get("touser", "").lower().split("|")
        named = [*users, message.get("toparty"), message.get("totag")]
        recipients = "|".join(one for one in named if one and one != GONE)
        if not recipients:
            raise Refusal("content", _reply(81013, "user & party & tag all invalid"))
        for field in ("touser", "toparty", "totag"):
            for name in filter(None, message.get(field, "").lower().split("|")):
                self.keep_rate(f"{field} {name}")
        self.arrive(recipients, [self.truncated(text, 2048, in_bytes=True)], message)
        return _reply(0, "ok", invaliduser=GONE if GONE in users else "")

    def too_often(self, _wait_s: float) -> Reply:
        return _reply(0, "ok")
