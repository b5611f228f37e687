"""Fires alerts at whole nodes and asks them for explanations."""

from collections.abc import Sequence
from typing import Any

from amfast.model.timestamp import NS, parse_rfc3339
from amfast.programs.virtual.loop import START_NS
from tests.support.nodes import Nodes

HOST_A = {"alertname": "HostDown", "instance": "a", "rack": "7"}


def explained(nodes: Nodes, instance: str = "a", node: int = 0) -> list[str]:
    """The sentences of one host's alert, without the date."""
    _total, (alert,) = nodes.explain('alertname="HostDown"', f'instance="{instance}"', node=node)
    return without_date(alert["sentences"])


def without_date(sentences: Sequence[str]) -> list[str]:
    return [sentence.replace("2027-01-15T", "") for sentence in sentences]


CONFIG = """
route:
  receiver: chat
  group_by: [alertname]
  group_wait: 30s
  group_interval: 5m
  routes:
  - {matchers: [severity=page], receiver: pager}
  - {matchers: [team=day], receiver: pager, mute_time_intervals: [morning]}
  - {matchers: [team=slow], receiver: lead, mute_time_intervals: [morning]}
receivers:
- {name: chat, webhook_configs: [{url: "http://chat/", send_resolved: false}]}
- {name: pager, webhook_configs: [{url: "http://pager/"}]}
- {name: lead, webhook_configs: [{url: "http://lead/"}]}
inhibit_rules:
- {source_matchers: [alertname=RackDown], target_matchers: [alertname=HostDown]}
time_intervals:
- name: morning
  time_intervals: [{times: [{start_time: "08:00", end_time: "08:15"}, {start_time: "08:45", end_time: "08:50"}]}]
"""
EXTRA = "receivers: {lead: {min_age: 15m}}"
PAGE = {"alertname": "HostDown", "instance": "a", "severity": "page"}
SLOW = {"alertname": "HostDown", "team": "slow"}


def answer(nodes: Nodes, query: str = "filter=alertname=HostDown") -> Any:
    (alert,) = nodes.get(f"explain?{query}")["alerts"]
    return alert


def said(nodes: Nodes, query: str = "filter=alertname=HostDown") -> list[str]:
    return without_date(answer(nodes, query)["sentences"])


def fire(nodes: Nodes, labels: dict[str, str], for_s: float) -> None:
    nodes.post(labels)
    nodes.pass_s(for_s)
    nodes.post(labels, ends_in_s=0)


OTHER, THIRD = PAGE | {"instance": "b"}, PAGE | {"instance": "c"}


def text(nodes: Nodes) -> str:
    return " ".join(said(nodes, "filter=instance=a"))


NOBODY = "Nobody was notified that it fired: "
PAGED = "pager/webhook[0] was notified at 08:01:00Z that it fired"


def of_notifications(nodes: Nodes, query: str = "filter=alertname=HostDown") -> list[str]:
    return [sentence for sentence in said(nodes, query) if "that it fired" in sentence]


def second_of(text):
    return (parse_rfc3339(text).ns - START_NS) // NS
