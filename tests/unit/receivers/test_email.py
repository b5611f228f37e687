"""The email receiver, tested against a real mail server."""

import asyncio
import re
import socket
import ssl
import subprocess
import sys
from contextlib import suppress
from contextvars import copy_context
from copy import replace
from pathlib import Path

import pytest
import uvloop

from amfast.config.addresses import HostPort
from amfast.config.kinds import Secret
from amfast.config.tls import TlsConfig
from amfast.model.notification import ANSWER_S, Notification, NotifyError
from amfast.receivers.default_timeout import DefaultTimeout
from amfast.receivers.email import Email
from amfast.receivers.mail import connection, pool
from amfast.receivers.mail.pool import SmtpPool
from amfast.runtime.timeouts import Timeouts
from tests.support.alerts import alert
from tests.support.certificates import Authority
from tests.support.http import at_once, notification
from tests.support.mail_server import CRAM_SECRET, PASSWORD, USER, Mail, MailServer, mail_server
from tests.support.templates import renderer
from tests.support.waiting import PATIENCE_S
from tests.unit.receivers.mailing import (
    email,
    has_patience,  # noqa: F401 - a fixture
    mailed,
    refused,
)

Certificates = tuple[ssl.SSLContext, TlsConfig]
LOGIN = {"auth_username": USER, "auth_password": Secret(PASSWORD)}


@pytest.fixture(scope="module")
def certificates(tmp_path_factory: pytest.TempPathFactory) -> Certificates:
    """Return the TLS context of a server, and a configuration that trusts it."""
    authority = Authority(tmp_path_factory.mktemp("certificates"))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.sign("mail", dns=("mail.example",)))
    return context, TlsConfig(ca_file=str(authority.file))


def test_a_mail_has_what_the_templates_render() -> None:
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
def test_a_user_logs_in_with_each_mechanism(without: tuple[str, ...], secrets: dict) -> None:
    assert mailed(users=True, without=without, config={"auth_username": USER, **secrets}).user == USER


def test_a_password_in_a_file_is_read_for_each_mail(tmp_path: Path) -> None:
    file = tmp_path / "password"
    config = {"auth_username": USER, "auth_password_file": str(file)}
    assert "cannot read auth_password_file" in str(refused(users=True, config=config))
    file.write_text(f"{PASSWORD}\n")
    assert mailed(users=True, config=config).user == USER


