"""Notifies another receiver when a notification does not arrive (docs/guarantees.md, Fallback).

A group goes to the fallback when its own notification is failing, and either that failure or the outage of the
integration has lasted for ``fallback_after`` (``failure_log.py``). An outage alone sends nothing, because the service
may have recovered while there was nothing to send.

An example with ``fallback_after: 2m``. The pager is down, and an alert fires for 100 s of every 200 s. Its first
attempt begins the outage. At 100 s it ends without having arrived, so at 120 s the fallback gets it as resolved. At
200 s it fires again, the pager is tried and fails, and the fallback gets it at once.
"""

from __future__ import annotations

import asyncio
import math
from collections.abc import Sequence
from functools import partial
from typing import Final, NamedTuple

from amfast.dispatch.flush import STAGGER, Flush
from amfast.model.duration import format_duration
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import receiver_seen
from amfast.model.timestamp import NS
from amfast.notify.delivery import FALLBACK_KEPT_NS, Delivery, Renew, Target
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.failure_log import (
    clock_since_ns,
    end_outage,
    failing_since_ns,
    forget_failure,
    outage_since_ns,
    record_failure,
    record_outage,
)
from amfast.notify.missed import Missed, still_waiting
from amfast.notify.nflog import COLLISION_NS
from amfast.notify.outbox import DeferredError, Waiting
from amfast.notify.outgoing import ANSWER_MIN_S, Failure, Outgoing
from amfast.notify.pending_resolved import Key
from amfast.notify.relapses import recovered_ns

FOR_LABEL: Final = "amfast_fallback_for"
"""This route label has the name of the receiver that has failed."""
REASON_LABEL: Final = "amfast_fallback_reason"
UNANSWERED_S: Final = 5.0
"""A notification counts as undelivered once it has waited or had no answer for this long.

 Failures are looked for this often."""
_FIRST_LOOK_S: Final = 0.5
_ERROR_CHARS: Final = 200
_OF: Final = " (fallback of "
_NOTES: Final = ") (never arrived)", ") (recovered)", ") (owed)", ") (some recipients)"

Outcome = frozenset[int] | BaseException
"""What a delivery has ended with: its pending resolutions, or its error."""


class FallbackSettings(NamedTuple):
    """What ``amfast.yml`` says about the fallback of the receiver ``owner``."""

    owner: str
    receiver: str
    after_ns: int
    targets: Sequence[Target]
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


class _Undelivered(NamedTuple):
    """The alerts that an integration has not got, and why."""

    failure: Failure
    hashes: tuple[int, ...]


class _Watched:
    """The delivery of one flush to one integration."""

    def __init__(self, delivery: Delivery, flush: Flush, alerts: Alerts, context: DeliveryContext) -> None:
        self.delivery = delivery
        self.flush = flush
        self.alerts = alerts
        self.began_us = context.clock.monotonic_us()
        self.entry = context.nflog.peek(delivery.key(flush))
        """A later entry in the log shows that a peer has delivered."""
        self.outgoing: Outgoing | None = None

    def watch(self, outgoing: Outgoing) -> None:
        self.outgoing = outgoing


