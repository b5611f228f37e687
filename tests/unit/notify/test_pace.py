"""Rates and ``Retry-After`` belong to the destination, and what waits for it is never dropped."""

import logging
from collections import Counter
from collections.abc import Mapping
from pathlib import Path

import pytest

from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.config.load import loads
from amfast.model.errors import AmfastError
from amfast.model.notification import NotifyError
from amfast.model.pace import UNPACED, Pace
from amfast.notify.queue.limits import PAUSE_MAX_S
from amfast.receivers.destinations import destination_of
from amfast.receivers.payload import retry_after_s
from tests.support.recording_server import Reply
from tests.support.services.base import Call, Rate, as_text
from tests.support.services.slack import SlackService
from tests.support.services.teams import WorkflowService
from tests.support.small_cluster import DeliveryCluster, Hook
from tests.support.templates import renderer
from tests.support.virtual import VirtualClock, run_virtual
from tests.unit.notify.destinations import (
    DISCORD,
    SLACK,
    SLACK_APP,
    SLACK_RESOLVED,
    TEAMS,
    TELEGRAM,
    WEBHOOK,
    Chat,
    Closed,
    StrictSlack,
    alerts,
    config,
    groups,
)

FAILED = "alertmanager_notifications_failed_total"


class ClosedChat(Closed):
    def answer(self, call: Call) -> Reply:
        if self.now_s() < self.opens_s:
            return super().answer(call)
        self.arrive("chat", [call.body.decode()], None)
        return as_text(200, "ok")


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("interval", ["30s", "5m"])
@pytest.mark.parametrize(
    ("integration", "rates", "within_s"),
    [
        (SLACK, (), 70),
        (SLACK_APP, (), 70),
        (DISCORD, (Rate(5, 2), Rate(30, 60)), 135),
        (TELEGRAM, (Rate(1, 1), Rate(20, 60)), 205),
    ],
    ids=["slack", "slack app", "discord", "telegram"],
)
def test_a_storm_through_two_receivers_arrives_once_and_is_refused_only_where_it_begins(
    integration: str, rates: tuple[Rate, ...], within_s: int, interval: str, nodes: int, caplog
) -> None:
    async def main(clock: VirtualClock) -> None:
        chat = Chat(clock, *rates) if rates else StrictSlack(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(integration, interval), {"chat": chat}, nodes) as cluster:
            cluster.post(*alerts(30, team="a"), *alerts(30, 30, team="a", to="two"))
            await clock.sleep(within_s + 70)
            assert sorted(groups(chat)) == list(range(60))
            assert [refused for refused in chat.refused if refused.at_s > 1] == []
            assert chat.arrived[-1].at_s < within_s
            assert [node.metric(FAILED) for node in cluster.nodes] == [0] * nodes

    run_virtual(main)
    assert [one.msg for one in caplog.records if one.levelno >= logging.WARNING] == []


@pytest.mark.parametrize("latency_s", [3, 15])
def test_requests_that_take_seconds_to_arrive_do_not_make_later_ones_too_early(latency_s: int) -> None:
    async def main(clock: VirtualClock) -> None:
        chat = Chat(clock, Rate(20, 60))
        extra = "receivers: {one: {dingtalk_configs: [{url: 'http://chat/'}]}}"
        async with DeliveryCluster(
            clock, config("webhook_configs: []"), {"chat": chat}, extra=extra
        ) as cluster:
            cluster.latency_s[chat] = latency_s
            cluster.post(*alerts(36, severity="critical"))
            await clock.sleep(1)
            cluster.latency_s[chat] = 0.1
            await clock.sleep(100)
            assert (sorted(groups(chat)), chat.refused) == (list(range(36)), [])

    run_virtual(main)


