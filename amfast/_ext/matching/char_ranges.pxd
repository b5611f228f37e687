# Sets of characters as ranges, for whoever reads regular expressions.

from libc.stdint cimport int32_t, uint8_t

cdef enum:
    CHAR_MAX = 0x10FFFF

cdef struct Range:
    int32_t first
    int32_t last

cdef struct Ranges:
    Range* at
    size_t size, room
    bint is_out_of_memory


cdef void add_range(Ranges* ranges, int32_t first, int32_t last) noexcept nogil
cdef void add_cases(Ranges* ranges) noexcept nogil
cdef void sort_ranges(Ranges* ranges) noexcept nogil
cdef void negate_ranges(Ranges* ranges) noexcept nogil
cdef bint add_named(Ranges* ranges, const uint8_t* name, size_t size) noexcept nogil
cdef bint add_property(Ranges* ranges, const uint8_t* name, size_t size, bint* has_cases) noexcept nogil
