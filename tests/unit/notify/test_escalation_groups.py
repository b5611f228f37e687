"""When the groups of an escalation and of its primary route flush. With this ``repeat_interval`` each flush shows."""

from contextlib import contextmanager

import pytest

from amfast.model.timestamp import NS
from amfast.notify.escalation.group import Escalation, EscalationGroup
from amfast.programs.virtual.loop import START_NS
from tests.support.escalation import got
from tests.support.nodes import Nodes

CONFIG = """
route:
  receiver: pager
  group_wait: 5s
  group_interval: 50s
  repeat_interval: 1s
  routes:
  - {receiver: lead, group_interval: LEAD_INTERVAL, continue: true}
  - {matchers: [host=patient], group_wait: 20s}
  - {receiver: pager}
receivers:
- {name: pager, webhook_configs: [{url: "http://pager/"}]}
- {name: lead, webhook_configs: [{url: "http://lead/"}]}
inhibit_rules: [{source_matchers: [host=switch], target_matchers: [host=a]}]
"""


@contextmanager
def outage(lead_interval="1h", ends_s=10_000):
    """Host a fails at 45 s. So the pager's flushes are at each multiple of 50 s, and an escalation is due at 145 s."""
    config = CONFIG.replace("LEAD_INTERVAL", lead_interval)
    with Nodes(config, 1, "pager lead", "receivers: {lead: {min_age: 100s}}") as nodes:
        fire(nodes, "a", 45, ends_s)
        yield nodes


def fire(nodes, hosts, from_s, until_s=10_000, began_s=0):
    nodes.until(from_s)
    alerts = [{"alertname": "Down", "host": host} for host in hosts.split()]
    nodes.post(*alerts, ends_in_s=until_s - from_s, began_s=began_s)


def paged_s(nodes, receiver, until_s):
    nodes.until(until_s)
    return [second for second, firing, _ in got(nodes, receiver) if firing]


def group_of(nodes, receiver):
    groups = nodes.nodes[0].app._coordinator.dispatcher.groups()
    return next((group for group in groups if group.rows.receiver == receiver), None)


def now_us(nodes):
    return nodes.nodes[0].app._clock.monotonic_us()


def second_of(nodes, monotonic_us):
    return round(nodes.now_s + (monotonic_us - now_us(nodes)) / 1e6)


def next_flush_s(nodes, receiver):
    return second_of(nodes, group_of(nodes, receiver).due_us)


@pytest.mark.parametrize(
    ("third_ends_s", "expected"),
    [(180, [165, 265, 315]), (163, [265, 315]), (205, [165])],
    ids=["another flap", "shorter than group_wait", "seen by a regular flush"],
)
def test_after_two_flaps_an_alert_pages_in_an_extra_flush_until_a_regular_flush_sees_it(
    third_ends_s, expected
):
    with outage() as nodes:
        for span_s in ((60, 80), (110, 130), (160, third_ends_s), (260, 280), (310, 330)):
            fire(nodes, "x", *span_s)
        assert [second for second in paged_s(nodes, "pager", 340) if second % 50] == expected


@pytest.mark.parametrize(
    ("posts", "expected"),
    [(["u", "v", "w", "x", "y"], [157, 163, 169, 175]), (["u v w x y", "z"], [157, 163])],
    ids=["one by one", "together"],
)
def test_flaps_get_four_flushes_in_a_row_and_those_that_come_together_share_one(posts, expected):
    with outage() as nodes:
        for flush_s in (50, 100, 150):
            for position, hosts in enumerate(posts):
                begin_s = flush_s + 2 + 6 * position
                fire(nodes, hosts, begin_s, begin_s + 8)
        assert [second for second in paged_s(nodes, "pager", 199) if second % 50] == expected


