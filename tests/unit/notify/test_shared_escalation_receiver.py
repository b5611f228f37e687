"""One escalation receiver has the alerts of two teams in one group. Each alert goes by the routes of its own team."""

import pytest

from tests.support.escalation import A, B, flap, got
from tests.support.nodes import Nodes

CONFIG = """
route:
  receiver: quick
  group_by: [alertname]
  routes:
  - {receiver: quick, matchers: [host=a], continue: true}
  - {receiver: calm, matchers: [host=b], group_wait: 5m, continue: true}
  - {receiver: lead}
receivers:
- {name: quick, webhook_configs: [{url: "http://quick/"}]}
- {name: calm, webhook_configs: [{url: "http://calm/"}]}
- {name: lead, webhook_configs: [{url: "http://lead/"}]}
- {name: day, webhook_configs: [{url: "http://day/"}]}
time_intervals: [{name: day, time_intervals: [{times: [{start_time: "07:00", end_time: "09:00"}]}]}]
"""
RECEIVERS = "quick calm lead day"
EXTRA = "receivers: {lead: {min_age: 15m}}"


def open_group(nodes, labels):
    nodes.post(labels, ends_in_s=9000)
    nodes.until(400)
    nodes.request("POST", f"/acknowledgements?filter=host%3D{labels['host']}", {"createdBy": "ada"})


@pytest.mark.parametrize("begin_s", [500, 620, 740])
def test_an_alert_that_its_pager_gets_escalates_although_a_calmer_team_has_opened_the_group(begin_s):
    with Nodes(CONFIG, 1, RECEIVERS, EXTRA) as nodes:
        open_group(nodes, B)
        nodes.until(begin_s)
        flap(nodes, A, 100, 240, 6)
        assert got(nodes)[0][:2] == (begin_s + 4 * 240 + 30, 1)


@pytest.mark.parametrize("begin_s", [470, 590])
def test_blips_that_their_pager_is_spared_do_not_escalate_although_a_quicker_team_has_opened_the_group(
    begin_s,
):
    with Nodes(CONFIG, 1, RECEIVERS, EXTRA) as nodes:
        open_group(nodes, A)
        nodes.until(begin_s)
        flap(nodes, B, 40, 220, 10)
        assert [counts for counts in got(nodes, "calm") + got(nodes) if counts[1]] == []


def test_an_alert_keeps_its_age_although_the_first_of_its_group_has_no_escalation_receiver_by_day():
    escalations = """\
  - {receiver: day, matchers: [host=a], active_time_intervals: [day], continue: true}
  - {receiver: lead, mute_time_intervals: [day]}
"""
    extra = "receivers: {lead: {min_age: 15m}, day: {min_age: 15m}}"
    with Nodes(CONFIG.replace("  - {receiver: lead}\n", escalations), 1, RECEIVERS, extra) as nodes:
        nodes.post(B, ends_in_s=9000)
        nodes.until(1000)
        nodes.post(A, ends_in_s=9000)
        nodes.until(5000)
        assert got(nodes)[0] == (3600, 1, 0)
        assert [second >= 3600 + 900 for second, firing, _ in got(nodes) if firing == 2] == [True]
