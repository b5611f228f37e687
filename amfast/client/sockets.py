"""Opens TCP and TLS connections to hosts that may have several addresses."""

import asyncio
import contextlib
import socket
import ssl
from typing import Final

import aiohappyeyeballs

from amfast.model.notification import ANSWER_S, STEP_SHARE
from amfast.runtime.dns import Found, look_up
from amfast.runtime.handover import hand_over

CONNECT_S: Final = 20.0
"""Connecting may take this long. By then the system has sent five SYNs, and the name may have a new address."""
HANDSHAKE_S: Final = 10.0
"""A TLS handshake may take this long, as in Go."""
_PORT_MAX: Final = 65535
_SERVICES: Final = {"smtp": 25, "submissions": 465, "submission": 587, "http": 80, "https": 443}
"""These names are known without ``/etc/services``, which small systems and images lack."""
UNACKNOWLEDGED_S: Final = 30.0
"""A connection counts as dead when sent data stays unacknowledged for this long (Linux only)."""
_KEEPALIVE_IDLE_S: Final = 15
"""Keep-alive probes start after this time, as in Go, because firewalls silently forget idle connections."""
_KEEPALIVE_INTERVAL_S: Final = 5
"""Keep-alive probes are repeated at this interval, because one may get lost."""
_NEXT_ADDRESS_S: Final = 0.25
"""After this time the next address of a host is tried in parallel (RFC 8305)."""

UNREAD_BYTES: Final = 16 << 10
"""A server's system takes at least this much of a message, also if the server does not read yet."""


async def dial(
    protocol: asyncio.BaseProtocol, host: str, port: int | str, tls: ssl.SSLContext | None, name: str
) -> None:
    """Connect a protocol to the address that answers first. With ``tls``, the certificate must match ``name``.

    Raises OSError, and ValueError for an invalid host name.
    """
    await hand_over(
        await connected_socket(host, port),
        protocol,
        tls=tls,
        name=None if tls is None else name,
        handshake_s=None if tls is None else HANDSHAKE_S,
    )


async def connected_socket(host: str, port: int | str) -> socket.socket:
    """Return a socket to the address that answers first. Raises OSError, and ValueError for a malformed name."""
    infos = await addresses(host, port)
    async with asyncio.timeout(CONNECT_S):
        try:
            sock = await aiohappyeyeballs.start_connection(infos, happy_eyeballs_delay=_NEXT_ADDRESS_S)
        except OSError as error:
            raise error.with_traceback(None) from None  # The traceback would make a reference cycle.
    try:
        _set_options(sock)
    except BaseException:
        sock.close()
        raise
    return sock


async def addresses(host: str, port: int | str) -> Found:
    """Resolve a host and a port. Raises OSError, and ValueError for an invalid name."""
    port = port_of(port) if isinstance(port, str) else port
    try:
        async with asyncio.timeout(ANSWER_S.get() * STEP_SHARE):
            infos = await look_up(host)
    except TimeoutError:
        raise socket.gaierror(socket.EAI_AGAIN, "the name server does not answer") from None
    if host == "::":
        # Go turns to IPv4 too, as the address may be copied from a server that listens only on that.
        infos = [*infos, *await look_up("127.0.0.1")]
    return [(*socket_kind, (address[0], port, *address[2:])) for *socket_kind, address in infos]


def port_of(text: str) -> int:
    """Return the port for a number or for the name of a service. Raises OSError."""
    if text in _SERVICES:
        return _SERVICES[text]
    is_number = text.isascii() and text.isdecimal()
    try:
        port = int(text) if is_number else socket.getservbyname(text, "tcp")
    except OSError:
        port = -1
    if not 0 <= port <= _PORT_MAX:
        raise socket.gaierror(socket.EAI_SERVICE, "there is no such port")
    return port


def _set_options(sock: socket.socket) -> None:
    """Turn off Nagle's algorithm, and have the system detect a dead peer."""
    sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for name, value in (
        ("TCP_KEEPIDLE", _KEEPALIVE_IDLE_S),
        ("TCP_KEEPINTVL", _KEEPALIVE_INTERVAL_S),
        ("TCP_USER_TIMEOUT", int(UNACKNOWLEDGED_S * 1000)),
    ):
        if (option := getattr(socket, name, None)) is not None:  # Some systems lack these options.
            sock.setsockopt(socket.IPPROTO_TCP, option, value)


class SlowReaderWatch:
    """Suspends ``UNACKNOWLEDGED_S`` while a server is alive but too busy to read a long message.

    Linux would count that time too, and end the connection. Call :meth:`close` when the answer has come.
    """

    def __init__(self, transport: asyncio.BaseTransport) -> None:
        self._socket = transport.get_extra_info("socket") if hasattr(socket, "TCP_USER_TIMEOUT") else None
        self._transport = transport
        self._is_suspended = False
        self._poll_later()

    def close(self) -> None:
        """End the watch, and have the limit hold again."""
        self._timer.cancel()
        if self._is_suspended:
            self._suspend(is_suspended=False)

    def _poll_later(self) -> None:
        self._timer = asyncio.get_running_loop().call_later(UNACKNOWLEDGED_S / 3, self._poll)

    def _poll(self) -> None:
        if self._socket is None or self._transport.is_closing():
            return
        with contextlib.suppress(OSError):
            _, _, resent, unanswered_probes, back_off = self._socket.getsockopt(
                socket.IPPROTO_TCP, socket.TCP_INFO, 5
            )
            # The system backs off without resending anything while it asks a server for room.
            self._suspend(is_suspended=back_off > 0 and not resent and unanswered_probes <= 1)
        self._poll_later()

    def _suspend(self, *, is_suspended: bool) -> None:
        self._is_suspended = is_suspended
        if self._socket is not None and not self._transport.is_closing():
            limit_ms = 0 if is_suspended else int(UNACKNOWLEDGED_S * 1000)
            with contextlib.suppress(OSError):
                self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, limit_ms)
