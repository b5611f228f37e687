"""The keys of ``webhook_configs``."""

from dataclasses import dataclass
from typing import Any, ClassVar

from amfast.config.addresses import SECRET_TEMPLATE_URL
from amfast.config.containers import ANYTHING
from amfast.config.kinds import GO_DURATION, PATH, UINT, Secret
from amfast.config.receivers.common import HttpIntegration, with_http
from amfast.config.schema import YamlCursor, key
from amfast.model.hints import Hints


@dataclass(frozen=True, slots=True)
class WebhookConfig(HttpIntegration):
    """Posts a JSON object to a URL."""

    kind: ClassVar[str] = "webhook"
    may_keep_incidents: ClassVar = True
    default_timeout_s: ClassVar[float] = 130
    ONE_OF: ClassVar = (("url", "url_file"),)

    url: Secret | None = key(SECRET_TEMPLATE_URL, None, "Where to post.", excludes=("url_file",))
    url_file: str = key(PATH, "", "File with the URL.", shown=True)
    max_alerts: int = key(UINT, 0, "Alerts in one message; 0 for all.", shown=True)
    timeout_ns: int = key(
        GO_DURATION,
        0,
        "Time limit of one request; with 0, 130s, and more for a slow server.",
        name="timeout",
        shown=True,
    )
    payload: Any = key(ANYTHING, None, "JSON to post instead, with templates in its texts.")

    def audience_keys(self) -> tuple[str, ...]:
        return "url", "url_file"

    def hints(self) -> Hints:
        return Hints(
            "{url}", "basic_auth, authorization or oauth2 in http_config", "{url}, payload and max_alerts"
        )

    def checked(self, cursor: YamlCursor) -> WebhookConfig:
        return with_http(self, cursor)
