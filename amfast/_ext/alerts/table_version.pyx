# cython: freethreading_compatible=True
"""A checksum of the firing alerts, which shows changes without any bookkeeping when alerts are posted."""

from libc.stdint cimport uint32_t, uint64_t

from amfast._ext.codec.instant cimport Instant, instant_of, is_before, is_unset
from amfast._ext.alerts.table cimport Row, Table


def firing_checksum(Table table not None, now_ns):
    cdef Instant now = instant_of(now_ns, 0)
    cdef uint32_t id
    cdef Row* row
    cdef uint64_t mixed, sum = 0
    for id in range(table.rows_size):
        row = &table.rows[id]
        if row.labels != NULL and row.groups and (is_unset(&row.ends) or is_before(&now, &row.ends)):
            mixed = (row.fingerprint ^ <uint64_t>row.starts.s) * <uint64_t>0x9E3779B97F4A7C15
            sum += mixed ^ (mixed >> 29)
    return sum
