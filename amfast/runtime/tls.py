"""Makes all TLS contexts, for clients and servers, so that a certificate is valid everywhere or nowhere.

The contexts accept what Go's ``crypto/tls`` accepts. Every listed certificate is trusted, also an intermediate
authority or a server's own. Certificates need none of the extensions that Python requires, and keys and cipher
suites may be as old as Go allows. Where OpenSSL checks a certificate more strictly than Go, the check stays, and
``tls_errors.py`` has the remedy.
"""

import ipaddress
import os
import re
import ssl
import tempfile
import time
import warnings
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager, suppress
from functools import cache
from math import inf
from pathlib import Path
from typing import Any, Final, Literal

from amfast.model.errors import AmfastError
from amfast.runtime.authorities import of_system
from amfast.runtime.host_names import ascii_if_international

Part = Literal["authorities", "certificate", "key"]

_SUITES: Final = "ECDH+AESGCM:ECDH+CHACHA20:ECDH+AES:DHE+AES:!aNULL:!eNULL:!aDSS:!AESCCM"
"""These suites apply up to TLS 1.2. Those of TLS 1.3 are always enabled."""
_CERTIFICATE: Final = re.compile(rb"-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----", re.DOTALL)
_KEY: Final = b"PRIVATE KEY-----"


class PemError(AmfastError):
    """PEM data is unusable. ``part`` names which data, and the message is worded to follow a file name."""

    def __init__(self, part: Part, why: str) -> None:
        super().__init__(why)
        self.part = part


def client_context() -> ssl.SSLContext:
    """Return a context for outgoing connections. It trusts nobody until :func:`trust` is called."""
    context = _context(ssl.PROTOCOL_TLS_CLIENT)
    # As for Go, a server need not know the safe renegotiation of RFC 5746. Any renegotiation is refused.
    context.options |= ssl.OP_LEGACY_SERVER_CONNECT
    return context


def server_context() -> ssl.SSLContext:
    """Return a context for accepted connections. It has no certificate until :func:`show`, and requests none."""
    return _context(ssl.PROTOCOL_TLS_SERVER)


class _HostNameContext(ssl.SSLContext):
    """A context that takes an international host name or one with a dot at its end, which SNI and certificates lack."""

    def wrap_bio(self, *args: Any, **kwargs: Any) -> ssl.SSLObject:  # noqa: ANN401 - handed on
        return super().wrap_bio(*args, **_with_plain_name(kwargs))

    def wrap_socket(self, *args: Any, **kwargs: Any) -> ssl.SSLSocket:  # noqa: ANN401 - handed on
        return super().wrap_socket(*args, **_with_plain_name(kwargs))


def _with_plain_name(kwargs: dict[str, Any]) -> dict[str, Any]:
    name = kwargs.get("server_hostname")
    if not isinstance(name, str):
        return kwargs
    return kwargs | {"server_hostname": ascii_if_international(name).removesuffix(".")}


def _context(protocol: int) -> ssl.SSLContext:
    context = _HostNameContext(protocol)
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.options |= ssl.OP_NO_RENEGOTIATION
    context.set_ciphers(f"@SECLEVEL=1:{_SUITES}")
    speak(context, None, None)
    return context


def speak(context: ssl.SSLContext, oldest: ssl.TLSVersion | None, newest: ssl.TLSVersion | None) -> None:
    """Set the range of TLS versions. The defaults are TLS 1.2 and the newest version."""
    oldest = oldest or ssl.TLSVersion.TLSv1_2
    if oldest < ssl.TLSVersion.TLSv1_2:
        context.set_ciphers(f"@SECLEVEL=0:{_SUITES}")  # OpenSSL refuses these versions at higher levels.
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", DeprecationWarning)  # The user has asked for the deprecated versions.
        context.minimum_version = oldest
        context.maximum_version = newest or ssl.TLSVersion.MAXIMUM_SUPPORTED


