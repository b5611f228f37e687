"""A real mail server on the loopback (aiosmtpd), with TLS and accounts. It keeps the mails that it gets."""

import asyncio
import hmac
import ssl
import warnings
from collections.abc import AsyncIterator, Callable, Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from email import message_from_bytes, policy
from email.message import EmailMessage
from typing import Any

from aiosmtpd.smtp import SMTP, AuthResult, LoginPassword

from tests.support.recording_server import RecordingServer

USER, PASSWORD, CRAM_SECRET = "ops", "pass wörd", "shared-secret"
_USED_UP = "554 5.7.0 enough for one connection"


@dataclass
class Mail:
    """A mail that the server accepted."""

    sender: str
    recipients: list[str]
    content: bytes
    user: str
    is_tls: bool
    hello: str
    options: list[str]
    """These are the options of ``MAIL FROM``."""
    client: str = ""
    """This is the name in the client's certificate."""
    commands: list[str] = field(default_factory=list)
    """These are the client's lines before the first mail of the connection, and then those of this mail."""

    @property
    def message(self) -> EmailMessage:
        return message_from_bytes(self.content, policy=policy.default)

    def part(self, subtype: str) -> str:
        """Return the content of the one part ``text/<subtype>``."""
        found = [part for part in self.message.walk() if part.get_content_type() == f"text/{subtype}"]
        assert len(found) == 1
        return str(found[0].get_content())


