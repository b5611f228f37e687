from libc.stdint cimport uint8_t, uint16_t, uint32_t

cdef enum:
    LZW_BROKEN = -1
    LZW_NO_ROOM = -2
    CODES = 4096

cdef Py_ssize_t lzw_encode(const uint8_t* source, Py_ssize_t size, uint8_t* out, Py_ssize_t room) noexcept nogil
cdef Py_ssize_t lzw_decode(const uint8_t* source, Py_ssize_t size, uint8_t* out, Py_ssize_t room) noexcept nogil

cdef bytes copied(const uint8_t* source, Py_ssize_t size)

cdef class Inflater:
    cdef uint16_t prefixes[CODES]  # a code stands for the expansion of its prefix, and its suffix
    cdef uint8_t suffixes[CODES]
    cdef uint16_t lengths[CODES]
    cdef uint32_t bits, high
    cdef int held, width
    cdef int previous  # the code that the next entry extends; -1 for none
    cdef uint8_t first  # the first byte of its expansion
    cdef bint has_ended
    cdef int inflate(self, bytearray packed, bytearray out, Py_ssize_t size) except -1
    cdef void _clear(self) noexcept
    cdef Py_ssize_t _expand(self, uint32_t code, uint8_t* out) noexcept
