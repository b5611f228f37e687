"""Parses and prints times: the API's, amtool's, and those that people type."""

import re
import time
from typing import Final

from amfast.model.errors import AmfastError
from amfast.model.goquote import quote
from amfast.model.timestamp import NS, Time, format_ms, format_nano, parse_rfc3339
from amfast.model.typed_times import Tense, parse_length, parse_time, parse_written_time

DATE_FORMAT: Final = "2006-01-02 15:04:05 MST"
START_HELP: Final = "When it begins, as 22:00, 'sunday 03:00' or 2026-12-18T22:00:00Z."
END_HELP: Final = "When it ends, in the same way; overrides the duration."

_UTC: Final = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z")
_AGO: Final = re.compile(r"[0-9]+[wdhms]")


def shown(text: str, layout: str) -> str:
    """A time of the API in a layout of Go, in the time zone that the node has sent. Raises ValueError."""
    if layout == DATE_FORMAT and _UTC.fullmatch(text):
        return f"{text[:10]} {text[11:19]} UTC"
    from amfast.template.gotime import GoTime  # noqa: PLC0415 - slow to load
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


def given(text: str, tense: Tense, after: Time | None = None) -> Time:
    """A time that was typed. ``tense`` counts from now, or from ``after``. Raises AmfastError."""
    from_ns = after.ns if after else None
    return parse_time(text, tense, now().ns, from_ns=from_ns)


def for_api(text: str) -> str:
    """A time from a file in a form that the API takes. What it takes already stays as it is. Raises AmfastError."""
    try:
        parse_rfc3339(text)
    except ValueError:
        return format_nano(parse_written_time(text))
    return text


def later(start: Time, duration: str) -> Time:
    """The end of a silence, in UTC. Raises AmfastError."""
    if parse_length(duration) == 0:
        raise AmfastError("silence duration must be greater than 0")
    return given(duration, Tense.FUTURE, start)


def period(since: str, until: str) -> dict[str, str]:
    """The parameters of the API for a period of the past. Either end may be empty. Raises AmfastError."""
    begin = given(since, Tense.SINCE) if since else None
    end = given(until, Tense.PAST) if until else None
    if begin and begin.ns > now().ns:
        raise AmfastError(f"--since={quote(since)} lies in the future: it is {in_local_zone(begin)}")
    if begin and end and end.ns < begin.ns:
        raise AmfastError(
            f"--until ({in_local_zone(end)}) lies before --since ({in_local_zone(begin)}): give both with their days"
        )
    # A duration such as 24h is left to the node, because the history has the times of the node's clock.
    parameters = {}
    for name, text, moment in (("since", since, begin), ("until", until, end)):
        if moment:
            parameters[name] = text if _AGO.fullmatch(text) else format_nano(moment)
    return parameters


def in_local_zone(moment: Time) -> str:
    """A time with its weekday, in the zone of this machine."""
    return time.strftime("%A %Y-%m-%d %H:%M %Z", time.localtime(moment.ns // NS))


def written(moment: Time) -> str:
    """A time in the form of the API."""
    return format_ms(moment)


def end_after(text: str, start: Time) -> Time:
    """An end such as 05:00 is the next one, and for a silence that begins later the next one after its start."""
    return given(text, Tense.FUTURE, max(start, now()))


def check_order(start: Time, end: Time) -> None:
    """Raises AmfastError if a silence would end before it starts."""
    if start.ns > end.ns:
        raise AmfastError("silence cannot start after it ends")
