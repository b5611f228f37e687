"""Says how much memory is free. ``memory_shares.py`` says who may have it once it is short."""

from __future__ import annotations

from typing import Final

from amfast.runtime.clock import Clock
from amfast.runtime.memory_limit import Memory, MemoryLimit

LIMIT_HOLDS_US: Final = 1_000_000
"""The limit, and what other processes take of it, are read again after this time."""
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

    def reusable_bytes(self) -> int:
        """See :meth:`amfast.runtime.memory_limit.Memory.reusable_bytes`."""
        return 0 if self._memory is None else self._memory.reusable_bytes(self.own_bytes)

    def part(self, fraction: float) -> int:
        """A part of the capacity, in bytes."""
        return int(max(self.limit.capacity_bytes, self.own_bytes) * fraction)
