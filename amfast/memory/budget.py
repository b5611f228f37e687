"""Says how much memory is free. ``memory_shares.py`` says who may have it once it is short."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

from amfast.memory.limit import Memory, MemoryLimit
from amfast.runtime.clock import Clock

LIMIT_HOLDS_US: Final = 1_000_000
"""The limit, and what other processes take of it, are read again after this time."""
LAST_LINE: Final = 0.05
_NO_LIMIT: Final = MemoryLimit(1 << 62, 0, "")


class MemoryBudget:
    """The latest measurement of the node's memory. Without ``memory`` there is no limit, as in a replay."""

    def __init__(self, memory: Memory | None, clock: Clock) -> None:
        self._memory = memory
        self._clock = clock
        self._limit_until_us: int | None = None
        self.limit = _NO_LIMIT
        self.own_bytes = 0
        self.free_bytes = _NO_LIMIT.capacity_bytes
        self.promised_bytes = 0
        """What the flushes of the stored alerts and a reload will take."""
        self._claimed_bytes = 0

    @property
    def has_limit(self) -> bool:
        return self.limit is not _NO_LIMIT

    def measure(self) -> None:
        """Bring the figures up to date."""
        if self._memory is None:
            return
        now_us = self._clock.monotonic_us()
        if self._limit_until_us is None or now_us >= self._limit_until_us:
            self.limit = self._memory.limit() or _NO_LIMIT
            self._limit_until_us = now_us + LIMIT_HOLDS_US
        self.own_bytes = self._memory.own_bytes()
        self.free_bytes = self.limit.capacity_bytes - self.own_bytes

    def affordable_bytes(self) -> int:
        """How much one piece of work may take now: half of what is spare, so that the next one finds some too."""
        self.measure()
        spare_bytes = self.free_bytes - self.promised_bytes - self._claimed_bytes - self.part(LAST_LINE)
        return max(spare_bytes // 2, 0)

    @contextmanager
    def claim(self, wanted_bytes: int) -> Iterator[int]:
        """Set aside as many of the wanted bytes as are affordable, for work that pauses. Yields their number."""
        granted_bytes = min(wanted_bytes, self.affordable_bytes())
        self._claimed_bytes += granted_bytes
        try:
            yield granted_bytes
        finally:
            self._claimed_bytes -= granted_bytes

    def reusable_bytes(self) -> int:
        """See :meth:`amfast.memory.limit.Memory.reusable_bytes`."""
        return 0 if self._memory is None else self._memory.reusable_bytes(self.own_bytes)

    def part(self, fraction: float) -> int:
        """A part of the capacity, in bytes."""
        return int(max(self.limit.capacity_bytes, self.own_bytes) * fraction)
