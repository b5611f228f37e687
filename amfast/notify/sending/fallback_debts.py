"""Keeps what a fallback is owed: the alerts that have ended before they reached its receiver.

A debt is an unannounced alert under the key of one of the fallback's integrations. It is held back until the fallback
is due, and dropped if the alert fires again and reaches all integrations of the receiver by then.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence

from amfast.dispatch.flush import Flush
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.health.failure_log import (
    clock_since_ns,
    failing_since_ns,
    outage_since_ns,
)
from amfast.notify.log.entries import firing_in
from amfast.notify.log.log_keys import Key
from amfast.notify.missed import Missed
from amfast.notify.relapses import recovered_ns
from amfast.notify.sending.delivery import Delivery
from amfast.notify.sending.fallback_clock import FallbackClock
from amfast.notify.sending.outbox import TurnWithoutOutage, Waiting


class FallbackDebts:
    """What the ``stand_ins`` are owed for the ``first`` deliveries of the receiver ``owner``."""

    def __init__(
        self,
        owner: str,
        first: Sequence[Delivery],
        stand_ins: Sequence[Delivery],
        clock: FallbackClock,
        context: DeliveryContext,
    ) -> None:
        self._owner = owner
        self._first = first
        self._stand_ins = stand_ins
        self._clock = clock
        self._context = context

    def on_lost(self, flush: Flush, missed: Missed) -> None:
        """Have the fallback get the alerts that never arrived, at its usual time."""
        for stand_in in self._stand_ins:
            if self.owe(stand_in, flush, missed):
                self._hold(stand_in.key(flush), missed.key, missed.since_ns)

    def owe(self, stand_in: Delivery, flush: Flush, missed: Missed) -> bool:
        """Make lost alerts due for an integration of the fallback. False if it has heard of them all."""
        nflog = self._context.nflog
        key = stand_in.key(flush)
        owed = missed.lost - stand_in.notified(flush)
        if not stand_in.integration.send_resolved and (entry := nflog.peek(key)) is not None:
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
            nflog.unannounced.add(key, owed, flush.next_us)
        return bool(owed)

    def _hold(self, key: Key, first_key: Key, since_ns: int) -> None:
        """Hold a debt until the fallback is due for a failure that began at a wall time, unless it is held already."""
        context = self._context
        after_ns = self._clock.after_ns
        left_ns = clock_since_ns(context.nflog, first_key, since_ns) + after_ns - since_ns
        now_us, now_ns = context.clock.monotonic_us(), context.clock.now_ns()
        turn_us, own_turn_us = (
            now_us + (self._clock.first_turn_ns(since_ns, wait_ns) - now_ns) // 1000
            for wait_ns in (left_ns, after_ns)
        )
        waiting = Waiting(context.nflog.peek(key), now_us, turn_us)
        if turn_us < own_turn_us:
            waiting.without_outage = TurnWithoutOutage(first_key, own_turn_us)
        context.outbox.waiting.setdefault(key, waiting)

    def resume(self, stand_in: Delivery, flush: Flush) -> None:
        """Hold the debts of an earlier process or configuration again. Only their alerts were saved."""
        nflog = self._context.nflog
        key = stand_in.key(flush)
        if key not in nflog.unannounced:
            return
        failures = [
            (min(since_ns, failing_since_ns(nflog, first_key) or since_ns), first_key)
            for first_key in (first.key(flush) for first in self._first)
            if (since_ns := outage_since_ns(nflog, first_key))
        ]
        if failures:
            if not self._context.outbox.held_until_us(key):  # A reload ends all waits.
                self._context.outbox.waiting.pop(key, None)
            since_ns, first_key = min(failures)
            self._hold(key, first_key, since_ns)

    def held_s(self, stand_in: Delivery, flush: Flush) -> float:
        """How long the debts still have to wait."""
        held_until_us = self._context.outbox.held_until_us(stand_in.key(flush))
        if not held_until_us:
            return 0.0
        return max(held_until_us - self._context.clock.monotonic_us(), 0) / 1e6

    async def withdraw(self, stand_in: Delivery, flush: Flush) -> None:
        """Drop a notification that still waits for the fallback, now that the first integrations have it."""
        nflog = self._context.nflog
        key = stand_in.key(flush)
        await stand_in.take_over(flush)
        if key in nflog.unannounced:
            arrived = [first.notified(flush) for first in self._first]
            nflog.unannounced.mark_notified(key, arrived[0].intersection(*arrived[1:]))

    def on_peer_page(self, group_key: str) -> None:
        """Drop the debts that a peer has paged. A flapping alert may rest at every flush of this node."""
        for stand_in in self._stand_ins:
            self.drop_paged(stand_in, group_key)

    def drop_paged(self, stand_in: Delivery, group_key: str, among: Collection[int] | None = None) -> None:
        """Drop the debts that all first integrations have got as firing, or those of them that are ``among`` some."""
        nflog = self._context.nflog
        key = stand_in.key_of(group_key, self._owner)
        if key in nflog.unannounced and self._first:
            entries = [nflog.peek(first.key_of(group_key, self._owner)) for first in self._first]
            logged = [firing_in(entry) for entry in entries]
            candidates = logged[0] if among is None else among
            nflog.unannounced.mark_notified(key, frozenset(candidates).intersection(*logged))
