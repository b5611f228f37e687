"""Builds the integrations and pipelines of one configuration."""

import logging
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from copy import replace

from msgspec import Struct

from amfast.client.http import HttpClient
from amfast.config.receivers.common import block_of
from amfast.config.types import Config, Receiver
from amfast.daemon.former_flush import FormerPipeline
from amfast.dispatch.route import Route
from amfast.model.errors import AmfastError
from amfast.model.notification import Integration, NotifyError
from amfast.model.pace import ChannelOf, DestinationOf, TemplatedAddress
from amfast.notify.fallback.pipeline import FallbackPipeline
from amfast.notify.fallback.receiver import FallbackSettings
from amfast.notify.health.failed_addresses import FailedAddresses
from amfast.notify.health.health import Health
from amfast.notify.log.fallback_names import notified_and_owner
from amfast.notify.log.log_keys import IntegrationName
from amfast.notify.pipeline import Pipeline
from amfast.notify.sending.delivery import DeliveryTarget
from amfast.notify.sending.delivery_context import DeliveryContext
from amfast.notify.stages.stage import Muters
from amfast.notify.traced import TracedPipeline
from amfast.receivers.destinations import address_of, announcing_channel_of, channel_of, destination_of
from amfast.receivers.factory import build, files_needed
from amfast.receivers.mail.client import MailClient
from amfast.receivers.notifier import text_in_file
from amfast.template.rendering import Renderer


class _TracedFallbackPipeline(TracedPipeline, FallbackPipeline):
    pass


class _Whereabouts(Struct, frozen=True):
    """Where the messages of an integration go."""

    sources: tuple[Receiver, Renderer, list[str | None]]
    """This decides it: the receiver, the templates, and the texts in the integration's files."""
    destination: DestinationOf
    address: TemplatedAddress | None
    announcing_channel: ChannelOf | None
    channel: ChannelOf | None


class PipelineBuilder:
    """``known`` has the integrations of each receiver with their health. A replay gives ``dry_targets``."""

    def __init__(
        self,
        config: Config,
        templates: Renderer,
        muters: Muters,
        known: Mapping[str, Sequence[Health]],
        context: DeliveryContext,
        clients: tuple[HttpClient, MailClient],
        log: logging.Logger,
        dry_targets: Callable[[Receiver], Sequence[DeliveryTarget]] | None,
    ) -> None:
        self._config = config
        self._templates = templates
        self._muters = muters
        self._known = known
        self._context = context
        self._clients = clients
        self._log = log
        self._dry_targets = dry_targets
        self._sharers: dict[str, list[str]] = {}
        """The receivers, by the names of their templated addresses."""
        self._targets: dict[str, list[DeliveryTarget]] = {}
        self.whereabouts: dict[Health, _Whereabouts] = {}
        """The next builder takes over those that are still true."""
        self._former: dict[tuple[IntegrationName, str], Pipeline] = {}

    def for_routes(self, root: Route, previous: PipelineBuilder | None = None) -> dict[str, Pipeline]:
        """Make a pipeline for each receiver that can be notified. Raises AmfastError."""
        if previous is not None:
            kept = {health for records in self._known.values() for health in records}
            self.whereabouts = {
                health: where for health, where in previous.whereabouts.items() if health in kept
            }
        config, targets = self._config, self._targets
        used = {route.options.receiver for route in root.walk()} | config.notified_without_route
        for receiver in config.receivers:
            if receiver.name in used:
                targets[receiver.name] = self._targets_of(receiver)
            else:
                attrs = {"receiver": receiver.name}
                self._log.info("Receiver not built, no route uses it", extra={"attrs": attrs})
        if missing := used - targets.keys():
            raise AmfastError(f"routes name receivers that are not there: {', '.join(sorted(missing))}")
        for name, kinds in _colliding_kinds_of_escalations(config, root).items():
            suffix = f" (escalation to {name})"
            targets[name] = [
                target._replace(key_suffix=suffix) if target.integration.kind in kinds else target
                for target in targets[name]
            ]
        colliding = _with_colliding_fallback(config, root)
        return {
            receiver.name: self._pipeline(
                receiver, _fallback(receiver, targets, has_own_key=receiver.name in colliding)
            )
            for receiver in config.receivers
            if receiver.name in targets
        }

    def _pipeline(self, receiver: Receiver, fallback: FallbackSettings | None) -> Pipeline:
        parts = self._muters, self._targets[receiver.name], self._context, receiver.extra.min_age_ns
        is_traced = self._config.tracing is not None
        if fallback is None:
            return (TracedPipeline if is_traced else Pipeline)(*parts)
        return (_TracedFallbackPipeline if is_traced else FallbackPipeline)(*parts, fallback)

    def for_former_groups(self, sender: IntegrationName, named: str) -> Pipeline | None:
        """See :data:`amfast.daemon.former_groups.PipelineFor`. A receiver that no route uses is built only now."""
        if (sender, named) not in self._former:
            name = notified_and_owner(sender[0])[0]
            if name not in self._targets:
                receiver = next(each for each in self._config.receivers if each.name == name)
                used = replace(
                    receiver, integrations=tuple(config.used() for config in receiver.integrations)
                )
                try:
                    self._targets[name] = self._targets_of(used)
                except AmfastError:
                    self._targets[name] = []
            for target in self._targets[name]:
                if (target.integration.kind, target.integration.index) == sender[1:]:
                    self._former[sender, named] = FormerPipeline(self._muters, target, named, self._context)
        return self._former.get((sender, named))

    def _targets_of(self, receiver: Receiver) -> list[DeliveryTarget]:
        if self._dry_targets is not None:
            dry_targets = zip(self._dry_targets(receiver), self._known[receiver.name], strict=True)
            return [target._replace(health=health) for target, health in dry_targets]
        try:
            integrations = build(receiver, *self._clients, self._templates, self._context.clock.pause)
        except AmfastError as error:
            self._log.error("A receiver cannot be built", extra={"attrs": {"err": str(error)}})
            raise
        return [
            self._target(integration, receiver, health)
            for integration, health in zip(integrations, self._known[receiver.name], strict=True)
        ]

    def _target(self, integration: Integration, receiver: Receiver, health: Health) -> DeliveryTarget:
        config, templates = health.config, self._templates
        sources = receiver, templates, list(map(_text_in, files_needed(config)))
        where = self.whereabouts.get(health)
        if where is None or where.sources != sources:
            where = self.whereabouts[health] = _Whereabouts(
                sources,
                destination_of(config, templates, receiver),
                address_of(config, templates),
                announcing_channel_of(config, templates, receiver),
                channel_of(config, templates),
            )
        return DeliveryTarget(
            integration,
            health,
            where.destination,
            failed_addresses=self._failed_addresses(where.address, receiver.name),
            announcing_channel=where.announcing_channel,
            channel=where.channel,
        ).with_keys(receiver.extra, config)

    def _failed_addresses(self, address: TemplatedAddress | None, receiver: str) -> FailedAddresses | None:
        if address is None:
            return None
        sharers = self._sharers.setdefault(address.name, [])
        sharers.append(receiver)
        return FailedAddresses(self._context.nflog, self._context.clock, address, receiver, sharers)


