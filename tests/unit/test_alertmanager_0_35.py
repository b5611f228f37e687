"""What Alertmanager 0.34.1 to 0.35.1 add and correct."""

import asyncio
import json
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
import yaml

from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.config.load import loads
from amfast.config.types import Config
from amfast.model.errors import ConfigError
from amfast.model.notification import Integration, NotifyError
from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import NS
from amfast.mute.intervals import IntervalsByName
from amfast.receivers.factory import build
from amfast.receivers.mail.pool import SmtpPool
from amfast.receivers.rendered import render_deeply
from amfast.template.data import data_of
from amfast.template.errors import TemplateError
from amfast.web.ports import AlertFilter, SummaryPage
from tests.support.alert_side import AlertSide, post
from tests.support.alerts import alert
from tests.support.coordinated_node import CoordinatedNode
from tests.support.corpus import framed
from tests.support.http import GivenHttp, at_once, notification, notify
from tests.support.one_receiver import fire, one_receiver
from tests.support.states import silencing
from tests.support.templates import renderer
from tests.support.virtual import START_NS, VirtualClock, run_virtual

JSON = {"content-type": "application/json"}
POST_MESSAGE = "https://slack.com/api/chat.postMessage"
KEPT = {"threadTs": "1.5", "channelId": "C1"}
ALERT = alert(alertname="X")


def load(frame: str, body: str) -> Config:
    return loads(framed(frame, body + "\n"), "am.yml")


def answer(status: int = 200, /, **members: object) -> Answer:
    return Answer(status, json.dumps(members).encode(), JSON)


def integration(body: str, *answers: Answer | HttpError) -> tuple[Integration, GivenHttp]:
    """The only integration of a receiver, whose YAML may follow that of ``global`` and a line ``---``."""
    http = GivenHttp(answers or [answer(ok=True, success=True, status=1)])
    (built,) = build(
        load("both", body if "---" in body else f"---\n{body}").receivers[0],
        http,
        SmtpPool(),
        renderer(),
        at_once,
    )
    return built, http


def bodies(http: GivenHttp) -> list[Any]:
    return [json.loads(one["body"]) for one in http.asked]


def failure(body: str, *answers: Answer | HttpError) -> NotifyError:
    with pytest.raises(NotifyError) as caught:
        notify(integration(body, *answers)[0], ALERT)
    return caught.value


# Receivers


def slack(more: str, *answers: Answer) -> tuple[Integration, GivenHttp]:
    return integration(f"slack_configs: [{{api_url: '{POST_MESSAGE}', channel: ops, {more}}}]", *answers)


def test_later_notifications_are_replies_to_the_first_slack_message_and_never_to_a_reply() -> None:
    made, http = slack(
        "post_updates_to_thread: true", *(answer(ok=True, channel="C1", ts=ts) for ts in ("1.5", "2.5"))
    )
    kept: dict[str, str] = {}
    for _ in range(3):
        kept = notify(made, ALERT, kept=kept).kept
    assert [(one["channel"], one.get("thread_ts")) for one in bodies(http)] == [
        ("ops", None),
        *[("C1", "1.5")] * 2,
    ]
    assert {one["url"] for one in http.asked} == {POST_MESSAGE}


def test_with_both_keys_the_first_slack_message_is_updated_and_gets_a_reply() -> None:
    made, http = slack(
        "post_updates_to_thread: true, update_message: true", answer(ok=True, channel="C1", ts="2.5")
    )
    assert notify(made, ALERT, kept=dict(KEPT)).kept == KEPT
    assert [one["url"].rpartition(".")[2] for one in http.asked] == ["update", "postMessage"]
    assert [(one.get("ts"), one.get("thread_ts")) for one in bodies(http)] == [("1.5", None), (None, "1.5")]


def test_a_reply_that_slack_refuses_begins_a_new_thread() -> None:
    answers = answer(ok=False, error="cannot_reply_to_message"), answer(ok=True, channel="C1", ts="2.5")
    made, http = slack("post_updates_to_thread: true", *answers)
    assert notify(made, ALERT, kept=dict(KEPT)).kept == {"threadTs": "2.5", "channelId": "C1"}
    assert "thread_ts" not in bodies(http)[1]


TELEGRAM = "telegram_configs: [{bot_token: t0k3n-1, chat_id: 1, %s}]"


def test_a_request_to_telegram_has_the_configured_time_limit() -> None:
    made, http = integration(TELEGRAM % "timeout: 1.5s")
    notify(made, ALERT)
    assert http.asked[0]["timeout_s"] == 1.5


