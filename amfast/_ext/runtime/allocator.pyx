# cython: freethreading_compatible=True
"""How memory is given back, by the C library's allocator and by Python's search for cycles."""

from gc import get_objects

cdef extern from *:
    """
    #if defined(__GLIBC__)
    #include <malloc.h>
    static int amf_keep_freed(int bytes) {
      /* What threads free is given back only from an arena that they share with the event loop. */
      int is_shared = mallopt(M_ARENA_MAX, 1);
      /* Small blocks would be set aside when freed, and any number of them merged at once by a later call. */
      int merges_at_once = mallopt(M_MXFAST, 0);
      return is_shared && merges_at_once && mallopt(M_MMAP_THRESHOLD, bytes) && mallopt(M_TRIM_THRESHOLD, 2 * bytes);
    }
    static int amf_give_back(void) { return malloc_trim(0); }
    #else
    static int amf_keep_freed(int bytes) { (void)bytes; return 0; }
    static int amf_give_back(void) { return 0; }
    #endif
    """
    bint amf_keep_freed(int bytes) nogil
    bint amf_give_back() nogil


def keep_freed(int block_bytes):
    return amf_keep_freed(block_bytes)


def give_back():
    return amf_give_back()


def young_objects():
    # Compiled, so that no other thread runs while the list is there: it may hold tuples that are still being filled.
    return len(get_objects(0))
