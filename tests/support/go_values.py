"""Makes Go values from the descriptions that ``tests/conformance/printf`` writes, with the types of its program."""

import struct
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, ClassVar

from amfast.model.duration import format_go_duration
from amfast.template import values
from amfast.template.quoting import text_of, valid
from amfast.template.values import (
    Function,
    GoKind,
    Integer,
    StructField,
    Type,
    TypedMap,
    TypedSlice,
    TypedString,
)

FLOAT_MAP = Type("map[int]float64", GoKind.MAP, key=values.INT, elem=values.FLOAT64)
LABEL = Type("main.Label", GoKind.STRING)


def _string(call: Callable[[Any], str]) -> dict[str, Function]:
    return {"String": Function("String", (), values.STRING, call)}


LOUD = Type("main.Loud", GoKind.STRING, methods=_string(lambda text: valid(text).upper() + "!"))
COLOUR = Type("main.Colour", GoKind.INT, methods=_string(lambda number: f"colour-{int(number)}"))
DURATION = Type("time.Duration", GoKind.INT64, methods=_string(format_go_duration))
TAGS = Type("main.Tags", GoKind.MAP, key=values.STRING, elem=values.STRING)
PAIR = Type(
    "main.Pair",
    GoKind.STRUCT,
    fields=(StructField("Name", values.STRING, "name"), StructField("Value", values.STRING, "value")),
)
SONG = Type("main.Song", GoKind.STRUCT, fields=(StructField("Title", LOUD, "title", "called"),))
BOX = Type(
    "main.Box",
    GoKind.STRUCT,
    fields=(
        StructField("Count", values.INT, "count"),
        StructField("Any", values.ANY, "any"),
        StructField("Pair", PAIR, "pair"),
        StructField("Names", values.STRINGS, "names"),
        StructField("Ptr", Type("*main.Pair", GoKind.POINTER, elem=PAIR), "ptr"),
    ),
)


@dataclass
class Pair:
    name: str
    value: str
    go_type: ClassVar[Type] = PAIR


@dataclass
class Song:
    title: str
    go_type: ClassVar[Type] = SONG


@dataclass
class Box:
    count: int
    any: Any
    pair: Pair
    names: TypedSlice
    ptr: None = None
    go_type: Type = field(default=BOX)


def go_string(text: str) -> str:
    """The string whose bytes are the characters of ``text``."""
    return text_of(text.encode("latin-1"))


def number(bits: str) -> float:
    """The number of 64 bits in hexadecimal."""
    return float(struct.unpack(">d", int(bits, 16).to_bytes(8, "big"))[0])


def _strings(items: list[str] | None) -> TypedSlice:
    return TypedSlice([go_string(item) for item in items or ()], values.STRINGS, nil=items is None)


def _box(parts: list[Any], go_type: Type) -> Box:
    count, inner, pair, names = parts
    return Box(
        int(count),
        value(inner),
        Pair(go_string(pair[0]), go_string(pair[1])),
        _strings(names),
        go_type=go_type,
    )


_READERS: dict[str, Callable[[Any], Any]] = {
    "nil": lambda _: None,
    "bool": bool,
    "int": int,
    "uint64": lambda text: Integer(int(text), values.UINT64),
    "uint8": lambda text: Integer(int(text), values.UINT8),
    "float64": number,
    "complex128": lambda parts: complex(number(parts[0]), number(parts[1])),
    "string": go_string,
    "[]uint8": lambda text: TypedSlice(text.encode("latin-1"), values.BYTES),
    "main.Colour": lambda text: Integer(int(text), COLOUR),
    "main.Loud": lambda text: TypedString(go_string(text), LOUD),
    "main.Label": lambda text: TypedString(go_string(text), LABEL),
    "time.Duration": lambda text: Integer(int(text), DURATION),
    "[]interface {}": lambda items: [value(item) for item in items],
    "map[string]interface {}": lambda items: {go_string(key): value(item) for key, item in items.items()},
    "[]string": _strings,
    "main.Tags": lambda items: TypedMap(
        {go_string(key): go_string(item) for key, item in (items or {}).items()}, TAGS, nil=items is None
    ),
    "map[int]float64": lambda items: TypedMap(
        {int(key): number(item) for key, item in items.items()}, FLOAT_MAP
    ),
    "main.Song": lambda text: Song(go_string(text)),
    "main.Box": lambda parts: _box(parts, BOX),
    "*main.Box": lambda parts: _box(parts, Type("*main.Box", GoKind.POINTER, elem=BOX)),
}


def value(description: list[Any]) -> Any:
    """The value of a pair of a type's name and what there is to know."""
    name, rest = description
    return _READERS[name](rest)
