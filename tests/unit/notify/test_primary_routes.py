"""A group with a ``min_age`` takes timers and hours from the other routes of its alerts."""

import pytest

from amfast.config.load import loads
from amfast.dispatch.route import build_routes
from amfast.model.timestamp import NS
from amfast.notify.escalation.primary_routes import ActiveHours, primary_routes

CONFIG = """
route:
  receiver: nobody
  routes:
  - {receiver: lead, continue: true, group_wait: 0s, group_interval: 1h}
  - {receiver: day, continue: true, group_wait: 10s, group_interval: 2m, active_time_intervals: [day]}
  - {receiver: night, continue: true, group_wait: 40s, group_interval: 3m, mute_time_intervals: [day]}
  - {receiver: nobody, continue: true, group_wait: 1s, group_interval: 1s}
  - {receiver: deputy, continue: true, active_time_intervals: [day]}
  - {receiver: director, mute_time_intervals: [day]}
receivers: [{name: lead}, {name: day}, {name: night}, {name: nobody}, {name: deputy}, {name: director}]
time_intervals: [{name: day, time_intervals: [{times: [{start_time: "08:00", end_time: "20:00"}]}]}]
"""
ROUTES = {route.options.receiver: route for route in build_routes(loads(CONFIG, "am.yml").route).children}
MIN_AGES_S = {"lead": 600, "deputy": 600, "director": 1800}


def primaries(receivers=tuple(ROUTES), *, is_day=True):
    """What the escalation receiver takes from the routes to these receivers."""
    min_ages_ns = {name: MIN_AGES_S.get(name, 0) * NS for name in ROUTES if name != "nobody"}
    routes = [ROUTES[name] for name in receivers]
    return primary_routes(
        ROUTES["lead"], routes, min_ages_ns, lambda active, mute: mute if is_day else active
    )


@pytest.mark.parametrize(("is_day", "wait_s"), [(True, 10), (False, 40)])
def test_the_escalation_receiver_waits_as_long_as_the_primary_route_that_is_active(is_day, wait_s):
    timers = primaries(is_day=is_day)
    assert (timers.group_wait_ns, timers.group_interval_ns) == (wait_s * NS, 120 * NS)


def test_the_escalation_receiver_waits_as_long_as_a_muted_primary_route_if_there_is_no_other():
    assert primaries(["lead", "night"]).group_wait_ns == 40 * NS


def test_other_escalations_with_hours_are_alternates_and_those_with_a_higher_min_age_are_set_apart():
    day, night = ROUTES["deputy"].hours, ROUTES["director"].hours
    assert primaries(["lead", "deputy", "director"]).hours == ActiveHours((), (day, night), (night,))


def test_neither_a_primary_route_nor_the_route_of_the_escalation_itself_is_an_alternate():
    routes = [ROUTES["day"], ROUTES["deputy"]]
    found = primary_routes(
        ROUTES["deputy"], routes, {"day": 0, "deputy": 600 * NS}, lambda _active, _mute: ()
    )
    assert (found.primaries, found.hours.alternates) == ([ROUTES["day"]], ())
