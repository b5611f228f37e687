"""The tool's receiver. It notes the time and answers at once, and leaves the reading for a quiet moment.

It also plays the services of the user's integrations (``stand_ins.py``), whose messages are only counted.
"""

import asyncio
import contextlib
import re
import sys
import time
from collections import Counter, deque
from collections.abc import AsyncIterator, Callable
from typing import Final, cast

import httptools

from amfast.model.errors import AmfastError
from amfast.programs.load.target import Target

_QUIET_S: Final = 0.2
_UNREAD_BYTES_MAX: Final = 256 << 20
_OPEN_FILES: Final = 10_240
"""Each node may open a connection for each group at the same moment."""
_STAND_IN: Final = re.compile(rb"http://[^/]+/([a-z0-9]+)/\d+/(.*)")
_ACCEPTED: Final = (
    b'{"ok":true,"success":true,"errcode":0,"access_token":"load-test","issues":[],"key":"LOAD-1",'
    b'"result":{"message_id":1,"chat":{"id":1}}}'
)
"""One answer has what each service says of a success."""
_HEAD: Final = b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n"
_END_OF_MAIL: Final = b"\r\n.\r\n"


class Inbox:
    """The requests that have come, and were not read yet."""

    def __init__(self) -> None:
        self.connections: set[asyncio.Transport] = set()
        self.connections_max = 0
        self.messages = Counter[str]()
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


class _Connection(asyncio.Protocol):
    def __init__(self, inbox: Inbox) -> None:
        self._inbox = inbox

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        self._inbox.connections.add(self._transport)
        self._inbox.connections_max = max(self._inbox.connections_max, len(self._inbox.connections))

    def connection_lost(self, _exc: Exception | None) -> None:
        self._inbox.connections.discard(self._transport)


class _MailServer(_Connection):
    """It offers no extension, so a client waits for the answer to each command."""

    _unread = b""
    _is_in_mail = False

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        super().connection_made(transport)
        self._transport.write(b"220 amfast-load\r\n")

    def data_received(self, data: bytes) -> None:
        text = self._unread + data
        self._unread = b""
        if not text.endswith(_END_OF_MAIL if self._is_in_mail else b"\r\n"):
            self._unread = text[-len(_END_OF_MAIL) :] if self._is_in_mail else text
        elif self._is_in_mail:
            self._is_in_mail = False
            self._inbox.messages["email"] += 1
            self._transport.write(b"250 ok\r\n")
        else:
            command = text[:4].upper()
            self._is_in_mail = command == b"DATA"
            self._transport.write(
                {b"DATA": b"354 go on\r\n", b"QUIT": b"221 bye\r\n"}.get(command, b"250 ok\r\n")
            )


class _Webhook(_Connection):
    def __init__(self, inbox: Inbox, *, has_stand_ins: bool) -> None:
        super().__init__(inbox)
        self._has_stand_ins = has_stand_ins
        self._parser = httptools.HttpRequestParser(self)
        self._url = b""
        self._pieces: list[bytes] = []

    def on_url(self, piece: bytes) -> None:
        self._url += piece

    def data_received(self, data: bytes) -> None:
        try:
            self._parser.feed_data(data)
        except httptools.HttpParserError, httptools.HttpParserUpgrade:
            self._transport.abort()

    def on_body(self, piece: bytes) -> None:
        self._pieces.append(piece)

    def on_message_complete(self) -> None:
        stand_in = _STAND_IN.match(self._url) if self._has_stand_ins else None
        if self._parser.get_method() == b"POST":
            if stand_in is None:
                self._inbox.add(b"".join(self._pieces))
            elif b"search" not in stand_in[2]:  # Jira is asked for an open issue before each message.
                self._inbox.messages[stand_in[1].decode()] += 1
        self._pieces.clear()
        self._url = b""
        body = _ACCEPTED if stand_in else b""
        self._transport.write(_HEAD % len(body) + body)
        if not self._parser.should_keep_alive():
            self._transport.close()


@contextlib.asynccontextmanager
async def receiver(address: Target, mail: Target | None = None) -> AsyncIterator[Inbox]:
    """Listen while the block runs, with ``mail`` also for the user's integrations. Raises AmfastError."""
    inbox = Inbox()
    listeners: dict[Target, Callable[[], _Connection]] = {
        address: lambda: _Webhook(inbox, has_stand_ins=mail is not None)
    }
    if mail is not None:
        listeners[mail] = lambda: _MailServer(inbox)
    servers = []
    try:
        for where, protocol in listeners.items():
            try:
                loop = asyncio.get_running_loop()
                servers.append(
                    await loop.create_server(protocol, where.host, where.port, backlog=_OPEN_FILES)
                )
            except OSError as error:
                raise AmfastError(f"cannot listen at --receiver={where}: {error.strerror}") from None
        yield inbox
    finally:
        for server in servers:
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
