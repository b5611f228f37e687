"""What waits for a destination goes out in the right order, is true when it is sent, and holds up nothing else."""

import logging
import random

import pytest

from amfast._ext.codec.pb import EntryFields
from amfast.events import Delivered
from amfast.model.notification import NotifyError
from amfast.model.pace import Destination
from amfast.notify.log.log_keys import RATE
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.receiver_data import with_texts
from amfast.notify.queue import rate_log
from tests.support.nodes import Nodes
from tests.support.services.base import Rate, as_text
from tests.support.services.on_call import PagerdutyService
from tests.support.services.teams import WorkflowService
from tests.support.small_cluster import DeliveryCluster, Hook
from tests.support.states import marshalled
from tests.support.virtual import VirtualClock, run_virtual
from tests.unit.notify.destinations import (
    DINGTALK,
    DOWN,
    NOTHING_ELSE,
    SLACK,
    SLACK_RESOLVED,
    TEAMS,
    TELEGRAM,
    WEBHOOK,
    Chat,
    Closed,
    StrictSlack,
    alerts,
    answering_late,
    config,
    giving_up,
    groups,
    never_arrived,
)

ONE_IN_TEN_SECONDS = "receivers: {one: {pace: 1/10s}}"


def test_a_service_that_only_refuses_gets_everything_at_once_for_as_long_as_it_does_not() -> None:
    async def main(clock: VirtualClock) -> None:
        slack = StrictSlack()
        async with DeliveryCluster(clock, config(SLACK), {"chat": slack}) as cluster:
            cluster.post(*alerts(200))
            await clock.sleep(0.2)
            assert len(slack.arrived) == 200

    run_virtual(main)


def test_the_rate_that_a_refusal_has_brought_is_kept_only_until_nothing_waits() -> None:
    async def main(clock: VirtualClock) -> None:
        slack = StrictSlack(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(SLACK), {"chat": slack}) as cluster:
            cluster.post(*alerts(10))
            await clock.sleep(30)
            slack.rates = ()
            cluster.post(*alerts(10, 10))
            await clock.sleep(0.2)
            assert (len(slack.refused), len(slack.arrived)) == (9, 20)

    run_virtual(main)


@pytest.mark.parametrize("team", [".CommonLabels.team", "(index .Alerts 0).Labels.team"])
def test_a_storm_in_one_channel_holds_up_no_other_channel_of_the_same_template(team: str) -> None:
    async def main(clock: VirtualClock) -> None:
        slack, templated = StrictSlack(), SLACK.replace("}]", f", channel: '#{{{{ {team} }}}}'}}]")
        async with DeliveryCluster(clock, config(templated), {"chat": slack}) as cluster:
            slack.outage = as_text(429, "", {"Retry-After": "60"})
            cluster.post(*alerts(40, team="web"))
            await clock.sleep(1)
            slack.outage = None
            cluster.post(*alerts(1, 40, team="db"))
            await clock.sleep(0.2)
            assert groups(slack) == [40]

    run_virtual(main)


def test_a_storm_in_one_channel_holds_up_no_other_channel_of_the_same_url() -> None:
    async def main(clock: VirtualClock) -> None:
        slack = StrictSlack()
        web, db = (SLACK.replace("}]", f", channel: '#{name}'}}]") for name in ("web", "db"))
        async with DeliveryCluster(clock, config(web, other=db), {"chat": slack}) as cluster:
            slack.outage = as_text(429, "", {"Retry-After": "60"})
            cluster.post(*alerts(40))
            await clock.sleep(1)
            slack.outage = None
            cluster.post(*alerts(1, 40, to="two"))
            await clock.sleep(0.2)
            assert groups(slack) == [40]

    run_virtual(main)


