"""Maps the paths of API version 2 to operations, and does what all operations have in common."""

from __future__ import annotations

import posixpath
from collections.abc import Awaitable, Callable, Mapping
from functools import partial
from typing import Final, TypeAlias
from urllib.parse import quote, unquote

from amfast._ext.http.middleware import WithHeaders
from amfast.web.api_alerts import AlertsApi
from amfast.web.api_events import EventsApi
from amfast.web.api_explain import ExplainApi
from amfast.web.api_history import HistoryApi
from amfast.web.api_silences import SilencesApi
from amfast.web.api_status import StatusApi
from amfast.web.compression import coding_for, compressing
from amfast.web.errors import RequestRefused, method_unknown, path_unknown
from amfast.web.etags import tagging
from amfast.web.json_out import json_response
from amfast.web.message import Headers, Request, Response
from amfast.web.negotiation import check_media_types
from amfast.web.openapi import get_document
from amfast.web.origins import AllowedOrigins, is_preflight
from amfast.web.params import dropped_name

Operation: TypeAlias = Callable[[Request], Response | Awaitable[Response]]

API_PATH: Final = "/api/v2/"
EVENTS_PATH: Final = "/api/v2/events"
_SUMMARY_PATH: Final = "/api/v2/alerts/groups/summary"
_SILENCE_PATH: Final = "/api/v2/silence/"
_AS_ALERTMANAGER: Final = frozenset(
    API_PATH + path for path in ("alerts", "alerts/groups", "receivers", "silences", "status")
)
"""These paths ignore a parameter that cannot be read, as Alertmanager does."""
_NO_STORE: Final = ("Cache-Control", "no-store")
_PATH_SAFE: Final = "$&+,/:;=@!'()*~"


class V2:
    """Answers every request below ``/api/v2/``; paths are without the route prefix."""

    def __init__(
        self,
        alerts: AlertsApi,
        silences: SilencesApi,
        status: StatusApi,
        events: EventsApi,
        explain: ExplainApi,
        history: HistoryApi,
        more: Mapping[str, Mapping[str, Operation]],
        origins: AllowedOrigins,
    ) -> None:
        self._origins = origins
        self._silences = silences
        self._events = events
        self._paths: Mapping[str, Mapping[str, Operation]] = {
            "/api/v2/alerts": {"GET": alerts.get, "POST": alerts.post},
            "/api/v2/alerts/groups": {"GET": alerts.get_groups},
            _SUMMARY_PATH: {"GET": alerts.get_summary},
            "/api/v2/alerts/labels": {"GET": alerts.get_labels},
            "/api/v2/alerts/silenced": {"GET": alerts.get_silenced},
            EVENTS_PATH: {"GET": self._events.get},
            "/api/v2/explain": {"GET": explain.get},
            "/api/v2/history": {"GET": history.get},
            "/api/v2/history/counts": {"GET": history.get_counts},
            "/api/v2/openapi.json": {"GET": get_document},
            "/api/v2/receivers": {"GET": status.get_receivers},
            "/api/v2/status/digests": {"GET": status.get_digests},
            "/api/v2/routes": {"GET": status.get_routes},
            "/api/v2/silences": {"GET": silences.get, "POST": silences.post},
            "/api/v2/status": {"GET": status.get},
            **more,
        }

    def find(self, request: Request, raw_path: str) -> Operation:
        """Return the operation for all requests that have the same head and likewise have or lack a body.

        ``raw_path`` is the path as it was sent, without the prefix.
        """
        if is_preflight(request):
            return self._origins.preflight
        headers = (_NO_STORE, *self._origins.headers(request))
        if request.method == "GET" and is_endless(raw_path):
            return WithHeaders(self._events.get, headers, _response_to, _finish)
        try:
            operation = self._find(request, raw_path)
            check_media_types(request)
        except RequestRefused as refused:
            operation = _refusing(refused)
        known = request.header(b"if-none-match")
        if request.method == "GET" and (known is not None or is_summary(raw_path)):
            operation = tagging(operation, known or "")
        if request.method == "GET" and (
            coding := coding_for(",".join(request.header_values(b"accept-encoding")))
        ):
            operation = compressing(operation, coding)
        return WithHeaders(operation, headers, _response_to, _finish)

    def _find(self, request: Request, raw_path: str) -> Operation:
        path = raw_path if "/." not in raw_path else posixpath.normpath(raw_path)
        path = path.rstrip("/")
        operations = self._paths.get(path)
        if operations is None and path.startswith(_SILENCE_PATH) and path.count("/") == 4:  # noqa: PLR2004
            silence_id = unquote(path.removeprefix(_SILENCE_PATH))
            operations = {
                "GET": partial(self._silences.get_one, silence_id=silence_id),
                "DELETE": partial(self._silences.delete, silence_id=silence_id),
            }
        if operations is None:
            raise path_unknown(_escaped(raw_path))
        operation = operations.get(request.method)
        if operation is None:
            raise method_unknown(request.method, sorted(operations))
        if path in self._paths and path not in _AS_ALERTMANAGER:
            name = dropped_name(request.target.query)
            if name is not None:  # Without the parameter, the answer would be one to another question.
                text = (
                    f"the parameter {name!r} has a semicolon or a broken escape: write ; as %3B and % as %25"
                )
                return lambda _request: json_response(400, text)
        return operation


def is_endless(raw_path: str) -> bool:
    """Return whether a GET of this path streams until one side leaves, so that no limit may apply."""
    return raw_path.rstrip("/") == EVENTS_PATH


def is_summary(raw_path: str) -> bool:
    """Return whether concurrent requests for this path mostly share one response."""
    return raw_path.rstrip("/") == _SUMMARY_PATH


def waits_for_peers(raw_path: str) -> bool:
    """Return whether the answer for this path may wait seconds for another member."""
    return raw_path.startswith(("/api/v2/cluster", "/api/v2/explain", "/api/v2/history"))


def filters_alerts(raw_path: str) -> bool:
    """Return whether the matchers of a query for this path are tried on alerts."""
    return raw_path.rstrip("/") not in ("/api/v2/silences", "/api/v2/routes")


def _refusing(refused: RequestRefused) -> Operation:
    refused.__traceback__ = None  # The traceback would keep the request alive.
    return lambda _request: refused.response()


def _response_to(error: Exception) -> Response:
    if isinstance(error, RequestRefused):
        return error.response()
    raise error


async def _finish(awaitable: Awaitable[Response], headers: Headers) -> Response:
    try:
        response = await awaitable
    except RequestRefused as refused:
        response = refused.response()
    response.headers = (*response.headers, *headers)
    return response


def _escaped(raw_path: str) -> str:
    """Return the path as Go re-escapes a path whose escapes are not the ones that Go would choose."""
    decoded = unquote(raw_path, errors="surrogateescape")
    if _is_valid_encoding(raw_path):
        return raw_path
    return quote(decoded, safe=_PATH_SAFE, errors="surrogateescape")


def _is_valid_encoding(raw_path: str) -> bool:
    return all(char.isalnum() or char in "-_.~%[]" + _PATH_SAFE for char in raw_path) and raw_path.isascii()
