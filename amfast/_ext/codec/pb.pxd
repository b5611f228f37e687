from libc.stdint cimport int32_t, int64_t

from amfast._ext.codec.protobuf cimport Reader

cpdef enum:
    RECORD_BYTES_MAX = 4194304  # Alertmanager refuses a longer record, and all records that come with it
    DELIMITED_BYTES_MAX = 4194308

cdef struct Moment:
    int64_t seconds  # since the epoch, limited to the range that can be written again
    int32_t nanos


cdef int read_moment(Reader* reader, Moment* moment) except -1
cdef object nanoseconds(Moment moment)
cdef bytes in_new_form(bytes record)
cdef bytes delimited(record)
cpdef bytes encode_entry(entry, expires_at_ns)
