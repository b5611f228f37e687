"""What a process does not know that began without the alerts of an earlier life.

It hears every alert that fires again within the time after which senders repeat them, but in any order. So for so long,
an old alert that a rule could inhibit may only seem to be free, as nobody has heard of its source yet.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Final

from amfast.model.flush_alerts import Alerts
from amfast.model.labels import Labels
from amfast.notify.stages import ALERTS_A_SLICE, Marks
from amfast.runtime.clock import Clock

REPEATED_S: Final = 120.0
"""Within this Prometheus repeats what fires, with its defaults."""
_NOTHING: frozenset[int] = frozenset()


@dataclass(frozen=True, slots=True)
class ColdStart:
    """Which alerts are not to be told of yet."""

    clock: Clock
    began_ns: int
    """Wall time from which this process has heard everything that begins."""
    until_us: int
    """Monotonic time at which it has heard everything that fires."""
    marks: Marks
    can_be_inhibited: Callable[[Labels], bool]
    """Whether there is a rule for alerts with these labels."""

    @property
    def is_over(self) -> bool:
        return self.clock.monotonic_us() >= self.until_us

    async def among(self, alerts: Alerts) -> frozenset[int]:
        """The hashes of those that fire and whose source may not have been heard yet."""
        old = frozenset(alerts.begun_before(self.began_ns))
        found: list[int] = []
        for start in range(0, len(alerts) if old else 0, ALERTS_A_SLICE):
            if start:
                await self.clock.sleep(0)
            for place, _ in alerts.marked(start, ALERTS_A_SLICE, self.marks()):
                if place in old and self.can_be_inhibited(alerts.labels_at(place)):
                    found.append(place)
        return (
            frozenset(map(alerts.hashes.__getitem__, found)).intersection(alerts.firing)
            if found
            else _NOTHING
        )
