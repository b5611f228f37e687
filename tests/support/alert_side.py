"""A node's alert table, groups, silences, inhibition rules and lists, without a web server and a cluster."""

import json
import logging
import uuid
from collections.abc import Generator, Mapping, Sequence

from amfast._ext.alerts.alert_parser import PostedAlerts
from amfast._ext.alerts.table import StoredAlert
from amfast.alerts.store import AlertStore
from amfast.config.load import loads
from amfast.dispatch.dispatcher import Dispatcher, MakeGroup, plain_group
from amfast.dispatch.flush import Flush, FlushPipeline
from amfast.dispatch.route import Route, build_routes
from amfast.events import Recording
from amfast.model.alert import Alert, make_alert
from amfast.model.labels import Labels
from amfast.model.timestamp import NS, format_nano
from amfast.mute.inhibition import Inhibitor
from amfast.mute.intervals import IntervalsByName
from amfast.mute.silences import Silences
from amfast.read_side.queries.alert_queries import AlertQueries
from amfast.read_side.queries.mutes import Mutes
from amfast.runtime.clock import Clock
from amfast.runtime.work_queue import WorkQueue
from amfast.web.api.uri import is_request_uri

LOG = logging.getLogger("test")
FAR_NS = 1_000_000 * NS
"""A resolve timeout that outlasts every test."""


class Nobody:
    """A pipeline without receivers."""

    has_receivers = False
    recorded_settings = {}  # noqa: RUF012 - it is never changed

    def wants_flap(self, _group_key: str, _labels: Labels, *, is_rested: bool) -> bool:  # noqa: ARG002
        return False

    def wants_flush_at_start(self, _group_key: str) -> bool:
        return False

    def notified_ns(self, _group_key: str, _receiver: str) -> int:
        return 0

    async def __call__(self, flush: Flush) -> None:
        flush.group.conclude(flush, frozenset())


def make_store(clock: Clock, *, limit: int = 0, offset_s: int = 0, seed: int = 1) -> AlertStore:
    return AlertStore(
        clock=clock,
        log=LOG,
        local_offset_s=lambda _now_ns: offset_s,
        stopwatch_ns=lambda: 0,
        is_uri=is_request_uri,
        per_alertname_max=limit,
        seed=seed,
    )


def body_of(*alerts: Alert) -> bytes:
    """The body of a POST of these alerts. An alert without an end is posted without one."""
    items = []
    for it in alerts:
        item: dict[str, object] = {
            "labels": dict(it.labels),
            "annotations": dict(it.annotations),
            "startsAt": format_nano(it.starts_at),
            "generatorURL": it.generator_url,
        }
        if not it.ends_at.is_zero:
            item["endsAt"] = format_nano(it.ends_at)
        items.append(item)
    return json.dumps(items).encode()


def post(store: AlertStore, *alerts: Alert) -> PostedAlerts:
    return store.post(body_of(*alerts), FAR_NS)


def stored(store: AlertStore) -> list[Alert]:
    """All listed alerts, as values."""
    return [make_alert(*seen.fields()) for seen in store]


class AlertSide:
    """These parts under one configuration. ``pipelines`` are by receiver, and without one nobody is notified.

    Groups flush once the dispatcher's ``run`` was awaited.
    """

    def __init__(
        self,
        clock: Clock,
        config: str = "",
        pipelines: Mapping[str, FlushPipeline] | None = None,
    ) -> None:
        self.clock = clock
        self.store = make_store(clock)
        self.silences = Silences(
            clock=clock, retention_ns=3600 * NS, new_id=lambda: str(uuid.uuid4()), log=LOG
        )
        self.mutes = Mutes(self.store.table, self.silences, clock)
        self.queries = AlertQueries(self.store, self.mutes, clock)
        parsed = loads(config or "route: {receiver: d}\nreceivers: [{name: d}]", "test.yml", {})
        later = WorkQueue(clock).add
        self.inhibitor = Inhibitor(parsed.inhibit_rules, clock, StoredAlert.report_again, later)
        self.mutes.inhibitor = self.inhibitor
        self.mutes.watch_for(self.inhibitor)
        self.store.on_news = self.inhibitor.observe
        self.dispatcher = route_to(self.store, build_routes(parsed.route), pipelines or {}, clock)
        self.queries.dispatcher = self.dispatcher
        self.queries.intervals = IntervalsByName(parsed.intervals)


def route_to(
    store: AlertStore,
    root: Route,
    pipelines: Mapping[str, FlushPipeline],
    clock: Clock,
    *,
    not_before_us: int = 0,
    recording: Recording | None = None,
    make_group: MakeGroup = plain_group,
) -> Dispatcher:
    """A dispatcher that takes over the store."""
    receivers = {route.options.receiver for route in root.walk()}
    dispatcher = Dispatcher(
        root,
        {name: pipelines.get(name, Nobody()) for name in receivers},
        store.places,
        clock=clock,
        log=LOG,
        cluster_wait_s=lambda: 0.0,
        not_before_us=not_before_us,
        render_labels=_unrendered,
        recording=recording,
        make_group=make_group,
    )
    store.place = dispatcher.place
    dispatcher.begin()
    return dispatcher


def _unrendered(flush: Flush) -> Generator[None, None, tuple[Labels, Sequence[str]]]:
    """Give the route labels as they are, after going through the alerts as a template would."""
    for one in flush.alerts:
        assert isinstance(one, Alert)
        yield
    return flush.route_labels, ()
