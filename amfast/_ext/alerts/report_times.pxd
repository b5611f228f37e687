# Compares the times of a row with the present and with those of a report.

from amfast._ext.alerts.table cimport Report, Row
from amfast._ext.codec.instant cimport Instant, is_before, is_unset


cdef inline bint has_ended(Row* row, Instant* now) noexcept nogil:
    return not is_unset(&row.ends) and not is_before(now, &row.ends)


cdef inline bint overlap(Row* row, Report* reported) noexcept nogil:
    # Whether the new activity begins or ends strictly inside the known one.
    return (is_before(&row.starts, &reported.ends) and is_before(&reported.ends, &row.ends)) or (
        is_before(&row.starts, &reported.starts) and is_before(&reported.starts, &row.ends)
    )


cdef inline bint moves_only_end(Row* row, Report* reported, Instant* now) noexcept nogil:
    # Whether a report leaves the row's start. Senders that know only the end give reports that begin when they end.
    # An alert that fires again must not get its old start, with which its group would skip group_wait.
    if not is_before(&row.starts, &reported.starts) or (has_ended(row, now) and is_before(now, &reported.ends)):
        return False
    return not is_before(&reported.starts, &reported.ends) and not is_before(&reported.ends, &reported.starts)


cdef inline void merge_times(Row* row, Report* reported, Instant* now, bint was_timeout) noexcept nogil:
    # Merge the times of two reports of one label set (docs/development/alertmanager/api.md, Storing alerts).
    cdef bint keeps_end = is_before(&reported.ends, &row.ends)
    if is_before(now, &reported.ends):
        keeps_end = keeps_end and not was_timeout
    else:
        keeps_end = keeps_end and not is_before(now, &row.ends)
    if not is_before(&row.starts, &reported.starts):
        row.starts = reported.starts
    if not keeps_end:
        row.ends = reported.ends
