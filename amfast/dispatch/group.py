"""An aggregation group: the alerts of one route that share their group labels, flushed together by a timer.

The timer is set again at the start of every flush, so the period is fixed whatever a flush takes. A flush that
outlasts the period delays the next one, which then starts at once (docs/alertmanager/notify.md, Groups).
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from functools import cached_property
from typing import Final

from amfast._ext.alerts.grouping import Members, Places
from amfast._ext.alerts.snapshot import Snapshot
from amfast.dispatch.flush import (
    MARGIN_US,
    NO_AGES,
    STAGGER,
    Flush,
    FlushedGroup,
    FlushPipeline,
    RenderLabels,
    spacing_ns,
)
from amfast.dispatch.flush_timers import SPACING_US, FlushTimers
from amfast.dispatch.group_details import GroupDetails
from amfast.dispatch.route import Route
from amfast.dispatch.snapshots import take_snapshot
from amfast.events import AlertResolved, GroupInfo, GroupMuted, Recording
from amfast.model.flush_alerts import Alerts
from amfast.model.group_name import GroupName, id_of
from amfast.model.labels import Labels, labels_order
from amfast.model.notification import NotifyError
from amfast.runtime.clock import Clock
from amfast.runtime.slices import STEP_ITEMS, in_steps

LATE_MAX_US: Final = 2 * SPACING_US
"""A flush that begins no later than this counts as on time, so that load does not decide in which flush a notification
is repeated."""
_IN_STEP_US: Final = -500_000, 2_000_000
"""A group is in step with a collision if that came between these times after the end of its own peer wait."""
_NONE: Final[frozenset[int]] = frozenset()


@dataclass(frozen=True, slots=True)
class GroupContext:
    """What the groups of one dispatcher share."""

    clock: Clock
    flush_timers: FlushTimers
    """Starts flushes on time. A first notification waits for these."""
    interval_timers: FlushTimers
    """Starts the flushes that follow at each ``group_interval``, several together."""
    deadlines: FlushTimers
    """Cancels fewer flushes together than the others start, as a cancelled one cannot pause."""
    log: logging.Logger
    cluster_wait_s: Callable[[], float]
    take_collision: Callable[[str], bool]
    """Says once whether a peer has notified the group with this key at the same moment as this node."""
    collided_us: Callable[[], int]
    """Gives the monotonic time of the last collision of any group; 0 if there was none."""
    not_before_us: int
    """No group flushes before this monotonic time."""
    on_empty: Callable[[Group], None]
    render_labels: RenderLabels
    recording: Recording
    on_flushed: Callable[[Group, Flush, Alerts], Awaitable[None]] | None = None
    """Is awaited after each flush that has succeeded, while the group still holds all its alerts."""
    flushing: dict[Group, asyncio.Task[None]] = field(default_factory=dict)
    """The groups with a flush under way, in the order in which these began."""


@dataclass(frozen=True, slots=True)
class GroupRoute:
    """What the groups of one route share."""

    route: Route
    pipeline: FlushPipeline
    places: Places
    details: GroupDetails
    context: GroupContext


@dataclass(slots=True, eq=False)
class _Running:
    """A flush that is under way. It is also the timer of its deadline."""

    task: asyncio.Task[None]
    deadline_us: int
    due_us: int | None = None
    is_late: bool = False

    def tick(self) -> None:
        self.is_late = True
        self.cancel()

    def cancel(self) -> None:
        # A task that is cancelled before its first step would never run its ``finally``.
        asyncio.get_running_loop().call_soon(self.task.cancel)


class Group:
    """A group is built for its first alert, whose start decides when the first flush comes."""

    # There may be tens of thousands of groups. ``__dict__`` is made only when a cached property is first used.
    __slots__ = (
        "__dict__",
        "__weakref__",
        "_began_us",
        "_first_starts_ns",
        "_flush_by_us",
        "_flushes",
        "_has_waited",
        "_is_cut_off",
        "_is_halted",
        "_is_started",
        "_must_repeat",
        "_pending",
        "_phase_us",
        "_running",
        "_shared",
        "_tick_missed",
        "_waits_as_new",
        "ages",
        "due_us",
        "flushed_us",
        "has_failed",
        "members",
        "slot",
    )

    def __init__(self, shared: GroupRoute, values: tuple[str, ...], first_starts_ns: int) -> None:
        options = shared.route.options
        self._shared = shared
        self.members = Members(
            shared.places, options.receiver, shared.details, values, not options.labels_are_templates
        )
        self.slot = 0
        """The group's position in the list of all groups."""
        self.due_us: int | None = None
        """The monotonic time of the next flush, once it is set."""
        self.flushed_us: int | None = None
        """The monotonic time at which the last flush began."""
        self.has_failed = False
        """Whether the last flush that has ended has left something undelivered."""
        self._first_starts_ns = first_starts_ns
        self._phase_us = 0
        """Flushes are due a whole number of intervals after this time. Neither a restart nor a delay changes it, so
        that the nodes of a cluster stay in step."""
        self._began_us = 0
        """When the flush under way began, or the one that was cut off and which it replaces."""
        self._flushes = 0
        self._running: _Running | None = None
        self._pending = _NONE
        """The hashes of resolved alerts that stay in the group because their resolution is pending."""
        self._has_waited = False
        """Whether ``group_wait`` was over under an earlier configuration."""
        self._must_repeat = False
        """Whether the last flush has not succeeded. A reload makes it again at once, as it may mend the cause."""
        self._tick_missed = self._is_started = self._is_halted = self._is_cut_off = False
        self._waits_as_new = False
        """Whether the group has nothing but pending resolutions."""
        self._flush_by_us: int | None = None
        """The earliest time that was given to :meth:`flush_by` since the last flush began."""
        self.ages = NO_AGES
        self._watch_joins()

    @property
    def route(self) -> Route:
        return self._shared.route

    @property
    def values(self) -> tuple[str, ...]:
        """The values of the group labels, as ``Route.group_values`` gives them."""
        return self.members.values

    @property
    def identity(self) -> GroupName:
        """The name by which the group is found again after a reload."""
        return self.route.name, self.values

    @property
    def is_flushing(self) -> bool:
        return self._running is not None

    @cached_property
    def labels(self) -> Labels:
        return self.route.group_labels(self.values)

    @cached_property
    def key(self) -> str:
        """The group's name in the notification log (docs/alertmanager/notify.md, Groups)."""
        return self.route.group_key(self.labels)

    @cached_property
    def id(self) -> str:
        """The id by which clients ask for the group."""
        return id_of(self.identity)

    @cached_property
    def order(self) -> tuple[object, str]:
        """Groups are listed by their labels, and then by their receiver."""
        return labels_order(self.labels), self.members.receiver

    @cached_property
    def info(self) -> GroupInfo:
        """How events name the group."""
        return GroupInfo(self.key, self.labels, self.members.receiver, name=self.identity)

    @cached_property
    def _info_with_route(self) -> GroupInfo:
        return self.info._replace(matchers=self.route.matchers, uuid=self._shared.context.recording.new_id())

    # Starting and stopping

    def succeed(self, old: Group, *, at_once: bool = False) -> None:
        """Before the start: take over the timer of a halted group of the same name, if its route has not changed.

        With ``at_once`` the group flushes now, unless it still waits for its first flush, and then keeps its phase.
        """
        self.ages = old.ages
        if old.route.options != self.route.options or (due_us := old.next_due_us()) is None:
            return
        if self.route.active_time_intervals or self.route.mute_time_intervals:
            self.members.muted_by = old.members.muted_by
        if old._is_cut_off:
            self._began_us = old._began_us
        self._has_waited = old._has_waited or old._flushes > 0
        self.flushed_us = old.flushed_us
        self._pending, self._waits_as_new = old._pending, old._waits_as_new
        self._watch_joins()
        self._phase_us = old._phase_us
        is_same_age = old._shared.pipeline.min_age_ns == self._shared.pipeline.min_age_ns
        if is_same_age and not at_once and len(old.members) == len(self.members):
            # The alerts have asked for flushes when they joined anew. Those would bring notifications forward.
            self._flush_by_us = old._flush_by_us
        if at_once and self._has_waited:
            due_us = min(due_us, self._shared.context.clock.monotonic_us())
        self.due_us = max(due_us, self._shared.context.not_before_us)

    def resume(self, due_us: int) -> None:
        """Before the start: flush at a time that the last process saved, but wait no longer than the route allows."""
        context, options = self._shared.context, self.route.options
        longest_us = max(options.group_wait_ns, options.group_interval_ns) // 1000
        self._phase_us = min(due_us, context.clock.monotonic_us() + longest_us)
        self.due_us = max(self._phase_us, context.not_before_us)

    def start(self, now_ns: int, now_us: int) -> None:
        """Set the timer of the first flush. It is due at once if the first alert has fired for ``group_wait``."""
        context, wait_ns = self._shared.context, self.route.options.group_wait_ns
        due_us = self.due_us
        if due_us is None:
            self._phase_us = now_us if self._first_starts_ns + wait_ns < now_ns else now_us + wait_ns // 1000
            due_us = max(self._phase_us, context.not_before_us)
        if self._flush_by_us is not None:
            due_us = min(due_us, self._flush_by_us)
        self._is_started = True
        context.flush_timers.put(due_us, self)

    def next_due_us(self) -> int | None:
        """When a successor has to flush. A flush that is under way, was cut off or has failed is made again."""
        if self.due_us is None or not (self._must_repeat or self._is_cut_off or self._tick_missed):
            return self.due_us
        return self.due_us - self._interval_us

    def saved_due_us(self) -> int | None:
        """What the next process resumes: the last regular time that is not later than :meth:`next_due_us`.

        That one time gives it the phase, and a flush out of turn is made earlier rather than lost.
        """
        due_us = self.next_due_us()
        return None if due_us is None else self.due_after(due_us) - self._interval_us

    def halt(self, *, is_reload: bool = False) -> None:
        """Begin no more flushes.

        At a reload, a flush that still waits for the peers is cut off, as it has notified nobody yet.
        """
        self._is_halted = True
        if self._running is None:
            return
        context = self._shared.context
        wait_us = int(context.cluster_wait_s() * (1 + STAGGER) * 1e6)
        if self._running.is_late or (is_reload and context.clock.monotonic_us() < self._began_us + wait_us):
            self.cut_off()

    def cut_off(self) -> None:
        """Cancel the flush that is under way, so that a successor makes it again."""
        if self._running is not None and not self._is_cut_off:
            self._is_cut_off = True
            self._running.cancel()

    async def let_go(self) -> None:
        """Release all alerts."""
        self.members.on_join = None
        while not self.members.close(STEP_ITEMS):
            await self._shared.context.clock.pause()

    # The timer

    @property
    def _interval_us(self) -> int:
        return self._shared.route.options.group_interval_ns // 1000

    def due_after(self, time_us: int) -> int:
        """The first regular time of a flush after a monotonic time."""
        interval_us = self._interval_us
        return time_us + interval_us - (time_us - self._phase_us) % interval_us

    def postponement_s(self, has_collided: Callable[[str], bool]) -> float:
        """By how much the next flush is put off, because a peer has notified at the same moment as this node.

        Nodes that are out of step by the difference of their peer waits would otherwise collide again each time. The
        groups that are in step with the one that has collided move with it.
        """
        context = self._shared.context
        if has_collided(self.key) or self._is_in_step(context.collided_us()):
            return context.cluster_wait_s() if self._flushes else 0.0
        return 0.0

    def _is_in_step(self, collided_us: int) -> bool:
        """Whether this group would have notified at that time too, within the last interval."""
        context = self._shared.context
        if (
            not collided_us
            or self.due_us is None
            or context.clock.monotonic_us() - collided_us > self._interval_us
        ):
            return False
        apart_us = (collided_us - self.due_us - int(context.cluster_wait_s() * 1e6)) % self._interval_us
        return apart_us < _IN_STEP_US[1] or apart_us - self._interval_us > _IN_STEP_US[0]

    def tick(self) -> None:
        """Begin a flush, and set the timer of the next."""
        if self._is_halted or self.due_us is None:
            return
        context, due_us = self._shared.context, self.due_us
        now_us = context.clock.monotonic_us()
        # No deadline comes before the next tick, so only a flush that is still under way now needs a timer for it.
        if self._running is not None and self._running.due_us is None:
            context.deadlines.put(self._running.deadline_us, self._running)
        if postponement_s := self.postponement_s(context.take_collision):
            self._phase_us = now_us + int(postponement_s * 1e6)
            context.flush_timers.put(self._phase_us, self)
            return
        context.interval_timers.put(self.due_after(max(now_us, due_us)), self)
        if self._running is None:
            self._begin_flush(now_us, due_us)
        else:
            self._tick_missed = True

    def flush_by(self, time_us: int) -> None:
        """See :class:`amfast.dispatch.flush.FlushedGroup`."""
        time_us = max(time_us, self._shared.context.not_before_us)
        self._flush_by_us = time_us if self._flush_by_us is None else min(self._flush_by_us, time_us)
        if self._is_started and self.due_us is not None and time_us < self.due_us and not self._is_halted:
            self._shared.context.flush_timers.put(time_us, self)

    def extend(self, deadline_us: int) -> bool:
        """See :class:`amfast.dispatch.flush.FlushedGroup`."""
        running = self._running
        if running is None or running.is_late or self._is_halted:
            return False
        if deadline_us > running.deadline_us:
            running.deadline_us = deadline_us
            if running.due_us is not None:
                self._shared.context.deadlines.put(deadline_us, running)
        return True

    def skip_until(self, time_us: int) -> None:
        """Flush next at the first regular time from a monotonic time on. Replay uses this to skip idle flushes."""
        if self.due_us is not None:
            due_us = self.due_after(time_us - 1)
            self._shared.context.flush_timers.put(min(due_us, self._flush_by_us or due_us), self)

    def _watch_joins(self) -> None:
        """Have a call for each alert that joins, but only while that matters: there may be very many."""
        self.members.on_join = (
            self._on_join if self._waits_as_new or self._shared.pipeline.min_age_ns else None
        )

    def _on_join(self) -> None:
        if self._waits_as_new:
            self._wait_as_new()
        if min_age_ns := self._shared.pipeline.min_age_ns:
            self._flush_when_old_enough(min_age_ns)

    def _flush_when_old_enough(self, min_age_ns: int) -> None:
        """Flush when the alert that has joined reaches ``min_age``, as no flush may see it before."""
        clock, alert = self._shared.context.clock, self.members.latest()
        now_ns = clock.now_ns()
        # A resolved alert may fire again at once, and does not join a second time then.
        wait_ns = min_age_ns + (min(alert.starts_at_ns - now_ns, 0) if alert.ends_at_ns > now_ns else 0)
        if wait_ns < 0:  # More of them may follow.
            wait_ns = min(self.route.options.group_wait_ns, spacing_ns(min_age_ns))
        self.flush_by(clock.monotonic_us() + wait_ns // 1000 + MARGIN_US)

    def _wait_as_new(self) -> None:
        """Give ``group_wait`` to an alert that joins a group which has nothing but pending resolutions."""
        self._waits_as_new = False
        self._watch_joins()
        if self.due_us is not None and not self.is_flushing and not self._is_halted:
            context = self._shared.context
            self._phase_us = context.clock.monotonic_us() + self.route.options.group_wait_ns // 1000
            context.flush_timers.put(self._phase_us, self)

    # The flush

    def _begin_flush(self, now_us: int, due_us: int) -> None:
        context = self._shared.context
        self._flushes += 1
        self._must_repeat = True
        self._flush_by_us = None
        self.flushed_us = now_us
        self._began_us = self._began_us or now_us
        deadline_us = now_us + self.route.options.flush_limit_us + int(context.cluster_wait_s() * 1e6)
        task = asyncio.get_running_loop().create_task(self._run_flush(due_us, deadline_us))
        self._running = _Running(task, deadline_us)
        context.flushing[self] = task

    async def flush(self, due_us: int, deadline_us: int) -> None:
        """Take the alerts through the receiver's pipeline, and forget those whose resolution was notified."""
        context = self._shared.context
        await context.clock.pause()
        late_us = context.clock.monotonic_us() - due_us
        now_ns = context.clock.now_ns() - (late_us * 1000 if 0 < late_us <= LATE_MAX_US else 0)
        if context.log.isEnabledFor(logging.DEBUG):
            self._log(logging.DEBUG, "Flushing", alerts=len(self.members))
        flush, snapshot = await self._prepare(now_ns, deadline_us)
        alerts = snapshot.alerts()
        pending = await self._shared.pipeline(flush, alerts)
        if context.on_flushed is not None:
            await context.on_flushed(self, flush, alerts)
        self._forget_resolved(flush, snapshot, pending)

    async def renew(self, flush: Flush, _alerts: Alerts) -> tuple[Flush, Alerts]:
        """See :class:`amfast.dispatch.flush.FlushedGroup`."""
        flush, snapshot = await self._prepare(self._shared.context.clock.now_ns(), flush.deadline_us)
        return flush, snapshot.alerts()

    def mark_muted(self, intervals: tuple[str, ...]) -> None:
        """See :class:`amfast.dispatch.flush.FlushedGroup`."""
        self.members.muted_by = intervals
        if intervals and (keep := self._shared.context.recording.keep) is not None:
            keep(GroupMuted(self.info, intervals))

    def flush_at(
        self, now_ns: int, deadline_us: int, group: FlushedGroup, info: GroupInfo | None = None
    ) -> Flush:
        """A flush of this group at a wall time. It changes ``group``, and is recorded if there is an ``info``."""
        route = self._shared.route
        return Flush(
            group,
            self.members.receiver,
            self.key,
            self.labels,
            route.options.repeat_interval_ns,
            now_ns,
            deadline_us,
            self._began_us,
            self.due_us,
            route.options.labels,
            route.active_time_intervals,
            route.mute_time_intervals,
            self._flushes,
            info,
        )

    async def _prepare(self, now_ns: int, deadline_us: int) -> tuple[Flush, Snapshot]:
        """Take the snapshot of the alerts, and render the route labels over them."""
        context, has_receivers = self._shared.context, self._shared.pipeline.has_receivers
        recording = context.recording
        info = self._info_with_route if recording.record else self.info if recording.keep else None
        with_texts = has_receivers or recording.record is not None
        snapshot = await in_steps(
            take_snapshot(self.members, now_ns, with_texts=with_texts), context.clock.pause
        )
        flush = self.flush_at(now_ns, deadline_us, self, info)
        if has_receivers and self.route.options.labels_are_templates:
            labels, errors = await in_steps(
                context.render_labels(flush, snapshot.alerts()), context.clock.pause
            )
            flush = flush._replace(route_labels=labels)
            for error in errors:
                self._log(logging.ERROR, "A route label is left out", err=error)
        return flush, snapshot

    def _forget_resolved(self, flush: Flush, snapshot: Snapshot, pending: frozenset[int]) -> None:
        """Remove the resolved alerts, unless they were posted again meanwhile or their resolution is pending."""
        record = self._shared.context.recording.record if flush.group_info and snapshot.has_texts else None
        if pending or record is not None:
            resolved = snapshot.alerts().only_resolved()
            if record is not None:
                for alert, its_hash in zip(resolved, resolved.hashes, strict=True):
                    if its_hash not in self._pending:
                        record(AlertResolved(alert, self.info))
            pending = pending.intersection(resolved.hashes)
        self._pending = pending or _NONE
        self._must_repeat = False
        snapshot.forget_resolved(pending)
        if pending and len(pending) == len(self.members):
            self._waits_as_new = True
            self._watch_joins()

    async def _run_flush(self, due_us: int, deadline_us: int) -> None:
        """Flush, log what goes wrong, and go on with the next flush or end the group."""
        context, running = self._shared.context, self._running
        assert running is not None  # noqa: S101 - it is set before the task begins
        try:
            await self.flush(due_us, deadline_us)
        except NotifyError as error:
            error.with_traceback(
                None
            )  # The delivery has logged it, and the traceback refers to the error itself.
        except asyncio.CancelledError:
            if self._is_cut_off or (running.task.cancelling() and not running.is_late):
                raise
            limit_s = (running.deadline_us - (self.flushed_us or 0)) / 1e6
            late = f"the flush did not end within {limit_s:g} s"
            self._log_failure(late if running.is_late else "CancelledError: from within")
        except Exception as defect:  # noqa: BLE001 - a defect must not end the group
            self._log_failure(f"{type(defect).__name__}: {defect}")
        finally:
            self._running = running.due_us = None
            del (
                context.flushing[self],
                running,
            )  # A cancelled task keeps this frame, which must not refer to it.
        self._began_us = 0
        self.has_failed = self._must_repeat
        if self._is_halted:
            return
        if not self.members:
            self.due_us = self.members.on_join = None
            self.members.close()
            context.on_empty(self)
        elif self._tick_missed:
            self._tick_missed = False
            now_us = context.clock.monotonic_us()
            self._begin_flush(now_us, now_us)

    def _log_failure(self, why: str) -> None:
        self._log(logging.ERROR, "Flush failed, trying again at the next interval", err=why)

    def _log(self, level: int, text: str, **more: object) -> None:
        attrs = {"aggrGroup": self.key, "receiver": self.members.receiver, **more}
        self._shared.context.log.log(level, text, extra={"attrs": attrs}, stacklevel=2)
