"""Recognises an event that several nodes have seen, each at its own time, so that an answer shows it once.

Nodes cut such events into entries differently, so they are compared alert by alert. Two records are the same event if
each is the other's nearest at its node. The earliest record is shown.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from copy import replace
from typing import Annotated, Any, Final

from msgspec import Meta, Struct
from msgspec.structs import astuple

from amfast.history.extent import Extent
from amfast.history.own_views import SAME_MOMENT_NS, RecordedChange
from amfast.history.query import LAST_NS
from amfast.history.reading import Reader
from amfast.history.rows import fields_of
from amfast.history.selection import Selected
from amfast.model.entry_kinds import BY_ALERT, CHANGES, OF_FLUSHES, TRAITS
from amfast.model.span import Span
from amfast.model.timestamp import NS
from amfast.model.wire import Int64

SIGHTINGS_MAX: Final = 100_000
"""A node reports at most this many records for one page. Events beyond these may be shown twice."""
_APART_NS: Final = {kind: traits.apart_ns for kind, traits in TRAITS.items() if traits.apart_ns}
_INHERITED_NS: Final = 7 * 86_400 * NS
"""A node that has just come finds mutes that the others found long ago. Their records are searched this far back."""
_NO_ALERT: Final = 0
"""This hash stands in for the alerts of an entry that has none."""

Record = tuple[int, int]
"""A record has the onset of its event, which is the start or end of an alert where there is one, and its own time."""


class Sighting(Struct, frozen=True):
    """An entry of one node, reduced to what recognises its events."""

    topic: str
    at_ns: Int64
    alerts: Sequence[Int64]
    onsets: Sequence[Int64]


class Wanted(Struct, frozen=True, tag="sightings"):
    """Says which records are needed to judge some entries."""

    topics: list[str]
    alerts: Annotated[list[Int64], Meta(min_length=1)]
    since_ns: list[Int64]
    """No record of each alert is needed that is earlier than this."""
    until_ns: Int64

    def __post_init__(self) -> None:
        if len(self.alerts) != len(self.since_ns):
            raise ValueError("each alert has one time")


def is_seen_by_many(kind: str, fields: Mapping[str, Any]) -> bool:
    """Return whether every node that sees this event records it with its own time."""
    if kind == "silence":
        # Each node ends an acknowledgement whose alerts are over. Any other change has one time on all nodes.
        silence = fields["silence"]
        return "automatic" in fields and "acknowledgedAt" in silence and silence["state"] == "expired"
    return kind in _APART_NS


def _sighting(
    kind: str, fields: Mapping[str, Any], at_ns: int, alerts: Sequence[int], states: Sequence[int]
) -> Sighting:
    if kind in CHANGES:
        return Sighting(kind, at_ns, alerts, states)
    if kind == "silenced":
        about = fields["by"]["silence"]
    elif kind == "silence":
        about = fields["silence"]["id"]
    elif kind == "inhibited":
        about = fields["by"]["fingerprint"]
    elif kind == "muted":
        about = fields["group"]["id"]
    elif kind == "unannounced":
        about = f"{fields['group']['id']} {fields['cause']}"
        if integration := fields.get("integration"):
            about += f" {integration['name']}[{integration['index']}]"
    else:
        about = fields["member"]
    if kind not in BY_ALERT or not alerts:
        alerts = [_NO_ALERT]
    return Sighting(f"{kind} {about}", at_ns, alerts, [at_ns] * len(alerts))


def sighting_of(entry: Selected) -> Sighting:
    """Reduce a selected entry."""
    return _sighting(entry.kind, entry.fields, entry.position.at_ns, entry.alerts, entry.states)


def reach_ns(entry: Selected, catching_up: Iterable[Span]) -> int:
    """Return how much earlier than an entry another node may have recorded its event."""
    has_just_come = any(span.since_ns <= entry.position.at_ns < span.until_ns for span in catching_up)
    if has_just_come and entry.kind in OF_FLUSHES:
        return _INHERITED_NS
    return _APART_NS[entry.kind]


def wanted_for(selected: Iterable[tuple[Selected, int]]) -> Wanted:
    """Return which records are needed to judge these entries, each with its :func:`reach_ns`."""
    topics: set[str] = set()
    until_ns = 0
    since: dict[int, int] = {}
    for entry, back_ns in selected:
        topic, at_ns, alerts, onsets = astuple(sighting_of(entry))
        topics.add(topic)
        if topic in CHANGES:
            topics.update(CHANGES)
        # A record's partner may have a nearer one on its other side, which must be known whatever the page is.
        apart_ns = _APART_NS[entry.kind]
        until_ns = max(until_ns, at_ns + 2 * apart_ns)
        for alert, onset_ns in zip(alerts, onsets, strict=True):
            since[alert] = min(since.get(alert, LAST_NS), min(onset_ns, at_ns) - back_ns - apart_ns)
    return Wanted(
        sorted(topics), list(since), [max(ns, -LAST_NS) for ns in since.values()], min(until_ns, LAST_NS)
    )


def find(reader: Reader, lookup: Wanted, keep_from_ns: int) -> Iterator[Sighting]:
    """Yield this node's records of the wanted topics and alerts, the newest rows first."""
    since = dict(zip(lookup.alerts, lookup.since_ns, strict=True))
    topics = set(lookup.topics)
    alerts = set(since)
    room = SIGHTINGS_MAX
    for row in reader.between(max(min(lookup.since_ns), keep_from_ns), lookup.until_ns):
        if room <= 0:
            return
        if row.until_ns < since.get(_NO_ALERT, LAST_NS) and not row.mentions(alerts):
            continue
        for entry in row.entries():
            if entry.kind in _APART_NS and keep_from_ns <= entry.at_ns <= lookup.until_ns:
                fields = fields_of(entry)
                seen = _sighting(entry.kind, fields, entry.at_ns, entry.alerts, entry.others)
                if seen.topic not in topics or not is_seen_by_many(entry.kind, fields):
                    continue
                indexes = [
                    index
                    for index, alert in enumerate(seen.alerts)
                    if since.get(alert, LAST_NS) <= seen.at_ns
                ]
                if indexes := indexes[: max(room, 0)]:
                    room -= len(indexes) + 2
                    yield replace(
                        seen,
                        alerts=[seen.alerts[index] for index in indexes],
                        onsets=[seen.onsets[index] for index in indexes],
                    )


