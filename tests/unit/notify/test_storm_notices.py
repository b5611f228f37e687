"""A notice names the alerts that wait for a channel's rate, once in a period and only if it has news."""

import gc
import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import pairwise

import pytest

from amfast.receivers.factory import _INTEGRATIONS
from tests.support.nodes import Nodes
from tests.support.recording_server import Reply
from tests.support.services.base import Arrival, Call, Refusal, Service, as_text
from tests.support.services.chats import RocketchatService
from tests.support.services.hook import Hook
from tests.support.services.hosts import too_many
from tests.support.services.slack import SlackService
from tests.support.services.teams import WorkflowService
from tests.unit.notify.destinations import (
    DOWN,
    NOTICE,
    SLACK,
    TEAMS,
    TELEGRAM,
    WEBHOOK,
    Chat,
    LimitedChat,
    config,
    metrics,
    notices,
    singles,
)


def storm(count: int, start: int = 0, severity: str = "warning", name: str = "Down", **labels: str) -> list:
    numbers = range(start, start + count)
    return [{"i": f"g{one}g", "alertname": f"{name}{one}", "severity": severity, **labels} for one in numbers]


def named(*arrivals: Arrival) -> set[int]:
    return {int(number) for one in arrivals for number in re.findall(r"Down(\d+)", one.text)}


@contextmanager
def teams(
    size: int = 1, extra: str = "", interval: str = "5m", rules: str = ""
) -> Iterator[tuple[Nodes, Service]]:
    with Nodes(config(TEAMS, interval) + rules, size, extra=extra) as nodes:
        yield nodes, nodes.serve("chat", WorkflowService)


@pytest.mark.parametrize("size", [1, 3])
def test_a_storm_is_named_at_once_and_once_and_its_messages_follow(size: int) -> None:
    with teams(size) as (nodes, chat):
        nodes.post(*storm(60))
        nodes.pass_s(1000)
    (notice,) = notices(chat)
    assert notice.at_s < 1
    assert "41 messages are waiting" in notice.text
    assert named(notice) == set(range(60))
    assert (len(singles(chat)), chat.refused) == (60, [])


@pytest.mark.parametrize(
    ("count", "extra"), [(39, ""), (60, "receivers: {one: {storm_notices: false}}")], ids=["short", "off"]
)
def test_there_is_no_notice_of_a_short_queue_or_where_the_key_is_off(count: int, extra: str) -> None:
    with teams(extra=extra) as (nodes, chat):
        nodes.post(*storm(count))
        nodes.pass_s(610)
    assert (notices(chat), len(chat.arrived)) == ([], count)


def test_a_storm_whose_groups_take_seconds_to_line_up_holds_up_no_message_and_opens_the_next_period() -> None:
    with teams() as (nodes, chat):
        for number in range(60):
            nodes.post(*storm(1, number))
            nodes.pass_s(0.05)
        assert len(singles(chat)) == 20
        assert singles(chat)[-1].at_s < 19 * 0.05 + 1
        nodes.pass_s(300)
    assert named(*chat.arrived) == set(range(60))


def test_a_webhook_gets_no_notice() -> None:
    with Nodes(config(WEBHOOK), extra="receivers: {one: {pace: 5/1m}}") as nodes:
        hook = nodes.serve("chat", Hook)
        nodes.post(*storm(20))
        nodes.pass_s(10)
    assert len(hook.calls) == 4


def test_a_notice_names_nothing_of_a_receiver_whose_key_is_off() -> None:
    with teams(extra="receivers: {two: {storm_notices: false}}") as (nodes, chat):
        nodes.post(*storm(50))
        nodes.post(*storm(10, 50, name="Bot", to="two"))
        nodes.pass_s(5)
    (notice,) = notices(chat)
    assert "Bot" not in notice.text


def test_a_notice_names_nothing_that_was_muted_while_it_waited() -> None:
    rules = "inhibit_rules: [{source_matchers: [i=cause], target_matchers: [severity=info]}]"
    with teams(interval="1h", rules=rules) as (nodes, chat):
        nodes.post(*storm(25, severity="critical"))
        nodes.pass_s(1)
        nodes.post(*storm(50, 100), *storm(10, 200, "info", "Muted"))
        nodes.pass_s(10)
        nodes.post({"i": "cause"})
        nodes.pass_s(295)
    (notice,) = notices(chat)
    assert "Muted" not in notice.text
    assert named(*chat.arrived) == {*range(25), *range(100, 150)}


