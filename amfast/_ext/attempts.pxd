# What is noted of attempts to send.

from amfast._ext.containers.histogram cimport Histogram


cdef class Sending:
    cdef public object began_us, took_us, next_us
    cdef public str error, said
    cdef public long count


cdef class PlainAttempts:
    cdef public Sending _last
    cdef public dict _failing, _under_way

    cpdef begin(self, str group_key, Sending sending, now_us, alerts=*)
    cpdef settle(self, str group_key)


cdef class PlainBreakers:
    cdef public long under_way
    cdef public dict waited_at


cdef class PlainBreaker:
    cdef readonly PlainBreakers _breakers
    cdef public object _line
    cdef public long under_way
    cdef long _free, _begun

    cpdef begin(self)
    cpdef end(self, bint worked)


cdef class Sent:
    cdef public long long notifications, requests, failed_requests
    cdef readonly dict failures
    cdef readonly Histogram latency
