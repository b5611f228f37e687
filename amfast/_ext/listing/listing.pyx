# cython: freethreading_compatible=True
"""Listings of alerts and groups as JSON, written from stored pieces, a portion at a time.

Between two portions anything may change. A list of alerts goes on behind the last fingerprint it has shown; a group is
shown with the alerts that it had when it began.

See docs/development/alertmanager/api.md, Listing alerts.
"""

cimport cython
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_GET_SIZE
from cpython.ref cimport PyObject, Py_INCREF, Py_XDECREF
from cpython.tuple cimport PyTuple_GET_SIZE
from libc.stdint cimport uint8_t, uint32_t, uint64_t
from libc.stdlib cimport free, malloc, realloc
from libc.string cimport memcpy

from amfast._ext.alerts.grouping cimport GroupRows, Place, Places
from amfast._ext.codec.instant cimport Instant, Second, instant_of, is_before, is_unset, total_ns, write_ms
from amfast._ext.matching.pair_cache cimport NO, UNKNOWN, YES, Condition, CandidatePairs
from amfast._ext.alerts.pieces cimport put, put_hex, put_pairs
from amfast._ext.alerts.pool cimport NO_TARGET, SILENCE_ANCHOR, TARGET, TARGET_ANCHOR, Pair
from amfast._ext.containers.slots cimport NOTHING
from amfast._ext.alerts.table cimport STORED, Form, Ordered, Row, Table, notes_of
from amfast._ext.alerts.verdicts cimport verdicts_follow, verdicts_refresh
from amfast._ext.listing.text_search cimport TextSearch
from amfast._ext.codec.xxh64 cimport xxh64_with

from amfast._ext.matching.pair_cache import UndecidedError


cdef extern from "Python.h":
    PyObject* PyBytes_FromStringAndSize(const char*, Py_ssize_t) except NULL
    int _PyBytes_Resize(PyObject**, Py_ssize_t) except -1


cdef extern from *:
    void prefetch "__builtin_prefetch"(const void*) nogil


cdef enum:
    LINE_BYTES = 64  # of the processor's cache
    BLOCK_ROWS = 32  # rows whose memory is fetched in parallel
    FILTERED_ROWS = 256  # the same for a filter, which passes over most of them
    MATCH_EFFORT = 40  # for matching one value
    MUTE_EFFORT = 700  # for finding what mutes an alert, which may take a millisecond
    STATUS_EFFORT = 20  # for writing a status, which many alerts share
    COMPARISONS = 30000  # while a group is sorted
    WHOLE_GROUP = 1024  # alerts of a group that are shown in one portion, unless they have large labels


cdef inline uint32_t bring_text_near(Pair* pair) noexcept nogil:
    """Read the start of a pair and prefetch enough of the rest for the processor to continue by itself."""
    cdef uint32_t at = 0, size = min(pair.json_size, <uint32_t>(16 * LINE_BYTES))
    while at < size:
        at += LINE_BYTES
        prefetch(pair.bytes + min(at, size))
    return size


cdef int rule_out(uint8_t* passing, size_t first, size_t last, list tests) except -1:
    """Let the rows pass that no condition is known to refuse. The compiler does many of them in one instruction."""
    cdef Condition test
    cdef const uint8_t* verdicts
    cdef size_t id
    for id in range(first, last):
        passing[id] = True
    for test in tests:
        verdicts = test.of_rows.by_id
        for id in range(first, last):
            passing[id] &= verdicts[id] != NO
    return 0


def ask_rules_again(Table table not None, rows):
    cdef uint32_t id
    for id in rows:
        if id < table.rows_size:
            table.rows[id].rules_seen = 0


