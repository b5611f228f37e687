"""Tells for which times a node's history has all that happened, and puts that together for a cluster.

Each write moves the end of the extent on, in the transaction that adds its entries. A gap is never noted when it
begins, since a killed node or a full disk could not do that. It appears when a later write does not continue where the
last one ended: a node that wrote at 10:00:00, was killed, and records again from 10:02:00 has a gap between these.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from copy import replace
from typing import Annotated, Final, NamedTuple

from msgspec import Meta, Struct

from amfast.history.query import LAST_NS
from amfast.model.coverage import NOT_RUNNING, Coverage, Gap
from amfast.model.members import Unasked
from amfast.model.span import Span
from amfast.model.timestamp import NS
from amfast.model.wire import Natural

NOT_WRITTEN: Final = "the node was killed, or could not write before it stopped"
GAPS_MAX: Final = 100
"""Beyond this many gaps the oldest two become one."""
_UNLABELLED: Final = "there was no room for the labels of some alerts, which a filter does not find"
_STARTED_TOGETHER_NS: Final = 60 * NS
_DEPARTURES_MAX: Final = 20
_NOTICED_NS: Final = 60 * NS
"""A member is found to be gone within this time."""


class Progress(NamedTuple):
    """A process has missed nothing from ``since_ns`` to ``until_ns``."""

    since_ns: int
    until_ns: int
    lost_because: str = ""
    """Why it has missed what came before. This is empty if it had not begun then."""
    is_last: bool = False
    """Whether the process stops in order."""


class Extent(Struct, frozen=True):
    """A history has all from ``since_ns`` to ``until_ns``, except for the gaps. By default it has nothing."""

    since_ns: Natural = LAST_NS
    until_ns: Natural = 0
    gaps: Annotated[tuple[Gap, ...], Meta(max_length=GAPS_MAX)] = ()
    end_reason: str = NOT_WRITTEN
    """The gap after ``until_ns`` gets this reason if another process writes next."""
    unlabelled_until_ns: Natural = 0
    """Before this time entries may be of alerts whose labels were removed while they fired. No filter finds those."""
    departures: Annotated[dict[str, Natural], Meta(max_length=_DEPARTURES_MAX)] = {}
    """The latest members that have gone and not come back, each with that time. Their records have gone with them."""

    def after(self, progress: Progress) -> Extent:
        """Return the extent once the events of some more time are written."""
        gaps = self.gaps
        if self.since_ns < LAST_NS and self.until_ns < progress.since_ns:
            gaps = _with_gap(
                gaps, Gap(self.until_ns, progress.since_ns, progress.lost_because or self.end_reason)
            )
        since_ns = progress.since_ns if self.since_ns == LAST_NS else self.since_ns
        end_reason = NOT_RUNNING if progress.is_last else NOT_WRITTEN
        return Extent(
            since_ns,
            max(self.until_ns, progress.since_ns, progress.until_ns),
            gaps,
            end_reason,
            self.unlabelled_until_ns,
            self.departures,
        )

    def with_member(self, member: str, gone_ns: int | None) -> Extent:
        """Return the extent once a member has gone at ``gone_ns``, or has joined if that is None."""
        departures = [departure for departure in self.departures.items() if departure[0] != member]
        if gone_ns is not None:
            departures.append((member, gone_ns))
        return replace(self, departures=dict(departures[-_DEPARTURES_MAX:]))

    def for_filter(self) -> Extent:
        """Return the extent for a query that selects alerts by their labels or groups."""
        if self.unlabelled_until_ns <= self.since_ns:
            return self
        # The record keeps its first instant, or an answer would name a later beginning instead of the reason.
        gap = Gap(self.since_ns + 1, self.unlabelled_until_ns, _UNLABELLED)
        return replace(self, gaps=tuple(sorted((gap, *self.gaps))))

    def without_before(self, since_ns: int) -> Extent:
        """Return the extent once all before a time is forgotten."""
        gaps = tuple([gap for gap in self.gaps if gap.until_ns > since_ns])
        return replace(self, since_ns=max(self.since_ns, since_ns), gaps=gaps)

    def spans(self) -> Iterator[Span]:
        """Yield the times without a gap, the earliest first."""
        since_ns = self.since_ns
        for gap in (*self.gaps, Gap(self.until_ns, LAST_NS, "")):
            if since_ns < gap.since_ns:
                yield Span(since_ns, gap.since_ns)
            since_ns = max(since_ns, gap.until_ns)

    def covers(self, since_ns: int, until_ns: int) -> bool:
        """Return whether there is a record of all the time between two times."""
        if not self.since_ns <= since_ns <= until_ns <= self.until_ns:
            return False
        return not any(gap.since_ns < until_ns and since_ns < gap.until_ns for gap in self.gaps)

    def reason_at(self, at_ns: int) -> str:
        """Return why there is no record of a time, or an empty text if the history had not begun then."""
        if at_ns < self.since_ns:
            return ""
        return next(
            (gap.reason for gap in self.gaps if gap.since_ns <= at_ns < gap.until_ns), self.end_reason
        )


def _with_gap(gaps: tuple[Gap, ...], gap: Gap) -> tuple[Gap, ...]:
    if gaps and gaps[-1].until_ns >= gap.since_ns and gaps[-1].reason == gap.reason:
        return *gaps[:-1], replace(gaps[-1], until_ns=gap.until_ns)
    if len(gaps) >= GAPS_MAX:
        return Gap(gaps[0].since_ns, gaps[1].until_ns, "it was interrupted again and again"), *gaps[2:], gap
    return *gaps, gap


def coverage_of(
    by_node: Mapping[str, Extent], unasked: Iterable[Unasked], period: Span, now_ns: int
) -> Coverage:
    """Return what the histories of some nodes together cover of a period. Nothing is missing of the future."""
    extents = by_node.values()
    spans = sorted(span for extent in extents for span in extent.spans())
    since_ns = reached_ns = spans[0].since_ns if spans else now_ns
    until_ns = min(period.until_ns, now_ns)
    gaps = []
    for span in (*spans, Span(LAST_NS, LAST_NS)):
        begin_ns = max(reached_ns, period.since_ns)
        end_ns = min(span.since_ns, until_ns)
        if begin_ns < end_ns:
            reasons = dict.fromkeys(extent.reason_at(begin_ns) for extent in extents)
            gaps.append(Gap(begin_ns, end_ns, "; ".join(sorted(filter(None, reasons)))))
        reached_ns = max(reached_ns, span.until_ns)
    nodes = tuple(sorted(member.node for member in unasked if not member.is_retired))
    is_complete = since_ns <= period.since_ns and not gaps and not nodes
    newcomers = [
        (node, extent.since_ns)
        for node, extent in sorted(by_node.items())
        if max(since_ns + _STARTED_TOGETHER_NS, period.since_ns) < extent.since_ns < LAST_NS
    ]
    departed = _departed(by_node, nodes, max(since_ns, period.since_ns))
    return Coverage(since_ns, tuple(gaps), nodes, is_complete, tuple(newcomers), departed)


def _departed(
    by_node: Mapping[str, Extent], unasked: Collection[str], since_ns: int
) -> tuple[tuple[str, int], ...]:
    """Return the members that have taken a record of the time since ``since_ns`` with them, and when."""
    latest = dict(sorted(departure for extent in by_node.values() for departure in extent.departures.items()))
    return tuple(
        (member, gone_ns)
        for member, gone_ns in latest.items()
        if since_ns < gone_ns
        and not (member in by_node or member in unasked)
        and not any(_may_be_record_of(member, gone_ns, extent) for extent in by_node.values())
    )


def _may_be_record_of(member: str, gone_ns: int, extent: Extent) -> bool:
    """Whether the extent may be that of the member that has gone, under a new name.

    A pod that restarts on its volume comes back under another address. Its record then has a gap at that time.
    A node that saw the member go before its own gap began is a different node.
    """
    witnessed_ns = extent.departures.get(member, LAST_NS)
    return any(
        gap.since_ns - _NOTICED_NS < gone_ns < gap.until_ns + _NOTICED_NS and gap.since_ns < witnessed_ns
        for gap in extent.gaps
    )
