"""An alert that nobody repeats is notified, repeated, escalated and shared after restarts and crashes."""

from copy import replace

import pytest

from amfast.model.timestamp import NS, Time, format_nano
from tests.sim.contract.node import ContractNode
from tests.support.nodes import Nodes

CONFIG = """
route:
  receiver: page
  group_by: [alertname]
  group_wait: 1s
  group_interval: 10s
  repeat_interval: 20m
  routes: [{receiver: page, continue: true}, {receiver: lead}]
receivers:
- {name: page, webhook_configs: [{url: 'http://page/', send_resolved: true}]}
- {name: lead, webhook_configs: [{url: 'http://lead/'}]}
inhibit_rules: [{source_matchers: [alertname=Maintenance], target_matchers: [alertname=HostDown]}]
"""
EXTRA = "receivers: {lead: {min_age: 10m}}"
DB1, DB2, DB3 = ({"alertname": "BackupFailed", "instance": name} for name in ("db1", "db2", "db3"))
MAINTENANCE, HOST_DOWN = {"alertname": "Maintenance"}, {"alertname": "HostDown"}


def cluster(size=1):
    return Nodes(CONFIG, size, "page lead", EXTRA, peer_timeout_s=2.0, settle_timeout_s=3.0)


def news(nodes, receiver="page"):
    """The numbers of firing and of resolved alerts in each notification since the last call."""
    messages = [message for message in nodes.notified if message.receiver == receiver]
    nodes.notified.clear()
    return [(len(message.firing), len(message.resolved)) for message in messages]


def firing(nodes, index):
    node = nodes.nodes[index]
    return [stored.labels for stored in node.app.store if stored.ends_at_ns > node.now_ns()]


def stop(nodes, index):
    nodes.loop.at(nodes.loop.now_us, nodes.nodes[index].stop, lambda: None)
    nodes.pass_s(15)


def in_s(nodes, seconds):
    return format_nano(Time(nodes.nodes[0].now_ns() + seconds * NS))


def confirm(nodes, labels, **times):
    assert nodes.request("POST", "/alerts", [{"labels": labels, **times}])[0] == 200


def lose_power(nodes, index=0):
    nodes.crash(index)
    nodes.nodes[index].machine.lose("unsynced")


# Restarts


@pytest.mark.parametrize(("size", "ends_in_s"), [(1, 290), (3, 100_000)])
def test_it_is_notified_when_its_silence_ends(size, ends_in_s):
    with cluster(size) as nodes:
        nodes.silence("instance=db1", for_s=200)
        nodes.post(DB1, ends_in_s=ends_in_s, only=0)
        nodes.pass_s(5)
        for index in range(size):
            nodes.restart(index)
        nodes.pass_s(30)
        nodes.post(DB2)
        nodes.pass_s(200)
        assert news(nodes) == [(1, 0), (2, 0)]


@pytest.mark.parametrize("size", [1, 3])
def test_one_without_times_does_not_wait_for_a_repeat_when_its_silence_ends_soon_after_a_restart(size):
    with cluster(size) as nodes:
        nodes.silence("instance=db1", for_s=60)
        confirm(nodes, DB1)
        flushed_s = nodes.now_s + 75
        nodes.pass_s(5)
        for index in range(size):
            nodes.restart(index)
        nodes.post(DB2)
        nodes.until(flushed_s)
        assert news(nodes) == [(1, 0), (2, 0)]


@pytest.mark.parametrize("size", [1, 3])
def test_it_is_repeated_after_all_nodes_were_down(size):
    with cluster(size) as nodes:
        nodes.post(DB1, only=0)
        nodes.pass_s(100)
        for index in range(size):
            nodes.crash(index)
        for index in range(size):
            nodes.start(index)
        nodes.pass_s(2500)
        assert news(nodes) == [(1, 0)] * 3


