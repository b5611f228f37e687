# cython: freethreading_compatible=True
"""Finds the alerts that began to fire or were resolved, by a scan, so that the history costs posting nothing.

It keeps a digest of the annotations with which each alert began, and so finds those that a notification has changed.
"""

cimport cython
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize, PyBytes_GET_SIZE
from libc.stdint cimport int64_t, uint8_t, uint32_t, uint64_t
from libc.stdlib cimport free
from libc.string cimport memset

from amfast._ext.alerts.grouping cimport GroupRows, Places
from amfast._ext.alerts.snapshot cimport SnapshotAlerts
from amfast._ext.codec.instant cimport ZERO_S, Instant, instant_of, is_before, is_unset
from amfast._ext.codec.xxh64 cimport xxh64
from amfast._ext.messages.message cimport Seen, Text, row_hash, put_text, reserve
from amfast._ext.alerts.pieces cimport put, put_hex, put_pairs
from amfast._ext.alerts.pool cimport WORD_BYTES, Pair, Pool
from amfast._ext.containers.slots cimport NOTHING
from amfast._ext.alerts.table cimport NOTED, RESTORED, Form, Row, Table, notes_of

cdef enum:
    ENDED_MAX = 2000  # alerts in one entry, whose row has to fit into the smallest history
    FRAME_BYTES = 160  # of an alert's JSON, without its pairs
    GROUP_BYTES = 18  # of what is written of a group, without its receiver
    REPEATED_S = 900  # for so long after the first poll, history/last_process.py leaves out starts that the file has
    NOT_KNOWN = 0  # stands for the digest of annotations that an earlier process may have recorded

cdef int64_t NEAR_S = 9000000000  # centuries, of which nanoseconds fit 64 bits


cdef inline int64_t near_ns(Instant* time) noexcept nogil:
    return max(-NEAR_S, min(NEAR_S, time.s)) * 1000000000 + time.ns


