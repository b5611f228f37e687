"""Go's ``time.Time``, with everything that templates can call on it.

Unlike Go's, a time has no reading of the monotonic clock, so ``{{now}}`` prints without ``m=+0.1``.
``Local`` is the zone of the process.
"""

from dataclasses import dataclass
from functools import lru_cache
from typing import ClassVar, Final

from amfast.model import timestamp
from amfast.model.timestamp import DAY_S, NS, ZERO_NS, civil_from_days, days_from_civil
from amfast.template.durations import DURATION, MONTH, MONTHS, WEEKDAY, duration, wrapped
from amfast.template.layouts import CivilTime, format_clock
from amfast.template.quoting import bytes_of
from amfast.template.values import (
    BOOL,
    BYTES,
    INT,
    INT64,
    STRING,
    Function,
    FunctionError,
    GoKind,
    Integer,
    Type,
    TypedSlice,
)
from amfast.template.zones import LOCAL, LOCATION, UTC, Zone, offset_zone

TIME: Final = Type("time.Time", GoKind.STRUCT)

RFC3339_NANO: Final = "2006-01-02T15:04:05.999999999Z07:00"
_STRING_LAYOUT: Final = "2006-01-02 15:04:05.999999999 -0700 MST"
_SECONDS_MAX: Final = (1 << 63) - 1
"""A time is at most this many seconds from the zero time."""
_THURSDAY: Final = 4
_YEAR_MAX: Final = 9999
_YEAR_10000_NS: Final = days_from_civil(_YEAR_MAX + 1, 1, 1) * DAY_S * NS
_DAY_HOURS: Final = 24


def _within(ns: int) -> int:
    """Clamp a time to the range of Go's times."""
    seconds, rest = divmod(ns - ZERO_NS, NS)
    return ZERO_NS + max(-_SECONDS_MAX, min(_SECONDS_MAX, seconds)) * NS + rest


@lru_cache(1024)
def _calendar(days: int) -> tuple[int, int, int, int, int]:
    """Return year, month, day, day of the year and day of the week."""
    year, month, day = civil_from_days(days)
    return year, month, day, days - days_from_civil(year, 1, 1) + 1, (days + _THURSDAY) % 7


@dataclass(slots=True, unsafe_hash=True)
class GoTime:
    """A moment in nanoseconds since the Unix epoch, and the zone in which it is shown. It must not be changed."""

    ns: int
    zone: Zone = UTC

    go_type: ClassVar[Type] = TIME

    @staticmethod
    @lru_cache(256)
    def of(ns: int, offset_s: int = 0) -> GoTime:
        """Return a time that was written with an offset from UTC. The alerts of an outage share few times."""
        return GoTime(ns, offset_zone(offset_s))

    @staticmethod
    def date(year: int, month: int, day: int, second_of_day: int, ns: int, zone: Zone = UTC) -> GoTime:
        """Return the time of a date and clock reading in a zone. Months and days out of range carry over."""
        year, month = year + (month - 1) // 12, (month - 1) % 12 + 1
        shown = (days_from_civil(year, month, 1) + day - 1) * DAY_S + second_of_day
        offset = zone.at(shown - zone.at(shown).offset_s).offset_s
        return GoTime(_within((shown - offset) * NS + ns), zone)

    def within(self, zone: Zone) -> GoTime:
        """Return this moment in another zone."""
        return GoTime(self.ns, zone)

    def plus(self, ns: int) -> GoTime:
        return GoTime(_within(self.ns + ns), self.zone)

    def clock(self) -> CivilTime:
        """Return the date and the clock reading in the time's zone."""
        seconds, ns = divmod(self.ns, NS)
        moment = self.zone.at(seconds)
        days, rest = divmod(seconds + moment.offset_s, DAY_S)
        hour, minute, second = rest // 3600, rest // 60 % 60, rest % 60
        return CivilTime(*_calendar(days), hour, minute, second, ns, moment.abbreviation, moment.offset_s)

    def format(self, layout: str) -> str:
        """Format the time by a layout. Raises FunctionError if the result is too long."""
        return format_clock(self.clock(), layout)

    def rfc3339(self, caller: str) -> str:
        """Format as RFC 3339 with nanoseconds. Raises FunctionError in the name of ``caller`` if that is impossible."""
        if self.zone is UTC and ZERO_NS <= self.ns < _YEAR_10000_NS:
            return timestamp.format_nano(timestamp.Time(self.ns))
        clock = self.clock()
        if not 0 <= clock.year <= _YEAR_MAX:
            raise FunctionError(f"{caller}: year outside of range [0,9999]")
        if abs(clock.offset_s) // 3600 >= _DAY_HOURS:
            raise FunctionError(f"{caller}: timezone hour outside of range [0,23]")
        return format_clock(clock, RFC3339_NANO)

    def __str__(self) -> str:
        return self.format(_STRING_LAYOUT)


ZERO: Final = GoTime(ZERO_NS)


def _go_string(time: GoTime) -> str:
    clock = time.clock()
    if time.zone is UTC or time.zone is LOCAL:
        zone = f"time.{time.zone.name}"
    else:
        zone = f"time.Location({quote(time.zone.name)})"
    parts = (clock.day, clock.hour, clock.minute, clock.second, clock.ns)
    return f"time.Date({clock.year}, time.{MONTHS[clock.month - 1]}, {', '.join(map(str, parts))}, {zone})"