def test_it_escalates_after_another_alert_of_its_group_has():
    with cluster() as nodes:
        nodes.post(DB1)
        nodes.pass_s(120)
        nodes.post(DB2)
        nodes.restart(0)
        nodes.pass_s(610)
        assert news(nodes, "lead") == [(1, 0), (2, 0)]


def test_it_escalates_in_time_if_it_was_posted_with_an_end_and_no_start():
    with cluster() as nodes:
        confirm(nodes, DB1, endsAt=in_s(nodes, 100_000))
        nodes.pass_s(500)
        nodes.restart(0)
        nodes.pass_s(110)
        assert news(nodes, "lead") == [(1, 0)]


def test_it_escalates_in_time_after_a_crash_before_the_first_file_of_all_alerts():
    with cluster() as nodes:
        confirm(nodes, DB1, endsAt=in_s(nodes, 100_000))
        nodes.pass_s(15)
        lose_power(nodes)
        nodes.pass_s(85)
        nodes.start(0)
        nodes.pass_s(510)
        assert news(nodes, "lead") == [(1, 0)]


@pytest.mark.parametrize("change", ["restart", "replace"])
def test_it_escalates_in_time_over_a_rollout_if_it_was_posted_with_an_end_and_no_start(change):
    with cluster(3) as nodes:
        confirm(nodes, DB1, endsAt=in_s(nodes, 100_000))
        nodes.pass_s(450)
        for index in range(3):
            getattr(nodes, change)(index)
            nodes.pass_s(20)
        nodes.pass_s(100)
        assert news(nodes, "lead") == [(1, 0)]


def test_it_is_notified_when_its_inhibition_ends():
    with cluster() as nodes:
        nodes.post(HOST_DOWN)
        nodes.pass_s(30)
        nodes.post(MAINTENANCE, ends_in_s=400)
        nodes.post({**HOST_DOWN, "instance": "db1"})
        nodes.restart(0)
        nodes.pass_s(30)
        nodes.post(HOST_DOWN, ends_in_s=0)
        nodes.pass_s(500)
        assert (1, 1) in news(nodes)


@pytest.mark.usefixtures("without_sharing")
@pytest.mark.parametrize("ends_in_s", [120, 280])
def test_one_that_a_peer_never_had_is_notified_before_it_expires(ends_in_s):
    config = CONFIG.replace("group_interval: 10s", "group_interval: 5m").replace("wait: 1s", "wait: 30s")
    with Nodes(config, 2, "page lead", EXTRA, peer_timeout_s=2.0, settle_timeout_s=3.0) as nodes:
        nodes.post(DB2, only=1)
        nodes.pass_s(20)
        nodes.post(DB1, ends_in_s=ends_in_s, only=0)
        stop(nodes, 0)
        nodes.start(0)
        nodes.pass_s(ends_in_s - 20)
        assert len(news(nodes)) == 2


def test_one_without_times_that_a_stop_has_overtaken_is_notified_however_long_that_lasts():
    with Nodes(CONFIG.replace("wait: 1s", "wait: 30s"), 1, "page lead", EXTRA) as nodes:
        confirm(nodes, DB1)
        stop(nodes, 0)
        nodes.pass_s(1000)
        nodes.start(0)
        nodes.pass_s(60)
        assert news(nodes) == [(1, 0)]


def test_one_that_is_held_back_does_not_make_its_group_page_for_each_new_alert():
    config = CONFIG.replace("group_interval: 10s", "group_interval: 5m")
    with Nodes(config, 1, "page lead", EXTRA) as nodes:
        nodes.silence("instance=db1", for_s=1800)
        nodes.post(DB1, ends_in_s=240, began_s=1)
        stop(nodes, 0)
        nodes.pass_s(3600)
        nodes.start(0)
        for number in range(11):
            nodes.post({**DB1, "instance": f"host{number}"})
            nodes.pass_s(10)
        assert len(news(nodes)) == 1


# What must stay over


