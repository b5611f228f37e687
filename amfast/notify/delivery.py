"""Delivers a flush to one integration: deduplicate, notify with retries, and write the notification log."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Collection, Iterable, Mapping, Sequence
from functools import partial
from typing import Final, Literal, NamedTuple

from amfast._ext.codec.pb import EntryFields
from amfast.dispatch.flush import MARGIN_US, Acknowledged, Flush
from amfast.events import Delivered, Notified, wait_details, warning_details
from amfast.model.flush_alerts import Alerts
from amfast.model.labels import Labels
from amfast.model.news import only
from amfast.model.notification import WITH_ONE_INCIDENT, Integration, Need, Notification
from amfast.model.pace import Destination, DestinationOf
from amfast.notify.acknowledged import reminders, with_acknowledged
from amfast.notify.attempts import Attempts
from amfast.notify.dedup import ALL_RESOLVED, FIRST, SOME_RESOLVED, Due, reason_to_notify
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.failed_addresses import FailedAddresses
from amfast.notify.failing import note_abandoned, note_ended_in_line
from amfast.notify.missed import (
    AS_FALLBACK,
    CUT,
    ENDED_IN_LINE,
    MISSED_LABEL,
    Missed,
    refused_for_good,
    sort_out,
    still_owed,
)
from amfast.notify.nflog import COLLISION_NS
from amfast.notify.outgoing import IntegrationState, Outgoing, Refresh
from amfast.notify.partial import forget_partial
from amfast.notify.pending_resolved import Key
from amfast.notify.receiver_data import (
    ACKNOWLEDGED_AT,
    ALL_LISTED_AT,
    KEY_SUFFIX,
    LEFT_OUT,
    NO_RESOLUTIONS,
    NOTES,
    WARNING,
    WARNING_CHARS_MAX,
    WAS_CUT,
    acknowledged_ns,
    all_listed_ns,
    listed_text,
    texts_in,
    with_texts,
)
from amfast.notify.relapses import (
    ends_among_sent,
    note_corrections,
    note_recoveries,
    note_unsent_ends,
    of_present_incidents,
    overlooked,
    owed_to_fallback,
    recovered_ns,
    relapsed,
    to_correct,
    unlogged_ends,
)
from amfast.notify.urgency import News, news_of

_NOTHING: frozenset[int] = frozenset()
_LOOK_AGAIN_US: Final = 10_000_000
"""After a start, a group in which only doubted alerts fire is flushed this often, to see whether they are repeated."""
Renew = Callable[[Flush, Alerts], Awaitable[tuple[Flush, Alerts]]]
"""Gives a flush, and those of its alerts that pass the stages, as they are now."""
Watch = Callable[[Outgoing], None]
"""Is called with each notification before its attempts begin."""
OnLost = Callable[[Flush, Missed], None]
"""Is called with alerts that never arrived, and that have resolved meanwhile."""
LastWord = Literal["firing", "resolved", "fired", "muted"]
"""An integration without ``send_resolved`` knows only that an alert has fired. A muted one was notified before."""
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


class Delivery:
    """One integration's part of the pipeline."""

    def __init__(self, target: DeliveryTarget, context: DeliveryContext) -> None:
        self.integration = integration = target.integration
        self.attempts = target.attempts or Attempts()
        self.destination = target.destination or Destination(integration.kind, b"%d" % id(self))
        self.logged_as = target.logged_as
        self.only_changes = target.only_changes
        self._key_suffix = target.key_suffix
        self.failed_addresses = target.failed_addresses
        self._channel = IntegrationState(integration, self.destination, self.attempts, self.failed_addresses)
        self._context = context
        self.on_lost: OnLost | None = None
        self.stands_in_for: Sequence[Delivery] = ()
        """For an integration of a fallback, those of the receiver that is notified first."""
        self.corrects: Sequence[Delivery] = ()
        """Without ``send_resolved``, the integrations of its fallback that have it (``relapses.py``)."""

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
        context, key = self._context, self.key(flush)
        if flush.only_for and self._is_passed_over(flush, key):
            return self._pending(key).union(alerts.resolved, flush.muted_resolved)
        if key in context.outbox.sending and await context.outbox.take_over(key, flush):
            flush, alerts = await renew(flush, alerts)
        due = self._deduplicate(key, flush, alerts)
        if due is not None and stagger_s:
            flush, due = await self._stagger(flush, due, renew, stagger_s)
        if due is not None:
            due = await self._notify(flush, due, renew, watch)
        self._settle(flush, key)
        forget_partial(context.nflog, key, flush)
        # The group is about to forget the resolved alerts, and a crash must not lose the entry too.
        if due is not None and due.resolved and (on_disk := context.nflog.pending_write()) is not None:
            await on_disk
        return self._pending(key)

    def _is_passed_over(self, flush: Flush, key: Key) -> bool:
        """Whether a flush is out of turn for another integration. This one then keeps to ``group_interval``."""
        entry, outbox = self._context.nflog.peek(key), self._context.outbox
        if entry is None or self.logged_as or key in outbox.sending or key in outbox.waiting:
            return False
        if entry.timestamp_ns < flush.regular_ns:
            return False  # A mute may have stopped its repeat or resolution, and it has had no message since.
        return bool(entry.firing) and flush.only_for.difference(flush.muted).issubset(entry.firing)

    async def _stagger(
        self, flush: Flush, due: Due, renew: Renew, stagger_s: float
    ) -> tuple[Flush, Due | None]:
        """Wait a little longer for the peers, and give what is due then."""
        context = self._context
        # An escalation that ends within the peer wait is owed to nobody.
        if not flush.is_escalation and (due.entry is None or due.entry.timestamp_ns < flush.now_ns):
            context.outbox.note(flush, due)  # No peer has notified the group since these alerts were taken.
        had_firing_news = bool(due.newly_firing())
        await context.clock.sleep(stagger_s)
        flush, alerts = await renew(flush, due.alerts)
        fresh = self._deduplicate(due.key, flush, alerts)
        if fresh is not None and had_firing_news and fresh.missed and news_of(fresh)[0] is News.MISSED:
            # Only a peer that has tried knows whether the service was down. It says so by its next flush.
            context.outbox.note(flush, fresh).first_turn_us = flush.next_us or 0
        return flush, fresh

    async def take_over(self, flush: Flush) -> bool:
        """End what an earlier flush of the group still does to deliver here. False if there is nothing."""
        return await self._context.outbox.take_over(self.key(flush), flush)

    def _settle(self, flush: Flush, key: Key) -> None:
        """Note that the group has nothing left to send, unless the group of a twin route has."""
        context = self._context
        if key in context.outbox.sending:
            return
        self._settle_attempt(flush, key)
        if context.outbox.waiting:
            context.outbox.waiting.pop(key, None)
        if key in (unannounced := context.nflog.unannounced):
            owed = still_owed(context.nflog, key, flush, has_fallback=self._has_fallback)
            unannounced.keep(key, owed, flush.next_us)

    def _settle_attempt(self, flush: Flush, key: Key) -> None:
        context = self._context
        if (
            key not in context.outbox.sending
            and (failed := self.attempts.settle(flush.group_key)) is not None
        ):
            name = flush.receiver, self.integration.kind, self.integration.index
            note_abandoned(context.nflog, name, self.attempts, self.destination, key, failed, context.clock)

    def _pending(self, key: Key) -> frozenset[int]:
        """The alerts that the group has to keep when they are resolved, as the integration has yet to hear of that."""
        nflog = self._context.nflog
        pending = nflog.pending_resolved.of(key)
        return pending | nflog.unannounced.of(key) if key in nflog.unannounced else pending

    def keep_pending(self, flush: Flush, alerts: Alerts) -> frozenset[int]:
        """Remember the muted alerts that were notified as firing, and give all whose resolution is pending.

        ``alerts`` are the other alerts of the group.
        """
        nflog, key = self._context.nflog, self.key(flush)
        waiting = self._context.outbox.waiting.get(key) if flush.muted else None
        if waiting is not None and waiting.unconfirmed:
            # The mute ends the attempts, one of which may have opened an incident. Those of a relapse go on.
            maybe_open = waiting.unconfirmed.intersection(flush.muted) - self.relapsed(flush)
            nflog.pending_resolved.keep(key, nflog.pending_resolved.of(key) | maybe_open, flush.next_us)
        if not alerts:
            self._settle(flush, key)
        self._inherit_acknowledged(flush)
        if self.integration.send_resolved and (flush.muted or key in nflog.pending_resolved):
            others = nflog.pending_resolved.of(key) if flush.is_escalation else alerts.hashes
            nflog.keep_pending(key, flush.muted, others, flush.next_us)
        return self._pending(key)

    def _inherit_acknowledged(self, flush: Flush) -> None:
        if flush.number == 1 and flush.acknowledged is not None:
            renamed_groups = self._context.outbox.renamed_groups
            for delivery in [self] if self.integration.send_resolved else self.corrects:
                renamed_groups.inherit_heard(delivery.key(flush), flush, flush.acknowledged.hashes)

    def has_muted_news(self, flush: Flush) -> bool:
        """Whether a muted alert has resolved or relapsed, which may matter although none has passed the stages."""
        acknowledged = flush.acknowledged
        if acknowledged is not None and (acknowledged.firing != acknowledged.hashes or self.relapsed(flush)):
            return True
        return self._has_muted_resolution(flush)

    def relapsed(self, flush: Flush) -> frozenset[int]:
        """See :func:`amfast.notify.relapses.relapsed`."""
        if (acknowledged := flush.acknowledged) is None:
            return _NOTHING
        self._inherit_acknowledged(flush)
        nflog, key = self._context.nflog, self.key(flush)
        if not self.integration.send_resolved:
            corrected = of_present_incidents(acknowledged, self._to_correct(flush, acknowledged.firing))
            return owed_to_fallback(nflog, key, acknowledged).union(
                corrected, flush.fired_again & acknowledged.owed
            )
        hashes = relapsed(nflog, key, acknowledged, is_first=not (self.logged_as or flush.is_escalation))
        if hashes and self.stands_in_for:
            return hashes - self._left_to_first(flush, acknowledged, hashes)
        return hashes

    def _to_correct(self, flush: Flush, firing: Collection[int]) -> dict[int, int]:
        """See :func:`amfast.notify.relapses.to_correct`."""
        if not self.corrects:
            return {}
        fallback_keys = [stand_in.key(flush) for stand_in in self.corrects]
        return to_correct(self._context.nflog, self.key(flush), fallback_keys, frozenset(firing))

    def _left_to_first(
        self, flush: Flush, acknowledged: Acknowledged, hashes: frozenset[int]
    ) -> frozenset[int]:
        """The relapses that every first integration has got, or is owed itself. Its failure would bring them here."""
        nflog, owner = self._context.nflog, flush.fallback_for or flush.receiver
        sent_ns = recovered_ns(nflog, self.key(flush), hashes - acknowledged.owed)
        hashes = frozenset(sent_ns)
        for first in self.stands_in_for:
            if first.corrects:
                continue
            entry = nflog.peek(key := first.key_of(flush.group_key, owner))
            firing, paged_ns = ((), 0) if entry is None else (entry.firing, entry.timestamp_ns)
            paged = frozenset(one for one in hashes.intersection(firing) if paged_ns > sent_ns[one])
            hashes = paged.union(recovered_ns(nflog, key, hashes))
        return hashes

    def recovered_ns(self, flush: Flush, alerts: Alerts) -> dict[int, int]:
        """See :func:`amfast.notify.relapses.recovered_ns`."""
        if not self.integration.send_resolved:
            return {}
        return recovered_ns(self._context.nflog, self.key(flush), frozenset(alerts.firing))

    def returned(self, alerts: Alerts, entry: EntryFields | None) -> frozenset[int]:
        """Those of :meth:`new_incidents` that are a reason to notify.

        Alertmanager leaves them to the next repeat. Without ``send_resolved`` that is an everyday case, so it stays
        as it is unless somebody is on call for the alert. A fallback gets them only when it is due.
        """
        if self.integration.send_resolved:
            return self.new_incidents(alerts, entry)
        return _NOTHING if self.logged_as else self.new_incidents(alerts, entry, self._context.is_on_call)

    def new_incidents(
        self, alerts: Alerts, entry: EntryFields | None, is_wanted: Callable[[Labels], bool] = bool
    ) -> frozenset[int]:
        """The alerts of a new incident that the entry still has as firing, because no resolution was sent.

        A node that senders reach late takes old alerts for new incidents, so their starts have to be later too. Only a
        fallback goes by the incident alone: there a copy is better than an outage hidden by a start that is used again.
        """
        if entry is None:
            return _NOTHING
        earlier = [] if self.logged_as else alerts.begun_before(entry.timestamp_ns + 1)
        if len(earlier) == len(alerts):
            return _NOTHING
        context = self._context
        later = only(alerts.without(earlier).still_firing(), frozenset(entry.firing))
        return frozenset(
            alert_hash
            for alert_hash, began_ns, alert in zip(
                later.hashes, later.incidents_ns(0, len(later)), later, strict=True
            )
            if context.restored.is_new_incident(
                began_ns, alert.starts_at.ns, entry.timestamp_ns, context.started_ns
            )
            and is_wanted(alert.labels)
        )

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
        left_ns = flush.repeat_interval_ns - self._listed_ago_ns(key, entry, flush.now_ns)
        return flush.now_ns + left_ns + 1 if left_ns >= 0 else None

    def _listed_ago_ns(self, key: Key, entry: EntryFields, now_ns: int) -> int:
        """The age of the last message that listed all alerts, from which the repeat interval counts."""
        age_ns = self._context.nflog.age_ns(key, entry, now_ns)
        return age_ns + entry.timestamp_ns - all_listed_ns(entry) if entry.receiver_data else age_ns

    def notified(self, flush: Flush) -> frozenset[int]:
        """The alerts that the integration has got as firing, or that wait for its destination."""
        nflog, key = self._context.nflog, self.key(flush)
        entry = nflog.peek(key)
        return nflog.omitted(key).union(() if entry is None else entry.firing, nflog.unannounced.of(key))

    def last_words(self, group_key: str, receiver: str, since_ns: Mapping[int, int]) -> dict[int, LastWord]:
        """What the integration has last got of some alerts. By hash, ``since_ns`` rules out older resolutions."""
        nflog, integration, hashes = self._context.nflog, self.integration, frozenset(since_ns)
        key = self.key_of(group_key, receiver)
        muted = hashes & nflog.pending_resolved.of(key)
        words: dict[int, LastWord] = dict.fromkeys(muted, "muted")
        if (entry := nflog.peek(key)) is None:
            return words
        hashes -= muted
        firing, sent_ns = hashes.intersection(entry.firing), recovered_ns(nflog, key, hashes)
        resolved = [alert_hash for alert_hash, at_ns in sent_ns.items() if at_ns >= since_ns[alert_hash]]
        if not integration.send_resolved:
            words.update(dict.fromkeys((*firing, *resolved), "fired"))
            return words
        words.update(dict.fromkeys(firing, "firing"))
        words.update(dict.fromkeys(resolved, "resolved"))
        return words

    def outdated(
        self, group_key: str, receiver: str, starts: Mapping[int, tuple[int, int]], *, is_first: bool
    ) -> set[int]:
        """The alerts whose present incidents began after the integration was last told that they fire.

        ``starts`` gives by hash when the incident began, and the start that its sender names. A receiver that
        ``is_first`` to be notified, and has got a resolution, also gets the next incident of an acknowledged alert.
        """
        context, key = self._context, self.key_of(group_key, receiver)
        if (entry := context.nflog.peek(key)) is None:
            return set()
        told_ns = dict.fromkeys(starts.keys() & entry.firing, entry.timestamp_ns)
        if not (is_first and self.integration.send_resolved):
            told_ns |= recovered_ns(context.nflog, key, frozenset(starts))
        return {
            alert_hash
            for alert_hash, at_ns in told_ns.items()
            if context.restored.is_new_incident(*starts[alert_hash], at_ns, context.started_ns)
        }

    def outgoing(self, key: Key) -> Outgoing | None:
        """The notification of a group that is on its way; None if there is none."""
        sending = next(iter(self._context.outbox.sending.get(key, {}).values()), None)
        return sending if isinstance(sending, Outgoing) else None

    def key(self, flush: Flush) -> Key:
        """The key of a group's entry in the notification log."""
        return self.key_of(flush.group_key, flush.receiver)

    def key_of(self, group_key: str, receiver: str) -> Key:
        """The same key, for a group that is not being flushed."""
        integration = self.integration
        return group_key.encode(), self.logged_as or receiver, integration.kind, integration.index

    def _deduplicate(self, key: Key, flush: Flush, alerts: Alerts) -> Due | None:
        """The notification that is due, if the notification log does not have it yet."""
        nflog, restored = self._context.nflog, self._context.restored
        if flush.muted or nflog.pending_resolved:
            self.keep_pending(flush, alerts)
        if not alerts and not self.has_muted_news(flush):
            return None
        send_resolved = self.integration.send_resolved
        entry = nflog.query(key)
        alerts, acknowledged = self._choose_alerts(key, flush, alerts, entry), flush.acknowledged
        missed = self._missed(key, flush, alerts) if nflog.unannounced else _NOTHING
        if alerts.resolved and (refused := refused_for_good(nflog, key, alerts)):
            alerts = _without(alerts, refused - self.notified(flush))
        firing, resolved = alerts.firing, alerts.resolved
        if not firing and self._has_muted_resolution(flush):
            resolved += flush.muted_resolved
        age_ns = 0 if entry is None else self._listed_ago_ns(key, entry, flush.now_ns)
        reminded = _NOTHING if entry is None or acknowledged is None else self._reminded(key, flush, entry)
        interval_ns = 0 if reminded else flush.repeat_interval_ns
        returned = self.returned(alerts, entry) | self._fired_again(flush, firing, entry)
        reason = reason_to_notify(
            entry._replace(firing=tuple(frozenset(entry.firing) - returned)) if entry and returned else entry,
            firing,
            self._without_resent(key, alerts, entry) if firing and resolved and send_resolved else resolved,
            nflog.omitted(key),
            send_resolved=send_resolved,
            acknowledged=_NOTHING if acknowledged is None else acknowledged.hashes - self.relapsed(flush),
            repeat_interval_ns=interval_ns,
            age_ns=age_ns,
        )
        if reason is None and missed:
            reason = SOME_RESOLVED if firing else ALL_RESOLVED
        if reason is None:
            nflog.forget_omitted(key)
            if entry is not None and resolved and not (send_resolved or self.logged_as):
                note_unsent_ends(nflog, entry, flush, firing)
            return None
        if not restored.allows(reason, alerts):
            if reminded and self._context.clock.now_ns() < restored.doubted_until_ns:
                # The page is due, and lacks only the first report of its alerts since the start.
                flush.group.flush_by(self._context.clock.monotonic_us() + _LOOK_AGAIN_US)
            return None
        sent_alerts = self._sent_alerts(flush, alerts, entry, missed) if resolved else alerts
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

    def _reminded(self, key: Key, flush: Flush, entry: EntryFields) -> frozenset[int]:
        """The alerts whose acknowledgement has ended since the last message of all alerts was made."""
        logged_ns = flush.now_ns - self._context.nflog.age_ns(key, entry, flush.now_ns)
        made_before_ns = entry.timestamp_ns - min(all_listed_ns(entry), acknowledged_ns(entry))
        return reminders(flush, logged_ns - made_before_ns)

    def _fired_again(
        self, flush: Flush, firing: Collection[int], entry: EntryFields | None
    ) -> frozenset[int]:
        """The alerts that have ended and are news again, although the entry has them as firing.

        They stay so while they wait, even if the fallback gets them meanwhile. They would else count as never arrived.
        """
        if entry is None:
            return _NOTHING
        nflog = self._context.nflog
        is_told_by_first = self.logged_as and not self.integration.send_resolved
        hashes = flush.fired_again if is_told_by_first else unlogged_ends(nflog, entry)
        if self.corrects:
            hashes = hashes.union(self._to_correct(flush, firing), nflog.unannounced.of(self.key(flush)))
        return hashes.intersection(firing, entry.firing) if hashes else _NOTHING

    def _without_resent(self, key: Key, alerts: Alerts, entry: EntryFields | None) -> Collection[int]:
        """The resolved alerts, except those whose present end an earlier message than the last one has had.

        Prometheus sends a resolution again for 15 minutes. Behind a load balancer that reaches some nodes only, so the
        entry of a peer may lack it.
        """
        unlogged = frozenset(alerts.resolved).difference(() if entry is None else entry.resolved)
        if not unlogged or not (sent_ns := recovered_ns(self._context.nflog, key, unlogged)):
            return alerts.resolved
        return frozenset(alerts.resolved) - ends_among_sent(alerts, sent_ns)

    def _sent_alerts(
        self, flush: Flush, alerts: Alerts, entry: EntryFields | None, missed: frozenset[int]
    ) -> Alerts:
        """The alerts of a message, which may lack resolved ones that its entry in the log has."""
        if not self.integration.send_resolved:
            return _without(alerts, frozenset(alerts.resolved) - missed) if missed else alerts.still_firing()
        if flush.lingering and entry is not None:
            # The new entry keeps them all the same, or a resolution that is posted again would be sent again.
            known = flush.lingering.intersection(alerts.resolved, entry.resolved)
            return _without(alerts, known - missed) or alerts
        return alerts

    def _choose_alerts(self, key: Key, flush: Flush, alerts: Alerts, entry: EntryFields | None) -> Alerts:
        """The alerts that a message may have, given those that have passed the stages."""
        nflog, restored = self._context.nflog, self._context.restored
        send_resolved = self.integration.send_resolved
        if (acknowledged := flush.acknowledged) is not None:
            notified = (
                *(() if entry is None else entry.firing),
                *(nflog.omitted(key) if send_resolved else ()),
                *self.relapsed(flush),
                # A message that is sent anyway lists all, unless that would escalate them.
                *(() if flush.is_escalation or flush.fallback_for else acknowledged.firing),
            )
            alerts = with_acknowledged(alerts, acknowledged, notified)
        if restored.downtimes:
            alerts = self._without_doubted(key, flush, alerts, entry)
        if flush.maybe_inhibited:
            alerts = _without_new(alerts, flush.maybe_inhibited, entry)
        if flush.is_escalation and alerts.resolved:
            # A receiver with ``min_age`` may have escalated an alert to another integration only.
            unknown = frozenset(alerts.resolved).difference(
                self.notified(flush), () if entry is None else entry.resolved
            )
            alerts = _without(alerts, unknown) if unknown else alerts
        if self.only_changes and entry is not None and alerts.resolved:
            alerts = _without(alerts, self._old_recoveries(key, alerts, entry))
        return alerts

    def _old_recoveries(self, key: Key, alerts: Alerts, entry: EntryFields) -> list[int]:
        """The resolutions that Prometheus sends again for 15 minutes after they were notified."""
        nflog = self._context.nflog
        hashes = frozenset(alerts.resolved).difference(
            entry.firing, nflog.omitted(key), nflog.unannounced.of(key)
        )
        if not hashes:
            return []
        unknown = only(alerts, hashes)
        ends = zip(unknown.hashes, unknown, strict=True)
        return [hashed for hashed, alert in ends if alert.ends_at_ns < entry.timestamp_ns]

    def _without_doubted(self, key: Key, flush: Flush, alerts: Alerts, entry: EntryFields | None) -> Alerts:
        """Leave out the alerts from disk that may have resolved, and have the group look again for their repeats."""
        context = self._context
        pending = context.nflog.pending_resolved
        trusted, has_lapsed = context.restored.trusted(
            alerts, entry, pending.of(key), lists_all=not (self.logged_as or flush.is_escalation)
        )
        if len(trusted) < len(alerts) and entry is not None and self.integration.send_resolved:
            # The next entry will lack the notified ones among them, whose resolution is still owed.
            left_out = frozenset(alerts.firing).difference(trusted.firing).intersection(entry.firing)
            pending.keep(key, pending.of(key) | left_out, flush.next_us)
        if len(trusted) < len(alerts) and not (self.logged_as or flush.is_escalation):
            known = self.notified(flush).union(() if entry is None else entry.resolved)
            if overtaken := context.restored.overtaken(alerts) - known:
                unannounced = context.nflog.unannounced
                unannounced.keep(key, unannounced.of(key) | overtaken, flush.next_us)
        left_us = (context.restored.doubted_until_ns - context.clock.now_ns()) // 1000
        if (has_lapsed or len(trusted) < len(alerts)) and left_us > 0:
            # Once something is notified, further flushes out of turn would page for every change of the group.
            wait_us = left_us if trusted.firing and not has_lapsed else min(left_us, _LOOK_AGAIN_US)
            flush.group.flush_by(context.clock.monotonic_us() + wait_us + MARGIN_US)
        return trusted

    def _missed(self, key: Key, flush: Flush, alerts: Alerts) -> frozenset[int]:
        """The alerts that have resolved before the integration was notified of them, and that it still has to get."""
        if key not in self._context.nflog.unannounced:
            return _NOTHING
        integration = self.integration
        # A resolution alone would tell nobody anything, and could close an incident that people want to close by hand.
        # A fallback is the last to hear of the alert, so there an incident is opened for it instead.
        is_unwanted = integration.kind in WITH_ONE_INCIDENT and not (
            (integration.send_resolved and alerts.firing) or self.logged_as
        )
        missed = sort_out(
            self._context, key, flush, alerts, can_send=not is_unwanted, has_fallback=self._has_fallback
        )
        # Only the first node warns, because a later one seldom delivers the page that would end the warning.
        if missed.lost and is_unwanted and not self._context.cluster_wait_s():
            note_ended_in_line(self._context.nflog, key, self.attempts, missed.since_ns)
        if missed.lost and self.on_lost is not None:
            self.on_lost(flush, missed)
        return missed.to_send

    async def _notify(self, flush: Flush, due: Due, renew: Renew, watch: Watch | None) -> Due | None:
        """Notify and write the log. Gives what was due in the end, or None if a wait has left nothing."""
        context = self._context
        due_us = sent_us = context.clock.monotonic_us()
        context.counts.of(self.integration.kind, flush.receiver).notifications += 1
        notification, waited_us = self._notification(flush, due), 0
        if notification.alerts:
            outgoing = Outgoing(self._channel, context, flush, due, notification)
            if watch is not None:
                watch(outgoing)
            if not await self._attempt(outgoing, partial(self._refresh, renew)):
                return None
            flush, due, notification = outgoing.flush, outgoing.due, outgoing.notification
            sent_us, waited_us = outgoing.attempt_began_us or context.clock.monotonic_us(), outgoing.waited_us
        else:
            # The entry that is about to be replaced shows whether a peer has delivered what failed here.
            self._settle_attempt(flush, due.key)
        data, kept = _receiver_data(due), self._texts_to_log(flush, due, notification)
        at_ns = self._write_log(flush, due, with_texts(data, kept) if data or kept else b"", due_us, sent_us)
        if notification.alerts:
            self._record(flush, due, notification, at_ns, waited_us)
        return due

    def _texts_to_log(self, flush: Flush, due: Due, notification: Notification) -> Mapping[str, str]:
        """What the integration keeps, and the notes of ``receiver_data.py``."""
        kept = notification.kept
        if notification.listed is not None and due.entry is not None:
            kept = {**kept, ALL_LISTED_AT: str(all_listed_ns(due.entry)), **listed_text(notification.listed)}
        if flush.acknowledged is not None and not flush.acknowledged.firing.isdisjoint(due.firing):
            kept = {**kept, ACKNOWLEDGED_AT: str(flush.now_ns)}
        if key_suffix := self._key_suffix_of(due):
            kept = {**kept, KEY_SUFFIX: key_suffix}
        if self.integration.send_resolved and len(due.sent_alerts) < len(due.alerts):
            kept = {**kept, **listed_text(set(due.resolved).difference(due.sent_alerts.resolved), LEFT_OUT)}
        if due.resolved and not self.integration.send_resolved:
            kept = {**kept, NO_RESOLUTIONS: "1"}
        if notification.is_cut:
            kept = {**kept, WAS_CUT: "true"}
        if notification.trouble:
            kept = {**kept, WARNING: notification.trouble[:WARNING_CHARS_MAX]}
        return kept

    def _notification(self, flush: Flush, due: Due) -> Notification:
        kept = {}
        if data := _receiver_data(due):
            kept = {name: text for name, text in texts_in(data).items() if name not in NOTES}
        known_resolved = due.known_resolved()
        if due.resolved and due.entry is not None:
            known_resolved = (*known_resolved, *self._old_recoveries(due.key, due.sent_alerts, due.entry))
        route_labels = flush.route_labels
        if due.missed:
            route_labels = dict(sorted({**route_labels, MISSED_LABEL: str(len(due.missed))}.items()))
        known_firing = due.known_firing()
        has_only_missed = bool(due.missed) and not due.firing
        return Notification(
            receiver=flush.receiver,
            group_key=flush.group_key + self._key_suffix_of(due),
            group_labels=flush.group_labels,
            route_labels=route_labels,
            alerts=due.sent_alerts,
            reason=due.reason,
            external_url=self._context.external_url,
            now_ns=flush.now_ns,
            kept=kept,
            known_firing=tuple(frozenset(known_firing) - due.reminders) if due.reminders else known_firing,
            known_resolved=known_resolved,
            is_repeat_due=due.is_repeat_due,
            has_unasked_resolutions=bool(due.missed) and not self.integration.send_resolved,
            must_be_noticed=_must_be_noticed(flush, due),
            needs=self._needs(flush, due),
            must_open_incident=has_only_missed
            and bool(self.logged_as)
            and self.integration.kind in WITH_ONE_INCIDENT,
        )

    def _needs(self, flush: Flush, due: Due) -> dict[int, Need]:
        """See :attr:`amfast.model.notification.Notification.needs`."""
        needs = dict.fromkeys(due.missed, Need.MISSED)
        if due.reminders and (new := due.newly_firing()):
            needs |= dict.fromkeys(due.reminders.intersection(due.firing) - new, Need.REMINDED)
        if self.stands_in_for:
            known = [first.still_knows(flush, due.alerts) for first in self.stands_in_for]
            for alert_hash in set(known[0]).intersection(*known[1:]):
                needs[alert_hash] = min(of_first[alert_hash] for of_first in known)
        if flush.acknowledged is not None:
            needs |= dict.fromkeys(flush.acknowledged.firing, Need.ACKNOWLEDGED)
            needs |= dict.fromkeys(self.relapsed(flush), Need.RELAPSED)
        return needs

    def still_knows(self, flush: Flush, alerts: Alerts) -> dict[int, Need]:
        """The firing alerts of its fallback's flush that this integration has got before, with their needs."""
        entry = self._context.nflog.peek(self.key_of(flush.group_key, flush.fallback_for))
        if entry is None:
            return {}
        paged = frozenset(alerts.firing).intersection(entry.firing) - self.new_incidents(alerts, entry)
        reminded = paged & reminders(flush, entry.timestamp_ns)
        return dict.fromkeys(paged, Need.PAGED) | dict.fromkeys(reminded, Need.REMINDED)

    def _key_suffix_of(self, due: Due) -> str:
        if (entry := due.entry) is not None and entry.firing and due.reason != FIRST:
            return texts_in(entry.receiver_data).get(KEY_SUFFIX, "") if entry.receiver_data else ""
        return self._key_suffix

    async def _refresh(
        self, renew: Renew, flush: Flush, before: Due
    ) -> tuple[Flush, Due, Notification] | None:
        """See :data:`amfast.notify.outgoing.Refresh`."""
        is_superseded = self._context.nflog.peek(before.key) is not before.entry
        if is_superseded and self._deduplicate(before.key, flush, before.alerts) is None:
            return None  # A peer has delivered it. What has changed since is left to the next flush.
        flush, alerts = await renew(flush, before.alerts)
        due = self._deduplicate(before.key, flush, alerts)
        return None if due is None else (flush, due, self._notification(flush, due))

    def _attempt(self, outgoing: Outgoing, refresh: Refresh) -> Awaitable[bool]:
        return outgoing.run(refresh)

    def _write_log(self, flush: Flush, due: Due, receiver_data: bytes, due_us: int, sent_us: int) -> int:
        is_on_time = (sent_us - due_us) * 1000 < COLLISION_NS
        nflog, interval_ns = self._context.nflog, flush.repeat_interval_ns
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
            reason = due.reason_for_people
            if self.logged_as:
                reason += AS_FALLBACK + flush.fallback_for
            elif due.missed:
                reason += ENDED_IN_LINE
            if notification.is_cut:
                reason += CUT
            resolved = due.sent_alerts.resolved if integration.send_resolved else tuple(sorted(due.missed))
            attempt = self.attempts.of(flush.group_key)
            whom, attempts = (integration.kind, integration.index), 1 if attempt is None else attempt.number
            details = recording.annotations_sent(notification.alerts) + wait_details(waited_us)
            if notification.trouble:
                details += warning_details(notification.trouble[:WARNING_CHARS_MAX])
            delivered = Delivered(group, *whom, reason, due.firing, resolved, attempts, None, at_ns, details)
            recording.keep(
                delivered if notification.listed is None else delivered.with_only(notification.listed)
            )


def _must_be_noticed(flush: Flush, due: Due) -> bool:
    """Whether an acknowledgement has ended, or a new alert escalates, falls back or joins acknowledged ones."""
    if due.reminders:
        return True
    has_acknowledged = flush.acknowledged is not None and flush.acknowledged.hashes
    return bool(
        (flush.is_escalation or flush.fallback_for or has_acknowledged) and (due.newly_firing() or due.missed)
    )


def _without_new(alerts: Alerts, hashes: frozenset[int], entry: EntryFields | None) -> Alerts:
    """Leave out the alerts with these hashes, unless the entry has them as firing."""
    return _without(alerts, hashes.difference(() if entry is None else entry.firing))


def _without(alerts: Alerts, hashes: Iterable[int]) -> Alerts:
    gone = frozenset(hashes)
    return alerts.without([position for position, one in enumerate(alerts.hashes) if one in gone])


def _receiver_data(due: Due) -> bytes:
    """What the integration has stored with the group's last notification, unless this is a new incident."""
    return b"" if due.entry is None or due.reason == FIRST else due.entry.receiver_data
