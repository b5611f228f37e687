"""The mail client of a node: it reuses SMTP connections, and limits how many are open to a server."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from contextlib import suppress
from typing import Final

from amfast.client.tls import Contexts
from amfast.config.receivers.email import EmailConfig
from amfast.model.notification import NotifyError
from amfast.receivers.mail.client import Mail
from amfast.receivers.mail.connection import SmtpConnection
from amfast.receivers.mail.errors import ConnectionLostError

IDLE_S: Final = 5.0
"""An idle connection is closed after this time, because servers have few connections to give."""
IDLE_MAX: Final = 100
"""The pool keeps at most this many idle connections, to all servers together."""
CONNECTIONS_MAX: Final = 20
"""A configuration sends this many mails at once. Servers refuse more than 20 to 50 connections from one host."""
SLOW_S: Final = 1.0
"""If a server takes longer than this for each mail, more connections are opened for the mails that wait."""


class _ConnectionLimit:
    """Limits how many mails are sent at once. The limit grows while mails wait for a slow server."""

    def __init__(self) -> None:
        self.mails = 0
        """This counts the mails that are being sent or wait."""
        self._limit = CONNECTIONS_MAX
        self._slots = asyncio.Semaphore(CONNECTIONS_MAX)
        self._finished = 0
        self._timer: asyncio.TimerHandle | None = None

    async def __aenter__(self) -> None:
        self.mails += 1
        self._watch()
        try:
            await self._slots.acquire()
        except asyncio.CancelledError:
            self.mails -= 1
            raise

    async def __aexit__(self, *_error: object) -> None:
        self.mails -= 1
        self._finished += 1
        if self._limit > max(self.mails, CONNECTIONS_MAX):
            self._limit -= 1  # No mail waits any more, so an extra slot is given up.
        else:
            self._slots.release()

    def _watch(self) -> None:
        """Start to measure the server's pace if mails wait."""
        if self._timer is None and self.mails > self._limit:
            self._finished = 0
            self._timer = asyncio.get_running_loop().call_later(SLOW_S, self._grow_if_slow)

    def _grow_if_slow(self) -> None:
        self._timer = None
        if self._finished < self._limit:
            for _ in range(min(CONNECTIONS_MAX, self.mails - self._limit)):
                self._limit += 1
                self._slots.release()
        self._watch()


class SmtpPool:
    """A mail client that keeps a connection open for some seconds after a mail.

    In an outage many groups notify at once. Each would otherwise wait for a handshake and a login, and servers refuse
    a host that opens many connections. Configurations share no connections, as their credentials may differ.
    """

    def __init__(self) -> None:
        self._contexts = Contexts()
        self._limits: dict[int, _ConnectionLimit] = {}
        """Each configuration with mails under way has a limit here, under its ``id``."""
        self._idle: dict[SmtpConnection, asyncio.TimerHandle] = {}
        """Each idle connection has a timer that closes it. The most recently used connection is the last."""
        self._quitting: set[asyncio.Task[None]] = set()

    async def send(self, config: EmailConfig, mail: Mail) -> Mapping[str, NotifyError]:
        """Deliver a mail, and return the error of each refused recipient. Raises NotifyError."""
        limit = self._limits.get(id(config))
        if limit is None:
            limit = self._limits[id(config)] = _ConnectionLimit()
        try:
            async with limit:
                return await self._send(config, mail)
        finally:
            if not limit.mails:
                del self._limits[id(config)]

    async def _send(self, config: EmailConfig, mail: Mail) -> Mapping[str, NotifyError]:
        if (connection := self._take_idle(config)) is not None:
            try:
                with suppress(ConnectionLostError):  # The server may have closed it while it was idle.
                    return await connection.send(mail)
            finally:
                self._release(connection)
        connection = SmtpConnection(config)
        try:
            await connection.open(mail.credentials, self._contexts)
            return await connection.send(mail)
        finally:
            self._release(connection)

    def _take_idle(self, config: EmailConfig) -> SmtpConnection | None:
        for connection in reversed(self._idle):
            if connection.config is config:
                self._idle.pop(connection).cancel()
                return connection
        return None

    def _release(self, connection: SmtpConnection) -> None:
        if not connection.is_reusable:
            self._quit(connection)
            return
        if len(self._idle) >= IDLE_MAX:
            self._evict(next(iter(self._idle)))
        self._idle[connection] = asyncio.get_running_loop().call_later(IDLE_S, self._evict, connection)

    def _evict(self, connection: SmtpConnection) -> None:
        self._idle.pop(connection).cancel()
        self._quit(connection)

    def _quit(self, connection: SmtpConnection) -> None:
        """End a connection in the background, so that no notification waits for the reply to QUIT."""
        task = asyncio.create_task(connection.quit())
        self._quitting.add(task)
        task.add_done_callback(self._quitting.remove)
        task.add_done_callback(lambda _: connection.close())
