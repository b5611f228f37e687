"""Finds the handler, redirect or error for paths outside version 2 of the API.

See docs/development/alertmanager/api.md, Paths outside the API.
"""

import html
import posixpath
from collections.abc import Callable
from copy import replace
from typing import Final
from urllib.parse import quote

from amfast.web.message import Response, WebRequest, text_error
from amfast.web.route import WebRoute

_HTML_HEADER: Final = ("Content-Type", "text/html; charset=utf-8")
_LOCATION_SAFE: Final = "".join(map(chr, range(0x21, 0x7F)))
_REDIRECT_TEXTS: Final = {
    301: "Moved Permanently",
    302: "Found",
    307: "Temporary Redirect",
}


class PathRouter:
    """Finds the route of a path; ``prefix`` is empty or begins with a slash.

    In the path of a route, ``:x`` is one segment, and a last ``*x`` all that follows.
    """

    def __init__(self, prefix: str) -> None:
        self._prefix = prefix
        self._routes: list[WebRoute] = []

    def add(self, route: WebRoute) -> None:
        """Register a route below the prefix."""
        self._routes.append(replace(route, path=self._prefix + route.path, counted_as=route.label))

    def add_root(self, route: WebRoute) -> None:
        """Register a route outside the prefix."""
        self._routes.append(route)

    def find(self, request: WebRequest) -> WebRoute | Response:
        """The handler for a request, or the redirect or error that answers it."""
        path, method = request.path, request.method
        match = self._match(method, path, _same)
        if match is not None:
            return match
        if method != "CONNECT" and path != "/":
            spelling = self._spelling(method, path)
            if spelling is not None:
                query = f"?{request.target.query}" if request.target.query else ""
                return redirect(301 if method == "GET" else 307, spelling + query, method)
        allowed = sorted(
            {route.method for route in self._routes if _fits(route.path, path, _same) is not None} - {method}
        )
        if not allowed:
            return not_found(request)
        allow = ("Allow", ", ".join(sorted({*allowed, "OPTIONS"})))
        if method == "OPTIONS":
            return Response(200, b"", (allow,))
        response = text_error(405, "Method Not Allowed")
        response.headers = (allow, *response.headers)
        return response

    def _match(self, method: str, path: str, same: Callable[[str, str], bool]) -> WebRoute | None:
        for route in self._routes:
            if route.method == method and _fits(route.path, path, same) is not None:
                return route
        return None

    def _spelling(self, method: str, path: str) -> str | None:
        """The registered spelling of a path that differs in a trailing slash, letter case or dots only."""
        slash_toggled = path[:-1] if path.endswith("/") else path + "/"
        if self._match(method, slash_toggled, _same) is not None:
            return slash_toggled
        cleaned = clean_path(path)
        slash_toggled = cleaned[:-1] if cleaned.endswith("/") else cleaned + "/"
        for candidate in (cleaned, slash_toggled):
            for route in self._routes:
                spelling = _fits(route.path, candidate, _same_letters)
                if route.method == method and spelling is not None:
                    return spelling
        return None


def _same(expected: str, segment: str) -> bool:
    return expected == segment


def _same_letters(expected: str, segment: str) -> bool:
    return expected.lower() == segment.lower()


def _fits(pattern: str, path: str, same: Callable[[str, str], bool]) -> str | None:
    """The path as the pattern spells it, or None when it does not fit."""
    expected, segments = pattern.split("/"), path.split("/")
    if expected[-1].startswith("*"):
        fixed = len(expected) - 1
        expected = expected[:fixed]
        rest = segments[fixed:]
        if not rest:
            return None
        segments = segments[:fixed]
    else:
        rest = []
    if len(expected) != len(segments):
        return None
    spelled = []
    for expected_segment, segment in zip(expected, segments, strict=True):
        if expected_segment.startswith(":"):
            if not segment:
                return None
            spelled.append(segment)
        elif same(expected_segment, segment):
            spelled.append(expected_segment)
        else:
            return None
    return "/".join(spelled + rest)


def clean_path(path: str) -> str:
    """The path without double slashes and dot segments; a trailing slash stays."""
    cleaned = posixpath.normpath("/" + path.lstrip("/"))
    if path.endswith("/") and cleaned != "/":
        return cleaned + "/"
    return cleaned


def redirect(status: int, location: str, method: str) -> Response:
    """Return a redirect, with a short HTML page for the methods that expect one."""
    location = quote(location, safe=_LOCATION_SAFE)  # An unescaped path may contain line breaks.
    headers: tuple[tuple[str, str], ...] = (("Location", location),)
    if method not in ("GET", "HEAD"):
        return Response(status, b"", headers)
    page = f'<a href="{html.escape(location)}">{_REDIRECT_TEXTS[status]}</a>.\n\n'
    return Response(status, page.encode("utf-8", "replace"), (_HTML_HEADER, *headers))


def not_found(_request: WebRequest) -> Response:
    return text_error(404, "404 page not found")
