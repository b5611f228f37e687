"""Sends the resolution of a former group (``former_groups.py``), through the stages and rules of any other flush."""

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from copy import replace
from typing import Final

from amfast._ext.alerts.grouping import GroupRows
from amfast._ext.alerts.table import StoredAlert
from amfast.alerts.store import AlertStore
from amfast.config.types import DEFAULT_GROUP_INTERVAL_NS, DEFAULT_REPEAT_INTERVAL_NS
from amfast.dispatch.flush import DetachedGroup, Flush, RenderLabels
from amfast.dispatch.snapshots import RouteSnapshots
from amfast.events import GroupInfo
from amfast.model.flush_alerts import Alerts
from amfast.model.labels import Labels
from amfast.model.notification import Integration, Notification
from amfast.notify.log.log_keys import Key
from amfast.notify.log.record import NO_HASHES, Hashes
from amfast.notify.pipeline import Pipeline
from amfast.notify.reading.peer_notifications import group_labels_in
from amfast.notify.sending.delivery import Delivery, DeliveryTarget
from amfast.notify.sending.delivery_context import DeliveryContext
from amfast.notify.stages.stage import Muters
from amfast.runtime.clock import Clock
from amfast.runtime.slices import in_steps

_INTERVAL_US: Final = DEFAULT_GROUP_INTERVAL_NS // 1000
"""A former group has no route. Its flush may take this long, and one that was refused is made again after as long."""
_HELD_US: Final = 30_000_000
"""While a mute or a doubt holds the resolution back, the group is flushed this often."""


class FormerGroup(DetachedGroup):
    """The alerts of one record. The group holds them, so that those which end stay in the store and in its file."""

    def __init__(
        self, key: Key, told: Hashes, alerts: Sequence[StoredAlert], store: AlertStore, clock: Clock
    ) -> None:
        super().__init__()
        self.key = key
        self.told = told
        self.rows = GroupRows(store.places, key[1], lambda _rows: b"")
        for stored in alerts:
            self.rows.hold(stored)
        self.is_complete = True
        """Whether the node has all alerts in ``told``, or takes the others for ended."""
        self.is_flushing = self.was_refused = False
        self.kept_until_ns = 0
        self._arrivals = store.arrivals
        self._clock = clock
        self._firing: StoredAlert | None = None
        """The alert that was last seen to fire, which mostly spares a look at the others."""
        self._due_us = 0
        self._flushes = 1  # The first flush of a group would take over the debts of others.

    def halt(self) -> None:
        """Send nothing more, but go on holding the alerts."""
        self.is_halted = True
        for consumer in self.consumers:
            consumer.suspend()

    def let_go(self) -> None:
        self.halt()
        self.consumers = ()  # They refer to the group, and hold its alerts through their snapshots.
        self.rows.close()

    def is_due(self) -> bool:
        now_ns = self._clock.now_ns()
        if self._firing is None or self._firing.ends_at_ns <= now_ns:
            self._firing = next((each for each in self.rows.stored() if each.ends_at_ns > now_ns), None)
        return self._firing is None and self.is_complete and self._clock.monotonic_us() >= self._due_us

    async def flush(
        self, pipeline: Pipeline, receiver: str, route_labels: Labels, aggregation: str, render: RenderLabels
    ) -> None:
        """Flush the group to the one integration of a pipeline, which belongs to ``receiver``."""
        nflog, now_us = pipeline.context.nflog, self._clock.monotonic_us()
        record = nflog.record_of(self.key)
        # What has waited was taken over by the new groups. An attempt without an answer may have opened the incident.
        nflog.keep(self.key, replace(record, undelivered=NO_HASHES).with_pending(record.maybe_fired))
        group_key = self.key[0].decode(errors="replace")
        labels = group_labels_in(group_key)
        self._flushes += 1
        flush = Flush(
            self,
            await self._alerts(),
            receiver,
            group_key,
            labels,
            DEFAULT_REPEAT_INTERVAL_NS,
            self._clock.now_ns(),
            now_us + _INTERVAL_US,
            began_us=now_us,
            number=self._flushes,
            group_info=GroupInfo(group_key, labels, receiver, name=(group_key, ())),
            interval_us=_INTERVAL_US,
            route_labels=route_labels,
            aggregation=aggregation,
        )
        try:
            if route_labels and flush.alerts:
                rendered, _ = await in_steps(render(flush), self._clock.pause)
                flush = replace(flush, route_labels=rendered)
            # If the service is down for longer, the next flush finds the reconciler still retrying.
            with suppress(TimeoutError):
                async with asyncio.timeout(_INTERVAL_US / 1e6):
                    await pipeline(flush)
                    await self.wait_idle()
                self.was_refused = bool(self.consumers)
                self._due_us = (
                    now_us + _INTERVAL_US if self.was_refused else self._clock.monotonic_us() + _HELD_US
                )
        finally:
            self.is_flushing = False

    async def renew(self, flush: Flush) -> Flush:
        return replace(flush, alerts=await self._alerts(), now_ns=self._clock.now_ns())

    async def _alerts(self) -> Alerts:
        """If an alert fires again, the flush gets none: its present group notifies it."""
        snapshot = await RouteSnapshots().take(self.rows, self._arrivals, self._clock, None, with_texts=True)
        alerts = snapshot.alerts()
        return alerts.first(0) if alerts.firing else alerts


class _FormerDelivery(Delivery):
    def key(self, flush: Flush) -> Key:
        """The record may be filed under another name than that of the integration which sends for it."""
        return flush.group.key if isinstance(flush.group, FormerGroup) else super().key(flush)


class FormerPipeline(Pipeline):
    """Takes former groups to one integration, in messages that name the ``receiver`` which has opened the incident."""

    _delivery_class = _FormerDelivery

    def __init__(
        self, muters: Muters, target: DeliveryTarget, receiver: str, context: DeliveryContext
    ) -> None:
        integration = _InTheNameOf(receiver, target.integration)
        super().__init__(muters, [target._replace(integration=integration, storm_notices=False)], context)


class _InTheNameOf:
    """A gateway may choose by the receiver's name who gets the resolution."""

    def __init__(self, receiver: str, integration: Integration) -> None:
        self.kind, self.index, self.send_resolved = (
            integration.kind,
            integration.index,
            integration.send_resolved,
        )
        self.shown_text = integration.shown_text
        self._receiver = receiver
        self._integration = integration

    async def notify(self, notification: Notification) -> None:
        notification.receiver = self._receiver
        await self._integration.notify(notification)
