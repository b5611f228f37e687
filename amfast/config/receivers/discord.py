"""The keys of ``discord_configs``."""

from dataclasses import dataclass
from typing import ClassVar

from amfast.config.addresses import SECRET_URL
from amfast.config.kinds import PATH, TEMPLATE, TEXT, Secret
from amfast.config.receivers.common import HttpIntegration, default
from amfast.config.receivers.service_urls import ServiceUrl
from amfast.config.schema import key
from amfast.model.hints import Hints
from amfast.model.pace import Pace, Rate


@dataclass(frozen=True, slots=True)
class DiscordConfig(HttpIntegration):
    """Posts to a Discord channel."""

    kind: ClassVar[str] = "discord"
    service_url: ClassVar = ServiceUrl(
        r"(?:\w+\.)?discord(?:app)?\.com",
        r"/api/(?:v\d+/)?webhooks/([^/?]+/[^/?]+)",
        r"/api/webhooks/\1",
        usual_host="discord.com",
        telltale=r"/api/(?:v\d+/)?webhooks/\d+/[^/?]+/slack(?:\?|$)",
        uncounted=("wait", "thread_id", "with_components"),
    )
    notice_bytes: ClassVar = 2000
    is_chat: ClassVar = True
    is_retried_on_429: ClassVar = True
    ONE_OF: ClassVar = (("webhook_url", "webhook_url_file"),)

    webhook_url: Secret | None = key(
        SECRET_URL, None, "Webhook of the channel.", excludes=("webhook_url_file",)
    )
    webhook_url_file: str = key(PATH, "", "File with the webhook.")
    content: str = key(TEMPLATE, "", "Text above the message.")
    title: str = key(TEMPLATE, default("discord.default.title"), "Title.")
    message: str = key(TEMPLATE, default("discord.default.message"), "Text.")
    # The default is not in the field, because amtool up to 0.35 could not read a status that prints the key.
    color: str = key(
        TEMPLATE,
        "",
        "Colour beside the message: `#RRGGBB`, `red`, `green`, `grey`, `yellow`, `orange`, `blue` or `purple`. "
        "If unset, the template `discord.default.color`. Alertmanager 0.35 rejects this key.",
    )
    username: str = key(TEXT, "", "Name of the sender.")
    avatar_url: str = key(TEXT, "", "Picture of the sender.")

    def audience_keys(self) -> tuple[str, ...]:
        return "webhook_url", "webhook_url_file"

    def destination_keys(self) -> tuple[str, ...]:
        return "webhook_url", "webhook_url_file"

    def pace(self) -> Pace:
        return Pace((Rate(30, 60),), after_throttling=Rate(5, 2), has_pauses=True, lends_reserve=True)

    def hints(self) -> Hints:
        return Hints(
            "{webhook_url}",
            "{webhook_url}",
            "title, message and content",
            (
                (
                    "Unknown Webhook|Invalid Webhook Token",
                    "the webhook is gone: put a new one into {address}",
                ),
                ("username", "see username"),
                ("avatar_url", "see avatar_url"),
                (
                    "thread_name or thread_id|Unknown Channel",
                    "a forum needs ?thread_id= at the end of {address}",
                ),
            ),
        )
