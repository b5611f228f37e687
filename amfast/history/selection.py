"""Selects the entries of this node's database that a query asks for, in bounded memory."""

import json
from bisect import bisect_left
from collections.abc import Iterator, Mapping, Sequence
from copy import replace
from functools import cached_property
from hashlib import blake2b
from heapq import nsmallest
from itertools import chain, pairwise
from operator import attrgetter
from typing import Any, Final
from zlib import crc32

from msgspec import Struct

from amfast._ext.containers.hash_table import HashTable
from amfast.history.chosen_alerts import ChosenAlerts, among
from amfast.history.extent_table import read_extent
from amfast.history.query import LAST_NS, Cursor, HistoryQuery, Position
from amfast.history.reading import EntriesRow, Reader
from amfast.history.rows import HistoryEntry, fields_of
from amfast.history.sent_annotations import SENT, only_of
from amfast.history.stretches import JOINED, PAUSE_NS, STARTING, Stretches
from amfast.model.entry_kinds import (
    AROUND_ALERTS,
    BY_ALERT,
    CHANGES,
    MUTED_GROUPS,
    NOTIFICATIONS,
    OF_RECEIVERS,
    ON_REQUEST,
    TEST_REASON,
)
from amfast.model.labels import make_labels
from amfast.model.wire import Int64, Natural

WEIGHT_MAX: Final = 20_000
"""A selection ends with the entry that brings it to this many alerts, of which each counts like 128 bytes of text."""
BYTES_PER_WEIGHT: Final = 128
CONTINUED_MAX: Final = 200_000
"""A selection also ends when it has left out so many entries for which later ones stand, which takes a second."""
_SHARED_TIES: Final = 1 << 100
"""Ties from this number on stand for an event, and lower ones for an entry of one node."""
_WAITING_MAX: Final = 10_000
"""So many entries that were written late may wait for their turn. Further ones come out of order."""
_TIME: Final = attrgetter("at_ns")
_TEST: Final = f'"reason":"{TEST_REASON}"'
_AROUND: Final = (*(f"\t{kind}\t".encode() for kind in AROUND_ALERTS), _TEST.encode())
"""A row with one of these may have an entry for a filter although it has none of the chosen alerts."""


class Selected(Struct, frozen=True, dict=True):
    """An entry on its way into an answer."""

    cursor: Cursor
    number: Int64
    kind: str
    fields: dict[str, Any]
    """These are the JSON fields of the entry, except for its id, time, kind and alerts."""
    alerts: list[Int64]
    """These are the hashes of the alerts that the answer may show, in ascending order."""
    states: list[Int64]
    """Each alert of a change has its start or end here. Each alert of a notification has 1 if it fires."""
    weight: Natural
    topic: str = ""
    """A later entry with the same topic may stand for this one, if it has a topic (``runs.py``)."""

    def __post_init__(self) -> None:
        if len(self.alerts) != len(self.states):
            raise ValueError("each alert has one state")

    @cached_property
    def position(self) -> Position:
        return Position.of(self.cursor)


