"""Makes TLS contexts from ``tls_server_config``, and makes them again when a certificate changes on disk."""

import ssl
from collections.abc import Callable, Mapping
from typing import Final

from amfast.config import openssl
from amfast.config.server_tls import ANY, ASKED, IF_GIVEN, Pair, Pem, ServerTls
from amfast.model.errors import AmfastError
from amfast.runtime.tls import PemError, server_context, show, speak, trust

type Texts = Mapping[Pem, bytes]
"""The contents of certificates and keys."""

VERSIONS: Final = {
    "TLS10": ssl.TLSVersion.TLSv1,
    "TLS11": ssl.TLSVersion.TLSv1_1,
    "TLS12": ssl.TLSVersion.TLSv1_2,
    "TLS13": ssl.TLSVersion.TLSv1_3,
}


class RenewedContext:
    """A context that is made again when one of its files changes."""

    def __init__(self, pems: tuple[Pem, ...], build: Callable[[Texts], ssl.SSLContext]) -> None:
        """Make the first context. Raises AmfastError if a file cannot be used."""
        self._pems = pems
        self._build = build
        self.texts = self._read()
        """The contents of the files from which :attr:`last` was made."""
        self.last = build(self.texts)
        """The last valid context."""

    def get(self) -> ssl.SSLContext:
        """The context for the present files: the same object for as long as they do not change.

        Raises AmfastError if they are invalid. Certificate and key are two files, so during a renewal they may not fit
        for a moment. :attr:`last` still works then.
        """
        texts = self._read()
        if texts != self.texts:
            self.last = self._build(texts)
            self.texts = texts
        return self.last

    def _read(self) -> Texts:
        return {pem: pem.read() for pem in self._pems}


def server_source(server: ServerTls) -> RenewedContext:
    """The context for accepted connections. Raises AmfastError if a file cannot be used."""
    pems = list(server.pair or ())
    if server.authorities:
        pems.append(server.authorities)
    return RenewedContext(tuple(pems), lambda texts: _server_context(server, texts))


def _server_context(server: ServerTls, texts: Texts) -> ssl.SSLContext:
    context = server_context()
    context.num_tickets = 0  # no session resumption, because certificates may have changed
    context.options |= ssl.OP_NO_TICKET
    if not server.prefer_server_cipher_suites:
        context.options &= ~ssl.OP_CIPHER_SERVER_PREFERENCE
    client_auth = server.client_auth
    if client_auth == ASKED:  # a client without a certificate is accepted too, unless names are required
        client_auth = ANY if server.client_allowed_sans is not None else ""
    if client_auth:
        context.verify_mode = ssl.CERT_OPTIONAL if client_auth == IF_GIVEN else ssl.CERT_REQUIRED
    configure(context, (server.min_version, server.max_version), server.pair, server.authorities, texts)
    if suites := ":".join(filter(None, server.cipher_suites)):
        context.set_ciphers(suites)
    if server.only_tls13_suites:
        context.minimum_version = ssl.TLSVersion.TLSv1_3
    if not _set_curves(context, server.curve_preferences):
        openssl.set_curves(context, server.curve_preferences)
    if client_auth == ANY:
        openssl.take_any_certificate(context)
    return context


def _set_curves(context: ssl.SSLContext, names: tuple[str, ...]) -> bool:
    """Set the curves if ``ssl`` can, and return whether it could.

    It sets one curve at most, and in Debian 12 it does not know X25519.
    """
    if len(names) == 1:
        try:
            context.set_ecdh_curve(names[0])
        except ssl.SSLError:
            return False
    return len(names) <= 1


def configure(
    context: ssl.SSLContext,
    versions: tuple[str, str],
    pair: Pair | None,
    authorities: Pem | None,
    texts: Texts,
) -> None:
    """Set what servers and clients have in common: versions, own certificate and authorities. Raises AmfastError."""
    oldest, newest = versions
    speak(context, VERSIONS.get(oldest), VERSIONS.get(newest))
    if pair:
        cert, key = pair
        try:
            show(context, texts[cert], texts[key])
        except PemError as error:
            faulty = key if error.part == "key" else cert
            raise AmfastError(f"{faulty.where}: {error}") from None
    if authorities:
        try:
            trust(context, texts[authorities])
        except PemError as error:
            raise AmfastError(f"{authorities.where}: {error}") from None
    elif context.verify_mode != ssl.CERT_NONE:
        trust(context, None)
