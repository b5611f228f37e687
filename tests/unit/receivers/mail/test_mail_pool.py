"""When connections to a mail server are kept, shared and ended, and how they log in by XOAUTH2."""

import asyncio
import json
import random
import ssl
from collections.abc import Awaitable, Callable
from pathlib import Path

import pytest
from aiosmtplib import SMTPResponseException

from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.config.addresses import HostPort
from amfast.config.extra_file import losses
from amfast.config.kinds import Secret
from amfast.config.load import loads
from amfast.config.tls import TlsConfig
from amfast.daemon.loop_clock import LoopClock
from amfast.model.notification import Integration, NotifyError
from amfast.model.pace import Destination, Pace, Rate
from amfast.receivers.destinations import destination_of
from amfast.receivers.email import Email
from amfast.receivers.factory import build
from amfast.receivers.mail import connection, pool
from amfast.receivers.mail.errors import CrowdedError, greeting_refusal
from amfast.receivers.mail.pool import SmtpPool, tokens_through
from tests.support.alerts import alert
from tests.support.certificates import Authority
from tests.support.http import GivenHttp, at_once, notification
from tests.support.mail_server import PASSWORD, USER, MailServer, mail_server
from tests.support.templates import renderer
from tests.support.waiting import PATIENCE_S
from tests.unit.receivers.mailing import email, has_patience  # noqa: F401 - a fixture


def served(work: Callable[[MailServer], Awaitable[object]], **server: object) -> MailServer:
    async def main() -> MailServer:
        async with mail_server(**server) as there, asyncio.timeout(PATIENCE_S):
            await work(there)
            return there

    return asyncio.run(main())


async def send(*receivers: Integration) -> None:
    """Send a mail through each receiver, all at once."""
    await asyncio.gather(*(one.notify(notification(alert(alertname="X"))) for one in receivers))


def sharing(shared: SmtpPool, there: MailServer, **config: object) -> Email:
    return Email(email(there, html="", **config).config, 0, shared, renderer(), at_once)


@pytest.mark.parametrize("step", ["MAIL", "RCPT", "DATA"])
def test_a_mail_that_a_used_connection_refuses_takes_a_new_one_at_once(step: str) -> None:
    async def work(there: MailServer) -> None:
        receiver = email(there)
        for _ in range(5):
            await send(receiver)

    there = served(work, mails_max=2, mails_max_at=step)
    assert (len(there.mails), there.connections) == (5, 3)


def test_a_changed_password_file_ends_the_use_of_a_connection(tmp_path: Path) -> None:
    file = tmp_path / "password"

    async def work(there: MailServer) -> None:
        receiver = email(there, auth_username=USER, auth_password_file=str(file))
        file.write_text(PASSWORD)
        await send(receiver)
        file.write_text("wrong")
        await send(receiver)

    with pytest.raises(NotifyError, match="refuses the user name or the password"):
        served(work, users=True)


def test_a_renewed_certificate_is_shown_with_the_next_mail(tmp_path: Path) -> None:
    authority = Authority(tmp_path)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.sign("mail"))
    context.load_verify_locations(authority.file)
    context.verify_mode = ssl.CERT_REQUIRED
    files = authority.sign("client")
    tls = TlsConfig(ca_file=str(authority.file), cert_file=str(files[0]), key_file=str(files[1]))

    async def work(there: MailServer) -> None:
        receiver = email(there, force_implicit_tls=True, tls_config=tls)
        await send(receiver)
        await send(receiver)
        for old, new in zip(files, authority.sign("renewed"), strict=True):
            Path(new).replace(old)
        await send(receiver)

    assert [one.client for one in served(work, tls=context, begins_with_tls=True).mails] == [
        "client",
        "client",
        "renewed",
    ]


def test_an_old_connection_takes_no_further_mail(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pool, "AGE_MAX_S", -1)

    async def work(there: MailServer) -> None:
        receiver = email(there)
        await send(receiver)
        await send(receiver)

    assert served(work).connections == 2


def test_receivers_share_a_connection_only_with_the_same_login() -> None:
    async def work(there: MailServer) -> None:
        shared = SmtpPool()
        for to in ("a@x.example", "b@x.example"):
            await send(sharing(shared, there, to=to, auth_username=USER, auth_password=Secret(PASSWORD)))
        assert there.connections == 1
        await send(sharing(shared, there, auth_username=USER, auth_password=Secret("wrong")))

    with pytest.raises(NotifyError, match="535"):
        served(work, users=True)


def test_an_idle_connection_of_another_receiver_makes_room_when_the_server_is_crowded() -> None:
    async def work(there: MailServer) -> None:
        shared = SmtpPool()
        for name in "abcde":
            await send(sharing(shared, there, hello=name))

    assert len(served(work, connections_max=3).mails) == 5


def test_a_connection_that_is_refused_as_one_too_many_asks_the_queue_to_slow_down() -> None:
    async def work(there: MailServer) -> None:
        receiver = email(there, html="")
        ends = await asyncio.gather(*[send(receiver) for _ in range(30)], return_exceptions=True)
        refusals = [end for end in ends if end is not None]
        assert len(refusals) + len(there.mails) == 30
        assert sum(refusal.is_too_many for refusal in refusals) >= len(refusals) - 1 > 0

    served(work, connections_max=3)


