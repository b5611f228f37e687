"""Lists the integrations of a configuration for the notification log (``notify/log/audiences.py``)."""

import hashlib
from collections import Counter, defaultdict
from collections.abc import Iterator

from amfast.config.integration_digests import audience_digest, credentials_digest
from amfast.config.types import Config, Receiver
from amfast.dispatch.route import route_outlines
from amfast.notify.log.audiences import (
    RECEIVER_BYTES,
    ROUTING_BYTES,
    SHARERS_BYTES,
    Audiences,
    Duty,
    Listed,
    Stamp,
    route_in,
)
from amfast.notify.sending.fallback import logged_as_fallback


def audiences_of(config: Config) -> Audiences:
    """All integrations, also those that no route leads to. Those of a fallback are listed once more as such."""
    outlines = list(route_outlines(config.route))
    routes: dict[str, set[bytes]] = defaultdict(set)
    for outline in outlines:
        routes[outline.receiver].add(route_in(f"{outline.key}:{{".encode()))
    receivers = {receiver.name: receiver for receiver in config.receivers}
    listed: list[Listed] = []
    for name, receiver in receivers.items():
        duty = Duty.ESCALATION if receiver.extra.min_age_ns else Duty.FIRST
        listed += _listed(receiver, name, duty, frozenset(routes[name]))
        if (fallback := receivers.get(receiver.extra.fallback)) is not None:
            logged_as = logged_as_fallback(fallback.name, name)
            listed += _listed(fallback, logged_as, Duty.FALLBACK, frozenset(routes[name]))
    return Audiences(
        _with_sharers(listed), _digest(ascii([tuple(outline) for outline in outlines]), ROUTING_BYTES)
    )


def _listed(receiver: Receiver, logged_as: str, duty: Duty, routes: frozenset[bytes]) -> Iterator[Listed]:
    audiences = [audience_digest(config, receiver.name) for config in receiver.integrations]
    of_audience = Counter(audiences)
    name_digest = _digest(logged_as, RECEIVER_BYTES)
    of_kind: Counter[str] = Counter()
    alike: Counter[bytes] = Counter()
    for config, audience in zip(receiver.integrations, audiences, strict=True):
        credentials = credentials_digest(config)
        variant = _digest(f"{credentials.hex()} {alike[audience + credentials]}", len(credentials))
        stamp = Stamp(
            audience, variant, name_digest, of_audience[audience] == 1, config.send_resolved, duty, b""
        )
        yield Listed((logged_as, config.kind, of_kind[config.kind]), stamp, routes)
        of_kind[config.kind] += 1
        alike[audience + credentials] += 1


def _with_sharers(listed: list[Listed]) -> Iterator[Listed]:
    """The digests of names are combined by exclusive or, so that each can take its own out again."""
    names: dict[tuple[bytes, bytes, int], int] = defaultdict(int)
    for _, stamp, _ in listed:
        names[stamp.audience, stamp.variant, stamp.duty] ^= int.from_bytes(stamp.receiver)
    for name, stamp, routes in listed:
        others = names[stamp.audience, stamp.variant, stamp.duty] ^ int.from_bytes(stamp.receiver)
        yield Listed(name, stamp._replace(sharers=others.to_bytes(RECEIVER_BYTES)[:SHARERS_BYTES]), routes)


def _digest(text: str, size: int) -> bytes:
    return hashlib.sha256(text.encode(errors="replace")).digest()[:size]
