"""Members that are killed, move, leave and are replaced, and strangers that get their addresses."""

import logging

import pytest

from amfast.cluster.address import parse_ip
from tests.unit.cluster.virtual_cluster import PORT, VirtualPeer, record, virtual_cluster

FAILED = "alertmanager_cluster_failed_peers"


def warnings(caplog):
    return [one for one in caplog.records if one.levelno >= logging.WARNING]


def label_warnings(caplog):
    return [one.message for one in warnings(caplog) if "--cluster.label" in one.attrs.get("hint", "")]


async def three(wire, start, peers=(1,)):
    nodes = [await start(number, peers) for number in (1, 2, 3)]
    await wire.clock.sleep(20)
    nodes[0].sil.seen.add(record("ours"))
    return nodes


async def end(node, *, in_order):
    if in_order:
        await node.peer.leave()
    await node.peer.close()


class Names:
    """Starts nodes whose only peer is the host name ``am``, as with a headless Service."""

    def __init__(self, wire, *numbers):
        self.wire = wire
        self.numbers = numbers
        self.nodes = []

    async def lookup(self, _host):
        return [parse_ip(f"10.0.0.{number}") for number in self.numbers]

    async def start(self, number):
        node = VirtualPeer(self.wire, number, lookup=self.lookup, hosts=(f"am:{PORT}",))
        self.nodes.append(node)
        await node.start()
        return node

    async def close(self):
        for node in self.nodes:
            await node.peer.close()


@pytest.mark.parametrize("away_s", [0, 3, 15, 60])
def test_a_killed_node_that_returns_at_another_address_is_a_member_at_once(away_s, caplog):
    async def body(wire, start):
        first, second, third = await three(wire, start)
        for number in range(5):
            third.peer.roster.announce(count=str(number))
        await wire.clock.sleep(2)
        await third.peer.close()
        await wire.clock.sleep(away_s)
        back = await start(4, [1], peer_name="node3")
        back.peer.roster.announce(count="new")
        await wire.clock.sleep(2)
        for _ in range(100):
            for node in (first, second):
                assert node.peer.members() == back.peer.members()
                assert node.peer.roster.get("node3").fields == back.peer.roster.fields
                assert node.metric(FAILED) == {(): 0}
            await wire.clock.sleep(0.5)
        assert "Found conflicting peer IDs" not in caplog.messages

    virtual_cluster(body)


def test_two_killed_nodes_may_return_at_the_addresses_of_each_other():
    async def body(wire, start):
        first, second, third = await three(wire, start)
        await second.peer.close()
        await third.peer.close()
        back = [await start(3, [1], peer_name="node2"), await start(2, [1], peer_name="node3")]
        await wire.clock.sleep(3)
        expected = [("node1", first.address), ("node2", third.address), ("node3", second.address)]
        assert [node.peer.members() for node in (first, *back)] == [expected] * 3
        assert [node.metric(FAILED) for node in (first, *back)] == [{(): 0}] * 3
        await back[0].peer.close()
        await wire.clock.sleep(30)
        assert [one.name for one in first.peer.absent()] == ["node2"]

    virtual_cluster(body)


def test_a_second_node_with_the_name_of_a_running_one_does_not_displace_it(caplog):
    async def body(wire, start):
        first, _, third = await three(wire, start)
        await start(4, [1], peer_name="node3")
        await wire.clock.sleep(120)
        assert dict(first.peer.members())["node3"] == third.address
        by = {one.name for one in warnings(caplog) if one.message == "Found conflicting peer IDs"}
        assert by >= {"test.cluster.1", "test.cluster.4"}

    virtual_cluster(body)


@pytest.mark.parametrize("in_order", [True, False])
@pytest.mark.parametrize("its_peers", [(), (8,)])
def test_a_stranger_at_the_address_of_a_former_member_is_kept_out(in_order, its_peers, caplog):
    async def body(wire, start):
        first, _, third = await three(wire, start)
        await end(third, in_order=in_order)
        await wire.clock.sleep(0 if in_order else 45)
        await start(8)
        stranger = await start(3, its_peers, peer_name="stranger")
        await wire.clock.sleep(300)
        assert first.names() == ["node1", "node2"]
        assert "node1" not in stranger.names()
        assert stranger.sil.seen == set()
        assert len(label_warnings(caplog)) == 2

    virtual_cluster(body)


