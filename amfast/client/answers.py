"""The answer to an HTTP request, and the limits for reading it."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final, NamedTuple

BODY_BYTES_MAX: Final = 64 << 10
"""A body is truncated to this size, and its connection is then closed."""
BODY_WAIT_S: Final = 5.0
"""A body is read for at most this long, because the status already decides the attempt."""
HEADER_BYTES_MAX: Final = 64 << 10
HEADERS_MAX: Final = 1024


NO_SECRETS: Final[frozenset[str]] = frozenset()


class Answer(NamedTuple):
    """The final answer to a request. The body may be truncated, and the names of headers are in lower case."""

    status: int
    body: bytes
    headers: Mapping[str, str]
    secrets: frozenset[str] = NO_SECRETS
    """The credentials of the request, which must be masked if the answer repeats them."""
