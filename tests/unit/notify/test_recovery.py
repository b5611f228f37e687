"""What has waited for the end of an outage goes out within seconds of it, and in its order."""

import asyncio
from itertools import pairwise

import pytest
from aiosmtplib import SMTPResponseException

from amfast.config.addresses import HostPort
from amfast.model.notification import NotifyError
from amfast.receivers.mail.errors import recipient_refusal, refusal
from tests.support.every_kind import entry
from tests.support.nodes import Nodes
from tests.support.services.base import Rate, as_text
from tests.support.services.hook import Hook
from tests.support.services.hosts import DROPPED, HANGS, Late
from tests.support.services.teams import WorkflowService
from tests.unit.notify.destinations import (
    DOWN,
    SLACK,
    SLACK_APP,
    TEAMS,
    WEBHOOK,
    StrictSlack,
    alerts,
    config,
    groups,
    lost,
    metrics,
)


@pytest.mark.parametrize(("outage_s", "size"), [(70, 1), (130, 1), (85, 3)])
def test_critical_alerts_stay_first_when_a_service_that_is_back_asks_for_a_pause(outage_s, size) -> None:
    with Nodes(config(SLACK), size) as nodes:
        slack = nodes.serve("chat", StrictSlack)
        slack.outage = DOWN
        nodes.post(*alerts(12), *alerts(4, 60, severity="critical"))
        nodes.pass_s(outage_s)
        slack.outage = None
        nodes.pass_s(40)
        assert set(groups(slack)[:7]) >= set(range(60, 64))


@pytest.mark.parametrize("status", [500, 503, 504])
def test_an_alert_that_outlasts_an_outage_by_seconds_is_notified(status: int) -> None:
    with Nodes(config(SLACK_APP)) as nodes:
        slack = nodes.serve("chat", StrictSlack)
        each_in_its_channel = [alerts(1, number, team=f"team{number}")[0] for number in range(4)]
        slack.outage = as_text(status, "down")
        nodes.post(*each_in_its_channel)
        nodes.pass_s(200)
        slack.outage = None
        nodes.pass_s(11)
        nodes.post(*each_in_its_channel, ends_in_s=0)
        nodes.pass_s(300)
        assert (sorted(groups(slack)), lost(nodes)) == (list(range(4)), 0)


def test_a_crowd_that_waits_adds_one_probe_in_ten_seconds_at_most() -> None:
    with Nodes(config(WEBHOOK, "1h")) as nodes:
        hook = nodes.serve("chat", Hook)
        hook.outage = DOWN
        nodes.post(*alerts(3))
        nodes.pass_s(600)
        before = len(hook.calls)
        nodes.pass_s(600)
        assert 55 <= len(hook.calls) - before <= 60 + 3 * 10


@pytest.mark.parametrize("outage_s", [45, 80])
def test_a_new_critical_alert_is_tried_at_once_after_requests_have_hung(outage_s: int) -> None:
    with Nodes(config(TEAMS)) as nodes:
        teams = nodes.serve("chat", WorkflowService)
        nodes.hosts["chat"].respond(Late(20, DROPPED))
        nodes.post(*alerts(6, severity="critical"))
        nodes.pass_s(outage_s)
        nodes.hosts["chat"].respond(None)
        nodes.pass_s(5)
        nodes.post(*alerts(1, 6, severity="critical"))
        nodes.pass_s(2)
        assert 6 in groups(teams)


@pytest.mark.parametrize(("interval", "limit_s"), [("5s", 10), ("30s", 30), ("90s", 90), ("2m", 120)])
def test_a_slow_answer_may_take_until_the_next_flush(interval: str, limit_s: int) -> None:
    with Nodes(config(WEBHOOK, interval)) as nodes:
        nodes.serve("chat", Hook)
        nodes.hosts["chat"].respond(HANGS, None)
        nodes.post(*alerts(1))
        nodes.pass_s(limit_s + 2)
        assert [one.at_s for one in nodes.hosts["chat"].attempts] == pytest.approx([0, limit_s], abs=1)


@pytest.mark.parametrize(("interval", "works_s"), [("10s", 50), ("100s", 95)])
def test_a_slow_mail_server_gets_one_mail_however_near_the_next_flush_is(interval: str, works_s: int) -> None:
    mail = "email_configs: [{to: a@example.org, from: b@example.org, smarthost: 'mail:25'}]"
    began_s = []

    class Scanner:
        async def send(self, _config: object, _mail: object) -> dict[str, NotifyError]:
            began_s.append(round(nodes.elapsed_s))
            await asyncio.sleep(works_s)
            return {}

    nodes = Nodes(config(mail, interval))
    nodes.mail = Scanner()
    with nodes:
        nodes.post(*alerts(1))
        nodes.pass_s(300)

    assert began_s == [0]


class Relay:
    """A mail server that gives one answer to every mail until a time."""

    def __init__(self, nodes: Nodes, code: int, text: str, until_s: float) -> None:
        self._nodes, self._reply, self._until_s = nodes, SMTPResponseException(code, text), until_s
        self.tried_s: list[int] = []

    async def send(self, _config: object, _mail: object) -> dict[str, NotifyError]:
        self.tried_s.append(round(self._nodes.elapsed_s))
        if self._nodes.elapsed_s < self._until_s:
            raise refusal(HostPort("mail", "25"), "the mail", self._reply)
        return {}


