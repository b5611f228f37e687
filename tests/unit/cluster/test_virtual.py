"""Whole nodes on virtual time, over a network that exists in memory only."""

import asyncio
import logging
import random

import pytest

from amfast._ext.codec.pb import decode_full_state, encode_full_state, encode_part
from amfast._ext.gossip import lzw
from amfast._ext.gossip.swim import Member, RemoteError, StreamMessage, StreamReader
from amfast.cluster.address import parse_ip
from amfast.cluster.streams import PUSH_PULLS_MAX, STREAMS_MAX
from amfast.model.errors import AmfastError
from tests.support.message_bodies import encode_body
from tests.unit.cluster.virtual_cluster import (
    LATENCY_S,
    PORT,
    VirtualPeer,
    answer_of,
    record,
    virtual_cluster,
)


def test_nodes_that_join_through_one_see_each_other():
    async def body(wire, start):
        nodes = [await start(1), await start(2, [1]), await start(3, [1])]
        await wire.clock.sleep(2)
        for position, node in enumerate(nodes):
            assert node.peer.members() == [(f"node{n}", f"10.0.0.{n}:{PORT}") for n in (1, 2, 3)]
            assert node.peer.position() == position
            assert node.metric("alertmanager_cluster_members") == {(): 3}
            assert node.metric("alertmanager_peer_position") == {(): position}
            assert node.metric("alertmanager_cluster_failed_peers") == {(): 0}

    virtual_cluster(body)


@pytest.mark.parametrize("size", [10, 690, 694, 2000])
def test_an_update_of_any_size_reaches_every_node_once(size):
    async def body(wire, start):
        nodes = [await start(1)] + [await start(n, [1]) for n in (2, 3, 4)]
        await wire.clock.sleep(7)  # Until a member has answered a probe, it gets small updates by TCP too.
        update = record("silence", size)
        nodes[1].sil.seen.add(update)
        nodes[1].broadcast(update)
        await wire.clock.sleep(2)
        assert [node.sil.seen for node in nodes] == [{update}] * 4
        oversize = size > 690
        assert wire.delivered == (3 if oversize else 0)
        sent = nodes[1].metric("alertmanager_oversized_gossip_message_sent_total")
        assert sent == {("nfl",): 0, ("sil",): wire.delivered}
        copies = nodes[1].metric("alertmanager_cluster_messages_sent_total")[("update",)]
        sent_bytes = nodes[1].metric("alertmanager_cluster_messages_sent_size_total")[("update",)]
        assert (copies > 0) != oversize
        assert sent_bytes == copies * len(encode_part("sil", update))
        received = nodes[0].metric("alertmanager_cluster_messages_received_total")[("update",)]
        assert received == 1 if oversize else received >= 1
        assert [node.peer.propagated("sil") for node in nodes] == [0, 0, 0, 0] if oversize else [1, 0, 1, 1]

    virtual_cluster(body)


@pytest.mark.parametrize("size", [200, 800])
def test_a_burst_of_updates_reaches_every_node_long_before_its_peer_wait_ends(size):
    async def body(wire, start):
        nodes = [await start(1)] + [await start(n, [1]) for n in (2, 3)]
        await wire.clock.sleep(2)
        updates = {record(str(number), size) for number in range(2000)}
        nodes[0].sil.seen |= updates
        for update in sorted(updates):
            nodes[0].broadcast(update)
        await wire.clock.sleep(3)
        assert [len(node.sil.seen) for node in nodes] == [2000] * 3

    virtual_cluster(body)


def test_a_late_joiner_gets_everything_by_push_pull():
    async def body(wire, start):
        first = await start(1)
        first.sil.seen = {record(f"silence {n}", 100) for n in range(200)}
        first.nfl.seen = {record("entry")}
        late = await start(2, [1])
        assert late.sil.seen == first.sil.seen
        assert late.nfl.seen == first.nfl.seen
        assert late.metric("alertmanager_cluster_messages_received_total") == {
            ("full_state",): 1,
            ("update",): 0,
        }
        await wire.clock.sleep(1)

    virtual_cluster(body)


