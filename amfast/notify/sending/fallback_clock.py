"""Watches the messages to a receiver, and says when the receiver's fallback is due.

A group goes to the fallback when its own message is failing, and either that failure or the outage of the whole
integration has lasted for ``fallback_after`` (``health/failure_log.py``). An outage alone sends nothing, because the
service may have recovered while there was nothing to send.

An example with ``fallback_after: 2m``. The pager is down, and an alert fires for 100 s of every 200 s. Its first
attempt begins the outage. At 100 s the alert ends without having arrived, so at 120 s the fallback gets it, and its
resolution. At 200 s the alert fires again, the pager is tried and fails, and the fallback gets it at once.
"""

import asyncio
import math
from typing import Final, NamedTuple

from amfast.dispatch.flush import STAGGER, Flush
from amfast.model.duration import format_duration
from amfast.model.flush_alerts import Alerts
from amfast.model.timestamp import NS
from amfast.notify.decision.rules import news_again
from amfast.notify.decision.terms import relapses
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.health.failure_log import (
    clock_since_ns,
    failing_since_ns,
    record_failure,
)
from amfast.notify.log.nflog import COLLISION_NS
from amfast.notify.sending.delivery import Delivery
from amfast.notify.sending.outbox import DeferredError
from amfast.notify.sending.outgoing import Outgoing
from amfast.notify.sending.outgoing_state import ANSWER_MIN_S
from amfast.notify.sending.progress import DeliveryFailure

UNANSWERED_S: Final = 5.0
"""A message without an error counts as failing once it has waited in line, or had no answer, for this long.

That keeps a service that is merely slow from being recorded as failing. The clock also polls the messages at least this
often. With a higher value, a hang is noticed later, which can delay a fallback.
"""
FIRST_POLL_S: Final = 0.5
"""The first pause between two checks of whether a flush's messages are failing. It doubles up to ``UNANSWERED_S``.

Most messages have arrived by then, and cost no further poll. With a higher value, a failure is noticed later, which
delays a fallback that is due at once.
"""
_ERROR_CHARS: Final = 200
"""The service's error is cut to this length in the fallback's message.

A longer one could crowd the alerts out of an SMS.
"""


class _Undelivered(NamedTuple):
    """Why a message has not reached its integration, and the hashes of the alerts to record with that failure."""

    failure: DeliveryFailure
    hashes: tuple[int, ...]


class Watched:
    """The delivery of one flush to one integration, which :class:`FallbackClock` checks for failure."""

    def __init__(self, delivery: Delivery, flush: Flush, alerts: Alerts, context: DeliveryContext) -> None:
        self.delivery = delivery
        self.flush = flush
        self.alerts = alerts
        self.began_us = context.clock.monotonic_us()
        self.entry = context.nflog.peek(delivery.key(flush))
        """The log's entry that the delivery is to replace. If the log has another one, a peer has delivered."""
        self.outgoing: Outgoing | None = None
        """The delivery's message; None before the delivery has made one, and after the delivery has succeeded."""

    def watch(self, outgoing: Outgoing) -> None:
        self.outgoing = outgoing


