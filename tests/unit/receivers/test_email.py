"""Mails, through a real mail server."""

from __future__ import annotations

import asyncio
import re
import socket
import ssl
import subprocess
import sys
from contextlib import suppress
from contextvars import copy_context
from dataclasses import replace
from pathlib import Path

import pytest

import amfast.receivers.email
import tests.support.mail_server
from amfast.config.addresses import HostPort
from amfast.config.kinds import Secret
from amfast.config.receivers.email import EmailConfig
from amfast.config.tls import TlsConfig
from amfast.model.notification import ANSWER_S, Notification, NotifyError
from amfast.receivers import mail_client, smtp, smtp_session
from amfast.receivers.email import Email
from amfast.receivers.mail_client import NetworkMail
from amfast.receivers.payload import Pause
from tests.support.alerts import alert
from tests.support.certificates import Authority
from tests.support.http import at_once, notification
from tests.support.mail_server import CRAM_SECRET, PASSWORD, USER, Mail, MailServer, mail_server
from tests.support.templates import renderer
from tests.support.waiting import PATIENCE_S

Certificates = tuple[ssl.SSLContext, TlsConfig]
LOGIN = {"auth_username": USER, "auth_password": Secret(PASSWORD)}


@pytest.fixture(autouse=True, params=[True, False], ids=["pipelining", "one by one"])
def takes_several(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """The servers of each test take several commands at once, and then one after the other."""
    monkeypatch.setattr(tests.support.mail_server, "TAKES_SEVERAL", request.param)


@pytest.fixture(autouse=True)
def has_patience(monkeypatch: pytest.MonkeyPatch) -> None:
    """Connections are kept and waited for also where the machine is busy for seconds."""
    for module, name in ((smtp, "THERE_S"), (mail_client, "SOON_S"), (mail_client, "KEPT_S")):
        monkeypatch.setattr(module, name, PATIENCE_S)


@pytest.fixture(scope="module")
def certificates(tmp_path_factory: pytest.TempPathFactory) -> Certificates:
    """What a server shows, and what makes a client trust it."""
    authority = Authority(tmp_path_factory.mktemp("certificates"))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.sign("mail", dns=("mail.example",)))
    return context, TlsConfig(ca_file=str(authority.file))


def email(server: MailServer, pause: Pause = at_once, **config: object) -> Email:
    values = {"to": "a@x.example", "sender": "am@x.example", "require_tls": False} | config
    values.setdefault("smarthost", HostPort("127.0.0.1", str(server.port)))
    return Email(EmailConfig(**values), 0, NetworkMail(), renderer(), pause)


def mailed(told: Notification | None = None, *, config: dict | None = None, **server: object) -> Mail:
    """The one mail that a server takes from a receiver."""

    async def main() -> Mail:
        async with mail_server(**server) as there:
            await email(there, **(config or {})).notify(told or notification(alert(alertname="X")))
            assert len(there.mails) == 1
            return there.mails[0]

    return asyncio.run(main())


def refused(*, config: dict | None = None, **server: object) -> NotifyError:
    with pytest.raises(NotifyError) as caught:
        mailed(config=config, **server)
    return caught.value


def test_a_mail_says_what_the_templates_say() -> None:
    mail = mailed(config={"text": ".{{ .Status }}\n.\n.dot", "html": "<b>ü</b>"})
    assert (mail.sender, mail.recipients, mail.hello) == ("am@x.example", ["a@x.example"], "localhost")
    assert mail.message["Subject"] == "[FIRING:1] X"
    assert (mail.part("plain"), mail.part("html")) == (".firing\r\n.\r\n.dot", "<b>ü</b>")


def test_a_mail_goes_over_starttls(certificates: Certificates) -> None:
    context, trusting = certificates
    assert mailed(tls=context, config={"require_tls": True, "tls_config": trusting}).is_tls


def test_a_mail_goes_over_a_connection_that_begins_with_tls(certificates: Certificates) -> None:
    context, trusting = certificates
    config = {"force_implicit_tls": True, "tls_config": trusting}
    assert mailed(tls=context, begins_with_tls=True, config=config).is_tls


