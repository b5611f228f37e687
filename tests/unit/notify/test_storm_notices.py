"""A notice names the alerts that wait for a channel's rate, once in a period and only if it has news."""

import gc
import json
import re
import weakref
from itertools import pairwise

import pytest

from tests.support.recording_server import Reply
from tests.support.services.base import Arrival, Call, Rate, Refusal, Service, as_text
from tests.support.services.chats import RocketchatService
from tests.support.services.slack import SlackService
from tests.support.services.teams import WorkflowService
from tests.support.small_cluster import DeliveryCluster, Hook
from tests.support.virtual import VirtualClock, run_virtual
from tests.unit.notify.destinations import (
    NOTICE,
    SLACK,
    TEAMS,
    TELEGRAM,
    WEBHOOK,
    Chat,
    config,
    notices,
    singles,
)


def storm(count: int, start: int = 0, severity: str = "warning", name: str = "Down", **labels: str) -> list:
    numbers = range(start, start + count)
    return [{"i": f"g{one}g", "alertname": f"{name}{one}", "severity": severity, **labels} for one in numbers]


def named(*arrivals: Arrival) -> set[int]:
    return {int(number) for one in arrivals for number in re.findall(r"Down(\d+)", one.text)}


def teams(
    clock: VirtualClock, nodes: int = 1, extra: str = "", interval: str = "5m"
) -> tuple[Service, DeliveryCluster]:
    chat = WorkflowService(lambda: clock.elapsed_s)
    return chat, DeliveryCluster(clock, config(TEAMS, interval), {"chat": chat}, nodes, extra)


@pytest.mark.parametrize("nodes", [1, 3])
def test_a_storm_is_named_at_once_and_once_and_its_messages_follow(nodes: int) -> None:
    async def main(clock: VirtualClock) -> None:
        chat, cluster = teams(clock, nodes)
        async with cluster:
            cluster.post(*storm(60))
            await clock.sleep(1000)
        (notice,) = notices(chat)
        assert notice.at_s < 1
        assert "41 messages are waiting" in notice.text
        assert named(notice) == set(range(60))
        assert (len(singles(chat)), chat.refused) == (60, [])

    run_virtual(main)


@pytest.mark.parametrize(
    ("count", "extra"), [(39, ""), (60, "receivers: {one: {storm_notices: false}}")], ids=["short", "off"]
)
def test_there_is_no_notice_of_a_short_queue_or_where_the_key_is_off(count: int, extra: str) -> None:
    async def main(clock: VirtualClock) -> None:
        chat, cluster = teams(clock, extra=extra)
        async with cluster:
            cluster.post(*storm(count))
            await clock.sleep(610)
        assert (notices(chat), len(chat.arrived)) == ([], count)

    run_virtual(main)


def test_a_storm_whose_groups_take_seconds_to_line_up_holds_up_no_message_and_opens_the_next_period() -> None:
    async def main(clock: VirtualClock) -> None:
        chat, cluster = teams(clock)
        async with cluster:
            for number in range(60):
                cluster.post(*storm(1, number))
                await clock.sleep(0.05)
            assert len(singles(chat)) == 20
            assert singles(chat)[-1].at_s < 19 * 0.05 + 1
            await clock.sleep(300)
        assert named(*chat.arrived) == set(range(60))

    run_virtual(main)


