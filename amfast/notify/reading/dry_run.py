"""Runs the coming flushes of a group without notifying anybody.

The node's own stages and pipeline decide, so there is no second set of rules that could come to another result. The
pipeline gets a copy of the notification log, integrations that only record, and a clock that stands at the flush.
"""

import logging
from collections.abc import Awaitable, Callable, Sequence
from collections.abc import Set as AbstractSet
from copy import replace
from typing import Final, NamedTuple

from amfast.dispatch.flush import TIMER_RESOLUTION_US, DetachedGroup
from amfast.dispatch.group import Group
from amfast.dispatch.snapshots import take_snapshot
from amfast.events import Recording
from amfast.model.flush_alerts import Alerts, only, without
from amfast.model.notification import Integration, Notification
from amfast.model.unconfirmed import ReportGap
from amfast.notify.escalation.ages import AGES
from amfast.notify.escalation.group import Escalation, escalation_of
from amfast.notify.health.metrics import NotifyCounts
from amfast.notify.log.log_keys import key_of_ages
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.pipeline import Pipeline
from amfast.notify.sending.delivery import DeliveryTarget
from amfast.notify.sending.delivery_context import DeliveryContext
from amfast.runtime.clock import Clock, Timer
from amfast.runtime.slices import in_steps
from amfast.runtime.tracing import CurrentTracer

NO_LOG: Final = logging.getLogger("amfast.dry_run")
NO_LOG.disabled = True
FLUSHES_FOR_ALL: Final = 4
"""For this many flushes, a dry run follows the mutes of all alerts of the group.

The end of another alert's mute makes a notification that has all alerts. But a group may have thousands of mutes.
"""
Choose = Callable[[Alerts, NotificationLog], Awaitable[Alerts]]
"""Gives the alerts on which a dry run works. It may drop the others from the dry run's copy of the log."""


class DryNotification(NamedTuple):
    """A notification that would be sent. Alerts are given by their hashes."""

    reason: str
    firing: frozenset[int]
    resolved: frozenset[int]
    known_firing: frozenset[int]
    """The alerts that the receiver already knows as firing, and that are no reason for the notification."""

    def has(self, alert_hash: int) -> bool:
        """Whether the notification has this alert, as firing or as resolved."""
        return alert_hash in self.firing or alert_hash in self.resolved


class DryFlush(NamedTuple):
    """The result of one flush of a dry run."""

    notifications: list[DryNotification | None]
    """What each integration would get."""
    flush_by_us: int | None
    """The monotonic time by which the pipeline asks for another flush."""
    next_change_ns: int | None
    """See :meth:`amfast.notify.pipeline.Pipeline.next_change_ns`."""


class Scope(NamedTuple):
    """How a flush that has begun already, or an extra flush, differs from a regular one."""

    only_for: frozenset[int] = frozenset()
    """See :attr:`amfast.dispatch.flush.Flush.only_for`."""
    alerts: Callable[[], Alerts | None] = lambda: None
    """Gives the alerts that are being delivered, as others may have joined the group since."""
    positions: Sequence[int] | None = None
    """The integrations that the flush has yet to reach; None for all. The others wait for the next flush."""


WHOLE: Final = Scope()


class ShiftedClock:
    """A clock that stands at another time. Sleeping on it only lets other tasks run."""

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
        await self._clock.pause()

    async def pause(self) -> None:
        await self._clock.pause()

    async def queue_up(self) -> None:
        await self._clock.queue_up()


class _DryIntegration:
    """Replaces an integration, and records the notification instead of sending it."""

    def __init__(self, integration: Integration) -> None:
        self.kind = integration.kind
        self.index = integration.index
        self.send_resolved = integration.send_resolved
        self._integration = integration
        self.notification: DryNotification | None = None

    def shown_text(self, notification: Notification) -> str:
        return self._integration.shown_text(notification)

    async def notify(self, notification: Notification) -> None:
        alerts = notification.alerts
        hashes = alerts.firing, alerts.resolved, notification.known_firing
        sent = DryNotification(notification.reason, *map(frozenset, hashes))
        if (page := self.notification) is not None:
            # The same flush resolves the ended alerts that it has just announced.
            sent = page._replace(resolved=page.resolved | sent.resolved)
        self.notification = sent


