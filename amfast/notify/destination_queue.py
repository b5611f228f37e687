"""Decides when the next attempt to one destination may begin (docs/guarantees.md, Pace).

All groups, flushes and receivers that notify a destination share its queue. The queue keeps the documented rates,
pauses when the service asks for that, and gives way while a peer works off the same notifications.
"""

from __future__ import annotations

import asyncio
from bisect import bisect_right, insort
from heapq import heapify, heappop, heappush
from itertools import count
from typing import Final, Literal

from amfast.dispatch.flush import STAGGER, TIMER_RESOLUTION_US
from amfast.model.notification import NotifyError
from amfast.model.pace import Pace
from amfast.model.severity import WORST_RANK
from amfast.runtime.clock import Clock, Timer

PAUSE_MAX_S: Final = 600.0
"""Whatever ``Retry-After`` says, one attempt is made after this time."""
PAUSE_MIN_S: Final = 1.0
"""A 429 that names no time, or a shorter one, pauses the destination for this long."""
ARRIVAL_US: Final = 500_000
"""A request counts as arrived with its answer, or after this time. A service counts arrivals, not departures."""
ARRIVAL_SHARE: Final = 0.1
"""For a rate with a long period that time is this share of it, and a later success moves the arrival to its own time.

A busy node may take many seconds to send what it has admitted, and DingTalk bans a robot for one message too many.
"""
SUCCESSES_PER_STEP: Final = 10
"""After a pause attempts are made one at a time, and one more at a time after each so many successes."""
HUNG_US: Final = 10_000_000
"""An attempt without an answer gives up its share of ``at_once`` after this time, or a few would hold up all."""
_IDLE_US: Final = 3_600_000_000

Outcome = Literal["admitted", "superseded", "timeout"]
"""Why a wait has ended: the attempt may begin, a peer has written the notification log, or the flush is over."""
Place = asyncio.Future[Outcome]


def resolve(place: Place, outcome: Outcome) -> None:
    """End a wait, unless it has ended already."""
    if not place.done():
        place.set_result(outcome)


def asks_to_pause(error: NotifyError) -> bool:
    """Whether an error concerns the whole destination. The refusal of one message or one mailbox does not."""
    return error.retry and (
        error.reason == "rateLimited" or (error.reason == "serverError" and error.after_s > 0)
    )


