"""The forms in which events are written: JSON or protobuf, each in two schemas.

Outputs without a name write the schema of Alertmanager 0.34, and those with one ``events/v2`` of 0.35. The JSON is
protobuf's mapping, but is not made by that library, which would take four times as long for an event.
"""

from collections.abc import Callable
from functools import cache
from typing import Any, Final

import msgspec

from amfast.model.labels import Labels
from amfast.model.timestamp import NS, ZERO_NS, Time, format_nano
from amfast.telemetry.recorder.event_schema import event_class

type Tree = dict[str, Any]
"""The fields of a message by their names in JSON."""

_END_NS: Final = 253_402_300_800 * NS
"""This is the start of the year 10000. The JSON mapping has only earlier times."""


class EventForm(msgspec.Struct, frozen=True, eq=False):
    """How a form spells times, large numbers and labels, and how it writes the whole. Each may raise ValueError."""

    is_v2: bool
    time_field: str
    time: Callable[[int], object]
    duration: Callable[[int], object]
    int64: Callable[[int], object]
    labels: Callable[[Labels], object]
    write: Callable[[Tree], bytes]


def present(fields: Tree) -> Tree:
    """Leave out the fields that are zero or empty. An empty message stays."""
    return {name: value for name, value in fields.items() if value or value == {}}


@cache
def json_form(is_v2: bool) -> EventForm:
    """Return the form that writes one line of JSON."""
    labels = _map if is_v2 else _label_set
    return EventForm(is_v2, "@timestamp", _time_text, _duration_text, str, labels, msgspec.json.encode)


@cache
def protobuf_form(is_v2: bool) -> EventForm:
    """Return the binary form, which needs the package protobuf."""
    event = event_class(is_v2)
    labels = _map_entries if is_v2 else _label_set
    return EventForm(
        is_v2, "timestamp", _seconds, _seconds, int, labels, lambda tree: event(**tree).SerializeToString()
    )


def _label_set(labels: Labels) -> Tree:
    pairs = [
        {"key": key, "value": value} if key and value else present({"key": key, "value": value})
        for key, value in labels.items()
    ]
    return present({"labels": pairs})


def _map(labels: Labels) -> Tree | None:
    return dict(sorted(labels.items())) or None


def _map_entries(labels: Labels) -> list[Tree]:
    return [{"key": key, "value": value} for key, value in sorted(labels.items())]


def _seconds(ns: int) -> Tree:
    return present({"seconds": ns // NS, "nanos": ns % NS})


def _time_text(ns: int) -> str:
    if not ZERO_NS <= ns < _END_NS:
        raise ValueError("a time lies outside the years 1 to 9999")
    return f"{format_nano(Time(ns - ns % NS))[:-1]}{_fraction(ns)}Z"


def _duration_text(ns: int) -> str:
    return f"{ns // NS}{_fraction(ns)}s"


def _fraction(ns: int) -> str:
    """Return the fraction of a second with 3, 6 or 9 digits; empty for whole seconds."""
    return f".{ns % NS:09d}".removesuffix("000").removesuffix("000").removesuffix(".000")
