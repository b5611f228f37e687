"""Finds the destination of an integration from the keys that its kind names."""

import hashlib
import math
import re
from collections.abc import Callable, Iterator, Sequence
from copy import replace
from functools import partial
from typing import Final

from amfast.config.http import HttpConfig
from amfast.config.integration_digests import address_templates, login_digest, service_digest
from amfast.config.kinds import Secret
from amfast.config.receivers.common import value_of
from amfast.config.receivers.slack import SlackConfig
from amfast.config.receivers.telegram import TelegramConfig
from amfast.config.receivers.wechat import WechatConfig
from amfast.config.template_marks import TEMPLATE_MARK
from amfast.config.types import IntegrationConfig, Receiver
from amfast.config.url import Url
from amfast.model.news import MessageListing
from amfast.model.notification import Notification, NotifyError
from amfast.model.pace import ChannelOf, Destination, DestinationOf, Pace, Rate, TemplatedAddress
from amfast.receivers.notifier import secrets_of, text_in_file
from amfast.receivers.services import login_at_gateway, service_behind
from amfast.receivers.slack import is_edit
from amfast.template.data import data_of
from amfast.template.errors import TemplateError
from amfast.template.rendering import Renderer

_DIGEST_BYTES: Final = 8
_TEMPLATED_HOST: Final = re.compile(r"(?:\w+://)?[^/]*\{\{")
_PRIVATE_CHAT: Final = re.compile(r"[0-9]{1,19}")
_ALERTS_SEEN: Final = 100
"""A template that picks its destination by ``.Alerts`` sees only this many, because it is rendered without a pause."""
_STEPS_MAX: Final = 300_000
"""For the same reason it may take only so many steps, which are some hundredths of a second."""
_CHARS_MAX: Final = 20_000
"""It is also stopped at this length, because output allows more steps."""
_RAISED_FROM: Final = 1.2
"""A receiver's pace replaces a service's rate only if it is this many times higher.

The built-in rates may lie somewhat below the limits that the services document.
"""


def destination_of(
    config: IntegrationConfig, templates: Renderer, receiver: Receiver | None = None
) -> DestinationOf:
    """Return the destination of an integration. Equal values give the same one, whether a key or a file has them.

    ``amfast.yml`` may give its ``receiver`` a pace.
    """
    texts = [text for key in config.destination_keys() for text in _texts(key, value_of(config, key))]
    if isinstance(config, TelegramConfig) and config.chat_id_file and _PRIVATE_CHAT.fullmatch(texts[-1]):
        config = replace(config, chat_id=int(texts[-1]))
    make = partial(_of_service, config, receiver, login_at_gateway(config))
    if isinstance(config, SlackConfig) and config.update_message:
        make = partial(_with_edits, make)
    if isinstance(config, WechatConfig):
        recipients = config.recipients()
        texts += recipients.values()
        make = partial(_of_recipients, config, receiver, tuple(recipients))
    if not any(TEMPLATE_MARK in text for text in texts):
        return make(texts)
    receiver_pace = None if receiver is None else receiver.extra.pace
    if config.kind == "webhook" and receiver_pace is not None and receiver_pace.rates:
        return partial(_rendered, partial(_without_query, make), texts, templates)
    return partial(_rendered, make, texts, templates)


def announcing_channel_of(
    config: IntegrationConfig, templates: Renderer, receiver: Receiver
) -> ChannelOf | None:
    """Return the channel of an integration; None unless it hears of acknowledgements."""
    is_told = receiver.extra.announce_acknowledgements and config.takes_notices()
    return channel_of(config, templates) if is_told else None


def channel_of(config: IntegrationConfig, templates: Renderer) -> ChannelOf | None:
    """Return where people read an integration's messages, whichever receiver has it; None unless that is a chat.

    One notice serves all integrations of a channel. A gateway may choose the readers by credentials, so those count.
    """
    if not config.is_chat:
        return None
    keys = dict.fromkeys((*config.audience_keys(), *config.destination_keys()))
    named = [(key.removesuffix("_file"), text) for key in keys for text in _texts(key, value_of(config, key))]
    texts = [text for _, text in named]
    digest = partial(_digest, config.kind, login_digest(config), *(key for key, _ in named))
    if not any(TEMPLATE_MARK in text for text in texts):
        return digest(*texts)
    return partial(_rendered, lambda rendered: digest(*rendered), texts, templates)


def address_of(config: IntegrationConfig, templates: Renderer) -> TemplatedAddress | None:
    """Return how templates choose the address of an integration; None if it has only one."""
    values = {key: value_of(config, key) for key in config.audience_keys()}
    secrets = {
        key: value for key, value in values.items() if isinstance(value, Secret) or key.endswith("_file")
    }
    in_secrets = (text for key, value in secrets.items() for text in _texts(key, value))
    secret_templates = [text for text in in_secrets if TEMPLATE_MARK in text]
    if not (texts := list(dict.fromkeys([*address_templates(config), *secret_templates]))):
        return None
    return TemplatedAddress(
        config.kind,
        _digest(service_digest(config), *texts)[:4].hex(),
        digest_of=partial(_rendered, lambda rendered: _digest(*rendered)[:4].hex(), texts, templates),
        words=frozenset(re.findall(r"\w+", " ".join(texts))),
        chooses_host=any(map(_TEMPLATED_HOST.match, texts)) and config.kind == "webhook",
        chooses_account=bool(secret_templates),
    )