def test_a_copy_from_the_next_node_does_not_get_a_robot_banned() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = Chat(clock, Rate(20, 60))
        extra = "receivers: {one: {dingtalk_configs: [{url: 'http://chat/'}]}}"
        async with DeliveryCluster(clock, config("webhook_configs: []"), {"chat": chat}, 2, extra) as cluster:
            request, delays_s = cluster.nodes[0].request, [25]

            async def first_is_late(*what: str, **more: object) -> Answer:
                delay_s = delays_s.pop() if delays_s else 0
                answer = await request(*what, **more)
                await clock.sleep(delay_s)
                return answer

            cluster.nodes[0].request = first_is_late
            cluster.post(*alerts(30))
            await clock.sleep(150)
            assert (set(groups(chat)), chat.refused) == (set(range(30)), [])

    run_virtual(main)


def test_channels_that_a_template_chooses_do_not_wait_for_each_other() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = StrictSlack(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(SLACK_APP), {"chat": chat}) as cluster:
            cluster.post(*[{"i": f"g{number}g", "team": f"t{number}"} for number in range(10)])
            await clock.sleep(0.5)
            assert len(chat.arrived) == 10

    run_virtual(main)


def test_the_next_node_takes_over_what_waits_when_the_first_one_ends() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = StrictSlack(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(SLACK), {"chat": chat}, 3) as cluster:
            cluster.post(*alerts(80))
            await clock.sleep(40)
            await cluster.nodes[0].coordinator.halt()
            await clock.sleep(80)
            assert sorted(groups(chat)) == list(range(80))

    run_virtual(main)


def test_a_page_that_only_a_later_node_has_does_not_wait_for_the_backlog_of_the_first() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = SlackService(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(SLACK), {"chat": chat}, 2) as cluster:
            cluster.post(*alerts(100, severity="info"))
            cluster.nodes[1].post(*alerts(1, 100, severity="critical"))
            await clock.sleep(150)
            assert sorted(groups(chat)) == list(range(101))
            assert groups(chat).index(100) < 20

    run_virtual(main)


def test_the_worst_severity_goes_first_and_within_it_what_has_waited_longest_across_flushes() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = StrictSlack(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(SLACK, "10s"), {"chat": chat}) as cluster:
            cluster.post(*alerts(30, severity="info"))
            await clock.sleep(0.5)
            cluster.post(*alerts(5, 30, severity="warning"), *alerts(5, 35, severity="critical"))
            await clock.sleep(5)
            cluster.post(*alerts(5, 40, severity="info"))
            assert cluster.nodes[0].metric("amfast_notifications_waiting") > 30
            await clock.sleep(60)
            order = groups(chat)
            assert [set(order[1:6]), set(order[6:11]), set(order[40:])] == [
                set(range(first, first + 5)) for first in (35, 30, 40)
            ]

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
def test_all_groups_and_receivers_wait_as_long_as_one_was_asked_to(nodes: int) -> None:
    async def main(clock: VirtualClock) -> None:
        hook = ClosedChat(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(SLACK, "10s"), {"chat": hook}, nodes) as cluster:
            cluster.post(*alerts(1))
            await clock.sleep(1)
            cluster.post(*alerts(10, 1), *alerts(10, 11, to="two"))
            await clock.sleep(20)
            await cluster.nodes[0].coordinator.reload()
            assert cluster.nodes[0].metric("amfast_destinations_paused") == 1
            await clock.sleep(120)
            assert sorted(groups(hook)) == list(range(21))
            assert len(hook.refused) == nodes
            assert hook.arrived[-1].at_s < 60 + 21 * 1.2

    run_virtual(main)


def test_a_pause_holds_up_no_other_destination_and_ends_without_a_trace() -> None:
    async def main(clock: VirtualClock) -> None:
        hook, other = ClosedChat(lambda: clock.elapsed_s), Hook(lambda: clock.elapsed_s)
        text = config(SLACK, other="webhook_configs: [{url: 'http://other/'}]")
        async with DeliveryCluster(clock, text, {"chat": hook, "other": other}) as cluster:
            cluster.post(*alerts(1))
            await clock.sleep(1)
            cluster.post(*alerts(1, 1, to="two"))
            await clock.sleep(99)
            cluster.post(*alerts(50, 2))
            await clock.sleep(0.2)
            assert other.arrived[0].at_s < 1.2
            assert len(hook.arrived) == 51

    run_virtual(main)


