cimport cython
from libc.stdint cimport int64_t, uint64_t

from amfast._ext.codec.pb cimport Moment
from amfast._ext.codec.protobuf cimport Reader

cdef enum:
    NS_PER_S = 1_000_000_000

cdef enum:  # the states of a silence, in the order of a list
    ACTIVE
    PENDING
    EXPIRED


@cython.final
cdef class SilenceRecord:
    cdef bytes whole  # many records, or only this one
    cdef Py_ssize_t start  # the offset of this record in ``whole``
    cdef readonly Py_ssize_t size
    cdef readonly str id
    cdef public object silence
    cdef public long arrival
    cdef Moment starts_at, ends_at, updated_at, expires_at
    # The first list that comes to the record fills these in. Later ones then read only the records that they show.
    cdef uint64_t digest  # of the silence; 0 until then
    cdef uint64_t matcher_bits  # each matcher sets two, by its hash
    cdef int sets  # of matchers


cdef Moment moment_of(ns)
cdef Reader silence_in(SilenceRecord record) except *


cdef inline int64_t apart_ns(Moment* a, Moment* b) noexcept nogil:
    # Return how much later the first time is than the second, up to a century.
    cdef int64_t century_s = 3_153_600_000LL
    return min(max(a.seconds - b.seconds, -century_s), century_s) * NS_PER_S + a.nanos - b.nanos


cdef inline int state_at(SilenceRecord record, Moment* now) noexcept:
    if apart_ns(now, &record.starts_at) < 0 and apart_ns(&record.starts_at, &record.updated_at):
        return PENDING
    if apart_ns(now, &record.ends_at) < 0 and apart_ns(&record.ends_at, &record.updated_at):
        return ACTIVE
    return EXPIRED
