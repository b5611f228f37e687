"""Which alerts the message to one integration has, and whether a chat posts it or edits an earlier one."""

from typing import Any

import pytest

from tests.support.health_check import reload
from tests.support.nodes import Nodes
from tests.support.one_receiver import (
    FALLBACK,
    acknowledge,
    attempts_s,
    fire,
    integration,
    one_receiver,
    received,
    resolve,
    respond,
)
from tests.support.services.hosts import DOWN, REJECTED, Late

EDITING_SLACK = integration(
    "slack", api_url="https://slack.com/api/chat.postMessage", channel="ops", update_message=True
)
ESCALATION = {"min_age": "10s"}


def slack_as(role: str, **route: Any) -> Nodes:
    """The host ``service`` is a Slack that edits: the ``first`` receiver, an ``escalation``, or a ``fallback``."""
    if role == "fallback":
        nodes = one_receiver(
            integration("webhook", url="http://backup/"), extra=FALLBACK, backup=EDITING_SLACK, **route
        )
        nodes.hosts["backup"].respond(REJECTED)
    else:
        nodes = one_receiver(EDITING_SLACK, extra=ESCALATION if role == "escalation" else {}, **route)
    nodes.hosts["slack.com"] = nodes.hosts["service"]
    return nodes


def posts(nodes: Nodes) -> int:
    """How many messages Slack has posted. An edit notifies nobody."""
    return [call.path for call in nodes.hosts["service"].service.calls].count("/api/chat.postMessage")


def resolutions_known_to_second(nodes: Nodes) -> list[int]:
    """Kill the first node, and count the resolutions of each message to Slack in the history of the second."""
    nodes.crash(0)
    entries = nodes.get("history?event=notified", node=1)["entries"]
    return [one["resolved"] for one in reversed(entries) if one["integration"]["name"] == "slack"]


@pytest.mark.parametrize(("role", "text"), [("first", "a b"), ("escalation", "b"), ("fallback", "b")])
def test_a_message_lists_an_acknowledged_alert_unless_that_would_escalate_it(role, text):
    with slack_as(role, group_wait="5s") as nodes:
        fire(nodes, "a b")
        acknowledge(nodes, "a")
        nodes.until_elapsed(20)
        assert received(nodes) == [text]


@pytest.mark.parametrize(("extra", "second_s", "text"), [({}, 11, "-a -b"), (ESCALATION, 2, "-a")])
def test_an_escalation_resolves_only_what_it_has_announced(extra, second_s, text):
    with one_receiver(extra=extra) as nodes:
        fire(nodes, "a")
        nodes.until_elapsed(second_s)
        fire(nodes, "b")
        nodes.until_elapsed(18)
        resolve(nodes, "a b")
        nodes.until_elapsed(35)
        assert received(nodes) == ["a", text]


@pytest.mark.parametrize(("only_changes", "text"), [(True, "c"), (False, "a -b c")])
def test_a_message_of_changes_lacks_a_resolution_from_before_the_last_message(only_changes, text):
    with one_receiver(extra={"only_changes": only_changes}) as nodes:
        fire(nodes, "a")
        nodes.until_elapsed(5)
        fire(nodes, "b", began_s=60, ends_in_s=-10)
        fire(nodes, "c")
        nodes.until_elapsed(11)
        assert received(nodes) == ["a", text]


@pytest.mark.parametrize(("end_s", "further"), [(5, []), (22, ["a -b c"])])
def test_a_resolution_of_an_earlier_message_is_sent_again_only_with_a_later_end(end_s, further):
    with one_receiver() as nodes:
        fire(nodes, "a b")
        nodes.until_elapsed(5)
        resolve(nodes, "b")
        nodes.until_elapsed(15)
        fire(nodes, "c")
        nodes.until_elapsed(25)
        resolve(nodes, "b", ago_s=25 - end_s)
        nodes.until_elapsed(35)
        assert received(nodes) == ["a b", "a -b", "a c", *further]


def test_a_resolution_that_lingers_for_another_integration_is_left_out_also_in_the_history_of_a_peer(
    tmp_path,
):
    both = integration("slack") | integration("webhook", url="http://backup/")
    with one_receiver(both, 2, history=tmp_path, shares_alerts=False) as nodes:
        fire(nodes, "a b", only=0)
        nodes.hosts["backup"].respond(DOWN)
        resolve(nodes, "b", only=0)
        nodes.until_elapsed(15)
        fire(nodes, "c", only=0)
        nodes.until_elapsed(25)
        assert received(nodes) == ["a b", "a -b", "a c"]
        assert resolutions_known_to_second(nodes) == [0, 1, 0]


@pytest.mark.parametrize("send_resolved", [True, False])
def test_a_peer_with_send_resolved_records_only_the_resolutions_that_were_sent(tmp_path, send_resolved):
    with one_receiver(
        integration("slack", send_resolved=send_resolved), 2, history=tmp_path, group_wait="1s"
    ) as nodes:
        reload(nodes, 1, nodes.config.replace('"send_resolved": false', '"send_resolved": true'))
        fire(nodes, "a b")
        resolve(nodes, "b")
        nodes.pass_s(3)
        assert resolutions_known_to_second(nodes) == [send_resolved]


@pytest.mark.parametrize(
    ("role", "is_acknowledged", "is_posted"),
    [("first", False, False), ("first", True, True), ("escalation", False, True), ("fallback", False, True)],
)
def test_a_new_alert_is_posted_if_it_pages_somebody_and_its_repeat_is_an_edit(
    role, is_acknowledged, is_posted
):
    with slack_as(role, repeat_interval="1m") as nodes:
        fire(nodes, "a")
        nodes.until_elapsed(15)
        if is_acknowledged:
            acknowledge(nodes, "a")
        fire(nodes, "b")
        nodes.until_elapsed(40)
        assert (received(nodes)[-1], posts(nodes)) == ("a b", 1 + is_posted)
        before_repeat = len(received(nodes))
        nodes.until_elapsed(110)
        assert (len(received(nodes)), posts(nodes)) == (before_repeat + 1, 1 + is_posted)


def test_the_end_of_an_acknowledgement_is_posted():
    with slack_as("first") as nodes:
        fire(nodes, "a")
        acknowledge(nodes, "a", "1m")
        nodes.until_elapsed(75)
        assert posts(nodes) == 2


@pytest.mark.parametrize(("new", "text"), [("", "b"), ("c", "c")])
def test_in_a_cut_message_the_end_of_an_acknowledgement_gives_way_only_to_new_alerts(new, text):
    with one_receiver(integration("webhook", max_alerts=1), group_interval="70s") as nodes:
        fire(nodes, "a b")
        acknowledge(nodes, "b", "1m")
        nodes.until_elapsed(30)
        fire(nodes, new)
        nodes.until_elapsed(75)
        assert received(nodes) == ["a", text]


def test_an_acknowledgement_that_ends_while_a_message_is_in_flight_pages_again():
    with one_receiver(group_interval="55s") as nodes:
        respond(nodes, None, Late(8), None)
        fire(nodes, "a")
        acknowledge(nodes, "a", "1m")
        fire(nodes, "b")
        nodes.until_elapsed(120)
        assert received(nodes) == ["a", "a b", "a b"]


def test_a_message_of_changes_does_not_put_off_the_repeat_of_all_alerts():
    with one_receiver(extra={"only_changes": True}, repeat_interval="65s") as nodes:
        fire(nodes, "a")
        nodes.until_elapsed(45)
        fire(nodes, "b")
        nodes.until_elapsed(85)
        assert (received(nodes), attempts_s(nodes)) == (["a", "b", "a b"], [0, 50, 70])
