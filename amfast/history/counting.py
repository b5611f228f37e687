"""Counts the entries of a time span for a chart, and finds the names of the alerts that fired most often."""

from __future__ import annotations

import json
from bisect import bisect_right
from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Final

from amfast.history.chosen_alerts import ChosenAlerts
from amfast.history.extent import GAPS_MAX, Extent
from amfast.history.extent_table import read_extent
from amfast.history.query import LAST_NS, Counting, HistoryQuery
from amfast.history.reading import Reader
from amfast.history.rows import HistoryEntry, fields_of
from amfast.model.entry_kinds import FLUSH_NS, NOTIFICATIONS, OF_FLUSHES, OVER, TRAITS
from amfast.model.lazy_regex import lazy_regex
from amfast.model.named_tuple import NamedTuple
from amfast.model.span import Span
from amfast.model.timestamp import NS, Time, format_ms

WORK_MAX: Final = 200_000
"""A node stops after this many entries, the newest first, and says how far back it has counted."""
NOISIEST: Final = 20
TURNS_MAX: Final = 200
_ALERTS_PER_WORK_UNIT: Final = 10
_MISSED_AFTER_NS: Final = 5 * NS
"""A member is not found to be lost any sooner."""
_ARRIVAL_NS: Final = 60 * NS
"""An alert may take this long to reach a node."""
_NAME_CHARS_MAX: Final = 200
_NAME: Final = lazy_regex(rb'[{,]"alertname":("[^"\\]*(?:\\.[^"\\]*)*")')
_ANNOTATIONS: Final = b'},"annotations":{'
_SERIES: Final = {kind: traits.series for kind, traits in TRAITS.items() if traits.series}
SERIES: Final = tuple(dict.fromkeys(_SERIES.values()))
_IN_PARTS: Final = {name: f"{name} in parts" for name in ("fired", "notified")}
"""All nodes record these at the same time. So each part of a step can be taken from the node that has most of it."""
_SENT: Final = "sent"
"""A node also counts the notifications that it has sent itself. These add up, and a partition hides none of them."""
_FROM_LOG: Final = '"fromLog":true'


class Noise(NamedTuple):
    """Says how often alerts of a name fired, how many different ones did, and how often one was notified."""

    alertname: str
    fired: int
    alerts: int
    notifications: int


class HistoryCounts(NamedTuple):
    """What one node has counted. It knows nothing of the time before ``since_ns``."""

    since_ns: int
    series: dict[str, list[int]]
    noisiest: list[Noise]
    groups: list[list[int]]
    """Each group of the question has here how many of its alerts began to fire in each step."""


def count(reader: Reader, question: Counting, keep_from_ns: int) -> HistoryCounts:
    """Count in this node's database. Raises TooMuch, and what the reader raises."""
    chosen = ChosenAlerts(reader, HistoryQuery(question.matchers)).all
    began_ns = read_extent(reader).since_ns
    since_ns = max(question.since_ns, keep_from_ns, min(_first_ns(reader), began_ns))
    tally = _Tally(question, _names(reader), _group_indexes(reader, question.groups))
    work = 0
    reunions = _Reunions()
    with_old_starts = []
    for row in reader.between(since_ns, question.until_ns):
        if work > WORK_MAX:
            since_ns = row.until_ns + 1
            break
        for entry in reversed(row.entries()):
            reunions.note(entry)
            work += 1 + len(entry.alerts) // _ALERTS_PER_WORK_UNIT
            is_asked = entry.kind in _SERIES and since_ns <= entry.at_ns < question.until_ns
            if is_asked and not entry.details.endswith(OVER) and (news := _news(entry, question.catching_up)):
                if news.kind == "fired" and min(news.others) < news.at_ns - _MISSED_AFTER_NS:
                    with_old_starts.append(news)
                else:
                    tally.add(news, chosen)
    for entry in with_old_starts:
        # A new node gets all alerts that fire already. Its predecessor may be gone, with the record of their starts.
        is_node_new = 0 <= entry.at_ns - began_ns < FLUSH_NS
        inherited_ns = began_ns - _ARRIVAL_NS if is_node_new else 0
        if news := _begun_since(entry, max(reunions.parted_ns(entry.at_ns), inherited_ns)):
            tally.add(news, chosen)
    return HistoryCounts(since_ns, tally.series, tally.noisiest(), tally.groups)


def _news(entry: HistoryEntry, catching_up: Sequence[Span]) -> HistoryEntry | None:
    """Return an entry without what another node has counted before this one came, or None if nothing remains."""
    came_ns = max(
        (span.since_ns for span in catching_up if span.since_ns <= entry.at_ns < span.until_ns), default=0
    )
    if not came_ns or entry.kind in NOTIFICATIONS:
        return entry
    if entry.kind in OF_FLUSHES:
        return None
    return _begun_since(entry, came_ns)


