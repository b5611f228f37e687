"""What Slack's answers mean, and what becomes of messages that are changed later."""

import asyncio
import json
from typing import Any

import pytest

from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.config.kinds import Secret
from amfast.config.receivers.slack import SlackConfig, SlackField
from amfast.model.notification import NotifyError
from amfast.receivers.slack import Slack
from tests.support.alerts import alert
from tests.support.http import GivenHttp, at_once, notification, notify
from tests.support.templates import renderer

HOOK = Secret("https://hooks.example/services/T123/B456/TOKEN")
API = Secret("https://slack.com/api/chat.postMessage")
JSON = {"content-type": "application/json; charset=utf-8"}
OK = Answer(200, b"ok", {"content-type": "text/html"})
KEPT = {"threadTs": "1.5", "channelId": "C1"}


def api(**members: object) -> Answer:
    return Answer(200, json.dumps(members, separators=(",", ":")).encode(), JSON)


def slack(http: GivenHttp, **config: Any) -> Slack:
    return Slack(SlackConfig(**({"api_url": HOOK} | config)), 0, http, renderer(), at_once)


def updating(http: GivenHttp) -> Slack:
    return slack(http, api_url=API, update_message=True, channel="#ops")


def posted(http: GivenHttp) -> list[tuple[str, dict[str, Any]]]:
    return [(one["url"], json.loads(one["body"])) for one in http.asked]


@pytest.mark.parametrize(
    "answer",
    [
        OK,
        Answer(200, b"ok\n", {}),
        api(ok=True, channel="C1", ts="1.5"),
        Answer(200, b'{"success":true}', JSON),
        Answer(200, b'{"ok":true,"channel":"C1","ts":"1.5","message":{"text":"a long te', JSON),
    ],
)
@pytest.mark.parametrize("update_message", [False, True])
def test_a_message_was_taken(answer: Answer, update_message: bool) -> None:
    http = GivenHttp([answer])
    notify(slack(http, update_message=update_message), alert(alertname="X"))
    assert len(http.asked) == 1


@pytest.mark.parametrize(
    ("answer", "text", "retry", "reason"),
    [
        (
            Answer(404, b"no_service", {}),
            "unexpected status code 404: no_service (the webhook was removed or turned off: make a new one)",
            False,
            "clientError",
        ),
        (
            Answer(403, b"invalid_token", {}),
            "unexpected status code 403: invalid_token (the webhook's URL is wrong or was revoked)",
            False,
            "authError",
        ),
        (
            Answer(410, b"channel_is_archived", {}),
            "unexpected status code 410: channel_is_archived (the channel is archived)",
            False,
            "clientError",
        ),
        (
            api(ok=False, error="not_in_channel"),
            "refused: not_in_channel (invite the app to the channel)",
            False,
            "clientError",
        ),
        (api(ok=False, error="internal_error"), "refused: internal_error", True, "serverError"),
        (api(ok=False, error="ratelimited"), "refused: ratelimited", True, "rateLimited"),
        (Answer(200, b"<html>\nLog in", {}), "refused: <html> Log in", False, "clientError"),
        (Answer(200, b"who is T0K3N?", {}, frozenset(["T0K3N"])), "refused: who is <secret>?", False, "clientError"),
        (Answer(200, b"", {}), "refused: ", False, "clientError"),
        (Answer(200, b'{"ok"', JSON), 'the answer cannot be read: {"ok"', True, "clientError"),
        (Answer(200, b"[1]", JSON), "the answer cannot be read: [1]", True, "clientError"),
        (Answer(429, b"", {"retry-after": "30"}), "unexpected status code 429", True, "rateLimited"),
        (Answer(500, b"rollup_error", {}), "unexpected status code 500: rollup_error", True, "serverError"),
        (HttpError("no answer within 5 s"), "POST failed: no answer within 5 s", True, "other"),
    ],
)  # fmt: skip
def test_a_message_was_not_taken(answer: Answer | HttpError, text: str, retry: bool, reason: str) -> None:
    with pytest.raises(NotifyError) as caught:
        notify(slack(GivenHttp([answer])), alert(alertname="X"))
    assert (str(caught.value), caught.value.retry, caught.value.reason) == (text, retry, reason)


def test_an_error_names_the_channel_and_no_secret() -> None:
    http = GivenHttp([Answer(200, b"channel_not_found for TOKEN", {})])
    with pytest.raises(NotifyError) as caught:
        notify(slack(http, channel="#{{ .CommonLabels.team }}"), alert(alertname="X", team="db"))
    assert str(caught.value) == (
        "channel #db: refused: channel_not_found for <secret> "
        "(there is no such channel, or it is private and the app is not in it)"
    )


def test_a_failing_template_is_marked_and_the_rest_is_sent() -> None:
    http = GivenHttp([OK])
    broken = "{{ .CommonLabels.alertname }} is {{ .Nothing }}"
    config = {"channel": broken, "color": broken, "title": broken, "pretext": "{{ .Nothing }}"}
    fields = (SlackField(title="{{ .Status }}", value=broken),)
    sent = notify(slack(http, **config, text="{{ .Status }}", fields=fields), alert(alertname="X"))
    ((_, body),) = posted(http)
    (attachment,) = body["attachments"]
    assert "channel" not in body
    assert "color" not in attachment
    assert attachment["title"] == "X is (the template failed, see the log)"
    assert attachment["pretext"] == "(the template failed, see the log)"
    assert attachment["text"] == "firing"
    assert attachment["fields"] == [{"title": "firing", "value": attachment["title"], "short": False}]
    assert sent.trouble.count("can't evaluate field Nothing") == 2


