"""Hands connected sockets over to the event loop."""

from __future__ import annotations

import asyncio
import socket
import ssl


async def hand_over(
    sock: socket.socket,
    protocol: asyncio.BaseProtocol,
    *,
    tls: ssl.SSLContext | None = None,
    name: str | None = None,
    handshake_s: float | None = None,
) -> None:
    """Have the event loop run a protocol on a socket, which it closes in the end, also if this fails.

    Raises OSError.
    """
    loop = asyncio.get_running_loop()
    # uvloop closes the file by its number. Where a connection ends at once, ``sock`` does not hear of it, and would
    # close the same number again later, which may be another file's by then.
    closes_by_number = not isinstance(loop, asyncio.BaseEventLoop)
    try:
        await loop.create_connection(
            lambda: protocol, sock=sock, ssl=tls, server_hostname=name, ssl_handshake_timeout=handshake_s
        )
    except BaseException:
        if not closes_by_number:
            sock.close()
        raise
    finally:
        if closes_by_number:
            sock.detach()
