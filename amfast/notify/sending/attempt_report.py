"""Reports a notification's attempts to the health record, the log, the metrics and the history. It decides nothing."""

import logging
from typing import Final

from amfast.config.receivers.common import block_of
from amfast.dispatch.flush import TIMER_RESOLUTION_US
from amfast.events import NotNotified, fallback_details
from amfast.model.notification import FailureReason, Integration, Notification, NotifyError
from amfast.notify.decision.case import Due
from amfast.notify.health.attempt import NO_ANSWER, Attempt
from amfast.notify.health.health import Health
from amfast.notify.health.metrics import shown_reason
from amfast.notify.queue.limits import HANG_US, PAUSE_MAX_S
from amfast.notify.queue.outage import Outage
from amfast.notify.sending.delivery_context import DeliveryContext

BACKLOG_US: Final = 60_000_000
"""People should learn of a notification that is queued for this long."""
_HISTORY_DELAY_US: Final = 6 * HANG_US
"""The history shows a hanging attempt only after this time, so that a service that is merely slow leaves no failure."""
_SHORT_PAUSE_S: Final = 10.0
"""The node finds a service's limit by being throttled. So one 429 with a pause up to this long is no failure."""
_CLOSED_AT_ONCE_US: Final = 500_000
"""A connection that ends sooner without an answer, as at a proxy without a backend, has hardly delivered anything."""
_NO_ATTEMPT: Final = Attempt()
"""The notifications that have made no attempt yet share this object, which is never changed."""


