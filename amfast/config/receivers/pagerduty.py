"""The keys of ``pagerduty_configs``."""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from types import MappingProxyType
from typing import Any, ClassVar, Final

from amfast.config.addresses import URL
from amfast.config.containers import FREE_MAP, BlockOf, ListOf, NullItem
from amfast.config.kinds import GO_DURATION, PATH, SECRET_TEMPLATE, TEMPLATE, Secret
from amfast.config.receivers.common import HttpIntegration, needed, with_http
from amfast.config.receivers.inspection import Keys, among
from amfast.config.schema import Block, YamlCursor, key
from amfast.config.url import Url
from amfast.model.hints import FIXED_ADDRESS, Hints

_DETAILS: Final = {
    "firing": "{{ .Alerts.Firing | toJson }}",
    "resolved": "{{ .Alerts.Resolved | toJson }}",
    "num_firing": "{{ .Alerts.Firing | len }}",
    "num_resolved": "{{ .Alerts.Resolved | len }}",
}
_REFUSALS: Final = (
    ("'event_type' is missing", "this is API 1: use service_key, or take its address out of url"),
    ("routing.key|service.key", "set {credentials} to the integration key of a service"),
    ("severity", "severity has to be critical, error, warning or info"),
)
"""The words of the service, each with its hint."""
_ONLY_IN_API_2: Final = ("severity", "class", "component", "group", "source", "images", "links", "url")


@dataclass(frozen=True, slots=True)
class PagerdutyLink(Block):
    """A link in an incident."""

    href: str = key(TEMPLATE, "", "Where it leads.")
    text: str = key(TEMPLATE, "", "What it says.")


@dataclass(frozen=True, slots=True)
class PagerdutyImage(Block):
    """A picture in an incident."""

    src: str = key(TEMPLATE, "", "Where the picture is.")
    alt: str = key(TEMPLATE, "", "What to say in its place.")
    href: str = key(TEMPLATE, "", "Where it leads.")


@dataclass(frozen=True, slots=True)
class PagerdutyConfig(HttpIntegration):
    """Opens and closes incidents at PagerDuty. A service key means its events API 1, a routing key its API 2."""

    kind: ClassVar[str] = "pagerduty"
    default_timeout_s: ClassVar[float] = 30
    kept_for_a_group: ClassVar = "incident"
    ringing_service: ClassVar = "PagerDuty"
    is_retried_on_429: ClassVar = True
    known_words: ClassVar = {"severity": ("critical", "error", "warning", "info")}
    ONE_OF: ClassVar = (("service_key", "service_key_file", "routing_key", "routing_key_file"),)

    service_key: Secret | None = key(SECRET_TEMPLATE, None, "Key for API 1.", excludes=("service_key_file",))
    service_key_file: str = key(PATH, "", "File with the key for API 1.")
    routing_key: Secret | None = key(SECRET_TEMPLATE, None, "Key for API 2.", excludes=("routing_key_file",))
    routing_key_file: str = key(PATH, "", "File with the key for API 2.")
    url: Url | None = key(URL, None, "Where API 2 is; if unset, `global.pagerduty_url`.")
    client: str = key(TEMPLATE, '{{ template "pagerduty.default.client" . }}', "Name of the sender.")
    client_url: str = key(TEMPLATE, '{{ template "pagerduty.default.clientURL" . }}', "Link to the sender.")
    description: str = key(TEMPLATE, '{{ template "pagerduty.default.description" .}}', "What has happened.")
    details: Mapping[str, Any] | None = key(
        FREE_MAP, None, f"More facts, templates in their texts; {', '.join(_DETAILS)} are added if missing."
    )
    images: tuple[PagerdutyImage, ...] = key(
        ListOf(BlockOf(lambda: PagerdutyImage), NullItem.IGNORED), (), "Pictures."
    )
    links: tuple[PagerdutyLink, ...] = key(
        ListOf(BlockOf(lambda: PagerdutyLink), NullItem.IGNORED), (), "Links."
    )
    source: str = key(TEMPLATE, "", "What is affected; if unset, `client`.")
    severity: str = key(TEMPLATE, "", "How bad it is; if unset, `error`.")
    class_: str = key(TEMPLATE, "", "Class of what has happened.", name="class")
    component: str = key(TEMPLATE, "", "Part that is affected.")
    group: str = key(TEMPLATE, "", "Group of parts that is affected.")
    timeout_ns: int = key(
        GO_DURATION,
        0,
        "Time limit of one attempt; with 0, 30s, and more for a slow server.",
        name="timeout",
        shown=True,
    )

    def audience_keys(self) -> tuple[str, ...]:
        return "url", "service_key", "service_key_file", "routing_key", "routing_key_file"

    def hints(self) -> Hints:
        hints = Hints("url", "{routing_key}", "description, details, links and images", _REFUSALS)
        if self.service_key or self.service_key_file:
            return hints._replace(address=FIXED_ADDRESS, credentials="{service_key}")
        return hints

    def inspect(self, keys: Keys) -> None:
        if self.service_key or self.service_key_file:
            for setting in among(keys, *_ONLY_IN_API_2):
                setting.warn(
                    "has no effect beside service_key, as only API 2 knows it: use routing_key instead"
                )
            for setting in among(keys, "routing_key", "routing_key_file"):
                setting.warn("has no effect beside service_key: leave out one of them")

    def checked(self, cursor: YamlCursor) -> PagerdutyConfig:
        return with_http(
            replace(
                self,
                url=needed(cursor, self.url, "pagerduty_url", "url"),
                details=MappingProxyType({**_DETAILS, **(self.details or {})}),
                source=self.source or self.client,
            ),
            cursor,
        )
