"""Updates reach a member by TCP while UDP does not. No regular push/pull helps within these tests."""

from functools import partial

import pytest

from amfast.cluster.detours import UPDATES_MAX
from tests.unit.cluster.virtual_cluster import record, virtual_cluster

PROBED_S = 5
"""Within this time each of three nodes has probed both others."""


async def three(start):
    start = partial(start, push_pull_interval_s=10_000)
    return [await start(1), await start(2, [1]), await start(3, [1])]


def block(wire, sources, targets):
    wire.udp_cut |= {(source.at, target.at) for source in sources for target in targets}


def publish(node, text):
    node.sil.seen.add(record(text))
    node.broadcast(record(text))


def warnings(nodes):
    return [warning for node in nodes for warning in node.peer.warnings()]


def test_an_update_right_after_a_join_does_not_wait_for_a_probe():
    async def body(wire, start):
        nodes = await three(start)
        block(wire, nodes, nodes)
        publish(nodes[1], "silence")
        await wire.clock.sleep(0.01)
        assert [node.sil.seen for node in nodes] == [{record("silence")}] * 3

    virtual_cluster(body)


@pytest.mark.parametrize("after_s", [20, 20.3, 20.99, 21.01, 22.6])
@pytest.mark.parametrize("way", ["in", "out", "in and out"])
def test_what_was_gossiped_as_the_block_began_is_made_up_for_and_later_updates_come_at_once(way, after_s):
    async def body(wire, start):
        nodes = await three(start)
        await wire.clock.sleep(after_s)
        if "in" in way:
            block(wire, nodes, nodes[:1])
        if "out" in way:
            block(wire, nodes[:1], nodes)
        for count, wait_s in (3, PROBED_S), (6, 0.05):
            for node in nodes:
                publish(node, f"{count} at {node.address}")
            await wire.clock.sleep(wait_s)
            assert [len(node.sil.seen) for node in nodes] == [count] * 3

    virtual_cluster(body)


def test_a_block_is_reported_while_it_lasts_and_then_updates_go_by_udp_alone_again():
    async def body(wire, start):
        nodes = await three(start)
        await wire.clock.sleep(PROBED_S)
        block(wire, nodes[:1], nodes[1:2])
        await wire.clock.sleep(2)
        assert not warnings(nodes)
        await wire.clock.sleep(2 * PROBED_S)
        said = "UDP is blocked, so updates go by TCP; open the gossip port for UDP to and from"
        assert warnings(nodes) == [f"{said} node2", f"{said} node1"]
        wire.udp_cut.clear()
        await wire.clock.sleep(PROBED_S)
        publish(nodes[0], "silence")
        await wire.clock.sleep(PROBED_S)
        assert (nodes[1].sil.seen, wire.delivered, warnings(nodes)) == ({record("silence")}, 0, [])

    virtual_cluster(body)


def test_a_delivery_that_fails_is_repeated_after_the_next_probe():
    async def body(wire, start):
        nodes = await three(start)
        block(wire, nodes, nodes)
        await wire.clock.sleep(PROBED_S)
        wire.tcp_blocked.add(nodes[1].at)
        publish(nodes[0], "silence")
        await wire.clock.sleep(0.1)
        assert not nodes[1].sil.seen
        wire.tcp_blocked.clear()
        await wire.clock.sleep(PROBED_S)
        assert nodes[1].sil.seen == {record("silence")}

    virtual_cluster(body)


def test_a_burst_of_more_updates_than_are_kept_arrives_whole_on_few_connections():
    async def body(wire, start):
        nodes = await three(start)
        block(wire, nodes, nodes)
        await wire.clock.sleep(PROBED_S)
        for number in range(2 * UPDATES_MAX):
            publish(nodes[0], str(number))
        await wire.clock.sleep(1)
        assert [len(node.sil.seen) for node in nodes] == [2 * UPDATES_MAX] * 3
        assert wire.delivered < 10

    virtual_cluster(body)


def test_without_udp_members_learn_of_a_join_of_changed_fields_and_of_a_leave_with_its_last_update():
    async def body(wire, start):
        _, second, third = nodes = await three(start)
        block(wire, nodes, nodes)
        await wire.clock.sleep(PROBED_S)
        assert second.names() == ["node1", "node2", "node3"]
        third.peer.roster.announce(alerts="new")
        await wire.clock.sleep(PROBED_S)
        assert second.peer.roster.get("node3").fields["alerts"] == "new"
        publish(third, "last")
        await third.peer.leave()
        assert (second.names(), second.sil.seen) == (["node1", "node2"], {record("last")})

    virtual_cluster(body)
