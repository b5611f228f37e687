# cython: freethreading_compatible=True
"""Converts texts character by character. Python says what becomes of a character, and a table remembers it."""

cimport cython
from cpython.mem cimport PyMem_Calloc, PyMem_Free
from libc.stdint cimport uint32_t


cdef extern from "Python.h":
    ctypedef struct PyUnicodeWriter:
        pass
    PyUnicodeWriter* PyUnicodeWriter_Create(Py_ssize_t length) except NULL
    int PyUnicodeWriter_WriteUCS4(PyUnicodeWriter* writer, uint32_t* chars, Py_ssize_t size) except -1
    str PyUnicodeWriter_Finish(PyUnicodeWriter* writer)
    void PyUnicodeWriter_Discard(PyUnicodeWriter* writer)
    int PyUnicode_KIND(object text)
    void* PyUnicode_DATA(object text)
    uint32_t PyUnicode_READ(int kind, void* data, Py_ssize_t index) nogil

cdef enum:
    ASCII_END = 128  # these have slots of their own
    SHARED_SLOTS = 4096
    SEVERAL = 0x110000  # no character: the result is a text of another length than one
    BATCH_CHARS = 256
    PAUSE_CHARS = 16384
    CAPITAL_SIGMA = 0x3A3

cdef struct Slot:
    uint32_t key  # the character plus one, so that a zeroed slot is empty
    uint32_t result

cdef struct Output:
    PyUnicodeWriter* writer  # It takes a batch several times faster than its characters.
    Py_ssize_t waiting
    uint32_t batch[BATCH_CHARS]


cdef int begin(Output* out, Py_ssize_t size) except -1:
    out.writer = PyUnicodeWriter_Create(size)
    out.waiting = 0
    return 0


cdef int flush(Output* out) except -1:
    PyUnicodeWriter_WriteUCS4(out.writer, out.batch, out.waiting)
    out.waiting = 0
    return 0


cdef inline int put(Output* out, uint32_t code) except -1:
    out.batch[out.waiting] = code
    out.waiting += 1
    return flush(out) if out.waiting == BATCH_CHARS else 0


cdef int put_text(Output* out, str text) except -1:
    cdef Py_UCS4 code
    for code in text:
        put(out, code)
    return 0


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

    cdef inline int write(self, Output* out, uint32_t code) except -1:
        cdef uint32_t result = self.result(code)
        if result == SEVERAL:
            return put_text(out, self.several[slot_of(code)])
        return put(out, result)

    def __call__(self, text not None):
        cdef Py_ssize_t i, size = length_of(text)
        cdef int kind = PyUnicode_KIND(text)
        cdef void* source = PyUnicode_DATA(text)
        cdef Output out
        begin(&out, size)
        try:
            for i in range(size):
                self.write(&out, PyUnicode_READ(kind, source, i))
            flush(&out)
        except BaseException:
            PyUnicodeWriter_Discard(out.writer)
            raise
        return PyUnicodeWriter_Finish(out.writer)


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
        cdef Output out
        begin(&out, size)
        try:
            for i in range(size):
                if i % PAUSE_CHARS == PAUSE_CHARS - 1:
                    self.pause()
                code = PyUnicode_READ(kind, source, i)
                role = self.roles.result(code)
                if role != c"a":
                    put(&out, code)
                    if role == c" " or role == role_before == c".":
                        in_word = False
                elif not in_word:
                    self.first.write(&out, code)
                    in_word = True
                elif code == CAPITAL_SIGMA:
                    put_text(&out, self.inner_sigma(text, i))
                else:
                    self.inner.write(&out, code)
                role_before = role
            flush(&out)
        except BaseException:
            PyUnicodeWriter_Discard(out.writer)
            raise
        return PyUnicodeWriter_Finish(out.writer)