@pytest.mark.parametrize("code", [535, 550])
@pytest.mark.parametrize(("until_s", "latest_s"), [(8, 11), (22, 28), (100, 190)])
def test_a_mail_that_is_refused_for_good_is_retried_as_alertmanager_does(code, until_s, latest_s) -> None:
    nodes = Nodes(config(f"email_configs: [{{{entry('email', 1, '')}}}]"))
    relay = nodes.mail = Relay(nodes, code, "not now", until_s)
    with nodes:
        nodes.post(*alerts(1))
        nodes.pass_s(290)
        assert until_s <= relay.tried_s[-1] <= latest_s
        assert all(later_s - earlier_s >= 5 for earlier_s, later_s in pairwise(relay.tried_s))


def test_critical_alerts_that_fill_several_periods_lose_none_to_warnings() -> None:
    class Limited(Hook):
        """Takes ten messages in each quarter of a minute."""

        def answer(self, call):
            if len(self.arrived) >= 10 * (self.now_s() // 15 + 1):
                return self.too_often(15 - self.now_s() % 15)
            return super().answer(call)

    with Nodes(config(WEBHOOK)) as nodes:
        hook = nodes.serve("chat", Limited)
        nodes.post(*alerts(24, severity="critical"))
        nodes.pass_s(4)
        nodes.post(*alerts(60, 24))
        nodes.pass_s(35)
        assert set(groups(hook)) >= set(range(24))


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


def test_the_back_off_begins_anew_when_a_service_is_back_and_throttles_with_a_503() -> None:
    class Throttling(Hook):
        rates = (Rate(5, 2.5),)

        def too_often(self, _wait_s: float):
            return as_text(503, "slow down")

    with Nodes(config(WEBHOOK)) as nodes:
        hook = nodes.serve("chat", Throttling)
        hook.outage = DOWN
        nodes.post(*alerts(35))
        nodes.pass_s(90)
        hook.outage = None
        nodes.pass_s(45)
        assert len(hook.arrived) == 35


@pytest.mark.parametrize("size", [1, 3])
def test_what_waits_for_a_fallback_is_dropped_when_the_first_receiver_has_got_it(size: int) -> None:
    both = config(WEBHOOK, "1h", other=WEBHOOK.replace("chat", "sms"))
    extra = "receivers: {one: {fallback: two, fallback_after: 20s}, two: {pace: 5/1m}}"
    with Nodes(both, size, extra=extra) as nodes:
        pager = nodes.serve("chat", Hook)
        sms = nodes.serve("sms", Hook)
        pager.outage = DOWN
        nodes.post(*alerts(20))
        nodes.pass_s(50)
        pager.outage = None
        nodes.pass_s(400)
        assert (len(set(groups(pager))), len(sms.arrived)) == (20, 4)


@pytest.mark.parametrize(("severity", "slow"), [("critical", 3), ("warning", 8), ("critical", 30)])
def test_groups_that_always_time_out_leave_permits_to_others_under_a_pace(severity: str, slow: int) -> None:
    with Nodes(config(WEBHOOK), extra="receivers: {one: {pace: 300/5m}}") as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.hosts["chat"].respond(Late(10, DROPPED), containing="large")
        nodes.post(*alerts(slow, severity="critical", size="large"))
        for number, after_s in enumerate((15, 100, 200)):
            nodes.pass_s(after_s)
            nodes.post(*alerts(1, slow + number, severity=severity))
            nodes.pass_s(15)
            assert slow + number in groups(hook)


@pytest.mark.parametrize(
    ("severity", "status", "after_s", "failing", "size"),
    [
        ("critical", 504, 29, 8, 1),
        ("warning", 504, 29, 8, 3),
        ("critical", 500, 5, 8, 1),
        ("warning", 500, 0.5, 30, 1),
    ],
)
def test_groups_that_always_get_an_error_leave_permits_to_others(
    severity, status, after_s, failing, size
) -> None:
    with Nodes(config(WEBHOOK), size, extra="receivers: {one: {pace: 300/5m}}") as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.hosts["chat"].respond(Late(after_s, as_text(status, "too large for me")), containing="large")
        nodes.post(*alerts(failing, severity="critical", size="large"))
        for number, pause_s in enumerate((100, 200)):
            nodes.pass_s(pause_s)
            nodes.post(*alerts(1, failing + number, severity=severity))
            nodes.pass_s(15)
            assert failing + number in groups(hook)


@pytest.mark.parametrize("outage_s", [15, 60])
def test_what_has_failed_in_an_outage_is_not_kept_behind_younger_groups_that_always_fail(outage_s) -> None:
    with Nodes(config(WEBHOOK), extra="receivers: {one: {pace: 300/5m}}") as nodes:
        hook = nodes.serve("chat", Hook)
        hook.outage = DOWN
        nodes.hosts["chat"].respond(Late(29, as_text(504, "too large for me")), containing="large")
        nodes.post(*alerts(1, 100, severity="critical"))
        nodes.pass_s(outage_s)
        nodes.post(*alerts(8, severity="critical", size="large"))
        hook.outage = None
        nodes.pass_s(40)
        assert groups(hook) == [100]


@pytest.mark.parametrize(("status", "size"), [(400, 1), (500, 2)])
def test_one_message_that_fails_does_not_make_an_outage_of_the_wait_of_others(status, size) -> None:
    with Nodes(config(WEBHOOK), size, extra="receivers: {one: {pace: 25/5m}}") as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.hosts["chat"].respond(as_text(status, "too large for me"), containing="large")
        nodes.post(*alerts(20))
        nodes.pass_s(10)
        nodes.post(*alerts(1, 100, severity="critical", size="large"))
        nodes.pass_s(20)
        nodes.post(*alerts(5, 20))
        nodes.pass_s(170)
        nodes.post(*alerts(5, 20), ends_in_s=0)
        nodes.pass_s(500)
        assert (sorted(set(groups(hook))), lost(nodes)) == (list(range(25)), 0)


@pytest.mark.parametrize(
    ("integration", "ends_s", "size"),
    [
        pytest.param(WEBHOOK, 20, 1, id="webhook, ends before"),
        pytest.param(WEBHOOK, 200, 1, id="webhook, ends within"),
        pytest.param(SLACK, 20, 3, id="slack, ends before"),
        pytest.param(SLACK, 200, 1, id="slack, ends within"),
    ],
)
def test_what_waits_in_line_when_a_quiet_time_begins_is_sent_after_it(integration, ends_s, size) -> None:
    text = config(integration, "1m").replace("[to=two]", "[to=two], mute_time_intervals: [quiet]")
    text += "time_intervals: [{name: quiet, time_intervals: [{times: [{start_time: '08:02', end_time: '08:12'}]}]}]"
    keys = "pace: 4/5m, storm_notices: false" if integration == SLACK else "pace: 4/5m"
    with Nodes(text, size, extra=f"receivers: {{two: {{{keys}}}}}") as nodes:
        chat = nodes.serve("chat", StrictSlack if integration == SLACK else Hook)
        nodes.post(*alerts(8, to="two", severity="critical"))
        nodes.pass_s(ends_s)
        nodes.post(*alerts(8, to="two", severity="critical"), ends_in_s=0)
        nodes.until(11 * 60)
        assert len(chat.arrived) == 4
        nodes.pass_s(1300)
        assert sorted(set(groups(chat))) == list(range(8))
        assert len(chat.arrived) == 8 + (8 if integration == WEBHOOK else 0)
        assert metrics(nodes, "alertmanager_dispatcher_aggregation_groups") == [0] * size


@pytest.mark.parametrize(("refusing_s", "heard", "size"), [(10, 0, 1), (500, 2, 1), (500, 2, 3)])
def test_a_limiter_before_a_dead_service_does_not_make_its_outage_a_wait_in_line(refusing_s, heard, size):
    with Nodes(config(WEBHOOK), size) as nodes:
        hook = nodes.serve("chat", Hook)
        hook.outage = DOWN
        nodes.post(*alerts(3))
        nodes.pass_s(100)
        hook.outage = as_text(429, "slow down")
        nodes.pass_s(10)
        hook.outage = DOWN if refusing_s == 10 else hook.outage
        nodes.pass_s(90)
        nodes.post(*alerts(2), ends_in_s=0)
        nodes.pass_s(400)
        hook.outage = None
        nodes.pass_s(400)
        assert 2 in groups(hook)
        assert len(set(groups(hook)) - {2}) == heard


@pytest.mark.parametrize(("begins_s", "size"), [(1, 1), (40, 1), (40, 3)])
def test_a_rate_that_lost_requests_have_used_up_does_not_prolong_their_outage(begins_s, size):
    with Nodes(config(WEBHOOK), size, extra="receivers: {one: {pace: 25/5m}}") as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.hosts["chat"].respond(Late(20, DROPPED), node=0)
        nodes.post(*alerts(20))
        nodes.pass_s(begins_s)
        nodes.hosts["chat"].respond(None, node=0)
        nodes.post(*alerts(5, 20))
        nodes.pass_s(60 if begins_s > 20 else 200)
        nodes.post(*alerts(5, 20), ends_in_s=0)
        nodes.pass_s(1000)
        assert (sorted(set(groups(hook))), lost(nodes)) == (list(range(25)), 0)


def test_one_burst_of_lost_requests_that_no_retry_could_follow_is_no_outage():
    with Nodes(config(WEBHOOK, "1m"), extra="receivers: {one: {pace: 25/5m}}") as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.hosts["chat"].respond(Late(20, DROPPED))
        nodes.post(*alerts(25))
        nodes.pass_s(1)
        nodes.hosts["chat"].respond(None)
        nodes.pass_s(49)
        nodes.post(*alerts(25), ends_in_s=0)
        nodes.pass_s(800)
        assert (sorted(set(groups(hook))), lost(nodes)) == (list(range(25)), 0)