@dataclass
class MailServer:
    """The handler of the server. ``refused`` has replies by address; after a list of them, it is accepted."""

    refused: Mapping[str, str | list[str]] = field(default_factory=dict)
    mails: list[Mail] = field(default_factory=list)
    recipients_max: int = 100
    """Each further recipient of one mail is answered with ``too_many``."""
    too_many: str = "452 4.5.3 too many recipients"
    refusals: int = 0
    """This counts the refusals of recipients."""
    port: int = 0
    quits: int = 0
    silent: int = 0
    """The server stores this many mails without a reply."""
    connections: int = 0
    is_first_connection_stuck: bool = False
    """If this is set, ``MAIL`` gets no reply on the first connection."""
    is_stuck: asyncio.Event = field(default_factory=asyncio.Event)
    """This is set when a ``MAIL`` is left without a reply."""
    mails_max: int = 0
    """If this is set, a connection takes so many mails, and the next one is refused at ``mails_max_at``."""
    mails_max_at: str = "MAIL"
    connections_max: int = 0
    """If this is set, the server refuses one more connection as Postfix does."""
    most_open: int = 0
    hidden_size_max: int = 0
    """If this is set, the server refuses a larger message although it has not named that limit."""
    token: str = ""
    """If this is set, the server offers XOAUTH2 and accepts this token."""
    offers: Sequence[str] | None = None
    """If this is set, the server names only these extensions, and accepts any login and long lines."""
    on_mail: Callable[[Mail], None] = lambda _mail: None
    _open: set[asyncio.BaseTransport] = field(default_factory=set)
    disconnected: asyncio.Event = field(default_factory=asyncio.Event)
    """This is set when a client has disconnected."""

    def on_connect(self, transport: asyncio.BaseTransport) -> int:
        """Return how many connections are open now."""
        self.connections += 1
        self._open.add(transport)
        self.most_open = max(self.most_open, len(self._open))
        return len(self._open)

    def on_disconnect(self, transport: asyncio.BaseTransport) -> None:
        self._open.discard(transport)
        self.disconnected.set()

    def close_connections(self) -> None:
        """End all connections."""
        for transport in self._open:
            transport.abort()  # type: ignore[attr-defined]

    async def handle_EHLO(  # noqa: N802 - the names of these are aiosmtpd's
        self, server: _Conversation, session: Any, _envelope: Any, hostname: str, answers: list[str]
    ) -> list[str]:
        session.host_name = hostname
        if 0 < self.connections_max < server.number:
            return ["421 4.7.0 mail.example Error: too many connections from 127.0.0.1"]
        if self.offers is None:
            return [answers[0], "250-PIPELINING", *answers[1:]]
        offers = [one for one in self.offers if one != "STARTTLS" or session.ssl is None]
        return [answers[0], *(f"250-{one}" for one in offers), answers[-1]]

    async def handle_QUIT(self, _server: SMTP, _session: Any, _envelope: Any) -> str:  # noqa: N802
        self.quits += 1
        return "221 bye"

    async def handle_MAIL(  # noqa: N802
        self, _server: SMTP, session: Any, envelope: Any, address: str, options: Sequence[str]
    ) -> str:
        if self._is_used_up(session, "MAIL"):
            return _USED_UP
        if self.is_first_connection_stuck and self.connections == 1:
            self.is_stuck.set()
            await self.disconnected.wait()
        envelope.mail_from, envelope.mail_options = address, list(options)
        return self._answer(address)

    async def handle_RCPT(  # noqa: N802
        self, _server: SMTP, session: Any, envelope: Any, address: str, _options: Sequence[str]
    ) -> str:
        if self._is_used_up(session, "RCPT"):
            return _USED_UP
        answer = self._answer(address) if len(envelope.rcpt_tos) < self.recipients_max else self.too_many
        if answer.startswith("250"):
            envelope.rcpt_tos.append(address)
        else:
            self.refusals += 1
        return answer

    def _is_used_up(self, session: Any, step: str) -> bool:
        return step == self.mails_max_at and 0 < self.mails_max <= getattr(session, "mails", 0)

    def _answer(self, address: str) -> str:
        answer = self.refused.get(address, "250 yes")
        if isinstance(answer, str):
            return answer
        return answer.pop(0) if answer else "250 yes"

    async def handle_DATA(self, server: _Conversation, session: Any, envelope: Any) -> str:  # noqa: N802
        if self._is_used_up(session, "DATA"):
            return _USED_UP
        if 0 < self.hidden_size_max < len(envelope.content):
            return "552 5.3.4 Error: message file too big"
        session.mails = getattr(session, "mails", 0) + 1
        user = "" if session.auth_data is None else session.auth_data
        is_tls = server.transport.get_extra_info("sslcontext") is not None
        fields = (envelope.mail_from, envelope.rcpt_tos, envelope.content)
        shown = server.transport.get_extra_info("peercert")
        client = shown["subject"][0][0][1] if shown else ""
        mail = Mail(
            *fields, user, is_tls, session.host_name, envelope.mail_options, client, server.commands()
        )
        self.mails.append(mail)
        self.on_mail(mail)
        if self.silent:
            self.silent -= 1
            await self.disconnected.wait()
        return self._answer("")

    async def auth_XOAUTH2(self, server: SMTP, _args: Sequence[str]) -> AuthResult:  # noqa: N802
        user, _, rest = bytes(await server.challenge_auth(b"")).decode().removeprefix("user=").partition("\1")
        if rest == f"auth=Bearer {self.token}\1\1":
            return AuthResult(success=True, auth_data=user)
        await server.challenge_auth(b'{"status":"401"}')
        return AuthResult(
            success=False, handled=False, message=f"535 5.7.3 Authentication unsuccessful {rest!r}"
        )

    async def auth_CRAM__MD5(self, server: SMTP, _args: Sequence[str]) -> AuthResult:  # noqa: N802
        challenge = b"<1.2@here>"
        response = await server.challenge_auth(challenge)
        user, _, digest = bytes(response).partition(b" ")
        expected = hmac.new(CRAM_SECRET.encode(), challenge, "md5").hexdigest()
        is_right = self.offers is not None or digest.decode() == expected
        return AuthResult(success=is_right, auth_data=user.decode(), handled=False)

    def check_password(self, *arguments: Any) -> AuthResult:
        given: LoginPassword = arguments[-1]
        user = given.login.decode()
        is_right = self.offers is not None or (user, given.password.decode()) == (USER, PASSWORD)
        return AuthResult(success=is_right, auth_data=user, handled=False)


