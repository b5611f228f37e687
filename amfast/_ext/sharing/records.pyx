# cython: freethreading_compatible=True
"""The MessagePack of shared alerts. A message is an array of numbers, its head, followed by records or keys."""

from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_GET_SIZE
from libc.stdint cimport (
    INT64_MAX, UINT16_MAX, UINT32_MAX, int8_t, int16_t, int32_t, int64_t, uint8_t, uint16_t,
    uint32_t, uint64_t,
)

from amfast._ext.codec.instant cimport Instant, is_before

cdef enum:
    FIXED_ARRAY = 0x90
    HEAD_NUMBERS_MAX = 15
    RECORD_NUMBERS = 13
    OFFSET_MAX_S = 90060  # the largest offset that a posted time can have
    ALL_FLAGS = RELATIVE | COLLECTED | PENDING

# These bounds cover the times that a posted alert can have: the years 0 to 9999, in the furthest zones.
cdef int64_t EARLIEST_S = -62167219200 - OFFSET_MAX_S
cdef int64_t LATEST_S = 253402300799 + OFFSET_MAX_S
cdef int64_t SPAN_MAX_S = 9223372037  # the longest resolve_timeout


class MessageError(ValueError):
    """The bytes are not a valid message."""


cdef Cursor cursor_of(bytes data) noexcept:
    cdef Cursor cursor
    cursor.at = <const uint8_t*>PyBytes_AS_STRING(data)
    cursor.end = cursor.at + PyBytes_GET_SIZE(data)
    return cursor


# Writing

cdef inline uint8_t* put_wide(uint8_t* out, uint8_t head, uint64_t value, int width) noexcept nogil:
    cdef int i
    out[0] = head
    for i in range(width):
        out[1 + i] = <uint8_t>(value >> (8 * (width - 1 - i)))
    return out + 1 + width


cdef inline uint8_t* put(uint8_t* out, int64_t number) noexcept nogil:
    if -32 <= number < 128:
        out[0] = <uint8_t>number
        return out + 1
    if 0 <= number <= <int64_t>UINT32_MAX:
        return put_wide(out, 0xCE, <uint64_t>number, 4)
    return put_wide(out, 0xD3, <uint64_t>number, 8)


cdef uint8_t* put_number(uint8_t* out, int64_t number) noexcept nogil:
    return put(out, number)


cdef inline uint8_t* put_time(uint8_t* out, const Instant* time) noexcept nogil:
    return put(put(put(out, time.s), time.ns), time.offset_s)


cdef uint8_t* put_record(uint8_t* out, const Record* record) noexcept nogil:
    """Write a record. If it has a ``text_size``, the caller writes so many bytes behind it."""
    out[0] = FIXED_ARRAY + RECORD_NUMBERS + (record.text_size != 0)
    out = put(put(out + 1, record.key), record.flags)
    out = put_time(put_time(out, &record.starts), &record.ends)
    out = put(put(out, record.reported_us), record.shortened_us)
    out = put(put(put(out, record.shortenings), record.keep_h), record.content)
    return put_wide(out, 0xDB, record.text_size, 4) if record.text_size else out


def pack(head, bytes body=b""):
    cdef uint8_t[1 + HEAD_NUMBERS_MAX * NUMBER_BYTES_MAX] packed
    cdef tuple numbers = tuple(head)
    cdef uint8_t* out = &packed[1]
    if len(numbers) > HEAD_NUMBERS_MAX:
        raise ValueError("the head has too many numbers")
    packed[0] = FIXED_ARRAY + len(numbers)
    for number in numbers:
        out = put(out, number)
    return (&packed[0])[:out - &packed[0]] + body


# Reading

cdef inline int read_wide(Cursor* cursor, int width, uint64_t* value) except -1:
    cdef uint64_t read = 0
    cdef int i
    if cursor.end - cursor.at < width:
        raise MessageError("the message ends too early")
    for i in range(width):
        read = read << 8 | cursor.at[i]
    cursor.at += width
    value[0] = read
    return 0


cdef inline int read(Cursor* cursor, int64_t* number) except -1:
    cdef uint64_t head = 0, value = 0
    read_wide(cursor, 1, &head)
    if head < 0x80 or head >= 0xE0:
        number[0] = <int8_t>head
    elif head == 0xCE:
        read_wide(cursor, 4, &value)
        number[0] = <int64_t>value
    elif head == 0xD3:
        read_wide(cursor, 8, &value)
        number[0] = <int64_t>value
    else:
        read_other(cursor, <uint8_t>head, number)
    return 0


