"""WeChat: the token, and what becomes of messages that are refused."""

import asyncio
import json
from pathlib import Path
from typing import Any

import pytest

from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.config.kinds import Secret
from amfast.config.receivers.wechat import WechatConfig
from amfast.config.url import Url
from amfast.model.notification import NotifyError
from amfast.receivers.requests import below
from amfast.receivers.wechat import Wechat
from tests.support.alerts import alert
from tests.support.http import GivenHttp, at_once, notification, notify
from tests.support.templates import renderer
from tests.support.virtual import VirtualClock, run_virtual

HOUR_NS = 3600 * 10**9


def reply(code: int, why: str = "ok", **more: Any) -> Answer:
    return Answer(200, json.dumps({"errcode": code, "errmsg": why, **more}).encode(), {})


def token(name: str) -> Answer:
    return reply(0, access_token=name)


SENT = reply(0)


def wechat(http: GivenHttp, **config: Any) -> Wechat:
    given = {"api_url": Url("http://w/a/"), "corp_id": "C", "api_secret": Secret("SECRET")} | config
    return Wechat(WechatConfig(**given), 0, http, renderer(), at_once)


def paths(http: GivenHttp) -> list[str]:
    return [one["url"].removeprefix("http://w/a/") for one in http.asked]


def test_a_token_is_asked_for_once_in_two_hours() -> None:
    http = GivenHttp([token("T"), SENT, SENT, token("U"), SENT])
    integration = wechat(http)
    for hours in (1, 2, 3):
        notify(integration, alert(alertname="X"), now_ns=hours * HOUR_NS)
    assert paths(http) == [
        "gettoken?corpid=C&corpsecret=SECRET",
        "message/send?access_token=T",
        "message/send?access_token=T",
        "gettoken?corpid=C&corpsecret=SECRET",
        "message/send?access_token=U",
    ]


class HangsOnce(GivenHttp):
    async def request(self, method: str, url: str, **more: Any) -> Answer:
        answer = await super().request(method, url, **more)
        await asyncio.sleep(60 if len(self.asked) == 1 else 0)
        return answer


def test_a_request_for_a_token_that_hangs_is_shared_by_its_crowd_and_holds_up_no_later_page() -> None:
    async def main(clock: VirtualClock) -> None:
        http = HangsOnce([token("T"), token("U"), SENT])
        integration = wechat(http)
        crowd = asyncio.gather(*(integration.notify(notification(alert(alertname="X"))) for _ in range(5)))
        await clock.sleep(3)
        assert len(http.asked) == 1
        await integration.notify(notification(alert(alertname="Y")))
        assert (clock.elapsed_s, paths(http)[-1]) == (3, "message/send?access_token=U")
        await crowd

    run_virtual(main)


@pytest.mark.parametrize("code", [40001, 40014, 42001])
def test_a_token_that_is_refused_is_replaced_in_the_next_attempt(code: int) -> None:
    http = GivenHttp([token("T"), reply(code, "access_token expired"), token("U"), SENT])
    integration = wechat(http)
    with pytest.raises(NotifyError) as caught:
        notify(integration, alert(alertname="X"))
    assert (caught.value.retry, caught.value.reason) == (True, "authError")
    notify(integration, alert(alertname="X"))
    assert paths(http)[-1] == "message/send?access_token=U"


def test_a_template_that_fails_keeps_no_message_back() -> None:
    http = GivenHttp([token("T"), SENT])
    attempted = notify(
        wechat(http, message="{{ .Status }} {{ .No }}", to_user="{{ .No }}"), alert(alertname="X")
    )
    content = json.loads(http.asked[1]["body"])
    assert "touser" not in content
    assert content["text"]["content"] == "firing (the template failed, see the log)"
    assert "can't evaluate field No" in attempted.trouble


def test_markdown_that_is_too_long_for_wechat_is_cut() -> None:
    http = GivenHttp([token("T"), SENT])
    notify(wechat(http, message="ä" * 2000, message_type="markdown"), alert(alertname="X"))
    assert [json.loads(one["body"])["markdown"]["content"] for one in http.asked[1:]] == ["ä" * 1022 + "…"]


