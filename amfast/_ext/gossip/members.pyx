# cython: freethreading_compatible=True
"""The member table: structs by interned id, a hash of names, the probing order, a heap of suspicion timers."""

from libc.stdint cimport int32_t, int64_t, uint8_t, uint32_t, uint64_t
from libc.stdlib cimport free, malloc, realloc
from libc.string cimport memcmp, memcpy, memset

from amfast._ext.gossip.wire cimport Slice

cdef enum:
    FIRST_CAPACITY = 8


cdef void* resized(void* block, size_t size) except NULL:
    cdef void* out = realloc(block, size)
    if out == NULL:
        raise MemoryError
    return out


cdef class MemberTable:
    def __cinit__(self, seed):
        self.random = <uint64_t>(seed & 0xFFFFFFFFFFFFFFFF)
        self.hash_seed = self.draw()
        self.free_id = -1
        self._grow()

    def __dealloc__(self):
        cdef int32_t i
        for i in range(self.ids_used):
            free(self.nodes[i].name)
            free(self.nodes[i].meta)
        free(self.nodes)
        free(self.order)
        free(self.picks)
        free(self.heap)
        free(self.chains)

    # Randomness: splitmix64, so that a seed fixes every choice.

    cdef uint64_t draw(self) noexcept:
        cdef uint64_t mixed
        self.random += <uint64_t>0x9E3779B97F4A7C15
        mixed = self.random
        mixed = (mixed ^ mixed >> 30) * <uint64_t>0xBF58476D1CE4E5B9
        mixed = (mixed ^ mixed >> 27) * <uint64_t>0x94D049BB133111EB
        return mixed ^ mixed >> 31

    cdef uint32_t below(self, uint32_t bound) noexcept:
        """Return a random number from 0 to ``bound`` - 1."""
        return (self.draw() >> 32) * bound >> 32

    cdef void shuffle(self, int32_t* ids, int32_t size, int32_t picked) noexcept:
        """Bring a random choice of ``picked`` of the ids to the front, in random order."""
        cdef int32_t i, drawn, swapped
        for i in range(min(size, picked)):
            drawn = i + self.below(size - i)
            swapped = ids[i]
            ids[i] = ids[drawn]
            ids[drawn] = swapped

    # The table.

    cdef uint64_t hash_of(self, Slice name) noexcept:
        cdef uint64_t state = self.hash_seed
        cdef Py_ssize_t i
        for i in range(name.size):
            state = (state ^ name.data[i]) * <uint64_t>0x100000001B3
        state ^= state >> 29
        return (state * <uint64_t>0xBF58476D1CE4E5B9) ^ state >> 32

    cdef int32_t find(self, Slice name) noexcept:
        """Return the id of a name, or -1."""
        cdef int32_t id = self.chains[self.hash_of(name) & (self.chain_count - 1)]
        while id >= 0:
            if self.nodes[id].name_size == name.size and memcmp(self.nodes[id].name, name.data, name.size) == 0:
                return id
            id = self.nodes[id].next
        return -1

    cdef int _grow(self) except -1:
        """Double the table, and rehash the names."""
        cdef int32_t capacity = max(FIRST_CAPACITY, self.capacity * 2)
        cdef int32_t i, id, chain
        cdef Slice name
        self.nodes = <Node*>resized(self.nodes, capacity * sizeof(Node))
        self.order = <int32_t*>resized(self.order, capacity * sizeof(int32_t))
        self.picks = <int32_t*>resized(self.picks, capacity * sizeof(int32_t))
        self.heap = <int32_t*>resized(self.heap, capacity * sizeof(int32_t))
        self.chains = <int32_t*>resized(self.chains, capacity * sizeof(int32_t))
        self.capacity = capacity
        self.chain_count = capacity
        for i in range(capacity):
            self.chains[i] = -1
        for i in range(self.count):
            id = self.order[i]
            name.data = self.nodes[id].name
            name.size = self.nodes[id].name_size
            chain = self.hash_of(name) & (self.chain_count - 1)
            self.nodes[id].next = self.chains[chain]
            self.chains[chain] = id
        return 0

    cdef int32_t insert(self, Slice name) except -2:
        """Add a dead entry with incarnation 0 at a random position of the order. Returns -1 if the table is full."""
        cdef int32_t id, chain, drawn
        cdef uint8_t* name_copy
        cdef Node* node
        if self.count >= MEMBERS_MAX:
            return -1
        if self.count == self.capacity:
            self._grow()
        name_copy = <uint8_t*>malloc(max(name.size, 1))
        if name_copy == NULL:
            raise MemoryError
        if self.free_id >= 0:
            id = self.free_id
            self.free_id = self.nodes[id].next
        else:
            id = self.ids_used
            self.ids_used += 1
        node = &self.nodes[id]
        memset(node, 0, sizeof(Node))
        memcpy(name_copy, name.data, name.size)
        node.name = name_copy
        node.name_size = name.size
        node.state = S_DEAD
        node.heap_index = -1
        chain = self.hash_of(name) & (self.chain_count - 1)
        node.next = self.chains[chain]
        self.chains[chain] = id
        self.count += 1
        drawn = self.below(self.count)
        self.order[self.count - 1] = self.order[drawn]
        self.order[drawn] = id
        return id

    cdef void reap(self, int32_t id) noexcept:
        """Forget a dead or left entry. The caller takes it off the order and lowers the count."""
        cdef Node* node = &self.nodes[id]
        cdef Slice name
        cdef int32_t* link
        name.data = node.name
        name.size = node.name_size
        link = &self.chains[self.hash_of(name) & (self.chain_count - 1)]
        while link[0] != id:
            link = &self.nodes[link[0]].next
        link[0] = node.next
        self.disarm(id)
        free(node.name)
        free(node.meta)
        node.name = NULL
        node.meta = NULL
        node.next = self.free_id
        self.free_id = id

    cdef int set_meta(self, Node* node, Slice meta) except -1:
        cdef uint8_t* meta_copy = NULL
        if meta.size > 0:
            meta_copy = <uint8_t*>malloc(meta.size)
            if meta_copy == NULL:
                raise MemoryError
            memcpy(meta_copy, meta.data, meta.size)
        free(node.meta)
        node.meta = meta_copy
        node.meta_size = meta.size
        return 0

    cdef void set_state(self, Node* node, int state, int64_t now_us) noexcept:
        if node.state < S_DEAD:
            self.living -= 1
        if state < S_DEAD:
            self.living += 1
        node.state = state
        node.changed_us = now_us

    # Suspicion timers are in a heap that tracks each member's position, so that a timer can be removed.

    cdef bint _earlier(self, int32_t a, int32_t b) noexcept:
        if self.nodes[a].deadline_us != self.nodes[b].deadline_us:
            return self.nodes[a].deadline_us < self.nodes[b].deadline_us
        return a < b

    cdef void _sift(self, int32_t index) noexcept:
        """Move the id at ``index`` up or down to where it belongs."""
        cdef int32_t id = self.heap[index], child
        while index > 0 and self._earlier(id, self.heap[(index - 1) // 2]):
            self.heap[index] = self.heap[(index - 1) // 2]
            self.nodes[self.heap[index]].heap_index = index
            index = (index - 1) // 2
        while True:
            child = 2 * index + 1
            if child + 1 < self.heap_count and self._earlier(self.heap[child + 1], self.heap[child]):
                child += 1
            if child >= self.heap_count or not self._earlier(self.heap[child], id):
                break
            self.heap[index] = self.heap[child]
            self.nodes[self.heap[index]].heap_index = index
            index = child
        self.heap[index] = id
        self.nodes[id].heap_index = index

    cdef void arm(self, int32_t id, int64_t deadline_us) noexcept:
        self.nodes[id].deadline_us = deadline_us
        if self.nodes[id].heap_index < 0:
            self.nodes[id].heap_index = self.heap_count
            self.heap[self.heap_count] = id
            self.heap_count += 1
        self._sift(self.nodes[id].heap_index)

    cdef void disarm(self, int32_t id) noexcept:
        cdef int32_t index = self.nodes[id].heap_index
        if index < 0:
            return
        self.nodes[id].heap_index = -1
        self.heap_count -= 1
        if index < self.heap_count:
            self.heap[index] = self.heap[self.heap_count]
            self._sift(index)
