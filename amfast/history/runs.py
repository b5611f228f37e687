"""Joins the entries that people read as one event, for a query with ``is_joined``.

While a pager is down, each of three nodes records its own attempts, at each flush. That is one *run*, which stands at
the place of its latest entry. Each node leaves out of its selection what a later entry of its own stands for
(``stretches.py``). Then all nodes are asked for their stretches of the topics that remain, however far these go back.
"""

from array import array
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence
from copy import replace
from dataclasses import dataclass, field
from heapq import nsmallest
from typing import Final

from msgspec import Struct

from amfast._ext.containers.hash_table import HashTable
from amfast.history.chosen_alerts import among
from amfast.history.query import Cursor, Position
from amfast.history.rows import HistoryEntry, fields_of, group_id_in
from amfast.history.selection import AskedEntries, Selected, position_of
from amfast.history.stretches import JOINED, ROUND_NS, STARTING, OpenStretch
from amfast.model.timestamp import Time, format_ms
from amfast.model.wire import Int64, Natural

EARLIER_MAX: Final = 300_000
"""A node reads so many entries before those of a page. A run that has not begun by then may be older than it says."""
_ALERTS_AN_ENTRY: Final = 10
"""So many alerts that begin are as much work as an entry."""
_COMPARED: Final = 100
"""Nodes name at least so many alerts of a stretch. Of more, the node with the most gives the number."""


class Stretch(Struct, frozen=True):
    """An :class:`OpenStretch` on its way to the node that asks."""

    topic: str
    last: Cursor
    since_ns: Natural
    floor_ns: Natural
    count: Natural
    own_count: Natural
    has_beginning: bool
    firing: list[Int64]
    resolved: list[Int64]
    """These two have the lowest hashes of the alerts of its failures."""
    totals: tuple[Natural, Natural]
    """How many firing and resolved alerts there are in all."""


class _FailedAlerts:
    """Collects the alerts of the failures of some stretches, each in the state that its latest one gives it."""

    def __init__(self, matching: HashTable | None) -> None:
        self._matching = matching
        self._by_stretch: dict[int, tuple[HashTable, array[int], array[int]]] = {}

    def watch(self, stretch: OpenStretch) -> None:
        self._by_stretch[id(stretch)] = HashTable(), array("q"), array("q")

    def add(self, stretch: OpenStretch, entry: HistoryEntry) -> None:
        if entry.kind == "failed" and id(stretch) in self._by_stretch:
            seen, firing, resolved = self._by_stretch[id(stretch)]
            firing.extend(filter(seen.add, among(self._matching, entry.alerts)))
            resolved.extend(filter(seen.add, among(self._matching, entry.others)))

    def of(self, stretch: OpenStretch) -> tuple[Sequence[int], Sequence[int]]:
        """Return the firing alerts and the resolved ones."""
        return self._by_stretch[id(stretch)][1:]


def follow(
    asked: AskedEntries, topics: Iterable[str], page_since_ns: int, keep_from_ns: int, node: str
) -> list[Stretch]:
    """Return this node's stretches of some topics that reach into a page. Raises TooMuch, and as the reader."""
    topics = set(topics)
    groups = {topic.partition(" ")[0] for topic in topics}
    page_since_ns -= ROUND_NS
    stretches = asked.stretches()
    followed: list[OpenStretch] = []
    earliest: dict[str, OpenStretch] = {}
    failed = _FailedAlerts(asked.chosen.matching)
    work = unread_ns = 0

    def is_known(stretch: OpenStretch, reached_ns: int) -> bool:
        # Of an outage people want the beginning. Repeats may have gone on for a month, and count only in the period.
        is_outside = stretch.last.kind == "notified" and reached_ns < asked.question.since_ns
        return stretches.has_begun(stretch, reached_ns) or is_outside

    for entries, unread_ns in asked.newest_first(keep_from_ns):
        for entry in entries:
            is_earlier = entry.at_ns < page_since_ns
            work += is_earlier
            if entry.kind in STARTING:
                stretches.take(entry, is_asked=False)
                work += is_earlier * len(entry.alerts) // _ALERTS_AN_ENTRY
            elif entry.kind in JOINED and group_id_in(entry.group) in groups:
                since_ns = asked.question.since_ns if entry.kind == "notified" else keep_from_ns
                stretch, topic, is_continued = stretches.take(entry, is_asked=asked.has(entry, since_ns))
                if stretch is None or topic not in topics:
                    continue
                # Beyond a gap of this node, the stretch of another one may lead on.
                later = earliest.get(topic)
                if not is_continued and (not is_earlier or (later is not None and not later.has_beginning)):
                    earliest[topic] = stretch
                    followed.append(stretch)
                    failed.watch(stretch)
                failed.add(stretch, entry)
        are_known = (is_known(stretch, unread_ns) for stretch in earliest.values())
        if (unread_ns < page_since_ns and all(are_known)) or work > EARLIER_MAX:
            break
    for stretch in earliest.values():
        stretches.has_begun(stretch, max(unread_ns, keep_from_ns))
    named = max(asked.question.alerts, _COMPARED)
    replies = (_sent(stretch, failed, named, node) for stretch in followed)
    return [sent for sent in replies if sent.floor_ns <= asked.before.at_ns]


