"""With ``only_changes``, a message about a change lists what has changed and counts the rest."""

import asyncio
import json
from pathlib import Path
from typing import Any

import pytest

from amfast.model.errors import ConfigError
from amfast.model.notification import Notification
from amfast.model.pace import Rate
from amfast.receivers.only_changes import OnlyChanges
from tests.support.aws import environment
from tests.support.http import notification
from tests.support.nodes import Nodes
from tests.support.services.any_kind import KINDS, change, posted, receiver_of, seen_by_people
from tests.support.services.base import as_text
from tests.support.services.hook import Hook
from tests.support.services.outage import pod, pods, pods_shown

WITH_ONE_INCIDENT = ("incidentio", "jira", "opsgenie", "pagerduty", "victorops")
FOR_PEOPLE = pytest.mark.parametrize("kind", sorted(set(KINDS) - {*WITH_ONE_INCIDENT, "webhook"}))
ENDED = pod(7, starts=-9, ends=-1)
CONFIG = """
route: {receiver: team, group_wait: 1s, group_interval: 1m, repeat_interval: 10m}
receivers:
- {name: team, webhook_configs: [{url: 'http://team/'}]}
- {name: spare, webhook_configs: [{url: 'http://spare/'}]}
"""


@pytest.fixture(autouse=True)
def _nothing_of_aws(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    for name, value in environment(tmp_path).items():
        monkeypatch.setenv(name, value)


@FOR_PEOPLE
def test_the_default_text_names_the_new_alert_and_counts_the_others(kind: str) -> None:
    text = seen_by_people(kind, change(pods(7), pods(8)), only_changes=True)
    assert pods_shown(text) == 1, text
    assert "7d9c6b-00007" in text, text
    assert "Other alerts still firing: 7" in text
    assert "FIRING:1]" not in text


@FOR_PEOPLE
def test_one_resolution_does_not_read_as_the_end_of_the_group(kind: str) -> None:
    text = seen_by_people(kind, change(pods(8), [*pods(7), ENDED]), only_changes=True)
    assert pods_shown(text) == 1, text
    assert "7d9c6b-00007" in text, text
    assert "Other alerts still firing: 7" in text
    assert "[RESOLVED]" not in text
    assert "FIRING:0]" not in text


def test_a_recovery_does_not_read_as_a_failure_in_a_template_that_shows_no_status() -> None:
    text = "{{ range .Alerts }}Alert: {{ .Labels.pod }}{{ end }}"
    recovery = seen_by_people("slack", change(pods(8), [*pods(7), ENDED]), only_changes=True, text=text)
    assert recovery.startswith("PARTLY RESOLVED: [FIRING:7]")


@pytest.mark.parametrize(
    ("kind", "keys"),
    [("telegram", {}), ("telegram", {"parse_mode": ""}), ("slack", {"title": ""}), ("discord", {})],
)
def test_a_text_that_speaks_of_names_that_cannot_be_resolved_is_marked_too(kind: str, keys: dict) -> None:
    keys = keys | {
        "text" if kind == "slack" else "message": "{{ range .Alerts }}DNS cannot be resolved{{ end }}"
    }
    recovery = seen_by_people(kind, change(pods(8), [*pods(7), ENDED]), only_changes=True, **keys)
    assert "PARTLY RESOLVED: DNS" in recovery


@FOR_PEOPLE
def test_the_last_resolution_counts_no_others(kind: str) -> None:
    assert "still firing" not in seen_by_people(kind, change([pod(7)], [ENDED]), only_changes=True)


def test_a_webhook_gets_the_status_and_the_common_labels_of_the_whole_group() -> None:
    sent = change(pods(8), [*pods(7), ENDED])
    whole, body = (json.loads(seen_by_people("webhook", sent, only_changes=flag)) for flag in (False, True))
    counts = {
        "amfast_firing": "7",
        "amfast_firing_since": whole["alerts"][0]["startsAt"],
        "amfast_still_firing": "7",
    }
    assert body == whole | {"alerts": whole["alerts"][-1:], "routeLabels": counts}


def test_own_templates_get_the_counts_and_the_common_labels_of_the_whole_group() -> None:
    payload = '{{ template "__subject" . }}/{{ .RouteLabels.amfast_still_firing }}/{{ len .Alerts }}'
    text = seen_by_people("webhook", change(pods(7), pods(9)), only_changes=True, payload=payload)
    assert text == '"[FIRING:9] X (app kube-state-metrics shop warning)/7/2"\n'


def test_changes_that_are_cut_count_all_that_still_fire() -> None:
    text = seen_by_people("telegram", change(pods(7), pods(107)), only_changes=True)
    assert f"100 new, 7 still firing; {100 - pods_shown(text)} of 100 alerts not shown" in text


def test_a_first_message_is_as_it_is_without_the_key() -> None:
    sent = notification(*pods(3), ENDED)
    assert seen_by_people("webhook", sent, only_changes=True) == seen_by_people("webhook", sent)


def test_without_send_resolved_an_alert_that_ended_before_its_turn_is_news_whatever_the_log_has() -> None:
    sent = change([*pods(2), ENDED], [*pods(3), ENDED])
    body = json.loads(seen_by_people("webhook", sent, only_changes=True, send_resolved=False))
    assert [alert["labels"]["pod"][-1] for alert in body["alerts"]] == ["2", "7"]


def test_a_warning_about_the_message_reaches_the_log() -> None:
    sent = change(pods(1), pods(2))
    seen_by_people("discord", sent, only_changes=True, title="{{ .Labels.pod }}")
    assert "Labels" in sent.trouble


@pytest.mark.parametrize("kind", WITH_ONE_INCIDENT)
def test_the_key_is_refused_for_a_kind_that_keeps_one_incident(kind: str) -> None:
    with pytest.raises(
        ConfigError, match=rf"amfast.yml:4:\d+: receivers.team.only_changes: .*{kind}_configs"
    ):
        receiver_of(kind, only_changes=True)


def test_the_key_is_refused_where_slack_overwrites_its_message_but_not_where_it_replies() -> None:
    app = {"api_url": "https://slack.com/api/chat.postMessage", "only_changes": True}
    with pytest.raises(ConfigError, match="update_message"):
        receiver_of("slack", update_message=True, **app)
    assert receiver_of("slack", post_updates_to_thread=True, **app).extra.only_changes


def test_a_cluster_sends_all_then_the_changes_and_all_again_in_the_repeat() -> None:
    extra = "receivers: {team: {only_changes: true}}"
    with Nodes(CONFIG, 3, extra=extra) as nodes:
        hook = nodes.serve("team", Hook)
        nodes.post({"i": "a"}, {"i": "b"})
        nodes.pass_s(50)
        nodes.post({"i": "c"})
        nodes.pass_s(60)
        nodes.post({"i": "a"}, ends_in_s=0)
        nodes.pass_s(800)
        nodes.post({"i": "b"}, {"i": "c"}, ends_in_s=0)
        nodes.pass_s(120)

    assert hook.texts == ["firing a b", "firing c", "firing a", "firing b c", "resolved b c"]


def test_a_fallback_gets_the_whole_group_first_and_a_receiver_that_is_back_all_that_it_has_missed() -> None:
    extra = "receivers: {team: {only_changes: true, fallback: spare}, spare: {only_changes: true}}"
    with Nodes(CONFIG, extra=extra) as nodes:
        team = nodes.serve("team", Hook)
        spare = nodes.serve("spare", Hook)
        nodes.post({"i": "a"})
        nodes.pass_s(50)
        team.outage = as_text(400)
        for name in "bc":
            nodes.post({"i": name})
            nodes.pass_s(60)
        team.outage = None
        nodes.pass_s(120)

    assert spare.texts == ["firing b a", "firing c"]
    assert team.texts == ["firing a", "firing b c"]


@pytest.mark.parametrize(
    ("kind", "key"), [("slack", "title"), ("discord", "message"), ("telegram", "message")]
)
def test_the_usual_headline_of_an_own_template_counts_the_whole_group(kind: str, key: str) -> None:
    headline = {key: "[{{ toUpper .Status }}:{{ len .Alerts.Firing }}] own"}
    assert "[FIRING:7] own" in seen_by_people(
        kind, change(pods(8), [*pods(7), ENDED]), only_changes=True, **headline
    )


def test_the_rate_that_a_service_announces_reaches_the_queue() -> None:
    class Announcing:
        kind, index, send_resolved = "rocketchat", 0, True

        async def notify(self, notification: Notification) -> None:
            notification.announced_rate = Rate(10, 60)

    sent = change(pods(1), pods(2))
    asyncio.run(OnlyChanges(Announcing()).notify(sent))
    assert sent.announced_rate == Rate(10, 60)


@pytest.mark.parametrize(("kind", "key"), [("telegram", "message"), ("webhook", "payload")])
def test_an_own_template_that_asks_for_firing_alerts_does_not_say_all_clear(kind: str, key: str) -> None:
    template = (
        "{{ range .Alerts.Firing }}DOWN {{ .Labels.pod }}{{ else }}All resolved{{ end }}"
        "{{ range .Alerts }} changed {{ .Labels.pod }}{{ end }}"
    )
    firing = [*pods(3), pod(3, severity="critical")]
    sent = change([*firing, pod(7)], [*firing, ENDED])
    text = seen_by_people(kind, sent, only_changes=True, **{key: template})
    assert "DOWN checkout-7d9c6b-00003 changed checkout-7d9c6b-00007" in text
    assert pods_shown(text) == 2
    last = seen_by_people(kind, change([pod(7)], [ENDED]), only_changes=True, **{key: template})
    assert "All resolved" in last


def test_recoveries_that_are_cut_do_not_say_all_clear_either() -> None:
    sent = change(pods(400), [pod(0), *(pod(number, starts=-9, ends=-1) for number in range(1, 400))])
    template = (
        "{{ if not .Alerts.Firing }}All resolved{{ end }}{{ range .Alerts }} {{ .Labels.pod }}{{ end }}"
    )
    text = seen_by_people("telegram", sent, only_changes=True, message=template)
    assert "not shown" in text
    assert "All resolved" not in text


def test_a_flapping_alert_does_not_suppress_the_reminders_even_over_restarts() -> None:
    extra = "receivers: {team: {only_changes: true}}"
    with Nodes(CONFIG, 1, extra=extra) as nodes:
        hook = nodes.serve("team", Hook)
        nodes.post({"i": "db"})
        nodes.pass_s(50)
        for turn in range(8):
            if turn == 2:
                nodes.restart(0)
            nodes.post({"i": "db"})
            nodes.post({"i": "web"}, ends_in_s=0 if turn % 2 == 1 else 100_000)
            nodes.pass_s(180)

    flapping = ["firing web"] * 4
    assert hook.texts[:10] == ["firing db", *flapping, "firing db", *flapping[1:], "firing db web"]


def test_a_message_about_a_change_does_not_put_off_the_repeat_of_the_others() -> None:
    extra = "receivers: {team: {only_changes: true}}"
    with Nodes(CONFIG, 1, extra=extra) as nodes:
        hook = nodes.serve("team", Hook)
        nodes.post({"i": "db"})
        nodes.pass_s(500)
        nodes.post({"i": "web"})
        nodes.pass_s(200)
        assert hook.texts == ["firing db", "firing web", "firing db web"]
        nodes.pass_s(500)
        assert len(hook.texts) == 3


def test_a_receiver_that_gives_up_only_changes_gets_one_repeat_and_no_more() -> None:
    extra = "receivers: {team: {only_changes: true}}"
    with Nodes(CONFIG, extra=extra) as nodes:
        hook = nodes.serve("team", Hook)
        nodes.post({"i": "db"})
        nodes.pass_s(500)
        nodes.post({"i": "web"})
        nodes.pass_s(60)
        nodes.extra = ""
        nodes.reload()
        nodes.pass_s(600)
        assert hook.texts == ["firing db", "firing web", "firing db web"]


URGENT_WHILE_FIRING = {"priority": '{{ if eq .Status "firing" }}urgent{{ end }}'}


@pytest.mark.parametrize(
    ("kind", "keys", "alarm"),
    [
        ("dingtalk", {"mentions": ["@all"]}, "isAtAll"),
        ("dingtalk", {"mention_mobiles": ["13800000000"]}, "13800000000"),
        ("feishu", {"mentions": ["@all"]}, "id=all"),
        ("wecom", {"mentions": ["bob"]}, "@bob"),
        ("pushover", {}, "priority=2"),
        ("pushover", {"priority": "{{ if .Alerts.Firing }}1{{ else }}0{{ end }}"}, "priority=1"),
        ("pushover", {"priority": "loud"}, "priority=2"),
        ("pushover", {"sound": '{{ if eq .Status "firing" }}siren{{ end }}'}, "siren"),
        ("mattermost", {"priority": URGENT_WHILE_FIRING}, "urgent"),
    ],
)
def test_a_recovery_alone_wakes_nobody_but_a_new_alert_does(
    kind: str, keys: dict[str, Any], alarm: str
) -> None:
    assert alarm in posted(kind, change(pods(7), pods(8)), only_changes=True, **keys)
    assert alarm not in posted(kind, change(pods(8), [*pods(7), ENDED]), only_changes=True, **keys)


def test_a_mail_of_recoveries_alone_says_that_the_group_is_partly_resolved() -> None:
    assert "Partly resolved: " in seen_by_people(
        "email", change(pods(8), [*pods(7), ENDED]), only_changes=True
    )


def test_a_first_message_has_no_recovery_that_prometheus_sends_again() -> None:
    with Nodes(CONFIG, 1, "team spare", "receivers: {team: {only_changes: true}}") as nodes:
        nodes.post({"i": "a"})
        nodes.pass_s(100)
        nodes.post({"i": "a"}, ends_in_s=0)
        nodes.pass_s(120)
        nodes.post({"i": "b"})
        nodes.post({"i": "a"}, ends_in_s=-120)
        nodes.pass_s(120)
        assert [(len(told.firing), len(told.resolved)) for told in nodes.notified] == [(1, 0), (0, 1), (1, 0)]


def test_a_recovery_is_reported_once_although_prometheus_sends_it_again() -> None:
    config = CONFIG.replace("repeat_interval: 10m", "repeat_interval: 4h")
    with Nodes(config, 1, "team spare", "receivers: {team: {only_changes: true}}") as nodes:
        nodes.post(*[{"i": host} for host in "abz"])
        nodes.pass_s(100)
        ended_s = nodes.now_s
        for host in "ab":
            nodes.post({"i": host}, ends_in_s=0)
            nodes.pass_s(70)
        nodes.post({"i": "a"}, ends_in_s=ended_s - nodes.now_s)
        nodes.pass_s(120)
        nodes.post({"i": "blip"}, ends_in_s=0)
        nodes.pass_s(120)
        assert [(len(told.firing), len(told.resolved)) for told in nodes.notified] == [(3, 0), *[(0, 1)] * 3]
