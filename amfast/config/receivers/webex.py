"""The keys of ``webex_configs``."""

from dataclasses import dataclass, replace
from typing import ClassVar

from amfast.config.addresses import URL
from amfast.config.kinds import TEMPLATE
from amfast.config.receivers.common import HttpIntegration, default, needed, with_http
from amfast.config.schema import YamlCursor, key
from amfast.config.url import Url
from amfast.model.hints import Hints
from amfast.model.pace import Pace


@dataclass(frozen=True, slots=True)
class WebexConfig(HttpIntegration):
    """Posts to a Webex room. The token of the bot is its own `http_config.authorization`."""

    kind: ClassVar[str] = "webex"
    is_chat: ClassVar = True
    is_retried_on_429: ClassVar = True

    api_url: Url | None = key(URL, None, "Where the API is; if unset, `global.webex_api_url`.")
    message: str = key(TEMPLATE, default("webex.default.message"), "Text.")
    room_id: str = key(TEMPLATE, "", "Room to post to.", required=True, shown=True)

    def audience_keys(self) -> tuple[str, ...]:
        return "api_url", "room_id"

    def pace(self) -> Pace:
        """Webex publishes no rate. Its ``Retry-After`` holds for all requests of a token."""
        return Pace(has_pauses=True)

    def hints(self) -> Hints:
        return Hints(
            "api_url",
            "authorization in http_config",
            "message",
            (("room", "see room_id, and whether the bot is a member"),),
        )

    def checked(self, cursor: YamlCursor) -> WebexConfig:
        if self.http_config is None or self.http_config.authorization is None:
            cursor.refuse("needs authorization of its own", "http_config")
        url = needed(cursor, self.api_url, "webex_api_url", "api_url")
        return with_http(replace(self, api_url=url), cursor)
