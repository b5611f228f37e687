"""What Mattermost's answers mean."""

import pytest

from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.config.kinds import Secret
from amfast.config.receivers.mattermost import MattermostConfig
from amfast.model.notification import NotifyError
from amfast.receivers.mattermost import Mattermost
from tests.support.alerts import alert
from tests.support.http import GivenHttp, at_once, notify
from tests.support.templates import renderer

HOOK = Secret("https://chat.example/hooks/9zr1kkey")


def mattermost(http: GivenHttp) -> Mattermost:
    return Mattermost(MattermostConfig(webhook_url=HOOK), 0, http, renderer(), at_once)


@pytest.mark.parametrize("body", [b"ok", b"", b'{"cut o'])
def test_a_message_counts_as_delivered_whatever_the_body_of_the_answer(body: bytes) -> None:
    http = GivenHttp([Answer(200, body, {})])
    notify(mattermost(http), alert(alertname="X"))
    assert [one["url"] for one in http.asked] == [HOOK.reveal()]


@pytest.mark.parametrize(
    ("answer", "text", "retry", "reason"),
    [
        (
            Answer(400, b'{"message":"Invalid webhook 9zr1kkey."}', {}),
            "unexpected status code 400: Invalid webhook <secret>",
            False,
            "clientError",
        ),
        (Answer(403, b"", {}), "unexpected status code 403", False, "authError"),
        (Answer(429, b"", {"retry-after": "9"}), "unexpected status code 429", True, "rateLimited"),
        (Answer(501, b"", {}), "unexpected status code 501", True, "serverError"),
        (HttpError("no answer"), "POST failed: no answer", True, "other"),
    ],
)
def test_a_message_was_not_taken(answer: Answer | HttpError, text: str, retry: bool, reason: str) -> None:
    with pytest.raises(NotifyError) as caught:
        notify(mattermost(GivenHttp([answer])), alert(alertname="X"))
    assert (str(caught.value), caught.value.retry, caught.value.reason) == (text, retry, reason)
