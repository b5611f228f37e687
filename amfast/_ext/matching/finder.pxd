# Many expressions at once, for the index over matchers.

from libc.stdint cimport uint8_t, uint32_t, uint64_t

from amfast._ext.matching.regex_set cimport RegexSet
from amfast._ext.containers.slots cimport Slots

cdef enum:
    MIDDLE = 128  # ways to file a piece, from here on by its length; what is below is for those at the edges
    WIDTH_MAX = 8
    WIDTHS = 6
    GLANCE_BYTES = 256  # of the longest value that may be ruled out at once

cdef struct Entry:
    uint64_t hash  # of the piece; for one of the middle its bytes
    uint32_t tag
    uint32_t way  # which kind of piece, and how long it is
    uint32_t expression
    uint32_t glob  # which one of the expression
    uint32_t next  # of the same expression, or of those that are free
    uint32_t before, behind  # others with the same tag, of which the slots know the first
    uint32_t tried  # of the first with its tag: in which round all of them were last considered


cdef class Finder:
    cdef Slots slots
    cdef Entry* entries
    cdef uint32_t entries_size, entries_room, free_entry
    cdef uint32_t filed  # entries that are in use
    cdef uint64_t* marks  # a bit for the highest bits of each tag, as most places of a value have no entry
    cdef uint32_t marks_shift, marked
    cdef uint32_t[MIDDLE + WIDTH_MAX + 1] used  # how many entries there are of each way
    cdef uint64_t[WIDTHS] masks  # for the bytes of a piece among the next eight
    cdef uint32_t* first  # by the number of an expression, its entries
    cdef uint32_t* seen  # in which round it was looked at last
    cdef uint32_t round, room
    cdef uint32_t comparisons  # that may still be made in this round; what is beyond them is left to try
    cdef list keys, globs, tests, free_numbers
    cdef dict numbers, always, known
    cdef RegexSet without_text  # or with none but what many others have

    cpdef add(self, key, list globs, test, str text=*)
    cdef uint32_t _crowd_of(self, uint32_t number) except? 0xFFFFFFFFU
    cdef int _make_room(self, uint32_t size) except -1
    cpdef remove(self, key)
    cdef void _forget_entries(self, uint32_t number) noexcept
    cdef uint32_t _file(self, uint32_t number, uint32_t which) except? 0xFFFFFFFFU
    cdef uint32_t _choose(
        self, const uint8_t* text, size_t size, uint32_t few, uint32_t* way, uint64_t* hash
    ) noexcept
    cdef void _offer(self, uint64_t hash, uint32_t way, uint32_t* fewest, uint32_t* best, uint64_t* its) noexcept
    cdef uint32_t _place_of(self, uint32_t tag) noexcept
    cdef int _add_entry(self, uint32_t number, uint32_t which, uint32_t way, uint64_t hash) except -1
    cdef int _mark(self, uint32_t tag) except -1
    cdef void _set_mark(self, uint32_t tag) noexcept nogil
    cpdef tuple matching(self, str value)
    cdef int remember(self, name, found) except -1
    cpdef bint rules_out(self, bytes text) except -1
    cpdef tuple candidates(self, str value)
    cdef tuple _search(self, str value)
    cdef list _look_for_pieces(self, bytes text, bint compares, list to_try)
    cdef int _look_through(self, const uint8_t* folded, size_t size, bytes text, list found, list to_try) except -1
    cdef int _look_through_long(
        self, int i, const uint8_t* folded, size_t size, bytes text, list found, list to_try
    ) except -1
    cdef int _look_up(self, uint64_t hash, uint32_t way, bytes text, list found, list to_try) except -1
    cdef int _consider(self, Entry* entry, bytes text, list found, list to_try) except -1
