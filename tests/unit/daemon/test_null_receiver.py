"""A flush for a receiver without integrations copies no texts of its alerts, so no stage may ask for them."""

import logging

import pytest

from tests.support.nodes import Nodes

CONFIG = """
route:
  receiver: 'null'
  group_by: [alertname]
  group_wait: 1s
  group_interval: 10s
  routes:
  - {matchers: [alertname=Quiet], mute_time_intervals: [day]}
  - {matchers: [alertname=Shift], active_time_intervals: [day], continue: true}
  - {matchers: [alertname=Shift], mute_time_intervals: [day], group_by: [alertname, team]}
receivers: [{name: 'null'}, {name: page, webhook_configs: [{url: 'http://page/'}]}]
time_intervals: [{name: day, time_intervals: [{times: [{start_time: '00:00', end_time: '08:01'}]}]}]
inhibit_rules: [{source_matchers: [alertname=Switch], target_matchers: [alertname=Host]}]
"""
ALERTS = [{"alertname": name} for name in ("Switch", "Host", "Quiet", "Shift", "Silenced", "Acknowledged")]


@pytest.mark.parametrize(
    ("size", "renewal", "settings"),
    [(1, Nodes.restart, ""), (2, Nodes.replace, "min_age: 15s"), (1, Nodes.restart, "fallback: page")],
)
def test_alerts_that_go_nowhere_come_and_go_without_an_error(renewal, settings, size, tmp_path, caplog):
    extra = f"receivers: {{'null': {{{settings}}}}}"
    with Nodes(CONFIG, size, extra=extra).with_histories(tmp_path) as nodes:
        nodes.silence("alertname=Silenced", for_s=1000)
        nodes.post(*ALERTS, began_s=600)
        nodes.pass_s(12)
        status, _ = nodes.request(
            "POST", "/acknowledgements?filter=alertname=Acknowledged", {"createdBy": "ada"}
        )
        assert status == 200
        nodes.pass_s(12)
        renewal(nodes, 0)
        nodes.pass_s(30)
        nodes.post(*ALERTS, began_s=600)
        nodes.reload()
        nodes.pass_s(12)
        nodes.post(*ALERTS, began_s=600, ends_in_s=0)
        nodes.pass_s(30)
        assert [record.getMessage() for record in caplog.records if record.levelno >= logging.ERROR] == []
        assert not list(nodes.nodes[0].app.timers())
        assert not nodes.notified
