"""Delivers a flush to one integration: deduplicate, notify with retries, and write the notification log."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable
from functools import partial
from typing import Final, NamedTuple

from amfast._ext.codec.pb import EntryFields
from amfast.dispatch.flush import Flush
from amfast.events import Delivered, Notified
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import Integration, Notification
from amfast.model.pace import Destination, DestinationOf
from amfast.notify.acknowledged import repeat_after_ns, with_acknowledged
from amfast.notify.attempts import Attempts
from amfast.notify.dedup import ALL_RESOLVED, FIRST, Due, reason_to_notify
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.destination_queue import DestinationQueue
from amfast.notify.nflog import COLLISION_NS
from amfast.notify.pending_resolved import Key
from amfast.notify.receiver_data import texts_in, with_texts
from amfast.notify.retries import Channel, Refresh, Retries

_NOTHING: frozenset[int] = frozenset()
Renew = Callable[[Flush, Alerts], Awaitable[tuple[Flush, Alerts]]]
"""Gives a flush, and those of its alerts that pass the stages, as they are now."""
Watch = Callable[[Retries], None]
"""Is called with the attempts of each notification before they begin."""
FALLBACK_KEPT_NS: Final = 15 * 86_400 * 10**9
"""A fallback's entries are kept as if this were the repeat interval, as no repeat renews them until the resolution."""


class Target(NamedTuple):
    """An integration, with what the node knows of it from outside the pipeline."""

    integration: Integration
    attempts: Attempts | None = None
    """The state of its attempts, which outlives a reload."""
    destination: DestinationOf | None = None
    """Without one, the integration has an unpaced destination of its own."""
    logged_as: str = ""
    """The receiver's name in the notification log, if it is notified as a fallback."""


