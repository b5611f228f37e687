"""The answer to an HTTP request, and the limits for reading it."""

import asyncio
import math
from collections.abc import Mapping
from contextvars import ContextVar
from typing import Final, NamedTuple

BODY_BYTES_MAX: Final = 64 << 10
"""A body is truncated to this size, and its connection is then closed."""
BODY_WAIT_S: Final = 5.0
"""An answer is handed on after this time with what has come of its body, because its status mostly decides."""
HEADER_BYTES_MAX: Final = 64 << 10
HEADERS_MAX: Final = 1024

EXTRAS_END_S: Final[ContextVar[float]] = ContextVar("extras_end_s", default=math.inf)
"""The time of the event loop at which the wait for a body, or for the page behind a redirect, ends.

It lies before the request's time limit, which would turn a notification that has arrived into a failure.
"""

NO_SECRETS: Final[frozenset[str]] = frozenset()


class Answer(NamedTuple):
    """The final answer to a request. The body may be truncated, and the names of headers are in lower case."""

    status: int
    body: bytes
    headers: Mapping[str, str]
    secrets: frozenset[str] = NO_SECRETS
    """The credentials of the request, which must be masked if the answer repeats them."""
    doubt: str = ""
    """Why the message may not have arrived although the status is good. It is empty if there is no such reason."""
    received_ns: int = 0
    """The wall time at which an answer with ``Retry-After`` came. It is 0 for other answers."""
    late_body: asyncio.Future[bytes] | None = None
    """The body of a success that is still arriving. It is complete, or truncated, by ``EXTRAS_END_S``."""


async def with_late_body(answer: Answer) -> Answer:
    """Wait for the rest of a slow body, for a caller that needs more than the status."""
    if answer.late_body is None:
        return answer
    return answer._replace(body=await answer.late_body, late_body=None)
