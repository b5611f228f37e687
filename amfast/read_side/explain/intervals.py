"""Finds the time intervals that mute a route, and when they end."""

from collections.abc import Iterator

from amfast.dispatch.route import Route
from amfast.mute.intervals import IntervalsByName
from amfast.read_side.explain.explanation import Interval


def muting_intervals(route: Route, intervals: IntervalsByName, now_ns: int) -> Iterator[Interval]:
    """The intervals that mute a route at a time."""
    active = route.active_time_intervals
    if active and not intervals.holding(active, now_ns):
        until_ns = intervals.next_change_ns(active, now_ns)
        yield from (Interval(name, is_active=True, until_ns=until_ns) for name in active)
    for name in intervals.holding(route.mute_time_intervals, now_ns):
        yield Interval(name, is_active=False, until_ns=intervals.next_change_ns((name,), now_ns))
