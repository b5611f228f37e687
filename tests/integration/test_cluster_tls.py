"""Peers that gossip over TLS on the loopback, on both event loops, among friends, strangers and vandals."""

import asyncio
import logging
import os
import random
import socket
import threading
import time
from contextlib import suppress

import pytest

from amfast.cluster.address import format_address
from amfast.cluster.tls import inbound
from amfast.cluster.tls.context import GossipTlsContexts
from amfast.cluster.tls.frame import packet_frame, stream_frame
from amfast.cluster.tls.names import host_names, is_valid_for
from amfast.cluster.tls.outbound import Outbound
from amfast.cluster.tls.session import Session
from amfast.model.errors import AmfastError
from tests.integration.peers import QUICK, LoopbackPeer, hand_over_after_the_end, record, until
from tests.integration.tls_peers import counts
from tests.support.certificates import Authority
from tests.support.ports import free_port
from tests.support.waiting import stays_quiet

LOG = logging.getLogger("test.cluster")


@pytest.fixture
def stranger(tmp_path):
    """Another authority."""
    folder = tmp_path / "stranger"
    folder.mkdir()
    return Authority(folder, "stranger")


async def three(cluster, tls, **options):
    first = await cluster.start("a", tls=tls("a"), **options)
    nodes = [first] + [await cluster.start(name, [first], tls=tls(name), **options) for name in "bc"]
    await until(lambda: all(node.names == ["a", "b", "c"] for node in nodes))
    return nodes


def refusals(caplog):
    return [record.attrs for record in caplog.records if record.getMessage() == "TLS connection refused"]


async def shake_hands(node, contexts):
    """A connection of somebody who has a certificate."""
    context = contexts.client()
    context.check_hostname = False
    return await asyncio.open_connection(*node.udp_tcp, ssl=context)


async def closed(reader):
    with suppress(OSError):
        await reader.read()


# Among friends


def test_peers_find_together_and_updates_of_any_size_travel(on_loop, tls):
    async def body(cluster):
        nodes = await three(cluster, tls)
        for node in nodes:
            for size in (20, 690, 5000):
                update = record(f"silence of {node.peer.name}", size)
                node.sil.seen.add(update)
                node.broadcast(update)
        await until(lambda: all(len(node.sil.seen) == 9 for node in nodes))
        found = counts(nodes[0])
        assert found["packet_bytes_sent_total"] > 500
        assert found["packet_bytes_received_total"] > 500
        assert found["stream_connections_received_total"] >= 2
        assert found["read_errors_total"] == 0

    on_loop(body)


def test_the_metrics_are_there_only_with_tls(on_loop, tls):
    async def body(cluster):
        plain, protected = await cluster.start("a"), await cluster.start("b", tls=tls("b"))
        assert counts(plain) == {}
        assert set(counts(protected)) == {
            "packet_bytes_sent_total",
            "packet_bytes_received_total",
            "stream_connections_sent_total",
            "stream_connections_received_total",
            "read_errors_total",
            "write_errors_total",
        }

    on_loop(body)


def test_a_late_joiner_gets_a_large_state(on_loop, tls):
    async def body(cluster):
        first = await cluster.start("a", tls=tls("a"))
        first.sil.seen = {record(f"silence {number}", 1000) for number in range(2000)}
        late = await cluster.start("b", [first], tls=tls("b"))
        assert late.sil.seen == first.sil.seen

    on_loop(body)


def test_a_killed_peer_is_dropped_and_found_again(on_loop, tls):
    async def body(cluster):
        nodes = await three(cluster, tls, **QUICK)
        address = nodes[2].peer.address
        await nodes[2].peer.close()
        await until(lambda: nodes[0].names == nodes[1].names == ["a", "b"])
        back = await cluster.start("c", tls=tls("c"), listen=address, **QUICK)
        await until(lambda: all(n.names == ["a", "b", "c"] for n in (*nodes[:2], back)))

    on_loop(body)


