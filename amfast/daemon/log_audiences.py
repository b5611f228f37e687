"""Lists the integrations of a configuration for the notification log (``notify/log/identities.py``)."""

import hashlib
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from amfast.config.integration_digests import (
    audience_digest,
    credentials_digest,
    digest_of_audience,
    wording_digest,
)
from amfast.config.types import Config, IntegrationConfig, Receiver
from amfast.daemon.used_values import Sources, is_plain
from amfast.dispatch.route import route_outlines
from amfast.model.labels import Labels
from amfast.notify.log.fallback_names import logged_as_fallback
from amfast.notify.log.identities import (
    LINEAGE_BYTES,
    RECEIVER_BYTES,
    ROUTING_BYTES,
    Identities,
    IdentityDigest,
    Listed,
    ReceiverRole,
    route_in,
)
from amfast.notify.log.log_keys import IntegrationName

type RouteLabels = Mapping[tuple[str, bytes], Sequence[Labels]]
"""The labels of routes by their receiver and key. Sibling routes with the same matchers have one key."""

_AS_WRITTEN: Final = Sources()


def route_labels_of(config: Config, earlier: RouteLabels | None = None) -> RouteLabels:
    """Routes that a reload has removed keep their ``earlier`` labels, which the resolutions of their groups need."""
    present: dict[tuple[str, bytes], list[Labels]] = defaultdict(list)
    for outline in route_outlines(config.route):
        present[outline.receiver, route_prefix(outline.key)].append(outline.labels)
    return {route: labels for route, labels in {**(earlier or {}), **present}.items() if any(labels)}


def audiences_of(
    config: Config,
    sources: Sources = _AS_WRITTEN,
    route_labels: RouteLabels | None = None,
    *,
    is_per_node: bool = False,
) -> Identities:
    """All integrations, also those that no route leads to. Those of a fallback are listed once more as such.

    An integration whose file was never readable is left out, and its entries stay at its position until that changes.
    """
    outlines = list(route_outlines(config.route))
    routes: dict[str, set[bytes]] = defaultdict(set)
    for outline in outlines:
        routes[outline.receiver].add(route_prefix(outline.key))
    labelled: dict[str, dict[bytes, Sequence[Labels]]] = defaultdict(dict)
    for (name, route), labels in (route_labels_of(config) if route_labels is None else route_labels).items():
        labelled[name][route] = labels
    receivers = {receiver.name: receiver for receiver in config.receivers}
    listed: list[Listed] = []
    by_position: set[IntegrationName] = set()
    for name, receiver in receivers.items():
        roles = [
            (receiver, name, ReceiverRole.ESCALATION if receiver.extra.min_age_ns else ReceiverRole.FIRST)
        ]
        if (fallback := receivers.get(receiver.extra.fallback)) is not None:
            roles.append((fallback, logged_as_fallback(fallback.name, name), ReceiverRole.FALLBACK))
        for notified, logged_as, duty in roles:
            usual = dict(_stamps(notified, logged_as, duty, sources, [{}]))
            by_position.update(each for each, stamp in usual.items() if is_per_node or stamp is None)
            listed += [Listed(each, stamp, frozenset(routes[name])) for each, stamp in usual.items() if stamp]
            for route, labels in () if all(map(is_plain, notified.integrations)) else labelled[name].items():
                listed += [
                    Listed(each, stamp, frozenset(), route)
                    for each, stamp in _stamps(notified, logged_as, duty, sources, labels)
                    if stamp and stamp != usual[each]
                ]
    routing = _digest(ascii([outline[:4] for outline in outlines]), ROUTING_BYTES)
    return Identities(_with_lineage(listed), routing, by_position)


def _stamps(
    receiver: Receiver, logged_as: str, duty: ReceiverRole, sources: Sources, labels: Sequence[Labels]
) -> Iterator[tuple[IntegrationName, IdentityDigest | None]]:
    """The ``lineage`` of these stamps is only that of the message's templates."""
    audiences = [_audience(config, receiver.name, sources, labels) for config in receiver.integrations]
    of_audience = Counter(audiences)
    name_digest = _digest(logged_as, RECEIVER_BYTES)
    of_kind: Counter[str] = Counter()
    alike: Counter[bytes] = Counter()
    for config, audience in zip(receiver.integrations, audiences, strict=True):
        credentials, wording = credentials_digest(config), wording_digest(config).encode()
        variant = _digest(f"{credentials.hex()} {alike[audience + credentials]}", len(credentials))
        stamp = IdentityDigest(
            audience, variant, name_digest, of_audience[audience] == 1, config.send_resolved, duty, wording
        )
        yield (logged_as, config.kind, of_kind[config.kind]), stamp if audience else None
        of_kind[config.kind] += 1
        alike[audience + credentials] += 1


def _audience(config: IntegrationConfig, receiver: str, sources: Sources, labels: Sequence[Labels]) -> bytes:
    if is_plain(config):
        return audience_digest(config, receiver)
    if sources.lacks_file(config):
        return b""
    first, *others = sorted(
        {digest_of_audience(config.kind, sources.audience(config, each), receiver) for each in labels}
    )
    return _digest(ascii([first, *others]), len(first)) if others else first


def _with_lineage(listed: list[Listed]) -> Iterator[Listed]:
    """The digests of names are combined by exclusive or, so that each can take its own out again."""
    names: dict[tuple[bytes, bytes, int], int] = defaultdict(int)
    stamps = (each.digest for each in listed)
    for alike, receiver in {
        ((each.identity, each.variant, each.receiver_role), each.receiver) for each in stamps
    }:
        names[alike] ^= int.from_bytes(receiver)
    for each in listed:
        stamp = each.digest
        others = names[stamp.identity, stamp.variant, stamp.receiver_role] ^ int.from_bytes(stamp.receiver)
        lineage = _digest(f"{others} {stamp.lineage.hex()}", LINEAGE_BYTES)
        yield each._replace(digest=stamp._replace(lineage=lineage))


def route_prefix(route_key: str) -> bytes:
    """What :func:`route_in` gives for each group of a route."""
    return route_in(f"{route_key}:{{".encode())


def _digest(text: str, size: int) -> bytes:
    return hashlib.sha256(text.encode(errors="replace")).digest()[:size]
