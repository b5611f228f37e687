"""Writes the configuration files of a setup. Every message names its alerts in words that ``wire.py`` finds again."""

import json
import time
from collections.abc import Mapping
from typing import Any, Final

import yaml

from amfast.programs.virtual.loop import START_NS
from tests.blackbox.plan import Detail, Outlet, Receiver, Setup
from tests.blackbox.spans import Span
from tests.support.every_kind import entry
from tests.support.services import robots

_DETAILS: Final[Mapping[Detail, str]] = {
    "name": "{{ range .Alerts }}{{ .Labels.alertname }} {{ end }}",
    "severity": "{{ range .Alerts }}{{ .Labels.severity }} {{ end }}",
    "address": "{{ .ExternalURL }} ",
    "receiver": "{{ .Receiver }} ",
}
_TEXT: Final = "{{ range .Alerts }}{{ .Status }}.{{ .Labels.instance }}{{ .Labels.disk }} {{ end }}"
_PLAIN_HEADINGS: Final[Mapping[str, Mapping[str, str]]] = {
    **{kind: {"title": "Status"} for kind in ("discord", "msteamsv2", *robots.SERVICES)},
    "msteams": {"title": "Status", "summary": "Status"},
    "rocketchat": {"title": "Status", "title_link": "http://status.example"},
    "slack": {"title": "Status", "title_link": "http://status.example", "fallback": "Status"},
}
"""These keys replace the default templates that would show what an outlet withholds."""
_TEXT_KEYS: Final[Mapping[str, str]] = {
    **dict.fromkeys(("email", "mattermost", "msteams", "msteamsv2", "rocketchat", "slack"), "text"),
    **dict.fromkeys(
        ("discord", "pushover", "sns", "telegram", "webex", "wechat", *robots.SERVICES), "message"
    ),
    **dict.fromkeys(("jira", "opsgenie", "pagerduty"), "description"),
    "victorops": "state_message",
}
_MORE_KEYS: Final[Mapping[str, Mapping[str, Any]]] = {
    "email": {"html": ""},
    "jira": {"project": "OPS"},
    "pushover": {"http_config": {}},
    "telegram": {"chat_id": -5},
}


def alertmanager_yml(setup: Setup, reloads: int = 0) -> str:
    """Return the main file. Each reload changes a route that no alert takes."""
    routes = [
        {"receiver": route.receiver, "matchers": route.matchers, "group_by": route.group_by}
        for route in setup.routes
    ] or [
        {"receiver": receiver.name, "matchers": [f"team={receiver.team}"], "continue": True, **hours}
        for receiver in setup.routed
        for hours in _shifts(setup)
    ]
    route = {
        "receiver": "nobody",
        "group_by": ["alertname", "part"],
        "group_wait": f"{setup.group_wait_s}s",
        "group_interval": f"{setup.group_interval_s}s",
        "repeat_interval": f"{setup.repeat_interval_s}s",
        "routes": [*routes, {"matchers": [f"team=none{reloads}"]}],
    }
    receivers = [
        {"name": receiver.name, **_integrations(receiver, robots_only=False)} for receiver in setup.receivers
    ]
    intervals = [
        {"name": name, "time_intervals": [{"times": [_times(span)]}]}
        for name, span in (("day", setup.day), ("quiet", setup.quiet_time))
        if span is not None
    ]
    return json.dumps(
        {
            "global": {"resolve_timeout": f"{setup.resolve_timeout_s}s"},
            "route": route,
            "receivers": [*receivers, {"name": "nobody"}],
            "time_intervals": intervals,
        }
    )


def _shifts(setup: Setup) -> list[dict[str, list[str]]]:
    """Return the time intervals of each route to a receiver."""
    quiet = [] if setup.quiet_time is None else ["quiet"]
    if setup.day is None:
        return [{"mute_time_intervals": quiet}]
    return [
        {"active_time_intervals": ["day"], "mute_time_intervals": quiet},
        {"mute_time_intervals": ["day", *quiet]},
    ]


def _times(span: Span) -> dict[str, str]:
    start, end = (time.strftime("%H:%M", time.gmtime(START_NS // 10**9 + at_s)) for at_s in span)
    return {"start_time": start, "end_time": end}


def amfast_yml(setup: Setup) -> str:
    """Return the second file."""
    return json.dumps({"receivers": {receiver.name: _extra(receiver) for receiver in setup.receivers}})


def _extra(receiver: Receiver) -> dict[str, Any]:
    keys: dict[str, Any] = _integrations(receiver, robots_only=True)
    if receiver.fallback is not None:
        keys |= {"fallback": receiver.fallback.name, "fallback_after": f"{receiver.fallback_after_s}s"}
    if receiver.min_age_s:
        keys["min_age"] = f"{receiver.min_age_s}s"
    if receiver.pace is not None:
        keys["pace"] = "off" if receiver.pace == "off" else "{}/{}s".format(*receiver.pace)
    return keys


def _integrations(receiver: Receiver, *, robots_only: bool) -> dict[str, list[dict[str, Any]]]:
    integrations: dict[str, list[dict[str, Any]]] = {}
    for outlet in receiver.outlets:
        if (outlet.server.kind in robots.SERVICES) == robots_only:
            integrations.setdefault(f"{outlet.server.kind}_configs", []).append(
                _tuned(_integration(outlet), outlet.server.kind, receiver)
            )
    return integrations


def _tuned(keys: dict[str, Any], kind: str, receiver: Receiver) -> dict[str, Any]:
    if receiver.timeout_s and kind in ("incidentio", "pagerduty", "slack", "webhook"):
        keys["timeout"] = f"{receiver.timeout_s}s"
    if kind in _TEXT_KEYS:
        keys[_TEXT_KEYS[kind]] += receiver.wording
    if receiver.password and kind == "webhook":
        keys["http_config"] = {"basic_auth": {"username": "alerts", "password": receiver.password}}
    return keys


def _integration(outlet: Outlet) -> dict[str, Any]:
    kind, address = outlet.server.kind, f"{outlet.server.host}:80"
    if kind in robots.SERVICES:
        keys = {"url": robots.robot_url(kind, server=f"http://{address}")}
    else:
        keys = yaml.safe_load("{" + entry(kind, 1, "").replace("127.0.0.1:1", address) + "}")
    if kind in _TEXT_KEYS:
        keys[_TEXT_KEYS[kind]] = _TEXT + "".join(
            template for detail, template in _DETAILS.items() if detail not in outlet.withheld
        )
    if outlet.withheld:
        keys |= _PLAIN_HEADINGS.get(kind, {})
    if outlet.channel:
        keys["routing_key" if kind == "pagerduty" else "channel"] = outlet.channel
    return {**keys, **_MORE_KEYS.get(kind, {}), "send_resolved": outlet.send_resolved}
