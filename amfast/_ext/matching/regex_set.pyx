# cython: freethreading_compatible=True
"""Many regular expressions as one automaton, of which only those states are made that values come to.

A state has the positions of all expressions that may still match, so most values pass from state to state by looking at
one number for each character. The states are forgotten when an expression comes or goes, or when they take too much
memory.
"""

cimport cython
from libc.stdint cimport uint8_t, uint32_t, uint64_t
from libc.stdlib cimport free, malloc, realloc
from libc.string cimport memcmp, memcpy, memset

from amfast._ext.matching.globs cimport utf8_of
from amfast._ext.matching.glushkov cimport (
    OTHER,
    PATTERN_BYTES_MAX,
    POSITIONS,
    SYMBOLS,
    Automaton,
    Charset,
    has_symbol,
    read_positions,
    take_lowest,
)
from amfast._ext.containers.slots cimport NOTHING, slots_add, slots_home, slots_init, slots_next
from amfast._ext.codec.xxh64 cimport xxh64

from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_GET_SIZE
from cpython.unicode cimport PyUnicode_AsUTF8AndSize

cdef enum:
    STATES_BYTES_MAX = 16 << 20
    WORK_MAX = 4_000_000  # expressions that are looked at for one value, one character after the other
    UNKNOWN = NOTHING


