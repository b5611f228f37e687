"""One receiver, node or integration that waits or fails does not spoil a destination or a group for the others."""

import pytest

from amfast.config.load import loads
from amfast.dispatch.group import Group
from amfast.model.pace import Destination
from amfast.notify.queue.destination_queue import DestinationQueue
from amfast.notify.queue.traffic import Traffic
from amfast.receivers.destinations import destination_of
from tests.support.services.base import Rate
from tests.support.services.teams import WorkflowService
from tests.support.services.wechat import WechatService
from tests.support.small_cluster import DeliveryCluster, Hook
from tests.support.templates import renderer
from tests.support.virtual import VirtualClock, run_virtual
from tests.unit.notify.destinations import (
    DINGTALK,
    DOWN,
    NO_NOTICES,
    NOTHING_ELSE,
    SLACK,
    TEAMS,
    TELEGRAM,
    WEBHOOK,
    Chat,
    StrictSlack,
    alerts,
    answering_late,
    config,
    giving_up,
    groups,
)

CHAT_AND_PAGER = config("webhook_configs: [{url: 'http://chat/hook'}, {url: 'http://pager/hook'}]").replace(
    "[i], group_wait: 0s", "[], group_wait: 30s"
)


def test_retries_whose_connections_are_dropped_after_seconds_do_not_spend_the_period() -> None:
    async def main(clock: VirtualClock) -> None:
        teams = WorkflowService(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(TEAMS), {"chat": teams}) as cluster:
            request = cluster.nodes[0].request
            cluster.nodes[0].request = giving_up(clock, after_s=3)
            cluster.post(*alerts(6, severity="critical"))
            await clock.sleep(75)
            cluster.nodes[0].request = request
            await clock.sleep(10)
            cluster.post(*alerts(1, 6, severity="critical"))
            await clock.sleep(30)
            assert sorted(groups(teams)) == list(range(7))

    run_virtual(main)


def test_a_first_node_whose_requests_hang_holds_back_no_other() -> None:
    async def main(clock: VirtualClock) -> None:
        teams = WorkflowService(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(TEAMS), {"chat": teams}, 3) as cluster:
            cluster.nodes[0].request = giving_up(clock, after_s=150)
            cluster.post(*alerts(12))
            await clock.sleep(5)
            cluster.post(*alerts(8, 12, severity="critical"))
            await clock.sleep(20)
            assert sorted(groups(teams)) == list(range(20))
            await clock.sleep(20)
            cluster.post(*alerts(1, 20, severity="critical"))
            await clock.sleep(20)
            assert sorted(groups(teams)) == list(range(21))

    run_virtual(main)


@pytest.mark.parametrize("latency_s", [20, 40])
def test_a_service_that_answers_all_nodes_very_late_bans_none(latency_s: int) -> None:
    async def main(clock: VirtualClock) -> None:
        robot = Chat(clock, Rate(20, 60))
        async with DeliveryCluster(clock, config(NOTHING_ELSE), {"chat": robot}, 3, DINGTALK) as cluster:
            for node in cluster.nodes:
                node.request = answering_late(clock, node.request, latency_s)
            cluster.post(*alerts(40, severity="critical"))
            await clock.sleep(900)
            assert (set(groups(robot)), robot.causes["rate"]) == (set(range(40)), 0)

    run_virtual(main)


def test_a_node_that_moves_up_while_it_waits_for_the_rate_goes_by_its_new_position() -> None:
    async def main(clock: VirtualClock) -> None:
        robot = Chat(clock, Rate(20, 60))
        async with DeliveryCluster(clock, config(NOTHING_ELSE), {"chat": robot}, 2, DINGTALK) as cluster:
            cluster.post(*alerts(45))
            await clock.sleep(20)
            await cluster.restart(0)
            cluster.nodes[0].position, cluster.nodes[1].position = 1, 0
            cluster.nodes[0].post(*alerts(45))
            await clock.sleep(300)
            assert (sorted(groups(robot)), robot.causes["rate"]) == (list(range(45)), 0)

    run_virtual(main)


