"""Nodes of amfast whose gossip ports get random bytes."""

import contextlib
import logging
import random
import socket
from itertools import batched
from pathlib import Path
from typing import TYPE_CHECKING

from tests.support.seed import SEED
from tests.support.waiting import eventually, wait_until

from .api import alert, matcher, silence
from .hostile import packets, streams
from .settings import RSS_GROWTH_MAX_KIB, config_text

if TYPE_CHECKING:
    from tests.support.sink import Sink

    from .cluster import ProcessCluster, StartCluster
    from .node import RestartableNode

_PACKETS_PER_NODE = 650
_STREAMS_PER_NODE = 60
_PACKETS_AT_ONCE = 10  # leaves the nodes' socket buffers room for their own packets


def _has_read_all_packets(node: RestartableNode) -> bool:
    sockets = map(str.split, Path("/proc/self/net/udp").read_text().splitlines())
    queues = [row[4] for row in sockets if row[1].endswith(f":{node.gossip_port:04X}")]
    return all(queue.endswith(":00000000") for queue in queues)


def _pelt(node: RestartableNode, chance: random.Random) -> None:
    with contextlib.ExitStack() as half_open:
        for first_bytes in streams(chance, _STREAMS_PER_NODE):
            stream = half_open.enter_context(socket.create_connection(("127.0.0.1", node.gossip_port), 5))
            with contextlib.suppress(OSError):  # refused half way: its good right
                stream.sendall(first_bytes)
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as datagrams:
            for batch in batched(packets(chance, _PACKETS_PER_NODE), _PACKETS_AT_ONCE, strict=True):
                for packet in batch:
                    datagrams.sendto(packet, ("127.0.0.1", node.gossip_port))
                wait_until(lambda: _has_read_all_packets(node), f"{node.name} reads no packets")


def _silence_spreads(cluster: ProcessCluster, case: str) -> None:
    silence_id = cluster[0].api.add_silence(silence(matcher("case", case)))
    for node in cluster:
        node.wait_silence(silence_id, "active")


def test_rubbish_at_the_gossip_ports_neither_stops_nor_swells_nor_splits_a_cluster(
    start_cluster: StartCluster, sink: Sink
) -> None:
    seed = SEED
    logging.getLogger(__name__).warning("repeat with AMFAST_SEED=%d", seed)
    cluster = start_cluster(("amfast",) * 3, config_text(sink.url()))
    members = cluster[0].api.members()
    _silence_spreads(cluster, "before")
    before_kib = [node.resident_kib() for node in cluster]

    for node in cluster:
        _pelt(node, random.Random(seed))

    for node in cluster:
        assert node.program.is_running, f"{node.name} ended"
        assert node.api.members() == members, f"{node.name} sees other members"
    _silence_spreads(cluster, "after")

    def has_not_grown() -> bool:
        growth_kib = [node.resident_kib() - old for node, old in zip(cluster, before_kib, strict=True)]
        assert max(growth_kib) < RSS_GROWTH_MAX_KIB, f"resident memory grew by {growth_kib} KiB"
        return True

    # The last node may still be expanding compressed streams, one at a time.
    eventually(has_not_grown, "the memory comes back")
    cluster.post_alert(alert("still awake"))
    sink.wait_for("still awake")
