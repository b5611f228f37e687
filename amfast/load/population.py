"""Decides which alerts fire. There is a fixed number of slots, with one alert in each."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class SlotChange:
    """In one slot, the alert ``resolved``, which had fired since ``start_ns``, was replaced by ``begun``."""

    place: int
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

    def number(self, place: int) -> int:
        """The alert in a slot."""
        rounds, rest = divmod(self._replaced, self.size)
        return place + self.size * (rounds + (place < rest))

    def start_ns(self, place: int) -> int:
        """When the alert in a slot began to fire, in nanoseconds since 1970."""
        return self._starts_ns.get(place, self._first_start_ns)

    def replace(self, count: int, now_ns: int) -> list[SlotChange]:
        """Resolve the alerts that have fired longest, and let others fire, at most one for each slot."""
        changes = []
        for _ in range(min(count, self.size)):
            place = self._replaced % self.size
            resolved, start_ns = self.number(place), self.start_ns(place)
            self._replaced += 1
            self._starts_ns[place] = now_ns
            changes.append(SlotChange(place, resolved, start_ns, self.number(place)))
        return changes

    def churn(self, per_second: float, seconds: float, now_ns: int) -> list[SlotChange]:
        """Replace the alerts that are due after some time. A fraction of an alert is kept for the next call."""
        self._due += per_second * seconds
        count = int(self._due)
        self._due -= count
        return self.replace(count, now_ns)