def test_a_dead_peer_is_suspected_while_every_packet_to_it_fails(on_loop, tls):
    async def body(cluster):
        nodes = await three(cluster, tls, **QUICK)
        await nodes[2].peer.close()
        with socket.socket() as holder:  # or the address may become somebody else's
            holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            holder.bind(nodes[2].udp_tcp)
            dropping = asyncio.create_task(chatter(nodes[0]))
            await until(lambda: nodes[0].names == nodes[1].names == ["a", "b"])
            dropping.cancel()
        await asyncio.gather(dropping, return_exceptions=True)
        errors = {f.name: dict(f.samples) for f in nodes[0].peer.metrics()}
        assert errors["alertmanager_tls_transport_write_errors_total"]["packet",] > 0

    async def chatter(node):
        for number in range(10_000):
            node.broadcast(record(f"news {number}"))
            await asyncio.sleep(0.02)

    on_loop(body)


def test_a_peer_that_leaves_is_gone_at_once(on_loop, tls):
    async def body(cluster):
        nodes = await three(cluster, tls)
        await nodes[1].peer.leave(3.0)
        await until(lambda: nodes[0].names == nodes[2].names == ["a", "c"])

    on_loop(body)


def test_label_and_tls_work_together_and_another_label_stays_out(on_loop, tls):
    async def body(cluster):
        nodes = await three(cluster, tls, label="prod")
        wrong = await cluster.start("d", nodes, tls=tls("d"), label="dev")
        nodes[0].broadcast(record("small"))
        nodes[0].broadcast(record("large", 3000))
        await until(lambda: len(nodes[2].sil.seen) == 2)
        assert wrong.names == ["d"]
        assert nodes[0].names == ["a", "b", "c"]

    on_loop(body)


def test_after_a_stall_what_has_come_meanwhile_is_read_before_anybody_is_suspected(on_loop, tls, caplog):
    caplog.set_level(logging.DEBUG)
    nodes = []

    async def body(cluster):
        first = await cluster.start("a", tls=tls("a"), **QUICK)
        elsewhere = Elsewhere("b", [first.peer.address], tls("b"))
        nodes.append(elsewhere)
        try:
            await until(lambda: first.names == ["a", "b"])
            for _ in range(4):
                await asyncio.sleep(0.13)
                stays_quiet(0.45)  # This blocks the event loop while the answer comes.
        finally:
            await asyncio.to_thread(elsewhere.stop)
            await asyncio.get_running_loop().shutdown_default_executor()

    on_loop(body)
    suspects = [line.attrs["peer"] for line in caplog.records if line.getMessage() == "peer is suspect"]
    assert suspects.count("b") == 0 or nodes[0].held_up_s > 0.05, "it is suspected only if it stalls itself"


class Elsewhere:
    """A node on a thread of its own, which does not stall when others do."""

    def __init__(self, name, peers, settings):
        self.held_up_s = 0.0
        """The longest that it did nothing as the machine did other things."""
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=lambda: asyncio.run(self._live(name, peers, settings)))
        self._thread.start()

    async def _live(self, name, peers, settings):
        node = LoopbackPeer(name, peers, tls=settings)
        await node.start()
        while not self._stopping.is_set():
            began = time.monotonic()
            await asyncio.sleep(0.02)
            self.held_up_s = max(self.held_up_s, time.monotonic() - began - 0.02)
        await node.peer.close()

    def stop(self):
        self._stopping.set()
        self._thread.join()


def test_a_dial_cancelled_between_connection_and_handshake_leaves_nothing_open(on_loop, tls, monkeypatch):
    """Uvloop tears the connection down without a word to its protocol."""

    async def body(cluster):
        nodes = await three(cluster, tls)
        host, port = nodes[1].udp_tcp
        dialler = nodes[0].peer._tls._dialler
        dialling = asyncio.create_task(dialler.dial(socket.inet_aton(host), port, 5.0))
        start = Outbound.start

        def cancel_then_start(connection):
            if asyncio.current_task() is None:  # the loop itself has called connection_made
                dialling.cancel()
            return start(connection)

        monkeypatch.setattr(Outbound, "start", cancel_then_start)
        with pytest.raises(asyncio.CancelledError):
            await dialling
        monkeypatch.undo()
        await nodes[0].peer.close()
        assert dialler.open == set()

    on_loop(body)


