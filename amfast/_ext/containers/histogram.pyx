# cython: freethreading_compatible=True
"""Histograms for metrics."""

cimport cython
from libc.math cimport frexp
from libc.stdlib cimport free, malloc
from libc.string cimport memcpy, memset

_USUAL_BOUNDS = (0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0)

cdef enum:
    BOUNDS_MAX = 16
    SCHEMA = 3
    OCTAVE = 8  # buckets between a power of two and the next: 2 ** SCHEMA
    SPARSE_MAX = 100  # at most so many buckets are exposed; more are merged in pairs

cdef double ZERO_MAX = 2.0 ** -128  # a value up to this counts as zero

# The upper bound of each bucket of an octave, divided by the power of two above it.
cdef double[OCTAVE] WITHIN = [
    0.5, 0.5452538663326288, 0.5946035575013605, 0.6484197773255048,
    0.7071067811865475, 0.7711054127039704, 0.8408964152537144, 0.9170040432046711,
]


@cython.final
cdef class Histogram:
    """Counts observations in buckets with fixed bounds, and optionally in Prometheus' native buckets."""

    def __cinit__(self, bounds=_USUAL_BOUNDS, bint native=True):
        cdef double bound
        if len(bounds) > BOUNDS_MAX:
            raise ValueError("too many bounds")
        for bound in bounds:
            self._bounds[self._buckets] = bound
            self._buckets += 1
        self._is_native = native

    def __dealloc__(self):
        free(self._sparse)

    @property
    def bounds(self):
        return tuple([self._bounds[i] for i in range(self._buckets)])

    @property
    def counts(self):
        return [self._counts[i] for i in range(self._buckets + 1)]

    cpdef observe(self, double value):
        cdef int i = 0
        while i < self._buckets and value > self._bounds[i]:
            i += 1
        if self._is_native:
            self._observe_native(value)
        self._counts[i] += 1
        self.total += value

    cdef int _observe_native(self, double value) except -1:
        cdef double fraction
        cdef int exponent, i = 0
        if not value > ZERO_MAX:
            self._zeros += 1
            return 0
        fraction = frexp(value, &exponent)
        while i < OCTAVE and fraction > WITHIN[i]:
            i += 1
        i += (exponent - 1) * OCTAVE
        if not self._first <= i < self._first + self._size:
            self._reach(i)
        self._sparse[i - self._first] += 1
        return 0

    cdef int _reach(self, int key) except -1:
        """Extend the sparse buckets to cover a key, by whole octaves."""
        cdef int first = key - key % OCTAVE
        if key % OCTAVE < 0:  # C's remainder has the sign of the key.
            first -= OCTAVE
        cdef int end = first + OCTAVE
        cdef long long* wider
        if self._size:
            first, end = min(first, self._first), max(end, self._first + self._size)
        wider = <long long*>malloc((end - first) * sizeof(long long))
        if wider == NULL:
            raise MemoryError
        memset(wider, 0, (end - first) * sizeof(long long))
        if self._size:
            memcpy(wider + (self._first - first), self._sparse, self._size * sizeof(long long))
        free(self._sparse)
        self._sparse = wider
        self._first = first
        self._size = end - first
        return 0

    def sparse(self):
        cdef int i
        cdef int schema = SCHEMA
        if not self._is_native:
            return None
        buckets = {self._first + i: self._sparse[i] for i in range(self._size) if self._sparse[i]}
        while len(buckets) > SPARSE_MAX:
            schema -= 1
            merged = {}
            for key, count in buckets.items():
                merged[(key + 1) >> 1] = merged.get((key + 1) >> 1, 0) + count
            buckets = merged
        return schema, self._zeros, buckets
