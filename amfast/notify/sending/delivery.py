"""Delivers a flush to one integration: ask the rules what is due, send that, and write the notification log.

``message.py`` builds the notification, and ``outgoing.py`` makes the attempts.

A delivery ends with its *pending resolutions*. These are the hashes of the alerts that the group must not forget when
they resolve, because the integration has yet to hear of them or of their end.
"""

import logging
from collections.abc import Awaitable, Callable, Sequence
from copy import replace
from functools import partial
from typing import NamedTuple

from msgspec import Struct

from amfast.config.extra import ReceiverExtra
from amfast.config.receivers.common import block_of
from amfast.config.types import IntegrationConfig
from amfast.dispatch.flush import STAGGER, Flush, Outcome, finished
from amfast.events import Delivered, GroupInfo, Notified, wait_details, warning_details
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import Integration, Notification
from amfast.model.outcome_words import AS_FALLBACK, CUT, ENDED_IN_LINE
from amfast.model.pace import ChannelOf, Destination, DestinationOf
from amfast.notify.decision.case import Case, Delay, IntegrationRole, Partner
from amfast.notify.decision.due import Due
from amfast.notify.decision.muted_alerts import muted_to_remove
from amfast.notify.decision.plain import predict
from amfast.notify.decision.rules import Fate, Why, after_flush, after_wait, decide, settle
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.health.attempt_report import AttemptReport
from amfast.notify.health.attempts import Attempt, Attempts
from amfast.notify.health.failed_addresses import FailedAddresses
from amfast.notify.health.failing import Failing, failing, note_abandoned
from amfast.notify.health.failure_log import has_failed
from amfast.notify.health.losses import report_loss
from amfast.notify.log.destination_details import destination_details
from amfast.notify.log.log_keys import Key, log_key
from amfast.notify.log.nflog import COLLISION_NS
from amfast.notify.log.receiver_data import (
    WARNING_CHARS_MAX,
    with_texts,
)
from amfast.notify.log.record import NO_HASHES, Hashes, Record, united
from amfast.notify.log.told_log import keep_told
from amfast.notify.sending.message import build_notification, carried_receiver_data, texts_to_log
from amfast.notify.sending.outgoing import Outgoing, Refresh
from amfast.notify.sending.progress import RunEnd
from amfast.notify.unannounced import record_named

Renew = Callable[[Flush, Alerts], Awaitable[tuple[Flush, Alerts]]]
"""Reads a flush's alerts anew, and applies silences, inhibitions and the other stages of the pipeline again.

It returns the updated flush and the alerts that have passed.
"""
Watch = Callable[[Outgoing], None]
"""Is called with each message before its first attempt, so that a fallback can watch how the attempts go."""
FinishDelivery = Callable[[Renew, float, Watch | None], Awaitable[Outcome]]
"""The part of a delivery that needs a task, as :meth:`Delivery.begin` returns it.

Its arguments are ``renew``, ``stagger_s`` and ``watch`` of :meth:`Delivery.deliver`.
"""


class DeliveryTarget(NamedTuple):
    """An integration, with its settings and the state that it keeps over reloads.

    A :class:`Delivery` is made from it.
    """

    integration: Integration
    attempts: Attempts | None = None
    """The outcomes of the integration's attempts so far, which outlive a reload."""
    destination: DestinationOf | None = None
    """Where the integration's messages wait for permits. With None, it gets a queue of its own, without any rate."""
    logged_as: str = ""
    """For a fallback's integration, the receiver's name in the notification log, such as ``sms (fallback of pager)``.
    """
    only_changes: bool = False
    """Whether the integration's messages list only the alerts that have changed since the last message."""
    key_suffix: str = ""
    """A text that messages append to their group key, so that a service keeps their incidents apart from others."""
    failed_addresses: FailedAddresses | None = None
    storm_notices: bool = False
    resolve_while_muted: bool = False
    announcing_channel: ChannelOf | None = None
    """The channel in which acknowledgements are announced; None if the integration announces none."""
    channel: ChannelOf | None = None
    """The channel in which people read the messages of a chat. A storm notice names only its own channel's alerts."""

    def with_keys(self, settings: ReceiverExtra, config: IntegrationConfig) -> DeliveryTarget:
        """Return a copy of the target with the settings that ``amfast.yml`` has for its receiver."""
        return self._replace(
            only_changes=settings.only_changes,
            storm_notices=settings.storm_notices and config.takes_notices(),
            resolve_while_muted=settings.resolves_while_muted(config.kind),
        )