def test_a_retry_after_of_years_is_logged_as_an_error_and_not_obeyed(caplog) -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Chat(clock)
        hook.outage = as_text(429, "", {"Retry-After": "9" * 400})
        async with DeliveryCluster(clock, config(DISCORD), {"chat": hook}) as cluster:
            cluster.post(*alerts(3))
            await clock.sleep(5)
            hook.outage = None
            await clock.sleep(PAUSE_MAX_S)
            assert (sorted(groups(hook)), len(hook.refused)) == ([0, 1, 2], 3)

    run_virtual(main)
    assert [one.levelno for one in caplog.records if "too long a pause" in one.msg] == [logging.ERROR]


def test_a_message_that_alone_is_always_refused_does_not_keep_the_others_out() -> None:
    class Picky(Hook):
        def answer(self, call: Call) -> Reply:
            return as_text(503, "", {"Retry-After": "5"}) if b"g0g" in call.body else super().answer(call)

    async def main(clock: VirtualClock) -> None:
        hook = Picky(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(WEBHOOK), {"chat": hook}) as cluster:
            cluster.post(*alerts(1, severity="critical"))
            await clock.sleep(1)
            cluster.post(*alerts(10, 1))
            await clock.sleep(30)
            assert sorted(groups(hook)) == list(range(1, 11))

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("interval", ["10s", "5m"])
@pytest.mark.parametrize("integration", [SLACK_RESOLVED, SLACK], ids=["send_resolved", "without"])
def test_a_group_that_resolves_while_it_waits_is_announced_once_and_last(
    integration: str, interval: str, nodes: int
) -> None:
    async def main(clock: VirtualClock) -> None:
        chat = StrictSlack(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(integration, interval), {"chat": chat}, nodes) as cluster:
            cluster.post(*alerts(40, severity="critical"), *alerts(5, 40, severity="info"), *alerts(1, 45))
            await clock.sleep(36)
            cluster.post(*alerts(1, 45), is_resolved=True)
            await clock.sleep(400)
            assert sorted(groups(chat)[:45]) == list(range(45))
            last = [" ".join(arrival.text.split()[:2]) for arrival in chat.arrived[45:]]
            assert last == ["[FIRING:1] g45g", *["[RESOLVED] g45g"] * (integration == SLACK_RESOLVED)]
            for node in cluster.nodes:
                assert node.metric("alertmanager_dispatcher_aggregation_groups") == 45
                assert (node.context.outbox.waiting, node.nflog.owing) == ({}, {})

    run_virtual(main)


def test_what_has_waited_is_sent_with_the_alerts_of_that_moment_and_without_the_muted() -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Closed(lambda: clock.elapsed_s)
        text = config(WEBHOOK) + "inhibit_rules: [{source_matchers: [s=source], target_matchers: [s=target]}]"
        async with DeliveryCluster(clock, text, {"chat": hook}) as cluster:
            cluster.post({"i": "a"}, {"i": "b", "s": "target"})
            await clock.sleep(30)
            cluster.post({"i": "a", "s": "source"})
            await clock.sleep(40)
            assert hook.texts == ["firing a a"]

    run_virtual(main)


def test_reloads_keep_the_rate_and_send_nothing_twice() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = StrictSlack(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(SLACK), {"chat": chat}) as cluster:
            cluster.post(*alerts(30))
            for _ in range(25):
                await clock.sleep(1.03)
                await cluster.nodes[0].coordinator.reload()
            await clock.sleep(30)
            assert sorted(groups(chat)) == list(range(30))
            assert [refused for refused in chat.refused if refused.at_s > 1] == []

    run_virtual(main)


