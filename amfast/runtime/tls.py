"""The one place that makes TLS contexts, for both sides, so that a certificate is good everywhere or nowhere.

What counts is what Go's ``crypto/tls`` takes. Whoever is listed is trusted, also an authority below another one or a
server itself; certificates need none of the extensions that Python 3.13 has come to insist on; and keys and suites may
be as old as there.
"""

from __future__ import annotations

import ipaddress
import os
import re
import ssl
import tempfile
import warnings
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Final, Literal

from amfast.model.errors import AmfastError

Part = Literal["authorities", "certificate", "key"]

_SUITES: Final = "ECDH+AESGCM:ECDH+CHACHA20:ECDH+AES:DHE+AES:!aNULL:!eNULL:!aDSS:!AESCCM"
"""Up to TLS 1.2; those of TLS 1.3 are always on."""
_CERTIFICATE: Final = re.compile(rb"-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----", re.DOTALL)
_KEY: Final = b"PRIVATE KEY-----"


class PemError(AmfastError):
    """PEM text that is of no use: ``part`` is which, and the text says why, so that a place can stand before it."""

    def __init__(self, part: Part, why: str) -> None:
        super().__init__(why)
        self.part = part


def client_context() -> ssl.SSLContext:
    """For connections that we begin. It trusts nobody yet, see :func:`trust`."""
    return _context(ssl.PROTOCOL_TLS_CLIENT)


def server_context() -> ssl.SSLContext:
    """For connections that we accept. It shows no certificate yet, see :func:`show`, and asks for none."""
    return _context(ssl.PROTOCOL_TLS_SERVER)


def _context(protocol: int) -> ssl.SSLContext:
    context = ssl.SSLContext(protocol)
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.options |= ssl.OP_NO_RENEGOTIATION
    context.set_ciphers(f"@SECLEVEL=1:{_SUITES}")
    speak(context, None, None)
    return context


def speak(context: ssl.SSLContext, oldest: ssl.TLSVersion | None, newest: ssl.TLSVersion | None) -> None:
    """Set the versions of TLS; None is for TLS 1.2 and for the newest there is."""
    oldest = oldest or ssl.TLSVersion.TLSv1_2
    if oldest < ssl.TLSVersion.TLSv1_2:
        context.set_ciphers(f"@SECLEVEL=0:{_SUITES}")  # or OpenSSL does not speak them
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", DeprecationWarning)  # of the old versions, which were asked for
        context.minimum_version = oldest
        context.maximum_version = newest or ssl.TLSVersion.MAXIMUM_SUPPORTED


def trust(context: ssl.SSLContext, authorities: bytes | None) -> None:
    """Trust the certificates in a PEM text, passing over those that cannot be read; None is for the system's.

    Raises PemError when there is none.
    """
    if authorities is None:
        is_client = context.protocol is ssl.PROTOCOL_TLS_CLIENT
        context.load_default_certs(ssl.Purpose.SERVER_AUTH if is_client else ssl.Purpose.CLIENT_AUTH)
        return
    is_usable = False
    for found in _CERTIFICATE.findall(authorities):
        try:
            context.load_verify_locations(cadata=found.decode("ascii", "ignore"))
            is_usable = True
        except ssl.SSLError:
            continue
    if not is_usable:
        raise PemError("authorities", "holds no usable PEM certificate")


def show(context: ssl.SSLContext, certificate: bytes, key: bytes) -> None:
    """Say with a certificate who we are; behind it may stand those that lead to an authority. Raises PemError."""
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


def subject_names(connection: ssl.SSLObject) -> frozenset[str]:
    """The alternative names in the certificate of the other side, if it was asked for one."""
    certificate: Mapping[str, Any] = connection.getpeercert() or {}
    found = set()
    for kind, name in certificate.get("subjectAltName", ()):
        found.add(str(ipaddress.ip_address(name)) if kind == "IP Address" else str(name))
    return frozenset(found)


@contextmanager
def _as_file(data: bytes) -> Iterator[str]:
    """A name under which OpenSSL can read ``data``, which it takes from files only; in memory where possible."""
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
