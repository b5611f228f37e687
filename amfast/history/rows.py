"""Makes and reads the rows of the database. A row has consecutive entries, or the alerts that began in them."""

import json
from array import array
from collections.abc import Callable, Mapping, Sequence
from functools import lru_cache
from itertools import zip_longest
from operator import sub
from typing import Any, Final, NamedTuple

from amfast._ext.messages.history_lines import notification_lines
from amfast.events import GroupInfo
from amfast.history.batch import Changes, Notifications
from amfast.history.packing import number_bytes, numbers, pack, unpack
from amfast.history.schema import with_checksum
from amfast.model.entry_kinds import CHANGES
from amfast.model.group_name import GroupName, id_of
from amfast.model.json_text import encode
from amfast.model.timestamp import NS

FULL_BYTES: Final = 32_768
"""A row is full with this many uncompressed bytes. Rows stay small, as each write stores the last one again."""
_REMEMBERED_MAX: Final = 5000
_SKEW_NS: Final = NS // 10
"""Clocks that are kept right differ by less than this."""
_DOUBT_NS: Final = NS
"""An end so soon after the last report may also be a resolution from a sender whose clock is ahead."""
_NEVER_NS: Final = (1 << 63) - 1
_ID_AT: Final = len('{"id":"')


class HistoryEntry(NamedTuple):
    """One event as it is read from the database."""

    number: int
    at_ns: int
    kind: str
    group: str
    """The JSON that the API shows; empty without a group."""
    details: str
    """This text has JSON fields, each preceded by a comma."""
    alerts: Sequence[int]
    """These are the hashes of the alerts. A notification lists only its firing ones here."""
    others: Sequence[int]
    """A notification lists its resolved alerts here. A change lists when each alert began or was resolved."""


class EntryBlock:
    """Collects the entries of one row, which is stored again when more are added."""

    def __init__(self, number: int) -> None:
        self.last = number - 1
        """The number of the last entry."""
        self.size = 0
        """The size in bytes before packing."""
        self.is_stored = True
        self._number = number
        self._since_ns = _NEVER_NS
        self.until_ns = 0
        """The time of the latest entry."""
        self._changes: list[bytes] = []
        self._about: list[bytes] = []
        self._details: list[bytes] = []
        self._groups: dict[int, tuple[object, bytes]] = {}
        """:func:`notification_lines` notes here which groups the row already has."""

    @property
    def count(self) -> int:
        """The number of entries."""
        return self.last + 1 - self._number

    def add(
        self, at_ns: int, kind: str, group: str, details: str, alerts: bytes = b"", others: bytes = b""
    ) -> None:
        """Add an entry with the fields of :class:`HistoryEntry`."""
        count = len(alerts) >> 3
        line = f"{at_ns}\t{kind}\t{count}\t{len(others) >> 3}\t{group}\t{details}\n".encode(
            "utf-8", "replace"
        )
        if kind in CHANGES:
            signed_count = count if kind == "fired" else -count
            head = number_bytes((signed_count,))
            self._changes += head, alerts, others
            self._add(1, at_ns, at_ns, line, b"")
        else:
            self._add(1, at_ns, at_ns, line, alerts + others)
        self.size += len(alerts) + len(others)

    def add_notifications(self, events: Notifications) -> None:
        """Add an entry for each notification."""
        columns = notification_lines(
            events, self.count, self._groups, _INTEGRATIONS, _group_bytes, _integration_bytes
        )
        self._add(len(events), events[0][0], events[-1][0], *columns)

    def _add(self, count: int, since_ns: int, until_ns: int, lines: bytes, about: bytes) -> None:
        self.last += count
        self.size += len(lines) + len(about)
        self.is_stored = False
        self._since_ns = min(self._since_ns, since_ns)
        self.until_ns = max(self.until_ns, until_ns)
        self._details.append(lines)
        self._about.append(about)

    def values(self) -> tuple[int | bytes, ...]:
        """Return the values of the row."""
        is_final = self.size >= FULL_BYTES
        columns = [
            pack(b"".join(column), is_final=is_final)
            for column in (self._changes, self._about, self._details)
        ]
        return with_checksum(self._number, self.last, self._since_ns, self.until_ns, *columns)


class AlertsBlock:
    """Collects the labels and annotations of the alerts of one row, which is stored again when more are added."""

    def __init__(self, number: int) -> None:
        self.size = 0
        """The size in bytes before packing."""
        self.is_stored = True
        self._number = self._last = number
        self._hashes: list[bytes] = []
        self._since: list[bytes] = []
        self._details: list[bytes] = []

    @property
    def count(self) -> int:
        """The number of entries whose alerts are in the row."""
        return len(self._hashes)

    def add(self, number: int, hashes: bytes, since: bytes, details: bytes) -> None:
        """Add the alerts that began to fire in entry ``number``, with a line of text for each."""
        self._hashes.append(hashes)
        self._since.append(since)
        self._details.append(details)
        self._last = number
        self.size += len(details) + len(hashes) + len(since)
        self.is_stored = False

    def values(self) -> tuple[int | bytes, ...]:
        """Return the values of the row."""
        columns = b"".join(self._hashes), b"".join(self._since)
        details = pack(b"".join(self._details), is_final=self.size >= FULL_BYTES)
        return with_checksum(self._number, self._last, *columns, details)


