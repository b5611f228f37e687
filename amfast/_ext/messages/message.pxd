# An alert as a flush saw it, independent of later changes to its row, and its JSON in a webhook's message.

from libc.stdint cimport int64_t, uint8_t, uint32_t, uint64_t
from libc.stdlib cimport realloc

from amfast._ext.codec.instant cimport Instant, Second
from amfast._ext.alerts.pool cimport Pool
from amfast._ext.alerts.table cimport Row

cdef struct Seen:
    uint64_t fingerprint
    uint64_t hash  # of the labels, as the notification log keeps it
    Instant starts
    Instant ends
    Instant updated
    int64_t began_us  # of its episode
    size_t first  # the index of its first pair; labels come before annotations, each in name order
    uint32_t labels_size
    uint32_t notes_size
    uint32_t url  # a pair, NOTHING without one
    bint has_ended
    bint is_timeout
    bint is_restored

cdef struct Text:
    # A growing buffer of JSON.
    uint8_t* bytes
    size_t size, room

cdef inline int reserve(Text* text, size_t more) except -1:
    cdef size_t room
    cdef void* grown
    if text.size + more > text.room:
        room = text.size + more + text.size // 2
        grown = realloc(text.bytes, room)
        if grown == NULL:
            raise MemoryError
        text.bytes = <uint8_t*>grown
        text.room = room
    return 0

cdef uint64_t hash_of(Pool pool, const uint32_t* labels, uint32_t size) except? 0

cdef inline uint64_t row_hash(Pool pool, Row* row) except? 0:
    # Every flush needs the hash, and the labels have left the processor's caches since the last one.
    if row.hash == 0:
        row.hash = hash_of(pool, row.labels, row.labels_size)
    return row.hash

cdef int write_alert(
    Text* text, Pool pool, Seen* alert, const uint32_t* pairs, Second* second, bint follows, bint by_name
) except -1
cdef int put_text(Text* text, str source) except -1
cdef bytes object_of(Pool pool, const uint32_t* pairs, uint32_t size)
cdef uint32_t keep_common(
    Pool pool, uint32_t* common, uint32_t size, const uint32_t* others, uint32_t others_size
) noexcept
