"""A coordinator with the parts that it configures, on virtual time."""

import json
import logging
import random
from pathlib import Path
from typing import Any

from amfast.client.http import Answer
from amfast.config.load import loads
from amfast.config.types import Config
from amfast.daemon.coordinator import Coordinator, LastingParts
from amfast.mute.silences import Silences
from amfast.notify.health.metrics import NotifyCounts
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.sending.delivery_context import DeliveryContext
from amfast.read_side.queries.alert_queries import AlertQueries
from amfast.read_side.queries.mutes import Mutes
from amfast.receivers.mail.pool import SmtpPool
from amfast.template import gotime
from amfast.template.loading import load_templates
from amfast.web.ports import AlertFilter
from tests.support.alert_side import make_store
from tests.support.flushes import muters
from tests.support.virtual import VirtualClock

ROUTE = """
route: {receiver: r, group_by: ['...'], group_wait: 5s, group_interval: 10s}
receivers: [{name: r}]
"""


class Sink:
    """An HTTP client that accepts everything that is posted."""

    def __init__(self) -> None:
        self.posts: list[tuple[str, str]] = []

    def check(self, _config: object) -> None:
        """Accept all settings."""

    async def request(self, _method: str, url: str, *, body: bytes, **_: object) -> Answer:
        self.posts.append((url, body.decode().strip()))
        return Answer(200, b"", {})

    def taken(self) -> list[tuple[str, str]]:
        taken, self.posts = self.posts, []
        return taken


class CoordinatedNode:
    """The parts that a reload replaces, around a store that stays."""

    def __init__(self, clock: VirtualClock, folder: Path = Path(), http: Sink | None = None) -> None:
        self.text = ROUTE
        self.folder = folder
        self.http = http or Sink()
        self.counts = NotifyCounts()
        log = logging.getLogger("test")
        self.store = make_store(clock)
        silences = Silences(clock=clock, retention_ns=10**15, new_id=lambda: "s", log=log)
        self.queries = AlertQueries(self.store, Mutes(self.store.table, silences, clock), clock)
        context = DeliveryContext(
            clock=clock,
            random=random.Random(1),
            log=log,
            nflog=NotificationLog(clock=clock, retention_ns=10**15),
            counts=self.counts,
            cluster_wait_s=lambda: 0.0,
            external_url="http://am:9093",
        )
        self.running = Coordinator(
            LastingParts(
                clock=clock,
                load_config=self._load,
                load_templates=lambda config: load_templates(config.templates, lambda: gotime.ZERO),
                store=self.store,
                queries=self.queries,
                muters=lambda _config, inhibitor: muters(inhibitor, silences, clock),
                context=context,
                http=self.http,
                mail=SmtpPool(),
                trace=self._trace,
                record=self._trace,
                log=log,
                not_before_us=0,
            )
        )

    async def _trace(self, _config: object) -> None:
        """Trace nothing."""

    def _load(self) -> Config:
        return loads(self.text, str(self.folder / "am.yml"), {"webhook"})

    async def reload(self, text: str) -> None:
        self.text = text
        await self.running.reload()

    def inhibited(self) -> dict[str, tuple[str, ...]]:
        """What inhibits each alert that is inhibited, by its severity."""
        return inhibited_in(json.loads(b"".join(self.queries.alerts(AlertFilter()))))

    def in_groups(self) -> list[str]:
        groups = json.loads(b"".join(self.queries.groups(AlertFilter())))
        return sorted(severity for group in groups for severity in inhibited_in(group["alerts"]))

    def value(self, name: str, *labels: str) -> float:
        parts = (self.running, self.queries, self.counts)
        families = {family.name: family for part in parts for family in part.metrics()}
        return float(dict(families[f"alertmanager_{name}"].samples).get(labels, 0.0))  # type: ignore[arg-type]


def inhibited_in(alerts: list[dict[str, Any]]) -> dict[str, tuple[str, ...]]:
    return {
        shown["labels"]["s"]: tuple(shown["status"]["inhibitedBy"])
        for shown in alerts
        if shown["status"]["inhibitedBy"]
    }
