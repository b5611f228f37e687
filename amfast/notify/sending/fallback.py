"""Notifies another receiver when a message does not arrive (docs/reference/delivery.md, Fallback).

The integrations of the receiver itself are the *first* ones, and those of its fallback are their *stand-ins*. This file
runs the deliveries to both. The rules say what the fallback gets, ``fallback_clock.py`` says when it is due, and
``fallback_debts.py`` keeps the alerts for it that have ended before they arrived.
"""

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from copy import replace
from functools import partial
from typing import Any, Final, NamedTuple

from amfast.dispatch.flush import AwaitedFallback, Flush, finished
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import receiver_seen
from amfast.model.timestamp import NS
from amfast.notify.decision.rules import FALLBACK_KEPT_NS, has_news_for_fallback
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.health.failure_log import (
    failed_alerts,
    failing_since_ns,
    forget_failure,
    has_failed,
    last_failure_ns,
    undelivered_alerts,
)
from amfast.notify.log.record import NO_HASHES, NO_RECORD, Hashes
from amfast.notify.sending.delivery import Delivery, DeliveryTarget, FinishDelivery, Renew
from amfast.notify.sending.fallback_clock import FIRST_POLL_S, FallbackClock, Watched
from amfast.notify.sending.fallback_debts import FallbackDebts
from amfast.notify.sending.progress import MessageState

FOR_LABEL: Final = "amfast_fallback_for"
"""In a message to a fallback, this route label has the name of the receiver that has failed."""
REASON_LABEL: Final = "amfast_fallback_reason"
"""In a message to a fallback, this route label says in a sentence how the original receiver has failed."""
_OVERDUE_NS: Final = 300 * NS
"""Limits how late a fallback is still notified when a time interval has muted the route since the failure.

A fallback that has been due for longer than this stays muted, so that an old failure wakes nobody. The limit is longer
than a restart takes, so that a restart does not lose the page.
"""
_OF: Final = " (fallback of "
"""The log names a fallback's entries after both receivers, with this text between them: ``sms (fallback of pager)``."""

DeliveryEnd = frozenset[int] | BaseException
"""What a delivery has ended with: its error, or the hashes of the alerts that the group must keep even if resolved."""
FinishFallback = Callable[[], Awaitable[list[DeliveryEnd]]]
"""The part of a flush that :meth:`Fallback.begin` has left for a task, because it has to wait for something."""


class FallbackSettings(NamedTuple):
    """What ``amfast.yml`` says about the fallback of the receiver ``owner``."""

    owner: str
    receiver: str
    after_ns: int
    targets: Sequence[DeliveryTarget]
    """The integrations of the fallback, which is the receiver with the name ``receiver``."""
    has_own_key: bool = False
    """Whether to add a suffix to the group key of the fallback's messages.

    It is needed if another route can send the same key to the fallback receiver. A service with one incident per key
    would merge both groups, and close the incident when one resolves.
    """


def logged_as_fallback(receiver: str, owner: str) -> str:
    """The name in the log of a receiver that is notified as the fallback of another."""
    return f"{receiver}{_OF}{owner})"


def notified_and_owner(logged_as: str) -> tuple[str, str]:
    """Split the receiver's name in a log entry into the receiver that was notified and the route's own receiver.

    The two differ only for a fallback: ``sms (fallback of pager)`` gives ``sms`` and ``pager``.
    """
    if _OF not in logged_as:
        return logged_as, logged_as
    receiver, _, owner = logged_as.partition(_OF)
    return (receiver, owner[:-1]) if owner.endswith(")") else (logged_as, logged_as)


