"""What the notice of a storm says is true for the whole channel, and no more than the channel's messages would say."""

import json
import re

import pytest

from amfast.notify.reading.channel_groups import GroupsByChannel
from amfast.notify.sending import storm_text
from amfast.notify.sending.storm_text import NameState
from tests.support.services.base import Rate
from tests.support.services.slack import SlackService
from tests.support.small_cluster import DeliveryCluster
from tests.support.virtual import VirtualClock, run_virtual
from tests.unit.notify.destinations import NOTICE, Chat, answering_late, config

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
    async def main(clock: VirtualClock) -> None:
        chat = Chat(clock, Rate(20, 60))
        async with DeliveryCluster(clock, config(telegram()) + INHIBITS_DB2, {"chat": chat}) as cluster:
            cluster.post(DB1, DB2, {"i": "disk", "alertname": "DiskFull", "severity": "error"})
            await clock.sleep(100)
            cluster.post(DB1, is_resolved=True)
            cluster.post(*storm(60), *[{"i": "cause"}] * is_db2_muted)
            await clock.sleep(5)
        ((headline, *lines, link),) = notices(chat)
        assert re.fullmatch(r"4\d messages are waiting for this channel's rate limit\.", headline)
        assert lines == [
            "critical: DatabaseDown 1 firing, 1 resolved",
            "error: DiskFull 1 firing",
            "warning: Slow 60 firing",
        ]
        assert link == "http://am:9093/#/alerts?receiver=one"

    run_virtual(main)


def test_the_counts_cover_all_receivers_of_the_channel_and_no_other_channel() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = SlackService(lambda: clock.elapsed_s)
        slack = "slack_configs: [{api_url: 'http://chat/', channel: '#{{ .CommonLabels.team }}'}]"
        paces = "receivers: {one: {pace: 10/1m}}"
        async with DeliveryCluster(clock, config(slack), {"chat": chat}, extra=paces) as cluster:
            cluster.post(*storm(3, 100, team="db", to="two"), *storm(4, 200, team="web", to="two"))
            await clock.sleep(10)
            cluster.post(*storm(30, team="db"))
            await clock.sleep(5)
        (notice,) = [one.text for one in chat.arrived if NOTICE.search(one.text)]
        assert "warning: Slow 33 firing" in notice

    run_virtual(main)


def test_a_name_is_not_only_resolved_while_an_alert_fires_that_was_muted_from_its_start() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = Chat(clock, Rate(20, 60))
        async with DeliveryCluster(clock, config(telegram()) + INHIBITS_DB2, {"chat": chat}) as cluster:
            cluster.post({"i": "cause"}, DB1, DB2)
            await clock.sleep(100)
            cluster.post(DB1, is_resolved=True)
            cluster.post(*storm(60))
            await clock.sleep(5)
        assert notices(chat)[0][1] == "critical: DatabaseDown 1 firing, 1 resolved"

    run_virtual(main)


def test_a_muted_alert_of_another_severity_counts_beside_a_resolved_one_too() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = Chat(clock, Rate(20, 60))
        async with DeliveryCluster(clock, config(telegram()) + INHIBITS_DB2, {"chat": chat}) as cluster:
            cluster.post({"i": "cause"}, DB1 | {"severity": "error"}, DB2)
            await clock.sleep(100)
            cluster.post(DB1 | {"severity": "error"}, is_resolved=True)
            cluster.post(*storm(60))
            await clock.sleep(5)
        assert notices(chat)[0][1:3] == ["critical: DatabaseDown 1 firing", "error: DatabaseDown 1 resolved"]

    run_virtual(main)


def slack_notices(chat: SlackService) -> list[dict]:
    return [json.loads(call.body) for call in chat.calls if NOTICE.search(call.body.decode())]


def test_a_notice_stays_in_its_channel_when_a_mute_moves_a_waiting_message_to_another() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = SlackService(lambda: clock.elapsed_s)
        title = "title: '{{ range .Alerts }}{{ .Labels.alertname }} {{ end }}'"
        channel = "channel: '#{{ or .CommonLabels.team `ops` }}'"
        slack = f"slack_configs: [{{api_url: 'http://chat/', {title}, {channel}}}]"
        inhibits = "inhibit_rules: [{source_matchers: [i=cause], target_matchers: [team=db]}]"
        async with DeliveryCluster(clock, config(slack) + inhibits, {"chat": chat}) as cluster:
            cluster.post(*storm(150, team="web"), *storm(150, alertname="Db", team="db", severity="critical"))
            await clock.sleep(5)
            cluster.post({"i": "cause"})
            for start in range(1000, 1080, 10):
                cluster.post(
                    *storm(10, start, alertname=f"Inner{start}"), *storm(10, start, alertname="Inner")
                )
                await clock.sleep(20)
        assert {body["channel"] for body in slack_notices(chat) if "Inner" in body["text"]} == {"#ops"}

    run_virtual(main)