def test_behind_critical_alerts_a_notice_takes_no_permit_of_this_period_and_one_of_the_next() -> None:
    with teams() as (nodes, chat):
        nodes.post(*storm(100, severity="critical"))
        nodes.pass_s(299)
        assert (len(singles(chat)), notices(chat)) == (25, [])
        nodes.pass_s(5)
    assert (len(singles(chat)), len(notices(chat))) == (49, 1)
    assert named(*chat.arrived) == set(range(100))


def test_a_notice_leaves_the_last_permit_to_a_critical_alert() -> None:
    with teams(extra="receivers: {one: {pace: 5/5m}}") as (nodes, chat):
        nodes.post(*storm(20))
        nodes.pass_s(10)
        nodes.post(*storm(1, 99, "critical"))
        nodes.pass_s(1)
        assert 99 in named(*singles(chat))
        nodes.pass_s(295)
    assert named(*chat.arrived) == {*range(20), 99}


def test_the_whole_reserve_is_left_to_critical_alerts_that_come_after_the_notice() -> None:
    with teams() as (nodes, chat):
        nodes.post(*storm(60))
        nodes.pass_s(30)
        nodes.post(*storm(5, 100, "critical"))
        nodes.pass_s(2)
    assert (len(notices(chat)), named(*singles(chat)[19:])) == (1, set(range(100, 105)))


def test_each_channel_of_a_destination_gets_the_notice_of_its_own_alerts() -> None:
    one, two = (TELEGRAM.replace("chat_id", f"message_thread_id: {topic}, chat_id") for topic in (11, 22))
    with Nodes(config(one, "1m", two)) as nodes:
        chat = nodes.serve("chat", LimitedChat)
        nodes.post(*storm(40))
        nodes.post(*storm(40, 500, to="two"))
        nodes.pass_s(70)
    by_topic = {11: set(), 22: set()}
    for call in chat.calls:
        message = json.loads(call.body)
        by_topic[int(message["message_thread_id"])] |= set(
            map(int, re.findall(r"Down(\d+)", message["text"]))
        )
    assert by_topic == {11: set(range(40)), 22: set(range(500, 540))}


def test_the_notices_of_many_channels_leave_most_permits_to_the_messages() -> None:
    keys = "api_url: 'http://chat', token: t, token_id: i, channel: '#{{ .CommonLabels.team }}'"
    with Nodes(config(f"rocketchat_configs: [{{{keys}}}]")) as nodes:
        chat = nodes.serve("chat", RocketchatService)
        for minute in range(8):
            for team in range(10):
                nodes.post(*storm(2, 100 * minute + 2 * team, team=str(team)))
            nodes.pass_s(60)
    assert len(singles(chat)) > 2 * len(notices(chat)) > 0


def test_a_storm_that_was_muted_after_its_notice_is_named_again_when_the_mute_ends() -> None:
    rules = "inhibit_rules: [{source_matchers: [i=cause], target_matchers: [severity=warning]}]"
    with teams(rules=rules) as (nodes, chat):
        nodes.post(*storm(100))
        nodes.pass_s(100)
        nodes.post({"i": "cause"})
        nodes.pass_s(1000)
        nodes.post({"i": "cause"}, ends_in_s=0)
        nodes.pass_s(310)
    assert len(notices(chat)) == 2


def test_an_alert_that_is_over_waits_for_a_notice_that_has_space_for_its_name() -> None:
    alerts = storm(130, name="Very" * 15 + "Down")
    with Nodes(config(TELEGRAM, "10s")) as nodes:
        chat = nodes.serve("chat", LimitedChat)
        nodes.post(*alerts)
        nodes.pass_s(5)
        nodes.post(*alerts, ends_in_s=0)
        nodes.pass_s(400)
    assert named(*chat.arrived) == set(range(130))