def test_flaps_add_up_although_their_group_ends_in_between():
    with outage(ends_s=80) as nodes:
        fire(nodes, "x", 60, 80)
        for begin_s in (145, 245):
            fire(nodes, "a", begin_s, begin_s + 35)
            fire(nodes, "x", begin_s + 15, begin_s + 35)
        assert paged_s(nodes, "pager", 290) == [50, 150, 250, 265]


def test_an_alert_that_comes_old_enough_calls_the_escalation_receiver_after_the_group_wait_of_its_primary_route():
    with outage() as nodes:
        fire(nodes, "patient", 60, began_s=200)
        assert next_flush_s(nodes, "lead") == 80


@pytest.mark.parametrize("first_ends_s", [150, 10_000])
def test_an_escalation_receiver_with_a_long_interval_is_called_on_time_for_the_next_alert(first_ends_s):
    with outage(ends_s=first_ends_s) as nodes:
        fire(nodes, "b", 160)
        assert paged_s(nodes, "lead", 270) == [145, 260]


def test_a_reload_does_not_move_the_call_for_a_further_alert():
    with outage(ends_s=300) as nodes:
        fire(nodes, "b", 250)
        nodes.until(320)
        nodes.reload()
        assert paged_s(nodes, "lead", 400) == [145, 350]


def test_a_reload_does_not_call_the_escalation_receiver_early_because_the_group_has_lately_lost_an_alert():
    with outage("50s") as nodes:
        fire(nodes, "over", 46, 60)
        nodes.until(210)
        nodes.reload()
        assert [second for second in paged_s(nodes, "lead", 260) if second > 200] == [250]


@pytest.mark.parametrize("inhibited_s", [(46, 66), (60, 80)], ids=["at a flush", "between flushes"])
def test_an_inhibition_that_has_ended_before_a_reload_puts_the_escalation_off_by_its_length(inhibited_s):
    with outage("50s") as nodes:
        fire(nodes, "switch", *inhibited_s)
        nodes.until(90)
        nodes.reload()
        assert paged_s(nodes, "lead", 199) == [165]


def test_a_silence_that_ends_while_its_alert_is_out_of_the_group_puts_the_escalation_off_by_its_length():
    with outage("50s", ends_s=70) as nodes:
        nodes.until(48)
        nodes.silence("host=a", for_s=60)
        fire(nodes, "b", 90, 170)
        fire(nodes, "a", 160)
        assert paged_s(nodes, "lead", 240) == [205]


def test_an_inhibition_that_new_rules_have_forgotten_does_not_age_an_alert_that_fires_again():
    with outage("50s", ends_s=255) as nodes:
        fire(nodes, "switch", 45, 280)
        nodes.silence("host=a", for_s=10)
        nodes.until(210)
        nodes.config = nodes.config.replace("inhibit_rules: [", "inhibit_rules: [{source_matchers: [x=y]}, ")
        nodes.reload()
        fire(nodes, "a", 260)
        nodes.until(399)
        assert next(second for second, firing, _ in got(nodes, "lead") if second >= 300 and firing) == 380


def test_a_flap_is_paged_in_an_extra_flush_although_a_reload_comes_within_its_group_wait():
    with outage() as nodes:
        for span_s in ((60, 80), (110, 130), (160, 180)):
            fire(nodes, "x", *span_s)
        nodes.until(162)
        nodes.reload()
        assert [second for second in paged_s(nodes, "pager", 199) if second % 50] == [165]


def test_an_escalated_alert_that_flaps_does_not_call_the_escalation_receiver_in_an_extra_flush():
    with outage("50s", ends_s=147) as nodes:
        fire(nodes, "young", 146)
        fire(nodes, "a", 160)
        assert paged_s(nodes, "lead", 210) == [145, 200]


