"""A node to which nothing happens wakes only for what has to be polled."""

import pytest

from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: page}
receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]
"""
WATCHERS = """
expect: [{name: backup, matchers: [alertname=Backup], within: 1d}]
silences: {remind_before: 10m}
"""


@pytest.mark.parametrize("extra", ["", WATCHERS], ids=["plain", "with watchers"])
def test_an_idle_node_sets_fewer_than_75_timers_a_minute(tmp_path, monkeypatch, extra):
    with Nodes(CONFIG, extra=extra).with_histories(tmp_path) as nodes:
        nodes.post({"alertname": "Backup"})
        nodes.silence("alertname=Other", for_s=7200)
        nodes.pass_s(200)
        timers, call_at = [], nodes.loop.call_at

        def counted(*args, **options):
            timers.append(args)
            return call_at(*args, **options)

        monkeypatch.setattr(nodes.loop, "call_at", counted)
        nodes.pass_s(600)
        assert len(timers) < 750


def test_a_resting_watcher_logs_a_heartbeat_anew_when_the_clock_is_set():
    with Nodes(CONFIG, extra=WATCHERS.replace("1d", "30m")) as nodes:
        nodes.post({"alertname": "Backup"}, ends_in_s=60)
        nodes.pass_s(60)
        nodes.nodes[0].wall.wrong_ns += 3600 * 10**9
        nodes.pass_s(60)
        nodes.restart(0)
        nodes.pass_s(600)
        assert nodes.get("alerts?filter=alertname%3DHeartbeatMissing") == []
