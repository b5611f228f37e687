# cython: freethreading_compatible=True
"""Writes the resolutions that a node knows for its file of alerts, and restores them.

Each is four MessagePack numbers: the key, the wall time in microseconds, how often the alert was resolved or shortened,
and for how many hours a copy from before may exist.
"""

from libc.stdint cimport INT64_MAX, UINT16_MAX, int64_t, uint8_t, uint16_t, uint32_t, uint64_t

from amfast._ext.alerts.table cimport StoredAlert
from amfast._ext.codec.protobuf cimport append
from amfast._ext.containers.slots cimport NOTHING
from amfast._ext.sharing.records cimport NUMBER_BYTES_MAX, Cursor, cursor_of, put_number, read_number
from amfast._ext.sharing.reports cimport NEVER, Entry, Reports

from amfast._ext.sharing.records import MessageError

cdef enum:
    SAME_RESOLUTION_US = 100000


def dump(Reports reports not None, uint32_t start, uint32_t count, int64_t now_us, int64_t now_ns):
    cdef bytearray out = bytearray()
    cdef uint8_t[4 * NUMBER_BYTES_MAX] packed
    cdef uint8_t* at
    cdef uint32_t number, end = <uint32_t>min(<uint64_t>reports.size, <uint64_t>start + count)
    cdef Entry* entry
    cdef int64_t wall_us
    for number in range(start, end):
        entry = &reports.entries[number]
        if entry.shortened_us == NEVER:
            wall_us = entry.saved_us
        else:
            wall_us = now_ns // 1000 - (now_us - entry.shortened_us)
        if entry.flags and wall_us > 0:
            at = put_number(put_number(packed, entry.key), wall_us)
            at = put_number(put_number(at, entry.shortenings), entry.keep_h)
            append(out, packed, at - &packed[0])
    cdef uint32_t next_start = end if end < reports.size else 0
    return next_start, bytes(out)


def restore(Reports reports not None, bytes data not None, int64_t now_us, int64_t now_ns):
    cdef Cursor cursor = cursor_of(data)
    cdef int64_t key, wall_us, shortenings, keep_h
    cdef uint32_t number
    cdef Entry* entry
    reports.set_time(now_us, now_ns)
    while cursor.at < cursor.end:
        read_number(&cursor, &key)
        read_number(&cursor, &wall_us)
        read_number(&cursor, &shortenings)
        read_number(&cursor, &keep_h)
        if not (0 < wall_us <= INT64_MAX // 1000 and 0 <= shortenings <= UINT16_MAX and 0 <= keep_h <= UINT16_MAX):
            raise MessageError("a resolution has a number that is out of range")
        number = reports.find(key)
        if number == NOTHING:
            number = reports.add(key)
        entry = &reports.entries[number]
        entry.saved_us = wall_us
        entry.shortenings = <uint16_t>shortenings
        entry.keep_h = <uint16_t>keep_h
        if entry.row == NOTHING:
            reports.keep_or_remove(number)


def add(Reports reports not None, StoredAlert stored not None, int64_t at_ns):
    cdef uint32_t number = stored.table.rows[stored.row].entry
    cdef Entry* entry
    if stored.table is not reports.table:
        raise ValueError("the alert is not of this table")
    if number == NOTHING:
        return
    entry = &reports.entries[number]
    # The file of all alerts may have the same resolution, with a time that is a little off.
    if entry.saved_us + SAME_RESOLUTION_US < at_ns // 1000:
        entry.saved_us = at_ns // 1000
        entry.shortenings += entry.shortenings < UINT16_MAX