@cython.final
@cython.no_gc_clear  # __dealloc__ needs the table to release the rows of a group
cdef class Listing:
    """One listing under way."""

    def __cinit__(
        self, Places places, mutes, list tests, *, bint active, bint silenced, bint inhibited, takes_receivers, now_ns,
        list words=None, searches=None, acknowledged=None
    ):
        self.places = places
        self.table = places.table
        self.mutes = mutes
        self.searches = mutes if searches is None else searches
        self.unknown = set() if searches is None else searches.unknown
        self.tests = tests
        self.words = words or []
        self.tests_size = len(tests) + len(self.words)
        self.active, self.silenced, self.inhibited = active, silenced, inhibited
        self.acknowledged = silenced if acknowledged is None else acknowledged
        self.takes_receivers = takes_receivers
        self.now = instant_of(now_ns, 0)
        self.tag = self.table.seed
        self.statuses = {}
        self.receivers = {}
        self.muted_by = ()

    def __dealloc__(self):
        self._unpin()
        Py_XDECREF(self.portion)
        free(self.passing)

    # Writing

    cdef int _reserve(self, size_t more) except -1:
        """Make room for so many more bytes. The portion is written directly into the object that is returned."""
        cdef size_t room
        if self.size + more > self.room:
            room = (self.size + more) * 5 // 4
            if self.portion == NULL:
                self.portion = PyBytes_FromStringAndSize(NULL, room)
            else:
                _PyBytes_Resize(&self.portion, room)
            self.out = <uint8_t*>PyBytes_AS_STRING(<object>self.portion)
            self.room = room
        return 0

    cdef bytes _portion(self):
        cdef PyObject* portion = self.portion
        self.portion = NULL
        _PyBytes_Resize(&portion, self.size)
        written = <bytes>portion
        Py_XDECREF(portion)
        self.out = NULL
        self.size = self.room = 0
        return written

    cdef int _write(self, bytes text) except -1:
        if self.is_tagging:
            self.tag = (self.tag ^ <uint64_t>hash(text)) * self.table.factor
            return 0
        self._reserve(PyBytes_GET_SIZE(text))
        memcpy(self.out + self.size, PyBytes_AS_STRING(text), PyBytes_GET_SIZE(text))
        self.size += PyBytes_GET_SIZE(text)
        return 0

    cdef void _tag_alert(self, uint32_t id, bytes receivers, bytes status) noexcept:
        """Add an alert's row and its count of changes to the tag, and its times in case the row was reused."""
        cdef Row* row = &self.table.rows[id]
        cdef uint64_t words[3]
        words[0] = <uint64_t>id << 32 | row.changes
        words[1] = <uint64_t>hash(receivers)
        words[2] = <uint64_t>hash(status)
        self.tag = xxh64_with(<const uint8_t*>words, sizeof(words), self.tag, self.table.factor)
        self.tag = xxh64_with(
            <const uint8_t*>row, <uint8_t*>&row.labels - <uint8_t*>row, self.tag, self.table.factor
        )

    cdef int _write_alert(self, uint32_t id, bytes receivers, bytes status) except -1:
        cdef Row* row = &self.table.rows[id]
        cdef Form* form = &self.table.forms[row.current_form]
        cdef Pair** pairs = self.table.pool.pairs
        cdef size_t room = 512 + PyBytes_GET_SIZE(receivers) + PyBytes_GET_SIZE(status)
        cdef uint32_t i
        cdef uint8_t* at
        if self.is_tagging:
            self._tag_alert(id, receivers, status)
            return 0
        for i in range(form.notes_size):
            room += pairs[notes_of(form)[i]].json_size + 1
        for i in range(row.labels_size):
            room += pairs[row.labels[i]].json_size + 1
        if form.url != NOTHING:
            room += pairs[form.url].json_size
        self._reserve(room)
        at = self.out + self.size
        at = put(at, b'{"annotations":{', 16)
        at = put_pairs(at, pairs, notes_of(form), form.notes_size)
        at = put(at, b'},"endsAt":"', 12)
        at = write_ms(at, &row.ends, &self.ended)
        at = put(at, b'","fingerprint":"', 17)
        at = put_hex(at, row.fingerprint)
        at = put(at, b'","receivers":', 14)
        at = put(at, PyBytes_AS_STRING(receivers), PyBytes_GET_SIZE(receivers))
        at = put(at, b',"startsAt":"', 13)
        at = write_ms(at, &row.starts, &self.started)
        at = put(at, b'","status":', 11)
        at = put(at, PyBytes_AS_STRING(status), PyBytes_GET_SIZE(status))
        at = put(at, b',"updatedAt":"', 14)
        at = write_ms(at, &row.updated, &self.updated)
        at = put(at, b'",', 2)
        if form.url != NOTHING:
            at = put(at, <const char*>pairs[form.url].bytes, pairs[form.url].json_size)
            at = put(at, b",", 1)
        at = put(at, b'"labels":{', 10)
        at = put_pairs(at, pairs, row.labels, row.labels_size)
        at = put(at, b"}}", 2)
        self.size = at - self.out
        return 0

    cdef void _bring_near(self, const uint32_t* ids, uint32_t count) noexcept nogil:
        """Prefetch the data of several alerts, which is scattered in memory.

        Each alert is a chain of pointers, and each link is a cache miss. Walking many alerts in parallel overlaps those
        misses. Prefetch instructions are not enough: some processors drop them if the address is not in the TLB, and
        these seldom are.
        """
        cdef Pair** pairs = self.table.pool.pairs
        cdef uint64_t sum = 0
        cdef uint32_t i, j
        cdef Row* row
        cdef Form* form
        for i in range(count):
            row = &self.table.rows[ids[i]]
            sum += row.fingerprint + row.labels_size + row.rules_seen
        if self.is_tagging:
            self.touched = sum
            return
        for i in range(count):
            row = &self.table.rows[ids[i]]
            form = &self.table.forms[row.current_form]
            sum += row.labels[0] + form.notes_size + form.is_known
            prefetch(row.labels + row.labels_size)
            if row.place != NOTHING:
                sum += self.places.places[row.place].refs
        for i in range(count):
            row = &self.table.rows[ids[i]]
            form = &self.table.forms[row.current_form]
            for j in range(form.notes_size):
                prefetch(&pairs[notes_of(form)[j]])
            for j in range(row.labels_size):
                prefetch(&pairs[row.labels[j]])
        for i in range(count):
            row = &self.table.rows[ids[i]]
            form = &self.table.forms[row.current_form]
            for j in range(form.notes_size):
                prefetch(pairs[notes_of(form)[j]])
            for j in range(row.labels_size):
                prefetch(pairs[row.labels[j]])
                prefetch(<uint8_t*>pairs[row.labels[j]] + LINE_BYTES)
            if form.url != NOTHING:
                prefetch(pairs[form.url])
        for i in range(count):
            row = &self.table.rows[ids[i]]
            form = &self.table.forms[row.current_form]
            for j in range(form.notes_size):
                sum += bring_text_near(pairs[notes_of(form)[j]])
            for j in range(row.labels_size):
                sum += pairs[row.labels[j]].json_size
            if form.url != NOTHING:
                sum += bring_text_near(pairs[form.url])
        self.touched = sum

    # The current state of an alert

    cdef int _begin_portion(self) except -1:
        # The first portion also pays for cold caches.
        self.portion_bytes = PORTION_BYTES if self.has_begun else PORTION_BYTES // 2
        self._refresh()
        self._reserve(1 if self.is_tagging else PORTION_BYTES + PORTION_BYTES // 8)
        return 0

    cdef int _refresh(self) except -1:
        """Begin a step, and catch up with what may have changed since the last one."""
        cdef Condition test
        cdef TextSearch word
        for test in self.tests:
            verdicts_refresh(&test.verdicts, self.table.pool)
            verdicts_follow(&test.of_rows, self.table.rows_size, self.table.rows_reused, self.table.last_reused)
        for word in self.words:
            word.refresh(self.table.pool)
        self.effort = 0
        self.silences_version = self.mutes.refresh_silences()
        self.silences_everywhere = self.mutes.silences_everywhere
        self.rules_version = self.mutes.refresh_rules()
        self.rules_everywhere = self.mutes.rules_everywhere
        return 0

    cdef bint _look_through(self) except -1:
        """Apply the filter to the rows in memory order. Returns false if rows remain."""
        cdef uint32_t end = self.table.rows_size, last
        cdef void* grown
        if self.tests_size == 0 or (self.has_begun and not self.is_looking):
            return True
        if not self.is_looking:
            self.is_looking = True
            self.rows_reused = self.table.rows_reused
        last = min(end, self.passing_size + PORTION_EFFORT)
        grown = realloc(self.passing, last + 1)
        if grown == NULL:
            raise MemoryError
        self.passing = <uint8_t*>grown
        rule_out(self.passing, self.passing_size, last, self.tests)
        while self.passing_size < last and self.effort < PORTION_EFFORT:
            if self.passing_size % FILTERED_ROWS == 0:
                self._bring_labels_near(self.passing_size, min(last, self.passing_size + FILTERED_ROWS))
            if self.passing[self.passing_size]:
                self.passing[self.passing_size] = self._fulfils(self.passing_size)
            self.passing_size += 1
            self.effort += 1
        self.is_looking = self.passing_size < end
        return not self.is_looking

    cdef void _bring_labels_near(self, uint32_t first, uint32_t last) noexcept:
        """Prefetch the labels of several alerts that the filter has not ruled out."""
        cdef uint64_t sum = 0
        cdef uint32_t id
        cdef Row* row
        for id in range(first, min(last, self.table.rows_size)):
            row = &self.table.rows[id]
            if self.passing[id] and row.labels != NULL and row.labels_size:
                sum += row.labels[0] + row.labels[row.labels_size - 1]
        self.touched = sum

    cdef bint _fulfils(self, uint32_t id) except -1:
        """Apply the filter to an alert, whose row may have been freed since it was chosen."""
        cdef Row* row = &self.table.rows[id]
        cdef Condition test
        cdef TextSearch word
        cdef uint32_t cost_before
        cdef bint takes
        if id >= self.table.rows_size:
            return False
        for test in self.tests:
            if test.of_rows.by_id[id] == UNKNOWN and row.labels != NULL:
                cost_before = test.match_calls
                test.of_rows.by_id[id] = YES if test.takes(self.table.pool, row) else NO
                self.effort += (test.match_calls - cost_before) * MATCH_EFFORT
            if test.of_rows.by_id[id] != YES:
                return False
        if row.labels == NULL:
            return False
        for word in self.words:
            cost_before = word.effort
            takes = word.is_in_alert(self.table, row)
            self.effort += word.effort - cost_before
            if not takes:
                return False
        return True

    cdef inline bint _is_known(self, uint32_t id) noexcept:
        """Return whether the filter has been applied to the alert that now has this row."""
        return id < self.passing_size and self.rows_reused == self.table.rows_reused

    cdef bint _is_out(self, uint32_t id) noexcept:
        """Return whether the filter is already known to exclude a row."""
        return self._is_known(id) and not self.passing[id]

    cdef bint _passes(self, uint32_t id) except -1:
        """Return whether an alert passes the filter and is not resolved."""
        cdef Row* row
        if self.tests_size:
            if self._is_known(id):
                if not self.passing[id]:
                    return False
            else:
                try:
                    if not self._fulfils(id):
                        return False
                except UndecidedError:
                    if not self.has_begun:
                        raise
                    return False  # All alerts were looked at before the list began, so this one came too late for it.
        row = &self.table.rows[id]
        return is_unset(&row.ends) or not is_before(&row.ends, &self.now)

    cdef tuple _status(self, uint32_t id):
        """Give the status of an alert as JSON, whether the filter takes it, whether it is muted, and how.

        The result is None if a search has to be awaited first. The caller then ends its step and asks again.
        """
        cdef Row* row = &self.table.rows[id]
        if row.silences_seen != self.silences_version or row.rules_seen != self.rules_version:
            if not self._see_mutes(id):
                return None
            row = &self.table.rows[id]
            if self._is_unknown(id) and row.inhibited == NULL and (
                row.silenced == NULL or not self.mutes.active(<tuple>row.silenced)
            ):
                text = self.mutes.status_json((), (), self.muted_by, False)
                return text, bool(self.active), False, ACTIVE, None
        if self.last_status is not None and row.silenced == self.last_silenced and row.inhibited == self.last_inhibited:
            return self.last_status
        key = (<size_t>row.silenced, <size_t>row.inhibited)
        status = self.statuses.get(key)
        if status is None:
            silenced = () if row.silenced == NULL else self.mutes.active(<tuple>row.silenced)
            inhibited = () if row.inhibited == NULL else <tuple>row.inhibited
            # The tuples are kept alive, so that no other tuple gets the same address.
            referenced = (None if row.silenced == NULL else <tuple>row.silenced, inhibited)
            text = self.mutes.status_json(silenced, inhibited, self.muted_by)
            takes_silenced = self.silenced
            if silenced and self.acknowledged != self.silenced and self.mutes.are_acknowledgements(silenced):
                takes_silenced = self.acknowledged
            # The filter must allow each way in which the alert is muted, or allow active alerts if it is not muted.
            is_wanted = (self.active or silenced or inhibited) and (
                (takes_silenced or not silenced) and (self.inhibited or not inhibited)
            )
            if silenced:
                state = SILENCED
            else:
                state = INHIBITED if inhibited else ACTIVE
            status = self.statuses[key] = (text, bool(is_wanted), bool(silenced or inhibited), state, referenced)
            self.effort += STATUS_EFFORT
        self.last_status, self.last_silenced, self.last_inhibited = status, row.silenced, row.inhibited
        return status

    cdef bint _is_unknown(self, uint32_t id) except -1:
        """Whether the list has given up waiting for a search that concerns an alert."""
        return len(self.unknown) > 0 and self.table.key_of(id) in self.unknown

    cdef bint _is_candidate(self, everywhere, uint32_t id) except -1:
        """Whether an alert has to be asked about though none of its pairs is marked."""
        cdef Row* row = &self.table.rows[id]
        cdef CandidatePairs candidates
        cdef uint32_t calls_before
        cdef bint has_candidate
        if not isinstance(everywhere, CandidatePairs):
            return everywhere
        candidates = <CandidatePairs>everywhere
        calls_before = candidates.match_calls
        has_candidate = candidates.has_any(self.table.pool, row.labels, row.labels_size)
        self.effort += (candidates.match_calls - calls_before) * MATCH_EFFORT
        return has_candidate

    cdef bint _see_mutes(self, uint32_t id) except -1:
        """Find what mutes an alert. Returns false if that must be continued in the next portion."""
        cdef uint32_t marks = self.table.marks_of(id)
        cdef dict labels = None
        cdef Row* row = &self.table.rows[id]
        if row.silences_seen != self.silences_version:
            muter_ids = None
            if marks & SILENCE_ANCHOR or self._is_candidate(self.silences_everywhere, id):
                labels = self.table._texts(row.labels, row.labels_size)
                muter_ids = self.searches.matching(labels, self.table.key_of(id))
                if muter_ids is None:
                    return False
                self.effort += MUTE_EFFORT + STATUS_EFFORT * len(muter_ids)
            row = &self.table.rows[id]
            replace(&row.silenced, muter_ids)
            row.silences_seen = 0 if self._is_unknown(id) else self.silences_version
        if row.rules_seen != self.rules_version:
            muter_ids = None
            if not marks & NO_TARGET and (marks & TARGET_ANCHOR or self._is_candidate(self.rules_everywhere, id)):
                if labels is None:
                    labels = self.table._texts(row.labels, row.labels_size)
                if not marks & TARGET:
                    marks = TARGET if self.mutes.is_target(labels) else NO_TARGET
                    self.table.rows[id].marks |= marks
                if marks & TARGET:
                    row = &self.table.rows[id]
                    began_ns = max(total_ns(&row.starts), <object>row.episode.began_us * 1000)
                    muter_ids = self.searches.inhibiting(labels, self.table.key_of(id), id, began_ns)
                    if muter_ids is None:
                        return False
                self.effort += MUTE_EFFORT
            row = &self.table.rows[id]
            replace(&row.inhibited, muter_ids)
            row.rules_seen = 0 if self._is_unknown(id) else self.rules_version
        return True

    # The list of alerts

    def alerts(self):
        cdef Ordered* at
        cdef size_t position
        cdef uint32_t count, i
        cdef uint32_t block[BLOCK_ROWS]
        cdef uint32_t last_row
        cdef uint64_t last_fingerprint
        cdef bint is_first = not self.has_begun
        self._begin_portion()
        if not self._look_through():
            return b""
        self.table.sort_order()
        if is_first:
            self.has_begun = True
            self._write(b"[")
            position = 0
        else:
            position = self.table.first_behind(self.last_fingerprint, self.last_row)
        while position < self.table.sorted_size:
            if self.size >= self.portion_bytes or self.effort >= PORTION_EFFORT:
                return self._portion()
            count = 0
            last_row, last_fingerprint = self.last_row, self.last_fingerprint
            while position < self.table.sorted_size and count < BLOCK_ROWS and self.effort < PORTION_EFFORT:
                at = &self.table.order[position]
                self.last_row = at.row
                self.effort += 1
                position += 1
                if self._is_out(at.row) or not self.table.states[at.row] & STORED:
                    continue
                # A row that is known to pass is not read before it has been prefetched.
                if self.tests_size == 0 or self._is_known(at.row) or self._passes(at.row):
                    block[count] = at.row
                    count += 1
            self.last_fingerprint = self.table.rows[self.last_row].fingerprint
            self._bring_near(block, count)
            for i in range(count):
                # The next portion continues here.
                if i and (self.size >= self.portion_bytes or self.effort >= 2 * PORTION_EFFORT):
                    self.last_row, self.last_fingerprint = block[i - 1], self.table.rows[block[i - 1]].fingerprint
                    return self._portion()
                if not self._show_alert(block[i]):
                    if i:
                        last_row, last_fingerprint = block[i - 1], self.table.rows[block[i - 1]].fingerprint
                    self.last_row, self.last_fingerprint = last_row, last_fingerprint
                    return self._portion()
        self.is_done = True
        self._write(b"]\n")
        return self._portion()

    cdef bint _show_alert(self, uint32_t id) except -1:
        """Write an alert if the filter wants it. Returns false if that is not known yet."""
        cdef bytes receivers
        if not self._passes(id):
            return True
        receivers = self._receivers(self.table.rows[id].place)
        if receivers is None:
            return True
        status = self._status(id)
        if status is None:
            return False
        if status[1]:
            if self.has_item:
                self._write(b",")
            self.has_item = True
            self._write_alert(id, receivers, <bytes>status[0])
        return True

    cdef bytes _receivers(self, uint32_t place):
        """Return the receivers of a place as JSON, or None if none of them passes the filter."""
        cdef Place* at
        if place == NOTHING:
            if self.takes_receivers is None or self.takes_receivers(()):
                return b"[]"
            return None
        at = &self.places.places[place]
        if self.takes_receivers is None:
            return <bytes>at.receivers
        cached = self.receivers.get(place)
        if cached is None or cached[0] is not <object>at.names:
            names = <object>at.names
            receivers_json = <bytes>at.receivers if self.takes_receivers(names) else None
            cached = self.receivers[place] = (names, receivers_json)
        return cached[1]

    def count(self):
        cdef uint32_t id
        self._refresh()
        while self.counted_to < self.table.rows_size:
            if self.effort >= PORTION_EFFORT:
                return None
            id = self.counted_to
            if self.table.rows[id].labels != NULL and self.table.rows[id].groups and not self._count(id):
                return None
            self.counted_to += 1
            self.effort += 1
        return self.unmuted, self.muted, self.unprocessed

    def count_in(self, GroupRows group not None):
        self._refresh()
        if self.counted_to == 0:
            self.unmuted = self.muted = self.unprocessed = 0
        while self.counted_to < group.size:
            if self.effort >= PORTION_EFFORT:
                return None
            if not self._count(group.rows[self.counted_to]):
                return None
            self.counted_to += 1
            self.effort += 1
        self.counted_to = 0
        return self.unmuted, self.muted, self.unprocessed

    cdef bint _count(self, uint32_t id) except -1:
        """Count an alert. Returns false if it is not known yet what mutes it."""
        if self._is_active(id):
            status = self._status(id)
            if status is None:
                return False
            if status[2]:
                self.muted += 1
            elif self._is_unknown(id):
                self.unprocessed += 1
            else:
                self.unmuted += 1
        return True

    cdef bint _is_active(self, uint32_t id) noexcept:
        cdef Row* row = &self.table.rows[id]
        return is_unset(&row.ends) or is_before(&self.now, &row.ends)

    # The list of groups

    def set_groups(self, list groups):
        self.groups = groups

    def in_groups(self):
        cdef uint32_t last
        cdef GroupRows group
        self._begin_portion()
        if not self._look_through():
            return b""
        if not self.has_begun:
            self.has_begun = True
            self._write(b"[")
            self.group_at = 0
        while self.group_at < <uint32_t>len(self.groups):
            group = <GroupRows>self.groups[self.group_at]
            self._bring_groups_near()
            if self.shown == NULL and not self._open_group(group):
                return self._portion()
            while self.shown_at < self.shown_size:
                if self.size >= 4 * self.portion_bytes or self.effort >= PORTION_EFFORT:
                    self._pin()
                if self.group_pinned and (self.size >= self.portion_bytes or self.effort >= PORTION_EFFORT):
                    return self._portion()
                last = min(self.shown_size, self.shown_at + BLOCK_ROWS)
                if self.group_at >= self.near_to:
                    self._bring_near(self.shown + self.shown_at, last - self.shown_at)
                self.effort += last - self.shown_at
                while self.shown_at < last and self.size < 4 * self.portion_bytes and self.effort < PORTION_EFFORT:
                    if not self._show_group_alert(self.shown[self.shown_at]):
                        self._pin()
                        return self._portion()
                    self.shown_at += 1
            if self.group_open and not self._has_tail(group):
                return self._portion()
            self._close_group(group)
            if self.size >= self.portion_bytes or self.effort >= PORTION_EFFORT:
                break
        if self.group_at < <uint32_t>len(self.groups):
            return self._portion()
        self.is_done = True
        self._write(b"]\n")
        return self._portion()

    cdef int _bring_groups_near(self) except -1:
        """Prefetch the alerts of the next groups together, because most groups have few."""
        cdef uint32_t block[BLOCK_ROWS]
        cdef uint32_t count = 0, i
        cdef GroupRows group
        if self.group_at < self.near_to:
            return 0
        self.near_to = self.group_at
        while self.near_to < <uint32_t>len(self.groups):
            group = <GroupRows>self.groups[self.near_to]
            if count + group.size > BLOCK_ROWS:
                break
            for i in range(group.size):
                block[count] = group.rows[i]
                count += 1
            self.near_to += 1
        self._bring_near(block, count)
        return 0

    cdef bint _open_group(self, GroupRows group) except -1:
        """Take a snapshot of a group's rows. Returns false while they are still being sorted."""
        self.shown_size = self.shown_at = 0
        self.group_open = False
        if group.is_closed or (self.takes_receivers is not None and not self.takes_receivers((group.receiver,))):
            self.shown = <uint32_t*>malloc(1)
            if self.shown == NULL:
                raise MemoryError
            return True
        if not group.sort_some(COMPARISONS):
            return False
        muted_by = group.muted_by
        if muted_by is not self.muted_by and muted_by != self.muted_by:
            self.statuses.clear()
            self.last_status = None
            self.muted_by = muted_by
        self.shown = <uint32_t*>malloc((group.size + 1) * sizeof(uint32_t))
        if self.shown == NULL:
            raise MemoryError
        if group.size:
            memcpy(self.shown, group.rows, group.size * sizeof(uint32_t))
        self.shown_size = group.size
        if group.size > WHOLE_GROUP:
            self._pin()
        return True

    cdef bint _show_group_alert(self, uint32_t id) except -1:
        """Write an alert of a group if the filter wants it. Returns false if that is not known yet."""
        cdef bytes receivers
        if not self._passes(id):
            return True
        status = self._status(id)
        if status is None:
            return False
        if not status[1]:
            return True
        receivers = self._group_receivers(self.table.rows[id].place)
        if self.group_open:
            self._write(b",")
        else:
            if self.has_item:
                self._write(b",")
            self._write(b'{"alerts":[')
            self.group_open = True
            self.has_item = True
        self._write_alert(id, receivers, <bytes>status[0])
        return True

    cdef bint _has_tail(self, GroupRows group) except -1:
        """Prepare the JSON that follows a group's alerts. Returns false while that is unfinished."""
        if self.tail is None:
            if group.tail is not None and group.keeps_tail:
                return True
            tail = group.make_tail(group)
            if isinstance(tail, bytes):
                group.tail = tail
                return True
            self.tail = tail
        try:
            next(self.tail)
        except StopIteration as end:
            self.tail = None
            group.tail = end.value
            return True
        return False

    cdef int _close_group(self, GroupRows group) except -1:
        if self.group_open:
            self._write(b"],")
            self._write(group.tail)
        self._unpin()
        self.group_at += 1
        return 0

    cdef void _pin(self) noexcept:
        """Keep the rows of the current group alive until it has been written."""
        cdef uint32_t i
        if not self.group_pinned:
            self.group_pinned = True
            for i in range(self.shown_size):
                self.table.rows[self.shown[i]].refs += 1

    cdef void _unpin(self) noexcept:
        cdef uint32_t i
        if self.shown != NULL and self.group_pinned:
            for i in range(self.shown_size):
                self.table.rows[self.shown[i]].refs -= 1
                self.table.let_go(self.shown[i])
        free(self.shown)
        self.shown = NULL
        self.group_pinned = False

    cdef bytes _group_receivers(self, uint32_t place):
        """Return the names of the receivers that pass the filter as JSON, sorted and without duplicates."""
        if place == NOTHING:
            return b"[]"
        names = <tuple>self.places.places[place].names
        # Most groups have one receiver, which needs no sorting.
        if self.takes_receivers is None and PyTuple_GET_SIZE(names) == 1:
            return <bytes>self.places.places[place].receivers
        if names is self.last_names:
            return self.last_receivers
        receivers_json = self.receivers.get(names)
        if receivers_json is None:
            if self.takes_receivers is None:
                passing_names = names
            else:
                passing_names = [name for name in names if self.takes_receivers((name,))]
            receivers_json = self.receivers[names] = self.mutes.receivers_json(tuple(sorted(set(passing_names))))
        self.last_names, self.last_receivers = names, receivers_json
        return receivers_json


cdef inline int replace(PyObject** field, object muter_ids) except -1:
    """Replace a stored tuple. An empty tuple is stored as NULL."""
    cdef PyObject* old = field[0]
    if not muter_ids:
        field[0] = NULL
    else:
        Py_INCREF(muter_ids)
        field[0] = <PyObject*>muter_ids
    Py_XDECREF(old)
    return 0
