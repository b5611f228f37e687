# cython: freethreading_compatible=True
"""Reads regular expressions of any size as Go's ``regexp`` does, in one pass and linear time, without the interpreter.

Each part of an expression becomes steps that stand together, are begun at the first of them and left behind the last.
All distances are relative, so what is repeated is copied as it is.
"""

from libc.stdint cimport int32_t, int64_t, uint8_t, uint32_t, uint64_t
from libc.stdlib cimport free, realloc
from libc.string cimport memchr, memcmp, memcpy, memmove, memset

from amfast._ext.matching.char_ranges cimport (
    CHAR_MAX,
    Range,
    Ranges,
    add_cases,
    add_named,
    add_property,
    add_range,
    negate_ranges,
    sort_ranges,
)
from amfast._ext.matching.regex_chars cimport escaped_char, find_two, next_char
from amfast._ext.matching.regex_prefixes cimport share_prefixes
from amfast._ext.codec.xxh64 cimport xxh64

cdef enum:
    STEPS_MAX = 8 << 20  # Go takes 3.4 million parts, of which each may need two steps or three
    RANGES_MAX = 16 << 20  # as Go
    HEIGHT_MAX = 1000  # the deepest nesting of parts, as in Go
    REPEATS_MAX = 1000  # the largest count of a repetition, and the largest product of nested ones, as in Go
    MOVED_MAX = 64  # a group of up to so many steps is moved to drop its unused first step
    REMEMBERED = 256  # slots in the cache of classes
    NEIGHBOURS = 8  # slots of that cache that a lookup probes

cdef enum:  # flags
    FOLDS = 1  # letters stand for both cases
    HAS_LINES = 2  # ^ and $ are the edges of lines
    DOT_IS_ALL = 4  # also a newline

cdef enum:  # kinds of parts
    PLAIN
    SEQUENCE
    CHOICE
    OTHER

cdef struct Part:
    uint32_t start
    uint32_t height
    uint32_t repeats
    uint8_t kind
    bint is_there
    bint has_slot  # its first step does nothing

cdef struct Sum:
    # Parts that stand behind each other, or are alternatives.
    uint32_t count
    uint32_t height
    Part last  # its ``repeats`` is the largest of all parts

cdef struct Group:
    uint32_t start
    uint32_t slot  # before the alternative at hand
    uint32_t jump  # the last one to the end, each of which has the distance to the one before; 0 if there is none
    uint8_t flags  # the flags to restore when the group ends
    bint is_captured
    Sum sequence, choice
    Part part  # the last one, which an operator may follow

cdef struct CachedClass:
    const uint8_t* at
    uint32_t size
    uint32_t code
    uint8_t flags

cdef struct Source:
    const uint8_t* start
    const uint8_t* at
    const uint8_t* end
    Program* program
    Group* groups
    uint32_t depth, room
    const uint8_t* end_of_first  # behind the first group that is in no other
    uint8_t flags
    const uint8_t* repeat  # the operator that was read last, NULL if something else was
    bint may_name  # there may be an end of a name such as [:alpha:]
    Ranges chars  # of the class at hand
    Ranges part_chars  # of one of its parts
    size_t work  # ranges that were made
    CachedClass[REMEMBERED] class_cache  # classes by their text


cdef bint _fail(Source* source, const char* fault, const uint8_t* start, const uint8_t* end) noexcept nogil:
    if source.program.fault == NULL:
        source.program.fault = fault
        source.program.faulty = start
        source.program.faulty_size = end - start
    return False


cdef bint _grow(Source* source, void** at, uint32_t* room, size_t count, size_t size) noexcept nogil:
    """Make room for so many things of a size."""
    cdef void* grown
    cdef size_t more = count + count // 2 + 2
    if count <= room[0]:
        return True
    grown = realloc(at[0], more * size)
    if grown == NULL:
        return _fail(source, b"", source.start, source.start)
    at[0], room[0] = grown, <uint32_t>more
    return True


