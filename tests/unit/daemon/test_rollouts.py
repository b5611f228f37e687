"""The examples for Kubernetes, rolled out as fast as any version of Kubernetes does it, on virtual time."""

import json
from copy import replace
from functools import partial
from pathlib import Path

import pytest
import yaml

from amfast.cli.flags import parse
from tests.sim.contract.node import ContractNode
from tests.support.nodes import Nodes

ROOT = Path(__file__).parents[3]
CONFIG = """
route: {receiver: page, group_by: [alertname], group_wait: 1s}
receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]
"""
READY_S = 3
"""The operator's first readiness probe comes so long after the start of a pod."""
SETTLE_TIMEOUT_S = 60.0


def arguments_of(example: str) -> list[str]:
    if example != "kubernetes":
        return json.loads((ROOT / f"tests/vectors/helm/{example}.json").read_text())["amfast"]["args"]
    documents = yaml.safe_load_all((ROOT / "examples/kubernetes/alertmanager.yml").read_text())
    (stateful_set,) = (document for document in documents if document["kind"] == "StatefulSet")
    return stateful_set["spec"]["template"]["spec"]["containers"][0]["args"]


@pytest.mark.parametrize("example", ["kube-prometheus-stack", "alertmanager", "kubernetes"])
def test_an_alert_is_notified_right_after_a_rollout_that_ignores_min_ready_seconds(example):
    delays = [argument for argument in arguments_of(example) if "start-delay" in argument]
    delay_s = parse(delays).dispatch_start_delay_s
    with Nodes(CONFIG, 3, start_delay_s=delay_s, settle_timeout_s=SETTLE_TIMEOUT_S) as nodes:
        nodes.pass_s(delay_s)
        for index in (2, 1, 0):
            nodes.replace(index)
            nodes.pass_s(READY_S)
        nodes.post({"alertname": "DatabaseDown"})
        nodes.pass_s(15)
        assert len(nodes.notified) == 1


def test_pods_without_volumes_keep_their_alerts_in_an_upgrade_that_changes_the_configuration(monkeypatch):
    sharing = [argument for argument in arguments_of("kube-prometheus-stack") if "share-alerts" in argument]
    usual, shares = ContractNode.options, parse(sharing).cluster_share_alerts
    monkeypatch.setattr(
        ContractNode, "options", lambda node: replace(usual(node), cluster_share_alerts=shares)
    )
    with Nodes(CONFIG, 3) as nodes:
        nodes.silence("alertname=BackupFailed", for_s=100)
        nodes.post({"alertname": "BackupFailed"}, only=0)
        nodes.pass_s(5)
        nodes.config = CONFIG.replace("1s", "2s")
        for index in (2, 1, 0):
            nodes.replace(index)
            nodes.pass_s(READY_S)
        nodes.pass_s(400)
        assert len(nodes.notified) == 1


@pytest.mark.parametrize("pods_apart_s", [6.4, 9.5, 11.4, 11.7])
def test_nodes_that_settle_together_after_a_quick_rollout_still_notify_in_turn(pods_apart_s):
    alerts = [{"alertname": name} for name in "ABCDE"]
    config = CONFIG.replace("group_wait: 1s", "group_wait: 10s, group_interval: 1m")
    with Nodes(config, 3, settle_timeout_s=SETTLE_TIMEOUT_S) as nodes:
        nodes.post(*alerts)
        nodes.pass_s(15)
        for index in (2, 1, 0):
            node = nodes.nodes[index]
            nodes.loop.at(nodes.loop.now_us, node.stop, partial(node.machine.lose, "everything"))
            nodes.pass_s(pods_apart_s - READY_S - 1)
            nodes.start(index)
            nodes.pass_s(READY_S)
        nodes.post(*alerts, ends_in_s=0, began_s=15 + 3 * pods_apart_s)
        nodes.pass_s(100)
        assert [sent.node for sent in nodes.notified if sent.resolved] == [0] * len(alerts)


PACED = "receivers: {page: {pace: 1/5m}}"


