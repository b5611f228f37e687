"""Delivers a flush to one integration: deduplicate, notify with retries, and write the notification log.

``ledger.py`` says what the integration has got so far, ``alert_choice.py`` which alerts a message may have, and
``message.py`` builds the notification. The attempts are in ``outgoing.py``.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from functools import partial
from typing import Final, NamedTuple

from amfast._ext.codec.pb import EntryFields
from amfast.dispatch.flush import Flush
from amfast.events import Delivered, Notified, wait_details, warning_details
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import Integration, Notification
from amfast.model.pace import Destination, DestinationOf
from amfast.notify.acknowledged import reminders
from amfast.notify.alert_choice import (
    LOOK_AGAIN_US,
    alerts_to_send,
    choose_alerts,
    without_hashes,
    without_resent,
)
from amfast.notify.dedup import Due, reason_to_notify
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.health.attempts import Attempts
from amfast.notify.health.failed_addresses import FailedAddresses
from amfast.notify.health.failing import note_abandoned
from amfast.notify.ledger import IntegrationLedger
from amfast.notify.log.log_keys import Key
from amfast.notify.log.nflog import COLLISION_NS
from amfast.notify.log.receiver_data import (
    WARNING_CHARS_MAX,
    acknowledged_ns,
    all_listed_ns,
    with_texts,
)
from amfast.notify.missed import (
    AS_FALLBACK,
    CUT,
    ENDED_IN_LINE,
    Missed,
    note_ended,
    refused_for_good,
    sort_out,
    still_owed,
)
from amfast.notify.partial import forget_partial
from amfast.notify.relapses import (
    note_corrections,
    note_recoveries,
    note_unsent_ends,
    overlooked,
)
from amfast.notify.sending.message import build_notification, carried_receiver_data, texts_to_log
from amfast.notify.sending.outgoing import IntegrationState, Outgoing, Refresh

_NOTHING: frozenset[int] = frozenset()
Renew = Callable[[Flush, Alerts], Awaitable[tuple[Flush, Alerts]]]
"""Gives a flush, and those of its alerts that pass the stages, as they are now."""
Watch = Callable[[Outgoing], None]
"""Is called with each notification before its attempts begin."""
OnLost = Callable[[Flush, Missed], None]
"""Is called with alerts that never arrived, and that have resolved meanwhile."""
FALLBACK_KEPT_NS: Final = 15 * 86_400 * 10**9
"""A fallback's entries are kept as if this were the repeat interval, as no repeat renews them until the resolution."""


class DeliveryTarget(NamedTuple):
    """An integration, with what the node knows of it from outside the pipeline."""

    integration: Integration
    attempts: Attempts | None = None
    """The state of its attempts, which outlives a reload."""
    destination: DestinationOf | None = None
    """Without one, the integration has an unpaced destination of its own."""
    logged_as: str = ""
    """The receiver's name in the notification log, if it is notified as a fallback."""
    only_changes: bool = False
    """Whether its messages list only what has changed."""
    key_suffix: str = ""
    """Its messages have this behind the key of their group."""
    failed_addresses: FailedAddresses | None = None


