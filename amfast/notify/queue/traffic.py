"""What the queues of one node share: the connections that attempts hold, and the time spent on dead destinations."""

import math
import resource
from collections.abc import Callable, Sequence
from typing import Final

from msgspec import Struct, field

from amfast.runtime.clock import Clock

IN_FLIGHT_MAX: Final = 2_000
"""The most attempts that one destination may have under way, apart from one probe each second.

Each attempt holds a connection, and a destination that hangs would otherwise collect one for every group. Raising the
number costs memory and open files. Lowering it delays the messages of a storm at a service that is slow but works.
"""
IN_FLIGHT_MIN: Final = 100
"""The number of attempts that a destination may have under way, however busy the node is with other destinations.

This minimum keeps destinations that hang from blocking one that works. Raising it lets each of them hold more
connections when the node is already short of memory or open files.
"""
DEAD_AFTER: Final = 100
"""A destination counts as dead after this many failed attempts in a row. ``DEAD_SPACING_US`` then slows its retries.

A higher number lets a dead destination cost more CPU time first. A lower one slows the retries after a brief fault.
"""
DEAD_SPACING_US: Final = 5_000
"""The time between two attempts to dead destinations, counted over the whole node.

Without the spacing, the retries of thousands of groups would occupy the node. Raising it delays the first success
after an outage when many destinations are dead.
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
    """The start times of the attempts that are under way to any destination, oldest first."""
    next_dead_attempt_us: int = 0
    """The latest time for which a retry to any dead destination is scheduled.

    The next such retry is scheduled ``DEAD_SPACING_US`` later, so that these retries cannot occupy the node.
    """
    lacks_memory: Callable[[Sequence[int]], bool] = lambda _in_flight_us: False
    """Says whether memory is too short for more connections. Each destination is then held to ``IN_FLIGHT_MIN``."""
    files_max: float = math.inf
    """With this many attempts under way, open files are short.

    The node then holds each destination to ``IN_FLIGHT_MIN``.
    """

    @property
    def in_flight(self) -> int:
        return len(self.in_flight_us)
