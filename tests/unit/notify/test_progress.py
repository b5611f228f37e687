"""A notification ends in order, whatever happens to it on its way, and leaves nothing running."""

import asyncio
import random

import pytest

from tests.support.nodes import Nodes
from tests.support.one_receiver import (
    FALLBACK,
    PATIENT_SLACK,
    SERVER_ERROR,
    attempts_s,
    fire,
    one_receiver,
    received,
    resolve,
    respond,
    shown,
)
from tests.support.services.hosts import DROPPED, HANGS, REJECTED, Late, too_many

GROUPS = "main", "other", "third"


def tasks(nodes: Nodes) -> int:
    return len(asyncio.all_tasks(nodes.loop))


@pytest.mark.parametrize(("kind", "extra"), [("webhook", {}), ("slack", {"pace": "3/30s"}), ("pushover", {})])
def test_the_last_message_is_right_and_nothing_is_left_whatever_the_service_and_the_groups_have_done(
    kind, extra
):
    rng = random.Random(1)
    outcomes = [None, None, Late(2), SERVER_ERROR, Late(1, DROPPED), REJECTED, too_many(3), HANGS]
    firing: dict[str, set[str]] = {group: set() for group in GROUPS}
    with one_receiver(kind, extra=extra) as nodes:
        idle_tasks = tasks(nodes)
        for _ in range(80):
            group, name = rng.choice(GROUPS), rng.choice("abc")
            nodes.hosts["service"].respond(*rng.choices(outcomes, k=3))
            firing[group] ^= {name}
            (fire if name in firing[group] else resolve)(nodes, name, group)
            nodes.pass_s(rng.choice([0.3, 1, 5, 10]))
        nodes.hosts["service"].respond(None)
        nodes.pass_s(100)
        fire(nodes, "a", "last")
        nodes.pass_s(35)
        for group in GROUPS:
            last = received(nodes, group=group)[-1]
            assert {name for name in last.split() if "-" not in name} == firing[group]
        assert (nodes.metric("amfast_notifications_waiting"), tasks(nodes)) == (0, idle_tasks)
        assert "failingSince" not in shown(nodes)


def test_a_fallback_that_is_not_in_use_has_no_task():
    with one_receiver(extra=FALLBACK) as nodes:
        idle_tasks = tasks(nodes)
        respond(nodes, Late(2))
        fire(nodes, "a")
        nodes.until_elapsed(1)
        assert tasks(nodes) <= idle_tasks + 2  # These are the flush and the delivery to the receiver itself.
        nodes.until_elapsed(11)
        assert (received(nodes), tasks(nodes)) == (["a"], idle_tasks)


def test_a_stop_ends_the_attempt_that_a_fallback_watches():
    with one_receiver(PATIENT_SLACK, extra=FALLBACK, group_interval="5m") as nodes:
        idle_tasks = tasks(nodes)
        respond(nodes, HANGS, None)
        fire(nodes, "a")
        nodes.restart(0)
        nodes.until_elapsed(45)
        assert (received(nodes), attempts_s(nodes, "backup")) == (["a"], [])
        assert tasks(nodes) <= idle_tasks + 1
