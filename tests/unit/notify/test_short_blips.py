"""An alert flaps in blips that are shorter than ``group_wait``, so that a flush sees it firing only by chance."""

from contextlib import contextmanager

import pytest

from tests.support.escalation import EXTRA, A, flap, got
from tests.support.nodes import Nodes

CONFIG = """
route:
  receiver: pager
  group_by: [alertname]
  group_wait: 2m
  routes: [{receiver: pager, continue: true}, {receiver: lead}]
receivers:
- {name: pager, webhook_configs: [{url: "http://pager/"}]}
- {name: lead, webhook_configs: [{url: "http://lead/"}]}
time_intervals: [{name: always, time_intervals: [{}]}]
"""
BEGIN_S = 100
FIRING_S = 40
PERIOD_S = 220
"""The fifth blip lasts from 880 s to 920 s, so the alert fires when it reaches its ``min_age`` of 900 s."""


@contextmanager
def begun(config=CONFIG, count=1):
    with Nodes(config, count, "pager lead", EXTRA) as nodes:
        nodes.until(BEGIN_S)
        yield nodes


def calls(nodes, receiver):
    return [second - BEGIN_S for second, firing, _ in got(nodes, receiver) if firing]


def test_the_escalation_receiver_is_not_called_for_an_alert_that_nobody_could_acknowledge():
    with begun(count=1) as nodes:
        flap(nodes, A, FIRING_S, PERIOD_S, 10)
        assert (calls(nodes, "pager"), calls(nodes, "lead")) == ([], [])


def test_the_escalation_receiver_is_called_when_such_a_blip_lasts_for_group_wait():
    with begun() as nodes:
        flap(nodes, A, FIRING_S, PERIOD_S, 4)
        nodes.post(A)
        nodes.pass_s(600)
        assert calls(nodes, "lead") == [880 + 120]


def test_a_blip_escalates_on_time_if_the_pager_has_got_its_episode():
    with begun() as nodes:
        flap(nodes, A, 150, PERIOD_S, 1)
        flap(nodes, A, FIRING_S, PERIOD_S, 5)
        assert (calls(nodes, "pager"), calls(nodes, "lead")) == ([120], [900])


@pytest.mark.parametrize("mode", ["fails", "hangs"])
def test_a_blip_escalates_on_time_if_the_pager_has_failed_to_get_its_episode(mode):
    with begun() as nodes:
        nodes.receivers["pager"].mode = mode
        flap(nodes, A, 150, PERIOD_S, 1)
        flap(nodes, A, FIRING_S, PERIOD_S, 5)
        assert calls(nodes, "lead") == [900]


def test_a_blip_escalates_on_time_if_no_pager_is_on_duty():
    config = CONFIG.replace("continue: true", "continue: true, mute_time_intervals: [always]")
    with begun(config) as nodes:
        flap(nodes, A, FIRING_S, PERIOD_S, 6)
        assert calls(nodes, "lead") == [900]
