"""Puts a page of entries together from the histories of all nodes, as the JSON of the API.

An answer is a generator that runs in the history's thread. It yields a request for each node that it needs, and is
sent their replies. Its memory is bounded because a page ends early when it has grown large.
"""

import sys
from collections.abc import Callable, Generator, Iterable, Mapping, Sequence
from copy import replace
from functools import partial
from typing import Any, Final, NamedTuple

from amfast.history import lookups
from amfast.history.counting import times_of_catching_up
from amfast.history.descriptions import Describe
from amfast.history.extent import Extent, coverage_of
from amfast.history.own_views import Trace, own_views
from amfast.history.query import CLUSTER_ID_MIN, IDS_A_TIME, HistoryQuery, Position
from amfast.history.runs import Runs, with_whole_acknowledgements
from amfast.history.selection import BYTES_PER_WEIGHT, WEIGHT_MAX, Selected
from amfast.history.sent_annotations import SENT, as_sent
from amfast.history.sightings import Sightings, Wanted, is_seen_by_many, reach_ns, wanted_for
from amfast.model.coverage import sentence_of_gap
from amfast.model.entry_kinds import CHANGES, NOTIFICATIONS, TRAITS
from amfast.model.json_text import encode
from amfast.model.members import NONSENSE, NOT_UNDERSTOOD, Unasked, coverage
from amfast.model.span import Span
from amfast.model.timestamp import Time, format_ms

Replies = Mapping[str, bytes | Unasked]
type Asking[T] = Generator[Mapping[str, bytes], Replies, T]

PAGE_BYTES_MAX: Final = 8 << 20
"""A page ends when it has this many bytes. If one entry's alerts have more, it shows only some of them."""
ROUNDS_MAX: Final = 8
"""A page ends after the nodes were asked so often for more entries, even if nearly all were duplicates."""


class _NodeEntry(NamedTuple):
    """An entry, and the node in whose history it is."""

    node: str
    entry: Selected


class _LeftOutError(Exception):
    """Some nodes have not answered, and the answer has to be made again without them."""

    def __init__(self, unasked: list[Unasked]) -> None:
        self.unasked = unasked


def answering(
    question: HistoryQuery,
    nodes: Sequence[str],
    now_ns: int,
    unasked: Iterable[Unasked] = (),
    affordable_size: int = sys.maxsize,
) -> Asking[bytes]:
    """Make a page from the histories of ``nodes``. The first is this node, whose name is empty without a cluster.

    A page that has to end at ``affordable_size`` bytes says so.
    """
    unasked = list(unasked)
    size_max = min(affordable_size, PAGE_BYTES_MAX)
    while True:
        try:
            page = _Page(question, nodes, now_ns, size_max, is_alone=len(nodes) + len(unasked) == 1)
            entries, following = yield from page.build()
            extents = yield from page.extents()
            break
        except _LeftOutError as error:
            unasked += error.unasked
            nodes = [node for node in nodes if all(node != absent.node for absent in error.unasked)]
    trailer: dict[str, object] = {"next": None if following is None else str(following)}
    if page.is_full and size_max < PAGE_BYTES_MAX:
        trailer["isCut"] = True
    period = Span(question.since_ns, question.until_ns)
    if question.matchers or question.words or question.receiver or question.group_id:
        extents = {node: extent.for_filter() for node, extent in extents.items()}
    covered = coverage_of(extents, unasked, period, now_ns)
    trailer["coverage"] = covered.as_json()
    if lacks := covered.lacks(period.since_ns):
        trailer["lacks"] = lacks
    if nodes[0]:
        trailer["cluster"] = coverage(nodes[0], nodes, unasked)
    return b'{"entries":[%b],%b\n' % (b",".join(entries), encode(trailer)[1:].encode("utf-8", "replace"))


