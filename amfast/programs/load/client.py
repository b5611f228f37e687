"""One connection to a server, which is kept open and carries one request at a time."""

import asyncio
import time
from collections.abc import Sequence
from typing import Final, NamedTuple, cast

import httptools

from amfast.programs.load.target import Target

_TEXT_BYTES_MAX: Final = 200
_BAD_REQUEST: Final = 400
_HEAD_BYTES_MAX: Final = 4096
_CHECK_S: Final = 1.0
_READ_BUFFER: Final = memoryview(bytearray(256 * 1024))
"""All connections read into this buffer. What was read is used at once, and the buffer fits into a cache."""


class LoadAnswer(NamedTuple):
    """The result of a request: a status, or a ``problem`` with the status 0."""

    status: int
    read_bytes: int
    """The bytes of the whole answer, with its head."""
    took_ns: int
    problem: str = ""
    """What went wrong. If a server refuses, this is the beginning of its text."""


class LoadConnection(asyncio.BufferedProtocol):
    """A connection to one target. After an error, the next ``open`` connects again.

    Answers can have megabytes, and the reader shares its core with the sender. So no body is copied.
    """

    def __init__(self, target: Target, timeout_s: float) -> None:
        self.target = target
        self.closed_until_s = 0.0
        """The monotonic time at which the caller may connect again."""
        self._timeout_s = timeout_s
        self._transport: asyncio.Transport | None = None
        self._parser = httptools.HttpResponseParser(self)
        self._answer: asyncio.Future[LoadAnswer] | None = None
        self._sent_ns = 0
        self._size = 0
        self._beginning = b""
        self._watch: asyncio.TimerHandle | None = None

    @property
    def is_open(self) -> bool:
        return self._transport is not None

    async def open(self) -> None:
        """Connect unless connected. Raises OSError, also if nobody answers in time."""
        if self._transport is None:
            loop = asyncio.get_running_loop()
            dialling = loop.create_connection(lambda: self, self.target.host, self.target.port)
            await asyncio.wait_for(dialling, self._timeout_s)

    def ask(self, parts: Sequence[bytes]) -> asyncio.Future[LoadAnswer]:
        """Send a request, and give its result. It never raises. Call it only if open, and if no request is running."""
        loop = asyncio.get_running_loop()
        self._answer = answer = loop.create_future()
        self._size = 0
        self._beginning = b""
        self._sent_ns = time.perf_counter_ns()
        if self._transport is None:
            self._end(LoadAnswer(0, 0, 0, "connection lost"))
        else:
            self._transport.writelines(parts)
        return answer

    def close(self) -> None:
        """Give up the running request and close."""
        if self._transport is not None:
            self._transport.abort()

    # Called by asyncio

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        self._transport.set_write_buffer_limits(1 << 24)
        self._parser = httptools.HttpResponseParser(self)
        self._check()

    def connection_lost(self, exc: Exception | None) -> None:
        self._transport = None
        if self._watch is not None:
            self._watch.cancel()
        reason = type(exc).__name__ if exc is not None else "closed by the server"
        self._end(LoadAnswer(0, self._size, self._elapsed_ns(), f"connection lost: {reason}"))

    def get_buffer(self, _sizehint: int) -> memoryview:
        return _READ_BUFFER

    def buffer_updated(self, nbytes: int) -> None:
        self._size += nbytes
        if len(self._beginning) < _HEAD_BYTES_MAX:
            self._beginning += _READ_BUFFER[: min(nbytes, _HEAD_BYTES_MAX)]
        try:
            self._parser.feed_data(_READ_BUFFER[:nbytes])
        except httptools.HttpParserError as error:
            self._end(LoadAnswer(0, self._size, self._elapsed_ns(), f"not HTTP: {error}"))
            self.close()

    # Called by the parser

    def on_message_complete(self) -> None:
        status = self._parser.get_status_code()
        problem = ""
        if status >= _BAD_REQUEST:
            _, _, text = self._beginning.partition(b"\r\n\r\n")
            problem = f"status {status}: {text[:_TEXT_BYTES_MAX].decode(errors='replace').strip()}"
        took_ns = self._elapsed_ns()
        transport = self._transport
        if transport is not None and (
            not self._parser.should_keep_alive() or transport.get_write_buffer_size() > 0
        ):
            # The server answered before it had read the whole request. The rest of the body must not become the next
            # request.
            self._transport = None
            transport.abort()
        self._end(LoadAnswer(status, self._size, took_ns, problem))

    def _elapsed_ns(self) -> int:
        return time.perf_counter_ns() - self._sent_ns

    def _end(self, answer: LoadAnswer) -> None:
        if self._answer is not None and not self._answer.done():
            self._answer.set_result(answer)
        self._answer = None

    def _check(self) -> None:
        """End a request that takes too long. One timer for each connection costs less than one for each request."""
        if self._answer is not None and self._elapsed_ns() > self._timeout_s * 1e9:
            self._end(LoadAnswer(0, self._size, self._elapsed_ns(), f"no answer in {self._timeout_s:g} s"))
            self.close()
        self._watch = asyncio.get_running_loop().call_later(_CHECK_S, self._check)
