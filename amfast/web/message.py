"""An HTTP request as the handlers see it, and the response they give."""

from collections.abc import Awaitable, Callable, Sequence
from http import HTTPStatus
from typing import NamedTuple
from urllib.parse import unquote_to_bytes

from amfast._ext.http.http_message import RequestFields, ResponseFields
from amfast.model.permission import ALL_GRANTS, Grants
from amfast.web.upload import Upload

type Headers = Sequence[tuple[str, str]]
type Part = bytes | Callable[[], Awaitable[None]]
"""A piece of a long answer, or a function to await before the next piece is made."""

TEXT_HEADERS: Headers = (("Content-Type", "text/plain; charset=utf-8"), ("X-Content-Type-Options", "nosniff"))
"""Every plain text error has these headers."""
_PLAIN: Headers = (("Content-Type", "text/plain; charset=utf-8"),)

_REASONS = {int(status): status.phrase for status in HTTPStatus} | {
    413: "Request Entity Too Large",
    414: "URI Too Long",
    422: "Unprocessable Entity",
}


def reason(status: int) -> str:
    """The phrase of a status line (RFC 9110, section 15)."""
    return _REASONS.get(status, "Unknown")


class RequestTarget(NamedTuple):
    """A request target taken apart: the path as sent, the path unescaped, the query without its ``?``."""

    raw_path: str
    path: str
    query: str


class WebClient(NamedTuple):
    """The other side of a connection."""

    address: str
    """Its IP address; empty on a Unix socket."""
    certified_name: str | None = None
    is_verified: bool = False
    """Whether an authority of the web configuration has signed the certificate. Anybody can make another one."""


class WebRequest(RequestFields):
    """One whole request. :class:`amfast._ext.http.http_message.RequestFields` describes its fields."""

    __slots__ = ()

    target: RequestTarget
    answers: dict[bool, Handler]
    client: WebClient
    granted: Grants | None
    upload: Upload | None = None

    @property
    def grants(self) -> Grants:
        return self.granted or ALL_GRANTS

    @property
    def path(self) -> str:
        return self.target.path

    def header(self, name: bytes) -> str | None:
        """The first value of a header, ``name`` in lower case."""
        for header, value in self.headers:
            if header == name:
                return value.decode("latin-1")
        return None

    def header_values(self, name: bytes) -> list[str]:
        return [value.decode("latin-1") for header, value in self.headers if header == name]


class ArrivingRequest(WebRequest):
    """A request that is handled before its body is there. That comes from ``upload``; ``body`` only stands for it."""

    __slots__ = ("upload",)


class Response(ResponseFields):
    """One response. :class:`amfast._ext.http.http_message.ResponseFields` describes its fields."""

    __slots__ = ()

    def when_sent(self, call: Callable[[], None]) -> None:
        """Add a callback for when the response is sent. It runs after the earlier ones."""
        first = self.on_sent

        def both() -> None:
            if first is not None:
                first()
            call()

        self.on_sent = call if first is None else both


type Handler = Callable[[WebRequest], Response | Awaitable[Response]]
"""A response is written at once. An awaitable runs as a task while the connection waits."""


def text_error(status: int, text: str) -> Response:
    """A plain text error as the handlers outside version 2 give it, one newline added."""
    return Response(status, f"{text}\n".encode(), TEXT_HEADERS)


def refusal(status: int, detail: str = "") -> Response:
    """Return the response to a malformed request, which also closes the connection."""
    text = f"{status} {reason(status)}"
    if detail:
        text += f": {detail}"
    return Response(status, text.encode(), _PLAIN, close=True)


def parse_target(raw: bytes) -> RequestTarget | None:
    """Split a request target (RFC 9112, section 3.2). Returns None if it or its escapes are invalid."""
    text = raw.decode("latin-1")
    if text[:7].lower() == "http://" or text[:8].lower() == "https://":
        _, _, rest = text.partition("://")
        slash = min((index for index in (rest.find("/"), rest.find("?")) if index >= 0), default=len(rest))
        text = rest[slash:] if rest[slash : slash + 1] == "/" else "/" + rest[slash:]
    raw_path, _, query = text.partition("?")
    if not raw_path.startswith("/") and raw_path != "*":
        return None
    if "%" not in raw_path and raw_path.isascii():
        return RequestTarget(raw_path, raw_path, query)
    if not _escapes_are_right(raw_path):
        return None
    path = unquote_to_bytes(raw_path.encode("latin-1")).decode("utf-8", "replace")
    return RequestTarget(raw_path, path, query)


def _escapes_are_right(text: str) -> bool:
    return all(
        len(part) >= 2 and all(digit in "0123456789abcdefABCDEF" for digit in part[:2])  # noqa: PLR2004
        for part in text.split("%")[1:]
    )
