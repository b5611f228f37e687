# cython: freethreading_compatible=True
"""Counts the alerts of a summary by their ``alertname`` and ``severity``, and the labels of those that share both.

``read_side/queries/folds.py`` decides from these counts what folds. Each pair of a name and a severity is a *kind*, with a number.
"""

from array import array

cimport cython
from libc.stdint cimport uint32_t, uint64_t
from libc.stdlib cimport calloc, free, realloc
from libc.string cimport memcmp, memset

from amfast._ext.alerts.pool cimport Pair, Pool
from amfast._ext.alerts.table cimport Row, Table
from amfast._ext.codec.instant cimport Instant, is_before, total_ns
from amfast._ext.containers.slots cimport NOTHING
from amfast._ext.listing.alert_states cimport AlertState, AlertStates
from amfast._ext.listing.listing cimport ACKNOWLEDGED, ACTIVE, PORTION_EFFORT, SILENCED, STATES, Listing
from amfast._ext.messages.message cimport row_hash

cdef extern from *:
    void prefetch "__builtin_prefetch"(const void*) nogil

cdef enum:
    CACHED_KINDS = 2048
    FREQUENT = 3  # so many of a label's most frequent values are kept
    ROW_EFFORT = 2
    OBJECT_EFFORT = 25  # making a Python object takes as long as looking at so many rows

cdef struct KindPart:
    # The alerts of a kind that fire unmuted or acknowledged, or else its other alerts.
    uint32_t last_row  # they form a list, through ``NameCounts.row_before``
    uint32_t size
    Instant starts  # the oldest

cdef struct KindCounts:
    uint32_t[STATES] by_state
    KindPart[2] parts  # the quiet alerts, and the firing ones

cdef struct LabelValues:
    uint32_t distinct
    uint32_t[FREQUENT] frequent  # pairs, the most frequent first


cdef void* resized(void* items, size_t size) except NULL:
    items = realloc(items, size + 1)
    if items == NULL:
        raise MemoryError
    return items