def test_an_attempt_that_is_admitted_at_the_end_of_its_flush_gets_its_answer() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = StrictSlack(lambda: clock.elapsed_s)
        extra = "receivers: {one: {pace: 1/s}}"
        async with DeliveryCluster(clock, config(SLACK, "10s"), {"chat": chat}, extra=extra) as cluster:
            cluster.latency_s[chat] = 3
            cluster.post(*alerts(30))
            await clock.sleep(60)
            assert (
                cluster.nodes[0].metric("alertmanager_notification_requests_total") == len(groups(chat)) == 30
            )

    run_virtual(main)


class Crowded:
    """Stands for a server, and counts how many requests or mails it has at once."""

    def __init__(self, clock: VirtualClock) -> None:
        self._clock = clock
        self.counts: Counter[str] = Counter()

    async def send(self, *_what: object, **_more: object) -> Mapping[str, NotifyError]:
        self.counts["open"] += 1
        self.counts["most"] = max(self.counts["most"], self.counts["open"])
        await self._clock.sleep(1)
        self.counts.update(open=-1, done=1)
        return {}

    async def request(self, *_what: object, **_more: object) -> Answer:
        await self.send()
        return Answer(200, b'{"status":1}', {})


@pytest.mark.parametrize(
    ("integration", "most"),
    [
        ("pushover_configs: [{token: same, user_key: NAME}]", 2),
        ("pushover_configs: [{token: NAME, user_key: NAME}]", 4),
        ("email_configs: [{to: NAME@example.org, from: am@example.org, smarthost: 'mail:25'}]", 100),
    ],
)
def test_receivers_share_the_connections_that_a_server_allows(integration: str, most: int) -> None:
    async def main(clock: VirtualClock) -> None:
        server = Crowded(clock)
        cluster = DeliveryCluster(
            clock, config(integration.replace("NAME", "a"), other=integration.replace("NAME", "b")), {}
        )
        cluster.mail = server
        async with cluster:
            cluster.nodes[0].request = server.request
            cluster.post(*alerts(60), *alerts(60, 60, to="two"))
            await clock.sleep(80)
        assert server.counts == {"open": 0, "most": most, "done": 120}

    run_virtual(main)


def test_requests_that_hang_do_not_hold_up_the_others_until_they_time_out() -> None:
    async def main(clock: VirtualClock) -> None:
        server, hanging = Crowded(clock), [1, 2]

        async def request(*_what: object, **_more: object) -> Answer:
            await clock.sleep(10**6 if hanging and hanging.pop() else 0)
            return await server.request()

        async with DeliveryCluster(
            clock, config("pushover_configs: [{token: a, user_key: a}]"), {}
        ) as cluster:
            cluster.nodes[0].request = request
            cluster.post(*alerts(6))
            await clock.sleep(13)
            assert server.counts["done"] == 4

    run_virtual(main)


def test_a_destination_is_the_same_in_a_file_and_shows_no_secret(tmp_path: Path) -> None:
    (tmp_path / "url").write_text("http://chat/hook\n")
    integrations = [
        SLACK,
        f"slack_configs: [{{api_url_file: {tmp_path}/url}}]",
        SLACK.replace("hook", "hook2"),
    ]
    found = [
        destination_of(loads(config(one), "am.yml").receivers[0].integrations[0], renderer())
        for one in integrations
    ]
    assert found[0] == found[1] != found[2]
    assert "hook" not in repr(found)


@pytest.mark.parametrize(
    ("header", "body", "after_s"),
    [
        ("0.5", b"", 0.5),
        ("", b'{"message": "You are being rate limited.", "retry_after": 64.57, "global": false}', 64.57),
        ("", b'{"ok": false, "error_code": 429, "parameters": {"retry_after": 35}}', 35),
        ("", b'{"retry_after": NaN}', 0),
        ("", b'{"retry_after": -3}', 0),
        ("", b'{"retry_after": "soon"}', 0),
        ("", b'{"retry_after": 1e999}', 999_999_999),
    ],
)
def test_the_time_to_wait_is_read_from_the_header_or_the_body(
    header: str, body: bytes, after_s: float
) -> None:
    assert retry_after_s(Answer(429, body, {"retry-after": header})) == after_s