def test_names_that_did_not_fit_go_first_in_the_next_period() -> None:
    with Nodes(config(TELEGRAM)) as nodes:
        chat = nodes.serve("chat", LimitedChat)
        nodes.post(*storm(100, name="Very" * 15 + "Down"))
        nodes.pass_s(130)
    first, second = notices(chat)
    assert second.at_s - first.at_s >= 60
    assert len(named(first)) < 70
    assert named(*[one for one in chat.arrived if one.at_s <= second.at_s]) == set(range(100))


def test_the_names_that_do_not_fit_are_those_whose_own_messages_come_next() -> None:
    with Nodes(config(TELEGRAM)) as nodes:
        chat = nodes.serve("chat", LimitedChat)
        nodes.post(*storm(85, name="Very" * 15 + "Down"))
        nodes.pass_s(65)
    assert named(notices(chat)[0], *singles(chat)) == set(range(85))


def test_slack_gets_a_notice_once_it_has_refused_a_message() -> None:
    with Nodes(config(SLACK)) as nodes:
        chat = nodes.serve("chat", SlackService)
        nodes.post(*storm(100))
        nodes.pass_s(130)
    (notice,) = notices(chat)
    assert notice.at_s < 5
    assert len(singles(chat)) == 100


def test_the_next_node_names_further_alerts_when_the_first_has_died() -> None:
    with teams(2, interval="15s") as (nodes, chat):
        nodes.post(*storm(70))
        nodes.pass_s(60)
        nodes.without_probes().crash(0)
        nodes.post(*storm(5, 70, "info"))
        nodes.pass_s(290)
    assert [round(second.at_s - first.at_s, -1) for first, second in pairwise(notices(chat))] == [320]
    assert named(*chat.arrived) == set(range(75))
    assert chat.refused == []


def test_a_reload_causes_no_second_notice_and_frees_the_old_integration() -> None:
    def integrations() -> int:
        gc.collect()
        return sum(isinstance(one, _INTEGRATIONS["msteamsv2"]) for one in gc.get_objects())

    with teams() as (nodes, chat):
        nodes.post(*storm(70))
        nodes.pass_s(10)
        before = integrations()
        nodes.config = config(TEAMS, "4m")
        nodes.reload()
        nodes.pass_s(400)
        assert 0 < integrations() <= before
    assert len(notices(chat)) == 1


@pytest.mark.parametrize("size", [1, 2])
def test_a_storm_that_is_over_ends_with_a_notice_and_the_messages_of_one_more_period(size: int) -> None:
    with teams(size, interval="1m") as (nodes, chat):
        nodes.post(*storm(100))
        nodes.pass_s(50)
        nodes.post(*storm(100), ends_in_s=0)
        nodes.pass_s(1300)
        assert metrics(nodes, "alertmanager_dispatcher_aggregation_groups") == [0] * size
    second = notices(chat)[1]
    (replaced,) = map(int, re.findall(r"(\d+) of the resolved alerts get no messages", second.text))
    assert named(second) >= set(range(100)) - named(*singles(chat))
    assert 100 - 19 - 25 <= replaced < 100 - 19 - 20
    assert len(singles(chat)) == 2 * (100 - replaced)


class Picky(LimitedChat):
    """Refuses every notice."""

    reply = as_text(400)

    def answer(self, call: Call) -> Reply:
        if NOTICE.search(call.body.decode()):
            raise Refusal("content", self.reply)
        return super().answer(call)


@pytest.mark.parametrize("status", [400, 429, 500])
def test_alerts_that_are_over_get_their_own_messages_if_the_notice_fails(status: int) -> None:
    with Nodes(config(TELEGRAM, "10s")) as nodes:
        chat = nodes.serve("chat", Picky)
        chat.reply = as_text(status)
        nodes.post(*storm(45))
        nodes.pass_s(5)
        nodes.post(*storm(45), ends_in_s=0)
        nodes.pass_s(600)
    assert named(*[one for one in chat.arrived if "Firing" in one.text]) == set(range(45))
    assert len(chat.refused) < 25


@contextmanager
def paced(pace: str, size: int = 1) -> Iterator[tuple[Nodes, Service]]:
    """A chat with a small rate, for which a few alerts are a storm."""
    private_chat = TELEGRAM.replace("-5", "5")
    with Nodes(config(private_chat), size, extra=f"receivers: {{one: {{pace: {pace}}}}}") as nodes:
        yield nodes, nodes.serve("chat", Chat)


