"""Rehearses the coming flushes of a group, without notifying anybody.

The node's own pipeline decides, so there is no second set of rules that could come to another result. It gets copies of
everything that it would change, receivers that only record, and a clock that stands at the time of the flush.
"""

from __future__ import annotations

import logging
from collections.abc import Callable
from dataclasses import replace
from typing import Final, NamedTuple

from amfast._ext.alerts.snapshot import Snapshot
from amfast._ext.alerts.table import StoredAlert
from amfast.dispatch.group import ALERTS_A_SLICE, COMPARISONS_A_SLICE, Group
from amfast.events import Recording
from amfast.model.alert import make_alert
from amfast.model.flush import outcome_of
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import Integration, Notification
from amfast.mute.inhibition import Inhibitor
from amfast.mute.silences import Silences
from amfast.notify.attempts import Attempts
from amfast.notify.circuit_breaker import CircuitBreakers
from amfast.notify.delivery import Delivery
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.metrics import Counts
from amfast.notify.nflog import LogKey
from amfast.notify.pipeline import Pipeline
from amfast.notify.stages import ActiveIntervals, Inhibit, MuteIntervals, Settle, Silence, Stage, one_by_one
from amfast.runtime.clock import Clock, Timer
from amfast.runtime.tracing import Tracing

_UNHEARD: Final = logging.getLogger("amfast.rehearsal")
_UNHEARD.disabled = True


class Line(NamedTuple):
    """What an integration would be told. Alerts have the hashes by which the notification log names them."""

    reason: str
    firing: frozenset[int]
    resolved: frozenset[int]

    def tells(self, alert_hash: int) -> bool:
        """Whether the notification names this alert as firing, or as resolved."""
        return alert_hash in self.firing or alert_hash in self.resolved


class Mutes(NamedTuple):
    """Everything that can mute an alert."""

    silences: Silences
    inhibitor: Inhibitor


class ShiftedClock:
    """A clock that shows another time. Sleeping on it only lets other tasks run."""

    def __init__(self, clock: Clock, now_ns: int) -> None:
        self._clock = clock
        self._now_ns = now_ns
        self._monotonic_us = clock.monotonic_us() + (now_ns - clock.now_ns()) // 1000

    def now_ns(self) -> int:
        return self._now_ns

    def monotonic_us(self) -> int:
        return self._monotonic_us

    def move(self, now_ns: int) -> None:
        """Show a later time."""
        self._monotonic_us += (now_ns - self._now_ns) // 1000
        self._now_ns = now_ns

    def call_later(self, seconds: float, callback: Callable[[], object]) -> Timer:
        return self._clock.call_later(seconds, callback)

    async def sleep(self, _seconds: float) -> None:
        await self._clock.sleep(0)

    async def pause(self) -> None:
        await self.sleep(0)


class _Listener:
    """Stands for an integration, and keeps the notification that it gets."""

    def __init__(self, integration: Integration) -> None:
        self.kind = integration.kind
        self.index = integration.index
        self.send_resolved = integration.send_resolved
        self.heard: Line | None = None

    async def notify(self, notification: Notification) -> None:
        alerts = notification.alerts
        self.heard = Line(notification.reason, frozenset(alerts.firing), frozenset(alerts.resolved))


