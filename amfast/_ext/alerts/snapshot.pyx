# cython: freethreading_compatible=True
"""The alerts of a group at the moment of a flush, and selections of them.

The group goes on changing. So a snapshot copies the state of each alert and holds references to its texts.

That takes 200 bytes for each alert, and a flush that retries takes a new snapshot before each attempt. So a snapshot
borrows the copy of an earlier one if the senders have only repeated their alerts since (``read_like``).
"""

cimport cython
from cpython.bytes cimport PyBytes_FromStringAndSize
from libc.stdint cimport uint8_t, uint32_t, uint64_t
from libc.stdlib cimport free, malloc, realloc
from libc.string cimport memcmp, memcpy

from amfast._ext.alerts.grouping cimport GroupRows
from amfast._ext.codec.instant cimport Instant, Second, instant_of, is_before, is_unset, total_ns
from amfast._ext.codec.xxh64 cimport xxh64_with
from amfast._ext.messages.message cimport Seen, Text, keep_common, object_of, row_hash, write_alert
from amfast._ext.containers.numbers cimport is_roomy
from amfast._ext.alerts.pool cimport ALL_MARKS, Pair, Pool
from amfast._ext.containers.slots cimport NOTHING
from amfast._ext.alerts.table cimport RESTORED, TIMEOUT, Form, Row, Table, notes_of


cdef extern from *:
    void prefetch "__builtin_prefetch"(const void*) nogil


cdef enum:
    PAIRS_AHEAD = 64  # pairs whose memory is fetched in parallel


cdef inline void* memory(size_t size) except NULL:
    cdef void* block = malloc(size if size else 1)
    if block == NULL:
        raise MemoryError
    return block


