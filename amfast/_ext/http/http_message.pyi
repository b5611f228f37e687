"""The fields of an HTTP request and its response: values that are made for every request."""

from collections.abc import Awaitable, Callable, Iterator, Sequence
from typing import Any

from typing_extensions import disjoint_base

@disjoint_base
class RequestFields:
    """One whole request. Header names are in lower case, values as they came; ``Content-Length`` is left out.

    The body may be a view of a buffer that is used again: it is valid until a handler that answers synchronously
    returns, and so is whatever view was made of it. Before an awaitable that a handler gave is run, the body is made
    bytes of its own.
    """

    method: str
    target: Any
    headers: list[tuple[bytes, bytes]]
    body: bytes | memoryview
    keep_alive: bool
    is_http10: bool
    answers: dict[bool, Any]
    """A cache in which the router keeps the handlers for this head, by whether the request has a body.

    Requests with identical heads may share the cache, and the headers.
    """
    user: str | None
    """The user who is signed in. The guard sets this and ``granted`` anew for each request."""
    granted: Any
    client: Any
    """What the connection knows of the other side."""

    def __init__(
        self,
        method: str,
        target: tuple[str, ...],
        headers: list[tuple[bytes, bytes]],
        body: bytes | memoryview = b"",
        keep_alive: bool = True,
        is_http10: bool = False,
        answers: dict[bool, Any] | None = None,
    ) -> None: ...

@disjoint_base
class ResponseFields:
    """A response. ``on_sent`` is called once, when nothing of it is held in memory any more.

    A long answer is given as ``parts`` instead of a body: each is asked for when the one before has mostly gone out,
    should be there in a few milliseconds and have up to 256 KiB. If they have a ``close``, it is called when no more
    are wanted.
    """

    status: int
    body: bytes
    headers: Sequence[tuple[str, str]]
    close: bool
    on_sent: Callable[[], None] | None
    parts: Iterator[bytes | Callable[[], Awaitable[None]]] | None
    seconds_left: float | None
    """The time limit for sending all parts, after which the connection is cut. None means no limit."""
    sent_bytes: int
    """The number of bytes of the parts that were handed to the transport."""

    def __init__(
        self,
        status: int,
        body: bytes = b"",
        headers: Sequence[tuple[str, str]] = (),
        close: bool = False,
        on_sent: Callable[[], None] | None = None,
        parts: Iterator[bytes | Callable[[], Awaitable[None]]] | None = None,
    ) -> None: ...
