# cython: freethreading_compatible=True
"""Places, which remember where alerts with certain labels are routed, and the rows of each group."""

cimport cython
from cpython.ref cimport PyObject, Py_INCREF, Py_XDECREF
from libc.stdint cimport uint8_t, uint32_t
from libc.stdlib cimport free, malloc, realloc
from libc.string cimport memcmp, memcpy, memmove, memset

from amfast._ext.codec.instant cimport Instant, instant_of, is_before, is_unset
from amfast._ext.containers.numbers cimport (
    is_roomy, numbers_end, numbers_free, numbers_give, numbers_make_room, numbers_take,
)
from amfast._ext.alerts.pool cimport Pair, Pool, compare_bytes, free_pairs, numbers_of, room_for_pairs
from amfast._ext.containers.sections cimport section_of, sections_clear, sections_fit, sections_free, sections_init
from amfast._ext.containers.slots cimport NOTHING, Slots, slots_add, slots_home, slots_next, slots_remove, slots_resize
from amfast._ext.alerts.table cimport STORED, Row, StoredAlert, Table
from amfast._ext.alerts.verdicts cimport verdicts_refresh

cdef enum:
    FEW = 16  # up to so many new rows are sorted by insertion
    LOOKED_THROUGH_MAX = 64  # a group up to this size is searched without an index
    SHARED_TEXTS = 1000  # so many label values are shared among groups
    SHARED_LETTERS = 100  # the longest value that is shared
    TESTED = 2

# The kinds of pairs. Each number between UNSEEN and OWN stands for several values that are routed alike.
cdef enum:
    UNASKED = 0  # ``kind_of`` has not been called for the pair yet
    UNSEEN = 1  # the pair is routed like a missing label
    OWN = 255  # no other pair is known to be routed like this one


