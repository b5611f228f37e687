"""The one place where messages wait: the queue decides which attempt to a destination begins next, and when.

All groups and receivers that notify a destination share its queue. The package's docstring explains the limits, with
examples. :meth:`DestinationQueue._ready_us` combines them into the time at which a ticket may have its permit.
"""

import asyncio
from bisect import bisect_left, bisect_right
from functools import partial
from operator import attrgetter
from typing import Protocol

from msgspec import Struct

from amfast.dispatch.flush import STAGGER, TIMER_RESOLUTION_US
from amfast.model.notification import NotifyError
from amfast.model.pace import Pace, Rate
from amfast.notify.queue import limits
from amfast.notify.queue.outage import OUTAGE_DETECTION_US, Outage
from amfast.notify.queue.rate_period import Process, RatePeriod, capacity_beside
from amfast.notify.queue.tickets import Ticket, TicketQueue
from amfast.notify.queue.traffic import DEAD_AFTER, DEAD_SPACING_US, IN_FLIGHT_MAX, IN_FLIGHT_MIN, Traffic
from amfast.notify.queue.urgency import RESERVES_OF_REPEATS
from amfast.runtime.clock import Timer
from amfast.runtime.gate import MANY


class Waiter(Protocol):
    """The owner of a ticket, which the queue calls back when the ticket's wait is over."""

    def on_wait_over(self, *, has_permit: bool) -> None:
        """The ticket has left the queue. Without a permit, the message must refresh its alerts and enter again."""


class _WaitingTask(Struct):
    answer: asyncio.Future[bool]

    def on_wait_over(self, *, has_permit: bool) -> None:
        if not self.answer.done():
            self.answer.set_result(has_permit)


