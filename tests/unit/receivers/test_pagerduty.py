"""What PagerDuty's answers mean, and that its events do not fail for details."""

import json
from typing import Any

import pytest

from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.config.kinds import Secret
from amfast.config.receivers.pagerduty import PagerdutyConfig, PagerdutyImage, PagerdutyLink
from amfast.config.url import Url
from amfast.model.notification import Notification, NotifyError
from amfast.receivers.pagerduty import Pagerduty
from tests.support.alerts import alert
from tests.support.http import GivenHttp, at_once, notify
from tests.support.templates import renderer

TAKEN = Answer(202, b'{"status":"success","message":"Event processed","dedup_key":"k"}', {})
BAD_SEVERITY = b"""{"status":"invalid event","message":"Event object is invalid",
    "errors":["'payload.severity' is invalid", "and so is R-KEY"]}"""
REFUSED = Answer(400, BAD_SEVERITY, {})
REFUSED_WORDS = (
    "unexpected status code 400: Event object is invalid: 'payload.severity' is invalid, and so is <secret>"
)
V1 = {"routing_key": None, "service_key": Secret("S-KEY")}


def send(http: GivenHttp, **config: Any) -> Notification:
    given = {
        "routing_key": Secret("R-KEY"),
        "url": Url("http://pd/"),
        "source": "s",
        "description": "d",
        "details": {},
    }
    pagerduty = Pagerduty(PagerdutyConfig(**(given | config)), 0, http, renderer(), at_once)
    return notify(pagerduty, alert(alertname="X"))


def sent(http: GivenHttp) -> list[dict[str, Any]]:
    return [json.loads(one["body"]) for one in http.asked]


def refused(answer: Answer | HttpError, **config: Any) -> NotifyError:
    with pytest.raises(NotifyError) as caught:
        send(GivenHttp([answer]), **config)
    return caught.value


@pytest.mark.parametrize(
    ("answer", "text", "retry", "reason"),
    [
        (REFUSED, REFUSED_WORDS, False, "clientError"),
        (Answer(404, b'{"message": "', {}), 'unexpected status code 404: {"message": "', False, "clientError"),
        (Answer(401, b"", {}), "unexpected status code 401", False, "authError"),
        (Answer(403, b"", {}), "unexpected status code 403", False, "authError"),
        (Answer(429, b"", {"retry-after": "7"}), "unexpected status code 429", True, "rateLimited"),
        (Answer(500, b"<h1>Oops</h1>", {}), "unexpected status code 500: <h1>Oops</h1>", True, "serverError"),
        (HttpError("no answer within 1 s"), "POST failed: no answer within 1 s", True, "other"),
    ],
)  # fmt: skip
def test_an_event_that_is_not_taken_fails_as_in_alertmanager(
    answer: Answer | HttpError, text: str, retry: bool, reason: str
) -> None:
    error = refused(answer)
    assert (str(error), error.retry, error.reason) == (text, retry, reason)


def test_a_403_of_api_1_is_a_rate_limit_and_is_retried() -> None:
    error = refused(Answer(403, b"", {}), **V1)
    assert (error.retry, error.reason) == (True, "rateLimited")


def test_an_event_that_pagerduty_refuses_follows_in_a_form_that_it_takes() -> None:
    http = GivenHttp([REFUSED, TAKEN])
    images, links = (PagerdutyImage(src="ftp://i"),), (PagerdutyLink(href="l"),)
    texts = {"description": "{{ .CommonLabels.no }}", "source": " ", "severity": "Page"}
    notification = send(http, images=images, links=links, component="c", **texts)
    first, second = sent(http)
    assert [first["payload"][name] for name in ("summary", "source", "severity")] == ["", " ", "Page"]
    payload = {"summary": "[FIRING:1] X ", "source": "Alertmanager", "severity": "error", "component": "c"}
    assert second.pop("payload") == payload | {"custom_details": {}}
    assert second == {name: first[name] for name in second}
    assert "images" not in second
    assert "links" not in second
    assert notification.trouble == (
        f"refused at first: {REFUSED_WORDS}; "
        "sent without images, links and with changed summary, source, severity"
    )


