"""The times at which alerts reach a receiver with a ``min_age``."""

import pytest

from tests.support.services.hosts import DOWN
from tests.unit.notify.one_group import config_of, got_at, nodes_of, play, post

ONE_MINUTE = "receivers: {pager: {min_age: 1m}}"


def test_an_alert_escalates_one_min_age_after_its_arrival_whatever_its_start():
    with nodes_of(config_of(group_interval="5m"), ONE_MINUTE) as nodes:
        post(nodes, "a", began_s=3600)
        nodes.pass_s(100)
        assert got_at(nodes) == [(60, "a")]


@pytest.mark.parametrize(("gap_s", "escalated_s"), [(295, 360), (305, 20 + 305 + 360)])
def test_an_alert_keeps_its_age_through_a_gap_of_less_than_five_minutes(gap_s, escalated_s):
    with nodes_of(extra="receivers: {pager: {min_age: 6m}}") as nodes:
        play(nodes, "a", each_s=20)
        play(nodes, "-a", each_s=gap_s)
        play(nodes, "a", each_s=400)
        assert got_at(nodes) == [(escalated_s, "a")]


@pytest.mark.parametrize(("group_interval", "further_s"), [("30s", 90), ("10m", 120)])
def test_a_further_alert_waits_for_the_shorter_of_group_interval_and_min_age(group_interval, further_s):
    with nodes_of(config_of(group_interval=group_interval), ONE_MINUTE) as nodes:
        play(nodes, "a", "b")
        nodes.pass_s(120)
        assert got_at(nodes) == [(60, "a"), (further_s, "a b")]


def test_an_alert_keeps_its_age_when_time_intervals_switch_the_escalation_receiver():
    config = config_of(
        routes="""[
        {receiver: sms, continue: true, active_time_intervals: [early]},
        {receiver: pager, mute_time_intervals: [early]}]""",
        more="time_intervals: [{name: early, time_intervals: [{times: [{start_time: '07:00', end_time: '08:02'}]}]}]",
    )
    with nodes_of(config, "receivers: {pager: {min_age: 2m}, sms: {min_age: 2m}}") as nodes:
        play(nodes, "a", each_s=240)
        assert (got_at(nodes, "sms"), got_at(nodes)) == ([], [(120, "a")])


def test_a_fallback_does_not_wait_for_its_own_min_age():
    with nodes_of(
        extra="receivers: {pager: {fallback: sms, fallback_after: 10s}, sms: {min_age: 1m}}"
    ) as nodes:
        nodes.hosts["pager"].respond(DOWN)
        play(nodes, "a", each_s=80)
        assert got_at(nodes, "sms") == [(11, "a")]
