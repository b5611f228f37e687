# cython: freethreading_compatible=True
"""Looks up the episodes of a table, and writes and merges them for the file of alerts and for peers.

A record has three numbers of eight bytes, little-endian: the alert's fingerprint, and the two times of its episode in
microseconds.
"""

from libc.stdint cimport int64_t, uint8_t, uint32_t, uint64_t

from amfast._ext.alerts.episode cimport SET_ASIDE_MAX, Episode, end_micros, micros
from amfast._ext.alerts.table cimport RESTORED, STORED, Row, Table
from amfast._ext.containers.slots cimport NOTHING

cdef enum:
    RECORD_BYTES = 24
    SAME_REPORT_US = 5000000  # The times that nodes give to one report differ by less than this.

cdef int64_t LATEST_US = 1 << 62


cdef int _write(bytearray out, uint64_t fingerprint, Episode episode) except -1:
    cdef uint8_t[RECORD_BYTES] record
    cdef int i
    for i in range(8):
        record[i] = <uint8_t>(fingerprint >> 8 * i)
        record[8 + i] = <uint8_t>(<uint64_t>episode.began_us >> 8 * i)
        record[16 + i] = <uint8_t>(<uint64_t>episode.until_us >> 8 * i)
    out += record[:RECORD_BYTES]
    return 0


cdef inline uint64_t _read(const uint8_t* at) noexcept:
    cdef uint64_t number = 0
    cdef int i
    for i in range(8):
        number |= <uint64_t>at[i] << 8 * i
    return number


cdef Episode _episode_in(const uint8_t* record) except *:
    cdef Episode episode = Episode(<int64_t>_read(record + 8), <int64_t>_read(record + 16))
    if not (0 < episode.began_us <= LATEST_US and 0 < episode.until_us <= LATEST_US):
        raise ValueError("an episode has a time that is out of range")
    return episode


cdef uint32_t _row_of(Table table, uint64_t fingerprint) except? 0xFFFFFFFF:
    """Return the stored row with a fingerprint, or NOTHING."""
    cdef size_t behind
    cdef uint32_t id
    table.sort_order()
    behind = table.first_behind(fingerprint, NOTHING)
    if behind == 0:
        return NOTHING
    id = table.order[behind - 1].row
    if table.rows[id].fingerprint == fingerprint and table.states[id] & STORED:
        return id
    return NOTHING


def find(Table table not None, uint64_t fingerprint, *, bint with_lease):
    cdef uint32_t id = _row_of(table, fingerprint)
    if id == NOTHING:
        return table.set_aside.get(fingerprint)
    began_us, until_us, was_resolved = table.episode_of(id)
    if not began_us:
        return None
    return began_us, until_us if with_lease else table.rows[id].episode.until_us, was_resolved


def stored_alert(Table table not None, uint64_t fingerprint):
    cdef uint32_t id = _row_of(table, fingerprint)
    return None if id == NOTHING else table.look_at(id)


def dump(Table table not None, int64_t now_us, uint32_t start, uint32_t count):
    cdef uint32_t id, end = min(table.rows_size, start + count)
    cdef bytearray out = bytearray()
    cdef Row* row
    for id in range(start, end):
        row = &table.rows[id]
        if table.states[id] & STORED and row.episode.began_us:
            if max(row.episode.until_us, end_micros(&row.ends)) + table.quiet_us > now_us:
                _write(out, row.fingerprint, Episode(row.episode.began_us, min(row.episode.until_us, now_us)))
    if end < table.rows_size:
        return end, bytes(out)
    for fingerprint, (began_us, until_us, _) in table.set_aside.items():
        _write(out, fingerprint, Episode(began_us, until_us))
    return 0, bytes(out)


