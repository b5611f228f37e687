"""Parses the times and durations that people type (docs/reference/commands.md, Times and durations).

The tool calls it, and the web UI asks a node, which does (``web/api/typed_time.py``).
"""

import re
import unicodedata
import zoneinfo
from contextlib import suppress
from datetime import UTC, date, datetime, timedelta, timezone, tzinfo
from enum import Enum
from typing import Final

from amfast.model.errors import AmfastError
from amfast.model.goquote import quote
from amfast.model.timestamp import DAY_S, NS, ZERO_NS, Time

_LENGTH_MAX: Final = 100
_END_NS: Final = 253_402_300_800 * NS
"""The year 10000 begins here, and the API writes years with four digits."""
_EPOCH: Final = date(1970, 1, 1)
_NOON: Final = 12
_UNITS: Final = {
    "y|yrs?|years?": 365 * DAY_S * NS,
    "w|wks?|weeks?": 7 * DAY_S * NS,
    "d|days?": DAY_S * NS,
    "h|hrs?|hours?": 3600 * NS,
    "m|mins?|minutes?": 60 * NS,
    "s|secs?|seconds?": NS,
    "ms": NS // 1000,
}
_NEAR_DAYS: Final = {"yesterday": -1, "today": 0, "tomorrow": 1}
_WEEKDAYS: Final = ("monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday")
_NO_DURATION: Final = (
    "is no duration: give each number a unit (w, d, h, m or s), the largest first, as in 2h or 1d12h"
)
_FLAGS: Final = re.ASCII | re.IGNORECASE
# Three digits behind a point or a comma may be thousands, so a fraction has two at most.
_DURATION: Final = "".join(rf"(?:(\d+)(?:[.,](\d\d?))? ?(?:{unit}) ?)?" for unit in _UNITS)
_RELATIVE: Final = (
    r"(?:(?P<ahead>in |(?:now ?)?\+ ?)|(?P<back>(?:now ?)?- ?))?(?P<length>\d.*?)(?P<ago> ago)?"
)
_ZONE_NAME: Final = r"[a-z][\w+/-]*"
_DAY: Final = rf"\d{{4}}-\d\d-\d\d|{'|'.join([*_NEAR_DAYS, *_WEEKDAYS, *(day[:3] for day in _WEEKDAYS)])}"
_TIME: Final = (
    r"(?:until )?"
    rf"(?:(?P<day>{_DAY})"
    r"(?:T| at |,? |$))?"
    r"(?:(?P<hour>\d\d?)(?=:| ?[ap]m\b)(?::(?P<minute>[0-5]\d)(?::(?P<second>[0-5]\d)(?:[.,](?P<fraction>\d+))?)?)?"
    r"(?: ?(?P<half>[ap])m\b)?)?"
    rf" ?(?P<zone>(?:UTC|GMT)?(?P<sign>[+-])(?P<hours>[01]?\d|2[0-4])(?::?(?P<minutes>[0-5]\d))?|{_ZONE_NAME})?"
)
_EDGE: Final = rf"(?:(?:{_DAY})(?:T| at |,? ))?\d\d?(?::?\d\d){{0,2}}(?: ?[ap]m)?"
_PERIOD: Final = (
    rf"(?:from |until )?(?P<start>{_EDGE})(?: ?(?:[-~\u2010-\u2015\u2212]|\.\.) ?| (?:to|until) )"
    rf"(?P<end>{_EDGE})(?P<zone> {_ZONE_NAME})?"
)
_WESTERN_OFFSET: Final = r"-(?:0?\d|1[0-2])(?::?\d\d)?"
_AS_PROGRAMS_WRITE: Final = (
    rf"\d{{4}}-\d\d-\d\d(?:(?:T[\d:]+| \d\d:\d\d:\d\d){_WESTERN_OFFSET}| [\d:]+-\d{{4}})"
)
_MONTHS: Final = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
_MONTH: Final = f"(?P<month>{'|'.join(_MONTHS)})"
_CLOCK: Final = r"(?P<clock>[\d:.,]+(?: [ap]m)?)"
_FORMS_OF_PROGRAMS: Final = (
    # Mail, HTTP and `date -R` write "Mon, 04 Jan 2027 10:00:00 +0000".
    rf"(?:[a-z]{{3}},? )?(?P<day>\d\d?) {_MONTH} (?P<year>\d{{4}}) {_CLOCK} (?P<zone>\S+)",
    # A plain `date` writes "Mon Jan 4 10:00:00 UTC 2027".
    rf"[a-z]{{3}} {_MONTH} (?P<day>\d\d?) {_CLOCK} (?P<zone>\S+) (?P<year>\d{{4}})",
    # Go writes "2027-01-04 10:00:00 +0100 CET".
    rf"(?P<year>\d{{4}})-(?P<month>\d\d)-(?P<day>\d\d) {_CLOCK} (?P<zone>[+-]\d{{4}}) \S+",
    # The basic format of ISO 8601 is "20270104T100000Z".
    r"(?P<year>\d{4})(?P<month>\d\d)(?P<day>\d\d)T(?P<clock>\d{6}(?:[.,]\d+)?)(?P<zone>Z|[+-][\d:]+)",
)


