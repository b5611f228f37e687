"""Connects to a server directly, through a proxy's tunnel, or to a proxy that forwards requests."""

import contextlib
from collections.abc import Iterator
from typing import NamedTuple

from amfast.client.connection import ClientConnection
from amfast.client.errors import HttpError, suspect_of, why
from amfast.client.sockets import dial
from amfast.client.tls import ClientTlsContexts
from amfast.client.tunnels import SOCKS, Tunnel
from amfast.client.urls import UrlTarget
from amfast.config.http import HttpConfig, SecretLists
from amfast.config.tls import TlsConfig


class HttpRoute(NamedTuple):
    """The settings of a connection. Requests with equal routes can share connections."""

    host: str
    """The host of the server. It is empty for a proxy that forwards requests to any server."""
    port: int
    is_tls: bool
    """Whether the server itself is reached over TLS."""
    tls: TlsConfig | None
    """The TLS settings are None if neither the server nor the proxy uses TLS."""
    proxy: UrlTarget | None
    connect_headers: SecretLists
    """The headers of the CONNECT request to the proxy."""


def route_to(target: UrlTarget, proxy: UrlTarget | None, config: HttpConfig) -> HttpRoute:
    """Return the route for requests to a target."""
    is_tls = target.scheme == "https"
    is_proxy_tls = proxy is not None and proxy.scheme == "https"
    uses_tls = is_tls or is_proxy_tls
    tls = config.tls_config if uses_tls else None
    if proxy is None:
        return HttpRoute(target.host, target.port, is_tls, tls, None, ())
    if not is_tls and proxy.scheme not in SOCKS:
        return HttpRoute("", 0, False, tls, proxy, ())
    return HttpRoute(target.host, target.port, is_tls, tls, proxy, config.proxy_connect_header)


async def connect(connection: ClientConnection, route: HttpRoute, contexts: ClientTlsContexts) -> None:
    """Open a connection along a route. Raises HttpError."""
    context = None if route.tls is None else await contexts.for_dialling(route.tls)
    name = route.host
    if route.tls and route.tls.server_name:
        name = route.tls.server_name
    proxy = route.proxy
    if proxy is None:
        with _as_http_error():
            await dial(connection, route.host, route.port, context, name)
        return
    tunnel = Tunnel() if route.host else None
    with _as_http_error(is_proxy=True):
        to_proxy = context if proxy.scheme == "https" else None
        await dial(tunnel or connection, proxy.host, proxy.port, to_proxy, proxy.host)
    if tunnel is None:
        return
    try:
        await tunnel.open(proxy, route.connect_headers, route.host, route.port)
        with _as_http_error():
            await tunnel.hand_over(connection, context if route.is_tls else None, name)
    except BaseException:
        tunnel.close()
        raise


@contextlib.contextmanager
def _as_http_error(*, is_proxy: bool = False) -> Iterator[None]:
    """Turn the errors of dialling into an HttpError."""
    try:
        yield
    except OSError as error:
        if is_proxy:
            raise HttpError(f"cannot connect to the proxy: {why(error)}", suspect="proxy") from None
        raise HttpError(f"cannot connect: {why(error)}", suspect=suspect_of(error)) from None
    except ValueError:  # The host name or the TLS server name is invalid.
        raise HttpError("the host name is malformed", retry=False) from None
