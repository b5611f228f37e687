"""What an escalation group takes from the other routes of its alerts: their timers and their active hours."""

from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from typing import Final, NamedTuple

from msgspec import Struct

from amfast.dispatch.route import Route
from amfast.model.route_hours import RouteHours

Muting = Callable[[tuple[str, ...], tuple[str, ...]], tuple[str, ...]]
"""Returns those of a route's active and mute intervals that mute the route now."""


class ActiveHours(NamedTuple):
    """The hours of the other routes that take an alert of an escalation receiver."""

    primaries: tuple[tuple[RouteHours, ...], ...] = ()
    """For each receiver without a ``min_age``, the hours of its routes."""
    alternates: tuple[RouteHours, ...] = ()
    """The other routes to escalation receivers that have time intervals."""
    slower: tuple[RouteHours, ...] = ()
    """The alternates with a longer ``min_age``. One that stays active beside this receiver is a later step."""


NO_HOURS: Final = ActiveHours()


class PrimaryRoutes(Struct, frozen=True):
    """The routes that notify an alert without a ``min_age``, beside the route to an escalation receiver."""

    escalation: Route
    primaries: Sequence[Route] = ()
    hours: ActiveHours = NO_HOURS
    muting: Muting = lambda _active, _mute: ()

    @property
    def group_wait_ns(self) -> int:
        """The escalation's own ``group_wait``, kept between the shortest and the longest of the active routes.

        The node cannot know which of those routes pages and which only writes to a channel.
        """
        active = [
            route
            for route in self.primaries
            if not self.muting(route.active_time_intervals, route.mute_time_intervals)
        ]
        waits_ns = [route.options.group_wait_ns for route in active or self.primaries or [self.escalation]]
        return min(max(self.escalation.options.group_wait_ns, min(waits_ns)), max(waits_ns))

    @property
    def group_interval_ns(self) -> int:
        return min(route.options.group_interval_ns for route in self.primaries or [self.escalation])


def primary_routes(
    escalation: Route, routes: Sequence[Route], min_ages_ns: Mapping[str, int], muting: Muting
) -> PrimaryRoutes:
    """``routes`` are all that take an alert. ``min_ages_ns`` has each receiver with integrations or a ``min_age``."""
    ages_ns = {
        route: age_ns for route in routes if (age_ns := min_ages_ns.get(route.options.receiver)) is not None
    }
    primaries = [route for route, age_ns in ages_ns.items() if not age_ns]
    hours = _hours_of(
        escalation, {escalation: min_ages_ns[escalation.options.receiver], **ages_ns}, primaries
    )
    return PrimaryRoutes(escalation, primaries, hours if primaries or hours.alternates else NO_HOURS, muting)


def _hours_of(escalation: Route, min_ages_ns: Mapping[Route, int], primaries: Sequence[Route]) -> ActiveHours:
    """The hours around the route to an escalation receiver. ``min_ages_ns`` has all routes that take an alert."""
    by_receiver: dict[str, tuple[RouteHours, ...]] = defaultdict(tuple)
    for route in primaries:
        by_receiver[route.options.receiver] += (route.hours,)
    alternates = [
        route
        for route, min_age_ns in min_ages_ns.items()
        if min_age_ns
        and (route.active_time_intervals or route.mute_time_intervals)
        and (route.key, route.options.receiver) != (escalation.key, escalation.options.receiver)
    ]
    quicker = {route.hours for route in alternates if min_ages_ns[route] <= min_ages_ns[escalation]}
    all_hours = tuple(route.hours for route in alternates)
    return ActiveHours(
        tuple(by_receiver.values()), all_hours, tuple(each for each in all_hours if each not in quicker)
    )