class Tense(Enum):
    """Where a time lies whose text does not say so, such as ``03:00``, ``sunday 03:00`` or ``2h``."""

    PAST = "past"
    FUTURE = "future"
    LENGTH = "length"
    """It lies in the future and stands in place of a duration, so ``1:30`` could be either."""
    SINCE = "since"
    """It lies in the past and begins a period, so a day without a time of day is that day's beginning."""

    @property
    def step(self) -> int:
        """1 for the future, and -1 for the past."""
        return 1 if self in (Tense.FUTURE, Tense.LENGTH) else -1


def parse_length(text: str) -> int:
    """The nanoseconds of a duration such as ``1d12h``, ``1.5h`` or ``2 days``. Raises AmfastError."""
    length_ns = _length(_normal(text))
    if length_ns is None:
        _refuse_period(_normal(text), Tense.LENGTH)
        raise _refusal(text, _NO_DURATION)
    return length_ns


def parse_time(
    text: str, tense: Tense, now_ns: int, *, from_ns: int | None = None, zone: tzinfo | str | None = None
) -> Time:
    """The time that a text names. Raises AmfastError if it names none, or several.

    ``tense`` counts from ``from_ns``, which is now by default. A time without a zone is in ``zone``, which is that of
    this machine by default. The name of a zone is looked up only if the text needs it.
    """
    _refuse_period(_normal(text), tense)
    return _time(text, tense, now_ns, now_ns if from_ns is None else from_ns, zone)


def _time(text: str, tense: Tense, now_ns: int, from_ns: int, zone: tzinfo | str | None) -> Time:
    normal = _normal(text)
    try:
        moment = _relative(normal, tense, now_ns, from_ns) or _on_the_clock(
            _as_typed(normal), tense, now_ns, from_ns, zone
        )
    except AmfastError:
        raise
    except ValueError, OverflowError, OSError:
        raise _refusal(text, "is no time: the calendar has no such day or hour") from None
    if not ZERO_NS <= moment.ns < _END_NS:
        raise _refusal(text, "is too far away: a time lies between the years 1 and 9999")
    return moment


def parse_written_time(text: str) -> Time:
    """The time of a text in a file, which may be read anywhere and at any time. So it needs its day and its zone.

    Raises AmfastError.
    """
    parts = re.fullmatch(_TIME, _as_typed(_normal(text)), _FLAGS)
    if not (parts and (parts["day"] or "")[:1].isdigit() and parts["hour"] and parts["zone"]):
        raise _refusal(text, "is no time with its day and zone: write it like 2027-01-04T10:00:00+01:00")
    return _time(text, Tense.FUTURE, 0, 0, None)


