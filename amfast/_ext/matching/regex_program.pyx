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
    HEIGHT_MAX = 1000  # of parts in each other, as Go
    REPEATS_MAX = 1000  # of anything, also in each other, as Go
    MOVED_MAX = 64  # steps that are moved to save one
    REMEMBERED = 256  # classes
    NEIGHBOURS = 8  # places at which one of them may be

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
    Part last  # and what all have in common

cdef struct Group:
    uint32_t start
    uint32_t slot  # before the alternative at hand
    uint32_t jump  # the last one to the end, each of which has the distance to the one before; 0 if there is none
    uint8_t flags  # outside of it
    bint is_captured
    Sum sequence, choice
    Part part  # the last one, which an operator may follow

cdef struct Known:
    const uint8_t* at
    uint32_t size
    uint32_t what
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
    Ranges some  # of one of its parts
    size_t work  # ranges that were made
    Known[REMEMBERED] known  # classes by their text


cdef bint _fail(Source* source, const char* fault, const uint8_t* start, const uint8_t* end) noexcept nogil:
    if source.program.fault == NULL:
        source.program.fault, source.program.faulty, source.program.faulty_size = fault, start, end - start
    return False


cdef bint _grow(Source* source, void** at, uint32_t* room, size_t wanted, size_t size) noexcept nogil:
    """Make room for so many things of a size."""
    cdef void* grown
    cdef size_t more = wanted + wanted // 2 + 16
    if wanted <= room[0]:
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


cdef bint _add_step(Source* source, uint32_t op, uint32_t what, int32_t away) noexcept nogil:
    cdef Program* program = source.program
    if program.size == program.room and not _make_room(source, 1):
        return False
    program.steps[program.size].what = op | what << OP_BITS
    program.steps[program.size].away = away
    program.size += 1
    return True


# Parts

cdef Part _part(Source* source) noexcept nogil:
    """One that begins here."""
    cdef Part part
    part.start = source.program.size
    part.height = part.repeats = 1
    part.kind = OTHER
    part.is_there, part.has_slot = True, False
    return part


cdef void _sum_up(Sum* sum, Part* part, uint8_t kind) noexcept nogil:
    """Add a part to a sequence or choice; one of the same kind would be as one with it."""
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


cdef inline void _settle(Group* group) noexcept nogil:
    """No operator follows the last part."""
    if group.part.is_there:
        _sum_up(&group.sequence, &group.part, SEQUENCE)
        group.part.is_there = False


cdef inline void _begin_part(Source* source) noexcept nogil:
    cdef Group* group = &source.groups[source.depth - 1]
    _settle(group)
    group.part = _part(source)


cdef bint _open(Source* source, bint is_captured) noexcept nogil:
    cdef Group* group
    if not _grow(source, <void**>&source.groups, &source.room, source.depth + 1, sizeof(Group)):
        return False
    group = &source.groups[source.depth]
    source.depth += 1
    memset(group, 0, sizeof(Group))
    group.start = group.slot = source.program.size
    group.flags, group.is_captured = source.flags, is_captured
    return _add_step(source, JUMP, 0, 1)


cdef void _end_alternative(Group* group) noexcept nogil:
    cdef Part part
    _settle(group)
    part = _summed(&group.sequence, SEQUENCE)
    _sum_up(&group.choice, &part, CHOICE)


cdef bint _next_alternative(Source* source) noexcept nogil:
    cdef Group* group = &source.groups[source.depth - 1]
    cdef Program* program = source.program
    cdef uint32_t here = program.size
    _end_alternative(group)
    if not _add_step(source, JUMP, 0, here - group.jump if group.jump else 0) or not _add_step(source, JUMP, 0, 1):
        return False
    group.jump = here
    program.steps[group.slot].what = SPLIT
    program.steps[group.slot].away = here + 1 - group.slot
    group.slot = here + 1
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
        program.steps[group.start].what = SPLIT | group.choice.count << OP_BITS
    part = _summed(&group.choice, CHOICE)
    while jump:
        before = program.steps[jump].away
        program.steps[jump].away = program.size - jump
        jump = jump - before if before else 0
    source.depth -= 1
    if source.depth == 1 and source.end_of_first == NULL:
        source.end_of_first = source.at
    source.flags = group.flags
    part.start, part.is_there = group.start, True
    part.has_slot = group.jump == 0
    if group.is_captured:
        part.height += 1
        part.kind = OTHER
    size = program.size - group.start
    if part.has_slot and size <= MOVED_MAX and (source.at == source.end or memchr(b"*+?{", source.at[0], 4) == NULL):
        program.size -= 1
        memmove(&program.steps[group.start], &program.steps[group.start + 1], (size - 1) * sizeof(Step))
        part.has_slot = False
    if source.depth == 0:
        return True
    if part.height > HEIGHT_MAX:
        return _fail(source, b"expression nests too deeply", source.start, source.end)
    _settle(&source.groups[source.depth - 1])
    source.groups[source.depth - 1].part = part
    return True


