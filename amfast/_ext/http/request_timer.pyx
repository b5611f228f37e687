# cython: freethreading_compatible=True
"""Measures the duration of handlers and other calls, and reads the monotonic clock."""

cimport cython
from posix.time cimport CLOCK_MONOTONIC, clock_gettime, timespec

from amfast._ext.http.http_message cimport ResponseFields
from amfast._ext.containers.histogram cimport Histogram


@cython.final
cdef class RequestMeter:
    cdef object _handler
    cdef object _now_ns
    cdef object _otherwise
    cdef Histogram _times
    cdef Histogram _sizes

    def __init__(self, handler, now_ns, Histogram times not None, Histogram sizes, otherwise):
        self._handler = handler
        self._now_ns = now_ns
        self._times = times
        self._sizes = sizes
        self._otherwise = otherwise

    def __call__(self, request):
        cdef long long start_ns = self._now_ns()
        cdef object result = self._handler(request)
        if isinstance(result, ResponseFields):
            if (<ResponseFields>result).status == 200 and (<ResponseFields>result).parts is None:
                self._times.observe((<long long>self._now_ns() - start_ns) / 1e9)
                if self._sizes is not None:
                    self._sizes.observe(len((<ResponseFields>result).body))
                return result
        return self._otherwise(result, start_ns)


@cython.final
cdef class TimedFunction:
    cdef object _function
    cdef object _now_ns
    cdef Histogram _times
    cdef long long _every
    cdef readonly long long calls, misses

    def __init__(self, function, now_ns, Histogram times not None, long long every=1):
        self._function = function
        self._now_ns = now_ns
        self._times = times
        self._every = every

    def __call__(self, *args):
        cdef long long start_ns
        cdef object result
        self.calls += 1
        if self._every > 1 and self.calls % self._every != 1:
            result = self._function(*args)
        else:
            start_ns = self._now_ns()
            result = self._function(*args)
            self._times.observe((<long long>self._now_ns() - start_ns) / 1e9)
        self.misses += result is None
        return result

    def repeat(self, long long count):
        cdef long long timed = (self.calls + count + self._every - 1) // self._every
        timed -= (self.calls + self._every - 1) // self._every
        self.calls += count
        while timed:
            self._times.observe(0.0)
            timed -= 1


def monotonic_us():
    cdef timespec now
    clock_gettime(CLOCK_MONOTONIC, &now)
    return <long long>now.tv_sec * 1000000 + now.tv_nsec // 1000
