"""Reads and prints ``time_intervals`` (docs/development/alertmanager/configuration.md, Time intervals)."""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Final

from amfast.config.containers import BlockOf, ListOf, NullItem
from amfast.config.emit import Flow, FlowText, Tree
from amfast.config.kinds import TEXT, text_of
from amfast.config.schema import Block, BlockShape, JsonSchema, Kind, YamlCursor, key
from amfast.model.interval import Location, Range, TimeInterval, ZoneError, find_location

_NUMBER = re.compile(r"[-+]?[0-9]{1,18}")
_TIME = re.compile(r"([01][0-9]|2[0-3]):([0-5][0-9])|24:00")
_WEEKDAYS: Final = {
    name: number
    for number, name in enumerate(
        ("sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday")
    )
}
_MONTHS: Final = {
    name: number
    for number, name in enumerate(
        (
            "january", "february", "march", "april", "may", "june", "july", "august", "september", "october",
            "november", "december",
        ),
        1,
    )
}  # fmt: skip
_DAY_MAX: Final = 31
_FEBRUARY: Final = 28
"""The days that every month has. They decide whether the order of positive and negative days is valid."""
_HOUR: Final = 60
_WEEK: Final = Range(0, 6)
_YEAR: Final = Range(1, 12)


class _RangeKind(Kind[Range]):
    """``begin:end`` or a single value. ``names`` stand for numbers, and are printed if ``prints_names``."""

    null_is_absent = True

    def __init__(
        self, title: str, names: Mapping[str, int], *, numbers: bool = True, prints_names: bool = False
    ) -> None:
        super().__init__(Range(0, 0))
        self.title = title
        self._names = names
        self._numbers = numbers
        self._printed = {}
        if prints_names:
            self._printed = {number: name for name, number in names.items()}

    def read(self, cursor: YamlCursor) -> Range:
        text = text_of(cursor)
        if text is None:
            return self.zero
        ends = [self._number(part) for part in text.lower().split(":")]
        first, last = ends[0], ends[-1]
        if len(ends) > 2 or first is None or last is None:  # noqa: PLR2004 - a begin and an end
            advice = ""
            if self._names:
                advice = f" (write names whole, like {next(iter(self._names))})"
            cursor.refuse(
                f"expected {self.title}, or two of them with : between, found {text[:40]!r}{advice}"
            )
            return self.zero
        if problem := self._problem(first, last):
            cursor.refuse(problem)
        return Range(first, last)

    def _number(self, text: str) -> int | None:
        if text in self._names:
            return self._names[text]
        if self._numbers and _NUMBER.fullmatch(text):
            return int(text)
        return None

    def _problem(self, first: int, last: int) -> str | None:
        return "the end is before the begin" if last < first else None

    def show(self, value: Range) -> Tree:
        first, last = (self._printed.get(end) or str(end) for end in (value.first, value.last))
        return first if value.first == value.last else f"{first}:{last}"

    def json_schema(self) -> JsonSchema:
        return {"type": ["string", "integer"]}


class _WeekdayRange(_RangeKind):
    def _problem(self, first: int, last: int) -> None:
        """A range may go around the end of the week."""


def _unwrapped(ranges: tuple[Range, ...] | None, cycle: Range) -> tuple[Range, ...] | None:
    """Split the ranges that go around the end of the week or the year."""
    if ranges is None:
        return None
    parts = []
    for span in ranges:
        if span.first <= span.last:
            parts.append(span)
        else:
            parts += Range(span.first, cycle.last), Range(cycle.first, span.last)
    return tuple(parts)


class _MonthRange(_RangeKind):
    def read(self, cursor: YamlCursor) -> Range:
        """A month that does not exist is only a warning, so that a file for Alertmanager 0.34 still starts a node."""
        months = super().read(cursor)
        if months is not self.zero and not (months.first >= 1 and months.last <= len(_MONTHS)):
            cursor.warn("a month is 1 to 12: other numbers never match, and Alertmanager 0.35 refuses them")
        return months

    def _problem(self, first: int, last: int) -> str | None:
        """A range of months that exist may go around the end of the year."""
        return None if last >= _YEAR.first and first <= _YEAR.last else super()._problem(first, last)


class _DayRange(_RangeKind):
    def _problem(self, first: int, last: int) -> str | None:
        if not (1 <= abs(first) <= _DAY_MAX and 1 <= abs(last) <= _DAY_MAX):
            return "a day of the month is 1 to 31, or -1 to -31 from its end"
        if first < 0 < last:
            return "a begin counted from the end of the month needs such an end too"
        first_in_february = first + _FEBRUARY if first < 0 else first
        last_in_february = last + _FEBRUARY if last < 0 else last
        if last_in_february < first_in_february:
            return "the end is before the begin"
        return None


