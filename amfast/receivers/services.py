"""Recognises the service behind an address, because limits belong to the service and not to the key that names it.

For example, Discord takes Slack's format at ``…/webhooks/1/token/slack``. A ``slack_configs`` with that URL and a
``discord_configs`` with ``…/webhooks/1/token`` are one destination, with Discord's rate and Discord's size of a notice.
"""

from collections.abc import Sequence
from functools import lru_cache
from typing import Final

from amfast.config.receivers.common import (
    USER_KEYS,
    IntegrationBlock,
    block_of,
    declared_kinds,
    header_values,
    value_of,
)
from amfast.config.receivers.msteams import MsteamsConfig
from amfast.config.receivers.msteamsv2 import Msteamsv2Config
from amfast.config.receivers.service_urls import plain_url
from amfast.config.receivers.slack import SlackConfig
from amfast.config.receivers.webhook import WebhookConfig
from amfast.config.types import IntegrationConfig
from amfast.receivers.notifier import secrets_of

_ADDRESSES_REMEMBERED: Final = 1000
_TEAMS_CARD: Final = "application/vnd.microsoft.card"


@lru_cache(_ADDRESSES_REMEMBERED)
def kind_at(address: str) -> type[IntegrationBlock] | None:
    """The kind of the service that an address shows; None for an unknown server, and for a text that is no URL."""
    if (url := plain_url(address)) is not None:
        for kind in declared_kinds():
            if kind.service_url is not None and kind.service_url.fits(url):
                return kind
    return None


def service_behind(
    config: IntegrationConfig, texts: Sequence[str], login: Sequence[str]
) -> tuple[IntegrationConfig, Sequence[str]]:
    """The kind whose limits hold for an integration, and the texts by which it counts.

    ``texts`` are the values of the integration's ``destination_keys``, with their templates rendered. ``login``
    is what :func:`login_at_gateway` gives, and counts unless the address shows the service.
    """
    for text in texts:
        kind = kind_at(text)
        if kind is None or not _has_rate_of(kind, config):
            continue
        if kind is SlackConfig and isinstance(config, SlackConfig):
            return config, config.counted(texts)  # The channel counts too.
        service = kind()
        return service, service.counted([text])
    return config, [*config.counted(texts), *login]


def login_at_gateway(config: IntegrationConfig) -> list[str]:
    """What ``http_config`` tells a server that imitates a service's webhooks, which may keep teams apart by it."""
    if block_of(config.kind).service_url is None:
        return []
    users = [str(user) for key in USER_KEYS if (user := value_of(config, key))]
    secrets = sorted(secrets_of(value_of(config, "http_config")))
    return [*users, *secrets, *map(ascii, header_values(config).items())]


def _has_rate_of(kind: type[IntegrationBlock], config: IntegrationConfig) -> bool:
    """A workflow that gets no card may call or text somebody, and must not wait for the rate of a channel."""
    if kind is Msteamsv2Config:
        is_webhook_with_card = isinstance(config, WebhookConfig) and _TEAMS_CARD in str(config.payload)
        return is_webhook_with_card or isinstance(config, MsteamsConfig | Msteamsv2Config)
    return bool(kind().pace().rates) or kind is SlackConfig
