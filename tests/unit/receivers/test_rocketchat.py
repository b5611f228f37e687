"""What Rocket.Chat's answers mean, and which servers get the token."""

from pathlib import Path
from typing import Any

import pytest

from amfast.client.answers import Answer
from amfast.client.credentials import own_headers
from amfast.client.errors import HttpError
from amfast.config.kinds import Secret
from amfast.config.receivers.rocketchat import RocketchatConfig
from amfast.config.url import Url
from amfast.model.notification import NotifyError
from amfast.receivers.rocketchat import Rocketchat, post_url
from tests.support.alerts import alert
from tests.support.http import GivenHttp, at_once, notify
from tests.support.templates import renderer

TAKEN = Answer(200, b'{"ts":1,"channel":"ops","message":{"msg":""},"success":true}', {})


def rocketchat(http: GivenHttp, **config: Any) -> Rocketchat:
    given = {"api_url": Url("http://chat.example"), "token": Secret("T0K3N"), "token_id": Secret("U5ER")}
    return Rocketchat(RocketchatConfig(**(given | config)), 0, http, renderer(), at_once)


@pytest.mark.parametrize("answer", [TAKEN, Answer(200, TAKEN.body[:45], {})])
def test_a_message_was_taken(answer: Answer) -> None:
    http = GivenHttp([answer])
    notify(rocketchat(http), alert(alertname="X"))
    assert len(http.asked) == 1


@pytest.mark.parametrize(
    ("answer", "text", "retry", "reason"),
    [
        (
            Answer(401, b'{"status":"error","message":"You must be logged in to do this."}', {}),
            "the token or the user's id was refused",
            False,
            "authError",
        ),
        (
            Answer(400, b'{"success":false,"error":"[invalid-channel]"}', {}),
            'unexpected status code 400: {"success":false,"error":"[invalid-channel]"}',
            False,
            "clientError",
        ),
        (
            Answer(200, b'{"success":false,"error":"[invalid-channel]"}', {}),
            "Rocket.Chat refused the message: [invalid-channel]",
            False,
            "clientError",
        ),
        (
            Answer(200, b"<html>\nnot PR00F", {}, frozenset(["PR00F"])),
            "Rocket.Chat refused the message: <html> not <secret>",
            True,
            "clientError",
        ),
        (Answer(200, b"", {}), "Rocket.Chat refused the message: ", True, "clientError"),
        (Answer(429, b"", {"retry-after": "9"}), "unexpected status code 429", True, "rateLimited"),
        (Answer(502, b"", {}), "unexpected status code 502", True, "serverError"),
        (HttpError("the server closed the connection"), "POST failed: the server closed the connection", True, "other"),
    ],
)  # fmt: skip
def test_a_message_was_not_taken(answer: Answer | HttpError, text: str, retry: bool, reason: str) -> None:
    with pytest.raises(NotifyError) as caught:
        notify(rocketchat(GivenHttp([answer])), alert(alertname="X"))
    assert (str(caught.value), caught.value.retry, caught.value.reason) == (text, retry, reason)


def test_the_token_does_not_follow_a_redirect_to_another_domain(tmp_path: Path) -> None:
    file, http = tmp_path / "token", GivenHttp([TAKEN])
    file.write_text("T1\n")
    notify(rocketchat(http, token_file=str(file)), alert(alertname="X"))
    config = http.asked[0]["config"]
    assert list(own_headers(config, is_foreign=False)) == [("X-Auth-Token", "T1"), ("X-User-Id", "U5ER")]
    assert list(own_headers(config, is_foreign=True)) == []


@pytest.mark.parametrize(
    ("api_url", "url"),
    [
        ("http://h", "http://h/api/v1/chat.postMessage"),
        ("http://h:1/chat/", "http://h:1/chat/api/v1/chat.postMessage"),
        ("http://a:b@h/chat?c=d", "http://a:b@h/chat/api/v1/chat.postMessage?c=d"),
    ],
)
def test_the_api_may_be_below_a_path(api_url: str, url: str) -> None:
    assert post_url(api_url) == url