def quote(text: str) -> str:
    """Quote as package time does: only ASCII, every other byte by its number."""
    parts = (
        chr(byte) if ord(" ") <= byte < 0x80 else f"\\x{byte:02x}"  # noqa: PLR2004 - ASCII
        for byte in bytes_of(text.replace("\\", "\\\\").replace('"', '\\"'))
    )
    return f'"{"".join(parts)}"'


def _add_date(time: GoTime, years: int, months: int, days: int) -> GoTime:
    clock = time.clock()
    second = (clock.hour * 60 + clock.minute) * 60 + clock.second
    return GoTime.date(
        clock.year + years, clock.month + months, clock.day + days, second, clock.ns, time.zone
    )


def _in(time: GoTime, zone: Zone | None) -> GoTime:
    if zone is None:
        raise FunctionError("time: missing Location in call to Time.In")
    return time.within(zone)


def _truncate(time: GoTime, unit: int) -> GoTime:
    return time.plus(-((time.ns - ZERO_NS) % unit)) if unit > 0 else time


def _round(time: GoTime, unit: int) -> GoTime:
    """Round to the nearest multiple of ``unit`` since the zero time, halves upwards."""
    if unit <= 0:
        return time
    rest = (time.ns - ZERO_NS) % unit
    return time.plus(-rest if 2 * rest < unit else unit - rest)


def _compare(time: GoTime, other: GoTime) -> int:
    return (time.ns > other.ns) - (time.ns < other.ns)


def _unix(time: GoTime, per_second: int) -> Integer:
    return Integer(wrapped(time.ns // (NS // per_second)), INT64)


def _bytes(text: str) -> TypedSlice:
    return TypedSlice(bytes_of(text), BYTES)


TIME.methods.update(
    (name, Function(name, parameters, result, call, cost=250, rate=100))
    for name, parameters, result, call in (
        ("Format", (STRING,), STRING, GoTime.format),
        ("String", (), STRING, str),
        ("GoString", (), STRING, _go_string),
        ("Year", (), INT, lambda time: time.clock().year),
        ("Month", (), MONTH, lambda time: Integer(time.clock().month, MONTH)),
        ("Day", (), INT, lambda time: time.clock().day),
        ("YearDay", (), INT, lambda time: time.clock().year_day),
        ("Weekday", (), WEEKDAY, lambda time: Integer(time.clock().weekday, WEEKDAY)),
        ("Hour", (), INT, lambda time: time.clock().hour),
        ("Minute", (), INT, lambda time: time.clock().minute),
        ("Second", (), INT, lambda time: time.clock().second),
        ("Nanosecond", (), INT, lambda time: time.ns % NS),
        ("Unix", (), INT64, lambda time: _unix(time, 1)),
        ("UnixMilli", (), INT64, lambda time: _unix(time, 1_000)),
        ("UnixMicro", (), INT64, lambda time: _unix(time, 1_000_000)),
        ("UnixNano", (), INT64, lambda time: _unix(time, NS)),
        ("UTC", (), TIME, lambda time: time.within(UTC)),
        ("Local", (), TIME, lambda time: time.within(LOCAL)),
        ("In", (LOCATION,), TIME, _in),
        ("Location", (), LOCATION, lambda time: time.zone),
        ("IsDST", (), BOOL, lambda time: time.zone.at(time.ns // NS).is_dst),
        ("IsZero", (), BOOL, lambda time: time.ns == ZERO_NS),
        ("Add", (DURATION,), TIME, lambda time, ns: time.plus(int(ns))),
        ("AddDate", (INT, INT, INT), TIME, _add_date),
        ("Sub", (TIME,), DURATION, lambda time, other: duration(time.ns - other.ns)),
        ("Truncate", (DURATION,), TIME, _truncate),
        ("Round", (DURATION,), TIME, _round),
        ("Before", (TIME,), BOOL, lambda time, other: time.ns < other.ns),
        ("After", (TIME,), BOOL, lambda time, other: time.ns > other.ns),
        ("Equal", (TIME,), BOOL, lambda time, other: time.ns == other.ns),
        ("Compare", (TIME,), INT, _compare),
        ("MarshalJSON", (), BYTES, lambda time: _bytes(f'"{time.rfc3339("Time.MarshalJSON")}"')),
        ("MarshalText", (), BYTES, lambda time: _bytes(time.rfc3339("Time.MarshalText"))),
    )
)


def _uncallable(name: str, result: Type, fault: str) -> Function:
    """Return a method that templates cannot call, because it has several results."""
    return Function(name, (), result, lambda _: None, fault=fault)


def _second_result(name: str, result: Type) -> str:
    return f"invalid function signature for {name}: second return value should be error; is {result}"


TIME.methods.update(
    (name, _uncallable(name, result, fault))
    for name, result, fault in (
        ("Date", INT, "function Date has 3 return values; should be 1 or 2"),
        ("Clock", INT, "function Clock has 3 return values; should be 1 or 2"),
        ("ISOWeek", INT, _second_result("ISOWeek", INT)),
        ("Zone", STRING, _second_result("Zone", INT)),
        ("ZoneBounds", TIME, _second_result("ZoneBounds", TIME)),
    )
)
