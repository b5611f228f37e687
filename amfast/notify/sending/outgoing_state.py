"""The fields of a message on its way to one integration, and what can be concluded from them.

``outgoing.py`` builds on this class, and has all code that moves the message from state to state.
"""

import asyncio
from typing import Final

from amfast.dispatch.flush import TIMER_RESOLUTION_US, Flush
from amfast.model.notification import Integration, Notification, NotifyError
from amfast.model.pace import ChannelOf, Destination
from amfast.notify.decision.due import Due
from amfast.notify.decision.terms import episodes_ns
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.health.attempt_report import BACKLOG_US, AttemptReport
from amfast.notify.queue.destination_queue import DestinationQueue
from amfast.notify.queue.line import Ticket
from amfast.notify.queue.urgency import RESERVES_OF_OLD_NEWS, is_firing_news
from amfast.notify.sending.message import build_notification
from amfast.notify.sending.partial_mail import PartialMail
from amfast.notify.sending.progress import (
    DeliveryFailure,
    FlushWait,
    MessageState,
    Takeover,
    failure_without_error,
)
from amfast.notify.sending.storm import StormWatcher

ANSWER_MIN_S: Final = 10.0
"""Each attempt gets at least this long for its answer, unless the configuration sets a timeout.

That keeps the next flush from cutting off an attempt that has only just begun, and from sending a copy. With a higher
value, a reload and the next flush wait longer behind an attempt that hangs, and a hang is reported later.
"""
_AUTH_FAILURES: Final = 3
"""From this attempt on, an error about the credentials counts as a refusal for good, so the fallback is due at once.

An earlier attempt may have read a secret's file while that was being replaced, which must not page the fallback. With a
higher value, the fallback of a receiver with wrong credentials is paged later.
"""
_LONG_BACKLOG_US: Final = 600_000_000
"""A new alert that has waited this long for its turn is a problem, although its service takes other messages."""
_LINING_UP_US: Final = 400_000
"""After a reload or a restart all waiting messages line up again, which by itself may delay each for this long.

A shorter wait in line causes no backlog warning and no fallback, as the message may be about to leave. A higher value
delays the warning and the fallback for a message that is really stuck.
"""


