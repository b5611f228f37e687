"""The errors of HTTP requests, in words that show no secret."""

import os
import socket
import ssl
from typing import Final

from amfast.model.suspects import RequestSuspect
from amfast.runtime.tls_errors import remedy

_NOT_FOUND: Final = {
    socket.EAI_AGAIN: "the name server does not answer",
    socket.EAI_SERVICE: "the port is neither a number nor the name of a service",
}
_NAME_MISMATCHES: Final = (62, 64)
"""OpenSSL gives these codes for a certificate of another host name or IP address."""
_UNKNOWN_AUTHORITY: Final = (18, 19, 20)
"""OpenSSL gives these codes if it finds no way from a certificate to one that is trusted."""


class HttpError(Exception):
    """A request got no answer. The text shows nothing of the URL.

    ``retry`` is whether another attempt can help. ``lost`` means that the request may have arrived although its answer
    did not.
    """

    def __init__(
        self, text: str, *, retry: bool = True, lost: bool = False, suspect: RequestSuspect = "connection"
    ) -> None:
        super().__init__(text)
        self.retry = retry
        self.lost = lost
        self.suspect = suspect


def suspect_of(error: OSError) -> RequestSuspect:
    """Return the likely cause of a failure to connect."""
    if isinstance(error, ssl.CertificateError):
        if error.verify_code in _NAME_MISMATCHES:
            return "server_name"
        if error.verify_code in _UNKNOWN_AUTHORITY or not remedy(error):
            return "authority"
    if isinstance(error, ssl.SSLError):
        if remedy(error):
            return "tls_server"
        return "scheme" if error.reason == "WRONG_VERSION_NUMBER" else "tls"
    return "connection"


def why(error: OSError) -> str:
    """Describe an error by its number, because its own text may contain the address, which may be secret."""
    if isinstance(error, ssl.SSLError):
        failure = f"TLS failed ({error.reason or 'the connection ended'})"
        if isinstance(error, ssl.CertificateError):
            failure = f"the certificate is not trusted ({error.verify_message})"
        return "; ".join(filter(None, (failure, remedy(error))))
    if isinstance(error, socket.gaierror):
        return _NOT_FOUND.get(error.errno or 0, "the host name does not resolve")
    # The event loop raises the next two errors without a number.
    if isinstance(error, ConnectionAbortedError) and not error.errno:
        return "TLS did not begin in time"
    if isinstance(error, ConnectionError) and not error.errno:
        return "the connection ended before TLS was spoken"
    return os.strerror(error.errno) if error.errno else "no address of the host answers"
