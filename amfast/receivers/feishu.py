"""Sends notifications through a custom robot of Feishu or Lark."""

import re
from collections.abc import Iterable, Mapping
from typing import ClassVar, Final

from amfast.config.receivers.robots import MARKDOWN_MESSAGE, FeishuConfig
from amfast.receivers import robot
from amfast.receivers.chat import NOTICE_TITLE, NoticeText, WrittenPost
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.limits import markdown_note
from amfast.receivers.markups import HTML_MARKS, MARKDOWN_MARKS, Markup, escaping
from amfast.receivers.requests import Request, json_body
from amfast.receivers.robot import Robot, RobotRefusal, is_refused, mentioned, signature, with_keyword
from amfast.receivers.texts import Texts

_BODY_BYTES: Final = 20_000
_BAD_REQUEST: Final = 9499
_BAD_CARD: Final = 11246
_WRONG_USER: Final = "mentions must be open IDs or user IDs of members of the group"
_MENTIONS: Final = (robot.WITHOUT_PEOPLE, robot.WITHOUT_EVERYBODY)
_MENTION: Final = re.compile(r"""<at\s+(?:id|user_id|email)=["']?([^\s"'<>]*+)[^<>]*+>[^<>]*+</at>""")
_MARKDOWN: Final = Markup(escaping(by_entity=f"{MARKDOWN_MARKS}|{HTML_MARKS}"))
"""The Markdown of a card has no backslashes, and takes entities in their place."""


class Feishu(Robot[FeishuConfig]):
    """Posts a card to one group. The card has version 1.0, which old clients show too."""

    service: ClassVar = "Feishu"
    refusals: ClassVar = (
        RobotRefusal((11232,), robot.TOO_OFTEN, "rateLimited"),
        RobotRefusal((), robot.TOO_OFTEN, "rateLimited", ("too many request", "frequency limit")),
        RobotRefusal((19021,), robot.WRONG_SIGNATURE, "authError"),
        RobotRefusal((19022,), robot.WRONG_ADDRESS, "authError"),
        RobotRefusal((19024,), robot.WRONG_KEYWORD, "authError"),
        RobotRefusal((19001, 19007), robot.WRONG_URL, "authError"),
        RobotRefusal(
            (_BAD_CARD,),
            _WRONG_USER,
            words=("user resource", "at user"),
            leave_out=(*_MENTIONS, robot.WITHOUT_TEXT),
            named_user=r"ErrorValue: ([^\s;]+)",
        ),
        RobotRefusal(
            (_BAD_REQUEST, _BAD_CARD),
            robot.WRONG_TEXT,
            leave_out=(robot.WITHOUT_IMAGES, robot.WITHOUT_TEXT, *_MENTIONS),
        ),
        RobotRefusal((), "Feishu is busy", "serverError", ("internal error",)),
    )

    def verdict(self, reply: Mapping[str, object]) -> tuple[object, object]:
        """Older servers confirm a delivery with ``StatusCode`` alone. Newer ones send it also with a refusal."""
        return reply.get("code", reply.get("StatusCode")), reply.get("msg", reply.get("StatusMessage"))

    def shown(self, fallback: FallbackTexts) -> Iterable[str]:
        return self._written(fallback, {}).shown

    def notice_request(self, url: str, notice: NoticeText, texts: Texts) -> Request:
        secret = self.signing_secret(self.config)
        signed = _signed(secret, texts) if secret else {}
        title = with_keyword(NOTICE_TITLE, self.config.keyword)
        body = notice.body(
            _BODY_BYTES, lambda text: _card(signed, title, "grey", text), _MARKDOWN, in_paragraphs=True
        )
        return Request(url, body)

    def request(self, url: str, fallback: FallbackTexts) -> Request:
        secret = self.signing_secret(self.config)
        return Request(url, self._written(fallback, _signed(secret, fallback.texts) if secret else {}).body)

    def _written(self, fallback: FallbackTexts, signed: Mapping[str, str]) -> WrittenPost:
        config = self.config
        title = self.title(fallback, config.keyword)
        color = "red" if fallback.texts.is_firing else "green"
        names = " ".join(f"<at id={user}></at>" for user in mentioned(fallback, config.mentions))

        def build(text: str) -> bytes:
            return _card(signed, title, color, _without_refused_parts(text, fallback), names)

        template = self.message(fallback)
        text, body = fallback.text_and_body(
            template, _BODY_BYTES, build, MARKDOWN_MESSAGE, required=True, note=markdown_note
        )
        return WrittenPost(body, (title, _without_refused_parts(text, fallback), names))


def _card(signed: Mapping[str, str], title: str, color: str, *contents: str) -> bytes:
    header = {"template": color, "title": {"tag": "plain_text", "content": title}}
    elements = [{"tag": "markdown", "content": content} for content in contents if content]
    return json_body({**signed, "msg_type": "interactive", "card": {"header": header, "elements": elements}})


def _without_refused_parts(text: str, fallback: FallbackTexts) -> str:
    """Take out the mentions that a template has written and Feishu has refused, and turn refused images into links."""
    left_out = fallback.texts.notification.kept
    if not left_out:
        return text
    if robot.WITHOUT_IMAGES in left_out:
        text = text.replace("![", "[")
    return _MENTION.sub(lambda tag: "" if is_refused(tag[1], fallback) else tag[0], text)


def _signed(secret: str, texts: Texts) -> dict[str, str]:
    """Return the present time and its signature. Time and secret are the key, and the signed text is empty."""
    now_s = texts.now.ns // 10**9
    sign = signature(f"{now_s}\n{secret}", "")
    texts.notification.secrets.add(sign)
    return {"timestamp": str(now_s), "sign": sign}
