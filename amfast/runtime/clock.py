"""The clock that every part is given, so that no part reads the system's time itself.

A node uses a :class:`Clock` over the running event loop; tests and the simulator use one with virtual time. Wall time
may step in either direction, while monotonic time only grows.
"""

from collections.abc import Callable
from typing import Protocol


class Timer(Protocol):
    """A scheduled call that can be withdrawn (an asyncio ``TimerHandle`` is one)."""

    def cancel(self) -> None: ...


class Clock(Protocol):
    """Provides the time, timers and pauses."""

    def now_ns(self) -> int:
        """Return the wall time in nanoseconds since the Unix epoch."""
        ...

    def monotonic_us(self) -> int:
        """Return the monotonic time in microseconds since an arbitrary start."""
        ...

    def call_later(self, seconds: float, callback: Callable[[], object]) -> Timer:
        """Call ``callback`` once, ``seconds`` from now (at once when not positive)."""
        ...

    async def sleep(self, seconds: float) -> None:
        """Return after ``seconds``."""
        ...

    async def pause(self) -> None:
        """Let other work run if long work has used up its time. Long work calls this between its steps.

        On the real clock most calls return without suspending and cost next to nothing (:mod:`amfast.runtime.pacer`).
        A virtual clock suspends at every call, so that tests see every point at which other work may intervene.
        """
        ...

    async def queue_up(self) -> None:
        """Pause, and let all long work that waits go first. A new task that continues long work begins with this."""
        ...


def wall_ns(clock: Clock, monotonic_us: int) -> int:
    """The wall time of a monotonic time."""
    return clock.now_ns() - (clock.monotonic_us() - monotonic_us) * 1000
