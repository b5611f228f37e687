# cython: freethreading_compatible=True
"""Regular expressions read as globs: what most people write is plain text with ``.*`` here and there."""

from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize, PyBytes_GET_SIZE
from cpython.unicode cimport PyUnicode_1BYTE_DATA, PyUnicode_AsUTF8AndSize, PyUnicode_GET_LENGTH
from libc.stdint cimport uint8_t
from libc.string cimport memchr, memcmp

from amfast._ext.runtime.threads cimport give_way

cdef extern from "Python.h":
    bint PyUnicode_IS_ASCII(object text)
    void PyObject_GC_UnTrack(void* thing)

cdef extern from *:
    """
    #ifndef _GNU_SOURCE
    extern void *memmem(const void *, size_t, const void *, size_t);
    #else
    #include <string.h>
    #endif
    static const unsigned char amf_special[256] = {
        ['\\\\'] = 1, ['.'] = 1, ['+'] = 1, ['*'] = 1, ['?'] = 1, ['('] = 1, [')'] = 1,
        ['|'] = 1, ['['] = 1, [']'] = 1, ['{'] = 1, ['}'] = 1, ['^'] = 1, ['$'] = 1,
    };
    """
    void* memmem(const void* where, size_t where_size, const void* what, size_t size) nogil
    const uint8_t* amf_special  # characters that do not stand for themselves

cdef enum:
    DEPTH_MAX = 50  # of parentheses in each other
    PRODUCT_MAX = 256  # globs that come of several lists of alternatives, one behind the other
    COPIED_MAX = 16 << 20  # bytes, while an expression is read
    CHOICES_MAX = 4  # characters in brackets that count as alternatives
    UNINTERRUPTED = 2048  # alternatives that are read before another thread may have a turn
    VARIED_MAX = 64  # bytes between two gaps that hold any one character; each place is tried for them

cdef bytes GAP = b"\xff"
cdef bytes ANY = b"\xfe"
cdef bytes SOME = b"\xfe\xff"
cdef bytes FOLDED = bytes(range(128)).lower() + GAP * 128  # other letters may have cases of several lengths


# Reading

cdef struct Source:
    const uint8_t* at
    const uint8_t* end
    bint is_exact  # what was read so far says all that the expression says
    bint is_first  # nothing was read of the sequence yet
    bint folds  # letters stand for both cases
    int depth
    size_t copied


cdef inline bint _is_letter(uint8_t byte) noexcept nogil:
    return c"a" <= (byte | 0x20) <= c"z"


cdef inline bint _is_word(uint8_t byte) noexcept nogil:
    return _is_letter(byte) or c"0" <= byte <= c"9"


cdef inline bint _is_special(uint8_t byte) noexcept nogil:
    return amf_special[byte]


cdef inline int _char_size(uint8_t byte) noexcept nogil:
    return 1 if byte < 0xC0 else 2 if byte < 0xE0 else 3 if byte < 0xF0 else 4


cdef size_t _repeat_size(const uint8_t* at, const uint8_t* end, bint* may_be_none) noexcept nogil:
    """The length of ``{2}``, ``{2,}`` or ``{2,3}``; 0 for what only looks like it, which stands for itself."""
    cdef const uint8_t* start = at
    at += 1
    may_be_none[0] = True
    if at == end or not c"0" <= at[0] <= c"9":
        return 0
    while at < end and c"0" <= at[0] <= c"9":
        may_be_none[0] = may_be_none[0] and at[0] == c"0"
        at += 1
    if at < end and at[0] == c",":
        at += 1
        while at < end and c"0" <= at[0] <= c"9":
            at += 1
    return at + 1 - start if at < end and at[0] == c"}" else 0


cdef list _joined(Source* source, list first, list second):
    """Each of the first before each of the second; None if that is too much."""
    cdef bytes one, other
    cdef size_t size = 0, more = 0
    cdef Py_ssize_t count = len(first), others = len(second)
    if count == 1 and PyBytes_GET_SIZE(<bytes>first[0]) == 0:
        return second
    if others == 1 and PyBytes_GET_SIZE(<bytes>second[0]) == 0:
        return first
    if count > 1 and others > 1 and count * others > PRODUCT_MAX:
        return None
    for one in first:
        size += PyBytes_GET_SIZE(one)
    for other in second:
        more += PyBytes_GET_SIZE(other)
    source.copied += size * others + more * count
    if source.copied > COPIED_MAX:
        return None
    cdef list joined = []
    for one in first:
        for other in second:
            joined.append(one + other)
            if len(joined) % UNINTERRUPTED == 0:
                give_way()
    return joined


