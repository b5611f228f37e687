"""Nodes that share their notification log and notify mocks of services, on virtual time and without sockets."""

import json
import logging
import random
from collections.abc import Mapping
from typing import Any, Self
from urllib.parse import urlsplit

from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.config.load import loads
from amfast.config.types import Config
from amfast.daemon.coordinator import Coordinator, LastingParts
from amfast.events import Kept
from amfast.mute.intervals import IntervalsByName
from amfast.mute.silences import Silences
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.health.metrics import NotifyCounts
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.view.min_age import MinAge
from amfast.notify.view.stages import Inhibit, MuteIntervals
from amfast.read_side.queries.alert_queries import AlertQueries
from amfast.read_side.queries.mutes import Mutes
from amfast.receivers.mail.client import MailClient
from amfast.receivers.mail.pool import SmtpPool
from amfast.template import gotime
from amfast.template.loading import load_templates
from tests.support.alert_side import make_store
from tests.support.flushes import muters
from tests.support.services.base import Service, ServiceHttp
from tests.support.services.hook import Hook
from tests.support.states import marshalled
from tests.support.virtual import VirtualClock

LOG = logging.getLogger("test")
PEER_TIMEOUT_S = 15.0
GOSSIP_S = 0.3
LATENCY_S = 0.1
_DAYS_NS = 10**15
__all__ = ["Hook"]


class Member:
    """The alerts, groups and notification log of one process. It is also its own HTTP client."""

    def __init__(self, cluster: DeliveryCluster, position: int, logged: bytes = b"") -> None:
        clock = cluster.clock
        self._cluster = cluster
        self.position = position
        self.services = dict(cluster.services)
        """What this node reaches under each host name."""
        self.store = make_store(clock)
        silences = Silences(clock=clock, retention_ns=_DAYS_NS, new_id=lambda: "s", log=LOG)
        self.nflog = NotificationLog(clock=clock, retention_ns=_DAYS_NS)
        self.nflog.load(logged)
        self.nflog.sign_as(f"node{position}")
        self.nflog.on_change = lambda record: clock.call_later(GOSSIP_S, lambda: cluster.gossip(record))
        self.context = DeliveryContext(
            clock=clock,
            random=random.Random(f"{position} {len(logged)}" if logged else position),
            log=LOG,
            nflog=self.nflog,
            counts=NotifyCounts(),
            cluster_wait_s=lambda: self.position * PEER_TIMEOUT_S,
            last_peer_wait_s=lambda: (cluster.size - 1) * PEER_TIMEOUT_S,
            external_url="http://am:9093",
        )
        self.context.recording.to_history = cluster.history.append
        self.coordinator = Coordinator(
            LastingParts(
                clock=clock,
                load_config=cluster.load,
                load_templates=lambda config: load_templates(
                    config.templates, lambda: gotime.GoTime.of(clock.now_ns())
                ),
                store=self.store,
                queries=AlertQueries(self.store, Mutes(self.store.table, silences, clock), clock),
                stages=lambda config, inhibitor: [
                    stage(
                        muters(inhibitor, silences, clock)._replace(
                            intervals=IntervalsByName(config.intervals)
                        )
                    )
                    for stage in (Inhibit, MuteIntervals, MinAge)
                ],
                context=self.context,
                http=self,
                mail=cluster.mail,
                trace=_nothing,
                record=_nothing,
                log=LOG,
                not_before_us=0,
            )
        )

    def check(self, _config: object) -> None:
        """Accept all settings."""

    async def request(self, method: str, url: str, **more: Any) -> Answer:
        service = self.services[str(urlsplit(url).hostname)]
        if service in self._cluster.unreachable:
            raise HttpError("cannot connect: Connection refused")
        return await ServiceHttp(service, self._cluster.latency_s.get(service, LATENCY_S)).request(
            method, url, **more
        )

    def post(self, *labels: Mapping[str, str], is_resolved: bool = False) -> None:
        """Post alerts that fire for days, or that have ended."""
        ended = {"endsAt": "2000-01-01T00:00:01Z", "startsAt": "2000-01-01T00:00:00Z"} if is_resolved else {}
        self.store.post(json.dumps([{"labels": one, **ended} for one in labels]).encode(), _DAYS_NS)

    def metric(self, name: str) -> float:
        """The sum of all samples of a metric."""
        families = [*self.context.counts.metrics(), *self.coordinator.metrics()]
        return sum(value for family in families if family.name == name for _, value in family.samples)


class DeliveryCluster:
    """Runs the nodes within ``async with``. ``services`` are reached by their host names."""

    def __init__(
        self,
        clock: VirtualClock,
        config: str,
        services: Mapping[str, Service],
        nodes: int = 1,
        extra: str = "",
    ) -> None:
        self.clock = clock
        self.config, self.extra = config, extra
        self.services = services
        self.size = nodes
        self.latency_s: dict[Service, float] = {}
        self.unreachable: set[Service] = set()
        self.mail: MailClient = SmtpPool()
        self.history: list[Kept] = []
        self.nodes: list[Member] = []

    def load(self) -> Config:
        return loads(self.config, "am.yml", extra=self.extra or None)

    async def __aenter__(self) -> Self:
        self.nodes = [Member(self, position) for position in range(self.size)]
        for node in self.nodes:
            await node.coordinator.apply(self.load())
        return self

    async def __aexit__(self, *_error: object) -> None:
        for node in self.nodes:
            await node.coordinator.stop()

    async def restart(self, position: int) -> None:
        """Replace a process by one that has its notification log, and no alerts."""
        old = self.nodes[position]
        await old.coordinator.stop()
        new = self.nodes[position] = Member(self, position, marshalled(old.nflog))
        await new.coordinator.apply(self.load())

    def gossip(self, record: bytes) -> None:
        for node in self.nodes:
            node.nflog.merge(record)

    def post(self, *labels: Mapping[str, str], is_resolved: bool = False) -> None:
        """Post alerts to every node."""
        for node in self.nodes:
            node.post(*labels, is_resolved=is_resolved)


async def _nothing(_config: object) -> None:
    """Trace and record nothing."""
