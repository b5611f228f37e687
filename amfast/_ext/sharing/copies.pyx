# cython: freethreading_compatible=True
"""Compares a peer's records with this node's reports, stores those that win, and answers the peer's questions.

Records that only repeat an alert are handled here. If one side may have resolved or shortened what the other has, a
function of the caller decides.
"""

cimport cython
from cpython.bytearray cimport PyByteArray_AS_STRING, PyByteArray_Resize
from libc.stdint cimport int64_t, uint8_t, uint32_t

from amfast._ext.alerts.pieces cimport put, put_pairs
from amfast._ext.alerts.pool cimport WORD_BYTES, Pair
from amfast._ext.alerts.table cimport RESTORED, STORED, TIMEOUT, Form, Report, Row, Table, notes_of
from amfast._ext.codec.instant cimport Instant, is_before, total_ns
from amfast._ext.codec.protobuf cimport append
from amfast._ext.containers.slots cimport NOTHING
from amfast._ext.sharing.records cimport (
    COLLECTED, NUMBER_BYTES_MAX, PENDING, RECORD_BYTES_MAX, RELATIVE, Cursor, Record, cursor_of, put_number, put_record,
    read_number, read_record,
)
from amfast._ext.sharing.reports cimport (
    LAST_LOGGED, LAST_POSTED, NEVER, WANTED, Copy, Entry, Reports, total_us, us_between, us_later,
)

from amfast._ext.sharing.records import MessageError

cdef enum:
    FRAME_BYTES = 30  # of an alert's JSON, without its pairs
    RECORDS_LIMIT = 2048
    SAME_END_US = 100000  # Nodes that are sent the same alert without an end give it ends that are this close.

cdef enum Verdict:
    KEEPS
    TAKES
    INSISTS
    AGREES

RECORDS_MAX = RECORDS_LIMIT
LONG_AGO = NEVER
KEEP, TAKE, INSIST, AGREE = KEEPS, TAKES, INSISTS, AGREES
NOT_POSTED, ALL_POSTED, ALL_LOGGED = range(3)