def test_a_node_settles_after_ten_seconds_alone():
    async def body(wire, start):
        node = await start(1)
        await wire.clock.sleep(9.9)
        assert node.peer.status == "settling"
        await node.peer.wait_settled()
        assert node.peer.status == "ready"
        assert wire.clock.elapsed_s == pytest.approx(10, abs=0.001)

    virtual_cluster(body)


def test_a_crashed_node_is_dropped_and_found_again_when_it_is_back():
    async def body(wire, start):
        nodes = [await start(1), await start(2, [1]), await start(3, [1])]
        await wire.clock.sleep(2)
        await nodes[2].peer.close()
        await wire.clock.sleep(30)
        assert nodes[0].names() == nodes[1].names() == ["node1", "node2"]
        assert nodes[0].metric("alertmanager_cluster_failed_peers") == {(): 1}
        assert nodes[0].metric("alertmanager_cluster_reconnections_failed_total")[()] > 0
        back = await start(3)  # knows nobody: the others must find it
        await wire.clock.sleep(11)
        assert back.names() == nodes[0].names() == nodes[1].names() == ["node1", "node2", "node3"]
        assert nodes[0].metric("alertmanager_cluster_failed_peers") == {(): 0}
        reconnected = [n.metric("alertmanager_cluster_reconnections_total")[()] for n in nodes[:2]]
        assert sum(reconnected) > 0

    virtual_cluster(body)


def test_a_missing_peer_is_given_up_after_the_reconnect_timeout():
    async def body(wire, start):
        node = await start(1, [9], reconnect_timeout_s=600.0)
        assert node.metric("alertmanager_cluster_failed_peers") == {(): 1}
        await wire.clock.sleep(599)
        assert node.metric("alertmanager_cluster_failed_peers") == {(): 1}
        await wire.clock.sleep(302)
        assert node.metric("alertmanager_cluster_failed_peers") == {(): 0}

    virtual_cluster(body)


def test_a_configured_peer_that_appears_late_is_joined_by_refresh():
    async def body(wire, start):
        node = await start(1, [2], reconnect_interval_s=10_000.0)
        await wire.clock.sleep(20)
        assert node.metric("alertmanager_cluster_refresh_join_failed_total") == {(): 1}
        await start(2)
        await wire.clock.sleep(15)
        assert node.names() == ["node1", "node2"]
        await wire.clock.sleep(60)
        assert node.metric("alertmanager_cluster_refresh_join_total") == {(): 1}

    virtual_cluster(body)


def test_a_node_that_leaves_is_gone_at_once_everywhere():
    async def body(wire, start):
        nodes = [await start(1), await start(2, [1]), await start(3, [1])]
        await wire.clock.sleep(2)
        before_s = wire.clock.elapsed_s
        await nodes[1].peer.leave()
        assert wire.clock.elapsed_s - before_s < 1
        await wire.clock.sleep(LATENCY_S * 2)
        assert nodes[0].names() == nodes[2].names() == ["node1", "node3"]
        await nodes[1].peer.leave()

    virtual_cluster(body)


def test_leaving_alone_does_not_wait():
    async def body(wire, start):
        node = await start(1)
        await node.peer.leave()
        assert wire.clock.elapsed_s < 0.001

    virtual_cluster(body)


def test_another_label_stays_out():
    async def body(wire, start):
        node, same = await start(1, label="prod"), await start(2, [1], label="prod")
        other, none = await start(3, [1], label="dev"), await start(4, [1])
        await wire.clock.sleep(5)
        assert node.names() == same.names() == ["node1", "node2"]
        assert other.names() == ["node3"]
        assert none.names() == ["node4"]

    virtual_cluster(body)