@pytest.mark.parametrize(
    ("without", "secrets"),
    [
        (("CRAM-MD5", "LOGIN"), {"auth_password": Secret(PASSWORD)}),
        (("CRAM-MD5", "PLAIN"), {"auth_password": Secret(PASSWORD)}),
        ((), {"auth_secret": Secret(CRAM_SECRET)}),
        (("CRAM-MD5",), {"auth_password": Secret(PASSWORD), "auth_secret": Secret(CRAM_SECRET)}),
    ],
    ids=["PLAIN", "LOGIN", "CRAM-MD5", "another one than there is a secret for"],
)
def test_a_user_is_known_by_any_way(without: tuple[str, ...], secrets: dict) -> None:
    assert mailed(users=True, without=without, config={"auth_username": USER, **secrets}).user == USER


def test_a_password_in_a_file_is_read_for_each_mail(tmp_path: Path) -> None:
    file = tmp_path / "password"
    config = {"auth_username": USER, "auth_password_file": str(file)}
    assert "cannot read auth_password_file" in str(refused(users=True, config=config))
    file.write_text(f"{PASSWORD}\n")
    assert mailed(users=True, config=config).user == USER


def test_what_is_wrong_with_tls_is_said_with_what_to_do(certificates: Certificates) -> None:
    context, trusting = certificates
    other = {"require_tls": True, "tls_config": replace(trusting, server_name="other.example")}
    for error, what_to_do in (
        (refused(config={"require_tls": True}), "set require_tls: false"),
        (refused(tls=context, config={"require_tls": True}), "tls_config.ca_file"),
        (refused(tls=context, config=other), "tls_config.server_name"),
        (refused(config={"force_implicit_tls": True}), "set force_implicit_tls: false"),
    ):
        assert what_to_do in str(error)
        assert error.retry, "somebody may put it right"


def test_a_server_that_does_not_listen_is_tried_again() -> None:
    with socket.create_server(("127.0.0.1", 0)) as other:
        nobody = HostPort("127.0.0.1", str(other.getsockname()[1]))
    error = refused(config={"smarthost": nobody})
    assert (str(error), error.retry) == (f"cannot connect to {nobody}: Connection refused", True)


