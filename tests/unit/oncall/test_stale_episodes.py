"""What a node knows of an alert's earlier episode says nothing about the acknowledged one."""

import pytest

from tests.support.nodes import Nodes
from tests.unit.oncall.episodes import DB1, QUIET, SELDOM, ack, active, after, states


def miss_the_next_episode(nodes: Nodes, *, sees_the_recovery: bool) -> None:
    """Node 0 is away from one episode until the next has been paged and acknowledged."""
    nodes.post(DB1, ends_in_s=240)
    nodes.pass_s(60)
    if sees_the_recovery:
        nodes.post(DB1, ends_in_s=0)
    nodes.restart(0)  # It saves its episodes when it stops.
    nodes.crash(0)
    nodes.post(DB1, ends_in_s=0)
    nodes.pass_s(900)
    nodes.post(DB1)
    nodes.pass_s(60)
    ack(nodes, node=1, atMost="30m")
    nodes.pass_s(60)


@pytest.fixture(params=["shared", "not shared"])
def _either_way(request: pytest.FixtureRequest) -> None:
    if request.param == "not shared":
        request.getfixturevalue("without_sharing")


@pytest.mark.usefixtures("_either_way")
@pytest.mark.parametrize(("count", "sees_the_recovery"), [(2, True), (3, False)])
def test_a_returning_node_keeps_the_acknowledgement_of_a_later_episode_until_its_deadline(
    count: int, sees_the_recovery: bool
) -> None:
    with Nodes(SELDOM, count) as nodes:
        miss_the_next_episode(nodes, sees_the_recovery=sees_the_recovery)
        nodes.start(0)
        nodes.pass_s(40)
        nodes.post(DB1, began_s=161)
        assert (after(nodes, 1600), states(nodes, 1)) == ([], ["active"])
        assert after(nodes, 300) == [("1", "")]


@pytest.mark.usefixtures("_either_way")
@pytest.mark.parametrize("sees_the_recovery", [False, True])
def test_a_returning_node_releases_the_later_episode_when_that_is_over(sees_the_recovery: bool) -> None:
    with Nodes(QUIET, 2) as nodes:
        miss_the_next_episode(nodes, sees_the_recovery=sees_the_recovery)
        nodes.start(0)
        nodes.pass_s(40)
        nodes.post(DB1, began_s=161)
        nodes.crash(1)
        nodes.pass_s(60)
        assert states(nodes) == ["active"]
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(320)
        nodes.post(DB1)
        assert after(nodes, 100) == [("1", "")]


@pytest.mark.usefixtures("without_sharing")
@pytest.mark.parametrize("is_peer_lost", [False, True])
def test_a_node_that_has_got_only_the_earlier_episode_ends_no_acknowledgement(is_peer_lost: bool) -> None:
    with Nodes(SELDOM, 2) as nodes:
        nodes.post(DB1)
        nodes.pass_s(60)
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(400)
        nodes.post(DB1, only=1)
        nodes.pass_s(30)
        ack(nodes, node=1)
        nodes.pass_s(1)
        if is_peer_lost:
            nodes.crash(1)
        nodes.pass_s(900)
        assert states(nodes) == ["active"]
        if is_peer_lost:
            nodes.post(DB1)
            nodes.pass_s(20)
            assert active(nodes) == ["db1"]


def test_an_acknowledgement_that_is_posted_again_after_its_episode_does_not_cover_the_next() -> None:
    with Nodes(SELDOM, 2) as nodes:
        nodes.post(DB1)
        (made,) = ack(nodes)
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(400)
        silence = nodes.get(f"silence/{made['silenceID']}") | {"endsAt": "2027-01-15T20:00:00Z"}
        assert nodes.request("POST", "/silences", silence)[0] == 200
        nodes.pass_s(60)
        nodes.post(DB1, began_s=3600)
        assert after(nodes, 100) == [("1", "")]