class FallbackClock:
    """Says when the fallback of the receiver ``owner`` is due. ``after_ns`` is that receiver's ``fallback_after``."""

    def __init__(self, owner: str, after_ns: int, context: DeliveryContext) -> None:
        self._owner = owner
        self.after_ns = after_ns
        self._context = context

    async def reason(self, flush: Flush, watched: dict[asyncio.Task[frozenset[int]], Watched]) -> str | None:
        """Poll the ``watched`` deliveries until the fallback is due, and return the sentence that says why it is.

        The result is empty if the fallback does not become due within this flush, and None if a later flush has taken
        over.
        """
        clock = self._context.clock
        poll_s = FIRST_POLL_S
        left_s = (flush.deadline_us - clock.monotonic_us()) / 1e6
        unanswered_us = int(min(UNANSWERED_S, left_s / 2, self.after_ns / NS) * 1e6)
        while not any(task.done() and _is_deferred(task) for task in watched):
            for task, first in watched.items():
                if not task.done() and first.outgoing is not None:
                    first.outgoing.note_if_hanging()
            failing = [
                failure for first in watched.values() if (failure := self._failing(first, unanswered_us))
            ]
            due_in_s, reason = min(failing, default=(math.inf, ""))
            if due_in_s <= 0:
                return reason
            if running := [task for task in watched if not task.done()]:
                await asyncio.wait(
                    running, timeout=min(due_in_s, poll_s), return_when=asyncio.FIRST_COMPLETED
                )
            elif due_in_s < (flush.deadline_us - clock.monotonic_us()) / 1e6:
                await clock.sleep(min(due_in_s, UNANSWERED_S))
            else:
                return ""
            poll_s = min(2 * poll_s, max(unanswered_us / 1e6, FIRST_POLL_S))
        return None

    def _own_failure(self, outgoing: Outgoing, unanswered_us: int) -> _Undelivered | None:
        """Return why a message has failed, and the alerts to record with the failure.

        Returns None if the message has not failed, or if it contains only resolutions.
        """
        due = outgoing.due
        if due.has_only_resolutions or (failure := outgoing.failure(unanswered_us)) is None:
            return None
        if outgoing.is_unanswered:
            # Note the new alerts in the log, so that they are still sent if they end while this attempt hangs. Lining
            # up in the queue makes that note too, but this attempt may have begun without lining up.
            self._context.outbox.note(outgoing.flush, due)
        # The failure is recorded with the message's new alerts. A repeat has none, so all its firing alerts are used. A
        # message without firing alerts uses the resolved ones that nobody has heard of.
        hashes = tuple(due.newly_firing()) or due.firing or due.unheard_resolved()
        return _Undelivered(failure, hashes)

    def _held_up(self, watched: Watched, unanswered_us: int) -> _Undelivered | None:
        """Report a flush's new alerts as undelivered if they are stuck behind an earlier flush's hanging attempt.

        Returns None if no new alert is stuck like that.
        """
        context = self._context
        delivery = watched.delivery
        flush = watched.flush
        nflog = context.nflog
        key = delivery.key(flush)
        earlier = delivery.outgoing(key)
        waited_us = context.clock.monotonic_us() - watched.began_us
        if earlier is None or not earlier.is_unanswered or waited_us < unanswered_us:
            return None
        case = delivery.case(flush, watched.alerts)
        known = frozenset(case.record.firing) - news_again(case)
        newly_firing = frozenset(watched.alerts.firing).difference(known, flush.unusual.maybe_inhibited)
        if nflog.has_peer_delivered(key, watched.entry) or not (undelivered := newly_firing | relapses(case)):
            return None
        nflog.keep(key, case.record.owing(newly_firing), flush)
        return _Undelivered(DeliveryFailure(watched.began_us, "no answer", "no answer"), tuple(undelivered))

    def _failing(self, watched: Watched, unanswered_us: int) -> tuple[float, str] | None:
        """If a watched delivery is failing, return in how many seconds that makes the fallback due, and the reason."""
        if watched.outgoing is None:
            undelivered = self._held_up(watched, unanswered_us)
        else:
            undelivered = self._own_failure(watched.outgoing, unanswered_us)
        if undelivered is None:
            return None
        context = self._context
        key = watched.delivery.key(watched.flush)
        failure = undelivered.failure
        now_ns = context.clock.now_ns()
        since_ns = failing_since_ns(context.nflog, key)
        if since_ns is None or since_ns > now_ns:
            since_ns = now_ns - (context.clock.monotonic_us() - failure.since_us) * 1000
            record_failure(context.nflog, key, since_ns, undelivered.hashes)
        # If the integration was down before this message failed, fallback_after counts from the start of the outage. A
        # message that only waits in line ("pace") is no sign of an outage, so its own waiting time is used.
        clock_ns = since_ns
        if failure.sign != "pace":
            clock_ns = clock_since_ns(context.nflog, key, since_ns)
        due_in_s = (self.due_ns(since_ns, clock_ns, failure) - now_ns) / NS
        return round(due_in_s, 3), self._text(watched.delivery, failure, now_ns - clock_ns)

    def due_ns(self, since_ns: int, clock_ns: int, failure: DeliveryFailure | None = None) -> int:
        """The wall time at which this node notifies the fallback of a message that has been failing since ``since_ns``.

        ``fallback_after`` counts from ``clock_ns``, which is earlier if the integration's outage is older than this
        failure.
        """
        after_ns = self.after_ns
        left_ns = clock_ns + after_ns - since_ns
        if failure is not None and failure.is_final:
            left_ns = 0
        elif failure is not None and failure.sign == "no answer":
            # If the integration has been down for long, fallback_after is over at once. But the service may have
            # recovered, so the present attempt first gets some time to be answered.
            left_ns = max(left_ns, min(after_ns, int(ANSWER_MIN_S * NS)))
        peer_wait_ns = int((1 + STAGGER) * self._context.cluster_wait_s() * NS)
        return self.first_node_due_ns(since_ns, left_ns) + peer_wait_ns

    def first_node_due_ns(self, since_ns: int, after_ns: int) -> int:
        """When the cluster's first node notifies the fallback of a failure that began at ``since_ns``.

        That is ``after_ns`` later, but not before the last node has done its peer wait and has tried the receiver too.
        """
        attempts_ns = int((1 + STAGGER) * self._context.last_peer_wait_s() * NS)
        if attempts_ns:
            # If the last node succeeds, its entry needs this time to reach the first node.
            attempts_ns += COLLISION_NS
        return since_ns + max(after_ns, attempts_ns)

    def _text(self, delivery: Delivery, failure: DeliveryFailure, lasted_ns: int) -> str:
        name = f"{self._owner}/{delivery.integration.kind}[{delivery.integration.index}]"
        lasted = format_duration(max(round(lasted_ns / NS), 1) * NS)
        outcome = "was refused" if failure.is_final else f"has failed for {lasted}"
        error = failure.error
        if len(failure.error) > _ERROR_CHARS:
            error = f"{failure.error[:_ERROR_CHARS]}..."
        return f"Notifying {name} {outcome}: {error}"


def _is_deferred(task: asyncio.Task[frozenset[int]]) -> bool:
    """Whether the task of a delivery has ended because it was cancelled, or because a later flush has taken over."""
    return task.cancelled() or isinstance(task.exception(), DeferredError)