# Repetitions

cdef bint _set_slot(Source* source, Part* part, uint32_t op, int32_t away) noexcept nogil:
    """Have a part begin with a step, whose distance is from there."""
    cdef Program* program = source.program
    cdef uint32_t size = program.size - part.start
    if not part.has_slot:
        if not _add_step(source, JUMP, 0, 1):
            return False
        memmove(&program.steps[part.start + 1], &program.steps[part.start], size * sizeof(Step))
    program.steps[part.start].what, program.steps[part.start].away = op, away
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
            return _set_slot(source, part, SPLIT, size + 2) and _add_step(source, JUMP, 0, -<int32_t>size - 1)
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
    """Repeat the last part, as the operator says behind which the reader is."""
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
    """Read a number that may be of a repetition; -1 if there is none, else no more than just too many."""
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


cdef bint _keep_class(Source* source, uint32_t* what) noexcept nogil:
    """What a step takes that takes one of the characters at hand, which are in order."""
    cdef Program* program = source.program
    cdef Ranges* chars = &source.chars
    cdef CharClass* made
    cdef size_t i
    cdef int32_t char
    source.work += chars.size
    if chars.is_out_of_memory:
        return _fail(source, b"", source.start, source.start)
    if source.work > RANGES_MAX:
        return _fail(source, b"expression too large", source.start, source.end)
    if chars.size == 1 and chars.at[0].first == chars.at[0].last:
        what[0] = CHAR | chars.at[0].first << OP_BITS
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
    made = &program.classes[program.classes_size]
    memset(made, 0, sizeof(CharClass))
    made.start = program.ranges_size
    for i in range(chars.size):
        char = chars.at[i].first
        while char <= chars.at[i].last and char < 0x80:
            made.ascii[char >> 6] |= <uint64_t>1 << (char & 63)
            char += 1
        if chars.at[i].last >= 0x80:
            program.ranges[program.ranges_size] = chars.at[i]
            program.ranges_size += 1
    made.size = program.ranges_size - made.start
    what[0] = CLASS | program.classes_size << OP_BITS
    program.classes_size += 1
    return True


cdef inline bint _is_known(Source* source, Known* known, const uint8_t* start, const uint8_t* end) noexcept nogil:
    """Whether a class was read before that had the same text."""
    return (
        known.size == end - start
        and known.flags == source.flags
        and known.at != NULL
        and memcmp(known.at, start, end - start) == 0
    )


cdef Known* _known_of(Source* source, const uint8_t* start, const uint8_t* end) noexcept nogil:
    """Where a class is remembered, or is to be. Alternatives share a step only if its class was read once for all."""
    cdef uint64_t first = xxh64(start, end - start, source.flags) % REMEMBERED, i
    cdef Known* known
    for i in range(first, first + NEIGHBOURS):
        known = &source.known[i % REMEMBERED]
        if known.at == NULL or _is_known(source, known, start, end):
            return known
    return &source.known[first]


cdef bint _add_class(Source* source, const uint8_t* start, bint is_negative) noexcept nogil:
    """Add a step that takes the characters at hand, of which the text goes from a place up to here."""
    cdef Known* known = _known_of(source, start, source.at)
    if not _is_known(source, known, start, source.at):
        sort_ranges(&source.chars)
        if is_negative:
            negate_ranges(&source.chars)
        if not _keep_class(source, &known.what):
            return False
        known.at, known.size, known.flags = start, <uint32_t>(source.at - start), source.flags
    return _add_step(source, known.what & OP, known.what >> OP_BITS, 1)


cdef bint _char(Source* source, int32_t char, const uint8_t* start) noexcept nogil:
    """Add a part that is one character, written from a place up to here."""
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
    """Add a part of a class to it."""
    cdef size_t i
    if has_cases and source.flags & FOLDS:
        add_cases(&source.some)
    if is_negative:
        sort_ranges(&source.some)
        negate_ranges(&source.some)
    for i in range(source.some.size):
        add_range(&source.chars, source.some.at[i].first, source.some.at[i].last)
    source.chars.is_out_of_memory = source.chars.is_out_of_memory or source.some.is_out_of_memory


