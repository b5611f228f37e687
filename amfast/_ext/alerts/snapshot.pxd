# The alerts of a group as one flush sees them.

from libc.stdint cimport uint32_t

from amfast._ext.alerts.grouping cimport GroupRows
from amfast._ext.codec.instant cimport Instant
from amfast._ext.messages.message cimport Seen
from amfast._ext.alerts.table cimport Table

cdef class Snapshot:
    cdef GroupRows group
    cdef Table table
    cdef object make_alert
    cdef object pending
    cdef readonly object now_ns
    cdef Instant now
    cdef uint32_t* rows
    cdef uint32_t* changes
    cdef uint32_t size, read_count
    cdef bint lacks_texts  # whether ``read_states`` has left the texts for later
    cdef Seen* seen  # NULL in a snapshot without texts
    cdef uint32_t* pairs  # the pairs of all alerts in ``seen``, each with a reference
    cdef size_t pairs_size, pairs_room
    cdef Snapshot lender  # the earlier snapshot that owns ``seen`` and ``pairs``; None if this one does
    cdef tuple all_hashes

    cpdef bint read(self, uint32_t count, bint with_texts) except -1
    cdef int hold_texts(self) except -1
    cpdef SnapshotAlerts alerts(self)
    cpdef uint32_t forget_resolved(self, pending=*) except? 0xFFFFFFFF
    cdef int _note_states(self, bint with_texts) except -1
    cdef int _see(self, uint32_t id, Seen* seen) except -1
    cdef int _hold(self, const uint32_t* pairs, uint32_t size) except -1
    cdef uint32_t _next_resolved(self, uint32_t at) except? 0xFFFFFFFF

cdef class SnapshotAlerts:
    cdef Snapshot snapshot
    cdef uint32_t* indexes  # of the selected alerts in the snapshot; NULL if all are selected
    cdef uint32_t size
    cdef bytes revived  # for each alert of the snapshot, whether it counts as firing despite its end; None if none does
    cdef tuple known_hashes, known_firing, known_resolved

    cdef uint32_t _index(self, uint32_t i) noexcept
    cdef Seen* _seen(self) except NULL
    cdef Seen* _seen_with_texts(self) except NULL
    cdef SnapshotAlerts _select(self, uint32_t* indexes, uint32_t size)
    cdef object _alert(self, Seen* seen)
    cdef bint _is_marked(self, uint32_t i, uint32_t marks) except -1
    cpdef list marked(self, uint32_t start, uint32_t count, uint32_t marks)
    cpdef SnapshotAlerts without(self, list gone)
    cpdef SnapshotAlerts still_firing(self)
    cdef tuple hashes_of(self, bint has_ended)
    cdef tuple _hashes(self, bint has_ended)
