"""What a group with a ``min_age`` takes from the other routes of its alerts: their timers and their hours."""

from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence

from msgspec import Struct

from amfast.dispatch.flush import FlushPipeline, PagerTimers
from amfast.dispatch.route import Route
from amfast.dispatch.route_cache import REMEMBERED, RouteCache
from amfast.matching.budget import Budget, OverBudgetError
from amfast.model.labels import Labels
from amfast.model.shift import Rota, Shift
from amfast.runtime.clock import Clock

Muting = Callable[[tuple[str, ...], tuple[str, ...], int], tuple[str, ...]]
"""Gives those of a route's active and mute intervals that mute it at a time."""


class Pagers(Struct, frozen=True):
    """The routes that are ``paging`` beside ``escalation``, the route to an escalation receiver."""

    escalation: Route
    paging: Sequence[Route]
    rota: Rota
    muting: Muting
    now_ns: Callable[[], int]

    @property
    def group_wait_ns(self) -> int:
        """The escalation's own ``group_wait``, kept between the shortest and the longest of the routes on duty.

        The node cannot know which of those routes pages and which only writes to a channel.
        """
        now_ns = self.now_ns()
        on_duty = [
            route
            for route in self.paging
            if not self.muting(route.active_time_intervals, route.mute_time_intervals, now_ns)
        ]
        routes = on_duty or self.paging or [self.escalation]
        waits_ns = [route.options.group_wait_ns for route in routes]
        return min(max(self.escalation.options.group_wait_ns, min(waits_ns)), max(waits_ns))

    @property
    def group_interval_ns(self) -> int:
        return min(route.options.group_interval_ns for route in self.paging or [self.escalation])


class PagerBook:
    """Finds :attr:`amfast.dispatch.group.Group.pager`. It must not keep its dispatcher alive after a reload."""

    def __init__(
        self, route_cache: RouteCache, pipelines: Mapping[str, FlushPipeline], muting: Muting, clock: Clock
    ) -> None:
        self._route_cache = route_cache
        self._pipelines = pipelines
        self._muting = muting
        self._clock = clock
        self._pagers: dict[tuple[Route, tuple[Route, ...]], PagerTimers] = {}

    def of_alert(self, route: Route, labels: Labels) -> PagerTimers | None:
        """The pagers of one alert on a route; None if routing it takes too long."""
        try:
            return self.of(route, self._route_cache.of(labels, Budget()).routes)
        except OverBudgetError:
            return None

    def of(self, route: Route, routes: tuple[Route, ...]) -> PagerTimers:
        """What :meth:`make` gives for the present, made once for all alerts with these routes."""
        if (pager := self._pagers.get((route, routes))) is None:
            if len(self._pagers) >= REMEMBERED:
                self._pagers.clear()
            pager = self._pagers[route, routes] = self.make(route, routes)
        return pager

    def make(self, route: Route, routes: Sequence[Route], at_ns: int | None = None) -> PagerTimers:
        """``routes`` are all that take an alert. With ``at_ns`` the answer is for that time."""
        if len(routes) == 1 or not self._pipelines[route.options.receiver].min_age_ns:
            return route.options
        pipelines = {taking_route: self._pipelines[taking_route.options.receiver] for taking_route in routes}
        paging = [
            taking_route
            for taking_route, pipeline in pipelines.items()
            if pipeline.has_receivers and not pipeline.min_age_ns
        ]
        rota = _rota_of(
            route, {taking_route: pipeline.min_age_ns for taking_route, pipeline in pipelines.items()}, paging
        )
        now_ns = self._clock.now_ns if at_ns is None else lambda: at_ns
        if not paging and not rota.reliefs:
            return route.options
        return Pagers(route, paging, rota, self._muting, now_ns)


def _rota_of(escalation: Route, min_ages_ns: Mapping[Route, int], paging: Sequence[Route]) -> Rota:
    """The hours around the route to an escalation receiver. ``min_ages_ns`` has all routes that take an alert."""
    by_receiver: dict[str, tuple[Shift, ...]] = defaultdict(tuple)
    for route in paging:
        by_receiver[route.options.receiver] += (route.shift,)
    reliefs = [
        route
        for route, min_age_ns in min_ages_ns.items()
        if min_age_ns
        and (route.active_time_intervals or route.mute_time_intervals)
        and (route.key, route.options.receiver) != (escalation.key, escalation.options.receiver)
    ]
    quicker = {route.shift for route in reliefs if min_ages_ns[route] <= min_ages_ns[escalation]}
    shifts = tuple(route.shift for route in reliefs)
    return Rota(tuple(by_receiver.values()), shifts, tuple(shift for shift in shifts if shift not in quicker))
