"""Files each entry of the notification log under the integration whose destination it was written for.

An *identity* is who reads an integration's messages, such as a channel or a routing key. The keys of the log name an
integration by its receiver and position, which an edit may change, so each entry also has a *digest* of its identity.
**An entry counts for the same identity in the same receiver, or in that receiver renamed.**

Say ``team`` has a channel at position 0, and a pager is written above it. The channel's entries move to position 1, so
the channel is not notified again. Position 0 has no entry, so the pager is notified. A member that still has the old
file moves the channel's entries back to 0 as they arrive. That member has no position for the pager's entries, and
*parks* them under a name such as ``(to 3fa9…) team``, where they count for nobody. At its own reload they move to
position 0, and it sends nothing.

Alertmanager passes a digest on with the entry, and writes none itself. Its entries get one as they arrive.
"""

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from enum import IntEnum
from operator import attrgetter
from typing import Final, NamedTuple

from amfast._ext.codec.pb import EntryFields
from amfast.notify.log.facts import FACT_MARK
from amfast.notify.log.log_keys import IntegrationName, Key
from amfast.notify.log.writer import DIGEST_HEAD

RECEIVER_BYTES: Final = 4
ROUTING_BYTES: Final = 2
LINEAGE_BYTES: Final = 2
_UNKNOWN_ROUTING: Final = bytes(ROUTING_BYTES)
DIGEST_BYTES: Final = 15
_identity: Final = attrgetter("lineage", "variant", "receiver_role")
_PARKED: Final = re.compile(rf"\(to ([0-9a-f]{{{2 * DIGEST_BYTES}}})\) ")


class ReceiverRole(IntEnum):
    """Why an integration is notified. An entry never moves to a receiver with another role."""

    FIRST = 0
    ESCALATION = 1
    FALLBACK = 2


class IdentityDigest(NamedTuple):
    """For whom an entry was written. Stored entries have its bytes, so they may not change."""

    identity: bytes
    """See :func:`amfast.config.integration_digests.audience_digest`."""
    variant: bytes
    """Distinguishes a receiver's integrations with one identity, by their credentials and then their order."""
    receiver: bytes
    """A digest of the receiver's name."""
    is_sole: bool
    """Whether the receiver has no other integration with this identity. A new password is then no new variant."""
    send_resolved: bool
    receiver_role: int
    lineage: bytes
    """A digest that only a rename keeps: of the message's templates, and the other receivers with this identity."""

    def encoded(self) -> bytes:
        flags = self.is_sole | self.send_resolved << 1 | self.receiver_role << 2
        return self.identity + self.variant + self.receiver + bytes([flags]) + self.lineage

    def counts_for(self, other: IdentityDigest) -> bool:
        """Whether an entry with this digest counts for an integration with another digest in the same receiver."""
        is_same_variant = self.variant == other.variant or (self.is_sole and other.is_sole)
        return self.identity == other.identity and self.receiver == other.receiver and is_same_variant


def decoded(digest: bytes) -> IdentityDigest:
    flags = digest[12]
    return IdentityDigest(
        digest[:6], digest[6:8], digest[8:12], bool(flags & 1), bool(flags & 2), flags >> 2, digest[13:]
    )


class Listed(NamedTuple):
    """An integration of the configuration, under the name that it has in the log."""

    name: IntegrationName
    digest: IdentityDigest
    routes: frozenset[bytes]
    """The routes that lead to it, as :func:`route_in` gives them."""
    only_route: bytes = b""
    """If route labels choose the identity, the integration is listed once more for each route with such labels."""


def route_in(group_key: bytes) -> bytes:
    """The part of a group's key that names its route. A matcher with ``}:{`` cuts that short, for all its groups."""
    return group_key.partition(b"}:{")[0]


def unparked(receiver: str) -> tuple[str, bytes]:
    """The receiver in a key of the log, and the digest if the key is parked."""
    if parked := _PARKED.match(receiver):
        return receiver[parked.end() :], bytes.fromhex(parked[1])
    return receiver, b""