cdef bytes _plain(Source* source, const uint8_t* start, const uint8_t* end):
    """Text that stands for itself, or its letters for both cases."""
    cdef bytes text = PyBytes_FromStringAndSize(<const char*>start, end - start)
    if source.folds:
        source.is_exact = False
        return text.translate(FOLDED)
    return text


cdef list _alternatives(Source* source):
    """Up to the end of the group; None for what is not understood."""
    cdef list found = [], some
    while True:
        some = _sequence(source)
        if some is None:
            return None
        found += some
        if len(found) % UNINTERRUPTED == 0:
            give_way()
        if source.at == source.end or source.at[0] != c"|":
            return found
        source.at += 1


cdef list _sequence(Source* source):
    cdef list found = [b""], some
    cdef bytes tail = b""  # of each that was found
    cdef const uint8_t* first = source.at
    cdef const uint8_t* start
    cdef const uint8_t* last
    cdef const uint8_t* at
    while source.at < source.end and source.at[0] != c"|" and source.at[0] != c")":
        start = last = at = source.at
        while at < source.end and not _is_special(at[0]):
            last = at
            at += _char_size(at[0])
        source.at = at
        if at > start:
            if source.at < source.end and memchr(b"*+?{", source.at[0], 4) != NULL:
                if last > start:
                    tail += _plain(source, start, last)
                some = [_plain(source, last, source.at)]
            else:
                tail += _plain(source, start, source.at)
                continue
        else:
            source.is_first = start == first
            some = _atom(source)
        if some is not None:
            some = _repeated(source, some)
        if some is None:
            return None
        if len(some) == 1:
            source.copied += PyBytes_GET_SIZE(tail)
            tail += <bytes>some[0]
        else:
            found = _joined(source, found, [tail])
            if found is not None:
                found = _joined(source, found, some)
            tail = b""
        if found is None or source.copied > COPIED_MAX:
            return None
    return _joined(source, found, [tail])


cdef list _repeated(Source* source, list some):
    """What an operator behind it makes of something."""
    cdef uint8_t sign = source.at[0] if source.at < source.end else 0
    cdef size_t size
    cdef bint may_be_none = sign != c"+"
    if sign == c"{":
        size = _repeat_size(source.at, source.end, &may_be_none)
        if size == 0:
            return some
        source.at += size
        source.is_exact = False
    elif sign == c"*" or sign == c"+" or sign == c"?":
        source.at += 1
    else:
        return some
    if source.at < source.end and source.at[0] == c"?":  # takes as little as it can, which makes no difference here
        source.at += 1
    if source.at < source.end and memchr(b"*+?", source.at[0], 3) != NULL:
        return None
    if sign == c"?":
        return some + [b""]
    if sign != c"{" and len(some) == 1 and <bytes>some[0] == ANY:
        return [GAP] if may_be_none else [SOME]
    source.is_exact = False
    return [GAP] if may_be_none else _joined(source, some, [GAP])


cdef list _atom(Source* source):
    """Anything but plain text."""
    cdef uint8_t byte = source.at[0]
    cdef bint may_be_none
    source.at += 1
    if byte == c".":
        return [ANY]
    if byte == c"(":
        return _group(source)
    if byte == c"[":
        return _class(source)
    if byte == c"\\":
        return _escaped(source)
    if byte == c"^" or byte == c"$":
        if source.depth or not (source.is_first if byte == c"^" else source.at == source.end or source.at[0] == c"|"):
            source.is_exact = False
        return [b""]
    if byte == c"]" or byte == c"}" or (
        byte == c"{" and _repeat_size(source.at - 1, source.end, &may_be_none) == 0
    ):
        source.is_exact = False
        return [PyBytes_FromStringAndSize(<const char*>source.at - 1, 1)]
    return None


cdef list _escaped(Source* source):
    cdef uint8_t byte
    if source.at == source.end:
        return None
    byte = source.at[0]
    source.at += 1
    if byte < 0x80 and not _is_word(byte):
        return [PyBytes_FromStringAndSize(<const char*>source.at - 1, 1)]
    if byte == c"n":
        return [b"\n"]
    if byte == c"t":
        return [b"\t"]
    source.is_exact = False
    if memchr(b"dwsDWS", byte, 6) != NULL:
        return [ANY]
    if memchr(b"bBAz", byte, 4) != NULL:
        return [b""]
    return None


