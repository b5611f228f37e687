"""Reads what the watched node says of itself: its configuration, and its metrics.

A run needs only a few keys of the configuration, so any version's text will do. All of it is kept if it can be read.
"""

import json
import re
from collections import Counter
from collections.abc import Iterator
from typing import Any, Final

import yaml

from amfast.config.load import loads
from amfast.dispatch.route import Route, build_routes
from amfast.matching.matcher import MatcherMode
from amfast.model.errors import AmfastError
from amfast.programs.replay.printed import UnreadableError, read_printed
from amfast.programs.shadow.observed import WatchedConfig

_ROUTE_KEYS: Final = (
    "receiver",
    "match",
    "match_re",
    "matchers",
    "group_wait",
    "group_interval",
    "repeat_interval",
)
_GROUP_LABEL: Final = re.compile(r'([^\s,={]+)="((?:[^"\\]|\\.)*)"')
_FAILED: Final = re.compile(
    r'^alertmanager_notification_requests_failed_total\{[^\n]*?\bintegration="(\w+)"[^\n]*\} (\S+)$',
    re.MULTILINE,
)


def config_in(printed: str) -> WatchedConfig:
    """Raises ValueError, KeyError and TypeError."""
    try:
        config = yaml.load(printed, yaml.CBaseLoader)  # noqa: S506 - it makes only texts
    except yaml.YAMLError:
        raise ValueError("its configuration is not YAML") from None
    receivers = {receiver["name"]: dict(_send_resolved(receiver)) for receiver in config["receivers"]}
    return WatchedConfig(_route(config["route"]), receivers)


def masked(printed: str) -> str:
    """The configuration as amfast prints it, as an old Alertmanager shows some secrets; empty if it is unreadable."""
    try:
        return read_printed(printed, None, MatcherMode.FALLBACK).original
    except UnreadableError:
        return ""


def labels_in(group_key: bytes) -> dict[str, str]:
    """The labels of a group, from a key such as ``{}/{team="db"}:{alertname="DiskFull"}``."""
    return dict(_GROUP_LABEL.findall(group_key.decode(errors="replace").rpartition("}:{")[2]))


def _route(route: Any) -> dict[str, object]:  # noqa: ANN401 - YAML
    kept = {key: route[key] for key in _ROUTE_KEYS if key in route}
    return kept | {
        "continue": route.get("continue") == "true",
        "routes": list(map(_route, route.get("routes") or ())),
    }


def _send_resolved(receiver: Any) -> Iterator[tuple[str, bool]]:  # noqa: ANN401 - YAML
    for key, integrations in receiver.items():
        if key.endswith("_configs"):
            for index, integration in enumerate(integrations):
                whom = f"{receiver['name']}/{key.removesuffix('_configs')}[{index}]"
                yield whom, integration.get("send_resolved") == "true"


def routes_of(watched: WatchedConfig) -> Route | None:
    """The node's own routes, for their timers; None if amfast cannot read them as they are printed."""
    config = {"route": watched.route, "receivers": [{"name": name} for name in watched.receivers]}
    try:
        return build_routes(loads(json.dumps(config, ensure_ascii=False), "").route)
    except AmfastError:
        return None


def failures_in(metrics: str) -> Counter[str]:
    """By kind of integration, how many attempts of the node have failed since its start."""
    failures: Counter[str] = Counter()
    for kind, value in _FAILED.findall(metrics):
        failures[kind] += int(float(value))
    return failures