def test_a_node_reachable_over_tcp_only_stays_a_member():
    async def body(wire, start):
        nodes = [await start(1), await start(2, [1])]
        await wire.clock.sleep(1)
        wire.udp_blocked.add(nodes[1].at)
        await wire.clock.sleep(60)
        assert nodes[0].names() == nodes[1].names() == ["node1", "node2"]
        assert nodes[0].metric("alertmanager_cluster_peers_left_total") == {(): 0}

    virtual_cluster(body)


def test_what_waits_in_the_socket_is_read_before_the_core_draws_conclusions():
    async def body(wire, start):
        node = await start(1)
        due = []
        node.peer._network.receive = lambda core, now_us: due.append(core.next_deadline_us() <= now_us)
        await wire.clock.sleep(3)
        assert len(due) > 2
        assert all(due)

    virtual_cluster(body)


def test_failing_to_join_is_only_a_warning(caplog):
    async def body(wire, start):
        wire.tcp_blocked.add((parse_ip("10.0.0.9"), PORT))
        assert (await start(1, [8, 9])).names() == ["node1"]
        (warning,) = [r for r in caplog.records if r.levelno == logging.WARNING]
        assert warning.message == "failed to join cluster"
        assert warning.attrs["err"] == "10.0.0.8:9094: Connection refused; 10.0.0.9:9094: timed out"
        assert warning.attrs["retry"] == "every 10s"
        assert wire.delivered == 0

    virtual_cluster(body)


def test_the_first_node_of_a_cluster_warns_of_nothing(caplog):
    caplog.set_level(logging.INFO)

    async def body(wire, start):
        assert (await start(1, [8, 9])).names() == ["node1"]
        assert [r for r in caplog.records if r.levelno >= logging.WARNING] == []
        assert "no other node of the cluster is up yet" in caplog.messages
        assert wire.delivered == 0

    virtual_cluster(body)


def test_joining_counts_the_exchanges_that_worked():
    async def body(wire, start):
        await start(1)
        assert await VirtualPeer(wire, 2, [1, 9]).start() == 1
        await wire.handlers[parse_ip("10.0.0.2"), PORT].close()

    virtual_cluster(body)


def test_every_metric_of_the_reference_is_there_from_the_start():
    async def body(_wire, start):
        families = {family.name: family for family in (await start(1)).peer.metrics()}
        names = """cluster_peer_info cluster_members cluster_failed_peers cluster_health_score peer_position
            cluster_messages_queued cluster_messages_pruned_total cluster_messages_received_total
            cluster_messages_received_size_total cluster_messages_sent_total cluster_messages_sent_size_total
            cluster_alive_messages_total cluster_pings_seconds cluster_peer_name_conflicts_total
            cluster_peers_joined_total cluster_peers_left_total cluster_peers_update_total
            cluster_reconnections_total cluster_reconnections_failed_total cluster_refresh_join_total
            cluster_refresh_join_failed_total oversized_gossip_message_sent_total
            oversized_gossip_message_failure_total oversized_gossip_message_dropped_total
            oversize_gossip_message_duration_seconds"""
        assert set(families) == {"alertmanager_" + name for name in names.split()}
        sent = dict(families["alertmanager_cluster_messages_sent_total"].samples)
        assert sent == {("full_state",): 0, ("update",): 0}
        assert dict(families["alertmanager_cluster_peer_info"].samples) == {("node1",): 1}
        assert dict(families["alertmanager_cluster_alive_messages_total"].samples) == {("node1",): 1}
        assert dict(families["alertmanager_cluster_peers_joined_total"].samples) == {(): 1}

    virtual_cluster(body)