@cython.final
cdef class ChangeFinder:
    cdef Table table
    cdef Places places
    cdef uint32_t at
    cdef Text details, began, since, ended, ended_at, reported_at
    cdef Text digests  # four bytes for each row: of the annotations with which its alert began to fire
    cdef Instant polled  # when the last poll of all rows began
    cdef Instant first_poll  # unset before there was one
    cdef Instant next_end  # the earliest end of the alerts that fired at the last poll; unset if none ends
    cdef uint64_t turns, seen_turns  # of the table: when this poll began, and the last whole one
    cdef bint has_seen
    cdef dict revived  # by row, the fingerprints of the alerts of watch_revived that nobody has reported yet

    def __init__(self, Places places not None):
        self.places = places
        self.table = places.table
        self.table.short_firings = {}
        self.revived = {}
        self.first_poll = Instant(ZERO_S, 0, 0)

    def __dealloc__(self):
        self._free_texts()
        free_text(&self.digests)

    cdef void _free_texts(self) noexcept:
        free_text(&self.details)
        free_text(&self.began)
        free_text(&self.since)
        free_text(&self.ended)
        free_text(&self.ended_at)
        free_text(&self.reported_at)

    def has_changes(self, now_ns):
        cdef Instant now = instant_of(now_ns, 0)
        return (
            not self.has_seen
            or self.at != 0
            or len(self.revived) != 0
            or self.seen_turns != self.table.turns
            or is_before(&now, &self.polled)
            or not (is_unset(&self.next_end) or is_before(&now, &self.next_end))
        )

    def take(self, now_ns, identify, size_t size):
        cdef Instant now = instant_of(now_ns, 0)
        cdef Table table = self.table
        cdef uint32_t id
        cdef Row* row
        cdef Instant first = now
        cdef Instant* changed
        cdef bint fires
        cdef int ended = 0
        self.details.size = self.began.size = self.since.size = self.ended.size = self.ended_at.size = 0
        self.reported_at.size = 0
        if self.at == 0:
            self.turns = table.turns
            self.polled = now
            if is_unset(&self.first_poll):
                self.first_poll = now
            self.next_end = Instant(ZERO_S, 0, 0)
            self._write_relapses(&now, &first, identify)
        while table.short_firings and self.details.size < size and ended < ENDED_MAX:
            id, (_, arrived_ns) = table.short_firings.popitem()
            row = &table.rows[id]
            if not (table.states[id] & NOTED or is_unset(&row.ends) or is_before(&now, &row.ends)):
                ended += 1
                if arrived_ns < near_ns(&first):
                    first = instant_of(arrived_ns, 0)
                self._write_start(id, &row.starts, identify)
                self._write_end(id)
        while self.at < table.rows_size and self.details.size < size and ended < ENDED_MAX:
            id = self.at
            self.at += 1
            row = &table.rows[id]
            if row.labels == NULL:
                continue
            fires = is_unset(&row.ends) or is_before(&now, &row.ends)
            if fires and not is_unset(&row.ends):
                if is_unset(&self.next_end) or is_before(&row.ends, &self.next_end):
                    self.next_end = row.ends
            if fires == ((table.states[id] & NOTED) != 0):
                continue
            table.states[id] ^= NOTED
            ended += not fires
            if fires or is_before(&row.ends, &row.updated):
                changed = &row.updated
            else:
                changed = &row.ends  # The alert has expired after its last report.
            if is_before(changed, &first):
                first = changed[0]
            if fires:
                self._write_start(id, &row.starts, identify)
            else:
                self._write_end(id)
        is_done = self.at >= table.rows_size
        if is_done:
            self.at = 0
            self.seen_turns = self.turns
            self.has_seen = True
        changes = (
            is_done,
            near_ns(&first),
            bytes_of(&self.details),
            bytes_of(&self.began),
            bytes_of(&self.since),
            bytes_of(&self.ended),
            bytes_of(&self.ended_at) + bytes_of(&self.reported_at),
        )
        if is_done:
            self._free_texts()
        return changes

    def watch_revived(self, hashes):
        cdef uint32_t id
        cdef Row* row
        for id in range(self.table.rows_size):
            row = &self.table.rows[id]
            if row.labels != NULL and <int64_t>row_hash(self.table.pool, row) in hashes:
                self.revived[id] = row.fingerprint

    cdef int _write_relapses(self, Instant* now, Instant* first, identify) except -1:
        cdef Table table = self.table
        cdef uint32_t id
        cdef Row* row
        for id, fingerprint in list(self.revived.items()):
            if id >= table.rows_size or not table.states[id] & NOTED or table.rows[id].fingerprint != fingerprint:
                del self.revived[id]
            elif not table.states[id] & RESTORED:
                del self.revived[id]
                row = &table.rows[id]
                if row.labels != NULL and (is_unset(&row.ends) or is_before(now, &row.ends)):
                    if is_before(&row.updated, first):
                        first[0] = row.updated
                    # The table has merged the report with the old firing, whose start it keeps.
                    self._write_start(id, &row.updated, identify)
        return 0

    def begin_anew(self):
        cdef uint32_t id
        for id in range(self.table.rows_size):
            self.table.states[id] &= ~<int>NOTED
        self.at = 0
        self.has_seen = False

    cdef int _write_start(self, uint32_t id, Instant* starts, identify) except -1:
        cdef Row* row = &self.table.rows[id]
        write_number(&self.began, <int64_t>row_hash(self.table.pool, row))
        write_number(&self.since, near_ns(starts))
        self._note_digest(id)
        self._write_alert(id)
        if row.place == NOTHING:
            write_text(&self.details, "}", 1)
        else:
            self._write_routes(row.place, identify)
            self._write_groups(row.place)
        return write_text(&self.details, "\n", 1)

    cdef int _write_end(self, uint32_t id) except -1:
        cdef Row* row = &self.table.rows[id]
        write_number(&self.ended, <int64_t>row_hash(self.table.pool, row))
        write_number(&self.ended_at, near_ns(&row.ends))
        write_number(&self.reported_at, near_ns(&row.updated))
        return 0

    cdef int _write_routes(self, uint32_t place, identify) except -1:
        """End the JSON of an alert with the routes that have taken it."""
        cdef GroupRows group
        cdef bytes route_json
        cdef uint8_t[GROUP_BYTES] id_text
        cdef bint follows = False
        write_text(&self.details, ',"routes":[', 11)
        for group in <tuple>self.places.places[place].groups:
            if group.id == 0:
                group.id = identify(group)
            if follows:
                write_text(&self.details, ",", 1)
            follows = True
            write_text(&self.details, '{"group":"', 10)
            put(put_hex(id_text, group.id), b'",', 2)
            write_text(&self.details, <const char*>id_text, GROUP_BYTES)
            if group.has_flushed:
                write_text(&self.details, '"joined":true,', 14)
            route_json = group.make_tail.route_json
            write_text(&self.details, PyBytes_AS_STRING(route_json), PyBytes_GET_SIZE(route_json))
        return write_text(&self.details, "]}", 2)

    cdef int _write_groups(self, uint32_t place) except -1:
        cdef GroupRows group
        cdef uint8_t[GROUP_BYTES] start
        for group in <tuple>self.places.places[place].groups:
            start[0] = c"\t"
            put_hex(start + 1, group.id)
            start[GROUP_BYTES - 1] = c" "
            write_text(&self.details, <const char*>start, GROUP_BYTES)
            put_text(&self.details, group.receiver)
        return 0

    cdef int _write_alert(self, uint32_t id) except -1:
        cdef Pool pool = self.table.pool
        cdef Row* row = &self.table.rows[id]
        cdef Form* form = &self.table.forms[row.current_form]
        cdef Text* text = &self.details
        cdef size_t room = FRAME_BYTES + 2 * WORD_BYTES + row.labels_size + form.notes_size
        cdef uint32_t i
        cdef Pair* url
        for i in range(row.labels_size):
            room += pool.pairs[row.labels[i]].json_size
        for i in range(form.notes_size):
            room += pool.pairs[notes_of(form)[i]].json_size
        if form.url != NOTHING:
            room += pool.pairs[form.url].json_size
        reserve(text, room)
        at = text.bytes + text.size
        at = put(at, b'{"labels":{', 11)
        at = put_pairs(at, pool.pairs, row.labels, row.labels_size)
        at = put(at, b'},"annotations":{', 17)
        at = put_pairs(at, pool.pairs, notes_of(form), form.notes_size)
        at = put(at, b'},', 2)
        if form.url != NOTHING:
            url = pool.pairs[form.url]
            at = put(at, <const char*>url.bytes, url.json_size)
            at = put(at, b",", 1)
        at = put(at, b'"fingerprint":"', 15)
        at = put_hex(at, row.fingerprint)
        at = put(at, b'"', 1)
        text.size = at - text.bytes
        return 0

    # Annotations that change while an alert fires

    cdef int _note_digest(self, uint32_t id) except -1:
        cdef Form* form = &self.table.forms[self.table.rows[id].current_form]
        cdef size_t size = (<size_t>id + 1) * sizeof(uint32_t)
        if size > self.digests.size:
            reserve(&self.digests, size - self.digests.size)
            memset(self.digests.bytes + self.digests.size, NOT_KNOWN, size - self.digests.size)
            self.digests.size = size
        cdef uint32_t digest = NOT_KNOWN
        if not self._may_be_recorded(id):
            digest = digest_of(self.table.pool, notes_of(form), form.notes_size)
        (<uint32_t*>self.digests.bytes)[id] = digest
        return 0

    cdef bint _may_be_recorded(self, uint32_t id) noexcept:
        """Whether the history may have the start of an alert already, with annotations that are not known here."""
        return not self.has_seen or (
            is_before(&self.table.rows[id].starts, &self.first_poll) and self.polled.s < self.first_poll.s + REPEATED_S
        )

    cdef bint _is_revised(self, uint32_t id, Seen* seen, const uint32_t* notes) noexcept:
        if id >= self.table.rows_size or self.table.rows[id].fingerprint != seen.fingerprint:
            return True
        cdef Instant* ends = &self.table.rows[id].ends
        cdef bint has_ended = seen.has_ended or not (is_unset(ends) or is_before(&self.polled, ends))
        if not (has_ended or self.table.states[id] & NOTED):
            return self._may_be_recorded(id)  # Otherwise the next scan records the alert as it is now.
        if <size_t>id * sizeof(uint32_t) >= self.digests.size:
            return True
        return (<uint32_t*>self.digests.bytes)[id] != digest_of(self.table.pool, notes, seen.notes_size)

    def revised(self, SnapshotAlerts alerts not None, size_t size):
        cdef Pool pool = alerts.snapshot.table.pool
        cdef Text text = Text(NULL, 0, 0)
        cdef Seen* seen
        cdef const uint32_t* notes
        cdef uint32_t i, note
        cdef size_t room
        cdef bint is_own = alerts.snapshot.table is self.table
        try:
            for i in range(alerts.size):
                seen = &alerts._seen_with_texts()[alerts._index(i)]
                notes = alerts.snapshot.pairs + seen.first + seen.labels_size
                if is_own and not self._is_revised(alerts.snapshot.rows[alerts._index(i)], seen, notes):
                    continue
                room = 2 * WORD_BYTES + 8 + seen.notes_size
                for note in range(seen.notes_size):
                    room += pool.pairs[notes[note]].json_size
                if text.size + room > size:
                    write_text(&text, ',"others":null', 14)
                    break
                reserve(&text, room)
                at = put(put_hex(put(text.bytes + text.size, b',"', 2), seen.hash), b'":{', 3)
                text.size = put(put_pairs(at, pool.pairs, notes, seen.notes_size), b"}", 1) - text.bytes
            return PyBytes_FromStringAndSize(<const char*>text.bytes + 1, text.size - 1) if text.size else b""
        finally:
            free(text.bytes)


cdef inline uint32_t digest_of(Pool pool, const uint32_t* pairs, uint32_t size) noexcept:
    """Digest the texts of pairs. Their numbers would not do, as the pool gives them to other texts later."""
    cdef uint64_t digest = 0
    cdef uint32_t i
    for i in range(size):
        digest = xxh64(pool.pairs[pairs[i]].bytes, pool.pairs[pairs[i]].json_size, digest)
    return <uint32_t>digest | 1


cdef inline int write_number(Text* text, int64_t number) except -1:
    return write_text(text, <const char*>&number, sizeof(number))


cdef inline int write_text(Text* text, const char* more, size_t size) except -1:
    reserve(text, size)
    put(text.bytes + text.size, more, size)
    text.size += size
    return 0


cdef inline void free_text(Text* text) noexcept:
    free(text.bytes)
    text[0] = Text(NULL, 0, 0)


cdef bytes bytes_of(Text* text):
    return PyBytes_FromStringAndSize(<const char*>text.bytes, text.size)
