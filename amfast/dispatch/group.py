"""An aggregation group: the alerts of one route that share their group labels, flushed together by a timer.

This file runs the flushes. ``group_schedule.py`` decides on the extra ones, and the package's docstring follows a
group through its life. Alertmanager's groups are in docs/development/alertmanager/notify.md, Groups.
"""

import asyncio
import logging
from collections.abc import Awaitable, Callable
from copy import replace
from dataclasses import dataclass, field
from functools import partial
from typing import Final
from weakref import WeakKeyDictionary

import msgspec
from msgspec import Struct

from amfast._ext.alerts.group_labels import any_labels
from amfast._ext.alerts.grouping import GroupRows, Places
from amfast._ext.alerts.snapshot import Snapshot, SnapshotAlerts
from amfast._ext.alerts.table import StoredAlert
from amfast.dispatch.blips import NO_BLIPS, EndedGroups
from amfast.dispatch.flush import (
    ALL_REPORTED_US,
    MARGIN_US,
    NO_ESCALATION,
    STAGGER,
    FinishFlush,
    Flush,
    FlushedGroup,
    FlushPipeline,
    Outcome,
    PagerTimers,
    RenderLabels,
    Staged,
    Unusual,
)
from amfast.dispatch.flush_timers import SPACING_US, FlushTimers
from amfast.dispatch.group_details import GroupDetails
from amfast.dispatch.group_schedule import GroupSchedule
from amfast.dispatch.group_state import (
    BEFORE_DELIVERING,
    NO_HASHES,
    STOPPED,
    USUAL_GROUP,
    Awaited,
    GroupState,
    PeerWait,
    Resumption,
    RunningFlush,
)
from amfast.dispatch.group_timer import GroupTiming, RouteTiming
from amfast.dispatch.route import Route
from amfast.dispatch.snapshots import RouteSnapshots, snapshot_at_once
from amfast.events import AlertResolved, GroupInfo, GroupMuted, Recording
from amfast.memory.flush_gate import FlushGate
from amfast.model.flush_alerts import Alerts
from amfast.model.group_name import GroupName, id_of
from amfast.model.labels import Labels, labels_order
from amfast.model.mutes_found import NO_MUTES
from amfast.model.notification import NotifyError
from amfast.model.unannounced import GroupWaits
from amfast.runtime.arrivals import Arrivals
from amfast.runtime.clock import Clock
from amfast.runtime.slices import STEP_ITEMS, in_steps
from amfast.runtime.tasks import attempt

LATE_MAX_US: Final = 2 * SPACING_US
"""A flush that begins no later than this counts as on time, so that load does not decide in which flush a notification
is repeated."""


class GroupContext(Struct, frozen=True):
    """What the groups of one dispatcher share."""

    clock: Clock
    timing: GroupTiming
    deadlines: FlushTimers
    """Cancels fewer flushes together than the timers start, as a cancelled one cannot pause."""
    turns: FlushTimers
    """Ends the peer waits. Among the timers that start flushes, each would wait for a storm of the other."""
    resumptions: FlushTimers
    """Gives tasks to the flushes that were woken in line, as all are when an outage ends."""
    log: logging.Logger
    on_empty: Callable[[Group], None]
    render_labels: RenderLabels
    recording: Recording
    arrivals: Arrivals
    on_flushed: Callable[[Group, Flush, Alerts], Awaitable[None]] | None = None
    """Is awaited after each flush that has succeeded, while the group still holds all its alerts."""
    pager_of: Callable[[Route, Labels], PagerTimers | None] = lambda _route, _labels: None
    """Gives :attr:`Group.pager` as it would be with another first alert; None if routing that takes too long."""
    is_shared_copy: Callable[[StoredAlert], bool] = lambda _alert: False
    """Says whether the node has an alert only because it shares alerts."""
    gate: FlushGate | None = None
    """Has flushes wait for each other while memory is short."""
    flushing: dict[RunningFlush, Group] = msgspec.field(default_factory=dict)
    """The flushes that have a task or wait in line, in the order in which they got their first task."""
    last_flush_ended: asyncio.Event = msgspec.field(default_factory=asyncio.Event)
    """This is set when the flush of a halted group leaves ``flushing`` empty."""
    peer_waits: dict[Group, PeerWait] = msgspec.field(default_factory=dict)
    """The groups whose flush waits for the peers without a task."""


