"""What the answers of VictorOps mean, and that its incidents do not fail for details."""

import json
from typing import Any

import pytest

from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.config.kinds import Secret
from amfast.config.receivers.victorops import VictoropsConfig
from amfast.config.url import Url
from amfast.model.notification import Notification, NotifyError
from amfast.receivers.victorops import Victorops
from tests.support.alerts import alert
from tests.support.http import GivenHttp, at_once, notify
from tests.support.templates import renderer

TAKEN = Answer(200, b'{"result":"success","entity_id":"e"}', {})
FAILED = "(the template failed, see the log)"


def send(http: GivenHttp, **config: Any) -> Notification:
    given = {"api_url": Url("http://vo/"), "api_key": Secret("SECRET"), "routing_key": "team"}
    victorops = Victorops(VictoropsConfig(**(given | config)), 0, http, renderer(), at_once)
    return notify(victorops, alert(alertname="X"))


@pytest.mark.parametrize(
    ("answer", "text", "retry", "reason"),
    [
        (
            Answer(200, b'{"result":"failure","message":"Failed to save"}', {}),
            "not taken: Failed to save", True, "serverError",
        ),
        (
            Answer(400, b'{"result":"failure","message":"no SECRET"}', {}),
            "unexpected status code 400: no <secret>", False, "clientError",
        ),
        (Answer(403, b"", {}), "unexpected status code 403", False, "authError"),
        (Answer(404, b"", {}), "unexpected status code 404", False, "clientError"),
        (Answer(429, b"", {}), "unexpected status code 429", True, "rateLimited"),
        (Answer(500, b"<p>", {}), "unexpected status code 500: <p>", True, "serverError"),
        (HttpError("no answer"), "POST failed: no answer", True, "other"),
    ],
)  # fmt: skip
def test_a_message_that_is_not_taken_fails_as_in_alertmanager(
    answer: Answer | HttpError, text: str, retry: bool, reason: str
) -> None:
    http = GivenHttp([answer])
    with pytest.raises(NotifyError) as caught:
        send(http)
    assert (str(caught.value), caught.value.retry, caught.value.reason) == (text, retry, reason)
    assert len(http.asked) == 1


@pytest.mark.parametrize(
    "body", [b"", b'{"result":"success"}', b'{"result":"queued"}', b"ok", b'{"result":"succ']
)
def test_a_message_was_taken(body: bytes) -> None:
    http = GivenHttp([Answer(200, body, {})])
    send(http)
    assert len(http.asked) == 1


@pytest.mark.parametrize("team", ["{{ .CommonLabels.team }}", "{{ .Nothing }}"])
def test_an_incident_of_no_team_is_everybodys(team: str) -> None:
    http = GivenHttp([Answer(404, b"", {}), TAKEN])
    notification = send(http, routing_key=team)
    assert [one["url"] for one in http.asked] == ["http://vo/SECRET/", "http://vo/SECRET/default"]
    assert "refused at first: unexpected status code 404" in notification.trouble


def test_a_template_that_fails_keeps_nobody_from_being_woken() -> None:
    http, broken = GivenHttp([TAKEN]), "{{ .Nothing }}"
    texts = {"message_type": broken, "entity_display_name": broken, "state_message": f"a {broken}"}
    notification = send(http, **texts, custom_fields=(("f", broken),))
    message = json.loads(http.asked[0]["body"])
    assert message["message_type"] == "CRITICAL"
    assert message["entity_display_name"] == f"[FIRING:1] X {FAILED}"
    assert message["state_message"] == f"a {FAILED}"
    assert message["f"] == FAILED
    assert "can't evaluate field Nothing" in notification.trouble
