"""A page that is due just before a route's quiet time is still sent, as with Alertmanager."""

import pytest

from tests.support.escalation import A, B, got
from tests.support.nodes import Nodes

CONFIG = """
route:
  receiver: sms
  group_by: [alertname]
  routes: [{receiver: pager, INTERVALS}]
receivers:
- {name: pager, webhook_configs: [{url: "http://pager/"}]}
- {name: sms, webhook_configs: [{url: "http://sms/"}]}
time_intervals:
- {name: day, time_intervals: [{times: [{start_time: "00:00", end_time: "08:30"}]}]}
- {name: night, time_intervals: [{times: [{start_time: "08:30", end_time: "24:00"}]}]}
"""
QUIET_S = 1800
"""The nodes begin at 08:00."""
GROUP_WAIT_S = 30


@pytest.fixture(params=["active_time_intervals: [day]", "mute_time_intervals: [night]"])
def config(request):
    return CONFIG.replace("INTERVALS", request.param)


def post_to_be_due(nodes, due_s):
    nodes.until(due_s - GROUP_WAIT_S)
    nodes.post(A)


def test_a_retry_goes_on_when_the_quiet_time_begins(config):
    with Nodes(config, 1, "pager sms", "") as nodes:
        nodes.receivers["pager"].mode = "fails"
        post_to_be_due(nodes, QUIET_S - 15)
        nodes.until(QUIET_S + 10)
        nodes.receivers["pager"].mode = "well"
        nodes.until(QUIET_S + 100)
        assert [counts[1:] for counts in got(nodes, "pager")] == [(1, 0)]


@pytest.mark.parametrize("ends_s", [3600, 60])
def test_the_retry_leaves_out_an_alert_that_has_begun_in_the_quiet_time(ends_s, config):
    with Nodes(config, 1, "pager sms", "") as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.until(QUIET_S - 15 - GROUP_WAIT_S)
        nodes.post(A, ends_in_s=ends_s)
        nodes.until(QUIET_S + 20)
        nodes.post(B)
        nodes.until(QUIET_S + 40)
        nodes.receivers["pager"].mode = "well"
        nodes.until(QUIET_S + 900)
        assert [counts[1:] for counts in got(nodes, "pager")] == [(1, 0)]


def test_the_fallback_gets_it_in_the_quiet_time(config):
    with Nodes(config, 1, "pager sms", "receivers: {pager: {fallback: sms, fallback_after: 2m}}") as nodes:
        nodes.receivers["pager"].mode = "fails"
        post_to_be_due(nodes, QUIET_S - 15)
        nodes.until(QUIET_S + 900)
        assert got(nodes, "sms") == [(QUIET_S - 15 + 120, 1, 0)]


def test_a_node_whose_peer_wait_reaches_into_the_quiet_time_stands_in_for_a_dead_one(config):
    with Nodes(config, 2, "pager sms", "") as nodes:
        post_to_be_due(nodes, QUIET_S - 5)
        nodes.until(QUIET_S - 6)
        nodes.crash(0)
        nodes.until(QUIET_S + 100)
        assert [counts[1:] for counts in got(nodes, "pager")] == [(1, 0)]


def test_the_retries_end_with_the_first_flush_of_the_quiet_time(config):
    with Nodes(config, 1, "pager sms", "") as nodes:
        nodes.receivers["pager"].mode = "fails"
        post_to_be_due(nodes, QUIET_S - 15)
        nodes.until(QUIET_S + 300)
        nodes.receivers["pager"].mode = "well"
        nodes.until(QUIET_S + 1800)
        assert got(nodes, "pager") == []


FALLBACK = "receivers: {pager: {fallback: sms, fallback_after: 2m}}"


