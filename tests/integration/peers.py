"""Peers in this process, over real sockets on the loopback."""

import asyncio
import logging
import random

import pytest

from amfast.cluster.options import ClusterOptions
from amfast.cluster.peer import Peer
from amfast.daemon.loop_clock import LoopClock
from tests.support.ports import free_port

TEST_TIMEOUT_S = 90.0
QUICK = {"probe_interval_s": 0.2, "probe_timeout_s": 0.1}
"""Probes that find a dead peer within a second. On a machine that is busy elsewhere they suspect the living too."""


class Records:
    """Records of the form: one or two length bytes, then text. Anything unseen is news."""

    def __init__(self):
        self.seen = set()

    def marshalling(self):
        yield b"".join(sorted(self.seen))

    def merge(self, data):
        records = set()
        while data:
            head = 2 if data[0] & 128 else 1
            size = head + (data[0] & 127 | (data[1] << 7 if head == 2 else 0))
            if size > len(data):
                raise ValueError("truncated record")
            records.add(data[:size])
            data = data[size:]
        news = records - self.seen
        self.seen |= news
        return len(news)


def record(text, size=0):
    body = text.encode().ljust(size, b".")
    return (bytes((len(body),)) if len(body) < 128 else bytes((len(body) & 127 | 128, len(body) >> 7))) + body


class LoopbackPeer:
    """A Peer with two states and short intervals."""

    def __init__(self, name, peers=(), listen=None, run=asyncio.to_thread, **options):
        chosen = {
            "listen_address": listen or f"127.0.0.1:{free_port()}",
            "peer_name": name,
            "peers": tuple(peers),
            "gossip_interval_s": 0.05,
            "probe_interval_s": 10.0,
            "probe_timeout_s": 5.0,
            "push_pull_interval_s": 2.0,
            "reconnect_interval_s": 0.3,
            "tcp_timeout_s": 10.0,
        }
        self.peer = Peer(
            ClusterOptions(**(chosen | options)),
            clock=LoopClock(),
            log=logging.getLogger("test.cluster"),
            random=random.Random(name),
            run=run,
        )
        self.nfl, self.sil = Records(), Records()
        self.broadcast = None

    async def start(self):
        await self.peer.start()
        self.peer.add_state("nfl", self.nfl)
        self.broadcast = self.peer.add_state("sil", self.sil)
        await self.peer.join()

    @property
    def names(self):
        return [name for name, _ in self.peer.members()]

    @property
    def udp_tcp(self):
        host, _, port = self.peer.address.rpartition(":")
        return host.strip("[]"), int(port)


class LoopbackPeers:
    """Starts nodes and closes them all."""

    def __init__(self):
        self.nodes = []

    async def start(self, name, peers=(), **options):
        node = LoopbackPeer(name, [peer.peer.address for peer in peers], **options)
        self.nodes.append(node)
        await node.start()
        return node

    async def three(self, **options):
        first = await self.start("a", **options)
        nodes = [first] + [await self.start(name, [first], **options) for name in "bc"]
        await until(lambda: all(node.names == ["a", "b", "c"] for node in nodes))
        return nodes


async def until(condition, timeout_s=30.0):
    """Wait for something to become true."""
    async with asyncio.timeout(timeout_s):
        while not condition():  # noqa: ASYNC110 - what is waited for is on the other side of a socket
            await asyncio.sleep(0.02)


def uvloop_loop():
    return pytest.importorskip("uvloop").new_event_loop()


class OwnLoop(asyncio.SelectorEventLoop):
    """Asyncio's, but for the connections that it forgets to close: those of a server that closes as it accepts them."""

    def _make_socket_transport(self, sock, protocol, waiter=None, *, server=None, **options):
        if server is not None and not server.sockets:
            sock.close()
            raise ConnectionAbortedError
        return super()._make_socket_transport(sock, protocol, waiter, server=server, **options)


@pytest.fixture(params=[OwnLoop, uvloop_loop], ids=["asyncio", "uvloop"])
def on_loop(request, caplog):
    """Run ``body(cluster)`` on a loop of the given kind; nothing may be left over or have gone wrong."""

    async def main(body):
        cluster = LoopbackPeers()
        try:
            async with asyncio.timeout(TEST_TIMEOUT_S):
                await body(cluster)
        finally:
            for node in cluster.nodes:
                await node.peer.close()
        assert asyncio.all_tasks() == {asyncio.current_task()}

    def run(body):
        with asyncio.Runner(loop_factory=request.param) as runner:
            runner.run(main(body))
        assert [r.getMessage() for r in caplog.records if r.levelno >= logging.ERROR] == []

    return run


async def hand_over_after_the_end(node, accept):
    """A connection that was accepted before: the loop may take a moment to say so."""
    late, loop = accept(), asyncio.get_running_loop()
    await node.peer.close()
    ended = loop.create_future()
    server = await loop.create_server(lambda: Ending(ended), "127.0.0.1", 0)
    await loop.create_connection(lambda: late, *server.sockets[0].getsockname())
    await ended
    server.close()


class Ending(asyncio.Protocol):
    """Notices that the other side has gone."""

    def __init__(self, ended):
        self._ended = ended

    def connection_lost(self, _error):
        self._ended.set_result(None)
