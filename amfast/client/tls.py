"""Builds the TLS contexts for connections to receivers from ``tls_config``."""

import asyncio
import ssl
import weakref
from threading import Lock
from typing import Final, NamedTuple

from amfast.client.errors import HttpError
from amfast.config.files import shown_name
from amfast.config.kinds import Secret
from amfast.config.tls import TlsConfig
from amfast.runtime import tls
from amfast.runtime.disk_threads import IN_THREAD
from amfast.runtime.named_files import NAMED_FILES
from amfast.runtime.tasks import outcome_of

_VERSIONS: Final = {"TLS10": "TLSv1", "TLS11": "TLSv1_1", "TLS12": "TLSv1_2", "TLS13": "TLSv1_3"}
"""This maps the configuration's names of versions to those of ``ssl``."""


class _Ingredients(NamedTuple):
    """All that a context depends on. The name of the server is given to each connection."""

    min_version: str = ""
    max_version: str = ""
    skips_verification: bool = False
    authorities: bytes | None = None
    certificate: bytes | None = None
    key: bytes | None = None


class _Context:
    """A context that gets the system's authorities at its first use, as they take 0.1 s and most of a mebibyte."""

    def __init__(self, ingredients: _Ingredients, config: TlsConfig) -> None:
        """Raises HttpError, which names the files of ``config``."""
        self._context = _without_system(ingredients, config)
        self._lacks_system = ingredients.authorities is None and not ingredients.skips_verification
        self._lock = Lock()
        self._completing: asyncio.Future[ssl.SSLContext] | None = None

    def complete(self) -> ssl.SSLContext:
        with self._lock:
            if self._lacks_system:
                tls.trust(self._context, None)
                self._lacks_system = False
        return self._context

    async def completed(self) -> ssl.SSLContext:
        if not self._lacks_system:
            return self._context
        if self._completing is None or self._completing.done():
            self._completing = asyncio.ensure_future(IN_THREAD(self.complete))
        return await outcome_of(self._completing)


class ClientTlsContexts:
    """Keeps a context for each ``tls_config``, for as long as that exists and its files do not change.

    Configurations with the same certificates and versions share one.
    """

    def __init__(self) -> None:
        self._shared = weakref.WeakValueDictionary[_Ingredients, _Context]()
        self._by_id_of_config: dict[int, _Context] = {}
        self._plain: _Context | None = None
        """Most receivers use the context without settings, so it outlasts reloads."""

    def check(self, config: TlsConfig) -> None:
        """Raise HttpError if a file of a configuration cannot be read or used."""
        self._context(config)

    def get(self, config: TlsConfig) -> ssl.SSLContext:
        """Return the context for a configuration. The first call may wait for the disk. Raises HttpError."""
        return self._context(config).complete()

    async def for_dialling(self, config: TlsConfig) -> ssl.SSLContext:
        """Do what :meth:`get` does, without holding up the event loop."""
        return await self._context(config).completed()

    def _context(self, config: TlsConfig) -> _Context:
        ingredients = _ingredients(config)
        if (context := self._shared.get(ingredients)) is None:
            context = self._shared[ingredients] = _Context(ingredients, config)
            if ingredients == _Ingredients():
                self._plain = context
        if id(config) not in self._by_id_of_config:
            weakref.finalize(config, self._by_id_of_config.pop, id(config), None)
        self._by_id_of_config[id(config)] = context
        return context


def stamp_of(config: TlsConfig) -> object:
    """Return a value that changes whenever one of the configuration's files does."""
    if not (config.ca_file or config.cert_file or config.key_file):
        return ()
    return [NAMED_FILES.content(name) for name in (config.ca_file, config.cert_file, config.key_file) if name]


def make_context(config: TlsConfig) -> ssl.SSLContext:
    """Build a context that is not shared. This may wait for the disk. Raises HttpError."""
    return _Context(_ingredients(config), config).complete()


def _ingredients(config: TlsConfig) -> _Ingredients:
    """Raises HttpError."""
    for name in ("ca_ref", "cert_ref", "key_ref"):
        if getattr(config, name):
            raise HttpError(f"tls_config: {name} names something in a secret manager, and there is none")
    if config.max_version and config.max_version < config.min_version:
        raise HttpError("tls_config: max_version is below min_version")
    return _Ingredients(
        config.min_version,
        config.max_version,
        config.insecure_skip_verify,
        _pem(config.ca, config.ca_file),
        _pem(config.cert, config.cert_file),
        _pem(config.key, config.key_file),
    )


def _without_system(ingredients: _Ingredients, config: TlsConfig) -> ssl.SSLContext:
    context = tls.client_context()
    tls.speak(context, _version(ingredients.min_version), _version(ingredients.max_version))
    if ingredients.skips_verification:
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
    names = {
        "authorities": config.ca_file or "ca",
        "certificate": config.cert_file or "cert",
        "key": config.key_file or "key",
    }
    try:
        if ingredients.authorities is not None:
            tls.trust(context, ingredients.authorities)
        if ingredients.certificate is not None:
            tls.show(context, ingredients.certificate, ingredients.key or b"")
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
        return NAMED_FILES.read(file, may_wait=True)
    except OSError as error:
        raise HttpError(f"tls_config: cannot read {shown_name(file)}: {error.strerror}") from None
