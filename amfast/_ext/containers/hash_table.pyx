# cython: freethreading_compatible=True
"""Holds the hashes of a flood's alerts in 10 to 30 bytes each, where a set or a dict takes a hundred."""

cimport cython
from cpython.long cimport PyLong_AsUnsignedLongLongMask
from libc.stdint cimport int64_t, uint32_t, uint64_t

cdef extern from "Python.h":  # With these, tracemalloc sees the memory.
    void* calloc "PyMem_RawCalloc"(size_t, size_t) nogil
    void free "PyMem_RawFree"(void*) nogil

cdef enum:
    FIRST_ROOM = 8


@cython.final
cdef class HashTable:
    cdef uint64_t* hashes  # 0 is a free slot, so the hash 0 has the extra slot at ``room``, where it is stored as 1
    cdef uint32_t* numbers  # NULL as long as all are 0
    cdef size_t room, size

    def __cinit__(self, hashes=()):
        self._grow(FIRST_ROOM)
        self.update(hashes)

    def __dealloc__(self):
        free(self.hashes)
        free(self.numbers)

    cdef inline size_t _slot(self, uint64_t hashed) noexcept:
        """Return the slot that has a hash, or else the free one where it belongs."""
        cdef size_t slot = (hashed * 0x9E3779B97F4A7C15ULL >> 32) & (self.room - 1)
        if hashed == 0:
            return self.room
        while self.hashes[slot] != 0 and self.hashes[slot] != hashed:
            slot = (slot + 1) & (self.room - 1)
        return slot

    cdef int _grow(self, size_t room) except -1:
        cdef uint64_t* old_hashes = self.hashes
        cdef uint32_t* old_numbers = self.numbers
        cdef size_t old_room = self.room, old, slot
        cdef uint64_t* hashes = <uint64_t*>calloc(room + 1, sizeof(uint64_t))
        cdef uint32_t* numbers = <uint32_t*>calloc(room + 1, sizeof(uint32_t)) if old_numbers else NULL
        if hashes == NULL or (old_numbers and numbers == NULL):
            free(hashes)
            free(numbers)
            raise MemoryError
        self.hashes, self.numbers, self.room = hashes, numbers, room
        for old in range(old_room + 1 if old_hashes else 0):
            if old_hashes[old]:
                slot = room if old == old_room else self._slot(old_hashes[old])
                hashes[slot] = old_hashes[old]
                if numbers:
                    numbers[slot] = old_numbers[old]
        free(old_hashes)
        free(old_numbers)
        return 0

    cdef Py_ssize_t _entered(self, key) except -1:
        """Return the slot of a hash, which is added if it is new."""
        cdef uint64_t hashed = PyLong_AsUnsignedLongLongMask(key)
        cdef size_t slot = self._slot(hashed)
        if self.hashes[slot] == 0:
            if 5 * (self.size + 1) > 4 * self.room:
                self._grow(2 * self.room)
                slot = self._slot(hashed)
            self.hashes[slot] = hashed if hashed else 1
            self.size += 1
        return slot

    cdef inline bint _has(self, key) except -1:
        cdef size_t slot = self._slot(PyLong_AsUnsignedLongLongMask(key))
        return self.hashes[slot] != 0

    def __len__(self):
        return self.size

    def __contains__(self, key):
        return self._has(key)

    def __iter__(self):
        cdef size_t slot = 0
        while slot <= self.room:
            if self.hashes[slot]:
                yield <int64_t>self.hashes[slot] if slot < self.room else 0
            slot += 1

    def add(self, key):
        cdef size_t size = self.size
        self._entered(key)
        return self.size > size

    def update(self, hashes):
        for key in hashes:
            self._entered(key)

    def put(self, key, uint32_t number):
        cdef Py_ssize_t slot = self._entered(key)
        if self.numbers == NULL:
            self.numbers = <uint32_t*>calloc(self.room + 1, sizeof(uint32_t))
            if self.numbers == NULL:
                raise MemoryError
        self.numbers[slot] = number

    def number_of(self, key):
        cdef size_t slot = self._slot(PyLong_AsUnsignedLongLongMask(key))
        return self.numbers[slot] if self.numbers else 0

    def has_any(self, hashes):
        for key in hashes:
            if self._has(key):
                return True
        return False

    def has_all(self, hashes):
        for key in hashes:
            if not self._has(key):
                return False
        return True
