"""Hands connected sockets over to the event loop."""

import asyncio
import socket
import ssl
from collections.abc import Iterator
from contextlib import contextmanager


async def hand_over(
    sock: socket.socket,
    protocol: asyncio.BaseProtocol,
    *,
    tls: ssl.SSLContext | None = None,
    name: str | None = None,
    handshake_s: float | None = None,
) -> None:
    """Have the event loop run a protocol on a socket. The socket is closed in the end, also after a failure.

    Raises OSError.
    """
    with handing_over(sock):
        try:
            await asyncio.get_running_loop().create_connection(
                lambda: protocol, sock=sock, ssl=tls, server_hostname=name, ssl_handshake_timeout=handshake_s
            )
        except BaseException:
            if not _closes_by_number():
                sock.close()
            raise


@contextmanager
def handing_over(sock: socket.socket) -> Iterator[None]:
    """Surround a call that gives ``sock`` to ``loop.create_connection``, so that its file is closed only once."""
    closes_by_number = _closes_by_number()
    try:
        yield
    except ValueError:  # The standard loop rejects a malformed TLS name before it has taken the socket.
        if not closes_by_number:
            sock.close()
        raise
    finally:
        if closes_by_number:
            sock.detach()


def _closes_by_number() -> bool:
    """Return whether the event loop is uvloop, which closes a socket's file by its number.

    If a connection ends at once, the socket object does not notice. It would close the same number again later, which
    may belong to another file by then.
    """
    return not isinstance(asyncio.get_running_loop(), asyncio.BaseEventLoop)
