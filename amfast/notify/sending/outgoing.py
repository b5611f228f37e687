"""Moves one message towards its integration: wait for a permit, refresh the alerts, make an attempt, and retry.

``progress.py`` draws the states of a message and says what holds in each. ``outgoing_state.py`` has its fields.
"""

import asyncio
import math
from collections.abc import Awaitable, Callable
from copy import replace
from typing import Final

from amfast.config.receivers.common import block_of
from amfast.dispatch.flush import STAGGER, TIMER_RESOLUTION_US
from amfast.model.errors import drop_frames
from amfast.model.notice import Notice
from amfast.model.notification import ANSWER_S, MAIL_MIN_S, NotifyError
from amfast.model.pace import UNPACED
from amfast.notify.decision.due import Due
from amfast.notify.decision.rules import Fate
from amfast.notify.queue.destination_queue import DestinationQueue
from amfast.notify.queue.line import Ticket
from amfast.notify.queue.outage import Outage
from amfast.notify.queue.urgency import ranking
from amfast.notify.sending.back_off import back_off, follows_pause, never_left
from amfast.notify.sending.message import renewed_notification
from amfast.notify.sending.notices import attempt_notice
from amfast.notify.sending.outbox import DeferredError
from amfast.notify.sending.outgoing_state import ANSWER_MIN_S, OutgoingState
from amfast.notify.sending.partial_mail import PartialMail
from amfast.notify.sending.progress import (
    FlushWait,
    MessageState,
    Retrying,
    RunEnd,
    Takeover,
    Waiting,
)
from amfast.runtime.slices import in_steps

_FRESH_US: Final = 100_000
"""A message that read its group's alerts less than this long ago is sent without reading them again.

That spares a second snapshot for each of thousands of messages that wait a moment at a fast server. With a higher
value, a message could list an alert that has been silenced or resolved for that long.
"""
_LONG_LINE: Final = 4
"""A message that finds this many tickets in its queue drops its rendered body while it waits.

The bodies of thousands of waiting messages would fill the memory. A higher value keeps more of them there, and in
return fewer retries have to render their templates again.
"""


Refresh = Callable[[Due], Awaitable[Due | None]]
"""Takes the group's alerts anew and asks the rules again. It returns what is due now, or None if nothing is."""


