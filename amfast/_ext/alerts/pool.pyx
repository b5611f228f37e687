# cython: freethreading_compatible=True
"""Interned pairs of names and values."""

cimport cython
from cpython.unicode cimport PyUnicode_AsUTF8AndSize, PyUnicode_DecodeUTF8
from libc.stdint cimport uint8_t, uint32_t, uint64_t
from libc.stdlib cimport free, malloc, realloc
from libc.string cimport memcpy

from amfast._ext.codec.json_text cimport json_size, write_json
from amfast._ext.containers.numbers cimport (
    is_roomy, numbers_empty, numbers_end, numbers_free, numbers_give, numbers_make_room, numbers_take,
)
from amfast._ext.containers.sections cimport section_of, sections_fit, sections_free, sections_init, sections_used
from amfast._ext.containers.slots cimport NOTHING, Slots, slots_add, slots_home, slots_init, slots_next, slots_remove
from amfast._ext.codec.xxh64 cimport factor_of, xxh64_with


@cython.final
@cython.no_gc_clear  # alerts release their pairs when they are freed, also by the garbage collector
cdef class Pool:
    def __cinit__(self, uint64_t seed=0):
        self.seed = seed
        self.factor = factor_of(seed)
        self.free_names = []
        self.name_texts = []
        sections_init(&self.by_value)
        slots_init(&self.by_name)

    def __dealloc__(self):
        cdef uint32_t i
        for i in range(self.pairs_size):
            free(self.pairs[i])
        for i in range(self.names_size):
            free(self.names[i].bytes)
        numbers_free(&self.pair_numbers, self.pairs, sizeof(Pair*))
        free(self.names)
        sections_free(&self.by_value)
        free(self.by_name.at)

    def __len__(self):
        return sections_used(&self.by_value)

    cdef uint32_t intern(
        self, const uint8_t* name, size_t name_size, const uint8_t* value, size_t value_size
    ) except? 0xFFFFFFFF:
        """Return the number of a pair and take a reference to it, which :meth:`drop` releases."""
        cdef uint32_t number = self.name_number(name, name_size)
        try:
            return self.intern_named(self.tag_of(number, value, value_size), number, value, value_size)
        finally:
            self.drop_name(number)

    cdef uint32_t tag_of(self, uint32_t name, const uint8_t* value, size_t value_size) noexcept:
        """Return the hash tag of the pair of an interned name and a value."""
        cdef uint64_t hash = xxh64_with(value, value_size, self.names[name].hash, self.factor)
        return <uint32_t>(hash ^ (hash >> 32))

    cdef uint32_t intern_named(
        self, uint32_t tag, uint32_t name, const uint8_t* value, size_t value_size
    ) except? 0xFFFFFFFF:
        """Intern the pair of an interned name and a value, whose tag the caller has computed."""
        cdef Slots* slots = section_of(&self.by_value, tag)
        cdef uint32_t slot = slots_home(slots, tag), id
        cdef Pair* pair
        while slots.at[slot].id != NOTHING:
            if slots.at[slot].tag == tag:
                id = slots.at[slot].id
                pair = self.pairs[id]
                if is_pair(pair, name, value, value_size):
                    pair.refs += 1
                    return id
            slot = slots_next(slots, slot)
        pair = self._new_pair(name, value, value_size)
        pair.name = name
        id = numbers_take(&self.pair_numbers)
        if id == NOTHING:
            self._resize_pairs(self.pairs_size + self.pairs_size // 2 + 256)
            id = numbers_take(&self.pair_numbers)
        if id == self.pairs_size:
            self.pairs_size += 1
        else:
            self.last_recycled[self.recycled % RECYCLED_KNOWN] = id
            self.recycled += 1
        self.pairs[id] = pair
        slots_add(slots, tag, id)
        self.names[name].refs += 1
        return id

    cdef Pair* _new_pair(self, uint32_t name, const uint8_t* value, size_t value_size) except NULL:
        cdef Name* interned = &self.names[name]
        cdef size_t name_json = json_size(interned.bytes, interned.size), value_json = json_size(value, value_size)
        cdef bint is_plain = value_json == value_size
        cdef size_t size = name_json + value_json + 5
        cdef size_t raw_size = 0 if is_plain else value_size  # A value with escapes is also stored as it came.
        cdef size_t room = (size + raw_size + WORD_BYTES - 1) & ~<size_t>(WORD_BYTES - 1)
        cdef Pair* pair = <Pair*>malloc(sizeof(Pair) + room)
        cdef uint8_t* out
        if pair == NULL:
            raise MemoryError
        pair.refs = 1
        pair.marks = 0
        out = pair.bytes
        out[0] = c'"'
        out = write_json(out + 1, interned.bytes, interned.size, name_json)
        memcpy(out, b'":"', 3)
        out = write_json(out + 3, value, value_size, value_json)
        out[0] = c'"'
        pair.json_size = <uint32_t>size
        pair.value_size = <uint32_t>value_size
        pair.value_at = <uint32_t>(name_json + 4 if is_plain else size)
        if not is_plain:
            memcpy(pair.bytes + size, value, value_size)
        return pair

    cdef int _resize_pairs(self, uint32_t room) except -1:
        return numbers_make_room(&self.pair_numbers, <void**>&self.pairs, sizeof(Pair*), room)

    cdef int fit(self) except -1:
        """Shrink the array of pairs when most of it is free."""
        cdef uint32_t end = numbers_end(&self.pair_numbers)
        if is_roomy(self.pair_numbers.room, end):
            self.pairs_size = end
            self.recycled += RECYCLED_KNOWN + 1  # any of the numbers that are cut off may be reused later
            self._resize_pairs(end + end // 2 + 256)
        numbers_empty(&self.pair_numbers, self.pairs, sizeof(Pair*))
        sections_fit(&self.by_value)
        return 0

    cdef void drop(self, uint32_t id) noexcept:
        """Release one reference to a pair."""
        cdef Pair* pair = self.pairs[id]
        cdef uint32_t tag
        pair.refs -= 1
        if pair.refs > 0:
            return
        tag = self.tag_of(pair.name, pair.bytes + pair.value_at, pair.value_size)
        slots_remove(section_of(&self.by_value, tag), tag, id)
        self.drop_name(pair.name)
        free(pair)
        self.pairs[id] = NULL
        numbers_give(&self.pair_numbers, id)

    # Names

    cdef uint32_t name_number(self, const uint8_t* name, size_t size) except? 0xFFFFFFFF:
        """Return the number of a name, and take a reference to it."""
        cdef uint64_t hash = xxh64_with(name, size, self.seed, self.factor)
        cdef uint32_t number = self._find_name(hash, name, size)
        cdef Name* interned
        cdef void* grown
        if number != NOTHING:
            self.names[number].refs += 1
            return number
        text = PyUnicode_DecodeUTF8(<const char*>name, size, "strict")
        if self.free_names:
            number = self.free_names.pop()
            self.name_texts[number] = text
        else:
            if self.names_size == self.names_room:
                grown = realloc(self.names, (self.names_room * 2 + 64) * sizeof(Name))
                if grown == NULL:
                    raise MemoryError
                self.names = <Name*>grown
                self.names_room = self.names_room * 2 + 64
            number = self.names_size
            self.names_size += 1
            self.name_texts.append(text)
        interned = &self.names[number]
        interned.bytes = <uint8_t*>malloc(size + 1)
        if interned.bytes == NULL:
            self.free_names.append(number)
            raise MemoryError
        memcpy(interned.bytes, name, size)
        interned.size = <uint32_t>size
        interned.refs = 1
        interned.hash = hash
        slots_add(&self.by_name, <uint32_t>hash, number)
        return number

    cdef uint32_t find_name(self, const uint8_t* name, size_t size) noexcept:
        """Return the number of a name, or NOTHING if it is not in the pool."""
        return self._find_name(xxh64_with(name, size, self.seed, self.factor), name, size)

    cdef uint32_t _find_name(self, uint64_t hash, const uint8_t* name, size_t size) noexcept:
        cdef uint32_t slot = slots_home(&self.by_name, <uint32_t>hash), number
        while self.by_name.at[slot].id != NOTHING:
            number = self.by_name.at[slot].id
            if self.names[number].hash == hash and is_name(&self.names[number], name, size):
                return number
            slot = slots_next(&self.by_name, slot)
        return NOTHING

    cdef void drop_name(self, uint32_t number) noexcept:
        cdef Name* name = &self.names[number]
        name.refs -= 1
        if name.refs == 0:
            slots_remove(&self.by_name, <uint32_t>name.hash, number)
            self.name_texts[number] = None
            free(name.bytes)
            name.bytes = NULL
            self.free_names.append(number)

    # For Python

    cdef str value_text(self, uint32_t id):
        cdef Pair* pair = self.pairs[id]
        return PyUnicode_DecodeUTF8(<const char*>(pair.bytes + pair.value_at), pair.value_size, "strict")

    cdef uint32_t intern_text(self, str name, str value) except? 0xFFFFFFFF:
        cdef Py_ssize_t name_size, value_size
        cdef const char* name_bytes = PyUnicode_AsUTF8AndSize(name, &name_size)
        cdef const char* value_bytes = PyUnicode_AsUTF8AndSize(value, &value_size)
        return self.intern(<const uint8_t*>name_bytes, name_size, <const uint8_t*>value_bytes, value_size)
