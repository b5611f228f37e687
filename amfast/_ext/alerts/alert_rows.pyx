# cython: freethreading_compatible=True
"""Serializes rows of the table of alerts for a file, a slice at a time, and restores them.

A slice holds, all numbers as varints: how many pairs there are, and each pair's name and value; then the rows. A row is
a byte of flags; start, end and update, each in seconds, nanoseconds and offset (signed ones in zigzag); its labels and
its annotations, each as a count and numbers of pairs of the slice; and the number of its URL's pair plus one, or 0.
"""

cimport cython
from libc.stdint cimport UINT32_MAX, int32_t, int64_t, uint8_t, uint32_t, uint64_t
from libc.stdlib cimport free, malloc
from libc.string cimport memcpy

from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize
from cpython.unicode cimport PyUnicode_DecodeUTF8

from amfast._ext.alerts.episode cimport Episode, end_micros, micros
from amfast._ext.codec.fnv cimport FNV_START, fnv_part
from amfast._ext.codec.instant cimport ZERO_S, Instant, instant_of, is_before, is_unset
from amfast._ext.messages.message cimport Text, reserve
from amfast._ext.alerts.pool cimport FEW_PAIRS, Name, Pair, Pool, compare_bytes
from amfast._ext.codec.protobuf cimport VARINT_BYTES_MAX, Reader, put_varint, read_nested, read_varint, reader_of
from amfast._ext.containers.slots cimport NOTHING, Slots, slots_add, slots_home, slots_next, slots_resize
from amfast._ext.alerts.report_times cimport saved_resolved_us
from amfast._ext.alerts.table cimport (
    RESTORED, ROW_BYTES, STORED, TIMEOUT, Form, Row, StoredAlert, Table, notes_of, text_size,
)

cdef enum:
    FLAG_TIMEOUT = 1
    FRAME_BYTES_MAX = 1 << 20  # unless one alert alone takes more
    OFFSET_MAX_S = 90060  # 24 hours and 60 minutes, the largest offset that the time parser accepts
    ROW_NUMBERS = 13  # varints in a row, not counting the pairs of its labels and annotations
    SLOTS_PER_ROW = 12  # An alert has about four pairs of its own, so the index of a slice seldom has to grow.
    FIRST_SLOTS_MAX = 1 << 14
    NS_PER_S = 1000000000

cdef uint32_t SPREAD = 2654435769  # odd, so that different numbers stay different

# These bounds cover the times that a body can have: the years 0 to 9999, in the furthest zones.
cdef int64_t EARLIEST_S = -62167219200 - OFFSET_MAX_S
cdef int64_t LATEST_S = 253402300799 + OFFSET_MAX_S
# The first versions read only times in these bounds, and stop at a row with another. Such a row must not be written.
cdef int64_t FIRST_S = ZERO_S
cdef int64_t LAST_S = 253402387200


cdef inline uint64_t zigzag(int64_t value) noexcept nogil:
    return (<uint64_t>value << 1) ^ <uint64_t>(value >> 63)


cdef inline int64_t unzigzag(uint64_t value) noexcept nogil:
    return <int64_t>(value >> 1) ^ -<int64_t>(value & 1)


# Writing

def dump(Table table not None, now_ns, uint32_t start, uint32_t count):
    cdef Instant now = instant_of(now_ns, 0)
    cdef uint32_t id, end = min(table.rows_size, start + count)
    cdef _Writer writer = _Writer(table, min(count, table.rows_size))
    cdef Extent before
    cdef Row* row
    for id in range(start, end):
        row = &table.rows[id]
        if row.labels == NULL or not (table.states[id] & STORED or row.groups):
            continue
        if not row.groups and not is_unset(&row.ends) and not is_before(&now, &row.ends):
            continue  # it is resolved, and all its receivers have been notified
        before = writer.extent()
        writer.add(id)
        if writer.is_overfull() and before.rows_bytes:
            return id, writer.up_to(before)
    cdef uint32_t next_row = end if end < table.rows_size else 0
    return next_row, writer.up_to(writer.extent())


