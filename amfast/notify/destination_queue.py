"""The one place where notifications wait: it decides which attempt to a destination begins next, and when.

All groups and receivers that notify a destination share its queue. See the package's docstring for an example.
"""

from __future__ import annotations

import asyncio
from bisect import bisect_right
from collections.abc import Callable
from dataclasses import dataclass
from operator import attrgetter
from typing import Final

from amfast.dispatch.flush import STAGGER, TIMER_RESOLUTION_US
from amfast.model.notification import NotifyError
from amfast.model.pace import Pace, Rate
from amfast.notify.line import Line, Ticket
from amfast.notify.outage import NOTICED_US, Outage
from amfast.notify.rate_window import Process, RateWindow
from amfast.runtime.clock import Clock, Timer
from amfast.runtime.gate import MANY

PAUSE_MIN_S: Final = 1.0
"""A 429 pauses the destination for at least this long."""
GUESSED_PAUSE_MAX_S: Final = 10.0
"""Without a named time, the pause doubles up to this with each refusal in a row. Services ban those who keep asking."""
_TRIAL_SPACING_US: Final = 30_000_000
"""After a refused trial, the next waits this long unless its ticket was refused less often. So trials stay few."""
_LONG_PAUSE_US: Final = 60_000_000
"""A pause of which more than this is left may be a mistake of the service."""
_GUESS_KEPT: Final = 0.9
"""Each success shortens a guessed pause to this part, so it levels off where the service has room again."""
PAUSE_MAX_S: Final = 600.0
"""Whatever ``Retry-After`` says, an attempt is made after this time."""
SUCCESSES_PER_STEP: Final = 10
"""After a refusal, one more attempt may be under way for each so many successes."""
HUNG_US: Final = 10_000_000
"""An attempt without an answer no longer counts among those at once after this time, or a few would hold up all."""
FREE: Final = 100
"""After so many failures in a row a destination counts as dead. Each may always have so many attempts under way."""
SPACING_US: Final = 5_000
"""The time between two attempts to dead destinations. Otherwise thousands of retries would occupy the node."""
UNDER_WAY_MAX: Final = 2_000
"""With this many attempts under way on the node, each with a connection, no destination gets more than ``FREE``."""
_PROBE_S: Final = 10.0
"""A destination that is down is tried this often, or an alert could outlast the outage and end within its back-off."""
_ARRIVAL_US: Final = 500_000
"""A service counts arrivals, not departures. Until its answer, a request is taken to arrive after this time."""
_OWN_RUN_US: Final = 5_000_000
"""A node that can send again this soon after its own success is the one that works on the destination."""
_REFILL_US: Final = 250_000
_DROPS_COUNTED: Final = 2
_UNANSWERED_PART: Final = 3
"""Retries that get no answer slow down to one in so many messages of a rate, which leaves room for the recovery."""
_RETRY_MAX_US: Final = 60_000_000
"""Such retries come at least this often, or a few timeouts under an hourly rate would delay a page for long."""
_DOUBTED_US: Final = 60_000_000
"""While a peer gets no answers, an attempt of this node has this long to show that the service gives them."""
_LOOK_US: Final = 1_000_000
"""A queue looks this often whether the node has moved up among its peers, or another queue has given room back."""
_IDLE_US: Final = 2_000_000
"""Nothing waits any more if the queue has been empty this long. A reload empties it for a shorter time."""
_ANNOUNCED_PERIOD_S: Final = 60.0
"""An announced rate counts for this time until the service shows another."""
_UNTIL_ANNOUNCED: Final = 2
"""So many attempts may be under way while the first answer, which may name a rate, has not come."""


@dataclass(slots=True)
class Traffic:
    """What the queues of a node share."""

    clock: Clock
    peer_wait_s: Callable[[], float]
    under_way: int = 0
    next_dead_turn_us: int = 0
    """The time of the last attempt that was promised to a dead destination."""


