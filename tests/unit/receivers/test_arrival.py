"""A notification arrives at a mock of its service whatever its size and its texts, or the attempt fails."""

import json
from pathlib import Path
from typing import Any

import pytest

from amfast.model.alert import Alert
from amfast.model.notification import Notification, NotifyError
from tests.support.alerts import alert
from tests.support.aws import environment
from tests.support.every_kind import entry
from tests.support.http import notify
from tests.support.nodes import Nodes
from tests.support.services.base import Service, as_json, as_text
from tests.support.services.by_kind import SERVICES, integration
from tests.support.services.chats import DiscordService
from tests.support.services.on_call import NO_DEVICES
from tests.support.services.outage import pod, pods, pods_omitted, pods_shown
from tests.support.services.teams import ConnectorService, failed
from tests.support.services.wechat import GONE
from tests.unit.notify.destinations import singles

TEXT_KEYS = {
    "discord": ("message", "title", "content"),
    "mattermost": ("text", "title", "pretext"),
    "msteams": ("text", "title", "summary"),
    "msteamsv2": ("text", "title"),
    "opsgenie": ("description", "message", "note"),
    "pagerduty": ("description",),
    "pushover": ("message", "title"),
    "rocketchat": ("text", "title"),
    "slack": ("text", "title", "pretext", "message_text"),
    "sns": ("message", "subject"),
    "telegram": ("message",),
    "victorops": ("state_message", "entity_display_name"),
    "webex": ("message",),
    "wechat": ("message",),
}
"""The keys of the texts that people read, with the main one first."""
LIST = "{{ range .Alerts }}{{ .Annotations.description }}\n{{ end }}"
LINK = "http://am.example/base/#/alerts?receiver=team"


