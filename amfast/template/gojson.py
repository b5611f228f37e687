"""Any Go value as JSON (Go's ``json.Marshal``, package encoding/json)."""

import base64
import io
import json
import math
import re
from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache
from typing import Any, Final

from amfast.model.flush_alerts import AlertsJson
from amfast.runtime.slices import STEP_BYTES
from amfast.template.alert_lists import AlertList
from amfast.template.floats import format_float
from amfast.template.gotime import TIME, GoTime
from amfast.template.meter import function_room, pause, spend
from amfast.template.printing import DEPTH_MAX, is_nil
from amfast.template.quoting import bytes_of, whole
from amfast.template.values import (
    ANY,
    INTS,
    STRING,
    UINTS,
    Count,
    FunctionError,
    GoKind,
    TooLongError,
    Type,
    Value,
    type_of,
)

_encode: Final = json.JSONEncoder(
    ensure_ascii=False, separators=(",", ":"), check_circular=False, allow_nan=False
).encode
_SURROGATE: Final = re.compile("[\ud800-\udfff]")
_ESCAPES: Final = [(char, f"\\u{ord(char):04x}") for char in "<>&\u2028\u2029"]
"""Go's encoder escapes these characters, and Python's does not."""
_ALL_DIGITS: Final = range(-6, 21)
"""Numbers with these decimal exponents are written without an exponent."""
_START_BYTES: Final = 1 << 18
"""Of JSON that is too long, so much is kept for a text that is cut anyway."""
_CHARS_PER_STEP: Final = 3
_STEPS_PER_PART: Final = 15
_UNCHARGED_STEPS_MAX: Final = 20_000
"""A long value is charged for in portions of this size, with a pause after each."""


