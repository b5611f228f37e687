"""The client of the node's API that all commands use."""

import json
import time
from base64 import b64encode
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from email.utils import mktime_tz, parsedate_tz
from functools import cached_property
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from math import inf
from typing import Any, Final, NamedTuple, Protocol
from urllib.parse import SplitResult, unquote, urlencode, urlsplit

from amfast import __version__
from amfast.client.errors import why
from amfast.model.error_code import ERROR_HEADER, ErrorCode
from amfast.model.errors import AmfastError
from amfast.model.metric import gauge_in
from amfast.model.timestamp import NS
from amfast.programs.tool import wrong_server
from amfast.programs.tool.formats import printable
from amfast.programs.tool.list_parser import ListParser
from amfast.runtime.host_names import ascii_if_international

REQUESTS_MAX: Final = 10
"""The most requests of one call, redirects included."""

_PREFIX: Final = "/api/v2"
_PROMETHEUS: Final = "/api/v1/status/buildinfo"
_NO_SUCH_PATH: Final = (404, 405)
_CHUNK_BYTES: Final = 1 << 20
_ERROR_STATUS: Final = 400
_SAME_TIME_NS: Final = 2 * NS
_GET_AFTER: Final = (301, 302, 303)
_SAME_AFTER: Final = (307, 308)


class ApiError(AmfastError):
    """The node has answered with an error status."""

    def __init__(self, status: int, text: str, code: str = "") -> None:
        super().__init__(text)
        self.status = status
        self.code = code
        """An :class:`ErrorCode`; empty if the error has none."""


class Transport(Protocol):
    """Makes the connections and the credentials for requests."""

    follows: bool
    """Whether redirects are followed."""

    def headers(self, url: SplitResult, *, is_foreign: bool) -> Iterable[tuple[str, str]]:
        """The headers with credentials. ``is_foreign`` means a host that the user has not named. Raises AmfastError."""
        ...

    def connect(self, url: SplitResult, timeout_s: float) -> tuple[HTTPConnection, str]:
        """A connection for a host, and what comes before the path in each request. Raises AmfastError."""
        ...


class Direct:
    """A direct connection, with the name and password of the URL."""

    follows = True

    def headers(self, url: SplitResult, *, is_foreign: bool) -> Iterator[tuple[str, str]]:
        """See :class:`Transport`."""
        if url.username is not None and not is_foreign:
            yield "Authorization", basic(url)

    def connect(self, url: SplitResult, timeout_s: float) -> tuple[HTTPConnection, str]:
        """See :class:`Transport`."""
        if url.scheme == "http":
            return HTTPConnection(host_of(url), timeout=timeout_s), ""

        from amfast.runtime.tls import client_context, trust  # noqa: PLC0415 - slow to load

        context = client_context()
        trust(context, None)
        return HTTPSConnection(host_of(url), timeout=timeout_s, context=context), ""


class WithToken:
    """Wraps a transport, and signs in by a bearer token unless that has credentials of its own."""

    def __init__(self, transport: Transport, token: str) -> None:
        self._transport = transport
        self._token = token
        self.follows = transport.follows

    def headers(self, url: SplitResult, *, is_foreign: bool) -> Iterable[tuple[str, str]]:
        """See :class:`Transport`."""
        headers = list(self._transport.headers(url, is_foreign=is_foreign))
        if is_foreign or any(name.lower() == "authorization" for name, _ in headers):
            return headers
        return [*headers, ("Authorization", f"Bearer {self._token}")]

    def connect(self, url: SplitResult, timeout_s: float) -> tuple[HTTPConnection, str]:
        """See :class:`Transport`."""
        return self._transport.connect(url, timeout_s)


