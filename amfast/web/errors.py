"""The errors of the API's framework: ``{"code": …, "message": …}``.

See docs/development/alertmanager/api.md, Requests and errors.
"""

from typing import Final

from amfast.model.error_code import ERROR_HEADER, ErrorCode
from amfast.model.goquote import quote
from amfast.model.json_text import encode_for_html
from amfast.web.bounds import SHORT_BODY_BYTES_MAX
from amfast.web.json_out import JSON_HEADERS
from amfast.web.message import Headers, Response, WebRequest

_UNPROCESSABLE: Final = 422
_REQUIRED: Final = 602
_WRONG_FORMAT: Final = 601
_TOO_FEW_ITEMS: Final = 612


class RequestRefused(Exception):  # noqa: N818 - it stands for a response
    """A request that the framework refuses before any operation sees it."""

    def __init__(self, status: int, code: int, message: str, headers: Headers = ()) -> None:
        super().__init__(message)
        self.status = status
        self.code = code
        self.message = message
        self.headers = headers

    def response(self) -> Response:
        """Return the response, whose body has no final newline."""
        body = encode_for_html({"code": self.code, "message": self.message}).encode("utf-8", "replace")
        return Response(self.status, body, (*self.headers, *JSON_HEADERS))


def path_unknown(path: str) -> RequestRefused:
    return RequestRefused(
        404, 404, f"path {path} was not found", ((ERROR_HEADER, ErrorCode.UNKNOWN_PATH.value),)
    )


def method_unknown(method: str, allowed: list[str]) -> RequestRefused:
    allow = ",".join(allowed)
    return RequestRefused(405, 405, f"method {method} is not allowed, but [{allow}] are", (("Allow", allow),))


def media_type_unsupported(media_type: str) -> RequestRefused:
    return RequestRefused(
        415, 415, f'unsupported media type "{media_type}", only [application/json] are allowed'
    )


def media_type_unreadable(header: str, why: str) -> RequestRefused:
    return RequestRefused(400, 400, f"parsing Content-Type header from {quote(header)} failed, because {why}")


def not_acceptable() -> RequestRefused:
    return RequestRefused(406, 406, "unsupported media type requested, only [application/json] are available")


def short_body(request: WebRequest) -> bytes:
    """Return the body for an operation that takes only a few texts. Raises RequestRefused."""
    if len(request.body) > SHORT_BODY_BYTES_MAX:
        raise RequestRefused(413, 413, f"this body has at most {SHORT_BODY_BYTES_MAX >> 10} KiB")
    return bytes(request.body)


def body_unreadable(body: str, why: str) -> RequestRefused:
    """Refuse a body that cannot be parsed. ``body`` is ``alerts`` or ``silence``."""
    return RequestRefused(400, 400, f'parsing {body} body from "" failed, because {why}')


def required(name: str) -> RequestRefused:
    """Refuse a missing body or property. ``name`` is its path, such as ``0.labels``."""
    return RequestRefused(_UNPROCESSABLE, _REQUIRED, f"{name} in body is required")


def too_few(name: str) -> RequestRefused:
    return RequestRefused(_UNPROCESSABLE, _TOO_FEW_ITEMS, f"{name} in body should have at least 1 items")


def wrong_format(name: str, location: str, kind: str, value: str) -> RequestRefused:
    """Refuse a value that lacks the format ``kind``. ``location`` is ``body`` or ``path``."""
    return RequestRefused(
        _UNPROCESSABLE, _WRONG_FORMAT, f"{name} in {location} must be of type {kind}: {quote(value)}"
    )
