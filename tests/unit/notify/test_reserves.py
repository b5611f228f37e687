"""A part of every rate is left to the news that matters more."""

import pytest

from tests.support.services.teams import WorkflowService
from tests.support.small_cluster import DeliveryCluster, Hook
from tests.support.virtual import VirtualClock, run_virtual
from tests.unit.notify.destinations import TEAMS, WEBHOOK, alerts, config, groups


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("severity", ["critical", "P1"])
def test_a_new_critical_alert_finds_capacity_however_long_warnings_have_waited(
    nodes: int, severity: str
) -> None:
    async def main(clock: VirtualClock) -> None:
        teams = WorkflowService(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(TEAMS), {"chat": teams}, nodes) as cluster:
            cluster.post(*alerts(100, severity="warning"))
            for number, after_s in enumerate((5, 400, 500), 100):
                await clock.sleep(after_s)
                cluster.post(*alerts(1, number, severity=severity))
                await clock.sleep(0.2)
                assert groups(teams)[-1] == number
            await clock.sleep(1000)
            assert (sorted(groups(teams)), teams.refused) == (list(range(103)), [])

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("is_resolved", [True, False], ids=["resolutions", "repeats"])
@pytest.mark.parametrize("after_s", [10, 280])
def test_resolutions_and_repeats_leave_capacity_for_new_alerts(
    nodes: int, is_resolved: bool, after_s: int
) -> None:
    async def main(clock: VirtualClock) -> None:
        teams = WorkflowService(lambda: clock.elapsed_s)
        text = config(TEAMS, "400s").replace("group_wait", "repeat_interval: 390s, group_wait")
        async with DeliveryCluster(clock, text, {"chat": teams}, nodes) as cluster:
            cluster.post(*alerts(20))
            await clock.sleep(200)
            cluster.post(*alerts(20), is_resolved=is_resolved)
            await clock.sleep(200 + after_s)
            cluster.post(*alerts(1, 20, severity="error"))
            await clock.sleep(0.2)
            assert groups(teams)[-1] == 20
            await clock.sleep(320 - after_s)
            assert (len(teams.arrived), teams.refused) == (41, [])

    run_virtual(main)


@pytest.mark.parametrize("after_s", [0, 20, 700])
def test_the_resolution_of_a_critical_alert_finds_capacity_behind_those_of_warnings(after_s: int) -> None:
    async def main(clock: VirtualClock) -> None:
        teams = WorkflowService(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(TEAMS, "1300s"), {"chat": teams}) as cluster:
            cluster.post(*alerts(60))
            await clock.sleep(after_s)
            cluster.post(*alerts(1, 60, severity="critical"))
            await clock.sleep(900 - after_s)
            cluster.post(*alerts(60), *alerts(1, 60, severity="critical"), is_resolved=True)
            await clock.sleep(401 + after_s)
            assert groups(teams).count(60) == 2

    run_virtual(main)


def test_resolutions_that_have_waited_long_still_leave_that_capacity() -> None:
    async def main(clock: VirtualClock) -> None:
        teams = WorkflowService(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(TEAMS, "1000s"), {"chat": teams}) as cluster:
            cluster.post(*alerts(60))
            await clock.sleep(700)
            cluster.post(*alerts(60), is_resolved=True)
            await clock.sleep(950)
            for number in (60, 61):
                cluster.post(*alerts(1, number))
                await clock.sleep(10)
                assert groups(teams)[-1] == number

    run_virtual(main)


def test_a_resolution_does_not_starve_beside_new_alerts_that_always_just_find_capacity() -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Hook(lambda: clock.elapsed_s)
        extra = "receivers: {one: {pace: 25/5m}}"
        async with DeliveryCluster(clock, config(WEBHOOK, "400s"), {"chat": hook}, extra=extra) as cluster:
            cluster.post({"i": "old"})
            await clock.sleep(1)
            cluster.post({"i": "old"}, is_resolved=True)
            for number in range(80):
                cluster.post(*alerts(1, number))
                await clock.sleep(16)
            assert "resolved old" in hook.texts

    run_virtual(main)


def test_a_resolution_leaves_only_the_reserve_of_a_pace_of_a_few_messages() -> None:
    async def main(clock: VirtualClock) -> None:
        hook, extra = Hook(), "receivers: {one: {pace: 3/2m}}"
        async with DeliveryCluster(clock, config(WEBHOOK, "10s"), {"chat": hook}, extra=extra) as cluster:
            cluster.post({"i": "a"})
            await clock.sleep(1)
            cluster.post({"i": "a"}, is_resolved=True)
            await clock.sleep(10)
            assert hook.texts == ["firing a", "resolved a"]

    run_virtual(main)


def test_the_log_says_how_long_a_notification_has_waited_for_its_turn(caplog) -> None:
    async def main(clock: VirtualClock) -> None:
        extra = "receivers: {one: {pace: 5/2m}}"
        async with DeliveryCluster(clock, config(WEBHOOK, "50s"), {"chat": Hook()}, extra=extra) as cluster:
            cluster.post(*alerts(5))
            await clock.sleep(150)

    caplog.set_level("INFO")
    run_virtual(main)
    assert [vars(one)["attrs"]["waited"] for one in caplog.records if "after waiting" in one.msg] == ["120s"]