cdef bint _make_room(Source* source, size_t more) noexcept nogil:
    cdef Program* program = source.program
    # The limit is meant for repetitions. A program that is no larger than its text is taken at any size.
    if program.size + more > max(<size_t>STEPS_MAX, 2 * <size_t>(source.end - source.start)):
        return _fail(source, b"expression too large, more than 8,388,608 steps", source.start, source.end)
    return _grow(source, <void**>&program.steps, &program.room, program.size + more, sizeof(Step))


cdef bint _add_step(Source* source, uint32_t op, uint32_t operand, int32_t away) noexcept nogil:
    cdef Program* program = source.program
    if program.size == program.room and not _make_room(source, 1):
        return False
    program.steps[program.size].code = op | operand << OP_BITS
    program.steps[program.size].away = away
    program.size += 1
    return True


# Parts

cdef Part _part(Source* source) noexcept nogil:
    """Return a new part that begins at the next step."""
    cdef Part part
    part.start = source.program.size
    part.height = part.repeats = 1
    part.kind = OTHER
    part.is_there = True
    part.has_slot = False
    return part


cdef void _sum_up(Sum* sum, Part* part, uint8_t kind) noexcept nogil:
    """Add a part to a sequence or choice. A part of the same kind is flattened into it, and adds no height."""
    cdef uint32_t height = part.height - (part.kind == kind)
    if kind == SEQUENCE and part.kind == PLAIN and sum.count and sum.last.kind == PLAIN:
        return
    sum.count += 1
    sum.height = max(sum.height, height)
    part.repeats = max(part.repeats, sum.last.repeats)
    sum.last = part[0]


cdef Part _summed(Sum* sum, uint8_t kind) noexcept nogil:
    cdef Part part = sum.last
    if sum.count == 0:
        part.height = part.repeats = 1
        part.kind = OTHER
    elif sum.count > 1:
        part.height = sum.height + 1
        part.kind = kind
    memset(sum, 0, sizeof(Sum))
    return part


cdef inline void _end_part(Group* group) noexcept nogil:
    """Add the last part to its sequence, now that no repetition operator can follow it."""
    if group.part.is_there:
        _sum_up(&group.sequence, &group.part, SEQUENCE)
        group.part.is_there = False


cdef inline void _begin_part(Source* source) noexcept nogil:
    cdef Group* group = &source.groups[source.depth - 1]
    _end_part(group)
    group.part = _part(source)


cdef bint _open(Source* source, bint is_captured) noexcept nogil:
    cdef Group* group
    if not _grow(source, <void**>&source.groups, &source.room, source.depth + 1, sizeof(Group)):
        return False
    group = &source.groups[source.depth]
    source.depth += 1
    memset(group, 0, sizeof(Group))
    group.start = group.slot = source.program.size
    group.flags = source.flags
    group.is_captured = is_captured
    return _add_step(source, JUMP, 0, 1)


cdef void _end_alternative(Group* group) noexcept nogil:
    cdef Part part
    _end_part(group)
    part = _summed(&group.sequence, SEQUENCE)
    _sum_up(&group.choice, &part, CHOICE)


cdef bint _next_alternative(Source* source) noexcept nogil:
    cdef Group* group = &source.groups[source.depth - 1]
    cdef Program* program = source.program
    cdef uint32_t jump_at = program.size
    _end_alternative(group)
    cdef uint32_t to_previous_jump = jump_at - group.jump if group.jump else 0
    if not _add_step(source, JUMP, 0, to_previous_jump) or not _add_step(source, JUMP, 0, 1):
        return False
    group.jump = jump_at
    program.steps[group.slot].code = SPLIT
    program.steps[group.slot].away = jump_at + 1 - group.slot
    group.slot = jump_at + 1
    return True


