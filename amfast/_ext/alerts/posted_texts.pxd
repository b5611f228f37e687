# Recognizes the names of properties and the usual URLs in posted alerts.

from libc.stdint cimport uint8_t
from libc.string cimport memcmp

from amfast._ext.codec.scan cimport Text


cdef inline bint is_key(Text* text, const char* lower, size_t size) noexcept nogil:
    """Return whether a property has this name, ignoring case. Go also takes a long s for an s."""
    cdef size_t i = 0, j = 0
    cdef uint8_t byte
    while i < text.size and j < size:
        byte = text.at[i]
        if byte == 0xC5 and i + 1 < text.size and text.at[i + 1] == 0xBF:
            byte = c"s"
            i += 1
        elif 65 <= byte <= 90:
            byte |= 0x20
        if byte != <uint8_t>lower[j]:
            return False
        i += 1
        j += 1
    return i == text.size and j == size


cdef inline bint is_plain_url(const uint8_t* url, size_t size) noexcept nogil:
    """Return whether a URL is certainly valid: http or https, a simple host name, a port and a path."""
    cdef size_t i = 7
    if size > 8 and memcmp(url, b"https://", 8) == 0:
        i = 8
    elif size <= 7 or memcmp(url, b"http://", 7) != 0:
        return False
    while i < size and (
        97 <= url[i] <= 122 or 65 <= url[i] <= 90 or 48 <= url[i] <= 57 or url[i] == c"." or url[i] == c"-"
    ):
        i += 1
    if i < size and url[i] == c":":
        i += 1
        while i < size and 48 <= url[i] <= 57:
            i += 1
    if i == size:
        return True
    if url[i] != c"/":
        return False
    while i < size and url[i] != c"?":
        if url[i] < 0x20 or url[i] == 0x7F or url[i] == c"%" or url[i] == c"#":
            return False
        i += 1
    while i < size:
        if url[i] < 0x20 or url[i] == 0x7F or url[i] == c"#":
            return False
        i += 1
    return True
