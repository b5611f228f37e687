"""Tells the log, the metrics, the history and the API how the attempts of a notification go. It decides nothing."""

import logging
from copy import replace
from typing import Final

from amfast.config.receivers.common import block_of
from amfast.dispatch.flush import TIMER_RESOLUTION_US
from amfast.events import NotNotified, fallback_details
from amfast.model.notification import FailureReason, Integration, Notification, NotifyError
from amfast.notify.decision.case import Due
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.health.attempts import HANG_US, Attempt, Attempts, Doubt
from amfast.notify.health.failed_addresses import FailedAddresses
from amfast.notify.health.failing import note_overdue, outage_of, was_sent
from amfast.notify.health.failure_log import NOTHING_WRITTEN, LoggedOutage, end_outage, logged_outage
from amfast.notify.health.metrics import shown_reason
from amfast.notify.log.log_keys import Key
from amfast.notify.queue.limits import PAUSE_MAX_S
from amfast.notify.queue.outage import Outage

BACKLOG_US: Final = 60_000_000
"""A notification that waits this long for its turn is something that people should know of."""
_SLOW_US: Final = 60_000_000
"""A service that is only slow answers within this time, and should leave no failure in the history."""
_NO_ANSWER: Final = "no answer"
_SHORT_PAUSE_S: Final = 10.0
"""The node finds a service's limit by being refused. So one refusal with a pause up to this long is no failure."""
_ONLY_PEERS: Final = "has failed repeatedly at this node, and only peers have delivered"
_ONLY_RESOLUTIONS: Final = "has taken only resolutions since it refused a message"
_CLOSED_AT_ONCE_US: Final = 500_000
"""A connection that ends sooner without an answer, as at a proxy without a backend, has hardly delivered anything."""
_NO_ATTEMPT: Final = Attempt()
"""The messages that have made no attempt yet share this one, which is never changed."""