def test_the_connection_is_ended_whether_a_mail_was_taken_or_not(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(mail_client, "KEPT_S", 0.01)

    async def main(refused: dict) -> int:
        async with mail_server(refused=refused) as there, asyncio.timeout(PATIENCE_S):
            with suppress(NotifyError):
                await email(there).notify(notification(alert(alertname="X")))
            await there.is_left.wait()
            return there.quits

    assert [asyncio.run(main(refused)) for refused in ({}, {"a@x.example": "550 5.1.1 gone"})] == [1, 1]


def test_mails_that_follow_one_another_share_a_connection_as_long_as_the_server_keeps_it() -> None:
    async def main() -> None:
        async with mail_server(users=True) as there:
            mail, told = email(there, **LOGIN), notification(alert(alertname="X"))
            await mail.notify(told)
            await mail.notify(notification(alert(alertname="Y")))
            assert (there.connections, [one.user for one in there.mails]) == (1, [USER, USER])
            there.forget_all()
            await mail.notify(notification(alert(alertname="Z")))
            assert (there.connections, len(there.mails)) == (2, 3)

    asyncio.run(main())


def burst(count: int, **server: object) -> MailServer:
    """What a server sees of so many mails at once, the last of which is given up on."""

    async def main() -> MailServer:
        async with mail_server(**server) as there, asyncio.timeout(PATIENCE_S):
            mail = email(there)
            attempts = [
                asyncio.create_task(mail.notify(notification(alert(alertname="X", n=str(n)))))
                for n in range(count)
            ]
            await asyncio.sleep(0)
            attempts[-1].cancel()
            await asyncio.gather(*attempts, return_exceptions=True)
            assert [one.cancelled() for one in attempts] == [False] * (count - 1) + [True]
            return there

    return asyncio.run(main())


def test_many_mails_at_once_share_some_connections() -> None:
    there = burst(3 * mail_client.BUSY_MAX)
    assert (there.connections, len(there.mails)) == (mail_client.BUSY_MAX, 3 * mail_client.BUSY_MAX - 1)


def test_no_mail_waits_long_for_the_connection_of_another(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(mail_client, "BUSY_MAX", 1)
    monkeypatch.setattr(mail_client, "SOON_S", 0.01)
    monkeypatch.setattr(smtp, "verdict_s", lambda: 0.3)
    there = burst(4, silent=1)
    assert there.connections > 1
    assert len(there.mails) == 3


def test_a_connection_on_which_nobody_answers_any_more_delays_no_mail(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(smtp, "THERE_S", 0.1)

    async def main() -> None:
        async with mail_server() as there, asyncio.timeout(PATIENCE_S / 2):
            mail = email(there)
            await mail.notify(notification(alert(alertname="X")))
            there.is_forgotten = True
            await mail.notify(notification(alert(alertname="Y")))
            assert (there.connections, len(there.mails)) == (2, 2)

    asyncio.run(main())


def test_a_port_that_begins_with_tls_is_thought_of_when_nobody_greets(
    certificates: Certificates, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(smtp_session, "ANSWER_S", 0.1)
    error = refused(tls=certificates[0], begins_with_tls=True)
    assert "does not greet: if it begins with TLS, set force_implicit_tls: true" in str(error)


@pytest.mark.parametrize(
    ("config", "says"),
    [
        (
            {"auth_username": USER, "auth_password": Secret("wrong-one")},
            "refuses the user name or the password: 535",
        ),
        ({"auth_username": USER}, "PLAIN and LOGIN need auth_password"),
        ({}, "530 5.7.0 Authentication required (see require_tls, auth_username"),
    ],
)
def test_a_server_that_wants_to_know_who_we_are(config: dict, says: str) -> None:
    error = refused(users=True, config=config)
    assert says in str(error)
    assert error.reason == "authError"


def test_a_server_that_relays_for_users_only_says_less_than_we_do() -> None:
    refusals = {"a@x.example": "554 5.7.1 Relay access denied"}
    error = refused(users=True, relays=True, refused=refusals)
    assert str(error).endswith("5.7.1 Relay access denied (nobody has logged in, see auth_username)")
    error = refused(refused=refusals)
    assert str(error).endswith("5.7.1 Relay access denied")


@pytest.mark.parametrize("said", ["501 5.1.3 bad address", "550 5.1.1 nobody of that name"])
def test_what_is_refused_for_good_is_left_alone_for_a_while(said: str) -> None:
    error = refused(refused={"a@x.example": said})
    assert str(error).endswith(f"refuses the recipient a@x.example: {said}")
    assert (error.retry, error.reason, error.after_s) == (True, "clientError", 300)
    error = refused(refused={"a@x.example": "451 4.7.1 greylisted"})
    assert (error.retry, error.reason, error.after_s) == (True, "serverError", 0)


TWO = {"to": "a@x.example, b@x.example"}


def sent(
    attempts: int, refusals: dict, config: dict | None = None, **server: object
) -> tuple[list[list[str]], str, Notification]:
    """Who got the mail in each attempt, how the last one failed, and the notification."""

    async def main() -> tuple[list[list[str]], str, Notification]:
        told, error = notification(alert(alertname="X")), ""
        async with mail_server(refused=refusals, **server) as there:
            receiver = email(there, **(config or TWO))
            for _ in range(attempts):
                error = ""
                try:
                    await receiver.notify(told)
                except NotifyError as caught:
                    error = str(caught)
        return [mail.recipients for mail in there.mails], error, told

    return asyncio.run(main())


def test_a_recipient_who_is_refused_keeps_no_other_from_the_mail() -> None:
    mails, error, told = sent(1, {"a@x.example": "550 5.1.1 gone"})
    assert (mails, error) == ([["b@x.example"]], "")
    assert told.trouble.endswith("refuses the recipient a@x.example: 550 5.1.1 gone")


def test_a_server_that_says_that_it_goes_is_asked_nothing_more() -> None:
    mails, error, _ = sent(1, {"a@x.example": "421 4.3.2 closing"})
    assert mails == []
    assert error.endswith("refuses the recipient a@x.example: 421 4.3.2 closing")


def test_who_was_refused_for_the_time_being_gets_the_mail_later_and_the_others_do_not_get_it_again() -> None:
    greylisted = ["451 4.7.1 greylisted"] * 2
    mails, error, told = sent(3, {"a@x.example": greylisted})
    assert (mails, error, told.trouble) == ([["b@x.example"], ["a@x.example"]], "", "")


@pytest.mark.parametrize("said", ["450 4.2.0 greylisted", "452 4.2.2 mailbox full"])
def test_every_attempt_fails_while_a_recipient_is_refused_for_the_time_being(said: str) -> None:
    mails, error, _ = sent(30, {"a@x.example": said})
    assert mails == [["b@x.example"]]
    assert error.startswith("1 of 2 recipients got the mail: ")
    assert error.endswith(f"refuses the recipient a@x.example: {said}")


def test_a_recipient_who_is_refused_in_many_notifications_gets_each_of_them() -> None:
    async def main() -> list[list[str]]:
        async with mail_server(refused={"a@x.example": ["450 4.2.0 greylisted"] * 20}) as there:
            receiver = email(there, **TWO)
            notifications = [notification(alert(alertname="X", n=str(n))) for n in range(20)]
            for one in notifications:
                with pytest.raises(NotifyError, match="greylisted"):
                    await receiver.notify(one)
            for one in notifications:
                await receiver.notify(one)
        return [mail.recipients for mail in there.mails]

    assert asyncio.run(main()) == [["b@x.example"]] * 20 + [["a@x.example"]] * 20


THREE = {"to": "a@x.example, b@x.example, c@x.example"}


def test_who_is_refused_for_good_is_named_while_another_is_waited_for_and_afterwards() -> None:
    _, error, _ = sent(1, {"a@x.example": "550 5.1.1 gone", "b@x.example": "450 busy"}, THREE)
    assert "a@x.example: 550 5.1.1 gone" in error
    assert "b@x.example: 450 busy" in error
    mails, error, told = sent(2, {"a@x.example": "550 5.1.1 gone", "b@x.example": ["450 busy"]}, THREE)
    assert (mails, error) == ([["c@x.example"], ["b@x.example"]], "")
    assert told.trouble.endswith("a@x.example: 550 5.1.1 gone")


def test_who_is_refused_for_good_does_not_delay_the_next_attempt_for_another() -> None:
    error = refused(refused={"a@x.example": "550 5.1.1 gone", "b@x.example": "450 busy"}, config=TWO)
    assert (error.retry, error.reason, error.after_s) == (True, "serverError", 0)


@pytest.mark.parametrize("said", ["452 4.5.3 too many recipients", "552 5.5.3 no more", "552 enough"])
def test_who_is_one_too_many_for_a_mail_gets_another_in_the_same_attempt(said: str) -> None:
    mails, error, told = sent(1, {}, THREE, recipients_max=1, too_many=said)
    assert (mails, error, told.trouble) == ([["a@x.example"], ["b@x.example"], ["c@x.example"]], "", "")


@pytest.mark.parametrize("said", ["552 5.5.3 no more", "552 Too many recipients", "550 5.5.3 no more"])
def test_too_many_recipients_is_no_refusal_for_good_whatever_its_code(said: str) -> None:
    assert sent(1, {"b@x.example": said})[1].endswith(f"b@x.example: {said}")
    mails, error, told = sent(2, {"b@x.example": [said] * 2})
    assert (mails, error, told.trouble) == ([["a@x.example"], ["b@x.example"]], "", "")


def test_a_mailbox_that_is_full_for_good_is_not_taken_for_one_recipient_too_many() -> None:
    mails, error, told = sent(1, {"b@x.example": "552 5.2.2 mailbox full"})
    assert (mails, error) == ([["a@x.example"]], "")
    assert told.trouble.endswith("refuses the recipient b@x.example: 552 5.2.2 mailbox full")


def test_where_the_server_goes_amid_the_recipients_all_get_the_mail_in_the_next_attempt() -> None:
    mails, error, _ = sent(2, {"b@x.example": ["421 4.3.2 closing"]}, THREE)
    assert (mails, error) == ([["a@x.example", "b@x.example", "c@x.example"]], "")


def test_who_has_the_mail_does_not_get_it_again_where_the_server_goes_before_the_rest_have_it() -> None:
    mails, error, _ = sent(2, {"b@x.example": ["421 4.3.2 closing"]}, recipients_max=1)
    assert (mails, error) == ([["a@x.example"], ["b@x.example"]], "")


def test_who_was_accepted_for_a_mail_that_is_then_refused_gets_it_in_the_next_attempt() -> None:
    refusals = {"a@x.example": ["450 busy"], "": ["451 4.3.0 cannot queue"]}
    mails, error, _ = sent(2, refusals)
    assert (mails[-1], error) == (["a@x.example", "b@x.example"], "")


def test_a_recipient_who_is_refused_on_a_kept_connection_gets_the_mail_later() -> None:
    async def main() -> list[list[str]]:
        async with mail_server(refused={"a@x.example": ["250 yes", "450 busy"]}) as there:
            receiver, second = email(there, **TWO), notification(alert(alertname="Y"))
            await receiver.notify(notification(alert(alertname="X")))
            with pytest.raises(NotifyError, match="450 busy"):
                await receiver.notify(second)
            assert there.connections == 1
            await receiver.notify(second)
        return [mail.recipients for mail in there.mails]

    assert asyncio.run(main()) == [["a@x.example", "b@x.example"], ["b@x.example"], ["a@x.example"]]


@pytest.mark.parametrize(
    ("server", "status", "says"),
    [
        (
            {"refused": {"a@x.example": "450 busy"}},
            1,
            r"failed .* 1 of 2 .* 450 busy \(a node would try again",
        ),
        ({"refused": {"a@x.example": "550 gone"}}, 0, r"delivered .* not all of it worked: .* 550 gone$"),
        ({"recipients_max": 1}, 0, r"delivered in \S+ s$"),
    ],
)
def test_the_tool_says_who_lacks_the_mail(server: dict, status: int, says: str, tmp_path: Path) -> None:
    async def main() -> subprocess.CompletedProcess[str]:
        async with mail_server(**server) as there:
            file = tmp_path / "alertmanager.yml"
            file.write_text(
                "route: {receiver: team}\nreceivers: [{name: team, email_configs: [{require_tls: false, "
                f"to: '{TWO['to']}', from: am@x.example, smarthost: '127.0.0.1:{there.port}'}}]}}]"
            )
            command = [sys.executable, "-m", "amfast.tool", "receivers", "test", f"--config.file={file}"]
            return await asyncio.to_thread(subprocess.run, command, capture_output=True, text=True)

    ended = asyncio.run(main())
    assert ended.returncode == status
    assert re.search(says, ended.stdout)


def test_an_entry_that_is_no_address_keeps_no_other_from_the_mail() -> None:
    mails, _, told = sent(1, {}, {"to": "{{ .CommonLabels.owner }}@x.example, b@x.example"})
    assert mails == [["b@x.example"]]
    assert told.trouble == "to: no address at '@x.example, b@x.example'"


def test_only_who_has_other_letters_in_the_address_needs_a_server_that_knows_them() -> None:
    mail = mailed(config={"to": "zoë@x.example, b@bücher.example"})
    assert (mail.recipients, mail.options) == (["zoë@x.example", "b@xn--bcher-kva.example"], ["SMTPUTF8"])
    assert mailed(config={"to": "b@bücher.example"}).options == []
    mails, _, told = sent(1, {}, {"to": "zoë@x.example, b@bücher.example"}, utf8=False)
    assert mails == [["b@xn--bcher-kva.example"]]
    assert "zoë@x.example: 550 it knows only ASCII in addresses" in told.trouble


@pytest.mark.parametrize(
    ("config", "says"),
    [
        ({"to": "{{ .CommonLabels.nobody }}"}, "to: no address"),
        ({"to": "nobody"}, "to: no address at 'nobody'"),
        ({"sender": "a@x.example, b@x.example"}, "from has to be one address: it has 2"),
        ({"hello": "my host"}, "hello has to be a host name"),
    ],
)
def test_what_no_other_attempt_can_change_ends_it(config: dict, says: str) -> None:
    error = refused(config=config)
    assert (str(error), error.retry) == (says, False)


def test_a_template_that_fails_leaves_a_mail_that_says_so() -> None:
    wrong = "{{ .CommonLabels.alertname.x }}"
    headers = (("Subject", f"about {wrong}"), ("X-Team", wrong))
    told = notification(alert(alertname="X", markup="<b>"))
    mail = mailed(told, config={"html": f"<p>{wrong}</p>", "text": f"This is {wrong}", "headers": headers})
    assert mail.message["Subject"] == "about (the template failed, see the log)"
    assert "X-Team" not in mail.message
    assert mail.part("plain") == "This is (the template failed, see the log)"
    assert "<p>(the template failed, see the log)</p>" in mail.part("html")
    assert "alertname" in mail.part("html")
    assert "&lt;b&gt;" in mail.part("html")


def test_a_mail_that_is_too_long_for_the_server_tells_of_fewer_alerts(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(amfast.receivers.email, "FEW", 10)
    ended = [alert(alertname="X", n=f"{n:050}", starts=-9, ends=-1) for n in range(100)]
    told = notification(*ended, alert(alertname="X", n="z, which fires"))
    config = {"html": "", "text": "{{ range .Alerts }}{{ .Labels.n }}, {{ end }}"}
    mail = mailed(told, size_max=3000, config=config)
    assert mail.message["Subject"] == "[FIRING:1] X (the first 10 alerts)"
    assert mail.part("plain").startswith("z, which fires, ")
    assert mail.part("plain").count(", ") == 11
    assert "the server takes 3000; the mail tells of 10 alerts only" in told.trouble


def test_a_mail_of_many_alerts_is_written_while_other_things_go_on() -> None:
    told = notification(*(alert(alertname="X", n=f"{n:04}") for n in range(2000)))
    mail = mailed(told, config={"html": "", "text": "{{ range .Alerts }}{{ .Labels.n }}\n{{ end }}"})
    assert mail.part("plain").split() == [f"{n:04}" for n in range(2000)]


def test_a_mail_that_is_given_up_on_is_not_delivered() -> None:
    reached = asyncio.Event()

    async def stuck() -> None:
        reached.set()
        await asyncio.Event().wait()

    async def main() -> MailServer:
        async with mail_server() as there:
            receiver = email(there, pause=stuck, text="x" * 200_000)
            attempt = asyncio.create_task(receiver.notify(notification(alert(alertname="X"))))
            await reached.wait()
            attempt.cancel()
            await asyncio.wait([attempt])
            await there.is_left.wait()
        return there

    assert asyncio.run(main()).mails == []


def test_a_server_that_refuses_a_mail_while_it_is_sent_is_heard() -> None:
    has_refused, has_ended = asyncio.Event(), asyncio.Event()

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        for answer in (b"220 x", b"250 x", b"250 x", b"250 x", b"354 x", b"552 5.3.4 too large"):
            writer.write(answer + b"\r\n")
            await reader.readline()
        has_refused.set()
        with suppress(ConnectionError):
            await reader.read()
        writer.close()
        has_ended.set()

    steps = 0

    async def pause() -> None:
        nonlocal steps
        steps += 1
        if steps > 1:
            await has_refused.wait()
            await asyncio.sleep(0.01)

    async def main() -> None:
        server = await asyncio.start_server(serve, "127.0.0.1", 0)
        smarthost = HostPort("127.0.0.1", str(server.sockets[0].getsockname()[1]))
        async with server:
            told = notification(alert(alertname="X"))
            with pytest.raises(NotifyError, match=r"refuses the mail: 552 5.3.4 too large \(group by more"):
                await email(MailServer(), pause, smarthost=smarthost, text="x" * 3_000_000).notify(told)
            await has_ended.wait()

    asyncio.run(main())
    assert steps < 10, "the rest was not sent"


def test_a_mail_that_was_given_up_on_while_the_server_was_slow_is_never_complete(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(smtp, "_BYTES_A_STEP", 1 << 30)

    async def main() -> bytes:
        taken: asyncio.Future[bytes] = asyncio.get_running_loop().create_future()
        given_up, written = asyncio.Event(), asyncio.Event()

        async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            for answer in (b"220 x", b"250 x", b"250 x", b"250 x", b"354 x"):
                writer.write(answer + b"\r\n")
                await reader.readline()
            data = await reader.read(1)
            written.set()
            await given_up.wait()
            with suppress(ConnectionError):
                while more := await reader.read(1 << 20):
                    data += more
            writer.close()
            taken.set_result(data)

        server = await asyncio.start_server(serve, "127.0.0.1", 0)
        smarthost = HostPort("127.0.0.1", str(server.sockets[0].getsockname()[1]))
        async with server:
            receiver = email(MailServer(), smarthost=smarthost, text="x" * 10_000_000)
            attempt = asyncio.create_task(receiver.notify(notification(alert(alertname="X"))))
            await written.wait()
            attempt.cancel()
            await asyncio.wait([attempt])
            given_up.set()
            return await taken

    assert b"\r\n.\r\n" not in asyncio.run(main())


def test_a_mail_is_sent_again_in_time_where_the_server_does_not_say_that_it_took_it(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Whoever has both sees one, as they have the same Message-Id."""
    monkeypatch.setattr(smtp, "VERDICT_S_MIN", 0.01)

    async def main() -> list[Mail]:
        async with mail_server(silent=1) as there:
            receiver, told = email(there), notification(alert(alertname="X"))
            ANSWER_S.set(0.2)
            with pytest.raises(NotifyError, match="does not answer to the mail") as caught:
                await receiver.notify(told)
            assert caught.value.retry
            ANSWER_S.set(60)
            await receiver.notify(told)
            return there.mails

    first, second = asyncio.run(asyncio.wait_for(main(), PATIENCE_S))
    assert first.message["Message-Id"] == second.message["Message-Id"]


@pytest.mark.parametrize(("others_get_s", "it_gets_s"), [(10, 60), (150, 150)])
def test_a_server_that_looks_into_mails_gets_a_minute_for_each_however_short_flushes_are(
    others_get_s: float, it_gets_s: float
) -> None:
    context = copy_context()
    context.run(ANSWER_S.set, others_get_s)
    assert context.run(smtp.verdict_s) == it_gets_s


def talked(*answers: bytes) -> NotifyError:
    """Why a mail failed that a server answered so; without an answer it ends the connection."""

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        for number, answer in enumerate(answers):
            if number:
                await reader.readline()
            writer.write(answer + b"\r\n")
        writer.close()

    async def main() -> None:
        server = await asyncio.start_server(serve, "127.0.0.1", 0)
        smarthost = HostPort("127.0.0.1", str(server.sockets[0].getsockname()[1]))
        async with server:
            await email(MailServer(), smarthost=smarthost).notify(notification(alert(alertname="X")))

    with pytest.raises(NotifyError) as caught:
        asyncio.run(main())
    return caught.value


@pytest.mark.parametrize(
    ("answers", "says"),
    [
        ([], "does not greet"),
        ([b"421 4.3.2 too many connections"], "refuses connections: 421 4.3.2 too many connections"),
        ([b"554 no mail here"], "refuses connections: 554 no mail here"),
        ([b"HTTP/1.1 400 Bad Request"], "refuses connections: what it answers is not SMTP"),
        ([b"220 x"], "closed the connection on EHLO"),
        ([b"220 x", b"250 x", b"250 x"], "closed the connection on the recipient a@x.example"),
        ([b"220 x", b"250 x", b"250 x", b"250 x", b"354 x"], "closed the connection on the mail"),
    ],
)
def test_a_server_that_fails_is_tried_again(answers: list[bytes], says: str) -> None:
    error = talked(*answers)
    assert says in str(error)
    assert (error.retry, error.reason, error.after_s) == (True, "other", 0)