def test_only_the_visible_text_of_html_counts_for_the_limit_of_telegram() -> None:
    message = f'<a href="http://h/{"x" * 200}">{"y" * 100}</a>' * 40
    made, http = integration(TELEGRAM % f"message: '{message}'")
    notify(made, ALERT)
    assert bodies(http)[0]["text"] == message


def test_an_error_does_not_show_the_token_of_a_telegram_bot() -> None:
    assert "t0k3n" not in str(failure(TELEGRAM % "", HttpError("no route to /bott0k3n-1/sendMessage")))


def test_incident_io_gets_the_rendered_metadata_even_if_a_template_fails() -> None:
    metadata = "{n: '{{ len .Alerts }}', bad: 'a {{ .Nothing }}'}"
    made, http = integration(
        f"incidentio_configs: [{{url: 'http://h', max_alerts: 1, metadata: {metadata}}}]"
    )
    assert "Nothing" in notify(made, ALERT, alert(alertname="Y")).trouble
    (body,) = bodies(http)
    assert list(body)[-2:] == ["truncatedAlerts", "metadata"]
    assert body["metadata"] == {"bad": "a (the template failed, see the log)", "n": "1"}


def test_metadata_of_a_large_group_leave_room_for_its_alerts() -> None:
    metadata = "{all: '{{ range .Alerts }}{{ .Annotations.text }}{{ end }}'}"
    made, http = integration(f"incidentio_configs: [{{url: 'http://h', metadata: {metadata}}}]")
    notify(made, *(alert(n=str(n), annotations={"text": f"{n}" + "x" * 10_000}) for n in range(60)))
    assert len(http.asked[0]["body"]) <= 512 << 10
    assert len(bodies(http)[0]["alerts"]) > 30


def test_rocket_chat_gets_the_message_text_outside_the_attachment() -> None:
    made, http = integration("rocketchat_configs: [{token: t, token_id: i, message_text: '{{ .Status }}'}]")
    notify(made, ALERT)
    assert bodies(http)[0]["text"] == "firing"


@pytest.mark.parametrize(
    ("color", "sent", "trouble"),
    [
        ("", 0x992D22, ""),
        (" Blue ", 0x3498DB, ""),
        ("#00fF0{{ len .Alerts }}", 0x00FF01, ""),
        ("{{ .CommonLabels.color }}", 0x992D22, ""),
        ("#fff", 0x992D22, "color is neither"),
        ("{{ .Nothing }}", 0x992D22, "Nothing"),
    ],
)
def test_discord_gets_the_configured_colour_or_that_of_the_status(
    color: str, sent: int, trouble: str
) -> None:
    made, http = integration(f"discord_configs: [{{webhook_url: 'http://h', color: '{color}'}}]")
    found = notify(made, ALERT).trouble
    assert bodies(http)[0]["embeds"][0]["color"] == sent
    assert trouble in found if trouble else not found


def test_a_null_among_the_fields_of_a_slack_message_is_left_out() -> None:
    made, http = slack("fields: [~, {title: t, value: v}], actions: [~]")
    notify(made, ALERT)
    assert [field["title"] for field in bodies(http)[0]["attachments"][0]["fields"]] == ["t"]


def test_new_keys_are_printed_only_if_set_so_that_older_tools_can_read_the_status() -> None:
    printed = load("receiver", f"slack_configs: [{{api_url: 'http://h'}}]\n{TELEGRAM % ''}").original
    assert "post_updates_to_thread" not in printed
    assert printed.count(" timeout:") == 1


WEBEX = "webex_configs: [{room_id: r, http_config: {authorization: {credentials: c}}, %s}]"


@pytest.mark.parametrize(
    "body",
    ["slack_configs: [{api_url: 'http://h'}]", "discord_configs: [{webhook_url: 'http://h'}]", WEBEX % ""],
)
def test_a_rate_limit_is_retried_at_the_time_that_the_service_names(body: str) -> None:
    error = failure(body, Answer(429, b"", {"retry-after": "7"}))
    assert (error.retry, error.after_s, error.reason) == (True, 7, "rateLimited")


@pytest.mark.parametrize(
    ("status", "reason"),
    [(400, "clientError"), (401, "authError"), (429, "rateLimited"), (500, "serverError")],
)
@pytest.mark.parametrize(
    "body", [TELEGRAM % "", "pagerduty_configs: [{service_key: k}]", "pagerduty_configs: [{routing_key: k}]"]
)
def test_a_failure_has_the_reason_of_its_status(body: str, status: int, reason: str) -> None:
    assert failure(body, answer(status, error_code=status)).reason == reason


