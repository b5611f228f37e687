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


cdef inline int verdicts_follow(
    Verdicts* verdicts, uint32_t count, uint64_t recycled, const uint32_t* last_recycled
) except -1:
    # Make room for so many numbers, and clear the entries of reused numbers, of which the latest are given.
    cdef uint32_t size, id
    cdef void* moved
    if verdicts.size < count or is_roomy(verdicts.size, count):
        size = count + count // 8 + 1024
        moved = realloc(verdicts.by_id, size)
        if moved == NULL:
            raise MemoryError
        verdicts.by_id = <uint8_t*>moved
        if size > verdicts.size:
            memset(verdicts.by_id + verdicts.size, 0, size - verdicts.size)
        verdicts.size = size
    if verdicts.recycled != recycled:
        if recycled - verdicts.recycled > RECYCLED_KNOWN:
            memset(verdicts.by_id, 0, verdicts.size)
            verdicts.recycled = recycled
        while verdicts.recycled != recycled:
            id = last_recycled[verdicts.recycled % RECYCLED_KNOWN]
            if id < verdicts.size:
                verdicts.by_id[id] = 0
            verdicts.recycled += 1
    return 0


cdef inline int verdicts_refresh(Verdicts* verdicts, Pool pool) except -1:
    return verdicts_follow(verdicts, pool.pairs_size, pool.recycled, pool.last_recycled)
