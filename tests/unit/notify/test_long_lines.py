"""A storm may have tens of thousands of groups wait for one destination, so each has to cost little."""

import asyncio
import gc
import tracemalloc

import pytest

from amfast.receivers import built
from amfast.runtime.gate import MANY
from tests.support.nodes import Nodes
from tests.support.one_receiver import (
    LISTING,
    attempts_s,
    fire,
    integration,
    one_receiver,
    received,
    resolve,
    respond,
)
from tests.support.services.hosts import DOWN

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


def groups_notified(nodes: Nodes, receiver: str) -> list[str]:
    return [sent.group for sent in nodes.notified if sent.receiver == receiver]


@pytest.mark.parametrize("config", [ONE, TWO], ids=["one integration", "two"])
def test_a_flush_that_waits_in_line_has_no_task_also_after_it_has_taken_over_or_was_reloaded(config: str):
    with Nodes(config, receivers="chat page", extra=ONE_IN_10_MINUTES) as nodes:
        idle_tasks = len(asyncio.all_tasks(nodes.loop))
        nodes.post(*pods(20))
        for event in (lambda: None, lambda: nodes.pass_s(60), nodes.reload):
            event()
            nodes.pass_s(10)
            assert nodes.metric("amfast_notifications_waiting") == 19 * config.count("url")
            assert len(asyncio.all_tasks(nodes.loop)) == idle_tasks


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
        assert nodes.metric("alertmanager_dispatcher_aggregation_groups") == 3
        nodes.receivers["chat"].mode = "well"
        nodes.pass_s(15)
        assert nodes.metric("alertmanager_dispatcher_aggregation_groups") == 0


@pytest.mark.parametrize("other", ["well", "hangs"])
def test_a_stop_takes_all_messages_out_of_the_line_and_the_next_process_sends_them(other: str):
    with Nodes(TWO, receivers="chat page") as nodes:
        nodes.receivers["chat"].mode, nodes.receivers["page"].mode = "refuses", other
        nodes.post(*pods(10))
        nodes.pass_s(5)
        nodes.restart(0)
        nodes.pass_s(2)
        assert nodes.nodes[0].lives == 2
        nodes.receivers["chat"].mode = "well"
        nodes.post(*pods(10))
        nodes.pass_s(60)
        assert len(groups_notified(nodes, "chat")) == 10


LARGE = " ".join(f"n{number:03}" for number in range(201))
"""The alerts of the smallest group whose rendered body is kept for a retry."""


@pytest.mark.parametrize(("others", "is_kept"), [(0, True), (10, False)])
def test_a_large_message_keeps_its_body_for_its_retries_unless_the_queue_is_long(
    monkeypatch, others, is_kept
):
    bodies = []

    class CountedBuilt(built.Built):
        def __post_init__(self) -> None:
            bodies.append(self)

    monkeypatch.setattr(built, "Built", CountedBuilt)
    with one_receiver("webhook") as nodes:
        nodes.hosts["service"].respond(DOWN)
        for number in range(others):
            fire(nodes, "a", f"other{number}")
        fire(nodes, LARGE)
        nodes.until_elapsed(5)
        assert len(attempts_s(nodes)) > 3
        assert len(bodies) == (1 if is_kept else len(attempts_s(nodes)))


@pytest.mark.parametrize(
    ("change", "first"),
    [
        (lambda nodes: nodes.silence("i=b", for_s=60), "n000"),
        (lambda nodes: resolve(nodes, "b"), "-b"),
        (lambda nodes: fire(nodes, "b", annotations={"value": "2"}), "b2"),
    ],
    ids=["fewer alerts", "an end", "an annotation"],
)
def test_a_retry_renders_its_body_again_if_anything_has_changed(change, first):
    listing = LISTING.replace("{{ .Labels.i }}", "{{ .Labels.i }}{{ .Annotations.value }}")
    with one_receiver(integration("slack", text=listing)) as nodes:
        respond(nodes, None, DOWN, None)
        fire(nodes, "b")
        fire(nodes, LARGE)
        nodes.until_elapsed(10.1)
        change(nodes)
        nodes.until_elapsed(12)
        assert [text.split()[0] for text in received(nodes)] == ["b", first]