def test_a_notice_takes_a_place_in_the_first_period_and_is_not_repeated_without_changes() -> None:
    with paced("10/30s") as (nodes, chat):
        nodes.post(*storm(26, severity="error"))
        nodes.pass_s(40)
    assert [one.at_s // 30 for one in notices(chat)] == [0]
    assert [one.at_s // 30 for one in singles(chat)] == [0] * 7 + [1] * 8


def test_under_a_pace_of_fewer_than_ten_messages_the_first_notice_opens_the_second_period() -> None:
    with paced("9/30s") as (nodes, chat):
        nodes.post(*storm(20, severity="error"))
        nodes.pass_s(35)
    assert [int(one.at_s) for one in notices(chat)] == [30]


def test_the_second_node_sends_the_next_notice_after_a_crash_of_the_first() -> None:
    with paced("10/30s", 2) as (nodes, chat):
        nodes.post(*storm(24))
        nodes.pass_s(20)
        nodes.without_probes().crash(0)
        nodes.post(*storm(2, 24))
        nodes.pass_s(50)
    assert [max(named(one)) for one in notices(chat)] == [23, 25]
    assert notices(chat)[0].at_s < 1


def test_three_nodes_send_one_notice() -> None:
    with paced("10/1m", 3) as (nodes, chat):
        nodes.post(*storm(20))
        nodes.pass_s(65)
    assert [int(one.at_s) for one in notices(chat)] == [0]


def test_an_outage_causes_no_notice() -> None:
    with paced("5/30s") as (nodes, chat):
        chat.outage = DOWN
        nodes.post(*storm(10))
        nodes.pass_s(5)
    assert [call for call in chat.calls if NOTICE.search(call.body.decode())] == []


def test_a_short_queue_that_more_urgent_messages_keep_passing_gets_a_notice_after_one_period() -> None:
    with paced("5/1m") as (nodes, chat):
        for number, at_s in enumerate((0, 15, 30, 45, 46, 58, 73, 88, 103, 118)):
            nodes.until_elapsed(at_s)
            nodes.post(*storm(1, number, "info" if at_s == 46 else "error"))
        nodes.pass_s(5)
    assert [(round(one.at_s, -1), 4 in named(one)) for one in notices(chat)] == [(120, True)]


@pytest.mark.parametrize(("pace", "count", "period_s"), [("1/5s", 9, 30), ("1/40s", 5, 80)])
def test_notices_are_at_least_30_s_and_two_messages_apart(pace: str, count: int, period_s: int) -> None:
    with paced(pace) as (nodes, chat):
        for start in (0, count):
            nodes.post(*storm(count, start))
            nodes.pass_s(0.8 * period_s)
    gaps_s = [second.at_s - first.at_s for first, second in pairwise(notices(chat))]
    assert gaps_s == pytest.approx([period_s], abs=3)


def test_notices_are_a_minute_apart_where_a_rate_is_kept_only_after_a_429() -> None:
    with Nodes(config(SLACK)) as nodes:
        chat = nodes.serve("chat", SlackService)
        nodes.hosts["chat"].respond(too_many(1), None)
        nodes.post(*storm(1))
        nodes.pass_s(0.5)
        nodes.post(*storm(64, 1))
        nodes.pass_s(3)
        nodes.post(*storm(4, 65))
        nodes.pass_s(62)
    gaps_s = [second.at_s - first.at_s for first, second in pairwise(notices(chat))]
    assert gaps_s == pytest.approx([60], abs=3)


def test_a_channel_with_one_queued_message_gets_no_notice_beside_the_storm_of_another() -> None:
    keys = "api_url: 'http://chat', token: t, token_id: i, channel: '#{{ .CommonLabels.team }}'"
    with Nodes(config(f"rocketchat_configs: [{{{keys}}}]")) as nodes:
        chat = nodes.serve("chat", RocketchatService)
        nodes.post(*storm(25, team="stormy"))
        nodes.pass_s(5)
        nodes.post(*storm(1, 99, "info", team="calm"))
        nodes.pass_s(180)
    assert [bool(NOTICE.search(one.text)) for one in chat.arrived if 99 in named(one)] == [False]
