# Which reports put their alert into ``Table.recent``.

from libc.stdint cimport int64_t

from amfast._ext.codec.instant cimport Instant, is_before

cdef enum:
    PROLONGED_S = 1800  # A repeat moves an end by less, as hardly any sender evaluates its rules that rarely.


cdef inline bint is_unrepeated_news(
    Instant* old_end, bint was_timeout, Instant* end, bint is_timeout, Instant* now, int64_t repeated_within_s
) noexcept nogil:
    # Return whether a report begins, shortens or prolongs an alert, and its sender may not post it again soon.
    # ``old_end`` is NULL for a new alert.
    cdef int64_t far_s = now.s + repeated_within_s
    if old_end == NULL or not is_before(now, old_end):
        return is_before(now, end) and (is_timeout or end.s > far_s)
    if is_before(end, old_end):
        return was_timeout or old_end.s > far_s
    return end.s - old_end.s >= PROLONGED_S