def dump_alerts(Table table not None, list alerts not None):
    cdef _Writer writer = _Writer(table, len(alerts))
    cdef StoredAlert stored
    for stored in alerts:
        if stored is None or stored.table is not table:
            raise ValueError("an alert is not of this table")
        writer.add(stored.row)
        if writer.is_overfull():
            break
    return writer.up_to(writer.extent())


cdef struct Extent:
    uint32_t pairs_count
    size_t pairs_bytes, rows_bytes


@cython.final
@cython.no_gc
cdef class _Writer:
    """Collects the pairs and the rows of one slice."""

    cdef Table table
    cdef Text pairs, rows
    cdef Slots numbers  # of the pairs within the slice

    def __cinit__(self, Table table, size_t expected_rows):
        self.table = table
        slots_resize(&self.numbers, min((expected_rows + 1) * SLOTS_PER_ROW, <size_t>FIRST_SLOTS_MAX))

    def __dealloc__(self):
        free(self.pairs.bytes)
        free(self.rows.bytes)
        free(self.numbers.at)

    cdef Extent extent(self) noexcept:
        return Extent(self.numbers.used, self.pairs.size, self.rows.size)

    cdef bint is_overfull(self) noexcept:
        return self.pairs.size + self.rows.size > FRAME_BYTES_MAX

    cdef bytes up_to(self, Extent extent):
        """Return the slice as it was when it had this extent."""
        cdef uint8_t[VARINT_BYTES_MAX] head
        cdef size_t head_bytes = put_varint(head, extent.pairs_count) - &head[0]
        cdef bytes data = PyBytes_FromStringAndSize(NULL, head_bytes + extent.pairs_bytes + extent.rows_bytes)
        cdef char* at = PyBytes_AS_STRING(data)
        memcpy(at, head, head_bytes)
        if extent.rows_bytes:
            memcpy(at + head_bytes, self.pairs.bytes, extent.pairs_bytes)
            memcpy(at + head_bytes + extent.pairs_bytes, self.rows.bytes, extent.rows_bytes)
        return data

    cdef int add(self, uint32_t id) except -1:
        cdef Row* row = &self.table.rows[id]
        cdef Form* form = &self.table.forms[row.current_form]
        reserve(&self.rows, (<size_t>ROW_NUMBERS + row.labels_size + form.notes_size) * VARINT_BYTES_MAX)
        cdef uint8_t* at = self.rows.bytes + self.rows.size
        at[0] = FLAG_TIMEOUT if self.table.states[id] & TIMEOUT else 0
        at = _put_time(at + 1, &row.starts)
        at = _put_time(at, &row.ends)
        at = _put_time(at, &row.updated)
        at = self._put_pairs(at, row.labels, row.labels_size)
        at = self._put_pairs(at, notes_of(form), form.notes_size)
        if form.url == NOTHING:
            at = put_varint(at, 0)
        else:
            at = put_varint(at, self._number(form.url) + 1)
        self.rows.size = at - self.rows.bytes
        return 0

    cdef uint8_t* _put_pairs(self, uint8_t* at, const uint32_t* ids, uint32_t size) except NULL:
        cdef uint32_t i
        at = put_varint(at, size)
        for i in range(size):
            at = put_varint(at, self._number(ids[i]))
        return at

    cdef inline uint32_t _number(self, uint32_t id) except? 0xFFFFFFFF:
        """Return the number of a pair within the slice. Its texts are written when it is first used."""
        cdef Slots* numbers = &self.numbers
        cdef uint32_t tag = id * SPREAD  # unique to this pair
        cdef uint32_t slot = slots_home(numbers, tag)
        while numbers.at[slot].id != NOTHING:
            if numbers.at[slot].tag == tag:
                return numbers.at[slot].id
            slot = slots_next(numbers, slot)
        cdef Pair* pair = self.table.pool.pairs[id]
        cdef Name* name = &self.table.pool.names[pair.name]
        _write_sized(&self.pairs, name.bytes, name.size)
        _write_sized(&self.pairs, pair.bytes + pair.value_at, pair.value_size)
        slots_add(numbers, tag, numbers.used)
        return numbers.used - 1