cdef list _class(Source* source):
    """One of several characters, which are alternatives if they are few."""
    cdef list found = []
    cdef uint8_t byte
    cdef bint is_few = source.at < source.end and source.at[0] != c"^", is_first = True
    if not is_few:
        source.at += 1
    while True:
        if source.at >= source.end:
            return None
        byte = source.at[0]
        source.at += 1
        if byte == c"]" and not is_first:
            break
        is_first = False
        if byte == c"[" and source.at < source.end and source.at[0] == c":":
            return None
        if byte == c"\\":
            if source.at >= source.end or _is_word(source.at[0]):
                is_few = False
                if source.at < source.end and memchr(b"dwsDWSntrfvab", source.at[0], 13) == NULL:
                    return None
            source.at += 1
        elif byte == c"-" or byte >= 0x80 or (source.folds and _is_letter(byte)):
            is_few = False
        if is_few and len(found) <= CHOICES_MAX:
            found.append(PyBytes_FromStringAndSize(<const char*>source.at - 1, 1))
    if is_few and len(found) <= CHOICES_MAX:
        return found
    source.is_exact = False
    return [ANY]


cdef list _group(Source* source):
    cdef bint folds = source.folds, is_set = True
    cdef list found
    if source.at < source.end and source.at[0] == c"?":
        source.at += 1
        if source.at < source.end and source.at[0] == c"P":
            source.at += 1
            source.is_exact = False
        if source.at < source.end and source.at[0] == c"<":
            while source.at < source.end and source.at[0] != c">":
                source.at += 1
            source.is_exact = False
        else:
            while source.at < source.end and source.at[0] != c":":
                source.is_exact = False
                if source.at[0] == c")":  # for what is behind it in the group around it
                    source.at += 1
                    if source.at < source.end and memchr(b"*+?{", source.at[0], 4) != NULL:
                        return None  # it repeats what is before the parentheses
                    return [b""]
                if source.at[0] == c"-":
                    is_set = False
                elif source.at[0] == c"i":
                    source.folds = is_set
                elif not _is_letter(source.at[0]):
                    return None
                source.at += 1
        source.at += 1
        if source.at > source.end:
            return None
    source.depth += 1
    if source.depth > DEPTH_MAX:
        return None
    found = _alternatives(source)
    if found is None or source.at == source.end:
        return None
    source.at += 1
    source.depth -= 1
    source.folds = folds
    return found


cdef bint _is_quick(bytes glob) noexcept:
    """Whether it takes linear time to match."""
    cdef const uint8_t* at = <const uint8_t*>PyBytes_AS_STRING(glob)
    cdef const uint8_t* end = at + PyBytes_GET_SIZE(glob)
    cdef const uint8_t* start = at
    cdef bint is_varied = False
    if memchr(at, ONE, end - at) == NULL:
        return True
    while at < end:
        if at[0] == MANY:
            is_varied = False
            start = at
        elif at[0] == ONE:
            is_varied = True
        if is_varied and at - start > VARIED_MAX and start[0] == MANY:
            return False
        at += 1
    return True


def globs_of(str text not None):
    cdef Source source
    cdef Py_ssize_t size
    cdef list found
    cdef bytes glob
    try:
        source.at = <const uint8_t*>PyUnicode_AsUTF8AndSize(text, &size)
    except UnicodeEncodeError:
        return None
    source.end = source.at + size
    source.is_exact, source.folds, source.depth, source.copied = True, False, 0, 0
    found = _alternatives(&source)
    if found is None or source.at != source.end:
        return None
    if source.is_exact:
        for glob in found:
            if not _is_quick(glob):
                source.is_exact = False
                break
    return without_cycles(found), bool(source.is_exact)


cpdef without_cycles(texts):
    PyObject_GC_UnTrack(<void*>texts)
    return texts


def has_gaps(list globs not None):
    cdef bytes glob
    cdef const uint8_t* at
    cdef Py_ssize_t i
    for glob in globs:
        at = <const uint8_t*>PyBytes_AS_STRING(glob)
        for i in range(PyBytes_GET_SIZE(glob)):
            if at[i] >= ONE:
                return True
    return False


def are_never_empty(list globs not None):
    cdef bytes glob
    cdef const uint8_t* at
    for glob in globs:
        at = <const uint8_t*>PyBytes_AS_STRING(glob)
        while at[0] == MANY:
            at += 1
        if at[0] == 0 and at - <const uint8_t*>PyBytes_AS_STRING(glob) == PyBytes_GET_SIZE(glob):
            return False
    return True


# Matching

cdef inline const uint8_t* _behind(
    const uint8_t* glob, const uint8_t* glob_end, const uint8_t* at, const uint8_t* end
) noexcept nogil:
    """Where a text goes on behind a part of a glob without gaps; NULL if it does not begin with that."""
    while glob < glob_end:
        if at == end:
            return NULL
        if glob[0] == ONE:
            if at[0] == c"\n" or at[0] & 0xC0 == 0x80:
                return NULL
            at += _char_size(at[0])
        elif glob[0] == at[0]:
            at += 1
        else:
            return NULL
        glob += 1
    return at


