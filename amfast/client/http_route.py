"""Ways to servers: at once, through a proxy, or to a proxy that passes on what it is asked."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from typing import NamedTuple

from amfast.client.connection import Connection
from amfast.client.errors import HttpError, why
from amfast.client.sockets import dial
from amfast.client.tls import Contexts
from amfast.client.tunnels import SOCKS, Tunnel
from amfast.client.urls import Target
from amfast.config.http import HttpConfig, SecretLists
from amfast.config.tls import TlsConfig


class HttpRoute(NamedTuple):
    """What connections have in common that can serve one another's requests."""

    host: str
    """The server's; empty where the proxy passes on requests to all of them."""
    port: int
    is_tls: bool
    """Whether TLS is spoken with the server."""
    tls: TlsConfig | None
    """None without TLS on any part of the route."""
    proxy: Target | None
    connect_headers: SecretLists
    """To the proxy, before it makes a connection."""


def route_to(target: Target, proxy: Target | None, config: HttpConfig) -> HttpRoute:
    """How to get there."""
    is_tls = target.scheme == "https"
    tls = config.tls_config if is_tls or (proxy is not None and proxy.scheme == "https") else None
    if proxy is None:
        return HttpRoute(target.host, target.port, is_tls, tls, None, ())
    if not is_tls and proxy.scheme not in SOCKS:
        return HttpRoute("", 0, False, tls, proxy, ())
    return HttpRoute(target.host, target.port, is_tls, tls, proxy, config.proxy_connect_header)


async def connect(connection: Connection, route: HttpRoute, contexts: Contexts) -> None:
    """Go there. Raises HttpError."""
    context = None if route.tls is None else contexts.get(route.tls)
    name = (route.tls and route.tls.server_name) or route.host
    proxy = route.proxy
    if proxy is None:
        with _explained("cannot connect"):
            await dial(connection, route.host, route.port, context, name)
        return
    tunnel = Tunnel() if route.host else None
    with _explained("cannot connect to the proxy"):
        to_proxy = context if proxy.scheme == "https" else None
        await dial(tunnel or connection, proxy.host, proxy.port, to_proxy, proxy.host)
    if tunnel is None:
        return
    try:
        await tunnel.ask(proxy, route.connect_headers, route.host, route.port)
        with _explained("cannot connect"):
            await tunnel.become(connection, context if route.is_tls else None, name)
    except BaseException:
        tunnel.close()
        raise


@contextlib.contextmanager
def _explained(what: str) -> Iterator[None]:
    """What goes wrong with dialling becomes an HttpError."""
    try:
        yield
    except OSError as error:
        raise HttpError(f"{what}: {why(error)}") from None
    except ValueError:  # a name that is none, of the host or for TLS
        raise HttpError("the host name is malformed", retry=False) from None
