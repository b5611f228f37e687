"""Files each entry of the notification log under the integration whose audience it was written for.

An *audience* is whoever reads an integration's messages, such as a channel or the people behind a routing key. The keys
of the log are Alertmanager's, and name an integration by its receiver and position, which an edit may change. So each
entry also has a *stamp* that names its audience, and every node files it by its own configuration.

Say ``team`` has a channel at position 0, and a pager is written above it. The channel's entries move to position 1, so
the channel is not told again. Position 0 has no entry, so the pager is notified. A member that still has the old file
moves the channel's entries back to 0 as they arrive. It has no place for those of the pager, and *parks* them under a
name such as ``(to 3fa9…) team``, where they count for nobody. At its own reload they move to position 0, and it sends
nothing.

Alertmanager passes a stamp on with the entry, and writes none itself. An entry without one counts for the audience that
had its position when it was written.
"""

import re
from collections import defaultdict
from collections.abc import Iterable
from enum import IntEnum
from typing import Final, NamedTuple

from amfast._ext.codec.pb import EntryFields
from amfast.config.receivers.common import block_of
from amfast.notify.log.formats import SIDE_SUFFIXES
from amfast.notify.log.log_keys import ALL_GROUPS, FAILING, TOLD, IntegrationName, Key
from amfast.notify.log.writer import STAMP_HEAD

RECEIVER_BYTES: Final = 4
ROUTING_BYTES: Final = 2
SHARERS_BYTES: Final = 2
_UNKNOWN_ROUTING: Final = bytes(ROUTING_BYTES)
STAMP_BYTES: Final = 15
_SUFFIXES: Final = (*SIDE_SUFFIXES, FAILING, TOLD)
"""The entries with these ends of their receivers go wherever their record goes."""
_PARKED: Final = re.compile(rf"\(to ([0-9a-f]{{{2 * STAMP_BYTES}}})\) ")
_HOMES_MAX: Final = 10_000
_EARLIER_MAX: Final = 8


class Duty(IntEnum):
    """Why an integration is notified. An entry never moves to a receiver with another duty."""

    FIRST = 0
    ESCALATION = 1
    FALLBACK = 2


class Stamp(NamedTuple):
    """For whom an entry was written. Stored entries have its bytes, so they may not change."""

    audience: bytes
    """See :func:`amfast.config.integration_digests.audience_digest`."""
    variant: bytes
    """Tells apart the integrations of a receiver that have one audience, by their credentials and then their order."""
    receiver: bytes
    """A digest of the receiver's name."""
    is_sole: bool
    """Whether the receiver has no other integration with this audience. A new password is then no new variant."""
    send_resolved: bool
    duty: int
    sharers: bytes
    """A digest of the other receivers that have this audience and variant. A rename keeps it, and a merger does not."""

    def encoded(self) -> bytes:
        flags = self.is_sole | self.send_resolved << 1 | self.duty << 2
        return self.audience + self.variant + self.receiver + bytes([flags]) + self.sharers

    def counts_for(self, other: Stamp) -> bool:
        """Whether an entry with this stamp may count for an integration with another one of the same audience.

        Under another receiver's name, other credentials may be those of another team behind the same gateway.
        """
        if self.receiver == other.receiver:
            return self.variant == other.variant or (self.is_sole and other.is_sole)
        return self.variant == other.variant and self.duty == other.duty


def decoded(stamp: bytes) -> Stamp:
    flags = stamp[12]
    return Stamp(stamp[:6], stamp[6:8], stamp[8:12], bool(flags & 1), bool(flags & 2), flags >> 2, stamp[13:])


class Listed(NamedTuple):
    """An integration of the configuration, under the name that it has in the log."""

    name: IntegrationName
    stamp: Stamp
    routes: frozenset[bytes]
    """The routes that lead to it, as :func:`route_in` gives them."""


def route_in(group_key: bytes) -> bytes:
    """The part of a group's key that names its route. A matcher with ``}:{`` cuts that short, for all its groups."""
    return group_key.partition(b"}:{")[0]


def unparked(receiver: str) -> tuple[str, bytes]:
    """The receiver in a key of the log, and the stamp if the key is parked."""
    if parked := _PARKED.match(receiver):
        return receiver[parked.end() :], bytes.fromhex(parked[1])
    return receiver, b""


