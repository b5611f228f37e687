# An open-addressed hash table from a tag to the number of a record, which the caller stores.
#
# Linear probing, removal by shifting back (Knuth, TAOCP 6.4, algorithm R), at most three quarters full. A tag belongs
# to a slot by its highest bits, so tables of any size will do, and a larger one is filled from one end to the other.
# A lookup walks the slots of a tag and compares the records:
#
#     slot = slots_home(&slots, tag)
#     while slots.at[slot].id != NOTHING:
#         if slots.at[slot].tag == tag and is_it(slots.at[slot].id): ...
#         slot = slots_next(&slots, slot)

from libc.stdint cimport uint32_t, uint64_t
from libc.stdlib cimport free, malloc
from libc.string cimport memset

cdef extern from *:
    """
    #define amf_prefetch(at) __builtin_prefetch(at)
    """
    void amf_prefetch(const void* at) nogil

cdef enum:
    NOTHING = 0xFFFFFFFFU
    STEP_MIN = 256  # the least that a table grows by, unless it is smaller; each step moves all records

cdef struct Slot:
    uint32_t tag
    uint32_t id

cdef struct Slots:
    Slot* at
    uint32_t size
    uint32_t used


cdef inline uint32_t slots_home(const Slots* slots, uint32_t tag) noexcept nogil:
    # Return the first slot to probe for a tag.
    return <uint32_t>(<uint64_t>tag * slots.size >> 32)


cdef inline uint32_t slots_next(const Slots* slots, uint32_t slot) noexcept nogil:
    return slot + 1 if slot + 1 < slots.size else 0


cdef inline int slots_resize(Slots* slots, uint32_t size) except -1:
    # Move everything to a table of ``size`` slots, of which at least one must stay free.
    cdef Slot* old = slots.at
    cdef uint32_t old_size = slots.size
    cdef uint32_t i, slot
    cdef Slot* new = <Slot*>malloc(size * sizeof(Slot))
    if new == NULL:
        raise MemoryError
    memset(new, 0xFF, size * sizeof(Slot))
    slots.at = new
    slots.size = size
    for i in range(old_size):
        if old[i].id != NOTHING:
            slot = slots_home(slots, old[i].tag)
            while new[slot].id != NOTHING:
                slot = slots_next(slots, slot)
            new[slot] = old[i]
    free(old)
    return 0


cdef inline int slots_init(Slots* slots) except -1:
    slots.at = NULL
    slots.size = slots.used = 0
    return slots_resize(slots, 64)


cdef inline int slots_fit(Slots* slots) except -1:
    # Shrink a table that is nearly empty.
    cdef uint32_t size = max(64, 2 * slots.used)
    if slots.size // 4 > size:
        slots_resize(slots, size)
    return 0


cdef inline void slots_expect(Slots* slots, uint32_t tag) noexcept nogil:
    # Prefetch the slot at which a tag will be looked up.
    amf_prefetch(&slots.at[slots_home(slots, tag)])


cdef inline int slots_add(Slots* slots, uint32_t tag, uint32_t id) except -1:
    cdef uint32_t slot
    if <size_t>slots.used * 4 >= <size_t>slots.size * 3:
        slots_resize(slots, slots.size + max(slots.size // 4, min(slots.size, <uint32_t>STEP_MIN)))
    slot = slots_home(slots, tag)
    while slots.at[slot].id != NOTHING:
        slot = slots_next(slots, slot)
    slots.at[slot].tag = tag
    slots.at[slot].id = id
    slots.used += 1
    return 0


cdef inline uint32_t slots_between(const Slots* slots, uint32_t slot, uint32_t later) noexcept nogil:
    # Return the number of probing steps from one slot to another.
    return later - slot if later >= slot else later + slots.size - slot


cdef inline void slots_remove(Slots* slots, uint32_t tag, uint32_t id) noexcept nogil:
    # Remove the entry with this tag and id.
    cdef uint32_t hole = slots_home(slots, tag), slot, home
    while slots.at[hole].id != id:
        if slots.at[hole].id == NOTHING:
            return
        hole = slots_next(slots, hole)
    slot = hole
    while True:
        slot = slots_next(slots, slot)
        if slots.at[slot].id == NOTHING:
            break
        home = slots_home(slots, slots.at[slot].tag)
        # A record may fill the hole unless its home lies cyclically behind the hole, up to where it is.
        if slots_between(slots, home, slot) >= slots_between(slots, hole, slot):
            slots.at[hole] = slots.at[slot]
            hole = slot
    slots.at[hole].id = NOTHING
    slots.used -= 1