class AskedEntries:
    """Reads the entries that a query may need, and says which it asks for. Raises TooMuch, or as the reader."""

    def __init__(self, reader: Reader, question: HistoryQuery) -> None:
        self._reader = reader
        self.question = question
        self.before = question.before if isinstance(question.before, Position) else Position(LAST_NS + 1, 0)
        self.is_joined = question.is_joined and not set(question.kinds or JOINED).isdisjoint(JOINED)
        # What divides a stretch is of other kinds than the stretch.
        kinds = [*question.kinds, *STARTING, *NOTIFICATIONS] if self.is_joined else question.kinds
        self._kinds = [f"\t{kind}\t".encode() for kind in kinds] if question.kinds else []
        self.chosen = ChosenAlerts(reader, question)

    def stretches(self) -> Stretches:
        return Stretches(read_extent(self._reader), self.chosen.matching)

    def newest_first(self, since_ns: int) -> Iterator[tuple[list[HistoryEntry], int]]:
        """Yield some entries at a time, asked for or not, with the time of the latest that is yet to come.

        Entries go by their time and not by their number, because those that come from peers are written late.
        """
        until_ns = min(self.question.until_ns - 1, self.before.at_ns + (PAUSE_NS if self.is_joined else 0))
        waiting: list[HistoryEntry] = []
        for (_, number), (unread_ns, _) in pairwise([*self._reader.overlapping(since_ns, until_ns), (-1, 0)]):
            entries = self._entries_in(self._reader.entries_row(number))
            waiting += [entry for entry in entries if since_ns <= entry.at_ns <= until_ns]
            waiting.sort(key=_TIME)
            kept = min(bisect_left(waiting, unread_ns, key=_TIME), _WAITING_MAX)
            yield waiting[kept:][::-1], unread_ns
            del waiting[kept:]

    def _entries_in(self, row: EntriesRow) -> list[HistoryEntry]:
        text = row.text()
        matching = self.chosen.matching
        if self._kinds and not any(kind in text for kind in self._kinds):
            return []
        if matching is not None and not row.mentions(matching) and not any(kind in text for kind in _AROUND):
            return []
        entries = row.entries(text)
        self.chosen.read(len(entries))
        return entries

    def has(self, entry: HistoryEntry, since_ns: int) -> bool:
        """Return whether the query would ask for an entry if it began at ``since_ns``."""
        kinds = self.question.kinds
        is_of_kind = entry.kind in kinds if kinds else entry.kind not in ON_REQUEST
        if entry.at_ns < since_ns or not is_of_kind:
            return False
        if self.chosen.all is None or entry.kind == "damaged":
            return True
        return self._passes_filter(entry)

    def _passes_filter(self, entry: HistoryEntry) -> bool:
        question, chosen = self.question, self.chosen
        if entry.kind in OF_RECEIVERS:
            return chosen.matching is None and chosen.takes_group("", fields_of(entry)["receiver"]["name"])
        if entry.kind in AROUND_ALERTS:
            # Most silences are made before their alerts fire. Later it is checked that they match one.
            return entry.kind == "silence" or chosen.were_current(entry.at_ns)
        if entry.group and chosen.is_of_groups and not chosen.takes_group_json(entry.group):
            return False
        if _is_test(entry):
            labels = make_labels(json.loads(entry.group)["labels"])
            return not question.words and all(matcher.matches_filter(labels) for matcher in question.matchers)
        return self._has_chosen_alert(entry)

    def _has_chosen_alert(self, entry: HistoryEntry) -> bool:
        relevant = self.relevant_alerts(entry)
        chosen = self.chosen
        if relevant is not None and entry.kind in MUTED_GROUPS and not entry.alerts:
            return chosen.were_current(entry.at_ns) and chosen.were_in_group(json.loads(entry.group)["id"])
        if relevant is None or relevant.has_any(entry.alerts):
            return True
        return entry.kind not in CHANGES and relevant.has_any(entry.others)

    def relevant_alerts(self, entry: HistoryEntry) -> HashTable | None:
        """Return the alerts that count in an entry, or None if all do. A group's entry has only that group's alerts."""
        if _is_test(entry):
            return None
        return self.chosen.matching if entry.group else self.chosen.all


