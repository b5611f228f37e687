"""Uses the network of the operating system: a UDP socket, a TCP server, and connections to other members."""

import asyncio
import os
import socket
from contextlib import suppress
from typing import cast

from amfast._ext.gossip.swim import StreamMessage
from amfast.cluster.address import format_address, format_ip, is_unspecified
from amfast.cluster.datagrams import Datagrams, NoSocket, datagrams_of
from amfast.cluster.kept import KeptStreams, PeerStream, read_message
from amfast.cluster.long_messages import LongMessage
from amfast.cluster.network import Handler, Stream
from amfast.model.errors import AmfastError
from amfast.runtime.clock import Clock, Timer

_RECEIVE_BUFFER_BYTES = 2 << 20
_FREE_PORT_TRIES = 10
_IPV4_BYTES = 4


class Sockets:
    """Implements ``Network``. A peer has ``tcp_timeout_s`` to send its message, and as long to read the answer."""

    def __init__(self, clock: Clock, tcp_timeout_s: float) -> None:
        self.clock = clock
        self.tcp_timeout_s = tcp_timeout_s
        self.streams: set[_Inbound] = set()
        self.is_closed = False
        self._udp: socket.socket | None = None
        self._tcp: socket.socket | None = None
        self._server: asyncio.Server | None = None
        self._use(NoSocket())
        self._handler: Handler | None = None
        self._kept_streams = KeptStreams(_dial_for_requests, clock, tcp_timeout_s / 2)

    def bind(self, ip: bytes, port: int) -> int:
        """Bind ``ip`` for UDP and TCP. Port 0 takes any port that is free for both. Raises AmfastError."""
        tries = 1 if port else _FREE_PORT_TRIES
        while True:
            tries -= 1
            try:
                return self._bind_both(ip, port)
            except OSError as error:
                self._close_sockets()
                if not tries:
                    raise cannot_listen(ip, port, error) from error

    def _bind_both(self, ip: bytes, port: int) -> int:
        self._tcp = bound_socket(socket.SOCK_STREAM, ip, port)
        port = int(self._tcp.getsockname()[1])
        self._udp = bound_socket(socket.SOCK_DGRAM, ip, port)
        self._tcp.listen(socket.SOMAXCONN)
        with suppress(OSError):  # A smaller buffer is slower, but works.
            self._udp.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, _RECEIVE_BUFFER_BYTES)
        return port

    async def listen(self, handler: Handler) -> None:
        """Begin to pass on what arrives. Call this after :meth:`bind`."""
        if self._udp is None or self._tcp is None:
            raise RuntimeError("listen comes after bind")
        loop = asyncio.get_running_loop()
        self._handler = handler
        self._use(datagrams_of(self._udp))
        self._server = await loop.create_server(lambda: _Inbound(self, handler), sock=self._tcp)
        loop.add_reader(self._udp, handler.on_readable)

    def _use(self, datagrams: Datagrams) -> None:
        # No method wraps these, because an uneventful probe calls no Python.
        self.receive, self.send = datagrams.receive, datagrams.send

    async def exchange(
        self, ip: bytes, port: int, request: bytes, timeout_s: float, long: LongMessage
    ) -> StreamMessage:
        """Connect, write, and read one message. ``timeout_s`` is for each of the steps.

        Raises OSError (TimeoutError included) and RemoteError.
        """
        self._check_open()
        reader, writer = await _dial(ip, port, timeout_s)
        try:
            async with asyncio.timeout(timeout_s):
                writer.write(request)
                await writer.drain()
            async with asyncio.timeout(timeout_s):
                return await read_message(reader, long)
        finally:
            writer.transport.abort()  # Everything was sent, so there is nothing to wait for.

    async def ask(
        self, ip: bytes, port: int, request: bytes, timeout_s: float, long: LongMessage
    ) -> StreamMessage:
        """Write on a kept or new connection, and read one message. Raises OSError and RemoteError."""
        self._check_open()
        return await self._kept_streams.ask(ip, port, request, timeout_s, long)

    async def deliver(self, ip: bytes, port: int, request: bytes, timeout_s: float) -> None:
        """Connect, write, and close. Raises OSError (TimeoutError included)."""
        self._check_open()
        _, writer = await _dial(ip, port, timeout_s)
        try:
            async with asyncio.timeout(timeout_s):
                writer.write(request)
                writer.close()
                await writer.wait_closed()
        finally:
            writer.transport.abort()

    def _check_open(self) -> None:
        if self.is_closed:
            raise ConnectionAbortedError("the gossip port is closed")

    async def close(self) -> None:
        """Close the sockets and all streams."""
        self.is_closed = True
        self._kept_streams.close()
        if self._server is not None:
            self._server.close()
        if self._udp is not None and self._handler is not None:
            asyncio.get_running_loop().remove_reader(self._udp)
        for stream in tuple(self.streams):
            stream.abort()
        if self._server is not None:
            await self._server.wait_closed()
        self._close_sockets()

    def _close_sockets(self) -> None:
        for sock in (self._tcp, self._udp):
            if sock is not None:
                sock.close()
        self._tcp = self._udp = None
        self._use(NoSocket())


