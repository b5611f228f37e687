"""Virtual time: the queue of events, and the clock of each node."""

from collections.abc import Callable
from heapq import heappop, heappush
from typing import Any, Protocol

MILLION = 1_000_000
"""This is both the microseconds in a second and the denominator of a drift in ppm."""


class Scheduler(Protocol):
    """What the simulated network needs to know of time."""

    @property
    def now_us(self) -> int: ...

    def at(self, when_us: int, call: Callable[..., object], *args: object) -> None:
        """Call a function at a time, which must not lie in the past."""
        ...

    def after(self, wait_us: int, call: Callable[..., object], *args: object) -> None:
        """Call a function after a while."""
        ...


class Timeline:
    """Calls functions in a fixed order: by time, and at the same time in the order of the requests.

    Times are integer microseconds.
    """

    def __init__(self) -> None:
        self.now_us = 0
        self.done = 0
        """The number of calls so far."""
        self._heap: list[tuple[int, int, Callable[..., object], tuple[Any, ...]]] = []
        self._sequence = 0

    def at(self, when_us: int, call: Callable[..., object], *args: object) -> None:
        """Call a function at a time, which must not lie in the past."""
        self._sequence += 1
        heappush(self._heap, (when_us, self._sequence, call, args))

    def after(self, wait_us: int, call: Callable[..., object], *args: object) -> None:
        """Call a function after a while."""
        self.at(self.now_us + wait_us, call, *args)

    def run_until(self, end_us: int) -> None:
        """Make all calls that are due up to ``end_us``, and set the time to that."""
        heap = self._heap
        done = 0
        while heap and heap[0][0] <= end_us:
            self.now_us, _, call, args = heappop(heap)
            call(*args)
            done += 1
        self.done += done
        self.now_us = end_us


class NodeClock:
    """The monotonic clock of a node. It has a start of its own and runs a little fast or slow."""

    def __init__(self, offset_us: int, drift_ppm: int) -> None:
        self.offset_us = offset_us
        self.drift_ppm = drift_ppm

    def local_us(self, world_us: int) -> int:
        """Return what the clock shows at a time of the simulation."""
        return self.offset_us + world_us + world_us * self.drift_ppm // MILLION

    def world_us(self, local_us: int) -> int:
        """Return the first time of the simulation at which the clock shows ``local_us``."""
        if self.drift_ppm == 0:
            return local_us - self.offset_us
        world_us = (local_us - self.offset_us) * MILLION // (MILLION + self.drift_ppm) - 1
        while self.local_us(world_us) < local_us:
            world_us += 1
        return world_us
