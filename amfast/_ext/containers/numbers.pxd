# Allocates the numbers of records in a growing array. The lowest free number is taken first, so that after many records
# are freed the end of the array becomes free and can be cut off.
#
# The numbers are a tree of bits, 64 to a word. The lowest level has a bit for each number, which is set while the
# number is free. Each higher level has a bit for each word below that has any bit set.

from libc.stdint cimport uint32_t, uint64_t
from libc.stdlib cimport calloc, free, realloc
from libc.string cimport memcpy, memset

from amfast._ext.containers.slots cimport NOTHING

cdef extern from *:
    """
    #include <stdint.h>
    #include <stdlib.h>
    #include <sys/mman.h>
    #include <unistd.h>
    #define amf_lowest_bit(word) __builtin_ctzll(word)
    /* Have the system take back the whole pages of a range; they are there again, as zeros, when somebody writes. */
    static inline void amf_empty_pages(char *from, char *to) {
      uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);
      uintptr_t first = ((uintptr_t)from + page - 1) / page * page, end = (uintptr_t)to / page * page;
      if (first < end) madvise((void *)first, end - first, MADV_DONTNEED);
    }
    /* An array of whole pages: to grow copies nothing, and room that nobody has written to takes no memory. */
    #if defined(__linux__) && !defined(__SANITIZE_ADDRESS__)
    static inline void *amf_resize_array(void *array, size_t old_size, size_t size) {
      void *moved = array ? mremap(array, old_size, size, MREMAP_MAYMOVE)
                          : mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
      return moved == MAP_FAILED ? NULL : moved;
    }
    static inline void amf_free_array(void *array, size_t size) { if (array) munmap(array, size); }
    #else
    #define amf_resize_array(array, old_size, size) realloc(array, size)
    #define amf_free_array(array, size) free(array)
    #endif
    """
    uint32_t amf_lowest_bit(uint64_t word) nogil
    void amf_empty_pages(char* start, char* end) nogil
    void* amf_resize_array(void* array, size_t old_size, size_t size) nogil
    void amf_free_array(void* array, size_t size) nogil

cdef enum:
    LEVELS = 5
    NUMBERS_MAX = 1 << 30  # 64 ** LEVELS
    PAGE_BYTES = 4096  # or more, on some machines

cdef struct Numbers:
    uint64_t* levels[LEVELS]  # in one block of memory, which begins with the lowest; NULL while there is no number
    uint32_t room


cdef inline bint is_roomy(size_t room, size_t used) noexcept nogil:
    # Return whether an array is worth shrinking: even with room to grow it would be less than half as long.
    return room > 3 * used + 4096


cdef inline uint32_t numbers_take(Numbers* numbers) noexcept nogil:
    # Take the lowest free number, or return NOTHING if there is none.
    cdef uint32_t number = 0, at
    cdef int level = LEVELS
    if numbers.room == 0 or numbers.levels[LEVELS - 1][0] == 0:
        return NOTHING
    while level > 0:
        level -= 1
        number = number * 64 + amf_lowest_bit(numbers.levels[level][number])
    at = number
    while level < LEVELS:
        numbers.levels[level][at // 64] &= ~(<uint64_t>1 << (at % 64))
        if numbers.levels[level][at // 64]:
            break
        at //= 64
        level += 1
    return number


cdef inline void numbers_give(Numbers* numbers, uint32_t number) noexcept nogil:
    # Free a number that was taken.
    cdef uint64_t before
    cdef int level = 0
    while level < LEVELS:
        before = numbers.levels[level][number // 64]
        numbers.levels[level][number // 64] = before | <uint64_t>1 << (number % 64)
        if before:
            break
        number //= 64
        level += 1


cdef inline bint is_free(Numbers* numbers, uint32_t number) noexcept nogil:
    return numbers.levels[0][number // 64] >> (number % 64) & 1


cdef inline bint is_word_free(Numbers* numbers, uint32_t word) noexcept nogil:
    return ~numbers.levels[0][word] == 0


cdef inline uint32_t numbers_end(Numbers* numbers) noexcept nogil:
    # Return the number after the highest one that is taken.
    cdef uint32_t end = numbers.room
    while end and is_free(numbers, end - 1):
        if end % 64 == 0 and is_word_free(numbers, end // 64 - 1):
            end -= 64
        else:
            end -= 1
    return end


cdef inline void numbers_empty(Numbers* numbers, void* records, size_t size) noexcept nogil:
    # Return the pages of long runs of free records to the system. Those records may then read as zeros.
    cdef uint32_t number = 0, first
    while number < numbers.room:
        if number % 64 == 0 and numbers.levels[0][number // 64] == 0:
            number += 64
            continue
        first = number
        while number < numbers.room and is_free(numbers, number):
            if number % 64 == 0 and is_word_free(numbers, number // 64):
                number += 64
            else:
                number += 1
        if (number - first) * size >= PAGE_BYTES:
            amf_empty_pages(<char*>records + first * size, <char*>records + number * size)
        number += 1


cdef inline int numbers_resize(Numbers* numbers, uint32_t room) except -1:
    # Change how many numbers there are. No number that is taken may be cut off.
    cdef size_t words = 0, size = room
    cdef uint64_t* levels[LEVELS]
    cdef uint32_t i
    cdef int level
    if room > NUMBERS_MAX:
        raise MemoryError
    for level in range(LEVELS):
        size = (size + 63) // 64
        words += size
    levels[0] = <uint64_t*>calloc(words, sizeof(uint64_t))
    if levels[0] == NULL:
        raise MemoryError
    size = room
    for level in range(1, LEVELS):
        size = (size + 63) // 64
        levels[level] = levels[level - 1] + size
    memset(levels[0], 0xFF, room // 64 * sizeof(uint64_t))
    if room % 64:
        levels[0][room // 64] = (<uint64_t>1 << (room % 64)) - 1
    size = min(room, numbers.room)
    if size:
        memcpy(levels[0], numbers.levels[0], size // 64 * sizeof(uint64_t))
        if size % 64:
            levels[0][size // 64] &= numbers.levels[0][size // 64] | ~((<uint64_t>1 << (size % 64)) - 1)
    size = room
    for level in range(1, LEVELS):
        size = (size + 63) // 64
        for i in range(<uint32_t>size):
            if levels[level - 1][i]:
                levels[level][i // 64] |= <uint64_t>1 << (i % 64)
    free(numbers.levels[0])
    numbers.levels = levels
    numbers.room = room
    return 0


cdef inline int numbers_make_room(Numbers* numbers, void** records, size_t size, uint32_t room) except -1:
    # Resize an array to so many records of this size, and its numbers with it.
    cdef void* moved
    cdef uint32_t before = numbers.room
    if room < before:
        numbers_resize(numbers, room)
    moved = amf_resize_array(records[0], before * size, room * size)
    if moved == NULL:
        raise MemoryError
    records[0] = moved
    if room > before:
        numbers_resize(numbers, room)
    return 0


cdef inline void numbers_free(Numbers* numbers, void* records, size_t size) noexcept nogil:
    # Free the numbers, and the array of records of this size.
    amf_free_array(records, numbers.room * size)
    free(numbers.levels[0])
