# cython: freethreading_compatible=True
"""Regular expressions as automata of which only those states are made that values come to: any takes linear time.

A state has the steps of a program at which threads are that a text up to some place has left. Whether an assertion
holds there may depend on the next character, so those wait in the state.
"""

cimport cython
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_GET_SIZE
from cpython.unicode cimport PyUnicode_AsUTF8AndSize
from libc.stdint cimport int32_t, int64_t, uint8_t, uint32_t, uint64_t
from libc.stdlib cimport calloc, free, malloc, realloc
from libc.string cimport memchr, memcmp, memcpy, memset

from amfast._ext.matching.char_ranges cimport Range
from amfast._ext.matching.regex_program cimport (
    ASSERT,
    CHAR,
    FOUND,
    JUMP,
    LINE_END,
    LINE_START,
    NO_WORD_EDGE,
    OP,
    OP_BITS,
    SPLIT,
    TEXT_END,
    TEXT_START,
    CharClass,
    Program,
    Step,
    free_program,
    read_program,
)
from amfast._ext.codec.xxh64 cimport xxh64

cdef enum:
    NOTHING = 0xFFFFFFFFU
    MATCHED = 0xFFFFFFFEU
    STATES_BYTES = 1 << 18  # of one automaton, and some more for each step of its program
    STATES_BYTES_PER_STEP = 32
    LENT_BYTES = 16 << 20  # more while a thread searches: a state is made in the time of a thousand characters
    KEPT_BYTES_MAX = 64 << 20  # of all automata between searches
    STEP_CHARS = 4  # that pass through known states in the time of one step
    STATE_STEPS = 16  # in whose time a state is allocated
    # Most of ten thousand silences are searched once or twice, and their automata would take 100 MB. So a program of
    # up to FEW_STEPS keeps its automaton only after FEW_SEARCHES.
    FEW_STEPS = 256
    FEW_SEARCHES = 8
    HUGE_STEPS = 1 << 17  # The automaton of a larger program is made only by a search that has the time.
    FAR_SIZE = 256
    LARGE = 4096  # bytes of an expression, beyond which others may go on while it is read

cdef enum:  # what there is beside a place
    EDGE  # of the text
    NEWLINE
    WORD
    OTHER
    UNKNOWN

cdef struct State:
    uint32_t size  # steps that take a character
    uint32_t waiting  # assertions behind them
    uint32_t tag
    uint8_t before  # what the last character was, if an assertion asks
    uint32_t[128] next  # by character
    # the steps follow

cdef struct Far:
    # Where a character beyond ASCII leads to.
    uint32_t state
    int32_t char
    uint32_t next

cdef struct Threads:
    # Steps that are reached.
    uint32_t* at
    uint32_t size
    uint32_t* waiting
    uint32_t waiting_size

cdef struct Automaton:
    const Program* program
    State** states
    uint32_t size, room
    size_t bytes
    size_t lent  # bytes that the states may have beyond their share
    uint32_t* places  # states by their tags
    uint32_t mask
    uint32_t round  # how often the states were forgotten
    uint32_t first  # the state before any character, NOTHING if there is none yet
    uint32_t last  # the state behind the whole of the last text, NOTHING if the search ended earlier
    uint32_t* seen  # by step, when it was reached last
    uint32_t now
    uint32_t* stack
    Threads here, there
    Far[FAR_SIZE] far
    int64_t work  # steps that were looked at
    int64_t most  # that may be; then everything is broken off
    uint32_t widest  # threads that there were at one time

cdef size_t kept_bytes = 0  # by all automata together


cdef Automaton* _new_automaton(const Program* program) noexcept nogil:
    cdef Automaton* made = <Automaton*>calloc(1, sizeof(Automaton))
    cdef size_t size = program.size
    if made == NULL:
        return NULL
    made.program = program
    made.seen = <uint32_t*>calloc(6 * size, sizeof(uint32_t))
    made.mask, made.first = 63, NOTHING
    made.places = <uint32_t*>malloc((made.mask + 1) * sizeof(uint32_t))
    if made.seen == NULL or made.places == NULL:
        free(made.seen)
        free(made.places)
        free(made)
        return NULL
    made.stack = made.seen + size
    made.here.at, made.here.waiting = made.seen + 2 * size, made.seen + 3 * size
    made.there.at, made.there.waiting = made.seen + 4 * size, made.seen + 5 * size
    memset(made.places, 0xFF, (made.mask + 1) * sizeof(uint32_t))
    memset(made.far, 0xFF, sizeof(made.far))
    return made