class AttemptReport:
    """Reports on one notification to one integration."""

    __slots__ = (
        "_context",
        "_counts",
        "_health",
        "_integration",
        "_is_starved",
        "_logged_error",
        "_paused_until_us",
        "attempt",
        "flush",
        "has_failed",
    )

    def __init__(self, integration: Integration, health: Health, context: DeliveryContext, due: Due) -> None:
        self._integration = integration
        self._health = health
        self.flush = due.case.view.flush
        self._counts = context.counts.of(integration.kind, self.flush.receiver)
        self._context = context
        self.attempt = _NO_ATTEMPT
        self._is_starved = False
        self._logged_error = ""
        self._paused_until_us = 0
        """The end of a pause that the destination has asked for. Unlike a back-off, a pause outlasts the flush."""
        self.has_failed = False
        """Whether an attempt has failed, other than by the first brief throttling."""

    def begin(self, notification: Notification) -> None:
        """Report that an attempt begins."""
        flush, integration = self.flush, self._integration
        self._counts.requests += 1
        if self.attempt is _NO_ATTEMPT:
            self.attempt = Attempt()
        key = flush.group_key.encode(), flush.receiver, integration.kind, integration.index
        entry = self._context.nflog.peek(key)
        self.attempt.entry_ns = 0 if entry is None else entry.timestamp_ns
        self._health.begin(
            flush.group_key, self.attempt, self._context.clock.monotonic_us(), notification.alerts
        )

    def end_attempt(self) -> int:
        """Report that an attempt has ended, and return how long it took."""
        attempt = self.attempt
        attempt.took_us = took_us = self._context.clock.monotonic_us() - (attempt.began_us or 0)
        self._counts.latency.observe(took_us / 1e6)
        if attempt.may_have_arrived:
            self._health.unanswered_ns = self._context.clock.now_ns()
        return took_us

    def record_failed_attempt(
        self, notification: Notification, error: NotifyError | None, outage: Outage | None
    ) -> None:
        """Report that an attempt has failed, or was cut off without an error. ``outage`` may be the cause."""
        attempt = self.attempt
        has_outlasted = attempt.is_outdated and attempt.outage is not outage
        is_own_error = attempt.error and (attempt.outage is None or has_outlasted)
        attempt.outage = None if is_own_error else outage
        attempt.is_cut_off = error is None
        attempt.is_misdirected = error is not None and error.is_misdirected
        attempt.is_unreached = error is None or error.is_unreached
        attempt.throttled_in = None
        if error is not None and (addresses := self._health.failed_addresses) is not None:
            attempt.on_abandoned = addresses.note_failure(notification, error, is_rejection=outage is None)
        attempt.may_have_arrived |= error is None or error.may_have_arrived
        self._counts.failed_requests += 1
        took_us = self.end_attempt()
        if self.hangs() or (error is not None and error.may_have_arrived and took_us >= _CLOSED_AT_ONCE_US):
            self._count_unanswered(took_us)

    def _count_unanswered(self, took_us: int) -> None:
        """This node or a peer will repeat the attempt. A service with one incident per group merges the copies."""
        self.attempt.unanswered_count += 1
        duplicates = self._context.counts.duplicates
        if duplicates is not None and not block_of(self._integration.kind).kept_for_a_group:
            name = f"{self.flush.receiver}/{self._name}"
            duplicates.note_unanswered(name, took_us, self.attempt.unanswered_count)

    def delivered(self, notification: Notification, waited_us: int) -> None:
        """Report a delivery, and how long the notification was queued."""
        self._health.on_delivered(notification)
        self.attempt.error = ""
        log = self._context.log
        if notification.trouble:
            attrs = {**self._log_fields(), "err": notification.trouble}
            log.warning("Notified, but not all of it worked", extra={"attrs": attrs})
        if waited_us > BACKLOG_US and not self.has_failed:
            waited = f"{waited_us / 1e6:.0f}s"
            self._log(
                logging.INFO, "Notified after waiting for its turn", reason=notification.reason, waited=waited
            )
            return
        # After a warning about a failed attempt, the log must also show the success.
        level = logging.INFO if self.has_failed else logging.DEBUG
        if log.isEnabledFor(level):
            self._log(level, "Notified", reason=notification.reason)

    def throttled(self, outage: Outage, *, is_starved: bool) -> None:
        """Report a 429, before :meth:`failed`. The error of a starved notification outlasts the success of others."""
        self._is_starved = is_starved
        if is_starved:
            self.attempt.outage = None
        else:
            self.attempt.throttled_in = outage

    def failed(
        self,
        due: Due,
        error: NotifyError,
        retry_us: int,
        *,
        is_final: bool,
        follows_pause: bool,
        paused_until_us: int = 0,
    ) -> None:
        """Report an error that is followed by another attempt. Only a new error text is logged.

        ``follows_pause`` says that the destination has accepted nothing since it last asked for a pause.
        """
        why = str(error)
        # A destination that has pauses is throttled twice before its queue keeps ``Pace.after_throttling``.
        is_expected = self.attempt.number <= (2 if paused_until_us else 1) and not follows_pause
        if error.is_too_many and is_expected and error.after_s <= _SHORT_PAUSE_S and not self._is_starved:
            self._log(logging.DEBUG, "The destination is throttling, queueing", err=why)
            self._health.forget(self.flush.group_key)
            self.attempt.error = why
            return
        self.has_failed = True
        self._paused_until_us = paused_until_us
        self._show(why, retry_us)
        if why != self._logged_error or self.attempt.is_unrecorded:
            self._record_unless_queued(due, error, is_retried=True)
        if why != self._logged_error:
            self._logged_error = why
            self._log(logging.WARNING, "Sending failed, trying again", err=why)
        self._note_overdue(due, why, is_down=not is_final)

    def _note_overdue(self, due: Due, why: str, *, is_down: bool) -> None:
        """Begin the integration's outage, unless a peer has delivered the notification meanwhile."""
        context = self._context
        entry = context.nflog.peek(due.key)
        is_overtaken = context.nflog.has_peer_delivered(due.key, due.entry)
        if entry is None or not is_overtaken or not self._health.was_sent(entry):
            is_down, is_first_node = is_down and not is_overtaken, not context.cluster_wait_s()
            self._health.on_overdue(due.key, self.attempt, why, is_down=is_down, is_first_node=is_first_node)

    def hangs(self) -> bool:
        return self.attempt.hangs(self._context.clock.monotonic_us())

    def note_if_hanging(self, due: Due) -> None:
        """Report an attempt that hangs now, because its end may be minutes away."""
        if not self.hangs():
            return
        self._note_overdue(due, NO_ANSWER, is_down=True)
        waited_us = self._context.clock.monotonic_us() - (self.attempt.began_us or 0)
        is_overtaken = self._context.nflog.has_peer_delivered(due.key, due.entry)
        is_reported = self.attempt.error or self._logged_error
        if waited_us >= _HISTORY_DELAY_US and not (is_overtaken or is_reported):
            self._logged_error = NO_ANSWER
            self._record(due, NotifyError(NO_ANSWER, retry=True), is_retried=True)

    def paused(self, error: NotifyError) -> None:
        """Report that an error has paused the whole destination."""
        pause = f"{error.after_s:.0f}s"
        if error.after_s > PAUSE_MAX_S:
            text = f"The destination asks for too long a pause, trying again in {PAUSE_MAX_S:g} s"
            self._log(logging.ERROR, text, asked=pause, err=str(error))
        elif error.after_s > _SHORT_PAUSE_S:
            text = "The destination asks for a pause, all its notifications wait"
            self._log(logging.WARNING, text, asked=pause, err=str(error))

    def rejected(self, due: Due, error: NotifyError) -> None:
        """Report an error that no retry can fix."""
        self.given_up(due, error)
        self._log(logging.ERROR, "Sending failed, trying again at the next interval", err=str(error))

    def cut_off(self, due: Due, error: NotifyError | None, *, is_dead: bool) -> None:
        """Report that the notification has expired undelivered. ``is_dead`` says that the destination fails for all."""
        if not (self.has_failed or self.attempt.is_unanswered or is_dead):
            self._log(logging.DEBUG, "Waiting for the destination goes on in the next flush")
            self.record_if_failed_meanwhile(due)
            return
        now_us = self._context.clock.monotonic_us()
        is_late = now_us + TIMER_RESOLUTION_US >= self.flush.deadline_us
        reason: FailureReason = "contextDeadlineExceeded" if is_late else "contextCanceled"
        has_hung = self.hangs()
        if error is None or not self.has_failed:
            error = NotifyError(NO_ANSWER, retry=True, reason=reason)
        if has_hung or is_dead:
            self._note_overdue(due, str(error), is_down=has_hung)
        self._count_failure(due, error)
        # Thousands may have waited for a dead destination without any attempt, and would flood the log.
        level = logging.WARNING if self.attempt.number else logging.DEBUG
        self._log(level, "Sending was cut off", err=str(error))

    def overtaken(self, due: Due) -> None:
        """Report that a peer has delivered meanwhile. An attempt that hangs here may have arrived too."""
        self.note_if_hanging(due)
        if self.hangs():
            self._record(
                due, NotifyError("no answer, and a peer has notified", retry=False), is_retried=False
            )

    def given_up(self, due: Due, error: NotifyError) -> None:
        """Report that a notification has failed for a reason of its own."""
        self._note_overdue(due, str(error), is_down=False)
        self._count_failure(due, error)

    def _count_failure(self, due: Due, error: NotifyError) -> None:
        self.has_failed = True
        self._counts.failures[shown_reason(due.case.role.kind, error)] += 1
        self._show(str(error), None)
        self._record_unless_queued(due, error, is_retried=False)

    def _record_unless_queued(self, due: Due, error: NotifyError, *, is_retried: bool) -> None:
        is_queued = error.is_too_many and self.attempt.is_queued(self._context.clock.monotonic_us())
        if self.attempt is not _NO_ATTEMPT:
            self.attempt.is_unrecorded = is_queued
        if not is_queued:
            self._record(due, error, is_retried=is_retried)

    def record_if_failed_meanwhile(self, due: Due) -> None:
        """Record a throttled attempt whose destination has accepted nothing for too long since, as in a long pause."""
        attempt = self._health.attempt_of(self.flush.group_key)
        if attempt and attempt.is_unrecorded and attempt.why_overdue(self._context.clock.monotonic_us()):
            attempt.is_unrecorded = False
            self._record(due, NotifyError(attempt.error, retry=True), is_retried=True, attempt=attempt)

    def _record(
        self, due: Due, error: NotifyError, *, is_retried: bool, attempt: Attempt | None = None
    ) -> None:
        recording = self._context.recording
        group = self.flush.group_info
        if recording.to_history is not None and group is not None:
            resolved = due.resolved if self._integration.send_resolved else ()
            role = fallback_details(due.case.role.fallback_for)
            recording.to_history(
                NotNotified(
                    group,
                    self._integration.kind,
                    self._integration.index,
                    due.firing,
                    resolved,
                    str(error),
                    (attempt or self.attempt).number,
                    goes_on=is_retried,
                    may_have_arrived=self.attempt.is_unanswered or error.may_have_arrived,
                    is_partial=error.is_partial,
                    details=role + recording.annotations_sent(due.sent_alerts),
                )
            )

    def _show(self, why: str, retry_us: int | None) -> None:
        """Have the API show the error and the time of the next attempt, which may be one of the next flush."""
        flush = self.flush
        if self.attempt.began_us is None:
            return
        next_us = retry_us
        if retry_us is None or retry_us >= flush.deadline_us:
            next_us = flush.next_us
            if next_us:
                own_turn_us = next_us + int(self._context.cluster_wait_s() * 1e6)
                next_us = max(own_turn_us, self._paused_until_us)
        self._health.fail(flush.group_key, self.attempt, why, next_us, is_given_up=retry_us is None)

    def _log(self, level: int, text: str, **fields: str) -> None:
        attrs = {**self._log_fields(), "attempts": self.attempt.number, **fields}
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