@pytest.mark.parametrize(("size", "fires_on"), [(3, False), (1, True)])
def test_one_whose_end_has_passed_in_a_downtime_is_notified_only_if_it_is_repeated(size, fires_on):
    config = CONFIG.replace("group_interval: 10s", "group_interval: 5m")
    with Nodes(config, size, "page lead", EXTRA, peer_timeout_s=2.0, settle_timeout_s=3.0) as nodes:
        nodes.silence("instance=db1", for_s=1800)
        nodes.post(DB1, ends_in_s=240)
        nodes.pass_s(5)
        for index in range(size):
            stop(nodes, index)
        nodes.pass_s(3600)
        for index in range(size):
            nodes.start(index)
        nodes.pass_s(30)
        assert nodes.notified == []
        if fires_on:
            nodes.post(DB1, ends_in_s=240, began_s=3700)
        nodes.pass_s(15 if fires_on else 900)
        assert news(nodes) == [(1, 0)] * fires_on


@pytest.mark.parametrize(("size", "fires_on"), [(1, False), (3, True)])
def test_a_notified_one_whose_end_has_passed_in_a_downtime_is_listed_only_if_it_is_repeated(size, fires_on):
    with cluster(size) as nodes:
        nodes.post(DB1, DB2, ends_in_s=240, began_s=1)
        nodes.pass_s(10)
        for index in range(size):
            stop(nodes, index)
        nodes.pass_s(400)
        for index in range(size):
            nodes.start(index)
        nodes.post(DB2, DB3)
        nodes.pass_s(30)
        assert news(nodes) == [(2, 0), (2, 0)]
        if fires_on:
            nodes.post(DB1, began_s=500)
        nodes.pass_s(400)
        assert news(nodes) == [(3, 0)] * fires_on


def test_one_whose_end_has_passed_in_a_downtime_neither_delays_a_new_one_nor_is_resolved_with_it():
    with Nodes(CONFIG.replace("group_interval: 10s", "group_interval: 3m"), 1, "page lead", EXTRA) as nodes:
        nodes.post(DB1, ends_in_s=240, began_s=1)
        nodes.pass_s(10)
        stop(nodes, 0)
        nodes.pass_s(400)
        nodes.start(0)
        nodes.pass_s(30)
        nodes.post(DB2)
        nodes.pass_s(11)
        assert news(nodes) == [(1, 0), (1, 0)]
        nodes.post(DB2, ends_in_s=0)
        nodes.pass_s(600)
        assert news(nodes) == [(0, 1)]
        nodes.pass_s(3200)
        assert news(nodes) == [(0, 1)]


@pytest.mark.parametrize("size", [1, 3])
def test_after_a_long_stop_a_new_one_in_a_saved_group_waits_no_longer_than_in_a_new_group(size):
    with Nodes(CONFIG.replace("interval: 10s", "interval: 5m"), size, "page lead", EXTRA) as nodes:
        nodes.post(DB1, ends_in_s=240)
        nodes.pass_s(5)
        for index in range(size):
            stop(nodes, index)
        nodes.pass_s(70)
        for index in range(size):
            nodes.start(index)
        nodes.pass_s(20)
        nodes.post(DB2)
        nodes.pass_s(2)
        assert news(nodes) == [(1, 0), (2, 0)]


def test_a_group_is_not_said_to_be_over_while_one_whose_end_has_passed_in_a_downtime_may_fire():
    with cluster() as nodes:
        nodes.post(DB1, DB2, ends_in_s=240, began_s=1)
        nodes.pass_s(10)
        stop(nodes, 0)
        nodes.pass_s(400)
        nodes.start(0)
        nodes.post(DB2, ends_in_s=0)
        nodes.pass_s(30)
        assert news(nodes) == [(2, 0), (1, 1)]


