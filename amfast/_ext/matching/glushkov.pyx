# cython: freethreading_compatible=True
"""Regular expressions as Glushkov's automata: positions, what stands there, and which ones may come next.

An automaton takes all that its expression matches, and some more where that is simpler: it looks for no word boundaries
or lines, all characters beyond ASCII are one symbol, and what has no position of its own may be any text. Most
expressions have none of this, so for texts in ASCII their automaton says all, and nothing else has to be compiled.
"""

cimport cython
from cpython.unicode cimport PyUnicode_1BYTE_DATA, PyUnicode_AsUTF8AndSize, PyUnicode_GET_LENGTH
from libc.stdint cimport uint8_t, uint64_t
from libc.stdlib cimport free, malloc
from libc.string cimport memchr, memcpy, memset

cdef extern from "Python.h":
    bint PyUnicode_IS_ASCII(object text)

cdef enum:
    REST = POSITIONS - 1
    DEPTH_MAX = 50  # of parentheses in each other
    COUNT_MAX = 1000  # of one repetition, beyond which an expression is none
    OPTIONAL_MAX = 30  # copies that may be left out; more count as any number
    VALUE_MAX = 1024  # characters that are looked at without a pause

cdef uint64_t UPPER = 0x07FFFFFE  # letters in the second word of a set
cdef uint64_t DIGITS = 0x03FF000000000000
cdef uint64_t UNDERLINE = 0x80000000
cdef uint64_t SPACES = 0x100003600  # \t \n \f \r and the space
cdef uint64_t K_AND_S = <uint64_t>1 << 11 | <uint64_t>1 << 19  # whose other cases are not all ASCII

cdef struct Fragment:
    uint64_t first
    uint64_t last
    bint may_be_empty

cdef struct Source:
    const uint8_t* at
    const uint8_t* end
    Automaton* found
    bint folds  # letters stand for both cases
    bint has_lines  # a dot is no newline
    bint is_first  # nothing was read before that takes a character
    int depth


cdef inline bint _is_word(uint8_t byte) noexcept nogil:
    return c"a" <= (byte | 0x20) <= c"z" or c"0" <= byte <= c"9" or byte == c"_"


# Sets of characters

cdef inline void _include(Charset* charset, int symbol) noexcept nogil:
    charset.bits[symbol >> 6] |= <uint64_t>1 << (symbol & 63)


cdef inline void _include_all(Charset* charset) noexcept nogil:
    memset(charset, 0xFF, sizeof(Charset))


cdef void _fold(Charset* charset) noexcept nogil:
    """Include the other cases of all letters."""
    cdef uint64_t letters = (charset.bits[1] | charset.bits[1] >> 32) & UPPER
    if letters & K_AND_S:
        charset.bits[2] = 1
    charset.bits[1] |= letters | letters << 32


cdef bint _include_escaped(Charset* charset, uint8_t byte) noexcept nogil:
    """Include what an escape stands for; false if it is none that is known."""
    cdef Charset others
    cdef int i
    if byte == c"D" or byte == c"W" or byte == c"S":
        memset(&others, 0, sizeof(Charset))
        _include_escaped(&others, byte | 0x20)
        for i in range(3):
            charset.bits[i] |= ~others.bits[i]
    elif byte < 0x80 and not _is_word(byte):
        _include(charset, byte)
    elif byte == c"d":
        charset.bits[0] |= DIGITS
    elif byte == c"w":
        charset.bits[0] |= DIGITS
        charset.bits[1] |= UPPER | UPPER << 32 | UNDERLINE
    elif byte == c"s":
        charset.bits[0] |= SPACES
    elif byte == c"n":
        _include(charset, c"\n")
    elif byte == c"t":
        _include(charset, c"\t")
    elif byte == c"r":
        _include(charset, c"\r")
    else:
        return False
    return True


cdef inline int _symbol(Source* source) noexcept nogil:
    """Read one character."""
    cdef uint8_t byte = source.at[0]
    source.at += 1
    if byte < 0x80:
        return byte
    while source.at < source.end and source.at[0] & 0xC0 == 0x80:
        source.at += 1
    return OTHER


