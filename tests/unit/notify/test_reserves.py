"""A part of every rate is left to the news that matters more."""

import pytest

from tests.support.nodes import Nodes
from tests.support.services.hook import Hook
from tests.support.services.teams import WorkflowService
from tests.unit.notify.destinations import TEAMS, TELEGRAM, WEBHOOK, LimitedChat, alerts, config, groups


@pytest.mark.parametrize(("size", "severity"), [(1, "P1"), (3, "critical")])
def test_a_new_critical_alert_finds_capacity_however_long_warnings_have_waited(
    size: int, severity: str
) -> None:
    with Nodes(config(TEAMS), size) as nodes:
        teams = nodes.serve("chat", WorkflowService)
        nodes.post(*alerts(70, severity="warning"))
        for number, after_s in enumerate((5, 400, 300), 70):
            nodes.pass_s(after_s)
            nodes.post(*alerts(1, number, severity=severity))
            nodes.pass_s(0.2)
            assert groups(teams)[-1] == number
        nodes.pass_s(600)
        assert (sorted(groups(teams)), teams.refused) == (list(range(73)), [])


@pytest.mark.parametrize(
    ("size", "is_resolved", "after_s"), [(1, True, 10), (1, False, 280), (3, False, 10), (3, True, 280)]
)
def test_resolutions_and_repeats_leave_capacity_for_new_alerts(
    size: int, is_resolved: bool, after_s: int
) -> None:
    text = config(TEAMS, "400s").replace("group_wait", "repeat_interval: 390s, group_wait")
    with Nodes(text, size) as nodes:
        teams = nodes.serve("chat", WorkflowService)
        nodes.post(*alerts(20))
        nodes.pass_s(200)
        nodes.post(*alerts(20), ends_in_s=0 if is_resolved else 100_000)
        nodes.pass_s(200 + after_s)
        nodes.post(*alerts(1, 20, severity="error"))
        nodes.pass_s(0.2)
        assert groups(teams)[-1] == 20
        nodes.pass_s(320 - after_s)
        assert (len(teams.arrived), teams.refused) == (41, [])


@pytest.mark.parametrize("after_s", [0, 20, 700])
def test_the_resolution_of_a_critical_alert_finds_capacity_behind_those_of_warnings(after_s: int) -> None:
    with Nodes(config(TEAMS, "1300s")) as nodes:
        teams = nodes.serve("chat", WorkflowService)
        nodes.post(*alerts(60))
        nodes.pass_s(after_s)
        nodes.post(*alerts(1, 60, severity="critical"))
        nodes.pass_s(900 - after_s)
        nodes.post(*alerts(60), *alerts(1, 60, severity="critical"), ends_in_s=0)
        nodes.pass_s(401 + after_s)
        assert groups(teams).count(60) == 2


def test_resolutions_that_have_waited_long_still_leave_that_capacity() -> None:
    with Nodes(config(TEAMS, "1000s")) as nodes:
        teams = nodes.serve("chat", WorkflowService)
        nodes.post(*alerts(60))
        nodes.pass_s(700)
        nodes.post(*alerts(60), ends_in_s=0)
        nodes.pass_s(950)
        for number in (60, 61):
            nodes.post(*alerts(1, number))
            nodes.pass_s(10)
            assert groups(teams)[-1] == number


def test_a_resolution_does_not_starve_beside_new_alerts_that_always_just_find_capacity() -> None:
    extra = "receivers: {one: {pace: 25/5m}}"
    with Nodes(config(WEBHOOK, "400s"), extra=extra) as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.post({"i": "old"})
        nodes.pass_s(1)
        nodes.post({"i": "old"}, ends_in_s=0)
        for number in range(80):
            nodes.post(*alerts(1, number))
            nodes.pass_s(16)
        assert "resolved old" in hook.texts


def test_a_resolution_leaves_only_the_reserve_of_a_pace_of_a_few_messages() -> None:
    extra = "receivers: {one: {pace: 3/2m}}"
    with Nodes(config(WEBHOOK, "10s"), extra=extra) as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.post({"i": "a"})
        nodes.pass_s(1)
        nodes.post({"i": "a"}, ends_in_s=0)
        nodes.pass_s(10)
        assert hook.texts == ["firing a", "resolved a"]


def test_the_log_says_how_long_a_notification_has_waited_for_its_turn(caplog) -> None:
    caplog.set_level("INFO")
    extra = "receivers: {one: {pace: 5/2m}}"
    with Nodes(config(WEBHOOK, "50s"), extra=extra) as nodes:
        nodes.serve("chat", Hook)
        nodes.post(*alerts(5))
        nodes.pass_s(150)

    assert [vars(one)["attrs"]["waited"] for one in caplog.records if "after waiting" in one.msg] == ["120s"]


def test_critical_alerts_get_the_last_fifth_of_a_rate_and_further_ones_the_next_period() -> None:
    with Nodes(config(WEBHOOK), extra="receivers: {one: {pace: 10/1m}}") as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.post(*alerts(9))
        nodes.pass_s(5)
        nodes.post(*alerts(3, 9, severity="critical"))
        nodes.pass_s(56)
    assert [int(one.at_s) for one in hook.arrived] == [0] * 8 + [5, 5, 60, 60]
    assert sorted(groups(hook)[8:11]) == [9, 10, 11]


@pytest.mark.parametrize(("extra", "at_s"), [("", 60), ("receivers: {one: {pace: 20/1m}}", 5)])
def test_a_pace_keeps_the_reserve_from_warnings_at_a_service_that_would_lend_it(
    extra: str, at_s: int
) -> None:
    with Nodes(config(TELEGRAM), extra=extra) as nodes:
        chat = nodes.serve("chat", LimitedChat)
        nodes.post(*alerts(20))
        nodes.pass_s(5)
        nodes.post(*alerts(1, 20, severity="critical"))
        nodes.pass_s(56)
    assert [int(one.at_s) for one in chat.arrived if "g20g" in one.text] == [at_s]
