"""Formats durations for people (prometheus/common, helpers/templates)."""

import math
from typing import Final

from amfast.template.durations import DURATION, MAX, MIN
from amfast.template.floats import format_float
from amfast.template.numbers import parse_float
from amfast.template.quoting import quote
from amfast.template.values import (
    FLOAT64,
    INT,
    INT64,
    STRING,
    UINT,
    UINT64,
    Count,
    FunctionError,
    Type,
    Value,
    type_of,
)

_NUMBERS: Final[tuple[Type, ...]] = (FLOAT64, INT, UINT, INT64, UINT64)
_SMALL: Final = "munpfazy"
_DIGITS: Final = 4


def humanize_duration(value: Value) -> str:
    """Format seconds as ``1d 2h 3m 4s``, or with four digits and a prefix, as ``1.234ms``.

    Raises FunctionError if the value is not a number.
    """
    seconds = _seconds(value)
    if not math.isfinite(seconds):
        return format_float(seconds, "g", _DIGITS)
    if seconds == 0:
        return format_float(seconds, "g", _DIGITS) + "s"
    if abs(seconds) >= 1:
        sign = "-" if seconds < 0 else ""
        return sign + _large(abs(seconds))
    prefix = ""
    for letter in _SMALL:
        prefix = letter
        seconds *= 1000
        if abs(seconds) >= 1:
            break
    return f"{format_float(seconds, 'g', _DIGITS)}{prefix}s"


def _seconds(value: Value) -> float:
    go_type = type_of(value)
    if go_type in _NUMBERS:
        return float(value.in_all if type(value) is Count else value)
    if go_type is DURATION:
        seconds: float = DURATION.methods["Seconds"].call(value)
        return seconds
    if go_type is not STRING:
        raise FunctionError(f"can't convert {go_type.name} to float")
    number = parse_float(value)
    if number is None:
        raise FunctionError(f"strconv.ParseFloat: parsing {quote(value)}: invalid syntax")
    if math.isinf(number) and "n" not in value.lower():
        raise FunctionError(f"strconv.ParseFloat: parsing {quote(value)}: value out of range")
    return number


def _large(seconds: float) -> str:
    """Format a second or more. A number too large for 64 bits becomes the smallest one, as it does in Go."""
    whole = int(seconds) if seconds <= MAX else MIN
    sign = -1 if whole < 0 else 1
    whole = abs(whole)
    days, hours, minutes = sign * (whole // 86400), sign * (whole // 3600 % 24), sign * (whole // 60 % 60)
    rest = f"{minutes}m {sign * (whole % 60)}s"
    if days:
        return f"{days}d {hours}h {rest}"
    if hours:
        return f"{hours}h {rest}"
    return rest if minutes else format_float(seconds, "g", _DIGITS) + "s"