def test_a_pace_of_a_few_messages_has_a_reserve_too() -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Hook()
        async with DeliveryCluster(
            clock, config(WEBHOOK), {"chat": hook}, 1, "receivers: {one: {pace: 4/1m}}"
        ) as cluster:
            cluster.post(*alerts(6))
            await clock.sleep(4)
            cluster.post(*alerts(1, 6, severity="critical"))
            await clock.sleep(1)
            assert groups(hook)[3:] == [6]

    run_virtual(main)


def destinations(integrations: str, pace: str) -> list[Destination]:
    """The destination of the last integration of two receivers that are alike."""
    extra = f"receivers: {{one: {{pace: {pace}}}, two: {{pace: {pace}}}}}"
    receivers = loads(config(integrations), "am.yml", extra=extra).receivers
    return [destination_of(receiver.integrations[-1], renderer(), receiver) for receiver in receivers]


def test_the_pace_of_one_receiver_holds_up_no_other_with_the_same_server() -> None:
    first, second = destinations(
        "email_configs: [{to: a@x.example, from: b@x.example, smarthost: 'mail:25'}]", "5/1m"
    )
    assert first.digest != second.digest


def test_receivers_share_a_pace_that_says_how_much_more_their_service_takes() -> None:
    first, second = destinations(TEAMS, "300/5m")
    assert (first.digest, first.pace.of_service) == (second.digest, ())


def test_a_pace_for_several_kinds_raises_the_rate_of_none() -> None:
    assert destinations(f"{TEAMS}, {WEBHOOK}", "300/5m")[0].pace.of_service == ((25, 300),)


@pytest.mark.parametrize(("pace", "at_once"), [("100/1h", 2), ("off", 0)])
def test_a_rate_leaves_the_number_of_requests_at_once_as_it_is(pace: str, at_once: int) -> None:
    assert destinations("pushover_configs: [{token: t, user_key: u}]", pace)[0].pace.at_once == at_once


@pytest.mark.parametrize("nodes", [1, 3])
def test_a_gentler_pace_of_one_receiver_neither_overruns_the_service_nor_holds_up_the_other(
    nodes: int,
) -> None:
    async def main(clock: VirtualClock) -> None:
        teams = WorkflowService(lambda: clock.elapsed_s)
        extra = "receivers: {one: {pace: 10/5m}}"
        async with DeliveryCluster(clock, config(TEAMS), {"chat": teams}, nodes, extra) as cluster:
            cluster.post(*alerts(12, severity="critical"))
            await clock.sleep(2)
            cluster.post(*alerts(20, 12, to="two"))
            await clock.sleep(2)
            cluster.post(*alerts(1, 32, to="two", severity="critical"))
            await clock.sleep(2)
            assert (len(teams.arrived), groups(teams)[-1]) == (21, 32)
            await clock.sleep(1000)
            assert (sorted(groups(teams)), teams.refused) == (list(range(33)), [])

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("others", [0, 1])
def test_an_alert_that_fires_again_after_a_retry_has_dropped_it_waits_only_group_wait(
    nodes: int, others: int
) -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Hook()
        text = config(WEBHOOK).replace("[i], group_wait: 0s", "[], group_wait: 30s")
        async with DeliveryCluster(clock, text, {"chat": hook}, nodes) as cluster:
            hook.outage = DOWN
            cluster.post(*alerts(1 + others))
            await clock.sleep(75)
            cluster.post(*alerts(1), is_resolved=True)
            await clock.sleep(15)
            hook.outage = None
            await clock.sleep(90)
            cluster.post(*alerts(1))
            await clock.sleep(31)
            statuses = {alert["labels"]["i"]: alert["status"] for alert in hook.arrived[-1].message["alerts"]}
            assert statuses["g0g"] == "firing"

    run_virtual(main)


def test_a_relapse_whose_flush_falls_on_a_regular_one_keeps_no_news_from_the_pager() -> None:
    async def main(clock: VirtualClock) -> None:
        chat, pager = Hook(), Hook()
        async with DeliveryCluster(clock, CHAT_AND_PAGER, {"chat": chat, "pager": pager}) as cluster:
            chat.outage = DOWN
            cluster.post(*alerts(2))
            await clock.sleep(75)
            cluster.post(*alerts(1), is_resolved=True)
            await clock.sleep(225)
            cluster.post(*alerts(1), *alerts(1, 2))
            await clock.sleep(31)
            assert "g2g" in pager.texts[-1]

    run_virtual(main)