class Delivery:
    """One integration's part of the pipeline."""

    def __init__(self, target: Target, context: DeliveryContext) -> None:
        self.integration = integration = target.integration
        self.attempts = target.attempts or Attempts()
        self.breaker = context.breakers.breaker()
        self.destination = target.destination or Destination(integration.kind, b"%d" % id(self))
        self.logged_as = target.logged_as
        self._channel = Channel(integration, self.destination, self.breaker, self.attempts)
        self._context = context

    async def deliver(
        self, flush: Flush, alerts: Alerts, renew: Renew, stagger_s: float, watch: Watch | None = None
    ) -> frozenset[int]:
        """Notify if that is due, and give the pending resolutions. Raises NotifyError when the attempts are given up.

        A node that has waited for its peers waits ``stagger_s`` longer and takes the alerts anew, because its own may
        be older than what the peers have notified meanwhile.
        """
        context, key = self._context, self.key(flush)
        due = self._deduplicate(key, flush, alerts)
        if due is not None and stagger_s:
            await context.clock.sleep(stagger_s)
            flush, alerts = await renew(flush, alerts)
            due = self._deduplicate(key, flush, alerts)
        while due is not None and not await self._notify(flush, due, renew, watch):
            flush, alerts = await renew(flush, alerts)
            due = self._deduplicate(key, flush, alerts)
        self.attempts.settle(flush.group_key)
        context.nflog.partial.pop(key, None)
        if context.queues.waiting:
            context.queues.waiting.pop(key, None)
        if due is not None and due.resolved and (on_disk := context.nflog.settled()) is not None:
            await (
                on_disk
            )  # The group is about to forget the resolved alerts, and a crash must not lose the entry too.
        return context.nflog.pending_resolved.of(key)

    def keep_pending(self, flush: Flush, alerts: Alerts) -> frozenset[int]:
        """Remember the muted alerts that were notified as firing, and give all whose resolution is pending.

        ``alerts`` are the other alerts of the group.
        """
        nflog, key = self._context.nflog, self.key(flush)
        if not alerts:
            self._context.queues.waiting.pop(key, None)
        if self.integration.send_resolved and (flush.muted or key in nflog.pending_resolved):
            nflog.keep_pending(key, flush.muted, alerts.hashes, flush.next_us)
        return nflog.pending_resolved.of(key)

    def has_resolution(self, flush: Flush) -> bool:
        """Whether a muted alert has resolved that may matter although no alert has passed the stages."""
        acknowledged = flush.acknowledged
        return (acknowledged is not None and acknowledged.has_resolved) or self._has_muted_resolution(flush)

    def _has_muted_resolution(self, flush: Flush) -> bool:
        """Whether a muted alert is resolved that the log has as firing, and the log must forget it.

        Without ``send_resolved`` the group forgets a resolved alert even if it is muted. If the log kept it as firing,
        nobody would be notified when it fires again.
        """
        if self.integration.send_resolved or not flush.muted_resolved:
            return False
        entry = self._context.nflog.peek(self.key(flush))
        return entry is not None and not frozenset(entry.firing).isdisjoint(flush.muted_resolved)

    def next_repeat_ns(self, flush: Flush) -> int | None:
        """The time after a flush at which the repeat interval of the last notification is over; None if it is."""
        nflog, key = self._context.nflog, self.key(flush)
        entry = nflog.peek(key)
        if entry is None:
            return None
        left_ns = flush.repeat_interval_ns - nflog.age_ns(key, entry, flush.now_ns)
        return flush.now_ns + left_ns + 1 if left_ns >= 0 else None

    def notified(self, flush: Flush) -> frozenset[int]:
        """The alerts that the integration has got as firing, or that wait for its destination."""
        nflog, key = self._context.nflog, self.key(flush)
        entry, waiting = nflog.peek(key), self._context.queues.waiting.get(key)
        return nflog.omitted(key).union(
            () if entry is None else entry.firing, () if waiting is None else waiting.due.firing
        )

    def queue_of(self, key: Key) -> DestinationQueue | None:
        """The queue in which a group's notification waits now; None if it does not."""
        queues = self._context.queues
        waiting = queues.waiting.get(key)
        return None if waiting is None or waiting.place is None else queues.of(waiting.destination)

    def key(self, flush: Flush) -> Key:
        """The key of a group's entry in the notification log."""
        integration = self.integration
        return flush.group_key.encode(), self.logged_as or flush.receiver, integration.kind, integration.index

    def _deduplicate(self, key: Key, flush: Flush, alerts: Alerts) -> Due | None:
        """The notification that is due, if the notification log does not have it yet."""
        nflog, restored = self._context.nflog, self._context.restored
        if flush.muted or nflog.pending_resolved:
            self.keep_pending(flush, alerts)
        if not alerts and not self.has_resolution(flush):
            return None
        send_resolved = self.integration.send_resolved
        entry = nflog.query(key)
        if (acknowledged := flush.acknowledged) is not None:
            notified = (
                *(() if entry is None else entry.firing),
                *(nflog.omitted(key) if send_resolved else ()),
            )
            alerts = with_acknowledged(alerts, acknowledged, notified)
        if restored.downtimes:
            alerts = restored.trusted(alerts, entry, nflog.pending_resolved.of(key))
        if flush.maybe_inhibited:
            alerts = _without_new(alerts, flush.maybe_inhibited, entry)
        firing, resolved = alerts.firing, alerts.resolved
        if not firing and self._has_muted_resolution(flush):
            resolved += flush.muted_resolved
        reason = reason_to_notify(
            entry,
            firing,
            resolved,
            nflog.omitted(key),
            send_resolved=send_resolved,
            acknowledged=_NOTHING if acknowledged is None else acknowledged.hashes,
            repeat_interval_ns=flush.repeat_interval_ns if acknowledged is None else repeat_after_ns(flush),
            age_ns=0 if entry is None else nflog.age_ns(key, entry, flush.now_ns),
        )
        is_unsent = resolved and (reason is None or not (firing or send_resolved))
        if is_unsent and (waited := self._context.queues.missed(key, entry, resolved)) is not None:
            # An integration that takes no resolutions gets the notification as it would have without the wait.
            missed = alerts if send_resolved else _without(waited.alerts.still_firing(), flush.muted)
            why = ALL_RESOLVED if send_resolved and not firing else waited.reason
            return Due(key, entry, alerts, firing, resolved, why, missed)
        if reason is None:
            nflog.forget_omitted(key)
        if reason is None or not restored.allows(reason, alerts):
            return None
        return Due(key, entry, alerts, firing, resolved, reason)

    async def _notify(self, flush: Flush, due: Due, renew: Renew, watch: Watch | None) -> bool:
        """Notify and write the log. False if nothing was delivered, and the log has to be asked again."""
        context = self._context
        due_us = context.clock.monotonic_us()
        context.counts.of(self.integration.kind, flush.receiver).notifications += 1
        notification = self._notification(flush, due)
        if notification.alerts:
            retries = Retries(self._channel, context, flush, due, notification)
            if watch is not None:
                watch(retries)
            if not await self._attempt(retries, partial(self._refresh, renew)):
                return False
            flush, due, notification = retries.flush, retries.due, retries.notification
        data, kept = _receiver_data(due), notification.kept
        at_ns = self._write_log(flush, due, with_texts(data, kept) if data or kept else b"", due_us)
        if notification.alerts:
            self._record(flush, due, notification, at_ns)
        return True

    def _notification(self, flush: Flush, due: Due) -> Notification:
        alerts = (
            due.alerts if self.integration.send_resolved or not due.resolved else due.alerts.still_firing()
        )
        data = _receiver_data(due)
        return Notification(
            flush.receiver,
            flush.group_key,
            flush.group_labels,
            flush.route_labels,
            alerts if due.missed is None else due.missed,
            due.reason,
            self._context.external_url,
            flush.now_ns,
            texts_in(data) if data else {},
            () if due.entry is None else due.entry.firing,
            () if due.entry is None else due.entry.resolved,
        )

    async def _refresh(
        self, renew: Renew, flush: Flush, before: Due
    ) -> tuple[Flush, Due, Notification] | None:
        """See :data:`amfast.notify.retries.Refresh`."""
        flush, alerts = await renew(flush, before.alerts)
        due = self._deduplicate(before.key, flush, alerts)
        if due is None or not (notification := self._notification(flush, due)).alerts:
            return None
        return flush, due, notification

    def _attempt(self, retries: Retries, refresh: Refresh) -> Awaitable[bool]:
        return retries.run(refresh)

    def _write_log(self, flush: Flush, due: Due, receiver_data: bytes, due_us: int) -> int:
        is_on_time = (self._context.clock.monotonic_us() - due_us) * 1000 < COLLISION_NS
        interval_ns = flush.repeat_interval_ns
        if self.logged_as:
            interval_ns = max(interval_ns, FALLBACK_KEPT_NS)
        return self._context.nflog.record(
            due.key, due.firing, due.resolved, interval_ns, receiver_data, is_on_time=is_on_time
        )

    def _record(self, flush: Flush, due: Due, notification: Notification, at_ns: int) -> None:
        """Report a delivered notification to the event recorder and the history."""
        group, recording, integration = flush.group_info, self._context.recording, self.integration
        if group is None:
            return
        if recording.record is not None:
            recording.record(
                Notified(
                    alerts=notification.alerts,
                    firing=due.firing,
                    resolved=due.resolved,
                    muted=flush.muted,
                    group=group,
                    repeat_interval_ns=flush.repeat_interval_ns,
                    reason=due.reason,
                    flush_id=flush.number,
                    integration=integration.kind,
                    index=integration.index,
                    muted_among=flush.muted_among or (),
                )
            )
        if recording.keep is not None:
            reason = (
                f"{due.reason}, as the fallback of {flush.fallback_for}" if self.logged_as else due.reason
            )
            sent = due if due.missed is None else due.missed
            resolved = sent.resolved if integration.send_resolved else ()
            attempt = self.attempts.of(flush.group_key)
            whom, attempts = (integration.kind, integration.index), 1 if attempt is None else attempt.number
            recording.keep(Delivered(group, *whom, reason, sent.firing, resolved, attempts, None, at_ns))


def _without_new(alerts: Alerts, hashes: frozenset[int], entry: EntryFields | None) -> Alerts:
    """Leave out the alerts with these hashes, unless the entry has them as firing."""
    return _without(alerts, hashes.difference(() if entry is None else entry.firing))


def _without(alerts: Alerts, hashes: Iterable[int]) -> Alerts:
    gone = frozenset(hashes)
    return alerts.without([position for position, one in enumerate(alerts.hashes) if one in gone])


def _receiver_data(due: Due) -> bytes:
    """What the integration has stored with the group's last notification, unless this is a new incident."""
    return b"" if due.entry is None or due.reason == FIRST else due.entry.receiver_data