class WithoutCredentials:
    """Wraps a transport, and treats every host as one that the user has not named."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self.follows = False

    def headers(self, url: SplitResult, *, is_foreign: bool) -> Iterable[tuple[str, str]]:  # noqa: ARG002
        """See :class:`Transport`."""
        return self._transport.headers(url, is_foreign=True)

    def connect(self, url: SplitResult, timeout_s: float) -> tuple[HTTPConnection, str]:
        """See :class:`Transport`."""
        return self._transport.connect(url, timeout_s)


@dataclass(frozen=True, slots=True)
class _Answer:
    status: int
    reason: str
    location: str
    error_code: str
    content: bytes
    """This is empty if it has gone to a stream."""
    size: int
    is_cut: bool


class _PostedBody(NamedTuple):
    """What is posted, and the version of the silence on which it is based."""

    content: bytes
    seen: str


class _Stream(NamedTuple):
    """Takes the body of a successful answer in parts, of which no more are read after ``bytes_max``."""

    take: Callable[[bytes], None]
    bytes_max: float = inf


class FirstItems(NamedTuple):
    """The beginning of a list."""

    items: list[Any]
    is_all: bool


class Api:
    """The API under a URL. All requests together may take ``timeout_s``.

    Paths are those behind ``/api/v2``, such as ``/silences``. All methods raise AmfastError, and ApiError if the node
    has answered. ``check_status`` gets the status of the node before the first request. ``note`` is called with each
    request.
    """

    def __init__(
        self,
        url: str,
        timeout_s: float,
        transport: Transport,
        check_status: Callable[[Any], None] | None = None,
        note: Callable[[str], None] = lambda _text: None,
    ) -> None:
        self._url = _split(url)._replace(query="", fragment="")
        self._transport = transport
        self._timeout_s = timeout_s
        self._end_s = time.monotonic() + timeout_s
        self._check_status = check_status
        self._note = note
        self.where = f"{_where(self._url)}{self._url.path.rstrip('/')}"
        """The URL without its password."""
        self.host = self._url.hostname or "localhost"
        self.clock_ahead_ns = 0
        """How far the node's clock is ahead of this machine's, by its last answer. A second or two count as 0."""

    @cached_property
    def status(self) -> Any:  # noqa: ANN401 - JSON
        """The answer of ``/status``."""
        return self._ask("GET", "/status", None)

    def get(self, path: str, query: Iterable[tuple[str, str]] = ()) -> Any:  # noqa: ANN401 - JSON
        """The value at a path, decoded from JSON."""
        self._check_status_once()
        return self._ask("GET", _with_query(path, query), None)

    def items(self, path: str, query: Iterable[tuple[str, str]] = ()) -> list[Any]:
        """The objects of a list that may be very long. It is decoded in steps, which ``memory_watch.py`` can stop."""
        return self.first_items(path, query, inf).items

    def first_items(self, path: str, query: Iterable[tuple[str, str]], bytes_max: float) -> FirstItems:
        """The objects in the first bytes of the list at a path. The rest of a longer list is not fetched."""
        items: list[Any] = []
        return FirstItems(items, self.read_items(_with_query(path, query), items.append, bytes_max))

    def read_items(self, path: str, take: Callable[[Any], None], bytes_max: float = inf) -> bool:
        """Hand each object of the list at a path to ``take`` as it arrives. Returns whether these were all."""
        self._check_status_once()
        parser = ListParser(take)
        answer = self._succeed("GET", path, None, _Stream(parser.feed, bytes_max))
        if not (answer.is_cut or parser.is_complete):
            raise self._stranger()
        return not answer.is_cut

    def restart_timeout(self) -> None:
        """Give the next requests the whole timeout, as each page of a long listing needs."""
        self._end_s = time.monotonic() + self._timeout_s

    def gauge(self, name: str) -> float | None:
        """The value of a metric without labels; None if the node does not give it."""
        return gauge_in(self.metrics(), name)

    def metrics(self) -> str:
        """The text of ``/metrics``. A proxy may refuse it, and the text then has no metric."""
        return self._follow("GET", "/metrics", None).content.decode(errors="replace")

    def post(self, path: str, value: object, seen: str = "") -> Any:  # noqa: ANN401 - JSON
        """Post a value, and give the decoded answer; None if it is empty. ``seen`` is for ``Amfast-Seen``."""
        self._check_status_once()
        return self._ask("POST", path, _PostedBody(json.dumps(value).encode(), seen))

    def delete(self, path: str) -> Any:  # noqa: ANN401 - JSON
        """Delete what is at a path, and give the decoded answer; None if it is empty."""
        self._check_status_once()
        return self._ask("DELETE", path, None)

    def _check_status_once(self) -> None:
        check_status, self._check_status = self._check_status, None
        if check_status is not None:
            with suppress(ApiError):  # the status may be forbidden while the rest is allowed
                check_status(self.status)

    def _ask(self, method: str, path: str, body: _PostedBody | None) -> Any:  # noqa: ANN401 - JSON
        return self._decoded(self._succeed(method, path, body))

    def _succeed(
        self, method: str, path: str, body: _PostedBody | None, stream: _Stream | None = None
    ) -> _Answer:
        """Make a request, and raise the error that its answer stands for, if any."""
        answer = self._follow(method, _PREFIX + path, body, stream)
        if answer.status >= _ERROR_STATUS:
            message = _readable(answer.content)
            if not message and (advice := self._advice(answer, path)):
                raise AmfastError(f"cannot talk to {_where(self._url)}{self._url.path}: {advice}")
            message = message or f"{method} {path.partition('?')[0]}: {answer.status} {answer.reason}"
            if answer.status == HTTPStatus.UNAUTHORIZED:
                message += "; give a valid name and password in the URL, or with --http.config.file, or a --token-file"
            raise ApiError(answer.status, printable(message), _code_of(answer, message))
        return answer

    def _decoded(self, answer: _Answer) -> Any:  # noqa: ANN401 - JSON
        try:
            return json.loads(answer.content) if answer.content.strip() else None
        except ValueError, RecursionError:
            raise self._stranger() from None

    def _stranger(self) -> AmfastError:
        return AmfastError(f"{_where(self._url)} does not answer as Alertmanager does: check port and path")

    def _advice(self, answer: _Answer, path: str) -> str:
        """What to do about an error that does not come from the API; empty if it may come from there."""
        if answer.status == HTTPStatus.BAD_REQUEST:
            return wrong_server.of_answer(answer.content)
        if answer.status not in _NO_SUCH_PATH or not answer.content.strip():
            return ""
        if self._follow("GET", _PROMETHEUS, None).content.startswith(b'{"status":"success"'):
            return wrong_server.of_stranger(is_prometheus=True)
        # A proxy may hide single paths, the status among them, so one that is missing proves nothing.
        if path != "/status" and self._follow("GET", f"{_PREFIX}/status", None).status in _NO_SUCH_PATH:
            return wrong_server.of_stranger(is_prometheus=False)
        return ""

    def _follow(
        self, method: str, path: str, body: _PostedBody | None, stream: _Stream | None = None
    ) -> _Answer:
        base = self._url._replace(path=self._url.path.rstrip("/"))
        url = urlsplit(base.geturl() + path)
        for _ in range(REQUESTS_MAX):
            answer = self._exchange(method, url, body, stream)
            target = f"{_where(url)}{url.path}?{url.query}".removesuffix("?")
            self._note(f"{method} {target}: {answer.status} {answer.reason}, {answer.size} bytes")
            is_get = answer.status in _GET_AFTER
            if not (self._transport.follows and answer.location and (is_get or answer.status in _SAME_AFTER)):
                return answer
            url = _redirected(url, answer.location)
            if is_get:
                method, body = "GET", None
        raise AmfastError(f"{_where(base)} redirected {REQUESTS_MAX} times")

    def _exchange(
        self, method: str, url: SplitResult, body: _PostedBody | None, stream: _Stream | None
    ) -> _Answer:
        connection, path_prefix = self._transport.connect(url, self._left_s())
        try:
            query = f"?{url.query}" if url.query else ""
            connection.putrequest(method, path_prefix + (url.path or "/") + query)
            for name, value in self._headers(url, body):
                connection.putheader(name, value)
            connection.endheaders(body.content if body else None)
            return self._read(connection, stream)
        except TimeoutError:
            raise self._late() from None
        except (OSError, HTTPException, ValueError) as error:
            cause = wrong_server.of_error(error, url.scheme) or _why(error)
            raise AmfastError(printable(f"cannot talk to {_where(url)}: {cause}")) from None
        finally:
            connection.close()

    def _headers(self, url: SplitResult, body: _PostedBody | None) -> Iterator[tuple[str, str]]:
        yield "Accept", "application/json"
        yield "User-Agent", f"amfast-tool/{__version__}"
        if body is not None:
            yield "Content-Type", "application/json"
            yield "Content-Length", str(len(body.content))
            if body.seen:
                yield "Amfast-Seen", body.seen
        yield from self._transport.headers(url, is_foreign=url.hostname != self._url.hostname)

    def _read(self, connection: HTTPConnection, stream: _Stream | None) -> _Answer:
        wire = connection.sock
        size = 0
        parts: list[bytes] = []
        with connection.getresponse() as answer:
            self._compare_clocks(answer.headers.get("Date", ""))
            if stream is None or answer.status != HTTPStatus.OK:
                stream = _Stream(parts.append)
            take, bytes_max = stream
            while size <= bytes_max and (part := answer.read1(_CHUNK_BYTES)):
                take(part)
                size += len(part)
                if not answer.isclosed():  # The last byte closes it.
                    wire.settimeout(self._left_s())
        is_cut = size > bytes_max
        if answer.length and not is_cut:
            raise HTTPException("the answer breaks off")
        location = answer.headers.get("Location", "")
        error_code = answer.headers.get(ERROR_HEADER, "")
        return _Answer(answer.status, answer.reason, location, error_code, b"".join(parts), size, is_cut)

    def _compare_clocks(self, date: str) -> None:
        if (fields := parsedate_tz(date)) is not None:
            with suppress(ValueError, OverflowError):
                # The header has whole seconds, so on average it is half a second behind.
                ahead_ns = mktime_tz(fields) * NS + NS // 2 - time.time_ns()
                if abs(ahead_ns - self.clock_ahead_ns) > _SAME_TIME_NS:
                    self.clock_ahead_ns = ahead_ns if abs(ahead_ns) > _SAME_TIME_NS else 0

    def _left_s(self) -> float:
        left_s = self._end_s - time.monotonic()
        if left_s <= 0:
            raise self._late()
        return left_s

    def _late(self) -> AmfastError:
        return AmfastError(f"{_where(self._url)} did not answer within {self._timeout_s:g} s")


def host_of(url: SplitResult) -> str:
    """Host and port to connect to."""
    host, colon, port = url.netloc.rpartition("@")[2].partition(":")
    return f"{ascii_if_international(host)}{colon}{port}" or "localhost:9093"


def basic(url: SplitResult) -> str:
    """The header for the name and password of a URL."""
    pair = f"{unquote(url.username or '')}:{unquote(url.password or '')}"
    return "Basic " + b64encode(pair.encode()).decode()


def _with_query(path: str, query: Iterable[tuple[str, str]]) -> str:
    encoded = urlencode(list(query))
    return f"{path}?{encoded}" if encoded else path


def _where(url: SplitResult) -> str:
    return f"{url.scheme}://{host_of(url)}"


def _redirected(url: SplitResult, location: str) -> SplitResult:
    """The address to request after a redirect. Raises AmfastError."""
    from amfast.client.errors import HttpError  # noqa: PLC0415 - slow to load
    from amfast.client.redirects import joined, within_tls  # noqa: PLC0415

    try:
        return _split(within_tls(url.geturl(), joined(url.geturl(), location)))
    except HttpError as error:
        raise AmfastError(f"cannot talk to {_where(url)}: {error}") from None


def _split(url: str) -> SplitResult:
    """The parts of a URL, whose scheme may be missing. Raises AmfastError."""
    try:
        parts = urlsplit(url if "//" in url else f"//{url}", scheme="http")
        parts.port  # noqa: B018 - raises an error if it is none
    except ValueError as error:
        raise AmfastError(f"the URL of the node is malformed: {error}") from None
    if parts.scheme not in ("http", "https"):
        raise AmfastError(f"the URL of the node must begin with http:// or https://, not {parts.scheme}://")
    return parts


def _why(error: Exception) -> str:
    # A proxy's refusal is a plain OSError without a number, and only its text explains it.
    if isinstance(error, OSError) and (error.errno or type(error) is not OSError):
        return why(error)
    return str(error) or type(error).__name__


def _code_of(answer: _Answer, message: str) -> str:
    """Alertmanager gives no codes, but says in words that it lacks a path."""
    lacks_path = answer.status == HTTPStatus.NOT_FOUND and message.startswith("path ")
    return answer.error_code or (ErrorCode.UNKNOWN_PATH if lacks_path else "")


def _readable(content: bytes) -> str:
    """The text of an error in the node's answer: a JSON text, or a part of an object.

    Other answers are for programs.
    """
    try:
        message = json.loads(content)
    except ValueError, RecursionError:
        return ""
    text = message.get("message") if isinstance(message, dict) else message
    return text if isinstance(text, str) else ""