cdef bint _close(Source* source) noexcept nogil:
    """End a group, and make a part of it in the one around it."""
    cdef Group group = source.groups[source.depth - 1]
    cdef Program* program = source.program
    cdef Part part
    cdef uint32_t size, jump = group.jump
    cdef int32_t before
    _end_alternative(&group)
    if jump:
        program.steps[group.start].code = SPLIT | group.choice.count << OP_BITS
    part = _summed(&group.choice, CHOICE)
    while jump:
        before = program.steps[jump].away
        program.steps[jump].away = program.size - jump
        jump = jump - before if before else 0
    source.depth -= 1
    if source.depth == 1 and source.end_of_first == NULL:
        source.end_of_first = source.at
    source.flags = group.flags
    part.start = group.start
    part.is_there = True
    part.has_slot = group.jump == 0
    if group.is_captured:
        part.height += 1
        part.kind = OTHER
    size = program.size - group.start
    # The first step was reserved for a choice or a repetition. A short group that needs neither drops it.
    if part.has_slot and size <= MOVED_MAX and (source.at == source.end or memchr(b"*+?{", source.at[0], 4) == NULL):
        program.size -= 1
        memmove(&program.steps[group.start], &program.steps[group.start + 1], (size - 1) * sizeof(Step))
        part.has_slot = False
    if source.depth == 0:
        return True
    if part.height > HEIGHT_MAX:
        return _fail(source, b"expression nests too deeply", source.start, source.end)
    _end_part(&source.groups[source.depth - 1])
    source.groups[source.depth - 1].part = part
    return True


# Repetitions

cdef bint _set_slot(Source* source, Part* part, uint32_t op, int32_t away) noexcept nogil:
    """Put a step at the start of a part. ``away`` counts from that step."""
    cdef Program* program = source.program
    cdef uint32_t size = program.size - part.start
    if not part.has_slot:
        if not _add_step(source, JUMP, 0, 1):
            return False
        memmove(&program.steps[part.start + 1], &program.steps[part.start], size * sizeof(Step))
    program.steps[part.start].code, program.steps[part.start].away = op, away
    part.has_slot = False
    return True


cdef bint _copy(Source* source, Part* part, int least, int most) noexcept nogil:
    """Repeat the steps of a part; ``most`` is -1 for any number."""
    cdef Program* program = source.program
    cdef uint32_t start = part.start + part.has_slot, size = program.size - start, copies, i
    if most == 0:
        program.size = part.start
        part.has_slot = False
        return True
    copies = max(least, 1) if most < 0 else most
    if not _make_room(source, <size_t>copies * (size + 1) + 2):
        return False
    if least == 0:
        if most < 0:
            if not _set_slot(source, part, SPLIT, size + 2):
                return False
            return _add_step(source, JUMP, 0, -<int32_t>size - 1)
        if not _set_slot(source, part, SPLIT, copies * (size + 1)):
            return False
        start = part.start + 1
    for i in range(1, copies):
        if i >= <uint32_t>least:
            _add_step(source, SPLIT, 0, (copies - i) * (size + 1))
        memcpy(&program.steps[program.size], &program.steps[start], size * sizeof(Step))
        program.size += size
    if most < 0:
        _add_step(source, SPLIT, 0, -<int32_t>size)
    part.has_slot = False
    return True


cdef bint _repeat(Source* source, const uint8_t* operator, int least, int most) noexcept nogil:
    """Repeat the last part as the operator that was just read demands."""
    cdef Part* part = &source.groups[source.depth - 1].part
    cdef int times = least if most < 0 else most
    if source.at < source.end and source.at[0] == c"?":
        source.at += 1  # takes as little as it can, which makes no difference here
    if source.repeat != NULL:
        return _fail(source, b"invalid nested repetition operator", source.repeat, source.at)
    if not part.is_there:
        return _fail(source, b"missing argument to repetition operator", operator, source.at)
    if operator[0] == c"{":
        part.repeats = 1 if most == 0 else part.repeats * max(times, 1)
        if part.repeats > REPEATS_MAX and (least > 1 or most > 1):
            return _fail(source, b"invalid repeat count", operator, source.at)
        part.repeats = min(part.repeats, REPEATS_MAX + 1)
    part.height += 1
    part.kind = OTHER
    if part.height > HEIGHT_MAX:
        return _fail(source, b"expression nests too deeply", source.start, source.end)
    return _copy(source, part, least, most)


