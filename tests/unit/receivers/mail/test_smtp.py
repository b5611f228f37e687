"""The conversation with scripted mail servers that behave as few real ones do."""

import asyncio
import ssl
from collections.abc import Awaitable, Callable
from contextlib import suppress
from pathlib import Path

import pytest
import uvloop

from amfast.config.addresses import HostPort
from amfast.config.kinds import Secret
from amfast.config.receivers.email import EmailConfig
from amfast.config.tls import TlsConfig
from amfast.model.notification import NotifyError
from amfast.receivers.email import Email
from amfast.receivers.mail import connection, pool
from tests.support.alerts import alert
from tests.support.certificates import Authority
from tests.support.http import at_once, notification
from tests.support.templates import renderer
from tests.support.waiting import PATIENCE_S

Wire = tuple[asyncio.StreamReader, asyncio.StreamWriter]
_CONFIG = {"to": "a@x.example, b@x.example", "sender": "am@x.example", "require_tls": False}
OK, GO_ON, END = b"250 yes\r\n", b"354 go on\r\n", b"\r\n.\r\n"


@pytest.fixture(autouse=True)
def has_patience(monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep connections reusable even if the machine is busy for seconds."""
    monkeypatch.setattr(connection, "REUSED_REPLY_S", 4 * PATIENCE_S)


def outcomes(
    *connections: Callable[[Wire], Awaitable[None]], mails: int = 1, config: dict | None = None
) -> list[str]:
    """Send mails one after the other, and return the error of each, or "". Each script serves one connection."""

    async def main() -> list[str]:
        scripts, errors, ended = iter(connections), [], asyncio.Queue()

        async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            ended.put_nowait(asyncio.current_task())
            try:
                with suppress(ConnectionError, asyncio.IncompleteReadError):
                    await next(scripts)((reader, writer))
            finally:
                writer.close()

        server = await asyncio.start_server(serve, "127.0.0.1", 0)
        smarthost = HostPort("127.0.0.1", str(server.sockets[0].getsockname()[1]))
        async with server, asyncio.timeout(PATIENCE_S):
            receiver = Email(
                EmailConfig(**{"smarthost": smarthost, **_CONFIG, **(config or {})}),
                0, pool.SmtpPool(), renderer(), at_once,
            )  # fmt: skip
            for _ in range(mails):
                sent = notification(alert(alertname="X"))
                try:
                    await receiver.notify(sent)
                except NotifyError as error:
                    errors.append(str(error).partition(" ")[2])
                else:
                    errors.append(sent.trouble.partition(" ")[2])
            for _ in connections:
                await (await ended.get())
            assert ended.empty(), "there were more connections than scripts"
        return errors

    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:  # A node runs on uvloop.
        return runner.run(main())


async def greet(wire: Wire, *extensions: str) -> None:
    """Send the greeting, and answer EHLO with the extensions."""
    wire[1].write(b"220 here\r\n")
    await reply(wire, "".join(f"250-{one}\r\n" for one in ("here", *extensions)).encode() + b"250 HELP\r\n")


async def command(wire: Wire) -> str:
    return (await wire[0].readuntil(b"\r\n")).decode().strip()


async def reply(wire: Wire, *replies: bytes) -> list[str]:
    """Answer one command with each reply, and return the commands."""
    commands = []
    for one in replies:
        commands.append(await command(wire))
        wire[1].write(one)
    return commands


async def accept_mail(wire: Wire, last_reply: bytes = b"250 2.0.0 queued\r\n") -> None:
    commands = await reply(wire, OK, OK, OK, GO_ON)
    assert commands == ["MAIL FROM:<am@x.example>", "RCPT TO:<a@x.example>", "RCPT TO:<b@x.example>", "DATA"]
    assert (await wire[0].readuntil(END)).startswith(b"Subject: ")
    wire[1].write(last_reply)


async def serve_one_mail(wire: Wire) -> None:
    await greet(wire)
    await accept_mail(wire)


def test_a_reply_of_several_lines_is_quoted_on_one_however_it_is_cut() -> None:
    async def serve(wire: Wire) -> None:
        await greet(wire)
        for one in (
            b"250-2.1.0 yes\r\n250 2.1.0 yes\r\n",
            b"250\r\n",
            b"550-5.1.1 nobody\r\n550 5.1.1 here\r\n",
        ):
            await command(wire)
            for byte in one:
                wire[1].write(bytes((byte,)))
                await asyncio.sleep(0)
        await reply(wire, GO_ON)
        await wire[0].readuntil(END)
        wire[1].write(OK)

    assert outcomes(serve) == ["refuses the recipient b@x.example: 550 5.1.1 nobody 5.1.1 here (see to)"]


def test_no_message_is_sent_if_all_recipients_are_refused_and_nobody_waits_for_the_reply_to_quit() -> None:
    async def serve(wire: Wire) -> None:
        await greet(wire)
        await reply(wire, OK, b"550 no\r\n", b"550 no\r\n")
        assert await command(wire) == "QUIT"
        await is_reconnected.wait()

    async def serve_next(wire: Wire) -> None:
        is_reconnected.set()
        await serve_one_mail(wire)

    is_reconnected = asyncio.Event()
    assert outcomes(serve, serve_next, mails=2) == ["refuses the recipient a@x.example: 550 no (see to)", ""]


def test_a_recipient_who_is_forwarded_or_not_verified_counts_as_accepted() -> None:
    async def serve(wire: Wire) -> None:
        await greet(wire)
        await reply(wire, OK, b"251 will forward\r\n", b"252 cannot verify\r\n", GO_ON)
        await wire[0].readuntil(END)
        wire[1].write(OK)

    assert outcomes(serve) == [""]


def test_a_server_that_does_not_know_ehlo_is_greeted_with_helo() -> None:
    async def serve(wire: Wire) -> None:
        wire[1].write(b"220 here\r\n")
        assert await reply(wire, b"502 what?\r\n", OK) == ["EHLO localhost", "HELO localhost"]
        await accept_mail(wire)

    assert outcomes(serve) == [""]


@pytest.mark.parametrize(
    "replies",
    [
        [b""],
        [b"421 4.7.0 enough for one connection\r\n"],
        [OK, OK],
        [OK, b"421 4.3.2 closing\r\n"],
        [OK, OK, OK, b"421 4.3.2 closing\r\n"],
    ],
)
def test_a_mail_takes_a_new_connection_if_a_reused_one_ends_before_the_message(replies: list[bytes]) -> None:
    async def end(wire: Wire) -> None:
        await serve_one_mail(wire)
        await reply(wire, *replies)

    assert outcomes(end, serve_one_mail, mails=2) == ["", ""]


def test_a_mail_is_not_resent_at_once_if_the_server_may_have_it() -> None:
    async def end(wire: Wire) -> None:
        await serve_one_mail(wire)
        await accept_mail(wire, last_reply=b"")

    assert outcomes(end, mails=2) == ["", "closed the connection on the mail"]


def test_a_reply_too_many_never_makes_a_mail_count_as_delivered() -> None:
    async def serve(wire: Wire) -> None:
        await greet(wire)
        await accept_mail(wire, last_reply=OK + OK)
        await reply(wire, OK, OK, OK, GO_ON)
        # A newer aiosmtplib drops the surplus reply, and so gets as far as the message.
        await wire[0].readuntil(END)
        wire[1].write(b"554 not this one\r\n")

    assert outcomes(serve, serve_one_mail, mails=2) == ["", ""], "the second mail takes a new connection"


def test_plain_text_before_the_handshake_is_not_taken_for_a_reply_over_tls(tmp_path: Path) -> None:
    authority = Authority(tmp_path)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.sign("mail", dns=("mail.example",)))

    async def serve(wire: Wire) -> None:
        await greet(wire, "STARTTLS")
        await reply(wire, b"220 go on\r\n250-here\r\n250 AUTH PLAIN\r\n")
        await wire[1].start_tls(context)
        assert await reply(wire, b"421 over TLS\r\n") == ["EHLO localhost"]

    tls = TlsConfig(ca_file=str(authority.file), server_name="mail.example")
    assert outcomes(serve, config={"require_tls": True, "tls_config": tls}) == ["refuses EHLO: 421 over TLS"]


def test_a_server_that_offers_starttls_and_speaks_no_tls_gets_no_mail() -> None:
    async def serve(wire: Wire) -> None:
        await greet(wire, "STARTTLS")
        await reply(wire, b"220 go on\r\n")
        await wire[0].read(1)
        wire[1].write(b"500 what?\r\n")
        assert b"MAIL" not in await wire[0].read()

    (error,) = outcomes(serve, config={"require_tls": True})
    assert "TLS failed" in error


async def stay_silent(wire: Wire) -> None:
    await wire[0].read()


def test_the_handshake_of_implicit_tls_has_the_time_of_a_reply(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(connection, "reply_s", lambda: 0.01)
    (error,) = outcomes(stay_silent, config={"force_implicit_tls": True})
    assert "does not greet: see smarthost" in error


def test_a_reply_without_end_ends_the_connection() -> None:
    async def serve(wire: Wire) -> None:
        await greet(wire)
        await command(wire)
        while not wire[1].is_closing():
            wire[1].write(b"250-and\r\n" * 1000)
            await wire[1].drain()
            await asyncio.sleep(0)

    assert outcomes(serve) == ["refuses the sender am@x.example: what it answers is not SMTP"]


def refusing(*replies: bytes, offers: tuple[str, ...] = ()) -> Callable[[Wire], Awaitable[None]]:
    """Return a script that answers the commands after EHLO."""

    async def serve(wire: Wire) -> None:
        await greet(wire, *offers)
        await reply(wire, *[one + b"\r\n" for one in replies])

    return serve


@pytest.mark.parametrize(
    ("said", "expected"),
    [
        ("550 发件".encode("gbk"), r"550 \xb7\xa2\xbc\xfe (see from)"),
        ("550 Empfänger ungültig".encode("latin-1"), r"550 Empf\xe4nger ung\xfcltig"),
        ("550 нет".encode(), "550 нет"),
        (b"550 \xff\xff\xff", r"550 \xff\xff\xff"),
        (b"552 5.2.2 mailbox is full", "(make room in the mailbox"),
        (
            b"554 5.2.2 mailbox full; STOREDRV.Submission.Exception:QuotaExceededException",
            "mailbox of auth_username",
        ),
        (b"504 5.5.2 <localhost>: Helo command rejected: need fully-qualified hostname", "smtp_hello"),
        (b"530 5.7.0 Must issue a STARTTLS command first", "(set require_tls: true)"),
        (b"553 5.7.1 <am@x.example>: Sender address rejected: not owned by user ops", "(set from to"),
        (b"554 5.2.252 SendAsDenied; ops@x.example not allowed to send as am@x.example", "(set from to"),
    ],
)
def test_a_refusal_is_quoted_readably_and_gets_the_hint_for_its_words(said: bytes, expected: str) -> None:
    assert expected in outcomes(refusing(said))[0]


@pytest.mark.parametrize(
    ("greeting", "expected"),
    [
        (
            b"* OK [CAPABILITY IMAP4rev1] Dovecot ready.",
            "* OK [CAPABILITY IMAP4rev1] Dovecot ready. (it speaks IMAP",
        ),
        (b"+OK Dovecot ready.", "+OK Dovecot ready. (it speaks POP3: set smarthost"),
        (b"SSH-2.0-OpenSSH_9.2", "SSH-2.0-OpenSSH_9.2 (set smarthost"),
    ],
)
def test_the_greeting_of_another_protocol_is_quoted(greeting: bytes, expected: str) -> None:
    async def serve(wire: Wire) -> None:
        wire[1].write(greeting + b"\r\n")
        await wire[0].read()

    assert expected in outcomes(serve)[0]


@pytest.mark.parametrize("require_tls", [False, True])
def test_a_refused_greeting_names_smtp_hello(*, require_tls: bool) -> None:
    async def serve(wire: Wire) -> None:
        wire[1].write(b"220 here\r\n")
        await reply(wire, *[b"501 5.5.4 Invalid domain name\r\n"] * 2)

    assert (
        "501 5.5.4 Invalid domain name (set hello, or smtp_hello"
        in outcomes(serve, config={"require_tls": require_tls})[0]
    )


_LOGIN = {"auth_username": "ops", "auth_password": Secret("sesame")}


@pytest.mark.parametrize("offers", [("STARTTLS",), ("STARTTLS", "AUTH GSSAPI NTLM")])
def test_a_login_that_is_offered_only_after_starttls_asks_for_require_tls(offers: tuple[str, ...]) -> None:
    (error,) = outcomes(
        refusing(b"530 5.7.57 Client not authenticated to send mail", offers=offers), config=_LOGIN
    )
    assert "set require_tls: true" in error
    assert "auth_password" not in error


def test_the_refusal_of_a_password_by_microsoft_365_names_xoauth2() -> None:
    said = b"535 5.7.139 Authentication unsuccessful, basic authentication is disabled."
    (error,) = outcomes(refusing(b"334 x", b"334 x", said, offers=("AUTH LOGIN XOAUTH2",)), config=_LOGIN)
    assert error.endswith("XOAUTH2 in place of auth_password: see smtp_oauth2 in amfast.yml)")


def test_a_server_that_repeats_the_login_does_not_put_the_password_into_the_error() -> None:
    async def serve(wire: Wire) -> None:
        await greet(wire, "AUTH PLAIN")
        wire[1].write(f"500 what is {await command(wire)}\r\n".encode())

    assert "500 what is AUTH PLAIN <secret> (" in outcomes(serve, config=_LOGIN)[0]
