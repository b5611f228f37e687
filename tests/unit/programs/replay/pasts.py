"""Writes the pasts and configurations that ``amfast-tool replay`` reads."""

import json
from collections.abc import Callable
from typing import Any

from amfast.model.coverage import NOT_RUNNING
from amfast.model.timestamp import NS, Time, format_ms, parse_rfc3339

BEGIN_NS = parse_rfc3339("2026-12-18T09:00:00Z").ns
CONFIG = """
route: {receiver: team, group_by: [alertname], group_wait: 1s, routes: []}
receivers:
- {name: team, webhook_configs: [{url: 'http://team/hunter2'}]}
- {name: mail, email_configs: [{to: a@x.example, from: b@x.example, smarthost: 'x.example:25'}]}
time_intervals: [{name: morning, time_intervals: [{times: [{start_time: '06:00', end_time: '12:00'}]}]}]
"""
Replay = Callable[..., tuple[int, str]]


def at(seconds: float) -> str:
    return format_ms(Time(BEGIN_NS + round(seconds * NS)))


def change(seconds: float, name: str, event: str = "fired", **labels: str) -> dict[str, Any]:
    alert = {"labels": {"alertname": name, **labels}, "startsAt": at(seconds), "endsAt": at(seconds)}
    return {"at": at(seconds), "event": event, "total": 1, "alerts": [alert]}


def until(seconds: float) -> dict[str, Any]:
    return {"at": at(seconds), "event": "notified"}


def silence(matchers: str, from_s: float, to_s: float, **annotations: str) -> dict[str, Any]:
    its = {"id": "a", "matchers": [matchers], "createdBy": "", "comment": "", "annotations": annotations}
    return {
        "at": at(from_s),
        "event": "silence",
        "silence": its | {"startsAt": at(from_s), "endsAt": at(to_s)},
    }


def exported(*entries: Any, **members: object) -> bytes:
    """A whole export of the time from the first entry to the last. A member that is None is left out."""
    firing = {}
    for logged in entries:
        for alert in logged["alerts"] if logged["event"] in ("fired", "ended") else ():
            firing[str(alert["labels"])] = logged["event"] == "fired" and alert
    since, end = entries[0]["at"], entries[-1]["at"]
    export = {
        "entries": entries[::-1],
        "coverage": {"since": since, "gaps": [], "unasked": [], "complete": True},
        "snapshot": {
            "since": since,
            "at": end,
            "alerts": list(filter(None, firing.values())),
            "silences": [],
        },
    } | members
    given = {name: value for name, value in export.items() if value is not None}
    return json.dumps(given, separators=(",", ":"), ensure_ascii=False).encode()


OTHER_ROUTE = CONFIG.replace("routes: []", "routes: [{matchers: [alertname=Other]}]")
YOUNG = {"since": at(0), "gaps": [], "unasked": [], "complete": False}


def with_gaps(*spans_s: tuple[float, float], reason: str = NOT_RUNNING, **members: object) -> object:
    gaps = [{"from": at(from_s), "to": at(to_s), "reason": reason} for from_s, to_s in spans_s]
    return YOUNG | {"gaps": gaps} | members
