"""Puts together everything that the server serves. No other module knows all handlers."""

from __future__ import annotations

import logging
from collections.abc import Awaitable, Callable, Iterable, Iterator
from dataclasses import dataclass, field
from functools import partial

from amfast.matching.matcher import MatcherMode
from amfast.model.duration import format_go_duration
from amfast.model.metric import Family, Measured
from amfast.runtime.clock import Clock
from amfast.runtime.tracing import Tracing
from amfast.web import management, page
from amfast.web.api_alerts import AlertsApi
from amfast.web.api_cluster import ClusterApi
from amfast.web.api_events import EventsApi
from amfast.web.api_explain import ExplainApi
from amfast.web.api_history import HistoryApi
from amfast.web.api_on_call import OnCallApi
from amfast.web.api_series import SeriesApi
from amfast.web.api_silences import SilencesApi
from amfast.web.api_status import StatusApi, retest_receiver, version_1_gone
from amfast.web.http_metrics import HttpMetrics
from amfast.web.large_queries import LargeQueries
from amfast.web.limits import Limits
from amfast.web.message import Handler, Request, Response, text_error
from amfast.web.metrics import MetricsPage
from amfast.web.origins import AllowedOrigins, OriginCheck
from amfast.web.ports import BuildInfo, Ports
from amfast.web.router import Match, Router, clean_path, redirect
from amfast.web.traces import traced
from amfast.web.v2 import API_PATH, V2, Operation, filters_alerts, is_endless, is_summary, waits_for_peers


@dataclass(frozen=True, slots=True)
class SiteOptions:
    """The options of the site. ``route_prefix`` begins with a slash, and ends without one unless it is ``/``.

    Without ``timeout_ns``, requests have no time limit.
    """

    build: BuildInfo
    route_prefix: str = "/"
    gets_max: int = 8
    timeout_ns: int = 0
    mode: MatcherMode = MatcherMode.FALLBACK
    origins: AllowedOrigins = field(default_factory=AllowedOrigins)
    external_url: str = ""
    page_title: str = ""