cdef int _group_of_chars(Source* source) noexcept nogil:
    r"""Add what ``\d``, ``\pL`` or ``[:alpha:]`` stands for; 0 with nothing read if it is none, -1 if it is a wrong one."""
    cdef const uint8_t* start = source.at
    cdef const uint8_t* name
    cdef const uint8_t* end
    cdef bint is_negative, has_cases = True
    cdef uint8_t letter
    if source.end - start < 2:
        return 0
    letter = start[1] | 0x20
    source.some.size = 0
    if start[0] == c"[" and start[1] == c":" and source.end - start > 2:
        end = find_two(start + 2, source.end, c":", c"]") if source.may_name else NULL
        if end == NULL:
            source.may_name = False
            return 0
        source.at = end + 2
        is_negative = start[2] == c"^"
        name = start + 2 + is_negative
        if end - name < 2 or not add_named(&source.some, name, end - name):
            _fail(source, b"invalid character class range", start, source.at)
            return -1
    elif start[0] != c"\\":
        return 0
    elif memchr(b"dswDSW", start[1], 6) != NULL:
        source.at += 2
        is_negative = start[1] & 0x20 == 0
        add_named(&source.some, &letter, 1)
    elif start[1] == c"p" or start[1] == c"P":
        source.at += 2
        is_negative = start[1] == c"P"
        if source.at == source.end:
            return 0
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
        if not add_property(&source.some, name, end - name, &has_cases):
            _fail(source, b"invalid character class range", start, source.at)
            return -1
    else:
        return 0
    _take_over(source, has_cases, is_negative)
    source.work += source.some.size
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
    cdef int found
    source.at += 1
    source.chars.size = 0
    is_negative = source.at < source.end and source.at[0] == c"^"
    source.at += is_negative
    while source.at == source.end or source.at[0] != c"]" or is_first:
        is_first = False
        found = _group_of_chars(source)
        if found < 0:
            return False
        if found:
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
            source.some.size = 0
            add_range(&source.some, first, last)
            _take_over(source, True, False)
        else:
            add_range(&source.chars, first, last)
    source.at += 1
    _begin_part(source)
    return _add_class(source, start, is_negative)


# Everything

cdef bint _assert(Source* source, uint32_t what, int size) noexcept nogil:
    source.at += size
    _begin_part(source)
    return _add_step(source, ASSERT, what, 1)


cdef bint _backslash(Source* source) noexcept nogil:
    cdef const uint8_t* start = source.at
    cdef const uint8_t* end
    cdef const uint8_t* before
    cdef uint8_t letter = start[1] if source.end - start > 1 else 0
    cdef int found
    cdef int32_t char
    cdef Known* known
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
        while source.at < (source.end if end == NULL else end):
            before = source.at
            char = next_char(&source.at)
            if not _char(source, char, before):
                return False
        source.at += 0 if end == NULL else 2
        return True
    if letter == c"p" and source.end - start > 2 and c"A" <= start[2] <= c"Z":  # many come again
        known = _known_of(source, start, start + 3)
        if _is_known(source, known, start, start + 3):
            source.at += 3
            _begin_part(source)
            return _add_step(source, known.what & OP, known.what >> OP_BITS, 1)
    source.chars.size = 0
    found = _group_of_chars(source)
    if found:
        if found > 0:
            _begin_part(source)
        return found > 0 and _add_class(source, start, False)
    char = _escaped(source)
    return char >= 0 and _char(source, char, start)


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
    name = start + 4 if source.end - start > 4 and start[2] == c"P" and start[3] == c"<" else NULL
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
            least, most = byte == c"+", 1 if byte == c"?" else -1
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
    return share_prefixes(source.program) or _fail(source, b"", source.start, source.start)


cdef bint read_program(const uint8_t* text, size_t size, Program* program) noexcept nogil:
    """Make the program of an expression in UTF-8, which begins with ``^``; false if something is wrong with it."""
    cdef Source source
    cdef bint is_read
    memset(program, 0, sizeof(Program))
    memset(&source, 0, sizeof(Source))
    source.start = source.at = text
    source.end = text + size
    source.program, source.may_name = program, True
    is_read = _read(&source)
    program.ranges_read = source.work
    free(source.groups)
    free(source.chars.at)
    free(source.some.at)
    return is_read


cdef void free_program(Program* program) noexcept nogil:
    free(program.steps)
    free(program.classes)
    free(program.ranges)
    memset(program, 0, sizeof(Program))