cdef int _number(const uint8_t** at, const uint8_t* end) noexcept nogil:
    """Read the count of a repetition, capped at REPEATS_MAX + 1. Return -1 if there is none."""
    cdef int number = 0
    if at[0] == end or not c"0" <= at[0][0] <= c"9":
        return -1
    if at[0][0] == c"0" and at[0] + 1 < end and c"0" <= at[0][1] <= c"9":
        return -1
    while at[0] < end and c"0" <= at[0][0] <= c"9":
        number = min(number * 10 + at[0][0] - c"0", REPEATS_MAX + 1)
        at[0] += 1
    return number


cdef bint _count(Source* source, int* least, int* most) noexcept nogil:
    """Read ``{2}``, ``{2,}`` or ``{2,3}``; false, with nothing read, for what only looks like it."""
    cdef const uint8_t* at = source.at + 1
    least[0] = most[0] = _number(&at, source.end)
    if least[0] < 0 or at == source.end:
        return False
    if at[0] == c",":
        at += 1
        most[0] = _number(&at, source.end)
        if most[0] < 0 and (at == source.end or at[0] != c"}"):
            return False
    if at == source.end or at[0] != c"}":
        return False
    source.at = at + 1
    return True


# Characters

cdef int32_t _escaped(Source* source) noexcept nogil:
    """The character that an escape stands for, from its backslash on; -1 for none."""
    cdef const uint8_t* start = source.at
    cdef int32_t char = escaped_char(&source.at, source.end)
    if char < 0:
        _fail(source, b"invalid escape sequence", start, source.at)
    return char


cdef bint _keep_class(Source* source, uint32_t* code) noexcept nogil:
    """Store the sorted ``source.chars`` as a class, and set ``code`` to that of a step which matches them."""
    cdef Program* program = source.program
    cdef Ranges* chars = &source.chars
    cdef CharClass* char_class
    cdef size_t i
    cdef int32_t char
    source.work += chars.size
    if chars.is_out_of_memory:
        return _fail(source, b"", source.start, source.start)
    if source.work > RANGES_MAX:
        return _fail(source, b"expression too large", source.start, source.end)
    if chars.size == 1 and chars.at[0].first == chars.at[0].last:
        code[0] = CHAR | chars.at[0].first << OP_BITS
        return True
    if not (
        _grow(
            source, <void**>&program.classes, &program.classes_room, program.classes_size + 1, sizeof(CharClass)
        )
        and _grow(
            source, <void**>&program.ranges, &program.ranges_room, program.ranges_size + chars.size, sizeof(Range)
        )
    ):
        return False
    char_class = &program.classes[program.classes_size]
    memset(char_class, 0, sizeof(CharClass))
    char_class.start = program.ranges_size
    for i in range(chars.size):
        char = chars.at[i].first
        while char <= chars.at[i].last and char < 0x80:
            char_class.ascii[char >> 6] |= <uint64_t>1 << (char & 63)
            char += 1
        if chars.at[i].last >= 0x80:
            program.ranges[program.ranges_size] = chars.at[i]
            program.ranges_size += 1
    char_class.size = program.ranges_size - char_class.start
    code[0] = CLASS | program.classes_size << OP_BITS
    program.classes_size += 1
    return True


cdef inline bint _is_cached(
    Source* source, CachedClass* cached, const uint8_t* start, const uint8_t* end
) noexcept nogil:
    """Whether a class was read before that had the same text."""
    return (
        cached.size == end - start
        and cached.flags == source.flags
        and cached.at != NULL
        and memcmp(cached.at, start, end - start) == 0
    )


cdef CachedClass* _cache_slot(Source* source, const uint8_t* start, const uint8_t* end) noexcept nogil:
    """Where a class is remembered, or is to be. Alternatives share a step only if its class was read once for all."""
    cdef uint64_t first = xxh64(start, end - start, source.flags) % REMEMBERED, i
    cdef CachedClass* cached
    for i in range(first, first + NEIGHBOURS):
        cached = &source.class_cache[i % REMEMBERED]
        if cached.at == NULL or _is_cached(source, cached, start, end):
            return cached
    return &source.class_cache[first]


