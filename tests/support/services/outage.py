"""The alerts of a large outage, and what a message says about those that it leaves out."""

import re

from amfast.model.alert import Alert
from tests.support.alerts import alert

_POD = re.compile(r"checkout-7d9c6b-\d{5}")
_NOTE = re.compile(r"(\d+) of (\d+) alerts not shown")


def pods(count: int, words: str = "") -> list[Alert]:
    """Return ordinary alerts of Kubernetes, one for each pod. ``words`` is added to their descriptions."""
    return [pod(number, words) for number in range(count)]


def pod(number: int, words: str = "", **more: object) -> Alert:
    """Return the alert of one pod."""
    name = f"checkout-7d9c6b-{number:05}"
    annotations = {
        "description": f'Pod shop/{name} (app) is in waiting state (reason: "CrashLoopBackOff"). {words}',
        "runbook_url": "https://runbooks.example/kubernetes/kubepodcrashlooping",
        "summary": "Pod is crash looping.",
    }
    labels = {"container": "app", "job": "kube-state-metrics", "namespace": "shop", "severity": "warning"}
    return alert(annotations=annotations, alertname="KubePodCrashLooping", pod=name, **(labels | more))


def pods_shown(text: str) -> int:
    """Count the pods that a text names."""
    return len(set(_POD.findall(text)))


def pods_omitted(text: str) -> int:
    """Return how many alerts a text says that it leaves out."""
    return int(found[1]) if (found := _NOTE.search(text)) else 0