def test_a_connection_that_is_handed_over_after_the_end_is_cut(on_loop, tls):
    async def body(cluster):
        node = await cluster.start("a", tls=tls("a"), tcp_timeout_s=600.0)
        await hand_over_after_the_end(node, node.peer._tls._inbound.connection)

    on_loop(body)


def test_closing_leaves_no_thread_behind(on_loop, tls):
    before = threading.active_count()

    async def body(cluster):
        nodes = await three(cluster, tls)
        await nodes[0].peer.close()
        await nodes[0].peer.close()
        assert nodes[0].peer._tls._inbound.open == set()
        assert nodes[0].peer._tls._dialler.open == set()

    on_loop(body)
    assert threading.active_count() == before


def test_ipv6_and_a_server_name(on_loop, tls):
    if not socket.has_ipv6:
        pytest.skip("needs IPv6")

    async def body(cluster):
        settings = {"ips": (), "dns": ("gossip.example",), "client": "  server_name: gossip.example\n"}
        one = await cluster.start("a", listen="[::1]:0", tls=tls("a", **settings))
        two = await cluster.start("b", [one], listen="[::1]:0", tls=tls("b", **settings))
        await until(lambda: one.names == two.names == ["a", "b"])

    on_loop(body)


# Strangers


def strangers(tls, stranger, kind):
    """Settings of a node that must stay out."""
    return {
        "another authority": lambda: tls("b", signer=stranger, trusted=stranger),
        "another authority that trusts ours": lambda: tls("b", signer=stranger),
        "expired": lambda: tls("b", days=(-9, -1)),
        "no certificate": lambda: tls("b", as_client=False),
        "wrong address": lambda: tls("b", ips=("192.0.2.1",)),
    }[kind]()


@pytest.mark.parametrize(
    ("kind", "dialling", "dialled"),
    [
        (
            "another authority",
            ("this node", "self-signed certificate in certificate chain"),
            ("peer", "unknown ca"),
        ),
        (
            "another authority that trusts ours",
            ("peer", "unknown ca"),
            ("this node", "unable to get local issuer certificate"),
        ),
        ("expired", ("peer", "certificate expired"), ("this node", "certificate has expired")),
        ("no certificate", ("peer", "certificate required"), ("this node", "the peer showed no certificate")),
    ],
)
def test_a_stranger_that_dials_stays_out_and_both_sides_say_why(
    on_loop, tls, stranger, caplog, kind, dialling, dialled
):
    caplog.set_level(logging.INFO)

    async def body(cluster):
        inside = await cluster.start("a", tls=tls("a"))
        outside = await cluster.start("b", [inside], tls=strangers(tls, stranger, kind))
        await until(lambda: inside.peer._tls.counters.read_errors > 3)
        assert (inside.names, outside.names) == (["a"], ["b"])

    on_loop(body)
    lines = {line["direction"]: (line["refused_by"], line["err"]) for line in refusals(caplog)}
    assert lines["outbound"][0] == dialling[0]
    assert lines["outbound"][1].endswith(dialling[1])
    assert lines["inbound"][0] == dialled[0]
    assert lines["inbound"][1].endswith(dialled[1])
    assert len(refusals(caplog)) == 2  # however often it was tried


@pytest.mark.parametrize("kind", ["another authority", "expired", "wrong address"])
def test_a_stranger_that_is_dialled_stays_out(on_loop, tls, stranger, caplog, kind):
    async def body(cluster):
        outside = await cluster.start("b", tls=strangers(tls, stranger, kind))
        inside = await cluster.start("a", [outside], tls=tls("a"))
        await until(lambda: refused_by() == {("outbound", "this node"), ("inbound", "peer")})
        await asyncio.sleep(0.5)
        assert (inside.names, outside.names) == (["a"], ["b"])

    def refused_by():
        return {(line["direction"], line["refused_by"]) for line in refusals(caplog)}

    on_loop(body)


