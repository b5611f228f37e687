from libc.stdint cimport uint8_t


cdef inline int rune_size(const uint8_t* at, const uint8_t* end) noexcept nogil:
    """Return the size of the UTF-8 sequence at a position (RFC 3629, section 4), or 0 if it is invalid."""
    cdef uint8_t first = at[0], low = 0x80, high = 0xBF
    cdef int size, i
    if first < 0x80:
        return 1
    if 0xC2 <= first <= 0xDF:
        size = 2
    elif 0xE0 <= first <= 0xEF:
        size = 3
        if first == 0xE0:
            low = 0xA0
        elif first == 0xED:
            high = 0x9F
    elif 0xF0 <= first <= 0xF4:
        size = 4
        if first == 0xF0:
            low = 0x90
        elif first == 0xF4:
            high = 0x8F
    else:
        return 0
    if end - at < size or not low <= at[1] <= high:
        return 0
    for i in range(2, size):
        if not 0x80 <= at[i] <= 0xBF:
            return 0
    return size
