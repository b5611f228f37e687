"""Says how much memory is free, and lets brief work claim some of it."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

from amfast.memory import CLAIM_S, LAST_LINE, LEAST_BYTES, LIMIT_HOLDS_S
from amfast.memory.estimates import ANSWER_COPIES
from amfast.memory.limit import KernelMemory, MemoryLimit
from amfast.runtime.clock import Clock

_NO_LIMIT: Final = MemoryLimit(1 << 62, 0, "")


def room_bytes(granted_bytes: int) -> int:
    """What a request of the API may hold with a claim that was granted so much."""
    return max(granted_bytes, LEAST_BYTES)


def answer_bytes(granted_bytes: int) -> int:
    """The size at which its answer has to end, unless that is streamed."""
    return room_bytes(granted_bytes) // ANSWER_COPIES


class MemoryBudget:
    """The latest measurement of the node's memory. Without ``memory`` there is no limit, as in a replay."""

    def __init__(self, memory: KernelMemory | None, clock: Clock) -> None:
        self.memory = memory
        self._clock = clock
        self._limit_until_us: int | None = None
        self.limit = _NO_LIMIT
        self.own_bytes = 0
        self.free_bytes = _NO_LIMIT.capacity_bytes
        self.promised_bytes = 0
        """How much of the free memory the flushes of the stored alerts will take."""
        self._claims: dict[object, tuple[int, int]] = {}
        """The bytes of each claim, and the time until which they are set aside."""

    @property
    def has_limit(self) -> bool:
        return self.limit is not _NO_LIMIT

    def measure(self) -> None:
        """Bring the figures up to date."""
        if self.memory is None:
            return
        now_us = self._clock.monotonic_us()
        if self._limit_until_us is None or now_us >= self._limit_until_us:
            self.limit = self.memory.limit() or _NO_LIMIT
            self._limit_until_us = now_us + LIMIT_HOLDS_S * 1_000_000
        self.own_bytes = self.memory.own_bytes()
        self.free_bytes = self.limit.capacity_bytes - self.own_bytes

    def affordable_bytes(self, line: float = LAST_LINE) -> int:
        """What work may take now: half of what is spare above a line. The next one finds some too."""
        self.measure()
        now_us = self._clock.monotonic_us()
        claimed_bytes = sum(size for size, until_us in self._claims.values() if now_us < until_us)
        return max(self.free_bytes - self.promised_bytes - claimed_bytes - self.part(line), 0) // 2

    @contextmanager
    def claim(self, wanted_bytes: int) -> Iterator[int]:
        """Set aside as many of the wanted bytes as are affordable, for work that pauses. Yields their number."""
        granted_bytes, claim = min(wanted_bytes, self.affordable_bytes()), object()
        self._claims[claim] = granted_bytes, self._clock.monotonic_us() + CLAIM_S * 1_000_000
        try:
            yield granted_bytes
        finally:
            del self._claims[claim]

    def part(self, fraction: float) -> int:
        """A part of the limit, in bytes. What other processes take of the limit is left out."""
        return int(max(self.limit.capacity_bytes, self.own_bytes) * fraction)