cdef inline void localize(Record* record, Copy* copy, int64_t then_us, Instant* then) noexcept nogil:
    """Turn the ages of a record into times, as if it was written at a given moment."""
    cdef Report* report = &copy.report
    copy.key = record.key
    copy.shortenings = record.shortenings
    copy.keep_h = record.keep_h
    copy.reported_us = NEVER if record.reported_us < 0 else then_us - record.reported_us
    copy.shortened_us = NEVER if record.shortened_us < 0 else then_us - record.shortened_us
    copy.text, copy.text_size = record.text, record.text_size
    report.starts, report.ends = record.starts, record.ends
    # An end that this node's clock gives has to move when that clock is set, as a timeout does.
    report.is_timeout = record.flags & (RELATIVE | COLLECTED) != 0
    if report.is_timeout:
        report.ends = us_later(then, record.ends.s * 1000000 + record.ends.ns // 1000)
        report.ends.offset_s = record.ends.offset_s
        if record.flags & COLLECTED or is_before(&report.ends, &report.starts):
            report.starts = report.ends


cdef inline size_t size_of(Pair** pairs, const uint32_t* ids, uint32_t size) noexcept nogil:
    cdef size_t total = size - 1 if size else 0
    cdef uint32_t i
    for i in range(size):
        total += pairs[ids[i]].json_size
    return total


@cython.final
cdef class Copies:
    cdef Reports reports
    cdef Table table
    cdef object judge, post
    cdef readonly int64_t taken, invalid, oversize
    cdef int64_t doubt_us  # the peer's times may be so much later than they seem
    cdef bytearray keys_to_fetch, body, waiting

    def __cinit__(self, Reports reports not None, judge, post):
        self.reports = reports
        self.table = reports.table
        self.judge = judge
        self.post = post

    # What the peer sends

    def merge(self, bytes records not None, int64_t asked_us, int64_t now_us, int64_t now_ns):
        cdef Cursor cursor = cursor_of(records)
        cdef Reports reports = self.reports
        cdef Record record
        cdef Copy copy
        cdef Instant asked_at
        cdef int count = 0
        reports.set_time(now_us, now_ns)
        self.doubt_us = now_us - asked_us
        asked_at = us_later(&reports.now, -self.doubt_us)
        self.keys_to_fetch = bytearray()
        self.body = bytearray(b"[")
        self.waiting = bytearray()
        reports.is_copying = True
        try:
            while cursor.at < cursor.end:
                count += 1
                if count > RECORDS_LIMIT:
                    raise MessageError("the message has too many records")
                read_record(&cursor, &record)
                localize(&record, &copy, asked_us, &asked_at)
                self._merge(&record, &copy)
            self._post_waiting()
            return bytes(self.keys_to_fetch)
        finally:
            reports.is_copying = False
            reports.copies = reports.copy = NULL
            self.keys_to_fetch = self.body = self.waiting = None

    cdef int _post_waiting(self) except -1:
        """Have the texts parsed. One bad alert fails a whole body, so in that case each is posted by itself."""
        cdef Copy* copies = <Copy*>PyByteArray_AS_STRING(self.waiting)
        cdef uint32_t i, count = len(self.waiting) // sizeof(Copy)
        self.body += b"]"
        if not self._post(self.body, copies, count):
            for i in range(count):
                self.invalid += not self._post(b"[" + copies[i].text[:copies[i].text_size] + b"]", &copies[i], 1)
            self._post(b"[]", copies, 0)
        return 0

    cdef bint _post(self, body, Copy* copies, uint32_t count) except -1:
        self.reports.copies = copies
        self.reports.copies_size = count
        self.reports.next_copy = 0
        try:
            self.invalid += self.post(body)
        except ValueError:
            return False
        return True

    cdef int _merge(self, Record* record, Copy* copy) except -1:
        cdef Reports reports = self.reports
        cdef uint32_t number = reports.find(copy.key)
        cdef bint fires = is_before(&reports.now, &copy.report.ends)
        cdef Instant ends
        if copy.reported_us == NEVER:
            # The peer has only read the alert from disk. If this node has a report of it, the peer decides.
            if fires and number == NOTHING:
                self._take(NULL, record, copy)
            elif fires and reports.entries[number].reported_us == NEVER:
                ends = reports.end_of(&reports.entries[number])
                self._resolve_conflict(number, record, copy, &ends, False)
        elif number != NOTHING:
            self._compare(number, record, copy, fires)
        elif fires or record.flags & PENDING:
            self._take(NULL, record, copy)
        elif copy.shortened_us != NEVER:
            reports.remember(copy)
        return 0

    cdef int _compare(self, uint32_t number, Record* record, Copy* copy, bint fires) except -1:
        """Decide between this node's entry and a peer's copy of the same alert. ``fires`` is about the copy.

        The later end wins, unless the other side has shortened the alert since that end was reported. The frequent,
        clear cases are decided here, and the rest by the judge. tests/models/copies.py is the same in plain Python.
        """
        cdef Reports reports = self.reports
        cdef Entry* entry = &reports.entries[number]
        cdef Instant ends = reports.end_of(entry)
        cdef bint fires_here = is_before(&reports.now, &ends), is_younger = copy.reported_us > entry.reported_us
        cdef bint is_timeout = entry.row != NOTHING and self.table.states[entry.row] & TIMEOUT
        # Ends can be compared if ours is not from disk, and both come from senders or both from the resolve timeout.
        cdef bint is_alike = entry.reported_us != NEVER and is_timeout == copy.report.is_timeout
        cdef int64_t later_us = us_between(&ends, &copy.report.ends)
        cdef bint has_any_timeout = is_timeout or copy.report.is_timeout
        cdef int64_t tolerance_us = SAME_END_US if has_any_timeout else 0

        # The peer's last report has shortened the alert. It may be a resolution that only fires by our slower clock.
        if fires and not fires_here and copy.shortened_us + 1 >= copy.reported_us:
            return self._resolve_conflict(number, record, copy, &ends, is_timeout)

        # Both have ended. The copy matters only if it is a newer resolution that the peer has yet to notify.
        if not fires and not fires_here:
            if record.flags & PENDING and is_younger and (entry.row == NOTHING or later_us > SAME_END_US):
                return self._take(entry, record, copy)
            return self._agree(entry, copy)

        # Both fire until the same end. A younger report may still bring other annotations, or another kind of end.
        if fires and fires_here and abs(later_us) <= tolerance_us:
            if is_younger and (not is_alike or record.content != reports.content_of(entry)):
                return self._take(entry, record, copy)
            return self._agree(entry, copy)

        # The peer's end is later, and was reported after our last shortening.
        if is_alike and later_us > 0 and entry.shortened_us < copy.reported_us:
            # If nothing has interrupted the firing, it keeps the earlier start.
            if fires_here and copy.shortened_us < entry.reported_us:
                if is_before(&self.table.rows[entry.row].starts, &copy.report.starts):
                    copy.report.starts = self.table.rows[entry.row].starts
            return self._take(entry, record, copy)

        # Our end is later, and was surely reported after the peer's last shortening.
        if is_alike and later_us < 0 and copy.shortened_us + self.doubt_us < entry.reported_us:
            entry.shortened_us = max(entry.shortened_us, copy.shortened_us)
            if not fires:
                reports.correct_peer(number)  # The peer believes that the alert is over.
            return 0
        return self._resolve_conflict(number, record, copy, &ends, is_timeout)

    cdef int _resolve_conflict(
        self, uint32_t number, Record* record, Copy* copy, Instant* ends, bint is_timeout
    ) except -1:
        cdef Entry* entry = &self.reports.entries[number]
        cdef Instant* starts = ends if entry.row == NOTHING else &self.table.rows[entry.row].starts
        cdef int64_t shortened_us = entry.shortened_us
        if entry.reported_us == NEVER:
            shortened_us = self.reports.shortened_of(entry)
        cdef int verdict = self.judge(
            (entry.reported_us, shortened_us, entry.shortenings, total_ns(starts), total_ns(ends), is_timeout, False),
            (
                copy.reported_us, copy.shortened_us, copy.shortenings, total_ns(&copy.report.starts),
                total_ns(&copy.report.ends), copy.report.is_timeout, record.flags & PENDING != 0,
            ),
            self.doubt_us,
            total_ns(&self.reports.now),
        )
        if verdict == TAKES:
            return self._take(entry, record, copy)
        if verdict == AGREES:
            return self._agree(entry, copy)
        if verdict == INSISTS:
            self.reports.set_due(number, self.reports.now_us)  # An alert from disk is not part of the digest yet.
            entry.reported_us = max(entry.reported_us, shortened_us, copy.reported_us + self.doubt_us + 1)
            if is_before(ends, &copy.report.ends):
                entry.shortened_us = entry.reported_us
        if entry.reported_us != NEVER:
            self.reports.correct_peer(number)
        return 0

    cdef int _agree(self, Entry* entry, Copy* copy) noexcept:
        entry.reported_us = max(entry.reported_us, copy.reported_us)
        entry.shortened_us = max(entry.shortened_us, copy.shortened_us)
        entry.shortenings = max(entry.shortenings, copy.shortenings)
        entry.keep_h = max(entry.keep_h, copy.keep_h)
        if entry.row == NOTHING:
            entry.ended_us = max(entry.ended_us, total_us(&copy.report.ends))
        return 0

    cdef int _take(self, Entry* entry, Record* record, Copy* copy) except -1:
        """Store a copy at once if only its times are new. Otherwise it waits for the parser, or has to be fetched."""
        cdef uint8_t[NUMBER_BYTES_MAX] key
        cdef Report report
        cdef Instant now = self.reports.now
        cdef Row* row = NULL
        if entry != NULL and entry.row != NOTHING:
            row = &self.table.rows[entry.row]
        if row != NULL and (record.flags & COLLECTED or record.content == self.reports.content_of(entry)):
            if record.flags & COLLECTED and is_before(&row.starts, &copy.report.starts):
                copy.report.starts = row.starts
            now.offset_s = row.updated.offset_s
            self.reports.copy = copy
            self.table.report(entry.row, row.current_form, &report, &now)
        elif record.text_size:
            if len(self.waiting):
                self.body += b","
            append(self.body, record.text, record.text_size)
            append(self.waiting, copy, sizeof(Copy))
        else:
            return append(self.keys_to_fetch, key, put_number(key, copy.key) - &key[0])
        self.taken += 1
        return 0

    def end_leases(self, uint32_t start, uint32_t count, int64_t lent_max_s, int64_t now_us, int64_t now_ns):
        cdef Table table = self.table
        cdef uint32_t id, end = min(table.rows_size, start + count)
        cdef Row* row
        cdef Copy copy
        cdef Report report
        cdef Instant updated
        self.reports.set_time(now_us, now_ns)
        copy.reported_us = copy.shortened_us = NEVER
        copy.shortenings = copy.keep_h = 0
        self.reports.copy = &copy
        self.reports.is_copying = True
        try:
            for id in range(start, end):
                row = &table.rows[id]
                if table.states[id] & (STORED | RESTORED) == STORED | RESTORED and 0 < row.lent_s <= lent_max_s:
                    copy.report.starts = row.starts
                    copy.report.ends = row.ends
                    copy.report.is_timeout = True
                    copy.report.ends.s -= row.lent_s
                    row.lent_s = 0
                    updated = row.updated
                    table.report(id, row.current_form, &report, &self.reports.now)
                    table.states[id] |= RESTORED
                    table.rows[id].updated = updated
        finally:
            self.reports.copy = NULL
            self.reports.is_copying = False
        self.post(b"[]")
        return end if end < table.rows_size else 0

    # What the peer asks for

    def compare(self, bytes records not None, int64_t now_us, int64_t now_ns):
        cdef Cursor cursor = cursor_of(records)
        cdef Reports reports = self.reports
        cdef Record record
        cdef Copy copy
        cdef uint32_t number
        cdef bint is_all_logged = True
        cdef int count = 0
        reports.set_time(now_us, now_ns)
        while cursor.at < cursor.end:
            count += 1
            if count > RECORDS_LIMIT:
                raise MessageError("the message has too many records")
            read_record(&cursor, &record)
            localize(&record, &copy, now_us, &reports.now)
            number = reports.find(record.key)
            if number == NOTHING or not self._was_posted(&reports.entries[number], &record, &copy):
                return NOT_POSTED
            if not reports.entries[number].flags & LAST_LOGGED:
                is_all_logged = False
        return ALL_LOGGED if is_all_logged else ALL_POSTED

    cdef bint _was_posted(self, Entry* entry, Record* record, Copy* copy) noexcept:
        """Return whether the last report of an entry came from a sender, and says the same as a peer's record."""
        if not entry.flags & LAST_POSTED or record.content != self.reports.content_of(entry):
            return False
        cdef bint is_timeout = self.table.states[entry.row] & TIMEOUT != 0
        cdef int64_t apart_us = abs(us_between(&self.table.rows[entry.row].ends, &copy.report.ends))
        return is_timeout == copy.report.is_timeout and apart_us <= (3 * SAME_END_US if is_timeout else 0)

    def later_than(self, bytes records not None, int64_t now_us, int64_t now_ns):
        cdef Cursor cursor = cursor_of(records)
        cdef Reports reports = self.reports
        cdef bytearray out = bytearray()
        cdef Record record
        cdef Copy copy
        cdef Instant ends
        cdef uint32_t number
        cdef int64_t later_us
        cdef int count = 0
        reports.set_time(now_us, now_ns)
        while cursor.at < cursor.end:
            count += 1
            if count > RECORDS_LIMIT:
                raise MessageError("the message has too many records")
            read_record(&cursor, &record)
            number = reports.find(record.key)
            if number == NOTHING:
                continue
            localize(&record, &copy, now_us, &reports.now)
            ends = reports.end_of(&reports.entries[number])
            later_us = us_between(&copy.report.ends, &ends)
            if later_us > 0 or not is_before(&reports.now, &ends):
                reports.write(number, out)
            if later_us < 10 * SAME_END_US:
                reports.entries[number].flags |= WANTED
        return bytes(out)

    def texts(self, bytes keys not None, Py_ssize_t answer_bytes, size_t text_max, int64_t now_us, int64_t now_ns):
        cdef Cursor cursor = cursor_of(keys)
        cdef bytearray out = bytearray()
        cdef int64_t key
        cdef uint32_t number
        cdef int count = 0
        self.reports.set_time(now_us, now_ns)
        while cursor.at < cursor.end and len(out) < answer_bytes and count < RECORDS_LIMIT:
            count += 1
            read_number(&cursor, &key)
            number = self.reports.find(key)
            if number != NOTHING and self.reports.entries[number].row == NOTHING:
                self.reports.write(number, out)
            elif number != NOTHING:
                self._write_text(&self.reports.entries[number], text_max, out)
        return cursor.end - cursor.at, bytes(out)

    cdef int _write_text(self, Entry* entry, size_t text_max, bytearray out) except -1:
        cdef Row* row = &self.table.rows[entry.row]
        cdef Form* form = &self.table.forms[row.current_form]
        cdef Pair** pairs = self.table.pool.pairs
        cdef Py_ssize_t old_size = len(out)
        cdef size_t size = FRAME_BYTES + size_of(pairs, row.labels, row.labels_size)
        size += size_of(pairs, notes_of(form), form.notes_size)
        cdef Record record
        cdef uint8_t* at
        if form.url != NOTHING:
            size += 1 + pairs[form.url].json_size
        if size > text_max:
            self.oversize += 1
            return 0
        self.reports.describe(entry, &record)
        record.text_size = <uint32_t>size
        PyByteArray_Resize(out, old_size + RECORD_BYTES_MAX + size + WORD_BYTES)
        at = put_record(<uint8_t*>PyByteArray_AS_STRING(out) + old_size, &record)
        at = put_pairs(put(at, b'{"labels":{', 11), pairs, row.labels, row.labels_size)
        at = put_pairs(put(at, b'},"annotations":{', 17), pairs, notes_of(form), form.notes_size)
        at = put(at, b"}", 1)
        if form.url != NOTHING:
            at = put_pairs(put(at, b",", 1), pairs, &form.url, 1)
        at = put(at, b"}", 1)
        return PyByteArray_Resize(out, at - <uint8_t*>PyByteArray_AS_STRING(out))
