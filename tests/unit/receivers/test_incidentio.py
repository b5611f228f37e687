"""incident.io: how large groups are truncated, which token is sent, and what its answers mean."""

import json
from pathlib import Path
from typing import Any

import pytest

from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.config.http import Authorization, HttpConfig
from amfast.config.kinds import Secret
from amfast.config.receivers.incidentio import IncidentioConfig
from amfast.config.url import Url
from amfast.model.alert import Alert
from amfast.model.notification import NotifyError
from amfast.receivers.incidentio import Incidentio
from tests.support.alerts import alert
from tests.support.http import GivenHttp, at_once, notify
from tests.support.templates import renderer

URL = "https://i.example/v2/alert_events/alertmanager/01H"
MOST = 512 * 1024
TAKEN = Answer(202, b'{"status":"accepted"}', {})


def send(*alerts: Alert, answer: Answer | HttpError = TAKEN, **config: Any) -> dict[str, Any]:
    """Make one attempt, and return the request."""
    http = GivenHttp([answer])
    given = {"url": Url(URL), "alert_source_token": Secret("TOKEN")} | config
    notify(Incidentio(IncidentioConfig(**given), 0, http, renderer(), at_once), *alerts)
    (request,) = http.asked
    return request


def large(count: int, size: int, **more: Any) -> list[Alert]:
    """Alerts of so many bytes."""
    return [alert(n=f"{n:04}", annotations={"text": "x" * size}, **more) for n in range(count)]


def test_a_large_group_is_truncated_to_the_limit_of_incident_io() -> None:
    request = send(*large(100, 10_000))
    content = json.loads(request["body"])
    assert MOST * 0.95 < len(request["body"]) <= MOST
    assert len(content["alerts"]) + content["truncatedAlerts"] == 100


def test_one_alert_is_sent_however_large_it_is() -> None:
    content = json.loads(send(*large(3, MOST))["body"])
    assert (len(content["alerts"]), content["truncatedAlerts"]) == (1, 2)


def test_what_is_cut_off_can_still_fire() -> None:
    ended = large(60, 10_000, starts=-60, ends=-1)
    firing = alert(n="last")
    assert json.loads(send(*ended, firing)["body"])["status"] == "firing"
    assert json.loads(send(*ended[:2], firing, max_alerts=1)["body"])["status"] == "firing"
    assert json.loads(send(*ended)["body"])["status"] == "resolved"


def test_the_url_and_the_token_may_stand_in_files(tmp_path: Path) -> None:
    (tmp_path / "url").write_text(f" {URL}\n")
    (tmp_path / "token").write_text("ONE\n")
    files = {"url_file": str(tmp_path / "url"), "alert_source_token_file": str(tmp_path / "token")}
    request = send(alert(a="1"), url=None, alert_source_token=None, **files)
    assert request["url"] == URL
    assert request["config"] == HttpConfig(authorization=Authorization(credentials=Secret("ONE")))


def test_a_time_limit_is_that_of_the_request() -> None:
    assert send(alert(a="1"), timeout_ns=1_500_000_000)["timeout_s"] == 1.5


def test_the_reason_for_a_refusal_stands_in_the_error() -> None:
    content = b'{"type":"validation_error","status":422,"errors":[{"code":"x","message":"no such field"}]}'
    with pytest.raises(NotifyError, match=r"^unexpected status code 422: no such field$"):
        send(alert(a="1"), answer=Answer(422, content, {}))


@pytest.mark.parametrize(
    ("answer", "retry", "reason"),
    [
        (Answer(401, b"", {}), False, "authError"),
        (Answer(422, b"", {}), False, "clientError"),
        (Answer(429, b"", {}), True, "rateLimited"),
        (Answer(503, b"", {}), True, "serverError"),
        (HttpError("the server closed the connection", lost=True), True, "other"),
    ],
)
def test_what_helps_against_a_failure(answer: Answer | HttpError, retry: bool, reason: str) -> None:
    with pytest.raises(NotifyError) as caught:
        send(alert(a="1"), answer=answer)
    assert (caught.value.retry, caught.value.reason) == (retry, reason)