@pytest.mark.usefixtures("without_sharing")
@pytest.mark.parametrize(("ends_in_s", "has_log_moved_on"), [(280, True), (100_000, False)])
def test_one_that_a_peer_has_notified_as_resolved_meanwhile_is_not_announced_again(
    ends_in_s, has_log_moved_on
):
    with cluster(2) as nodes:
        nodes.post(DB1, ends_in_s=ends_in_s)
        nodes.post(DB2)
        nodes.pass_s(20)
        stop(nodes, 0)
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(20)
        if has_log_moved_on:
            nodes.post(DB3)
            nodes.pass_s(20)
        nodes.notified.clear()
        nodes.start(0)
        nodes.post(DB2, DB3)
        nodes.pass_s(1400)
        assert set(news(nodes)) == {(2, 0)}


@pytest.mark.usefixtures("without_sharing")
def test_one_that_a_peer_notifies_as_resolved_just_after_the_start_is_not_announced_again():
    with cluster(2) as nodes:
        nodes.post(DB1, DB2)
        nodes.pass_s(20)
        nodes.restart(0)
        nodes.post(DB1, ends_in_s=0, only=1)
        nodes.pass_s(30)
        nodes.post(DB3)
        nodes.pass_s(100)
        assert news(nodes) == [(2, 0), (1, 1), (2, 0)]


@pytest.mark.usefixtures("without_sharing")
def test_one_that_a_peer_has_notified_as_resolved_meanwhile_inhibits_no_longer():
    with cluster(2) as nodes:
        nodes.post(MAINTENANCE)
        nodes.pass_s(20)
        stop(nodes, 0)
        nodes.post(MAINTENANCE, ends_in_s=0)
        nodes.pass_s(20)
        nodes.start(0)
        stop(nodes, 1)
        nodes.notified.clear()
        nodes.post(HOST_DOWN)
        nodes.pass_s(30)
        assert news(nodes) == [(1, 0)]


def test_a_resolution_that_a_peer_has_only_on_disk_ends_the_saved_alert():
    with cluster(2) as nodes:
        nodes.silence("instance=db1", for_s=1000)
        nodes.post(DB1, began_s=10)
        nodes.pass_s(5)
        stop(nodes, 0)
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(30)
        nodes.restart(1)
        nodes.start(0)
        nodes.pass_s(1100)
        assert (firing(nodes, 0), firing(nodes, 1), nodes.notified) == ([], [], [])


def test_a_resolution_that_was_confirmed_just_before_all_nodes_crash_holds():
    with cluster(3) as nodes:
        nodes.post(DB1, only=0)
        nodes.pass_s(203)
        confirm(nodes, DB1, startsAt=in_s(nodes, -203), endsAt=in_s(nodes, 0))
        for index in range(3):
            lose_power(nodes, index)
        for index in (2, 1, 0):
            nodes.start(index)
        nodes.pass_s(1300)
        assert [firing(nodes, index) for index in range(3)] == [[]] * 3
        first, *others = news(nodes)
        assert (first, set(others)) == ((1, 0), {(0, 1)})


@pytest.mark.parametrize("first_back", [None, 0, 1])
def test_a_returning_node_does_not_repeat_a_resolution_that_has_left_the_log(first_back):
    with cluster(2) as nodes:
        nodes.post(DB1, only=0)
        nodes.pass_s(20)
        stop(nodes, 1)
        for labels, ends_in_s in ((DB1, 0), (DB2, 100_000), (DB2, 0)):
            nodes.post(labels, ends_in_s=ends_in_s, began_s=30, only=0)
            nodes.pass_s(20)
        assert news(nodes) == [(1, 0), (0, 1)] * 2
        if first_back is not None:
            stop(nodes, 0)
        for index in [1] if first_back is None else [first_back, 1 - first_back]:
            nodes.start(index)
        nodes.pass_s(100)
        assert news(nodes) == []


@pytest.mark.usefixtures("without_sharing")
def test_one_that_a_peer_has_left_out_because_of_a_silence_is_notified_after_that():
    with cluster(2) as nodes:
        nodes.post(DB1, only=0)
        nodes.pass_s(20)
        nodes.silence("instance=db1", for_s=60)
        stop(nodes, 0)
        nodes.post(DB2, only=1)
        nodes.pass_s(100)
        nodes.notified.clear()
        nodes.start(0)
        nodes.pass_s(30)
        assert news(nodes)[:1] == [(1, 0)]