def test_alerts_that_follow_each_other_beside_a_broken_chat_page_a_working_pager_once_an_interval() -> None:
    async def main(clock: VirtualClock) -> None:
        chat, pager = Hook(), Hook()
        async with DeliveryCluster(clock, CHAT_AND_PAGER, {"chat": chat, "pager": pager}) as cluster:
            chat.outage = DOWN
            for number in range(3):
                cluster.post(*alerts(1, number))
                await clock.sleep(60)
                cluster.post(*alerts(1, number), is_resolved=True)
                await clock.sleep(25)
            chat.outage = None
            cluster.post(*alerts(1, 3))
            await clock.sleep(31)
            assert ("g3g" in chat.texts[-1], len(pager.texts)) == (True, 1)
            await clock.sleep(50)
            assert pager.texts[1:] == ["firing g0g g1g g2g g3g"]

    run_virtual(main)


def test_a_blip_beside_a_broken_chat_does_not_put_off_the_regular_flush_of_a_working_pager() -> None:
    async def main(clock: VirtualClock) -> None:
        chat, pager = Hook(), Hook()
        async with DeliveryCluster(clock, CHAT_AND_PAGER, {"chat": chat, "pager": pager}) as cluster:
            chat.outage = DOWN
            for number, fires_s, rests_s in ((0, 60, 60), (1, 10, 190)):
                cluster.post(*alerts(1, number))
                await clock.sleep(fires_s)
                cluster.post(*alerts(1, number), is_resolved=True)
                await clock.sleep(rests_s)
            cluster.post(*alerts(1, 2))
            await clock.sleep(11)
            assert pager.texts[1:] == ["firing g0g g1g g2g"]

    run_virtual(main)


def test_a_relapse_after_a_late_message_to_a_chat_pages_nobody_out_of_turn() -> None:
    async def main(clock: VirtualClock) -> None:
        chat, pager = Hook(), Hook()
        async with DeliveryCluster(clock, CHAT_AND_PAGER, {"chat": chat, "pager": pager}) as cluster:
            chat.outage = DOWN
            cluster.post(*alerts(3))
            await clock.sleep(75)
            cluster.post(*alerts(2), is_resolved=True)
            await clock.sleep(15)
            chat.outage = None
            await clock.sleep(90)
            cluster.post(*alerts(1))
            await clock.sleep(31)
            assert ("g0g" in chat.texts[-1], len(chat.texts), len(pager.texts)) == (True, 1, 1)
            await clock.sleep(120)
            statuses = [alert["status"] for alert in pager.arrived[-1].message["alerts"]]
            assert (len(pager.texts), statuses) == (2, ["firing", "resolved", "firing"])

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("pace", ["off", "60/1h", "20/1m"])
def test_a_pace_of_one_receiver_gets_no_robot_banned_that_it_shares(pace: str, nodes: int) -> None:
    async def main(clock: VirtualClock) -> None:
        robot = Chat(clock, Rate(20, 60))
        same = "dingtalk_configs: [{url: 'http://chat/'}]"
        extra = f"receivers: {{one: {{{same}, pace: {pace}}}, two: {{{same}}}}}"
        async with DeliveryCluster(clock, config(NOTHING_ELSE), {"chat": robot}, nodes, extra) as cluster:
            cluster.post(*alerts(8 if pace == "off" else 30, severity="critical"))
            await clock.sleep(2)
            cluster.post(*alerts(30, 30, to="two"))
            await clock.sleep(400)
            assert (len(groups(robot)), robot.causes["rate"]) == (38 if pace == "off" else 60, 0)

    run_virtual(main)


