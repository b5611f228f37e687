# cython: freethreading_compatible=True
"""Says how large a group is and what kind of alerts it has, without making an object for each of its alerts."""

from libc.stdint cimport uint32_t

from amfast._ext.alerts.grouping cimport GroupRows
from amfast._ext.alerts.table cimport Row, Table, text_size


def text_bytes(GroupRows group not None):
    cdef Table table = group.table
    cdef size_t total = 0
    cdef Row* row
    cdef uint32_t i
    for i in range(group.size):
        row = &table.rows[group.rows[i]]
        total += text_size(table.pool, row, &table.forms[row.current_form])
    return total


def any_labels(GroupRows group not None):
    if not group.size:
        return {}
    cdef Row* row = &group.table.rows[group.rows[group.size - 1]]
    return group.table._texts(row.labels, row.labels_size)
