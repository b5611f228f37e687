# cython: freethreading_compatible=True
"""Containers for a million items that do not stall the event loop."""

from itertools import chain
from types import GenericAlias

cimport cython
from cpython.dict cimport PyDict_GetItemWithError
from cpython.object cimport PyObject, PyObject_Hash
from libc.stdint cimport uint64_t

from amfast._ext.containers.untracked cimport untracked

cdef enum:
    WHOLE_MAX = 1024  # up to so many items stay in one dict, which can be split within a millisecond
    PART_BITS = 8
    ROOMY_ITEM_BYTES = 128  # a dict that has only grown takes less than half of that for an item
    SMALL_DICT_BYTES = 1024
cdef uint64_t SPREAD = 0x9E3779B97F4A7C15  # within a part, Python goes by the low bits of a hash


@cython.final
cdef class LargeDict:
    """A mapping that is split into many dicts, so that growing never takes long."""

    def __cinit__(self):
        self._parts = [{}]

    __class_getitem__ = classmethod(GenericAlias)

    cdef inline dict _part(self, key):
        if len(self._parts) == 1:
            return <dict>self._parts[0]
        return <dict>self._parts[(<uint64_t>PyObject_Hash(key) * SPREAD) >> (64 - PART_BITS)]

    cpdef get(self, key):
        cdef PyObject* stored = PyDict_GetItemWithError(self._part(key), key)
        return None if stored == NULL else <object>stored

    def __getitem__(self, key):
        return self._part(key)[key]

    def __setitem__(self, key, value):
        cdef dict part = self._part(key)
        cdef Py_ssize_t old_size = len(part)
        part[key] = value
        self._count += len(part) - old_size
        if self._count > WHOLE_MAX and len(self._parts) == 1:
            self._parts = [{} for _ in range(1 << PART_BITS)]
            for key, value in part.items():
                self._part(key)[key] = value

    def pop(self, key):
        cdef dict part = self._part(key)
        cdef Py_ssize_t old_size = len(part)
        stored = part.pop(key, None)
        cdef Py_ssize_t size = len(part)
        if size < old_size:
            self._count -= 1
            if size & (size - 1) == 0:
                fit(part)
        return stored

    def __contains__(self, key):
        return key in self._part(key)

    def __iter__(self):
        return chain.from_iterable(map(list, self._parts))

    def __len__(self):
        return self._count

    @property
    def parts(self):
        return tuple(self._parts)


def fit(dict items not None):
    if items.__sizeof__() > SMALL_DICT_BYTES + ROOMY_ITEM_BYTES * len(items):
        kept = dict(items)
        items.clear()
        items.update(kept)


def large_list(items):
    return untracked(list(items))
