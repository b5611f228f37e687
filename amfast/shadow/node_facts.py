"""Reads what the watched node says of itself: its configuration, and its metrics."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Mapping
from typing import Any, Final

import yaml

from amfast.model.duration import parse_duration
from amfast.shadow.observed import WatchedReceiver

_ROOT: Final = {"receiver": "", "group_wait": "30s", "group_interval": "5m"}
_FAILED: Final = re.compile(
    r'^alertmanager_notification_requests_failed_total\{[^\n]*?\bintegration="(\w+)"[^\n]*\} (\S+)$',
    re.MULTILINE,
)


def receivers_in(printed: str) -> dict[str, WatchedReceiver]:
    """The receivers that a route leads to. Only a few keys are read, so that any version's text will do.

    Raises ValueError, KeyError and TypeError.
    """
    try:
        config = yaml.load(printed, yaml.CBaseLoader)  # noqa: S506 - it makes only texts
    except yaml.YAMLError:
        raise ValueError("its configuration is not YAML") from None
    routes = list(_routes(config["route"], _ROOT))
    receivers = {}
    for receiver in config["receivers"]:
        name = receiver["name"]
        if own_routes := [route for route in routes if route["receiver"] == name]:
            wait_ns, interval_ns = (
                max(parse_duration(route[key]) for route in own_routes)
                for key in ("group_wait", "group_interval")
            )
            receivers[name] = WatchedReceiver(wait_ns, interval_ns, dict(_send_resolved(receiver)))
    return receivers


def _routes(route: Any, inherited: Mapping[str, str]) -> Iterator[Mapping[str, str]]:  # noqa: ANN401 - YAML
    options = {key: route.get(key) or value for key, value in inherited.items()}
    yield options
    for child in route.get("routes") or ():
        yield from _routes(child, options)


def _send_resolved(receiver: Any) -> Iterator[tuple[str, bool]]:  # noqa: ANN401 - YAML
    for key, integrations in receiver.items():
        if key.endswith("_configs"):
            for index, integration in enumerate(integrations):
                whom = f"{receiver['name']}/{key.removesuffix('_configs')}[{index}]"
                yield whom, integration.get("send_resolved") == "true"


def failures_in(metrics: str) -> Counter[str]:
    """By kind of integration, how many attempts of the node have failed since its start."""
    failures: Counter[str] = Counter()
    for kind, value in _FAILED.findall(metrics):
        failures[kind] += int(float(value))
    return failures