def test_a_stranger_gets_in_once_its_certificate_is_renewed_without_a_restart(on_loop, tls, authority):
    async def body(cluster):
        inside = await cluster.start("a", tls=tls("a"))
        outside = await cluster.start("b", [inside], tls=tls("b", days=(-9, -1)))
        await asyncio.sleep(0.5)
        assert (inside.names, outside.names) == (["a"], ["b"])
        authority.sign("b")
        await until(lambda: inside.names == outside.names == ["a", "b"])

    on_loop(body)


def test_only_allowed_names_get_in(on_loop, tls, caplog):
    async def body(cluster):
        allowed = "  client_allowed_sans: [gossip.example]\n"
        inside = await cluster.start("a", tls=tls("a", dns=("gossip.example",), server=allowed))
        outside = await cluster.start("b", [inside], tls=tls("b"))
        friend = await cluster.start("c", [inside], tls=tls("c", dns=("gossip.example",)))
        await until(lambda: inside.names == friend.names == ["a", "c"])
        assert outside.names == ["b"]

    on_loop(body)
    assert "the peer's certificate has none of client_allowed_sans" in [
        line["err"] for line in refusals(caplog)
    ]


def test_a_peer_without_tls_stays_out_in_both_directions(on_loop, tls, caplog):
    async def body(cluster):
        inside = await cluster.start("a", tls=tls("a"))
        plain = await cluster.start("b", [inside])
        other = await cluster.start("c", [plain], tls=tls("c"), tcp_timeout_s=0.5)
        why = "inbound", "what the peer sent is not TLS"
        await until(lambda: why in [(line["direction"], line["err"]) for line in refusals(caplog)])
        await asyncio.sleep(0.5)
        assert (inside.names, plain.names, other.names) == (["a"], ["b"], ["c"])

    on_loop(body)


def test_no_line_shows_a_key(on_loop, tls, authority, stranger, caplog):
    caplog.set_level(logging.DEBUG)

    async def body(cluster):
        inside = await cluster.start("a", tls=tls("a"))
        await cluster.start("b", [inside], tls=tls("b", signer=stranger))
        await asyncio.sleep(0.5)

    on_loop(body)
    keys = [path.read_text().splitlines()[1] for path in authority.folder.rglob("*-key.pem")]
    text = "\n".join(f"{line.getMessage()} {getattr(line, 'attrs', '')}" for line in caplog.records)
    assert len(keys) == 2
    assert not any(key in text for key in keys)


# Vandals


def test_garbage_before_and_after_the_handshake_changes_nothing(on_loop, tls):
    contexts = GossipTlsContexts(tls("vandal"), LOG)

    async def body(cluster):
        nodes = await three(cluster, tls)
        dice = random.Random(7)
        blobs = [dice.randbytes(dice.randrange(1, 1500)) for _ in range(20)]
        blobs += [b"\x16\x03\x01" + dice.randbytes(200), bytes(2000)]
        for blob in blobs:
            reader, writer = await asyncio.open_connection(*nodes[0].udp_tcp)
            writer.write(blob)
            writer.write_eof()
            await closed(reader)
            writer.close()
        for blob in blobs:
            reader, writer = await shake_hands(nodes[0], contexts)
            writer.write(blob)
            await closed(reader)
            writer.transport.abort()
            for begin in (stream_frame(), packet_frame(blob, "127.0.0.1:1")):
                _, writer = await shake_hands(nodes[0], contexts)
                writer.write(begin + blob)
                await writer.drain()
                writer.transport.abort()
        await asyncio.sleep(0.3)
        assert all(node.names == ["a", "b", "c"] for node in nodes)
        nodes[0].broadcast(record("still here"))
        await until(lambda: nodes[2].sil.seen)
        await until(lambda: nodes[0].peer._streams.open == 0)

    on_loop(body)


@pytest.mark.parametrize("data", [b"\x00\x00\x00\x10", b"\xff\xff\xff\xff", b"\x00\x00\x00\x00"])
def test_a_giant_or_empty_frame_closes_the_connection_at_once(on_loop, tls, data):
    contexts = GossipTlsContexts(tls("vandal"), LOG)

    async def body(cluster):
        node = await cluster.start("a", tls=tls("a"), tcp_timeout_s=600.0)
        reader, writer = await shake_hands(node, contexts)
        writer.write(data)
        await closed(reader)
        writer.transport.abort()

    on_loop(body)