@pytest.mark.parametrize(
    ("greeting", "is_crowded"),
    [("4.3.2 Service not available", False), ("4.7.0 too many connections", True), ("try later", True)],
)
def test_a_server_that_says_that_it_is_not_available_is_down_and_not_crowded(
    greeting: str, is_crowded: bool
) -> None:
    error = greeting_refusal(HostPort("mail", "25"), SMTPResponseException(421, greeting))
    assert isinstance(error, CrowdedError) == is_crowded


def test_microsoft_365_gets_thirty_mails_a_minute_for_each_mailbox() -> None:
    def destination(user: str) -> Destination:
        keys = (
            f"to: a@x.example, from: b@x.example, smarthost: 'SMTP.office365.com:587', auth_username: {user}"
        )
        text = f"route: {{receiver: r}}\nreceivers: [{{name: r, email_configs: [{{{keys}}}]}}]"
        return destination_of(loads(text, "am.yml").receivers[0].integrations[0], renderer())

    assert destination("a").pace == Pace((Rate(30, 60),), concurrency=3, has_pauses=True, lends_reserve=True)
    assert destination("a").digest != destination("b").digest


def token(text: str) -> Answer:
    return Answer(200, json.dumps({"access_token": text, "expires_in": 3600}).encode(), {})


EXTRA = "receivers: {r: {smtp_oauth2: {client_id: am, client_secret: hush, token_url: 'http://t', scopes: [mail]}}}"


def with_token(there: MailServer, http: GivenHttp, more: str = "") -> Integration:
    entry = (
        f"to: a@x.example, from: am@x.example, smarthost: '127.0.0.1:{there.port}', require_tls: false{more}"
    )
    config = loads(
        f"route: {{receiver: r}}\nreceivers: [{{name: r, email_configs: [{{{entry}}}]}}]",
        "am.yml",
        extra=EXTRA,
    )
    mail = SmtpPool(tokens_through(http, LoopClock(), random.Random(1)))
    return build(config.receivers[0], http, mail, renderer(), at_once)[0]


@pytest.mark.parametrize(
    ("more", "user"), [("", "am@x.example"), (", auth_username: ops, auth_password: old", "ops")]
)
def test_a_token_logs_in_and_is_fetched_once(more: str, user: str) -> None:
    http = GivenHttp([token("good")])
    there = served(lambda there: send(*[with_token(there, http, more)] * 3), users=True, token="good")
    assert [one.user for one in there.mails] == [user] * 3
    assert [one["body"] for one in http.asked] == [b"grant_type=client_credentials&scope=mail"]


def test_a_refused_token_is_not_shown_and_is_replaced() -> None:
    async def work(there: MailServer) -> None:
        receiver = with_token(there, GivenHttp([token("revoked"), token("good")]))
        with pytest.raises(
            NotifyError, match=r"refuses the token: 535 5\.7\.3 .*<secret>.* of smtp_oauth2"
        ) as caught:
            await send(receiver)
        assert "revoked" not in str(caught.value)
        await send(receiver)

    assert len(served(work, users=True, token="good").mails) == 1


def test_a_token_server_that_refuses_names_smtp_oauth2() -> None:
    http = GivenHttp([Answer(401, b'{"error":"invalid_client"}', {})])
    with pytest.raises(
        NotifyError, match=r"401 \(invalid_client\) \(see smtp_oauth2 in amfast\.yml\)"
    ) as caught:
        served(lambda there: send(with_token(there, http)), users=True, token="good")
    assert caught.value.reason == "authError"


@pytest.mark.parametrize(
    "answers",
    [
        [Answer(503, b"", {})],
        [Answer(429, b"", {})],
        [Answer(400, b'{"error":"temporarily_unavailable"}', {})],
        [Answer(200, b"<html>Maintenance</html>", {})],
        [HttpError("cannot connect")],
        [Answer(502, b"", {}), Answer(401, b'{"error":"invalid_client"}', {})],
    ],
    ids=["503", "429", "unavailable", "web page", "no connection", "back, but wants the secret in the head"],
)
def test_a_fault_of_the_token_server_is_no_refusal_of_the_credentials(
    answers: list[Answer | HttpError],
) -> None:
    with pytest.raises(NotifyError, match="no token") as caught:
        served(lambda there: send(with_token(there, GivenHttp(answers))), users=True, token="good")
    assert (caught.value.retry, caught.value.reason, caught.value.after_s) == (True, "serverError", 0)


def test_a_token_goes_to_another_host_only_over_tls(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(connection, "_LOOPBACK", ())
    with pytest.raises(NotifyError, match=r"the token would go to .* in the clear"):
        served(lambda there: send(with_token(there, GivenHttp([token("good")]))), users=True, token="good")


def test_only_the_first_mail_server_of_a_receiver_gets_the_token() -> None:
    entries = ", ".join(f"{{to: a@x, from: b@x, smarthost: '{host}:587'}}" for host in "aba")
    config = loads(
        f"route: {{receiver: r}}\nreceivers: [{{name: r, email_configs: [{entries}]}}]", "am.yml", extra=EXTRA
    )
    assert [one.oauth2 is not None for one in config.receivers[0].integrations] == [True, False, True]
    assert "oauth2" not in config.original
    assert next(losses(config)).startswith("receivers.r.smtp_oauth2: ")


def test_a_token_for_a_receiver_without_mails_is_warned_of() -> None:
    (warning,) = loads("route: {receiver: r}\nreceivers: [{name: r}]", "am.yml", extra=EXTRA).warnings
    assert warning.endswith("smtp_oauth2: has no effect, as the receiver has no email_configs")
