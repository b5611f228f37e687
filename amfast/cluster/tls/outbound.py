"""Dials connections to peers."""

import asyncio
import socket
import sys

from amfast.cluster.address import format_address, format_ip
from amfast.cluster.tls.connection import PeerConnection
from amfast.cluster.tls.context import GossipTlsContexts
from amfast.cluster.tls.names import is_valid_for
from amfast.cluster.tls.session import Session
from amfast.runtime.clock import Clock
from amfast.runtime.handover import hand_over
from amfast.runtime.tls_errors import TlsError, TlsErrors


class Dialler:
    """Opens connections to peers, and keeps a list of them."""

    def __init__(
        self,
        *,
        contexts: GossipTlsContexts,
        server_name: str,
        hosts: frozenset[str],
        refusals: TlsErrors,
        timeout_s: float,
        clock: Clock,
    ) -> None:
        self.contexts = contexts
        self.server_name = server_name
        self.hosts = hosts
        """If there are host names, the connection checks the name in the certificate, and OpenSSL does not."""
        self.refusals = refusals
        self.timeout_s = timeout_s
        self.clock = clock
        self.open: set[Outbound] = set()

    async def dial(
        self, ip: bytes, port: int, timeout_s: float, reader: asyncio.StreamReader | None = None
    ) -> Outbound:
        """Connect and complete the handshake. ``reader`` is fed the plaintext and the end of the stream.

        Raises OSError (TimeoutError included).
        """
        loop = asyncio.get_running_loop()
        sock = socket.socket(socket.AF_INET6 if ":" in format_ip(ip) else socket.AF_INET)
        connection: Outbound | None = None
        try:
            sock.setblocking(False)
            if sys.platform == "linux":  # A dead path is then noticed as soon as a silent peer is.
                sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, round(self.timeout_s * 1000))
            async with asyncio.timeout(timeout_s):
                await loop.sock_connect(sock, (format_ip(ip), port))
                connection = Outbound(self, ip, port, reader)
                await hand_over(sock, connection)
                await asyncio.wait((connection.opened,))
        except BaseException:
            if connection is not None:
                connection.give_up()
            sock.close()
            raise
        if not connection.opened.result():
            raise connection.error or ConnectionError(
                "the peer closed the connection during the TLS handshake"
            )
        return connection

    async def close(self) -> None:
        """Cut all connections."""
        connections = tuple(self.open)
        for connection in connections:
            connection.abort()
        await asyncio.gather(*(connection.lost for connection in connections))


class Outbound(PeerConnection):
    """One dialled connection."""

    def __init__(self, dialler: Dialler, ip: bytes, port: int, reader: asyncio.StreamReader | None) -> None:
        super().__init__(dialler.clock)
        self.opened: asyncio.Future[bool] = asyncio.get_running_loop().create_future()
        """This future says whether the handshake succeeded."""
        self.ended: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        """This future is done when the connection is no longer usable, even if not yet closed. It has no exception."""
        self._dialler = dialler
        self._ip = ip
        self._port = port
        self._reader = reader

    def give_up(self) -> None:
        """Cut a connection that failed, or was cancelled, while it was being opened.

        uvloop closes its transport in that case, and does not report it, even if it has called ``connection_made``.
        """
        self.abort()
        self.connection_lost(None)

    def start(self) -> Session:
        self._dialler.open.add(self)
        if self._reader is not None and self._transport is not None:
            self._reader.set_transport(self._transport)  # It pauses that while nobody reads.
        name = self._dialler.server_name or format_ip(self._ip)
        return Session(self._dialler.contexts.client(), server_side=False, server_name=name)

    def on_ready(self) -> None:
        hosts = self._dialler.hosts
        if hosts and not is_valid_for(self._session.alternative_names(), self._ip, hosts):
            why = f"the peer's certificate is neither for {format_ip(self._ip)} nor for a host name of --cluster.peer"
            self._refused(TlsError("this node", why))
        else:
            self.opened.set_result(True)

    def on_plaintext(self, data: bytes) -> None:
        if self._reader is not None:
            self._reader.feed_data(data)

    def on_refused(self, refusal: TlsError) -> None:
        self._dialler.refusals.dialled(refusal, format_address(self._ip, self._port))
        self._end()

    def on_lost(self) -> None:
        self._dialler.open.discard(self)
        self._end()

    def pause_writing(self) -> None:
        if not self._closing:
            self.limit(self._dialler.timeout_s, "the peer does not take what it is sent")

    def resume_writing(self) -> None:
        if not self._closing:
            self.limit(None)

    def _end(self) -> None:
        if self.ended.done():
            return
        self.ended.set_result(None)
        if not self.opened.done():
            self.opened.set_result(False)
        if self._reader is not None:
            if self.error is not None:
                self._reader.set_exception(self.error)
            self._reader.feed_eof()
