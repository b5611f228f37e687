"""TLS without a socket: ciphertext on one side, plaintext on the other."""

import ssl
from contextlib import suppress
from typing import Any

from amfast.runtime.tls import subject_names

_READ_BYTES = 65_536


class Session:
    """One side of a TLS connection.

    After each call that takes bytes, also after one that raises, send what :meth:`outgoing` gives.
    """

    def __init__(self, context: ssl.SSLContext, *, server_side: bool, server_name: str | None = None) -> None:
        """``server_name`` is the host name or IP address that a client expects; None for a server."""
        self.ready = False
        """Whether the handshake is complete."""
        self.ended = False
        """Whether the other side has closed the TLS connection in order."""
        self._incoming = ssl.MemoryBIO()
        self._outgoing = ssl.MemoryBIO()
        self._ssl = context.wrap_bio(
            self._incoming, self._outgoing, server_side=server_side, server_hostname=server_name
        )

    def feed(self, data: bytes) -> bytes:
        """Decrypt ``data`` and return the plaintext. Empty data begins a handshake.

        Raises ssl.SSLError if one side refuses the other, or if the bytes are not TLS.
        """
        self._incoming.write(data)
        plaintext: list[bytes] = []
        try:
            if not self.ready:
                self._ssl.do_handshake()
                self.ready = True
            while chunk := self._ssl.read(_READ_BYTES):
                plaintext.append(chunk)
            self.ended = True
        except ssl.SSLWantReadError:
            pass
        return b"".join(plaintext)

    def write(self, data: bytes) -> None:
        """Encrypt ``data`` so that its end is the end of a record (docs/development/alertmanager/gossip.md, TLS)."""
        unwritten = memoryview(data)
        while unwritten:
            unwritten = unwritten[self._ssl.write(unwritten) :]

    def outgoing(self) -> bytes:
        """Return the bytes to send."""
        return self._outgoing.read()

    def send_close_notify(self) -> None:
        """Send close_notify, which ends the session in order."""
        with suppress(ssl.SSLError):  # The peer has not sent its own yet, or the connection is broken.
            self._ssl.unwrap()

    def names(self) -> frozenset[str]:
        """Return the names in the other side's certificate, if it was asked for one and the certificate was checked."""
        return subject_names(self._ssl)

    def alternative_names(self) -> tuple[tuple[str, str], ...]:
        """Return kind and value of the subject alternative names in the other side's checked certificate."""
        certificate: dict[str, Any] = dict(self._ssl.getpeercert() or {})
        return tuple(certificate.get("subjectAltName", ()))

    def has_certificate(self) -> bool:
        """Return whether the other side has sent a certificate."""
        return self._ssl.getpeercert(binary_form=True) is not None
