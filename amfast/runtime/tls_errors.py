"""Explains why a TLS handshake failed, and logs that once rather than at every attempt."""

import ssl
from typing import TYPE_CHECKING, NamedTuple

from amfast.runtime.clock import Clock

if TYPE_CHECKING:
    import logging

_REPEAT_AFTER_US = 300 * 1_000_000
_REMEMBERED_MAX = 256
_LINES_MAX = 32
"""At most this many lines are logged within ``_REPEAT_AFTER_US``, for all addresses together."""

_NOT_TLS = frozenset(("WRONG_VERSION_NUMBER", "HTTP_REQUEST", "HTTPS_PROXY_REQUEST", "UNKNOWN_PROTOCOL"))
_ALERT = "_ALERT_"

_OWN_CERTIFICATE = "put only the server's own certificate into ca_file"
_REMEDIES_OF_BOTH_SIDES: dict[int | str | None, str] = {
    7: "if two trusted authorities have one name, put only the right one into ca_file",
    26: (
        "issue it anew for digitalSignature and serverAuth (a client's for clientAuth), "
        "with no nsCertType, by an authority that allows this"
    ),
    **dict.fromkeys(
        (47, 48), "issue it anew with a subject and names that its authority's constraints allow"
    ),
    66: "issue it anew with a key of 2048 bits",
    67: "have it issued by an authority with a key of 2048 bits",
}
_REMEDIES: dict[int | str | None, str] = {
    **_REMEDIES_OF_BOTH_SIDES,
    10: "renew it, or take an expired authority out of ca_file",
    **dict.fromkeys((18, 19, 20), f"if its authority is trusted already, {_OWN_CERTIFICATE}"),
    62: "it needs the exact name if that has a _ or only one dot, and no dot at the end",
    "BAD_ECC_CERT": "the certificate's key may not sign, so issue it anew for digitalSignature",
    "DH_KEY_TOO_SMALL": "have the server prefer ECDHE, or give it DH parameters of 2048 bits",
}
"""With these OpenSSL refuses some servers that Go accepts (docs/reference/differences.md, Certificates)."""


class TlsRefusedError(ConnectionError):
    """One side refused the handshake. The message names the side and the reason."""


class TlsError(NamedTuple):
    """The reason for a failed handshake. ``by`` is ``peer`` or ``this node``."""

    by: str
    why: str
    message: str = "TLS connection refused"
    """The message of the log's line, which is another one on a port without TLS."""

    def __str__(self) -> str:
        side = "the peer" if self.by == "peer" else self.by
        return f"TLS connection refused by {side}: {self.why}"


def remedy(error: ssl.SSLError) -> str:
    """Return what to do about a server that was refused although Go may accept it, or ""."""
    return _REMEDIES.get(error.verify_code if isinstance(error, ssl.CertificateError) else error.reason, "")


def refusal_of(error: ssl.SSLError) -> TlsError:
    """Return which side refused, and why. OpenSSL's reasons contain no bytes from the network."""
    if isinstance(error, ssl.SSLCertVerificationError):
        why = "; ".join(filter(None, (error.verify_message, _REMEDIES_OF_BOTH_SIDES.get(error.verify_code))))
        return TlsError("this node", f"the peer's certificate was not accepted: {why}")
    reason = error.reason or ""
    if _ALERT in reason:
        return TlsError("peer", reason.partition(_ALERT)[2].replace("_", " ").lower())
    if reason in _NOT_TLS:
        return TlsError("this node", "what the peer sent is not TLS")
    if reason == "PEER_DID_NOT_RETURN_A_CERTIFICATE":
        return TlsError("this node", "the peer showed no certificate")
    return TlsError("this node", reason.replace("_", " ").lower() or "broken TLS")


class TlsErrors:
    """Logs failed handshakes. The same error with the same host is logged at most every five minutes."""

    def __init__(self, clock: Clock, log: logging.Logger) -> None:
        self._clock = clock
        self._log = log
        self._logged: dict[tuple[str, str, TlsError], tuple[int, int]] = {}
        """For each error, this has when it was last logged and how often it has occurred since."""
        self._lines = 0
        self._lines_since_us = 0

    def accepted(self, refusal: TlsError, host: str, address: str) -> None:
        """Log the failure of an incoming connection. ``address`` is host and port."""
        self._log_once(refusal, "inbound", host, address)

    def dialled(self, refusal: TlsError, address: str) -> None:
        """Log the failure of an outgoing connection."""
        self._log_once(refusal, "outbound", address, address)

    def _log_once(self, refusal: TlsError, direction: str, host: str, address: str) -> None:
        now_us = self._clock.monotonic_us()
        key = direction, host, refusal
        logged_us, repeats = self._logged.pop(key, (None, 0))
        if logged_us is not None and now_us - logged_us < _REPEAT_AFTER_US:
            self._logged[key] = logged_us, repeats + 1
            return
        if now_us - self._lines_since_us >= _REPEAT_AFTER_US:
            self._lines, self._lines_since_us = 0, now_us
        self._lines += 1
        if self._lines > _LINES_MAX:
            return
        self._logged[key] = now_us, 0
        if len(self._logged) > _REMEMBERED_MAX:
            del self._logged[next(iter(self._logged))]
        attrs = {"peer": address, "direction": direction, "refused_by": refusal.by, "err": refusal.why}
        if repeats:
            attrs["repeated"] = str(repeats)
        self._log.warning(refusal.message, extra={"attrs": attrs})