cdef inline Automaton* _ready(Automaton* known, const Program* program) noexcept nogil:
    return _new_automaton(program) if known == NULL else known


cdef void _forget_states(Automaton* automaton) noexcept nogil:
    cdef uint32_t i
    for i in range(automaton.size):
        free(automaton.states[i])
    automaton.size = 0
    automaton.bytes = 0
    automaton.round += 1
    automaton.first = NOTHING
    memset(automaton.places, 0xFF, (automaton.mask + 1) * sizeof(uint32_t))
    memset(automaton.far, 0xFF, sizeof(automaton.far))


cdef void _free_automaton(Automaton* automaton) noexcept nogil:
    if automaton != NULL:
        _forget_states(automaton)
        free(automaton.states)
        free(automaton.places)
        free(automaton.seen)
        free(automaton)


cdef inline size_t _share_of(Automaton* automaton) noexcept nogil:
    """Bytes of states that it may keep between searches."""
    return STATES_BYTES + STATES_BYTES_PER_STEP * <size_t>automaton.program.size


cdef inline size_t _size_of(Automaton* automaton) noexcept nogil:
    """Bytes that were ever touched: most of a large program is never reached."""
    return sizeof(Automaton) + automaton.bytes + sizeof(uint32_t) * (automaton.program.size + 5 * <size_t>automaton.widest)


# Steps

cdef inline uint8_t _kind(int32_t char) noexcept nogil:
    if c"0" <= char <= c"9" or c"a" <= (char | 0x20) <= c"z" or char == c"_":
        return WORD
    return NEWLINE if char == c"\n" else OTHER


cdef inline bint _takes(const Program* program, uint32_t what, int32_t char) noexcept nogil:
    cdef const CharClass* chars
    cdef const Range* ranges
    cdef uint32_t low = 0, high, middle
    if what & OP == CHAR:
        return <int32_t>(what >> OP_BITS) == char
    chars = &program.classes[what >> OP_BITS]
    if char < 128:
        return chars.ascii[char >> 6] >> (char & 63) & 1
    ranges = program.ranges + chars.start
    high = chars.size
    while low < high:  # the first range that does not end before
        middle = (low + high) // 2
        if ranges[middle].last < char:
            low = middle + 1
        else:
            high = middle
    return low < chars.size and ranges[low].first <= char


cdef inline int _holds(uint32_t what, uint8_t before, uint8_t behind) noexcept nogil:
    """Whether an assertion does; -1 if it depends on what is behind, and that is not known."""
    if what == TEXT_START:
        return before == EDGE
    if what == LINE_START:
        return before == EDGE or before == NEWLINE
    if behind == UNKNOWN:
        return -1
    if what == TEXT_END:
        return behind == EDGE
    if what == LINE_END:
        return behind == EDGE or behind == NEWLINE
    return ((before == WORD) != (behind == WORD)) != (what == NO_WORD_EDGE)


cdef bint _reach(Automaton* automaton, Threads* found, uint32_t first, uint8_t before, uint8_t behind) noexcept nogil:
    """Note all steps to which a thread comes from one without taking a character; true if it is at the end.

    Also true where it is broken off.
    """
    cdef uint32_t* stack = automaton.stack
    cdef uint32_t depth = 1, place, what
    cdef const Step* step
    cdef int holds
    stack[0] = first
    while depth:
        depth -= 1
        place = stack[depth]
        if automaton.work > automaton.most:
            return True
        while automaton.seen[place] != automaton.now:
            automaton.seen[place] = automaton.now
            automaton.work += 1
            step = &automaton.program.steps[place]
            what = step.what & OP
            if what == JUMP:
                place += step.away
            elif what == SPLIT:
                stack[depth] = place + step.away
                depth += 1
                place += 1
            elif what == ASSERT:
                holds = _holds(step.what >> OP_BITS, before, behind)
                if holds < 0:
                    found.waiting[found.waiting_size] = place
                    found.waiting_size += 1
                if holds <= 0:
                    break
                place += 1
            elif what == FOUND:
                return True
            else:
                found.at[found.size] = place
                found.size += 1
                break
    return False


# States

cdef inline uint32_t* _steps_of(State* state) noexcept nogil:
    return <uint32_t*>(state + 1)


