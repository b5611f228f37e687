"""What a new configuration makes due is sent at the reload. Alertmanager 0.33.1 does that too."""

import pytest

from tests.support.nodes import Nodes

CONFIG = """
route:
  receiver: page
  group_by: [alertname]
  group_wait: 1s
  routes: [{matchers: [team=db], mute_time_intervals: [day]}]
receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]
time_intervals: [{name: day, time_intervals: [{times: [{start_time: '00:00', end_time: '24:00'}]}]}]
inhibit_rules: [{source_matchers: [alertname=Switch], target_matchers: [alertname=Host]}]
"""


@pytest.mark.parametrize("size", [1, 3])
@pytest.mark.parametrize(
    ("old", "new", "alertname"),
    [
        ("alertname=Host", "alertname=Other", "Host"),
        ("24:00", "00:01", "Backup"),
        (", mute_time_intervals: [day]", "", "Backup"),
        ("page/'}", "page/'}, {url: 'http://page/second'}", "Switch"),
    ],
    ids=["a rule goes", "an interval shrinks", "a route loses its interval", "an integration comes"],
)
def test_what_a_reload_makes_due_does_not_wait_for_group_interval(old, new, alertname, size):
    with Nodes(CONFIG, size) as nodes:
        nodes.post({"alertname": "Switch"}, {"alertname": "Host"}, {"alertname": "Backup", "team": "db"})
        nodes.pass_s(50)
        assert len(nodes.notified) == 1
        nodes.config = CONFIG.replace(old, new)
        nodes.reload()
        for wait_s in (2, 50):
            nodes.pass_s(wait_s)
            (sent,) = nodes.notified[1:]
            assert alertname in sent.group


def test_a_group_that_has_not_been_flushed_since_a_restart_is_flushed_at_the_reload_too():
    with Nodes(CONFIG, 1) as nodes:
        alerts = {"alertname": "Switch"}, {"alertname": "Host"}
        nodes.post(*alerts)
        nodes.pass_s(10)
        nodes.loop.at(nodes.loop.now_us, nodes.nodes[0].stop, lambda: None)
        nodes.pass_s(3)
        nodes.start(0)
        nodes.post(*alerts)
        nodes.pass_s(30)
        assert len(nodes.notified) == 1
        nodes.config = CONFIG.replace("alertname=Host", "alertname=Other")
        nodes.reload()
        nodes.pass_s(2)
        assert "Host" in nodes.notified[-1].group