cdef bint _add_class(Source* source, const uint8_t* start, bint is_negative) noexcept nogil:
    """Add a step that takes one of ``source.chars``. Their text reaches from ``start`` to ``source.at``."""
    cdef CachedClass* cached = _cache_slot(source, start, source.at)
    if not _is_cached(source, cached, start, source.at):
        sort_ranges(&source.chars)
        if is_negative:
            negate_ranges(&source.chars)
        if not _keep_class(source, &cached.code):
            return False
        cached.at = start
        cached.size = <uint32_t>(source.at - start)
        cached.flags = source.flags
    return _add_step(source, cached.code & OP, cached.code >> OP_BITS, 1)


cdef bint _char(Source* source, int32_t char, const uint8_t* start) noexcept nogil:
    """Add a part that is one character, whose text reaches from ``start`` to ``source.at``."""
    _begin_part(source)
    source.groups[source.depth - 1].part.kind = PLAIN
    if source.flags & FOLDS:
        source.chars.size = 0
        add_range(&source.chars, char, char)
        add_cases(&source.chars)
        if source.chars.size > 1 or source.chars.at[0].last > char:
            return _add_class(source, start, False)
    return _add_step(source, CHAR, char, 1)


cdef void _take_over(Source* source, bint has_cases, bint is_negative) noexcept nogil:
    """Add ``source.part_chars`` to the class that is being read."""
    cdef size_t i
    if has_cases and source.flags & FOLDS:
        add_cases(&source.part_chars)
    if is_negative:
        sort_ranges(&source.part_chars)
        negate_ranges(&source.part_chars)
    for i in range(source.part_chars.size):
        add_range(&source.chars, source.part_chars.at[i].first, source.part_chars.at[i].last)
    source.chars.is_out_of_memory = source.chars.is_out_of_memory or source.part_chars.is_out_of_memory


cdef int _group_of_chars(Source* source) noexcept nogil:
    r"""Add what ``\d``, ``\pL`` or ``[:alpha:]`` stands for.

    Returns 1 if such a class was read, 0 if there is none here, and -1 if it is invalid.
    """
    cdef const uint8_t* start = source.at
    cdef const uint8_t* name
    cdef const uint8_t* end
    cdef bint is_negative, has_cases = True
    cdef uint8_t letter
    if source.end - start < 2:
        return 0
    letter = start[1] | 0x20
    source.part_chars.size = 0
    if start[0] == c"[" and start[1] == c":" and source.end - start > 2:
        end = find_two(start + 2, source.end, c":", c"]") if source.may_name else NULL
        if end == NULL:
            source.may_name = False
            return 0
        source.at = end + 2
        is_negative = start[2] == c"^"
        name = start + 2 + is_negative
        if end - name < 2 or not add_named(&source.part_chars, name, end - name):
            _fail(source, b"invalid character class range", start, source.at)
            return -1
    elif start[0] != c"\\":
        return 0
    elif memchr(b"dswDSW", start[1], 6) != NULL:
        source.at += 2
        is_negative = start[1] & 0x20 == 0
        add_named(&source.part_chars, &letter, 1)
    elif start[1] == c"p" or start[1] == c"P":
        source.at += 2
        is_negative = start[1] == c"P"
        if source.at == source.end:
            _fail(source, b"invalid character class range", start, source.end)
            return -1
        name = source.at
        if next_char(&source.at) == c"{":
            end = <const uint8_t*>memchr(name, c"}", source.end - name)
            if end == NULL:
                _fail(source, b"invalid character class range", start, source.end)
                return -1
            name += 1
            source.at = end + 1
        else:
            end = source.at
        if name < end and name[0] == c"^":
            is_negative = not is_negative
            name += 1
        if not add_property(&source.part_chars, name, end - name, &has_cases):
            _fail(source, b"invalid character class range", start, source.at)
            return -1
    else:
        return 0
    _take_over(source, has_cases, is_negative)
    source.work += source.part_chars.size
    if source.work > RANGES_MAX:
        _fail(source, b"expression too large", source.start, source.end)
        return -1
    return 1


cdef int32_t _class_char(Source* source, const uint8_t* start) noexcept nogil:
    if source.at == source.end:
        _fail(source, b"missing closing ]", start, source.end)
        return -1
    return _escaped(source) if source.at[0] == c"\\" else next_char(&source.at)


