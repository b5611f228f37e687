"""The alerts and silences of an outage. The number of an alert decides its labels, its group and what mutes it.

This is arithmetic, and uses none of the code with which a node matches and routes, so that it can judge a node.
"""

from dataclasses import dataclass
from typing import Any, Final

_NAMES, _NAMESPACES, _CLUSTERS = 31, 29, 7
_SEVERITIES: Final = ("critical", "warning", "info")
_TEAMS: Final = ("db", "infra", "web", "mobile")
_SILENCED_EVERY: Final = 97
_FAMILIES: Final = _NAMES * _NAMESPACES
_SOURCE_EVERY: Final = len(_SEVERITIES) * _CLUSTERS


def family_of(number: int) -> int:
    """Alerts of a family have the same ``alertname`` and ``namespace``. Only they can inhibit one another."""
    return number % _FAMILIES


def group_of(number: int) -> int:
    """A family has two groups, one for each route."""
    takes_child_route = _SEVERITIES[number % 3] == "critical" and _TEAMS[number % 4] in ("db", "infra")
    return 2 * family_of(number) + takes_child_route


def in_group_with(number: int, alerts: int) -> list[int]:
    family = range(family_of(number), alerts, _FAMILIES)
    return [relative for relative in family if group_of(relative) == group_of(number)]


def annotations_of(number: int) -> dict[str, str]:
    pod = f"Pod checkout-{number:06d}"
    return {
        "description": f"{pod} has not been ready for more than 10 minutes (value {number % 97}.{number % 10})",
        "runbook_url": f"https://runbooks.example.com/Alert{number % _NAMES}",
        "summary": f"{pod} is not ready",
    }


def sources(alerts: int) -> range:
    """The alerts that inhibit others: the critical ones of ``eu-0``."""
    return range(0, alerts, _SOURCE_EVERY)


def can_be_inhibited(number: int) -> bool:
    return _SEVERITIES[number % 3] == "info"


def silenced(silences: int) -> range:
    """The alerts that so many silences mute."""
    return range(0, silences * _SILENCED_EVERY, _SILENCED_EVERY)


@dataclass(frozen=True, slots=True)
class OutageAlerts:
    """The alerts of one run. Its ``mark`` is in their labels, so that no two runs share a group or a silence."""

    mark: str

    def labels(self, number: int) -> dict[str, str]:
        return {
            "alertname": f"Alert{number % _NAMES}",
            "cluster": f"eu-{number % _CLUSTERS}",
            "instance": f"host-{number % 2003:04d}:9100",
            "job": f"api-{number % 19}",
            "namespace": f"ns-{self.mark}-{number % _NAMESPACES}",
            "pod": f"checkout-{self.mark}-{number:06d}-x",
            "prometheus": "monitoring/k8s",
            "region": "eu-central-1",
            "severity": _SEVERITIES[number % 3],
            "team": _TEAMS[number % 4],
        }

    def number(self, labels: dict[str, str]) -> int | None:
        """The number of the alert with these labels, or None if it is not of this run. Raises ValueError."""
        _, mark, rest = labels.get("pod", "").partition(f"-{self.mark}-")
        return int(rest.partition("-")[0]) if mark else None

    def json(self, number: int, starts_at: str, ends_at: str) -> bytes:
        """An alert as Prometheus writes it. None of its texts needs an escape."""
        notes = '","'.join(map('":"'.join, annotations_of(number).items()))
        labels = '","'.join(map('":"'.join, self.labels(number).items()))
        return (
            f'{{"annotations":{{"{notes}"}},'
            f'"endsAt":"{ends_at}","startsAt":"{starts_at}","generatorURL":"http://prometheus.example.com:9090'
            f'/graph?g0.expr=kube_pod_ready+%3D%3D+0\\u0026g0.tab=1","labels":{{"{labels}"}}}}'
        ).encode()

    def silence(self, number: int, starts_at: str, ends_at: str) -> dict[str, Any]:
        """The silence that mutes an alert."""
        return {
            "matchers": [{"name": "pod", "value": f"checkout-{self.mark}-{number:06d}-.*", "isRegex": True}],
            "startsAt": starts_at,
            "endsAt": ends_at,
            "createdBy": "amfast-load",
            "comment": self.title,
        }

    @property
    def title(self) -> str:
        """The comment of the silences, and the name of the alert that tries the way to the receiver."""
        return f"LoadTest_{self.mark}"
