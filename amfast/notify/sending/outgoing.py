"""One notification on its way: it waits for its turn, looks at its alerts again, and makes an attempt."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from typing import Final, Literal, NamedTuple

from amfast.dispatch.flush import STAGGER, TIMER_RESOLUTION_US, Flush
from amfast.model.notification import ANSWER_S, Integration, Notification, NotifyError
from amfast.model.pace import Destination, DestinationOf
from amfast.notify.decision.due import Due
from amfast.notify.decision.rules import Fate
from amfast.notify.decision.terms import covers
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.health.attempt_report import BACKLOG_US, AttemptReport
from amfast.notify.health.attempts import Attempts
from amfast.notify.health.failed_addresses import FailedAddresses
from amfast.notify.queue.destination_queue import PAUSE_MAX_S, PAUSE_MIN_S, DestinationQueue
from amfast.notify.queue.line import Ticket
from amfast.notify.queue.urgency import RESERVES_OF_OLD_NEWS, is_firing_news, order_in_line, ranking
from amfast.notify.sending.outbox import DeferredError, Retrying, Waiting
from amfast.runtime.clock import Timer
from amfast.runtime.slices import in_steps

FIRST_BACKOFF_S: Final = 0.5
BACKOFF_GROWTH: Final = 1.5
BACKOFF_JITTER: Final = 0.5
BACKOFF_MAX_S: Final = 60.0
_GROWTHS_MAX: Final = 20
"""After this many attempts the back-off has reached its maximum, and the power need not grow further."""
_URGENT_GROWTHS_MAX: Final = 3
"""A critical alert that is refused as too many gives way only briefly, as the service may just be full."""
_THROTTLED_GROWTHS_MAX: Final = 7
"""Where all refused notifications retry side by side, a critical alert gets ahead only by trying more often."""
_RETRIED_ON_429: Final = frozenset({"pagerduty", "opsgenie", "jira", "incidentio", "sns", "email"})
"""Alertmanager retries these kinds whatever time they name. It leaves the others to the next flush."""
ANSWER_MIN_S: Final = 10.0
"""Every server gets this long to answer, unless the configuration sets a timeout."""
_SLOW_ANSWER_S: Final = 60.0
"""A server gets this long if the next flush leaves the time. A slow one that is cut off would get endless copies."""
_AUTH_FAILURES: Final = 3
"""After this many attempts, wrong credentials are not those of a file that is being replaced."""
_GATEWAY_PATIENCE_US: Final = 2_000_000
"""A gateway that answers 504 sooner has not waited for the service, so the message has not arrived there."""
_LINED_UP_US: Final = 400_000
_HEAD_START_US: Final = 5_000_000
"""Groups with new keys are all notified again. This puts those first whose alerts had not been notified yet."""
_IN_STEP_US: Final = 1_000_000
"""A mail belongs to a flush also if it is this much older: the clocks differ, and a peer may have begun earlier."""
_FRESH_US: Final = 100_000
"""After a shorter wait the alerts are not taken anew, so that a crowd at a fast server costs no second snapshot."""


class IntegrationState(NamedTuple):
    """An integration with the state that all its notifications share."""

    integration: Integration
    destination: DestinationOf
    attempts: Attempts
    failed_addresses: FailedAddresses | None = None
    """None if the integration has only one address."""


class DeliveryFailure(NamedTuple):
    """Why a notification is not delivered yet."""

    since_us: int
    error: str
    sign: Literal["error", "no answer", "pace"]
    """What the node has seen. Behind a destination that fails for other notifications, that is "no answer" too."""
    is_final: bool = False
    """Whether a retry cannot help."""


Refresh = Callable[[Flush, Due], Awaitable[tuple[Flush, Due, Notification] | None]]
"""Gives the notification that is due now, or None if there is none."""


class Outgoing:
    """What one flush does to deliver to one integration. ``flush``, ``due`` and ``notification`` change with a wait."""

    def __init__(
        self,
        state: IntegrationState,
        context: DeliveryContext,
        flush: Flush,
        due: Due,
        notification: Notification,
    ) -> None:
        self._integration, destination, attempts, failed_addresses = state
        if isinstance(destination, Destination):
            self._destination = destination
        else:
            self._destination = destination(notification)
        self._context = context
        self.flush = flush
        self._key = due.case.key
        self.due = due
        self.notification = notification
        self._report = AttemptReport(self._integration, attempts, failed_addresses, context, flush)
        self._error: NotifyError | None = None
        """The error of the last attempt that has ended."""
        self._ticket = Ticket(self._destination.pace, reserves=RESERVES_OF_OLD_NEWS)
        """The first one has no rank, and begins at once only if a repeat could."""
        self._began_us = self._looked_us = context.clock.monotonic_us()
        self._not_before_us = self._failed_us = 0
        self._suspicions = 0
        """How often this message was refused as too many, counted from a refusal when there should have been room."""
        self._attempts_in_outage = 0
        """So many attempts were made before the destination worked again. The back-off begins anew after them."""
        self._is_extra = False
        """See :attr:`amfast.notify.queue.line.Ticket.is_extra`."""
        self._may_probe = False
        """See :attr:`amfast.notify.queue.line.Ticket.may_probe`."""
        self._served: frozenset[str] | None = frozenset() if self._integration.kind == "email" else None
        """The recipients who have had this flush's mail, and get no retry while another is refused.

        This is None if nobody has to wait for the next flush.
        """
        self._task: asyncio.Task[object] | None = None
        """The task of :meth:`run`. A timeout around every notification would cost a twentieth of it."""
        self._limit: Timer | None = None
        self._ended: asyncio.Event | None = None
        """This is made when a later flush waits to take over."""
        self.is_delivered = False
        self.waited_us = 0
        """How long the delivered notification has stood in line, unless a failure of the service has held it up."""

    @property
    def queue(self) -> DestinationQueue:
        return self._context.outbox.queue(self._destination)

    @property
    def is_in_line(self) -> bool:
        """Whether it waits for nothing but its turn."""
        return self._ticket.answer is not None and self._ticket.back_off is None

    @property
    def is_backlog(self) -> bool:
        """Whether it has waited long with a new firing alert for a service that works."""
        if not self.is_in_line or self.queue.outage.failures or not is_firing_news(self._ticket.rank):
            return False
        waiting = self._context.outbox.waiting.get(self._key)
        was_owed_before = waiting is not None and waiting.was_owed_before
        patience_us = _LINED_UP_US if was_owed_before else BACKLOG_US
        return self._context.clock.monotonic_us() - self._ticket.since_us > patience_us

    @property
    def is_unanswered(self) -> bool:
        """Whether an attempt is under way, or was cut off."""
        return self._report.is_unanswered

    @property
    def attempt_began_us(self) -> int:
        """When the latest attempt began; 0 if the last wait has ended without one."""
        return self._ticket.began_us

    @property
    def failed_attempt_us(self) -> int:
        """When the latest attempt began that has hung or failed, other than by a refusal for good; 0 if none has."""
        began_us = self._report.attempt.began_us or 0
        waited_us = self._context.clock.monotonic_us() + TIMER_RESOLUTION_US - began_us
        if self._report.is_unanswered and waited_us >= ANSWER_MIN_S * 1e6:
            return began_us
        is_retried = self._error is not None and self._report.is_failing and not self._is_final(self._error)
        return self._failed_us if is_retried else 0

    def note_if_hanging(self, *, is_down: bool = True) -> None:
        """Begin the integration's outage now if the attempt hangs. That is otherwise done when it is given up.

        Unless it ``is_down``, the time of a fallback does not begin.
        """
        if self._report.is_unanswered and self.failed_attempt_us == self._report.attempt.began_us:
            self._report.hanging(self.due, is_down=is_down)

    def failure(self, patience_us: int) -> DeliveryFailure | None:
        """Why the notification is not delivered; None if a peer has delivered it, or it is too early to say.

        Without an error of its own, it has to have been on its way for ``patience_us``.
        """
        context = self._context
        error = self._error
        if self.is_delivered or context.nflog.peek(self._key) is not self.due.entry:
            return None
        is_only_late = not self.queue.outage.failures and not self._report.is_unanswered
        has_news = self.due.newly_firing() or self.due.reminders
        if is_only_late and (error is None or error.is_too_many) and (not has_news or self._is_held()):
            return None  # The service works, and has heard of all alerts or is about to.
        waiting = context.outbox.waiting.get(self._key)
        since_us = self._began_us if waiting is None else waiting.since_us
        if error is not None and self._report.is_failing:
            return DeliveryFailure(since_us, str(error), "error", self._is_final(error))
        # After a reload or a restart it first gets a chance of its own, unless it has to stand in line again.
        now_us = context.clock.monotonic_us()
        is_held = self.is_in_line and now_us - self._began_us > _LINED_UP_US
        waiting_since_us = since_us if is_held else self._began_us
        if now_us - waiting_since_us < patience_us:
            return None
        return self._failure_without_error(since_us)

    def _failure_without_error(self, since_us: int) -> DeliveryFailure:
        """What holds up a notification that has no error of its own."""
        if self._report.is_unanswered:
            return DeliveryFailure(since_us, "no answer", "no answer")
        if self.queue.outage.error:
            return DeliveryFailure(since_us, self.queue.outage.error, "no answer")
        is_paced = self.queue.is_limited(self._destination.pace)
        awaited = "the rate limit of the service" if is_paced else "its turn"
        return DeliveryFailure(since_us, f"it waits for {awaited}", "pace")

    def _is_held(self) -> bool:
        """Whether it waits for a fallback's time, or for a peer's word on alerts that ended in the peer wait."""
        now_us = self._context.clock.monotonic_us() + TIMER_RESOLUTION_US
        return self._context.outbox.held_until_us(self._key) > now_us

    def _is_final(self, error: NotifyError) -> bool:
        """Whether an error is a refusal for good. Mail and Telegram retry those too, as the cause may be mended."""
        if not error.retry or (error.after_s > 0 and error.reason not in ("rateLimited", "serverError")):
            return True
        return error.reason == "authError" and self._report.attempt.number >= _AUTH_FAILURES

    def look_again(self) -> None:
        """End the present wait, because a peer has delivered a notification of the same group."""
        self.queue.wake(self._ticket)

    async def give_way(self) -> None:
        """End, so that a later flush can take over. An attempt that is under way may take until its flush's limit."""
        ended = self._ended or asyncio.Event()
        if self._ended is None and self._task is not None:
            self._ended = ended
            now_us = self._context.clock.monotonic_us()
            began_us = self._ticket.began_us if self._report.is_unanswered else now_us
            left_s = max(self.flush.deadline_us, began_us + ANSWER_MIN_S * 1e6) / 1e6 - now_us / 1e6
            self._limit = self._context.clock.call_later(max(left_s, 0), self._cut_off)
            self.look_again()
        await ended.wait()

    def _cut_off(self) -> None:
        task, self._task = self._task, None
        if task is not None:
            task.cancel()

    async def run(self, refresh: Refresh) -> bool:
        """Deliver the notification. True if the log has to get an entry, and False if nothing is due any more.

        Raises NotifyError for an error that a retry cannot mend, and DeferredError if a later flush has to go on.
        """
        context = self._context
        key = self._key
        self.flush.group.begin_delivering(self.flush.number)
        if key in context.outbox.sending:
            await context.outbox.take_over(key, self.flush)
        context.outbox.add(key, self)
        self._task = asyncio.current_task()
        try:
            return await self._attempt_until_done(refresh)
        except (DeferredError, TimeoutError):
            self._leave()
            raise DeferredError from None
        except asyncio.CancelledError:
            self._leave()
            if self._task is None and not _is_cancelled_twice():
                raise DeferredError from None
            raise
        except NotifyError:
            raise
        except Exception as defect:  # The group logs it.
            why = f"a defect of amfast ({type(defect).__name__}), see the log"
            self._report.given_up(self.due, NotifyError(why, retry=False))
            raise
        finally:
            context.outbox.remove(key, self)
            if self._limit is not None:
                self._limit.cancel()
            self._task = self._limit = None  # The task's error would refer to this object.
            if self._ended is not None:
                self._ended.set()

    async def _attempt_until_done(self, refresh: Refresh) -> bool:
        while await self._get_turn(refresh):
            if not self.notification.alerts:
                return True  # Without send_resolved, the end of a group is only logged.
            error = self._error = await self._attempt()
            if error is None and self._left_out():
                # Nobody is refused any more, so those with an older mail get this one too.
                self._served = None
                continue
            if error is None:
                self.is_delivered = True
                since_us = self._ticket.since_us
                waited_us = self._ticket.began_us - since_us if since_us else 0
                self._report.delivered(self.notification, waited_us)
                has_stood_in_line = waited_us and self._has_only_stood_in_line()
                self.waited_us = waited_us if has_stood_in_line else 0
                return True
            self._failed_us = self._ticket.began_us
            if not error.is_too_many:
                self._context.outbox.note(self.flush, self.due).failures += 1
            if error.may_have_arrived:
                self._settle(Fate.UNANSWERED)
            elif error.is_ambiguous and self._integration.kind != "email":
                self._settle(Fate.AMBIGUOUS)  # A mail server's refusal leaves no doubt.
            if not error.retry:
                self._context.outbox.note(self.flush, self.due).down_error = error
                self._settle(Fate.LEFT_WITH_SOME)
                if error.is_too_large:
                    self._settle(Fate.TOO_LARGE)
                raise self._report.refused(self.due, error)
            self._back_off(error)
        return False

    def _has_only_stood_in_line(self) -> bool:
        has_failed = self._ticket.failures or self._report.is_failing or self._report.attempt.may_have_arrived
        # The ticket of a fallback may count from before fallback_after was over.
        is_other_wait = has_failed or self._ticket.has_outlasted_outage or self.flush.unusual.fallback_for
        was_left_to_peers = self._context.outbox.held_until_us(self._key) > 0
        return not (is_other_wait or was_left_to_peers)

    def _has_had_no_chance(self) -> bool:
        """Whether the latest attempt was made at once or in an outage, and the destination has not worked since."""
        waiting = self._context.outbox.note(self.flush, self.due)
        was_at_once_or_in_outage = (
            not waiting.queued_us or waiting.down_error is not None or waiting.failures > 1
        )
        return was_at_once_or_in_outage and self.queue.worked_us < self._ticket.began_us

    async def _get_turn(self, refresh: Refresh) -> bool:
        """Wait until an attempt may begin, with the notification that is due then. False if there is none.

        If it has no alerts to send, it has taken no turn.
        """
        context = self._context
        is_first_try = self._error is None and self._key not in context.outbox.waiting
        may_skip_line = is_first_try and not (self.due.missed or self._is_stale())
        if may_skip_line and self.queue.begin_at_once(self._ticket):
            return True
        rank = await in_steps(ranking(self.due), context.clock.pause)
        while True:
            self._defer_if_replaced()
            has_turn = await self._wait(rank)
            keeps_turn = False
            rank_before = rank
            try:
                self._defer_if_replaced()
                if self._is_stale():
                    if not await self._take_anew(refresh):
                        return False
                    if not self.notification.alerts:
                        return True
                    rank = await in_steps(ranking(self.due), context.clock.pause)
                # If its news has become less urgent meanwhile, the turn belongs to another notification.
                keeps_turn = has_turn and rank <= rank_before and not self._is_held()
                if keeps_turn:
                    return True
            finally:
                if has_turn and not keeps_turn:
                    self.queue.end(self._ticket, is_counted=False)
                    context.outbox.report_use(self._destination)

    async def _wait(self, rank: int) -> bool:
        """Stand in the destination's queue. False if the wait has ended without a turn."""
        context = self._context
        queue = self.queue
        if context.nflog.peek(self._key) is self.due.entry:
            waiting = context.outbox.note(self.flush, self.due)
            if waiting.queue is not queue:
                waiting.queue, waiting.spent_us = queue, 0
            if (
                waiting.down_error is not None
                and 0 < self._ticket.began_us < queue.worked_us
                and self._never_left()
            ):
                # The outage has ended while its attempt hung, so it looks at its alerts as those in the queue did.
                self._ticket = Ticket(self._destination.pace)
                self._not_before_us = 0
                return False
            if waiting.retrying is not None:
                self._began_us, attempt, self._error, self._not_before_us = waiting.retrying
                self._report.go_on(attempt)
                waiting.retrying = None
            since_us = waiting.queued_us = waiting.queued_us or self._began_us
            order_us, reserves = order_in_line(rank, waiting.since_us, is_reminder=self.due.is_only_reminder)
            if waiting.was_owed_before:
                order_us -= _HEAD_START_US
            ticket = self._ticket = Ticket(self._destination.pace, order_us, reserves, since_us)
            ticket.rank = rank
            ticket.refusals = waiting.refusals
            ticket.news_us = waiting.news_us
            ticket.failures = waiting.failures
            ticket.spent_us = waiting.spent_us
            ticket.is_extra = self._is_extra
            ticket.may_probe, self._may_probe = self._may_probe, False
            waiting.down_error = self._down_error(is_down=queue.is_down_for(ticket))
            has_turn = await self._turn(queue, waiting)
            waiting.down_error = self._down_error(
                is_down=ticket.has_outlasted_outage or queue.is_down_for(ticket)
            )
            if has_turn or self._ended is not None:
                return has_turn
            if ticket.has_outlasted_outage:
                self._attempts_in_outage = self._report.attempt.number
        # A peer has delivered, or an outage is over. All nodes learn that together, so they take turns again.
        peer_wait_s = (1 + STAGGER) * context.cluster_wait_s()
        self._not_before_us = context.clock.monotonic_us() + int(peer_wait_s * 1e6)
        return False

    async def _turn(self, queue: DestinationQueue, waiting: Waiting) -> bool:
        """Wait for a turn of the present ticket. False if the wait has ended without one."""
        clock = self._context.clock
        held_until_us = self._context.outbox.held_until_us(self._key)
        not_before_us = max(self._not_before_us, held_until_us)
        left_us = waiting.first_turn_us - clock.monotonic_us()
        if held_until_us == waiting.first_turn_us or left_us <= TIMER_RESOLUTION_US:
            return await queue.turn(self._ticket, not_before_us)
        # In a rollout each node is the last for a while, and all would keep that same peer wait.
        first_turn = clock.call_later(left_us / 1e6, self.look_again)
        try:
            return await queue.turn(self._ticket, not_before_us)
        finally:
            first_turn.cancel()

    def _never_left(self) -> bool:
        """Whether the latest attempt has failed without any answer to its message, and cannot have arrived."""
        error = self._error
        return error is not None and error.reason == "other" and not error.may_have_arrived

    def _down_error(self, *, is_down: bool) -> NotifyError | None:
        """See :attr:`amfast.notify.sending.outbox.Waiting.down_error`."""
        if not (is_down or (self._error is not None and self._error.is_partial)):
            return None
        return self._error or NotifyError(self.queue.outage.error or "the service was down", retry=True)

    def _defer_if_replaced(self) -> None:
        if self._ended is not None or self.flush.group.is_halted:
            raise DeferredError

    def _is_stale(self) -> bool:
        context = self._context
        is_old = context.clock.monotonic_us() - self._looked_us >= _FRESH_US
        return is_old or context.nflog.peek(self._key) is not self.due.entry

    async def _take_anew(self, refresh: Refresh) -> bool:
        await self._context.clock.pause()  # Thousands may have been woken together.
        self._settle(Fate.LEFT_WITH_SOME)
        fresh = await refresh(self.flush, self.due)
        self._looked_us = self._context.clock.monotonic_us()
        if fresh is None:
            return False
        before = self.due
        sent = self.notification
        self.flush, self.due, self.notification = fresh
        if self.due.entry is before.entry:
            self.notification.kept = sent.kept
            if (self.due.firing, self.due.resolved) == (before.firing, before.resolved):
                # It is the same message, so those who have it get no copy, and a mail keeps its Message-ID.
                self.notification.done, self.notification.now_ns = sent.done, sent.now_ns
        return True

    async def _attempt(self) -> NotifyError | None:
        """Use the turn for one attempt, and give its error."""
        outbox = self._context.outbox
        notification = self.notification
        queue = self.queue
        # An answer may take half of a long time that is left, so that another attempt is possible.
        left_s = round((self.flush.deadline_us - self._context.clock.monotonic_us()) / 1e6)
        ANSWER_S.set(max(left_s // 2, min(left_s, _SLOW_ANSWER_S), ANSWER_MIN_S))
        self._report.begin(notification)
        failure = None
        is_delivered = False
        done = notification.done
        self._recall_partial()
        left_out = self._left_out()
        done |= left_out
        done_before = len(done)
        outage = queue.outage
        try:
            if self._has_rate(queue):
                await outbox.report_attempt(self._destination)
            await self._integration.notify(notification)
            is_delivered = True
        except NotifyError as error:
            # The traceback and the causes may refer to the error, and only the cycle collector would free them.
            error.__cause__ = error.__context__ = None
            failure = error.with_traceback(None)
        finally:
            if is_delivered or notification.announced_rate:
                queue.on_announced(notification.announced_rate)
            is_taken_by_some = failure is not None and failure.is_partial and len(done) > done_before
            done -= left_out
            if done and (left_out or not is_delivered):
                outbox.settle(self.due._replace(reached=frozenset(done)), Fate.REACHED_SOME)
            if is_delivered:
                queue.end(self._ticket, is_counted=True)
            else:
                self._end_failed_turn(queue, failure, is_taken_by_some=is_taken_by_some)
            is_own_error = failure is not None and (failure.is_partial or self._is_final(failure))
            # An outage that has ended while this attempt was under way may still be the cause of its error.
            outage = outage if outage.failures else queue.outage
            cause = None if is_own_error else outage
            self._report.end(failure, cause, is_delivered=is_delivered)
        if failure is None:
            queue.on_delivered(self._ticket)
        elif failure.is_partial:
            queue.on_working()
        elif queue.on_failed(failure, self._ticket):
            self._report.paused(failure)
        if queue.in_line or self._has_rate(queue):
            outbox.report_use(self._destination, is_delivered=is_delivered)
        return failure

    def _end_failed_turn(
        self, queue: DestinationQueue, failure: NotifyError | None, *, is_taken_by_some: bool
    ) -> None:
        """End the turn of an attempt that has failed or was cut off. If it got no answer, the next one inherits it."""
        if failure is None:
            # An attempt that is cut off early, as by a stop, does not show that the node gets no answers.
            is_unanswered = self._context.clock.monotonic_us() >= queue.hangs_from_us()
        else:
            is_unanswered = failure.is_unanswered
        is_counted = failure is None or (is_unanswered and queue.counts_unanswered(self._ticket))
        queue.end(self._ticket, is_counted=is_counted, is_unanswered=is_unanswered)
        if is_taken_by_some:
            queue.confirm(self._ticket)
        spent_us = self._ticket.spent_us
        if self._context.nflog.peek(self._key) is not self.due.entry:
            queue.take_back(spent_us)  # The message now counts as the peer's.
        elif self._has_rate(queue):
            waiting = self._context.outbox.note(self.flush, self.due)
            waiting.queue, waiting.spent_us = queue, spent_us

    def _has_rate(self, queue: DestinationQueue) -> bool:
        """Whether an attempt counts against a rate, which the node shares with its peers."""
        return bool(self._destination.shared or queue.rates(self._destination.pace))

    def _back_off(self, error: NotifyError) -> None:
        """Set the time before which the next attempt does not line up."""
        context = self._context
        number = self._report.attempt.number
        now_us = context.clock.monotonic_us()
        paused_until_us = self.queue.paused_until_us
        jitter = 1 - BACKOFF_JITTER + 2 * BACKOFF_JITTER * context.random.random()
        growths = number - self._attempts_in_outage - 1
        follows_pause = self._ticket.was_first_after_pause
        self._is_extra = False
        if error.is_too_many:
            context.outbox.note(self.flush, self.due).refusals += 1
        if not error.is_too_many:
            wait_s = max(_back_off_s(growths) * jitter, _asked_s(error))
            self._may_probe = _shows_outage(error, took_us=now_us - self._ticket.began_us)
        elif not (self._destination.pace.has_pauses or error.is_crowded):
            self._is_extra = self._integration.kind not in _RETRIED_ON_429
            follows_pause = self._ticket.refusals > 0 and self.queue.outage.taken_us < self._ticket.since_us
            wait_s = self._throttled_s(error, growths, jitter)
        elif self._suspicions or self._ticket.was_first_after_pause:
            # The service may refuse only this message, so after the pause another one gets the first turn.
            self._suspicions += 1
            growths_max = _URGENT_GROWTHS_MAX if self._ticket.is_urgent else _GROWTHS_MAX
            wait_s = _back_off_s(min(self._suspicions, growths_max)) * jitter
            wait_s += max(paused_until_us - now_us, 0) / 1e6
        else:
            wait_s = PAUSE_MIN_S if number > 1 and paused_until_us <= now_us else 0
        self._not_before_us = now_us + int(wait_s * 1e6)
        retry_us = max(self._not_before_us, paused_until_us)
        self._report.failed(
            self.due,
            error,
            retry_us,
            is_final=self._is_final(error),
            follows_pause=follows_pause,
            paused_until_us=paused_until_us,
        )

    def _throttled_s(self, error: NotifyError, growths: int, jitter: float) -> float:
        """How long to wait after a refusal that pauses no other notification. The next flush ends that wait."""
        if self._ticket.is_urgent:
            growths = min(growths, _URGENT_GROWTHS_MAX if self._is_extra else _THROTTLED_GROWTHS_MAX)
        wait_s = _back_off_s(growths) * jitter
        if error.after_s and (self._is_extra or not self.due.newly_firing()):
            # All nodes are asked to come back at the same moment, so they take turns again from there.
            return max(wait_s, _asked_s(error) + self._context.cluster_wait_s())
        return wait_s

    def _leave(self) -> None:
        """Leave the notification to the next flush. If it has only waited for its turn, nothing has failed."""
        context = self._context
        report = self._report
        if context.nflog.peek(self._key) is not self.due.entry:
            self.note_if_hanging()
            report.overtaken(self.due)
            return
        waiting = context.outbox.note(self.flush, self.due)
        self._settle(Fate.LEFT_WITH_SOME)
        if report.is_unanswered:
            waiting.failures += 1
            self._settle(Fate.UNANSWERED)
            if self.failed_attempt_us and self._has_had_no_chance():
                waiting.down_error = NotifyError("no answer", retry=True, is_unanswered=True)
        # As in Alertmanager, attempts go on for ten seconds before they count as a failure and begin anew.
        is_young = context.clock.monotonic_us() + TIMER_RESOLUTION_US < self._began_us + ANSWER_MIN_S * 1e6
        if is_young and self._ended is not None and self._error is not None and report.is_failing:
            is_throttled = self._error.is_too_many and not self._destination.pace.has_pauses
            not_before_us = 0 if is_throttled else self._not_before_us
            waiting.retrying = Retrying(self._began_us, report.attempt, self._error, not_before_us)
        else:
            report.cut_off(self.due, self._error, is_dead=self.queue.is_dead)

    def _settle(self, fate: Fate) -> None:
        self._context.outbox.settle(self.due, fate)

    def _recall_partial(self) -> None:
        """Leave out the recipients who have got all that the notification has to say, and note who has had a mail."""
        context = self._context
        record = context.nflog.notes(self._key)
        if record is None or (earlier := record.partial) is None:
            return
        if covers(earlier, self.flush, self.notification.alerts):
            self.notification.done.update(earlier.recipients)
        elif self._served is not None:
            # The same alerts can become news between two retries of a mail, as at the end of an acknowledgement.
            self.notification.done.difference_update(earlier.recipients)
        flushed_ago_us = context.clock.monotonic_us() - self.flush.began_us
        sent_ago_us = (context.clock.now_ns() - earlier.at_ns) // 1000
        if self._served is not None and sent_ago_us <= flushed_ago_us + _IN_STEP_US:
            self._served |= earlier.recipients

    def _left_out(self) -> frozenset[str]:
        """The recipients whose mail of this flush had other alerts than the notification has now."""
        return self._served - self.notification.done if self._served else frozenset()


def _is_cancelled_twice() -> bool:
    """Take back one cancellation of the present task, and say whether a stop or a reload has cancelled it too."""
    task = asyncio.current_task()
    return task is not None and task.uncancel() > 0


def _asked_s(error: NotifyError) -> float:
    """The time that an error names. A maintenance page names its whole window, and is often gone long before."""
    return 0 if error.reason == "serverError" else min(error.after_s, PAUSE_MAX_S)


def _shows_outage(error: NotifyError, took_us: int) -> bool:
    """Whether the service is down, so that a further attempt can neither make a copy nor lock an account."""
    may_have_arrived = error.is_unanswered or (error.may_have_arrived and took_us >= _GATEWAY_PATIENCE_US)
    is_unclear = _asked_s(error) or may_have_arrived or error.is_partial
    return error.reason in ("serverError", "other") and not is_unclear


def _back_off_s(growths: int) -> float:
    return min(FIRST_BACKOFF_S * BACKOFF_GROWTH ** min(growths, _GROWTHS_MAX), BACKOFF_MAX_S)
