"""What the notice of a storm says is true for the whole channel, and no more than the channel's messages would say."""

import json
import re

import pytest

from tests.support.nodes import Nodes
from tests.support.services.slack import SlackService
from tests.unit.notify.destinations import NOTICE, Chat, LimitedChat, answer_late, config

SHOWS_ALL = (
    "{{ .Status }} {{ .CommonLabels.i }} {{ .CommonLabels.alertname }} {{ .CommonLabels.severity }}"
    " {{ .ExternalURL }}/#/alerts?receiver={{ .Receiver }}"
)
INHIBITS_DB2 = "inhibit_rules: [{source_matchers: [i=cause], target_matchers: [i=db2]}]"
DB1, DB2 = ({"i": host, "alertname": "DatabaseDown", "severity": "critical"} for host in ("db1", "db2"))


def telegram(message: str = SHOWS_ALL, keys: str = "") -> str:
    return f"telegram_configs: [{{api_url: 'http://chat', bot_token: '1:a', chat_id: -5, message: '{message}'{keys}}}]"


def storm(count: int, start: int = 0, **labels: str) -> list[dict[str, str]]:
    return [
        {"i": f"g{number}g", "alertname": "Slow", "severity": "warning", **labels}
        for number in range(start, start + count)
    ]


def texts(chat: Chat) -> list[str]:
    return [json.loads(one.text)["text"].replace("&#39;", "'") for one in chat.arrived]


def notices(chat: Chat) -> list[list[str]]:
    return [text.splitlines() for text in texts(chat) if NOTICE.search(text)]


def hosts_sent_as_firing(messages: list[str]) -> set[str]:
    return {match[1] for text in messages if (match := re.match(r"firing (\w+)", text))}


@pytest.mark.parametrize("is_db2_muted", [False, True])
def test_a_name_is_counted_with_its_alerts_that_the_channel_got_long_ago(is_db2_muted: bool) -> None:
    with Nodes(config(telegram()) + INHIBITS_DB2) as nodes:
        chat = nodes.serve("chat", LimitedChat)
        nodes.post(DB1, DB2, {"i": "disk", "alertname": "DiskFull", "severity": "error"})
        nodes.pass_s(100)
        nodes.post(DB1, ends_in_s=0)
        nodes.post(*storm(60), *[{"i": "cause"}] * is_db2_muted)
        nodes.pass_s(5)
    ((headline, *lines, link),) = notices(chat)
    assert re.fullmatch(r"4\d messages are waiting for this channel's rate limit\.", headline)
    assert lines == [
        "critical: DatabaseDown 1 firing, 1 resolved",
        "error: DiskFull 1 firing",
        "warning: Slow 60 firing",
    ]
    assert link == "http://node0/#/alerts?receiver=one"


def test_the_counts_cover_all_receivers_of_the_channel_and_no_other_channel() -> None:
    slack = "slack_configs: [{api_url: 'http://chat/', channel: '#{{ .CommonLabels.team }}'}]"
    paces = "receivers: {one: {pace: 10/1m}}"
    with Nodes(config(slack), extra=paces) as nodes:
        chat = nodes.serve("chat", SlackService)
        nodes.post(*storm(3, 100, team="db", to="two"), *storm(4, 200, team="web", to="two"))
        nodes.pass_s(10)
        nodes.post(*storm(30, team="db"))
        nodes.pass_s(5)
    (notice,) = [one.text for one in chat.arrived if NOTICE.search(one.text)]
    assert "warning: Slow 33 firing" in notice


def test_a_name_is_not_only_resolved_while_an_alert_fires_that_was_muted_from_its_start() -> None:
    with Nodes(config(telegram()) + INHIBITS_DB2) as nodes:
        chat = nodes.serve("chat", LimitedChat)
        nodes.post({"i": "cause"}, DB1, DB2)
        nodes.pass_s(100)
        nodes.post(DB1, ends_in_s=0)
        nodes.post(*storm(60))
        nodes.pass_s(5)
    assert notices(chat)[0][1] == "critical: DatabaseDown 1 firing, 1 resolved"


