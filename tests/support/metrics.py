"""The metrics of a node to which everything has happened that they tell apart.

``python -m tests.support.metrics PROGRAM`` renews ``tests/vectors/metrics.json``, recorded with version 0.35.1.
"""

import json
import sys
import tempfile
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any, TypedDict

from tests.support.certificates import Authority, tls_file
from tests.support.reference import ReferenceAlertmanager
from tests.support.scrapes import families
from tests.support.sink import Sink
from tests.support.waiting import wait_until

FACTS = Path(__file__).parents[1] / "vectors" / "metrics.json"
FEATURES = {
    "plain": "event-recorder",
    "more labels": "event-recorder,receiver-name-in-metrics,group-key-in-metrics,alert-names-in-metrics",
}
_LEFT_OUT = ("go_", "alertmanager_api_connect_")
_TYPES = {0: "counter", 1: "gauge", 2: "summary", 4: "histogram"}

_CONFIG = """
route:
  receiver: r
  group_by: [alertname]
  group_wait: 100ms
  group_interval: 1s
  routes:
  - {receiver: dead, matchers: [alertname="Dead"]}
  - {receiver: r, matchers: [alertname="Muted"], mute_time_intervals: [always]}
  - {receiver: r, matchers: [alertname="Inactive"], active_time_intervals: [never]}
inhibit_rules:
- {source_matchers: [alertname="Source"], target_matchers: [alertname="Target"]}
time_intervals:
- {name: always, time_intervals: [{years: ['2000:2999']}]}
- {name: never, time_intervals: [{years: ['1999']}]}
receivers:
- name: r
  webhook_configs: [{url: 'URL'}]
- name: dead
  webhook_configs: [{url: 'http://127.0.0.1:1/'}]
- name: unused
  slack_configs: [{api_url: 'http://127.0.0.1:1/', channel: c}]
event_recorder:
  file_outputs: [{name: the archive, path: events.jsonl}]
  webhook_outputs: [{name: collector, url: 'URL/secret'}]
"""


SETTLED = (
    "alertmanager_alerts",
    "alertmanager_alerts_invalid_total",
    "alertmanager_alerts_limited_total",
    "alertmanager_alerts_per_alert_limit",
    "alertmanager_alerts_received_total",
    "alertmanager_cluster_enabled",
    "alertmanager_cluster_members",
    "alertmanager_dispatcher_aggregation_groups",
    "alertmanager_inhibition_rules",
    "alertmanager_integrations",
    "alertmanager_receivers",
    "alertmanager_silences",
)
"""Metrics whose values do not depend on when they are read."""


class Fact(TypedDict):
    """What is known of one family."""

    type: str
    labels: list[str]
    bounds: list[float]
    is_native: bool
    series: list[list[str]]
    values: list[float]
    """The values in the order of the series, for the metrics that are settled."""


def metrics_of(program: type[ReferenceAlertmanager], folder: Path, features: str) -> dict[str, Fact]:
    """All families but those of the language's runtime and of the Connect API, by name."""
    authority = Authority(folder)
    tls = tls_file(folder, "tls", trusted=authority.file, pair=authority.sign("node"))
    flags = [
        "--cluster.listen-address=127.0.0.1:0",
        "--cluster.advertise-address=127.0.0.1:9094",
        "--cluster.peer-name=node",
        f"--cluster.tls-config={tls}",
        "--alerts.per-alertname-limit=1",
        f"--enable-feature={features}",
    ]
    sink = Sink()
    try:
        node = program(folder, _CONFIG.replace("URL", sink.url("/hook")), more=flags)
        try:
            _happen(node)
            found = families(node.scrape())
            return {name: _fact(family) for name, family in found.items() if not name.startswith(_LEFT_OUT)}
        finally:
            node.kill()  # An orderly stop takes seconds here.
    finally:
        sink.close()


def _happen(node: ReferenceAlertmanager) -> None:
    ends = (datetime.now(UTC) + timedelta(hours=1)).isoformat()
    matcher = {"name": "alertname", "value": "Silenced", "isRegex": False, "isEqual": True}
    node.post_silence(
        {
            "matchers": [matcher],
            "startsAt": "2020-01-01T00:00:00Z",
            "endsAt": ends,
            "createdBy": "me",
            "comment": "c",
        }
    )
    names = ["Dead", "Muted", "Inactive", "Source", "Target", "Silenced", "Limited", "Limited"]
    node.post_alerts([{"labels": {"alertname": name, "i": str(i)}} for i, name in enumerate(names)])
    node.alerts()
    series = {"alertmanager_notifications_suppressed_total": 4, "alertmanager_events_recorded_total": 14}

    def has_all_series() -> bool:
        found = families(node.scrape())
        return all(name in found and len(found[name].metric) >= count for name, count in series.items())

    wait_until(has_all_series, f"series are missing of {series}")


def _fact(family: Any) -> Fact:
    def values(metric: Any) -> list[str]:
        return [label.value for label in sorted(metric.label, key=lambda label: label.name)]

    first = family.metric[0]
    found = sorted((values(metric), metric.gauge.value or metric.counter.value) for metric in family.metric)
    return {
        "type": _TYPES[family.type],
        "labels": sorted(label.name for label in first.label),
        "bounds": [bucket.bound for bucket in first.histogram.bucket],
        "is_native": first.histogram.zero_threshold > 0,
        "series": [] if family.name == "alertmanager_build_info" else [labels for labels, _ in found],
        "values": [value for _, value in found] if family.name in SETTLED else [],
    }


def _record(command: str) -> None:
    class Program(ReferenceAlertmanager):
        def command(self) -> list[str]:
            return [command]

    facts: dict[str, dict[str, Fact]] = {}
    for title, features in FEATURES.items():
        with tempfile.TemporaryDirectory() as folder:
            facts[title] = metrics_of(Program, Path(folder), features)
    plain = facts["plain"]
    facts["more labels"] = {
        name: fact for name, fact in facts["more labels"].items() if fact["labels"] != plain[name]["labels"]
    }
    parts = (
        f'"{title}": {{\n' + ",\n".join(f'"{name}": {json.dumps(fact)}' for name, fact in of.items()) + "\n}"
        for title, of in facts.items()
    )
    FACTS.write_text("{\n" + ",\n".join(parts) + "\n}\n")


if __name__ == "__main__":
    _record(sys.argv[1])
