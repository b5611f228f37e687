# The times of an alert's episode, and how a report changes them. See model/episode.py for the notion.

from libc.stdint cimport INT64_MAX, int64_t

from amfast._ext.codec.instant cimport Instant, is_unset

cdef struct Episode:
    int64_t began_us  # a wall time; 0 if the alert has not fired
    int64_t until_us  # when the alert last fired; while it fires, its end

cdef enum:
    SET_ASIDE_MAX = 200000  # episodes of alerts that the table does not store


cdef inline int64_t micros(Instant* time) noexcept nogil:
    return time.s * 1000000 + time.ns // 1000


cdef inline int64_t end_micros(Instant* ends) noexcept nogil:
    return INT64_MAX // 2 if is_unset(ends) else micros(ends)


cdef inline bint begins_anew(
    Episode* saved, Instant* starts, Instant* ends, Instant* now, int64_t quiet_us
) noexcept nogil:
    # Return whether a report begins a new episode of a restored alert. A restart prolongs the saved alert, so the two
    # may overlap although the sender says that its alert began long after the saved one last fired. A report that
    # starts just now was posted without a start, and proves nothing.
    return saved.until_us + quiet_us <= micros(starts) < micros(now) < end_micros(ends)


cdef inline void undo_cut(
    Episode* episode, Instant* starts, Instant* ends, Instant* last_ends, Instant* now
) noexcept nogil:
    # A member's resolution cuts an episode back. It goes on if the sender of this node says that it has fired since
    # before then, and has not let its last report run out.
    if micros(starts) < episode.until_us < micros(now) < min(end_micros(last_ends), end_micros(ends)):
        episode.until_us = micros(now)


cdef inline void follow_report(
    Episode* episode, Instant* starts, Instant* ends, Instant* now, bint was_restored, int64_t quiet_us
) noexcept nogil:
    # A node believes the sender's start only for the time in which it was down, and could not know better.
    cdef int64_t now_us = micros(now), ends_us = end_micros(ends)
    cdef int64_t since_us = min(micros(starts), now_us) if was_restored else now_us
    cdef bint goes_on = episode.began_us and since_us < episode.until_us + quiet_us
    if ends_us > now_us:
        if not goes_on:
            episode.began_us = now_us
        episode.until_us = ends_us
    elif was_restored and goes_on:
        episode.until_us = ends_us
    else:
        episode.until_us = min(episode.until_us, now_us)
