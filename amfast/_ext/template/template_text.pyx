# cython: freethreading_compatible=True
"""The most frequent text operations of templates: escaping for HTML, and joining."""

cimport cython
from cpython.unicode cimport PyUnicode_1BYTE_DATA, PyUnicode_Join
from libc.stdint cimport uint8_t


cdef extern from *:
    """
    #include <stdint.h>
    /* Characters that a reference becomes longer by in HTML; NUL counts as one that needs more than that. */
    static const uint8_t amf_html_more[64] = {
        [0] = 255, ['"'] = 4, ['&'] = 4, ['\\''] = 4, ['+'] = 4, ['<'] = 3, ['>'] = 3};
    static const char *amf_html_codes[64] = {
        ['"'] = "&#34;", ['&'] = "&amp;", ['\\''] = "&#39;", ['+'] = "&#43;", ['<'] = "&lt;", ['>'] = "&gt;"};
    /* What stays as it is in a URL: letters, digits, and -._~ !#$&*+,/:;=?@[] */
    static const uint8_t amf_in_url[256] = {
        ['-'] = 1, ['.'] = 1, ['_'] = 1, ['~'] = 1, ['!'] = 1, ['#'] = 1, ['$'] = 1, ['&'] = 1, ['*'] = 1, ['+'] = 1,
        [','] = 1, ['/'] = 1, [':'] = 1, [';'] = 1, ['='] = 1, ['?'] = 1, ['@'] = 1, ['['] = 1, [']'] = 1,
        ['0'] = 1, 1, 1, 1, 1, 1, 1, 1, 1, 1,
        ['A'] = 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1,
        ['a'] = 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1};
    """
    const uint8_t amf_html_more[64]
    const char* amf_html_codes[64]
    const uint8_t amf_in_url[256]
    int PyUnicode_KIND(object text)
    void* PyUnicode_DATA(object text)
    bint PyUnicode_IS_ASCII(object text)
    Py_UCS4 PyUnicode_READ(int kind, void* data, Py_ssize_t index) nogil
    void PyUnicode_WRITE(int kind, void* data, Py_ssize_t index, Py_UCS4 value) nogil
    Py_UCS4 PyUnicode_MAX_CHAR_VALUE(object text)
    str PyUnicode_New(Py_ssize_t size, Py_UCS4 char_max)


cdef str as_html(str text):
    cdef int kind = PyUnicode_KIND(text)
    cdef void* source = PyUnicode_DATA(text)
    cdef Py_ssize_t i, at = 0, size = len(text), more = 0
    cdef Py_UCS4 char
    cdef uint8_t longer
    for i in range(size):
        char = PyUnicode_READ(kind, source, i)
        if char < 64:
            longer = amf_html_more[char]
            if longer == 255:
                return as_html(text.replace("\0", "\ufffd"))
            more += longer
    if not more:
        return text
    cdef str written = PyUnicode_New(size + more, PyUnicode_MAX_CHAR_VALUE(text))
    cdef void* to = PyUnicode_DATA(written)
    cdef const char* code
    for i in range(size):
        char = PyUnicode_READ(kind, source, i)
        if char >= 64 or not amf_html_more[char]:
            PyUnicode_WRITE(kind, to, at, char)
            at += 1
            continue
        code = amf_html_codes[char]
        while code[0]:
            PyUnicode_WRITE(kind, to, at, <uint8_t>code[0])
            at += 1
            code += 1
    return written


cdef str as_url(str text):
    """Return the text if it needs no escaping as a URL."""
    if not PyUnicode_IS_ASCII(text):
        return None
    cdef const uint8_t* source = <const uint8_t*>PyUnicode_1BYTE_DATA(text)
    cdef Py_ssize_t i
    for i in range(len(text)):
        if not amf_in_url[source[i]]:
            return None
    return text


cdef str as_start_of_url(str text):
    """Return the text if it begins with a usual scheme, which cannot run a script."""
    if text.startswith("http://") or text.startswith("https://"):
        return text
    return None


ctypedef str (*Escape)(str text)


@cython.final
cdef class Escaper:
    cdef Escape escape
    cdef object fallback

    def __init__(self, str context not None, fallback not None):
        if context == "html":
            self.escape = as_html
        elif context == "url":
            self.escape = as_url
        else:
            self.escape = as_start_of_url
        self.fallback = fallback

    def __call__(self, *values):
        cdef str escaped
        if len(values) == 1:
            value = values[0]
            if type(value) is str:
                escaped = self.escape(<str>value)
            else:
                escaped = str(value) if type(value) is int else None
            if escaped is not None:
                return escaped
        return self.fallback(*values)


def html_escaped(str text not None):
    return as_html(text)


def joined(str separator not None, items not None, Py_ssize_t length_max):
    cdef Py_ssize_t size = 0
    for text in items:
        size += len(text) + len(separator)
        if size - len(separator) > length_max:
            return None
    return PyUnicode_Join(separator, items)