def test_the_messages_of_other_receivers_do_not_count_against_a_pace() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = Chat(clock, Rate(20, 60))
        async with DeliveryCluster(
            clock, config(TELEGRAM), {"chat": chat}, 1, "receivers: {one: {pace: 5/1h}}"
        ) as cluster:
            cluster.post(*alerts(10, to="two"))
            await clock.sleep(5)
            cluster.post(*alerts(1, 10))
            await clock.sleep(1)
            assert groups(chat)[-1] == 10

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
def test_critical_alerts_keep_their_place_when_an_outage_ends(nodes: int, monkeypatch) -> None:
    async def main(clock: VirtualClock) -> None:
        renew = Group.renew

        async def renew_in_turn(group, flush, before):
            """On a real clock, the groups that were woken together look at their alerts one after the other."""
            await clock.sleep(int(group.labels["i"].strip("g")) / 1000)
            return await renew(group, flush, before)

        monkeypatch.setattr(Group, "renew", renew_in_turn)
        teams = WorkflowService(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(TEAMS), {"chat": teams}, nodes) as cluster:
            teams.outage = DOWN
            cluster.post(*alerts(100))
            await clock.sleep(3)
            cluster.post(*alerts(10, 100, severity="critical"))
            await clock.sleep(9)
            teams.outage = None
            await clock.sleep(60)
            assert set(groups(teams)) >= set(range(100, 110))

    run_virtual(main)


@pytest.mark.parametrize("then", ["a reload", "another instance"])
def test_a_failure_that_follows_one_that_a_retry_has_dropped_waits_only_group_wait(then: str) -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Hook()
        text = config(WEBHOOK).replace("[i], group_wait: 0s", "[], group_wait: 1s")
        async with DeliveryCluster(clock, text, {"chat": hook}) as cluster:
            hook.outage = DOWN
            cluster.post(*alerts(1))
            await clock.sleep(5)
            cluster.post(*alerts(1), is_resolved=True)
            await clock.sleep(20)
            hook.outage = None
            if then == "a reload":
                await cluster.nodes[0].coordinator.reload()
            await clock.sleep(10)
            cluster.post(*alerts(1, then != "a reload"))
            await clock.sleep(2)
            assert hook.texts[-1].startswith("firing")

    run_virtual(main)


def test_a_recovery_that_waits_in_line_pages_no_fallback_for_what_has_arrived() -> None:
    async def main(clock: VirtualClock) -> None:
        chat, sms = Hook(), Hook()
        text = config(WEBHOOK, "1m", "webhook_configs: [{url: 'http://sms/'}]").replace("[i]", "[g]")
        extra = "receivers: {one: {pace: 25/5m, fallback: two, fallback_after: 1m}}"
        async with DeliveryCluster(clock, text, {"chat": chat, "sms": sms}, 1, extra) as cluster:
            ending = [{"g": str(number), "i": "ends"} for number in range(17)]
            cluster.post(*ending, *[{**labels, "i": "stays"} for labels in ending])
            await clock.sleep(10)
            cluster.post(*ending, is_resolved=True)
            await clock.sleep(400)
            assert (len(chat.arrived), sms.texts) == (34, [])

    run_virtual(main)


def test_a_resolution_that_waits_for_the_chat_is_not_in_the_pagers_later_messages() -> None:
    async def main(clock: VirtualClock) -> None:
        pager, chat = Hook(), Hook()
        both = "webhook_configs: [{url: 'http://pager/'}, {url: 'http://chat/'}]"
        text = config(both, "1m").replace("[i]", "[]")
        async with DeliveryCluster(clock, text, {"pager": pager, "chat": chat}) as cluster:
            cluster.post({"i": "old"})
            await clock.sleep(10)
            chat.outage = DOWN
            cluster.post({"i": "old"}, is_resolved=True)
            await clock.sleep(120)
            cluster.post({"i": "new"})
            await clock.sleep(5)
            chat.outage = None
            await clock.sleep(120)
            cluster.post({"i": "old"}, is_resolved=True)
            await clock.sleep(300)
            assert pager.texts == ["firing old", "resolved old", "firing new"]
            assert chat.texts == ["firing old", "firing new old"]

    run_virtual(main)


def test_three_nodes_keep_up_with_one_where_answers_take_longer_than_the_peer_wait() -> None:
    async def main(clock: VirtualClock) -> None:
        robot = Chat(clock, Rate(20, 60))
        async with DeliveryCluster(clock, config(NOTHING_ELSE), {"chat": robot}, 3, DINGTALK) as cluster:
            for node in cluster.nodes:
                node.request = answering_late(clock, node.request, 18)
            cluster.post(*alerts(48))
            await clock.sleep(300)
            assert (set(groups(robot)), robot.causes["rate"]) == (set(range(48)), 0)

    run_virtual(main)


