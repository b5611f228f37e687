# cython: freethreading_compatible=True
"""Hashes of label sets: the fingerprint that names an alert and the hash that a log entry keeps of it."""

from cpython.unicode cimport PyUnicode_AsUTF8AndSize
from libc.stdint cimport uint8_t, uint64_t

from amfast._ext.codec.fnv cimport FNV_START, fnv_part

from xxhash import xxh64_intdigest

cdef enum:
    SEPARATOR = 0xFF


cdef inline uint64_t _with_text(uint64_t state, str text) except? 0:
    cdef Py_ssize_t size
    cdef const uint8_t* data = <const uint8_t*>PyUnicode_AsUTF8AndSize(text, &size)
    return fnv_part(state, data, size)


def label_fingerprint(labels):
    cdef uint64_t state = FNV_START
    for name, value in labels.items():
        state = _with_text(state, <str?>name)
        state = _with_text(state, <str?>value)
    return state


def alert_hash(labels):
    cdef bytearray joined = bytearray()
    for name, value in labels.items():
        joined += (<str?>name).encode()
        joined.append(SEPARATOR)
        joined += (<str?>value).encode()
        joined.append(SEPARATOR)
    return xxh64_intdigest(bytes(joined))
