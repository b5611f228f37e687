"""The keys of ``telegram_configs``."""

from dataclasses import dataclass, replace
from typing import ClassVar, Final

from amfast.config.addresses import URL
from amfast.config.kinds import BOOL, GO_DURATION, INT, PATH, SECRET, TEMPLATE, Secret, Word
from amfast.config.receivers.common import HttpIntegration, default, inherited, with_http, with_secret
from amfast.config.schema import YamlCursor, key
from amfast.config.url import Url
from amfast.model.hints import Hints
from amfast.model.pace import Pace, Rate

_PARSE_MODE: Final = Word(("", "Markdown", "MarkdownV2", "HTML"))


@dataclass(frozen=True, slots=True)
class TelegramConfig(HttpIntegration):
    """Sends a message as a Telegram bot."""

    kind: ClassVar[str] = "telegram"
    default_timeout_s: ClassVar[float] = 130
    """Telegram holds a message beyond its rate back, and delivers it late."""
    is_chat: ClassVar = True
    is_retried_on_429: ClassVar = True
    ONE_OF: ClassVar = (("chat_id", "chat_id_file"),)

    api_url: Url | None = key(URL, None, "Where the API is; if unset, `global.telegram_api_url`.", shown=True)
    bot_token: Secret | None = key(
        SECRET,
        None,
        "Token of the bot; without it and its file, the global ones.",
        excludes=("bot_token_file",),
    )
    bot_token_file: str = key(PATH, "", "File with the token.")
    chat_id: int = key(INT, 0, "Chat to send to; 0 counts as unset.", excludes=("chat_id_file",))
    chat_id_file: str = key(PATH, "", "File with the chat.")
    message_thread_id: int = key(INT, 0, "Topic of the chat.")
    message: str = key(TEMPLATE, default("telegram.default.message"), "Text.")
    disable_notifications: bool = key(BOOL, False, "Whether the message comes without a sound.")
    parse_mode: str = key(_PARSE_MODE, "HTML", "Markup of the text; empty for none.")
    timeout_ns: int = key(
        GO_DURATION, 0, "Time limit of one request; with 0, 130s, and more for a slow server.", name="timeout"
    )

    def audience_keys(self) -> tuple[str, ...]:
        return "api_url", "chat_id", "chat_id_file", "message_thread_id"

    def destination_keys(self) -> tuple[str, ...]:
        return "api_url", "bot_token", "bot_token_file", "chat_id", "chat_id_file"

    def pace(self) -> Pace:
        """Groups and channels, whose numbers are negative, have a limit for each minute too."""
        rates = () if self.chat_id > 0 else (Rate(20, 60),)
        return Pace(rates, after_throttling=Rate(1, 1), has_pauses=True, lends_reserve=True)

    def hints(self) -> Hints:
        return Hints(
            "api_url",
            "{bot_token}",
            "message and parse_mode",
            (
                ("Unauthorized|: Not Found", "see {bot_token}"),
                ("thread not found|TOPIC_", "see message_thread_id"),
                ("chat|Forbidden|rights|PEER_ID", "see {chat_id}, and whether the bot may write there"),
            ),
        )

    def checked(self, cursor: YamlCursor) -> TelegramConfig:
        config = replace(self, api_url=inherited(cursor, self.api_url, "telegram_api_url"))
        return with_http(with_secret(config, cursor, "bot_token"), cursor)
