"""What has waited for the end of an outage goes out within seconds of it, and in its order."""

from itertools import pairwise

import pytest
from aiosmtplib import SMTPResponseException

from amfast.config.addresses import HostPort
from amfast.model.notification import ANSWER_S, NotifyError
from amfast.model.pace import UNPACED
from amfast.notify.queue.line import URGENT_RUN_MAX, Line, LineClaim, Ticket
from amfast.receivers.mail.errors import recipient_refusal, refusal
from tests.support.every_kind import entry
from tests.support.services.base import Rate, as_text
from tests.support.services.teams import WorkflowService
from tests.support.small_cluster import DeliveryCluster, Hook
from tests.support.virtual import VirtualClock, run_virtual
from tests.unit.notify.destinations import (
    DOWN,
    SLACK,
    SLACK_APP,
    TEAMS,
    WEBHOOK,
    StrictSlack,
    alerts,
    config,
    giving_up,
    groups,
    never_arrived,
)


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("outage_s", [70, 85, 100, 130, 170, 210])
def test_critical_alerts_stay_first_when_a_service_that_is_back_asks_for_a_pause(outage_s, nodes) -> None:
    async def main(clock: VirtualClock) -> None:
        slack = StrictSlack(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(SLACK), {"chat": slack}, nodes) as cluster:
            slack.outage = DOWN
            cluster.post(*alerts(60), *alerts(6, 60, severity="critical"))
            await clock.sleep(outage_s)
            slack.outage = None
            await clock.sleep(150)
            assert set(groups(slack)[:9]) >= set(range(60, 66))

    run_virtual(main)


@pytest.mark.parametrize("status", [500, 502, 503, 504])
def test_an_alert_that_outlasts_an_outage_by_seconds_is_notified(status: int) -> None:
    async def main(clock: VirtualClock) -> None:
        slack = StrictSlack(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(SLACK_APP), {"chat": slack}) as cluster:
            each_in_its_channel = [alerts(1, number, team=f"team{number}")[0] for number in range(8)]
            slack.outage = as_text(status, "down")
            cluster.post(*each_in_its_channel)
            await clock.sleep(200)
            slack.outage = None
            await clock.sleep(11)
            cluster.post(*each_in_its_channel, is_resolved=True)
            await clock.sleep(300)
            assert (sorted(groups(slack)), never_arrived(cluster)) == (list(range(8)), [])

    run_virtual(main)


def test_a_crowd_that_waits_adds_one_probe_in_ten_seconds_at_most() -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Hook()
        async with DeliveryCluster(clock, config(WEBHOOK, "1h"), {"chat": hook}) as cluster:
            hook.outage = DOWN
            cluster.post(*alerts(3))
            await clock.sleep(600)
            before = len(hook.calls)
            await clock.sleep(600)
            assert 55 <= len(hook.calls) - before <= 60 + 3 * 10

    run_virtual(main)


@pytest.mark.parametrize("outage_s", [45, 80])
def test_a_new_critical_alert_is_tried_at_once_after_requests_have_hung(outage_s: int) -> None:
    async def main(clock: VirtualClock) -> None:
        teams = WorkflowService(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(TEAMS), {"chat": teams}) as cluster:
            request = cluster.nodes[0].request
            cluster.nodes[0].request = giving_up(clock, after_s=20)
            cluster.post(*alerts(6, severity="critical"))
            await clock.sleep(outage_s)
            cluster.nodes[0].request = request
            await clock.sleep(5)
            cluster.post(*alerts(1, 6, severity="critical"))
            await clock.sleep(2)
            assert 6 in groups(teams)

    run_virtual(main)


