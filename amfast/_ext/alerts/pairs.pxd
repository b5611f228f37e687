# The labels or annotations of one posted alert, while their texts are turned into numbers of pairs.

from libc.stdint cimport uint32_t

from amfast._ext.alerts.pool cimport Pool
from amfast._ext.codec.scan cimport Text

cdef enum:
    GUESSES = 16  # so many pairs of an alert are predicted; further ones are looked up directly

cdef struct PairText:
    Text name
    Text value
    uint32_t arrival  # its position in the posted object, so that the last of a repeated name wins
    uint32_t known_name  # the number of the name, NOTHING if it is not in the pool
    uint32_t tag
    uint32_t id  # the number of the pair, NOTHING until it is looked up

cdef struct Texts:
    # A growing list of pairs, in the arena.
    PairText* at
    uint32_t size
    uint32_t room
    bint is_there  # the property was given, and not as null

cdef struct Guess:
    # The pair at one position of the previous alert, which the next alert usually has there too.
    uint32_t name
    uint32_t pair


cdef void sort_once(Texts* texts) noexcept nogil
cdef int number_pairs(Pool pool, PairText* pairs, uint32_t size, Guess* guesses, bint with_empty) except -1
