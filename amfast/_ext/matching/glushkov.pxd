# The positions of a regular expression, for whoever looks for many expressions at once.

from libc.stdint cimport uint64_t

cdef extern from *:
    int __builtin_ctzll(unsigned long long value) nogil

cdef enum:
    OTHER = 128  # the symbol that stands for any character that is not ASCII
    SYMBOLS = 129
    PATTERN_BYTES_MAX = 1024  # longer ones have some text, or not much to do with most values
    POSITIONS = 64  # the first one is the start, the last one stands for all that there is no room for

cdef struct Charset:
    uint64_t[3] bits  # by symbol

cdef struct Automaton:
    uint64_t[POSITIONS] follow  # which positions may come next
    Charset[POSITIONS] charsets  # what stands at a position
    uint64_t last  # positions at which the text may end
    int size
    bint is_exact  # takes no text in ASCII but what the expression matches, which is valid


cdef bint read_positions(const unsigned char* at, size_t size, Automaton* found) noexcept nogil


cdef inline bint has_symbol(const Charset* charset, int symbol) noexcept nogil:
    return charset.bits[symbol >> 6] >> (symbol & 63) & 1


cdef inline int take_lowest(uint64_t* positions) noexcept nogil:
    # Take the lowest one out of some.
    cdef int place = __builtin_ctzll(positions[0])
    positions[0] &= positions[0] - 1
    return place
