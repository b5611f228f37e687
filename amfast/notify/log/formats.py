"""Reads and writes the notes of a record. Stored entries have these formats, so none may change.

A *side entry* is an entry of the log with a suffix behind the name of its receiver. It is on disk and with the peers,
and Alertmanager carries it along. A *row* stands in the node's own file of alerts.

=================  ===================================================================================================
``ended_ns``       the side entry ``pager (recovered)``, as readings. An acknowledgement may outlast all nodes
``corrected_ns``   the side entry ``pager (corrected)``, as readings
``named_ns``       the side entry ``team (named as over)``, as readings
``lost``           the side entry ``pager (never arrived)``, as its resolved alerts
``last_partial``   the side entry ``team (some recipients)``
``pending``        the row ``pager``; and at a stop the side entry ``pager (owed)``, which is one for all groups
``owed``           the row ``pager (unannounced)``; and at a stop that same side entry
``resolved_ns``    a row ``pager (recovered at 1700000000000000000)`` for each time
the others         are only in memory
=================  ===================================================================================================

The file may be read under another configuration. So before the first row of an integration stands the row
``pager (stamp)``, with the bytes of its stamp (``audiences.py``) in place of alerts.
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from copy import replace
from functools import lru_cache
from itertools import islice
from typing import Final, NamedTuple

from amfast._ext.codec.pb import EntryFields
from amfast.model.timestamp import NS
from amfast.notify.log.log_keys import ALL_GROUPS, IntegrationName, Key, log_key, with_receiver
from amfast.notify.log.receiver_data import texts_in, with_texts
from amfast.notify.log.record import Hashes, Lost, Partial, Record, Times, latest
from amfast.notify.log.writer import writer_of

READINGS_MAX: Final = 20_000
"""An entry of readings has to stay small enough for gossip."""
READINGS_KEPT_NS: Final = 86_400 * NS
READING_STEP_NS: Final = 1_000_000
"""Readings have whole milliseconds."""
_HOUR_NS: Final = 3600 * NS
_ENDED: Final = " (recovered)"
_CORRECTED: Final = " (corrected)"
_NAMED: Final = " (named as over)"
_LOST: Final = " (never arrived)"
_PARTIAL: Final = " (some recipients)"
_HANDED_OVER: Final = " (owed)"
SIDE_SUFFIXES: Final = _ENDED, _CORRECTED, _NAMED, _LOST, _PARTIAL, _HANDED_OVER
_OWED_ROW: Final = " (unannounced)"
_RESOLVED_ROW: Final = " (recovered at "
_STAMP_ROW: Final = " (stamp)"
_HIDDEN: Final = "amfast.firing"
MUTED_TAG: Final = b"\x4a"
"""The tag of field 9 with a length."""
_REFUSED: Final = with_texts(b"", {"refused": "true"})
_DIGITS_MAX: Final = 20
_HASH_END: Final = 1 << 64


class SideEntry(NamedTuple):
    """The arguments of :meth:`amfast.notify.log.nflog.NotificationLog.record`."""

    key: Key
    firing: Collection[int]
    resolved: Collection[int]
    interval_ns: int
    data: bytes = b""


# Side entries


def side_entries(
    key: Key, before: Record, after: Record, now_ns: int, interval_ns: int
) -> Iterator[SideEntry]:
    """The entries that a change of a record needs. ``interval_ns`` is the repeat interval of its group."""
    if after.ended_ns is not before.ended_ns:
        yield _times_entry(_side(key, _ENDED), before.ended_ns, after.ended_ns, now_ns)
    if after.corrected_ns is not before.corrected_ns:
        yield _times_entry(_side(key, _CORRECTED), before.corrected_ns, after.corrected_ns, now_ns)
    if after.named_ns is not before.named_ns:
        yield _times_entry(_side(key, _NAMED), before.named_ns, after.named_ns, now_ns)
    if (lost := after.lost) is not before.lost and lost is not None:
        yield SideEntry(key_of_lost(key), (), lost.hashes, _HOUR_NS, _REFUSED if lost.is_refused else b"")
    if (partial := after.last_partial) is before.last_partial:
        return
    if partial is None:
        yield SideEntry(_side(key, _PARTIAL), (), (), interval_ns)
    else:
        texts = {"recipients": "\n".join(sorted(partial.recipients)), "follows": str(partial.follows_ns)}
        yield SideEntry(
            _side(key, _PARTIAL), partial.firing, partial.resolved, interval_ns, with_texts(b"", texts)
        )


def read_side_entry(
    side_key: Key, entry: EntryFields | None, record_of: Callable[[Key], Record]
) -> tuple[Key, Record]:
    """The key of a record, and that record with a side entry. ``entry`` is None once it has expired."""
    name = side_key[1]
    key = with_receiver(side_key, name[: name.rindex(" (")])
    record = record_of(key)
    if name.endswith(_ENDED):
        record = replace(record, ended_ns=_times_in(entry))
    elif name.endswith(_CORRECTED):
        record = replace(record, corrected_ns=_times_in(entry))
    elif name.endswith(_NAMED):
        record = replace(record, named_ns=_times_in(entry))
    elif name.endswith(_LOST):
        record = replace(record, lost=None if entry is None else _lost_in(entry))
    elif name.endswith(_PARTIAL):
        record = replace(record, last_partial=None if entry is None else _partial_in(entry))
    return key, record


def key_of_lost(key: Key) -> Key:
    """The key under which the log has the alerts that never arrived."""
    return _side(key, _LOST)


def key_named_in(entry: EntryFields) -> Key | None:
    """The key of the record for which an entry has the alerts that were named as over; None for any other entry."""
    if not entry.receiver.endswith(_NAMED):
        return None
    return with_receiver(entry[:4], entry.receiver.removesuffix(_NAMED))


def _side(key: Key, suffix: str) -> Key:
    return with_receiver(key, key[1] + suffix)


def _lost_in(entry: EntryFields) -> Lost:
    return Lost(frozenset(entry.resolved), entry.timestamp_ns, entry.receiver_data == _REFUSED)


def _partial_in(entry: EntryFields) -> Partial | None:
    texts = texts_in(entry.receiver_data)
    if not (follows_ns := _numbers_in(texts.get("follows", ""))):
        return None
    recipients = frozenset(texts.get("recipients", "").splitlines())
    return Partial(recipients, entry.firing, entry.resolved, entry.timestamp_ns, follows_ns[0])


def _times_in(entry: EntryFields | None) -> Times:
    return {alert_hash: at_ns for (at_ns, _, _), hashes in readings_in(entry) for alert_hash in hashes}


def _times_entry(key: Key, before: Times, after: Times, now_ns: int) -> SideEntry:
    """The new times come first, and the others as far as they are young and there is room."""
    times_ns = {alert_hash: at_ns for alert_hash, at_ns in after.items() if before.get(alert_hash) != at_ns}
    # Unconfirmed ends all have the time of their entry, which may be old.
    oldest_ns = min([now_ns - READINGS_KEPT_NS, *times_ns.values()]) - READING_STEP_NS
    times_ns |= {alert_hash: at_ns for alert_hash, at_ns in after.items() if at_ns > oldest_ns}
    kept = islice(times_ns.items(), READINGS_MAX)
    return readings_entry(key, {alert_hash: (at_ns, 0, False) for alert_hash, at_ns in kept})


def readings_in(entry: EntryFields | None) -> Iterator[tuple[tuple[int, int, bool], list[int]]]:
    """Each reading of an entry (``view/ages.py``), with its alerts. What a peer has written wrongly is left out."""
    for name, words in texts_in(b"" if entry is None else entry.receiver_data).items():
        with suppress(ValueError):
            at_ms, age_ms, is_muted = (int(number[:_DIGITS_MAX]) for number in name.split())
            hashes = [int(word[:16], 16) for word in words.split()]
            yield (at_ms * READING_STEP_NS, age_ms * READING_STEP_NS, bool(is_muted)), hashes


def readings_entry(key: Key, readings: Mapping[int, tuple[int, int, bool]]) -> SideEntry:
    """The entry for the readings of some alerts. Those of a storm are equal, and are written once."""
    hashes_by_name = defaultdict(list)
    for alert_hash, (at_ns, age_ns, is_muted) in readings.items():
        name = f"{at_ns // READING_STEP_NS} {age_ns // READING_STEP_NS} {is_muted:d}"
        hashes_by_name[name].append(f"{alert_hash:x}")
    texts = {name: " ".join(hashes) for name, hashes in hashes_by_name.items()}
    return SideEntry(key, (), (), READINGS_KEPT_NS, with_texts(b"", texts))


# What a node leaves to its peers when it stops


def key_of_hand_over(key: Key) -> Key:
    """There is one entry for each integration, since a node that stops has no time to gossip one for each group."""
    return ALL_GROUPS, key[1] + _HANDED_OVER, key[2], key[3]


def hand_over_entries(records: Iterable[tuple[Key, Record]]) -> Iterator[SideEntry]:
    """The hashes stand in the data of the entries, because their lists would say that alerts fire or have ended."""
    debts: dict[Key, dict[str, set[int]]] = defaultdict(lambda: defaultdict(set))
    for key, record in records:
        for name, hashes in ("unannounced", record.owed), ("pending", record.pending):
            if hashes:
                debts[key_of_hand_over(key)][name].update(hashes)
    for key, by_name in debts.items():
        texts = {name: _words(hashes) for name, hashes in by_name.items()}
        yield SideEntry(key, (), (), _HOUR_NS, with_texts(b"", texts))


@lru_cache(maxsize=8)
def handed_over_in(data: bytes) -> Record:
    """The notes in the data of such an entry, which all groups of an integration read."""
    texts = texts_in(data)
    owed, pending = (frozenset(_numbers_in(texts.get(name, ""))) for name in ("unannounced", "pending"))
    return Record(owed=owed, pending=pending)


# Rows


def rows_of(key: Key, record: Record) -> Iterator[list[object]]:
    """What the file of alerts keeps of a record."""
    by_suffix = defaultdict(list, {"": list(record.pending), _OWED_ROW: list(record.owed)})
    for alert_hash, at_ns in record.resolved_ns.items():
        by_suffix[f"{_RESOLVED_ROW}{at_ns})"].append(alert_hash)
    for suffix, hashes in by_suffix.items():
        if hashes:
            yield [key[0].decode(), key[1] + suffix, key[2], key[3], sorted(hashes)]


def stamp_row(name: IntegrationName, stamp: bytes) -> list[object]:
    return [ALL_GROUPS.decode(), name[0] + _STAMP_ROW, name[1], name[2], list(stamp)]


def read_stamp_row(row: object) -> tuple[IntegrationName, bytes] | None:
    """What :func:`stamp_row` was given; None for any other row."""
    match row:
        case [str(), str(name), str(kind), int(index), [*stamp]] if name.endswith(_STAMP_ROW):
            with suppress(ValueError):
                numbers = [number for number in stamp if isinstance(number, int)]
                return (name.removesuffix(_STAMP_ROW), kind, index), bytes(numbers)
    return None


def read_row(
    row: object, saved_ns: int, filed: Callable[[Key], Key], record_of: Callable[[Key], Record]
) -> tuple[Key, Record] | None:
    """The key of a record, and that record with a row that was saved at a time. None if the row makes no sense.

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
    if is_resolved and (times_ns := _numbers_in(time)):
        record = record_of(key := filed(log_key(group_key, receiver, kind, index)))
        return key, replace(
            record, resolved_ns=latest(record.resolved_ns, dict.fromkeys(hashes, times_ns[0]))
        )
    record = record_of(key := filed(log_key(group_key, name.removesuffix(_OWED_ROW), kind, index)))
    # An entry that is older than the file may list an alert for an earlier outage.
    if record.at_ns >= saved_ns:
        hashes = hashes.difference(record.firing, record.resolved)
    if name.endswith(_OWED_ROW):
        return key, record.owing(hashes)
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
    has_news = not (set(entry.firing).issubset(old.firing) and set(entry.resolved).issubset(old.resolved))
    return not has_news and 0 < 2 * apart_ns < entry.expires_at_ns - entry.timestamp_ns