def test_silent_and_slow_connections_are_closed_in_time(on_loop, tls):
    contexts = GossipTlsContexts(tls("vandal"), LOG)

    async def body(cluster):
        node = await cluster.start("a", tls=tls("a"), tcp_timeout_s=0.6)
        started = time.monotonic()
        silent = await asyncio.open_connection(*node.udp_tcp)
        idle = await shake_hands(node, contexts)
        slow = await shake_hands(node, contexts)
        stream = await shake_hands(node, contexts)
        stream[1].write(stream_frame() + b"\x06")

        left = bytearray(reversed(packet_frame(bytes(600), "127.0.0.1:1")))

        async def drip():
            while left:
                slow[1].write(bytes((left.pop(),)))
                await asyncio.sleep(0.1)

        dripping = asyncio.create_task(drip())
        for reader, _ in (silent, idle, slow, stream):
            await closed(reader)
        assert time.monotonic() - started > 0.3
        assert left, "it was not waited for"
        dripping.cancel()
        await asyncio.gather(dripping, return_exceptions=True)
        for _, writer in (silent, idle, slow, stream):
            writer.transport.abort()
        await until(lambda: not node.peer._tls._inbound.open)

    on_loop(body)


def test_a_connection_between_packets_may_be_silent_for_long_but_not_for_ever(on_loop, tls, monkeypatch):
    contexts = GossipTlsContexts(tls("friend"), LOG)

    async def body(cluster):
        node = await cluster.start("a", tls=tls("a"), tcp_timeout_s=1.0)
        reader, writer = await shake_hands(node, contexts)
        for sent in (1, 2):
            writer.write(packet_frame(b"x", "127.0.0.1:1"))
            await until(lambda sent=sent: counts(node)["packet_bytes_received_total"] == sent)
            await asyncio.sleep(1.2)
        monkeypatch.setattr(inbound, "IDLE_S", 0.3)
        writer.write(packet_frame(b"x", "127.0.0.1:1"))
        await closed(reader)
        assert counts(node)["packet_bytes_received_total"] == 3
        writer.transport.abort()

    on_loop(body)


def test_a_flood_of_unfinished_handshakes_keeps_nobody_out(on_loop, tls):
    async def body(cluster):
        first = await cluster.start("a", tls=tls("a"), tcp_timeout_s=600.0)
        writers = [
            (await asyncio.open_connection(*first.udp_tcp))[1] for _ in range(inbound.HANDSHAKES_MAX + 20)
        ]
        await until(lambda: len(first.peer._tls._inbound.handshakes) == inbound.HANDSHAKES_MAX)
        second = await cluster.start("b", [first], tls=tls("b"))
        await until(lambda: first.names == second.names == ["a", "b"])
        for writer in writers:
            writer.transport.abort()
        await until(lambda: not first.peer._tls._inbound.handshakes)

    on_loop(body)


def test_beyond_the_limit_the_connection_that_was_silent_for_longest_goes(on_loop, tls, monkeypatch):
    contexts = GossipTlsContexts(tls("friend"), LOG)
    monkeypatch.setattr(inbound, "CONNECTIONS_MAX", 3)

    async def body(cluster):
        node = await cluster.start("a", tls=tls("a"))
        friends = []
        for _ in range(3):
            friends.append(await shake_hands(node, contexts))
            friends[-1][1].write(packet_frame(b"x", "127.0.0.1:1"))
        await until(lambda: counts(node)["packet_bytes_received_total"] == 3)
        friends[0][1].write(packet_frame(b"x", "127.0.0.1:1"))
        await until(lambda: counts(node)["packet_bytes_received_total"] == 4)
        friends.append(await shake_hands(node, contexts))
        await closed(friends[1][0])
        for number in (0, 2, 3):
            friends[number][1].write(packet_frame(b"x", "127.0.0.1:1"))
        await until(lambda: counts(node)["packet_bytes_received_total"] == 7)
        for _, writer in friends:
            writer.transport.abort()

    on_loop(body)


