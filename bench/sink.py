"""A webhook receiver for nodes that are measured."""

import asyncio
import re
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from typing import cast


class Sink(asyncio.Protocol):
    """A receiver that accepts every notification, and gives its body to ``take`` if there is one."""

    def __init__(self, take: Callable[[bytes], None] | None = None) -> None:
        self._take = take
        self._chunks: list[bytes] = []
        self._body_bytes_left = 0
        self._head = b""

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)

    def data_received(self, data: bytes) -> None:
        """A request comes after the answer to the one before."""
        if self._body_bytes_left == 0:
            head, end, body = (self._head + data).partition(b"\r\n\r\n")
            if not end:
                self._head = head
                return
            self._head = b""
            data = body
            length = re.search(rb"(?i)content-length: *(\d+)", head)
            self._body_bytes_left = int(length[1]) if length else 0
        self._body_bytes_left -= len(data)
        if self._take:
            self._chunks.append(data)
        if self._body_bytes_left == 0:
            self._transport.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")  # Slack needs this body.
            if self._take:
                self._take(b"".join(self._chunks))
                self._chunks.clear()


@asynccontextmanager
async def receiver(take: Callable[[bytes], None] | None = None) -> AsyncIterator[str]:
    """Accept notifications while the block runs, at the URL that it is given."""
    server = await asyncio.get_running_loop().create_server(lambda: Sink(take), "127.0.0.1", 0)
    try:
        yield f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}/"
    finally:
        server.close()