@cython.final
cdef class RegexSet:
    def __cinit__(self):
        slots_init(&self.slots)
        self.kinds_size = 1
        self.first = NOTHING

    def __dealloc__(self):
        cdef uint32_t i
        self._forget_states()
        for i in range(self.room):
            free(self.programs[i])
        free(self.programs)
        free(self.charsets)
        free(self.states)
        free(self.slots.at)
        free(self.positions)
        free(self.numbers)
        free(self.matching)

    def __len__(self):
        return self.count

    cpdef bint add(self, uint32_t number, str text) except -1:
        cdef Automaton automaton
        cdef Program* program
        cdef Py_ssize_t size
        cdef const uint8_t* at
        cdef int i
        try:
            at = <const uint8_t*>PyUnicode_AsUTF8AndSize(text, &size)
        except UnicodeEncodeError:
            return False
        if size > PATTERN_BYTES_MAX or not read_positions(at, size, &automaton):
            return False
        if automaton.follow[0] >> (POSITIONS - 1):
            return False  # it begins with what there was no room for, and so with anything
        self._make_room(number + 1)
        program = <Program*>malloc(sizeof(Program) + automaton.size * (sizeof(uint64_t) + sizeof(uint32_t)))
        if program == NULL:
            raise MemoryError
        program.last = automaton.last
        program.follow = <uint64_t*>(program + 1)
        program.charsets = <uint32_t*>(program.follow + automaton.size)
        memcpy(program.follow, automaton.follow, automaton.size * sizeof(uint64_t))
        for i in range(automaton.size):
            program.charsets[i] = self._charset(&automaton.charsets[i])
        self.programs[number] = program
        self.count += 1
        self._forget_states()
        return True

    cpdef int remove(self, uint32_t number) except -1:
        if number < self.room and self.programs[number] != NULL:
            free(self.programs[number])
            self.programs[number] = NULL
            self.count -= 1
            self._forget_states()
            if self.count == 0:
                self.charsets_size = 0
                memset(self.kinds, 0, SYMBOLS)
                self.kinds_size = 1
        return 0

    cdef int _make_room(self, uint32_t size) except -1:
        cdef void* grown
        if size <= self.room:
            return 0
        size += size // 2 + 8
        grown = realloc(self.positions, size * sizeof(uint64_t))
        if grown == NULL:
            raise MemoryError
        self.positions = <uint64_t*>grown
        grown = realloc(self.numbers, size * sizeof(uint32_t))
        if grown == NULL:
            raise MemoryError
        self.numbers = <uint32_t*>grown
        grown = realloc(self.matching, size * sizeof(uint32_t))
        if grown == NULL:
            raise MemoryError
        self.matching = <uint32_t*>grown
        grown = realloc(self.programs, size * sizeof(Program*))
        if grown == NULL:
            raise MemoryError
        self.programs = <Program**>grown
        memset(self.programs + self.room, 0, (size - self.room) * sizeof(Program*))
        self.room = size
        return 0

    # Symbols

    cdef uint32_t _charset(self, const Charset* charset) except? 0xFFFFFFFFU:
        """The number of a set of characters."""
        cdef uint32_t i, room
        cdef void* grown
        for i in range(self.charsets_size):
            if memcmp(&self.charsets[i], charset, sizeof(Charset)) == 0:
                return i
        if self.charsets_size == self.charsets_room:
            room = 2 * self.charsets_room + 16
            grown = realloc(self.charsets, room * sizeof(Charset))
            if grown == NULL:
                raise MemoryError
            self.charsets = <Charset*>grown
            self.charsets_room = room
        self.charsets[self.charsets_size] = charset[0]
        self.charsets_size += 1
        self._split_kinds(charset)
        return self.charsets_size - 1

    cdef void _split_kinds(self, const Charset* charset) noexcept:
        """See that no kind has symbols in a set and others that are not."""
        cdef int symbol
        cdef uint32_t kind, size = self.kinds_size
        cdef uint8_t[SYMBOLS] inside
        cdef uint8_t[SYMBOLS] outside
        memset(inside, 0xFF, SYMBOLS)
        memset(outside, 0xFF, SYMBOLS)
        for symbol in range(SYMBOLS):
            kind = self.kinds[symbol]
            if has_symbol(charset, symbol):
                if inside[kind] == 0xFF:
                    inside[kind] = kind if outside[kind] == 0xFF else size
                    size += outside[kind] != 0xFF
                self.kinds[symbol] = inside[kind]
            else:
                if outside[kind] == 0xFF:
                    outside[kind] = kind if inside[kind] == 0xFF else size
                    size += inside[kind] != 0xFF
                self.kinds[symbol] = outside[kind]
        self.kinds_size = size

    # States

    cdef void _forget_states(self) noexcept:
        cdef uint32_t i
        if self.states_size == 0:
            return
        self.first = NOTHING
        self.round += 1
        for i in range(self.states_size):
            free(self.states[i])
        self.states_size = 0
        self.states_bytes = 0
        memset(self.slots.at, 0xFF, self.slots.size * sizeof(self.slots.at[0]))
        self.slots.used = 0

    cdef uint32_t _first_state(self) except? 0xFFFFFFFFU:
        """The state before any character."""
        cdef uint32_t number, size = 0
        if self.first == NOTHING:
            self.matching_size = 0
            for number in range(self.room):
                if self.programs[number] != NULL:
                    size = self._note(size, number, 1)
            self.first = self._state(size)
        return self.first

    cdef inline uint32_t _note(self, uint32_t size, uint32_t number, uint64_t positions) noexcept:
        """Add an expression to the state that is worked out."""
        self.numbers[size], self.positions[size] = number, positions
        if positions & self.programs[number].last:
            self.matching[self.matching_size] = number
            self.matching_size += 1
        return size + 1

    cdef uint32_t _behind(self, State* state, int symbol) noexcept:
        """Work out what a symbol leads to; how many expressions are left."""
        cdef uint32_t i, size = 0
        cdef uint64_t here, reached, there
        cdef Program* program
        cdef int place
        self.matching_size = 0
        for i in range(state.size):
            program = self.programs[state.numbers[i]]
            here = state.positions[i]
            reached = there = 0
            while here:
                reached |= program.follow[take_lowest(&here)]
            while reached:
                place = take_lowest(&reached)
                if has_symbol(&self.charsets[program.charsets[place]], symbol):
                    there |= <uint64_t>1 << place
            if there:
                size = self._note(size, state.numbers[i], there)
        return size

    cdef uint32_t _state(self, uint32_t size) except? 0xFFFFFFFFU:
        """The number of the state that was worked out."""
        cdef uint64_t hash = xxh64(<uint8_t*>self.numbers, size * sizeof(uint32_t), size)
        cdef uint32_t tag = <uint32_t>xxh64(<uint8_t*>self.positions, size * sizeof(uint64_t), hash), room
        cdef uint32_t place = slots_home(&self.slots, tag)
        cdef size_t bytes
        cdef State* state
        cdef void* grown
        while self.slots.at[place].id != NOTHING:
            state = self.states[self.slots.at[place].id]
            if (
                state.tag == tag
                and state.size == size
                and memcmp(state.numbers, self.numbers, size * sizeof(uint32_t)) == 0
                and memcmp(state.positions, self.positions, size * sizeof(uint64_t)) == 0
            ):
                return self.slots.at[place].id
            place = slots_next(&self.slots, place)
        bytes = sizeof(State) + size * sizeof(uint64_t)
        bytes += (size + self.matching_size + self.kinds_size) * sizeof(uint32_t)
        if self.states_bytes + bytes > STATES_BYTES_MAX:
            self._forget_states()
        if self.states_size == self.states_room:
            room = 2 * self.states_room + 64
            grown = realloc(self.states, room * sizeof(State*))
            if grown == NULL:
                raise MemoryError
            self.states = <State**>grown
            self.states_room = room
        state = <State*>malloc(bytes)
        if state == NULL:
            raise MemoryError
        state.size, state.tag, state.matching_size = size, tag, self.matching_size
        state.positions = <uint64_t*>(state + 1)
        state.numbers = <uint32_t*>(state.positions + size)
        state.matching = state.numbers + size
        state.next = state.matching + self.matching_size
        memcpy(state.positions, self.positions, size * sizeof(uint64_t))
        memcpy(state.numbers, self.numbers, size * sizeof(uint32_t))
        memcpy(state.matching, self.matching, self.matching_size * sizeof(uint32_t))
        memset(state.next, 0xFF, self.kinds_size * sizeof(uint32_t))
        self.states[self.states_size] = state
        self.states_size += 1
        self.states_bytes += bytes
        slots_add(&self.slots, tag, self.states_size - 1)
        return self.states_size - 1

    # Finding

    cdef int collect(self, const uint8_t* at, size_t size, list found) except -1:
        """Add the numbers of all that may match a text in UTF-8."""
        cdef const uint8_t* end = at + size
        cdef State* state
        cdef uint32_t i, following, round
        cdef size_t work = 0
        cdef int symbol
        if self.count == 0:
            return 0
        state = self.states[self._first_state()]
        while at < end and state.size and work < WORK_MAX:
            symbol = at[0] if at[0] < 0x80 else OTHER
            at += 1
            if symbol == OTHER:
                while at < end and at[0] & 0xC0 == 0x80:
                    at += 1
            following = state.next[self.kinds[symbol]]
            if following == UNKNOWN:
                work += state.size
                round = self.round
                following = self._state(self._behind(state, symbol))
                if self.round == round:  # else this one was forgotten
                    state.next[self.kinds[symbol]] = following
            state = self.states[following]
        if at == end:
            for i in range(state.matching_size):
                found.append(state.matching[i])
        else:
            for i in range(state.size):
                found.append(state.numbers[i])
        return 0

    cdef bint rules_out(self, const uint8_t* at, size_t size) noexcept:
        """Whether the states that are known show that none matches a text in UTF-8."""
        cdef uint32_t number = self.first
        cdef size_t i
        if self.count == 0:
            return True
        if number == NOTHING:
            return False
        for i in range(size):
            if self.states[number].size == 0:
                return True
            if at[i] & 0xC0 != 0x80:
                number = self.states[number].next[self.kinds[at[i] if at[i] < 0x80 else OTHER]]
                if number == UNKNOWN:
                    return False
        return self.states[number].matching_size == 0

    def candidates(self, str value not None):
        cdef bytes text = utf8_of(value)
        cdef list found = []
        self.collect(<const uint8_t*>PyBytes_AS_STRING(text), PyBytes_GET_SIZE(text), found)
        return found