def _begun_since(fired: HistoryEntry, since_ns: int) -> HistoryEntry | None:
    """Return an entry without the alerts that have an earlier start, or None if nothing remains."""
    indexes = [index for index, start_ns in enumerate(fired.others) if not since_ns or start_ns >= since_ns]
    alerts = [fired.alerts[index] for index in indexes]
    starts_ns = [fired.others[index] for index in indexes]
    return fired._replace(alerts=alerts, others=starts_ns) if indexes else None


class _Reunions:
    """Finds when a lost member came back. A node that was cut off then gets back the alerts that expired there."""

    def __init__(self) -> None:
        self._joined_ns: dict[str, int] = {}
        self._partings: list[Span] = []

    def note(self, entry: HistoryEntry) -> None:
        """Take the entries, the newest first."""
        if entry.kind == "joined":
            self._joined_ns[fields_of(entry)["member"]] = entry.at_ns
        elif entry.kind == "lost":
            joined_ns = self._joined_ns.pop(fields_of(entry)["member"], 0)
            if joined_ns and len(self._partings) < GAPS_MAX:
                self._partings.append(Span(entry.at_ns, joined_ns))

    def parted_ns(self, at_ns: int) -> int:
        """Return when a member was lost that came back at about a time, or else 0."""
        near = (span for span in self._partings if abs(span.until_ns - at_ns) <= TRAITS["joined"].apart_ns)
        return max((span.since_ns for span in near if span.since_ns < at_ns), default=0)


def times_of_catching_up(node: str, extents: Mapping[str, Extent]) -> list[Span]:
    """Return when a node had just joined or returned, while another one that was there before went on recording."""
    peer_spans = [span for name, extent in extents.items() if name != node for span in extent.spans()]
    times = []
    for came_ns, _ in extents[node].spans():
        if ends_ns := [span.until_ns for span in peer_spans if span.since_ns < came_ns < span.until_ns]:
            times.append(Span(came_ns, min(came_ns + FLUSH_NS, max(ends_ns))))
    return times


def turns_within(question: Counting, extents: Collection[Extent]) -> list[int]:
    """Return the latest times within a question at which the record of one of several nodes begins or ends."""
    if len(extents) <= 1:
        return []
    edges_ns = {edge_ns for extent in extents for span in extent.spans() for edge_ns in span}
    turns_ns = sorted(edge_ns for edge_ns in edges_ns if question.since_ns < edge_ns < question.until_ns)
    return turns_ns[-TURNS_MAX:]


def _first_ns(reader: Reader) -> int:
    """Return when the history begins. Entries of peers may be older, but say nothing about their time."""
    return next((row.entries()[0].at_ns for row in reader.entries_rows()), LAST_NS)


def _names(reader: Reader) -> dict[int, str]:
    """Return the alertname of each alert that has one. The history keeps the labels of a bounded number of alerts."""
    names: dict[int, str] = {}
    decoded: dict[bytes, str] = {}
    for row in reader.alerts_rows():
        for alert, line in row.alerts():
            if alert not in names and (name := _NAME.search(line, 0, line.index(_ANNOTATIONS))):
                if (text := name[1]) not in decoded:
                    if len(text) > _NAME_CHARS_MAX:
                        continue
                    decoded[text] = json.loads(text)
                names[alert] = decoded[text]
    return names


def _group_indexes(reader: Reader, groups: Sequence[str]) -> dict[int, frozenset[int]]:
    """Return for each alert that was in any of the groups the indexes of those in ``groups``."""
    if not groups:
        return {}
    indexes = {group_id.encode(): index for index, group_id in enumerate(groups)}
    by_alert: dict[int, frozenset[int]] = {}
    by_tags: dict[bytes, frozenset[int]] = {}
    for row in reader.alerts_rows():
        for alert, line in row.alerts():
            tags = line.partition(b"\t")[2]
            if (in_groups := by_tags.get(tags)) is None:
                ids = (tag.partition(b" ")[0] for tag in tags.split(b"\t"))
                in_groups = by_tags[tags] = frozenset(
                    indexes[group_id] for group_id in ids if group_id in indexes
                )
            if in_groups:
                by_alert[alert] = in_groups | by_alert[alert] if alert in by_alert else in_groups
    return by_alert


