"""Every outage is notified, also where Alertmanager waits for the next repeat or sends nothing."""

import json
from copy import replace
from itertools import pairwise

import pytest

from tests.sim.contract.node import ContractNode
from tests.support.edits import DB1, DB2, config, edit, end, fire_for, heard, hook
from tests.support.nodes import Nodes

CLUSTERS = pytest.mark.parametrize("size", [1, 3])


@pytest.fixture
def without_sharing(monkeypatch):
    """Each member then flushes a group at times of its own."""
    options = ContractNode.options
    monkeypatch.setattr(
        ContractNode, "options", lambda node: replace(options(node), cluster_share_alerts=False)
    )


def chat(host: str = "page", **route) -> str:
    return config({"team": [hook(host, send_resolved=False)]}, **route)


def with_timeout(text: str, resolve_timeout: str = "3m") -> str:
    return json.dumps({"global": {"resolve_timeout": resolve_timeout}, **json.loads(text)})


def said(nodes: Nodes, host: str = "page") -> list[tuple[int, int]]:
    """How many firing and resolved alerts each message had."""
    return [(len(sent.firing), len(sent.resolved)) for sent in nodes.notified if sent.receiver == host]


def post_once(nodes: Nodes, labels: dict, **fields) -> None:
    """Post an alert without times to every node, as a script does."""
    for node in range(len(nodes.nodes)):
        assert nodes.request("POST", "/alerts", [{"labels": labels, **fields}], node)[0] == 200


# New episodes


@pytest.mark.parametrize(("size", "gap_s", "messages"), [(3, 600, [(2, 0), (2, 0)]), (1, 200, [(2, 0)])])
def test_without_send_resolved_a_new_episode_is_notified_beside_an_alert_that_fires_on(size, gap_s, messages):
    with Nodes(chat(), size) as nodes:
        nodes.post(DB1, DB2)
        nodes.pass_s(400)
        end(nodes, DB1, then_s=gap_s)
        nodes.post(DB1)
        nodes.pass_s(62)
        assert said(nodes) == messages
        nodes.pass_s(3600)
        assert said(nodes) == messages


@pytest.mark.parametrize(
    ("how", "gap_s", "clock_step_s"),
    [("reload", 100, 0), ("restart", 100, 0), ("restart", 100, -900), ("restart", 2000, 0)],
)
def test_a_channel_that_was_away_while_an_alert_ended_is_notified_when_it_fires_again(
    how, gap_s, clock_step_s
):
    with Nodes(chat(), receivers="page noise") as nodes:
        nodes.post(DB1)
        nodes.pass_s(400)
        edit(nodes, chat("noise"), how)
        nodes.pass_s(10)
        end(nodes, DB1, then_s=gap_s)
        edit(nodes, chat(), how)
        nodes.pass_s(70)
        nodes.nodes[0].wall.wrong_ns = clock_step_s * 10**9
        nodes.post(DB1)
        nodes.pass_s(31)
        assert said(nodes) == [(1, 0), (1, 0)]


def test_an_alert_that_flaps_between_two_flushes_is_not_notified_again_after_a_reload():
    with Nodes(chat(group_interval="5m")) as nodes:
        nodes.post(DB1)
        nodes.pass_s(100)
        end(nodes, DB1, then_s=20)
        nodes.post(DB1)
        nodes.reload()
        nodes.pass_s(900)
        assert said(nodes) == [(1, 0)]


# Alerts that expire between two flushes

BOTH = with_timeout(config({"team": [hook("chat", send_resolved=False), "page"]}, group_interval="5m"))


@pytest.mark.parametrize(
    ("size", "fields"), [(3, {}), (1, {"startsAt": "2026-01-01T00:00:00Z"})], ids=["no start", "old start"]
)
def test_an_alert_that_resolve_timeout_ends_between_two_flushes_is_sent_as_firing_once(size, fields):
    with Nodes(BOTH, size, receivers="chat page") as nodes:
        nodes.post(DB1)
        nodes.pass_s(40)
        post_once(nodes, DB2, **fields)
        nodes.pass_s(292)
        assert said(nodes, "chat") == [(1, 0), (2, 0)]
        assert said(nodes, "page") == [(1, 0), (2, 0), (1, 1)]
        nodes.reload()
        nodes.pass_s(3600)
        assert len(nodes.notified) == 5


@pytest.mark.parametrize("how", ["reload", "restart", "kill"])
def test_such_an_alert_is_sent_although_the_node_reloads_or_restarts_after_its_end(how):
    with Nodes(BOTH, receivers="chat page") as nodes:
        nodes.post(DB1)
        nodes.pass_s(40)
        post_once(nodes, DB2)
        nodes.pass_s(200)
        edit(nodes, BOTH, how)
        nodes.pass_s(100)
        assert said(nodes, "chat") == [(1, 0), (2, 0)]


