"""Builds routes, and dispatchers whose flushes are recorded."""

import random
from collections.abc import Callable
from copy import replace
from functools import partial

from amfast.config.types import RouteConfig
from amfast.dispatch.dispatcher import Dispatcher
from amfast.dispatch.flush import Flush
from amfast.dispatch.route import build_routes
from amfast.matching.matcher import MatcherMode, parse_matchers
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import Notification
from amfast.notify.health.metrics import NotifyCounts
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.pipeline import Pipeline
from amfast.notify.sending.delivery_context import DeliveryContext
from tests.support.alert_side import LOG, AlertSide, Nobody, make_store, post, route_to
from tests.support.flushes import muters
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


Seen = tuple[float, list[str], list[bool]]
"""A time, the label ``i`` of some alerts, and whether each is resolved."""


def _seen(now_ns: int, alerts: Alerts) -> Seen:
    seconds = round((now_ns - START_NS) / 1e9, 3)
    return seconds, [it.labels.get("i", "") for it in alerts], [it.resolved_at(now_ns) for it in alerts]


class Recorder(Nobody):
    """A pipeline that notes every flush. Its stages can be set to fail or to take their time."""

    has_receivers = True

    def __init__(self, clock: VirtualClock) -> None:
        self.clock = clock
        self.flushes: list[Seen] = []
        self.whole: list[Flush] = []
        self.ended: list[float] = []
        self.error: BaseException | None = None
        self.takes_s = 0.0
        self.looks_again = False
        self.renewed: list[Seen] = []

    async def __call__(self, flush: Flush) -> None:
        self._note(flush)
        await self._work()
        if self.looks_again:
            flush = await flush.group.renew(flush)
            self.renewed.append(_seen(flush.now_ns, flush.alerts))
        await super().__call__(flush)

    def _note(self, flush: Flush) -> None:
        self.flushes.append(_seen(flush.now_ns, flush.alerts))
        self.whole.append(flush)

    async def _work(self) -> None:
        await self.clock.sleep(self.takes_s)
        self.ended.append(round(self.clock.elapsed_s, 3))
        if self.error is not None:
            raise self.error

    async def drain(self) -> None:
        """Nothing outlives a flush."""

    @property
    def times(self) -> list[float]:
        return [flush[0] for flush in self.flushes]


class Sender(Recorder):
    """Hands each flush to a real pipeline, and plays its integration: the attempts fail or take their time."""

    kind, index, send_resolved = "webhook", 0, True

    def __init__(self, clock: VirtualClock) -> None:
        super().__init__(clock)
        self.peer_wait_s = 0.0
        self.attempts: list[Seen] = []
        self._context = DeliveryContext(
            clock=clock,
            random=random.Random(1),
            log=LOG,
            nflog=NotificationLog(clock=clock, retention_ns=10**15),
            counts=NotifyCounts(),
            cluster_wait_s=lambda: self.peer_wait_s,
            external_url="",
        )
        nothing = AlertSide(clock)
        self._pipeline = Pipeline(muters(nothing.inhibitor, nothing.silences, clock), [self], self._context)

    async def __call__(self, flush: Flush) -> None:
        self._note(flush)
        await self._pipeline(flush)

    async def notify(self, notification: Notification) -> None:
        self.attempts.append(_seen(self.clock.now_ns(), notification.alerts))
        await self._work()

    async def drain(self) -> None:
        await self._context.outbox.drain()

    @property
    def attempt_times(self) -> list[float]:
        return [attempt[0] for attempt in self.attempts]


async def build(
    clock: VirtualClock, pipeline: type[Recorder] = Recorder, *, not_before_us: int = 0, **fields: object
) -> tuple[Dispatcher, Recorder, Callable[..., object]]:
    """A dispatcher, what its groups flush, and how to hand it an alert."""
    recorder = pipeline(clock)
    times = {"group_wait_ns": 5 * SECOND_NS, "group_interval_ns": 20 * SECOND_NS}
    root = build_routes(route("r", group_by=("team",), **{**times, **fields}))
    store = make_store(clock)
    dispatcher = route_to(store, root, {"r": recorder}, clock, not_before_us=not_before_us)
    await dispatcher.run()
    return dispatcher, recorder, partial(post, store)


def in_cluster(dispatcher: Dispatcher, **timing: object) -> None:
    """Tell a dispatcher without groups what it would learn from its cluster."""
    dispatcher._timing = replace(dispatcher._timing, **timing)