class Delivery(IntegrationLedger):
    """One integration's part of the pipeline."""

    def __init__(self, target: DeliveryTarget, context: DeliveryContext) -> None:
        integration = target.integration
        super().__init__(
            integration, context, target.logged_as, target.key_suffix, only_changes=target.only_changes
        )
        self.attempts = target.attempts or Attempts()
        self.destination = target.destination or Destination(integration.kind, b"%d" % id(self))
        self.failed_addresses = target.failed_addresses
        self._state = IntegrationState(integration, self.destination, self.attempts, self.failed_addresses)
        self.on_lost: OnLost | None = None

    @property
    def _has_fallback(self) -> bool:
        """Whether this integration has a fallback, or belongs to one."""
        return self.on_lost is not None or bool(self.logged_as)

    async def deliver(
        self, flush: Flush, alerts: Alerts, renew: Renew, stagger_s: float, watch: Watch | None = None
    ) -> frozenset[int]:
        """Notify if that is due, and give the pending resolutions. Raises NotifyError if something is left undelivered.

        A node that has waited for its peers waits ``stagger_s`` longer and takes the alerts anew, because its own may
        be older than what the peers have notified meanwhile.
        """
        context = self.context
        key = self.key(flush)
        if flush.only_for and self._is_passed_over(flush, key):
            return self._pending(key).union(alerts.resolved, flush.muted_resolved)
        if key in context.outbox.sending and await context.outbox.take_over(key, flush):
            flush, alerts = await self._renew_owing(flush, alerts, renew)
        due = self._deduplicate(key, flush, alerts)
        if due is not None and stagger_s:
            flush, due = await self._stagger(flush, due, renew, stagger_s)
        if due is not None:
            due = await self._notify(flush, due, renew, watch)
        self._mark_done(flush, key)
        forget_partial(context.nflog, key, flush)
        if due is None:
            return self._pending(key)
        if not due.missed.isdisjoint(alerts.resolved):
            # This flush has found them over, so their resolution is due as well.
            return await self.deliver(*await renew(flush, alerts), renew, 0.0, watch)
        # The group is about to forget the resolved alerts, and a crash must not lose the entry too.
        if due.resolved:
            await context.nflog.wait_written()
        return self._pending(key) | due.missed

    async def _renew_owing(self, flush: Flush, alerts: Alerts, renew: Renew) -> tuple[Flush, Alerts]:
        """Take the alerts anew after a wait. Those that have ended meanwhile stay due."""
        flush, renewed = await renew(flush, alerts)
        note_ended(self.context.nflog, self.key(flush), flush, alerts, renewed)
        return flush, renewed

    def _is_passed_over(self, flush: Flush, key: Key) -> bool:
        """Whether a flush is out of turn for another integration. This one then keeps to ``group_interval``."""
        entry = self.context.nflog.peek(key)
        outbox = self.context.outbox
        if entry is None or self.logged_as or key in outbox.sending or key in outbox.waiting:
            return False
        if entry.timestamp_ns < flush.regular_ns:
            return False  # A mute may have stopped its repeat or resolution, and it has had no message since.
        return bool(entry.firing) and flush.only_for.difference(flush.muted).issubset(entry.firing)

    async def _stagger(
        self, flush: Flush, due: Due, renew: Renew, stagger_s: float
    ) -> tuple[Flush, Due | None]:
        """Wait a little longer for the peers, and give what is due then."""
        context = self.context
        # An escalation that ends within the peer wait is owed to nobody.
        if not flush.is_escalation and (due.entry is None or due.entry.timestamp_ns < flush.now_ns):
            context.outbox.note(flush, due)  # No peer has notified the group since these alerts were taken.
        await context.clock.sleep(stagger_s)
        flush, alerts = await self._renew_owing(flush, due.alerts, renew)
        return flush, self._deduplicate(due.key, flush, alerts)

    async def take_over(self, flush: Flush) -> bool:
        """End what an earlier flush of the group still does to deliver here. False if there is nothing."""
        return await self.context.outbox.take_over(self.key(flush), flush)

    def _mark_done(self, flush: Flush, key: Key) -> None:
        """Note that the group has nothing left to send, unless the group of a twin route has."""
        context = self.context
        if key in context.outbox.sending:
            return
        self._close_attempt(flush, key)
        if context.outbox.waiting:
            context.outbox.waiting.pop(key, None)
        if key in (unannounced := context.nflog.unannounced):
            owed = still_owed(context.nflog, key, flush, has_fallback=self._has_fallback)
            unannounced.keep(key, owed, flush.next_us)

    def _close_attempt(self, flush: Flush, key: Key) -> None:
        context = self.context
        if key in context.outbox.sending:
            return
        if (failed := self.attempts.mark_done(flush.group_key)) is not None:
            name = flush.receiver, self.integration.kind, self.integration.index
            note_abandoned(context.nflog, name, self.attempts, self.destination, key, failed, context.clock)

    def _pending(self, key: Key) -> frozenset[int]:
        """The alerts that the group has to keep when they are resolved, as the integration has yet to hear of that."""
        nflog = self.context.nflog
        pending = nflog.pending_resolved.of(key)
        if key in nflog.unannounced:
            return pending | nflog.unannounced.of(key)
        return pending

    def keep_pending(self, flush: Flush, alerts: Alerts) -> frozenset[int]:
        """Remember the muted alerts that were notified as firing, and give all whose resolution is pending.

        ``alerts`` are the other alerts of the group.
        """
        nflog = self.context.nflog
        key = self.key(flush)
        waiting = self.context.outbox.waiting.get(key) if flush.muted else None
        if waiting is not None and waiting.unconfirmed:
            # The mute ends the attempts, one of which may have opened an incident. Those of a relapse go on.
            maybe_open = waiting.unconfirmed.intersection(flush.muted) - self.relapsed(flush)
            nflog.pending_resolved.keep(key, nflog.pending_resolved.of(key) | maybe_open, flush.next_us)
        if not alerts:
            self._mark_done(flush, key)
        self._inherit_acknowledged(flush)
        if self.integration.send_resolved and (flush.muted or key in nflog.pending_resolved):
            still_in_group = nflog.pending_resolved.of(key) if flush.is_escalation else alerts.hashes
            nflog.keep_pending(key, flush.muted, still_in_group, flush.next_us)
        return self._pending(key)

    def outgoing(self, key: Key) -> Outgoing | None:
        """The notification of a group that is on its way; None if there is none."""
        sending = next(iter(self.context.outbox.sending.get(key, {}).values()), None)
        return sending if isinstance(sending, Outgoing) else None

    def _deduplicate(self, key: Key, flush: Flush, alerts: Alerts, *, are_stale: bool = False) -> Due | None:
        """The notification that is due, if the notification log does not have it yet.

        With ``are_stale`` the alerts are older than the entry, so their ends say nothing about its firing ones.
        """
        nflog, restored = self.context.nflog, self.context.restored
        if flush.muted or nflog.pending_resolved:
            self.keep_pending(flush, alerts)
        if not alerts and not self.has_muted_news(flush):
            return None
        send_resolved = self.integration.send_resolved
        entry = nflog.query(key)
        alerts = choose_alerts(self, key, flush, alerts, entry)
        acknowledged = flush.acknowledged
        missed = self._missed(key, flush, alerts) if nflog.unannounced else _NOTHING
        if alerts.resolved and (refused := refused_for_good(nflog, key, alerts)):
            alerts = without_hashes(alerts, refused - self.notified(flush))
        shown = alerts.as_firing(missed) if missed else alerts
        firing, resolved = shown.firing, shown.resolved
        if not firing and self._has_muted_resolution(flush):
            resolved += flush.muted_resolved
        age_ns = 0 if entry is None else self._listed_ago_ns(key, entry, flush.now_ns)
        reminded = _NOTHING if acknowledged is None else self._reminded(key, flush, entry)
        interval_ns = 0 if reminded else flush.repeat_interval_ns
        returned = self.returned(alerts, entry) | self._fired_again(flush, firing, entry) | missed
        compared_entry = _without_returned(entry, returned) if returned else entry
        is_partly_resolved = firing and resolved and send_resolved
        newly_resolved = without_resent(self, key, shown, entry) if is_partly_resolved else resolved
        omitted = nflog.omitted(key)
        worked_on = _NOTHING if acknowledged is None else acknowledged.hashes - self.relapsed(flush)
        reason = reason_to_notify(
            compared_entry,
            firing,
            newly_resolved,
            omitted,
            send_resolved=send_resolved,
            acknowledged=worked_on,
            repeat_interval_ns=interval_ns,
            age_ns=age_ns,
        )
        if reason is None:
            nflog.forget_omitted(key)
            if entry is not None and resolved and not (send_resolved or self.logged_as or are_stale):
                note_unsent_ends(nflog, entry, flush, firing)
            return None
        if not restored.allows(reason, alerts):
            if self.context.clock.now_ns() < restored.doubted_until_ns:
                # The page is due, and lacks only the first report of its alerts since the start.
                flush.group.flush_by(self.context.clock.monotonic_us() + LOOK_AGAIN_US)
            return None
        sent_alerts = alerts_to_send(self, flush, shown, entry) if resolved else shown
        is_repeat_due = age_ns > interval_ns
        return Due(
            key,
            entry,
            alerts,
            firing,
            resolved,
            reason,
            sent_alerts,
            missed,
            is_repeat_due,
            returned,
            reminded,
        )

    def _reminded(self, key: Key, flush: Flush, entry: EntryFields | None) -> frozenset[int]:
        """The alerts whose acknowledgement has ended since the last message of all alerts was made."""
        if entry is None:
            return _NOTHING
        logged_ns = flush.now_ns - self.context.nflog.age_ns(key, entry, flush.now_ns)
        made_before_ns = entry.timestamp_ns - min(all_listed_ns(entry), acknowledged_ns(entry))
        return reminders(flush, logged_ns - made_before_ns)

    def _missed(self, key: Key, flush: Flush, alerts: Alerts) -> frozenset[int]:
        """The alerts that have resolved before the integration was notified of them, and that it still has to get."""
        if key not in self.context.nflog.unannounced:
            return _NOTHING
        failed_ns = self.attempts.failed_ns
        missed = sort_out(
            self.context, key, flush, alerts, failed_ns=failed_ns, has_fallback=self._has_fallback
        )
        if missed.lost and self.on_lost is not None:
            self.on_lost(flush, missed)
        return missed.to_send

    async def _notify(self, flush: Flush, due: Due, renew: Renew, watch: Watch | None) -> Due | None:
        """Notify and write the log. Gives what was due in the end, or None if a wait has left nothing."""
        context = self.context
        due_us = sent_us = context.clock.monotonic_us()
        context.counts.of(self.integration.kind, flush.receiver).notifications += 1
        notification = build_notification(self, flush, due)
        waited_us = 0
        if notification.alerts:
            outgoing = Outgoing(self._state, context, flush, due, notification)
            if watch is not None:
                watch(outgoing)
            if not await self._attempt(outgoing, partial(self._refresh, renew)):
                return None
            flush, due, notification = outgoing.flush, outgoing.due, outgoing.notification
            sent_us = outgoing.attempt_began_us or context.clock.monotonic_us()
            waited_us = outgoing.waited_us
        else:
            # The entry that is about to be replaced shows whether a peer has delivered what failed here.
            self._close_attempt(flush, due.key)
        receiver_data = carried_receiver_data(due)
        texts = texts_to_log(self, flush, due, notification)
        if receiver_data or texts:
            receiver_data = with_texts(receiver_data, texts)
        at_ns = self._write_log(flush, due, receiver_data, due_us, sent_us)
        if notification.alerts:
            self._record(flush, due, notification, at_ns, waited_us)
        return due

    async def _refresh(
        self, renew: Renew, flush: Flush, before: Due
    ) -> tuple[Flush, Due, Notification] | None:
        """See :data:`amfast.notify.sending.outgoing.Refresh`."""
        is_superseded = self.context.nflog.peek(before.key) is not before.entry
        if is_superseded and self._deduplicate(before.key, flush, before.alerts, are_stale=True) is None:
            return None  # A peer has delivered it. What has changed since is left to the next flush.
        flush, alerts = await renew(flush, before.alerts)
        due = self._deduplicate(before.key, flush, alerts)
        if due is None:
            return None
        return flush, due, build_notification(self, flush, due)

    def _attempt(self, outgoing: Outgoing, refresh: Refresh) -> Awaitable[bool]:
        return outgoing.run(refresh)

    def _write_log(self, flush: Flush, due: Due, receiver_data: bytes, due_us: int, sent_us: int) -> int:
        """Write the entry of a notification and the notes beside it. Returns the time that all nodes show for it."""
        is_on_time = (sent_us - due_us) * 1000 < COLLISION_NS
        nflog = self.context.nflog
        interval_ns = flush.repeat_interval_ns
        latest = nflog.peek(due.key)
        if is_on_time and latest is not None and latest is not due.entry:
            # A peer has delivered while this node waited for its answer.
            nflog.note_collision(latest, sent_us)
        if self.logged_as:
            interval_ns = max(interval_ns, FALLBACK_KEPT_NS)
        if flush.is_escalation and due.entry is not None and self.integration.send_resolved:
            # After a crash the group may lack a notified alert. Its resolution would count as never notified.
            absent = frozenset(due.entry.firing).difference(due.firing, due.resolved)
            nflog.pending_resolved.keep(due.key, nflog.pending_resolved.of(due.key) | absent, flush.next_us)
        if self.corrects:
            note_corrections(nflog, due.key, self._to_correct(flush, due.firing), flush.now_ns)
        corrects_go = False
        if (acknowledged := flush.acknowledged) is not None and self.integration.send_resolved:
            note_recoveries(nflog, due, acknowledged, flush.now_ns)
            if overlooked(nflog, due.key, acknowledged):
                corrects_go = (acknowledged.firing | nflog.omitted(due.key)).issuperset(due.firing)
        return nflog.record(
            due.key,
            due.firing,
            due.resolved,
            interval_ns,
            receiver_data,
            is_on_time=is_on_time,
            hides_firing=corrects_go,
        )

    def _record(self, flush: Flush, due: Due, notification: Notification, at_ns: int, waited_us: int) -> None:
        """Report a delivered notification to the event recorder and the history."""
        group = flush.group_info
        recording = self.context.recording
        integration = self.integration
        if group is None:
            return
        if recording.to_recorder is not None:
            recording.to_recorder(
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
        if recording.to_history is not None:
            reason = due.reason_for_people
            if self.logged_as:
                reason += AS_FALLBACK + flush.fallback_for
            elif due.missed:
                reason += ENDED_IN_LINE
            if notification.is_cut:
                reason += CUT
            attempt = self.attempts.of(flush.group_key)
            attempts = 1 if attempt is None else attempt.number
            details = recording.annotations_sent(notification.alerts) + wait_details(waited_us)
            if notification.trouble:
                details += warning_details(notification.trouble[:WARNING_CHARS_MAX])
            delivered = Delivered(
                group,
                integration.kind,
                integration.index,
                reason,
                due.firing,
                due.sent_alerts.resolved,
                attempts,
                None,
                at_ns,
                details,
            )
            if notification.listed is not None:
                delivered = delivered.with_only(notification.listed)
            recording.to_history(delivered)


def _without_returned(entry: EntryFields | None, returned: frozenset[int]) -> EntryFields | None:
    """The entry without the alerts that have fired anew since, so that deduplication takes them for new."""
    if entry is None:
        return None
    return entry._replace(firing=tuple(frozenset(entry.firing) - returned))
