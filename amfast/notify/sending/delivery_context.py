"""The parts of the node that all deliveries share."""

import logging
import random
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Protocol

from amfast.dispatch.flush import Flush
from amfast.events import Recording
from amfast.model.labels import Labels
from amfast.notify.decision.case import NodeFacts
from amfast.notify.health.metrics import NotifyCounts
from amfast.notify.health.outage_changes import end_outage_by_entry
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.queue.queues import Queues
from amfast.notify.sending.outbox import Outbox
from amfast.notify.sending.storm import Storms
from amfast.notify.trust.cold_start import ColdStart
from amfast.notify.trust.report_gaps import ReportGaps
from amfast.notify.trust.restored_alerts import NOTHING_RESTORED, RestoredAlerts
from amfast.runtime.clock import Clock
from amfast.runtime.settling import SettlingCluster
from amfast.runtime.tracing import CurrentTracer

ReleaseEnded = Callable[[Iterable[tuple[Labels, Sequence[str]]]], Awaitable[bool]]
"""See :meth:`amfast.oncall.episode_ends.EpisodeEnds.check_alerts`."""
Episodes = Mapping[int, tuple[Labels, int]]
"""By their hashes, the labels of some alerts and when their episodes began."""


class NotifiedElsewhere(Protocol):
    """Knows what the receivers of other routes were notified of (``daemon/heard_alerts.py``)."""

    async def unpaged(self, alerts: Episodes, /) -> set[int]: ...

    async def handed_over(self, alerts: Episodes, change_ns: int, /) -> set[int]: ...


@dataclass(frozen=True, slots=True)
class DeliveryContext:
    """What a delivery needs of the node; one value for all deliveries."""

    clock: Clock
    random: random.Random
    log: logging.Logger
    nflog: NotificationLog
    counts: NotifyCounts
    cluster_wait_s: Callable[[], float]
    """This node's position among the peers times the peer timeout."""
    external_url: str
    cluster: SettlingCluster | None = None
    """Flushes wait until this has settled. It is None if clustering is off."""
    last_peer_wait_s: Callable[[], float] = lambda: 0.0
    """The peer wait of the last node of the cluster."""
    can_escalate: Callable[[Labels], bool] = lambda _labels: False
    """Whether a route takes an alert to a receiver with a ``min_age``."""
    is_on_call: Callable[[Labels], bool] = lambda _labels: False
    """Whether an alert can escalate, or somebody has acknowledged it in an earlier episode."""
    notified_elsewhere: NotifiedElsewhere | None = None
    release_ended: ReleaseEnded | None = None
    """This is None in a dry run, which must change no acknowledgement."""
    on_stopped: Callable[[Flush, Mapping[int, Labels]], None] | None = None
    """Is called with the alerts, by hash, whose notification was pending, and which the stages now drop."""
    on_kept_open: Callable[[frozenset[int]], None] | None = None
    """Is called with the hashes of the resolutions that wait because their group may still fire."""
    tracing: CurrentTracer = field(default_factory=CurrentTracer)
    recording: Recording = field(default_factory=Recording)
    restored: RestoredAlerts = NOTHING_RESTORED
    cold_start: ColdStart | None = None
    report_gaps: ReportGaps | None = None
    started_ns: int = 0
    """The wall time since which this process has received alerts; by default the present time."""
    removes_muted: bool = False
    """Whether the feature ``muted-alerts-in-nflog`` is enabled (``decision/muted_alerts.py``)."""
    outbox: Outbox = field(init=False)
    """Every context has its own, so that a dry run uses none of the node's queues."""
    storms: Storms = field(init=False)
    facts: NodeFacts = field(init=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "started_ns", self.started_ns or self.clock.now_ns())
        queues = Queues(self.clock, self.nflog, self.random, self.cluster_wait_s)
        object.__setattr__(self, "outbox", Outbox(self.clock, self.nflog, queues))
        object.__setattr__(self, "storms", Storms(self.clock, self.nflog, self.outbox, self.external_url))
        facts = NodeFacts(
            self.restored,
            self.started_ns,
            (lambda _alerts: False) if self.report_gaps is None else self.report_gaps.are_copies,
            self.nflog.is_of_go_member,
            self.nflog.is_of_peer,
            self.nflog.is_of_other_routes,
            self.nflog.record_of,
        )
        object.__setattr__(self, "facts", facts)
        self.nflog.peer_watchers.append(partial(end_outage_by_entry, self.nflog))
