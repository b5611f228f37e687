"""When which group is to be flushed: one timer for all of them, and turns for those that are due at one time.

Tens of thousands of groups may have come to be with one request, and are then due together. Some at a time are called,
so that whatever else the event loop has to do comes in between. And thousands may be due one shortly after the other:
those that come to be due soon after a turn wait for one another, because several flushes at one time cost half of what
they cost one by one, with a processor that has meanwhile fallen asleep and forgotten everything. Who is alone is never
late.
"""

from __future__ import annotations

from typing import Protocol

from amfast._ext.flush_timers import CALLS_A_TURN, EARLY_US, LONG_US, SPACING_US, PlainTimers
from amfast.runtime.clock import Clock
from amfast.runtime.tasks import tell

__all__ = ["CALLS_A_TURN", "EARLY_US", "LONG_US", "SPACING_US", "Due", "FlushTimers"]


class Due(Protocol):
    """Somebody with a next time."""

    due_us: int | None
    """When to call on the monotonic clock. Whoever sets another or none cancels the timer before."""

    def tick(self) -> None:
        """It is time."""


class FlushTimers(PlainTimers):
    """Who is due, in the order of their times."""

    __slots__ = ()

    def __init__(self, clock: Clock, spacing_us: int = SPACING_US) -> None:
        super().__init__(clock, spacing_us, tell)
