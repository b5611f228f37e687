from amfast._ext.containers.large cimport LargeDict

cpdef enum:
    LOGGED_INTERVALS = 2
    MET_NS = 2000000000


cdef class Logged:
    cdef public object entry
    cdef public bytes record
    cdef public object told_ns


cdef class PlainLog:
    cdef public object find, on_change, pending_resolved, persistence
    cdef public set _met
    cdef public LargeDict _logged
    cdef public dict _left_out, _ahead_since_us
    cdef object _now_ns, _monotonic_us
    cdef readonly object _retention_ns

    cpdef peek(self, key)
    cpdef bint is_newer(self, key, seen) except -1
    cpdef frozenset left_out(self, key)
    cpdef looked(self, key)
    cpdef age_ns(self, key, entry, now_ns)
    cpdef record(self, key, firing, resolved, repeat_interval_ns, bytes receiver_data=*, bint at_turn=*)
    cpdef Logged _store(self, key, entry, Logged logged)
