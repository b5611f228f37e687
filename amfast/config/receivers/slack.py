"""The keys of ``slack_configs``."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import ClassVar, Final

from amfast.config.addresses import SECRET_URL, URL
from amfast.config.containers import TEXTS, BlockOf, ListOf, NullItem
from amfast.config.globals import global_of
from amfast.config.http import Authorization
from amfast.config.kinds import (
    BOOL,
    BOOL_OR_UNSET,
    GO_DURATION,
    PATH,
    SECRET,
    TEMPLATE,
    Secret,
    join,
    may_equal,
)
from amfast.config.receivers.common import HttpIntegration, default, with_http, with_inherited
from amfast.config.receivers.service_urls import ServiceUrl
from amfast.config.schema import Block, YamlCursor, key
from amfast.config.url import Url
from amfast.model.hints import Hints
from amfast.model.pace import Pace, Rate

_UPDATES_AT: Final = "https://slack.com/api/chat.postMessage"
_REFUSALS: Final = (
    ("not_in_channel", "invite the app to the channel, or change channel"),
    (
        "channel_not_found|user_not_found|is_archived|channel_denied|restricted_action|action_prohibited",
        "see channel, and who may post there",
    ),
    ("missing_scope", "{credentials} needs the scope chat:write"),
    (
        "invalid_auth|not_authed|token_revoked|token_expired|account_inactive|token_type|invalid_token",
        "see {credentials}",
    ),
    ("no_service|no_active_hooks|no_team|team_disabled", "the webhook is gone: put a new one into {address}"),
    ("message_not_found|cant_update_message|edit_window_closed", "see update_message"),
)
"""The words of the service, each with its hint."""


@dataclass(frozen=True, slots=True)
class SlackConfirm(Block):
    """A question before a button does something."""

    text: str = key(TEMPLATE, "", "The question.", required=True)
    title: str = key(TEMPLATE, "", "Title of the question.")
    ok_text: str = key(TEMPLATE, "", "Word for yes.")
    dismiss_text: str = key(TEMPLATE, "", "Word for no.")


@dataclass(frozen=True, slots=True)
class SlackAction(Block):
    """A button. With `url`, the keys `name`, `value` and `confirm` do not count."""

    ONE_OF: ClassVar = (("url", "name"),)

    type: str = key(TEMPLATE, "", "`button`.", required=True)
    text: str = key(TEMPLATE, "", "What the button says.", required=True)
    url: str = key(TEMPLATE, "", "Where it leads.")
    style: str = key(TEMPLATE, "", "How it looks.")
    name: str = key(TEMPLATE, "", "Name of the action.")
    value: str = key(TEMPLATE, "", "Value of the action.")
    confirm: SlackConfirm | None = key(BlockOf(lambda: SlackConfirm), None, "Question before the action.")

    def checked(self, cursor: YamlCursor) -> SlackAction:  # noqa: ARG002 - nothing more to report
        return replace(self, name="", value="", confirm=None) if self.url else self


@dataclass(frozen=True, slots=True)
class SlackField(Block):
    """A row of the table in a message."""

    title: str = key(TEMPLATE, "", "Title of the row.", required=True)
    value: str = key(TEMPLATE, "", "Text of the row.", required=True)
    short: bool | None = key(BOOL_OR_UNSET, None, "Whether it fits beside another; if unset, `short_fields`.")


@dataclass(frozen=True, slots=True)
class SlackConfig(HttpIntegration):
    """Posts to Slack, through an incoming webhook (`api_url`) or as an app (`app_token`)."""

    kind: ClassVar[str] = "slack"
    service_url: ClassVar = ServiceUrl(r"hooks\.slack(?:-gov)?\.com", r"/services/[^?]+")
    notice_bytes: ClassVar = 4000
    is_chat: ClassVar = True
    is_retried_on_429: ClassVar = True

    send_resolved: bool = key(BOOL, False, "Whether resolved alerts are notified.", shown=True)
    api_url: Secret | None = key(
        SECRET_URL,
        None,
        "Incoming webhook; without it and its file, the global ones.",
        excludes=("api_url_file", "app_token", "app_token_file"),
    )
    api_url_file: str = key(PATH, "", "File with the webhook.", excludes=("app_token", "app_token_file"))
    app_token: Secret | None = key(
        SECRET, None, "Token of an app; if nothing else is set, the global one.", excludes=("app_token_file",)
    )
    app_token_file: str = key(PATH, "", "File with the token.")
    app_url: Url | None = key(URL, None, "Where an app posts; if unset, `global.slack_app_url`.")
    channel: str = key(TEMPLATE, "", "Channel or user.")
    username: str = key(TEMPLATE, default("slack.default.username"), "Name of the sender.")
    color: str = key(TEMPLATE, default("slack.default.color"), "Colour beside the message.")
    title: str = key(TEMPLATE, default("slack.default.title"), "Title.")
    title_link: str = key(TEMPLATE, default("slack.default.titlelink"), "Where the title leads.")
    pretext: str = key(TEMPLATE, default("slack.default.pretext"), "Text above the message.")
    text: str = key(TEMPLATE, default("slack.default.text"), "Text.")
    message_text: str = key(TEMPLATE, "", "Text of the message itself, outside the attachment.")
    fields: tuple[SlackField, ...] = key(ListOf(BlockOf(lambda: SlackField), NullItem.IGNORED), (), "Table.")
    short_fields: bool = key(BOOL, False, "Whether rows of the table fit beside each other.", shown=True)
    footer: str = key(TEMPLATE, default("slack.default.footer"), "Text below the message.")
    fallback: str = key(TEMPLATE, default("slack.default.fallback"), "Text where there are no attachments.")
    callback_id: str = key(
        TEMPLATE, default("slack.default.callbackid"), "Name for actions to come back with."
    )
    icon_emoji: str = key(TEMPLATE, default("slack.default.iconemoji"), "Picture of the sender, by name.")
    icon_url: str = key(TEMPLATE, default("slack.default.iconurl"), "Picture of the sender, by URL.")
    image_url: str = key(TEMPLATE, "", "Large picture.")
    thumb_url: str = key(TEMPLATE, "", "Small picture.")
    link_names: bool = key(BOOL, False, "Whether names become links.", shown=True)
    mrkdwn_in: tuple[str, ...] = key(
        TEXTS, (), "Parts with markup; if unset, `fallback`, `pretext` and `text`."
    )
    actions: tuple[SlackAction, ...] = key(
        ListOf(BlockOf(lambda: SlackAction), NullItem.IGNORED), (), "Buttons."
    )
    update_message: bool = key(
        BOOL, False, f"Change the message instead of posting anew; needs an app that posts to {_UPDATES_AT}.",
        shown=True,
    )  # fmt: skip
    post_updates_to_thread: bool = key(
        BOOL, False, "Post later notifications of a group as replies to its first; needs such an app too."
    )
    timeout_ns: int = key(
        GO_DURATION,
        0,
        "Time limit of one attempt; with 0, 60s, and more for a slow server.",
        name="timeout",
        shown=True,
    )

    def audience_keys(self) -> tuple[str, ...]:
        return "api_url", "api_url_file", "channel"

    def destination_keys(self) -> tuple[str, ...]:
        """Slack counts for each channel. One URL may serve many, as older webhooks follow ``channel``."""
        is_app = self.http_config is not None and self.http_config.authorization is not None
        keys = "api_url", "api_url_file", "channel"
        return (*keys, "http_config") if is_app else keys

    def counted(self, texts: Sequence[str]) -> Sequence[str]:
        """A channel may be written with or without its ``#``."""
        return HttpIntegration.counted(self, [text.removeprefix("#") for text in texts])

    def pace(self) -> Pace:
        return Pace(after_throttling=Rate(1, 1), has_pauses=True)

    def hints(self) -> Hints:
        hints = Hints("{api_url}", "{api_url}", "title, text, fields and actions", _REFUSALS)
        if self.app_token or self.app_token_file:
            return hints._replace(address="app_url", credentials="{app_token}")
        return hints

    def checked(self, cursor: YamlCursor) -> SlackConfig:
        config = _as_app(_inherit(self, cursor), cursor)
        if config.app_url is None:
            cursor.refuse("must be set here or as global.slack_app_url", "app_url")
        elif not (config.api_url or config.api_url_file):
            cursor.refuse(
                "needs api_url or app_token, or a file with one, here or in global as slack_api_url or slack_app_token"
            )
        elif not may_equal(cursor, config.api_url, _UPDATES_AT):
            for name in ("update_message", "post_updates_to_thread"):
                if getattr(config, name):
                    cursor.refuse(f"needs {_UPDATES_AT} as api_url, or as app_url with an app_token", name)
        return config


def _inherit(written: SlackConfig, cursor: YamlCursor) -> SlackConfig:
    """A receiver with its own webhook or credentials is not the global app."""
    config = replace(written, app_url=written.app_url or global_of(cursor).slack_app_url)
    authorized = written.http_config is not None and written.http_config.authorization is not None
    if not (authorized or written.api_url or written.api_url_file):
        config = with_inherited(config, cursor, "app_token")
    return with_http(with_inherited(config, cursor, "api_url"), cursor)


def _as_app(config: SlackConfig, cursor: YamlCursor) -> SlackConfig:
    """If the receiver has the token of an app, use that, and send messages to ``app_url``."""
    http = config.http_config
    if http is None or config.app_url is None or not (config.app_token or config.app_token_file):
        return config
    if http.authorization is not None:
        cursor.refuse("authorization cannot be set beside the token of an app", "http_config")
    bearer = Authorization(
        credentials=config.app_token,
        credentials_file=join(cursor.walk.directory, config.app_token_file),
    )
    return replace(
        config, http_config=replace(http, authorization=bearer), api_url=Secret(config.app_url.reveal())
    )
