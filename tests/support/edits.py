"""Configurations to edit while alerts fire, and what their receivers have heard."""

import json

from tests.support.nodes import Nodes

DB1, DB2 = ({"alertname": "Down", "team": "db", "instance": name} for name in ("db1", "db2"))


def hook(host: str, **keys) -> dict:
    return {"url": f"http://{host}/", **keys}


def config(receivers: dict, to: str = "team", matcher: str = "team=db", above=(), **route) -> str:
    """One route below a root that notifies nobody. ``receivers`` has hosts or whole webhooks by their names."""
    listed = [
        {"name": name, "webhook_configs": [hook(each) if isinstance(each, str) else each for each in hooks]}
        for name, hooks in {"nobody": [], **receivers}.items()
    ]
    routes = [*above, {"receiver": to, "matchers": [matcher], **route}]
    root = {"receiver": "nobody", "group_by": ["alertname"], "group_interval": "1m", "routes": routes}
    return json.dumps({"route": root, "receivers": listed})


def edit(nodes: Nodes, text: str, how: str = "reload", only: int | None = None) -> None:
    """Put a file in force on all nodes or on one, by ``reload``, ``restart``, ``replace`` or ``kill``."""
    nodes.config = text
    for index in range(len(nodes.nodes)) if only is None else [only]:
        if how == "reload":
            nodes.loop.at(nodes.loop.now_us, nodes.nodes[index].reload)
            nodes.pass_s(0.1)
        elif how == "kill":
            nodes.crash(index)
            nodes.start(index)
        else:
            getattr(nodes, how)(index)


def heard(nodes: Nodes, host: str, group: str = "") -> list[str]:
    """Whether each message to a host was firing or resolved, if its group's key has a text."""
    return [
        "firing" if each.firing else "resolved"
        for each in nodes.notified
        if each.receiver == host and group in each.group
    ]


def fire_for(nodes: Nodes, minutes: int, *alerts: dict) -> None:
    """Repeat alerts each minute, as Prometheus does."""
    for _ in range(minutes):
        nodes.post(*alerts, ends_in_s=240, began_s=nodes.now_s)
        nodes.pass_s(60)


def end(nodes: Nodes, *alerts: dict, then_s: float = 300) -> None:
    nodes.post(*alerts, ends_in_s=0, began_s=nodes.now_s)
    nodes.pass_s(then_s)