class Fallback:
    """Runs the ``first`` deliveries of a receiver, and those of its fallback when they fail.

    The fallback's integrations have entries of their own in the notification log, by which the nodes deduplicate.
    """

    def __init__(
        self,
        settings: FallbackSettings,
        first: Sequence[Delivery],
        context: DeliveryContext,
        delivery: type[Delivery],
    ) -> None:
        self.settings = settings
        self._context = context
        self._first_deliveries = first
        role = f"{_OF}{settings.owner})"
        logged_as, key_suffix = settings.receiver + role, role if settings.has_own_key else ""
        self.deliveries = tuple(
            delivery(target._replace(logged_as=logged_as, key_suffix=key_suffix), context)
            for target in settings.targets
        )
        for stand_in in self.deliveries:
            stand_in.stands_in_for = first
        for first_delivery in first:
            first_delivery.on_lost = partial(_owe_lost, context, self.deliveries, settings.after_ns)
            if not first_delivery.integration.send_resolved:
                first_delivery.corrects = [one for one in self.deliveries if one.integration.send_resolved]

    async def deliver(self, flush: Flush, alerts: Alerts, renew: Renew, stagger_s: float) -> list[Outcome]:
        """Deliver a flush to the first integrations, and to the fallback as far as that is due."""
        renamed_groups = self._context.outbox.renamed_groups
        for delivery in self.deliveries if flush.number == 1 else ():
            if delivery.integration.send_resolved:
                renamed_groups.inherit_older(delivery.key(flush), flush, alerts)
            self._resume_wait(delivery, flush)
        watched = [_Watched(delivery, flush, alerts, self._context) for delivery in self._first_deliveries]
        tasks = [asyncio.ensure_future(self._first(each, renew, stagger_s)) for each in watched]
        reason = asyncio.ensure_future(self._reason(flush, dict(zip(tasks, watched, strict=True))))
        others = [
            self._resolve(delivery, flush, alerts, renew, stagger_s, reason) for delivery in self.deliveries
        ]
        others += [
            self._stand_in(delivery, flush, alerts, renew, stagger_s, reason) for delivery in self.deliveries
        ]
        ends = await asyncio.gather(*tasks, *others, reason, return_exceptions=True)
        outcomes = [end for end in ends if isinstance(end, frozenset | BaseException)]
        is_all_well = not any(isinstance(end, BaseException) for end in ends)
        for delivery in self.deliveries:
            if is_all_well:
                await self._withdraw(delivery, flush)
            outcomes.append(self._context.nflog.unannounced.of(delivery.key(flush)))
        return outcomes

    def _resume_wait(self, delivery: Delivery, flush: Flush) -> None:
        """Keep the time of the alerts that an earlier process has owed to the fallback. Only they were saved."""
        context, key = self._context, delivery.key(flush)
        if key not in context.nflog.unannounced or key in context.outbox.waiting:
            return
        clocks_ns = [
            min(since_ns, failing_since_ns(context.nflog, first.key(flush)) or since_ns)
            for first in self._first_deliveries
            if (since_ns := outage_since_ns(context.nflog, first.key(flush)))
        ]
        if clocks_ns:
            _hold(context, key, _first_turn_ns(context, min(clocks_ns), self.settings.after_ns))

    async def _withdraw(self, delivery: Delivery, flush: Flush) -> None:
        """Drop a notification that still waits for the fallback, now that the first integrations have it."""
        nflog, key = self._context.nflog, delivery.key(flush)
        await delivery.take_over(flush)
        if key in nflog.unannounced:
            arrived = [first.notified(flush) for first in self._first_deliveries]
            nflog.unannounced.settle(key, arrived[0].intersection(*arrived[1:]))

    def on_peer_page(self, group_key: str) -> None:
        """Owe the fallback no alert that the first integrations have got as firing, although from a peer.

        A flapping alert may rest at every flush of this node, which would then never notice.
        """
        nflog, owner = self._context.nflog, self.settings.owner
        entries = [nflog.peek(first.key_of(group_key, owner)) for first in self._first_deliveries]
        logged = [frozenset(() if entry is None else entry.firing) for entry in entries]
        for delivery in self.deliveries if logged else ():
            nflog.unannounced.settle(delivery.key_of(group_key, owner), logged[0].intersection(*logged[1:]))

    def forget(self, delivery: Delivery, flush: Flush, alerts: Alerts) -> None:
        """Note that a first integration has nothing to send, so that a later failure is counted from its own start."""
        forget_failure(self._context.nflog, delivery.key(flush), alerts.resolved + flush.muted)

    async def _first(self, watched: _Watched, renew: Renew, stagger_s: float) -> frozenset[int]:
        flush, alerts = watched.flush, watched.alerts
        await self._context.clock.pause()  # A new task would otherwise overtake the flushes that wait.
        try:
            pending = await watched.delivery.deliver(flush, alerts, renew, stagger_s, watched.watch)
        finally:
            self._keep_outage(watched)
        watched.outgoing = None
        self.forget(watched.delivery, flush, alerts)
        return pending

    # When the fallback is due

    def _keep_outage(self, watched: _Watched) -> None:
        """Begin or end the outage of a first integration by what the attempts of a notification have shown."""
        outgoing, nflog, clock = watched.outgoing, self._context.nflog, self._context.clock
        if outgoing is None:
            return
        key = outgoing.due.key
        if outgoing.is_delivered:
            end_outage(nflog, key)
        elif (began_us := outgoing.failed_attempt_us) and nflog.peek(key) is outgoing.due.entry:
            now_ns, send_resolved = clock.now_ns(), watched.delivery.integration.send_resolved
            began_ns = now_ns - (clock.monotonic_us() - began_us) * 1000
            record_outage(nflog, key, began_ns, now_ns, send_resolved=send_resolved)

    async def _reason(
        self, flush: Flush, watched: dict[asyncio.Task[frozenset[int]], _Watched]
    ) -> str | None:
        """Wait until the fallback is due, and say why.

        The answer is empty if that is not so within this flush, and None if a later flush has taken over.
        """
        clock, look_s = self._context.clock, _FIRST_LOOK_S
        left_s = (flush.deadline_us - clock.monotonic_us()) / 1e6
        unanswered_us = int(min(UNANSWERED_S, left_s / 2, self.settings.after_ns / NS) * 1e6)
        while not any(task.done() and _is_deferred(task) for task in watched):
            for task, each in watched.items():
                if not task.done():
                    self._keep_outage(each)
            failing = [
                failure for each in watched.values() if (failure := self._failing(each, unanswered_us))
            ]
            due_in_s, reason = min(failing, default=(math.inf, ""))
            if due_in_s <= 0:
                return reason
            if running := [task for task in watched if not task.done()]:
                await asyncio.wait(
                    running, timeout=min(due_in_s, look_s), return_when=asyncio.FIRST_COMPLETED
                )
            elif due_in_s < (flush.deadline_us - clock.monotonic_us()) / 1e6:
                await clock.sleep(min(due_in_s, UNANSWERED_S))
            else:
                return ""
            look_s = min(2 * look_s, max(unanswered_us / 1e6, _FIRST_LOOK_S))
        return None

    def _own_failure(self, outgoing: Outgoing, unanswered_us: int) -> _Undelivered | None:
        """What a notification has failed to deliver; None if it has not failed, or has nothing but resolutions."""
        due = outgoing.due
        if not (due.firing or due.missed) or (failure := outgoing.failure(unanswered_us)) is None:
            return None
        if outgoing.is_unanswered:
            # A first attempt has not waited in line, so nothing else remembers its alerts if they end while it hangs.
            self._context.outbox.note(outgoing.flush, due)
        return _Undelivered(failure, tuple(due.newly_firing() | due.missed) or due.firing)

    def _held_up(self, watched: _Watched, unanswered_us: int) -> _Undelivered | None:
        """The new alerts of a flush that cannot begin its notification, because an earlier flush's attempt hangs."""
        context, delivery, flush = self._context, watched.delivery, watched.flush
        nflog, key = context.nflog, delivery.key(flush)
        earlier, waited_us = delivery.outgoing(key), context.clock.monotonic_us() - watched.began_us
        if earlier is None or not earlier.is_unanswered or waited_us < unanswered_us:
            return None
        entry = nflog.peek(key)
        logged = frozenset(() if entry is None else entry.firing) - delivery.returned(watched.alerts, entry)
        new = frozenset(watched.alerts.firing).difference(logged, flush.maybe_inhibited)
        if entry is not watched.entry or not (undelivered := new | delivery.relapsed(flush)):
            return None
        nflog.unannounced.keep(key, nflog.unannounced.of(key) | new, flush.next_us)
        return _Undelivered(Failure(watched.began_us, "no answer", "no answer"), tuple(undelivered))

    def _failing(self, watched: _Watched, unanswered_us: int) -> tuple[float, str] | None:
        """In how many seconds an integration's failure makes the fallback due, and the reason; None without one."""
        if watched.outgoing is None:
            undelivered = self._held_up(watched, unanswered_us)
        else:
            undelivered = self._own_failure(watched.outgoing, unanswered_us)
        if undelivered is None:
            return None
        context, key, failure = self._context, watched.delivery.key(watched.flush), undelivered.failure
        now_ns = context.clock.now_ns()
        since_ns = failing_since_ns(context.nflog, key)
        if since_ns is None or since_ns > now_ns:
            since_ns = now_ns - (context.clock.monotonic_us() - failure.since_us) * 1000
            record_failure(context.nflog, key, since_ns, undelivered.hashes)
        # A notification that only waits for its turn does not show that an outage goes on.
        clock_ns = since_ns if failure.sign == "pace" else clock_since_ns(context.nflog, key, since_ns)
        due_in_s = (self.due_ns(since_ns, clock_ns, failure) - now_ns) / NS
        return round(due_in_s, 3), self._text(watched.delivery, failure, now_ns - clock_ns)

    def due_ns(self, since_ns: int, clock_ns: int, failure: Failure | None = None) -> int:
        """When this node notifies the fallback of a notification that has failed from ``since_ns`` on.

        ``fallback_after`` counts from ``clock_ns``.
        """
        after_ns = self.settings.after_ns
        left_ns = clock_ns + after_ns - since_ns
        if failure is not None and failure.is_final:
            left_ns = 0
        elif failure is not None and failure.sign == "no answer":
            # However old the outage is, a service that is well again gets its time to answer.
            left_ns = max(left_ns, min(after_ns, int(ANSWER_MIN_S * NS)))
        peer_wait_ns = int((1 + STAGGER) * self._context.cluster_wait_s() * NS)
        return _first_turn_ns(self._context, since_ns, left_ns) + peer_wait_ns

    def _text(self, delivery: Delivery, failure: Failure, lasted_ns: int) -> str:
        name = f"{self.settings.owner}/{delivery.integration.kind}[{delivery.integration.index}]"
        lasted = format_duration(max(round(lasted_ns / NS), 1) * NS)
        what = "was refused" if failure.is_final else f"has failed for {lasted}"
        error = failure.error if len(failure.error) <= _ERROR_CHARS else f"{failure.error[:_ERROR_CHARS]}..."
        return f"Notifying {name} {what}: {error}"

    # What the fallback gets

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
        unannounced, key = self._context.nflog.unannounced, delivery.key(flush)
        owed_before = unannounced.of(key)
        if not (reason := await due):
            if unannounced.of(key) <= owed_before:
                return frozenset()
            return await self._resolve(delivery, *await renew(flush, alerts), renew, stagger_s, due)
        if self._is_served(delivery, flush, alerts):
            return frozenset(alerts.resolved)
        renew_all = partial(self._renew_all, delivery, renew, reason)
        watched = _Watched(delivery, flush, alerts, self._context)
        # The stagger keeps nodes apart that find an old failure at the same moment, as after a reload of all.
        pending = await delivery.deliver(*await renew_all(flush, alerts), renew_all, stagger_s, watched.watch)
        if watched.outgoing is not None and watched.outgoing.is_delivered:
            end_outage(self._context.nflog, (key[0], self.settings.receiver, key[2], key[3]))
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
        nflog = self._context.nflog
        is_resolved = alerts.resolved and not delivery.notified(flush).isdisjoint(alerts.resolved)
        if not (is_resolved or delivery.has_muted_news(flush) or self._relapsed(delivery, flush, alerts)):
            return delivery.keep_pending(flush, alerts)
        first_keys = [first.key(flush) for first in self._first_deliveries]
        if any(outage_since_ns(nflog, key) or failing_since_ns(nflog, key) for key in first_keys):
            # The first attempt will probably fail or wait, and the fallback then gets the whole group in one message.
            if self._early_s(delivery, flush):
                await delivery.take_over(flush)
            await asyncio.wait([due], timeout=self._early_s(delivery, flush) + 2 * _FIRST_LOOK_S)
            reason = due.result() if due.done() else ""
            if reason or (reason is None and self._early_s(delivery, flush)):
                return frozenset()
            if self._is_served(delivery, flush, alerts):
                return frozenset(alerts.resolved)
            flush, alerts = await renew(flush, alerts)
        renew_notified = partial(self._renew_notified, delivery, renew)
        return await delivery.deliver(
            *self._only_notified(delivery, flush, alerts), renew_notified, stagger_s
        )

    def _is_served(self, delivery: Delivery, flush: Flush, alerts: Alerts) -> bool:
        """Whether the fallback has got the message of this ``group_interval``, and lacks no relapse.

        Each later node, and each flush out of turn, would otherwise send it what has changed since.
        """
        context, key = self._context, delivery.key(flush)
        entry = context.nflog.peek(key)
        if entry is None or key in context.nflog.unannounced or key in context.outbox.sending:
            return False
        if flush.only_for:
            regular_ns = flush.now_ns - (flush.began_us + flush.interval_us - (flush.next_us or 0)) * 1000
            is_true = bool(entry.firing) and flush.only_for.intersection(alerts.firing).issubset(entry.firing)
            return is_true and entry.timestamp_ns >= regular_ns
        listed = frozenset((*entry.firing, *entry.resolved))
        return entry.timestamp_ns >= flush.now_ns and listed.issuperset(alerts.firing)

    def _early_s(self, delivery: Delivery, flush: Flush) -> float:
        """How long the alerts that never arrived still have to wait for the fallback."""
        held_until_us = self._context.outbox.held_until_us(delivery.key(flush))
        return max(held_until_us - self._context.clock.monotonic_us(), 0) / 1e6 if held_until_us else 0.0

    def _relapsed(self, delivery: Delivery, flush: Flush, alerts: Alerts) -> frozenset[int]:
        """The alerts that fire again after their resolution has reached the fallback, and not a first integration.

        To that one they are no news, so no failure of it would bring them here.
        """
        sent_ns, nflog = delivery.recovered_ns(flush, alerts), self._context.nflog
        entries = (nflog.peek(first.key(flush)) for first in self._first_deliveries if not first.corrects)
        return frozenset(
            alert_hash
            for entry in filter(None, entries if sent_ns else ())
            for alert_hash in sent_ns.keys() & entry.firing
            if entry.timestamp_ns < sent_ns[alert_hash]
        )

    def _only_notified(self, delivery: Delivery, flush: Flush, alerts: Alerts) -> tuple[Flush, Alerts]:
        nflog, key = self._context.nflog, delivery.key(flush)
        if key in nflog.unannounced:
            # An alert that never arrived is owed no longer once it fires again, and the first integrations have that.
            entries = [nflog.peek(first.key(flush)) for first in self._first_deliveries]
            logged = [() if entry is None else entry.firing for entry in entries]
            nflog.unannounced.settle(key, frozenset(alerts.firing).intersection(*logged))
        notified = delivery.notified(flush) | self._relapsed(delivery, flush, alerts)
        others = [position for position, one in enumerate(alerts.hashes) if one not in notified]
        reason = f"Notifying {self.settings.owner} had failed when these alerts fired"
        return self._redirected(flush, reason)._replace(repeat_interval_ns=FALLBACK_KEPT_NS), alerts.without(
            others
        )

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
            _owe(self._context, delivery, flush, still_waiting(self._context, first.key(flush), alerts))
        if (acknowledged := flush.acknowledged) is not None:
            owed = frozenset[int]().union(*[first.relapsed(flush) for first in self._first_deliveries])
            flush = flush._replace(acknowledged=acknowledged._replace(owed=owed))
        flush = flush._replace(fired_again=self._fired_again(delivery, flush, alerts))
        return self._redirected(flush, reason), alerts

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
        outbox, key = self._context.outbox, first.key(flush)
        entry = self._context.nflog.peek(key)
        if entry is None or key in outbox.sending or key in outbox.waiting:
            return False
        return frozenset(entry.firing).issuperset(alerts.firing)

    def _redirected(self, flush: Flush, reason: str) -> Flush:
        """The flush as the fallback gets it. Gateways choose whom to call by the name of the receiver."""
        receiver, info = self.settings.receiver, flush.group_info
        labels = {**flush.route_labels, FOR_LABEL: receiver_seen(self.settings.owner), REASON_LABEL: reason}
        return flush._replace(
            receiver=receiver,
            route_labels=dict(sorted(labels.items())),
            group_info=info and info._replace(receiver=receiver),
            fallback_for=self.settings.owner,
        )


