"""The keys of ``victorops_configs``."""

from dataclasses import dataclass, replace
from typing import ClassVar, Final

from amfast.config.addresses import URL
from amfast.config.containers import MapOf, Pairs
from amfast.config.globals import slashed
from amfast.config.kinds import PATH, SECRET, TEMPLATE, Secret
from amfast.config.receivers.common import HttpIntegration, default, with_http, with_secret
from amfast.config.schema import YamlCursor, key
from amfast.config.url import Url
from amfast.model.hints import Hints

_FIXED: Final = frozenset(
    {
        "routing_key", "message_type", "state_message", "entity_display_name", "monitoring_tool", "entity_id",
        "entity_state",
    }
)  # fmt: skip


@dataclass(frozen=True, slots=True)
class VictoropsConfig(HttpIntegration):
    """Opens and closes incidents at VictorOps (Splunk On-Call)."""

    kind: ClassVar[str] = "victorops"
    default_timeout_s: ClassVar[float] = 30
    kept_for_a_group: ClassVar = "incident"
    ringing_service: ClassVar = "VictorOps"
    known_words: ClassVar = {"message_type": ("INFO", "WARNING", "CRITICAL")}

    api_key: Secret | None = key(
        SECRET, None, "Key; without it and its file, the global ones.", excludes=("api_key_file",)
    )
    api_key_file: str = key(PATH, "", "File with the key.")
    api_url: Url | None = key(
        URL, None, "Where the API is; if unset, `global.victorops_api_url`.", shown=True
    )
    routing_key: str = key(TEMPLATE, "", "Team.", required=True, shown=True)
    message_type: str = key(TEMPLATE, "CRITICAL", "How bad it is.", shown=True)
    state_message: str = key(TEMPLATE, default("victorops.default.state_message"), "Text.", shown=True)
    entity_display_name: str = key(
        TEMPLATE, default("victorops.default.entity_display_name"), "Title.", shown=True
    )
    monitoring_tool: str = key(
        TEMPLATE, default("victorops.default.monitoring_tool"), "Name of the sender.", shown=True
    )
    custom_fields: Pairs = key(MapOf(TEMPLATE), (), "More fields.")

    def audience_keys(self) -> tuple[str, ...]:
        """The API key names the account."""
        return "api_url", "api_key", "api_key_file", "routing_key"

    def hints(self) -> Hints:
        return Hints(
            "api_url",
            "{api_key}",
            "routing_key, state_message and custom_fields",
        )

    def checked(self, cursor: YamlCursor) -> VictoropsConfig:
        for name, _ in self.custom_fields:
            if name in _FIXED:
                cursor.refuse(f"{name} is a field of its own", "custom_fields")
        config = replace(self, api_url=slashed(cursor, self.api_url, "victorops_api_url"))
        return with_http(with_secret(config, cursor, "api_key"), cursor)
