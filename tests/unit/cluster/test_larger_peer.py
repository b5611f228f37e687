"""A member with little memory exchanges states with one whose state is far larger, over real sockets."""

import asyncio
import logging
import random
import tracemalloc
from contextlib import asynccontextmanager

import pytest

from amfast._ext.codec.pb import (
    EntryFields,
    decode_entries,
    decode_full_state,
    encode_entry,
    encode_full_state,
    encode_part,
)
from amfast._ext.gossip.stream import wrap_stream
from amfast._ext.gossip.swim import StreamReader
from amfast.cluster.node import ALWAYS_BYTES
from amfast.cluster.options import ClusterOptions
from amfast.cluster.peer import Peer
from amfast.cluster.requests import RequestError
from amfast.daemon.loop_clock import LoopClock
from amfast.memory.budget import MemoryBudget
from amfast.memory.estimates import ENTRY_BYTES, HASH_BYTES, STATE_COPIES
from amfast.memory.limit import MemoryLimit
from amfast.notify.log.nflog import NotificationLog
from tests.support.states import marshalled
from tests.unit.cluster.virtual_cluster import Records, record

MIB = 1 << 20
FAR_NS = 4 * 10**18
SILENCES = {record(f"silence {number}", 200) for number in range(500)}


class Traced:
    """The memory of a process that has only what was allocated since tracing began."""

    def __init__(self, limit_mib):
        self._limit_bytes = limit_mib * MIB

    def own_bytes(self):
        return tracemalloc.get_traced_memory()[0]

    def reusable_bytes(self, _own_bytes):
        return 0

    def limit(self):
        return MemoryLimit(self._limit_bytes, 0, "its cgroup")


@pytest.fixture(autouse=True)
def _stops_tracing():
    yield
    tracemalloc.stop()


def entries(receiver, count, alerts=1):
    hashes = tuple(range(1 << 63, (1 << 63) + alerts))
    key = b'{}:{alertname="HighLatency", instance="node:8080", url="/carts/%d/items"}'
    fields = (EntryFields(key % n, receiver, "webhook", 0, 1, hashes, (), b"", b"", 0) for n in range(count))
    return b"".join([encode_entry(entry, FAR_NS) for entry in fields])


def count_of(receiver, data):
    return sum(entry.receiver == receiver for entry in decode_entries(bytes(data)))


@asynccontextmanager
async def member(limit_mib=None, peers=(), alerts_per_group=0):
    clock = LoopClock()
    budget = MemoryBudget(limit_mib and Traced(limit_mib), clock)
    budget.measure()
    options = ClusterOptions(listen_address="127.0.0.1:0", peers=tuple(peers), tcp_timeout_s=300)
    peer = Peer(
        options, clock=clock, log=logging.getLogger("test"), random=random.Random(limit_mib), budget=budget
    )
    log, silences = NotificationLog(clock=clock, retention_ns=FAR_NS), Records()
    log.capacity.keep_within(budget, lambda _group_key: alerts_per_group)
    await peer.start()
    peer.add_state("nfl", log, flooded=log)
    peer.add_state("sil", silences)
    try:
        yield peer, log, silences
    finally:
        await peer.close()


async def send(writer, data):
    for at in range(0, len(data), 1 << 16):
        writer.write(data[at : at + (1 << 16)])
        await writer.drain()


async def dial(peer, stream):
    """Send a stream as Alertmanager does, and return when it is merged."""
    host, port = peer.address.split(":")
    reader, writer = await asyncio.open_connection(host, int(port))
    await send(writer, stream)
    while await reader.read(1 << 16):
        pass
    writer.close()
    while peer._streams.open:  # noqa: ASYNC110 - the node has no event for this
        await asyncio.sleep(0)


