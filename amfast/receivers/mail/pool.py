"""The mail client of a node: it reuses SMTP connections. How many mails go at once is up to their queue."""

import asyncio
import random
from collections.abc import Mapping
from typing import Final

from msgspec import Struct, field

from amfast.client.answers import Answer
from amfast.client.http import HttpClient
from amfast.client.tls import ClientTlsContexts
from amfast.client.tokens import Tokens
from amfast.config.http import HttpConfig
from amfast.config.receivers.email import EmailConfig
from amfast.model.notification import NotifyError
from amfast.receivers.mail.client import Mail
from amfast.receivers.mail.connection import SmtpConnection, settings_of
from amfast.receivers.mail.errors import CrowdedError, UnconfirmedError
from amfast.runtime.clock import Clock

IDLE_S: Final = 5.0
"""An idle connection is closed after this time, because servers have few connections to give."""
IDLE_MAX: Final = 100
"""The pool keeps at most this many idle connections, to all servers together."""
AGE_MAX_S: Final = 300.0
"""An older connection takes no further mail, so that a new address of the server or a revoked login takes effect."""


def tokens_through(http: HttpClient, clock: Clock, rng: random.Random) -> Tokens:
    """Return the source of tokens for a pool."""

    async def post(url: str, headers: Mapping[str, str], body: bytes, config: HttpConfig) -> Answer:
        return await http.request("POST", url, headers=headers, body=body, timeout_s=None, config=config)

    return Tokens(post, clock, rng)


class _Server(Struct):
    """The connections to one server."""

    mails: int = 0
    """This counts the mails that are being sent."""
    connections: set[SmtpConnection] = field(default_factory=set)
    """These are in use, idle or being ended."""
    quitting: set[asyncio.Task[None]] = field(default_factory=set)


class SmtpPool:
    """A mail client that keeps a connection open for some seconds after a mail.

    In an outage many groups notify at once. Each would otherwise wait for a handshake and a login, and servers refuse
    a host that opens many connections. Receivers share a connection if they would have opened it in the same way.
    """

    def __init__(self, tokens: Tokens | None = None) -> None:
        """``tokens`` is needed for logins by XOAUTH2."""
        self._tokens = tokens
        self._contexts = ClientTlsContexts()
        self._servers: dict[tuple[str, str], _Server] = {}
        """Each server with mails or connections is here, under its host and port."""
        self._idle: dict[SmtpConnection, asyncio.TimerHandle] = {}
        """Each idle connection has a timer that closes it. The most recently used connection is the last."""

    async def send(self, config: EmailConfig, mail: Mail) -> Mapping[str, NotifyError]:
        """Deliver a mail, and return the error of each refused recipient. Raises NotifyError."""
        name = _server_name(config)
        server = self._servers.get(name)
        if server is None:
            server = self._servers[name] = _Server()
        server.mails += 1
        try:
            while True:
                try:
                    return await self._send(server, config, mail)
                except CrowdedError as error:
                    if await self._made_room(server):
                        continue
                    if server.mails > 1:
                        error.reason = "rateLimited"
                        error.after_s = 0.0
                        error.is_crowded = True
                    raise
        finally:
            server.mails -= 1
            self._forget_if_unused(name)

    async def _send(self, server: _Server, config: EmailConfig, mail: Mail) -> Mapping[str, NotifyError]:
        settings = settings_of(config)
        if (connection := self._take_idle(settings)) is not None:
            try:
                if not await connection.send(mail):
                    return {}
            except UnconfirmedError, CrowdedError:
                raise
            except NotifyError:
                pass  # Servers limit what one connection may do, and refuse the rest with any code.
            finally:
                self._release(connection)
        connection = SmtpConnection(config, settings)
        server.connections.add(connection)
        try:
            await connection.open(mail.credentials, self._contexts, self._tokens)
            return await connection.send(mail)
        finally:
            self._release(connection)

    def _take_idle(self, settings: object) -> SmtpConnection | None:
        for connection in reversed(self._idle):
            if connection.settings == settings:
                self._idle.pop(connection).cancel()
                return connection
        return None

    async def _made_room(self, server: _Server) -> bool:
        """End the idle connections to a server that has refused one more. Return whether there were any."""
        idle = [connection for connection in self._idle if connection in server.connections]
        for connection in idle:
            self._evict(connection)
        if idle:
            await asyncio.wait(server.quitting)
        return bool(idle)

    def _release(self, connection: SmtpConnection) -> None:
        loop = asyncio.get_running_loop()
        if not connection.is_reusable or loop.time() - connection.opened_s > AGE_MAX_S:
            self._quit(connection)
            return
        if len(self._idle) >= IDLE_MAX:
            self._evict(next(iter(self._idle)))
        self._idle[connection] = loop.call_later(IDLE_S, self._evict, connection)

    def _evict(self, connection: SmtpConnection) -> None:
        self._idle.pop(connection).cancel()
        self._quit(connection)

    def _quit(self, connection: SmtpConnection) -> None:
        """End a connection in the background, so that no notification waits for the reply to QUIT."""
        name = _server_name(connection.config)
        server = self._servers[name]

        def ended(task: asyncio.Task[None]) -> None:
            connection.close()
            server.quitting.remove(task)
            server.connections.remove(connection)
            self._forget_if_unused(name)

        task = asyncio.create_task(connection.quit())
        server.quitting.add(task)
        task.add_done_callback(ended)

    def _forget_if_unused(self, name: tuple[str, str]) -> None:
        if not (self._servers[name].mails or self._servers[name].connections):
            del self._servers[name]


def _server_name(config: EmailConfig) -> tuple[str, str]:
    server = config.smarthost
    if server is None:
        return "", ""
    return server.host.lower().rstrip("."), server.port
