# A cache of one byte for each pair of a pool or row of a table. An entry is cleared when its number is reused.

from libc.stdint cimport uint8_t, uint32_t, uint64_t
from libc.stdlib cimport realloc
from libc.string cimport memset

from amfast._ext.containers.numbers cimport is_roomy
from amfast._ext.alerts.pool cimport RECYCLED_KNOWN, Pool

cdef struct Verdicts:
    uint8_t* by_id  # 0 where nothing is cached
    uint32_t size
    uint64_t recycled


cdef inline int verdicts_follow(Verdicts* known, uint32_t count, uint64_t recycled, const uint32_t* last) except -1:
    # Make room for so many numbers, and clear the entries of reused numbers, of which the latest are given.
    cdef uint32_t size, id
    cdef void* moved
    if known.size < count or is_roomy(known.size, count):
        size = count + count // 8 + 1024
        moved = realloc(known.by_id, size)
        if moved == NULL:
            raise MemoryError
        known.by_id = <uint8_t*>moved
        if size > known.size:
            memset(known.by_id + known.size, 0, size - known.size)
        known.size = size
    if known.recycled != recycled:
        if recycled - known.recycled > RECYCLED_KNOWN:
            memset(known.by_id, 0, known.size)
            known.recycled = recycled
        while known.recycled != recycled:
            id = last[known.recycled % RECYCLED_KNOWN]
            if id < known.size:
                known.by_id[id] = 0
            known.recycled += 1
    return 0


cdef inline int verdicts_refresh(Verdicts* known, Pool pool) except -1:
    return verdicts_follow(known, pool.pairs_size, pool.recycled, pool.last_recycled)