def test_a_muted_alert_of_another_severity_counts_beside_a_resolved_one_too() -> None:
    with Nodes(config(telegram()) + INHIBITS_DB2) as nodes:
        chat = nodes.serve("chat", LimitedChat)
        nodes.post({"i": "cause"}, DB1 | {"severity": "error"}, DB2)
        nodes.pass_s(100)
        nodes.post(DB1 | {"severity": "error"}, ends_in_s=0)
        nodes.post(*storm(60))
        nodes.pass_s(5)
    assert notices(chat)[0][1:3] == ["critical: DatabaseDown 1 firing", "error: DatabaseDown 1 resolved"]


def slack_notices(chat: SlackService) -> list[dict]:
    return [json.loads(call.body) for call in chat.calls if NOTICE.search(call.body.decode())]


def test_a_notice_stays_in_its_channel_when_a_mute_moves_a_waiting_message_to_another() -> None:
    title = "title: '{{ range .Alerts }}{{ .Labels.alertname }} {{ end }}'"
    channel = "channel: '#{{ or .CommonLabels.team `ops` }}'"
    slack = f"slack_configs: [{{api_url: 'http://chat/', {title}, {channel}}}]"
    inhibits = "inhibit_rules: [{source_matchers: [i=cause], target_matchers: [team=db]}]"
    with Nodes(config(slack) + inhibits) as nodes:
        chat = nodes.serve("chat", SlackService)
        nodes.post(*storm(150, team="web"), *storm(150, alertname="Db", team="db", severity="critical"))
        nodes.pass_s(5)
        nodes.post({"i": "cause"})
        for start in range(1000, 1080, 10):
            nodes.post(*storm(10, start, alertname=f"Inner{start}"), *storm(10, start, alertname="Inner"))
            nodes.pass_s(20)
    assert {body["channel"] for body in slack_notices(chat) if "Inner" in body["text"]} == {"#ops"}


def test_the_sender_of_a_notice_is_that_of_firing_alerts_if_any_wait() -> None:
    slack = "slack_configs: [{api_url: 'http://chat/', send_resolved: true, username: '{{ .Status }}'}]"
    with Nodes(config(slack, "10s")) as nodes:
        chat = nodes.serve("chat", SlackService)
        nodes.post(DB1)
        nodes.pass_s(5)
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(4.9)
        nodes.post(*storm(100), *storm(100, pod="second"))
        nodes.pass_s(10)
    assert {body["username"] for body in slack_notices(chat)} == {"firing"}


def test_a_name_is_listed_although_its_first_groups_have_other_names_too_and_so_show_none() -> None:
    with Nodes(config(telegram())) as nodes:
        chat = nodes.serve("chat", LimitedChat)
        nodes.post(*storm(5, alertname="Other"), *storm(60))
        nodes.pass_s(5)
    assert notices(chat)[0][1] == "warning: Slow 60 firing"


def test_a_channel_without_send_resolved_reads_of_no_resolution() -> None:
    with Nodes(config(telegram(keys=", send_resolved: false"))) as nodes:
        chat = nodes.serve("chat", LimitedChat)
        nodes.post(DB1, DB2)
        nodes.pass_s(100)
        nodes.post(DB1, ends_in_s=0)
        nodes.post(*storm(60))
        nodes.pass_s(5)
    assert notices(chat)[0][1] == "critical: DatabaseDown 1 firing"


@pytest.mark.parametrize(
    ("message", "lines"),
    [
        ("{{ .CommonLabels.alertname | toUpper }}", ["Slow 60 firing"]),
        ("{{ .CommonLabels.alertname }} {{ .CommonLabels.severity }}", ["warning: Slow 60 firing"]),
        ("{{ .CommonLabels.alertname }} {{ .ExternalURL }}", ["Slow 60 firing", "http://node0/#/alerts"]),
        ("{{ .CommonLabels.alertname }}, forewarnings at http://node00", ["Slow 60 firing"]),
        ("{{ .CommonLabels.alertname }} is no warning", ["Slow 60 firing"]),
        ('{{ reReplaceAll "o" "\\\\o" .CommonLabels.alertname }}', ["Slow 60 firing"]),
    ],
)
def test_a_notice_shows_only_what_the_template_shows(message: str, lines: list[str]) -> None:
    with Nodes(config(telegram(message))) as nodes:
        chat = nodes.serve("chat", LimitedChat)
        nodes.post(*storm(60))
        nodes.pass_s(5)
    assert [notice[1:] for notice in notices(chat)] == [lines]


