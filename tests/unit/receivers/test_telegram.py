"""Telegram: what becomes of messages that it does not take as they are."""

import json
from pathlib import Path
from typing import Any

import pytest

from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.config.kinds import Secret
from amfast.config.receivers.telegram import TelegramConfig
from amfast.config.url import Url
from amfast.model.notification import NotifyError
from amfast.receivers.limits import cut_html
from amfast.receivers.telegram import Telegram, refusal
from tests.support.alerts import alert
from tests.support.http import GivenHttp, at_once, notify
from tests.support.templates import renderer

SENT = Answer(200, b'{"ok":true,"result":{}}', {})


def refused(code: int, description: str, **parameters: int) -> Answer:
    content = {"ok": False, "error_code": code, "description": description, "parameters": parameters}
    return Answer(code, json.dumps(content).encode(), {})


def send(*answers: Answer | HttpError, **config: Any) -> list[dict[str, str]]:
    """Send a notification, and return the messages that it took."""
    http = GivenHttp(answers)
    given = {"api_url": Url("https://t.example/"), "bot_token": Secret("123:ABC"), "chat_id": 5} | config
    notify(
        Telegram(TelegramConfig(**given), 0, http, renderer(), at_once), alert(alertname="X", a="<b> & more")
    )
    assert {one["url"] for one in http.asked} == {"https://t.example/bot123:ABC/sendMessage"}
    return [json.loads(one["body"]) for one in http.asked]


def error_after(answer: Answer | HttpError, **config: Any) -> NotifyError:
    with pytest.raises(NotifyError) as caught:
        send(answer, **config)
    return caught.value


MARKED = "<h1>{{ .CommonLabels.a }}</h1>"


def test_a_message_with_markup_that_telegram_does_not_know_arrives_as_plain_text() -> None:
    wrong = refused(400, 'Bad Request: can\'t parse entities: Unsupported start tag "h1" at byte offset 0')
    first, second = send(wrong, SENT, message=MARKED)
    assert (first["parse_mode"], first["text"]) == ("HTML", "<h1>&lt;b&gt; &amp; more</h1>")
    assert "parse_mode" not in second
    assert second["text"] == "<h1><b> & more</h1>"


def test_a_message_follows_its_group_when_that_becomes_a_supergroup() -> None:
    moved = refused(
        400, "Bad Request: group chat was upgraded to a supergroup chat", migrate_to_chat_id=-100123
    )
    assert [one["chat_id"] for one in send(moved, SENT)] == ["5", "-100123"]


@pytest.mark.parametrize(
    "why", ["Wrong message entity: Wrong URL host", "wrong HTTP URL", "ENTITY_MENTION_USER_INVALID"]
)
def test_a_message_with_a_link_or_a_mention_that_telegram_refuses_arrives_as_plain_text(why: str) -> None:
    assert [body.get("parse_mode") for body in send(refused(400, f"Bad Request: {why}"), SENT)] == [
        "HTML",
        None,
    ]


@pytest.mark.parametrize("why", ["message thread not found", "TOPIC_CLOSED", "TOPIC_DELETED"])
def test_a_message_to_a_topic_that_is_gone_or_closed_arrives_outside_of_topics(why: str) -> None:
    gone = refused(400, f"Bad Request: {why}")
    assert [one.get("message_thread_id") for one in send(gone, SENT, message_thread_id=7)] == ["7", None]


def test_a_message_with_all_of_this_arrives() -> None:
    wrong = [
        refused(400, "Bad Request: message thread not found"),
        refused(400, "Bad Request: can't parse entities: no"),
        refused(400, "Bad Request: group chat was upgraded", migrate_to_chat_id=-9),
    ]
    last = send(*wrong, SENT, message_thread_id=7, message="x")[-1]
    assert last == {"chat_id": "-9", "disable_web_page_preview": "true", "text": "x"}


@pytest.mark.parametrize(
    ("refusals", "requests"),
    [
        ([refused(400, "Bad Request: moved", migrate_to_chat_id=n) for n in range(1, 99)], 6),
        ([refused(429, "Too Many Requests", retry_after=35)], 1),
    ],
)
def test_what_is_refused_whatever_we_do_is_not_sent_on_and_on(refusals: list[Answer], requests: int) -> None:
    http = GivenHttp(refusals)
    config = TelegramConfig(api_url=Url("http://t"), bot_token=Secret("T"), chat_id=5)
    with pytest.raises(NotifyError):
        notify(Telegram(config, 0, http, renderer(), at_once), alert(alertname="X"))
    assert len(http.asked) == requests


