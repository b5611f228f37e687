"""Accepts TLS connections, each with the certificates that are current at that moment."""

import asyncio
import socket
import ssl
from contextlib import suppress
from typing import Any, Final

from amfast.runtime.tls import person_in
from amfast.runtime.tls_errors import TlsError, refusal_of
from amfast.web.message import WebClient
from amfast.web.server.connection import MAYBE_GOSSIP, ServerConnection
from amfast.web.server.context import ServerContext
from amfast.web.server.listener import WebListener
from amfast.web.server.settings import Demands, WebSettings
from amfast.web.server.sockets import ip_of

HANDSHAKE_TIMEOUT_S: Final = 10.0
_HANDSHAKE: Final = b"\x16"
"""A TLS client's first byte is this record type."""
_NOT_TLS: Final = b"HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n"
_PLAIN_HTTP: Final = TlsError(
    "this node", "the peer sent plain HTTP, and this port speaks TLS: its URL needs https://"
)
_NO_TLS: Final = TlsError("this node", f"what the peer sent is not TLS. {MAYBE_GOSSIP}")
_DISCARD_S: Final = 1.0
_DISCARD_READS: Final = 64
_WRONG_NAME: Final = TlsError("this node", "the peer's certificate has none of client_allowed_sans")


class TlsListener(WebListener):
    """Accepts connections that begin with a handshake."""

    def __init__(self, sock: socket.socket, context: ServerContext, settings: WebSettings) -> None:
        super().__init__(sock, context)
        self._settings = settings

    async def _open(self, accepted: socket.socket, address: Any) -> None:  # noqa: ANN401 - it depends on the family
        """Perform the handshake, after which the connection manages itself."""
        loop = asyncio.get_running_loop()
        is_handed_over = False
        connection = TlsConnection(self, accepted, address)
        try:
            async with asyncio.timeout(HANDSHAKE_TIMEOUT_S):
                first = await _first_byte(accepted)
            if first == _HANDSHAKE:
                context = self._settings.context()
                connection.demands = self._settings.demands
                await loop.connect_accepted_socket(
                    lambda: connection,
                    accepted,
                    ssl=context,
                    ssl_handshake_timeout=HANDSHAKE_TIMEOUT_S,
                )
                is_handed_over = True
            elif first:
                self.context.log_refusal(_PLAIN_HTTP if first.isupper() else _NO_TLS, address)
                await _turn_away(accepted)
        except ssl.SSLError as error:
            self.context.log_refusal(refusal_of(error), address)
        except OSError:
            pass  # The client has gone, or takes too long.
        finally:
            if not is_handed_over:
                accepted.close()
                connection.abandon()

    def takes(self, connection: ssl.SSLObject) -> bool:
        """Return whether a client's certificate has one of the allowed names, if any are configured."""
        return self._settings.takes(connection)

    def still_trusts(self, earlier: Demands) -> bool:
        """Return whether a client that has passed a handshake with these demands would pass it now."""
        return self._settings.demands.are_met_by(earlier)


class _Gone(asyncio.Transport):
    """Replaces a closed transport while a response is still being made."""

    def __init__(self) -> None:
        super().__init__({})

    def is_closing(self) -> bool:
        return True

    def can_write_eof(self) -> bool:
        return False

    def get_write_buffer_size(self) -> int:
        return 0

    def write(self, data: bytes | bytearray | memoryview) -> None:
        """Discard the data."""

    def abort(self) -> None:
        """Do nothing, because the connection is closed already."""


_GONE: Final = _Gone()


class TlsConnection(ServerConnection):
    """A connection after its handshake."""

    __slots__ = ("_accepted", "_address", "_is_made", "_listener", "_tls", "demands")

    def __init__(self, listener: TlsListener, accepted: socket.socket, address: Any) -> None:  # noqa: ANN401
        super().__init__(listener.context)
        self._listener = listener
        self._accepted = accepted
        self._address = address
        self._is_made = False
        self.demands = Demands("", frozenset())
        """What the handshake has demanded of the client."""

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._is_made = True
        super().connection_made(transport)
        connection: ssl.SSLObject = transport.get_extra_info("ssl_object")
        self._tls = connection
        self._io.client = WebClient(ip_of(self._address), person_in(connection), self.demands.verify_names)
        if not self._listener.takes(connection):
            self._context.log_refusal(_WRONG_NAME, self._address)
            self._io.ignores_input = True
            self.abort()

    def check(self, now_us: int) -> None:
        """Also end the connection if its certificate may no longer be allowed. An allowed client connects again."""
        connection = self._transport.get_extra_info("ssl_object")
        if connection is None or (
            self._listener.still_trusts(self.demands) and self._listener.takes(connection)
        ):
            super().check(now_us)
        elif self._sending is not None:
            self._expel()
        else:
            self.drain()
            self._ending = True  # A request under way is still answered, because it may bring alerts.
            super().check(now_us)

    def connection_lost(self, exc: Exception | None) -> None:
        # uvloop's transport refers back to this object for ever, and holds a buffer of 256 KiB.
        self._transport = _GONE
        try:
            self._read_rest()
        finally:
            super().connection_lost(exc)

    def _read_rest(self) -> None:
        """Take in what has arrived of the request that is being read.

        uvloop reads ahead while reading is paused, and ends the connection at the socket's end without passing that on.
        """
        with suppress(ssl.SSLError):  # No whole record is left.
            while self._io.in_message and not self._io.ignores_input:
                room = self._io.get_buffer(-1)
                data = self._tls.read(len(room))
                if not data:
                    return
                room[: len(data)] = data
                del room  # A buffer cannot grow while there is a view of it.
                self._io.buffer_updated(len(data))

    def abandon(self) -> None:
        """Clean up after a failed handshake, after which nobody calls :meth:`connection_lost`."""
        if not self._is_made:
            self._io.close()
            del self._parser  # The parser refers back to this object.

    def _end(self) -> None:
        """Close without waiting for the peer's close_notify, as it may not read until its next request."""
        super()._end()
        if not self._refused:
            with suppress(OSError):  # The socket may be closed already.
                self._accepted.shutdown(socket.SHUT_RD)


async def _turn_away(sock: socket.socket) -> None:
    """Answer a client without TLS. Its request is read, because closing on unread bytes resets the connection."""
    loop = asyncio.get_running_loop()
    sock.send(_NOT_TLS)
    sock.shutdown(socket.SHUT_WR)
    async with asyncio.timeout(_DISCARD_S):
        for _ in range(_DISCARD_READS):
            if not await loop.sock_recv(sock, 65_536):
                return


async def _first_byte(sock: socket.socket) -> bytes:
    """Peek at the peer's first byte. Returns an empty value if the peer has gone."""
    loop = asyncio.get_running_loop()
    while True:
        with suppress(BlockingIOError):
            return sock.recv(1, socket.MSG_PEEK)
        readable = asyncio.Event()
        loop.add_reader(sock, readable.set)
        try:
            await readable.wait()
        finally:
            loop.remove_reader(sock)
