"""Peers over real sockets on the loopback, on both event loops."""

import asyncio
import random
import socket
import time
from contextlib import suppress

import pytest

from amfast.cluster import transport
from amfast.cluster.streams import STREAMS_MAX
from amfast.model.errors import AmfastError
from tests.integration.peers import (
    QUICK,
    LoopbackPeer,
    hand_over_after_the_end,
    record,
    until,
)


def test_what_is_large_is_compressed_in_threads(on_loop):
    async def body(cluster):
        made = {"a": [], "b": []}

        def runs(name):
            async def run(make):
                made[name].append(await asyncio.to_thread(make))
                return made[name][-1]

            return run

        first = await cluster.start("a", run=runs("a"))
        first.sil.seen = {record(f"silence {number}", 80 * number + 100) for number in range(100)}
        second = await cluster.start("b", [first], run=runs("b"))
        assert second.sil.seen == first.sil.seen
        assert (len(made["a"]), len(made["b"])) == (1, 0), "the answer to a push/pull"
        large = record("silence", 16000) * 20
        second.broadcast(large)
        await until(lambda: large[:16002] in first.sil.seen)
        assert len(made["b"]) == 1, "an update"

    on_loop(body)


def test_three_peers_that_join_through_one_see_each_other(on_loop):
    async def body(cluster):
        nodes = await cluster.three()
        members = [(name, node.peer.address) for name, node in zip("abc", nodes, strict=True)]
        for position, node in enumerate(nodes):
            assert node.peer.members() == members
            assert node.peer.position() == position

    on_loop(body)


@pytest.mark.parametrize("size", [20, 5000])
def test_an_update_reaches_all(on_loop, size):
    async def body(cluster):
        nodes = await cluster.three()
        update = record("silence", size)
        nodes[2].broadcast(update)
        await until(lambda: update in nodes[0].sil.seen & nodes[1].sil.seen)
        sent = {f.name: dict(f.samples) for f in nodes[2].peer.metrics()}
        assert sent["alertmanager_oversized_gossip_message_sent_total"]["sil",] == (2 if size > 700 else 0)
        assert sent["alertmanager_oversized_gossip_message_failure_total"]["sil",] == 0

    on_loop(body)


def test_a_late_joiner_gets_a_large_state_by_push_pull(on_loop):
    async def body(cluster):
        first = await cluster.start("a")
        first.sil.seen = {record(f"silence {number}", 1000) for number in range(2000)}
        late = await cluster.start("b", [first])
        assert late.sil.seen == first.sil.seen

    on_loop(body)


def test_a_killed_peer_is_dropped_and_found_again_when_it_is_back(on_loop):
    async def body(cluster):
        nodes = await cluster.three(**QUICK)
        address = nodes[2].peer.address
        await nodes[2].peer.close()
        await until(lambda: nodes[0].names == nodes[1].names == ["a", "b"])
        back = await cluster.start("c", listen=address, **QUICK)
        await until(lambda: all(n.names == ["a", "b", "c"] for n in (*nodes[:2], back)))

    on_loop(body)


def test_a_peer_that_leaves_is_gone_at_once(on_loop):
    async def body(cluster):
        nodes = await cluster.three()
        await nodes[1].peer.leave(3.0)
        await until(lambda: nodes[0].names == nodes[2].names == ["a", "c"])
        await nodes[1].peer.close()
        await asyncio.sleep(0.5)
        assert nodes[0].names == nodes[2].names == ["a", "c"]

    on_loop(body)


def test_a_wrong_label_stays_out(on_loop):
    async def body(cluster):
        nodes = await cluster.three(label="prod")
        wrong, none = await cluster.start("d", nodes, label="dev"), await cluster.start("e", nodes)
        await asyncio.sleep(0.7)
        assert all(node.names == ["a", "b", "c"] for node in nodes)
        assert wrong.names == ["d"]
        assert none.names == ["e"]

    on_loop(body)


def test_a_port_in_use_is_one_clear_error(on_loop):
    async def body(cluster):
        first = await cluster.start("a")
        with pytest.raises(AmfastError) as caught:
            await cluster.start("b", listen=first.peer.address)
        expected = f"cannot listen for the cluster on {first.peer.address}: Address already in use"
        assert str(caught.value).startswith(expected)
        with pytest.raises(AmfastError, match="Cannot assign requested address"):
            await cluster.start("b", listen="203.0.113.9:0")

    on_loop(body)


def test_of_several_addresses_the_first_that_can_be_had_is_taken(on_loop, caplog):
    """Some list an address for each of two families, of which one may not be there."""

    async def body(cluster):
        node = await cluster.start("a", listen="[2001:db8::9,127.0.0.1,127.0.0.2]:0")
        assert node.udp_tcp[0] == "127.0.0.1"
        assert await cluster.start("b", [node]) is not None
        await until(lambda: node.names == ["a", "b"])
        with pytest.raises(AmfastError, match=r"203\.0\.113\.9:0: Cannot assign requested address"):
            await cluster.start("c", listen="203.0.113.9,203.0.113.8:0")

    on_loop(body)
    logged = [vars(record).get("attrs", {}).get("listening_on") for record in caplog.records]
    assert logged.count("127.0.0.1") == 1


