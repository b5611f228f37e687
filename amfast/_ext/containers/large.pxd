# Containers for a million items that do not stall the event loop.

cdef class LargeDict:
    cdef list _parts
    cdef Py_ssize_t _count

    cdef inline dict _part(self, key)
    cpdef get(self, key)