# Another program on the same folder


def run_without_the_saved_alerts(nodes, *reports):
    """Do what Alertmanager does on the folder: write the log, and leave the file of alerts as it is."""
    stop(nodes, 0)
    names = nodes.nodes[0].machine.names
    saved = names.pop("alerts")
    nodes.start(0)
    for labels, ends_in_s in reports:
        nodes.post(labels, ends_in_s=ends_in_s)
        nodes.pass_s(20)
    stop(nodes, 0)
    nodes.nodes[0].machine.names["alerts"] = saved
    nodes.notified.clear()
    nodes.start(0)


@pytest.mark.parametrize("restarts", [0, 2])
def test_one_that_another_program_has_resolved_is_not_announced_again(restarts):
    with cluster() as nodes:
        nodes.post(DB1)
        nodes.pass_s(20)
        run_without_the_saved_alerts(nodes, (DB1, 1000), (DB1, 0), (DB2, 1000), (DB2, 0))
        for _ in range(restarts):
            nodes.pass_s(30)
            nodes.restart(0)
        nodes.pass_s(1000)
        assert news(nodes) == []


@pytest.mark.parametrize("silenced_s", [58, 300])
@pytest.mark.parametrize("was_notified", [False, True])
def test_one_that_another_program_has_left_out_is_notified_when_its_silence_ends(was_notified, silenced_s):
    with cluster() as nodes:
        nodes.post(DB1)
        nodes.pass_s(25 * was_notified)
        nodes.silence("instance=db1", for_s=silenced_s)
        run_without_the_saved_alerts(nodes, (DB2, 1000), (DB2, 0))
        nodes.pass_s(300)
        assert news(nodes) == [(1, 0)]


def test_one_that_was_never_notified_is_notified_whatever_another_program_has_logged():
    with cluster() as nodes:
        nodes.post(DB1)
        run_without_the_saved_alerts(nodes, (DB2, 1000), (DB2, 0))
        nodes.pass_s(30)
        assert news(nodes) == [(1, 0)]


# Peers


@pytest.mark.parametrize(("order", "apart_s"), [((0, 1), 0), ((1, 0), 600)])
def test_a_saved_alert_reaches_a_peer_that_was_down_when_it_was_posted(order, apart_s):
    with cluster(2) as nodes:
        stop(nodes, 1)
        nodes.post(MAINTENANCE)
        stop(nodes, 0)
        for index in order:
            nodes.start(index)
            nodes.pass_s(apart_s)
        nodes.pass_s(30)
        assert firing(nodes, 0) == firing(nodes, 1) == [MAINTENANCE]


def test_a_saved_later_end_reaches_a_peer_that_has_saved_the_earlier_one():
    with cluster(2) as nodes:
        nodes.post(MAINTENANCE, ends_in_s=1000)
        stop(nodes, 1)
        nodes.post(MAINTENANCE)
        stop(nodes, 0)
        nodes.start(1)
        nodes.pass_s(400)
        nodes.start(0)
        nodes.pass_s(700)
        assert firing(nodes, 0) == firing(nodes, 1) == [MAINTENANCE]


@pytest.mark.parametrize("first_ends_in_s", [200, 3600])
def test_one_that_is_prolonged_at_a_node_that_then_dies_fires_on_at_the_others(first_ends_in_s):
    with cluster(3) as nodes:
        nodes.post(DB1, ends_in_s=first_ends_in_s, only=0)
        nodes.pass_s(20)
        nodes.post(DB1, ends_in_s=8 * 3600, only=0)
        nodes.pass_s(5)
        nodes.crash(0)
        nodes.pass_s(first_ends_in_s + 60)
        assert firing(nodes, 1) == firing(nodes, 2) == [DB1]
        assert set(news(nodes)) == {(1, 0)}


