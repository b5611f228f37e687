"""Parses and prints times: the API's, amtool's, and those that people type."""

from __future__ import annotations

import re
import time
from typing import Final

from amfast.model.duration import DurationError, parse_duration
from amfast.model.errors import AmfastError
from amfast.model.goquote import quote
from amfast.model.timestamp import NS, Time, format_ms, parse_rfc3339

DATE_FORMAT: Final = "2006-01-02 15:04:05 MST"

_UTC: Final = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z")
_GIVEN: Final = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z|[+-]\d\d:\d\d)")


def shown(text: str, layout: str) -> str:
    """A time of the API in a layout of Go, in the time zone that the node has sent. Raises ValueError."""
    if layout == DATE_FORMAT and _UTC.fullmatch(text):
        return f"{text[:10]} {text[11:19]} UTC"
    from amfast.template.gotime import Time as GoTime  # noqa: PLC0415 - slow to load
    from amfast.template.zones import LOCAL  # noqa: PLC0415

    parsed = parse_rfc3339(text)
    shown = GoTime.of(parsed.ns, parsed.offset_s)
    if parsed.offset_s and LOCAL.at(parsed.ns // NS).offset_s == parsed.offset_s:
        shown = shown.within(LOCAL)  # so that Go knows the name of the zone
    return shown.format(layout)


def order(text: str) -> int:
    """The key for sorting by times of the API. Raises ValueError."""
    return parse_rfc3339(text).ns


def now() -> Time:
    """The time of this machine."""
    return Time(time.time_ns())


def given(text: str) -> Time:
    """A time from the command line. Raises AmfastError."""
    try:
        if _GIVEN.fullmatch(text):
            return parse_rfc3339(text)
    except ValueError:
        pass
    raise AmfastError(f"{quote(text)} is no time: write it like 2006-01-02T15:04:05+01:00, or with Z for UTC")


def later(start: Time, duration: str) -> Time:
    """The end of a silence, in UTC. Raises AmfastError."""
    try:
        duration_ns = parse_duration(duration)
    except DurationError as error:
        raise AmfastError(str(error)) from None
    if duration_ns == 0:
        raise AmfastError("silence duration must be greater than 0")
    return Time(start.ns + duration_ns)


def written(moment: Time) -> str:
    """A time in the form of the API."""
    return format_ms(moment)