def test_streams_and_push_pulls_are_capped():
    async def body(wire, start):
        node, other = await start(1), await start(2)
        request = await other.peer._node.push_pull_request(join=False)
        streams = [node.peer.accept() for _ in range(STREAMS_MAX)]
        assert node.peer.accept() is None
        answers = await asyncio.gather(
            *(answer_of(stream, request) for stream in streams[: PUSH_PULLS_MAX + 2])
        )
        assert all(answers[:PUSH_PULLS_MAX])
        assert answers[PUSH_PULLS_MAX:] == [b"", b""]
        for stream in streams:
            stream.close()
        again = node.peer.accept()
        assert await answer_of(again, request)
        again.close()
        await wire.clock.sleep(0)

    virtual_cluster(body)


def test_the_position_counts_the_live_members_whose_names_come_first():
    async def body(wire, start):
        names = ["é", "ab", "a", "z"]
        nodes = [await start(number, [1], peer_name=name) for number, name in enumerate(names, 1)]
        await wire.clock.sleep(2)
        assert [node.peer.position() for node in nodes] == [3, 1, 0, 2]
        await nodes[2].peer.leave()
        await wire.clock.sleep(2)
        assert [node.peer.position() for node in nodes] == [2, 0, 3, 1]

    virtual_cluster(body)


@pytest.mark.parametrize("label", ["", "prod"])
@pytest.mark.parametrize("shrinks", [True, False])
def test_a_large_state_is_compressed_only_if_it_shrinks(shrinks, label):
    async def body(_wire, start):
        async def at_once(work):
            return work()

        node = await start(1, label=label)
        node.peer._node._run = at_once
        state = b"silence " * 40_000 if shrinks else random.Random(1).randbytes(320_000)
        node.nfl.seen = {state}
        request = await node.peer._node.push_pull_request(join=False)
        assert (state not in request) == shrinks
        assert state in StreamReader(label.encode()).feed(request).user_state

    virtual_cluster(body)


def test_a_peer_that_goes_while_its_long_message_is_read_leaves_nothing_but_what_it_said():
    async def body(wire, start):
        node, other = await start(1), await start(2)

        async def later(work):
            await wire.clock.sleep(1)
            return work()

        other.peer._node._run = later
        other.sil.seen = {record(f"silence {number}", 16000) for number in range(40)}
        requests = [await other.peer._node.push_pull_request(join=False)]
        requests.append(await other.peer._node.user_request(encode_part("sil", b"".join(other.sil.seen))))
        for request in requests:
            stream = node.peer.accept()
            assert stream.feed(request) is None
            stream.close()
        await wire.clock.sleep(2)
        streams = node.peer._streams
        assert (streams.open, streams.push_pulls, streams.buffered_bytes) == (0, 0, 0)
        assert node.sil.seen == other.sil.seen

    virtual_cluster(body)


def test_all_streams_together_may_only_send_so_much(monkeypatch):
    monkeypatch.setattr("amfast.cluster.streams.BUFFERED_BYTES_MAX", 1000)

    async def body(_wire, start):
        node = await start(1)
        first, second, third = (node.peer.accept() for _ in range(3))
        unfinished = b"\x09\x82\xa4Algo\x00\xa3Buf\xc6\x00\x01\x00\x00".ljust(600, b"\0")
        assert first.feed(unfinished) is None
        assert second.feed(unfinished) == b""
        second.close()
        first.close()
        assert third.feed(unfinished) is None
        third.close()
        assert node.peer._streams.buffered_bytes == 0

    virtual_cluster(body)


def push_pull_of(state, size=None):
    """A compressed push/pull without members. memberlist 0.5.4 sends one whatever the size of the state."""
    head = encode_body(6, {"Nodes": 0, "UserStateLen": size or len(state), "Join": 0})
    return b"\x09" + encode_body(9, {"Buf": lzw.compress(b"\x06" + head + state)})


def warnings_of_size(caplog):
    return [one.attrs["err"] for one in caplog.records if "too large and was refused" in one.msg]


