"""What Opsgenie's answers mean, and that its alerts do not fail for details."""

import json
from typing import Any

import pytest

from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.config.kinds import Secret
from amfast.config.receivers.opsgenie import OpsgenieConfig, OpsgenieResponder
from amfast.config.url import Url
from amfast.model.notification import Notification, NotifyError
from amfast.receivers.opsgenie import Opsgenie
from tests.support.alerts import alert
from tests.support.http import GivenHttp, at_once, notify
from tests.support.templates import renderer

TAKEN = Answer(202, b'{"result":"Request will be processed","took":0.1,"requestId":"r"}', {})
REFUSED = Answer(
    422,
    b'{"message":"Request body is not processable.","errors":{"priority":"should be one of [ P1, P2 ]"},"took":0.0}',
    {},
)
REFUSED_WORDS = (
    "unexpected status code 422: Request body is not processable: priority: should be one of [ P1, P2 ]"
)
FAILED = "(the template failed, see the log)"


def send(http: GivenHttp, *, ends: float | None = None, **config: Any) -> Notification:
    given = {"api_url": Url("http://og/"), "api_key": Secret("SECRET"), "message": "m", "description": "d"}
    opsgenie = Opsgenie(OpsgenieConfig(**(given | config)), 0, http, renderer(), at_once)
    return notify(opsgenie, alert(starts=-9, ends=ends, alertname="X"))


def sent(http: GivenHttp) -> list[dict[str, Any]]:
    return [json.loads(one["body"]) for one in http.asked]


@pytest.mark.parametrize("ends", [None, -1.0])
@pytest.mark.parametrize(
    ("answer", "text", "retry", "reason"),
    [
        (REFUSED, REFUSED_WORDS, False, "clientError"),
        (Answer(401, b"no SECRET", {}), "unexpected status code 401: no <secret>", False, "authError"),
        (Answer(403, b"", {}), "unexpected status code 403", False, "authError"),
        (Answer(429, b"", {}), "unexpected status code 429", True, "rateLimited"),
        (Answer(503, b"{", {}), "unexpected status code 503: {", True, "serverError"),
        (HttpError("the connection was reset"), "POST failed: the connection was reset", True, "other"),
    ],
)
def test_what_is_not_taken_fails_as_in_alertmanager(
    answer: Answer | HttpError, text: str, retry: bool, reason: str, ends: float | None
) -> None:
    http = GivenHttp([answer])
    with pytest.raises(NotifyError) as caught:
        send(http, ends=ends)
    assert (str(caught.value), caught.value.retry, caught.value.reason) == (text, retry, reason)
    assert len(http.asked) == 1


def test_an_alert_that_opsgenie_refuses_follows_in_a_form_that_it_takes() -> None:
    http = GivenHttp([REFUSED, TAKEN])
    responders = (
        OpsgenieResponder(name="a", type="Team"),
        OpsgenieResponder(name="b", type="{{ .Status }}"),
        OpsgenieResponder(name="{{ .CommonLabels.no }}", type="user"),
    )
    notification = send(http, message=" ", priority="critical", responders=responders, tags="t")
    first, second = sent(http)
    assert first["responders"] == [
        {"name": "a", "type": "Team"}, {"name": "b", "type": "firing"}, {"type": "user"},
    ]  # fmt: skip
    changed = {"message": "[FIRING:1] X ", "responders": [{"name": "a", "type": "team"}]}
    del first["priority"]
    assert second == first | changed
    assert notification.trouble == (
        f"refused at first: {REFUSED_WORDS}; sent without priority and with changed message, responders"
    )


def test_a_priority_in_small_letters_is_kept() -> None:
    http = GivenHttp([REFUSED, TAKEN])
    send(http, priority="p1 ")
    assert sent(http)[1]["priority"] == "P1"


def test_a_template_that_fails_keeps_nobody_from_being_woken() -> None:
    http, broken = GivenHttp([TAKEN]), "{{ .Nothing }}"
    texts = {"message": broken, "description": f"a {broken}", "details": (("d", broken),)}
    notification = send(http, **texts, tags=f"t,{broken}", priority=broken)
    (opened,) = sent(http)
    assert opened["message"] == f"[FIRING:1] X {FAILED}"
    assert opened["description"] == f"a {FAILED}"
    assert opened["details"] == {"alertname": "X", "d": FAILED}
    assert opened.keys().isdisjoint(("tags", "priority"))
    assert "can't evaluate field Nothing" in notification.trouble


def test_an_open_alert_whose_text_cannot_be_changed_counts_as_notified() -> None:
    http = GivenHttp([TAKEN, REFUSED, TAKEN])
    notification = send(http, update_alerts=True)
    assert [one["method"] for one in http.asked] == ["POST", "PUT", "PUT"]
    assert notification.trouble == f"the message of the alert cannot be changed: {REFUSED_WORDS}"


def test_a_change_that_could_work_later_is_tried_again() -> None:
    with pytest.raises(NotifyError) as caught:
        send(GivenHttp([TAKEN, Answer(500, b"", {})]), update_alerts=True)
    assert caught.value.retry