cdef bint _make_places(Automaton* automaton) noexcept nogil:
    """Have twice as many for states."""
    cdef uint32_t mask = 2 * automaton.mask + 1, i, place
    cdef uint32_t* places = <uint32_t*>malloc((<size_t>mask + 1) * sizeof(uint32_t))
    if places == NULL:
        return False
    memset(places, 0xFF, (<size_t>mask + 1) * sizeof(uint32_t))
    for i in range(automaton.size):
        place = automaton.states[i].tag & mask
        while places[place] != NOTHING:
            place = (place + 1) & mask
        places[place] = i
    free(automaton.places)
    automaton.places, automaton.mask = places, mask
    return True


cdef uint32_t _state(Automaton* automaton, Threads* found, uint8_t before) noexcept nogil:
    """The number of the state with these threads; NOTHING if there is no memory."""
    cdef size_t size = found.size * sizeof(uint32_t), waiting = found.waiting_size * sizeof(uint32_t), bytes
    cdef uint32_t tag, place
    cdef State* state
    cdef void* grown
    before = before if found.waiting_size else OTHER
    tag = <uint32_t>xxh64(<uint8_t*>found.at, size, xxh64(<uint8_t*>found.waiting, waiting, before))
    place = tag & automaton.mask
    while automaton.places[place] != NOTHING:
        state = automaton.states[automaton.places[place]]
        if (
            state.tag == tag
            and state.size == found.size
            and state.waiting == found.waiting_size
            and state.before == before
            and memcmp(_steps_of(state), found.at, size) == 0
            and memcmp(_steps_of(state) + found.size, found.waiting, waiting) == 0
        ):
            return automaton.places[place]
        place = (place + 1) & automaton.mask
    automaton.widest = max(automaton.widest, found.size + found.waiting_size)
    bytes = sizeof(State) + size + waiting
    if automaton.bytes + bytes > _share_of(automaton) + automaton.lent:
        _forget_states(automaton)
    if automaton.size == automaton.room:
        grown = realloc(automaton.states, (2 * automaton.room + 16) * sizeof(State*))
        if grown == NULL:
            return NOTHING
        automaton.states, automaton.room = <State**>grown, 2 * automaton.room + 16
    if 2 * automaton.size > automaton.mask and not _make_places(automaton):
        return NOTHING
    state = <State*>malloc(bytes)
    if state == NULL:
        return NOTHING
    state.size, state.waiting, state.tag, state.before = found.size, found.waiting_size, tag, before
    memset(state.next, 0xFF, sizeof(state.next))
    memcpy(_steps_of(state), found.at, size)
    memcpy(_steps_of(state) + found.size, found.waiting, waiting)
    place = tag & automaton.mask
    while automaton.places[place] != NOTHING:
        place = (place + 1) & automaton.mask
    automaton.places[place] = automaton.size
    automaton.states[automaton.size] = state
    automaton.size += 1
    automaton.bytes += bytes
    automaton.work += STATE_STEPS
    return automaton.size - 1


cdef inline void _begin(Automaton* automaton, Threads* found) noexcept nogil:
    found.size = found.waiting_size = 0
    automaton.now += 1
    if automaton.now == 0:  # once in four billion times
        memset(automaton.seen, 0, automaton.program.size * sizeof(uint32_t))
        automaton.now = 1


cdef uint32_t _first_state(Automaton* automaton) noexcept nogil:
    """The state before any character."""
    if automaton.first == NOTHING:
        _begin(automaton, &automaton.there)
        if _reach(automaton, &automaton.there, 0, EDGE, UNKNOWN):
            return MATCHED
        automaton.first = _state(automaton, &automaton.there, EDGE)
    return automaton.first


cdef bint _go_on(Automaton* automaton, State* state, uint8_t behind) noexcept nogil:
    """Let those threads go on that wait for what is behind; true if one comes to the end."""
    cdef Threads* here = &automaton.here
    cdef uint32_t* steps = _steps_of(state)
    cdef uint32_t i, step
    _begin(automaton, here)
    memcpy(here.at, steps, state.size * sizeof(uint32_t))
    here.size = state.size
    for i in range(state.size):
        automaton.seen[steps[i]] = automaton.now
    for i in range(state.waiting):
        step = steps[state.size + i]
        if _holds(automaton.program.steps[step].what >> OP_BITS, state.before, behind) and _reach(
            automaton, here, step + 1, state.before, behind
        ):
            return True
    return False


