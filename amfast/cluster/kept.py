"""Keeps the connections of requests open for the next request, so that most need no handshake."""

import asyncio
from collections.abc import Awaitable, Callable

from msgspec import Struct

from amfast._ext.gossip.swim import StreamMessage, StreamReader
from amfast.cluster.long_messages import LongMessage
from amfast.runtime.clock import Clock, Timer
from amfast.runtime.slices import STEP_BYTES


class PeerStream(Struct, frozen=True, eq=False):
    """An open stream to a peer, with or without TLS."""

    reader: asyncio.StreamReader
    write: Callable[[bytes], object]
    close: Callable[[], object]


class KeptStreams:
    """The idle streams by address. ``dial`` opens one within a timeout, and one is closed after ``idle_s``."""

    def __init__(
        self, dial: Callable[[bytes, int, float], Awaitable[PeerStream]], clock: Clock, idle_s: float
    ) -> None:
        self._dial = dial
        self._clock = clock
        self._idle_s = idle_s
        self._idle: dict[tuple[bytes, int], dict[PeerStream, Timer]] = {}
        self._is_closed = False

    async def ask(
        self, ip: bytes, port: int, request: bytes, timeout_s: float, long: LongMessage
    ) -> StreamMessage:
        """Write a request and read one message. Raises OSError (TimeoutError included) and RemoteError."""
        address = ip, port
        async with asyncio.timeout(timeout_s):
            if idle := self._idle.get(address):
                try:
                    return await self._use(address, self._take(address, next(reversed(idle))), request, long)
                except ConnectionError:
                    pass  # The peer has closed the idle stream, or was restarted. A new stream shows which.
            return await self._use(address, await self._dial(ip, port, timeout_s), request, long)

    def close(self) -> None:
        """Close the idle streams, and from now on each stream after its answer."""
        self._is_closed = True
        for address, idle in tuple(self._idle.items()):
            for stream in tuple(idle):
                self._take(address, stream).close()

    async def _use(
        self, address: tuple[bytes, int], stream: PeerStream, request: bytes, long: LongMessage
    ) -> StreamMessage:
        try:
            if stream.reader.at_eof() or stream.reader.exception() is not None:
                raise ConnectionError("the peer closed the connection")  # noqa: TRY301 - it must be closed too
            stream.write(request)
            reply = await read_message(stream.reader, long)
        except BaseException:
            stream.close()
            raise
        if self._is_closed:
            stream.close()
        else:
            timer = self._clock.call_later(self._idle_s, lambda: self._take(address, stream).close())
            self._idle.setdefault(address, {})[stream] = timer
        return reply

    def _take(self, address: tuple[bytes, int], stream: PeerStream) -> PeerStream:
        idle = self._idle[address]
        idle.pop(stream).cancel()
        if not idle:
            del self._idle[address]
        return stream


async def read_message(reader: asyncio.StreamReader, long: LongMessage) -> StreamMessage:
    """Read the peer's answer from a stream. Raises OSError and RemoteError.

    A long one is returned without its state, which goes to ``long``.
    """
    message_reader = StreamReader(None, apart=True)
    while data := await reader.read(STEP_BYTES):
        if (message := message_reader.feed(data)) is not None:
            return message
        if message_reader.has_long():
            return await long.receive(message_reader, reader)
    raise ConnectionError("the peer closed the connection without an answer")