def _sent(stretch: OpenStretch, failed: _FailedAlerts, named: int, node: str) -> Stretch:
    last = position_of(stretch.last, fields_of(stretch.last), node)
    firing, resolved = failed.of(stretch)
    since_ns = stretch.first.at_ns
    floor_ns = max(stretch.floor_ns, since_ns - ROUND_NS)
    return Stretch(
        stretch.topic,
        str(last),
        since_ns,
        floor_ns,
        stretch.count,
        stretch.own_count,
        stretch.has_beginning,
        nsmallest(named, firing),
        nsmallest(named, resolved),
        (len(firing), len(resolved)),
    )


@dataclass
class _Run:
    last: Position
    first: Stretch
    floor_ns: int
    """Since then, some node has a record of each moment."""
    counts: Counter[str] = field(default_factory=Counter)
    own_counts: Counter[str] = field(default_factory=Counter)
    states: dict[int, int] = field(default_factory=dict)
    """The alerts of its failures that the nodes have named, with 1 for each that fires."""
    totals: tuple[int, int] = (0, 0)
    is_shown: bool = False

    def add(self, node: str, stretch: Stretch) -> None:
        self.floor_ns = min(self.floor_ns, stretch.floor_ns)
        self.first = min(self.first, stretch, key=lambda candidate: candidate.since_ns)
        self.counts[node] += stretch.count
        self.own_counts[node] += stretch.own_count
        self.states = dict.fromkeys(stretch.firing, 1) | dict.fromkeys(stretch.resolved, 0) | self.states
        self.totals = max(self.totals, stretch.totals, key=sum)

    def with_all_alerts(self, entry: Selected) -> Selected:
        """Add to the latest failure the alerts that only earlier ones had, as their pages were missed too."""
        if not self.states:
            return entry
        states = self.states | dict(zip(entry.alerts, entry.states, strict=True))
        named = sum(states.values()), len(states) - sum(states.values())
        firing, resolved = max(named, self.totals, key=sum)
        alerts = sorted(states)
        fields = entry.fields | {"firing": firing, "resolved": resolved}
        return replace(entry, fields=fields, alerts=alerts, states=[states[alert] for alert in alerts])

    def as_json(self) -> dict[str, object]:
        return {
            "since": format_ms(Time(self.first.since_ns)),
            "mayBeOlder": not self.first.has_beginning,
            # All nodes record a notification, but the one that has sent it may be gone.
            "count": max(self.own_counts.total(), *self.counts.values()),
            "nodes": sorted(node for node, count in self.own_counts.items() if node and count),
        }


class Runs:
    """The stretches of all nodes, which decide what remains of the entries before a position."""

    def __init__(
        self, by_node: Mapping[str, Sequence[Stretch]], entries: Iterable[Selected], before: Position | None
    ) -> None:
        self._before = before
        self._by_topic: dict[str, list[_Run]] = defaultdict(list)
        reloads = {entry.topic for entry in entries if entry.kind == "reloaded"}
        placed = [
            (Position.of(stretch.last), node, stretch)
            for node, stretches in by_node.items()
            for stretch in stretches
        ]
        for last, node, stretch in sorted(placed, key=lambda place: place[:2], reverse=True):
            runs = self._by_topic[stretch.topic]
            if (
                not runs
                or last.at_ns < runs[-1].floor_ns
                or (stretch.topic in reloads and node in runs[-1].counts)
            ):
                runs.append(_Run(last, stretch, stretch.floor_ns))
            runs[-1].add(node, stretch)

    def joined(self, entry: Selected) -> Selected | None:
        """Return an entry with its run, or None if a later one stands for it. Give the newest first."""
        position = entry.position
        runs = self._by_topic.get(entry.topic, ())
        run = next((run for run in reversed(runs) if position <= run.last), None)
        if run is None or position.at_ns < run.first.since_ns:
            return entry
        # The latest entry of a run may have come only after the selection, so the first that is given stands for it.
        if run.is_shown or (self._before is not None and run.last >= self._before):
            return None
        run.is_shown = True
        if run.first.since_ns == position.at_ns and len(+run.own_counts) <= 1:
            return entry
        return run.with_all_alerts(replace(entry, fields=entry.fields | {"run": run.as_json()}))


def with_whole_acknowledgements(entries: Sequence[Selected]) -> list[Selected | None]:
    """Move the alerts that flushes have found acknowledged into the entry that has set the acknowledgement.

    The entries are those of a page, the newest first. Those that are moved become None.
    """
    joined: list[Selected | None] = list(entries)
    settings: dict[str, int] = {}
    for index, entry in reversed(list(enumerate(entries))):
        if entry.kind == "silence":
            silence = entry.fields["silence"]
            if "acknowledgedAt" in silence and silence["state"] != "expired":
                settings[silence["id"]] = index
        elif entry.kind == "silenced" and (place := settings.get(entry.fields["by"]["silence"])) is not None:
            joined[place], joined[index] = _with_found(joined[place] or entries[place], entry), None
    return joined


def _with_found(setting: Selected, flushed: Selected) -> Selected:
    known, total = (setting.alerts, setting.fields["total"]) if "by" in setting.fields else ([], 0)
    alerts = sorted({*known, *flushed.alerts})
    total += flushed.fields["total"] - (len(known) + len(flushed.alerts) - len(alerts))
    fields = setting.fields | {"by": flushed.fields["by"], "total": total}
    return replace(setting, fields=fields, alerts=alerts, states=[1] * len(alerts))