# Firing alerts that Go members must not see


def hidden(entry: EntryFields) -> EntryFields:
    """The entry with its firing alerts in the receiver data, where only amfast members look.

    Say db1 is acknowledged and db2 recovers. A Go member takes db1 for silenced, and notifies the group as resolved. An
    amfast member corrects that. If its entry listed db1 as firing, Go would say "resolved" again at each flush, for as
    long as Prometheus repeats the resolution.
    """
    texts = {**texts_in(entry.receiver_data), _HIDDEN: _words(entry.firing)}
    return entry._replace(firing=(), receiver_data=with_texts(entry.receiver_data, texts))


def revealed(entry: EntryFields) -> EntryFields:
    """The entry as its writer meant it. Go copies receiver data into its own entries, where the list means nothing."""
    if _HIDDEN.encode() not in entry.receiver_data:
        return entry
    texts = texts_in(entry.receiver_data)
    hashes = _numbers_in(texts.pop(_HIDDEN, ""))
    entry = entry._replace(receiver_data=with_texts(entry.receiver_data, texts))
    if entry.firing or not writer_of(entry).name:
        return entry
    return entry._replace(firing=tuple(sorted(hashes)))


def _words(hashes: Iterable[int]) -> str:
    return " ".join(map(str, sorted(hashes)))


def _numbers_in(text: str) -> list[int]:
    numbers = (int(word) for word in text.split() if word.isdecimal() and len(word) <= _DIGITS_MAX)
    return [number for number in numbers if number < _HASH_END]
