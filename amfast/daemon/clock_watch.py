"""Notices that somebody has set the wall clock, by comparing it with monotonic time."""

from typing import Final

from amfast.runtime.clock import Clock, wall_ns

STEP_NS_MIN: Final = 1_000_000_000
"""Smaller corrections, and the drift of the clock, do no harm."""


class ClockWatch:
    """Compares the wall clock with monotonic time."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._offset_ns = self._read_offset_ns()

    def step_ns(self) -> int:
        """Return by how much the clock was set since the last call, or 0 if it was not."""
        before_ns, self._offset_ns = self._offset_ns, self._read_offset_ns()
        step_ns = self._offset_ns - before_ns
        return step_ns if abs(step_ns) >= STEP_NS_MIN else 0

    def _read_offset_ns(self) -> int:
        return wall_ns(self._clock, 0)
