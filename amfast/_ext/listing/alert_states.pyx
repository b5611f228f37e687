# cython: freethreading_compatible=True
"""The facts that summaries need about each alert, in one contiguous array.

Scanning all alerts takes milliseconds, because they are scattered in memory. After a change it is done once for all
summaries.
"""

cimport cython
from cpython.tuple cimport PyTuple_GET_SIZE
from libc.stdint cimport int32_t, uint8_t, uint32_t, uint64_t
from libc.stdlib cimport free, realloc
from libc.string cimport memset

from amfast._ext.alerts.grouping cimport GroupRows, Place, Places
from amfast._ext.codec.instant cimport is_before, is_unset
from amfast._ext.listing.listing cimport PORTION_EFFORT, Listing
from amfast._ext.containers.slots cimport NOTHING
from amfast._ext.alerts.table cimport Row
from amfast._ext.codec.xxh64 cimport xxh64_with

from amfast._ext.containers.large import large_list

cdef enum:
    SPOT_EFFORT = 10  # of releasing a spot, which may be the last reference to groups that have ended
    ROW_EFFORT = 2
    BLOCK_ROWS = 32  # rows whose memory is fetched in parallel


@cython.final
cdef class AlertStates:
    def __cinit__(self, Places places not None, rank_of):
        self.places = places
        self.table = places.table
        self.rank_of = rank_of
        self.spots = []

    def __dealloc__(self):
        free(self.rows)
        free(self.by_place)

    def scan(self, Listing listing not None):
        cdef uint32_t end
        if self.listing is not listing:
            if len(self.spots) > PORTION_EFFORT // SPOT_EFFORT:
                self.listing = None
                del self.spots[len(self.spots) - PORTION_EFFORT // SPOT_EFFORT:]
                return False
            self._begin(listing)
        end = min(self.table.rows_size, self.room)  # rows that were added beyond the room wait for the next scan
        listing._refresh()
        self.begin_step(listing)
        while self.size < end:
            if listing.effort >= PORTION_EFFORT:
                return False
            if self.size % BLOCK_ROWS == 0:
                self._bring_labels_near(self.size)
            if not self._look_at(self.size):
                return False
            self.size += 1
            listing.effort += ROW_EFFORT
        return True

    cdef int _begin(self, Listing listing) except -1:
        cdef uint32_t room = self.table.rows_size + self.table.rows_size // 4 + 64
        cdef void* grown
        if self.room < room or self.room > 4 * room:
            grown = realloc(self.rows, room * sizeof(AlertState))
            if grown == NULL:
                raise MemoryError
            self.rows = <AlertState*>grown
            self.size = min(self.size, room)
            self.room = room
        self.known_to = self.size
        self.listing = listing
        self.size = 0
        self.round += 1
        self.spots = large_list(())
        if self.by_place != NULL:
            memset(self.by_place, 0, self.by_place_size * sizeof(uint32_t))
        self.severities = [""]
        self.numbers = {"": 0}
        self.ranks[0] = self.rank_of("")
        return 0

    cdef int begin_step(self, Listing listing) except -1:
        """Refresh what may have changed while the event loop ran."""
        self.in_force = listing.mutes.silences_in_force
        self.name = self.table.pool.find_name(b"severity", 8)
        memset(self.known_pairs, 0xFF, sizeof(self.known_pairs))  # NOTHING
        return 0

    cdef bint _look_at(self, uint32_t id) except -1:
        """Record the state of an alert. Returns false if it is not known yet what mutes it."""
        cdef AlertState* state
        cdef Row* row = &self.table.rows[id]
        cdef uint64_t tag
        cdef int mutes
        cdef int32_t severity
        cdef uint32_t spot
        if id >= self.known_to:  # initialized one by one, as a million at once would take long
            memset(&self.rows[id], 0, sizeof(AlertState))
            self.known_to = id + 1
        if (
            row.labels == NULL
            or row.groups == 0
            or row.place == NOTHING
            or (not is_unset(&row.ends) and is_before(&row.ends, &self.listing.now))
        ):
            self.rows[id].spot = NOTHING
            self.rows[id].tag = 0  # so that its labels count as new if it comes again
            return True
        # The numbers of pairs are not enough, because those of removed alerts are reused.
        tag = row.fingerprint ^ xxh64_with(
            <const uint8_t*>row.labels, row.labels_size * sizeof(uint32_t), self.table.seed, self.table.factor
        )
        mutes = self.mutes_of(self.listing, id)
        if mutes == NOT_KNOWN:
            return False
        severity = self.severity_of(id)
        spot = self._spot(id)
        row = &self.table.rows[id]
        state = &self.rows[id]
        if state.tag != tag:
            state.tag, state.since = tag, self.round
        state.starts = row.starts
        state.mutes = mutes
        state.severity = severity
        state.spot = spot
        return True

    cdef void _bring_labels_near(self, uint32_t first) noexcept:
        """Prefetch the labels of the next rows together, because waiting for each in turn is slow."""
        cdef uint32_t id, sum = 0
        cdef Row* row
        for id in range(first, min(first + BLOCK_ROWS, self.table.rows_size)):
            row = &self.table.rows[id]
            if row.labels != NULL and self.label_at < row.labels_size:
                sum += row.labels[self.label_at]
        self.touched = sum

    cdef uint32_t _spot(self, uint32_t id) except? 0xFFFFFFFF:
        """Return the number of the set of groups that an alert is in."""
        cdef Row* row = &self.table.rows[id]
        cdef Place* place = &self.places.places[row.place]
        cdef uint32_t number, size
        cdef tuple groups = <tuple>place.groups
        cdef void* grown
        if row.placed != <uint32_t>PyTuple_GET_SIZE(groups):
            # The alert was resolved for some of its groups, and fires again because the clock was set back.
            self.spots.append(tuple([group for group in groups if (<GroupRows>group).has(id)]))
            return <uint32_t>len(self.spots) - 1
        if row.place >= self.by_place_size:
            size = self.places.places_size
            grown = realloc(self.by_place, size * sizeof(uint32_t))
            if grown == NULL:
                raise MemoryError
            self.by_place = <uint32_t*>grown
            memset(self.by_place + self.by_place_size, 0, (size - self.by_place_size) * sizeof(uint32_t))
            self.by_place_size = size
        number = self.by_place[row.place]
        if number == 0 or self.spots[number - 1] is not groups:  # another place may have got the number
            self.spots.append(groups)
            number = self.by_place[row.place] = <uint32_t>len(self.spots)
        return number - 1

    cdef int mutes_of(self, Listing listing, uint32_t id) except -1:
        """Return whether an alert is silenced, acknowledged and inhibited now, or NOT_KNOWN."""
        cdef Row* row = &self.table.rows[id]
        cdef int mutes = 0
        if row.silences_seen != listing.silences_version or row.rules_seen != listing.rules_version:
            if not listing._see_mutes(id):
                return NOT_KNOWN
            row = &self.table.rows[id]
        if row.inhibited != NULL:
            mutes = IS_INHIBITED
        if row.silenced != NULL:
            for silence in <tuple>row.silenced:
                in_force = self.in_force.get(silence)
                if in_force is None:
                    in_force = 0
                    if listing.mutes.active((silence,)):
                        in_force = IS_ACKNOWLEDGED if listing.mutes.are_acknowledgements((silence,)) else IS_SILENCED
                    self.in_force[silence] = in_force
                mutes |= <int>in_force
                if mutes & IS_SILENCED:
                    break
        return mutes

    cdef int32_t severity_of(self, uint32_t id) except -1:
        """Return the number of an alert's severity."""
        cdef Row* row = &self.table.rows[id]
        cdef uint32_t pair = NOTHING
        if self.name == NOTHING:
            return 0
        if self.label_at < row.labels_size:
            pair = row.labels[self.label_at]
        if pair == NOTHING or self.table.pool.pairs[pair].name != self.name:
            pair = self._find_severity(row)
            if pair == NOTHING:
                return 0
        if self.known_pairs[pair % PAIRS_KNOWN] != pair:
            self.known_severities[pair % PAIRS_KNOWN] = self._number(self.table.pool.value_text(pair))
            self.known_pairs[pair % PAIRS_KNOWN] = pair
        return self.known_severities[pair % PAIRS_KNOWN]

    cdef uint32_t _find_severity(self, Row* row) noexcept:
        """Find an alert's severity pair, and remember its position, where the next alert usually has it too."""
        cdef uint32_t i
        for i in range(row.labels_size):
            if self.table.pool.pairs[row.labels[i]].name == self.name:
                self.label_at = i
                return row.labels[i]
        return NOTHING

    cdef object _number(self, str text):
        number = self.numbers.get(text)
        if number is None:
            if len(self.severities) == SEVERITIES_MAX:
                return 0
            number = self.numbers[text] = len(self.severities)
            self.ranks[number] = self.rank_of(text)
            self.severities.append(text)
        return number


@cython.final
cdef class Passing:
    def __dealloc__(self):
        free(self.by_row)

    cdef int fit(self, uint32_t size) except -1:
        """Make room for so many rows."""
        cdef void* grown
        if size > self.size:
            grown = realloc(self.by_row, size)
            if grown == NULL:
                raise MemoryError
            self.by_row = <uint8_t*>grown
            memset(self.by_row + self.size, 0, size - self.size)
            self.size = size
        return 0