cdef const uint8_t* _end_of_name(Source* source) noexcept nogil:
    """Behind ``:]``, NULL if there is none."""
    cdef const uint8_t* at = source.at + 2
    while at + 1 < source.end:
        if at[0] == c":" and at[1] == c"]":
            return at + 2
        at += 1
    return NULL


cdef bint _bracket(Source* source, Charset* charset) noexcept nogil:
    """Read what stands in brackets, behind the first one; false for what is not understood."""
    cdef bint is_negated = source.at < source.end and source.at[0] == c"^", is_first = True, is_known = True
    cdef const uint8_t* behind
    cdef int low, high
    source.at += is_negated
    while True:
        if source.at >= source.end:
            return False
        if source.at[0] == c"]" and not is_first:
            source.at += 1
            break
        is_first = False
        if source.at[0] == c"[" and source.at + 1 < source.end and source.at[1] == c":":
            behind = _end_of_name(source)
            if behind != NULL:
                is_known = False
                source.at = behind
                continue
        if source.at[0] == c"\\":
            if source.at + 1 >= source.end:
                return False
            if _is_word(source.at[1]):
                is_known = _include_escaped(charset, source.at[1]) and is_known
                source.at += 2
                if source.at + 1 < source.end and source.at[0] == c"-" and source.at[1] != c"]":
                    is_known = False  # it looks like a range
                continue
            source.at += 1
        low = high = _symbol(source)
        if source.at + 1 < source.end and source.at[0] == c"-" and source.at[1] != c"]":
            source.at += 1
            if source.at[0] == c"\\":
                source.at += 1
                if source.at >= source.end:
                    return False
                is_known = is_known and not _is_word(source.at[0])
            high = _symbol(source)
        is_known = is_known and low <= high < OTHER
        while low <= high:
            _include(charset, low)
            low += 1
    if not is_known:
        source.found.is_exact = False
        _include_all(charset)
        return True
    if source.folds:
        _fold(charset)
    if is_negated:
        charset.bits[0], charset.bits[1], charset.bits[2] = ~charset.bits[0], ~charset.bits[1], 1
    return True


# Parts of an expression

cdef inline Fragment _nothing() noexcept nogil:
    cdef Fragment fragment
    fragment.first = fragment.last = 0
    fragment.may_be_empty = True
    return fragment


cdef Fragment _position(Source* source, Charset* charset) noexcept nogil:
    """One character."""
    cdef Automaton* found = source.found
    cdef Fragment fragment
    fragment.may_be_empty = found.size == REST
    fragment.first = fragment.last = <uint64_t>1 << found.size
    if found.size == REST:
        found.is_exact = False
        _include_all(&found.charsets[REST])
        found.follow[REST] |= fragment.first
        return fragment
    found.charsets[found.size] = charset[0]
    found.size += 1
    return fragment


cdef void _link(Automaton* found, uint64_t last, uint64_t first) noexcept nogil:
    while last:
        found.follow[take_lowest(&last)] |= first


cdef void _append(Automaton* found, Fragment* fragment, Fragment* other) noexcept nogil:
    _link(found, fragment.last, other.first)
    if fragment.may_be_empty:
        fragment.first |= other.first
    fragment.last = other.last | (fragment.last if other.may_be_empty else 0)
    fragment.may_be_empty = fragment.may_be_empty and other.may_be_empty


cdef bint _alternatives(Source* source, Fragment* found) noexcept nogil:
    """Read up to the end of a group; false for what is not understood."""
    cdef Fragment one
    found.first = found.last = 0
    found.may_be_empty = False
    while True:
        one = _nothing()
        while source.at < source.end and source.at[0] != c"|" and source.at[0] != c")":
            if not _repeated(source, &one):
                return False
        found.first |= one.first
        found.last |= one.last
        found.may_be_empty = found.may_be_empty or one.may_be_empty
        if source.at == source.end or source.at[0] == c")":
            return True
        source.at += 1