@pytest.mark.parametrize(
    ("answer", "retry", "reason", "after_s", "text"),
    [
        (reply(-1, "system busy"), True, "serverError", 0, "refused by WeChat: system busy (errcode -1)"),
        (reply(45033, "at once"), True, "rateLimited", 0, "refused by WeChat: at once (errcode 45033)"),
        (reply(45009, "too often"), True, "rateLimited", 60, "refused by WeChat: too often (errcode 45009)"),
        (reply(81013, "no user"), False, "clientError", 0, "refused by WeChat: no user (errcode 81013)"),
        (Answer(404, b"", {}), True, "clientError", 0, "unexpected status code 404"),
        (Answer(503, b"down", {}), True, "serverError", 0, "unexpected status code 503: down"),
        (Answer(429, b"", {"retry-after": "9"}), True, "rateLimited", 9, "unexpected status code 429"),
        (Answer(200, b"<html>", {}), True, "other", 0, "the answer is not WeChat's"),
        (Answer(200, b"", {}), True, "other", 0, "the answer is not WeChat's"),
        (HttpError("timed out"), True, "other", 0, "POST failed: timed out"),
    ],
)
def test_what_a_refusal_means(
    answer: Answer | HttpError, retry: bool, reason: str, after_s: float, text: str
) -> None:
    with pytest.raises(NotifyError) as caught:
        notify(wechat(GivenHttp([token("T"), answer])), alert(alertname="X"))
    error = caught.value
    assert (str(error), error.retry, error.reason, error.after_s) == (text, retry, reason, after_s)


@pytest.mark.parametrize("body", [b"{}", b'{"errcode":0,"errmsg":"ok","invaliduser":"' + b"x|" * 9000])
def test_a_message_is_not_sent_again_because_of_a_sparse_answer(body: bytes) -> None:
    http = GivenHttp([token("T"), Answer(200, body, {})])
    notify(wechat(http), alert(alertname="X"))
    assert len(http.asked) == 2


@pytest.mark.parametrize(
    ("answer", "retry", "reason"),
    [
        (reply(40001, "invalid credential"), False, "authError"),
        (reply(40013, "invalid corpid"), False, "clientError"),
        (reply(-1, "system busy"), True, "serverError"),
        (reply(45033, "api concurrent out of limit"), True, "rateLimited"),
        (Answer(502, b"<html>", {}), True, "serverError"),
    ],
)
def test_without_a_token_nothing_is_sent(answer: Answer, retry: bool, reason: str) -> None:
    http = GivenHttp([answer])
    with pytest.raises(NotifyError) as caught:
        notify(wechat(http), alert(alertname="X"))
    assert (len(http.asked), caught.value.retry, caught.value.reason) == (1, retry, reason)


def test_no_error_shows_the_secret_or_the_token(tmp_path: Path) -> None:
    file = tmp_path / "secret"
    file.write_text("{{ .CommonLabels.alertname }}/SECRET\n")
    config = {"api_secret": None, "api_secret_file": str(file)}
    for before, repeated in (([], "no X/SECRET X%2FSECRET"), ([token("TOKEN")], "no TOKEN")):
        for answer in (Answer(404, repeated.encode(), {}), reply(1, repeated)):
            with pytest.raises(NotifyError) as caught:
                notify(wechat(GivenHttp([*before, answer]), **config), alert(alertname="X"))
            assert "SECRET" not in str(caught.value)
            assert "TOKEN" not in str(caught.value)


def test_a_path_below_an_address_leaves_the_query_of_the_address() -> None:
    assert below(Url("http://h/a/?z=1&b=#c"), "d/e", k="x y") == "http://h/a/d/e?b=&k=x+y&z=1"


def test_a_request_for_a_token_that_gets_no_answer_is_no_message_that_may_have_arrived() -> None:
    with pytest.raises(NotifyError) as caught:
        notify(wechat(GivenHttp([HttpError("no answer within 10 s", lost=True)])), alert(alertname="X"))
    assert (caught.value.is_unanswered, caught.value.may_have_arrived) == (False, False)
