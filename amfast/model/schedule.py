"""The times of a maintenance window that repeats, such as ``tue 02:00-04:00 Europe/Berlin`` until a last day."""

import datetime as dt
import re
import zoneinfo
from collections.abc import Iterator
from functools import lru_cache
from typing import Final, NamedTuple

from msgspec import Struct

from amfast.model.error_code import ErrorCode
from amfast.model.labels import Labels
from amfast.model.silence import REPEAT, UNTIL
from amfast.model.timestamp import NS

LAST_DAY: Final = -1
_YEARS: Final = range(2000, 2201)
_COMMON_DAYS: Final = 28
_DAY: Final = dt.timedelta(days=1)
_NAMES: Final = ("monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday")
_WORDS: Final = {"daily": "mon-sun", "every day": "mon-sun", "weekdays": "mon-fri", "weekends": "sat-sun"}
_FORM: Final = re.compile(r"(.+?) (\d\d?):(\d\d) ?- ?(?:([a-zA-Z]+) )?(\d\d?):(\d\d)(?: (\S+))?", re.ASCII)
_MONTH_DAY: Final = re.compile(r"(?:day )?(\d\d?)(?:\.|st|nd|rd|th)?", re.ASCII)
_ORDINALS: Final = {
    "1st": 1,
    "2nd": 2,
    "3rd": 3,
    "4th": 4,
    "last": LAST_DAY,
    "first": 1,
    "second": 2,
    "third": 3,
    "fourth": 4,
}
_ORDINAL: Final = r"(?:\d+(?:st|nd|rd|th)|first|second|third|fourth|fifth|last)"
_NTH_WEEKDAYS: Final = re.compile(
    rf"(?<![^, ])({_ORDINAL}(?: ?, ?{_ORDINAL})*) (?!day)([a-z]+)(?= ?,|$)", re.ASCII
)
_WEEK: Final = 7 * _DAY
_TEXT_MAX: Final = 200
_EXAMPLE: Final = "write it like 'tue 02:00-04:00 Europe/Berlin'"


class ScheduleError(ValueError):
    """A repetition that cannot be read. The text is meant for the person who wrote it."""

    def __init__(self, text: str, code: ErrorCode = ErrorCode.BAD_REPETITION) -> None:
        super().__init__(text)
        self.code = code


class Window(NamedTuple):
    """One window of a schedule. ``day`` is the local day on which it begins."""

    day: dt.date
    starts_at_ns: int
    ends_at_ns: int


