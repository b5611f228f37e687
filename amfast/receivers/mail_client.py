"""Mail out: what mails need of the outside, so that it can be replaced."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Mapping
from typing import Final, Protocol

from amfast.client.timeouts import Timeouts
from amfast.client.tls import Contexts
from amfast.config.receivers import email
from amfast.model.notification import NotifyError
from amfast.receivers.mail import Mail
from amfast.receivers.payload import Pause
from amfast.receivers.smtp import Server
from amfast.receivers.smtp_refusals import ConnectionOverError
from amfast.receivers.smtp_session import connected

KEPT_S: Final = 5.0
"""How long a connection waits for another mail. Servers have few to give, and count those that say nothing."""
KEPT_MAX: Final = 100
BUSY_MAX: Final = 20
"""Connections to a server from which on mails wait for one another. Servers refuse more than 20 to 50 of one host."""
SOON_S: Final = 1.0
"""Where each mail takes longer than this, more of them are sent at once."""


class MailClient(Protocol):
    """What mails need."""

    async def send(self, config: email.EmailConfig, mail: Mail, pause: Pause) -> Mapping[str, NotifyError]:
        """Hand a mail to the server of a configuration.

        Returns the recipients that are refused, and why. Where these are all, nobody has the mail. Raises NotifyError.
        """
        ...


class _Line:
    """What goes on with the server of one configuration."""

    __slots__ = ("busy", "ended", "is_watched", "waiting")

    def __init__(self) -> None:
        self.busy = 0
        """Mails that are being sent, each over a connection of its own."""
        self.ended = 0
        """Counts those that were."""
        self.waiting: deque[asyncio.Future[Server | None]] = deque()
        """Others that take the place of one of them, and its connection if it can stay."""
        self.is_watched = False


class NetworkMail:
    """:class:`MailClient` over the network.

    A connection stays for some seconds after a mail: in an outage many groups have something to say, and each would
    else wait for a handshake and a password, and servers refuse who has many connections.
    """

    def __init__(self) -> None:
        self._contexts = Contexts()
        self._limits = Timeouts()
        self._lines: dict[int, _Line] = {}
        """By the identity of configurations, while mails are being sent."""
        self._kept: deque[tuple[float, email.EmailConfig, Server]] = deque()
        """Since when nobody uses each of them, in this order."""
        self._timer: asyncio.TimerHandle | None = None

    async def send(self, config: email.EmailConfig, mail: Mail, pause: Pause) -> Mapping[str, NotifyError]:
        """See :meth:`MailClient.send`."""
        line = self._lines.get(id(config))
        if line is None:
            line = self._lines[id(config)] = _Line()
        server = self._take(config)
        if server is None and line.busy >= BUSY_MAX:
            server = await self._next_free(config, line)
        else:
            line.busy += 1
        try:
            if server is not None:
                try:
                    return await _hand_over(server, mail, pause)
                except ConnectionOverError:
                    server.leave()
                    server = None
            server = Server(await connected(config, mail.login, self._contexts, self._limits))
            return await _hand_over(server, mail, pause)
        finally:
            if server is not None and not server.may_stay:
                server.leave()
                server = None
            self._pass_on(config, line, server)

    async def _next_free(self, config: email.EmailConfig, line: _Line) -> Server | None:
        """Wait for the place of another mail, and its connection if there is one."""
        loop = asyncio.get_running_loop()
        free: asyncio.Future[Server | None] = loop.create_future()
        line.waiting.append(free)
        if not line.is_watched:
            line.is_watched = True
            loop.call_later(SOON_S, self._watch, line, line.ended)
        try:
            return await free
        except asyncio.CancelledError:
            if not free.cancelled():
                self._pass_on(config, line, free.result())
            raise

    def _watch(self, line: _Line, ended: int) -> None:
        """Send more mails at once where the server is slow with each."""
        if line.ended - ended < line.busy:
            for _ in range(min(BUSY_MAX, len(line.waiting))):
                free = line.waiting.popleft()
                if not free.done():
                    free.set_result(None)
                    line.busy += 1
        line.is_watched = bool(line.waiting)
        if line.is_watched:
            asyncio.get_running_loop().call_later(SOON_S, self._watch, line, line.ended)

    def _pass_on(self, config: email.EmailConfig, line: _Line, server: Server | None) -> None:
        """Leave the place of a mail to the next one, with the connection if there is one."""
        line.ended += 1
        while line.waiting:
            free = line.waiting.popleft()
            if not free.done():
                free.set_result(server)
                return
        line.busy -= 1
        if not line.busy:
            del self._lines[id(config)]
        if server is not None:
            self._keep(config, server)

    def _take(self, config: email.EmailConfig) -> Server | None:
        """The one that was used last."""
        for place in range(len(self._kept) - 1, -1, -1):
            if self._kept[place][1] is config:
                server = self._kept[place][2]
                del self._kept[place]
                return server
        return None

    def _keep(self, config: email.EmailConfig, server: Server) -> None:
        if len(self._kept) >= KEPT_MAX:
            server.leave()
            return
        loop = asyncio.get_running_loop()
        self._kept.append((loop.time(), config, server))
        if self._timer is None:
            self._timer = loop.call_later(KEPT_S, self._leave)

    def _leave(self) -> None:
        """End those whose time is over, and come back for the next one."""
        loop, self._timer = asyncio.get_running_loop(), None
        while self._kept and self._kept[0][0] + KEPT_S <= loop.time():
            self._kept.popleft()[2].leave()
        if self._kept:
            self._timer = loop.call_at(self._kept[0][0] + KEPT_S, self._leave)


async def _hand_over(server: Server, mail: Mail, pause: Pause) -> Mapping[str, NotifyError]:
    return await server.take(mail.sender, mail.recipients, await mail.letter(server.size_max), pause)
