"""The webhook. It notes the time and answers at once, and leaves the reading for a quiet moment."""

import asyncio
import contextlib
import sys
import time
from collections import deque
from collections.abc import AsyncIterator, Callable
from typing import Final, cast

import httptools

from amfast.model.errors import AmfastError
from amfast.programs.load.target import Target

_QUIET_S: Final = 0.2
_UNREAD_BYTES_MAX: Final = 256 << 20
_OPEN_FILES: Final = 10_240
"""Each node may open a connection for each group at the same moment."""


class Inbox:
    """The requests that have come, and were not read yet."""

    def __init__(self) -> None:
        self.connections: set[asyncio.Transport] = set()
        self.connections_max = 0
        self.open_files_max = _allow_open_files()
        self._unread: deque[tuple[bytes, float]] = deque()
        self._unread_bytes = 0

    def add(self, body: bytes) -> None:
        self._unread.append((body, time.monotonic()))
        self._unread_bytes += len(body)

    async def read_all(self, read: Callable[[bytes, float], None]) -> None:
        """Hand over each body that has come until now, with the time of its arrival."""
        now_s = time.monotonic()
        while self._unread and self._unread[0][1] <= now_s:
            await self._read_next(read)

    async def read_when_quiet(self, read: Callable[[bytes, float], None]) -> None:
        """Hand over bodies for ever, but not while nodes notify: they may need this processor."""
        while True:
            is_quiet = self._unread and time.monotonic() - self._unread[-1][1] > _QUIET_S
            if is_quiet or self._unread_bytes > _UNREAD_BYTES_MAX:
                await self._read_next(read)
            else:
                await asyncio.sleep(_QUIET_S)

    async def _read_next(self, read: Callable[[bytes, float], None]) -> None:
        body, at_s = self._unread.popleft()
        self._unread_bytes -= len(body)
        read(body, at_s)
        await asyncio.sleep(0)


class _Webhook(asyncio.Protocol):
    def __init__(self, inbox: Inbox) -> None:
        self._inbox = inbox
        self._parser = httptools.HttpRequestParser(self)
        self._pieces: list[bytes] = []

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        self._inbox.connections.add(self._transport)
        self._inbox.connections_max = max(self._inbox.connections_max, len(self._inbox.connections))

    def connection_lost(self, _exc: Exception | None) -> None:
        self._inbox.connections.discard(self._transport)

    def data_received(self, data: bytes) -> None:
        try:
            self._parser.feed_data(data)
        except httptools.HttpParserError, httptools.HttpParserUpgrade:
            self._transport.abort()

    def on_body(self, piece: bytes) -> None:
        self._pieces.append(piece)

    def on_message_complete(self) -> None:
        if self._parser.get_method() == b"POST":
            self._inbox.add(b"".join(self._pieces))
        self._pieces.clear()
        self._transport.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
        if not self._parser.should_keep_alive():
            self._transport.close()


@contextlib.asynccontextmanager
async def receiver(address: Target) -> AsyncIterator[Inbox]:
    """Listen while the block runs. Raises AmfastError."""
    inbox = Inbox()
    try:
        server = await asyncio.get_running_loop().create_server(
            lambda: _Webhook(inbox), address.host, address.port, backlog=_OPEN_FILES
        )
    except OSError as error:
        raise AmfastError(f"cannot listen at --receiver={address}: {error.strerror}") from None
    try:
        yield inbox
    finally:
        server.close()
        for connection in list(inbox.connections):
            connection.abort()


def _allow_open_files() -> int:
    """Raise the limit of open files as far as is needed and allowed, and return it."""
    limit = _OPEN_FILES
    if sys.platform != "win32":
        import resource  # noqa: PLC0415 - not every platform has it

        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        if hard != resource.RLIM_INFINITY:
            limit = min(limit, hard)
        limit = max(soft, limit)
        resource.setrlimit(resource.RLIMIT_NOFILE, (limit, hard))
    return limit
