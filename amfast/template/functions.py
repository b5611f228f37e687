"""The functions of Alertmanager's templates (docs/reference/templates.md). ``routeLabels`` comes with the data."""

from collections.abc import Callable, Mapping
from typing import Any, Final

from amfast._ext.template.template_text import joined
from amfast.model.duration import DurationError, parse_go_duration
from amfast.template import casing, content, encodings, gojson, gotime, regexes, timeparsing, zones
from amfast.template.conversions import typed
from amfast.template.durations import DURATION, MILLISECOND, duration
from amfast.template.gotime import TIME, GoTime
from amfast.template.humanize import humanize_duration
from amfast.template.meter import function_room, spend
from amfast.template.printf import sprint
from amfast.template.quoting import whole
from amfast.template.values import (
    ANY,
    ANYS,
    BOOL,
    INT64,
    MAP,
    STRING,
    STRINGS,
    Function,
    FunctionError,
    GoKind,
    Integer,
    TooLongError,
    Type,
    TypedSlice,
    TypedString,
    Value,
    type_of,
)

_SPACE: Final = (
    "\t\n\v\f\r \x85\xa0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a\u2028\u2029\u202f"
    "\u205f\u3000"
)
"""These characters are white space in Go. Python has four more control characters."""
_STEPS_PER_ITEM: Final = 20
_STEPS_PER_CHAR: Final = 8


def _join(separator: str, items: Value) -> str:
    go_type = type_of(items)
    if go_type.elem is not STRING or go_type.kind is not GoKind.SLICE:
        items = () if items is None else _printed(items, go_type)
    text = joined(separator, items, function_room())
    if text is None:
        raise TooLongError(f"join: the text is too long (at most {function_room()} characters)")
    return text if text.isascii() else whole(text)


def _printed(items: Value, go_type: Type) -> list[str]:
    """Print the items for ``join``. Only this is charged for, so that a list of strings stays cheap."""
    if go_type.kind is not GoKind.SLICE:
        raise FunctionError(f"join expects a slice or array, got {go_type}")
    texts = []
    for item in items:
        texts.append(sprint([typed(item, go_type.elem or ANY)]))
        spend(_STEPS_PER_ITEM + len(texts[-1]) * _STEPS_PER_CHAR)
    return texts


def _add_duration(text: str, time: GoTime) -> Integer:
    """Move a time, and return Unix milliseconds."""
    try:
        return Integer(time.plus(parse_go_duration(text)).ns // MILLISECOND, INT64)
    except DurationError as error:
        raise FunctionError(str(error)) from None


def _strings(*items: str) -> TypedSlice:
    return TypedSlice(items, STRINGS, nil=not items)


def _list(*items: Value) -> list[Value]:
    return list(items)


def _append(items: list[Value], *more: Value) -> list[Value]:
    return [*items, *more]


def _dict(*items: Value) -> dict[str, Value]:
    if len(items) % 2:
        raise FunctionError("dict requires an even number of arguments")
    keys = items[::2]
    if any(type_of(key) is not STRING for key in keys):
        raise FunctionError("dict keys must be strings")
    return dict(zip(keys, items[1::2], strict=True))


def _date_or_zero(layout: str, text: str) -> GoTime:
    try:
        return timeparsing.parse(layout, text)
    except FunctionError:
        return gotime.ZERO


_COSTS: Final[Mapping[str, tuple[int, int]]] = {
    "toUpper": (50, 100),
    "toLower": (50, 100),
    "title": (150, 100),
    "date": (250, 100),
    "toDate": (300, 100),
    "mustToDate": (300, 100),
    "addDuration": (150, 100),
    "humanizeDuration": (100, 16),
}
"""These are the cost and the rate of the functions that take longer than the default."""
_COST: Final = (50, 16)


def _table(
    *rows: tuple[str, tuple[Type, ...], Type, Callable[..., Any]], variadic: bool = False
) -> dict[str, Function]:
    return {
        name: Function(name, parameters, result, call, variadic, cost=cost, rate=rate)
        for name, parameters, result, call in rows
        for cost, rate in (_COSTS.get(name, _COST),)
    }


FUNCTIONS: Final[Mapping[str, Function]] = {
    **_table(
        ("toUpper", (STRING,), STRING, casing.upper),
        ("toLower", (STRING,), STRING, casing.lower),
        ("title", (STRING,), STRING, casing.title),
        ("trimSpace", (STRING,), STRING, lambda text: text.strip(_SPACE)),
        ("safeHtml", (STRING,), content.HTML, lambda text: TypedString(text, content.HTML)),
        ("safeUrl", (STRING,), content.URL, lambda text: TypedString(text, content.URL)),
        ("urlUnescape", (STRING,), STRING, encodings.query_unescape),
        ("date", (STRING, TIME), STRING, lambda layout, time: time.format(layout)),
        ("tz", (STRING, TIME), TIME, lambda name, time: time.within(zones.load(name))),
        ("addDuration", (STRING, TIME), INT64, _add_duration),
        ("humanizeDuration", (ANY,), STRING, humanize_duration),
        ("toDate", (STRING, STRING), TIME, _date_or_zero),
        ("mustToDate", (STRING, STRING), TIME, timeparsing.parse),
        ("base64encode", (STRING,), STRING, encodings.base64_encode),
        ("base64decode", (STRING,), STRING, encodings.base64_decode),
    ),
    "join": Function("join", (STRING, ANY), STRING, _join, spends=True),
    "toJson": Function("toJson", (ANY,), STRING, gojson.encode, spends=True),
    "match": Function("match", (STRING, STRING), BOOL, regexes.matches, work=regexes.work),
    "reReplaceAll": Function(
        "reReplaceAll", (STRING, STRING, STRING), STRING, regexes.replace_all, work=regexes.work
    ),
    **_table(
        ("stringSlice", (STRING,), STRINGS, _strings),
        ("list", (ANY,), ANYS, _list),
        ("append", (ANYS, ANY), ANYS, _append),
        ("dict", (ANY,), MAP, _dict),
        variadic=True,
    ),
}


def timed(now: Callable[[], GoTime]) -> Mapping[str, Function]:
    """Return the functions ``now`` and ``since``. The argument gives the time in the zone to be shown."""
    return _table(
        ("now", (), TIME, now),
        ("since", (TIME,), DURATION, lambda time: duration(now().ns - time.ns)),
    )