_UNREACHED = HttpError("cannot connect")
_TIMED_OUT = HttpError("no answer", suspect="timeout")


@pytest.mark.parametrize(
    ("body", "error", "reason"),
    [
        ("pagerduty_configs: [{routing_key: k}]", _UNREACHED, "requestError"),
        ("pagerduty_configs: [{service_key: k, timeout: 1s}]", _TIMED_OUT, "contextDeadlineExceeded"),
        ("pagerduty_configs: [{routing_key_file: /no/such/file}]", _UNREACHED, "fileReadError"),
        ("pagerduty_configs: [{service_key: '{{ .CommonLabels.absent }}'}]", _UNREACHED, "configError"),
        ("pagerduty_configs: [{routing_key: '{{ index .Alerts 9 }}'}]", _UNREACHED, "templateError"),
        ("wechat_configs: [{corp_id: '{{ index .Alerts 9 }}', api_secret: s}]", _UNREACHED, "templateError"),
        ("wechat_configs: [{corp_id: c, api_secret_file: /no/such/file}]", _UNREACHED, "other"),
        ("wechat_configs: [{corp_id: c, api_secret: s}]", _UNREACHED, "other"),
        ("webhook_configs: [{url: 'http://hook/'}]", _UNREACHED, "other"),
        ("webhook_configs: [{url_file: /no/such/file}]", _UNREACHED, "other"),
        (TELEGRAM % "timeout: 1s", _TIMED_OUT, "other"),
    ],
)
def test_only_pagerduty_and_wechat_count_failures_by_their_causes(
    body: str, error: HttpError, reason: str
) -> None:
    with one_receiver(yaml.safe_load(body)) as nodes:
        for host in ("hook", "events.pagerduty.com", "qyapi.weixin.qq.com", "api.telegram.org"):
            nodes.hosts[host] = nodes.hosts["service"]
        nodes.hosts["service"].respond(error)
        fire(nodes, "a")
        nodes.pass_s(15)
        failed = "alertmanager_notifications_failed_total"
        assert nodes.metric(failed, reason=reason) == nodes.metric(failed) > 0


def test_a_long_text_beyond_ascii_is_cut_for_webex() -> None:
    made, http = integration(WEBEX % f"message: {'€' * 3000}")
    notify(made, ALERT)
    assert 7000 < len(bodies(http)[0]["markdown"].encode()) <= 7439


def test_the_key_files_of_pushover_may_end_in_white_space(tmp_path: Path) -> None:
    (tmp_path / "key").write_text("abc \n")
    made, http = integration(
        f"pushover_configs: [{{token_file: {tmp_path}/key, user_key_file: {tmp_path}/key}}]"
    )
    notify(made, ALERT)
    sent = f"{http.asked[0]['url']}&{(http.asked[0]['body'] or b'').decode()}&"
    assert "token=abc&" in sent
    assert "user=abc&" in sent


@pytest.mark.parametrize("key", ["corp_id", "api_secret"])
def test_wechat_is_not_asked_for_a_token_if_a_template_of_its_credentials_fails(key: str) -> None:
    keys = {"corp_id": "c", "api_secret": "s", key: "{{ .Nothing }}"}
    made, http = integration(f"wechat_configs: [{json.dumps(keys)}]")
    with pytest.raises(NotifyError, match=f"^{key}: "):
        notify(made, ALERT)
    assert http.asked == []


# Templates


@pytest.mark.parametrize(
    ("template", "text"),
    [
        ('{{ join "," (list 1 "a" true 1.5 nil (list 2 3)) }}', "1,a,true,1.5,<nil>,[2 3]"),
        ('{{ .CommonLabels.SortedPairs | join "," }}', "{alertname X}"),
        ('{{ stringSlice "a" "b" | join "-" }}|{{ join "," list }}|{{ join "," nil }}', "a-b||"),
        ('{{ toDate "2006" "1970" | addDuration "-30m" }}', "-1800000"),
        ('{{ addDuration "1.5s" (toDate "2006" "1970") | printf "%d %[1]T" }}', "1500 int64"),
    ],
)
def test_the_new_functions_of_templates(template: str, text: str) -> None:
    assert renderer().text(template, data_of(notification(ALERT))) == text