@pytest.mark.parametrize("integration", [TELEGRAM, TEAMS, "dingtalk"])
def test_a_message_says_if_its_alert_has_ended_while_it_waited(integration: str) -> None:
    async def main(clock: VirtualClock) -> None:
        chat, text, extra = Chat(clock), config(integration), ONE_IN_TEN_SECONDS
        if integration == "dingtalk":
            text, extra = config(NOTHING_ELSE), DINGTALK.replace("{one: {", "{one: {pace: 1/10s, ")
        async with DeliveryCluster(clock, text, {"chat": chat}, extra=extra) as cluster:
            cluster.post(*alerts(2))
            await clock.sleep(5)
            cluster.post(*alerts(2), is_resolved=True)
            await clock.sleep(600)
            line = "notified late, and may be over: 1"
            assert sorted(line in message.text for message in chat.arrived) == [False, False, False, True]

    run_virtual(main)


def test_the_order_is_newly_firing_then_resolved_then_repeated_and_within_each_by_severity() -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Hook(lambda: clock.elapsed_s)
        text = config(WEBHOOK, "100s").replace("group_wait", "repeat_interval: 90s, group_wait")
        repeated = [{"i": "repeats", "severity": "critical"}]
        resolving = [{"i": "minor", "severity": "info"}, {"i": "major", "severity": "critical"}]
        new = [{"i": name, "severity": name} for name in ("info", "warning", "unheard-of", "critical")]
        async with DeliveryCluster(clock, text, {"chat": hook}) as cluster:
            cluster.post(*repeated, *resolving)
            await clock.sleep(99)
            cluster.post(*resolving, is_resolved=True)
            hook.outage = as_text(429, "", {"Retry-After": "5"})
            await clock.sleep(1)
            cluster.post(*new)
            await clock.sleep(1)
            hook.outage = None
            await clock.sleep(10)
            assert set(hook.texts[4:6]) == {"firing warning", "firing unheard-of"}
            assert [hook.texts[3], *hook.texts[6:]] == [
                "firing critical",
                "firing info",
                "resolved major",
                "resolved minor",
                "firing repeats",
            ]

    run_virtual(main)


@pytest.mark.parametrize("severity", ["warning", "critical"])
def test_a_resolution_does_not_starve_behind_new_alerts_that_come_faster_than_the_rate(severity: str) -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Hook(lambda: clock.elapsed_s)
        extra = "receivers: {one: {pace: 10/1m}}"
        async with DeliveryCluster(clock, config(WEBHOOK, "1m"), {"chat": hook}, extra=extra) as cluster:
            cluster.post({"i": "old"})
            await clock.sleep(1)
            cluster.post({"i": "old"}, is_resolved=True)
            for number in range(200):
                cluster.post(*alerts(1, number, severity=severity))
                await clock.sleep(4)
            assert "resolved old" in hook.texts

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize(("integration", "messages"), [(SLACK, 1), (SLACK_RESOLVED, 2)])
def test_what_fires_and_ends_within_a_short_outage_is_sent_afterwards(nodes, integration, messages) -> None:
    async def main(clock: VirtualClock) -> None:
        slack = StrictSlack(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(integration, "5m"), {"chat": slack}, nodes) as cluster:
            slack.outage = DOWN
            cluster.post(*alerts(5, severity="critical"))
            await clock.sleep(5)
            cluster.post(*alerts(5, severity="critical"), is_resolved=True)
            await clock.sleep(55)
            slack.outage = None
            await clock.sleep(700)
            assert (sorted(groups(slack)), never_arrived(cluster)) == (sorted([*range(5)] * messages), [])
            for node in cluster.nodes:
                assert node.metric("alertmanager_dispatcher_aggregation_groups") == 0

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize(("interval", "outage_s"), [("10s", 60), ("5m", 400)])
@pytest.mark.parametrize("integration", [SLACK, SLACK_RESOLVED], ids=["without", "send_resolved"])
def test_what_fires_and_ends_within_a_long_outage_is_not_sent_and_the_history_says_so(
    nodes: int, interval: str, integration: str, outage_s: int, caplog
) -> None:
    async def main(clock: VirtualClock) -> None:
        slack = StrictSlack(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(integration, interval), {"chat": slack}, nodes) as cluster:
            slack.outage = DOWN
            cluster.post(*alerts(20, severity="critical"), *alerts(1, 20))
            await clock.sleep(5)
            cluster.post(*alerts(20, severity="critical"), is_resolved=True)
            await clock.sleep(outage_s - 5)
            slack.outage = None
            await clock.sleep(700)
            assert groups(slack) == [20]
            assert never_arrived(cluster) == sorted(f"g{number}g" for number in range(20))
            assert sum(node.metric("amfast_notifications_lost_total") for node in cluster.nodes) == 20
            for node in cluster.nodes:
                assert node.metric("alertmanager_dispatcher_aggregation_groups") == 1

    run_virtual(main)
    assert (
        sum("never arrived" in record.msg for record in caplog.records if record.levelno == logging.ERROR)
        == 20
    )


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("interval", ["10s", "5m"])
def test_what_never_arrived_reaches_the_fallback_at_its_usual_time(nodes: int, interval: str) -> None:
    async def main(clock: VirtualClock) -> None:
        pager, sms = Hook(lambda: clock.elapsed_s), Hook(lambda: clock.elapsed_s)
        text = config(WEBHOOK, interval, "webhook_configs: [{url: 'http://sms/', send_resolved: false}]")
        extra = "receivers: {one: {fallback: two, fallback_after: 2m}}"
        async with DeliveryCluster(clock, text, {"chat": pager, "sms": sms}, nodes, extra) as cluster:
            pager.outage = DOWN
            cluster.post({"i": "a"})
            await clock.sleep(40)
            cluster.post({"i": "a"}, is_resolved=True)
            await clock.sleep(700)
            assert [(arrival.text, round(arrival.at_s)) for arrival in sms.arrived] == [("firing a", 120)]
            for node in cluster.nodes:
                assert node.metric("alertmanager_dispatcher_aggregation_groups") == 0

    run_virtual(main)