@cython.final
@cython.no_gc_clear  # the texts are given back to a table that is still there
cdef class Snapshot:
    """The sorted rows of a group. It holds a reference to each, so it stays valid when alerts leave the group."""

    def __cinit__(self, GroupRows group not None, now_ns, make_alert):
        cdef uint32_t i
        self.group = group
        self.table = group.table
        self.make_alert = make_alert
        self.now_ns = now_ns
        self.now = instant_of(now_ns, 0)
        self.rows = <uint32_t*>memory(2 * <size_t>group.sorted_size * sizeof(uint32_t))
        self.changes = self.rows + group.sorted_size
        self.size = group.sorted_size
        for i in range(self.size):
            self.rows[i] = group.rows[i]
            self.table.rows[self.rows[i]].refs += 1

    def __dealloc__(self):
        cdef size_t i
        cdef Pair* pair
        for i in range(self.size):
            self.table.rows[self.rows[i]].refs -= 1
            self.table.let_go(self.rows[i])
        free(self.rows)
        if self.lender is not None:
            return
        for i in range(self.pairs_size):
            if i % PAIRS_AHEAD == 0:
                bring_pairs_near(self, i)
            pair = self.table.pool.pairs[self.pairs[i]]
            if pair.refs > 1:
                pair.refs -= 1
            else:
                self.table.pool.drop(self.pairs[i])
        free(self.seen)
        free(self.pairs)

    def __len__(self):
        return self.size

    cpdef bint read(self, uint32_t count, bint with_texts) except -1:
        cdef uint32_t end = min(self.size, self.read_count + min(count, self.size))
        if self.lender is not None:
            return True
        if self.read_count == 0:
            self._note_states(with_texts)
        if self.seen != NULL:
            read_texts(self, self.read_count, end)
        self.read_count = end
        return self.read_count == self.size

    def read_like(self, Snapshot earlier not None):
        cdef uint32_t i
        cdef Row* row
        if self.read_count or not has_alerts_of(self, earlier):
            return False
        self.all_hashes = earlier.all_hashes
        for i in range(self.size):
            if not is_only_repeated(self, earlier, i):
                return False
        self.lender = earlier if earlier.lender is None else earlier.lender
        self.seen, self.pairs, self.read_count = earlier.seen, earlier.pairs, self.size
        for i in range(self.size):
            row = &self.table.rows[self.rows[i]]
            self.changes[i] = row.changes
            self.seen[i].ends, self.seen[i].updated = row.ends, row.updated
        return True

    def share_hashes(self, tuple known not None):
        """Those that are known have the group's order, and alerts that have joined since lie in between."""
        cdef Seen* seen = self.alerts()._seen()
        cdef Py_ssize_t next_known = 0
        cdef uint32_t i
        cdef list hashes = []
        if self.all_hashes is None:
            for i in range(self.size):
                if next_known < len(known) and <uint64_t>known[next_known] == seen[i].hash:
                    hashes.append(known[next_known])
                    next_known += 1
                else:
                    hashes.append(seen[i].hash)
            self.all_hashes = tuple(hashes)
            hashes = None
        return self.alerts().firing

    def read_states(self, bint with_texts):
        cdef uint32_t i
        self._note_states(with_texts)
        if with_texts:
            for i in range(self.size):
                self.seen[i].hash = row_hash(self.table.pool, &self.table.rows[self.rows[i]])
        self.read_count = self.size
        self.lacks_texts = with_texts

    cdef int hold_texts(self) except -1:
        if not self.lacks_texts:
            return 0
        read_texts(self, 0, self.size)
        self.lacks_texts = False
        return 0

    @property
    def has_texts(self):
        return self.seen != NULL

    cdef int _note_states(self, bint with_texts) except -1:
        """Copy the times of all alerts in one step, so that a request between two steps changes none of them."""
        cdef uint32_t i
        cdef Row* row
        cdef Seen* seen
        if with_texts and self.seen == NULL:
            self.seen = <Seen*>memory(self.size * sizeof(Seen))
        for i in range(self.size):
            row = &self.table.rows[self.rows[i]]
            self.changes[i] = row.changes
            if with_texts:
                seen = &self.seen[i]
                seen.starts, seen.ends, seen.updated = row.starts, row.ends, row.updated
                seen.began_us = row.episode.began_us
                seen.has_ended = not is_unset(&row.ends) and not is_before(&self.now, &row.ends)
                seen.is_timeout = self.table.states[self.rows[i]] & TIMEOUT
                seen.is_restored = self.table.states[self.rows[i]] & RESTORED
        return 0

    cdef int _see(self, uint32_t id, Seen* seen) except -1:
        cdef Row* row = &self.table.rows[id]
        cdef Form* form = &self.table.forms[row.current_form]
        seen.fingerprint = row.fingerprint
        seen.hash = row_hash(self.table.pool, row)
        seen.first = self.pairs_size
        seen.labels_size = row.labels_size
        seen.notes_size = form.notes_size
        seen.url = form.url
        self._hold(row.labels, row.labels_size)
        self._hold(notes_of(form), form.notes_size)
        if form.url != NOTHING:
            self._hold(&form.url, 1)
        return 0

    cdef int _hold(self, const uint32_t* pairs, uint32_t size) except -1:
        cdef size_t room
        cdef void* grown
        if self.pairs_size + size > self.pairs_room:
            room = self.pairs_size + self.pairs_size // 2 + size + 8 * min(self.size, 100)
            grown = realloc(self.pairs, room * sizeof(uint32_t))
            if grown == NULL:
                raise MemoryError
            self.pairs = <uint32_t*>grown
            self.pairs_room = room
        if size:
            memcpy(self.pairs + self.pairs_size, pairs, size * sizeof(uint32_t))
            self.pairs_size += size
        return 0

    cpdef SnapshotAlerts alerts(self):
        if self.read_count < self.size:
            raise ValueError("not all alerts were read")
        cdef SnapshotAlerts chosen = SnapshotAlerts.__new__(SnapshotAlerts)
        chosen.snapshot = self
        chosen.size = self.size
        return chosen

    @cython.binding(True)  # Without this, a default that is no literal hides the signature from stubtest.
    cpdef uint32_t forget_resolved(self, pending=frozenset()) except? 0xFFFFFFFF:
        """The snapshot and the group have the same order, except for alerts that have joined since."""
        cdef GroupRows group = self.group
        cdef uint32_t i, row, next_resolved = 0, kept_count = 0, sorted_size = 0
        if group.is_closed:
            return 0
        self.pending = pending if pending else None
        next_resolved = self._next_resolved(0)
        if next_resolved == self.size:
            return 0
        group._stop_sorting()
        group._forget_index()
        for i in range(group.size):
            row = group.rows[i]
            if next_resolved < self.size and row == self.rows[next_resolved]:
                next_resolved = self._next_resolved(next_resolved + 1)
                group.drop(row)
                continue
            group.rows[kept_count] = row
            kept_count += 1
            sorted_size += i < group.sorted_size
        cdef uint32_t removed = group.size - kept_count
        group.size = kept_count
        group.sorted_size = sorted_size
        if is_roomy(group.room, kept_count):
            group._resize(kept_count + kept_count // 2 + 4)
        return removed

    cdef uint32_t _next_resolved(self, uint32_t at) except? 0xFFFFFFFF:
        """The next alert that was resolved, was not posted again since, and whose resolution is not pending."""
        cdef Row* row
        while at < self.read_count:
            row = &self.table.rows[self.rows[at]]
            if not is_unset(&row.ends) and not is_before(&self.now, &row.ends) and row.changes == self.changes[at]:
                if self.pending is None or self.seen[at].hash not in self.pending:
                    return at
            at += 1
        return self.size


cdef bint has_alerts_of(Snapshot snapshot, Snapshot earlier) noexcept:
    """Return whether a new snapshot has the same alerts as an earlier one, which has to be complete with texts."""
    cdef uint32_t i
    if earlier.table is not snapshot.table or earlier.size != snapshot.size:
        return False
    if earlier.seen == NULL or earlier.lacks_texts or earlier.read_count < earlier.size:
        return False
    for i in range(snapshot.size):
        # The table may have given a row to another alert, whose hash is then another one or still 0.
        if snapshot.rows[i] != earlier.rows[i] or snapshot.table.rows[snapshot.rows[i]].hash != earlier.seen[i].hash:
            return False
    return True


cdef bint is_only_repeated(Snapshot snapshot, Snapshot earlier, uint32_t i) noexcept:
    """Return whether an alert is as an earlier snapshot has it, but for the times that each repeat moves on."""
    cdef Row* row = &snapshot.table.rows[snapshot.rows[i]]
    cdef uint8_t state = snapshot.table.states[snapshot.rows[i]]
    cdef Form* form = &snapshot.table.forms[row.current_form]
    cdef Seen* seen = &earlier.seen[i]
    cdef const uint32_t* notes = earlier.pairs + seen.first + seen.labels_size
    cdef bint has_ended = not is_unset(&row.ends) and not is_before(&snapshot.now, &row.ends)
    if (has_ended or seen.is_restored) and memcmp(&seen.ends, &row.ends, sizeof(Instant)) != 0:
        return False
    return (
        has_ended == seen.has_ended
        and ((state & RESTORED) != 0) == (seen.is_restored != 0)
        and ((state & TIMEOUT) != 0) == (seen.is_timeout != 0)
        and row.episode.began_us == seen.began_us
        and memcmp(&seen.starts, &row.starts, sizeof(Instant)) == 0
        and form.url == seen.url
        and form.notes_size == seen.notes_size
        and memcmp(notes_of(form), notes, seen.notes_size * sizeof(uint32_t)) == 0
    )


cdef inline void bring_pairs_near(Snapshot snapshot, size_t first) noexcept:
    """Prefetch the next pairs. A loop that writes to them would wait for one cache miss after the other."""
    cdef size_t i
    for i in range(first, min(snapshot.pairs_size, first + PAIRS_AHEAD)):
        prefetch(snapshot.table.pool.pairs[snapshot.pairs[i]])


cdef int read_texts(Snapshot snapshot, uint32_t start, uint32_t end) except -1:
    """Hold the texts of some alerts.

    Since the last flush they have left the processor's caches. In a short loop it fetches many of them side by side.
    """
    cdef Pool pool = snapshot.table.pool
    cdef size_t i, first_pair = snapshot.pairs_size
    cdef Row* row
    for i in range(start, end):
        row = &snapshot.table.rows[snapshot.rows[i]]
        prefetch(row.labels)
        prefetch(&snapshot.table.forms[row.current_form].notes)
    try:
        for i in range(start, end):
            snapshot._see(snapshot.rows[i], &snapshot.seen[i])
    finally:
        for i in range(first_pair, snapshot.pairs_size):
            if (i - first_pair) % PAIRS_AHEAD == 0:
                bring_pairs_near(snapshot, i)
            pool.pairs[snapshot.pairs[i]].refs += 1
    return 0


cdef inline Instant* start_of(Snapshot snapshot, uint32_t index) noexcept:
    """Return the start of an alert. A snapshot without texts has not copied it, so it comes from the table."""
    if snapshot.seen != NULL:
        return &snapshot.seen[index].starts
    return &snapshot.table.rows[snapshot.rows[index]].starts


cdef inline object hash_at(Snapshot snapshot, uint32_t index):
    """Return the hash of an alert. An integer object takes 48 bytes, so all selections have the same one."""
    if snapshot.all_hashes is None:
        return snapshot.seen[index].hash
    return snapshot.all_hashes[index]


cdef inline bint is_over(SnapshotAlerts chosen, Seen* seen, uint32_t i) noexcept:
    """Return whether a selection has one of its alerts as resolved."""
    cdef uint32_t index = chosen._index(i)
    return seen[index].has_ended and (chosen.revived is None or not (<const char*>chosen.revived)[index])


cdef inline Seen shown_at(SnapshotAlerts chosen, Seen* seen, uint32_t i) noexcept:
    cdef Seen shown = seen[chosen._index(i)]
    shown.has_ended = is_over(chosen, seen, i)
    return shown


cdef bint reads_the_same(Seen* a, const uint32_t* pairs_a, Seen* b, const uint32_t* pairs_b) noexcept:
    """Compare what messages show of two alerts. Both snapshots hold their pairs, so equal texts have equal numbers."""
    return (
        a.labels_size == b.labels_size
        and a.notes_size == b.notes_size
        and a.url == b.url
        and a.has_ended == b.has_ended
        and memcmp(&a.starts, &b.starts, sizeof(Instant)) == 0
        and (not a.has_ended or memcmp(&a.ends, &b.ends, sizeof(Instant)) == 0)
        and memcmp(pairs_a + a.first, pairs_b + b.first, (a.labels_size + a.notes_size) * sizeof(uint32_t)) == 0
    )


cdef tuple tested_pairs(Pool pool, const Row* row, dict tested):
    """Return the numbers of those of a row's labels that are among the tested ones."""
    cdef list pairs = []
    cdef uint32_t pair
    for pair in row.labels[: row.labels_size]:
        values = tested.get(pool.name_texts[pool.pairs[pair].name], ())
        if values is None or (values and pool.value_text(pair) in values):
            pairs.append(pair)
    return tuple(pairs)


@cython.final
cdef class SnapshotAlerts:
    """All alerts of a snapshot, or some of them."""

    def __dealloc__(self):
        free(self.indexes)

    def __len__(self):
        return self.size

    @property
    def now_ns(self):
        return self.snapshot.now_ns

    cdef uint32_t _index(self, uint32_t i) noexcept:
        return i if self.indexes == NULL else self.indexes[i]

    cdef Seen* _seen(self) except NULL:
        if self.snapshot.seen == NULL:
            raise ValueError("the snapshot has no texts")
        return self.snapshot.seen

    cdef Seen* _seen_with_texts(self) except NULL:
        self.snapshot.hold_texts()
        return self._seen()

    cdef SnapshotAlerts _select(self, uint32_t* indexes, uint32_t size):
        """Select the alerts at these indexes of the snapshot. The result owns the malloc'ed array."""
        cdef SnapshotAlerts selection = SnapshotAlerts.__new__(SnapshotAlerts)
        selection.snapshot = self.snapshot
        selection.revived = self.revived
        selection.indexes = indexes
        selection.size = size
        return selection

    def __iter__(self):
        cdef uint32_t i
        cdef Seen seen
        for i in range(self.size):
            seen = shown_at(self, self._seen_with_texts(), i)
            yield self._alert(&seen)

    cdef object _alert(self, Seen* seen):
        cdef Table table = self.snapshot.table
        cdef const uint32_t* labels = self.snapshot.pairs + seen.first
        return self.snapshot.make_alert(
            table._texts(labels, seen.labels_size),
            table._texts(labels + seen.labels_size, seen.notes_size),
            (total_ns(&seen.starts), seen.starts.offset_s),
            (total_ns(&seen.ends), seen.ends.offset_s),
            (total_ns(&seen.updated), seen.updated.offset_s),
            "" if seen.url == NOTHING else table.pool.value_text(seen.url),
            bool(seen.is_timeout),
            not seen.has_ended,
        )

    # Questions about labels. They read the table's rows, so they need no texts in the snapshot.

    cdef bint _is_marked(self, uint32_t i, uint32_t marks) except -1:
        return marks == ALL_MARKS or self.snapshot.table.has_mark(self.snapshot.rows[self._index(i)], marks)

    cpdef list marked(self, uint32_t start, uint32_t count, uint32_t marks):
        cdef Table table = self.snapshot.table
        cdef uint32_t i
        cdef list marked_keys = []
        for i in range(start, min(self.size, start + count)):
            if self._is_marked(i, marks):
                marked_keys.append((i, table.key_of(self.snapshot.rows[self._index(i)])))
        return marked_keys

    def cohorts(self, uint32_t start, uint32_t count, uint32_t marks, dict tested not None):
        cdef Table table = self.snapshot.table
        cdef Snapshot snapshot = self.snapshot
        cdef uint32_t i, row
        cdef dict by_pairs = {}
        for i in range(start, min(self.size, start + count)):
            if self._is_marked(i, marks):
                row = self.snapshot.rows[self._index(i)]
                starts_ns = total_ns(start_of(snapshot, self._index(i)))
                cohort = by_pairs.setdefault(tested_pairs(table.pool, &table.rows[row], tested), [])
                cohort.append((i, table.key_of(row), starts_ns))
        return list(by_pairs.values())

    @property
    def digest(self):
        cdef Table table = self.snapshot.table
        cdef uint64_t digest = table.seed
        cdef uint64_t words[3]
        cdef Instant* starts
        cdef uint32_t i
        for i in range(self.size):
            starts = start_of(self.snapshot, self._index(i))
            words[0] = row_hash(table.pool, &table.rows[self.snapshot.rows[self._index(i)]])
            words[1], words[2] = starts.s, starts.ns
            digest = xxh64_with(<const uint8_t*>words, sizeof(words), digest, table.factor)
        return digest

    def reads_as(self, other):
        if not isinstance(other, SnapshotAlerts):
            return False
        cdef SnapshotAlerts theirs = other
        if theirs.size != self.size or theirs.snapshot.table is not self.snapshot.table:
            return False
        cdef Seen* own_seen = self._seen_with_texts()
        cdef Seen* their_seen = theirs._seen_with_texts()
        cdef uint32_t i
        cdef Seen own, their
        for i in range(self.size):
            own, their = shown_at(self, own_seen, i), shown_at(theirs, their_seen, i)
            if not reads_the_same(&own, self.snapshot.pairs, &their, theirs.snapshot.pairs):
                return False
        return True

    def labels_at(self, uint32_t i):
        if i >= self.size:
            raise IndexError(i)
        cdef Row* row = &self.snapshot.table.rows[self.snapshot.rows[self._index(i)]]
        return self.snapshot.table._texts(row.labels, row.labels_size)

    def stored_at(self, uint32_t i):
        if i >= self.size:
            raise IndexError(i)
        return self.snapshot.table.look_at(self.snapshot.rows[self._index(i)])

    def has_ended(self, uint32_t i):
        if i >= self.size:
            raise IndexError(i)
        return is_over(self, self._seen(), i)

    # Selections

    cpdef SnapshotAlerts without(self, list gone):
        cdef uint32_t* indexes
        cdef uint32_t i, size = 0
        cdef Py_ssize_t next = 0
        if not gone:
            return self
        indexes = <uint32_t*>memory(self.size * sizeof(uint32_t))
        for i in range(self.size):
            if next < len(gone) and gone[next] == i:
                next += 1
            else:
                indexes[size] = self._index(i)
                size += 1
        return self._select(indexes, size)

    def first(self, uint32_t count):
        cdef uint32_t* indexes
        cdef uint32_t i
        if count >= self.size:
            return self
        indexes = <uint32_t*>memory(count * sizeof(uint32_t))
        for i in range(count):
            indexes[i] = self._index(i)
        return self._select(indexes, count)

    def at(self, positions):
        cdef uint32_t i, position, size = len(positions)
        cdef SnapshotAlerts selection = self._select(<uint32_t*>memory(size * sizeof(uint32_t)), size)
        for i in range(size):
            position = positions[i]
            if position >= self.size:
                raise IndexError(position)
            selection.indexes[i] = self._index(position)
        return selection

    cpdef SnapshotAlerts still_firing(self):
        cdef Seen* seen = self._seen()
        return self.without([i for i in range(self.size) if is_over(self, seen, i)])

    def as_firing(self, hashes):
        cdef uint32_t i
        cdef Seen* seen = self._seen_with_texts()
        cdef uint32_t* indexes = NULL if self.indexes == NULL else copied(self.indexes, self.size)
        cdef SnapshotAlerts shown = self._select(indexes, self.size)
        cdef bytearray revived = bytearray(self.revived or self.snapshot.size)
        for i in range(self.snapshot.size):
            if seen[i].has_ended and seen[i].hash in hashes:
                revived[i] = 1
        shown.revived = bytes(revived)
        return shown

    def only_resolved(self):
        cdef Seen* seen = self._seen()
        return self.without([i for i in range(self.size) if not is_over(self, seen, i)])

    def begun_before(self, time_ns):
        cdef Seen* seen = self._seen()
        cdef Instant time = instant_of(time_ns, 0)
        cdef uint32_t i
        return [i for i in range(self.size) if is_before(&seen[self._index(i)].starts, &time)]

    @property
    def has_texts(self):
        return self.snapshot.has_texts

    def starts_ns(self, uint32_t start, uint32_t count):
        cdef Snapshot snapshot = self.snapshot
        cdef uint32_t i
        return [
            total_ns(start_of(snapshot, self._index(i)))
            for i in range(start, min(self.size, start + count))
        ]

    def ends_ns(self, of_firing_ns):
        cdef Seen* seen = self._seen()
        cdef uint32_t i
        return [
            total_ns(&seen[self._index(i)].ends) if is_over(self, seen, i) else of_firing_ns
            for i in range(self.size)
        ]

    def episodes_ns(self, uint32_t start, uint32_t count):
        cdef Seen* seen = self._seen()
        cdef uint32_t i
        return [seen[self._index(i)].began_us * 1000 for i in range(start, min(self.size, start + count))]

    def restored(self, before_ns, except_for):
        cdef Seen* seen = self._seen()
        cdef Instant before = instant_of(before_ns, 0)
        cdef Seen* alert
        cdef uint32_t i
        cdef list restored = []
        for i in range(self.size):
            alert = &seen[self._index(i)]
            if alert.is_restored and is_before(&alert.updated, &before) and alert.hash not in except_for:
                restored.append((i, alert.hash, total_ns(&alert.updated), total_ns(&alert.ends)))
        return restored

    # Hashes, as the notification log keeps them

    @property
    def hashes(self):
        cdef uint32_t i
        if self.known_hashes is None and self.indexes == NULL:
            self.known_hashes = self.snapshot.all_hashes
        if self.known_hashes is None:
            self._seen()
            self.known_hashes = tuple([hash_at(self.snapshot, self._index(i)) for i in range(self.size)])
            if self.indexes == NULL:
                self.snapshot.all_hashes = self.known_hashes
        return self.known_hashes

    @property
    def firing(self):
        return self.hashes_of(False)

    @property
    def resolved(self):
        return self.hashes_of(True)

    cdef tuple hashes_of(self, bint has_ended):
        """The hashes of the resolved alerts, or of the firing ones."""
        if has_ended:
            if self.known_resolved is None:
                self.known_resolved = self._hashes(True)
            return self.known_resolved
        if self.known_firing is None:
            self.known_firing = self._hashes(False)
        return self.known_firing

    cdef tuple _hashes(self, bint has_ended):
        cdef Seen* seen = self._seen()
        cdef uint32_t i, count = 0
        for i in range(self.size):
            count += is_over(self, seen, i) == has_ended
        if count == self.size:
            return self.hashes
        if count == 0:
            return ()
        return tuple([
            hash_at(self.snapshot, self._index(i))
            for i in range(self.size)
            if is_over(self, seen, i) == has_ended
        ])

    def json(self, *, bint by_name=False):
        cdef SnapshotJson writer = SnapshotJson(self)
        writer.by_name = by_name
        return writer

    def text_bytes(self):
        cdef Pool pool = self.snapshot.table.pool
        cdef Seen* all_seen = self._seen_with_texts()
        cdef Seen* seen
        cdef size_t total = 0
        cdef uint32_t i, pair
        for i in range(self.size):
            seen = &all_seen[self._index(i)]
            if seen.url != NOTHING:
                total += pool.pairs[seen.url].json_size
            for pair in range(seen.first, seen.first + seen.labels_size + seen.notes_size):
                total += pool.pairs[self.snapshot.pairs[pair]].json_size
        return total

    def made_at(self, uint32_t i, make):
        if i >= self.size:
            raise IndexError(i)
        cdef Table table = self.snapshot.table
        cdef Seen seen = shown_at(self, self._seen_with_texts(), i)
        cdef const uint32_t* labels = self.snapshot.pairs + seen.first
        return make(
            table._texts(labels, seen.labels_size),
            table._texts(labels + seen.labels_size, seen.notes_size),
            (total_ns(&seen.starts), seen.starts.offset_s),
            (total_ns(&seen.ends), seen.ends.offset_s) if seen.has_ended else None,
            "" if seen.url == NOTHING else table.pool.value_text(seen.url),
            seen.fingerprint,
        )

    def values_of(self, str name not None):
        cdef Pool pool = self.snapshot.table.pool
        cdef Seen* all_seen = self._seen_with_texts()
        cdef Seen* seen
        cdef const uint32_t* labels
        cdef uint32_t i, at, last_at = 0, last_pair = NOTHING
        cdef str value, last_value = ""
        for i in range(self.size):
            seen = &all_seen[self._index(i)]
            labels = self.snapshot.pairs + seen.first
            value = last_value
            # Most alerts have the pair of the one before at the same place. Looking at the others would miss the cache.
            if last_at >= seen.labels_size or labels[last_at] != last_pair:
                value = ""
                for at in range(seen.labels_size):
                    if pool.name_texts[pool.pairs[labels[at]].name] == name:
                        last_at, last_pair = at, labels[at]
                        value = last_value = pool.value_text(last_pair)
                        break
            yield value

    def common(self):
        cdef SnapshotWalk walk = SnapshotWalk(self)
        cdef Table table = self.snapshot.table
        while walk.next < self.size:
            walk.step()
        return table._texts(walk.labels, walk.labels_size), table._texts(walk.notes, walk.notes_size)


@cython.no_gc_clear
cdef class SnapshotWalk:
    """Goes through alerts, and knows the pairs that all it has seen have in common."""

    cdef SnapshotAlerts chosen
    cdef uint32_t next
    cdef Seen last
    cdef uint32_t* labels  # in common so far
    cdef uint32_t* notes
    cdef uint32_t labels_size, notes_size

    def __cinit__(self, SnapshotAlerts chosen not None):
        cdef Seen* first
        self.chosen = chosen
        if chosen.size:
            first = &chosen._seen_with_texts()[chosen._index(0)]
            self.labels = copied(chosen.snapshot.pairs + first.first, first.labels_size)
            self.labels_size = first.labels_size
            self.notes = copied(chosen.snapshot.pairs + first.first + first.labels_size, first.notes_size)
            self.notes_size = first.notes_size

    def __dealloc__(self):
        free(self.labels)
        free(self.notes)

    cdef Seen* step(self) except NULL:
        """The next alert."""
        cdef Pool pool = self.chosen.snapshot.table.pool
        self.last = shown_at(self.chosen, self.chosen._seen(), self.next)
        cdef Seen* seen = &self.last
        cdef const uint32_t* labels = self.chosen.snapshot.pairs + seen.first
        cdef const uint32_t* notes = labels + seen.labels_size
        self.labels_size = keep_common(pool, self.labels, self.labels_size, labels, seen.labels_size)
        self.notes_size = keep_common(pool, self.notes, self.notes_size, notes, seen.notes_size)
        self.next += 1
        return seen


@cython.final
cdef class SnapshotJson(SnapshotWalk):
    """Writes the JSON of the alerts in a message, some at a time."""

    cdef Text text
    cdef Second second  # the one that was written last
    cdef bint by_name

    def __dealloc__(self):
        free(self.text.bytes)

    def advance(self, size_t step_bytes):
        cdef Snapshot snapshot = self.chosen.snapshot
        cdef size_t end = self.text.size + step_bytes
        cdef bint follows
        while self.next < self.chosen.size and self.text.size < end:
            follows = self.next > 0
            write_alert(
                &self.text, snapshot.table.pool, self.step(), snapshot.pairs, &self.second, follows, self.by_name
            )
        return self.next == self.chosen.size

    def take(self):
        written = PyBytes_FromStringAndSize(<const char*>self.text.bytes, self.text.size)
        self.text.size = 0
        return written

    @property
    def common_labels(self):
        return object_of(self.chosen.snapshot.table.pool, self.labels, self.labels_size)

    @property
    def common_annotations(self):
        return object_of(self.chosen.snapshot.table.pool, self.notes, self.notes_size)


cdef inline uint32_t* copied(const uint32_t* pairs, uint32_t size) except NULL:
    cdef uint32_t* copy = <uint32_t*>memory(size * sizeof(uint32_t))
    if size:
        memcpy(copy, pairs, size * sizeof(uint32_t))
    return copy