@cython.final
cdef class Places(Router):
    """Puts every reported row into the groups of its place."""

    def __cinit__(self, Table table):
        self.table = table
        self.unplaced = []
        self.texts = {}
        self.relevant, self.tested = set(), set()
        memset(self.examples, 0xFF, sizeof(self.examples))
        sections_init(&self.by_pairs)
        table.router = self

    def __dealloc__(self):
        cdef uint32_t i
        for i in range(self.places_size):
            if self.places[i].groups != NULL:
                free_pairs(&self.places[i].pairs, self.places[i].size)
                Py_XDECREF(self.places[i].groups)
                Py_XDECREF(self.places[i].receivers)
                Py_XDECREF(self.places[i].names)
        numbers_free(&self.place_numbers, self.places, sizeof(Place))
        free(self.is_relevant)
        free(self.kinds.by_id)
        sections_free(&self.by_pairs)

    def begin(self, names, tested=(), kind_of=None, Prefilter prefilter=None):
        cdef uint32_t i, number
        sections_clear(&self.by_pairs)
        for i in range(self.places_size):
            self.places[i].is_alive = False  # each place is freed with its last row
        self.unplaced = []
        if self.relevant is not None:
            for number in self.relevant:
                self.table.pool.drop_name(number)
        for i in range(<uint32_t>OWN):
            if self.examples[i] != NOTHING:
                self.table.pool.drop(self.examples[i])
                self.examples[i] = NOTHING
        free(self.kinds.by_id)
        self.kinds.by_id, self.kinds.size = NULL, 0
        self.relevant = None
        self.tested = set()
        self.kind_of = kind_of
        self.prefilter = prefilter
        if names is not None:
            numbers = {text: self._name_number(text.encode()) for text in set(names)}
            self.relevant = set(numbers.values())
            self.tested = {numbers[text] for text in tested}
        self.relevant_size = 0
        self.epoch += 1

    cdef uint32_t _name_number(self, bytes name) except? 0xFFFFFFFF:
        return self.table.pool.name_number(name, len(name))

    def close(self):
        cdef uint32_t i
        cdef tuple nothing = ()
        self.begin(None)
        self.table.router = Router()  # The table and its places would keep each other alive.
        for i in range(self.places_size):
            if self.places[i].groups != NULL:  # a row is still there
                Py_INCREF(nothing)
                Py_XDECREF(self.places[i].groups)
                self.places[i].groups = <PyObject*>nothing
                self.places[i].groups_size = 0

    cdef int _look_at_names(self) except -1:
        """Record for each label name whether routing depends on it. This is repeated when names are added."""
        cdef uint32_t size = self.table.pool.names_size + 64, number
        cdef void* grown = realloc(self.is_relevant, size)
        if grown == NULL:
            raise MemoryError
        self.is_relevant = <uint8_t*>grown
        memset(self.is_relevant, self.relevant is None, size)
        if self.relevant is not None:
            for number in self.relevant:
                self.is_relevant[number] = TESTED if number in self.tested else 1
        self.relevant_size = size
        return 0

    cdef uint8_t _ask(self, uint32_t pair) except 0:
        """Return the kind of a pair whose name is tested."""
        cdef Pool pool = self.table.pool
        number = self.kind_of(pool.name_texts[pool.pairs[pair].name], pool.value_text(pair))
        cdef uint8_t kind = OWN if number is None else min(UNSEEN + number, OWN)
        if UNSEEN < kind < OWN and self.examples[kind] == NOTHING:
            self.examples[kind] = pair
            pool.pairs[pair].refs += 1
        self.kinds.by_id[pair] = kind
        return kind

    cdef uint32_t _project(self, uint32_t id, uint32_t* pairs, bint may_ask) except? 0xFFFFFFFF:
        """Write the pairs that routing depends on. Return their number, or NOTHING if the kind of one is not known."""
        cdef Row* row = &self.table.rows[id]
        cdef uint32_t i, pair, size = 0
        cdef uint8_t relevance, kind
        if self.relevant_size < self.table.pool.names_size:
            self._look_at_names()
        if self.tested:
            verdicts_refresh(&self.kinds, self.table.pool)
        for i in range(row.labels_size):
            pair = row.labels[i]
            relevance = self.is_relevant[self.table.pool.pairs[pair].name]
            if relevance == TESTED:
                kind = self.kinds.by_id[pair]
            else:
                kind = OWN if relevance else UNSEEN
            if kind == UNASKED:
                if self.prefilter is not None and self.prefilter.rules_out(self.table.pool, pair):
                    kind = self.kinds.by_id[pair] = UNSEEN
                elif may_ask:
                    kind = self._ask(pair)
                else:
                    return NOTHING
            if kind != UNSEEN:
                pairs[size] = pair if kind == OWN else self.examples[kind]
                size += 1
        return size

    cdef uint32_t _tag(self, const uint32_t* pairs, uint32_t size) noexcept:
        return self.table.tag_of_pairs(pairs, size)

    cdef uint32_t _find(self, uint32_t tag, const uint32_t* pairs, uint32_t size) noexcept:
        cdef Slots* slots = section_of(&self.by_pairs, tag)
        cdef uint32_t at = slots_home(slots, tag)
        cdef Place* place
        while slots.at[at].id != NOTHING:
            if slots.at[at].tag == tag:
                place = &self.places[slots.at[at].id]
                if place.size == size and memcmp(
                    numbers_of(&place.pairs, size), pairs, size * sizeof(uint32_t)
                ) == 0:
                    return slots.at[at].id
            at = slots_next(slots, at)
        return NOTHING

    cdef int take(self, Table table, uint32_t id) except -1:
        """Put a row into its groups. A row without a known place waits for :meth:`take_unplaced`."""
        if not self._join(id, False):  # classifying a value may take long, so it is left to Python
            self.unplaced.append(table.look_at(id))
        return 0

    cdef int fire_again(self, uint32_t id) except -1:
        """Tell the groups of a row that it fires again. It does not join those that still hold it as resolved."""
        cdef uint32_t place = self.table.rows[id].place
        cdef GroupRows group
        if place == NOTHING or not self.places[place].is_alive:
            return 0
        for group in <tuple>self.places[place].groups:
            if group.on_alert is not None:
                group.on_alert(self.table.look_at(id), False)
        return 0

    cdef int first_posted(self, uint32_t id) except -1:
        """Tell the groups that wait for it that a sender has posted a row, which was only a copy so far."""
        cdef uint32_t place = self.table.rows[id].place
        cdef GroupRows group
        if place == NOTHING or not self.places[place].is_alive:
            return 0
        for group in <tuple>self.places[place].groups:
            if group.awaits_post and group.on_alert is not None:
                group.on_alert(self.table.look_at(id), False)
        return 0

    cdef bint _join(self, uint32_t id, bint may_ask) except -1:
        """Put a row into the groups of its place, if one is known."""
        cdef Row* row = &self.table.rows[id]
        cdef uint32_t* pairs
        cdef uint32_t size, place
        cdef uint32_t few[32]
        if row.place != NOTHING and self.places[row.place].is_alive:
            if row.placed >= self.places[row.place].groups_size:
                return True
            if self._is_open(row.place):
                self._enter(id, row.place)
                return True
            self._kill(row.place)
        pairs = few
        if row.labels_size > 32:
            pairs = <uint32_t*>malloc(row.labels_size * sizeof(uint32_t))
            if pairs == NULL:
                raise MemoryError
        try:
            size = self._project(id, pairs, may_ask)
            place = NOTHING if size == NOTHING else self._find(self._tag(pairs, size), pairs, size)
        finally:
            if pairs != few:
                free(pairs)
        if place != NOTHING and not self._is_open(place):
            self._kill(place)
            place = NOTHING
        if place == NOTHING:
            return False
        self._enter(id, place)
        return True

    cdef int _enter(self, uint32_t id, uint32_t place) except -1:
        cdef Row* row = &self.table.rows[id]
        cdef GroupRows group
        cdef bint is_new
        if row.place == place:
            is_new = row.placed == 0
        else:  # a group of this epoch may have been one of the row's last place, too
            is_new = row.groups == 0 or row.place == NOTHING or self.places[row.place].epoch != self.epoch
        if row.place != place:
            if row.place != NOTHING:
                self.leave(row.place)
            row.place = place
            row.placed = 0
            self.places[place].refs += 1
        for group in <tuple>self.places[place].groups:
            if is_new or not group.has(id):
                group.add(id)
            elif group.on_alert is not None and is_before(&row.updated, &row.ends):
                # The row's last place has ended with another of its groups, so ``fire_again`` could not find this one.
                group.on_alert(self.table.look_at(id), False)
        row.placed = self.places[place].groups_size
        return 0

    cdef void leave(self, uint32_t number) noexcept:
        cdef Place* place = &self.places[number]
        place.refs -= 1
        if place.refs == 0:
            if place.is_alive:
                self._kill(number)
            else:
                self._free(number)

    cdef bint _is_open(self, uint32_t number) noexcept:
        """Return whether all groups of a place still accept alerts."""
        cdef GroupRows group
        for group in <tuple>self.places[number].groups:
            if group.is_closed:
                return False
        return True

    cdef void _kill(self, uint32_t number) noexcept:
        """Close a place to further rows."""
        cdef Place* place = &self.places[number]
        slots_remove(section_of(&self.by_pairs, place.tag), place.tag, number)
        place.is_alive = False
        if place.refs == 0:
            self._free(number)

    cdef void _free(self, uint32_t number) noexcept:
        cdef Place* place = &self.places[number]
        cdef uint32_t i
        if self.table is not None:  # The garbage collector may have cleared it.
            for i in range(place.size):
                self.table.pool.drop(numbers_of(&place.pairs, place.size)[i])
        free_pairs(&place.pairs, place.size)
        Py_XDECREF(place.groups)
        place.groups = NULL
        Py_XDECREF(place.receivers)
        Py_XDECREF(place.names)
        numbers_give(&self.place_numbers, number)

    cdef bint has_waiting(self) noexcept:
        return len(self.unplaced) > 0

    def take_unplaced(self):
        unplaced, self.unplaced = self.unplaced, []
        return unplaced

    def join(self, StoredAlert stored not None):
        return self._join(stored.row, True)

    def routed_labels(self, StoredAlert stored not None):
        cdef Row* row = &self.table.rows[stored.row]
        cdef dict labels = {}
        cdef uint32_t i, name
        if self.relevant_size < self.table.pool.names_size:
            self._look_at_names()
        for i in range(row.labels_size):
            name = self.table.pool.pairs[row.labels[i]].name
            if self.is_relevant[name]:
                labels[self.table.pool.name_texts[name]] = self._shared(self.table.pool.value_text(row.labels[i]))
        return labels

    cdef str _shared(self, str text):
        """Return an equal string that is shared with other groups if possible, as each group keeps its label values."""
        if len(text) > SHARED_LETTERS:
            return text
        if len(self.texts) >= SHARED_TEXTS:
            self.texts = {}
        return <str>self.texts.setdefault(text, text)

    def put(self, StoredAlert stored, tuple groups, bytes receivers, tuple names):
        cdef Row* row = &self.table.rows[stored.row]
        cdef uint32_t* pairs = <uint32_t*>malloc(max(row.labels_size, 1) * sizeof(uint32_t))
        cdef uint32_t size, tag, number, i
        cdef Place* place
        if pairs == NULL:
            raise MemoryError
        try:
            size = self._project(stored.row, pairs, True)
        except BaseException:
            free(pairs)
            raise
        tag = self._tag(pairs, size)
        number = self._find(tag, pairs, size)
        if number != NOTHING and <tuple>self.places[number].groups == groups:
            # An equally routed alert was placed after this one was reported.
            free(pairs)
            self._enter(stored.row, number)
            return
        if number != NOTHING:
            self._kill(number)
        number = numbers_take(&self.place_numbers)
        if number == NOTHING:
            self._resize(self.places_size + self.places_size // 2 + 64)
            number = numbers_take(&self.place_numbers)
        self.places_size = max(self.places_size, number + 1)
        place = &self.places[number]
        memset(place, 0, sizeof(Place))
        memcpy(room_for_pairs(&place.pairs, size), pairs, size * sizeof(uint32_t))
        place.size = size
        place.tag = tag
        place.is_alive = True
        place.epoch = self.epoch
        for i in range(size):
            self.table.pool.pairs[pairs[i]].refs += 1
        free(pairs)
        for referenced in (groups, receivers, names):
            Py_INCREF(referenced)
        place.groups, place.receivers, place.names = <PyObject*>groups, <PyObject*>receivers, <PyObject*>names
        place.groups_size = len(groups)
        slots_add(section_of(&self.by_pairs, tag), tag, number)
        self._enter(stored.row, number)

    cdef int _resize(self, uint32_t room) except -1:
        return numbers_make_room(&self.place_numbers, <void**>&self.places, sizeof(Place), room)

    cdef int fit(self) except -1:
        """Shrink the array of places when most of it is free."""
        cdef uint32_t end = numbers_end(&self.place_numbers)
        if is_roomy(self.place_numbers.room, end):
            self.places_size = end
            self._resize(end + end // 2 + 64)
        sections_fit(&self.by_pairs)
        return 0

    def sweep(self, uint32_t start, uint32_t count):
        cdef uint32_t id, end = min(self.table.rows_size, start + count)
        cdef Row* row
        for id in range(start, end):
            row = &self.table.rows[id]
            if not (self.table.states[id] & STORED or row.groups):
                continue  # no receiver still has to be notified of it
            if row.place == NOTHING or not self.places[row.place].is_alive:
                self.take(self.table, id)
        return end if end < self.table.rows_size else 0


cdef bint comes_before(Table table, uint32_t a, uint32_t b) noexcept:
    """Compare two alerts in the order of a group: by job, then instance, then label set.

    See docs/development/alertmanager/notify.md, Order within a group.
    """
    cdef Row* row_a = &table.rows[a]
    cdef Row* row_b = &table.rows[b]
    cdef Pair* pair_a
    cdef Pair* pair_b
    cdef int order = compare_pairs(table, row_a.job, row_b.job)
    cdef uint32_t i
    if order == 0:
        order = compare_pairs(table, row_a.instance, row_b.instance)
    if order:
        return order < 0
    if row_a.labels_size != row_b.labels_size:
        return row_a.labels_size < row_b.labels_size
    for i in range(row_a.labels_size):
        if row_a.labels[i] != row_b.labels[i]:
            pair_a = table.pool.pairs[row_a.labels[i]]
            pair_b = table.pool.pairs[row_b.labels[i]]
            if pair_a.name != pair_b.name:  # the set holding the earlier name has what the other lacks
                return compare_bytes(
                    table.pool.names[pair_a.name].bytes, table.pool.names[pair_a.name].size,
                    table.pool.names[pair_b.name].bytes, table.pool.names[pair_b.name].size,
                ) > 0
            return compare_values(pair_a, pair_b) < 0
    return False


cdef inline int compare_values(Pair* a, Pair* b) noexcept:
    return compare_bytes(a.bytes + a.value_at, a.value_size, b.bytes + b.value_at, b.value_size)


cdef inline int compare_pairs(Table table, uint32_t a, uint32_t b) noexcept:
    """Compare two pairs by value. Alerts that have the label come before those that lack it."""
    cdef Pair* pair_a
    cdef Pair* pair_b
    if a == b:
        return 0
    if a == NOTHING or b == NOTHING:
        return 1 if a == NOTHING else -1
    pair_a = table.pool.pairs[a]
    pair_b = table.pool.pairs[b]
    return compare_values(pair_a, pair_b)


cdef inline uint32_t tag_of_row(uint32_t row) noexcept nogil:
    return <uint32_t>(row * <uint64_t>0x9E3779B97F4A7C15ULL >> 32)


@cython.final
cdef class GroupRows:
    """The rows of one group."""

    def __cinit__(self, Places places, str receiver, make_tail, tuple values=(), bint keeps_tail=True):
        self.places = places
        self.table = places.table
        self.receiver = receiver
        self.values = values
        self.muted_by = ()
        self.make_tail = make_tail
        self.keeps_tail = keeps_tail
        self.epoch = places.epoch

    def __dealloc__(self):
        self._stop_sorting()
        self._forget_index()
        free(self.rows)

    def __len__(self):
        return self.size

    @property
    def name(self):
        return self.make_tail.name_of(self.values)

    cdef int add(self, uint32_t row) except -1:
        if self.size == self.room:
            self._resize(self.room + self.room // 2 + 6)
        if self.index.at != NULL:
            slots_add(&self.index, tag_of_row(row), row)
        self.rows[self.size] = row
        self.size += 1
        self.table.rows[row].groups += 1
        if self.on_alert is not None:
            self.on_alert(self.table.look_at(row), True)
        return 0

    cdef int _resize(self, uint32_t room) except -1:
        cdef void* moved = realloc(self.rows, room * sizeof(uint32_t))
        if moved == NULL:
            raise MemoryError
        self.rows = <uint32_t*>moved
        self.room = room
        return 0

    cdef bint has(self, uint32_t row) except -1:
        """Return whether a row is in the group. A large group gets an index, as thousands may fire again at once."""
        cdef uint32_t i
        if self.size > LOOKED_THROUGH_MAX:
            if self.index.at == NULL:
                self._make_index()
            i = slots_home(&self.index, tag_of_row(row))
            while self.index.at[i].id != NOTHING and self.index.at[i].id != row:
                i = slots_next(&self.index, i)
            return self.index.at[i].id == row
        self.places.searched += self.size
        for i in range(self.size):
            if self.rows[i] == row:
                return True
        return False

    cdef int _make_index(self) except -1:
        cdef uint32_t i, room = 256
        while room < 2 * <size_t>self.size:
            room *= 2
        slots_resize(&self.index, room)
        for i in range(self.size):
            slots_add(&self.index, tag_of_row(self.rows[i]), self.rows[i])
        self.places.searched += self.size
        return 0

    cdef void _forget_index(self) noexcept:
        free(self.index.at)
        memset(&self.index, 0, sizeof(Slots))

    @cython.binding(True)  # Without this, a default that is no literal hides the signature from stubtest.
    def close(self, uint32_t count=NOTHING):
        self.is_closed = True
        self._stop_sorting()
        self._forget_index()
        self.sorted_size = 0
        while self.size and count:
            self.size -= 1
            count -= 1
            self.drop(self.rows[self.size])
        return self.size == 0

    def sort(self, uint32_t comparisons):
        return self.sort_some(comparisons)

    cdef bint sort_some(self, uint32_t comparisons) except -1:
        """Sort the rows with about so many comparisons at most, and return whether they are all in order."""
        cdef uint32_t tail = self.size - self.sorted_size
        cdef Merge* merge = self.merge
        if tail == 0:
            return True
        if merge == NULL:
            if tail <= FEW:
                self._insert_tail()
                return True
            merge = <Merge*>malloc(sizeof(Merge))
            if merge == NULL:
                raise MemoryError
            memset(merge, 0, sizeof(Merge))
            self.merge = merge
            merge.first = self.sorted_size
            merge.size = tail
            merge.width = 1
            merge.source = <uint32_t*>malloc(tail * sizeof(uint32_t))
            merge.target = <uint32_t*>malloc(tail * sizeof(uint32_t))
            if merge.source == NULL or merge.target == NULL:
                self._stop_sorting()
                raise MemoryError
            memcpy(merge.source, self.rows + self.sorted_size, tail * sizeof(uint32_t))
            merge.right = 1
        if not merge_runs(self.table, merge, &comparisons):
            return False
        if merge.whole == NULL:
            merge.whole = <uint32_t*>malloc((merge.first + merge.size) * sizeof(uint32_t))
            if merge.whole == NULL:
                self._stop_sorting()
                raise MemoryError
            merge.left = merge.right = merge.at = 0
        if not merge_whole(self.table, merge, self.rows, &comparisons):
            return False
        memcpy(self.rows, merge.whole, merge.at * sizeof(uint32_t))
        self.sorted_size = merge.at
        self._stop_sorting()
        if self.sorted_size == self.size:
            return True
        return self.sort_some(comparisons)  # More rows have joined since this merge began.

    cdef void _insert_tail(self) noexcept:
        cdef uint32_t at, row, comparisons = NOTHING
        while self.sorted_size < self.size:
            row = self.rows[self.sorted_size]
            at = first_behind(self.table, row, self.rows, 0, self.sorted_size, self.sorted_size, &comparisons)
            memmove(self.rows + at + 1, self.rows + at, (self.sorted_size - at) * sizeof(uint32_t))
            self.rows[at] = row
            self.sorted_size += 1

    cdef void _stop_sorting(self) noexcept:
        if self.merge != NULL:
            free(self.merge.source)
            free(self.merge.target)
            free(self.merge.whole)
            free(self.merge)
            self.merge = NULL

    cdef void drop(self, uint32_t id) noexcept:
        """Record in a row that it has left this group."""
        cdef Row* row = &self.table.rows[id]
        row.groups -= 1
        if self.epoch == self.places.epoch and row.placed > 0:
            row.placed -= 1
        self.table.let_go(id)

    def hold(self, StoredAlert stored not None):
        self.epoch = self.places.epoch - 1  # No place counts this group among those of its rows.
        self.add(stored.row)

    def stored(self):
        return [self.table.look_at(self.rows[i]) for i in range(self.size)]


cdef bint merge_runs(Table table, Merge* merge, uint32_t* comparisons) noexcept:
    """Merge neighbouring runs until one is left; false when the comparisons are used up before."""
    cdef uint32_t middle, high
    cdef uint32_t* swapped
    while merge.width < merge.size:
        while merge.low < merge.size:
            middle = min(merge.low + merge.width, merge.size)
            high = min(middle + merge.width, merge.size)
            while merge.at < high:
                if comparisons[0] == 0:
                    return False
                comparisons[0] -= 1
                if merge.right >= high or (
                    merge.left < middle
                    and not comes_before(table, merge.source[merge.right], merge.source[merge.left])
                ):
                    merge.target[merge.at] = merge.source[merge.left]
                    merge.left += 1
                else:
                    merge.target[merge.at] = merge.source[merge.right]
                    merge.right += 1
                merge.at += 1
            merge.low = merge.left = merge.at = high
            merge.right = min(high + merge.width, merge.size)
        swapped = merge.source
        merge.source = merge.target
        merge.target = swapped
        merge.width *= 2
        merge.low = merge.left = merge.at = 0
        merge.right = min(merge.width, merge.size)
    return True


cdef bint merge_whole(Table table, Merge* merge, const uint32_t* old_rows, uint32_t* comparisons) noexcept:
    """Merge the newly sorted rows, which may be few, into the old ones, by copying the runs between them."""
    cdef uint32_t left, row
    while merge.right < merge.size:
        if comparisons[0] == 0:
            return False
        row = merge.source[merge.right]
        left = first_behind(table, row, old_rows, merge.left, merge.first, 1, comparisons)
        memcpy(merge.whole + merge.at, old_rows + merge.left, (left - merge.left) * sizeof(uint32_t))
        merge.at += left - merge.left
        merge.left = left
        merge.whole[merge.at] = row
        merge.at += 1
        merge.right += 1
    memcpy(merge.whole + merge.at, old_rows + merge.left, (merge.first - merge.left) * sizeof(uint32_t))
    merge.at += merge.first - merge.left
    return True


cdef uint32_t first_behind(
    Table table, uint32_t row, const uint32_t* rows, uint32_t low, uint32_t size, uint32_t step, uint32_t* comparisons
) noexcept:
    """Return the first position from ``low`` whose row sorts after this one, by a galloping search."""
    cdef uint32_t high = low, middle, compared = 0
    while high < size and not comes_before(table, row, rows[high]):
        low = high + 1
        high = low + min(step, size - low)
        step *= 2
        compared += 1
    while low < high:
        middle = low + (high - low) // 2
        if comes_before(table, row, rows[middle]):
            high = middle
        else:
            low = middle + 1
        compared += 1
    comparisons[0] -= min(compared + 1, comparisons[0])
    return low
