"""Builds the TLS contexts for connections to receivers from ``tls_config``."""

from __future__ import annotations

import os
import ssl
from pathlib import Path
from typing import Final

from amfast.client.errors import HttpError
from amfast.config.files import shown_name
from amfast.config.kinds import Secret
from amfast.config.tls import TlsConfig
from amfast.runtime import tls

_VERSIONS: Final = {"TLS10": "TLSv1", "TLS11": "TLSv1_1", "TLS12": "TLSv1_2", "TLS13": "TLSv1_3"}
"""This maps the configuration's names of versions to those of ``ssl``."""

Stamp = tuple[tuple[int, ...] | None, ...]
"""The inode, the times and the size of each file. A copy may keep the modification time, but not the time of change."""


class ClientTlsContexts:
    """Caches one context for each ``tls_config``, and rebuilds it when one of its files changes."""

    def __init__(self) -> None:
        self._cache: dict[TlsConfig, tuple[Stamp, ssl.SSLContext]] = {}

    def get(self, config: TlsConfig) -> ssl.SSLContext:
        """Return the context for a configuration. Raises HttpError if a file cannot be read or used."""
        stamp = stamp_of(config)
        cached = self._cache.get(config)
        if cached is None or cached[0] != stamp:
            cached = stamp, make_context(config)
            self._cache[config] = cached
        return cached[1]


def stamp_of(config: TlsConfig) -> Stamp:
    """Return a value that changes whenever one of the configuration's files does."""
    if not (config.ca_file or config.cert_file or config.key_file):
        return ()
    return tuple([_stamp(name) for name in (config.ca_file, config.cert_file, config.key_file) if name])


def _stamp(name: str) -> tuple[int, ...] | None:
    try:
        stat = os.stat(name)  # noqa: PTH116 - pathlib is too slow for every request
    except OSError:
        return None
    return stat.st_ino, stat.st_mtime_ns, stat.st_ctime_ns, stat.st_size


def _problem(config: TlsConfig) -> str | None:
    """Return why a configuration cannot work whatever its files contain, or None."""
    for name in ("ca_ref", "cert_ref", "key_ref"):
        if getattr(config, name):
            return f"{name} names something in a secret manager, and there is none"
    if config.max_version and config.max_version < config.min_version:
        return "max_version is below min_version"
    return None


def make_context(config: TlsConfig) -> ssl.SSLContext:
    """Build the context for a configuration. Raises HttpError."""
    if problem := _problem(config):
        raise HttpError(f"tls_config: {problem}")
    context = tls.client_context()
    tls.speak(context, _version(config.min_version), _version(config.max_version))
    if config.insecure_skip_verify:
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
    names = {
        "authorities": config.ca_file or "ca",
        "certificate": config.cert_file or "cert",
        "key": config.key_file or "key",
    }
    try:
        tls.trust(context, _pem(config.ca, config.ca_file))
        if config.cert or config.cert_file:
            certificate = _pem(config.cert, config.cert_file)
            key = _pem(config.key, config.key_file)
            tls.show(context, certificate or b"", key or b"")
    except tls.PemError as error:
        raise HttpError(f"tls_config: {names[error.part]}: {error}") from None
    return context


def _version(name: str) -> ssl.TLSVersion | None:
    return ssl.TLSVersion[_VERSIONS[name]] if name in _VERSIONS else None


def _pem(text: str | Secret | None, file: str) -> bytes | None:
    """Return PEM from the file, or else from the text, or None if there is neither. Raises HttpError."""
    if not file:
        text = text.reveal() if isinstance(text, Secret) else text
        return text.encode() if text else None
    try:
        return Path(file).read_bytes()
    except OSError as error:
        raise HttpError(
            f"tls_config: cannot read {shown_name(file)}: {error.strerror or type(error).__name__}"
        ) from None
