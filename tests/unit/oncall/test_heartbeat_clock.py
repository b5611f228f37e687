"""``within`` counts from the last report that any node had, and a node resolves only what it has raised."""

from copy import replace

import pytest

from amfast.matching.matcher_index import MatcherIndex
from amfast.model.timestamp import NS
from tests.sim.contract.node import ContractNode
from tests.support.heartbeats import CONFIG, EXTRA, WATCHDOG, beat, got, missing, states
from tests.support.nodes import Nodes

LONG_TIMEOUT = f"{CONFIG}global: {{resolve_timeout: 24h}}"
JOB = EXTRA.replace("5m", "10m")
GROUP_WAIT_S = 10


def report_without_end(nodes: Nodes, index: int = 0) -> None:
    """Report as a script does: to one node, once."""
    assert nodes.request("POST", "/alerts", [{"labels": WATCHDOG}], node=index)[0] == 200


def restart_all(nodes: Nodes, down_s: float = 5) -> None:
    for node in nodes.nodes:
        nodes.loop.at(nodes.loop.now_us, node.stop, lambda: None)
    nodes.pass_s(down_s)
    for index in range(len(nodes.nodes)):
        nodes.start(index)


def crash_all(nodes: Nodes) -> None:
    for index in range(len(nodes.nodes)):
        nodes.crash(index)
    for index in range(len(nodes.nodes)):
        nodes.start(index)


def replace_in_turn(nodes: Nodes) -> None:
    for index in range(len(nodes.nodes)):
        nodes.replace(index)
        nodes.pass_s(20)


def reload_one(nodes: Nodes, index: int, extra: str) -> None:
    nodes.extra = extra
    nodes.loop.at(nodes.loop.now_us, nodes.nodes[index].reload)
    nodes.pass_s(1)


@pytest.mark.parametrize("is_reported", [True, False], ids=["reported", "never reported"])
@pytest.mark.parametrize(("count", "disturb"), [(1, crash_all), (2, restart_all), (2, replace_in_turn)])
def test_a_job_is_missed_on_time_although_nodes_restart_more_often_than_it_runs(count, disturb, is_reported):
    with Nodes(LONG_TIMEOUT, count, extra=JOB) as nodes:
        if is_reported:
            report_without_end(nodes)
        for time_s in (30.5, 200, 400):
            nodes.until(time_s)
            disturb(nodes)
        nodes.until(700)
        assert got(nodes) == [("firing", (30 if is_reported else 0) + 600 + GROUP_WAIT_S)]


@pytest.mark.parametrize(("within", "missed_s"), [("5m", 300), ("10s", 150)])
def test_a_far_end_keeps_a_heartbeat_alive_only_until_prometheus_would_have_repeated_it(within, missed_s):
    with Nodes(CONFIG, extra=EXTRA.replace("5m", within)) as nodes:
        nodes.post(WATCHDOG, ends_in_s=86_400)
        nodes.until(400)
        assert got(nodes) == [("firing", 30 + missed_s + GROUP_WAIT_S)]


@pytest.mark.parametrize("is_alive", [True, False])
@pytest.mark.parametrize("count", [1, 2])
def test_after_a_downtime_prometheus_has_two_minutes_to_repeat(count, is_alive):
    with Nodes(CONFIG, count, extra=EXTRA) as nodes:
        beat(nodes, 150)
        restart_all(nodes, down_s=850)
        nodes.until(1115)
        if is_alive:
            beat(nodes, 1200)
        nodes.until(1200)
        assert got(nodes) == ([] if is_alive else [("firing", 1000 + 120 + GROUP_WAIT_S)])


def test_a_report_that_has_ended_before_a_restart_counts_from_its_end():
    with Nodes(CONFIG, extra=JOB) as nodes:
        report_without_end(nodes)
        nodes.until(300)
        crash_all(nodes)
        nodes.until(350)
        nodes.post(WATCHDOG, ends_in_s=-100)
        nodes.until(900)
        assert got(nodes) == [("firing", 250 + 600 + GROUP_WAIT_S)]


def test_a_rolling_restart_is_no_downtime():
    with Nodes(CONFIG, 2, extra=EXTRA) as nodes:
        report_without_end(nodes)
        nodes.until(270)
        replace_in_turn(nodes)
        nodes.until(400)
        assert got(nodes) == [("firing", 30 + 300 + GROUP_WAIT_S)]