def ends_by_cause(scanned: Changes) -> list[tuple[str, bytes, bytes]]:
    """Return the details, the alerts and their ends of an entry for each way in which alerts have ended.

    A sender resolves an alert by reporting an end that has come. Otherwise the end comes because no report follows.
    """
    ends_ns = numbers(scanned.ended_at)
    leads_ns = list(map(sub, ends_ns, numbers(scanned.reported_at), strict=False))
    if leads_ns and (details := _ended_by(min(leads_ns))) == _ended_by(max(leads_ns)):
        return [(details, scanned.ended, scanned.ended_at)]
    by_cause: dict[str, tuple[array[int], array[int]]] = {}
    for alert, end_ns, lead_ns in zip_longest(numbers(scanned.ended), ends_ns, leads_ns):
        details = _ended_by(lead_ns)
        if details not in by_cause:
            by_cause[details] = array("q"), array("q")
        by_cause[details][0].append(alert)
        by_cause[details][1].append(end_ns)
    return [(details, alerts.tobytes(), ends.tobytes()) for details, (alerts, ends) in by_cause.items()]


def _ended_by(lead_ns: int | None) -> str:
    """Return the details of an end that came so long after the last report."""
    if lead_ns is None or _SKEW_NS < lead_ns < _DOUBT_NS:
        return ""
    if lead_ns <= _SKEW_NS:
        return ',"endedBy":"sender"'
    return ',"endedBy":"expiry"'


def group_json(group: GroupInfo | None) -> str:
    """Return the JSON that the API shows of a group."""
    if group is None:
        return ""
    return _group_json(group.name, group.key, group.receiver, *group.labels.items())


@lru_cache(_REMEMBERED_MAX)
def _group_json(name: GroupName, key: str, receiver: str, *labels: tuple[str, str]) -> str:
    return encode({"id": id_of(name), "key": key, "labels": dict(labels), "receiver": {"name": receiver}})


def group_id_in(group: str) -> str:
    """Return the id in the JSON of a group, which begins with it, without parsing that. Empty without a group."""
    return group[_ID_AT : group.find('"', _ID_AT)]


def receiver_in(group: str) -> str:
    """Return the JSON of the receiver in that of a group, which ends with it. Empty without a group."""
    return group.rpartition(',"receiver":')[2][:-1]


def _group_bytes(group: GroupInfo) -> bytes:
    return group_json(group).encode("utf-8", "replace")


_INTEGRATIONS: Final[dict[tuple[object, ...], bytes]] = {}
"""The JSON fields of notifications are cached by the arguments of :func:`_integration_bytes`, which vary little."""


def _integration_bytes(integration: str, number: int, reason: str, attempts: int, peer: str | None) -> bytes:
    if len(_INTEGRATIONS) >= _REMEMBERED_MAX:
        _INTEGRATIONS.clear()
    fields: dict[str, object] = {"integration": {"name": integration, "index": number}, "reason": reason}
    if attempts > 1:
        fields["attempts"] = attempts
    if peer is not None:
        fields |= {"node": peer or None, "fromLog": True}
    return details_from(fields).encode("utf-8", "replace")


def changes(packed: bytes) -> list[tuple[bool, array[int], array[int]]]:
    """Read the changes of a row: whether alerts began to fire, which ones, and when."""
    stream = numbers(unpack(packed))
    offset = 0
    decoded = []
    while offset < len(stream):
        count = abs(stream[offset])
        middle = offset + 1 + count
        decoded.append((stream[offset] > 0, stream[offset + 1 : middle], stream[middle : middle + count]))
        offset = middle + count
    return decoded


def entries(number: int, packed_changes: bytes, packed_about: bytes, details: bytes) -> list[HistoryEntry]:
    """Read the entries of a row, whose text is unpacked."""
    of_changes = iter(changes(packed_changes))
    about = numbers(unpack(packed_about))
    offset = 0
    decoded: list[HistoryEntry] = []
    for line in lines(details):
        time, kind, count, other_count, group, fields = line.decode().split("\t", 5)
        if group and not group.startswith("{"):  # This is the index of an earlier entry with the same group.
            group = decoded[int(group)].group
        if kind in CHANGES:
            _, alerts, others = next(of_changes)
        else:
            middle = offset + int(count)
            end = middle + int(other_count)
            alerts, others = about[offset:middle], about[middle:end]
            offset = end
        decoded.append(HistoryEntry(number, int(time), kind, group, fields, alerts, others))
        number += 1
    return decoded


def details_from(fields: Mapping[str, object], write: Callable[[object], str] = encode) -> str:
    """Write one or more fields as the details of an entry, with ``write`` as the JSON encoder.

    Details are JSON fields with a comma before each, such as ``,"member":"am-1"``. They can be joined as they are,
    which is ten times faster than merging and encoding objects.
    """
    return f",{write(fields)[1:-1]}"


def parse_details(details: str) -> dict[str, Any]:
    """Undo :func:`details_from`. Raises ValueError."""
    fields: dict[str, Any] = json.loads(f"{{{details[1:]}}}")
    return fields


def fields_of(entry: HistoryEntry) -> dict[str, Any]:
    """Parse the JSON fields of an entry, with its group. Raises ValueError."""
    if entry.group:
        return parse_details(f',"group":{entry.group}{entry.details}')
    return parse_details(entry.details)


def lines(text: bytes) -> list[bytes]:
    """Split unpacked text into its lines."""
    return text.split(b"\n")[:-1]
