# Searches for words in the labels and annotations of alerts.

from libc.stdint cimport uint8_t, uint32_t

from amfast._ext.alerts.pool cimport Pair, Pool
from amfast._ext.alerts.table cimport Row, Table
from amfast._ext.alerts.verdicts cimport Verdicts

cdef class TextSearch:
    cdef bytes lower, upper  # of the same length
    cdef Verdicts verdicts
    cdef uint32_t effort  # the effort of all searches so far

    cdef int refresh(self, Pool pool) except -1
    cdef bint is_in_alert(self, Table table, Row* row) noexcept
    cdef bint is_in(self, Pair* pair) noexcept
    cdef bint begins(self, Pair* pair) noexcept
    cdef uint8_t _look_into(self, Pool pool, uint32_t id) noexcept
