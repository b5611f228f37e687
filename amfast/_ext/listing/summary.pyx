# cython: freethreading_compatible=True
"""Sums up groups: it counts and compares the alerts that a listing would write.

Alerts are counted in row order for each distinct set of groups, and these counts are then added up for each group.
Going from group to group would cause a cache miss for each alert.
"""

cimport cython
from libc.stdint cimport int32_t, uint8_t, uint32_t, uint64_t
from libc.stdlib cimport calloc, free, malloc, realloc
from libc.string cimport memset

from amfast._ext.listing.alert_states cimport (
    IS_ACKNOWLEDGED,
    IS_INHIBITED,
    IS_SILENCED,
    NOT_KNOWN,
    SEVERITIES_MAX,
    AlertState,
    AlertStates,
    Passing,
)
from amfast._ext.alerts.grouping cimport GroupRows
from amfast._ext.codec.instant cimport Instant, is_before, total_ns
from amfast._ext.listing.listing cimport (
    ACKNOWLEDGED, ACTIVE, INHIBITED, MUTED, PORTION_EFFORT, SILENCED, STATES, Listing,
)
from amfast._ext.alerts.pieces cimport put, put_pairs
from amfast._ext.alerts.pool cimport WORD_BYTES, Pool
from amfast._ext.containers.sections cimport Sections, section_of, sections_free, sections_init
from amfast._ext.containers.slots cimport NOTHING, Slots, slots_add, slots_home, slots_next
from amfast._ext.alerts.table cimport Form, Row, StoredAlert, Table, notes_of
from amfast._ext.messages.message cimport row_hash

cdef enum:
    UNMUTED = 1 << 16  # above any rank, because an active alert matters more than a muted one of any severity
    GROUP_EFFORT = 25  # the work for one group takes as long as looking at so many rows
    ROW_EFFORT = 2
    ROWS_AN_EFFORT = 8  # so many counted rows make one unit of effort
    EXAMPLES = 6
    NOT_TAKEN = 1  # the alert does not pass the matchers
    TAKEN = 2

cdef struct Extremes:
    # The worst severity and the oldest start among some alerts of a group.
    int32_t severity  # 0 for none yet, else its number plus one
    Instant starts

cdef struct Tally:
    uint32_t[STATES] counts
    Extremes unmuted
    Extremes quiet

cdef struct GroupTally:
    void* group  # only compared by address; AlertStates keeps it alive
    bint is_wanted  # whether the group passes the filter
    Tally tally

cdef struct Spot:
    # Alerts that are in the same groups.
    bint is_known
    bint is_wanted  # whether any of the groups passes the filter
    bint is_muted  # whether all groups that pass the filter are muted
    Tally tally


cdef inline uint32_t tag_of(GroupRows group) noexcept:
    return <uint32_t>((<uint64_t><size_t><void*>group * 0x9E3779B97F4A7C15ULL) >> 32)


cdef inline void note(Extremes* extremes, int32_t severity, Instant* starts, const int32_t* ranks) noexcept:
    if extremes.severity == 0 or is_before(starts, &extremes.starts):
        extremes.starts = starts[0]
    if extremes.severity == 0 or ranks[severity - 1] > ranks[extremes.severity - 1]:
        extremes.severity = severity


cdef inline void note_all(Extremes* extremes, Extremes* part, const int32_t* ranks) noexcept:
    if part.severity:
        note(extremes, part.severity, &part.starts, ranks)


cdef void add_tally(Tally* sum, Tally* part, bint is_muted, const int32_t* ranks) noexcept:
    cdef int state
    for state in range(STATES):
        if is_muted and state == ACTIVE:
            sum.counts[<int>MUTED] += part.counts[state]
        else:
            sum.counts[state] += part.counts[state]
    note_all(&sum.quiet if is_muted else &sum.unmuted, &part.unmuted, ranks)
    note_all(&sum.quiet, &part.quiet, ranks)


cdef tuple facts_of(Tally* tally):
    cdef Extremes* extremes = &tally.unmuted if tally.unmuted.severity else &tally.quiet
    if extremes.severity == 0:
        return ()
    return (
        (tally.counts[0], tally.counts[1], tally.counts[2], tally.counts[3], tally.counts[4]),
        extremes.severity - 1,
        total_ns(&extremes.starts),
        extremes.starts.offset_s,
    )


