"""One notification of a reconciler: its ticket in the destination's queue, its attempts, and what they leave behind.

This is Alertmanager's ``RetryStage`` without its loop, which ``reconciler.py`` runs.
"""

import math
from copy import replace
from enum import Enum, auto
from typing import Final, Protocol

from amfast.config.receivers.common import block_of
from amfast.dispatch.flush import FLUSH_TIME_MIN_S, STAGGER, TIMER_RESOLUTION_US, Flush
from amfast.model.errors import drop_frames
from amfast.model.labels import Labels
from amfast.model.notice import Notice
from amfast.model.notification import ANSWER_S, MAIL_MIN_S, Notification, NotifyError
from amfast.model.pace import UNPACED, Destination
from amfast.notify.decision.case import Due
from amfast.notify.decision.rules import Outcome
from amfast.notify.decision.terms import episodes_ns
from amfast.notify.health.attempt import NO_ANSWER
from amfast.notify.queue.destination_queue import DestinationQueue
from amfast.notify.queue.limits import HANG_US
from amfast.notify.queue.outage import Outage
from amfast.notify.queue.tickets import Ticket
from amfast.notify.queue.urgency import RESERVES_OF_REPEATS, has_new_firing, ranking
from amfast.notify.sending.attempt_report import BACKLOG_US, AttemptReport
from amfast.notify.sending.back_off import BackOff, follows_pause, never_left
from amfast.notify.sending.delivery import Delivery
from amfast.notify.sending.message import build_notification, renewed_notification
from amfast.notify.sending.notices import attempt_notice
from amfast.notify.sending.partial_mail import PartialMail
from amfast.notify.sending.place import Place
from amfast.notify.sending.storm import StormWatcher
from amfast.runtime.slices import in_steps

_FRESH_US: Final = 100_000
"""A message that read its group's alerts less than this long ago is sent without reading them again.

That spares a second snapshot for each of thousands of messages that wait a moment at a fast server. With a higher
value, a message could list an alert that has been silenced or resolved for that long.
"""
_LONG_QUEUE: Final = 4
"""A message that finds this many tickets in its queue drops its rendered body while it waits.

The bodies of thousands of waiting messages would fill the memory. A higher value keeps more of them there, and in
return fewer retries have to render their templates again.
"""
_AUTH_FAILURES: Final = 3
"""From this attempt on, an error about the credentials counts as a permanent rejection, so the fallback is due at once.

An earlier attempt may have read a secret's file while that was being replaced, which must not page the fallback. With a
higher value, the fallback of a receiver with wrong credentials is paged later.
"""
_LONG_BACKLOG_US: Final = 600_000_000
"""A new alert that has been queued this long is a problem, although its service accepts other messages."""
REQUEUE_US: Final = 400_000
"""After a reload or a restart all waiting messages are queued again, which by itself may delay each for this long.

A shorter wait causes no backlog warning and no fallback, as the message may be about to leave. A higher value
delays the warning and the fallback for a message that is really stuck.
"""


class Result(Enum):
    """How an attempt has ended."""

    DELIVERED = auto()
    RETRY = auto()
    REJECTED = auto()
    """No retry can help, so the notification waits for the next flush."""


class Owner(Protocol):
    """See :class:`amfast.notify.sending.reconciler.Reconciler`."""

    def wake(self) -> None: ...

    def origin(self) -> tuple[object, Labels]: ...