cdef inline int _write_sized(Text* text, const uint8_t* data, size_t size) except -1:
    reserve(text, VARINT_BYTES_MAX + size)
    cdef uint8_t* at = put_varint(text.bytes + text.size, size)
    memcpy(at, data, size)
    text.size = at + size - text.bytes
    return 0


cdef inline uint8_t* _put_time(uint8_t* at, Instant* time) noexcept:
    cdef int64_t s = time.s
    cdef uint32_t ns = time.ns
    if s < FIRST_S:
        s, ns = FIRST_S, 1  # a time of exactly zero would count as unset
    elif s > LAST_S:
        s = LAST_S
    at = put_varint(at, zigzag(s))
    at = put_varint(at, ns)
    return put_varint(at, zigzag(time.offset_s))


# Reading

cdef struct Lease:
    Instant saved
    int64_t now_ns
    int64_t longest_ns


@cython.no_gc
cdef class _Slice:
    """Holds one reference to each pair of a slice while its rows are read."""

    cdef Pool pool
    cdef uint32_t* ids
    cdef uint32_t size

    def __dealloc__(self):
        cdef uint32_t i
        for i in range(self.size):
            self.pool.drop(self.ids[i])
        free(self.ids)

    cdef int read(self, Pool pool, Reader* reader) except -1:
        cdef uint64_t count = read_varint(reader)
        cdef Reader name, value
        self.pool = pool
        if count > <uint64_t>(reader.end - reader.at):
            raise ValueError("there are fewer bytes than pairs")
        self.ids = <uint32_t*>malloc((count + 1) * sizeof(uint32_t))
        if self.ids == NULL:
            raise MemoryError
        while count:
            count -= 1
            name = read_nested(reader)
            value = read_nested(reader)
            if name.at == name.end:
                raise ValueError("a pair has no name")
            PyUnicode_DecodeUTF8(<const char*>name.at, name.end - name.at, "strict")
            PyUnicode_DecodeUTF8(<const char*>value.at, value.end - value.at, "strict")
            self.ids[self.size] = pool.intern(name.at, name.end - name.at, value.at, value.end - value.at)
            self.size += 1
        return 0

    cdef uint32_t* read_pairs(self, Reader* reader, uint32_t* size, bint are_labels) except? NULL:
        """Read a list of pairs, and take a reference to each. The result is malloc'ed, or NULL if it is empty."""
        cdef uint64_t count = read_varint(reader), number
        cdef uint32_t* pair_ids
        cdef uint32_t i = 0
        size[0] = 0
        if count == 0:
            return NULL
        if count > <uint64_t>(reader.end - reader.at):
            raise ValueError("there are fewer bytes than pairs")
        pair_ids = <uint32_t*>malloc(count * sizeof(uint32_t))
        if pair_ids == NULL:
            raise MemoryError
        try:
            while i < count:
                number = read_varint(reader)
                if number >= self.size:
                    raise ValueError("a pair is not there")
                pair_ids[i] = self.ids[number]
                if i and not self._comes_before(pair_ids[i - 1], pair_ids[i]):
                    raise ValueError("names are not in order")
                if are_labels and self.pool.pairs[pair_ids[i]].value_size == 0:
                    raise ValueError("a label is empty")
                i += 1
        except ValueError:
            free(pair_ids)
            raise
        for i in range(<uint32_t>count):
            self.pool.pairs[pair_ids[i]].refs += 1
        size[0] = <uint32_t>count
        return pair_ids

    cdef bint _comes_before(self, uint32_t a, uint32_t b) noexcept:
        cdef Name* name_a = &self.pool.names[self.pool.pairs[a].name]
        cdef Name* name_b = &self.pool.names[self.pool.pairs[b].name]
        return compare_bytes(name_a.bytes, name_a.size, name_b.bytes, name_b.size) < 0

    cdef void drop(self, uint32_t* ids, uint32_t size) noexcept:
        cdef uint32_t i
        for i in range(size):
            self.pool.drop(ids[i])
        free(ids)