class _ListOrUnset[T](Kind["tuple[T, ...] | None"]):
    """A list.

    A null differs from an empty list. With ``flow`` it is printed in one line, and only if it is not empty.
    """

    def __init__(self, item: Kind[T], null: NullItem = NullItem.NO_TIME, *, flow: bool) -> None:
        super().__init__(None)
        self._list = ListOf(item, null)
        self._flow = flow

    def read(self, cursor: YamlCursor) -> tuple[T, ...]:
        return self._list.read(cursor)

    def show(self, value: tuple[T, ...] | None) -> Tree:
        shown = self._list.show(value or ())
        if self._flow and isinstance(shown, list):
            return Flow(shown)
        return shown

    def named(self) -> str:
        return self._list.named()

    def json_schema(self) -> JsonSchema:
        return self._list.json_schema()

    def shapes(self) -> Iterable[BlockShape]:
        return self._list.shapes()


class _Location(Kind["Location | None"]):
    title = "time zone"

    def read(self, cursor: YamlCursor) -> Location | None:
        text = text_of(cursor)
        if text is None:
            return None
        try:
            return find_location(text)
        except ZoneError as error:
            cursor.refuse(str(error))
            return None

    def show(self, value: Location | None) -> Tree:
        return None if value is None else FlowText(value.name)

    def json_schema(self) -> JsonSchema:
        return {"type": "string"}


@dataclass(frozen=True, slots=True)
class ClockTimes(Block):
    """From one time of day up to, but not including, a later one of the same day."""

    start_time: str = key(TEXT, "", "Begin, `00:00` to `23:59`.", required=True, shown=True)
    end_time: str = key(TEXT, "", "End, up to `24:00`.", required=True, shown=True)

    def checked(self, cursor: YamlCursor) -> ClockTimes:
        for name in ("start_time", "end_time"):
            if not _TIME.fullmatch(getattr(self, name)):
                cursor.refuse("expected a time of day like 09:00, from 00:00 to 24:00", name)
                return self
        if self.end_time <= self.start_time:
            cursor.refuse(
                "must be after start_time: write a night as two, until 24:00 and from 00:00", "end_time"
            )
        return self

    def minutes(self) -> Range:
        """The times as minutes of the day."""
        return Range(_minute(self.start_time), _minute(self.end_time) - 1)


def _minute(text: str) -> int:
    hours, minutes = text.split(":")
    return int(hours) * _HOUR + int(minutes)


def _ranges(item: Kind[Range], null: NullItem = NullItem.NO_TIME) -> _ListOrUnset[Range]:
    return _ListOrUnset(item, null, flow=True)


@dataclass(frozen=True, slots=True)
class IntervalBlock(Block):
    """One alternative. A moment is in it when it is in every part that is there.

    A list that is there but empty lets nothing through.
    """

    times: tuple[ClockTimes, ...] | None = key(
        _ListOrUnset(BlockOf(lambda: ClockTimes), flow=False), None, "Times of day."
    )
    weekdays: tuple[Range, ...] | None = key(
        _ranges(_WeekdayRange("weekday", _WEEKDAYS, numbers=False, prints_names=True), NullItem.SUNDAY),
        None,
        "`monday`, `monday:friday`, or around the end of the week `friday:monday`.",
    )
    days_of_month: tuple[Range, ...] | None = key(
        _ranges(_DayRange("day of the month", {})),
        None,
        "`5`, `1:5`, or from the end of the month `-3:-1`.",
    )
    months: tuple[Range, ...] | None = key(
        _ranges(_MonthRange("month", _MONTHS)),
        None,
        "`january`, `1`, `january:march` or `1:3`. "
        "Alertmanager 0.35 rejects a range around the end of the year, such as `november:february`.",
    )
    years: tuple[Range, ...] | None = key(_ranges(_RangeKind("year", {})), None, "`2024` or `2020:2022`.")
    location: Location | None = key(
        _Location(None),
        None,
        "Zone in which all this is meant: a name of the IANA database, `UTC` or `Local`.",
    )

    def interval(self) -> TimeInterval:
        """The interval as the rest of the program uses it."""
        minutes = None if self.times is None else tuple(times.minutes() for times in self.times)
        return TimeInterval(
            times=minutes,
            weekdays=_unwrapped(self.weekdays, _WEEK),
            days_of_month=self.days_of_month,
            months=_unwrapped(self.months, _YEAR),
            years=self.years,
            location=self.location,
        )


@dataclass(frozen=True, slots=True)
class NamedIntervals(Block):
    """A name for some intervals. A moment is in it when it is in any of them."""

    name: str = key(TEXT, "", "Name by which routes refer to it.", required=True, shown=True)
    time_intervals: tuple[IntervalBlock, ...] = key(
        ListOf(BlockOf(lambda: IntervalBlock), NullItem.WITHOUT_KEYS), (), "The alternatives.", shown=True
    )


DEFINED_INTERVALS: Final = "defined time intervals"


class _Named(BlockOf[NamedIntervals]):
    """Keeps the name of the interval for the routes, even if the interval has errors."""

    def read(self, cursor: YamlCursor) -> NamedIntervals:
        intervals = BlockOf.read(self, cursor)
        names: set[str] = cursor.walk.notes.setdefault(DEFINED_INTERVALS, set())
        if intervals.name in names:
            cursor.at_key("name", cursor.node).refuse(f"the time interval {intervals.name!r} is there twice")
        elif intervals.name:
            names.add(intervals.name)
        return intervals


INTERVALS: Final = ListOf(_Named(lambda: NamedIntervals), NullItem.IGNORED)
