"""Maps the paths of API version 2 to operations, and does what all operations have in common."""

from collections.abc import Awaitable, Iterable
from typing import Final
from urllib.parse import quote, unquote

from amfast._ext.http.middleware import WithHeaders
from amfast.web.access.origins import AllowedOrigins, is_preflight
from amfast.web.api.etags import tagging
from amfast.web.compression import coding_for, compressing
from amfast.web.errors import RequestRefused, method_unknown, path_unknown
from amfast.web.json_out import json_response
from amfast.web.message import Handler, Headers, Response, WebRequest
from amfast.web.negotiation import check_media_types
from amfast.web.params import dropped_name
from amfast.web.route import Slots, WebRoute

_NO_STORE: Final = ("Cache-Control", "no-store")
_PATH_SAFE: Final = "$&+,/:;=@!'()*~"


class V2:
    """Answers every request below ``/api/v2/``; paths are without the route prefix."""

    def __init__(self, routes: Iterable[WebRoute], origins: AllowedOrigins) -> None:
        self._origins = origins
        self._routes: dict[str, dict[str, WebRoute]] = {}
        """The routes by path and method. A path with a parameter ends with the slash before that."""
        for route in routes:
            self._routes.setdefault(route.path.partition("{")[0], {})[route.method] = route

    def find(self, request: WebRequest, raw_path: str) -> tuple[WebRoute | None, Handler]:
        """Return the route and the handler for all requests that have the same head and likewise have or lack a body.

        ``raw_path`` is the path as it was sent, without the prefix. It has no empty and no dot segments.
        """
        if is_preflight(request):
            return None, self._origins.preflight
        route = None
        try:
            route = self.route_of(request.method, raw_path)
            handler = route.handler if route.slots is Slots.STREAM else _negotiated(route, request)
        except RequestRefused as refused:
            handler = _refusing(refused)
        headers = (_NO_STORE, *self._origins.headers(request))
        return route, WithHeaders(handler, headers, _response_to, _finish)

    def route_of(self, method: str, raw_path: str) -> WebRoute:
        """Raises RequestRefused."""
        path = raw_path.rstrip("/")
        by_method = self._routes.get(path) or self._routes.get(path.rpartition("/")[0] + "/")
        if by_method is None:
            raise path_unknown(_escaped(raw_path))
        if method not in by_method:
            raise method_unknown(method, sorted(by_method))
        return by_method[method]


def _negotiated(route: WebRoute, request: WebRequest) -> Handler:
    """Return a route's handler with the tags and the compression that a request asks for. Raises RequestRefused."""
    check_media_types(request)
    if not route.is_lenient and (name := dropped_name(request.target.query)) is not None:
        # Without the parameter, the answer would be one to another question.
        text = f"the parameter {name!r} has a semicolon or a broken escape: write ; as %3B and % as %25"
        return lambda _request: json_response(400, text)
    handler = route.handler
    if request.method != "GET":
        return handler
    known_tag = request.header(b"if-none-match")
    if known_tag is not None or route.is_always_tagged:
        handler = tagging(handler, known_tag or "")
    if coding := coding_for(",".join(request.header_values(b"accept-encoding"))):
        handler = compressing(handler, coding)
    return handler


def _refusing(refused: RequestRefused) -> Handler:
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
