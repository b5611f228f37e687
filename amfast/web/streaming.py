"""An answer that is sent in parts, each made when the client has taken most of those before it."""

from __future__ import annotations

import asyncio
import socket
import struct
from collections.abc import Callable, Iterator
from typing import Final

from amfast.runtime.clock import Clock, Timer
from amfast.web.message import Response

_RESET: Final = struct.pack("ii", 1, 0)
"""To linger for no time is to be reset."""
SENT_BYTES: Final = 64 * 1024
"""Less waits for more: each write is a call to the system, and packets of their own."""


class Feed:
    """Parts that come when something happens, until the server or the client goes.

    ``closed`` is called when no more are wanted.
    """

    def __init__(self, first: bytes, closed: Callable[[Feed], None]) -> None:
        self._waiting = [first]
        self._closed = closed
        self._has_ended = False
        self._has_news = asyncio.Event()

    def __iter__(self) -> Feed:
        return self

    def __next__(self) -> bytes:
        """What came since; nothing if there is nothing yet."""
        if self._has_ended:
            raise StopIteration
        taken = b"".join(self._waiting)
        self._waiting.clear()
        self._has_news.clear()
        return taken

    def put(self, part: bytes) -> None:
        """Add a part. A client that does not read gets each only once, when it reads on."""
        if part not in self._waiting:
            self._waiting.append(part)
        self._has_news.set()

    def end(self) -> None:
        """Let this be all, so that the answer has an end."""
        self._has_ended = True
        self._has_news.set()

    async def wait(self) -> None:
        """Return when there is another part, or the feed has ended."""
        await self._has_news.wait()

    def close(self) -> None:
        self._closed(self)


class Stream:
    """Sends the parts of one answer; between two of them the event loop does what else there is.

    ``done`` is called once all is handed over to the transport. When a part cannot be made, or the answer takes too
    long, the connection is cut: an answer that lacks its end must not look whole.
    """

    def __init__(
        self,
        response: Response,
        parts: Iterator[bytes],
        transport: asyncio.Transport,
        *,
        is_chunked: bool,
        done: Callable[[], None],
        broken: Callable[[Exception], None],
    ) -> None:
        self._response = response
        self._parts = parts
        self._transport = transport
        self._is_chunked = is_chunked
        self._done = done
        self._broken = broken
        self._is_writable = asyncio.Event()
        self._is_writable.set()
        self._timer: Timer | None = None
        self._task: asyncio.Task[None] | None = None
        self._pieces: list[bytes] = []
        self._held_bytes = 0

    def start(self, head: bytes, clock: Clock) -> None:
        """Send the head and the first part. Raises whatever the making of the first part raises."""
        part = next(self._parts, None)
        if self._response.seconds_left is not None:
            self._timer = clock.call_later(self._response.seconds_left, lambda: cut(self._transport))
        self._pieces.append(head)
        if part:
            self._hold(part)
        self._task = asyncio.get_running_loop().create_task(self._run(clock))

    def pause_writing(self) -> None:
        self._is_writable.clear()

    def resume_writing(self) -> None:
        self._is_writable.set()

    def drain(self) -> None:
        """Come to an end, if there would be none otherwise."""
        if isinstance(self._parts, Feed):
            self._parts.end()

    def close(self) -> None:
        """Make no more parts."""
        if self._timer is not None:
            self._timer.cancel()
        task, self._task = self._task, None  # The traceback of a cancelled task refers back to this stream.
        if task is not None:
            task.cancel()
        close_parts(self._parts)

    async def _run(self, clock: Clock) -> None:
        while True:
            if self._held_bytes >= SENT_BYTES:
                self._flush()
            await self._is_writable.wait()
            await clock.pause()
            if self._transport.is_closing():
                return
            try:
                part = next(self._parts, None)
            except Exception as error:  # noqa: BLE001 - the callback logs it
                self._broken(error)
                return
            if part is None:
                break
            if part:  # An empty chunk would end the response.
                self._hold(part)
            elif isinstance(self._parts, Feed):
                self._flush()
                await self._parts.wait()
        if self._is_chunked:
            self._pieces.append(b"0\r\n\r\n")
        self._flush()
        self._task = None
        self.close()
        self._done()

    def _hold(self, part: bytes) -> None:
        self._held_bytes += len(part)
        self._response.sent_bytes += len(part)
        if self._is_chunked:
            self._pieces += (b"%x\r\n" % len(part), part, b"\r\n")
        else:
            self._pieces.append(part)

    def _flush(self) -> None:
        # After an empty write, asyncio's own transport would wait for ever for its buffer to drain.
        if self._pieces and not self._transport.is_closing():
            self._transport.writelines(self._pieces)
        self._pieces.clear()
        self._held_bytes = 0


def cut(transport: asyncio.Transport) -> None:
    """End a connection so that its client notices: to HTTP/1.0 an orderly end is the end of the answer."""
    sock = transport.get_extra_info("socket")
    if sock is not None and not transport.is_closing():
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _RESET)
    transport.abort()


def close_parts(parts: Iterator[bytes]) -> None:
    """Tell a generator, or whatever else can be closed, that no more of it is wanted."""
    close = getattr(parts, "close", None)
    if close is not None:
        close()
