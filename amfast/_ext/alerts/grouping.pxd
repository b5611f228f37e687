# The index from alerts to groups. Rows that the routing tree cannot distinguish share a place, which lists its groups.

from cpython.ref cimport PyObject
from libc.stdint cimport uint8_t, uint32_t, uint64_t

from amfast._ext.containers.numbers cimport Numbers
from amfast._ext.matching.pair_cache cimport Prefilter
from amfast._ext.alerts.pool cimport PairNumbers
from amfast._ext.containers.sections cimport Sections
from amfast._ext.containers.slots cimport NOTHING, Slots
from amfast._ext.alerts.table cimport Router, Table
from amfast._ext.alerts.verdicts cimport Verdicts

cdef extern from "stdbool.h":
    ctypedef bint flag "bool"  # takes one byte, where a ``bint`` takes four

cdef struct Place:
    PairNumbers pairs  # the labels that routing depends on, in name order
    uint32_t size
    uint32_t tag
    uint32_t refs  # the number of rows at this place
    uint32_t epoch  # the epoch in which the place was made
    flag is_alive  # whether rows may still join
    uint32_t groups_size  # a repeated alert needs only this of ``groups``, which is rarely in the processor's cache
    PyObject* groups  # a tuple of GroupRows; NULL for a place that is free
    PyObject* receivers  # bytes: their names as JSON, in the order of the routes
    PyObject* names  # a tuple of their names

cdef class Places(Router):
    cdef Table table
    cdef Place* places
    cdef uint32_t places_size
    cdef Numbers place_numbers
    cdef Sections by_pairs
    cdef set relevant  # numbers of the label names that routing depends on, None for all
    cdef set tested  # the relevant names whose values matter only by their kind
    cdef object kind_of
    cdef Prefilter prefilter
    cdef Verdicts kinds  # the kind of each pair with a tested name
    cdef uint32_t[256] examples  # for each kind, the pair that represents it; NOTHING if there is none yet
    cdef uint8_t* is_relevant  # indexed by name; TESTED for a tested name
    cdef uint32_t relevant_size
    cdef list unplaced
    cdef dict texts  # see ``_shared``
    cdef readonly uint32_t epoch
    cdef readonly uint64_t searched

    cdef int _resize(self, uint32_t room) except -1
    cdef uint32_t _name_number(self, bytes name) except? 0xFFFFFFFF
    cdef int _look_at_names(self) except -1
    cdef str _shared(self, str text)
    cdef uint32_t _tag(self, const uint32_t* pairs, uint32_t size) noexcept
    cdef uint8_t _ask(self, uint32_t pair) except 0
    cdef uint32_t _project(self, uint32_t row, uint32_t* pairs, bint may_ask) except? 0xFFFFFFFF
    cdef uint32_t _find(self, uint32_t tag, const uint32_t* pairs, uint32_t size) noexcept
    cdef bint _join(self, uint32_t row, bint may_ask) except -1
    cdef int _enter(self, uint32_t row, uint32_t place) except -1
    cdef bint _is_open(self, uint32_t place) noexcept
    cdef void _kill(self, uint32_t place) noexcept
    cdef void _free(self, uint32_t place) noexcept

cdef class GroupRows:
    cdef Table table
    cdef Places places
    cdef readonly str receiver
    cdef readonly tuple values
    cdef public tuple muted_by
    cdef object make_tail
    cdef bytes tail  # made when it is first needed
    cdef public object on_alert  # called when an alert joins or a resolved one fires again, unless it is None
    cdef public bint awaits_post
    cdef uint32_t* rows
    cdef uint32_t size, room, sorted_size
    cdef uint32_t epoch
    cdef readonly flag is_closed, keeps_tail
    cdef public flag has_flushed  # so that the history can note that an alert has no group_wait
    cdef uint64_t id  # the group's id in the history, 0 until it is needed
    cdef Merge* merge
    cdef Slots index  # an index of the rows, kept from the first search of a large group until a row leaves

    cdef int add(self, uint32_t row) except -1
    cdef int _resize(self, uint32_t room) except -1
    cdef bint has(self, uint32_t row) except -1
    cdef int _make_index(self) except -1
    cdef void _forget_index(self) noexcept
    cdef bint sort_some(self, uint32_t comparisons) except -1
    cdef void _insert_tail(self) noexcept
    cdef void _stop_sorting(self) noexcept
    cdef void drop(self, uint32_t row) noexcept

cdef struct Merge:
    # The state of an incremental sort. New rows are merge-sorted bottom up, and then merged with the sorted ones.
    uint32_t* source
    uint32_t* target
    uint32_t* whole  # the result; NULL until the last merge begins
    uint32_t first, size, width
    uint32_t low, left, right, at