class DryRun:
    """Runs one flush of a group after the other. The alerts stay as they are, while silences and intervals change.

    ``alert_hash`` names the alert whose changes matter: after ``FLUSHES_FOR_ALL``, flushes that concern only other
    alerts may be skipped. Without it, those of all alerts matter. ``choose`` may leave out alerts that make no
    difference to the caller.
    """

    def __init__(
        self,
        group: Group,
        pipeline: Pipeline,
        clock: Clock,
        alert_hash: int | None,
        choose: Choose | None = None,
    ) -> None:
        context = pipeline.context
        self._group = group
        self._alert_hash = alert_hash
        self._flushes = 0
        self._choose = choose
        self.stage_state = group.stage_state
        self._context = context
        self._alerts: Alerts | None = None
        self._remaining: Alerts
        """The alerts that would be left in the group after the last flush."""
        self._hashes: frozenset[int] | None = None
        self.restored: frozenset[int] = frozenset()
        """The alerts that were read from disk at the start and have not been received since."""
        self.unconfirmed: dict[int, ReportGap] = {}
        """See :meth:`amfast.notify.trust.report_gaps.ReportGaps.find`."""
        self.awaiting_inhibitor: frozenset[int] = frozenset()
        """The alerts that are unconfirmed because their inhibiting alert may not have arrived since the start."""
        self.kept_open: set[int] = set()
        """The alerts whose resolution has waited in some flush, because their group may still fire."""
        self.held_until_us = 0
        """From this time on, the alerts in ``awaiting_inhibitor`` are notified in any case."""
        self._now_ns = clock.now_ns()
        self._clock = ShiftedClock(clock, self._now_ns)
        self._integrations = [_DryIntegration(delivery.integration) for delivery in pipeline.deliveries]
        deliveries = pipeline.all_deliveries
        keys = [delivery.key_of(group.key, group.rows.receiver) for delivery in deliveries]
        keys.append(AGES.entry_key(key_of_ages(group.key, group.rows.receiver)))
        dry_context = replace(
            context,
            clock=self._clock,
            log=NO_LOG,
            nflog=context.nflog.part(keys, self._clock),
            counts=NotifyCounts(),
            cluster_wait_s=lambda: 0.0,
            cluster=None,
            release_ended=None,
            on_stopped=None,
            on_kept_open=self.kept_open.update,
            tracing=CurrentTracer(),
            recording=Recording(),
            cold_start=context.cold_start and replace(context.cold_start, clock=self._clock),
        )
        stop_watching_peers(dry_context)
        self._real = pipeline
        self._pipeline = self._pipeline_for(range(len(self._integrations)), dry_context)

    def _pipeline_for(self, positions: Sequence[int], context: DeliveryContext) -> Pipeline:
        """A pipeline like the node's for some of its integrations."""
        real = self._real
        targets = [
            DeliveryTarget(
                self._integrations[position],
                resolve_while_muted=real.deliveries[position].role.resolves_while_muted,
            )
            for position in positions
        ]
        pipeline = Pipeline(real.muters, targets, context, real.min_age_ns)
        pipeline.extensions = real.extensions
        return pipeline

    async def flush(self, at_ns: int, scope: Scope = WHOLE) -> DryFlush:
        """Run a flush at a time, after the earlier ones."""
        await self._clock.pause()
        self._clock.move(at_ns)
        for integration in self._integrations:
            integration.notification = None
        if self._alerts is None:
            snapshot = await in_steps(take_snapshot(self._group.rows, self._now_ns), self._clock.pause)
            chosen: Alerts = snapshot.alerts()
            if self._choose is not None:
                chosen = await self._choose(chosen, self._pipeline.context.nflog)
            self._alerts = self._remaining = chosen
        alerts = scope.alerts() or self._remaining
        group = DetachedGroup(self.stage_state)
        at_us = self._clock.monotonic_us()
        # Wall times are converted to monotonic ones, so a regular time is met only roughly.
        is_extra_flush = (
            self._group.timer.due_after(at_us - TIMER_RESOLUTION_US) > at_us + TIMER_RESOLUTION_US
        )
        flush = replace(self._group.flush_at(at_ns, alerts, group, at_us), is_extra=is_extra_flush)
        if scope.only_for:
            # Which integrations skip the flush depends on the last regular one, which follows from these two times.
            regular_us = self._group.timer.due_after(at_us)
            flush = replace(flush, only_for=scope.only_for, began_us=at_us, next_us=regular_us)
        pipeline = self._pipeline
        if scope.positions is not None:
            pipeline = self._pipeline_for(scope.positions, pipeline.context)
        await pipeline(flush)
        await group.wait_idle()
        is_for_all = not scope.only_for and len(pipeline.deliveries) == len(self._integrations)
        if alerts is self._remaining:  # The alerts of a flush in progress are only a part of the group.
            self.stage_state = group.stage_state
        if is_for_all:
            self._forget_resolved(alerts, group.retained)
        watched = self._alerts
        self._flushes += 1
        escalation = escalation_of(group)
        if escalation.has_young and not escalation.has_begun and group.flush_by_us is not None:
            # The first escalation has asked for its own flush. Until then, others matter only if any mute changes.
            group.stage_state = {**group.stage_state, Escalation: escalation._replace(has_young=False)}
        elif self._alert_hash is not None and self._flushes > FLUSHES_FOR_ALL:
            watched = only(watched, {self._alert_hash})
        notifications = [integration.notification for integration in self._integrations]
        flush_by_us = group.flush_by_us
        next_change_ns = await pipeline.next_change_ns(flush, watched) if is_for_all else at_ns
        return DryFlush(notifications, flush_by_us, next_change_ns)

    def _forget_resolved(self, flushed: Alerts, pending: AbstractSet[int]) -> None:
        """Drop the resolved alerts of a flush, as its group would, unless their resolutions are still pending."""
        forgotten = frozenset(flushed.resolved).intersection(self._remaining.resolved) - pending
        if forgotten:
            self._remaining = without(self._remaining, forgotten)

    async def inspect(self) -> None:
        """Find the alerts that were not received since the start. Call this after the first flush."""
        cold_start = self._context.cold_start
        if self._alerts is None or self._hashes is not None:
            return
        self._hashes = frozenset(self._alerts.hashes)
        self.restored = frozenset(hashed for _, hashed, _, _ in self._context.restored.among(self._alerts))
        if self._context.report_gaps is not None:
            self.unconfirmed = await self._context.report_gaps.find(self._alerts, self._context.clock)
        if cold_start is not None and not cold_start.is_over:
            self.awaiting_inhibitor = await cold_start.awaiting_inhibitor(self._alerts)
            self.held_until_us = cold_start.until_us

    def has(self, alert_hash: int) -> bool:
        """Whether an alert is in the group."""
        return alert_hash in (self._hashes or ())


def stop_watching_peers(context: DeliveryContext) -> None:
    """End the cycle of references between a context's outbox and its copy of the log, which no peer writes to."""
    context.nflog.peer_watchers.clear()
    context.nflog.fact_watchers.clear()