class DryRun:
    """Rehearses one flush of a group after the other.

    The alerts stay as they are, while silences and time intervals begin and end.
    """

    def __init__(self, group: Group, pipeline: Pipeline, mutes: Mutes, clock: Clock) -> None:
        self._group = group
        self._alerts: Alerts | None = None
        """The alerts of the group."""
        self._left: Alerts
        """The alerts that would be left in the group after the last flush."""
        self._cold_start = pipeline.cold_start
        self._restored = pipeline.deliveries[0].context.restored
        self.again_us: int | None = None
        """When the last flush wants to be repeated, before the next one is due."""
        self._has_looked = False
        self._hashes: frozenset[int] = frozenset()
        self.restored: frozenset[int] = frozenset()
        """Alerts that were read from disk at the start and have not been repeated since."""
        self.unsure: frozenset[int] = frozenset()
        """Alerts that may be inhibited by others that have not been repeated since the start."""
        self.unsure_until_us = 0
        """The time from which such alerts are notified in any case."""
        self._held: list[StoredAlert] = []
        """Keeps the alerts in memory, so that the table does not use their rows for others."""
        self._now_ns = clock.now_ns()
        self._clock = ShiftedClock(clock, self._now_ns)
        self._counts = Counts()
        self._listeners = [_Listener(one.integration) for one in pipeline.deliveries]
        self._keys = [key_of(group.key, group.members.receiver, one) for one in self._listeners]
        self._log = pipeline.deliveries[0].context.nflog.part(self._keys, self._clock)
        self._pipeline = Pipeline(
            stages=[
                stage for stage in map(self._stage(mutes), pipeline.stages) if not isinstance(stage, Settle)
            ],
            deliveries=self._deliveries(pipeline.deliveries[0].context),
            tracing=Tracing(),
            cold_start=None
            if pipeline.cold_start is None
            else replace(pipeline.cold_start, clock=self._clock),
        )

    def _deliveries(self, context: DeliveryContext) -> list[Delivery]:
        breakers = CircuitBreakers(self._clock)
        context = replace(
            context,
            clock=self._clock,
            log=_UNHEARD,
            nflog=self._log,
            counts=self._counts,
            cluster_wait_s=lambda: 0.0,
            breakers=breakers,
            tracing=Tracing(),
            recording=Recording(),
        )
        return [Delivery(listener, context, breakers.breaker(), Attempts()) for listener in self._listeners]

    def _stage(self, mutes: Mutes) -> Callable[[Stage], Stage]:
        """A copy of a stage that answers for the time of the flush, and neither counts nor reports anything."""
        silences, clock, counts = mutes.silences, self._clock, self._counts

        def stage_then(stage: Stage) -> Stage:
            match stage:
                case Inhibit():
                    return replace(stage, muting=one_by_one(mutes.inhibitor.inhibiting), counts=counts)
                case Silence():
                    return replace(
                        stage,
                        muting=one_by_one(
                            lambda labels, key: silences.active(
                                silences.matching(labels, key), clock.now_ns()
                            )
                        ),
                        counts=counts,
                    )
                case ActiveIntervals() | MuteIntervals():
                    return replace(stage, counts=counts)
            return stage

        return stage_then

    async def flush(
        self, at_ns: int, telling: Callable[[], Alerts | None] = lambda: None
    ) -> list[Line | None]:
        """What each integration would be told by a flush at a time, after the flushes before it; None for nothing.

        For a flush that is under way, ``telling`` gives its alerts, as others may have come to the group since.
        """
        await self._clock.sleep(0)
        self._clock.move(at_ns)
        for listener in self._listeners:
            listener.heard = None
        if self._alerts is None:
            self._alerts = self._left = await self._snapshot()
        self.again_us = None
        alerts = telling() or self._left
        flush = self._group.foresee(at_ns).replace(look_again=self._look_again)
        owed = await outcome_of(self._pipeline(flush, alerts))
        left = self._left
        if (
            gone := frozenset(alerts.resolved).intersection(left.resolved) - owed
        ):  # as the group would remove them
            self._left = left.without([at for at, one in enumerate(left.hashes) if one in gone])
        return [listener.heard for listener in self._listeners]

    def _look_again(self, time_us: int) -> None:
        self.again_us = time_us

    async def look(self) -> None:
        """Look for alerts that were not repeated since the start. Call this after the first flush."""
        pauses, cold_start = self._restored.pauses, self._cold_start
        if self._alerts is None or self._has_looked:
            return
        self._has_looked = True
        self._hashes = frozenset(self._alerts.hashes)
        if pauses:
            self.restored = self._hashes.difference(self._alerts.heard(pauses[-1][1], ()).hashes)
        if cold_start is not None and not cold_start.is_over:
            self.unsure = await cold_start.among(self._alerts)
            self.unsure_until_us = cold_start.until_us

    def has(self, alert_hash: int) -> bool:
        """Whether an alert is in the group."""
        return alert_hash in self._hashes

    def ages_ns(self) -> list[int]:
        """How long before the last flush each integration was last told anything, as far as the log knows."""
        log, now_ns = (
            self._log.part(self._keys, self._clock),
            self._clock.now_ns(),
        )  # a copy, as stages change the notes of an entry
        known = ((key, log.query(key)) for key in self._keys)
        return [log.age_ns(key, entry, now_ns) for key, entry in known if entry is not None]

    async def _snapshot(self) -> Alerts:
        """The alerts of the group at this moment."""
        members = self._group.members
        while not members.sort(COMPARISONS_A_SLICE):
            await self._clock.sleep(0)
        self._held = members.stored()
        snapshot = Snapshot(members, self._now_ns, make_alert)
        while not snapshot.look(ALERTS_A_SLICE, closely=True):
            await self._clock.sleep(0)
        return snapshot.told()


def key_of(group_key: str, receiver: str, integration: Integration) -> LogKey:
    """The key of a group and an integration in the notification log."""
    return LogKey(group_key.encode(), receiver, integration.kind, integration.index)
