# Declares listings for the modules that filter alerts in the same way without writing them.

from cpython.ref cimport PyObject
from libc.stdint cimport uint8_t, uint32_t, uint64_t

from amfast._ext.alerts.grouping cimport GroupRows, Places
from amfast._ext.codec.instant cimport Instant, Second
from amfast._ext.alerts.table cimport Row, Table

# A step of compiled code ends at either limit, and its caller pauses.
cdef enum:
    PORTION_EFFORT = 20000  # Looking at one row counts as 1, and everything else in proportion.
    PORTION_BYTES = 256 * 1024  # A portion is one write to the socket, and smaller writes cost more.

cdef enum:
    ACTIVE
    SILENCED  # also if something else mutes it too
    INHIBITED
    MUTED  # its group is muted by a time interval
    ACKNOWLEDGED  # all its silences are acknowledgements; only summaries tell this from SILENCED
    STATES

cdef class Listing:
    cdef Table table
    cdef Places places
    cdef object mutes, searches
    cdef set unknown
    cdef list tests
    cdef list words
    cdef Py_ssize_t tests_size  # including the search words
    cdef bint active, silenced, inhibited, acknowledged
    cdef object takes_receivers
    cdef Instant now
    cdef PyObject* portion  # the bytes object that is being filled
    cdef uint8_t* out
    cdef size_t size, room
    cdef uint8_t* passing  # by row, whether it passes the filter, for the rows checked so far
    cdef uint32_t passing_size
    cdef uint64_t rows_reused
    cdef size_t portion_bytes  # the current portion ends at this size
    cdef uint32_t effort  # that went into the portion so far
    cdef uint32_t counted_to, unmuted, muted, unprocessed
    cdef uint64_t touched  # keeps the compiler from dropping the reads that prefetch
    cdef bint has_begun, has_item
    cdef bint is_looking
    cdef public bint is_tagging
    cdef readonly uint64_t tag  # a hash of all that would have been written so far
    cdef readonly bint is_done
    cdef uint64_t last_fingerprint
    cdef uint32_t last_row
    cdef list groups
    cdef uint32_t group_at, near_to
    cdef uint32_t* shown
    cdef uint32_t shown_size, shown_at
    cdef bint group_open, group_pinned
    cdef object tail  # the generator that is making the tail of the group's JSON
    cdef Second ended, started, updated
    cdef dict statuses
    cdef tuple last_status
    cdef PyObject* last_silenced
    cdef PyObject* last_inhibited
    cdef dict receivers
    cdef tuple muted_by, last_names
    cdef bytes last_receivers
    cdef uint32_t silences_version, rules_version
    cdef object silences_everywhere, rules_everywhere

    cdef int _reserve(self, size_t more) except -1
    cdef bytes _portion(self)
    cdef int _write(self, bytes text) except -1
    cdef void _tag_alert(self, uint32_t id, bytes receivers, bytes status) noexcept
    cdef int _write_alert(self, uint32_t id, bytes receivers, bytes status) except -1
    cdef void _bring_near(self, const uint32_t* ids, uint32_t count) noexcept nogil
    cdef void _bring_labels_near(self, uint32_t first, uint32_t last) noexcept
    cdef int _begin_portion(self) except -1
    cdef int _refresh(self) except -1
    cdef bint _look_through(self) except -1
    cdef bint _fulfils(self, uint32_t id) except -1
    cdef inline bint _is_known(self, uint32_t id) noexcept
    cdef bint _is_out(self, uint32_t id) noexcept
    cdef bint _passes(self, uint32_t id) except -1
    cdef tuple _status(self, uint32_t id)
    cdef bint _is_unknown(self, uint32_t id) except -1
    cdef bint _is_candidate(self, everywhere, uint32_t id) except -1
    cdef bint _see_mutes(self, uint32_t id) except -1
    cdef bint _show_alert(self, uint32_t id) except -1
    cdef bytes _receivers(self, uint32_t place)
    cdef bint _count(self, uint32_t id) except -1
    cdef bint _is_active(self, uint32_t id) noexcept
    cdef int _bring_groups_near(self) except -1
    cdef bint _open_group(self, GroupRows group) except -1
    cdef bint _show_group_alert(self, uint32_t id) except -1
    cdef bint _has_tail(self, GroupRows group) except -1
    cdef int _close_group(self, GroupRows group) except -1
    cdef void _pin(self) noexcept
    cdef void _unpin(self) noexcept
    cdef bytes _group_receivers(self, uint32_t place)
