"""A node that has missed the end of an episode does not take the next one for it."""

import pytest

from amfast._ext.alerts.fingerprint import label_fingerprint
from amfast.model.timestamp import NS
from tests.support.nodes import Nodes
from tests.unit.oncall.episodes import DB1, DB2, QUIET, ack, after, post_silence, states

pytestmark = pytest.mark.usefixtures("without_sharing")
OF_0_3 = {"amfast_acknowledged": "2027-01-15T08:00:30.000Z"}


def resolve_at_the_first_node_only(nodes: Nodes) -> None:
    nodes.post(DB1, ends_in_s=240)
    nodes.pass_s(40)
    ack(nodes)
    nodes.post(DB1, ends_in_s=0, began_s=40, only=0)


@pytest.mark.parametrize(("count", "gc_s"), [(2, 1800.0), (2, 30.0), (3, 1800.0)])
def test_deaf_members_do_not_join_two_outages(count: int, gc_s: float) -> None:
    with Nodes(QUIET, count, gc_s=gc_s) as nodes:
        resolve_at_the_first_node_only(nodes)
        episodes = [node.app.store.episodes for node in nodes.nodes]
        first_ns = episodes[0].of(label_fingerprint(DB1)).began_ns
        nodes.pass_s(330)
        nodes.post(DB1, only=0)
        assert after(nodes, 11) == [("1", "")]
        assert after(nodes, 500) == []
        assert {(known.of(label_fingerprint(DB1)).began_ns - first_ns) // NS for known in episodes} == {370}


def test_a_member_that_was_told_of_a_resolution_does_not_unlearn_it_from_one_that_was_not_told_yet() -> None:
    """With equal delays, all three fetch at the same moment."""
    with Nodes(QUIET, 3).with_equal_delays() as nodes:
        resolve_at_the_first_node_only(nodes)
        nodes.pass_s(330)
        nodes.post(DB1, only=0)
        assert after(nodes, 11) == [("1", "")]


def test_a_member_that_returns_with_the_saved_alert_does_not_prolong_its_acknowledgement() -> None:
    with Nodes(QUIET, 2) as nodes:
        resolve_at_the_first_node_only(nodes)
        nodes.restart(1)
        nodes.crash(1)
        nodes.pass_s(100)
        nodes.start(1)
        nodes.pass_s(230)
        assert states(nodes) == ["expired"]


def test_a_member_that_was_deaf_pages_for_the_next_outage_after_the_other_has_died() -> None:
    with Nodes(QUIET, 2) as nodes:
        resolve_at_the_first_node_only(nodes)
        nodes.pass_s(250)
        nodes.crash(0)
        nodes.pass_s(80)
        nodes.post(DB1, only=1)
        assert after(nodes, 11) == [("1", "")]


@pytest.mark.parametrize("gc_s", [1800.0, 30.0])
def test_a_relapse_that_only_one_member_hears_of_stays_acknowledged(gc_s: float) -> None:
    with Nodes(QUIET, 2, gc_s=gc_s) as nodes:
        resolve_at_the_first_node_only(nodes)
        nodes.pass_s(30)
        nodes.post(DB1, only=1)
        assert (after(nodes, 1200), states(nodes)) == ([], ["active"])


@pytest.mark.parametrize(
    ("restart_s", "began_s", "pages"),
    [(200, 0, [("1", "")]), (200, 400, []), (20, 0, [])],
    ids=["next outage", "has fired throughout", "too soon for a next outage"],
)
def test_an_acknowledgement_of_0_3_whose_alert_was_not_saved_covers_no_later_outage(
    restart_s: int, began_s: int, pages: list[object]
) -> None:
    with Nodes(QUIET) as nodes:
        post_silence(nodes, annotations=OF_0_3)
        nodes.pass_s(restart_s)
        nodes.restart(0)
        nodes.pass_s(181)
        nodes.post(DB1, began_s=began_s)
        assert (after(nodes, 11), after(nodes, 600)) == (pages, [])


def test_an_acknowledgement_of_0_3_does_not_cover_an_outage_that_began_while_the_node_was_down() -> None:
    with Nodes(QUIET) as nodes:
        nodes.post(DB1, ends_in_s=240)
        nodes.pass_s(40)
        post_silence(nodes, annotations=OF_0_3)
        nodes.restart(0)
        nodes.crash(0)
        nodes.pass_s(900)
        nodes.start(0)
        nodes.pass_s(20)
        nodes.post(DB1, began_s=60)
        assert after(nodes, 70) == [("1", "")]


def test_an_acknowledgement_of_0_3_keeps_an_alert_that_has_joined_it_over_a_restart() -> None:
    with Nodes(QUIET) as nodes:
        nodes.post(DB1)
        post_silence(nodes, annotations=OF_0_3)
        nodes.pass_s(400)
        nodes.post(DB2)
        nodes.post(DB1, ends_in_s=0)
        nodes.restart(0)
        assert (after(nodes, 600), states(nodes)) == ([], ["active"])


def test_a_resolution_of_one_sender_does_not_put_off_the_escalation_of_a_slow_one_that_fires_on() -> None:
    config = """
route:
  receiver: page
  group_wait: 10s
  group_interval: 1m
  routes: [{receiver: page, continue: true}, {receiver: lead}]
receivers:
- {name: page, webhook_configs: [{url: "http://page/"}]}
- {name: lead, webhook_configs: [{url: "http://lead/"}]}
"""
    with Nodes(config, 2, "page lead", "receivers: {lead: {min_age: 15m}}") as nodes:
        nodes.post(DB1, ends_in_s=240, only=0)
        for at_s in range(0, 990, 30):
            if at_s % 360 == 0:
                nodes.post(DB1, ends_in_s=4 * 360, began_s=at_s, only=1)
            if at_s % 60 == 30:
                nodes.post(DB1, ends_in_s=30 - at_s, began_s=at_s, only=0)
            nodes.pass_s(30)
        assert any(sent.receiver == "lead" and sent.firing for sent in nodes.notified)
