# cython: freethreading_compatible=True
"""Follows the reports of a table: their times, a log of the changes, a digest, and the alerts that are about to end."""

cimport cython
from libc.stdint cimport INT64_MAX, UINT16_MAX, int64_t, uint8_t, uint16_t, uint32_t, uint64_t
from libc.stdlib cimport free, malloc, realloc
from libc.string cimport memset

from amfast._ext.alerts.pool cimport Pair
from amfast._ext.alerts.report_times cimport is_known_resolution
from amfast._ext.alerts.table cimport RESTORED, TIMEOUT, Form, Row, StoredAlert, has_generator_url, notes_of
from amfast._ext.codec.instant cimport is_before, near_instant
from amfast._ext.codec.protobuf cimport append
from amfast._ext.codec.xxh64 cimport avalanche, xxh64
from amfast._ext.containers.numbers cimport numbers_empty, numbers_free, numbers_give, numbers_make_room, numbers_take
from amfast._ext.containers.sections cimport section_of, sections_fit, sections_free, sections_init
from amfast._ext.containers.slots cimport NOTHING, Slots, slots_add, slots_home, slots_next, slots_remove
from amfast._ext.sharing.records cimport COLLECTED, PENDING, RECORD_BYTES_MAX, RELATIVE, put_record

cdef extern from *:
    """
    #define amf_highest_bit(number) (1LL << (63 - __builtin_clzll(number)))
    """
    int64_t highest_bit "amf_highest_bit" (int64_t number) nogil

cdef enum:
    BLOCK = 256  # entries
    LOG_SIZE = 1 << 18
    # An entry without a row is kept at least for a day, or for a quarter of an hour if there are more than FEW.
    REMEMBERED_FEW = 50000
    REMEMBERED_MAX = 1000000

cdef int64_t HOUR_US = 3600000000
# Prometheus moves an end by a minute or two at a time. A longer step may be the last that anybody makes.
cdef int64_t PROLONGED_US = HOUR_US // 12
cdef int64_t LONG_AGO_US = 100000 * HOUR_US


cdef inline uint64_t hash_pairs(Pair** pairs, const uint32_t* ids, uint32_t size, uint64_t state) noexcept nogil:
    cdef uint32_t i
    for i in range(size):
        state = xxh64(pairs[ids[i]].bytes, pairs[ids[i]].json_size, state)
    return state


