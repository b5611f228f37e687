# Objects that Python need not look at when it searches for cycles.

cdef extern from "Python.h":
    void PyObject_GC_UnTrack(void* thing)


cdef inline object untracked(container):
    # A list or tuple that must never come to be part of a cycle.
    PyObject_GC_UnTrack(<void*>container)
    return container