class Sightings:
    """The records of all nodes, which decide what remains of an entry."""

    def __init__(self) -> None:
        self._records: dict[str, dict[str, dict[int, list[Record]]]] = {}
        """The records are in order, and filed by node, topic and alert."""
        self._overruled: set[tuple[str, str, int, Record]] = set()
        """These records are left out, each with its node, topic and alert."""

    def add(self, node: str, sightings: Iterable[Sighting]) -> None:
        """Take all records of a node."""
        topics = self._records[node] = {}
        for topic, at_ns, alerts, onsets in map(astuple, sightings):
            by_alert = topics.setdefault(topic, defaultdict(list))
            for alert, onset_ns in zip(alerts, onsets, strict=True):
                by_alert[alert].append((onset_ns, at_ns))
        for by_alert in topics.values():
            for records in by_alert.values():
                records.sort()

    def disputed(self, node: str, entry: Selected, extents: Mapping[str, Extent]) -> Iterator[int]:
        """Yield the alerts of a start or an end that another node, which had a record then, has not seen alike."""
        topic, at_ns, alerts, onsets = astuple(sighting_of(entry))
        for name, topics in self._records.items():
            if name == node or not extents[name].covers(at_ns, at_ns):
                continue
            by_alert = topics.get(topic, {})
            for alert, onset_ns in zip(alerts, onsets, strict=True):
                partner = _nearest(by_alert.get(alert) or [(0, 0)], (onset_ns, at_ns))
                # A start that a node records again has its old onset, so the times of the records are compared.
                apart_ns = partner[1] - at_ns if topic == "fired" else partner[0] - onset_ns
                if abs(apart_ns) > SAME_MOMENT_NS:
                    yield alert

    def overrule(self, node: str, alert: int, change: RecordedChange) -> None:
        """Leave out a record, so that it is neither shown nor taken for the earlier one of another."""
        topic = "fired" if change.is_start else "ended"
        record = change.onset_ns, change.at_ns
        self._overruled.add((node, topic, alert, record))
        records = self._records[node].get(topic, {}).get(alert, [])
        if (index := bisect_left(records, record)) < len(records) and records[index] == record:
            del records[index]

    def first_seen(self, node: str, entry: Selected, back_ns: int) -> Selected | None:
        """Return an entry of a node without what another node has recorded before, or None if nothing remains."""
        topic, at_ns, alerts, onsets = astuple(sighting_of(entry))
        own_records = self._records[node].get(topic, {})
        peer_records = [
            (name, topics[topic])
            for name, topics in self._records.items()
            if name != node and topic in topics
        ]
        new_indexes = []
        for index, (alert, onset_ns) in enumerate(zip(alerts, onsets, strict=True)):
            record = onset_ns, at_ns
            if self._overruled and (node, topic, alert, record) in self._overruled:
                continue
            if entry.kind == "ended" and self._has_same_end(node, alert, record):
                continue
            for name, by_alert in peer_records:
                if records := by_alert.get(alert):
                    partner = _nearest(records, record)
                    is_earlier = (partner[1], name) < (at_ns, node)
                    is_near = abs(partner[0] - onset_ns) <= back_ns
                    is_pair = (
                        is_earlier
                        and is_near
                        and _nearest(own_records.get(alert) or [record], partner) == record
                    )
                    if is_pair and not self._has_change_between(
                        topic, alert, (name, node), partner[0], onset_ns
                    ):
                        break
            else:
                new_indexes.append(index)
        if len(new_indexes) == len(alerts):
            return entry
        if not new_indexes:
            return None
        return replace(
            entry,
            fields=entry.fields | {"total": len(new_indexes)},
            alerts=[entry.alerts[index] for index in new_indexes],
            states=[entry.states[index] for index in new_indexes],
        )

    def _has_change_between(
        self, topic: str, alert: int, nodes: tuple[str, str], earlier_ns: int, later_ns: int
    ) -> bool:
        """Whether two starts have an end between them, or two ends a start. Each of the nodes has one of the two.

        In a rolling restart, one node may have only the first of two firings, and another only the second.
        """
        if topic not in CHANGES or later_ns - earlier_ns <= SAME_MOMENT_NS:
            return False
        node, opposite = (nodes[0], "ended") if topic == "fired" else (nodes[1], "fired")
        records = self._records[node].get(opposite, {}).get(alert, [])
        return bisect_left(records, (earlier_ns + 1, 0)) < bisect_left(records, (later_ns, 0))

    def _has_same_end(self, node: str, alert: int, record: Record) -> bool:
        """Whether another node has recorded this very end before, however much earlier.

        A sender repeats its resolution, so an alert that another sender has made fire again ends twice with one time.
        A node's second record of an end is therefore the same as the second of another node.
        """
        end_ns, at_ns = record
        times_ns = {
            name: _times_of_end(topics.get("ended", {}).get(alert, ()), end_ns)
            for name, topics in self._records.items()
        }
        turn = bisect_left(times_ns.pop(node), at_ns)
        return any(
            (other_ns, name) < (at_ns, node) for name in times_ns for other_ns in times_ns[name][turn:]
        )


def _times_of_end(records: Sequence[Record], end_ns: int) -> list[int]:
    same = records[bisect_left(records, (end_ns, 0)) : bisect_left(records, (end_ns + 1, 0))]
    return [at_ns for _, at_ns in same]


def _nearest(records: Sequence[Record], target: Record) -> Record:
    if len(records) == 1:
        return records[0]
    index = bisect_left(records, target)
    neighbours = records[max(index - 1, 0) : index + 1]
    return min(neighbours, key=lambda record: (abs(record[0] - target[0]), abs(record[1] - target[1])))
