"""The keys of ``msteamsv2_configs``."""

from dataclasses import dataclass, replace
from typing import ClassVar

from amfast.config.addresses import SECRET_URL
from amfast.config.globals import global_of
from amfast.config.kinds import PATH, TEMPLATE, Secret
from amfast.config.receivers.common import HttpIntegration, default, with_http
from amfast.config.receivers.service_urls import ServiceUrl
from amfast.config.schema import YamlCursor, key
from amfast.model.hints import Hints
from amfast.model.pace import Pace, Rate


@dataclass(frozen=True, slots=True)
class Msteamsv2Config(HttpIntegration):
    """Posts to a Microsoft Teams channel through a workflow. Takes the global `proxy_url` if it has none."""

    kind: ClassVar[str] = "msteamsv2"
    service_url: ClassVar = ServiceUrl(
        r"[\w.-]+\.logic\.azure\.\w+",
        r"/workflows/[^/?]+",
        telltale=r"(?i)^[^?]*(?:/workflows/[^/?]+/triggers/|/powerautomate/)",
    )
    default_timeout_s: ClassVar[float] = 130
    """A workflow may take 120 s."""
    is_chat: ClassVar = True
    ONE_OF: ClassVar = (("webhook_url", "webhook_url_file"),)

    webhook_url: Secret | None = key(
        SECRET_URL, None, "Webhook of the workflow.", excludes=("webhook_url_file",)
    )
    webhook_url_file: str = key(PATH, "", "File with the webhook.")
    title: str = key(TEMPLATE, default("msteamsv2.default.title"), "Title.")
    text: str = key(TEMPLATE, default("msteamsv2.default.text"), "Text.")

    def audience_keys(self) -> tuple[str, ...]:
        return "webhook_url", "webhook_url_file"

    def pace(self) -> Pace:
        """This is the Flow bot's rate. A workflow answers 202 beyond it too, and may then fail unseen."""
        return Pace((Rate(25, 300),), has_pauses=True)

    def hints(self) -> Hints:
        return Hints(
            "{webhook_url}",
            "{webhook_url}, with all of its query",
            "title and text",
            (("WorkflowTriggerIsNotEnabled", "turn on the workflow of {address}"),),
        )

    def checked(self, cursor: YamlCursor) -> Msteamsv2Config:
        config = with_http(self, cursor)
        own_http = self.http_config
        if own_http is None or own_http.proxy_url is not None:
            return config
        return replace(
            config, http_config=replace(own_http, proxy_url=global_of(cursor).http_config.proxy_url)
        )
