# The result of posting a body of alerts.

from libc.stdint cimport uint32_t

cdef class PostedAlerts:
    cdef readonly uint32_t firing, resolved, dropped, stored
    cdef readonly list complaints
    cdef readonly bint needs_follow_up, has_recent
