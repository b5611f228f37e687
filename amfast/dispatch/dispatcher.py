"""The dispatcher: it puts alerts into their groups, and starts and stops the groups of one configuration."""

import asyncio
import contextlib
import logging
from collections.abc import Awaitable, Callable, Generator, Iterable, Iterator, Mapping, Sequence
from functools import partial

from amfast._ext.alerts.grouping import GroupRows, Places
from amfast._ext.alerts.table import StoredAlert
from amfast._ext.containers.large import LargeDict
from amfast.dispatch.flush import Flush, FlushCounts, FlushPipeline, RenderLabels
from amfast.dispatch.flush_timers import SPACING_US, Entry, FlushTimers
from amfast.dispatch.group import Group, GroupContext, GroupRoute
from amfast.dispatch.group_details import GroupDetails, recorded_route
from amfast.dispatch.group_list import GroupList
from amfast.dispatch.group_timer import GroupTimer, GroupTiming, RouteTiming
from amfast.dispatch.route import Route
from amfast.dispatch.route_cache import RouteCache, RoutedTo
from amfast.events import AlertCreated, AlertGrouped, Event, Recording
from amfast.matching.budget import Budget, OverBudgetError
from amfast.matching.search_thread import SearchThread
from amfast.memory.flush_gate import FlushGate
from amfast.model.alert import Alert, make_alert
from amfast.model.group_name import GroupName
from amfast.model.labels import Labels
from amfast.model.metric import Family, single
from amfast.runtime.arrivals import OTHERS_S, Arrivals
from amfast.runtime.clock import Clock, wall_ns
from amfast.runtime.gate import MANY
from amfast.runtime.slices import batches, emptying, in_steps
from amfast.runtime.work_queue import WorkQueue

MakeGroup = Callable[[GroupRoute, tuple[str, ...], int, tuple[Route, ...]], Group]
"""Builds a group, from the arguments of :class:`Group` and all routes that take its first alert."""
_LATE_ROUTING = "late routing"
"""All alerts that wait for a long search count as one arrival, so that a stream of them does not delay every flush."""


def plain_group(
    shared: GroupRoute, values: tuple[str, ...], starts_ns: int, _routes: tuple[Route, ...]
) -> Group:
    return Group(shared, values, starts_ns)


