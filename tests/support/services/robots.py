"""Mocks of the robots of DingTalk, Feishu and WeCom. Nearly all their refusals have the status 200.

Sources for DingTalk:

- help.dingtalk.io/open/development/custom-robots-send-group-messages: 20 messages a minute, and then none for 10
  minutes. The codes 310000, 400101, 400105, 410100 and 430101 are from copies of that page's table.
- help.dingtalk.io/open/dingstart/customize-robot-security-settings: keywords, and a signature valid for an hour.
- timonwong/prometheus-webhook-dingtalk, issue 30: 460101 above 20,000 bytes. The mock counts the whole body, which is
  the stricter reading.
- Answers that users have published: 450103 where only the owner of the group may mention all.

For Feishu:

- open.feishu.cn/document/client-docs/bot-v3/add-custom-bot: 100 messages a minute and 5 a second, a body of 20 KB,
  keywords, the signature, and the codes 9499, 11232, 19021 and 19024.
- Answers that users have published: 19001 for a wrong token, 11246 for a card that mentions an unknown user.
  That has two wordings, of which the newer one names the user (feiyu563/PrometheusAlert, issues 359 and 461).
- jxxghp/MoviePilot, issue 5818: an image in a card needs a key of Feishu, and a URL in its place is refused.

For WeCom:

- developer.work.weixin.qq.com/document/path/91770: 20 messages a minute, 4,096 bytes of Markdown, 2,048 of text, and
  the two ways to mention.
- dromara/domain-admin, issue 82: 40058 for a content that is too long. Published answers: 45009 and 93000.
"""

import base64
import hashlib
import hmac
import re
from collections.abc import Callable, Sequence

from tests.support.recording_server import Reply
from tests.support.services.base import Call, Cause, Rate, Refusal, Service, as_json
from tests.support.virtual import START_NS

GONE = "gone-0000"
"""No robot has this token."""
UNSAFE_LINK = "http://unsafe.example"
"""DingTalk refuses a text with this link."""
_HOUR_S = 3600


class RobotService(Service):
    """The robots of one service, one for each token. All have the same security settings.

    Signatures are checked against ``epoch_s`` plus the service's clock.
    """

    def __init__(
        self,
        now_s: Callable[[], float] | None = None,
        *,
        secret: str = "",
        keywords: Sequence[str] = (),
        epoch_s: float = START_NS / 1e9,
    ) -> None:
        super().__init__(now_s)
        self.secret = secret
        self.keywords = keywords
        self.epoch_s = epoch_s
        self.alerted: list[set[str]] = []
        """For each message that has arrived, whom it has alerted; ``all`` stands for everybody."""

    def is_recent(self, timestamp: object, per_second: int) -> bool:
        return str(timestamp).isdecimal() and (
            abs(int(str(timestamp)) / per_second - self.epoch_s - self.now_s()) <= _HOUR_S
        )

    def lacks_keyword(self, text: str) -> bool:
        return bool(self.keywords) and not any(word in text for word in self.keywords)


def _errcode(cause: Cause, code: int, text: str) -> Refusal:
    return Refusal(cause, as_json(200, {"errcode": code, "errmsg": text}))


def _hmac(key: str, text: str) -> str:
    return base64.b64encode(hmac.new(key.encode(), text.encode(), hashlib.sha256).digest()).decode()


class DingtalkService(RobotService):
    """DingTalk's ``/robot/send``."""

    rates = (Rate(20, 60.0),)
    may_mention_all = True
    _banned_until_s: dict[str, float] | None = None

    def answer(self, call: Call) -> Reply:
        token, message = call.query.get("access_token", GONE), call.json()
        if token == GONE:
            raise _errcode("auth", 400101, "access_token不存在")
        if self.secret:
            timestamp = call.query.get("timestamp")
            if not self.is_recent(timestamp, 1000):
                raise _errcode("auth", 310000, "invalid timestamp")
            if call.query.get("sign") != _hmac(self.secret, f"{timestamp}\n{self.secret}"):
                raise _errcode("auth", 310000, "sign not match")
        if len(call.body) > 20_000:
            raise _errcode("size", 460101, "message too long, exceed 20000 bytes")
        kind = message.get("msgtype")
        names = ("content", "content") if kind == "text" else ("title", "text")
        title, text = (message.get(kind, {}).get(name) for name in names)
        if kind not in ("markdown", "text") or not title or not text:
            raise _errcode("content", 400105, "不支持的消息类型")
        if self.lacks_keyword(text):
            raise _errcode("auth", 310000, "keywords not in content")
        if UNSAFE_LINK in text:
            raise _errcode("content", 430101, "含有不安全的外链")
        at = message.get("at", {})
        if at.get("isAtAll") and not self.may_mention_all:
            raise _errcode("content", 450103, "只有群主可以@全体成员")
        self._keep_rate_or_ban(token)
        named = {one for one in (*at.get("atMobiles", ()), *at.get("atUserIds", ())) if f"@{one}" in text}
        self.alerted.append(named | ({"all"} if at.get("isAtAll") is True else set()))
        self.arrive(token, [text], message)
        return as_json(200, {"errcode": 0, "errmsg": "ok"})

    def _keep_rate_or_ban(self, token: str) -> None:
        bans = self._banned_until_s = self._banned_until_s or {}
        if self.now_s() < bans.get(token, 0.0):
            raise Refusal("rate", self.too_often(0))
        try:
            self.keep_rate(token)
        except Refusal:
            bans[token] = self.now_s() + 600
            raise

    def too_often(self, _wait_s: float) -> Reply:
        return _errcode("rate", 410100, "发送速度太快而限流").reply