class DestinationQueue:
    """The attempts to one destination. Times are monotonic, and 0 means never."""

    def __init__(self, traffic: Traffic) -> None:
        self._traffic = traffic
        self._clock = traffic.clock
        self.tickets: dict[Ticket, None] = {}
        self.in_line = 0
        """How many of the tickets wait for nothing but their turn."""
        self._line = Line(self.tickets)
        self._timer: Timer | None = None
        self.under_way_us: list[int] = []
        """When the attempts began that have not ended, in order."""
        self.window = RateWindow()
        self.service: DestinationQueue | None = None
        """See :attr:`amfast.model.pace.Destination.service`. Only its window matters here."""
        self.announced: Rate | None = None
        self.paused_until_us = 0
        self._refilled_us = 0
        self.is_emptied_by_reload = False
        """Whether notifications still wait, although their tickets are gone for a moment."""
        self._tolerated = 0.0
        """How many attempts may be under way since the service has refused one as too many; 0 if it has not."""
        self._guessed_pause_s = PAUSE_MIN_S
        self._suspect: Ticket | None = None
        """The ticket that has just been refused again; see :meth:`_try_another`."""
        self._newest: Ticket | None = None
        """The waiting ticket that has last got a new firing alert."""
        self._trial: Ticket | None = None
        self._next_trial_us = 0
        self.outage = Outage()
        self._left_us = 0
        """When a ticket last left the queue, or its attempt ended."""
        self._dead_turn_us = 0
        """While the destination is dead, its next attempt waits for this time; see ``SPACING_US``."""
        self._probe_timer: Timer | None = None
        self._tried_us = self._urgent_since_us = 0
        """When the latest attempt began, and when the latest new critical alert came."""
        self.worked_us = 0
        """When the service last took a message of any node, or refused one only as too many."""
        self._own_success_us = 0, 0
        """When the last attempt of this node that has succeeded began, and when it ended."""
        self._own_reserves = 0.0
        """How many reserves that attempt had to leave."""
        self.peer_busy_us = self.peer_urgent_us = 0
        """When a peer last delivered something while it had more in line, and while it had something urgent."""
        self.doubted: set[Process] = set()
        """The peers that get no answers, so that nobody knows how much of the rate they have used."""
        self._unanswered_us = 0
        """When the first attempt began after the last one that got an answer."""
        self._drops = 0
        """How many attempts have counted against the rates since then, and have ended without an answer."""

    @property
    def is_dead(self) -> bool:
        return self.outage.failures >= FREE

    @property
    def has_urgent(self) -> bool:
        return self._line.has_urgent

    def is_down_for(self, ticket: Ticket) -> bool:
        """See :meth:`amfast.notify.outage.Outage.has_held_up`."""
        has_rate = bool(self.rates(ticket.pace))
        return self.outage.has_held_up(ticket, self._clock.monotonic_us(), has_rate=has_rate)

    def counts_unanswered(self, ticket: Ticket) -> bool:
        """Whether an attempt that has ended without an answer counts against the rates.

        The service may have taken the message. But one that drops connection after connection at once is down, and
        a slow rate would soon be full of retries, so that no page could be sent for most of an hour.
        """
        if self._drops and any(_retry_spacing_us(rate) > _RETRY_MAX_US for rate in self.rates(ticket.pace)):
            return False
        return (
            self.outage.failures < _DROPS_COUNTED
            or self._clock.monotonic_us() - ticket.began_us >= NOTICED_US
        )

    def hangs_from_us(self) -> int:
        """The time from which this node counts as getting no answers; 0 if its last attempt has got one."""
        return self._unanswered_us + HUNG_US if self._unanswered_us else 0

    def arrivals_for_peers(self, *, is_hanging: bool) -> list[int]:
        """The arrivals of this node that peers have to leave room for.

        Requests that hang may be stuck in this node's own proxy, and must not keep healthy nodes from notifying.
        """
        own_us = self.window.own_us
        if is_hanging:
            return own_us[: bisect_right(own_us, self._unanswered_us)]
        return own_us

    def rates(self, pace: Pace) -> tuple[Rate, ...]:
        """The rates that are kept in advance."""
        if pace.is_announced and self.announced:
            return (*pace.rates, self.announced)
        return pace.rates

    def is_limited(self, pace: Pace) -> bool:
        """Whether a rate or a pause may hold attempts back. Otherwise they wait for peers, or for each other."""
        has_refused = self._tolerated or self.paused_until_us > self._clock.monotonic_us()
        return bool(has_refused or self.rates(pace) or pace.of_service)

    # Waiting

    def begin_at_once(self, ticket: Ticket) -> bool:
        """Give a ticket its turn if that needs neither a wait nor its rank."""
        now_us = self._clock.monotonic_us()
        self._forget_refusal_if_idle()
        if self.in_line or self._ready_us(ticket.pace, now_us, ticket.reserves) > now_us:
            return False
        self._begin(ticket, now_us)
        return True

    async def turn(self, ticket: Ticket, not_before_us: int) -> bool:
        """Wait for a turn, which has to be followed by :meth:`end`. False if :meth:`wake` has come first."""
        answer: asyncio.Future[bool] = asyncio.get_running_loop().create_future()
        ticket.answer = answer
        self._forget_refusal_if_idle()
        self.tickets[ticket] = None
        if ticket.is_urgent and ticket.news_us > self._urgent_since_us:
            self._urgent_since_us = ticket.news_us
            self.reconsider()
        if self._newest is None or ticket.news_us >= self._newest.news_us:
            self._newest = ticket
            if self.paused_until_us > self._clock.monotonic_us() + _LONG_PAUSE_US:
                self.reconsider()
        back_off_us = not_before_us - self._clock.monotonic_us()
        if back_off_us > 0:
            ticket.back_off = self._clock.call_later(back_off_us / 1e6, lambda: self._line_up(ticket))
        else:
            self._line_up(ticket)
        try:
            return await answer
        except asyncio.CancelledError:
            if ticket.began_us:
                self.end(ticket, is_counted=False)
            self.wake(ticket)
            raise

    def wake(self, ticket: Ticket) -> None:
        """End the wait of a ticket without a turn."""
        if ticket in self.tickets:
            self._take_out(ticket, has_turn=False)
            self.reconsider()

    def await_refill(self, after_s: float = 0.0) -> None:
        """Give no turn until the tickets are back that a reload or a recovery has taken out, so their order holds."""
        self.is_emptied_by_reload = False
        self._refilled_us = self._clock.monotonic_us() + int(after_s * 1e6) + _REFILL_US

    def reconsider(self, after_us: int = 0) -> None:
        """Look at the line again, because something has changed that its first ticket may wait for."""
        if self._timer is not None:
            self._timer.cancel()
        if self.in_line:
            self._timer = self._clock.call_later(after_us / 1e6, self._give_turns)
        else:
            self._timer = None

    def _forget_refusal_if_idle(self) -> None:
        is_empty = not (self.tickets or self.under_way_us)
        if self.worked_us and is_empty and self._clock.monotonic_us() - self._left_us > _IDLE_US:
            self._tolerated = 0.0
            self._guessed_pause_s = PAUSE_MIN_S

    def _line_up(self, ticket: Ticket) -> None:
        ticket.back_off = None
        self.in_line += 1
        if self._line.add(ticket, self.in_line) or self._timer is None:
            self.reconsider()

    def _probe_later(self) -> None:
        if self._probe_timer is not None:
            self._probe_timer.cancel()
        self._probe_timer = self._clock.call_later(_PROBE_S, self._probe)

    def _probe(self) -> None:
        """End the back-off of the most urgent ticket, as nothing has tried the failing destination for a while."""
        backing_off = [ticket for ticket in self.tickets if ticket.may_probe and ticket.back_off is not None]
        ticket = min(backing_off, key=attrgetter("reserves", "order_us"), default=None)
        if self.outage.failures and ticket is not None and ticket.back_off is not None:
            ticket.back_off.cancel()
            self._line_up(ticket)
            self._probe_later()

    def _take_out(self, ticket: Ticket, *, has_turn: bool) -> None:
        del self.tickets[ticket]
        if ticket is self._newest:
            self._newest = None
        self._left_us = self._clock.monotonic_us()
        if ticket.back_off is None:
            self.in_line -= 1
        else:
            ticket.back_off.cancel()
        if ticket.answer is not None and not ticket.answer.done():
            ticket.answer.set_result(has_turn)
        ticket.answer = ticket.back_off = None

    def _give_turns(self) -> None:
        now_us = self._clock.monotonic_us()
        left_us = 0
        if self._suspect is not None:
            self._try_another(self._suspect, now_us)
        for _ in range(MANY):
            ticket, reserves = self._line.first(now_us)
            if ticket is None:
                break
            left_us = self._ready_us(ticket.pace, now_us, reserves) - now_us
            if left_us > 0:
                break
            if ticket.failures and self.outage.failures:
                stand_in = self._line.in_place_of(ticket)
                if self._ready_us(stand_in.pace, now_us, stand_in.reserves) <= now_us:
                    ticket = stand_in
            self._line.on_turn(ticket)
            self._begin(ticket, now_us)
            self._take_out(ticket, has_turn=True)
        is_paused = self.paused_until_us > now_us
        awaits_answer = self.under_way_us and now_us < self._tried_us + _LOOK_US
        if is_paused and not awaits_answer:
            self._try_news(now_us)
        if is_paused or self.service is not None or self._traffic.peer_wait_s():
            left_us = min(left_us, _LOOK_US)
        after_us = max(left_us, TIMER_RESOLUTION_US) if left_us > 0 else 0
        self.reconsider(after_us)

    def _try_another(self, suspect: Ticket, now_us: int) -> None:
        """Let one ticket pass the pause that another has caused, to learn whether the service refuses only that one.

        Some services answer 429 for single alerts or teams. Such a message would stay first in line for ever. If the
        service is full instead, it refuses the trial too, so the first in line loses no room to it.
        """
        self._suspect = None
        candidates = [
            ticket
            for ticket in self.tickets
            if ticket.back_off is None and ticket.refusals <= suspect.refusals
        ]
        trial = min(candidates, key=attrgetter("refusals", "reserves", "order_us"), default=None)
        if trial is None:
            return
        is_promising = self._trial is None or trial.refusals < self._trial.refusals
        if is_promising or now_us >= self._next_trial_us:
            self._begin_trial(trial, now_us)

    def _try_news(self, now_us: int) -> None:
        """Let a new alert that has not been refused itself pass a pause that may not be meant for it.

        Nobody knows what the limit of a gateway counts, unlike that of a service with a documented rate. And
        a long pause may be a mistake. A critical alert needs one of these two reasons, and any other needs both.
        """
        is_long = self.paused_until_us - now_us > _LONG_PAUSE_US
        if self._line.has_urgent:
            for ticket in self.tickets:
                is_new = ticket.is_urgent and not ticket.refusals and ticket.back_off is None
                if is_new and (is_long or not self._is_documented(ticket.pace)):
                    self._begin_trial(ticket, now_us)
                    return
        newest = self._newest
        if newest is None or newest.back_off or newest.refusals or newest.news_us <= self._tried_us:
            return
        if is_long and not self._is_documented(newest.pace) and now_us >= self._next_trial_us:
            self._begin_trial(newest, now_us)

    def _is_documented(self, pace: Pace) -> bool:
        return bool(self.rates(pace) or pace.after_refusal or pace.of_service)

    def _begin_trial(self, trial: Ticket, now_us: int) -> None:
        """Give a ticket a turn within a pause. Its success ends the pause."""
        if self._ready_us(trial.pace, now_us, trial.reserves, is_trial=True) <= now_us:
            self._trial = trial
            self._begin(trial, now_us)
            self._take_out(trial, has_turn=True)

    def _ready_us(self, pace: Pace, now_us: int, reserves: float, *, is_trial: bool = False) -> int:
        """The time from which an attempt may begin."""
        peer_us = self.peer_busy_us if reserves else self.peer_urgent_us
        ready_us = peer_us if is_trial else max(self.paused_until_us, peer_us)
        for rate in self.rates(pace):
            ready_us = max(ready_us, self.window.free_us(rate, reserves))
        if self.service is not None:
            for rate in pace.of_service:
                ready_us = max(ready_us, self.service.window.free_us(rate, reserves))
        if pace.after_refusal is not None:
            # The call also has the window keep enough arrivals, which it must do before the first refusal.
            free_us = self.window.free_us(pace.after_refusal)
            limited_until_us = free_us if self._tolerated else 0
            ready_us = max(ready_us, limited_until_us)
        # All nodes are held back until the same moment. So that they do not then send together, a node does its peer
        # wait again from there, unless it is the one that works on the destination.
        began_us, delivered_us = self._own_success_us
        is_own_run = peer_us < began_us and ready_us < delivered_us + _OWN_RUN_US
        # News that has passed the backlog of a peer does not show that the peer has stopped working on it.
        has_only_passed = 0 < self._own_reserves < reserves and ready_us < peer_us + self.window.period_us
        if ready_us and (has_only_passed or not is_own_run):
            ready_us += int(self._traffic.peer_wait_s() * 1e6)
        return max(ready_us, self._room_us(pace, now_us))

    def _room_us(self, pace: Pace, now_us: int) -> int:
        """The time from which there is room for a further attempt, unless one ends before."""
        under_way_us = self.under_way_us
        if len(under_way_us) >= FREE and self._traffic.under_way >= UNDER_WAY_MAX:
            return now_us + HUNG_US
        dead_turn_us = self._dead_turn_us if self.is_dead else 0
        room_us = max(self._refilled_us, dead_turn_us)
        awaits_rate = pace.is_announced and not self.worked_us
        until_announced = _UNTIL_ANNOUNCED if awaits_rate else 0
        # All nodes try during an outage. If each filled the rate, they would exceed it together at its end.
        is_down_with_rate = self.outage.failures and self.rates(pace)
        while_down = 1 if is_down_with_rate else 0
        for at_once_max in (pace.at_once, int(self._tolerated), until_announced, while_down):
            if 0 < at_once_max <= len(under_way_us):
                room_us = max(room_us, under_way_us[-at_once_max] + HUNG_US)
        # Retries without an answer slow down, but a new critical alert is worth an attempt at once.
        if self._drops and self._urgent_since_us <= self._tried_us:
            for rate in self.rates(pace):
                if self._drops * _UNANSWERED_PART >= rate.messages and self.window.own_us:
                    spacing_us = min(_retry_spacing_us(rate), _RETRY_MAX_US)
                    room_us = max(room_us, self.window.own_us[-1] + spacing_us)
        if self.doubted and under_way_us:
            room_us = max(room_us, under_way_us[-1] + _DOUBTED_US)
        return room_us

    # Attempts

    def _begin(self, ticket: Ticket, now_us: int) -> None:
        traffic = self._traffic
        ticket.began_us = self._tried_us = now_us
        self._unanswered_us = self._unanswered_us or now_us
        traffic.under_way += 1
        self.under_way_us.append(now_us)
        self._line.on_attempt(ticket)
        if self.window.period_us or ticket.pace.is_announced:
            self.window.add(now_us + _ARRIVAL_US)
        if self.service is not None:
            self.service.window.add(now_us + _ARRIVAL_US)
        if self.is_dead:
            traffic.next_dead_turn_us = max(traffic.next_dead_turn_us, now_us) + SPACING_US
            self._dead_turn_us = traffic.next_dead_turn_us

    def end(self, ticket: Ticket, *, is_counted: bool, is_unanswered: bool = False) -> None:
        """End a turn. ``is_counted`` says whether the service may have counted a message against its rate."""
        self._traffic.under_way -= 1
        self._left_us = self._clock.monotonic_us()
        self.under_way_us.remove(ticket.began_us)
        if is_unanswered:
            if is_counted and not self._is_overtaken(ticket):
                self._drops += 1
        else:
            self._unanswered_us = self._left_us if self.under_way_us else 0
            self._drops = 0
        if not is_counted:
            self.window.remove(ticket.began_us + _ARRIVAL_US)
            if self.service is not None:
                self.service.window.remove(ticket.began_us + _ARRIVAL_US)
                self.service.reconsider()
        self.reconsider()

    def _is_overtaken(self, ticket: Ticket) -> bool:
        """Whether a later attempt has succeeded while this one hung, so that its end says nothing of the service."""
        return ticket.began_us < self._own_success_us[0]

    def on_delivered(self, ticket: Ticket) -> None:
        """Take into account that the attempt of a ticket has succeeded."""
        now_us = self._clock.monotonic_us()
        self._own_success_us = (ticket.began_us, now_us)
        self._own_reserves = ticket.reserves
        if ticket is self._trial:
            self.paused_until_us = min(self.paused_until_us, now_us)
            self._trial = None
        self._guessed_pause_s = max(self._guessed_pause_s * _GUESS_KEPT, PAUSE_MIN_S)
        if now_us - ticket.began_us < HUNG_US:
            self.doubted.clear()
        assumed_us = ticket.began_us + _ARRIVAL_US
        # One message too many can mean a ban, so a rate that is kept in advance allows for the latest possible arrival.
        if self.window.own_us and (now_us < assumed_us or self.rates(ticket.pace)):
            self.window.remove(assumed_us)
            self.window.add(now_us)
        if self.service is not None:
            self.service.window.remove(assumed_us)
            self.service.window.add(now_us)
        if self._tolerated:
            has_more = self.tickets or self.is_emptied_by_reload
            self._tolerated = self._tolerated + 1 / SUCCESSES_PER_STEP if has_more else 0.0
        self.on_working()

    def on_announced(self, rate: Rate | None) -> None:
        """Take the rate that an answer names. One that names none shows that the limit has been lifted."""
        if rate is not None and not rate.per_s:
            per_s = self.announced.per_s if self.announced else _ANNOUNCED_PERIOD_S
            rate = rate._replace(per_s=per_s)
        self.announced = rate

    def on_working(self) -> None:
        """Take into account that some node has delivered. After an outage, all that have waited for its end go on."""
        if self.outage.failures:
            for ticket in list(self.tickets):
                ticket.has_outlasted_outage = self.is_down_for(ticket)
                is_held = ticket.back_off is not None and self.outage.spans(ticket)
                if ticket.has_outlasted_outage or is_held or ticket.awaits_estimate:
                    self._take_out(ticket, has_turn=False)
                    if self.window.period_us:
                        self.await_refill(after_s=(1 + STAGGER) * self._traffic.peer_wait_s())
            self._drops = 0
            self.reconsider()
        self.worked_us = self._clock.monotonic_us()
        self.outage.is_over = True
        self.outage = Outage(taken_us=self.worked_us)

    def on_peer_backlog(self, busy_us: int, urgent_us: int) -> None:
        """Take a peer's times for :attr:`peer_busy_us` and :attr:`peer_urgent_us`.

        If a template chooses the destination, nothing else tells this node that it works again after an outage.
        """
        if self.outage.failures and busy_us > max(self.outage.first_began_us, self.peer_busy_us):
            self.on_working()
        self.peer_busy_us = max(self.peer_busy_us, busy_us)
        self.peer_urgent_us = max(self.peer_urgent_us, urgent_us)

    def on_failed(self, error: NotifyError, ticket: Ticket | None = None) -> bool:
        """Take into account that an attempt has failed, after its :meth:`end`. True if that begins a pause."""
        began_us = 0 if ticket is None else ticket.began_us
        if ticket is not None and not error.is_too_many:
            self._line.on_failed(ticket)
        if error.is_unanswered and ticket is not None and self._is_overtaken(ticket):
            return False
        self.outage.on_failed(error, ticket, self._clock.monotonic_us())
        if not error.is_too_many:
            self._probe_later()
            return False
        now_us = self.worked_us = self._clock.monotonic_us()
        under_way = len(self.under_way_us)
        self._tolerated = max(min(under_way, self._tolerated or under_way), 1)
        if under_way and not error.after_s:
            return False
        if ticket is not None and ticket is self._trial:
            self._next_trial_us = now_us + _TRIAL_SPACING_US
        elif ticket is not None and ticket.refusals and not error.after_s:
            self._suspect = ticket
        was_paused = self.paused_until_us > now_us
        is_first_after_pause = self._own_success_us[1] < self.paused_until_us <= began_us
        if ticket is not None:
            ticket.was_first_after_pause = is_first_after_pause
        if is_first_after_pause and not error.after_s:
            self._guessed_pause_s = min(2 * self._guessed_pause_s, GUESSED_PAUSE_MAX_S)
        pause_s = min(max(error.after_s or self._guessed_pause_s, PAUSE_MIN_S), PAUSE_MAX_S)
        self.paused_until_us = max(self.paused_until_us, now_us + int(pause_s * 1e6))
        return not was_paused


def _retry_spacing_us(rate: Rate) -> int:
    return int(_UNANSWERED_PART * rate.per_s / rate.messages * 1e6)
