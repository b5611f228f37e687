"""An aggregation group: the alerts of one route that share their group labels, flushed together by a timer.

This file runs the flushes. ``group_schedule.py`` decides on the extra ones, and the package's docstring follows a
group through its life. Alertmanager's groups are in docs/development/alertmanager/notify.md, Groups.
"""

import asyncio
import logging
from collections.abc import Callable
from copy import replace
from dataclasses import dataclass, field
from typing import Any, ClassVar, Final
from weakref import WeakKeyDictionary

import msgspec
from msgspec import Struct

from amfast._ext.alerts.group_labels import any_labels
from amfast._ext.alerts.grouping import GroupRows, Places
from amfast._ext.alerts.snapshot import Snapshot
from amfast.dispatch.flaps import NO_FLAPS
from amfast.dispatch.flush import (
    MARGIN_US,
    NO_STATE,
    Consumer,
    Flush,
    FlushCounts,
    FlushedGroup,
    RenderLabels,
)
from amfast.dispatch.flush_timers import SPACING_US
from amfast.dispatch.group_details import GroupDetails
from amfast.dispatch.group_schedule import (
    NO_HASHES,
    NOTHING_CARRIED,
    Awaited,
    Carried,
    GroupSchedule,
    ScheduleRoute,
)
from amfast.dispatch.route import Route
from amfast.dispatch.snapshots import RouteSnapshots
from amfast.events import AlertResolved, GroupInfo, GroupMuted, Recording
from amfast.memory.flush_gate import FlushGate
from amfast.model.flush_alerts import Alerts
from amfast.model.group_name import GroupName, id_of
from amfast.model.labels import Labels, labels_order
from amfast.model.mutes_found import NO_MUTES
from amfast.model.unannounced import GroupWaits
from amfast.runtime.arrivals import Arrivals
from amfast.runtime.clock import wall_ns
from amfast.runtime.slices import STEP_ITEMS, in_steps

LATE_MAX_US: Final = 2 * SPACING_US
"""A flush that begins no later than this counts as on time, so that load does not decide in which flush a notification
is repeated."""


class GroupContext(Struct, frozen=True):
    """What the groups of one dispatcher share."""

    log: logging.Logger
    on_empty: Callable[[Group], None]
    render_labels: RenderLabels
    recording: Recording
    arrivals: Arrivals
    counts: FlushCounts = msgspec.field(default_factory=FlushCounts)
    on_concluded: Callable[[Group, Flush], None] | None = None
    gate: FlushGate | None = None
    """Limits concurrent flushes under memory pressure."""
    busy: dict[Group, Snapshot | None] = msgspec.field(default_factory=dict)
    """The groups for which :attr:`Group.is_flushing` is true. A group's next snapshot may share its latest one."""
    overdue: set[Group] = msgspec.field(default_factory=set)
    """The groups whose timer has fired while a flush or its peer wait was still running."""


@dataclass(frozen=True, slots=True)
class GroupRoute(ScheduleRoute):
    """What the groups of one route share."""

    places: Places
    details: GroupDetails
    context: GroupContext
    recorded_infos: WeakKeyDictionary[Group, GroupInfo] = field(default_factory=WeakKeyDictionary)
    """How the event recorder names each group. Without a recorder, groups need no memory for that."""
    snapshots: RouteSnapshots = field(default_factory=RouteSnapshots)


