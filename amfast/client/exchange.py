"""Sends one request and waits for its answer, on a kept connection or on a new one."""

import asyncio
from collections.abc import Callable, Mapping
from functools import partial
from typing import Final, NamedTuple

from amfast.client import heads
from amfast.client.answers import Answer
from amfast.client.body import Body
from amfast.client.connection import MISDIRECTED, ClientConnection
from amfast.client.connection_pool import KEPT_S, ConnectionPool, IdleConnections
from amfast.client.dial_metrics import DialMetrics
from amfast.client.errors import HttpError
from amfast.client.http_route import connect, route_to
from amfast.client.proxies import proxy_for
from amfast.client.tls import ClientTlsContexts, stamp_of
from amfast.client.urls import in_parts, proxy_of, target_of
from amfast.config.http import HttpConfig
from amfast.config.tls import TlsConfig

JUST_NOW_S: Final = 1.0
"""A connection that carried an answer this recently is assumed to be alive."""
_READ_ON_MAX: Final = 1000
"""With more open connections no slow body is read on, as in a storm those that never end would use up all files."""
_NOT_SEEN: Final = (408, MISDIRECTED)
"""With these statuses a server rejects a kept connection, without having acted on the request (RFC 9110)."""

WHILE_DIALLING: Final = "No connection was made."
"""This note is on the cancellation of a request that has not left the node."""


class PreparedRequest(NamedTuple):
    """All of a request except its body, in a form that can be sent many times."""

    idle: IdleConnections
    head: bytes
    secrets: frozenset[str]
    """The credentials in the head, which must be masked if the answer repeats them."""


class Exchange:
    """Makes requests over HTTP/1.1, directly or through proxies. It keeps no cookies and does not decompress.

    The number of connections has no limit, so that a receiver that hangs delays no other.
    """

    def __init__(self, environment: Mapping[str, str], dials: DialMetrics) -> None:
        self._environment = environment
        self._dials = dials
        self._contexts = ClientTlsContexts()
        self._pool = ConnectionPool()
        self._open: set[ClientConnection] = set()
        self._loads = 0

    def close(self) -> None:
        """Abort all connections. A later request opens a new one."""
        self._pool.close()
        for connection in list(self._open):
            connection.close()

    def renew(self) -> None:
        """Send no further request on the connections that exist. Requests that are under way go on."""
        self._loads += 1

    def check(self, config: TlsConfig) -> None:
        """Raise HttpError if the TLS settings cannot be used."""
        if config != TlsConfig():
            self._contexts.check(config)

    def prepare(
        self,
        method: str,
        url: str,
        headers: list[tuple[str, str]],
        config: HttpConfig,
        secrets: frozenset[str],
    ) -> PreparedRequest:
        """Find the route of a request and write its head. Raises HttpError."""
        try:
            base_url, query = in_parts(url)
            target = target_of(base_url)
            proxy_url = proxy_for(config, base_url, self._environment)
            proxy = None if proxy_url is None else proxy_of(proxy_url)
        except ValueError:
            raise HttpError("the URL is malformed", retry=False) from None
        route = route_to(target, proxy, config)
        forwarding_proxy = None if route.host else proxy
        head = heads.request(method, target, query, headers, forwarding_proxy)
        proxy_login = proxy.login if proxy else None
        for login in (target.login, proxy_login):
            if login:
                secrets |= {login[1], heads.basic(*login).partition(" ")[2]}
        return PreparedRequest(self._pool.of_route(route), head, secrets)

    async def send(self, request: PreparedRequest, body: Body | None, *, once: bool) -> Answer:
        """Send a request and return its answer. Raises HttpError.

        If a kept connection turns out to be dead, the request is repeated on a new one. ``once`` forbids that where
        the request may have arrived.
        """
        idle, head, secrets = request
        tls = idle.route.tls
        tls_stamp = None if tls is None else stamp_of(tls)
        edition = (self._loads, tls_stamp)
        reused = self._pool.take(idle, JUST_NOW_S if once else KEPT_S, edition)
        if reused is not None:
            try:
                answer = await reused.send(head, body, secrets)
                if answer.status not in _NOT_SEEN:
                    return answer
            except HttpError:
                if once or reused.bytes_received:
                    raise
            except asyncio.CancelledError:
                if reused.close_if_abandoned() and not reused.bytes_received:
                    # A firewall that has forgotten one connection may have forgotten all.
                    self._pool.drop(idle)
                raise
        fresh = await self._dial(idle)
        fresh.edition = edition
        try:
            return await fresh.send(head, body, secrets)
        except asyncio.CancelledError:
            fresh.close_if_abandoned()
            raise

    async def _dial(self, idle: IdleConnections) -> ClientConnection:
        connection = ClientConnection(partial(self._pool.put, idle))
        self._dials.begin()
        try:
            await connect(connection, idle.route, self._contexts)
        except BaseException as error:
            if isinstance(error, asyncio.CancelledError):
                error.add_note(WHILE_DIALLING)
            connection.close()
            self._dials.fail(error)
            raise
        connection.on_lost = partial(self._forget, self._dials.succeed())
        connection.may_read_on = self._has_few_connections
        if not connection.is_closed:
            self._open.add(connection)
        return connection

    def _has_few_connections(self) -> bool:
        return len(self._open) <= _READ_ON_MAX

    def _forget(self, count_closed: Callable[[], None], connection: ClientConnection) -> None:
        self._open.discard(connection)
        count_closed()
