# A hash table in sections, each of which grows by itself. Rehashing half a million records at once would stall the
# event loop for 15 ms.

from libc.stdint cimport uint32_t
from libc.stdlib cimport free
from libc.string cimport memset

from amfast._ext.containers.slots cimport Slot, Slots, slots_fit, slots_resize

cdef enum:
    SECTIONS = 64
    FIRST_SLOTS = 8  # in each section

cdef struct Sections:
    Slots[SECTIONS] all


cdef inline Slots* section_of(Sections* sections, uint32_t tag) noexcept nogil:
    # The lowest bits of a tag choose the section, because the highest choose the slot in it.
    return &sections.all[tag % SECTIONS]


cdef inline int sections_init(Sections* sections) except -1:
    cdef int i
    memset(sections, 0, sizeof(Sections))
    for i in range(SECTIONS):
        slots_resize(&sections.all[i], FIRST_SLOTS)
    return 0


cdef inline void sections_free(Sections* sections) noexcept:
    cdef int i
    for i in range(SECTIONS):
        free(sections.all[i].at)


cdef inline void sections_clear(Sections* sections) noexcept:
    cdef int i
    for i in range(SECTIONS):
        memset(sections.all[i].at, 0xFF, sections.all[i].size * sizeof(Slot))
        sections.all[i].used = 0


cdef inline int sections_fit(Sections* sections) except -1:
    cdef int i
    for i in range(SECTIONS):
        slots_fit(&sections.all[i])
    return 0


cdef inline uint32_t sections_used(const Sections* sections) noexcept nogil:
    cdef uint32_t used = 0
    cdef int i
    for i in range(SECTIONS):
        used += sections.all[i].used
    return used