def test_an_entry_that_a_reload_adds_finds_the_heartbeat_that_was_of_no_interest_before():
    with Nodes(CONFIG, extra="expect: [{name: other, matchers: [job=backup], within: 1d}]") as nodes:
        beat(nodes, 150)
        reload_one(nodes, 0, EXTRA.replace("5m", "10s"))
        beat(nodes, 500)
        assert got(nodes) == []


def test_other_matchers_do_not_inherit_the_last_report():
    with Nodes(CONFIG, extra=EXTRA) as nodes:
        report_without_end(nodes)
        nodes.until(200)
        reload_one(nodes, 0, EXTRA.replace("cluster=prod", "cluster=test"))
        nodes.until(600)
        assert got(nodes) == [("firing", 200 + 300 + GROUP_WAIT_S)]


@pytest.mark.parametrize("wrong_s", [-3600, 45])
def test_a_member_with_a_wrong_clock_does_not_move_the_last_report(wrong_s):
    nodes = Nodes(CONFIG, 2, extra=EXTRA)
    nodes.nodes[1].wall.wrong_ns = wrong_s * NS
    with nodes:
        report_without_end(nodes, 1)
        nodes.until(325)
        assert missing(nodes) == []
        nodes.until(340)
        assert [len(missing(nodes, index)) for index in range(2)] == [1, 1]
        nodes.until(500)
        assert "resolved" not in states(nodes)


def test_a_report_that_was_logged_with_a_clock_years_ahead_is_corrected_at_the_next_start():
    nodes = Nodes(CONFIG, extra=EXTRA)
    nodes.nodes[0].wall.wrong_ns = 10**8 * NS
    with nodes:
        report_without_end(nodes)
        nodes.until(50)
        nodes.nodes[0].wall.wrong_ns = 0
        for time_s in (50, 200):
            nodes.until(time_s)
            nodes.restart(0)
        nodes.until(380)
        assert len(missing(nodes)) == 1


@pytest.mark.parametrize(
    ("event", "extra"),
    [("reload", ""), ("restart", EXTRA.replace("5m", "1h"))],
    ids=["no entry", "longer within"],
)
def test_a_node_with_another_file_does_not_resolve_the_alert_of_its_peer(extra, event):
    with Nodes(CONFIG, 2, extra=EXTRA) as nodes:
        report_without_end(nodes)
        nodes.until(350)
        nodes.extra = extra
        reload_one(nodes, 1, extra) if event == "reload" else nodes.restart(1)
        for _ in range(10):
            nodes.pass_s(10)
            assert missing(nodes)
        assert states(nodes) == ["firing"]


def test_a_node_with_other_labels_does_not_resolve_its_copy_when_it_restarts():
    with Nodes(CONFIG, 2, extra=EXTRA) as nodes:
        nodes.until(350)
        nodes.extra = EXTRA.replace("page", "ticket")
        nodes.restart(1)
        nodes.pass_s(20)
        assert {alert["labels"]["severity"] for alert in missing(nodes)} == {"page", "ticket"}


def test_a_node_without_reminders_does_not_resolve_those_of_its_peer_when_it_restarts(monkeypatch):
    options = ContractNode.options
    monkeypatch.setattr(
        ContractNode, "options", lambda node: replace(options(node), web_external_url="http://all")
    )
    with Nodes(CONFIG, 2, extra="silences: {remind_before: 1h}") as nodes:
        nodes.post({"alertname": "Down"})
        nodes.silence("alertname=Down", for_s=1800)
        nodes.pass_s(10)
        nodes.extra = ""
        nodes.restart(1)
        nodes.pass_s(20)
        assert nodes.request("GET", "/alerts?filter=alertname%3DSilenceEndsSoon")[1]


def test_the_alert_is_resolved_when_the_last_node_loses_the_entry():
    with Nodes(CONFIG, 2, extra=EXTRA) as nodes:
        nodes.until(350)
        for index in range(2):
            reload_one(nodes, index, "")
            nodes.pass_s(10)
        assert [missing(nodes, index) for index in range(2)] == [[], []]


def test_an_alert_that_is_no_heartbeat_is_looked_at_once_however_often_it_is_repeated(monkeypatch):
    looked_at, candidates = [], MatcherIndex.candidates

    def noting(index, labels, budget=None):
        looked_at.append(labels.get("instance"))
        return candidates(index, labels, budget)

    with Nodes("route: {receiver: page}\nreceivers: [{name: page}]", extra=EXTRA) as nodes:
        monkeypatch.setattr(MatcherIndex, "candidates", noting)
        for _ in range(3):
            nodes.post({"alertname": "Down", "instance": "db1"}, ends_in_s=240)
            nodes.pass_s(5)
        assert looked_at.count("db1") == 1


