"""A node without peers that starts before its machine has an address."""

from amfast.cluster.advertise import InterfaceAddress
from tests.unit.cluster.virtual_cluster import PORT, record, virtual_cluster

ADDRESS = InterfaceAddress(bytes((10, 0, 0, 1)), 24, on_default_route=True)
EVERYWHERE = bytes(4), PORT


def test_it_is_settled_at_once_and_warns_once(caplog):
    async def body(wire, start):
        node = await start(1, listen_address=":9094")
        assert node.peer.is_settled
        assert node.peer.position() == 0
        await wire.clock.sleep(60)
        assert not wire.handlers
        assert "--cluster.advertise-address" in " ".join(node.peer.warnings())

    virtual_cluster(body)
    assert caplog.text.count("gossip port stays closed") == 1


def test_a_peer_that_names_it_joins_when_it_has_an_address_and_gets_old_and_new_records():
    async def body(wire, start):
        found = []
        first = await start(1, listen_address=":9094", interfaces=lambda: found)
        first.sil.seen.add(record("old"))
        second = await start(2, [1])
        found.append(ADDRESS)
        await wire.clock.sleep(6)
        wire.handlers[first.at] = wire.handlers[EVERYWHERE]
        await wire.clock.sleep(10)
        first.broadcast(record("new"))
        await wire.clock.sleep(1)
        assert second.peer.members() == [("node1", first.address), ("node2", second.address)]
        assert second.sil.seen == {record("old"), record("new")}

    virtual_cluster(body)


def test_a_port_that_is_taken_is_named_and_tried_again():
    async def body(wire, start):
        found = []
        node = await start(1, listen_address=":9094", interfaces=lambda: found)
        wire.handlers[EVERYWHERE] = object()
        found.append(ADDRESS)
        await wire.clock.sleep(6)
        assert "in use" in " ".join(node.peer.warnings())
        assert "in use" in " ".join(node.peer.wrong_files())
        wire.handlers.clear()
        await wire.clock.sleep(5)
        assert wire.handlers == {EVERYWHERE: node.peer}
        assert not list(node.peer.warnings())

    virtual_cluster(body)


def test_a_port_that_was_closed_for_good_does_not_open():
    async def body(wire, start):
        found = []
        node = await start(1, listen_address=":9094", interfaces=lambda: found)
        await node.peer.close_port()
        found.append(ADDRESS)
        await wire.clock.sleep(60)
        assert not wire.handlers
        assert not list(node.peer.warnings())

    virtual_cluster(body)
