"""The HTTP server, which listens, enforces the timeouts of its connections, and drains them at the end."""

import asyncio
import logging
import socket
import sys
from collections.abc import Callable, Sequence
from functools import partial
from typing import Final

from amfast.model.errors import AmfastError
from amfast.runtime.clock import Clock, Timer
from amfast.runtime.tasks import attempt
from amfast.web.message import Handler, WebRequest
from amfast.web.server.context import Screen, ServerContext
from amfast.web.server.listener import WebListener
from amfast.web.server.settings import WebSettings
from amfast.web.server.sockets import bound, name_of, port_of, why
from amfast.web.server.tls import TlsListener

CHECK_INTERVAL_S: Final = 5.0


class Server:
    """Serves one handler on any number of addresses."""

    def __init__(  # noqa: PLR0913 - all are keywords
        self,
        handler: Handler,
        *,
        clock: Clock,
        log: logging.Logger,
        settings: WebSettings | None = None,
        still_allows: Callable[[WebRequest], bool] = lambda _request: True,
        screen: Screen = lambda _request, _held_bytes: None,
        posts_alerts: Callable[[WebRequest], bool] = lambda _request: False,
        on_lost: Callable[[WebRequest, int], None] = lambda _request, _status: None,
        affordable_bytes: Callable[[], int] = lambda: sys.maxsize,
    ) -> None:
        """``settings`` are those of ``--web.config.file``, if any. Passwords are checked by the handler.

        A long response is cut when ``still_allows`` no longer holds for its request. The handler reads a long body
        itself if the request ``posts_alerts``. ``on_lost`` gets each request whose body is too large or too slow, finds
        no room or breaks off, and the status of its refusal. ``affordable_bytes`` measures the room for bodies.
        """
        self._context = ServerContext(handler, clock, log, settings)
        self._context.still_allows = still_allows
        self._context.screen = screen
        self._context.posts_alerts = posts_alerts
        self._context.affordable_bytes = affordable_bytes
        self._context.on_lost = on_lost
        self._clock = clock
        self._log = log
        self.has_tls = settings is not None and settings.has_tls
        self.addresses: list[str] = []
        """The server listens on these addresses, which are formatted for the log."""
        self._listeners: list[WebListener] = []
        self._check_timer: Timer | None = None
        self._all_closed: asyncio.Event | None = None
        self._context.connected.listen(self._check_later)

    async def listen(self, *addresses: str) -> int:
        """Listen on each ``host:port``, and return the first port bound (another than asked for when that is 0).

        Raises AmfastError for an address that is wrong, taken or not ours.
        """
        ports = [self._take(sockets) for sockets in await bound(addresses, self._log)]
        for address, port in zip(addresses, ports, strict=True):
            self.addresses.append(f"{address.rpartition(':')[0] or '[::]'}:{port}")
        return ports[0] if ports else 0

    def listen_on(self, sockets: Sequence[socket.socket]) -> int:
        """Listen on sockets that somebody else has bound, and return the first port; 0 if none has one."""
        self.addresses += map(name_of, sockets)
        return self._take(sockets)

    def _take(self, sockets: Sequence[socket.socket]) -> int:
        settings = self._context.settings
        for sock in sockets:
            if settings is not None and settings.has_tls:
                self._listeners.append(TlsListener(sock, self._context, settings))
            else:
                self._listeners.append(WebListener(sock, self._context))
        return next((port for port in map(port_of, sockets) if port), 0)

    async def start(self) -> None:
        """Begin to accept connections on every address; until then they are refused.

        Raises AmfastError when another program took a port since it was bound.
        """
        for listener in self._listeners:
            try:
                listener.start_serving()
            except OSError as error:
                raise AmfastError(f"cannot serve: {why(error)}") from None

    async def stop(self, deadline_s: float) -> None:
        """Accept nothing more, let the requests under way finish, and cut what is left after ``deadline_s``."""
        self._context.draining = True
        for listener in self._listeners:
            listener.close()
        if self._check_timer is not None:
            self._check_timer.cancel()
        self._all_closed = asyncio.Event()
        self._drain()
        deadline = self._clock.call_later(deadline_s, self._abort)
        await self._all_closed.wait()
        deadline.cancel()

    def _check(self) -> None:
        now_us = self._clock.monotonic_us()
        for connection in tuple(self._context.connections):
            attempt(partial(connection.check, now_us))
        self._check_timer = None
        self._check_later()

    def _check_later(self) -> None:
        if self._check_timer is None and self._context.connections:
            self._check_timer = self._clock.call_later(CHECK_INTERVAL_S, self._check)

    def _drain(self) -> None:
        """Close idle connections, and repeat that shortly until none is left."""
        now_us = self._clock.monotonic_us()
        for connection in tuple(self._context.connections):
            attempt(connection.drain)
            attempt(partial(connection.check, now_us))
        if self._context.connections:
            self._check_timer = self._clock.call_later(0.02, self._drain)
        elif self._all_closed is not None:
            self._all_closed.set()

    def _abort(self) -> None:
        for connection in tuple(self._context.connections):
            connection.abort()
        # uvloop never reports the end of a connection that it was still opening when the listener was closed.
        self._context.connections.clear()
