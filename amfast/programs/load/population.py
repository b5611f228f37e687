"""Decides which alerts fire. There is a fixed number of slots, with one alert in each."""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class SlotChange:
    """In one slot, the alert ``resolved``, which had fired since ``start_ns``, was replaced by ``begun``."""

    slot: int
    resolved: int
    start_ns: int
    begun: int


class Population:
    """``size`` slots. The alert in a slot is a number that no other alert ever gets."""

    def __init__(self, size: int, start_ns: int) -> None:
        self.size = size
        self._replaced = 0
        self._first_start_ns = start_ns
        self._starts_ns: dict[int, int] = {}
        self._due = 0.0

    def number(self, slot: int) -> int:
        """The alert in a slot."""
        rounds, rest = divmod(self._replaced, self.size)
        return slot + self.size * (rounds + (slot < rest))

    def start_ns(self, slot: int) -> int:
        """When the alert in a slot began to fire, in nanoseconds since 1970."""
        return self._starts_ns.get(slot, self._first_start_ns)

    def replace(self, count: int, now_ns: int) -> list[SlotChange]:
        """Resolve the alerts that have fired longest, and let others fire, at most one for each slot."""
        changes = []
        for _ in range(min(count, self.size)):
            slot = self._replaced % self.size
            resolved = self.number(slot)
            start_ns = self.start_ns(slot)
            self._replaced += 1
            self._starts_ns[slot] = now_ns
            changes.append(SlotChange(slot, resolved, start_ns, self.number(slot)))
        return changes

    def churn(self, per_second: float, seconds: float, now_ns: int) -> list[SlotChange]:
        """Replace the alerts that are due after some time. A fraction of an alert is kept for the next call."""
        self._due += per_second * seconds
        count = int(self._due)
        self._due -= count
        return self.replace(count, now_ns)
