"""The keys of ``msteams_configs``."""

from dataclasses import dataclass
from typing import ClassVar

from amfast.config.addresses import SECRET_URL
from amfast.config.kinds import PATH, TEMPLATE, Secret
from amfast.config.receivers.common import HttpIntegration, default
from amfast.config.receivers.service_urls import ServiceUrl
from amfast.config.schema import key
from amfast.model.hints import Hints, Status
from amfast.model.pace import Pace, Rate


@dataclass(frozen=True, slots=True)
class MsteamsConfig(HttpIntegration):
    """Posts to Microsoft Teams in the format of its retired connectors. Prefer `msteamsv2_configs`."""

    kind: ClassVar[str] = "msteams"
    service_url: ClassVar = ServiceUrl(
        r"[\w.-]+\.webhook\.office\.com|outlook\.office(?:365)?\.com", r"/webhook(?:b2)?/[^?]+"
    )
    notice_bytes: ClassVar = 12_000
    """Connectors have been reported to refuse cards from 14,000 bytes on."""
    default_timeout_s: ClassVar[float] = 130
    is_chat: ClassVar = True
    ONE_OF: ClassVar = (("webhook_url", "webhook_url_file"),)

    webhook_url: Secret | None = key(
        SECRET_URL, None, "Webhook of the channel.", excludes=("webhook_url_file",)
    )
    webhook_url_file: str = key(PATH, "", "File with the webhook.")
    title: str = key(TEMPLATE, default("msteams.default.title"), "Title.")
    summary: str = key(TEMPLATE, default("msteams.default.summary"), "Short form.")
    text: str = key(TEMPLATE, default("msteams.default.text"), "Text.")

    def audience_keys(self) -> tuple[str, ...]:
        return "webhook_url", "webhook_url_file"

    def pace(self) -> Pace:
        """This was the rate of a connector. The address of a workflow gets its own (``receivers/services.py``)."""
        return Pace((Rate(60, 30),), after_throttling=Rate(4, 1), has_pauses=True, lends_reserve=True)

    def hints(self) -> Hints:
        return Hints(
            "{webhook_url}",
            "{webhook_url}",
            "title, summary and text",
            ((Status(410), "the connector is gone: put a workflow into {address} of msteamsv2_configs"),),
        )
