"""The keys of ``opsgenie_configs``."""

from dataclasses import dataclass, replace
from typing import ClassVar, Final

from amfast.config.addresses import URL
from amfast.config.containers import BlockOf, ListOf, MapOf, Pairs
from amfast.config.globals import slashed
from amfast.config.kinds import BOOL, PATH, SECRET_TEMPLATE, TEMPLATE, Secret
from amfast.config.receivers.common import HttpIntegration, default, with_http, with_secret
from amfast.config.schema import Block, YamlCursor, key
from amfast.config.template_marks import TEMPLATE_MARK
from amfast.config.url import Url
from amfast.model.hints import Hints, Status

_TYPES: Final = ("team", "teams", "user", "escalation", "schedule")


@dataclass(frozen=True, slots=True)
class OpsgenieResponder(Block):
    """Who is notified of an alert."""

    ONE_OF: ClassVar = (("id", "name", "username"),)

    id: str = key(TEMPLATE, "", "Id at Opsgenie.")
    name: str = key(TEMPLATE, "", "Name at Opsgenie.")
    username: str = key(TEMPLATE, "", "User name at Opsgenie.")
    type: str = key(TEMPLATE, "", f"One of {', '.join(_TYPES)}, or a template.")

    def checked(self, cursor: YamlCursor) -> OpsgenieResponder:
        if TEMPLATE_MARK in self.type:
            if problem := cursor.walk.template_problem(self.type):
                cursor.refuse(problem, "type")
        elif self.type.lower() not in _TYPES:
            cursor.refuse(f"expected one of {', '.join(_TYPES)}", "type")
        return self


@dataclass(frozen=True, slots=True)
class OpsgenieConfig(HttpIntegration):
    """Opens and closes alerts at Opsgenie."""

    kind: ClassVar[str] = "opsgenie"
    default_timeout_s: ClassVar[float] = 30
    kept_for_a_group: ClassVar = "alert"
    ringing_service: ClassVar = "Opsgenie"
    is_retried_on_429: ClassVar = True
    known_words: ClassVar = {"priority": ("P1", "P2", "P3", "P4", "P5")}

    api_key: Secret | None = key(
        SECRET_TEMPLATE,
        None,
        "Key; without it and its file, the global ones.",
        excludes=("api_key_file",),
    )
    api_key_file: str = key(PATH, "", "File with the key.")
    api_url: Url | None = key(URL, None, "Where the API is; if unset, `global.opsgenie_api_url`.")
    message: str = key(TEMPLATE, default("opsgenie.default.message"), "Title.")
    description: str = key(TEMPLATE, default("opsgenie.default.description"), "Text.")
    source: str = key(TEMPLATE, default("opsgenie.default.source"), "Where it comes from.")
    details: Pairs = key(MapOf(TEMPLATE), (), "More facts, beside the common labels.")
    entity: str = key(TEMPLATE, "", "What is affected.")
    responders: tuple[OpsgenieResponder, ...] = key(
        ListOf(BlockOf(lambda: OpsgenieResponder)), (), "Who is notified."
    )
    actions: str = key(TEMPLATE, "", "Comma-separated actions.")
    tags: str = key(TEMPLATE, "", "Comma-separated tags.")
    note: str = key(TEMPLATE, "", "A note.")
    priority: str = key(TEMPLATE, "", "`P1` to `P5`.")
    update_alerts: bool = key(BOOL, False, "Whether texts of an open alert are brought up to date.")

    def audience_keys(self) -> tuple[str, ...]:
        """A key belongs to an account, and often to one team."""
        return "api_url", "api_key", "api_key_file", "responders"

    def hints(self) -> Hints:
        return Hints(
            "api_url",
            "{api_key}, and api_url for an account in the EU",
            "message, priority, responders and details",
            (("Key format", "see {credentials}"), (Status(402), "see {credentials}")),
        )

    def checked(self, cursor: YamlCursor) -> OpsgenieConfig:
        config = replace(self, api_url=slashed(cursor, self.api_url, "opsgenie_api_url"))
        return with_http(with_secret(config, cursor, "api_key"), cursor)