@cython.final
@cython.no_gc_clear  # __dealloc__ needs the pool to release the pairs
cdef class NameCounts:
    cdef Listing listing
    cdef AlertStates states
    cdef Table table
    cdef Pool pool
    cdef bytes counted
    cdef bint has_omitted
    cdef uint32_t at  # the next row to sort, and later the next row whose labels are counted
    cdef uint32_t* row_before
    cdef KindCounts* counts
    cdef uint32_t counts_room
    cdef uint32_t* last_part_of_spot  # what ``parts_by_spot`` has last got for a spot, plus one
    cdef dict numbers  # of the kinds, by name and severity
    cdef readonly list kinds
    cdef readonly dict parts_by_spot
    cdef readonly dict silences_by_kind
    cdef readonly set acknowledgements
    # The labels that are being counted. Their pairs are referenced, because the event loop runs between two steps.
    cdef dict alerts_by_spot  # None between two calls of ``read``
    cdef uint32_t* by_pair
    cdef uint32_t* seen_pairs
    cdef uint32_t by_pair_size, seen_size

    def __cinit__(self, Listing listing not None, AlertStates states not None, bytes counted not None):
        self.listing, self.states, self.counted = listing, states, counted
        self.has_omitted = bool(counted.translate(None, bytes(range(STATES + 1))))
        self.table = listing.table
        self.pool = listing.table.pool
        self.numbers, self.kinds, self.parts_by_spot, self.silences_by_kind = {}, [], {}, {}
        self.row_before = <uint32_t*>resized(NULL, len(counted) * sizeof(uint32_t))
        self.last_part_of_spot = <uint32_t*>calloc(len(states.spots) + 1, sizeof(uint32_t))
        if self.last_part_of_spot == NULL:
            raise MemoryError

    def __dealloc__(self):
        self._release_pairs()
        free(self.row_before)
        free(self.counts)
        free(self.last_part_of_spot)
        free(self.by_pair)
        free(self.seen_pairs)

    def sort(self):
        # The numbers of names and pairs hold only until the event loop runs again, and so does this cache.
        cdef uint32_t alertname = self.pool.find_name(b"alertname", 9), severity = self.pool.find_name(b"severity", 8)
        cdef uint64_t[CACHED_KINDS] cached_pairs
        cdef uint32_t[CACHED_KINDS] cached_kinds
        cdef const char* counted = self.counted
        cdef uint32_t id, name_pair, severity_pair, slot
        cdef uint32_t size = <uint32_t>len(self.counted), laps = 1 + self.has_omitted
        cdef uint64_t pairs
        cdef bint is_omitted
        memset(cached_kinds, 0xFF, sizeof(cached_kinds))
        self.listing._refresh()
        # Omitted alerts make no kinds, so they come in a second lap, in which all kinds are known.
        while self.at < laps * size:
            if self.listing.effort >= PORTION_EFFORT:
                return False
            is_omitted = self.at >= size
            id = self.at - is_omitted * size
            self.at += 1
            self.listing.effort += ROW_EFFORT
            if not (counted[id] and (counted[id] > STATES) == is_omitted and self._is_still_there(id)):
                continue
            name_pair, severity_pair = self.table.label(id, alertname), self.table.label(id, severity)
            pairs = <uint64_t>name_pair << 32 | severity_pair
            slot = (pairs * 0x9E3779B97F4A7C15ULL >> 32) % CACHED_KINDS
            if cached_kinds[slot] == NOTHING or cached_pairs[slot] != pairs:
                cached_pairs[slot], cached_kinds[slot] = pairs, self._kind(name_pair, severity_pair, is_omitted)
            if cached_kinds[slot] != NOTHING:
                self._add(id, cached_kinds[slot], (counted[id] - 1) % STATES, is_omitted)
        return True

    cdef bint _is_still_there(self, uint32_t id) except -1:
        """An alert may have ended since it was counted, and another may have got its row."""
        return id < self.table.rows_size and self.table.rows[id].labels != NULL and self.listing._passes(id)

    cdef uint32_t _kind(self, uint32_t name_pair, uint32_t severity_pair, bint is_omitted) except? 0xFFFFFFFF:
        cdef uint32_t size = <uint32_t>len(self.kinds)
        self.listing.effort += OBJECT_EFFORT
        texts = (
            "" if name_pair == NOTHING else self.pool.value_text(name_pair),
            "" if severity_pair == NOTHING else self.pool.value_text(severity_pair),
        )
        if texts in self.numbers:
            return self.numbers[texts]
        if is_omitted:
            return NOTHING
        if size == self.counts_room:
            self.counts = <KindCounts*>resized(self.counts, (2 * size + 16) * sizeof(KindCounts))
            self.counts_room = 2 * size + 16
        memset(&self.counts[size], 0, sizeof(KindCounts))
        self.kinds.append(texts)
        self.numbers[texts] = size
        return size

    cdef int _add(self, uint32_t id, uint32_t kind, int state, bint is_omitted) except -1:
        cdef AlertState* alert = &self.states.rows[id]
        cdef bint is_firing = state == ACTIVE or state == ACKNOWLEDGED
        cdef KindPart* part = &self.counts[kind].parts[is_firing]
        self.counts[kind].by_state[state] += 1
        self.row_before[id] = part.last_row if part.size else NOTHING
        if not part.size or is_before(&alert.starts, &part.starts):
            part.starts = alert.starts
        part.last_row = id
        part.size += 1
        if state == SILENCED and self.table.rows[id].silenced != NULL:
            self._add_silences(kind, <tuple>self.table.rows[id].silenced)
        if not is_omitted and self.last_part_of_spot[alert.spot] != 2 * kind + is_firing + 1:
            self.last_part_of_spot[alert.spot] = 2 * kind + is_firing + 1
            self.listing.effort += OBJECT_EFFORT
            spot = self.states.spots[alert.spot]
            parts = self.parts_by_spot.get(spot, ())
            if (kind, is_firing) not in parts:
                self.parts_by_spot[spot] = (*parts, (kind, is_firing))
        return 0

    cdef int _add_silences(self, uint32_t kind, tuple silence_ids) except -1:
        cdef set known = self.silences_by_kind.get(kind)
        if known is None:
            known = self.silences_by_kind[kind] = set()
        for silence_id in silence_ids:
            known.add(silence_id)
            self.listing.effort += 2 * ROW_EFFORT
        return 0

    cdef KindPart* _part(self, Py_ssize_t kind, bint is_firing) except NULL:
        if not 0 <= kind < len(self.kinds):
            raise IndexError(kind)
        return &self.counts[kind].parts[is_firing]

    def of_kind(self, Py_ssize_t kind, bint is_firing):
        cdef KindPart* part = self._part(kind, is_firing)
        return tuple(self.counts[kind].by_state), total_ns(&part.starts), part.starts.offset_s

    def read(self, Py_ssize_t kind, bint is_firing):
        cdef KindPart* part = self._part(kind, is_firing)
        cdef uint32_t id, i, pair
        cdef Row* row
        self.listing._refresh()
        self._fit_pairs()
        if self.alerts_by_spot is None:
            self.alerts_by_spot, self.acknowledgements = {}, set()
            self.at = part.last_row if part.size else NOTHING
        while self.at != NOTHING:
            if self.listing.effort >= PORTION_EFFORT:
                return None
            id = self.at
            self.at = self.row_before[id]
            self._bring_near(self.at)
            if not self._is_still_there(id):
                continue
            row = &self.table.rows[id]
            self.listing.effort += 2 * ROW_EFFORT + row.labels_size // 2
            if is_firing and (<const char*>self.counted)[id] <= STATES:
                self._add_hash(id, row)
            for i in range(row.labels_size):
                pair = row.labels[i]
                if not self.by_pair[pair]:
                    self.pool.pairs[pair].refs += 1
                    self.seen_pairs[self.seen_size] = pair
                    self.seen_size += 1
                self.by_pair[pair] += 1
        try:
            return self._frequent_values(), self.alerts_by_spot
        finally:
            self.alerts_by_spot = None
            self._release_pairs()

    cdef int _add_hash(self, uint32_t id, Row* row) except -1:
        spot = self.states.spots[self.states.rows[id].spot]
        cdef tuple alerts = self.alerts_by_spot.get(spot)
        if alerts is None:
            alerts = self.alerts_by_spot[spot] = (array("Q"), {})
            self.listing.effort += OBJECT_EFFORT
        if (<const char*>self.counted)[id] - 1 == ACKNOWLEDGED:
            (<dict>alerts[1])[row_hash(self.pool, row)] = row.episode.began_us * 1000
            if row.silenced != NULL:
                self.acknowledgements.update(<tuple>row.silenced)
        else:
            alerts[0].append(row_hash(self.pool, row))
        return 0

    cdef inline void _bring_near(self, uint32_t id) noexcept:
        """The rows of a kind lie far apart. So fetch the next one's labels, and the row after it, ahead of time."""
        if id < self.table.rows_size:
            prefetch(self.table.rows[id].labels)
            if self.row_before[id] < self.table.rows_size:
                prefetch(&self.table.rows[self.row_before[id]])
                prefetch(&self.table.rows[self.row_before[id]].ends)

    cdef int _fit_pairs(self) except -1:
        cdef uint32_t size = self.pool.pairs_size
        if size > self.by_pair_size:
            self.seen_pairs = <uint32_t*>resized(self.seen_pairs, size * sizeof(uint32_t))
            self.by_pair = <uint32_t*>resized(self.by_pair, size * sizeof(uint32_t))
            memset(self.by_pair + self.by_pair_size, 0, (size - self.by_pair_size) * sizeof(uint32_t))
            self.by_pair_size = size
        return 0

    cdef void _release_pairs(self) noexcept:
        cdef uint32_t i
        for i in range(self.seen_size):
            self.by_pair[self.seen_pairs[i]] = 0
            self.pool.drop(self.seen_pairs[i])
        self.seen_size = 0

    cdef dict _frequent_values(self):
        cdef LabelValues* by_name = <LabelValues*>calloc(self.pool.names_size + 1, sizeof(LabelValues))
        cdef LabelValues* values
        cdef uint32_t i, pair, position
        if by_name == NULL:
            raise MemoryError
        for i in range(self.seen_size):
            pair = self.seen_pairs[i]
            values = &by_name[self.pool.pairs[pair].name]
            position = min(values.distinct, <uint32_t>FREQUENT)
            values.distinct += 1
            while position and self._goes_before(pair, values.frequent[position - 1]):
                position -= 1
                if position + 1 < FREQUENT:
                    values.frequent[position + 1] = values.frequent[position]
            if position < FREQUENT:
                values.frequent[position] = pair
        self.listing.effort += self.seen_size
        cdef dict result = {}
        try:
            for i in range(self.pool.names_size):
                if by_name[i].distinct:
                    frequent = []
                    for position in range(min(by_name[i].distinct, <uint32_t>FREQUENT)):
                        pair = by_name[i].frequent[position]
                        frequent.append((self.pool.value_text(pair), self.by_pair[pair]))
                    result[self.pool.name_texts[i]] = by_name[i].distinct, frequent
            return result
        finally:
            free(by_name)

    cdef bint _goes_before(self, uint32_t pair, uint32_t other) noexcept:
        """Of equally frequent values the shortest goes first, so that db-2 precedes db-10, and all nodes agree."""
        cdef Pair* first = self.pool.pairs[pair]
        cdef Pair* second = self.pool.pairs[other]
        if self.by_pair[pair] != self.by_pair[other]:
            return self.by_pair[pair] > self.by_pair[other]
        if first.value_size != second.value_size:
            return first.value_size < second.value_size
        return memcmp(first.bytes + first.value_at, second.bytes + second.value_at, first.value_size) < 0