@pytest.mark.parametrize("first_ends_in_s", [0, 5])
def test_a_saved_alert_outlives_the_end_of_its_previous_time_at_a_peer(first_ends_in_s):
    with cluster(2) as nodes:
        nodes.post(DB1, ends_in_s=5, only=0)
        nodes.post(DB1, ends_in_s=first_ends_in_s, only=0)
        nodes.pass_s(60)
        nodes.nodes[0].app.sharing._reports.on_news = None
        confirm(nodes, DB1, startsAt=in_s(nodes, 0), endsAt=in_s(nodes, 100_000))
        nodes.crash(0)
        nodes.start(0)
        nodes.pass_s(60)
        assert firing(nodes, 0) == firing(nodes, 1) == [DB1]


def test_it_survives_a_restart_of_all_nodes_and_then_their_replacement():
    with cluster(3) as nodes:
        nodes.post(DB1, only=0)
        nodes.pass_s(100)
        for change in (nodes.crash, nodes.start, nodes.replace):
            for index in (2, 1, 0):
                change(index)
                nodes.pass_s(3)
        nodes.pass_s(1300)
        assert news(nodes) == [(1, 0)] * 2
        assert [firing(nodes, index) for index in range(3)] == [[DB1]] * 3


def test_a_new_node_waits_for_no_inhibiting_alert_if_a_peer_that_has_run_for_long_gave_it_all():
    with cluster(2) as nodes:
        nodes.pass_s(200)
        nodes.replace(0)
        nodes.pass_s(15)
        stop(nodes, 1)
        nodes.post(HOST_DOWN, began_s=3600)
        nodes.pass_s(5)
        assert news(nodes) == [(1, 0)]


# Crashes


@pytest.mark.parametrize("has_file", [False, True])
@pytest.mark.parametrize("ends_in_s", [None, 60, 240, 100_000])
def test_it_is_on_disk_when_its_request_is_answered(has_file, ends_in_s):
    with cluster() as nodes:
        nodes.pass_s(60 * has_file)
        confirm(nodes, DB1, **({} if ends_in_s is None else {"endsAt": in_s(nodes, ends_in_s)}))
        lose_power(nodes)
        nodes.start(0)
        confirm(nodes, DB2)
        lose_power(nodes)
        nodes.start(0)
        nodes.pass_s(30)
        assert news(nodes) == [(2, 0)]


@pytest.mark.parametrize("has_file", [False, True])
@pytest.mark.parametrize("down_s", [0, 600])
def test_one_without_an_end_that_joins_a_notified_group_before_a_crash_is_notified_at_once(has_file, down_s):
    with cluster() as nodes:
        nodes.pass_s(35 * has_file)
        nodes.post(DB1)
        nodes.pass_s(5)
        confirm(nodes, DB2)
        lose_power(nodes)
        nodes.pass_s(down_s)
        nodes.start(0)
        nodes.pass_s(15)
        assert news(nodes) == [(1, 0), (2, 0)]


def test_one_without_an_end_waits_for_no_repeat_if_the_last_notification_before_a_crash_lacked_it():
    with cluster() as nodes:
        nodes.pass_s(35)
        nodes.silence("instance=db2", for_s=10)
        confirm(nodes, DB2)
        nodes.post(DB1)
        nodes.pass_s(5)
        lose_power(nodes)
        nodes.start(0)
        nodes.pass_s(15)
        assert news(nodes) == [(1, 0), (2, 0)]


def test_its_resolution_is_on_disk_when_that_request_is_answered():
    with cluster() as nodes:
        nodes.post(DB1)
        nodes.pass_s(100)
        confirm(nodes, DB1, endsAt=in_s(nodes, 0))
        lose_power(nodes)
        nodes.start(0)
        nodes.pass_s(30)
        assert (news(nodes), firing(nodes, 0)) == ([(1, 0), (0, 1)], [])


