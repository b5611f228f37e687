# cython: freethreading_compatible=True
"""Selects and sorts the worst alerts of a group, for clients that do not want all of them."""

cimport cython
from libc.stdint cimport int32_t, uint32_t, uint64_t
from libc.stdlib cimport free, malloc, qsort

from amfast._ext.listing.alert_states cimport AlertStates
from amfast._ext.alerts.grouping cimport GroupRows
from amfast._ext.codec.instant cimport Instant, is_before
from amfast._ext.listing.listing cimport ACTIVE, PORTION_BYTES, PORTION_EFFORT, Listing
from amfast._ext.alerts.table cimport Row, Table

cdef enum:
    UNMUTED = 1 << 16  # more than any rank: an active alert comes before all muted ones, however bad those are
    ROW_EFFORT = 3

cdef struct Candidate:
    int32_t weight
    uint32_t row
    uint64_t fingerprint
    Instant starts


cdef int by_order(const void* first, const void* second) noexcept nogil:
    """Order the worst first, and among those the oldest. Ties are broken in the same way on all nodes."""
    cdef Candidate* a = <Candidate*>first
    cdef Candidate* b = <Candidate*>second
    if a.weight != b.weight:
        return -1 if a.weight > b.weight else 1
    if is_before(&a.starts, &b.starts):
        return -1
    if is_before(&b.starts, &a.starts):
        return 1
    return (a.fingerprint > b.fingerprint) - (a.fingerprint < b.fingerprint)


@cython.final
@cython.no_gc_clear  # __dealloc__ needs the table to release the rows
cdef class WorstAlerts:
    cdef Listing listing
    cdef AlertStates states
    cdef Table table
    cdef GroupRows group
    cdef uint32_t count_max
    cdef uint32_t scanned_to  # the next position in the group to scan
    # Up to twice as many as are wanted; then they are sorted, and the second half is dropped.
    cdef Candidate* candidates
    cdef uint32_t size
    cdef bint was_cut  # whether candidates were dropped, so that anything behind the last wanted one can be skipped
    cdef uint32_t written_to
    cdef bint has_item
    cdef dict matching  # the number of alerts by silence
    cdef readonly dict inhibitors

    def __cinit__(
        self, Listing listing not None, AlertStates states not None, GroupRows group not None, uint32_t count_max
    ):
        self.listing = listing
        self.states = states
        self.table = listing.table
        self.group = group
        self.count_max = count_max
        self.matching, self.inhibitors = {}, {}
        self.candidates = <Candidate*>malloc((2 * <size_t>count_max + 1) * sizeof(Candidate))
        if self.candidates == NULL:
            raise MemoryError

    def __dealloc__(self):
        if self.candidates != NULL:
            self._cut(0)
        free(self.candidates)

    cdef int _begin(self) except -1:
        """Refresh what may have changed while the event loop ran."""
        cdef Listing listing = self.listing
        listing._refresh()
        self.states.begin_step(listing)
        if listing.muted_by != self.group.muted_by:
            listing.statuses.clear()
            listing.last_status = None
            listing.muted_by = self.group.muted_by
        return 0

    def scan(self):
        cdef Listing listing = self.listing
        cdef uint32_t id
        self._begin()
        while self.scanned_to < self.group.size:
            if listing.effort >= PORTION_EFFORT:
                return False
            id = self.group.rows[self.scanned_to]
            self.scanned_to += 1
            listing.effort += ROW_EFFORT
            if not listing._passes(id):
                continue
            status = listing._status(id)
            if status is None:
                self.scanned_to -= 1
                return False
            if status[1]:
                self._count_mutes(&self.table.rows[id])
                self._keep(id, status[3] == ACTIVE and not self.group.muted_by)
        self._sort()
        return True

    @property
    def silences(self):
        in_force = self.listing.mutes.active(tuple(self.matching))
        return {silence: self.matching[silence] for silence in in_force}

    cdef int _count_mutes(self, Row* row) except -1:
        if row.silenced != NULL:
            for silence in <tuple>row.silenced:
                self.matching[silence] = self.matching.get(silence, 0) + 1
                self.listing.effort += ROW_EFFORT
        if row.inhibited != NULL:
            for source in <tuple>row.inhibited:
                self.inhibitors[source] = self.inhibitors.get(source, 0) + 1
                self.listing.effort += ROW_EFFORT
        return 0

    cdef int _keep(self, uint32_t id, bint is_unmuted) except -1:
        cdef Row* row = &self.table.rows[id]
        cdef Candidate* candidate = &self.candidates[self.size]
        candidate.weight = self.states.ranks[self.states.severity_of(id)]
        if is_unmuted:
            candidate.weight += UNMUTED
        candidate.row = id
        candidate.fingerprint = row.fingerprint
        candidate.starts = row.starts
        if self.was_cut and by_order(candidate, &self.candidates[self.count_max - 1]) > 0:
            return 0
        row.refs += 1
        self.size += 1
        if self.size > 2 * self.count_max:
            self._sort()
            self.was_cut = True
        return 0

    cdef void _sort(self) noexcept:
        qsort(self.candidates, self.size, sizeof(Candidate), by_order)
        self._cut(self.count_max)

    cdef void _cut(self, uint32_t size) noexcept:
        cdef uint32_t id
        while self.size > size:
            self.size -= 1
            id = self.candidates[self.size].row
            self.table.rows[id].refs -= 1
            self.table.let_go(id)

    def portion(self):
        cdef Listing listing = self.listing
        cdef uint32_t id
        if self.written_to == self.size:
            return None
        self._begin()
        listing._reserve(1)
        while self.written_to < self.size and listing.size < PORTION_BYTES:
            id = self.candidates[self.written_to].row
            self.written_to += 1
            status = listing._status(id)
            if status is None:
                self.written_to -= 1
                break
            if not listing._passes(id) or not status[1]:  # the alert has changed since the scan
                continue
            if self.has_item:
                listing._write(b",")
            self.has_item = True
            listing._write_alert(id, listing._group_receivers(self.table.rows[id].place), <bytes>status[0])
        return listing._portion()
