# Compares the times of a row with the present and with those of a report.

from libc.stdint cimport int64_t, uint32_t

from amfast._ext.alerts.episode cimport micros
from amfast._ext.alerts.table cimport RESTORED, STORED, TIMEOUT, Report, Row, Table, has_generator_url
from amfast._ext.codec.instant cimport Instant, is_before, is_unset

cdef enum:
    # Prometheus puts the end of a firing alert four resend delays or four evaluations ahead.
    RULE_LIFE_MIN_S = 240
    RULE_LIFE_MAX_S = 1260


cdef inline bint has_ended(Row* row, Instant* now) noexcept nogil:
    return not is_unset(&row.ends) and not is_before(now, &row.ends)


cdef inline bint is_known_resolution(Row* row, Report* reported) noexcept nogil:
    # Whether a report ends no later than a resolution that the row has had. Only the senders' times are compared, so
    # a first resolution is never known, however late it comes or however wrong its sender's clock is.
    return row.resolved_us != 0 and micros(&reported.ends) <= row.resolved_us


cdef inline void note_resolution(Row* row, Report* reported, Instant* now) noexcept nogil:
    if not (is_before(now, &reported.ends) or reported.is_timeout):
        row.resolved_us = max(row.resolved_us, micros(&reported.ends))


cdef inline bint is_stale(Table table, uint32_t id, uint32_t form, Report* reported, Instant* now) noexcept:
    # Whether a report repeats a resolution although another replica has since reported the alert as firing.
    cdef Row* row = &table.rows[id]
    if is_before(now, &reported.ends) or not is_known_resolution(row, reported) or has_ended(row, now):
        return False
    # A script may post the same resolution again on purpose. So both reports have to look like those of Prometheus,
    # and the alert then expires soon unless it is reported as firing again. A restart makes any end a timeout.
    if not table.states[id] & STORED or table.states[id] & (TIMEOUT | RESTORED) == TIMEOUT:
        return False
    return row.ends.s - now.s < RULE_LIFE_MAX_S and has_generator_url(table.pool, &table.forms[form])


cdef inline int64_t saved_resolved_us(Row* saved, Instant* saved_at) noexcept nogil:
    # The file does not have the resolutions of an alert that fires. They were all dated before its last report, whose
    # end shows its time if the sender's clock is behind.
    if has_ended(saved, saved_at):
        return micros(&saved.ends)
    return min(micros(&saved.updated), micros(&saved.ends) - RULE_LIFE_MIN_S * 1000000)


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
