"""Counts the entries of a time span for a chart, and finds the names of the alerts that fired most often."""

import json
import re
from array import array
from bisect import bisect_right
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from functools import cache, lru_cache
from heapq import nsmallest
from itertools import compress
from typing import Annotated, Final

from msgspec import Meta, Struct
from msgspec.structs import asdict, astuple

from amfast._ext.containers.hash_table import HashTable
from amfast.history.chosen_alerts import ChosenAlerts, among
from amfast.history.extent import GAPS_MAX, Extent
from amfast.history.extent_table import read_extent
from amfast.history.query import LAST_NS, Counting, HistoryQuery
from amfast.history.reading import AlertsRow, Reader
from amfast.history.retries import Retries
from amfast.history.rows import HistoryEntry, fields_of, group_id_in
from amfast.model.entry_kinds import FLUSH_NS, NOTIFICATIONS, OF_FLUSHES, OVER, TRAITS
from amfast.model.span import Span
from amfast.model.timestamp import NS, Time, format_ms
from amfast.model.wire import Natural, unpack

WORK_MAX: Final = 200_000
"""A node stops after this many entries, the newest first, and says how far back it has counted."""
NOISIEST: Final = 20
TURNS_MAX: Final = 200
_ALERTS_PER_WORK_UNIT: Final = 10
_WORK_A_FAILING_GROUP: Final = 4
"""Each takes room in the reply."""
_MISSED_AFTER_NS: Final = 5 * NS
"""A member is not found to be lost any sooner."""
_ARRIVAL_NS: Final = 60 * NS
"""An alert may take this long to reach a node."""
_NAME_CHARS_MAX: Final = 200
_HAS_FIRED: Final = 1 << 31
"""This bit beside the number of its name says that an alert has been counted."""
_NAME: Final = re.compile(rb'[{,]"alertname":("[^"\\]*(?:\\.[^"\\]*)*")')
_ANNOTATIONS: Final = b'},"annotations":{'
_SERIES: Final = {kind: traits.series for kind, traits in TRAITS.items() if traits.series}
SERIES: Final = tuple(dict.fromkeys(_SERIES.values()))
_IN_PARTS: Final = {name: f"{name} in parts" for name in ("fired", "notified")}
"""All nodes record these at the same time. So each part of a step can be taken from the node that has most of it."""
_SENT: Final = "sent"
"""A node also counts the notifications that it has sent itself. These add up, and a partition hides none of them."""
_FROM_LOG: Final = '"fromLog":true'


class Noise(Struct, frozen=True):
    """Says how often alerts of a name fired, how many different ones did, and how often one was notified."""

    alertname: str
    fired: int
    alerts: int
    notifications: int


class HistoryCounts(Struct, frozen=True):
    """What one node has counted. It knows nothing of the time before ``since_ns``."""

    since_ns: Natural
    series: dict[str, list[int]]
    noisiest: Annotated[list[Noise], Meta(max_length=NOISIEST)]
    groups: list[list[int]]
    """Each group of the question has here how many of its alerts began to fire in each step."""
    failing: dict[str, bytes]
    """Each group has here a bit for each step in which it failed or was retried, the lowest first."""


def count(reader: Reader, question: Counting, keep_from_ns: int) -> HistoryCounts:
    """Count in this node's database. Raises TooMuch, and what the reader raises."""
    chosen = ChosenAlerts(reader, HistoryQuery(question.matchers, question.receiver, words=question.words))
    extent = read_extent(reader)
    began_ns = extent.since_ns
    since_ns = max(question.since_ns, keep_from_ns, min(_first_ns(reader), began_ns))
    tally = _Tally(question, _Alertnames(reader), _InGroups(reader, question.groups))
    work = 0
    reunions, retries = _Reunions(), Retries(extent)
    with_old_starts = []
    # The retries in the first steps are those of earlier failures.
    for row in reader.between(max(since_ns - FLUSH_NS, keep_from_ns), question.until_ns):
        if work + len(tally.failing) * _WORK_A_FAILING_GROUP > WORK_MAX:
            since_ns = max(since_ns, row.until_ns + 1)
            break
        for entry in reversed(row.entries()):
            reunions.note(entry)
            work += 1 + len(entry.alerts) // _ALERTS_PER_WORK_UNIT
            retried_ns = retries.take(entry)
            if entry.kind == "failed" and entry.at_ns >= keep_from_ns:
                tally.add_failing(entry, Span(max(entry.at_ns, since_ns), retried_ns), chosen)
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
    size = (question.steps + 7) // 8
    failing = {group_id: steps.to_bytes(size, "little") for group_id, steps in tally.failing.items()}
    return HistoryCounts(since_ns, tally.series, tally.names.noisiest(), tally.groups, failing)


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
    has_begun = bytes(not since_ns or start_ns >= since_ns for start_ns in fired.others)
    alerts, starts_ns = (array("q", compress(column, has_begun)) for column in (fired.alerts, fired.others))
    return fired._replace(alerts=alerts, others=starts_ns) if alerts else None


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