def test_frames_that_share_a_record_or_come_in_crumbs_all_arrive(on_loop, tls):
    contexts = GossipTlsContexts(tls("friend"), LOG)

    async def body(cluster):
        node = await cluster.start("a", tls=tls("a"))
        _, writer = await shake_hands(node, contexts)
        frames = b"".join(packet_frame(bytes(size), "127.0.0.1:1") for size in (1, 20, 300))
        writer.write(frames)
        await until(lambda: counts(node)["packet_bytes_received_total"] == 321)
        for byte in frames[:60]:
            writer.write(bytes((byte,)))
            await asyncio.sleep(0)
        writer.write(frames[60:])
        await until(lambda: counts(node)["packet_bytes_received_total"] == 642)
        writer.transport.abort()

    on_loop(body)


def test_a_packet_comes_from_where_its_sender_listens_or_else_from_where_it_was_sent(on_loop, tls):
    contexts = GossipTlsContexts(tls("friend"), LOG)

    async def body(cluster):
        node = await cluster.start("a", tls=tls("a"))
        seen = []
        node.peer.datagram = lambda packet, ip, port: seen.append((packet, format_address(ip, port)))
        _, writer = await shake_hands(node, contexts)
        for number, sender in enumerate(("192.0.2.7:1", "[::]:9094", "")):
            writer.write(packet_frame(b"%d" % number, sender))
        await until(lambda: len(seen) == 3)
        assert seen == [(b"0", "192.0.2.7:1"), (b"1", "127.0.0.1:9094"), (b"2", "127.0.0.1:0")]
        writer.transport.abort()

    on_loop(body)


@pytest.mark.parametrize(("reads", "error"), [(0, OSError), (1, TimeoutError)])
def test_an_update_counts_as_delivered_only_when_its_receiver_has_closed(on_loop, tls, reads, error):
    contexts = GossipTlsContexts(tls("friend"), LOG)

    async def body(cluster):
        node = await cluster.start("a", tls=tls("a"))
        deaf = Deaf(contexts, vanish=not reads)
        server = await asyncio.get_running_loop().create_server(lambda: deaf, "127.0.0.1", 0)
        with pytest.raises(error):
            await node.peer._tls.deliver(bytes((127, 0, 0, 1)), server.sockets[0].getsockname()[1], b"x", 0.5)
        deaf.transport.abort()
        server.close()

    on_loop(body)


def test_a_path_that_went_dead_is_noticed_by_the_kernel(on_loop, tls):
    async def body(cluster):
        nodes = await three(cluster, tls)
        for connection in nodes[0].peer._tls._dialler.open:
            with socket.socket(
                fileno=os.dup(connection._transport.get_extra_info("socket").fileno())
            ) as sock:
                assert sock.getsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT) == 10_000

    on_loop(body)


def test_a_peer_that_never_shakes_hands_holds_up_nobody_else(on_loop, tls):
    async def body(cluster):
        nodes = await three(cluster, tls, tcp_timeout_s=600.0)
        with socket.socket() as hole:
            hole.bind(("127.0.0.1", 0))
            hole.listen(8)
            for _ in range(100):  # far more packets than may wait
                nodes[0].peer._tls._pool.send(b"\x00", bytes((127, 0, 0, 1)), hole.getsockname()[1])
            nodes[0].broadcast(record("news"))
            await until(lambda: nodes[1].sil.seen and nodes[2].sil.seen)

    on_loop(body)


def test_a_peer_that_takes_nothing_is_cut_off(on_loop, tls):
    contexts = GossipTlsContexts(tls("friend"), LOG)

    async def body(cluster):
        node = await cluster.start("a", tls=tls("a"), tcp_timeout_s=3.0)
        pool, deaf = node.peer._tls._pool, Deaf(contexts)
        server = await asyncio.get_running_loop().create_server(lambda: deaf, "127.0.0.1", 0)
        address = bytes((127, 0, 0, 1)), server.sockets[0].getsockname()[1]
        pool.send(b"hello", *address)
        await until(lambda: deaf.session.ready and pool._links[address].connection)
        for _ in range(400):
            pool.send(bytes(60_000), *address)
        assert pool._links[address].connection.buffered_bytes() < 2 << 20
        assert node.peer._tls.counters.packet_write_errors > 0
        await until(lambda: address not in pool._links)
        deaf.transport.abort()
        server.close()

    on_loop(body)


