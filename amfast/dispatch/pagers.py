"""What a group with a ``min_age`` takes from the other routes of its alerts: their timers and their hours."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from amfast.dispatch.route import Route
from amfast.model.shift import Rota, Shift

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


def rota_of(lead: Route, min_ages_ns: Mapping[Route, int], paging: Sequence[Route]) -> Rota:
    """The hours around a lead. ``min_ages_ns`` has all routes that take an alert."""
    by_receiver: dict[str, tuple[Shift, ...]] = defaultdict(tuple)
    for route in paging:
        by_receiver[route.options.receiver] += (route.shift,)
    reliefs = [
        route
        for route, min_age_ns in min_ages_ns.items()
        if route is not lead and min_age_ns and (route.active_time_intervals or route.mute_time_intervals)
    ]
    quicker = {route.shift for route in reliefs if min_ages_ns[route] <= min_ages_ns[lead]}
    shifts = tuple(route.shift for route in reliefs)
    return Rota(tuple(by_receiver.values()), shifts, tuple(shift for shift in shifts if shift not in quicker))
