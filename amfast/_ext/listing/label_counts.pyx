# cython: freethreading_compatible=True
"""Counts alerts by their labels and by the silences that match them."""

cimport cython
from libc.stdint cimport uint8_t, uint32_t
from libc.stdlib cimport free, realloc
from libc.string cimport memcmp, memset

from amfast._ext.alerts.grouping cimport GroupRows
from amfast._ext.listing.alert_states cimport AlertStates
from amfast._ext.listing.listing cimport ACKNOWLEDGED, ACTIVE, PORTION_EFFORT, STATES, Listing
from amfast._ext.alerts.pool cimport Pair, Pool
from amfast._ext.containers.slots cimport NOTHING
from amfast._ext.alerts.table cimport Row, Table
from amfast._ext.listing.text_search cimport TextSearch

cdef enum:
    ROW_EFFORT = 2
    VALUES_MAX = 100  # at most so many values are returned
    UNMUTED = 100  # more than any rank: an alert that nothing mutes comes before all muted ones

cdef struct Label:
    uint32_t alerts
    uint32_t name
    uint32_t urgency  # of its worst alert, or 0 if that is not asked for

cdef struct Name:
    uint32_t alerts
    uint32_t values


@cython.final
@cython.no_gc_clear  # __dealloc__ needs the pool to release the pairs
cdef class LabelCounts:
    cdef Listing listing
    cdef Table table
    cdef GroupRows group  # the group whose alerts are counted; None for all alerts
    cdef uint32_t at  # the next row of the table, or the next position in the group
    cdef uint32_t looked_to  # the next pair to search for a word
    cdef Label* labels  # indexed by pair; a counted pair is referenced, so that its number is not reused
    cdef uint32_t labels_size
    cdef Name* names
    cdef uint32_t names_size
    cdef uint32_t[VALUES_MAX] best  # pairs, the best first
    cdef uint32_t best_size
    cdef dict by_silence
    cdef list collected_labels
    cdef uint32_t counted

    def __cinit__(self, Listing listing not None, GroupRows group=None):
        self.listing = listing
        self.group = group
        self.table = listing.table
        self.by_silence = {}
        self.collected_labels = []

    def __dealloc__(self):
        cdef uint32_t i
        for i in range(self.labels_size):
            if self.labels[i].alerts:
                self.table.pool.drop(i)
        free(self.labels)
        free(self.names)

    cdef int _begin(self) except -1:
        """Refresh what may have changed while the event loop ran."""
        cdef Pool pool = self.table.pool
        cdef void* grown
        self.listing._refresh()
        if pool.pairs_size > self.labels_size:
            grown = realloc(self.labels, pool.pairs_size * sizeof(Label))
            if grown == NULL:
                raise MemoryError
            self.labels = <Label*>grown
            memset(self.labels + self.labels_size, 0, (pool.pairs_size - self.labels_size) * sizeof(Label))
            self.labels_size = pool.pairs_size
        if pool.names_size > self.names_size:
            grown = realloc(self.names, pool.names_size * sizeof(Name))
            if grown == NULL:
                raise MemoryError
            self.names = <Name*>grown
            memset(self.names + self.names_size, 0, (pool.names_size - self.names_size) * sizeof(Name))
            self.names_size = pool.names_size
        return 0

    cdef bint _is_done(self) noexcept:
        if self.group is None:
            return self.at >= self.table.rows_size
        return self.at >= self.group.size

    cdef uint32_t _next(self) except? 0xFFFFFFFF:
        """Return the next alert to count, or NOTHING if all are counted or the event loop should run."""
        cdef Listing listing = self.listing
        cdef uint32_t id
        cdef bint is_all = listing.active and listing.silenced and listing.inhibited and listing.acknowledged
        while not self._is_done() and listing.effort < PORTION_EFFORT:
            id = self.at if self.group is None else self.group.rows[self.at]
            self.at += 1
            listing.effort += ROW_EFFORT
            if self.table.rows[id].labels != NULL and self.table.rows[id].groups and listing._passes(id):
                if listing.takes_receivers is not None and not self._has_receiver(id):
                    continue
                if is_all:
                    return id
                status = listing._status(id)
                if status is None:
                    self.at -= 1
                    return NOTHING
                if status[1]:
                    return id
        return NOTHING

    cdef bint _has_receiver(self, uint32_t id) except -1:
        if self.group is not None:
            return self.listing.takes_receivers((self.group.receiver,))
        return self.listing._receivers(self.table.rows[id].place) is not None

    def count_labels(self):
        cdef Row* row
        cdef uint32_t id, i
        self._begin()
        while (id := self._next()) != NOTHING:
            row = &self.table.rows[id]
            for i in range(row.labels_size):
                self._count(row.labels[i])
        return self._is_done()

    cdef inline void _count(self, uint32_t number) noexcept:
        cdef Label* label = &self.labels[number]
        cdef Pair* pair
        if label.alerts == 0:
            pair = self.table.pool.pairs[number]
            pair.refs += 1
            label.name = pair.name
            self.names[label.name].values += 1
        label.alerts += 1
        self.names[label.name].alerts += 1

    def weigh_values(self, str name, AlertStates states not None, bytes counted not None):
        cdef bytes encoded_name = name.encode("utf-8", "surrogatepass")
        cdef uint32_t number = self.table.pool.find_name(<const uint8_t*><const char*>encoded_name, len(encoded_name))
        cdef const char* state_by_row = counted
        cdef uint32_t size = min(<uint32_t>len(counted), self.table.rows_size, states.size)
        cdef uint32_t id, pair, urgency
        cdef int state
        self._begin()
        while self.at < size and number != NOTHING:
            if self.listing.effort >= PORTION_EFFORT:
                return False
            id = self.at
            self.at += 1
            self.listing.effort += ROW_EFFORT
            # An alert may have ended since it was counted, and another may have got its row.
            if not (state_by_row[id] and self.table.rows[id].labels != NULL and self.listing._passes(id)):
                continue
            if (pair := self.table.label(id, number)) == NOTHING:
                continue
            state = (state_by_row[id] - 1) % STATES
            urgency = 1 + 2 * states.ranks[states.rows[id].severity] + (state == ACTIVE)
            if state == ACTIVE or state == ACKNOWLEDGED:
                urgency += UNMUTED
            self._count(pair)
            self.labels[pair].urgency = max(self.labels[pair].urgency, urgency)
        return True

    def urgencies(self):
        cdef uint32_t i
        return [self.labels[self.best[i]].urgency for i in range(self.best_size)]

    def counts_by_name(self):
        cdef uint32_t i
        return [
            (self.table.pool.name_texts[i], self.names[i].alerts, self.names[i].values)
            for i in range(self.names_size)
            if self.names[i].alerts
        ]

    def labels_with(self, TextSearch part not None, str name, uint32_t count_max):
        cdef Pool pool = self.table.pool
        cdef bytes encoded_name = name.encode("utf-8", "surrogatepass")
        cdef uint32_t number = NOTHING
        if name:
            number = pool.find_name(<const uint8_t*><const char*>encoded_name, len(encoded_name))
        cdef uint32_t id, effort
        self._begin()
        while self.looked_to < self.labels_size and not (name and number == NOTHING):
            if self.listing.effort >= PORTION_EFFORT:
                return None
            id = self.looked_to
            self.looked_to += 1
            self.listing.effort += 1
            if self.labels[id].alerts and (number == NOTHING or self.labels[id].name == number):
                effort = part.effort
                if part.is_in(pool.pairs[id]):
                    self._compare(id, part, min(count_max, <uint32_t>VALUES_MAX))
                self.listing.effort += part.effort - effort
        best_pairs = [self.best[i] for i in range(self.best_size)]
        return [
            (pool.name_texts[self.labels[id].name], pool.value_text(id), self.labels[id].alerts) for id in best_pairs
        ]

    cdef int _compare(self, uint32_t id, TextSearch part, uint32_t count_max) except -1:
        """Insert a label into the ranking of the best ones so far."""
        cdef uint32_t at = self.best_size
        while at > 0 and self._is_better(id, self.best[at - 1], part):
            if at < count_max:
                self.best[at] = self.best[at - 1]
            at -= 1
        if at < count_max:
            self.best[at] = id
            self.best_size = min(self.best_size + 1, count_max)
        return 0

    cdef bint _is_better(self, uint32_t pair, uint32_t rival, TextSearch part) noexcept:
        cdef Pair** pairs = self.table.pool.pairs
        cdef bint begins = part.begins(pairs[pair])
        if begins != part.begins(pairs[rival]):
            return begins
        cdef Label* label = &self.labels[pair]
        cdef Label* other = &self.labels[rival]
        if label.urgency != other.urgency:
            return label.urgency > other.urgency
        if label.alerts != other.alerts or not label.urgency:
            return label.alerts > other.alerts
        # All nodes have to agree, or columns would come and go behind a balancer.
        cdef Pair* first = pairs[pair]
        cdef Pair* second = pairs[rival]
        if first.value_size != second.value_size:
            return first.value_size < second.value_size
        return memcmp(first.bytes + first.value_at, second.bytes + second.value_at, first.value_size) < 0

    def label_sets(self, Py_ssize_t count_max):
        cdef uint32_t id
        self._begin()
        while len(self.collected_labels) < count_max and (id := self._next()) != NOTHING:
            self.collected_labels.append(self.table._texts(self.table.rows[id].labels, self.table.rows[id].labels_size))
            self.listing.effort += ROW_EFFORT * (1 + self.table.rows[id].labels_size)
        if len(self.collected_labels) == count_max or self._is_done():
            return self.collected_labels
        return None

    def count_alerts(self):
        self._begin()
        while self._next() != NOTHING:
            self.counted += 1
        return self.counted if self._is_done() else None

    def count_by_silence(self):
        cdef uint32_t id
        cdef Row* row
        self._begin()
        while (id := self._next()) != NOTHING:
            row = &self.table.rows[id]
            if row.silences_seen != self.listing.silences_version or row.rules_seen != self.listing.rules_version:
                if not self.listing._see_mutes(id):
                    self.at -= 1
                    return None
                row = &self.table.rows[id]
            if row.silenced != NULL:
                for silence in <tuple>row.silenced:
                    self.by_silence[silence] = self.by_silence.get(silence, 0) + 1
                    self.listing.effort += ROW_EFFORT
        return self.by_silence if self._is_done() else None