def test_one_that_fires_again_just_before_a_crash_is_notified_again():
    with cluster() as nodes:
        nodes.post(DB1)
        nodes.pass_s(35)
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(15)
        confirm(nodes, DB1, startsAt=in_s(nodes, 0), endsAt=in_s(nodes, 100_000))
        lose_power(nodes)
        nodes.start(0)
        nodes.pass_s(30)
        assert news(nodes) == [(1, 0), (0, 1), (1, 0)]


def test_a_saved_resolution_is_not_sent_after_a_crash_if_the_alert_was_notified_again_since():
    with Nodes(CONFIG.replace("interval: 10s", "interval: 35s"), 1, "page lead", EXTRA) as nodes:
        nodes.post(DB1, ends_in_s=240)
        nodes.until(45)
        nodes.post(DB1, ends_in_s=0)
        nodes.until(70)
        nodes.post(DB1, ends_in_s=240)
        nodes.pass_s(5)
        nodes.crash(0)
        nodes.start(0)
        nodes.pass_s(60)
        nodes.post(DB1, ends_in_s=240, began_s=66)
        nodes.pass_s(60)
        assert news(nodes) == [(1, 0), (0, 1), (1, 0)]


def test_one_with_a_near_end_is_notified_when_its_silence_ends_after_a_crash():
    with cluster() as nodes:
        nodes.silence("instance=db1", for_s=60)
        confirm(nodes, DB1, startsAt=in_s(nodes, 0), endsAt=in_s(nodes, 240))
        nodes.pass_s(5)
        lose_power(nodes)
        nodes.start(0)
        nodes.pass_s(70)
        assert news(nodes) == [(1, 0)]


@pytest.mark.parametrize(("is_killed", "send_resolved"), [(False, "true"), (True, "false")])
def test_one_whose_end_passes_in_a_downtime_before_its_first_flush_is_still_sent(is_killed, send_resolved):
    config = CONFIG.replace("group_wait: 1s", "group_wait: 30s").replace("true}]}", send_resolved + "}]}")
    with Nodes(config, 1, "page lead", EXTRA) as nodes:
        confirm(nodes, DB1, startsAt=in_s(nodes, -1), endsAt=in_s(nodes, 60))
        lose_power(nodes) if is_killed else stop(nodes, 0)
        nodes.pass_s(100)
        nodes.start(0)
        nodes.pass_s(900)
        assert [(one.receiver, len(one.firing), len(one.resolved)) for one in nodes.notified] == [
            ("page", 1, 0),
            *[("page", 0, 1)] * (send_resolved == "true"),
        ]


@pytest.mark.parametrize(("silenced_s", "messages"), [(40, 1), (80, 0), (150, 0)])
def test_one_that_ends_in_a_downtime_is_not_sent_if_it_was_silenced_until_its_end(silenced_s, messages):
    with cluster() as nodes:
        nodes.silence("instance=db1", for_s=silenced_s)
        confirm(nodes, DB1, startsAt=in_s(nodes, -1), endsAt=in_s(nodes, 60))
        nodes.pass_s(5)
        stop(nodes, 0)
        nodes.pass_s(100)
        nodes.start(0)
        nodes.pass_s(600)
        assert news(nodes) == [(1, 0), (0, 1)] * messages


def test_alerts_as_prometheus_sends_them_cost_no_write():
    with cluster() as nodes:
        for ends_in_s in (240, 240, 0):
            nodes.post(DB1, ends_in_s=ends_in_s)
            nodes.pass_s(1)
        assert "alerts.recent" not in nodes.nodes[0].machine.names


def test_the_recent_alerts_leave_their_file_once_the_file_of_all_alerts_has_them():
    with cluster() as nodes:
        confirm(nodes, DB1)
        assert "alerts.recent" in nodes.nodes[0].machine.names
        nodes.pass_s(60)
        assert "alerts.recent" not in nodes.nodes[0].machine.names