def test_an_alert_that_ended_in_line_gets_the_text_of_a_firing_one() -> None:
    async def main(clock: VirtualClock) -> None:
        slack = StrictSlack(lambda: clock.elapsed_s)
        own = SLACK.replace("}]", ", title: '{{ .CommonLabels.i }} is firing'}]")
        async with DeliveryCluster(clock, config(own), {"chat": slack}) as cluster:
            cluster.post(*alerts(2))
            await clock.sleep(0.5)
            cluster.post(*alerts(2), is_resolved=True)
            await clock.sleep(10)
            assert [arrived.text.partition(" ")[0] for arrived in slack.arrived] == ["g0g", "g1g"]

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("edit", [(": one", ": first"), ("group_by: [i]", "group_by: [i, j]")])
def test_after_groups_get_new_keys_those_that_nobody_has_heard_of_go_before_the_copies(edit, nodes) -> None:
    async def main(clock: VirtualClock) -> None:
        teams = WorkflowService(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(TEAMS), {"chat": teams}, nodes) as cluster:
            cluster.post(*alerts(30, j="j"))
            await clock.sleep(60)
            cluster.config = config(TEAMS).replace(*edit)
            for node in cluster.nodes:
                await node.coordinator.reload()
            await clock.sleep(250)
            assert set(groups(teams)) == set(range(30))

    run_virtual(main)


@pytest.mark.parametrize("is_same_service", [True, False])
def test_an_alert_that_ended_in_line_goes_to_a_renamed_receiver_or_is_named_in_the_log(
    is_same_service: bool, caplog: pytest.LogCaptureFixture
) -> None:
    async def main(clock: VirtualClock) -> None:
        teams = WorkflowService(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(TEAMS, other=WEBHOOK), {"chat": teams}) as cluster:
            cluster.post(*alerts(22))
            await clock.sleep(1)
            cluster.post(*alerts(22), is_resolved=True)
            renamed = TEAMS if is_same_service else WEBHOOK.replace("chat", "other")
            cluster.nodes[0].services["other"] = Hook()
            cluster.config = config(renamed, other=WEBHOOK).replace(": one", ": first")
            await cluster.nodes[0].coordinator.reload()
            await clock.sleep(1000)
            assert len(set(groups(teams))) == (22 if is_same_service else 20)

    run_virtual(main)
    warned = [vars(one)["attrs"] for one in caplog.records if "no longer has" in one.msg]
    assert warned == (
        [] if is_same_service else [{"receiver": "one", "integration": "msteamsv2[0]", "alerts": 2}]
    )


def test_an_alert_that_ended_in_line_is_still_sent_after_a_reload_that_renames_its_group() -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Hook()
        quiet = config(WEBHOOK.replace("}]", ", send_resolved: false}]"))
        async with DeliveryCluster(
            clock, quiet, {"chat": hook}, 1, "receivers: {two: {pace: 1/10s}}"
        ) as cluster:
            cluster.post(*alerts(3, to="two"))
            await clock.sleep(1)
            cluster.post(*alerts(3, to="two"), is_resolved=True)
            cluster.config = quiet.replace("to=two", "'to=~two|three'")
            await cluster.nodes[0].coordinator.reload()
            await clock.sleep(60)
            assert sorted(hook.texts) == ["firing g0g", "firing g1g", "firing g2g"]

    run_virtual(main)


@pytest.mark.parametrize("size", [1, 3])
@pytest.mark.parametrize("outage_s", [50, 1200])
def test_timeouts_under_an_hourly_pace_put_off_the_retry_by_a_minute_at_most(
    size: int, outage_s: int
) -> None:
    async def main(clock: VirtualClock) -> None:
        hook, extra = Hook(), "receivers: {one: {pace: 10/1h}}"
        async with DeliveryCluster(clock, config(WEBHOOK), {"chat": hook}, size, extra) as cluster:
            requests = [node.request for node in cluster.nodes]
            for node in cluster.nodes:
                node.request = giving_up(clock, after_s=10)
            cluster.post(*alerts(1, severity="critical"))
            await clock.sleep(outage_s)
            for node, request in zip(cluster.nodes, requests, strict=True):
                node.request = request
            await clock.sleep(61)
            assert groups(hook) == [0]

    run_virtual(main)