def days_between_occurrences(text: str) -> int:
    """1 for a time such as ``22:00``, 7 for ``tue 22:00``, and 0 for any other. Raises AmfastError."""
    parts = re.fullmatch(_TIME, _normal(text), _FLAGS)
    if parts is None or not parts["hour"]:
        return 0
    if not parts["day"]:
        return 1
    if any(day.startswith(parts["day"].lower()) for day in _WEEKDAYS):
        return len(_WEEKDAYS)
    return 0


def _refusal(text: str, why: str) -> AmfastError:
    return AmfastError(f"{quote(text[:_LENGTH_MAX])} {why}")


def _refuse_period(text: str, tense: Tense) -> None:
    """Raises AmfastError for a text such as ``22:00-02:00``, whose end would pass for the offset of a zone.

    Nor can it be taken as its length, which would count from another start than the one that it names.
    """
    period = re.fullmatch(_PERIOD, _as_typed(text), _FLAGS)
    if not period or re.fullmatch(_AS_PROGRAMS_WRITE, text, _FLAGS):
        return
    # A space sets an offset apart. But in place of a duration, a bare "22:00 -02:00" is likelier a slip.
    is_slip = tense is Tense.LENGTH and re.fullmatch(r"\d\d?(?::?\d\d)?(?: ?[ap]m)? -.*", text, _FLAGS)
    if not is_slip and re.fullmatch(rf".*\S {_WESTERN_OFFSET}", period[0], _FLAGS):
        return
    start, end = (
        re.sub(r"(?<![\d:-])(\d\d?)(\d\d)?$", lambda hour: f"{hour[1]}:{hour[2] or '00'}", edge)
        + (period["zone"] or "")
        for edge in period.group("start", "end")
    )
    if tense is not Tense.LENGTH:
        raise _refusal(
            text,
            f"is a period, and not one time: give {start} as the start and {end} as the end, "
            "or write a zone like UTC-02:00",
        )
    length = _period_length(start, end)
    raise _refusal(
        text,
        f"is a period, and not a duration: write {length and f'{length} or '}'until {end}', "
        f"and give {start} as the start if it begins later",
    )