cdef bint _bracket(Source* source) noexcept nogil:
    cdef const uint8_t* start = source.at
    cdef const uint8_t* item
    cdef bint is_negative, is_first = True
    cdef int32_t first, last
    cdef int outcome
    source.at += 1
    source.chars.size = 0
    is_negative = source.at < source.end and source.at[0] == c"^"
    source.at += is_negative
    while source.at == source.end or source.at[0] != c"]" or is_first:
        is_first = False
        outcome = _group_of_chars(source)
        if outcome < 0:
            return False
        if outcome:
            continue
        item = source.at
        first = last = _class_char(source, start)
        if first < 0:
            return False
        if source.end - source.at >= 2 and source.at[0] == c"-" and source.at[1] != c"]":
            source.at += 1
            last = _class_char(source, start)
            if last < 0:
                return False
            if last < first:
                return _fail(source, b"invalid character class range", item, source.at)
        if source.flags & FOLDS:
            source.part_chars.size = 0
            add_range(&source.part_chars, first, last)
            _take_over(source, True, False)
        else:
            add_range(&source.chars, first, last)
    source.at += 1
    _begin_part(source)
    return _add_class(source, start, is_negative)


# The whole expression

cdef bint _assert(Source* source, uint32_t assertion, int size) noexcept nogil:
    source.at += size
    _begin_part(source)
    return _add_step(source, ASSERT, assertion, 1)


cdef bint _backslash(Source* source) noexcept nogil:
    cdef const uint8_t* start = source.at
    cdef const uint8_t* end
    cdef const uint8_t* quoted_end
    cdef const uint8_t* before
    cdef uint8_t letter = start[1] if source.end - start > 1 else 0
    cdef int outcome
    cdef int32_t char
    cdef CachedClass* cached
    if letter == c"A":
        return _assert(source, TEXT_START, 2)
    if letter == c"z":
        return _assert(source, TEXT_END, 2)
    if letter == c"b":
        return _assert(source, WORD_EDGE, 2)
    if letter == c"B":
        return _assert(source, NO_WORD_EDGE, 2)
    if letter == c"Q":
        source.at += 2
        end = find_two(source.at, source.end, c"\\", c"E")
        quoted_end = source.end if end == NULL else end
        while source.at < quoted_end:
            before = source.at
            char = next_char(&source.at)
            if not _char(source, char, before):
                return False
        if end != NULL:
            source.at += 2
        return True
    if letter == c"p" and source.end - start > 2 and c"A" <= start[2] <= c"Z":  # Try the cache before the tables.
        cached = _cache_slot(source, start, start + 3)
        if _is_cached(source, cached, start, start + 3):
            source.at += 3
            _begin_part(source)
            return _add_step(source, cached.code & OP, cached.code >> OP_BITS, 1)
    source.chars.size = 0
    outcome = _group_of_chars(source)
    if outcome < 0:
        return False
    if outcome:
        _begin_part(source)
        return _add_class(source, start, False)
    char = _escaped(source)
    if char < 0:
        return False
    return _char(source, char, start)


cdef bint _is_name(const uint8_t* at, const uint8_t* end) noexcept nogil:
    if at == end:
        return False
    while at < end:
        if not (c"0" <= at[0] <= c"9" or at[0] == c"_" or c"a" <= (at[0] | 0x20) <= c"z"):
            return False
        at += 1
    return True