@pytest.mark.parametrize("size", [1, 3])
def test_a_burst_that_hangs_does_not_spend_an_hourly_pace(size: int) -> None:
    async def main(clock: VirtualClock) -> None:
        service, extra = Hook(), "receivers: {one: {pace: 10/1h}}"
        async with DeliveryCluster(clock, config(WEBHOOK), {"chat": service}, size, extra) as cluster:
            requests = [node.request for node in cluster.nodes]
            for node in cluster.nodes:
                node.request = giving_up(clock, after_s=15)
            cluster.post(*alerts(30, severity="critical"))
            await clock.sleep(14)
            for node, request in zip(cluster.nodes, requests, strict=True):
                node.request = request
            await clock.sleep(30)
            assert len(groups(service)) >= 9

    run_virtual(main)


@pytest.mark.parametrize("size", [1, 3])
def test_alerts_that_ended_in_line_never_delay_a_new_one(size: int) -> None:
    async def main(clock: VirtualClock) -> None:
        teams = WorkflowService(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(TEAMS), {"chat": teams}, size, NO_NOTICES) as cluster:
            cluster.post(*alerts(150))
            await clock.sleep(120)
            cluster.post(*alerts(150), is_resolved=True)
            await clock.sleep(550)
            for number in range(150, 154):
                cluster.post(*alerts(1, number))
                await clock.sleep(2)
                assert groups(teams)[-1] == number
                await clock.sleep(400)
            await clock.sleep(3000)
            assert (set(groups(teams)), teams.refused) == (set(range(154)), [])

    run_virtual(main)


def test_a_relapse_that_only_a_retry_has_seen_keeps_the_phase_of_the_other_integration() -> None:
    async def main(clock: VirtualClock) -> None:
        chat, pager = Hook(), Hook()
        both = "webhook_configs: [{url: 'http://chat/'}, {url: 'http://pager/'}]"
        async with DeliveryCluster(
            clock, config(both).replace("[i]", "[]"), {"chat": chat, "pager": pager}
        ) as cluster:
            chat.outage = DOWN
            cluster.post(*alerts(1))
            await clock.sleep(10)
            cluster.post(*alerts(1), is_resolved=True)
            await clock.sleep(190)
            cluster.post(*alerts(1))
            await clock.sleep(50)
            cluster.post(*alerts(1, 1))
            await clock.sleep(51)
            assert pager.texts == ["firing g0g", "firing g0g g1g"]

    run_virtual(main)


def test_a_repeat_does_not_go_last_because_another_alert_of_its_group_ended_in_line() -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Hook()
        text = config(WEBHOOK, "30s").replace("group_wait", "repeat_interval: 2m, group_wait")
        async with DeliveryCluster(
            clock, text, {"chat": hook}, 1, "receivers: {one: {pace: 10/1m}}"
        ) as cluster:
            cluster.post(*alerts(1, severity="critical"))
            await clock.sleep(1)
            cluster.post(*alerts(100, 1), *alerts(1, short="yes"))
            await clock.sleep(40)
            cluster.post(*alerts(100, 1), *alerts(1, short="yes"), is_resolved=True)
            await clock.sleep(160)
            assert groups(hook).count(0) == 3, "the page, the repeat, and the resolution of the short alert"

    run_virtual(main)


def test_a_pace_keeps_the_limit_that_a_server_announces() -> None:
    rocket = "rocketchat_configs: [{api_url: 'http://chat/', token: t, token_id: i}]"

    async def main(clock: VirtualClock) -> None:
        queue = DestinationQueue(Traffic(clock, lambda: 0.0))
        queue.announced = Rate(10, 60)
        assert queue.rates(destinations(rocket, "60/1h")[0].pace) == ((60, 3600), Rate(10, 60))

    run_virtual(main)


