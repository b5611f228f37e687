# cython: freethreading_compatible=True
"""A number that tells whether alerts came or ended, without anybody having to say so."""

cimport cython
from libc.stdint cimport uint32_t, uint64_t

from amfast._ext.codec.instant cimport Instant, instant_of, is_before, is_unset
from amfast._ext.alerts.table cimport Row, Table

cdef enum:
    ROWS_A_STEP = 50000  # some hundred microseconds


@cython.final
cdef class TableVersion:
    """See the stub."""

    cdef Table table
    cdef uint32_t at
    cdef uint64_t sum

    def __init__(self, Table table not None):
        self.table = table

    def take(self, now_ns):
        """See the stub."""
        cdef Instant now = instant_of(now_ns, 0)
        cdef uint32_t end = min(self.table.rows_size, self.at + ROWS_A_STEP)
        cdef Row* row
        cdef uint64_t mixed
        while self.at < end:
            row = &self.table.rows[self.at]
            self.at += 1
            if row.labels != NULL and row.groups and (is_unset(&row.ends) or is_before(&now, &row.ends)):
                mixed = (row.fingerprint ^ <uint64_t>row.starts.s) * <uint64_t>0x9E3779B97F4A7C15
                self.sum += mixed ^ (mixed >> 29)
        if self.at < self.table.rows_size:
            return None
        sum, self.sum, self.at = self.sum, 0, 0
        return sum