def test_an_endless_text_is_cut_before_the_remark_that_it_failed() -> None:
    http = GivenHttp([OK])
    notify(slack(http, text="x" * 9000 + "{{ .Nothing }}"), alert(alertname="X"))
    text = posted(http)[0][1]["attachments"][0]["text"]
    assert text == "x" * 7962 + "… (the template failed, see the log)"
    notify(slack(http, footer="x" * 5000 + "{{ .Nothing }}"), alert(alertname="X"))
    assert (
        posted(http)[1][1]["attachments"][0]["footer"] == "x" * 2999 + "… (the template failed, see the log)"
    )


def test_a_message_is_remembered_only_if_it_will_be_changed() -> None:
    http = GivenHttp([api(ok=True, channel="C1", ts="1.5")])
    assert notify(updating(http), alert(alertname="X")).kept == KEPT
    assert notify(slack(http), alert(alertname="X")).kept == {}


def test_the_message_that_there_is_is_changed() -> None:
    http = GivenHttp([api(ok=True, channel="C1", ts="1.5", text="")])
    made = notify(updating(http), alert(alertname="X"), kept=dict(KEPT))
    ((url, body),) = posted(http)
    assert url == "https://slack.com/api/chat.update"
    assert (list(body)[-2:], body["channel"], body["ts"]) == (["channel", "ts"], "C1", "1.5")
    assert made.kept == KEPT


@pytest.mark.parametrize("why", ["message_not_found", "cant_update_message", "edit_window_closed"])
def test_a_message_that_cannot_be_changed_is_posted_anew(why: str, caplog: pytest.LogCaptureFixture) -> None:
    http = GivenHttp([api(ok=False, error=why), api(ok=True, channel="C2", ts="2.5")])
    made = notify(updating(http), alert(alertname="X"), kept=dict(KEPT))
    (_, _), (url, body) = posted(http)
    assert url == API.reveal()
    assert body["channel"] == "#ops"
    assert "ts" not in body
    assert made.kept == {"threadTs": "2.5", "channelId": "C2"}
    assert why in caplog.records[0].attrs["err"]


@pytest.mark.parametrize(
    ("answer", "after_s"),
    [(HttpError("reset"), 0), (Answer(503, b"", {}), 0), (Answer(429, b"", {"retry-after": "30"}), 30)],
)
def test_a_change_that_may_work_later_posts_nothing_anew(answer: Answer | HttpError, after_s: int) -> None:
    http, kept = GivenHttp([answer]), dict(KEPT)
    with pytest.raises(NotifyError) as caught:
        notify(updating(http), alert(alertname="X"), kept=kept)
    assert (caught.value.retry, caught.value.after_s) == (True, after_s)
    assert len(http.asked) == 1
    assert kept == KEPT


def test_a_message_that_cannot_be_changed_is_not_asked_for_again() -> None:
    http, kept = GivenHttp([api(ok=False, error="message_not_found"), Answer(503, b"", {})]), dict(KEPT)
    for _ in range(2):
        with pytest.raises(NotifyError, match="503"):
            notify(updating(http), alert(alertname="X"), kept=kept)
    assert [url.rpartition("/")[2] for url, _ in posted(http)] == [
        "chat.update",
        "chat.postMessage",
        "chat.postMessage",
    ]


def test_a_page_that_must_be_noticed_is_no_reply_in_the_thread() -> None:
    http = GivenHttp([api(ok=True, channel="C1", ts="2.5")])
    sender = slack(http, api_url=API, channel="#ops", post_updates_to_thread=True)
    made = notify(sender, alert(alertname="X"), kept=dict(KEPT), must_be_noticed=True)
    ((url, body),) = posted(http)
    assert url == "https://slack.com/api/chat.postMessage"
    assert "thread_ts" not in body
    assert made.kept == {"threadTs": "2.5", "channelId": "C1"}


@pytest.mark.parametrize("closing", [{"ok": True}, {"ok": False, "error": "internal_error"}])
def test_a_page_that_must_be_noticed_is_a_new_message_to_which_the_earlier_one_points(closing: dict) -> None:
    http = GivenHttp([api(ok=True, channel="C1", ts="2.5"), api(**closing)])
    made = notify(updating(http), alert(alertname="X"), kept=dict(KEPT), must_be_noticed=True)
    (post_url, _), (update_url, update) = posted(http)
    assert [url.rpartition("/")[2] for url in (post_url, update_url)] == ["chat.postMessage", "chat.update"]
    assert (update["ts"], update["attachments"]) == (KEPT["threadTs"], [])
    assert made.kept == {"threadTs": "2.5", "channelId": "C1"}


def test_a_confirmation_that_comes_long_after_its_headers_is_waited_for() -> None:
    async def main() -> None:
        late_body = asyncio.get_running_loop().create_future()
        late_body.set_result(b'{"ok":true}')
        http = GivenHttp([Answer(200, b"", JSON, late_body=late_body)])
        await slack(http).notify(notification(alert(alertname="X")))

    asyncio.run(main())
