"""Makes a group for an alert that does not fire, apart from the node's store and dispatcher."""

import json
from collections.abc import Callable, Generator, Iterator, Sequence
from contextlib import contextmanager

from amfast.alerts.store import AlertStore
from amfast.dispatch.dispatcher import MakeGroup, plain_group
from amfast.dispatch.flush import Flush
from amfast.dispatch.flush_timers import FlushTimers
from amfast.dispatch.group import Group, GroupContext, GroupRoute
from amfast.dispatch.group_details import GroupDetails
from amfast.dispatch.group_timer import GroupTiming, RouteTiming
from amfast.dispatch.route import Route
from amfast.events import Recording
from amfast.model.labels import Labels
from amfast.model.timestamp import NS
from amfast.notify.pipeline import Pipeline
from amfast.notify.reading.dry_run import NO_LOG, ShiftedClock
from amfast.runtime.clock import Clock, Timer


class StandingClock(ShiftedClock):
    """A clock that stands at another time, and whose timers never fire."""

    def call_later(self, seconds: float, callback: Callable[[], object]) -> Timer:
        timer = super().call_later(seconds, callback)
        timer.cancel()
        return timer


@contextmanager
def supposed_group(
    labels: Labels,
    route: Route,
    pipeline: Pipeline,
    clock: StandingClock,
    make_group: MakeGroup = plain_group,
    routes: tuple[Route, ...] = (),
) -> Iterator[Group]:
    """A group that has just received its first alert, and has set the time of its first flush. It never flushes."""
    store = AlertStore(
        clock=clock,
        log=NO_LOG,
        local_offset_s=lambda _ns: 0,
        stopwatch_ns=lambda: 0,
        is_uri=lambda _url: True,
    )
    places = store.places
    timers = FlushTimers(clock, 1)
    group = make_group(
        _group_route(route, pipeline, store, timers, clock),
        route.group_values(labels),
        clock.now_ns(),
        routes,
    )
    try:
        group.start(clock.now_ns(), clock.monotonic_us())
        places.begin(None)
        store.place = lambda alerts: places.put(alerts[0], (group.rows,), b"[]", ())
        # A dry run takes the alerts once, so the resolve timeout only has to lie ahead.
        store.post(json.dumps([{"labels": dict(labels)}]).encode(), NS)
        yield group
    finally:
        # Each of these is part of a cycle of references, which Python might not collect for a long time.
        group.halt()
        timers.clear()
        group.rows.on_alert = None
        group.rows.close()
        store.close()


def _group_route(
    route: Route, pipeline: Pipeline, store: AlertStore, timers: FlushTimers, clock: Clock
) -> GroupRoute:
    timing = GroupTiming(
        clock,
        timers,
        timers,
        cluster_wait_s=lambda: 0.0,
        take_collision=lambda _key: False,
        collided_us=lambda: 0,
        not_before_us=0,
    )
    context = GroupContext(NO_LOG, lambda _group: None, _unrendered, Recording(), store.arrivals)
    details = GroupDetails(route, clock, _unrendered)
    route_timing = RouteTiming(timing, route.options.group_interval_ns // 1000)
    return GroupRoute(
        route, pipeline, clock, route_timing, lambda _alert: False, store.places, details, context
    )


def _unrendered(flush: Flush) -> Generator[None, None, tuple[Labels, Sequence[str]]]:
    yield
    return flush.route_labels, ()
