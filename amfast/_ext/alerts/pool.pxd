# The pool stores each pair of a name and a value once, with a count of references.
#
# A pair has a number of four bytes, by which other modules index their own data about pairs. The pool stores the pair
# as JSON, ``"name":"value"``, ready to be copied into a listing, and also the raw value if that differs.

from libc.stdint cimport uint8_t, uint32_t, uint64_t
from libc.stdlib cimport free, malloc
from libc.string cimport memcmp

from amfast._ext.containers.numbers cimport Numbers
from amfast._ext.containers.sections cimport Sections
from amfast._ext.containers.slots cimport NOTHING, Slots

cdef enum:
    RECYCLED_KNOWN = 4096  # so many of the most recently reused numbers are remembered
    WORD_BYTES = 16  # the JSON of pairs is copied in words of this size
    SILENCE_ANCHOR = 2  # some silence matches on exactly this pair
    SOURCE_ANCHOR = 4  # some inhibition rule matches on this pair in its sources
    TARGET_ANCHOR = 8  # some inhibition rule matches on this pair in its targets
    TARGET = 16  # a mark of an alert, not of a pair: some rule may mute it
    NO_TARGET = 32  # a mark of an alert: no rule may mute it, whatever pairs it has
    ALL_MARKS = 0xFFFFFFFFU  # selects every alert, also those without a mark

cdef extern from *:
    """
    #include <stdint.h>
    typedef struct {
      uint32_t refs, name, json_size, value_at, value_size, marks;
      uint8_t bytes[];
    } amf_pair;
    """
    ctypedef struct Pair "amf_pair":
        uint32_t refs
        uint32_t name  # number of the name
        uint32_t json_size
        uint32_t value_at  # where the bare value begins, counted from ``bytes``
        uint32_t value_size
        uint32_t marks
        uint8_t* bytes  # stored inline after this header; readable up to the end of a word

cdef enum:
    FEW_PAIRS = 4

cdef union PairNumbers:
    # Up to FEW_PAIRS numbers are stored inline, which is enough for most annotations and most routes.
    uint32_t[FEW_PAIRS] few
    uint32_t* many  # malloc'ed


cdef inline uint32_t* numbers_of(PairNumbers* pairs, uint32_t size) noexcept nogil:
    return &pairs.few[0] if size <= FEW_PAIRS else pairs.many


cdef inline uint32_t* room_for_pairs(PairNumbers* pairs, uint32_t size) except NULL:
    # The union must not hold any numbers yet.
    if size > FEW_PAIRS:
        pairs.many = <uint32_t*>malloc(size * sizeof(uint32_t))
        if pairs.many == NULL:
            raise MemoryError
    return numbers_of(pairs, size)


cdef inline void free_pairs(PairNumbers* pairs, uint32_t size) noexcept nogil:
    if size > FEW_PAIRS:
        free(pairs.many)


cdef struct Name:
    uint32_t refs
    uint32_t size
    uint8_t* bytes  # NULL for a number that is free
    uint64_t hash  # the start of the hash of every pair with this name

cdef class Pool:
    cdef Pair** pairs
    cdef uint32_t pairs_size
    cdef Numbers pair_numbers
    cdef Name* names
    cdef uint32_t names_size, names_room
    cdef list free_names
    cdef list name_texts
    cdef Sections by_value
    cdef Slots by_name
    cdef uint64_t seed, factor
    cdef readonly uint64_t recycled
    """This grows when a number is reused for another pair. Data that is indexed by numbers must then be invalidated."""
    cdef uint32_t[RECYCLED_KNOWN] last_recycled  # the reused numbers, as a ring

    cdef Pair* _new_pair(self, uint32_t name, const uint8_t* value, size_t value_size) except NULL
    cdef int _resize_pairs(self, uint32_t room) except -1
    cdef int fit(self) except -1
    cdef uint32_t intern(
        self, const uint8_t* name, size_t name_size, const uint8_t* value, size_t value_size
    ) except? 0xFFFFFFFF
    cdef uint32_t tag_of(self, uint32_t name, const uint8_t* value, size_t value_size) noexcept
    cdef uint32_t intern_named(
        self, uint32_t tag, uint32_t name, const uint8_t* value, size_t value_size
    ) except? 0xFFFFFFFF
    cdef void drop(self, uint32_t id) noexcept
    cdef uint32_t name_number(self, const uint8_t* name, size_t size) except? 0xFFFFFFFF
    cdef uint32_t find_name(self, const uint8_t* name, size_t size) noexcept
    cdef uint32_t _find_name(self, uint64_t hash, const uint8_t* name, size_t size) noexcept
    cdef void drop_name(self, uint32_t number) noexcept
    cdef str value_text(self, uint32_t id)
    cdef uint32_t intern_text(self, str name, str value) except? 0xFFFFFFFF


cdef inline int compare_bytes(const uint8_t* a, size_t a_size, const uint8_t* b, size_t b_size) noexcept nogil:
    cdef int order
    if a_size and b_size and a[0] != b[0]:
        return -1 if a[0] < b[0] else 1
    order = memcmp(a, b, min(a_size, b_size))
    if order:
        return order
    if a_size < b_size:
        return -1
    return a_size > b_size


cdef inline bint is_name(Name* interned, const uint8_t* name, size_t size) noexcept nogil:
    return interned.size == size and interned.bytes != NULL and memcmp(interned.bytes, name, size) == 0


cdef inline bint is_pair(Pair* pair, uint32_t name, const uint8_t* value, size_t size) noexcept nogil:
    # ``pair`` is NULL for a free number.
    return (
        pair != NULL
        and pair.name == name
        and pair.value_size == size
        and memcmp(pair.bytes + pair.value_at, value, size) == 0
    )