def restore(Table table not None, bytes data not None, saved_at_ns, int64_t now_ns, int64_t lease_ns):
    cdef Reader reader = reader_of(data), row
    cdef _Slice pairs = _Slice()
    cdef Lease lease
    cdef uint32_t count = 0, lost = 0
    lease.saved = instant_of(saved_at_ns, 0)
    lease.now_ns = now_ns
    lease.longest_ns = lease_ns
    pairs.read(table.pool, &reader)
    while reader.at < reader.end:
        row = reader
        try:
            count += _restore_row(table, pairs, &reader, &lease)
        except ValueError:
            lost += 1
            reader = row
            if not _pass_row(&reader):
                break
    return count, lost


def end_restored(StoredAlert stored not None, at_ns):
    cdef Row* row = &stored.table.rows[stored.row]
    cdef Instant at = instant_of(at_ns, row.ends.offset_s)
    if is_before(&row.updated, &at):
        row.ends = at
        row.episode.until_us = micros(&at)
        if is_before(&at, &row.starts):
            row.starts = at
        if stored.table.on_shortened is not None:
            stored.table.on_shortened(stored)


cdef bint _pass_row(Reader* reader) except -1:
    """Skip the current row without interpreting it, and return whether another row can follow."""
    cdef int i
    cdef uint64_t count
    reader.at += 1
    try:
        for i in range(9):
            read_varint(reader)
        for i in range(2):
            count = read_varint(reader)
            while count:
                count -= 1
                read_varint(reader)
        read_varint(reader)
    except ValueError:
        return False
    return True


