# The alerts of a group as one flush sees them.

from libc.stdint cimport uint32_t, uint64_t

from amfast._ext.alerts.grouping cimport Members
from amfast._ext.codec.instant cimport Instant
from amfast._ext.messages.message cimport Seen
from amfast._ext.alerts.table cimport Table

cdef class Snapshot:
    cdef Members members
    cdef Table table
    cdef object make_alert
    cdef object owed
    cdef readonly object now_ns
    cdef Instant now
    cdef uint32_t* rows
    cdef uint32_t* changes
    cdef uint32_t size, noted, looked_back
    cdef readonly uint64_t version
    cdef readonly bint has_ended
    cdef Seen* seen  # NULL where nobody asked to look closely
    cdef uint32_t* pairs  # of all that was seen, held
    cdef size_t pairs_size, pairs_room

    cpdef bint look(self, uint32_t count, bint closely) except -1
    cpdef Told told(self)
    cpdef uint32_t forget_ended(self, owed=*) except? 0xFFFFFFFF
    cdef int _see(self, uint32_t id, Seen* seen) except -1
    cdef int _hold(self, const uint32_t* pairs, uint32_t size) except -1
    cdef uint32_t _next_ended(self, uint32_t at) except? 0xFFFFFFFF

cdef class Told:
    cdef Snapshot snapshot
    cdef uint32_t* places  # among those of the snapshot; NULL for all
    cdef uint32_t size
    cdef tuple known_hashes, known_firing, known_resolved

    cdef uint32_t _place(self, uint32_t i) noexcept
    cdef Seen* _seen(self) except NULL
    cdef Told _some(self, uint32_t* places, uint32_t size)
    cdef object _alert(self, Seen* seen)
    cdef bint _is_marked(self, uint32_t i, uint32_t marks) except -1
    cpdef bint has_marked(self, uint32_t marks) except -1
    cpdef list marked(self, uint32_t start, uint32_t count, uint32_t marks)
    cpdef Told without(self, list gone)
    cpdef Told still_firing(self)
    cdef tuple hashes_of(self, bint has_ended)
    cdef tuple _hashes(self, bint has_ended)