def test_a_state_of_more_than_twenty_mebibytes_is_merged():
    records = bytes(41 << 20)

    async def body(wire, start):
        node, merged = await start(1), []
        node.sil.merge = merged.append
        stream = node.peer.accept()
        answer = await answer_of(stream, push_pull_of(encode_full_state([("sil", records)])))
        stream.close()
        await wire.clock.sleep(1)
        assert StreamReader(None).feed(answer).kind == "push_pull"
        assert sum(map(len, merged)) == len(records)
        assert node.peer._streams.buffered_bytes == 0

    virtual_cluster(body)


def test_a_state_beyond_the_limit_is_refused_with_one_warning(caplog):
    async def body(_wire, start):
        node = await start(1)
        for _ in range(3):
            assert await answer_of(node.peer.accept(), push_pull_of(b"", (128 << 20) + 1)) == b""

    virtual_cluster(body)
    assert warnings_of_size(caplog) == [
        "the peer announces 134217729 bytes of user data, and the limit is 134217728"
    ]


def test_an_answer_beyond_the_limit_is_warned_of(caplog):
    async def body(wire, start):
        other = await start(1)
        await start(2, peers=[1])

        async def too_large(_message):
            return push_pull_of(b"", 200 << 20)

        other.peer._node.answer_push_pull = too_large
        await wire.clock.sleep(130)

    virtual_cluster(body)
    assert "the peer announces 209715200 bytes" in warnings_of_size(caplog)[0]


def test_a_state_counts_against_the_limits_until_it_is_merged_even_if_its_peer_leaves(monkeypatch):
    monkeypatch.setattr("amfast.cluster.streams.STREAMS_MAX", 1)

    async def body(wire, start):
        node = await start(1)
        first = node.peer.accept()
        assert first.feed(push_pull_of(encode_full_state([("sil", record("a", 600) * 1000)]))) is None
        first.close()
        assert node.peer.accept() is None
        await wire.clock.sleep(1)
        assert node.sil.seen == {record("a", 600)}
        assert node.peer.accept() is not None

    virtual_cluster(body)


def test_the_beginning_of_a_long_state_is_merged_if_its_peer_is_cut_off():
    async def body(wire, start):
        node, other = await start(1), await start(2)
        records = [record(str(number), 1000) for number in range(500)]
        state = encode_full_state([("sil", b"".join(records))])
        request = other.peer._core.push_pull_head(False, len(state)) + state
        stream = node.peer.accept()
        assert stream.feed(request[:100_000]) is stream.feed(request[100_000:-1]) is None
        stream.close()
        await wire.clock.sleep(1)
        assert node.sil.seen >= set(records[:350])
        assert node.peer._streams.open == 0

    virtual_cluster(body)


def test_each_stream_message_gets_the_answer_of_the_reference():
    async def body(_wire, start):
        node, other = await start(1), await start(2)
        core = other.peer._core

        async def answer(request):
            stream = node.peer.accept()
            reply = await answer_of(stream, request)
            stream.close()
            return StreamReader(None).feed(reply) if reply else reply

        assert (await answer(core.ping_request("node1", 7)))[:1] == ("ack",)
        assert (await answer(core.ping_request("node1", 7))).seq_no == 7
        assert await answer(core.ping_request("node9", 7)) == b""
        update = record("silence")
        assert await answer(core.user_request(encode_part("sil", update))) == b""
        assert node.sil.seen == {update}
        assert (await answer(core.push_pull_request(False, b""))).kind == "push_pull"
        assert await answer(core.ack_reply(7)) == b""
        assert await answer(core.error_reply("no")) == b""
        assert await answer(b"\x01") == b""
        assert (await answer(b"\x0a\0\0\0\x10")).kind == "error"
        assert (await answer(b"\x09\x80")).kind == "error"
        assert await answer(b"\xf4\x03devxxx") == b""

    virtual_cluster(body)