def test_recent_alerts_that_are_older_than_the_file_of_all_alerts_are_ignored():
    with cluster() as nodes:
        machine = nodes.nodes[0].machine
        nodes.post(DB1)
        nodes.pass_s(1)
        outdated = machine.names["alerts.recent"]
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(100)
        stop(nodes, 0)
        machine.names["alerts.recent"] = outdated
        nodes.start(0)
        assert firing(nodes, 0) == []


def test_requests_one_after_the_other_wait_for_one_write_each_and_for_half_a_second_in_all(monkeypatch):
    with cluster() as nodes:
        app = nodes.nodes[0].app
        monkeypatch.setattr(app._folder._alerts.recent, "_run", lambda _work: app._clock.sleep(0.2))
        waits_s = []
        for number in range(7):
            nodes.pass_s(60 if number == 6 else 0)
            began_s = nodes.now_s
            confirm(nodes, {"alertname": f"Job{number}"})
            waits_s.append(round(nodes.now_s - began_s, 1))
        assert waits_s == [0.2, 0.2, 0.1, 0, 0, 0, 0.2]


def slow_down_writes(nodes, monkeypatch, write_s):
    app = nodes.nodes[0].app
    recent = app._folder._alerts.recent
    run = recent._run

    async def run_later(work):
        await app._clock.sleep(write_s)
        return await run(work)

    monkeypatch.setattr(recent, "_run", run_later)


def test_a_slow_disk_delays_a_script_that_pauses_by_a_twentieth_at_most(monkeypatch):
    with cluster() as nodes:
        slow_down_writes(nodes, monkeypatch, 0.4)
        clock, waited_us = nodes.nodes[0].app._clock, 0
        for number in range(30):
            nodes.pass_s(1.5)
            began_us = clock.monotonic_us()
            confirm(nodes, {"alertname": f"Job{number}"})
            waited_us += clock.monotonic_us() - began_us
        assert waited_us / 1e6 <= 0.5 + 30 * 1.5 / 20


def test_a_script_that_pauses_between_its_alerts_loses_none_on_an_ordinary_disk(monkeypatch):
    with cluster() as nodes:
        slow_down_writes(nodes, monkeypatch, 0.03)
        for number in range(20):
            nodes.pass_s(1.1)
            confirm(nodes, {"alertname": f"Job{number}"})
        lose_power(nodes)
        nodes.start(0)
        assert len(firing(nodes, 0)) == 20


def test_a_request_waits_no_longer_than_half_a_second_for_a_disk_that_hangs(monkeypatch):
    with cluster() as nodes:
        app = nodes.nodes[0].app
        monkeypatch.setattr(app._folder._alerts.recent, "_run", lambda _work: app._clock.sleep(1000))
        waits_s = []
        for labels in (DB1, DB2):
            began_s = nodes.now_s
            confirm(nodes, labels)
            waits_s.append(round(nodes.now_s - began_s, 1))
        assert waits_s == [0.5, 0]


@pytest.mark.parametrize("is_silenced", [False, True])
def test_an_alert_that_an_integration_never_got_still_fires_after_a_stop_of_all_nodes(
    monkeypatch, is_silenced
):
    usual = ContractNode.options
    monkeypatch.setattr(
        ContractNode, "options", lambda node: replace(usual(node), cluster_share_alerts=False)
    )
    config = CONFIG.replace("send_resolved: true}", "send_resolved: true}, {url: 'http://chat/'}")
    extra = "receivers: {page: {fallback: lead}}"
    with Nodes(config, 3, "page chat lead", extra, peer_timeout_s=2.0, settle_timeout_s=3.0) as nodes:
        nodes.receivers["chat"].mode = "fails"
        nodes.post(DB1)
        nodes.pass_s(30)
        stop(nodes, 0)
        if is_silenced:
            nodes.silence("instance=db1", for_s=60, node=1)
            nodes.pass_s(30)
        for index in (1, 2):
            stop(nodes, index)
        for index in (2, 1, 0):
            nodes.start(index)
        nodes.pass_s(300)
        assert [firing(nodes, index) for index in range(3)] == [[DB1]] * 3
        assert news(nodes) == [(1, 0)]
