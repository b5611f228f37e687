"""Whole nodes on virtual time count the notifications that several of them send, and name the cause."""

import pytest

from amfast.client.errors import HttpError
from amfast.model.timestamp import NS
from amfast.notify.health import duplicates
from tests.support.edits import DB1, config, hook
from tests.support.health_check import BY_ALERT, CONFIG, health_check, reload
from tests.support.nodes import Nodes

LINE = "Several members send the same notifications"
IMPATIENT = config({"team": [hook("page", timeout="10s")]}, group_interval="5m")


def counted(nodes):
    """The sums of the members' metrics by cause, without zeros."""
    sums = {}
    for node in nodes.nodes:
        (family,) = node.app._counts.duplicates.metrics()
        for (cause,), count in family.samples:
            sums[cause] = sums.get(cause, 0) + count
    return {cause: count for cause, count in sums.items() if count}


def warnings(nodes, node=0):
    return [warning.text for warning in health_check(nodes, node).warnings if warning.kind == "duplicates"]


def slow_down(nodes, seconds=7):
    nodes.receivers["page"].mode, nodes.receivers["page"].late_s = "late", seconds


def page_while_cut_off(nodes, *names, for_s=25):
    nodes.pass_s(200)
    heal = nodes.cut_off(0)
    nodes.post(*({"i": name} for name in names))
    nodes.pass_s(for_s)
    heal()
    nodes.pass_s(100)


def test_a_receiver_that_answers_after_the_peer_timeout_is_named_once_by_any_node_until_it_is_quick(caplog):
    with Nodes(BY_ALERT, 3, peer_timeout_s=2.0) as nodes:
        slow_down(nodes)
        nodes.post({"i": "a"}, {"i": "b"})
        nodes.pass_s(20)
        assert (len(nodes.notified), counted(nodes)) == (6, {"slow_receiver": 4})
        (warning,) = warnings(nodes, 2)
        assert "page/webhook[0]" in warning
        assert (
            "takes up to 7s to answer, and the next member waits only for --cluster.peer-timeout" in warning
        )
        assert caplog.messages.count(LINE) == 2
        nodes.receivers["page"].mode = "well"
        nodes.post({"i": "c"})
        nodes.pass_s(1800)
        assert (counted(nodes), warnings(nodes)) == ({"slow_receiver": 4}, [])


def test_one_fault_of_the_gossip_is_only_counted_and_the_third_is_a_warning(caplog):
    with Nodes(BY_ALERT, 2).without_probes() as nodes:
        page_while_cut_off(nodes, "a", "b", "c", "d")
        page_while_cut_off(nodes, "e")
        assert (counted(nodes), warnings(nodes), LINE in caplog.messages) == ({"gossip": 5}, [], False)
        page_while_cut_off(nodes, "f")
        assert "gossip comes late or is lost" in warnings(nodes)[0]
        assert (len(nodes.notified), caplog.messages.count(LINE)) == (12, 1)


def test_faults_that_are_hours_apart_are_no_warning():
    with Nodes(BY_ALERT, 2).without_probes() as nodes:
        for name in "abc":
            nodes.pass_s(2000)
            page_while_cut_off(nodes, name)
        assert (counted(nodes), warnings(nodes)) == ({"gossip": 3}, [])


def test_members_that_have_lost_each_other_are_the_cause():
    with Nodes(BY_ALERT, 2) as nodes:
        page_while_cut_off(nodes, "a", for_s=60)
        assert counted(nodes) == {"members": 1}


def test_different_configurations_are_the_cause():
    with Nodes(BY_ALERT, 2).without_probes() as nodes:
        reload(nodes, 1, BY_ALERT.replace("30s", "40s"))
        page_while_cut_off(nodes, "a")
        assert counted(nodes) == {"configurations": 1}


def test_a_clock_that_is_ahead_by_the_repeat_interval_is_the_cause():
    with Nodes(CONFIG.replace("30s", "30s, repeat_interval: 10m"), 2) as nodes:
        nodes.nodes[1].wall.wrong_ns += 900 * NS
        nodes.post({"i": "a"})
        nodes.pass_s(25)
        assert (len(nodes.notified), counted(nodes)) == (2, {"clocks": 1})


def test_members_without_a_peer_timeout_collide():
    with Nodes(BY_ALERT, 2, peer_timeout_s=0.0) as nodes:
        nodes.post({"i": "a"})
        nodes.pass_s(10)
        assert (len(nodes.notified), counted(nodes)) == (2, {"collision": 1})