def test_what_ends_in_the_backlog_after_an_outage_has_waited_for_its_turn() -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Hook(lambda: clock.elapsed_s)
        async with DeliveryCluster(
            clock, config(WEBHOOK), {"chat": hook}, extra=ONE_IN_TEN_SECONDS
        ) as cluster:
            hook.outage = DOWN
            cluster.post(*alerts(10))
            await clock.sleep(20)
            hook.outage = None
            await clock.sleep(40)
            cluster.post(*alerts(10), is_resolved=True)
            await clock.sleep(500)
            assert {f"resolved g{number}g" for number in range(10)} <= set(hook.texts)
            assert never_arrived(cluster) == []

    run_virtual(main)


def test_the_history_shows_an_alert_that_was_announced_after_its_end() -> None:
    async def main(clock: VirtualClock) -> None:
        slack = StrictSlack()
        async with DeliveryCluster(
            clock, config(SLACK), {"chat": slack}, extra=ONE_IN_TEN_SECONDS
        ) as cluster:
            cluster.post(*alerts(2))
            await clock.sleep(1)
            cluster.post(*alerts(2), is_resolved=True)
            await clock.sleep(700)
            delivered = [event for event in cluster.history if isinstance(event, Delivered)]
            assert [(len(event.firing), len(event.resolved)) for event in delivered] == [(1, 0), (1, 0)]
            assert "have ended meanwhile" in delivered[1].reason

    run_virtual(main)


def test_an_alert_that_is_muted_between_two_retries_is_left_out_and_one_that_ends_is_not() -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Hook(lambda: clock.elapsed_s)
        text = config(WEBHOOK).replace("[i]", "[]")
        text += "inhibit_rules: [{source_matchers: [i=source], target_matchers: [i=muted]}]"
        async with DeliveryCluster(clock, text, {"chat": hook}) as cluster:
            hook.outage = DOWN
            cluster.post({"i": "ends"}, {"i": "muted"}, {"i": "stays"})
            await clock.sleep(10)
            cluster.post({"i": "ends"}, is_resolved=True)
            cluster.post({"i": "source", "to": "two"})
            await clock.sleep(1)  # An attempt that is under way still fails.
            hook.outage = None
            await clock.sleep(30)
            (sent,) = (one.message["alerts"] for one in hook.arrived if one.message["receiver"] == "one")
            assert {alert["labels"]["i"]: alert["status"] for alert in sent} == {
                "ends": "firing",
                "stays": "firing",
            }

    run_virtual(main)


