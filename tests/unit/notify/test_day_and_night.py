"""Two routes with the same matchers and receiver share their entries in the log. One may be in its quiet time."""

import pytest

from tests.support.nodes import Nodes
from tests.unit.notify.test_min_age import EXTRA, A, B, got

CONFIG = """
route:
  receiver: pager
  group_by: [alertname]
  routes:
  - {receiver: pager, continue: true}
  - {receiver: lead, continue: true, FIRST}
  - {receiver: lead, mute_time_intervals: [day]}
receivers:
- {name: pager, webhook_configs: [{url: "http://pager/"}]}
- {name: lead, webhook_configs: [{url: "http://lead/"}]}
time_intervals: [{name: day, time_intervals: [{times: [{start_time: "07:00", end_time: "09:00"}]}]}]
"""
NIGHT_S = 3600
"""The nodes begin at 08:00."""


@pytest.mark.parametrize("count", [1, 2])
@pytest.mark.parametrize("first", ["active_time_intervals: [day]", "repeat_interval: 1h"])
@pytest.mark.parametrize("begin_s", [100, NIGHT_S - 890, NIGHT_S - 400, NIGHT_S + 100])
def test_the_route_that_is_quiet_does_not_stop_the_escalation_of_the_other(begin_s, first, count):
    with Nodes(CONFIG.replace("FIRST", first), count, "pager lead", EXTRA) as nodes:
        nodes.until(begin_s)
        nodes.post(A)
        nodes.pass_s(1500)
        assert set(got(nodes)) == {(begin_s + 900, 1, 0)}


@pytest.mark.parametrize("count", [1, 2])
def test_without_send_resolved_the_end_of_one_alert_repeats_no_other(count):
    config = CONFIG.replace("FIRST", "active_time_intervals: [day]")
    with Nodes(config.replace('lead/"', 'lead/", send_resolved: false'), count, "pager lead", "") as nodes:
        nodes.post(A, ends_in_s=1500)
        nodes.post(B, ends_in_s=400)
        nodes.pass_s(2400)
        nodes.post(B)
        nodes.pass_s(100)
        assert [counts[1:] for counts in got(nodes)] == [(2, 0), (1, 0)]
