"""Configurations with a pager and an escalation receiver, alerts for them, and what each receiver got."""

from collections.abc import Iterator
from contextlib import contextmanager

from amfast.model.timestamp import NS, parse_rfc3339
from amfast.programs.virtual.loop import START_NS
from tests.support.nodes import Nodes

CONFIG = """
route:
  receiver: pager
  group_by: [alertname]
  group_wait: 30s
  group_interval: 7m
  repeat_interval: 4h
  routes: [{receiver: pager, continue: true}, {receiver: lead}]
receivers:
- {name: pager, webhook_configs: [{url: "http://pager/"}]}
- {name: lead, webhook_configs: [{url: "http://lead/"}]}
- {name: sms, webhook_configs: [{url: "http://sms/"}]}
inhibit_rules: [{source_matchers: [alertname=Outage], target_matchers: [alertname=Down]}]
"""
EXTRA = "receivers: {lead: {min_age: 15m}}"
A, B = {"alertname": "Down", "host": "a"}, {"alertname": "Down", "host": "b"}
OUTAGE = {"alertname": "Outage"}
BEGIN_S = 200


@contextmanager
def firing(config: str = CONFIG, count: int = 1, extra: str = EXTRA) -> Iterator[Nodes]:
    """Nodes at which A has begun to fire at second 200."""
    with Nodes(config, count, "pager lead sms", extra) as nodes:
        nodes.until(BEGIN_S)
        nodes.post(A)
        yield nodes


def got(nodes: Nodes, receiver: str = "lead") -> list[tuple[int, int, int]]:
    """The second of each notification, and its numbers of firing and of resolved alerts."""
    return [
        (one.time_us // 10**6, len(one.firing), len(one.resolved))
        for one in nodes.notified
        if one.receiver == receiver and "Outage" not in one.group
    ]


def forecast_s(nodes: Nodes, host: str) -> float:
    _, (explained,) = nodes.explain("alertname=Down", f"host={host}")
    return (parse_rfc3339(explained["groups"][1]["integrations"][0]["nextTold"]["at"]).ns - START_NS) / NS


def flap(nodes: Nodes, labels: dict[str, str], firing_s: int, period_s: int, times: int) -> None:
    """Have an alert fire and rest, and repeat its resolution in each gap as Prometheus does."""
    for _ in range(times):
        nodes.post(labels)
        nodes.pass_s(firing_s)
        nodes.post(labels, ends_in_s=0)
        nodes.pass_s(period_s - firing_s - 10)
        nodes.post(labels, ends_in_s=firing_s + 10 - period_s)
        nodes.pass_s(10)


ONLY_PAGER = CONFIG.replace("7m", "5m").replace(", continue: true}, {receiver: lead}", "}")
FALLBACK = "receivers: {pager: {fallback: sms, fallback_after: 2m}}"


def without_resolutions(receiver):
    return ONLY_PAGER.replace("5m", "1m").replace(f'{receiver}/"', f'{receiver}/", send_resolved: false')


def counts(nodes, receiver):
    return [(fires, resolved) for _, fires, resolved in got(nodes, receiver)]
