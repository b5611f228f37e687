# cython: freethreading_compatible=True
"""What is noted when an attempt to send begins, and when it ends."""

cimport cython

from amfast._ext.containers.histogram cimport Histogram


@cython.final
cdef class Sending:
    """See the stub."""

    def __cinit__(self):
        self.error = self.said = ""

    def __repr__(self):
        return (
            f"Sending(began_us={self.began_us}, took_us={self.took_us}, error={self.error!r}, next_us={self.next_us}, "
            f"count={self.count}, said={self.said!r})"
        )


cdef class PlainAttempts:
    def __cinit__(self):
        self._failing, self._under_way = {}, {}

    cpdef begin(self, str group_key, Sending sending, now_us, alerts=None):
        sending.began_us, sending.took_us, sending.next_us = now_us, None, None
        sending.count += 1
        self._last = sending
        self._under_way[group_key] = sending, alerts
        if self._failing and group_key in self._failing:
            sending.error = (<Sending?>self._failing[group_key]).error
            self._failing[group_key] = sending

    cpdef settle(self, str group_key):
        self._under_way.pop(group_key, None)
        if self._failing:
            self._failing.pop(group_key, None)


cdef class PlainBreakers:
    def __cinit__(self, *_, **__):
        self.waited_at = {}


cdef class PlainBreaker:
    def __init__(self, PlainBreakers breakers not None, long free, line):
        self._breakers, self._free, self._line = breakers, free, line

    @property
    def room(self):
        return self._free - self._begun

    @property
    def lets_in_at_once(self):
        return self._begun < self._free and not self._line

    cpdef begin(self):
        self._begun += 1
        self.under_way += 1
        self._breakers.under_way += 1

    cpdef end(self, bint worked):
        self.under_way -= 1
        self._breakers.under_way -= 1
        if self._breakers.waited_at:
            self._breakers.make_room()
        if worked:
            self._begun = 0
            if self._line and self.is_waited_at:
                self._breakers.wait_at(self)


@cython.final
cdef class Sent:
    """See the stub."""

    def __init__(self, dict failures not None, Histogram latency not None):
        self.failures, self.latency = failures, latency