class Schedule(Struct, frozen=True):
    """A window on some days of the week or of the month, by the local time of a zone."""

    weekdays: frozenset[int]
    month_days: frozenset[int]
    nth_weekdays: frozenset[tuple[int, int]]
    """The second Tuesday of each month is ``(2, 1)``, and the last Friday is ``(LAST_DAY, 4)``."""
    start: dt.timedelta
    end: dt.timedelta
    """This counts from the same midnight as ``start``, so it may lie in a later day."""
    zone: dt.tzinfo
    until: dt.date
    """The last day on which a window begins."""

    def windows(self, after_ns: int) -> Iterator[Window]:
        """Yield the windows that end after a time, in order."""
        if after_ns >= self._moment_ns(self.until, self.end + _DAY):
            return
        day = dt.datetime.fromtimestamp(max(after_ns, 0) // NS, self.zone).date() - (self.end.days + 1) * _DAY
        while day <= self.until:
            if self._has(day) and (window := self._window(day)).ends_at_ns > after_ns:
                yield window
            day += _DAY

    def on(self, day: dt.date) -> Window | None:
        """The window that begins on a day, if there is one."""
        is_there = day.year in _YEARS and day <= self.until and self._has(day)
        return self._window(day) if is_there else None

    def _has(self, day: dt.date) -> bool:
        return (
            day.weekday() in self.weekdays
            or day.day in self.month_days
            or (LAST_DAY in self.month_days and (day + _DAY).day == 1)
            or ((day.day - 1) // _WEEK.days + 1, day.weekday()) in self.nth_weekdays
            or ((LAST_DAY, day.weekday()) in self.nth_weekdays and (day + _WEEK).month != day.month)
        )

    def _window(self, day: dt.date) -> Window:
        """When summer time ends, a window covers both hours of the same name. When it begins, none is lost."""
        starts_ns = self._moment_ns(day, self.start)
        ends_ns = max(self._moment_ns(day, self.end), self._moment_ns(day, self.end, fold=1))
        if ends_ns <= starts_ns:
            ends_ns = starts_ns + int((self.end - self.start).total_seconds()) * NS
        return Window(day, starts_ns, ends_ns)

    def _moment_ns(self, day: dt.date, time: dt.timedelta, fold: int = 0) -> int:
        local = dt.datetime.combine(day, dt.time(), self.zone) + time
        return int(local.replace(fold=fold).timestamp()) * NS


def schedule_of(annotations: Labels) -> Schedule:
    """The schedule in the annotations of a silence. Raises ScheduleError."""
    return parse_schedule(annotations.get(REPEAT, "")[:_TEXT_MAX], annotations.get(UNTIL, "")[:_TEXT_MAX])


@lru_cache(256)
def parse_schedule(repeat: str, until: str) -> Schedule:
    """Read a repetition and its last day. Raises ScheduleError."""
    form = _FORM.fullmatch(" ".join(repeat.replace("\N{EN DASH}", "-").split()))
    if form is None:
        raise ScheduleError(f"{repeat!r} is no repetition: {_EXAMPLE}")
    days, start_hour, start_minute, end_day, end_hour, end_minute, zone = form.groups()
    if zone is None:
        raise ScheduleError(
            f"{repeat!r} has no time zone, and nodes may stand in different ones: {_EXAMPLE}",
            ErrorCode.BAD_TIME_ZONE,
        )
    start, end = _time(start_hour, start_minute), _time(end_hour, end_minute)
    if start == _DAY:
        raise ScheduleError("a window cannot begin at 24:00: write 00:00 and the next day")
    days = days.lower()
    if days.startswith("every ") and _NTH_WEEKDAYS.search(days):
        raise ScheduleError(f"{days!r} can be read in two ways: for days of each month, leave out 'every'")
    nth_weekdays = frozenset(_nth_weekdays(days))
    weekdays, month_days = _days(_NTH_WEEKDAYS.sub(r"1st \2", days))
    if nth_weekdays and weekdays:
        raise ScheduleError(
            f"{days!r} can be read in two ways: give each day its number, as '2nd tue,2nd wed'"
        )
    if end_day is not None:
        first_days = weekdays | {weekday for _, weekday in nth_weekdays}
        if month_days or len(first_days) != 1:
            raise ScheduleError(
                "a window that ends on a named day begins on one: write 'fri 18:00-mon 06:00'"
            )
        end += (_weekday(end_day.lower()) - min(first_days)) % _WEEK.days * _DAY
    if end <= start:
        end += _DAY if end_day is None else _WEEK
    return Schedule(weekdays, month_days, nth_weekdays, start, end, _zone(zone), _last_day(until))


def _time(hour: str, minute: str) -> dt.timedelta:
    time = dt.timedelta(hours=int(hour), minutes=int(minute))
    if time > _DAY or minute > "59":
        raise ScheduleError(f"{hour}:{minute} is no time of day")
    return time


def _nth_weekdays(text: str) -> Iterator[tuple[int, int]]:
    """Read days such as ``2nd tue`` and ``1st,3rd sun``."""
    for ordinals, name in _NTH_WEEKDAYS.findall(text):
        for ordinal in re.split(" ?, ?", ordinals):
            if ordinal not in _ORDINALS:
                raise ScheduleError(
                    f"not every month has a {ordinal} {name}: write 1st to 4th, or 'last {name}'"
                )
            yield _ORDINALS[ordinal], _weekday(name)


def _days(text: str) -> tuple[frozenset[int], frozenset[int]]:
    """Read the days of the week and of the month, without those of :func:`_nth_weekdays`."""
    weekdays, month_days = set[int](), set[int]()
    for part in re.split(" ?, ?", _WORDS.get(text, text).removeprefix("every ")):
        if _NTH_WEEKDAYS.fullmatch(part):
            continue
        if part in ("last", "last day"):
            month_days.add(LAST_DAY)
        elif number := _MONTH_DAY.fullmatch(part):
            if not 1 <= int(number[1]) <= _COMMON_DAYS:
                raise ScheduleError(f"not every month has a day {number[1]}: write 1 to 28, or 'last'")
            month_days.add(int(number[1]))
        else:
            first, _, last = part.partition("-")
            begin = _weekday(first)
            count = (_weekday(last or first) - begin) % len(_NAMES) + 1
            weekdays.update((begin + step) % len(_NAMES) for step in range(count))
    return frozenset(weekdays), frozenset(month_days)


def _weekday(text: str) -> int:
    for number, name in enumerate(_NAMES):
        if text.strip() in (name[:2], name[:3], name[:4], name[:5], name, name + "s"):
            return number
    raise ScheduleError(
        f"{text!r} is no day: write daily, tue, mon-fri, sat,sun, '2nd tue', 'day 15' or last"
    )


def _zone(name: str) -> dt.tzinfo:
    if name.upper() in ("UTC", "Z", "GMT"):
        return dt.UTC
    # Only names such as Europe/Berlin are taken, as an abbreviation may stand for several zones.
    spellings = (name, name.title()) if "/" in name else ()
    for spelling in spellings:
        try:
            return zoneinfo.ZoneInfo(spelling)
        except LookupError, ValueError, OSError:
            continue
    raise ScheduleError(
        f"unknown time zone {name!r}: write it like Europe/Berlin or UTC", ErrorCode.BAD_TIME_ZONE
    )


def _last_day(text: str) -> dt.date:
    if not text:
        raise ScheduleError(
            "a recurring silence needs a last day, such as 2027-06-30", ErrorCode.BAD_LAST_DAY
        )
    try:
        day = dt.date.fromisoformat(text.strip())
    except ValueError:
        raise ScheduleError(
            f"{text!r} is no last day: write it like 2027-06-30", ErrorCode.BAD_LAST_DAY
        ) from None
    if day.year not in _YEARS:
        raise ScheduleError(
            f"the last day must lie in the years {_YEARS[0]} to {_YEARS[-1]}", ErrorCode.BAD_LAST_DAY
        )
    return day
