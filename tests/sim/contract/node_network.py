"""Connects a node to the simulated network, as :class:`amfast.cluster.network.Network`."""

import asyncio
from collections.abc import Callable

from amfast._ext.gossip.swim import Core, StreamMessage
from amfast.cluster.kept import read_message
from amfast.cluster.long_messages import LongMessage
from amfast.cluster.network import Handler
from amfast.programs.virtual.loop import VirtualProcess
from tests.sim.clock import MILLION
from tests.sim.digest import Digest
from tests.sim.network import SimNetwork
from tests.sim.node import PORT, ip_of
from tests.sim.streams import SimExchange


class Port:
    """The network address of a node, which stays when the process changes."""

    def __init__(self, index: int, ip: bytes, network: SimNetwork, digest: Digest) -> None:
        self.index = index
        self._network = network
        self._digest = digest
        self._process: VirtualProcess | None = None
        self._handler: Handler | None = None
        network.targets[ip] = self

    def open(self, process: VirtualProcess) -> None:
        """Give the address to a new process. It accepts traffic once that process calls :meth:`listen`."""
        self._process = process
        self._handler = None

    # Called by the network

    @property
    def listening(self) -> bool:
        return self._handler is not None and self._process is not None and self._process.alive

    def packet(self, source: int, data: bytes) -> None:
        """Pass a datagram to the process, if it listens."""
        if self._process is not None and self._handler is not None and self._process.alive:
            self._digest.packet(self._network.timeline.now_us, source, self.index, data)
            self._process.run(self._take, self._handler, source, data)

    def _take(self, handler: Handler, source: int, data: bytes) -> None:
        handler.datagram(data, ip_of(source), PORT)
        handler.pump()

    def stream(self, request: bytes, answer: Callable[[bytes], None]) -> None:
        """Pass the request of a stream to the process, if it listens."""
        if self._process is not None and self._handler is not None and self._process.alive:
            self._digest.packet(self._network.timeline.now_us, -1, self.index, request)
            self._process.run(self._answer, self._process, self._handler, request, answer)

    def _answer(
        self, process: VirtualProcess, handler: Handler, request: bytes, answer: Callable[[bytes], None]
    ) -> None:
        stream = handler.accept()
        if stream is None:
            answer(b"")
            return

        def end(reply: bytes) -> None:
            if process.alive:
                stream.close()
                handler.pump()
                answer(reply)

        stream.on_answer = end
        reply = stream.feed(request)
        if reply is not None:
            end(reply)

    # Called by the node

    def bind(self, _ip: bytes, port: int) -> int:
        return port

    async def listen(self, handler: Handler) -> None:
        self._handler = handler

    def receive(self, _core: Core, _now_us: int) -> None:
        """Do nothing: datagrams are passed on as they arrive."""

    def send(self, core: Core) -> None:
        packets = core.packets()
        if self._process is not None and self._process.alive:
            for data, ip, _ in packets:
                self._network.send(self.index, data, ip)

    async def exchange(
        self, ip: bytes, _port: int, request: bytes, timeout_s: float, long: LongMessage
    ) -> StreamMessage:
        reply = await self._dial(ip, request, timeout_s)
        source = asyncio.StreamReader()
        source.feed_data(reply or b"")
        source.feed_eof()
        return await read_message(source, long)

    async def ask(
        self, ip: bytes, port: int, request: bytes, timeout_s: float, long: LongMessage
    ) -> StreamMessage:
        return await self.exchange(ip, port, request, timeout_s, long)

    async def deliver(self, ip: bytes, _port: int, request: bytes, timeout_s: float) -> None:
        await self._dial(ip, request, timeout_s)

    async def _dial(self, ip: bytes, request: bytes, timeout_s: float) -> bytes | None:
        ended: asyncio.Future[bytes | None] = asyncio.get_running_loop().create_future()

        def end(reply: bytes | None) -> None:
            if not ended.done():
                ended.set_result(reply)

        deadline_us = self._network.timeline.now_us + round(timeout_s * MILLION)
        SimExchange(self._network, self.index, ip, request, deadline_us, end)
        reply = await ended
        if reply is not None:
            self._digest.packet(self._network.timeline.now_us, -2, self.index, reply)
        return reply

    async def close(self) -> None:
        self._handler = None
