# cython: freethreading_compatible=True
"""When flushes under way are given up."""

from bisect import bisect_left, insort
from types import GenericAlias

cimport cython

cdef enum:
    APART_US = 10000  # those that are due so close to one another are seen to together
cdef long long NEVER_US = 1 << 62

AT_ONCE = 4


@cython.final
cdef class Deadlines:
    """See the stub."""

    cdef dict _buckets  # the time of each flush, by that time in units of APART_US
    cdef list _numbers  # of the buckets, in order; none of them is empty
    cdef object _clock, _give_up, _timer
    cdef long long _next_us  # when the next look at them is due

    def __init__(self, clock, give_up):
        self._clock, self._give_up = clock, give_up
        self._buckets, self._numbers = {}, []
        self._next_us = NEVER_US

    __class_getitem__ = classmethod(GenericAlias)

    def add(self, flush, long long due_us):
        cdef object number = due_us // APART_US
        cdef dict bucket = self._buckets.get(number)
        if bucket is None:
            bucket = self._buckets[number] = {}
            insort(self._numbers, number)
        bucket[flush] = due_us
        if due_us < self._next_us:
            self._look_at(due_us)

    def discard(self, flush, long long due_us):
        cdef object number = due_us // APART_US
        cdef dict bucket = self._buckets.get(number)
        if bucket is not None:
            bucket.pop(flush, None)
            if not bucket:
                del self._buckets[number]
                del self._numbers[bisect_left(self._numbers, number)]

    def latest_first(self):
        for number in reversed(self._numbers.copy()):
            yield from reversed(list(self._buckets.get(number, ())))

    def clear(self):
        self._buckets, self._numbers = {}, []
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        self._next_us = NEVER_US

    cdef _look_at(self, long long due_us):
        cdef double wait_s = (due_us - <long long>self._clock.monotonic_us()) / 1e6
        if self._timer is not None:
            self._timer.cancel()
        self._next_us = due_us
        self._timer = self._clock.call_later(max(wait_s, 0.0), self._look)

    def _look(self):
        cdef long long due_us, now_us = self._clock.monotonic_us()
        self._timer = None
        self._next_us = NEVER_US
        for _ in range(AT_ONCE):
            if not self._numbers:
                return
            flush, due_us = next(iter(self._buckets[self._numbers[0]].items()))
            if due_us > now_us:
                self._look_at(max(due_us, now_us + APART_US))
                return
            self.discard(flush, due_us)
            self._give_up(flush)
        self._look_at(now_us)
