"""Holds back alerts that may be inhibited, after a start.

Prometheus repeats every firing alert within two minutes, but in any order. Until then an old alert that a rule could
inhibit may only seem to be free, because the inhibiting alert has not been received yet. After a start with
saved alerts, that holds only for the alerts that a saved one would inhibit had it not run out.
"""

from collections.abc import Callable
from typing import Final

from msgspec import Struct

from amfast.model.flush_alerts import Alerts
from amfast.model.labels import Labels
from amfast.runtime.clock import Clock
from amfast.runtime.slices import STEP_ITEMS

REPEATED_S: Final = 120.0
"""With its defaults, Prometheus repeats a firing alert within this time."""


class ColdStart(Struct, frozen=True):
    """Knows which alerts must not be notified yet."""

    clock: Clock
    began_ns: int
    """The wall time from which this process has received every alert that begins."""
    until_us: int
    """The monotonic time by which it has received every alert that fires."""
    marks: Callable[[], int]
    """Gives the marks of which an alert has one if a rule may inhibit it."""
    can_be_inhibited: Callable[[Labels], bool]
    """Says whether an alert that may yet be received would inhibit one with these labels."""
    has_all_from_peer: Callable[[], bool] = lambda: False
    """Says whether a peer that has run for long enough has given this node all its alerts."""

    @property
    def is_over(self) -> bool:
        return self.clock.monotonic_us() >= self.until_us or self.has_all_from_peer()

    def may_concern(self, alerts: Alerts) -> bool:
        """Whether its time is not over, and one of the alerts is older than this process."""
        return self.clock.monotonic_us() < self.until_us and bool(alerts.begun_before(self.began_ns))

    async def maybe_inhibited(self, alerts: Alerts) -> frozenset[int]:
        """The hashes of the firing alerts whose inhibiting alert may not have been received yet."""
        old = frozenset(alerts.begun_before(self.began_ns))
        held: set[int] = set()
        if not old:
            return frozenset()
        for start in range(0, len(alerts), STEP_ITEMS):
            await self.clock.pause()
            for position, _ in alerts.marked(start, STEP_ITEMS, self.marks()):
                if position in old and self.can_be_inhibited(alerts.labels_at(position)):
                    held.add(alerts.hashes[position])
        if not held:
            return frozenset()
        return frozenset(held.intersection(alerts.firing))
