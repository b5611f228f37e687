"""Finds the alerts whose inhibiting alert may not have arrived yet after a start (``Unconfirmed.INHIBITOR_AWAITED``).

Prometheus resends every firing alert within two minutes, but in any order. After a start with saved alerts, only the
alerts wait that a saved alert would inhibit had it not expired.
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
    """The first two minutes of a process."""

    clock: Clock
    began_ns: int
    """The wall time from which this process has received every alert that begins."""
    until_us: int
    """The monotonic time by which this process has received every firing alert."""
    marks: Callable[[], int]
    """Returns the marks of which an alert has one if an inhibition rule may match it."""
    can_be_inhibited: Callable[[Labels], bool]
    """Says whether an alert that may yet be received would inhibit one with these labels."""
    has_all_from_peer: Callable[[], bool] = lambda: False
    """Says whether a peer that has run for long enough has given this node all its alerts."""

    @property
    def is_over(self) -> bool:
        return self.clock.monotonic_us() >= self.until_us or self.has_all_from_peer()

    def may_concern(self, alerts: Alerts) -> bool:
        """Whether the cold start may still last, and one of the alerts is older than this process."""
        return self.clock.monotonic_us() < self.until_us and bool(alerts.begun_before(self.began_ns))

    async def awaiting_inhibitor(self, alerts: Alerts) -> frozenset[int]:
        """The hashes of the firing alerts whose inhibiting alert may not have been received yet."""
        old = frozenset(alerts.begun_before(self.began_ns))
        held: set[int] = set()
        for start in range(0, len(alerts) if old else 0, STEP_ITEMS):
            await self.clock.pause()
            for position, _ in alerts.marked(start, STEP_ITEMS, self.marks()):
                if position in old and self.can_be_inhibited(alerts.labels_at(position)):
                    held.add(alerts.hashes[position])
        return frozenset(held.intersection(alerts.firing)) if held else frozenset()
