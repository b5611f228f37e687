# cython: freethreading_compatible=True
"""The table of alerts: rows by label set, the rules for merging reports, and the forms in which they were posted."""

cimport cython
from cpython.ref cimport Py_XDECREF
from libc.stdint cimport INT64_MAX, int64_t, uint8_t, uint32_t, uint64_t
from libc.stdlib cimport free, malloc, realloc
from libc.string cimport memcmp, memcpy, memset

from amfast._ext.alerts.episode cimport SET_ASIDE_MAX, begins_anew, end_micros, follow_report, micros, undo_cut
from amfast._ext.codec.instant cimport Instant, instant_of, is_before, is_unset, later, total_ns
from amfast._ext.containers.numbers cimport (
    is_roomy, numbers_empty, numbers_end, numbers_free, numbers_give, numbers_make_room, numbers_take,
)
from amfast._ext.alerts.pool cimport ALL_MARKS as POOL_ALL_MARKS
from amfast._ext.alerts.pool cimport NO_TARGET as POOL_NO_TARGET
from amfast._ext.alerts.pool cimport SILENCE_ANCHOR as POOL_SILENCE_ANCHOR
from amfast._ext.alerts.pool cimport SOURCE_ANCHOR as POOL_SOURCE_ANCHOR
from amfast._ext.alerts.pool cimport TARGET_ANCHOR as POOL_TARGET_ANCHOR
from amfast._ext.alerts.pool cimport Pair, Pool, free_pairs
from amfast._ext.alerts.recent cimport is_unrepeated_news
from amfast._ext.alerts.report_times cimport has_ended, is_stale, merge_times, moves_only_end, note_resolution, overlap
from amfast._ext.alerts.sorting cimport Fingerprinted, sort_into
from amfast._ext.containers.sections cimport section_of, sections_fit, sections_free, sections_init, sections_used
from amfast._ext.containers.slots cimport NOTHING, Slots, slots_add, slots_home, slots_next, slots_remove
from amfast._ext.codec.xxh64 cimport factor_of, xxh64_with

cdef enum:
    FORMS_MAX = 4  # for each row, since several senders may post the same alert with different bytes
    TAIL_MAX = 8192  # rows that wait to be sorted


cdef inline uint32_t tag_of(uint64_t hash) noexcept nogil:
    return <uint32_t>(hash ^ (hash >> 32))


SILENCE_ANCHOR = POOL_SILENCE_ANCHOR
SOURCE_ANCHOR = POOL_SOURCE_ANCHOR
TARGET_ANCHOR = POOL_TARGET_ANCHOR
ALL_MARKS = <uint32_t>POOL_ALL_MARKS


cdef class Router:
    cdef int take(self, Table table, uint32_t row) except -1:
        return 0

    cdef int fire_again(self, uint32_t row) except -1:
        return 0

    cdef int first_posted(self, uint32_t row) except -1:
        return 0

    cdef void leave(self, uint32_t place) noexcept:
        pass

    cdef bint has_waiting(self) noexcept:
        return False

    cdef int fit(self) except -1:
        return 0


cdef class Watcher:
    cdef bint admit(self, uint32_t row, Report* reported) noexcept:
        return True

    cdef int stored(self, uint32_t row) except -1:
        return 0

    cdef int reported(self, uint32_t row, Report* reported, Instant* ended, bint is_other_form, Instant* now) except -1:
        return 0

    cdef int moved(self, uint32_t row) except -1:
        return 0

    cdef int forgotten(self, uint32_t row) except -1:
        return 0

    cdef int fit(self) except -1:
        return 0


cdef class PairTest:
    cdef bint has_any(self, Pool pool, const uint32_t* pairs, uint32_t count) except -1:
        return True