@pytest.mark.parametrize(
    ("answer", "reason", "after_s", "text"),
    [
        (refused(400, "Bad Request: chat not found"), "clientError", 0, "Bad Request: chat not found"),
        (refused(401, "Unauthorized"), "authError", 0, "Unauthorized (is the bot's token right?)"),
        (refused(404, "Not Found"), "clientError", 0, "Not Found (is the bot's token right?)"),
        (refused(403, "Forbidden: bot was kicked"), "authError", 0, "Forbidden: bot was kicked"),
        (refused(429, "Too Many Requests", retry_after=35), "rateLimited", 35, "Too Many Requests"),
        (
            refused(429, "Too Many Requests", retry_after=10**400),
            "rateLimited",
            999_999_999,
            "Too Many Requests",
        ),
        (refused(500, "Internal"), "serverError", 0, "Internal"),
        (Answer(200, b'{"ok":false}', {}), "other", 0, "status code 200, without a reason"),
        (Answer(200, b"<html>", {}), "other", 0, "status code 200, without a reason"),
        (Answer(502, b"", {}), "serverError", 0, "status code 502, without a reason"),
        (
            Answer(400, b'{"error_code":"x","parameters":3}', {}),
            "other",
            0,
            "status code 400, without a reason",
        ),
    ],
)
def test_a_refusal_is_retried_at_the_time_that_telegram_names(
    answer: Answer, reason: str, after_s: float, text: str
) -> None:
    error = error_after(answer)
    assert str(error) == f"Telegram refused the message: {text}"
    assert (error.retry, error.reason, error.after_s) == (True, reason, after_s)


def test_no_answer_is_a_reason_to_try_again() -> None:
    error = error_after(HttpError("the server closed the connection"))
    assert (str(error), error.retry) == ("POST failed: the server closed the connection", True)


def test_a_message_is_not_sent_twice_because_the_answer_is_too_long_to_be_read() -> None:
    assert len(send(Answer(200, b'{"ok":true,"result":{"text":"' + b"x" * 60_000, {}))) == 1


def test_an_answer_that_repeats_the_token_is_quoted_without_it() -> None:
    assert "ABC" not in str(error_after(refused(400, "no bot 123:ABC")))


def test_the_log_shows_why_a_message_was_sent_otherwise_than_configured() -> None:
    http = GivenHttp([refused(400, "Bad Request: can't parse entities of 123:ABC"), SENT])
    config = TelegramConfig(api_url=Url("http://t"), bot_token=Secret("123:ABC"), chat_id=5)
    attempted = notify(Telegram(config, 0, http, renderer(), at_once), alert(alertname="X"))
    assert attempted.trouble == (
        "refused at first: Telegram refused the message: Bad Request: can't parse entities of <secret>; "
        "sent without parse_mode"
    )


@pytest.mark.parametrize("parse_mode", ["HTML", "MarkdownV2"])
def test_a_message_whose_template_fails_arrives_as_far_as_it_goes(parse_mode: str) -> None:
    content = send(SENT, parse_mode=parse_mode, message="<b>{{ .Status }}</b> {{ .Alerts.Nothing }}")[0][
        "text"
    ]
    assert content == "<b>firing</b> (the template failed, see the log)"
    content = send(SENT, parse_mode=parse_mode, message="{{ .Nothing }}")[0]["text"]
    assert content.startswith("Alerts Firing:")


def test_html_that_is_left_open_arrives_as_plain_text() -> None:
    (content,) = send(SENT, message='<a href="{{ .Status }}>')
    assert "parse_mode" not in content
    assert content["text"] == '<a href="firing>'


def test_token_and_chat_may_stand_in_files(tmp_path: Path) -> None:
    for name, text in (("token", "123:ABC\n"), ("chat", "-77\n")):
        (tmp_path / name).write_text(text)
    files = {"bot_token_file": str(tmp_path / "token"), "chat_id_file": str(tmp_path / "chat")}
    assert send(SENT, bot_token=None, chat_id=0, **files)[0]["chat_id"] == "-77"
    (tmp_path / "chat").write_text("@team")
    assert str(error_after(SENT, chat_id=0, **files)) == f"chat_id_file {tmp_path}/chat must hold a number"


def test_a_long_message_is_cut_whatever_its_markup() -> None:
    for parse_mode in ("", "HTML", "MarkdownV2"):
        text = send(SENT, parse_mode=parse_mode, message="x" * 5000)[0]["text"]
        assert text == "x" * 4095 + "…"


@pytest.mark.parametrize(
    ("text", "most", "cut"),
    [
        ("<b>ab</b>", 9, "<b>ab</b>"),
        ("<b>abcd</b>", 10, "<b>ab…</b>"),
        ("<b>a</b>bcde", 11, "<b>a</b>bc…"),
        ("<b><i>abcdefgh</i></b>", 18, "<b><i>abc…</i></b>"),
        ('a<a href="http://x/y">abc</a>', 20, "a…"),
        ("a&amp;&lt;&#34;", 8, "a&amp;…"),
        ("<B>a</b>abcdefg", 12, "<B>a</b>abc…"),
        ("a < b & c", 8, "a < b &…"),
    ],
)
def test_html_is_cut_between_tags_and_entities_and_open_tags_are_closed(
    text: str, most: int, cut: str
) -> None:
    assert cut_html(text, most) == cut


def test_a_tag_without_an_end_does_not_swallow_what_follows() -> None:
    assert cut_html("<a" * 100_000 + ">", 4096) == "<a" * 2047 + "<…"


@pytest.mark.parametrize(("status", "is_ambiguous"), [(400, False), (500, True), (502, True), (503, False)])
def test_a_failure_of_the_server_leaves_open_whether_the_message_has_arrived(status, is_ambiguous) -> None:
    assert refusal(refused(status, "no")).is_ambiguous == is_ambiguous
