"""A TCP connection with TLS, dialled or accepted."""

from __future__ import annotations

import asyncio
import ssl
from typing import cast

from amfast.cluster.tls.session import Session
from amfast.runtime.clock import Clock, Timer
from amfast.runtime.tls_errors import TlsError, TlsRefusedError, refusal_of

_GOODBYE_S = 1.0
"""Seconds in which the other side must read the last bytes."""


class Connection(asyncio.Protocol):
    """What accepted and dialled connections have in common. Subclasses say what the plain bytes mean.

    After the end, ``error`` says why the connection ended; None if it ended in order.
    """

    def __init__(self, clock: Clock) -> None:
        self.error: OSError | None = None
        self.lost: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        """Done when the connection has ended; never has an exception."""
        self._clock = clock
        self._session: Session
        self._transport: asyncio.Transport | None = None
        self._timer: Timer | None = None
        self._closing = False

    # For subclasses

    def start(self) -> Session:
        """Make the TLS session of the new connection."""
        raise NotImplementedError

    def on_ready(self) -> None:
        """The handshake is complete."""

    def on_plain(self, data: bytes) -> None:
        """Plain bytes have arrived."""

    def on_refused(self, refusal: TlsError) -> None:
        """One side has refused the other."""

    def on_lost(self) -> None:
        """The connection has ended."""

    # For the owner of the connection

    def write(self, data: bytes) -> None:
        """Encrypt and send. A TLS record ends where ``data`` ends."""
        if not self._closing:
            self._session.write(data)
            self._flush()

    def buffered_bytes(self) -> int:
        """The bytes that the other side has not read yet."""
        return 0 if self._transport is None else self._transport.get_write_buffer_size()

    def close(self, within_s: float = _GOODBYE_S) -> None:
        """Send all bytes and close. If that takes too long, cut the connection."""
        if self._transport is not None and not self._closing:
            self.limit(within_s)
            self._closing = True
            if self._session.ready:
                self._session.say_end()
            self._flush()
            self._transport.close()

    def abort(self, error: OSError | None = None) -> None:
        """Cut the connection at once."""
        self.error = self.error or error
        self._closing = True
        if self._transport is not None:
            self._transport.abort()

    def limit(self, seconds: float | None, error: str = "timed out") -> None:
        """Cut the connection in ``seconds`` from now, or never. This replaces an earlier limit."""
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        if seconds is not None and not self.lost.done():
            self._timer = self._clock.call_later(seconds, lambda: self.abort(TimeoutError(error)))

    # For the event loop

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)  # uvloop's are not of asyncio's classes
        if self._closing:  # it was closed while it was being dialled
            self._transport.abort()
            return
        self._session = self.start()
        self._take(b"")

    def data_received(self, data: bytes) -> None:
        if not self._closing:
            self._take(data)

    def connection_lost(self, exc: Exception | None) -> None:
        if not self._closing:
            when = "" if self._session.ready else " during the TLS handshake"
            self.error = (
                exc if isinstance(exc, OSError) else ConnectionError(f"the peer cut the connection{when}")
            )
        self.limit(None)
        self._closing = True
        self._transport = None
        if not self.lost.done():
            self.lost.set_result(None)
        self.on_lost()

    def _take(self, data: bytes) -> None:
        was_ready = self._session.ready
        try:
            plain = self._session.feed(data)
        except ssl.SSLError as error:
            self._refused(refusal_of(error))
            return
        self._flush()
        if self._session.ready and not was_ready:
            self.on_ready()
        if plain and not self._closing:
            self.on_plain(plain)
        if self._session.ended:
            self.close()

    def _refused(self, refusal: TlsError) -> None:
        self.error = TlsRefusedError(str(refusal))
        self.on_refused(refusal)
        self.close()  # the other side still gets the reason

    def _flush(self) -> None:
        if self._transport is not None and (data := self._session.outgoing()):
            self._transport.write(data)
