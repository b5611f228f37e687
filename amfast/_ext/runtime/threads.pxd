# Long work that holds Python's lock, and lets others have it in between.

cdef extern from "<unistd.h>" nogil:
    int usleep(unsigned int microseconds)


cdef inline void give_way() noexcept:
    """Let go of the lock until who waits for it has woken up; without a sleep this thread would be the first again."""
    with nogil:
        usleep(1)
