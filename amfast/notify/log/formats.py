"""Reads and writes the notes of a record. Stored entries have these formats, so none may change.

A *fact* (``facts.py``) is on disk and with the peers. A *row* is in the node's own file of alerts.

=================  ===================================================================================================
``ended_ns``       the fact ``ended``, because an acknowledgement may outlast all nodes
``corrected_ns``   the fact ``corrected``
``named_ns``       the fact ``named``
``lost``           the fact ``lost``
``last_partial``   the fact ``partial``
``pending``        the row ``pager``; and at a stop the fact ``hand-over``, which is one for all groups
``undelivered``    the row ``pager (unannounced)``; and at a stop that same fact
``resolved_ns``    a row ``pager (recovered at 1700000000000000000)`` for each time
the others         are only in memory
=================  ===================================================================================================

The file may be read under another configuration. So the rows of an integration follow the row ``pager (stamp)``, which
has the bytes of its identity digest (``identities.py``) in place of alerts.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from copy import replace
from typing import Any, Final

from msgspec import Struct

from amfast._ext.codec.pb import EntryFields
from amfast.model.timestamp import NS
from amfast.notify.log.facts import ByAlert, FactLog, Facts, Unsigned, by_alert, kind_of
from amfast.notify.log.log_keys import ALL_GROUPS, IntegrationName, Key, log_key
from amfast.notify.log.receiver_data import numbers_in, texts_in, with_texts
from amfast.notify.log.record import NO_TIMES, Hashes, Lost, Partial, Record, Times, latest
from amfast.notify.log.writer import writer_of

READING_STEP_NS: Final = 1_000_000
"""The rules date a note this much after an entry, to order the two."""
_DAY_NS: Final = 86_400 * NS
_KEPT_NS: Final = 7200 * NS
"""How long lost alerts and a hand-over are kept."""
_UNDELIVERED_ROW: Final = " (unannounced)"
_RESOLVED_ROW: Final = " (recovered at "
_DIGEST_ROW: Final = " (stamp)"
_HIDDEN: Final = "amfast.firing"
MUTED_TAG: Final = b"\x4a"
"""The tag of field 9 with a length."""


# Facts


class HandOver(Struct, frozen=True):
    """What a stopping node leaves to its peers. It covers all groups, as there is no time to gossip a fact for each."""

    undelivered: frozenset[Unsigned]
    pending: frozenset[Unsigned]


ENDED: Final = Facts("ended", ByAlert[int])
CORRECTED: Final = Facts("corrected", ByAlert[int])
NAMED: Final = Facts("named", ByAlert[int])
LOST: Final = Facts("lost", Lost)
PARTIAL: Final = Facts("partial", Partial, outlasts_retention=True)
HAND_OVER: Final = Facts("hand-over", HandOver)
_TIMES: Final = {
    ENDED.name: ("ended_ns", ENDED),
    CORRECTED.name: ("corrected_ns", CORRECTED),
    NAMED.name: ("named_ns", NAMED),
}
NOTE_KINDS: Final = frozenset({*_TIMES, LOST.name, PARTIAL.name})
"""The kinds of facts that hold a note of a record."""


def replicate_notes(log: FactLog, key: Key, before: Record, after: Record, now_ns: int, kept_ns: int) -> None:
    """Write the facts that a change of a record needs. ``kept_ns`` is the lifetime of its group's entries."""
    if after.ended_ns is not before.ended_ns:
        ENDED.put(log, key, _recent(before.ended_ns, after.ended_ns, now_ns), 2 * _DAY_NS)
    if after.corrected_ns is not before.corrected_ns:
        CORRECTED.put(log, key, _recent(before.corrected_ns, after.corrected_ns, now_ns), 2 * _DAY_NS)
    if after.named_ns is not before.named_ns:
        NAMED.put(log, key, _recent(before.named_ns, after.named_ns, now_ns), 2 * _DAY_NS)
    if after.lost is not before.lost and after.lost is not None:
        LOST.put(log, key, after.lost, _KEPT_NS)
    if after.last_partial is not before.last_partial:
        PARTIAL.put(log, key, after.last_partial, kept_ns)


