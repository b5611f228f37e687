"""Keeps idle connections for the next request."""

import asyncio
import weakref
from typing import Final

from amfast.client.connection import ClientConnection
from amfast.client.http_route import HttpRoute

KEPT_S: Final = 300.0
"""An idle connection is closed after this time, as in Alertmanager."""
AGE_MAX_S: Final = 600.0
"""An older connection gets no more requests, so that a busy receiver is followed to a new address in DNS."""
IDLE_MAX: Final = 256
"""Idle connections need a limit, because a URL with a template can name another host for every alert."""


class IdleConnections:
    """The idle connections of one route, with the most recently used one at the end."""

    __slots__ = ("__weakref__", "connections", "route")

    def __init__(self, route: HttpRoute) -> None:
        self.route = route
        self.connections: list[ClientConnection] = []


class ConnectionPool:
    """Keeps connections until they are needed or expire. The most recently used one is reused first."""

    def __init__(self) -> None:
        self._by_route = weakref.WeakValueDictionary[HttpRoute, IdleConnections]()
        self._all_idle: dict[ClientConnection, IdleConnections] = {}
        """All idle connections, with the oldest first."""
        self._timer: asyncio.TimerHandle | None = None

    def of_route(self, route: HttpRoute) -> IdleConnections:
        """Return the idle connections of a route. A caller that holds on to them need not hash the route again."""
        idle = self._by_route.get(route)
        if idle is None:
            idle = self._by_route[route] = IdleConnections(route)
        return idle

    def put(self, idle: IdleConnections, connection: ClientConnection) -> None:
        """Keep a connection that has finished its request."""
        connection.idle_since_s = connection.loop.time()
        self._all_idle[connection] = idle
        idle.connections.append(connection)
        if len(self._all_idle) > IDLE_MAX:
            self._close(next(iter(self._all_idle)))
        if self._timer is None:
            self._timer = connection.loop.call_later(KEPT_S, self._close_expired)

    def take(self, idle: IdleConnections, within_s: float, edition: object) -> ClientConnection | None:
        """Remove and return an open connection that was used in the last ``within_s`` seconds, if there is one.

        Connections that are too old, or of another ``edition``, are closed on the way.
        """
        while idle.connections:
            connection = idle.connections[-1]
            now_s = connection.loop.time()
            if (
                connection.is_closed
                or connection.edition != edition
                or connection.opened_s < now_s - AGE_MAX_S
            ):
                self._close(connection)
            elif connection.idle_since_s < now_s - within_s:
                return None
            else:
                del self._all_idle[idle.connections.pop()]
                return connection
        return None

    def drop(self, idle: IdleConnections) -> None:
        """Close the idle connections of one route."""
        for connection in list(idle.connections):
            self._close(connection)

    def close(self) -> None:
        """Close all idle connections."""
        for connection in list(self._all_idle):
            self._close(connection)
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None

    def _close_expired(self) -> None:
        """Close the connections that have expired, and set the timer for the next one."""
        self._timer = None
        while self._all_idle:
            oldest = next(iter(self._all_idle))
            expires_s = oldest.idle_since_s + KEPT_S
            if not oldest.is_closed and expires_s > oldest.loop.time():
                self._timer = oldest.loop.call_at(expires_s, self._close_expired)
                return
            self._close(oldest)

    def _close(self, connection: ClientConnection) -> None:
        self._all_idle.pop(connection).connections.remove(connection)
        connection.close()