def _text_in(path: str) -> str | None:
    try:
        return text_in_file(path, "")
    except NotifyError:  # The first attempt reports this.
        return None


def _fallback(
    receiver: Receiver, targets: Mapping[str, Sequence[DeliveryTarget]], *, has_own_key: bool
) -> FallbackSettings | None:
    """Only the integrations of the other receiver are taken, so a fallback of the fallback is not followed."""
    name, after_ns = receiver.extra.fallback, receiver.extra.fallback_after_ns
    if not targets.get(name):
        return None
    return FallbackSettings(receiver.name, name, after_ns, targets[name], has_own_key)


def _with_colliding_fallback(config: Config, root: Route) -> set[str]:
    """The receivers whose fallback can get the same group key from another route, as its receiver or its fallback."""
    fallbacks = {receiver.name: receiver.extra.fallback for receiver in config.receivers}
    senders: dict[tuple[str, str], set[str]] = defaultdict(set)
    for route in root.walk():
        name = route.options.receiver
        for notified in filter(None, (name, fallbacks.get(name))):
            senders[route.key, notified].add(name)
    return {name for (_, notified), names in senders.items() if len(names) > 1 for name in names - {notified}}


def _colliding_kinds_of_escalations(config: Config, root: Route) -> dict[str, set[str]]:
    """By receiver with a ``min_age``, the services at which its incident could be that of another receiver.

    Such a service would drop the escalation as a copy, and its resolution would close the pager's incident.
    """
    receivers = {receiver.name: receiver for receiver in config.receivers}
    senders: dict[tuple[str, str], set[str]] = defaultdict(set)
    for route in root.walk():
        for integration in receivers[route.options.receiver].integrations:
            senders[route.key, integration.kind].add(route.options.receiver)
    kinds: dict[str, set[str]] = defaultdict(set)
    for (_, kind), names in senders.items():
        if len(names) <= 1 or not block_of(kind).kept_for_a_group:
            continue
        for name in names:
            if receivers[name].extra.min_age_ns:
                kinds[name].add(kind)
    return kinds
