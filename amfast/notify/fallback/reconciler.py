"""The reconciler of a fallback's integration, whose start condition is that a primary has failed for long enough.

A group goes to the fallback when its own notification is failing, and either that failure or the outage of the whole
integration has lasted for ``fallback_after`` (``counted_since_ns``). An outage alone sends nothing, because the
service may have recovered while there was nothing to send. The condition is checked whenever a primary's reconciler
makes progress, at the time at which it would become true, and after ``_RECHECK_US`` at the latest.

An example with ``fallback_after: 2m``. The pager is down, and an alert fires for 100 s of every 200 s. Its first
attempt begins the outage. At 100 s the alert ends without having arrived, so at 120 s the fallback gets it, and its
resolution. At 200 s the alert fires again, the pager is tried and fails, and the fallback gets it at once.
"""

from enum import Enum, auto
from typing import Final, NamedTuple

from amfast.dispatch.flush import TIMER_RESOLUTION_US, FlushedGroup
from amfast.model.duration import format_duration
from amfast.model.timestamp import NS
from amfast.notify.decision.case import Due, View, Why
from amfast.notify.decision.rules import Decision, keep_muted_pending, new_again
from amfast.notify.fallback.failure_log import failing_since_ns, forget_failure, record_failure
from amfast.notify.fallback.receiver import Fallback, counted_since_ns
from amfast.notify.health.attempt import NO_ANSWER
from amfast.notify.health.health import Health
from amfast.notify.log.log_keys import Key
from amfast.notify.queue.limits import HANG_US
from amfast.notify.sending.delivery import Delivery
from amfast.notify.sending.outgoing import REQUEUE_US, Outgoing
from amfast.notify.sending.reconciler import Reconciler, ReconcilerState, Source
from amfast.runtime.clock import wall_ns

_GRACE_US: Final = 5_000_000
"""After each flush, a primary without an error gets this long to deliver before its delay counts as a failure.

That keeps a service that is merely slow from being recorded as failing. A higher value can delay a fallback.
"""
_RECHECK_US: Final = 5_000_000
"""The start condition is checked at least this often, because some of its inputs change without an event for the group.

An attempt begins to hang, another group's attempt begins the destination's outage, or a peer leaves the cluster.
"""
_OUTCOME_US: Final = 1_000_000
"""While a primary is failing, a resolution for the fallback waits this long for the primary's next error.

The fallback would otherwise get the resolution, and at once the whole group in a second notification.
"""
_ERROR_CHARS: Final = 200
"""The service's error is cut to this length in the fallback's message.

A longer one could crowd the alerts out of an SMS.
"""
_AT_REST: Final = ReconcilerState.IDLE, ReconcilerState.FAILED


class _Started(Enum):
    """What the reconciler has started for the present flush."""

    NOTHING = auto()
    KNOWN_ALERTS = auto()
    WHOLE_GROUP = auto()


class _Delay(NamedTuple):
    """Why a primary's notification has not arrived."""

    error: str
    left_min_ns: int = 0
    """The least that is left of ``fallback_after`` when the delay begins, even if the outage is older."""
    is_final: bool = False
    is_rate_limit: bool = False


def offer_to_fallback(fallback: Fallback, source: Source, view: View, start_us: int) -> None:
    """Offer a view to the fallback's integrations, if the fallback knows the group or a primary has work."""
    flush = view.flush
    if flush.number == 1:
        for delivery in fallback.deliveries:
            if delivery.integration.send_resolved:
                delivery.context.outbox.inheritance.take_older_resolutions(
                    delivery.key(flush), flush, view.alerts
                )
    if not flush.group.consumers and fallback.is_unused(flush.group_key):
        _forget_failures(fallback, view)
        return
    present = {each.delivery: each for each in flush.group.consumers if isinstance(each, FallbackReconciler)}
    for delivery in fallback.deliveries:
        (present.get(delivery) or FallbackReconciler(source, delivery, flush.group, fallback)).offer(
            view, start_us
        )


def wake_fallback(primary: Reconciler) -> None:
    """Have the fallback check its start condition after the progress of a primary."""
    for consumer in () if isinstance(primary, FallbackReconciler) else primary.group.consumers:
        if isinstance(consumer, FallbackReconciler):
            consumer.tick()


def _forget_failures(fallback: Fallback, view: View) -> None:
    """Forget failures whose alerts are all resolved or muted, so that the next one gets all of ``fallback_after``."""
    if over := view.alerts.resolved + view.muted:
        for primary in fallback.primaries:
            forget_failure(primary.context.nflog, primary.key(view.flush), over)