class DeliveryRecords:
    """Looks up in the notification log which alerts an integration has got, and which it has yet to get.

    The deliveries of a receiver and of its fallback refer to each other only through this class. Direct references
    would form a cycle, which would keep their whole configuration in memory after a reload.
    """

    def __init__(self, target: DeliveryTarget, context: DeliveryContext) -> None:
        self.integration = integration = target.integration
        self.context = context
        self.logged_as = target.logged_as
        self.role = IntegrationRole(
            integration.kind,
            integration.send_resolved,
            target.only_changes,
            bool(target.logged_as),
            target.key_suffix,
            target.storm_notices and block_of(integration.kind).is_chat,
            target.resolve_while_muted and integration.send_resolved,
        )
        self.attempts = target.attempts or Attempts()

    def key(self, flush: Flush) -> Key:
        """The key in the notification log for the flush's group and this integration."""
        receiver = self.logged_as or flush.unusual.fallback_for or flush.receiver
        return flush.group_key.encode(), receiver, self.role.kind, self.integration.index

    def key_of(self, group_key: str, receiver: str) -> Key:
        """The key in the notification log for a group and this integration, where no flush is at hand."""
        return log_key(group_key, self.logged_as or receiver, self.role.kind, self.integration.index)

    def record(self, flush: Flush) -> Record:
        return self.context.nflog.record_of(self.key(flush))

    def as_first(self, key: Key) -> Partner:
        """Return this integration's record and failure state, which decide what its receiver's fallback gets."""
        nflog = self.context.nflog
        return Partner(self.role, nflog.record_of(key), self._delay(key), has_failed(nflog, key))

    def _delay(self, key: Key) -> Delay | None:
        """How long and why the message for a key has been waiting, for the rules; None if no message waits."""
        context = self.context
        if (waiting := context.outbox.waiting.get(key)) is None:
            return None
        since_ns = context.clock.now_ns() - (context.clock.monotonic_us() - waiting.since_us) * 1000
        peer_waits_s = context.last_peer_wait_s() + context.cluster_wait_s()
        return Delay(since_ns, waiting.down_error, self.attempts.failed_ns, peer_waits_s)


