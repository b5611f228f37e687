"""The keys of ``wechat_configs``."""

from dataclasses import dataclass, replace
from typing import ClassVar, Final

from amfast.config.addresses import URL
from amfast.config.globals import slashed
from amfast.config.kinds import BOOL, PATH, SECRET_TEMPLATE, TEMPLATE, Secret, Word
from amfast.config.receivers.common import HttpIntegration, default, listed, needed, with_http, with_secret
from amfast.config.schema import YamlCursor, key
from amfast.config.url import Url
from amfast.model.hints import Hints
from amfast.model.pace import Pace, Rate

_TYPE: Final = Word(("", "text", "markdown"))


@dataclass(frozen=True, slots=True)
class WechatConfig(HttpIntegration):
    """Sends a message through WeChat Work."""

    kind: ClassVar[str] = "wechat"
    is_chat: ClassVar = True
    is_retried_on_429: ClassVar = True

    send_resolved: bool = key(BOOL, False, "Whether resolved alerts are notified.", shown=True)
    api_secret: Secret | None = key(
        SECRET_TEMPLATE,
        None,
        "Secret; without it and its file, the global ones.",
        excludes=("api_secret_file",),
    )
    api_secret_file: str = key(PATH, "", "File with the secret.")
    corp_id: str = key(TEMPLATE, "", "Corporation; if unset, `global.wechat_api_corp_id`.")
    message: str = key(TEMPLATE, default("wechat.default.message"), "Text.")
    api_url: Url | None = key(URL, None, "Where the API is; if unset, `global.wechat_api_url`.")
    to_user: str = key(TEMPLATE, default("wechat.default.to_user"), "Users.")
    to_party: str = key(TEMPLATE, default("wechat.default.to_party"), "Departments.")
    to_tag: str = key(TEMPLATE, default("wechat.default.to_tag"), "Tags.")
    agent_id: str = key(TEMPLATE, default("wechat.default.agent_id"), "Application.")
    message_type: str = key(_TYPE, "text", "Form of the text.")

    def audience_keys(self) -> tuple[str, ...]:
        return "api_url", "corp_id", "agent_id", "to_user", "to_party", "to_tag"

    def audience(self) -> dict[str, object]:
        lists = {name: listed(text, "|") for name, text in self.recipients().items()}
        return HttpIntegration.audience(self) | {"to_user": (), "to_party": (), "to_tag": ()} | lists

    def destination_keys(self) -> tuple[str, ...]:
        """These name the application. Its limit is for each of the :meth:`recipients`."""
        return "api_url", "corp_id", "agent_id"

    def recipients(self) -> dict[str, str]:
        """The lists of recipients that are set, by their keys. If none is, the default templates have to name them."""
        lists = {"to_user": self.to_user, "to_party": self.to_party, "to_tag": self.to_tag}
        return {
            name: text for name, text in lists.items() if text != default(f"wechat.default.{name}")
        } or lists

    def pace(self) -> Pace:
        """WeChat drops further messages without an error."""
        return Pace((Rate(30, 60), Rate(1000, 3600)), has_pauses=True)

    def hints(self) -> Hints:
        return Hints(
            "api_url",
            "{api_secret} and corp_id",
            "message and message_type",
            (
                (r"errcode (40001|40091|41004)\b", "see {api_secret}"),
                (r"errcode (40013|41002)\b", "see corp_id"),
                (r"errcode (40056|41011|301002)\b", "see agent_id, which has to belong to {api_secret}"),
                (r"errcode (40003|60011|81013|82001)\b", "see to_user, to_party and to_tag"),
                (
                    r"errcode 60020\b",
                    "add this host's address to the trusted ones of agent_id, or see proxy_url in http_config",
                ),
            ),
        )

    def checked(self, cursor: YamlCursor) -> WechatConfig:
        config = with_secret(self, cursor, "api_secret")
        return with_http(
            replace(
                config,
                api_url=slashed(cursor, self.api_url, "wechat_api_url"),
                corp_id=needed(cursor, self.corp_id, "wechat_api_corp_id", "corp_id") or "",
                message_type=self.message_type or "text",
            ),
            cursor,
        )