cdef bint _count(Source* source, int* least, int* most) noexcept nogil:
    """Read ``{2}``, ``{2,}`` or ``{2,3}``; false, with nothing read, for what only looks like it."""
    cdef const uint8_t* at = source.at + 1
    cdef int i
    cdef int[2] counts = [0, -1]
    for i in range(2):
        if at < source.end and c"0" <= at[0] <= c"9":
            counts[i] = 0
        elif i == 0:
            return False
        while at < source.end and c"0" <= at[0] <= c"9":
            counts[i] = min(counts[i] * 10 + at[0] - c"0", COUNT_MAX + 1)
            at += 1
        if i == 0:
            if at == source.end or at[0] != c",":
                counts[1] = counts[0]
                break
            at += 1
    if at == source.end or at[0] != c"}":
        return False
    source.at = at + 1
    least[0], most[0] = counts[0], counts[1]
    return True


cdef bint _repeated(Source* source, Fragment* before) noexcept nogil:
    """Read one thing with the operator behind it, and append it."""
    cdef const uint8_t* start = source.at
    cdef const uint8_t* behind
    cdef int least = 1, most = 1, copies, i, size = source.found.size
    cdef bint is_endless, is_full
    cdef Fragment one
    source.is_first = before.last == 0 and before.may_be_empty
    if not _atom(source, &one):
        return False
    if source.at == source.end:
        _append(source.found, before, &one)
        return True
    if source.at[0] == c"*" or source.at[0] == c"?":
        least = 0
    if source.at[0] == c"*" or source.at[0] == c"+":
        most = -1
    if memchr(b"*+?", source.at[0], 3) != NULL:
        source.at += 1
    elif source.at[0] != c"{" or not _count(source, &least, &most):
        _append(source.found, before, &one)
        return True
    if source.at < source.end and source.at[0] == c"?":  # takes as little as it can, which makes no difference here
        source.at += 1
    if source.at < source.end and memchr(b"*+?", source.at[0], 3) != NULL:
        return False
    if most == 0 or size == source.found.size < REST:
        source.found.is_exact = False  # as such a thing may not be allowed
        return True  # it is always empty
    behind = source.at
    is_endless = most < 0 or most > least + OPTIONAL_MAX
    copies = max(least, 1) if is_endless else most
    if (is_endless and most > 0) or copies < least or max(least, most) > COUNT_MAX:
        source.found.is_exact = False
    for i in range(copies):
        is_full = source.found.size == REST
        if i > 0:
            source.at = start
            if not _atom(source, &one):
                return False
        if i >= least:
            one.may_be_empty = True
        if is_endless and i == copies - 1:
            _link(source.found, one.last, one.first)
        _append(source.found, before, &one)
        if is_full and i > 0:
            break  # that stands for any text, and so for all other copies
    source.at = behind
    return True


cdef bint _atom(Source* source, Fragment* found) noexcept nogil:
    """Read one thing without the operator behind it."""
    cdef uint8_t byte = source.at[0]
    cdef Charset charset
    cdef int least, most
    memset(&charset, 0, sizeof(Charset))
    found[0] = _nothing()
    if byte == c"*" or byte == c"+" or byte == c"?" or (byte == c"{" and _count(source, &least, &most)):
        return False
    source.at += 1
    if byte == c"(":
        return _group(source, found)
    if byte == c"^" or byte == c"$":
        if source.depth or not (source.is_first if byte == c"^" else source.at == source.end or source.at[0] == c"|"):
            source.found.is_exact = False
        return True
    if byte == c".":
        _include_all(&charset)
        if source.has_lines:
            charset.bits[0] &= ~(<uint64_t>1 << c"\n")
    elif byte == c"[":
        if not _bracket(source, &charset):
            return False
    elif byte == c"\\":
        if source.at == source.end:
            return False
        byte = source.at[0]
        source.at += 1
        if memchr(b"bBAz", byte, 4) != NULL:
            source.found.is_exact = False
            return True
        if not _include_escaped(&charset, byte):
            return False
        if source.folds:
            _fold(&charset)
    else:
        source.at -= 1
        _include(&charset, _symbol(source))
        if byte >= 0x80 or byte == c"]" or byte == c"{" or byte == c"}":
            source.found.is_exact = False
        if source.folds and byte >= 0x80:
            _include_all(&charset)  # its other case may be in ASCII
        elif source.folds:
            _fold(&charset)
    found[0] = _position(source, &charset)
    return True