def test_a_new_error_waits_for_one_period_at_most_behind_older_warnings() -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Hook(lambda: clock.elapsed_s)
        extra = "receivers: {one: {pace: 25/5m}}"
        async with DeliveryCluster(clock, config(WEBHOOK, "1m"), {"chat": hook}, 1, extra) as cluster:
            cluster.post(*alerts(80))
            await clock.sleep(70)
            cluster.post(*alerts(1, 80, severity="high"))
            await clock.sleep(235)
            assert 80 in groups(hook)

    run_virtual(main)


def test_a_cut_message_keeps_the_new_recovery_and_not_those_that_prometheus_sends_again() -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Hook(lambda: clock.elapsed_s)
        text = config("webhook_configs: [{url: 'http://chat/', max_alerts: 2}]", "1m").replace("[i]", "[]")
        async with DeliveryCluster(clock, text, {"chat": hook}) as cluster:
            cluster.post(*alerts(6))
            await clock.sleep(10)
            cluster.post(*alerts(4), is_resolved=True)
            await clock.sleep(60)
            cluster.post(*alerts(1, 6))
            await clock.sleep(60)
            cluster.post(*alerts(4), is_resolved=True)
            cluster.post(*alerts(1, 5), is_resolved=True)
            await clock.sleep(60)
            listed = hook.arrived[-1].message["alerts"]
            assert [alert["labels"]["i"] for alert in listed if alert["status"] == "resolved"] == ["g5g"]

    run_virtual(main)


def test_a_new_warning_waits_for_one_period_at_most_behind_the_resolutions_of_a_storm() -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Hook(lambda: clock.elapsed_s)
        extra = "receivers: {one: {pace: 25/5m}}"
        async with DeliveryCluster(clock, config(WEBHOOK, "1m"), {"chat": hook}, 1, extra) as cluster:
            cluster.post(*alerts(80))
            await clock.sleep(1300)
            cluster.post(*alerts(80), is_resolved=True)
            await clock.sleep(400)
            cluster.post(*alerts(1, 80))
            await clock.sleep(301)
            assert 80 in groups(hook)
            await clock.sleep(900)
            assert len(hook.arrived) == 161

    run_virtual(main)


@pytest.mark.parametrize("chat", ["waits", "hangs", "is down"])
@pytest.mark.parametrize("again", ["a", "b"])
def test_an_alert_that_fires_again_reaches_the_pager_after_group_wait_whatever_the_chat_does(
    chat: str, again: str
) -> None:
    async def main(clock: VirtualClock) -> None:
        pager, other = Hook(lambda: clock.elapsed_s), Hook()
        text = config("webhook_configs: [{url: 'http://pager/'}, {url: 'http://chat/'}]").replace("[i]", "[]")
        async with DeliveryCluster(clock, text, {"pager": pager, "chat": other}) as cluster:
            cluster.post({"i": "a"})
            await clock.sleep(1)
            other.outage = {"waits": as_text(429, "", {"Retry-After": "500"}), "is down": DOWN}.get(chat)
            cluster.latency_s[other] = 100 if chat == "hangs" else 0.1
            cluster.post({"i": "a"}, is_resolved=True)
            await clock.sleep(310)
            cluster.post({"i": again})
            await clock.sleep(0.2)
            assert [text.split()[0] for text in pager.texts] == ["firing", "resolved", "firing"]

    run_virtual(main)


def test_a_slow_answer_delays_no_later_flush_and_resolved_alerts_still_leave_the_group() -> None:
    async def main(clock: VirtualClock) -> None:
        pager, slow = Hook(lambda: clock.elapsed_s), Hook()
        text = config("webhook_configs: [{url: 'http://pager/'}, {url: 'http://chat/'}]", "2s").replace(
            "[i]", "[]"
        )
        async with DeliveryCluster(clock, text, {"pager": pager, "chat": slow}) as cluster:
            cluster.latency_s[slow] = 7
            cluster.post({"i": "stays"})
            await clock.sleep(1)
            for number in range(100):
                cluster.post(*alerts(1, number))
                await clock.sleep(2)
                assert f"g{number}g" in pager.texts[-1]
                cluster.post(*alerts(1, number), is_resolved=True)
            assert len(pager.arrived[-1].message["alerts"]) < 20

    run_virtual(main)


