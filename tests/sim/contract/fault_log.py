"""Remembers which faults are active, and since when each part works again."""

from collections import defaultdict
from collections.abc import Callable

Trouble = tuple[object, ...]
"""A fault is a tuple such as ``("node", 2)``, or ``("heard", 0, 2)`` if Prometheus 0 does not reach node 2."""


class ActiveFaults:
    """The active faults. The same fault may have begun several times. Times are microseconds."""

    def __init__(self, now_us: Callable[[], int]) -> None:
        self._now_us = now_us
        self._running: dict[Trouble, int] = defaultdict(int)
        self._well_since_us: dict[Trouble, int] = defaultdict(int)
        self._last_us = 0

    def begin(self, *trouble: object) -> None:
        """Record that a fault begins."""
        self._running[trouble] += 1
        self._last_us = self._now_us()

    def end(self, *trouble: object) -> None:
        """Record that a fault ends."""
        self._running[trouble] -= 1
        if not self._running[trouble]:
            del self._running[trouble]
        self._well_since_us[trouble] = self._last_us = self._now_us()

    def well_since_us(self, *trouble: object) -> int | None:
        """Return since when this fault has been absent, or None while it is active."""
        return None if trouble in self._running else self._well_since_us[trouble]

    def calm_since_us(self) -> int | None:
        """Return since when no fault has been active, or None while one is."""
        return None if self._running else self._last_us