cdef uint32_t _behind(Automaton* automaton, State* state, int32_t char) noexcept nogil:
    """The state that a character leads to."""
    cdef const Program* program = automaton.program
    cdef Threads* there = &automaton.there
    cdef uint32_t* steps = _steps_of(state)
    cdef uint32_t i, size = state.size
    cdef uint8_t kind = _kind(char)
    if automaton.work + size > automaton.most:
        automaton.work = automaton.most + 1
        return MATCHED
    if state.waiting:
        if _go_on(automaton, state, kind):
            return MATCHED
        steps, size = automaton.here.at, automaton.here.size
    _begin(automaton, there)
    automaton.work += size
    for i in range(size):
        if _takes(program, program.steps[steps[i]].what, char) and _reach(
            automaton, there, steps[i] + 1, kind, UNKNOWN
        ):
            return MATCHED
    if program.starts_anywhere and _reach(automaton, there, 0, kind, UNKNOWN):
        return MATCHED
    return _state(automaton, there, kind)


cdef uint32_t _behind_far(Automaton* automaton, uint32_t number, int32_t char) noexcept nogil:
    """As :func:`_behind`, for a character beyond ASCII; some are remembered."""
    cdef Far* far = &automaton.far[(<uint32_t>char * 31 + number) % FAR_SIZE]
    cdef uint32_t round = automaton.round, found
    if far.state == number and far.char == char:
        return far.next
    found = _behind(automaton, automaton.states[number], char)
    if automaton.round == round and automaton.work <= automaton.most:  # else it has another number, or none yet
        far.state, far.char, far.next = number, char, found
    return found


cdef int _search(Automaton* automaton, const uint8_t* at, size_t size, int64_t most) noexcept nogil:
    """Search a text in UTF-8. The result is whether it matches, -1 after more than ``most`` steps, and -2 without memory."""
    cdef const uint8_t* start = at
    cdef int found
    if automaton == NULL:
        return -2
    automaton.most = automaton.work + most
    automaton.last = NOTHING
    found = _follow(automaton, &at, start + min(size, <size_t>max(most, 0) * STEP_CHARS), start + size)
    automaton.work += (at - start) // STEP_CHARS
    return found


cdef inline int _follow(
    Automaton* automaton, const uint8_t** reached, const uint8_t* limit, const uint8_t* end
) noexcept nogil:
    """Follow a text from state to state, and give up at ``limit`` unless that is its end. See :func:`_search`."""
    cdef const uint8_t* at = reached[0]
    cdef State* state
    cdef uint32_t number = _first_state(automaton), following, round
    cdef int32_t char
    cdef int found
    while number < MATCHED:
        state = automaton.states[number]
        reached[0] = at
        if at >= limit:
            if at < end:
                return -1
            automaton.last = number
            found = state.waiting and _go_on(automaton, state, EDGE)
            return -1 if automaton.work > automaton.most else found
        if state.size == 0 and state.waiting == 0 and not automaton.program.starts_anywhere:
            return False
        char = at[0]
        if char < 0x80:
            at += 1
            following = state.next[char]
            if following == number:
                # Most of a long text stays in one state, as under `.*`. Here no load has to wait for the one before.
                while at < limit and at[0] < 0x80 and state.next[at[0]] == number:
                    at += 1
            elif following == NOTHING:
                round = automaton.round
                following = _behind(automaton, state, char)
                if automaton.round == round and automaton.work <= automaton.most:  # else this one was forgotten
                    state.next[char] = following
        elif char < 0xE0:
            following = _behind_far(automaton, number, (char & 0x1F) << 6 | (at[1] & 0x3F))
            at += 2
        elif char < 0xF0:
            char = (char & 0x0F) << 12 | (at[1] & 0x3F) << 6 | (at[2] & 0x3F)
            following = _behind_far(automaton, number, char)
            at += 3
        else:
            char = (char & 0x07) << 18 | (at[1] & 0x3F) << 12 | (at[2] & 0x3F) << 6 | (at[3] & 0x3F)
            following = _behind_far(automaton, number, char)
            at += 4
        number = following
    if automaton.work > automaton.most:
        return -1
    return 1 if number == MATCHED else -2


cdef int _search_apart(Automaton* automaton, const uint8_t* at, size_t size, int64_t most) noexcept nogil:
    """As :func:`_search`, with more memory meanwhile."""
    cdef int found
    if automaton == NULL:
        return -2
    automaton.lent = LENT_BYTES
    found = _search(automaton, at, size, most)
    automaton.lent = 0
    if automaton.bytes > _share_of(automaton):
        _forget_states(automaton)
        automaton.most = automaton.work + 2 * <int64_t>automaton.program.size
        _first_state(automaton)  # without which the event loop would leave each value to a thread
    return found


