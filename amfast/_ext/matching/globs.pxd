# Globs, for whoever looks for many of them at once.

from libc.stdint cimport uint8_t

cdef enum:
    MANY = 0xFF  # any characters but newlines, also none; bytes that no UTF-8 has
    ONE = 0xFE  # any one character but a newline
    AT_ONCE = 1024  # characters of a value that is compared without a thought of how long it takes


cdef bint glob_matches(const uint8_t* glob, const uint8_t* glob_end, const uint8_t* at, const uint8_t* end) noexcept nogil
cdef bytes utf8_of(str value)
cdef bint any_of(list globs, bytes text) except -1
