"""Attempts a notification until it is delivered, or until retrying is of no use."""

from __future__ import annotations

import asyncio
import logging
from typing import Final, NamedTuple

from amfast._ext.codec.pb import EntryFields
from amfast.dispatch.flush import TIMER_RESOLUTION_US, Flush
from amfast.events import NotNotified
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import ANSWER_S, FailureReason, Integration, Notification, NotifyError
from amfast.notify.attempts import Attempt, Attempts
from amfast.notify.circuit_breaker import CircuitBreaker
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.pending_resolved import Key

FIRST_BACKOFF_S: Final = 0.5
BACKOFF_GROWTH: Final = 1.5
BACKOFF_JITTER: Final = 0.5
BACKOFF_MAX_S: Final = 60.0
_GROWTHS_MAX: Final = 20
"""After this many attempts the backoff has reached its maximum, and the power need not grow further."""
ANSWER_MIN_S: Final = 10.0
"""Every server gets this long to answer, unless the configuration sets a timeout."""


class Due(NamedTuple):
    """A notification that deduplication has found to be due."""

    key: Key
    entry: EntryFields | None
    """The entry of the notification log that the alerts were compared with."""
    alerts: Alerts
    firing: tuple[int, ...]
    """The hashes that the new entry will have as firing."""
    resolved: tuple[int, ...]
    reason: str


class Retries:
    """The attempts to deliver one notification to one integration."""

    def __init__(
        self,
        integration: Integration,
        context: DeliveryContext,
        breaker: CircuitBreaker,
        attempts: Attempts,
        flush: Flush,
        due: Due,
        notification: Notification,
    ) -> None:
        self._integration = integration
        self._context = context
        self._breaker = breaker
        self._attempts = attempts
        self._flush = flush
        self._due = due
        self._notification = notification
        self._counts = context.counts.of(integration.kind, flush.receiver)
        self._attempt = Attempt()
        self._logged_error = ""

    async def run(self) -> bool:
        """True once the notification is delivered; False if a peer has written the notification log meanwhile.

        Raises NotifyError for an error that a retry cannot mend.
        """
        due, nflog = self._due, self._context.nflog
        if nflog.partial and (partial := nflog.partial_of(due.key, self._flush, self._notification.alerts)):
            self._notification.done.update(
                partial.recipients
            )  # An earlier flush has reached these recipients.
        error: NotifyError | None = None
        try:
            while error is None or error.retry:
                if error is not None:
                    await self._back_off(error)
                if (admission := self._breaker.admission()) is not None:
                    await admission
                if nflog.peek(due.key) is not due.entry:
                    return False
                if (error := await self._attempt_once()) is None:
                    self._log_success()
                    return True
        except asyncio.CancelledError:
            why = "no answer" if error is None else str(error)
            self._give_up(why, self._why_cancelled() if error is None else error.reason)
            # Thousands may have waited at a circuit breaker without any attempt, and would flood the log.
            self._log(
                logging.WARNING if self._attempt.number else logging.DEBUG, "Sending was cut off", err=why
            )
            raise
        except Exception as defect:  # The group logs it.
            self._give_up(f"a defect of amfast ({type(defect).__name__}), see the log", "other")
            raise
        self._give_up(str(error), error.reason)
        # This is logged here because the other integrations may take minutes, and may then be cut off.
        self._log(logging.ERROR, "Sending failed, trying again at the next interval", err=str(error))
        error.args = (f"{self._flush.receiver}/{self._name}: {error}",)
        raise error

    async def _attempt_once(self) -> NotifyError | None:
        """Make one attempt, and give its error."""
        context, notification, attempt = self._context, self._notification, self._attempt
        began_us = context.clock.monotonic_us()
        # An answer may take half of the time that is left, so that another attempt is possible.
        ANSWER_S.set(max(float((self._flush.deadline_us - began_us) // 2_000_000), ANSWER_MIN_S))
        self._counts.requests += 1
        self._attempts.begin(self._flush.group_key, attempt, began_us, notification.alerts)
        self._breaker.begin()
        is_delivered = False
        try:
            await self._integration.notify(notification)
            is_delivered, attempt.error = True, ""
        except NotifyError as error:
            # The traceback and the causes may refer to the error, and only the cycle collector would free them.
            error.__cause__ = error.__context__ = None
            return error.with_traceback(None)
        finally:
            self._counts.failed_requests += not is_delivered
            self._breaker.end(is_delivered=is_delivered)
            attempt.took_us = context.clock.monotonic_us() - began_us
            self._counts.latency.observe(attempt.took_us / 1e6)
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
        wait_s = max(min(backoff_s, BACKOFF_MAX_S) * jitter, error.after_s)
        self._show_failure(why, clock.monotonic_us() + int(wait_s * 1e6))
        await clock.sleep(wait_s)

    def _give_up(self, why: str, reason: FailureReason) -> None:
        self._counts.failures[reason] += 1
        self._show_failure(why, None)
        self._record_failure(why, is_retried=False)
        due, notification, nflog = self._due, self._notification, self._context.nflog
        if notification.done and nflog.peek(due.key) is due.entry:
            # Without this, each flush would send another copy to the recipients who have the notification.
            send_resolved = self._integration.send_resolved
            nflog.record_partial(
                due.key, self._flush, notification.alerts, notification.done, send_resolved=send_resolved
            )

    def _why_cancelled(self) -> FailureReason:
        is_late = self._context.clock.monotonic_us() + TIMER_RESOLUTION_US >= self._flush.deadline_us
        return "contextDeadlineExceeded" if is_late else "contextCanceled"

    def _record_failure(self, why: str, *, is_retried: bool) -> None:
        keep, group, due = self._context.recording.keep, self._flush.group_info, self._due
        if keep is not None and group is not None:
            kind, index = self._integration.kind, self._integration.index
            keep(
                NotNotified(
                    group, kind, index, due.firing, due.resolved, why, self._attempt.number, is_retried
                )
            )

    def _show_failure(self, why: str, retry_us: int | None) -> None:
        """Have the API show the error and the time of the next attempt, which may be one of the next flush."""
        flush = self._flush
        if self._attempt.began_us is None:
            return  # The circuit breaker has admitted no attempt.
        next_us = retry_us
        if retry_us is None or retry_us >= flush.deadline_us:
            next_us = (
                None if flush.next_us is None else flush.next_us + int(self._context.cluster_wait_s() * 1e6)
            )
        self._attempts.fail(flush.group_key, self._attempt, why, next_us, is_given_up=retry_us is None)

    def _log_success(self) -> None:
        log, notification = self._context.log, self._notification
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
            "receiver": self._flush.receiver,
            "integration": self._name,
            "aggrGroup": self._flush.group_key,
        }

    @property
    def _name(self) -> str:
        return f"{self._integration.kind}[{self._integration.index}]"