def trust(context: ssl.SSLContext, authorities: bytes | None) -> None:
    """Trust the readable certificates in PEM data, or the system's authorities for None.

    Raises PemError if the data has no certificate.
    """
    if authorities is None:
        # OpenSSL also knows forms of PEM that Go does not, and takes a whole file faster than its certificates.
        with suppress(ssl.SSLError), _as_file(of_system().bundle_of_openssl) as name:
            context.load_verify_locations(name)
        for overlooked in system_authorities(known=set(context.get_ca_certs(binary_form=True))):
            context.load_verify_locations(cadata=overlooked)
        return
    is_usable = False
    for certificate in _CERTIFICATE.findall(authorities):
        try:
            context.load_verify_locations(cadata=certificate.decode("ascii", "ignore"))
            is_usable = True
        except ssl.SSLError:
            continue
    if not is_usable:
        raise PemError("authorities", "holds no usable PEM certificate")


def system_authorities(known: Collection[bytes] = ()) -> list[bytes]:
    """Return as DER the system's usable certificates that are not ``known``.

    An authority that has expired is left out, as OpenSSL would prefer it to the renewed one that a server sends.
    """
    now_s = time.time()  # OpenSSL goes by the machine's clock, whichever clock the node has.
    return [der for der in of_system().certificates if der not in known and _usable_until_s(der) > now_s]


@cache
def _usable_until_s(der: bytes) -> float:
    """Return when an authority expires: 0 if the data is damaged, and never for a server's own certificate."""
    reader = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    try:
        reader.load_verify_locations(cadata=der)
        ends = [ssl.cert_time_to_seconds(str(fields["notAfter"])) for fields in reader.get_ca_certs()]
    except ssl.SSLError, ValueError:
        return 0
    return min(ends, default=inf)


def certificates_in(data: bytes) -> frozenset[bytes]:
    """Return the certificates in PEM data, each without white space so that they can be compared."""
    return frozenset(b"".join(certificate.split()) for certificate in _CERTIFICATE.findall(data))


def show(context: ssl.SSLContext, certificate: bytes, key: bytes) -> None:
    """Present a certificate, which may be followed by its chain, to the other side. Raises PemError."""
    if not _CERTIFICATE.search(certificate):
        raise PemError("certificate", "holds no PEM certificate")
    if _KEY not in key:
        raise PemError("key", "holds no PEM key")

    def no_password() -> str:
        raise PemError("key", "the key is encrypted, and there is nobody to ask for its password")

    with _as_file(certificate) as certificate_name, _as_file(key) as key_name:
        try:
            context.load_cert_chain(certificate_name, key_name, no_password)
        except ssl.SSLError as error:
            if error.reason == "KEY_VALUES_MISMATCH":
                raise PemError("key", "the key is not that of the certificate") from None
            why = (error.reason or "damaged").replace("_", " ").lower()
            raise PemError("certificate", f"the certificate or its key cannot be used: {why}") from None


def person_in(connection: ssl.SSLObject) -> str | None:
    """Return the common name in the peer's verified certificate, or else its first alternative name."""
    certificate: Mapping[str, Any] = connection.getpeercert() or {}
    names = [value for part in certificate.get("subject", ()) for key, value in part if key == "commonName"]
    names += [name for _, name in certificate.get("subjectAltName", ())]
    return str(names[0]) if names else None


def subject_names(connection: ssl.SSLObject) -> frozenset[str]:
    """Return the alternative names in the peer's certificate, if one was requested."""
    certificate: Mapping[str, Any] = connection.getpeercert() or {}
    names = set()
    for kind, name in certificate.get("subjectAltName", ()):
        names.add(str(ipaddress.ip_address(name)) if kind == "IP Address" else str(name))
    return frozenset(names)


@contextmanager
def _as_file(data: bytes) -> Iterator[str]:
    """Yield a path from which OpenSSL, which reads only files, can read ``data``. It is in memory where possible."""
    if hasattr(os, "memfd_create") and Path("/proc/self/fd").exists():
        with os.fdopen(os.memfd_create("pem"), "wb") as memory:
            memory.write(data)
            memory.flush()
            yield f"/proc/self/fd/{memory.fileno()}"
    else:
        with tempfile.NamedTemporaryFile() as file:
            file.write(data)
            file.flush()
            yield file.name
