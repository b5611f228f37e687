"""Decides which of the named time intervals of a configuration hold a moment, and until when."""

import datetime as dt
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Final

from amfast.config.types import Intervals
from amfast.model.alert import NEVER_NS
from amfast.model.interval import UTC, TimeInterval
from amfast.model.route_hours import RouteHours
from amfast.model.span import Span
from amfast.model.timestamp import NS

DAYS_MAX: Final = 400
"""How many days ahead an end is searched for."""
_MINUTE_NS: Final = 60 * NS
_DAY_MINUTES: Final = 24 * 60


class IntervalsByName:
    """The time intervals of one configuration. That was checked, so every name that a route uses is among them."""

    def __init__(self, intervals: Intervals) -> None:
        self._by_name: dict[str, tuple[TimeInterval, ...]] = dict(intervals)
        self._changes: dict[tuple[str, ...], tuple[int, int | None]] = {}
        """The last question and answer of :meth:`next_change_ns` by names, as a search may cover many days."""

    def holding(self, names: Iterable[str], now_ns: int) -> tuple[str, ...]:
        """Those of the names whose interval holds the moment, in the order given."""
        return tuple(
            name for name in names if any(interval.contains(now_ns) for interval in self._by_name[name])
        )

    def muting(self, active: tuple[str, ...], mute: tuple[str, ...], now_ns: int) -> tuple[str, ...]:
        """The intervals that mute a route at a moment: all active ones if none holds, else the mute ones that do."""
        if active and not self.holding(active, now_ns):
            return active
        return self.holding(mute, now_ns)

    def muted_spans(self, routes: Sequence[RouteHours], since_ns: int, now_ns: int) -> list[Span]:
        """When intervals have muted all of some routes between two times."""
        spans = []
        names = tuple(name for hours in routes for name in hours.active + hours.mute)
        while names and since_ns <= now_ns:
            until_ns = self.next_change_ns(names, since_ns) or NEVER_NS
            if all(self.muting(hours.active, hours.mute, since_ns) for hours in routes):
                spans.append(Span(since_ns, until_ns))
            since_ns = until_ns
        return spans

    def next_change_ns(self, names: tuple[str, ...], since_ns: int) -> int | None:
        """The first time after another at which others of these intervals hold; None if not within :data:`DAYS_MAX`."""
        if (cached := self._changes.get(names)) is not None:
            asked_ns, change_ns = cached
            if asked_ns <= since_ns < (change_ns or asked_ns + _DAY_MINUTES * _MINUTE_NS):
                return change_ns
        alternatives = [interval for name in names for interval in self._by_name[name]]
        change_ns = first_change(lambda at_ns: self.holding(names, at_ns), alternatives, since_ns)
        self._changes[names] = since_ns, change_ns
        return change_ns


def first_change(
    holding: Callable[[int], object], intervals: Sequence[TimeInterval], since_ns: int
) -> int | None:
    """The first minute after a time at which ``holding`` gives something else. It depends on the intervals only."""
    before_ns = since_ns
    before = holding(since_ns)
    for day in range(DAYS_MAX):
        borders = {border for interval in intervals for border in _borders(interval, since_ns, day)}
        for border_ns in sorted(borders):
            if border_ns <= before_ns:
                continue
            if holding(border_ns) != before:
                return _first_minute(lambda at_ns: holding(at_ns) != before, before_ns, border_ns)
            before_ns = border_ns
    return None


def _borders(interval: TimeInterval, since_ns: int, day: int) -> Iterator[int]:
    """The times of a day at which an interval may begin or end. The day of ``since_ns`` has the number 0."""
    local_time = (interval.location or UTC).at(since_ns)
    midnight = local_time.replace(hour=0, minute=0, second=0, microsecond=0, fold=0) + dt.timedelta(days=day)
    minutes = {
        0,
        *(
            minute
            for time_range in interval.times or ()
            for minute in (time_range.first, time_range.last + 1)
        ),
    }
    for minute in minutes:
        if minute < _DAY_MINUTES:
            yield int((midnight + dt.timedelta(minutes=minute)).timestamp()) * NS


def _first_minute(condition: Callable[[int], bool], early_ns: int, late_ns: int) -> int:
    """The first minute between two times at which a condition is true.

    When clocks change for summer or winter, that may be a time that no interval names.
    """
    early = early_ns // _MINUTE_NS
    late = late_ns // _MINUTE_NS
    while late - early > 1:
        middle = (early + late) // 2
        if condition(middle * _MINUTE_NS):
            late = middle
        else:
            early = middle
    return late * _MINUTE_NS