class DestinationQueue:
    """The attempts to one destination. Times are monotonic."""

    def __init__(self, pace: Pace, clock: Clock) -> None:
        self._pace = pace
        self._clock = clock
        self._heap: list[tuple[int, int, int, Place]] = []
        """The worst severity comes first, and within it the notification that has waited longest."""
        self._numbers = count()
        self._timer: Timer | None = None
        self._arrivals_us: list[int] = []
        """When the latest requests of this node and of its peers have arrived, in order."""
        self._arrivals_max = max((rate.messages for rate in pace.rates), default=0)
        self._arrival_us = max([ARRIVAL_US, *(int(ARRIVAL_SHARE * rate.per_s * 1e6) for rate in pace.rates)])
        self._admitted = 0
        """How many attempts have left the queue and not begun yet."""
        self._under_way = 0
        self._busy_us: list[int] = []
        """When the attempts began that count against a limit, in order."""
        self._successes: int | None = None
        """The successes since the last pause; None once the queue has been emptied after it."""
        self._peer_until_us = 0
        """Until then the turn is left to a peer."""
        self._peer_sent = WORST_RANK, 0
        """The rank and the time of the last notification that waited here and that a peer has delivered."""
        self._used_us = clock.monotonic_us()
        self.waiting = 0
        self.paused_until_us = 0
        self.is_limited = bool(pace.rates or pace.at_once)
        """Whether attempts have to ask before they begin."""
        self.unconfirmed_since_us: int | None = None
        """When the first attempt since the last success began."""
        self.error = ""
        """The error of the latest attempt since the last success."""

    def is_idle(self, now_us: int) -> bool:
        """Whether nothing is lost by forgetting this queue."""
        return not (self.waiting or self._admitted or self._under_way) and now_us - self._used_us > _IDLE_US

    # Waiting

    def admits_at_once(self, peer_wait_s: float) -> bool:
        """Whether an attempt may begin now without waiting."""
        if self.waiting:
            return False
        now_us = self._clock.monotonic_us()
        if peer_wait_s and self._pace.rates:
            # A peer may be sending this very notification, as its own rate has held it back until now.
            self._leave_to_peer(now_us, 2 * STAGGER * peer_wait_s)
        return self._has_room() and self._ready_us(0, now_us) <= now_us

    def enter(self, rank: int, since_us: int) -> Place:
        """Queue an attempt. The caller awaits the place, and then calls :meth:`leave` in any case."""
        if len(self._heap) > 2 * self.waiting:
            self._heap = [one for one in self._heap if not one[-1].done()]
            heapify(self._heap)
        place: Place = asyncio.get_running_loop().create_future()
        heappush(self._heap, (-rank, since_us, next(self._numbers), place))
        self.waiting += 1
        self._schedule()
        return place

    def leave(self, place: Place) -> None:
        """Give up a place. One that was admitted keeps its turn only if :meth:`begin` follows without a pause."""
        self.waiting -= 1
        if place.done() and not place.cancelled() and place.result() == "admitted":
            self._admitted -= 1
        place.cancel()
        self._schedule()

    def _has_room(self) -> bool:
        if self._admitted and self._pace.rates:
            return False
        del self._busy_us[: bisect_right(self._busy_us, self._clock.monotonic_us() - HUNG_US)]
        busy = self._admitted + len(self._busy_us)
        if self._successes is not None and busy > self._successes // SUCCESSES_PER_STEP:
            return False
        return not self._pace.at_once or busy < self._pace.at_once

    def _rates_allow_us(self) -> int:
        arrivals, allowed_us = self._arrivals_us, 0
        for messages, per_s in self._pace.rates:
            if len(arrivals) >= messages:
                allowed_us = max(allowed_us, arrivals[-messages] + int(per_s * 1e6))
        return allowed_us

    def _ready_us(self, rank: int, since_us: int) -> int:
        """The time from which a notification may be sent.

        A peer sends the worst first. So if it has sent a lower rank while this one waited, it does not have this one.
        """
        ready_us = max(self._rates_allow_us(), self.paused_until_us)
        peer_rank, peer_us = self._peer_sent
        return ready_us if rank > peer_rank and since_us < peer_us else max(ready_us, self._peer_until_us)

    def _schedule(self, after_us: int = 0) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._timer = self._clock.call_later(after_us / 1e6, self._admit) if self._heap else None

    def _admit(self) -> None:
        self._timer = None
        heap = self._heap
        while heap and self._has_room():
            minus_rank, since_us, _, place = heap[0]
            if not place.done():
                left_us = self._ready_us(-minus_rank, since_us) - self._clock.monotonic_us()
                if left_us > 0:
                    self._schedule(max(left_us, TIMER_RESOLUTION_US))
                    return
                self._admitted += 1
                place.set_result("admitted")
            heappop(heap)
        if self._busy_us:  # The end of an attempt sets the timer sooner.
            self._schedule(max(self._busy_us[0] + HUNG_US - self._clock.monotonic_us(), TIMER_RESOLUTION_US))

    # Attempts

    def begin(self, now_us: int) -> None:
        """Count an attempt that begins."""
        self._under_way += 1
        self._used_us = now_us
        if self.unconfirmed_since_us is None:
            self.unconfirmed_since_us = now_us
        if self.is_limited:
            self._busy_us.append(now_us)
        if self._arrivals_max:
            self._count_arrival(now_us + self._arrival_us)

    def end(self, began_us: int, now_us: int, *, is_delivered: bool) -> None:
        """Count an attempt that has ended."""
        self._under_way -= 1
        if is_delivered:
            self.unconfirmed_since_us, self.error = None, ""
        if began_us in self._busy_us:
            self._busy_us.remove(began_us)
        if not self.is_limited:
            return
        latest_us = began_us + self._arrival_us
        is_known = now_us < latest_us or (is_delivered and self._arrival_us > ARRIVAL_US)
        if is_known and latest_us in self._arrivals_us:
            self._arrivals_us.remove(latest_us)
            self._count_arrival(now_us)
        if is_delivered and self._successes is not None and began_us >= self.paused_until_us:
            self._successes = self._successes + 1 if self.waiting else None
            self.is_limited = bool(self.waiting or self._pace.rates or self._pace.at_once)
        self._schedule()

    def discount(self, began_us: int) -> None:
        """Take an attempt that the service has not counted out of the rate. Call this before :meth:`end`."""
        if began_us + self._arrival_us in self._arrivals_us:
            self._arrivals_us.remove(began_us + self._arrival_us)

    def pause(self, asked_s: float, peer_wait_s: float) -> bool:
        """Admit nothing for as long as the service asks. Returns whether this begins a pause.

        A node adds its peer wait. The service names the same moment to all nodes, and they would all send then.
        """
        now_us = self._clock.monotonic_us()
        is_new = now_us >= self.paused_until_us
        pause_s = min(max(asked_s, PAUSE_MIN_S), PAUSE_MAX_S) + peer_wait_s
        self.paused_until_us = max(self.paused_until_us, now_us + int(pause_s * 1e6))
        self._successes, self.is_limited = 0, True
        return is_new

    def _count_arrival(self, at_us: int) -> None:
        insort(self._arrivals_us, at_us)
        # Each attempt under way may be discounted, and an older arrival then decides.
        del self._arrivals_us[: -self._arrivals_max - self._under_way]

    # Peers

    def count_peer(self, at_us: int, peer_wait_s: float) -> None:
        """Count a notification that a peer has delivered, and leave the next turn to the peer."""
        self.unconfirmed_since_us, self.error = None, ""
        if self._arrivals_max:
            self._used_us = self._clock.monotonic_us()
            self._count_arrival(at_us)
            self._leave_to_peer(max(self._rates_allow_us(), at_us), STAGGER * peer_wait_s)

    def give_way(self, rank: int, peer_wait_s: float) -> None:
        """Do a peer wait again, because a peer has delivered a notification that waited here too."""
        if peer_wait_s:
            now_us = self._clock.monotonic_us()
            self._leave_to_peer(max(self._rates_allow_us(), now_us), (1 + STAGGER) * peer_wait_s)
            self._peer_sent = rank, now_us
            self._schedule()

    def _leave_to_peer(self, from_us: int, seconds: float) -> None:
        self._peer_until_us = max(self._peer_until_us, from_us + int(seconds * 1e6))
