"""A node to which nothing happens wakes only for what has to be polled."""

import os
from pathlib import Path
from unittest.mock import patch

import pytest

from amfast.history.batch import EventRow
from amfast.history.extent import Progress
from amfast.history.history import WRITE_S, History
from amfast.history.store import HistoryStore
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


def test_repeated_alerts_do_not_wake_the_history(tmp_path):
    with Nodes(CONFIG).with_histories(tmp_path) as nodes:
        nodes.post({"alertname": "Backup"})
        nodes.pass_s(60)
        with patch.object(History, "_rest", autospec=True, side_effect=History._rest) as rounds:
            for _ in range(60):
                nodes.post({"alertname": "Backup"})
                nodes.pass_s(1)
        assert rounds.call_count <= 2


def test_the_history_sleeps_until_its_next_write_is_due(tmp_path):
    with Nodes(CONFIG).with_histories(tmp_path) as nodes:
        before = nodes.metric("amfast_history_entries_total")
        with patch.object(History, "_rest", autospec=True, side_effect=History._rest) as rounds:
            for number in range(60):
                nodes.silence(f"alertname=Other{number}", for_s=7200)
                nodes.pass_s(1)
        assert rounds.call_count <= 2 * 60 / WRITE_S + 1
        assert nodes.metric("amfast_history_entries_total") - before >= 60 - WRITE_S


def test_a_further_write_of_the_history_looks_only_at_its_journal(tmp_path):
    store = HistoryStore(tmp_path / "history.db", 1 << 20)
    store.write([EventRow(1, "reloaded", None, "")], 0, Progress(1, 2))
    with patch("os.stat", side_effect=os.stat) as stat:
        store.write([EventRow(2, "reloaded", None, "")], 0, Progress(2, 3))
    store.close()
    assert [Path(call.args[0]).name for call in stat.call_args_list] == ["history.db-journal"]