class Audiences:
    """The integrations of one configuration. ``routing`` is a digest of its routes."""

    def __init__(self, integrations: Iterable[Listed] = (), routing: bytes = _UNKNOWN_ROUTING) -> None:
        self.routing = routing
        self.listed = {listed.name: listed for listed in integrations}
        self._stamps = {name: listed.stamp.encoded() for name, listed in self.listed.items()}
        self._by_audience: dict[bytes, list[Listed]] = defaultdict(list)
        for listed in self.listed.values():
            self._by_audience[listed.stamp.audience].append(listed)
        self._earlier: dict[IntegrationName, list[tuple[int, bytes]]] = {}
        """For the positions that reloads have changed, until when each had which stamp, the oldest first."""
        self._readers_before: set[tuple[bytes, bytes]] = set()
        """The audiences and receivers of the configuration before a reload."""
        self._homes: dict[tuple[bytes, bytes], IntegrationName | None] = {}
        """What :meth:`_find` has given for each stamp and route."""

    def succeed(self, old: Audiences, now_ns: int) -> None:
        """Remember which audiences had the positions before a reload."""
        self._earlier = dict(old._earlier)
        self._readers_before = {(each.stamp.audience, each.stamp.receiver) for each in old.listed.values()}
        for name, stamp in old._stamps.items():
            if self._stamps.get(name) != stamp:
                self._earlier[name] = [*self._earlier.get(name, ())[-_EARLIER_MAX:], (now_ns, stamp)]

    def stamp_of(self, name: IntegrationName) -> bytes:
        """The stamp of what is filed under a name; empty if that is no integration's, such as the use of a rate."""
        receiver = _without_suffix(name[0])
        return self._stamps.get((receiver, name[1], name[2])) or unparked(receiver)[1]

    def field_of(self, name: IntegrationName) -> bytes:
        """The field for an entry that this node writes under a name."""
        stamp = self.stamp_of(name)
        return stamp and STAMP_HEAD + stamp + self.routing

    def is_at_home(self, entry: EntryFields) -> bool:
        """Whether a filed entry is that of an integration here, and was surely written under the same routes."""
        routing = entry.unknown.partition(STAMP_HEAD)[2][STAMP_BYTES:]
        return routing == self.routing and entry[1:4] in self.listed

    def is_of_other_routes(self, entry: EntryFields) -> bool:
        """Whether an entry was surely written under other routes, which may have given its group other alerts."""
        return entry.unknown.partition(STAMP_HEAD)[2][STAMP_BYTES:] not in (
            b"",
            _UNKNOWN_ROUTING,
            self.routing,
        )

    def filed(self, entry: EntryFields) -> EntryFields:
        """The entry under the key that it has in this configuration. If that is its own, it is the same object."""
        key = entry[:4]
        stamp = entry.unknown.partition(STAMP_HEAD)[2][:STAMP_BYTES] or self._stamp_at(
            key[1:], entry.timestamp_ns
        )
        if (filed := self.key_for(key, stamp)) is key:
            return entry
        return _with_stamp(entry, stamp)._replace(receiver=filed[1], idx=filed[3])

    def adopted(self, entry: EntryFields) -> EntryFields:
        """File an entry at a start or a reload, and renew its stamp, by which the next edit has to go."""
        entry = self.filed(entry)
        return _with_stamp(entry, self.stamp_of(entry[1:4]))

    def _stamp_at(self, name: IntegrationName, at_ns: int) -> bytes:
        earlier = self._earlier.get((_without_suffix(name[0]), name[1], name[2]), ()) if self._earlier else ()
        return next((stamp for until_ns, stamp in earlier if at_ns <= until_ns), None) or self.stamp_of(name)

    def key_for(self, key: Key, stamp: bytes) -> Key:
        """Where something belongs that has this key and stamp. If it stays, the key is the same object."""
        name, route = key[1:], route_in(key[0])
        if len(stamp) != STAMP_BYTES or (
            self._stamps.get(name) == stamp and route in self.listed[name].routes
        ):
            return key
        receiver = _without_suffix(key[1])
        suffix = key[1][len(receiver) :]
        home = self._home(stamp, route)
        if home is None and (last := self.listed.get((unparked(receiver)[0], key[2], 0))) is not None:
            # The entry may have followed a new name, after which the password or the route has changed.
            home = self._home(decoded(stamp)._replace(receiver=last.stamp.receiver).encoded(), route)
        if home is None or home[1] != key[2]:
            home = f"(to {stamp.hex()}) {unparked(receiver)[0]}", key[2], key[3]
        filed = key[0], home[0] + suffix, key[2], home[2]
        return key if filed == key else filed

    def _home(self, stamp: bytes, route: bytes) -> IntegrationName | None:
        if (stamp, route) not in self._homes:
            if len(self._homes) >= _HOMES_MAX:
                self._homes.clear()
            self._homes[stamp, route] = self._find(decoded(stamp), route)
        return self._homes[stamp, route]

    def _find(self, stamp: Stamp, route: bytes) -> IntegrationName | None:
        """An entry stays with its receiver, unless its route now leads to the same audience through one other.

        A gateway may choose by the receiver's name whom to call. So the entry of a webhook follows only a new name.
        """
        candidates = self._like(stamp)
        own = next((each for each in candidates if each.stamp.receiver == stamp.receiver), None)
        if own is not None and route in own.routes:
            return own.name
        if candidates and block_of(candidates[0].name[1]).may_keep_incidents:
            candidates = [] if own else [each for each in candidates if self._is_new_name(each.stamp, stamp)]
        routed = [each for each in candidates if route in each.routes or (route == ALL_GROUPS and not own)]
        home = routed[0] if len(routed) == 1 else own
        return None if home is None else home.name

    def _is_new_name(self, new: Stamp, old: Stamp) -> bool:
        """A node that has seen the reload knows it. Any other can tell only if no other sharer has changed."""
        if (old.audience, old.receiver) in self._readers_before:
            return (new.audience, new.receiver) not in self._readers_before
        return new.sharers == old.sharers

    def _like(self, stamp: Stamp) -> list[Listed]:
        """The integrations for which an entry with a stamp may count, whatever its route."""
        return [each for each in self._by_audience.get(stamp.audience, ()) if stamp.counts_for(each.stamp)]

    def with_audience_of(self, name: IntegrationName) -> list[IntegrationName]:
        """All integrations that have the audience of what is filed under a name."""
        return [each.name for each in self._by_audience.get(decoded(self.stamp_of(name)).audience, ())]

    def beside(self, key: Key) -> list[Key]:
        """The keys that a group has at the other integrations of a key's kind to which its route leads."""
        route = route_in(key[0])
        names = (name for name, listed in self.listed.items() if name[1] == key[2] and route in listed.routes)
        return [(key[0], *name) for name in names if name != key[1:]]

    def sender_for(self, name: IntegrationName) -> Listed | None:
        """The integration that reaches the audience of what is filed under a name, with the same credentials."""
        stamp = decoded(self.stamp_of(name))
        others = (
            each for each in self._by_audience.get(stamp.audience, ()) if each.stamp.variant == stamp.variant
        )
        return self.listed.get(name) or next(others, None)

    def heir(self, name: IntegrationName) -> IntegrationName:
        """Who sends the alerts that were waiting under a name.

        If their audience has left the file, that is whoever has its position, as after the repair of a wrong address.
        """
        receiver, stamp = unparked(name[0])
        if not stamp:
            return name
        like = [each.name for each in self._like(decoded(stamp)) if each.routes]
        return like[0] if len(like) == 1 else (receiver, name[1], name[2])


def _with_stamp(entry: EntryFields, stamp: bytes) -> EntryFields:
    signature, _, field = entry.unknown.partition(STAMP_HEAD)
    if not stamp or field.startswith(stamp):
        return entry
    return entry._replace(unknown=signature + STAMP_HEAD + stamp + (field[STAMP_BYTES:] or _UNKNOWN_ROUTING))


def is_of_record(key: Key) -> bool:
    """Whether a key is not that of a side entry or a failure."""
    return not key[1].endswith(_SUFFIXES)


def _without_suffix(receiver: str) -> str:
    return receiver[: receiver.rindex(" (")] if receiver.endswith(_SUFFIXES) else receiver