@pytest.mark.parametrize("channel", ["#ops", "#{{ .CommonLabels.team }}"])
@pytest.mark.parametrize("outlasts_outage", [True, False])
def test_an_outage_that_is_over_makes_no_node_drop_what_ends_in_line(
    channel: str, outlasts_outage: bool, caplog
) -> None:
    async def main(clock: VirtualClock) -> None:
        slack = StrictSlack(lambda: clock.elapsed_s)
        text = config(f"slack_configs: [{{api_url: 'http://chat/hook', channel: '{channel}'}}]", "15s")
        async with DeliveryCluster(clock, text, {"chat": slack}, 3, NO_NOTICES) as cluster:
            slack.outage = DOWN
            cluster.post(*alerts(1, 40, team="ops"))
            await clock.sleep(40)
            cluster.post(*alerts(1, 40, team="ops"), is_resolved=not outlasts_outage)
            await clock.sleep(0 if outlasts_outage else 120)
            slack.outage = None
            await clock.sleep(120)
            caplog.clear()
            cluster.post(*alerts(40, team="ops"))
            await clock.sleep(6)
            cluster.post(*alerts(40, team="ops"), is_resolved=True)
            await clock.sleep(180)
            assert set(groups(slack)) >= set(range(40))
            assert "never arrived" not in caplog.text

    run_virtual(main)


def test_a_first_message_does_not_read_as_a_recovery_because_one_of_its_alerts_ended_in_line() -> None:
    async def main(clock: VirtualClock) -> None:
        slack = StrictSlack(lambda: clock.elapsed_s)
        own = SLACK.replace("}]", ", title: '{{ .CommonLabels.i }} is firing'}]")
        async with DeliveryCluster(clock, config(own), {"chat": slack}) as cluster:
            cluster.post(*alerts(2), *alerts(1, 1, host="other"))
            await clock.sleep(0.5)
            cluster.post(*alerts(1, 1), is_resolved=True)
            await clock.sleep(10)
            assert slack.arrived[1].text.startswith("g1g is firing")

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("recipients", ["to_user: 'ann|bob'", "to_user: bob, to_party: '7'"])
def test_a_reload_that_changes_the_recipients_of_wechat_does_not_begin_its_rate_anew(
    recipients, nodes
) -> None:
    async def main(clock: VirtualClock) -> None:
        wechat = WechatService(lambda: clock.elapsed_s)
        through = "wechat_configs: [{api_url: 'http://chat/', api_secret: s, corp_id: c, agent_id: '1', WHO}]"
        async with DeliveryCluster(
            clock, config(through.replace("WHO", "to_user: bob")), {"chat": wechat}, nodes
        ) as cluster:
            cluster.post(*alerts(60))
            await clock.sleep(10)
            cluster.config = config(through.replace("WHO", recipients))
            for node in cluster.nodes:
                await node.coordinator.reload()
            await clock.sleep(200)
            assert (len(set(groups(wechat))), wechat.refused) == (60, [])

    run_virtual(main)


def test_the_accounts_at_one_mail_server_are_throttled_apart() -> None:
    """Exchange counts its MessageRateLimit for each user."""
    mail = (
        "email_configs: [{to: a@x.example, from: b@x.example, smarthost: 'relay:587', auth_username: USER}]"
    )
    receivers = loads(
        config(mail.replace("USER", "web"), other=mail.replace("USER", "db")), "am.yml"
    ).receivers
    web, db = (destination_of(receiver.integrations[0], renderer()) for receiver in receivers)
    assert web != db


def test_a_pace_holds_for_a_gateway_that_takes_the_text_in_its_url() -> None:
    async def main(clock: VirtualClock) -> None:
        sms, in_url = Hook(), "webhook_configs: [{url: 'http://chat/send?text={{ .GroupLabels.i }}'}]"
        async with DeliveryCluster(
            clock, config(in_url), {"chat": sms}, extra="receivers: {one: {pace: 5/1m}}"
        ) as cluster:
            cluster.post(*alerts(20))
            await clock.sleep(50)
            assert len(sms.arrived) == 4

    run_virtual(main)


def test_a_pace_counts_apart_for_the_urls_that_a_template_picks() -> None:
    async def main(clock: VirtualClock) -> None:
        hook, by_team = Hook(), "webhook_configs: [{url: 'http://chat/{{ .CommonLabels.team }}'}]"
        async with DeliveryCluster(
            clock, config(by_team), {"chat": hook}, extra="receivers: {one: {pace: 5/1m}}"
        ) as cluster:
            cluster.post(*alerts(20, team="web"), *alerts(20, 20, team="db"))
            await clock.sleep(50)
            assert len(hook.arrived) == 2 * 4

    run_virtual(main)