@cython.final
@cython.no_gc_clear  # alerts release their rows when they are freed, also by the garbage collector
cdef class Table:
    def __cinit__(self, uint64_t seed=0):
        self.seed = seed
        self.factor = factor_of(seed)
        self.pool = Pool(seed)
        self.news = []
        self.crowded = []
        self.leaving = []
        self.posted = []
        self.recent = []
        self.set_aside = {}
        self.router = Router()
        self.watcher = Watcher()
        self.marks_version = 1
        self.ask_above_bytes = INT64_MAX
        self.forms_max = FORMS_MAX
        self.job = self.pool.name_number(b"job", 3)
        self.instance = self.pool.name_number(b"instance", 8)
        sections_init(&self.by_labels)
        sections_init(&self.by_bytes)

    def __dealloc__(self):
        cdef uint32_t i
        for i in range(self.rows_size):
            if self.rows[i].labels != NULL:
                Py_XDECREF(self.rows[i].silenced)
                Py_XDECREF(self.rows[i].inhibited)
                free(self.rows[i].labels)
        for i in range(self.forms_size):
            free_pairs(&self.forms[i].notes, self.forms[i].notes_size)
        free(self.states)
        numbers_free(&self.row_numbers, self.rows, sizeof(Row))
        numbers_free(&self.form_numbers, self.forms, sizeof(Form))
        sections_free(&self.by_labels)
        sections_free(&self.by_bytes)
        free(self.order)

    def __len__(self):
        return self.stored

    # Rows

    cdef uint32_t tag_of_pairs(self, const uint32_t* pairs, uint32_t size) noexcept:
        """Return the hash tag of a label set. The fingerprint is not used, because FNV collisions are easy to make."""
        return tag_of(xxh64_with(<const uint8_t*>pairs, size * sizeof(uint32_t), self.seed, self.factor))

    cdef uint32_t find_row(self, uint32_t tag, uint64_t fingerprint, const uint32_t* labels, uint32_t size) noexcept:
        """Return the row of a label set, or NOTHING. Label sets with the same fingerprint are kept apart.

        ``tag`` is :meth:`tag_of_pairs` of the labels.
        """
        cdef Slots* slots = section_of(&self.by_labels, tag)
        cdef uint32_t slot = slots_home(slots, tag), id
        cdef Row* row
        while slots.at[slot].id != NOTHING:
            if slots.at[slot].tag == tag:
                id = slots.at[slot].id
                row = &self.rows[id]
                if (
                    row.fingerprint == fingerprint
                    and row.labels_size == size
                    and memcmp(row.labels, labels, size * sizeof(uint32_t)) == 0
                ):
                    return id
            slot = slots_next(slots, slot)
        return NOTHING

    cdef uint32_t new_row(
        self, uint32_t tag, uint64_t fingerprint, uint32_t* labels, uint32_t size
    ) except? 0xFFFFFFFF:
        """Create a row without references. It takes over ``labels`` (malloc'ed) and the references to those pairs."""
        cdef uint32_t id = numbers_take(&self.row_numbers)
        cdef Row* row
        if id == NOTHING:
            self._resize_rows(self.rows_size + self.rows_size // 2 + 64)
            id = numbers_take(&self.row_numbers)
        row = &self.rows[id]
        memset(row, 0, sizeof(Row))
        self.states[id] = 0
        if id == self.rows_size:
            self.rows_size += 1
        else:
            self.last_reused[self.rows_reused % RECYCLED_KNOWN] = id
            self.rows_reused += 1
        slots_add(section_of(&self.by_labels, tag), tag, id)
        row.fingerprint = fingerprint
        row.labels = labels
        row.labels_size = size
        row.current_form = row.forms = row.place = NOTHING
        row.job = self.label(id, self.job)
        row.instance = self.label(id, self.instance)
        return id

    cdef int _resize_rows(self, uint32_t room) except -1:
        cdef void* grown
        if room > self.row_numbers.room:
            grown = realloc(self.states, room)
            if grown == NULL:
                raise MemoryError
            self.states = <uint8_t*>grown
        return numbers_make_room(&self.row_numbers, <void**>&self.rows, sizeof(Row), room)

    cdef void let_go(self, uint32_t id) noexcept:
        """Free a row that has no references left. While a body is being read, this is put off."""
        cdef Row* row = &self.rows[id]
        cdef uint32_t tag, i
        if self.states[id] & (STORED | ORDERED) or row.groups or row.refs:
            return
        if self.is_reading:
            self.leaving.append(id)
            return
        if self.freed is not None and row.place != NOTHING:
            self.freed.append(self.key_of(id))
        tag = self.tag_of_pairs(row.labels, row.labels_size)
        slots_remove(section_of(&self.by_labels, tag), tag, id)
        while row.forms != NOTHING:
            self._drop_form(row.forms)
        for i in range(row.labels_size):
            self.pool.drop(row.labels[i])
        if row.place != NOTHING:
            self.router.leave(row.place)
        Py_XDECREF(row.silenced)
        Py_XDECREF(row.inhibited)
        free(row.labels)
        row.labels = NULL
        numbers_give(&self.row_numbers, id)

    cdef uint32_t label(self, uint32_t id, uint32_t name) noexcept:
        """Return the pair that a row has for a label name, or NOTHING."""
        cdef Row* row = &self.rows[id]
        cdef uint32_t i
        for i in range(row.labels_size):
            if self.pool.pairs[row.labels[i]].name == name:
                return row.labels[i]
        return NOTHING

    cdef uint64_t key_of(self, uint32_t id) noexcept:
        """Return a keyed hash of the labels, for which senders cannot construct collisions."""
        cdef Row* row = &self.rows[id]
        cdef uint64_t key = self.seed
        cdef uint32_t i
        cdef Pair* pair
        for i in range(row.labels_size):
            pair = self.pool.pairs[row.labels[i]]
            key ^= self.pool.names[pair.name].hash
            key = xxh64_with(pair.bytes + pair.value_at, pair.value_size, key, self.factor)
        return key

    cdef int _store(self, uint32_t id) except -1:
        if not self.states[id] & ORDERED:
            if self.order_size == self.order_room:
                self._resize_order(self.order_size + self.order_size // 2 + 64)
            self.order[self.order_size].high = <uint32_t>(self.rows[id].fingerprint >> 32)
            self.order[self.order_size].row = id
            self.order_size += 1
        self.states[id] = (self.states[id] & ~<int>KNOWN_TO_FIRE) | STORED | ORDERED
        self.stored += 1
        if self.set_aside and (episode := self.set_aside.pop(self.rows[id].fingerprint, None)):
            self.rows[id].episode.began_us, self.rows[id].episode.until_us, _ = episode
        self.watcher.stored(id)
        if self.order_size - self.sorted_size > TAIL_MAX:
            self.sort_order()
        return 0

    cdef int _resize_order(self, size_t room) except -1:
        cdef void* moved = realloc(self.order, room * sizeof(Ordered))
        if moved == NULL:
            raise MemoryError
        self.order = <Ordered*>moved
        self.order_room = room
        return 0

    # Reports

    cdef int report(self, uint32_t id, uint32_t form, Report* reported, Instant* now) except -1:
        """Merge a new report into a row, or replace the row's times with it. Returns 1 if the report is dropped.

        The report counts as the newest even if the clock was set back, or a resolution would be ignored for that long.
        The row takes over a form that is not remembered, which is freed if the report is dropped.
        """
        cdef Row* row = &self.rows[id]
        cdef bint is_stored = (self.states[id] & STORED) != 0, is_restored = (self.states[id] & RESTORED) != 0
        cdef bint is_anew, was_known, was_timeout = self.states[id] & TIMEOUT
        cdef Instant ended = row.ends
        cdef int64_t repeat_s
        cdef StoredAlert held
        if not self.watcher.admit(id, reported) if self.watcher.is_copying else is_stale(self, id, form, reported, now):
            self._drop_unless_current(id, form)
            return 0
        if self.parsed_bytes > self.ask_above_bytes and (not is_stored or form != row.current_form):
            held = self.look_at(id)  # keeps the row alive during the callback
            if not self.has_room(id, form, &reported.ends):
                self._drop_unless_current(id, form)
                if not is_stored:
                    return 1
                form = self.rows[id].current_form  # The alert takes the new times, and keeps its annotations.
        if not is_stored:
            self._store(id)
        row = &self.rows[id]
        is_anew = is_restored and begins_anew(&row.episode, &reported.starts, &reported.ends, now, self.quiet_us)
        cdef bint may_merge = is_stored and not (self.watcher.is_copying or is_anew)
        if may_merge and overlap(row, reported):
            merge_times(row, reported, now, was_timeout)
        elif may_merge and moves_only_end(row, reported, now):
            row.ends = reported.ends
        else:  # What inhibits an alert depends on when it began.
            row.rules_seen = 0 if is_before(&row.starts, &reported.starts) else row.rules_seen
            row.starts, row.ends = reported.starts, reported.ends
        self._set_timeout(id, reported.is_timeout)
        undo_cut(&row.episode, &reported.starts, &reported.ends, &ended if is_stored and not is_restored else now, now)
        follow_report(&row.episode, &row.starts, &row.ends, now, self.states[id] & RESTORED, self.quiet_us)
        self.states[id] &= ~<int>RESTORED
        row.changes += 1
        if is_stored and self.on_shortened is not None and is_before(&row.ends, &ended):
            self.on_shortened(self.look_at(id))
            row = &self.rows[id]
        if is_stored and not self.states[id] & NOTED and has_ended(row, now):
            self._note_if_short(id, &ended, now)
            row = &self.rows[id]
        row.updated = now[0]
        # The history has to scan if it is wrong about whether the alert fires, or if the end has moved back.
        if ((self.states[id] & NOTED) != 0) == has_ended(row, now) or is_unset(&ended) or is_before(&row.ends, &ended):
            self.turns += 1
        cdef Instant* old_end = &ended if is_stored else NULL
        self.watcher.reported(id, reported, old_end, form != row.current_form, now)
        note_resolution(&self.rows[id], reported, now)
        self._set_form(id, form)
        self.router.take(self, id)
        if is_stored and not is_unset(&ended) and not is_before(now, &ended) and not has_ended(&self.rows[id], now):
            self.router.fire_again(id)
        row = &self.rows[id]
        # Compare with what inhibition was last told, not with the old end: the clock may have been wrong then.
        was_known = (self.states[id] & KNOWN_TO_FIRE) != 0
        if was_known == has_ended(row, now) or (was_known and is_before(&row.ends, &ended)):
            self._set_known(id, not has_ended(row, now))
            if self.all_are_sources or self.marks_of(id) & POOL_SOURCE_ANCHOR:
                self.news.append(self.look_at(id))
        if self.on_heard is not None and not self.states[id] & HEARD and not self.watcher.is_copying:
            self.states[id] |= HEARD
            self.on_heard(self.look_at(id))
        if self.keeps_posted:
            self.posted.append((not is_stored, self.fields(id)))
        if len(self.recent) < self.recent_max and not self.watcher.is_copying:
            repeat_s = self.repeated_within_s if has_generator_url(self.pool, &self.forms[row.current_form]) else 0
            if is_unrepeated_news(old_end, was_timeout, &row.ends, reported.is_timeout, now, repeat_s):
                self.recent.append(self.look_at(id))
        return 0

    cdef void _set_timeout(self, uint32_t id, bint is_timeout) noexcept:
        self.states[id] = (self.states[id] & ~<int>TIMEOUT) | (TIMEOUT if is_timeout else 0)

    cdef void _set_known(self, uint32_t id, bint is_known) noexcept:
        self.states[id] = (self.states[id] & ~<int>KNOWN_TO_FIRE) | (KNOWN_TO_FIRE if is_known else 0)

    cdef bint has_room(self, uint32_t id, uint32_t form, Instant* ends) except -1:
        """Ask whether a row may be stored with a form. The caller has to keep the row alive."""
        cdef Row* row = &self.rows[id]
        cdef int64_t size = text_size(self.pool, row, &self.forms[form])
        if not self.states[id] & STORED:
            return self.make_room(self.look_at(id), ROW_BYTES + size, total_ns(ends))
        size -= text_size(self.pool, row, &self.forms[row.current_form])
        return self.may_grow(self.look_at(id), size)

    cdef int _set_form(self, uint32_t id, uint32_t form) except -1:
        """Make the annotations and the URL of ``form`` the row's current ones."""
        cdef uint32_t old_form = self.rows[id].current_form
        self.rows[id].current_form = form
        if old_form != NOTHING and old_form != form and not self.forms[old_form].is_known:
            self._drop_form(old_form)
        return 0

    cdef void _drop_unless_current(self, uint32_t id, uint32_t form) noexcept:
        if not self.forms[form].is_known and self.rows[id].current_form != form:
            self._drop_form(form)
        self.let_go(id)

    # Forms

    cdef uint32_t find_form(self, uint64_t hash) noexcept:
        """Return the form whose bytes have this hash, or NOTHING."""
        cdef uint32_t tag = tag_of(hash)
        cdef Slots* slots = section_of(&self.by_bytes, tag)
        cdef uint32_t slot = slots_home(slots, tag)
        while slots.at[slot].id != NOTHING:
            if slots.at[slot].tag == tag and self.forms[slots.at[slot].id].hash == hash:
                return slots.at[slot].id
            slot = slots_next(slots, slot)
        return NOTHING

    cdef uint32_t new_form(self, uint32_t id) except? 0xFFFFFFFF:
        """Add an empty form to a row."""
        cdef uint32_t number = numbers_take(&self.form_numbers)
        cdef Form* form
        if number == NOTHING:
            self._resize_forms(self.forms_size + self.forms_size // 2 + 64)
            number = numbers_take(&self.form_numbers)
        self.forms_size = max(self.forms_size, number + 1)
        form = &self.forms[number]
        memset(form, 0, sizeof(Form))
        form.row = id
        form.url = form.following = NOTHING
        form.sibling = self.rows[id].forms
        self.rows[id].forms = number
        return number

    cdef int _resize_forms(self, uint32_t room) except -1:
        return numbers_make_room(&self.form_numbers, <void**>&self.forms, sizeof(Form), room)

    cdef int remember_form(self, uint32_t number) except -1:
        """Index a form, so that :meth:`find_form` finds it."""
        cdef Form* form = &self.forms[number]
        cdef uint32_t sibling = form.sibling
        cdef int count = 1
        slots_add(section_of(&self.by_bytes, tag_of(form.hash)), tag_of(form.hash), number)
        form.is_known = True
        if self.states[form.row] & CROWDED:  # a body may contain one alert in any number of forms
            return 0
        while sibling != NOTHING:
            count += 1
            sibling = self.forms[sibling].sibling
        if count > self.forms_max:
            self.crowded.append(self.look_at(form.row))
            self.states[form.row] |= CROWDED
        return 0

    cdef int end_body(self) except -1:
        """Free what had to stay while ``is_reading`` was set."""
        cdef uint32_t id
        self.is_reading = False
        leaving, self.leaving = self.leaving, []
        for id in leaving:
            if self.rows[id].labels != NULL:  # or it is in the list twice
                self.let_go(id)
        if self.crowded:
            self._trim()
        return 0

    cdef int _trim(self) except -1:
        """Forget the oldest forms of rows that have too many."""
        cdef StoredAlert alert
        cdef uint32_t sibling, next
        cdef int count
        crowded, self.crowded = self.crowded, []
        for alert in crowded:
            count = 0
            self.states[alert.row] &= ~<int>CROWDED
            sibling = self.rows[alert.row].forms
            while sibling != NOTHING:
                next = self.forms[sibling].sibling
                count += 1
                if count > self.forms_max and sibling != self.rows[alert.row].current_form:
                    self._drop_form(sibling)
                sibling = next
        return 0

    cdef void _drop_form(self, uint32_t number) noexcept:
        cdef Form* form = &self.forms[number]
        cdef uint32_t* notes = notes_of(form)
        cdef uint32_t* link = &self.rows[form.row].forms
        cdef uint32_t i
        while link[0] != number:
            link = &self.forms[link[0]].sibling
        link[0] = form.sibling
        if form.is_known:
            slots_remove(section_of(&self.by_bytes, tag_of(form.hash)), tag_of(form.hash), number)
        for i in range(form.notes_size):
            self.pool.drop(notes[i])
        free_pairs(&form.notes, form.notes_size)
        if form.url != NOTHING:
            self.pool.drop(form.url)
        form.notes_size = 0
        form.is_known = False  # other forms may still predict it as their successor
        form.row = NOTHING
        numbers_give(&self.form_numbers, number)

    # The order by fingerprint

    cdef int sort_order(self) except -1:
        """Update the order: sort the rows that were added since, then merge them in from the end."""
        cdef size_t tail = self.order_size - self.sorted_size, at = self.order_size
        cdef size_t left = self.sorted_size, right
        cdef Ordered* order = self.order
        cdef Fingerprinted* new
        if tail == 0:
            return 0
        new = <Fingerprinted*>malloc(2 * tail * sizeof(Fingerprinted))
        if new == NULL:
            raise MemoryError
        for right in range(tail):
            new[tail + right].row = order[left + right].row
            new[tail + right].fingerprint = self.rows[order[left + right].row].fingerprint
        sort_into(new, new + tail, tail)
        right = tail
        while right > 0:
            at -= 1
            if left > 0 and self._is_behind(&order[left - 1], new[right - 1].fingerprint, new[right - 1].row):
                left -= 1
                order[at] = order[left]
            else:
                right -= 1
                order[at].high, order[at].row = <uint32_t>(new[right].fingerprint >> 32), new[right].row
        free(new)
        self.sorted_size = self.order_size
        return 0

    cdef size_t first_behind(self, uint64_t fingerprint, uint32_t row) noexcept:
        """Return the first position in the sorted order that comes after a fingerprint and row."""
        cdef size_t low = 0, high = self.sorted_size, middle
        while low < high:
            middle = (low + high) // 2
            if self._is_behind(&self.order[middle], fingerprint, row):
                high = middle
            else:
                low = middle + 1
        return low

    cdef inline bint _is_behind(self, Ordered* at, uint64_t fingerprint, uint32_t row) noexcept:
        cdef uint32_t high = <uint32_t>(fingerprint >> 32)
        cdef uint64_t row_fingerprint
        if at.high != high:
            return at.high > high
        row_fingerprint = self.rows[at.row].fingerprint
        return row_fingerprint > fingerprint or (row_fingerprint == fingerprint and at.row > row)

    # Forgetting

    def collect(self, at_ns, uint32_t start, uint32_t count, *, bint only_idle=False):
        cdef Instant at = instant_of(at_ns, 0)
        cdef uint32_t id, end = min(self.rows_size, start + count), removed = 0
        cdef Row* row
        for id in range(start, end):
            row = &self.rows[id]
            if not self.states[id] & STORED or not has_ended(row, &at):
                continue
            if row.groups == 0 and (not only_idle or is_before(&row.updated, &at)):
                if max(row.episode.until_us, micros(&row.ends)) + self.quiet_us <= micros(&at):
                    row.episode.began_us = 0  # It has ended, and need not be set aside.
                self._forget(id)
                removed += 1
        if end < self.rows_size:
            return end, removed
        self._compact()
        return 0, removed

    cdef int _note_if_short(self, uint32_t id, Instant* ended, Instant* now) except -1:
        """Keep an alert for the history that has fired until this report. A flush may have notified it."""
        cdef bint has_fired = is_unset(ended) or is_before(now, ended)
        if has_fired and self.short_firings is not None and len(self.short_firings) < SHORT_FIRINGS_MAX:
            self.short_firings.setdefault(id, (self.look_at(id), micros(&self.rows[id].updated) * 1000))
        return 0

    cdef int _forget(self, uint32_t id) except -1:
        self.states[id] &= ~<int>STORED
        self.stored -= 1
        if self.rows[id].episode.began_us and len(self.set_aside) < SET_ASIDE_MAX:
            self.set_aside[self.rows[id].fingerprint] = self.episode_of(id)
        self.watcher.forgotten(id)
        self.states[id] &= ~<int>HEARD
        if self.on_forgotten is not None:
            self.on_forgotten(self.look_at(id))
        return 0

    def clock_set(self, int64_t step_ns, uint32_t start, uint32_t count):
        cdef uint32_t id, end = min(self.rows_size, start + count)
        self.turns += 1
        for id in range(start, end):
            if self.states[id] & STORED:
                self.watcher.moved(id)
                self.rows[id].resolved_us = 0  # By a clock that was ahead, reports of firing were resolutions.
                if self.rows[id].episode.began_us:
                    self.rows[id].episode.began_us += step_ns // 1000
                    self.rows[id].episode.until_us += step_ns // 1000
            if self.rows[id].labels != NULL and self.states[id] & TIMEOUT:
                self.rows[id].ends = later(&self.rows[id].ends, step_ns)
                if step_ns < 0 and self.states[id] & STORED and self.on_shortened is not None:
                    self.on_shortened(self.look_at(id))
        return end if end < self.rows_size else 0

    def sweep(self, uint32_t start, uint32_t count):
        cdef uint32_t id, end = min(self.rows_size, start + count)
        for id in range(start, end):
            if self.rows[id].labels != NULL:
                self.let_go(id)
        return end if end < self.rows_size else 0

    cdef int _compact(self) except -1:
        """Remove rows that are no longer stored from the order. :meth:`sweep` frees them."""
        cdef size_t position, kept_count = 0, sorted_size = 0
        cdef uint32_t id
        for position in range(self.order_size):
            id = self.order[position].row
            if self.states[id] & STORED:
                self.order[kept_count] = self.order[position]
                kept_count += 1
                if position < self.sorted_size:
                    sorted_size += 1
            else:
                self.states[id] &= ~<int>ORDERED
        self.order_size = kept_count
        self.sorted_size = sorted_size
        return 0

    def fit(self):
        """An array can be cut only behind its last used record, so new records take the lowest free numbers."""
        cdef uint32_t end = numbers_end(&self.row_numbers)
        if is_roomy(self.row_numbers.room, end):
            self.rows_size = end
            self.rows_reused += RECYCLED_KNOWN + 1  # any of the numbers that are cut off may be reused later
            self._resize_rows(end + end // 2 + 64)
        numbers_empty(&self.row_numbers, self.rows, sizeof(Row))
        yield
        end = numbers_end(&self.form_numbers)
        if is_roomy(self.form_numbers.room, end):
            self.forms_size = end
            self._resize_forms(end + end // 2 + 64)
        numbers_empty(&self.form_numbers, self.forms, sizeof(Form))
        yield
        if is_roomy(self.order_room, self.order_size):
            self._resize_order(self.order_size + self.order_size // 2 + 64)
        sections_fit(&self.by_labels)
        sections_fit(&self.by_bytes)
        yield
        self.pool.fit()
        self.router.fit()
        self.watcher.fit()

    @property
    def held(self):
        return sections_used(&self.by_labels)

    # Marks

    cdef uint32_t marks_of(self, uint32_t id) noexcept:
        cdef Row* row = &self.rows[id]
        cdef uint32_t i
        if row.marks_seen != self.marks_version:
            row.marks = 0
            for i in range(row.labels_size):
                row.marks |= self.pool.pairs[row.labels[i]].marks
            row.marks_seen = self.marks_version
        return row.marks

    cdef bint has_mark(self, uint32_t id, uint32_t marks) except -1:
        """Return whether a pair of a row has one of the marks, or the ``PairTest`` of such a mark needs it."""
        cdef Row* row = &self.rows[id]
        if self.marks_of(id) & POOL_NO_TARGET:
            marks &= ~<uint32_t>POOL_TARGET_ANCHOR
        if row.marks & marks:
            return True
        if marks & POOL_SILENCE_ANCHOR and self.silence_pairs is not None:
            if self.silence_pairs.has_any(self.pool, row.labels, row.labels_size):
                return True
        if marks & POOL_TARGET_ANCHOR and self.target_pairs is not None:
            return self.target_pairs.has_any(self.pool, row.labels, row.labels_size)
        return False

    def watch(self, uint32_t mark, added, removed):
        cdef uint32_t id
        for name, value in added:
            id = self.pool.intern_text(name, value)
            self.pool.pairs[id].marks |= mark
        for name, value in removed:
            id = self.pool.intern_text(name, value)
            self.pool.pairs[id].marks &= ~mark
            self.pool.drop(id)
            self.pool.drop(id)
        self.marks_version += 1

    def sources(self, uint32_t start, uint32_t count):
        cdef uint32_t id, end = min(self.rows_size, start + count)
        cdef list alerts = []
        for id in range(start, end):
            if self.states[id] & STORED and (self.all_are_sources or self.marks_of(id) & POOL_SOURCE_ANCHOR):
                alerts.append(self.look_at(id))
        cdef uint32_t next_start = end if end < self.rows_size else 0
        return next_start, alerts

    def having(self, list pairs, uint32_t start, uint32_t count):
        cdef uint32_t id, end = min(self.rows_size, start + count)
        cdef list required_pairs = [], alerts = []
        try:
            for name, value in pairs:
                required_pairs.append(self.pool.intern_text(name, value))
            for id in range(start, end):
                if self.states[id] & STORED and has_all(&self.rows[id], required_pairs):
                    alerts.append(self.look_at(id))
        finally:
            for pair in required_pairs:
                self.pool.drop(pair)
        cdef uint32_t next_start = end if end < self.rows_size else 0
        return next_start, alerts

    # For Python

    cdef StoredAlert look_at(self, uint32_t id):
        cdef StoredAlert alert = StoredAlert.__new__(StoredAlert)
        alert.table = self
        alert.row = id
        self.rows[id].refs += 1
        return alert

    cdef dict _texts(self, const uint32_t* pairs, uint32_t size):
        cdef dict texts = {}
        cdef uint32_t i
        for i in range(size):
            texts[self.pool.name_texts[self.pool.pairs[pairs[i]].name]] = self.pool.value_text(pairs[i])
        return texts

    cdef tuple episode_of(self, uint32_t id):
        """Return a row's episode as ``set_aside`` keeps it. A restored alert counts as firing until its end."""
        cdef Row* row = &self.rows[id]
        cdef int64_t lease_end_us = end_micros(&row.ends) if self.states[id] & RESTORED else 0
        cdef int64_t until_us = max(row.episode.until_us, lease_end_us)
        return row.episode.began_us, until_us, has_ended(row, &row.updated)

    cdef tuple fields(self, uint32_t id):
        """Return the labels, annotations, start, end, update and URL of an alert, and whether its end is a timeout."""
        cdef Row* row = &self.rows[id]
        cdef Form* form = &self.forms[row.current_form]
        return (
            self._texts(row.labels, row.labels_size),
            self._texts(notes_of(form), form.notes_size),
            (total_ns(&row.starts), row.starts.offset_s),
            (total_ns(&row.ends), row.ends.offset_s),
            (total_ns(&row.updated), row.updated.offset_s),
            "" if form.url == NOTHING else self.pool.value_text(form.url),
            bool(self.states[id] & TIMEOUT),
        )

    def __iter__(self):
        self.sort_order()
        return iter([
            self.look_at(self.order[i].row) for i in range(self.order_size) if self.states[self.order[i].row] & STORED
        ])

    def take_news(self):
        news, self.news = self.news, []
        return news

    def take_posted(self):
        posted, self.posted = self.posted, []
        return posted


@cython.final
@cython.no_gc
cdef class StoredAlert:
    def __dealloc__(self):
        if self.table is not None:
            self.table.rows[self.row].refs -= 1
            self.table.let_go(self.row)

    @property
    def fingerprint(self):
        return self.table.rows[self.row].fingerprint

    @property
    def key(self):
        return self.table.key_of(self.row)

    @property
    def labels(self):
        return self.table._texts(self.table.rows[self.row].labels, self.table.rows[self.row].labels_size)

    def fields(self):
        return self.table.fields(self.row)

    @property
    def starts_at_ns(self):
        return total_ns(&self.table.rows[self.row].starts)

    @property
    def ends_at_ns(self):
        return total_ns(&self.table.rows[self.row].ends)

    @property
    def updated_at_ns(self):
        return total_ns(&self.table.rows[self.row].updated)

    @property
    def lent_s(self):
        return self.table.rows[self.row].lent_s

    @property
    def episode_began_ns(self):
        return self.table.rows[self.row].episode.began_us * 1000

    @property
    def is_restored(self):
        return (self.table.states[self.row] & RESTORED) != 0

    @property
    def may_inhibit(self):
        cdef Table table = self.table
        cdef Row* row = &table.rows[self.row]
        if table.marks_of(self.row) & POOL_SOURCE_ANCHOR:
            return True
        if table.source_pairs is None:
            return table.all_are_sources
        return table.source_pairs.has_any(table.pool, row.labels, row.labels_size)

    def forget(self):
        if self.table.states[self.row] & STORED:
            self.table._forget(self.row)

    def hear_again(self):
        self.table.states[self.row] &= ~<int>HEARD

    def report_again(self):
        self.table._set_known(self.row, False)
