# Hides objects from the garbage collector's search for cycles.

cdef extern from "Python.h":
    void PyObject_GC_UnTrack(void* thing)


cdef inline object untracked(container):
    # The list or tuple must never become part of a reference cycle.
    PyObject_GC_UnTrack(<void*>container)
    return container
