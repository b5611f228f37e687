"""Accepts the connections of one socket.

The event loop's own servers are not used: when files run out, uvloop resets every waiting client and reports nothing.
"""

import asyncio
import socket
from contextlib import suppress
from functools import partial
from typing import Any, Final

from amfast.web.server.connection import ServerConnection
from amfast.web.server.context import ServerContext
from amfast.web.server.sockets import keep_alive, why

_BACKLOG: Final = 65_535
"""The kernel lowers this number of waiting connections to ``net.core.somaxconn``, which is what Go asks for."""
_ACCEPTED_MAX: Final = 64
"""One callback accepts at most this many connections, so that other work can run."""
_PAUSE_S: Final = 0.1
"""When there are too many open files, accepting is retried after this time."""
_LOG_AGAIN_US: Final = 60_000_000
_FAMILIES_OF_UVLOOP: Final = (socket.AF_INET, socket.AF_INET6, socket.AF_UNIX)


class WebListener:
    """Accepts connections for plain HTTP, from :meth:`start_serving` on."""

    def __init__(self, sock: socket.socket, context: ServerContext) -> None:
        sock.setblocking(False)
        keep_alive(sock)
        self.context = context
        self._socket = sock
        self._openings: set[asyncio.Task[None]] = set()
        self._is_open = True
        self._quiet_until_us = 0

    def start_serving(self) -> None:
        """Begin to accept connections. Raises OSError."""
        self._socket.listen(_BACKLOG)
        self._resume_accepting()

    def close(self) -> None:
        """Stop accepting, and close the connections that are still being opened."""
        if self._is_open:
            self._is_open = False
            asyncio.get_running_loop().remove_reader(self._socket)
            self._socket.close()
            for task in self._openings:
                task.cancel()

    async def _open(self, accepted: socket.socket, address: Any) -> None:  # noqa: ANN401, ARG002 - TLS logs it
        """Give a connection to the event loop, after which it manages itself."""
        with suppress(OSError):  # The client has gone.
            connection = partial(ServerConnection, self.context)
            await asyncio.get_running_loop().connect_accepted_socket(connection, accepted)

    def _resume_accepting(self) -> None:
        if self._is_open:
            asyncio.get_running_loop().add_reader(self._socket, self._accept)

    def _accept(self) -> None:
        loop = asyncio.get_running_loop()
        for _ in range(_ACCEPTED_MAX):
            try:
                accepted, address = self._socket.accept()
            except BlockingIOError, InterruptedError, ConnectionAbortedError:
                return
            except OSError as error:
                self._pause(error)
                return
            # uvloop refuses the sockets of virtual machines, but reads and writes them like any stream.
            if accepted.family not in _FAMILIES_OF_UVLOOP:
                accepted = socket.socket(socket.AF_UNIX, fileno=accepted.detach())
            accepted.setblocking(False)
            task = loop.create_task(self._open(accepted, address))
            self._openings.add(task)
            task.add_done_callback(partial(self._opened, accepted))

    def _opened(self, accepted: socket.socket, task: asyncio.Task[None]) -> None:
        self._openings.discard(task)
        if task.cancelled():  # It may not have begun.
            accepted.close()

    def _pause(self, error: OSError) -> None:
        """Leave the clients in the kernel's queue, where they are served late and not refused."""
        clock = self.context.clock
        asyncio.get_running_loop().remove_reader(self._socket)
        clock.call_later(_PAUSE_S, self._resume_accepting)
        if clock.monotonic_us() >= self._quiet_until_us:
            self._quiet_until_us = clock.monotonic_us() + _LOG_AGAIN_US
            self.context.log.error("cannot accept connections", extra={"attrs": {"err": why(error)}})
