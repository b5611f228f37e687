"""Builds the integrations of a receiver."""

from collections.abc import Callable, Mapping
from importlib import import_module
from typing import Any, Final

from amfast.client.dial_metrics import CALLER
from amfast.client.http import HttpClient
from amfast.config.http import HttpConfig
from amfast.config.receivers import BUILT
from amfast.config.receivers.robots import ROBOTS
from amfast.config.remembered import remembered
from amfast.config.types import IntegrationConfig, Receiver
from amfast.model.errors import AmfastError
from amfast.model.notification import Integration, Notification
from amfast.receivers.default_timeout import DefaultTimeout
from amfast.receivers.file_retry import FileRetry
from amfast.receivers.hints import Hinted
from amfast.receivers.mail.client import MailClient
from amfast.receivers.notifier import files_of
from amfast.receivers.only_changes import OnlyChanges
from amfast.receivers.payload import Pause
from amfast.template.rendering import Renderer

Build = Callable[[Any, int, Any, Renderer, Pause], Integration]
"""The constructor of an integration.

It takes the configuration, its index among those of its kind in the receiver, the mail or HTTP client, the templates
and the pause.
"""

_INTEGRATIONS: Final[Mapping[str, Build]] = {
    kind: getattr(import_module(f"amfast.receivers.{kind}"), kind.capitalize()) for kind in (*BUILT, *ROBOTS)
}
"""The class of each kind, such as ``Slack`` of the module ``slack``."""


def build(
    receiver: Receiver, http: HttpClient, mail: MailClient, templates: Renderer, pause: Pause
) -> tuple[Integration, ...]:
    """Build a receiver's integrations, in order. Raises AmfastError when one of them could never send.

    ``pause`` is awaited in the midst of long work.
    """
    counts: dict[str, int] = {}
    built = []
    for config in receiver.integrations:
        index = counts.get(config.kind, 0)
        counts[config.kind] = index + 1
        http_config: HttpConfig | None = getattr(config, "http_config", None)
        client = mail if config.kind == "email" else http
        try:
            if http_config is not None:
                CALLER.set(config.kind)
                http.check(http_config)
            integration = _INTEGRATIONS[config.kind](config, index, client, templates, pause)
        except AmfastError as error:
            raise AmfastError(f"receiver {receiver.name!r}, {config.kind}[{index}]: {error}") from None
        if config.default_timeout_s and getattr(config, "timeout_ns", 0) <= 0:
            integration = DefaultTimeout(integration, config.default_timeout_s)
        if config.kind != "email":  # A mail server's refusal gets its hint where the conversation is known.
            integration = Hinted(integration, config)
        if receiver.extra.only_changes:
            integration = OnlyChanges(integration)
        files = files_needed(config)
        built.append(FileRetry(integration, files) if files else integration)
    return tuple(built)


@remembered
def files_needed(config: IntegrationConfig) -> tuple[str, ...]:
    """The paths of the files from which an integration takes values, each once."""
    return tuple(dict.fromkeys(files_of(config)))


def shown_text(config: IntegrationConfig, templates: Renderer, notification: Notification) -> str:
    """Return what readers of a channel would see of a message, for a stand-in that has no client to send with."""
    return _INTEGRATIONS[config.kind](config, 0, None, templates, _no_pause).shown_text(notification)


async def _no_pause() -> None:
    """Nothing awaits this, as nothing is sent."""