@cython.final
@cython.no_gc_clear  # __dealloc__ needs the pool to release the pairs
cdef class _Shared:
    """The pairs that several alerts share. They are referenced, because the event loop runs between two alerts."""

    cdef Pool pool
    cdef uint32_t* pairs
    cdef uint32_t size
    cdef bint has_begun

    def __cinit__(self, Pool pool not None):
        self.pool = pool

    def __dealloc__(self):
        cdef uint32_t i
        for i in range(self.size):
            self.pool.drop(self.pairs[i])
        free(self.pairs)

    cdef int narrow(self, const uint32_t* pairs, uint32_t size) except -1:
        """Keep only the pairs that are also among these. Both lists are in name order."""
        cdef uint32_t i, j, kept_count = 0
        if not self.has_begun:
            self.has_begun = True
            self.pairs = <uint32_t*>malloc((size + 1) * sizeof(uint32_t))
            if self.pairs == NULL:
                raise MemoryError
            for i in range(size):
                self.pairs[i] = pairs[i]
                self.pool.pairs[pairs[i]].refs += 1
            self.size = size
            return 0
        for i in range(self.size):
            j = 0
            while j < size and pairs[j] != self.pairs[i]:
                j += 1
            if j < size:
                self.pairs[kept_count] = self.pairs[i]
                kept_count += 1
            else:
                self.pool.drop(self.pairs[i])
        self.size = kept_count
        return 0

    cdef bytes json(self):
        return json_of(self.pool, self.pairs, self.size)

    cdef bytes json_besides(self, const uint32_t* pairs, uint32_t size):
        """Return as JSON the pairs of an alert that the others do not share."""
        cdef uint32_t* unshared = <uint32_t*>malloc((size + 1) * sizeof(uint32_t))
        cdef uint32_t i, j, count = 0
        if unshared == NULL:
            raise MemoryError
        for i in range(size):
            j = 0
            while j < self.size and self.pairs[j] != pairs[i]:
                j += 1
            if j == self.size:
                unshared[count] = pairs[i]
                count += 1
        try:
            return json_of(self.pool, unshared, count)
        finally:
            free(unshared)


cdef bytes json_of(Pool pool, const uint32_t* pairs, uint32_t size):
    """Return pairs as a JSON object."""
    cdef size_t room = 2 + WORD_BYTES
    cdef uint32_t i
    cdef uint8_t* out
    cdef uint8_t* at
    for i in range(size):
        room += pool.pairs[pairs[i]].json_size + 1
    out = <uint8_t*>malloc(room)
    if out == NULL:
        raise MemoryError
    at = put(out, b"{", 1)
    at = put_pairs(at, pool.pairs, pairs, size)
    at = put(at, b"}", 1)
    try:
        return (<char*>out)[:at - out]
    finally:
        free(out)


