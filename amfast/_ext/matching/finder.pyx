# cython: freethreading_compatible=True
"""Which of many regular expressions match a value.

Each glob of an expression is filed by a piece of its text: how it begins, how it ends, or some bytes of its middle,
whichever the fewest others have. A value is looked through once for all such pieces, and what they lead to is tried.
Expressions without text, or with none but what many others have, are found by an automaton (``regex_set.pyx``). So
nothing has to be compiled when an expression comes or goes, and only those cost something for each value that are
neither.
"""

from types import GenericAlias

cimport cython
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_GET_SIZE
from cpython.dict cimport PyDict_GetItemWithError
from cpython.object cimport PyObject
from libc.stdint cimport uint8_t, uint32_t, uint64_t
from libc.stdlib cimport calloc, free, malloc, realloc
from libc.string cimport memchr, memcpy, memset

from amfast._ext.matching.globs cimport AT_ONCE, ONE, any_of, glob_matches, utf8_of
from amfast._ext.matching.regex_set cimport RegexSet
from amfast._ext.containers.slots cimport NOTHING, slots_add, slots_home, slots_init, slots_next, slots_remove
from amfast._ext.runtime.threads cimport give_way

cdef enum:
    EDGE_MAX = 32  # bytes of a beginning or an end
    EDGE_MIN = 3  # of which are enough, where few have them
    FEW = 8  # under one piece
    FEW_TESTS = 1  # under one piece, that take longer than a comparison
    CROWD_MAX = 64  # more are not counted
    PLACES_MAX = 64  # in the middle of a text, of which the best is chosen
    REMEMBERED = 4096  # values
    REMEMBERED_CHARS = 256  # of one
    FEW_COMPARISONS = 32  # of globs with a value that is to be ruled out at once
    SHORT = 1024  # bytes for which no memory is asked
    WORD = 8  # bytes that are read at once, also at the end of a value
    LONG = 1 << 15  # bytes for which it is worth while to prepare a sieve
    SIEVE_SHIFT = 48  # leaves as many bits of a hash as number the places of a sieve
    MARKS_MIN_BITS = 12
    MARKS_A_TAG = 32
    UNINTERRUPTED = 2048  # globs that are filed in one go
    BEGINNING = 0
    END = 64

cdef uint32_t* WIDTH = [8, 6, 4, 3, 2, 1]
cdef uint64_t BASE = 0x9E3779B97F4A7C15ULL
cdef uint64_t SPREAD = 0xC2B2AE3D27D4EB4FULL


cdef inline uint32_t tag_of(uint64_t hash, uint32_t way) noexcept nogil:
    return <uint32_t>((hash ^ way * BASE) * SPREAD >> 32)


cdef inline uint64_t word_at(const uint8_t* at, uint64_t mask) noexcept nogil:
    """A piece of a text as a number. It does not depend on the piece before, so the processor works on several."""
    cdef uint64_t word
    memcpy(&word, at, WORD)
    return word & mask


cdef inline uint32_t _length_of(uint32_t way) noexcept nogil:
    return way - (BEGINNING if way < END else END if way < MIDDLE else MIDDLE)


cdef size_t fold(const uint8_t* text, size_t size, uint8_t* out) noexcept nogil:
    """Write a text with all its letters that have an ASCII one as their other case in that one's form."""
    cdef uint8_t* start = out
    cdef size_t i = 0
    if memchr(text, 0xC5, size) == NULL and memchr(text, 0xE2, size) == NULL:
        for i in range(size):  # many bytes at a time
            out[i] = text[i] | (0x20 if <uint8_t>(text[i] - c"A") < 26 else 0)
        return size
    while i < size:
        if c"A" <= text[i] <= c"Z":
            out[0] = text[i] | 0x20
        elif text[i] == 0xC5 and i + 1 < size and text[i + 1] == 0xBF:  # ſ
            out[0] = c"s"
            i += 1
        elif text[i] == 0xE2 and i + 2 < size and text[i + 1] == 0x84 and text[i + 2] == 0xAA:  # the sign of kelvin
            out[0] = c"k"
            i += 2
        else:
            out[0] = text[i]
        out += 1
        i += 1
    return out - start


