"""Finds the starts and ends of alerts that are only one node's view, because that node was away.

A node that is stopped, frozen or cut off misses the repeats of an alert. Say that am-0 is cut off from 03:00 to 03:10.
Its copy expires at 03:04 and begins again at 03:10, while am-1 has the alert firing all the time. Or am-0 is down for
the night, and ends at 08:00 an alert whose end am-1 has recorded at 03:30. The answers leave these three out.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from msgspec import Struct

from amfast.history.extent import Extent
from amfast.history.query import LAST_NS
from amfast.history.reading import Reader
from amfast.history.rows import changes, fields_of
from amfast.model.entry_kinds import CHANGES
from amfast.model.timestamp import NS
from amfast.model.wire import Int64

SAME_MOMENT_NS: Final = 2 * NS
"""Nodes that have the same reports of an alert record its start and its end less than this apart."""
CHANGES_MAX: Final = 100_000
"""A node reports at most this many changes for one page, the latest ones."""


class RecordedChange(Struct, frozen=True):
    """One node's record of an alert's start or end."""

    alert: Int64
    at_ns: Int64
    onset_ns: Int64
    """The alert's ``startsAt`` or ``endsAt``."""
    is_start: bool
    is_by_sender: bool


Courses = Mapping[int, Sequence[RecordedChange]]
"""The changes of each alert at one node, the earliest first."""


class Trace(Struct, frozen=True, tag="trace"):
    """Asks for the changes of some alerts, each from its last start before a time."""

    alerts: list[Int64]
    since_ns: list[Int64]

    def __post_init__(self) -> None:
        if len(self.alerts) != len(self.since_ns):
            raise ValueError("each alert has one time")


def trace(reader: Reader, lookup: Trace, keep_from_ns: int) -> list[RecordedChange]:
    """Return this node's changes, the latest first."""
    since = dict(zip(lookup.alerts, lookup.since_ns, strict=True))
    recorded: list[RecordedChange] = []
    for row in reader.between(keep_from_ns, LAST_NS):
        if not since or len(recorded) >= CHANGES_MAX:
            break
        if all(since.keys().isdisjoint(alerts) for _, alerts, _ in changes(row.changes)):
            continue
        for entry in reversed(row.entries()):
            if entry.kind not in CHANGES or entry.at_ns < keep_from_ns:
                continue
            is_start = entry.kind == "fired"
            is_by_sender = fields_of(entry).get("endedBy") == "sender"
            for alert, onset_ns in zip(entry.alerts, entry.others, strict=True):
                if alert in since:
                    recorded.append(RecordedChange(alert, entry.at_ns, onset_ns, is_start, is_by_sender))
                    if is_start and entry.at_ns < since[alert]:
                        del since[alert]
    return recorded[:CHANGES_MAX]


def courses_of(recorded: Sequence[RecordedChange]) -> Courses:
    """Sort what :func:`trace` has returned."""
    courses: dict[int, list[RecordedChange]] = defaultdict(list)
    for change in reversed(recorded):
        courses[change.alert].append(change)
    return {alert: sorted(course, key=_time) for alert, course in courses.items()}


class _View(NamedTuple):
    """What one node has recorded of one alert, and of which times it has a record at all."""

    course: Sequence[RecordedChange]
    extent: Extent

    def index_before(self, at_ns: int) -> int:
        """The index of the last change that was recorded before a time, or -1."""
        return bisect_left(self.course, at_ns, key=_time) - 1

    def fired_throughout(self, since_ns: int, until_ns: int) -> bool:
        """Whether the node ran at the first time, and had the alert firing from then until after the second."""
        if not self.extent.covers(since_ns, since_ns + SAME_MOMENT_NS):
            return False
        index = self.index_before(since_ns)
        if index < 0 or not self.course[index].is_start:
            return False
        following = (self.course[later] for later in range(index + 1, len(self.course)))
        end = next((change for change in following if not change.is_start), None)
        return end is None or end.onset_ns > until_ns + SAME_MOMENT_NS


def own_views(
    courses: Mapping[str, Courses], extents: Mapping[str, Extent], now_ns: int
) -> Iterator[tuple[str, int, RecordedChange]]:
    """Yield each change that the record of another node overrules, with its node and its alert."""
    for alert in set().union(*courses.values()):
        views = {
            node: _View(by_alert[alert], extents[node])
            for node, by_alert in courses.items()
            if alert in by_alert
        }
        early = {node: set(_early(view, _others(views, node), now_ns)) for node, view in views.items()}
        corrected = {
            node: view._replace(course=[change for change in view.course if change not in early[node]])
            for node, view in views.items()
        }
        for node, view in corrected.items():
            for change in (*early[node], *_late(view, _others(corrected, node))):
                yield node, alert, change


def _early(view: _View, peers: Sequence[_View], now_ns: int) -> Iterator[RecordedChange]:
    """Yield each expiry that another node has outlasted, and the start with which this one has caught up."""
    for index, end in enumerate(view.course):
        if end.is_start or end.is_by_sender or end.onset_ns + SAME_MOMENT_NS > now_ns:
            continue
        if any(peer.fired_throughout(end.onset_ns, end.onset_ns) for peer in peers):
            yield end
            for start in view.course[index + 1 : index + 2]:
                if start.is_start and any(peer.fired_throughout(end.onset_ns, start.at_ns) for peer in peers):
                    yield start


def _late(view: _View, peers: Sequence[_View]) -> Iterator[RecordedChange]:
    """Yield each end of a firing that another node has ended while this one had no record."""
    for start, end in zip(view.course, view.course[1:], strict=False):
        if end.is_start or not start.is_start:
            continue
        for peer in peers:
            index = peer.index_before(end.at_ns - SAME_MOMENT_NS)
            if index < 0:
                continue
            peer_end = peer.course[index]
            if peer_end.is_start or peer_end.at_ns <= start.at_ns:
                continue
            was_away = not view.extent.covers(peer_end.at_ns, peer_end.at_ns)
            if was_away and peer.extent.covers(end.at_ns, end.at_ns):
                yield end
                break


def _others(views: Mapping[str, _View], node: str) -> list[_View]:
    return [view for name, view in views.items() if name != node]


def _time(change: RecordedChange) -> int:
    return change.at_ns