class Group(GroupSchedule):
    """A group is built for its first alert, whose start decides when the first flush comes."""

    # There may be tens of thousands of groups. Their names are made at first use, and kept in slots too.
    __slots__ = (
        "__weakref__",
        "_first_starts_ns",
        "_flushes",
        "_id",
        "_info",
        "_started_us",
        "_task",
        "consumers",
        "inhibited",
        "silenced",
        "slot",
        "stage_state",
    )
    _shared: GroupRoute
    _flush_class: ClassVar[type[Flush]] = Flush

    def __init__(self, shared: GroupRoute, values: tuple[str, ...], first_starts_ns: int) -> None:
        options = shared.route.options
        rows = GroupRows(
            shared.places, options.receiver, shared.details, values, not options.labels_are_templates
        )
        super().__init__(shared, rows)
        self.slot = 0
        """The group's position in the list of all groups."""
        self.consumers: tuple[Consumer, ...] = ()
        self.stage_state = NO_STATE
        self.inhibited = self.silenced = NO_MUTES
        self._first_starts_ns: int | None = first_starts_ns
        """The start of the first alert; None once the group has started."""
        self._flushes = 0
        self._started_us: int | None = None
        """When the group began, if it has skipped ``group_wait``. Otherwise its first flush tells."""
        self._task: asyncio.Task[None] | None = None
        """The task of a flush that has not handed its alerts over yet."""
        self._id = ""
        self._info: GroupInfo | None = None

    @property
    def identity(self) -> GroupName:
        """The name by which the group is found again after a reload."""
        return self.route.name, self.values

    @property
    def is_flushing(self) -> bool:
        """Whether a flush is running, or a consumer is working on its alerts."""
        return self in self._shared.context.busy

    @property
    def is_delivering(self) -> bool:
        return self.is_flushing and not self._is_preparing

    @property
    def _is_preparing(self) -> bool:
        return self._task is not None or any(consumer.is_in_peer_wait for consumer in self.consumers)

    @property
    def has_failed(self) -> bool:
        """Whether a notification waits for the next flush."""
        return any(consumer.has_failed for consumer in self.consumers)

    @property
    def has_flushed(self) -> bool:
        return self._flushes > 0

    @property
    def only_for(self) -> frozenset[int]:
        """See :attr:`amfast.dispatch.flush.Flush.only_for`, of the latest flush."""
        return self._carried.only_for

    @property
    def id(self) -> str:
        """The id by which clients ask for the group."""
        self._id = self._id or id_of(self.identity)
        return self._id

    @property
    def order(self) -> tuple[object, ...]:
        """Groups are listed by their labels, and then by their receiver."""
        return *labels_order(self._labels or self.route.group_labels(self.values)), self.rows.receiver

    @property
    def info(self) -> GroupInfo:
        """How events name the group."""
        self._info = self._info or GroupInfo(self.key, self.labels, self.rows.receiver, name=self.identity)
        return self._info

    def _recorded_info(self) -> GroupInfo | None:
        recording, recorded = self._shared.context.recording, self._shared.recorded_infos
        if recording.to_recorder is None:
            return (self._info or self.info) if recording.to_history else None
        if self not in recorded:
            recorded[self] = self.info._replace(matchers=self.route.matchers, uuid=recording.new_id())
        return recorded[self]

    def origin(self) -> tuple[Route, Labels]:
        """See :data:`amfast.dispatch.flush_timers.Origin`."""
        return self._shared.route, any_labels(self.rows)

    # Starting and stopping

    def succeed(self, old: Group, *, flush_now: bool = False) -> None:
        """Before the start: take over the timer of a halted group of the same name, if its route has not changed.

        With ``flush_now`` the group flushes now, unless it still waits for its first flush.
        """
        self.stage_state = old.stage_state
        if old._carried.flaps is not NO_FLAPS:
            self._carried = Carried(flaps=old._carried.flaps)
        if old.route.options != self.route.options or (due_us := old.next_due_us()) is None:
            return
        if self.route.active_time_intervals or self.route.mute_time_intervals:
            self.rows.muted_by = old.rows.muted_by
        self._carried, self.flushed_us, self._started_us = old._carried, old.flushed_us, old._started_us
        self.rows.has_flushed, self.rows.awaits_post = old.rows.has_flushed, old.rows.awaits_post
        self._await(Awaited.NONE if old._awaited is Awaited.EXTRA_FLUSH else old._awaited)
        if flush_now and not old.is_in_group_wait():
            due_us = min(due_us, self._shared.clock.monotonic_us())
        # The alerts have asked for flushes when they joined anew. Those would bring notifications forward.
        is_same_receiver = old._shared.pipeline.recorded_settings == self._shared.pipeline.recorded_settings
        self.timer.succeed(old.timer, due_us, keeps_asked=is_same_receiver and not flush_now)

    def resume(self, due_us: int) -> None:
        """Before the start: flush at a time that the last process saved, but wait no longer than the route allows.

        The first alert that then joins the group waits only for ``group_wait``: see ``Awaited.ANY``.
        """
        clock, interval_us = self._shared.clock, self._shared.timing.interval_us
        flushed_ns = clock.now_ns() + (due_us - interval_us - clock.monotonic_us()) * 1000
        if not self.has_firing(flushed_ns):
            # Nothing has fired at the last flush of the last process, or since.
            self._await(Awaited.NEW_LIFE)
        elif not self.has_own_timers:
            self._await(Awaited.ANY)
        if self._shared.pipeline.wants_flush_at_start(self.key):
            due_us -= interval_us
        longest_us = max(self.group_wait_ns() // 1000, interval_us)
        self.timer.set_phase(min(due_us, clock.monotonic_us() + longest_us))

    def start(self, now_ns: int, now_us: int) -> None:
        """Set the timer of the first flush. It is due at once if the first alert has fired for ``group_wait``."""
        starts_ns, self._first_starts_ns = self._first_starts_ns, None
        if starts_ns is None or self.is_halted:
            return
        if self.due_us is None:
            wait_ns = self.group_wait_ns()
            if starts_ns + wait_ns < now_ns:
                self._started_us = now_us
                self.timer.set_phase(now_us)
            else:
                self.timer.set_phase(now_us + wait_ns // 1000, now_us - (now_ns - starts_ns) // 1000)
        self.timer.start(self)
        if self._shared.ended and (flaps := self._shared.ended.pop(self.key, None)) is not None:
            self._carried = replace(self._carried, flaps=flaps)
            self._await(self._awaited)

    def is_in_group_wait(self) -> bool:
        """Whether the group waits for its first flush. After a restart, only its timer and its alerts can tell."""
        clock = self._shared.clock
        wait_ns = self.group_wait_ns()
        if self.flushed_us is not None or (self.due_us or 0) > clock.monotonic_us() + wait_ns // 1000:
            return False
        waited_since_ns = clock.now_ns() - wait_ns
        return all(alert.starts_at_ns > waited_since_ns for alert in self.rows.stored())

    def next_due_us(self) -> int | None:
        """When a successor has to flush. A flush that waits, or has left something undelivered, is made again."""
        gate, overdue = self._shared.context.gate, self._shared.context.overdue
        is_unfinished = self._task or self.consumers or self in overdue or self._carried.is_interrupted
        if self.due_us is None or not (is_unfinished or (gate is not None and gate.is_waiting(self))):
            return self.due_us
        return self.due_us - self._shared.timing.interval_us

    def saved_due_us(self) -> int | None:
        """What the next process resumes: the last regular time that is not later than :meth:`next_due_us`.

        That one time gives it the phase, and an extra flush is made earlier rather than lost.
        """
        due_us = self.next_due_us()
        if due_us is None:
            return None
        return self.timer.due_after(due_us) - self._shared.timing.interval_us

    def halt(self) -> asyncio.Task[None] | None:
        """Begin no more flushes, and suspend the consumers. Returns the task of a flush that had to be cancelled."""
        if self.is_halted:
            return None
        self.is_halted = True
        self.timer.stop()
        were_waiting = [consumer.suspend() for consumer in self.consumers]
        if self._task is not None or any(were_waiting):
            self._carried = replace(self._carried, is_interrupted=True)
        if self._task is not None:
            self._task.cancel()
        return self._task

    def forget_names(self) -> None:
        """Drop the names that are made again on demand. At a reload, the new groups then reuse their memory."""
        self._key = self._id = ""
        self._labels = self._info = None

    async def let_go(self) -> None:
        """Release all alerts, and the consumers, which refer back to the group."""
        self.rows.on_alert, self.consumers = None, ()
        self.on_consumer_change()
        while not self.rows.close(STEP_ITEMS):
            await self._shared.clock.pause()

    # The flush

    def on_due(self, due_us: int) -> None:
        """Begin a flush, unless the last one or its peer wait is still running, or memory is short."""
        context = self._shared.context
        if (self._task or self.consumers) and self._is_preparing:
            context.overdue.add(self)
        elif context.gate is None or context.gate.is_open or context.gate.lets_begin(self, due_us):
            context.busy.setdefault(self, None)
            # Most flushes never wait, so they have ended when the eager task's constructor returns.
            task = asyncio.Task(self._flush(due_us), loop=asyncio.get_running_loop(), eager_start=True)
            if task.done():
                context.counts.short += 1
            else:
                context.counts.long += 1
                self._task = task

    async def _flush(self, due_us: int) -> None:
        """Take a snapshot of the alerts, and hand it to the pipeline."""
        shared, timer, carried = self._shared, self.timer, self._carried
        now_us, now_ns = shared.clock.monotonic_us(), shared.clock.now_ns()
        self._flushes += 1
        previous_us, only_for = self.flushed_us, NO_HASHES
        if self._awaited is not Awaited.NONE:
            only_for = self._end_awaiting(due_us, is_first=self._flushes == 1)
        is_extra = timer.is_extra(due_us)
        is_standby = self.rows.awaits_post and self._is_standby(due_us, now_ns)
        timer.begin_flush(due_us)
        self.rows.has_flushed = True
        shared.context.overdue.discard(self)
        self.flushed_us = began_us = previous_us if previous_us and carried.is_interrupted else now_us
        if carried is not NOTHING_CARRIED:
            self._carried = Carried(carried.retained, carried.lingering, only_for, only_for, carried.flaps)
        limit_us = shared.route.options.flush_limit_us + int(shared.timing.timing.cluster_wait_s() * 1e6)
        if 0 < now_us - due_us <= LATE_MAX_US:
            now_ns -= (now_us - due_us) * 1000
        try:
            snapshot = await self._take_snapshot()
            alerts = snapshot.alerts()
            flush = self.flush_at(
                now_ns,
                alerts,
                self,
                now_us + limit_us,
                began_us,
                self._flushes,
                self._recorded_info(),
                snapshot,
                previous_us,
                is_extra,
                only_for,
                is_standby,
                frozenset(carried.lingering) if carried.lingering else NO_HASHES,
            )
            if shared.context.log.isEnabledFor(logging.DEBUG):
                self._log(logging.DEBUG, "Flushing", alerts=len(alerts))
            if shared.pipeline.has_receivers:
                if alerts.resolved or carried.lingering:
                    self._carried = replace(self._carried, lingering=alerts.resolved)
                self._watch_alerts(flush, alerts)
                if shared.route.options.labels_are_templates:
                    flush = await self._with_route_labels(flush)
            await shared.pipeline(flush)
        except (Exception, asyncio.CancelledError) as defect:  # A defect must not end the group.
            if (task := asyncio.current_task()) is not None and task.cancelling():
                raise
            why = f"{type(defect).__name__}: {defect}"
            self._log(logging.ERROR, "Flush failed, trying again at the next interval", err=why)
        finally:
            self._task = None
            self.on_consumer_change()

    def _is_standby(self, due_us: int, now_ns: int) -> bool:
        if self.timer.has_common_phase or self.timer.was_asked_for(due_us):
            return False
        firing = (alert for alert in self.rows.stored() if alert.ends_at_ns > now_ns)
        return all(map(self._shared.is_shared_copy, firing))

    async def _take_snapshot(self) -> Snapshot:
        shared = self._shared
        with_texts = shared.pipeline.has_receivers or shared.context.recording.to_recorder is not None
        arrivals, busy = shared.context.arrivals, shared.context.busy
        snapshot = await shared.snapshots.take(
            self.rows, arrivals, shared.clock, busy.get(self), with_texts=with_texts
        )
        if self in busy:
            busy[self] = snapshot
        return snapshot

    def flush_at(
        self,
        now_ns: int,
        alerts: Alerts,
        group: FlushedGroup,
        deadline_us: int = 0,
        began_us: int = 0,
        *further: Any,  # noqa: ANN401 - they are passed by position, as keywords take twice as long
    ) -> Flush:
        """A flush of some alerts, which changes ``group``. Its ``further`` fields begin with ``number``."""
        route = self._shared.route
        return self._flush_class(
            group,
            alerts,
            self.rows.receiver,
            self._key or self.key,
            self._labels or self.labels,
            route.options.repeat_interval_ns,
            now_ns,
            deadline_us,
            began_us,
            self.timer.due_us,
            route.options.labels,
            route.active_time_intervals,
            route.mute_time_intervals,
            self._shared.timing.interval_us,
            route.options.group_wait_ns,
            route.all_hours,
            route.aggregation,
            *further,
        )

    async def _with_route_labels(self, flush: Flush) -> Flush:
        rendering = self._shared.context.render_labels(flush)
        labels, errors = await in_steps(rendering, self._shared.clock.pause)
        for error in errors:
            self._log(logging.ERROR, "A route label is left out", err=error)
        return replace(flush, route_labels=labels)

    # What the pipeline asks: see :class:`amfast.dispatch.flush.FlushedGroup`

    async def renew(self, flush: Flush) -> Flush:
        now_ns = self._shared.clock.now_ns()
        snapshot = await self._take_snapshot()
        alerts = snapshot.alerts()
        if (
            alerts.has_texts
            and alerts.resolved
            and not frozenset(alerts.resolved).isdisjoint(flush.alerts.firing)
        ):
            self._on_early_end(flush.alerts.firing, is_firing=bool(alerts.firing))
        renewed = replace(
            self.flush_at(now_ns, alerts, self, flush.deadline_us, flush.began_us, flush.number),
            group_info=self._recorded_info(),
            snapshot=snapshot,
            previous_us=flush.previous_us,
            lingering=flush.lingering,
            first_now_ns=flush.first_now_ns or flush.now_ns,
        )
        is_rendered = self._shared.pipeline.has_receivers and self.route.options.labels_are_templates
        return await self._with_route_labels(renewed) if is_rendered else renewed

    def mark_muted(self, intervals: tuple[str, ...], alerts: Alerts) -> None:
        self.rows.muted_by = intervals
        if intervals and (to_history := self._shared.context.recording.to_history) is not None:
            if alerts.has_texts:
                starts_ns = alerts.starts_ns(0, len(alerts))
                to_history(GroupMuted(self.info, intervals, alerts.hashes, starts_ns, alerts.resolved))
            else:
                to_history(GroupMuted(self.info, intervals, (), ()))

    def waits(self, flush: Flush) -> GroupWaits:
        clock, options = self._shared.clock, self.route.options
        zero_ns = wall_ns(clock, 0)  # Monotonic time was 0 at this wall time.
        flushed_ns = None if flush.previous_us is None else zero_ns + flush.previous_us * 1000
        started_ns = 0 if self._started_us is None else zero_ns + self._started_us * 1000
        timers_ns = self.group_wait_ns(), options.group_interval_ns, options.repeat_interval_ns
        return GroupWaits(flushed_ns, *timers_ns, started_ns=started_ns)

    def conclude(self, flush: Flush, retained: frozenset[int]) -> None:
        context, carried = self._shared.context, self._carried
        if self.has_own_timers and (
            check_us := self.next_check_us(self._shared.clock.monotonic_us() + MARGIN_US, self.stage_state)
        ):
            self.flush_by(check_us)
        if context.on_concluded is not None:
            context.on_concluded(self, flush)
        if (snapshot := flush.snapshot) is None:
            return
        if flush.group_info and snapshot.has_texts and (to_recorder := context.recording.to_recorder):
            resolved = snapshot.alerts().only_resolved()
            for alert, resolved_hash in zip(resolved, resolved.hashes, strict=True):
                if resolved_hash not in carried.retained:
                    to_recorder(AlertResolved(alert, self.info))
        if retained or carried is not NOTHING_CARRIED:
            lingering = () if flush.number == self._flushes else carried.lingering
            carried = replace(carried, retained=retained or NO_HASHES, lingering=lingering)
            self._carried = NOTHING_CARRIED if carried == NOTHING_CARRIED else carried
        snapshot.forget_resolved(retained)

    def on_consumer_change(self) -> None:
        """End the group if it is empty, or else begin the flush that is overdue."""
        context = self._shared.context
        if self._task is not None:
            return
        if not self.consumers or all(consumer.has_failed for consumer in self.consumers):
            context.busy.pop(self, None)
            if context.gate is not None and self in context.gate.passed:
                context.gate.release(self)
        if self.is_halted:
            return
        if not self.rows and not self.consumers:
            self._end()
        elif self in context.overdue and not self._is_preparing:
            self.timer.catch_up()

    def _end(self) -> None:
        self.is_halted = True
        self.timer.stop()
        self.timer.due_us = self.rows.on_alert = None
        self.rows.close()
        self._shared.context.overdue.discard(self)
        if self._carried.flaps is not NO_FLAPS:
            self._shared.ended.keep(self.key, self._carried.flaps, self._shared.clock.now_ns())
        self._shared.context.on_empty(self)

    def _log(self, level: int, text: str, **fields: object) -> None:
        attrs = {"aggrGroup": self.key, "receiver": self.rows.receiver, **fields}
        self._shared.context.log.log(level, text, extra={"attrs": attrs}, stacklevel=2)
