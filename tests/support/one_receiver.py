"""Functions for :class:`Nodes` that notify one receiver, ``team``, at the host ``service``.

Alerts are named by letters, and grouped by the label ``g``. The message ``"a -b"`` has ``a`` firing and ``b`` resolved.
"""

import json
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any, Final

from amfast.model.timestamp import NS, parse_rfc3339
from amfast.programs.virtual.loop import START_NS
from tests.support.nodes import SETTLED_S, Nodes
from tests.support.recording_server import Reply
from tests.support.services.base import Call, Service, as_json, as_text
from tests.support.services.hosts import Outcome

LISTING: Final = (
    "listing of {{ .GroupLabels.g }}:"
    '{{ range .Alerts }} {{ if eq .Status "resolved" }}-{{ end }}{{ .Labels.i }}{{ end }}.'
)
SERVER_ERROR: Final = as_text(500, "Internal Server Error")
"""Unlike a 503, this response leaves open whether the service has accepted the message."""
DOWN_TEXT: Final = "unexpected status code 503: Service Unavailable"
FALLBACK: Final = {"fallback": "backup", "fallback_after": "30s"}
_URL: Final = "http://service/"
_INTEGRATIONS: Final = {
    "webhook": {"url": _URL},
    "slack": {"api_url": _URL, "text": LISTING},
    "discord": {"webhook_url": _URL, "message": LISTING},
    "pagerduty": {"url": _URL, "routing_key": "key", "description": LISTING},
    "pushover": {"token": "token", "user_key": "user", "message": LISTING},
    "telegram": {"api_url": _URL, "bot_token": "token", "chat_id": 1, "message": LISTING},
    "email": {"to": "ann@x.example", "from": "am@x.example", "smarthost": "mail.invalid:25", "html": LISTING},
}


class AcceptsAll(Service):
    """A service without limits, whose response is a success to each kind of integration."""

    def answer(self, call: Call) -> Reply:
        self.arrive(call.path, [], call)
        return as_json(200, {"ok": True, "status": 1, "channel": "C1", "ts": f"{len(self.arrived)}.1"})


def integration(kind: str, **keys: Any) -> dict[str, Any]:
    """A receiver's configuration of one integration, with ``send_resolved``."""
    return {f"{kind}_configs": [{**_INTEGRATIONS[kind], "send_resolved": True, **keys}]}


PATIENT_SLACK: Final = integration("slack", timeout="5m")
"""Its attempts hang until the node cuts them off, and not only until their timeout."""


def one_receiver(
    team: str | Mapping[str, Any] = "slack",
    nodes: int = 1,
    *,
    extra: Mapping[str, Any] | None = None,
    backup: Mapping[str, Any] | None = None,
    history: Path | None = None,
    shares_alerts: bool = True,
    **route: Any,
) -> Nodes:
    """``team`` is a kind or a receiver's configuration, and ``extra`` is its entry in ``amfast.yml``.

    No route uses the receiver ``backup``, by default a webhook at the host of that name. Services respond at once.
    """
    timers = {"group_wait": "0s", "group_interval": "10s", "repeat_interval": "1h"}
    config = {
        "route": {"receiver": "team", "group_by": ["g"], **timers, **route},
        "receivers": [
            {"name": "team", **(integration(team) if isinstance(team, str) else team)},
            {"name": "backup", **(backup or integration("webhook", url="http://backup/"))},
        ],
    }
    settings = {"receivers": {"team": {"storm_notices": False, **(extra or {})}}}
    cluster = Nodes(json.dumps(config), nodes, extra=json.dumps(settings))
    cluster.flags["cluster_share_alerts"] = shares_alerts
    for host in ("service", "backup"):
        cluster.serve(host, AcceptsAll)
        cluster.hosts[host].latency_s = 0
    cluster.hosts["api.pushover.net"] = cluster.hosts["service"]
    return cluster if history is None else cluster.with_histories(history)


def fire(nodes: Nodes, names: str, group: str = "main", severity: str = "critical", **options: Any) -> None:
    """Post alerts. ``options`` are those of :meth:`Nodes.post`."""
    nodes.post(*({"g": group, "i": name, "severity": severity} for name in names.split()), **options)


def resolve(nodes: Nodes, names: str, group: str = "main", ago_s: float = 0, **options: Any) -> None:
    """Post that alerts have resolved, which had fired since the test began."""
    fire(nodes, names, group, ends_in_s=-ago_s, began_s=nodes.elapsed_s, **options)


def acknowledge(nodes: Nodes, name: str, at_most: str = "1h") -> None:
    body = {"createdBy": "ann", "atMost": at_most}
    assert nodes.request("POST", f"/acknowledgements?filter=i%3D{name}", body)[0] == 200


def respond(nodes: Nodes, *outcomes: Outcome, group: str = "main", node: int | None = None) -> None:
    """Set the outcomes of a group's next attempts, of which the last is repeated. Pushover's requests have no body."""
    nodes.hosts["service"].respond(*outcomes, containing=group, node=node)


def listing(call: Call) -> tuple[str, str]:
    """The group of a request, and its alerts in the order of their names; both are empty for a notice."""
    if "alerts" in (message := call.json()):
        group = message["groupLabels"]["g"]
        names = ["-" * (one["status"] == "resolved") + one["labels"]["i"] for one in message["alerts"]]
    else:
        found = re.search(r"listing of (\w+): ([^.]*)\.", f"{call.body.decode()} {call.query}")
        group, text = found.groups() if found else ("", "")
        names = text.split()
    return group, " ".join(sorted(names, key=lambda name: name.lstrip("-")))


def received(nodes: Nodes, host: str = "service", group: str = "main") -> list[str]:
    """The messages of a group that a service has accepted."""
    listings = (listing(call) for call in nodes.hosts[host].service.calls)
    return [alerts for of_group, alerts in listings if of_group == group]


def received_groups(nodes: Nodes) -> list[str]:
    """The group of each message that the receiver's service has accepted."""
    return [listing(call)[0] for call in nodes.hosts["service"].service.calls]


def attempts_s(nodes: Nodes, host: str = "service", group: str = "main") -> list[float]:
    """When the attempts of a group began, to a tenth of a second."""
    return [round(one.at_s, 1) for one in nodes.hosts[host].attempts if listing(one.call)[0] == group]


def elapsed_at(time: str) -> float:
    """A time of the API on the scale of :attr:`Nodes.elapsed_s`."""
    return (parse_rfc3339(time).ns - START_NS) / NS - SETTLED_S


def shown(nodes: Nodes) -> dict[str, Any]:
    """What ``GET /receivers`` says of the receiver's first integration."""
    _status, receivers = nodes.request("GET", "/receivers")
    return next(one for one in receivers if one["name"] == "team")["integrations"][0]


def history_of(nodes: Nodes, event: str, group: str = "main") -> list[dict[str, Any]]:
    """A group's entries of one kind in the history, the earliest first."""
    entries = nodes.get(f"history?event={event}&limit=500")["entries"]
    return [entry for entry in reversed(entries) if entry["group"]["labels"] == {"g": group}]


def errors(nodes: Nodes) -> list[str]:
    """The errors that the history has for the main group."""
    return [entry["error"] for entry in history_of(nodes, "failed")]


def findings(nodes: Nodes, level: str = "warnings") -> str:
    """The texts of the health check's ``warnings`` or ``problems``."""
    return "\n".join(finding["text"] for finding in nodes.get("cluster")[level])