def test_the_answer_to_a_push_pull_does_not_reflect_what_came_with_it():
    async def body(_wire, start):
        node, other = await start(1), await start(2)
        node.sil.seen, other.sil.seen = {record("mine")}, {record("theirs")}
        stream = node.peer.accept()
        request = await other.peer._node.push_pull_request(join=True)
        reply = StreamReader(None).feed(await answer_of(stream, request))
        stream.close()
        families = {family.name: dict(family.samples) for family in node.peer.metrics()}
        joined = families["alertmanager_cluster_peers_joined_total"]
        assert joined == {(): 2}, "everybody learns of the new member at once, however it came"
        assert [member.name for member in reply.nodes] == ["node1"]
        assert decode_full_state(reply.user_state) == [("nfl", b""), ("sil", record("mine"))]
        assert reply.join
        assert node.names() == ["node1", "node2"]
        assert node.sil.seen == {record("mine"), record("theirs")}

    virtual_cluster(body)


def test_incompatible_versions_are_answered_but_nothing_is_merged():
    async def body(_wire, start):
        node = await start(1)
        stranger = Member("stranger", b"\x0a\0\0\x09", PORT, 0, 1)
        state = encode_full_state([("sil", record("silence"))])
        versions = (b"\x01\x05\x09\0\0\0",)
        message = StreamMessage("push_pull", True, (stranger,), versions, state, metas=(b"",))
        reply = await node.peer._node.answer_push_pull(message)
        assert StreamReader(None).feed(reply).kind == "push_pull"
        assert node.names() == ["node1"]
        assert not node.sil.seen
        fitting = message._replace(versions=(b"\x01\x05\x02\0\0\0",))
        assert await node.peer._node.answer_push_pull(fitting)
        assert node.names() == ["node1", "stranger"]
        assert node.sil.seen == {record("silence")}

    virtual_cluster(body)


def test_an_error_or_a_strange_answer_fails_the_exchange():
    async def body(_wire, start):
        node = (await start(1)).peer._node
        for reply in (node.core.error_reply("too busy"), node.core.ack_reply(3)):
            with pytest.raises(RemoteError, match="the peer answered"):
                node.take_push_pull(StreamReader(None).feed(reply))

    virtual_cluster(body)


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"listen_address": "10.0.0.1"}, "--cluster.listen-address '10.0.0.1' is not host:port"),
        ({"listen_address": "10.0.0.1:x"}, "the port must be a number"),
        ({"advertise_address": "node.example:1"}, "--cluster.advertise-address: 'node.example' is not an IP"),
        ({"advertise_address": "10.0.0.1"}, "--cluster.advertise-address '10.0.0.1' is not host:port"),
        ({"peers": ("9:x",)}, "--cluster.peer '10.0.0.9:x:9094' is not host:port"),
        ({"label": "l" * 256}, "--cluster.label is 256 bytes long"),
        ({"peer_name": "\udcff"}, "--cluster.peer-name is not valid UTF-8"),
    ],
)
def test_a_bad_option_is_one_clear_error(options, message):
    async def body(_wire, start):
        with pytest.raises(AmfastError) as caught:
            await start(1, **options)
        assert message in str(caught.value)
        assert "\n" not in str(caught.value)

    virtual_cluster(body)


def test_localhost_as_the_listen_address_is_reached_by_ipv4():
    async def both(_host):
        return [parse_ip("::1"), parse_ip("127.0.0.1")]

    async def body(_wire, start):
        node = await start(1, listen_address="localhost:9094", lookup=both)
        assert node.peer.address == "127.0.0.1:9094"

    virtual_cluster(body)


def test_peers_elsewhere_and_a_loopback_address_are_warned_about(caplog):
    async def body(_wire, start):
        await start(1, [7], listen_address="127.0.0.1:9094")
        assert caplog.messages[:2] == [
            "this node advertises itself on an unroutable address",
            "this node will be unreachable in the cluster",
        ]

    virtual_cluster(body)
