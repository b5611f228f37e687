"""A TCP connection with TLS, dialled or accepted."""

import asyncio
import ssl
from typing import cast

from amfast.cluster.tls.session import Session
from amfast.runtime.clock import Clock, Timer
from amfast.runtime.tls_errors import TlsError, TlsRefusedError, refusal_of

_CLOSE_S = 1.0
"""The peer gets this many seconds to read the last bytes before the connection is cut."""


class PeerConnection(asyncio.Protocol):
    """The base class of accepted and dialled connections. Subclasses interpret the plaintext.

    After the end, ``error`` says why the connection ended, or is None if it ended in order.
    """

    def __init__(self, clock: Clock) -> None:
        self.error: OSError | None = None
        self.lost: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        """This future is done when the connection has ended. It never has an exception."""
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
        """Handle the completion of the handshake."""

    def on_plaintext(self, data: bytes) -> None:
        """Handle decrypted bytes."""

    def on_refused(self, refusal: TlsError) -> None:
        """Handle that one side has refused the other."""

    def on_lost(self) -> None:
        """Handle the end of the connection."""

    # For the owner of the connection

    def write(self, data: bytes) -> None:
        """Encrypt and send. A TLS record ends where ``data`` ends."""
        if not self._closing:
            self._session.write(data)
            self._flush()

    def buffered_bytes(self) -> int:
        """Return the bytes that the other side has not read yet."""
        if self._transport is None:
            return 0
        return self._transport.get_write_buffer_size()

    def close(self, within_s: float = _CLOSE_S) -> None:
        """Send all bytes and close. If that takes too long, cut the connection."""
        if self._transport is not None and not self._closing:
            self.limit(within_s)
            self._closing = True
            if self._session.ready:
                self._session.send_close_notify()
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
        # uvloop's transports do not subclass asyncio's.
        self._transport = cast("asyncio.Transport", transport)
        if self._closing:  # The connection was closed while it was being dialled.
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
            if isinstance(exc, OSError):
                self.error = exc
            else:
                self.error = ConnectionError(f"the peer cut the connection{when}")
        self.limit(None)
        self._closing = True
        self._transport = None
        if not self.lost.done():
            self.lost.set_result(None)
        self.on_lost()

    def _take(self, data: bytes) -> None:
        was_ready = self._session.ready
        try:
            plaintext = self._session.feed(data)
        except ssl.SSLError as error:
            self._refused(refusal_of(error))
            return
        self._flush()
        if self._session.ready and not was_ready:
            self.on_ready()
        if plaintext and not self._closing:
            self.on_plaintext(plaintext)
        if self._session.ended:
            self.close()

    def _refused(self, refusal: TlsError) -> None:
        self.error = TlsRefusedError(str(refusal))
        self.on_refused(refusal)
        self.close()  # A graceful close still sends the reason to the peer.

    def _flush(self) -> None:
        if self._transport is not None and (data := self._session.outgoing()):
            self._transport.write(data)