def bound_socket(kind: socket.SocketKind, ip: bytes, port: int) -> socket.socket:
    """Return a bound socket. The unspecified address stands for all, of IPv4 and IPv6 if possible.

    Raises OSError.
    """
    everywhere = is_unspecified(ip)
    if everywhere and socket.has_dualstack_ipv6():
        family, host = socket.AF_INET6, "::"
    else:
        family, host = _family(ip), format_ip(ip)
    sock = socket.socket(family, kind)
    try:
        if kind == socket.SOCK_STREAM:
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        if family == socket.AF_INET6:
            sock.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, not everywhere)
        sock.setblocking(False)
        sock.bind((host, port))
    except OSError:
        sock.close()
        raise
    return sock


def cannot_listen(ip: bytes, port: int, error: OSError) -> AmfastError:
    """Return the error for an address that is taken, or that this machine does not have."""
    return AmfastError(
        f"cannot listen for the cluster on {format_address(ip, port)}: {os.strerror(error.errno or 0)}"
        " (--cluster.listen-address)"
    )


def _family(ip: bytes) -> socket.AddressFamily:
    return socket.AF_INET if len(ip) == _IPV4_BYTES else socket.AF_INET6


async def _dial(ip: bytes, port: int, timeout_s: float) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    async with asyncio.timeout(timeout_s):
        return await asyncio.open_connection(format_ip(ip), port)


async def _dial_for_requests(ip: bytes, port: int, timeout_s: float) -> PeerStream:
    reader, writer = await _dial(ip, port, timeout_s)
    return PeerStream(reader, writer.write, writer.transport.abort)


class _Inbound(asyncio.Protocol):
    """A stream that a peer has opened. Each message in, and each answer out, must pass within the timeout."""

    def __init__(self, sockets: Sockets, handler: Handler) -> None:
        self._sockets = sockets
        self._handler = handler
        self._stream: Stream | None = None
        self._transport: asyncio.Transport | None = None
        self._deadline: Timer | None = None
        self._is_idle = False

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        # uvloop's transports do not subclass asyncio's.
        self._transport = cast("asyncio.Transport", transport)
        # The event loop may hand over a connection after this server was closed.
        self._stream = None if self._sockets.is_closed else self._handler.accept()
        if self._stream is None:
            self._transport.abort()
            return
        self._stream.on_answer = self._answer
        self._stream.transport = self._transport
        self._sockets.streams.add(self)
        self._arm()

    def data_received(self, data: bytes) -> None:
        if self._stream is None or self._transport is None or self._transport.is_closing():
            return
        if self._is_idle:
            self._is_idle = False
            if self._transport.get_write_buffer_size():  # The peer asks again without reading its answer.
                self.abort()
                return
            self._arm()
        answer = self._stream.feed(data)
        if answer is not None:
            self._answer(answer)

    def _answer(self, answer: bytes) -> None:
        if self._transport is None or self._transport.is_closing():
            return
        if answer:
            self._arm()
            self._transport.write(answer)
        self._is_idle = self._stream is not None and self._stream.is_kept
        if not self._is_idle:
            self._transport.close()
        self._handler.pump()

    def connection_lost(self, exc: Exception | None) -> None:
        del exc  # Whatever the error was, the peer is gone.
        if self._deadline is not None:
            self._deadline.cancel()
        if self._stream is not None:
            self._sockets.streams.discard(self)
            self._stream.close()
            self._stream = None

    def abort(self) -> None:
        """Cut the stream."""
        if self._transport is not None:
            self._transport.abort()

    def _arm(self) -> None:
        if self._deadline is not None:
            self._deadline.cancel()
        self._deadline = self._sockets.clock.call_later(self._sockets.tcp_timeout_s, self.abort)
