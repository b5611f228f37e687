"""A notification pipeline on virtual time, with an integration that a test controls."""

import asyncio
import logging
import random
from collections.abc import Callable
from copy import replace

from amfast._ext.alerts.table import ALL_MARKS
from amfast.dispatch.flush import DetachedGroup, Flush, finished
from amfast.model.alert import Alert
from amfast.model.flush_alerts import Alerts
from amfast.model.labels import Labels
from amfast.model.mutes_found import MutesFound
from amfast.model.notification import Notification, NotifyError
from amfast.model.pace import UNPACED
from amfast.model.span import Span
from amfast.mute.intervals import IntervalsByName
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.health.metrics import NotifyCounts
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.pipeline import Pipeline
from amfast.notify.queue.line import Ticket
from amfast.notify.queue.traffic import DEAD_AFTER, UNDER_WAY_MAX, UNDER_WAY_MIN
from amfast.notify.view.stages import Muters, build_stages
from tests.models.flush_alerts import PlainAlerts
from tests.support.virtual import VirtualClock

HOUR_NS = 3600 * 10**9


class MutedIf:
    """Mutes the alerts for whose labels and fingerprint a function says so."""

    has_acknowledgements = False

    def __init__(self, is_muted: Callable[[Labels, int], object]) -> None:
        self._is_muted = is_muted

    def may_mute(self, _alerts: Alerts) -> bool:
        return True

    def muted_at_once(self, alerts: Alerts, *_: object, **_options: bool) -> MutesFound:
        asked = alerts.marked(0, len(alerts), ALL_MARKS)
        return MutesFound(
            [position for position, key in asked if self._is_muted(alerts.labels_at(position), key)]
        )

    async def muted(self, alerts: Alerts, _now_ns: int, **_: bool) -> list[int]:
        return self.muted_at_once(alerts).positions

    async def muted_spans(self, _alerts: Alerts, _since_ns: int, _now_ns: int) -> dict[int, list[Span]]:
        return {}


class Renewing(DetachedGroup):
    """A group that has other alerts when it is asked again."""

    def __init__(self, clock: VirtualClock, later: tuple[Alert, ...] | None) -> None:
        super().__init__()
        self._clock, self._later = clock, later

    async def renew(self, flush: Flush, _alerts: Alerts) -> tuple[Flush, Alerts]:
        assert self._later is not None, "nobody has a reason to take the alerts anew"
        now_ns = self._clock.now_ns()
        return replace(flush, now_ns=now_ns, muted=(), muted_resolved=()), PlainAlerts(self._later, now_ns)


class FakeIntegration:
    """Records the notifications that it gets, and fails as often as the test asks."""

    kind = "webhook"

    def __init__(self, clock: VirtualClock, *, index: int = 0, send_resolved: bool = True) -> None:
        self.clock = clock
        self.index = index
        self.send_resolved = send_resolved
        self.sent: list[tuple[float, str, list[str]]] = []
        self.attempts: list[float] = []
        self.failures: list[NotifyError] = []

    async def notify(self, notification: Notification) -> None:
        now_s = self.clock.elapsed_s
        self.attempts.append(now_s)
        if self.failures:
            raise self.failures.pop(0)
        self.sent.append((now_s, notification.reason, [it.labels["i"] for it in notification.alerts]))


class SettlingEvent(asyncio.Event):
    """A cluster that has settled while the event is set."""

    @property
    def is_settled(self) -> bool:
        return self.is_set()

    async def wait_settled(self) -> None:
        await self.wait()


class PipelineNode:
    """The notifying half of a node: a log, a position, one receiver."""

    def __init__(self, clock: VirtualClock, *integrations: FakeIntegration, wait_s: float = 0.0) -> None:
        self.clock = clock
        self.counts = NotifyCounts()
        self.settled = SettlingEvent()
        self.settled.set()
        self.nflog = NotificationLog(clock=clock, retention_ns=120 * HOUR_NS)
        self.context = context = DeliveryContext(
            clock=clock,
            random=random.Random(1),
            log=logging.getLogger("test"),
            nflog=self.nflog,
            counts=self.counts,
            cluster_wait_s=lambda: wait_s,
            external_url="http://am:9093",
            cluster=self.settled,
        )
        self.muted: set[str] = set()
        self.inhibited: dict[int, str] = {}
        stages = build_stages(
            Muters(MutedIf(self._inhibiting), MutedIf(self._silencing), IntervalsByName(()))
        )
        self.pipeline: Pipeline = Pipeline(stages, integrations, context)

    def _inhibiting(self, labels: Labels, fingerprint: int) -> tuple[str, ...]:
        return ("source",) if self.inhibited.get(fingerprint) == labels["i"] else ()

    def _silencing(self, labels: Labels, _fingerprint: int) -> tuple[str, ...]:
        return ("id",) if labels["i"] in self.muted else ()

    async def flush(
        self,
        *alerts: Alert,
        timeout_s: float = 60.0,
        repeat_ns: int = HOUR_NS,
        later: tuple[Alert, ...] | None = (),
    ) -> None:
        """Flush these alerts; ``later`` are those of the group if it is asked again, and None forbids that."""
        flush = Flush(
            Renewing(self.clock, alerts if later == () else later),
            receiver="team",
            group_key="{}:{}",
            group_labels={},
            repeat_interval_ns=repeat_ns,
            now_ns=self.clock.now_ns(),
            deadline_us=self.clock.monotonic_us() + int(timeout_s * 1e6),
            next_us=self.clock.monotonic_us() + int(timeout_s * 1e6),
        )
        async with asyncio.timeout(timeout_s):
            await finished(await self.pipeline(flush, PlainAlerts(alerts, flush.now_ns)))

    def jam(self) -> None:
        """Have the first integration's destination be dead, with no room for a further attempt."""
        queue = self.context.outbox.queue(self.pipeline.deliveries[0].destination)
        for _ in range(UNDER_WAY_MIN):
            queue.begin_at_once(Ticket(UNPACED))
        for _ in range(DEAD_AFTER):
            queue.on_failed(NotifyError("down", retry=True), Ticket(UNPACED))
        self.context.outbox.traffic.under_way_us[:0] = [0] * (UNDER_WAY_MAX - UNDER_WAY_MIN)
        queue.under_way_us[-1] += 86_400_000_000  # No probe falls due within a test.

    def count(self, metric: str, *labels: str) -> float:
        for family in self.counts.metrics():
            if family.name == f"alertmanager_{metric}":
                return float(dict(family.samples).get(labels, 0.0))  # type: ignore[arg-type]
        raise KeyError(metric)
