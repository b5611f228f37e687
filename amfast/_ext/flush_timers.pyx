# cython: freethreading_compatible=True
"""When which group is to be flushed: one timer for all of them, and turns for those that are due at one time."""

from heapq import heappop, heappush

cimport cython

cdef enum:
    _CALLS_A_TURN = 50
    _TAKEN_A_TURN = 200  # with those that were cancelled: each may be the last to refer to a group
    _LONG_US = 2000
    _EARLY_US = 1000
    _AGAIN_US = 10000000  # before somebody is called again whose call has failed
    US_PER_S = 1000000
cdef long long NEVER_US = 1 << 62

CALLS_A_TURN, EARLY_US, LONG_US, SPACING_US = _CALLS_A_TURN, _EARLY_US, _LONG_US, 100_000


@cython.final
cdef class Appointment:
    """See the stub."""

    cdef readonly long long due_us, number
    cdef readonly object who

    def __cinit__(self, long long due_us, long long number, who):
        self.due_us, self.number, self.who = due_us, number, who

    def __lt__(self, Appointment other not None):
        return self.due_us < other.due_us or (self.due_us == other.due_us and self.number < other.number)


cdef class PlainTimers:
    """See the stub."""

    cdef readonly object _clock, _timer
    cdef readonly list _heap
    cdef readonly long long _timer_us
    cdef object _tell
    cdef Appointment _spare  # is used again, as Python would search each new one for cycles
    cdef long long _spacing_us, _added, _next_turn_us

    def __init__(self, clock, long long spacing_us, tell):
        self._clock, self._spacing_us, self._tell = clock, spacing_us, tell
        self._heap = []
        self._timer_us = NEVER_US

    cpdef put(self, long long due_us, who):
        cdef Appointment made = self._spare
        who.due_us = due_us
        self._added += 1
        if made is None:
            made = Appointment(due_us, self._added, who)
        else:
            made.due_us, made.number, made.who, self._spare = due_us, self._added, who, None
        heappush(self._heap, made)
        if due_us < self._timer_us and self._next_turn_us < self._timer_us:
            self._set_timer(due_us)

    def clear(self):
        left, self._heap = self._heap, []
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        self._timer_us = NEVER_US
        return left

    cpdef _set_timer(self, long long due_us):
        cdef double wait_s
        if self._timer is not None:
            self._timer.cancel()
        self._timer_us = max(due_us, self._next_turn_us)
        wait_s = <double>(self._timer_us - <long long>self._clock.monotonic_us()) / US_PER_S
        self._timer = self._clock.call_later(max(wait_s, 0.0), self._turn)

    def _turn(self):
        cdef Appointment first
        cdef long long now_us = self._clock.monotonic_us()
        cdef int calls = 0, taken = 0
        cdef long long until_us = now_us + _LONG_US
        cdef bint is_cut = False
        self._timer = None
        self._timer_us = 0  # that of the next turn is set once
        while self._heap and (<Appointment>self._heap[0]).due_us <= now_us + _EARLY_US:
            is_cut = (
                calls == _CALLS_A_TURN
                or taken == _TAKEN_A_TURN
                or (calls > 0 and <long long>self._clock.monotonic_us() > until_us)
            )
            if is_cut:
                break
            taken += 1
            first = heappop(self._heap)
            if is_kept(first):
                calls += 1
                try:
                    first.who.tick()
                except Exception as error:  # it is told
                    self._tell(error)
                    if is_kept(first):
                        self.put(now_us + _AGAIN_US, first.who)
            first.who, self._spare = None, first
        # A turn that has not come to its end goes on at once.
        self._next_turn_us = now_us + self._spacing_us if calls and not is_cut else 0
        self._timer_us = NEVER_US
        if self._heap:
            self._set_timer((<Appointment>self._heap[0]).due_us)


cdef inline bint is_kept(Appointment made) except -1:
    """Whether nobody has set another time since, or none."""
    due_us = made.who.due_us
    return due_us is not None and <long long>due_us == made.due_us
