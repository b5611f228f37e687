"""Members of a cluster on virtual time, over a network that exists in memory only."""

import asyncio
import logging
import random
from functools import partial

from amfast.cluster.address import format_address, parse_ip
from amfast.cluster.kept import read_message
from amfast.cluster.options import ClusterOptions
from amfast.cluster.peer import Peer
from amfast.cluster.resolve import system_lookup
from amfast.model.errors import AmfastError
from tests.support.virtual import run_virtual

LATENCY_S = 0.001
PORT = 9094


class Wire:
    """A network without losses; a node that is down neither receives nor answers."""

    def __init__(self, clock):
        self.clock = clock
        self.handlers = {}
        self.udp_blocked = set()
        self.udp_cut = set()
        """No datagram goes from the first address of such a pair to the second."""
        self.tcp_blocked = set()
        self.silent = set()
        """A connection to these addresses ends with the timeout."""
        self.delivered = 0


async def answer_of(stream, request):
    """What a stream answers, at once or later."""
    later = asyncio.get_running_loop().create_future()
    stream.on_answer = later.set_result
    answer = stream.feed(request[:7])
    if answer is None:
        answer = stream.feed(request[7:])
    return await later if answer is None else answer


class WireEnd:
    """One node's place on the wire."""

    def __init__(self, wire):
        self.wire = wire
        self.at = None

    def bind(self, ip, port):
        if (ip, port) in self.wire.handlers:
            raise AmfastError(f"cannot listen for the cluster on {format_address(ip, port)}: in use")
        self.at = (ip, port)
        return port

    async def listen(self, handler):
        self.wire.handlers[self.at] = handler

    def receive(self, _core, _now_us):
        """Nothing waits: what arrives is handed over at once."""

    def send(self, core):
        for packet, ip, port in core.packets():
            if not {self.at, (ip, port)} & self.wire.udp_blocked:
                self.wire.clock.call_later(LATENCY_S, partial(self._arrive, packet, (ip, port)))

    def _arrive(self, packet, to):
        handler = self.wire.handlers.get(to)
        if handler is not None and self.at is not None and (self.at, to) not in self.wire.udp_cut:
            handler.datagram(packet, *self.at)
            handler.pump()

    async def _dial(self, to, request):
        await self.wire.clock.sleep(LATENCY_S)
        if to in self.wire.tcp_blocked:
            raise TimeoutError
        handler = self.wire.handlers.get(to)
        stream = handler.accept() if handler is not None else None
        if stream is None:
            raise ConnectionRefusedError(111, "refused")
        try:
            answer = await answer_of(stream, request)
        finally:
            stream.close()
        handler.pump()
        return answer

    async def exchange(self, ip, port, request, timeout_s, long):
        assert timeout_s > 0
        if (ip, port) in self.wire.silent:
            await self.wire.clock.sleep(timeout_s)
            raise TimeoutError
        answer = await self._dial((ip, port), request)
        await self.wire.clock.sleep(LATENCY_S)
        source = asyncio.StreamReader()
        source.feed_data(answer or b"")
        source.feed_eof()
        return await read_message(source, long)

    ask = exchange

    async def deliver(self, ip, port, request, timeout_s):
        assert timeout_s > 0
        await self._dial((ip, port), request)
        self.wire.delivered += 1

    async def close(self):
        self.wire.handlers.pop(self.at, None)
        self.at = None


class Records:
    """A set of one-byte-length records; anything unseen is news."""

    def __init__(self):
        self.seen = set()

    def marshalling(self):
        yield b"".join(sorted(self.seen))

    def merge(self, data):
        records = split(data)
        news = records - self.seen
        self.seen |= news
        return len(news)


def record(text, size=0):
    body = text.encode().ljust(size, b".")
    length = bytes((len(body),)) if len(body) < 128 else bytes((len(body) & 127 | 128, len(body) >> 7))
    return length + body


def split(data):
    records = set()
    while data:
        head = 2 if data[0] & 128 else 1
        size = head + (data[0] & 127 | (data[1] << 7 if head == 2 else 0))
        if size > len(data):
            raise ValueError("truncated record")
        records.add(data[:size])
        data = data[size:]
    return records


class VirtualPeer:
    """A Peer with two states on the wire."""

    def __init__(self, wire, number, peers=(), hosts=(), lookup=system_lookup, interfaces=list, **options):
        ip = f"10.0.0.{number}"
        self.address = f"{ip}:{PORT}"
        self.at = (parse_ip(ip), PORT)
        chosen = {"peer_name": f"node{number}", "listen_address": self.address}
        chosen |= {"peers": tuple(f"10.0.0.{peer}:{PORT}" for peer in peers) + hosts} | options
        self.peer = Peer(
            ClusterOptions(**chosen),
            clock=wire.clock,
            log=logging.getLogger(f"test.cluster.{number}"),
            random=random.Random(number),
            network=WireEnd(wire),
            lookup=lookup,
            interfaces=interfaces,
        )
        self.nfl, self.sil = Records(), Records()
        self.broadcast = None

    async def start(self):
        await self.peer.start()
        self.peer.add_state("nfl", self.nfl)
        self.broadcast = self.peer.add_state("sil", self.sil)
        return await self.peer.join()

    def names(self):
        return [name for name, _ in self.peer.members()]

    def metric(self, name):
        (family,) = [family for family in self.peer.metrics() if family.name == name]
        return dict(family.samples)


def virtual_cluster(body):
    """Run ``body(wire, start)``; every node it started is closed afterwards."""

    async def main(clock):
        wire = Wire(clock)
        nodes = []

        async def start(number, peers=(), **options):
            node = VirtualPeer(wire, number, peers, **options)
            nodes.append(node)
            await node.start()
            return node

        try:
            await asyncio.wait_for(body(wire, start), 100_000)
        finally:
            for node in nodes:
                await node.peer.close()
        assert asyncio.all_tasks() == {asyncio.current_task()}

    run_virtual(main)
