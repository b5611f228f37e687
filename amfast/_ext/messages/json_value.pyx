# cython: freethreading_compatible=True
"""Encodes Python values as JSON, as Go does."""

from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize, PyBytes_GET_SIZE
from cpython.unicode cimport PyUnicode_AsUTF8AndSize
from libc.math cimport isfinite
from libc.stdint cimport uint8_t
from libc.stdlib cimport free

from amfast._ext.codec.json_text cimport json_size, write_json
from amfast._ext.messages.message cimport Text, reserve
from amfast._ext.alerts.pieces cimport put


cdef enum:
    # Python would let C code recurse as far as its stack allows.
    DEPTH_MAX = 1000


cdef int write_bytes(Text* text, bytes written) except -1:
    cdef size_t size = PyBytes_GET_SIZE(written)
    reserve(text, size)
    put(text.bytes + text.size, PyBytes_AS_STRING(written), size)
    text.size += size
    return 0


cdef int write_text(Text* text, str source, quote) except -1:
    cdef Py_ssize_t size
    cdef const uint8_t* bytes
    cdef size_t json
    cdef uint8_t* at
    try:
        bytes = <const uint8_t*>PyUnicode_AsUTF8AndSize(source, &size)
    except UnicodeEncodeError:
        return write_bytes(text, quote(source))
    json = json_size(bytes, size)
    reserve(text, json + 2)
    at = text.bytes + text.size
    at[0] = c'"'
    write_json(at + 1, bytes, size, json)[0] = c'"'
    text.size += json + 2
    return 0


cdef int write_value(Text* text, value, quote, int depth) except -1:
    cdef bint follows = False
    if isinstance(value, str):
        return write_text(text, value if type(value) is str else str(value), quote)
    if value is None:
        return write_bytes(text, b"null")
    if value is True or value is False:
        return write_bytes(text, b"true" if value else b"false")
    if isinstance(value, int):
        return write_bytes(text, int.__repr__(value).encode())
    if isinstance(value, float):
        if not isfinite(value):
            raise ValueError(f"JSON has no {value}")
        return write_bytes(text, float.__repr__(value).encode())
    if type(value) is bytes:
        return write_bytes(text, value)
    if depth == DEPTH_MAX:
        raise RecursionError("maximum recursion depth exceeded while writing JSON")
    if isinstance(value, dict):
        write_bytes(text, b"{")
        for name, field in (<dict>value).items():
            if follows:
                write_bytes(text, b",")
            write_text(text, name, quote)
            write_bytes(text, b":")
            write_value(text, field, quote, depth + 1)
            follows = True
        return write_bytes(text, b"}")
    if not isinstance(value, (list, tuple)):
        raise TypeError(f"JSON has no {type(value).__name__}")
    write_bytes(text, b"[")
    for element in value:
        if follows:
            write_bytes(text, b",")
        write_value(text, element, quote, depth + 1)
        follows = True
    return write_bytes(text, b"]")


def json_value(value, quote):
    cdef Text text
    text.bytes = NULL
    text.size = text.room = 0
    try:
        write_value(&text, value, quote, 0)
        return PyBytes_FromStringAndSize(<const char*>text.bytes, text.size)
    finally:
        free(text.bytes)