def test_the_sender_of_a_notice_is_that_of_firing_alerts_if_any_wait() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = SlackService(lambda: clock.elapsed_s)
        slack = "slack_configs: [{api_url: 'http://chat/', send_resolved: true, username: '{{ .Status }}'}]"
        async with DeliveryCluster(clock, config(slack, "10s"), {"chat": chat}) as cluster:
            cluster.post(DB1)
            await clock.sleep(5)
            cluster.post(DB1, is_resolved=True)
            await clock.sleep(4.9)
            cluster.post(*storm(100), *storm(100, pod="second"))
            await clock.sleep(10)
        assert {body["username"] for body in slack_notices(chat)} == {"firing"}

    run_virtual(main)


def test_a_name_is_listed_although_its_first_groups_have_other_names_too_and_so_show_none() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = Chat(clock, Rate(20, 60))
        async with DeliveryCluster(clock, config(telegram()), {"chat": chat}) as cluster:
            cluster.post(*storm(5, alertname="Other"), *storm(60))
            await clock.sleep(5)
        assert notices(chat)[0][1] == "warning: Slow 60 firing"

    run_virtual(main)


def test_a_spreading_storm_whose_names_are_withheld_is_read_once_in_a_period(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    visits = []
    visit = GroupsByChannel.visit
    monkeypatch.setattr(GroupsByChannel, "visit", lambda *what: (visits.append(1), visit(*what))[1])

    async def main(clock: VirtualClock) -> None:
        chat = Chat(clock, Rate(20, 60))
        async with DeliveryCluster(clock, config(telegram("Things are slow")), {"chat": chat}) as cluster:
            for second in range(150):
                cluster.post(*storm(2, 2 * second))
                await clock.sleep(1)
        assert (notices(chat), len(visits)) == ([], 2)

    run_virtual(main)


def test_a_channel_without_send_resolved_reads_of_no_resolution() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = Chat(clock, Rate(20, 60))
        async with DeliveryCluster(
            clock, config(telegram(keys=", send_resolved: false")), {"chat": chat}
        ) as cluster:
            cluster.post(DB1, DB2)
            await clock.sleep(100)
            cluster.post(DB1, is_resolved=True)
            cluster.post(*storm(60))
            await clock.sleep(5)
        assert notices(chat)[0][1] == "critical: DatabaseDown 1 firing"

    run_virtual(main)


@pytest.mark.parametrize(
    ("message", "lines"),
    [
        ("{{ .CommonLabels.alertname | toUpper }}", ["Slow 60 firing"]),
        ("{{ .CommonLabels.alertname }} {{ .CommonLabels.severity }}", ["warning: Slow 60 firing"]),
        ("{{ .CommonLabels.alertname }} {{ .ExternalURL }}", ["Slow 60 firing", "http://am:9093/#/alerts"]),
        ("{{ .CommonLabels.alertname }}, forewarnings at http://am:90930", ["Slow 60 firing"]),
        ("{{ .CommonLabels.alertname }} is no warning", ["Slow 60 firing"]),
        ('{{ reReplaceAll "o" "\\\\o" .CommonLabels.alertname }}', ["Slow 60 firing"]),
    ],
)
def test_a_notice_shows_only_what_the_template_shows(message: str, lines: list[str]) -> None:
    async def main(clock: VirtualClock) -> None:
        chat = Chat(clock, Rate(20, 60))
        async with DeliveryCluster(clock, config(telegram(message)), {"chat": chat}) as cluster:
            cluster.post(*storm(60))
            await clock.sleep(5)
        assert [notice[1:] for notice in notices(chat)] == [lines]

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
def test_a_channel_whose_template_withholds_the_names_gets_all_its_messages_no_later(nodes: int) -> None:
    def play(extra: str) -> list[tuple[int, str]]:
        async def main(clock: VirtualClock) -> list[tuple[int, str]]:
            chat = Chat(clock, Rate(20, 60))
            public = telegram("{{ .Status }} {{ .CommonLabels.i }}", ", send_resolved: false")
            async with DeliveryCluster(clock, config(public, "10s"), {"chat": chat}, nodes, extra) as cluster:
                cluster.post(*storm(70))
                await clock.sleep(5)
                cluster.post(*storm(70), is_resolved=True)
                await clock.sleep(400)
            return [(int(one.at_s // 30), text) for one, text in zip(chat.arrived, texts(chat), strict=True)]

        return run_virtual(main)

    with_notices, without = play(""), play("receivers: {one: {storm_notices: false}}")
    assert len(hosts_sent_as_firing([text for _, text in with_notices])) == len(with_notices) == 70
    assert all(one[0] <= other[0] for one, other in zip(with_notices, without, strict=True))


def test_a_notice_neither_names_nor_replaces_the_alerts_that_a_template_withholds() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = Chat(clock, Rate(20, 60))
        message = "{{.Status}} {{with .CommonLabels}}{{.i}} {{if not .secret}}{{.alertname}}{{end}}{{end}}"
        alerts = [*storm(80), *storm(10, 100, alertname="RansomNote", secret="yes")]
        async with DeliveryCluster(clock, config(telegram(message), "10s"), {"chat": chat}) as cluster:
            cluster.post(*alerts)
            await clock.sleep(5)
            cluster.post(*alerts, is_resolved=True)
            await clock.sleep(900)
        assert any("get no messages" in notice[-1] for notice in notices(chat))
        assert "RansomNote" not in "".join(texts(chat))
        assert hosts_sent_as_firing(texts(chat)) >= {f"g{number}g" for number in range(100, 110)}

    run_virtual(main)


@pytest.mark.parametrize("keys", ["title: ''", "title_link: 'http://runbooks/{{ .CommonLabels.i }}'"])
def test_the_title_of_a_notice_has_no_link_that_the_messages_hide_or_that_is_for_one_alert(keys: str) -> None:
    async def main(clock: VirtualClock) -> None:
        chat = SlackService(lambda: clock.elapsed_s)
        slack = (
            f"slack_configs: [{{api_url: 'http://chat/', text: '{{{{ .CommonLabels.alertname }}}}', {keys}}}]"
        )
        async with DeliveryCluster(clock, config(slack), {"chat": chat}) as cluster:
            cluster.post(*storm(100))
            await clock.sleep(10)
        bodies = [call.body.decode() for call in chat.calls if NOTICE.search(call.body.decode())]
        assert {"http://" in body for body in bodies} == {False}

    run_virtual(main)


@pytest.mark.parametrize("hosts", [21, 28, 40])
def test_no_message_is_replaced_while_those_that_are_over_fit_into_one_period(hosts: int) -> None:
    async def main(clock: VirtualClock) -> None:
        chat = Chat(clock, Rate(20, 60))
        async with DeliveryCluster(clock, config(telegram(), "10s"), {"chat": chat}) as cluster:
            cluster.post(*storm(hosts))
            await clock.sleep(5)
            cluster.post(*storm(hosts), is_resolved=True)
            await clock.sleep(900)
        assert len(hosts_sent_as_firing(texts(chat))) == hosts

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("send_resolved", ["true", "false"])
@pytest.mark.parametrize("answer_s", [0, 0.02, 0.3, 5])
def test_no_message_follows_for_the_alerts_of_which_a_notice_has_said_so(
    answer_s: float, send_resolved: str, nodes: int
) -> None:
    async def main(clock: VirtualClock) -> None:
        chat = Chat(clock, Rate(20, 60))
        integration = telegram(keys=f", send_resolved: {send_resolved}")
        async with DeliveryCluster(clock, config(integration, "10s"), {"chat": chat}, nodes) as cluster:
            for node in cluster.nodes:
                node.request = answering_late(clock, node.request, answer_s)
            cluster.post(*storm(90))
            await clock.sleep(6)
            cluster.post(*storm(90), is_resolved=True)
            await clock.sleep(900)
        replaced = sum(map(int, re.findall(r"(\d+) of the resolved alerts get no", "\n".join(texts(chat)))))
        assert replaced > 20
        assert len(hosts_sent_as_firing(texts(chat))) == 90 - replaced

    run_virtual(main)


def test_a_short_notice_has_the_worst_severity_first_and_each_name_with_its_counts() -> None:
    states = [
        NameState("warning", "Disk", 1, 0, is_news=True),
        NameState("warning", "Node\ndown", 2, 0),
        NameState("warning", "Load", 1, 0),
        NameState("", "Plain", 0, 3),
        NameState("critical", "Db", 1, 1),
    ]
    assert [line.text for line in storm_text.lines_of(states)] == [
        "critical: Db 1 firing, 1 resolved",
        "warning: Node down 2 firing; Disk 1 firing; Load 1 firing",
        "Plain 3 resolved",
    ]


def test_a_long_notice_has_its_news_first_and_writes_equal_counts_once() -> None:
    states = [NameState("critical", f"Old{number}", 1, 0) for number in range(100)]
    states += [NameState("warning", name, 1, 0, is_news=True) for name in "AB"]
    first, second, *_ = (line.text for line in storm_text.lines_of(states))
    assert first == "warning: A, B 1 firing each"
    assert re.fullmatch(r"critical: (Old\d+, )+Old\d+ 1 firing each", second)