class _Tally:
    def __init__(
        self, question: Counting, names: dict[int, str], group_indexes: dict[int, frozenset[int]]
    ) -> None:
        self._question = question
        self._names = names
        self._group_indexes = group_indexes
        self.groups = [[0] * question.steps for _ in question.groups]
        self.series = {name: [0] * question.steps for name in (*SERIES, _SENT)}
        self.series |= {name: [0] * (question.steps + len(question.turns_ns)) for name in _IN_PARTS.values()}
        self._fired: Counter[int] = Counter()
        self._notifications: Counter[str | None] = Counter()

    def add(self, entry: HistoryEntry, chosen: set[int] | None) -> None:
        question = self._question
        is_notification = entry.kind in NOTIFICATIONS
        alerts = entry.alerts if chosen is None else chosen.intersection(entry.alerts)
        if chosen is not None and not alerts and (not is_notification or chosen.isdisjoint(entry.others)):
            return
        step = question.step_at(entry.at_ns)
        name = _SERIES[entry.kind]
        number = 1 if is_notification else max(len(alerts), 1)
        self.series[name][step] += number
        if name in _IN_PARTS:
            self.series[_IN_PARTS[name]][step + bisect_right(question.turns_ns, entry.at_ns)] += number
        if entry.kind == "fired":
            self._fired.update(filter(self._names.__contains__, alerts))
            for indexes, fired in Counter(filter(None, map(self._group_indexes.get, alerts))).items():
                for index in indexes:
                    self.groups[index][step] += fired
        elif entry.kind == "notified":
            self.series[_SENT][step] += _FROM_LOG not in entry.details
            self._notifications.update(set(map(self._names.get, alerts)))

    def noisiest(self) -> list[Noise]:
        fired, alerts = Counter[str](), Counter[str]()
        for alert, times in self._fired.items():
            fired[self._names[alert]] += times
            alerts[self._names[alert]] += 1
        names = {*fired, *filter(None, self._notifications)}
        return _worst(Noise(name, fired[name], alerts[name], self._notifications[name]) for name in names)


def _worst(noises: Iterable[Noise]) -> list[Noise]:
    return sorted(noises, key=lambda noise: (-noise.fired, -noise.notifications, noise.alertname))[:NOISIEST]


def counts_in(question: Counting, reply: bytes) -> HistoryCounts:
    """Read what a node has counted. Raises one of ``NONSENSE`` if it has another shape."""
    since_ns, series, noisiest, groups = json.loads(reply)
    steps, parts = range(question.steps), range(question.steps + len(question.turns_ns))
    return HistoryCounts(
        min(max(int(since_ns), 0), LAST_NS),
        {name: [int(series[name][step]) for step in steps] for name in (*SERIES, *series.keys() & {_SENT})}
        | {
            name: [int(series[name][part]) for part in parts] for name in _IN_PARTS.values() if name in series
        },
        [Noise(str(name), *map(int, numbers)) for name, *numbers in noisiest[:NOISIEST]],
        [[int(groups[index][step]) for step in steps] for index in range(len(question.groups))],
    )


def merged(question: Counting, counts: Sequence[HistoryCounts], covered_ns: int = 0) -> dict[str, object]:
    """Return the JSON for a cluster. Only failures are recorded by one node; of all else, the highest number counts.

    A record is whole only from ``covered_ns`` on, although it may have older notifications of peers.
    """
    known_ns = max(covered_ns, min(node_counts.since_ns for node_counts in counts))
    noises: dict[str, Noise] = {}
    for node_counts in counts:
        for noise in node_counts.noisiest:
            highest = noises.get(noise.alertname, noise)
            noises[noise.alertname] = Noise(noise.alertname, *map(max, noise[1:], highest[1:]))
    return {
        "since": format_ms(Time(question.since_ns)),
        "until": format_ms(Time(question.until_ns)),
        "knownSince": format_ms(Time(min(question.until_ns, known_ns))),
        **{name: _series(name, question, counts) for name in SERIES},
        "noisiest": [noise._asdict() for noise in _worst(noises.values())],
        "groups": {
            group_id: list(map(max, zip(*(node_counts.groups[index] for node_counts in counts), strict=True)))
            for index, group_id in enumerate(question.groups)
        },
    }


def _series(name: str, question: Counting, counts: Sequence[HistoryCounts]) -> list[int]:
    """Merge one series. Nodes that were down in turn each lack another part of a step. Older ones count no parts."""
    by_step = zip(*(node_counts.series[name] for node_counts in counts), strict=True)
    if name == "failed":
        return list(map(sum, by_step))
    in_parts = [
        node_counts.series[_IN_PARTS[name]]
        for node_counts in counts
        if _IN_PARTS.get(name) in node_counts.series
    ]
    steps = sorted([*range(question.steps), *map(question.step_at, question.turns_ns)])
    sums = [0] * question.steps
    for step, part in zip(steps, zip(*in_parts, strict=True), strict=False):
        sums[step] += max(part)
    if name == "notified":
        sent = [node_counts.series[_SENT] for node_counts in counts if _SENT in node_counts.series]
        sums = [max(total, sum(node_sent[step] for node_sent in sent)) for step, total in enumerate(sums)]
    return [max(total, *whole) for total, whole in zip(sums, by_step, strict=True)]
