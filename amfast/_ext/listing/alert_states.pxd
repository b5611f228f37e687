# What summaries have to know of each alert, side by side in memory.

from libc.stdint cimport int32_t, uint8_t, uint32_t, uint64_t

from amfast._ext.alerts.grouping cimport Places
from amfast._ext.codec.instant cimport Instant
from amfast._ext.listing.listing cimport Listing
from amfast._ext.alerts.table cimport Row, Table

cdef enum:
    IS_SILENCED = 1
    IS_INHIBITED = 2
    NOT_KNOWN = 4
    SEVERITIES_MAX = 64  # told apart
    PAIRS_KNOWN = 64

cdef struct AlertState:
    Instant starts
    uint64_t tag  # of the labels
    uint32_t since  # the round in which these labels were first seen in the row
    uint32_t spot  # the number of the groups it is in, NOTHING for an alert that is over or in none
    uint8_t mutes
    uint8_t severity

cdef class AlertStates:
    cdef Table table
    cdef Places places
    cdef object rank_of
    cdef Listing listing  # the one with which they were last looked at
    cdef AlertState* rows
    cdef uint32_t size, room
    cdef uint32_t known_to  # what is behind may be of alerts that were there before the last look, or of nobody
    cdef uint32_t round  # counts the looks at all rows
    cdef list spots  # tuples of the groups that some alerts have in common
    cdef readonly list severities
    cdef dict numbers  # of the severities
    cdef int32_t[SEVERITIES_MAX] ranks
    cdef uint32_t name  # number of the label for severities, true for this turn
    cdef uint32_t[PAIRS_KNOWN] known_pairs  # likewise; each at the place of its number, until another one comes there
    cdef int32_t[PAIRS_KNOWN] known_severities
    cdef uint32_t label_at  # where the last alert had it
    cdef dict in_force  # whether a silence is, by its id
    cdef uint32_t touched  # so that no compiler leaves the touching out
    cdef uint32_t* by_place  # the number of a spot and one, 0 for none yet
    cdef uint32_t by_place_size

    cdef int _begin(self, Listing listing) except -1
    cdef int begin_step(self, Listing listing) except -1
    cdef bint _look_at(self, uint32_t id) except -1
    cdef void _bring_labels_near(self, uint32_t first) noexcept
    cdef uint32_t _spot(self, uint32_t id) except? 0xFFFFFFFF
    cdef int mutes_of(self, Listing listing, uint32_t id) except -1
    cdef int32_t severity_of(self, uint32_t id) except -1
    cdef uint32_t _find_severity(self, Row* row) noexcept
    cdef object _number(self, str text)

cdef class Passing:
    # Which alerts the conditions of a filter take, by row.
    cdef uint8_t* by_row
    cdef uint32_t size
    cdef uint32_t round  # up to which it is known

    cdef int fit(self, uint32_t size) except -1