class HistorySelection:
    """One pass over the database of the node ``node``. Raises TooMuch, and what the reader raises.

    With ``is_compared``, entries keep all their alerts where these will be compared with those of other nodes.
    """

    def __init__(self, asked: AskedEntries, node: str, *, is_compared: bool) -> None:
        self._asked = asked
        self._question = asked.question
        self._node = node
        self._is_compared = is_compared
        self._since_ns = asked.question.since_ns
        """No earlier entry is wanted. This time grows once the selection is full."""
        self._stretches = asked.stretches() if asked.is_joined else None
        self._continued = 0

    def latest(self) -> tuple[list[Selected], bool]:
        """Return the latest entries, the newest first, and whether there may be earlier ones."""
        selection: list[Selected] = []
        is_full = False
        for entries, unread_ns in self._asked.newest_first(self._since_ns):
            selection += filter(None, map(self._selected, entries))
            selection.sort(key=attrgetter("position"), reverse=True)
            if count := self._filling(selection):
                del selection[count:]
                is_full = True
                self._since_ns = selection[-1].position.at_ns
            if unread_ns < self._since_ns:
                break
        return selection, is_full

    def _filling(self, selection: list[Selected]) -> int:
        """Return how many entries fill the selection, or 0 if it is not full. Records of one event stay together."""
        weight = events = 0
        for count, selected in enumerate(selection, 1):
            weight += selected.weight
            if count == len(selection) or selection[count].position != selected.position:
                events += 1
                if events > self._question.limit or weight >= WEIGHT_MAX:
                    return count
        return 0

    def _selected(self, entry: HistoryEntry) -> Selected | None:
        before = self._asked.before
        is_asked = self._asked.has(entry, self._since_ns)
        topic, is_continued = "", False
        if self._stretches is not None:
            _, topic, is_continued = self._stretches.take(entry, is_asked=is_asked)
        if not is_asked or entry.at_ns > before.at_ns:
            return None
        self._continued += is_continued
        if is_continued and self._continued <= CONTINUED_MAX:
            return None
        fields = fields_of(entry)
        position = position_of(entry, fields, self._node)
        selected = self._with_alerts(entry, fields, position, topic) if position < before else None
        # This one only marks how far the selection has come. The node that asks leaves it out.
        return replace(selected, weight=WEIGHT_MAX) if selected and is_continued else selected

    def _with_alerts(
        self, entry: HistoryEntry, fields: dict[str, Any], position: Position, topic: str
    ) -> Selected | None:
        relevant = self._asked.relevant_alerts(entry)
        # The notification of a flood has a hundred thousand alerts, so no object is made for each.
        others: Sequence[int] = ()
        if entry.kind == "silence" and relevant is not None:
            if not (alerts := self._asked.chosen.matched_by(fields["silence"]["matchers"])):
                return None
        else:
            alerts = among(relevant, entry.alerts)
            others = () if entry.kind in CHANGES else among(relevant, entry.others)
        if entry.kind in NOTIFICATIONS:
            fields |= {"firing": len(alerts), "resolved": len(others)}
            if self._node and entry.kind == "notified":
                # Sums do not depend on the order, in which the records of two nodes may differ.
                fields["checksum"] = f"{crc32(b'%d %d' % (sum(entry.alerts), sum(entry.others))):08x}"
        else:
            fields["total"] = len(alerts) + len(others)
        keeps_all = self._is_compared and entry.kind in BY_ALERT
        listed = chain(alerts, others)
        shown = sorted(listed) if keeps_all else nsmallest(self._question.alerts, listed)
        size = len(entry.group) + len(entry.details)
        if SENT in fields:
            fields[SENT] = only_of(fields[SENT], shown)
            size = len(json.dumps(fields))
        weight = len(shown) + size // BYTES_PER_WEIGHT
        states = _states(entry, shown)
        return Selected(str(position), entry.number, entry.kind, fields, shown, states, weight, topic)


def _states(entry: HistoryEntry, shown: list[int]) -> list[int]:
    """See :attr:`Selected.states`."""
    states = dict.fromkeys(shown, 1)
    if entry.kind in CHANGES:
        states.update(pair for pair in zip(entry.alerts, entry.others, strict=True) if pair[0] in states)
    else:
        states.update(dict.fromkeys(filter(states.__contains__, entry.others), 0))
    return [states[alert] for alert in shown]


def _is_test(entry: HistoryEntry) -> bool:
    return entry.kind == "notified" and _TEST in entry.details


def position_of(entry: HistoryEntry, fields: Mapping[str, Any], node: str) -> Position:
    """Return the position of an entry of a node.

    All nodes record a notification, and the change of a silence, with the time of the node that acted. Their records
    get one position, and so meet in an answer wherever its pages end.
    """
    if node and entry.kind == "silence":
        event = fields["silence"]["id"]
    elif node and entry.kind == "notified":
        event = fields["group"]["key"], fields["group"]["receiver"], fields.get("integration")
    else:
        return Position(entry.at_ns, entry.number << 32 | crc32(node.encode()))
    digest = blake2b(ascii(event).encode(), digest_size=8).digest()
    return Position(entry.at_ns, _SHARED_TIES + int.from_bytes(digest))
