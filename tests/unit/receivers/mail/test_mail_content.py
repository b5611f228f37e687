"""What a mail contains and who gets it, tested against a real mail server."""

import asyncio
import re

import pytest

from amfast.model.notification import Notification
from amfast.receivers.email import Email
from amfast.receivers.mail import content
from amfast.receivers.mail.pool import SmtpPool
from amfast.runtime.slices import STEP_BYTES
from tests.support.alerts import alert
from tests.support.http import notification
from tests.support.mail_server import mail_server
from tests.support.templates import renderer
from tests.unit.receivers.mailing import email, mailed, refused

URL = "http://am.example/base/#/alerts?receiver="


def test_cc_and_bcc_get_the_mail_once_and_nobody_sees_bcc() -> None:
    headers = (("Cc", "C <c@x.example>, a@x.example"), ("Bcc", "{{ .Status }}@x.example"))
    mail = mailed(config={"headers": headers, "html": ""})
    assert mail.recipients == ["a@x.example", "c@x.example", "firing@x.example"]
    assert mail.message["Cc"] == "C <c@x.example>, a@x.example"
    assert b"firing@" not in mail.content


def test_a_refused_or_broken_list_names_its_key_and_keeps_no_other_from_the_mail() -> None:
    notified = notification(alert(alertname="X"))
    config = {"to": "{{ .Labels.owner }}", "headers": (("Cc", "c@x.example"), ("Bcc", "b@x.example"))}
    mail = mailed(notified, config=config, refused={"b@x.example": "550 5.1.1 gone"})
    assert mail.recipients == ["c@x.example"]
    assert "550 5.1.1 gone (see headers.Bcc)" in notified.trouble
    assert "; to: template: " in notified.trouble


def test_an_address_beyond_ascii_stands_in_the_headers_as_it_does_in_the_envelope() -> None:
    mail = mailed(config={"sender": "Zoë <zoë@x.example>", "to": "名@x.example"})
    assert mail.options == ["SMTPUTF8"]
    assert "\r\nFrom: =?utf-8?q?Zo=C3=AB?= <zoë@x.example>\r\n".encode() in mail.content
    assert "\r\nTo: 名@x.example\r\n".encode() in mail.content


def test_an_address_that_the_server_cannot_take_leaves_the_other_addresses_of_its_header() -> None:
    mail = mailed(config={"to": "zoë@x.example, Bö <b@x.example>"}, utf8=False)
    assert mail.content.isascii()
    assert [one.addr_spec for one in mail.message["To"].addresses] == ["b@x.example"]


@pytest.mark.parametrize(
    ("own", "name"), [("Alerts PROD", "Alerts PROD"), ("Zoë <zoë@x.example>", "Zoë"), ("{{ .Nothing }}", "")]
)
def test_from_always_has_an_address(own: str, name: str) -> None:
    (sender,) = mailed(config={"headers": (("From", own),)}).message["From"].addresses
    assert (sender.display_name, sender.addr_spec) == (name, "am@x.example")


BLANK = "{{ .CommonAnnotations.none }} "


@pytest.mark.parametrize(
    "config", [{"html": BLANK}, {"html": "", "text": BLANK}, {"html": "", "text": "{{ .Labels.instance }}"}]
)
def test_a_mail_with_a_blank_or_broken_text_lists_the_alerts(config: dict) -> None:
    notified = notification(alert(alertname="X"))
    mail = mailed(notified, config={**config, "headers": (("Subject", BLANK),)})
    assert mail.message["Subject"] == "[FIRING:1] X"
    assert "alertname = X" in mail.part("plain")
    assert "the text is blank" in notified.trouble


def test_blank_html_does_not_hide_the_text() -> None:
    mail = mailed(config={"html": BLANK, "text": "disk full"})
    assert [part.get_content() for part in mail.message.iter_parts()] == ["disk full"]


def outage(count: int) -> Notification:
    """Return a notification in which only the last alert fires."""
    ended = [alert(alertname="X", n=f"{n:050}", starts=-9, ends=-1) for n in range(count - 1)]
    return notification(*ended, alert(alertname="X", n="z, which fires"))


LIST = "{{ range .Alerts }}{{ .Labels.n }};{{ end }}"
OWN_HTML = '<body class="own">{{ template "__text_alert_list" .Alerts }}{{ .Alerts }}</body>'


@pytest.mark.parametrize(("limit", "least"), [("size_max", 27_000), ("hidden_size_max", 15_000)])
def test_a_mail_that_is_too_large_lists_the_alerts_that_fit_and_links_to_the_others(
    limit: str, least: int
) -> None:
    notified = outage(150)
    mail = mailed(notified, config={"text": LIST, "html": OWN_HTML}, **{limit: 30_000})
    note, listed = mail.part("plain").split("\r\n\r\n")
    words = f"{150 - listed.count(';')} of 150 alerts not shown"
    assert least < len(mail.content) <= 30_000
    assert mail.message["Subject"] == f"[FIRING:1] X ({words})"
    assert note.startswith(f"{words}: {URL}")
    assert listed.startswith("z, which fires;")
    assert re.search(f'<body[^>]*><p><a href="{re.escape(URL)}[^"]+">{words}</a>', mail.part("html"))
    assert notified.trouble.endswith(words)


def test_the_default_html_that_is_cut_for_a_server_has_the_note_once() -> None:
    mail = mailed(outage(150), size_max=30_000)
    assert len(mail.content) <= 30_000
    (words,) = re.findall(r"\d+ of 150 alerts not shown", mail.part("html"))
    assert mail.message["Subject"] == f"[FIRING:1] X ({words})"


@pytest.mark.parametrize(("count", "words"), [(1, "shortened"), (3, "2 of 3 alerts not shown")])
def test_an_alert_that_is_too_large_alone_is_cut(count: int, words: str) -> None:
    mail = mailed(
        notification(*(alert(alertname="X", n=f"{n}{'ü' * 9000}") for n in range(count))), size_max=9000
    )
    assert mail.part("plain").startswith(f"{words}: {URL}")
    assert mail.part("plain").endswith("üü…")


def test_a_mail_that_is_too_long_for_a_template_says_how_many_alerts_are_left_out(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(content, "SHORTENED_ALERTS", 10)
    mail = mailed(
        outage(30), config={"html": "", "text": LIST + "{{ if gt (len .Alerts) 10 }}{{ .None }}{{ end }}"}
    )
    assert mail.part("plain").startswith("20 of 30 alerts not shown")
    assert mail.part("plain").count(";") == 10


def test_a_server_that_refuses_every_size_is_retried_later() -> None:
    error = refused(hidden_size_max=1)
    assert str(error).endswith("552 5.3.4 Error: message file too big (shorten html and text)")
    assert error.after_s == 5


@pytest.mark.parametrize(
    "reply", ["552 5.2.2 over quota", "552 mailbox is full", "552 5.7.0 blocked content"]
)
def test_a_mail_is_not_cut_for_another_refusal_with_552(reply: str) -> None:
    assert "shorten" not in str(refused(refused={"": [reply]}))


def test_a_large_mail_is_written_in_steps_and_arrives_whole() -> None:
    text, pauses = ".a line\n..\n" * 50_000, []

    async def pause() -> None:
        pauses.append(await asyncio.sleep(0))

    async def main() -> str:
        async with mail_server() as there:
            config = email(there, html="", text=text).config
            await Email(config, 0, SmtpPool(), renderer(), pause).notify(notification(alert(alertname="X")))
            return there.mails[0].part("plain")

    assert asyncio.run(main()).replace("\r\n", "\n") == text
    assert len(pauses) >= len(text) // STEP_BYTES
