"""A typed store for small facts that have to survive restarts and reach the peers, such as an integration's outage.

Alertmanager drops gossip states that it does not know, so a fact travels as an entry of the notification log::

    OUTAGES = Facts("outage", LoggedOutage)
    OUTAGES.put(nflog, key, outage, kept_ns)
    OUTAGES.get(nflog, key)

The entry has the name of the fact's kind behind that of the integration, as in ``webhook:failure``, and the value as
MessagePack in a field that Alertmanager passes on unread. No integration has such a name, and the entry lists no
alerts, so no member mistakes it for a notification. As with all entries, the later write wins.

A fact under the key of an integration moves with that integration's records when the configuration changes
(``identities.py``). :func:`standalone_key` makes the key of a fact that stays where it is.
"""

from collections.abc import Callable, Iterable, Iterator
from itertools import islice
from typing import Annotated, Any, Final, Protocol

import msgpack
from msgspec import Meta, Struct, to_builtins

from amfast._ext.codec.pb import EntryFields, decode_part, encode_part
from amfast.model.wire import unpack
from amfast.notify.log.log_keys import Key

Unsigned = Annotated[int, Meta(ge=0)]
"""The hash of an alert, a wall time or a count. MessagePack limits it to 64 bits."""
FACT_MARK: Final = ":"
"""An entry is a fact if the kind of its integration contains this character."""
ALERTS_MAX: Final = 20_000
"""A fact with a value for each alert has at most this many, which keeps it small enough for gossip."""
_FIELD_TAG: Final = b"\xda\x3e"
"""The tag of field 1003 of a ``MeshEntry``, which holds the value."""
_PART_TAG: Final = b"\x12"
"""The codec of a cluster part writes and reads the length of the value, behind this tag."""
_INT_MAX: Final = (1 << 63) - 1


class Fact[T](Struct, frozen=True, gc=False):
    """A value, and the log entry that says which node wrote it, when, and until when it is kept."""

    value: T
    entry: EntryFields

    def needs_renewal(self, now_ns: int) -> bool:
        """Whether half of the fact's lifetime has passed."""
        return now_ns > (self.entry.timestamp_ns + self.entry.expires_at_ns) // 2


class FactLog(Protocol):
    """What facts need of the notification log."""

    decoded_facts: dict[Key, Fact[Any] | None]
    fact_watchers: dict[str, list[Callable[[EntryFields, bool], object]]]

    def peek(self, key: Key) -> EntryFields | None: ...
    def all_entries(self) -> Iterator[EntryFields]: ...
    def write_fact(self, key: Key, field: bytes, kept_ns: int, *, outlasts_retention: bool) -> None: ...


class Facts[T: Struct]:
    """One kind of fact. Its ``name`` and the field names of its type are stored and gossiped, so they may not change.

    ``--data.retention`` limits how long a fact is kept, unless the kind ``outlasts_retention``.
    """

    def __init__(self, name: str, value_type: type[T], *, outlasts_retention: bool = False) -> None:
        self.name = name
        self._suffix = FACT_MARK + name
        self._type = value_type
        self._outlasts_retention = outlasts_retention

    def entry_key(self, key: Key) -> Key:
        """The key of the log entry that carries the fact about a key."""
        return key[0], key[1], key[2] + self._suffix, key[3]

    def get(self, log: FactLog, key: Key) -> Fact[T] | None:
        """The latest fact about a key, even if it has just expired. It is the same object until a node replaces it."""
        key = key[0], key[1], key[2] + self._suffix, key[3]
        if (entry := log.peek(key)) is None:
            return None
        if key not in log.decoded_facts:
            log.decoded_facts[key] = self.decode(entry)
        return log.decoded_facts[key]

    def put(self, log: FactLog, key: Key, value: T | None, kept_ns: int) -> None:
        """Replace the fact about a key on all nodes. None withdraws it."""
        field = encode_value(value)
        log.write_fact(self.entry_key(key), field, kept_ns, outlasts_retention=self._outlasts_retention)

    def decode(self, entry: EntryFields) -> Fact[T] | None:
        """The fact in an entry; None if the entry is of another kind, was withdrawn, or has a malformed value."""
        if not entry.integration.endswith(self._suffix):
            return None
        try:
            packed = decode_part(entry.envelope.replace(_FIELD_TAG, _PART_TAG, 1))[1]
            return Fact(unpack(packed, self._type), entry)
        except ValueError:
            return None

    def all(self, log: FactLog) -> Iterator[Fact[T]]:
        """Yield the facts of this kind. This scans the whole log."""
        return filter(None, map(self.decode, log.all_entries()))

    def watch(self, log: FactLog, watcher: Callable[[Fact[T]], object], *, own_too: bool = False) -> None:
        """Call ``watcher`` with each fact that a peer sends, and with ``own_too`` also with those of this node."""

        def on_stored(entry: EntryFields, is_from_peer: bool) -> None:
            if (is_from_peer or own_too) and (fact := self.decode(entry)) is not None:
                watcher(fact)

        log.fact_watchers.setdefault(self.name, []).append(on_stored)


class ByAlert[V](Struct, frozen=True):
    """A value for each of some alerts. Most alerts of a storm share their value, which is then stored once."""

    rows: list[tuple[V, list[Unsigned]]]

    def as_dict(self) -> dict[int, V]:
        return {alert_hash: value for value, hashes in self.rows for alert_hash in hashes}


def by_alert[V](values: Iterable[tuple[int, V]]) -> ByAlert[V]:
    """Collect pairs of an alert's hash and its value, up to :data:`ALERTS_MAX`."""
    hashes: dict[V, list[int]] = {}
    for alert_hash, value in islice(values, ALERTS_MAX):
        hashes.setdefault(value, []).append(alert_hash)
    return ByAlert(list(hashes.items()))


def standalone_key(name: str, subject: str, kind: str, index: int = 0) -> Key:
    """A key that belongs to no integration. ``name`` is that of the kind of fact, and stands for the receiver."""
    return subject.encode(errors="replace"), f"({name})", kind, index


def subject_of(entry_key: Key | EntryFields) -> Key:
    """The key that the fact in a log entry is about."""
    return entry_key[0], entry_key[1], entry_key[2].partition(FACT_MARK)[0], entry_key[3]


def kind_of(entry: EntryFields) -> str:
    """The name of the kind of fact in an entry; empty for a notification."""
    return entry.integration.partition(FACT_MARK)[2]


def encode_value(value: object) -> bytes:
    """The field of a log entry for a value. A time that exceeds 64 bits, from a peer's wrong clock, is capped."""
    packed = msgpack.packb(to_builtins(value), unicode_errors="replace", default=lambda _: _INT_MAX)
    return _FIELD_TAG + encode_part("", packed).removeprefix(_PART_TAG)
