"""Works out which of the coming windows of a recurring silence are skipped or moved.

Only the next window is stored, and it lists the *exceptions* from the schedule, which its successors inherit. An
exception belongs to a day of the schedule, and follows its night through a change of the times, the zone or the days.

The list need not be complete, because any client can give the stored window other times. So that window counts as
moved if it has not the times of its day, and all windows before its day count as skipped.
"""

from collections.abc import Iterator
from copy import replace
from datetime import UTC, date, datetime, time, timedelta
from itertools import islice, takewhile
from typing import Final

from amfast.model.schedule import Schedule, ScheduleError, Window, schedule_of
from amfast.model.schedule_exceptions import (
    Exceptions,
    exceptions_of,
    moved_windows,
    planned_windows,
    with_exceptions,
)
from amfast.model.silence import REPEAT, Silence
from amfast.model.timestamp import NS
from amfast.oncall.windows import day_of, following

_ZONES_APART: Final = timedelta(days=2)
"""No two zones have dates that are further apart."""
_NEAR_NS: Final = 6 * 3600 * NS
"""Windows of two schedules with a longer gap between them are not of the same night."""


def as_window(silence: Silence) -> Window:
    """The times of a stored window with its day. If nothing tells that, it gets one before those of its successors."""
    try:
        day = date.fromisoformat(day_of(silence))
    except ValueError:
        day = _day_in_utc(silence.starts_at_ns)
        if (later := next(following(silence), None)) is not None:
            day = min(day, later.day - timedelta(days=1))
    return Window(day, silence.starts_at_ns, silence.ends_at_ns)


def _day_in_utc(ns: int) -> date:
    return date(1970, 1, 1) + timedelta(seconds=ns // NS)


def listing(window: Silence, exceptions: Exceptions) -> Silence:
    """The window with these exceptions instead of its own."""
    return replace(window, annotations=with_exceptions(window.annotations, exceptions))


def with_times(exceptions: Exceptions, schedule: Schedule, window: Window) -> Exceptions:
    """The exceptions after a day has got these times, which may be its usual ones."""
    others = {day: other for day, other in exceptions.items() if day != window.day}
    return others if window == schedule.on(window.day) else {**others, window.day: window}


def coming_exceptions(latest: Silence, now_ns: int) -> Exceptions:
    """All exceptions that still matter, given the next window, or else the running one. Raises ScheduleError."""
    schedule, own = schedule_of(latest.annotations), as_window(latest)
    exceptions: dict[date, Window | None] = {}
    for day, moved in exceptions_of(latest.annotations).items():
        usual = schedule.on(day)
        if day > own.day:
            exceptions[day] = moved
        elif usual is None:
            if day >= _day_in_utc(now_ns) - _ZONES_APART:
                exceptions[day] = None
        elif moved is None and usual.ends_at_ns > now_ns:
            exceptions[day] = None
    exceptions |= dict.fromkeys(window.day for window in _passed_over(schedule, own.day, now_ns))
    if latest.state(now_ns) == "pending":
        return with_times(exceptions, schedule, own)
    return exceptions


def _passed_over(schedule: Schedule, day: date, now_ns: int) -> Iterator[Window]:
    """The windows of a schedule before a day that have not begun."""
    earlier = takewhile(lambda window: window.day < day, schedule.windows(now_ns))
    return (window for window in earlier if window.starts_at_ns > now_ns)


def skipped_windows(latest: Silence, own_day: date, count: int, now_ns: int) -> list[Window]:
    """The first skipped windows that could be brought back, given a window and its day. Raises ScheduleError."""
    schedule = schedule_of(latest.annotations)
    days = [day for day, moved in exceptions_of(latest.annotations).items() if not moved and day > own_day]
    later = (window for window in map(schedule.on, sorted(days)) if window and window.starts_at_ns > now_ns)
    earlier = list(islice(_passed_over(schedule, own_day, now_ns), count))
    return [*earlier, *islice(later, count - len(earlier))]


def carried_over(exceptions: Exceptions, source: Silence, target: Silence) -> Exceptions:
    """The exceptions of one window for the schedule of another, in which the same night may belong to another day."""
    if source.annotations.get(REPEAT) == target.annotations.get(REPEAT):
        return exceptions
    try:
        old, new = schedule_of(source.annotations), schedule_of(target.annotations)
    except ScheduleError:
        return exceptions
    skipped: dict[date, Window | None] = {}
    moved: dict[date, Window | None] = {}
    for day, window in sorted(exceptions.items()):
        days = _same_night(day, old, new) or [day]
        skipped |= dict.fromkeys(days)
        if window is not None:
            # Two moved windows may lie in one long window of the new schedule, and neither may get lost.
            free_day = days[0]
            while free_day in moved:
                free_day += timedelta(days=1)
            moved[free_day] = window._replace(day=free_day)
    return skipped | moved


def _same_night(day: date, old: Schedule, new: Schedule) -> list[date]:
    """The days of the new windows that lie within the old one of a day, or else of the nearest, if any is near."""
    if (former := old.on(day)) is None:
        return []
    _, start_ns, end_ns = former
    # Even if the night now lies behind the last day, the exception must not pass to the night before it.
    later = replace(new, until=day + timedelta(weeks=2)).windows(start_ns - _NEAR_NS)
    overlaps_ns = {
        window: min(window.ends_at_ns, end_ns) - max(window.starts_at_ns, start_ns)
        for window in takewhile(lambda window: window.starts_at_ns < end_ns + _NEAR_NS, later)
    }
    within = [each for each in overlaps_ns if start_ns <= each.starts_at_ns and each.ends_at_ns <= end_ns]
    # A day that is added beside the old one is further work, and not the same night at another time.
    near = (each for each, ns in overlaps_ns.items() if ns > 0 or old.on(each.day) or not new.on(day))
    nearest = sorted(near, key=lambda window: (-overlaps_ns[window], window.day != day))[:1]
    return [window.day for window in within or nearest]


def first_planned(schedule: Schedule, exceptions: Exceptions, free_ns: int, now_ns: int) -> Window | None:
    """The first window that was moved, or that begins at ``free_ns`` or later."""
    planned = planned_windows(schedule, exceptions, now_ns)
    return next((each for each in planned if each.day in exceptions or each.starts_at_ns >= free_ns), None)


def out_of_turn(schedule: Schedule, exceptions: Exceptions, now_ns: int) -> Window | None:
    """A window that is moved past another. The nodes make windows in the order of their days, and would lose one."""
    moved = moved_windows(schedule, exceptions, now_ns)
    # The latest exception goes first, as that is the one which somebody is making.
    for window in reversed(moved):
        day_ns = int(datetime.combine(window.day, time(), UTC).timestamp()) * NS
        from_ns = max(now_ns, min(window.starts_at_ns, day_ns - int(_ZONES_APART.total_seconds()) * NS))
        for other in planned_windows(schedule, exceptions, from_ns):
            if other.day == window.day or (other.starts_at_ns <= now_ns and other not in moved):
                continue
            if other.day > window.day and other.starts_at_ns > window.starts_at_ns:
                if other not in moved:
                    break
            elif other.day > window.day or other.starts_at_ns >= window.starts_at_ns:
                return window
    return None