cdef int read_other(Cursor* cursor, uint8_t head, int64_t* number) except -1:
    """Read a number in one of the forms that this module does not write."""
    cdef uint64_t value = 0
    if not 0xCC <= head <= 0xD2:
        raise MessageError("a number was expected")
    read_wide(cursor, 1 << (head & 3), &value)
    if value > <uint64_t>INT64_MAX:
        raise MessageError("a number is out of range")
    if head < 0xD0:
        number[0] = <int64_t>value
    elif head == 0xD0:
        number[0] = <int8_t>value
    elif head == 0xD1:
        number[0] = <int16_t>value
    else:
        number[0] = <int32_t>value
    return 0


cdef int read_number(Cursor* cursor, int64_t* number) except -1:
    return read(cursor, number)


cdef inline int64_t read_within(Cursor* cursor, int64_t low, int64_t high) except? -2:
    cdef int64_t number = 0
    read(cursor, &number)
    if not low <= number <= high:
        raise MessageError("a number is out of range")
    return number


cdef inline int read_count(Cursor* cursor) except -1:
    cdef uint64_t head = 0
    read_wide(cursor, 1, &head)
    if head & 0xF0 != FIXED_ARRAY:
        raise MessageError("a short array was expected")
    return <int>(head & 0x0F)


cdef inline int read_time(Cursor* cursor, Instant* time, int64_t low_s, int64_t high_s) except -1:
    time.s = read_within(cursor, low_s, high_s)
    time.ns = <uint32_t>read_within(cursor, 0, 999999999)
    time.offset_s = <int32_t>read_within(cursor, -OFFSET_MAX_S, OFFSET_MAX_S)
    return 0


cdef int read_text(Cursor* cursor, Record* record) except -1:
    cdef uint64_t head = 0, size = 0
    read_wide(cursor, 1, &head)
    if 0xA0 <= head <= 0xBF:
        size = head & 0x1F
    elif 0xD9 <= head <= 0xDB:
        read_wide(cursor, 1 << (head - 0xD9), &size)
    else:
        raise MessageError("a text was expected")
    if size > <uint64_t>(cursor.end - cursor.at):
        raise MessageError("the message ends too early")
    record.text, record.text_size = cursor.at, <uint32_t>size
    cursor.at += size
    return 0


cdef int read_record(Cursor* cursor, Record* record) except -1:
    cdef int count = read_count(cursor)
    if not RECORD_NUMBERS <= count <= RECORD_NUMBERS + 1:
        raise MessageError("a record has the wrong length")
    read(cursor, &record.key)
    record.flags = <uint8_t>read_within(cursor, 0, ALL_FLAGS)
    read_time(cursor, &record.starts, EARLIEST_S, LATEST_S)
    if record.flags & (RELATIVE | COLLECTED):
        read_time(cursor, &record.ends, -SPAN_MAX_S, SPAN_MAX_S)
    else:
        read_time(cursor, &record.ends, EARLIEST_S, LATEST_S)
        if is_before(&record.ends, &record.starts):
            raise MessageError("an alert ends before it starts")
    record.reported_us = read_within(cursor, -1, SPAN_MAX_S * 100000)
    record.shortened_us = read_within(cursor, -1, SPAN_MAX_S * 100000)
    if record.shortened_us != -1 and not 0 <= record.reported_us <= record.shortened_us:
        raise MessageError("an alert was shortened after its last report")
    record.shortenings = <uint16_t>read_within(cursor, 0, UINT16_MAX)
    record.keep_h = <uint16_t>read_within(cursor, 0, UINT16_MAX)
    record.content = <uint32_t>read_within(cursor, 0, UINT32_MAX)
    record.text, record.text_size = NULL, 0
    if count > RECORD_NUMBERS:
        read_text(cursor, record)
    return 0


def unpack(bytes message not None):
    cdef Cursor cursor = cursor_of(message)
    cdef list head = []
    cdef int64_t number
    for _ in range(read_count(&cursor)):
        read(&cursor, &number)
        head.append(number)
    return head, cursor.at[:cursor.end - cursor.at]
