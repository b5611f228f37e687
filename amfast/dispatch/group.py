"""An aggregation group: the alerts of one route that share their group labels, flushed together by a timer.

A flush first *prepares*: it takes a snapshot, runs the stages and does its peer wait. If something is due, it then
*delivers*, for as long as that takes. A flush that still prepares when the next is due delays that one, which then
starts at once (docs/development/alertmanager/notify.md, Groups). One that delivers delays nothing: the next flush begins beside it
and takes over what waits. A flush that has succeeded removes the resolved alerts, and the group ends with its last.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import partial
from typing import Final
from weakref import WeakKeyDictionary

from amfast._ext.alerts.fingerprint import alert_hash
from amfast._ext.alerts.grouping import GroupRows, Places
from amfast._ext.alerts.snapshot import Snapshot
from amfast._ext.alerts.table import StoredAlert
from amfast.dispatch.blips import NO_BLIPS, EndedGroups
from amfast.dispatch.flush import (
    MARGIN_US,
    NO_ESCALATION,
    STAGGER,
    Escalation,
    Flush,
    FlushedGroup,
    FlushPipeline,
    PagerTimers,
    RenderLabels,
    spacing_ns,
)
from amfast.dispatch.flush_timers import SPACING_US, FlushTimers
from amfast.dispatch.group_details import GroupDetails
from amfast.dispatch.group_timer import GroupTimer, GroupTiming
from amfast.dispatch.route import Route
from amfast.dispatch.snapshots import snapshot_between_requests
from amfast.events import AlertResolved, GroupInfo, GroupMuted, Recording
from amfast.model.flush_alerts import Alerts
from amfast.model.group_name import GroupName, id_of
from amfast.model.labels import Labels, labels_order
from amfast.model.notification import NotifyError
from amfast.runtime.arrivals import Arrivals
from amfast.runtime.clock import Clock
from amfast.runtime.slices import STEP_ITEMS, in_steps

LATE_MAX_US: Final = 2 * SPACING_US
"""A flush that begins no later than this counts as on time, so that load does not decide in which flush a notification
is repeated."""
_NONE: Final[frozenset[int]] = frozenset()
_LOOK_SPACING_NS: Final = 1_000_000_000
"""In a storm, new alerts make an escalated group go through its members only this often."""


class GroupState(Enum):
    """Where a group is in its life."""

    NEW = auto()
    """It collects alerts, and its timer does not run yet."""
    RESTING = auto()
    PREPARING = auto()
    OVERDUE = auto()
    """The latest flush still prepares, and the next one is due already."""
    DELIVERING = auto()
    HALTED = auto()
    """A reload or a stop has come, or the last alert has gone. No flush begins any more."""
    INTERRUPTED = auto()
    """It was halted while it was overdue, so its successor has to flush at once."""


class _Awaited(Enum):
    """Which alerts are flushed after ``group_wait``, although the group exists."""

    NONE = auto()
    RELAPSE = auto()
    """An alert has ended while its notification waited, and may fire again."""
    SUCCESSOR = auto()
    """All alerts have ended while their notification waited, so any alert that fires next is awaited."""
    EXTRA_FLUSH = auto()
    """The relapse or successor has come, or a mute has ended. The flush is only for the integrations that lack it."""
    ANY = auto()
    """Alertmanager may not have this group."""
    NEW_LIFE = auto()
    """The group would have ended, if it had not resolutions to deliver. The next alert gives it a new phase."""
    NONE_YET = auto()
    """The group was resumed after a restart, and has not flushed since."""
    MISSED = auto()
    """Its first flush since may have lacked an alert that was lost with the last process, or posted during the stop."""


_STILL_AWAITED: Final = {
    _Awaited.ANY: _Awaited.ANY,
    _Awaited.SUCCESSOR: _Awaited.SUCCESSOR,
    _Awaited.NONE_YET: _Awaited.MISSED,
    _Awaited.MISSED: _Awaited.MISSED,
}
"""What a group awaits after its first flush, or one out of turn. After a start, no sender has reported by then."""
_STOPPED: Final = GroupState.HALTED, GroupState.INTERRUPTED
_BEFORE_DELIVERING: Final = GroupState.PREPARING, GroupState.OVERDUE


@dataclass(frozen=True, slots=True)
class GroupContext:
    """What the groups of one dispatcher share."""

    clock: Clock
    timing: GroupTiming
    deadlines: FlushTimers
    """Cancels fewer flushes together than the timers start, as a cancelled one cannot pause."""
    log: logging.Logger
    on_empty: Callable[[Group], None]
    render_labels: RenderLabels
    recording: Recording
    arrivals: Arrivals
    on_flushed: Callable[[Group, Flush, Alerts], Awaitable[None]] | None = None
    """Is awaited after each flush that has succeeded, while the group still holds all its alerts."""
    pager_of: Callable[[Route, Labels], PagerTimers | None] = lambda _route, _labels: None
    """Gives :attr:`Group.pager` as it would be with another first alert; None if routing that takes too long."""
    flushing: dict[asyncio.Task[None], Group] = field(default_factory=dict)
    """The flushes that are under way, in the order in which they began."""


@dataclass(frozen=True, slots=True)
class GroupRoute:
    """What the groups of one route share."""

    route: Route
    pipeline: FlushPipeline
    places: Places
    details: GroupDetails
    context: GroupContext
    interval_us: int
    ended: EndedGroups = field(default_factory=EndedGroups)
    recorded_infos: WeakKeyDictionary[Group, GroupInfo] = field(default_factory=WeakKeyDictionary)
    """How the event recorder names each group. Without it, they need no room for that."""


@dataclass(slots=True, eq=False)
class _RunningFlush:
    """A flush that is under way. It is also the timer of its deadline."""

    number: int
    began_us: int
    """When it began, or when the flush did that a reload has cut off and which it replaces."""
    deadline_us: int
    task: asyncio.Task[None] = field(init=False)
    only_for: frozenset[int] = _NONE
    """See :attr:`amfast.dispatch.flush.Flush.only_for`."""
    snapshot: Snapshot | None = None
    held: list[StoredAlert] = field(default_factory=list)
    """Keeps the alerts of its snapshots in the table when another flush removes them from the group."""
    due_us: int | None = None
    is_late: bool = False
    is_cut_off: bool = False

    def tick(self) -> None:
        self.is_late = True
        self.cancel()

    def cancel(self) -> None:
        # A task that is cancelled before its first step would never run its ``finally``.
        asyncio.get_running_loop().call_soon(self.task.cancel)


class Group:
    """A group is built for its first alert, whose start decides when the first flush comes."""

    # There may be tens of thousands of groups. Their names are made at first use, and kept in slots too.
    __slots__ = (
        "__weakref__",
        "_awaited",
        "_blips",
        "_cut_off_began_us",
        "_fired",
        "_first_starts_ns",
        "_flushes",
        "_id",
        "_info",
        "_key",
        "_labels",
        "_pending",
        "_running",
        "_shared",
        "_undelivered",
        "escalation",
        "flushed_us",
        "has_failed",
        "pager",
        "rows",
        "slot",
        "state",
        "timer",
    )

    def __init__(
        self, shared: GroupRoute, values: tuple[str, ...], first_starts_ns: int, pager: PagerTimers
    ) -> None:
        options = shared.route.options
        self._shared = shared
        self.rows = GroupRows(
            shared.places, options.receiver, shared.details, values, not options.labels_are_templates
        )
        self.pager = pager
        """The timers of the group's own route, unless its receiver has a ``min_age``.

        Then they are those of the routes that notify its first alert without one. The group takes this
        ``group_wait``, and this ``group_interval`` until it escalates, so that it looks at its alerts as often.
        """
        self.state = GroupState.NEW
        self.timer = GroupTimer(shared.context.timing, shared.interval_us)
        self.slot = 0
        """The group's position in the list of all groups."""
        self.flushed_us: int | None = None
        """The monotonic time at which the last flush began, also under an earlier configuration."""
        self.has_failed = False
        """Whether the last flush that has ended has left something undelivered."""
        self._first_starts_ns = first_starts_ns
        self._cut_off_began_us = 0
        """When a flush began that a reload has cut off. The next one counts its peer wait from there."""
        self._flushes = 0
        self._running: tuple[_RunningFlush, ...] = ()
        """The latest comes last. The others deliver."""
        self._pending = _NONE
        """The hashes of resolved alerts that stay in the group because their resolution is pending."""
        self._undelivered = _NONE
        """The hashes of the resolved alerts of a flush that has begun to deliver and has not succeeded."""
        self._fired = _NONE
        """The hashes of the firing alerts of the last flush for all, once one has ended while a notification waited."""
        self._blips = NO_BLIPS
        self._key = self._id = ""
        self._labels: Labels | None = None
        self._info: GroupInfo | None = None
        self.escalation = NO_ESCALATION
        self._await(_Awaited.NONE)

    @property
    def route(self) -> Route:
        return self._shared.route

    @property
    def values(self) -> tuple[str, ...]:
        """The values of the group labels, as ``Route.group_values`` gives them."""
        return self.rows.values

    @property
    def identity(self) -> GroupName:
        """The name by which the group is found again after a reload."""
        return self.route.name, self.values

    @property
    def is_flushing(self) -> bool:
        return bool(self._running)

    @property
    def is_halted(self) -> bool:
        return self.state in _STOPPED

    @property
    def has_flushed(self) -> bool:
        return self._flushes > 0

    @property
    def due_us(self) -> int | None:
        """The monotonic time of the next flush, once it is set."""
        return self.timer.due_us

    @property
    def labels(self) -> Labels:
        if self._labels is None:
            self._labels = self.route.group_labels(self.values)
        return self._labels

    @property
    def key(self) -> str:
        """The group's name in the notification log (docs/development/alertmanager/notify.md, Groups)."""
        self._key = self._key or self.route.group_key(self.labels)
        return self._key

    @property
    def id(self) -> str:
        """The id by which clients ask for the group."""
        self._id = self._id or id_of(self.identity)
        return self._id

    @property
    def order(self) -> tuple[object, str]:
        """Groups are listed by their labels, and then by their receiver."""
        return labels_order(self.labels), self.rows.receiver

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

        With ``at_once`` the group flushes now, unless it still waits for its first flush, and then keeps its phase.
        """
        self.escalation, self._blips = old.escalation, old._blips
        if old.route.options != self.route.options or (due_us := old.next_due_us()) is None:
            return
        if self.route.active_time_intervals or self.route.mute_time_intervals:
            self.rows.muted_by = old.rows.muted_by
        self._cut_off_began_us, self.flushed_us = old._cut_off_began_us, old.flushed_us
        self.rows.has_flushed = old.rows.has_flushed
        self._pending = old._pending
        self._undelivered, self._fired = old._undelivered, old._fired
        self._await(_Awaited.NONE if old._awaited is _Awaited.EXTRA_FLUSH else old._awaited)
        if at_once and self.flushed_us is not None:
            due_us = min(due_us, self._shared.context.clock.monotonic_us())
        # The alerts have asked for flushes when they joined anew. Those would bring notifications forward.
        is_same_age = old._shared.pipeline.min_age_ns == self._shared.pipeline.min_age_ns
        is_unchanged = is_same_age and not at_once and len(old.rows) == len(self.rows)
        self.timer.succeed(old.timer, due_us, keeps_asked=is_unchanged)

    def resume(self, due_us: int, *, may_have_ended: bool = False) -> None:
        """Before the start: flush at a time that the last process saved, but wait no longer than the route allows.

        If the saved alerts ``may_have_ended`` during the stop, a new one waits only for ``group_wait``.
        """
        clock = self._shared.context.clock
        flushed_ns = clock.now_ns() + (due_us - self._shared.interval_us - clock.monotonic_us()) * 1000
        if not self._has_firing(flushed_ns):
            # Nothing has fired at the last flush of the last process, or since.
            self._await(_Awaited.NEW_LIFE)
        elif not self._shared.pipeline.min_age_ns:
            self._await(_Awaited.ANY if may_have_ended else _Awaited.NONE_YET)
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
            self.timer.set_phase(now_us if has_waited else now_us + wait_ns // 1000)
        if self.state is GroupState.NEW:
            # The start is no longer needed, and there may be tens of thousands of groups.
            self.state, self._first_starts_ns = GroupState.RESTING, 0
            self.timer.start(self)
            if self._shared.ended:
                self._blips = self._shared.ended.pop(self.key, self._blips)
                self._await(self._awaited)

    def next_due_us(self) -> int | None:
        """When a successor has to flush. A flush that is under way, was cut off or has failed is made again."""
        owes_flush = self._running or self.has_failed or self.state is GroupState.INTERRUPTED
        if self.due_us is None or not owes_flush:
            return self.due_us
        return self.due_us - self._shared.interval_us

    def saved_due_us(self) -> int | None:
        """What the next process resumes: the last regular time that is not later than :meth:`next_due_us`.

        That one time gives it the phase, and a flush out of turn is made earlier rather than lost.
        """
        due_us = self.next_due_us()
        return None if due_us is None else self.timer.due_after(due_us) - self._shared.interval_us

    def halt(self, *, is_reload: bool = False) -> None:
        """Begin no more flushes.

        At a reload, a flush that still waits for the peers is cut off, as it has notified nobody yet.
        """
        is_preparing = self.state in _BEFORE_DELIVERING
        if not self.is_halted:
            self.state = GroupState.INTERRUPTED if self.state is GroupState.OVERDUE else GroupState.HALTED
        self.timer.stop()
        if not is_preparing:
            return
        context, latest = self._shared.context, self._running[-1]
        turn_us = latest.began_us + int(context.timing.cluster_wait_s() * (1 + STAGGER) * 1e6)
        if latest.is_late or (is_reload and context.clock.monotonic_us() < turn_us):
            self._cut_off(latest)

    def cut_off(self) -> None:
        """Cancel the flushes that are under way, so that a successor makes them again."""
        for running in self._running:
            self._cut_off(running)

    def _cut_off(self, running: _RunningFlush) -> None:
        if not running.is_cut_off:
            running.is_cut_off = True
            running.cancel()
            self._cut_off_began_us = self._cut_off_began_us or running.began_us

    async def let_go(self) -> None:
        """Release all alerts."""
        self.rows.on_alert = None
        while not self.rows.close(STEP_ITEMS):
            await self._shared.context.clock.pause()

    # When it flushes

    def on_due(self, due_us: int) -> None:
        """Begin a flush, unless the last one still prepares."""
        if self.state not in _BEFORE_DELIVERING:
            self._begin_flush(due_us)
            return
        self.state, latest = GroupState.OVERDUE, self._running[-1]
        # No deadline comes before the next flush is due, so only now is a timer needed for it.
        if latest.due_us is None:
            self._shared.context.deadlines.put(latest.deadline_us, latest)

    def only_for(self, *, is_under_way: bool) -> frozenset[int]:
        """What :attr:`amfast.dispatch.flush.Flush.only_for` is for the latest flush, or will be for the next."""
        if is_under_way:
            return self._running[-1].only_for if self._running else _NONE
        return self._fired if self._awaited is _Awaited.EXTRA_FLUSH and self.timer.is_next_extra else _NONE

    def flush_by(self, time_us: int) -> None:
        """See :class:`amfast.dispatch.flush.FlushedGroup`."""
        if self._awaited is _Awaited.EXTRA_FLUSH:
            self._await(_Awaited.NONE)
        self.timer.ask_for(time_us)

    def flush_for(self, hashes: frozenset[int]) -> None:
        """Flush now for the integrations that lack one of these alerts, or for all if more is asked for."""
        if self._awaited is _Awaited.EXTRA_FLUSH or not self.timer.is_asked_for:
            self._fired |= hashes
            self._await(_Awaited.EXTRA_FLUSH)
        self.timer.ask_for(self._shared.context.clock.monotonic_us())

    def on_older_incidents(self) -> None:
        """Flush now if the group has yet to escalate, because the time that it has asked for may be too late."""
        if self._shared.pipeline.min_age_ns and not self.escalation.has_begun:
            self.flush_by(self._shared.context.clock.monotonic_us())

    def begin_delivering(self, number: int) -> None:
        """See :class:`amfast.dispatch.flush.FlushedGroup`."""
        if self.state not in _BEFORE_DELIVERING or number != self._flushes:
            return
        latest = self._running[-1]
        latest.due_us = None
        if latest.snapshot is not None:
            self._undelivered = frozenset(latest.snapshot.alerts().resolved) or _NONE
        if self.state is GroupState.OVERDUE:
            self._begin_flush(self._shared.context.clock.monotonic_us())
            return
        self.state = GroupState.DELIVERING
        if latest.snapshot is not None and not (
            latest.snapshot.alerts().still_firing() or self._has_firing()
        ):
            self._await_new_life(latest.only_for)

    def _await_new_life(self, only_for: frozenset[int]) -> None:
        """Note that nothing fires. After a flush for some integrations only, the others need the phase as it is."""
        self._await(_Awaited.SUCCESSOR if only_for else _Awaited.NEW_LIFE)

    def _has_firing(self, since_ns: int = 0) -> bool:
        """Whether an alert fires now, or has since a time. It may have begun to since the snapshot of a flush."""
        since_ns = since_ns or self._shared.context.clock.now_ns()
        return any(alert.ends_at_ns > since_ns for alert in self.rows.stored())

    def _await(self, awaited: _Awaited) -> None:
        """Have a call for each alert that joins or fires again, but only while that matters: there may be very many."""
        self._awaited = awaited
        is_watching = awaited is not _Awaited.NONE or self._blips.in_step or self._shared.pipeline.min_age_ns
        self.rows.on_alert = self._on_alert if is_watching else None

    def _on_alert(self, alert: StoredAlert, has_joined: bool) -> None:
        clock, awaited = self._shared.context.clock, self._awaited
        now_ns = clock.now_ns()
        if alert.ends_at_ns <= now_ns:
            return  # Prometheus repeats resolutions too, and those must not put off the ones that wait.
        min_age_ns = self._shared.pipeline.min_age_ns
        group_wait_ns = (self._pager_of(alert.labels) if min_age_ns else self.pager).group_wait_ns
        waited_us = clock.monotonic_us() + group_wait_ns // 1000
        if awaited is _Awaited.NEW_LIFE:
            self._await(_Awaited.NONE)
            if self.due_us is not None and not self.is_halted:
                self.timer.set_phase(waited_us)
        elif self._is_awaited(alert, has_joined=has_joined):
            is_only_reason = awaited in (_Awaited.RELAPSE, _Awaited.SUCCESSOR) and not self.timer.is_asked_for
            self._await(_Awaited.EXTRA_FLUSH if is_only_reason else _Awaited.NONE)
            # A flush that still waits for the peers would delay the regular one, and put this node out of step.
            turn_us = waited_us + int(self._shared.context.timing.cluster_wait_s() * (1 + STAGGER) * 1e6)
            if not is_only_reason or self.due_us is None or turn_us < self.due_us:
                self.timer.ask_for(waited_us)
        elif self._blips.is_to_catch(alert, now_ns) and self._wants_blip(alert, now_ns):
            clock.call_later(group_wait_ns / 1e9, partial(self._flush_if_still_firing, alert))
        if min_age_ns and (not self.escalation.has_begun or self._begins_next_outage(alert, now_ns)):
            self._flush_when_old_enough(alert, now_ns, group_wait_ns)
        elif self.escalation.in_gap and alert_hash(alert.labels) in self.escalation.in_gap:
            self._move_flushes_to(waited_us)

    def _begins_next_outage(self, alert: StoredAlert, now_ns: int) -> bool:
        """Whether all that has escalated is over, and the flush that would notice comes too late for this alert."""
        flushed_ns = self.escalation.flushed_ns
        is_slow = self._shared.interval_us * 1000 > self._shared.pipeline.min_age_ns
        if not is_slow or alert.incident_began_ns <= flushed_ns or now_ns < self.escalation.next_look_ns:
            return False
        self.escalation = self.escalation._replace(next_look_ns=now_ns + _LOOK_SPACING_NS)
        older = (other for other in self.rows.stored() if other.incident_began_ns <= flushed_ns)
        return all(other.ends_at_ns <= now_ns for other in older)

    def _pager_of(self, labels: Labels) -> PagerTimers:
        """See :attr:`amfast.dispatch.flush.Flush.pager_of`."""
        return self._shared.context.pager_of(self.route, labels) or self.pager

    def _is_awaited(self, alert: StoredAlert, *, has_joined: bool) -> bool:
        if self._awaited is _Awaited.MISSED and self.flushed_us is not None:
            clock = self._shared.context.clock
            flushed_ns = clock.now_ns() - (clock.monotonic_us() - self.flushed_us) * 1000
            return has_joined and alert.starts_at_ns < flushed_ns
        if self._awaited is _Awaited.RELAPSE:
            return not has_joined and alert_hash(alert.labels) in self._fired
        return self._awaited in (_Awaited.ANY, _Awaited.SUCCESSOR)

    def _wants_blip(self, alert: StoredAlert, now_ns: int) -> bool:
        pipeline = self._shared.pipeline
        quiet_ns = now_ns - pipeline.notified_ns(self.key, self.rows.receiver)
        is_rested = quiet_ns >= self.route.options.group_interval_ns
        return pipeline.wants_blip(self.key, alert.labels, is_rested=is_rested)

    def _flush_if_still_firing(self, alert: StoredAlert) -> None:
        """Flush out of turn for an alert that no regular flush would see firing."""
        clock = self._shared.context.clock
        now_ns = clock.now_ns()
        if not self.is_halted and alert.ends_at_ns > now_ns and self._blips.is_to_catch(alert, now_ns):
            self._blips = self._blips.catching(now_ns)
            self.flush_by(clock.monotonic_us())

    def _move_flushes_to(self, time_us: int) -> None:
        """Flush while an alert fires that was in a gap at the last flush. In step with them it would never escalate.

        The receiver's last notification has to be a whole interval old by then, and a running flush may send one.
        """
        if self._running:
            return
        shared, clock = self._shared, self._shared.context.clock
        notified_ns = shared.pipeline.notified_ns(self.key, self.rows.receiver)
        rested_us = clock.monotonic_us() + (notified_ns - clock.now_ns()) // 1000 + shared.interval_us
        if self.due_us is not None and rested_us <= time_us < self.due_us and not self.is_halted:
            self.timer.set_phase(time_us)

    def _flush_when_old_enough(self, alert: StoredAlert, now_ns: int, paged_ns: int) -> None:
        """Flush when an alert reaches ``min_age``, as no regular flush may see it firing.

        Before a first escalation, also flush after ``paged_ns`` as the pager's group would, because only a flush
        notices a mute. An alert that is old enough waits as long, so that the lead is spared the pager's blips.
        """
        min_age_ns, escalation = self._shared.pipeline.min_age_ns, self.escalation
        wait_ns = min_age_ns - max(now_ns - alert.incident_began_ns, 0)
        is_quiet = escalation.is_quiet(now_ns, min_age_ns)
        if wait_ns < 0:
            if not is_quiet or alert_hash(alert.labels) in escalation.acknowledged:
                return  # A flapping alert must not call the lead more often than the pager.
            wait_ns = paged_ns
        elif is_quiet:
            wait_ns = min(wait_ns, max(paged_ns, spacing_ns(min_age_ns)))
        self.flush_by(self._shared.context.clock.monotonic_us() + wait_ns // 1000 + MARGIN_US)

    def watch_after(self, time_us: int, escalation: Escalation) -> int | None:
        """When the group next looks for mutes that begin or end; None if its regular flushes are enough."""
        min_age_ns, paged_ns = self._shared.pipeline.min_age_ns, self.pager.group_interval_ns
        interval_us = min(paged_ns, escalation.watch_ns or paged_ns) // 1000
        is_slower = min_age_ns and interval_us < self._shared.interval_us
        if not is_slower or escalation.has_begun:
            return None
        if not escalation.is_quiet(escalation.flushed_ns, min_age_ns):
            if not escalation.watch_ns:
                return None
            # A muted alert of the next outage cannot be old enough before the group is quiet.
            clock = self._shared.context.clock
            quiet_us = clock.monotonic_us() + (escalation.passed_ns + min_age_ns - clock.now_ns()) // 1000
            time_us = max(time_us, quiet_us)
        return self.timer.due_after(time_us, interval_us)

    # The flush

    def _begin_flush(self, due_us: int) -> None:
        context = self._shared.context
        self.state = GroupState.PREPARING
        self._flushes += 1
        is_early = self._flushes == 1 or self.timer.was_asked_for(due_us)
        only_for = (
            self._fired if self._awaited is _Awaited.EXTRA_FLUSH and self.timer.is_extra(due_us) else _NONE
        )
        self.timer.forget_asked()
        self._await(_STILL_AWAITED.get(self._awaited, _Awaited.NONE) if is_early else _Awaited.NONE)
        now_us = self.flushed_us = context.clock.monotonic_us()
        self.rows.has_flushed = True
        deadline_us = now_us + self.route.options.flush_limit_us + int(context.timing.cluster_wait_s() * 1e6)
        running = _RunningFlush(self._flushes, self._cut_off_began_us or now_us, deadline_us, only_for)
        self._cut_off_began_us, self._fired = 0, only_for
        running.task = asyncio.get_running_loop().create_task(self._run_flush(running, due_us))
        self._running += (running,)
        context.flushing[running.task] = self

    async def _flush(self, running: _RunningFlush, due_us: int) -> None:
        """Take the alerts through the receiver's pipeline, and forget those whose resolution was notified."""
        context = self._shared.context
        await context.clock.pause()
        late_us = context.clock.monotonic_us() - due_us
        now_ns = context.clock.now_ns() - (late_us * 1000 if 0 < late_us <= LATE_MAX_US else 0)
        if context.log.isEnabledFor(logging.DEBUG):
            self._log(logging.DEBUG, "Flushing", alerts=len(self.rows))
        flush, snapshot = await self._prepare(now_ns, running.deadline_us, running.began_us, running.number)
        running.snapshot, alerts = snapshot, snapshot.alerts()
        if self._undelivered or running.only_for:
            flush = flush._replace(lingering=self._undelivered, only_for=running.only_for)
        is_pager = self._shared.pipeline.has_receivers and not self._shared.pipeline.min_age_ns
        if is_pager and (alerts.resolved or self._blips.found_ns):
            self._blips = self._blips.after_flush(alerts, now_ns, self.route.options.group_interval_ns)
            self._await(self._awaited)
        pending = await self._shared.pipeline(flush, alerts)
        if self.escalation is not NO_ESCALATION and (
            watch_us := self.watch_after(context.clock.monotonic_us() + MARGIN_US, self.escalation)
        ):
            self.flush_by(watch_us)
        if context.on_flushed is not None:
            await context.on_flushed(self, flush, alerts)
        for other in self._running:
            if other is not running:
                other.held += self.rows.stored()
        self._forget_resolved(flush, snapshot, pending)

    async def renew(self, flush: Flush, before: Alerts) -> tuple[Flush, Alerts]:
        """See :class:`amfast.dispatch.flush.FlushedGroup`."""
        renewed, snapshot = await self._prepare(
            self._shared.context.clock.now_ns(), flush.deadline_us, flush.began_us, flush.number
        )
        alerts = snapshot.alerts()
        has_ended = snapshot.has_texts and not frozenset(alerts.resolved).isdisjoint(before.firing)
        if (
            has_ended
            and not self._fired
            and self._running
            and (flushed := self._running[-1].snapshot) is not None
        ):
            self._fired = frozenset(flushed.alerts().firing)
        is_calm = self._awaited in (_Awaited.NONE, _Awaited.MISSED)
        if has_ended and is_calm and not (self.is_halted or self.escalation.has_begun):
            # Alertmanager would have sent it as firing. What fires next must not wait for a whole interval.
            self._await(_Awaited.RELAPSE if alerts.firing else _Awaited.SUCCESSOR)
        first_now_ns = flush.first_now_ns or flush.now_ns
        return renewed._replace(lingering=flush.lingering, first_now_ns=first_now_ns), alerts

    def mark_muted(self, intervals: tuple[str, ...], alerts: Alerts) -> None:
        """See :class:`amfast.dispatch.flush.FlushedGroup`."""
        self.rows.muted_by = intervals
        if intervals and (keep := self._shared.context.recording.keep) is not None:
            if alerts.has_texts:
                starts_ns = alerts.starts_ns(0, len(alerts))
                keep(GroupMuted(self.info, intervals, alerts.hashes, starts_ns, alerts.resolved))
            else:
                keep(GroupMuted(self.info, intervals, (), ()))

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
            self.key,
            self.labels,
            route.options.repeat_interval_ns,
            now_ns,
            deadline_us,
            began_us,
            self.due_us,
            route.options.labels,
            route.active_time_intervals,
            route.mute_time_intervals,
            number,
            info,
            interval_us=self._shared.interval_us,
            shifts=route.shifts,
            pager_of=self._pager_of,
        )

    async def _prepare(
        self, now_ns: int, deadline_us: int, began_us: int, number: int
    ) -> tuple[Flush, Snapshot]:
        """Take the snapshot of the alerts, and render the route labels over them."""
        context, has_receivers = self._shared.context, self._shared.pipeline.has_receivers
        recording = context.recording
        info = self._info_with_route if recording.record else self.info if recording.keep else None
        with_texts = has_receivers or recording.record is not None
        snapshot = await snapshot_between_requests(
            self.rows, context.arrivals, context.clock, with_texts=with_texts
        )
        flush = self.flush_at(now_ns, deadline_us, self, info, began_us, number)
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
        self._pending, self._undelivered = pending or _NONE, _NONE
        snapshot.forget_resolved(pending)
        if pending and len(pending) == len(self.rows) and not self._has_firing():
            self._await_new_life(flush.only_for)

    async def _run_flush(self, running: _RunningFlush, due_us: int) -> None:
        """Flush, log what goes wrong, and go on with the next flush or end the group."""
        context, has_failed = self._shared.context, True
        try:
            await self._flush(running, due_us)
            has_failed = False
        except NotifyError as error:
            # The delivery has logged it, and the traceback refers to the error itself.
            error.with_traceback(None)
        except asyncio.CancelledError:
            if running.is_cut_off or (running.task.cancelling() and not running.is_late):
                raise
            limit_s = (running.deadline_us - (self.flushed_us or 0)) / 1e6
            late = f"notifying did not end within {limit_s:g} s"
            self._log_failure(late if running.is_late else "CancelledError: from within")
        except Exception as defect:  # noqa: BLE001 - a defect must not end the group
            self._log_failure(f"{type(defect).__name__}: {defect}")
        finally:
            self.has_failed, running.due_us = has_failed, None
            self._running = tuple([other for other in self._running if other is not running])
            is_latest = running.number == self._flushes
            # A cancelled task keeps this frame, which must not refer to it.
            del context.flushing[running.task], running.task
        self._go_on(is_latest=is_latest)

    def _go_on(self, *, is_latest: bool) -> None:
        """After a flush: end the group if it is empty, or else begin the flush that is overdue, or rest."""
        if self.is_halted:
            return
        if not self.rows and not self._running:
            self.state = GroupState.HALTED
            self.timer.stop()
            self.timer.due_us = self.rows.on_alert = None
            self.rows.close()
            if self._blips is not NO_BLIPS:
                self._shared.ended.keep(self.key, self._blips, self._shared.context.clock.now_ns())
            self._shared.context.on_empty(self)
        elif is_latest and self.state is GroupState.OVERDUE:
            self._begin_flush(self._shared.context.clock.monotonic_us())
        elif is_latest:
            self.state = GroupState.RESTING

    def _log_failure(self, why: str) -> None:
        self._log(logging.ERROR, "Flush failed, trying again at the next interval", err=why)

    def _log(self, level: int, text: str, **more: object) -> None:
        attrs = {"aggrGroup": self.key, "receiver": self.rows.receiver, **more}
        self._shared.context.log.log(level, text, extra={"attrs": attrs}, stacklevel=2)
