"""The dispatcher: which groups the alerts of a place belong to, and when all groups are there."""

from __future__ import annotations

import asyncio
import contextlib
import logging
from collections.abc import Callable, Generator, Iterable, Iterator, Mapping, Sequence
from functools import partial

from amfast._ext.alerts.grouping import Members, Places
from amfast._ext.alerts.table import StoredAlert
from amfast._ext.containers.large import LargeDict, large_list
from amfast._ext.deadlines import Deadlines
from amfast._ext.flush_timers import Appointment
from amfast._ext.group import GroupRoute
from amfast.dispatch.destination import Destination, Destinations
from amfast.dispatch.flush_timers import FlushTimers
from amfast.dispatch.group import Group, GroupContext, group_route
from amfast.dispatch.group_list import GroupList
from amfast.dispatch.route import Route
from amfast.events import AlertCreated, AlertGrouped, Event, Recording
from amfast.matching.regex_threads import LongSearchError
from amfast.matching.work_queue import WorkQueue
from amfast.model.alert import Alert, make_alert
from amfast.model.flush import FlushPipeline, GroupName, RenderLabels
from amfast.model.labels import Labels
from amfast.model.metric import Family, single
from amfast.runtime.clock import Clock
from amfast.runtime.slices import completed, emptying, portions

GROUPS_A_SLICE = 100
"""Started or stopped before the event loop may go on."""
HALTED_A_SLICE = 500
"""Groups that are told to flush no more before the event loop gets its turn."""
HALTED_A_FLUSH = 50
"""Groups that take as long as one with a flush under way, which may get a task and be cut off."""
CUT_OFF_A_SLICE = 10
LET_GO_A_SLICE = 20_000
"""Alerts that groups let go before the event loop gets its turn: a millisecond."""
LET_GO_A_GROUP = 200
"""Alerts that take as long as the group itself."""
ANSWER_S = 1.0
"""How long what is being sent may go on when a configuration, or the node, comes to its end."""
TOLD_A_SLICE = 50
"""Recorded before the recorder may put them into words."""


