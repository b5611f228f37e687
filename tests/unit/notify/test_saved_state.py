"""What a node notifies after a restart, from the alerts and the entries that it has saved."""

import pytest

from tests.unit.notify.nflog_files import go_entry, gossip, stop
from tests.unit.notify.one_group import INHIBITION, acknowledge, config_of, got, got_at, nodes_of, play, post

AS_PROMETHEUS = {"ends_in_s": 240, "began_s": 1}


@pytest.mark.parametrize(("down_s", "due_s"), [(60, 360), (400, 760)])
def test_only_a_downtime_of_more_than_five_minutes_puts_an_escalation_off(down_s, due_s):
    with nodes_of(config_of(group_interval="5m"), "receivers: {pager: {min_age: 6m}}") as nodes:
        post(nodes, "a")
        nodes.until_elapsed(280)
        stop(nodes)
        nodes.pass_s(down_s)
        nodes.start(0)
        nodes.until_elapsed(due_s + 5)
        assert got_at(nodes) == [(pytest.approx(due_s, abs=2), "a")]


def test_a_saved_alert_escalates_on_time_although_an_escalation_since_the_restart_lacks_it():
    with nodes_of(extra="receivers: {pager: {min_age: 30s}}") as nodes:
        nodes.post({"i": "a"}, **AS_PROMETHEUS)
        nodes.until_elapsed(15)
        nodes.post({"i": "b"}, **AS_PROMETHEUS)
        nodes.until_elapsed(20)
        nodes.restart(0)
        nodes.until_elapsed(60)
        assert got(nodes) == ["a", "a b"]


def test_a_resolution_lists_a_saved_alert_that_a_notification_since_the_restart_has_had():
    with nodes_of() as nodes:
        play(nodes, "a b")
        nodes.restart(0)
        play(nodes, "c", "-a", each_s=15)
        assert got(nodes) == ["a b", "a b c", "-a b c"]


def test_a_saved_inhibitor_that_expires_unconfirmed_holds_back_no_unrelated_alert():
    with nodes_of(config_of(more=INHIBITION, group_by="[i]")) as nodes:
        nodes.post({"i": "s"}, **AS_PROMETHEUS)
        nodes.until_elapsed(200)
        nodes.silence("i=x", for_s=150)
        nodes.post({"i": "x"}, **AS_PROMETHEUS)
        nodes.restart(0)
        nodes.until_elapsed(370)
        assert got(nodes) == ["s", "x"]


def test_an_alert_whose_false_resolution_by_alertmanager_was_corrected_is_resolved_after_a_restart():
    with nodes_of(config_of(group_interval="30s"), count=2) as nodes:
        stop(nodes, 1)
        play(nodes, "a b")
        acknowledge(nodes, "a")
        post(nodes, "-b")
        nodes.pass_s(1)
        gossip(nodes, go_entry(nodes, resolved="b"))
        nodes.pass_s(30)
        assert got(nodes) == ["a b", "a -b"]
        nodes.restart(0)
        nodes.pass_s(40)
        play(nodes, "-a", each_s=150)
        assert got(nodes) == ["a b", "a -b", "-a"]