def test_garbage_on_both_ports_changes_nothing(on_loop):
    async def body(cluster):
        nodes = await cluster.three()
        dice = random.Random(7)
        blobs = [dice.randbytes(dice.randrange(1, 1500)) for _ in range(300)]
        blobs += [bytes((kind,)) + dice.randbytes(20) for kind in range(256)]
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
            for blob in [b"", *blobs]:
                udp.sendto(blob, nodes[0].udp_tcp)
        for blob in blobs[::12]:
            reader, writer = await asyncio.open_connection(*nodes[0].udp_tcp)
            writer.write(blob)
            writer.write_eof()
            async with asyncio.timeout(30):
                await reader.read()
            writer.close()
        await asyncio.sleep(0.5)
        assert all(node.names == ["a", "b", "c"] for node in nodes)
        nodes[0].broadcast(record("still here"))
        await until(lambda: nodes[2].sil.seen)
        assert nodes[0].peer._streams.open == 0

    on_loop(body)


def test_silent_and_slow_streams_are_closed_at_the_absolute_deadline(on_loop):
    async def body(cluster):
        node = await cluster.start("a", tcp_timeout_s=0.6)
        started = time.monotonic()
        silent, _silent_writer = await asyncio.open_connection(*node.udp_tcp)
        slow, slow_writer = await asyncio.open_connection(*node.udp_tcp)

        left = bytearray(b"\x82" * 300 + b"\x09")

        async def drip():
            while left:
                slow_writer.write(bytes((left.pop(),)))
                await asyncio.sleep(0.1)

        dripping = asyncio.create_task(drip())
        for reader in (silent, slow):
            with suppress(ConnectionError):
                await reader.read()
        assert time.monotonic() - started > 0.4
        assert left, "it was not waited for"
        dripping.cancel()
        await asyncio.gather(dripping, return_exceptions=True)
        for writer in (_silent_writer, slow_writer):
            writer.transport.abort()
        await until(lambda: node.peer._streams.open == 0)

    on_loop(body)


def test_idle_connections_beyond_the_cap_are_refused_and_gossip_goes_on(on_loop):
    async def body(cluster):
        nodes = await cluster.three()
        writers = []
        for _ in range(STREAMS_MAX):
            _, writer = await asyncio.open_connection(*nodes[0].udp_tcp)
            writers.append(writer)
        await until(lambda: nodes[0].peer._streams.open >= STREAMS_MAX - 2)
        reader, writer = await asyncio.open_connection(*nodes[0].udp_tcp)
        writers.append(writer)
        with suppress(ConnectionError):
            assert await reader.read() == b""
        nodes[0].broadcast(record("still here"))
        await until(lambda: nodes[1].sil.seen and nodes[2].sil.seen)
        for writer in writers:
            writer.transport.abort()
        await until(lambda: nodes[0].peer._streams.open == 0)
        assert all(node.names == ["a", "b", "c"] for node in nodes)

    on_loop(body)


def has_ipv6():
    try:
        with socket.socket(socket.AF_INET6) as sock:
            sock.bind(("::1", 0))
    except OSError:
        return False
    return True


@pytest.mark.skipif(not has_ipv6(), reason="this machine has no IPv6 loopback")
@pytest.mark.parametrize(
    ("first", "second"),
    [
        ({"listen": "[::1]:0"}, {"listen": "[::1]:0"}),
        ({"listen": "[::1]:0"}, {"listen": ":0", "advertise_address": "[::1]:0"}),
        (
            {"listen": "[::]:0", "advertise_address": "[::1]:0"},
            {"listen": "0.0.0.0:0", "advertise_address": "127.0.0.1:0"},
        ),
    ],
    ids=["ipv6", "ipv6 and everywhere", "both families"],
)
def test_nodes_on_ipv6_and_on_every_address_form_one_cluster(on_loop, first, second):
    async def body(cluster):
        probes = {"probe_interval_s": 0.4, "probe_timeout_s": 0.2}
        one = await cluster.start("one", **first, **probes)
        two = await cluster.start("two", [one], **second, **probes)
        assert (
            one.peer.members() == two.peer.members() == [("one", one.peer.address), ("two", two.peer.address)]
        )
        for sender, receiver in ((one, two), (two, one)):
            updates = {record("silence of " + sender.peer.name, size) for size in (20, 2000)}
            for update in updates:
                sender.broadcast(update)
            await until(lambda updates=updates, state=receiver.sil: updates <= state.seen)
        await asyncio.sleep(2)  # long enough for a death, if probes did not work
        assert one.names == two.names == ["one", "two"]

    on_loop(body)


def test_a_name_as_peer_is_resolved(on_loop):
    async def body(cluster):
        first = await cluster.start("a")
        second = LoopbackPeer("b", [f"localhost:{first.udp_tcp[1]}"])
        cluster.nodes.append(second)
        await second.start()
        assert second.names == ["a", "b"]

    on_loop(body)


def test_a_stream_that_is_handed_over_after_the_end_is_cut(on_loop):
    async def body(cluster):
        node = await cluster.start("a", tcp_timeout_s=600.0)
        sockets = node.peer._network
        await hand_over_after_the_end(node, lambda: transport._Inbound(sockets, node.peer))

    on_loop(body)


def test_closing_twice_or_before_the_start_is_harmless(on_loop):
    async def body(cluster):
        node = await cluster.start("a")
        await node.peer.close()
        await node.peer.close()
        await LoopbackPeer("b").peer.close()

    on_loop(body)
