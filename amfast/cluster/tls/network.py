"""Sends all gossip over TLS and TCP, packets and streams on one port (docs/development/alertmanager/gossip.md, TLS)."""

import asyncio
import logging
import socket
from collections.abc import Iterator

from amfast._ext.gossip.swim import Core, StreamMessage
from amfast.cluster.address import format_address
from amfast.cluster.kept import KeptStreams, PeerStream, read_message
from amfast.cluster.long_messages import LongMessage
from amfast.cluster.network import Handler
from amfast.cluster.tls.context import GossipTlsContexts
from amfast.cluster.tls.counters import Counters
from amfast.cluster.tls.frame import stream_frame
from amfast.cluster.tls.inbound import TlsServer
from amfast.cluster.tls.outbound import Dialler, Outbound
from amfast.cluster.tls.pool import PeerConnections
from amfast.cluster.transport import bound_socket, cannot_listen
from amfast.config.cluster_tls import ClusterTls
from amfast.model.metric import Family
from amfast.runtime.clock import Clock
from amfast.runtime.tls_errors import TlsErrors


class TlsNetwork:
    """Implements ``Network``. ``timeout_s`` is how long a peer may take for each step of any connection.

    A peer's certificate may be for one of ``hosts`` instead of its IP address, unless ``server_name`` is set.
    """

    def __init__(
        self, tls: ClusterTls, clock: Clock, log: logging.Logger, timeout_s: float, hosts: frozenset[str]
    ) -> None:
        ignores_hosts = tls.client.server_name or tls.client.insecure_skip_verify
        self._hosts = frozenset() if ignores_hosts else hosts
        self.counters = Counters()
        self._tls = tls
        self._clock = clock
        self._log = log
        self._timeout_s = timeout_s
        self._refusals = TlsErrors(clock, log)
        self._socket: socket.socket | None = None
        self._server: asyncio.Server | None = None
        self._contexts: GossipTlsContexts
        self._dialler: Dialler
        self._pool: PeerConnections | None = None
        self._inbound: TlsServer | None = None
        self._kept_streams = KeptStreams(self._dial_for_requests, clock, timeout_s / 2)

    def bind(self, ip: bytes, port: int) -> int:
        """Read the certificates and bind the address, for TCP only. Raises AmfastError."""
        self._contexts = GossipTlsContexts(self._tls, self._log, checks_name=not self._hosts)
        try:
            self._socket = bound_socket(socket.SOCK_STREAM, ip, port)
        except OSError as error:
            raise cannot_listen(ip, port, error) from error
        port = int(self._socket.getsockname()[1])
        self._dialler = Dialler(
            contexts=self._contexts,
            server_name=self._tls.client.server_name,
            hosts=self._hosts,
            refusals=self._refusals,
            timeout_s=self._timeout_s,
            clock=self._clock,
        )
        self._pool = PeerConnections(
            self._dialler,
            from_addr=format_address(ip, port),
            counters=self.counters,
            timeout_s=self._timeout_s,
            clock=self._clock,
            log=self._log,
        )
        return port

    async def listen(self, handler: Handler) -> None:
        """Begin to pass on what arrives. Call this after :meth:`bind`."""
        if self._socket is None:
            raise RuntimeError("listen comes after bind")
        allowed = self._tls.server.client_allowed_sans
        self._inbound = TlsServer(
            contexts=self._contexts,
            allowed_names=None if allowed is None else frozenset(allowed),
            handler=handler,
            counters=self.counters,
            refusals=self._refusals,
            timeout_s=self._timeout_s,
            clock=self._clock,
            log=self._log,
        )
        loop = asyncio.get_running_loop()
        self._server = await loop.create_server(
            self._inbound.connection, sock=self._socket, backlog=socket.SOMAXCONN
        )

    def receive(self, _core: Core, _now_us: int) -> None:
        """Do nothing: only the event loop can hand over waiting packets.

        The core allows a late answer one more probe timeout, and by then the packets have arrived.
        """

    def send(self, core: Core) -> None:
        """Send the packets that the core has ready. Those that cannot be sent are lost."""
        for packet, ip, port in core.packets():
            if self._pool is not None and port:
                self._pool.send(packet, ip, port)

    async def exchange(
        self, ip: bytes, port: int, request: bytes, timeout_s: float, long: LongMessage
    ) -> StreamMessage:
        """Connect, write, and read one message. ``timeout_s`` is for connecting, and again for the rest.

        Raises OSError (TimeoutError included) and RemoteError.
        """
        reader = asyncio.StreamReader()
        connection = await self._dial_stream(ip, port, timeout_s, reader)
        try:
            async with asyncio.timeout(timeout_s):
                connection.write(request)
                return await read_message(reader, long)
        finally:
            connection.close()

    async def ask(
        self, ip: bytes, port: int, request: bytes, timeout_s: float, long: LongMessage
    ) -> StreamMessage:
        """Write on a kept or new connection, and read one message. Raises OSError and RemoteError."""
        return await self._kept_streams.ask(ip, port, request, timeout_s, long)

    async def deliver(self, ip: bytes, port: int, request: bytes, timeout_s: float) -> None:
        """Connect, write, and wait for the peer to close, as it may not have read everything before. Raises OSError."""
        connection = await self._dial_stream(ip, port, timeout_s, None)
        try:
            async with asyncio.timeout(timeout_s):
                connection.write(request)
                await asyncio.wait((connection.ended,))
            if connection.error is not None:
                raise connection.error
        finally:
            connection.close()

    async def _dial_for_requests(self, ip: bytes, port: int, timeout_s: float) -> PeerStream:
        reader = asyncio.StreamReader()
        connection = await self._dial_stream(ip, port, timeout_s, reader)
        return PeerStream(reader, connection.write, connection.close)

    async def _dial_stream(
        self, ip: bytes, port: int, timeout_s: float, reader: asyncio.StreamReader | None
    ) -> Outbound:
        try:
            connection = await self._dialler.dial(ip, port, timeout_s, reader)
        except OSError:
            self.counters.stream_write_errors += 1
            raise
        # The frame gets a TLS record of its own, because Alertmanager may lose what follows it in the same record.
        connection.write(stream_frame())
        self.counters.streams_sent += 1
        return connection

    def fault_of_files(self) -> str:
        """See :meth:`GossipTlsContexts.fault`."""
        return self._contexts.fault()

    def metrics(self) -> Iterator[Family]:
        """Return the metrics of the TLS transport."""
        return self.counters.families()

    async def close(self) -> None:
        """Close the socket and all connections."""
        self._kept_streams.close()
        if self._server is not None:
            self._server.close()
        if self._pool is not None:
            await self._pool.close()
            self._pool = None
            await self._dialler.close()
        if self._inbound is not None:
            await self._inbound.close()
        if self._server is not None:
            await self._server.wait_closed()
            self._server = None
        if self._socket is not None:
            self._socket.close()
            self._socket = None
