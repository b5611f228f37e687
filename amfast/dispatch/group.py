"""An aggregation group: the alerts of one route that share their group labels, flushed together by a timer.

The timer is set again at the start of every flush, so the period is fixed whatever a flush takes; a flush that
outlasts the period delays the next one, which then starts at once (docs/alertmanager/notify.md, Groups).
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable, Coroutine
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Final, cast

from amfast._ext.alerts.grouping import Places
from amfast._ext.alerts.snapshot import Snapshot
from amfast._ext.deadlines import Deadlines
from amfast._ext.group import GroupRoute, PlainGroup, Sent
from amfast.dispatch.flush_timers import FlushTimers
from amfast.dispatch.group_details import GroupDetails
from amfast.dispatch.route import Route
from amfast.events import AlertResolved, GroupInfo, GroupMuted, Recording
from amfast.model.alert import make_alert
from amfast.model.flush import (
    STAGGER,
    Flush,
    FlushCache,
    FlushPipeline,
    GroupName,
    Outcome,
    RenderLabels,
    outcome_of,
)
from amfast.model.flush_alerts import Alerts
from amfast.model.group_name import id_of
from amfast.model.labels import labels_order
from amfast.model.notification import NotifyError
from amfast.runtime.clock import Clock

_NOTHING: Final[frozenset[int]] = frozenset()
ALERTS_A_SLICE = 1000
"""Looked at before the event loop may go on: a millisecond."""
COMPARISONS_A_SLICE = 10_000
"""For which there is as much time: among a million alerts each takes twice as long as among a few thousand."""


def _is_cancelled() -> bool:
    """Whether the task that runs was cancelled, and not just something that it waited for."""
    task = asyncio.current_task()
    return task is not None and task.cancelling() > 0


def _ignore(_names: object) -> None:
    """Leave the group as it is."""


@dataclass(frozen=True, slots=True)
class GroupContext:
    """What the groups of one dispatcher share."""

    clock: Clock
    flush_timers: FlushTimers
    """Of flushes to begin."""
    turns: FlushTimers
    """Of this node's turns in flushes that had nothing to say when they began."""
    deadlines: Deadlines[Group]
    log: logging.Logger
    cluster_wait_s: Callable[[], float]
    has_met: Callable[[str], bool]
    """Whether another node told of the group with this key at the moment at which this one did."""
    met_us: Callable[[], int]
    """When that was for the last time, of any group; 0 for never. Others that tell in step with it move with it."""
    not_before_us: int
    """Monotonic time before which no group flushes."""
    on_empty: Callable[[Group], None]
    render_labels: RenderLabels
    recording: Recording
    turn: asyncio.Lock = field(default_factory=asyncio.Lock)
    """Held for one round of the event loop between two slices of work; so however many groups have a long flush at one
    time, other things come in between."""


@dataclass(slots=True, eq=False)
class _Turn:
    """A flush that had nothing to say when it began, and looks again when it is this node's turn."""

    group: Group
    snapshot: Snapshot
    cache: FlushCache
    began_us: int
    wait_s: float
    next_us: int | None
    """When the next flush of the group is due."""
    due_us: int | None = None

    def tick(self) -> None:
        """See :class:`amfast.dispatch.flush_timers.Due`."""
        self.group.take_turn(self)


def group_route(route: Route, pipeline: FlushPipeline, places: Places, context: GroupContext) -> GroupRoute:
    """What all groups of a route are made with."""
    details = GroupDetails(route, context.clock, context.render_labels)
    return GroupRoute(route, pipeline, context, places, details, make_alert)


