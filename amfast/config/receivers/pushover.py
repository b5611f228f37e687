"""The keys of ``pushover_configs``."""

from dataclasses import dataclass
from typing import ClassVar, Final

from amfast.config.kinds import BOOL, GO_DURATION_WITH_UNIT, PATH, SECRET_TEMPLATE, TEMPLATE, Secret
from amfast.config.receivers.common import HttpIntegration, default, listed
from amfast.config.receivers.inspection import Keys
from amfast.config.schema import key
from amfast.model.hints import FIXED_ADDRESS, Hints, Status
from amfast.model.pace import Pace

_MINUTE_NS: Final = 60 * 1_000_000_000
_RETRY_MIN_NS: Final = 30 * 10**9
_EXPIRE_MAX_NS: Final = 3 * 3600 * 10**9


@dataclass(frozen=True, slots=True)
class PushoverConfig(HttpIntegration):
    """Sends a message through Pushover."""

    kind: ClassVar[str] = "pushover"
    default_timeout_s: ClassVar[float] = 30
    """A repeat is a duplicate here, but Pushover allows only two connections."""
    known_words: ClassVar = {"priority": ("-2", "-1", "0", "1", "2")}
    ONE_OF: ClassVar = (("user_key", "user_key_file"), ("token", "token_file"))

    user_key: Secret | None = key(SECRET_TEMPLATE, None, "Who gets it.", excludes=("user_key_file",))
    user_key_file: str = key(PATH, "", "File with who gets it.")
    token: Secret | None = key(SECRET_TEMPLATE, None, "Token of the application.", excludes=("token_file",))
    token_file: str = key(PATH, "", "File with the token.")
    title: str = key(TEMPLATE, default("pushover.default.title"), "Title.")
    message: str = key(TEMPLATE, default("pushover.default.message"), "Text; an HTML template with `html`.")
    url: str = key(TEMPLATE, default("pushover.default.url"), "Link.")
    url_title: str = key(TEMPLATE, "", "What the link says.")
    device: str = key(TEMPLATE, "", "Device; if unset, all of them.")
    sound: str = key(TEMPLATE, "", "Sound; if unset, the user's choice.")
    priority: str = key(TEMPLATE, '{{ if eq .Status "firing" }}2{{ else }}0{{ end }}', "Priority, -2 to 2.")
    retry_ns: int = key(
        GO_DURATION_WITH_UNIT, _MINUTE_NS, "How often an emergency is repeated.", name="retry"
    )
    expire_ns: int = key(
        GO_DURATION_WITH_UNIT, 60 * _MINUTE_NS, "How long an emergency is repeated.", name="expire"
    )
    ttl_ns: int = key(GO_DURATION_WITH_UNIT, 0, "How long the message is kept; 0 for ever.", name="ttl")
    html: bool = key(BOOL, False, "Whether the text is HTML.", excludes=("monospace",))
    monospace: bool = key(BOOL, False, "Whether all letters are of one width.")

    def audience_keys(self) -> tuple[str, ...]:
        return "user_key", "user_key_file", "device"

    def audience(self) -> dict[str, object]:
        return HttpIntegration.audience(self) | {"device": listed(self.device, ",")}

    def destination_keys(self) -> tuple[str, ...]:
        """The limit is kept for each application and proxy, so that one whose requests hang holds up no other."""
        return "token", "token_file", "http_config.proxy_url"

    def pace(self) -> Pace:
        """Pushover blocks the address of a sender that opens more connections."""
        return Pace(concurrency=2)

    def hints(self) -> Hints:
        return Hints(
            FIXED_ADDRESS,
            "{token} and {user_key}",
            "message, priority, device and sound",
            (
                ("application token", "see {token}"),
                ("user (identifier|key)|no active devices", "see {user_key}"),
                (Status(429), "the account of {token} has used up its messages for the month"),
            ),
        )

    def inspect(self, keys: Keys) -> None:
        if "retry" in keys and self.retry_ns < _RETRY_MIN_NS:
            keys["retry"].warn("Pushover refuses less than 30s")
        if "expire" in keys and self.expire_ns > _EXPIRE_MAX_NS:
            keys["expire"].warn("Pushover refuses more than 3h")
