"""A group with a ``min_age`` takes timers and hours from the other routes of its alerts."""

from types import SimpleNamespace

import pytest
from amfast.dispatch.pagers import PagerBook

from amfast.config.load import loads
from amfast.dispatch.route import build_routes
from amfast.model.shift import ActiveHours
from amfast.model.timestamp import NS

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
NOON_NS, MIDNIGHT_NS = 12 * 3600 * NS, 24 * 3600 * NS


def pagers(receivers=tuple(ROUTES), at_ns=None):
    """What the escalation receiver takes from the routes to these receivers. It is noon."""
    pipelines = {
        name: SimpleNamespace(has_receivers=name != "nobody", min_age_ns=MIN_AGES_S.get(name, 0) * NS)
        for name in ROUTES
    }

    def muting(active, mute, now_ns):
        return mute if now_ns == NOON_NS else active

    book = PagerBook(None, pipelines, muting, SimpleNamespace(now_ns=lambda: NOON_NS))
    return book.make(ROUTES["lead"], [ROUTES[name] for name in receivers], at_ns)


@pytest.mark.parametrize(("at_ns", "wait_s"), [(None, 10), (MIDNIGHT_NS, 40)])
def test_the_escalation_receiver_waits_as_long_as_the_pager_on_duty(at_ns, wait_s):
    timers = pagers(at_ns=at_ns)
    assert (timers.group_wait_ns, timers.group_interval_ns) == (wait_s * NS, 120 * NS)


def test_the_escalation_receiver_waits_as_long_as_a_pager_off_duty_if_there_is_no_other():
    assert pagers(["lead", "night"]).group_wait_ns == 40 * NS


def test_other_escalations_with_hours_are_reliefs_and_those_with_a_higher_min_age_are_told_apart():
    day, night = ROUTES["deputy"].shift, ROUTES["director"].shift
    assert pagers(["lead", "deputy", "director"]).rota == ActiveHours((), (day, night), (night,))