@pytest.mark.parametrize(("interval", "limit_s"), [("5s", 10), ("30s", 30), ("90s", 90), ("2m", 120)])
def test_a_slow_answer_may_take_until_the_next_flush(interval: str, limit_s: int) -> None:
    async def main(clock: VirtualClock) -> None:
        limits_s = []
        async with DeliveryCluster(clock, config(WEBHOOK, interval), {"chat": Hook()}) as cluster:
            request = cluster.nodes[0].request

            def noting(*what: str, **more: object):
                limits_s.append(ANSWER_S.get())
                return request(*what, **more)

            cluster.nodes[0].request = noting
            cluster.post(*alerts(1))
            await clock.sleep(1)
            assert limits_s == [pytest.approx(limit_s, abs=1)]

    run_virtual(main)


@pytest.mark.parametrize(("interval", "works_s"), [("10s", 50), ("100s", 95)])
def test_a_slow_mail_server_gets_one_mail_however_near_the_next_flush_is(interval: str, works_s: int) -> None:
    mail = "email_configs: [{to: a@example.org, from: b@example.org, smarthost: 'mail:25'}]"
    began_s = []

    async def main(clock: VirtualClock) -> None:
        class Scanner:
            async def send(self, _config: object, _mail: object) -> dict[str, NotifyError]:
                began_s.append(round(clock.elapsed_s))
                await clock.sleep(works_s)
                return {}

        cluster = DeliveryCluster(clock, config(mail, interval), {})
        cluster.mail = Scanner()
        async with cluster:
            cluster.post(*alerts(1))
            await clock.sleep(300)

    run_virtual(main)
    assert began_s == [0]


class Relay:
    """A mail server that gives one answer to every mail until a time."""

    def __init__(self, clock: VirtualClock, code: int, text: str, until_s: float) -> None:
        self._clock, self._reply, self._until_s = clock, SMTPResponseException(code, text), until_s
        self.tried_s: list[int] = []

    async def send(self, _config: object, _mail: object) -> dict[str, NotifyError]:
        self.tried_s.append(round(self._clock.elapsed_s))
        if self._clock.elapsed_s < self._until_s:
            raise refusal(HostPort("mail", "25"), "the mail", self._reply)
        return {}


@pytest.mark.parametrize("code", [535, 550])
@pytest.mark.parametrize(("until_s", "latest_s"), [(8, 11), (22, 28), (100, 190)])
def test_a_mail_that_is_refused_for_good_is_retried_as_alertmanager_does(code, until_s, latest_s) -> None:
    async def main(clock: VirtualClock) -> None:
        cluster = DeliveryCluster(clock, config(f"email_configs: [{{{entry('email', 1, '')}}}]"), {})
        relay = cluster.mail = Relay(clock, code, "not now", until_s)
        async with cluster:
            cluster.post(*alerts(1))
            await clock.sleep(290)
            assert until_s <= relay.tried_s[-1] <= latest_s
            assert all(later_s - earlier_s >= 5 for earlier_s, later_s in pairwise(relay.tried_s))

    run_virtual(main)