cdef inline void keep_for(Entry* entry, int64_t us) noexcept nogil:
    entry.keep_h = <uint16_t>min(max(us // HOUR_US + (us > HOUR_US // 4), <int64_t>entry.keep_h), <int64_t>UINT16_MAX)


@cython.final
@cython.no_gc_clear  # the table calls its watcher for as long as it lives
cdef class Reports(Watcher):
    def __cinit__(self, Table table not None):
        self.table = table
        self.due_us = INT64_MAX
        sections_init(&self.by_key)
        self.log = <uint32_t*>malloc(LOG_SIZE * sizeof(uint32_t))
        if self.log == NULL:
            raise MemoryError

    def __dealloc__(self):
        numbers_free(&self.numbers, self.entries, sizeof(Entry))
        sections_free(&self.by_key)
        free(self.blocks)
        free(self.log)

    cdef int set_time(self, int64_t now_us, int64_t now_ns) except -1:
        self.now_us = now_us
        self.now = near_instant(now_ns, 0)
        return 0

    # Entries

    cdef int64_t key_of(self, uint32_t row) noexcept:
        cdef Row* alert = &self.table.rows[row]
        return <int64_t>hash_pairs(self.table.pool.pairs, alert.labels, alert.labels_size, 0)

    cdef uint32_t tag_of(self, int64_t key) noexcept:
        """Mix a key with the table's secret, so that nobody can choose keys that crowd the index."""
        return <uint32_t>avalanche((<uint64_t>key ^ self.table.seed) * self.table.factor)

    cdef uint32_t find(self, int64_t key) noexcept:
        cdef uint32_t tag = self.tag_of(key)
        cdef Slots* slots = section_of(&self.by_key, tag)
        cdef uint32_t slot = slots_home(slots, tag)
        while slots.at[slot].id != NOTHING:
            if slots.at[slot].tag == tag and self.entries[slots.at[slot].id].key == key:
                return slots.at[slot].id
            slot = slots_next(slots, slot)
        return NOTHING

    cdef uint32_t add(self, int64_t key) except? 0xFFFFFFFF:
        """Add an entry without a row."""
        cdef uint32_t number = numbers_take(&self.numbers), tag = self.tag_of(key)
        cdef Entry* entry
        if number == NOTHING:
            self._resize((self.size + self.size // 2) // BLOCK * BLOCK + BLOCK)
            number = numbers_take(&self.numbers)
        self.size = max(self.size, number + 1)
        slots_add(section_of(&self.by_key, tag), tag, number)
        entry = &self.entries[number]
        memset(entry, 0, sizeof(Entry))
        entry.key = key
        entry.row = NOTHING
        entry.flags = USED
        entry.reported_us = entry.shortened_us = NEVER
        entry.due_us = INT64_MAX
        self.remembered += 1
        return number

    cdef int _resize(self, uint32_t room) except -1:
        cdef uint32_t block
        cdef void* grown = realloc(self.blocks, room // BLOCK * sizeof(int64_t))
        if grown == NULL:
            raise MemoryError
        self.blocks = <int64_t*>grown
        for block in range(self.numbers.room // BLOCK, room // BLOCK):
            self.blocks[block] = INT64_MAX
        return numbers_make_room(&self.numbers, <void**>&self.entries, sizeof(Entry), room)

    cdef void _remove(self, uint32_t number) noexcept:
        cdef uint32_t tag = self.tag_of(self.entries[number].key)
        slots_remove(section_of(&self.by_key, tag), tag, number)
        self.entries[number].flags = 0
        self.remembered -= 1
        numbers_give(&self.numbers, number)

    cdef int remember(self, Copy* copy) except -1:
        """Add an entry for the resolution of an alert that this node does not have."""
        cdef uint32_t number = self.add(copy.key)
        cdef Entry* entry = &self.entries[number]
        entry.reported_us, entry.shortened_us = copy.reported_us, copy.shortened_us
        entry.shortenings, entry.keep_h = copy.shortenings, copy.keep_h
        entry.ended_us = total_us(&copy.report.ends)
        return self.keep_or_remove(number)

    cdef int64_t shortened_of(self, Entry* entry) noexcept:
        """Return when an alert was last shortened. If that was before the start, only the wall clock can tell."""
        if entry.shortened_us != NEVER or not entry.saved_us:
            return entry.shortened_us
        return self.now_us - max(total_us(&self.now) - entry.saved_us, 1)

    cdef int keep_or_remove(self, uint32_t number) except -1:
        """Keep an entry without a row for as long as some node may have a copy from before the alert was shortened."""
        cdef Entry* entry = &self.entries[number]
        cdef int64_t least_us = 24 * HOUR_US if self.remembered <= REMEMBERED_FEW else HOUR_US // 4
        cdef int64_t until_us = self.shortened_of(entry) + max(entry.keep_h * HOUR_US + HOUR_US // 4, least_us)
        if until_us <= self.now_us or self.remembered > REMEMBERED_MAX:
            self._remove(number)
            return 0
        return self.set_due(number, until_us)

    def origin(self, StoredAlert stored not None):
        if stored.table is not self.table:
            raise ValueError("the alert is not of this table")
        cdef uint32_t number = self.table.rows[stored.row].entry
        if number >= self.size or self.entries[number].row != stored.row:
            return not stored.is_restored, NEVER, NEVER
        cdef Entry* entry = &self.entries[number]
        return entry.flags & POSTED != 0, entry.reported_us, entry.shortened_us

    # What the table calls

    cdef bint admit(self, uint32_t row, Report* reported) noexcept:
        """Find the copy that belongs to a parsed alert. Those before it have failed the parser's checks."""
        cdef int64_t key
        cdef uint32_t i
        if self.copies != NULL:
            key = self.key_of(row)
            self.copy = NULL
            for i in range(self.next_copy, self.copies_size):
                if self.copies[i].key == key:
                    self.copy = &self.copies[i]
                    break
            self.next_copy = self.copies_size if self.copy == NULL else i + 1
            if self.copy == NULL:
                return False
        reported[0] = self.copy.report
        return True

    cdef int stored(self, uint32_t row) except -1:
        cdef int64_t key = self.key_of(row)
        cdef uint32_t number = self.find(key)
        if number == NOTHING:
            number = self.add(key)
        elif self.entries[number].row != NOTHING:
            self.table.rows[row].entry = NOTHING  # Another label set has this key, so this alert is not shared.
            return 0
        self.table.rows[row].entry = number
        self.entries[number].row = row
        self.entries[number].content = 0
        self.remembered -= 1
        return 0

    cdef int reported(self, uint32_t row, Report* reported, Instant* ended, bint is_other_form, Instant* now) except -1:
        """Note a report that the row has taken. ``ended`` is the end before that, or NULL if the alert is new."""
        cdef uint32_t number = self.table.rows[row].entry
        cdef Entry* entry
        cdef bint was_copy
        if number == NOTHING:
            return 0
        entry = &self.entries[number]
        if is_other_form:
            entry.content = 0
        entry.flags &= ~(LAST_POSTED | LAST_LOGGED)
        if not self.is_copying:
            entry.flags |= LAST_POSTED
            was_copy = ended != NULL and not entry.flags & POSTED
            if self._note_posted(entry, reported, ended, now) or entry.flags & WANTED:
                entry.flags |= LAST_LOGGED
                self.announce(number)
            if was_copy:
                self.table.router.first_posted(row)
        elif self._note_copy(entry, ended, now) or entry.flags & WANTED:
            # The peer announces the change itself. It is logged for those that cannot reach that peer.
            self.add_to_log(number)
        return self._schedule(number, now)

    cdef bint _note_posted(self, Entry* entry, Report* reported, Instant* ended, Instant* now) noexcept:
        """Update the times of an entry, and return whether the report begins, ends, shortens or prolongs the alert."""
        cdef Row* row = &self.table.rows[entry.row]
        cdef Instant* ends = &row.ends
        cdef bint has_fired = ended != NULL and is_before(now, ended)
        cdef bint is_news = ended == NULL or entry.reported_us == NEVER
        entry.flags = (entry.flags | POSTED) & ~OUTRUN
        # A repeated resolution keeps its first time, or it would end a report of firing that only a peer has yet.
        if not (has_fired or is_news) and entry.shortened_us != NEVER and is_known_resolution(row, reported):
            if not is_before(now, ends) and has_generator_url(self.table.pool, &self.table.forms[row.current_form]):
                return False
        # The report resolves the alert, or moves its end back.
        if not is_before(now, &reported.ends) or (has_fired and is_before(ends, ended)):
            is_news = is_news or has_fired or entry.shortened_us != entry.reported_us
            if has_fired:
                keep_for(entry, us_between(now, ended))
            entry.reported_us = entry.shortened_us = max(self.now_us, entry.reported_us + 1)
            entry.shortenings += entry.shortenings < UINT16_MAX
            entry.flags &= ~ASKED
            return is_news
        # A report without an end leaves a later end as it is, but allows the next report to shorten it.
        is_news = is_news or (reported.is_timeout and is_before(&reported.ends, ends))
        if reported.is_timeout or not is_before(&reported.ends, ends):
            if entry.reported_us == NEVER:
                self.now = now[0]
                entry.shortened_us = self.shortened_of(entry)
            entry.reported_us = max(self.now_us, entry.shortened_us + 1)
            entry.flags &= ~ASKED
        elif entry.reported_us == NEVER:  # The alert fires, but its end is still the one from disk.
            entry.reported_us = self.now_us - LONG_AGO_US
        return is_news or not has_fired or us_between(ended, ends) > PROLONGED_US

    cdef bint _note_copy(self, Entry* entry, Instant* ended, Instant* now) noexcept:
        """Give an entry the times of a copy, and return whether that begins, ends, shortens or prolongs the alert."""
        cdef Copy* copy = self.copy
        cdef Row* row = &self.table.rows[entry.row]
        cdef bint has_fired = ended != NULL and is_before(now, ended)
        cdef bint is_shortened = has_fired and is_before(&row.ends, ended)
        cdef bint is_news = not has_fired or is_shortened or entry.reported_us == NEVER
        if ended != NULL and is_before(ended, &row.ends):
            if entry.flags & OUTRUN or not has_fired:
                entry.flags &= ~POSTED
            entry.flags |= OUTRUN
        entry.shortened_us = max(entry.shortened_us, copy.shortened_us)
        if is_shortened and entry.reported_us != NEVER:
            entry.shortened_us = max(entry.shortened_us, entry.reported_us + 1)
            keep_for(entry, us_between(now, ended))
        entry.reported_us = copy.reported_us
        if entry.shortened_us != NEVER:
            entry.reported_us = max(entry.reported_us, entry.shortened_us + is_before(now, &row.ends))
        entry.shortenings = max(entry.shortenings, copy.shortenings)
        entry.keep_h = max(entry.keep_h, copy.keep_h)
        entry.flags &= ~ASKED
        if copy.reported_us > self.now_us - LONG_AGO_US // 2:
            row.updated = us_later(now, min(copy.reported_us - self.now_us, 0))
        return is_news or us_between(ended, &row.ends) > PROLONGED_US

    cdef int moved(self, uint32_t row) except -1:
        if self.table.rows[row].entry != NOTHING:
            self.set_due(self.table.rows[row].entry, self.now_us)
        return 0

    cdef int forgotten(self, uint32_t row) except -1:
        cdef uint32_t number = self.table.rows[row].entry
        cdef Entry* entry
        if number == NOTHING:
            return 0
        entry = &self.entries[number]
        if entry.flags & FIRING:
            self.digest ^= entry.key
        entry.row = NOTHING
        entry.flags = USED
        entry.ended_us = total_us(&self.table.rows[row].ends)
        self.remembered += 1
        return self.keep_or_remove(number)

    cdef int fit(self) except -1:
        while self.size and not self.entries[self.size - 1].flags:
            self.size -= 1
        numbers_empty(&self.numbers, self.entries, sizeof(Entry))
        return sections_fit(&self.by_key)

    # The log

    cdef void add_to_log(self, uint32_t number) noexcept:
        self.entries[number].flags &= ~WANTED
        self.log[self.logged % LOG_SIZE] = number
        self.logged += 1

    cdef int announce(self, uint32_t number) except -1:
        self.add_to_log(number)
        if not self.has_news:
            self.has_news = True
            if self.on_news is not None:
                self.on_news()
        return 0

    cdef int correct_peer(self, uint32_t number) except -1:
        """Log an entry about which a peer is wrong. That peer may be any member, so no comparison would find it."""
        self.announce(number)
        if self.on_conflict is not None:
            self.on_conflict()
        return 0

    def is_in_log(self, int64_t position):
        return max(self.logged - LOG_SIZE, 0) <= position <= self.logged

    def changes(self, int64_t position, uint32_t count, int64_t now_us, int64_t now_ns):
        cdef bytearray out = bytearray()
        cdef int64_t at, end
        if not self.is_in_log(position):
            raise IndexError("the log does not have this position")
        self.set_time(now_us, now_ns)
        end = min(self.logged, position + count)
        for at in range(position, end):
            self.write(self.log[at % LOG_SIZE], out)
        return end, bytes(out)

    def scan(self, uint32_t start, uint32_t count, int64_t now_us, int64_t now_ns):
        cdef bytearray out = bytearray()
        cdef uint32_t number, end = <uint32_t>min(<uint64_t>self.size, <uint64_t>start + count)
        self.set_time(now_us, now_ns)
        for number in range(start, end):
            self.write(number, out)
        cdef uint32_t next_start = end if end < self.size else 0
        return next_start, bytes(out)

    # Records

    cdef uint32_t content_of(self, Entry* entry) noexcept:
        cdef Form* form
        cdef uint64_t state
        if entry.content == 0:
            form = &self.table.forms[self.table.rows[entry.row].current_form]
            state = hash_pairs(self.table.pool.pairs, notes_of(form), form.notes_size, 0)
            entry.content = <uint32_t>hash_pairs(self.table.pool.pairs, &form.url, form.url != NOTHING, state) | 1
        return entry.content

    cdef Instant end_of(self, Entry* entry) noexcept:
        """Return the end of an alert. If that is not known, or the clock was set back, its last report stands in."""
        if entry.row != NOTHING:
            return self.table.rows[entry.row].ends
        if 0 < entry.ended_us <= total_us(&self.now):
            return us_later(&self.now, entry.ended_us - total_us(&self.now))
        return us_later(&self.now, min(max(entry.reported_us, self.shortened_of(entry)) - self.now_us, 0))

    cdef void describe(self, Entry* entry, Record* record) noexcept:
        cdef Row* row
        cdef Instant zero
        memset(record, 0, sizeof(Record))
        record.key = entry.key
        record.shortenings = entry.shortenings
        record.keep_h = entry.keep_h
        record.reported_us = -1 if entry.reported_us == NEVER else max(self.now_us - entry.reported_us, 0)
        record.shortened_us = -1 if entry.shortened_us == NEVER else max(self.now_us - entry.shortened_us, 0)
        record.starts = record.ends = self.end_of(entry)
        if entry.row == NOTHING:
            record.flags = COLLECTED
        else:
            row = &self.table.rows[entry.row]
            record.starts = row.starts
            record.content = self.content_of(entry)
            if is_before(&row.ends, &row.starts):  # The clock was set back, and has taken the end with it.
                record.starts = row.ends
            if self.table.states[entry.row] & TIMEOUT:
                record.flags = RELATIVE
            if self.table.states[entry.row] & RESTORED:
                record.ends.s -= row.lent_s
            if (row.groups or row.place == NOTHING) and not is_before(&self.now, &row.ends):
                record.flags |= PENDING
        if record.flags & (RELATIVE | COLLECTED):
            zero.s, zero.ns, zero.offset_s = 0, 0, record.ends.offset_s
            record.ends = us_later(&zero, us_between(&self.now, &record.ends))

    cdef int write(self, uint32_t number, bytearray out) except -1:
        cdef uint8_t[RECORD_BYTES_MAX] packed
        cdef Record record
        if number >= self.size or not self.entries[number].flags:
            return 0
        if self.entries[number].row == NOTHING and self.entries[number].reported_us == NEVER:
            return 0
        self.describe(&self.entries[number], &record)
        return append(out, packed, put_record(packed, &record) - &packed[0])

    # Alerts that are about to end

    cdef int _schedule(self, uint32_t number, Instant* now) except -1:
        """Update the digest, and have an entry looked at when its last quarter begins, and then at its end."""
        cdef Entry* entry = &self.entries[number]
        cdef int64_t left_us = us_between(now, &self.table.rows[entry.row].ends), quarter_us
        cdef bint fires = left_us > 0 and entry.reported_us != NEVER
        if fires != ((entry.flags & FIRING) != 0):
            entry.flags ^= FIRING
            self.digest ^= entry.key
        if not fires:
            entry.due_us = INT64_MAX
            return 0
        if entry.flags & ASKED:
            return self.set_due(number, self.now_us + left_us)
        # The time is rounded down by up to an eighth of the quarter, so that one request asks for many alerts.
        quarter_us = max(left_us + self.now_us - entry.reported_us, 0) // 4
        return self.set_due(number, (self.now_us + left_us - quarter_us) & -highest_bit(quarter_us // 8 | 1))

    cdef int set_due(self, uint32_t number, int64_t due_us) except -1:
        self.entries[number].due_us = due_us
        if due_us < self.blocks[number // BLOCK]:
            self.blocks[number // BLOCK] = due_us
            if due_us < self.due_us:
                self.due_us = due_us
                if self.on_due is not None:
                    self.on_due()
        return 0

    def sweep(self, uint32_t start, uint32_t count, int64_t now_us, int64_t now_ns):
        cdef bytearray out = bytearray()
        cdef uint32_t block, end = self.numbers.room // BLOCK, seen = 0
        self.set_time(now_us, now_ns)
        for block in range(start, end):
            if self.blocks[block] <= now_us:
                if seen and seen + BLOCK > count:
                    return block, bytes(out)
                self._sweep_block(block, out)
                seen += BLOCK
        self.due_us = INT64_MAX
        for block in range(end):
            self.due_us = min(self.due_us, self.blocks[block])
        return 0, bytes(out)

    cdef int _sweep_block(self, uint32_t block, bytearray out) except -1:
        cdef uint32_t number
        cdef int64_t first_us = INT64_MAX
        cdef Entry* entry
        for number in range(block * BLOCK, min(self.size, (block + 1) * BLOCK)):
            entry = &self.entries[number]
            if entry.flags and entry.due_us <= self.now_us:
                if entry.row == NOTHING:
                    self.keep_or_remove(number)
                else:
                    self._schedule(number, &self.now)
                    if entry.due_us <= self.now_us:
                        entry.flags |= ASKED
                        self.write(number, out)
                        self._schedule(number, &self.now)
            if entry.flags:
                first_us = min(first_us, entry.due_us)
        self.blocks[block] = first_us
        return 0
