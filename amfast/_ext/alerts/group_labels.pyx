# cython: freethreading_compatible=True
"""Says what kind of alerts a group has, without making an object for each of its alerts."""

from amfast._ext.alerts.grouping cimport GroupRows
from amfast._ext.alerts.table cimport Row


def any_labels(GroupRows group not None):
    if not group.size:
        return {}
    cdef Row* row = &group.table.rows[group.rows[group.size - 1]]
    return group.table._texts(row.labels, row.labels_size)
