"""Connections to hosts that may have several addresses."""

from __future__ import annotations

import asyncio
import socket
import ssl
from typing import Final

import aiohappyeyeballs

from amfast.runtime.dns import Found, look_up
from amfast.runtime.handover import hand_over

FOUND_S: Final = 7.0
"""How long somebody waits for the addresses of a host: the system asks a second name server after 5 s. It may go on for
longer, and who comes back meanwhile waits for the same answer."""
CONNECT_S: Final = 20.0
"""For any address of a host to answer. By then the system has asked five times, and the name may lead elsewhere."""
HANDSHAKE_S: Final = 10.0
"""For TLS, as in Go."""
_PORT_MAX: Final = 65535
UNHEARD_S: Final = 30.0
"""How long the other side may leave unsaid that it has got something, before the connection counts as dead (Linux)."""
_ASKED_S: Final = 15
"""How long a connection is idle before it is asked whether it is still there, as in Go. What stands on the way forgets
those that say nothing for minutes, and tells nobody."""
_ASKED_AGAIN_S: Final = 5
"""A question may get lost."""
_NEXT_ADDRESS_S: Final = 0.25
"""How long one address of a host may take before the next is tried beside it (RFC 8305)."""


async def dial(
    protocol: asyncio.BaseProtocol, host: str, port: int | str, tls: ssl.SSLContext | None, name: str
) -> None:
    """Connect the protocol to the address that answers first, which with ``tls`` has to be called ``name``.

    Raises OSError, and ValueError for a host name that is none.
    """
    infos = await addresses(host, port)
    async with asyncio.timeout(CONNECT_S):
        try:
            sock = await aiohappyeyeballs.start_connection(infos, happy_eyeballs_delay=_NEXT_ADDRESS_S)
        except OSError as error:
            raise error.with_traceback(None) from None  # which holds the error itself, in a circle
    try:
        _watch(sock)
    except BaseException:
        sock.close()
        raise
    await hand_over(
        sock,
        protocol,
        tls=tls,
        name=None if tls is None else name,
        handshake_s=None if tls is None else HANDSHAKE_S,
    )


async def addresses(host: str, port: int | str) -> Found:
    """Where to connect to. Raises OSError, and ValueError for a name that is none."""
    port = _port_of(port) if isinstance(port, str) else port
    try:
        async with asyncio.timeout(FOUND_S):
            found = await look_up(host)
    except TimeoutError:
        raise socket.gaierror(socket.EAI_AGAIN, "the name server does not answer") from None
    return [(*which, (place[0], port, *place[2:])) for *which, place in found]


def _port_of(text: str) -> int:
    """A port, which may be called by its service. Raises OSError."""
    try:
        port = int(text) if text.isascii() and text.isdecimal() else socket.getservbyname(text, "tcp")
    except OSError:
        port = -1
    if not 0 <= port <= _PORT_MAX:
        raise socket.gaierror(socket.EAI_SERVICE, "there is no such port")
    return port


def _watch(sock: socket.socket) -> None:
    """Send at once, and have the system notice when the other side is gone."""
    sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for name, value in (
        ("TCP_KEEPIDLE", _ASKED_S),
        ("TCP_KEEPINTVL", _ASKED_AGAIN_S),
        ("TCP_USER_TIMEOUT", int(UNHEARD_S * 1000)),
    ):
        if (option := getattr(socket, name, None)) is not None:  # not all systems have them
            sock.setsockopt(socket.IPPROTO_TCP, option, value)