def _recent(before: Times, after: Times, now_ns: int) -> ByAlert[int]:
    """The new times first, then the others that are less than a day old, up to ``ALERTS_MAX``."""
    times_ns = {alert_hash: at_ns for alert_hash, at_ns in after.items() if before.get(alert_hash) != at_ns}
    # Unconfirmed ends all have the time of their entry, which may be old.
    oldest_ns = min([now_ns - _DAY_NS, *times_ns.values()])
    times_ns |= {alert_hash: at_ns for alert_hash, at_ns in after.items() if at_ns >= oldest_ns}
    return by_alert(times_ns.items())


def with_note(record: Record, entry: EntryFields) -> Record:
    """The record with the note from a fact's entry. An entry without a value removes the note."""
    if (kind := kind_of(entry)) in _TIMES:
        field, facts = _TIMES[kind]
        times = facts.decode(entry)
        notes: dict[str, Any] = {field: times.value.as_dict() if times else NO_TIMES}
        return replace(record, **notes)
    if kind == LOST.name:
        lost = LOST.decode(entry)
        return replace(record, lost=replace(lost.value, at_ns=entry.timestamp_ns) if lost else None)
    mail = PARTIAL.decode(entry)
    return replace(record, last_partial=replace(mail.value, at_ns=entry.timestamp_ns) if mail else None)


def with_alerts(entry: EntryFields) -> EntryFields:
    """An entry that lists what its fact shows of the state of alerts. Any other entry is returned as it is."""
    if lost := LOST.decode(entry):
        return entry._replace(resolved=tuple(lost.value.hashes))
    if mail := PARTIAL.decode(entry):
        return entry._replace(firing=mail.value.firing, resolved=mail.value.resolved)
    return entry


def hand_over(log: FactLog, records: Iterable[tuple[Key, Record]]) -> None:
    """Write a :class:`HandOver` for each integration with undelivered or pending alerts."""
    backlogs: dict[IntegrationName, tuple[set[int], set[int]]] = defaultdict(lambda: (set(), set()))
    for key, record in records:
        if record.undelivered or record.pending:
            backlogs[key[1:]][0].update(record.undelivered)
            backlogs[key[1:]][1].update(record.pending)
    for name, (undelivered, pending) in backlogs.items():
        HAND_OVER.put(
            log, (ALL_GROUPS, *name), HandOver(frozenset(undelivered), frozenset(pending)), _KEPT_NS
        )


# Rows


def rows_of(key: Key, record: Record) -> Iterator[list[object]]:
    """What the file of alerts keeps of a record."""
    by_suffix = defaultdict(list, {"": list(record.pending), _UNDELIVERED_ROW: list(record.undelivered)})
    for alert_hash, at_ns in record.resolved_ns.items():
        by_suffix[f"{_RESOLVED_ROW}{at_ns})"].append(alert_hash)
    for suffix, hashes in by_suffix.items():
        if hashes:
            yield [key[0].decode(), key[1] + suffix, key[2], key[3], sorted(hashes)]


def digest_row(name: IntegrationName, digest: bytes) -> list[object]:
    return [ALL_GROUPS.decode(), name[0] + _DIGEST_ROW, name[1], name[2], list(digest)]


def read_digest_row(row: object) -> tuple[IntegrationName, bytes] | None:
    """What :func:`digest_row` was given; None for any other row."""
    match row:
        case [str(), str(name), str(kind), int(index), [*digest]] if name.endswith(_DIGEST_ROW):
            with suppress(ValueError):
                numbers = [number for number in digest if isinstance(number, int)]
                return (name.removesuffix(_DIGEST_ROW), kind, index), bytes(numbers)
    return None


