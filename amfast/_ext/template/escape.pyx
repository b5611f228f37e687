# cython: freethreading_compatible=True
"""Escapes texts for queries, forms and mails."""

from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize, PyBytes_GET_SIZE
from cpython.unicode cimport PyUnicode_1BYTE_DATA, PyUnicode_New
from libc.stdint cimport uint8_t


cdef extern from *:
    """
    #include <stdint.h>
    #include <string.h>
    static const uint8_t amf_stays[256] = {
        ['-'] = 1, ['.'] = 1, ['_'] = 1, ['~'] = 1, [' '] = 1,
        ['0'] = 1, 1, 1, 1, 1, 1, 1, 1, 1, 1,
        ['A'] = 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1,
        ['a'] = 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1};
    static inline int amf_is_plain(uint8_t byte) {
        return (byte >= ' ' && byte <= '~' && byte != '=') || byte == '\\t';
    }
    /* Copies what is plain, eight bytes at a time, and gives the length. Each step finds at least the first byte that
       is not; tabs are rare enough to be left to the caller. */
    static inline Py_ssize_t amf_copy_plain(uint8_t *to, const uint8_t *from, Py_ssize_t most) {
        const uint64_t low = 0x0101010101010101u, high = 0x8080808080808080u;
        Py_ssize_t i = 0;
        for (; i + 8 <= most; i += 8) {
            uint64_t word, equals;
            memcpy(&word, from + i, 8);
            equals = word ^ low * '=';
            if (((word - low * ' ') | (word + low) | (equals - low) | word) & high) break;
            memcpy(to + i, &word, 8);
        }
        for (; i < most && amf_is_plain(from[i]); i++) to[i] = from[i];
        return i;
    }
    """
    const uint8_t amf_stays[256]
    bint amf_is_plain(uint8_t byte) nogil
    Py_ssize_t amf_copy_plain(uint8_t* to, const uint8_t* source, Py_ssize_t most) nogil

cdef enum:
    LINE_BYTES = 76  # the longest line of quoted-printable, including the mark of a soft break

cdef const char* HEXADECIMAL = "0123456789ABCDEF"


cdef inline uint8_t* put_code(uint8_t* at, uint8_t mark, uint8_t byte) noexcept nogil:
    at[0], at[1], at[2] = mark, HEXADECIMAL[byte >> 4], HEXADECIMAL[byte & 15]
    return at + 3


def query_escaped(bytes text not None):
    cdef const uint8_t* source = <const uint8_t*>PyBytes_AS_STRING(text)
    cdef Py_ssize_t size = PyBytes_GET_SIZE(text)
    cdef Py_ssize_t i, room = size
    for i in range(size):
        room += 2 * (not amf_stays[source[i]])
    cdef str written = PyUnicode_New(room, 127)
    cdef uint8_t* at = <uint8_t*>PyUnicode_1BYTE_DATA(written)
    for i in range(size):
        if not amf_stays[source[i]]:
            at = put_code(at, c"%", source[i])
            continue
        at[0] = c"+" if source[i] == c" " else source[i]
        at += 1
    return written


cdef inline int digit_of(uint8_t byte) noexcept nogil:
    if c"0" <= byte <= c"9":
        return byte - c"0"
    byte |= 32
    return byte - c"a" + 10 if c"a" <= byte <= c"f" else -1


def query_unescaped(bytes text not None):
    cdef const uint8_t* source = <const uint8_t*>PyBytes_AS_STRING(text)
    cdef Py_ssize_t i = 0, at = 0, size = PyBytes_GET_SIZE(text)
    cdef bytes written = PyBytes_FromStringAndSize(NULL, size)
    cdef uint8_t* to = <uint8_t*>PyBytes_AS_STRING(written)
    while i < size:
        if source[i] != c"%":
            to[at] = c" " if source[i] == c"+" else source[i]
            i += 1
        elif i + 2 < size and digit_of(source[i + 1]) >= 0 and digit_of(source[i + 2]) >= 0:
            to[at] = digit_of(source[i + 1]) << 4 | digit_of(source[i + 2])
            i += 3
        else:
            raise ValueError(text[i : i + 3])
        at += 1
    return written[:at]


def quoted_printable(bytes text not None):
    cdef const uint8_t* source = <const uint8_t*>PyBytes_AS_STRING(text)
    cdef Py_ssize_t i = 0, stop, run, size = PyBytes_GET_SIZE(text)
    cdef bytes written = PyBytes_FromStringAndSize(NULL, 3 * size + 3 * (3 * size // (LINE_BYTES - 4) + 1))
    cdef uint8_t* start = <uint8_t*>PyBytes_AS_STRING(written)
    cdef uint8_t* at = start
    cdef int line = 0  # bytes in it so far
    cdef uint8_t byte
    cdef bint ends
    while i < size:
        if line or source[i] != c".":  # most bytes need no escape
            stop = min(i + LINE_BYTES - 1 - line, size - 1)
            run = amf_copy_plain(at, source + i, stop - i)
            at += run
            i += run
            line += run
        byte = source[i]
        i += 1
        if byte == c"\n":
            if at > start and ((at - 1)[0] == c" " or (at - 1)[0] == c"\t"):
                at = put_code(at - 1, c"=", (at - 1)[0])
            at[0], at[1] = c"\r", c"\n"
            at += 2
            line = 0
            continue
        ends = i == size or source[i] == c"\n"  # at the end of the line or of the text
        if (
            not amf_is_plain(byte) or (i == size and (byte == c" " or byte == c"\t"))
            or (byte == c"." and line == 0 and (ends or source[i] == 0))
        ):
            if line + 3 >= LINE_BYTES:
                at[0], at[1], at[2] = c"=", c"\r", c"\n"
                at += 3
                line = 0
            at = put_code(at, c"=", byte)
            line += 3
            continue
        if line + 1 >= LINE_BYTES and not ends:
            at[0], at[1], at[2] = c"=", c"\r", c"\n"
            at += 3
            line = 0
        at[0] = byte
        at += 1
        line += 1
    return written[: at - start]