def _period_length(start: str, end: str) -> str:
    """The duration between two times of day, such as ``4h``. It is empty if they do not tell."""
    first, last = (re.fullmatch(_TIME, edge, _FLAGS) for edge in (start, end))
    if not (first and last) or last["day"] or bool(first["half"]) != bool(last["half"]):
        return ""
    try:
        hours, minutes = divmod((_clock_ns(last) - _clock_ns(first)) % (DAY_S * NS) // (60 * NS), 60)
    except ValueError:
        return ""
    return "".join(f"{count}{unit}" for count, unit in ((hours, "h"), (minutes, "m")) if count)


def _normal(text: str) -> str:
    """The text with single spaces. Keyboards for Chinese and Japanese type digits and letters of full width."""
    if len(text) > _LENGTH_MAX:
        raise _refusal(text, "is too long for a time or a duration")
    return " ".join(
        re.sub("[\uff01-\uff5e]", lambda char: unicodedata.normalize("NFKC", char[0]), text).split()
    )


def _as_typed(text: str) -> str:
    """The text of a time that a program has written, in the order in which people type it. Any other stays as it is."""
    for form in _FORMS_OF_PROGRAMS:
        if parts := re.fullmatch(form, text, _FLAGS):
            year, month, day, clock, zone = parts.group("year", "month", "day", "clock", "zone")
            month = month if month.isdigit() else f"{_MONTHS.index(month.lower()) + 1:02}"
            clock = re.sub(r"^(\d\d)(\d\d)(\d\d)", r"\1:\2:\3", clock)
            return f"{year}-{month}-{day:0>2} {clock} {zone}"
    return text


def _length(text: str) -> int | None:
    if re.search(r"\d ?(M(?![A-Za-z])|[Mm][Oo])", text):  # A capital M is a month in Grafana and elsewhere.
        raise _refusal(text, "reads as months, which differ in length: write days as 30d, or minutes as 30m")
    if text == "0":
        return 0
    duration = re.fullmatch(_DURATION, text, _FLAGS)
    if not text or not duration:
        return None
    parts = duration.groups("")
    return sum(
        int(whole + fraction.ljust(2, "0")) * unit_ns // 100
        for whole, fraction, unit_ns in zip(parts[::2], parts[1::2], _UNITS.values(), strict=True)
    )


def _relative(text: str, tense: Tense, now_ns: int, from_ns: int) -> Time | None:
    """The time of ``now``, ``2h``, ``2h ago``, ``in 2h`` or ``now-2h``; None for any other form."""
    if text.lower() == "now":
        return Time(now_ns)
    parts = re.fullmatch(_RELATIVE, text, _FLAGS)
    length_ns = _length(parts["length"]) if parts else None
    if not parts or length_ns is None or (parts["ago"] and (parts["ahead"] or parts["back"])):
        return None
    if parts["ahead"]:
        return Time(now_ns + length_ns)
    if parts["back"] or parts["ago"]:
        return Time(now_ns - length_ns)
    return Time(from_ns + tense.step * length_ns)


def _parts(text: str, tense: Tense) -> re.Match[str]:
    """The day, the time of day and the zone in a text. Raises AmfastError if too many are missing."""
    parts = re.fullmatch(_TIME, text, _FLAGS)
    if tense is Tense.LENGTH and not (parts and (parts["day"] or parts["hour"])):
        raise _refusal(text, _NO_DURATION)
    if tense is Tense.LENGTH and re.fullmatch("[0-9:]+", text):
        raise _refusal(text, f"is ambiguous: write a duration like 1h30m, or a time like 'until {text}'")
    if not parts or not (parts["day"] or parts["hour"]):
        raise _refusal(
            text,
            "is no time: write it like 03:00, yesterday 22:00, sunday 03:00, 2026-12-26 13:44 or 2h ago, "
            "with UTC, +01:00 or Europe/Berlin behind it for another zone",
        )
    if not parts["hour"] and tense is not Tense.SINCE:
        raise _refusal(text, f"is ambiguous, as it is a whole day: add the time, as in {parts['day']} 09:00")
    return parts


def _on_the_clock(text: str, tense: Tense, now_ns: int, from_ns: int, own_zone: tzinfo | str | None) -> Time:
    """The time of a day, a time of day and a zone, each of which may be missing."""
    parts = _parts(text, tense)
    zone, abbreviation = _zone(parts, own_zone)
    clock_ns = _clock_ns(parts)
    day = (parts["day"] or "").lower()
    if day in _NEAR_DAYS:
        number = _wall_ns(now_ns, zone) // (DAY_S * NS) + _NEAR_DAYS[day]
    elif day[:1].isdigit():
        number = (date.fromisoformat(day) - _EPOCH).days
    else:
        number = _nearest_day(day, clock_ns, tense, from_ns, zone)
    times = _times(number * DAY_S * NS + clock_ns, zone)
    if not times and not parts["hour"]:
        times = _times((number * DAY_S + 3600) * NS, zone)  # Some zones skip midnight.
    if times and abbreviation:
        times = [time for time in times if _in_zone(time.ns, zone).tzname() == abbreviation]
        if not times:
            raise _unknown_zone(parts)
    if not times:
        raise _refusal(
            text, "does not exist, as the clocks are put forward then: choose a time before or after"
        )
    if len(times) > 1 and parts["hour"]:
        first, second = (_in_zone(time.ns, zone).strftime("%z") for time in times)
        raise _refusal(
            text,
            f"is ambiguous, as the clocks are put back then: add {first} or {second}, or choose a time before or after",
        )
    return times[0]


def _zone(parts: re.Match[str], own_zone: tzinfo | str | None) -> tuple[tzinfo | None, str]:
    """The zone of a time, and the abbreviation that the zone must have at that time, if one was typed."""
    name = parts["zone"] or ""
    if parts["sign"]:
        offset = timedelta(hours=int(parts["hours"]), minutes=int(parts["minutes"] or 0))
        return timezone(offset if parts["sign"] == "+" else -offset), ""
    if name.upper() in ("Z", "UTC", "GMT"):
        return UTC, ""
    if "/" in name:
        if (zone := _named_zone(name)) is None:
            raise _unknown_zone(parts)
        return zone, ""
    if not isinstance(own_zone, str):
        return own_zone, name.upper()
    if (zone := _named_zone(own_zone)) is None:
        raise _refusal(own_zone, "is an unknown time zone: give the time in UTC, or a duration")
    return zone, name.upper()


def _named_zone(name: str) -> tzinfo | None:
    if len(name) <= _LENGTH_MAX and re.fullmatch(_ZONE_NAME, name, _FLAGS):
        for spelling in name, name.title():
            with suppress(zoneinfo.ZoneInfoNotFoundError, ValueError, OSError):
                return zoneinfo.ZoneInfo(spelling)
    return None


def _unknown_zone(parts: re.Match[str]) -> AmfastError:
    # An abbreviation such as IST or CST stands for several zones, so only the user's own is taken.
    return _refusal(parts[0], "has an unknown zone: write it like UTC, +01:00 or Europe/Berlin")


def _clock_ns(parts: re.Match[str]) -> int:
    """The time since midnight. Raises ValueError."""
    hour, minute, second = (int(parts[name] or 0) for name in ("hour", "minute", "second"))
    if parts["half"]:
        if not 1 <= hour <= _NOON:
            raise ValueError(hour)
        hour %= _NOON
        if parts["half"].lower() == "p":
            hour += _NOON
    clock_ns = ((hour * 60 + minute) * 60 + second) * NS + int((parts["fraction"] or "")[:9].ljust(9, "0"))
    if clock_ns > DAY_S * NS:
        raise ValueError(hour)
    return clock_ns


def _nearest_day(weekday: str, clock_ns: int, tense: Tense, from_ns: int, zone: tzinfo | None) -> int:
    """The number of the nearest day on which this time of day lies in this tense. An empty weekday means any."""
    step = tense.step
    from_wall_ns = _wall_ns(from_ns, zone)
    number = from_wall_ns // (DAY_S * NS)
    while True:
        wall_ns = number * DAY_S * NS + clock_ns
        distances = [time.ns - from_ns for time in _times(wall_ns, zone)] or [wall_ns - from_wall_ns]
        is_on_side = any((distance > 0) == (step > 0) for distance in distances)
        if is_on_side and _WEEKDAYS[(_EPOCH.weekday() + number) % 7].startswith(weekday):
            return number
        number += step


def _times(wall_ns: int, zone: tzinfo | None) -> list[Time]:
    """The times at which the clocks of a zone show this: none if they skip it, and two if they repeat it."""
    offsets = {_offset_s(wall_ns + days * DAY_S * NS, zone) for days in (-1, 1)}
    times = []
    for offset_s in offsets:
        ns = wall_ns - offset_s * NS
        if _offset_s(ns, zone) == offset_s:
            # RFC 3339 has no seconds in an offset, so such a time is written in UTC.
            written_offset_s = 0 if offset_s % 60 else offset_s
            times.append(Time(ns, written_offset_s))
    return sorted(times)


def _wall_ns(ns: int, zone: tzinfo | None) -> int:
    return ns + _offset_s(ns, zone) * NS


def _offset_s(ns: int, zone: tzinfo | None) -> int:
    offset = zone.utcoffset(None) if isinstance(zone, timezone) else _in_zone(ns, zone).utcoffset()
    return int((offset or timedelta()).total_seconds())


def _in_zone(ns: int, zone: tzinfo | None) -> datetime:
    return datetime.fromtimestamp(ns // NS, UTC).astimezone(zone)