class FallbackReconciler(Reconciler):
    """It watches the primaries' reconcilers of its group for as long as they work."""

    __slots__ = (
        "_backlog_since",
        "_failure",
        "_fallback",
        "_offer_us",
        "_started",
        "_watched",
        "_watched_us",
    )

    def __init__(self, source: Source, delivery: Delivery, group: FlushedGroup, fallback: Fallback) -> None:
        super().__init__(source, delivery, group)
        self._fallback = fallback
        self._offer_us = self._watched_us = 0
        self._watched: View | None = None
        """The latest view whose peer wait is over, while the start condition may yet become true for it."""
        self._started = _Started.NOTHING
        self._failure = ""
        """Says why the fallback is due; empty if the notification only has the alerts that the fallback knows."""
        self._backlog_since: tuple[int, Health] | None = None
        """The wall time and the primary of the failure that has caused the backlog."""

    @property
    def flush_number(self) -> int:
        is_watching = self.state is ReconcilerState.IDLE and self._watched is not None
        return self._watched.flush.number if is_watching and self._watched else super().flush_number

    def offer(self, view: View, start_us: int) -> None:
        now_us, watched = self.delivery.context.clock.monotonic_us(), self._watched
        if watched and not watched.is_left_to_sibling and (self.due_us or 0) <= now_us + TIMER_RESOLUTION_US:
            # ``fallback_after`` often ends just at a flush, which would grant the primary a new grace.
            self._check(watched, self._primaries(), now_us)
        self._offer, self._offer_us = view, start_us
        self.delivery.context.outbox.starts.put(min(start_us, self.due_us or start_us), self)

    def end_peer_wait_by(self, end_us: int) -> None:
        if self._offer is not None and end_us < self._offer_us:
            self.offer(self._offer, end_us)

    def tick(self) -> None:
        """Check the start condition, and set the timer for the next check."""
        self.due_us, context = None, self.delivery.context
        if self.group.is_halted:
            return
        now_us = context.clock.monotonic_us()
        if self._offer is not None and now_us + TIMER_RESOLUTION_US >= self._offer_us:
            self._watched, self._offer = self._offer, None
            self._started, self._watched_us = _Started.NOTHING, now_us
            self._watched.end_peer_wait()
        times_us = [] if self._offer is None else [self._offer_us]
        if (view := self._watched) is not None:
            times_us += self._watch(view, now_us)
        if times_us:
            context.outbox.starts.put(min(times_us), self)
        self.group.on_consumer_change()

    def _watch(self, view: View, now_us: int) -> list[int]:
        """Returns the times of the next checks. The watch ends when there are none, and no primary is working."""
        primaries = self._primaries()
        is_working = any(each.state not in _AT_REST or each.is_offered(view) for each in primaries)
        has_failed = any(each.state is ReconcilerState.FAILED for each in primaries)
        has_succeeded = not (is_working or has_failed or view.is_left_to_sibling)
        if has_succeeded:
            self._fallback.trim_backlog(view.flush.group_key, counts_undelivered=True)
        times_us = [] if view.is_left_to_sibling else self._check(view, primaries, now_us)
        if not (times_us or is_working):
            if has_succeeded:
                _forget_failures(self._fallback, view)
            self._stop_watching(view)
        elif self._started is not _Started.WHOLE_GROUP:
            times_us.append(now_us + _RECHECK_US)
        return times_us

    def _primaries(self) -> list[Reconciler]:
        return [each for each in self.group.consumers if type(each) is Reconciler]

    def _stop_watching(self, view: View) -> None:
        self._watched = None
        if self._started is _Started.NOTHING and self.state not in _AT_REST:
            self._notify(view, "")  # The notification of an earlier flush expires, as a primary's does.
        elif self._started is _Started.NOTHING:
            self.state = ReconcilerState.IDLE
            if not view.is_left_to_sibling:
                case = self.delivery.case(view)
                self.delivery.apply(case, Decision(Why.FALLBACK_IDLE, keep_muted_pending(case)))
                self.delivery.end(view)
        if self.state is ReconcilerState.IDLE:
            self._leave()
            self._source.conclude(view)

    def _leave(self) -> None:
        if self._watched is None:
            super()._leave()

    # The start condition

    def _check(self, view: View, primaries: list[Reconciler], now_us: int) -> list[int]:
        """Start a notification if one is due. Returns the times at which the answer may change."""
        dues = [due for primary in primaries if (due := self._due_us(primary, view, now_us)) is not None]
        backlog_us = self._backlog_due_us(view, now_us)
        due_us, failure = min((due for due in dues if due[1]), default=(0, ""))
        if failure and due_us <= now_us + TIMER_RESOLUTION_US and self._started is not _Started.WHOLE_GROUP:
            self._start(view, _Started.WHOLE_GROUP, failure)
        if self._started is _Started.WHOLE_GROUP:
            return []
        times_us = [at_us for at_us, _ in dues]
        if self._started is _Started.NOTHING and (backlog_us or self._has_changes(view)):
            is_awaited = times_us and self._fallback.is_failing(view.flush.group_key)
            start_us = max(backlog_us, self._watched_us) + (_OUTCOME_US if is_awaited else 0)
            if start_us > now_us + TIMER_RESOLUTION_US:
                return [*times_us, start_us]
            self._start(view, _Started.KNOWN_ALERTS, "")
        return times_us

    def _has_changes(self, view: View) -> bool:
        if self._fallback.is_unused(view.flush.group_key):
            return False
        redirected, rules = self._fallback.redirected(view, "")
        return rules.has_changes(self.delivery.case(redirected))

    def _start(self, view: View, started: _Started, failure: str) -> None:
        self._started = started
        if (failure or self._fallback.is_failing(view.flush.group_key)) and self._is_up_to_date(view):
            view.retained |= frozenset(view.flush.alerts.resolved)
        else:
            self._notify(view, failure)

    def _notify(self, view: View, failure: str) -> None:
        self._failure = failure
        self.start(view)
        self.is_view_old = True

    def _is_up_to_date(self, view: View) -> bool:
        """Whether the fallback has been notified of the group in this ``group_interval``, with no alert missing.

        Without this check the fallback could get several notifications in one interval: one from each node, and one
        for each extra flush.
        """
        context, flush = self.delivery.context, view.flush
        entry = context.nflog.peek(key := self.delivery.key(flush))
        if entry is None or key in context.nflog.undelivered_keys or self.state is not ReconcilerState.IDLE:
            return False
        listed = frozenset((*entry.firing, *entry.resolved))
        retried = (each.outgoing for each in self._primaries())
        if not all(outgoing.due.missed <= listed for outgoing in retried if outgoing is not None):
            return False
        if flush.only_for:
            has_all = bool(entry.firing) and flush.only_for.intersection(view.alerts.firing).issubset(
                entry.firing
            )
            return has_all and entry.timestamp_ns >= flush.regular_ns
        return entry.timestamp_ns >= flush.now_ns and listed.issuperset(view.alerts.firing)

    def _due_us(self, primary: Reconciler, view: View, now_us: int) -> tuple[int, str] | None:
        """When a primary's failure makes the fallback due, and why. Without a reason, when to check it again."""
        context, after_ns = self.delivery.context, self._fallback.settings.after_ns
        key, outgoing, now_ns = primary.delivery.key(view.flush), primary.outgoing, context.clock.now_ns()
        since_ns = failing_since_ns(context.nflog, key)
        if primary.error is not None and since_ns is not None:
            delay: _Delay | int | None = _Delay(str(primary.error), is_final=True)
        elif outgoing is None:
            return None if primary.state in _AT_REST else (now_us + _GRACE_US, "")
        elif outgoing.error is not None and not outgoing.error.retry:
            delay = self._delay_of(outgoing, now_us)  # A rejection counts, whichever flush it belongs to.
        elif primary.next_view is view:
            delay = self._held_up(primary, outgoing, view, now_us)
        elif (
            primary.view is not view
            and primary.state is ReconcilerState.RUNNING
            and not outgoing.survives_flush
        ):
            # The error is of an earlier flush, and the service may have recovered.
            return now_us + _GRACE_US, ""
        else:
            delay = self._delay_of(outgoing, now_us)
        if not isinstance(delay, _Delay):
            return None if delay is None else (delay, "")
        since_ns = min(failing_since_ns(context.nflog, key) or now_ns, now_ns)
        health = primary.delivery.health
        # A wait for a rate limit is no sign of an outage, so only its own length counts.
        counted_ns = since_ns if delay.is_rate_limit else counted_since_ns(health, since_ns)
        deadline_ns = max(counted_ns + after_ns, since_ns + min(after_ns, delay.left_min_ns))
        lasted = format_duration(max(round((now_ns - counted_ns) / NS), 1) * NS)
        outcome = "was refused" if delay.is_final else f"has failed for {lasted}"
        error = delay.error if len(delay.error) <= _ERROR_CHARS else f"{delay.error[:_ERROR_CHARS]}..."
        due_ns = self._fallback.due_ns(since_ns, since_ns if delay.is_final else deadline_ns)
        return now_us + (due_ns - now_ns) // 1000, f"Notifying {health} {outcome}: {error}"

    def _delay_of(self, outgoing: Outgoing, now_us: int) -> _Delay | int | None:
        """Why a notification is failing, or else when it may be. One that only has resolutions never is."""
        due, error = outgoing.due, outgoing.error
        is_late_repeat = outgoing.is_only_late and not (due.newly_firing() or due.reminders)
        if due.has_only_resolutions or outgoing.has_peer_delivered() or is_late_repeat:
            return None
        place = self.delivery.context.outbox.places.get(due.key)
        since_us = outgoing.began_us if place is None else place.since_us
        if error is not None and outgoing.report.has_failed:
            delay = _Delay(str(error), is_final=outgoing.is_final(error))
        else:
            # After a reload or a restart the notification first gets a chance to leave the queue.
            failing_us = outgoing.began_us + self._grace_us
            if outgoing.awaits_permit:
                failing_us = min(failing_us, max(since_us + self._grace_us, outgoing.began_us + REQUEUE_US))
            if now_us + TIMER_RESOLUTION_US < failing_us:
                return failing_us
            if why := outgoing.why_stalled:
                # After a long outage the service may have recovered, so the attempt first gets time to be answered.
                delay = _Delay(why, HANG_US * 1000)
            else:
                is_limited = outgoing.queue.is_limited(outgoing.ticket.pace)
                awaited = "the rate limit of the service" if is_limited else "its turn"
                delay = _Delay(f"it waits for {awaited}", is_rate_limit=True)
        if outgoing.is_unanswered:
            self.delivery.context.outbox.keep_place(due)  # The new alerts may end while the attempt hangs.
        # A repeat has no new alerts, and a notification without firing alerts has resolutions that nobody knows of.
        self._record(due.key, since_us, tuple(due.newly_firing()) or due.firing or due.unnotified_resolved())
        return delay

    def _held_up(
        self, primary: Reconciler, outgoing: Outgoing, view: View, now_us: int
    ) -> _Delay | int | None:
        """Whether a flush is stuck behind an earlier flush's attempt, or else when it may be."""
        # An attempt that goes on is judged by its own age, as further flushes may come within the grace.
        goes_on = (
            primary.state is ReconcilerState.SENDING and now_us + TIMER_RESOLUTION_US < outgoing.answer_due_us
        )
        failing_us = (outgoing.ticket.began_us if goes_on else self._watched_us) + self._grace_us
        if now_us + TIMER_RESOLUTION_US < failing_us:
            return failing_us
        case = primary.delivery.case(view)
        newly_firing = frozenset(view.alerts.firing) - (frozenset(case.record.firing) - new_again(case))
        if outgoing.has_peer_delivered() or not (undelivered := newly_firing | case.refiring):
            return self._delay_of(outgoing, now_us) if goes_on else None
        self.delivery.context.nflog.keep(case.key, case.record.with_undelivered(newly_firing), view.flush)
        self._record(case.key, self._watched_us, tuple(undelivered))
        return _Delay(NO_ANSWER, HANG_US * 1000)

    @property
    def _grace_us(self) -> int:
        return min(_GRACE_US, self._fallback.settings.after_ns // 1000)

    def _record(self, key: Key, since_us: int, hashes: tuple[int, ...]) -> None:
        """Record the failure of a primary for the peers and the next process, unless some node has."""
        nflog, clock = self.delivery.context.nflog, self.delivery.context.clock
        since_ns = failing_since_ns(nflog, key)
        if since_ns is None or since_ns > clock.now_ns():
            record_failure(nflog, key, wall_ns(clock, since_us), hashes)

    def _backlog_due_us(self, view: View, now_us: int) -> int:
        """When the alerts that have ended undelivered may be sent; 0 if there are none."""
        context, flush = self.delivery.context, view.flush
        nflog, now_ns = context.nflog, context.clock.now_ns()
        if self.outgoing is not None or self.delivery.key(flush) not in nflog.undelivered_keys:
            self._backlog_since = None
            return 0
        if self._backlog_since is None:
            # After a restart or a reload only the log may know when the failure began.
            failures = []
            for primary in self._fallback.primaries:
                key, health = primary.key(flush), primary.health
                if (place := context.outbox.places.get(key)) is not None:
                    failures.append((now_ns - (now_us - place.since_us) * 1000, health))
                elif health.down_ns:
                    since_ns = failing_since_ns(nflog, key) or health.down_ns
                    failures.append((counted_since_ns(health, since_ns), health))
            if not failures:
                return now_us
            self._backlog_since = min(failures, key=lambda failure: (failure[0], failure[1].name))
        since_ns, health = self._backlog_since
        deadline_ns = counted_since_ns(health, since_ns) + self._fallback.settings.after_ns
        return max(now_us + (self._fallback.due_ns(since_ns, deadline_ns) - now_ns) // 1000, 1)

    # The notification

    async def _renew(self, view: View) -> View:
        return self._fallback.redirected(await self._source.renew(view), self._failure)[0]

    async def _on_logged(self, due: Due, delivered: Outgoing | None) -> None:
        if delivered is not None and self._failure:
            settings = self._fallback.settings
            attrs = {"receiver": settings.owner, "fallback": settings.receiver, "err": self._failure}
            attrs["aggrGroup"] = due.case.flush.group_key
            self.delivery.context.log.warning("Notified the fallback", extra={"attrs": attrs})
        await super()._on_logged(due, delivered)