class Delivery(DeliveryRecords):
    """Delivers the flushes of all of a receiver's groups to one of its integrations."""

    def __init__(self, target: DeliveryTarget, context: DeliveryContext) -> None:
        super().__init__(target, context)
        self.records = DeliveryRecords(target._replace(attempts=self.attempts), context)
        """A separate view of this delivery's records, which other deliveries can hold without forming a cycle."""
        self.destination = target.destination or Destination(self.role.kind, b"%d" % id(self))
        self.failed_addresses = target.failed_addresses
        self.announcing_channel = target.announcing_channel
        self.channel = target.channel or b""
        self.stand_ins: Sequence[DeliveryRecords] = ()
        """The integrations of the receiver's fallback; empty if the receiver has none."""
        self.firsts: Sequence[DeliveryRecords] = ()
        """If this delivery belongs to a fallback, the integrations that it stands in for."""
        self.on_fallback_debts: Callable[[Case], None] | None = None
        """Hands the fallback those alerts that ended before this failing integration could be notified of them."""

    def case(self, flush: Flush, alerts: Alerts, key: Key | None = None) -> Case:
        """Gather all that the rules need for a decision.

        A caller that has the flush's ``key`` passes it to save time.
        """
        context = self.context
        nflog = context.nflog
        key = key or self.key(flush)
        record = nflog.record_of(key)
        age_ns = 0 if record.entry is None else nflog.age_ns(key, record.entry, flush.now_ns)
        delay = self._delay(key) if record.owed else None
        stand_ins = (
            [Partner(each.role, nflog.record_of(each.key(flush))) for each in self.stand_ins]
            if self.stand_ins
            else ()
        )
        firsts = [first.as_first(first.key(flush)) for first in self.firsts] if self.firsts else ()
        now_ns = context.clock.now_ns()
        return Case(
            key, flush, alerts, self.role, record, context.facts, now_ns, age_ns, delay, stand_ins, firsts
        )

    async def deliver(
        self, flush: Flush, alerts: Alerts, renew: Renew, stagger_s: float, watch: Watch | None = None
    ) -> Hashes:
        """Send what is due, and return the hashes of the alerts that the group must keep even if they are resolved.

        Raises NotifyError if something is left undelivered. If ``stagger_s`` is not 0, the node first sleeps that long
        and reads the group's alerts again, so that it does not send an older state than a peer has just sent.
        """
        finish = self.begin(flush, alerts)
        return (
            finish if isinstance(finish, frozenset) else await finished(await finish(renew, stagger_s, watch))
        )

    def begin(self, flush: Flush, alerts: Alerts) -> Hashes | FinishDelivery:
        """Do the part of :meth:`deliver` that needs no wait.

        Most flushes have nothing to send and need no task. For them this returns the hashes of the alerts that the
        group must keep. Otherwise it returns an async function that finishes the delivery.
        """
        key = self.key(flush)
        if flush.unusual.only_for and self._is_passed_over(flush, key):
            return self._to_keep(key).union(alerts.resolved, flush.muted_resolved)
        if flush.unusual.is_standby and alerts.firing and (told := self._left_to_peer(flush, key)):
            # A peer notifies this group. The group keeps the resolved alerts that the peer has yet to send, in case
            # that peer dies.
            return self._to_keep(key) | told.intersection((*alerts.resolved, *flush.muted_resolved))
        outbox = self.context.outbox
        if outbox.sending and outbox.sending_of(key, flush) is not None:
            return partial(self._replace_earlier_flush, flush, alerts)
        if (due := self._deduplicate(key, flush, alerts)) is not None:
            return partial(self._send, alerts, due)
        return self._end_delivery(key, flush, alerts)

    async def _replace_earlier_flush(
        self, flush: Flush, alerts: Alerts, renew: Renew, stagger_s: float, watch: Watch | None
    ) -> Outcome:
        """End the message that an earlier flush of the group has on its way, and deliver this flush instead."""
        if await self.take_over(flush):
            flush, alerts = await self._renew_owing(flush, alerts, renew)
        finish = self.begin(flush, alerts)
        return finish if isinstance(finish, frozenset) else await finish(renew, stagger_s, watch)

    async def _send(
        self, alerts: Alerts, first_due: Due, renew: Renew, stagger_s: float, watch: Watch | None
    ) -> Outcome:
        """Send the message that :meth:`begin` has found due, unless a peer has delivered it in the meantime."""
        key, flush = first_due.case.key, first_due.case.flush
        due: Due | None = first_due
        if stagger_s:
            flush, due = await self._stagger(flush, first_due, renew, stagger_s)
        elif self.context.nflog.has_peer_delivered(key, first_due.case.record.entry):
            due = self._deduplicate(key, flush, alerts)
        if due is None:
            return self._end_delivery(key, flush, alerts)
        if (outgoing := self._make_outgoing(due)) is None:
            return await self._after_entry(due, flush, alerts, renew, watch)
        if watch is not None:
            watch(outgoing)
        return await self.run_outgoing(outgoing, flush, alerts, renew, watch)

    async def run_outgoing(
        self, outgoing: Outgoing, flush: Flush, alerts: Alerts, renew: Renew, watch: Watch | None
    ) -> Outcome:
        """Run a message until it has to wait in the queue or has ended.

        If it is delivered, write the log and report it.
        """
        end = await self._attempt(outgoing, partial(self._refresh, renew))
        if end is RunEnd.IN_LINE:
            return InLine(self, outgoing, flush, alerts, renew, watch)
        due = outgoing.due
        if end is RunEnd.NOT_DUE:
            return self._end_delivery(due.key, flush, alerts)
        sent_us = outgoing.ticket.began_us or self.context.clock.monotonic_us()
        at_ns = self._write_log(due, outgoing.notification, outgoing.due_us, sent_us)
        if due.sent_alerts and (group := due.case.flush.group_info) is not None:
            self._report(outgoing, group, at_ns)
        return await self._after_entry(due, flush, alerts, renew, watch)

    async def _after_entry(
        self, due: Due, flush: Flush, alerts: Alerts, renew: Renew, watch: Watch | None
    ) -> Outcome:
        """End a delivery once the log has the entry for ``due``. ``alerts`` are those with which the flush began."""
        key = due.case.key
        pending = self._end_delivery(key, flush, alerts)
        missed = due.case.missed
        if missed and not missed.isdisjoint(alerts.resolved):
            # The message has listed alerts as firing that had ended before anybody heard of them. Their resolution is
            # due now, in a second message.
            finish = self.begin(*await renew(flush, alerts))
            return finish if isinstance(finish, frozenset) else await finish(renew, 0.0, watch)
        if due.resolved:
            # The group is about to forget the resolved alerts. Their entry has to be on disk first, or after a crash
            # the log would have them as firing, and no group would be left to resolve them.
            await self.context.nflog.wait_written()
            pending = self._to_keep(key)
        return pending | missed if missed else pending

    def pass_over(self, flush: Flush, alerts: Alerts) -> Hashes:
        """Update the log's record for a flush that has nothing to send. Return the alerts that the group must keep."""
        case = self.case(flush, alerts)
        self._decide(case)
        return self._to_keep(case.key) if alerts else self._end_delivery(case.key, flush, alerts)

    def note_wait(self, flush: Flush, before: Alerts, after: Alerts) -> None:
        """Note in the log the new alerts that ended during a wait, such as the peer wait, to still send them."""
        case = self.case(flush, after)
        self.context.nflog.keep(case.key, after_wait(case, before), flush)

    async def _renew_owing(self, flush: Flush, alerts: Alerts, renew: Renew) -> tuple[Flush, Alerts]:
        """Read the group's alerts again after a wait.

        A new alert may have ended during the wait. It is noted in the log, so that the receiver still hears of it.
        """
        flush, renewed = await renew(flush, alerts)
        self.note_wait(flush, alerts, renewed)
        return flush, renewed

    def _is_passed_over(self, flush: Flush, key: Key) -> bool:
        """Whether this integration skips an *extra flush*, one made between the regular ones for certain alerts.

        The flush is skipped if the integration was already notified of the alerts that it was made for. Other changes
        of the group then wait for the next regular flush, as ``group_interval`` demands.
        """
        entry = self.context.nflog.peek(key)
        outbox = self.context.outbox
        if entry is None or self.logged_as or key in outbox.sending or key in outbox.waiting:
            return False
        if entry.timestamp_ns < flush.regular_ns:
            # The last regular flush sent this integration nothing, perhaps because the group was muted. A repeat or a
            # resolution may still be due, so this flush is not skipped.
            return False
        return bool(entry.firing) and flush.unusual.only_for.difference(flush.muted).issubset(entry.firing)

    def _left_to_peer(self, flush: Flush, key: Key) -> Hashes:
        """The alerts that a peer has notified as firing within the last ``group_interval``.

        The result is empty if this node itself has a message to send, because it must then not leave the group to the
        peer.
        """
        nflog, outbox = self.context.nflog, self.context.outbox
        entry = nflog.peek(key)
        if (
            entry is None
            or self.logged_as
            or key in nflog.owing
            or key in outbox.sending
            or key in outbox.waiting
        ):
            return NO_HASHES
        # A peer writes its entry after each delivery, and deliveries vary in length. So two entries can be a little
        # more than one interval apart, which ``STAGGER`` allows for.
        is_recent = abs(flush.now_ns - entry.timestamp_ns) <= flush.interval_us * 1000 * (1 + STAGGER)
        return frozenset(entry.firing) if is_recent and nflog.is_of_peer(entry) else NO_HASHES

    async def _stagger(
        self, flush: Flush, due: Due, renew: Renew, stagger_s: float
    ) -> tuple[Flush, Due | None]:
        """After the peer wait, sleep another ``stagger_s``, so that the entry of a peer that sends now can arrive.

        Then read the group's alerts again, and return the updated flush and what is still due, or None.
        """
        context = self.context
        # The new alerts are noted in the log, so that they are still sent if they end during the sleep below. That is
        # not done for an escalation, because nobody needs to be called for an alert that is over.
        if not flush.is_escalation and (due.entry is None or due.entry.timestamp_ns < flush.now_ns):
            # No peer has notified the group since this flush took its alerts.
            context.outbox.note(flush, due)
        await context.clock.sleep(stagger_s)
        flush, alerts = await self._renew_owing(flush, due.alerts, renew)
        return flush, self._deduplicate(due.key, flush, alerts)

    async def take_over(self, flush: Flush) -> bool:
        """End the message that an earlier flush is still sending to this integration. Return False if there is none."""
        return await self.context.outbox.take_over(self.key(flush), flush)

    def _end_delivery(self, key: Key, flush: Flush, alerts: Alerts) -> Hashes:
        """Forget that the group's message has waited or failed, as nothing is left to send.

        Returns the hashes of the alerts that the group must keep even if they are resolved. Groups of two routes can
        share one ``key``, so nothing is forgotten while another message with that key is on its way.
        """
        context = self.context
        outbox = context.outbox
        if outbox.sending and key in outbox.sending:
            return self._to_keep(key)
        if (failed := self.attempts.mark_done(flush.group_key)) is not None:
            self._abandon(key, flush, failed)
        if outbox.waiting:
            outbox.waiting.pop(key, None)
        if (record := context.nflog.notes(key)) is None:
            return NO_HASHES
        if record.owed or record.maybe_fired or record.partial:
            context.nflog.keep(key, after_flush(self.case(flush, alerts, key)), flush)
        return self._to_keep(key)

    def _abandon(self, key: Key, flush: Flush, failed: Attempt) -> None:
        """Tell the health check that a failed message is given up, because nothing is due any more."""
        context = self.context
        name = flush.receiver, self.integration.kind, self.integration.index
        note_abandoned(context.nflog, name, self.attempts, self.destination, key, failed, context.clock)

    def _to_keep(self, key: Key) -> Hashes:
        """The pending resolutions: the alerts that the group must keep until the integration has heard of their end."""
        record = self.context.nflog.notes(key)
        return NO_HASHES if record is None else united(record.pending, record.owed)

    def outgoing(self, key: Key) -> Outgoing | None:
        """The message that is on its way for a key of the log; None if there is none."""
        sending = next(iter(self.context.outbox.sending.get(key, ())), None)
        return sending if isinstance(sending, Outgoing) else None

    def failing(self, receiver: str) -> Failing | None:
        """How the integration, which belongs to ``receiver``, is failing; None if it is not."""
        context, destination = self.context, self.destination
        name = receiver, self.integration.kind, self.integration.index
        taken_us = context.outbox.taken_us(destination) if isinstance(destination, Destination) else 0
        return failing(context.nflog, name, self.attempts, context.clock, taken_us)

    def _deduplicate(self, key: Key, flush: Flush, alerts: Alerts, *, are_stale: bool = False) -> Due | None:
        """Return what is due by the notification log, or None. This is the ``DedupStage`` of Alertmanager.

        ``are_stale`` says that the alerts were taken before the log's present entry was written.
        """
        # The result is not needed. The call feeds the metrics of the log's queries, which Alertmanager has too.
        self.context.nflog.query(key)
        case = self.case(flush, alerts, key)
        return self._decide(replace(case, is_outdated=True) if are_stale else case)

    def _decide(self, before: Case) -> Due | None:
        """Ask the rules what is due, and apply their side effects, such as updating the log's record. Send nothing."""
        context = self.context
        context.counts.decisions += 1
        if (decision := predict(before)) is None:
            context.counts.decisions_of_rules += 1
            decision = decide(before)
            if decision.why is Why.NOT_OVER and context.on_kept_open is not None:
                context.on_kept_open(decision.case.record.told.intersection(decision.case.alerts.resolved))
        case, due = decision.case, decision.due
        if context.log.isEnabledFor(logging.DEBUG):
            group_key, receiver, kind, index = case.key
            attrs = {"receiver": receiver, "integration": f"{kind}[{index}]", "aggrGroup": group_key.decode()}
            context.log.debug(
                "Decided", extra={"attrs": {**attrs, "due": due is not None, "why": decision.why.value}}
            )
        if case.given_up:
            report_loss(context, case)
        if case.named:
            record_named(case, context.recording)
        if case.record is not before.record:
            context.nflog.keep(case.key, case.record, case.flush)
        if case.flush.muted:
            is_amended = context.removes_muted and due is None
            self._note_muted(case, muted_to_remove(before) if is_amended else NO_HASHES)
        if case.fallback_debts and self.on_fallback_debts is not None:
            self.on_fallback_debts(case)
        if case.flush_again_us is not None:
            case.flush.group.flush_by(context.clock.monotonic_us() + case.flush_again_us)
        return due

    def _note_muted(self, case: Case, removed: Hashes) -> None:
        """Note who was notified of the muted alerts, and then take some of them out of the entry."""
        keep_told(self.context.nflog, case.key, case.flush, at_once=bool(removed))
        if removed:
            self.context.nflog.amend(case.key, removed)

    def _make_outgoing(self, due: Due) -> Outgoing | None:
        """Make the message for what is due.

        If there are no alerts to send, as for resolutions without ``send_resolved``, only write the log and return
        None.
        """
        context, integration = self.context, self.integration
        key, flush = due.case.key, due.case.flush
        counts = context.counts.of(integration.kind, flush.receiver)
        counts.notifications += 1
        if not due.sent_alerts:
            # If an earlier message of the group has failed, report it as given up. The report needs the log's old entry
            # to see whether a peer has delivered that message, so it comes before the new entry is written.
            if key not in context.outbox.sending and (failed := self.attempts.mark_done(flush.group_key)):
                self._abandon(key, flush, failed)
            now_us = context.clock.monotonic_us()
            self._write_log(due, build_notification(due, context.external_url), now_us, now_us)
            return None
        destination, notification = self.destination, None
        if not isinstance(destination, Destination):
            notification = build_notification(due, context.external_url)
            destination = destination(notification)
        report = AttemptReport(integration, self.attempts, self.failed_addresses, counts, context, flush)
        return Outgoing(integration, destination, self.channel, context, report, due, notification)

    async def _refresh(self, renew: Renew, before: Due) -> Due | None:
        """Return what is due now for a message that has waited, or None if nothing is due any more."""
        key, flush = before.key, before.case.flush
        has_peer_delivered = self.context.nflog.has_peer_delivered(key, before.entry)
        if has_peer_delivered and self._deduplicate(key, flush, before.alerts, are_stale=True) is None:
            # A peer has sent this message. Whatever has changed in the group since then waits for the next flush.
            return None
        return self._deduplicate(key, *await renew(flush, before.alerts))

    def _attempt(self, outgoing: Outgoing, refresh: Refresh) -> Awaitable[RunEnd]:
        """Run the message's attempts. This method exists so that ``traced.py`` can put a span around them."""
        return outgoing.run(refresh)

    def _write_log(self, due: Due, notification: Notification, due_us: int, sent_us: int) -> int:
        """Write the log's entry for a delivered message, and update the record's notes.

        Returns the wall time that all nodes show for the message. ``due_us`` is when the message was found due, and
        ``sent_us`` when its successful attempt began.
        """
        is_on_time = (sent_us - due_us) * 1000 < COLLISION_NS
        nflog, case = self.context.nflog, due.case
        key = case.key
        before = nflog.record_of(key)
        if before == case.record:
            # The two records are equal. Passing the identical object lets ``settle`` see that cheaply, and skip a copy.
            before = case.record
        elif is_on_time and before.entry is not None and nflog.has_peer_delivered(key, due.entry):
            # A peer's entry has come while this node waited for the service's answer, so both have sent the message.
            # The group will move its flushes to avoid another such collision.
            nflog.note_collision(before.entry, sent_us)
        record, interval_ns, hides_firing = settle(before, due, Fate.ARRIVED)
        if record is not before:
            nflog.keep(key, record, case.flush)
        data, texts = carried_receiver_data(due), texts_to_log(due, before, notification)
        if data or texts:
            data = with_texts(data, texts)
        at_ns = nflog.record(
            key, due.firing, due.resolved, interval_ns, data, is_on_time=is_on_time, hides_firing=hides_firing
        )
        if (duplicates := self.context.counts.duplicates) is not None and duplicates.is_clustered:
            duplicates.note_entry(
                key, due_us, sent_us, case.flush.repeat_interval_ns if due.sent_alerts else 0
            )
        return at_ns

    def _report(self, outgoing: Outgoing, group: GroupInfo, at_ns: int) -> None:
        """Report a delivered notification to the event recorder and the history."""
        due, notification = outgoing.due, outgoing.notification
        flush = due.case.flush
        recording = self.context.recording
        integration = self.integration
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
                    passed=due.alerts,
                )
            )
        if recording.to_history is not None:
            reason = due.reason_for_people
            if self.logged_as:
                reason += AS_FALLBACK + flush.unusual.fallback_for
            elif due.case.missed:
                reason += ENDED_IN_LINE
            if notification.is_cut:
                reason += CUT
            attempt = self.attempts.of(flush.group_key)
            attempts = 1 if attempt is None else attempt.number
            details = recording.annotations_sent(notification.alerts)
            if (duplicates := self.context.counts.duplicates) is not None and duplicates.is_clustered:
                details += destination_details(self.context.nflog.peek(due.key))
            if waited_us := outgoing.waited_us:
                details += wait_details(waited_us)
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


class InLine(Struct, eq=False):
    """What is left to do of a delivery whose message waits in the queue. Calling it continues the delivery.

    Thousands may wait at once, and a ``partial`` in place of this class would take four times the memory.
    """

    delivery: Delivery
    outgoing: Outgoing
    flush: Flush
    alerts: Alerts
    renew: Renew
    watch: Watch | None

    def __call__(self) -> Awaitable[Outcome]:
        return self.delivery.run_outgoing(self.outgoing, self.flush, self.alerts, self.renew, self.watch)
