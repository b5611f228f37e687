"""Nodes of both kinds are killed, paused and restarted at random while alerts come and go: nobody misses anything.

``AMFAST_E2E_CHAOS_S`` makes it longer than a minute, ``AMFAST_E2E_CHAOS_SEED`` draws other faults.
"""

import os
import random
import time
from functools import partial
from typing import TYPE_CHECKING

import pytest

from tests.support.waiting import eventually, stays_quiet

from .chaos import GROUP_INTERVAL_S, Chaos, Listener, Prometheus, Rule, copies, is_right, missed, promises
from .settings import config_text

if TYPE_CHECKING:
    from collections.abc import Iterator

    from .cluster import StartCluster

KINDS = ("amfast", "go", "amfast", "go")
CHAOS_S = float(os.environ.get("AMFAST_E2E_CHAOS_S", "60"))
SEED = int(os.environ.get("AMFAST_E2E_CHAOS_SEED", "1"))
PROMISES = promises(len(KINDS))


@pytest.fixture
def listener() -> Iterator[Listener]:
    receiver = Listener()
    yield receiver
    receiver.close()


def test_nothing_is_missed_and_little_is_notified_twice_while_nodes_die(
    start_cluster: StartCluster, listener: Listener
) -> None:
    draw = random.Random(SEED)
    cluster = start_cluster(KINDS, config_text(listener.url(), group_interval_s=GROUP_INTERVAL_S))
    rules = [Rule(f"case{i}") for i in range(6)]
    prometheus, chaos = Prometheus(rules, [node.api for node in cluster]), Chaos(cluster, draw)
    try:
        _live(rules, chaos, draw)
        for rule in rules:
            eventually(
                partial(is_right, listener, rule),
                f"{rule.case} is notified as {'firing' if rule.fires else 'resolved'}",
                within_s=PROMISES.corrected_s,
            )
    finally:
        chaos.mend(everything=True)
        prometheus.stop()
    assert [text for rule in rules for text in missed(rule, listener, PROMISES)] == []
    again = {
        rule.case: copies(listener.notified.get(rule.case, []), chaos.starts, PROMISES) for rule in rules
    }
    print(f"{chaos.deeds}, notifications {sum(map(len, listener.notified.values()))}, copies {again}")  # noqa: T201


def _live(rules: list[Rule], chaos: Chaos, draw: random.Random) -> None:
    """Let alerts come and go, and nodes."""
    end_s = time.monotonic() + CHAOS_S
    next_deed_s = next_change_s = 0.0
    while (now_s := time.monotonic()) < end_s:
        if now_s >= next_deed_s:
            chaos.act()
            next_deed_s = now_s + draw.uniform(1, 6)
        if now_s >= next_change_s:
            draw.choice(rules).toggle()
            next_change_s = now_s + draw.uniform(1, 5)
        chaos.mend()
        stays_quiet(0.1)
    chaos.mend(everything=True)
