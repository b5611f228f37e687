"""Finds the authorities that the system trusts, in the places where Go programs look.

OpenSSL finds a certificate in a folder only under the hash of its subject. Go reads every file, so people just mount
their company's authority there.
"""

import binascii
import os
import re
import ssl
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from typing import Final, NamedTuple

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

_BASE64: Final = re.compile(rb"\n-----BEGIN CERTIFICATE-----([^-]*)\n-----END CERTIFICATE-----")
"""Both marks must begin a line, so that a certificate which is commented out is not trusted."""


class SystemAuthorities(NamedTuple):
    """What the system trusts."""

    bundle_of_openssl: bytes
    """The PEM data in the file that OpenSSL trusts by itself."""
    certificates: tuple[bytes, ...]
    """Each certificate of all files once, as DER that may be damaged."""


def of_system() -> SystemAuthorities:
    """Return the system's authorities, which are read once, as Go does. What cannot be read is passed over."""
    return _read(os.environ.get("SSL_CERT_FILE"), os.environ.get("SSL_CERT_DIR"))


@lru_cache(1)
def _read(named_bundle: str | None, named_folders: str | None) -> SystemAuthorities:
    of_openssl = ssl.get_default_verify_paths()
    bundle_of_openssl = _first_content([named_bundle or of_openssl.openssl_cafile])
    contents = [bundle_of_openssl] if named_bundle else [bundle_of_openssl, _first_content(BUNDLES)]
    folders = named_folders.split(":") if named_folders else (*FOLDERS, of_openssl.openssl_capath)
    for folder in dict.fromkeys(os.path.realpath(folder) for folder in folders if folder):
        with suppress(OSError):
            contents += _contents_of(folder)
    certificates: dict[bytes, None] = {}
    for text in dict.fromkeys(text for content in contents for text in _BASE64.findall(b"\n" + content)):
        with suppress(binascii.Error):
            certificates[binascii.a2b_base64(text)] = None
    return SystemAuthorities(bundle_of_openssl, tuple(certificates))


def _first_content(bundles: Iterable[str]) -> bytes:
    for bundle in bundles:
        with suppress(OSError):
            return Path(bundle).read_bytes()
    return b""


def _contents_of(folder: str) -> Iterator[bytes]:
    """Read each regular file once, however many links lead to it. A pipe would never end."""
    seen = set()
    for entry in sorted(os.scandir(folder), key=lambda entry: entry.name):
        with suppress(OSError):
            identity = entry.stat().st_dev, entry.stat().st_ino
            if entry.is_file() and identity not in seen:
                seen.add(identity)
                yield Path(entry).read_bytes()