cdef bint _flags(Source* source) noexcept nogil:
    """Read flags up to what ends them; false if there are any that make a difference elsewhere."""
    cdef bint is_set = True
    cdef const uint8_t* start = source.at
    while source.at < source.end and source.at[0] != c":" and source.at[0] != c")":
        if source.at[0] == c"i":
            source.folds = is_set
        elif source.at[0] == c"s":
            source.has_lines = not is_set
        elif source.at[0] == c"-":
            is_set = False
        if source.at[0] != c"i" and source.at[0] != c"s":
            source.found.is_exact = False
        source.at += 1
    if source.at == source.end:
        return False
    if source.at == start and source.at[0] == c")":
        return False
    source.at += 1
    return True


cdef bint _group(Source* source, Fragment* found) noexcept nogil:
    """Read a group, or flags that count for what is behind them, from the first parenthesis on."""
    cdef bint folds = source.folds, has_lines = source.has_lines
    if source.at < source.end and source.at[0] == c"?":
        source.at += 1
        if source.at < source.end and (source.at[0] == c"P" or source.at[0] == c"<"):
            source.found.is_exact = False
            while source.at < source.end and source.at[0] != c">":
                source.at += 1
            if source.at == source.end:
                return False
            source.at += 1
        else:
            if not _flags(source):
                return False
            if (source.at - 1)[0] == c")":
                return source.at == source.end or memchr(b"*+?{", source.at[0], 4) == NULL
    source.depth += 1
    if source.depth > DEPTH_MAX or not _alternatives(source, found) or source.at == source.end:
        return False
    source.at += 1
    source.depth -= 1
    source.folds, source.has_lines = folds, has_lines
    return True


cdef bint read_positions(const unsigned char* at, size_t size, Automaton* found) noexcept nogil:
    """Make the automaton of an expression; false for one that is not understood."""
    cdef Source source
    cdef Fragment whole
    memset(found, 0, sizeof(Automaton))
    found.size = 1
    found.is_exact = True
    source.at, source.end, source.found = at, at + size, found
    source.folds, source.has_lines, source.depth = False, True, 0
    if not _alternatives(&source, &whole) or source.at != source.end:
        return False
    found.follow[0] = whole.first
    found.last = whole.last | whole.may_be_empty
    if found.charsets[REST].bits[0]:
        found.size = POSITIONS
    return True


@cython.final
@cython.no_gc
cdef class Matcher:
    cdef uint64_t* follow
    cdef Charset* charsets
    cdef uint64_t last
    cdef object otherwise

    def __dealloc__(self):
        free(self.follow)

    def __call__(self, str value not None):
        cdef const uint8_t* at
        cdef const uint8_t* end
        cdef uint64_t here = 1, there, reached
        cdef int place
        if not PyUnicode_IS_ASCII(value) or PyUnicode_GET_LENGTH(value) > VALUE_MAX:
            return self.otherwise(value)
        at = <const uint8_t*>PyUnicode_1BYTE_DATA(value)
        end = at + PyUnicode_GET_LENGTH(value)
        while at < end and here:
            reached = there = 0
            while here:
                reached |= self.follow[take_lowest(&here)]
            while reached:
                place = take_lowest(&reached)
                if has_symbol(&self.charsets[place], at[0]):
                    there |= <uint64_t>1 << place
            here = there
            at += 1
        return here & self.last != 0


def matcher_of(str text not None, otherwise not None):
    cdef Automaton automaton
    cdef Py_ssize_t size
    cdef const char* at
    cdef Matcher matcher
    try:
        at = PyUnicode_AsUTF8AndSize(text, &size)
    except UnicodeEncodeError:
        return None
    if size > PATTERN_BYTES_MAX or not read_positions(<const uint8_t*>at, size, &automaton) or not automaton.is_exact:
        return None
    matcher = Matcher.__new__(Matcher)
    matcher.follow = <uint64_t*>malloc(automaton.size * (sizeof(uint64_t) + sizeof(Charset)))
    if matcher.follow == NULL:
        raise MemoryError
    matcher.charsets = <Charset*>(matcher.follow + automaton.size)
    memcpy(matcher.follow, automaton.follow, automaton.size * sizeof(uint64_t))
    memcpy(matcher.charsets, automaton.charsets, automaton.size * sizeof(Charset))
    matcher.last, matcher.otherwise = automaton.last, otherwise
    return matcher