class AttemptReport:
    """Reports on what one flush does to deliver to one integration."""

    __slots__ = (
        "_attempts",
        "_context",
        "_counts",
        "_failed_addresses",
        "_integration",
        "_is_starved",
        "_logged_error",
        "_paused_until_us",
        "attempt",
        "flush",
        "is_failing",
        "is_unanswered",
    )

    def __init__(
        self,
        integration: Integration,
        attempts: Attempts,
        failed_addresses: FailedAddresses | None,
        context: DeliveryContext,
        due: Due,
    ) -> None:
        self._integration = integration
        self._attempts = attempts
        self._failed_addresses = failed_addresses
        self.flush = due.case.view.flush
        self._counts = context.counts.of(integration.kind, self.flush.receiver)
        self._context = context
        self.attempt = _NO_ATTEMPT
        self._is_starved = False
        self._logged_error = ""
        self._paused_until_us = 0
        """The end of a pause that the destination has asked for. Unlike a back-off, it outlasts the flush."""
        self.is_failing = False
        self.is_unanswered = False
        """Whether an attempt is under way, or was cut off."""

    @property
    def _key(self) -> Key:
        """Names the group, and the integration's outage. That of a fallback has the fallback's own name."""
        flush, integration = self.flush, self._integration
        return flush.group_key.encode(), flush.receiver, integration.kind, integration.index

    def begin(self, notification: Notification) -> None:
        """Report that an attempt begins."""
        self._counts.requests += 1
        self.is_unanswered = True
        if self.attempt is _NO_ATTEMPT:
            self.attempt = Attempt()
        entry = self._context.nflog.peek(self._key)
        self.attempt.entry_ns = 0 if entry is None else entry.timestamp_ns
        now_us = self._context.clock.monotonic_us()
        self._attempts.begin(self.flush.group_key, self.attempt, now_us, notification.alerts)

    def succeeded(self) -> None:
        """Report that an attempt has ended with a success."""
        attempt = self.attempt
        attempt.took_us = took_us = self._context.clock.monotonic_us() - (attempt.began_us or 0)
        self._counts.latency.observe(took_us / 1e6)
        self.is_unanswered = False
        if attempt.may_have_arrived:
            self._attempts.unanswered_ns = self._context.clock.now_ns()

    def record_failed_attempt(
        self, notification: Notification, error: NotifyError | None, outage: Outage | None
    ) -> None:
        """Report that an attempt has failed, or was cut off without an error. ``outage`` may have caused that."""
        attempt = self.attempt
        has_outlasted = attempt.is_outdated and attempt.outage is not outage
        is_own_error = attempt.error and (attempt.outage is None or has_outlasted)
        attempt.outage = None if is_own_error else outage
        attempt.is_misdirected = error is not None and error.is_misdirected
        attempt.is_unreached = error is None or error.is_unreached
        attempt.throttled_in = None
        if error is not None and self._failed_addresses is not None:
            attempt.on_abandoned = self._failed_addresses.note_failure(
                notification, error, is_refusal=outage is None
            )
        attempt.took_us = self._context.clock.monotonic_us() - (attempt.began_us or 0)
        self._counts.latency.observe(attempt.took_us / 1e6)
        self._counts.failed_requests += 1
        self.is_unanswered = error is None
        attempt.may_have_arrived |= self.is_unanswered or (error is not None and error.may_have_arrived)
        if attempt.may_have_arrived:
            self._attempts.unanswered_ns = self._context.clock.now_ns()
        if (
            self.has_hung()
            if error is None
            else error.may_have_arrived and attempt.took_us >= _CLOSED_AT_ONCE_US
        ):
            self._count_unanswered(attempt.took_us)

    def _count_unanswered(self, took_us: int) -> None:
        """This node or a peer will repeat the attempt. A service that keeps one thing for a group merges that."""
        self.attempt.unanswered_count += 1
        duplicates = self._context.counts.duplicates
        if duplicates is not None and not block_of(self._integration.kind).kept_for_a_group:
            name = f"{self.flush.receiver}/{self._name}"
            duplicates.note_unanswered(name, took_us, self.attempt.unanswered_count)

    def delivered(self, notification: Notification, waited_us: int) -> None:
        """Report a success, and how long the notification has waited for its destination."""
        outage = logged_outage(self._context.nflog, self._key)
        self._attempts.outages_begun = 0
        if outage is not None or self._attempts.doubt is not None:
            self._weigh(notification, outage)
        if outage is not None:
            if notification.wrote_nothing:
                notification.trouble = NOTHING_WRITTEN
            else:
                end_outage(self._context.nflog, self._key)
        self.attempt.error = ""
        self._attempts.flaw = notification.trouble
        if self._failed_addresses is not None and not notification.wrote_nothing:
            self._failed_addresses.note_delivery(notification)
        log = self._context.log
        if notification.trouble:
            attrs = {**self._log_fields(), "err": notification.trouble}
            log.warning("Notified, but not all of it worked", extra={"attrs": attrs})
        if waited_us > BACKLOG_US and not self.is_failing:
            waited = f"{waited_us / 1e6:.0f}s"
            self._log(
                logging.INFO, "Notified after waiting for its turn", reason=notification.reason, waited=waited
            )
            return
        # After a warning about a failed attempt, the log must also show the success.
        level = logging.INFO if self.is_failing else logging.DEBUG
        if log.isEnabledFor(level):
            self._log(level, "Notified", reason=notification.reason)

    def _weigh(self, notification: Notification, outage: LoggedOutage | None) -> None:
        """Note whether a delivery shows that the integration can page again.

        A resolution may not show that, because the request that closes an incident lacks the fields that open one.
        """
        attempts = self._attempts
        if notification.alerts.firing or not block_of(self._integration.kind).kept_for_a_group:
            attempts.doubt = None
        elif outage is not None and not outage.down_ns:
            attempts.doubt = Doubt(_ONLY_RESOLUTIONS, outage)
        elif attempts.doubt is not None and attempts.doubt.words == _ONLY_PEERS:
            attempts.doubt = None

    def throttled(self, outage: Outage, *, is_starved: bool) -> None:
        """Report a 429, before :meth:`failed`. If the message ``is_starved``, no success of another ends its error."""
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
        """Report an error that is followed by another attempt. It is logged if it differs from the last one.

        ``follows_pause`` says that the destination has taken nothing since it last asked for a pause.
        """
        why = str(error)
        is_first_refusal = error.is_too_many and self.attempt.number == 1 and not follows_pause
        if is_first_refusal and error.after_s <= _SHORT_PAUSE_S and not self._is_starved:
            self._log(logging.DEBUG, "The destination takes no more, waiting in line", err=why)
            self._attempts.mark_done(self.flush.group_key)
            self.attempt.error = why
            return
        self.is_failing = True
        self._paused_until_us = paused_until_us
        self._show(why, retry_us)
        if why != self._logged_error or self.attempt.is_unrecorded:
            self._record_unless_queued(due, error, is_retried=True)
        if why != self._logged_error:
            self._logged_error = why
            self._log(logging.WARNING, "Sending failed, trying again", err=why)
        self.note_overdue(due, why, is_down=not is_final)

    def note_overdue(self, due: Due, why: str, *, is_down: bool) -> None:
        """Begin the integration's outage, unless a peer has delivered the notification meanwhile."""
        nflog, clock = self._context.nflog, self._context.clock
        now_ns, now_us = clock.now_ns(), clock.monotonic_us()
        began_ns = now_ns - (now_us - (self.attempt.began_us or now_us)) * 1000
        entry = nflog.peek(due.key)
        is_overtaken = nflog.has_peer_delivered(due.key, due.entry)
        if entry is None or not is_overtaken or not was_sent(entry, self._attempts):
            starts_fallback_clock = is_down and not is_overtaken
            down_ns = began_ns if starts_fallback_clock else 0
            outage = outage_of(self._attempts, due.key, self.attempt)
            is_throttled = outage.is_throttled and not self.is_unanswered
            outage = replace(outage, since_ns=began_ns, down_ns=down_ns, error=why, is_throttled=is_throttled)
            is_new = not is_throttled and logged_outage(nflog, self._key) is None
            note_overdue(nflog, self._key[1:], self._attempts, outage, now_ns)
            # A later node seldom has a turn, in which it could show that it works again.
            if is_new and not self._context.cluster_wait_s() and logged_outage(nflog, self._key) is not None:
                self._attempts.outages_begun += 1
                if self._attempts.outages_begun > 1:
                    self._attempts.doubt = Doubt(_ONLY_PEERS, outage)

    def hanging(self, due: Due) -> None:
        """Report that an attempt is overdue. The history does not wait for its end, which may be minutes away."""
        self.note_overdue(due, _NO_ANSWER, is_down=True)
        waited_us = self._context.clock.monotonic_us() - (self.attempt.began_us or 0)
        is_overtaken = self._context.nflog.has_peer_delivered(due.key, due.entry)
        is_reported = self.attempt.error or self._logged_error
        if waited_us >= _SLOW_US and not (is_overtaken or is_reported):
            self._logged_error = _NO_ANSWER
            self._record(due, NotifyError(_NO_ANSWER, retry=True), is_retried=True)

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
        """Report that the flush has ended without a success. ``is_dead`` says that the destination fails for all."""
        if not (self.is_failing or self.is_unanswered or is_dead):
            self._log(logging.DEBUG, "Waiting for the destination goes on in the next flush")
            self.record_if_failed_meanwhile(due)
            return
        now_us = self._context.clock.monotonic_us()
        is_late = now_us + TIMER_RESOLUTION_US >= self.flush.deadline_us
        reason: FailureReason = "contextDeadlineExceeded" if is_late else "contextCanceled"
        has_hung = self.has_hung()
        if error is None or not self.is_failing:
            error = NotifyError(_NO_ANSWER, retry=True, reason=reason)
        if has_hung or is_dead:
            self.note_overdue(due, str(error), is_down=has_hung)
        self._count_failure(due, error)
        # Thousands may have waited for a dead destination without any attempt, and would flood the log.
        level = logging.WARNING if self.attempt.number else logging.DEBUG
        self._log(level, "Sending was cut off", err=str(error))

    def overtaken(self, due: Due) -> None:
        """Report that a peer has delivered meanwhile. An attempt that hangs here may have arrived too."""
        if self.has_hung():
            self._record(
                due, NotifyError("no answer, and a peer has notified", retry=False), is_retried=False
            )

    def has_hung(self) -> bool:
        """An attempt that a stop cuts off after a moment says nothing of the service."""
        waited_us = self._context.clock.monotonic_us() + TIMER_RESOLUTION_US - (self.attempt.began_us or 0)
        return self.is_unanswered and waited_us >= HANG_US

    def given_up(self, due: Due, error: NotifyError) -> None:
        """Report that a notification has failed for a reason of its own."""
        self.note_overdue(due, str(error), is_down=False)
        self._count_failure(due, error)

    def _count_failure(self, due: Due, error: NotifyError) -> None:
        self.is_failing = True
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
        """Record a throttled attempt whose destination has taken nothing for too long since, as in a long pause."""
        attempt = self._attempts.of(self.flush.group_key)
        if attempt and attempt.is_unrecorded and attempt.trouble(self._context.clock.monotonic_us()):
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
                    may_have_arrived=self.is_unanswered or error.may_have_arrived,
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
        self._attempts.fail(flush.group_key, self.attempt, why, next_us, is_given_up=retry_us is None)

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
