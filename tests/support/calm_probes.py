"""Spares a simulated cluster its probes while each would be answered. They are most of the cost of an idle hour."""

from collections.abc import Sequence
from typing import Final

from amfast.programs.virtual.loop import VirtualLoop
from tests.sim.contract.node import ContractNode
from tests.sim.network import SimNetwork

_POLL_US: Final = 10_000_000
_HEALED_US: Final = 60_000_000
"""After a fault the nodes probe for this long, in which suspicions end and they find that UDP works again."""


class CalmProbes:
    """Call :meth:`poll` after each fault, or the nodes notice it up to ten seconds later than they would."""

    def __init__(self, loop: VirtualLoop, network: SimNetwork, nodes: Sequence[ContractNode]) -> None:
        self._loop, self._network, self._nodes = loop, network, nodes
        self.minds_faults = True
        """Whether a fault resumes the probes."""
        self._calm_from_us = 0
        self._are_paused = False
        self._processes: list[object] = []
        loop.after(_POLL_US, self._poll_again)

    def _poll_again(self) -> None:
        self.poll()
        self._loop.after(_POLL_US, self._poll_again)

    def poll(self) -> None:
        """Pause the probes or resume them."""
        if self._are_paused and not self.minds_faults:
            return
        network = self._network
        running = [node for node in self._nodes if node.process and node.process.alive and node.app._is_up]
        processes = [node.process for node in running]
        has_fault = network.filter or network.link.loss or any(network.barred(node.index) for node in running)
        if has_fault or len(running) < len(self._nodes) or processes != self._processes:
            self._calm_from_us = self._loop.now_us + _HEALED_US
        self._processes = processes
        is_calm = self._loop.now_us >= self._calm_from_us
        if is_calm != self._are_paused:
            self._are_paused = is_calm
            for node in running:
                if (peer := node.app.peer) is not None:
                    peer._core.pause_probes(peer._clock.monotonic_us(), is_calm)
                    node.process.run(peer.pump)