@pytest.mark.parametrize(
    ("host", "fires_s", "expected_s"),
    [("x", 210, 215), ("x", 160, 240), ("x", 238, 240), ("other", 210, 240)],
    ids=["moved", "too soon after the last call", "never put off", "not in a gap"],
)
def test_the_flushes_of_an_escalation_receiver_move_to_an_old_alert_that_they_have_found_in_a_gap(
    host, fires_s, expected_s
):
    config = CONFIG.replace("LEAD_INTERVAL", "50s, repeat_interval: 1h")
    with Nodes(config, 1, "pager lead", "receivers: {lead: {min_age: 100s}}") as nodes:
        fire(nodes, "x", 35, 130)
        fire(nodes, "a", 35.1)
        fire(nodes, host, fires_s)
        nodes.until(max(fires_s, 191))
        assert next_flush_s(nodes, "lead") == expected_s


def test_only_the_group_of_an_escalation_receiver_takes_the_timers_of_other_routes():
    with outage() as nodes:
        assert not isinstance(group_of(nodes, "pager"), EscalationGroup)
        assert group_of(nodes, "lead").primaries.group_interval_ns == 50 * NS


def test_episodes_that_turn_out_older_flush_only_a_receiver_that_awaits_an_escalation():
    with outage() as nodes:
        for time_s, expected_s in ((60, [100, 60]), (160, [200, 3650])):
            nodes.until(time_s)
            group_of(nodes, "lead").on_older_episodes()
            assert [next_flush_s(nodes, receiver) for receiver in ("pager", "lead")] == expected_s


@pytest.mark.parametrize(("learnt_s", "expected_s"), [(210, 245), (260, 260)])
def test_a_further_episode_that_turns_out_older_flushes_the_escalation_receiver_once_it_has_rested(
    learnt_s, expected_s
):
    config = CONFIG.replace("LEAD_INTERVAL", "150s, repeat_interval: 1h")
    with Nodes(config, 1, "pager lead", "receivers: {lead: {min_age: 100s}}") as nodes:
        fire(nodes, "a", 45)
        fire(nodes, "b", 190)
        nodes.until(learnt_s)
        assert next_flush_s(nodes, "lead") == 290
        group_of(nodes, "lead").on_older_episodes()
        assert next_flush_s(nodes, "lead") == expected_s


def test_an_escalation_receiver_looks_for_mutes_as_often_as_the_primary_route_until_it_is_called():
    with outage() as nodes:
        nodes.until(61)
        assert next_flush_s(nodes, "lead") == 100
        quiet = Escalation(flushed_ns=START_NS + 50 * NS)
        lately_called = quiet._replace(passed_ns=START_NS + 5 * NS)
        for escalation, expected_s in (
            (quiet, 100),
            (quiet._replace(watch_ns=20 * NS), 70),
            (quiet._replace(watch_ns=20 * NS, has_begun=True), None),
            (lately_called, None),
            (lately_called._replace(watch_ns=20 * NS), 110),
        ):
            watch_us = group_of(nodes, "lead").next_check_us(now_us(nodes), {Escalation: escalation})
            assert (watch_us and second_of(nodes, watch_us)) == expected_s, escalation


def test_an_escalation_receiver_with_the_interval_of_the_primary_route_needs_no_further_look_for_mutes():
    with outage("50s") as nodes:
        nodes.until(60)
        lead = group_of(nodes, "lead")
        assert lead.next_check_us(now_us(nodes), lead.stage_state) is None


def test_a_quiet_route_without_a_twin_keeps_no_group_for_a_resolution_that_nobody_wants():
    config = """
route: {receiver: pager, group_wait: 5s, group_interval: 50s, routes: [{mute_time_intervals: [break]}]}
receivers: [{name: pager, webhook_configs: [{url: "http://pager/", send_resolved: false}]}]
time_intervals: [{name: break, time_intervals: [{times: [{start_time: "08:01", end_time: "09:00"}]}]}]
"""
    with Nodes(config, 1, "pager") as nodes:
        fire(nodes, "a", 45, 80)
        assert paged_s(nodes, "pager", 110) == [50]
        assert group_of(nodes, "pager") is None