cdef bint _parenthesis(Source* source) noexcept nogil:
    """Read what begins a group, or flags for the rest of the one at hand."""
    cdef const uint8_t* start = source.at
    cdef const uint8_t* name
    cdef const uint8_t* end
    cdef uint8_t flags = source.flags, flag
    cdef bint is_set = True, has_flag = False
    cdef int32_t char
    if source.end - start < 2 or start[1] != c"?":
        source.at += 1
        return _open(source, True)
    source.at += 2
    name = NULL
    if source.end - start > 4 and start[2] == c"P" and start[3] == c"<":
        name = start + 4
    if source.end - start > 3 and start[2] == c"<":
        name = start + 3
    if name != NULL:
        end = <const uint8_t*>memchr(name, c">", source.end - name)
        if end == NULL or not _is_name(name, end):
            return _fail(source, b"invalid named capture", start, source.end if end == NULL else end + 1)
        source.at = end + 1
        return _open(source, True)
    while source.at < source.end:
        char = next_char(&source.at)
        if char == c":" or char == c")":
            if not is_set and not has_flag:
                break
            if char == c":" and not _open(source, False):
                return False
            source.flags = flags
            return True
        if char == c"-":
            if not is_set:
                break
            is_set = has_flag = False
            continue
        if char == c"i":
            flag = FOLDS
        elif char == c"m":
            flag = HAS_LINES
        elif char == c"s":
            flag = DOT_IS_ALL
        elif char == c"U":
            flag = 0
        else:
            break
        has_flag = True
        flags = flags | flag if is_set else flags & ~flag
    return _fail(source, b"invalid or unsupported Perl syntax", start, source.at)


cdef bint _dot(Source* source) noexcept nogil:
    cdef const uint8_t* start = source.at
    source.at += 1
    source.chars.size = 0
    if not source.flags & DOT_IS_ALL:
        add_range(&source.chars, c"\n", c"\n")
    _begin_part(source)
    return _add_class(source, start, True)


cdef bint _item(Source* source) noexcept nogil:
    """Read anything but an operator."""
    cdef const uint8_t* start = source.at
    cdef uint8_t byte = start[0]
    cdef int32_t char
    if byte == c"(":
        return _parenthesis(source)
    if byte == c"|":
        source.at += 1
        return _next_alternative(source)
    if byte == c")":
        if source.depth == 1:
            return _fail(source, b"unexpected )", source.start, source.end)
        source.at += 1
        return _close(source)
    if byte == c"^":
        return _assert(source, LINE_START if source.flags & HAS_LINES else TEXT_START, 1)
    if byte == c"$":
        return _assert(source, LINE_END if source.flags & HAS_LINES else TEXT_END, 1)
    if byte == c".":
        return _dot(source)
    if byte == c"[":
        return _bracket(source)
    if byte == c"\\":
        return _backslash(source)
    char = next_char(&source.at)
    return _char(source, char, start)


cdef bint _read(Source* source) noexcept nogil:
    cdef const uint8_t* start
    cdef uint8_t byte
    cdef int least, most
    if not _open(source, False):
        return False
    while source.at < source.end:
        start = source.at
        byte = start[0]
        least = most = -1
        if byte == c"*" or byte == c"+" or byte == c"?":
            source.at += 1
            least = 1 if byte == c"+" else 0
            most = 1 if byte == c"?" else -1
        elif byte == c"{" and not _count(source, &least, &most):
            least = -1
        if least > REPEATS_MAX or most > REPEATS_MAX or -1 < most < least:
            return _fail(source, b"invalid repeat count", start, source.at)
        if least >= 0:
            if not _repeat(source, start, least, most):
                return False
            source.repeat = start
        elif not _item(source):
            return False
        else:
            source.repeat = NULL
    if source.depth > 1:
        return _fail(source, b"missing closing )", source.start, source.end)
    source.program.starts_anywhere = source.groups[0].jump != 0
    source.program.is_one_group = source.end_of_first + 1 == source.end
    if not (_close(source) and _add_step(source, FOUND, 0, 0)):
        return False
    if not share_prefixes(source.program):
        return _fail(source, b"", source.start, source.start)
    return True


cdef bint read_program(const uint8_t* text, size_t size, Program* program) noexcept nogil:
    """Make the program of an expression in UTF-8, which begins with ``^``; false if something is wrong with it."""
    cdef Source source
    cdef bint is_read
    memset(program, 0, sizeof(Program))
    memset(&source, 0, sizeof(Source))
    source.start = source.at = text
    source.end = text + size
    source.program = program
    source.may_name = True
    is_read = _read(&source)
    program.ranges_read = source.work
    free(source.groups)
    free(source.chars.at)
    free(source.part_chars.at)
    return is_read


cdef void free_program(Program* program) noexcept nogil:
    free(program.steps)
    free(program.classes)
    free(program.ranges)
    memset(program, 0, sizeof(Program))
