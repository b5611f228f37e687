"""The bodies of gossip messages, written and read by the codec of the node.

A body is named by the type byte of its message; 14 is one node entry of a push/pull. Text and byte fields are
``bytes``, or None for nil.
"""

from collections.abc import Mapping

from tests.models.bodies import SHAPES
from tests.support.compiled import compiled

TEXTS = ("Node", "SourceAddr", "SourceNode", "Target", "Payload", "From", "Addr", "Meta", "Vsn", "Error",
         "Name", "Buf")  # fmt: skip
NUMBERS = ("SeqNo", "SourcePort", "Port", "Nack", "Incarnation", "Nodes", "UserStateLen", "Join", "State",
           "UserMsgLen", "Algo")  # fmt: skip
"""The names of the fields, in the order in which the codec numbers them."""

_codec = compiled(
    "calls_wire",
    """
from libc.stdint cimport uint8_t
from amfast._ext.gossip.wire cimport WHOLE, Fields, Reader, clear, decode, encode, slice_of
from amfast._ext.gossip.wire import RemoteError

def write(int shape, texts, numbers):
    cdef Fields fields
    cdef bytearray out = bytearray(2048 + sum([len(text) for text in texts if text is not None]))
    cdef uint8_t* start = out
    clear(&fields)
    for i, text in enumerate(texts):
        if text is not None:
            fields.text[i] = slice_of(<const char*>text, len(text))
    for i, number in enumerate(numbers):
        fields.number[i] = number
    return bytes(out[:encode(shape, &fields, start) - start])

def read(int shape, bytes data not None):
    cdef Fields fields
    cdef Reader reader
    cdef const uint8_t* start = data
    reader.at, reader.end = start, start + len(data)
    if decode(shape, &reader, &fields) != WHOLE:
        raise RemoteError("the message body is cut off or malformed")
    texts = [None if text.data == NULL else text.data[:text.size] for text in fields.text]
    return texts, [number for number in fields.number], reader.at - start
""",
)


def encode_body(shape: int, fields: Mapping[str, bytes | int | None]) -> bytes:
    """The body with these fields; fields left out are nil, zero or false."""
    written: bytes = _codec.write(
        shape, [fields.get(name) for name in TEXTS], [fields.get(name) or 0 for name in NUMBERS]
    )
    return written


def decode_body(shape: int, data: bytes) -> tuple[dict[str, bytes | int | None], int]:
    """Every field of the body that ``data`` begins with, and how many bytes it took.

    Raises RemoteError if the bytes are cut off or are not such a body.
    """
    texts, numbers, size = _codec.read(shape, data)
    values = dict(zip(TEXTS + NUMBERS, texts + numbers, strict=True))
    return {name: values[name] for name in SHAPES.get(shape, ())}, size