cdef inline const uint8_t* _before(
    const uint8_t* glob, const uint8_t* glob_end, const uint8_t* start, const uint8_t* end
) noexcept nogil:
    """Where the last part of a glob begins at the end of a text; NULL if the text does not end with it."""
    while glob < glob_end:
        glob_end -= 1
        if end == start:
            return NULL
        end -= 1
        if glob_end[0] == ONE:
            while end > start and end[0] & 0xC0 == 0x80:
                end -= 1
            if end[0] == c"\n" or end[0] & 0xC0 == 0x80:
                return NULL
        elif glob_end[0] != end[0]:
            return NULL
    return end


cdef const uint8_t* _behind_first(
    const uint8_t* glob, const uint8_t* glob_end, const uint8_t* at, const uint8_t* end
) noexcept nogil:
    """As :func:`_behind`, of the first place in a line where the part is. It is looked for by its longest plain text."""
    cdef const uint8_t* text = glob
    cdef const uint8_t* start = glob
    cdef const uint8_t* found = at
    cdef const uint8_t* stop
    cdef Py_ssize_t size = 0
    while start < glob_end:
        stop = <const uint8_t*>memchr(start, ONE, glob_end - start)
        stop = glob_end if stop == NULL else stop
        if stop - start > size:
            text, size = start, stop - start
        start = stop + 1
    if size == 0:
        return _behind(glob, glob_end, at, end)
    while True:
        found = <const uint8_t*>memmem(found, end - found, text, size)
        if found == NULL:
            return NULL
        start = _before(glob, text, at, found)
        stop = _behind(text + size, glob_end, found + size, end)
        if start != NULL and stop != NULL:
            return stop if memchr(at, c"\n", start - at) == NULL else NULL
        found += 1


cdef bint glob_matches(
    const uint8_t* glob, const uint8_t* glob_end, const uint8_t* at, const uint8_t* end
) noexcept nogil:
    """Whether a glob matches all of a text.

    The first place for each part is the best: what a later one could reach, it reaches too. That is so with newlines as
    well, which gaps cannot hold.
    """
    cdef const uint8_t* part = glob
    cdef const uint8_t* found
    while part < glob_end and part[0] != MANY:
        part += 1
    at = _behind(glob, part, at, end)
    if at == NULL:
        return False
    while part < glob_end:
        glob = part + 1
        part = glob
        while part < glob_end and part[0] != MANY:
            part += 1
        if part == glob_end:
            found = _before(glob, glob_end, at, end)
            return found != NULL and memchr(at, c"\n", found - at) == NULL
        at = _behind_first(glob, part, at, end)
        if at == NULL:
            return False
    return at == end


cdef bytes utf8_of(str value):
    """What is searched, and compared."""
    return value.encode("utf-8", "replace")


cdef bint any_of(list globs, bytes text) except -1:
    """Whether one of the globs matches all of a text."""
    cdef const uint8_t* at = <const uint8_t*>PyBytes_AS_STRING(text)
    cdef const uint8_t* start
    cdef bytes glob
    for glob in globs:
        start = <const uint8_t*>PyBytes_AS_STRING(glob)
        if glob_matches(start, start + PyBytes_GET_SIZE(glob), at, at + PyBytes_GET_SIZE(text)):
            return True
    return False


def any_matches(list globs not None, otherwise not None, str value not None):
    if PyUnicode_GET_LENGTH(value) > AT_ONCE:
        return otherwise(value)
    return any_of(globs, utf8_of(value))


def any_matches_long(globs not None, str value not None):
    cdef bytes text = None if PyUnicode_IS_ASCII(value) else utf8_of(value)
    cdef const uint8_t* at = <const uint8_t*>(
        PyUnicode_1BYTE_DATA(value) if text is None else <void*>PyBytes_AS_STRING(text)
    )
    cdef const uint8_t* end = at + (PyUnicode_GET_LENGTH(value) if text is None else PyBytes_GET_SIZE(text))
    cdef const uint8_t* start
    cdef const uint8_t* glob_end
    cdef bytes glob
    cdef bint is_match
    for glob in globs:
        start = <const uint8_t*>PyBytes_AS_STRING(glob)
        glob_end = start + PyBytes_GET_SIZE(glob)
        with nogil:
            is_match = glob_matches(start, glob_end, at, end)
        if is_match:
            return True
    return False