@pytest.mark.parametrize("size", [1, 2])
def test_a_channel_whose_template_withholds_the_names_gets_all_its_messages_no_later(size: int) -> None:
    def play(extra: str) -> list[tuple[int, str]]:
        public = telegram("{{ .Status }} {{ .CommonLabels.i }}", ", send_resolved: false")
        with Nodes(config(public, "10s"), size, extra=extra) as nodes:
            chat = nodes.serve("chat", LimitedChat)
            nodes.post(*storm(45))
            nodes.pass_s(5)
            nodes.post(*storm(45), ends_in_s=0)
            nodes.pass_s(200)
        return [(int(one.at_s // 30), text) for one, text in zip(chat.arrived, texts(chat), strict=True)]

    with_notices, without = play(""), play("receivers: {one: {storm_notices: false}}")
    assert len(hosts_sent_as_firing([text for _, text in with_notices])) == len(with_notices) == 45
    assert all(one[0] <= other[0] for one, other in zip(with_notices, without, strict=True))


def test_a_notice_neither_names_nor_replaces_the_alerts_that_a_template_withholds() -> None:
    message = "{{.Status}} {{with .CommonLabels}}{{.i}} {{if not .secret}}{{.alertname}}{{end}}{{end}}"
    alerts = [*storm(80), *storm(10, 100, alertname="RansomNote", secret="yes")]
    with Nodes(config(telegram(message), "10s")) as nodes:
        chat = nodes.serve("chat", LimitedChat)
        nodes.post(*alerts)
        nodes.pass_s(5)
        nodes.post(*alerts, ends_in_s=0)
        nodes.pass_s(900)
    assert any("get no messages" in notice[-1] for notice in notices(chat))
    assert "RansomNote" not in "".join(texts(chat))
    assert hosts_sent_as_firing(texts(chat)) >= {f"g{number}g" for number in range(100, 110)}


@pytest.mark.parametrize("keys", ["title: ''", "title_link: 'http://runbooks/{{ .CommonLabels.i }}'"])
def test_the_title_of_a_notice_has_no_link_that_the_messages_hide_or_that_is_for_one_alert(keys: str) -> None:
    slack = f"slack_configs: [{{api_url: 'http://chat/', text: '{{{{ .CommonLabels.alertname }}}}', {keys}}}]"
    with Nodes(config(slack)) as nodes:
        chat = nodes.serve("chat", SlackService)
        nodes.post(*storm(100))
        nodes.pass_s(10)
    bodies = [call.body.decode() for call in chat.calls if NOTICE.search(call.body.decode())]
    assert {"http://" in body for body in bodies} == {False}


@pytest.mark.parametrize("hosts", [21, 28, 40])
def test_no_message_is_replaced_while_those_that_are_over_fit_into_one_period(hosts: int) -> None:
    with Nodes(config(telegram(), "10s")) as nodes:
        chat = nodes.serve("chat", LimitedChat)
        nodes.post(*storm(hosts))
        nodes.pass_s(5)
        nodes.post(*storm(hosts), ends_in_s=0)
        nodes.pass_s(400)
    assert len(hosts_sent_as_firing(texts(chat))) == hosts


@pytest.mark.parametrize(
    ("answer_s", "send_resolved", "size"),
    [(0, "true", 1), (0.02, "false", 1), (5, "true", 1), (0.3, "true", 2), (5, "false", 2)],
)
def test_no_message_follows_for_the_alerts_of_which_a_notice_has_said_so(
    answer_s: float, send_resolved: str, size: int
) -> None:
    integration = telegram(keys=f", send_resolved: {send_resolved}")
    with Nodes(config(integration, "10s"), size) as nodes:
        chat = nodes.serve("chat", LimitedChat)
        answer_late(nodes.hosts["chat"], answer_s)
        nodes.post(*storm(90))
        nodes.pass_s(6)
        nodes.post(*storm(90), ends_in_s=0)
        nodes.pass_s(400)
    replaced = sum(map(int, re.findall(r"(\d+) of the resolved alerts get no", "\n".join(texts(chat)))))
    assert replaced > 20
    assert len(hosts_sent_as_firing(texts(chat))) == 90 - replaced


TEN_A_MINUTE = "receivers: {one: {pace: 10/1m}}"


def test_a_short_notice_has_the_worst_severity_first_and_each_name_with_its_counts() -> None:
    plain = [{"i": f"plain{number}", "alertname": "Plain"} for number in range(2)]
    with Nodes(config(telegram()), extra=TEN_A_MINUTE) as nodes:
        chat = nodes.serve("chat", Chat)
        nodes.post(DB1, DB2, *plain)
        nodes.pass_s(65)
        nodes.post(DB1, *plain, ends_in_s=0)
        nodes.post(*storm(1, alertname="Load"), *storm(1, 1, alertname="Disk"))
        nodes.post(*storm(16, 2, alertname="Node\ndown"))
        nodes.pass_s(5)
    assert notices(chat)[0][1:-1] == [
        "critical: DatabaseDown 1 firing, 1 resolved",
        "warning: Node down 16 firing; Disk 1 firing; Load 1 firing",
        "Plain 2 resolved",
    ]


def test_without_send_resolved_a_notice_counts_as_resolved_the_alerts_that_the_channel_never_got() -> None:
    with Nodes(config(telegram(keys=", send_resolved: false")), extra=TEN_A_MINUTE) as nodes:
        chat = nodes.serve("chat", Chat)
        nodes.post(*storm(12))
        nodes.pass_s(5)
        nodes.post(*storm(12), ends_in_s=0)
        nodes.post(*storm(10, 12, alertname="Load"))
        assert len(hosts_sent_as_firing(texts(chat))) == 8
        nodes.pass_s(60)
    assert [notice[1:-1] for notice in notices(chat)] == [["warning: Load 10 firing; Slow 4 resolved"]]


def test_a_long_notice_has_its_new_names_first_and_writes_equal_counts_once() -> None:
    old = [
        {"i": str(number), "alertname": f"{'Old' * 30}{number}", "severity": "error"} for number in range(16)
    ]
    with Nodes(config(telegram()), extra=TEN_A_MINUTE) as nodes:
        chat = nodes.serve("chat", Chat)
        nodes.post(*old)
        nodes.pass_s(5)
        nodes.post(*storm(1, alertname="DiskFull"), *storm(1, 1, alertname="NodeDown"))
        nodes.pass_s(60)
    _headline, first, second, *_ = notices(chat)[1]
    assert first == "warning: DiskFull, NodeDown 1 firing each"
    assert re.fullmatch(r"error: (Old\w+, )+Old\w+ 1 firing each", second)


def test_a_muted_alert_counts_if_the_channel_was_notified_of_it_but_adds_no_name() -> None:
    with Nodes(config(telegram()) + INHIBITS_DB2, extra=TEN_A_MINUTE) as nodes:
        chat = nodes.serve("chat", Chat)
        nodes.post(DB1, DB2, DB2 | {"alertname": "OnlyMuted", "to": "two"})
        nodes.pass_s(65)
        nodes.post({"i": "cause"}, *storm(18))
        nodes.pass_s(5)
    assert notices(chat)[0][1:-1] == ["critical: DatabaseDown 2 firing", "warning: Slow 18 firing"]


def test_there_is_no_notice_if_the_template_shows_no_name() -> None:
    with Nodes(config(telegram("{{ .CommonLabels.i }}")), extra=TEN_A_MINUTE) as nodes:
        chat = nodes.serve("chat", Chat)
        nodes.post(*storm(18))
        nodes.pass_s(10)
    assert (notices(chat), len(chat.arrived)) == ([], 8)