class Identities:
    """The integrations of one configuration. ``routing`` is a digest of its routes.

    The entries of the integrations in ``by_position`` stay where they are, as in Alertmanager.
    """

    def __init__(
        self,
        integrations: Iterable[Listed] = (),
        routing: bytes = _UNKNOWN_ROUTING,
        by_position: Collection[IntegrationName] = (),
    ) -> None:
        self.routing = routing
        self.by_position = by_position
        self.listed = {(each.only_route, *each.name): each for each in integrations}
        self._digests = {slot: each.digest.encoded() for slot, each in self.listed.items()}
        self.by_route = {each.name for each in self.listed.values() if each.only_route}
        self._receivers = {each.digest.receiver for each in self.listed.values()}
        self._by_identity: dict[bytes, list[Listed]] = defaultdict(list)
        for each in self.listed.values():
            self._by_identity[each.digest.identity].append(each)
        self.changed_ns: dict[Key, int] = {}
        """By :meth:`slot`, until when a position had another identity."""

    def succeed(self, old: Identities, now_ns: int) -> None:
        """Note the positions whose identity a reload changes."""
        self.changed_ns = dict(old.changed_ns)
        for slot in old.listed.keys() | self.listed.keys():
            if self.key_for(slot, old.identity_digest_of(slot)) != slot:
                self.changed_ns[slot] = now_ns

    def slot(self, key: Key) -> Key:
        """The key in :attr:`listed` of the integration under which a record or a fact is filed."""
        name = key[1], key[2].partition(FACT_MARK)[0], key[3]
        is_chosen = name in self.by_route and (route_in(key[0]), *name) in self.listed
        return route_in(key[0]) if is_chosen else b"", *name

    def identity_digest_of(self, key: Key) -> bytes:
        """The digest of what is filed under a key; empty if that is no integration's, such as the use of a rate."""
        return self._digests.get(self.slot(key)) or unparked(key[1])[1]

    def field_of(self, key: Key) -> bytes:
        """The field for an entry that this node writes under a key."""
        digest = self.identity_digest_of(key)
        return digest and DIGEST_HEAD + digest + self.routing

    def is_at_home(self, entry: EntryFields) -> bool:
        """Whether a filed entry is that of an integration here, and was surely written under the same routes."""
        return _field(entry)[DIGEST_BYTES:] == self.routing and (b"", *entry[1:4]) in self.listed

    def is_of_other_routes(self, entry: EntryFields) -> bool:
        """Whether an entry was surely written under other routes, which may have given its group other alerts."""
        return _field(entry)[DIGEST_BYTES:] not in (b"", _UNKNOWN_ROUTING, self.routing)

    def is_outdated(self, entry: EntryFields) -> bool:
        """Whether Alertmanager wrote an entry before its position got the present identity."""
        return not _field(entry) and entry.timestamp_ns <= self.changed_ns.get(self.slot(entry[:4]), -1)

    def filed(self, entry: EntryFields) -> EntryFields:
        """The entry with its key and digest in this configuration. If it has both already, it is the same object."""
        field, old_key = _field(entry), entry[:4]
        if (
            self._digests.get((b"", *old_key[1:])) == field[:DIGEST_BYTES]
            and old_key[1:] not in self.by_route
        ):
            return entry
        key = self.key_for(old_key, field[:DIGEST_BYTES])
        digest = self.identity_digest_of(key)
        if key is old_key and (field.startswith(digest) or (field and key[1:] in self.by_position)):
            return entry
        signature = entry.unknown.partition(DIGEST_HEAD)[0]
        unknown = signature + DIGEST_HEAD + digest + (field[DIGEST_BYTES:] or _UNKNOWN_ROUTING)
        return entry._replace(receiver=key[1], idx=key[3], unknown=unknown)

    def key_for(self, key: Key, digest: bytes) -> Key:
        """Where something belongs that has this key and digest. If it stays, the key is the same object."""
        slot = self.slot(key)
        if len(digest) != DIGEST_BYTES or self._digests.get(slot) == digest:
            return key
        # A group whose route labels are gone needs its digest to find a route with the same ones.
        if slot[1:] in self.by_position and (slot[0] or slot[1:] not in self.by_route):
            return key
        parked = f"(to {digest.hex()}) {unparked(slot[1])[0]}", key[2], key[3]
        home = next(self._homes((key[0], *slot[1:]), decoded(digest)), parked)
        filed = key[0], home[0], key[2], home[2]
        return key if filed == key else filed

    def _homes(self, key: Key, digest: IdentityDigest) -> Iterator[IntegrationName]:
        is_gone = digest.receiver not in self._receivers
        for name, other, _, only_route in self._by_identity.get(digest.identity, ()):
            # Under another name, other credentials may be those of another team behind the same gateway.
            counts = _identity(digest) == _identity(other) if is_gone else digest.counts_for(other)
            if counts and name[1] == key[2] and self.slot((key[0], *name))[0] == only_route:
                yield name

    def with_identity_of(self, key: Key) -> list[Listed]:
        """All integrations that have the identity of what is filed under a key."""
        return self._by_identity.get(self.identity_digest_of(key)[:6], [])

    def beside(self, key: Key) -> list[Key]:
        """The keys that a group has at the other integrations of a key's kind to which its route leads."""
        route = route_in(key[0])
        names = {
            each.name for each in self.listed.values() if each.name[1] == key[2] and route in each.routes
        }
        return [(key[0], *name) for name in sorted(names - {key[1:]})]

    def sender_for(self, key: Key) -> Listed | None:
        """The integration that reaches the identity of what is filed under a key, with the same credentials."""
        variant = self.identity_digest_of(key)[6:8]
        others = (each for each in self.with_identity_of(key) if each.digest.variant == variant)
        return self.listed.get(self.slot(key)) or next(others, None)


def at_position(key: Key) -> Key:
    """The key that a parked one had. Undelivered alerts go to the integration there, as after a corrected address."""
    return key[0], unparked(key[1])[0], key[2], key[3]


def _field(entry: EntryFields) -> bytes:
    return entry.unknown.partition(DIGEST_HEAD)[2]
