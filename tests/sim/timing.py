"""The flags of a simulated node, and the bounds for the checkers that follow from them."""

from dataclasses import dataclass

from amfast._ext.gossip.broadcast import retransmits
from amfast._ext.gossip.state import suspicion_span_us

SCORE_MAX = 7
GOSSIP_TO_DEAD_US = 30_000_000

_MULTIPLIER = 4
_SCALE_FROM = 32
_SEEN_BY_SOMEBODY = 20


@dataclass(frozen=True, slots=True)
class GossipTiming:
    """Alertmanager's defaults. Each bound is for a cluster with the given number of nodes.

    See docs/development/alertmanager/gossip.md, Intervals and limits.
    """

    probe_interval_us: int = 1_000_000
    probe_timeout_us: int = 500_000
    gossip_interval_us: int = 200_000
    gossip_nodes: int = 3
    push_pull_interval_us: int = 60_000_000
    tcp_timeout_us: int = 10_000_000
    reconnect_interval_us: int = 10_000_000
    refresh_interval_us: int = 15_000_000
    idle_ticks: bool = False
    """If this is set, the core is woken at every gossip tick, as memberlist is, even with nothing to send.

    The core asks for no such wake-up, so after an idle time its first packet does not wait for the next tick.
    """

    def suspicion_us(self, nodes: int) -> tuple[int, int]:
        """Return the shortest and the longest duration of a suspicion."""
        return suspicion_span_us(nodes, self.probe_interval_us)

    def push_pull_us(self, nodes: int) -> int:
        """Return the push/pull interval, which grows with the cluster.

        See docs/development/alertmanager/gossip.md, Push and pull.
        """
        times = 1
        while _SCALE_FROM << (times - 1) < nodes:
            times += 1
        return times * self.push_pull_interval_us

    def spread_us(self, nodes: int) -> int:
        """Return the time for gossip to reach all nodes: two full sets of transmissions, one in each tick."""
        return 2 * retransmits(_MULTIPLIER, nodes) * self.gossip_interval_us

    def false_death_us(self, nodes: int) -> int:
        """Return how long a majority may take a live, reachable node for dead.

        Each node that does so dials it within ``reconnect interval + TCP timeout``, and it dials a peer itself within
        the scaled ``push/pull interval``. Either way it learns of its death and refutes it. The refutation takes
        ``spread`` to reach all nodes, as the death did before.
        """
        rejoin_us = self.reconnect_interval_us + self.tcp_timeout_us + self.push_pull_us(nodes)
        return rejoin_us + 2 * self.spread_us(nodes)

    def detection_us(self, nodes: int) -> int:
        """Return the time in which all nodes have detected a death.

        All nodes may start at the highest health score, and take 8 + 7 + ... + 1 probe intervals until it is 0 again.
        Then some node probes the dead one in each interval with probability 1 - 1/e; 20 intervals leave 2 in 10⁹. The
        longest suspicion and its spread come last.
        """
        recovery = (SCORE_MAX + 1) * (SCORE_MAX + 2) // 2
        probes_us = (recovery + _SEEN_BY_SOMEBODY) * self.probe_interval_us
        return probes_us + self.suspicion_us(nodes)[1] + self.spread_us(nodes)

    def agreed_us(self, nodes: int) -> int:
        """Return the time after the last fault in which all nodes agree on who lives.

        It is ``detection + false death``: real deaths are detected, and false ones are refuted.
        """
        return self.detection_us(nodes) + self.false_death_us(nodes)

    def complete_us(self, nodes: int) -> int:
        """Return the time after the last fault in which all nodes have every user update.

        Only push/pull is sure to bring what gossip missed. In each round of exchanges with random partners the nodes
        with an update double, and towards the end the share without it is squared. That takes log2 n rounds and three
        more, after all nodes agree on who lives.
        """
        rounds = nodes.bit_length() + 3
        return self.agreed_us(nodes) + rounds * self.push_pull_us(nodes)
