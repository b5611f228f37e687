# A group of alerts, and the steps of its flushes in which nothing is waited for.

from libc.stdint cimport uint32_t, uint64_t

from amfast._ext.flush cimport Flush, SentFlush
from amfast._ext.alerts.grouping cimport Members, Places, flag
from amfast._ext.alerts.snapshot cimport Snapshot

cdef class Sent:
    cdef readonly Flush flush
    cdef readonly Snapshot snapshot
    cdef readonly object outcome

cdef class GroupRoute:
    cdef readonly object route, pipeline, context
    cdef readonly bint has_receivers, renders_labels
    cdef Places places
    cdef str receiver
    cdef object make_tail, make_alert, labels
    cdef bint keeps_tail
    cdef long long wait_us, period_us, longest_us, repeat_ns

cdef class PlainGroup:
    cdef readonly GroupRoute _way
    cdef readonly Members members
    cdef public object _flushing, _cache
    cdef public frozenset _owed
    cdef public long long _beat_us, _began_us, _flushes
    cdef public uint64_t _cache_version
    cdef public flag _is_late, _has_waited, _tick_missed, _is_halted, _is_cut_off, _has_failed
    cdef public uint32_t slot
    cdef str _key
    cdef object _labels
    cdef long long _first_starts_us  # when the first alert began, by the wall clock
    cdef long long _due_us, _flushed_us  # both are ``NEVER_US`` while there is none

    cpdef double put_off_s(self, has_met) except -1
    cdef bint _is_in_step(self, long long met_us) except -1
    cpdef long long due_after(self, long long began_us) noexcept
    cpdef long long _limit_us(self) except -1
    cpdef Flush _flush_at(self, long long now_ns, long long deadline_us)
    cpdef _keep_cache(self, Flush flush, Snapshot snapshot)
    cpdef _forget_ended(self, Snapshot snapshot, frozenset owed, bint is_recorded)
    cpdef _end_flush(self)
    cdef int _start_flush(self, long long late_us) except -1
    cdef Snapshot _snapshot_at_once(self, long long now_ns)
    cdef int _wait_for_answer(self, Flush flush, Snapshot snapshot, SentFlush outcome) except -1
    cdef object _told_to(self)
