"""Notifies another receiver when a notification does not arrive (docs/fallback.md).

This decides what the fallback gets. ``fallback_clock.py`` says when it is due, and ``fallback_debts.py`` keeps the
alerts that have ended before they arrived.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from functools import partial
from typing import Final, NamedTuple

from amfast.dispatch.flush import AwaitedFallback, Flush
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import receiver_seen
from amfast.model.timestamp import NS
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.health.failure_log import (
    failed_alerts,
    failing_since_ns,
    forget_failure,
    last_failure_ns,
    outage_since_ns,
    undelivered_alerts,
)
from amfast.notify.log.entries import firing_in
from amfast.notify.missed import still_waiting
from amfast.notify.relapses import ends_among_sent, recovered_ns
from amfast.notify.sending.delivery import FALLBACK_KEPT_NS, Delivery, DeliveryTarget, Renew
from amfast.notify.sending.fallback_clock import FIRST_LOOK_S, FallbackClock, Watched
from amfast.notify.sending.fallback_debts import FallbackDebts

FOR_LABEL: Final = "amfast_fallback_for"
"""This route label has the name of the receiver that has failed."""
REASON_LABEL: Final = "amfast_fallback_reason"
_OVERDUE_NS: Final = 300 * NS
"""In a quiet time a fallback is tried for this long after it was due, which outlasts a restart."""
_OF: Final = " (fallback of "
_NOTES: Final = ") (never arrived)", ") (recovered)", ") (owed)", ") (some recipients)"

Outcome = frozenset[int] | BaseException
"""What a delivery has ended with: its pending resolutions, or its error."""


class FallbackSettings(NamedTuple):
    """What ``amfast.yml`` says about the fallback of the receiver ``owner``."""

    owner: str
    receiver: str
    after_ns: int
    targets: Sequence[DeliveryTarget]
    """The integrations of ``receiver``."""
    has_own_key: bool = False
    """Whether its messages need another group key than the route gives, because it gets that key in another way too.

    A service that keeps one incident for a key would close it when the alerts of either way are resolved.
    """


def notified_and_owner(logged_as: str) -> tuple[str, str]:
    """Return the receiver that an entry of the log was sent to, and the receiver of its route."""
    receiver, _, owner = logged_as.partition(_OF)
    # An entry such as ``sms (fallback of pager) (never arrived)`` stands for no notification.
    is_fallback = owner.endswith(")") and not owner.endswith(_NOTES)
    return (receiver, owner[:-1]) if is_fallback else (logged_as, logged_as)


class Fallback:
    """Runs the ``first`` deliveries of a receiver, and those of its fallback when they fail.

    The fallback's integrations have entries of their own in the notification log, by which the nodes deduplicate.
    """

    def __init__(
        self,
        settings: FallbackSettings,
        first: Sequence[Delivery],
        context: DeliveryContext,
        delivery_class: type[Delivery],
    ) -> None:
        self.settings = settings
        self._context = context
        self._first_deliveries = first
        role = f"{_OF}{settings.owner})"
        logged_as = settings.receiver + role
        key_suffix = role if settings.has_own_key else ""
        self.deliveries = tuple(
            delivery_class(target._replace(logged_as=logged_as, key_suffix=key_suffix), context)
            for target in settings.targets
        )
        self.clock = FallbackClock(settings.owner, settings.after_ns, context)
        self.debts = FallbackDebts(settings.owner, first, self.deliveries, self.clock, context)
        for stand_in in self.deliveries:
            stand_in.stands_in_for = first
        for first_delivery in first:
            first_delivery.on_lost = self.debts.on_lost
            if not first_delivery.integration.send_resolved:
                first_delivery.corrects = [
                    stand_in for stand_in in self.deliveries if stand_in.integration.send_resolved
                ]

    def is_failing(self, group_key: str) -> bool:
        """Whether one of the first integrations has failed without a success since, for any group or for this one."""
        nflog = self._context.nflog
        keys = (first.key_of(group_key, self.settings.owner) for first in self._first_deliveries)
        return any(outage_since_ns(nflog, key) or failing_since_ns(nflog, key) for key in keys)

    def stands_in(self, group_key: str) -> bool:
        """Whether the receiver fails, or has taken no message of the group since the fallback was paged."""
        nflog = self._context.nflog
        owner = self.settings.owner
        entries = [nflog.peek(first.key_of(group_key, owner)) for first in self._first_deliveries]
        taken_ns = min((0 if entry is None else entry.timestamp_ns for entry in entries), default=0)
        fallback_entries = filter(
            None, (nflog.peek(delivery.key_of(group_key, owner)) for delivery in self.deliveries)
        )
        return self.is_failing(group_key) or any(
            entry.firing and entry.timestamp_ns > taken_ns for entry in fallback_entries
        )

    def never_arrived(self, group_key: str) -> frozenset[int]:
        """The alerts with which a first integration has last failed, and which the fallback has not got."""
        nflog = self._context.nflog
        owner = self.settings.owner
        failed = [
            undelivered_alerts(nflog, first.key_of(group_key, owner)) for first in self._first_deliveries
        ]
        entries = (nflog.peek(delivery.key_of(group_key, owner)) for delivery in self.deliveries)
        return frozenset[int]().union(*failed).difference(*[entry.firing for entry in entries if entry])

    def annotate(self, flush: Flush) -> Flush:
        """Say whether the fallback has yet to get a failure, which a quiet time must not put off."""
        has_hours = flush.active_time_intervals or flush.mute_time_intervals
        return flush._replace(awaited=self._awaited(flush)) if has_hours else flush

    def _awaited(self, flush: Flush) -> AwaitedFallback | None:
        nflog = self._context.nflog
        keys = [delivery.key(flush) for delivery in self.deliveries]
        debts = frozenset[int]().union(*map(nflog.unannounced.of, keys))
        began_ns = last_failure_ns if debts else failing_since_ns
        first_keys = [first.key(flush) for first in self._first_deliveries]
        since_ns = max(filter(None, (began_ns(nflog, key) for key in first_keys)), default=0)
        if not since_ns or flush.now_ns > self.clock.due_ns(since_ns, since_ns) + _OVERDUE_NS:
            return None
        failed = frozenset[int]().union(*[failed_alerts(nflog, key) for key in first_keys])
        is_served = all(
            entry and entry.timestamp_ns >= since_ns and failed.issubset((*entry.firing, *entry.resolved))
            for entry in map(nflog.peek, keys)
        )
        if is_served and not debts:
            return None
        return AwaitedFallback(since_ns, debts)

    async def deliver(self, flush: Flush, alerts: Alerts, renew: Renew, stagger_s: float) -> list[Outcome]:
        """Deliver a flush to the first integrations, and to the fallback as far as that is due."""
        renamed_groups = self._context.outbox.renamed_groups
        if flush.number == 1:
            for delivery in self.deliveries:
                if delivery.integration.send_resolved:
                    renamed_groups.inherit_older(delivery.key(flush), flush, alerts)
                self.debts.resume(delivery, flush)
        watched = [Watched(delivery, flush, alerts, self._context) for delivery in self._first_deliveries]
        tasks = [asyncio.ensure_future(self._first(first, renew, stagger_s)) for first in watched]
        reason = asyncio.ensure_future(self.clock.reason(flush, dict(zip(tasks, watched, strict=True))))
        fallback_runs = [
            self._resolve(delivery, flush, alerts, renew, stagger_s, reason) for delivery in self.deliveries
        ]
        fallback_runs += [
            self._stand_in(delivery, flush, alerts, renew, stagger_s, reason) for delivery in self.deliveries
        ]
        ends = await asyncio.gather(*tasks, *fallback_runs, reason, return_exceptions=True)
        outcomes = [end for end in ends if isinstance(end, frozenset | BaseException)]
        is_all_well = not any(isinstance(end, BaseException) for end in ends)
        for delivery in self.deliveries:
            if is_all_well:
                await self.debts.withdraw(delivery, flush)
            outcomes.append(self._context.nflog.unannounced.of(delivery.key(flush)))
        return outcomes

    def forget(self, delivery: Delivery, flush: Flush, alerts: Alerts) -> None:
        """Note that a first integration has nothing to send, so that a later failure is counted from its own start."""
        forget_failure(self._context.nflog, delivery.key(flush), alerts.resolved + flush.muted)

    async def _first(self, watched: Watched, renew: Renew, stagger_s: float) -> frozenset[int]:
        flush, alerts = watched.flush, watched.alerts
        await self._context.clock.pause()  # A new task would otherwise overtake the flushes that wait.
        pending = await watched.delivery.deliver(flush, alerts, renew, stagger_s, watched.watch)
        watched.outgoing = None
        self.forget(watched.delivery, flush, alerts)
        return pending

    async def _stand_in(
        self,
        delivery: Delivery,
        flush: Flush,
        alerts: Alerts,
        renew: Renew,
        stagger_s: float,
        due: asyncio.Future[str | None],
    ) -> frozenset[int]:
        """Notify one integration of the fallback of the whole group once that is due, or of alerts that get lost."""
        unannounced = self._context.nflog.unannounced
        key = delivery.key(flush)
        owed_before = unannounced.of(key)
        if not (reason := await due):
            if unannounced.of(key) <= owed_before:
                return frozenset()
            return await self._resolve(delivery, *await renew(flush, alerts), renew, stagger_s, due)
        if self._is_served(delivery, flush, alerts):
            return frozenset(alerts.resolved + flush.muted_resolved)
        renew_all = partial(self._renew_all, delivery, renew, reason)
        watched = Watched(delivery, flush, alerts, self._context)
        # The stagger keeps nodes apart that find an old failure at the same moment, as after a reload of all.
        pending = await delivery.deliver(*await renew_all(flush, alerts), renew_all, stagger_s, watched.watch)
        if watched.outgoing is not None and watched.outgoing.is_delivered:
            attrs = {"receiver": self.settings.owner, "fallback": self.settings.receiver, "err": reason}
            attrs["aggrGroup"] = flush.group_key
            self._context.log.warning("Notified the fallback", extra={"attrs": attrs})
        return pending

    async def _resolve(
        self,
        delivery: Delivery,
        flush: Flush,
        alerts: Alerts,
        renew: Renew,
        stagger_s: float,
        due: asyncio.Future[str | None],
    ) -> frozenset[int]:
        """Notify the resolution of the alerts that the fallback has got or is owed, also if the first is well again."""
        held = flush.unconfirmed - self._context.nflog.unannounced.of(delivery.key(flush))
        is_resolved = alerts.resolved and not (delivery.notified(flush) - held).isdisjoint(alerts.resolved)
        if not (is_resolved or delivery.has_muted_news(flush) or self._relapsed(delivery, flush, alerts)):
            return delivery.keep_pending(flush, alerts)
        if self.is_failing(flush.group_key):
            # The first attempt will probably fail or wait, and the fallback then gets the whole group in one message.
            if self.debts.held_s(delivery, flush):
                await delivery.take_over(flush)
            await asyncio.wait([due], timeout=self.debts.held_s(delivery, flush) + 2 * FIRST_LOOK_S)
            reason = due.result() if due.done() else ""
            if reason or (reason is None and self.debts.held_s(delivery, flush)):
                return frozenset()
            if self._is_served(delivery, flush, alerts):
                return frozenset(alerts.resolved + flush.muted_resolved)
            flush, alerts = await renew(flush, alerts)
        renew_notified = partial(self._renew_notified, delivery, renew)
        return await delivery.deliver(
            *self._only_notified(delivery, flush, alerts), renew_notified, stagger_s
        )

    def _is_served(self, delivery: Delivery, flush: Flush, alerts: Alerts) -> bool:
        """Whether the fallback has got the message of this ``group_interval``, and lacks no relapse or missed alert.

        Each later node, and each flush out of turn, would otherwise send it what has changed since.
        """
        context = self._context
        key = delivery.key(flush)
        entry = context.nflog.peek(key)
        if entry is None or key in context.nflog.unannounced or key in context.outbox.sending:
            return False
        listed = frozenset((*entry.firing, *entry.resolved))
        retried = filter(None, (first.outgoing(first.key(flush)) for first in self._first_deliveries))
        if not all(outgoing.due.missed <= listed for outgoing in retried):
            return False
        if flush.only_for:
            is_up_to_date = bool(entry.firing) and flush.only_for.intersection(alerts.firing).issubset(
                entry.firing
            )
            return is_up_to_date and entry.timestamp_ns >= flush.regular_ns
        return entry.timestamp_ns >= flush.now_ns and listed.issuperset(alerts.firing)

    def _relapsed(self, delivery: Delivery, flush: Flush, alerts: Alerts) -> frozenset[int]:
        """The alerts that fire again after their resolution has reached the fallback, and not a first integration.

        The first integration still has them as firing. It makes no attempt, so no failure brings them to the fallback.
        """
        sent_ns = delivery.recovered_ns(flush, alerts)
        nflog = self._context.nflog
        if not sent_ns:
            return frozenset()
        entries = (nflog.peek(first.key(flush)) for first in self._first_deliveries if not first.corrects)
        return frozenset(
            alert_hash
            for entry in filter(None, entries)
            for alert_hash in sent_ns.keys() & entry.firing
            if entry.timestamp_ns < sent_ns[alert_hash]
        )

    def _only_notified(self, delivery: Delivery, flush: Flush, alerts: Alerts) -> tuple[Flush, Alerts]:
        self.debts.drop_paged(delivery, flush.group_key, alerts.firing)
        notified = delivery.notified(flush) | self._relapsed(delivery, flush, alerts)
        notified |= self._unheard(delivery, flush, alerts)
        unheard = [
            position for position, alert_hash in enumerate(alerts.hashes) if alert_hash not in notified
        ]
        reason = f"Notifying {self.settings.owner} had failed when these alerts fired"
        redirected = self._redirected(flush, reason)._replace(repeat_interval_ns=FALLBACK_KEPT_NS)
        return redirected, alerts.without(unheard)

    def _unheard(self, delivery: Delivery, flush: Flush, alerts: Alerts) -> frozenset[int]:
        """The firing alerts that a failing integration lacks. A fallback that knows the group gets them with any news.

        A resolution alone could read as the end of the whole group, and a second message would follow within seconds.
        """
        nflog = self._context.nflog
        entry = nflog.peek(delivery.key(flush))
        if entry is None or not entry.firing or not self.is_failing(flush.group_key):
            return frozenset()
        entries = (nflog.peek(first.key(flush)) for first in self._first_deliveries)
        firing = frozenset(alerts.firing)
        return firing - firing.intersection(*[firing_in(entry) for entry in entries])

    async def _renew_notified(
        self, delivery: Delivery, renew: Renew, flush: Flush, alerts: Alerts
    ) -> tuple[Flush, Alerts]:
        return self._only_notified(delivery, *await renew(flush, alerts))

    async def _renew_all(
        self, delivery: Delivery, renew: Renew, reason: str, flush: Flush, alerts: Alerts
    ) -> tuple[Flush, Alerts]:
        """The whole group as it is now. The alerts that have ended before they arrived are owed to the fallback."""
        flush, alerts = await renew(flush, alerts)
        if all(self._has_caught_up(first, flush, alerts) for first in self._first_deliveries):
            return self._only_notified(delivery, flush, alerts)
        for first in self._first_deliveries:
            self.debts.owe(delivery, flush, still_waiting(self._context, first.key(flush), alerts))
        if (acknowledged := flush.acknowledged) is not None:
            owed = frozenset[int]().union(*[first.relapsed(flush) for first in self._first_deliveries])
            flush = flush._replace(acknowledged=acknowledged._replace(owed=owed))
        flush = flush._replace(fired_again=self._fired_again(delivery, flush, alerts))
        return self._redirected(flush, reason), alerts.without(self._old_resolutions(delivery, flush, alerts))

    def _old_resolutions(self, delivery: Delivery, flush: Flush, alerts: Alerts) -> list[int]:
        """The positions of the resolutions that all first integrations have got, of alerts that the fallback lacks."""
        hashes = frozenset(alerts.resolved) - delivery.notified(flush)
        for first in self._first_deliveries:
            sent_ns = recovered_ns(self._context.nflog, first.key(flush), hashes)
            hashes = ends_among_sent(alerts, sent_ns)
        if not hashes:
            return []
        return [position for position, alert_hash in enumerate(alerts.hashes) if alert_hash in hashes]

    def _fired_again(self, delivery: Delivery, flush: Flush, alerts: Alerts) -> frozenset[int]:
        """See :attr:`amfast.dispatch.flush.Flush.fired_again`."""
        entry = self._context.nflog.peek(delivery.key(flush))
        if entry is None or delivery.integration.send_resolved:
            return frozenset()
        among = alerts if flush.acknowledged is None else flush.acknowledged.among
        return delivery.new_incidents(among, entry).union(
            alert_hash
            for first in self._first_deliveries
            for alert_hash, resolved_ns in first.recovered_ns(flush, among).items()
            if resolved_ns > entry.timestamp_ns
        )

    def _has_caught_up(self, first: Delivery, flush: Flush, alerts: Alerts) -> bool:
        """Whether a first integration has got all firing alerts, and has nothing left on its way."""
        outbox = self._context.outbox
        key = first.key(flush)
        entry = self._context.nflog.peek(key)
        if entry is None or key in outbox.sending or key in outbox.waiting:
            return False
        return frozenset(entry.firing).issuperset(alerts.firing)

    def _redirected(self, flush: Flush, reason: str) -> Flush:
        """The flush as the fallback gets it. Gateways choose whom to call by the name of the receiver."""
        receiver = self.settings.receiver
        info = flush.group_info
        if info is not None:
            info = info._replace(receiver=receiver)
        labels = {**flush.route_labels, FOR_LABEL: receiver_seen(self.settings.owner), REASON_LABEL: reason}
        return flush._replace(
            receiver=receiver,
            route_labels=dict(sorted(labels.items())),
            group_info=info,
            fallback_for=self.settings.owner,
        )