class Dispatcher:
    """Groups live from their first alert until their last one was notified as resolved.

    ``pipelines`` has one entry per receiver that a route names. A reload builds a new dispatcher, which takes over
    ``places``. Its groups do not flush before :meth:`run` was called, so that none speaks of half its alerts.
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
        has_met: Callable[[str], bool] = lambda _key: False,
        met_us: Callable[[], int] = lambda: 0,
        flush_timers: FlushTimers | None = None,
        flush_clock: Clock | None = None,
        destinations: Destinations | None = None,
    ) -> None:
        self._root = root
        self._destinations = destinations or Destinations(root)
        self._pipelines = pipelines
        self._places = places
        self._clock = clock
        self._groups = GroupList()
        self._appointments: list[list[Appointment]] = []
        """Of flushes that will not be, until there is time to let go of them."""
        self._group_routes: dict[Route, GroupRoute] = {}
        flush_clock = flush_clock or clock
        self._context = GroupContext(
            flush_clock,
            flush_timers or FlushTimers(flush_clock),
            FlushTimers(flush_clock, spacing_us=0),
            Deadlines(clock, Group.give_up),
            log,
            cluster_wait_s,
            has_met,
            met_us,
            not_before_us,
            self._groups.forget,
            render_labels,
            recording or Recording(),
        )
        self._late = WorkQueue(clock)
        """Finds the groups of alerts for which that takes long."""
        self._is_running = False
        self.loaded = asyncio.Event()
        """Set once the alerts that were stored before have their groups."""

    @property
    def root(self) -> Route:
        return self._root

    def group_of(self, route: Route, labels: Labels) -> Group | None:
        """The group of alerts with these labels on a route that takes them, if it is there."""
        return self._groups.get(route, route.group_values(labels))

    def pipeline_of(self, route: Route) -> FlushPipeline:
        """Where the groups of a route are flushed to."""
        return self._pipelines[route.options.receiver]

    def begin(self) -> None:
        """Take over the places: whatever is reported from now on comes here."""
        kinds = self._destinations.kinds
        self._places.begin(kinds.names, kinds.tested, kinds.of, kinds.prefilter)

    async def run(self) -> None:
        """Let the groups flush."""
        self._is_running = True
        clock = self._clock
        for count, group in enumerate(self._groups, 1):
            group.start(clock.now_ns(), clock.monotonic_us())
            if count % GROUPS_A_SLICE == 0:
                await self._clock.sleep(0)
        self.loaded.set()

    def place(self, unplaced: Sequence[StoredAlert]) -> None:
        """Find the groups of alerts that differ, in what routing looks at, from all before; put them into these."""
        for stored in unplaced:
            if self._places.join(stored):
                continue
            labels = self._places.routed_labels(stored)
            try:
                to = self._destinations.of(labels)
            except LongSearchError:
                self._late.add(partial(self._place_late, stored))
            else:
                self._put(stored, labels, to)

    def _put(self, stored: StoredAlert, labels: Labels, to: Destination) -> None:
        """Put an alert into its groups, which may have to be made."""
        groups = []
        for route in to.routes:
            values = route.group_values(labels)
            group = self._groups.get(route, values)
            if group is None:
                group = Group(self._group_route(route), values, stored.starts_at_ns)
                self._groups.add(group)
                if self._is_running:
                    group.start(self._clock.now_ns(), self._clock.monotonic_us())
            groups.append(group.members)
        self._places.put(stored, tuple(groups), to.receivers_json, to.receivers)

    def _place_late(self, stored: StoredAlert) -> None:
        """Find the groups of one alert, and tell of them. Raises LongSearchError."""
        if self._places.join(stored):
            return
        labels = self._places.routed_labels(stored)
        to = self._destinations.find(labels)
        self._put(stored, labels, to)
        record = self._context.recording.record
        if record is not None:
            self._tell_groups(record, make_alert(*stored.fields()), to.routes)

    async def routed(self) -> None:
        """Return when those alerts have their groups, too, for which that takes long."""
        await self._late.done()

    def _group_route(self, route: Route) -> GroupRoute:
        """What the groups of a route have in common."""
        found = self._group_routes.get(route)
        if found is None:
            found = group_route(route, self.pipeline_of(route), self._places, self._context)
            self._group_routes[route] = found
        return found

    def tell(self, posted: Sequence[tuple[bool, Alert]]) -> None:
        """Record alerts that were posted: which are new, and which groups they are in."""
        record = self._context.recording.record
        if record is None:
            return
        for is_new, alert in posted:
            if is_new:
                record(AlertCreated(alert))
        for _, alert in posted:
            with contextlib.suppress(LongSearchError):  # it is told of when it has its groups
                self._tell_groups(record, alert, self._destinations.of(alert.labels).routes)

    def _tell_groups(self, record: Callable[[Event], None], alert: Alert, routes: Iterable[Route]) -> None:
        for route in routes:
            group = self.group_of(route, alert.labels)
            if group is not None:
                record(AlertGrouped(alert, group.told_of))

    async def tell_all(self) -> None:
        """Record which groups everything stored is in now, after they were made anew."""
        count = 0
        for group in self._groups:
            for stored in group.members.stored():
                record = self._context.recording.record
                if record is None:
                    return
                record(AlertGrouped(make_alert(*stored.fields()), group.told_of))
                count += 1
                if count % TOLD_A_SLICE == 0:
                    await self._clock.sleep(0)

    def members_in_order(self) -> Generator[None, None, list[Members]]:
        """The members of all groups, by the labels of the group, then its receiver; a slice of the work at each step.

        Some may have ended.
        """
        return self._groups.members_in_order()

    def sorted_members(self) -> list[Members]:
        """Those that have not ended, at once."""
        return [members for members in completed(self.members_in_order()) if not members.is_closed]

    def groups(self) -> Iterator[Group]:
        """All groups. The event loop may go on meanwhile: see :meth:`GroupList.__iter__`."""
        return iter(self._groups)

    def members_by_key(self) -> Iterator[tuple[str, Members]]:
        """The members of each group that is here now, after what the log calls it; it may have ended meanwhile."""
        for group in self._groups:
            if not group.members.is_closed:
                yield group.key, group.members

    def timers(self) -> Iterator[tuple[GroupName, int]]:
        """What each group is called, and the wall time in ns of its next flush."""
        shift_ns = self._clock.now_ns() - self._clock.monotonic_us() * 1000
        for group in self._groups:
            if (due_us := group.next_due_us()) is not None:
                yield group.identity, shift_ns + due_us * 1000

    def resume(self, timers: Mapping[GroupName, int]) -> None:
        """Have groups that wait no flush yet flush at these times, as :meth:`timers` gave them before a restart."""
        shift_ns = self._clock.now_ns() - self._clock.monotonic_us() * 1000
        for group in self._groups:
            due_ns = timers.get(group.identity)
            if due_ns is not None:
                group.resume((due_ns - shift_ns) // 1000)

    async def succeed(self, old: Dispatcher) -> None:
        """Before :meth:`run`: have the groups go on where those of another configuration, which is halted, stopped.

        Where alerts may go other ways now, the groups look at once for such that they did not have.
        """
        is_rerouted = self._root.ways() != old._root.ways()
        before: LargeDict[GroupName, Group] = LargeDict()
        for count, group in enumerate(old._groups, 1):
            before[group.identity] = group
            if count % GROUPS_A_SLICE == 0:
                await self._clock.sleep(0)
        for count, group in enumerate(self._groups, 1):
            if (predecessor := before.get(group.identity)) is not None:
                group.succeed(predecessor, at_once=is_rerouted)
            if count % GROUPS_A_SLICE == 0:
                await self._clock.sleep(0)
        for _ in emptying(before):
            await self._clock.sleep(0)

    async def halt(self, *, is_reload: bool = False) -> None:
        """Flush no more. What is being sent gets a moment to be answered; then it is cut off, to be made again.

        At a reload, what waits for its turn is cut off at once: it could begin to send in that moment, but not hear the
        answer, and this node would send it again.
        """
        self._is_running = False
        await self._late.stop()
        timers = self._context.flush_timers
        flushes: list[asyncio.Task[None]] = large_list(())
        self._appointments.append(timers.clear())
        left = HALTED_A_SLICE
        for group in self._groups:
            left -= 1
            if (flush := group.halt(is_reload=is_reload)) is not None:
                flushes.append(flush)
                left -= HALTED_A_FLUSH
            if left <= 0:
                left = HALTED_A_SLICE
                await self._clock.sleep(0)
        self._appointments += timers.clear(), self._context.turns.clear()  # some were set meanwhile
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(ANSWER_S):
                await self._wait_for(flushes)
        # From the end of the lines at receivers. Else those behind would move up, begin to send, and be cut off, too.
        for some in portions(self._context.deadlines.latest_first(), CUT_OFF_A_SLICE):
            for group in some:
                group.cut_off()
            await self._clock.sleep(0)
        await self._wait_for(flushes)

    async def _wait_for(self, flushes: list[asyncio.Task[None]]) -> None:
        """Take each from the list when it has ended."""
        while flushes:
            await asyncio.wait(flushes[-GROUPS_A_SLICE:])
            del flushes[-GROUPS_A_SLICE:]

    async def stop(self) -> None:
        """Halt, and let the alerts go."""
        await self.halt()
        await self.let_go()

    async def let_go(self) -> None:
        """Hold no alert any more."""
        self._context.deadlines.clear()
        groups = iter(self._groups)
        leaving = self._groups.clear()
        self.loaded.set()  # who waits for its groups finds those of the next one
        left = LET_GO_A_SLICE
        for group in groups:
            left -= len(group.members) + LET_GO_A_GROUP
            await group.let_go()
            if left <= 0:
                left = LET_GO_A_SLICE
                await self._clock.sleep(0)
        for some in (leaving, *map(emptying, self._appointments)):
            for _ in some:
                await self._clock.sleep(0)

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