@pytest.mark.parametrize(
    ("is_reported", "count", "every_s"), [(True, 1, 100), (False, 1, 40), (True, 2, 100)]
)
def test_a_heartbeat_is_missed_although_the_nodes_never_live_for_two_minutes(count, every_s, is_reported):
    with Nodes(CONFIG, count, extra=EXTRA) as nodes:
        if is_reported:
            report_without_end(nodes)
        for time_s in range(every_s, 601, every_s):
            nodes.until(time_s)
            crash_all(nodes)
        assert states(nodes) == ["firing"]


def test_a_short_life_between_two_downtimes_does_not_use_up_the_two_minutes():
    with Nodes(CONFIG, 2, extra=EXTRA) as nodes:
        beat(nodes, 150)
        for _ in range(2):
            restart_all(nodes, down_s=850)
            nodes.pass_s(40)
        beat(nodes, nodes.now_s + 240)
        assert got(nodes) == []


def test_each_report_renews_the_two_minutes_for_the_next_downtime():
    with Nodes(CONFIG, extra=EXTRA) as nodes:
        for _ in range(3):
            report_without_end(nodes)
            restart_all(nodes, down_s=850)
            nodes.pass_s(110)
        assert got(nodes) == []


def test_nodes_that_wait_side_by_side_count_that_time_once():
    with Nodes(CONFIG, 2, extra=EXTRA) as nodes:
        beat(nodes, 150)
        restart_all(nodes, down_s=850)
        nodes.pass_s(60)
        nodes.restart(1)
        nodes.until(1200)
        assert got(nodes) == [("firing", 1000 + 120 + GROUP_WAIT_S)]


@pytest.mark.parametrize(
    ("count", "disturb"), [(1, lambda _nodes: None), (1, crash_all), (2, replace_in_turn)]
)
def test_a_sender_whose_clock_is_so_far_behind_that_its_alerts_arrive_as_ended_is_missed(count, disturb):
    with Nodes(CONFIG, count, extra=EXTRA) as nodes:
        nodes.post(WATCHDOG, began_s=3600, ends_in_s=240)
        for minute in range(1, 20):
            nodes.until(30 + 60 * minute)
            nodes.post(WATCHDOG, began_s=3600 + 60 * minute, ends_in_s=-60)
            if minute == 10:
                disturb(nodes)
        assert states(nodes) == ["firing"]
        assert "the sender's clock" in missing(nodes)[0]["annotations"]["description"]


def test_the_clock_of_a_sender_is_not_blamed_for_repeating_a_resolution():
    with Nodes(CONFIG, extra=EXTRA) as nodes:
        nodes.post(WATCHDOG, began_s=3600, ends_in_s=240)
        for minute in range(1, 10):
            nodes.until(30 + 60 * minute)
            nodes.post(WATCHDOG, began_s=3600 + 60 * minute, ends_in_s=60 - 60 * minute)
        assert "clock" not in missing(nodes)[0]["annotations"]["description"]


@pytest.mark.parametrize("has_one_start", [True, False], ids=["one start", "overlapping spans"])
def test_a_job_that_reports_as_ended_every_minute_is_not_missed(has_one_start):
    with Nodes(CONFIG, extra=EXTRA) as nodes:
        for minute in range(20):
            nodes.until(30 + 60 * minute)
            nodes.post(WATCHDOG, began_s=120 + 60 * minute * has_one_start, ends_in_s=-2)
        assert states(nodes) == []


def test_a_job_that_reports_each_run_minutes_after_its_end_is_not_missed():
    with Nodes(CONFIG, extra=JOB) as nodes:
        for _ in range(10):
            nodes.pass_s(300)
            nodes.post(WATCHDOG, began_s=200, ends_in_s=-120)
        assert states(nodes) == []


def test_a_job_that_reports_each_run_as_ended_is_not_missed():
    with Nodes(CONFIG, extra=EXTRA) as nodes:
        for _ in range(10):
            nodes.post(WATCHDOG, began_s=20, ends_in_s=0)
            nodes.pass_s(200)
        assert states(nodes) == []


def test_an_hourly_job_that_reports_as_ended_with_one_start_for_all_runs_is_not_missed():
    with Nodes(CONFIG, extra=EXTRA.replace("5m", "90m")) as nodes:
        for hour in range(4):
            nodes.until(30 + 3600 * hour)
            nodes.post(WATCHDOG, began_s=86_400 + 3600 * hour, ends_in_s=0)
        assert states(nodes) == []
