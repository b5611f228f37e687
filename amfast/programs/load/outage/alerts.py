"""The alerts and silences of an outage. The number of an alert decides its labels, its group and what mutes it.

This is arithmetic, and uses none of the code with which a node matches and routes, so that it can judge a node.
"""

from abc import ABC, abstractmethod
from collections.abc import Hashable, Sequence
from dataclasses import dataclass
from typing import Any, Final, cast

from amfast.programs.load.outage.scenario import GROUP_BY

GENERATOR_URL: Final = "http://prometheus.example.com:9090/graph?g0.expr=kube_pod_ready+%3D%3D+0&g0.tab=1"
_ESCAPED_URL: Final = GENERATOR_URL.replace("&", "\\u0026")
_NAMES, _NAMESPACES, _CLUSTERS = 31, 29, 7
_SEVERITIES: Final = ("critical", "warning", "info")
_TEAMS: Final = ("db", "infra", "web", "mobile")
_SILENCED_EVERY: Final = 97
_FAMILIES: Final = _NAMES * _NAMESPACES
_SOURCE_EVERY: Final = len(_SEVERITIES) * _CLUSTERS
_FIRST_SOURCE: Final = _SOURCE_EVERY * pow(_SOURCE_EVERY, -1, _FAMILIES)
"""The first source in family 1."""


def family_of(number: int) -> int:
    """Alerts of a family have the same ``alertname`` and ``namespace``. Only they can inhibit one another."""
    return number % _FAMILIES


def group_of(number: int) -> int:
    """A family has two groups, one for each route."""
    takes_child_route = _SEVERITIES[number % 3] == "critical" and _TEAMS[number % 4] in ("db", "infra")
    return 2 * family_of(number) + takes_child_route


def annotations_of(number: int) -> dict[str, str]:
    pod = f"Pod checkout-{number:06d}"
    return {
        "description": f"{pod} has not been ready for more than 10 minutes (value {number % 97}.{number % 10})",
        "runbook_url": f"https://runbooks.example.com/Alert{number % _NAMES}",
        "summary": f"{pod} is not ready",
    }


def silenced(silences: int) -> range:
    """The alerts that so many silences mute."""
    return range(0, silences * _SILENCED_EVERY, _SILENCED_EVERY)


class NumberedAlerts(ABC):
    """The numbered alerts of a run, and what a correct node does with them. ``alerts`` is how many there are."""

    groups_max = 1
    """No alert is in more groups."""

    @property
    @abstractmethod
    def title(self) -> str:
        """The comment of the silences, and the name of the alert that tries the way to the receiver."""

    @abstractmethod
    def labels(self, number: int) -> dict[str, str]: ...

    @abstractmethod
    def annotations(self, number: int) -> dict[str, str]: ...

    @abstractmethod
    def number(self, labels: dict[str, str]) -> int | None:
        """The number of the alert with these labels, or None if it is not of this run. Raises ValueError."""

    @abstractmethod
    def name(self, number: int) -> str:
        """What a report calls an alert."""

    @abstractmethod
    def json(self, number: int, starts_at: str, ends_at: str) -> bytes:
        """An alert as Prometheus writes it."""

    @abstractmethod
    def groups(self, number: int) -> Sequence[Hashable]:
        """The groups that must notify the tool of an alert."""

    @abstractmethod
    def places(self, number: int, message: dict[str, Any]) -> list[int]:
        """The indexes of those of its groups that a webhook's message can be from."""

    @abstractmethod
    def members(self, group: Hashable, alerts: int) -> Sequence[int]: ...

    @abstractmethod
    def sources(self, number: int, alerts: int) -> Sequence[int]:
        """The alerts that inhibit this one, in the order in which they begin."""

    @abstractmethod
    def silence_matcher(self, number: int) -> tuple[str, str]:
        """A label and a regular expression that only this alert fulfils."""

    def silence(self, number: int, starts_at: str, ends_at: str) -> dict[str, Any]:
        """The silence that mutes an alert."""
        name, expression = self.silence_matcher(number)
        return {
            "matchers": [{"name": name, "value": expression, "isRegex": True}],
            "startsAt": starts_at,
            "endsAt": ends_at,
            "createdBy": "amfast-load",
            "comment": self.title,
        }


@dataclass(frozen=True, slots=True)
class OutageAlerts(NumberedAlerts):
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
        _, mark, rest = labels.get("pod", "").partition(f"-{self.mark}-")
        return int(rest.partition("-")[0]) if mark else None

    def json(self, number: int, starts_at: str, ends_at: str) -> bytes:
        """None of its texts needs an escape."""
        notes = '","'.join(map('":"'.join, annotations_of(number).items()))
        labels = '","'.join(map('":"'.join, self.labels(number).items()))
        return (
            f'{{"annotations":{{"{notes}"}},'
            f'"endsAt":"{ends_at}","startsAt":"{starts_at}","generatorURL":"{_ESCAPED_URL}",'
            f'"labels":{{"{labels}"}}}}'
        ).encode()

    def annotations(self, number: int) -> dict[str, str]:
        return annotations_of(number)

    def name(self, number: int) -> str:
        return self.labels(number)["pod"]

    def groups(self, number: int) -> tuple[int]:
        return (group_of(number),)

    def places(self, number: int, message: dict[str, Any]) -> list[int]:
        labels = self.labels(number)
        return [0] if message["groupLabels"] == {name: labels[name] for name in GROUP_BY} else []

    def members(self, group: Hashable, alerts: int) -> list[int]:
        family = range(cast("int", group) // 2, alerts, _FAMILIES)
        return [relative for relative in family if group_of(relative) == group]

    def sources(self, number: int, alerts: int) -> Sequence[int]:
        """The critical alerts of ``eu-0`` inhibit those of their family with the severity ``info``."""
        if _SEVERITIES[number % 3] != "info":
            return ()
        period = _SOURCE_EVERY * _FAMILIES
        return range(family_of(number) * _FIRST_SOURCE % period, alerts, period)

    def silence_matcher(self, number: int) -> tuple[str, str]:
        return "pod", f"checkout-{self.mark}-{number:06d}-.*"

    @property
    def title(self) -> str:
        return f"LoadTest_{self.mark}"
