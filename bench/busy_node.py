"""Measures what one node of three pays in a minute while everything goes on, for both kinds at the same time.

Alerts are sent again and flushed, and some come and go and are notified. Silences with expressions, inhibition, gossip
and amfast's sharing and history are there all the time.
"""

from __future__ import annotations

import argparse
import asyncio

from load import load
from pinned import GO_ENVIRONMENT
from processes import NAMES, Machine, Node, cpu_ns, kinds, memory_kib, say, wait_for_members
from sink import receiver

NODES = 3
SETTLE_S = 45
"""The notifications of the first round of alerts come within this time: a group wait and the peer waits."""
CHURN = 0.01
"""This share of the alerts ends in each interval, while as many begin."""
CONFIG = """\
route:
  receiver: sink
  group_by: [alertname, cluster]
  group_wait: 10s
  group_interval: INTERVALs
  repeat_interval: 4h
  routes:
  - matchers: ['team="team-1"', 'severity=~"critical|warning"']
    receiver: sink
  - matchers: ['team="team-2"', 'cluster=~"eu-.*"']
    receiver: sink
inhibit_rules:
- source_matchers: [severity="critical"]
  target_matchers: [severity="info", cluster="ap-1"]
  equal: [alertname, namespace]
- source_matchers: [severity="critical", cluster="eu-1"]
  target_matchers: [severity="warning", cluster=~"us-(1|2)"]
  equal: [alertname, namespace]
receivers:
- name: sink
  webhook_configs:
  - url: URL
"""
"""A quarter of the infos and half of the warnings are inhibited."""


def cluster(machine: Machine, kind: str, config: str) -> list[Node]:
    nodes: list[Node] = []
    for _ in range(NODES):
        peers = [node.gossip_address for node in nodes]
        nodes.append(
            machine.node(kind, peers, config=config, environment=GO_ENVIRONMENT if kind == "go" else {})
        )
    wait_for_members(nodes, NODES)
    return nodes


async def row(nodes: list[Node], alerts: int, silences: int, interval_s: int) -> str:
    """Measure the interval after the first one, in which each alert is sent again and each group is flushed once."""
    changing, interval = max(1, int(alerts * CHURN)), f"--interval={interval_s}s"
    async with (
        load(nodes, f"--alerts={alerts - changing}", interval, f"--silences={silences}"),
        load(nodes, f"--alerts={changing}", "--seed=2", interval, f"--churn={changing / interval_s:.4f}"),
    ):
        await asyncio.sleep(interval_s + SETTLE_S)
        say(f"{nodes[0].kind} has all alerts")
        before_ns = sum(cpu_ns(node.pid) for node in nodes)
        await asyncio.sleep(interval_s)
        spent_s = (sum(cpu_ns(node.pid) for node in nodes) - before_ns) / 1e9 / NODES
        memory_mib = sum(memory_kib(node.pid)[0] for node in nodes) / 1024 / NODES
    return f"| {NAMES[nodes[0].kind]} | {spent_s:.2f} s | {memory_mib:.0f} MiB |"


async def measure(alerts: int, silences: int, interval_s: int) -> None:
    """Print a table."""
    async with receiver() as url:
        with Machine() as machine:
            config = CONFIG.replace("URL", url).replace("INTERVAL", str(interval_s))
            clusters = [cluster(machine, kind, config) for kind in kinds()]
            rows = await asyncio.gather(*(row(nodes, alerts, silences, interval_s) for nodes in clusters))
    print(f"| {alerts:,} alerts, {silences:,} silences | processor time in {interval_s} s | memory |")
    print("| --- | ---: | ---: |", *rows, sep="\n")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--alerts", type=int, default=30_000)
    parser.add_argument("--silences", type=int, default=300)
    parser.add_argument("--interval", type=int, default=60, metavar="SECONDS")
    chosen = parser.parse_args()
    asyncio.run(measure(chosen.alerts, chosen.silences, chosen.interval))


if __name__ == "__main__":
    main()
