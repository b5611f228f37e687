"""Decides what web pages of other origins may do in a browser (the Fetch standard, "CORS protocol").

Without ``--web.cors.origin`` they read nothing, because no answer has CORS headers. They change nothing either: a
browser sends some writes without asking first, with the passwords that it remembers, so the node refuses those itself.
"""

import logging
import re
from collections.abc import Iterable
from typing import Final

from amfast.matching.regex import Pattern, PatternError
from amfast.model.errors import AmfastError
from amfast.runtime.clock import Clock
from amfast.web.errors import RequestRefused
from amfast.web.message import Handler, Headers, Response, WebRequest

_HOST: Final = r"(?:[\w.-]+|\[[0-9a-f:.]+\])(?::\d+)?"
_URL: Final = re.compile(rf"(?i)(https?)://(?:[^/@]*@)?({_HOST})(?:/[\w./~%-]*)?")
_SUBDOMAINS: Final = re.compile(rf"(?i)(https?://)\*(\.{_HOST})")
_DEFAULT_PORTS: Final = {"http": ":80", "https": ":443"}

_READS: Final = ("GET", "HEAD", "OPTIONS")
_METHODS: Final = (*_READS, "POST", "DELETE")
_PREFLIGHT_VARY: Final = "Origin, Access-Control-Request-Method, Access-Control-Request-Headers"
_PREFLIGHT_MAX_AGE: Final = "Access-Control-Max-Age", "600"

_LOG_AGAIN_US: Final = 300_000_000
_LOGGED_MAX: Final = 20
"""The log names at most this many origins in five minutes, as a client can make up any number of them."""
_SHOWN_CHARS: Final = 200


class AllowedOrigins:
    """The values of ``--web.cors.origin``. Raises AmfastError for one that cannot allow anybody."""

    def __init__(self, values: Iterable[str] = ()) -> None:
        self._are_all = False
        self._named: set[str] = set()
        self._patterns: list[Pattern] = []
        for value in filter(None, values):
            if value == "*":
                self._are_all = True
            elif origin := origin_of(value):
                self._named.add(origin)
            else:
                self._patterns.append(_pattern_of(value))

    def headers(self, request: WebRequest) -> Headers:
        """The CORS headers for an answer of the API."""
        if not (self._are_all or self._named or self._patterns):
            return ()
        return (("Vary", "Origin"), *self._allowing(request, request.method))

    def preflight(self, request: WebRequest) -> Response:
        """Answer a browser that asks whether it may send a request."""
        method = request.header(b"access-control-request-method") or ""
        headers = [("Vary", _PREFLIGHT_VARY)]
        if allowing := self._allowing(request, method):
            headers += [*allowing, ("Access-Control-Allow-Methods", method), _PREFLIGHT_MAX_AGE]
            requested_headers = request.header_values(b"access-control-request-headers")
            headers += [("Access-Control-Allow-Headers", value) for value in requested_headers]
        return Response(204, b"", tuple(headers))

    def names(self, origin: str) -> bool:
        """Whether an origin is given in full, so that it may use credentials."""
        return origin in self._named

    def allows(self, origin: str) -> bool:
        return self._are_all or origin in self._named or self._matches(origin)

    def _matches(self, origin: str) -> bool:
        return len(origin) <= _SHOWN_CHARS and any(pattern.matches(origin) for pattern in self._patterns)

    def _allowing(self, request: WebRequest, method: str) -> Headers:
        origin = request.header(b"origin")
        if not origin or method not in _METHODS:
            return ()
        # An expression may match more than was meant, so only origins that are named may use the user's credentials.
        if origin in self._named:
            return ("Access-Control-Allow-Origin", origin), ("Access-Control-Allow-Credentials", "true")
        if self._matches(origin):
            return (("Access-Control-Allow-Origin", origin),)
        if self._are_all:
            return (("Access-Control-Allow-Origin", "*"),)
        return ()