@pytest.mark.parametrize("latency_s", [0.2, 2, 9])
@pytest.mark.parametrize("trouble", ["none", "the first node ends", "the first node restarts", "an outage"])
@pytest.mark.parametrize("seed", range(2))
def test_a_cluster_keeps_a_rate_as_one_node_would(latency_s: float, trouble: str, seed: int) -> None:
    async def main(clock: VirtualClock) -> None:
        rng, robot = random.Random(seed), Chat(clock, Rate(20, 60))
        storm = [
            {"i": f"g{number}g", "severity": rng.choice(("critical", "warning"))} for number in range(50)
        ]
        async with DeliveryCluster(clock, config(NOTHING_ELSE), {"chat": robot}, 3, DINGTALK) as cluster:
            for node in cluster.nodes:
                node.request = answering_late(clock, node.request, latency_s)
            robot.outage = DOWN if trouble == "an outage" else None
            cluster.post(*storm)
            await clock.sleep(50 if trouble == "an outage" else 0.5)
            robot.outage = None
            if trouble == "the first node ends":
                await cluster.nodes[0].coordinator.halt()
            elif trouble == "the first node restarts":
                await cluster.restart(0)
                cluster.nodes[0].post(*storm)
            await clock.sleep(600)
            assert (set(groups(robot)), robot.causes["rate"]) == (set(range(50)), 0)
            assert trouble != "none" or len(groups(robot)) == 50

    run_virtual(main)


def test_a_restart_remembers_a_firing_and_a_resolved_message_of_one_group_as_two() -> None:
    async def main(clock: VirtualClock) -> None:
        robot = Chat(clock, Rate(20, 60))
        async with DeliveryCluster(
            clock, config(NOTHING_ELSE, "2s"), {"chat": robot}, extra=DINGTALK
        ) as cluster:
            cluster.post(*alerts(7))
            await clock.sleep(1)
            cluster.post(*alerts(7), is_resolved=True)
            await clock.sleep(3)
            await cluster.restart(0)
            cluster.post(*alerts(20, 7, severity="critical"))
            await clock.sleep(50)
            assert (len(robot.arrived), robot.refused) == (18, [])

    run_virtual(main)


def test_a_mail_server_with_three_connections_gets_a_critical_mail_next_and_nothing_that_was_muted() -> None:
    class Server:
        def __init__(self, clock: VirtualClock) -> None:
            self.clock, self.open, self.sent = clock, 0, []

        async def send(self, _config: object, mail) -> dict:
            if self.open == 3:
                await self.clock.sleep(0.01)
                error = NotifyError("432 too many connections", retry=True, reason="rateLimited")
                error.is_crowded = True
                raise error
            self.open += 1
            self.sent.append((self.clock.elapsed_s, *mail.recipients))
            await self.clock.sleep(2)
            self.open -= 1
            return {}

    async def main(clock: VirtualClock) -> None:
        mail = "email_configs: [{to: '{{ .CommonLabels.severity }}@x.example', from: a@x.example, smarthost: 'm:25'}]"
        rules = "inhibit_rules: [{source_matchers: [severity=critical], target_matchers: [severity=warning]}]"
        cluster = DeliveryCluster(clock, config(mail) + rules, {})
        server = cluster.mail = Server(clock)
        async with cluster:
            cluster.post(*alerts(60, severity="warning"))
            await clock.sleep(15)
            assert len(server.sent) == 24
            cluster.post(*alerts(1, 60, severity="critical"))
            await clock.sleep(100)
            assert [(round(at_s), to) for at_s, to in server.sent[24:]] == [(16, "critical@x.example")]

    run_virtual(main)


