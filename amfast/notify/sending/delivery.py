"""One integration of a receiver, and the steps that its reconcilers take: decide, notify, and write the log.

A delivery is built from the configuration, and serves all groups. What belongs to one group is in ``reconciler.py``.
"""

import logging
from collections.abc import Awaitable, Iterable
from copy import replace
from functools import partial
from typing import NamedTuple

from amfast.config.extra import ReceiverExtra
from amfast.config.receivers.common import block_of
from amfast.config.types import IntegrationConfig
from amfast.dispatch.flush import FLUSH_TIME_MIN_S, STAGGER, Flush
from amfast.events import Delivered, GroupInfo, Notified, wait_details, warning_details
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import Integration, Notification
from amfast.model.outcome_words import AS_FALLBACK, CUT, ENDED_IN_QUEUE
from amfast.model.pace import ChannelOf, Destination, DestinationOf
from amfast.model.timestamp import NS
from amfast.notify.decision.case import Case, Due, IntegrationRole, View, Why
from amfast.notify.decision.fast_path import predict
from amfast.notify.decision.muted_alerts import muted_to_remove
from amfast.notify.decision.rules import Decision, Outcome, after_flush, after_wait, decide, settle
from amfast.notify.health.failed_addresses import FailedAddresses
from amfast.notify.health.health import Health
from amfast.notify.log.destination_details import destination_details
from amfast.notify.log.log_keys import Key, log_key
from amfast.notify.log.nflog import COLLISION_NS
from amfast.notify.log.receiver_data import WARNING_CHARS_MAX, with_texts
from amfast.notify.log.record import NO_HASHES, Hashes, Record, united
from amfast.notify.sending.delivery_context import DeliveryContext
from amfast.notify.sending.last_notified_log import keep_last_notified
from amfast.notify.sending.losses import report_loss
from amfast.notify.sending.message import build_notification, carried_receiver_data, texts_to_log
from amfast.notify.unannounced import record_named


class DeliveryTarget(NamedTuple):
    """The input for a :class:`Delivery`: an integration, its settings, and the state that outlives reloads."""

    integration: Integration
    health: Health | None = None
    """A dry run, whose attempts never fail, may leave the record out."""
    destination: DestinationOf | None = None
    """Where the integration's messages wait for permits. With None, they get their own queue, without a rate."""
    logged_as: str = ""
    """For a fallback's integration, the receiver's name in the notification log, such as ``sms (fallback of pager)``.
    """
    fallback_for: str = ""
    """For a fallback's integration, the receiver whose fallback it is."""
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


