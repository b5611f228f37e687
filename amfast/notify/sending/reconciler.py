"""The reconciler: it brings one integration up to date with one group, and exists only until that is done.

A flush *offers* its view, and is then over. The reconciler does the rest of Alertmanager's pipeline: the peer wait
(``WaitStage``), the decision (``DedupStage``), the queue and the attempts (``RetryStage``), and the entry in the
notification log (``SetNotifiesStage``).

=========  ====================================================  ======  =============================================
state      the reconciler                                        task    is woken by
=========  ====================================================  ======  =============================================
IDLE       has only an offer, whose peer wait is running         no      its timer
STAGGERED  has found a notification due, and lets peers go first yes     its sleep
RUNNING    refreshes the alerts, decides, or ranks               yes
QUEUED     waits for its back-off or for a permit                no      the queue, a peer's entry, the next flush
SENDING    has an attempt in flight                              yes     the answer
FAILED     was rejected or suspended with something undelivered  no      the next flush
=========  ====================================================  ======  =============================================

An offer can arrive in any state. The notification goes on until the offer's peer wait is over, and then expires. An
attempt in flight first gets its answer. If the offer's view is still due, the new notification keeps the place in the
queue (``place.py``). Before each attempt that follows a wait, the alerts are taken anew and the rules are asked again.

When a member goes, the peer wait may end sooner (``Outbox.shorten_peer_waits``).

For example, Slack answers 500 at 0 s. The reconciler is QUEUED for its back-off of 0.5 s, RUNNING for the refresh,
SENDING, and QUEUED again. At 300 s the next flush counts one failed notification, and the back-off starts anew. When an
attempt succeeds, the log gets its entry, the group drops its resolved alerts, and the reconciler is gone.
"""

import asyncio
import logging
from enum import Enum, auto
from typing import Protocol

from msgspec import Struct

from amfast.dispatch.flush import STAGGER, FlushedGroup
from amfast.model.labels import Labels
from amfast.model.notification import NotifyError
from amfast.model.timestamp import NS
from amfast.notify.decision.case import Due, View
from amfast.notify.decision.rules import Outcome
from amfast.notify.sending.delivery import Delivery
from amfast.notify.sending.outgoing import Outgoing, Result


class ReconcilerState(Enum):
    """The module's docstring explains each."""

    IDLE = auto()
    STAGGERED = auto()
    RUNNING = auto()
    QUEUED = auto()
    SENDING = auto()
    FAILED = auto()


class Source(Protocol):
    """What a reconciler needs of :class:`amfast.notify.pipeline.Pipeline`."""

    async def renew(self, view: View, /) -> View: ...

    def on_progress(self, reconciler: Reconciler, /) -> None: ...

    def conclude(self, view: View, /) -> None: ...


class _CutOff(Struct):
    """Cancels a task at a time."""

    task: asyncio.Task[None]
    due_us: int | None = None

    def tick(self) -> None:
        self.task.cancel()