class Fallback:
    """Runs the deliveries to a receiver's own integrations, ``first``, and those to its fallback when they fail.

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
        logged_as = logged_as_fallback(settings.receiver, settings.owner)
        key_suffix = logged_as.removeprefix(settings.receiver) if settings.has_own_key else ""
        self.deliveries = tuple(
            delivery_class(target._replace(logged_as=logged_as, key_suffix=key_suffix), context)
            for target in settings.targets
        )
        self.clock = FallbackClock(settings.owner, settings.after_ns, context)
        firsts = [delivery.records for delivery in first]
        stand_ins = [delivery.records for delivery in self.deliveries]
        self.debts = FallbackDebts(settings.owner, firsts, stand_ins, self.clock, context)
        for stand_in in self.deliveries:
            stand_in.firsts, stand_in.stand_ins = firsts, stand_ins
        for first_delivery in first:
            first_delivery.stand_ins = stand_ins
            first_delivery.on_fallback_debts = self.debts.owe

    def is_failing(self, group_key: str) -> bool:
        """Whether one of the receiver's own integrations is failing, for this group alone or in an outage."""
        nflog = self._context.nflog
        keys = (first.key_of(group_key, self.settings.owner) for first in self._first_deliveries)
        return any(has_failed(nflog, key) for key in keys)

    def stands_in(self, group_key: str) -> bool:
        """Whether the fallback is in charge of a group.

        It is while the group's own receiver fails. Once the fallback has been notified of firing alerts, it stays in
        charge until that receiver has got a message for the group again.
        """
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
        """The group's alerts that failed to reach the original receiver, and that the fallback has not got either."""
        nflog = self._context.nflog
        owner = self.settings.owner
        failed = [
            undelivered_alerts(nflog, first.key_of(group_key, owner)) for first in self._first_deliveries
        ]
        entries = (nflog.peek(delivery.key_of(group_key, owner)) for delivery in self.deliveries)
        return frozenset[int]().union(*failed).difference(*[entry.firing for entry in entries if entry])

    def annotate(self, flush: Flush) -> Flush:
        """Note in the flush whether its receiver has failed and the fallback has yet to be notified.

        A time interval that mutes the route from now on must not suppress that notification.
        """
        has_hours = flush.active_time_intervals or flush.mute_time_intervals
        if not has_hours or (awaited := self._awaited(flush)) is flush.unusual.awaited:
            return flush
        return replace(flush, unusual=replace(flush.unusual, awaited=awaited))

    def _awaited(self, flush: Flush) -> AwaitedFallback | None:
        """Since when the group's receiver has been failing, if the fallback has yet to be notified of that.

        The result is None if there is no such failure, or if the fallback has been due for longer than ``_OVERDUE_NS``.
        """
        nflog = self._context.nflog
        keys = [delivery.key(flush) for delivery in self.deliveries]
        debts = frozenset[int]().union(*[nflog.record_of(key).owed for key in keys])
        began_ns = last_failure_ns if debts else failing_since_ns
        first_keys = [first.key(flush) for first in self._first_deliveries]
        since_ns = max(filter(None, (began_ns(nflog, key) for key in first_keys)), default=0)
        if not since_ns or flush.now_ns > self.clock.due_ns(since_ns, since_ns) + _OVERDUE_NS:
            return None
        failed = frozenset[int]().union(*[failed_alerts(nflog, key) for key in first_keys])
        has_got_failure = all(
            entry and entry.timestamp_ns >= since_ns and failed.issubset((*entry.firing, *entry.resolved))
            for entry in map(nflog.peek, keys)
        )
        if has_got_failure and not debts:
            return None
        return AwaitedFallback(since_ns, debts)

    def begin(self, flush: Flush, alerts: Alerts, renew: Renew, stagger_s: float) -> Hashes | FinishFallback:
        """Deliver a flush to the receiver's own integrations, and also to the fallback if the fallback is due.

        If something has to be sent or awaited, this returns a function that does so. Otherwise it returns the hashes of
        the alerts that the group must keep even if they are resolved.
        """
        if flush.number == 1:
            for delivery in self.deliveries:
                if delivery.integration.send_resolved:
                    self._context.outbox.inheritance.take_older(delivery.key(flush), flush, alerts)
                self.debts.resume(delivery, flush)
        pending = NO_HASHES
        finishes = {}
        for first in self._first_deliveries:
            if isinstance(finish := first.begin(flush, alerts), frozenset):
                pending = pending | finish if pending else finish
                self.forget(first, flush, alerts)
            else:
                finishes[Watched(first, flush, alerts, self._context)] = finish
        if not finishes and self._is_unused(flush):
            return pending
        return partial(self._deliver, flush, alerts, renew, stagger_s, pending, finishes)

    async def _deliver(
        self,
        flush: Flush,
        alerts: Alerts,
        renew: Renew,
        stagger_s: float,
        pending: Hashes,
        finishes: Mapping[Watched, FinishDelivery],
    ) -> list[DeliveryEnd]:
        """Finish each delivery to the receiver's own integrations in a task, and run the fallback's beside them."""
        loop = asyncio.get_running_loop()
        tasks = {
            loop.create_task(self._deliver_first(watched, finish, renew, stagger_s)): watched
            for watched, finish in finishes.items()
        }
        if self._is_unused(flush):
            # The fallback knows no alert of this group, so it has no resolution to send. Its deliveries then need no
            # tasks unless one of the receiver's own integrations fails.
            reason = await self._watch(flush, tasks)
            is_all_well = all(map(_has_succeeded, tasks)) and _has_succeeded(reason) and not reason.result()
            if is_all_well and self._is_unused(flush):
                return [pending, *[task.result() for task in tasks]]
            runs = [
                self._stand_in(delivery, flush, alerts, renew, stagger_s, reason, NO_HASHES)
                for delivery in self.deliveries
            ]
        else:
            reason = loop.create_task(self.clock.reason(flush, tasks))
            runs = [
                run(delivery, flush, alerts, renew, stagger_s, reason)
                for run in (self._resolve, self._stand_in)
                for delivery in self.deliveries
            ]
        ends = await asyncio.gather(*tasks, *runs, reason, return_exceptions=True)
        outcomes = [pending, *[end for end in ends if isinstance(end, frozenset | BaseException)]]
        is_all_well = not any(isinstance(end, BaseException) for end in ends)
        for delivery in self.deliveries:
            if is_all_well:
                await self.debts.withdraw(delivery, flush)
            outcomes.append(delivery.record(flush).owed)
        return outcomes

    async def _watch(
        self, flush: Flush, tasks: dict[asyncio.Task[Hashes], Watched]
    ) -> asyncio.Future[str | None]:
        """Poll the deliveries in ``tasks`` until it is known whether the fallback is due.

        Returns the result of :meth:`FallbackClock.reason` as a completed future. That saves a task for the usual flush,
        which needs no fallback.
        """
        reason: asyncio.Future[str | None] = asyncio.get_running_loop().create_future()
        try:
            reason.set_result(await self.clock.reason(flush, tasks))
        except asyncio.CancelledError:
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
            raise
        except Exception as defect:  # noqa: BLE001 - the first deliveries go on, and the group then logs it
            reason.set_exception(defect)
        return reason

    def _is_unused(self, flush: Flush) -> bool:
        """Whether the fallback has no record of the flush's group, and no message of it on its way."""
        context = self._context
        for delivery in self.deliveries:
            key = delivery.key(flush)
            if (
                context.nflog.record_of(key) is not NO_RECORD
                or key in context.outbox.sending
                or key in context.outbox.waiting
            ):
                return False
        return True

    def forget(self, delivery: Delivery, flush: Flush, alerts: Alerts) -> None:
        """Forget a group's failure at one of the receiver's integrations, if all its alerts are now resolved or muted.

        ``fallback_after`` then counts from the start of the group's next failure, and not from the old one.
        """
        if over := alerts.resolved + flush.muted:
            forget_failure(self._context.nflog, delivery.key(flush), over)

    async def _deliver_first(
        self, watched: Watched, finish: FinishDelivery, renew: Renew, stagger_s: float
    ) -> frozenset[int]:
        """Finish the delivery to one of the receiver's own integrations.

        ``watched`` is given the message, so that :class:`FallbackClock` can see whether it fails.
        """
        flush, alerts = watched.flush, watched.alerts
        # A new task can start at once, ahead of earlier flushes that wait for the event loop. Let those go first.
        await self._context.clock.pause()
        pending = await finished(await finish(renew, stagger_s, watched.watch))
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
        due_reason: asyncio.Future[str | None],
        owed_before: Hashes | None = None,
    ) -> frozenset[int]:
        """Wait for ``due_reason``, and send the whole group to one integration of the fallback if the fallback is due.

        An alert that ends during this wait, without having reached the failing receiver, becomes *owed* to the
        fallback. Such an alert is sent even if the rest of the group is not. ``owed_before`` has the alerts that were
        owed before the wait. By default they are read from the log.
        """
        if owed_before is None:
            owed_before = delivery.record(flush).owed
        if not (reason := await due_reason):
            if delivery.record(flush).owed <= owed_before:
                return frozenset()
            return await self._resolve(delivery, *await renew(flush, alerts), renew, stagger_s, due_reason)
        if self._is_up_to_date(delivery, flush, alerts):
            return frozenset(alerts.resolved + flush.muted_resolved)
        renew_all = partial(self._renew, renew, reason)
        watched = Watched(delivery, flush, alerts, self._context)
        # All nodes may find at the same moment that the fallback is due, as when all are reloaded. Each waits for its
        # own ``stagger_s``, which depends on its position in the cluster, so that they do not notify the fallback
        # together.
        pending = await delivery.deliver(*await renew_all(flush, alerts), renew_all, stagger_s, watched.watch)
        if watched.outgoing is not None and watched.outgoing.state is MessageState.DELIVERED:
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
        due_reason: asyncio.Future[str | None],
    ) -> frozenset[int]:
        """Send the group's ended alerts to one integration of the fallback, if it got them as firing or is owed them.

        They are sent even if the original receiver works again, or the fallback's incident would stay open.
        """
        if not has_news_for_fallback(delivery.case(flush, alerts)):
            return delivery.pass_over(flush, alerts)
        if self.is_failing(flush.group_key):
            # The original receiver will probably fail again, and ``_stand_in`` will then send the fallback the whole
            # group with its resolutions. Wait for that outcome, or the fallback would get the resolutions in a separate
            # message.
            if self.debts.held_s(delivery, flush):
                await delivery.take_over(flush)
            await asyncio.wait([due_reason], timeout=self.debts.held_s(delivery, flush) + 2 * FIRST_POLL_S)
            reason = due_reason.result() if due_reason.done() else ""
            if reason or (reason is None and self.debts.held_s(delivery, flush)):
                return frozenset()
            if self._is_up_to_date(delivery, flush, alerts):
                return frozenset(alerts.resolved + flush.muted_resolved)
            flush, alerts = await renew(flush, alerts)
        return await delivery.deliver(
            self._redirected(flush, ""), alerts, partial(self._renew, renew, ""), stagger_s
        )

    def _is_up_to_date(self, delivery: Delivery, flush: Flush, alerts: Alerts) -> bool:
        """Whether the fallback has been notified of the group in this ``group_interval``, with no alert missing.

        Without this check the fallback could get several messages in one interval: one from each node, and one for each
        flush that is made between the regular ones.
        """
        context = self._context
        key = delivery.key(flush)
        entry = context.nflog.peek(key)
        if entry is None or key in context.nflog.owing or key in context.outbox.sending:
            return False
        listed = frozenset((*entry.firing, *entry.resolved))
        retried = filter(None, (first.outgoing(first.key(flush)) for first in self._first_deliveries))
        if not all(outgoing.due.missed <= listed for outgoing in retried):
            return False
        if only_for := flush.unusual.only_for:
            is_up_to_date = bool(entry.firing) and only_for.intersection(alerts.firing).issubset(entry.firing)
            return is_up_to_date and entry.timestamp_ns >= flush.regular_ns
        return entry.timestamp_ns >= flush.now_ns and listed.issuperset(alerts.firing)

    async def _renew(self, renew: Renew, failure: str, flush: Flush, alerts: Alerts) -> tuple[Flush, Alerts]:
        """Read the group's alerts again for a message to the fallback.

        If the original receiver has got all firing alerts by now, the returned flush says that the fallback is not due.
        """
        flush, alerts = await renew(flush, alerts)
        has_caught_up = all(self._has_caught_up(first, flush, alerts) for first in self._first_deliveries)
        return self._redirected(flush, "" if has_caught_up else failure), alerts

    def _has_caught_up(self, first: Delivery, flush: Flush, alerts: Alerts) -> bool:
        """Whether one of the receiver's own integrations has got all firing alerts, and has nothing left on its way."""
        outbox = self._context.outbox
        key = first.key(flush)
        entry = self._context.nflog.peek(key)
        if entry is None or key in outbox.sending or key in outbox.waiting:
            return False
        return frozenset(entry.firing).issuperset(alerts.firing)

    def _redirected(self, flush: Flush, failure: str) -> Flush:
        """Return the flush as the fallback gets it.

        ``failure`` says why the fallback is due, and is empty if it is not.

        The flush gets the fallback's name as its receiver, because gateways choose by that name whom to call.
        """
        reason = failure or f"Notifying {self.settings.owner} had failed when these alerts fired"
        receiver = self.settings.receiver
        info = flush.group_info
        if info is not None:
            info = info._replace(receiver=receiver)
        labels = {**flush.route_labels, FOR_LABEL: receiver_seen(self.settings.owner), REASON_LABEL: reason}
        return replace(
            flush,
            receiver=receiver,
            route_labels=dict(sorted(labels.items())),
            group_info=info,
            unusual=replace(flush.unusual, fallback_for=self.settings.owner, is_fallback_due=bool(failure)),
            repeat_interval_ns=flush.repeat_interval_ns if failure else FALLBACK_KEPT_NS,
        )


def _has_succeeded(future: asyncio.Future[Any]) -> bool:
    return future.done() and not future.cancelled() and future.exception() is None
