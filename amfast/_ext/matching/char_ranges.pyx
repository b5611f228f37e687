# cython: freethreading_compatible=True
"""Sets of characters as a regular expression names them: ranges, both cases, ``[:alpha:]`` and ``\\p{Greek}``."""

from libc.stdlib cimport qsort, realloc
from libc.string cimport memcmp, memcpy, strchr, strlen

from amfast._ext.matching.unicode_tables cimport (
    CASES,
    CASES_SIZE,
    CATEGORIES,
    CATEGORIES_SIZE,
    CATEGORY_NAMES,
    CATEGORY_NAMES_SIZE,
    SCRIPT_NAMES,
    SCRIPT_NAMES_SIZE,
    SCRIPTS,
    SCRIPTS_SIZE,
    uint32_t,
)

cdef enum:
    NAME_MAX = 64
    CASES_MAX = 4  # of one character: θ, ϑ, Θ and ϴ

# Each name of a class is followed by its ranges, as pairs of a first and a last character.
cdef const char** NAMED = [
    b"alnum", b"09AZaz", b"alpha", b"AZaz", b"ascii", b"\x01\x7f", b"blank", b"\t\t  ", b"cntrl", b"\x01\x1f\x7f\x7f",
    b"digit", b"09", b"graph", b"!~", b"lower", b"az", b"print", b" ~", b"punct", b"!/:@[`{~", b"space", b"\t\r  ",
    b"upper", b"AZ", b"word", b"09AZ__az", b"xdigit", b"09AFaf", b"d", b"09", b"w", b"09AZ__az", b"s", b"\t\n\f\r  ",
    NULL,
]  # fmt: skip
cdef const char** ALIASES = [
    b"casedletter", b"lc", b"closepunctuation", b"pe", b"cntrl", b"cc", b"combiningmark", b"m",
    b"connectorpunctuation", b"pc", b"control", b"cc", b"currencysymbol", b"sc", b"dashpunctuation", b"pd",
    b"decimalnumber", b"nd", b"digit", b"nd", b"enclosingmark", b"me", b"finalpunctuation", b"pf", b"format", b"cf",
    b"initialpunctuation", b"pi", b"letter", b"l", b"letternumber", b"nl", b"lineseparator", b"zl",
    b"lowercaseletter", b"ll", b"mark", b"m", b"mathsymbol", b"sm", b"modifierletter", b"lm", b"modifiersymbol", b"sk",
    b"nonspacingmark", b"mn", b"number", b"n", b"openpunctuation", b"ps", b"other", b"c", b"otherletter", b"lo",
    b"othernumber", b"no", b"otherpunctuation", b"po", b"othersymbol", b"so", b"paragraphseparator", b"zp",
    b"privateuse", b"co", b"punct", b"p", b"punctuation", b"p", b"separator", b"z", b"spaceseparator", b"zs",
    b"spacingmark", b"mc", b"surrogate", b"cs", b"symbol", b"s", b"titlecaseletter", b"lt", b"unassigned", b"cn",
    b"uppercaseletter", b"lu", NULL,
]  # fmt: skip


cdef inline bint _is(const char* text, const uint8_t* name, size_t size) noexcept nogil:
    return strlen(text) == size and memcmp(text, name, size) == 0


cdef void add_range(Ranges* ranges, int32_t first, int32_t last) noexcept nogil:
    cdef Range* before = &ranges.at[ranges.size - 1] if ranges.size else NULL
    cdef size_t room
    cdef void* grown
    if before != NULL and before.first <= first <= before.last + 1:
        before.last = max(before.last, last)
        return
    if ranges.size == ranges.room:
        room = 2 * ranges.room + 16
        grown = realloc(ranges.at, room * sizeof(Range))
        if grown == NULL:
            ranges.is_out_of_memory = True
            return
        ranges.at, ranges.room = <Range*>grown, room
    ranges.at[ranges.size].first, ranges.at[ranges.size].last = first, last
    ranges.size += 1


cdef int _compare(const void* a, const void* b) noexcept nogil:
    cdef int32_t a_first = (<const Range*>a).first, b_first = (<const Range*>b).first
    return (a_first > b_first) - (a_first < b_first)


cdef void sort_ranges(Ranges* ranges) noexcept nogil:
    """Sort the ranges, and join those that touch."""
    cdef Range* at = ranges.at
    cdef size_t i = 1, size = 1
    while i < ranges.size and at[i].first > at[i - 1].last + 1:
        i += 1
    if i >= ranges.size:
        return
    qsort(at, ranges.size, sizeof(Range), _compare)
    for i in range(1, ranges.size):
        if at[i].first <= at[size - 1].last + 1:
            at[size - 1].last = max(at[size - 1].last, at[i].last)
        else:
            at[size] = at[i]
            size += 1
    ranges.size = size


cdef void negate_ranges(Ranges* ranges) noexcept nogil:
    """Replace sorted ranges with their complement."""
    cdef size_t i, size = 0
    cdef int32_t first = 0, behind
    for i in range(ranges.size):
        behind = ranges.at[i].last + 1
        if first < ranges.at[i].first:
            ranges.at[size].first, ranges.at[size].last = first, ranges.at[i].first - 1
            size += 1
        first = behind
    ranges.size = size
    if first <= CHAR_MAX:
        add_range(ranges, first, CHAR_MAX)