@pytest.mark.parametrize("count", [0, 1, 50, 51, 1000, 10_000])
def test_a_report_of_any_number_of_arrivals_is_small_and_makes_none_older(count: int) -> None:
    async def main(clock: VirtualClock) -> None:
        await clock.sleep(3600)
        rng, nflog = random.Random(count), NotificationLog(clock=clock, retention_ns=10**15)
        arrivals_us = sorted(clock.us_at(rng.uniform(0, 3600)) for _ in range(count))
        use = rate_log.RateUse(arrivals_us, clock.us_at(3000), 0, None)
        rate_log.record_use(nflog, clock, Destination("wechat", b"digest"), 7, use, 3600 * 10**6)
        read = rate_log.read_use(next(nflog.entries()), clock, is_news=False)
        assert len(marshalled(nflog)) < 1100
        assert all(later >= true for later, true in zip(read.arrivals_us, arrivals_us, strict=True))
        assert (read.busy_us, read.urgent_us) == (pytest.approx(use.busy_us, abs=1000), 0)

    run_virtual(main)


def test_a_report_from_a_wrong_clock_or_with_odd_content_blocks_no_destination_for_long() -> None:
    async def main(clock: VirtualClock) -> None:
        ahead_ns = clock.now_ns() + 10**17
        texts = with_texts(b"", {"busy": "9" * 15, "urgent": "soon", "messages": "0", "seconds": "9" * 99})
        entry = EntryFields(b"00", RATE, "slack", 1, ahead_ns, (), (2**64 - 1,) * 999, texts, b"", 0)
        use = rate_log.read_use(entry, clock, is_news=False)
        assert max(*use.arrivals_us, use.busy_us) <= clock.us_at(1.001)
        assert (use.urgent_us, use.announced) == (0, None)

    run_virtual(main)


def test_a_muted_route_does_not_disturb_what_waits_for_a_twin_with_the_same_entry_in_the_log() -> None:
    text = """
route:
  receiver: one
  group_by: [i]
  group_wait: 0s
  group_interval: 10s
  routes: [{continue: true}, {mute_time_intervals: [always]}]
time_intervals: [{name: always, time_intervals: [{}]}]
receivers: [{name: one, webhook_configs: [{url: 'http://page/'}]}]
"""
    with Nodes(text, 1, "page", "receivers: {one: {pace: 1/15s}}") as nodes:
        nodes.post(*alerts(4), ends_in_s=1000)
        nodes.pass_s(47)
        assert len(nodes.notified) == 4


def test_a_resolution_that_waits_for_the_fallback_keeps_its_place_over_flushes() -> None:
    async def main(clock: VirtualClock) -> None:
        pager, sms = Hook(), Hook(lambda: clock.elapsed_s)
        text = config(WEBHOOK, "20s", "webhook_configs: [{url: 'http://sms/'}]")
        extra = "receivers: {one: {fallback: two, fallback_after: 1s}, two: {pace: 1/70s}}"
        async with DeliveryCluster(clock, text, {"chat": pager, "sms": sms}, extra=extra) as cluster:
            pager.outage = DOWN
            cluster.post({"i": "a"})
            await clock.sleep(3)
            pager.outage = None
            await clock.sleep(10)
            cluster.post({"i": "a"}, is_resolved=True)
            await clock.sleep(60)
            assert sms.texts == ["firing a", "resolved a"]

    run_virtual(main)


def test_rocket_chat_is_held_to_the_rate_that_it_announces_and_to_none_otherwise() -> None:
    class Announcing(Chat):
        limit = "10"

        def answer(self, call):
            status, headers, _ = super().answer(call)
            return status, {**headers, "X-RateLimit-Limit": self.limit}, '{"success": true}'

    async def main(clock: VirtualClock) -> None:
        limited, free = Announcing(clock, Rate(10, 60)), Announcing(clock)
        free.limit = ""
        rocket = "rocketchat_configs: [{api_url: 'http://HOST/', token: t0ken, token_id: 1d, channel: c}]"
        text = config(rocket.replace("HOST", "chat"), other=rocket.replace("HOST", "free"))
        async with DeliveryCluster(clock, text, {"chat": limited, "free": free}, 3) as cluster:
            cluster.post(*alerts(30), *alerts(30, 30, to="two"))
            await clock.sleep(0.3)
            assert (len(limited.arrived), len(free.arrived)) == (8, 30)
            await clock.sleep(40)
            cluster.post(*alerts(2, 60, severity="critical"))
            await clock.sleep(0.3)
            assert (len(limited.arrived), limited.refused) == (10, [])

    run_virtual(main)


