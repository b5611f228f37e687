"""Streams a response in parts, each of which is made when the client has read most of the earlier ones."""

import asyncio
import socket
import struct
from collections.abc import Awaitable, Callable, Iterator
from typing import Final

from amfast.runtime.clock import Clock, Timer
from amfast.web.message import Part, Response

_RESET: Final = struct.pack("ii", 1, 0)
"""With a linger time of zero, closing a socket resets the connection."""
SENT_BYTES: Final = 256 * 1024
"""Parts are collected up to this size, because each write costs a system call and its own packets."""


class Feed:
    """Supplies parts as events happen, until the server or the client ends the stream.

    ``closed`` is called when the stream has ended.
    """

    def __init__(self, first: bytes, closed: Callable[[Feed], None]) -> None:
        self._waiting = [first]
        self._closed = closed
        self._has_ended = False
        self._has_more = asyncio.Event()

    def __iter__(self) -> Feed:
        return self

    def __next__(self) -> bytes:
        """Return the parts that were added since the last call, which may be none."""
        if self._has_ended:
            raise StopIteration
        joined = b"".join(self._waiting)
        self._waiting.clear()
        self._has_more.clear()
        return joined

    def put(self, part: bytes) -> None:
        """Add a part. A client that is not reading gets each distinct part only once."""
        if part not in self._waiting:
            self._waiting.append(part)
        self._has_more.set()

    def end(self) -> None:
        """End the feed, so that the response can finish."""
        self._has_ended = True
        self._has_more.set()

    async def wait(self) -> None:
        """Return when there is another part, or the feed has ended."""
        await self._has_more.wait()

    def close(self) -> None:
        self._closed(self)


class ResponseStream:
    """Sends the parts of one response, with pauses between them.

    ``done`` is called once the transport has all of it. If making a part fails or the response takes too long, the
    connection is reset, so that a truncated response does not look complete.
    """

    def __init__(
        self,
        response: Response,
        parts: Iterator[Part],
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
        self._wait: Callable[[], Awaitable[None]] | None = None
        """This has to be awaited before the next part is made."""

    def start(self, head: bytes, clock: Clock) -> None:
        """Begin to send. The first part is made at once, so that its error reaches the caller before any output."""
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
        """End a response that would otherwise go on for ever."""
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
                if self._wait is not None:
                    wait, self._wait = self._wait, None
                    await wait()
                    continue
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

    def _hold(self, part: Part) -> None:
        if not isinstance(part, bytes):
            self._wait = part
            return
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
    """Reset a connection, because an HTTP/1.0 client would take an orderly close for the end of the response."""
    sock = transport.get_extra_info("socket")
    if sock is not None and not transport.is_closing():
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _RESET)
    transport.abort()


def close_parts(parts: Iterator[Part]) -> None:
    """Close a generator, or any other source of parts that can be closed."""
    close = getattr(parts, "close", None)
    if close is not None:
        close()
