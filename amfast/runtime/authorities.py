"""Finds the authorities that the system trusts, in the places where Go programs look.

OpenSSL finds a certificate in a folder only under the hash of its subject. Go reads every file, so people just mount
their company's authority there.
"""

from __future__ import annotations

import binascii
import os
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

from amfast.model.lazy_regex import lazy_regex

BUNDLES: Final = (
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/pki/tls/cacert.pem",
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
    "/etc/ssl/cert.pem",
)
"""The first of these that can be read counts, unless ``SSL_CERT_FILE`` names another."""
FOLDERS: Final = ("/etc/ssl/certs", "/etc/pki/tls/certs")
"""All of these count, unless ``SSL_CERT_DIR`` names others."""

_BASE64: Final = lazy_regex(rb"\n-----BEGIN CERTIFICATE-----([^-]*)\n-----END CERTIFICATE-----")
"""Both marks must begin a line, so that a certificate which is commented out is not trusted."""


def certificates_of_system() -> list[bytes]:
    """Return each certificate once, as DER that may be damaged. What cannot be read is passed over."""
    certificates: dict[bytes, None] = {}
    for text in dict.fromkeys(text for content in _contents() for text in _BASE64.findall(b"\n" + content)):
        with suppress(binascii.Error):
            certificates[binascii.a2b_base64(text)] = None
    return list(certificates)


def _contents() -> Iterator[bytes]:
    named_bundle, named_folders = os.environ.get("SSL_CERT_FILE"), os.environ.get("SSL_CERT_DIR")
    for bundle in [named_bundle] if named_bundle else BUNDLES:
        with suppress(OSError):
            yield Path(bundle).read_bytes()
            break
    for folder in named_folders.split(":") if named_folders else FOLDERS:
        with suppress(OSError):
            yield from _contents_of(folder)


def _contents_of(folder: str) -> Iterator[bytes]:
    """Read each regular file once, however many links lead to it. A pipe would never end."""
    seen = set()
    for entry in sorted(os.scandir(folder), key=lambda entry: entry.name):
        with suppress(OSError):
            identity = entry.stat().st_dev, entry.stat().st_ino
            if entry.is_file() and identity not in seen:
                seen.add(identity)
                yield Path(entry).read_bytes()
