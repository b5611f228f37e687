"""The driver keeps acks and copies from Python only while they would change nothing."""

import pytest

from tests.unit.cluster.virtual_cluster import PORT, record, virtual_cluster


def test_copies_of_a_known_update_are_counted_and_not_merged():
    async def body(wire, start):
        nodes = [await start(1), await start(2, [1]), await start(3, [1])]
        await wire.clock.sleep(10)
        merged, merge = [], nodes[1].sil.merge
        nodes[1].sil.merge = lambda data: merged.append(data) or merge(data)
        nodes[0].broadcast(record("news"))
        await wire.clock.sleep(5)
        assert merged == [record("news")]
        counts = nodes[1].peer._node.channels.update
        assert counts.received > 5
        assert counts.received_bytes > counts.received * len(record("news"))

    virtual_cluster(body)


def test_an_update_that_was_refused_is_merged_from_a_later_copy():
    async def body(wire, start):
        first, second = await start(1), await start(2, [1])
        await wire.clock.sleep(10)
        second.sil.merge = lambda _data: delattr(second.sil, "merge") or 0
        first.broadcast(record("news"))
        await wire.clock.sleep(2)
        assert record("news") in second.sil.seen

    virtual_cluster(body)


@pytest.mark.parametrize("change", ["update", "field", "member", "address", "udp"])
def test_acks_reach_python_again_after_a_change_and_then_no_more(change):
    async def body(wire, start):
        ips = [bytes((10, 0, 0, 1))]

        async def lookup(_host):
            return ips

        await start(1)
        node = await start(2, hosts=(f"am:{PORT}",), lookup=lookup)
        await wire.clock.sleep(20)  # By then both have announced that they have settled.
        heard, peers = [], node.peer._node.peers
        on_udp_ack = node.peer._node.on_udp_ack
        node.peer._node.on_udp_ack = lambda name: heard.append(name) or on_udp_ack(name)
        await wire.clock.sleep(40)
        assert heard == []
        assert peers.was_heard("node1", f"10.0.0.1:{PORT}")
        match change:
            case "update":
                node.sil.seen.add(record("news"))
                node.broadcast(record("news"))
            case "field":
                node.peer.roster.announce(content="new")
            case "member":
                await start(3, [1])
            case "address":
                ips.append(bytes((10, 0, 0, 2)))
            case "udp":
                wire.udp_blocked.add(node.at)
                await wire.clock.sleep(10)
                wire.udp_blocked.clear()
        await wire.clock.sleep(40)
        assert heard.count("node1") == (2 if change == "update" else 1)
        assert list(node.peer.warnings()) == []

    virtual_cluster(body)
