"""The keys of ``incidentio_configs``."""

from dataclasses import dataclass
from typing import ClassVar

from amfast.config.addresses import URL
from amfast.config.containers import BlockOf, MapOf, Pairs
from amfast.config.http import HttpConfig
from amfast.config.kinds import GO_DURATION, PATH, SECRET, TEMPLATE, UINT, Secret
from amfast.config.receivers.common import OWN_HTTP, HttpIntegration, with_http
from amfast.config.schema import YamlCursor, key
from amfast.config.url import Url
from amfast.model.hints import Hints


@dataclass(frozen=True, slots=True)
class IncidentioConfig(HttpIntegration):
    """Posts to incident.io. Files in its own `http_config` are relative to the working directory."""

    kind: ClassVar[str] = "incidentio"
    default_timeout_s: ClassVar[float] = 30
    kept_for_a_group: ClassVar = "alert"
    ringing_service: ClassVar = "incident.io"
    is_retried_on_429: ClassVar = True
    ONE_OF: ClassVar = (("url", "url_file"),)

    http_config: HttpConfig | None = key(BlockOf(lambda: HttpConfig), None, OWN_HTTP)
    url: Url | None = key(URL, None, "Where to post.", excludes=("url_file",), shown=True)
    url_file: str = key(PATH, "", "File with the URL.", shown=True)
    alert_source_token: Secret | None = key(
        SECRET, None, "Token of the alert source.", excludes=("alert_source_token_file",)
    )
    alert_source_token_file: str = key(PATH, "", "File with the token.")
    max_alerts: int = key(UINT, 0, "Alerts in one message; 0 for all.", shown=True)
    timeout_ns: int = key(
        GO_DURATION,
        0,
        "Time limit of one attempt; with 0, 30s, and more for a slow server.",
        name="timeout",
        shown=True,
    )
    metadata: Pairs = key(MapOf(TEMPLATE), (), "More facts, sent beside the alerts.")

    def audience_keys(self) -> tuple[str, ...]:
        return "url", "url_file"

    def hints(self) -> Hints:
        return Hints("{url}", "{alert_source_token}", "max_alerts")

    def checked(self, cursor: YamlCursor) -> IncidentioConfig:
        token = self.alert_source_token or self.alert_source_token_file
        if self.http_config is not None:
            if self.http_config.authorization is not None and token:
                cursor.refuse("authorization cannot be set beside alert_source_token", "http_config")
            elif self.http_config.authorization is None and not token:
                cursor.refuse(
                    "needs alert_source_token, alert_source_token_file or http_config.authorization"
                )
        return with_http(self, cursor)
