"""Time intervals: sets of minutes given by time of day, weekday, day of month, month and year in some zone.

A part that is absent does not restrict; one that is there but empty matches no time. See
docs/development/alertmanager/configuration.md, Time intervals.
"""

import calendar
import datetime as dt
import zoneinfo
from collections.abc import Iterable
from typing import Final

from msgspec import Struct

from amfast.model.timestamp import NS

_LOCAL: Final = "Local"
_UTC: Final = ("", "UTC")
_MINUTES: Final = 60
_WEEK: Final = 7


class ZoneError(ValueError):
    """A name that is no time zone."""


class Location(Struct, frozen=True):
    """A time zone by its name in the IANA database, ``UTC``, or ``Local`` for that of the process."""

    name: str
    _zone: dt.tzinfo | None

    def at(self, ns: int) -> dt.datetime:
        """The date and time in this zone at a moment, in nanoseconds since 1970, without the fraction."""
        return dt.datetime.fromtimestamp(ns // NS, self._zone)


def find_location(name: str) -> Location:
    """Look up a zone. Raises ZoneError."""
    if name in _UTC:
        return UTC
    if name == _LOCAL:
        return Location(name, None)
    if name.startswith(("/", "\\")) or ".." in name:
        raise ZoneError(f"not a time zone: {name[:40]!r}")
    try:
        return Location(name, zoneinfo.ZoneInfo(name))
    except LookupError, ValueError, OSError:
        raise ZoneError(
            f"unknown time zone {name[:40]!r} (write it like Europe/Paris, UTC or Local)"
        ) from None


UTC: Final = Location("UTC", dt.UTC)


class Range(Struct, frozen=True):
    """The numbers from ``first`` to ``last``, both included."""

    first: int
    last: int


Ranges = tuple[Range, ...] | None


class TimeInterval(Struct, frozen=True):
    """One alternative: a moment is in it when it is in every part that is there."""

    times: Ranges = None
    """Minutes of the day; the last one is included here, unlike in the configuration."""
    weekdays: Ranges = None
    """Days of the week, from 0 for Sunday to 6."""
    days_of_month: Ranges = None
    """Days count from 1, or backwards from -1 for the last day of the month."""
    months: Ranges = None
    years: Ranges = None
    location: Location | None = None
    """The time zone; None for UTC."""

    def contains(self, now_ns: int) -> bool:
        """Whether a moment, in nanoseconds since 1970, is in the interval."""
        local = (self.location or UTC).at(now_ns)
        return (
            _holds(self.times, local.hour * _MINUTES + local.minute)
            and _holds(self.weekdays, local.isoweekday() % _WEEK)
            and _holds(self.months, local.month)
            and _holds(self.years, local.year)
            and (self.days_of_month is None or _holds_day(self.days_of_month, local))
        )


def _holds(ranges: Ranges, value: int) -> bool:
    return ranges is None or any(span.first <= value <= span.last for span in ranges)


def _holds_day(ranges: Iterable[Range], local: dt.datetime) -> bool:
    """Negative days count from the end of the month; ends beyond it are cut off."""
    days = calendar.monthrange(local.year, local.month)[1]
    for span in ranges:
        first = span.first if span.first > 0 else days + 1 + span.first
        last = span.last if span.last > 0 else days + 1 + span.last
        if first <= local.day <= last:
            return True
    return False
