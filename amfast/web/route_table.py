"""The table of all routes of the web server. No other module knows all handlers.

A new route is a handler, one row here, and its entry in ``openapi.yml``, which a test holds against this table.
"""

import logging
from collections.abc import Iterator
from copy import replace
from functools import partial
from typing import Final

from msgspec import Struct

from amfast.model.permission import Permission
from amfast.runtime.clock import Clock
from amfast.web import management, ui_files
from amfast.web.access.control import AccessControl
from amfast.web.api.alerts import AlertsApi
from amfast.web.api.cluster import ClusterApi
from amfast.web.api.events import EventsApi
from amfast.web.api.explain import ExplainApi
from amfast.web.api.fate import get_fate
from amfast.web.api.history import HistoryApi
from amfast.web.api.large_queries import LargeQueries
from amfast.web.api.on_call import OnCallApi
from amfast.web.api.own_changes import OwnChanges
from amfast.web.api.recurring_silences import RecurringSilencesApi
from amfast.web.api.seen_versions import SeenVersions
from amfast.web.api.silences import SilencesApi
from amfast.web.api.status import StatusApi, retest_receiver, version_1_gone
from amfast.web.api.typed_time import get_time
from amfast.web.api.unused_silences import get_unused
from amfast.web.api.user import get_user
from amfast.web.metrics import MetricsPage
from amfast.web.openapi import get_document
from amfast.web.ports import Ports
from amfast.web.route import Slots, WebRoute
from amfast.web.router import not_found
from amfast.web.site_options import SiteOptions

READ: Final = Permission.READ
SEND: Final = Permission.SEND
SILENCE: Final = Permission.SILENCE


