"""Two installations of any size for ``wide.py``. Nobody tunes amfast to the second, so it shows what carries over."""

import json
from collections.abc import Callable
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Any

from amfast.programs.load.shape import AlertShape

type Json = dict[str, Any]

ALERTS_PER_TEAM = 10
_PROMETHEUS = AlertShape()
_TIMERS = {"group_wait": "1s", "group_interval": "1h", "repeat_interval": "4h"}
"""Each group is notified once, before anything is timed."""
_ENGLISH = (
    "the error rate of api-gateway in eu-west is above 5% for 10 minutes, and requests don't finish in time"
)
_FOREIGN = (
    "Größe der Warteschlange überschritten: очередь растёт, 磁盘空间不足 🔥 «l'écriture échoue» <b>&</b>\nΣΦΛ"
)


@dataclass(frozen=True, slots=True)
class Shape:
    """Every alert has the labels ``team`` and ``instance``, and each team a receiver of its name."""

    config: Callable[[int, str], Json]
    """For so many teams, whose receivers all send to one URL."""
    alert: Callable[[int, int], Json]
    """The labels and annotations of the alert with a number, among so many teams."""
    silence: Callable[[int], Json]
    filters: tuple[str, ...]
    """Matchers that select a part of the alerts."""
    words: str
    """What the texts for template functions are made of."""

    def text(self, number: int, length: int) -> str:
        """No two are the same."""
        return f"{number} {(self.words + ' ') * (length // len(self.words) + 2)}"[:length]


def time_in(**span: float) -> str:
    return (datetime.now(UTC) + timedelta(**span)).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def posted(alerts: list[Json], minutes: int = 4) -> bytes:
    """The body in which Prometheus sends firing alerts, which end in so many minutes."""
    rest = {
        "startsAt": time_in(minutes=-1),
        "endsAt": time_in(minutes=minutes),
        "generatorURL": "http://prometheus.example:9090/graph?g0.expr=up+%3D%3D+0&g0.tab=1",
    }
    return json.dumps([alert | rest for alert in alerts], ensure_ascii=False, separators=(",", ":")).encode()


def _matcher(name: str, value: str, *, is_regex: bool = False, is_equal: bool = True) -> Json:
    return {"name": name, "value": value, "isRegex": is_regex, "isEqual": is_equal}


def _flat_config(teams: int, url: str) -> Json:
    names = [f"team-{team}" for team in range(teams)]
    routes = [{"matchers": [f"team={name}"], "receiver": name} for name in names]
    return {
        "route": {"receiver": names[0], "group_by": ["team"], **_TIMERS, "routes": routes},
        "receivers": [
            {"name": name, "slack_configs": [{"api_url": url + name, "title": name + " {{ .Status }}"}]}
            for name in names
        ],
    }


def _flat_alert(number: int, teams: int) -> Json:
    own = {"team": f"team-{number % teams}", "instance": f"host-{number}"}
    return {"labels": _PROMETHEUS.labels_of(number) | own, "annotations": _PROMETHEUS.annotations_of(number)}


def _flat_silence(number: int) -> Json:
    """Every third alert is silenced."""
    return {
        "matchers": [
            _matcher("instance", f"host-{number * 3 + 2}"),
            _matcher("job", "service-.*|web", is_regex=True),
        ],
        "startsAt": time_in(),
        "endsAt": time_in(hours=2),
        "createdBy": "deploy",
        "comment": f"rollout {number}",
    }


def _deep_config(teams: int, url: str) -> Json:
    def of_team(team: int) -> Json:
        at_night = {"matchers": ["severity!=page"], "mute_time_intervals": ["nights"]}
        by_zone = {"matchers": ['zone=~"(eu|ap)-[a-z]+-[12]"'], "routes": [at_night]}
        by_tier = {"matchers": ['tier!~"test|dev.*"'], "routes": [by_zone]}
        return {"matchers": [f'team=~"(?i)TEAM-0*{team}"'], "receiver": f"team-{team}", "routes": [by_tier]}

    def receiver(team: int) -> Json:
        text = "{{ range .Alerts }}{{ .Annotations.summary | title }} ({{ .Labels.zone }})\n{{ end }}"
        return {
            "name": f"team-{team}",
            "webhook_configs": [{"url": url, "max_alerts": 5}],
            "opsgenie_configs": [{"api_url": url, "api_key": f"key-{team}", "description": text}],
        }

    audit = {"matchers": ['severity=~"page|ticket"'], "group_by": ["severity"], "continue": True}
    departments = [
        {"matchers": [f'team=~".*{digit}"'], "routes": [of_team(team) for team in range(digit, teams, 10)]}
        for digit in range(min(teams, 10))
    ]
    nights = [{"times": [{"start_time": "01:00", "end_time": "01:05"}], "weekdays": ["saturday", "sunday"]}]
    return {
        "route": {"receiver": "team-0", "group_by": ["team"], **_TIMERS, "routes": [audit, *departments]},
        "time_intervals": [{"name": "nights", "time_intervals": nights}],
        "inhibit_rules": [
            {
                "source_matchers": ["severity=page", f'alertname=~"Störung{rule}.*"'],
                "target_matchers": ["severity=info"],
                "equal": ["team", "zone"],
            }
            for rule in range(10)
        ],
        "receivers": [receiver(team) for team in range(teams)],
    }


def _deep_alert(number: int, teams: int) -> Json:
    labels = {
        "alertname": f"Störung{number % 17}",
        "team": f"team-{number % teams}",
        "instance": f"host-{number}",
        "severity": ("page", "ticket", "info", "info", "info", "ticket", "ticket")[number % 7],
        "zone": f"{('eu', 'us', 'ap')[number % 3]}-central-{number % 4}",
        "tier": ("live", "live", "live", "test", "dev-2")[number % 5],
        **{f"label_app_kubernetes_io_{index}": f"wert-{number % (index + 2)}" for index in range(24)},
    }
    annotations = {"summary": f"{number}: {_FOREIGN}", "description": f"{_FOREIGN} {number}. " * 12}
    return {"labels": labels, "annotations": annotations}


def _deep_silence(number: int) -> Json:
    """Some have only expressions, some negate, and a quarter begin tomorrow."""
    matchers = (
        [_matcher("instance", f"host-{number}7[0-9]?", is_regex=True)],
        [_matcher("instance", f"host-{number * 5 + 4}"), _matcher("tier", "test", is_equal=False)],
        [
            _matcher("instance", f"(?i).*ST-{number}9", is_regex=True),
            _matcher("zone", "us-.+", is_regex=True, is_equal=False),
            _matcher("alertname", f"Störung{number % 17}"),
        ],
    )[number % 3]
    return {
        "matchers": matchers,
        "startsAt": time_in(days=number % 4 == 3),
        "endsAt": time_in(days=2, minutes=number),
        "createdBy": "Zoë Müller",
        "comment": f"{_FOREIGN} {number} " * 3,
    }


SHAPES = {
    "flat": Shape(
        _flat_config, _flat_alert, _flat_silence, ("severity=critical", "cluster=~eu-[12]"), _ENGLISH
    ),
    "deep": Shape(_deep_config, _deep_alert, _deep_silence, ("tier!=live", "zone=~.*-[13]"), _FOREIGN),
}