@pytest.mark.parametrize("outage", ["refused connections", "status 503"])
def test_attempts_that_a_service_did_not_take_leave_its_rate_untouched(outage: str) -> None:
    async def main(clock: VirtualClock) -> None:
        teams = WorkflowService(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(TEAMS), {"chat": teams}) as cluster:
            if outage == "status 503":
                teams.outage = as_text(503)
            else:
                cluster.unreachable.add(teams)
            cluster.post(*alerts(6, severity="critical"))
            await clock.sleep(8)
            teams.outage = None
            cluster.unreachable.clear()
            await clock.sleep(12)
            assert sorted(groups(teams)) == list(range(6))

    run_virtual(main)


def test_a_request_whose_answer_does_not_come_counts_against_the_rate() -> None:
    async def main(clock: VirtualClock) -> None:
        teams = WorkflowService(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(TEAMS), {"chat": teams}) as cluster:
            request = cluster.nodes[0].request

            async def unanswered(*what: str, **more: object) -> Answer:
                await request(*what, **more)
                await clock.sleep(3)
                raise HttpError("no answer within 3 s", lost=True)

            cluster.nodes[0].request = unanswered
            cluster.post(*alerts(30, severity="critical"))
            await clock.sleep(200)
            assert len({call.body for call in teams.calls}) == 25

    run_virtual(main)


@pytest.mark.parametrize(("pace", "first_minute"), [("off", 60), ("40/1m", 40), ("10/1m", 10)])
def test_a_receivers_own_pace_replaces_that_of_its_service(pace: str, first_minute: int) -> None:
    async def main(clock: VirtualClock) -> None:
        teams = WorkflowService()
        extra = f"receivers: {{one: {{pace: {pace}}}}}"
        async with DeliveryCluster(clock, config(TEAMS), {"chat": teams}, extra=extra) as cluster:
            cluster.post(*alerts(60, severity="critical"))
            await clock.sleep(55)
            assert len(teams.arrived) == first_minute
            await clock.sleep(330)
            assert sorted(groups(teams)) == list(range(60))

    run_virtual(main)


def test_a_reload_that_switches_the_pace_off_sends_what_waits() -> None:
    async def main(clock: VirtualClock) -> None:
        teams = WorkflowService()
        async with DeliveryCluster(clock, config(TEAMS), {"chat": teams}) as cluster:
            cluster.post(*alerts(60))
            await clock.sleep(10)
            cluster.extra = "receivers: {one: {pace: off}}"
            await cluster.nodes[0].coordinator.reload()
            await clock.sleep(2)
            assert sorted(groups(teams)) == list(range(60))

    run_virtual(main)


def own_pace(text: str) -> Pace | None:
    return (
        loads(config(TEAMS), "am.yml", extra=f"receivers:\n  one:\n    pace: {text}").receivers[0].extra.pace
    )


@pytest.mark.parametrize("text", ["off", "'off'", "OFF", "false"])
def test_a_pace_is_switched_off_however_yaml_writes_that(text: str) -> None:
    assert own_pace(text) == UNPACED


@pytest.mark.parametrize(
    ("text", "rate"),
    [("300/5m", (300, 300)), ("300 / 5M", (300, 300)), ("1/s", (1, 1)), ("9/1h30m", (9, 5400))],
)
def test_a_pace_is_a_number_of_messages_in_a_duration(text: str, rate: tuple[int, int]) -> None:
    assert own_pace(text).rates == (rate,)


@pytest.mark.parametrize("text", ["300", "0/5m", "5/0s", "5/5", "-1/5m", "on", "5/2d", "100000/1h", "[1/s]"])
def test_a_pace_that_makes_no_sense_is_refused_with_its_line(text: str) -> None:
    with pytest.raises(AmfastError, match=r":3:\d+.*pace"):
        own_pace(text)
