"""What Pushover's answers mean, and that its messages do not fail for details."""

from typing import Any
from urllib.parse import parse_qsl, urlsplit

import pytest

from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.config.kinds import Secret
from amfast.config.receivers.pushover import PushoverConfig
from amfast.model.notification import Notification, NotifyError
from amfast.receivers.pushover import Pushover
from tests.support.alerts import alert
from tests.support.http import GivenHttp, at_once, notify
from tests.support.templates import renderer

TAKEN = Answer(200, b'{"status":1,"request":"r"}', {})
REFUSED = Answer(400, b'{"priority":"is invalid","errors":["priority is invalid"],"status":0}', {})
REFUSED_WORDS = "unexpected status code 400: priority is invalid"
FAILED = "(the template failed, see the log)"


def send(http: GivenHttp, **config: Any) -> Notification:
    given = {"token": Secret("T-KEY"), "user_key": Secret("U-KEY"), "message": "m"}
    pushover = Pushover(PushoverConfig(**(given | config)), 0, http, renderer(), at_once)
    return notify(pushover, alert(alertname="X"))


def sent(http: GivenHttp) -> list[dict[str, str]]:
    """The fields of each message, wherever they stood."""
    return [
        dict(parse_qsl(urlsplit(one["url"]).query or one["body"].decode(), keep_blank_values=True))
        for one in http.asked
    ]


@pytest.mark.parametrize(
    ("answer", "text", "retry", "reason"),
    [
        (REFUSED, REFUSED_WORDS, False, "clientError"),
        (Answer(401, b"", {}), "unexpected status code 401", False, "authError"),
        (Answer(404, b"no T-KEY", {}), "unexpected status code 404: no <secret>", False, "clientError"),
        (Answer(429, b"", {}), "unexpected status code 429", False, "rateLimited"),
        (Answer(502, b"<h1>", {}), "unexpected status code 502: <h1>", True, "serverError"),
        (HttpError("cannot connect: refused"), "POST failed: cannot connect: refused", True, "other"),
    ],
)
def test_a_message_that_is_not_taken_fails_as_in_alertmanager(
    answer: Answer | HttpError, text: str, retry: bool, reason: str
) -> None:
    http = GivenHttp([answer])
    with pytest.raises(NotifyError) as caught:
        send(http)
    assert (str(caught.value), caught.value.retry, caught.value.reason) == (text, retry, reason)
    assert len(http.asked) == 1


def test_a_message_that_pushover_refuses_follows_in_a_form_that_it_takes() -> None:
    http = GivenHttp([REFUSED, TAKEN])
    odd = {"priority": "high", "retry_ns": 10**9, "expire_ns": 10**14, "device": "d", "sound": "s"}
    notification = send(http, url_title="t" * 101, **odd)
    first, second = sent(http)
    changed = {name: value for name, value in second.items() if value != first[name]}
    assert changed == {
        "priority": "2",
        "retry": "30",
        "expire": "10800",
        "device": "",
        "sound": "",
    }
    assert first["url_title"] == "t" * 99 + "…"
    assert notification.trouble == (
        f"refused at first: {REFUSED_WORDS}; "
        "sent without device, sound and with changed priority, retry, expire"
    )


def test_a_message_that_is_too_long_for_an_address_follows_in_a_body() -> None:
    http = GivenHttp([Answer(414, b"", {}), TAKEN])
    send(http, message="服" * 1000)
    first, second = sent(http)
    assert first == second
    assert http.asked[1]["url"] == "https://api.pushover.net/1/messages.json"
    assert http.asked[1]["headers"]["Content-Type"] == "application/x-www-form-urlencoded"


@pytest.mark.parametrize("is_html", [False, True])
def test_a_template_that_fails_keeps_nobody_from_being_woken(is_html: bool) -> None:
    http, broken = GivenHttp([TAKEN]), "<b>{{ .CommonLabels.alertname }}</b> {{ .Nothing }}"
    notification = send(http, title=broken, message=broken, sound=broken, html=is_html)
    (message,) = sent(http)
    assert message["title"] == f"<b>X</b> {FAILED}"
    assert message["message"] == (f"&lt;b&gt;X&lt;/b&gt; {FAILED}" if is_html else message["title"])
    assert message["sound"] == ""
    assert "can't evaluate field Nothing" in notification.trouble


def test_an_alert_that_brings_too_large_an_expression_is_still_sent() -> None:
    http, message = GivenHttp([TAKEN]), '{{ reReplaceAll .CommonLabels.cut "" .Status }}'
    config = PushoverConfig(token=Secret("T-KEY"), user_key=Secret("U-KEY"), message=message)
    brings_it = alert(alertname="X", cut="a{0,1000}" * 40)
    notification = notify(Pushover(config, 0, http, renderer(), at_once), brings_it)
    assert "alertname = X" in sent(http)[0]["message"]
    assert "expression too large: 80002 parts" in notification.trouble


def test_a_message_that_fails_entirely_falls_back_to_the_default_text() -> None:
    http = GivenHttp([TAKEN])
    send(http, message="{{ .Nothing }}")
    assert "alertname = X" in sent(http)[0]["message"]


def test_html_that_cannot_be_escaped_is_shown_as_text() -> None:
    http = GivenHttp([TAKEN])
    notification = send(http, message="{{ if .Status }}<a href='{{ end }}", html=True)
    assert sent(http)[0]["message"] == "&lt;a href=&#x27;"
    assert "branches end in different contexts" in notification.trouble
