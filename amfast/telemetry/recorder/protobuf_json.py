"""Writes messages as JSON, by protobuf's mapping, or in binary form.

A message is a ``dict`` with the names of the JSON. Times and durations are nanoseconds, enumerations the names of their
values. Missing fields, and scalars that are zero, are left out in both forms.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any, Final, NamedTuple, Protocol

from amfast.model.labels import Labels
from amfast.model.timestamp import NS, ZERO_NS, Time, format_nano

Tree = Mapping[str, Any]
"""The values of a message by JSON name."""

_END_NS: Final = 253_402_300_800 * NS
"""This is the start of the year 10000. The JSON mapping has only earlier times."""
_VARINT: Final = 0
_BYTES: Final = 2
_U64: Final = (1 << 64) - 1
_encoder = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), check_circular=False)


class ProtoKind(Protocol):
    """The type of a field."""

    @property
    def wire(self) -> int:
        """Return the protobuf wire type."""
        ...

    def is_missing(self, value: Any) -> bool:  # noqa: ANN401 - whatever the kind holds
        """Return whether a value is left out."""
        ...

    def json_value(self, value: Any) -> Any:  # noqa: ANN401
        """Return the value in JSON. Raises ValueError."""
        ...

    def binary(self, value: Any) -> bytes:  # noqa: ANN401
        """Return the value in binary form, without tag and length. Raises ValueError."""
        ...


class _Scalar:
    """A text, a boolean, or a number: of 32 bits, or with ``quoted`` of 64."""

    def __init__(self, *, quoted: bool = False, is_text: bool = False) -> None:
        self._quoted = quoted
        self.wire = _BYTES if is_text else _VARINT

    def is_missing(self, value: Any) -> bool:  # noqa: ANN401
        return not value

    def json_value(self, value: Any) -> Any:  # noqa: ANN401
        return str(value) if self._quoted else value

    def binary(self, value: Any) -> bytes:  # noqa: ANN401
        return value.encode() if isinstance(value, str) else varint(value)


class _Moment:
    """A protobuf ``Timestamp``, or with ``is_span`` a ``Duration``."""

    wire = _BYTES

    def __init__(self, *, is_span: bool) -> None:
        self._is_span = is_span

    def is_missing(self, _value: Any) -> bool:  # noqa: ANN401
        return False

    def json_value(self, value: int) -> str:
        seconds, ns = divmod(value, NS)
        if self._is_span:
            return f"{seconds}{_fraction(ns)}s"
        if not ZERO_NS <= value < _END_NS:
            raise ValueError("a time lies outside the years 1 to 9999")
        return f"{format_nano(Time(seconds * NS))[:-1]}{_fraction(ns)}Z"

    def binary(self, value: int) -> bytes:
        seconds, ns = divmod(value, NS)
        seconds_field = b"\x08" + varint(seconds) if seconds else b""
        ns_field = b"\x10" + varint(ns) if ns else b""
        return seconds_field + ns_field


class Enumeration:
    """The names of an enumeration in the order of their numbers. The first one is left out."""

    wire = _VARINT

    def __init__(self, *names: str) -> None:
        self._numbers = {name: number for number, name in enumerate(names)}

    def is_missing(self, value: str) -> bool:
        return not self._numbers[value]

    def json_value(self, value: str) -> str:
        return value

    def binary(self, value: str) -> bytes:
        return varint(self._numbers[value])


class _LabelSet:
    """Labels as a list of name and value pairs. They are frequent, and this is faster than a ``ProtoMessage``."""

    wire = _BYTES

    def is_missing(self, _value: Labels) -> bool:
        return False

    def json_value(self, value: Labels) -> dict[str, Any]:
        if not value:
            return {}
        return {"labels": [_pair(key, text) for key, text in value.items()]}

    def binary(self, value: Labels) -> bytes:
        out = bytearray()
        for key, text in value.items():
            pair = bytearray()
            for number, part in ((1, key), (2, text)):
                if part:
                    _put(pair, number, _BYTES, part.encode())
            _put(out, 1, _BYTES, pair)
        return bytes(out)


class _Map:
    """A map of texts. In binary form each entry is a field of its own, which ``binary`` gets as a pair."""

    wire = _BYTES

    def is_missing(self, value: Labels) -> bool:
        return not value

    def json_value(self, value: Labels) -> dict[str, str]:
        return dict(sorted(value.items()))

    def binary(self, value: tuple[str, str]) -> bytes:
        out = bytearray()
        for number, text in enumerate(value, 1):
            _put(out, number, _BYTES, text.encode())
        return bytes(out)


def _pair(key: str, value: str) -> dict[str, str]:
    if key and value:
        return {"key": key, "value": value}
    return {name: text for name, text in (("key", key), ("value", value)) if text}


class ProtoField(NamedTuple):
    """One field of a message."""

    number: int
    name: str
    kind: ProtoKind
    is_list: bool = False


class ProtoMessage:
    """The fields of a message, in the order in which they are written."""

    wire = _BYTES

    def __init__(self, *fields: ProtoField) -> None:
        self._fields = fields

    def is_missing(self, _value: Tree) -> bool:
        return False

    def json_value(self, value: Tree) -> dict[str, Any]:
        written = {}
        for _, name, kind, is_list in self._fields:
            content = value.get(name)
            if content is None:
                continue
            if is_list:
                if content:
                    written[name] = [kind.json_value(element) for element in content]
            elif not kind.is_missing(content):
                written[name] = kind.json_value(content)
        return written

    def binary(self, value: Tree) -> bytes:
        out = bytearray()
        for number, name, kind, is_list in self._fields:
            content = value.get(name)
            if content is None:
                continue
            if is_list and kind.wire == _VARINT:
                if content:
                    _put(out, number, _BYTES, b"".join(map(kind.binary, content)))
                continue
            if is_list:
                elements = content
            elif kind is MAP:
                elements = sorted(content.items())
            else:
                elements = (content,)
            for element in elements:
                if is_list or not kind.is_missing(element):
                    _put(out, number, kind.wire, kind.binary(element))
        return bytes(out)


TEXT: Final = _Scalar(is_text=True)
BOOL: Final = _Scalar()
UINT32: Final = _Scalar()
INT64: Final = _Scalar(quoted=True)
LABELS: Final = _LabelSet()
MAP: Final = _Map()
TIME: Final = _Moment(is_span=False)
DURATION: Final = _Moment(is_span=True)


def as_json(message: ProtoMessage, value: Tree) -> bytes:
    """Return one line of JSON. Raises ValueError for values that the mapping does not have."""
    return _encoder.encode(message.json_value(value)).encode()


def varint(value: int) -> bytes:
    """Encode a number of up to 64 bits as a varint, a negative one in two's complement."""
    value &= _U64
    out = bytearray()
    while value > 0x7F:  # noqa: PLR2004 - seven bits a byte
        out.append(value & 0x7F | 0x80)
        value >>= 7
    out.append(value)
    return bytes(out)


def _put(out: bytearray, number: int, wire: int, value: bytes | bytearray) -> None:
    out += varint(number << 3 | wire)
    if wire == _BYTES:
        out += varint(len(value))
    out += value


def _fraction(ns: int) -> str:
    """Return the fraction of a second with 3, 6 or 9 digits; empty for whole seconds."""
    if not ns:
        return ""
    digits = f"{ns:09d}"
    while digits.endswith("000"):
        digits = digits[:-3]
    return f".{digits}"
