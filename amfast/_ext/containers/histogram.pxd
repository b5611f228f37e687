cdef class Histogram:
    cdef readonly double total
    cdef double _bounds[16]
    cdef long long _counts[17]
    cdef int _buckets
    cdef bint _is_native
    cdef long long _zeros
    cdef long long* _sparse  # the counts of the keys from _first on
    cdef int _first
    cdef int _size

    cpdef observe(self, double value)
    cdef int _observe_native(self, double value) except -1
    cdef int _reach(self, int key) except -1
