# An arena holds the memory for one request. It is allocated piece by piece and freed all at once.

from libc.stdint cimport uint8_t
from libc.stdlib cimport free, malloc
from libc.string cimport memcpy

cdef enum:
    BLOCK_BYTES = 32768

cdef struct Block:
    Block* previous

cdef struct Arena:
    Block* block
    uint8_t* at
    size_t free_bytes


cdef inline void* arena_take(Arena* arena, size_t size) noexcept nogil:
    # Allocate ``size`` bytes, aligned for any type. NULL means out of memory, and is not returned for 0 bytes.
    cdef size_t room
    cdef Block* block
    cdef uint8_t* allocation
    size = (max(size, <size_t>1) + 15) & ~<size_t>15
    if size > arena.free_bytes:
        room = size if size > BLOCK_BYTES else BLOCK_BYTES
        block = <Block*>malloc(16 + room)
        if block == NULL:
            return NULL
        block.previous = arena.block
        arena.block = block
        arena.at = <uint8_t*>block + 16
        arena.free_bytes = room
    allocation = arena.at
    arena.at += size
    arena.free_bytes -= size
    return allocation


cdef inline void* arena_grow(Arena* arena, void* allocation, size_t old_size, size_t size) noexcept nogil:
    # Grow an allocation, in place if it is the most recent one. The old size is a multiple of 16.
    cdef void* moved
    if allocation != NULL and <uint8_t*>allocation + old_size == arena.at and size - old_size <= arena.free_bytes:
        arena_take(arena, size - old_size)
        return allocation
    moved = arena_take(arena, size)
    if moved != NULL and old_size:
        memcpy(moved, allocation, old_size)
    return moved


cdef inline void arena_free(Arena* arena) noexcept nogil:
    cdef Block* block = arena.block
    cdef Block* previous
    while block != NULL:
        previous = block.previous
        free(block)
        block = previous
    arena.block = NULL
    arena.at = NULL
    arena.free_bytes = 0
