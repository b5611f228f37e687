"""Reads HTTP connections into a shared buffer, the pad, and finds the requests whose heads are known."""

import asyncio
from collections.abc import Callable
from typing import Any, Protocol, final, type_check_only

from typing_extensions import disjoint_base

from amfast._ext.http.http_message import RequestFields
from amfast._ext.http.request_heads import Head, Heads

@disjoint_base
class ServerShared:
    """Holds the read buffer, the known heads and the handler that all connections of a server share."""

    draining: bool
    """No connection takes another request."""

    def __init__(
        self,
        heads: Heads,
        pad_bytes: int,
        lent_max: int,
        request_type: type[RequestFields],
        handler: Callable[..., Any],
        bare_answer: Callable[..., bytes],
        now_ns: Callable[[], int],
    ) -> None:
        """``bare_answer`` returns the bytes of an answer without a body, from its status and headers."""

    @property
    def heads(self) -> Heads: ...
    @property
    def pad(self) -> bytearray:
        """Every connection reads into this buffer, and handles its bytes before the next read."""

    @property
    def pads_lent(self) -> int: ...
    def limit_reads(self, read_bytes: int) -> None:
        """Have each read into the pad take at most so many bytes."""

    def lend_pad(self) -> bytearray | None:
        """Hand out the pad with its content until :meth:`take_back`. Returns None if too many are lent."""

    def take_back(self, pad: bytearray) -> None: ...

@type_check_only
class _BodyBuffer(Protocol):
    def room(self) -> memoryview:
        """Return the buffer for the next bytes of the body."""

@type_check_only
class _Owner(Protocol):
    """The connection, which has the full parser and makes all decisions."""

    def is_ready(self) -> bool:
        """Return whether a request may be answered now, and the connection stays open afterwards."""

    def on_unknown(self, pad: bytearray, start: int, end: int, /) -> int:
        """Parse bytes that do not begin with a known head, and return up to where they were consumed."""

    def on_partial_body(self, meaning: Any, start: int, end: int, whole: int, /) -> None:  # noqa: ANN401
        """Begin a request whose body is on the pad from ``start`` to ``end``, and will end at ``whole``."""

    def on_body_bytes(self, size: int, /) -> None:
        """Account for bytes that were read into ``body_buffer``."""

    def on_request(self, request: Any, size: int, /) -> None:  # noqa: ANN401
        """Take a request that came while the owner was not ready. Its body has ``size`` bytes."""

    def on_error(self, request: Any, error: Exception, /) -> object:  # noqa: ANN401
        """Return the response for a request whose handler raised."""

    def on_result(self, request: Any, size: int, result: Any, /) -> None:  # noqa: ANN401
        """Send what the handler returned, or wait for it."""

    def on_full_read(self) -> None:
        """Take note that a read filled the pad, so that more is probably waiting."""

    def tune_reading(self) -> None:
        """Pause or resume reading, as the state of the connection requires."""

@final
class ConnectionIO[B: _BodyBuffer]:
    """Provides the two reading methods of ``asyncio.BufferedProtocol`` for one connection.

    A request that arrived whole and has a known head is handled where it lies. If the handler returns a response
    without a body, that is written at once. Everything else goes to the owner. The ``meaning`` of a head is a tuple of
    the method, the target, the headers, and the handlers for requests with and without a body.
    """

    body_buffer: B | None
    """While this is set, bytes are read into it instead of the pad."""
    last_head: Head | None
    client: object
    """Each request of the connection gets this."""
    ignores_input: bool
    in_message: bool
    """The next byte continues a request."""
    has_answered: bool
    """This is set whenever a request is answered here. The owner clears it."""

    def __init__(self, shared: ServerShared, owner: _Owner) -> None: ...
    def open(self, transport: asyncio.WriteTransport, socket: int) -> None:
        """Set where answers go. ``socket`` is the file descriptor, or -1 if answers have to be encrypted."""

    def close(self) -> None:
        """Ignore all further input, and release the owner and the transport so that no cycle is left."""

    def get_buffer(self, sizehint: int) -> memoryview: ...
    def buffer_updated(self, nbytes: int) -> None: ...
    def handle(self, meaning: tuple[Any, ...], body: memoryview) -> None:
        """Handle a whole request. The caller may reuse the memory of the body afterwards."""
