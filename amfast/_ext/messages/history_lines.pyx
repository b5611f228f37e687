# cython: freethreading_compatible=True
"""Writes the history's lines for notifications, which are its most frequent events."""

from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize, PyBytes_GET_SIZE
from cpython.tuple cimport PyTuple_GET_ITEM
from libc.stdint cimport uint8_t, uint64_t
from libc.stdlib cimport free

from amfast._ext.messages.message cimport Text, reserve
from amfast._ext.alerts.pieces cimport put

cdef enum:
    DIGITS_MAX = 20
    FRAME_BYTES = 128  # of a line, without its texts


def notification_lines(
    list events, Py_ssize_t first, dict groups, dict integrations, describe_group, describe_integration
):
    """Return the history's lines for notifications, and the hashes of their alerts."""
    cdef Text lines = Text(NULL, 0, 0)
    cdef Text hashes = Text(NULL, 0, 0)
    cdef tuple firing, resolved, key
    cdef bytes group_json, integration_json, more_json
    cdef uint8_t* at
    try:
        for at_ns, event in events:
            group = <object>PyTuple_GET_ITEM(event, 0)  # Cython would index a named tuple as slowly as any object
            firing = <tuple>PyTuple_GET_ITEM(event, 4)
            resolved = <tuple>PyTuple_GET_ITEM(event, 5)
            described = groups.get(<size_t><void*>group)
            if described is None:
                group_json = describe_group(group)
                # The reference keeps the group's address from being reused.
                groups[<size_t><void*>group] = group, b"%d" % first
            else:
                group_json = <bytes>(<tuple>described)[1]
            key = (
                <object>PyTuple_GET_ITEM(event, 1),
                <object>PyTuple_GET_ITEM(event, 2),
                <object>PyTuple_GET_ITEM(event, 3),
                <object>PyTuple_GET_ITEM(event, 6),
                <object>PyTuple_GET_ITEM(event, 7),
            )
            integration_json = <bytes>integrations.get(key)
            if integration_json is None:
                integration_json = integrations[key] = describe_integration(*key)
            more_json = <bytes>PyTuple_GET_ITEM(event, 9)
            reserve(&lines, FRAME_BYTES + len(group_json) + len(integration_json) + len(more_json))
            at = put_number(lines.bytes + lines.size, <uint64_t>at_ns)
            at = put(at, b"\tnotified\t", 10)
            at = put_number(at, len(firing))
            at = put(at, b"\t", 1)
            at = put_number(at, len(resolved))
            at = put(at, b"\t", 1)
            at = put(at, PyBytes_AS_STRING(group_json), PyBytes_GET_SIZE(group_json))
            at = put(at, b"\t", 1)
            at = put(at, PyBytes_AS_STRING(integration_json), PyBytes_GET_SIZE(integration_json))
            at = put(at, PyBytes_AS_STRING(more_json), PyBytes_GET_SIZE(more_json))
            at = put(at, b"\n", 1)
            lines.size = at - lines.bytes
            put_hashes(&hashes, firing)
            put_hashes(&hashes, resolved)
            first += 1
        return bytes_of(&lines), bytes_of(&hashes)
    finally:
        free(lines.bytes)
        free(hashes.bytes)


cdef inline uint8_t* put_number(uint8_t* out, uint64_t number) noexcept nogil:
    cdef uint8_t digits[DIGITS_MAX]
    cdef int at = DIGITS_MAX
    while True:
        at -= 1
        digits[at] = c"0" + number % 10
        number //= 10
        if number == 0:
            break
    return put(out, <const char*>digits + at, DIGITS_MAX - at)


cdef int put_hashes(Text* hashes, tuple numbers) except -1:
    cdef uint64_t number
    reserve(hashes, 8 * len(numbers))
    for number in numbers:
        put(hashes.bytes + hashes.size, <const char*>&number, 8)
        hashes.size += 8
    return 0


cdef bytes bytes_of(Text* text):
    return PyBytes_FromStringAndSize(<const char*>text.bytes, text.size)
