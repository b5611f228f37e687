"""A storm may have tens of thousands of groups wait for one destination, so each has to cost little."""

import asyncio
import gc
import tracemalloc
from copy import replace

import pytest

from amfast.model.notification import Notification
from amfast.runtime.gate import MANY
from tests.support.nodes import Nodes
from tests.support.one_integration import DOWN, GROUP, A, B, OneIntegration, ended

CONFIG = """
route: {receiver: team, group_by: [pod], group_wait: 1s, group_interval: 1m}
receivers: [{name: team, webhook_configs: [%s]}]
"""
ONE = CONFIG % "{url: 'http://chat/'}"
TWO = CONFIG % "{url: 'http://chat/'}, {url: 'http://page/'}"
ONE_IN_10_MINUTES = "receivers: {team: {pace: 1/10m}}"
GROUPS = 4 * MANY


def pods(count: int = GROUPS) -> list[dict[str, str]]:
    return [{"alertname": "Down", "pod": str(number)} for number in range(count)]


def flush_tasks(nodes: Nodes) -> int:
    names = (task.get_coro().__qualname__ for task in asyncio.all_tasks(nodes.loop))
    return sum(name.startswith(("Group.", "Pipeline.", "Delivery.")) for name in names)


def groups_notified(nodes: Nodes, receiver: str) -> list[str]:
    return [sent.group for sent in nodes.notified if sent.receiver == receiver]


@pytest.mark.parametrize("config", [ONE, TWO], ids=["one integration", "two"])
def test_a_flush_that_waits_in_line_has_no_task_also_after_it_has_taken_over_or_was_reloaded(config: str):
    with Nodes(config, receivers="chat page", extra=ONE_IN_10_MINUTES) as nodes:
        nodes.post(*pods(20))
        for event in (lambda: None, lambda: nodes.pass_s(60), nodes.reload):
            event()
            nodes.pass_s(10)
            assert nodes.nodes[0].app._coordinator.dispatcher.flushes_under_way() == 19
            assert flush_tasks(nodes) == 0


def test_a_group_that_waits_in_line_takes_less_than_five_kilobytes():
    with Nodes(ONE, receivers="chat", extra=ONE_IN_10_MINUTES) as nodes:
        nodes.post({"alertname": "Earlier"})
        nodes.pass_s(5)
        nodes.post(*pods(500))
        tracemalloc.start()
        try:
            nodes.pass_s(5)
            gc.collect()
            held_bytes, _ = tracemalloc.get_traced_memory()
        finally:
            tracemalloc.stop()
        assert held_bytes / 500 < 5000


@pytest.mark.parametrize("other", ["well", "hangs"])
def test_each_group_is_notified_once_when_an_outage_ends_whatever_its_other_integration_does(other: str):
    with Nodes(TWO, receivers="chat page") as nodes:
        nodes.receivers["chat"].mode, nodes.receivers["page"].mode = "refuses", other
        nodes.post(*pods())
        nodes.pass_s(5)
        nodes.receivers["chat"].mode = "well"
        nodes.pass_s(3)
        notified = groups_notified(nodes, "chat")
        assert len(notified) == len(set(notified)) == GROUPS


def test_a_flush_that_has_waited_in_line_removes_its_resolved_alerts():
    with Nodes(TWO, receivers="chat page") as nodes:
        nodes.post(*pods(3))
        nodes.pass_s(10)
        nodes.receivers["chat"].mode = "refuses"
        nodes.post(*pods(3), ends_in_s=0)
        nodes.pass_s(55)
        dispatcher = nodes.nodes[0].app._coordinator.dispatcher
        assert len(list(dispatcher.groups())) == 3
        nodes.receivers["chat"].mode = "well"
        nodes.pass_s(15)
        assert list(dispatcher.groups()) == []


@pytest.mark.parametrize("other", ["well", "hangs"])
def test_a_stop_takes_all_messages_out_of_the_line_and_the_next_process_sends_them(other: str):
    with Nodes(TWO, receivers="chat page") as nodes:
        nodes.receivers["chat"].mode, nodes.receivers["page"].mode = "refuses", other
        nodes.post(*pods(10))
        nodes.pass_s(5)
        outbox = nodes.nodes[0].app._coordinator.deliveries("team")[0].context.outbox
        nodes.restart(0)
        nodes.pass_s(2)
        assert (outbox.sending, outbox.traffic.under_way) == ({}, 0)
        nodes.receivers["chat"].mode = "well"
        nodes.post(*pods(10))
        nodes.pass_s(60)
        assert len(groups_notified(nodes, "chat")) == 10


class Building(OneIntegration):
    """Builds a body unless the notification has one, and is down."""

    def __init__(self) -> None:
        super().__init__()
        self.bodies = 0
        self.answer(DOWN)

    async def notify(self, notification: Notification) -> None:
        if notification.built is None and notification.group_key == GROUP:
            self.bodies += 1
            notification.built = object()
        await super().notify(notification)


def test_retries_of_the_same_alerts_build_one_body_which_ends_with_the_message():
    with Building() as node:
        node.flush(A, B, until_s=8)
        assert (len(node.tried_s) > 3, node.bodies) == (True, 1)
        node.answer(None)
        node.until(30)
        assert (node.texts, node.bodies, node.arrived[0].built) == (["a b"], 1, None)


@pytest.mark.parametrize(
    ("alerts", "fields"),
    [
        ((A,), {}),
        ((A, ended(B)), {}),
        ((A, replace(B, annotations={"value": "2"})), {}),
        ((A, B), {"route_labels": {"team": "db"}}),
    ],
    ids=["fewer alerts", "an end", "an annotation", "a route label"],
)
def test_a_retry_builds_its_body_again_if_anything_has_changed(alerts, fields):
    with Building() as node:
        node.flush(A, B, until_s=1)
        node.change(*alerts, **fields)
        node.until(8)
        assert node.bodies == 2


def test_a_message_in_a_long_line_holds_no_body():
    with Building() as node:
        for number in range(10):
            node.answer(DOWN, group=str(number))
            node.flush(A, group=str(number), until_s=number / 100)
        node.flush(A, until_s=0.2)
        ((_, notification),) = [tried for tried in node.tried if tried[1].group_key == GROUP]
        assert (node.bodies, notification.built) == (1, None)
