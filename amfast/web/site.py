"""Finds the route of a request, and wraps its handler in the limits and metrics that the table asks for."""

import logging
from collections.abc import Awaitable, Callable, Iterable, Iterator
from contextlib import suppress
from copy import replace
from functools import partial
from typing import cast

from amfast.model.duration import format_go_duration
from amfast.model.metric import Family, Measured
from amfast.model.permission import OutOfScopeError, Permission
from amfast.runtime.clock import Clock
from amfast.runtime.tracing import CurrentTracer
from amfast.web.access.control import AccessControl
from amfast.web.access.origins import OriginCheck
from amfast.web.api.alerts import AlertsApi
from amfast.web.api.large_queries import LargeQueries
from amfast.web.api.v2 import V2
from amfast.web.errors import RequestRefused
from amfast.web.http_metrics import HttpMetrics
from amfast.web.limits import RequestLimits
from amfast.web.message import Handler, Response, WebRequest
from amfast.web.metrics import MetricsPage
from amfast.web.ports import Ports
from amfast.web.route import API_PATH, Slots, WebRoute
from amfast.web.route_table import RouteTable
from amfast.web.router import PathRouter, clean_path, redirect
from amfast.web.site_options import SiteOptions
from amfast.web.traces import traced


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
        tracing: CurrentTracer | None = None,
        access: AccessControl | None = None,
    ) -> None:
        self._access = access or AccessControl(clock, log)
        self._tracing = tracing or CurrentTracer()
        self._prefix = options.prefix
        self._v2_path = self._prefix + API_PATH
        self._large_queries = LargeQueries(clock, options.mode, ports.alerts)
        self._alerts = AlertsApi(
            large=self._large_queries,
            sink=ports.alerts,
            reader=ports.reader,
            status=ports.status,
            mode=options.mode,
        )
        self.metrics_page = MetricsPage([self, *parts], options.build, ports.reader.count, clock)
        table = RouteTable(
            ports, options, self._alerts, self.metrics_page, self._large_queries, self._access, clock, log
        )
        self.routes = tuple(map(self._refusing_other_scopes, table.routes()))
        api_routes = [route for route in self.routes if route.is_of_api]
        self._v2 = V2(api_routes, options.origins)
        self._origin_check = OriginCheck(options.origins, options.external_url, clock=clock, log=log)
        make_limits = partial(
            RequestLimits,
            gets_max=options.gets_max,
            timeout_s=options.timeout_ns / 1e9 if options.timeout_ns > 0 else None,
            timeout_text=f"Exceeded configured timeout of {format_go_duration(options.timeout_ns)}.",
            clock=clock,
        )
        self._limits = make_limits()
        self._limits_of_cluster = make_limits()
        self._limits_of_scrapes = make_limits()
        labels = {route.path: route.label for route in api_routes}
        self._http = HttpMetrics(stopwatch_ns or (lambda: clock.monotonic_us() * 1000), labels)
        self._router = self._build_router()
        self._never_behind_lists = {
            self._prefix + route.path: route.slots
            for route in self.routes
            if route.slots in (Slots.PROBE, Slots.SCRAPE)
        }

    def handle(self, request: WebRequest) -> Response | Awaitable[Response]:
        """Answer one request."""
        has_body = bool(request.body)
        answer = request.answers.get(has_body)
        if answer is None:
            answer = request.answers[has_body] = traced(self._find(request), self._tracing)
        return answer(request)

    def permission_of(self, request: WebRequest) -> Permission:
        """Return what a request needs. One without a route gets only an error or a redirect."""
        raw_path = request.target.raw_path
        if self._is_of_api(raw_path):
            with suppress(RequestRefused):
                return self._v2.route_of(request.method, raw_path.removeprefix(self._prefix)).permission
        elif isinstance(route := self._router.find(request), WebRoute):
            return route.permission
        is_of_sender = request.method == "POST" and raw_path.endswith("/alerts")
        return Permission.SEND if is_of_sender else Permission.READ

    def _is_of_api(self, raw_path: str) -> bool:
        return raw_path.startswith(self._v2_path) and "//" not in raw_path and "/." not in raw_path

    def _refusing_other_scopes(self, route: WebRoute) -> WebRoute:
        """Answer a handler's OutOfScopeError like any other refusal. Only handlers see whose alerts are changed."""

        async def awaited(request: WebRequest, result: Awaitable[Response]) -> Response:
            try:
                return await result
            except OutOfScopeError as error:
                return self._access.forbid(request, route.permission, str(error))

        def handle(request: WebRequest) -> Response | Awaitable[Response]:
            if (refusal := self._access.refuse_around_rules(request)) is not None:
                return refusal
            try:
                result = route.handler(request)
            except OutOfScopeError as error:
                return self._access.forbid(request, route.permission, str(error))
            if isinstance(result, Response) or not request.grants.is_scoped:
                return result
            return awaited(request, result)

        if route.permission is not Permission.SILENCE:
            return route
        return replace(route, handler=handle)

    def _find(self, request: WebRequest) -> Handler:
        """Return the handler for all requests that have the same head and likewise have or lack a body."""
        if (refuse := self._origin_check.refusing(request)) is not None:
            return refuse
        raw_path = request.target.raw_path
        if self._is_of_api(raw_path):
            return self._find_in_api(request, raw_path.removeprefix(self._prefix))
        if raw_path == "*":
            return _answer_asterisk
        return self._find_elsewhere(request)

    def _find_elsewhere(self, request: WebRequest) -> Handler:
        raw_path = request.target.raw_path
        slots = self._never_behind_lists.get(raw_path)
        if slots is Slots.PROBE:
            return self._find_routed(request)
        if slots is Slots.SCRAPE:
            return self._limits_of_scrapes.wrap(self._find_routed(request))
        if request.method != "CONNECT" and self._clean_path(request) != raw_path:
            return self._to_clean_path
        return self._limits.wrap(self._find_routed(request))

    def _find_in_api(self, request: WebRequest, raw_path: str) -> Handler:
        route, handler = self._v2.find(request, raw_path)
        if route is not None and route.slots is Slots.STREAM:
            return handler
        if request.method == "GET":
            handler = self._limited(handler, route)
        label = self._http.path_label(request.path.removeprefix(self._prefix))
        return self._http.wrap(handler, request.method, label, sized=False)

    def _limited(self, handler: Handler, route: WebRoute | None) -> Handler:
        """Wrap the handler of a GET in the limits of its route. Without a route, it is one that refuses."""
        if route is None:
            return self._limits.wrap(handler)
        counted = self._large_queries.wrap(handler, filters_alerts=route.filters_alerts)
        limits = self._limits_of_cluster if route.slots is Slots.CLUSTER else self._limits
        return limits.wrap(counted, is_shared=route.slots is Slots.SHARED)

    def metrics(self) -> Iterator[Family]:
        yield from self._alerts.metrics()
        yield from self._limits.metrics(self._limits_of_cluster, self._limits_of_scrapes)
        yield from self._http.metrics()
        yield from self._access.metrics()

    def _clean_path(self, request: WebRequest) -> str:
        """Return the path without empty and dot segments, and that of the API with its slash."""
        cleaned = clean_path(request.target.raw_path)
        return self._v2_path if cleaned + "/" == self._v2_path else cleaned

    def _to_clean_path(self, request: WebRequest) -> Response:
        """Redirect as Go's multiplexer does, which escapes the escapes of such a path once more."""
        query = f"?{request.target.query}" if request.target.query else ""
        return redirect(307, self._clean_path(request).replace("%", "%25") + query, request.method)

    def _find_routed(self, request: WebRequest) -> Handler:
        route = self._router.find(request)
        if not isinstance(route, WebRoute):
            # This is a redirect or an error. Each request needs its own, as a response is changed on its way.
            return cast("Handler", self._router.find)
        return self._http.wrap(route.handler, request.method, route.label, sized=True)

    def _build_router(self) -> PathRouter:
        router = PathRouter(self._prefix)
        if self._prefix:
            router.add_root(WebRoute("GET", "/", self._to_prefix, Permission.READ))
        for route in self.routes:
            if not route.is_of_api:
                router.add(route)
        return router

    def _to_prefix(self, request: WebRequest) -> Response:
        return redirect(302, self._prefix, request.method)


def _answer_asterisk(request: WebRequest) -> Response:
    return Response(200) if request.method == "OPTIONS" else Response(400, close=True)
