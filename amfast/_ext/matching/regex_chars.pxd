# Single characters as a regular expression in UTF-8 writes them.

from libc.stdint cimport int32_t, uint8_t
from libc.string cimport memchr

from amfast._ext.matching.char_ranges cimport CHAR_MAX


cdef inline const uint8_t* find_two(
    const uint8_t* at, const uint8_t* end, uint8_t first, uint8_t second
) noexcept nogil:
    # Where two bytes stand together; NULL if nowhere.
    while end - at > 1:
        at = <const uint8_t*>memchr(at, first, end - at - 1)
        if at == NULL or at[1] == second:
            return at
        at += 1
    return NULL


cdef inline int32_t next_char(const uint8_t** cursor) noexcept nogil:
    # Read one character of a text that is known to be UTF-8.
    cdef const uint8_t* at = cursor[0]
    if at[0] < 0x80:
        cursor[0] += 1
        return at[0]
    if at[0] < 0xE0:
        cursor[0] += 2
        return (at[0] & 0x1F) << 6 | (at[1] & 0x3F)
    if at[0] < 0xF0:
        cursor[0] += 3
        return (at[0] & 0x0F) << 12 | (at[1] & 0x3F) << 6 | (at[2] & 0x3F)
    cursor[0] += 4
    return (at[0] & 0x07) << 18 | (at[1] & 0x3F) << 12 | (at[2] & 0x3F) << 6 | (at[3] & 0x3F)


cdef inline int _digit(int32_t char) noexcept nogil:
    if c"0" <= char <= c"9":
        return char - c"0"
    char |= 0x20
    return char - c"a" + 10 if c"a" <= char <= c"f" else -1


cdef inline int32_t _hexadecimal(const uint8_t** cursor, const uint8_t* end) noexcept nogil:
    # Read what is behind \x: two digits, or any number of them in braces; -1 for anything else.
    cdef int32_t number = 0, char
    cdef int digits = 0, digit
    if cursor[0] < end and cursor[0][0] != c"{":
        number = _digit(next_char(cursor))
        digit = _digit(next_char(cursor)) if cursor[0] < end else -1
        if number < 0 or digit < 0:
            return -1
        return number * 16 + digit
    if cursor[0] < end:
        cursor[0] += 1  # the opening brace
    while cursor[0] < end:
        char = next_char(cursor)
        digit = _digit(char)
        if digit < 0 or number * 16 + digit > CHAR_MAX:
            if char == c"}" and digits:
                return number
            return -1
        number = number * 16 + digit
        digits += 1
    return -1


cdef inline int32_t escaped_char(const uint8_t** cursor, const uint8_t* end) noexcept nogil:
    # Read what an escape stands for, from its backslash on; -1 for none.
    cdef int32_t char, number = 0
    cdef int digits = 0
    cursor[0] += 1
    if cursor[0] == end:
        return -1
    char = next_char(cursor)
    if char < 0x80 and _digit(char) < 0 and not c"g" <= (char | 0x20) <= c"z":
        return char
    if char == c"x":
        return _hexadecimal(cursor, end)
    if char == c"0" or (c"1" <= char <= c"7" and cursor[0] < end and c"0" <= cursor[0][0] <= c"7"):
        number = char - c"0"
        while digits < 2 and cursor[0] < end and c"0" <= cursor[0][0] <= c"7":
            number = number * 8 + cursor[0][0] - c"0"
            cursor[0] += 1
            digits += 1
        return number
    if char == c"a":
        return 7
    if char == c"f":
        return 12
    if char == c"n":
        return 10
    if char == c"r":
        return 13
    if char == c"t":
        return 9
    return 11 if char == c"v" else -1
