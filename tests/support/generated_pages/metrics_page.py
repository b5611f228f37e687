"""Generates ``docs/reference/metrics.md`` from the metrics of a node."""

import asyncio
import logging
import random
import re
import tempfile
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final

import yaml

from amfast.cli.flags import parse
from amfast.cluster.tls.counters import Counters
from amfast.daemon.app import App
from amfast.daemon.loop_clock import LoopClock
from amfast.model.metric import Family

_CONFIG: Final = "route: {receiver: none}\nreceivers: [{name: none}]\n"

_HEAD: Final = """# Metrics

`make docs` generates this page from the metrics of a node and the rules in `examples/monitoring`.

```sh
curl -s http://localhost:9093/metrics
```

The node has all metrics of Alertmanager 0.35.1 except `go_*` and `alertmanager_api_connect_*`, under the same names,
and more that begin with `amfast_`. So dashboards and rules for Alertmanager work unchanged. `?name[]=` chooses metrics
by name, and can be repeated.

The answer is text, or protobuf if the client prefers that, as Prometheus does to store native histograms. All
histograms except `alertmanager_http_response_size_bytes` are native ones too.

A scrape waits at most 0.3 s for the alerts to be counted. A busy node then shows its last count in
`alertmanager_alerts`, or no series before the first. `amfast_alerts_count_age_seconds` says how old the count is.

The `reason` of `alertmanager_notifications_failed_total` follows the service's answer: `authError`, `rateLimited`,
`clientError` or `serverError`. It is `contextCanceled` or `contextDeadlineExceeded` if the next flush or a
reload came before any answer. As in Alertmanager, only PagerDuty counts `requestError` (no answer), `fileReadError` and
`configError` (its key is unreadable or empty), and only PagerDuty and WeChat count `templateError`. Other kinds count
these failures as `other`. `encodingError` and `missingContext` stay 0.

Some labels exist only with a feature:

| `--enable-feature=` | label | on |
|---|---|---|
| `receiver-name-in-metrics` | `receiver_name` | `alertmanager_notification*` but `…_suppressed_total`; `…_lost_total` |
| `group-key-in-metrics` | `group_key` | `alertmanager_alerts` |
| `alert-names-in-metrics` | `alertname` | `alertmanager_alerts_limited_total` |
"""

_RULES: Final = """## Alerts about the node

[examples/monitoring](../../examples/monitoring/README.md) has these rules for Prometheus, and a dashboard for Grafana:

| alert | severity | what it says |
|---|---|---|"""

_SECTIONS: Final = (
    ("Alerts", ("alertmanager_alerts", "amfast_alerts")),
    ("Memory", ("amfast_memory", "amfast_flood", "amfast_flushes_waiting")),
    ("Groups", ("alertmanager_dispatcher", "amfast_flushes", "amfast_decisions")),
    (
        "Notifications",
        (
            "alertmanager_notification",
            "amfast_notifications",
            "amfast_notices",
            "amfast_destinations",
            "amfast_integration",
        ),
    ),
    ("Connections to receivers", ("net_conntrack",)),
    ("Silences", ("alertmanager_silences", "amfast_silences")),
    ("The notification log", ("alertmanager_nflog", "amfast_nflog")),
    ("The cluster", ("alertmanager_cluster", "alertmanager_peer", "alertmanager_oversize")),
    ("Shared alerts", ("amfast_shared_alerts",)),
    ("Gossip over TLS", ("alertmanager_tls",)),
    ("The history", ("amfast_history",)),
    ("The HTTP server", ("alertmanager_http", "amfast_http", "promhttp")),
    ("Recorded events", ("alertmanager_event",)),
    ("The configuration", ("alertmanager_", "amfast_config")),
    ("The process", ("process_", "amfast_log_")),
)
"""The beginnings of metric names for each section. A metric belongs to the first section that fits."""


def markdown() -> str:
    """The whole page."""
    with tempfile.TemporaryDirectory() as folder:
        families = asyncio.run(_families(Path(folder)))
    rules = Path(__file__).parents[3] / "examples" / "monitoring" / "rules.yml"
    return "\n".join((_HEAD, *_alerts(rules.read_text()), *_tables(families)))


async def _families(folder: Path) -> list[Family]:
    """The metrics of a node with all features switched on."""
    (folder / "alertmanager.yml").write_text(_CONFIG)
    flags = (
        f"--config.file={folder / 'alertmanager.yml'}",
        f"--storage.path={folder / 'data'}",
        "--web.listen-address=127.0.0.1:0",
        "--cluster.listen-address=127.0.0.1:0",
        "--enable-feature=event-recorder",
    )
    app = App(parse(flags), LoopClock(), random.SystemRandom())
    await app.start()
    try:
        return [*app.metrics_page.metrics(), *Counters().families()]
    finally:
        await app.stop()


def _alerts(rules: str) -> Iterator[str]:
    yield _RULES
    for group in yaml.safe_load(rules)["groups"]:
        for rule in group["rules"]:
            about = rule["annotations"]["summary"].replace("{{ $labels.instance }}", "A node")
            about = re.sub(r"{{ \$labels\.(\w+) }}", r"one \1", about.replace("{{ $value }}", "N"))
            yield f"| `{rule['alert']}` | {rule['labels']['severity']} | {about} |"
    yield ""


def _tables(families: Iterable[Family]) -> Iterator[str]:
    remaining = sorted(families, key=lambda family: family.name)
    for title, beginnings in _SECTIONS:
        yield f"## {title}\n\n| metric | type | labels | |\n|---|---|---|---|"
        for family in [family for family in remaining if family.name.startswith(beginnings)]:
            remaining.remove(family)
            labels = ", ".join(f"`{label}`" for label in family.labels)
            yield f"| `{family.name}` | {family.kind} | {labels} | {family.help} |".replace("|  |", "| |")
        yield ""
    if remaining:
        raise LookupError(
            f"these metrics belong to no section: {', '.join(family.name for family in remaining)}"
        )


if __name__ == "__main__":
    logging.disable()
    print(markdown(), end="")  # noqa: T201 - it is a command