class _Page:
    def __init__(
        self, question: HistoryQuery, nodes: Sequence[str], now_ns: int, size_max: int, *, is_alone: bool
    ) -> None:
        self._size_max = size_max
        self.is_full = False
        """Whether its size has kept entries or alerts off the page."""
        self._now_ns = now_ns
        self._extents: dict[str, Extent] | None = None
        self._is_alone = is_alone
        self._alerts_max = size_max // BYTES_PER_WEIGHT if size_max < PAGE_BYTES_MAX else sys.maxsize
        """More alerts could not be on the page, and would take memory until that is found out."""
        self._question = replace(question, alerts=min(question.alerts, self._alerts_max))
        self._nodes = nodes
        self._own_node = nodes[0]
        self._details: dict[tuple[int, int], str] = {}
        """This has the JSON of alerts by their hash and the time of an entry."""
        self._labels: dict[str, Any] = {}
        """These are the labels of alerts that inhibit others, by fingerprint."""

    def build(self) -> Asking[tuple[list[bytes], Position | None]]:
        """Return the JSON of each entry, and the position at which the next page begins."""
        before = self._question.before
        if isinstance(before, int):
            before = yield from self._position_of(before)
            if before is None:
                return [], None
        lines, following = yield from self._lines(before)
        shown = self._fitting(lines)
        del lines[len(shown) + 1 :]
        if self._question.is_joined:
            whole = with_whole_acknowledgements([line.entry for line in shown])
            shown = [_NodeEntry(line.node, entry) for line, entry in zip(shown, whole, strict=True) if entry]
            lines[: len(whole)] = shown
        while not (yield from self._describe(shown)) and len(shown) > 1:
            shown = shown[: len(shown) // 2]
        written: list[bytes] = []
        size = 0
        for line in shown:
            if size < self._size_max:
                written.append(self._entry_json(*line))
                size += len(written[-1])
        self.is_full |= len(written) < len(shown)
        if len(written) < len(lines):
            following = lines[len(written) - 1].entry.position
        return written, following

    def _position_of(self, entry_id: int) -> Asking[Position | None]:
        """Find the entry with an id. Returns None if the id numbers an entry of this node that is gone."""
        if entry_id < CLUSTER_ID_MIN:
            locate = {self._own_node: lookups.Locate(entry_id, self._own_node)}
            return (yield from self._ask(locate, lookups.position_in))[self._own_node]
        since_ns = entry_id // IDS_A_TIME * IDS_A_TIME
        question = HistoryQuery(since_ns=since_ns, until_ns=since_ns + IDS_A_TIME, limit=WEIGHT_MAX, alerts=0)
        selects = {node: lookups.Select(question, node, is_compared=False) for node in self._nodes}
        selections = yield from self._ask(selects, lookups.selection_in)
        positions = [entry.position for entries, _ in selections.values() for entry in entries]
        fitting = (position for position in positions if position.entry_id == entry_id)
        return min(fitting, default=Position(since_ns, 0))

    def extents(self) -> Asking[dict[str, Extent]]:
        """Return of which times each node has a record."""
        if self._extents is None:
            self._extents = yield from self._ask(
                dict.fromkeys(self._nodes, lookups.Measure()), lookups.extent_in
            )
        return self._extents

    def _ask[T](
        self, by_node: Mapping[str, lookups.Lookup], read: Callable[[bytes], T]
    ) -> Asking[dict[str, T]]:
        replies = yield {node: lookups.request_for(lookup) for node, lookup in by_node.items()}
        answers = {}
        unasked = []
        for node, reply in replies.items():
            try:
                if isinstance(reply, Unasked):
                    unasked.append(reply)
                else:
                    answers[node] = read(reply)
            except NONSENSE:
                if node == self._own_node:
                    raise
                unasked.append(Unasked(node, NOT_UNDERSTOOD))
        if unasked:
            raise _LeftOutError(unasked)
        return answers

    # Merging

    def _lines(self, before: Position | None) -> Asking[tuple[list[_NodeEntry], Position | None]]:
        """Return the entries before a position, and the position from which there may be more."""
        lines: list[_NodeEntry] = []
        for _ in range(ROUNDS_MAX):
            question = replace(self._question, before=before)
            selects = {node: lookups.Select(question, node, len(self._nodes) > 1) for node in self._nodes}
            selections = yield from self._ask(selects, lookups.selection_in)
            # Before the last entry of a node that has more, the entries of that node are not known yet.
            last = max(
                (entries[-1].position for entries, has_more in selections.values() if has_more), default=None
            )
            merged = _merged(selections, last)
            lines += yield from self._seen_first((yield from self._joined(merged, selects, before)))
            before = last
            # The last one may be no line, and weigh as much as a node has read in vain.
            unlisted = [line.entry.weight for line in merged[-1:] if line.entry.topic]
            weight = max([sum([line.entry.weight for line in lines]), *unlisted])
            if before is None or len(lines) > question.limit or weight >= WEIGHT_MAX:
                break
        return lines, before

    def _joined(
        self, lines: list[_NodeEntry], selects: Mapping[str, lookups.Select], before: Position | None
    ) -> Asking[list[_NodeEntry]]:
        """Leave out what a later entry stands for, and give that one its run."""
        entries = [line.entry for line in lines if line.entry.topic]
        if not entries:
            return lines
        topics, since_ns = sorted({entry.topic for entry in entries}), entries[-1].position.at_ns
        follows = {node: lookups.Follow(select, topics, since_ns) for node, select in selects.items()}
        runs = Runs((yield from self._ask(follows, lookups.stretches_in)), entries, before)
        return [_NodeEntry(node, joined) for node, entry in lines if (joined := runs.joined(entry))]

    def _seen_first(self, lines: list[_NodeEntry]) -> Asking[list[_NodeEntry]]:
        """Leave out what another node has recorded before."""
        shared = [line for line in lines if is_seen_by_many(line.entry.kind, line.entry.fields)]
        if len(self._nodes) == 1 or not shared:
            return lines
        extents = yield from self.extents()
        catching_up = {node: times_of_catching_up(node, extents) for node in self._nodes}
        reaches_ns = {id(entry): reach_ns(entry, catching_up[node]) for node, entry in shared}
        needed = wanted_for((entry, reaches_ns[id(entry)]) for _, entry in shared)
        if not needed.alerts:
            return lines
        sightings = Sightings()
        by_node = yield from self._ask(dict.fromkeys(self._nodes, needed), lookups.sightings_in)
        for node, records in by_node.items():
            sightings.add(node, records)
        yield from self._overrule(sightings, lines, needed)
        remaining = []
        for node, entry in lines:
            back_ns = reaches_ns.get(id(entry))
            rest = entry if back_ns is None else sightings.first_seen(node, entry, back_ns)
            if rest is not None:
                remaining.append(_NodeEntry(node, rest))
        return remaining

    def _overrule(self, sightings: Sightings, lines: list[_NodeEntry], needed: Wanted) -> Asking[None]:
        """Leave out what is only the view of a node that was away. Mostly all nodes agree, and none is asked."""
        extents = yield from self.extents()
        disputed = {
            alert
            for node, entry in lines
            if entry.kind in CHANGES
            for alert in sightings.disputed(node, entry, extents)
        }
        if disputed:
            since = dict(zip(needed.alerts, needed.since_ns, strict=True))
            lookup = Trace(list(disputed), [since[alert] for alert in disputed])
            courses = yield from self._ask(dict.fromkeys(self._nodes, lookup), lookups.courses_in)
            for node, alert, change in own_views(courses, extents, self._now_ns):
                sightings.overrule(node, alert, change)

    def _fitting(self, lines: list[_NodeEntry]) -> list[_NodeEntry]:
        alerts = 0
        for count, line in enumerate(lines[: self._question.limit]):
            alerts += min(len(line.entry.alerts), self._question.alerts)
            self.is_full |= alerts >= self._alerts_max
            if count and alerts > min(self._question.page_alerts, self._alerts_max):
                return lines[:count]
        return lines[: self._question.limit]

    # Writing

    def _describe(self, lines: Sequence[_NodeEntry]) -> Asking[bool]:
        """Fetch labels and annotations. Returns False if they are too large.

        The node of an entry knows best which firing it is about, so the others are asked only for what that one lacks.
        """
        by_node: dict[str, set[tuple[int, int]]] = {node: set() for node in self._nodes}
        for node, entry in lines:
            by_node[node].update(
                (alert, entry.position.at_ns) for alert in entry.alerts[: self._question.alerts]
            )
        everything = set().union(*by_node.values())
        sources = {
            str(line.entry.fields["by"]["fingerprint"]) for line in lines if line.entry.kind == "inhibited"
        }
        self._details = {key: text for key, text in self._details.items() if key in everything}
        size = sum(map(len, set(self._details.values())))
        second_round = [(node, everything - by_node[node]) for node in by_node]
        for node, needed in (*by_node.items(), *second_round):
            has_more = True
            while has_more and ((keys := needed.difference(self._details)) or sources - self._labels.keys()):
                if size >= self._size_max:
                    self.is_full = True
                    return False
                alerts = [alert for alert, _ in keys]
                times = [at_ns for _, at_ns in keys]
                lookup = Describe(alerts, list(sources - self._labels.keys()), times, self._size_max - size)
                read = partial(lookups.details_in, is_own=node == self._own_node)
                details, labels, has_more = (yield from self._ask({node: lookup}, read))[node]
                self._details |= details
                self._labels |= labels
                size += sum(map(len, set(details.values()))) + len(encode(labels))
                has_more = has_more and bool(details or labels)
        return True

    def _entry_json(self, node: str, entry: Selected) -> bytes:
        fields: dict[str, Any] = {
            "id": str(entry.number if self._is_alone else entry.position.entry_id),
            "at": format_ms(Time(entry.position.at_ns)),
            "event": entry.kind,
        } | entry.fields
        # Every node records the changes of all silences, and only one of them has made each.
        if fields.pop("here", entry.kind != "silence") and node:
            fields.setdefault("node", node)
        if entry.kind == "inhibited":
            fields["by"] = fields["by"] | {"labels": self._labels.get(fields["by"]["fingerprint"], {})}
        if entry.kind == "damaged":
            fields["sentence"] = sentence_of_gap(fields)
        if "fromLog" in fields:
            fields["annotationsOf"] = "start"
        sent = fields.pop(SENT, None)
        listed = []
        for alert, state in zip(entry.alerts[: self._question.alerts], entry.states, strict=False):
            if details := self._details.get((alert, entry.position.at_ns)):
                if sent:
                    details = as_sent(details, alert, sent)
                listed.append(_alert(entry, details, state))
        return f'{encode(fields)[:-1]},"alerts":[{",".join(listed)}]}}'.encode("utf-8", "replace")


def _merged(selections: Mapping[str, tuple[list[Selected], bool]], last: Position | None) -> list[_NodeEntry]:
    """Merge the entries down to a position. Of the records of one event, that of the node that acted is kept.

    If several have acted, it is the first by name, which :class:`Sightings` takes for the earliest too.
    """
    by_position: dict[Position, _NodeEntry] = {}
    for node, (entries, _) in sorted(selections.items()):
        for entry in entries:
            rival = by_position.get(entry.position)
            is_better = rival is None or (_is_first_hand(entry) and not _is_first_hand(rival.entry))
            if (last is None or entry.position >= last) and is_better:
                by_position[entry.position] = _NodeEntry(node, entry)
    return [by_position[position] for position in sorted(by_position, reverse=True)]


def _is_first_hand(entry: Selected) -> bool:
    return bool(entry.fields.get("here", entry.kind != "silence" and "fromLog" not in entry.fields))


def _alert(entry: Selected, details: str, state: int) -> str:
    """Return the JSON of an alert with its state. Only the entry of its start shows its routes."""
    if entry.kind != "fired" and (routes_at := details.rfind(',"routes":[')) > 0:
        details = f"{details[:routes_at]}}}"
    if entry.kind in CHANGES:
        cause = ""
        if "endedBy" in entry.fields:
            cause = f',"endedBy":{encode(entry.fields["endedBy"])}'
        return f'{details[:-1]},"{TRAITS[entry.kind].alert_time}":"{format_ms(Time(state))}"{cause}}}'
    if entry.kind in NOTIFICATIONS:
        state_name = "firing" if state else "resolved"
        return f'{details[:-1]},"state":"{state_name}"}}'
    return details