@pytest.mark.parametrize(
    ("severity", "taken"),
    [("Critical", "critical"), ("warning ", "warning"), ("none", "info"), ("", "error"), ("high", "error")],
)
def test_a_severity_that_pagerduty_refuses_becomes_one_that_it_knows(severity: str, taken: str) -> None:
    http = GivenHttp([REFUSED, TAKEN])
    send(http, severity=severity + "{{ .CommonLabels.no }}")
    assert sent(http)[1]["payload"]["severity"] == taken


def test_an_event_of_api_1_without_description_follows_with_one() -> None:
    http = GivenHttp([REFUSED, TAKEN])
    send(http, description=" ", **V1)
    assert [event["description"] for event in sent(http)] == [" ", "[FIRING:1] X "]


def test_a_refused_event_that_cannot_be_simplified_is_not_sent_twice() -> None:
    for config in ({}, V1):
        http = GivenHttp([REFUSED])
        with pytest.raises(NotifyError):
            send(http, **config)
        assert len(http.asked) == 1


def test_a_template_that_fails_keeps_nobody_from_being_woken() -> None:
    http, broken = GivenHttp([TAKEN]), "{{ .Nothing }}"
    notification = send(
        http,
        description=broken,
        component=broken,
        client=f"here {broken}",
        details={"a": {"b": broken, "c": "{{ len .Alerts }}"}},
        links=(PagerdutyLink(href=broken), PagerdutyLink(href="http://l", text=broken)),
    )
    (event,) = sent(http)
    failed = "(the template failed, see the log)"
    assert event["payload"] == {
        "summary": f"[FIRING:1] X {failed}",
        "source": "s",
        "severity": "error",
        "custom_details": {"a": {"b": failed, "c": 1}},
    }
    assert event["client"] == f"here {failed}"
    assert event["links"] == [{"href": "http://l", "text": failed}]
    assert "can't evaluate field Nothing" in notification.trouble


def test_details_that_json_does_not_know_are_replaced_by_the_reason() -> None:
    for config in ({}, V1):
        http = GivenHttp([TAKEN])
        send(http, details={"value": ".nan"}, **config)
        (event,) = sent(http)
        details = event["details"] if config else event["payload"]["custom_details"]
        assert list(details) == ["error"]
        assert "JSON has no nan" in details["error"]


def test_an_event_may_have_512000_bytes_with_its_details() -> None:
    http = GivenHttp([TAKEN])
    send(http, details={"d": ""})
    room = 512_000 - len(http.asked[0]["body"]) + len("null") - len('""')
    for chars in (room, room + 1):
        send(http, details={"d": "x" * chars})
    assert len(http.asked[1]["body"]) == 512_000
    assert sent(http)[2]["payload"]["custom_details"] == {
        "error": "With its details, the event has more than 512,000 bytes."
    }


@pytest.mark.parametrize(
    ("key", "text"),
    [
        ("{{ .CommonLabels.team }}", "routing_key is empty"),
        (
            "{{ if .Nothing }}SECRET{{ end }}",
            "routing_key: the template cannot be rendered (line 1, column 6)",
        ),
    ],
)
def test_an_event_without_a_key_is_not_sent(key: str, text: str) -> None:
    http = GivenHttp()
    with pytest.raises(NotifyError) as caught:
        send(http, routing_key=Secret(key))
    assert (str(caught.value), caught.value.retry, http.asked) == (text, False, [])


def test_a_key_out_of_a_template_is_not_shown() -> None:
    answer = Answer(400, b'{"message": "no KEY-X", "errors": {"k": "KEY-X"}}', {})
    error = refused(answer, routing_key=Secret("KEY-{{ .CommonLabels.alertname }}"))
    assert str(error) == "unexpected status code 400: no <secret>: k: <secret>"