def read_row(
    row: object, saved_ns: int, filed: Callable[[Key], Key], record_of: Callable[[Key], Record]
) -> tuple[Key, Record] | None:
    """The key of a record, and that record with a row that was saved at a time. None if the row is malformed.

    ``filed`` gives the present key for the one in the row.
    """
    match row:
        case [str(group_key), str(name), str(kind), int(index), [*listed]]:
            hashes: Hashes = frozenset(alert_hash for alert_hash in listed if isinstance(alert_hash, int))
            if len(hashes) < len(listed):
                return None
        case _:
            return None
    receiver, is_resolved, time = name.removesuffix(")").rpartition(_RESOLVED_ROW)
    if is_resolved and (times_ns := numbers_in(time)):
        record = record_of(key := filed(log_key(group_key, receiver, kind, index)))
        return key, replace(
            record, resolved_ns=latest(record.resolved_ns, dict.fromkeys(hashes, times_ns[0]))
        )
    record = record_of(key := filed(log_key(group_key, name.removesuffix(_UNDELIVERED_ROW), kind, index)))
    # An entry that is older than the file may list an alert for an earlier outage.
    if record.at_ns >= saved_ns:
        hashes = hashes.difference(record.firing, record.resolved)
    if name.endswith(_UNDELIVERED_ROW):
        return key, record.with_undelivered(hashes)
    # A row does not say whether a pending alert has arrived, or was only in an attempt without an answer.
    unsure = record.maybe_fired | hashes.difference(record.firing)
    return key, replace(record.with_pending(hashes), maybe_fired=unsure)


# Entries that ``muted-alerts-in-nflog`` writes without a message


def lists_muted(entry: EntryFields) -> bool:
    """Whether an entry has Alertmanager's field ``muted_alerts``, which is only passed on."""
    return entry.unknown.startswith(MUTED_TAG)


def is_amendment(entry: EntryFields, old: EntryFields) -> bool:
    """Whether a peer's entry only takes muted alerts out of the old one, so that no message has been sent.

    An amfast member keeps the entry's writer, time and expiry. Alertmanager renews the entry at each flush with a muted
    alert, and has sent a repeat only if ``repeat_interval`` has passed, which is half of the entry's life.
    """
    apart_ns = entry.timestamp_ns - old.timestamp_ns
    if entry.expires_at_ns != old.expires_at_ns and not lists_muted(entry):
        return False
    has_changes = not (set(entry.firing).issubset(old.firing) and set(entry.resolved).issubset(old.resolved))
    return not has_changes and 0 < 2 * apart_ns < entry.expires_at_ns - entry.timestamp_ns


# Firing alerts that Go members must not see


def hidden(entry: EntryFields) -> EntryFields:
    """The entry with its firing alerts in the receiver data, where only amfast members look.

    Say db1 is acknowledged and db2 recovers. A Go member takes db1 for silenced, and notifies the group as resolved. An
    amfast member corrects that. If its entry listed db1 as firing, Go would say "resolved" again at each flush, for as
    long as Prometheus repeats the resolution.
    """
    texts = {**texts_in(entry.receiver_data), _HIDDEN: " ".join(map(str, sorted(entry.firing)))}
    return entry._replace(firing=(), receiver_data=with_texts(entry.receiver_data, texts))


def revealed(entry: EntryFields) -> EntryFields:
    """The entry as its writer meant it. Go copies receiver data into its own entries, where the list means nothing."""
    if _HIDDEN.encode() not in entry.receiver_data:
        return entry
    texts = texts_in(entry.receiver_data)
    hashes = numbers_in(texts.pop(_HIDDEN, ""))
    entry = entry._replace(receiver_data=with_texts(entry.receiver_data, texts))
    if entry.firing or not writer_of(entry).name:
        return entry
    return entry._replace(firing=tuple(sorted(hashes)))