class Delivery:
    """Notifies one integration for all groups of its receiver."""

    def __init__(self, target: DeliveryTarget, context: DeliveryContext) -> None:
        self.integration = integration = target.integration
        self.context = context
        self.logged_as = target.logged_as
        self.role = IntegrationRole(
            integration.kind,
            integration.send_resolved,
            target.only_changes,
            target.fallback_for,
            target.key_suffix,
            target.storm_notices and block_of(integration.kind).is_chat,
            target.resolve_while_muted and integration.send_resolved,
        )
        self.health = target.health or Health(
            context.nflog,
            context.clock,
            ("", integration.kind, integration.index),
            block_of(integration.kind)(),
        )
        self.destination = target.destination or Destination(self.role.kind, b"%d" % id(self))
        self.failed_addresses = target.failed_addresses
        self.announcing_channel = target.announcing_channel
        self.channel = target.channel or b""

    def key(self, flush: Flush) -> Key:
        """The key in the notification log for the flush's group and this integration."""
        return (
            flush.group_key.encode(),
            self.logged_as or flush.receiver,
            self.role.kind,
            self.integration.index,
        )

    def key_of(self, group_key: str, receiver: str) -> Key:
        """The key in the notification log for a group and this integration, where no flush is at hand."""
        return log_key(group_key, self.logged_as or receiver, self.role.kind, self.integration.index)

    def record(self, flush: Flush) -> Record:
        return self.context.nflog.record_of(self.key(flush))

    def activate(self) -> None:
        """Point the health record, which outlives reloads, at this configuration's destination and addresses."""
        health, destination, queues = self.health, self.destination, self.context.outbox.queues
        health.failed_addresses = self.failed_addresses
        health.accepted_us = (
            partial(queues.taken_us, destination) if isinstance(destination, Destination) else int
        )

    # The decision

    def case(self, view: View) -> Case:
        """Gather all that the rules need for a decision."""
        context, flush = self.context, view.flush
        nflog, key, now_ns = context.nflog, self.key(flush), context.clock.now_ns()
        record = nflog.record_of(key)
        age_ns = 0 if record.entry is None else nflog.age_ns(key, record.entry, flush.now_ns)
        case = Case(key, view, view.alerts, self.role, record, context.facts, now_ns, age_ns)
        if not record.undelivered or (place := context.outbox.places.get(key)) is None:
            return case
        # Alertmanager retries for as long as a flush of its last node may take. See ``rules._to_give_up``.
        retried_s = (
            max(flush.interval_us / 1e6, FLUSH_TIME_MIN_S)
            + context.last_peer_wait_s()
            + context.cluster_wait_s()
        )
        return replace(
            case,
            waiting_since_ns=now_ns - (context.clock.monotonic_us() - place.since_us) * 1000,
            down_error=place.down_error,
            expired_ns=self.health.failed_ns - int(retried_s * NS),
        )

    def begin(self, view: View) -> Due | None:
        """Make the first decision on a flush. If nothing is due, the flush is over for this integration."""
        if (view.flush.only_for or view.flush.is_standby) and self._skips(view):
            return None
        if (due := self.deduplicate(view)) is None:
            self.end(view)
        return due

    def _skips(self, view: View) -> bool:
        """Whether the integration skips a flush that Alertmanager would not make. The group then keeps resolved alerts.

        An extra flush for certain alerts is skipped if the integration was notified of them since the last regular
        flush. A standby flush is skipped if a peer has notified the group within the last ``group_interval``.
        """
        flush, nflog = view.flush, self.context.nflog
        entry = nflog.peek(key := self.key(flush))
        if entry is None or not entry.firing or self.logged_as or self.context.outbox.is_undelivered(key):
            return False
        resolved = frozenset(flush.alerts.resolved)
        has_all = flush.only_for and flush.only_for.difference(view.muted).issubset(entry.firing)
        if has_all and entry.timestamp_ns >= flush.regular_ns:
            view.retained |= resolved
            return True
        # Deliveries vary in length, so a peer's entries can be a little more than one interval apart.
        is_recent = abs(flush.now_ns - entry.timestamp_ns) <= flush.interval_us * 1000 * (1 + STAGGER)
        if (
            flush.is_standby
            and view.alerts.firing
            and is_recent
            and nflog.is_of_peer(entry)
            and key not in nflog.undelivered_keys
        ):
            # The peer may die before it sends these resolutions.
            view.retained |= resolved.intersection(entry.firing)
            return True
        return False

    def deduplicate(self, view: View, stale_alerts: Alerts | None = None) -> Due | None:
        """Return what is due by the notification log, or None. This is the ``DedupStage`` of Alertmanager.

        ``stale_alerts`` replace those of the view. They were taken before the log's present entry was written.
        """
        context = self.context
        if view.alerts:
            context.nflog.query(self.key(view.flush))  # This feeds Alertmanager's query metrics.
        case = self.case(view)
        if stale_alerts is not None:
            case = replace(case, alerts=stale_alerts, is_outdated=True)
        context.counts.decisions += 1
        if (decision := predict(case)) is None:
            context.counts.decisions_of_rules += 1
            decision = decide(case)
        return self.apply(case, decision)

    def apply(self, before: Case, decision: Decision) -> Due | None:
        """Carry out what a decision changes, such as the record. Send nothing."""
        context, case, due = self.context, decision.case, decision.due
        flush = case.view.flush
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
            context.nflog.keep(case.key, case.record, flush)
        for key, record in case.other_records:
            context.nflog.keep(key, record, flush)
        if case.view.muted:
            removed = muted_to_remove(before) if context.removes_muted and due is None else NO_HASHES
            keep_last_notified(context.nflog, case.key, case.view, force=bool(removed))
            if removed:
                context.nflog.amend(case.key, removed)
        if decision.why is Why.NOT_OVER and context.on_kept_open is not None:
            context.on_kept_open(case.record.notified.intersection(case.alerts.resolved))
        if case.flush_again_us is not None:
            flush.group.flush_by(context.clock.monotonic_us() + case.flush_again_us)
        return due

    def keep_new_alerts(self, view: View) -> None:
        """Record the new alerts of a view that has to wait as undelivered, as a flush or a halt may drop the view.

        A fallback gets them from its primaries. An entry that is newer than the view may have resolved them already.
        """
        case = self.case(view)
        is_kept = view.keeps_ended and not self.role.fallback_for and case.record.at_ns < view.flush.now_ns
        if is_kept and (due := (predict(case) or decide(case)).due) is not None:
            self.context.outbox.settle(due, Outcome.WAITS)

    def note_wait(self, view: View, before: Alerts) -> None:
        """Note in the log the new alerts that were resolved during a wait, so that they are still sent."""
        case = self.case(view)
        self.context.nflog.keep(case.key, after_wait(case, before), view.flush)

    def end(self, view: View) -> None:
        """Forget that the group's notification has waited or failed, as nothing is left to send.

        Sibling routes share a key, so nothing is forgotten while another notification with that key is in progress.
        """
        context, flush = self.context, view.flush
        outbox, key = context.outbox, self.key(flush)
        if outbox.sending and key in outbox.sending:
            return
        self._abandon(key, flush)
        if outbox.places:
            outbox.places.pop(key, None)
        record = context.nflog.notes(key)
        if record is not None and (record.undelivered or record.maybe_fired or record.partial):
            context.nflog.keep(key, after_flush(self.case(view)), flush)

    def _abandon(self, key: Key, flush: Flush) -> None:
        """If the group's notification has failed, report to the health record that it is given up."""
        if (failed := self.health.forget(flush.group_key)) is not None:
            self.health.on_abandoned(key, failed, self.destination)

    def retained(self, flush: Flush) -> Hashes:
        """The alerts that the group must keep even if they are resolved, until the integration was notified of that."""
        record = self.context.nflog.notes(self.key(flush))
        return NO_HASHES if record is None else united(record.pending, record.undelivered)

    # The notification and its entry

    def count_notification(self, due: Due) -> None:
        self.context.counts.of(self.role.kind, due.case.flush.receiver).notifications += 1

    def notify(self, _due: Due, notification: Notification) -> Awaitable[None]:
        """Make one request. Raises NotifyError."""
        return self.integration.notify(notification)

    def write_log(self, due: Due) -> None:
        """Write the entry for a decision that has no alerts to send."""
        if due.key not in self.context.outbox.sending:
            # The health record needs the old entry, to see whether a peer has delivered what has failed here.
            self._abandon(due.key, due.case.flush)
        now_us = self.context.clock.monotonic_us()
        self._write_log(due, build_notification(due, self.context.external_url), now_us, now_us)

    def on_delivered(
        self, due: Due, notification: Notification, due_us: int, sent_us: int, waited_us: int
    ) -> None:
        """Write the entry of a notification that was delivered, and report it. See :meth:`_write_log` for the times."""
        at_ns = self._write_log(due, notification, due_us, sent_us)
        if (group := due.case.flush.group_info) is not None:
            self._report(due, notification, group, at_ns, waited_us)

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
        record, interval_ns, hides_firing = settle(before, due, Outcome.DELIVERED)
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

    def _report(
        self, due: Due, notification: Notification, group: GroupInfo, at_ns: int, waited_us: int
    ) -> None:
        """Report a delivered notification to the event recorder and the history."""
        view, flush = due.case.view, due.case.flush
        recording = self.context.recording
        integration = self.integration
        if recording.to_recorder is not None:
            recording.to_recorder(
                Notified(
                    alerts=notification.alerts,
                    firing=due.firing,
                    resolved=due.resolved,
                    muted=view.muted,
                    group=group,
                    repeat_interval_ns=flush.repeat_interval_ns,
                    reason=due.reason,
                    flush_id=flush.number,
                    integration=integration.kind,
                    index=integration.index,
                    muted_among=flush.alerts if view.muted else (),
                    passed=due.alerts,
                )
            )
        if recording.to_history is not None:
            reason = due.reason_for_people
            if self.logged_as:
                reason += AS_FALLBACK + self.role.fallback_for
            elif due.case.missed:
                reason += ENDED_IN_QUEUE
            if notification.is_cut:
                reason += CUT
            attempt = self.health.attempt_of(flush.group_key)
            attempts = 1 if attempt is None else attempt.number
            details = recording.annotations_sent(notification.alerts)
            if (duplicates := self.context.counts.duplicates) is not None and duplicates.is_clustered:
                details += destination_details(self.context.nflog.peek(due.key))
            if waited_us:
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


def last_firing_ns(deliveries: Iterable[Delivery], group_key: str, receiver: str) -> int:
    """The wall time at which one of some integrations was last notified of a group's firing alert; else 0."""
    entries = (each.context.nflog.peek(each.key_of(group_key, receiver)) for each in deliveries)
    return max((entry.timestamp_ns for entry in entries if entry is not None and entry.firing), default=0)
