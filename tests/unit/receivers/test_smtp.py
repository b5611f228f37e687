"""The conversation with mail servers that say and do what few of them do."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import Awaitable, Callable
from contextlib import suppress
from pathlib import Path

import pytest
import uvloop

from amfast.config.addresses import HostPort
from amfast.config.receivers.email import EmailConfig
from amfast.config.tls import TlsConfig
from amfast.model.notification import NotifyError
from amfast.receivers import smtp
from amfast.receivers.email import Email
from amfast.receivers.mail_client import NetworkMail
from tests.support.alerts import alert
from tests.support.certificates import Authority
from tests.support.http import at_once, notification
from tests.support.templates import renderer
from tests.support.waiting import PATIENCE_S

Wire = tuple[asyncio.StreamReader, asyncio.StreamWriter]
_CONFIG = {"to": "a@x.example, b@x.example", "sender": "am@x.example", "require_tls": False}


@pytest.fixture(autouse=True)
def has_patience(monkeypatch: pytest.MonkeyPatch) -> None:
    """A connection is kept also where the machine is busy for a second."""
    monkeypatch.setattr(smtp, "THERE_S", PATIENCE_S)


def met(
    *connections: Callable[[Wire], Awaitable[None]], mails: int = 1, config: dict | None = None
) -> list[str]:
    """What came of each mail, sent one after the other, where each connection is served in its own way."""

    async def main() -> list[str]:
        waiting, said, ended = iter(connections), [], asyncio.Semaphore(0)

        async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            with suppress(ConnectionError, asyncio.IncompleteReadError):
                await next(waiting)((reader, writer))
            writer.close()
            ended.release()

        server = await asyncio.start_server(serve, "127.0.0.1", 0)
        smarthost = HostPort("127.0.0.1", str(server.sockets[0].getsockname()[1]))
        async with server, asyncio.timeout(PATIENCE_S):
            receiver = Email(
                EmailConfig(**{"smarthost": smarthost, **_CONFIG, **(config or {})}),
                0, NetworkMail(), renderer(), at_once,
            )  # fmt: skip
            for _ in range(mails):
                told = notification(alert(alertname="X"))
                try:
                    await receiver.notify(told)
                except NotifyError as error:
                    said.append(str(error).partition(" ")[2])
                else:
                    said.append(told.trouble.partition(" ")[2])
            for _ in connections:
                await ended.acquire()
        return said

    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:  # as the node has it
        return runner.run(main())


async def greet(wire: Wire, *offers: str) -> None:
    """Say hello, and what the server can."""
    reader, writer = wire
    writer.write(b"220 here\r\n")
    await reader.readline()
    writer.write("".join(f"250-{one}\r\n" for one in ("here", *offers)).encode() + b"250 HELP\r\n")


async def lines(wire: Wire, count: int) -> list[str]:
    return [(await wire[0].readuntil(b"\r\n")).decode().strip() for _ in range(count)]


async def take_mail(wire: Wire, answers: bytes = b"250 yes\r\n" * 3 + b"354 go on\r\n") -> None:
    """Hear all that is said about a mail before the first answer."""
    said = await lines(wire, 4)
    assert [one.partition(":")[0] for one in said] == ["MAIL FROM", "RCPT TO", "RCPT TO", "DATA"]
    wire[1].write(answers)
    assert (await wire[0].readuntil(b"\r\n.\r\n")).startswith(b"Subject: ")
    wire[1].write(b"250 2.0.0 queued\r\n")


def test_a_mail_waits_for_two_answers_only_where_the_server_takes_several_commands() -> None:
    async def serve(wire: Wire) -> None:
        await greet(wire, "PIPELINING")
        await take_mail(wire)
        await take_mail(wire)

    assert met(serve, mails=2) == ["", ""]


def test_answers_are_understood_however_they_are_cut() -> None:
    async def serve(wire: Wire) -> None:
        await greet(wire, "PIPELINING")
        answers = (
            b"250-2.1.0 yes\r\n250 2.1.0 yes\r\n250\r\n550-5.1.1 nobody\r\n550 5.1.1 here\r\n354 go on\r\n"
        )
        await lines(wire, 4)
        for byte in answers:
            wire[1].write(bytes((byte,)))
            await asyncio.sleep(0)
        await wire[0].readuntil(b"\r\n.\r\n")
        wire[1].write(b"250 2.0.0 queued\r\n")

    assert met(serve) == ["refuses the recipient b@x.example: 550 5.1.1 nobody 5.1.1 here"]


def test_a_mail_to_nobody_is_empty_where_the_server_wants_it_all_the_same() -> None:
    rest: list[bytes] = []

    async def serve(wire: Wire) -> None:
        await greet(wire, "PIPELINING")
        await lines(wire, 4)
        wire[1].write(b"250 yes\r\n550 no\r\n550 no\r\n354 go on\r\n")
        rest.append(await wire[0].read())

    assert met(serve) == ["refuses the recipient a@x.example: 550 no"]
    assert rest == [b".\r\nQUIT\r\n"]


@pytest.mark.parametrize(
    "answers",
    [
        b"",
        b"421 4.7.0 enough for one connection\r\n",
        b"250 yes\r\n250 yes\r\n",
        b"250 yes\r\n421 4.3.2 closing\r\n",
    ],
)
def test_a_mail_goes_over_another_connection_where_a_kept_one_ends_before_it_is_told(answers: bytes) -> None:
    async def end(wire: Wire) -> None:
        await greet(wire, "PIPELINING")
        await take_mail(wire)
        await lines(wire, 4)
        wire[1].write(answers)

    async def serve(wire: Wire) -> None:
        await greet(wire, "PIPELINING")
        await take_mail(wire)

    assert met(end, serve, mails=2) == ["", ""]


def test_a_mail_is_not_sent_over_another_connection_where_the_server_may_have_it() -> None:
    async def end(wire: Wire) -> None:
        await greet(wire, "PIPELINING")
        await take_mail(wire)
        await lines(wire, 4)
        wire[1].write(b"250 yes\r\n" * 3 + b"354 go on\r\n")
        await wire[0].readuntil(b"\r\n.\r\n")

    assert met(end, mails=2) == ["", "closed the connection on the mail"]


def test_what_comes_before_tls_begins_is_not_taken_for_an_answer_over_tls(tmp_path: Path) -> None:
    authority, heard = Authority(tmp_path), []
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.sign("mail", dns=("mail.example",)))

    async def serve(wire: Wire) -> None:
        await greet(wire, "STARTTLS")
        await lines(wire, 1)
        wire[1].write(b"220 go on\r\n250-here\r\n250 AUTH PLAIN\r\n")
        await wire[1].start_tls(context)
        heard.extend(await lines(wire, 1))

    tls = TlsConfig(ca_file=str(authority.file), server_name="mail.example")
    (error,) = met(serve, config={"require_tls": True, "tls_config": tls})
    assert heard == ["EHLO localhost"]
    assert error.endswith("closed the connection on EHLO")


def test_a_server_that_speaks_no_tls_after_all_is_left() -> None:
    async def serve(wire: Wire) -> None:
        await greet(wire, "STARTTLS")
        await lines(wire, 1)
        wire[1].write(b"220 go on\r\n")
        await wire[0].read(1)
        wire[1].write(b"500 what?\r\n")
        await wire[0].read()

    (error,) = met(serve, config={"require_tls": True})
    assert "TLS failed" in error


def test_a_server_that_talks_without_end_is_not_listened_to() -> None:
    async def serve(wire: Wire) -> None:
        await greet(wire, "PIPELINING")
        await lines(wire, 4)
        while not wire[1].is_closing():
            wire[1].write(b"250-and\r\n" * 1000)
            await wire[1].drain()

    assert met(serve) == ["refuses the sender am@x.example: what it answers is not SMTP"]
