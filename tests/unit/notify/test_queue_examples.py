"""The examples in the docstring of ``amfast.notify.queue`` happen."""

import pytest

from tests.support.nodes import Nodes
from tests.support.services.base import Call, Refusal, Service, as_text
from tests.support.services.hook import Hook
from tests.support.services.slack import SlackService
from tests.unit.notify.destinations import DOWN, NO_NOTICES, SLACK, WEBHOOK, alerts, config, groups


def post_at(nodes: Nodes, *due: tuple[float, str]) -> None:
    """Post one alert for each time and severity. The groups are numbered in this order."""
    for number, (due_s, severity) in enumerate(due):
        nodes.until_elapsed(due_s)
        nodes.post(*alerts(1, number, severity=severity))


def left_s(service: Service) -> list[float]:
    """When the message of each group has arrived, in the order of the groups."""
    times_s = [arrival.at_s for arrival in service.arrived]
    return [at_s for _, at_s in sorted(zip(groups(service), times_s, strict=True))]


@pytest.mark.parametrize(
    ("size", "stops", "expected_s"),
    [(1, False, [390, 360, 170, 300]), (3, False, [390, 360, 170, 300]), (3, True, [405, 375, 170, 315])],
)
def test_examples_1_and_5_a_rate_with_its_reserve_and_a_peer(size, stops, expected_s):
    extra = "receivers: {one: {pace: 5/5m}}"
    with Nodes(config(WEBHOOK), size, extra=extra) as nodes:
        hook = nodes.serve("chat", Hook)
        warnings = [(due_s, "warning") for due_s in (0, 30, 60, 90, 150)]
        post_at(nodes, *warnings, (160, "error"), (170, "critical"), (180, "critical"))
        nodes.pass_s(20)
        if stops:
            nodes.without_probes().crash(0)
        nodes.pass_s(300)
        assert left_s(hook) == pytest.approx([0, 30, 60, 90, *expected_s], abs=0.5)


@pytest.mark.parametrize(("pause_s", "throttled_s"), [(30, [0]), (240, [0, 10])])
def test_example_2_a_pause(pause_s, throttled_s):
    throttled_at_s = []

    class Paused(SlackService):
        def answer(self, call: Call):
            if (rest_s := round(pause_s - self.now_s())) > 0:
                throttled_at_s.append(self.now_s())
                raise Refusal("rate", as_text(429, "rate_limited", {"Retry-After": str(rest_s)}))
            return super().answer(call)

    with Nodes(config(SLACK), extra=NO_NOTICES) as nodes:
        slack = nodes.serve("chat", Paused)
        post_at(nodes, (0, "warning"), (5, "warning"), (10, "critical"))
        nodes.pass_s(280)
        assert throttled_at_s == pytest.approx(throttled_s, abs=0.5)
        assert left_s(slack) == pytest.approx([pause_s + 0.3, pause_s + 0.4, pause_s + 0.2], abs=0.05)


def test_example_3_back_offs_in_an_outage():
    with Nodes(config(WEBHOOK)) as nodes:
        hook = nodes.serve("chat", Hook)
        hook.outage = DOWN
        post_at(nodes, (0, "warning"), (50, "warning"))
        nodes.pass_s(50)
        hook.outage = None
        nodes.pass_s(10.5)
        first_s, second_s = left_s(hook)
        assert first_s == pytest.approx(second_s, abs=0.5)