@dataclass(frozen=True, slots=True)
class GroupRoute:
    """What the groups of one route share."""

    route: Route
    pipeline: FlushPipeline
    places: Places
    details: GroupDetails
    context: GroupContext
    interval_us: int
    has_short_way: bool = False
    ended: EndedGroups = field(default_factory=EndedGroups)
    timing: RouteTiming = field(init=False)
    recorded_infos: WeakKeyDictionary[Group, GroupInfo] = field(default_factory=WeakKeyDictionary)
    """How the event recorder names each group. Without it, they need no room for that."""
    snapshots: RouteSnapshots = field(default_factory=RouteSnapshots)

    def __post_init__(self) -> None:
        object.__setattr__(self, "timing", RouteTiming(self.context.timing, self.interval_us))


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
        "has_failed",
        "inhibited",
        "silenced",
        "slot",
    )

    _shared: GroupRoute

    def __init__(
        self, shared: GroupRoute, values: tuple[str, ...], first_starts_ns: int, pager: PagerTimers
    ) -> None:
        options = shared.route.options
        rows = GroupRows(
            shared.places, options.receiver, shared.details, values, not options.labels_are_templates
        )
        super().__init__(shared, rows, pager)
        self.slot = 0
        """The group's position in the list of all groups."""
        self.has_failed = False
        """Whether the last flush that has ended has left something undelivered."""
        self._first_starts_ns = first_starts_ns
        self._flushes = 0
        self._started_us: int | None = None
        """When the group began, if it has skipped ``group_wait``. Otherwise its first flush tells."""
        self.inhibited = self.silenced = NO_MUTES
        self._id = ""
        self._info: GroupInfo | None = None

    @property
    def identity(self) -> GroupName:
        """The name by which the group is found again after a reload."""
        return self.route.name, self.values

    @property
    def is_flushing(self) -> bool:
        return bool(self._running)

    @property
    def is_delivering(self) -> bool:
        return self.state is GroupState.DELIVERING

    @property
    def has_flushed(self) -> bool:
        return self._flushes > 0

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

    @property
    def _info_with_route(self) -> GroupInfo:
        recorded = self._shared.recorded_infos
        if self not in recorded:
            uuid = self._shared.context.recording.new_id()
            recorded[self] = self.info._replace(matchers=self.route.matchers, uuid=uuid)
        return recorded[self]

    # Starting and stopping

    def succeed(self, old: Group, *, at_once: bool = False) -> None:
        """Before the start: take over the timer of a halted group of the same name, if its route has not changed.

        With ``at_once`` the group flushes now, unless it still waits for its first flush.
        """
        if old._unusual is not USUAL_GROUP:
            self._unusual = replace(self._unusual, escalation=old.escalation, blips=old._unusual.blips)
        if old.route.options != self.route.options or (due_us := old.next_due_us()) is None:
            return
        if self.route.active_time_intervals or self.route.mute_time_intervals:
            self.rows.muted_by = old.rows.muted_by
        self._unusual, self.flushed_us, self._started_us = old._unusual, old.flushed_us, old._started_us
        self.rows.has_flushed, self.rows.awaits_post = old.rows.has_flushed, old.rows.awaits_post
        awaited = Awaited.NONE if old._awaited is Awaited.EXTRA_FLUSH else old._awaited
        self._await(awaited)
        if at_once and not old.is_in_group_wait():
            due_us = min(due_us, self._shared.context.clock.monotonic_us())
        # The alerts have asked for flushes when they joined anew. Those would bring notifications forward.
        is_same_age = old._shared.pipeline.min_age_ns == self._shared.pipeline.min_age_ns
        is_unchanged = is_same_age and not at_once
        self.timer.succeed(old.timer, due_us, keeps_asked=is_unchanged)

    def resume(self, due_us: int) -> None:
        """Before the start: flush at a time that the last process saved, but wait no longer than the route allows.

        The first alert that then joins the group waits only for ``group_wait``: see ``Awaited.ANY``.
        """
        clock = self._shared.context.clock
        flushed_ns = clock.now_ns() + (due_us - self._shared.interval_us - clock.monotonic_us()) * 1000
        if not self.has_firing(flushed_ns):
            # Nothing has fired at the last flush of the last process, or since.
            self._await(Awaited.NEW_LIFE)
        elif not self._shared.pipeline.min_age_ns:
            self._await(Awaited.ANY)
        if self._shared.pipeline.never_arrived(self.key):
            # A mute may have ended the last flush, and only a flush has the node watch for the end of that mute.
            due_us -= self._shared.interval_us
        longest_us = max(self.pager.group_wait_ns, self.route.options.group_interval_ns) // 1000
        self.timer.set_phase(min(due_us, clock.monotonic_us() + longest_us))

    def start(self, now_ns: int, now_us: int) -> None:
        """Set the timer of the first flush. It is due at once if the first alert has fired for ``group_wait``."""
        if self.due_us is None:
            wait_ns = self.pager.group_wait_ns
            has_waited = self._first_starts_ns + wait_ns < now_ns
            self._started_us = now_us if has_waited else None
            first_flush_us = now_us if has_waited else now_us + wait_ns // 1000
            began_us = None if has_waited else now_us - (now_ns - self._first_starts_ns) // 1000
            self.timer.set_phase(first_flush_us, began_us)
        if self.state is GroupState.NEW:
            # The start is no longer needed, and there may be tens of thousands of groups.
            self.state = GroupState.RESTING
            self._first_starts_ns = 0
            self.timer.start(self)
            if self._shared.ended and (blips := self._shared.ended.pop(self.key, None)) is not None:
                self._unusual = replace(self._unusual, blips=blips)
                self._await(self._awaited)

    def is_in_group_wait(self) -> bool:
        """Whether the group waits for its first flush. After a restart, only its timer and its alerts can tell."""
        clock = self._shared.context.clock
        wait_ns = self.pager.group_wait_ns
        if self.flushed_us is not None or (self.due_us or 0) > clock.monotonic_us() + wait_ns // 1000:
            return False
        waited_since_ns = clock.now_ns() - wait_ns
        return all(alert.starts_at_ns > waited_since_ns for alert in self.rows.stored())

    def next_due_us(self) -> int | None:
        """When a successor has to flush. A flush that waits, is under way, was cut off or has failed is made again."""
        gate = self._shared.context.gate
        owes_flush = self._running or self.has_failed or self.state is GroupState.INTERRUPTED
        if self.due_us is None or not (owes_flush or (gate is not None and gate.is_waiting(self))):
            return self.due_us
        return self.due_us - self._shared.interval_us

    def saved_due_us(self) -> int | None:
        """What the next process resumes: the last regular time that is not later than :meth:`next_due_us`.

        That one time gives it the phase, and an extra flush is made earlier rather than lost.
        """
        due_us = self.next_due_us()
        if due_us is None:
            return None
        return self.timer.due_after(due_us) - self._shared.interval_us

    def halt(self, *, is_reload: bool = False) -> None:
        """Begin no more flushes.

        At a reload, a flush that still waits for the peers is cut off, as it has notified nobody yet.
        """
        is_preparing = self.state in BEFORE_DELIVERING
        if not self.is_halted:
            if self.state is GroupState.OVERDUE:
                self.state = GroupState.INTERRUPTED
            else:
                self.state = GroupState.HALTED
        self.timer.stop()
        if not is_preparing:
            return
        context = self._shared.context
        latest = self._running[-1]
        if (peer_wait := context.peer_waits.pop(self, None)) is not None:
            # No timer of the dispatcher fires any more, and it waits only for tasks.
            peer_wait.due_us = None
            self._deliver_in_task(latest, partial(peer_wait.staged.finish, context.clock))
        turn_us = latest.began_us + int(context.timing.cluster_wait_s() * (1 + STAGGER) * 1e6)
        if latest.is_late or (is_reload and context.clock.monotonic_us() < turn_us):
            self._cut_off(latest)

    def forget_names(self) -> None:
        """Drop the names that are made again on demand. At a reload, the new groups then reuse their memory."""
        self._key = self._id = ""
        self._labels = self._info = None

    def cut_off(self) -> None:
        """Cancel the flushes that are under way, so that a successor makes them again."""
        for running in self._running:
            # Only a task takes a message out of its line.
            self.resume_flush(running.number, is_urgent=True)
            self._cut_off(running)

    def _cut_off(self, running: RunningFlush) -> None:
        if not running.is_cut_off:
            running.is_cut_off = True
            running.cancel()
            began_us = self._unusual.cut_off_began_us or running.began_us
            self._unusual = replace(self._unusual, cut_off_began_us=began_us)

    async def let_go(self) -> None:
        """Release all alerts."""
        self.rows.on_alert = None
        while not self.rows.close(STEP_ITEMS):
            await self._shared.context.clock.pause()

    # From one flush to the next

    def on_due(self, due_us: int) -> None:
        """Begin a flush, unless the last one still prepares or memory is short."""
        if self.state not in BEFORE_DELIVERING:
            gate = self._shared.context.gate
            if gate is None or gate.is_open or gate.lets_begin(self, due_us):
                self._begin_flush(due_us)
            return
        self.state = GroupState.OVERDUE
        self._set_deadline(self._running[-1])

    def origin(self) -> tuple[Route, Labels]:
        """See :data:`amfast.dispatch.flush_timers.Origin`."""
        return self._shared.route, any_labels(self.rows)

    def _set_deadline(self, running: RunningFlush) -> None:
        """No deadline comes before the next flush is due or within the peer wait, so only then is a timer needed."""
        if self.state is GroupState.OVERDUE and running.task is not None and running.due_us is None:
            self._shared.context.deadlines.put(running.deadline_us, running)

    def begin_delivering(self, number: int) -> None:
        """See :class:`amfast.dispatch.flush.FlushedGroup`."""
        if self.state not in BEFORE_DELIVERING or number != self._flushes:
            return
        latest = self._running[-1]
        latest.due_us = None
        alerts = None if latest.snapshot is None else latest.snapshot.alerts()
        if alerts is not None and (alerts.resolved or self._unusual.undelivered):
            self._unusual = replace(self._unusual, undelivered=frozenset(alerts.resolved))
        if self.state is GroupState.OVERDUE:
            self._begin_flush(self._shared.context.clock.monotonic_us())
            return
        self.state = GroupState.DELIVERING
        if alerts is not None and len(alerts.resolved) == len(alerts) and not self.has_firing():
            self._await_new_life(latest.only_for)

    def has_firing(self, since_ns: int = 0) -> bool:
        """Whether an alert fires now, or has since a time. It may have begun to since the snapshot of a flush."""
        since_ns = since_ns or self._shared.context.clock.now_ns()
        return any(alert.ends_at_ns > since_ns for alert in self.rows.stored())

    # The flush

    def _begin_flush(self, due_us: int) -> None:
        shared = self._shared
        context = shared.context
        now_us = context.clock.monotonic_us()
        limit_us = shared.route.options.flush_limit_us + int(context.timing.cluster_wait_s() * 1e6)
        self.state = GroupState.PREPARING
        self._flushes += 1
        running = RunningFlush(self._flushes, now_us, now_us + limit_us, self.flushed_us)
        if shared.pipeline.min_age_ns:
            running.is_extra_flush = self.timer.is_extra(due_us)
        if self._unusual is not USUAL_GROUP or self._awaited is not Awaited.NONE:
            self._begin_unusual(running, due_us)
        if self.rows.awaits_post and not (self.timer.has_common_phase or self.timer.was_asked_for(due_us)):
            now_ns = context.clock.now_ns()
            firing = (alert for alert in self.rows.stored() if alert.ends_at_ns > now_ns)
            running.is_standby = all(map(context.is_shared_copy, firing))
        self.timer.begin_flush(due_us)
        self.flushed_us = now_us
        self.rows.has_flushed = True
        is_alone = not self._running
        self._running += (running,)
        # The event recorder gets each mute of each flush, so it would miss those that a group remembers.
        if is_alone and shared.has_short_way and context.recording.to_recorder is None:
            try:
                self._take_short_way(running, due_us)
            except Exception as defect:  # noqa: BLE001 - a defect must not end the group
                self._on_defect(running, defect)
        else:
            self._in_task(running, partial(self._take_long_way, running, due_us))

    def _begin_unusual(self, running: RunningFlush, due_us: int) -> None:
        """Hand a flush what was waiting for it."""
        unusual = self._unusual
        if self._awaited is Awaited.EXTRA_FLUSH and self.timer.is_extra(due_us):
            running.only_for = unusual.fired
        if not self._keeps_awaiting(due_us):
            self._await(Awaited.NONE)
        running.began_us = unusual.cut_off_began_us or running.began_us
        if unusual.cut_off_began_us or unusual.fired:
            self._unusual = replace(unusual, cut_off_began_us=0, fired=running.only_for)

    def _keeps_awaiting(self, due_us: int) -> bool:
        """Whether the flush that begins comes too early for the awaited alerts, which then stay awaited."""
        is_early = self._flushes == 1 or self.timer.was_asked_for(due_us)
        if self._awaited in (Awaited.ANY, Awaited.OLDER):
            return is_early or due_us < self._shared.context.timing.not_before_us + ALL_REPORTED_US
        return is_early and self._awaited is Awaited.SUCCESSOR

    def _time_of_flush_ns(self, due_us: int) -> int:
        """The wall time for which a flush that begins now decides."""
        clock = self._shared.context.clock
        late_us = clock.monotonic_us() - due_us
        return clock.now_ns() - (late_us * 1000 if 0 < late_us <= LATE_MAX_US else 0)

    def _take_short_way(self, running: RunningFlush, due_us: int) -> None:
        """Do as :meth:`_take_long_way` does, and leave to a task only what has to wait for more than the peers."""
        context, pipeline = self._shared.context, self._shared.pipeline
        now_ns = self._time_of_flush_ns(due_us)
        snapshot = snapshot_at_once(
            self.rows, context.arrivals, context.clock, with_texts=pipeline.has_receivers
        )
        if snapshot is None:
            self._in_task(running, partial(self._take_long_way, running, due_us))
            return
        info = (self._info or self.info) if context.recording.to_history else None
        flush = self.flush_at(now_ns, running.deadline_us, self, info, running.began_us, running.number)
        if self._unusual is not USUAL_GROUP or running.is_standby:
            flush = self._with_unusual(flush, running)
        alerts = snapshot.alerts()
        if (staged := pipeline.stage_at_once(flush, alerts)) is None:
            self._in_task(running, partial(self._take_long_way, running, due_us))
            return
        running.flush, running.end = staged.flush, staged.end
        self._note_snapshot(running, snapshot, alerts, now_ns)
        if staged.wait_s:
            # The flush keeps its snapshot, so an alert that ends meanwhile still goes out if no peer sends it.
            peer_wait = context.peer_waits[self] = PeerWait(self._on_turn, staged)
            context.turns.put(running.began_us + int(staged.wait_s * 1e6), peer_wait)
        else:
            self._deliver(running, staged)

    def _on_turn(self) -> None:
        staged = self._shared.context.peer_waits.pop(self).staged
        (running,) = self._running
        try:
            self._deliver(running, staged)
        except Exception as defect:  # noqa: BLE001 - a defect must not end the group
            self._on_defect(running, defect)

    def _deliver(self, running: RunningFlush, staged: Staged) -> None:
        if isinstance(finish := staged.deliver(), frozenset):
            self._conclude(running, staged.flush, finish)
            self._end_flush(running, has_failed=False)
            self._go_on(is_latest=True)
        else:
            self._deliver_in_task(running, finish)

    def _deliver_in_task(self, running: RunningFlush, finish: FinishFlush) -> None:
        if running.snapshot is not None:
            running.snapshot.hold_texts()  # A message may outlast the flush, as in the list of failed attempts.
        self._in_task(running, finish)
        self._set_deadline(running)

    def resume_flush(self, number: int, /, *, is_urgent: bool) -> None:
        """See :class:`amfast.dispatch.flush.FlushedGroup`."""
        context = self._shared.context
        for running in self._running:
            if running.number != number or running.finish is None:
                continue
            if is_urgent:
                finish, running.finish = running.finish, None
                running.task = asyncio.get_running_loop().create_task(self._run_flush(running, finish))
            else:
                context.resumptions.put(context.clock.monotonic_us(), Resumption(self, number))

    async def _take_long_way(self, running: RunningFlush, due_us: int) -> Outcome:
        """Take the alerts through the receiver's pipeline."""
        now_ns = self._time_of_flush_ns(due_us)
        flush, snapshot = await self._prepare(now_ns, running.deadline_us, running.began_us, running.number)
        alerts = snapshot.alerts()
        flush = running.flush = replace(
            self._with_unusual(flush, running), is_extra_flush=running.is_extra_flush
        )
        self._note_snapshot(running, snapshot, alerts, now_ns)
        return await self._shared.pipeline(flush, alerts)

    async def _after_success(self, running: RunningFlush, pending: frozenset[int]) -> None:
        """Ask for the flush that an escalation needs, and forget the alerts whose resolution was notified."""
        context = self._shared.context
        if (flush := running.flush) is None or running.snapshot is None:
            return
        if self._shared.pipeline.min_age_ns and self.escalation is not NO_ESCALATION:
            watch_us = self.watch_after(context.clock.monotonic_us() + MARGIN_US, self.escalation)
            if watch_us:
                self.flush_by(watch_us)
        if context.on_flushed is not None:
            await context.on_flushed(self, flush, running.snapshot.alerts())
        self._conclude(running, flush, pending)

    def _with_unusual(self, flush: Flush, running: RunningFlush) -> Flush:
        if not (self._unusual.undelivered or running.only_for or running.is_standby):
            return flush
        unusual = Unusual(
            lingering=self._unusual.undelivered, is_standby=running.is_standby, only_for=running.only_for
        )
        return replace(flush, unusual=unusual)

    def _note_snapshot(
        self, running: RunningFlush, snapshot: Snapshot, alerts: SnapshotAlerts, now_ns: int
    ) -> None:
        """Keep the snapshot of a flush, and see which alerts are to be awaited from now on."""
        running.snapshot = snapshot
        pipeline = self._shared.pipeline
        if self._shared.context.log.isEnabledFor(logging.DEBUG):
            self._log(logging.DEBUG, "Flushing", alerts=len(alerts))
        if not pipeline.has_receivers or pipeline.min_age_ns:
            return
        if alerts.resolved or self._unusual is not USUAL_GROUP or not alerts:
            self._note_ended(running, alerts, now_ns)
            alerts = alerts.still_firing()
        self._note_copies(alerts)

    def _note_copies(self, firing: SnapshotAlerts) -> None:
        """Await an alert from a sender if all that fire come from members."""
        is_shared_copy = self._shared.context.is_shared_copy
        for position in range(len(firing)):
            if not is_shared_copy(firing.stored_at(position)):
                self.rows.awaits_post = False  # Its post may have come during a reload.
                return
        if firing:
            self.await_post()

    def _note_ended(self, running: RunningFlush, alerts: SnapshotAlerts, now_ns: int) -> None:
        """Watch for the return of the alerts that a flush finds resolved."""
        before = self._unusual.blips
        if alerts.resolved or before.found_ns:
            blips = before.after_flush(alerts, now_ns, self.route.options.group_interval_ns)
            if blips is not before:
                self._unusual = replace(self._unusual, blips=blips)
                self._await(self._awaited)
        if (running.number == 1 or self._unusual.pending) and not (alerts.firing or self.has_firing()):
            # A reload or a repeated resolution makes a group of alerts that are long over. It ends with this flush,
            # which lasts for the peer wait. An alert that fires meanwhile must not wait for a whole interval.
            # The same holds for each flush of a group that lives on only for pending resolutions.
            self._await_new_life(running.only_for)

    async def renew(self, flush: Flush, before: Alerts) -> tuple[Flush, Alerts]:
        """See :class:`amfast.dispatch.flush.FlushedGroup`."""
        renewed, snapshot = await self._prepare(
            self._shared.context.clock.now_ns(), flush.deadline_us, flush.began_us, flush.number
        )
        alerts = snapshot.alerts()
        for running in self._running:
            if running.number == flush.number:
                running.renewed = snapshot
        resolved = alerts.resolved if snapshot.has_texts else ()
        has_ended = bool(resolved) and not frozenset(resolved).isdisjoint(before.firing)
        if has_ended and not self._unusual.fired and self._running:
            flushed = self._running[-1].snapshot
            if flushed is not None:
                self._unusual = replace(self._unusual, fired=frozenset(flushed.alerts().firing))
        is_calm = self._awaited in (Awaited.NONE, Awaited.OLDER)
        if has_ended and is_calm and not (self.is_halted or self.escalation.has_begun):
            # Its end may now be sent before Alertmanager would. What fires next must not wait for a whole interval.
            self._await(Awaited.RELAPSE if alerts.firing else Awaited.SUCCESSOR)
        first_now_ns = flush.unusual.first_now_ns or flush.now_ns
        return replace(
            renewed,
            unusual=replace(renewed.unusual, lingering=flush.unusual.lingering, first_now_ns=first_now_ns),
        ), alerts

    def mark_muted(self, intervals: tuple[str, ...], alerts: Alerts) -> None:
        """See :class:`amfast.dispatch.flush.FlushedGroup`."""
        self.rows.muted_by = intervals
        if intervals and (to_history := self._shared.context.recording.to_history) is not None:
            if alerts.has_texts:
                starts_ns = alerts.starts_ns(0, len(alerts))
                to_history(GroupMuted(self.info, intervals, alerts.hashes, starts_ns, alerts.resolved))
            else:
                to_history(GroupMuted(self.info, intervals, (), ()))

    def waits(self) -> GroupWaits:
        """See :class:`amfast.dispatch.flush.FlushedGroup`."""
        clock, options = self._shared.context.clock, self.route.options
        zero_ns = clock.now_ns() - clock.monotonic_us() * 1000  # Monotonic time was 0 at this wall time.
        flushed_us = self._running[-1].flushed_before_us if self._running else self.flushed_us
        flushed_ns = None if flushed_us is None else zero_ns + flushed_us * 1000
        started_ns = 0 if self._started_us is None else zero_ns + self._started_us * 1000
        timers_ns = self.pager.group_wait_ns, options.group_interval_ns, options.repeat_interval_ns
        return GroupWaits(flushed_ns, *timers_ns, self._shared.pipeline.min_age_ns, started_ns)

    def flush_at(
        self,
        now_ns: int,
        deadline_us: int,
        group: FlushedGroup,
        info: GroupInfo | None = None,
        began_us: int = 0,
        number: int = 0,
    ) -> Flush:
        """A flush of this group at a wall time. It changes ``group``, and is recorded if there is an ``info``."""
        route = self._shared.route
        return Flush(
            group,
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
            number,
            info,
            self._shared.interval_us,
            route.options.group_wait_ns,
            route.shifts,
            self._pager_of if self._shared.pipeline.min_age_ns else None,
            route.aggregation,
        )

    async def _prepare(
        self, now_ns: int, deadline_us: int, began_us: int, number: int
    ) -> tuple[Flush, Snapshot]:
        """Take the snapshot of the alerts, and render the route labels over them."""
        context = self._shared.context
        has_receivers = self._shared.pipeline.has_receivers
        recording = context.recording
        info = None
        if recording.to_recorder:
            info = self._info_with_route
        elif recording.to_history:
            info = self.info
        with_texts = has_receivers or recording.to_recorder is not None
        taken = [
            each
            for running in self._running
            for each in (running.snapshot, running.renewed)
            if each is not None
        ]
        earlier = taken.pop() if taken else None
        snapshot = await self._shared.snapshots.take(
            self.rows, context.arrivals, context.clock, earlier, with_texts=with_texts
        )
        flush = self.flush_at(now_ns, deadline_us, self, info, began_us, number)
        if has_receivers and self.route.options.labels_are_templates:
            labels, errors = await in_steps(
                context.render_labels(flush, snapshot.alerts()), context.clock.pause
            )
            flush = replace(flush, route_labels=labels)
            for error in errors:
                self._log(logging.ERROR, "A route label is left out", err=error)
        return flush, snapshot

    def _conclude(self, running: RunningFlush, flush: Flush, pending: frozenset[int]) -> None:
        """Remove the resolved alerts, unless they were posted again meanwhile or their resolution is pending."""
        if (snapshot := running.snapshot) is None:
            return
        for other_flush in self._running:
            if other_flush is not running:
                other_flush.held += tuple(snapshot.stored_resolved())
        is_recorded = flush.group_info and snapshot.has_texts
        to_recorder = self._shared.context.recording.to_recorder if is_recorded else None
        if pending or to_recorder is not None:
            resolved = snapshot.alerts().only_resolved()
            if to_recorder is not None:
                for alert, resolved_hash in zip(resolved, resolved.hashes, strict=True):
                    if resolved_hash not in self._unusual.pending:
                        to_recorder(AlertResolved(alert, self.info))
            pending = pending.intersection(resolved.hashes)
        if pending or self._unusual is not USUAL_GROUP:
            unusual = replace(self._unusual, pending=pending or NO_HASHES, undelivered=NO_HASHES)
            self._unusual = USUAL_GROUP if unusual == USUAL_GROUP else unusual
        snapshot.forget_resolved(pending)
        if pending and len(pending) == len(self.rows) and not self.has_firing():
            self._await_new_life(flush.unusual.only_for)

    def _on_defect(self, running: RunningFlush, defect: Exception) -> None:
        """End a flush without a task as :meth:`_run_flush` would."""
        self._log_failure(f"{type(defect).__name__}: {defect}")
        if running in self._running and running.task is None:
            self._end_flush(running, has_failed=True)
            self._go_on(is_latest=True)

    def _in_task(self, running: RunningFlush, finish: FinishFlush) -> None:
        running.task = asyncio.get_running_loop().create_task(self._run_flush(running, finish, is_new=True))
        self._shared.context.flushing[running] = self

    async def _run_flush(self, running: RunningFlush, finish: FinishFlush, *, is_new: bool = False) -> None:
        """Do the rest of a flush, log what goes wrong, and go on with the next flush or end the group."""
        has_failed = True
        try:
            if is_new:
                # A resumed flush may hold a permit, which only ``finish`` gives back. So it is not cancelled here.
                await self._shared.context.clock.pause()
            outcome = await finish()
            if not isinstance(outcome, frozenset):
                running.task, running.finish = None, outcome
                return
            await self._after_success(running, outcome)
            has_failed = False
        except NotifyError as error:
            # The delivery has logged it, and the traceback refers to the error itself.
            error.with_traceback(None)
        except asyncio.CancelledError:
            is_cancelled = running.task is not None and running.task.cancelling()
            if running.is_cut_off or (is_cancelled and not running.is_late):
                raise
            limit_s = (running.deadline_us - running.began_us) / 1e6
            late = f"notifying did not end within {limit_s:g} s"
            self._log_failure(late if running.is_late else "CancelledError: from within")
        except Exception as defect:  # noqa: BLE001 - a defect must not end the group
            self._log_failure(f"{type(defect).__name__}: {defect}")
        finally:
            if running.finish is None:
                self._end_flush(running, has_failed=has_failed)
        self._go_on(is_latest=running.number == self._flushes)

    def _end_flush(self, running: RunningFlush, *, has_failed: bool) -> None:
        self.has_failed = has_failed
        position = self._running.index(running)
        self._running = self._running[:position] + self._running[position + 1 :]
        context = self._shared.context
        if context.gate is not None and self in context.gate.passed and not self._running:
            context.gate.release(self)
        if running.task is not None:
            del context.flushing[running]
            if self.state in STOPPED and not context.flushing:
                context.last_flush_ended.set()
        end = running.end
        # A cancelled task keeps the frames that refer to this object, and the heap of deadlines may keep it too.
        running.task = running.flush = running.renewed = running.end = running.due_us = None
        if end is not None:
            attempt(end)

    def _go_on(self, *, is_latest: bool) -> None:
        """After a flush: end the group if it is empty, or else begin the flush that is overdue, or rest."""
        if self.state in STOPPED:
            return
        if not self.rows and not self._running:
            self.state = GroupState.HALTED
            self.timer.stop()
            self.timer.due_us = self.rows.on_alert = None
            self.rows.close()
            if self._unusual.blips is not NO_BLIPS:
                self._shared.ended.keep(self.key, self._unusual.blips, self._shared.context.clock.now_ns())
            self._shared.context.on_empty(self)
        elif is_latest and self.state is GroupState.OVERDUE:
            self._begin_flush(self._shared.context.clock.monotonic_us())
        elif is_latest:
            self.state = GroupState.RESTING

    def _log_failure(self, why: str) -> None:
        self._log(logging.ERROR, "Flush failed, trying again at the next interval", err=why)

    def _log(self, level: int, text: str, **fields: object) -> None:
        attrs = {"aggrGroup": self.key, "receiver": self.rows.receiver, **fields}
        self._shared.context.log.log(level, text, extra={"attrs": attrs}, stacklevel=2)