def _is_deferred(task: asyncio.Task[frozenset[int]]) -> bool:
    """Whether a later flush has taken over the delivery of a task that has ended."""
    return task.cancelled() or isinstance(task.exception(), DeferredError)


def _first_turn_ns(context: DeliveryContext, since_ns: int, after_ns: int) -> int:
    """When the first node notifies a fallback. Every node has had its attempt by then."""
    attempts_ns = int((1 + STAGGER) * context.last_peer_wait_s() * NS)
    if attempts_ns:
        attempts_ns += COLLISION_NS  # The entry of the last node's success has to arrive.
    return since_ns + max(after_ns, attempts_ns)


def _hold(context: DeliveryContext, key: Key, first_turn_ns: int) -> None:
    """Have what is owed to an integration of the fallback wait until a wall time, unless it waits already."""
    now_us = context.clock.monotonic_us()
    first_turn_us = now_us + (first_turn_ns - context.clock.now_ns()) // 1000
    context.outbox.waiting.setdefault(key, Waiting(context.nflog.peek(key), now_us, first_turn_us))


def _owe_lost(
    context: DeliveryContext, deliveries: Sequence[Delivery], after_ns: int, flush: Flush, missed: Missed
) -> None:
    """Have the fallback get the alerts that never arrived, as resolved and at its usual time."""
    since_ns = missed.since_ns
    left_ns = clock_since_ns(context.nflog, missed.key, since_ns) + after_ns - since_ns
    for delivery in deliveries:
        if _owe(context, delivery, flush, missed):
            _hold(context, delivery.key(flush), _first_turn_ns(context, since_ns, left_ns))


def _owe(context: DeliveryContext, delivery: Delivery, flush: Flush, missed: Missed) -> bool:
    """Make lost alerts due for an integration of the fallback. False if it has heard of them all."""
    nflog, key = context.nflog, delivery.key(flush)
    owed = missed.lost - delivery.notified(flush)
    if not delivery.integration.send_resolved and (entry := nflog.peek(key)) is not None:
        # Its entry keeps an alert as firing after the end, and says nothing of a later outage.
        begun_ns = {alert_hash: span.since_ns for alert_hash, span in missed.spans.items()}
        signs_ns = *begun_ns.items(), *recovered_ns(nflog, missed.key, missed.lost).items()
        later = {alert_hash for alert_hash, at_ns in signs_ns if at_ns > entry.timestamp_ns}
        owed |= later.intersection(entry.firing) - nflog.unannounced.of(key)
    if owed:
        sent_ns = recovered_ns(nflog, key, owed)
        owed = owed.difference(
            alert_hash
            for alert_hash, at_ns in sent_ns.items()
            if at_ns >= min(missed.since_ns, missed.spans[alert_hash].until_ns)
        )
    if owed:
        nflog.unannounced.keep(key, nflog.unannounced.of(key) | owed, flush.next_us)
    return bool(owed)
