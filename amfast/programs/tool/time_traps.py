"""Finds time intervals that are valid, and probably do not do what their author means, for ``check-config``."""

import datetime as dt
import math
from collections.abc import Container, Iterable, Iterator
from typing import Final

from amfast.config.types import Config
from amfast.dispatch.route import Route
from amfast.model.duration import format_duration
from amfast.model.interval import UTC, Range, TimeInterval
from amfast.model.route_hours import RouteHours
from amfast.model.timestamp import NS
from amfast.mute.intervals import IntervalsByName

_MINUTE: Final = dt.timedelta(minutes=1)
_MINUTE_NS: Final = 60 * NS
_DAY_MINUTES: Final = 24 * 60
_WEEK_MINUTES: Final = 7 * _DAY_MINUTES
_WHOLE_WEEK: Final = (1 << _WEEK_MINUTES) - 1
"""A set of minutes of the week is a number with a bit for each, from Sunday 00:00 UTC on."""
_SAMPLE_NS: Final = int(dt.datetime(2028, 1, 15, tzinfo=dt.UTC).timestamp()) * NS
"""Zones and calendars are looked at in one fixed leap year, so that a file gets the same notes on every day."""


class TimeTraps:
    """Checks the routes that have time intervals."""

    def __init__(self, config: Config, root: Route, heartbeat_routes: Container[Route]) -> None:
        self._alternatives = dict(config.intervals)
        self._intervals = IntervalsByName(config.intervals)
        self._receivers = {receiver.name: receiver for receiver in config.receivers}
        self._routes = [route for route in root.walk() if _interval_names(route)]
        self._heartbeat_routes = heartbeat_routes

    def notes(self) -> list[str]:
        """Return a line for each finding."""
        return [*self._missed_hours(), *self._unmuted_children(), *dict.fromkeys(self._midnight_gaps())]

    def _notifies(self, route: Route) -> bool:
        """A child without matchers leaves no alert to its parent."""
        keeps_alerts = all(child.matchers for child in route.children)
        return keeps_alerts and bool(self._receivers[route.options.receiver].integrations)

    def _missed_hours(self) -> Iterator[str]:
        """The end of a time interval flushes no group, so all flushes of one may fall into muted hours."""
        for route in filter(self._notifies, self._routes):
            options = route.options
            if self._receivers[options.receiver].extra.min_age_ns:
                continue  # An escalation has extra flushes.
            unmuted = 0
            for hours in route.all_hours:
                unmuted |= self._unmuted_minutes(hours)
            if unmuted and _can_miss(options.group_interval_ns, unmuted):
                yield (
                    f"the route {route.name} may never notify {options.receiver!r} of an alert, as its "
                    f"group_interval of {format_duration(options.group_interval_ns)} can miss its active hours "
                    "every time: make group_interval shorter than those, and space messages with repeat_interval"
                )

    def _unmuted_minutes(self, hours: RouteHours) -> int:
        """The minutes in which a route notifies in some week. A mute for certain dates leaves the other weeks."""
        minutes = 0 if hours.active else _WHOLE_WEEK
        for interval in self._named(hours.active):
            minutes |= _week_minutes(interval)
        for interval in self._named(hours.mute):
            if (interval.days_of_month, interval.months, interval.years) == (None, None, None):
                minutes &= ~_week_minutes(interval)
        return minutes

    def _named(self, names: Iterable[str]) -> list[TimeInterval]:
        return [interval for name in names for interval in self._alternatives[name]]

    def _unmuted_children(self) -> Iterator[str]:
        for parent in self._routes:
            if unmuted := list(self._unmuted_below(parent)):
                keys = {
                    "active_time_intervals": parent.active_time_intervals,
                    "mute_time_intervals": parent.mute_time_intervals,
                }
                settings = " and ".join(
                    f"{key}: [{', '.join(names)}]" for key, names in keys.items() if names
                )
                others = f" and {len(unmuted) - 1} more" if unmuted[1:] else ""
                yield (
                    f"the time intervals of the route {parent.name} do not hold for the routes below it, so "
                    f"{unmuted[0].name}{others} can notify at any hour: unless that is meant, repeat {settings} there"
                )

    def _unmuted_below(self, parent: Route) -> Iterator[Route]:
        """The route of a heartbeat has to notify at any hour."""
        for child in parent.children:
            if _interval_names(child):
                continue
            if self._notifies(child) and child not in self._heartbeat_routes:
                yield child
            yield from self._unmuted_below(child)

    def _midnight_gaps(self) -> Iterator[str]:
        """An ``end_time`` is not part of its interval."""
        for hours in dict.fromkeys(route.hours for route in self._routes if self._notifies(route)):
            for name in hours.active + hours.mute:
                effect = "notify" if name in hours.mute else "are muted"
                intervals = self._alternatives[name]
                if any(self._leaves_gap(interval, hours, is_end=True) for interval in intervals):
                    yield (
                        f"the time interval {name!r} ends at 23:59, so its routes {effect} "
                        "for the minute before midnight: write end_time: '24:00'"
                    )
                if any(self._leaves_gap(interval, hours, is_end=False) for interval in intervals):
                    yield (
                        f"the time interval {name!r} starts at 00:01, so its routes {effect} "
                        "for the minute after midnight: write start_time: '00:00'"
                    )

    def _leaves_gap(self, interval: TimeInterval, hours: RouteHours, *, is_end: bool) -> bool:
        """Whether an end at 23:59, or a start at 00:01, interrupts some night for a minute or two."""
        edge, step_ns = (_DAY_MINUTES - 2, _MINUTE_NS) if is_end else (1, -_MINUTE_NS)
        if all((times.last if is_end else times.first) != edge for times in interval.times or ()):
            return False
        first = (interval.location or UTC).at(_SAMPLE_NS).replace(day=1, hour=edge // 60, minute=edge % 60)
        if interval.years and dt.MINYEAR < interval.years[-1].first < dt.MAXYEAR - 1:
            first = first.replace(year=interval.years[-1].first)
        for day in range(366):
            edge_ns = int((first + dt.timedelta(days=day)).timestamp()) * NS
            if interval.contains(edge_ns):
                inside, outside, *beyond = (
                    bool(self._intervals.muting(hours.active, hours.mute, edge_ns + minute * step_ns))
                    for minute in range(4)
                )
                if inside != outside and inside in beyond:
                    return True
        return False


def _interval_names(route: Route) -> tuple[str, ...]:
    return route.active_time_intervals + route.mute_time_intervals


def _week_minutes(interval: TimeInterval) -> int:
    """The minutes of the week that the times and weekdays of an interval allow."""
    times = (Range(0, _DAY_MINUTES - 1),) if interval.times is None else interval.times
    weekdays = (Range(0, 6),) if interval.weekdays is None else interval.weekdays
    local_time = (interval.location or UTC).at(_SAMPLE_NS)
    offset_minutes = (local_time.replace(tzinfo=dt.UTC) - UTC.at(_SAMPLE_NS)) // _MINUTE
    minutes = 0
    for day in (day for days in weekdays for day in range(days.first, days.last + 1)):
        for span in times:
            start = (day * _DAY_MINUTES + span.first - offset_minutes) % _WEEK_MINUTES
            minutes |= ((1 << (span.last - span.first + 1)) - 1) << start
    return (minutes | minutes >> _WEEK_MINUTES) & _WHOLE_WEEK


def _can_miss(group_interval_ns: int, minutes: int) -> bool:
    """Whether a group can begin at such a time that none of its flushes ever falls into these minutes of the week."""
    # Over many weeks, the flushes of a group fall on times of the week that are this far apart.
    step, rest_ns = divmod(math.gcd(group_interval_ns, _WEEK_MINUTES * _MINUTE_NS), _MINUTE_NS)
    if rest_ns:
        return False
    flushes = int("1".zfill(step) * (_WEEK_MINUTES // step), 2)
    return any(not (flushes << start) & minutes for start in range(step))