@pytest.mark.parametrize("beside", [(), (DB1,)], ids=["alone", "beside another"])
@pytest.mark.parametrize("edited", [{"matcher": "team=~db"}, {"host": "chat"}], ids=["route", "destination"])
def test_an_edit_does_not_page_for_a_timed_out_alert_that_was_notified(beside, edited):
    with Nodes(chat(group_interval="5m"), receivers="chat page") as nodes:
        nodes.post(*beside)
        post_once(nodes, DB2)
        nodes.pass_s(400)
        before = len(nodes.notified)
        edit(nodes, chat(group_interval="5m", **edited))
        nodes.pass_s(600)
        assert [len(sent.firing) for sent in nodes.notified[before:]] == [1] * len(beside)


def test_such_an_alert_is_sent_in_a_group_that_has_had_only_silenced_ones():
    with Nodes(BOTH, receivers="chat page") as nodes:
        nodes.silence("instance=db1", for_s=9000)
        nodes.post(DB1)
        nodes.pass_s(40)
        post_once(nodes, DB2)
        nodes.pass_s(300)
        assert said(nodes, "chat") == [(1, 0)]


def test_such_an_alert_is_sent_although_a_reload_cuts_off_the_flush_in_its_peer_wait():
    with Nodes(BOTH, 2, receivers="chat page") as nodes:
        nodes.receivers["chat"].cut_off.add(0)
        nodes.post(DB1)
        nodes.pass_s(55)
        post_once(nodes, DB2)
        nodes.pass_s(279)
        nodes.reload()
        nodes.pass_s(60)
        assert said(nodes, "chat") == [(1, 0), (2, 0)]


def test_each_episode_of_such_an_alert_is_sent():
    with Nodes(BOTH, receivers="chat page") as nodes:
        nodes.post(DB1)
        nodes.pass_s(40)
        for _ in range(3):
            post_once(nodes, DB2)
            nodes.pass_s(900)
        assert said(nodes, "chat") == [(1, 0), (2, 0), (2, 0), (2, 0)]


def test_such_an_alert_is_sent_although_the_node_is_down_at_the_next_flush():
    with Nodes(BOTH, receivers="chat page") as nodes:
        nodes.post(DB1)
        nodes.pass_s(40)
        post_once(nodes, DB2)
        nodes.pass_s(270)
        nodes.crash(0)
        nodes.pass_s(40)
        nodes.start(0)
        nodes.pass_s(100)
        assert said(nodes, "chat") == [(1, 0), (2, 0)]


@pytest.mark.parametrize(("silenced_s", "is_sent"), [(400, False), (250, False), (150, True)])
def test_such_an_alert_is_sent_only_if_a_silence_has_expired_before_its_end(silenced_s, is_sent):
    with Nodes(BOTH, receivers="chat page") as nodes:
        nodes.silence("instance=db2", for_s=silenced_s)
        nodes.post(DB1)
        nodes.pass_s(40)
        post_once(nodes, DB2)
        nodes.pass_s(1000)
        assert said(nodes, "chat") == [(1, 0)] + [(2, 0)] * is_sent


def test_such_an_alert_is_not_sent_if_it_was_inhibited_when_it_ended():
    rule = {"source_matchers": ["alertname=Rack"], "target_matchers": ["instance=db2"]}
    with Nodes(json.dumps(json.loads(BOTH) | {"inhibit_rules": [rule]}), receivers="chat page") as nodes:
        nodes.post(DB1)
        nodes.post({"alertname": "Rack"}, ends_in_s=250)
        nodes.pass_s(40)
        post_once(nodes, DB2)
        nodes.pass_s(1000)
        assert said(nodes, "chat") == [(1, 0)]


def test_such_an_alert_is_not_sent_if_it_ended_in_a_mute_time_interval():
    hours = {"name": "work", "time_intervals": [{"times": [{"start_time": "08:02", "end_time": "08:05"}]}]}
    text = with_timeout(chat(group_interval="5m", mute_time_intervals=["work"]))
    with Nodes(json.dumps(json.loads(text) | {"time_intervals": [hours]})) as nodes:
        nodes.post(DB1)
        nodes.pass_s(40)
        post_once(nodes, DB2)
        nodes.pass_s(1000)
        assert said(nodes) == [(1, 0)]


def test_an_alert_that_its_sender_resolves_between_two_flushes_is_not_sent_as_firing():
    with Nodes(BOTH, receivers="chat page") as nodes:
        nodes.post(DB1)
        nodes.pass_s(40)
        post_once(nodes, DB2)
        nodes.pass_s(100)
        end(nodes, DB2, then_s=600)
        assert (said(nodes, "chat"), said(nodes, "page")) == ([(1, 0)], [(1, 0), (1, 1)])