def test_a_password_goes_to_another_host_only_over_tls(
    certificates: Certificates, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(connection, "_LOOPBACK", ())
    server = {"users": True, "without": ("CRAM-MD5", "LOGIN"), "tls": certificates[0]}
    error = refused(config=LOGIN, **server)
    assert str(error).endswith("in the clear: set require_tls: true")
    assert (error.retry, error.reason) == (False, "authError")
    assert mailed(config=LOGIN | {"require_tls": True, "tls_config": certificates[1]}, **server).user == USER


def test_an_error_of_tls_names_the_key_to_set(certificates: Certificates) -> None:
    context, trusting = certificates
    other = {"require_tls": True, "tls_config": replace(trusting, server_name="other.example")}
    for error, what_to_do in (
        (refused(config={"require_tls": True}), "set require_tls: false"),
        (refused(tls=context, config={"require_tls": True}), "tls_config.ca_file"),
        (refused(tls=context, config=other), "tls_config.server_name"),
        (refused(config={"force_implicit_tls": True}), "set force_implicit_tls: false"),
    ):
        assert what_to_do in str(error)
        assert error.retry, "somebody may correct the cause"


def test_a_server_that_does_not_listen_is_retried() -> None:
    with socket.create_server(("127.0.0.1", 0)) as other:
        nobody = HostPort("127.0.0.1", str(other.getsockname()[1]))
    error = refused(config={"smarthost": nobody})
    assert (str(error), error.retry) == (
        f"cannot connect to {nobody}: Connection refused (see smarthost)",
        True,
    )


def test_the_connection_is_ended_with_quit_whether_a_mail_was_accepted_or_not(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(pool, "IDLE_S", 0.01)

    async def main(refused: dict) -> int:
        async with mail_server(refused=refused) as there, asyncio.timeout(PATIENCE_S):
            with suppress(NotifyError):
                await email(there).notify(notification(alert(alertname="X")))
            await there.disconnected.wait()
            return there.quits

    assert [asyncio.run(main(refused)) for refused in ({}, {"a@x.example": "550 5.1.1 gone"})] == [1, 1]


def test_mails_that_follow_one_another_share_a_connection_as_long_as_the_server_keeps_it() -> None:
    async def main() -> None:
        async with mail_server(users=True) as there:
            mail, notified = email(there, **LOGIN), notification(alert(alertname="X"))
            await mail.notify(notified)
            await mail.notify(notification(alert(alertname="Y")))
            assert (there.connections, [one.user for one in there.mails]) == (1, [USER, USER])
            there.close_connections()
            await mail.notify(notification(alert(alertname="Z")))
            assert (there.connections, len(there.mails)) == (2, 3)

    asyncio.run(main())


def test_different_settings_share_no_connection_and_the_oldest_idle_one_makes_room(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(pool, "IDLE_MAX", 2)

    async def main() -> list[int]:
        async with mail_server() as there:
            shared, connections = SmtpPool(), []
            receivers = [
                Email(email(there, hello=name).config, 0, shared, renderer(), at_once) for name in "abc"
            ]
            for index in (0, 1, 2, 1, 2, 0):
                await receivers[index].notify(notification(alert(alertname="X")))
                connections.append(there.connections)
            return connections

    assert asyncio.run(main()) == [1, 2, 3, 3, 3, 4]


def burst(count: int, **server: object) -> MailServer:
    """Send many mails at once, cancel the last one, and return the server."""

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


def test_no_mail_waits_for_the_connection_of_another(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(connection, "reply_s", lambda: 0.3)
    there = burst(4, silent=1)
    assert there.connections > 1
    assert len(there.mails) == 3


def test_a_connection_on_which_nobody_answers_any_more_delays_no_mail(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(connection, "REUSED_REPLY_S", 0.1)

    async def main() -> None:
        async with mail_server() as there, asyncio.timeout(PATIENCE_S / 2):
            mail = email(there)
            await mail.notify(notification(alert(alertname="X")))
            there.is_first_connection_stuck = True
            await mail.notify(notification(alert(alertname="Y")))
            assert (there.connections, len(there.mails)) == (2, 2)

    asyncio.run(main())


def test_a_missing_greeting_suggests_implicit_tls(
    certificates: Certificates, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(connection, "reply_s", lambda: 0.1)
    error = refused(tls=certificates[0], begins_with_tls=True)
    assert "does not greet: if it begins with TLS, set force_implicit_tls: true" in str(error)


def test_the_greeting_may_take_minutes_if_the_next_flush_is_far(
    certificates: Certificates, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def serve(_reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        loop = asyncio.get_running_loop()
        time = loop.time
        for skipped_s in (0, 200):
            monkeypatch.setattr(loop, "time", lambda skipped_s=skipped_s: time() + skipped_s)
            for _ in range(5):
                await asyncio.sleep(0)
        writer.write(b"554 late\r\n")
        writer.transport.abort()

    async def main() -> None:
        async with await asyncio.start_server(serve, "127.0.0.1", 0, ssl=certificates[0]) as server:
            there = MailServer(port=server.sockets[0].getsockname()[1])
            receiver = email(there, force_implicit_tls=True, tls_config=certificates[1])
            ANSWER_S.set(300)
            with pytest.raises(NotifyError, match="refuses connections: 554 late"):
                await receiver.notify(notification(alert(alertname="X")))

    asyncio.run(main())


@pytest.mark.parametrize(
    ("config", "expected"),
    [
        (
            {"auth_username": USER, "auth_password": Secret("wrong-one")},
            "refuses the user name or the password: 535",
        ),
        ({"auth_username": USER}, "PLAIN and LOGIN need auth_password"),
        ({}, "530 5.7.0 Authentication required (nobody has logged in, see auth_username"),
    ],
)
def test_a_failed_login_is_an_authentication_error(config: dict, expected: str) -> None:
    error = refused(users=True, config=config)
    assert expected in str(error)
    assert error.reason == "authError"


def test_a_refusal_to_relay_suggests_a_login_if_the_server_offers_one() -> None:
    refusals = {"a@x.example": "554 5.7.1 Relay access denied"}
    error = refused(users=True, relays=True, refused=refusals)
    assert str(error).endswith("5.7.1 Relay access denied (nobody has logged in, see auth_username)")
    error = refused(refused=refusals)
    assert str(error).endswith("does not relay for this host: see smarthost and auth_username)")


@pytest.mark.parametrize("reply", ["501 5.1.3 bad address", "550 5.1.1 nobody of that name"])
def test_a_permanent_refusal_is_retried_only_after_five_minutes(reply: str) -> None:
    error = refused(refused={"a@x.example": reply})
    assert str(error).endswith(f"refuses the recipient a@x.example: {reply} (see to)")
    assert (error.retry, error.reason, error.after_s) == (True, "clientError", 5)
    error = refused(refused={"a@x.example": "451 4.7.1 greylisted"})
    assert (error.retry, error.reason, error.after_s) == (True, "serverError", 0)


TWO = {"to": "a@x.example, b@x.example"}


def sent(
    attempts: int, refusals: dict, config: dict | None = None, **server: object
) -> tuple[list[list[str]], str, Notification]:
    """Return the recipients of each accepted mail, the error of the last attempt, and the notification."""

    async def main() -> tuple[list[list[str]], str, Notification]:
        notified, error = notification(alert(alertname="X")), ""
        async with mail_server(refused=refusals, **server) as there:
            receiver = email(there, **(config or TWO))
            for _ in range(attempts):
                error = ""
                try:
                    await receiver.notify(notified)
                except NotifyError as caught:
                    error = str(caught)
        return [mail.recipients for mail in there.mails], error, notified

    return asyncio.run(main())


def test_a_recipient_who_is_refused_keeps_no_other_from_the_mail() -> None:
    mails, error, notified = sent(1, {"a@x.example": "550 5.1.1 gone"})
    assert (mails, error) == ([["b@x.example"]], "")
    assert notified.trouble.endswith("refuses the recipient a@x.example: 550 5.1.1 gone (see to)")


def test_a_server_that_replies_421_gets_no_mail() -> None:
    mails, error, _ = sent(1, {"a@x.example": "421 4.3.2 closing"})
    assert mails == []
    assert error.endswith("refuses the recipient a@x.example: 421 4.3.2 closing")


def test_a_temporarily_refused_recipient_gets_the_mail_later_and_the_others_do_not_get_it_again() -> None:
    greylisted = ["451 4.7.1 greylisted"] * 2
    mails, error, notified = sent(3, {"a@x.example": greylisted})
    assert (mails, error, notified.trouble) == ([["b@x.example"], ["a@x.example"]], "", "")


@pytest.mark.parametrize("reply", ["450 4.2.0 greylisted", "452 4.2.2 mailbox full"])
def test_every_attempt_fails_while_a_recipient_is_refused_temporarily(reply: str) -> None:
    mails, error, _ = sent(30, {"a@x.example": reply})
    assert mails == [["b@x.example"]]
    assert error.startswith("1 of 2 recipients got the mail: ")
    assert f"refuses the recipient a@x.example: {reply}" in error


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


def test_a_permanent_refusal_is_reported_while_another_recipient_is_retried_and_afterwards() -> None:
    _, error, _ = sent(1, {"a@x.example": "550 5.1.1 gone", "b@x.example": "450 busy"}, THREE)
    assert "a@x.example: 550 5.1.1 gone" in error
    assert "b@x.example: 450 busy" in error
    mails, error, notified = sent(2, {"a@x.example": "550 5.1.1 gone", "b@x.example": ["450 busy"]}, THREE)
    assert (mails, error) == ([["c@x.example"], ["b@x.example"]], "")
    assert notified.trouble.endswith("a@x.example: 550 5.1.1 gone (see to)")


def test_a_permanent_refusal_does_not_delay_the_next_attempt_for_another() -> None:
    error = refused(refused={"a@x.example": "550 5.1.1 gone", "b@x.example": "450 busy"}, config=TWO)
    assert (error.retry, error.reason, error.after_s) == (True, "serverError", 0)


@pytest.mark.parametrize("reply", ["452 4.5.3 too many recipients", "552 5.5.3 no more", "552 enough"])
def test_a_recipient_beyond_the_limit_gets_another_mail_in_the_same_attempt(reply: str) -> None:
    mails, error, notified = sent(1, {}, THREE, recipients_max=1, too_many=reply)
    assert (mails, error, notified.trouble) == ([["a@x.example"], ["b@x.example"], ["c@x.example"]], "", "")


@pytest.mark.parametrize("reply", ["552 5.5.3 no more", "552 Too many recipients", "550 5.5.3 no more"])
def test_too_many_recipients_is_no_permanent_refusal_whatever_its_code(reply: str) -> None:
    assert sent(1, {"b@x.example": reply})[1].endswith(f"b@x.example: {reply}")
    mails, error, notified = sent(2, {"b@x.example": [reply] * 2})
    assert (mails, error, notified.trouble) == ([["a@x.example"], ["b@x.example"]], "", "")


def test_a_mailbox_that_is_permanently_full_is_not_taken_for_one_recipient_too_many() -> None:
    mails, error, notified = sent(1, {"b@x.example": "552 5.2.2 mailbox full"})
    assert (mails, error) == ([["a@x.example"]], "")
    assert "refuses the recipient b@x.example: 552 5.2.2 mailbox full (make room" in notified.trouble


def test_if_the_server_closes_amid_the_recipients_all_get_the_mail_in_the_next_attempt() -> None:
    mails, error, _ = sent(2, {"b@x.example": ["421 4.3.2 closing"]}, THREE)
    assert (mails, error) == ([["a@x.example", "b@x.example", "c@x.example"]], "")


def test_no_recipient_gets_a_duplicate_if_the_server_closes_before_the_others_have_the_mail() -> None:
    mails, error, _ = sent(2, {"b@x.example": ["421 4.3.2 closing"]}, recipients_max=1)
    assert (mails, error) == ([["a@x.example"], ["b@x.example"]], "")


def test_a_recipient_who_was_accepted_for_a_mail_that_is_then_refused_gets_it_in_the_next_attempt() -> None:
    refusals = {"a@x.example": ["450 busy"], "": ["451 4.3.0 cannot queue"]}
    mails, error, _ = sent(2, refusals)
    assert (mails[-1], error) == (["a@x.example", "b@x.example"], "")


def test_a_recipient_who_is_refused_on_a_kept_connection_gets_the_mail_later() -> None:
    async def main() -> list[list[str]]:
        async with mail_server(refused={"a@x.example": ["250 yes", "450 busy", "450 busy"]}) as there:
            receiver, second = email(there, **TWO), notification(alert(alertname="Y"))
            await receiver.notify(notification(alert(alertname="X")))
            with pytest.raises(NotifyError, match="450 busy"):
                await receiver.notify(second)
            assert there.connections == 2, "a new connection was tried"
            await receiver.notify(second)
        return [mail.recipients for mail in there.mails]

    assert asyncio.run(main()) == [["a@x.example", "b@x.example"], ["b@x.example"], ["a@x.example"]]


@pytest.mark.parametrize(
    ("server", "status", "expected"),
    [
        (
            {"refused": {"a@x.example": "450 busy"}},
            1,
            r"failed .* 1 of 2 .* 450 busy \(a node would try again",
        ),
        (
            {"refused": {"a@x.example": "550 gone"}},
            0,
            r"delivered .* not all of it worked: .* 550 gone \(see to\)$",
        ),
        ({"recipients_max": 1}, 0, r"delivered in \S+ s$"),
    ],
)
def test_the_tool_reports_who_lacks_the_mail(
    server: dict, status: int, expected: str, tmp_path: Path
) -> None:
    async def main() -> subprocess.CompletedProcess[str]:
        async with mail_server(**server) as there:
            file = tmp_path / "alertmanager.yml"
            file.write_text(
                "route: {receiver: team}\nreceivers: [{name: team, email_configs: [{require_tls: false, "
                f"to: '{TWO['to']}', from: am@x.example, smarthost: '127.0.0.1:{there.port}'}}]}}]"
            )
            command = [
                sys.executable,
                "-m",
                "amfast.programs.tool",
                "receivers",
                "test",
                f"--config.file={file}",
            ]
            return await asyncio.to_thread(subprocess.run, command, capture_output=True, text=True)

    ended = asyncio.run(main())
    assert ended.returncode == status
    assert re.search(expected, ended.stdout)


def test_an_entry_that_is_no_address_keeps_no_other_from_the_mail() -> None:
    mails, _, notified = sent(1, {}, {"to": "{{ .CommonLabels.owner }}@x.example, b@x.example"})
    assert mails == [["b@x.example"]]
    assert notified.trouble == "to: no address at '@x.example, b@x.example'"


def test_a_sharp_s_in_a_domain_is_not_taken_for_the_domain_with_ss() -> None:
    mails, _, _ = sent(1, {}, {"to": "ops@straße.example"})
    assert mails == [["ops@xn--strae-oqa.example"]]


def test_only_a_local_part_beyond_ascii_needs_smtputf8() -> None:
    mail = mailed(config={"to": "zoë@x.example, b@bücher.example"})
    assert (mail.recipients, mail.options) == (["zoë@x.example", "b@xn--bcher-kva.example"], ["SMTPUTF8"])
    assert mailed(config={"to": "b@bücher.example"}).options == []
    mails, _, notified = sent(1, {}, {"to": "zoë@x.example, b@bücher.example"}, utf8=False)
    assert mails == [["b@xn--bcher-kva.example"]]
    assert "zoë@x.example: 550 it accepts only ASCII in addresses" in notified.trouble


@pytest.mark.parametrize("address", ["a\u00a0b@x.example", "a@[<b>]", "a@[\x01]"])
def test_an_address_that_smtp_cannot_carry_keeps_no_other_from_the_mail(address: str) -> None:
    mails, error, notified = sent(1, {}, {"to": f"{address}, b@x.example"})
    assert (mails, error) == ([["b@x.example"]], "")
    assert notified.trouble.endswith("553 the address has a character that SMTP does not allow (see to)")
    assert "refuses the sender" in str(refused(config={"sender": address}))


@pytest.mark.parametrize("how", ["force_implicit_tls", "require_tls"])
@pytest.mark.parametrize("name", ["mail\n.example", ".example"])
def test_a_malformed_server_name_is_not_retried(certificates: Certificates, how: str, name: str) -> None:
    error = refused(tls=certificates[0], config={how: True, "tls_config": TlsConfig(server_name=name)})
    assert (str(error).partition(": ")[2], error.retry) == ("the host name is malformed", False)


@pytest.mark.parametrize(
    ("config", "expected"),
    [
        ({"to": "{{ .CommonLabels.nobody }}"}, "to: no address"),
        ({"to": "nobody"}, "to: no address at 'nobody'"),
        ({"sender": "a@x.example, b@x.example"}, "from has to be one address: it has 2"),
        ({"hello": "my host"}, "hello has to be a host name"),
    ],
)
def test_an_error_in_the_configuration_is_not_retried(config: dict, expected: str) -> None:
    error = refused(config=config)
    assert (str(error), error.retry) == (expected, False)


def test_a_template_that_fails_leaves_a_mail_with_a_note() -> None:
    wrong = "{{ .CommonLabels.alertname.x }}"
    headers = (("Subject", f"about {wrong}"), ("X-Team", wrong))
    notified = notification(alert(alertname="X", markup="<b>"))
    mail = mailed(
        notified, config={"html": f"<p>{wrong}</p>", "text": f"This is {wrong}", "headers": headers}
    )
    assert mail.message["Subject"] == "about (the template failed, see the log)"
    assert "X-Team" not in mail.message
    assert mail.part("plain") == "This is (the template failed, see the log)"
    assert "<p>(the template failed, see the log)</p>" in mail.part("html")
    assert "alertname" in mail.part("html")
    assert "&lt;b&gt;" in mail.part("html")


def test_a_mail_of_many_alerts_is_rendered_whole() -> None:
    notified = notification(*(alert(alertname="X", n=f"{n:04}") for n in range(2000)))
    mail = mailed(notified, config={"html": "", "text": "{{ range .Alerts }}{{ .Labels.n }}\n{{ end }}"})
    assert mail.part("plain").split() == [f"{n:04}" for n in range(2000)]


def test_a_mail_that_is_cancelled_before_its_message_is_not_delivered() -> None:
    async def main() -> MailServer:
        async with mail_server(is_first_connection_stuck=True) as there, asyncio.timeout(PATIENCE_S):
            attempt = asyncio.create_task(email(there).notify(notification(alert(alertname="X"))))
            await there.is_stuck.wait()
            attempt.cancel()
            await asyncio.wait([attempt])
            await there.disconnected.wait()
        return there

    there = asyncio.run(main())
    assert (there.mails, there.connections) == ([], 1)


@pytest.mark.parametrize("loop", [uvloop.new_event_loop, asyncio.new_event_loop], ids=["uvloop", "asyncio"])
@pytest.mark.parametrize("has_tls", [False, True], ids=["no TLS", "TLS"])
@pytest.mark.parametrize(
    ("cause", "error"),
    [
        ("cancelled", ""),
        ("refused", "refuses the mail: 554 5.7.1 spam"),
        ("timed out", "does not answer to the mail"),
    ],
)
def test_a_message_that_is_abandoned_while_the_server_is_slow_is_never_completed(
    *,
    loop,
    has_tls: bool,
    cause: str,
    error: str,
    certificates: Certificates,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    timeouts = Timeouts()
    monkeypatch.setattr("amfast.receivers.mail.connection.Timeouts", lambda: timeouts)

    async def main() -> bytes:
        received: asyncio.Future[bytes] = asyncio.get_running_loop().create_future()

        async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            for reply in (b"220 x", b"250 x", b"250 x", b"250 x", b"354 x"):
                writer.write(reply + b"\r\n")
                await reader.readline()
            if cause == "cancelled":
                attempt.cancel()
            elif cause == "refused":
                writer.write(b"554 5.7.1 spam\r\n")
            else:
                (limit,) = timeouts.under_way
                limit.end_s = 0
                timeouts.set_timer(0)
            await asyncio.wait([attempt])
            rest = b""
            with suppress(OSError):
                while more := await reader.read(1 << 20):
                    rest = rest[-4:] + more
                    if b"\r\n.\r\n" in rest:
                        break
            writer.transport.abort()
            received.set_result(rest)

        server = await asyncio.start_server(serve, "127.0.0.1", 0, ssl=certificates[0] if has_tls else None)
        smarthost = HostPort("127.0.0.1", str(server.sockets[0].getsockname()[1]))
        tls = {"force_implicit_tls": has_tls, "tls_config": certificates[1]}
        async with server, asyncio.timeout(PATIENCE_S):
            receiver = email(MailServer(), smarthost=smarthost, text="x" * 10_000_000, **tls)
            attempt = asyncio.create_task(receiver.notify(notification(alert(alertname="X"))))
            await received
        assert attempt.cancelled() if cause == "cancelled" else error in str(attempt.exception())
        return received.result()

    with asyncio.Runner(loop_factory=loop) as runner:
        is_complete = b"\r\n.\r\n" in runner.run(main())
    assert not is_complete


def test_a_mail_is_retried_in_time_if_the_server_does_not_confirm_it(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Mail programs show the two mails as one, because they have the same Message-Id."""
    monkeypatch.setattr(connection, "MAIL_MIN_S", 0.01)

    async def main() -> list[Mail]:
        async with mail_server(silent=1) as there:
            receiver, notified = email(there), notification(alert(alertname="X"))
            ANSWER_S.set(0.2)
            with pytest.raises(NotifyError, match="does not answer to the mail") as caught:
                await receiver.notify(notified)
            assert caught.value.retry
            ANSWER_S.set(60)
            await receiver.notify(notified)
            return there.mails

    first, second = asyncio.run(asyncio.wait_for(main(), PATIENCE_S))
    assert first.message["Message-Id"] == second.message["Message-Id"]


def test_the_default_timeout_does_not_cut_off_a_mail_that_the_server_may_have(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(connection, "MAIL_MIN_S", 0.01)

    async def main() -> None:
        async with mail_server(silent=1) as there:
            mail = DefaultTimeout(email(there), 0.3)
            with pytest.raises(TimeoutError):
                await asyncio.wait_for(mail.notify(notification(alert(alertname="X"))), 0.6)

    asyncio.run(main())


@pytest.mark.parametrize(("others_get_s", "it_gets_s"), [(10, 60), (300, 270)])
def test_a_server_that_scans_mails_gets_a_minute_for_each_however_short_flushes_are(
    others_get_s: float, it_gets_s: float
) -> None:
    context = copy_context()
    context.run(ANSWER_S.set, others_get_s)
    assert context.run(connection.reply_s) == it_gets_s


def failure_after(*answers: bytes) -> NotifyError:
    """Return the error of a mail to a server that sends these replies and then closes the connection."""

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
    ("answers", "expected"),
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
def test_a_server_that_fails_is_retried(answers: list[bytes], expected: str) -> None:
    error = failure_after(*answers)
    assert expected in str(error)
    assert (error.retry, error.reason, error.after_s) == (True, "other", 0)