class _Alertnames:
    """Counts by alertname. A flood may have a name for each alert, so names are numbers here, from 1 on."""

    def __init__(self, reader: Reader) -> None:
        self._reader = reader
        self._by_alert, self._by_text = HashTable(), HashTable()
        self._first_rows = []
        """These rows of alerts have all names between them."""
        for row in reader.alerts_rows():
            known = len(self._by_text)
            for alert, text in _names_in(row):
                if not (number := self._by_text.number_of(hash(text))):
                    number = len(self._by_text) + 1
                    self._by_text.put(hash(text), number)
                self._by_alert.put(alert, number)
            if len(self._by_text) > known:
                self._first_rows.append(row.number)
        zeros = array("I", [0]) * (len(self._by_text) + 1)
        self._fired, self._alerts, self._notifications = zeros, zeros[:], zeros[:]

    def add_fired(self, alerts: Iterable[int]) -> None:
        for alert in alerts:
            if number := self._by_alert.number_of(alert):
                self._fired[number & ~_HAS_FIRED] += 1
                if not number & _HAS_FIRED:
                    self._alerts[number] += 1
                    self._by_alert.put(alert, number | _HAS_FIRED)

    def add_notification(self, alerts: Iterable[int]) -> None:
        seen = HashTable()
        for number in map(self._by_alert.number_of, alerts):
            if seen.add(number & ~_HAS_FIRED):
                self._notifications[number & ~_HAS_FIRED] += 1

    def noisiest(self) -> list[Noise]:
        """This ends the counting."""
        return _worst(self._noises())

    def _noises(self) -> Iterator[Noise]:
        for row_number in self._first_rows:
            self._reader.stop_if_given_up()
            for _, text in _names_in(self._reader.alerts_row(row_number)):
                number = self._by_text.number_of(hash(text))
                fired, notifications = self._fired[number], self._notifications[number]
                if fired or notifications:
                    self._fired[number] = self._notifications[number] = 0
                    yield Noise(json.loads(text), fired, self._alerts[number], notifications)


def _names_in(row: AlertsRow) -> Iterator[tuple[int, bytes]]:
    """Yield each alert that has an alertname, with the JSON of that."""
    for alert, line in row.alerts():
        if (name := _NAME.search(line, 0, line.index(_ANNOTATIONS))) and len(name[1]) <= _NAME_CHARS_MAX:
            yield alert, name[1]


class _InGroups:
    """Says in which of some groups an alert was, by their indexes."""

    def __init__(self, reader: Reader, groups: Sequence[str]) -> None:
        indexes = {group_id.encode(): index for index, group_id in enumerate(groups)}
        self._by_alert = HashTable()
        self._combinations = [frozenset[int]()]

        @cache
        def number_of(combination: frozenset[int]) -> int:
            self._combinations.append(combination)
            return len(self._combinations) - 1

        @lru_cache
        def asked_in(tags: bytes) -> frozenset[int]:
            ids = (tag.partition(b" ")[0] for tag in tags.split(b"\t"))
            return frozenset(indexes[group_id] for group_id in ids if group_id in indexes)

        for row in reader.alerts_rows() if groups else ():
            for alert, line in row.alerts():
                if in_groups := asked_in(line.partition(b"\t")[2]):
                    if before := self._by_alert.number_of(alert):
                        in_groups |= self._combinations[before]
                    self._by_alert.put(alert, number_of(in_groups))

    def counts(self, alerts: Iterable[int]) -> Iterator[tuple[int, int]]:
        """Yield indexes of groups with numbers of alerts, which have to be added up."""
        for number, count in Counter(map(self._by_alert.number_of, alerts)).items():
            for index in self._combinations[number]:
                yield index, count


class _Tally:
    def __init__(self, question: Counting, names: _Alertnames, in_groups: _InGroups) -> None:
        self._question = question
        self.names = names
        self._in_groups = in_groups
        self.groups = [[0] * question.steps for _ in question.groups]
        self.series = {name: [0] * length for name, length in _lengths(question).items()}
        self.failing: dict[str, int] = {}

    def add_failing(self, failure: HistoryEntry, tried: Span, chosen_alerts: ChosenAlerts) -> None:
        """Mark the steps of the time in which a notification was tried, including that of its end."""
        question = self._question
        last_ns = min(tried.until_ns, question.until_ns - 1)
        if tried.since_ns <= last_ns and _chosen_in(failure, chosen_alerts) is not None:
            steps = (2 << question.step_at(last_ns)) - (1 << question.step_at(tried.since_ns))
            group_id = group_id_in(failure.group)
            self.failing[group_id] = self.failing.get(group_id, 0) | steps

    def add(self, entry: HistoryEntry, chosen_alerts: ChosenAlerts) -> None:
        question = self._question
        if (alerts := _chosen_in(entry, chosen_alerts)) is None:
            return
        step = question.step_at(entry.at_ns)
        name = _SERIES[entry.kind]
        number = 1 if entry.kind in NOTIFICATIONS else max(len(alerts), 1)
        self.series[name][step] += number
        if name in _IN_PARTS:
            self.series[_IN_PARTS[name]][step + bisect_right(question.turns_ns, entry.at_ns)] += number
        if entry.kind == "fired":
            self.names.add_fired(alerts)
            for index, fired in self._in_groups.counts(alerts):
                self.groups[index][step] += fired
        elif entry.kind == "notified":
            self.series[_SENT][step] += _FROM_LOG not in entry.details
            self.names.add_notification(alerts)


