"""Sends notifications through a group robot of WeCom."""

import re
from collections.abc import Iterable
from typing import Any, ClassVar, Final

from amfast.config.receivers.robots import EVERYBODY, MARKDOWN_MESSAGE, TEXT_MESSAGE, WecomConfig
from amfast.receivers import robot
from amfast.receivers.chat import NoticeText
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.limits import Limit, markdown_note, utf8_bytes
from amfast.receivers.markups import PLAIN_WITH_TAGS, WITHOUT_ESCAPES
from amfast.receivers.requests import Request, filled, json_body
from amfast.receivers.robot import Robot, RobotRefusal, mentioned
from amfast.receivers.texts import Texts

_MARKDOWN_BYTES: Final = 4096
_TEXT_BYTES: Final = 2048
_COLOUR: Final = re.compile("</?font[^<>]*>")


class Wecom(Robot[WecomConfig]):
    """Posts Markdown or a text to one group. The key in the URL is all that protects such a robot."""

    service: ClassVar = "WeCom"
    refusals: ClassVar = (
        RobotRefusal((-1,), "WeCom is busy", "serverError"),
        RobotRefusal((45009,), robot.TOO_OFTEN, "rateLimited", after_s=60.0),
        RobotRefusal((45033,), robot.TOO_OFTEN, "rateLimited"),
        RobotRefusal((93000,), robot.WRONG_URL, "authError"),
        RobotRefusal((40058, 45002), robot.WRONG_TEXT, leave_out=[robot.WITHOUT_TEXT]),
    )

    def shown(self, fallback: FallbackTexts) -> Iterable[str]:
        # The title's colours are named "warning" and "info", which must not pass for severities that readers see.
        return (_COLOUR.sub("", self._content(fallback)["content"]),)

    def notice_request(self, url: str, notice: NoticeText, texts: Texts) -> Request:  # noqa: ARG002 - nothing is signed
        kind = self.config.message_type
        markup = WITHOUT_ESCAPES if kind == "markdown" else PLAIN_WITH_TAGS
        text = notice.fitted(Limit(_TEXT_BYTES, utf8_bytes), markup)
        return Request(url, json_body({"msgtype": kind, kind: {"content": text}}))

    def request(self, url: str, fallback: FallbackTexts) -> Request:
        kind = self.config.message_type
        return Request(url, json_body({"msgtype": kind, kind: self._content(fallback)}))

    def _content(self, fallback: FallbackTexts) -> dict[str, Any]:
        title = self.heading(self.title(fallback))
        users = mentioned(fallback, self.config.mentions)
        build = self._text if self.config.message_type == "text" else self._markdown
        return build(title, users, fallback)

    def _markdown(self, title: str, users: list[str], fallback: FallbackTexts) -> dict[str, Any]:
        if EVERYBODY in users:
            fallback.note("mentions: WeCom mentions all only with message_type: text")
        color = "warning" if fallback.texts.is_firing else "info"
        head = f'### <font color="{color}">{title}</font>\n'
        names = "".join(f"<@{user}>" for user in users if user != EVERYBODY)
        tail = f"\n{names}" if names else ""
        limit = Limit(_MARKDOWN_BYTES - utf8_bytes(head + tail), utf8_bytes, markdown_note)
        return {"content": head + fallback.fitted(self.message(fallback), limit, MARKDOWN_MESSAGE) + tail}

    def _text(self, title: str, users: list[str], fallback: FallbackTexts) -> dict[str, Any]:
        head = f"{title}\n"
        limit = Limit(_TEXT_BYTES - utf8_bytes(head), utf8_bytes)
        return filled(
            content=head + fallback.fitted(self.message(fallback), limit, TEXT_MESSAGE),
            mentioned_list=_as_listed(users),
            mentioned_mobile_list=_as_listed(mentioned(fallback, self.config.mention_mobiles)),
        )


def _as_listed(users: list[str]) -> list[str]:
    return ["@all" if user == EVERYBODY else user for user in users]