@cython.final
cdef class SummaryWriter:
    cdef Listing listing
    cdef Table table
    cdef AlertStates states
    cdef Passing passing
    cdef object takes
    cdef uint32_t[SEVERITIES_MAX * STATES] totals
    cdef uint32_t counted_to  # the next row to count
    cdef Spot* spots
    cdef readonly uint32_t spots_size
    cdef uint32_t added_to  # the next spot to add up
    cdef Sections by_group  # finds the tally of each group
    cdef GroupTally* tallies
    cdef uint32_t tallies_size, tallies_room
    cdef uint32_t at  # the next spot, or the next position in the group under way
    cdef _Shared labels, notes
    cdef StoredAlert oldest  # the oldest of the worst alerts so far
    cdef int32_t weight  # the rank of ``oldest``
    cdef readonly set acknowledgements
    cdef readonly list examples
    cdef readonly dict values_by_name
    cdef dict first_of_spot  # several places can have the same groups; the first gets the tally of all
    cdef bytes left_out
    cdef readonly uint32_t left_out_count
    cdef readonly bytearray counted

    def __cinit__(
        self,
        Listing listing not None,
        AlertStates states not None,
        takes,
        Passing passing=None,
        bytes left_out not None=b"",
    ):
        self.left_out = left_out
        self.first_of_spot = {}
        self.counted = bytearray(states.size)
        self.listing = listing
        self.table = listing.table
        self.states = states
        self.takes = takes
        self.passing = Passing() if passing is None else passing
        sections_init(&self.by_group)
        self.spots_size = <uint32_t>len(states.spots)
        self.spots = <Spot*>calloc(self.spots_size + 1, sizeof(Spot))
        if self.spots == NULL:
            raise MemoryError

    def __dealloc__(self):
        free(self.spots)
        free(self.tallies)
        sections_free(&self.by_group)

    def begin(self):
        cdef Listing listing = self.listing
        listing._refresh()
        self.states.begin_step(listing)
        if not self._count_rows():
            return False
        return self._add_up()

    cdef bint _count_rows(self) except -1:
        """Count each alert once. Returns false if rows remain."""
        cdef Listing listing = self.listing
        cdef AlertStates states = self.states
        cdef AlertState* alert
        cdef int state
        cdef Spot* spot
        self.passing.fit(states.size)
        while self.counted_to < states.size:
            if self.counted_to % ROWS_AN_EFFORT == 0:
                if listing.effort >= PORTION_EFFORT:
                    return False
                listing.effort += 1
            alert = &states.rows[self.counted_to]
            self.counted_to += 1
            if alert.spot == NOTHING:
                continue
            # Checked for every row, so that the cache is complete up to here.
            if not self._takes(self.counted_to - 1, alert.since):
                continue
            state = self._state(alert.mutes)
            if state < 0:
                continue
            spot = &self.spots[alert.spot]
            if not spot.is_known:
                self._look_at_groups(spot, <tuple>states.spots[alert.spot])
            if not spot.is_wanted:
                continue
            if self._is_left_out(self.counted_to - 1):
                self.left_out_count += 1
                continue
            spot.tally.counts[state] += 1
            note(
                &spot.tally.unmuted if state == ACTIVE else &spot.tally.quiet,
                alert.severity + 1,
                &alert.starts,
                states.ranks,
            )
            if state == ACTIVE and spot.is_muted:
                state = MUTED
            self.totals[alert.severity * STATES + state] += 1
            if self.counted_to <= len(self.counted):
                (<char*>self.counted)[self.counted_to - 1] = state + 1
        self.passing.round = states.round
        return True

    cdef inline bint _is_left_out(self, uint32_t id) except -1:
        return id < len(self.left_out) and (<const char*>self.left_out)[id] != 0

    cdef inline bint _takes(self, uint32_t id, uint32_t since) except -1:
        """Return whether an alert passes the filter. Only the matchers' result is cached, as annotations can change."""
        cdef uint8_t* verdict = &self.passing.by_row[id]
        if self.listing.tests_size == 0:
            return True
        if verdict[0] == 0 or since > self.passing.round or self.listing.words:
            self.listing.effort += 1
            verdict[0] = TAKEN if self.listing._fulfils(id) else NOT_TAKEN
        return verdict[0] == TAKEN

    cdef int _look_at_groups(self, Spot* spot, tuple groups) except -1:
        cdef GroupRows group
        spot.is_known = spot.is_muted = True
        for group in groups:
            if self._is_wanted(group):
                spot.is_wanted = True
                spot.is_muted = spot.is_muted and bool(group.muted_by)
        self.listing.effort += GROUP_EFFORT
        return 0

    cdef GroupTally* _find(self, GroupRows group) noexcept:
        cdef uint32_t tag = tag_of(group)
        cdef Slots* slots = section_of(&self.by_group, tag)
        cdef uint32_t at = slots_home(slots, tag)
        while slots.at[at].id != NOTHING:
            if slots.at[at].tag == tag and self.tallies[slots.at[at].id].group == <void*>group:
                return &self.tallies[slots.at[at].id]
            at = slots_next(slots, at)
        return NULL

    cdef Tally* _tally_of(self, GroupRows group) noexcept:
        """Return the tally of a group, or NULL if the filter excludes the group or all its alerts."""
        cdef GroupTally* group_tally = self._find(group)
        if group_tally == NULL or not group_tally.is_wanted:
            return NULL
        return &group_tally.tally

    cdef bint _is_wanted(self, GroupRows group) except -1:
        """Return whether a group passes the filter, and make sure that it has a tally."""
        cdef uint32_t room = self.tallies_room * 2 + 64, tag = tag_of(group)
        cdef GroupTally* group_tally = self._find(group)
        cdef void* grown
        if group_tally != NULL:
            return group_tally.is_wanted
        if self.tallies_size == self.tallies_room:
            grown = realloc(self.tallies, room * sizeof(GroupTally))
            if grown == NULL:
                raise MemoryError
            self.tallies = <GroupTally*>grown
            self.tallies_room = room
        group_tally = &self.tallies[self.tallies_size]
        memset(group_tally, 0, sizeof(GroupTally))
        group_tally.group = <void*>group
        group_tally.is_wanted = self.takes(group)
        slots_add(section_of(&self.by_group, tag), tag, self.tallies_size)
        self.tallies_size += 1
        return group_tally.is_wanted

    cdef bint _add_up(self) except -1:
        """Add the counts to their groups. Returns false if some remain."""
        cdef Spot* spot
        cdef Tally* tally
        cdef GroupRows group
        while self.added_to < self.spots_size:
            if self.listing.effort >= PORTION_EFFORT:
                return False
            spot = &self.spots[self.added_to]
            self.added_to += 1
            if not spot.is_wanted:
                continue
            self.listing.effort += GROUP_EFFORT
            for group in <tuple>self.states.spots[self.added_to - 1]:
                tally = self._tally_of(group)
                if tally != NULL:
                    add_tally(tally, &spot.tally, bool(group.muted_by), self.states.ranks)
        return True

    def of_group(self, GroupRows group not None):
        cdef Tally* tally = self._tally_of(group)
        return () if tally == NULL else facts_of(tally)

    def of_part(self, GroupRows group not None, spots):
        cdef Tally tally
        cdef uint32_t number
        memset(&tally, 0, sizeof(Tally))
        for spot in spots:
            number = self.first_of_spot[spot]
            add_tally(&tally, &self.spots[number].tally, bool(group.muted_by), self.states.ranks)
        return facts_of(&tally)

    def of_spot(self, uint32_t number):
        if number >= self.spots_size:
            raise IndexError(number)
        facts = facts_of(&self.spots[number].tally)
        return (self.states.spots[number], facts) if facts else None

    def keep_spots(self, bytes is_kept not None):
        cdef uint32_t number, id, omitted = 0
        cdef char* counted = self.counted
        cdef const char* kept = is_kept
        if len(is_kept) != self.spots_size:
            raise ValueError("each spot has one byte")
        for number in range(self.spots_size):
            if not kept[number]:
                memset(&self.spots[number].tally, 0, sizeof(Tally))
        for id in range(min(len(self.counted), self.states.size)):
            number = self.states.rows[id].spot
            if counted[id] and number < self.spots_size and not kept[number]:
                counted[id] += STATES
                omitted += 1
        return omitted

    def find_spots(self):
        cdef Tally* tally
        cdef uint32_t first
        while self.at < self.spots_size:
            if self.listing.effort >= PORTION_EFFORT:
                return None
            tally = &self.spots[self.at].tally
            if tally.unmuted.severity or tally.quiet.severity:
                first = self.first_of_spot.setdefault(self.states.spots[self.at], self.at)
                if first != self.at:
                    add_tally(&self.spots[first].tally, tally, False, self.states.ranks)
            self.at += 1
            self.listing.effort += ROW_EFFORT
        self.at = 0
        return self.first_of_spot.keys()

    cdef object _spot_of(self, uint32_t id):
        """Return the groups of an alert, or None if it has come since the alerts were counted."""
        if id >= self.states.size or self.states.rows[id].spot == NOTHING:
            return None
        return self.states.spots[self.states.rows[id].spot]

    def collect(self, GroupRows group not None, dict by_spot not None):
        cdef uint32_t id
        cdef int state
        cdef Row* row
        while self.at < group.size:
            if self.listing.effort >= PORTION_EFFORT:
                return False
            id = group.rows[self.at]
            self.at += 1
            self.listing.effort += 2 * ROW_EFFORT
            alerts = by_spot.get(self._spot_of(id))
            if alerts is None or self._is_left_out(id) or not self.listing._passes(id):
                continue
            state = self._state(self.states.rows[id].mutes)
            if state == ACTIVE or state == ACKNOWLEDGED:
                row = &self.table.rows[id]
                alert_hash = row_hash(self.table.pool, row)
                alerts[state == ACKNOWLEDGED][alert_hash] = row.episode.began_us * 1000
        self.at = 0
        return True

    def compare(self, GroupRows group not None, spots=None, names=()):
        cdef uint32_t id, pair
        cdef int32_t weight
        cdef int mutes, state
        cdef Row* row
        cdef Form* form
        cdef bint is_muted = bool(group.muted_by)
        if self.labels is None:
            self.labels, self.notes = _Shared(self.table.pool), _Shared(self.table.pool)
            self.oldest = None
            self.acknowledgements = set()
            self.examples = []
            self.values_by_name = {name: set() for name in names}
        cdef list value_sets = []
        for name in names:
            encoded = name.encode()
            value_sets.append((self.table.pool.find_name(encoded, len(encoded)), self.values_by_name[name]))
        while self.at < group.size:
            if self.listing.effort >= PORTION_EFFORT:
                return None
            id = group.rows[self.at]
            self.at += 1
            self.listing.effort += 2 * ROW_EFFORT
            if self._is_left_out(id) or not self.listing._passes(id):
                continue
            if spots is not None and self._spot_of(id) not in spots:
                continue
            mutes = self.states.mutes_of(self.listing, id)
            if mutes == NOT_KNOWN:
                self.at -= 1
                return None
            state = self._state(mutes)
            if state < 0:
                continue
            weight = self.states.ranks[self.states.severity_of(id)]
            if state == ACTIVE and not is_muted:
                weight += UNMUTED
            row = &self.table.rows[id]
            for name_number, values in value_sets:
                pair = self.table.label(id, name_number)
                (<set>values).add("" if pair == NOTHING else self.table.pool.value_text(pair))
                self.listing.effort += ROW_EFFORT
            if state == ACKNOWLEDGED:
                self.acknowledgements.update(<tuple>row.silenced)
            form = &self.table.forms[row.current_form]
            self.labels.narrow(row.labels, row.labels_size)
            self.notes.narrow(notes_of(form), form.notes_size)
            if self.oldest is None or weight > self.weight:
                self.examples.clear()
            if len(self.examples) < EXAMPLES and (self.oldest is None or weight >= self.weight):
                self.examples.append(self.table._texts(row.labels, row.labels_size))
                self.listing.effort += ROW_EFFORT * row.labels_size
            if (
                self.oldest is None
                or weight > self.weight
                or (weight == self.weight and self._is_older(row, &self.table.rows[self.oldest.row]))
            ):
                self.oldest, self.weight = self.table.look_at(id), weight
                self.listing.effort += GROUP_EFFORT
        texts = ()
        if self.oldest is not None:
            row = &self.table.rows[self.oldest.row]
            form = &self.table.forms[row.current_form]
            texts = (
                self.labels.json(),
                self.notes.json(),
                self.labels.json_besides(row.labels, row.labels_size),
                self.notes.json_besides(notes_of(form), form.notes_size),
            )
        self.labels = self.notes = self.oldest = None
        self.at = 0
        return texts

    cdef bint _is_older(self, Row* row, Row* oldest) noexcept:
        """Return whether an alert began before the oldest so far. Ties are broken in the same way on all nodes."""
        if is_before(&row.starts, &oldest.starts):
            return True
        return not is_before(&oldest.starts, &row.starts) and row.fingerprint < oldest.fingerprint

    def total(self, int severity):
        return tuple([self.totals[severity * STATES + state] for state in range(STATES)])

    cdef inline int _state(self, int mutes) noexcept:
        """Return the state under which an alert with these mutes is counted, or -1 if the filter excludes it."""
        cdef Listing listing = self.listing
        if mutes & IS_INHIBITED and not listing.inhibited:
            return -1
        if mutes & IS_SILENCED:
            return SILENCED if listing.silenced else -1
        if mutes & IS_ACKNOWLEDGED:
            return ACKNOWLEDGED if listing.acknowledged else -1
        if mutes & IS_INHIBITED:
            return INHIBITED
        return ACTIVE if listing.active else -1