@pytest.fixture(autouse=True)
def _nothing_of_aws(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    for name, value in environment(tmp_path).items():
        monkeypatch.setenv(name, value)


def send(kind: str, service: Service, *alerts: Alert, **keys: Any) -> Notification:
    return notify(integration(kind, service, **keys), *(alerts or [alert(alertname="X")]), receiver="team")


def arrived(kind: str, *alerts: Alert, **keys: Any) -> str:
    """Return the text of the one message that arrives, for which the service must have refused nothing."""
    service = SERVICES[kind]()
    send(kind, service, *alerts, **keys)
    assert service.refused == []
    (arrival,) = service.arrived
    return arrival.text


def failure(kind: str, service: Service, **keys: Any) -> NotifyError:
    with pytest.raises(NotifyError) as caught:
        send(kind, service, **keys)
    assert service.arrived == []
    return caught.value


@pytest.mark.parametrize("kind", sorted(set(TEXT_KEYS) - {"rocketchat"}))
@pytest.mark.parametrize("words", ["", "数据库😀<&>" * 8], ids=["ascii", "wide"])
def test_a_large_outage_arrives_and_every_alert_is_shown_or_counted(kind: str, words: str) -> None:
    keys = {"text": LIST} if kind == "slack" else {}  # Slack's default message lists no alerts.
    text = arrived(kind, *pods(1200, words), **keys)
    assert pods_shown(text) >= 1
    assert pods_shown(text) + pods_omitted(text) == 1200
    assert LINK in text


@pytest.mark.parametrize("kind", sorted(TEXT_KEYS))
def test_no_text_is_refused_or_truncated_by_the_service_for_its_size(kind: str) -> None:
    assert pods_shown(arrived(kind, *pods(2, '😀"' * 70_000), **dict.fromkeys(TEXT_KEYS[kind], LIST)))


def test_incidentio_gets_the_number_of_alerts_that_are_left_out() -> None:
    text = arrived("incidentio", *pods(1200))
    message = json.loads(text)
    assert pods_shown(text) + message["truncatedAlerts"] == 1200
    note = f"{message['truncatedAlerts']} of 1200 alerts not shown: {LINK}"
    assert message["commonAnnotations"]["amfast_omitted"] == note
    assert message["alerts"][0]["annotations"]["amfast_omitted"] == note
    assert "amfast_omitted" not in arrived("incidentio", *pods(3), max_alerts=2)


def test_the_note_for_incidentio_needs_no_other_annotation() -> None:
    text = arrived("incidentio", *[alert(n=str(n), annotations={}, big="x" * 100_000) for n in range(9)])
    assert list(json.loads(text)["commonAnnotations"]) == ["amfast_omitted"]


def test_a_message_that_is_too_large_for_rocketchat_follows_with_fewer_alerts() -> None:
    assert pods_shown(arrived("rocketchat", *pods(100), text=LIST)) == 100
    service = SERVICES["rocketchat"]()
    assert "413" in send("rocketchat", service, *pods(100, "x" * 11_000), text=LIST).trouble
    text = service.arrived[0].text
    assert pods_omitted(text) == 99
    assert LINK in text


@pytest.mark.parametrize("count", [1200, 3000], ids=["too large", "too large for toJson"])
def test_pagerduty_gets_the_true_number_of_alerts_beside_those_that_fit(count: int) -> None:
    details = json.loads(arrived("pagerduty", *pods(count)).partition("\n")[2])
    assert details["num_firing"] == count
    assert len(details["firing"]) + pods_omitted(details["truncated"]) == count
    assert len(details["firing"]) > 900


def test_the_details_of_opsgenie_share_their_limit() -> None:
    details = {"firing": LIST, "again": LIST, "count": "{{ len .Alerts }}"}
    text = arrived("opsgenie", *pods(100), details=details, description="none")
    assert text.count("of 100 alerts not shown") == 2
    assert "count100" in text


def test_the_attachments_of_mattermost_share_the_limit_of_the_request() -> None:
    text = arrived("mattermost", *pods(500, "ä" * 150), text="none", attachments=[{"text": LIST}] * 3)
    assert text.count("of 500 alerts not shown") == 3


def test_the_attributes_of_sns_count_for_its_limit() -> None:
    assert pods_omitted(arrived("sns", *pods(1200), attributes={"big": "x" * 20_000}))


@pytest.mark.parametrize(
    ("mode", "line"),
    [
        ("HTML", '<b>{{ .Labels.pod }}</b> <a href="https://runbooks.example/PATH">runbook</a> &amp;'),
        (
            "MarkdownV2",
            '*{{ .Labels.pod | reReplaceAll "-" "\\\\-" }}* [runbook](https://runbooks.example/PATH)',
        ),
        ("Markdown", "*{{ .Labels.pod }}* [runbook](https://runbooks.example/PATH)"),
    ],
)
def test_telegram_counts_only_what_is_visible(mode: str, line: str) -> None:
    def keys(path: str) -> dict[str, str]:
        return {
            "parse_mode": mode,
            "message": "{{ range .Alerts }}" + line.replace("PATH", path) + "\n{{ end }}",
        }

    assert pods_shown(arrived("telegram", *pods(25), **keys("x" * 200))) == 25
    text = arrived("telegram", *pods(200), **keys("x"))
    assert pods_shown(text) + pods_omitted(text) == 200
    assert len(text) > 4000

    service = SERVICES["telegram"]()
    assert "ENTITIES_TOO_LONG" in send("telegram", service, *pods(60), **keys("x" * 200)).trouble
    assert pods_shown(service.arrived[0].text) + pods_omitted(service.arrived[0].text) == 60


def test_html_for_pushover_is_not_cut_inside_a_tag() -> None:
    message = "<b>{{ (index .Alerts 0).Annotations.description }}</b>"
    assert arrived("pushover", pod(1, "x" * 2000), html=True, message=message).endswith("x…</b>")


@pytest.mark.parametrize("kind", sorted(TEXT_KEYS))
@pytest.mark.parametrize("template", ["{{ .Labels.instance }}", "{{ .CommonLabels.none }} \n"])
def test_broken_or_blank_texts_do_not_stop_a_notification(kind: str, template: str) -> None:
    service = SERVICES[kind]()
    made = send(kind, service, **dict.fromkeys(TEXT_KEYS[kind], template))
    (arrival,) = service.arrived
    is_broken = ".Labels" in template
    if is_broken or kind not in ("pushover", "victorops"):  # These two accept the blank texts, and page.
        assert "X" in arrival.text
    if is_broken and kind != "slack":  # Slack writes the error to the log itself.
        assert "Labels" in made.trouble


def test_a_message_for_telegram_that_has_nothing_but_markup_is_replaced() -> None:
    service = SERVICES["telegram"]()
    send("telegram", service, message="<b>{{ .CommonLabels.none }}</b>")
    assert "alertname = X" in service.arrived[0].text


def test_a_broken_colour_or_channel_does_not_stop_a_message_to_mattermost() -> None:
    assert "X" in arrived("mattermost", color="{{ .Labels.a }}", channel="{{ .Labels.a }}")


def test_a_subject_in_the_details_arrives_as_a_text() -> None:
    text = arrived("pagerduty", details={"title": '{{ template "__subject" . }}'})
    assert json.loads(text.partition("\n")[2])["title"] == "[FIRING:1] X "


@pytest.mark.parametrize("kind", sorted(set(SERVICES)))
def test_a_web_page_with_the_status_200_is_no_delivery(kind: str) -> None:
    service = SERVICES[kind]()
    service.outage = (200, {"Content-Type": "text/html"}, "<!DOCTYPE html><html>Sign in</html>")
    failure(kind, service)


@pytest.mark.parametrize("kind", ["msteams", "msteamsv2"])
@pytest.mark.parametrize(
    ("reply", "retry", "reason"),
    [
        (failed(429), True, "rateLimited"),
        (failed(413), False, "clientError"),
        (failed(403), False, "authError"),
        (failed(502), True, "serverError"),
        (as_text(200, "Webhook message delivery failed with error: Error contacting"), True, "serverError"),
    ],
)
def test_a_refusal_of_a_teams_connector_is_a_failure(kind: str, reply: Any, retry: bool, reason: str) -> None:
    service = ConnectorService()
    service.outage = reply
    error = failure(kind, service)
    assert error.retry == retry
    assert error.reason == reason
    assert "delivery failed" in str(error)


def test_a_card_that_a_connector_finds_too_large_follows_with_fewer_alerts() -> None:
    service = ConnectorService()
    service.bytes_max = 14_000
    assert "413" in send("msteams", service, *pods(100)).trouble
    assert pods_shown(service.arrived[0].text) + pods_omitted(service.arrived[0].text) == 100


def test_a_message_that_webex_finds_too_large_follows_with_fewer_alerts() -> None:
    service = SERVICES["webex"]()
    assert "limited" in send("webex", service, *pods(100, '"' * 200), message=LIST).trouble
    assert pods_shown(service.arrived[0].text) + pods_omitted(service.arrived[0].text) == 100


def test_a_message_that_discord_does_not_save_is_retried() -> None:
    service = DiscordService()
    service.saves = False
    assert failure("discord", service, webhook_url="http://127.0.0.1:1/a?wait=false&thread_id=7").retry
    assert service.calls[0].query == {"thread_id": "7", "wait": "true"}


def test_a_name_that_discord_refuses_is_left_out() -> None:
    service = DiscordService()
    trouble = send("discord", service, username="Discord alerts").trouble
    assert trouble.endswith("Invalid Form Body; sent without username")
    assert len(service.arrived) == 1


@pytest.mark.parametrize(
    ("key", "value"),
    [("actions", [{"type": "button", "text": "Runbook", "url": "wiki/disk"}]), ("image_url", "graph.png")],
)
def test_a_button_or_an_image_that_slack_refuses_is_left_out(key: str, value: object) -> None:
    service = SERVICES["slack"]()
    trouble = send("slack", service, text="Disk is full", **{key: value}).trouble
    (arrival,) = service.arrived
    assert "Disk is full" in arrival.text
    assert "invalid_attachments; sent without " in trouble
    assert key in trouble


def test_persistent_notifications_that_mattermost_refuses_are_left_out() -> None:
    service, priority = SERVICES["mattermost"](), {"priority": "urgent", "persistent_notifications": True}
    assert send("mattermost", service, priority=priority, text="@li").trouble == ""
    assert "sent without persistent_notifications" in send("mattermost", service, priority=priority).trouble
    assert [arrival.message["priority"] for arrival in service.arrived] == [priority, {"priority": "urgent"}]


def test_a_proxy_that_fails_before_mattermost_does_not_cost_the_persistent_notifications() -> None:
    service, priority = SERVICES["mattermost"](), {"priority": "urgent", "persistent_notifications": True}
    service.outage = as_text(500, "upstream error")
    assert failure("mattermost", service, priority=priority).retry
    assert len(service.calls) == 1


def test_the_log_says_what_telegram_has_got_instead() -> None:
    trouble = send("telegram", SERVICES["telegram"](), message="<h1>X</h1>").trouble
    assert trouble.endswith("Unsupported start tag; sent without parse_mode")


@pytest.mark.parametrize("kind", sorted(SERVICES))
def test_a_request_that_was_too_slow_for_the_server_is_retried(kind: str) -> None:
    service = SERVICES[kind]()
    service.outage = as_text(408, "Request Timeout")
    error = failure(kind, service)
    assert (error.retry, error.reason) == (True, "serverError")


def test_wechat_warns_of_a_recipient_who_gets_nothing() -> None:
    service = SERVICES["wechat"]()
    assert f"to_user {GONE}" in send("wechat", service, to_user=f"lisi|{GONE.upper()}").trouble
    assert service.arrived[0].destination == "lisi"
    assert send("wechat", service, to_user="lisi").trouble == ""


@pytest.mark.parametrize("field", ["invaliduser", "unlicenseduser"])
def test_a_success_of_wechat_that_lists_every_recipient_as_invalid_is_a_failure(field: str) -> None:
    service = SERVICES["wechat"]()
    service.outage = as_json(200, {"errcode": 0, "access_token": "T", field: "a|b", "invalidtag": "3"})
    assert "to_user a|b, to_tag 3" in str(failure("wechat", service, to_user="A|b", to_tag="3"))


def test_a_success_of_pushover_for_a_user_without_a_device_is_a_failure() -> None:
    assert "no active devices" in str(failure("pushover", SERVICES["pushover"](), user_key=NO_DEVICES))


@pytest.mark.parametrize(
    ("kind", "body"),
    [
        ("pushover", {"status": 0, "errors": ["because"]}),
        ("rocketchat", {"success": False, "error": "because"}),
        ("slack", {"ok": False, "error": "because"}),
        ("telegram", {"ok": False, "description": "because"}),
        ("victorops", {"result": "failure", "message": "because"}),
        ("wechat", {"errcode": 60020, "errmsg": "because"}),
    ],
)
def test_a_refusal_under_the_status_200_is_a_failure_with_its_reason(kind: str, body: object) -> None:
    service = SERVICES[kind]()
    service.outage = as_json(200, body)
    assert "because" in str(failure(kind, service))


@pytest.mark.parametrize(("kind", "refusals"), [("wechat", 0), ("msteams", 36), ("rocketchat", 0)])
def test_every_group_of_a_storm_arrives_at_a_service_with_a_rate(kind: str, refusals: int) -> None:
    """WeChat would drop messages without an error. A connector refuses the first burst, which costs only retries."""
    settings = entry(kind, 1, "").replace("127.0.0.1:1", "chat")
    config = f"""
route: {{receiver: team, group_by: [i], group_wait: 0s}}
receivers: [{{name: team, {kind}_configs: [{{{settings}}}]}}]
"""

    with Nodes(config) as nodes:
        service = nodes.serve("chat", SERVICES[kind])
        nodes.post(*[{"i": f"group{number}"} for number in range(40)])
        nodes.pass_s(290)
    assert len({one.text for one in singles(service)}) == len(singles(service)) == 40
    assert len(service.refused) <= refusals


def test_jira_service_management_takes_what_opsgenie_takes() -> None:
    service = SERVICES["opsgenie"]()
    send("opsgenie", service, api_url="https://api.atlassian.com/jsm/ops/integration/")
    assert (service.calls[0].path, len(service.arrived)) == ("/jsm/ops/integration/v2/alerts", 1)
