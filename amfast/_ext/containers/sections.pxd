# Slots in sections, for tables that may become large: each section grows by itself. To move half a million records at once
# takes 15 ms, in which nobody else has a turn.

from libc.stdint cimport uint32_t
from libc.stdlib cimport free
from libc.string cimport memset

from amfast._ext.containers.slots cimport Slot, Slots, slots_fit, slots_resize

cdef enum:
    SECTIONS = 64
    FIRST_SLOTS = 8  # of each

cdef struct Sections:
    Slots[SECTIONS] all


cdef inline Slots* section_of(Sections* sections, uint32_t tag) noexcept nogil:
    # By the lowest bits, as the highest say where in the section.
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
