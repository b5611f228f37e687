"""Sends heartbeats to whole nodes, and reads which ones they miss."""

import pytest

from tests.support.nodes import Nodes

CONFIG = """
route:
  receiver: nobody
  group_wait: 10s
  group_interval: 1m
  routes: [{receiver: page, matchers: [alertname=HeartbeatMissing], group_by: [expect]}]
receivers: [{name: nobody}, {name: page, webhook_configs: [{url: "http://page/"}]}]
"""
EXTRA = "expect: [{name: prod, matchers: [alertname=Watchdog, cluster=prod], within: 5m, labels: {severity: page}}]"
WATCHDOG = {"alertname": "Watchdog", "cluster": "prod"}


def beat(nodes: Nodes, until_s: float, only: int | None = None) -> None:
    """Send the heartbeat each minute, as Prometheus does. The last report is a minute before ``until_s``."""
    while nodes.now_s < until_s - 1:
        nodes.post(WATCHDOG, ends_in_s=240, only=only)
        nodes.pass_s(59.999)


def got(nodes: Nodes) -> list[tuple[str, object]]:
    """Each notification with its time, which is only as exact as the checks."""
    return [
        ("firing" if one.firing else "resolved", pytest.approx(one.time_us / 1e6, abs=3))
        for one in nodes.notified
    ]


def states(nodes: Nodes) -> list[str]:
    return [state for state, _ in got(nodes)]


def missing(nodes: Nodes, node: int = 0) -> list[dict]:
    return nodes.request("GET", "/alerts?filter=alertname%3DHeartbeatMissing", node=node)[1]