class Site:
    """Answers every request. :meth:`handle` is the handler of the server.

    ``stopwatch_ns`` measures durations, because the clock of an event loop may stand still during a callback.
    """

    def __init__(
        self,
        ports: Ports,
        options: SiteOptions,
        *,
        clock: Clock,
        log: logging.Logger,
        parts: Iterable[Measured] = (),
        stopwatch_ns: Callable[[], int] | None = None,
        tracing: Tracing | None = None,
    ) -> None:
        self._tracing = tracing or Tracing()
        self._prefix = options.route_prefix.rstrip("/")
        self._v2_path = self._prefix + API_PATH
        self._log = log
        self._large_queries = LargeQueries(clock, options.mode, ports.alerts)
        self._alerts = AlertsApi(
            large=self._large_queries,
            sink=ports.alerts,
            reader=ports.reader,
            status=ports.status,
            mode=options.mode,
        )
        more: dict[str, dict[str, Operation]] = {
            "/api/v2/cluster": {"GET": ClusterApi(ports.health, options.page_title, clock).get}
        }
        if ports.retest is not None:
            more["/api/v2/receivers/retest"] = {"POST": partial(retest_receiver, ports.status, ports.retest)}
        if ports.decisions is not None:
            on_call = OnCallApi(
                ports.decisions, ports.silences, self._alerts.read_filter, self._large_queries
            )
            more["/api/v2/acknowledgements"] = {"POST": on_call.post, "DELETE": on_call.delete}
            series = SeriesApi(ports.decisions, ports.silences, self._large_queries, clock)
            more["/api/v2/series"] = {"GET": series.get_series}
            more["/api/v2/series/finish"] = {"POST": series.finish}
            more["/api/v2/series/skip"] = {"POST": series.skip}
        self._v2 = V2(
            self._alerts,
            SilencesApi(ports.silences, clock, options.mode, ports.decisions),
            StatusApi(ports.status, options.build, options.mode, self._large_queries, ports.members),
            EventsApi(ports.reader, ports.silences, ports.status, clock),
            ExplainApi(ports.explain, ports.members, clock, options.mode),
            HistoryApi(ports.history, clock, options.mode),
            more,
            options.origins,
        )
        self._origin_check = OriginCheck(options.origins, options.external_url, clock=clock, log=log)
        make_limits = partial(
            Limits,
            gets_max=options.gets_max,
            timeout_s=options.timeout_ns / 1e9 if options.timeout_ns > 0 else None,
            timeout_text=f"Exceeded configured timeout of {format_go_duration(options.timeout_ns)}.",
            clock=clock,
        )
        self._limits = make_limits()
        self._limits_of_cluster = make_limits()
        """Requests that may wait seconds for a frozen peer have slots of their own, so that they delay no list."""
        self._http = HttpMetrics(stopwatch_ns or (lambda: clock.monotonic_us() * 1000))
        pause = clock.pause
        self.metrics_page = MetricsPage([self, *parts], options.build, ports.reader.count, pause)
        self._router = self._routes(ports)
        self._limited_router = self._limits.wrap(self._answer_routed)

    def handle(self, request: Request) -> Response | Awaitable[Response]:
        """Answer one request."""
        has_body = bool(request.body)
        answer = request.answers.get(has_body)
        if answer is None:
            answer = request.answers[has_body] = traced(self._find(request), self._tracing)
        return answer(request)

    def _find(self, request: Request) -> Handler:
        """Return the handler for all requests that have the same head and likewise have or lack a body."""
        if (refuse := self._origin_check.refusing(request)) is not None:
            return refuse
        raw_path = request.target.raw_path
        if raw_path.startswith(self._v2_path) and "//" not in raw_path and "/." not in raw_path:
            label = self._http.path_label(request.path.removeprefix(self._prefix))
            api_path = raw_path.removeprefix(self._prefix)
            answer_v2 = self._v2.find(request, api_path)
            if request.method == "GET" and is_endless(api_path):
                return answer_v2
            limited = answer_v2
            if request.method == "GET":
                counted = self._large_queries.wrap(answer_v2, filters_alerts=filters_alerts(api_path))
                limits = self._limits_of_cluster if waits_for_peers(api_path) else self._limits
                limited = limits.wrap(counted, is_shared=is_summary(api_path))
            return self._http.wrap(limited, request.method, label, sized=False)
        if raw_path == "*":
            return _answer_asterisk
        if raw_path in [self._prefix + path for path in management.PROBES]:
            # A probe takes no slot. If it waited behind slow GETs, a node that works would be restarted.
            return self._answer_routed
        return self._answer_elsewhere

    def metrics(self) -> Iterator[Family]:
        yield from self._alerts.metrics()
        yield from self._limits.metrics(self._limits_of_cluster)
        yield from self._http.metrics()

    def _redirected(self, request: Request) -> Response | None:
        """Redirect an unclean path, or the API's path without its slash, as Go's multiplexer does.

        Go escapes the escapes of such a path once more.
        """
        raw_path = request.target.raw_path
        cleaned = clean_path(raw_path)
        if cleaned + "/" == self._v2_path:
            cleaned += "/"
        if cleaned == raw_path or request.method == "CONNECT":
            return None
        query = f"?{request.target.query}" if request.target.query else ""
        return redirect(307, cleaned.replace("%", "%25") + query, request.method)

    def _answer_elsewhere(self, request: Request) -> Response | Awaitable[Response]:
        return self._redirected(request) or self._limited_router(request)

    def _answer_routed(self, request: Request) -> Response | Awaitable[Response]:
        found = self._router.find(request)
        if isinstance(found, Match):
            return self._http.wrap(found.handler, request.method, found.label, sized=True)(request)
        return found

    def _routes(self, ports: Ports) -> Router:
        router = Router(self._prefix)
        if self._prefix:
            router.add_root(self._to_prefix)
        router.add("GET", "/", page.index)
        router.add("GET", "/page/*path", page.file)
        router.add("GET", "/ui/*path", self._to_page)
        router.add("GET", "/favicon.ico", _not_found)
        router.add("GET", "/assets/*path", _not_found)
        router.add("GET", "/metrics", self.metrics_page.get)
        router.add("POST", "/-/reload", partial(management.reload, ports.reload))
        for path in management.PROBES:
            router.add("GET HEAD", path, management.health)
        router.add("GET POST", "/debug/*subpath", _not_found)
        gone: Handler = partial(version_1_gone, log=self._log)
        for methods, path in (
            ("GET", "/status"),
            ("GET", "/receivers"),
            ("GET POST", "/alerts"),
            ("GET POST", "/silences"),
            ("GET DELETE", "/silence/:sid"),
        ):
            router.add(methods, "/api/v1" + path, gone, path)
        return router

    def _to_page(self, request: Request) -> Response:
        """Lead from Alertmanager's second page to ours. The link is relative, as a proxy may change the prefix."""
        depth = request.target.raw_path.count("/") - self._prefix.count("/") - 1
        return redirect(302, "../" * depth, request.method)

    def _to_prefix(self, request: Request) -> Response:
        return redirect(302, self._prefix, request.method)


def _answer_asterisk(request: Request) -> Response:
    return Response(200) if request.method == "OPTIONS" else text_error(404, "404 page not found")


def _not_found(_request: Request) -> Response:
    return text_error(404, "404 page not found")