class Outgoing(OutgoingState):
    """The message that one flush sends to one integration, with all its waits and attempts."""

    __slots__ = ()

    # The path of a message that is delivered at once

    async def run(self, refresh: Refresh) -> RunEnd:
        """Deliver the message, or return ``IN_LINE`` when it has to wait in the queue. The next call continues there.

        Raises NotifyError for an error that no retry can mend, and DeferredError if a later flush takes the message
        over.
        """
        outbox = self._context.outbox
        key, flush = self.due.case.key, self.due.case.flush
        if self.state is MessageState.NEW:
            flush.group.begin_delivering(flush.number)
            if key in outbox.sending and await outbox.take_over(key, flush):
                self._begin_wait()
            outbox.add(key, self)
        self._task = asyncio.current_task()
        try:
            while self.state is not MessageState.DELIVERED:
                queue = None if self.state is MessageState.QUEUED else self._begin_at_once()
                if queue is None and (queue := await self._get_permit(refresh)) is None:
                    if self.state is MessageState.QUEUED:
                        return RunEnd.IN_LINE
                    # A refresh has left nothing to send. If only resolutions remain and send_resolved is off, the log
                    # still needs their entry.
                    return RunEnd.NOT_DUE if self.due.sent_alerts else RunEnd.TO_LOG
                await self._attempt(queue)
        except BaseException as error:
            self.state = MessageState.ENDED
            self._end_with(error)
            raise
        finally:
            # The task keeps its exception, whose traceback refers to this object. That would be a cycle.
            self._task = None
            if self.state is not MessageState.QUEUED:
                self._end()
        return RunEnd.TO_LOG

    def _end(self) -> None:
        """Take the message out of the outbox, and let a later flush proceed that has waited for its end."""
        self._context.outbox.remove(self.due.case.key, self)
        if self.state is not MessageState.DELIVERED:
            self.state = MessageState.ENDED
        if self._notification is not None:
            # Free the rendered body now, so that it is not in memory together with that of the next flush.
            self._notification.built = None
        if self._takeover is not None:
            self._let_successor_go(self._takeover)

    def _begin_at_once(self) -> DestinationQueue | None:
        """Take a permit without lining up, and return the queue that granted it; None if the message has to line up.

        A message always lines up if it has waited or failed before, or if it has alerts that ended before they were
        notified. Such a message has to be ranked against the others, and only lining up does that.
        """
        outbox, case = self._context.outbox, self.due.case
        if case.missed or case.key in outbox.waiting:
            return None
        if (wait := self._wait) is not None and (wait.error is not None or self._is_stale(wait)):
            return None
        queue = outbox.queue(self._destination)
        return queue if queue.begin_at_once(self.ticket) else None

    async def _attempt(self, queue: DestinationQueue) -> None:
        """Make one attempt with the permit that the message holds, and end that permit.

        Raises NotifyError if the attempt has failed and no retry can help.
        """
        self.state = MessageState.ATTEMPTING
        context, case = self._context, self.due.case
        notification, destination = self.notification, self._destination
        # As in Alertmanager, the server may take until the flush's deadline to answer. A shorter limit would cut off a
        # slow server each time, and every retry would send it another copy.
        left_s = math.ceil((case.flush.deadline_us - context.clock.monotonic_us()) / 1e6)
        ANSWER_S.set(max(left_s, ANSWER_MIN_S))
        if self._wait is not None:
            self._report.record_if_failed_meanwhile(self.due)
        self._report.begin(notification)
        if (record := context.nflog.notes(case.key)) is not None and (earlier := record.partial) is not None:
            self._begin_partial_mail().recall(earlier, case.flush, notification)
        if self._partial_mail is not None:
            self._partial_mail.leave_out(notification)
        done_before = len(notification.done)
        outage = queue.outage
        try:
            if destination.shared or queue.rates(destination.pace):
                await context.outbox.report_attempt(destination)
            await self._integration.notify(notification)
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
            self._succeed(queue)
            return
        self._end_failed_attempt(queue, failure, outage, done_before)
        if failure.is_too_many:
            # An attempt may try to edit a chat message, and then post a new one instead. Edits and posts have separate
            # queues, so find the queue of the request that was throttled.
            self._destination = self._next_destination()
            queue = self.queue
        self._fail(queue, failure)

    def _succeed(self, queue: DestinationQueue) -> None:
        """Report a successful attempt.

        The message is then ``DELIVERED``, unless some recipients still lack the mail.
        """
        notification, ticket, destination = self.notification, self.ticket, self._destination
        if notification.announced_rate or queue.announced:
            queue.on_announced(notification.announced_rate)
        if (partial_mail := self._partial_mail) is not None and partial_mail.left_out:
            partial_mail.note_reached(self.due, notification)
        self._report.succeeded()
        queue.on_delivered(ticket)
        if queue.in_line or destination.shared or destination.pace.rates or queue.announced:
            self._context.outbox.report_delivery(destination, ticket.began_us)
        if (wait := self._wait) is not None:
            wait.error = None
        if partial_mail is not None and partial_mail.stop_leaving_out(notification):
            self._prepare()
            return
        self.state = MessageState.DELIVERED
        queued_us = ticket.claim.queued_us
        waited_us = ticket.began_us - queued_us if queued_us else 0
        self._report.delivered(notification, waited_us)
        if wait is not None and waited_us and self._has_only_stood_in_line():
            wait.in_line_us = waited_us

    def _begin_partial_mail(self) -> PartialMail:
        if self._partial_mail is None:
            self._partial_mail = PartialMail(self._integration, self._context)
        return self._partial_mail

    # Waiting for a permit

    def _begin_wait(self) -> FlushWait:
        """Return the message's :class:`FlushWait`, which is made at the first wait or failure."""
        if self._wait is None:
            self._wait = FlushWait(refreshed_us=self._began_us)
        return self._wait

    def _prepare(self) -> FlushWait:
        self.state = MessageState.PREPARING
        return self._begin_wait()

    def _note_waiting(self) -> Waiting:
        """Note the message's new alerts in the log, so that they are sent even if they end during the wait.

        Returns what the outbox remembers of the message from flush to flush.
        """
        return self._context.outbox.note(self.flush, self.due)

    async def _get_permit(self, refresh: Refresh) -> DestinationQueue | None:
        """Get a permit for the next attempt, refresh the alerts if they are stale, and return the permit's queue.

        Returns None in two cases. If the state is ``QUEUED``, the message has lined up and has to wait. Otherwise a
        refresh has left nothing to send.
        """
        wait = self._begin_wait()
        has_permit = False
        try:
            if self.state is MessageState.QUEUED:
                has_permit = await self._leave_line(wait)
            else:
                self.state = MessageState.PREPARING
                self._line_up(wait, await self._rank(wait))
            while self.state is not MessageState.QUEUED:
                self._defer_if_replaced()
                if self._is_stale(wait) and not await self._refresh_alerts(wait, refresh):
                    break
                rank = await self._rank(wait)
                if has_permit:
                    has_permit = False
                    # The permit was granted for the rank with which the message lined up. If the refresh has made the
                    # message less urgent, it gives the permit back and lines up with its new rank.
                    if rank <= self.ticket.claim.rank and self._can_use_permit():
                        return self.queue
                    self._give_permit_back()
                self._line_up(wait, rank)
            return None
        finally:
            if has_permit:
                self._give_permit_back()
            if self.state is not MessageState.QUEUED:
                self._leave_watcher()

    async def _rank(self, wait: FlushWait) -> int:
        if wait.rank is None:
            wait.rank = await in_steps(ranking(self.due), self._context.clock.pause)
        return wait.rank

    def _can_use_permit(self) -> bool:
        """Whether the message may still use its permit after it has read its alerts anew.

        It may not if it goes to a fallback that is not due yet, if it now needs another destination, or if a storm
        notice is about to replace it.
        """
        if self._is_held() or self._next_destination() != self._destination:
            return False
        return not (self._watcher is not None and self._watcher.replaces(self))

    def _give_permit_back(self) -> None:
        self.queue.end(self.ticket, is_counted=False)
        self._context.outbox.report_use(self._destination)

    def _line_up(self, wait: FlushWait, rank: int) -> None:
        """Put a new ticket into the destination's queue, which makes the message ``QUEUED``.

        If a peer has delivered or an outage has just ended, the message stays ``PREPARING``, and the caller refreshes
        its alerts first.
        """
        self._defer_if_replaced()
        self._destination = self._next_destination()
        queue = self.queue
        if self._has_peer_delivered():
            self._wait_for_peers(wait)
            return
        waiting = wait.waiting = self._note_waiting()
        if waiting.queue is not queue:
            if waiting.queue is not None and waiting.retrying is not None:
                # The back-off came from the old destination, and does not apply to the new one.
                waiting.retrying = waiting.retrying._replace(not_before_us=0)
            waiting.queue, waiting.spent_us = queue, 0
        has_worked_since = 0 < self.ticket.began_us < queue.worked_us
        if waiting.down_error is not None and has_worked_since and never_left(wait.error):
            # Another attempt succeeded while this one was failing to connect, so the outage is over. Skip the back-off
            # and refresh the alerts now, as the messages in the queue did when the outage ended.
            self.ticket = Ticket(self._destination.pace)
            wait.not_before_us = 0
            return
        if waiting.retrying is not None:
            self._began_us, attempt, wait.error, wait.not_before_us = waiting.retrying
            self._report.go_on(attempt)
            waiting.retrying = None
        reader = self._reader()
        ticket = self.ticket = waiting.next_ticket(
            self.due, rank, self._destination.pace, wait, self._began_us, reader
        )
        waiting.down_error = self._down_error(is_down=queue.is_down_for(ticket))
        wait.keeps_place = False
        not_before_us = max(wait.not_before_us, self._enter_watcher(reader))
        if waiting.hold is not None:
            not_before_us = max(not_before_us, self._watch_hold(wait, waiting))
        if len(queue.tickets) >= _LONG_LINE:
            self._drop_notification(wait)
        self.state = MessageState.QUEUED
        queue.enter(ticket, not_before_us, self)

    def _reader(self) -> bytes:
        """Who takes turns with others behind a rate or a pause: the channel of a chat, or else the receiver."""
        # A template may choose another channel than at the last wait, if the message's alerts have changed.
        channel = self._channel if isinstance(self._channel, bytes) else self._channel(self.notification)
        if channel or self._destination.pace == UNPACED:
            return channel
        return self.due.key[1].encode(errors="replace")

    def _drop_notification(self, wait: FlushWait) -> None:
        """Free the rendered body for a long wait, and the notification too unless an attempt has left notes in it."""
        if (notification := self._notification) is None:
            return
        notification.built = None
        if not (notification.kept or notification.done or notification.is_edited):
            self._notification, wait.dropped_now_ns = None, notification.now_ns

    def on_wait_over(self, *, has_permit: bool) -> None:
        """Resume the message's flush. The queue calls this when the ticket leaves it, with a permit or without one."""
        if (woken := self._begin_wait().woken) is not None and not woken.done():
            woken.set_result(None)
        flush = self.flush
        flush.group.resume_flush(flush.number, is_urgent=has_permit or self._takeover is not None)

    @property
    def has_to_wait(self) -> bool:
        """Whether the ticket is still in the queue, so that a call of :meth:`run` would do nothing but wait."""
        return self.ticket in self.queue.tickets

    def report_wake_to(self, woken: asyncio.Future[None] | None) -> None:
        """Have the future ``woken`` completed when the ticket leaves the queue. Passing None cancels that request."""
        self._begin_wait().woken = woken

    async def _leave_line(self, wait: FlushWait) -> bool:
        """Wait until the ticket has left the queue, and return whether it was granted a permit."""
        queue, ticket = self.queue, self.ticket
        try:
            if self.has_to_wait:
                wait.woken = asyncio.get_running_loop().create_future()
                await wait.woken
        except asyncio.CancelledError:
            queue.withdraw(ticket)
            raise
        finally:
            self.state = MessageState.PREPARING
            if wait.hold_timer is not None:
                wait.hold_timer.cancel()
            wait.woken = wait.hold_timer = None
        if wait.waiting is not None:
            is_down = ticket.has_outlasted_outage or queue.is_down_for(ticket)
            wait.waiting.down_error = self._down_error(is_down=is_down)
        if not (ticket.began_us or self._takeover is not None or wait.keeps_place):
            if ticket.has_outlasted_outage:
                wait.attempts_in_outage = self._report.attempt.number
            self._wait_for_peers(wait)
        return ticket.began_us > 0

    def _wait_for_peers(self, wait: FlushWait) -> None:
        """Delay the next attempt by this node's peer wait, after a peer has delivered or an outage has ended.

        All nodes learn of such an event at the same moment, and without a new peer wait all would send together.
        """
        peer_wait_s = (1 + STAGGER) * self._context.cluster_wait_s()
        wait.not_before_us = self._context.clock.monotonic_us() + int(peer_wait_s * 1e6)

    def _watch_hold(self, wait: FlushWait, waiting: Waiting) -> int:
        """Return when this node may send a message that waits until its fallback receiver is due.

        A node that is not the cluster's first also sets a timer, to calculate that time again when the first node may
        send.
        """
        clock = self._context.clock
        held_until_us = self._context.outbox.held_until_us(self.due.key)
        first_node_due_us = 0 if waiting.hold is None else waiting.hold.first_node_due_us
        left_us = first_node_due_us - clock.monotonic_us()
        if held_until_us != first_node_due_us and left_us > TIMER_RESOLUTION_US:
            # ``held_until_us`` includes this node's peer wait, which depends on its position in the cluster. In a
            # rolling restart each node is last for a while, so all could calculate the same time and send together. The
            # timer makes each node calculate again with its current position.
            wait.hold_timer = clock.call_later(left_us / 1e6, self.refresh)
        return held_until_us

    def _down_error(self, *, is_down: bool) -> NotifyError | None:
        """The value for ``Waiting.down_error``: the error that keeps the message from arriving, or None.

        There is one if the destination ``is_down`` for this message, or if the mail server refuses some recipients.
        """
        error = self._error
        if not (is_down or (error is not None and error.is_partial)):
            return None
        return error or self.queue.outage.shared_error

    def _is_stale(self, wait: FlushWait) -> bool:
        """Whether the message needs a refresh: its alerts are old, a peer has delivered, or a notice replaces it."""
        context, case = self._context, self.due.case
        if context.clock.monotonic_us() - wait.refreshed_us >= _FRESH_US or self._has_peer_delivered():
            return True
        return bool(case.missed) and context.nflog.record_of(case.key).named_ns != case.record.named_ns

    async def _refresh_alerts(self, wait: FlushWait, refresh: Refresh) -> bool:
        """Take the group's alerts anew and update the message. Return False if the message has nothing left to send."""
        # Thousands of messages may have been woken together, and their refreshes must not block the event loop.
        await self._context.clock.pause()
        self._settle(Fate.LEFT_WITH_SOME)
        fresh = await refresh(self.due)
        wait.refreshed_us = self._context.clock.monotonic_us()
        if fresh is None or not fresh.sent_alerts:
            self._report.record_if_failed_meanwhile(self.due)
        if fresh is None:
            return False
        self._notification = renewed_notification(self.notification, self.due, fresh)
        if not fresh.has_news_of(self.due):
            wait.rank = None
        self.due = fresh
        return bool(fresh.sent_alerts)

    def refresh(self) -> None:
        """Wake a ``QUEUED`` message so that it takes its alerts anew, as when a peer has notified the same group."""
        if self.state is MessageState.QUEUED:
            self.queue.wake(self.ticket)

    def end_for_reload(self) -> None:
        """Keep this message from delaying a reload: end its wait in the queue, and cut off an attempt that hangs.

        A reload waits for all messages to end, and no group is flushed meanwhile. One slow message would delay all
        pages.
        """
        self.refresh()
        lasted_us = self._context.clock.monotonic_us() - self.ticket.began_us
        if self.state is MessageState.ATTEMPTING and lasted_us >= ANSWER_MIN_S * 1e6:
            if self._takeover is None:
                self._takeover = Takeover(self._context.clock.call_later(0, self._cut_off))
            else:
                self._cut_off()

    def _has_only_stood_in_line(self) -> bool:
        """Whether the delivered message was delayed only by waiting for a permit, or by throttling.

        The history shows only such a delay.
        """
        report = self._report
        has_error = report.is_failing and not report.attempt.throttled_in
        has_failed = self.ticket.claim.failures or has_error or report.attempt.may_have_arrived
        # A message to a fallback may have been waiting for fallback_after, which does not count as waiting in line.
        is_other_wait = has_failed or self.flush.unusual.fallback_for
        was_left_to_peers = self._context.outbox.held_until_us(self.due.key) > 0
        return not (is_other_wait or was_left_to_peers)

    # What the storm watcher (``storm.py``) needs of the message

    def _enter_watcher(self, channel: bytes) -> int:
        """Register the message with the watcher that sends its channel a notice if many messages wait.

        Returns 0, or, if a notice is going to replace the message, the time until which it has to stay out of the line.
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

    def _leave_watcher(self) -> None:
        if (watcher := self._watcher) is not None:
            self._watcher = None
            watcher.leave(self, is_taken_over=self._takeover is not None or self.flush.group.is_halted)

    def refresh_in_place(self) -> None:
        """Wake a ``QUEUED`` message to take its alerts anew. Unlike after :meth:`refresh`, no new peer wait follows."""
        if self.state is MessageState.QUEUED and self.ticket in self.queue.tickets:
            self._begin_wait().keeps_place = True
            self.refresh()

    async def send_notice(self, ticket: Ticket, notice: Notice) -> NotifyError | int:
        """Send a notice to this message's channel.

        Return the error, or how many of its text lines the chat has shown.
        """
        alerts = self.notification.alerts
        # Hold the alerts' rows during the attempt. The flush may end meanwhile, and the alert table would then reuse
        # those rows for other alerts.
        held = [alerts.stored_at(position) for position in range(len(alerts))]
        notification = replace(self.notification, notice=notice, kept={}, done=set(), is_edited=False)
        error = await attempt_notice(
            self._context, self._integration, self._message_destination, ticket, notification
        )
        held.clear()
        return notification.lines_shown if error is None else error

    # Failed attempts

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
        is_taken_by_some = failure is not None and failure.is_partial and len(notification.done) > done_before
        if notification.done:
            self._begin_partial_mail().note_reached(self.due, notification)
        self._end_failed_permit(queue, failure, is_taken_by_some=is_taken_by_some)
        is_own_error = failure is not None and (failure.is_partial or self._is_final(failure))
        # If the destination was down when the attempt began, the error is put down to that outage, even if another
        # attempt has succeeded since.
        outage = outage if outage.failures else queue.outage
        self._report.ended_in_vain(notification, failure, None if is_own_error else outage)

    def _end_failed_permit(
        self, queue: DestinationQueue, failure: NotifyError | None, *, is_taken_by_some: bool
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
        if is_taken_by_some:
            queue.confirm(ticket)
        if self._has_peer_delivered():
            # The peer's delivery counts against the rate, so this node's attempt at the same message no longer does.
            queue.take_back(ticket.spent_us)
        elif self._has_rate(queue):
            waiting = self._note_waiting()
            waiting.queue, waiting.spent_us = queue, ticket.spent_us

    def _has_rate(self, queue: DestinationQueue) -> bool:
        """Whether attempts at this destination count against a rate, so that the peers have to be told of them."""
        return bool(self._destination.shared or queue.rates(self._destination.pace))

    def _fail(self, queue: DestinationQueue, error: NotifyError) -> None:
        """Tell the queue and the record of an attempt's error, and set the back-off for the retry.

        Raises NotifyError if no retry can help.
        """
        ticket, report = self.ticket, self._report
        if error.is_partial:
            queue.on_working()
        elif queue.on_failed(error, ticket):
            report.paused(error)
        if queue.in_line or self._has_rate(queue):
            self._context.outbox.report_use(self._destination)
        wait = self._prepare()
        wait.error, wait.failed_us = error, ticket.began_us
        if not error.is_too_many:
            self._note_waiting().count_failure()
        if error.may_have_arrived:
            self._settle(Fate.UNANSWERED)
        elif error.is_ambiguous and not block_of(self._integration.kind).is_mail:
            # An HTTP service may answer 500 although it has taken the message. A mail server's error leaves no such
            # doubt.
            self._settle(Fate.AMBIGUOUS)
        if not error.retry:
            self._note_waiting().down_error = error
            self._settle(Fate.LEFT_WITH_SOME)
            if error.is_too_large:
                self._settle(Fate.TOO_LARGE)
            raise report.refused(self.due, error)
        if error.is_too_many:
            waiting = self._note_waiting()
            waiting.count_throttled(self._context.clock.monotonic_us())
            report.throttled(queue.outage, is_starved=waiting.is_starved)
        back_off(wait, error, report.attempt.number, self.due, ticket, queue, self._context)
        report.failed(
            self.due,
            error,
            max(wait.not_before_us, queue.paused_until_us),
            is_final=self._is_final(error),
            follows_pause=follows_pause(error, ticket, queue),
            paused_until_us=queue.paused_until_us,
        )

    def _settle(self, fate: Fate) -> None:
        self._context.outbox.settle(self.due, fate)

    # Giving way to a later flush

    async def give_way(self) -> None:
        """End this message and return when it has ended, so that a later flush of the group can take over.

        An attempt under way may first wait for its answer until its flush's deadline. It gets at least ``ANSWER_MIN_S``
        in all, or ``MAIL_MIN_S`` for a mail.
        """
        if (takeover := self._takeover) is None:
            now_us = self._context.clock.monotonic_us()
            began_us = self.ticket.began_us if self.state is MessageState.ATTEMPTING else now_us
            least_s = MAIL_MIN_S if block_of(self._integration.kind).is_mail else ANSWER_MIN_S
            left_s = max(self.flush.deadline_us, began_us + least_s * 1e6) / 1e6 - now_us / 1e6
            takeover = Takeover(self._context.clock.call_later(max(left_s, 0), self._cut_off))
            self._takeover = takeover
            self.refresh()
            if self.state is MessageState.QUEUED:
                # The message may have been woken earlier, and still wait for a task behind thousands of others. This
                # call moves it to the front.
                self.on_wait_over(has_permit=False)
        await takeover.ended.wait()

    def _cut_off(self) -> None:
        """Cancel the attempt that is under way, because a later flush or a reload has waited long enough for it."""
        if self._takeover is not None and self._task is not None:
            self._takeover.is_cut_off = True
            self._task.cancel()

    def _defer_if_replaced(self) -> None:
        """Raise DeferredError if a later flush waits to take over, or if a reload or a stop has halted the group."""
        if self._takeover is not None or self.flush.group.is_halted:
            raise DeferredError

    def _let_successor_go(self, takeover: Takeover) -> None:
        # The takeover's timer refers to this object, so keeping the takeover would leave a cycle.
        self._takeover = None
        takeover.limit.cancel()
        takeover.ended.set()

    def _end_with(self, error: BaseException) -> None:
        """Record why an exception ends :meth:`run`. Raises DeferredError in its place if a later flush takes over."""
        if isinstance(error, DeferredError | TimeoutError):
            self._leave_to_next_flush()
            raise DeferredError from None
        if isinstance(error, asyncio.CancelledError):
            self._leave_to_next_flush()
            if self._takeover is not None and self._takeover.is_cut_off and not _is_cancelled_twice():
                raise DeferredError from None
        elif isinstance(error, Exception) and not isinstance(error, NotifyError):
            # The exception goes on to the group, which logs its traceback.
            why = f"a defect of amfast ({type(error).__name__}), see the log"
            self._report.given_up(self.due, NotifyError(why, retry=False))

    def _leave_to_next_flush(self) -> None:
        """Record how far the undelivered message has got, so that the group's next flush can continue from there.

        A message that has only waited for a permit is not reported as failed.
        """
        report = self._report
        if self._has_peer_delivered():
            self.note_if_hanging()
            report.overtaken(self.due)
            return
        waiting = self._note_waiting()
        self._settle(Fate.LEFT_WITH_SOME)
        if report.is_unanswered:
            waiting.count_failure()
            self._settle(Fate.UNANSWERED)
            if self.failed_attempt_us and self._has_had_no_chance():
                waiting.down_error = NotifyError("no answer", retry=True, is_unanswered=True)
        # Alertmanager retries for at least ten seconds, however short group_interval is. So if a flush is replaced
        # sooner, the next one continues its attempts and its back-off, and no failure is counted yet.
        now_us = self._context.clock.monotonic_us()
        is_young = now_us + TIMER_RESOLUTION_US < self._began_us + ANSWER_MIN_S * 1e6
        wait = self._begin_wait()
        if is_young and self._takeover is not None and wait.error is not None and report.is_failing:
            is_throttled_without_pause = wait.error.is_too_many and not self._destination.pace.has_pauses
            not_before_us = 0 if is_throttled_without_pause else wait.not_before_us
            waiting.retrying = Retrying(self._began_us, report.attempt, wait.error, not_before_us)
        else:
            report.cut_off(self.due, wait.error, is_dead=self.queue.is_dead)

    def _has_had_no_chance(self) -> bool:
        """Whether a message whose attempt hangs is late because of an outage, and not because it stood in line.

        That is so if the attempt was made at once or during the outage, and the destination has not worked since.
        """
        waiting = self._note_waiting()
        was_in_outage = waiting.down_error is not None or waiting.claim.failures > 1
        was_at_once = not waiting.claim.queued_us
        return (was_at_once or was_in_outage) and self.queue.worked_us < self.ticket.began_us


def _is_cancelled_twice() -> bool:
    """Undo the cancellation by ``_cut_off``, and return whether a stop or a reload has cancelled the task as well."""
    task = asyncio.current_task()
    return task is not None and task.uncancel() > 0