class Group(PlainGroup):
    """Built for its first alert, which decides when the first flush comes once the group was started."""

    # With anything in ``__dict__``, each group would take 300 bytes more from its first alert on.
    __slots__ = ("__dict__", "__weakref__")

    route: Route
    pipeline: FlushPipeline
    _context: GroupContext
    _flushing: asyncio.Task[None] | Sent | _Turn | None

    @cached_property
    def told_of(self) -> GroupInfo:
        """What events say of the group."""
        return GroupInfo(self.key, self.labels, self.members.receiver, name=self.identity)

    @cached_property
    def _told_of_with_route(self) -> GroupInfo:
        """What notifications say of the group."""
        return replace(self.told_of, matchers=self.route.matchers, uuid=self._context.recording.new_id())

    @property
    def identity(self) -> GroupName:
        """What stays the same over a reload."""
        return self.route.name, self.values

    @cached_property
    def id(self) -> str:
        """What clients ask for it by."""
        return id_of(self.identity)

    @cached_property
    def order(self) -> tuple[object, str]:
        """By what groups are listed: their labels, then the receiver."""
        return labels_order(self.labels), self.members.receiver

    def succeed(self, old: Group, *, at_once: bool = False) -> None:
        """Before the start: go on where a halted group of the same labels stopped, if the route is what it was.

        ``at_once`` has it flush now, unless it waits for its first flush, and then in the same beat.
        """
        if old.route.options != self.route.options or (due_us := old.next_due_us()) is None:
            return
        if self.route.active_time_intervals or self.route.mute_time_intervals:
            self.members.muted_by = old.members.muted_by
        if old._is_cut_off:
            self._began_us = old._began_us
        self._has_waited = old._has_waited or old._flushes > 0
        self.flushed_us = old.flushed_us
        self._owed, self.members.on_join = old._owed, old.members.on_join and self._wake
        self._beat_us = due_us
        if at_once and self._has_waited:
            due_us = min(due_us, self._context.clock.monotonic_us())
        self.due_us = max(due_us, self._context.not_before_us)

    def next_due_us(self) -> int | None:
        """When to flush next, for a life to come: a flush that is under way, was cut off or failed is made again."""
        is_owed = self.is_flushing or self._is_cut_off or self._has_failed or self._tick_missed
        if self.due_us is None or not is_owed:
            return self.due_us
        return self.due_us - self.route.options.group_interval_ns // 1000

    def resume(self, due_us: int) -> None:
        """Before the start: wait until this time, or no longer than a wait can last, instead of beginning anew."""
        clock, options = self._context.clock, self.route.options
        longest_us = max(options.group_wait_ns, options.group_interval_ns) // 1000
        self._beat_us = min(due_us, clock.monotonic_us() + longest_us)
        self.due_us = max(self._beat_us, self._context.not_before_us)

    def halt(self, *, is_reload: bool = False) -> asyncio.Task[None] | None:
        """Begin no flush any more; returns the one that is under way.

        At a reload it is given up while it waits for its turn, as it has told nobody yet.
        """
        self._is_halted = True
        if self._flushing is None:
            return None
        wait_s = self._context.cluster_wait_s() * (1 + STAGGER)
        awaits_turn = self._context.clock.monotonic_us() < self._began_us + int(wait_s * 1e6)
        if self._is_late or (is_reload and awaits_turn):
            self.cut_off()
        return self._task()

    def cut_off(self) -> None:
        """Give up a flush that is under way, to be made again."""
        if self._flushing is not None:
            self._is_cut_off = True
            self._cancel_flush()

    async def let_go(self) -> None:
        """Hold no alert any more."""
        while not self.members.close(ALERTS_A_SLICE * 10):
            await self._context.clock.sleep(0)

    def foresee(self, now_ns: int) -> Flush:
        """A flush as it would begin at that time. It changes nothing, but ``look_again`` is that of the group."""
        flush = self._flush_at(now_ns, self._context.clock.monotonic_us())
        return flush.replace(mark_muted=_ignore, renew=None, told_of=None)

    def _task(self) -> asyncio.Task[None] | None:
        """The flush under way, as something that can be waited for."""
        if isinstance(self._flushing, Sent):
            self._go_on(self._flushing.outcome.wait())
        elif isinstance(self._flushing, _Turn):
            self._make_after_all(self._flushing)
        return cast("asyncio.Task[None] | None", self._flushing)

    def _cancel_flush(self) -> None:
        task = self._task()
        if task is not None:
            asyncio.get_running_loop().call_soon(task.cancel)  # once it has begun, so that it hears of it

    def _log_flush(self) -> None:
        attrs = {"aggrGroup": self.key, "receiver": self.members.receiver, "alerts": len(self.members)}
        self._context.log.debug("Flushing", extra={"attrs": attrs})

    def _is_cached(self, cache: FlushCache, now_ns: int) -> bool:
        """Whether the flush that begins has nothing to say, as the last one had not. Then it is counted, not made."""
        members = self.members
        self._cache = None  # unless they hold
        if (
            members.version != self._cache_version
            or not members.all_fire(now_ns)
            or not cache.mute_alike(now_ns)
        ):
            return False
        wait_s = self._context.cluster_wait_s() if cache.awaits_turn else 0.0
        if not wait_s and not cache.are_logged(now_ns):
            return False
        self._cache = cache
        cache.count_muted()
        if wait_s:
            snapshot = Snapshot(members, now_ns, make_alert)
            snapshot.look(len(members), closely=False)
            self._flushing = turn = _Turn(self, snapshot, cache, self._began_us, wait_s, self.due_us)
            self._context.turns.put(self._began_us + int(wait_s * 1e6), turn)
        else:
            self._end_cached(cache, self.due_us)
        return True

    def _end_cached(self, cache: FlushCache, next_us: int | None) -> None:
        """A flush has ended without a word."""
        cache.count_looks(next_us)
        self._has_failed = False
        self._end_flush()

    def take_turn(self, turn: _Turn) -> None:
        """Look whether there is still nothing to say."""
        if turn.cache.are_logged(turn.snapshot.now_ns):
            self._flushing = None
            self._end_cached(turn.cache, turn.next_us)
        else:
            self._make_after_all(turn)

    def _make_after_all(self, turn: _Turn) -> None:
        """Have a task do what is left of a flush."""
        self._cache = turn.due_us = None
        limit_us = self.route.options.flush_limit_us + int(turn.wait_s * 1e6)
        flush = self._flush_at(turn.snapshot.now_ns, turn.began_us + limit_us)
        flush.began_us, flush.turn_s, flush.next_us = turn.began_us, turn.wait_s, turn.next_us
        self._finish_in_task(flush, turn.snapshot, self._tell_late(flush, turn))

    async def _tell_late(self, flush: Flush, turn: _Turn) -> frozenset[int]:
        while not turn.snapshot.look_back(ALERTS_A_SLICE):
            await self._pause()
        return await outcome_of(turn.cache.tell(flush, turn.snapshot.told()))

    def _finish_in_task(self, flush: Flush, snapshot: Snapshot | None, outcome: Outcome | None) -> None:
        """Have a task wait for what a flush has to wait for."""
        work = self._finish_flush(flush, snapshot, outcome, is_sent=isinstance(self._flushing, Sent))
        self._flushing = asyncio.get_running_loop().create_task(work)

    async def _finish_flush(
        self, flush: Flush, snapshot: Snapshot | None, outcome: Outcome | None, *, is_sent: bool
    ) -> None:
        """Wait for what a flush has to wait for. Without a snapshot it has not begun: there are many alerts."""
        self._context.deadlines.add(self, flush.deadline_us)
        try:
            if not is_sent:
                await self._wait_in_line(outcome)
            if snapshot is None or outcome is None:
                snapshot = await self._snapshot(flush.now_ns)
                alerts = snapshot.told()
                outcome = self.pipeline(await self._with_labels(flush, alerts), alerts)
            owed = outcome if isinstance(outcome, frozenset) else await outcome
            self._forget_ended(snapshot, owed, is_recorded=flush.told_of is not None)
            self._keep_cache(flush, snapshot)
        except NotifyError as error:
            error.with_traceback(None)  # which holds the error itself, in a circle; the log has heard of it
        except asyncio.CancelledError:
            if self._is_cut_off or (not self._is_late and _is_cancelled()):
                raise  # whoever did that sees to the rest
            limit_s = self._limit_us() / 1e6
            self._log_failure(
                f"the flush did not end within {limit_s:g} s"
                if self._is_late
                else "CancelledError: from within"
            )
        except Exception as defect:  # noqa: BLE001 - the log hears of it
            self._log_defect(defect)
        finally:
            self._context.deadlines.discard(self, flush.deadline_us)
            self._flushing = None
        self._end_flush()

    async def _wait_in_line(self, outcome: Outcome | None) -> None:
        """Before the work of a flush: to begin one takes little, so that dozens have begun in this turn."""
        try:
            await self._context.clock.sleep(0)
        except asyncio.CancelledError:
            if isinstance(outcome, Coroutine):
                outcome.close()
            raise

    def _still_owed(
        self, snapshot: Snapshot, owed: frozenset[int], record: Callable[[AlertResolved], None] | None
    ) -> frozenset[int]:
        """Those of the alerts that have ended whose end is owed; the end of the others is recorded."""
        ended, before = snapshot.told().ended(), self._owed
        if record is not None:
            for alert, its_hash in zip(ended, ended.hashes, strict=True):
                if its_hash not in before:
                    record(AlertResolved(alert, self.told_of))
        return owed.intersection(ended.hashes)

    def _wake(self) -> None:
        """An alert came while all others here were over, and muted. It waits as the first one of a group does."""
        self.members.on_join = None
        if self.due_us is not None and not self.is_flushing and not self._is_halted:
            self._beat_us = self._context.clock.monotonic_us() + self.route.options.group_wait_ns // 1000
            self._context.flush_timers.put(self._beat_us, self)

    def give_up(self) -> None:
        """Give up the flush that is under way."""
        if self._flushing is not None:
            self._is_late = True
            self._cancel_flush()

    async def _with_labels(self, flush: Flush, alerts: Alerts) -> Flush:
        """The flush with route labels that are texts."""
        if not self._way.renders_labels:
            return flush
        steps = self._context.render_labels(flush, alerts)
        while True:
            try:
                next(steps)
            except StopIteration as end:
                labels, problems = end.value
                break
            await self._pause()
        for problem in problems:
            attrs = {"aggrGroup": self.key, "receiver": flush.receiver, "err": problem}
            self._context.log.error("A route label is left out", extra={"attrs": attrs})
        return flush.replace(route_labels=labels)

    def _mark_muted(self, names: tuple[str, ...]) -> None:
        self.members.muted_by = names
        if names and self._context.recording.keep is not None:
            self._context.recording.keep(GroupMuted(self.told_of, names))

    def _look_again(self, time_us: int) -> None:
        if self.due_us is not None and time_us < self.due_us and not self._is_halted:
            self._context.flush_timers.put(time_us, self)

    async def _snapshot(self, now_ns: int) -> Snapshot:
        """The same of as many as there are."""
        closely = self._way.has_receivers or self._context.recording.record is not None
        while not self.members.sort(COMPARISONS_A_SLICE):
            await self._pause()
        snapshot = Snapshot(self.members, now_ns, make_alert)
        while not snapshot.look(ALERTS_A_SLICE, closely):
            await self._pause()
        return snapshot

    async def _pause(self) -> None:
        async with self._context.turn:
            await self._context.clock.sleep(0)

    async def _renew(self, flush: Flush) -> tuple[Flush, Alerts]:
        """The flush as it would be if it began now. After a reload no alert joins any more; it tells what it has."""
        now_ns = self._context.clock.now_ns()
        alerts = (await self._snapshot(now_ns)).told()
        return await self._with_labels(self._flush_at(now_ns, flush.deadline_us), alerts), alerts

    def _log_defect(self, defect: Exception) -> None:
        """Not a failure to notify but a defect of ours: the group goes on, and the log says what it was."""
        self._log_failure(f"{type(defect).__name__}: {defect}")

    def _log_failure(self, text: str) -> None:
        attrs = {"aggrGroup": self.key, "receiver": self.route.options.receiver, "err": text}
        self._context.log.error("Flush failed, trying again at the next interval", extra={"attrs": attrs})
