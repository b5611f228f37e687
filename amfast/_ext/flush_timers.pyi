"""When which group is to be flushed: one timer for all of them, and turns for those that are due at one time."""

from collections.abc import Callable
from typing import Any, Protocol, Self, final

from typing_extensions import disjoint_base

CALLS_A_TURN: int
EARLY_US: int
"""Timers of an event loop may be early by their resolution; so much before its time somebody counts as due."""
LONG_US: int
"""A turn that has taken longer ends."""
SPACING_US: int
"""Between two turns, so the most that anybody waits for the others."""

class _Due(Protocol):
    due_us: int | None

    def tick(self) -> None: ...

@final
class Appointment:
    """Who is due at a time. They are in the order of their times; of equal times, the lower number is first."""

    due_us: int
    number: int
    who: Any

    def __new__(cls, due_us: int, number: int, who: object) -> Self: ...
    def __lt__(self, other: Appointment, /) -> bool: ...
    def __gt__(self, other: Appointment, /) -> bool: ...

@disjoint_base
class PlainTimers:
    """Who is due, in the order of their times."""

    _clock: Any
    _timer: Any
    _timer_us: int
    """When the next turn begins; far away if none is due."""
    _heap: list[Appointment]

    def __init__(self, clock: object, spacing_us: int, tell: Callable[[Exception], object]) -> None:
        """``tell`` hears of calls that failed. They are made again after ten seconds."""

    def put(self, due_us: int, who: _Due) -> None:
        """Call ``who`` once, not before ``due_us``; of equal times, the first that came is first."""

    def clear(self) -> list[Appointment]:
        """Call nobody any more. It returns what was in the queue, which may take a while to let go of."""

    def _set_timer(self, due_us: int) -> None: ...
    def _turn(self) -> None: ...