def _chosen_in(entry: HistoryEntry, chosen_alerts: ChosenAlerts) -> Sequence[int] | None:
    """Return the alerts of an entry that count, or None if the entry does not."""
    if entry.group and chosen_alerts.is_of_groups and not chosen_alerts.takes_group_json(entry.group):
        return None
    chosen = chosen_alerts.matching if entry.group else chosen_alerts.all
    alerts = among(chosen, entry.alerts)
    is_chosen = chosen is None or alerts or (entry.kind in NOTIFICATIONS and chosen.has_any(entry.others))
    return alerts if is_chosen else None


def _worst(noises: Iterable[Noise]) -> list[Noise]:
    return nsmallest(
        NOISIEST, noises, key=lambda noise: (-noise.fired, -noise.notifications, noise.alertname)
    )


def _lengths(question: Counting) -> dict[str, int]:
    """Return how many numbers each series has."""
    parts = question.steps + len(question.turns_ns)
    return dict.fromkeys((*SERIES, _SENT), question.steps) | dict.fromkeys(_IN_PARTS.values(), parts)


def counts_in(question: Counting, reply: bytes) -> HistoryCounts:
    """Read what a node has counted. Raises one of ``NONSENSE`` if it has another shape."""
    counts = unpack(reply, HistoryCounts)
    has_series = all(len(counts.series[name]) == length for name, length in _lengths(question).items())
    if not has_series or list(map(len, counts.groups)) != [question.steps] * len(question.groups):
        raise ValueError("the counts are not of the asked steps")
    return counts


def merged(
    question: Counting, counts: Sequence[HistoryCounts], covered_ns: int = 0, now_ns: int = LAST_NS
) -> dict[str, object]:
    """Return the JSON for a cluster. Only failures are recorded by one node; of all else, the highest number counts.

    A record is whole only from ``covered_ns`` on, although it may have older notifications of peers.
    """
    known_ns = max(covered_ns, min(node_counts.since_ns for node_counts in counts))
    noises: dict[str, Noise] = {}
    for node_counts in counts:
        for noise in node_counts.noisiest:
            highest = noises.get(noise.alertname, noise)
            noises[noise.alertname] = Noise(
                noise.alertname, *map(max, astuple(noise)[1:], astuple(highest)[1:], strict=False)
            )
    return {
        "since": format_ms(Time(question.since_ns)),
        "until": format_ms(Time(question.until_ns)),
        "knownSince": format_ms(Time(min(question.until_ns, known_ns))),
        **{name: _series(name, question, counts) for name in SERIES},
        "failedGroups": _failed_groups(question, counts, now_ns),
        "noisiest": [asdict(noise) for noise in _worst(noises.values())],
        "groups": {
            group_id: list(map(max, zip(*(node_counts.groups[index] for node_counts in counts), strict=True)))
            for index, group_id in enumerate(question.groups)
        },
    }


def _failed_groups(question: Counting, counts: Sequence[HistoryCounts], now_ns: int) -> dict[str, object]:
    """Count a group once, however often and at however many nodes its notifications were tried."""
    by_group: dict[str, int] = {}
    for node_counts in counts:
        for group_id, steps in node_counts.failing.items():
            by_group[group_id] = by_group.get(group_id, 0) | int.from_bytes(steps, "little")
    # Retries that still go on have no end yet.
    begun = (1 << min(max(question.step_at(now_ns) + 1, 0), question.steps)) - 1
    alike = Counter(steps & begun for steps in by_group.values() if steps & begun)
    in_steps = [
        sum(groups for steps, groups in alike.items() if steps >> step & 1) for step in range(question.steps)
    ]
    return {"total": alike.total(), "steps": in_steps}


def _series(name: str, question: Counting, counts: Sequence[HistoryCounts]) -> list[int]:
    """Merge one series. Nodes that were down in turn each lack another part of a step."""
    by_step = zip(*(node_counts.series[name] for node_counts in counts), strict=True)
    if name == "failed":
        return list(map(sum, by_step))
    if name not in _IN_PARTS:
        return list(map(max, by_step))
    in_parts = [node_counts.series[_IN_PARTS[name]] for node_counts in counts]
    steps = sorted([*range(question.steps), *map(question.step_at, question.turns_ns)])
    sums = [0] * question.steps
    for step, part in zip(steps, zip(*in_parts, strict=True), strict=False):
        sums[step] += max(part)
    if name == "notified":
        sent = [node_counts.series[_SENT] for node_counts in counts]
        sums = [max(total, sum(node_sent[step] for node_sent in sent)) for step, total in enumerate(sums)]
    return [max(total, *whole) for total, whole in zip(sums, by_step, strict=True)]
