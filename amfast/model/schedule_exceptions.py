"""The windows of a schedule that people have skipped or moved, as an annotation of a recurring silence holds them.

Each has a word there: ``2027-01-19`` if the window of that day is skipped, and ``2027-01-26=START/END`` if it is moved.
"""

import datetime as dt
import heapq
from collections.abc import Iterator, Mapping
from contextlib import suppress
from functools import lru_cache
from operator import attrgetter
from typing import Final

from amfast.model.labels import Labels, make_labels
from amfast.model.schedule import Schedule, Window
from amfast.model.silence import EXCEPTIONS
from amfast.model.timestamp import Time, format_nano, parse_rfc3339

type Exceptions = Mapping[dt.date, Window | None]
"""By the day of a schedule, the window that takes the place of that day's; None if it is skipped."""

_START: Final = attrgetter("starts_at_ns")


def exceptions_of(annotations: Labels) -> Exceptions:
    """The exceptions in the annotations of a silence, without any that cannot be read."""
    return _read(annotations.get(EXCEPTIONS, ""))


@lru_cache(256)
def _read(text: str) -> Exceptions:
    exceptions: dict[dt.date, Window | None] = {}
    for word in text.split():
        day_text, _, times = word.partition("=")
        with suppress(ValueError):
            day = dt.date.fromisoformat(day_text)
            if not times:
                exceptions[day] = None
                continue
            starts_at_ns, ends_at_ns = (parse_rfc3339(time).ns for time in times.split("/"))
            if starts_at_ns < ends_at_ns:
                exceptions[day] = Window(day, starts_at_ns, ends_at_ns)
    return exceptions


def with_exceptions(annotations: Labels, exceptions: Exceptions) -> Labels:
    """The annotations with these exceptions instead of their own."""
    changed = {name: text for name, text in annotations.items() if name != EXCEPTIONS}
    if exceptions:
        changed[EXCEPTIONS] = " ".join(_word(day, exceptions[day]) for day in sorted(exceptions))
    return make_labels(changed)


def _word(day: dt.date, window: Window | None) -> str:
    if window is None:
        return day.isoformat()
    return f"{day}={format_nano(Time(window.starts_at_ns))}/{format_nano(Time(window.ends_at_ns))}"


def moved_windows(schedule: Schedule, exceptions: Exceptions, after_ns: int) -> list[Window]:
    """The moved windows that end after a time. They stay even if the schedule no longer has their days."""
    moved = filter(None, exceptions.values())
    return [window for window in moved if window.ends_at_ns > after_ns and window.day <= schedule.until]


def planned_windows(schedule: Schedule, exceptions: Exceptions, after_ns: int) -> Iterator[Window]:
    """Yield the windows that end after a time, as people have planned them, the earliest first."""
    if not exceptions:
        return schedule.windows(after_ns)
    usual = (window for window in schedule.windows(after_ns) if window.day not in exceptions)
    return heapq.merge(usual, sorted(moved_windows(schedule, exceptions, after_ns), key=_START), key=_START)
