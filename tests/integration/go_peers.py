"""Peers in this process and real Alertmanagers, for one cluster of both."""

import asyncio
import json
import logging
import random
import time
import urllib.request
from types import SimpleNamespace

import pytest

from amfast._ext.codec.pb import decode_silences, encode_silence
from amfast.cluster.options import ClusterOptions
from amfast.cluster.peer import Peer
from amfast.daemon.loop_clock import LoopClock
from tests.integration.peers import uvloop_loop
from tests.support.node_process import NodeProcess
from tests.support.partners import go_program
from tests.support.ports import free_port

NS = 1_000_000_000


class GoNode(NodeProcess):
    """One running Alertmanager with short gossip intervals."""

    def __init__(self, folder, peers=(), flags=(), push_pull="1s"):
        self.cluster = f"127.0.0.1:{free_port()}"
        super().__init__(
            folder,
            f"--cluster.listen-address={self.cluster}",
            "--cluster.gossip-interval=50ms",
            "--cluster.probe-interval=200ms",
            "--cluster.probe-timeout=100ms",
            f"--cluster.pushpull-interval={push_pull}",
            "--cluster.reconnect-interval=300ms",
            "--log.level=debug",
            *(f"--cluster.peer={peer}" for peer in peers),
            *flags,
            command=[go_program()],
        )

    async def get(self, path, body=None):
        def fetch():
            data = None if body is None else json.dumps(body).encode()
            request = urllib.request.Request(f"{self.url}{path}", data, {"Content-Type": "application/json"})
            with urllib.request.urlopen(request, timeout=30) as answer:
                return json.loads(answer.read() or "null")

        return await asyncio.to_thread(fetch)

    async def peers(self):
        status = await self.get("/api/v2/status")
        return {peer["name"]: peer["address"] for peer in status["cluster"]["peers"]}

    async def silences(self):
        return {silence["comment"] for silence in await self.get("/api/v2/silences")}

    async def metric(self, start):
        def fetch():
            with urllib.request.urlopen(f"{self.url}/metrics", timeout=30) as answer:
                return answer.read().decode()

        text = await asyncio.to_thread(fetch)
        return [float(line.rpartition(" ")[2]) for line in text.splitlines() if line.startswith(start)]


async def until_true(condition, timeout_s=30.0):
    async with asyncio.timeout(timeout_s):
        while not await condition():  # noqa: ASYNC110 - what is waited for is another process
            await asyncio.sleep(0.05)


class Silences:
    """Silences by id, decoded by the codec that the product uses."""

    def __init__(self):
        self.by_id = {}

    def marshalling(self):
        return iter(self.by_id.values())

    def merge(self, data):
        changed = 0
        for silence in decode_silences(data):
            encoded = encode_silence(silence, silence.expires_at_ns)
            changed += self.by_id.get(silence.id) != encoded
            self.by_id[silence.id] = encoded
        return changed

    def comments(self):
        return {silence.comment for silence in decode_silences(b"".join(self.by_id.values()))}

    def add(self, number, comment):
        now_ns = time.time_ns()
        silence = SimpleNamespace(
            id=f"00000000-0000-4000-8000-{number:012d}",
            matcher_sets=(((0, "job", "test"),),),
            starts_at_ns=now_ns,
            ends_at_ns=now_ns + 3600 * NS,
            updated_at_ns=now_ns,
            created_by="test",
            comment=comment,
            annotations={},
            unknown=b"",
        )
        encoded = encode_silence(silence, now_ns + 7200 * NS)
        self.by_id[silence.id] = encoded
        return encoded


class EmptyLog:
    def marshalling(self):
        return iter(())

    def merge(self, _data):
        return 0


class Our:
    """Our Peer with silences."""

    def __init__(self, peers=(), listen=None, **options):
        chosen = {
            "listen_address": listen or f"127.0.0.1:{free_port()}",
            "peer_name": "ours",
            "peers": tuple(peers),
            "gossip_interval_s": 0.05,
            "probe_interval_s": 0.2,
            "probe_timeout_s": 0.1,
            "push_pull_interval_s": 1.0,
            "reconnect_interval_s": 0.3,
        }
        self.peer = Peer(
            ClusterOptions(**(chosen | options)),
            clock=LoopClock(),
            log=logging.getLogger("test.cluster"),
            random=random.Random(1),
        )
        self.silences = Silences()
        self.broadcast = None

    async def start(self):
        await self.peer.start()
        self.peer.add_state("nfl", EmptyLog())
        self.broadcast = self.peer.add_state("sil", self.silences)
        await self.peer.join()

    @property
    def members(self):
        return dict(self.peer.members())


@pytest.fixture
def world(tmp_path):
    """Run ``body(start_go, start_our)`` on uvloop; ends every process and peer that it started."""
    nodes, ours = [], []

    async def start_go(peers=(), flags=(), **options):
        node = GoNode(tmp_path / f"go{len(nodes)}", peers, flags, **options)
        nodes.append(node)
        await asyncio.to_thread(node.wait_ready)
        return node

    async def start_our(peers=(), **options):
        our = Our(peers, **options)
        ours.append(our)
        await our.start()
        return our

    async def main(body):
        try:
            async with asyncio.timeout(120):
                await body(start_go, start_our)
        finally:
            for our in ours:
                await our.peer.close()

    try:
        with asyncio.Runner(loop_factory=uvloop_loop) as runner:
            yield lambda body: runner.run(main(body))
    finally:
        for node in nodes:
            node.kill()


def silence_body(comment):
    starts, ends = (time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + s)) for s in (1, 3600))
    matcher = {"name": "job", "value": "test", "isRegex": False, "isEqual": True}
    return {"matchers": [matcher], "startsAt": starts, "endsAt": ends, "createdBy": "t", "comment": comment}


async def lists(go, address):
    return (await go.peers()).get("ours") == address


async def has(go, *comments):
    return set(comments) <= await go.silences()


async def pinged_and_healthy(go, count):
    """Whether ours has answered the Go node that often, and its health is good. A stall lowers that for a while."""
    pings = sum(await go.metric('alertmanager_cluster_pings_seconds_count{peer="ours"}'))
    return pings >= count and await go.metric("alertmanager_cluster_health_score") == [0]


async def gone(go):
    return "ours" not in await go.peers()