class OutgoingState:
    """The state of the message that one flush sends to one integration. Times are monotonic."""

    __slots__ = (
        "_began_us",
        "_channel",
        "_context",
        "_destination",
        "_integration",
        "_message_destination",
        "_notification",
        "_partial_mail",
        "_report",
        "_takeover",
        "_task",
        "_wait",
        "_watcher",
        "due",
        "due_us",
        "state",
        "ticket",
    )

    def __init__(
        self,
        integration: Integration,
        destination: Destination,
        channel: ChannelOf,
        context: DeliveryContext,
        report: AttemptReport,
        due: Due,
        notification: Notification | None,
    ) -> None:
        self.state = MessageState.NEW
        self.due = due
        """The alerts of the message, and the reason for sending it. This is replaced when the alerts are read anew."""
        self._notification = notification
        """The cache of :attr:`notification`. It is None before its first use, and may be dropped in a long line."""
        self._message_destination = destination
        """The destination whose rate applies to the integration's new messages, as opposed to edits of earlier ones."""
        self._channel = channel
        self._context = context
        self._wait: FlushWait | None = None
        self._destination = self._next_destination()
        """The destination of the present ticket.

        That is ``_message_destination``, unless the next attempt edits an earlier message and the service limits edits
        separately.
        """
        self.ticket = Ticket(self._destination.pace, RESERVES_OF_OLD_NEWS)
        """The request for the present or next attempt.

        The first ticket has no rank, because ranking a large group is slow. So it gets a permit at once only if even a
        mere repeat would get one, and otherwise the message is ranked and gets a new ticket.
        """
        self._integration = integration
        self._report = report
        self.due_us = self._began_us = context.clock.monotonic_us()
        """``due_us`` is when this flush found the message due, and ``_began_us`` is when the tries to deliver it began.

        The two differ only if the message continues the attempts of an earlier flush (``Waiting.retrying``).
        """
        self._partial_mail: PartialMail | None = None
        self._task: asyncio.Task[object] | None = None
        """The task that is in ``Outgoing.run``, kept so that a later flush can cancel an attempt that hangs.

        An ``asyncio.timeout`` would do the same, but would make every notification a twentieth more expensive.
        """
        self._takeover: Takeover | None = None
        self._watcher: StormWatcher | None = None
        """The object that sends the channel a notice if many messages wait; None unless this message is waiting."""

    @property
    def flush(self) -> Flush:
        return self.due.case.flush

    @property
    def queue(self) -> DestinationQueue:
        return self._context.outbox.queue(self._destination)

    @property
    def notification(self) -> Notification:
        """The notification that the integration gets for :attr:`due`, which is built at its first use.

        A notification that was dropped during a wait to save memory is built again with its old time.
        """
        if self._notification is None:
            self._notification = build_notification(self.due, self._context.external_url)
            if self._wait is not None and self._wait.dropped_now_ns:
                self._notification.now_ns, self._notification.kept = self._wait.dropped_now_ns, {}
        return self._notification

    def _next_destination(self) -> Destination:
        """The destination at which the next attempt has to wait, which depends on whether that attempt is an edit."""
        destination = self._message_destination
        return destination if destination.is_edit is None else destination.of_attempt(self.notification)

    def _is_held(self) -> bool:
        """Whether the message goes to a fallback receiver and has to wait, because that fallback is not due yet."""
        now_us = self._context.clock.monotonic_us() + TIMER_RESOLUTION_US
        return self._context.outbox.held_until_us(self.due.key) > now_us

    def _has_peer_delivered(self) -> bool:
        return self._context.nflog.has_peer_delivered(self.due.key, self.due.entry)

    @property
    def _error(self) -> NotifyError | None:
        return None if self._wait is None else self._wait.error

    def _is_final(self, error: NotifyError) -> bool:
        """Whether an error is a refusal for good, so that the fallback need not wait for the retries.

        Mail and Telegram retry even such errors, because somebody may mend the cause.
        """
        if not error.retry or (error.after_s > 0 and error.reason not in ("rateLimited", "serverError")):
            return True
        return error.reason == "authError" and self._report.attempt.number >= _AUTH_FAILURES

    # What the fallback and the health check ask about the message

    @property
    def is_in_line(self) -> bool:
        """Whether the message waits for a permit and for nothing else, such as the end of a back-off."""
        return self.state is MessageState.QUEUED and self.queue.is_in_line(self.ticket)

    @property
    def is_only_queued(self) -> bool:
        """Whether the message waits for a rate, a pause or a peer, while the service seems to work."""
        error, queue = self._error, self.queue
        is_retrying = self.state is MessageState.ATTEMPTING and error is not None
        if not (is_retrying or self.state in (MessageState.QUEUED, MessageState.PREPARING)):
            return False
        if (waiting := self._context.outbox.waiting.get(self.due.key)) is not None and waiting.is_starved:
            return False
        now_us = self._context.clock.monotonic_us()
        hangs = 0 < queue.hangs_from_us() < now_us
        return (error is None or error.is_too_many) and not (queue.outage.is_failure(now_us) or hangs)

    @property
    def is_throttled(self) -> bool:
        """Whether the service has throttled the message, in any flush, and has given no other error since."""
        waiting, error = self._context.outbox.waiting.get(self.due.key), self._error
        return waiting is not None and waiting.throttled_us > 0 and (error is None or error.is_too_many)

    @property
    def is_throttled_backlog(self) -> bool:
        """Whether a throttled message has waited as long as a backlog, whatever it has to tell."""
        queued_us = self.ticket.claim.queued_us
        return self.is_throttled and 0 < queued_us < self._context.clock.monotonic_us() - BACKLOG_US

    @property
    def is_backlog(self) -> bool:
        """Whether the message has a new firing alert, and has waited for its turn although the service works."""
        claim, error = self.ticket.claim, self._error
        awaits_turn = self.is_in_line or (error is not None and error.is_too_many)
        if not awaits_turn or self.queue.outage.failures or not is_firing_news(claim.rank):
            return False
        patience_us = _LINING_UP_US if self._was_owed_before else BACKLOG_US
        return self._context.clock.monotonic_us() - claim.queued_us > patience_us

    @property
    def is_long_backlog(self) -> bool:
        """After a restart the wait is not known, and counts from the begin of the oldest new alert."""
        if not self.is_backlog:
            return False
        clock = self._context.clock
        if clock.monotonic_us() - self.ticket.claim.queued_us > _LONG_BACKLOG_US:
            return True
        began_ns = episodes_ns(self.due.alerts, self.due.newly_firing()) if self._was_owed_before else {}
        return bool(began_ns) and clock.now_ns() - min(began_ns.values()) > _LONG_BACKLOG_US * 1000

    @property
    def _was_owed_before(self) -> bool:
        waiting = self._context.outbox.waiting.get(self.due.key)
        return waiting is not None and waiting.was_owed_before

    @property
    def is_unanswered(self) -> bool:
        """Whether the latest attempt has got no answer, because it is still under way or was cut off."""
        return self._report.is_unanswered

    @property
    def waited_us(self) -> int:
        """How long the delivered message waited for a permit, for the history; 0 if anything else delayed it too."""
        return 0 if self._wait is None else self._wait.in_line_us

    @property
    def failed_attempt_us(self) -> int:
        """The start of the latest attempt that has hung or failed; 0 if there is none, or it was refused for good."""
        report, wait = self._report, self._wait
        began_us = report.attempt.began_us or 0
        waited_us = self._context.clock.monotonic_us() + TIMER_RESOLUTION_US - began_us
        if report.is_unanswered and waited_us >= ANSWER_MIN_S * 1e6:
            return began_us
        if wait is None or wait.error is None or not report.is_failing or self._is_final(wait.error):
            return 0
        return wait.failed_us

    def note_if_hanging(self, *, is_down: bool = True) -> None:
        """If the present attempt hangs, record the integration's outage now, and not only when the attempt is cut off.

        With ``is_down=False`` the outage shows in the health check, but does not start the clock of
        ``fallback_after``.
        """
        if self._report.is_unanswered and self.failed_attempt_us == self._report.attempt.began_us:
            self._report.hanging(self.due, is_down=is_down)

    def failure(self, patience_us: int) -> DeliveryFailure | None:
        """Say why the message is not delivered yet; None if it is delivered, or if it is too early to call it failed.

        A message that has got no error counts as failed only after it has been on its way for ``patience_us``.
        """
        context = self._context
        error = self._error
        if self.state is MessageState.DELIVERED or self._has_peer_delivered():
            return None
        is_only_late = not self.queue.outage.failures and not self._report.is_unanswered
        has_news = self.due.newly_firing() or self.due.reminders
        if is_only_late and (error is None or error.is_too_many) and (not has_news or self._is_held()):
            # The service works, and the message is only late. That is no failure if it has no new firing alert, or if
            # it goes to a fallback that is not due yet.
            return None
        waiting = context.outbox.waiting.get(self.due.key)
        since_us = self._began_us if waiting is None else waiting.since_us
        if error is not None and self._report.is_failing:
            return DeliveryFailure(since_us, str(error), "error", self._is_final(error))
        # ``patience_us`` normally counts from this flush, so that after a reload or a restart the message first gets a
        # chance to leave. If it is stuck in line again, the time counts from the first flush that had the message to
        # send.
        now_us = context.clock.monotonic_us()
        is_back_in_line = self.is_in_line and now_us - self._began_us > _LINING_UP_US
        waiting_since_us = since_us if is_back_in_line else self._began_us
        if now_us - waiting_since_us < patience_us:
            return None
        return failure_without_error(
            since_us, self.queue, self._destination, is_unanswered=self.is_unanswered
        )
