# Regular expressions that have no text to find them by.

from libc.stdint cimport uint8_t, uint32_t, uint64_t

from amfast._ext.matching.glushkov cimport SYMBOLS, Charset
from amfast._ext.containers.slots cimport Slots

cdef struct Program:
    uint64_t last  # positions at which a text may end
    uint64_t* follow  # by position, what may come next
    uint32_t* charsets  # by position, the number of what stands there

cdef struct State:
    # What is known of a text up to some place: which expressions may still match, and where each of them is.
    uint32_t size
    uint32_t tag
    uint32_t matching_size
    uint64_t* positions
    uint32_t* numbers  # of the expressions
    uint32_t* matching  # of those that match if the text ends here
    uint32_t* next  # by kind of symbol, the state behind it


cdef class RegexSet:
    cdef Program** programs  # by the number of the expression, NULL where there is none
    cdef uint32_t room, count
    cdef Charset* charsets
    cdef uint32_t charsets_size, charsets_room
    cdef uint8_t[SYMBOLS] kinds  # symbols of one kind are in the same sets
    cdef uint32_t kinds_size
    cdef State** states
    cdef uint32_t states_size, states_room
    cdef uint32_t first  # the state before any character
    cdef uint32_t round  # how often the states were forgotten
    cdef size_t states_bytes
    cdef Slots slots
    cdef uint64_t* positions  # of a state that is being made
    cdef uint32_t* numbers
    cdef uint32_t* matching
    cdef uint32_t matching_size

    cpdef bint add(self, uint32_t number, str text) except -1
    cpdef int remove(self, uint32_t number) except -1
    cdef int collect(self, const uint8_t* at, size_t size, list found) except -1
    cdef bint rules_out(self, const uint8_t* at, size_t size) noexcept
    cdef int _make_room(self, uint32_t size) except -1
    cdef uint32_t _charset(self, const Charset* charset) except? 0xFFFFFFFFU
    cdef void _split_kinds(self, const Charset* charset) noexcept
    cdef void _forget_states(self) noexcept
    cdef uint32_t _first_state(self) except? 0xFFFFFFFFU
    cdef uint32_t _note(self, uint32_t size, uint32_t number, uint64_t positions) noexcept
    cdef uint32_t _behind(self, State* state, int symbol) noexcept
    cdef uint32_t _state(self, uint32_t size) except? 0xFFFFFFFFU
