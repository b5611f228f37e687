# cython: freethreading_compatible=True
"""Drives the membership core from the event loop's reader and timer. See driver.pyi."""

from libc.stdint cimport int64_t

from amfast._ext.containers.histogram cimport Histogram
from amfast._ext.gossip.swim cimport Core

cdef enum:
    GOSSIPED_MAX = 256  # updates; gossip sends the copies of one within a few seconds
    NO_DEADLINE = -1

cdef int64_t WAIT_US_MAX = 3_600_000_000
cdef double RETRY_S = 1.0


cdef class Driver:
    cdef object clock, network, on_events, on_dial, on_left, updates, timer
    cdef Core core
    cdef dict steady_members, gossiped
    cdef int64_t armed_us
    cdef bint is_closed

    def __init__(self, clock, network, *, on_events, on_dial, on_left):
        self.clock = clock
        self.network = network
        self.on_events = on_events
        self.on_dial = on_dial
        self.on_left = on_left
        self.gossiped = {}

    def attach(self, Core core not None, dict steady_members not None, updates):
        self.core = core
        self.steady_members = steady_members
        self.updates = updates

    def close(self):
        self.is_closed = True
        if self.timer is not None:
            self.timer.cancel()
            self.timer = None

    def broadcast(self, bytes part not None):
        self.core.broadcast(part)
        self.gossiped[part] = None
        if len(self.gossiped) > GOSSIPED_MAX:
            del self.gossiped[next(iter(self.gossiped))]
        self.arm()

    # The callbacks of the event loop.

    def on_readable(self):
        self.network.receive(self.core, self.clock.monotonic_us())
        self.pump()

    def _on_timer(self):
        self.timer = None
        try:
            # After a pause of this process, the answer to a probe may be waiting in the socket.
            self.network.receive(self.core, self.clock.monotonic_us())
            self.core.run(self.clock.monotonic_us())
            self.pump()
        finally:
            # Without a timer, a core that has failed would never be called again.
            if self.timer is None and not self.is_closed:
                self.armed_us = NO_DEADLINE
                self.timer = self.clock.call_later(RETRY_S, self._on_timer)

    # What the core has decided.

    cpdef pump(self):
        cdef list events
        if self.is_closed or self.core is None:
            return
        if self.core.state.events and (events := self._without_routine(self.core.events())):
            self.on_events(events)
        if self.core.outbox.count > 0:
            self.network.send(self.core)
        if self.core.pending_dials:
            for dial in self.core.dials():
                self.on_dial(dial)
        self.arm()
        if self.core.state.has_left and self.core.leaving_done():
            self.on_left()

    cdef list _without_routine(self, list events):
        """Count the acks of steady members and the copies of known updates, and return the other events."""
        cdef list others = []
        cdef Histogram round_trips
        for event in events:
            kind, name, _, _, data, value = event
            if kind == "user" and data in self.gossiped:
                self.updates.received += 1
                self.updates.received_bytes += len(data)
            # An earlier event may end the steadiness of a member.
            elif kind == "ping" and not others and (round_trips := self.steady_members.get(name)) is not None:
                round_trips.observe(<int64_t>value / 1e6)
            else:
                others.append(event)
        return others

    cpdef arm(self):
        cdef int64_t deadline_us, now_us, wait_us
        if self.is_closed or self.core is None:
            return
        deadline_us = self.core.next_deadline_us()
        if self.timer is not None:
            if deadline_us == self.armed_us:
                return
            self.timer.cancel()
            self.timer = None
        self.armed_us = deadline_us
        now_us = self.clock.monotonic_us()
        wait_us = min(max(deadline_us - now_us, 0), WAIT_US_MAX)
        # The wait is rounded up, because a loop that counts milliseconds would wake too early, again and again.
        self.timer = self.clock.call_later((wait_us + 999) // 1000 / 1e3, self._on_timer)