class RouteTable(Struct, frozen=True):
    """Makes the routes of one node from its parts."""

    ports: Ports
    options: SiteOptions
    alerts: AlertsApi
    metrics_page: MetricsPage
    large_queries: LargeQueries
    access: AccessControl
    clock: Clock
    log: logging.Logger

    def routes(self) -> Iterator[WebRoute]:
        own_changes = OwnChanges(self.ports.silences, self.ports.status, self.clock)
        seen = SeenVersions(self.ports.silences, self.ports.catch_up, self.clock)
        conditional = (
            replace(route, handler=seen.wrap(route.handler)) if route.permission is SILENCE else route
            for route in self._of_silences()
        )
        # Until a node is ready, it would deny that the silences of its peers exist.
        of_silences = map(self._when_ready, conditional)
        for route in (*self._of_alerts(), *of_silences, *self._of_cluster()):
            if route.permission is SEND:
                yield route
            else:
                yield replace(route, handler=own_changes.wrap(route.handler))
        yield from self._of_status()
        yield from self._outside_the_api()
        yield from self._of_version_1()

    def _when_ready(self, route: WebRoute) -> WebRoute:
        return replace(route, handler=management.when_ready(self.ports.is_ready, route.handler))

    def _of_alerts(self) -> Iterator[WebRoute]:
        alerts = self.alerts
        yield WebRoute("POST", "/api/v2/alerts", alerts.post, SEND, is_lenient=True)
        yield WebRoute("GET", "/api/v2/alerts", alerts.get, READ, is_lenient=True)
        yield WebRoute("GET", "/api/v2/alerts/groups", alerts.get_groups, READ, is_lenient=True)
        yield WebRoute(
            "GET",
            "/api/v2/alerts/groups/summary",
            alerts.get_summary,
            READ,
            slots=Slots.SHARED,
            is_always_tagged=True,
        )
        yield WebRoute("GET", "/api/v2/alerts/labels", alerts.get_labels, READ)
        yield WebRoute("GET", "/api/v2/alerts/silenced", alerts.get_silenced, READ)

    def _of_silences(self) -> Iterator[WebRoute]:
        store = self.ports.silences
        decisions = self.ports.decisions
        silences = SilencesApi(store, self.clock, self.options.mode, decisions)
        yield WebRoute("GET", "/api/v2/silences", silences.get, READ, is_lenient=True, filters_alerts=False)
        yield WebRoute("POST", "/api/v2/silences", silences.post, SILENCE, is_lenient=True)
        yield WebRoute("GET", "/api/v2/silence/{silenceID}", silences.get_one, READ, is_lenient=True)
        yield WebRoute("DELETE", "/api/v2/silence/{silenceID}", silences.delete, SILENCE, is_lenient=True)
        unused = partial(get_unused, self.ports, self.clock)
        yield WebRoute("GET", "/api/v2/silences/unused", unused, READ, slots=Slots.CLUSTER)
        if decisions is None:
            return
        on_call = OnCallApi(decisions, store, self.alerts.read_filter, self.large_queries)
        yield WebRoute("POST", "/api/v2/acknowledgements", on_call.post, SILENCE)
        yield WebRoute("DELETE", "/api/v2/acknowledgements", on_call.delete, SILENCE)
        recurring = RecurringSilencesApi(decisions, store, self.large_queries, self.clock)
        yield WebRoute("GET", "/api/v2/series", recurring.get_recurring_silences, READ)
        yield WebRoute("POST", "/api/v2/series/finish", recurring.finish, SILENCE)
        yield WebRoute("POST", "/api/v2/series/skip", recurring.skip, SILENCE)
        yield WebRoute("POST", "/api/v2/series/unskip", recurring.unskip, SILENCE)
        yield WebRoute("POST", "/api/v2/series/move", recurring.move, SILENCE)

    def _of_status(self) -> Iterator[WebRoute]:
        ports = self.ports
        options = self.options
        status = StatusApi(ports.status, options.build, options.mode, self.large_queries, ports.members)
        events = EventsApi(ports.reader, ports.silences, ports.status, self.clock)
        yield WebRoute("GET", "/api/v2/status", status.get, READ, is_lenient=True)
        yield WebRoute("GET", "/api/v2/status/digests", status.get_digests, READ)
        yield WebRoute("GET", "/api/v2/user", partial(get_user, self.clock), READ)
        # The form for a silence needs it, and people silence most when the node is busiest.
        yield WebRoute("GET", "/api/v2/time", partial(get_time, self.clock), READ, slots=Slots.PROBE)
        yield WebRoute("GET", "/api/v2/routes", status.get_routes, READ, filters_alerts=False)
        yield WebRoute("GET", "/api/v2/receivers", status.get_receivers, READ, is_lenient=True)
        yield WebRoute("GET", "/api/v2/events", events.get, READ, slots=Slots.STREAM)
        yield WebRoute("GET", "/api/v2/openapi.json", get_document, READ)
        if ports.retest is not None:
            # Whoever mends the configuration of a receiver has to be able to try it.
            retest = partial(retest_receiver, ports.status, ports.retest)
            yield WebRoute("POST", "/api/v2/receivers/retest", retest, Permission.RELOAD)

    def _of_cluster(self) -> Iterator[WebRoute]:
        ports = self.ports
        options = self.options
        cluster = ClusterApi(ports.health_check, options.page_title, self.clock)
        explain = ExplainApi(ports.explain, ports.members, self.clock, options.mode)
        history = HistoryApi(ports.history, self.clock, options.mode)
        yield WebRoute("GET", "/api/v2/cluster", cluster.get, READ, slots=Slots.CLUSTER)
        yield WebRoute("GET", "/api/v2/explain", explain.get, READ, slots=Slots.CLUSTER)
        yield WebRoute("GET", "/api/v2/history", history.get, READ, slots=Slots.CLUSTER)
        yield WebRoute("GET", "/api/v2/history/counts", history.get_counts, READ, slots=Slots.CLUSTER)
        if ports.fate is not None:
            fate = partial(get_fate, ports.fate, options.mode)
            yield WebRoute("GET", "/api/v2/alerts/groups/fate", fate, READ, slots=Slots.CLUSTER)

    def _outside_the_api(self) -> Iterator[WebRoute]:
        yield WebRoute("GET", "/", partial(ui_files.index, self.options.configured_headers), READ)
        yield WebRoute("GET", "/page/*path", partial(ui_files.file, self.options.configured_headers), READ)
        yield WebRoute("GET", "/ui/*path", partial(ui_files.lead_to_index, self.options.prefix), READ)
        yield WebRoute("GET", "/favicon.ico", not_found, READ)
        yield WebRoute("GET", "/assets/*path", not_found, READ)
        yield WebRoute("GET", "/metrics", self.metrics_page.get, Permission.METRICS, slots=Slots.SCRAPE)
        reload = partial(management.reload, self.ports.reload, self.access.after_reload)
        yield WebRoute("POST", "/-/reload", reload, Permission.RELOAD)
        for method in ("GET", "HEAD"):
            yield WebRoute(method, "/-/healthy", management.health, Permission.HEALTH, slots=Slots.PROBE)
            yield self._when_ready(
                WebRoute(method, "/-/ready", management.health, Permission.HEALTH, slots=Slots.PROBE)
            )
        yield WebRoute("GET", "/debug/*subpath", not_found, READ)
        yield WebRoute("POST", "/debug/*subpath", not_found, READ)

    def _of_version_1(self) -> Iterator[WebRoute]:
        gone = partial(version_1_gone, log=self.log)
        for method, path, permission in (
            ("GET", "/status", READ),
            ("GET", "/receivers", READ),
            ("GET", "/alerts", READ),
            ("POST", "/alerts", SEND),
            ("GET", "/silences", READ),
            ("POST", "/silences", SILENCE),
            ("GET", "/silence/:sid", READ),
            ("DELETE", "/silence/:sid", SILENCE),
        ):
            yield WebRoute(method, "/api/v1" + path, gone, permission, counted_as=path)
