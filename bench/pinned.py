"""Starts servers on one core, so that the sender has the other."""

from alert_feed import RefusedError, fetch
from processes import Machine, MeasuredNode, wait_for

SERVER_CORE, SENDER_CORE = 0, 1
GO_ENVIRONMENT = {"GOMAXPROCS": "1"}

_ROUTES = "\n".join(
    f"  - matchers: ['team=\"team-{team}\"', 'severity=~\"critical|warning\"']\n    receiver: nobody\n"
    f"    routes:\n    - matchers: ['cluster=~\"eu-.*\"']\n      receiver: nobody\n      continue: {flag}\n"
    f"    - matchers: ['severity=\"critical\"']\n      receiver: nobody"
    for team, flag in ((1, "true"), (2, "false"), (3, "false"))
)
CONFIG = f"""\
route:
  receiver: nobody
  group_by: [alertname, cluster]
  group_wait: 1h
  routes:
{_ROUTES}
  - matchers: ['alertname="Watchdog"']
    receiver: nobody
receivers:
- name: nobody
"""
"""Ten routes below the root. Nothing is notified, because only taking and listing alerts is measured."""


def start(machine: Machine, kind: str, config: str = CONFIG, *flags: str) -> MeasuredNode:
    """Start a server on its core, and wait until it answers. Raises RefusedError if it ends."""
    environment = GO_ENVIRONMENT if kind == "go" else {}
    node = machine.node(
        kind, (), *flags, core=SERVER_CORE, environment=environment, config=config, alone=True
    )
    wait_for(lambda: _answers(machine, node), 60.0)
    return node


def _answers(machine: Machine, node: MeasuredNode) -> bool:
    if not machine.runs(node.pid):
        raise RefusedError(f"{node.kind} does not start")
    alerts: list[object] = fetch(node, "/api/v2/alerts")
    return alerts == []
