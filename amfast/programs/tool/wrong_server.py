"""Recognises that ``--alertmanager.url`` has the wrong protocol or port, and says what to write instead."""

import ssl
from http.client import BadStatusLine
from typing import Final

from amfast.client.errors import why

_NO_TLS: Final = (
    "WRONG_VERSION_NUMBER",
    "RECORD_LAYER_FAILURE",
    "UNKNOWN_PROTOCOL",
    "PACKET_LENGTH_TOO_LONG",
)
_WANTS_TLS: Final = (b"HTTP request to an HTTPS server", b"plain HTTP request was sent to HTTPS port")
"""Alertmanager and amfast answer with the first, and nginx with the second."""
_PORTS: Final = "the API is on the port of --web.listen-address, 9093 by default"
_CERTIFICATES: Final = "--http.config.file names a file with a tls_config"


def of_error(error: Exception, scheme: str) -> str:
    """The advice for a request that got no answer; empty if there is none."""
    reason = ""
    if isinstance(error, ssl.SSLError):
        reason = error.reason or ""
    if reason in _NO_TLS:
        return "this port does not speak TLS: write http:// in place of https://"
    if isinstance(error, ssl.CertificateError):
        return f"{why(error)}; {_CERTIFICATES} that has its ca_file"
    if "_ALERT_" in reason and ("CERTIFICATE" in reason or "UNKNOWN_CA" in reason):
        return (
            f"it wants a client certificate that it trusts; {_CERTIFICATES} that has cert_file and key_file"
        )
    if isinstance(
        error, (ConnectionResetError, BrokenPipeError, ssl.SSLEOFError, ssl.SSLZeroReturnError, BadStatusLine)
    ):
        node = "wants https://" if scheme == "http" else f"wants a client certificate ({_CERTIFICATES})"
        return (
            f"it gave no answer in HTTP. It may be a node that {node}. Or it may be the gossip port: {_PORTS}"
        )
    return ""


def of_answer(content: bytes) -> str:
    """The advice for an answer with status 400; empty if there is none."""
    if any(text in content for text in _WANTS_TLS):
        return "this port speaks TLS: write https:// in place of http://"
    if content.startswith(b"This is the gossip port"):
        return f"this is the gossip port of the node: {_PORTS}"
    return ""


def of_stranger(*, is_prometheus: bool) -> str:
    """The advice for a server that does not have Alertmanager's API."""
    if is_prometheus:
        return "this is Prometheus, not Alertmanager, whose port is 9093 by default"
    return "it has no API of Alertmanager there: check the port, and the path of --web.route-prefix"
