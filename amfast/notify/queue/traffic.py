"""What the queues of one node share: the connections that attempts hold, and the time spent on dead destinations."""

import math
import resource
from collections.abc import Callable, Sequence
from typing import Final

from msgspec import Struct, field

from amfast.runtime.clock import Clock

IN_FLIGHT_MAX: Final = 2_000
"""The most attempts in flight to one destination, apart from one probe each second.

A destination that hangs would otherwise hold a connection, with its memory and open file, for every group.
"""
IN_FLIGHT_MIN: Final = 100
"""Each destination may always have this many attempts in flight, so that hanging ones cannot block one that works."""
DEAD_AFTER: Final = 100
"""A destination counts as dead after this many failed attempts in a row. ``DEAD_SPACING_US`` then slows its retries."""
DEAD_SPACING_US: Final = 5_000
"""The node-wide spacing of attempts to dead destinations, or the retries of thousands of groups would occupy the CPU.
"""


def files_for_attempts() -> float:
    """Return how many open files attempts may hold. A quarter of the process's limit is left for clients and data."""
    files, _ = resource.getrlimit(resource.RLIMIT_NOFILE)
    return math.inf if files == resource.RLIM_INFINITY else files * 3 // 4


class Traffic(Struct):
    """The state that all destination queues of a node share. Times are monotonic."""

    clock: Clock
    peer_wait_s: Callable[[], float]
    """Gives the node's present peer wait: its position in the cluster times the peer timeout, so 0 on the first."""
    in_flight_us: list[int] = field(default_factory=list)
    """The start times of the attempts in flight to any destination, oldest first."""
    next_dead_attempt_us: int = 0
    """The latest time for which a retry to any dead destination is scheduled."""
    lacks_memory: Callable[[Sequence[int]], bool] = lambda _in_flight_us: False
    """Says whether memory is too short for more connections. Each destination is then held to ``IN_FLIGHT_MIN``."""
    files_max: float = math.inf
    """With this many attempts in flight, open files are short, and each destination is held to ``IN_FLIGHT_MIN``."""

    @property
    def in_flight(self) -> int:
        return len(self.in_flight_us)
