"""The promises of docs/development/formulas.md, as formulas of the flags and the configuration. Times are seconds.

The checkers hold the simulated nodes to these.
"""

from dataclasses import dataclass
from math import floor

from amfast.sharing.link import CHECKS_BEFORE_SCAN, RETRY_S, WAIT_MAX_S
from amfast.sharing.sharing import CHECK_S
from amfast.storage.alerts import APART_S
from tests.sim.clock import MILLION
from tests.sim.timing import GossipTiming

# Delivery's numbers are those of the manual, so that the checkers do not follow a change of the code.
FLUSH_TIME_MIN_S = 10.0
STAGGER = 0.1
COLLISION_S = 2.0
LOGGED_INTERVALS = 2
FIRST_BACKOFF_S, BACKOFF_GROWTH, BACKOFF_JITTER, BACKOFF_MAX_S = 0.5, 1.5, 0.5, 60.0

RESENT_WITHIN = 4
"""Prometheus sets ``endsAt`` this many resend delays (or evaluations) ahead."""

EXCHANGE_S = 0.25
"""A request to a member of a calm cluster is answered within this time."""

WRITE_S = 1.0
"""Writing the alerts to disk takes at most this long."""


@dataclass(frozen=True, slots=True)
class Promises:
    """What the promises depend on. The defaults are those of Prometheus and Alertmanager, and a timeout of 10 s."""

    nodes: int
    group_wait_s: float = 30.0
    group_interval_s: float = 300.0
    repeat_interval_s: float = 14_400.0
    peer_timeout_s: float = 15.0
    settle_timeout_s: float = 60.0
    start_delay_s: float = 0.0
    """This is ``--dispatch.start-delay``."""
    maintenance_s: float = 900.0
    """This is ``--data.maintenance-interval``."""
    answer_s: float = 10.0
    """The longest time of an attempt: the receiver's ``timeout``."""
    usual_answer_s: float = 0.5
    """A working receiver answers within this time."""
    evaluation_s: float = 60.0
    """This is the interval of Prometheus' rule group."""
    resend_s: float = 60.0
    """This is Prometheus' ``--rules.alert.resend-delay``."""
    transit_s: float = 1.0
    """An alert takes at most this long from Prometheus to a node."""
    timing: GossipTiming = GossipTiming()  # noqa: RUF009 - frozen
    fallback_after_s: float = 0.0
    """This is ``fallback_after``; 0 if no receiver has a fallback."""
    gc_s: float = 1800.0
    """This is ``--alerts.gc-interval``."""
    min_age_s: float = 0.0
    """This is the ``min_age`` of a second receiver of pages; 0 if there is none."""
    has_per_node_destinations: bool = False
    """This is ``--cluster.per-node-destinations``."""
    features: str = ""
    """This is ``--enable-feature``."""

    # Parts of the promises

    @property
    def period_s(self) -> float:
        """The interval at which Prometheus resends an alert: at the first evaluation *after* the resend delay."""
        return self.evaluation_s * (floor(self.resend_s / self.evaluation_s) + 1)

    @property
    def received_s(self) -> float:
        """The longest time until a node that runs and is reachable has received an alert."""
        return self.period_s + self.transit_s

    @property
    def wait_s(self) -> float:
        """The longest wait for a node's turn to notify, which is that of the last node."""
        return (self.nodes - 1) * self.peer_timeout_s

    @property
    def turn_s(self) -> float:
        """The longest wait of a node that has something to notify. It waits a tenth longer, and checks again."""
        return self.wait_s * (1 + STAGGER)

    @property
    def flush_s(self) -> float:
        """The longest time of a flush, and so the highest age of what a notification says."""
        return max(self.group_interval_s, FLUSH_TIME_MIN_S) + self.wait_s

    @property
    def start_s(self) -> float:
        """The longest time from the start of a process until it takes alerts. It connects to each peer in turn."""
        return (self.nodes - 1) * self.timing.tcp_timeout_us / MILLION

    @property
    def is_sound(self) -> bool:
        """Whether the last node's turn is over before the next flush of a group begins.

        Otherwise a node may notify an old state after others have notified a newer one, and they have to correct it.
        """
        return self.turn_s + self.answer_s < self.group_interval_s

    # How late notifications can be

    @property
    def notified_s(self) -> float:
        """The longest time from when an alert fires or resolves until the receiver is notified.

        A node receives the alert. Then comes the group's next flush, which may have to wait for the end of one that is
        running. Then comes the node's turn, and the receiver answers.
        """
        return self.received_s + max(self.group_wait_s, self.flush_s) + self.turn_s + self.answer_s

    @property
    def fallback_s(self) -> float:
        """The longest time from when an alert fires until the fallback is notified, if the receiver is down.

        The failure has to last until every node has had its attempt. If that time falls between two flushes of a
        node, the next one makes an attempt first.
        """
        lasted_s = max(self.fallback_after_s, self.turn_s + COLLISION_S)
        return self.notified_s + lasted_s + self.flush_s + self.turn_s + self.answer_s

    @property
    def corrected_s(self) -> float:
        """The longest time until the receiver is right if nodes notified different states: one flush more."""
        return self.notified_s + self.flush_s + self.turn_s + self.answer_s

    @property
    def ready_s(self) -> float:
        """The time from the start of a process until it flushes: it has joined, and the cluster counts as settled."""
        return max(self.start_s + self.settle_timeout_s, self.start_delay_s)

    @property
    def learned_s(self) -> float:
        """The time from the start of a process until it has received all alerts."""
        return self.start_s + self.received_s

    @property
    def logged_s(self) -> float:
        """How long the log keeps a notification that is not repeated."""
        return LOGGED_INTERVALS * self.repeat_interval_s

    @property
    def skew_s(self) -> float:
        """How far a clock may be ahead of Prometheus' clock before alerts seem to end between two repeats."""
        valid_s = RESENT_WITHIN * max(self.evaluation_s, self.resend_s)
        return valid_s - self.period_s - self.transit_s

    @property
    def saved_s(self) -> float:
        """The time from when a node receives an alert until the alert survives any end of the process."""
        return min(self.maintenance_s, APART_S) + WRITE_S

    # How soon alerts are shared

    @property
    def shared_s(self) -> float:
        """The time until all nodes of a calm cluster know that an alert has begun or ended at one of them.

        That node announces it. The others wait for their own copy, pull the change, and fetch the alert. A comparison
        before the announcement has to fit into the same time.
        """
        return WAIT_MAX_S + 3 * EXCHANGE_S

    @property
    def reshared_s(self) -> float:
        """The time from the last fault until the nodes agree on which alerts fire.

        All nodes agree on who lives, a request that hangs is repeated, and each node checks each other one in turn.
        """
        retry_s = self.timing.tcp_timeout_us / MILLION + RETRY_S
        checks_s = CHECKS_BEFORE_SCAN[0] * (self.nodes - 1) * CHECK_S
        return self.timing.agreed_us(self.nodes) / MILLION + retry_s + checks_s + self.shared_s

    # How many duplicates there can be

    @property
    def copies_handover(self) -> int:
        """The most duplicates of one reason while nodes come, go or cannot gossip: one from each other node."""
        return self.nodes - 1

    @property
    def copies_meeting(self) -> int:
        """The most duplicates in a calm cluster, within ``at_once_s``; more if turns outlast the group interval."""
        return 1 if self.is_sound else self.copies_handover

    @property
    def at_once_s(self) -> float:
        """Two nodes of a calm cluster may notify within this time, because neither can know of the other yet.

        Their turns can meet if their groups are out of step, which is rare.
        """
        return self.usual_answer_s + self.timing.spread_us(self.nodes) / MILLION

    @property
    def attempts(self) -> int:
        """The most attempts of one flush if a receiver fails at once, with the shortest pauses."""
        spent_s, pause_s, count = 0.0, FIRST_BACKOFF_S, 1
        while (spent_s := spent_s + pause_s * (1 - BACKOFF_JITTER)) <= self.flush_s:
            count += 1
            pause_s = min(pause_s * BACKOFF_GROWTH, BACKOFF_MAX_S)
        return count

    @property
    def quiet_s(self) -> float:
        """The time from the last fault until nothing is notified twice any more.

        All nodes agree on who lives. Then a flush that had begun before ends, and each node has flushed once more.
        """
        return self.timing.agreed_us(self.nodes) / MILLION + 2 * self.flush_s + self.answer_s

    @property
    def equal_s(self) -> float:
        """The time from the last fault until all nodes have the same silences and the same log."""
        return self.timing.complete_us(self.nodes) / MILLION
