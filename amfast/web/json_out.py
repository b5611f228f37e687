"""Builds JSON responses, whose bodies end with a newline."""

from collections.abc import Iterator
from itertools import chain
from typing import Any, Final

from amfast.model.error_code import ERROR_HEADER, ErrorCode
from amfast.model.json_text import encode
from amfast.web.message import Headers, Part, Response

JSON_HEADERS: Final[Headers] = (("Content-Type", "application/json"),)


def json_response(status: int, value: Any) -> Response:  # noqa: ANN401 - any JSON value
    """Return a response with the value as JSON."""
    return raw_json_response(status, encode(value))


def error_response(status: int, text: str, code: ErrorCode | None) -> Response:
    """Return an error whose body is a JSON string."""
    response = json_response(status, text)
    if code is not None:
        response.headers = (*response.headers, (ERROR_HEADER, code.value))
    return response


def raw_json_response(status: int, text: str) -> Response:
    """Return a response with text that is JSON already."""
    return Response(status, text.encode("utf-8", "replace") + b"\n", JSON_HEADERS)


def unless_empty(name: str, value: object) -> dict[str, object]:
    """Return one field to unpack into a JSON object, or none if its value is empty, zero or false."""
    return {name: value} if value else {}


def json_in_portions(portions: Iterator[Part]) -> Response:
    """Return a whole response if there is only one portion, and otherwise a streamed one."""
    first = next(portions, b"")
    if not isinstance(first, bytes):  # Nothing more may be made before it was awaited.
        return Response(200, b"", JSON_HEADERS, parts=chain((first,), portions))
    second = next(portions, None)
    if second is None:
        return Response(200, first, JSON_HEADERS)
    return Response(200, b"", JSON_HEADERS, parts=chain((first, second), portions))
