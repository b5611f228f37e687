"""Accepts connections of peers: packets, or one stream (docs/development/alertmanager/gossip.md, TLS)."""

import asyncio
import logging
from typing import Final

from amfast.cluster.address import format_address, format_ip, is_unspecified, parse_ip
from amfast.cluster.network import Handler, Stream
from amfast.cluster.tls.connection import PeerConnection
from amfast.cluster.tls.context import GossipTlsContexts
from amfast.cluster.tls.counters import Counters
from amfast.cluster.tls.frame import FrameError, Packet, TlsFrameReader
from amfast.cluster.tls.session import Session
from amfast.runtime.clock import Clock
from amfast.runtime.tls_errors import TlsError, TlsErrors

HANDSHAKES_MAX: Final = 128
"""At most this many handshakes are under way. One more closes the oldest, as a real peer takes milliseconds."""
CONNECTIONS_MAX: Final = 1024
"""At most this many connections carry packets. One more closes the one that has been silent for longest."""
IDLE_S: Final = 900.0
"""How long a connection may be without packets before it is closed. It may take up to twice as long.

This must not be shorter: a Go node never reads from such a connection, so it notices the end only after it has lost
packets.
"""
_UNREAD_BYTES_MAX: Final = 1 << 20
"""At most this many bytes may wait to be sent on a connection with packets, where only TLS itself answers."""


class TlsServer:
    """All accepted connections of one node."""

    def __init__(
        self,
        *,
        contexts: GossipTlsContexts,
        allowed_names: frozenset[str] | None,
        handler: Handler,
        counters: Counters,
        refusals: TlsErrors,
        timeout_s: float,
        clock: Clock,
        log: logging.Logger,
    ) -> None:
        self.contexts = contexts
        self.allowed_names = allowed_names
        self.handler = handler
        self.counters = counters
        self.refusals = refusals
        self.timeout_s = timeout_s
        self.clock = clock
        self.log = log
        self.handshakes: dict[Inbound, None] = {}
        self.packets: dict[Inbound, None] = {}
        """The connections with packets. The one that has been silent for longest comes first."""
        self.open: set[Inbound] = set()
        """All open connections, including those with streams."""
        self.is_closed = False

    def connection(self) -> Inbound:
        """Return the protocol object for the next accepted connection."""
        return Inbound(self)

    async def close(self) -> None:
        """Cut all connections."""
        self.is_closed = True
        connections = tuple(self.open)
        for connection in connections:
            connection.abort()
        await asyncio.gather(*(connection.lost for connection in connections))


class Inbound(PeerConnection):
    """One accepted connection."""

    def __init__(self, server: TlsServer) -> None:
        super().__init__(server.clock)
        self._server = server
        self._reader = TlsFrameReader()
        self._stream: Stream | None = None
        self._was_stream = False
        self._is_idle = False
        self._ip = b""
        self._port = 0
        self._within_frame = False

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        # The event loop may hand over a connection after this server was closed.
        self._closing = self._server.is_closed
        super().connection_made(transport)

    def start(self) -> Session:
        server = self._server
        if self._transport is not None and (name := self._transport.get_extra_info("peername")):
            self._ip = parse_ip(str(name[0]).partition("%")[0]) or b""
            self._port = name[1]
        _make_room(server.handshakes, HANDSHAKES_MAX)
        server.handshakes[self] = None
        server.open.add(self)
        self.limit(server.timeout_s)
        return Session(server.contexts.server(), server_side=True)

    def on_ready(self) -> None:
        server = self._server
        server.handshakes.pop(self, None)
        _make_room(server.packets, CONNECTIONS_MAX)
        server.packets[self] = None
        allowed = server.allowed_names
        if allowed is not None and self._session.has_certificate() and not allowed & self._session.names():
            self.on_refused(TlsError("this node", "the peer's certificate has none of client_allowed_sans"))
            self.close()

    def on_refused(self, refusal: TlsError) -> None:
        if self._ip:
            self._server.refusals.accepted(refusal, format_ip(self._ip), format_address(self._ip, self._port))

    def on_plaintext(self, data: bytes) -> None:
        if self._stream is not None:
            self._feed(self._stream, data)
        else:
            self._take_frames(data)
        self._server.handler.pump()

    def on_lost(self) -> None:
        server = self._server
        server.handshakes.pop(self, None)
        server.packets.pop(self, None)
        server.open.discard(self)
        if not self._was_stream:
            server.counters.read_errors += 1
        if self._stream is not None:
            self._stream.close()
            self._stream = None
        if self.error is not None:
            attrs = {"err": str(self.error)}
            server.log.debug("accepted TLS connection ended", extra={"attrs": attrs})

    def _take_frames(self, data: bytes) -> None:
        reader = self._reader
        reader.add(data)
        had_frame = False
        try:
            while frame := reader.next():
                had_frame = True
                if frame == "stream":
                    self._begin_stream()
                    return
                self._take_packet(frame)
        except FrameError as error:
            attrs = {"err": str(error)}
            self._server.log.debug("unusable bytes from a peer", extra={"attrs": attrs})
            self.close()
            return
        if self.buffered_bytes() > _UNREAD_BYTES_MAX:
            self.abort(ConnectionError("the peer does not read what TLS answers"))
            return
        self._wait_for_more(had_frame=had_frame)

    def _take_packet(self, packet: Packet) -> None:
        server = self._server
        server.counters.packet_bytes_received += len(packet.data)
        names_sender = packet.ip and not is_unspecified(packet.ip)
        server.handler.datagram(packet.data, packet.ip if names_sender else self._ip, packet.port)

    def _begin_stream(self) -> None:
        server = self._server
        rest = bytes(self._reader.rest)
        self._was_stream = True
        server.counters.streams_received += 1
        server.packets.pop(self, None)
        self._reader.rest.clear()
        self._stream = server.handler.accept()
        if self._stream is None:
            self.abort(ConnectionError("too many streams are open"))
            return
        self._stream.on_answer = self._answer
        self._stream.transport = self._transport
        self.limit(server.timeout_s)
        if rest:
            self._feed(self._stream, rest)

    def _feed(self, stream: Stream, data: bytes) -> None:
        if self._is_idle:
            self._is_idle = False
            if self.buffered_bytes():
                self.abort(ConnectionError("the peer asks again without reading its answer"))
                return
            self.limit(self._server.timeout_s)
        answer = stream.feed(data)
        if answer is not None:
            self._answer(answer)

    def _answer(self, answer: bytes) -> None:
        if self._stream is None:
            return  # The peer is gone.
        if answer:
            self.write(answer)
        self._is_idle = self._stream.is_kept
        if self._is_idle:
            self.limit(self._server.timeout_s)
        else:
            self.close(self._server.timeout_s)

    def _wait_for_more(self, *, had_frame: bool) -> None:
        """Set the time limit. A frame that has begun must end soon, but there may be long pauses between frames."""
        if had_frame:
            packets = self._server.packets
            packets[self] = packets.pop(self, None)
        if not self._reader.rest:
            self._within_frame = False
            self.limit(IDLE_S, "no packets for a long time")
        elif had_frame or not self._within_frame:
            self._within_frame = True
            self.limit(self._server.timeout_s)


def _make_room(connections: dict[Inbound, None], maximum: int) -> None:
    while len(connections) >= maximum:
        oldest = next(iter(connections))
        del connections[oldest]
        oldest.abort(ConnectionError("too many connections are open"))
