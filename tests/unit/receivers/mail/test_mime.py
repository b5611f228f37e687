"""The text of a mail, read with Python's own parser."""

from email import message_from_bytes, policy
from email.header import decode_header, make_header
from email.message import EmailMessage

import pytest

from amfast.receivers.mail.mime import header, message

LINE_MAX = 78


def read(data: bytes) -> EmailMessage:
    """Parse a message, and check that it has only short lines of ASCII."""
    assert data.count(b"\n") == data.count(b"\r") == data.count(b"\r\n")
    assert all(len(line) <= LINE_MAX for line in data.split(b"\r\n"))
    assert data.isascii()
    mail = message_from_bytes(data, policy=policy.default)
    assert mail.defects == []
    return mail


@pytest.mark.parametrize(
    "text",
    [
        "[FIRING:1] InstanceDown (db-1:9100 critical)",
        "word " * 50 + "end",
        "服务器宕机 🔥👩‍👩‍👧 " * 20 + "end",
        "x" * 2000,
        "= ? _ =?utf-8?q?no?= é",
        "",
    ],
)
def test_a_subject_is_read_as_it_was_written(text: str) -> None:
    assert read(header("Subject", text))["Subject"] == text


def test_no_line_break_of_a_value_begins_another_header() -> None:
    mail = read(header("Subject", "down\r\nBcc: x@y.org\n\nHello\x00\u2028there"))
    assert mail.items() == [("Subject", "down Bcc: x@y.org Hello there")]


def test_names_are_encoded_and_their_addresses_are_not() -> None:
    text = 'Zoë Ünal <z@bücher.example>, f@x.org, "D, É" <d@x.org>, "E, F" <e@x.org>, g@x.org'
    found = read(header("To", text))["To"].addresses
    assert [(one.display_name, one.addr_spec) for one in found] == [
        ("Zoë Ünal", "z@xn--bcher-kva.example"),
        ("", "f@x.org"),
        ("D, É", "d@x.org"),
        ("E, F", "e@x.org"),
        ("", "g@x.org"),
    ]


@pytest.mark.parametrize(
    "text",
    [
        "Ops für Bücher und Straßen und Brücken " * 3 + "<o@x.org>",
        "Zoë without an address",
    ],
)
def test_a_to_header_keeps_its_whole_text_even_without_valid_addresses(text: str) -> None:
    value = dict(read(header("To", text)).raw_items())["To"]
    assert str(make_header(decode_header(value.replace("\r\n", "")))) == text


@pytest.mark.parametrize(
    ("text", "expected"),
    [("zoë@x.org, b@x.org", "zoë@x.org :;, b@x.org"), ("Zoë <z@x.org>, Ünal", "Zoë <z@x.org>")],
)
def test_an_entry_that_cannot_be_written_leaves_the_other_addresses_usable(text: str, expected: str) -> None:
    message = read(header("To", text))
    assert str(make_header(decode_header(dict(message.raw_items())["To"]))) == expected
    assert len(message["To"].addresses) == 1


def test_a_subject_without_end_is_cut() -> None:
    subject = read(header("Subject", "é" * 20_000))["Subject"]
    assert subject == "é" * 9_999 + "…"


@pytest.mark.parametrize(
    "text",
    [
        "line\n.\n..dots\n trailing \t\n",
        "é" * 300_000,
        ("x" * 997 + "\n") * 300,
        "=20 =\nFrom here",
    ],
)
def test_a_part_is_read_as_it_was_written(text: str) -> None:
    mail = read(message([], [("plain", text), ("html", "<p>")]))
    plain, html = mail.iter_parts()
    assert plain.get_content().replace("\r\n", "\n") == text
    assert (plain.get_content_type(), html.get_content_type()) == ("text/plain", "text/html")
    assert mail.get_content_type() == "multipart/alternative"


def test_every_kind_of_line_break_is_one() -> None:
    (part,) = read(message([], [("plain", "a\r\nb\rc\nd")])).iter_parts()
    assert part.get_content() == "a\r\nb\r\nc\r\nd"
