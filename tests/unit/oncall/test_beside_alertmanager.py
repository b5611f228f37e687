"""Nobody acknowledges while an Alertmanager is a member, as it would mute the next outage if amfast stopped."""

from collections.abc import Iterator
from typing import Any

import pytest

from amfast.model.error_code import ERROR_HEADER
from tests.support.nodes import Nodes
from tests.unit.oncall.episodes import ADA, DB1, DB2, SELDOM, ack, active, path, post_silence, states

LATER, SOONER = "2027-01-15T18:00:00Z", "2027-01-15T09:00:00Z"


@pytest.fixture
def nodes() -> Iterator[Nodes]:
    with Nodes(SELDOM, 2) as nodes:
        nodes.post(DB1, DB2)
        yield nodes


def alertmanager_joins(nodes: Nodes) -> None:
    """Until its next start, the second node announces no fields, as Alertmanager does."""
    roster = nodes.nodes[1].app.peer.roster
    announce, emptied = roster.announce, dict.fromkeys(roster.fields, "")
    roster.announce = lambda **_fields: announce(**emptied)
    nodes.nodes[1].process.run(roster.announce)
    nodes.pass_s(3)


def refusal(nodes: Nodes, target: str = path(), body: object = ADA) -> str:
    response, text = nodes.exchange("POST", target, body)
    assert (response.status, dict(response.headers).get(ERROR_HEADER)) == (400, "alertmanagerMember"), text
    assert "Alertmanager" in text
    return text


def acknowledged(nodes: Nodes) -> dict[str, Any]:
    (made,) = ack(nodes)
    return nodes.request("GET", f"/silence/{made['silenceID']}")[1]


def warnings(nodes: Nodes) -> list[str]:
    return [one["text"] for one in nodes.get("cluster")["warnings"] if one["kind"] == "acknowledgement"]


def test_acknowledging_is_refused_and_silences_are_taken_also_those_of_karma(nodes: Nodes) -> None:
    alertmanager_joins(nodes)
    assert "is a member" in refusal(nodes)
    assert states(nodes) == []
    post_silence(nodes)
    post_silence(nodes, comment="ACK! by karma")
    assert (states(nodes), warnings(nodes)) == (["active", "active"], [])


@pytest.mark.parametrize(
    "change",
    [
        {"endsAt": LATER},
        {"endsAt": LATER, "annotations": {}},
        {"id": ""},
        {"matchers": [{"name": "alertname", "value": "Other", "isRegex": False}]},
    ],
    ids=["prolonged", "by a client that knows no annotations", "imported", "with other matchers"],
)
def test_an_acknowledgement_is_not_taken_as_a_silence_either(nodes: Nodes, change: dict[str, Any]) -> None:
    silence = acknowledged(nodes)
    alertmanager_joins(nodes)
    refusal(nodes, "/silences", silence | change)
    assert nodes.request("GET", "/silences")[1] == [silence]


def test_a_silence_is_not_turned_into_an_acknowledgement(nodes: Nodes) -> None:
    alertmanager_joins(nodes)
    post_silence(nodes)
    (silence,) = nodes.request("GET", "/silences")[1]
    refusal(nodes, "/silences", silence | {"annotations": {"amfast_acknowledged": silence["startsAt"]}})


@pytest.mark.parametrize("change", [{"comment": "rolling back"}, {"endsAt": SOONER}])
def test_an_earlier_one_can_be_commented_on_and_shortened(nodes: Nodes, change: dict[str, str]) -> None:
    silence = acknowledged(nodes)
    alertmanager_joins(nodes)
    assert nodes.request("POST", "/silences", silence | change) == (200, {"silenceID": silence["id"]})


def test_the_health_check_warns_of_an_earlier_one_until_it_is_taken_back_which_is_final(nodes: Nodes) -> None:
    silence = acknowledged(nodes)
    assert warnings(nodes) == []
    alertmanager_joins(nodes)
    assert nodes.request("DELETE", path("instance=db1"))[0] == 200
    assert active(nodes) == ["db1"]
    (warning,) = warnings(nodes)
    assert "Alertmanager" in warning
    assert "unack" in warning
    assert nodes.request("DELETE", f"/silence/{silence['id']}")[0] == 200
    assert (active(nodes), warnings(nodes)) == (["db1", "db2"], [])
    refusal(nodes, "/silences", silence)


def test_an_undo_does_not_bring_back_the_acknowledgement_of_a_colleague(nodes: Nodes) -> None:
    ack(nodes)
    nodes.pass_s(120)
    ack(nodes, createdBy="bob")
    alertmanager_joins(nodes)
    assert nodes.request("DELETE", path())[1][0]["restores"] == []
    assert active(nodes) == ["db1", "db2"]


@pytest.mark.parametrize("is_killed", [True, False], ids=["killed", "stopped"])
def test_an_alertmanager_that_has_gone_counts_for_five_minutes(nodes: Nodes, is_killed: bool) -> None:
    alertmanager_joins(nodes)
    if is_killed:
        nodes.crash(1)
    else:
        nodes.loop.at(nodes.loop.now_us, nodes.nodes[1].stop, lambda: None)
    for _ in range(58):
        nodes.pass_s(5)
        text = refusal(nodes)
    assert "may be restarting" in text
    nodes.pass_s(60)
    ack(nodes)


def test_acknowledging_works_as_soon_as_amfast_has_replaced_it(nodes: Nodes) -> None:
    alertmanager_joins(nodes)
    nodes.replace(1)
    nodes.pass_s(10)
    ack(nodes)


def test_an_amfast_member_that_has_gone_is_no_obstacle(nodes: Nodes) -> None:
    nodes.crash(1)
    nodes.pass_s(60)
    ack(nodes)


def test_a_node_that_has_reached_none_of_its_peers_refuses_for_five_minutes(nodes: Nodes) -> None:
    nodes.crash(1)
    nodes.restart(0)
    for _ in range(10):
        nodes.pass_s(2)
        assert "has reached none of its peers" in refusal(nodes)
        nodes.pass_s(28)
    nodes.pass_s(5)
    nodes.post(DB1, only=0)
    ack(nodes)


def test_a_node_that_has_met_its_peer_since_its_start_does_not_wait_when_that_goes(nodes: Nodes) -> None:
    nodes.restart(0)
    nodes.pass_s(5)
    nodes.crash(1)
    nodes.pass_s(60)
    nodes.post(DB1, only=0)
    ack(nodes)


def test_a_node_without_peers_does_not_wait() -> None:
    with Nodes(SELDOM) as nodes:
        nodes.restart(0)
        nodes.post(DB1)
        ack(nodes)
