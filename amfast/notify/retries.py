"""Attempts a notification until it is delivered, or until retrying is of no use."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable, Callable
from functools import partial
from typing import Final, NamedTuple

from amfast.dispatch.flush import TIMER_RESOLUTION_US, Flush
from amfast.events import NotNotified
from amfast.model.notification import ANSWER_S, FailureReason, Integration, Notification, NotifyError
from amfast.model.pace import Destination, DestinationOf
from amfast.notify.attempts import Attempt, Attempts
from amfast.notify.circuit_breaker import CircuitBreaker
from amfast.notify.dedup import Due
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.destination_queue import PAUSE_MAX_S, PAUSE_MIN_S, DestinationQueue, asks_to_pause, resolve

FIRST_BACKOFF_S: Final = 0.5
BACKOFF_GROWTH: Final = 1.5
BACKOFF_JITTER: Final = 0.5
BACKOFF_MAX_S: Final = 60.0
_GROWTHS_MAX: Final = 20
"""After this many attempts the backoff has reached its maximum, and the power need not grow further."""
ANSWER_MIN_S: Final = 10.0
"""Every server gets this long to answer, unless the configuration sets a timeout."""
_AUTH_FAILURES: Final = 3
"""After this many attempts, wrong credentials are not those of a file that is being replaced."""
_FRESH_US: Final = 100_000
"""After a shorter wait the alerts are not taken anew, so that a crowd at a fast server costs no second snapshot."""


class DeferredError(NotifyError):
    """The flush is over before the destination had room. Nothing has failed, and the next flush goes on waiting."""


class Channel(NamedTuple):
    """An integration with the state that all its notifications share."""

    integration: Integration
    destination: DestinationOf
    breaker: CircuitBreaker
    attempts: Attempts


class Failure(NamedTuple):
    """Why a notification is not delivered yet."""

    since_us: int
    error: str
    is_final: bool = False
    """Whether a retry cannot help."""


Refresh = Callable[[Flush, Due], Awaitable[tuple[Flush, Due, Notification] | None]]
"""Gives the notification that is due now, or None if there is nothing to send."""


class Retries:
    """The attempts to deliver one notification to one integration.

    After a wait for the destination, ``flush``, ``due`` and ``notification`` are taken anew.
    """

    def __init__(
        self, channel: Channel, context: DeliveryContext, flush: Flush, due: Due, notification: Notification
    ) -> None:
        self._integration, destination, self._breaker, self._attempts = channel
        self._destination = destination if isinstance(destination, Destination) else destination(notification)
        self._context = context
        self.flush = flush
        self.due = due
        self.notification = notification
        self._counts = context.counts.of(self._integration.kind, flush.receiver)
        self._attempt = Attempt()
        self._error: NotifyError | None = None
        """The error of the last attempt that has ended."""
        self._failures = 0
        self._logged_error = ""
        self._began_us = context.clock.monotonic_us()
        self.is_delivered = False

    def failure(self, unanswered_us: int) -> Failure | None:
        """Why the notification is not delivered; None if it only waits for its turn, or a peer has delivered it.

        An attempt that has had no answer for ``unanswered_us`` counts as failing. So does the wait for a destination
        that has confirmed nothing for that long.
        """
        context, error, attempt = self._context, self._error, self._attempt
        if context.nflog.peek(self.due.key) is not self.due.entry:
            return None
        # One 429 only sends a notification to the queue.
        if error is not None and (self._failures > 1 or error.reason != "rateLimited" or not error.retry):
            return Failure(self._began_us, str(error), self._is_final(error))
        overdue_us = context.clock.monotonic_us() - unanswered_us
        if attempt.began_us is not None and attempt.took_us is None and attempt.began_us <= overdue_us:
            return Failure(attempt.began_us, "no answer")
        queue = context.queues.of(self._destination)
        if queue.unconfirmed_since_us is None:
            return None
        since_us = max(queue.unconfirmed_since_us, self._began_us)
        return Failure(since_us, queue.error or "no answer") if since_us <= overdue_us else None

    def _is_final(self, error: NotifyError) -> bool:
        """Whether an error is a refusal for good. Mail and Telegram retry those too, as the cause may be mended."""
        if not error.retry or (error.after_s > 0 and not asks_to_pause(error)):
            return True
        return error.reason == "authError" and self._failures >= _AUTH_FAILURES

    async def run(self, refresh: Refresh) -> bool:
        """True once the notification is delivered; False if the notification log has to be asked again.

        Raises NotifyError for an error that a retry cannot mend.
        """
        if self._context.nflog.partial:
            self._recall_partial()
        try:
            self.is_delivered = await self._retry(refresh)
        except DeferredError:
            if self._error is not None:
                self._give_up(str(self._error), self._error.reason)
            raise
        except asyncio.CancelledError:
            why = "no answer" if self._error is None else str(self._error)
            self._give_up(why, self._why_cancelled() if self._error is None else self._error.reason)
            # Thousands may have waited at a circuit breaker without any attempt, and would flood the log.
            self._log(
                logging.WARNING if self._attempt.number else logging.DEBUG, "Sending was cut off", err=why
            )
            raise
        except Exception as defect:  # The group logs it.
            self._give_up(f"a defect of amfast ({type(defect).__name__}), see the log", "other")
            raise
        error = self._error
        if error is None or error.retry:
            return self.is_delivered
        self._context.queues.waiting.pop(self.due.key, None)
        self._give_up(str(error), error.reason)
        # This is logged here because the other integrations may take minutes, and may then be cut off.
        self._log(logging.ERROR, "Sending failed, trying again at the next interval", err=str(error))
        raise NotifyError(f"{self.flush.receiver}/{self._name}: {error}", retry=False, reason=error.reason)

    async def _retry(self, refresh: Refresh) -> bool:
        """Make attempts for as long as they are of use. True if one has succeeded."""
        context = self._context
        while True:
            if (admission := self._breaker.admission()) is not None:
                await admission
            queue = context.queues.of(self._destination)
            if queue.is_limited and not await self._wait_for(queue, refresh):
                return False
            if context.nflog.peek(self.due.key) is not self.due.entry:
                return False
            error = self._error = await self._attempt_once(queue)
            if error is None:
                self._log_success()
                return True
            self._failures += 1
            if not error.retry:
                return False
            await self._back_off(error)

    def _recall_partial(self) -> None:
        """Leave out the recipients whom an earlier flush has reached."""
        if earlier := self._context.nflog.partial_of(self.due.key, self.flush, self.notification.alerts):
            self.notification.done.update(earlier.recipients)

    async def _wait_for(self, queue: DestinationQueue, refresh: Refresh) -> bool:
        """Wait until the destination has room. False if the notification may no longer be due.

        Raises DeferredError at the end of the flush.
        """
        context, flush = self._context, self.flush
        if queue.admits_at_once(context.cluster_wait_s()):
            return True
        # An attempt that is admitted at the last moment must get its answer, or the next flush would send a copy.
        deadline_us = flush.deadline_us + int(ANSWER_MIN_S * 1e6)
        flush.group.extend(deadline_us)
        waiting = await context.queues.note(self.due, self._destination)
        began_us = context.clock.monotonic_us()
        place = waiting.place = queue.enter(waiting.rank, waiting.since_us)
        timer = context.clock.call_later(
            (flush.deadline_us - began_us) / 1e6, partial(resolve, place, "timeout")
        )
        try:
            outcome = await place
            if outcome == "timeout" or not flush.group.extend(deadline_us):
                self._log(logging.DEBUG, "Waiting for the destination goes on in the next flush")
                raise DeferredError("the notification waits for its destination", retry=True)
            if outcome == "superseded":
                return False
            return context.clock.monotonic_us() - began_us < _FRESH_US or await self._take_anew(refresh)
        finally:
            timer.cancel()
            waiting.place = None
            queue.leave(place)

    async def _take_anew(self, refresh: Refresh) -> bool:
        fresh = await refresh(self.flush, self.due)
        if fresh is None:
            return False
        before, sent = self.due, self.notification
        self.flush, self.due, self.notification = fresh
        if self.due.entry is before.entry:
            self.notification.kept = sent.kept
            if (self.due.firing, self.due.resolved) == (before.firing, before.resolved):
                # It is the same message, so those who have it get no copy, and a mail keeps its Message-ID.
                self.notification.done, self.notification.now_ns = sent.done, sent.now_ns
        return True

    async def _attempt_once(self, queue: DestinationQueue) -> NotifyError | None:
        """Make one attempt, and give its error."""
        context, notification, attempt = self._context, self.notification, self._attempt
        began_us = context.clock.monotonic_us()
        # An answer may take half of the time that is left, so that another attempt is possible.
        ANSWER_S.set(max(float((self.flush.deadline_us - began_us) // 2_000_000), ANSWER_MIN_S))
        self._counts.requests += 1
        self._attempts.begin(self.flush.group_key, attempt, began_us, notification.alerts)
        self._breaker.begin()
        queue.begin(began_us)
        is_delivered = False
        try:
            await self._integration.notify(notification)
            is_delivered, attempt.error = True, ""
        except NotifyError as error:
            # The traceback and the causes may refer to the error, and only the cycle collector would free them.
            error.__cause__ = error.__context__ = None
            queue.error = str(error)
            if not error.counts_against_rate:
                queue.discount(began_us)
            if asks_to_pause(error) and queue.pause(error.after_s, context.cluster_wait_s()):
                self._log_pause(error)
            return error.with_traceback(None)
        finally:
            self._counts.failed_requests += not is_delivered
            self._breaker.end(is_delivered=is_delivered)
            attempt.took_us = context.clock.monotonic_us() - began_us
            self._counts.latency.observe(attempt.took_us / 1e6)
            queue.end(began_us, began_us + attempt.took_us, is_delivered=is_delivered)
        return None

    async def _back_off(self, error: NotifyError) -> None:
        """Report the error if it differs from the last one, and wait until the next attempt may begin."""
        why, clock = str(error), self._context.clock
        if why != self._logged_error:
            self._logged_error = why
            self._log(logging.WARNING, "Sending failed, trying again", err=why)
            self._record_failure(why, is_retried=True)
        backoff_s = FIRST_BACKOFF_S * BACKOFF_GROWTH ** min(self._attempt.number - 1, _GROWTHS_MAX)
        jitter = 1 - BACKOFF_JITTER + 2 * BACKOFF_JITTER * self._context.random.random()
        wait_s = min(backoff_s, BACKOFF_MAX_S) * jitter
        if not asks_to_pause(error):
            wait_s = max(wait_s, error.after_s)
        elif self._attempt.number > 1:
            # The service may refuse only this message, so after the pause another one gets the first turn.
            wait_s += min(error.after_s, PAUSE_MAX_S)
        elif error.after_s > 0:
            wait_s = 0.0  # It waits in the queue, where it keeps its rank.
        paused_until_us = self._context.queues.of(self._destination).paused_until_us
        self._show_failure(why, max(clock.monotonic_us() + int(wait_s * 1e6), paused_until_us))
        await clock.sleep(wait_s)

    def _give_up(self, why: str, reason: FailureReason) -> None:
        self._counts.failures[reason] += 1
        self._show_failure(why, None)
        self._record_failure(why, is_retried=False)
        due, notification, nflog = self.due, self.notification, self._context.nflog
        if notification.done and nflog.peek(due.key) is due.entry:
            # Without this, each flush would send another copy to the recipients who have the notification.
            send_resolved = self._integration.send_resolved
            nflog.record_partial(
                due.key, self.flush, notification.alerts, notification.done, send_resolved=send_resolved
            )

    def _why_cancelled(self) -> FailureReason:
        is_late = self._context.clock.monotonic_us() + TIMER_RESOLUTION_US >= self.flush.deadline_us
        return "contextDeadlineExceeded" if is_late else "contextCanceled"

    def _record_failure(self, why: str, *, is_retried: bool) -> None:
        keep, group, due = self._context.recording.keep, self.flush.group_info, self.due
        if keep is not None and group is not None:
            kind, index = self._integration.kind, self._integration.index
            keep(
                NotNotified(
                    group, kind, index, due.firing, due.resolved, why, self._attempt.number, is_retried
                )
            )

    def _show_failure(self, why: str, retry_us: int | None) -> None:
        """Have the API show the error and the time of the next attempt, which may be one of the next flush."""
        flush = self.flush
        if self._attempt.began_us is None:
            return  # The circuit breaker has admitted no attempt.
        next_us = retry_us
        if retry_us is None or retry_us >= flush.deadline_us:
            next_us = (
                None if flush.next_us is None else flush.next_us + int(self._context.cluster_wait_s() * 1e6)
            )
        self._attempts.fail(flush.group_key, self._attempt, why, next_us, is_given_up=retry_us is None)

    def _log_pause(self, error: NotifyError) -> None:
        if error.after_s > PAUSE_MAX_S:
            text = f"The destination asks for too long a pause, trying again in {PAUSE_MAX_S:g} s"
            self._log(logging.ERROR, text, asked=f"{error.after_s:.0f}s", err=str(error))
        elif error.after_s > PAUSE_MIN_S:
            text = "The destination asks for a pause, all its notifications wait"
            self._log(logging.WARNING, text, asked=f"{error.after_s:.0f}s", err=str(error))

    def _log_success(self) -> None:
        log, notification = self._context.log, self.notification
        if notification.trouble:
            attrs = {**self._log_fields(), "err": notification.trouble}
            log.warning("Notified, but not all of it worked", extra={"attrs": attrs})
        # After a warning about a failed attempt, the log must also show the success.
        level = logging.DEBUG if self._attempt.number == 1 else logging.INFO
        if log.isEnabledFor(level):
            self._log(level, "Notified", reason=notification.reason)

    def _log(self, level: int, text: str, **more: str) -> None:
        attrs = {**self._log_fields(), "attempts": self._attempt.number, **more}
        self._context.log.log(level, text, extra={"attrs": attrs}, stacklevel=2)

    def _log_fields(self) -> dict[str, object]:
        return {
            "receiver": self.flush.receiver,
            "integration": self._name,
            "aggrGroup": self.flush.group_key,
        }

    @property
    def _name(self) -> str:
        return f"{self._integration.kind}[{self._integration.index}]"
