"""What a node that shares alerts concludes about the other members, and what it says of them."""

import asyncio
import logging

import pytest

from amfast._ext.sharing.copies import KEEP, TAKE
from amfast._ext.sharing.records import pack
from amfast.cluster.requests import RequestError
from amfast.sharing.messages import ANNOUNCE, KIND
from amfast.sharing.policy import EARLIER_US
from amfast.sharing.sharing import HAND_OVER_S, Sharing
from tests.support.alert_side import LOG, make_store
from tests.support.virtual import VirtualClock
from tests.unit.sharing.claims import claim, verdict
from tests.unit.sharing.policies import NEW, OLD, fields, policy, share
from tests.unit.sharing.worlds import PROMISES, firing, post, start, wait


async def nonsense(_member, _request):
    return b""


@pytest.mark.parametrize("names", [set(), {"repeated"}])
def test_a_node_that_leaves_for_good_waits_just_until_its_peer_has_its_last_repeats(world, names):
    start(world, 0, 1)
    for _ in range(2):
        post(world.nodes[0], *names, ends_in_s=60)
        wait(world, 10)
    world.restart(0, 1000)
    wait(world, 0.9 * HAND_OVER_S)
    assert not world.nodes[0].running
    wait(world, 43)
    assert firing(world.nodes[1]) == names


def test_a_node_waits_for_its_only_peer_until_the_settle_timeout_and_then_names_it(world, caplog):
    caplog.set_level(logging.INFO, "amfast")
    start(world, 1)
    world.nodes[1].app.peer.requests.handle(KIND, nonsense)
    start(world, 0)
    assert not world.nodes[0].app.sharing.is_settled
    wait(world, PROMISES.settle_timeout_s)
    assert world.nodes[0].app.sharing.is_settled
    assert [line.attrs["peers"] for line in caplog.records if "Not all alerts" in line.msg] == ["node1"]


def test_each_peer_that_shares_is_logged_once_and_one_that_does_not_causes_no_warning(world, flags, caplog):
    caplog.set_level(logging.INFO, "amfast")
    flags[2] = {"cluster_share_alerts": False}
    start(world)
    named = [line.attrs["peer"] for line in caplog.records if line.msg == "Sharing alerts with a peer"]
    assert sorted(named) == ["node0", "node1"]
    assert "Alerts are not shared with a peer" not in caplog.text


@pytest.fixture
def objections():
    return {}


@pytest.fixture
def unbegun(world, flags, objections):
    """The sharing of the first of two nodes, which has not begun yet."""
    flags["all"] = {"cluster_share_alerts": False}
    start(world, 0, 1)
    clock = VirtualClock(world.loop)
    return Sharing(
        make_store(clock),
        world.nodes[0].app.peer,
        lambda member: objections.get(member.name, ""),
        clock=clock,
        log=LOG,
        epoch=1,
        timeout_s=5,
    )


def test_a_request_waits_for_sharing_to_begin_and_is_refused_as_soon_as_there_is_an_objection(
    world, unbegun, objections
):
    async def begin_late():
        await asyncio.sleep(1)
        unbegun.begin(0)

    async def ask_twice():
        ask = world.nodes[1].app.peer.requests.ask
        assert await ask("node0", KIND, pack((ANNOUNCE,)), 5) == pack(())
        objections["node1"] = "its configuration differs"
        with pytest.raises(RequestError, match="does not share alerts"):
            await ask("node0", KIND, pack((ANNOUNCE,)), 5)

    world.nodes[0].process.spawn(begin_late())
    asking = world.nodes[1].process.spawn(ask_twice())
    wait(world, 3)
    asking.result()


def test_sharing_can_be_stopped_before_it_has_begun(world, unbegun):
    stopping = world.nodes[0].process.spawn(unbegun.stop())
    wait(world, 0.1)
    assert stopping.result() is None


@pytest.mark.parametrize("is_timeout", [False, True])
def test_a_member_whose_later_report_has_shortened_nothing_takes_the_later_end(is_timeout):
    long = claim(reported=990, ends=1290, is_timeout=is_timeout)
    short = claim(reported=995, ends=1100, is_timeout=is_timeout)
    assert (verdict(short, long), verdict(long, short)) == (TAKE, KEEP)


def test_a_new_node_names_only_the_configuration_in_force():
    assert policy(NEW).configurations == [NEW]


def test_members_do_not_keep_a_configuration_alive_for_each_other_that_none_has_in_force():
    node, peer = policy(OLD, NEW), policy(OLD, NEW)
    node.update(NEW, [fields(peer)], EARLIER_US)
    assert not share(node, policy(OLD))
