# cython: freethreading_compatible=True
"""Searches for regular expressions in linear time, with an automaton whose states are built when a value needs them.

A thread is one way through the expression's program. A state is the set of steps at which the threads stand after some
prefix of the text. An assertion such as ``$`` may depend on the next character, so its thread waits in the state.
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
    CLASS,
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
    STEP_CHARS = 4  # so many characters pass through known states in the time of one step
    STATE_STEPS = 16  # allocating a state takes as long as so many steps
    # Most of ten thousand silences are searched once or twice, and their automata would take 100 MB. So a program of
    # up to FEW_STEPS keeps its automaton only after FEW_SEARCHES.
    FEW_STEPS = 256
    FEW_SEARCHES = 8
    HUGE_STEPS = 1 << 17  # The automaton of a larger program is made only by a search that has the time.
    FAR_SIZE = 256
    LARGE = 4096  # bytes of an expression, beyond which it is compiled without the interpreter's lock

cdef enum:  # what precedes or follows a position in the text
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
    # The next state for each column follows, and then the steps.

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
    uint32_t* slots  # states by their tags
    uint32_t mask
    uint32_t round  # how often the states were forgotten
    uint32_t first  # the state before any character, NOTHING if there is none yet
    uint32_t last  # the state behind the whole of the last text, NOTHING if the search ended earlier
    uint32_t* seen  # by step, when it was reached last
    uint32_t now
    uint32_t* stack
    Threads current, advanced  # before and after the character that is being read
    uint8_t[128] column  # by ASCII character; those that the program cannot tell apart share one
    uint32_t columns
    Far* far  # NULL until a character beyond ASCII comes
    int64_t work  # steps that were looked at
    int64_t work_max  # the search is broken off when ``work`` exceeds this
    uint32_t widest  # threads that there were at one time

cdef size_t kept_bytes = 0  # by all automata together


cdef void _choose_columns(Automaton* automaton) noexcept nogil:
    """Most expressions name a dozen characters, and a state with a column for each of 128 would be mostly empty."""
    cdef const Program* program = automaton.program
    cdef uint64_t[2] own = [0, 0], edges = [0, 0]  # by character: whether it is named, or begins or follows a range
    cdef const uint64_t* ascii
    cdef uint32_t i, op, operand, shared = NOTHING
    cdef bint needs_all = program.size > FEW_STEPS  # A large program is not read for this.
    for i in range(0 if needs_all else program.size):
        op, operand = program.steps[i].code & OP, program.steps[i].code >> OP_BITS
        if op == CHAR and operand < 128:
            own[operand >> 6] |= 1ULL << (operand & 63)
        elif op == CLASS:
            ascii = program.classes[operand].ascii
            edges[0] |= ascii[0] ^ ascii[0] << 1
            edges[1] |= ascii[1] ^ (ascii[1] << 1 | ascii[0] >> 63)
        elif op == ASSERT and operand != TEXT_START and operand != TEXT_END:
            needs_all = True
    for i in range(128):
        if edges[i >> 6] >> (i & 63) & 1:
            shared = NOTHING
        if needs_all or own[i >> 6] >> (i & 63) & 1:
            automaton.column[i] = automaton.columns
            automaton.columns += 1
            continue
        if shared == NOTHING:
            shared = automaton.columns
            automaton.columns += 1
        automaton.column[i] = shared


cdef Automaton* _new_automaton(const Program* program) noexcept nogil:
    cdef Automaton* automaton = <Automaton*>calloc(1, sizeof(Automaton))
    cdef size_t size = program.size
    if automaton == NULL:
        return NULL
    automaton.program = program
    automaton.seen = <uint32_t*>calloc(6 * size, sizeof(uint32_t))
    automaton.mask = 63
    automaton.first = NOTHING
    automaton.slots = <uint32_t*>malloc((automaton.mask + 1) * sizeof(uint32_t))
    if automaton.seen == NULL or automaton.slots == NULL:
        free(automaton.seen)
        free(automaton.slots)
        free(automaton)
        return NULL
    automaton.stack = automaton.seen + size
    automaton.current.at = automaton.seen + 2 * size
    automaton.current.waiting = automaton.seen + 3 * size
    automaton.advanced.at = automaton.seen + 4 * size
    automaton.advanced.waiting = automaton.seen + 5 * size
    memset(automaton.slots, 0xFF, (automaton.mask + 1) * sizeof(uint32_t))
    _choose_columns(automaton)
    return automaton


cdef inline Automaton* _ready(Automaton* automaton, const Program* program) noexcept nogil:
    return _new_automaton(program) if automaton == NULL else automaton


cdef void _forget_states(Automaton* automaton) noexcept nogil:
    cdef uint32_t i
    for i in range(automaton.size):
        free(automaton.states[i])
    automaton.size = 0
    automaton.bytes = 0
    automaton.round += 1
    automaton.first = NOTHING
    memset(automaton.slots, 0xFF, (automaton.mask + 1) * sizeof(uint32_t))
    free(automaton.far)
    automaton.far = NULL


cdef void _free_automaton(Automaton* automaton) noexcept nogil:
    if automaton != NULL:
        _forget_states(automaton)
        free(automaton.states)
        free(automaton.slots)
        free(automaton.seen)
        free(automaton)


cdef inline size_t _share_of(Automaton* automaton) noexcept nogil:
    """Bytes of states that it may keep between searches."""
    return STATES_BYTES + STATES_BYTES_PER_STEP * <size_t>automaton.program.size


cdef inline size_t _size_of(Automaton* automaton) noexcept nogil:
    """Bytes that were ever touched: most of a large program is never reached."""
    cdef size_t touched_words = automaton.program.size + 5 * <size_t>automaton.widest
    cdef size_t far_bytes = 0 if automaton.far == NULL else FAR_SIZE * sizeof(Far)
    return sizeof(Automaton) + far_bytes + automaton.bytes + sizeof(uint32_t) * touched_words


# Steps

cdef inline uint8_t _kind(int32_t char) noexcept nogil:
    if c"0" <= char <= c"9" or c"a" <= (char | 0x20) <= c"z" or char == c"_":
        return WORD
    return NEWLINE if char == c"\n" else OTHER


cdef inline bint _takes(const Program* program, uint32_t code, int32_t char) noexcept nogil:
    cdef const CharClass* chars
    cdef const Range* ranges
    cdef uint32_t low = 0, high, middle
    if code & OP == CHAR:
        return <int32_t>(code >> OP_BITS) == char
    chars = &program.classes[code >> OP_BITS]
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


cdef inline int _holds(uint32_t assertion, uint8_t before, uint8_t behind) noexcept nogil:
    """Return whether an assertion holds, or -1 if that depends on the next character, which is not known yet."""
    if assertion == TEXT_START:
        return before == EDGE
    if assertion == LINE_START:
        return before == EDGE or before == NEWLINE
    if behind == UNKNOWN:
        return -1
    if assertion == TEXT_END:
        return behind == EDGE
    if assertion == LINE_END:
        return behind == EDGE or behind == NEWLINE
    return ((before == WORD) != (behind == WORD)) != (assertion == NO_WORD_EDGE)


cdef bint _reach(Automaton* automaton, Threads* threads, uint32_t first, uint8_t before, uint8_t behind) noexcept nogil:
    """Add to ``threads`` the steps that can be reached from ``first`` without taking a character.

    Returns true if the end of the program is reached, and also if the budget is used up.
    """
    cdef uint32_t* stack = automaton.stack
    cdef uint32_t depth = 1, step_at, op
    cdef const Step* step
    cdef int holds
    stack[0] = first
    while depth:
        depth -= 1
        step_at = stack[depth]
        if automaton.work > automaton.work_max:
            return True
        while automaton.seen[step_at] != automaton.now:
            automaton.seen[step_at] = automaton.now
            automaton.work += 1
            step = &automaton.program.steps[step_at]
            op = step.code & OP
            if op == JUMP:
                step_at += step.away
            elif op == SPLIT:
                stack[depth] = step_at + step.away
                depth += 1
                step_at += 1
            elif op == ASSERT:
                holds = _holds(step.code >> OP_BITS, before, behind)
                if holds < 0:
                    threads.waiting[threads.waiting_size] = step_at
                    threads.waiting_size += 1
                if holds <= 0:
                    break
                step_at += 1
            elif op == FOUND:
                return True
            else:
                threads.at[threads.size] = step_at
                threads.size += 1
                break
    return False


# States

cdef inline uint32_t* _next_of(State* state) noexcept nogil:
    return <uint32_t*>(state + 1)


cdef inline uint32_t* _steps_of(Automaton* automaton, State* state) noexcept nogil:
    return _next_of(state) + automaton.columns


cdef bint _grow_slots(Automaton* automaton) noexcept nogil:
    """Double the hash table of states. Returns false if there is no memory."""
    cdef uint32_t mask = 2 * automaton.mask + 1, i, slot
    cdef uint32_t* slots = <uint32_t*>malloc((<size_t>mask + 1) * sizeof(uint32_t))
    if slots == NULL:
        return False
    memset(slots, 0xFF, (<size_t>mask + 1) * sizeof(uint32_t))
    for i in range(automaton.size):
        slot = automaton.states[i].tag & mask
        while slots[slot] != NOTHING:
            slot = (slot + 1) & mask
        slots[slot] = i
    free(automaton.slots)
    automaton.slots, automaton.mask = slots, mask
    return True


cdef uint32_t _state(Automaton* automaton, Threads* threads, uint8_t before) noexcept nogil:
    """The number of the state with these threads; NOTHING if there is no memory."""
    cdef size_t size = threads.size * sizeof(uint32_t), waiting = threads.waiting_size * sizeof(uint32_t), bytes
    cdef uint32_t tag, slot
    cdef State* state
    cdef void* grown
    if threads.waiting_size == 0:
        before = OTHER  # Only assertions look at the last character, so it need not tell states apart.
    tag = <uint32_t>xxh64(<uint8_t*>threads.at, size, xxh64(<uint8_t*>threads.waiting, waiting, before))
    slot = tag & automaton.mask
    while automaton.slots[slot] != NOTHING:
        state = automaton.states[automaton.slots[slot]]
        if (
            state.tag == tag
            and state.size == threads.size
            and state.waiting == threads.waiting_size
            and state.before == before
            and memcmp(_steps_of(automaton, state), threads.at, size) == 0
            and memcmp(_steps_of(automaton, state) + threads.size, threads.waiting, waiting) == 0
        ):
            return automaton.slots[slot]
        slot = (slot + 1) & automaton.mask
    automaton.widest = max(automaton.widest, threads.size + threads.waiting_size)
    bytes = sizeof(State) + automaton.columns * sizeof(uint32_t) + size + waiting
    if automaton.bytes + bytes > _share_of(automaton) + automaton.lent:
        _forget_states(automaton)
    if automaton.size == automaton.room:
        grown = realloc(automaton.states, (2 * automaton.room + 16) * sizeof(State*))
        if grown == NULL:
            return NOTHING
        automaton.states, automaton.room = <State**>grown, 2 * automaton.room + 16
    if 2 * automaton.size > automaton.mask and not _grow_slots(automaton):
        return NOTHING
    state = <State*>malloc(bytes)
    if state == NULL:
        return NOTHING
    state.size = threads.size
    state.waiting = threads.waiting_size
    state.tag = tag
    state.before = before
    memset(_next_of(state), 0xFF, automaton.columns * sizeof(uint32_t))
    memcpy(_steps_of(automaton, state), threads.at, size)
    memcpy(_steps_of(automaton, state) + threads.size, threads.waiting, waiting)
    slot = tag & automaton.mask
    while automaton.slots[slot] != NOTHING:
        slot = (slot + 1) & automaton.mask
    automaton.slots[slot] = automaton.size
    automaton.states[automaton.size] = state
    automaton.size += 1
    automaton.bytes += bytes
    automaton.work += STATE_STEPS
    return automaton.size - 1


cdef inline void _begin(Automaton* automaton, Threads* threads) noexcept nogil:
    threads.size = threads.waiting_size = 0
    automaton.now += 1
    if automaton.now == 0:  # once in four billion times
        memset(automaton.seen, 0, automaton.program.size * sizeof(uint32_t))
        automaton.now = 1


cdef uint32_t _first_state(Automaton* automaton) noexcept nogil:
    """The state before any character."""
    if automaton.first == NOTHING:
        _begin(automaton, &automaton.advanced)
        if _reach(automaton, &automaton.advanced, 0, EDGE, UNKNOWN):
            return MATCHED
        automaton.first = _state(automaton, &automaton.advanced, EDGE)
    return automaton.first


cdef bint _go_on(Automaton* automaton, State* state, uint8_t behind) noexcept nogil:
    """Advance the threads whose assertions wait for the next character. Returns true if one reaches the end."""
    cdef Threads* current = &automaton.current
    cdef uint32_t* steps = _steps_of(automaton, state)
    cdef uint32_t i, step
    _begin(automaton, current)
    memcpy(current.at, steps, state.size * sizeof(uint32_t))
    current.size = state.size
    for i in range(state.size):
        automaton.seen[steps[i]] = automaton.now
    for i in range(state.waiting):
        step = steps[state.size + i]
        if _holds(automaton.program.steps[step].code >> OP_BITS, state.before, behind) and _reach(
            automaton, current, step + 1, state.before, behind
        ):
            return True
    return False


cdef uint32_t _behind(Automaton* automaton, State* state, int32_t char) noexcept nogil:
    """The state that a character leads to."""
    cdef const Program* program = automaton.program
    cdef Threads* advanced = &automaton.advanced
    cdef uint32_t* steps = _steps_of(automaton, state)
    cdef uint32_t i, size = state.size
    cdef uint8_t kind = _kind(char)
    if automaton.work + size > automaton.work_max:
        automaton.work = automaton.work_max + 1
        return MATCHED
    if state.waiting:
        if _go_on(automaton, state, kind):
            return MATCHED
        steps, size = automaton.current.at, automaton.current.size
    _begin(automaton, advanced)
    automaton.work += size
    for i in range(size):
        if _takes(program, program.steps[steps[i]].code, char) and _reach(
            automaton, advanced, steps[i] + 1, kind, UNKNOWN
        ):
            return MATCHED
    if program.starts_anywhere and _reach(automaton, advanced, 0, kind, UNKNOWN):
        return MATCHED
    return _state(automaton, advanced, kind)


cdef uint32_t _behind_far(Automaton* automaton, uint32_t number, int32_t char) noexcept nogil:
    """As :func:`_behind`, for a character beyond ASCII; some are remembered."""
    cdef uint32_t round = automaton.round, following
    if automaton.far == NULL:
        automaton.far = <Far*>malloc(FAR_SIZE * sizeof(Far))
        if automaton.far == NULL:
            return NOTHING
        memset(automaton.far, 0xFF, FAR_SIZE * sizeof(Far))
    cdef Far* far = &automaton.far[(<uint32_t>char * 31 + number) % FAR_SIZE]
    if far.state == number and far.char == char:
        return far.next
    following = _behind(automaton, automaton.states[number], char)
    if automaton.round == round and automaton.work <= automaton.work_max:  # else it has another number, or none yet
        far.state, far.char, far.next = number, char, following
    return following


cdef int _search(Automaton* automaton, const uint8_t* at, size_t size, int64_t work_max) noexcept nogil:
    """Search a text in UTF-8. Return whether it matches, -1 after over ``work_max`` steps, or -2 without memory."""
    cdef const uint8_t* start = at
    cdef int outcome
    if automaton == NULL:
        return -2
    automaton.work_max = automaton.work + work_max
    automaton.last = NOTHING
    outcome = _follow(automaton, &at, start + min(size, <size_t>max(work_max, 0) * STEP_CHARS), start + size)
    automaton.work += (at - start) // STEP_CHARS
    return outcome


cdef inline int _follow(
    Automaton* automaton, const uint8_t** reached, const uint8_t* limit, const uint8_t* end
) noexcept nogil:
    """Follow a text from state to state, and give up at ``limit`` unless that is its end. See :func:`_search`."""
    cdef const uint8_t* at = reached[0]
    cdef State* state
    cdef uint32_t number = _first_state(automaton), following, round
    cdef int32_t char
    cdef int outcome
    while number < MATCHED:
        state = automaton.states[number]
        reached[0] = at
        if at >= limit:
            if at < end:
                return -1
            automaton.last = number
            outcome = _go_on(automaton, state, EDGE) if state.waiting else 0
            return -1 if automaton.work > automaton.work_max else outcome
        if state.size == 0 and state.waiting == 0 and not automaton.program.starts_anywhere:
            return False
        char = at[0]
        if char < 0x80:
            at += 1
            following = _next_of(state)[automaton.column[char]]
            if following == number:
                # Most of a long text stays in one state, as under `.*`. Here no load has to wait for the one before.
                while at < limit and at[0] < 0x80 and _next_of(state)[automaton.column[at[0]]] == number:
                    at += 1
            elif following == NOTHING:
                round = automaton.round
                following = _behind(automaton, state, char)
                if automaton.round == round and automaton.work <= automaton.work_max:  # else this one was forgotten
                    _next_of(state)[automaton.column[char]] = following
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
    if automaton.work > automaton.work_max:
        return -1
    return 1 if number == MATCHED else -2


cdef int _search_apart(Automaton* automaton, const uint8_t* at, size_t size, int64_t work_max) noexcept nogil:
    """As :func:`_search`, with more memory meanwhile."""
    cdef int outcome
    if automaton == NULL:
        return -2
    automaton.lent = LENT_BYTES
    outcome = _search(automaton, at, size, work_max)
    automaton.lent = 0
    if automaton.bytes > _share_of(automaton):
        _forget_states(automaton)
        automaton.work_max = automaton.work + 2 * <int64_t>automaton.program.size
        _first_state(automaton)  # without which the event loop would leave each value to a thread
    return outcome


@cython.final
@cython.no_gc
cdef class Regex:
    cdef Program program
    cdef Automaton* automaton  # NULL before the first searches, and while a thread uses it
    cdef size_t automaton_bytes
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
        """Keep an automaton, or NULL, for the next search, and free the previous one."""
        global kept_bytes
        cdef Automaton* old = self.automaton
        kept_bytes -= self.automaton_bytes
        self.automaton_bytes = 0 if automaton == NULL else _size_of(automaton)
        kept_bytes += self.automaton_bytes
        self.automaton = automaton  # first, as another thread may take it while the old one is given back
        if old != automaton and old != NULL:
            self._free(old)
        return 0

    cdef int _free(self, Automaton* automaton) except -1:
        """Free an automaton. A large one has megabytes, so other threads may run meanwhile."""
        if self.program.size > LARGE:
            with nogil:
                _free_automaton(automaton)
        else:
            _free_automaton(automaton)
        return 0

    cdef int _run(self, str value, int64_t work_max, bint is_apart, list expected) except -3:
        cdef Automaton* automaton
        cdef const uint8_t* at
        cdef Py_ssize_t size
        cdef int64_t before
        cdef int outcome
        if self.program.size > max(work_max, HUGE_STEPS) and (
            self.automaton == NULL or self.automaton.first == NOTHING
        ):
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
                outcome = _search_apart(automaton, at, size, work_max)
        else:
            before = 0 if automaton == NULL else automaton.work
            automaton = _ready(automaton, &self.program)
            outcome = _search(automaton, at, size, work_max)
            self.last_cost = 0 if automaton == NULL else automaton.work - before
        try:
            if expected is not None and outcome == 0:
                _list_expected(automaton, expected)
        finally:
            self.searches += self.searches < FEW_SEARCHES
            if kept_bytes > KEPT_BYTES_MAX or (self.searches < FEW_SEARCHES and self.program.size <= FEW_STEPS):
                self._free(automaton)
                automaton = NULL
            self._keep(automaton)
        if outcome == -2:
            raise MemoryError
        return outcome

    def matches(self, str value not None, int64_t work_max, bint is_apart=False):
        cdef int outcome = self._run(value, work_max, is_apart, None)
        return None if outcome < 0 else outcome == 1

    def rest(self):
        self.searches = 0
        self._keep(NULL)

    @property
    def kept_bytes(self):
        return self.automaton_bytes

    def expected_after_end(self, str value not None, int64_t work_max):
        cdef list expected = []
        return None if self._run(value, work_max, False, expected) != 0 else expected


cdef int _list_expected(Automaton* automaton, list expected) except -1:
    """Add the characters that follow the assertions which hold at the end of the text that was just searched."""
    cdef uint32_t i, code
    if automaton.last != NOTHING and automaton.states[automaton.last].waiting:
        for i in range(automaton.states[automaton.last].size, automaton.current.size):
            code = automaton.program.steps[automaton.current.at[i]].code
            if code & OP == CHAR:
                expected.append(code >> OP_BITS)
    return 0