def encode(value: Value) -> str:
    """Return compact JSON with sorted map keys, and with the characters of HTML escaped in strings.

    Raises FunctionError with Go's text for what JSON cannot hold (NaN, functions), and for what is too long or nested
    deeper than DEPTH_MAX.
    """
    go_type = type_of(value)
    room = function_room()
    is_long = isinstance(value, str) and len(value) > STEP_BYTES
    text = None if is_long else _simply(value, _simple(go_type))
    if text is not None and len(text) <= room:
        spend(len(text) // _CHARS_PER_STEP)
        return text
    writer = _GoJsonWriter(room)
    writer.value(value, go_type, 0)
    writer.settle()
    return writer.written.getvalue().decode()


def body(value: Value, room: int) -> bytes:
    """Return the JSON of :func:`encode` and a newline, in at most ``room`` bytes. ``bytes`` in it are JSON already."""
    writer = _GoJsonWriter(room)
    writer.value(value, ANY, 0)
    writer.written.write(b"\n")
    return writer.written.getvalue()


def stored_parts(alerts: AlertList, *, by_name: bool = False) -> Iterator[bytes] | None:
    """Return the JSON of a list of alerts in parts, as the table holds it. None if only their objects have it."""
    writer = alerts.source.stored_json(alerts.positions, by_name=by_name)
    return None if writer is None else _in_brackets(writer)


def _in_brackets(writer: AlertsJson) -> Iterator[bytes]:
    yield b"["
    while not writer.advance(STEP_BYTES):
        yield writer.take()
        pause()
    yield writer.take() + b"]"


def _simply(value: Value, simple: Simple | None) -> str | None:
    """Return the JSON from Python's fast encoder, or None if that would not be Go's."""
    if simple is None:
        return None
    text = _encode(simple(value))
    return escaped(text) if text.isascii() or _SURROGATE.search(text) is None else None


def quote(text: str) -> str:
    """Return a string in JSON; bytes that are no UTF-8 become U+FFFD."""
    quoted = escaped(_encode(text))
    if quoted.isascii():
        return quoted
    return _SURROGATE.sub("\ufffd", escaped(_encode(whole(text))))


def escaped(text: str) -> str:
    """Escape the characters in JSON that mean something in HTML or JavaScript."""
    for char, escape in _ESCAPES:
        text = text.replace(char, escape)
    return text


def number(value: float, bits: int = 64) -> str:
    """Return a number as JSON, with an exponent if it is very small or large. Raises FunctionError unless finite."""
    if not math.isfinite(value):
        raise FunctionError(f"json: unsupported value: {format_float(value, 'g', bits=bits)}")
    plain = repr(value)
    if bits == 64 and "e" not in plain:  # noqa: PLR2004 - nearly every number
        return plain.removesuffix(".0")
    exponential = format_float(value, "e", bits=bits)
    if value == 0 or int(exponential.partition("e")[2]) in _ALL_DIGITS:
        return format_float(value, "f", bits=bits)
    return exponential.replace("e-0", "e-")


class _GoJsonWriter:
    def __init__(self, room: int) -> None:
        self.written = io.BytesIO()
        self._room = room
        self._steps = 0

    def _write(self, text: str) -> None:
        self._write_bytes(text.encode())

    def _write_bytes(self, part: bytes) -> None:
        self.written.write(part)
        if self.written.tell() > self._room:
            start = self.written.getvalue()[:_START_BYTES].decode("utf-8", "ignore")
            raise TooLongError(f"the JSON is too long (at most {self._room} bytes)", start)
        self._steps += _STEPS_PER_PART + len(part) // _CHARS_PER_STEP
        if self._steps > _UNCHARGED_STEPS_MAX:
            self.settle()
            pause()

    def settle(self) -> None:
        """Charge for what was written since the last call."""
        steps, self._steps = self._steps, 0
        spend(steps)

    def value(self, value: Value, go_type: Type, depth: int) -> None:
        if type(value) is bytes:
            self._write_bytes(value)
            return
        if depth > DEPTH_MAX:
            raise FunctionError(f"values are nested too deeply for JSON (at most {DEPTH_MAX} levels)")
        if go_type.kind is GoKind.INTERFACE:
            go_type = type_of(value)
        kind = go_type.kind
        if value is None or (kind in (GoKind.SLICE, GoKind.MAP) and is_nil(value, go_type)):
            self._write("null")
        elif go_type is TIME:
            self._time(value)
        elif kind is GoKind.SLICE:
            self._slice(value, go_type, depth)
        elif kind is GoKind.MAP:
            self._map(value, go_type, depth)
        elif kind is GoKind.STRUCT:
            self._struct(value, go_type, depth)
        elif kind is GoKind.POINTER:
            self._pointer(value, go_type, depth)
        else:
            self._scalar(value, go_type)

    def _scalar(self, value: Value, go_type: Type) -> None:
        """Write a single value. A long text is written in pieces, because quoting copies it several times."""
        if go_type.kind is not GoKind.STRING or len(value) <= STEP_BYTES:
            self._write(_scalar(value, go_type))
            return
        text = whole(value)
        self._write('"')
        for start in range(0, len(text), STEP_BYTES):
            self._write(quote(text[start : start + STEP_BYTES])[1:-1])
        self._write('"')

    def _time(self, value: GoTime) -> None:
        self._write(f'"{_time_text(value)}"')

    def _pointer(self, value: Value, go_type: Type, depth: int) -> None:
        if go_type.elem is None:
            self._write("{}")  # It points to a struct without exported fields.
        else:
            self.value(value, go_type.elem, depth + 1)

    def _slice(self, value: Value, go_type: Type, depth: int) -> None:
        elem = go_type.elem
        if elem is not None and elem.kind is GoKind.UINT8:
            self._write(f'"{base64.b64encode(bytes(value)).decode()}"')
            return
        if isinstance(value, AlertList) and (parts := stored_parts(value)):
            for part in parts:
                self._write_bytes(part)
            return
        simple = None if elem is None else _simple(elem, 1)
        separator = ""
        self._write("[")
        for item in value:
            text = _simply(item, simple)
            self._write(separator + (text or ""))
            if text is None:
                self.value(item, elem or type_of(item), depth + 1)
            separator = ","
        self._write("]")

    def _map(self, value: Value, go_type: Type, depth: int) -> None:
        key_type, elem = go_type.key, go_type.elem
        if key_type is None or not (key_type.kind is GoKind.STRING or key_type.kind in INTS | UINTS):
            raise FunctionError(f"json: unsupported type: {go_type.name}")
        keys = sorted((bytes_of(str(key)), str(key), key) for key in value)
        self._object(((text, value[key], elem or type_of(value[key])) for _, text, key in keys), depth)

    def _struct(self, value: Value, go_type: Type, depth: int) -> None:
        fields = (
            (name, getattr(value, attribute), declared) for name, attribute, declared in _shown(go_type)
        )
        self._object(fields, depth)

    def _object(self, fields: Iterable[tuple[str, Value, Type]], depth: int) -> None:
        self._write("{")
        for position, (name, field_value, go_type) in enumerate(fields):
            separator = "," if position else ""
            self._write(separator + quote(name) + ":")
            self.value(field_value, go_type, depth + 1)
        self._write("}")


def _time_text(value: GoTime) -> str:
    try:
        return value.rfc3339("Time.MarshalJSON")
    except FunctionError as error:
        raise FunctionError(f"json: error calling MarshalJSON for type {TIME}: {error}") from None


Simple = Callable[[Value], Any]
_SIMPLE_DEPTH_MAX: Final = 5


@lru_cache(64)
def _simple(go_type: Type, depth: int = 0) -> Simple | None:  # noqa: PLR0911 - a case for each kind
    """Return a function that prepares a value for Python's fast encoder, or None if its output would not be Go's.

    This works for strings and times, and for lists, maps and structs of them, such as an alert. A list of alerts may be
    of any length, and so is written one by one.
    """
    if go_type is STRING or go_type is TIME:
        return str if go_type is STRING else _time_text
    if depth > _SIMPLE_DEPTH_MAX:
        return None
    if go_type.kind is GoKind.STRUCT:
        return _simple_struct(go_type, depth)
    inner = None if go_type.elem is None else _simple(go_type.elem, depth + 1)
    match go_type.kind:
        case GoKind.SLICE if go_type.elem is STRING:
            return lambda value: None if is_nil(value, go_type) else list(value)
        case GoKind.MAP if go_type.key is go_type.elem is STRING:

            def in_order(pairs: Value) -> dict[str, str] | None:
                if is_nil(pairs, go_type):
                    return None
                return {key: pairs[key] for key in sorted(pairs)}

            return in_order
        case GoKind.POINTER if depth == 0:
            return inner
    return None


def _simple_struct(go_type: Type, depth: int) -> Simple | None:
    shown = _shown(go_type)
    fields = [
        (name, attribute, simple)
        for name, attribute, declared in shown
        if (simple := _simple(declared, depth + 1)) is not None
    ]
    if len(fields) < len(shown):
        return None
    return lambda value: {name: simple(getattr(value, attribute)) for name, attribute, simple in fields}


@lru_cache(64)
def _shown(go_type: Type) -> tuple[tuple[str, str, Type], ...]:
    """Return the fields of a struct that JSON shows: name, attribute and type of each."""
    return tuple(
        (field.json or field.name, field.attribute, field.type)
        for field in go_type.fields
        if field.json != "-" and field.name[:1].isupper()
    )


def _scalar(value: Value, go_type: Type) -> str:
    kind = go_type.kind
    if kind is GoKind.STRING:
        return quote(value)
    if kind is GoKind.BOOL:
        return "true" if value else "false"
    if kind in INTS or kind in UINTS:
        return str(Count.printed(value))
    if kind in (GoKind.FLOAT32, GoKind.FLOAT64):
        return number(value, 32 if kind is GoKind.FLOAT32 else 64)
    raise FunctionError(f"json: unsupported type: {go_type.name}")