def _of_service(
    config: IntegrationConfig, receiver: Receiver | None, login: Sequence[str], texts: Sequence[str]
) -> Destination:
    service, address = service_behind(config, texts, login)
    return _destination(service.kind, service.pace(), receiver, address)


def _with_edits(make: Callable[[Sequence[str]], Destination], texts: Sequence[str]) -> Destination:
    """Make the destination of a channel of Slack, which limits each method by itself."""
    return replace(make(texts), is_edit=is_edit)


def _without_query(make: Callable[[Sequence[str]], Destination], texts: Sequence[str]) -> Destination:
    """Make the destination of URLs without their queries.

    A gateway may take the text of a message in the query, and a pace for each text would limit nothing.
    """
    return make([text.partition("?")[0] for text in texts])


def _texts(key: str, value: object) -> Iterator[str]:
    if isinstance(value, Secret | Url):
        yield value.reveal()
    elif key.endswith("_file") and value:
        try:
            yield text_in_file(str(value), key)
        except NotifyError:  # The first attempt reports this.
            yield str(value)
    elif isinstance(value, HttpConfig):
        yield from sorted(secrets_of(value))
    elif value:
        yield str(value)


def _rendered[T](
    make: Callable[[Sequence[str]], T],
    texts: Sequence[str],
    templates: Renderer,
    notification: Notification,
) -> T:
    """Call ``make`` with the rendered texts.

    A template that fails stays unrendered. The others still tell apart the readers of such notifications.
    """
    alerts = notification.alerts
    data = data_of(notification, listing=MessageListing(alerts.first(_ALERTS_SEEN), alerts))
    data.steps_max = _STEPS_MAX
    rendered = []
    for text in texts:
        try:
            rendered.append(templates.text(text, data, _CHARS_MAX))
        except TemplateError:
            rendered.append(text)
    return make(rendered)


def _of_recipients(
    config: IntegrationConfig, receiver: Receiver | None, keys: Sequence[str], texts: Sequence[str]
) -> Destination:
    """Make the destination of a service that counts for each recipient. The last texts are the lists of ``keys``."""
    application, lists = config.counted(texts[: -len(keys)]), texts[-len(keys) :]
    kind, service_pace = config.kind, config.pace()
    names = sorted(
        {
            f"{key} {name}"
            for key, listed in zip(keys, lists, strict=True)
            for name in listed.lower().replace("|", " ").split()
        }
    )
    destination = _destination(kind, service_pace, receiver, [*application, *names])
    if len(names) <= 1:
        return destination
    pace = destination.pace if destination.shared else service_pace._replace(of_service=service_pace.rates)
    each = tuple(_destination(kind, service_pace, None, [*application, name]) for name in names)
    return replace(destination, pace=pace, shared=each)


def _destination(
    kind: str, service_pace: Pace, receiver: Receiver | None, texts: Sequence[str]
) -> Destination:
    service = Destination(kind, _digest(kind, *texts), service_pace)
    if receiver is None or (receiver_pace := receiver.extra.pace) is None:
        return service
    service_rates = _rates_kept(service_pace, receiver_pace, receiver)
    # A pace that raises the service's rate describes the service, and is shared. Any other is the receiver's alone.
    is_private = bool(receiver_pace.rates) and service_rates == service_pace.rates
    owner = receiver.name if is_private else ""
    rates_text = " ".join(f"{rate.messages}/{rate.per_s:g}" for rate in receiver_pace.rates)
    digest = _digest(kind, *texts, owner, rates_text)
    pace = Pace(has_pauses=service_pace.has_pauses)
    if receiver_pace.rates:
        pace = service_pace._replace(rates=receiver_pace.rates, of_service=service_rates, lends_reserve=False)
    return Destination(kind, digest, pace, (service,) if service_pace.rates else ())


def _rates_kept(service_pace: Pace, receiver_pace: Pace, receiver: Receiver) -> tuple[Rate, ...]:
    """The rates of a service that hold beside a receiver's pace."""
    if receiver_pace.rates and len({integration.kind for integration in receiver.integrations}) > 1:
        return service_pace.rates  # The pace may be meant for another kind.
    per_second = min((rate.messages / rate.per_s for rate in receiver_pace.rates), default=math.inf)
    return tuple(
        rate for rate in service_pace.rates if per_second < _RAISED_FROM * rate.messages / rate.per_s
    )


def _digest(*texts: str) -> bytes:
    return hashlib.sha256("\0".join(texts).encode("utf-8", "replace")).digest()[:_DIGEST_BYTES]