class Outgoing:
    """A notification from the flush that finds it due until it is delivered or expires. Times are monotonic."""

    __slots__ = (
        "_back_off",
        "_context",
        "_delivery",
        "_destination",
        "_dropped_now_ns",
        "_keeps_place",
        "_message_destination",
        "_notification",
        "_partial_mail",
        "_place",
        "_rank",
        "_refreshed_us",
        "_watcher",
        "began_us",
        "due",
        "due_us",
        "error",
        "has_permit",
        "needs_refresh",
        "owner",
        "report",
        "ticket",
    )

    def __init__(self, owner: Owner, delivery: Delivery, due: Due) -> None:
        self.owner = owner
        self._delivery = delivery
        self._context = context = delivery.context
        self.due = due
        """The alerts of the notification, and the reason for sending it. :meth:`update` replaces this."""
        self._notification: Notification | None = None
        """The cache of :attr:`notification`, which may be dropped in a long queue."""
        self._dropped_now_ns = 0
        destination = delivery.destination
        self._message_destination = (
            destination if isinstance(destination, Destination) else destination(self.notification)
        )
        """The destination whose rate applies to the integration's new messages, as opposed to edits of earlier ones."""
        self._destination = self._next_destination()
        """The destination of the present ticket, which differs for an edit with a rate of its own."""
        self.ticket = Ticket(self._destination.pace, RESERVES_OF_REPEATS)
        """The request for the present or next attempt.

        The first ticket has no rank, because ranking a large group is slow. So it gets a permit at once only if even a
        mere repeat would get one, and otherwise the notification is ranked and gets a new ticket.
        """
        self.has_permit = False
        """Whether the ticket holds a permit that no attempt has used yet."""
        self.report = AttemptReport(delivery.integration, delivery.health, context, due)
        self.began_us = self._refreshed_us = context.clock.monotonic_us()
        self.needs_refresh = False
        self.error: NotifyError | None = None
        """The error of the last attempt that has ended."""
        self.due_us: int | None = None
        """This is set while the notification has left the queue without a permit, and waits for :meth:`tick`."""
        self._back_off: BackOff | None = None
        self._rank: int | None = None
        self._place: Place | None = None
        """The outbox drops a place as soon as a peer delivers, so the notification keeps its own reference."""
        self._keeps_place = False
        """Whether the notification was woken only for a refresh, and so is queued again without a new peer wait."""
        self._partial_mail: PartialMail | None = None
        self._watcher: StormWatcher | None = None
        context.outbox.add(due.case.key, self)

    @property
    def flush(self) -> Flush:
        return self.due.case.view.flush

    @property
    def queue(self) -> DestinationQueue:
        return self._context.outbox.queues.of(self._destination)

    @property
    def notification(self) -> Notification:
        """What the integration gets for :attr:`due`. One that was dropped is built again with its old time."""
        if self._notification is None:
            self._notification = build_notification(self.due, self._context.external_url)
            if self._dropped_now_ns:
                self._notification.now_ns, self._notification.kept = self._dropped_now_ns, {}
        return self._notification

    @property
    def back_off(self) -> BackOff:
        self._back_off = self._back_off or BackOff()
        return self._back_off

    def _next_destination(self) -> Destination:
        """The destination at which the next attempt has to wait, which depends on whether that attempt is an edit."""
        destination = self._message_destination
        return destination if destination.is_edit is None else destination.of_attempt(self.notification)

    def has_peer_delivered(self) -> bool:
        return self._context.nflog.has_peer_delivered(self.due.key, self.due.entry)

    def _keep_place(self) -> Place:
        return self._context.outbox.keep_place(self.due)

    def settle(self, outcome: Outcome) -> None:
        self._context.outbox.settle(self.due, outcome)

    def update(self, due: Due) -> None:
        """Take what is due after a refresh, and keep what earlier attempts have achieved."""
        self._notification = renewed_notification(self.notification, self.due, due)
        if not due.has_same_changes_as(self.due):
            self._rank = None
        self.due, self.needs_refresh = due, False
        self.report.flush = due.case.flush
        self._refreshed_us = self._context.clock.monotonic_us()

    # The queue

    def take_permit(self) -> None:
        """Take a permit for the first attempt without queueing, if one is free.

        A notification with a place, or with alerts that were resolved unnotified, has to be ranked instead.
        """
        case = self.due.case
        if not (case.missed or case.key in self._context.outbox.places):
            self.has_permit = self.queue.try_begin(self.ticket)

    async def rank(self) -> int:
        if self._rank is None:
            self._rank = await in_steps(ranking(self.due), self._context.clock.pause)
        return self._rank

    def check_permit(self, rank: int) -> None:
        """After a refresh, return a permit that the notification may no longer use.

        Its rank or its destination may have changed, or a storm notice may be about to replace it.
        """
        is_replaced = self._watcher is not None and self._watcher.replaces(self)
        if rank > self.ticket.claim.rank or is_replaced or self._next_destination() != self._destination:
            self._return_permit()

    def _return_permit(self) -> None:
        if self.has_permit:
            self.has_permit = False
            self.queue.end(self.ticket, is_counted=False)
            self._context.outbox.queues.report_use(self._destination)

    def enqueue(self, rank: int) -> bool:
        """Put a new ticket into the queue. False if a refresh has to come first, as after a peer's delivery."""
        self._destination = self._next_destination()
        queue, back_off = self.queue, self.back_off
        if self.has_peer_delivered():
            self._wait_for_peers()
            self.needs_refresh = True
            return False
        place = self._place = self._keep_place()
        if place.queue is not queue:
            place.queue, place.spent_us = queue, 0
        has_worked_since = 0 < self.ticket.began_us < queue.worked_us
        if place.down_error is not None and has_worked_since and never_left(self.error):
            # Another attempt succeeded while this one was failing to connect, so the outage is over. Skip the back-off
            # and refresh the alerts now, as the notifications in the queue did when the outage ended.
            self.ticket, back_off.not_before_us = Ticket(self._destination.pace), 0
            self.needs_refresh = self._is_stale()
            return False
        reader = self._reader()
        ticket = self.ticket = place.next_ticket(
            self.due, rank, self._destination.pace, back_off, self.began_us, reader
        )
        place.down_error = self._down_error(is_down=queue.is_down_for(ticket))
        not_before_us = max(back_off.not_before_us, self._enter_watcher(reader))
        if len(queue.tickets) >= _LONG_QUEUE:
            self._drop_notification()
        queue.enter(ticket, not_before_us, self)
        return True

    def _reader(self) -> bytes:
        """The unit of the round robin behind a rate or a pause: the channel of a chat, or else the receiver."""
        # A template may choose another channel than at the last wait, if the message's alerts have changed.
        channel = self._delivery.channel
        channel = channel if isinstance(channel, bytes) else channel(self.notification)
        if channel or self._destination.pace == UNPACED:
            return channel
        return self.due.key[1].encode(errors="replace")

    def _drop_notification(self) -> None:
        """Free the rendered body for a long wait, and the notification too unless an attempt has left notes in it."""
        if (notification := self._notification) is None:
            return
        notification.built = None
        if not (notification.kept or notification.done or notification.is_edited):
            self._notification, self._dropped_now_ns = None, notification.now_ns

    def on_wait_over(self, *, has_permit: bool) -> None:
        """The ticket has left the queue. Thousands may leave together without a permit, so those resume in turn."""
        self.has_permit = has_permit
        if has_permit:
            self.owner.wake()
        else:
            self._context.outbox.wake_ups.put(self._context.clock.monotonic_us(), self)

    def tick(self) -> None:
        self.owner.wake()

    def dequeue(self, *, is_for_flush: bool = False) -> None:
        """End the wait in the queue, unless the queue has ended it, and take in what has happened meanwhile."""
        queue, ticket = self.queue, self.ticket
        queue.wake(ticket)
        self.due_us = None
        if self._place is not None:
            is_down = ticket.has_outlasted_outage or queue.is_down_for(ticket)
            self._place.down_error = self._down_error(is_down=is_down)
        if not (self.has_permit or self._keeps_place or is_for_flush):
            if ticket.has_outlasted_outage:
                self.back_off.attempts_in_outage = self.report.attempt.number
            self._wait_for_peers()
        self._keeps_place, self.needs_refresh = False, self._is_stale()

    def refresh(self) -> None:
        """Wake a queued notification so that it takes its alerts anew, as when a peer has notified the same group."""
        self.queue.wake(self.ticket)

    def _wait_for_peers(self) -> None:
        """Delay the next attempt by this node's peer wait, after a peer has delivered or an outage has ended.

        All nodes learn of such an event at the same moment, and without a new peer wait all would send together.
        """
        peer_wait_s = (1 + STAGGER) * self._context.cluster_wait_s()
        self.back_off.not_before_us = self._context.clock.monotonic_us() + int(peer_wait_s * 1e6)

    def _down_error(self, *, is_down: bool) -> NotifyError | None:
        """The value for ``Place.down_error``: the error that keeps the message from arriving, or None.

        There is one if the destination ``is_down`` for this message, or if the mail server rejects some recipients.
        """
        error = self.error
        if not (is_down or (error is not None and error.is_partial)):
            return None
        # An earlier flush's attempt may have arrived, which the errors of other messages do not show.
        # A rejection is not passed on, as it would give up the alerts of a notification that may yet be accepted.
        earlier = self._place and self._place.down_error
        return error or (earlier if earlier and earlier.retry else self.queue.outage.shared_error)

    def _is_stale(self) -> bool:
        """Whether the message needs a refresh: its alerts are old, a peer has delivered, or a notice replaces it."""
        context, case = self._context, self.due.case
        if context.clock.monotonic_us() - self._refreshed_us >= _FRESH_US or self.has_peer_delivered():
            return True
        return bool(case.missed) and context.nflog.record_of(case.key).named_ns != case.record.named_ns

    # What the storm watcher (``storm.py``) needs

    def _enter_watcher(self, channel: bytes) -> int:
        """Register the message with the watcher that sends its channel a notice if many messages wait.

        Returns 0, or, if a notice is going to replace the message, the time until which it stays out of the queue.
        An edit is not registered, because edits have a rate of their own and get no notice.
        """
        if not self.due.case.role.has_storm_notices or self._destination is not self._message_destination:
            self._leave_watcher()
            return 0
        watcher = self._context.storms.at(self._destination, channel)
        if watcher is not self._watcher:
            self._leave_watcher()
            self._watcher = watcher
        return watcher.enter(self, self._destination)

    def _leave_watcher(self, *, comes_back: bool = False) -> None:
        if (watcher := self._watcher) is not None:
            self._watcher = None
            watcher.leave(self, comes_back=comes_back)

    def refresh_in_place(self) -> None:
        """Do as :meth:`refresh` does, but without a new peer wait."""
        self._keeps_place = self.ticket in self.queue.tickets
        self.refresh()

    async def send_notice(self, ticket: Ticket, notice: Notice) -> NotifyError | int:
        """Send a notice to this notification's channel. Return the error, or how many lines the chat has shown."""
        notification = replace(self.notification, notice=notice, kept={}, done=set(), is_edited=False)
        integration = self._delivery.integration
        error = await attempt_notice(
            self._context, integration, self._message_destination, ticket, notification
        )
        return notification.lines_shown if error is None else error

    # Attempts

    async def attempt(self) -> Result:
        """Make one attempt with the permit, and end that permit."""
        context, case, queue = self._context, self.due.case, self.queue
        notification, destination, report = self.notification, self._destination, self.report
        self.has_permit = False
        # As in Alertmanager, the server may take until the flush's deadline to answer. A shorter limit would cut off a
        # slow server each time, and every retry would send it another copy.
        left_s = math.ceil((self.flush.deadline_us - context.clock.monotonic_us()) / 1e6)
        ANSWER_S.set(max(left_s, HANG_US / 1e6))
        if self._place is not None:
            self._leave_watcher()
            report.record_if_failed_meanwhile(self.due)
        report.begin(notification)
        if (record := context.nflog.notes(case.key)) is not None and (earlier := record.partial) is not None:
            self._begin_partial_mail().recall(earlier, case.view, notification)
        if self._partial_mail is not None:
            self._partial_mail.leave_out(notification)
        done_before = len(notification.done)
        outage = queue.outage
        try:
            if destination.shared or queue.rates(destination.pace):
                await context.outbox.queues.report_attempt(destination)
            await self._delivery.notify(self.due, notification)
        except NotifyError as error:
            # The error is kept for the retry. Its traceback and its causes may refer back to it, and such a cycle would
            # stay in memory until the cycle collector runs.
            drop_frames(error)
            error.__cause__ = error.__context__ = None
            failure = error
        except BaseException:
            self._end_failed_attempt(queue, None, outage, done_before)
            raise
        else:
            return self._succeed(queue)
        self._end_failed_attempt(queue, failure, outage, done_before)
        if failure.is_too_many:
            # An attempt may try to edit a chat message, and then post a new one instead. Edits and posts have separate
            # queues, so find the queue of the request that was throttled.
            self._destination = self._next_destination()
            queue = self.queue
        return self._fail(queue, failure)

    def _succeed(self, queue: DestinationQueue) -> Result:
        """Report a successful attempt. A further one follows if some recipients still lack the mail."""
        notification, ticket, destination = self.notification, self.ticket, self._destination
        if notification.announced_rate or queue.announced:
            queue.on_announced(notification.announced_rate)
        if (partial_mail := self._partial_mail) is not None and partial_mail.left_out:
            partial_mail.note_reached(self.due, notification)
        self.report.end_attempt()
        queue.on_delivered(ticket)
        if queue.queued or destination.shared or destination.pace.rates or queue.announced:
            self._context.outbox.queues.report_delivery(destination, ticket.began_us)
        self.error = None
        if partial_mail is not None and partial_mail.stop_leaving_out(notification):
            return Result.RETRY
        self.report.delivered(notification, self._queued_for_us)
        return Result.DELIVERED

    @property
    def _queued_for_us(self) -> int:
        queued_us = self.ticket.claim.queued_us
        return self.ticket.began_us - queued_us if queued_us else 0

    @property
    def waited_us(self) -> int:
        """For the history, how long a delivered notification was queued or throttled; 0 if it has also failed."""
        report = self.report
        has_error = report.has_failed and not report.attempt.throttled_in
        has_failed = self.ticket.claim.failures or has_error or report.attempt.may_have_arrived
        return 0 if has_failed or self.due.case.role.fallback_for else self._queued_for_us

    def _begin_partial_mail(self) -> PartialMail:
        if self._partial_mail is None:
            self._partial_mail = PartialMail(self._delivery.integration, self._context)
        return self._partial_mail

    def _end_failed_attempt(
        self,
        queue: DestinationQueue,
        failure: NotifyError | None,
        outage: Outage,
        done_before: int,
    ) -> None:
        """End the permit of an attempt that has failed, and report the attempt. ``failure`` is None if it was cut off.

        Two arguments date from the start of the attempt: ``outage`` is the destination's outage at that time, and
        ``done_before`` is how many recipients already had the message.
        """
        notification = self.notification
        if notification.announced_rate:
            queue.on_announced(notification.announced_rate)
        is_partly_accepted = (
            failure is not None and failure.is_partial and len(notification.done) > done_before
        )
        if notification.done:
            self._begin_partial_mail().note_reached(self.due, notification)
        self._end_failed_permit(queue, failure, is_partly_accepted=is_partly_accepted)
        is_own_error = failure is not None and (failure.is_partial or self.is_final(failure))
        # If the destination was down when the attempt began, the error is put down to that outage, even if another
        # attempt has succeeded since.
        outage = outage if outage.failures else queue.outage
        self.report.record_failed_attempt(notification, failure, None if is_own_error else outage)

    def _end_failed_permit(
        self, queue: DestinationQueue, failure: NotifyError | None, *, is_partly_accepted: bool
    ) -> None:
        """End the permit of an attempt that has failed or was cut off.

        The service may have counted an attempt that got no answer. That permit is then *spent*: it still counts against
        the rate, and the retry reuses it.
        """
        ticket = self.ticket
        if failure is None:
            # The attempt was cut off, as by a shutdown. It counts as unanswered only if the destination was hanging by
            # then.
            is_unanswered = self._context.clock.monotonic_us() >= queue.hangs_from_us()
        else:
            is_unanswered = failure.is_unanswered
        is_counted = failure is None or (is_unanswered and queue.counts_unanswered(ticket))
        queue.end(ticket, is_counted=is_counted, is_unanswered=is_unanswered)
        if is_partly_accepted:
            queue.confirm(ticket)
        if self.has_peer_delivered():
            # The peer's delivery counts against the rate, so this node's attempt at the same message no longer does.
            queue.take_back(ticket.spent_us)
        elif self._has_rate(queue):
            place = self._keep_place()
            place.queue, place.spent_us = queue, ticket.spent_us

    def _has_rate(self, queue: DestinationQueue) -> bool:
        """Whether attempts at this destination count against a rate, so that the peers have to learn of them."""
        return bool(self._destination.shared or queue.rates(self._destination.pace))

    def _fail(self, queue: DestinationQueue, error: NotifyError) -> Result:
        """Report an attempt's error to the queue and the record, and set the back-off for the retry."""
        ticket, report = self.ticket, self.report
        block = block_of(self._delivery.integration.kind)
        if error.is_partial:
            queue.on_working()
        elif queue.on_failed(error, ticket, is_retried_on_429=block.is_retried_on_429):
            report.paused(error)
        if queue.queued or self._has_rate(queue):
            self._context.outbox.queues.report_use(self._destination)
        self.error = error
        if not error.is_too_many:
            self._keep_place().count_failure()
        if error.may_have_arrived:
            self.settle(Outcome.UNANSWERED)
        elif error.is_ambiguous and not block.is_mail:
            # An HTTP service may answer 500 although it has accepted the message. A mail server's error leaves no such
            # doubt.
            self.settle(Outcome.AMBIGUOUS)
        if not error.retry:
            self._keep_place().down_error = error
            self.settle(Outcome.LEFT_WITH_SOME)
            if error.is_too_large:
                self.settle(Outcome.TOO_LARGE)
            report.rejected(self.due, error)
            return Result.REJECTED
        if error.is_too_many:
            place = self._keep_place()
            place.count_throttled(self._context.clock.monotonic_us())
            report.throttled(queue.outage, is_starved=place.is_starved)
        traffic, random = self._context.outbox.queues.traffic, self._context.random
        self.back_off.after(error, report.attempt.number, self.due, ticket, queue, traffic, random)
        report.failed(
            self.due,
            error,
            max(self.back_off.not_before_us, queue.paused_until_us),
            is_final=self.is_final(error),
            follows_pause=follows_pause(error, ticket, queue),
            paused_until_us=queue.paused_until_us,
        )
        return Result.RETRY

    def is_final(self, error: NotifyError) -> bool:
        """Whether an error is a permanent rejection, so that the fallback need not wait for the retries.

        Mail and Telegram retry even such errors, because somebody may fix the cause.
        """
        if not error.retry or (error.after_s > 0 and error.reason not in ("rateLimited", "serverError")):
            return True
        return error.reason == "authError" and self.report.attempt.number >= _AUTH_FAILURES

    def note_if_hanging(self) -> None:
        self.report.note_if_hanging(self.due)

    @property
    def answer_due_us(self) -> int:
        """When a later flush may cut off the attempt in flight: at the deadline, but not before the attempt hangs."""
        least_us = MAIL_MIN_S * 1e6 if block_of(self._delivery.integration.kind).is_mail else HANG_US
        return max(self.flush.deadline_us, self.ticket.began_us + int(least_us))

    # The end

    @property
    def survives_flush(self) -> bool:
        """Whether the retries go on at a new flush. Alertmanager's last ten seconds, however short the interval is."""
        now_us = self._context.clock.monotonic_us() + TIMER_RESOLUTION_US
        is_young = now_us < self.began_us + FLUSH_TIME_MIN_S * 1e6
        return (
            is_young and self.error is not None and self.report.has_failed and not self.has_peer_delivered()
        )

    def go_on(self, due: Due) -> None:
        """Take what a new flush has found due. A new alert does not wait for the back-off, nor does a 429's retry."""
        is_throttled = (
            self.error is not None and self.error.is_too_many and not self._destination.pace.has_pauses
        )
        has_new_alert = not due.newly_firing() <= self.due.newly_firing()
        if is_throttled or has_new_alert:
            self._back_off = None
        self._notification, self._dropped_now_ns, self._partial_mail = None, 0, None
        self.due = due
        self.update(due)
        self._rank = None

    def interrupt(self) -> None:
        """A new flush or a halt has come: record what may have arrived, so that the next decision knows it."""
        if self.has_peer_delivered():
            return
        place = self._keep_place()
        self.settle(Outcome.LEFT_WITH_SOME)
        error, is_cut_off = self.error, self.is_unanswered
        if is_cut_off:
            place.count_failure()
            self.settle(Outcome.UNANSWERED)
        if is_cut_off or (error is not None and error.is_unanswered):
            # The attempt has hung because of an outage if it was made at once or during that outage.
            claim = place.claim
            is_in_outage = not claim.queued_us or place.down_error is not None or claim.failures > 1
            has_failed = self.report.hangs() or (error is not None and self.report.has_failed)
            if has_failed and is_in_outage and self.queue.worked_us < self.ticket.began_us:
                place.down_error = (
                    NotifyError(NO_ANSWER, retry=True, is_unanswered=True) if is_cut_off else error
                )

    def expire(self) -> None:
        """End the attempts after :meth:`interrupt`. As in Alertmanager, a failing notification counts as failed now."""
        if self.has_peer_delivered():
            self.report.overtaken(self.due)
        else:
            self.report.cut_off(self.due, self.error, is_dead=self.queue.is_dead)
        self.close(comes_back=True)

    def close(self, *, comes_back: bool = False) -> None:
        """Leave the outbox. ``comes_back`` says that the next flush will send the same alerts."""
        self._return_permit()
        self._leave_watcher(comes_back=comes_back)
        self._context.outbox.remove(self.due.case.key, self)
        if self._notification is not None:
            self._notification.built = None

    # What the fallback and the readers ask

    @property
    def awaits_permit(self) -> bool:
        """Whether the notification waits for a permit and for nothing else, such as the end of a back-off."""
        return self.queue.awaits_permit(self.ticket)

    @property
    def is_unanswered(self) -> bool:
        return self.report.attempt.is_unanswered

    @property
    def why_stalled(self) -> str:
        """What keeps a notification without an error of its own from arriving; empty if it only waits in the queue."""
        return NO_ANSWER if self.is_unanswered else self.queue.outage.error

    @property
    def _has_error(self) -> bool:
        """Whether the last attempt has ended with an error other than throttling."""
        return self.error is not None and not self.error.is_too_many

    @property
    def is_only_late(self) -> bool:
        """Whether no attempt at the destination has failed, and none of this notification is unanswered."""
        return not (self._has_error or self.is_unanswered or self.queue.outage.failures)

    @property
    def is_only_queued(self) -> bool:
        """Whether the notification waits for a rate, a pause or a peer, while the service seems to work."""
        if self.error is None and (self.is_unanswered or self._place is None):
            return False
        if (place := self._context.outbox.places.get(self.due.key)) is not None and place.is_starved:
            return False
        queue, now_us = self.queue, self._context.clock.monotonic_us()
        hangs = 0 < queue.hangs_from_us() < now_us
        return not (self._has_error or hangs or queue.outage.is_failure(now_us))

    @property
    def is_throttled(self) -> bool:
        """Whether the service has throttled the message, in any flush, and has given no other error since."""
        place = self._context.outbox.places.get(self.due.key)
        return place is not None and place.throttled_us > 0 and not self._has_error

    @property
    def is_throttled_backlog(self) -> bool:
        """Whether a throttled message has waited as long as a backlog, whatever its alerts are."""
        queued_us = self.ticket.claim.queued_us
        return self.is_throttled and 0 < queued_us < self._context.clock.monotonic_us() - BACKLOG_US

    @property
    def is_backlog(self) -> bool:
        """Whether the message has a new firing alert, and has been queued for long although the service works."""
        claim, error = self.ticket.claim, self.error
        awaits_turn = self.awaits_permit or (error is not None and error.is_too_many)
        if not awaits_turn or self.queue.outage.failures or not has_new_firing(claim.rank):
            return False
        patience_us = REQUEUE_US if self._was_undelivered else BACKLOG_US
        return self._context.clock.monotonic_us() - claim.queued_us > patience_us

    @property
    def is_long_backlog(self) -> bool:
        """After a restart the wait is not known, and counts from the start of the oldest new alert."""
        if not self.is_backlog:
            return False
        clock = self._context.clock
        if clock.monotonic_us() - self.ticket.claim.queued_us > _LONG_BACKLOG_US:
            return True
        began_ns = episodes_ns(self.due.alerts, self.due.newly_firing()) if self._was_undelivered else {}
        return bool(began_ns) and clock.now_ns() - min(began_ns.values()) > _LONG_BACKLOG_US * 1000

    @property
    def _was_undelivered(self) -> bool:
        place = self._context.outbox.places.get(self.due.key)
        return place is not None and place.was_undelivered