class Reconciler:
    """See :class:`amfast.dispatch.flush.Consumer` for what the group asks. Times are monotonic."""

    __slots__ = (
        "_cut_off",
        "_offer",
        "_past",
        "_source",
        "_task",
        "delivery",
        "due_us",
        "error",
        "group",
        "is_view_old",
        "next_view",
        "outgoing",
        "state",
        "view",
    )

    def __init__(self, source: Source, delivery: Delivery, group: FlushedGroup) -> None:
        self._source = source
        self.delivery = delivery
        self.group = group
        self.state = ReconcilerState.IDLE
        self._offer: View | None = None
        """A view whose peer wait is running."""
        self._past = 0
        """The reconciler has finished with the flushes before this number."""
        self.due_us: int | None = None
        """When :meth:`tick` is called."""
        self.next_view: View | None = None
        """A view whose peer wait is over, and which the task has yet to take up."""
        self.is_view_old = False
        """Whether the latest view has had to wait before its first decision, which then takes the alerts anew."""
        self.view: View | None = None
        """The view that the reconciler is working on, as its flush has offered it."""
        self.outgoing: Outgoing | None = None
        self.error: NotifyError | None = None
        """In the state FAILED, the rejection by the service, or the defect."""
        self._task: asyncio.Task[None] | None = None
        self._cut_off: _CutOff | None = None
        """Cancels the attempt in flight, for which a later flush is waiting."""
        group.consumers += (self,)

    @property
    def flush_number(self) -> int:
        """The present view does not tell, because it may have replaced one that was not delivered."""
        return self._offer.flush.number if self._offer and self.state is ReconcilerState.IDLE else self._past

    @property
    def is_in_peer_wait(self) -> bool:
        return self._offer is not None

    @property
    def has_failed(self) -> bool:
        return self.state is ReconcilerState.FAILED and self._offer is None

    def is_offered(self, view: View) -> bool:
        """Whether the peer wait for a view has yet to end here."""
        return self._offer is view

    def origin(self) -> tuple[object, Labels]:
        """See :data:`amfast.dispatch.flush_timers.Origin`."""
        return self.group.origin()

    # Events

    def offer(self, view: View, start_us: int) -> None:
        """Take the view of a flush, to begin with it at the end of the peer wait."""
        self._offer = view
        self.delivery.context.outbox.starts.put(start_us, self)

    def end_peer_wait_by(self, end_us: int) -> None:
        """Bring the end of a peer wait that is running forward to a time."""
        if self._offer is not None and self.due_us is not None and end_us < self.due_us:
            self.offer(self._offer, end_us)

    def tick(self) -> None:
        """The peer wait is over."""
        view, self._offer = self._offer, None
        if view is None:
            return
        view.end_peer_wait()
        if self.state is not ReconcilerState.IDLE:
            self.start(view)
        elif (due := self.delivery.begin(view)) is not None:
            self.start(view, due)
        else:  # Most flushes end here, without a task.
            self._source.on_progress(self)
            self._leave()
            self._source.conclude(view)
        self.group.on_consumer_change()

    def start(self, view: View, due: Due | None = None) -> None:
        """Begin with a view as soon as no attempt is in flight. ``due`` is its decision, if that has just been made."""
        waiting = self.next_view
        if (
            waiting is not None
            and view.is_quiet_time
            and not (view.has_active_sibling or waiting.is_quiet_time)
        ):
            return  # As in Alertmanager, a time interval does not mute a flush that was due before it began.
        self.next_view, self.error, self.is_view_old = view, None, self._task is not None
        if self.is_view_old:
            self.delivery.keep_new_alerts(view)
        if self.state is ReconcilerState.SENDING and self.outgoing is not None:
            self._cut_off_at(self.outgoing.answer_due_us)
        elif self._task is None:
            if self.state is ReconcilerState.QUEUED and self.outgoing is not None:
                self.outgoing.dequeue(is_for_flush=True)
            self._spawn(due)

    def wake(self) -> None:
        """The notification has left its queue."""
        if self.state is ReconcilerState.QUEUED and self.outgoing is not None:
            self.outgoing.dequeue()
            self._spawn(None)

    def suspend(self) -> bool:
        """Stop at once, unless a first attempt is about to begin or an attempt is in flight and does not hang."""
        self.due_us, outgoing = None, self.outgoing
        if self._offer is not None:
            self._offer.end_peer_wait()
        if self.state is ReconcilerState.QUEUED and outgoing is not None:
            outgoing.dequeue(is_for_flush=True)
            self._stop()
        elif self.state is ReconcilerState.STAGGERED or (outgoing is not None and outgoing.report.hangs()):
            self._cut_off_at(0)
        return self._offer is not None or self.state is ReconcilerState.STAGGERED

    def _cut_off_at(self, time_us: int) -> None:
        self._cancel_cut_off()
        if self._task is not None:
            self._cut_off = _CutOff(self._task)
            self.delivery.context.outbox.cut_offs.put(time_us, self._cut_off)

    def _cancel_cut_off(self) -> None:
        if self._cut_off is not None:
            self._cut_off.due_us = None
            self._cut_off = None

    # The task

    def _spawn(self, due: Due | None) -> None:
        self.state = ReconcilerState.RUNNING
        self._task = self.delivery.context.outbox.spawn(self._run(due))

    async def _run(self, due: Due | None) -> None:
        """Work until the notification is queued, or nothing is left to do."""
        context, task = self.delivery.context, self._task
        try:
            await context.clock.pause()  # A new task would otherwise overtake the work that waits.
            await self._work(due)
        except asyncio.CancelledError:
            if task is None or not task.cancelling():
                self._on_defect(RuntimeError("something that it waited for was cancelled"))
            elif self._task is task:
                self._stop()
        except Exception as defect:  # noqa: BLE001 - a defect must not end the group
            self._on_defect(defect)
        finally:
            if self._task is task:
                self._task = None
            if task is not None:
                context.outbox.forget_task(task)

    async def _work(self, due: Due | None) -> None:
        """``due`` is the decision on :attr:`next_view`, if the caller has made one."""
        task = self._task
        while self._task is task:  # A task that has finished may wait for the disk while the next one works.
            if self.group.is_halted and due is None:
                self._stop()
            elif (view := self.next_view) is not None:
                self.next_view = None
                await self._begin(view, due if due is not None and due.case.flush is view.flush else None)
                due = None
            elif self.outgoing is not None:
                await self._advance(self.outgoing)
            else:
                await self._finish(is_logged=False)

    async def _begin(self, view: View, due: Due | None) -> None:
        """Replace the notification of an earlier flush, if there is one, by what is due for a view."""
        context, earlier = self.delivery.context, self.outgoing
        if earlier is not None:
            earlier.interrupt()
            self._source.on_progress(self)
            if not earlier.survives_flush:
                self.outgoing = None
                earlier.expire()
        self.view = view
        if view.is_left_to_sibling and not view.alerts:
            self._end_notification(None)  # The sibling route finds the place and the undelivered alerts.
            return
        current = await self._renew(view) if self.is_view_old else view
        # The earlier notification may have seen newer alerts.
        is_stale = earlier is not None and bool(view.alerts)
        if due is None and not is_stale and (due := self.delivery.begin(current)) is None:
            self._end_notification(None)
            return
        if stagger_s := STAGGER * context.cluster_wait_s():
            await self._stagger(current, due, stagger_s)
        # A peer wait has no stagger if the peers before this node have left meanwhile.
        has_waited = context.clock.now_ns() - view.flush.now_ns > NS
        if stagger_s or (current is view and (is_stale or has_waited)):
            renewed = await self._renew(current)
            self.delivery.note_wait(renewed, current.alerts if due is None else due.alerts)
            due = self.delivery.deduplicate(renewed)
        elif due is None or context.nflog.has_peer_delivered(due.key, due.entry):
            due = self.delivery.deduplicate(current)
        await self._send(due)

    async def _renew(self, view: View) -> View:
        return await self._source.renew(view)

    async def _stagger(self, view: View, due: Due | None, stagger_s: float) -> None:
        """Sleep beyond the peer wait, so that the entry of a peer that sends at this moment can arrive."""
        context = self.delivery.context
        if due is None:
            self.delivery.keep_new_alerts(view)
        elif view.keeps_ended and due.case.record.at_ns < due.case.flush.now_ns:
            context.outbox.keep_place(due)  # No peer has notified the group since the flush took its alerts.
        self.state = ReconcilerState.STAGGERED
        if self.group.is_halted:
            self.suspend()
        await context.clock.sleep(stagger_s)
        self.state = ReconcilerState.RUNNING

    async def _send(self, due: Due | None) -> None:
        """Make the notification for a new decision, and attempt it at once if a permit is free."""
        if due is not None and due.sent_alerts and self.outgoing is not None:
            self.outgoing.go_on(due)
        elif due is not None and due.sent_alerts:
            self.delivery.count_notification(due)
            outgoing = self.outgoing = Outgoing(self, self.delivery, due)
            outgoing.take_permit()
            if outgoing.has_permit:
                await self._attempt(outgoing)
        elif due is not None:  # Without ``send_resolved``, resolutions are only logged.
            self.delivery.count_notification(due)
            await self._on_logged(due, None)
        else:
            self._end_notification(self.view)

    async def _advance(self, outgoing: Outgoing) -> None:
        """Take one step with the notification: refresh it, attempt it, or queue it."""
        if outgoing.needs_refresh:
            await self._refresh(outgoing)
            return
        rank = await outgoing.rank()
        if self.next_view is not None or self.group.is_halted:
            return
        if outgoing.has_permit:
            outgoing.check_permit(rank)
        if outgoing.has_permit:
            await self._attempt(outgoing)
        elif outgoing.enqueue(rank):
            self.state = ReconcilerState.QUEUED
            self._task = None
            self._source.on_progress(self)

    async def _refresh(self, outgoing: Outgoing) -> None:
        """Take the alerts anew after a wait, and ask the rules again."""
        outgoing.settle(Outcome.LEFT_WITH_SOME)
        before, due = outgoing.due, None
        # If a peer has sent this very notification, whatever has changed since waits for the next flush.
        if not outgoing.has_peer_delivered() or self.delivery.deduplicate(before.case.view, before.alerts):
            due = self.delivery.deduplicate(await self._renew(before.case.view))
        if due is not None and due.sent_alerts:
            outgoing.update(due)
            return
        outgoing.report.record_if_failed_meanwhile(before)
        if due is None:
            self._end_notification(self.view)
        else:
            await self._on_logged(due, None)

    async def _attempt(self, outgoing: Outgoing) -> None:
        self.state = ReconcilerState.SENDING
        try:
            result = await outgoing.attempt()
        except asyncio.CancelledError:
            task = self._task
            is_cut_off = task and task.cancelling() and self.next_view and not self.group.is_halted
            if not is_cut_off or (task and task.uncancel()):
                raise
            result = Result.RETRY  # The next flush has cut the attempt off.
        finally:
            self.state = ReconcilerState.RUNNING
            self._cancel_cut_off()
        if result is Result.DELIVERED:
            await self._on_logged(outgoing.due, outgoing)
        elif result is Result.REJECTED:
            self._source.on_progress(self)
            self.outgoing, self.error = None, outgoing.error
            outgoing.close()
            if self.next_view is None:
                self._fail()

    async def _on_logged(self, due: Due, delivered: Outgoing | None) -> None:
        """Write the entry for ``due``, and go on with what follows from it."""
        view = self.view
        if delivered is None:
            self._close()
            self.delivery.write_log(due)
        else:
            sent = delivered.notification, delivered.began_us, delivered.ticket.began_us
            self.delivery.on_delivered(due, *sent, delivered.waited_us)
        self._end_notification(view)
        if view is None or (due.missed and self.next_view is not None):
            return
        # Missed alerts were sent as firing. One that has ended since the flush is resolved by the next flush.
        has_ended = due.missed and (self.is_view_old or not due.missed.isdisjoint(view.alerts.resolved))
        if not has_ended:
            await self._finish(is_logged=bool(due.resolved))
        elif self.group.is_halted:
            self._stop()  # The group has to keep the alerts, as their resolution is still due.
        else:
            await self._send(self.delivery.deduplicate(await self._renew(view)))

    # The end

    def _close(self) -> None:
        if (outgoing := self.outgoing) is not None:
            self.outgoing = None
            outgoing.close()

    def _end_notification(self, view: View | None) -> None:
        """Nothing is due any more. With a ``view``, also forget that the notification has waited or failed."""
        self._close()
        if view is not None:
            self._source.on_progress(self)
            self.delivery.end(view)

    async def _finish(self, *, is_logged: bool) -> None:
        """Let the group drop the resolved alerts of the view. The next view gets a task of its own."""
        view, self.view, self._task, self.state = self.view, None, None, ReconcilerState.IDLE
        if view is not None and self.next_view is not None:
            self._past = view.flush.number + 1
            self._spawn(None)
        else:
            self._source.on_progress(self)
            self._leave()
        if is_logged:
            # The entry has to be on disk first. Otherwise the log would have the alerts as firing after a crash, and
            # no group would be left to resolve them. Another task serves the flushes that come meanwhile.
            self.group.on_consumer_change()
            await self.delivery.context.nflog.wait_written()
        if view is not None:
            self._source.conclude(view)
        self.group.on_consumer_change()

    def _leave(self) -> None:
        """Leave the group, unless an offer is waiting."""
        if self._offer is None:
            self.group.consumers = tuple(each for each in self.group.consumers if each is not self)

    def _stop(self) -> None:
        """Leave what is undelivered to the group that succeeds the halted one."""
        if (outgoing := self.outgoing) is not None:
            self.outgoing = None
            outgoing.interrupt()
            outgoing.expire()
        if self.state is not ReconcilerState.IDLE:
            self._fail()

    def _fail(self) -> None:
        self.view = self.next_view = self._task = None
        self.state = ReconcilerState.FAILED
        self._source.on_progress(self)
        self.group.on_consumer_change()

    def _on_defect(self, defect: BaseException) -> None:
        view, outgoing = self.view or self.next_view, self.outgoing
        if outgoing is not None:
            why = f"a defect of amfast ({type(defect).__name__}), see the log"
            self.error = outgoing.error = NotifyError(why, retry=False)
            outgoing.report.given_up(outgoing.due, self.error)
            self._source.on_progress(self)
        self._close()
        attrs = {"err": f"{type(defect).__name__}: {defect}"}
        if view is not None:
            attrs = {"aggrGroup": view.flush.group_key, "receiver": view.flush.receiver, **attrs}
        self.delivery.context.log.log(
            logging.ERROR, "Flush failed, trying again at the next interval", extra={"attrs": attrs}
        )
        if self.state is not ReconcilerState.IDLE:
            self._fail()


def reconciler_of(group: FlushedGroup, delivery: Delivery) -> Reconciler | None:
    for consumer in group.consumers:
        if isinstance(consumer, Reconciler) and consumer.delivery is delivery:
            return consumer
    return None
