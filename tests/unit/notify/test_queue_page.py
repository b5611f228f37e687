"""The docstring of ``amfast.notify.queue`` is true: its constants and tests exist, and its examples happen."""

import re
from pathlib import Path

import pytest

from amfast.model.pace import Pace, Rate
from amfast.notify import queue
from amfast.notify.queue import limits, line, outage, rate_period, traffic, urgency
from amfast.notify.sending import back_off
from tests.support.services.base import Call, Refusal, Service, as_text
from tests.support.services.slack import SlackService
from tests.support.small_cluster import DeliveryCluster, Hook
from tests.support.virtual import VirtualClock, run_virtual
from tests.unit.notify.destinations import DOWN, NO_NOTICES, SLACK, WEBHOOK, alerts, config, groups
from tests.unit.notify.permits import Sender

PAGE = queue.__doc__ or ""
CONSTANT = r"_?[A-Z][A-Z_]+"


def test_the_constants_on_the_page_have_the_values_that_it_gives():
    modules = (limits, line, outage, rate_period, traffic, urgency, back_off)
    values = {name: value for module in modules for name, value in vars(module).items()}
    stated = {name: float(value) for name, value in re.findall(rf"``({CONSTANT})`` = (\d+(?:\.\d+)?)", PAGE)}
    named = re.findall(rf"``({CONSTANT})``", PAGE)
    assert stated == {name: values[name] / (1e6 if name.endswith("_US") else 1) for name in named}


def test_every_limit_is_on_the_page():
    names = [name for module in (limits, traffic) for name in vars(module) if re.fullmatch(CONSTANT, name)]
    assert [name for name in names if f"``{name}``" not in PAGE] == []


def test_the_tests_on_the_page_exist():
    sources = "".join(path.read_text() for path in Path(__file__).parent.glob("test_*.py"))
    named = re.findall(r"``(test_\w+)``", PAGE)
    assert named
    assert [name for name in named if f"def {name}(" not in sources] == []


def test_the_table_of_capacities_is_right():
    rows = re.findall(r"(?m) ([\d.]+) {2,}(\d+) +(\d+)$", PAGE)
    assert len(rows) == 5
    for reserves, *capacities in rows:
        rates = Rate(25, 300), Rate(5, 300)
        assert [str(rate_period.capacity_beside(rate, float(reserves))) for rate in rates] == capacities


async def post_at(cluster: DeliveryCluster, *due: tuple[float, str]) -> None:
    """Post one alert for each time and severity. The groups are numbered in this order."""
    for number, (due_s, severity) in enumerate(due):
        await cluster.clock.sleep(due_s - cluster.clock.elapsed_s)
        cluster.post(*alerts(1, number, severity=severity))


def left_s(service: Service) -> list[float]:
    """When the message of each group has arrived, in the order of the groups."""
    times_s = [arrival.at_s for arrival in service.arrived]
    return [at_s for _, at_s in sorted(zip(groups(service), times_s, strict=True))]


@pytest.mark.parametrize(
    ("nodes", "stops", "expected_s"),
    [(1, False, [390, 360, 170, 300]), (3, False, [390, 360, 170, 300]), (3, True, [405, 375, 170, 315])],
)
def test_examples_1_and_5_a_rate_with_its_reserve_and_a_peer(nodes, stops, expected_s):
    async def main(clock: VirtualClock) -> None:
        hook = Hook(lambda: clock.elapsed_s)
        extra = "receivers: {one: {pace: 5/5m}}"
        async with DeliveryCluster(clock, config(WEBHOOK), {"chat": hook}, nodes, extra) as cluster:
            warnings = [(due_s, "warning") for due_s in (0, 30, 60, 90, 150)]
            await post_at(cluster, *warnings, (160, "error"), (170, "critical"), (180, "critical"))
            await clock.sleep(20)
            if stops:
                await cluster.nodes[0].coordinator.halt()
            await clock.sleep(300)
            assert left_s(hook) == pytest.approx([0, 30, 60, 90, *expected_s], abs=0.5)

    run_virtual(main)


@pytest.mark.parametrize(("pause_s", "throttled_s"), [(30, [0]), (240, [0, 10])])
def test_example_2_a_pause(pause_s, throttled_s):
    throttled_at_s = []

    class Paused(SlackService):
        def answer(self, call: Call):
            if (rest_s := round(pause_s - self.now_s())) > 0:
                throttled_at_s.append(self.now_s())
                raise Refusal("rate", as_text(429, "rate_limited", {"Retry-After": str(rest_s)}))
            return super().answer(call)

    async def main(clock: VirtualClock) -> None:
        slack = Paused(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(SLACK), {"chat": slack}, extra=NO_NOTICES) as cluster:
            await post_at(cluster, (0, "warning"), (5, "warning"), (10, "critical"))
            await clock.sleep(280)
            assert throttled_at_s == pytest.approx(throttled_s, abs=0.5)
            assert left_s(slack) == pytest.approx([pause_s + 1, pause_s + 2, pause_s], abs=0.5)

    run_virtual(main)


def test_example_3_back_offs_in_an_outage():
    async def main(clock: VirtualClock) -> None:
        hook = Hook(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(WEBHOOK), {"chat": hook}) as cluster:
            hook.outage = DOWN
            await post_at(cluster, (0, "warning"), (50, "warning"))
            await clock.sleep(50)
            hook.outage = None
            await clock.sleep(10.5)
            first_s, second_s = left_s(hook)
            assert first_s == pytest.approx(second_s, abs=0.5)

    run_virtual(main)


def test_example_4_attempts_that_hang():
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock, Pace(at_once=2))
        tickets = [sender.wait(until_s=due_s) for due_s in (0, 4, 5, 6)]
        assert [await sender.permit_s(ticket) for ticket in tickets] == [0, 4, 10, 14]

    run_virtual(main)
