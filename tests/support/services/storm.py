"""A large outage that goes to every kind of receiver, and the mocks of all their services."""

import json
import re
from collections import Counter
from collections.abc import Callable, Mapping
from typing import Any, Final

import yaml

from amfast.config.receivers import BUILT
from amfast.config.receivers.robots import ROBOTS
from tests.support.every_kind import entry
from tests.support.recording_server import Reply
from tests.support.services import by_kind, robots
from tests.support.services.base import Call, Service, as_text
from tests.support.services.jira import JiraService

KINDS: Final = sorted((*BUILT, *ROBOTS))
SIZES: Final = (1000, 100, 64, 64, *[8] * 92, *[9] * 4)
"""These are the numbers of alerts in 100 groups. The first group is too large for every service that has a limit."""
_GROUP: Final = re.compile(r"shop(\d{3})")
_SECRET: Final = "SEC0123456789"
_LIST: Final = "{{ range .Alerts }}{{ .Annotations.description }}\n{{ end }}"
"""The default texts of Slack and Rocket.Chat list no alerts, so they would never be too large."""
_KEYS: Final[Mapping[str, Mapping[str, Any]]] = {
    "dingtalk": {"secret": _SECRET},
    "feishu": {"secret": _SECRET},
    "jira": {"project": "OPS"},
    "rocketchat": {"text": _LIST},
    "slack": {"text": _LIST},
    "telegram": {"chat_id": -5},
}


class WebhookService(Service):
    """A server that takes every message."""

    def answer(self, call: Call) -> Reply:
        self.arrive(call.path, [call.body.decode()], None)
        return as_text(200)


def services(now_s: Callable[[], float], **signed: Any) -> dict[str, Service]:
    """Return the service of each kind but mail. ``signed`` is for the robots."""
    return {
        **{kind: service(now_s) for kind, service in by_kind.SERVICES.items()},
        **{kind: service(now_s, secret=_SECRET, **signed) for kind, service in robots.SERVICES.items()},
        "jira": JiraService(now_s, lag_s=30),
        "webhook": WebhookService(now_s),
    }


def files(ports: Mapping[str, int], authority: object = "") -> tuple[str, str]:
    """Return ``alertmanager.yml`` and ``amfast.yml``. All kinds share one receiver, and so its flushes."""
    first: dict[str, Any] = {"name": "team"}
    extra: dict[str, Any] = {}
    for kind in KINDS:
        if kind in ROBOTS:
            keys = {"url": robots.robot_url(kind, server=f"http://127.0.0.1:{ports[kind]}")}
        else:
            keys = yaml.safe_load("{" + entry(kind, ports[kind], authority) + "}")
        (extra if kind in ROBOTS else first)[f"{kind}_configs"] = [keys | _KEYS.get(kind, {})]
    config = {"route": {"receiver": "team", "group_by": ["namespace"]}, "receivers": [first]}
    return json.dumps(config), json.dumps({"receivers": {"team": extra}})


def alerts() -> list[dict[str, Any]]:
    """Return 2,000 ordinary alerts of Kubernetes, as Prometheus posts them."""
    groups = [group for group, size in enumerate(SIZES) for _ in range(size)]
    return [_alert(f"shop{group:03}", f"checkout-7d9c6b-{number:05}") for number, group in enumerate(groups)]


def _alert(namespace: str, pod: str) -> dict[str, Any]:
    labels = {"alertname": "KubePodCrashLooping", "job": "kube-state-metrics", "severity": "warning"}
    annotations = {
        "description": f'Pod {namespace}/{pod} (app) is in waiting state (reason: "CrashLoopBackOff"). 容器崩溃 🔥',
        "runbook_url": "https://runbooks.example/kubernetes/kubepodcrashlooping",
        "summary": "Pod is crash looping.",
    }
    return {
        "labels": {**labels, "container": "app", "namespace": namespace, "pod": pod},
        "annotations": annotations,
        "generatorURL": "http://prometheus.example/graph?g0.expr=kube_pod_container_status_waiting_reason",
    }


def arrivals(texts: list[str]) -> Counter[int]:
    """Count the messages of each group."""
    return Counter(int(number) for text in texts for number in set(_GROUP.findall(text)))