def resolutions_after_a_backlog(*rollouts_at_s: float) -> list[str]:
    """Three alerts fire for a receiver that takes one in five minutes. They end, and all pods are replaced."""
    alerts = [{"alertname": name} for name in "ABC"]
    with Nodes(CONFIG, 3, extra=PACED) as nodes:
        nodes.post(*alerts)
        nodes.until(100)
        nodes.post(*alerts, ends_in_s=0, began_s=70)
        for rollout_s in rollouts_at_s:
            nodes.until(rollout_s)
            for index in (2, 1, 0):
                nodes.replace(index)
                nodes.pass_s(10)
            nodes.post(*alerts, ends_in_s=100 - nodes.now_s, began_s=nodes.now_s - 30)
        nodes.pass_s(2000)
        return sorted(sent.group for sent in nodes.notified if sent.resolved)


@pytest.mark.parametrize("rollouts_at_s", [(110,), (110, 700)])
def test_alerts_that_ended_in_line_are_reported_once_although_all_disks_are_lost(rollouts_at_s):
    resolved = resolutions_after_a_backlog(*rollouts_at_s)
    assert resolved == [f'{{}}:{{alertname="{name}"}}' for name in "ABC"]


QUIET_FROM_0802 = """
route:
  receiver: page
  group_by: [alertname]
  group_wait: 1s
  group_interval: 1m
  routes: [{matchers: [team=db], mute_time_intervals: [quiet]}]
receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]
time_intervals: [{name: quiet, time_intervals: [{times: [{start_time: '08:02', end_time: '09:00'}]}]}]
"""


@pytest.mark.parametrize(
    ("change", "ends_s"), [("rollout", 3000), ("two rollouts", 100), ("new group keys", 100)]
)
def test_what_a_quiet_time_has_put_off_outlives_a_change_within_it(change, ends_s):
    alerts = [{"alertname": name, "team": "db"} for name in "ABC"]
    with Nodes(QUIET_FROM_0802, 3, extra=PACED) as nodes:
        nodes.post(*alerts, ends_in_s=ends_s)
        for at_s in (600, 2500) if change == "two rollouts" else (600,):
            nodes.until(at_s)
            if change == "new group keys":
                nodes.config = nodes.config.replace("team=db", "'team=~db|web'")
                nodes.reload()
                continue
            for index in (2, 1, 0):
                nodes.replace(index)
                nodes.pass_s(10)
        nodes.until(3600 + 1000)
        assert len({sent.group.rpartition(":")[2] for sent in nodes.notified}) == 3


WITH_FALLBACK = CONFIG.replace("]}]", "]}, {name: sms, webhook_configs: [{url: 'http://sms/'}]}]").replace(
    "group_wait: 1s", "group_wait: 1s, group_interval: 20s"
)


def test_alerts_that_are_owed_to_the_fallback_reach_it_although_all_disks_are_lost():
    with Nodes(
        WITH_FALLBACK, 3, "page sms", "receivers: {page: {fallback: sms, fallback_after: 5m}}"
    ) as nodes:
        nodes.receivers["page"].mode = "fails"
        nodes.post({"alertname": "A"})
        nodes.pass_s(50)
        nodes.post({"alertname": "A"}, ends_in_s=0, began_s=50)
        nodes.pass_s(100)
        for index in (2, 1, 0):
            nodes.replace(index)
            nodes.pass_s(10)
        nodes.pass_s(600)
        assert [(sent.receiver, len(sent.resolved)) for sent in nodes.notified] == [("sms", 0), ("sms", 1)]


def test_alerts_that_wait_beyond_the_collection_of_resolved_ones_reach_the_new_pods():
    alerts = [{"alertname": name} for name in "ABC"]
    with Nodes(CONFIG, 3, extra="receivers: {page: {pace: 1/40m}}") as nodes:
        nodes.post(*alerts)
        nodes.until(100)
        nodes.post(*alerts, ends_in_s=0, began_s=70)
        nodes.until(2000)
        for index in (2, 1, 0):
            nodes.replace(index)
            nodes.pass_s(10)
        nodes.pass_s(10_100)
        assert [bool(sent.firing) for sent in nodes.notified] == [True, False] * 3


def test_the_history_takes_no_other_entry_of_a_fallback_for_a_notification(tmp_path):
    nodes = Nodes(WITH_FALLBACK, 2, "page sms", "receivers: {page: {fallback: sms, fallback_after: 10s}}")
    with nodes.with_histories(tmp_path):
        nodes.receivers["page"].mode = nodes.receivers["sms"].mode = "fails"
        nodes.post({"alertname": "A"})
        nodes.pass_s(100)
        nodes.restart(0)
        nodes.pass_s(30)
        assert nodes.get("history?event=notified", 1)["entries"] == []