cdef bint _restore_row(Table table, _Slice pairs, Reader* reader, Lease* lease) except -1:
    """Restore one row, and return whether it was new to the table."""
    cdef Row loaded
    cdef uint8_t flags = reader.at[0]
    cdef uint32_t* labels
    cdef uint32_t* notes
    cdef uint32_t labels_size, notes_size, id, number, tag
    cdef uint64_t url, fingerprint
    cdef bint is_lent
    cdef StoredAlert stored
    cdef Form* form
    reader.at += 1
    _read_time(reader, &loaded.starts)
    _read_time(reader, &loaded.ends)
    _read_time(reader, &loaded.updated)
    labels = pairs.read_pairs(reader, &labels_size, True)
    if labels == NULL:
        raise ValueError("an alert has no labels")
    fingerprint = _fingerprint(table.pool, labels, labels_size)
    tag = table.tag_of_pairs(labels, labels_size)
    if table.find_row(tag, fingerprint, labels, labels_size) != NOTHING:
        pairs.drop(labels, labels_size)
        pairs.drop(pairs.read_pairs(reader, &notes_size, False), notes_size)
        read_varint(reader)
        return False
    id = table.new_row(tag, fingerprint, labels, labels_size)
    stored = table.look_at(id)  # this reference frees the row if anything fails
    number = table.new_form(id)
    table.rows[id].current_form = number
    notes = pairs.read_pairs(reader, &notes_size, False)
    form = &table.forms[number]
    form.starts = loaded.starts
    if notes_size > FEW_PAIRS:
        form.notes.many = notes
    elif notes_size:
        memcpy(form.notes.few, notes, notes_size * sizeof(uint32_t))
        free(notes)
    form.notes_size = notes_size
    url = read_varint(reader)
    if url > pairs.size:
        raise ValueError("a URL is not there")
    if url:
        form.url = pairs.ids[url - 1]
        table.pool.pairs[form.url].refs += 1
    # The saved episode follows in a frame of its own, and may have begun earlier.
    table.rows[id].episode = Episode(min(micros(&loaded.updated), lease.now_ns // 1000), end_micros(&loaded.ends))
    if end_micros(&loaded.ends) <= micros(&lease.saved) + lease.longest_ns // 1000:
        # Its sender repeats it, and may have resolved it at any time since the file was written.
        table.rows[id].episode.until_us = min(
            end_micros(&loaded.ends), max(micros(&lease.saved), micros(&loaded.updated))
        )
    if end_micros(&loaded.ends) <= micros(&loaded.updated):
        table.rows[id].episode.began_us = 0  # A resolution alone does not show that the alert has ever fired here.
    table.rows[id].resolved_us = 0 if flags & FLAG_TIMEOUT else saved_resolved_us(&loaded, &lease.saved)
    is_lent = _lend(&loaded, lease)
    table.rows[id].starts, table.rows[id].ends, table.rows[id].updated = loaded.starts, loaded.ends, loaded.updated
    table._set_timeout(id, is_lent or flags & FLAG_TIMEOUT)
    table.states[id] |= RESTORED
    table.rows[id].lent_s = loaded.lent_s
    table.parsed_bytes += ROW_BYTES + text_size(table.pool, &table.rows[id], form)
    if table.parsed_bytes > table.ask_above_bytes and not table.has_room(id, number, &loaded.ends):
        return False
    table._store(id)
    return True


cdef bint _lend(Row* loaded, Lease* lease) except -1:
    """Give an alert that fired when the file was written the time it had left then, up to the longest lease.

    Returns whether that is later than the end that its sender posted.

    No sender could renew it while the node was down. A restored alert counts as updated before now, whatever the clock
    showed then.
    """
    cdef Instant now = instant_of(lease.now_ns, loaded.ends.offset_s), end
    cdef object remaining_ns
    cdef bint is_lent = False
    loaded.lent_s = 0
    if is_before(&lease.saved, &loaded.ends) and not is_unset(&loaded.ends):
        remaining_ns = (loaded.ends.s - <object>lease.saved.s) * NS_PER_S + loaded.ends.ns - lease.saved.ns
        end = instant_of(lease.now_ns + min(remaining_ns, <object>lease.longest_ns), loaded.ends.offset_s)
        is_lent = is_before(&loaded.ends, &end)
        if is_lent:
            loaded.lent_s = <uint32_t>min(end.s - loaded.ends.s + (end.ns > loaded.ends.ns), <int64_t>UINT32_MAX)
            loaded.ends = end
    now.offset_s = loaded.updated.offset_s
    if not is_before(&loaded.updated, &now):
        loaded.updated = instant_of(<object>lease.now_ns - 1, loaded.updated.offset_s)
    return is_lent


cdef int _read_time(Reader* reader, Instant* time) except -1:
    cdef int64_t s = unzigzag(read_varint(reader)), offset_s
    cdef uint64_t ns = read_varint(reader)
    offset_s = unzigzag(read_varint(reader))
    if not (EARLIEST_S <= s <= LATEST_S and ns < NS_PER_S and -OFFSET_MAX_S <= offset_s <= OFFSET_MAX_S):
        raise ValueError("a time is out of range")
    time.s = s
    time.ns = <uint32_t>ns
    time.offset_s = <int32_t>offset_s
    return 0


cdef uint64_t _fingerprint(Pool pool, const uint32_t* labels, uint32_t size) noexcept:
    cdef uint64_t state = FNV_START
    cdef uint32_t i
    cdef Pair* pair
    for i in range(size):
        pair = pool.pairs[labels[i]]
        state = fnv_part(state, <const uint8_t*>pool.names[pair.name].bytes, pool.names[pair.name].size)
        state = fnv_part(state, <const uint8_t*>pair.bytes + pair.value_at, pair.value_size)
    return state