def test_group_wait_still_filters_an_alert_that_expires_sooner():
    with Nodes(with_timeout(chat(group_wait="4m", group_interval="5m"))) as nodes:
        post_once(nodes, DB1)
        nodes.pass_s(1000)
        assert said(nodes) == []


def test_the_history_does_not_call_such_an_alert_unannounced_and_explain_forecasts_its_page(tmp_path):
    with Nodes(BOTH, receivers="chat page").with_histories(tmp_path) as nodes:
        nodes.post(DB1)
        nodes.pass_s(40)
        post_once(nodes, DB2)
        nodes.pass_s(200)
        (group,) = nodes.explain("instance=db2", step_s=0.05)[1][0]["groups"]
        assert [each["nextTold"]["state"] for each in group["integrations"]] == ["firing", "firing"]
        nodes.pass_s(200)
        assert "unannounced" not in [entry["event"] for entry in nodes.get("history")["entries"]]


# Repeats


def gaps_s(nodes: Nodes) -> set[int]:
    times_us = [sent.time_us for sent in nodes.notified]
    return {round((later - earlier) / 1e6) for earlier, later in pairwise(times_us)}


@CLUSTERS
@pytest.mark.parametrize("repeat_interval", ["1m", "59s", "10s"])
def test_every_flush_repeats_if_repeat_interval_is_at_most_group_interval(size, repeat_interval):
    with Nodes(chat(repeat_interval=repeat_interval), size) as nodes:
        fire_for(nodes, 10, DB1)
        assert gaps_s(nodes) == {60}


def test_every_flush_repeats_to_a_receiver_that_responds_slowly():
    with Nodes(chat(repeat_interval="1m")) as nodes:
        nodes.receivers["page"].mode, nodes.receivers["page"].late_s = "late", 20
        fire_for(nodes, 10, DB1)
        assert gaps_s(nodes) == {60}


def test_no_repeat_is_skipped_when_the_sending_node_dies():
    with Nodes(chat(repeat_interval="1m"), 3) as nodes:
        nodes.post(DB1)
        nodes.pass_s(200)
        nodes.crash(nodes.notified[-1].node)
        nodes.pass_s(300)
        assert max(gaps_s(nodes)) <= 60 + 17


@pytest.mark.usefixtures("without_sharing")
def test_members_that_flush_at_different_times_repeat_once_in_each_interval():
    with Nodes(chat(repeat_interval="10m", group_interval="10m"), 3) as nodes:
        for node in range(3):
            nodes.post(DB1, began_s=nodes.now_s, only=node)
            nodes.pass_s(200)
        nodes.pass_s(3600)
        assert gaps_s(nodes) == {600}


# No false resolution, and no false page

PAGER = config({"team": ["page"]}, group_interval="5m")


def start_without_alerts(nodes: Nodes) -> None:
    """Page for two alerts, and start with only the notification log, as after Alertmanager."""
    fire_for(nodes, 3, DB1, DB2)
    nodes.crash(0)
    del nodes.nodes[0].machine.names["alerts"]
    nodes.start(0)


def test_after_a_start_an_incident_stays_open_for_an_alert_that_is_not_repeated_yet():
    with Nodes(PAGER) as nodes:
        start_without_alerts(nodes)
        end(nodes, DB1, then_s=100)
        fire_for(nodes, 5, DB2)
        assert said(nodes) == [(2, 0), (1, 1)]


@pytest.mark.parametrize(("ended", "within_s"), [((DB1, DB2), 15), ((DB1,), 152)])
def test_the_resolution_waits_only_while_such_an_alert_may_still_be_repeated(ended, within_s):
    with Nodes(PAGER) as nodes:
        start_without_alerts(nodes)
        end(nodes, *ended, then_s=within_s)
        assert heard(nodes, "page") == ["firing", "resolved"]


@pytest.mark.parametrize("fires", [DB1, DB1 | {"instance": "db3"}], ids=["again", "another"])
def test_an_alert_that_fires_while_the_resolution_waits_is_paged_after_group_wait(fires):
    with Nodes(PAGER) as nodes:
        start_without_alerts(nodes)
        end(nodes, DB1, then_s=40)
        nodes.post(fires)
        nodes.pass_s(31)
        assert heard(nodes, "page") == ["firing", "firing"]


@pytest.mark.usefixtures("without_sharing")
def test_a_paged_alert_that_ends_in_a_peer_wait_is_not_paged_again_after_a_failed_resolution():
    with Nodes(config({"team": [hook("page", timeout="2s")]}), 2) as nodes:
        nodes.post(DB1, only=1)
        nodes.pass_s(5)
        nodes.post(DB1, only=0)
        nodes.pass_s(87)
        nodes.receivers["page"].mode = "swallows"
        end(nodes, DB1, then_s=200)
        assert heard(nodes, "page").count("firing") == 1
        assert heard(nodes, "page")[-1] == "resolved"