class Dispatcher:
    """Groups live from their first alert until their last one was notified as resolved.

    ``pipelines`` has one entry per receiver that a route names. A reload builds a new dispatcher, which takes over
    ``places``. Its groups do not flush before :meth:`run` was called, so that none notifies only half its alerts.
    """

    def __init__(  # noqa: PLR0913 - all of it by name
        self,
        root: Route,
        pipelines: Mapping[str, FlushPipeline],
        places: Places,
        *,
        clock: Clock,
        log: logging.Logger,
        cluster_wait_s: Callable[[], float],
        not_before_us: int,
        render_labels: RenderLabels,
        recording: Recording | None = None,
        take_collision: Callable[[str], bool] = lambda _key: False,
        collided_us: Callable[[], int] = lambda: 0,
        on_concluded: Callable[[Group, Flush], None] | None = None,
        counts: FlushCounts | None = None,
        flush_clock: Clock | None = None,
        spacing_us: int = SPACING_US,
        route_cache: RouteCache | None = None,
        arrivals: Arrivals | None = None,
        make_group: MakeGroup = plain_group,
        is_shared_copy: Callable[[StoredAlert], bool] = lambda _alert: False,
        gate: FlushGate | None = None,
    ) -> None:
        self._root = root
        self.loaded_us = clock.monotonic_us()
        """Before this time the routes may have had other keys in the notification log."""
        self._route_cache = route_cache or RouteCache(root)
        self._pipelines = pipelines
        self._places = places
        self._clock = clock
        self._groups = GroupList()
        self._cancelled: list[list[Entry]] = []
        """The cancelled timers, kept until there is time to free them."""
        self._group_routes: dict[Route, GroupRoute] = {}
        self._make_group = make_group
        self._is_shared_copy = is_shared_copy
        flush_clock = flush_clock or clock
        self._arrivals = arrivals or Arrivals(clock)
        self._timing = GroupTiming(
            flush_clock,
            FlushTimers(flush_clock, MANY, origin=GroupTimer.origin),
            FlushTimers(flush_clock, MANY, spacing_us, GroupTimer.origin),
            cluster_wait_s,
            take_collision,
            collided_us,
            not_before_us,
        )
        self._context = GroupContext(
            log,
            self._groups.forget,
            render_labels,
            recording or Recording(),
            self._arrivals,
            counts or FlushCounts(),
            on_concluded,
            gate,
        )
        self._late = WorkQueue(clock, on_done=partial(self._arrivals.end, _LATE_ROUTING))
        """Routes the alerts whose matching exceeds its budget."""
        self._thread = SearchThread(clock)
        self._is_running = False
        self._firing_at_halt: dict[Group, dict[int, bool]] = {}
        """See :meth:`Group.catch_up`."""

    @property
    def root(self) -> Route:
        return self._root

    def group_of(self, route: Route, labels: Labels) -> Group | None:
        """The group of alerts with these labels on a route that takes them, if it is there."""
        return self._groups.get(route, route.group_values(labels))

    def routes_of(self, labels: Labels) -> tuple[Route, ...]:
        """The routes that would take an alert with these labels; none if routing it takes long."""
        try:
            return self._route_cache.of(labels, Budget()).routes
        except OverBudgetError:
            return ()

    @property
    def render_labels(self) -> RenderLabels:
        """Renders the labels of a route that are templates."""
        return self._context.render_labels

    def pipelines(self) -> Mapping[str, FlushPipeline]:
        """The pipelines of all receivers that a route names."""
        return self._pipelines

    def pipeline_of(self, route: Route) -> FlushPipeline:
        """The pipeline to which the groups of a route are flushed."""
        return self._pipelines[route.options.receiver]

    def begin(self) -> None:
        """Take over the places, so that alerts are grouped by this dispatcher's routes from now on."""
        kinds = self._route_cache.kinds
        self._places.begin(kinds.names, kinds.tested, kinds.of, kinds.prefilter)

    async def run(self) -> None:
        """Let the groups flush."""
        self._is_running = True
        clock = self._clock
        for group in self._groups:
            group.start(clock.now_ns(), clock.monotonic_us())
            await clock.pause()

    def place(self, unplaced: Sequence[StoredAlert]) -> None:
        """Put alerts into their groups. They differ from all earlier ones in the labels that routing reads."""
        for stored in unplaced:
            if self._places.join(stored):
                continue
            labels = self._places.routed_labels(stored)
            try:
                routed_to = self._route_cache.of(labels, Budget())
            except OverBudgetError:
                self._arrivals.begin(_LATE_ROUTING, OTHERS_S)
                self._late.add(partial(self._place_late, stored))
            else:
                self._put(stored, labels, routed_to)

    def _put(self, stored: StoredAlert, labels: Labels, routed_to: RoutedTo) -> None:
        """Put an alert into its groups, which may have to be made."""
        groups = []
        for route in routed_to.routes:
            values = route.group_values(labels)
            group = self._groups.get(route, values)
            if group is None:
                shared = self._group_route(route)
                group = self._make_group(shared, values, stored.starts_at_ns, routed_to.routes)
                self._groups.add(group)
                if self._is_running:
                    group.start(self._clock.now_ns(), self._clock.monotonic_us())
                    if self._is_shared_copy(stored):
                        group.await_post()
            groups.append(group.rows)
        self._places.put(stored, tuple(groups), routed_to.receivers_json, routed_to.receivers)

    async def _place_late(self, stored: StoredAlert) -> None:
        """Find the groups of one alert, and record them."""
        if self._places.join(stored):
            return
        labels = self._places.routed_labels(stored)
        routed_to = await self._thread.within_budget_or_apart(partial(self._route_cache.of, labels))
        if not self._places.join(stored):  # A similar alert may have been placed meanwhile.
            self._put(stored, labels, routed_to)
        to_recorder = self._context.recording.to_recorder
        if to_recorder is not None:
            self._record_groups(to_recorder, make_alert(*stored.fields()), routed_to.routes)

    async def routed(self) -> None:
        """Return when all alerts have their groups, including those that need a long search."""
        await self._late.done()

    def _group_route(self, route: Route) -> GroupRoute:
        """What the groups of a route have in common."""
        group_route = self._group_routes.get(route)
        if group_route is None:
            context = self._context
            pipeline = self.pipeline_of(route)
            clock = self._timing.clock
            details = GroupDetails(route, clock, context.render_labels, recorded_route(route, pipeline))
            timing = RouteTiming(self._timing, route.options.group_interval_ns // 1000)
            group_route = GroupRoute(
                route, pipeline, clock, timing, self._is_shared_copy, self._places, details, context
            )
            self._group_routes[route] = group_route
        return group_route

    def record(self, posted: Sequence[tuple[bool, Alert]]) -> None:
        """Record alerts that were posted: which are new, and which groups they are in."""
        to_recorder = self._context.recording.to_recorder
        if to_recorder is None:
            return
        for is_new, alert in posted:
            if is_new:
                to_recorder(AlertCreated(alert))
        for _, alert in posted:
            with contextlib.suppress(OverBudgetError):  # It is recorded when it has its groups.
                self._record_groups(to_recorder, alert, self._route_cache.of(alert.labels, Budget()).routes)

    def _record_groups(self, record: Callable[[Event], None], alert: Alert, routes: Iterable[Route]) -> None:
        for route in routes:
            group = self.group_of(route, alert.labels)
            if group is not None:
                record(AlertGrouped(alert, group.info))

    async def record_all(self) -> None:
        """Record the groups of all stored alerts, after the groups were made anew."""
        for group in self._groups:
            if not self._context.recording.to_recorder:
                continue
            for stored in group.rows.stored():
                # A reload may have turned the recorder off during the pause.
                if (to_recorder := self._context.recording.to_recorder) is not None:
                    to_recorder(AlertGrouped(make_alert(*stored.fields()), group.info))
                await self._clock.pause()

    def rows_in_order(self) -> Generator[None, None, list[GroupRows]]:
        """The rows of all groups, sorted in steps by the labels of the group and then by its receiver.

        Some of the groups may have ended.
        """
        return self._groups.rows_in_order()

    def groups(self) -> Iterator[Group]:
        """All groups. The event loop may go on meanwhile: see :meth:`GroupList.__iter__`."""
        return iter(self._groups)

    def flushes_in_progress(self) -> int:
        return len(self._context.busy)

    def routes_with_groups(self) -> list[Route]:
        return self._groups.routes()

    def rows_by_key(self) -> Iterator[tuple[str, GroupRows]]:
        """The key and the rows of each present group. A group may end while the caller iterates."""
        for group in self._groups:
            if not group.rows.is_closed:
                yield group.key, group.rows

    def timers(self) -> Iterator[tuple[GroupName, int]]:
        """The name of each group, and the wall time in ns from which the next process flushes it."""
        offset_ns = wall_ns(self._clock, 0)
        for group in self._groups:
            if (due_us := group.saved_due_us()) is not None:
                yield group.identity, offset_ns + due_us * 1000

    def resume(self, timers: Mapping[GroupName, int]) -> None:
        """Give groups that have no timer yet the flush times that :meth:`timers` gave before a restart."""
        offset_ns = wall_ns(self._clock, 0)
        for group in self._groups:
            due_ns = timers.get(group.identity)
            if due_ns is not None:
                group.resume((due_ns - offset_ns) // 1000)

    async def succeed(self, old: Dispatcher, *, is_changed: bool = False) -> None:
        """Before :meth:`run`: let the groups continue where those of a halted dispatcher stopped.

        If the configuration ``is_changed``, the groups that are past their ``group_wait`` flush now and count their
        ``group_interval`` from now. With the old phase, their next change could be notified later than by Alertmanager.
        """
        predecessors: LargeDict[GroupName, Group] = LargeDict()
        for group in old._groups:
            predecessors[group.identity] = group
            await self._clock.pause()
        for group in self._groups:
            if (predecessor := predecessors.get(group.identity)) is not None:
                group.succeed(predecessor, flush_now=is_changed)
                if is_changed and group.due_us is not None and not predecessor.is_in_group_wait():
                    group.timer.set_phase(self._clock.monotonic_us())
                if (was_firing := old._firing_at_halt.pop(predecessor, None)) is not None:
                    await group.catch_up(was_firing)
            await self._clock.pause()
        await in_steps(emptying(predecessors), self._clock.pause)

    async def flush_all(self) -> None:
        """Give the groups an extra flush, except for those that are being flushed or wait for their first flush."""
        for group in self._groups:
            if not group.is_flushing and not group.is_in_group_wait():
                group.flush_by(self._clock.monotonic_us())
            await self._clock.pause()

    async def halt(
        self, *, is_reload: bool = False, drain: Callable[[], Awaitable[None]] | None = None
    ) -> None:
        """Flush no more, and suspend the groups' consumers. ``drain`` waits for those that cannot stop at once."""
        self._is_running = False
        await self._late.stop()
        all_timers = self._timing.on_time, self._timing.together
        self._cancelled += [timers.clear() for timers in all_timers]
        for groups in batches(self._groups):
            if cancelled := [task for group in groups if (task := group.halt()) is not None]:
                await asyncio.wait(cancelled)
            await self._clock.pause()
        self._cancelled += [timers.clear() for timers in all_timers]  # Flushes may have set timers meanwhile.
        if drain is not None:
            await drain()
        if is_reload:
            await self._note_firing()

    async def _note_firing(self) -> None:
        for group in self._groups:
            if group.rows.on_alert is not None:
                self._firing_at_halt[group] = group.firing_by_row()
            group.forget_names()
            await self._clock.pause()

    async def stop(self) -> None:
        """Halt, and release the alerts."""
        await self.halt()
        await self.let_go()

    async def let_go(self) -> None:
        """Release all alerts."""
        groups = iter(self._groups)
        leaving = self._groups.clear()
        self._context.busy.clear()
        self._context.overdue.clear()
        for group in groups:
            self._firing_at_halt.pop(group, None)
            await group.let_go()
            await self._clock.pause()
        for steps in (leaving, *map(emptying, self._cancelled)):
            for _ in steps:
                await self._clock.pause()

    def metrics(self) -> Iterator[Family]:
        yield single(
            "alertmanager_dispatcher_aggregation_groups",
            "gauge",
            "Aggregation groups with alerts.",
            len(self._groups),
        )
        for name, why in (
            ("limit_reached", "the number of groups has no limit"),
            ("creation_retries", "nobody else makes groups at the same time"),
            ("creation_given_up", "no alert goes without its group"),
        ):
            full_name = f"alertmanager_dispatcher_aggregation_group_{name}_total"
            yield single(full_name, "counter", f"Always 0: {why}.", 0)