@pytest.mark.parametrize("has_pace", [False, True], ids=["429", "pace"])
def test_pagerduty_itself_gets_an_alert_that_ends_in_line_and_its_fallback_is_spared(
    has_pace: bool,
) -> None:
    async def main(clock: VirtualClock) -> None:
        pagerduty, sms = PagerdutyService(), Hook()
        pager = "pagerduty_configs: [{url: 'http://chat/', routing_key: " + "k" * 32 + "}]"
        text = config(pager, "30s", "webhook_configs: [{url: 'http://sms/'}]")
        extra = f"receivers: {{one: {{fallback: two, fallback_after: 30s{', pace: 1/10s' * has_pace}}}}}"
        async with DeliveryCluster(clock, text, {"chat": pagerduty, "sms": sms}, extra=extra) as cluster:
            pagerduty.outage = None if has_pace else as_text(429, "slow down")
            cluster.post(*alerts(1 + has_pace))
            await clock.sleep(6)
            cluster.post(*alerts(1 + has_pace), is_resolved=True)
            await clock.sleep(3)
            pagerduty.outage = None
            await clock.sleep(700)
            actions = [arrival.message["event_action"] for arrival in pagerduty.arrived]
            assert actions == ["trigger"] * (1 + has_pace) + ["resolve"] * (1 + has_pace)
            assert (never_arrived(cluster), sms.calls) == ([], [])

    run_virtual(main)


def test_an_incident_that_people_close_by_hand_gets_no_resolution_of_an_alert_that_it_has_missed() -> None:
    async def main(clock: VirtualClock) -> None:
        pagerduty = PagerdutyService()
        pager = (
            "pagerduty_configs: [{url: 'http://chat/', routing_key: " + "k" * 32 + ", send_resolved: false}]"
        )
        async with DeliveryCluster(
            clock, config(pager), {"chat": pagerduty}, extra=ONE_IN_TEN_SECONDS
        ) as cluster:
            cluster.post(*alerts(2))
            await clock.sleep(1)
            cluster.post(*alerts(2), is_resolved=True)
            await clock.sleep(700)
            assert [call.json()["event_action"] for call in pagerduty.calls] == ["trigger", "trigger"]
            assert never_arrived(cluster) == []

    run_virtual(main)


@pytest.mark.parametrize("ends", ["before", "after"])
def test_an_alert_that_ends_while_it_waits_is_sent_after_a_restart_too(ends: str) -> None:
    text = config("webhook_configs: [{url: 'http://page/', send_resolved: false}]", "10s")
    with Nodes(text, 1, "page", "receivers: {one: {pace: 1/2m}}") as nodes:
        nodes.post(*alerts(2), ends_in_s=5 if ends == "before" else 60)
        nodes.pass_s(30)
        nodes.restart(0)
        nodes.pass_s(300)
        assert [(len(message.firing), len(message.resolved)) for message in nodes.notified] == [
            (1, 0),
            (1, 0),
        ]


def test_flushes_in_quick_succession_neither_restart_the_back_off_nor_count_as_failures() -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Hook()
        async with DeliveryCluster(clock, config(WEBHOOK, "1s"), {"chat": hook}) as cluster:
            hook.outage = DOWN
            cluster.post(*alerts(1))
            await clock.sleep(35)
            assert len(hook.calls) < 30
            assert cluster.nodes[0].metric("alertmanager_notifications_failed_total") == 3

    run_virtual(main)


def test_messages_that_a_service_refuses_for_their_content_leave_its_rate_to_the_others() -> None:
    class Picky(Chat):
        def answer(self, call):
            return as_text(400, "Bad Request") if b"bad" in call.body else super().answer(call)

    async def main(clock: VirtualClock) -> None:
        chat = Picky(clock, Rate(20, 60))
        async with DeliveryCluster(clock, config(TELEGRAM), {"chat": chat}) as cluster:
            cluster.post(*[{"i": f"bad{number}", "severity": "critical"} for number in range(4)])
            await clock.sleep(15)
            cluster.post(*alerts(1, severity="critical"))
            await clock.sleep(1)
            assert groups(chat) == [0]

    run_virtual(main)


