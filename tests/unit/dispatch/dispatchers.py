"""Builds routes, and dispatchers whose flushes are recorded."""

from collections.abc import Callable
from copy import replace
from functools import partial

from amfast.config.types import RouteConfig
from amfast.dispatch.dispatcher import Dispatcher
from amfast.dispatch.flush import Flush
from amfast.dispatch.route import build_routes
from amfast.matching.matcher import MatcherMode, parse_matchers
from amfast.model.flush_alerts import Alerts
from tests.support.alert_side import make_store, post, route_to
from tests.support.virtual import START_NS, VirtualClock

SECOND_NS = 10**9


def route(
    receiver: str = "", matchers: str = "", *children: RouteConfig, goes_on: bool = False, **fields: object
) -> RouteConfig:
    values: dict[str, object] = {
        "group_by": None, "group_by_all": False, "group_wait_ns": None, "group_interval_ns": None,
        "repeat_interval_ns": None, **fields,
    }  # fmt: skip
    parsed = parse_matchers(matchers, MatcherMode.FALLBACK) if matchers else ()
    return RouteConfig(receiver=receiver, matchers=parsed, continue_=goes_on, routes=children, **values)  # type: ignore[arg-type]


class Recorder:
    """A pipeline that notes every flush and can be set to fail or to take its time."""

    has_receivers = True
    has_short_way = False
    min_age_ns = 0

    def __init__(self, clock: VirtualClock) -> None:
        self.clock = clock
        self.flushes: list[tuple[float, list[str], list[bool]]] = []
        self.whole: list[Flush] = []
        self.ended: list[float] = []
        self.error: Exception | None = None
        self.takes_s = 0.0
        self.looks_again = False
        self.renewed: list[tuple[float, list[str], list[bool]]] = []

    async def __call__(self, flush: Flush, alerts: Alerts) -> frozenset[int]:
        self.flushes.append(self._seen(flush, alerts))
        self.whole.append(flush)
        await self.clock.sleep(self.takes_s)
        if self.looks_again:
            self.renewed.append(self._seen(*await flush.group.renew(flush, alerts)))
        self.ended.append(round((self.clock.now_ns() - START_NS) / 1e9, 3))
        if self.error is not None:
            raise self.error
        return frozenset()

    def never_arrived(self, _group_key: str) -> frozenset[int]:
        return frozenset()

    @staticmethod
    def _seen(flush: Flush, alerts: Alerts) -> tuple[float, list[str], list[bool]]:
        seconds = round((flush.now_ns - START_NS) / 1e9, 3)
        return seconds, [it.labels["i"] for it in alerts], [it.resolved_at(flush.now_ns) for it in alerts]

    @property
    def times(self) -> list[float]:
        return [flush[0] for flush in self.flushes]


async def build(
    clock: VirtualClock, *, not_before_us: int = 0, **fields: object
) -> tuple[Dispatcher, Recorder, Callable[..., object]]:
    """A dispatcher, what its groups flush, and how to hand it an alert."""
    recorder = Recorder(clock)
    times = {"group_wait_ns": 5 * SECOND_NS, "group_interval_ns": 20 * SECOND_NS}
    root = build_routes(route("r", group_by=("team",), **{**times, **fields}))
    store = make_store(clock)
    dispatcher = route_to(store, root, {"r": recorder}, clock, not_before_us=not_before_us)
    await dispatcher.run()
    return dispatcher, recorder, partial(post, store)


def in_cluster(dispatcher: Dispatcher, **timing: object) -> None:
    """Tell a dispatcher without groups what it would learn from its cluster."""
    dispatcher._context = replace(dispatcher._context, timing=replace(dispatcher._context.timing, **timing))
