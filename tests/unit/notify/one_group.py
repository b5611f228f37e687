"""Whole nodes with one group of alerts, and short words for what happens to it.

Alerts are named by letters. ``"a -b"`` stands for ``a`` firing and ``b`` resolved, in posts and in notifications alike.
A group that begins at second 0 is flushed at the seconds 1, 11, 21 and so on, unless a test sets other intervals.
"""

from urllib.parse import quote

from tests.support.nodes import Nodes
from tests.support.services.hook import Hook

WEBHOOK = "webhook_configs: [{url: 'http://pager/'}]"
NO_RESOLUTIONS = "webhook_configs: [{url: 'http://pager/', send_resolved: false}]"
WITH_CHAT = "webhook_configs: [{url: 'http://pager/'}, {url: 'http://chat/'}]"
INHIBITION = "inhibit_rules: [{source_matchers: [i=s], target_matchers: ['i=~a|b']}]"
HOLDS_RESOLUTIONS = "receivers: {pager: {resolve_while_muted: false}}"
FALLBACK = "receivers: {pager: {fallback: sms, fallback_after: 10s}}"
ESCALATION = "receivers: {pager: {min_age: 10s}}"
ONLY_CHANGES = "receivers: {pager: {only_changes: true}}"


def config_of(pager: str = WEBHOOK, *, sms_resolves: bool = True, more: str = "", **route: object) -> str:
    """``pager`` has the integrations of the only route, and ``more`` is a further key of the file."""
    keys = {
        "receiver": "pager",
        "group_wait": "1s",
        "group_interval": "10s",
        "repeat_interval": "1h",
        **route,
    }
    return f"""
route: {{{", ".join(f"{key}: {value}" for key, value in keys.items())}}}
receivers:
- {{name: pager, {pager}}}
- {{name: sms, webhook_configs: [{{url: 'http://sms/', send_resolved: {str(sms_resolves).lower()}}}]}}
{more}
"""


def nodes_of(config: str = config_of(), extra: str = "", count: int = 1, **promises: float) -> Nodes:
    """The members share no alerts, so each has only those that are posted to it."""
    nodes = Nodes(config, count, "", extra, **promises)
    nodes.flags["cluster_share_alerts"] = False
    for host in ("pager", "sms", "chat"):
        nodes.serve(host, Hook)
    return nodes


def post(nodes: Nodes, text: str, only: int | None = None, began_s: float = 0) -> None:
    for word in text.split():
        nodes.post({"i": word[-1]}, ends_in_s=0 if "-" in word else 10**6, began_s=began_s, only=only)


def play(nodes: Nodes, *texts: str, each_s: float = 10, only: int | None = None) -> None:
    """Post each text, and let a flush happen after it."""
    for text in texts:
        post(nodes, text, only)
        nodes.pass_s(each_s)


def silence(nodes: Nodes, letters: str) -> str:
    return nodes.silence(f'i=~"[{letters}]"', for_s=10**6)


def acknowledge(nodes: Nodes, letters: str, **fields: str) -> None:
    path = "/acknowledgements?filter=" + quote(f'i=~"[{letters}]"')
    status, answer = nodes.request("POST", path, {"createdBy": "ada", **fields})
    assert status == 200, answer


def got(nodes: Nodes, host: str = "pager") -> list[str]:
    """The notifications that a webhook has accepted, each with its alerts in the order of the alphabet."""
    listed = nodes.hosts[host].service.listed
    return [" ".join(sorted(text.split(), key=lambda word: word[-1])) for text in listed]


def got_at(nodes: Nodes, host: str = "pager") -> list[tuple[int, str]]:
    """The notifications of :func:`got`, each with the second of its arrival."""
    seconds = [int(arrival.at_s) for arrival in nodes.hosts[host].service.arrived]
    return list(zip(seconds, got(nodes, host), strict=True))


def reasons(nodes: Nodes, host: str = "pager") -> list[str]:
    return [arrival.message["notification_reason"] for arrival in nodes.hosts[host].service.arrived]


def count_groups(nodes: Nodes, node: int = 0) -> float:
    return nodes.metric("alertmanager_dispatcher_aggregation_groups", node)
