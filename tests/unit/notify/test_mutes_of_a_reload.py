"""A mute that a reload or a restart brings does not take away the age that an alert had by then."""

import pytest

from tests.support.nodes import Nodes

CONFIG = """
route:
  receiver: chat
  routes:
  - {matchers: [alertname=Host], receiver: pager, continue: true}
  - {matchers: [alertname=Host], receiver: lead}
receivers:
- {name: chat}
- {name: pager, webhook_configs: [{url: "http://pager/"}]}
- {name: lead, webhook_configs: [{url: "http://lead/"}]}
time_intervals: [{name: early, time_intervals: [{times: [{start_time: "08:00", end_time: "08:20"}]}]}]
"""
WITH_RULE = CONFIG + "inhibit_rules: [{source_matchers: [alertname=Rack], target_matchers: [alertname=Host]}]"
WITH_INTERVAL = CONFIG.replace("receiver: lead}", "receiver: lead, mute_time_intervals: [early]}")


@pytest.mark.parametrize("new", [WITH_RULE, WITH_INTERVAL], ids=["inhibition", "interval"])
@pytest.mark.parametrize("by_restart", [False, True], ids=["reload", "restart"])
def test_ten_minutes_of_a_new_mute_put_the_escalation_off_by_ten_minutes(new: str, by_restart: bool) -> None:
    with Nodes(CONFIG, 1, "pager lead", "receivers: {lead: {min_age: 15m}}") as nodes:
        nodes.post({"alertname": "Host"})
        nodes.post({"alertname": "Rack"}, ends_in_s=1170)
        nodes.until(600)
        nodes.config = new
        nodes.restart(0) if by_restart else nodes.reload()
        nodes.post({"alertname": "Host"}, began_s=571)
        nodes.until(2400)
        called_s = next(one.time_us / 1e6 for one in nodes.notified if one.receiver == "lead")
        assert called_s == pytest.approx(30 + 900 + 600, abs=2)
