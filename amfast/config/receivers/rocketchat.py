"""The keys of ``rocketchat_configs``."""

from dataclasses import dataclass, replace
from typing import ClassVar

from amfast.config.addresses import URL
from amfast.config.containers import BlockOf, ListOf, NullItem
from amfast.config.globals import global_of
from amfast.config.kinds import BOOL, BOOL_OR_UNSET, PATH, SECRET_OR_EMPTY, TEMPLATE, TEXT, Secret
from amfast.config.receivers.common import HttpIntegration, default, with_http, with_secret
from amfast.config.receivers.service_urls import ServiceUrl
from amfast.config.schema import Block, YamlCursor, key
from amfast.config.url import Url
from amfast.model.hints import Hints
from amfast.model.pace import Pace


@dataclass(frozen=True, slots=True)
class RocketchatField(Block):
    """A row of the table in a message."""

    short: bool | None = key(
        BOOL_OR_UNSET, None, "Whether it fits beside another; if unset, `short_fields`.", shown=True
    )
    title: str = key(TEMPLATE, "", "Title of the row.", shown=True)
    value: str = key(TEMPLATE, "", "Text of the row.", shown=True)


@dataclass(frozen=True, slots=True)
class RocketchatAction(Block):
    """A button. Only `text`, `url` and `msg` are sent."""

    type: str = key(TEXT, "", "Has no effect: it is a button.", shown=True)
    text: str = key(TEMPLATE, "", "What the button says.", shown=True)
    url: str = key(TEMPLATE, "", "Where it leads.", shown=True)
    imageurl: str = key(TEXT, "", "Has no effect.", shown=True)
    iswebview: bool = key(BOOL, False, "Has no effect.", shown=True)
    webviewheightratio: str = key(TEXT, "", "Has no effect.", shown=True)
    msg: str = key(TEMPLATE, "", "What it writes into the chat.", shown=True)
    msginchatwindow: bool = key(BOOL, False, "Has no effect.", shown=True)
    msgprocessingtype: str = key(TEXT, "", "Has no effect.", shown=True)


@dataclass(frozen=True, slots=True)
class RocketchatConfig(HttpIntegration):
    """Posts to Rocket.Chat."""

    kind: ClassVar[str] = "rocketchat"
    service_url: ClassVar = ServiceUrl("", telltale=r"/hooks/\w{17,24}/\w{48}$")
    notice_bytes: ClassVar = 5000
    is_chat: ClassVar = True

    send_resolved: bool = key(BOOL, False, "Whether resolved alerts are notified.", shown=True)
    api_url: Url | None = key(URL, None, "Where the API is; if unset, `global.rocketchat_api_url`.")
    token_id: Secret | None = key(
        SECRET_OR_EMPTY, None, "User; without it and its file, the global ones.", excludes=("token_id_file",)
    )
    token_id_file: str = key(PATH, "", "File with the user.")
    token: Secret | None = key(
        SECRET_OR_EMPTY, None, "Token; without it and its file, the global ones.", excludes=("token_file",)
    )
    token_file: str = key(PATH, "", "File with the token.")
    channel: str = key(TEMPLATE, "", "Channel or user.")
    color: str = key(
        TEMPLATE, '{{ if eq .Status "firing" }}red{{ else }}green{{ end }}', "Colour beside the message."
    )
    title: str = key(TEMPLATE, default("rocketchat.default.title"), "Title.")
    title_link: str = key(TEMPLATE, default("rocketchat.default.titlelink"), "Where the title leads.")
    text: str = key(TEMPLATE, default("rocketchat.default.text"), "Text.")
    message_text: str = key(TEMPLATE, "", "Text outside the attachment, which push notifications show.")
    fields: tuple[RocketchatField, ...] = key(
        ListOf(BlockOf(lambda: RocketchatField), NullItem.IGNORED), (), "Table."
    )
    short_fields: bool = key(BOOL, False, "Whether rows of the table fit beside each other.", shown=True)
    emoji: str = key(TEMPLATE, default("rocketchat.default.emoji"), "Picture of the sender, by name.")
    icon_url: str = key(TEMPLATE, default("rocketchat.default.iconurl"), "Picture of the sender, by URL.")
    image_url: str = key(TEMPLATE, "", "Large picture.")
    thumb_url: str = key(TEMPLATE, "", "Small picture.")
    link_names: bool = key(BOOL, False, "Whether names become links.", shown=True)
    actions: tuple[RocketchatAction, ...] = key(
        ListOf(BlockOf(lambda: RocketchatAction), NullItem.IGNORED), (), "Buttons."
    )

    def audience_keys(self) -> tuple[str, ...]:
        return "api_url", "channel"

    def destination_keys(self) -> tuple[str, ...]:
        """The server counts by the client's address, so all users of a node share one rate limit."""
        return ("api_url",)

    def pace(self) -> Pace:
        """The rate is a setting of the server, and some roles have none. A refusal lasts up to a minute."""
        return Pace(is_announced=True, has_pauses=True, lends_reserve=True)

    def hints(self) -> Hints:
        return Hints(
            "api_url",
            "{token} and {token_id}",
            "title, text, fields and actions",
            (("channel|room|not-allowed", "see channel, and who may post there"),),
        )

    def checked(self, cursor: YamlCursor) -> RocketchatConfig:
        config = replace(self, api_url=self.api_url or global_of(cursor).rocketchat_api_url)
        return with_http(with_secret(with_secret(config, cursor, "token"), cursor, "token_id"), cursor)
