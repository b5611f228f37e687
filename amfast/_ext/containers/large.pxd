# Containers of a million things that do not hold up the event loop.

cdef class LargeDict:
    cdef list _parts
    cdef Py_ssize_t _count

    cdef inline dict _part(self, key)
    cpdef get(self, key)