def _code(cause: Cause, code: int, text: str, status: int = 200) -> Refusal:
    return Refusal(cause, as_json(status, {"code": code, "data": {}, "msg": text}))


class FeishuService(RobotService):
    """Feishu's ``/open-apis/bot/v2/hook/TOKEN``. The users whose IDs begin with ``ou_`` exist."""

    rates = (Rate(5, 1.0), Rate(100, 60.0))
    unknown_user = "ErrMsg: there is an invalid user resource (at/person) in your card; ErrorValue: {}; "
    """The words of the refusal. The braces stand for the first user who does not exist."""

    def answer(self, call: Call) -> Reply:
        token, message = call.path.rpartition("/")[2], call.json()
        if token == GONE:
            raise _code("auth", 19001, "param invalid: incoming webhook access token invalid")
        if len(call.body) > 20_000:
            raise _code("size", 9499, "Bad Request", 400)
        timestamp = message.get("timestamp")
        if self.secret and not (
            self.is_recent(timestamp, 1) and message.get("sign") == _hmac(f"{timestamp}\n{self.secret}", "")
        ):
            raise _code(
                "auth", 19021, "sign match fail or timestamp is not within one hour from current time"
            )
        card = message.get("card", {})
        texts = [one.get("content") for one in card.get("elements", ())]
        is_text = message.get("msg_type") == "text"
        if is_text:
            texts = [message.get("content", {}).get("text")]
        if not (is_text or message.get("msg_type") == "interactive") or not texts or not all(texts):
            raise _code("content", 9499, "Bad Request", 400)
        title = card.get("header", {}).get("title", {}).get("content", "")
        # The documentation promises a search in titles and plain texts, but not in a card's Markdown.
        if self.lacks_keyword(texts[0] if is_text else title):
            raise _code("auth", 19024, "Key Words Not Found")
        users = set(re.findall(r"<at id=(.*?)></at>", "".join(texts)))
        if unknown := sorted(user for user in users if user != "all" and not user.startswith("ou_")):
            raise _code("content", 11246, self.unknown_user.format(unknown[0]))
        if re.search(r"!\[.*?\]\(http", "".join(texts)):
            raise _code("content", 11246, "ErrCode: 200570; ErrMsg: card contains invalid image keys; ")
        self.keep_rate(token)
        self.alerted.append(users)
        self.arrive(token, [title, *texts], message)
        return as_json(
            200, {"StatusCode": 0, "StatusMessage": "success", "code": 0, "data": {}, "msg": "success"}
        )

    def too_often(self, _wait_s: float) -> Reply:
        return _code("rate", 11232, "frequency limited").reply


class WecomService(RobotService):
    """WeCom's ``/cgi-bin/webhook/send``, which knows neither signatures nor keywords."""

    rates = (Rate(20, 60.0),)

    def answer(self, call: Call) -> Reply:
        token, message = call.query.get("key", GONE), call.json()
        if token == GONE:
            raise _errcode("auth", 93000, "invalid webhook url")
        kind = message.get("msgtype")
        if kind not in ("markdown", "text") or not (text := message.get(kind, {}).get("content")):
            raise _errcode("content", 40008, "invalid message type")
        if len(text.encode()) > (most := 4096 if kind == "markdown" else 2048):
            raise _errcode(
                "size", 40058, f"{kind}.content exceed max length {most}. invalid Request Parameter"
            )
        self.keep_rate(token)
        lists = message[kind] if kind == "text" else {}
        listed = [*lists.get("mentioned_list", ()), *lists.get("mentioned_mobile_list", ())]
        in_text = set(re.findall("<@(.*?)>", text)) - {"all"}
        self.alerted.append(in_text | {"all" if one == "@all" else one for one in listed if one != "all"})
        self.arrive(token, [text], message)
        return as_json(200, {"errcode": 0, "errmsg": "ok"})

    def too_often(self, _wait_s: float) -> Reply:
        return _errcode("rate", 45009, "api freq out of limit").reply


SERVICES = {"dingtalk": DingtalkService, "feishu": FeishuService, "wecom": WecomService}
_PATHS = {
    "dingtalk": "robot/send?access_token=",
    "feishu": "open-apis/bot/v2/hook/",
    "wecom": "cgi-bin/webhook/send?key=",
}


def robot_url(kind: str, token: str = "f00d-cafe-7531", server: str = "https://chat.invalid") -> str:
    """Return the webhook of a robot."""
    return f"{server}/{_PATHS[kind]}{token}"