def test_critical_alerts_that_fill_several_periods_lose_none_to_warnings() -> None:
    class Limited(Hook):
        """Takes ten messages in each quarter of a minute."""

        def answer(self, call):
            if len(self.arrived) >= 10 * (self.now_s() // 15 + 1):
                return self.too_often(15 - self.now_s() % 15)
            return super().answer(call)

    async def main(clock: VirtualClock) -> None:
        hook = Limited(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(WEBHOOK), {"chat": hook}) as cluster:
            cluster.post(*alerts(24, severity="critical"))
            await clock.sleep(4)
            cluster.post(*alerts(60, 24))
            await clock.sleep(35)
            assert set(groups(hook)) >= set(range(24))

    run_virtual(main)


@pytest.mark.parametrize(
    ("code", "text"),
    [
        (454, "Throttling failure: Maximum sending rate exceeded."),
        (421, "4.4.2 Message submission rate for this client has exceeded the configured limit"),
        (450, "4.7.1 Error: too much mail from 192.0.2.1"),
        (451, '4.7.1 Ratelimit "to" exceeded'),
    ],
    ids=["SES", "Exchange", "Postfix", "Rspamd"],
)
def test_a_mail_server_that_speaks_of_throttling_refuses_as_too_many(code: int, text: str) -> None:
    reply = SMTPResponseException(code, text)
    assert refusal(HostPort("mail", "25"), "the mail", reply).is_too_many


def test_a_mail_server_that_throttles_one_recipient_is_not_paused_for_the_others() -> None:
    reply = SMTPResponseException(
        450, "4.7.1 <sms@example.org>: Recipient address rejected: Rate limit exceeded"
    )
    assert not recipient_refusal(HostPort("mail", "25"), "a recipient", reply, "").is_too_many


def test_the_retries_of_a_critical_alert_do_not_open_the_reserve_to_warnings() -> None:
    line, critical, warning = Line(waiting := set()), Ticket(UNPACED, reserves=0), Ticket(UNPACED)
    for ticket in (critical, warning):
        waiting.add(ticket)
        line.add(ticket, 2)
    for _ in range(2 * URGENT_RUN_MAX):
        line.on_attempt(critical)
        line.on_failed(critical)
    assert line.first(now_us=1) == (critical, 0)


def test_the_back_off_begins_anew_when_a_service_is_back_and_throttles_with_a_503() -> None:
    class Throttling(Hook):
        rates = (Rate(5, 2.5),)

        def too_often(self, _wait_s: float):
            return as_text(503, "slow down")

    async def main(clock: VirtualClock) -> None:
        hook = Throttling(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(WEBHOOK), {"chat": hook}) as cluster:
            hook.outage = DOWN
            cluster.post(*alerts(35))
            await clock.sleep(90)
            hook.outage = None
            await clock.sleep(45)
            assert len(hook.arrived) == 35

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
def test_what_waits_for_a_fallback_is_dropped_when_the_first_receiver_has_got_it(nodes: int) -> None:
    async def main(clock: VirtualClock) -> None:
        pager, sms = Hook(), Hook()
        both = config(WEBHOOK, "1h", other=WEBHOOK.replace("chat", "sms"))
        extra = "receivers: {one: {fallback: two, fallback_after: 20s}, two: {pace: 5/1m}}"
        async with DeliveryCluster(clock, both, {"chat": pager, "sms": sms}, nodes, extra=extra) as cluster:
            pager.outage = DOWN
            cluster.post(*alerts(20))
            await clock.sleep(50)
            pager.outage = None
            await clock.sleep(400)
            assert (len(set(groups(pager))), len(sms.arrived)) == (20, 4)

    run_virtual(main)


@pytest.mark.parametrize("slow", [3, 8, 30])
@pytest.mark.parametrize("severity", ["critical", "warning"])
def test_groups_that_always_time_out_leave_permits_to_others_under_a_pace(severity: str, slow: int) -> None:
    async def main(clock: VirtualClock) -> None:
        hook = Hook()
        async with DeliveryCluster(
            clock, config(WEBHOOK), {"chat": hook}, extra="receivers: {one: {pace: 300/5m}}"
        ) as cluster:
            answering, hanging = cluster.nodes[0].request, giving_up(clock, after_s=10)

            def slow_for_some(*what: str, **more):
                return (hanging if b"large" in more["body"] else answering)(*what, **more)

            cluster.nodes[0].request = slow_for_some
            cluster.post(*alerts(slow, severity="critical", size="large"))
            for number, after_s in enumerate((15, 100, 200)):
                await clock.sleep(after_s)
                cluster.post(*alerts(1, slow + number, severity=severity))
                await clock.sleep(15)
                assert slow + number in groups(hook)

    run_virtual(main)


def send_large_ones_to_broken(cluster: DeliveryCluster) -> None:
    for node in cluster.nodes:
        node.request = lambda method, url, request=node.request, **more: request(
            method, "http://broken/" if b"large" in more["body"] else url, **more
        )


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize(("status", "after_s", "failing"), [(504, 29, 8), (500, 5, 8), (500, 0.5, 30)])
@pytest.mark.parametrize("severity", ["critical", "warning"])
def test_groups_that_always_get_an_error_leave_permits_to_others(
    severity, status, after_s, failing, nodes
) -> None:
    async def main(clock: VirtualClock) -> None:
        hook, broken = Hook(), Hook()
        broken.outage = as_text(status, "too large for me")
        services = {"chat": hook, "broken": broken}
        async with DeliveryCluster(
            clock, config(WEBHOOK), services, nodes, "receivers: {one: {pace: 300/5m}}"
        ) as cluster:
            cluster.latency_s[broken] = after_s
            send_large_ones_to_broken(cluster)
            cluster.post(*alerts(failing, severity="critical", size="large"))
            for number, pause_s in enumerate((100, 100, 200)):
                await clock.sleep(pause_s)
                cluster.post(*alerts(1, failing + number, severity=severity))
                await clock.sleep(15)
                assert failing + number in groups(hook)

    run_virtual(main)


def test_a_critical_alert_that_has_failed_keeps_every_second_permit_among_fresh_warnings() -> None:
    line, critical, warning = (
        Line(waiting := set()),
        Ticket(UNPACED, 0, LineClaim(failures=9)),
        Ticket(UNPACED),
    )
    for ticket in (critical, warning):
        waiting.add(ticket)
        line.add(ticket, 2)
    assert [line.in_place_of(critical) for _ in range(4)] == [warning, critical, warning, critical]


@pytest.mark.parametrize("outage_s", [15, 60])
def test_what_has_failed_in_an_outage_is_not_kept_behind_younger_groups_that_always_fail(outage_s) -> None:
    async def main(clock: VirtualClock) -> None:
        hook, broken = Hook(), Hook()
        hook.outage, broken.outage = DOWN, as_text(504, "too large for me")
        services = {"chat": hook, "broken": broken}
        async with DeliveryCluster(
            clock, config(WEBHOOK), services, 1, "receivers: {one: {pace: 300/5m}}"
        ) as cluster:
            cluster.latency_s[broken] = 29
            send_large_ones_to_broken(cluster)
            cluster.post(*alerts(1, 100, severity="critical"))
            await clock.sleep(outage_s)
            cluster.post(*alerts(8, severity="critical", size="large"))
            hook.outage = None
            await clock.sleep(40)
            assert groups(hook) == [100]

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("status", [400, 500])
def test_one_message_that_fails_does_not_make_an_outage_of_the_wait_of_others(status, nodes) -> None:
    async def main(clock: VirtualClock) -> None:
        hook, broken = Hook(), Hook()
        broken.outage = as_text(status, "too large for me")
        services = {"chat": hook, "broken": broken}
        async with DeliveryCluster(
            clock, config(WEBHOOK), services, nodes, "receivers: {one: {pace: 25/5m}}"
        ) as cluster:
            send_large_ones_to_broken(cluster)
            cluster.post(*alerts(20))
            await clock.sleep(10)
            cluster.post(*alerts(1, 100, severity="critical", size="large"))
            await clock.sleep(20)
            cluster.post(*alerts(5, 20))
            await clock.sleep(170)
            cluster.post(*alerts(5, 20), is_resolved=True)
            await clock.sleep(900)
            assert (sorted(set(groups(hook))), never_arrived(cluster)) == (list(range(25)), [])

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("ends_s", [20, 200])
@pytest.mark.parametrize("integration", [WEBHOOK, SLACK])
def test_what_waits_in_line_when_a_quiet_time_begins_is_sent_after_it(integration, ends_s, nodes) -> None:
    async def main(clock: VirtualClock) -> None:
        chat = StrictSlack(lambda: clock.elapsed_s) if integration == SLACK else Hook(lambda: clock.elapsed_s)
        clock.skew_ns = -clock.now_ns() % (86_400 * 10**9)  # It is midnight.
        text = config(integration, "1m").replace("[to=two]", "[to=two], mute_time_intervals: [quiet]")
        text += "time_intervals: [{name: quiet, time_intervals: [{times: [{start_time: '00:02', end_time: '03:00'}]}]}]"
        keys = "pace: 4/5m, storm_notices: false" if integration == SLACK else "pace: 4/5m"
        async with DeliveryCluster(
            clock, text, {"chat": chat}, nodes, f"receivers: {{two: {{{keys}}}}}"
        ) as cluster:
            cluster.post(*alerts(8, to="two", severity="critical"))
            await clock.sleep(ends_s)
            cluster.post(*alerts(8, to="two", severity="critical"), is_resolved=True)
            await clock.sleep(3 * 3600 - ends_s - 60)
            assert len(chat.arrived) == 4
            await clock.sleep(1800)
            assert sorted(set(groups(chat))) == list(range(8))
            assert len(chat.arrived) == 8 + (8 if integration == WEBHOOK else 0)
            for node in cluster.nodes:
                assert node.metric("alertmanager_dispatcher_aggregation_groups") == 0

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize(("refusing_s", "heard"), [(10, 0), (500, 20)], ids=["within the outage", "after it"])
def test_a_limiter_before_a_dead_service_does_not_make_its_outage_a_wait_in_line(refusing_s, heard, nodes):
    async def main(clock: VirtualClock) -> None:
        hook = Hook()
        async with DeliveryCluster(clock, config(WEBHOOK), {"chat": hook}, nodes) as cluster:
            hook.outage = DOWN
            cluster.post(*alerts(21))
            await clock.sleep(100)
            hook.outage = as_text(429, "slow down")
            await clock.sleep(10)
            hook.outage = DOWN if refusing_s == 10 else hook.outage
            await clock.sleep(90)
            cluster.post(*alerts(20), is_resolved=True)
            await clock.sleep(400)
            hook.outage = None
            await clock.sleep(600)
            assert 20 in groups(hook)
            assert len(set(groups(hook)) - {20}) == heard

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("begins_s", [1, 40])
def test_a_rate_that_lost_requests_have_used_up_does_not_prolong_their_outage(begins_s, nodes):
    async def main(clock: VirtualClock) -> None:
        hook = Hook()
        async with DeliveryCluster(
            clock, config(WEBHOOK), {"chat": hook}, nodes, "receivers: {one: {pace: 25/5m}}"
        ) as cluster:
            answering, cluster.nodes[0].request = cluster.nodes[0].request, giving_up(clock, after_s=20)
            cluster.post(*alerts(20))
            await clock.sleep(begins_s)
            cluster.nodes[0].request = answering
            cluster.post(*alerts(5, 20))
            await clock.sleep(60 if begins_s > 20 else 200)
            cluster.post(*alerts(5, 20), is_resolved=True)
            await clock.sleep(2400)
            assert (sorted(set(groups(hook))), never_arrived(cluster)) == (list(range(25)), [])

    run_virtual(main)


def test_one_burst_of_lost_requests_that_no_retry_could_follow_is_no_outage():
    async def main(clock: VirtualClock) -> None:
        hook = Hook()
        async with DeliveryCluster(
            clock, config(WEBHOOK, "1m"), {"chat": hook}, 1, "receivers: {one: {pace: 25/5m}}"
        ) as cluster:
            answering, cluster.nodes[0].request = cluster.nodes[0].request, giving_up(clock, after_s=20)
            cluster.post(*alerts(25))
            await clock.sleep(1)
            cluster.nodes[0].request = answering
            await clock.sleep(49)
            cluster.post(*alerts(25), is_resolved=True)
            await clock.sleep(1200)
            assert (sorted(set(groups(hook))), never_arrived(cluster)) == (list(range(25)), [])

    run_virtual(main)