class DestinationQueue:
    """Grants the permits for attempts to one destination. Times are monotonic, and a time of 0 means never."""

    # Python shares the layout of at most 30 attributes between objects, and a node may have thousands of queues.
    __slots__ = (
        "_active_us",
        "_back_offs",
        "_clock",
        "_counted_drops",
        "_counts_arrivals",
        "_dead_attempt_us",
        "_has_reached_rate",
        "_next_throttled_retry_us",
        "_pause_probe",
        "_probe_timer",
        "_refilled_us",
        "_success_began_us",
        "_success_ended_us",
        "_success_reserves",
        "_throttled_retries",
        "_throttled_spacing_s",
        "_throttled_us",
        "_tickets_in_order",
        "_timer",
        "_tolerated_concurrency",
        "_traffic",
        "_unanswered_since_us",
        "announced",
        "hanging_peers",
        "in_flight_us",
        "is_emptied_by_reload",
        "notices_due_us",
        "outage",
        "paused_until_us",
        "peer_busy_us",
        "peer_urgent_us",
        "period",
        "queued",
        "shared",
        "tickets",
        "worked_us",
    )

    def __init__(self, traffic: Traffic) -> None:
        self._traffic = traffic
        self._clock = traffic.clock

        self.tickets: dict[Ticket, Waiter] = {}
        """Every waiting ticket, whether queued or still in its back-off."""
        # The tickets in their back-off, each with the timer that enqueues it.
        self._back_offs: dict[Ticket, Timer] = {}
        self.queued = 0
        """How many tickets are past their back-off, and wait only for a permit."""
        self._tickets_in_order = TicketQueue(self.tickets)
        # Throttled retries leave one by one. They have their own queue, so that they hold up no other ticket.
        self._throttled_retries = TicketQueue(self.tickets)
        self._timer: Timer | None = None
        # After a reload or an outage, no permit is granted before this time, so that all messages can requeue.
        self._refilled_us = 0
        self.is_emptied_by_reload = False
        """Whether a reload has taken the tickets out for a moment. Their messages still wait, and will be back."""

        self.period = RatePeriod()
        # Whether any attempt has counted against a rate. Most destinations have no rate, and skip that work.
        self._counts_arrivals = False
        self.shared: list[DestinationQueue] = []
        """Other queues against whose rates each attempt of this queue counts too (``Destination.shared``).

        For example, a receiver with its own pace still shares the service's rate with other receivers.
        """
        self.announced: Rate | None = None
        """The rate that the service has named in its answers, as Rocket.Chat does."""
        self.notices_due_us: dict[bytes, int] = {}
        """For each channel that needs a storm notice, from when a permit is kept free for the notice."""

        self.paused_until_us = 0
        # The last ticket that got a permit during a pause. If its attempt succeeds, the pause ends.
        self._pause_probe: Ticket | None = None
        # The concurrency limit after a 429; 0 if there is none.
        self._tolerated_concurrency = 0.0
        # When the last 429 that limited the concurrency came.
        self._throttled_us = 0
        # Whether the service has accepted a message between two such 429s, so that ``Pace.after_throttling`` applies.
        self._has_reached_rate = False
        self._next_throttled_retry_us = 0
        self._throttled_spacing_s = limits.THROTTLED_SPACING_MIN_S

        self.in_flight_us: list[int] = []
        """The start times of the attempts in flight to this destination, oldest first."""
        # When a ticket last left the queue, or an attempt last ended.
        self._active_us = 0
        self.outage = Outage()
        self._probe_timer: Timer | None = None
        # The earliest time for the next attempt, while the destination is dead.
        self._dead_attempt_us = 0
        self.worked_us = 0
        """When the service last showed that it is up, by accepting a message of any node or by throttling one."""
        # Since when this node has tried the service without getting any answer; 0 if no answer is outstanding.
        self._unanswered_since_us = 0
        # How many attempts since the last answer have ended without an answer, and count against the rates.
        self._counted_drops = 0

        # When this node's last successful attempt began, and when it ended.
        self._success_began_us = self._success_ended_us = 0
        # How urgent this node's last delivered message was, as its :attr:`Ticket.reserves`: the lower, the more urgent.
        self._success_reserves = 0.0
        self.peer_busy_us = self.peer_urgent_us = 0
        """When a peer last delivered here with any backlog (busy), and with a new critical alert waiting (urgent).

        This node does its peer wait again from then, so that it does not send the same backlog as the peer.
        """
        self.hanging_peers: set[Process] = set()
        """The peers whose attempts get no answers. Nobody knows how much of the rate those attempts have used."""

    @property
    def is_dead(self) -> bool:
        return self.outage.failures >= DEAD_AFTER

    @property
    def _is_dead_or_throttled(self) -> bool:
        """Whether ``DEAD_AFTER`` attempts in a row have failed or were throttled."""
        return self.outage.failures + self.outage.throttled_attempts >= DEAD_AFTER

    @property
    def has_urgent(self) -> bool:
        return self._tickets_in_order.has_urgent or self._throttled_retries.has_urgent

    def is_down_for(self, ticket: Ticket) -> bool:
        """Whether an outage of the service has kept the ticket's message from arriving, ever since it was queued."""
        has_rate = bool(self.rates(ticket.pace))
        return self.outage.has_held_up(ticket, self._clock.monotonic_us(), has_rate=has_rate)

    def counts_unanswered(self, ticket: Ticket) -> bool:
        """Whether an attempt that has ended without an answer counts against the rates.

        Normally it does, because the service may have accepted the message. But a service that drops connection after
        connection is down, and counting all those attempts would fill the rate and delay pages after the outage.
        """
        rates = self.rates(ticket.pace)
        if self._counted_drops and any(rate.per_s > rate.messages * limits.SLOW_RATE_S for rate in rates):
            return False
        return (
            self.outage.failures < limits.DROPS_COUNTED
            or self._clock.monotonic_us() - ticket.began_us >= OUTAGE_DETECTION_US
        )

    def hangs_from_us(self) -> int:
        """The time from which this node's attempts count as hanging, unless an answer comes; 0 if none is awaited."""
        return self._unanswered_since_us + limits.HANG_US if self._unanswered_since_us else 0

    def arrivals_for_peers(self, *, is_hanging: bool) -> list[int]:
        """The arrival times of this node's messages, which its peers have to count against the rates.

        Attempts that hang are left out. They may be stuck in this node's own proxy, and must not keep healthy nodes
        from notifying.
        """
        own_us = self.period.own_us
        if is_hanging:
            return own_us[: bisect_right(own_us, self._unanswered_since_us)]
        since_us = self._clock.monotonic_us() - limits.HANG_US
        return sorted(own_us + [spent_us for spent_us in self.period.unanswered_us if spent_us > since_us])

    def rates(self, pace: Pace) -> tuple[Rate, ...]:
        """The rates that always apply to this queue: those of the pace, and the one that the service has announced."""
        if pace.is_announced and self.announced:
            return (*pace.rates, self.announced)
        return pace.rates

    def is_limited(self, pace: Pace) -> bool:
        """Whether a rate or throttling may hold tickets back. If not, they wait only for peers or other attempts."""
        throttled_until_us = max(self.paused_until_us, self._next_throttled_retry_us)
        is_throttled = self._tolerated_concurrency or throttled_until_us > self._clock.monotonic_us()
        return bool(is_throttled or self.rates(pace) or pace.of_service)

    # Waiting for a permit

    def try_begin(self, ticket: Ticket) -> bool:
        """Grant a permit if nothing is queued and no limit applies. Return False if the ticket must wait."""
        now_us = self._clock.monotonic_us()
        self._forget_throttling_if_idle(now_us)
        if self.queued or self._ready_us(ticket, now_us, ticket.reserves) > now_us:
            return False
        self._begin(ticket, now_us)
        return True

    def enter(self, ticket: Ticket, not_before_us: int, waiter: Waiter) -> None:
        """Wait for a permit. The ticket is queued at ``not_before_us``, the end of its back-off.

        A waiter that gets a permit must call :meth:`end` or :meth:`on_delivered` when its attempt is over.
        """
        now_us = self._clock.monotonic_us()
        self._forget_throttling_if_idle(now_us)
        self.tickets[ticket] = waiter
        if (back_off_us := not_before_us - now_us) > 0:
            self._back_offs[ticket] = self._clock.call_later(
                back_off_us / 1e6, partial(self._enqueue, ticket)
            )
        else:
            self._enqueue(ticket)

    async def wait_for_permit(self, ticket: Ticket, not_before_us: int) -> bool:
        """Call :meth:`enter`, and wait in the present task. False if the wait has ended without a permit."""
        waiter = _WaitingTask(asyncio.get_running_loop().create_future())
        self.enter(ticket, not_before_us, waiter)
        try:
            return await waiter.answer
        except asyncio.CancelledError:
            self.withdraw(ticket)
            raise

    def withdraw(self, ticket: Ticket) -> None:
        """Remove a ticket from the queue, or return its unused permit."""
        if ticket.began_us:
            self.end(ticket, is_counted=False)
        self.wake(ticket)

    def awaits_permit(self, ticket: Ticket) -> bool:
        """Whether a ticket is past its back-off, and waits only for a permit."""
        return ticket in self.tickets and ticket not in self._back_offs

    def wake(self, ticket: Ticket) -> None:
        """End the wait of a ticket without granting a permit."""
        if ticket in self.tickets:
            self._take_out(ticket, has_permit=False)
            if self.queued:
                self._clock.call_later(limits.REQUEUE_S, self.reconsider)
            else:
                self.reconsider()

    def await_refill(self, after_s: float = 0.0) -> None:
        """Grant no permit for a moment, because a reload or the end of an outage has taken tickets out of the queue.

        Their messages enter again after ``after_s``. Without the wait, the first one back would pass more urgent ones.
        """
        self.is_emptied_by_reload = False
        self._refilled_us = self._clock.monotonic_us() + int(after_s * 1e6) + limits.REFILL_US

    def reconsider(self, after_us: int = 0) -> None:
        """Check after ``after_us`` which tickets can have a permit. Call this whenever a limit may have changed."""
        if self._timer is not None:
            self._timer.cancel()
        self._timer = self._clock.call_later(after_us / 1e6, self._grant_permits) if self.queued else None

    def _forget_throttling_if_idle(self, now_us: int) -> None:
        is_quiet = self.worked_us and now_us - self._active_us > limits.IDLE_US
        if is_quiet and not (self.tickets or self.in_flight_us):
            self._tolerated_concurrency = 0.0
            self._throttled_spacing_s = limits.THROTTLED_SPACING_MIN_S

    def _enqueue(self, ticket: Ticket) -> None:
        if (back_off := self._back_offs.pop(ticket, None)) is not None:
            back_off.cancel()
        self.queued += 1
        queue = self._throttled_retries if ticket.claim.is_throttled_retry else self._tickets_in_order
        if queue.add(ticket, self.queued) or self._timer is None:
            self.reconsider()

    def _probe_later(self) -> None:
        if self._probe_timer is not None:
            self._probe_timer.cancel()
        self._probe_timer = self._clock.call_later(limits.PROBE_S, self._probe_outage)

    def _probe_outage(self) -> None:
        """End the back-off of the most urgent ticket, to learn whether the failing destination works again."""
        probes = [ticket for ticket in self._back_offs if ticket.claim.may_probe]
        ticket = min(probes, key=attrgetter("reserves", "claim.order_us"), default=None)
        if self.outage.failures and ticket is not None:
            self._enqueue(ticket)
            self._probe_later()

    def _take_out(self, ticket: Ticket, *, has_permit: bool) -> None:
        waiter = self.tickets.pop(ticket)
        self._active_us = self._clock.monotonic_us()
        if (back_off := self._back_offs.pop(ticket, None)) is None:
            self.queued -= 1
        else:
            back_off.cancel()
        waiter.on_wait_over(has_permit=has_permit)

    def _grant_permits(self) -> None:
        """Grant the permits that the limits allow now, and set the timer for the next one."""
        now_us = self._clock.monotonic_us()
        retries, others = self._throttled_retries, self._tickets_in_order
        queues = (retries, others) if retries.has_urgent else (others, retries)
        waits_us = [self._serve(queue, now_us) for queue in queues]
        left_us = min((wait_us for wait_us in waits_us if wait_us is not None), default=0)
        is_long_pause = self.paused_until_us > now_us + limits.LONG_PAUSE_US
        if is_long_pause and self._tickets_in_order.has_urgent:
            self._probe_pause(now_us)
        if is_long_pause or self.shared or self._traffic.peer_wait_s():
            left_us = min(left_us, limits.POLL_US)
        self.reconsider(max(left_us, TIMER_RESOLUTION_US) if left_us > 0 else 0)

    def _serve(self, queue: TicketQueue, now_us: int) -> int | None:
        """Grant a queue the permits that it can have now. Return the wait for the next, or None if it is empty."""
        for _ in range(MANY):
            ticket, reserves = queue.first(now_us)
            if ticket is None:
                return None
            left_us = self._ready_us(ticket, now_us, reserves) - now_us
            if left_us > 0 and (retry := queue.last_to_spend) and self._has_spent_permit(retry, now_us):
                # A retry that reuses the permit of its unanswered attempt needs no further capacity of the rate. So it
                # may pass the first ticket, which waits for capacity.
                ticket = retry
                left_us = min(left_us, self._ready_us(retry, now_us, retry.reserves) - now_us)
            if left_us > 0:
                return left_us
            if ticket.setbacks and (
                self.outage.failures
                or (self.outage.throttled_attempts and not ticket.claim.is_throttled_retry)
            ):
                substitute = queue.in_place_of(ticket)
                if self._ready_us(substitute, now_us, substitute.reserves) <= now_us:
                    ticket = substitute
            queue.on_permit(ticket, now_us)
            self._begin(ticket, now_us)
            self._take_out(ticket, has_permit=True)
        return 0

    def _probe_pause(self, now_us: int) -> None:
        """Try one new critical alert during a long pause after a 429, in case the service's ``Retry-After`` was wrong.

        A message that the service has throttled already is not tried.
        """
        if self.in_flight_us and now_us < self.in_flight_us[-1] + limits.ANSWER_WAIT_US:
            return
        for ticket in self.tickets:
            if ticket.is_urgent and not ticket.claim.throttled_attempts and self.awaits_permit(ticket):
                if self._ready_us(ticket, now_us, 0, ignores_pause=True) <= now_us:
                    self._pause_probe = ticket
                    self._begin(ticket, now_us)
                    self._take_out(ticket, has_permit=True)
                return

    # The limits

    def _ready_us(self, ticket: Ticket, now_us: int, reserves: float, *, ignores_pause: bool = False) -> int:
        """The time from which all limits allow a ticket's attempt, if it must leave ``reserves`` fifths of a rate free.

        This runs for every message, so it skips the limits that the destination does not have.
        """
        pace = ticket.pace
        ready_us = peer_us = self.peer_busy_us if reserves else self.peer_urgent_us
        paused_until_us = 0 if ignores_pause else self.paused_until_us
        if paused_until_us > ready_us and not ticket.claim.is_due_after_pause:
            ready_us = paused_until_us
        if pace.rates or self.announced or self.shared:
            ready_us = max(ready_us, self._rate_capacity_us(ticket, now_us, reserves))
        if ticket.claim.is_throttled_retry:
            ready_us = max(ready_us, self._next_throttled_retry_us)
        if pace.after_throttling is not None:
            # ``after_throttling`` applies only after 429s, but counts earlier messages too, so their times are kept.
            self.period.keep_for(pace.after_throttling)
            if self._tolerated_concurrency and self._has_reached_rate:
                ready_us = max(ready_us, self.period.free_us(pace.after_throttling))
        if ready_us and not (ticket.claim.is_reply or self._is_working_node(ready_us, peer_us, reserves)):
            # These limits end at the same moment on all nodes, so each repeats its peer wait from then.
            ready_us += int(self._traffic.peer_wait_s() * 1e6)
        if self._dead_attempt_us > ready_us and self._is_dead_or_throttled:
            ready_us = self._dead_attempt_us
        connection_us = self._connection_capacity_us(pace) if self.in_flight_us else 0
        return max(ready_us, paused_until_us, connection_us, self._refilled_us)

    def _rate_capacity_us(self, ticket: Ticket, now_us: int, reserves: float) -> int:
        """The time from which every rate has capacity for a ticket, with ``reserves`` fifths of the rate left free."""
        pace = ticket.pace
        periods = [(self.period, rate) for rate in self.rates(pace)]
        periods += [(queue.period, rate) for queue in self.shared for rate in pace.of_service]
        latest_us = 0
        for period, rate in periods:
            free_us = period.free_us(rate, reserves)
            if reserves >= 1 and ticket.claim.has_notices:
                free_us = max(free_us, self._beside_notices_us(ticket, period, rate, max(free_us, now_us)))
            if ticket.claim.is_reply and self._traffic.peer_wait_s():
                free_us = max(free_us - limits.REPLY_HEAD_START_US, period.free_us(rate))
            elif self._has_spent_permit(ticket, now_us):
                free_us = period.free_for_retry_us(rate)
            elif pace.lends_reserve and reserves != RESERVES_OF_REPEATS and self.queued:
                # Exceeding this service's rate causes no ban, so less urgent messages may borrow the permits that are
                # reserved for critical alerts. A ticket borrows one shortly after its message became due, if one was
                # free by then. Otherwise it waits until all queued tickets fit into the rate together.
                shown_us = max(ticket.claim.queued_us, ticket.claim.new_alert_us) + limits.STORM_SHOWS_US
                if period.free_us(rate) <= shown_us:
                    free_us = min(free_us, shown_us)
                elif self.queued <= rate.messages:
                    # The queue may fit into the rate only because a ticket has just left it, on all nodes at once. So
                    # a ticket borrows no earlier than the queue's latest activity, and the peer wait counts from then.
                    # From an earlier time the peer wait could be over already, and all nodes would send together.
                    free_us = min(free_us, max(period.fits_us(rate, self.queued), self._active_us))
            latest_us = max(latest_us, free_us)
        return latest_us

    def _has_spent_permit(self, ticket: Ticket, now_us: int) -> bool:
        """Whether an unanswered attempt of the ticket's message still counts against all rates."""
        return ticket.spent_us > 0 and all(
            now_us < ticket.spent_us + rate.per_s * 1e6
            for rate in (*self.rates(ticket.pace), *ticket.pace.of_service)
        )

    def _beside_notices_us(self, ticket: Ticket, period: RatePeriod, rate: Rate, at_us: int) -> int:
        """When a rate has capacity for a ticket, with one permit kept for each storm notice that is due at ``at_us``.

        Unless the service lends its reserve, messages must leave the notice an unreserved permit. A storm
        is seen only after its first messages have left, so one permit is briefly kept even if no notice is due yet.
        """
        due = sum(due_us <= at_us for due_us in self.notices_due_us.values())
        if not due and ticket.pace.lends_reserve:
            # The notice can borrow from the reserve, so no permit is kept in advance.
            return 0
        capacity = max(capacity_beside(rate, 1) - (due or 1), 1)
        free_us = period.fits_us(rate, rate.messages - capacity + 1)
        is_unseen_storm = self.queued > capacity and not self.notices_due_us
        kept_us = limits.NOTICE_COMES_US if is_unseen_storm else limits.STORM_SHOWS_US
        return free_us if due else min(free_us, ticket.claim.queued_us + kept_us)

    def _is_working_node(self, ready_us: int, peer_us: int, reserves: float) -> bool:
        """Whether this node is draining the destination's backlog, and so needs no further peer wait.

        That is the node which delivered last, if it can send again soon. But a success does not count for less urgent
        tickets: a node that delivers one new warning does not take over the repeats that a peer is draining.
        """
        has_only_passed = 0 < self._success_reserves < reserves and ready_us < peer_us + self.period.length_us
        goes_on_soon = ready_us < self._success_ended_us + limits.WORKING_NODE_US
        return peer_us < self._success_began_us and goes_on_soon and not has_only_passed

    def _connection_capacity_us(self, pace: Pace) -> int:
        """The time from which the limits on concurrent attempts allow one more, if no attempt ends in the meantime."""
        in_flight_us = self.in_flight_us
        in_flight = len(in_flight_us)
        capacity_us = 0
        if in_flight >= IN_FLIGHT_MIN and self._has_too_many_connections():
            capacity_us = in_flight_us[-1] + limits.ANSWER_WAIT_US
        if 0 < pace.concurrency <= in_flight:
            capacity_us = max(capacity_us, in_flight_us[-pace.concurrency] + limits.HANG_US)
        if 1 <= self._tolerated_concurrency < in_flight + 1:
            capacity_us = max(capacity_us, in_flight_us[-int(self._tolerated_concurrency)] + limits.HANG_US)
        if pace.is_announced and not self.worked_us and in_flight >= limits.UNTIL_ANNOUNCED:
            capacity_us = max(capacity_us, in_flight_us[-limits.UNTIL_ANNOUNCED] + limits.ANSWER_WAIT_US)
        if self.outage.failures and self.rates(pace):
            # All nodes retry during an outage, so each makes one attempt at a time. If each sent a burst, together they
            # would exceed the rate when the service is back.
            capacity_us = max(capacity_us, in_flight_us[-1] + limits.ANSWER_WAIT_US)
        if self.hanging_peers:
            capacity_us = max(capacity_us, in_flight_us[-1] + limits.PEER_HANGS_US)
        return capacity_us

    def _has_too_many_connections(self) -> bool:
        """Whether the destination holds so many connections that it gets only one probe each second.

        ``IN_FLIGHT_MAX`` are always too many. ``IN_FLIGHT_MIN`` are too many if the node is short of open files or
        memory, or if this destination hangs or is dead while the whole node has ``IN_FLIGHT_MAX`` attempts in flight.
        """
        # Attempts from an outage may still hang although the service works again, and must not slow new ones. So
        # attempts that began before the last successful one are not counted.
        unanswered = len(self.in_flight_us) - bisect_left(self.in_flight_us, self._success_began_us)
        if not IN_FLIGHT_MIN <= unanswered < IN_FLIGHT_MAX:
            return unanswered >= IN_FLIGHT_MAX
        now_us, of_node_us = self._clock.monotonic_us(), self._traffic.in_flight_us
        if len(of_node_us) >= self._traffic.files_max or self._traffic.lacks_memory(of_node_us):
            return True
        hangs = self.is_dead or 0 < self.hangs_from_us() <= now_us
        return hangs and len(of_node_us) >= IN_FLIGHT_MAX

    # The beginning and the end of an attempt

    def _begin(self, ticket: Ticket, now_us: int) -> None:
        traffic = self._traffic
        ticket.began_us = now_us
        self._unanswered_since_us = self._unanswered_since_us or now_us
        traffic.in_flight_us.append(now_us)
        self.in_flight_us.append(now_us)
        self._tickets_in_order.on_attempt(ticket)
        if ticket.claim.is_throttled_retry:
            self._next_throttled_retry_us = now_us + limits.ANSWER_WAIT_US
        if ticket.spent_us:
            self.take_back(ticket.spent_us)
            if not self._has_spent_permit(ticket, now_us):
                ticket.spent_us = 0
        if self.period.length_us or self.shared or ticket.pace.is_announced:
            self._counts_arrivals = True
            self._count(ticket, now_us + limits.ARRIVAL_US)
        if self._is_dead_or_throttled:
            traffic.next_dead_attempt_us = max(traffic.next_dead_attempt_us, now_us) + DEAD_SPACING_US
            self._dead_attempt_us = traffic.next_dead_attempt_us

    def _count(self, ticket: Ticket, arrival_us: int, *, is_unanswered: bool = False) -> None:
        if self.period.length_us or ticket.pace.is_announced:
            self.period.add(arrival_us, is_unanswered=is_unanswered)
        for queue in self.shared:
            queue.period.add(arrival_us, is_unanswered=is_unanswered)

    def take_back(self, arrival_us: int, *, is_unanswered: bool = True) -> None:
        """Stop counting one arrival against the rates. By default, the arrival is that of an unanswered attempt."""
        for queue in (self, *self.shared):
            queue.period.remove(arrival_us, is_unanswered=is_unanswered)
            if queue.queued:
                queue.reconsider()

    def end(self, ticket: Ticket, *, is_counted: bool, is_unanswered: bool = False) -> None:
        """Note that a ticket's attempt is over, or that its permit was not used.

        With ``is_counted`` the message may have arrived, so the attempt goes on counting against the rates, and a retry
        reuses its permit.
        """
        for in_flight_us in (self.in_flight_us, self._traffic.in_flight_us):
            del in_flight_us[bisect_left(in_flight_us, ticket.began_us)]
        self._active_us = self._clock.monotonic_us()
        if not is_unanswered:
            self._unanswered_since_us = self._active_us if self.in_flight_us else 0
            self._counted_drops = 0
        elif is_counted and not self._is_overtaken(ticket):
            self._counted_drops += 1
        if not self._counts_arrivals:
            # No rate has counted the attempt, but a queued ticket may have waited for its connection.
            if self.queued:
                self.reconsider()
            return
        assumed_us = ticket.began_us + limits.ARRIVAL_US
        self.take_back(assumed_us, is_unanswered=False)
        if ticket.spent_us or is_counted:
            # An unanswered message counts against the rate from its first attempt. If each retry renewed that time, a
            # message that never gets an answer would occupy the rate for ever.
            ticket.spent_us = ticket.spent_us or assumed_us
            self._count(ticket, ticket.spent_us, is_unanswered=True)

    def confirm(self, ticket: Ticket) -> None:
        """Count an attempt against the rates for good, as the service has its message. Call :meth:`end` first."""
        now_us = self._clock.monotonic_us()
        if ticket.spent_us:
            self.take_back(ticket.spent_us)
            ticket.spent_us = 0
        # Exceeding a rate can mean a ban, so the message counts from its answer, its latest possible arrival. Exceeding
        # ``Pace.after_throttling`` only costs a retry. With no other rate, the message counts from shortly after its
        # attempt began, so that slow answers do not slow the queue.
        is_strict = self.rates(ticket.pace) or self.shared
        self._count(ticket, now_us if is_strict else min(now_us, ticket.began_us + limits.ARRIVAL_US))

    def _is_overtaken(self, ticket: Ticket) -> bool:
        """Whether a later attempt has succeeded while this ticket's attempt hung. Its timeout then shows no outage."""
        return ticket.began_us < self._success_began_us

    def on_delivered(self, ticket: Ticket) -> None:
        """End the permit of an attempt that has succeeded, and relax the limits that throttling has set."""
        self.end(ticket, is_counted=False)
        if self._counts_arrivals:
            self.confirm(ticket)
        now_us = self._active_us
        # A reply must not make this node the working node (``_is_working_node``), or it would start on a backlog that a
        # peer is draining.
        if not ticket.claim.is_reply:
            self._success_began_us, self._success_ended_us = ticket.began_us, now_us
            self._success_reserves = ticket.reserves
        if ticket is self._pause_probe:
            self.paused_until_us = min(self.paused_until_us, now_us)
            self._pause_probe = None
        if self.hanging_peers and now_us - ticket.began_us < limits.HANG_US:
            self.hanging_peers.clear()
        if ticket.claim.is_throttled_retry:
            self._next_throttled_retry_us = 0
            spacing_s = self._throttled_spacing_s * limits.THROTTLED_SPACING_KEPT
            self._throttled_spacing_s = max(spacing_s, limits.THROTTLED_SPACING_MIN_S)
        if self._tolerated_concurrency:
            if self.tickets or self.is_emptied_by_reload:
                self._tolerated_concurrency += 1 / limits.SUCCESSES_PER_STEP
            else:
                self._tolerated_concurrency = 0.0
        self.on_working()

    def on_announced(self, rate: Rate | None) -> None:
        """Note the rate that the service has named in an answer. None means that it names no limit any more."""
        if rate is not None and not rate.per_s:
            per_s = self.announced.per_s if self.announced else limits.ANNOUNCED_PERIOD_S
            rate = rate._replace(per_s=per_s)
        self.announced = rate

    def on_working(self) -> None:
        """Note that the service has accepted a message from some node. That ends an outage.

        The tickets that the outage has held up are woken, so that their messages refresh their alerts and enter the
        queue again without the remainder of their back-off.
        """
        if self.outage.failures:
            for ticket in list(self.tickets):
                ticket.has_outlasted_outage = self.is_down_for(ticket)
                is_held = not self.awaits_permit(ticket) and self.outage.spans(ticket)
                if ticket.has_outlasted_outage or is_held:
                    self._take_out(ticket, has_permit=False)
                    if self.period.length_us:
                        self.await_refill(after_s=(1 + STAGGER) * self._traffic.peer_wait_s())
            self._counted_drops = 0
            self.reconsider()
        self.worked_us = self._clock.monotonic_us()
        self.outage.is_over = True
        self.outage = Outage(self.worked_us)

    def on_peer_backlog(self, busy_us: int, urgent_us: int) -> None:
        """Note when a peer last delivered here with other messages queued, and with a new critical alert queued.

        If the peer has delivered since this node's attempts began to fail, the outage is over. Usually the groups'
        entries in the notification log show that too, but not if a template chooses the destination.
        """
        if self.outage.failures and busy_us > max(self.outage.first_began_us, self.peer_busy_us):
            self.on_working()
        self.peer_busy_us = max(self.peer_busy_us, busy_us)
        self.peer_urgent_us = max(self.peer_urgent_us, urgent_us)

    def on_failed(self, error: NotifyError, ticket: Ticket, *, is_retried_on_429: bool = True) -> bool:
        """Record the error of an attempt, after :meth:`end`. Return True if the error begins a pause.

        Where Alertmanager does not retry a 429, the queue need not keep up with it, and spares the service.
        """
        if not (error.is_too_many and ticket.pace.has_pauses):
            self._tickets_in_order.on_failed(ticket)
        if error.is_unanswered and self._is_overtaken(ticket):
            return False
        now_us = self._clock.monotonic_us()
        self.outage.on_failed(error, ticket, now_us)
        if not error.is_too_many:
            self._probe_later()
            return False
        self.worked_us = now_us
        if ticket.claim.is_throttled_retry:
            self._throttled_spacing_s = min(2 * self._throttled_spacing_s, limits.THROTTLED_SPACING_MAX_S)
            spacing_s = min(error.after_s or self._throttled_spacing_s, limits.THROTTLED_SPACING_MAX_S)
            self._next_throttled_retry_us = now_us + int(max(spacing_s, limits.THROTTLED_SPACING_MIN_S) * 1e6)
        if not (ticket.pace.has_pauses or error.is_crowded):
            # The service documents no limit for the whole destination, so it may have throttled this message alone.
            return False
        # One 429 does not show that the backlog is too fast: the service may take a burst after the pause, and
        # Alertmanager would send one.
        self._has_reached_rate = not is_retried_on_429 or (
            bool(self._tolerated_concurrency)
            and (self._has_reached_rate or self._throttled_us < self._success_began_us)
        )
        self._throttled_us = now_us
        in_flight = len(self.in_flight_us)
        self._tolerated_concurrency = max(min(in_flight, self._tolerated_concurrency or in_flight), 1)
        if in_flight and not error.after_s:
            # The 429 names no time, and other attempts are in flight, so the service may only object to concurrent
            # requests. ``_tolerated_concurrency`` now limits those, and no pause is needed.
            return False
        was_paused = self.paused_until_us > now_us
        ticket.was_first_after_pause = self._success_ended_us < self.paused_until_us <= ticket.began_us
        least_s = limits.PAUSE_MIN_S if is_retried_on_429 else limits.THROTTLED_SPACING_MIN_S
        pause_s = min(max(error.after_s, least_s), limits.PAUSE_MAX_S)
        self.paused_until_us = max(self.paused_until_us, now_us + int(pause_s * 1e6))
        return not was_paused
