"""A real Prometheus sends through a real nginx to three nodes, which are killed."""

import contextlib
from typing import TYPE_CHECKING

from tests.support.waiting import stays_quiet

from .balancer import Balancer
from .prometheus import Target, start_prometheus
from .settings import PEER_TIMEOUT_S, config_text

if TYPE_CHECKING:
    from tests.support.programs import Programs
    from tests.support.sink import Sink

    from .cluster import StartCluster

RESEND_S = 3
"""Prometheus then repeats an alert every 4 s, and each repeat is valid for 12 s."""
RULES = 'inhibit_rules: [{source_matchers: [case="source"], target_matchers: [case="target"]}]\n'


def test_each_change_is_notified_once_while_the_nodes_behind_nginx_die_one_after_the_other(
    programs: Programs, start_cluster: StartCluster, sink: Sink
) -> None:
    cluster = start_cluster(["amfast"] * 3, config_text(sink.url(), group_wait_s=3) + RULES)
    first, second, last = cluster.by_position()
    balancer = Balancer(programs, [last, second, first], is_sticky=True)
    with contextlib.closing(Target()) as target:
        start_prometheus(programs, target, [balancer.address], RESEND_S)
        target.break_down("source")
        target.break_down("short")
        for node in cluster:
            node.wait_alert("source")
            node.wait_alert("short")
        last.kill()  # Prometheus has sent to this node alone.
        target.break_down("target")
        sink.wait_for("short")
        target.repair("short")
        sink.wait_for("short", 2)
        assert first.wait_alert("target")["status"]["state"] == "suppressed"
        stays_quiet(PEER_TIMEOUT_S + 1)  # The second node has its turn, and must not notify again.
        second.kill()
        target.repair("source")
        sink.wait_for("source", 2)
        sink.wait_for("target")
    assert {case: sink.statuses(case) for case in ("source", "short", "target")} == {
        "source": ["firing", "resolved"],
        "short": ["firing", "resolved"],
        "target": ["firing"],
    }
