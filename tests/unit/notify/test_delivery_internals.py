"""Checks that need the inside of delivery: what it frees, how often it works, and delays that only a real clock has."""

import asyncio
import gc
import re

import pytest

from amfast.dispatch.flush import Flush
from amfast.dispatch.group import Group
from amfast.model.notification import NotifyError
from amfast.notify.reading.channel_groups import GroupsByChannel
from amfast.notify.sending.outgoing import Outgoing
from tests.support.fallbacks import DOWN, REFUSED, pager_down
from tests.support.nodes import Nodes
from tests.support.services.base import as_text
from tests.support.services.hook import Hook
from tests.support.services.hosts import Late
from tests.support.services.teams import WorkflowService
from tests.unit.notify.destinations import (
    TEAMS,
    TELEGRAM,
    WEBHOOK,
    LimitedChat,
    alerts,
    config,
    groups,
    notices,
)


def test_failing_and_waiting_leave_no_cycles_of_references() -> None:
    with pager_down(interval="30s") as (nodes, pager, _):
        nodes.post(*[{"i": "a", "g": str(number)} for number in range(5)])
        nodes.pass_s(1)
        gc.collect()
        gc.set_debug(gc.DEBUG_SAVEALL)
        try:
            for outage in (DOWN, REFUSED, as_text(429, "", {"Retry-After": "40"}), None):
                pager.outage = outage
                nodes.pass_s(90)
            gc.collect()
            assert [one for one in gc.garbage if isinstance(one, Outgoing | Flush | NotifyError)] == []
        finally:
            gc.set_debug(0)
            gc.garbage.clear()


@pytest.mark.parametrize("size", [1, 3])
def test_critical_alerts_keep_their_place_when_an_outage_ends(size: int, monkeypatch) -> None:
    renew = Group.renew

    async def renew_in_turn(group, flush):
        """On a real clock, the groups that were woken together look at their alerts one after the other."""
        await asyncio.sleep(int(group.labels["i"].strip("g")) / 1000)
        return await renew(group, flush)

    monkeypatch.setattr(Group, "renew", renew_in_turn)
    with Nodes(config(TEAMS), size) as nodes:
        teams = nodes.serve("chat", WorkflowService)
        teams.outage = DOWN
        nodes.post(*alerts(50))
        nodes.pass_s(3)
        nodes.post(*alerts(10, 100, severity="critical"))
        nodes.pass_s(9)
        teams.outage = None
        nodes.pass_s(60)
        assert set(groups(teams)) >= set(range(100, 110))


def test_a_spreading_storm_whose_names_are_withheld_is_read_once_in_a_period(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    visits = []
    visit = GroupsByChannel.visit
    monkeypatch.setattr(GroupsByChannel, "visit", lambda *what: (visits.append(1), visit(*what))[1])

    with Nodes(config(TELEGRAM.replace("}]", ", message: Things are slow}]"))) as nodes:
        chat = nodes.serve("chat", LimitedChat)
        for second in range(150):
            nodes.post(*alerts(2, 2 * second, alertname="Slow", severity="warning"))
            nodes.pass_s(1)
    assert (notices(chat), len(visits)) == ([], 2)


def test_a_storm_is_named_at_once_although_the_node_is_too_busy_to_see_it_for_seconds(monkeypatch) -> None:
    monkeypatch.setattr("amfast.notify.sending.storm._ROUND_S", 3.0)
    with Nodes(config(TEAMS)) as nodes:
        teams = nodes.serve("chat", WorkflowService)
        nodes.post(
            *[{"i": str(number), "alertname": f"Down{number}", "severity": "warning"} for number in range(60)]
        )
        nodes.pass_s(5)
    assert len({name for one in teams.arrived for name in re.findall(r"Down\d+", one.text)}) == 60


def test_nodes_that_notify_a_slow_service_at_the_same_moment_notice_that_they_have_collided() -> None:
    with Nodes(config(WEBHOOK), 2) as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.hosts["chat"].latency_s = 3.0
        nodes.hosts["chat"].respond(Late(17.9), node=0)
        nodes.post(*alerts(1))
        nodes.pass_s(20)
        assert len(hook.arrived) == 2
        assert nodes.nodes[1].app.nflog.collided_us()