def test_a_storm_is_named_at_once_although_the_node_is_too_busy_to_see_it_for_seconds(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("amfast.notify.sending.storm._ROUND_S", 3.0)

    async def main(clock: VirtualClock) -> None:
        chat, cluster = teams(clock)
        async with cluster:
            cluster.post(*storm(60))
            await clock.sleep(5)
        assert named(*chat.arrived) == set(range(60))

    run_virtual(main)


def test_a_webhook_gets_no_notice() -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Hook(lambda: clock.elapsed_s)
        async with DeliveryCluster(
            clock, config(WEBHOOK), {"chat": hook}, 1, "receivers: {one: {pace: 5/1m}}"
        ) as cluster:
            cluster.post(*storm(20))
            await clock.sleep(10)
        assert len(hook.calls) == 4

    run_virtual(main)


def test_a_notice_names_nothing_of_a_receiver_whose_key_is_off() -> None:
    async def main(clock: VirtualClock) -> None:
        chat, cluster = teams(clock, extra="receivers: {two: {storm_notices: false}}")
        async with cluster:
            cluster.post(*storm(50))
            cluster.post(*storm(10, 50, name="Bot", to="two"))
            await clock.sleep(5)
        (notice,) = notices(chat)
        assert "Bot" not in notice.text

    run_virtual(main)


def test_a_notice_names_nothing_that_was_muted_while_it_waited() -> None:
    async def main(clock: VirtualClock) -> None:
        chat, cluster = teams(clock, interval="1h")
        cluster.config += "inhibit_rules: [{source_matchers: [i=cause], target_matchers: [severity=info]}]"
        async with cluster:
            cluster.post(*storm(25, severity="critical"))
            await clock.sleep(1)
            cluster.post(*storm(50, 100), *storm(10, 200, "info", "Muted"))
            await clock.sleep(10)
            cluster.post({"i": "cause"})
            await clock.sleep(295)
        (notice,) = notices(chat)
        assert "Muted" not in notice.text
        assert named(*chat.arrived) == {*range(25), *range(100, 150)}

    run_virtual(main)


def test_behind_critical_alerts_a_notice_takes_no_permit_of_this_period_and_one_of_the_next() -> None:
    async def main(clock: VirtualClock) -> None:
        chat, cluster = teams(clock)
        async with cluster:
            cluster.post(*storm(100, severity="critical"))
            await clock.sleep(299)
            assert (len(singles(chat)), notices(chat)) == (25, [])
            await clock.sleep(5)
        assert (len(singles(chat)), len(notices(chat))) == (49, 1)
        assert named(*chat.arrived) == set(range(100))

    run_virtual(main)


def test_a_notice_leaves_the_last_permit_to_a_critical_alert() -> None:
    async def main(clock: VirtualClock) -> None:
        chat, cluster = teams(clock, extra="receivers: {one: {pace: 5/5m}}")
        async with cluster:
            cluster.post(*storm(20))
            await clock.sleep(10)
            cluster.post(*storm(1, 99, "critical"))
            await clock.sleep(1)
            assert 99 in named(*singles(chat))
            await clock.sleep(295)
        assert named(*chat.arrived) == {*range(20), 99}

    run_virtual(main)


def test_the_whole_reserve_is_left_to_critical_alerts_that_come_after_the_notice() -> None:
    async def main(clock: VirtualClock) -> None:
        chat, cluster = teams(clock)
        async with cluster:
            cluster.post(*storm(60))
            await clock.sleep(30)
            cluster.post(*storm(5, 100, "critical"))
            await clock.sleep(2)
        assert (len(notices(chat)), named(*singles(chat)[19:])) == (1, set(range(100, 105)))

    run_virtual(main)


def test_each_channel_of_a_destination_gets_the_notice_of_its_own_alerts() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = Chat(clock, Rate(20, 60))
        one, two = (TELEGRAM.replace("chat_id", f"message_thread_id: {topic}, chat_id") for topic in (11, 22))
        async with DeliveryCluster(clock, config(one, "1m", two), {"chat": chat}) as cluster:
            cluster.post(*storm(40))
            cluster.post(*storm(40, 500, to="two"))
            await clock.sleep(70)
        by_topic = {11: set(), 22: set()}
        for call in chat.calls:
            message = json.loads(call.body)
            by_topic[int(message["message_thread_id"])] |= set(
                map(int, re.findall(r"Down(\d+)", message["text"]))
            )
        assert by_topic == {11: set(range(40)), 22: set(range(500, 540))}

    run_virtual(main)


def test_the_notices_of_many_channels_leave_most_permits_to_the_messages() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = RocketchatService(lambda: clock.elapsed_s)
        keys = "api_url: 'http://chat', token: t, token_id: i, channel: '#{{ .CommonLabels.team }}'"
        async with DeliveryCluster(
            clock, config(f"rocketchat_configs: [{{{keys}}}]"), {"chat": chat}
        ) as cluster:
            for minute in range(15):
                for team in range(10):
                    cluster.post(*storm(2, 100 * minute + 2 * team, team=str(team)))
                await clock.sleep(60)
        assert len(singles(chat)) > 2 * len(notices(chat)) > 0

    run_virtual(main)


def test_a_storm_that_was_muted_after_its_notice_is_named_again_when_the_mute_ends() -> None:
    async def main(clock: VirtualClock) -> None:
        chat, cluster = teams(clock)
        cluster.config += "inhibit_rules: [{source_matchers: [i=cause], target_matchers: [severity=warning]}]"
        async with cluster:
            cluster.post(*storm(100))
            await clock.sleep(100)
            cluster.post({"i": "cause"})
            await clock.sleep(1000)
            cluster.post({"i": "cause"}, is_resolved=True)
            await clock.sleep(310)
        assert len(notices(chat)) == 2

    run_virtual(main)


def test_an_alert_that_is_over_waits_for_a_notice_that_has_space_for_its_name() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = Chat(clock, Rate(20, 60))
        alerts = storm(200, name="Very" * 15 + "Down")
        async with DeliveryCluster(clock, config(TELEGRAM, "10s"), {"chat": chat}) as cluster:
            cluster.post(*alerts)
            await clock.sleep(5)
            cluster.post(*alerts, is_resolved=True)
            await clock.sleep(400)
        assert named(*chat.arrived) == set(range(200))

    run_virtual(main)


def test_names_that_did_not_fit_go_first_in_the_next_period() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = Chat(clock, Rate(20, 60))
        async with DeliveryCluster(clock, config(TELEGRAM), {"chat": chat}) as cluster:
            cluster.post(*storm(100, name="Very" * 15 + "Down"))
            await clock.sleep(130)
        first, second = notices(chat)
        assert second.at_s - first.at_s >= 60
        assert len(named(first)) < 70
        assert named(*[one for one in chat.arrived if one.at_s <= second.at_s]) == set(range(100))

    run_virtual(main)


def test_the_names_that_do_not_fit_are_those_whose_own_messages_come_next() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = Chat(clock, Rate(20, 60))
        async with DeliveryCluster(clock, config(TELEGRAM), {"chat": chat}) as cluster:
            cluster.post(*storm(85, name="Very" * 15 + "Down"))
            await clock.sleep(65)
        assert named(notices(chat)[0], *singles(chat)) == set(range(85))

    run_virtual(main)


def test_slack_gets_a_notice_once_it_has_refused_a_message() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = SlackService(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(SLACK), {"chat": chat}) as cluster:
            cluster.post(*storm(100))
            await clock.sleep(130)
        (notice,) = notices(chat)
        assert notice.at_s < 5
        assert len(singles(chat)) == 100

    run_virtual(main)


def test_the_next_node_names_further_alerts_when_the_first_has_died() -> None:
    async def main(clock: VirtualClock) -> None:
        chat, cluster = teams(clock, 2, interval="15s")
        async with cluster:
            cluster.post(*storm(70))
            await clock.sleep(60)
            await cluster.nodes.pop(0).coordinator.stop()
            cluster.post(*storm(5, 70, "info"))
            await clock.sleep(290)
        assert [round(second.at_s - first.at_s, -1) for first, second in pairwise(notices(chat))] == [320]
        assert named(*chat.arrived) == set(range(75))
        assert chat.refused == []

    run_virtual(main)


def test_a_reload_causes_no_second_notice_and_frees_the_old_integration() -> None:
    async def main(clock: VirtualClock) -> None:
        chat, cluster = teams(clock)
        async with cluster:
            (node,) = cluster.nodes
            cluster.post(*storm(70))
            await clock.sleep(10)
            (sending,) = next(iter(node.context.outbox.sending.values()))
            old = weakref.ref(sending._integration)
            del sending
            cluster.config = config(TEAMS, "4m")
            await node.coordinator.apply(cluster.load())
            await clock.sleep(400)
            gc.collect()
            assert old() is None
        assert len(notices(chat)) == 1

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
def test_a_storm_that_is_over_ends_with_a_notice_and_the_messages_of_one_more_period(nodes: int) -> None:
    async def main(clock: VirtualClock) -> None:
        chat, cluster = teams(clock, nodes, interval="1m")
        async with cluster:
            cluster.post(*storm(200))
            await clock.sleep(50)
            cluster.post(*storm(200), is_resolved=True)
            await clock.sleep(1600)
            assert not any(node.context.outbox.sending or node.nflog.owing for node in cluster.nodes)
        second = notices(chat)[1]
        (replaced,) = map(int, re.findall(r"(\d+) of the resolved alerts get no messages", second.text))
        assert named(second) >= set(range(200)) - named(*singles(chat))
        assert 200 - 19 - 25 <= replaced < 200 - 19 - 20
        assert len(singles(chat)) == 2 * (200 - replaced)

    run_virtual(main)


class Picky(Chat):
    """Refuses every notice."""

    reply = as_text(400)

    def answer(self, call: Call) -> Reply:
        if NOTICE.search(call.body.decode()):
            raise Refusal("content", self.reply)
        return super().answer(call)


@pytest.mark.parametrize("status", [400, 429, 500])
def test_alerts_that_are_over_get_their_own_messages_if_the_notice_fails(status: int) -> None:
    async def main(clock: VirtualClock) -> None:
        chat = Picky(clock, Rate(20, 60))
        chat.reply = as_text(status)
        async with DeliveryCluster(clock, config(TELEGRAM, "10s"), {"chat": chat}) as cluster:
            cluster.post(*storm(45))
            await clock.sleep(5)
            cluster.post(*storm(45), is_resolved=True)
            await clock.sleep(600)
        assert named(*[one for one in chat.arrived if "Firing" in one.text]) == set(range(45))
        assert len(chat.refused) < 25

    run_virtual(main)