class Deaf(asyncio.Protocol):
    """Shakes hands and then reads no more, or even vanishes."""

    def __init__(self, contexts, *, vanish=False):
        self.vanish = vanish
        self.session = Session(contexts.server(), server_side=True)
        self.transport = None

    def connection_made(self, transport):
        self.transport = transport

    def data_received(self, data):
        self.session.feed(data)
        self.transport.write(self.session.outgoing())
        if self.session.ready and self.vanish:
            self.transport.abort()
        elif self.session.ready:
            self.transport.pause_reading()


def test_a_port_in_use_or_a_bad_file_is_one_clear_error(on_loop, tls, tmp_path):
    async def body(cluster):
        first = await cluster.start("a", tls=tls("a"))
        with pytest.raises(
            AmfastError, match=f"cannot listen for the cluster on {first.peer.address}: Address already"
        ):
            await cluster.start("b", listen=first.peer.address, tls=tls("b"))
        settings = tls("c")
        (tmp_path / "c.pem").unlink()
        with pytest.raises(
            AmfastError, match=r"c.yml:2:14: tls_server_config.cert_file: cannot read .*c.pem: No such"
        ):
            await cluster.start("c", tls=settings)

    on_loop(body)


# Peers that are given by name


@pytest.mark.parametrize(
    ("certified", "joins"),
    [({"dns": ("localhost",), "ips": ()}, True), ({}, True), ({"dns": ("other",), "ips": ()}, False)],
)
def test_a_peer_that_is_given_by_name_may_have_a_certificate_for_that_name(
    on_loop, tls, caplog, certified, joins
):
    async def body(cluster):
        ports = free_port(), free_port()
        peers = [f"localhost:{port}" for port in ports]
        for name, port in zip("ab", ports, strict=True):
            cluster.nodes.append(LoopbackPeer(name, peers, f"127.0.0.1:{port}", tls=tls(name, **certified)))
            await cluster.nodes[-1].start()
        first, second = cluster.nodes
        if joins:
            first.broadcast(record("by packet"))
            await until(lambda: second.sil.seen)
            assert refusals(caplog) == []
        else:
            assert (first.names, second.names) == (["a"], ["b"])
            assert "nor for a host name of --cluster.peer" in refusals(caplog)[0]["err"]

    on_loop(body)


def test_a_certificate_for_the_name_of_a_peer_must_be_from_the_authority(on_loop, tls, stranger, caplog):
    async def body(cluster):
        first = await cluster.start("a", tls=tls("a", signer=stranger, dns=("localhost",)))
        second = LoopbackPeer("b", [f"localhost:{first.udp_tcp[1]}"], tls=tls("b"))
        cluster.nodes.append(second)
        await second.start()
        assert second.names == ["b"]
        assert "was not accepted" in refusals(caplog)[0]["err"]

    on_loop(body)


@pytest.mark.parametrize(
    ("kind", "value", "is_valid"),
    [
        ("DNS", "AM-0.am.example", True),
        ("DNS", "*.am.example", True),
        ("DNS", "*.example", False),
        ("DNS", "*", False),
        ("DNS", "am.example", False),
        ("DNS", "::1", False),
        ("URI", "am-0.am.example", False),
        ("IP Address", "0:0:0:0:0:0:0:1", True),
        ("IP Address", "127.0.0.1", False),
    ],
)
def test_a_name_in_a_certificate_counts_as_it_does_for_openssl(kind, value, is_valid):
    hosts = host_names(["am-0.am.example.:9094", "short:9094", "b.example:1", "127.0.0.1:1"])
    assert is_valid_for([(kind, value)], bytes(15) + b"\x01", hosts) == is_valid