@pytest.mark.parametrize("repeat_interval", ["30s", "5m"])
def test_repeats_that_two_nodes_send_in_turn_are_no_duplicates(repeat_interval):
    with Nodes(CONFIG.replace("30s", f"30s, repeat_interval: {repeat_interval}"), 2) as nodes:
        nodes.post({"i": "a"})
        for turn in range(6):
            nodes.receivers["page"].cut_off = {turn % 2}
            nodes.pass_s(330)
        assert {notification.node for notification in nodes.notified} == {0, 1}
        assert counted(nodes).keys() == {"unanswered"}  # The attempts of the node that is cut off hang.


@pytest.mark.parametrize("send_resolved", ["true", "false"])
def test_changes_that_two_nodes_send_in_turn_are_no_duplicates(send_resolved):
    with Nodes(CONFIG.replace("page/'", f"page/', send_resolved: {send_resolved}"), 2) as nodes:
        for turn in range(8):
            nodes.receivers["page"].cut_off = {turn // 2 % 2}
            nodes.post({"i": "a"}, ends_in_s=0 if turn % 2 else 1000)
            nodes.pass_s(50)
        assert {notification.node for notification in nodes.notified} == {0, 1}
        assert counted(nodes).keys() == {"unanswered"}  # The attempts of the node that is cut off hang.


def test_of_a_storm_only_the_first_notifications_are_remembered_and_later_ones_take_their_place(monkeypatch):
    monkeypatch.setattr(duplicates, "WATCHED_MAX", 3)
    with Nodes(BY_ALERT, 2, peer_timeout_s=2.0) as nodes:
        nodes.post(*({"i": name} for name in "abcde"))
        nodes.pass_s(200)
        slow_down(nodes)
        nodes.post(*({"i": name} for name in "fghij"))
        nodes.pass_s(20)
        assert counted(nodes) == {"slow_receiver": 3}


def test_retries_that_use_up_the_peer_timeout_are_the_cause():
    with Nodes(BY_ALERT, 2).without_probes() as nodes:
        nodes.receivers["page"].mode = "fails"
        heal = nodes.cut_off(0)
        nodes.post({"i": "a"})
        nodes.pass_s(13)
        nodes.receivers["page"].mode = "well"
        nodes.receivers["page"].cut_off = {1}
        nodes.pass_s(15)
        nodes.receivers["page"].cut_off = set()
        nodes.pass_s(40)
        heal()
        nodes.pass_s(100)
        assert (len(nodes.notified), counted(nodes)) == (2, {"delayed": 1, "unanswered": 1})


@pytest.mark.parametrize("count", [1, 3])
def test_attempts_that_time_out_and_are_repeated_are_counted_and_the_warning_names_the_timeout(count, caplog):
    with Nodes(IMPATIENT, count) as nodes:
        slow_down(nodes, 12)
        nodes.post(DB1)
        nodes.pass_s(130)
        nodes.receivers["page"].mode = "well"
        nodes.pass_s(400)
        assert len(nodes.notified) > 5
        assert counted(nodes) == {"unanswered": len(nodes.notified) - 1}
        (warning,) = warnings(nodes)
        assert warning.startswith("team/webhook[0] may get the same notifications several times")
        assert "no answer within 10s" in warning
        assert "raise the integration's timeout" in warning
        assert caplog.messages.count("Notifications may arrive several times") == count
        nodes.pass_s(1800)
        assert warnings(nodes) == []


def test_one_attempt_without_an_answer_is_only_counted():
    with Nodes(IMPATIENT, 1) as nodes:
        slow_down(nodes, 12)
        nodes.post(DB1)
        nodes.pass_s(35)
        nodes.receivers["page"].mode = "well"
        nodes.pass_s(100)
        assert (len(nodes.notified), counted(nodes), warnings(nodes)) == (2, {"unanswered": 1}, [])


def test_a_connection_that_is_closed_at_once_is_no_duplicate():
    async def close(_node, _body):
        raise HttpError("the server closed the connection", lost=True)

    with Nodes(IMPATIENT, 1) as nodes:
        nodes.receivers["page"].take = close
        nodes.post(DB1)
        nodes.pass_s(100)
        assert counted(nodes) == {}


def test_an_attempt_that_the_next_flush_cuts_off_and_repeats_is_counted():
    with Nodes(config({"team": ["page"]}), 1) as nodes:
        nodes.receivers["page"].mode = "swallows"
        nodes.post(DB1)
        nodes.pass_s(400)
        assert len(nodes.notified) > 1
        assert counted(nodes) == {"unanswered": len(nodes.notified) - 1}


@pytest.mark.parametrize("mode", ["fails", "refuses"])
def test_retries_after_an_error_are_no_duplicates(mode):
    with Nodes(IMPATIENT, 1) as nodes:
        nodes.receivers["page"].mode = mode
        nodes.post(DB1)
        nodes.pass_s(130)
        nodes.receivers["page"].mode = "well"
        nodes.pass_s(400)
        assert (len(nodes.notified), counted(nodes)) == (1, {})