@cython.final
cdef class Finder:
    def __cinit__(self):
        cdef int i
        slots_init(&self.slots)
        self.free_entry = NOTHING
        self.keys, self.globs, self.tests, self.free_numbers = [], [], [], []
        self.numbers, self.always, self.known = {}, {}, {}
        self.without_text = RegexSet()
        for i in range(WIDTHS):
            memset(&self.masks[i], 0xFF, WIDTH[i])

    def __dealloc__(self):
        free(self.slots.at)
        free(self.entries)
        free(self.marks)
        free(self.first)
        free(self.seen)

    __class_getitem__ = classmethod(GenericAlias)

    def __len__(self):
        return len(self.numbers)

    cpdef add(self, key, list globs, test, str text=None):
        cdef uint32_t number
        self.known.clear()
        if self.free_numbers:
            number = self.free_numbers.pop()
            self.keys[number], self.globs[number], self.tests[number] = key, globs, test
        else:
            number = <uint32_t>len(self.keys)
            self._make_room(number + 1)
            self.keys.append(key)
            self.globs.append(globs)
            self.tests.append(test)
        self.numbers[key] = number
        self.first[number] = NOTHING
        self.seen[number] = self.round
        if self._crowd_of(number) >= <uint32_t>(CROWD_MAX if test is None else FEW_TESTS):
            if text is not None and self.without_text.add(number, text):
                self._forget_entries(number)
            elif self.first[number] == NOTHING:
                self.always[number] = None

    cdef uint32_t _crowd_of(self, uint32_t number) except? 0xFFFFFFFFU:
        """File all globs of an expression; how many others one of them is under a piece with at worst.

        If one has no text none is filed, and it is more than any.
        """
        cdef list globs = self.globs[number]
        cdef uint32_t i, crowd, most = 0
        if globs is None:
            return CROWD_MAX + 1
        for i in range(<uint32_t>len(globs)):
            if i % UNINTERRUPTED == UNINTERRUPTED - 1:
                give_way()
            crowd = self._file(number, i)
            most = max(most, crowd)
            if crowd > CROWD_MAX:
                self._forget_entries(number)
                break
        return most

    cdef int _make_room(self, uint32_t size) except -1:
        cdef void* first
        cdef void* seen
        if size <= self.room:
            return 0
        size += size // 2 + 8
        first = realloc(self.first, size * sizeof(uint32_t))
        if first == NULL:
            raise MemoryError
        self.first = <uint32_t*>first
        seen = realloc(self.seen, size * sizeof(uint32_t))
        if seen == NULL:
            raise MemoryError
        self.seen = <uint32_t*>seen
        self.room = size
        return 0

    cpdef remove(self, key):
        cdef uint32_t number = self.numbers.pop(key)
        self.known.clear()
        self._forget_entries(number)
        self.always.pop(number, None)
        self.without_text.remove(number)
        self.keys[number] = self.globs[number] = self.tests[number] = None
        self.free_numbers.append(number)

    cdef void _forget_entries(self, uint32_t number) noexcept:
        cdef uint32_t id = self.first[number], following
        cdef Entry* entry
        while id != NOTHING:
            entry = &self.entries[id]
            if entry.before != NOTHING:
                self.entries[entry.before].behind = entry.behind
            elif entry.behind != NOTHING:
                self.slots.at[self._place_of(entry.tag)].id = entry.behind
            else:
                slots_remove(&self.slots, entry.tag, id)
            if entry.behind != NOTHING:
                self.entries[entry.behind].before = entry.before
            self.used[entry.way] -= 1
            entry.way = 0
            self.filed -= 1
            following = entry.next
            self.entries[id].next = self.free_entry
            self.free_entry = id
            id = following
        self.first[number] = NOTHING

    # Filing

    cdef uint32_t _file(self, uint32_t number, uint32_t which) except? 0xFFFFFFFFU:
        """File one glob; how many others are under the same piece, more than are counted if it has no text."""
        cdef bytes glob = <bytes>(<list>self.globs[number])[which]
        cdef size_t size = PyBytes_GET_SIZE(glob)
        cdef uint8_t[SHORT + WORD] few
        cdef uint8_t* text = few
        cdef uint32_t way = 0, crowd
        cdef uint64_t hash = 0
        if size > SHORT:
            text = <uint8_t*>malloc(size + WORD)
            if text == NULL:
                raise MemoryError
        size = fold(<const uint8_t*>PyBytes_AS_STRING(glob), size, text)
        crowd = self._choose(text, size, FEW if self.tests[number] is None else FEW_TESTS, &way, &hash)
        if text != few:
            free(text)
        if way:
            self._add_entry(number, which, way, hash)
            if self.tests[number] is not None and _length_of(way) < EDGE_MIN:
                return CROWD_MAX  # many values have it, and each would be tested
        return crowd

    cdef uint32_t _choose(
        self, const uint8_t* text, size_t size, uint32_t few, uint32_t* way, uint64_t* chosen
    ) noexcept:
        """The piece of a glob that the fewest others have, or fewer than some; how many they are."""
        cdef uint32_t fewest = CROWD_MAX + 1, length, places = 0
        cdef int i
        cdef uint64_t hash = 0
        cdef size_t start = 0, end = 0
        length = 0
        while length < size and length < EDGE_MAX and text[length] < ONE:
            hash = hash * BASE + text[length] + 1
            length += 1
        if length:
            self._offer(hash, BEGINNING + length, &fewest, way, chosen)
            if fewest < few and length >= EDGE_MIN:
                return fewest
        hash = 0
        length = 0
        while length < size and length < EDGE_MAX and text[size - 1 - length] < ONE:
            hash = hash * BASE + text[size - 1 - length] + 1
            length += 1
        if length:
            self._offer(hash, END + length, &fewest, way, chosen)
            if fewest < few and length >= EDGE_MIN:
                return fewest
        for i in range(WIDTHS):
            start = 0
            while start + WIDTH[i] <= size and places < PLACES_MAX:
                end = start
                while end < start + WIDTH[i] and text[end] < ONE:
                    end += 1
                if end == start + WIDTH[i]:
                    self._offer(word_at(text + start, self.masks[i]), MIDDLE + WIDTH[i], &fewest, way, chosen)
                    places += 1
                    start += 1
                else:
                    start = end + 1
            if places and fewest < few:
                return fewest
        return fewest

    cdef void _offer(self, uint64_t hash, uint32_t way, uint32_t* fewest, uint32_t* best, uint64_t* its) noexcept:
        cdef uint32_t crowd = 0, id = self.slots.at[self._place_of(tag_of(hash, way))].id
        while id != NOTHING and crowd < CROWD_MAX and crowd < fewest[0]:
            crowd += 1
            id = self.entries[id].behind
        if crowd < fewest[0]:
            fewest[0], best[0], its[0] = crowd, way, hash

    cdef inline uint32_t _place_of(self, uint32_t tag) noexcept:
        """The slot of a tag, or a free one."""
        cdef uint32_t place = slots_home(&self.slots, tag)
        while self.slots.at[place].id != NOTHING and self.slots.at[place].tag != tag:
            place = slots_next(&self.slots, place)
        return place

    cdef int _add_entry(self, uint32_t number, uint32_t which, uint32_t way, uint64_t hash) except -1:
        cdef uint32_t id = self.free_entry, tag = tag_of(hash, way), room, place
        cdef void* grown
        cdef Entry* entry
        if id == NOTHING:
            if self.entries_size == self.entries_room:
                room = self.entries_room + self.entries_room // 2 + 16
                grown = realloc(self.entries, room * sizeof(Entry))
                if grown == NULL:
                    raise MemoryError
                self.entries = <Entry*>grown
                self.entries_room = room
            id = self.entries_size
            self.entries_size += 1
        else:
            self.free_entry = self.entries[id].next
        entry = &self.entries[id]
        entry.hash, entry.tag, entry.way, entry.expression, entry.glob = hash, tag, way, number, which
        entry.next, entry.tried = self.first[number], self.round
        self.first[number] = id
        self.used[way] += 1
        self.filed += 1
        self._mark(tag)
        place = self._place_of(tag)
        entry.before, entry.behind = NOTHING, self.slots.at[place].id
        if entry.behind == NOTHING:
            slots_add(&self.slots, tag, id)
        else:
            self.entries[entry.behind].before = id
            self.slots.at[place].id = id
        return 0

    cdef int _mark(self, uint32_t tag) except -1:
        """Mark a tag. Marks stay when entries go, until so many came that all are made anew."""
        cdef uint32_t bits = MARKS_MIN_BITS, place
        cdef uint64_t* marks
        if self.marks == NULL or self.marked >= (<uint32_t>1 << (32 - self.marks_shift)) // (MARKS_A_TAG // 2):
            while (<uint32_t>1 << bits) // MARKS_A_TAG < self.filed:
                bits += 1
            marks = <uint64_t*>calloc(<size_t>1 << (bits - 6), sizeof(uint64_t))
            if marks == NULL:
                raise MemoryError
            free(self.marks)
            self.marks, self.marks_shift, self.marked = marks, 32 - bits, 0
            for place in range(self.slots.size):
                if self.slots.at[place].id != NOTHING:
                    self._set_mark(self.slots.at[place].tag)
        self._set_mark(tag)
        return 0

    cdef inline void _set_mark(self, uint32_t tag) noexcept nogil:
        cdef uint32_t bit = tag >> self.marks_shift
        self.marks[bit >> 6] |= <uint64_t>1 << (bit & 63)
        self.marked += 1

    # Finding

    cpdef tuple matching(self, str value):
        cdef PyObject* known
        cdef tuple found
        if len(value) > REMEMBERED_CHARS:
            return self._search(value)
        known = PyDict_GetItemWithError(self.known, value)
        if known != NULL:
            return <tuple><object>known
        found = self._search(value)
        self.remember(value, found)
        return found

    cdef int remember(self, name, found) except -1:
        """Keep what is known of a value until an expression comes or goes."""
        if len(self.known) >= REMEMBERED:
            self.known.clear()
        self.known[name] = found
        return 0

    def finds(self, str value not None):
        return bool(self._search(value))

    def finds_in_short(self, otherwise not None, str value not None):
        return otherwise(value) if len(value) > AT_ONCE else bool(self._search(value))

    cpdef bint rules_out(self, bytes text) except -1:
        cdef const uint8_t* at = <const uint8_t*>PyBytes_AS_STRING(text)
        cdef size_t size = len(text)
        cdef uint8_t[GLANCE_BYTES + WORD] folded
        cdef list found = []
        if size > GLANCE_BYTES or self.always or not self.without_text.rules_out(at, size):
            return False
        if self.entries_size:
            self.round += 1
            self.comparisons = FEW_COMPARISONS
            self._look_through(folded, fold(at, size, folded), text, found, found)
        return not found

    cpdef tuple candidates(self, str value):
        cdef list to_try = list(self.always), found = self._look_for_pieces(utf8_of(value), False, to_try)
        for number in to_try:
            if self.keys[number] is None:
                found += <list>self.globs[number]
            else:
                found.append(self.keys[number])
        return tuple(found)

    cdef tuple _search(self, str value):
        cdef bytes text = utf8_of(value)
        cdef list to_try = list(self.always)
        cdef list found = self._look_for_pieces(text, True, to_try)
        for number in to_try:
            test = self.tests[number]
            if any_of(self.globs[number], text) if test is None else test(value):
                found.append(self.keys[number])
        return tuple(found)

    cdef list _look_for_pieces(self, bytes text, bint compares, list to_try):
        """What matches of all that has a piece of its own, or what might if nothing is to be compared."""
        cdef const uint8_t* at = <const uint8_t*>PyBytes_AS_STRING(text)
        cdef size_t size = PyBytes_GET_SIZE(text)
        cdef uint8_t[SHORT + WORD] few
        cdef uint8_t* folded = few
        cdef list found = []
        self.without_text.collect(at, size, to_try)
        if self.entries_size:
            if size > SHORT:
                folded = <uint8_t*>malloc(size + WORD)
                if folded == NULL:
                    raise MemoryError
            self.round += 1
            self.comparisons = NOTHING
            try:
                self._look_through(folded, fold(at, size, folded), text if compares else None, found, to_try)
            finally:
                if folded != few:
                    free(folded)
        return found

    cdef int _look_through(
        self, const uint8_t* folded, size_t size, bytes text, list found, list to_try
    ) except -1:
        cdef uint64_t hash = 0, mask
        cdef const uint64_t* marks
        cdef uint32_t width, shift, bit
        cdef size_t at
        cdef int i, edge = <int>min(size, <size_t>EDGE_MAX)
        for i in range(edge):
            hash = hash * BASE + folded[i] + 1
            if self.used[BEGINNING + i + 1]:
                self._look_up(hash, BEGINNING + i + 1, text, found, to_try)
        hash = 0
        for i in range(edge):
            hash = hash * BASE + folded[size - 1 - i] + 1
            if self.used[END + i + 1]:
                self._look_up(hash, END + i + 1, text, found, to_try)
        for i in range(WIDTHS):
            width = WIDTH[i]
            if self.used[MIDDLE + width] == 0 or size < width:
                continue
            if size >= LONG:
                self._look_through_long(i, folded, size, text, found, to_try)
                continue
            mask, marks, shift = self.masks[i], self.marks, self.marks_shift
            for at in range(size - width + 1):
                bit = tag_of(word_at(folded + at, mask), MIDDLE + width) >> shift
                if marks[bit >> 6] >> (bit & 63) & 1:
                    self._look_up(word_at(folded + at, mask), MIDDLE + width, text, found, to_try)
        return 0

    cdef int _look_through_long(
        self, int i, const uint8_t* folded, size_t size, bytes text, list found, list to_try
    ) except -1:
        """Look for pieces of one length at every few bytes only: half of each piece is on such a place."""
        cdef size_t width = WIDTH[i], half = (width + 1) // 2, step = width - half + 1, at, start
        cdef uint64_t[1024] sieve
        cdef uint8_t[2 * WORD] piece
        cdef uint64_t mask = 0, hash
        cdef uint32_t id
        memset(&mask, 0xFF, half)
        memset(sieve, 0, sizeof(sieve))
        memset(piece, 0, sizeof(piece))
        for id in range(self.entries_size):
            if self.entries[id].way == MIDDLE + width:
                memcpy(piece, &self.entries[id].hash, WORD)
                for start in range(step):
                    hash = word_at(piece + start, mask) * SPREAD >> SIEVE_SHIFT
                    sieve[hash >> 6] |= <uint64_t>1 << (hash & 63)
        at = 0
        while at + half <= size:
            hash = word_at(folded + at, mask) * SPREAD >> SIEVE_SHIFT
            if sieve[hash >> 6] >> (hash & 63) & 1:
                for start in range(at - min(at, step - 1), min(at, size - width) + 1):
                    self._look_up(word_at(folded + start, self.masks[i]), MIDDLE + width, text, found, to_try)
            at += step
        return 0

    cdef inline int _look_up(self, uint64_t hash, uint32_t way, bytes text, list found, list to_try) except -1:
        """Consider each expression with a piece, the first time that it is come upon."""
        cdef uint32_t tag = tag_of(hash, way), bit = tag >> self.marks_shift, id
        if not self.marks[bit >> 6] >> (bit & 63) & 1:
            return 0
        id = self.slots.at[self._place_of(tag)].id
        if id == NOTHING or self.entries[id].tried == self.round:
            return 0
        self.entries[id].tried = self.round
        while id != NOTHING:
            self._consider(&self.entries[id], text, found, to_try)
            id = self.entries[id].behind
        return 0

    cdef int _consider(self, Entry* entry, bytes text, list found, list to_try) except -1:
        cdef uint32_t number = entry.expression
        cdef bytes glob = <bytes>(<list>self.globs[number])[entry.glob]
        cdef const uint8_t* at
        cdef const uint8_t* start
        if self.seen[number] == self.round:
            return 0
        if text is None and self.keys[number] is None:
            found.append(glob)
            return 0
        if text is None or self.tests[number] is not None or self.comparisons == 0:
            self.seen[number] = self.round
            if text is None:
                found.append(self.keys[number])
            else:
                to_try.append(number)
            return 0
        self.comparisons -= 1
        at, start = <const uint8_t*>PyBytes_AS_STRING(text), <const uint8_t*>PyBytes_AS_STRING(glob)
        if glob_matches(start, start + PyBytes_GET_SIZE(glob), at, at + PyBytes_GET_SIZE(text)):
            self.seen[number] = self.round
            found.append(self.keys[number])
        return 0