def merge(Table table not None, bytes records not None, int64_t now_us, int64_t shift_us, Py_ssize_t set_aside_max):
    cdef const uint8_t* data = records
    cdef Py_ssize_t at
    cdef uint64_t fingerprint
    cdef uint32_t id, earlier = 0
    cdef Episode incoming, local
    if len(records) % RECORD_BYTES:
        raise ValueError("an episode is cut off")
    for at in range(0, len(records), RECORD_BYTES):
        fingerprint = _read(data + at)
        incoming = _episode_in(data + at)
        incoming = Episode(min(incoming.began_us + shift_us, now_us), incoming.until_us + shift_us)
        id = _row_of(table, fingerprint)
        if id != NOTHING:
            earlier += _unite(&table.rows[id].episode, incoming, now_us, table.quiet_us)
        elif fingerprint in table.set_aside or len(table.set_aside) < min(set_aside_max, SET_ASIDE_MAX):
            local.began_us, local.until_us, was_resolved = table.set_aside.get(fingerprint, (0, 0, False))
            was_resolved = was_resolved and incoming.until_us <= local.until_us + SAME_REPORT_US
            _unite(&local, incoming, now_us, table.quiet_us)
            table.set_aside[fingerprint] = local.began_us, local.until_us, was_resolved
    return earlier


cdef bint _unite(Episode* local, Episode incoming, int64_t now_us, int64_t quiet_us) noexcept:
    """Keep the later of two episodes, or unite them if they overlap. Returns whether the start has moved back.

    An end in the future is not taken over, because this node may never learn that the alert was resolved before it.
    """
    cdef int64_t began_us = local.began_us
    if not local.began_us or incoming.began_us >= local.until_us + quiet_us:
        local[0] = Episode(incoming.began_us, min(incoming.until_us, now_us))
    elif local.began_us < incoming.until_us + quiet_us:
        local[0] = Episode(min(local.began_us, incoming.began_us), max(local.until_us, min(incoming.until_us, now_us)))
    return local.began_us < began_us


def dump_resolved(Table table not None, uint32_t start, uint32_t count):
    cdef uint32_t id, end = min(table.rows_size, start + count)
    cdef bytearray out = bytearray()
    cdef Row* row
    for id in range(start, end):
        row = &table.rows[id]
        if table.states[id] & STORED and row.episode.began_us:
            # An episode that goes on after the resolution has had a relapse, which a member has reported.
            if max(end_micros(&row.ends), row.episode.until_us - SAME_REPORT_US) <= micros(&row.updated):
                _write(out, row.fingerprint, row.episode)
    if end < table.rows_size:
        return end, bytes(out)
    for fingerprint, (began_us, until_us, was_resolved) in table.set_aside.items():
        if was_resolved:
            _write(out, fingerprint, Episode(began_us, until_us))
    return 0, bytes(out)


def merge_resolved(Table table not None, bytes records not None, int64_t shift_us):
    cdef const uint8_t* data = records
    cdef Py_ssize_t at
    cdef uint64_t fingerprint
    cdef int64_t resolved_us
    cdef uint32_t id
    cdef Row* row
    cdef list restored = []
    if len(records) % RECORD_BYTES:
        raise ValueError("an episode is cut off")
    for at in range(0, len(records), RECORD_BYTES):
        fingerprint = _read(data + at)
        resolved_us = _episode_in(data + at).until_us + shift_us
        id = _row_of(table, fingerprint)
        if id != NOTHING:
            row = &table.rows[id]
            if max(row.episode.began_us, micros(&row.updated)) <= resolved_us:
                row.episode.until_us = min(row.episode.until_us, resolved_us)
                if table.states[id] & RESTORED:
                    restored.append(fingerprint)
        elif fingerprint in table.set_aside:
            began_us, until_us, was_resolved = table.set_aside[fingerprint]
            if not was_resolved and began_us <= resolved_us < until_us:
                table.set_aside[fingerprint] = began_us, resolved_us, False
    return restored


def assume_starts(Table table not None):
    cdef uint32_t id
    cdef Row* row
    for id in range(table.rows_size):
        row = &table.rows[id]
        if table.states[id] & STORED and 0 < micros(&row.starts) < row.episode.began_us:
            row.episode.began_us = micros(&row.starts)
