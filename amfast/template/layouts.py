"""Parses layouts of times: Go's reference time ``Mon Jan 2 15:04:05 MST 2006`` (package time, format.go)."""

import re
from collections.abc import Callable, Iterator
from functools import lru_cache, partial
from operator import attrgetter
from typing import Final

from msgspec import Struct

from amfast.template.durations import DAYS, MONTHS
from amfast.template.values import FunctionError

TEXT_MAX: Final = 1 << 20
"""A formatted time may have this many characters."""
_CACHED_CHARS_MAX: Final = 100
"""A layout of up to this length is cached in parsed form."""

_ELEMENT: Final = re.compile(
    r"""January | Jan(?![a-z]) | Monday | Mon(?![a-z]) | MST
      | 0[1-6] | 002 | 15 | 1 | 2006 | 2 | _2(?!006) | __2 | 3 | 4 | 5 | PM | pm
      | [-Z]070000 | [-Z]07:00:00 | [-Z]0700 | [-Z]07:00 | [-Z]07
      | [.,](?:0++|9++)(?![0-9])""",
    re.VERBOSE,
)
_NOON: Final = 12
ZONES: Final = frozenset(
    sign + form for sign in "-Z" for form in ("070000", "07:00:00", "0700", "07:00", "07")
)
"""The elements that print an offset."""


class CivilTime(Struct, frozen=True, gc=False):
    """A time as calendar and clocks of its zone show it."""

    year: int
    month: int
    day: int
    year_day: int
    weekday: int
    hour: int
    minute: int
    second: int
    ns: int
    zone: str
    offset_s: int


Field = Callable[[CivilTime], str | int]


def elements(layout: str) -> Iterator[tuple[str, str]]:
    """Yield the elements of a layout, each with the literal text before it. The last element is empty."""
    position = 0
    for match in _ELEMENT.finditer(layout):
        yield layout[position : match.start()], match[0]
        position = match.end()
    yield layout[position:], ""


def is_fraction(element: str) -> bool:
    return element[:1] in (".", ",")


def fraction_digits(element: str) -> int:
    """Return how many digits a fraction has; Go counts them in twelve bits."""
    return (len(element) - 1) & 0xFFF


def format_clock(clock: CivilTime, layout: str) -> str:
    """Format ``clock`` by a layout. Raises FunctionError if the result is longer than TEXT_MAX."""
    if len(layout) <= _CACHED_CHARS_MAX:
        form, fields = _cached_form(layout)
        return form % tuple([field(clock) for field in fields])
    parts: list[str] = []
    size = 0
    for form, field in _pieces(layout):
        text = form % field(clock)
        size += len(text)
        if size > TEXT_MAX:
            raise FunctionError(f"the formatted time is too long (at most {TEXT_MAX} characters)")
        parts.append(text)
    return "".join(parts)


def _pieces(layout: str) -> Iterator[tuple[str, Field]]:
    """Yield each element of a layout, with the literal text before it, as a format of Python and its operand."""
    for literal, element in elements(layout):
        field: Field
        if element in ZONES:
            form, field = "%s", partial(_zone_offset, element)
        elif is_fraction(element):
            form, field = "%s", partial(_fraction, element)
        else:
            form, field = _SHOWN[element]
        yield literal.replace("%", "%%") + form, field


@lru_cache(256)
def _cached_form(layout: str) -> tuple[str, tuple[Field, ...]]:
    forms, fields = zip(*_pieces(layout), strict=True)
    return "".join(forms), fields


def padded(number: int, width: int) -> str:
    """Pad a number with zeros to ``width`` digits, not counting its sign."""
    return f"{number:0{width}d}" if number >= 0 else f"-{-number:0{width}d}"


def _hour12(clock: CivilTime) -> int:
    return clock.hour % 12 or 12


def _zone_name(clock: CivilTime) -> str:
    return clock.zone or _offset(clock.offset_s, "-0700")


_SHOWN: Final[dict[str, tuple[str, Field]]] = {
    "2006": ("%.4d", attrgetter("year")),
    "06": ("%02d", lambda clock: abs(clock.year) % 100),
    "January": ("%s", lambda clock: MONTHS[clock.month - 1]),
    "Jan": ("%.3s", lambda clock: MONTHS[clock.month - 1]),
    "01": ("%02d", attrgetter("month")),
    "1": ("%d", attrgetter("month")),
    "Monday": ("%s", lambda clock: DAYS[clock.weekday]),
    "Mon": ("%.3s", lambda clock: DAYS[clock.weekday]),
    "02": ("%02d", attrgetter("day")),
    "_2": ("%2d", attrgetter("day")),
    "2": ("%d", attrgetter("day")),
    "002": ("%03d", attrgetter("year_day")),
    "__2": ("%3d", attrgetter("year_day")),
    "15": ("%02d", attrgetter("hour")),
    "03": ("%02d", _hour12),
    "3": ("%d", _hour12),
    "04": ("%02d", attrgetter("minute")),
    "4": ("%d", attrgetter("minute")),
    "05": ("%02d", attrgetter("second")),
    "5": ("%d", attrgetter("second")),
    "PM": ("%s", lambda clock: "PM" if clock.hour >= _NOON else "AM"),
    "pm": ("%s", lambda clock: "pm" if clock.hour >= _NOON else "am"),
    "MST": ("%s", _zone_name),
    "": ("%.0s", attrgetter("zone")),  # The end of a layout prints nothing.
}


def _zone_offset(element: str, clock: CivilTime) -> str:
    return _offset(clock.offset_s, element)


def _offset(offset_s: int, element: str) -> str:
    if element[0] == "Z" and offset_s == 0:
        return "Z"
    minutes = abs(offset_s) // 60
    is_negative = offset_s < 0 and minutes > 0
    sign = "-" if is_negative else "+"
    separator = ":" if ":" in element else ""
    text = sign + padded(minutes // 60, 2)
    if len(element) > len("-07"):
        text += separator + padded(minutes % 60, 2)
    if element[1:] in ("070000", "07:00:00"):
        seconds = abs(offset_s) % 60
        if not minutes and offset_s < 0:
            seconds = -seconds  # Under a minute the sign above is a plus, and Go puts the minus here.
        text += separator + padded(seconds, 2)
    return text


def _fraction(element: str, clock: CivilTime) -> str:
    digits = f"{clock.ns:09d}"[: fraction_digits(element)]
    if element[1] == "9":
        digits = digits.rstrip("0")
        return element[0] + digits if digits else ""
    return element[0] + digits