@cython.final
@cython.no_gc
cdef class Regex:
    cdef Program program
    cdef Automaton* automaton  # NULL before the first searches, and while a thread uses it
    cdef size_t kept  # bytes of it
    cdef uint32_t searches  # counted up to FEW_SEARCHES
    cdef readonly int64_t last_cost

    def __cinit__(self, bytes text not None):
        cdef const uint8_t* at = <const uint8_t*>PyBytes_AS_STRING(text)
        cdef size_t size = PyBytes_GET_SIZE(text)
        cdef bint is_read
        if size > LARGE or memchr(at, c"{", size) != NULL:  # what is repeated may be any number of steps
            with nogil:
                is_read = read_program(at, size, &self.program)
        else:
            is_read = read_program(at, size, &self.program)
        if is_read:
            return
        if self.program.fault[0] == 0:
            raise MemoryError
        faulty = (<const char*>self.program.faulty)[:self.program.faulty_size]
        raise ValueError(f"{self.program.fault.decode()}: `{faulty.decode('utf-8', 'replace')}`")

    def __dealloc__(self):
        self._keep(NULL)
        if self.program.size > LARGE:
            with nogil:
                free_program(&self.program)
        else:
            free_program(&self.program)

    @property
    def size(self):
        return self.program.size

    @property
    def ranges_read(self):
        return self.program.ranges_read

    @property
    def is_one_group(self):
        return bool(self.program.is_one_group)

    cdef int _keep(self, Automaton* automaton) except -1:
        """Have an automaton for the next search, or none."""
        global kept_bytes
        cdef Automaton* old = self.automaton
        kept_bytes -= self.kept
        self.kept = 0 if automaton == NULL else _size_of(automaton)
        kept_bytes += self.kept
        self.automaton = automaton  # first, as another thread may take it while the old one is given back
        if old != automaton and old != NULL:
            self._free(old)
        return 0

    cdef int _free(self, Automaton* automaton) except -1:
        """Others may go on while megabytes are given back."""
        if self.program.size > LARGE:
            with nogil:
                _free_automaton(automaton)
        else:
            _free_automaton(automaton)
        return 0

    cdef int _run(self, str value, int64_t most, bint is_apart, list expected) except -3:
        cdef Automaton* automaton
        cdef const uint8_t* at
        cdef Py_ssize_t size
        cdef int64_t before
        cdef int found
        if self.program.size > max(most, HUGE_STEPS) and (self.automaton == NULL or self.automaton.first == NOTHING):
            self.last_cost = 0
            return -1
        try:
            at = <const uint8_t*>PyUnicode_AsUTF8AndSize(value, &size)
        except UnicodeEncodeError:
            text = value.encode("utf-8", "surrogatepass")
            at, size = <const uint8_t*>PyBytes_AS_STRING(text), PyBytes_GET_SIZE(text)
        automaton, self.automaton = self.automaton, NULL
        if is_apart:
            with nogil:
                automaton = _ready(automaton, &self.program)
                found = _search_apart(automaton, at, size, most)
        else:
            before = 0 if automaton == NULL else automaton.work
            automaton = _ready(automaton, &self.program)
            found = _search(automaton, at, size, most)
            self.last_cost = 0 if automaton == NULL else automaton.work - before
        try:
            if expected is not None and found == 0:
                _list_expected(automaton, expected)
        finally:
            self.searches += self.searches < FEW_SEARCHES
            if kept_bytes > KEPT_BYTES_MAX or (self.searches < FEW_SEARCHES and self.program.size <= FEW_STEPS):
                self._free(automaton)
                automaton = NULL
            self._keep(automaton)
        if found == -2:
            raise MemoryError
        return found

    def matches(self, str value not None, int64_t most, bint is_apart=False):
        cdef int found = self._run(value, most, is_apart, None)
        return None if found < 0 else found == 1

    def expected_after_end(self, str value not None, int64_t most):
        cdef list expected = []
        return None if self._run(value, most, False, expected) != 0 else expected


cdef int _list_expected(Automaton* automaton, list expected) except -1:
    """Add the characters that follow the assertions which hold at the end of the text that was just searched."""
    cdef uint32_t i, what
    if automaton.last != NOTHING and automaton.states[automaton.last].waiting:
        for i in range(automaton.states[automaton.last].size, automaton.here.size):
            what = automaton.program.steps[automaton.here.at[i]].what
            if what & OP == CHAR:
                expected.append(what >> OP_BITS)
    return 0