@pytest.mark.parametrize(("mode", "interval"), [("fails", "20s"), ("hangs", "1m")])
def test_the_fallback_gets_it_although_flushes_begin_in_the_quiet_time(interval, mode, config):
    config = config.replace("  group_by:", f"  group_interval: {interval}\n  group_by:")
    with Nodes(config, 1, "pager sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = mode
        post_to_be_due(nodes, QUIET_S - 15)
        nodes.until(QUIET_S + 20)
        nodes.post(B)
        nodes.until(QUIET_S + 400)
        nodes.receivers["pager"].mode = "well"
        nodes.until(QUIET_S + 900)
        ((second, firing, _),) = got(nodes, "sms")
        assert (second // 10, firing, got(nodes, "pager")) == ((QUIET_S - 15 + 120) // 10, 1, [])


@pytest.mark.parametrize("count", [1, 2])
def test_a_restart_in_the_quiet_time_does_not_put_the_fallback_off(count, config):
    with Nodes(config, count, "pager sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "fails"
        post_to_be_due(nodes, QUIET_S - 15)
        nodes.until(QUIET_S + 20)
        nodes.restart(0)
        nodes.until(QUIET_S + 200)
        assert [counts[1:] for counts in got(nodes, "sms")] == [(1, 0)]


def test_a_fallback_that_fails_too_does_not_keep_the_quiet_time_away(config):
    with Nodes(config, 1, "pager sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = nodes.receivers["sms"].mode = "fails"
        post_to_be_due(nodes, QUIET_S - 15)
        nodes.until(QUIET_S + 900)
        nodes.receivers["pager"].mode = nodes.receivers["sms"].mode = "well"
        nodes.until(QUIET_S + 1800)
        assert nodes.notified == []


@pytest.mark.parametrize(("is_restarted", "interval"), [(False, "20s"), (True, "5m")])
def test_the_fallback_gets_it_in_the_quiet_time_although_it_has_ended(interval, is_restarted, config):
    config = config.replace("  group_by:", f"  group_interval: {interval}\n  group_by:")
    with Nodes(config, 1, "pager sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "fails"
        post_to_be_due(nodes, QUIET_S - 15)
        nodes.until(QUIET_S + 10)
        nodes.post(A, ends_in_s=0)
        nodes.until(QUIET_S + 60)
        if is_restarted:
            nodes.restart(0)
        nodes.until(QUIET_S + 500)
        nodes.post(B)
        nodes.until(QUIET_S + 900)
        assert [fires for _, fires, _ in got(nodes, "sms") if fires] == [1]
        nodes.config = config.replace("08:30", "23:00")
        nodes.reload()
        nodes.pass_s(330)
        assert any(resolved for _, _, resolved in got(nodes, "sms"))


def test_the_fallback_gets_it_in_the_quiet_time_although_a_new_episode_has_begun(config):
    with Nodes(config, 1, "pager sms", FALLBACK.replace("2m", "10m")) as nodes:
        nodes.receivers["pager"].mode = "fails"
        post_to_be_due(nodes, QUIET_S - 75)
        nodes.until(QUIET_S - 30)
        nodes.post(A, ends_in_s=0)
        nodes.until(QUIET_S + 330)
        nodes.post(A)
        nodes.post(B)
        nodes.until(QUIET_S + 1200)
        assert [counts[1:] for counts in got(nodes, "sms")] == [(1, 0)]


@pytest.mark.parametrize("disturb", ["reload", "restart"])
def test_the_end_of_one_alert_does_not_settle_what_the_fallback_is_owed_of_another(disturb, config):
    config = config.replace("  group_by:", "  group_interval: 20s\n  group_by:")
    with Nodes(config, 1, "pager sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "fails"
        post_to_be_due(nodes, QUIET_S - 35)
        nodes.post(B)
        nodes.until(QUIET_S - 20)
        nodes.post(B, ends_in_s=0)
        nodes.until(QUIET_S + 20)
        nodes.reload() if disturb == "reload" else nodes.restart(0)
        nodes.until(QUIET_S + 600)
        assert [(second // 10, *counts) for second, *counts in got(nodes, "sms")] == [
            ((QUIET_S + 85) // 10, 2, 0)
        ]


def test_the_retries_of_a_fallbacks_repeat_end_with_the_first_flush_of_the_quiet_time(config):
    config = config.replace("  group_by:", "  group_interval: 5m\n  repeat_interval: 7m\n  group_by:")
    with Nodes(config, 1, "pager sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "fails"
        post_to_be_due(nodes, QUIET_S - 1100)
        nodes.until(QUIET_S - 900)
        nodes.receivers["sms"].mode = "fails"
        nodes.until(QUIET_S + 600)
        nodes.receivers["sms"].mode = "well"
        nodes.until(QUIET_S + 900)
        assert len(got(nodes, "sms")) == 1
