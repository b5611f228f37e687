"""A real mail server on the loopback (aiosmtpd), with TLS and accounts. It keeps the mails that it gets."""

from __future__ import annotations

import asyncio
import hmac
import ssl
import warnings
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from email import message_from_bytes, policy
from email.message import EmailMessage
from typing import Any

from aiosmtpd.smtp import SMTP, AuthResult, LoginPassword

USER, PASSWORD, CRAM_SECRET = "ops", "pass wörd", "shared-secret"

TAKES_SEVERAL = True
"""What servers do that are not told."""


@dataclass
class Mail:
    """One that was taken."""

    sender: str
    recipients: list[str]
    content: bytes
    user: str
    is_tls: bool
    hello: str
    options: list[str]
    """Of ``MAIL FROM``."""

    @property
    def message(self) -> EmailMessage:
        return message_from_bytes(self.content, policy=policy.default)

    def part(self, subtype: str) -> str:
        """What the part ``text/…`` says."""
        found = [part for part in self.message.walk() if part.get_content_type() == f"text/{subtype}"]
        assert len(found) == 1
        return str(found[0].get_content())


@dataclass
class MailServer:
    """``refused`` has answers by address; a list is used up one by one, and then the address is taken."""

    refused: Mapping[str, str | list[str]] = field(default_factory=dict)
    mails: list[Mail] = field(default_factory=list)
    recipients_max: int = 100
    """Of one mail; each further one is answered with ``too_many``."""
    too_many: str = "452 4.5.3 too many recipients"
    refusals: int = 0
    """How often a recipient was refused."""
    port: int = 0
    quits: int = 0
    silent: int = 0
    """So many mails are taken without a word."""
    connections: int = 0
    takes_several: bool = field(default_factory=lambda: TAKES_SEVERAL)
    """Whether it takes several commands at once."""
    is_forgotten: bool = False
    """Whether nobody answers any more on the first connection."""
    _open: set[asyncio.BaseTransport] = field(default_factory=set)
    is_left: asyncio.Event = field(default_factory=asyncio.Event)
    """Set when a client has gone."""

    def came(self, transport: asyncio.BaseTransport) -> None:
        self.connections += 1
        self._open.add(transport)

    def went(self, transport: asyncio.BaseTransport) -> None:
        self._open.discard(transport)
        self.is_left.set()

    def forget_all(self) -> None:
        """End all connections."""
        for transport in self._open:
            transport.abort()  # type: ignore[attr-defined]

    async def handle_EHLO(  # noqa: N802 - the names of these are aiosmtpd's
        self, _server: SMTP, session: Any, _envelope: Any, hostname: str, answers: list[str]
    ) -> list[str]:
        session.host_name = hostname
        return [answers[0], *(["250-PIPELINING"] if self.takes_several else []), *answers[1:]]

    async def handle_QUIT(self, _server: SMTP, _session: Any, _envelope: Any) -> str:  # noqa: N802
        self.quits += 1
        return "221 bye"

    async def handle_MAIL(  # noqa: N802
        self, _server: SMTP, _session: Any, envelope: Any, address: str, options: Sequence[str]
    ) -> str:
        if self.is_forgotten and self.connections == 1:
            await self.is_left.wait()
        envelope.mail_from, envelope.mail_options = address, list(options)
        return self._answer(address)

    async def handle_RCPT(  # noqa: N802
        self, _server: SMTP, _session: Any, envelope: Any, address: str, _options: Sequence[str]
    ) -> str:
        answer = self._answer(address) if len(envelope.rcpt_tos) < self.recipients_max else self.too_many
        if answer.startswith("250"):
            envelope.rcpt_tos.append(address)
        else:
            self.refusals += 1
        return answer

    def _answer(self, address: str) -> str:
        answer = self.refused.get(address, "250 yes")
        if isinstance(answer, str):
            return answer
        return answer.pop(0) if answer else "250 yes"

    async def handle_DATA(self, server: SMTP, session: Any, envelope: Any) -> str:  # noqa: N802
        user = "" if session.auth_data is None else session.auth_data
        is_tls = server.transport.get_extra_info("sslcontext") is not None
        said = (envelope.mail_from, envelope.rcpt_tos, envelope.content)
        self.mails.append(Mail(*said, user, is_tls, session.host_name, envelope.mail_options))
        if self.silent:
            self.silent -= 1
            await self.is_left.wait()
        return self._answer("")

    async def auth_CRAM__MD5(self, server: SMTP, _args: Sequence[str]) -> AuthResult:  # noqa: N802
        challenge = b"<1.2@here>"
        said = await server.challenge_auth(challenge)
        user, _, digest = bytes(said).partition(b" ")
        expected = hmac.new(CRAM_SECRET.encode(), challenge, "md5").hexdigest()
        return AuthResult(success=digest.decode() == expected, auth_data=user.decode(), handled=False)


class _Conversation(SMTP):
    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        super().connection_made(transport)
        self._mine = transport
        self.event_handler.came(transport)

    def connection_lost(self, error: Exception | None) -> None:
        super().connection_lost(error)
        self.event_handler.went(self._mine)


def _check(_server: Any, _session: Any, _envelope: Any, _mechanism: str, data: LoginPassword) -> AuthResult:
    good = (data.login.decode(), data.password.decode()) == (USER, PASSWORD)
    return AuthResult(success=good, auth_data=data.login.decode(), handled=False)


@asynccontextmanager
async def mail_server(
    *, tls: ssl.SSLContext | None = None, begins_with_tls: bool = False, users: bool = False,
    without: Sequence[str] = (), size_max: int = 1 << 25, utf8: bool = True, relays: bool = False, **more: Any,
) -> AsyncIterator[MailServer]:  # fmt: skip
    """``tls`` is for STARTTLS, or from the beginning; ``without`` names ways to prove who one is.

    With ``users`` it wants to know who one is, unless it ``relays`` for anybody.
    """
    kept = MailServer(**more)
    loop = asyncio.get_running_loop()

    def conversation() -> SMTP:
        with warnings.catch_warnings(action="ignore"):  # about users without TLS
            return _Conversation(
                kept,
                hostname="mail.example",
                loop=loop,
                data_size_limit=size_max,
                enable_SMTPUTF8=utf8,
                tls_context=None if begins_with_tls else tls,
                authenticator=_check if users else None,
                auth_required=users and not relays,
                auth_require_tls=False,
                auth_exclude_mechanism=without if users else ("CRAM-MD5", "LOGIN", "PLAIN"),
            )

    server = await loop.create_server(conversation, "127.0.0.1", 0, ssl=tls if begins_with_tls else None)
    kept.port = server.sockets[0].getsockname()[1]
    try:
        yield kept
    finally:
        kept.forget_all()
        server.close()