@pytest.mark.parametrize(("peers", "name"), [((1, 2, 3), "other"), ((1,), "node3")])
def test_a_node_that_may_be_a_stranger_is_joined_with_a_warning(peers, name, caplog):
    async def body(wire, start):
        first, _, third = await three(wire, start, peers)
        await end(third, in_order=True)
        await start(3, peer_name=name)
        await wire.clock.sleep(11)
        assert name in first.names()
        assert "may belong to another cluster" in label_warnings(caplog)[0]

    virtual_cluster(body)


def test_a_cluster_that_is_drawn_in_by_another_warns(caplog):
    async def body(wire, start):
        _, _, third = await three(wire, start, (1, 2, 3))
        await end(third, in_order=True)
        await start(8)
        await start(3, [8], peer_name="stranger")
        await wire.clock.sleep(11)
        assert any("had the address of this node" in text for text in label_warnings(caplog))

    virtual_cluster(body)


@pytest.mark.parametrize("peers", [(1,), (1, 2, 3)])
@pytest.mark.parametrize(("number", "name"), [(3, "node3"), (3, "new"), (4, "node3"), (4, "new")])
def test_no_peer_is_failed_after_an_orderly_replacement(peers, number, name, caplog):
    async def body(wire, start):
        first, second, third = await three(wire, start, peers)
        await end(third, in_order=True)
        await wire.clock.sleep(5)
        assert first.metric(FAILED) == {(): len(peers) // 3}
        await start(number, [1], peer_name=name)
        await wire.clock.sleep(60)
        assert first.metric(FAILED) == second.metric(FAILED) == {(): 0}
        assert not any(one.is_missing for one in first.peer.absent())
        assert label_warnings(caplog) == []

    virtual_cluster(body)


def test_a_dead_member_is_missing_until_its_host_name_has_another_address_for_it():
    async def body(wire, _start):
        names = Names(wire, 1, 2, 3)
        first, _, third = [await names.start(number) for number in (1, 2, 3)]
        await wire.clock.sleep(20)
        await third.peer.close()
        names.numbers = (1, 2)
        await wire.clock.sleep(60)
        assert first.metric(FAILED) == {(): 1}
        names.numbers = (1, 2, 4)
        await names.start(4)
        await wire.clock.sleep(16)
        assert (first.metric(FAILED), first.peer.absent()) == ({(): 0}, [])
        await names.close()

    virtual_cluster(body)


def test_an_address_that_a_host_name_no_longer_has_is_neither_missing_nor_joined():
    async def body(wire, start):
        names = Names(wire, 1, 2, 9)
        first, second = [await names.start(number) for number in (1, 2)]
        await wire.clock.sleep(16)
        await end(second, in_order=True)
        names.numbers = (1,)
        strangers = [await start(2, peer_name="stranger"), await start(9)]
        await wire.clock.sleep(60)
        assert first.metric(FAILED) == {(): 0}
        assert [len(node.names()) for node in (first, *strangers)] == [1, 1, 1]
        await names.close()

    virtual_cluster(body)


def test_a_peer_that_advertises_another_address_than_the_configured_one_is_not_failed():
    async def body(wire, start):
        await start(1)
        wire.handlers[parse_ip("10.0.0.7"), PORT] = wire.handlers[parse_ip("10.0.0.1"), PORT]
        second = await start(2, [7])
        assert (second.metric(FAILED), second.peer.absent()) == ({(): 0}, [])

    virtual_cluster(body)


def test_an_urgent_update_leaves_at_once_and_a_burst_in_few_rounds():
    async def body(wire, start):
        first, *others = await three(wire, start)
        first.sil.seen.clear()
        broadcast = first.peer.add_state("sil", first.sil, is_urgent=True)
        for number in range(10):
            broadcast(record(f"single {number}"))
            await wire.clock.sleep(0.003)
            assert all(record(f"single {number}") in node.sil.seen for node in others)
            await wire.clock.sleep(0.07)
        before = others[0].peer.core.counters()["packets_received"]
        for number in range(1000):
            broadcast(record(f"burst {number}"))
            await wire.clock.sleep(0.001)
        assert others[0].peer.core.counters()["packets_received"] - before < 70

    virtual_cluster(body)