@pytest.mark.parametrize(
    ("template", "message"),
    [
        ('{{ join "," "a" }}', "join expects a slice or array, got string"),
        ('{{ join "," .CommonLabels }}', "join expects a slice or array, got template.KV"),
        ('{{ addDuration "1d" now }}', "error calling addDuration"),
        ('{{ addDuration now "1h" }}', "wrong type for value; expected string; got time.Time"),
        (
            '{{ $a := list (printf "%9999d" 1) }}{{ range 999 }}{{ $_ := join "" $a }}{{ end }}',
            "too long|steps|limit",
        ),
    ],
)
def test_the_new_functions_refuse_what_they_cannot_do(template: str, message: str) -> None:
    with pytest.raises(TemplateError, match=message):
        renderer().text(template, data_of(notification(ALERT)))


@pytest.mark.parametrize(
    ("rendered", "meant"),
    [
        ("123", 123),
        ('"123"', "123"),
        (" '007'\n", " '007'\n"),
        (' "007"\n', "007"),
        (r'"D:\backup\archive"', r'"D:\backup\archive"'),
        ('"a\\nb"', "a\nb"),
        ('"a" #b', '"a" #b'),
        ('"a\nb"', '"a\nb"'),
    ],
)
def test_only_a_string_of_json_loses_its_quotes(rendered: str, meant: object) -> None:
    assert render_deeply({"id": rendered}, str) == {"id": meant}


# Time intervals, silences and inhibition


def holds(config: Config, *time: int) -> bool:
    return bool(
        IntervalsByName(config.intervals).holding(["i"], int(datetime(*time, tzinfo=UTC).timestamp()) * NS)
    )


def test_weekdays_may_go_around_the_end_of_the_week() -> None:
    config = load("interval", "weekdays: ['friday:monday']")
    assert [day for day in range(14, 21) if holds(config, 2026, 12, day)] == [14, 18, 19, 20]
    assert "friday:monday" in config.original


def test_months_may_go_around_the_end_of_the_year() -> None:
    config = load("interval", "months: ['november:february']")
    assert [month for month in range(1, 13) if holds(config, 2026, month, 15)] == [1, 2, 11, 12]
    assert "11:2" in config.original


@pytest.mark.parametrize(
    ("alternative", "days"),
    [
        ("~", list(range(14, 21))),
        ("weekdays: [monday, ~]", [14, 20]),
        ("days_of_month: [15, ~]", [15]),
        ("times: [~]", []),
        ("months: [~]", []),
        ("years: [~]", []),
    ],
)
def test_a_null_in_a_time_interval_means_what_it_does_in_alertmanager(
    alternative: str, days: list[int]
) -> None:
    config = load("interval", alternative)
    assert [day for day in range(14, 21) if holds(config, 2026, 12, day)] == days
    (warning,) = config.warnings
    assert "this item is empty" in warning
    # Without its only item, the list would match every time.
    assert days or "remove it" not in warning


@pytest.mark.parametrize(("months", "warnings"), [("0", 1), ("'11:13'", 1), ("'1:12'", 0)])
def test_a_month_that_does_not_exist_gets_a_warning(months: str, warnings: int) -> None:
    found = load("interval", f"months: [{months}]").warnings
    assert ["a month is 1 to 12" in line for line in found] == [True] * warnings


def test_the_last_day_of_a_month_is_right_when_summer_time_begins_in_it() -> None:
    config = load("interval", "days_of_month: ['-1']\nlocation: Europe/Berlin")
    assert [holds(config, 2026, 3, day, 12) for day in (30, 31)] == [False, True]


