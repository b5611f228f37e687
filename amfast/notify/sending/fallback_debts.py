"""Keeps a fallback's debts: the alerts that have ended before they could be delivered to the failing receiver.

A debt is an owed alert in the record of one of the fallback's integrations. It is held back until the fallback is due,
and dropped if the alert fires again and reaches all integrations of the receiver by then.
"""

from collections.abc import Callable, Collection, Sequence
from operator import attrgetter

from amfast.dispatch.flush import Flush
from amfast.notify.decision.case import Case
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.health.failure_log import (
    clock_since_ns,
    failing_since_ns,
    outage_since_ns,
)
from amfast.notify.log.log_keys import Key
from amfast.notify.log.record import Record
from amfast.notify.sending.delivery import Delivery, DeliveryRecords
from amfast.notify.sending.fallback_clock import FallbackClock
from amfast.notify.sending.progress import Hold, Waiting


class FallbackDebts:
    """Keeps the *debts* of a fallback: alerts that it has to get, as they ended without reaching the failing receiver.

    ``stand_ins`` are the fallback's integrations, and ``first`` are those of the failing receiver ``owner``.
    """

    def __init__(
        self,
        owner: str,
        first: Sequence[DeliveryRecords],
        stand_ins: Sequence[DeliveryRecords],
        clock: FallbackClock,
        context: DeliveryContext,
    ) -> None:
        self._owner = owner
        self._first = first
        self._stand_ins = stand_ins
        self._clock = clock
        self._context = context

    def owe(self, first: Case) -> None:
        """Note in the log that the fallback has to get the ended alerts that a failing integration will never get.

        They are sent when the fallback is due, and not before.
        """
        nflog = self._context.nflog
        for stand_in, debts in zip(self._stand_ins, first.fallback_debts, strict=True):
            if debts:
                key = stand_in.key(first.flush)
                nflog.keep(key, nflog.record_of(key).owing(debts), first.flush)
                self._hold(key, first.key, first.waiting_since_ns)

    def _hold(self, key: Key, first_key: Key, since_ns: int) -> None:
        """Keep a group's ended alerts from being sent to the fallback before ``fallback_after`` is over.

        ``key`` is the group's log key at the fallback. ``first_key`` is its key at the receiver's own integration,
        where its message has been failing since the wall time ``since_ns``. If a message to the fallback waits already,
        nothing is changed.
        """
        context = self._context
        after_ns = self._clock.after_ns
        left_ns = clock_since_ns(context.nflog, first_key, since_ns) + after_ns - since_ns
        now_us, now_ns = context.clock.monotonic_us(), context.clock.now_ns()
        due_us, due_without_outage_us = (
            now_us + (self._clock.first_node_due_ns(since_ns, wait_ns) - now_ns) // 1000
            for wait_ns in (left_ns, after_ns)
        )
        hold = (
            Hold(due_us, first_key, due_without_outage_us) if due_us < due_without_outage_us else Hold(due_us)
        )
        context.outbox.waiting.setdefault(key, Waiting(context.nflog.peek(key), now_us, hold))

    def resume(self, stand_in: Delivery, flush: Flush) -> None:
        """After a restart or a reload, work out anew when the fallback gets the alerts that ended undelivered.

        The log has kept those alerts, but not that time, so they would otherwise be sent before ``fallback_after`` is
        over.
        """
        nflog = self._context.nflog
        key = stand_in.key(flush)
        if key not in nflog.owing:
            return
        failures = [
            (min(since_ns, failing_since_ns(nflog, first_key) or since_ns), first_key)
            for first_key in (first.key(flush) for first in self._first)
            if (since_ns := outage_since_ns(nflog, first_key))
        ]
        if failures:
            # After a reload the key still has a ``Waiting`` object, but without a hold. Remove that object, because
            # ``_hold`` sets a hold only for a key that has no ``Waiting``.
            if not self._context.outbox.held_until_us(key):
                self._context.outbox.waiting.pop(key, None)
            since_ns, first_key = min(failures)
            self._hold(key, first_key, since_ns)

    def held_s(self, stand_in: Delivery, flush: Flush) -> float:
        """The seconds until one integration of the fallback may get the group's alerts that ended undelivered, or 0."""
        held_until_us = self._context.outbox.held_until_us(stand_in.key(flush))
        if not held_until_us:
            return 0.0
        return max(held_until_us - self._context.clock.monotonic_us(), 0) / 1e6

    async def withdraw(self, stand_in: Delivery, flush: Flush) -> None:
        """Withdraw what waits for the fallback, after a flush in which no delivery has failed.

        The waiting message to the fallback is ended. Ended alerts that the original receiver has got, or will get, are
        no longer owed to the fallback.
        """
        await stand_in.take_over(flush)
        self._drop(stand_in, flush.group_key, attrgetter("told_or_owed"))

    def on_peer_page(self, group_key: str) -> None:
        """Stop owing the fallback those alerts that a peer has now delivered to the original receiver.

        Say an alert ends undelivered, fires again, and a peer delivers it. This node's own flushes may not notice,
        because a flapping alert can be resolved at each of them.
        """
        for stand_in in self._stand_ins:
            self._drop(stand_in, group_key, attrgetter("firing"))

    def _drop(
        self, stand_in: DeliveryRecords, group_key: str, got: Callable[[Record], Collection[int]]
    ) -> None:
        """Stop keeping for the fallback those alerts that all of the receiver's own integrations have got after all.

        ``got`` is given the log's record of one such integration, and returns the hashes of the alerts that it has got.
        """
        nflog = self._context.nflog
        record = nflog.record_of(key := stand_in.key_of(group_key, self._owner))
        if record.owed and self._first:
            records = [nflog.record_of(first.key_of(group_key, self._owner)) for first in self._first]
            nflog.keep(key, record.not_owing(record.owed.intersection(*map(got, records))))
