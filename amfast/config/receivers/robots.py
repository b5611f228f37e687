"""The keys of ``dingtalk_configs``, ``feishu_configs`` and ``wecom_configs``, which stand in ``amfast.yml``."""

from dataclasses import dataclass, replace
from typing import ClassVar, Final

from amfast.config.addresses import SECRET_URL
from amfast.config.containers import ListOf
from amfast.config.kinds import PATH, SECRET, TEMPLATE, TEXT, Secret, Word
from amfast.config.receivers.common import HttpIntegration, default, with_http
from amfast.config.receivers.service_urls import ServiceUrl
from amfast.config.schema import YamlCursor, key
from amfast.model.pace import Pace, Rate

ROBOTS: Final = ("dingtalk", "feishu", "wecom")
"""The kinds that Alertmanager does not have, in the order in which they are built."""
EVERYBODY: Final = "all"
MARKDOWN_MESSAGE: Final = default("robot.default.markdown")
TEXT_MESSAGE: Final = default("robot.default.text")

_TEMPLATES: Final = ListOf(TEMPLATE)
_MOBILES: Final = "Mobile numbers of people to mention while alerts fire."


@dataclass(frozen=True, slots=True)
class RobotConfig(HttpIntegration):
    """The keys that the robots of all three services have."""

    is_chat: ClassVar = True
    ONE_OF: ClassVar = (("url", "url_file"),)

    url: Secret | None = key(SECRET_URL, None, "The robot's webhook, with its token.", excludes=("url_file",))
    url_file: str = key(PATH, "", "File with the webhook.")
    title: str = key(TEMPLATE, default("robot.default.title"), "First line of the message.")
    message: str = key(TEMPLATE, MARKDOWN_MESSAGE, "Text below the title.")
    mentions: tuple[str, ...] = key(
        _TEMPLATES,
        (),
        "IDs of users to mention while alerts fire, or `all`. Commas or spaces separate several.",
    )

    def audience_keys(self) -> tuple[str, ...]:
        return "url", "url_file"

    def destination_keys(self) -> tuple[str, ...]:
        return "url", "url_file"


@dataclass(frozen=True, slots=True)
class ProtectedRobotConfig(RobotConfig):
    """The keys of a robot that can demand a signature or a keyword."""

    secret: Secret | None = key(
        SECRET, None, "Secret with which requests are signed.", excludes=("secret_file",)
    )
    secret_file: str = key(PATH, "", "File with the secret.")
    keyword: str = key(TEXT, "", "One of the robot's keywords. It is put before each title that lacks it.")


@dataclass(frozen=True, slots=True)
class DingtalkConfig(ProtectedRobotConfig):
    """Posts to a group of DingTalk through a custom robot."""

    kind: ClassVar[str] = "dingtalk"
    service_url: ClassVar = ServiceUrl(
        r"oapi\.dingtalk\.com",
        r"/robot/send\?(?:.*&)?(access_token=[^&]*)",
        r"/robot/send?\1",
        uncounted=("timestamp", "sign"),
    )

    mention_mobiles: tuple[str, ...] = key(_TEMPLATES, (), _MOBILES)

    def pace(self) -> Pace:
        """DingTalk allows 20, and bans for ten minutes. Two are left for what a peer has sent and not reported yet."""
        return Pace((Rate(18, 60),), has_pauses=True)


@dataclass(frozen=True, slots=True)
class FeishuConfig(ProtectedRobotConfig):
    """Posts a card to a group of Feishu or Lark through a custom robot."""

    kind: ClassVar[str] = "feishu"
    service_url: ClassVar = ServiceUrl(
        r"open\.(?:feishu\.cn|larksuite\.com|larkoffice\.com)",
        r"/open-apis/bot/(?:v\d+/)?hook/([^/?]+)",
        r"/open-apis/bot/v2/hook/\1",
        usual_host="open.feishu.cn",
    )

    def pace(self) -> Pace:
        return Pace((Rate(100, 60),), after_throttling=Rate(5, 1), has_pauses=True)


@dataclass(frozen=True, slots=True)
class WecomConfig(RobotConfig):
    """Posts to a group of WeCom through a group robot."""

    kind: ClassVar[str] = "wecom"
    service_url: ClassVar = ServiceUrl(
        r"qyapi\.weixin\.qq\.com",
        r"/cgi-bin/webhook/send\?(?:.*&)?(key=[^&]*)",
        r"/cgi-bin/webhook/send?\1",
        uncounted=("debug",),
    )

    mention_mobiles: tuple[str, ...] = key(_TEMPLATES, (), f"{_MOBILES} Needs `message_type: text`.")
    message_type: str = key(
        Word(("markdown", "text"), "markdown"),
        "markdown",
        "With `text`, the default message is `robot.default.text`, and `all` can be mentioned.",
    )

    def pace(self) -> Pace:
        return Pace((Rate(20, 60),), has_pauses=True)

    def checked(self, cursor: YamlCursor) -> WecomConfig:
        if self.message_type == "text":
            message = self.message if "message" in cursor.values else TEXT_MESSAGE
            return with_http(replace(self, message=message), cursor)
        if self.mention_mobiles:
            cursor.refuse("WeCom takes mobile numbers only with message_type: text", "mention_mobiles")
        if EVERYBODY in self.mentions:
            cursor.refuse("WeCom mentions all only with message_type: text", "mentions")
        return with_http(self, cursor)
