"""The simulated world: nodes, time, network, and the true state that no node knows."""

from collections.abc import Callable, Iterable

import msgpack  # type: ignore[import-untyped]

from amfast._ext.gossip.swim import ALIVE, Event, Member, StreamMessage
from tests.sim.clock import MILLION, NodeClock, Timeline
from tests.sim.digest import Digest
from tests.sim.network import LinkQuality, SimNetwork
from tests.sim.node import PORT, SimContext, SimNode, ip_of, name_of
from tests.sim.seeds import stream
from tests.sim.timing import GossipTiming

_OFFSET_US_MAX = 10**12
_SEED_PEERS = 3
_PING = b"\x00" + msgpack.packb({"SeqNo": 1})
_KNOWN_AT_ONCE = 1000
"""A queue of this many broadcasts is still emptied quickly."""
_BARE_ACK_BYTES_MAX = 32
_VERSIONS = b"\x01\x05\x02\x00\x00\x00"


class GossipWorld:
    """A cluster whose nodes have not started yet. Times are microseconds of the simulation."""

    def __init__(
        self, nodes: int, seed: int, timing: GossipTiming, link: LinkQuality, drift_ppm: int = 0
    ) -> None:
        self.timing = timing
        self.timeline = Timeline()
        self.network = SimNetwork(self.timeline, seed, link)
        self.digest = Digest()
        self.random = stream(seed, "world")
        self.watchers: dict[str, list[Callable[[SimNode, Event], None]]] = {}
        self.news_watchers: list[Callable[[SimNode, str], None]] = []
        self.update_watchers: list[Callable[[SimNode, str], None]] = []
        self.end_watchers: list[Callable[[SimNode], None]] = []
        self._updates = 0
        self._values = stream(seed, "values")
        self._links = [link]
        self._troubles = [0] * nodes
        self._well_since_us = [0] * nodes
        self._reachable = [True] * nodes
        context = SimContext(
            timeline=self.timeline,
            network=self.network,
            digest=self.digest,
            timing=timing,
            seed_peers=tuple(ip_of(index) for index in range(min(_SEED_PEERS, nodes))),
            watchers=self.watchers,
            on_news=self._news,
            on_end=self._ended,
        )
        clocks = stream(seed, "clocks")
        self.nodes = [
            SimNode(
                index,
                context,
                NodeClock(clocks.randrange(MILLION, _OFFSET_US_MAX), clocks.randint(-drift_ppm, drift_ppm)),
                stream(seed, f"core {index}"),
            )
            for index in range(nodes)
        ]
        self.network.targets = {node.ip: node for node in self.nodes}

    @property
    def now_us(self) -> int:
        """Return the world's time."""
        return self.timeline.now_us

    def running(self) -> list[SimNode]:
        """Return the nodes whose process exists."""
        return [node for node in self.nodes if node.listening]

    # Operations on nodes

    def start_warm(self) -> None:
        """Start all nodes as a settled cluster, with tickers out of step and empty gossip queues.

        Each node merges the full member list. Its queue is then drained by pings, whose answers are discarded.
        """
        everybody = [Member(name_of(index), ip_of(index), PORT, ALIVE, 1) for index in range(len(self.nodes))]
        phases = stream(self.random.getrandbits(64), "phases")
        for node in self.nodes:
            node.start(phases.randrange(self.timing.probe_interval_us))
            for first in range(0, len(everybody), _KNOWN_AT_ONCE):
                self._make_known(node, tuple(everybody[first : first + _KNOWN_AT_ONCE]))
            node.pump()
            node.begin_rejoining()

    def _make_known(self, node: SimNode, members: tuple[Member, ...]) -> None:
        now_us = node.clock.local_us(self.now_us)
        versions = (_VERSIONS,) * len(members)
        node.core.merge(now_us, StreamMessage("push_pull", nodes=members, versions=versions))
        for _ in range(100 * len(members)):
            node.core.receive(now_us, _PING, node.ip, PORT)
            if len(node.core.packets()[-1][0]) <= _BARE_ACK_BYTES_MAX:
                break

    def start(self, index: int) -> None:
        """Start a node and let it join; one that runs already is left alone."""
        node = self.nodes[index]
        if not node.listening:
            self._note(f"start {index}")
            self._well_since_us[index] = self.now_us
            node.start()
            node.join()

    def crash(self, index: int) -> None:
        """End a node's process."""
        node = self.nodes[index]
        if node.listening:
            self._note(f"crash {index}")
            node.crash()

    def leave(self, index: int) -> None:
        """Stop a node in an orderly way."""
        node = self.nodes[index]
        if node.listening:
            self._note(f"leave {index}")
            node.leave()

    def pause(self, index: int, *, keep: bool) -> Callable[[], None]:
        """Pause a node. Returns a function that resumes it."""
        node = self.nodes[index]
        if not node.listening:
            return lambda: None
        self._note(f"pause {index}")
        life = node.pause(keep=keep)

        def resume() -> None:
            self._note(f"resume {index}")
            node.resume(life)

        return resume

    def update(self, index: int, size: int) -> str:
        """Have a node write a new key with a value of ``size`` bytes, and return the key."""
        self._updates += 1
        key = f"update{self._updates}"
        node = self.nodes[index]
        self._note(f"{index} writes {key}")
        for watch in self.update_watchers:
            watch(node, key)
        node.update(key, self._updates, self._values.randbytes(size))
        return key

    # Operations on the network

    def cut(self, sources: Iterable[int], targets: Iterable[int]) -> Callable[[], None]:
        """Drop all traffic from ``sources`` to ``targets``. Returns a function that ends this."""
        sources, targets = frozenset(sources), frozenset(targets)
        self._note(f"cut {sorted(sources)} to {sorted(targets)}")
        mend = self.network.cut(sources, targets)
        self._look_who_is_reachable(sources | targets)

        def end() -> None:
            self._note(f"mend {sorted(sources)} to {sorted(targets)}")
            mend()
            self._look_who_is_reachable(sources | targets)

        return end

    def change_links(self, link: LinkQuality) -> Callable[[], None]:
        """Change the properties of all links; the latest change wins. Returns a function that undoes this change."""
        self._note(f"{link}")
        self._links.append(link)
        self.network.link = link

        def end() -> None:
            self._note(f"no more {link}")
            self._links.remove(link)
            self.network.link = self._links[-1]

        return end

    def _look_who_is_reachable(self, indexes: frozenset[int]) -> None:
        for index in indexes:
            reachable = 2 * self.network.barred(index) < len(self.nodes)
            if reachable != self._reachable[index]:
                self._reachable[index] = reachable
                if reachable:
                    self.relieve(index)
                else:
                    self.trouble(index)

    # The true state

    def trouble(self, index: int) -> None:
        """Record a fault that allows other nodes to take this node for dead."""
        self._troubles[index] += 1

    def relieve(self, index: int) -> None:
        """Record that a fault which :meth:`trouble` recorded has ended."""
        self._troubles[index] -= 1
        self._well_since_us[index] = self.now_us

    def well_since_us(self, index: int) -> int | None:
        """Return since when a node has run without a fault and been reachable by a majority, or None."""
        if not self.nodes[index].listening or self._troubles[index]:
            return None
        return max(self._well_since_us[index], self.nodes[index].up_since_us)

    def agreed(self) -> bool:
        """Return whether each running node takes exactly the running nodes for alive."""
        running = self.running()
        names = {node.name for node in running}
        if any(node.core.alive_count() != len(running) for node in running):
            return False
        return all(
            {member.name for member in node.core.members() if member.state == ALIVE} == names
            for node in running
        )

    def disagreements(self) -> list[str]:
        """Return a text for each wrong belief of a running node about who lives."""
        running = {node.name for node in self.running()}
        wrong_beliefs = []
        for node in self.running():
            alive = {member.name for member in node.core.members() if member.state == ALIVE}
            wrong_beliefs += [f"{node.name} misses {name}" for name in sorted(running - alive)]
            wrong_beliefs += [f"{node.name} believes in {name}" for name in sorted(alive - running)]
        return wrong_beliefs

    def missing_updates(self) -> list[str]:
        """Return a text for each update that a running node lacks although another has it.

        An update that only crashed nodes had is lost, which is no violation.
        """
        running = self.running()
        all_keys = {key for node in running for key in node.state.values}
        return [
            f"{key} at {node.name}" for node in running for key in sorted(all_keys - node.state.values.keys())
        ]

    def run_for(self, duration_us: int) -> None:
        """Let time pass."""
        self.timeline.run_until(self.now_us + duration_us)

    def _note(self, text: str) -> None:
        self.digest.fault(self.now_us, text)

    def _news(self, node: SimNode, key: str) -> None:
        for watch in self.news_watchers:
            watch(node, key)

    def _ended(self, node: SimNode) -> None:
        for watch in self.end_watchers:
            watch(node)


def seconds(value: float) -> int:
    """Convert seconds to microseconds."""
    return round(value * MILLION)