# Cases

cdef void _add_cases(Ranges* ranges, int32_t first, int32_t last, int rounds_left) noexcept nogil:
    cdef int low = 0, high = CASES_SIZE, middle
    cdef int32_t start, end
    while low < high:  # the first run that does not end before
        middle = (low + high) // 2
        if CASES[middle].last < first:
            low = middle + 1
        else:
            high = middle
    while low < CASES_SIZE and CASES[low].first <= last:
        start, end = max(first, CASES[low].first), min(last, CASES[low].last)
        if CASES[low].away:
            start += CASES[low].away
            end += CASES[low].away
        else:
            start -= (start - CASES[low].first) & 1
            end += 1 - ((end - CASES[low].first) & 1)
        add_range(ranges, start, end)
        if rounds_left > 1:
            _add_cases(ranges, start, end, rounds_left - 1)
        low += 1


cdef void add_cases(Ranges* ranges) noexcept nogil:
    """Add the other cases of all characters."""
    cdef size_t i, size = ranges.size
    for i in range(size):
        _add_cases(ranges, ranges.at[i].first, ranges.at[i].last, CASES_MAX - 1)


# Names

cdef bint add_named(Ranges* ranges, const uint8_t* name, size_t size) noexcept nogil:
    """Add the characters of ``[:alpha:]`` or ``\\d``, whose name is the letter; false for one that is not known."""
    cdef int i = 0
    cdef const uint8_t* pair
    while NAMED[i] != NULL:
        if _is(NAMED[i], name, size):
            # "cntrl" and "ascii" include NUL, which the C strings of the table cannot hold.
            if name[0] == c"c" or (name[0] == c"a" and name[1] == c"s"):
                add_range(ranges, 0, 0)
            pair = <const uint8_t*>NAMED[i + 1]
            while pair[0]:
                add_range(ranges, pair[0], pair[1])
                pair += 2
            return True
        i += 2
    return False


cdef inline int32_t _end_of(const uint32_t* runs, int size, int index) noexcept nogil:
    return CHAR_MAX if index + 1 == size else <int32_t>(runs[index + 1] >> 8) - 1


cdef void _add_categories(Ranges* ranges, char first, const char* seconds) noexcept nogil:
    """Add the Unicode categories with this first letter, and a second one among ``seconds`` unless that is NULL."""
    cdef int i
    cdef uint32_t chosen = 0
    for i in range(CATEGORY_NAMES_SIZE):
        if CATEGORY_NAMES[i][0] == first and (seconds == NULL or strchr(seconds, CATEGORY_NAMES[i][1]) != NULL):
            chosen |= <uint32_t>1 << i
    if chosen:
        for i in range(CATEGORIES_SIZE):
            if chosen >> (CATEGORIES[i] & 0xFF) & 1:
                add_range(ranges, CATEGORIES[i] >> 8, _end_of(CATEGORIES, CATEGORIES_SIZE, i))


cdef bint add_property(Ranges* ranges, const uint8_t* name, size_t size, bint* has_cases) noexcept nogil:
    """Put in the characters of ``\\p{Greek}``, in no order; false for a name that is not known.

    ``has_cases`` becomes false if other cases of them are not to be added.
    """
    cdef uint8_t[NAME_MAX] folded
    cdef size_t i, length = 0
    cdef int j = 0, run
    for i in range(size):
        if name[i] == c"_" or name[i] == c"-" or name[i] == c" ":
            continue
        if length == NAME_MAX:
            return False
        folded[length] = name[i] | 0x20 if c"A" <= name[i] <= c"Z" else name[i]
        length += 1
    if _is(b"any", folded, length):
        add_range(ranges, 0, CHAR_MAX)
        return True
    if _is(b"ascii", folded, length):
        add_range(ranges, 0, 0x7F)
        return True
    if _is(b"assigned", folded, length):
        _add_categories(ranges, c"c", b"n")
        negate_ranges(ranges)
        return True
    while ALIASES[j] != NULL:
        if _is(ALIASES[j], folded, length):
            length = strlen(ALIASES[j + 1])
            memcpy(folded, ALIASES[j + 1], length)
            break
        j += 2
    if _is(b"lc", folded, length):
        _add_categories(ranges, c"l", b"ult")
        has_cases[0] = False  # Go does not fold the case of this category.
        return True
    if length == 1 or length == 2:
        folded[length] = 0
        _add_categories(ranges, folded[0], <char*>&folded[1] if length == 2 else NULL)
        if ranges.size:
            return True
    j = 0
    while j < SCRIPT_NAMES_SIZE and not _is(SCRIPT_NAMES[j], folded, length):
        j += 1
    if j == SCRIPT_NAMES_SIZE or _is(b"unknown", folded, length):
        return False
    for run in range(SCRIPTS_SIZE):
        if SCRIPTS[run] & 0xFF == <uint32_t>j:
            add_range(ranges, SCRIPTS[run] >> 8, _end_of(SCRIPTS, SCRIPTS_SIZE, run))
    return True