@pytest.mark.parametrize("key", ["mute_time_intervals", "active_time_intervals"])
def test_the_api_shows_time_intervals_as_of_the_request_without_a_flush(key: str) -> None:
    async def main(clock: VirtualClock) -> None:
        begin, end = (datetime.fromtimestamp(START_NS // NS + s, UTC).strftime("%H:%M") for s in (120, 240))
        node, times = CoordinatedNode(clock), f"{{start_time: '{begin}', end_time: '{end}'}}"
        await node.reload(
            f"route: {{receiver: r, group_wait: 1h, routes: [{{{key}: [i]}}]}}\nreceivers: [{{name: r}}]\n"
            f"time_intervals: [{{name: i, time_intervals: [{{times: [{times}]}}]}}]"
        )
        post(node.store, alert(a="1", ends=1000))
        for is_within in (False, True, False):
            is_muted = is_within == (key == "mute_time_intervals")
            summary = json.loads(await node.queries.summary(AlertFilter(muted=False), SummaryPage(10)))
            assert len(summary["groups"]) == (not is_muted)
            (group,) = json.loads(b"".join(node.queries.groups(AlertFilter())))
            assert group["alerts"][0]["status"]["mutedBy"] == ["i"] * is_muted
            await clock.sleep(150)
        await node.running.stop()

    run_virtual(main)


def test_the_api_names_the_active_and_then_the_mute_intervals_if_both_kinds_mute() -> None:
    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock)
        await node.reload(
            "route: {receiver: r, routes: [{active_time_intervals: [never], mute_time_intervals: [always, never]}]}\n"
            "receivers: [{name: r}]\n"
            "time_intervals: [{name: never, time_intervals: [{years: ['2001']}]}, {name: always, time_intervals: [{}]}]"
        )
        post(node.store, alert(a="1", ends=1000))
        for _ in "before a flush", "after it":
            await clock.sleep(20)
            (group,) = json.loads(b"".join(node.queries.groups(AlertFilter())))
            status = group["alerts"][0]["status"]
            assert (status["state"], status["mutedBy"]) == ("suppressed", ["never", "always"])
        await node.running.stop()

    run_virtual(main)


def test_a_silence_is_over_at_exactly_its_end() -> None:
    async def main(clock: VirtualClock) -> None:
        side, end_ns = AlertSide(clock), clock.now_ns() + 10 * NS
        silence = Silence("", ((MatcherSpec(0, "a", "1"),),), clock.now_ns(), end_ns, 0, "", "", {})
        side.silences.set(silence)
        assert silencing(side.silences, {"a": "1"})
        await clock.sleep(10)
        assert clock.now_ns() == end_ns
        assert not silencing(side.silences, {"a": "1"})
        assert [silence.state(at_ns) for at_ns in (end_ns - 1, end_ns)] == ["active", "expired"]

    run_virtual(main)


def test_a_target_stays_inhibited_while_any_source_fires_that_is_no_target() -> None:
    async def main(clock: VirtualClock) -> None:
        rules = "inhibit_rules: [{source_matchers: [s=1], target_matchers: [t=1], equal: [e]}]"
        side = AlertSide(clock, f"route: {{receiver: d}}\nreceivers: [{{name: d}}]\n{rules}")
        target = alert(s="1", t="1", e="1", ends=900)
        post(
            side.store,
            alert(s="1", e="1", i="stays", ends=100),
            alert(s="1", e="1", i="ends", ends=200),
            target,
        )
        await clock.sleep(20)
        post(side.store, alert(s="1", e="1", i="ends", ends=10))
        await clock.sleep(30)
        assert side.inhibitor.inhibiting(target.labels)
        await clock.sleep(51)
        assert not side.inhibitor.inhibiting(target.labels)

    run_virtual(main)


# Reloads and the recorder


def test_a_reload_whose_client_gives_up_ends_and_holds_up_no_other() -> None:
    async def main(clock: VirtualClock) -> None:
        node = CoordinatedNode(clock)
        apply, applied = node.running.apply, []

        async def slowly(config: Config) -> None:
            await clock.sleep(3)
            await apply(config)
            applied.append(config.route.receiver)

        node.running.apply = slowly
        text = "route: {receiver: %s}\nreceivers: [{name: a}, {name: b}]"
        given_up = asyncio.ensure_future(node.reload(text % "a"))
        await clock.sleep(1)
        given_up.cancel()
        await node.reload(text % "b")
        assert applied == ["a", "b"]
        await node.running.stop()

    run_virtual(main)


@pytest.mark.parametrize(
    ("outputs", "message"),
    [
        ("stdout_outputs: [{name: a}, {name: a}]", "stdout_outputs: the name 'a' is there twice"),
        ("stdout_outputs: [{name: 'a b/é'}], file_outputs: [{name: a, path: p}]", ""),
        ("stdout_outputs: [{name: a}, {}, {}], file_outputs: [{name: a, path: p}]", ""),
    ],
)
def test_names_of_outputs_are_unique_within_their_kind(outputs: str, message: str) -> None:
    text = f"{framed('receiver', '')}event_recorder: {{{outputs}}}"
    if message:
        with pytest.raises(ConfigError, match=message):
            loads(text, "am.yml")
    else:
        assert loads(text, "am.yml").event_recorder.file_outputs[0].name == "a"