def test_retries_whose_connections_are_dropped_at_once_do_not_spend_the_period() -> None:
    async def main(clock: VirtualClock) -> None:
        teams = WorkflowService(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(TEAMS), {"chat": teams}) as cluster:
            request = cluster.nodes[0].request
            cluster.nodes[0].request = giving_up(clock, after_s=0)
            cluster.post(*alerts(6, severity="critical"))
            await clock.sleep(8)
            cluster.nodes[0].request = request
            await clock.sleep(12)
            assert sorted(groups(teams)) == list(range(6))

    run_virtual(main)


def test_a_refusal_slows_down_no_later_storm_if_the_refused_notification_was_never_sent() -> None:
    async def main(clock: VirtualClock) -> None:
        slack = StrictSlack()
        rules = "inhibit_rules: [{source_matchers: [i=source], target_matchers: [i=muted]}]"
        async with DeliveryCluster(
            clock, config(SLACK, other=NOTHING_ELSE) + rules, {"chat": slack}
        ) as cluster:
            slack.outage = as_text(429, "", {"Retry-After": "5"})
            cluster.post({"i": "muted"})
            await clock.sleep(1)
            slack.outage = None
            cluster.post({"i": "source", "to": "two"})
            await clock.sleep(60)
            cluster.post(*alerts(40))
            await clock.sleep(0.2)
            assert len(slack.arrived) == 40

    run_virtual(main)


def test_nodes_that_notify_a_slow_service_at_the_same_moment_notice_that_they_have_collided() -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Hook()
        async with DeliveryCluster(clock, config(WEBHOOK), {"chat": hook}, 2) as cluster:
            cluster.latency_s[hook] = 3.0
            cluster.nodes[1].post(*alerts(1))
            await clock.sleep(16)
            cluster.nodes[0].post(*alerts(1))
            await clock.sleep(5)
            assert len(hook.arrived) == 2
            assert cluster.nodes[1].nflog.collided_us()

    run_virtual(main)


def test_a_short_fault_does_not_discard_what_has_ended_while_it_waited_for_its_turn() -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Hook(lambda: clock.elapsed_s)
        extra = "receivers: {one: {pace: 5/1m}}"
        async with DeliveryCluster(clock, config(WEBHOOK), {"chat": hook}, extra=extra) as cluster:
            cluster.post(*alerts(4))
            await clock.sleep(1)
            cluster.post({"i": "waits"})
            await clock.sleep(5)
            cluster.post({"i": "waits"}, is_resolved=True)
            hook.outage = as_text(502)
            cluster.post({"i": "page", "severity": "critical"})
            await clock.sleep(0.2)
            hook.outage = None
            await clock.sleep(100)
            assert (hook.texts[4:], never_arrived(cluster)) == (["firing page", "firing waits"], [])

    run_virtual(main)


def test_nodes_that_were_asked_to_come_back_at_the_same_moment_take_turns_again() -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Closed(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(WEBHOOK), {"chat": hook}, 3) as cluster:
            cluster.latency_s[hook] = 2
            cluster.post({"i": "a"})
            await clock.sleep(200)
            assert (len(hook.refused), hook.texts) == (3, ["firing a"])

    run_virtual(main)


def test_an_alert_that_a_peer_has_delivered_meanwhile_is_not_sent_as_missed_when_it_ends() -> None:
    async def main(clock: VirtualClock) -> None:
        hook, closed = Hook(lambda: clock.elapsed_s), Closed(lambda: clock.elapsed_s)
        text = config(WEBHOOK.replace("}]", ", send_resolved: false}]"), "30s")
        async with DeliveryCluster(clock, text, {"chat": hook}, 2) as cluster:
            cluster.nodes[0].services["chat"] = closed
            cluster.post({"i": "a"})
            await clock.sleep(25)
            cluster.post({"i": "a"}, is_resolved=True)
            await clock.sleep(200)
            assert (hook.texts, closed.texts, never_arrived(cluster)) == (["firing a"], [], [])

    run_virtual(main)
