"""A member that has merged the state of a settled one is settled."""

from amfast.cluster.settle import SETTLED
from tests.unit.cluster.virtual_cluster import record, virtual_cluster


async def settling_s(wire, node) -> float:
    began_s = wire.clock.elapsed_s
    await node.peer.wait_settled()
    return round(wire.clock.elapsed_s - began_s, 1)


def test_members_that_start_together_wait_for_their_number_to_hold_still():
    async def body(wire, start):
        nodes = [await start(number, (1,)) for number in (1, 2, 3)]
        await wire.clock.sleep(9.5)
        assert not any(node.peer.is_settled for node in nodes)

    virtual_cluster(body)


def test_a_new_member_settles_at_its_first_poll_when_all_know_its_position():
    async def body(wire, start):
        old = [await start(number, (2,)) for number in (2, 3, 4)]
        await wire.clock.sleep(20)
        assert await settling_s(wire, await start(1, (2,))) == 2
        assert [node.peer.position() for node in old] == [1, 2, 3]

    virtual_cluster(body)


def test_the_state_has_to_be_from_after_the_member_had_settled():
    async def body(wire, start):
        old = await start(1, settle_timeout_s=10.0)
        await wire.clock.sleep(7)
        new = await start(2, (1,))
        await old.peer.wait_settled()
        old.nfl.seen.add(record("never gossiped"))
        assert await settling_s(wire, new) < 2.5
        assert new.nfl.seen == {record("never gossiped")}

    virtual_cluster(body)


def test_a_member_that_does_not_announce_it_counts_as_not_settled():
    async def body(wire, start):
        old = await start(1)
        await wire.clock.sleep(20)
        old.peer.roster.announce(**{SETTLED: ""})
        assert await settling_s(wire, await start(2, (1,))) == 10

    virtual_cluster(body)


def test_a_settled_member_that_does_not_answer_neither_ends_nor_prolongs_settling():
    async def body(wire, start):
        old = await start(1)
        await wire.clock.sleep(20)
        new = await start(2, (1,))
        wire.silent.add(old.at)
        assert await settling_s(wire, new) == 10

    virtual_cluster(body)


def test_the_next_settled_member_is_asked_if_one_fails():
    async def body(wire, start):
        old = [await start(number, (1,)) for number in (1, 2)]
        await wire.clock.sleep(20)
        new = await start(3, (1,))
        wire.tcp_blocked.add(old[0].at)
        assert await settling_s(wire, new) == 4

    virtual_cluster(body)
