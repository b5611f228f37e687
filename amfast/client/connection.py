"""One HTTP/1.1 connection (RFC 9112), which is kept open and carries one request at a time."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import Final, cast

import httptools

from amfast.client import answers
from amfast.client.answers import BODY_BYTES_MAX, HEADER_BYTES_MAX, HEADERS_MAX, NO_SECRETS, Answer
from amfast.client.errors import HttpError

_FIRST_FINAL_STATUS: Final = 200
"""A lower status belongs to an interim answer, which another answer follows."""
_BYTES_MAX: Final = HEADER_BYTES_MAX + 2 * BODY_BYTES_MAX
"""The limit for a whole answer, including interim answers, chunk sizes and trailers."""
_NOT_HTTP: Final = "the answer is not valid HTTP"


class Connection(asyncio.Protocol):
    """Sends requests and parses their answers. It calls ``on_idle`` whenever it can take another request.

    Once the headers of an answer have arrived, the answer counts, even if its body is too long, too slow or broken. The
    connection is closed then, and also when the server sends something that no request asked for.
    """

    def __init__(self, on_idle: Callable[[Connection], None]) -> None:
        self.loop = asyncio.get_running_loop()
        self.on_lost: Callable[[Connection], None] = lambda _connection: None
        self.is_closed = False
        self.idle_since_s = 0.0
        self.bytes_received = 0
        """The number of bytes that have arrived since the last request was sent."""
        self._on_idle = on_idle
        self._transport: asyncio.Transport | None = None
        self._answer: asyncio.Future[Answer] | None = None
        self._secrets = NO_SECRETS
        self._has_head = False
        self._status = 0
        self._headers: dict[str, str] = {}
        self._body = b""
        self._body_timer: asyncio.TimerHandle | None = None

    def send(self, head: bytes, body: bytes | None, secrets: frozenset[str]) -> asyncio.Future[Answer]:
        """Send a request. The future gives the answer, which carries ``secrets`` on, or raises HttpError.

        ``head`` has the request line and all headers except ``Content-Length``.
        """
        answer = self._answer = self.loop.create_future()
        self._secrets = secrets
        self._has_head = False
        self._headers, self._body = {}, b""
        self.bytes_received = 0
        if self._transport is None or self._transport.is_closing():
            self._fail(HttpError("the server closed the connection"))
        elif body is None:
            self._transport.write(head + b"\r\n")
        else:
            self._transport.write(b"%bContent-Length: %d\r\n\r\n%b" % (head, len(body), body))
        return answer

    def close_if_abandoned(self) -> bool:
        """Close the connection if the wait for its answer was cancelled, and return whether it was.

        A task can also be cancelled after its answer has arrived, when the connection already serves another request.
        """
        is_abandoned = self._answer is not None and self._answer.cancelled()
        if is_abandoned:
            self.close()
        return is_abandoned

    def close(self) -> None:
        """Abort the connection, and any request on it."""
        self.is_closed = True
        if self._transport is not None:
            self._transport.abort()

    def _succeed(self) -> None:
        if self._body_timer is not None:
            self._body_timer.cancel()
            self._body_timer = None
        answer, self._answer = self._answer, None
        if answer is not None and not answer.done():
            answer.set_result(Answer(self._status, self._body, self._headers, self._secrets))

    def _fail(self, error: HttpError) -> None:
        self.close()
        if self._has_head:  # The status already shows whether the request worked.
            self._succeed()
            return
        answer, self._answer = self._answer, None
        if answer is not None and not answer.done():
            answer.set_exception(error)

    def _truncate_body(self) -> None:
        self.close()
        self._succeed()

    # The event loop calls the following methods.

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        if self.is_closed:
            cast("asyncio.Transport", transport).abort()
            return
        self._transport = cast("asyncio.Transport", transport)
        self._parser = httptools.HttpResponseParser(self)

    def connection_lost(self, exc: Exception | None) -> None:
        if self._transport is not None:
            self._transport = None
            del self._parser  # The parser refers back to the connection, which makes a reference cycle.
            self.on_lost(self)
        why = "" if exc is None else f" ({type(exc).__name__})"
        self._fail(HttpError(f"the server closed the connection{why}", lost=True))

    def data_received(self, data: bytes) -> None:
        if self._answer is None:
            self.close()
            return
        self.bytes_received += len(data)
        try:
            self._parser.feed_data(data)
        except (httptools.HttpParserError, httptools.HttpParserUpgrade):
            # The server has read the request, so a retry would only deliver it twice.
            self._fail(HttpError(_NOT_HTTP, retry=False))
        if self._answer is not None:
            self._enforce_limits()

    def _enforce_limits(self) -> None:
        """Limit the size and the duration of an answer that is not complete yet."""
        if self._has_head and self._body_timer is None:
            self._body_timer = self.loop.call_later(answers.BODY_WAIT_S, self._truncate_body)
        if self.bytes_received > (_BYTES_MAX if self._has_head else HEADER_BYTES_MAX):
            self._fail(HttpError(_NOT_HTTP, retry=False))

    def eof_received(self) -> bool:
        """Let the transport close, which also completes an answer that has no stated length."""
        if self._answer is None:
            self.close()
        return False

    # The parser calls the following methods.

    def on_message_begin(self) -> None:
        if self._answer is None:  # Otherwise the next request would get an answer that was sent before it.
            self.close()

    def on_header(self, name: bytes, value: bytes) -> None:
        if self._has_head:  # Trailers are ignored.
            return
        if len(self._headers) > HEADERS_MAX:
            raise httptools.HttpParserError
        self._headers.setdefault(name.lower().decode("latin-1"), value.decode("latin-1"))

    def on_headers_complete(self) -> None:
        self._status = self._parser.get_status_code()
        self._has_head = self._status >= _FIRST_FINAL_STATUS

    def on_body(self, data: bytes) -> None:
        room = BODY_BYTES_MAX - len(self._body)
        self._body += data[:room]
        if len(data) >= room and self._answer is not None:
            self._truncate_body()

    def on_message_complete(self) -> None:
        if not self._has_head:
            self._headers = {}
        elif self._answer is not None:
            self._succeed()
            transport = self._transport
            # A server may answer early, and the unsent rest of a request must not become the start of the next one.
            is_sent = transport is not None and not self.is_closed and not transport.get_write_buffer_size()
            if is_sent and self._parser.should_keep_alive():
                self._on_idle(self)
            else:
                self.close()
