# cython: freethreading_compatible=True
"""Converts texts character by character. Python says what becomes of a character, and a table remembers it."""

cimport cython
from cpython.mem cimport PyMem_Calloc, PyMem_Free
from libc.stdint cimport uint32_t


cdef extern from "Python.h":
    ctypedef struct PyUnicodeWriter:
        pass
    PyUnicodeWriter* PyUnicodeWriter_Create(Py_ssize_t length) except NULL
    int PyUnicodeWriter_WriteChar(PyUnicodeWriter* writer, Py_UCS4 char) except -1
    int PyUnicodeWriter_WriteStr(PyUnicodeWriter* writer, object text) except -1
    str PyUnicodeWriter_Finish(PyUnicodeWriter* writer)
    void PyUnicodeWriter_Discard(PyUnicodeWriter* writer)
    int PyUnicode_KIND(object text)
    void* PyUnicode_DATA(object text)
    uint32_t PyUnicode_READ(int kind, void* data, Py_ssize_t index) nogil

cdef enum:
    ASCII_END = 128  # these have slots of their own
    SHARED_SLOTS = 4096
    SEVERAL = 0x110000  # no character: the result is a text of another length than one
    PAUSE_CHARS = 16384
    CAPITAL_SIGMA = 0x3A3

cdef struct Slot:
    uint32_t key  # the character plus one, so that a zeroed slot is empty
    uint32_t result


cdef inline uint32_t slot_of(uint32_t code) noexcept nogil:
    return code if code < ASCII_END else ASCII_END + code % SHARED_SLOTS


@cython.final
cdef class CharacterMap:
    cdef object convert
    cdef Slot* slots
    cdef dict several  # by slot

    def __init__(self, convert not None):
        self.convert = convert
        self.several = {}

    def __dealloc__(self):
        PyMem_Free(self.slots)

    cdef int learn(self, uint32_t code) except -1:
        cdef str converted = self.convert(chr(code))
        cdef uint32_t slot = slot_of(code)
        if self.slots == NULL:
            self.slots = <Slot*>PyMem_Calloc(ASCII_END + SHARED_SLOTS, sizeof(Slot))
            if self.slots == NULL:
                raise MemoryError()
        if len(converted) == 1:
            self.slots[slot] = Slot(code + 1, ord(converted))
        else:
            self.several[slot] = converted
            self.slots[slot] = Slot(code + 1, SEVERAL)
        return 0

    cdef inline int result(self, uint32_t code) except -1:
        if self.slots == NULL or self.slots[slot_of(code)].key != code + 1:
            self.learn(code)
        return self.slots[slot_of(code)].result

    cdef inline int write(self, PyUnicodeWriter* writer, uint32_t code) except -1:
        cdef uint32_t result = self.result(code)
        if result == SEVERAL:
            return PyUnicodeWriter_WriteStr(writer, self.several[slot_of(code)])
        return PyUnicodeWriter_WriteChar(writer, result)

    def __call__(self, text not None):
        cdef Py_ssize_t i, size = length_of(text)
        cdef int kind = PyUnicode_KIND(text)
        cdef void* source = PyUnicode_DATA(text)
        cdef PyUnicodeWriter* writer = PyUnicodeWriter_Create(size)
        try:
            for i in range(size):
                self.write(writer, PyUnicode_READ(kind, source, i))
        except BaseException:
            PyUnicodeWriter_Discard(writer)
            raise
        return PyUnicodeWriter_Finish(writer)


cdef Py_ssize_t length_of(text) except -1:
    """Templates have subclasses of ``str``, which a typed argument would refuse."""
    if not isinstance(text, str):
        raise TypeError("expected a text")
    return len(<str>text)


@cython.final
cdef class Capitalizer:
    cdef CharacterMap roles, first, inner
    cdef object inner_sigma, pause

    def __init__(self, role, first, inner, inner_sigma, pause):
        self.roles = CharacterMap(role)
        self.first = CharacterMap(first)
        self.inner = CharacterMap(inner)
        self.inner_sigma = inner_sigma
        self.pause = pause

    def __call__(self, text not None):
        cdef Py_ssize_t i, size = length_of(text)
        cdef int kind = PyUnicode_KIND(text)
        cdef void* source = PyUnicode_DATA(text)
        cdef uint32_t code
        cdef int role, role_before = 0
        cdef bint in_word = False
        cdef PyUnicodeWriter* writer = PyUnicodeWriter_Create(size)
        try:
            for i in range(size):
                if i % PAUSE_CHARS == PAUSE_CHARS - 1:
                    self.pause()
                code = PyUnicode_READ(kind, source, i)
                role = self.roles.result(code)
                if role != c"a":
                    PyUnicodeWriter_WriteChar(writer, code)
                    if role == c" " or role == role_before == c".":
                        in_word = False
                elif not in_word:
                    self.first.write(writer, code)
                    in_word = True
                elif code == CAPITAL_SIGMA:
                    PyUnicodeWriter_WriteStr(writer, self.inner_sigma(text, i))
                else:
                    self.inner.write(writer, code)
                role_before = role
        except BaseException:
            PyUnicodeWriter_Discard(writer)
            raise
        return PyUnicodeWriter_Finish(writer)
