"""Episodes at whole nodes, and people who acknowledge or silence them."""

from typing import Any
from urllib.parse import urlencode

from amfast._ext.alerts.fingerprint import label_fingerprint
from amfast.model.permission import Grants, Permission
from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: page, group_by: [alertname], group_wait: 10s, group_interval: 1m, repeat_interval: 10m}
receivers: [{name: page, webhook_configs: [{url: "http://page/"}]}]
"""
SELDOM = CONFIG.replace("10m", "12h")
DB1, DB2, DB3 = ({"alertname": "HostDown", "instance": f"db{n}", "severity": "warning"} for n in (1, 2, 3))
WORSE = DB1 | {"severity": "critical"}
NAMES = {
    f"{label_fingerprint(one):016x}": name for one, name in ((DB1, "1"), (DB2, "2"), (DB3, "3"), (WORSE, "!"))
}


def path(*matchers: str) -> str:
    return "/acknowledgements?" + urlencode([("filter", one) for one in matchers or ["alertname=HostDown"]])


def ack(nodes: Nodes, *matchers: str, node: int = 0, **fields: str) -> list[Any]:
    status, made = nodes.request("POST", path(*matchers), {"createdBy": "ada", **fields}, node)
    assert status == 200, made
    return made


def after(nodes: Nodes, seconds: float) -> list[tuple[str, str]]:
    """The firing and the resolved alerts of each notification in the coming seconds."""
    nodes.notified.clear()
    nodes.pass_s(seconds)
    return [
        tuple("".join(sorted(map(NAMES.get, its))) for its in (one.firing, one.resolved))
        for one in nodes.notified
    ]


def states(nodes: Nodes, node: int = 0) -> list[str]:
    return [one["status"]["state"] for one in nodes.request("GET", "/silences", node=node)[1]]


QUIET = SELDOM.replace('/"}', '/", send_resolved: false}')
ADA = {"createdBy": "ada"}


def active(nodes: Nodes, node: int = 0) -> list[str]:
    alerts = nodes.request("GET", "/alerts?silenced=false", node=node)[1]
    return sorted(
        "".join(alert["labels"].get(name, "") for name in ("instance", "mount")) for alert in alerts
    )


def post_silence(nodes: Nodes, **fields: object) -> None:
    matchers = [{"name": "alertname", "value": "HostDown", "isRegex": False}]
    times = {"startsAt": "2027-01-15T08:00:00Z", "endsAt": "2027-01-15T12:00:00Z"}
    silence = {"matchers": matchers, **ADA, "comment": "x", **times, **fields}
    assert nodes.request("POST", "/silences", silence)[0] == 200


def member_of(*teams):
    return Grants("bob", frozenset({Permission.SILENCE}), tuple({"team": team} for team in teams))
