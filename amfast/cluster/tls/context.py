"""The TLS contexts for accepted and dialled connections. Certificates are loaded again when their files change."""

import logging
import ssl

from amfast.config.cluster_tls import ClientTls, ClusterTls
from amfast.config.contexts import RenewedContext, Texts, configure, server_source
from amfast.model.errors import AmfastError
from amfast.runtime.tls import client_context


class GossipTlsContexts:
    """The contexts for both directions. Their files are checked for changes before every handshake."""

    def __init__(self, tls: ClusterTls, log: logging.Logger, *, checks_name: bool = True) -> None:
        """Raises AmfastError when a file cannot be used. Without ``checks_name``, the dialler must check the name."""
        self._server = _ContextSource(server_source(tls.server), log)
        self._client = _ContextSource(client_source(tls.client, checks_name=checks_name), log)

    def server(self) -> ssl.SSLContext:
        """Return the context for the next accepted connection."""
        return self._server.context()

    def client(self) -> ssl.SSLContext:
        """Return the context for the next dialled connection."""
        return self._client.context()

    def fault(self) -> str:
        """Look at the files, and return why they cannot be used; an empty text if they can."""
        self.server()
        self.client()
        return self._server.last_error or self._client.last_error


class _ContextSource:
    """The context for one direction, and the errors in its files."""

    def __init__(self, renewed: RenewedContext, log: logging.Logger) -> None:
        self._renewed = renewed
        self._log = log
        self.last_error = ""

    def context(self) -> ssl.SSLContext:
        """Return the context for the current files, or the last valid context if they are invalid."""
        last = self._renewed.last
        try:
            context = self._renewed.get()
        except AmfastError as error:
            if str(error) != self.last_error:
                self.last_error = str(error)
                attrs = {"err": self.last_error}
                self._log.warning(
                    "cannot use the renewed files, keeping the old ones", extra={"attrs": attrs}
                )
            return last
        self.last_error = ""
        if context is not last:
            self._log.info("took the renewed files of the gossip TLS configuration")
        return context


def client_source(client: ClientTls, *, checks_name: bool) -> RenewedContext:
    authorities = (client.authorities,) if client.authorities else ()
    pems = (*(client.pair or ()), *authorities)
    return RenewedContext(pems, lambda texts: _client_context(client, texts, checks_name=checks_name))


def _client_context(client: ClientTls, texts: Texts, *, checks_name: bool) -> ssl.SSLContext:
    context = client_context()
    context.hostname_checks_common_name = False
    context.check_hostname = checks_name
    if client.insecure_skip_verify:
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
    configure(context, (client.min_version, client.max_version), client.pair, client.authorities, texts)
    return context