class _Conversation(SMTP):
    _heard = b""
    _is_in_message = False

    def data_received(self, data: bytes) -> None:
        if not self._is_in_message:
            self._heard += data
        super().data_received(data)

    async def smtp_DATA(self, arg: str) -> None:  # noqa: N802
        self._is_in_message = True
        try:
            await super().smtp_DATA(arg)
        finally:
            self._is_in_message = False

    def commands(self) -> list[str]:
        opening, _, _ = self._heard.partition(b"\r\nMAIL ")
        _, separator, last_mail = self._heard.rpartition(b"\r\nMAIL ")
        return (opening + separator + last_mail).decode().splitlines()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        super().connection_made(transport)
        self._mine = transport
        self.number = self.event_handler.on_connect(transport)

    def connection_lost(self, error: Exception | None) -> None:
        super().connection_lost(error)
        self.event_handler.on_disconnect(self._mine)


class _LenientConversation(_Conversation):
    """Alertmanager knows no other prompts, and does not fold a long subject."""

    AuthLoginUsernameChallenge, AuthLoginPasswordChallenge = "Username:", "Password:"
    line_length_limit = 1 << 20


async def _listen(
    handler: MailServer, *, tls: ssl.SSLContext | None = None, begins_with_tls: bool = False,
    users: bool = False, without: Sequence[str] = (), size_max: int = 1 << 25, utf8: bool = True, relays: bool = False,
) -> asyncio.Server:  # fmt: skip
    loop = asyncio.get_running_loop()
    kind = _Conversation if handler.offers is None else _LenientConversation

    def conversation() -> SMTP:
        with warnings.catch_warnings(action="ignore"):  # aiosmtpd warns of logins without TLS.
            return kind(
                handler,
                hostname="mail.example",
                loop=loop,
                data_size_limit=size_max,
                enable_SMTPUTF8=utf8,
                tls_context=None if begins_with_tls else tls,
                authenticator=handler.check_password if users else None,
                auth_required=users and not relays,
                auth_require_tls=False,
                auth_exclude_mechanism=[
                    *(without if users else ("CRAM-MD5", "LOGIN", "PLAIN")),
                    *(() if handler.token else ("XOAUTH2",)),
                ],
            )

    implicit_tls = tls if begins_with_tls else None
    return await loop.create_server(conversation, "127.0.0.1", handler.port, ssl=implicit_tls)


@asynccontextmanager
async def mail_server(
    *, tls: ssl.SSLContext | None = None, begins_with_tls: bool = False, users: bool = False,
    without: Sequence[str] = (), size_max: int = 1 << 25, utf8: bool = True, relays: bool = False, **more: Any,
) -> AsyncIterator[MailServer]:  # fmt: skip
    """Run a server. ``tls`` is for STARTTLS or implicit TLS, and ``without`` excludes authentication mechanisms.

    With ``users`` the server requires a login, unless it ``relays`` for anybody.
    """
    handler = MailServer(**more)
    server = await _listen(
        handler, tls=tls, begins_with_tls=begins_with_tls, users=users, without=without, size_max=size_max,
        utf8=utf8, relays=relays,
    )  # fmt: skip
    handler.port = server.sockets[0].getsockname()[1]
    try:
        yield handler
    finally:
        handler.close_connections()
        server.close()


@dataclass
class RecordingMailServer(RecordingServer):
    """Puts the server into a ``Neighbourhood``. By default it offers no extension."""

    handler: MailServer = field(default_factory=lambda: MailServer(offers=()))

    async def listen(self, port: int, tls: ssl.SSLContext | None) -> asyncio.Server:
        self.handler.port = port
        self.handler.on_mail = lambda mail: self.seen.append(self.event_of(mail))
        return await _listen(
            self.handler, tls=self.tls, begins_with_tls=tls is not None, users=True, relays=True
        )

    def event_of(self, mail: Mail) -> dict[str, Any]:
        """Return what ``seen`` keeps of a mail."""
        return {"body": mail.content.decode()}
