"""Opens TCP and TLS connections to hosts that may have several addresses."""

from __future__ import annotations

import asyncio
import socket
import ssl
from typing import Final

import aiohappyeyeballs

from amfast.runtime.dns import Found, look_up
from amfast.runtime.handover import hand_over

LOOKUP_S: Final = 7.0
"""A caller waits this long for DNS, because the system turns to a second name server after 5 s.

The lookup itself may go on for longer, and later callers share it.
"""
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
        async with asyncio.timeout(LOOKUP_S):
            infos = await look_up(host)
    except TimeoutError:
        raise socket.gaierror(socket.EAI_AGAIN, "the name server does not answer") from None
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