class OriginCheck:
    """Refuses writes and preflight requests of pages that are neither the node's own nor allowed."""

    def __init__(
        self, allowed: AllowedOrigins, external_url: str, *, clock: Clock, log: logging.Logger
    ) -> None:
        self._allowed = allowed
        self._external = origin_of(external_url)
        self._clock = clock
        self._log = log
        self._logged: set[str] = set()
        self._logged_until_us = 0

    def refusing(self, request: WebRequest) -> Handler | None:
        """Return a handler that refuses all requests with this head, or None if they may pass."""
        origin = request.header(b"origin")
        if not origin or self._allowed.allows(origin) or self._is_own(request, origin):
            return None
        if request.method in _READS and not is_preflight(request):
            self._warn(origin)  # The browser keeps the answer from the page, whose owner should learn why.
            return None
        return self._refuse

    def _is_own(self, request: WebRequest, origin: str) -> bool:
        """Whether the page has the origin under which its browser reaches the node, perhaps through a proxy."""
        # Browsers send this header only over HTTPS and to the loopback.
        if site := request.header(b"sec-fetch-site"):
            return site in ("same-origin", "none")
        forwarded_host = request.header(b"x-forwarded-host")
        first_forwarded = (forwarded_host or "").partition(",")[0].strip()
        hosts = (request.header(b"host"), first_forwarded)
        scheme = origin.partition(":")[0]
        if origin == self._external or any(
            host and origin_of(f"{scheme}://{host}") == origin for host in hosts
        ):
            return True
        # A proxy may hide the host that the browser asked for. But a foreign page can send what follows only after a
        # preflight request, which is refused.
        if request.header(b"x-requested-with") == "amfast":
            return True
        media_type = (request.header(b"content-type") or "").partition(";")[0]
        is_json = media_type.strip().lower() == "application/json"
        hides_host = not forwarded_host and request.header(b"x-forwarded-for") is not None
        return hides_host and (is_json or request.method == "DELETE")

    def _refuse(self, request: WebRequest) -> Response:
        origin = request.header(b"origin") or ""
        self._warn(origin)
        message = f"pages of {origin[:_SHOWN_CHARS]} are refused; allow that origin with --web.cors.origin"
        return RequestRefused(403, 403, message).response()

    def _warn(self, origin: str) -> None:
        if (now_us := self._clock.monotonic_us()) >= self._logged_until_us:
            self._logged = set()
            self._logged_until_us = now_us + _LOG_AGAIN_US
        shown = origin[:_SHOWN_CHARS]
        if shown not in self._logged and len(self._logged) < _LOGGED_MAX:
            self._logged.add(shown)
            message = "A page of another origin is refused; if you trust it, allow it with --web.cors.origin"
            self._log.warning(message, extra={"attrs": {"origin": shown}})


def origin_of(url: str) -> str:
    """Return the origin of a URL as browsers send it, or an empty text if the URL is unsuitable."""
    match = _URL.fullmatch(url)
    if match is None:
        return ""
    scheme = match[1].lower()
    return f"{scheme}://{match[2].lower().removesuffix(_DEFAULT_PORTS[scheme])}"


def is_preflight(request: WebRequest) -> bool:
    """Whether a browser asks if it may send a request."""
    return request.method == "OPTIONS" and bool(request.header(b"access-control-request-method"))


def asks_to_send(preflight: WebRequest, header: str) -> bool:
    """Whether a preflight request asks for permission to send a header."""
    values = preflight.header_values(b"access-control-request-headers")
    return any(name.strip(" \t") == header.lower() for value in values for name in value.lower().split(","))


def _pattern_of(value: str) -> Pattern:
    """Read a value that is not one origin. Raises AmfastError."""
    # A local file or a sandboxed frame has the origin "null".
    if value != "null" and origin_of(f"https://{value}"):
        raise AmfastError(f"--web.cors.origin={value}: an origin begins with http:// or https://")
    if origin_of(value.partition(",")[0]):
        raise AmfastError(f"--web.cors.origin={value}: give the flag once for each origin")
    if match := _SUBDOMAINS.fullmatch(value.lower().rstrip("/")):
        return Pattern(f"{match[1]}[a-z0-9.-]+{re.escape(match[2])}")
    try:
        return Pattern(value)
    except PatternError as error:
        raise AmfastError(
            f"--web.cors.origin={value} is no origin and no regular expression: {error}"
        ) from None
