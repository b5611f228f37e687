"""Turns the values that members send each other into MessagePack, and checks what comes against its declared type.

What travels is a ``msgspec.Struct``, whose fields go by name, so that a reader ignores those that it does not know.
A ``NamedTuple`` would go by position. Bounds are part of a type, and ``__post_init__`` has the rules between fields.
"""

import json
from typing import Annotated

import msgpack
import msgspec
from msgspec import Meta, Struct

Int64 = Annotated[int, Meta(ge=-(1 << 63), le=(1 << 63) - 1)]
Natural = Annotated[int, Meta(ge=0, le=(1 << 63) - 1)]


class Nothing(Struct, frozen=True):
    """A request or an answer without fields."""


def pack(value: object) -> bytes:
    """Write a value. Half a surrogate pair, as in the name of a file that is no UTF-8, becomes a question mark."""
    data: bytes = msgpack.packb(msgspec.to_builtins(value, builtin_types=(bytes,)), unicode_errors="replace")
    return data


def unpack[T](data: bytes, declared: type[T]) -> T:
    """Read foreign bytes as a value of a type. Raises ValueError."""
    try:
        # Unpacking makes room for as many items as an array claims to have. Skipping shows that they are there.
        trial = msgpack.Unpacker(max_buffer_size=len(data))
        trial.feed(data)
        trial.skip()
    except msgpack.OutOfData:
        raise ValueError("the data is cut off") from None
    return msgspec.convert(msgpack.unpackb(data), declared, builtin_types=(bytes,))


def check_json(value: object) -> None:
    """Raise TypeError or ValueError if an untyped part of a value has what JSON lacks, such as bytes."""
    json.dumps(value, allow_nan=False)
