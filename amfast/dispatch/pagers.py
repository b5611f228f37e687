"""What a group with a ``min_age`` takes from the other routes of its alerts: their timers and their hours."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from amfast.dispatch.route import Route
from amfast.model.shift import Rota

Muting = Callable[[tuple[str, ...], tuple[str, ...], int], tuple[str, ...]]
"""Gives those of a route's active and mute intervals that mute it at a time."""


@dataclass(frozen=True, slots=True)
class Pagers:
    """The routes that are ``paging`` beside the route of a ``lead``."""

    lead: Route
    paging: Sequence[Route]
    rota: Rota
    muting: Muting
    now_ns: Callable[[], int]

    @property
    def group_wait_ns(self) -> int:
        """The lead's own, within the range of the routes on duty. Nothing else tells a pager from a chat."""
        now_ns = self.now_ns()
        on_duty = [
            route
            for route in self.paging
            if not self.muting(route.active_time_intervals, route.mute_time_intervals, now_ns)
        ]
        waits_ns = [route.options.group_wait_ns for route in on_duty or self.paging or [self.lead]]
        return min(max(self.lead.options.group_wait_ns, min(waits_ns)), max(waits_ns))

    @property
    def group_interval_ns(self) -> int:
        return min(route.options.group_interval_ns for route in self.paging or [self.lead])
