"""The base of the mocks keeps rates as a service does, on virtual time and behind a socket."""

import urllib.error
import urllib.request

import pytest

from amfast.config.kinds import Secret
from amfast.config.receivers.slack import SlackConfig
from amfast.model.notification import NotifyError
from amfast.receivers.slack import Slack
from tests.support.alerts import alert
from tests.support.http import notification
from tests.support.recording_server import Neighbourhood
from tests.support.services.base import Call, Rate, Refusal, ServiceHttp, ServiceServer
from tests.support.services.chats import RocketchatService
from tests.support.services.slack import SlackService
from tests.support.templates import renderer
from tests.support.virtual import VirtualClock, run_virtual


def test_slack_takes_a_burst_and_then_one_message_a_second() -> None:
    async def main(clock: VirtualClock) -> SlackService:
        service = SlackService(lambda: clock.elapsed_s)
        config = SlackConfig(api_url=Secret("https://hooks.example/services/T/B/X"))
        slack = Slack(config, 0, ServiceHttp(service), renderer(), clock.pause)
        while len(service.arrived) < 5:
            try:
                await slack.notify(notification(alert(alertname="X")))
            except NotifyError as error:
                await clock.sleep(error.after_s)
        return service

    service = run_virtual(main)
    assert [one.at_s for one in service.arrived] == [0, 0, 0, 1, 2]
    assert service.causes == {"rate": 2}
    assert "[FIRING:1] X" in service.arrived[0].text


def test_a_rate_without_a_burst_holds_in_every_period_and_for_each_destination() -> None:
    now_s = 0.0
    service, rates = SlackService(lambda: now_s), [Rate(2, 60.0)]
    service.too_often = lambda wait_s: (429, {}, str(wait_s))
    for now_s in (0.0, 50.0, 60.0):  # noqa: B007 - the service reads it
        service.keep_rate("a", rates)
    service.keep_rate("b", rates)
    with pytest.raises(Refusal, match=r"50\.0"):
        service.keep_rate("a", rates)


def test_slack_counts_each_channel_that_a_webhook_names_by_itself() -> None:
    service = SlackService(lambda: 0.0)
    bodies = [b'{"text": "x", "channel": "#web"}'] * 4 + [b'{"text": "x", "channel": "#db"}']
    statuses = [service.handle(Call.of("POST", "/hook", {}, body))[0] for body in bodies]
    assert statuses == [200, 200, 200, 429, 200]


def test_rocketchat_says_in_every_answer_what_is_left_of_its_minute() -> None:
    now_s = 0.0
    service = RocketchatService(lambda: now_s, epoch_s=1000)
    call = Call.of("POST", "/", {"X-Auth-Token": "t", "X-User-Id": "u"}, b'{"channel": "c"}')
    answers = []
    for now_s in (5, *[30] * 10, 65):  # noqa: B007 - the service reads it
        status, headers, _ = service.handle(call)
        answers.append(
            (status, *(headers[f"X-RateLimit-{name}"] for name in ("Limit", "Remaining", "Reset")))
        )
    assert answers[0] == (200, "10", "9", "1065000")
    assert answers[9:] == [
        (200, "10", "0", "1065000"),
        (429, "10", "0", "1065000"),
        (200, "10", "9", "1125000"),
    ]


def test_a_service_answers_behind_a_socket() -> None:
    server = ServiceServer(service=SlackService(lambda: 0.0))
    outside = Neighbourhood([server])
    post = urllib.request.build_opener(urllib.request.ProxyHandler({})).open
    url = f"http://127.0.0.1:{server.port}/hook"
    try:
        for _ in range(3):
            post(url, b'{"text": "hello"}').close()
        with pytest.raises(urllib.error.HTTPError) as refused:
            post(url, b'{"text": "hello"}')
        refused.value.close()
    finally:
        outside.close()
    assert (refused.value.code, refused.value.headers["Retry-After"]) == (429, "1")
    assert [one.text for one in server.service.arrived] == ["hello"] * 3
