"""What an idle cluster costs on the event loop and the sockets of production."""

import asyncio
import sys

import pytest
import uvloop

from amfast._ext.gossip import udp
from tests.integration.peers import LoopbackPeers

WINDOW_S = 0.3
WINDOWS_MAX = 60


def acks(node):
    (family,) = [family for family in node.peer.metrics() if family.name.endswith("pings_seconds")]
    return sum(sum(histogram.counts) for _, histogram in family.samples)


async def python_calls(seconds):
    """Return the names of the Python functions that the event loop calls while this task waits."""
    loop, calls = asyncio.get_running_loop(), []

    def note(frame, event, _):
        if event == "call":
            calls.append(frame.f_code.co_qualname)

    loop.call_soon(sys.setprofile, note)
    loop.call_later(seconds, sys.setprofile, sys.getprofile())
    await asyncio.sleep(seconds + 0.01)
    return calls


@pytest.mark.skipif(not udp.AVAILABLE, reason="this system has no recvmmsg")
def test_an_uneventful_probe_calls_no_python_and_is_counted():
    async def main():
        cluster = LoopbackPeers()
        try:
            nodes = await cluster.three(
                probe_interval_s=0.05, push_pull_interval_s=3600, reconnect_interval_s=3600
            )
            # Settling, a periodic task or a late ack may fall into any one window.
            for _ in range(WINDOWS_MAX):
                before = [acks(node) for node in nodes]
                calls = await python_calls(WINDOW_S)
                if not calls and all(
                    acks(node) >= count + 3 for node, count in zip(nodes, before, strict=True)
                ):
                    return
            pytest.fail(f"no probes without Python: {sorted(set(calls))}")
        finally:
            for node in cluster.nodes:
                await node.peer.close()

    uvloop.run(main())
