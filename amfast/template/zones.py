"""Time zones as Go's ``time.Location`` has them: by IANA name, by offset, UTC, and the zone of the process."""

import re
import time
import zoneinfo
from collections.abc import Callable
from datetime import datetime, timedelta
from typing import ClassVar, Final

from msgspec import Struct

from amfast.template.values import STRING, Function, FunctionError, GoKind, Type

_CYCLE_S: Final = 146_097 * 86_400
"""After 400 years the calendar, and with it every rule of a zone, begins anew."""
_FIRST_S: Final = -62_104_060_800
"""This is the year 2, the earliest for which Python can look up rules. No zone has a rule before it."""
_END_S: Final = 253_339_228_800
"""This is the year 9998. Later times are mapped back by whole cycles."""
_NAME: Final = re.compile(r"[A-Za-z0-9_+\-/]+")

LOCATION: Final = Type("*time.Location", GoKind.POINTER)


class Moment(Struct, frozen=True, gc=False):
    """The abbreviation and the offset of a zone at one time."""

    abbreviation: str
    offset_s: int
    is_dst: bool


class Zone(Struct, frozen=True):
    """A time zone. ``at`` maps seconds since the epoch to the abbreviation and offset in force."""

    name: str
    at: Callable[[int], Moment]

    go_type: ClassVar[Type] = LOCATION


def fixed(name: str, offset_s: int) -> Zone:
    """Return a zone with one fixed offset. The name may be empty."""
    moment = Moment(name, offset_s, is_dst=False)
    return Zone(name, lambda _: moment)


def offset_zone(offset_s: int) -> Zone:
    """Return the zone of a time that was written with an offset: UTC where it is zero."""
    return fixed("", offset_s) if offset_s else UTC


def load(name: str) -> Zone:
    """Return the zone of a name, as Go's ``time.LoadLocation`` finds it. Raises FunctionError with Go's text."""
    if name in ("", "UTC"):
        return UTC
    if name == "Local":
        return LOCAL
    if ".." in name or name[0] in "/\\":
        raise FunctionError("time: invalid location name")
    if _NAME.fullmatch(name) is None:
        raise FunctionError(f"unknown time zone {name}")
    try:
        rules = zoneinfo.ZoneInfo(name)
    except zoneinfo.ZoneInfoNotFoundError, ValueError, OSError:
        raise FunctionError(f"unknown time zone {name}") from None
    return Zone(name, lambda seconds: _by_rules(rules, seconds))


def _by_rules(rules: zoneinfo.ZoneInfo, seconds: int) -> Moment:
    if seconds >= _END_S:
        seconds -= ((seconds - _END_S) // _CYCLE_S + 1) * _CYCLE_S
    local = datetime.fromtimestamp(max(seconds, _FIRST_S), rules)
    offset = local.utcoffset() or timedelta()
    return Moment(local.tzname() or "", int(offset.total_seconds()), bool(local.dst()))


def _by_process(seconds: int) -> Moment:
    """Return the local zone of the process at a time (``TZ``, or the system's file)."""
    if seconds >= _END_S:
        seconds -= ((seconds - _END_S) // _CYCLE_S + 1) * _CYCLE_S
    local = time.localtime(max(seconds, _FIRST_S))
    return Moment(local.tm_zone, local.tm_gmtoff, local.tm_isdst > 0)


UTC: Final = fixed("UTC", 0)
LOCAL: Final = Zone("Local", _by_process)

LOCATION.methods["String"] = Function("String", (), STRING, lambda zone: zone.name)
