"""Sends notifications through a custom robot of DingTalk."""

from collections.abc import Iterable
from typing import ClassVar, Final
from urllib.parse import urlencode, urlsplit, urlunsplit

from amfast.config.receivers.robots import EVERYBODY, MARKDOWN_MESSAGE, DingtalkConfig
from amfast.receivers import robot
from amfast.receivers.chat import NoticeText, WrittenPost
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.limits import markdown_note
from amfast.receivers.markups import WITHOUT_ESCAPES
from amfast.receivers.requests import Request, filled, json_body
from amfast.receivers.robot import Robot, RobotRefusal, mentioned, signature, with_keyword
from amfast.receivers.texts import Texts

_BODY_BYTES: Final = 20_000
_SECURITY: Final = (310000,)
"""All three security settings refuse with this code, and give their reason in English or in Chinese."""
_ONLY_OWNER: Final = "let everybody mention all in the settings of the group, or take all out of mentions"


class Dingtalk(Robot[DingtalkConfig]):
    """Posts Markdown to one group."""

    service: ClassVar = "DingTalk"
    refusals: ClassVar = (
        RobotRefusal((-1,), "DingTalk is busy", "serverError"),
        RobotRefusal((130101, 410100, 660026), robot.TOO_OFTEN, "rateLimited", after_s=60.0),
        RobotRefusal(_SECURITY, robot.WRONG_KEYWORD, "authError", ("keywords", "关键词")),
        RobotRefusal(_SECURITY, robot.WRONG_ADDRESS, "authError", ("whitelist", "白名单")),
        RobotRefusal(_SECURITY, robot.WRONG_SIGNATURE, "authError"),
        RobotRefusal((300001, 300005, 400013, 400101, 400102, 400106), robot.WRONG_URL, "authError"),
        RobotRefusal(
            (101002, 430101, 430102, 430103, 430104, 460101), robot.WRONG_TEXT, leave_out=[robot.WITHOUT_TEXT]
        ),
        RobotRefusal((450103,), _ONLY_OWNER, leave_out=(robot.WITHOUT_EVERYBODY, robot.WITHOUT_PEOPLE)),
    )

    def shown(self, fallback: FallbackTexts) -> Iterable[str]:
        return self._written(fallback).shown

    def notice_request(self, url: str, notice: NoticeText, texts: Texts) -> Request:
        keyword = self.config.keyword
        title = with_keyword(notice.headline(), keyword)  # Only the list of chats shows the title.

        def build(text: str) -> bytes:
            return json_body(
                {"msgtype": "markdown", "markdown": {"title": title, "text": with_keyword(text, keyword)}}
            )

        secret = self.signing_secret(self.config)
        body = notice.body(_BODY_BYTES, build, WITHOUT_ESCAPES, in_paragraphs=True)
        return Request(_signed(url, secret, texts) if secret else url, body)

    def request(self, url: str, fallback: FallbackTexts) -> Request:
        body = self._written(fallback).body
        secret = self.signing_secret(self.config)
        return Request(_signed(url, secret, fallback.texts) if secret else url, body)

    def _written(self, fallback: FallbackTexts) -> WrittenPost:
        config = self.config
        title = self.title(fallback, config.keyword)
        users = mentioned(fallback, config.mentions)
        mobiles = mentioned(fallback, config.mention_mobiles)
        ids = [user for user in users if user != EVERYBODY]
        numbers = [mobile for mobile in mobiles if mobile != EVERYBODY]
        at = filled(atMobiles=numbers, atUserIds=ids, isAtAll=EVERYBODY in (*users, *mobiles))
        # DingTalk notifies a mentioned user only if the text has the mention too.
        names = " ".join(f"@{person}" for person in (*numbers, *ids))

        def markdown(text: str) -> str:
            return "\n\n".join(filter(None, (f"#### {self.heading(title)}", text, names)))

        def build(text: str) -> bytes:
            message = {"msgtype": "markdown", "markdown": {"title": title, "text": markdown(text)}}
            return json_body(message | filled(at=at))

        text, body = fallback.text_and_body(
            self.message(fallback), _BODY_BYTES, build, MARKDOWN_MESSAGE, note=markdown_note
        )
        return WrittenPost(body, (markdown(text),))


def _signed(url: str, secret: str, texts: Texts) -> str:
    """Add the present time and its signature, which is valid for an hour, to the robot's URL."""
    now_ms = texts.now.ns // 10**6
    sign = signature(secret, f"{now_ms}\n{secret}")
    texts.notification.secrets.add(sign)
    parts = urlsplit(url)
    query = [
        pair for pair in parts.query.split("&") if pair.partition("=")[0] not in ("", "timestamp", "sign")
    ]
    return urlunsplit(
        parts._replace(query="&".join([*query, urlencode({"timestamp": now_ms, "sign": sign})]))
    )