@pytest.mark.parametrize(
    ("count", "alerts", "is_packed", "is_dialled"),
    [(100_000, 1, True, True), (300, 4000, False, True), (1, 1_000_000, True, False)],
)
def test_a_state_beyond_the_limit_brings_all_silences_and_ordinary_entries(
    count, alerts, is_packed, is_dialled
):
    log = entries("chat", count, alerts) + entries("pager", 100, 3)
    state = encode_full_state([("nfl", log), ("sil", b"".join(SILENCES))])
    stream = b"\x06\x83\xa4Join\xc2\xa5Nodes\x00\xacUserStateLen\xce" + len(state).to_bytes(4, "big") + state
    stream = wrap_stream(stream, b"") if is_packed else stream

    async def answer(reader, writer):
        await send(writer, stream)
        await reader.read()
        writer.close()

    async def main():
        async with await asyncio.start_server(answer, "127.0.0.1", 0) as server:
            tracemalloc.start()
            async with member(8, [f"127.0.0.1:{server.sockets[0].getsockname()[1]}"]) as (
                peer,
                log,
                silences,
            ):
                await (dial(peer, stream) if is_dialled else peer.join())
                assert tracemalloc.get_traced_memory()[1] < 9 * MIB < len(state)
                assert (silences.seen, count_of("pager", marshalled(log))) == (SILENCES, 100)
                assert log.capacity.rejected

    asyncio.run(main())


@pytest.mark.parametrize(("limit_mib", "is_taken"), [(8, False), (None, True)])
def test_an_update_that_spans_several_records_is_taken_whole_or_passed_over(limit_mib, is_taken):
    huge = entries("chat", 1, 500_000)
    part = encode_part("nfl", huge + entries("pager", 1))

    async def main():
        async with member(limit_mib) as (peer, log, _):
            stream = peer.core.user_message(part)
            if limit_mib:
                tracemalloc.start()
            await dial(peer, stream)
            assert tracemalloc.get_traced_memory()[1] < 8 * MIB
            assert (huge in marshalled(log), log.count_entries()) == (is_taken, 1 + is_taken)

    asyncio.run(main())


def test_a_member_that_is_short_sends_all_that_is_ordinary_each_time_and_its_flood_in_turns():
    async def main():
        async with member(8, alerts_per_group=1) as (peer, log, silences):
            log.merge(entries("chat", 9000) + entries("pager", 100))
            silences.seen = SILENCES
            flood = set()
            for _ in range(3):
                tracemalloc.start()
                request = await peer._node.push_pull_request(join=False)
                assert tracemalloc.get_traced_memory()[1] < 4 * MIB
                tracemalloc.stop()
                state = StreamReader(b"").feed(request).user_state
                (_, sent), (_, sent_silences) = decode_full_state(state)
                assert ALWAYS_BYTES < len(state) < 4 * MIB / STATE_COPIES
                assert (count_of("pager", sent), len(sent_silences)) == (100, sum(map(len, SILENCES)))
                flood.update(entry[:4] for entry in decode_entries(bytes(sent)))
            assert len(flood) == log.count_entries()

    asyncio.run(main())


def test_an_answer_that_cannot_be_afforded_fails_its_request_and_no_other():
    async def answer(_member, size):
        return bytes(int(size))

    async def main():
        async with member() as (large, _, _), member(8, [large.address]) as (small, _, _):
            large.requests.handle("zeros", answer)
            await small.join()
            with pytest.raises(RequestError, match="lacks the memory"):
                await small.requests.ask(large.name, "zeros", b"%d" % (2 * MIB), 300)
            assert await small.requests.ask(large.name, "zeros", b"500000", 300) == bytes(500_000)

    asyncio.run(main())


@pytest.mark.parametrize(("count", "alerts"), [(5000, 1), (10, 10_000)])
def test_entries_take_what_is_estimated(count, alerts):
    async def main():
        log, data = NotificationLog(clock=LoopClock(), retention_ns=FAR_NS), entries("chat", count, alerts)
        tracemalloc.start()
        log.merge(data)
        kept_bytes, peak_bytes = tracemalloc.get_traced_memory()
        assert log.capacity.sizes["chat"] == count * (ENTRY_BYTES + alerts * HASH_BYTES)
        assert 0.7 < kept_bytes / log.capacity.sizes["chat"] < 1.1
        assert peak_bytes < 3 * log.capacity.sizes["chat"]

    asyncio.run(main())
