"""Overdue flushes of a flood do not delay those of other alerts."""

import pytest

from amfast.dispatch.flush_timers import FlushTimers
from tests.support.virtual import run_virtual


class Due:
    def __init__(self, calls, route, **labels):
        self.calls, self.origin = calls, (route, labels)
        self.due_us = None

    def tick(self):
        self.calls.append(self)


@pytest.mark.parametrize("flood_name", ["Slow", "Slow{}"])
@pytest.mark.parametrize(
    ("route", "labels"),
    [
        ("pager", {"alertname": "Slow", "path": "/"}),
        ("root", {"alertname": "Down", "instance": "db1"}),
        ("root", {"alertname": "Slow", "path": "/", "severity": "critical"}),
    ],
)
def test_a_flush_that_is_due_behind_a_flood_is_among_the_first(flood_name, route, labels):
    async def main(clock):
        await clock.sleep(10)
        calls = []
        timers = FlushTimers(clock, 50, origin=lambda due: due.origin)
        flood = [Due(calls, "root", alertname=flood_name.format(number), path="/") for number in range(1000)]
        for due in flood:
            timers.put(clock.monotonic_us() - 1_000_000, due)
        timers.put(clock.monotonic_us(), other := Due(calls, route, **labels))
        flood.pop().due_us = None
        await clock.sleep(1)
        assert calls.index(other) < 3
        assert [due for due in calls if due is not other] == flood

    run_virtual(main)


def call_order(*kinds):
    """The severities of overdue flushes in the order of their calls. Each kind is a severity and a number of routes."""

    async def main(clock):
        await clock.sleep(10)
        calls = []
        timers = FlushTimers(clock, 50, origin=lambda due: due.origin)
        for severity, routes in kinds:
            for route in range(routes):
                timers.put(clock.monotonic_us() - 1_000_000, Due(calls, route, severity=severity))
        await clock.sleep(1)
        return [due.origin[1]["severity"] for due in calls]

    return run_virtual(main)


def test_critical_flushes_go_before_a_storm_on_many_routes():
    order = call_order(("warning", 1000), ("critical", 20))
    assert (len(order), order[:25].count("critical")) == (1020, 20)


def test_a_storm_of_critical_flushes_leaves_every_fifth_call_to_the_others():
    order = call_order(("critical", 1000), ("warning", 20))
    assert (len(order), order[:100].count("warning")) == (1020, 20)
